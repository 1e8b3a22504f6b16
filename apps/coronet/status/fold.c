/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the sound parts of a large cluster from the faulty ones; see fold.h.
 */
#include "apps/coronet/status/fold.h"

#include "controlplane/status/matrix_query.h"

/** The nodes that a folded matrix has so far. */
struct selection {
	uint32_t n;
	bool has[CN_NODES_MAX];
	bool explained[CN_NODES_MAX]; /**< chosen for its faults: these count for no other node */
};

bool cn_fold_applies(const struct cn_status *s, enum cn_detail detail)
{
	return detail == CN_DETAIL_FOLDED && s->n_nodes > CN_FOLD_ABOVE;
}

bool cn_fold_link_is_sound(const struct cn_status *s, const struct cn_status_node *n, uint32_t link)
{
	const struct cn_status_knet_link *l = cn_status_knet_link(s, n, link);

	return n->link[link].state == CN_STATUS_LINK_UP && (l == NULL || l->connected) &&
	       !s->knet_loss[n - s->node][link].is_lossy;
}

/** @return in how many directions the path between two peers is faulty */
static uint32_t faults_between(const struct cn_status *s, uint32_t a, uint32_t b)
{
	return (uint32_t)(cn_status_path(s, a, b)->fault != CN_STATUS_FAULT_NONE) +
	       (uint32_t)(cn_status_path(s, b, a)->fault != CN_STATUS_FAULT_NONE);
}

bool cn_fold_node_is_sound(const struct cn_status *s, const struct cn_status_node *n)
{
	uint32_t me = cn_status_peer_index(s, s->node_id);
	uint32_t idx = cn_status_peer_index(s, n->id);
	bool sound = n->is_member && cn_status_stalled_percent(s, n->id) == 0;

	for (uint32_t link = 0; link < CN_STATUS_LINKS; link++) {
		sound &= n->link[link].state == CN_STATUS_LINK_NONE ||
			 cn_fold_link_is_sound(s, n, link);
	}
	return sound && (me == s->n_peers || idx == s->n_peers || faults_between(s, me, idx) == 0);
}

static void count_path(
	const struct cn_status *s, uint32_t receiver, uint32_t sender, struct cn_fold_paths *sum)
{
	const struct cn_status_path *p = cn_status_path(s, receiver, sender);

	if (p->fault != CN_STATUS_FAULT_NONE) {
		sum->n_faulty++;
		return;
	}
	if ((p->flags & CN_STATUS_PATH_HEARD) == 0) {
		sum->n_unknown++;
		return;
	}
	sum->n_sound++;
	if (p->rtt_us != 0 && (sum->rtt_min_us == 0 || p->rtt_us < sum->rtt_min_us)) {
		sum->rtt_min_us = p->rtt_us;
	}
	if (p->rtt_us > sum->rtt_max_us) {
		sum->rtt_max_us = p->rtt_us;
		sum->slowest[0] = receiver;
		sum->slowest[1] = sender;
	}
}

struct cn_fold_paths cn_fold_paths(const struct cn_status *s)
{
	struct cn_fold_paths sum = {0};

	for (uint32_t receiver = 0; receiver < s->n_peers; receiver++) {
		for (uint32_t sender = 0; sender < s->n_peers; sender++) {
			if (receiver != sender) {
				count_path(s, receiver, sender, &sum);
			}
		}
	}
	return sum;
}

static void select_peer(struct selection *sel, uint32_t idx)
{
	sel->n += !sel->has[idx];
	sel->has[idx] = true;
}

/** Selects the node with the most faulty paths, and one far end. @return false: there is none */
static bool select_most_faulty(const struct cn_status *s, struct selection *sel)
{
	uint32_t most = 0;
	uint32_t node = 0;
	uint32_t far_end = 0;

	for (uint32_t a = 0; a < s->n_peers; a++) {
		uint32_t n = 0;
		uint32_t other = 0;

		for (uint32_t b = 0; b < s->n_peers && !sel->explained[a]; b++) {
			uint32_t faults = sel->explained[b] ? 0 : faults_between(s, a, b);

			/* A far end that is in the matrix already costs no further row. */
			other = faults != 0 && (n == 0 || sel->has[b]) ? b : other;
			n += faults;
		}
		if (n > most) {
			most = n;
			node = a;
			far_end = other;
		}
	}
	if (most != 0) {
		select_peer(sel, node);
		select_peer(sel, far_end);
		sel->explained[node] = true;
	}
	return most != 0;
}

static struct selection select_folded(const struct cn_status *s)
{
	struct cn_fold_paths paths = cn_fold_paths(s);
	uint32_t me = cn_status_peer_index(s, s->node_id);
	struct selection sel = {0};
	bool more = true;

	if (me != s->n_peers) {
		select_peer(&sel, me);
	}
	while (more && sel.n + 2 <= CN_FOLD_MATRIX_NODES) {
		more = select_most_faulty(s, &sel);
	}
	if (paths.rtt_max_us != 0 && sel.n + 2 <= CN_FOLD_MATRIX_NODES) {
		select_peer(&sel, paths.slowest[0]);
		select_peer(&sel, paths.slowest[1]);
	}
	return sel;
}

struct cn_fold_peers cn_fold_peers(const struct cn_status *s, enum cn_detail detail)
{
	bool folds = cn_fold_applies(s, detail);
	struct selection sel = folds ? select_folded(s) : (struct selection){0};
	struct cn_fold_peers peers = {0};

	for (uint32_t i = 0; i < s->n_peers; i++) {
		if (!folds || sel.has[i]) {
			peers.idx[peers.n++] = i;
		}
	}
	return peers;
}
