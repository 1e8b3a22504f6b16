/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packets to messages: assembly for each sender. See pack.h. A message that lies completely in one
 * packet is given out where it lies. A sender has an entry here, and a buffer, only from a packet
 * that ends in the middle of a message to one that does not.
 */
#include "dataplane/totem/pack.h"

#include "dataplane/totem/pack_wire.h"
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
		s->len = 0;
		s->outdated = false;
	}
	memcpy(s->slot + s->len, piece, n);
	s->len += n;
	s->last = p->fragmented;
}

/**
 * Gives out the messages that end in this packet; its walk is at the last piece afterwards.
 *
 * @param torn the first piece continues a message whose beginning is missing, and is skipped
 */
static void give_out(const struct cn_pack_in *in, struct cn_pack_packet *p,
	struct cn_pack_sender *s, bool torn, cn_pack_deliver_fn deliver, void *arg)
{
	struct cn_msg m = {
		.node = in->node, .seq = in->seq, .swapped = in->foreign, .safe = in->safe};
	uint32_t full = p->fragmented != 0 ? p->count - 1u : p->count;
	uint32_t off, n;

	for (uint32_t i = 0; i < full && cn_pack_wire_next(p, &off, &n); i++) {
		m.data = in->bytes + off;
		m.len = n;
		if (i == 0 && torn) {
			continue;
		}
		if (i == 0 && s != NULL && s->outdated) {
			s->outdated = false;
			continue;
		}
		if (i == 0 && s != NULL && s->len != 0) {
			memcpy(s->slot + s->len, m.data, n);
			m.data = s->slot;
			m.len = s->len + n;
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

enum cn_verdict cn_pack_receive(
	struct cn_pack_rx *rx, const struct cn_pack_in *in, cn_pack_deliver_fn deliver, void *arg)
{
	struct cn_pack_packet p;
	struct cn_pack_sender *s;
	enum cn_verdict v = CN_OK;
	bool torn = false;
	uint32_t off, n;

	cn_dassert(in->node != 0);
	if (cn_pack_wire_decode(in->frame, CN_WIRE_MCAST_LEN, in->foreign, &p) != CN_OK) {
		return CN_DROP_PACK;
	}
	s = find(rx, in->set, in->node);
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
	give_out(in, &p, s, torn, deliver, arg);
	if (p.fragmented != 0) {
		if (cn_pack_wire_next(&p, &off, &n)) {
			keep_rest(rx, in, &p, in->bytes + off, n);
		}
	} else if (s != NULL) {
		close_sender(rx, in->set, in->node);
	}
	return v;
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
