/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether all events can be put into one order. Events are nodes of a graph; an edge leads from
 * each event to the next one of its process and from each sending to its deliveries. Then equal
 * things become one node, step by step: a cycle says which predicate is broken.
 *
 *   nothing merged                            1.1: a message is not delivered before it is sent
 *   one node a configuration                  2.3, 2.4, 6.1: three ways to say that none is passed
 *   one node for all deliveries of a message  6.2: total order
 */
#include "tests/sim/check/check.h"

#include "rings/base/bits.h"

#include <stdlib.h>
#include <string.h>

/** How much is one node. */
enum merge { MERGE_NONE, MERGE_CONF, MERGE_ALL };

struct graph {
	const struct cn_trace *t;
	uint32_t *node;   /**< [rec.n] node of each record, or NONE */
	uint32_t *rec_of; /**< [n] one record of each node */
	uint32_t n;
	uint32_t *from, *to; /**< [n_edges] */
	uint32_t n_edges;
};

static void *zeroed(size_t n, size_t size)
{
	void *p = calloc(n + 1, size);

	cn_assert(p != NULL);
	return p;
}

static bool is_event(const struct cn_trace_rec *r)
{
	return r->kind <= CN_TR_FAIL;
}

/** What makes records one node: 0 if nothing does. */
static uint64_t merge_key(const struct cn_trace_rec *r, enum merge how)
{
	if (r->kind == CN_TR_CONF && how >= MERGE_CONF) {
		return 1 + (uint64_t)r->conf;
	}
	if (r->kind == CN_TR_DELIVER && how >= MERGE_ALL) {
		return (1ull << 40) + r->msg;
	}
	return 0;
}

static void make_nodes(struct graph *g, enum merge how)
{
	struct cn_trace_map known = {0};

	g->n = 0;
	for (uint32_t i = 0; i < g->t->rec.n; i++) {
		const struct cn_trace_rec *r = &g->t->rec.at[i];
		uint64_t key = merge_key(r, how);

		g->node[i] = CN_TRACE_NONE;
		if (!is_event(r)) {
			continue;
		}
		uint32_t at = key == 0 ? CN_TRACE_NONE : cn_trace_map_get(&known, key);
		if (at == CN_TRACE_NONE) {
			at = g->n++;
			g->rec_of[at] = i;
			if (key != 0) {
				cn_trace_map_set(&known, key, at);
			}
		}
		g->node[i] = at;
	}
	cn_trace_map_fini(&known);
}

static void add_edge(struct graph *g, uint32_t from, uint32_t to)
{
	g->from[g->n_edges] = from;
	g->to[g->n_edges] = to;
	g->n_edges++;
}

static void make_edges(struct graph *g)
{
	uint32_t *last = zeroed(g->t->proc.n, sizeof *last);
	uint32_t *sent = zeroed(g->t->msg.n, sizeof *sent);

	memset(last, 0xff, (g->t->proc.n + 1u) * sizeof *last);
	memset(sent, 0xff, (g->t->msg.n + 1u) * sizeof *sent);
	g->n_edges = 0;
	for (uint32_t i = 0; i < g->t->rec.n; i++) {
		if (g->t->rec.at[i].kind == CN_TR_SEND) {
			sent[g->t->rec.at[i].msg] = g->node[i];
		}
	}
	for (uint32_t i = 0; i < g->t->rec.n; i++) {
		const struct cn_trace_rec *r = &g->t->rec.at[i];
		if (g->node[i] == CN_TRACE_NONE) {
			continue;
		}
		if (last[r->proc] != CN_TRACE_NONE) {
			add_edge(g, last[r->proc], g->node[i]);
		}
		last[r->proc] = g->node[i];
		if (r->kind == CN_TR_DELIVER && sent[r->msg] != CN_TRACE_NONE) {
			add_edge(g, sent[r->msg], g->node[i]);
		}
	}
	free(last);
	free(sent);
}

/** Takes nodes without a predecessor away until none is left. Returns one that stays, or NONE. */
static uint32_t find_cycle(const struct graph *g)
{
	uint32_t *first = zeroed(g->n + 1u, sizeof *first);
	uint32_t *out = zeroed(g->n_edges, sizeof *out);
	uint32_t *in = zeroed(g->n, sizeof *in);
	uint32_t *queue = zeroed(g->n, sizeof *queue);
	uint32_t head = 0;
	uint32_t tail = 0;

	for (uint32_t e = 0; e < g->n_edges; e++) {
		first[g->from[e] + 1]++;
		in[g->to[e]]++;
	}
	for (uint32_t i = 0; i < g->n; i++) {
		first[i + 1] += first[i];
	}
	uint32_t *fill = zeroed(g->n, sizeof *fill);
	for (uint32_t e = 0; e < g->n_edges; e++) {
		uint32_t f = g->from[e];
		out[first[f] + fill[f]++] = g->to[e];
	}
	for (uint32_t i = 0; i < g->n; i++) {
		if (in[i] == 0) {
			queue[tail++] = i;
		}
	}
	while (head < tail) {
		uint32_t i = queue[head++];
		for (uint32_t e = first[i]; e < first[i + 1]; e++) {
			if (--in[out[e]] == 0) {
				queue[tail++] = out[e];
			}
		}
	}
	uint32_t stays = CN_TRACE_NONE;
	for (uint32_t i = 0; i < g->n && tail < g->n && stays == CN_TRACE_NONE; i++) {
		stays = in[i] != 0 ? i : CN_TRACE_NONE;
	}
	free(first);
	free(out);
	free(in);
	free(queue);
	free(fill);
	return stays;
}

/** What a circle means once this much has been merged. */
static const struct {
	enum merge how;
	const char *id;
	const char *text;
} meaning[] = {
	{MERGE_NONE, "1.1", "a message is delivered before it is sent"},
	{MERGE_CONF, "2.3", "what follows a configuration at one process precedes it at another"},
	{MERGE_CONF, "2.4", "what precedes a configuration at one process follows it at another"},
	{MERGE_CONF, "6.1", "no numbers can be given to events so that causes come first"},
	{MERGE_ALL, "6.2", "two processes deliver in different orders"},
};

void cn_check_graph(const struct cn_trace *t, struct cn_check *ret)
{
	struct graph g = {.t = t,
		.node = zeroed(t->rec.n, sizeof *g.node),
		.rec_of = zeroed(t->rec.n, sizeof *g.rec_of),
		.from = zeroed(2ul * t->rec.n, sizeof *g.from),
		.to = zeroed(2ul * t->rec.n, sizeof *g.to)};
	uint32_t cycle = CN_TRACE_NONE;

	for (enum merge how = MERGE_NONE; how <= MERGE_ALL && cycle == CN_TRACE_NONE; how++) {
		make_nodes(&g, how);
		make_edges(&g);
		cycle = find_cycle(&g);
		for (size_t i = 0; cycle != CN_TRACE_NONE && i < CN_ARRAY_LEN(meaning); i++) {
			if (meaning[i].how == how) {
				cn_check_fail(ret, meaning[i].id, g.rec_of[cycle],
					"%s (events in a circle)", meaning[i].text);
			}
		}
	}
	free(g.node);
	free(g.rec_of);
	free(g.from);
	free(g.to);
}
