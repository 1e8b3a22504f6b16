/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivery points. See deliver.h. Headers of frames in a window have been checked when they came
 * in, so single fields are read in place.
 */
#include "dataplane/totem/deliver.h"

#include "dataplane/totem/install.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/assert.h"
#include "rings/base/mutant.h"

#include <string.h>

#define FIELD(name)        offsetof(struct cn_wire_layout_mcast, name)
#define HEADER_FIELD(name) offsetof(struct cn_wire_layout_header, name)

static bool is_foreign(const uint8_t *head)
{
	uint16_t magic;

	memcpy(&magic, head, sizeof magic);
	return magic != CN_WIRE_MAGIC;
}

static uint32_t field(const uint8_t *head, size_t off)
{
	uint32_t v;

	memcpy(&v, head + off, sizeof v);
	return CN_UNLIKELY(is_foreign(head)) ? __builtin_bswap32(v) : v;
}

bool cn_deliver_ready(struct cn_totem *t)
{
	t->blocked = t->ops->ready != NULL && !t->ops->ready(t->env);
	return !t->blocked;
}

uint32_t cn_deliver_sender(const struct cn_frame *f)
{
	uint8_t buf[CN_WIRE_MCAST_LEN];

	return field(cn_instance_head(f, buf, sizeof buf), FIELD(system_from));
}

bool cn_deliver_is_recovery(const struct cn_frame *f)
{
	uint8_t buf[CN_WIRE_MCAST_LEN];

	// NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): f has a whole header
	return cn_instance_head(f, buf, sizeof buf)[HEADER_FIELD(encapsulated)] == CN_WIRE_RECOVERY;
}

static CN_ALWAYS_INLINE bool must_wait(
	const struct cn_totem *t, uint32_t seq, const struct cn_frame *f, uint32_t stable)
{
	uint8_t buf[CN_WIRE_MCAST_LEN];

	return field(cn_instance_head(f, buf, sizeof buf), FIELD(guarantee)) == 1 &&
	       (t->at->limits.features & CN_FEATURE_SAFE) != 0 && cn_seq_lt(stable, seq) &&
	       !CN_MUTANT(safe_early);
}

bool cn_deliver_must_wait(
	const struct cn_totem *t, uint32_t seq, const struct cn_frame *f, uint32_t stable)
{
	return must_wait(t, seq, f, stable);
}

static void count(struct cn_totem *t, uint32_t n_messages, bool safe)
{
	t->stats.msg_delivered += n_messages;
	if (safe && (t->at->limits.features & CN_FEATURE_SAFE) != 0) {
		t->stats.safe_delivered += n_messages;
	}
}

/** One message of the packet that is being taken apart. */
static void deliver_message(void *arg, const struct cn_msg *m)
{
	struct cn_totem *t = arg;

	count(t, 1, m->safe);
	t->ops->deliver(t->env, m);
}

static bool deliver_batch(void *arg, struct cn_batch *b)
{
	struct cn_totem *t = arg;

	if (t->ops->deliver_batch == NULL || !t->ops->deliver_batch(t->env, b)) {
		return false;
	}
	count(t, b->n, b->safe);
	return true;
}

static CN_ALWAYS_INLINE void deliver_frame(
	struct cn_totem *t, uint32_t seq, const struct cn_frame *f)
{
	const uint8_t *bytes = cn_instance_flat(t, f);
	struct cn_pack_in in;
	enum cn_verdict v;

	if (CN_UNLIKELY(bytes[HEADER_FIELD(encapsulated)] == CN_WIRE_RECOVERY)) {
		return;
	}
	in.frame = f;
	in.bytes = bytes;
	in.node = field(bytes, HEADER_FIELD(nodeid));
	in.seq = seq;
	in.set = t->sync_active ? CN_OUT_SYNC : CN_OUT_NORMAL;
	in.member = cn_ring_has(t->at, in.node);
	in.foreign = is_foreign(bytes);
	in.safe = field(bytes, FIELD(guarantee)) == 1;
	in.stays = bytes == f->data && t->in == NULL;
	in.deliver_batch = deliver_batch;
	v = cn_pack_receive(&t->rx, &in, deliver_message, t);
	if (CN_UNLIKELY(v != CN_OK)) {
		t->stats.verdict[v]++;
		t->stats.frag_dropped += v == CN_DROP_FRAGMENT;
		if (t->stats.msg_missed != t->rx.n_missed) {
			t->stats.msg_missed = t->rx.n_missed;
			t->stats.missed_from = in.node;
		}
	}
}

void cn_deliver_frame(struct cn_totem *t, uint32_t seq, const struct cn_frame *f)
{
	deliver_frame(t, seq, f);
}

/** @return true if the frame was an inner fragment of a long message, and is taken */
static bool take_inner(struct cn_totem *t, const struct cn_frame *f)
{
	return t->rx.in_place.sender != NULL && f->next == NULL && !is_foreign(f->data) &&
	       f->data[HEADER_FIELD(encapsulated)] != CN_WIRE_RECOVERY &&
	       cn_pack_receive_inner(&t->rx, f, field(f->data, HEADER_FIELD(nodeid)),
		       t->sync_active ? CN_OUT_SYNC : CN_OUT_NORMAL);
}

void cn_deliver_run(struct cn_totem *t)
{
	struct cn_ring *r = t->ring;
	bool ready = false; /* until the next message is delivered */
	uint32_t end;

	t->blocked = false;
	if (t->conf.recovery || (t->in != NULL && !cn_install_work(t))) {
		return;
	}
	cn_dassert(t->in == NULL);
	end = CN_MUTANT(across_hole) ? r->high_seq : r->aru;
	while (r->high_delivered != end && !t->down_wanted) {
		uint32_t seq = r->high_delivered + 1;
		const struct cn_frame *f = cn_window_get(&r->win, seq);

		if (CN_MUTANT(across_hole) && f == NULL) {
			r->high_delivered = seq;
			continue;
		}
		cn_assert(f != NULL);
		if (must_wait(t, seq, f, r->stable) || !(ready || cn_deliver_ready(t))) {
			break;
		}
		r->high_delivered = seq;
		ready = take_inner(t, f);
		if (!ready) {
			deliver_frame(t, seq, f);
		}
	}
}

static CN_ALWAYS_INLINE void free_frames(struct cn_totem *t, struct cn_ring *r, uint32_t seq)
{
	cn_assert((uint32_t)(seq - r->win.low) < CN_WINDOW_SLOTS);
	if (t->rx.in_place.sender != NULL) {
		cn_pack_rx_release(&t->rx, seq);
	}
	for (uint32_t at = r->win.low; at != seq;) {
		struct cn_frame *f = cn_window_take(&r->win, ++at);

		if (f != NULL) {
			t->ops->put(t->env, f);
		}
	}
	cn_window_advance(&r->win, seq);
	r->last_released = seq;
}

void cn_deliver_free(struct cn_totem *t, struct cn_ring *r, uint32_t seq)
{
	free_frames(t, r, seq);
}

void cn_deliver_release(struct cn_totem *t, uint32_t seq)
{
	struct cn_ring *r = t->ring;

	if (cn_pack_rx_needs(&t->rx, seq) &&
		r->high_seq - t->rx.in_place.seq + r->limits.window_size < r->win.max_held / 2) {
		seq = t->rx.in_place.seq - 1;
	}
	if (cn_seq_lt(r->last_released, seq)) {
		free_frames(t, r, seq);
	}
}

void cn_deliver_token(struct cn_totem *t, uint32_t aru)
{
	struct cn_ring *r = t->ring;
	/* A token may lie: what we miss ourselves, not all have. */
	uint32_t all_have = cn_seq_min(aru, r->aru);
	uint32_t stable = cn_seq_min(all_have, r->sent_aru);
	uint32_t unneeded = cn_seq_min(cn_seq_min(all_have, r->last_aru), r->high_delivered);

	r->last_aru = aru;
	if (cn_seq_lt(r->stable, stable)) {
		r->stable = stable;
	}
	if (!t->conf.recovery && cn_seq_lt(r->last_released, unneeded)) {
		cn_deliver_release(t, unneeded);
	}
}
