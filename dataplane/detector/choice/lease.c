/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Both ends of a lease; see lease.h. A heartbeat says only that its sender has heard us within an
 * interval and a tick, so the holder's lease can outlast the grantor's by one interval.
 */
#include "dataplane/detector/choice/lease.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/assert.h"
#include "rings/base/mutant.h"

/** How long a node waits for answers that could restore its leases. */
static cn_ns grace(const struct cn_detector *d)
{
	return d->conf.interval_ns / 2;
}

/** Beside a member without heartbeats only Totem's timeouts count, and they bound nothing. */
static bool leases_apply(const struct cn_detector *d)
{
	return d->conf.counts_votes && cn_detector_watches_all(d);
}

/** Does a node count on another? It does until it has decided on a ring without that one, so that
 * nobody gives way to a ring that then fails to form. An outsider must be accepted first. */
static bool counts_on(const struct cn_detector *d, uint32_t idx, uint32_t other, bool as_member)
{
	return cn_detector_says(d, idx, other, CN_PATH_CHOSEN) ||
	       (cn_detector_says(d, idx, other, as_member ? CN_PATH_HEARD : CN_PATH_ACCEPTED) &&
		       !cn_detector_has_decided(d, idx));
}

/* The holder. */

/** @return for how long a node waits for the holder of its lease, at least */
static cn_ns sure_grant(const struct cn_detector *d, uint32_t idx, cn_ns patience)
{
	return d->node[idx].head.grants_patience ? patience
						 : cn_ns_min(patience, d->conf.short_patience_ns);
}

/** An outsider may have less patience than our ring. */
static cn_ns longest_lease(const struct cn_detector *d, uint32_t idx)
{
	return cn_ns_min(d->lease_ns, cn_timeouts_patience_of(d, idx));
}

/** A long lease is asked for as soon as a short one. On a path that loses nearly everything, the
 * answers keep the gaps short enough to count as loss, and not as outages.
 * @return when the holder begins to ask for a renewal */
static cn_ns asks_at(const struct cn_detector *d, uint32_t idx)
{
	cn_ns length = longest_lease(d, idx);

	if (!CN_MUTANT(long_lease_asked_late)) {
		length = cn_ns_min(length, d->conf.short_patience_ns);
	}
	return d->node[idx].lease.renewed_at + length - length / 2 - cn_detector_tick(d);
}

/** @return when the first of the members may give us up. A path is left out once the ring has
 * outlasted its silence. */
static cn_ns first_loss_at(const struct cn_detector *d, cn_ns now)
{
	cn_ns first = CN_NEVER;

	for (uint32_t i = 0; i < d->n; i++) {
		cn_ns renewed_at = d->node[i].lease.renewed_at;
		cn_ns at = renewed_at + d->conf.interval_ns + d->silence_ns;

		if (i != d->me && d->node[i].member &&
			(renewed_at == 0 || now < at + d->conf.short_patience_ns)) {
			first = cn_ns_min(first, renewed_at != 0 ? at : 0);
		}
	}
	return first;
}

/** SHORT_GRANT: release 0.5.0 waits for the short patience only, once a member has given us up.
 * @return the end of a lease that is renewed now */
static cn_ns renewed_until(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	cn_ns longest = longest_lease(d, idx);
	cn_ns sure = sure_grant(d, idx, longest);
	cn_ns until = now + longest;

	if (sure < longest && !CN_MUTANT(short_grant_held_long)) {
		until = cn_ns_min(until, CN_MAX(now + sure, first_loss_at(d, now)));
	}
	return until - cn_detector_tick(d);
}

/* SHORTENING */
void cn_lease_follow_patience(struct cn_detector *d, cn_ns now)
{
	cn_ns before = d->lease_ns;

	d->lease_ns = cn_timeouts_lease(d);
	for (uint32_t i = 0; i < d->n && d->lease_ns < before && !CN_MUTANT(long_lease_kept); i++) {
		struct cn_lease *lease = &d->node[i].lease;

		lease->held_until =
			cn_ns_min(lease->held_until, now + d->lease_ns - cn_detector_tick(d));
		d->refresh_at = now;
	}
}

/** CROSSING: ignores agreements that the peer sent before it saw our waiver. Assumes a round trip
 * below a tick; our own next heartbeat shows that the receive queue has been read since. */
static bool ends_waiver(const struct cn_detector *d, uint32_t idx)
{
	return cn_detector_announces(d, idx, CN_HEARTBEAT_AGREED) &&
	       cn_detector_says(d, idx, d->me, CN_PATH_CHOSEN) &&
	       (d->sent_at >= d->node[idx].lease.waived_at + cn_detector_tick(d) ||
		       CN_MUTANT(waiver_crossed));
}

/** A node that learns after a pause that it is outvoted does not sit out the leases from before. */
static void end_paused_leases(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];

		if (node->heartbeat_at + d->silence_ns < now) {
			node->lease.held_until = cn_ns_min(node->lease.held_until, now);
		}
	}
}

void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_lease *lease = &d->node[idx].lease;
	bool overdue =
		cn_detector_says(d, idx, d->me, CN_PATH_OVERDUE) && !CN_MUTANT(overdue_renews);
	bool claimed =
		lease->hold == CN_HOLD_UNCLAIMED && counts_on(d, d->me, idx, d->node[idx].member);

	/* A node that has outvoted us renews nothing, and that says nothing against its path. */
	if (overdue && d->rule.quorate &&
		d->node[idx].head.quorum_seq > d->node[d->me].head.ring.seq &&
		!CN_MUTANT(paused_leases_kept)) {
		lease->held_until = 0;
		end_paused_leases(d, now);
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
	if (d->resigned || !cn_detector_says(d, idx, d->me, CN_PATH_HEARD) || overdue) {
		return;
	}
	if (lease->held_until <= now || lease->hold == CN_HOLD_WAIVED || claimed) {
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
	if (lease->unanswered) {
		lease->unanswered = false;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
	lease->hold = claimed || ends_waiver(d, idx) ? CN_HOLD_COUNTED : lease->hold;
	lease->renewed_at = now;
	lease->held_until = CN_MAX(lease->held_until, renewed_until(d, idx, now));
}

/* RUNNING_TIME: a pause is no evidence against the peers. A patient lease survives a short pause
 * without this credit, and with it many short pauses would delay a cut-off node's sbd. */
void cn_lease_resume(struct cn_detector *d, cn_ns pause)
{
	if (pause <= d->conf.token_ns && d->lease_ns > d->conf.short_patience_ns &&
		!CN_MUTANT(stalls_prolong_leases)) {
		return;
	}
	for (uint32_t i = 0; i < d->n && !CN_MUTANT(pause_ends_leases); i++) {
		struct cn_lease *lease = &d->node[i].lease;

		lease->held_until += lease->held_until != 0 ? pause : 0;
		lease->renewed_at += lease->renewed_at != 0 ? pause : 0;
	}
}

cn_ns cn_detector_stay(const struct cn_detector *d)
{
	struct cn_node_set others = d->ring == CN_RING_CURRENT ? cn_detector_members(d) : d->choice;

	cn_node_set_put(&others, d->me, false);
	if (!d->rule.quorate || !leases_apply(d) || CN_MUTANT(needed_node_leaves) ||
		cn_foresee_quorum(d, &others) == CN_FORESEE_YES) {
		return 0;
	}
	/* To notice a silence, and for the leases to end. */
	return 2 * d->silence_ns;
}

void cn_detector_resign(struct cn_detector *d, cn_ns now)
{
	cn_assert(d->ring == CN_RING_DOWN);
	d->resigned = !CN_MUTANT(never_resigns);
	for (uint32_t i = 0; i < d->n && d->resigned; i++) {
		d->node[i].lease.held_until = cn_ns_min(d->node[i].lease.held_until, now);
	}
	cn_detector_schedule(d, CN_WORK_REFRESH);
}

bool cn_lease_is_running_out(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	const struct cn_detector_node *node = &d->node[idx];
	bool unbacked = d->standing == CN_STANDING_UNBACKED;

	if (now >= node->lease.held_until) { /* a new member may never have had this lease */
		return unbacked && node->member && idx != d->me && !CN_MUTANT(newcomer_unleased);
	}
	return (now >= asks_at(d, idx) && !CN_MUTANT(lease_unasked)) ||
	       (unbacked && node->lease.hold != CN_HOLD_COUNTED);
}

/** Is the peer no help to our quorum, although we hear it? One that Totem has marked failed forms
 * no ring. A waiver ends only if the member answers, and a lossy one may not: a chosen member gets
 * half of the grace period for that, and then stays abandoned for as long as others back us. */
static bool is_abandoned(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	bool unbacked = d->standing == CN_STANDING_UNBACKED;

	if (d->node[idx].lease.failed) {
		return !CN_MUTANT(failed_preferred);
	}
	return d->node[idx].lease.hold == CN_HOLD_WAIVED && !CN_MUTANT(waived_preferred) &&
	       (!unbacked || now >= d->unbacked_at + grace(d) / 2) &&
	       (cn_detector_says(d, d->me, idx, CN_PATH_EXPIRED) ||
		       (unbacked && cn_detector_says(d, d->me, idx, CN_PATH_CHOSEN)));
}

/** Could the leases that are left, those of outsiders too, keep our quorum? */
static bool has_spares(const struct cn_detector *d, cn_ns now)
{
	struct cn_node_set others = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_lease *lease = &d->node[i].lease;

		cn_node_set_put(&others, i,
			i == d->me ||
				(lease->hold != CN_HOLD_WAIVED && now < lease->held_until &&
					!lease->failed &&
					(lease->hold == CN_HOLD_COUNTED ||
						cn_detector_says(d, i, d->me, CN_PATH_ACCEPTED))));
	}
	return d->rule.quorate && cn_foresee_quorum(d, &others) != CN_FORESEE_NO;
}

/* One expired lease is no reason to suspect a node: that takes silence, or a quorum at stake. */
void cn_lease_expire(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set leased = {0};
	struct cn_node_set ended = {0};
	bool spares = has_spares(d, now);
	bool at_stake;

	d->renew_at = CN_NEVER;
	for (uint32_t i = 0; i < d->n; i++) {
		cn_ns until = d->node[i].lease.held_until;
		bool valid = cn_detector_awaits(d, until, now);
		bool abandoned = spares && is_abandoned(d, i, now);
		bool backs = d->node[i].member &&
			     (counts_on(d, i, d->me, true) || CN_MUTANT(leaver_counted));

		cn_node_set_put(&leased, i, i == d->me || (valid && !abandoned && backs));
		cn_node_set_put(&ended, i, abandoned || (!valid && until != 0));
		if (valid) {
			d->renew_at = cn_ns_min(d->renew_at, asks_at(d, i));
		}
	}
	at_stake = leases_apply(d) && cn_foresee_quorum(d, &leased) == CN_FORESEE_NO &&
		   !CN_MUTANT(expiry_untold);
	for (uint32_t i = 0; i < d->n; i++) {
		cn_detector_say(d, i, CN_PATH_EXPIRED, at_stake && cn_node_set_has(&ended, i));
	}
}

void cn_lease_sending(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].lease.hold == CN_HOLD_WAIVED && !counts_on(d, d->me, i, true)) {
			d->node[i].lease.waived_at = now;
		}
	}
}

/** Not if the outsider has had quorum in a later ring than ours. Release 0.3.0 then still renews.
 */
static bool may_back_from_outside(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return (node->head.quorum_seq <= d->node[d->me].head.ring.seq ||
		       CN_MUTANT(outvoter_backs)) &&
	       !CN_MUTANT(outsider_unleased);
}

/** WAIVER: a grantor stops waiting when it hears that we do not count on it, and may never hear
 * that we do again. CLAIM: an outsider's lease must bridge the time until all agree, so it counts
 * from its next renewal. */
static enum cn_hold returned_as(const struct cn_detector *d, const struct cn_detector_node *node)
{
	if (node->member && (!cn_detector_gave_way(d, node) || CN_MUTANT(leaver_stays_waived))) {
		return CN_HOLD_WAIVED;
	}
	return CN_HOLD_UNCLAIMED;
}

/** @return this node, and the peers whose leases count */
static struct cn_node_set count_leases(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set backers = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool wanted = counts_on(d, d->me, i, node->member);

		if (!wanted || node->lease.hold == CN_HOLD_WAIVED) {
			node->lease.hold = returned_as(d, node);
		}
		cn_assert(node->member || node->lease.hold != CN_HOLD_WAIVED);
		cn_node_set_put(&backers, i,
			wanted && counts_on(d, i, d->me, node->member) &&
				node->lease.hold == CN_HOLD_COUNTED &&
				now < node->lease.held_until &&
				(node->member || may_back_from_outside(d, node)));
	}
	cn_node_set_put(&backers, d->me, true);
	return backers;
}

/** The members that we rely on may not back us after all. Half of the grace period is left for an
 * outsider to do so, which stays accepted until the next ring. */
static void drop_admission(struct cn_detector *d, cn_ns now)
{
	bool drops = (d->standing == CN_STANDING_UNBACKED &&
			     !cn_detector_awaits(d, d->unbacked_at + grace(d) / 2, now)) ||
		     (d->drops_admission && d->ring != CN_RING_CURRENT);

	if (drops != d->drops_admission && !CN_MUTANT(admission_kept)) {
		d->drops_admission = drops;
		for (uint32_t i = 0; i < d->n && drops && !CN_MUTANT(silent_spare_trusted); i++) {
			d->node[i].lease.unanswered |=
				d->node[i].lease.hold == CN_HOLD_UNCLAIMED &&
				cn_detector_says(d, d->me, i, CN_PATH_ACCEPTED);
		}
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

/* WITHDRAWAL. An installed ring without the votes ends the backing too: a further change could keep
 * votequorum from noticing that ring. */
void cn_lease_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set backers = count_leases(d, now);
	struct cn_node_set members = cn_detector_members(d);
	enum cn_foresight ring = cn_foresee_quorum(d, &members);
	bool backed = cn_foresee_quorum(d, &backers) != CN_FORESEE_NO &&
		      (ring != CN_FORESEE_NO || CN_MUTANT(minority_backed));

	/* A withdrawal outlasts a round trip: each row that peers sent before would cost a ring. */
	if (d->standing == CN_STANDING_WITHDRAWN && !CN_MUTANT(withdrawal_crossed) &&
		cn_detector_awaits(d, d->withdrawn_at + cn_detector_tick(d), now)) {
		return;
	}
	if (!d->rule.quorate || !leases_apply(d) || backed || CN_MUTANT(never_withdraws)) {
		d->standing = CN_STANDING_BACKED;
	} else if (d->standing == CN_STANDING_BACKED) {
		d->standing = CN_STANDING_UNBACKED;
		d->unbacked_at = now;
	}
	if (d->standing == CN_STANDING_UNBACKED &&
		cn_detector_awaits(d, d->unbacked_at + grace(d), now)) {
		d->renew_at = cn_ns_min(d->renew_at, now); /* for waived and missing leases */
	} else if (d->standing == CN_STANDING_UNBACKED) {
		d->standing = CN_STANDING_WITHDRAWN;
		d->withdrawn_at = d->unbacked_at + grace(d);
		d->stats.withdrawn++;
	}
	drop_admission(d, now);
	cn_detector_announce(d, CN_HEARTBEAT_WITHDRAWN, d->standing == CN_STANDING_WITHDRAWN);
}

/* The grantor. */

bool cn_lease_is_left_behind(const struct cn_detector_node *node)
{
	return !node->member && node->left_seq != 0 && node->head.ring.seq <= node->left_seq &&
	       (node->head.ring.seq != 0 || CN_MUTANT(newcomer_unleased));
}

/** OUTVOTING: has a ring of ours had quorum without the peer, which has quorum from an earlier one?
 * Release 0.3.0 does not say the latter, but a peer that is left behind must be taken to. */
static bool is_outvoted(const struct cn_detector *d, const struct cn_detector_node *node)
{
	if (cn_lease_is_left_behind(node)) {
		return d->rule.quorate ||
		       (node->left_seq < node->outvoted_seq && !CN_MUTANT(outvoted_renewed));
	}
	return node->head.reports_quorum && node->head.quorum_seq < node->outvoted_seq &&
	       !CN_MUTANT(stranger_renewed) && !CN_MUTANT(outvoter_backs);
}

/* FRESHNESS */
bool cn_lease_is_renewed(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	return now <= d->node[idx].heartbeat_at + d->conf.interval_ns + cn_detector_tick(d) &&
	       !is_outvoted(d, &d->node[idx]);
}

void cn_lease_ring(struct cn_detector *d, const struct cn_node_set *members)
{
	bool minority = cn_foresee_quorum(d, members) == CN_FORESEE_NO;

	d->resigned = false;
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].lease.failed =
			d->node[i].hold_down.failed && minority && !cn_node_set_has(members, i);
		if (d->node[i].member && !cn_node_set_has(members, i)) {
			d->node[i].left_seq = d->node[d->me].head.ring.seq;
			d->node[i].lease.hold = CN_HOLD_UNCLAIMED;
		}
	}
}

/** A node that goes alone to lose quorum harms nobody, and must not be late. */
static bool may_ignore_leases(const struct cn_detector *d, const struct cn_node_set *ring)
{
	return !leases_apply(d) || CN_MUTANT(lease_not_awaited) ||
	       (cn_node_set_count(ring) == 1 && cn_foresee_quorum(d, ring) == CN_FORESEE_NO &&
		       !CN_MUTANT(withdrawal_waits));
}

bool cn_lease_backs_quorum(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];

	return node->lease.grant == CN_GRANT_OPEN && node->head.reports_quorum &&
	       !is_outvoted(d, node);
}

/* WAITING. OLD_MEMBERS: a lease outlasts the ring in which it was granted.
 * LOST_CLAIM: an undecided outsider with quorum may begin to count its lease, and we may not hear
 * that. */
bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now,
	struct cn_node_set *ret_holders)
{
	bool permits = true;

	cn_assert(cn_node_set_has(proposal, d->me));
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;
		bool member = d->node[i].member || (cn_lease_is_left_behind(&d->node[i]) &&
							   !CN_MUTANT(old_member_forgotten));
		bool open = counts_on(d, d->me, i, member);
		bool may_claim = d->node[i].head.reports_quorum && !CN_MUTANT(claim_not_awaited) &&
				 !CN_MUTANT(old_member_forgotten);

		if (open || lease->grant == CN_GRANT_OPEN) {
			cn_assert(d->node[i].head.incarnation != 0 || CN_MUTANT(one_way_suffices));
			lease->granted_until =
				d->node[i].heartbeat_at + sure_grant(d, d->me, d->silence_ns);
			lease->grant = open ? CN_GRANT_OPEN : CN_GRANT_CLOSED;
		}
		cn_node_set_put(ret_holders, i,
			counts_on(d, i, d->me, member || may_claim) && now < lease->granted_until);
		permits &= cn_node_set_has(proposal, i) || !cn_node_set_has(ret_holders, i) ||
			   !cn_detector_awaits(d, lease->granted_until, now);
	}
	return permits || may_ignore_leases(d, proposal);
}
