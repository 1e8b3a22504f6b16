/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The handshake of bulk connections; see rdma_bulk.h. Words are only noted as owed, because a
 * connection may end in the middle of a send.
 */
#include "dataplane/transport/rdma/rdma_bulk.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "rings/base/assert.h"

/** Bits of `owed`, in the order in which the words are sent. */
enum { OWES_END = 1, OWES_OFFER = 2, OWES_READY = 4 };

static void owe(struct cn_transport *t, struct cn_rdma_bulk *b, uint32_t word)
{
	b->owed |= word;
	t->untold = true;
}

static void ask(struct cn_transport *t, struct cn_rdma_link *l, enum cn_rdma_event need)
{
	cn_rdma_note_put(&t->to_cm,
		&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_BULK_WANTED, .p = l, .a = need});
}

/** Gives up our queue pair, and the words that speak of it. */
static void drop(struct cn_transport *t, struct cn_rdma_bulk *b)
{
	struct cn_rdma_link *bulk = b->link;

	b->link = NULL;
	b->owed = 0;
	cn_rdma_link_fail(t, bulk);
}

/** Applies an event to the handshake of a main connection, and does what the new state needs. */
static void advance(struct cn_transport *t, struct cn_rdma_link *l, enum cn_rdma_event event)
{
	struct cn_rdma_bulk *b = &l->bulk;

	if (!cn_rdma_states_poll(l, event)) {
		return;
	}
	if (b->state == CN_RDMA_BULK_OFFERED) {
		b->owed = 0;
		ask(t, l, CN_RDMA_NEED_PEERS);
	} else if (b->state == CN_RDMA_BULK_STARTING) {
		cn_rdma_note_put(&t->to_cm,
			&(struct cn_rdma_note){
				.kind = CN_RDMA_NOTE_BULK_START, .p = b->link, .a = b->peer_qpn});
	} else if (b->state == CN_RDMA_BULK_OPEN) {
		cn_rdma_link_tell(t, CN_RDMA_NOTE_USED, b->link);
	} else if (b->state == CN_RDMA_BULK_NONE) {
		drop(t, b);
		/* The peer's END is not answered, since that could end its next queue pair. */
		if (event != CN_RDMA_HANDSHAKE_END) {
			owe(t, b, OWES_END);
		}
	}
}

static CN_NOINLINE void want(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_rdma_states_poll(l, CN_RDMA_HANDSHAKE_WANT);
	ask(t, l, CN_RDMA_NEED_OURS);
}

void cn_rdma_bulk_want(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (l->bulk.state == CN_RDMA_BULK_NONE) {
		want(t, l);
	}
}

/** @return the main connection whose handshake a bulk connection belongs to; NULL: none any more */
static struct cn_rdma_link *main_of(struct cn_transport *t, const struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = cn_rdma_link_by_serial(t, bulk->main_serial);

	return l != NULL && l->bulk.link == bulk ? l : NULL;
}

bool cn_rdma_bulk_made(struct cn_transport *t, struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = cn_rdma_link_by_serial(t, bulk->main_serial);

	if (l == NULL || !cn_rdma_states_is_up(l->life)) {
		return false;
	}
	l->bulk.link = bulk;
	owe(t, &l->bulk, OWES_OFFER);
	advance(t, l, CN_RDMA_HANDSHAKE_MADE);
	return true;
}

void cn_rdma_bulk_started(struct cn_transport *t, struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = main_of(t, bulk);

	cn_assert(l != NULL);
	owe(t, &l->bulk, OWES_READY);
	advance(t, l, CN_RDMA_HANDSHAKE_STARTED);
}

void cn_rdma_bulk_ended(struct cn_transport *t, const struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = main_of(t, bulk);

	if (l != NULL) {
		cn_rdma_states_poll(l, CN_RDMA_HANDSHAKE_LOST);
		l->bulk.link = NULL;
		l->bulk.owed = 0;
		owe(t, &l->bulk, OWES_END);
	}
}

bool cn_rdma_bulk_take_word(struct cn_transport *t, struct cn_rdma_link *l, uint32_t word)
{
	uint32_t qpn = word & CN_RDMA_WORD_QPN;
	bool is_offer = word == (CN_RDMA_WORD_BULK_OFFER | qpn) && qpn != 0;

	if (!is_offer && word != CN_RDMA_WORD_BULK_READY && word != CN_RDMA_WORD_BULK_END) {
		return false;
	}
	if (l->life >= CN_RDMA_STOPPING) {
		return true;
	}
	if (is_offer) {
		l->bulk.peer_qpn = qpn;
		advance(t, l, CN_RDMA_HANDSHAKE_OFFER);
	} else if (word == CN_RDMA_WORD_BULK_END) {
		advance(t, l, CN_RDMA_HANDSHAKE_END);
	} else {
		advance(t, l, CN_RDMA_HANDSHAKE_READY);
	}
	return true;
}

void cn_rdma_bulk_send_words(struct cn_transport *t, struct cn_rdma_link *l)
{
	for (struct cn_rdma_bulk *b = &l->bulk; b->owed != 0; b->owed &= b->owed - 1) {
		uint32_t word = CN_RDMA_WORD_BULK_READY;

		if ((b->owed & OWES_END) != 0) {
			word = CN_RDMA_WORD_BULK_END;
		} else if ((b->owed & OWES_OFFER) != 0) {
			word = CN_RDMA_WORD_BULK_OFFER | b->link->qpn;
		}
		if (!cn_rdma_tx_word(t, l, word)) {
			t->untold = true; /* later, then */
			return;
		}
	}
}
