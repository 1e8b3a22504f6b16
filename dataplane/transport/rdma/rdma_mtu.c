/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The search of a path's MTU; see rdma_mtu.h. The search counts a probe's bytes before sealing.
 */
#include "dataplane/transport/rdma/rdma_mtu.h"

#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_probe.h"
#include "dataplane/transport/rdma/rdma_sq.h"

#include <string.h>

/** The shortest fragment. A connection whose packets are no longer than this needs no search. */
#define PIECE_MIN CN_RDMA_HELLO_ELEM_MIN
/** The largest MTU that a port can have [bytes]. */
#define MTU_MAX 4096u

/**
 * Datagrams take the ports' MTU. The connection's can be lower, since it follows the IP interface,
 * such as a VLAN. A search up to that would leave longer multicasts lost on a narrow path.
 *
 * @return the longest probe, when it is sealed [bytes]; 0 on iWARP
 */
static uint32_t longest_on(const struct cn_transport *t, const struct cn_rdma_link *l)
{
	const uint32_t ports = l->path_mtu != 0 ? CN_MIN(t->face.mtu, l->mtu) : 0;

	return CN_MIN(ports, CN_MIN(l->elem, t->mem->elem_size));
}

static bool can_search(const struct cn_transport *t, const struct cn_rdma_link *l)
{
	return l != NULL && l->takes_probes && longest_on(t, l) > PIECE_MIN;
}

static void begin(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_mtu_search_begin(&l->search.lengths, longest_on(t, l) - t->overhead);
	l->search.step = CN_RDMA_SEARCH_TO_BEGIN;
	t->untold = true;
}

static void report_change(struct cn_transport *t, const struct cn_rdma_peer *p)
{
	cn_rdma_note_put(&t->to_cm, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_NARROW,
					    .a = p->node,
					    .b = p->narrow,
					    .c = CN_MIN(t->face.mtu, p->link->mtu)});
	if (t->dual != NULL) {
		t->dual->changed = true;
	}
}

static void distrust(struct cn_transport *t, struct cn_rdma_link *l)
{
	l->piece = PIECE_MIN;
	l->search.is_first = true;
	begin(t, l);
}

/** A connection cuts its messages into packets of its own MTU, which may pass a narrow path. */
static bool limits_pieces(const struct cn_rdma_link *l, uint32_t narrow)
{
	return narrow != 0 && narrow < l->path_mtu;
}

/** Puts the wider paths in doubt once one path is found narrow, since the narrow port may be our
 * own. Long frames now take all connections, and one that is too long would end its connection. */
static void distrust_wider(struct cn_transport *t, uint32_t narrow)
{
	for (struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		if (can_search(t, p->link) && limits_pieces(p->link, narrow) &&
			p->link->piece > CN_MAX(narrow, PIECE_MIN)) {
			distrust(t, p->link);
		}
	}
}

/** @param narrow as in struct cn_rdma_peer */
static void apply(struct cn_transport *t, struct cn_rdma_peer *p, uint32_t narrow)
{
	struct cn_rdma_link *l = p->link;
	uint32_t before = l->search.is_first ? t->face.mtu : cn_rdma_mtu_of(t, p);

	l->piece = limits_pieces(l, narrow) ? CN_MIN(CN_MAX(narrow, PIECE_MIN), l->elem) : l->elem;
	if (!l->search.is_first && narrow != 0 && narrow < before) {
		distrust_wider(t, narrow);
	}
	l->search.is_first = false;
	if (narrow != p->narrow) {
		p->narrow = narrow;
		report_change(t, p);
	}
	cn_rdma_link_settle(t);
	/* A datagram that has become too long may block its queue; see rdma_prober.h. */
	if (narrow != 0 && narrow < before && cn_rdma_sq_pending(&t->ud, l->search.queued)) {
		cn_rdma_sq_fail(t, &t->ud);
	}
}

void cn_rdma_mtu_start(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (can_search(t, l)) {
		distrust(t, l);
		cn_rdma_link_settle(t);
	} else {
		apply(t, cn_rdma_link_peer(t, l->node), 0);
	}
}

void cn_rdma_mtu_check(struct cn_transport *t, uint32_t node)
{
	for (struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		if ((node == CN_TO_ALL || node == p->node) && can_search(t, p->link) &&
			p->link->search.step == CN_RDMA_SEARCH_IDLE) {
			begin(t, p->link);
		}
	}
}

/** Is the path searched periodically? Without heartbeats or pings, searches of healthy paths would
 * be much of an idle node's traffic. */
static bool is_checked_when_idle(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	return t->conf.detector || t->dual != NULL || p->narrow != 0 ||
	       p->link->search.step != CN_RDMA_SEARCH_IDLE;
}

void cn_rdma_mtu_restart(struct cn_transport *t)
{
	for (struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		if (can_search(t, p->link) && is_checked_when_idle(t, p)) {
			begin(t, p->link);
		}
	}
}

/** Writes a probe of len bytes into a buffer, and seals it. @return its length on the wire */
static uint32_t write_probe(struct cn_transport *t, uint32_t to, uint32_t len, uint8_t *dst)
{
	uint8_t plain[MTU_MAX] = {0};
	struct cn_frame f = {.data = plain, .len = len, .total = len};
	struct cn_rdma_header h = {
		.content = CN_RDMA_FRAME, .stream = CN_RDMA_STREAM_CONTROL, .to = to};

	cn_assert(len <= sizeof plain);
	cn_rdma_probe_write(
		t->conf.me, (struct cn_rdma_probe){.purpose = CN_RDMA_PROBE_MTU}, plain);
	if (t->keys->send == NULL) {
		memcpy(dst, plain, len);
		return len;
	}
	len = cn_rdma_seal_into(t, &f, h, CN_RDMA_CONFIGURED, dst);
	cn_rdma_seal_finish(t);
	return len;
}

/** Hands the next probe to the manager. One that cannot be sent counts as lost. */
static void send_probe(struct cn_transport *t, const struct cn_rdma_peer *p)
{
	struct cn_rdma_search *s = &p->link->search;
	/* A key may have come since the search began. */
	bool fits = s->lengths.len + cn_rdma_seal_overhead(t->keys) <= longest_on(t, p->link);
	struct cn_rdma_buf *b = fits && p->ah != NULL ? cn_rdma_mem_take(t->mem) : NULL;

	s->step = b != NULL ? CN_RDMA_SEARCH_PROBING : CN_RDMA_SEARCH_TO_ASK;
	if (b != NULL) {
		t->probing = p->link->sq.serial;
		t->rdma.tx_probes++;
		cn_rdma_note_put(&t->to_cm,
			&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_PROBE,
				.a = write_probe(t, p->node, s->lengths.len, b->frame.buf),
				.b = p->ud_qpn,
				.p = b,
				.ah = p->ah});
	}
}

void cn_rdma_mtu_take_probed(struct cn_transport *t, struct cn_rdma_buf *b)
{
	struct cn_rdma_link *l = cn_rdma_link_by_serial(t, t->probing);

	if (l != NULL && l->search.step == CN_RDMA_SEARCH_PROBING) {
		l->search.step = CN_RDMA_SEARCH_TO_ASK;
	}
	cn_rdma_mem_give(t->mem, b);
	t->probing = 0;
	t->untold = true;
}

void cn_rdma_mtu_send(struct cn_transport *t, struct cn_rdma_peer *p)
{
	struct cn_rdma_link *l = p->link;
	struct cn_rdma_search *s = &l->search;

	if (s->owes_answer) {
		s->owes_answer = !cn_rdma_tx_word(t, l, CN_RDMA_WORD_ANSWER | s->arrived);
	}
	if (s->step == CN_RDMA_SEARCH_TO_BEGIN && cn_rdma_tx_word(t, l, CN_RDMA_WORD_SEARCH)) {
		s->step = CN_RDMA_SEARCH_BEGUN;
		s->queued = t->ud.reported;
	}
	if (s->step == CN_RDMA_SEARCH_TO_PROBE && t->probing == 0) {
		send_probe(t, p);
	}
	if (s->step == CN_RDMA_SEARCH_TO_ASK && cn_rdma_tx_word(t, l, CN_RDMA_WORD_ASK)) {
		s->step = CN_RDMA_SEARCH_ASKED;
	}
	t->untold = t->untold || s->owes_answer || s->step == CN_RDMA_SEARCH_TO_BEGIN ||
		    s->step == CN_RDMA_SEARCH_TO_ASK;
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
