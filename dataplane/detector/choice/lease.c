/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Both ends of a lease; see lease.h. A heartbeat says only that its sender has heard us within an
 * interval and a tick, so the holder's lease can outlast the grantor's by one interval.
 */
#include "dataplane/detector/choice/lease.h"

#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/detector_state.h"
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

/** A heartbeat may have crossed the waiver on its way, and then waited in the receive queue. So it
 * counts only after one of ours that left a tick later, when that queue had been read. */
static bool ends_waiver(const struct cn_detector *d, uint32_t idx)
{
	return cn_detector_announces(d, idx, CN_HEARTBEAT_AGREED) &&
	       cn_detector_says(d, idx, d->me, CN_PATH_CHOSEN) &&
	       (d->sent_at >= d->node[idx].lease.waived_at + cn_detector_tick(d) ||
		       CN_MUTANT(waiver_crossed));
}

void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_lease *lease = &d->node[idx].lease;
	/* A heartbeat that has waited in the receive queue shows nothing of the time since. */
	cn_ns heard_at = cn_ns_min(now, d->sent_at + d->conf.interval_ns + cn_detector_tick(d));

	if (d->resigned || !cn_detector_says(d, idx, d->me, CN_PATH_HEARD) ||
		(cn_detector_says(d, idx, d->me, CN_PATH_OVERDUE) && !CN_MUTANT(overdue_renews))) {
		return;
	}
	if (lease->held_until <= now || lease->waived) {
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
	lease->waived &= !ends_waiver(d, idx);
	if (heard_at + d->conf.silence_ns - cn_detector_tick(d) > lease->held_until) {
		lease->held_until = heard_at + d->conf.silence_ns - cn_detector_tick(d);
		lease->extended = false;
	}
}

void cn_lease_resume(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		if (lease->held_until > d->awake_at && lease->held_until < now + grace(d) &&
			(!lease->extended || CN_MUTANT(pauses_add_up))) {
			lease->held_until = now + (CN_MUTANT(pauses_add_up) ? 4 : 1) * grace(d);
			lease->extended = true;
		}
	}
}

cn_ns cn_detector_stay(const struct cn_detector *d)
{
	struct cn_node_set others = cn_detector_members(d);

	cn_node_set_put(&others, d->me, false);
	if (!d->rule.quorate || !leases_apply(d) || CN_MUTANT(needed_node_leaves) ||
		cn_foresee_quorum(d, &others) == CN_FORESEE_YES) {
		return 0;
	}
	return 2 * d->conf.silence_ns; /* to notice a silence, and for the leases to end */
}

void cn_detector_resign(struct cn_detector *d, cn_ns now)
{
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
		return unbacked && node->member && idx != d->me && !CN_MUTANT(newcomer_unleased);
	}
	return node->lease.held_until <= now + d->conf.silence_ns / 2 ||
	       (unbacked && node->lease.waived);
}

/* One expired lease is no reason to suspect a node: that takes silence, or a quorum at stake. */
void cn_lease_expire(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set leased = {0};
	bool at_stake;

	d->renew_at = CN_NEVER;
	for (uint32_t i = 0; i < d->n; i++) {
		cn_ns until = d->node[i].lease.held_until;
		bool valid = cn_detector_awaits(d, until, now);

		cn_node_set_put(&leased, i, i == d->me || (valid && d->node[i].member));
		if (valid) {
			d->renew_at = cn_ns_min(
				d->renew_at, until - cn_ns_min(until, d->conf.silence_ns / 2));
		}
	}
	at_stake = leases_apply(d) && cn_foresee_quorum(d, &leased) == CN_FORESEE_NO;
	for (uint32_t i = 0; i < d->n; i++) {
		cn_ns until = d->node[i].lease.held_until;

		cn_detector_say(d, i, CN_PATH_EXPIRED, at_stake && until != 0 && until <= now);
	}
}

/** Does a node still count on another? It does until it has decided on a ring without that one, so
 * that nobody gives way to a ring that then fails to form. */
static bool counts_on(const struct cn_detector *d, uint32_t idx, uint32_t other)
{
	return cn_detector_says(d, idx, other, CN_PATH_CHOSEN) ||
	       (cn_detector_says(d, idx, other, CN_PATH_HEARD) && !cn_detector_has_decided(d, idx));
}

/** An outsider neither grants nor holds a lease before it is accepted. */
static bool grants(const struct cn_detector *d, uint32_t grantor, uint32_t holder)
{
	return counts_on(d, grantor, holder) &&
	       ((d->node[grantor].member && d->node[holder].member) ||
		       cn_detector_says(d, grantor, holder, CN_PATH_ACCEPTED));
}

/** Has the node installed no ring since we left it out? It then takes us for a member. A
 * restarted daemon that has no ring yet does not. */
static bool is_left_behind(const struct cn_detector_node *node)
{
	return !node->member && node->left_seq != 0 && node->head.ring.seq <= node->left_seq &&
	       (node->head.ring.seq != 0 || CN_MUTANT(newcomer_unleased));
}

/** Like grants(), as the node with index `peer` may see it. */
static bool may_grant(const struct cn_detector *d, uint32_t peer, uint32_t grantor, uint32_t holder)
{
	return is_left_behind(&d->node[peer]) ? counts_on(d, grantor, holder)
					      : grants(d, grantor, holder);
}

/** Has a ring of ours had quorum without the node, which is still in an earlier one? It must then
 * lose its quorum, even if we would take it back at once, or have lost ours since. */
static bool is_outvoted(const struct cn_detector *d, const struct cn_detector_node *node)
{
	bool had_quorum =
		node->left_seq < d->node[d->me].head.quorum_seq && !CN_MUTANT(outvoted_renewed);

	return is_left_behind(node) && (d->rule.quorate || had_quorum);
}

bool cn_lease_is_renewed(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	const struct cn_detector_node *node = &d->node[idx];

	return now <= node->heartbeat_at + d->conf.interval_ns + cn_detector_tick(d) &&
	       !node->lease.revoked && !is_outvoted(d, node);
}

/** A grantor stops waiting when it hears that we do not count on it, and may never hear that we do
 * again. So its lease backs us only once it has agreed on a ring with us anew. */
static void update_waivers(struct cn_detector *d)
{
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].lease.waived |= d->node[i].member && !grants(d, d->me, i);
	}
}

void cn_lease_sending(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].lease.waived && !grants(d, d->me, i)) {
			d->node[i].lease.waived_at = now;
		}
	}
}

/** The votes suffice: another member may get the quorum, even if the ring ends before we do. */
static void note_quorum(struct cn_detector *d)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	struct cn_node_set members = cn_detector_members(d);

	if (d->rule.needed != 0 && cn_foresee_quorum(d, &members) == CN_FORESEE_YES) {
		head->quorum_seq = head->ring.seq;
	}
}

/** An outsider that has outvoted us still renews our lease: it cannot tell that we have quorum. */
static bool has_outvoted_us(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return !node->member && node->head.quorum_seq > d->node[d->me].head.ring.seq &&
	       !CN_MUTANT(outvoter_backs);
}

/** Nothing backs the quorum of an earlier ring once a ring without quorum is installed: another
 * change could keep votequorum from noticing that one. */
static bool is_backed(const struct cn_detector *d, cn_ns now)
{
	struct cn_node_set members = cn_detector_members(d);
	struct cn_node_set backers = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&backers, i,
			i == d->me || (grants(d, i, d->me) && grants(d, d->me, i) &&
					      !d->node[i].lease.waived &&
					      !has_outvoted_us(d, &d->node[i]) &&
					      now < d->node[i].lease.held_until));
	}
	return cn_foresee_quorum(d, &backers) != CN_FORESEE_NO &&
	       cn_foresee_quorum(d, &members) != CN_FORESEE_NO;
}

/** The nodes that we rely on for a quorum may have chosen a ring without us. Half of the grace
 * period is left for an outsider to make a better one, and stays accepted until that forms. */
static void waive_admission(struct cn_detector *d, cn_ns now)
{
	bool waives = (d->standing == CN_STANDING_UNBACKED &&
			      !cn_detector_awaits(d, d->unbacked_at + grace(d) / 2, now)) ||
		      (d->waives_admission && d->ring != CN_RING_CURRENT);

	if (waives != d->waives_admission) {
		d->waives_admission = waives;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

void cn_lease_judge(struct cn_detector *d, cn_ns now)
{
	note_quorum(d);
	update_waivers(d);
	if (!d->rule.quorate || !leases_apply(d) || is_backed(d, now) ||
		CN_MUTANT(never_withdraws)) {
		d->standing = CN_STANDING_BACKED;
	} else if (d->standing == CN_STANDING_BACKED) {
		d->standing = CN_STANDING_UNBACKED;
		d->unbacked_at = now;
	}
	if (d->standing == CN_STANDING_UNBACKED &&
		!cn_detector_awaits(d, d->unbacked_at + grace(d), now)) {
		d->standing = CN_STANDING_WITHDRAWN;
		d->stats.withdrawn++;
	}
	if (d->standing == CN_STANDING_UNBACKED) {
		d->renew_at = cn_ns_min(d->renew_at, now); /* for waived and missing leases */
	}
	waive_admission(d, now);
	cn_detector_announce(d, CN_HEARTBEAT_WITHDRAWN, d->standing == CN_STANDING_WITHDRAWN);
}

void cn_lease_ring(struct cn_detector *d, const struct cn_node_set *members)
{
	d->resigned = false;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		lease->revoked = false;
		if (d->node[i].member && !cn_node_set_has(members, i)) {
			d->node[i].left_seq = d->node[d->me].head.ring.seq;
			lease->waived = false;
		}
	}
}

/* The holder may not hear of it, and then withdraws a grace period after its lease has ended. */
static void revoke_failed(struct cn_detector *d, const struct cn_node_set *failed, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		if (lease->revoked != cn_node_set_has(failed, i)) {
			lease->revoked = !lease->revoked;
			if (lease->granted) {
				lease->granted_until = now + d->conf.silence_ns + grace(d);
			}
			lease->granted = false;
			cn_detector_schedule(d, CN_WORK_REFRESH);
		}
	}
}

void cn_detector_on_failed_list(
	struct cn_detector *d, uint32_t from, const uint32_t *nodes, uint32_t n, cn_ns now)
{
	uint32_t sender = cn_detector_index(d, from);
	struct cn_node_set failed = cn_detector_set_of(d, nodes, n);

	if (sender == d->n) {
		return;
	}
	cn_arrivals_on_join(d, sender);
	if (!leases_apply(d)) {
		return;
	}
	if (sender == d->me) {
		revoke_failed(d, &failed, now);
	} else if (cn_node_set_has(&failed, d->me)) {
		/* Spares the sender its wait. If the JOIN is stale, a renewal comes in time. */
		struct cn_lease *lease = &d->node[sender].lease;

		lease->held_until = cn_ns_min(lease->held_until, now + grace(d));
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
}

/** A node that goes alone to lose quorum harms nobody, and must not be late. */
static bool may_ignore_leases(const struct cn_detector *d, const struct cn_node_set *ring)
{
	return !leases_apply(d) || CN_MUTANT(lease_not_awaited) ||
	       (cn_node_set_count(ring) == 1 && cn_foresee_quorum(d, ring) == CN_FORESEE_NO);
}

struct cn_node_set cn_lease_holders(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set holders = {0};
	struct cn_node_set ring = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];
		bool has_left = node->head.ring.seq > d->node[d->me].head.ring.seq;

		cn_node_set_put(&ring, i, i == d->me || (node->chosen && !node->lease.revoked));
		cn_node_set_put(&holders, i,
			!has_left && (node->member || is_left_behind(node)) &&
				counts_on(d, i, d->me) &&
				(node->lease.granted ||
					cn_detector_awaits(d, node->lease.granted_until, now)));
	}
	return may_ignore_leases(d, &ring) ? (struct cn_node_set){0} : holders;
}

bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now)
{
	bool permits = true;

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;
		bool granted = may_grant(d, i, d->me, i) && !lease->revoked;

		if (lease->granted || granted) {
			lease->granted_until = d->node[i].heartbeat_at + d->conf.silence_ns;
		}
		lease->granted = granted;
		if (!cn_node_set_has(proposal, i) && may_grant(d, i, i, d->me) &&
			cn_detector_awaits(d, lease->granted_until, now)) {
			permits = false;
		}
	}
	return permits || may_ignore_leases(d, proposal);
}
