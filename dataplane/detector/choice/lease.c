/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Both ends of a lease; see lease.h. A heartbeat says only that its sender has heard us within an
 * interval and a tick, so the holder's lease can outlast the grantor's by one interval.
 */
#include "dataplane/detector/choice/lease.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/listen.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/assert.h"

/** Stands for the incarnation of a daemon without heartbeats, so that its successor differs. */
#define CLASSIC_INCARNATION UINT64_MAX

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

static void move_hold(struct cn_lease *lease, enum cn_hold_event event)
{
	lease->hold = cn_lease_table_hold(lease->hold, event);
}

static void move_standing(struct cn_detector *d, enum cn_standing_event event)
{
	d->standing = cn_lease_table_standing(d->standing, event);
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

	length = cn_ns_min(length, d->conf.short_patience_ns);
	return d->node[idx].lease.renewed_at + length - length / 2 - cn_detector_tick(d);
}

/** @return the end of a lease that is renewed now, less the tick that its heartbeat may have taken
 */
static cn_ns renewed_until(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	return now + longest_lease(d, idx) - cn_detector_tick(d);
}

/*
 * SHORTENING. A lease is no longer than the patience of its grantor, of any member and of any
 * proposed node, and the running leases follow when that limit falls. A ring with an impatient node
 * gives a member up sooner. A holder that kept a long lease from before would have quorum beside
 * the ring that has gone on without it.
 */
void cn_lease_follow_patience(struct cn_detector *d, cn_ns now)
{
	cn_ns before = d->lease_ns;

	d->lease_ns = cn_timeouts_lease(d);
	for (uint32_t i = 0; i < d->n && d->lease_ns < before; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		lease->held_until =
			cn_ns_min(lease->held_until, now + d->lease_ns - cn_detector_tick(d));
		d->refresh_at = now;
	}
}

/**
 * CROSSING. An agreement ends a waiver only if we have sent a heartbeat at least a tick after the
 * waiver. A round trip is shorter than that, and our own heartbeat shows that the receive queue has
 * been read since. An earlier agreement may have left before the peer saw the waiver. We would then
 * count a lease for which the peer no longer waits.
 */
static bool ends_waiver(const struct cn_detector *d, uint32_t idx)
{
	return cn_detector_announces(d, idx, CN_HEARTBEAT_AGREED) &&
	       cn_detector_says(d, idx, d->me, CN_PATH_CHOSEN) &&
	       d->sent_at >= d->node[idx].lease.waived_at + cn_detector_tick(d);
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

/**
 * MERGE_GRACE. A patient ring takes a node back as soon as it wakes. On busy hosts the grace period
 * is too short for that merge, and a node that withdrew in the middle of it would be dropped and
 * held down. So the grace period begins up to an interval later, but no later than the lease would
 * have ended. Otherwise that interval would add to the bound on two quorums.
 *
 * @param limit the latest time for that
 */
static void allow_merge(struct cn_detector *d, cn_ns limit, cn_ns now)
{
	if (d->lease_ns > d->conf.short_patience_ns) {
		d->merge_until = cn_ns_min(limit, now + d->conf.interval_ns - cn_detector_tick(d));
	}
}

/**
 * MERGED_RING. A grantor renews nothing until we have counted the votes of the ring that has merged
 * us. While it has that ring it forms no other quorum, so each heartbeat from that ring allows more
 * time. If its other heartbeats did so too, we would keep our quorum beside its own without end.
 */
static bool has_merged_us(const struct cn_detector *d, uint32_t idx)
{
	return !cn_detector_is_counted(d) && d->standing == CN_STANDING_UNBACKED &&
	       d->merge_until >= d->unbacked_at &&
	       cn_ring_id_equal(&d->node[idx].head.ring, &d->node[d->me].head.ring);
}

void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_lease *lease = &d->node[idx].lease;
	bool overdue = cn_detector_says(d, idx, d->me, CN_PATH_OVERDUE);
	enum cn_hold before = lease->hold;

	/* A node that has outvoted us renews nothing, and that says nothing against its path. */
	if (overdue && d->rule.quorate &&
		d->node[idx].head.quorum_seq > d->node[d->me].head.ring.seq) {
		if (d->standing == CN_STANDING_BACKED && d->merge_until < now) {
			allow_merge(d, lease->held_until, now);
		}
		lease->held_until = 0;
		end_paused_leases(d, now);
		cn_detector_schedule(d, CN_WORK_REFRESH);
	} else if (overdue && has_merged_us(d, idx)) {
		allow_merge(d, CN_NEVER, now);
	}
	if (d->resigned || !cn_detector_says(d, idx, d->me, CN_PATH_HEARD) || overdue) {
		return;
	}
	if (counts_on(d, d->me, idx, d->node[idx].member)) {
		move_hold(lease, CN_HOLD_ON_CLAIM);
	}
	if (lease->held_until <= now || before == CN_HOLD_WAIVED || lease->hold != before) {
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
	if (lease->unanswered) {
		lease->unanswered = false;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
	if (ends_waiver(d, idx)) {
		move_hold(lease, CN_HOLD_ON_AGREEMENT);
	}
	lease->renewed_at = now;
	lease->held_until = CN_MAX(lease->held_until, renewed_until(d, idx, now));
}

/*
 * RUNNING_TIME. A lease ages only while its holder runs, because our own pause is no evidence
 * against the peers. A node that resumes would otherwise lose quorum at once, even if all hosts had
 * stood still together. The lease is moved by the pause and does not begin afresh, or a cut-off
 * node that pauses often would keep its quorum without end.
 *
 * A patient lease survives a short pause by itself and gets no credit for it, since many such
 * credits would delay the sbd of a node that is cut off.
 */
void cn_lease_resume(struct cn_detector *d, cn_ns pause)
{
	if (pause <= d->conf.token_ns && d->lease_ns > d->conf.short_patience_ns) {
		return;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		lease->held_until += lease->held_until != 0 ? pause : 0;
		lease->renewed_at += lease->renewed_at != 0 ? pause : 0;
	}
}

/** @param for_path how long a patient node waits for a path that may return */
static cn_ns stay(const struct cn_detector *d, cn_ns for_path)
{
	struct cn_node_set others = d->ring == CN_RING_CURRENT ? cn_detector_members(d) : d->choice;
	bool awaits_link = cn_detector_ring_is_patient(d);

	cn_node_set_put(&others, d->me, false);
	if (!d->rule.quorate || !leases_apply(d) ||
		cn_foresee_quorum(d, &others) == CN_FORESEE_YES) {
		return awaits_link ? for_path : 0;
	}
	/* To notice a silence, and for the leases to end. */
	return 2 * d->silence_ns;
}

/* After an outage the paths return one by one, and a fast ring makes `fail_recv_const` rotations
 * in milliseconds. A path that loses only frames has no outage, and must not stall the ring so
 * long. */
cn_ns cn_detector_stay(const struct cn_detector *d)
{
	const cn_ns delay = d->conf.link_delay_ns;
	const bool has_outage = d->overdue_at != 0 && d->ran_at < d->overdue_at + delay;

	if (has_outage) {
		return stay(d, delay);
	}
	return stay(d, cn_ns_min(CN_OUTAGE_INTERVALS * d->conf.interval_ns, delay));
}

cn_ns cn_lease_stay_in_recovery(const struct cn_detector *d)
{
	return stay(d, d->conf.link_delay_ns);
}

void cn_detector_resign(struct cn_detector *d, cn_ns now)
{
	cn_assert(d->ring == CN_RING_DOWN);
	d->resigned = true;
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].lease.held_until = cn_ns_min(d->node[i].lease.held_until, now);
	}
	cn_detector_schedule(d, CN_WORK_REFRESH);
}

bool cn_lease_is_running_out(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	const struct cn_detector_node *node = &d->node[idx];
	bool unbacked = d->standing == CN_STANDING_UNBACKED;

	if (now >= node->lease.held_until) { /* a new member may never have had this lease */
		return unbacked && node->member && idx != d->me;
	}
	return now >= asks_at(d, idx) || (unbacked && node->lease.hold != CN_HOLD_COUNTED);
}

/** Is the peer no help to our quorum, although we hear it? One that Totem has marked failed forms
 * no ring. A waiver ends only if the member answers, and a lossy one may not: a chosen member gets
 * half of the grace period for that, and then stays abandoned for as long as others back us. */
static bool is_abandoned(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	bool unbacked = d->standing == CN_STANDING_UNBACKED;

	if (d->node[idx].lease.failed) {
		return true;
	}
	return d->node[idx].lease.hold == CN_HOLD_WAIVED &&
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
		bool backs = d->node[i].member && counts_on(d, i, d->me, true);

		cn_node_set_put(&leased, i, i == d->me || (valid && !abandoned && backs));
		cn_node_set_put(&ended, i, abandoned || (!valid && until != 0));
		if (valid) {
			d->renew_at = cn_ns_min(d->renew_at, asks_at(d, i));
		}
	}
	at_stake = leases_apply(d) && cn_foresee_quorum(d, &leased) == CN_FORESEE_NO;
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

/**
 * Tells a peer's `hold` whether we count on that peer.
 *
 * WAIVER. Once we have stopped counting on a member, its lease counts again only when both have
 * agreed on a ring. The grantor stops waiting when it hears that we do not count on it, and may
 * never hear that we do again. If we took the lease back by ourselves, it would back our quorum
 * while the grantor forms another.
 *
 * CLAIM. The lease of an outsider, or of a member that has given way, counts from the first renewal
 * after we have begun to count on that node. It cannot wait for an agreement, because it has to
 * bridge the time until all agree. An older renewal may come from a grantor that has since gone on
 * without waiting, as it did not know that we count on it.
 */
static void update_hold(struct cn_detector *d, struct cn_detector_node *node, bool wanted)
{
	if (!node->member) {
		move_hold(&node->lease,
			wanted ? CN_HOLD_ON_OUTSIDER_WANTED : CN_HOLD_ON_OUTSIDER_DROPPED);
	} else if (cn_detector_gave_way(d, node)) {
		move_hold(&node->lease,
			wanted ? CN_HOLD_ON_LEAVER_WANTED : CN_HOLD_ON_LEAVER_DROPPED);
	} else {
		move_hold(&node->lease,
			wanted ? CN_HOLD_ON_MEMBER_WANTED : CN_HOLD_ON_MEMBER_DROPPED);
	}
}

/** @return this node, and the peers whose leases count */
static struct cn_node_set count_leases(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set backers = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool wanted = counts_on(d, d->me, i, node->member);

		update_hold(d, node, wanted);
		cn_node_set_put(&backers, i,
			wanted && counts_on(d, i, d->me, node->member) &&
				node->lease.hold == CN_HOLD_COUNTED &&
				now < node->lease.held_until);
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

	if (drops != d->drops_admission) {
		d->drops_admission = drops;
		for (uint32_t i = 0; i < d->n && drops; i++) {
			d->node[i].lease.unanswered |=
				d->node[i].lease.hold == CN_HOLD_UNCLAIMED &&
				cn_detector_says(d, d->me, i, CN_PATH_ACCEPTED);
		}
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

bool cn_lease_is_superseded(const struct cn_detector *d)
{
	bool later = false;

	for (const struct cn_detector_node *node = d->node; node < d->node + d->n; node++) {
		later |= node->member && node->head.quorum_seq > d->node[d->me].head.ring.seq;
	}
	return later;
}

/** Do we hear every member of the ring that has our quorum? Until the votes of our newest ring are
 * counted, that quorum is of an earlier one. And a member's new daemon cannot tell what it has had.
 */
static bool hears_all_members(struct cn_detector *d, cn_ns now)
{
	bool all = cn_detector_is_counted(d);

	for (uint32_t i = 0; i < d->n && all; i++) {
		const struct cn_detector_node *node = &d->node[i];

		all = i == d->me || !node->member ||
		      (node->head.incarnation == node->ring_incarnation &&
			      cn_detector_awaits(
				      d, node->heartbeat_at + 2 * d->conf.interval_ns, now));
	}
	return all;
}

/*
 * FORCED_QUORUM. Votes set by hand give outsiders a quorum too, and leave us the device. So while
 * we hear all members, an outsider's later quorum counts only if it needs the device's vote. A ring
 * of one ignores even that, since beside another device it would stay withdrawn for ever.
 */
static bool hears_later_quorum(struct cn_detector *d, cn_ns now)
{
	const struct cn_node_set members = cn_detector_members(d);
	bool later = false;
	bool needs_device = false;

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_heartbeat_head *head = &d->node[i].head;

		if (cn_detector_announces(d, i, CN_HEARTBEAT_QUORATE) &&
			head->quorum_seq > d->node[d->me].head.ring.seq) {
			later = true;
			needs_device |= cn_detector_has_decided(d, i) &&
					cn_detector_choice_votes(d, i) < head->needed;
		}
	}
	return (needs_device && cn_node_set_count(&members) > 1) ||
	       (later && !hears_all_members(d, now));
}

/*
 * DEVICE_VOTE. The device's vote counts only until a member or an outsider has had a later quorum
 * without us. Otherwise a node that wakes would keep its old quorum beside the new one.
 */
static bool has_enough(struct cn_detector *d, const struct cn_node_set *backers, cn_ns now)
{
	enum cn_foresight quorum = cn_foresee_quorum(d, backers);

	if (quorum == CN_FORESEE_WITH_DEVICE) {
		return !cn_lease_is_superseded(d) && !hears_later_quorum(d, now);
	}
	return quorum == CN_FORESEE_YES;
}

/*
 * WITHDRAWAL. A node whose leases have not added up to a quorum for the grace period accepts
 * nobody. It then forms a ring of its own, which is the only way to make votequorum give the quorum
 * up. Without this rule, a node that still hears some member would wait for it, and report quorum
 * beside the ring that has left it out.
 *
 * An installed ring without the votes ends the backing too, because a further change could keep
 * votequorum from noticing that ring.
 */
void cn_lease_judge(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set backers = count_leases(d, now);
	cn_ns grace_end;
	struct cn_node_set members = cn_detector_members(d);
	enum cn_foresight ring = cn_foresee_quorum(d, &members);
	bool backed = has_enough(d, &backers, now) && ring != CN_FORESEE_NO;

	/* A withdrawal outlasts a round trip: each row that peers sent before would cost a ring. */
	if (d->standing == CN_STANDING_WITHDRAWN &&
		cn_detector_awaits(d, d->withdrawn_at + cn_detector_tick(d), now)) {
		return;
	}
	if (!d->rule.quorate || !leases_apply(d) || backed) {
		move_standing(d, CN_STANDING_ON_ENOUGH);
	} else {
		d->unbacked_at = d->standing == CN_STANDING_BACKED ? now : d->unbacked_at;
		move_standing(d, CN_STANDING_ON_TOO_FEW);
	}
	grace_end = CN_MAX(d->unbacked_at, d->merge_until) + grace(d);
	if (d->standing == CN_STANDING_UNBACKED && cn_detector_awaits(d, grace_end, now)) {
		d->renew_at = cn_ns_min(d->renew_at, now); /* for waived and missing leases */
	} else if (d->standing == CN_STANDING_UNBACKED) {
		move_standing(d, CN_STANDING_ON_GRACE_OVER);
		d->withdrawn_at = grace_end;
		d->stats.withdrawn++;
	}
	drop_admission(d, now);
	cn_detector_announce(d, CN_HEARTBEAT_WITHDRAWN, d->standing == CN_STANDING_WITHDRAWN);
}

/* The grantor. */

/**
 * A restarted daemon holds no lease from the ring of its predecessor, and its ring's number does
 * not show that: without its ring id file it numbers from the start. If we took it for left behind,
 * it would escape its hold-down like a node that was paused. One that reports quorum is not taken
 * for restarted, because we may have had a ring with it before we heard its first heartbeat.
 */
static bool has_restarted(const struct cn_detector_node *node)
{
	return node->ring_incarnation != 0 && node->ring_incarnation != node->head.incarnation &&
	       !node->head.reports_quorum;
}

bool cn_lease_is_left_behind(const struct cn_detector_node *node)
{
	return !node->member && node->left_seq != 0 && node->head.ring.seq <= node->left_seq &&
	       !has_restarted(node);
}

/**
 * OUTVOTING. Once a ring of ours has had quorum without a peer whose quorum is from an earlier
 * ring, we renew that peer's lease no more. We may have formed our ring without waiting, as after a
 * restart. Our heartbeats would then keep the old quorum alive beside ours. A new daemon that
 * yields reports no quorum, and so outvotes nobody until it has merged or stopped yielding.
 */
static bool is_outvoted(const struct cn_detector *d, const struct cn_detector_node *node)
{
	if (d->rejoin.is_new && d->node[d->me].head.suspended) {
		return false;
	}
	return node->head.reports_quorum && node->head.quorum_seq < node->outvoted_seq;
}

/*
 * FRESHNESS. Our heartbeat renews a lease only if we have heard its holder within an interval and a
 * tick. The holder counts from the arrival of our heartbeat, but we wait from the arrival of its
 * last one. On a path that works in one direction only, the two ends would otherwise drift apart by
 * a whole patience.
 */
bool cn_lease_is_renewed(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	return now <= d->node[idx].heartbeat_at + d->conf.interval_ns + cn_detector_tick(d) &&
	       !is_outvoted(d, &d->node[idx]);
}

/** A daemon that has ended since it agreed on the ring has no incarnation left to note. */
static void note_incarnation(struct cn_detector_node *member)
{
	if (member->kind == CN_KIND_CLASSIC) {
		member->ring_incarnation = CLASSIC_INCARNATION;
	} else if (member->head.incarnation != 0) {
		member->ring_incarnation = member->head.incarnation;
	}
}

void cn_lease_ring(struct cn_detector *d, const struct cn_node_set *members)
{
	bool minority = cn_foresee_quorum(d, members) == CN_FORESEE_NO;

	d->resigned = false;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];

		node->lease.failed =
			node->hold_down.failed && minority && !cn_node_set_has(members, i);
		if (cn_node_set_has(members, i)) {
			note_incarnation(node);
		} else if (node->member) {
			node->left_seq = d->node[d->me].head.ring.seq;
			move_hold(&node->lease, CN_HOLD_ON_RING_WITHOUT);
		}
	}
}

/** A node that goes alone to lose quorum harms nobody, and must not be late. */
static bool may_ignore_leases(const struct cn_detector *d, const struct cn_node_set *ring)
{
	return !leases_apply(d) ||
	       (cn_node_set_count(ring) == 1 && cn_foresee_quorum(d, ring) == CN_FORESEE_NO);
}

bool cn_lease_backs_quorum(const struct cn_detector *d, uint32_t idx)
{
	const struct cn_detector_node *node = &d->node[idx];

	return node->lease.grant == CN_GRANT_OPEN && node->head.reports_quorum &&
	       !is_outvoted(d, node);
}

/*
 * WAITING. We propose no ring without a holder that counts on us, until its lease has ended. That
 * is one patience after its last heartbeat under the grant. A holder that is cut off in steps still
 * relies on us, and our new quorum would begin up to a patience before its old one ends.
 *
 * MEMBERS_ONLY. The grant has the patience of our present members (cn_timeouts_silence()). A node
 * that we merely propose does not shorten it. The holder need not know of that node, and would go
 * on counting the long lease after we have stopped waiting.
 *
 * OLD_MEMBERS. A lease outlasts the ring in which it was granted, so a holder that has installed no
 * newer ring is treated as a member, unless it has restarted. Otherwise we could form a ring of our
 * own, for which we need not wait, and go from there to a quorum while the holder still counts on
 * us.
 *
 * LOST_CLAIM. We also wait for an outsider that has quorum, hears us and is undecided. It may begin
 * to count our lease at any moment, and the heartbeat that says so may be lost. We would then form
 * a quorum while we back another.
 */
bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now,
	struct cn_node_set *ret_holders)
{
	bool permits = true;

	cn_assert(cn_node_set_has(proposal, d->me));
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;
		bool member = d->node[i].member || cn_lease_is_left_behind(&d->node[i]);
		bool open = counts_on(d, d->me, i, member);
		bool may_claim = d->node[i].head.reports_quorum;

		if (open || lease->grant == CN_GRANT_OPEN) {
			cn_assert(d->node[i].head.incarnation != 0);
			lease->granted_until = d->node[i].heartbeat_at + d->silence_ns;
			lease->grant = open ? CN_GRANT_OPEN : CN_GRANT_CLOSED;
		}
		cn_node_set_put(ret_holders, i,
			counts_on(d, i, d->me, member || may_claim) && now < lease->granted_until);
		permits &= cn_node_set_has(proposal, i) || !cn_node_set_has(ret_holders, i) ||
			   !cn_detector_awaits(d, lease->granted_until, now);
	}
	return permits || may_ignore_leases(d, proposal);
}
