/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Both ends of a lease; see lease.h. A heartbeat says only that its sender has heard us within an
 * interval and a tick, so the holder's lease can outlast the grantor's by one interval.
 */
#include "dataplane/detector/lease.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/foresee.h"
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

void cn_lease_renew(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_lease *lease = &d->node[idx].lease;
	/* A heartbeat that has waited in the receive queue shows nothing of the time since. */
	cn_ns heard_at = cn_ns_min(now, d->sent_at + d->conf.interval_ns + cn_detector_tick(d));

	if (d->resigned || !cn_detector_says(d, idx, d->me, CN_PATH_HEARD) ||
		(cn_detector_says(d, idx, d->me, CN_PATH_OVERDUE) && !CN_MUTANT(overdue_renews))) {
		return;
	}
	if (lease->held_until <= now) {
		cn_detector_schedule(d, CN_WORK_REFRESH);
	}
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
	cn_ns until = d->node[idx].lease.held_until;

	return now < until && until <= now + d->conf.silence_ns / 2;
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

/** Does a node still count on another? It does until it has agreed on a ring without that one, so
 * that nobody gives way to a ring that then fails to form. */
static bool counts_on(const struct cn_detector *d, uint32_t idx, uint32_t other)
{
	return cn_detector_says(d, idx, other, CN_PATH_CHOSEN) ||
	       (cn_detector_says(d, idx, other, CN_PATH_HEARD) &&
		       !cn_detector_announces(d, idx, CN_HEARTBEAT_AGREED));
}

/** An outsider neither grants nor holds a lease before it is chosen. */
static bool grants(const struct cn_detector *d, uint32_t grantor, uint32_t holder)
{
	return d->node[grantor].member && d->node[holder].member
		       ? counts_on(d, grantor, holder)
		       : cn_detector_says(d, grantor, holder, CN_PATH_CHOSEN);
}

static bool is_backed(const struct cn_detector *d, cn_ns now)
{
	struct cn_node_set backers = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&backers, i,
			i == d->me || (grants(d, i, d->me) && grants(d, d->me, i) &&
					      now < d->node[i].lease.held_until));
	}
	return cn_foresee_quorum(d, &backers) != CN_FORESEE_NO;
}

void cn_lease_judge(struct cn_detector *d, cn_ns now)
{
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
	cn_detector_announce(d, CN_HEARTBEAT_WITHDRAWN, d->standing == CN_STANDING_WITHDRAWN);
}

void cn_lease_void(struct cn_detector *d, uint32_t idx)
{
	d->node[idx].lease.granted = false;
	d->node[idx].lease.granted_until = 0;
}

bool cn_lease_permits(struct cn_detector *d, const struct cn_node_set *proposal, cn_ns now)
{
	bool permits = true;

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_lease *lease = &d->node[i].lease;

		if (lease->granted || grants(d, d->me, i)) {
			lease->granted_until = d->node[i].heartbeat_at + d->conf.silence_ns;
		}
		lease->granted = grants(d, d->me, i);
		if (!cn_node_set_has(proposal, i) && grants(d, i, d->me) &&
			cn_detector_awaits(d, lease->granted_until, now)) {
			permits = false;
		}
	}
	/* A node that goes alone to lose quorum harms nobody, and must not be late. */
	return permits || !leases_apply(d) || CN_MUTANT(lease_not_awaited) ||
	       (cn_node_set_count(proposal) == 1 &&
		       cn_foresee_quorum(d, proposal) == CN_FORESEE_NO);
}
