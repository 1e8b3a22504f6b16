/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * F1 to F4: what the nodes make of one lasting fault; see cn_check_failover().
 */
#include "rings/base/bits.h"
#include "tests/sim/check/check.h"

#define NODES_MAX 64u

/** What one node has done. */
struct course {
	uint32_t conf;    /**< its last regular configuration, or NONE */
	uint32_t rec;     /**< where it installed that */
	uint32_t changes; /**< regular configurations since the fault */
	uint32_t gave_up; /**< where it first gave its ring up after the fault, or NONE */
};

static unsigned long us(cn_ns time)
{
	return (unsigned long)(time / 1000);
}

/** F2 and F4, as a node installs a ring. */
static void on_conf(const struct cn_trace *t, const struct cn_check_failover *goal, uint32_t i,
	struct cn_check *ret)
{
	const struct cn_trace_rec *r = &t->rec.at[i];
	uint32_t node = t->proc.at[r->proc].node;

	if (r->at > goal->at / 2 && (r->at < goal->at || goal->changes == 0)) {
		cn_check_fail(ret, "F2", i, "node %u changes its ring without a fault", node);
	} else if (r->at >= goal->at && r->at < goal->at + goal->earliest) {
		cn_check_fail(ret, "F4", i, "node %u has another ring only %lu us after the fault",
			node, us(r->at - goal->at));
	}
}

static void follow(const struct cn_trace *t, const struct cn_check_failover *goal,
	struct course *course, struct cn_check *ret)
{
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		struct course *c =
			r->proc != CN_TRACE_NONE ? &course[t->proc.at[r->proc].node - 1] : NULL;

		if (c != NULL && r->kind == CN_TR_CONF &&
			t->conf.at[r->conf].kind == CN_CONF_REGULAR) {
			on_conf(t, goal, i, ret);
			c->conf = r->conf;
			c->rec = i;
			c->changes += r->at >= goal->at;
		} else if (c != NULL && r->kind == CN_TR_RELEASE && r->at >= goal->at) {
			c->gave_up = CN_MIN(c->gave_up, i);
		} else if (c != NULL && r->kind == CN_TR_FAIL) {
			c->conf = CN_TRACE_NONE;
		}
	}
}

/** @return the members of a ring in which a majority ends, all of it fully connected; 0: none */
static uint64_t majority(
	const struct cn_trace *t, const struct cn_check_failover *goal, const struct course *course)
{
	for (uint32_t i = 0; i < goal->n_nodes; i++) {
		uint64_t set = 0;
		uint64_t broken = 0;
		uint32_t n = 0;

		for (uint32_t k = 0; k < goal->n_nodes && course[i].conf != CN_TRACE_NONE; k++) {
			if (course[k].conf == course[i].conf) {
				set |= 1ul << k;
				broken |= goal->broken[k];
				n++;
			}
		}
		if (n > goal->n_nodes / 2 && n == t->conf.at[course[i].conf].members.n &&
			(broken & set) == 0) {
			return set;
		}
	}
	return 0;
}

/** F3: every living node outside the ring gave its own up in time. */
static void check_left_out(const struct cn_trace *t, const struct cn_check_failover *goal,
	const struct course *course, uint64_t ring, struct cn_check *ret)
{
	uint32_t first = CN_TRACE_NONE;

	for (uint32_t i = 0; i < goal->n_nodes; i++) {
		first = (ring >> i & 1) != 0 ? CN_MIN(first, course[i].gave_up) : first;
	}
	for (uint32_t i = 0; i < goal->n_nodes && first != CN_TRACE_NONE; i++) {
		uint32_t own = course[i].gave_up;

		if ((ring >> i & 1) == 0 && i + 1 != goal->dead &&
			(own == CN_TRACE_NONE ||
				t->rec.at[own].at > t->rec.at[first].at + goal->lag)) {
			cn_check_fail(ret, "F3", first,
				"node %u is left out, and keeps its ring for longer than the "
				"others",
				i + 1);
		}
	}
}

void cn_check_failover(
	const struct cn_trace *t, const struct cn_check_failover *goal, struct cn_check *ret)
{
	struct course course[NODES_MAX];
	uint64_t ring;

	for (uint32_t i = 0; i < NODES_MAX; i++) {
		course[i] = (struct course){.conf = CN_TRACE_NONE, .gave_up = CN_TRACE_NONE};
	}
	follow(t, goal, course, ret);
	ring = majority(t, goal, course);
	if (ring == 0 && goal->majority) {
		cn_check_fail(ret, "F1", CN_TRACE_NONE, "no fully connected majority has a ring");
	}
	for (uint32_t i = 0; i < goal->n_nodes; i++) {
		const struct course *c = &course[i];

		if ((ring >> i & 1) == 0 || goal->changes == 0) {
			continue;
		}
		if (t->rec.at[c->rec].at > goal->at + goal->bound) {
			cn_check_fail(ret, "F1", c->rec,
				"node %u has its last ring %lu us after the fault, not %lu", i + 1,
				us(t->rec.at[c->rec].at - goal->at), us(goal->bound));
		} else if (c->changes > goal->changes && i + 1 != goal->dead) {
			cn_check_fail(ret, "F1", c->rec, "node %u goes through %u changes", i + 1,
				c->changes);
		}
	}
	check_left_out(t, goal, course, ring, ret);
}
