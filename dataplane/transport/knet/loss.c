/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet loss of a link; see loss.h.
 */
#include "dataplane/transport/knet/loss.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

/** So few samples give no share yet: one lost ping of two is not 50 % loss. */
#define SAMPLES_MIN 16U

static void record(struct cn_knet_loss *l, bool lost)
{
	l->lost = l->lost << 1 | lost;
	l->n = CN_MIN(l->n + 1, CN_KNET_LOSS_HISTORY);
}

static void record_gap(struct cn_knet_loss *l)
{
	/* A gap on a clean link is an outage. Its length says nothing about the loss after it. */
	uint32_t n_lost = l->penalty == 0 ? 1 : CN_MIN(l->pending, CN_KNET_LOSS_HISTORY);

	for (uint32_t i = 0; i < n_lost; i++) {
		record(l, true);
	}
	l->pending = 0;
	l->penalty = CN_MIN(l->penalty + CN_KNET_GAP_PENALTY, CN_KNET_PENALTY_MAX);
}

void cn_knet_loss_on_ping(struct cn_knet_loss *l)
{
	/* Before its first pong the node may not have been running. */
	l->pending = l->n == 0 ? 1 : l->pending + (l->pending != UINT32_MAX);
}

void cn_knet_loss_on_pong(struct cn_knet_loss *l, cn_ns sent_at, cn_ns pinged_at)
{
	if (sent_at <= l->answered_at || l->pending == 0) {
		return; /* a copy, or the pong of a ping that was not counted */
	}
	l->answered_at = sent_at;
	l->pending--;
	if (sent_at >= pinged_at && l->pending != 0) {
		record_gap(l);
	} else if (l->penalty != 0) {
		l->penalty--;
	}
	record(l, false);
	l->lossy = l->penalty > (l->lossy ? 0 : CN_KNET_LOSSY_ABOVE);
}

void cn_knet_loss_on_restart(struct cn_knet_loss *l)
{
	l->pending = 0;
}

uint32_t cn_knet_loss_percent(const struct cn_knet_loss *l, uint32_t n)
{
	uint64_t recent;

	cn_assert(n != 0 && n <= CN_KNET_LOSS_HISTORY);
	recent = l->lost & UINT64_MAX >> (CN_KNET_LOSS_HISTORY - n);
	return 100 * (uint32_t)__builtin_popcountll(recent) / CN_MIN(n, CN_MAX(l->n, SAMPLES_MIN));
}
