/* SPDX-License-Identifier: BSD-3-Clause */
/* What a replica concludes from its own comparisons of spans, and from those of its peers. */
#include "ipc-shm/replication/consensus/parts.h"

const struct cn_spans_finding *cn_spans_finding_of(
	const struct cn_spans_report *report, uint32_t id, uint32_t run)
{
	for (uint32_t i = 0; i < report->n_peers; i++) {
		if (report->peers[i].id == id && report->peers[i].run == run) {
			return &report->peers[i];
		}
	}
	return NULL;
}

static uint32_t match_by(const struct cn_spans_peer *judge, uint32_t id, uint32_t run)
{
	const struct cn_spans_finding *finding = cn_spans_finding_of(&judge->heard, id, run);

	return finding != NULL ? finding->match : CN_SPANS_UNMATCHED;
}

/** One of the two findings may be outdated, and stays so if its replica has stopped. */
static uint32_t match_between(const struct cn_spans_peer *a, const struct cn_spans_peer *b)
{
	return CN_MAX(match_by(a, b->id, b->heard.run), match_by(b, a->id, a->heard.run));
}

static bool agree(const struct cn_spans_peer *a, const struct cn_spans_peer *b)
{
	const uint32_t match = match_between(a, b);

	return a == b || match == CN_SPANS_SILENT || match == CN_SPANS_EQUAL ||
	       CN_MUTANT(spans_majority_need_not_agree);
}

/** @return whether a majority differs from this replica, and agrees with that peer */
static bool leads_majority(const struct cn_durable *d, const struct cn_spans_peer *leader)
{
	const struct cn_durable_spans *s = &d->spans;
	uint32_t n = 0;

	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		n += p->match == CN_SPANS_DIFFERENT &&
		     cn_durable_is_voter(&d->history.voters, p->id) && agree(leader, p);
	}
	return 2 * n > d->history.voters.n;
}

/** @return whether the other voters could be a majority that agrees, or only one of them is left */
static bool others_uphold_verdict(const struct cn_durable *d)
{
	const struct cn_spans_peer *const end = d->spans.peers + d->spans.n_peers;
	const struct cn_voters *voters = &d->history.voters;

	for (const struct cn_spans_peer *a = d->spans.peers; a < end; a++) {
		uint32_t n = voters->n - cn_durable_is_voter(voters, d->log.state.replica);

		for (const struct cn_spans_peer *b = d->spans.peers; b < end; b++) {
			n -= cn_durable_is_voter(voters, b->id) &&
			     match_between(a, b) == CN_SPANS_DIFFERENT;
		}
		if (cn_durable_is_voter(voters, a->id) && (2 * n > voters->n || voters->n == 2)) {
			return true;
		}
	}
	return false;
}

/** Two replicas that were outvoted with the same rules have the same replies. */
static bool speaks_for_it(const struct cn_durable *d, const struct cn_spans_peer *p)
{
	return p->match == CN_SPANS_EQUAL && cn_durable_is_voter(&d->history.voters, p->id) &&
	       (p->may_acquit || !(d->log.state.differs & CN_DIFFERS_REPLIES) ||
		       CN_MUTANT(fitness_outvoted_acquits));
}

/** @return whether a majority has outvoted an earlier run, and no voter speaks for this one */
static bool is_suspect(const struct cn_durable *d)
{
	const struct cn_durable_spans *s = &d->spans;

	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		if (speaks_for_it(d, p)) {
			return false;
		}
	}
	return (d->log.state.differs & CN_DIFFERS_REPLIES) && others_uphold_verdict(d) &&
	       !CN_MUTANT(fitness_own_restart_acquits);
}

/** A comparison without a reply or a timer settles nothing once this replica has made one. */
static bool is_settled(const struct cn_durable_spans *s, uint32_t id)
{
	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		if (p->id == id) {
			return p->is_settled &&
			       (p->match >= CN_SPANS_EQUAL || p->hi >= s->last_output);
		}
	}
	return false;
}

/** @return whether a peer differs, and a voter that might settle the matter has yet to be heard */
static bool difference_awaits_voter(const struct cn_durable *d)
{
	const struct cn_durable_spans *s = &d->spans;
	const struct cn_voters *voters = &d->history.voters;
	bool differs = false;

	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		differs |= p->match == CN_SPANS_DIFFERENT;
	}
	for (uint32_t i = 0; differs && i < voters->n; i++) {
		if (voters->ids[i] != d->log.state.replica && !is_settled(s, voters->ids[i])) {
			return true;
		}
	}
	return false;
}

/** Without this, a script could stop the next node between a start and the first comparison. */
static bool is_pending(const struct cn_durable *d)
{
	if (CN_MUTANT(spans_never_pending)) {
		return false;
	}
	/* A replica that is still loading will be compared, unless a full disk keeps it back. */
	if (d->spans.pending_until == 0) {
		return cn_durable_reason(d) != CORONET_REASON_DISK_FULL;
	}
	if (d->now >= d->spans.pending_until) {
		return false;
	}
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (p->has_upgrades && p->has_service &&
			cn_durable_is_voter(&d->history.voters, p->id) &&
			!is_settled(&d->spans, p->id)) {
			return true;
		}
	}
	return difference_awaits_voter(d);
}

struct cn_logic_report cn_spans_judge(const struct cn_durable *d)
{
	const struct cn_durable_spans *s = &d->spans;
	struct cn_logic_report ret = {.verdict = CN_REPLIES_UNCOMPARED};

	/* A peer that restarts behind a snapshot has no sums that show the difference again. */
	if (s->verdict.verdict == CN_REPLIES_DIFFER && others_uphold_verdict(d) &&
		!CN_MUTANT(fitness_restart_acquits)) {
		return s->verdict;
	}
	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		if (!cn_durable_is_voter(&d->history.voters, p->id)) {
			continue;
		}
		if (p->match == CN_SPANS_DIFFERENT &&
			(leads_majority(d, p) ||
				(p->verdict != CN_REPLIES_DIFFER && is_suspect(d)))) {
			return (struct cn_logic_report){
				.verdict = CN_REPLIES_DIFFER, .first = p->lo + 1, .last = p->hi};
		}
		/* The peer may yet find that it is the one that differs. */
		if (p->match == CN_SPANS_DIFFERENT && p->verdict != CN_REPLIES_DIFFER &&
			p->verdict != CN_REPLIES_PENDING &&
			match_by(p, d->log.state.replica, s->run) == CN_SPANS_DIFFERENT) {
			ret = (struct cn_logic_report){
				.verdict = CN_REPLIES_UNDECIDED, .first = p->lo + 1, .last = p->hi};
		} else if (speaks_for_it(d, p) && ret.verdict == CN_REPLIES_UNCOMPARED) {
			ret.verdict = CN_REPLIES_AGREE;
		}
	}
	return is_pending(d) ? (struct cn_logic_report){.verdict = CN_REPLIES_PENDING} : ret;
}
