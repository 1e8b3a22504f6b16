/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Raises the version of a service's logic, or lets identities begin. Either is the second entry of
 * an ordered epoch, which a PROPOSE_UPGRADE begins.
 *
 * The voters' answers carry their ranges, and the election waits for all of them. So each replica
 * decides alike, and by the programs that run at that moment.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "rings/base/ids.h"

/* The request. */

void cn_durable_on_upgrade_request(struct cn_durable *d, const struct cn_durable_request *request)
{
	if (cn_version_request_renew(&d->versions.upgrade, request->nonce)) {
		d->versions.target = request->id;
		d->versions.proposed_in = 0;
	}
}

static void finish(struct cn_durable *d, enum cn_upgrade_outcome outcome, uint32_t obstacle)
{
	d->versions.upgrade.outcome = outcome;
	d->versions.upgrade.reply_is_due = true;
	d->versions.obstacle = obstacle;
}

void cn_durable_want_identities(struct cn_durable *d)
{
	d->versions.wants_identities = true;
}

/* The proposal. */

/** @return the id of a voter whose answer the election might wait for in vain, or 0 */
static uint32_t absent_voter(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;
	const struct cn_durable_ids present = cn_durable_present(d);

	for (uint32_t i = 0; i < voters->n; i++) {
		if (cn_durable_record_of(d, voters->ids[i]) == NULL ||
			!cn_ids_has(present.ids, present.n, voters->ids[i])) {
			return voters->ids[i];
		}
	}
	return 0;
}

static bool lacks_identities(const struct cn_durable *d)
{
	return d->versions.wants_identities && !cn_sessions_upgraded(&d->service.sessions);
}

bool cn_durable_plan_upgrade(
	const struct cn_durable *d, bool begins_service, struct cn_upgrade_plan *ret)
{
	const struct cn_durable_versions *v = &d->versions;
	const uint32_t version = d->service.sessions.version;

	*ret = (struct cn_upgrade_plan){.after = cn_durable_in_epoch(d) ? d->election.epoch : 0,
		.from = version,
		.to = version,
		.flags = lacks_identities(d) ? CN_UPGRADE_IDENTITIES : 0};
	if (!begins_service && !cn_durable_epoch_is(d, v->proposed_in)) {
		return false;
	}
	if (begins_service) {
		const bool founds = d->config.max_version != 0 && d->apply.last_write == 0;

		ret->flags |= CN_UPGRADE_BEGINS | (founds ? CN_UPGRADE_HIGHEST : 0);
		return ret->flags != CN_UPGRADE_BEGINS;
	}
	if (v->upgrade.outcome == CN_UPGRADE_UNDER_WAY) {
		ret->nonce = v->upgrade.nonce;
		ret->to = CN_MAX(v->target, version);
		ret->flags |= v->target == 0 ? CN_UPGRADE_HIGHEST : 0;
	}
	return ret->nonce != 0 || ret->flags != 0;
}

/* The decision. It depends on the proposal and the answers alone. */

static bool needs_ranges(const struct cn_upgrade_plan *plan)
{
	return plan->to != plan->from || (plan->flags & CN_UPGRADE_HIGHEST);
}

/** The proposer knew the version only as of one epoch, and may have been away since. */
static bool is_timely(const struct cn_durable *d, const struct cn_log_point *base)
{
	return base->epoch == d->election.plan.after;
}

bool cn_durable_awaits_ranges(const struct cn_durable *d, const struct cn_durable_answer *winner)
{
	const struct cn_durable_election *e = &d->election;
	struct cn_durable_ids answered = {0};

	if (!needs_ranges(&e->plan) || !is_timely(d, &winner->last)) {
		return false;
	}
	for (const struct cn_durable_ballot *b = e->ballots; b < e->ballots + e->n_ballots; b++) {
		if (cn_durable_is_voter(&winner->voters, b->id)) {
			cn_durable_add_id(answered.ids, &answered.n, b->id);
		}
	}
	return answered.n < winner->voters.n;
}

/** @return the version to go to; or `from`, and in *ret_lacking the voter that prevents more */
static uint32_t judge_ranges(const struct cn_durable *d, const struct cn_voters *voters,
	const struct cn_durable_ballot **ret_lacking)
{
	const struct cn_durable_election *e = &d->election;
	const struct cn_durable_ballot *const end = e->ballots + e->n_ballots;
	const struct cn_durable_ballot *oldest = NULL;
	uint32_t highest = 0;
	uint32_t to = e->plan.to;

	for (const struct cn_durable_ballot *b = e->ballots; b < end; b++) {
		if (cn_durable_is_voter(voters, b->id)) {
			oldest = oldest == NULL || b->range.max < oldest->range.max ? b : oldest;
			highest = CN_MAX(highest, b->range.max);
		}
	}
	if (oldest == NULL) {
		return e->plan.from; /* only a malformed answer names such a set */
	}
	if (e->plan.flags & CN_UPGRADE_HIGHEST) {
		to = CN_MAX(oldest->range.max, e->plan.from);
	}
	for (const struct cn_durable_ballot *b = e->ballots; b < end; b++) {
		if (cn_durable_is_voter(voters, b->id) &&
			(to < b->range.min || to > b->range.max)) {
			*ret_lacking = e->plan.flags & CN_UPGRADE_HIGHEST ? oldest : b;
			return e->plan.from;
		}
	}
	/* An administrator who has forgotten one node must not be told that all is done. */
	*ret_lacking = e->plan.nonce != 0 && to == e->plan.from && highest > to ? oldest : NULL;
	return to;
}

bool cn_durable_decide_upgrade(struct cn_durable *d, const struct cn_log_point *base,
	const struct cn_voters *voters, struct cn_upgrade *ret)
{
	const struct cn_upgrade_plan *plan = &d->election.plan;
	struct cn_durable_versions *v = &d->versions;
	const struct cn_durable_ballot *lacking = NULL;

	if (!d->election.upgrades || !is_timely(d, base)) {
		return false;
	}
	*ret = (struct cn_upgrade){.previous = plan->from,
		.begins = (plan->flags & CN_UPGRADE_BEGINS) != 0,
		.version = needs_ranges(plan) ? judge_ranges(d, voters, &lacking) : plan->from};
	if (lacking != NULL && (plan->flags & CN_UPGRADE_BEGINS)) {
		v->conflict = (struct cn_version_conflict){
			.place = CN_VERSION_OF_FOUNDER, .version = lacking->range.max};
		cn_durable_fail(d, CORONET_REASON_VERSION, "");
	}
	if (plan->nonce == v->upgrade.nonce && v->upgrade.outcome == CN_UPGRADE_UNDER_WAY) {
		if (lacking != NULL) {
			v->range = lacking->range;
			finish(d, CN_UPGRADE_LACKING, lacking->id);
		} else if (ret->version == 0) {
			finish(d, CN_UPGRADE_DONE, 0);
		} else {
			v->target = ret->version;
		}
	}
	return ret->version != ret->previous || (plan->flags & CN_UPGRADE_IDENTITIES);
}

bool cn_durable_begins_service(const struct cn_durable *d, const struct cn_log_point *base)
{
	return d->election.begins_service && (!d->election.upgrades || is_timely(d, base));
}

/* The tick. */

static void call_election(struct cn_durable *d)
{
	if (d->versions.proposed_in != d->election.epoch) {
		d->versions.proposed_in = d->election.epoch;
		cn_durable_call_election(d, CN_ELECT_OTHER);
	}
}

/** A voter's record can come a little later than the majority's, so its absence is not final. */
static uint32_t pursue(struct cn_durable *d)
{
	const struct cn_durable_versions *v = &d->versions;

	if (v->target != 0 && d->service.sessions.version >= v->target) {
		finish(d, CN_UPGRADE_DONE, 0);
	} else if (!cn_sessions_begun(&d->service.sessions)) {
		finish(d, CN_UPGRADE_NO_SESSIONS, 0);
	} else if (absent_voter(d) != 0) {
		return absent_voter(d);
	} else {
		call_election(d);
	}
	return 0;
}

void cn_durable_upgrade_tick(struct cn_durable *d)
{
	struct cn_durable_versions *v = &d->versions;
	uint32_t absent = 0;

	if (cn_version_request_is_open(d, &v->upgrade)) {
		absent = cn_durable_has_opening(d) ? pursue(d) : 0;
	} else if (lacks_identities(d) && cn_durable_has_opening(d) &&
		   cn_sessions_begun(&d->service.sessions) && absent_voter(d) == 0) {
		call_election(d);
	}
	if (v->upgrade.reply_is_due) {
		cn_version_request_reply(d, &v->upgrade,
			(struct cn_upgrade_reply){
				.outcome = absent != 0 ? CN_UPGRADE_ABSENT : v->upgrade.outcome,
				.id = absent != 0 ? absent : v->obstacle,
				.range = v->range,
				.version = d->service.sessions.version});
	}
}
