/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packets to messages: assembly for each sender. See pack.h. A message that lies completely in one
 * packet is given out where it lies. A sender has an entry here, and a buffer, only from a packet
 * that ends in the middle of a message to one that does not.
 */
#include "dataplane/totem/pack.h"

#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/assert.h"

#include <string.h>

#define N_SENDERS (CN_PACK_SETS * CN_NODES_MAX)

_Static_assert(N_SENDERS < CN_PACK_NONE, "entries are named by 16 bits");

static uint16_t *head_of(struct cn_pack_rx *rx, uint32_t set, uint32_t node)
{
	return &rx->heads[set][(node * 0x9E3779B1u) >> 23];
}

static struct cn_pack_sender *find(struct cn_pack_rx *rx, uint32_t set, uint32_t node)
{
	uint16_t at = *head_of(rx, set, node);

	while (at != CN_PACK_NONE && rx->senders[at].node != node) {
		at = rx->senders[at].next;
	}
	return at != CN_PACK_NONE ? &rx->senders[at] : NULL;
}

/** A free buffer; a touched one if there is one. */
static uint8_t *take_slot(struct cn_pack_rx *rx)
{
	rx->n_slots--;
	rx->n_clean = CN_MIN(rx->n_clean, rx->n_slots);
	rx->n_idle = CN_MIN(rx->n_idle, rx->n_slots - rx->n_clean);
	return rx->slots[rx->n_slots];
}

/** Puts a buffer whose memory is untouched among its like. */
static void put_clean(struct cn_pack_rx *rx, uint8_t *slot)
{
	cn_assert(slot != NULL && rx->n_slots < CN_PACK_SLOTS);
	rx->slots[rx->n_slots++] = rx->slots[rx->n_clean];
	rx->slots[rx->n_clean++] = slot;
	rx->n_idle = 0; /* the order of the touched ones has changed */
}

/** A fresh entry with a buffer; NULL if there is none left, which only a non-member could bring
 * about. */
static struct cn_pack_sender *open_sender(struct cn_pack_rx *rx, uint32_t set, uint32_t node)
{
	uint16_t at = rx->free_sender;
	uint16_t *head = head_of(rx, set, node);
	struct cn_pack_sender *s;

	if (at == CN_PACK_NONE || rx->n_slots == 0) {
		return NULL;
	}
	s = &rx->senders[at];
	rx->free_sender = s->next;
	*s = (struct cn_pack_sender){.slot = take_slot(rx), .node = node, .next = *head};
	*head = at;
	return s;
}

/** Copies the fragments that are still in their frames into their sender's buffer. */
static void copy_fragments(struct cn_pack_in_place *f)
{
	if (f->sender != NULL) {
		uint8_t *to = f->sender->slot + f->of[0].len;

		for (uint32_t i = 1; i < f->n; i++) {
			memcpy(to, f->of[i].data, f->of[i].len);
			to += f->of[i].len;
		}
		f->sender = NULL;
	}
}

static void drop_fragments(struct cn_pack_in_place *f, const struct cn_pack_sender *s)
{
	if (f->sender == s) {
		f->sender = NULL;
	}
}

static void add_fragment(struct cn_pack_in_place *f, struct cn_pack_sender *s,
	const struct cn_pack_in *in, struct cn_fragment fragment)
{
	if (f->sender != s || f->n == CN_PACK_FRAGMENTS) {
		copy_fragments(f);
		f->sender = s;
		f->set = in->set;
		f->seq = in->seq;
		f->of[0] = (struct cn_fragment){.data = s->slot, .len = s->len};
		f->n = 1;
	}
	f->of[f->n++] = fragment;
	s->len += fragment.len;
	if (!in->stays) {
		copy_fragments(f);
	}
}

void cn_pack_rx_release(struct cn_pack_rx *rx, uint32_t seq)
{
	if (rx->in_place.sender != NULL && cn_seq_lte(rx->in_place.seq, seq)) {
		copy_fragments(&rx->in_place);
	}
}

static void close_sender(struct cn_pack_rx *rx, uint32_t set, uint32_t node)
{
	uint16_t *link = head_of(rx, set, node);

	while (*link != CN_PACK_NONE && rx->senders[*link].node != node) {
		link = &rx->senders[*link].next;
	}
	if (*link != CN_PACK_NONE) {
		uint16_t at = *link;
		struct cn_pack_sender *s = &rx->senders[at];

		*link = s->next;
		drop_fragments(&rx->in_place, s);
		cn_dassert(s->slot != NULL && rx->n_slots < CN_PACK_SLOTS);
		rx->slots[rx->n_slots++] = s->slot;
		*s = (struct cn_pack_sender){.next = rx->free_sender};
		rx->free_sender = at;
	}
}

void cn_pack_rx_init(struct cn_pack_rx *rx)
{
	memset(rx->heads, 0xFF, sizeof rx->heads);
	for (uint32_t i = 0; i < N_SENDERS; i++) {
		uint16_t next = (uint16_t)(i + 1 < N_SENDERS ? i + 1 : CN_PACK_NONE);

		rx->senders[i] = (struct cn_pack_sender){.next = next};
	}
	rx->free_sender = 0;
	rx->n_all = 0;
	rx->n_slots = 0;
	rx->n_clean = 0;
	rx->n_idle = 0;
	rx->n_missed = 0;
	rx->interleaves = false;
	rx->in_place.sender = NULL;
}

void cn_pack_rx_slots(struct cn_pack_rx *rx, uint8_t *const *slots, uint32_t n)
{
	cn_assert(n <= CN_PACK_SLOTS - rx->n_all);
	rx->n_all += n;
	for (uint32_t i = 0; i < n; i++) {
		put_clean(rx, slots[i]);
	}
}

uint8_t *cn_pack_rx_lend(struct cn_pack_rx *rx, uint32_t need)
{
	uint8_t *slot = NULL;

	if (rx->n_idle != 0 && rx->n_all > need) {
		/* The first touched one has been idle for longest. */
		rx->n_slots--;
		slot = rx->slots[rx->n_clean];
		memmove(&rx->slots[rx->n_clean], &rx->slots[rx->n_clean + 1],
			(rx->n_slots - rx->n_clean) * sizeof rx->slots[0]);
	}
	rx->n_idle = rx->n_slots - rx->n_clean;
	return slot;
}

void cn_pack_rx_return(struct cn_pack_rx *rx, uint8_t *slot)
{
	put_clean(rx, slot);
}

/** Keeps the last piece of a packet, which goes on in the sender's next one. */
static void keep_rest(struct cn_pack_rx *rx, const struct cn_pack_in *in,
	const struct cn_pack_packet *p, const uint8_t *piece, uint32_t n)
{
	/* Looked up again: the messages given out meanwhile may have ended a synchronisation. */
	struct cn_pack_sender *s = find(rx, in->set, in->node);

	if (s == NULL) {
		s = in->member ? open_sender(rx, in->set, in->node) : NULL;
	}
	if (s == NULL) {
		return;
	}
	if (p->count > 1) {
		drop_fragments(&rx->in_place, s);
		s->len = 0;
		s->outdated = false;
	}
	add_fragment(&rx->in_place, s, in, (struct cn_fragment){.data = piece, .len = n});
	s->last = p->fragmented;
}

/** @return the messages that end in this packet and are not given out yet */
static uint32_t n_ending(const struct cn_pack_packet *p)
{
	return p->left - (p->fragmented != 0);
}

/**
 * Offers those messages as a batch, and moves the walk over the ones that are taken.
 *
 * @param begun the sender, if the first of them began in an earlier packet; else NULL
 * @return false: none is taken
 */
static bool offer_batch(const struct cn_pack_rx *rx, const struct cn_pack_in *in,
	struct cn_pack_packet *p, const struct cn_pack_sender *begun, void *arg)
{
	struct cn_fragment copied;
	struct cn_batch b = {.data = in->bytes + p->next_off,
		.lens = in->bytes + p->data_off - (size_t)2 * p->left,
		.n = n_ending(p),
		.node = in->node,
		.seq = in->seq,
		.safe = in->safe};

	if (in->deliver_batch == NULL || in->foreign) {
		return false;
	}
	if (begun != NULL && begun == rx->in_place.sender) {
		uint32_t first = rx->in_place.of[0].len == 0;

		b.fragments = rx->in_place.of + first;
		b.n_fragments = rx->in_place.n - first;
	} else if (begun != NULL) {
		copied = (struct cn_fragment){.data = begun->slot, .len = begun->len};
		b.fragments = &copied;
		b.n_fragments = 1;
	}
	b.fragments_len = begun != NULL ? begun->len : 0;
	if (!in->deliver_batch(arg, &b)) {
		return false;
	}
	cn_pack_wire_skip(p, b.n, b.bytes - b.fragments_len);
	return true;
}

/**
 * Gives out the messages that end in this packet; its walk is at the last piece afterwards.
 *
 * @param begun as for offer_batch()
 */
static void give_out(struct cn_pack_rx *rx, const struct cn_pack_in *in, struct cn_pack_packet *p,
	const struct cn_pack_sender *begun, cn_pack_deliver_fn deliver, void *arg)
{
	struct cn_msg m = {
		.node = in->node, .seq = in->seq, .swapped = in->foreign, .safe = in->safe};
	bool offers = true;
	uint32_t off;

	for (; n_ending(p) != 0; begun = NULL) {
		if (offers && (begun != NULL || n_ending(p) > 1) &&
			offer_batch(rx, in, p, begun, arg)) {
			continue;
		}
		/* A refusal would come again, unless it was for a header in two fragments. */
		offers = begun != NULL;
		if (!cn_pack_wire_next(p, &off, &m.len)) {
			return;
		}
		m.data = in->bytes + off;
		if (begun != NULL) {
			copy_fragments(&rx->in_place);
			memcpy(begun->slot + begun->len, m.data, m.len);
			m.data = begun->slot;
			m.len += begun->len;
		}
		deliver(arg, &m);
	}
}

/** Does the packet go on where its sender's last one ended, and not beyond the longest message? */
static bool continues(
	const struct cn_pack_sender *s, const struct cn_pack_in *in, const struct cn_pack_packet *p)
{
	return s == NULL ? p->continuation == 0
			 : p->continuation == s->last &&
				   s->len + cn_frame_len(in->frame) < CN_SLOT_BYTES;
}

/** Does the packet leave its sender's unfinished message alone? */
static bool passes(const struct cn_pack_rx *rx, const struct cn_pack_packet *p)
{
	return p->continuation == 0 && p->fragmented == 0 && rx->interleaves;
}

static CN_NOINLINE enum cn_verdict assemble(
	struct cn_pack_rx *rx, const struct cn_pack_in *in, cn_pack_deliver_fn deliver, void *arg)
{
	struct cn_pack_packet p;
	struct cn_pack_sender *s;
	enum cn_verdict v = CN_OK;
	bool torn = false;
	bool skipped; /* the first piece, which ends a message that is not to be delivered */
	uint32_t off, n;

	if (cn_pack_wire_decode(in->frame, CN_WIRE_MCAST_LEN, in->foreign, &p) != CN_OK) {
		return CN_DROP_PACK;
	}
	s = passes(rx, &p) ? NULL : find(rx, in->set, in->node);
	if (CN_UNLIKELY(!continues(s, in, &p))) {
		close_sender(rx, in->set, in->node);
		s = NULL;
		v = CN_DROP_FRAGMENT;
		torn = p.continuation != 0;
		if (torn && p.fragmented != 0 && p.count <= 1) {
			return v; /* the torn message goes on in the next packet */
		}
		rx->n_missed += torn && in->member && in->set == CN_OUT_NORMAL;
	}
	skipped = n_ending(&p) != 0 && (torn || (s != NULL && s->outdated)) &&
		  cn_pack_wire_next(&p, &off, &n);
	give_out(rx, in, &p, skipped ? NULL : s, deliver, arg);
	if (p.fragmented != 0) {
		if (cn_pack_wire_next(&p, &off, &n)) {
			keep_rest(rx, in, &p, in->bytes + off, n);
		}
	} else if (s != NULL) {
		close_sender(rx, in->set, in->node);
	}
	return v;
}

enum cn_verdict cn_pack_receive(
	struct cn_pack_rx *rx, const struct cn_pack_in *in, cn_pack_deliver_fn deliver, void *arg)
{
	uint32_t len = cn_pack_wire_single(in->frame, CN_WIRE_MCAST_LEN, in->foreign);

	cn_dassert(in->node != 0);
	if (len == 0 || find(rx, in->set, in->node) != NULL) {
		return assemble(rx, in, deliver, arg);
	}
	deliver(arg,
		&(struct cn_msg){.data = in->bytes + CN_WIRE_MCAST_LEN + CN_PACK_WIRE_SINGLE_AT,
			.len = len,
			.node = in->node,
			.seq = in->seq,
			.safe = in->safe});
	return CN_OK;
}

bool cn_pack_receive_inner(
	struct cn_pack_rx *rx, const struct cn_frame *f, uint32_t node, enum cn_out_set set)
{
	struct cn_pack_in_place *grown = &rx->in_place;
	struct cn_pack_sender *s = grown->sender;
	uint32_t len = cn_pack_wire_one_piece(f, CN_WIRE_MCAST_LEN, false);
	const uint8_t *packet = f->data + CN_WIRE_MCAST_LEN;

	if (len == 0 || f->next != NULL || s == NULL || s->node != node || grown->set != set ||
		grown->n == CN_PACK_FRAGMENTS || s->len + f->total >= CN_SLOT_BYTES ||
		packet[CN_PACK_WIRE_FRAGMENTS_AT] == 0 ||
		packet[CN_PACK_WIRE_FRAGMENTS_AT + 1] != s->last) {
		return false;
	}
	grown->of[grown->n++] =
		(struct cn_fragment){.data = packet + CN_PACK_WIRE_SINGLE_AT, .len = len};
	s->len += len;
	s->last = packet[CN_PACK_WIRE_FRAGMENTS_AT];
	return true;
}

void cn_pack_rx_forget(struct cn_pack_rx *rx, uint32_t node)
{
	for (uint32_t set = 0; set < CN_PACK_SETS; set++) {
		close_sender(rx, set, node);
	}
}

void cn_pack_rx_clear(struct cn_pack_rx *rx, enum cn_out_set set)
{
	for (uint32_t h = 0; h < CN_PACK_HASH; h++) {
		while (rx->heads[set][h] != CN_PACK_NONE) {
			close_sender(rx, set, rx->senders[rx->heads[set][h]].node);
		}
	}
}

void cn_pack_rx_outdate(struct cn_pack_rx *rx, enum cn_out_set set)
{
	for (uint32_t h = 0; h < CN_PACK_HASH; h++) {
		uint16_t at = rx->heads[set][h];

		for (; at != CN_PACK_NONE; at = rx->senders[at].next) {
			rx->senders[at].outdated = true;
		}
	}
}

void cn_pack_rx_keep(struct cn_pack_rx *rx, const struct cn_ring *r)
{
	for (uint32_t i = 0; i < N_SENDERS; i++) {
		uint32_t node = rx->senders[i].node;

		if (node != 0 && !cn_ring_has(r, node)) {
			cn_pack_rx_forget(rx, node);
		}
	}
}

void cn_pack_rx_check(const struct cn_pack_rx *rx)
{
	uint32_t n_open = 0;
	uint32_t n_free = 0;

	for (uint32_t set = 0; set < CN_PACK_SETS; set++) {
		for (uint32_t h = 0; h < CN_PACK_HASH; h++) {
			uint16_t at = rx->heads[set][h];

			for (; at != CN_PACK_NONE; at = rx->senders[at].next) {
				const struct cn_pack_sender *s = &rx->senders[at];

				cn_assert(s->node != 0 && s->slot != NULL);
				cn_assert(s->last != 0 && s->len <= CN_SLOT_BYTES);
				cn_assert(++n_open <= N_SENDERS);
			}
		}
	}
	for (uint16_t at = rx->free_sender; at != CN_PACK_NONE; at = rx->senders[at].next) {
		cn_assert(rx->senders[at].node == 0);
		cn_assert(++n_free <= N_SENDERS);
	}
	cn_assert(n_open + n_free == N_SENDERS);
	cn_assert(rx->n_all <= CN_PACK_SLOTS);
	cn_assert(n_open + rx->n_slots == rx->n_all || n_open + rx->n_slots + 1 == rx->n_all);
	cn_assert(rx->n_clean <= rx->n_slots && rx->n_idle <= rx->n_slots - rx->n_clean);
}
