/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Queues frames and hands them to the transport; see outbox.h.
 */
#include "dataplane/core/outbox.h"

#include "dataplane/core/core_state.h"
#include "dataplane/core/detect.h"

#include <string.h>

/** Drops what the transport has not taken: it will not be offered again. */
static void give_up_tx(struct cn_core *c, uint32_t n)
{
	c->stats.tx_dropped += n;
	(void)c->conf.transport_ops->tx(c->conf.transport, NULL, 0); /* nothing to be taken */
}

uint32_t cn_outbox_send(struct cn_core *c, uint32_t n)
{
	uint32_t done;

	if (n == 0) {
		return 0;
	}
	done = CN_UNLIKELY(c->stages.sampling)
		       ? cn_stages_transmit(c, n)
		       : c->conf.transport_ops->tx(c->conf.transport, c->outbox, n);
	cn_assert(done <= n);
	if (c->pacer.rate_mbit != 0) {
		cn_pacer_sent(&c->pacer, c->outbox, done, c->now);
	}
	if (CN_UNLIKELY(done >= c->conf.totem.burst)) {
		c->sent_burst = c->conf.totem.burst != 0;
	}
	for (uint32_t i = 0; i < done; i++) {
		frame_put(c, c->outbox[i].frame);
	}
	c->stats.tx_frames += done;
	c->stats.tx_again += done < n;
	c->n_outbox -= done;
	if (c->n_outbox != 0) {
		memmove(c->outbox, c->outbox + done, c->n_outbox * sizeof c->outbox[0]);
	}
	return done;
}

uint32_t cn_outbox_flush(struct cn_core *c)
{
	uint32_t n = c->n_outbox;

	if (c->pacer.rate_mbit != 0) {
		n = cn_pacer_admit(&c->pacer, c->outbox, n, c->now);
		c->stats.tx_paced += n < c->n_outbox;
	}
	return cn_outbox_send(c, n);
}

void cn_outbox_drop(struct cn_core *c)
{
	for (uint32_t i = 0; i < c->n_outbox; i++) {
		frame_put(c, c->outbox[i].frame);
	}
	if (c->n_outbox != 0) {
		give_up_tx(c, c->n_outbox);
		c->n_outbox = 0;
	}
}

/** Of no use to who is not in the ring? */
static bool is_for_ring(const struct cn_frame *f)
{
	uint8_t type = type_of(f);

	return type == CN_WIRE_MCAST ||
	       (type == CN_WIRE_HOLD_CANCEL && cn_heartbeat_kind(f->data, f->len) == 0);
}

void cn_outbox_members(struct cn_core *c, const uint32_t *members, uint32_t n)
{
	if (c->conf.transport_ops->members != NULL) {
		c->conf.transport_ops->members(c->conf.transport, members, n);
	}
}

/** Every member sends the commit token on before anything else of the ring that it forms. */
static void learn_members(struct cn_core *c, const struct cn_frame *f)
{
	uint32_t len = cn_frame_len(f);

	if (len <= sizeof c->commit_bytes) {
		cn_frame_copy(f, 0, c->commit_bytes, len);
		if (cn_wire_commit_decode(c->commit_bytes, len, &c->commit) == CN_OK) {
			cn_outbox_members(c, c->commit.addr, c->commit.n);
		}
	}
}

void cn_outbox_send_lent(struct cn_core *c, struct cn_frame *f, uint32_t to)
{
	/* Membership needs its own messages, too: a lone node agrees with its own JOIN. */
	struct cn_tx tx = {.frame = f, .to = to, .loop = true, .ring = is_for_ring(f)};

	if (c->detector != NULL) {
		cn_detect_sending(c, f);
		tx.to = cn_detector_stays_alone(c->detector) ? c->conf.detector.me : to;
	}
	if (type_of(f) == CN_WIRE_COMMIT) {
		learn_members(c, f);
	}
	(void)cn_outbox_send(c, c->n_outbox); /* unpaced, or the frame would be lost */
	if (c->n_outbox != 0) {
		c->stats.tx_dropped++;
	} else if (c->conf.transport_ops->tx(c->conf.transport, &tx, 1) != 1) {
		give_up_tx(c, 1);
	} else {
		c->stats.tx_frames++;
	}
	if (f->total > c->split_above) {
		cn_detect_split(c, f, to);
	}
}

void cn_outbox_add(struct cn_core *c, struct cn_frame *f, uint32_t to)
{
	if (c->n_outbox == OUTBOX_CAP) {
		(void)cn_outbox_send(c, c->n_outbox); /* unpaced, or the frame would be lost */
	}
	if (c->n_outbox == OUTBOX_CAP) {
		c->stats.tx_dropped++;
		return;
	}
	f->refs++;
	c->outbox[c->n_outbox++] = (struct cn_tx){.frame = f, .to = to, .ring = is_for_ring(f)};
}
