/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns a replica's comparisons of spans into the facts that barring.h decides on, and the
 * decision into the verdict that the replica reports.
 */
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

static bool has_found_different(const struct cn_spans_peer *finder, uint32_t id, uint32_t run)
{
	const struct cn_spans_finding *finding = cn_spans_finding_of(&finder->heard, id, run);

	return finding != NULL && finding->match == CN_SPANS_DIFFERENT;
}

/* The facts. */

/** The facts, and for each of their bits that voter's entry, or NULL. */
struct view {
	struct cn_barring_facts facts;
	const struct cn_spans_peer *peers[CN_VOTERS_MAX];
	uint32_t n;
};

/**
 * A peer that has restarted behind the entries that differ agrees with a faulty replica over later
 * ones. So once a replica is outvoted, only agreement over those very entries speaks for it.
 */
static bool agrees(const struct cn_durable_spans *s, const struct cn_spans_peer *p)
{
	return p->match == CN_SPANS_EQUAL &&
	       (s->outvoted != CN_OUTVOTED_NOW ||
		       (p->equal.lo <= s->outvoted_in.lo && p->equal.hi >= s->outvoted_in.hi));
}

/** Two peers conflict if either has found so: the other's report may be older, or its last. */
static void find_conflicts(struct view *v)
{
	for (uint32_t i = 0; i < v->n; i++) {
		for (uint32_t j = 0; j < v->n && v->peers[i] != NULL; j++) {
			const struct cn_spans_peer *other = v->peers[j];

			if (other != NULL &&
				has_found_different(v->peers[i], other->id, other->heard.run)) {
				v->facts.conflicts[i] |= 1u << j;
				v->facts.conflicts[j] |= 1u << i;
			}
		}
	}
}

static void gather(const struct cn_durable *d, struct view *ret)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);
	const struct cn_durable_spans *s = &d->spans;
	struct cn_barring_facts *f = &ret->facts;

	*ret = (struct view){.n = voters->n};
	f->voters = cn_durable_all_voters(voters);
	f->self = cn_durable_voter_bit(voters, d->log.state.replica);
	f->wrong_state = cn_durable_wrong_states(d);
	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		const uint32_t bit = cn_durable_voter_bit(voters, p->id);

		if (bit != 0) {
			ret->peers[__builtin_ctz(bit)] = p;
			f->outvoted |= p->is_outvoted ? bit : 0;
			f->differing |= p->match == CN_SPANS_DIFFERENT ? bit : 0;
			f->agreeing |= agrees(s, p) ? bit : 0;
		}
	}
	find_conflicts(ret);
}

/* The evidence. */

/** @return whether the peer's sum less the own one is known at this index; and then *ret */
static bool offset_at(const struct cn_spans_peer *p, uint64_t index, uint64_t *ret)
{
	if (p->has_offset && index >= p->equal.lo && index <= p->equal.hi) {
		*ret = p->offset;
		return true;
	}
	for (uint32_t i = 0; i < p->n_samples; i++) {
		if (p->samples[i].index == index) {
			*ret = p->samples[i].offset;
			return true;
		}
	}
	return false;
}

/** @return the peer's hash of a span less the own one; 0 also if that is not known */
static uint64_t deviation(const struct cn_spans_peer *p, struct cn_span span)
{
	uint64_t before, after;

	return offset_at(p, span.lo, &before) && offset_at(p, span.hi, &after) ? after - before : 0;
}

/**
 * The witnesses that have the leader's hash of a span, which this replica has not. Only their own
 * sums at both ends count. That two peers have found no difference between them is no evidence:
 * one of them may be loading, or they may have compared other entries.
 */
static uint32_t same_as(
	const struct view *v, const struct cn_spans_peer *leader, struct cn_span span)
{
	const uint64_t leaders = deviation(leader, span);
	uint32_t set = 0;

	for (uint32_t rest = v->facts.differing & cn_barring_witnesses(&v->facts);
		rest != 0 && leaders != 0; rest &= rest - 1) {
		const int i = __builtin_ctz(rest);

		if (deviation(v->peers[i], span) == leaders) {
			set |= 1u << i;
		}
	}
	return set;
}

/** Tries the spans between the indexes at which a peer's sum is known, and keeps the shortest. */
static void search_evidence(struct view *v, const struct cn_spans_peer *leader, struct cn_span *ret)
{
	uint64_t ends[CN_SPANS_SUMS_MAX + 2] = {leader->equal.lo, leader->equal.hi};
	const uint32_t n = 2 + leader->n_samples;

	for (uint32_t i = 2; i < n; i++) {
		ends[i] = leader->samples[i - 2].index;
	}
	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t j = 0; j < n; j++) {
			const struct cn_span span = {ends[i], ends[j]};
			uint32_t set;

			if (span.lo >= span.hi ||
				(v->facts.against != 0 && span.hi - span.lo >= ret->hi - ret->lo)) {
				continue;
			}
			set = same_as(v, leader, span);
			if (cn_barring_could_outvote(&v->facts, set)) {
				v->facts.against = set;
				*ret = span;
			}
		}
	}
}

/**
 * Sets `against` if a majority is seen to agree. Under load each peer reports its sums at other
 * indexes, so no span might ever have sums of them all. This replica then asks for the sums at the
 * end of the latest difference, which every differing peer's run has reached.
 *
 * @return the evidence, or else a span in which some witness differs, if one does
 */
static struct cn_span weigh(struct cn_durable_spans *s, struct view *v)
{
	const uint32_t differing = v->facts.differing & cn_barring_witnesses(&v->facts);
	const bool is_open =
		s->outvoted != CN_OUTVOTED_NOW && cn_barring_could_outvote(&v->facts, differing);
	struct cn_span latest = {0};
	struct cn_span evidence = {0};

	for (uint32_t rest = differing; rest != 0; rest &= rest - 1) {
		const struct cn_spans_peer *p = v->peers[__builtin_ctz(rest)];

		latest = p->difference.hi > latest.hi ? p->difference : latest;
		if (is_open) {
			search_evidence(v, p, &evidence);
		}
	}
	s->asks = is_open && v->facts.against == 0 ? latest.hi : 0;
	return v->facts.against != 0 ? evidence : latest;
}

/* The verdict. */

/** A comparison without a reply or a timer settles nothing once this replica has made one. */
static bool is_settled(const struct cn_durable_spans *s, uint32_t id)
{
	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		if (p->id == id) {
			return p->verdict == CN_REPLIES_OFF ||
			       (p->is_settled && (p->match >= CN_SPANS_EQUAL ||
							 p->equal.hi >= s->last_output));
		}
	}
	return false;
}

/**
 * Whether a start's first comparison is still to come. Until then the replica fires no timer, and
 * `coronet ok-to-stop` lets no other stop; otherwise a rolling upgrade with changed rules could go
 * on to the next node. An absent voter is waited for only if it could decide a difference. The
 * wait ends at `pending_until`, so that silent peers hold nothing back for good.
 */
static bool is_pending(const struct cn_durable *d, const struct cn_barring_facts *f)
{
	const struct cn_voters *voters = cn_durable_known_voters(d);

	/* A replica that is still loading will be compared, unless a full disk keeps it back. */
	if (d->spans.pending_until == 0) {
		return cn_durable_reason(d) != CORONET_REASON_DISK_FULL;
	}
	if (d->now >= d->spans.pending_until) {
		return false;
	}
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		if (p->has_service && cn_durable_is_voter(voters, p->id) &&
			!is_settled(&d->spans, p->id)) {
			return true;
		}
	}
	for (uint32_t i = 0; f->differing != 0 && i < voters->n; i++) {
		if (voters->ids[i] != d->log.state.replica &&
			!is_settled(&d->spans, voters->ids[i])) {
			return true;
		}
	}
	return d->spans.asks != 0;
}

static struct cn_logic_report verdict_on(enum cn_replies_verdict verdict, struct cn_span span)
{
	return (struct cn_logic_report){.verdict = verdict, .first = span.lo + 1, .last = span.hi};
}

/**
 * A difference is undecided once the peer has found it too, and has not found itself outvoted.
 * Otherwise the healthy replicas would raise an alarm for each faulty one.
 */
static struct cn_logic_report verdict_while_serving(
	const struct cn_durable *d, const struct view *v)
{
	const struct cn_durable_spans *s = &d->spans;
	const uint32_t credible = s->outvoted == CN_OUTVOTED_NEVER
					  ? v->facts.voters
					  : cn_barring_witnesses(&v->facts);

	if (s->outvoted == CN_OUTVOTED_NOW) {
		return verdict_on(CN_REPLIES_UNDECIDED, s->outvoted_in);
	}
	if (is_pending(d, &v->facts)) {
		return (struct cn_logic_report){.verdict = CN_REPLIES_PENDING};
	}
	for (uint32_t rest = v->facts.differing; rest != 0; rest &= rest - 1) {
		const struct cn_spans_peer *p = v->peers[__builtin_ctz(rest)];

		if (p->verdict != CN_REPLIES_DIFFER && p->verdict != CN_REPLIES_PENDING &&
			has_found_different(p, d->log.state.replica, s->run)) {
			return verdict_on(CN_REPLIES_UNDECIDED, p->difference);
		}
	}
	return (struct cn_logic_report){.verdict = (v->facts.agreeing & credible) != 0
							   ? CN_REPLIES_AGREE
							   : CN_REPLIES_UNCOMPARED};
}

void cn_spans_judge(struct cn_durable *d)
{
	struct cn_durable_spans *s = &d->spans;
	struct cn_span span;
	struct view v;

	gather(d, &v);
	span = weigh(s, &v);
	if (s->outvoted != CN_OUTVOTED_NOW) {
		s->outvoted_in = span;
	}
	s->outvoted = cn_barring_next(&v.facts, s->outvoted);
	s->verdict = cn_barring_by_replies(&v.facts, s->outvoted)
			     ? verdict_on(CN_REPLIES_DIFFER, s->outvoted_in)
			     : verdict_while_serving(d, &v);
}
