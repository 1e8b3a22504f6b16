/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * B1 to B4: slow readers. B1 holds always. The others are checked once a node of the core is
 * settled: faults have ended, and it has synchronised its last configuration with backpressure in
 * effect. That slow readers lose no event is X10.
 */
#include "tests/sim/check/check.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <inttypes.h>
#include <stdlib.h>

/** What is known of one client. */
struct client {
	uint64_t backlog;   /**< its latest [bytes] */
	uint64_t start;     /**< its backlog when its node settled, or when it turned slow */
	uint32_t announced; /**< record that announced it as slow; NONE: it is not */
	uint32_t n_delivered;
	uint32_t proc;                    /**< of its daemon, once it has had a backlog */
	CN_TRACE_VEC(uint32_t) submitted; /**< records */
};

struct state {
	const struct cn_trace *t;
	const struct cn_check_goal *goal;
	const struct cn_check_readers *limits;
	struct cn_check *ret;
	cn_ns *settled;        /**< [proc.n] since when; CN_NEVER: not at all */
	uint32_t *last_conf;   /**< [proc.n] record */
	struct client *client; /**< [n_pids] by process id */
	uint32_t n_pids;
	uint32_t n_slowing; /**< clients whose backlog slows the whole ring */
	cn_ns slowed_until; /**< when one of them last ceased to */
};

static uint32_t node_of(const struct state *s, const struct cn_trace_rec *r)
{
	return s->t->proc.at[r->proc].node;
}

static bool in_core(const struct state *s, uint32_t node)
{
	for (uint32_t i = 0; s->goal != NULL && i < s->goal->n_core; i++) {
		if (s->goal->core[i] == node) {
			return true;
		}
	}
	return false;
}

static void find_settled(struct state *s)
{
	for (uint32_t p = 0; p < s->t->proc.n; p++) {
		s->settled[p] = CN_NEVER;
	}
	for (uint32_t i = 0; i < s->t->rec.n; i++) {
		const struct cn_trace_rec *r = &s->t->rec.at[i];
		if (r->kind == CN_TR_CONF || r->kind == CN_TR_FAIL) {
			s->settled[r->proc] = CN_NEVER;
			s->last_conf[r->proc] = i;
		} else if (r->kind == CN_TR_SYNCED && (r->hash & CN_FEATURE_BACKPRESSURE) != 0 &&
			   in_core(s, node_of(s, r))) {
			s->settled[r->proc] = CN_MAX(r->at, s->goal->healed);
		} else if (r->kind == CN_TR_SUBMIT || r->kind == CN_TR_BACKLOG) {
			s->n_pids = CN_MAX(s->n_pids, r->a + 1);
		}
	}
}

/** Above 5/8 of the bound, which repeated synchronisations can reach, the whole ring is slowed. */
static void set_backlog(struct state *s, struct client *c, uint64_t backlog, cn_ns at)
{
	uint64_t last_resort = s->limits->bound / 8 * 5;

	if (c->backlog > last_resort) {
		s->n_slowing--;
		s->slowed_until = at;
	}
	s->n_slowing += backlog > last_resort;
	c->backlog = backlog;
}

static void on_fail(struct state *s, const struct cn_trace_rec *r)
{
	for (uint32_t pid = 0; pid < s->n_pids; pid++) {
		if (s->client[pid].proc == r->proc) {
			set_backlog(s, &s->client[pid], 0, r->at);
		}
	}
}

static void on_backlog(struct state *s, uint32_t rec, const struct cn_trace_rec *r)
{
	struct client *c = &s->client[r->a];
	uint64_t allowed;

	if (r->at <= s->settled[r->proc] || c->backlog == 0) {
		c->start = r->b;
	}
	c->proc = r->proc;
	set_backlog(s, c, r->b, r->at);
	allowed = CN_MAX(c->start, s->limits->high) + s->limits->overshoot;
	if (c->backlog > s->limits->bound) {
		cn_check_fail(s->ret, "B1", rec,
			"node %u: %u bytes wait for client %u, more than the bound", node_of(s, r),
			r->b, r->a);
	} else if (c->backlog > allowed) {
		cn_check_fail(s->ret, "B1", rec,
			"node %u: %u bytes wait for client %u; its senders should have stopped by "
			"%" PRIu64,
			node_of(s, r), r->b, r->a, allowed);
	}
}

/** A message to a group without slow readers is back at its sender in time, if the ring runs. */
static void check_latency(struct state *s, uint32_t submit, cn_ns delivered)
{
	const struct cn_trace_rec *r = &s->t->rec.at[submit];

	if (r->c != s->limits->slow_group && r->at >= s->settled[r->proc] && s->n_slowing == 0 &&
		delivered - CN_MAX(r->at, s->slowed_until) > s->limits->latency) {
		cn_check_fail(s->ret, "B2", submit,
			"node %u: a message to group %u, which has no slow reader, takes %" PRIu64
			" us",
			node_of(s, r), r->c, (delivered - r->at) / CN_US(1));
	}
}

/** Follows the messages that a node delivers of its own clients. */
static void on_deliver(struct state *s, uint32_t rec, const struct cn_trace_rec *r)
{
	const struct cn_trace_msg *m = &s->t->msg.at[r->msg];
	struct client *c;

	if (m->sender != node_of(s, r) || m->pid >= s->n_pids) {
		return;
	}
	c = &s->client[m->pid];
	if (m->what == CN_TRACE_MCAST && c->n_delivered < c->submitted.n) {
		check_latency(s, c->submitted.at[c->n_delivered++], r->at);
	} else if (m->lag == CN_TRACE_SLOW) {
		c->announced = rec;
	} else if (m->lag == CN_TRACE_CAUGHT_UP || m->what == CN_TRACE_LEAVE) {
		c->announced = CN_TRACE_NONE;
	}
}

/** Whether a record is of a daemon that is settled at the end, and has not restarted since. */
static bool survives(const struct state *s, uint32_t rec)
{
	uint32_t proc = s->t->rec.at[rec].proc;

	for (uint32_t i = rec; i < s->t->rec.n; i++) {
		if (s->t->rec.at[i].kind == CN_TR_FAIL && s->t->rec.at[i].proc == proc) {
			return false;
		}
	}
	return s->settled[proc] != CN_NEVER;
}

/** At the end all readers have caught up. */
static void check_end(struct state *s, uint32_t pid)
{
	const struct client *c = &s->client[pid];

	if (c->n_delivered < c->submitted.n && survives(s, c->submitted.at[c->n_delivered])) {
		check_latency(s, c->submitted.at[c->submitted.n - 1], s->t->now);
		cn_check_fail(s->ret, "B3", c->submitted.at[c->n_delivered],
			"%u messages of client %u are never delivered",
			c->submitted.n - c->n_delivered, pid);
	}
	if (c->announced != CN_TRACE_NONE && survives(s, c->announced) &&
		c->announced > s->last_conf[s->t->rec.at[c->announced].proc]) {
		cn_check_fail(s->ret, "B4", c->announced, "client %u stays announced as slow", pid);
	}
}

void cn_check_backpressure(const struct cn_trace *t, const struct cn_check_readers *limits,
	const struct cn_check_goal *goal, struct cn_check *ret)
{
	struct state s = {.t = t, .goal = goal, .limits = limits, .ret = ret};

	s.settled = calloc(t->proc.n + 1u, sizeof *s.settled);
	s.last_conf = calloc(t->proc.n + 1u, sizeof *s.last_conf);
	cn_assert(s.settled != NULL && s.last_conf != NULL);
	find_settled(&s);
	s.client = calloc(s.n_pids + 1u, sizeof *s.client);
	cn_assert(s.client != NULL);
	for (uint32_t pid = 0; pid < s.n_pids; pid++) {
		s.client[pid].announced = CN_TRACE_NONE;
	}
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		if (r->kind == CN_TR_SUBMIT) {
			*CN_TRACE_PUSH(&s.client[r->a].submitted) = i;
		} else if (r->kind == CN_TR_BACKLOG) {
			on_backlog(&s, i, r);
		} else if (r->kind == CN_TR_DELIVER) {
			on_deliver(&s, i, r);
		} else if (r->kind == CN_TR_FAIL) {
			on_fail(&s, r);
		}
	}
	for (uint32_t pid = 0; pid < s.n_pids; pid++) {
		check_end(&s, pid);
		free(s.client[pid].submitted.at);
	}
	free(s.client);
	free(s.last_conf);
	free(s.settled);
}
