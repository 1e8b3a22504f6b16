/* SPDX-License-Identifier: BSD-3-Clause */
/* The ring after a stop; see next_ring.h. Nodes are indexes into cn_status.members. */
#include "apps/coronet/groups/next_ring.h"

#include "apps/coronet/status/status_text.h"
#include "controlplane/status/matrix_query.h"
#include "dataplane/detector/choice/clique.h"
#include "rings/base/ids.h"

/** knet's pings show this node's own paths, also those to a member without heartbeats. */
static bool are_links_down(const struct cn_status *s, uint32_t id)
{
	const struct cn_status_node *n = s->node;
	bool is_any_down = false;

	while (n < s->node + s->n_nodes && n->id != id) {
		n++;
	}
	for (uint32_t i = 0; n < s->node + s->n_nodes && i < CN_STATUS_LINKS; i++) {
		if (n->link[i].state == CN_STATUS_LINK_UP) {
			return false;
		}
		is_any_down |= n->link[i].state == CN_STATUS_LINK_DOWN;
	}
	return is_any_down;
}

static bool sends_heartbeats(const struct cn_status *s, uint32_t id)
{
	const uint32_t idx = cn_status_peer_index(s, id);

	return idx != s->n_peers && s->peer[idx].state != CN_STATUS_PEER_CLASSIC &&
	       s->peer[idx].state != CN_STATUS_PEER_UNKNOWN;
}

/** A path is assumed to work unless the status shows a fault. */
static bool hears(const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	const uint32_t *id = s->members.id;
	const uint32_t to = cn_status_peer_index(s, id[receiver]);
	const uint32_t from = cn_status_peer_index(s, id[sender]);

	if (id[receiver] == s->node_id
			? are_links_down(s, id[sender])
			: id[sender] == s->node_id && are_links_down(s, id[receiver])) {
		return false;
	}
	return to == s->n_peers || from == s->n_peers ||
	       (!cn_status_is_broken(s, to, from) &&
		       (cn_status_path(s, to, from)->flags & CN_STATUS_PATH_SILENT) == 0);
}

static void name_paths(
	const struct cn_status *s, uint32_t idx, const struct cn_node_set *ring, FILE *out)
{
	struct cn_status_ids unheard = {0};
	struct cn_status_ids unreached = {0};

	for (uint32_t i = 0; i < s->members.n; i++) {
		if (cn_node_set_has(ring, i) && !hears(s, idx, i)) {
			unheard.id[unheard.n++] = s->members.id[i];
		}
		if (cn_node_set_has(ring, i) && !hears(s, i, idx)) {
			unreached.id[unreached.n++] = s->members.id[i];
		}
	}
	(void)fprintf(out, "The next ring would leave node %u out:", s->members.id[idx]);
	if (unheard.n != 0) {
		(void)fprintf(out, " it does not hear %s%s", cn_status_text_nodes(&unheard).text,
			unreached.n != 0 ? ", and" : "");
	}
	if (unreached.n != 0) {
		(void)fprintf(out, " it is not heard by %s", cn_status_text_nodes(&unreached).text);
	}
	(void)fputs(".\n", out);
}

struct cn_status_ids cn_next_ring_left_out(const struct cn_status *s, const uint32_t *votes,
	const struct cn_status_ids *gone, FILE *out)
{
	const uint32_t tie_breaker = cn_status_find_peer(s, CN_STATUS_PEER_TIE_BREAKER);
	struct cn_graph graph = {.n = s->members.n};
	struct cn_node_set staying = {0};
	struct cn_status_ids left_out = {0};
	struct cn_clique ring;

	for (uint32_t a = 0; a < graph.n; a++) {
		graph.votes[a] = votes[a];
		cn_node_set_put(&graph.tie_breakers, a, s->members.id[a] == tie_breaker);
		cn_node_set_put(&staying, a, !cn_ids_has(gone->id, gone->n, s->members.id[a]));
		for (uint32_t b = 0; b < graph.n; b++) {
			cn_node_set_put(&graph.connected[a], b,
				a == b || (hears(s, a, b) && hears(s, b, a)));
		}
	}
	(void)cn_clique_search(&graph, &staying, &ring); /* the detector has the same bound */
	cn_node_set_remove(&staying, &ring.nodes);
	for (uint32_t i; cn_node_set_pop(&staying, &i);) {
		left_out.id[left_out.n++] = s->members.id[i];
		name_paths(s, i, &ring.nodes, out);
	}
	return left_out;
}

void cn_next_ring_name_unknown(
	const struct cn_status *s, const struct cn_status_ids *gone, FILE *out)
{
	struct cn_status_ids unknown = {0};
	uint32_t n_staying = 0;

	for (const uint32_t *id = s->members.id; id < s->members.id + s->members.n; id++) {
		if (!cn_ids_has(gone->id, gone->n, *id)) {
			n_staying++;
			unknown.id[unknown.n] = *id;
			unknown.n += !sends_heartbeats(s, *id);
		}
	}
	if (!s->watches_all && unknown.n != 0 && n_staying > 1) {
		(void)fprintf(out,
			"No heartbeats show the paths between %s and the other nodes. On knet, "
			"check them with corosync-cfgtool -s on each node that stays.\n",
			cn_status_text_nodes(&unknown).text);
	}
}
