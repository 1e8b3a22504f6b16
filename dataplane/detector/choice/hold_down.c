/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counts the harm that each node has done to our ring, and derives its hold-down; see hold_down.h.
 */
#include "dataplane/detector/choice/hold_down.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** The unit of all times here is totem.token, or this if that is longer. */
#define UNIT_MAX CN_SEC(3)
/** A dropout counts as so many failures, and so many failures cost the first hold-down. */
#define DROPOUT_POINTS 3u
/** Each further point doubles the hold-down, from one unit to 2^4. */
#define DOUBLINGS_MAX 4u
#define POINTS_MAX    (DROPOUT_POINTS + DOUBLINGS_MAX)
/** All is forgotten after so many units without an offence. */
#define MEMORY_UNITS 100u

/** A patient ring takes a node back no sooner than Corosync's links come up. A node that returned
 * sooner could content its sbd while it is being fenced. */
static cn_ns unit(const struct cn_detector *d)
{
	bool waits_for_links = cn_detector_is_patient(d);

	return CN_MAX(
		cn_ns_min(d->conf.token_ns, UNIT_MAX), waits_for_links ? d->conf.link_delay_ns : 0);
}

/** With quorum, Pacemaker fences the nodes that such a ring has dropped. */
static bool is_fencing_ring(const struct cn_detector *d)
{
	return cn_detector_is_patient(d) && d->conf.counts_votes;
}

static void clear(struct cn_hold_down *h)
{
	h->dropouts = 0;
	h->failures = 0;
}

static void note_offence(const struct cn_detector *d, struct cn_hold_down *h, cn_ns now)
{
	if (now > h->offended_at + MEMORY_UNITS * unit(d)) {
		clear(h);
	}
	h->offended_at = now;
}

static void charge(const struct cn_detector *d, struct cn_hold_down *h, uint8_t *count, cn_ns now)
{
	note_offence(d, h, now);
	*count = (uint8_t)CN_MIN(*count + 1u, POINTS_MAX);
}

void cn_hold_down_contact(struct cn_detector *d, uint32_t idx, bool in_contact, cn_ns now)
{
	struct cn_hold_down *h = &d->node[idx].hold_down;

	h->rechosen &= cn_detector_says(d, d->me, idx, CN_PATH_CHOSEN);
	if (in_contact && h->contact_since == 0) {
		h->contact_since = now;
	} else if (!in_contact && h->contact_since != 0) {
		/* A node that has dropped out and returned, and is lost again outside, flaps too.
		 */
		bool again = !d->node[idx].member && h->contact_since > h->offended_at;

		h->contact_since = 0;
		note_offence(d, h, now);
		if (again && h->dropouts != 0) {
			charge(d, h, &h->dropouts, now);
		}
	}
}

void cn_hold_down_ended(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now)
{
	struct cn_hold_down *h = &d->node[idx].hold_down;

	h->contact_since = 0;
	h->failed = false;
	/* An operator can end a long hold-down by restarting the daemon. */
	if (clean) {
		clear(h);
		return;
	}
	/* The end explains the last dropout: a host that reboots falls silent first. */
	if (d->node[idx].member || h->dropouts != 0) {
		charge(d, h, &h->failures, now);
	}
	h->dropouts = 0;
}

/* The ring without a failed member ends at once if that one holds a lease, perhaps before all have
 * installed it. So all hold the member down beforehand, and the choice asks for the lease back. */
void cn_detector_on_failed_list(
	struct cn_detector *d, uint32_t from, const uint32_t *nodes, uint32_t n, cn_ns now)
{
	uint32_t sender = cn_detector_index(d, from);
	struct cn_node_set failed = cn_detector_set_of(d, nodes, n);

	if (sender != d->n) {
		cn_arrivals_on_join(d, sender);
		cn_rejoin_on_join(d, sender, now);
	}
	if (sender != d->me || !d->conf.counts_votes || !cn_detector_watches_all(d)) {
		return;
	}
	for (uint32_t i; cn_node_set_pop(&failed, &i);) {
		if (d->node[i].member && d->node[i].unicast_at != 0) {
			d->node[i].hold_down.failed = true;
			note_offence(d, &d->node[i].hold_down, now);
			cn_detector_schedule(d, CN_WORK_REFRESH);
		}
	}
}

void cn_hold_down_forgive(struct cn_detector *d)
{
	for (uint32_t i = 0; i < d->n; i++) {
		clear(&d->node[i].hold_down);
	}
}

void cn_hold_down_ring(struct cn_detector *d, const struct cn_node_set *members, cn_ns now)
{
	uint32_t n_before = 0;
	uint32_t n_kept = 0;
	uint32_t n_members = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		n_before += d->node[i].member;
		n_kept += d->node[i].member && cn_node_set_has(members, i);
		n_members += cn_node_set_has(members, i);
	}
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		struct cn_hold_down *h = &node->hold_down;
		bool runs = node->kind == CN_KIND_WATCHED && node->end == CN_END_NONE;

		h->failed = false;
		/* The others may be forming a ring with it, and would leave us out if we held it.
		 */
		h->rechosen = !cn_node_set_has(members, i) && node->member &&
			      now < h->contact_since + d->conf.interval_ns &&
			      cn_detector_says(d, d->me, i, CN_PATH_CHOSEN);
		if (cn_node_set_has(members, i)) {
			continue;
		}
		if (node->member && runs) {
			charge(d, h, &h->dropouts, now);
		} else if (node->tried) {
			/* A majority waits to see whether the node is about to fall silent. */
			cn_ns wait = 2 * n_members > d->n ? unit(d) : d->conf.interval_ns;

			charge(d, h, &h->failures, now);
			h->retry_at = node->kind == CN_KIND_WATCHED ? now + wait : 0;
		}
	}
	/* A patient ring forgives only when it loses quorum. Half of it may keep that, by a device
	 * or a tie breaker, and then fences the other half. */
	if (2 * n_kept <= n_before && !is_fencing_ring(d)) {
		cn_hold_down_forgive(d);
	}
}

/** Corosync merges a node that wakes after it was dropped before that node reports a loss of
 * quorum. Held down, it would have to form a ring of its own. It may install the merged ring before
 * we do, and the others would then prefer it to us if we held it.
 *
 * The evidence is that the node has installed no ring since it was dropped. Its own report of a
 * pause would not do, because the clock of a guest stands still while the guest is saved. */
static bool rejoins_at_once(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return cn_detector_is_patient(d) && (cn_lease_is_left_behind(node) || node->chosen);
}

/**
 * Is the node exempt from a hold-down? A hold-down is a partition, and must not give the held nodes
 * a quorum of their own.
 *
 * A node that may be being fenced is exempt only if it announces quorum itself, since after an
 * early return sbd might not reboot it. Corosync announces nothing, so it is exempt too: a
 * hold-down would prolong its second quorum.
 */
static bool is_contender(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return d->rule.contested && (!is_fencing_ring(d) || node->kind == CN_KIND_CLASSIC ||
					    (node->head.flags & CN_HEARTBEAT_QUORATE) != 0);
}

cn_ns cn_hold_down_until(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_hold_down *h = &d->node[idx].hold_down;
	uint32_t points = CN_MIN(h->dropouts * DROPOUT_POINTS + h->failures, POINTS_MAX);

	if (d->node[idx].member || h->rechosen) {
		return 0;
	}
	if (is_contender(d, &d->node[idx]) || rejoins_at_once(d, &d->node[idx])) {
		return h->retry_at;
	}
	/* Without a provider both sides have quorum, and must not stay apart for long. A patient
	 * ring stands in for Corosync, whose users' watchdogs allow for no long hold-down. */
	if ((!d->conf.counts_votes && d->rule.quorate) || cn_detector_is_patient(d)) {
		points = CN_MIN(points, DROPOUT_POINTS);
	}
	if (points < DROPOUT_POINTS || !cn_detector_is_protected(d) ||
		h->contact_since > h->offended_at + MEMORY_UNITS * unit(d)) {
		return h->retry_at;
	}
	return CN_MAX(h->retry_at,
		CN_MAX(h->contact_since, h->offended_at) + (unit(d) << (points - DROPOUT_POINTS)));
}
