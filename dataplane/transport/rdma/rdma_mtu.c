/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The search of a path's MTU; see rdma_mtu.h. The search counts a probe's bytes before sealing.
 */
#include "dataplane/transport/rdma/rdma_mtu.h"

#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_hello.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_probe.h"
#include "dataplane/transport/rdma/rdma_sq.h"

/** Pieces cannot be shorter, so a connection whose packets are no longer is not searched. */
#define PIECE_MIN CN_RDMA_HELLO_ELEM_MIN

static bool can_search(const struct cn_rdma_link *l)
{
	return l->takes_probes && l->path_mtu > PIECE_MIN;
}

static void begin(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_mtu_search_begin(&l->search.lengths, l->path_mtu - t->overhead);
	l->search.step = CN_RDMA_SEARCH_TO_BEGIN;
	t->untold = true;
}

/** @param narrow as in struct cn_rdma_peer */
static void apply(struct cn_transport *t, struct cn_rdma_peer *p, uint32_t narrow)
{
	p->link->piece =
		narrow != 0 ? CN_MIN(CN_MAX(narrow, PIECE_MIN), p->link->elem) : p->link->elem;
	if (narrow == p->narrow) {
		return;
	}
	p->narrow = narrow;
	cn_rdma_link_settle(t);
	cn_rdma_note_put(&t->to_cm, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_NARROW,
					    .a = p->node,
					    .b = narrow,
					    .c = p->link->path_mtu});
	if (t->dual != NULL) {
		t->dual->changed = true;
	}
}

void cn_rdma_mtu_start(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (can_search(l)) {
		l->piece = PIECE_MIN;
		begin(t, l);
	} else {
		apply(t, cn_rdma_link_peer(t, l->node), 0);
	}
}

void cn_rdma_mtu_check(struct cn_transport *t, bool restart)
{
	for (struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		if (p->link != NULL && can_search(p->link) &&
			(restart || p->link->search.step == CN_RDMA_SEARCH_IDLE)) {
			begin(t, p->link);
		}
	}
}

void cn_rdma_mtu_send(struct cn_transport *t, struct cn_rdma_peer *p)
{
	struct cn_rdma_link *l = p->link;
	struct cn_rdma_search *s = &l->search;
	struct cn_rdma_probe probe = {.purpose = CN_RDMA_PROBE_MTU, .len = s->lengths.len};

	if (s->owes_answer) {
		s->owes_answer = !cn_rdma_tx_word(t, l, CN_RDMA_WORD_ANSWER | s->arrived);
	}
	if (s->step == CN_RDMA_SEARCH_TO_BEGIN && cn_rdma_tx_word(t, l, CN_RDMA_WORD_SEARCH)) {
		s->step = CN_RDMA_SEARCH_BEGUN;
	}
	if (s->step == CN_RDMA_SEARCH_TO_PROBE && cn_rdma_probe_send(t, p, probe)) {
		s->after = t->ud.head;
		s->step = CN_RDMA_SEARCH_TO_ASK;
	}
	/* Behind a flood in the datagrams' queue, each probe would miss its question. */
	if (s->step == CN_RDMA_SEARCH_TO_ASK && !cn_rdma_sq_pending(&t->ud, s->after) &&
		cn_rdma_tx_word(t, l, CN_RDMA_WORD_ASK)) {
		s->step = CN_RDMA_SEARCH_ASKED;
	}
	t->untold = t->untold || s->owes_answer || s->step == CN_RDMA_SEARCH_TO_BEGIN ||
		    s->step == CN_RDMA_SEARCH_TO_PROBE || s->step == CN_RDMA_SEARCH_TO_ASK;
}

/** @return the length on the wire of the longest probe that passes; 0: the path is not narrow */
static uint32_t result_of(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	const struct cn_mtu_search *s = &p->link->search.lengths;

	if (s->passed == 0) {
		return p->narrow; /* a path that loses every datagram tells nothing of its MTU */
	}
	return s->mtu != 0 && t->keys->send != NULL
		       ? cn_crypto_sealed_len(t->keys->send, CN_RDMA_SEAL_HEADER + s->mtu)
		       : s->mtu;
}

static void take_answer(struct cn_transport *t, struct cn_rdma_link *l, uint32_t arrived)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);
	struct cn_rdma_search *s = &l->search;

	if (l->life != CN_RDMA_USED ||
		(s->step != CN_RDMA_SEARCH_BEGUN && s->step != CN_RDMA_SEARCH_ASKED)) {
		return;
	}
	if (s->step == CN_RDMA_SEARCH_BEGUN || cn_mtu_search_next(&s->lengths, arrived)) {
		s->step = CN_RDMA_SEARCH_TO_PROBE;
	} else {
		s->step = CN_RDMA_SEARCH_IDLE;
		apply(t, p, result_of(t, p));
	}
}

bool cn_rdma_mtu_take_word(struct cn_transport *t, struct cn_rdma_link *l, uint32_t word)
{
	uint32_t value = word & CN_RDMA_WORD_VALUE;

	if (word == CN_RDMA_WORD_SEARCH) {
		l->search.arrived = 0;
		l->search.owes_answer = true;
	} else if (word == CN_RDMA_WORD_ASK) {
		l->search.owes_answer = true;
	} else if (word == (CN_RDMA_WORD_ANSWER | value)) {
		take_answer(t, l, value);
	} else {
		return false;
	}
	cn_rdma_tx_group(t);
	return true;
}

cn_ns cn_rdma_mtu_keep(struct cn_rdma_cm *m, cn_ns now)
{
	if (m->check_mtu_at <= now) {
		if (m->check_mtu_at != 0) {
			cn_rdma_note_put(&m->t->to_data,
				&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_CHECK_MTU});
		}
		m->check_mtu_at = now + CN_RDMA_MTU_INTERVAL;
	}
	return m->check_mtu_at;
}

void cn_rdma_mtu_report(struct cn_rdma_cm *m, const struct cn_rdma_note *n)
{
	if (n->b == 0) {
		cn_rdma_report_add(
			&m->report, "the RDMA path to node %u carries full packets again", n->a);
		return;
	}
	cn_rdma_report_add(&m->report,
		"the RDMA path to node %u carries %u bytes in a packet, although the ports take "
		"%u, so shorter packets are sent: raise the MTU of the switch ports between them",
		n->a, n->b, n->c);
}
