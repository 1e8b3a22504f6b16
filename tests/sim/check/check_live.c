/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * 2.1 and L1 to L3: once faults have ended among a core of nodes, these form one ring in bounded
 * time, deliver everything, and the token visits all of them.
 */
#include "tests/sim/check/check.h"
#include "tests/sim/check/spans.h"

#include <stdlib.h>

/** Token visits of each member that L3 wants to see in the last ring. */
#define VISITS_MIN 2u

struct live {
	const struct cn_trace *t;
	const struct cn_check_goal *goal;
	struct cn_spans spans;
	struct cn_check *ret;
};

/** The span a node is in at the end, or NULL if it does not run. */
static const struct cn_span *last_span(const struct live *l, uint32_t node)
{
	const struct cn_span *found = NULL;

	for (uint32_t p = 0; p < l->t->proc.n; p++) {
		uint32_t cur = l->spans.proc[p].cur;
		if (l->t->proc.at[p].node == node && cur != CN_TRACE_NONE) {
			found = &l->spans.span.at[cur];
		}
	}
	return found;
}

static bool is_core(const struct live *l, struct cn_trace_list members)
{
	if (members.n != l->goal->n_core) {
		return false;
	}
	for (uint32_t i = 0; i < members.n; i++) {
		if (cn_trace_at(l->t, members)[i] != l->goal->core[i]) {
			return false;
		}
	}
	return true;
}

/** L1: all of the core in one configuration of just the core, in time. Returns it, or NONE. */
static uint32_t check_common(const struct live *l)
{
	uint32_t conf = CN_TRACE_NONE;

	for (uint32_t i = 0; i < l->goal->n_core; i++) {
		uint32_t node = l->goal->core[i];
		const struct cn_span *sp = last_span(l, node);
		if (sp == NULL || sp->conf == CN_TRACE_NONE || cn_spans_is_trans(&l->spans, sp) ||
			!is_core(l, l->t->conf.at[sp->conf].members)) {
			cn_check_fail(l->ret, "L1", sp == NULL ? CN_TRACE_NONE : sp->rec,
				"node %u is not in a ring of the %u nodes that are connected", node,
				l->goal->n_core);
			return CN_TRACE_NONE;
		}
		if (conf != CN_TRACE_NONE && sp->conf != conf) {
			cn_check_fail(l->ret, "L1", sp->rec,
				"nodes %u and %u end in different rings", l->goal->core[0], node);
			return CN_TRACE_NONE;
		}
		conf = sp->conf;
		if (l->t->rec.at[sp->rec].at > l->goal->healed + l->goal->bound) {
			cn_check_fail(l->ret, "L1", sp->rec,
				"node %u installed the last ring only %lu ms late", node,
				(unsigned long)((l->t->rec.at[sp->rec].at - l->goal->healed) /
						1000000u));
		}
	}
	return conf;
}

/** 2.1: who is in my last configuration has it as its last one too. */
static void check_mutual(const struct live *l)
{
	for (uint32_t p = 0; p < l->t->proc.n; p++) {
		uint32_t cur = l->spans.proc[p].cur;
		if (cur == CN_TRACE_NONE || l->spans.span.at[cur].conf == CN_TRACE_NONE) {
			continue;
		}
		const struct cn_span *mine = &l->spans.span.at[cur];
		struct cn_trace_list m = l->t->conf.at[mine->conf].members;
		for (uint32_t i = 0; i < m.n; i++) {
			uint32_t q = cn_trace_at(l->t, m)[i];
			const struct cn_span *other = last_span(l, q);
			if (other == NULL || other->conf != mine->conf) {
				cn_check_fail(l->ret, "2.1", mine->rec,
					"node %u ends in a configuration with node %u, which does "
					"not",
					l->t->proc.at[p].node, q);
			}
		}
	}
}

/** L2: what was sent in the last configuration has been delivered by all, but for the last moments.
 * Beside a member that announces nothing, who joined misses the message that the change cut in two.
 */
static void check_delivered(const struct live *l, uint32_t conf)
{
	for (uint32_t m = 0; m < l->t->msg.n; m++) {
		const struct cn_span_send *send = &l->spans.send[m];
		if (l->t->msg.at[m].cut || send->span == CN_TRACE_NONE ||
			l->spans.span.at[send->span].conf != conf ||
			l->t->rec.at[send->rec].at + l->goal->deliver > l->t->now) {
			continue;
		}
		for (uint32_t i = 0; i < l->goal->n_core; i++) {
			const struct cn_span *sp = cn_spans_of(&l->spans, conf, l->goal->core[i]);
			if (sp != NULL && cn_spans_dlv(&l->spans, sp->proc, m) == NULL) {
				cn_check_fail(l->ret, "L2", send->rec,
					"message %u never reaches node %u", m, l->goal->core[i]);
			}
		}
	}
}

/** L3: the token visits everyone; if it is parked, everyone takes part in its rounds. */
static void check_visits(const struct live *l, uint32_t conf)
{
	uint32_t ring = cn_trace_ring_find(l->t, l->t->conf.at[conf].ring);
	uint32_t *visits = calloc(l->goal->n_core + 1u, sizeof *visits);

	cn_assert(visits != NULL);
	for (uint32_t i = 0; i < l->t->rec.n; i++) {
		const struct cn_trace_rec *r = &l->t->rec.at[i];
		if ((r->kind != CN_TR_TOKEN && r->kind != CN_TR_PARK) || r->ring != ring ||
			r->at < l->goal->quiet) {
			continue;
		}
		for (uint32_t k = 0; k < l->goal->n_core; k++) {
			visits[k] += l->goal->core[k] == l->t->proc.at[r->proc].node;
		}
	}
	for (uint32_t k = 0; k < l->goal->n_core; k++) {
		if (visits[k] < VISITS_MIN && l->goal->n_core > 1) { /* alone, nothing is sent */
			cn_check_fail(l->ret, "L3", CN_TRACE_NONE,
				"the token visits node %u no more", l->goal->core[k]);
		}
	}
	free(visits);
}

void cn_check_live(const struct cn_trace *t, const struct cn_check_goal *goal, struct cn_check *ret)
{
	struct cn_check well_formed = {0}; /* cn_check_evs() reports these */
	struct live l = {.t = t, .goal = goal, .ret = ret};

	cn_spans_init(&l.spans, t, &well_formed);
	uint32_t conf = check_common(&l);
	check_mutual(&l);
	if (conf != CN_TRACE_NONE) {
		if (!goal->damaged) {
			check_delivered(&l, conf);
		}
		check_visits(&l, conf);
	}
	cn_spans_fini(&l.spans);
}
