/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Branch and bound over the broken paths; see clique.h. A node with a broken path is either left
 * out, or all are that it is not connected to. Real networks have few such paths, so this is quick.
 */
#include "dataplane/detector/choice/clique.h"

#include "rings/base/bits.h"

_Static_assert(CN_CLIQUE_STEPS > CN_NODES_MAX, "the first set is always reached");

struct cn_clique cn_clique_of(const struct cn_graph *g, const struct cn_node_set *nodes)
{
	struct cn_clique c = {.nodes = *nodes};
	uint16_t in_ring[CN_NODES_MAX] = {0};

	for (uint32_t i = 0; i < g->n; i++) {
		if (cn_node_set_has(nodes, i)) {
			c.votes += CN_MIN(g->votes[i], UINT32_MAX - c.votes);
			c.wins_tie |= cn_node_set_has(&g->tie_breakers, i);
			in_ring[g->ring[i]]++;
			c.present = CN_MAX(c.present, (uint32_t)in_ring[g->ring[i]]);
		}
	}
	return c;
}

bool cn_clique_beats(const struct cn_clique *a, const struct cn_clique *b)
{
	if (a->votes != b->votes) {
		return a->votes > b->votes;
	}
	if (a->wins_tie != b->wins_tie) {
		return a->wins_tie;
	}
	if (a->present != b->present) {
		return a->present > b->present;
	}
	return cn_node_set_compare(&a->nodes, &b->nodes) > 0;
}

/** @return the node with the most broken paths within the set, of several the last; n: none. */
static uint32_t worst_node(const struct cn_graph *g, const struct cn_node_set *nodes)
{
	uint32_t worst = g->n;
	uint32_t most = 1;

	for (uint32_t i = 0; i < g->n; i++) {
		uint32_t broken = cn_node_set_has(nodes, i)
					  ? cn_node_set_outside(nodes, &g->connected[i])
					  : 0;

		if (broken >= most) {
			most = broken;
			worst = i;
		}
	}
	return worst;
}

bool cn_clique_is_connected(const struct cn_graph *g, const struct cn_node_set *nodes)
{
	return worst_node(g, nodes) == g->n;
}

bool cn_clique_search(struct cn_graph *g, const struct cn_node_set *among, struct cn_clique *ret)
{
	struct cn_clique best = {0};
	uint32_t depth = 0;

	g->stack[depth++] = *among;
	for (uint32_t step = 0; step < CN_CLIQUE_STEPS && depth != 0; step++) {
		struct cn_clique c = cn_clique_of(g, &g->stack[--depth]);
		uint32_t worst;

		if (!cn_clique_beats(&c, &best)) {
			continue; /* a subset never ranks higher */
		}
		worst = worst_node(g, &c.nodes);
		if (worst == g->n) {
			best = c;
			continue;
		}
		g->stack[depth] = c.nodes;
		cn_node_set_keep(&g->stack[depth++], &g->connected[worst]);
		g->stack[depth] = c.nodes;
		cn_node_set_put(&g->stack[depth++], worst, false);
	}
	*ret = best;
	return depth == 0;
}
