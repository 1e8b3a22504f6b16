/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The leaky bucket of pacer.h, kept as a time instead of a level, so that nothing has to be
 * refilled. Pure arithmetic: the simulator runs it in virtual time.
 */
#include "dataplane/core/pacer.h"

#include "rings/base/bits.h"
#include "rings/base/packet.h"

/** The part of the burst allowance that received frames never use up [bytes]. */
#define BURST_LEFT 512u

/** The time that so many bytes take at the pacer's rate, rounded up. */
static cn_ns duration(const struct cn_pacer *p, uint32_t bytes)
{
	return ((cn_ns)bytes * 8000u + p->rate_mbit - 1) / p->rate_mbit;
}

static cn_ns drained_after(const struct cn_pacer *p, cn_ns drained_at, const struct cn_tx *tx)
{
	return drained_at + duration(p, cn_frame_len(tx->frame) + CN_PACER_OVERHEAD);
}

uint32_t cn_pacer_admit(const struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now)
{
	cn_ns limit = now + duration(p, CN_PACER_BURST);
	cn_ns drained_at = CN_MAX(p->drained_at, now);
	uint32_t admitted = 0;

	while (admitted < n && drained_at <= limit) {
		drained_at = drained_after(p, drained_at, &tx[admitted++]);
	}
	return admitted;
}

void cn_pacer_sent(struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now)
{
	p->drained_at = CN_MAX(p->drained_at, now);
	for (uint32_t i = 0; i < n; i++) {
		p->drained_at = drained_after(p, p->drained_at, &tx[i]);
	}
}

void cn_pacer_received(struct cn_pacer *p, struct cn_frame *const *rx, uint32_t n, cn_ns now)
{
	const cn_ns limit = now + duration(p, CN_PACER_BURST - BURST_LEFT);

	for (uint32_t i = 0; i < n && p->drained_at < limit; i++) {
		if (cn_packet_classify(rx[i]->data, rx[i]->len) == CN_CLASS_ORDERED) {
			const cn_ns time = duration(p, cn_frame_len(rx[i]) + CN_PACER_OVERHEAD);

			p->drained_at = cn_ns_min(CN_MAX(p->drained_at, now) + time, limit);
		}
	}
}

cn_ns cn_pacer_deadline(const struct cn_pacer *p, cn_ns now)
{
	if (p->rate_mbit == 0 || p->drained_at <= now + duration(p, CN_PACER_BURST)) {
		return CN_NEVER;
	}
	return p->drained_at - duration(p, CN_PACER_BURST / 2);
}
