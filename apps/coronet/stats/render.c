/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rates that `coronet top` shows.
 */
#include "apps/coronet/stats/render.h"

#include "dataplane/core/senders.h"
#include "rings/base/bits.h"
#include "rings/base/stats_page.h"

#include <stdbool.h>

void cn_render_sample(const struct cn_stats_page *p, struct cn_render_sample *ret)
{
	const struct {
		const char *name;
		uint64_t *value;
		bool more; /**< added to what another name has brought */
	} wanted[] = {
		{"srp.rotations", &ret->rotations, false},
		{"srp.token_holder", &ret->holder, false},
		{"srp.msg_delivered", &ret->messages, false},
		{"srp.msg_tx", &ret->sent, false},
		{"transport.rx_bytes", &ret->rx_bytes, false},
		{"transport.tx_bytes", &ret->tx_bytes, false},
		{"srp.mcast_retx", &ret->retransmits, false},
		{"srp.mcast_requested", &ret->retransmits, true},
		{"ring.window_held", &ret->window_held, false},
		{"ring.window_size", &ret->window_size, false},
		{"ring.members", &ret->members, false},
	};

	for (size_t w = 0; w < CN_ARRAY_LEN(wanted); w++) {
		const struct cn_stat *stat = cn_stats_page_find(p, wanted[w].name);
		if (stat != NULL) {
			uint64_t v = __atomic_load_n(&stat->value, __ATOMIC_RELAXED);
			*wanted[w].value = wanted[w].more ? *wanted[w].value + v : v;
		}
	}
}

static double rate(uint64_t from, uint64_t to, double s)
{
	return to < from ? 0 : (double)(to - from) / s;
}

struct cn_render_rates cn_render_rates(
	const struct cn_render_sample *from, const struct cn_render_sample *to)
{
	struct cn_render_rates r = {0};
	double s = to->ns <= from->ns ? 0 : (double)(to->ns - from->ns) / 1e9;

	if (to->window_size != 0) {
		r.window_fill = (double)to->window_held / (double)to->window_size;
	}
	if (s <= 0) {
		return r;
	}
	r.rotations = rate(from->rotations, to->rotations, s);
	r.rotation_us = r.rotations > 0 ? 1e6 / r.rotations : 0;
	r.messages = rate(from->messages, to->messages, s);
	r.sent = rate(from->sent, to->sent, s);
	r.rx_bytes = rate(from->rx_bytes, to->rx_bytes, s);
	r.tx_bytes = rate(from->tx_bytes, to->tx_bytes, s);
	r.retransmits = rate(from->retransmits, to->retransmits, s);
	return r;
}

struct cn_render_flow cn_render_flow(
	const struct cn_senders *from, const struct cn_senders *to, uint32_t node, uint64_t ns)
{
	const struct cn_sender *a = cn_senders_find(from, node);
	const struct cn_sender *b = cn_senders_find(to, node);

	if (a == NULL || b == NULL || ns == 0) {
		return (struct cn_render_flow){0};
	}
	return (struct cn_render_flow){.messages = rate(a->messages, b->messages, (double)ns / 1e9),
		.bytes = rate(a->bytes, b->bytes, (double)ns / 1e9)};
}
