/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration change, in order. See install.h.
 */
#include "dataplane/totem/install.h"

#include "dataplane/totem/deliver.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/offer.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"

/** Delivers one old frame. */
static void old_frame(struct cn_totem *t, uint32_t seq, const struct cn_frame *f)
{
	t->in->old->high_delivered = seq;
	cn_deliver_frame(t, seq, f);
}

/** In the regular configuration all members have one frame for each number. Those that are gone may
 * have another one for an open offer's number, so it waits for the transitional configuration. */
static bool is_open_offer(const struct cn_frame *f)
{
	return cn_packet_is_open_offer(f->data, f->len);
}

/** Old frames up to the first hole, or the first SAFE one that may be missing somewhere. */
static bool deliver_old(struct cn_totem *t)
{
	struct cn_ring *old = t->in->old;

	while (old != NULL && cn_seq_lt(old->high_delivered, t->in->old_high)) {
		uint32_t seq = old->high_delivered + 1;
		const struct cn_frame *f = cn_window_get(&old->win, seq);

		if (f == NULL || cn_deliver_must_wait(t, seq, f, t->in->old_safe) ||
			is_open_offer(f)) {
			break;
		}
		if (!cn_deliver_ready(t)) {
			return false;
		}
		old_frame(t, seq, f);
	}
	return true;
}

/** Recovery brings every frame that a member has delivered, unless a Corosync has freed it too
 * early (see lower_stored_aru() in token_forward.c). */
static void count_missed(struct cn_totem *t)
{
	const struct cn_ring *old = t->in->old;

	if (old != NULL && cn_seq_lt(old->high_delivered, t->in->old_safe)) {
		t->stats.frames_missed += t->in->old_safe - old->high_delivered;
	}
}

/**
 * The other old frames. Behind a hole only those whose sender is obliged: others may have depended
 * on what is missing.
 */
static bool deliver_rest(struct cn_totem *t)
{
	struct cn_ring *old = t->in->old;

	while (old != NULL && cn_seq_lt(old->high_delivered, t->in->old_high)) {
		uint32_t seq = old->high_delivered + 1;
		const struct cn_frame *f = cn_window_get(&old->win, seq);

		if (f == NULL) {
			t->gap = true;
		}
		if (f == NULL || (t->gap && !cn_ids_has(t->in->obliged, t->in->n_obliged,
						    cn_deliver_sender(f)))) {
			old->high_delivered = seq;
			continue;
		}
		if (!cn_deliver_ready(t)) {
			return false;
		}
		old_frame(t, seq, f);
	}
	return true;
}

/** From here on this is the configuration: synchronisation has its own fragments, leavers have
 * none. */
static void enter_regular(struct cn_totem *t)
{
	for (uint32_t i = 0; i < t->in->trans.n_left; i++) {
		cn_pack_rx_forget(&t->rx, t->in->trans.left[i]);
	}
	cn_pack_rx_keep(&t->rx, t->ring);
	cn_pack_rx_outdate(&t->rx, CN_OUT_SYNC);
	cn_pack_rx_interleave(&t->rx, false);
	t->sync_active = true;
	t->announced = false;
	t->at = t->ring;
	t->ops->conf(t->env, &t->in->regular);
}

/** Everything has been delivered: the old ring is emptied, and the object goes back. */
static void finish(struct cn_totem *t)
{
	struct cn_install *in = t->in;

	for (uint32_t i = 1; in->old != NULL && in->old->win.n_held != 0; i++) {
		cn_assert(i < CN_WINDOW_SLOTS);
		cn_deliver_free(t, in->old, in->old->win.low + 1);
	}
	t->in = NULL;
	t->ops->installed(t->env, in);
}

bool cn_install_work(struct cn_totem *t)
{
	struct cn_install *in = t->in;

	if (t->stage == CN_INSTALL_OLD && deliver_old(t)) {
		count_missed(t);
		t->stage = CN_INSTALL_TRANS;
	}
	if (t->stage == CN_INSTALL_TRANS && cn_deliver_ready(t)) {
		if (in->old != NULL) {
			in->old->limits.features = 0;
		}
		/* Others may have ended the synchronisation, and sent interleaved frames that
		 * follow here. Those must not discard the message that they pass. */
		if (t->sync_active) {
			cn_pack_rx_interleave(&t->rx, true);
		}
		t->stage = CN_INSTALL_REST;
		t->ops->conf(t->env, &in->trans);
	}
	if (t->stage == CN_INSTALL_REST && deliver_rest(t)) {
		t->stage = CN_INSTALL_REGULAR;
	}
	if (t->stage != CN_INSTALL_REGULAR || !cn_deliver_ready(t)) {
		return false;
	}
	enter_regular(t);
	finish(t);
	return true;
}

/**
 * Recovery frames are not payload of the new ring: up to the highest, all counts as delivered.
 * Those that have been moved to the old ring's window are the gaps below our aru.
 */
static void pass_recovery(struct cn_totem *t, struct cn_ring *r)
{
	uint32_t seq = r->high_seq;

	while (cn_seq_lt(r->high_delivered, seq)) {
		const struct cn_frame *f = cn_window_get(&r->win, seq);

		if (f != NULL ? cn_deliver_is_recovery(f) : cn_seq_lte(seq, r->aru)) {
			break;
		}
		seq--;
	}
	r->high_delivered = seq;
	cn_deliver_free(t, r, seq);
	if (cn_seq_lt(r->aru, seq)) {
		r->aru = seq;
	}
	while (cn_window_get(&r->win, r->aru + 1) != NULL) {
		r->aru++;
	}
	r->last_aru = seq;
	r->sent_aru = seq;
	r->stable = seq;
}

/** All frames that we send first on this ring begin alike. */
static void prepare_head(struct cn_totem *t, const struct cn_ring *r)
{
	const struct cn_mcast_hdr h = {.nodeid = r->me, .system_from = r->me, .ring = r->id};
	size_t len = cn_wire_mcast_encode(&h, t->head, sizeof t->head);

	cn_assert(len == sizeof t->head);
}

void cn_install_begin(struct cn_totem *t, struct cn_install *in, cn_ns now)
{
	struct cn_ring *r = in->ring;

	cn_assert(t->ring == NULL && t->in == NULL && !t->conf.recovery && r->me == t->conf.me);
	cn_pack_rx_slots(&t->rx, in->slots, in->slots != NULL ? in->n_slots : 0);
	t->prev_id = in->old != NULL ? in->old->id : (struct cn_ring_id){0};
	if (in->old != NULL && in->old->offer.state == CN_OFFER_OPEN) {
		cn_offer_settle(t, in->old);
	}
	cn_instance_begin(t, r);
	t->at = in->old != NULL ? in->old : r;
	t->in = in;
	t->stage = CN_INSTALL_OLD;
	t->gap = false;
	prepare_head(t, r);
	pass_recovery(t, r);
	cn_pack_tx_alone(&t->tx[CN_OUT_SYNC]);
	if (r->token_loss_at == CN_NEVER) {
		r->token_loss_at = now + t->conf.token_ns;
	}
	if (r->retransmit_at == CN_NEVER) {
		r->retransmit_at = now + t->conf.retransmit_ns;
	}
}
