/* SPDX-License-Identifier: BSD-3-Clause */
/* The cards on the statistics page; see card_stats.h. */
#include "dataplane/transport/dpdk/card_stats.h"

#include "rings/base/stats_page.h"

#include <stdio.h>

#define NAME(name, help) (void)cn_stats_page_add(page, prefix, #name);
#define LOAD(name, help) __atomic_load_n(&said->name, __ATOMIC_RELAXED),

void cn_card_stats_names(struct cn_dpdk_port *p, struct cn_stats_page *page)
{
	char prefix[40];

	p->cards_at = page->n;
	(void)snprintf(prefix, sizeof prefix, "dpdk.%u.", p->number);
	CN_CARD_VALUES(NAME)
	for (uint32_t i = 0; p->is_bond && i < p->n_cards; i++) {
		(void)snprintf(prefix, sizeof prefix, "dpdk.%u.member.%u.", p->number, i);
		CN_CARD_VALUES(NAME)
		CN_CARD_MEMBER_VALUES(NAME)
	}
	cn_stats_page_gauges(page, p->cards_at, page->n - p->cards_at);
}

/** A bond has the sum of the speeds of its active members, and the FEC of one of them. */
static struct cn_card_said sum_up(const struct cn_dpdk_port *p)
{
	struct cn_card_said sum = {0};

	for (uint32_t i = 0; i < p->n_cards; i++) {
		const struct cn_card_said *said = &p->card[i].said;
		if (!p->is_bond || __atomic_load_n(&said->active, __ATOMIC_RELAXED) != 0) {
			sum.speed_mbps += __atomic_load_n(&said->speed_mbps, __ATOMIC_RELAXED);
			sum.fec = __atomic_load_n(&said->fec, __ATOMIC_RELAXED);
		}
	}
	return sum;
}

void cn_card_stats_publish(const struct cn_dpdk_port *p, struct cn_stats_page *page)
{
	const struct cn_card_said sum = sum_up(p);
	const struct cn_card_said *said = &sum;
	const uint64_t port[] = {CN_CARD_VALUES(LOAD)};
	uint32_t at = p->cards_at + (uint32_t)CN_ARRAY_LEN(port);

	cn_stats_page_set(page, p->cards_at, port, CN_ARRAY_LEN(port));
	for (uint32_t i = 0; p->is_bond && i < p->n_cards; i++) {
		said = &p->card[i].said;
		const uint64_t member[] = {CN_CARD_VALUES(LOAD) CN_CARD_MEMBER_VALUES(LOAD)};
		cn_stats_page_set(page, at, member, CN_ARRAY_LEN(member));
		at += (uint32_t)CN_ARRAY_LEN(member);
	}
}
