/* SPDX-License-Identifier: BSD-3-Clause */
/* The poll core's side of PROGRESS packets; see progress.h. */
#include "dataplane/core/progress.h"

#include "dataplane/core/core_state.h"
#include "dataplane/detector/envelope.h"

#define PACKET_MAX (CN_WIRE_HOLD_CANCEL_LEN + CN_CORE_PROGRESS_MAX)

void cn_core_progress_send(
	struct cn_core *c, const uint8_t *body, uint32_t len, const uint32_t *to, uint32_t n)
{
	uint8_t packet[PACKET_MAX];
	struct cn_wr w =
		cn_envelope_write(packet, sizeof packet, CN_PACKET_PROGRESS, c->conf.totem.me);
	uint32_t total = CN_WIRE_HOLD_CANCEL_LEN + len;
	/* Clients decide how many there are, so the reserve is left to the token. */
	struct cn_frame *f = cn_pool_alloc(c->conf.pool, total, CN_POOL_NORMAL);

	if (f == NULL) {
		c->stats.direct_tx_dropped += n;
		return;
	}
	cn_wr_copy(&w, body, len);
	f->refs = 1;
	cn_frame_fill(f, 0, packet, total);
	c->stats.progress_tx += n;
	cn_core_direct_queue(c, f, to, n);
}

void cn_core_progress_schedule(struct cn_core *c)
{
	c->progress_at = 0;
}

cn_ns cn_core_progress_hot_timeout(const struct cn_core *c)
{
	return cn_totem_hot_timeout(c->totem);
}

void cn_core_progress_receive(struct cn_core *c, const struct cn_frame *f)
{
	const struct cn_core_progress *module = &c->conf.progress;
	uint8_t packet[PACKET_MAX];
	uint32_t len = CN_MIN(f->total, (uint32_t)sizeof packet);
	uint32_t node;
	struct cn_rd r;
	enum cn_verdict v;

	cn_frame_copy(f, 0, packet, len);
	v = cn_envelope_read(packet, len, CN_PACKET_PROGRESS, &node, &r);
	if (v == CN_OK && module->packet == NULL) {
		v = CN_DROP_STATE;
	} else if (v == CN_OK) {
		v = module->packet(module->env, r.p, (uint32_t)cn_rd_left(&r), node, r.swap);
	}
	c->stats.progress_rx += v == CN_OK;
	c->stats.progress_known += v == CN_DROP_DUP;
	c->stats.progress_stale += v == CN_DROP_STATE;
	c->stats.progress_malformed += v != CN_OK && v != CN_DROP_DUP && v != CN_DROP_STATE;
}
