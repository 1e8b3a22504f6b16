/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X1 and X2: the form of configuration changes, and the names of rings. Called by cn_check_order().
 */
#include "tests/sim/check/check_parts.h"

#include <stdlib.h>
#include <string.h>

static uint32_t node_of(const struct cn_spans *s, uint32_t proc)
{
	return s->t->proc.at[proc].node;
}

/** The regular configuration that a process came from, or NONE. */
static uint32_t came_from(const struct cn_spans *s, const struct cn_span *reg)
{
	uint32_t i = reg->prev;

	while (i != CN_TRACE_NONE && cn_spans_is_trans(s, &s->span.at[i])) {
		i = s->span.at[i].prev;
	}
	return i == CN_TRACE_NONE ? CN_TRACE_NONE : s->span.at[i].conf;
}

/** X1: members of the transitional one are those that come along from the same regular one. */
static void check_companions(const struct cn_spans *s, const struct cn_span *trans,
	const struct cn_span *reg, struct cn_check *ret)
{
	struct cn_trace_list t = s->t->conf.at[trans->conf].members;
	struct cn_trace_list r = s->t->conf.at[reg->conf].members;
	uint32_t mine = came_from(s, reg);
	uint32_t me = node_of(s, reg->proc);

	if (mine != CN_TRACE_NONE && !cn_trace_has(s->t, t, me)) {
		cn_check_fail(ret, "X1", trans->rec,
			"node %u is not in its own transitional configuration", me);
	}
	for (uint32_t i = 0; i < t.n; i++) {
		if (!cn_trace_has(s->t, r, cn_trace_at(s->t, t)[i])) {
			cn_check_fail(ret, "X1", trans->rec,
				"node %u: transitional member %u does not go on", me,
				cn_trace_at(s->t, t)[i]);
		}
	}
	for (uint32_t i = 0; i < r.n; i++) {
		uint32_t q = cn_trace_at(s->t, r)[i];
		const struct cn_span *there = cn_spans_of(s, reg->conf, q);
		if (there == NULL || q == me) {
			continue; /* it may still come */
		}
		bool same = mine != CN_TRACE_NONE && came_from(s, there) == mine;
		if (same != cn_trace_has(s->t, t, q)) {
			cn_check_fail(ret, "X1", trans->rec,
				"node %u: transitional members are wrong about node %u", me, q);
		}
	}
}

/** X1: `left` and `joined` are what the lists of members say. */
static void check_difference(
	const struct cn_spans *s, const struct cn_span *sp, struct cn_check *ret)
{
	const struct cn_trace_rec *r = &s->t->rec.at[sp->rec];
	struct cn_trace_list diff = {.first = r->a, .n = r->b};
	struct cn_trace_list here = s->t->conf.at[sp->conf].members;
	bool trans = cn_spans_is_trans(s, sp);
	const struct cn_span *before = sp->prev == CN_TRACE_NONE ? NULL : &s->span.at[sp->prev];
	struct cn_trace_list none = {0};
	struct cn_trace_list other = before == NULL || before->conf == CN_TRACE_NONE
					     ? none
					     : s->t->conf.at[before->conf].members;
	struct cn_trace_list from = trans ? other : here;
	struct cn_trace_list minus = trans ? here : other;
	uint32_t n = 0;

	for (uint32_t i = 0; i < from.n; i++) {
		uint32_t node = cn_trace_at(s->t, from)[i];
		if (!cn_trace_has(s->t, minus, node)) {
			n++;
			if (!cn_trace_has(s->t, diff, node)) {
				cn_check_fail(ret, "X1", sp->rec,
					"node %u: node %u is missing among those %s",
					node_of(s, sp->proc), node, trans ? "left" : "joined");
			}
		}
	}
	if (n != diff.n) {
		cn_check_fail(ret, "X1", sp->rec, "node %u: %u nodes are told as %s, not %u",
			node_of(s, sp->proc), diff.n, trans ? "left" : "joined", n);
	}
}

static void check_steps(const struct cn_spans *s, struct cn_check *ret)
{
	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *sp = &s->span.at[i];
		if (sp->conf == CN_TRACE_NONE) {
			continue;
		}
		check_difference(s, sp, ret);
		const struct cn_span *before =
			sp->prev == CN_TRACE_NONE ? NULL : &s->span.at[sp->prev];
		bool trans = cn_spans_is_trans(s, sp);
		if (before != NULL && trans == cn_spans_is_trans(s, before)) {
			cn_check_fail(ret, "X1", sp->rec, "node %u: %s configurations in a row",
				node_of(s, sp->proc), trans ? "two transitional" : "two regular");
		} else if (!trans && before != NULL) {
			struct cn_ring_id a = s->t->conf.at[before->conf].ring;
			struct cn_ring_id b = s->t->conf.at[sp->conf].ring;
			if (!cn_ring_id_equal(&a, &b)) {
				cn_check_fail(ret, "X1", sp->rec,
					"node %u: the transitional configuration led to another "
					"ring",
					node_of(s, sp->proc));
			}
			check_companions(s, before, sp, ret);
		}
	}
}

/** X2: a process is in what it installs; one name, one configuration. */
static void check_names(const struct cn_spans *s, struct cn_check *ret)
{
	struct cn_trace_map first = {0};

	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *sp = &s->span.at[i];
		if (sp->conf == CN_TRACE_NONE || cn_spans_is_trans(s, sp)) {
			continue;
		}
		const struct cn_trace_conf *c = &s->t->conf.at[sp->conf];
		uint32_t ring = cn_trace_ring_find(s->t, c->ring);
		if (!cn_trace_has(s->t, c->members, node_of(s, sp->proc))) {
			cn_check_fail(ret, "X2", sp->rec,
				"node %u installs a configuration without itself",
				node_of(s, sp->proc));
		}
		if (c->members.n != 0 && c->ring.rep != cn_trace_at(s->t, c->members)[0]) {
			cn_check_fail(ret, "X2", sp->rec,
				"ring %u.%lu is not named after its lowest member", c->ring.rep,
				(unsigned long)c->ring.seq);
		}
		if (ring == CN_TRACE_NONE || s->t->ring.at[ring].doubtful) {
			continue;
		}
		uint32_t known = cn_trace_map_get(&first, ring);
		if (known != CN_TRACE_NONE && known != sp->conf) {
			cn_check_fail(ret, "X2", sp->rec, "ring %u.%lu has two sets of members",
				c->ring.rep, (unsigned long)c->ring.seq);
		}
		cn_trace_map_set(&first, ring, sp->conf);
	}
	cn_trace_map_fini(&first);
}

/**
 * X2: the number grows at each process, restarts included; other storage, other process. After a
 * failed write, a restart need only stay above the number on disk.
 */
static void check_growth(const struct cn_spans *s, struct cn_check *ret)
{
	uint64_t *last = calloc(s->t->proc.n + 1u, sizeof *last);

	cn_assert(last != NULL);
	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *sp = &s->span.at[i];
		const struct cn_trace_rec *r = &s->t->rec.at[sp->rec];
		if (r->kind == CN_TR_START && r->b != 0 && r->hash < last[sp->proc]) {
			last[sp->proc] = r->hash;
		}
		if (sp->conf == CN_TRACE_NONE || cn_spans_is_trans(s, sp)) {
			continue;
		}
		uint64_t seq = s->t->conf.at[sp->conf].ring.seq;
		if (seq <= last[sp->proc]) {
			cn_check_fail(ret, "X2", sp->rec, "node %u: ring number %lu after %lu",
				node_of(s, sp->proc), (unsigned long)seq,
				(unsigned long)last[sp->proc]);
		}
		last[sp->proc] = seq;
	}
	free(last);
}

void cn_check_confs(const struct cn_spans *s, struct cn_check *ret)
{
	check_steps(s, ret);
	check_names(s, ret);
	check_growth(s, ret);
}
