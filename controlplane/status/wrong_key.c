/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Nodes with another key; see wrong_key.h.
 */
#include "controlplane/status/wrong_key.h"

#include "controlplane/log/log.h"
#include "controlplane/status/matrix_query.h"

/* @param row [n] the links to one node */
static bool is_wrong(
	struct cn_wrong_key_node *w, const struct cn_link_status *row, uint32_t n, cn_ns now)
{
	uint64_t n_refused = 0;
	bool up = false;

	for (uint32_t i = 0; i < n; i++) {
		n_refused += row[i].rx_bad_key;
		up = up || row[i].up;
	}
	if (w->id != row->node) { /* the first look, or a reload has changed the nodes */
		*w = (struct cn_wrong_key_node){
			.id = row->node, .n_refused = w->id != 0 ? n_refused : 0};
	}
	/* A node that answers pings has the key, and somebody else is using its address. */
	w->until = up ? 0 : n_refused > w->n_refused ? now + CN_WRONG_KEY_INTERVAL : w->until;
	w->n_refused = n_refused;
	return now < w->until;
}

static void mark(struct cn_status *s, uint32_t node, enum cn_status_key key)
{
	const struct cn_status_node *n = cn_status_find_node(s, node);

	for (uint32_t link = 0; n != NULL && link < CN_STATUS_LINKS; link++) {
		s->knet[n - s->node][link].key = (uint8_t)key;
	}
}

/** The node's daemon runs, so the notice that an earlier one has ended is outdated. */
static void forget_end(struct cn_status *s, uint32_t node)
{
	uint32_t idx = cn_status_peer_index(s, node);

	if (idx != s->n_peers && (s->peer[idx].state == CN_STATUS_PEER_STOPPED ||
					 s->peer[idx].state == CN_STATUS_PEER_DIED)) {
		s->peer[idx].state = CN_STATUS_PEER_SILENT;
	}
}

static void log_node(struct cn_wrong_key_node *node, cn_ns now)
{
	if (cn_ratelimit_admit(&node->log_limit, now, CN_WRONG_KEY_INTERVAL, 1)) {
		cn_log(CN_LOG_KNET, LOG_ERR,
			"Packets from node %u cannot be authenticated. Give both nodes the same "
			"key, "
			"transport, crypto_cipher and crypto_hash.",
			node->id);
	}
}

void cn_wrong_key_look(struct cn_wrong_key *w, const struct cn_links_report *report,
	uint32_t lagging, cn_ns now, struct cn_status *s)
{
	struct cn_wrong_key_node *node = w->node;
	uint32_t first = 0;

	mark(s, lagging, CN_STATUS_KEY_LAGGING);
	for (uint32_t end = 1; end <= report->n; end++) {
		if (end < report->n && report->row[end].node == report->row[first].node) {
			continue;
		}
		if (is_wrong(node, &report->row[first], end - first, now)) {
			mark(s, node->id, CN_STATUS_KEY_WRONG);
			forget_end(s, node->id);
			log_node(node, now);
		}
		node++;
		first = end;
	}
}
