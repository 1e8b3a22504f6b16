/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's arithmetic of votes; see foresee.h.
 */
#include "dataplane/detector/choice/foresee.h"

#include "dataplane/detector/detector_state.h"

/** A node without quorum adopts the expected votes of a member that has it, and stops waiting for
 * all. */
static uint64_t votes_needed(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	uint32_t adopted = 0;

	for (uint32_t i = 0; i < d->n && !d->rule.quorate; i++) {
		const struct cn_detector_node *node = &d->node[i];

		if (cn_node_set_has(nodes, i) && node->unicast_at != 0 &&
			(node->head.reports_quorum || cn_detector_has_quorum(node))) {
			adopted = CN_MAX(adopted, node->head.needed);
		}
	}
	return adopted != 0 ? adopted : d->rule.needed != 0 ? d->rule.needed : d->n / 2 + 1;
}

/** The tie breaker's presence is worth the one vote that half of them lack. */
static uint64_t votes_of(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	uint64_t votes = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		if (cn_node_set_has(nodes, i)) {
			votes += (uint64_t)d->node[i].head.votes +
				 (d->node[i].id == d->rule.tie_node);
		}
	}
	return votes;
}

static void note_quorum(struct cn_detector *d)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	head->quorum_seq = d->rule.needed != 0 ? head->ring.seq : 0;
	for (uint32_t i = 0; i < d->n; i++) {
		if (!d->node[i].member) {
			d->node[i].outvoted_seq = head->quorum_seq;
		}
	}
}

void cn_foresee_adopt(struct cn_detector *d, const struct cn_quorum_rule *rule)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	struct cn_node_set members = cn_detector_members(d);

	d->rule = *rule;
	head->needed = rule->wait_for_all && !rule->quorate ? rule->needed / 2 + 1 : rule->needed;
	head->reports_quorum = rule->quorate && d->conf.counts_votes;
	head->votes = rule->needed != 0 ? rule->own_votes : d->conf.votes;
	if (!rule->quorate || rule->ring_seq != (uint32_t)head->ring.seq) {
		return;
	}
	note_quorum(d);
	/* The provider is right where it gives our ring a quorum that the rule does not explain. */
	if (cn_detector_watches_all(d) && cn_foresee_quorum(d, &members) == CN_FORESEE_NO) {
		d->rule.device_votes =
			(uint32_t)(votes_needed(d, &members) - votes_of(d, &members));
	}
}

void cn_detector_all_installed(struct cn_detector *d, uint64_t ring_seq)
{
	struct cn_node_set members = cn_detector_members(d);

	if (ring_seq == d->node[d->me].head.ring.seq &&
		cn_foresee_quorum(d, &members) == CN_FORESEE_YES) {
		note_quorum(d);
	}
}

static enum cn_foresight judge(const struct cn_detector *d, uint64_t votes, uint64_t needed)
{
	if (votes >= needed) {
		return CN_FORESEE_YES;
	}
	return votes + d->rule.device_votes >= needed ? CN_FORESEE_WITH_DEVICE : CN_FORESEE_NO;
}

enum cn_foresight cn_foresee_quorum(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	return judge(d, votes_of(d, nodes), votes_needed(d, nodes));
}

bool cn_foresee_is_undisputed(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	uint64_t needed = votes_needed(d, nodes);
	uint32_t tie = cn_detector_index(d, d->rule.tie_node);

	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].member && cn_node_set_has(nodes, i)) {
			needed = CN_MAX(needed, (uint64_t)d->node[i].head.needed);
		}
	}
	/* Only a node with quorum counts the tie breaker. If that vote let it refuse the paths by
	 * which it has gained quorum, it would lose quorum and accept them again, without end. */
	if (d->joined_with_loss && tie != d->n) {
		needed += cn_node_set_has(nodes, tie);
	}
	return votes_of(d, nodes) >= needed;
}

bool cn_foresee_is_second_side(const struct cn_detector *d, const struct cn_node_set *nodes)
{
	uint64_t enough = CN_MAX(votes_of(d, nodes), (uint64_t)d->node[d->me].head.needed);
	/* With two_node, a peer that waits for all announces two votes, and later needs one. */
	bool satisfied = d->n == 2;

	for (uint32_t i = 0; i < d->n; i++) {
		satisfied |= cn_node_set_has(nodes, i) && d->node[i].head.needed <= enough;
	}
	return satisfied && cn_foresee_quorum(d, nodes) == CN_FORESEE_YES;
}

static enum cn_foresight judge_choice(const struct cn_detector *d, uint32_t idx)
{
	return judge(d, cn_detector_choice_votes(d, idx), votes_needed(d, &d->reachable));
}

struct cn_node_set cn_foresee_available(const struct cn_detector *d)
{
	struct cn_node_set available = d->reachable;

	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me && cn_detector_has_decided(d, i) &&
			!cn_detector_says(d, i, d->me, CN_PATH_CHOSEN) &&
			judge_choice(d, i) != CN_FORESEE_NO) {
			cn_node_set_put(&available, i, false);
		}
	}
	return available;
}

bool cn_foresee_breaks_ties(const struct cn_detector *d)
{
	return d->rule.quorate && d->rule.tie_node == d->conf.me;
}
