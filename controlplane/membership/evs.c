/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Configurations and the frames that belong to them. Called by GATHER and RECOVERY; sends nothing
 * and knows no timers.
 */
#include "controlplane/membership/evs.h"

#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/open_offer.h"
#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"
#include "rings/base/mutant.h"

#include <string.h>

/* f is taken on CN_OK. */
static enum cn_verdict store(struct cn_ring *old, struct cn_frame *f, uint32_t seq)
{
	enum cn_verdict v = cn_window_put(&old->win, seq, f);

	if (v != CN_OK) {
		return v;
	}
	if (cn_seq_lt(old->high_seq, seq)) {
		old->high_seq = seq;
	}
	while (cn_window_get(&old->win, old->aru + 1) != NULL) {
		old->aru++;
	}
	return CN_OK;
}

enum cn_verdict cn_evs_store_late(struct cn_memb *m)
{
	enum cn_verdict v;

	if (m->old == NULL || m->in.mcast.recovery) {
		return CN_DROP_STALE;
	}
	if (!cn_pack_wire_is_valid(m->frame, CN_WIRE_MCAST_LEN, m->in.mcast.foreign) ||
		cn_packet_is_open_offer(m->frame->data, m->frame->len)) {
		return CN_DROP_PACK; /* the recovery brings a sound copy */
	}
	if (cn_open_offer_is_owed(m) && cn_open_offer_is_refuted(m, &m->in.mcast)) {
		return CN_DROP_STALE;
	}
	v = store(m->old, m->frame, m->in.mcast.seq);
	if (v == CN_OK) {
		m->frame = NULL;
	}
	return v;
}

static const struct cn_commit_memb *entry_of(const struct cn_commit *c, uint32_t node)
{
	uint32_t at = cn_ids_find(c->addr, c->n, node);

	return at < c->n ? &c->memb[at] : NULL;
}

void cn_evs_transitional(
	const struct cn_memb *m, const struct cn_commit *c, struct cn_proc_set *ret)
{
	cn_proc_set_clear(ret);
	for (uint32_t i = 0; i < m->memb.n; i++) {
		const struct cn_commit_memb *e = entry_of(c, m->memb.id[i]);
		if (e != NULL && cn_ring_id_equal(&e->ring, &m->old_id)) {
			bool fits = cn_proc_set_add(ret, m->memb.id[i]);
			cn_assert(fits);
		}
	}
	if (CN_MUTANT(trans_off_by_one) && ret->n > 1) {
		cn_proc_set_remove(ret, ret->id[0] == m->conf.totem.me ? ret->id[1] : ret->id[0]);
	}
}

uint32_t cn_evs_safe(
	const struct cn_memb *m, const struct cn_commit *c, const struct cn_proc_set *trans)
{
	uint32_t safe = m->old != NULL ? m->old->high_delivered : 0;

	for (uint32_t i = 0; i < trans->n; i++) {
		const struct cn_commit_memb *e = entry_of(c, trans->id[i]);
		if (e != NULL && cn_seq_lt(safe, e->high_delivered)) {
			safe = e->high_delivered;
		}
	}
	return safe;
}

/* Takes n bytes off the front; the first piece is longer than that. */
static void strip(struct cn_frame *f, uint32_t n)
{
	cn_assert(f->len > n && f->total > n);
	f->data += n;
	f->len -= n;
	f->total -= n;
}

/* True if f carries a frame of the old ring that can stand alone; its seq there. */
static bool carries_old(const struct cn_memb *m, const struct cn_frame *f, uint32_t *ret_seq)
{
	struct cn_mcast_hdr inner;

	if (m->old == NULL || f->len < 2 * CN_WIRE_MCAST_LEN ||
		cn_wire_inner_decode(f->data, f->total, &inner) != CN_OK ||
		!cn_ring_id_equal(&inner.ring, &m->old_id)) {
		return false;
	}
	*ret_seq = inner.seq;
	return true;
}

/** Moves what frame `at` of `ring` carries to its place `seq` in the old ring, if that is free. */
static void move_back(struct cn_memb *m, struct cn_ring *ring, uint32_t at, uint32_t seq)
{
	struct cn_frame *f;

	if (!cn_window_in_bounds(&m->old->win, seq) || cn_window_get(&m->old->win, seq) != NULL) {
		return;
	}
	f = cn_window_take(&ring->win, at);
	strip(f, CN_WIRE_MCAST_LEN);
	enum cn_verdict v = store(m->old, f, seq);
	cn_assert(v == CN_OK);
	m->stats.recovered++;
}

uint32_t cn_evs_absorb(struct cn_memb *m, struct cn_ring *ring, uint32_t last)
{
	uint32_t n = last - ring->win.low;
	uint32_t highest = ring->win.low;
	struct cn_mcast_hdr outer;
	uint32_t seq;

	if (m->old != NULL) {
		/* These frames are in memory already; refusing them would lose them for good. */
		m->old->win.max_held = CN_WINDOW_SLOTS - 1;
	}
	for (uint32_t i = 1; i <= n && i < CN_WINDOW_SLOTS; i++) {
		uint32_t at = ring->win.low + i;
		struct cn_frame *f = cn_window_get(&ring->win, at);
		if (f == NULL || cn_wire_mcast_decode(f->data, f->total, &outer) != CN_OK ||
			!outer.recovery) {
			continue;
		}
		highest = at;
		if (carries_old(m, f, &seq) && !cn_open_offer_is_in(f)) {
			move_back(m, ring, at, seq);
		}
	}
	return highest;
}

/** @return the frame up to `last` that carries the offer behind the old ring's highest frame;
 * ring->win.low if none does */
static uint32_t find_offer(const struct cn_memb *m, const struct cn_ring *ring, uint32_t last)
{
	uint32_t seq;

	for (uint32_t at = last; at != ring->win.low; at--) {
		const struct cn_frame *f = cn_window_get(&ring->win, at);

		if (f != NULL && cn_open_offer_is_in(f) && carries_old(m, f, &seq) &&
			seq == m->old->high_seq + 1) {
			return at;
		}
	}
	return ring->win.low;
}

void cn_evs_absorb_offer(struct cn_memb *m, struct cn_ring *ring, uint32_t last)
{
	const uint32_t at = find_offer(m, ring, last);

	if (at != ring->win.low) {
		move_back(m, ring, at, m->old->high_seq + 1);
	}
}

void cn_evs_keep_offer(struct cn_memb *m, const struct cn_ring *ring)
{
	const uint32_t at = find_offer(m, ring, ring->high_seq);

	if (at != ring->win.low) {
		cn_open_offer_keep(m, cn_window_get(&ring->win, at));
	}
}

static void list_copy(uint32_t *dst, uint32_t *ret_n, const struct cn_proc_set *s)
{
	memcpy(dst, s->id, s->n * sizeof s->id[0]);
	*ret_n = s->n;
}

void cn_evs_install(struct cn_memb *m, struct cn_install *in, struct cn_ring *ring)
{
	const struct cn_proc_set *trans = &m->r.trans;
	struct cn_proc_set diff;

	in->ring = ring;
	in->old = m->old;
	in->old_high = m->old != NULL ? m->old->high_seq : 0;
	in->old_safe = m->r.safe;
	list_copy(in->obliged, &in->n_obliged, &m->owed);

	memset(&in->trans, 0, sizeof in->trans);
	in->trans.kind = CN_CONF_TRANSITIONAL;
	in->trans.ring = ring->id;
	list_copy(in->trans.members, &in->trans.n_members, trans);
	cn_proc_set_minus(&diff, &m->memb, trans);
	list_copy(in->trans.left, &in->trans.n_left, &diff);

	memset(&in->regular, 0, sizeof in->regular);
	in->regular.kind = CN_CONF_REGULAR;
	in->regular.ring = ring->id;
	list_copy(in->regular.members, &in->regular.n_members, &m->fresh);
	cn_proc_set_minus(&diff, &m->fresh, trans);
	list_copy(in->regular.joined, &in->regular.n_joined, &diff);
}
