/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The handshake of bulk connections; see rdma_bulk.h. Words are only noted as owed, because a
 * connection may end in the middle of a send.
 */
#include "dataplane/transport/rdma/rdma_bulk.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_note.h"

/** Bits of `owed`, in the order in which the words are sent. */
enum { OWES_END = 1, OWES_OFFER = 2, OWES_READY = 4 };

static void owe(struct cn_transport *t, struct cn_rdma_bulk *b, uint32_t word)
{
	b->owed |= word;
	t->untold = true;
}

static void ask(struct cn_transport *t, struct cn_rdma_link *l, enum cn_rdma_bulk_need need)
{
	l->bulk.state = CN_RDMA_BULK_ASKED;
	cn_rdma_note_put(&t->to_cm,
		&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_BULK_WANTED, .p = l, .a = need});
}

/** Takes the step that the two sides' states allow. */
static void advance(struct cn_transport *t, struct cn_rdma_bulk *b)
{
	if (b->state == CN_RDMA_BULK_MADE && b->peer_qpn != 0) {
		b->state = CN_RDMA_BULK_STARTING;
		cn_rdma_note_put(&t->to_cm,
			&(struct cn_rdma_note){
				.kind = CN_RDMA_NOTE_BULK_START, .p = b->link, .a = b->peer_qpn});
	} else if (b->state == CN_RDMA_BULK_STARTED && b->peer_ready) {
		b->state = CN_RDMA_BULK_OPEN;
		cn_rdma_link_tell(t, CN_RDMA_NOTE_USED, b->link);
	}
}

void cn_rdma_bulk_want(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (l->bulk.state == CN_RDMA_BULK_NONE) {
		ask(t, l, CN_RDMA_BULK_FOR_US);
	}
}

/** @return the handshake that a bulk connection belongs to; NULL: none any more */
static struct cn_rdma_bulk *handshake_of(struct cn_transport *t, const struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = cn_rdma_link_by_serial(t, bulk->main_serial);

	return l != NULL && l->bulk.link == bulk ? &l->bulk : NULL;
}

bool cn_rdma_bulk_made(struct cn_transport *t, struct cn_rdma_link *bulk)
{
	struct cn_rdma_link *l = cn_rdma_link_by_serial(t, bulk->main_serial);

	if (l == NULL || l->life != CN_RDMA_UP || l->bulk.link != NULL) {
		return false;
	}
	l->bulk.link = bulk;
	l->bulk.state = CN_RDMA_BULK_MADE;
	owe(t, &l->bulk, OWES_OFFER);
	advance(t, &l->bulk);
	return true;
}

void cn_rdma_bulk_started(struct cn_transport *t, struct cn_rdma_link *bulk)
{
	struct cn_rdma_bulk *b = handshake_of(t, bulk);

	cn_assert(b != NULL && b->state == CN_RDMA_BULK_STARTING);
	b->state = CN_RDMA_BULK_STARTED;
	owe(t, b, OWES_READY);
	advance(t, b);
}

void cn_rdma_bulk_ended(struct cn_transport *t, const struct cn_rdma_link *bulk)
{
	struct cn_rdma_bulk *b = handshake_of(t, bulk);

	if (b != NULL) {
		*b = (struct cn_rdma_bulk){0};
		owe(t, b, OWES_END);
	}
}

/** The peer's queue pair is gone. It is not told of ours, since that could end its next. */
static void peer_ended(struct cn_transport *t, struct cn_rdma_bulk *b)
{
	if (b->link != NULL) {
		cn_rdma_link_fail(t, b->link);
		b->owed = 0;
	}
	b->peer_qpn = 0;
}

static void take_offer(struct cn_transport *t, struct cn_rdma_link *l, uint32_t qpn)
{
	/* The peer has dropped the queue pair that ours is joined to. If ours were replaced, the
	 * new OFFER could do the same to the peer's, without end. So both sides start over. */
	if (l->bulk.peer_qpn != 0 && l->bulk.link != NULL) {
		cn_rdma_link_fail(t, l->bulk.link);
		return;
	}
	l->bulk.peer_qpn = qpn;
	if (l->bulk.link == NULL) {
		l->bulk.owed = 0;
		ask(t, l, CN_RDMA_BULK_FOR_PEER);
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
		take_offer(t, l, qpn);
	} else if (word == CN_RDMA_WORD_BULK_END) {
		peer_ended(t, &l->bulk);
	} else {
		l->bulk.peer_ready = l->bulk.state >= CN_RDMA_BULK_STARTING;
	}
	advance(t, &l->bulk);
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
