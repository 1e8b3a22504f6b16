/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Cuts a trace into spans, and reports what is wrong about the form of a trace on the way: events
 * outside a configuration, deliveries of what nobody sent, things that happen twice.
 */
#include "tests/sim/check/spans.h"

#include <stdlib.h>
#include <string.h>

static uint64_t pair(uint32_t a, uint32_t b)
{
	return (uint64_t)a << 32 | b;
}

const struct cn_span *cn_spans_of(const struct cn_spans *s, uint32_t conf, uint32_t node)
{
	uint32_t i = cn_trace_map_get(&s->of_conf, pair(conf, node));

	return i == CN_TRACE_NONE ? NULL : &s->span.at[i];
}

const struct cn_span_dlv *cn_spans_dlv(const struct cn_spans *s, uint32_t proc, uint32_t msg)
{
	uint32_t i = cn_trace_map_get(&s->delivered, pair(proc, msg));

	return i == CN_TRACE_NONE ? NULL : &s->proc[proc].dlv.at[i];
}

bool cn_spans_is_trans(const struct cn_spans *s, const struct cn_span *sp)
{
	return sp->conf != CN_TRACE_NONE && s->t->conf.at[sp->conf].kind == CN_CONF_TRANSITIONAL;
}

uint32_t cn_spans_regular(const struct cn_spans *s, uint32_t span)
{
	const struct cn_span *sp = &s->span.at[span];

	return cn_spans_is_trans(s, sp) && sp->prev != CN_TRACE_NONE ? sp->prev : span;
}

/** Opens a span behind the one that is open. */
static void open_span(struct cn_spans *s, uint32_t rec, uint32_t proc, uint32_t conf)
{
	struct cn_span_procs *p = &s->proc[proc];
	uint32_t idx = s->span.n;

	*CN_TRACE_PUSH(&s->span) = (struct cn_span){.proc = proc,
		.conf = conf,
		.rec = rec,
		.first = p->dlv.n,
		.prev = p->cur,
		.next = CN_TRACE_NONE};
	if (p->cur != CN_TRACE_NONE) {
		s->span.at[p->cur].next = idx;
	}
	p->cur = idx;
	p->last_sent = CN_TRACE_NONE;
}

static void on_conf(
	struct cn_spans *s, uint32_t i, const struct cn_trace_rec *r, struct cn_check *ret)
{
	uint32_t node = s->t->proc.at[r->proc].node;
	const struct cn_trace_conf *c = &s->t->conf.at[r->conf];
	uint32_t cur = s->proc[r->proc].cur;

	if (cur == CN_TRACE_NONE) {
		cn_check_fail(ret, "1.2", i,
			"node %u: a configuration of a process that is not there", node);
	} else if (s->span.at[cur].conf == CN_TRACE_NONE && c->kind == CN_CONF_TRANSITIONAL &&
		   (c->members.n > 1 ||
			   (c->members.n == 1 && !cn_trace_has(s->t, c->members, node)))) {
		cn_check_fail(ret, "1.2", i, "node %u: begins with the company of others", node);
	}
	open_span(s, i, r->proc, r->conf);
	if (cn_spans_of(s, r->conf, node) != NULL) {
		cn_check_fail(ret, "X2", i, "node %u delivers one configuration twice", node);
	}
	cn_trace_map_set(&s->of_conf, pair(r->conf, node), s->span.n - 1);
}

static void on_send(
	struct cn_spans *s, uint32_t i, const struct cn_trace_rec *r, struct cn_check *ret)
{
	struct cn_span_procs *p = &s->proc[r->proc];
	uint32_t node = s->t->proc.at[r->proc].node;
	struct cn_span_send *send = &s->send[r->msg];

	if (p->cur == CN_TRACE_NONE || s->span.at[p->cur].conf == CN_TRACE_NONE) {
		cn_check_fail(ret, "2.2", i, "node %u sends outside any configuration", node);
		return;
	}
	if (cn_spans_is_trans(s, &s->span.at[p->cur])) {
		cn_check_fail(
			ret, "1.4a", i, "node %u sends in a transitional configuration", node);
	}
	if (send->span != CN_TRACE_NONE) {
		cn_check_fail(ret, "1.4a", i, "message %u is sent twice", r->msg);
		return;
	}
	*send = (struct cn_span_send){.span = p->cur,
		.rec = i,
		.before = p->dlv.n - s->span.at[p->cur].first,
		.last = p->last_sent};
	p->last_sent = r->msg;
}

/** 1.3: was it sent, and in the regular configuration of this delivery? */
static void check_origin(
	struct cn_spans *s, uint32_t i, uint32_t msg, uint32_t cur, struct cn_check *ret)
{
	const struct cn_span_send *send = &s->send[msg];
	uint32_t node = s->t->proc.at[s->span.at[cur].proc].node;

	if (send->span == CN_TRACE_NONE) {
		cn_check_fail(ret, "1.3", i,
			"node %u delivers message %u of node %u, which never sent it", node, msg,
			s->t->msg.at[msg].sender);
	} else if (s->span.at[send->span].conf != s->span.at[cn_spans_regular(s, cur)].conf) {
		cn_check_fail(ret, "1.3", i, "node %u delivers message %u in another configuration",
			node, msg);
	} else if (s->t->proc.at[s->span.at[send->span].proc].node != s->t->msg.at[msg].sender) {
		cn_check_fail(ret, "1.4a", i, "message %u is not of the node that it names", msg);
	}
}

static void on_deliver(
	struct cn_spans *s, uint32_t i, const struct cn_trace_rec *r, struct cn_check *ret)
{
	struct cn_span_procs *p = &s->proc[r->proc];
	uint32_t node = s->t->proc.at[r->proc].node;

	if (p->cur == CN_TRACE_NONE || s->span.at[p->cur].conf == CN_TRACE_NONE) {
		cn_check_fail(ret, "2.2", i, "node %u delivers outside any configuration", node);
		return;
	}
	check_origin(s, i, r->msg, p->cur, ret);
	if (cn_spans_dlv(s, r->proc, r->msg) != NULL) {
		cn_check_fail(ret, "1.4b", i, "node %u delivers message %u twice", node, r->msg);
		return;
	}
	uint32_t reg = cn_spans_regular(s, p->cur);
	struct cn_span_dlv d = {.msg = r->msg, .span = p->cur, .rec = i, .seq = r->a};
	if (p->dlv.n != 0) {
		const struct cn_span_dlv *last = &p->dlv.at[p->dlv.n - 1];
		if (cn_spans_regular(s, last->span) == reg) {
			d.sum = last->sum;
			d.idx = last->seq == d.seq ? last->idx + 1 : 0;
		}
	}
	d.sum += s->t->msg.at[r->msg].cut ? 0 : cn_trace_mix(1, r->msg);
	cn_trace_map_set(&s->delivered, pair(r->proc, r->msg), p->dlv.n);
	*CN_TRACE_PUSH(&p->dlv) = d;
	s->span.at[p->cur].n++;
}

static void on_fail(struct cn_spans *s, uint32_t proc)
{
	struct cn_span_procs *p = &s->proc[proc];

	if (p->cur != CN_TRACE_NONE) {
		s->span.at[p->cur].failed = true;
	}
	p->cur = CN_TRACE_NONE;
}

void cn_spans_init(struct cn_spans *s, const struct cn_trace *t, struct cn_check *ret)
{
	memset(s, 0, sizeof *s);
	s->t = t;
	s->proc = calloc(t->proc.n + 1u, sizeof *s->proc);
	s->send = calloc(t->msg.n + 1u, sizeof *s->send);
	cn_assert(s->proc != NULL && s->send != NULL);
	for (uint32_t i = 0; i < t->proc.n; i++) {
		s->proc[i].cur = CN_TRACE_NONE;
	}
	for (uint32_t i = 0; i < t->msg.n; i++) {
		s->send[i].span = CN_TRACE_NONE;
	}
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];

		if (r->kind == CN_TR_START) {
			if (s->proc[r->proc].cur != CN_TRACE_NONE) {
				cn_check_fail(ret, "1.2", i, "process %u starts twice", r->proc);
			}
			s->proc[r->proc].cur = CN_TRACE_NONE;
			open_span(s, i, r->proc, CN_TRACE_NONE);
		} else if (r->kind == CN_TR_CONF) {
			on_conf(s, i, r, ret);
		} else if (r->kind == CN_TR_SEND) {
			on_send(s, i, r, ret);
		} else if (r->kind == CN_TR_DELIVER) {
			on_deliver(s, i, r, ret);
		} else if (r->kind == CN_TR_FAIL) {
			on_fail(s, r->proc);
		}
	}
}

void cn_spans_fini(struct cn_spans *s)
{
	for (uint32_t i = 0; i < s->t->proc.n; i++) {
		free(s->proc[i].dlv.at);
	}
	free(s->proc);
	free(s->send);
	free(s->span.at);
	cn_trace_map_fini(&s->delivered);
	cn_trace_map_fini(&s->of_conf);
	memset(s, 0, sizeof *s);
}
