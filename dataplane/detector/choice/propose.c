/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The proposal, and whether it ends the ring; see propose.h.
 */
#include "dataplane/detector/choice/propose.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

static struct cn_node_set wanted_ring(struct cn_detector *d)
{
	bool agreed = cn_detector_announces(d, d->me, CN_HEARTBEAT_AGREED) &&
		      !d->arrivals.awaited && !d->regroup.awaited;
	struct cn_node_set wanted = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].agreed = agreed ? cn_node_set_has(&d->choice, i) : d->node[i].agreed;
		d->node[i].agreed &= i == d->me || !d->rejoin.awaited;
		cn_node_set_put(&wanted, i, d->node[i].agreed);
	}
	if (cn_node_set_outside(&wanted, &d->candidates) != 0 ||
		!cn_clique_is_connected(&d->graph, &wanted)) {
		cn_node_set_keep(&wanted, &d->choice);
	}
	return wanted;
}

/** Is a patient ring about to be whole again? It is if members have gone on without us while we
 * did not run, since they take us back once all have heard us (hold_down.c). Our clock may not show
 * such a pause. Nobody waits for our ring, so we wait until we withdraw. */
static bool expects_members_back(const struct cn_detector *d)
{
	return d->standing == CN_STANDING_UNBACKED && cn_detector_is_patient(d) &&
	       cn_lease_is_superseded(d);
}

/** The matrix changes a row at a time, so the choice may lack quorum for a moment. A node that has
 * quorum then proposes a ring that would keep it, until one is agreed or the node withdraws. */
static void keep_quorum(const struct cn_detector *d, struct cn_node_set *wanted)
{
	/* A rival set may yet fail to form, and with wait_for_all a lost quorum does not return. */
	struct cn_node_set possible = d->rule.wait_for_all ? d->reachable : cn_foresee_available(d);

	if (!d->rule.quorate || !cn_detector_watches_all(d)) {
		return;
	}
	if (expects_members_back(d)) {
		possible = cn_detector_members(d);
	}
	/* A node that withdraws is back within our grace period. */
	for (uint32_t i = 0; i < d->n && d->standing != CN_STANDING_WITHDRAWN; i++) {
		if (cn_detector_announces(d, i, CN_HEARTBEAT_WITHDRAWN) &&
			!cn_detector_announces(d, i, CN_HEARTBEAT_HUNG)) {
			cn_node_set_put(&possible, i, true);
		}
	}
	if (cn_foresee_quorum(d, &d->choice) > cn_foresee_quorum(d, wanted)) {
		*wanted = d->choice;
	} else if (cn_foresee_quorum(d, wanted) == CN_FORESEE_NO &&
		   cn_foresee_quorum(d, &possible) != CN_FORESEE_NO) {
		*wanted = possible;
	}
}

/** The proposal stands while a lease is awaited. It takes back the members that are wanted again,
 * since our heartbeats back their quorum. WAITING holds for that proposal too, so it takes in the
 * holders that it has not waited for: all of them if it grows from a ring of one, and otherwise
 * those whose quorum we have begun to back while its ring forms. */
static struct cn_node_set while_waiting(
	const struct cn_detector *d, const struct cn_node_set *wanted, struct cn_node_set holders)
{
	struct cn_node_set nodes = {0};
	uint32_t n_proposed = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		n_proposed += d->node[i].chosen;
		cn_node_set_put(&nodes, i,
			d->node[i].chosen || (d->node[i].member && cn_node_set_has(wanted, i)));
	}
	for (uint32_t i; cn_node_set_count(&nodes) > 1 && cn_node_set_pop(&holders, &i);) {
		if (n_proposed == 1 || (d->ring == CN_RING_DOWN && cn_lease_backs_quorum(d, i))) {
			cn_node_set_put(&nodes, i, true);
		}
	}
	return nodes;
}

/** Each lease can take a timeout to end, so membership is told of each that is newly awaited. */
static void note_awaited(
	struct cn_detector *d, const struct cn_node_set *wanted, struct cn_node_set holders)
{
	cn_node_set_remove(&holders, wanted);
	d->proposal_untaken |= cn_node_set_outside(&holders, &d->awaited) != 0;
	cn_node_set_add(&d->awaited, &holders);
}

static void set_proposal(struct cn_detector *d, const struct cn_node_set *nodes)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool chosen = cn_node_set_has(nodes, i);

		d->proposal_untaken |= chosen != node->chosen;
		node->tried &= chosen || node->kind != CN_KIND_WATCHED;
		node->chosen = chosen;
	}
}

static void compare_with_ring(struct cn_detector *d)
{
	/* Beside a member without heartbeats, only Totem's own timeouts remove a member. */
	bool may_remove = cn_detector_watches_all(d);
	bool differs = false;

	if (d->ring == CN_RING_DOWN || (d->ring == CN_RING_DEAD && may_remove)) {
		return;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		differs |= node->chosen ? !node->member : node->member && may_remove;
	}
	d->ring = differs ? CN_RING_OUTDATED : CN_RING_CURRENT;
	d->lacks_proposed &= differs;
}

void cn_propose(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set wanted = wanted_ring(d);
	struct cn_node_set holders = {0};

	keep_quorum(d, &wanted);
	if (!cn_lease_permits(d, &wanted, now, &holders)) {
		note_awaited(d, &wanted, holders);
		wanted = while_waiting(d, &wanted, holders);
	}
	d->proposal_untaken |= d->stay_ns != cn_lease_stay_in_recovery(d);
	set_proposal(d, &wanted);
	compare_with_ring(d);
}

bool cn_detector_propose(struct cn_detector *d, struct cn_proposal *ret)
{
	if (!d->proposal_untaken) {
		return false;
	}
	ret->n_chosen = 0;
	ret->n_watched = 0;
	ret->silence_ns = d->silence_ns;
	ret->suspended = d->node[d->me].head.suspended;
	ret->n_awaited = cn_node_set_count(&d->awaited);
	d->stay_ns = cn_lease_stay_in_recovery(d);
	ret->stay_ns = d->stay_ns;
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].chosen) {
			ret->chosen[ret->n_chosen++] = d->node[i].id;
		}
		if (d->node[i].kind == CN_KIND_WATCHED) {
			ret->watched[ret->n_watched++] = d->node[i].id;
		}
	}
	d->proposal_untaken = false;
	return true;
}

bool cn_detector_ends_ring(const struct cn_detector *d)
{
	bool replaced = (d->ring == CN_RING_OUTDATED || d->ring == CN_RING_DEAD) &&
			!d->proposal_untaken && d->work == CN_WORK_NONE;

	/* Totem's failed list obeys no lease, so its ring must end before votequorum has counted.
	 * That cannot wait for the timers, which a pause puts off, or for the control thread. */
	return (replaced || d->lacks_proposed) && !d->left;
}

bool cn_detector_has_news(const struct cn_detector *d)
{
	return d->proposal_untaken || cn_detector_ends_ring(d);
}
