/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Extended virtual synchrony: self-delivery, failure atomicity, causality, no holes, SAFE. What
 * needs one order of all events stands in check_graph.c. A run may end at any moment; so nothing is
 * demanded of a process that may still do it.
 */
#include "tests/sim/check/check.h"
#include "tests/sim/check/spans.h"

#include <stdlib.h>

static uint32_t node_of(const struct cn_spans *s, uint32_t proc)
{
	return s->t->proc.at[proc].node;
}

/** The transitional span behind a regular one, or NULL. */
static const struct cn_span *trans_of(const struct cn_spans *s, const struct cn_span *reg)
{
	if (reg->next == CN_TRACE_NONE || !cn_spans_is_trans(s, &s->span.at[reg->next])) {
		return NULL;
	}
	return &s->span.at[reg->next];
}

/** True if the process has left the regular span and the transitional one behind it for good,
 * alive. */
static bool is_over(const struct cn_spans *s, const struct cn_span *reg)
{
	const struct cn_span *trans = trans_of(s, reg);
	const struct cn_span *last = trans != NULL ? trans : reg;

	return !reg->failed && !last->failed && last->next != CN_TRACE_NONE;
}

/** Delivered in this regular span or the transitional one behind it? */
static bool delivered_in(const struct cn_spans *s, const struct cn_span *reg, uint32_t msg)
{
	const struct cn_span_dlv *d = cn_spans_dlv(s, reg->proc, msg);

	return d != NULL && &s->span.at[cn_spans_regular(s, d->span)] == reg;
}

/* 3: a process delivers its own messages. */

static void check_self(const struct cn_spans *s, struct cn_check *ret)
{
	for (uint32_t m = 0; m < s->t->msg.n; m++) {
		const struct cn_span_send *send = &s->send[m];
		if (send->span == CN_TRACE_NONE) {
			continue;
		}
		const struct cn_span *reg = &s->span.at[send->span];
		if (is_over(s, reg) && !delivered_in(s, reg, m)) {
			cn_check_fail(ret, "3", send->rec,
				"node %u never delivers its own message %u", node_of(s, reg->proc),
				m);
		}
	}
}

/* 4: who goes on together has delivered the same. */

static uint64_t span_sum(const struct cn_spans *s, const struct cn_span *sp)
{
	const struct cn_span_procs *p = &s->proc[sp->proc];
	uint64_t sum = 0;

	for (uint32_t i = sp->first; i < sp->first + sp->n; i++) {
		uint32_t msg = p->dlv.at[i].msg;
		sum += s->t->msg.at[msg].cut ? 0 : cn_trace_mix(1, msg);
	}
	return sum;
}

/** A message that a delivered in its span and b did not in its own, or NONE. */
static uint32_t missing_in(
	const struct cn_spans *s, const struct cn_span *a, const struct cn_span *b)
{
	for (uint32_t i = a->first; i < a->first + a->n; i++) {
		uint32_t msg = s->proc[a->proc].dlv.at[i].msg;
		const struct cn_span_dlv *d = cn_spans_dlv(s, b->proc, msg);
		if (!s->t->msg.at[msg].cut && (d == NULL || &s->span.at[d->span] != b)) {
			return msg;
		}
	}
	return CN_TRACE_NONE;
}

static void check_atomic(const struct cn_spans *s, struct cn_check *ret)
{
	struct cn_trace_map first = {0};

	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *a = &s->span.at[i];
		if (a->conf == CN_TRACE_NONE || a->next == CN_TRACE_NONE) {
			continue;
		}
		uint64_t key = cn_trace_mix(a->conf, s->span.at[a->next].conf);
		uint32_t other = cn_trace_map_get(&first, key);
		if (other == CN_TRACE_NONE) {
			cn_trace_map_set(&first, key, i);
			continue;
		}
		const struct cn_span *b = &s->span.at[other];
		if (span_sum(s, a) == span_sum(s, b)) {
			continue;
		}
		uint32_t msg = missing_in(s, a, b);
		bool at_b = msg != CN_TRACE_NONE;
		if (!at_b) {
			msg = missing_in(s, b, a);
		}
		cn_check_fail(ret, "4", s->span.at[a->next].rec,
			"nodes %u and %u go on together; only %u delivered message %u in the "
			"configuration before",
			node_of(s, a->proc), node_of(s, b->proc),
			node_of(s, at_b ? a->proc : b->proc), msg);
	}
	cn_trace_map_fini(&first);
}

/* 5: what a sender knew comes first. */

/** The message `cause` precedes d's message; is it delivered before d at the same process? */
static bool comes_before(const struct cn_spans *s, const struct cn_span_dlv *d, uint32_t cause)
{
	uint32_t proc = s->span.at[d->span].proc;
	const struct cn_span_dlv *c = cn_spans_dlv(s, proc, cause);

	return c != NULL && c->rec < d->rec;
}

static void check_cause_of(
	const struct cn_spans *s, const struct cn_span_dlv *d, struct cn_check *ret)
{
	const struct cn_span_send *send = &s->send[d->msg];
	const struct cn_span *at = &s->span.at[d->span];

	if (send->span == CN_TRACE_NONE) {
		return;
	}
	if (send->last != CN_TRACE_NONE && !s->t->msg.at[send->last].cut &&
		!comes_before(s, d, send->last)) {
		cn_check_fail(ret, "5", d->rec,
			"node %u delivers message %u before %u of the same sender",
			node_of(s, at->proc), d->msg, send->last);
	}
	if (send->before == 0) {
		return;
	}
	const struct cn_span *from = &s->span.at[send->span];
	const struct cn_span_dlv *known =
		&s->proc[from->proc].dlv.at[from->first + send->before - 1];
	const struct cn_span_dlv *here = cn_spans_dlv(s, at->proc, known->msg);
	if (here == NULL && s->t->msg.at[known->msg].cut) {
		return;
	}
	if (here == NULL || here->rec >= d->rec || here->sum != known->sum) {
		cn_check_fail(ret, "5", d->rec,
			"node %u delivers message %u without all that its sender had delivered "
			"before it",
			node_of(s, at->proc), d->msg);
	}
}

static void check_causal(const struct cn_spans *s, struct cn_check *ret)
{
	for (uint32_t p = 0; p < s->t->proc.n; p++) {
		for (uint32_t i = 0; i < s->proc[p].dlv.n; i++) {
			check_cause_of(s, &s->proc[p].dlv.at[i], ret);
		}
	}
}

/* 6.3: no holes. */

/** A message at its place in the order of one ring. */
struct place {
	uint32_t conf; /**< regular configuration */
	uint32_t seq;
	uint32_t idx;
	uint32_t msg;
};

static int by_place(const void *x, const void *y)
{
	const struct place *a = x;
	const struct place *b = y;

	if (a->conf != b->conf) {
		return a->conf < b->conf ? -1 : 1;
	}
	if (a->seq != b->seq) {
		return (int32_t)(a->seq - b->seq) < 0
			       ? -1
			       : 1; /* a ring is shorter than half the circle */
	}
	return a->idx < b->idx ? -1 : a->idx > b->idx;
}

/** All messages that anybody delivered, sorted; ret_rank: [msg.n] place of each. */
static struct place *make_places(const struct cn_spans *s, uint32_t *ret_n, uint32_t *ret_rank)
{
	struct place *all = calloc(s->t->msg.n + 1u, sizeof *all);
	uint32_t n = 0;

	cn_assert(all != NULL);
	for (uint32_t m = 0; m < s->t->msg.n; m++) {
		ret_rank[m] = CN_TRACE_NONE;
	}
	for (uint32_t p = 0; p < s->t->proc.n; p++) {
		for (uint32_t i = 0; i < s->proc[p].dlv.n; i++) {
			const struct cn_span_dlv *d = &s->proc[p].dlv.at[i];
			if (ret_rank[d->msg] == CN_TRACE_NONE) {
				ret_rank[d->msg] = 0;
				all[n++] = (struct place){
					.conf = s->span.at[cn_spans_regular(s, d->span)].conf,
					.seq = d->seq,
					.idx = d->idx,
					.msg = d->msg};
			}
		}
	}
	qsort(all, n, sizeof *all, by_place);
	for (uint32_t i = 0; i < n; i++) {
		ret_rank[all[i].msg] = i;
	}
	*ret_n = n;
	return all;
}

/** Did some process deliver both, in this order? */
static bool both_somewhere(const struct cn_spans *s, uint32_t first, uint32_t then)
{
	for (uint32_t p = 0; p < s->t->proc.n; p++) {
		const struct cn_span_dlv *a = cn_spans_dlv(s, p, first);
		const struct cn_span_dlv *b = cn_spans_dlv(s, p, then);
		if (a != NULL && b != NULL && a->rec < b->rec) {
			return true;
		}
	}
	return false;
}

static void check_hole(const struct cn_spans *s, const struct place *hole,
	const struct cn_span_dlv *d, struct cn_check *ret)
{
	const struct cn_span *at = &s->span.at[d->span];
	const struct cn_trace_conf *c = &s->t->conf.at[at->conf];
	uint32_t sender = s->t->msg.at[hole->msg].sender;

	if (!s->t->msg.at[hole->msg].cut && cn_trace_has(s->t, c->members, sender) &&
		both_somewhere(s, hole->msg, d->msg)) {
		cn_check_fail(ret, "6.3", d->rec,
			"node %u delivers message %u but not %u before it", node_of(s, at->proc),
			d->msg, hole->msg);
	}
}

static void check_holes(const struct cn_spans *s, struct cn_check *ret)
{
	uint32_t *rank = calloc(s->t->msg.n + 1u, sizeof *rank);
	uint32_t n;

	cn_assert(rank != NULL);
	struct place *all = make_places(s, &n, rank);
	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *reg = &s->span.at[i];
		if (reg->conf == CN_TRACE_NONE || cn_spans_regular(s, i) != i) {
			continue;
		}
		const struct cn_span *trans = trans_of(s, reg);
		uint32_t end = reg->first + reg->n + (trans != NULL ? trans->n : 0);
		uint32_t next = CN_TRACE_NONE; /* place that should come now */
		for (uint32_t k = reg->first; k < end; k++) {
			const struct cn_span_dlv *d = &s->proc[reg->proc].dlv.at[k];
			uint32_t at = rank[d->msg];
			uint32_t from = next;
			if (from == CN_TRACE_NONE) { /* from the first message of this ring on */
				for (from = at; from > 0 && all[from - 1].conf == all[at].conf;
					from--) {
				}
			}
			for (; from < at; from++) {
				check_hole(s, &all[from], d, ret);
			}
			next = at + 1;
		}
	}
	free(all);
	free(rank);
}

/* 7: SAFE. */

/** What node q of the configuration did with the message: reported if it is wrong. */
static void check_safe_at(
	const struct cn_spans *s, const struct cn_span_dlv *d, uint32_t q, struct cn_check *ret)
{
	const struct cn_span *at = &s->span.at[d->span];
	const struct cn_span *reg = &s->span.at[cn_spans_regular(s, d->span)];
	const struct cn_span *there = cn_spans_of(s, reg->conf, q);

	if (there == NULL) {
		if (at == reg) {
			cn_check_fail(ret, "7.2", d->rec,
				"node %u delivers SAFE message %u; node %u never installed the "
				"configuration",
				node_of(s, at->proc), d->msg, q);
		}
		return;
	}
	if (is_over(s, there) && !delivered_in(s, there, d->msg)) {
		cn_check_fail(ret, "7.1", d->rec,
			"node %u delivers SAFE message %u; node %u goes on without it",
			node_of(s, at->proc), d->msg, q);
	}
}

static void check_safe(const struct cn_spans *s, struct cn_check *ret)
{
	struct cn_trace_map done = {0};

	for (uint32_t p = 0; p < s->t->proc.n; p++) {
		for (uint32_t i = 0; i < s->proc[p].dlv.n; i++) {
			const struct cn_span_dlv *d = &s->proc[p].dlv.at[i];
			if (!s->t->msg.at[d->msg].safe) {
				continue;
			}
			uint32_t conf = s->span.at[d->span].conf;
			uint64_t key = (uint64_t)d->msg << 32 | conf;
			if (cn_trace_map_get(&done, key) != CN_TRACE_NONE) {
				continue;
			}
			cn_trace_map_set(&done, key, 0);
			struct cn_trace_list members = s->t->conf.at[conf].members;
			for (uint32_t k = 0; k < members.n; k++) {
				check_safe_at(s, d, cn_trace_at(s->t, members)[k], ret);
			}
		}
	}
	cn_trace_map_fini(&done);
}

void cn_check_evs(const struct cn_trace *t, struct cn_check *ret)
{
	struct cn_spans s;

	cn_spans_init(&s, t, ret);
	check_self(&s, ret);
	check_atomic(&s, ret);
	check_causal(&s, ret);
	check_holes(&s, ret);
	check_safe(&s, ret);
	cn_spans_fini(&s);
}
