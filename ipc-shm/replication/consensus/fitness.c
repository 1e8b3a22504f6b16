/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns what is known against a replica into its doubts: the comparison of replies, the last
 * `coronet replica check`, and the state of its TLS. No doubt touches its log or its vote.
 */
#include "ipc-shm/replication/consensus/fitness.h"

#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_note_handshakes(
	struct cn_durable *d, enum cn_handshakes which, uint64_t valid_until_s)
{
	d->fitness.handshakes = which;
	d->fitness.own.valid_until_s = valid_until_s;
}

/* Wrong states. */

uint32_t cn_durable_voter_bit(const struct cn_voters *voters, uint32_t id)
{
	for (uint32_t i = 0; i < voters->n; i++) {
		if (voters->ids[i] == id) {
			return 1u << i;
		}
	}
	return 0;
}

uint32_t cn_durable_all_voters(const struct cn_voters *voters)
{
	return (uint32_t)(((uint64_t)1 << voters->n) - 1);
}

uint32_t cn_durable_wrong_states(const struct cn_durable *d)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);
	const struct cn_durable_digests *checks = &d->digests;
	uint32_t set = 0;

	for (uint32_t i = 0; i < checks->n_verdicts; i++) {
		if (checks->verdicts[i].difference == CN_DIFFERENCE_ODD) {
			set |= cn_durable_voter_bit(voters, checks->verdicts[i].id);
		}
	}
	for (uint32_t i = 0; i < d->reports.n; i++) {
		if (d->reports.of[i].doubts & CN_DOUBT_REPLACING) {
			set |= cn_durable_voter_bit(voters, d->reports.of[i].id);
		}
	}
	return set;
}

/** @return whether the replica with this id is barred, given that its state is wrong */
static bool wrong_state_bars(const struct cn_durable *d, uint32_t id)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);

	return cn_barring_by_state(cn_durable_all_voters(voters),
		cn_durable_wrong_states(d) | cn_durable_voter_bit(voters, id));
}

static bool has_failed_check(const struct cn_durable *d, uint32_t id)
{
	const struct cn_durable_digests *all = &d->digests;

	for (uint32_t i = 0; i < all->n_verdicts; i++) {
		if (all->verdicts[i].id == id) {
			return all->verdicts[i].difference == CN_DIFFERENCE_ODD;
		}
	}
	return false;
}

static uint32_t doubts_of_check(const struct cn_durable *d, uint32_t id)
{
	return has_failed_check(d, id) && wrong_state_bars(d, id) ? CN_DOUBT_DIFFERS : 0;
}

/*
 * Findings that bar nobody.
 *
 * If more than half of the voters have a finding, they serve, but the findings still hold. Beside
 * a voter without one, such a replica gives its state to nobody, fires no timer, and replaces its
 * stored state at a start. Otherwise the wrong state could become the majority's. Only a voter
 * that works counts, so nothing waits for one that is loading or hangs.
 */

static bool has_own_finding(const struct cn_durable *d)
{
	return d->spans.outvoted == CN_OUTVOTED_NOW || has_failed_check(d, d->log.state.replica);
}

static bool peer_has_finding(const struct cn_durable *d, const struct cn_durable_peer *p)
{
	const struct cn_durable_report *r = cn_durable_report_of(d, p);

	return (r != NULL && (r->doubts & (CN_DOUBT_OUTVOTED | CN_DOUBT_REPLACING))) ||
	       has_failed_check(d, p->id);
}

static bool is_copy(const struct cn_durable_report *r)
{
	return r->is_copy;
}

/** A peer that is slow, or has yet to enter this epoch, can still give its state. */
static bool has_state(const struct cn_durable_report *r)
{
	return r->reason == CORONET_REASON_NONE || r->reason == CORONET_REASON_ELECTION ||
	       r->reason == CORONET_REASON_NO_MAJORITY;
}

static bool has_sound_peer(
	const struct cn_durable *d, bool (*works)(const struct cn_durable_report *r))
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		const struct cn_durable_report *r = cn_durable_report_of(d, p);

		if (r != NULL && r->heard_at + CN_REPLICA_REPORT_STALE > d->reports.echo_at &&
			works(r) && !peer_has_finding(d, p)) {
			return true;
		}
	}
	return false;
}

bool cn_durable_may_take_state(const struct cn_durable *d, const struct cn_durable_peer *p)
{
	return cn_durable_peer_is_fit(d, p, CN_DUTY_SERVE) &&
	       !(peer_has_finding(d, p) && has_sound_peer(d, has_state));
}

/* The own doubts. */

static void update_doubts(struct cn_durable *d)
{
	struct cn_durable_fitness *f = &d->fitness;
	const uint32_t doubts =
		cn_doubts_of_replies(d->spans.verdict.verdict) |
		doubts_of_check(d, d->log.state.replica) |
		(has_own_finding(d) && has_sound_peer(d, is_copy) ? CN_DOUBT_UNCOMPARED : 0) |
		(d->spans.outvoted != CN_OUTVOTED_NEVER ? CN_DOUBT_OUTVOTED : 0) |
		(d->apply.phase == CN_STATE_SUSPECT ? CN_DOUBT_REPLACING : 0) |
		(f->handshakes != CN_HANDSHAKES_ALL ? CN_DOUBT_HANDSHAKE : 0);

	if (doubts != f->own.doubts) {
		f->own.doubts = doubts;
		cn_durable_wake(d, d->now);
	}
}

/**
 * The operator vouches for the state, and the replica begins a new run. With the old one, the same
 * sums would outvote it again at once. A difference in later entries still does.
 */
void cn_durable_on_trust(struct cn_durable *d, const struct cn_durable_request *request)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].id == request->id) {
			d->group.peers[i].trust_nonce = request->nonce;
		}
	}
	if (request->id != d->log.state.replica) {
		return;
	}
	cn_durable_note_equal(d, request->id);
	if (cn_version_request_renew(&d->fitness.trust, request->nonce)) {
		cn_spans_end_run(d);
		d->spans.outvoted = CN_OUTVOTED_NEVER;
		d->log.state.differs = 0;
	}
}

/**
 * The peers forget that a replica differs only when that replica answers the request to trust it.
 * Otherwise a command that fails, because the replica is stopped, would still let it serve a wrong
 * state at its next start.
 */
void cn_durable_on_trust_reply(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_peer *p = cn_durable_peer(d, m->header.incarnation);

	if (p != NULL && p->trust_nonce != 0 && p->trust_nonce == m->upgrade_reply.nonce) {
		p->trust_nonce = 0;
		cn_durable_note_equal(d, p->id);
	}
}

/** The reply waits for the disk, so that a restart does not bring the finding back. */
static void answer_trust(struct cn_durable *d)
{
	struct cn_version_request *request = &d->fitness.trust;

	if (cn_version_request_is_open(d, request) && d->log.stored.differs == 0) {
		request->outcome = CN_UPGRADE_DONE;
		request->reply_is_due = true;
	}
	if (request->reply_is_due) {
		cn_version_request_reply(d, request,
			(struct cn_upgrade_reply){
				.outcome = request->outcome, .id = d->log.state.replica});
	}
}

void cn_durable_fitness_tick(struct cn_durable *d)
{
	update_doubts(d);
	if (CN_UNLIKELY(d->fitness.trust.nonce != 0)) {
		answer_trust(d);
	}
}

/* What outlasts a restart. */

void cn_durable_fitness_start(struct cn_durable *d)
{
	if ((d->log.state.differs & CN_DIFFERS_REPLIES) && cn_spans_are_compared(d)) {
		d->spans.outvoted = CN_OUTVOTED_EARLIER;
	}
	if (d->apply.skip_to != 0 && cn_durable_must_replace_state(d)) {
		d->apply.phase = CN_STATE_SUSPECT;
	}
}

/**
 * Whether the state that a start would begin with differs. A start compares only what it replays,
 * so a snapshot would hide the difference, and the replica would serve a wrong state. Replies that
 * differ in this run say nothing against a snapshot from before it, but a check does not show since
 * when a state has differed.
 */
static bool stored_state_differs(const struct cn_durable *d)
{
	const uint64_t snapshot = d->log.snapshot.point.index;
	const bool is_known = (d->log.state.differs & CN_DIFFERS_STATE) != 0;

	if (d->apply.phase != CN_STATE_WHOLE || d->apply.point.index < snapshot) {
		return is_known;
	}
	if (CN_LIKELY(!has_own_finding(d))) {
		return false;
	}
	return is_known || d->config.own_state || snapshot > d->spans.from ||
	       d->snapshot.file != CN_FILE_NONE ||
	       (snapshot != 0 && has_failed_check(d, d->log.state.replica));
}

uint64_t cn_durable_differences(const struct cn_durable *d)
{
	return (stored_state_differs(d) ? CN_DIFFERS_STATE : 0) |
	       (d->spans.outvoted != CN_OUTVOTED_NEVER ? CN_DIFFERS_REPLIES : 0);
}

/**
 * Only an epoch shows which voters work, so the replica waits for one. A sole voter has nobody to
 * ask, and after a recovery it may need its state to begin an epoch at all.
 */
bool cn_durable_must_replace_state(const struct cn_durable *d)
{
	return (d->log.state.differs & CN_DIFFERS_STATE) && !d->fitness.has_peers_snapshot &&
	       !cn_durable_is_sole_voter(d) &&
	       (!cn_durable_in_epoch(d) || wrong_state_bars(d, d->log.state.replica) ||
		       has_sound_peer(d, has_state));
}

/* The peers. */

bool cn_durable_peer_is_fit(
	const struct cn_durable *d, const struct cn_durable_peer *p, enum cn_replica_duty duty)
{
	const struct cn_durable_report *r = cn_durable_report_of(d, p);

	return cn_is_fit((r != NULL ? r->doubts : 0) | doubts_of_check(d, p->id), duty);
}

bool cn_durable_is_known_unfit(const struct cn_durable *d, uint32_t id)
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (p->id == id && !cn_durable_peer_is_fit(d, p, CN_DUTY_SERVE)) {
			return true;
		}
	}
	return false;
}

const struct cn_durable_peer *cn_durable_fit_peer(
	const struct cn_durable *d, enum cn_replica_duty duty, uint64_t except)
{
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		const struct cn_durable_report *r = cn_durable_report_of(d, p);

		if (p->incarnation != except && r != NULL && r->is_copy &&
			cn_durable_record_of(d, p->id) == &p->record &&
			cn_durable_keeps_up(d, p->record.logged) &&
			cn_durable_peer_is_fit(d, p, duty)) {
			return p;
		}
	}
	return NULL;
}

bool cn_durable_attracts_clients(const struct cn_durable *d)
{
	/* The clients that still get through must keep a replica, if all have the same fault. */
	return cn_durable_is_fit(d, CN_DUTY_ADMIT) ||
	       (cn_durable_is_fit(d, CN_DUTY_SERVE) &&
		       d->fitness.handshakes == CN_HANDSHAKES_SOME &&
		       cn_durable_fit_peer(d, CN_DUTY_ADMIT, 0) == NULL);
}
