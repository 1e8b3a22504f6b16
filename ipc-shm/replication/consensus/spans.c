/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps, reports and compares the sums of spans.h. Two runs begin at different entries, so their
 * sums differ by an offset. They agree for as long as that offset stays the same.
 */
#include "ipc-shm/replication/consensus/spans.h"

#include "ipc-shm/replication/consensus/parts.h"

bool cn_spans_are_compared(const struct cn_durable *d)
{
	return d->config.service && !d->config.no_reply_comparison;
}

/* The own sums. */

void cn_spans_end_run(struct cn_durable *d)
{
	struct cn_durable_spans *s = &d->spans;

	if (!cn_spans_are_compared(d)) {
		return;
	}
	s->run = 0;
	s->pending_until = 0;
	s->asks = 0;
	s->outvoted = s->outvoted == CN_OUTVOTED_NOW ? CN_OUTVOTED_EARLIER : s->outvoted;
	s->verdict = (struct cn_logic_report){.verdict = CN_REPLIES_PENDING};
	s->is_due = true;
	s->n_changes++;
	for (struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		*p = (struct cn_spans_peer){.id = p->id,
			.heard = p->heard,
			.verdict = p->verdict,
			.is_outvoted = p->is_outvoted};
	}
}

static void begin_run(struct cn_durable *d, uint64_t from)
{
	struct cn_durable_spans *s = &d->spans;

	cn_spans_end_run(d);
	/* Incarnations are random, so this differs from the earlier runs of this id. */
	s->run = (uint32_t)(d->host.incarnation * 1000003 + s->n_changes) << 1 | 1;
	s->from = s->last = from;
	s->sum = s->last_output = 0;
}

void cn_spans_add(struct cn_durable *d, uint64_t index, uint64_t hash)
{
	struct cn_durable_spans *s = &d->spans;

	if (CN_UNLIKELY(s->run == 0 || index != s->last + 1)) {
		begin_run(d, index - 1);
	}
	s->last = index;
	s->sum += hash;
	s->last_output = hash != 0 ? index : s->last_output;
	s->recent[index % CN_SPANS_RECENT] = s->sum;
	if (index % CN_SPAN_LEN == 0) {
		s->spans[index / CN_SPAN_LEN % CN_SPANS_KEPT] = s->sum;
	}
}

/** @return whether the sum at this index is known; and then *ret */
static bool sum_at(const struct cn_durable_spans *s, uint64_t index, uint64_t *ret)
{
	if (index < s->from || index > s->last) {
		return false;
	}
	if (index == s->from) {
		*ret = 0;
	} else if (s->last - index < CN_SPANS_RECENT) {
		*ret = s->recent[index % CN_SPANS_RECENT];
	} else if (index % CN_SPAN_LEN == 0 && (s->last - index) / CN_SPAN_LEN < CN_SPANS_KEPT) {
		*ret = s->spans[index / CN_SPAN_LEN % CN_SPANS_KEPT];
	} else {
		return false;
	}
	return true;
}

/* The own report. */

/** Inserts the sum at this index in ascending order, if it is known, new and has room. */
static void offer(const struct cn_durable_spans *s, uint64_t index, struct cn_spans_report *r)
{
	uint32_t at = 0;
	uint64_t sum;

	while (at < r->n_sums && r->sums[at].index < index) {
		at++;
	}
	if (r->n_sums < CN_SPANS_SUMS_MAX && (at == r->n_sums || r->sums[at].index != index) &&
		sum_at(s, index, &sum)) {
		memmove(&r->sums[at + 1], &r->sums[at], (r->n_sums++ - at) * sizeof *r->sums);
		r->sums[at] = (struct cn_spans_sum){index, sum};
	}
}

/** Offers an index, and the next end of a span that both replicas will still have for a while. */
static void offer_start(const struct cn_durable_spans *s, uint64_t from, struct cn_spans_report *r)
{
	const uint64_t reach = (uint64_t)CN_SPAN_LEN * (CN_SPANS_KEPT - CN_SPANS_KEPT / 8);
	const uint64_t start = CN_MAX(CN_MIN(from, s->last), s->last - CN_MIN(s->last, reach));

	offer(s, from, r);
	offer(s, CN_ALIGN_UP(start, (uint64_t)CN_SPAN_LEN), r);
}

/** A report has room for one answer. The latest index serves all who ask: their spans grow. */
static void offer_answer(const struct cn_durable_spans *s, struct cn_spans_report *r)
{
	uint64_t index = 0;

	for (const struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		index = p->heard.asks <= s->last ? CN_MAX(index, p->heard.asks) : index;
	}
	if (index != 0) {
		offer_start(s, index, r);
	}
}

void cn_durable_report_logic(const struct cn_durable *d, struct cn_report_sections *ret)
{
	const struct cn_durable_spans *s = &d->spans;
	struct cn_spans_report *r = &ret->spans;

	ret->fitness = d->fitness.own;
	if (!d->config.service) {
		return;
	}
	ret->logic = s->verdict;
	if (!cn_spans_are_compared(d)) {
		ret->logic.verdict = CN_REPLIES_OFF;
	} else if (s->verdict.verdict == CN_REPLIES_UNKNOWN) {
		ret->logic.verdict = CN_REPLIES_PENDING; /* the first tick has yet to come */
	}
	ret->logic.version = d->service.sessions.version;
	ret->logic.min_version = d->config.min_version;
	ret->logic.max_version = d->config.max_version;
	*r = (struct cn_spans_report){
		.run = s->run, .from = s->from, .asks = s->asks, .n_peers = s->n_peers};
	for (uint32_t i = 0; i < s->n_peers; i++) {
		r->peers[i] = (struct cn_spans_finding){
			s->peers[i].id, s->peers[i].heard.run, s->peers[i].match};
	}
	/* With `no_sync`, only the states that are current in one epoch are of one history. */
	if (s->run == 0 || !cn_durable_current(d)) {
		return;
	}
	r->epoch = d->election.epoch;
	offer(s, s->last, r);
	offer(s, s->last - s->last % CN_SPAN_LEN, r);
	offer_start(s, s->from, r);
	offer_answer(s, r);
	for (uint32_t i = 0; i < s->n_peers; i++) {
		offer_start(s, s->peers[i].heard.from, r);
	}
}

/* The peers' reports. */

/** @return the entry for this id, made if need be in place of a non-voter's; or NULL */
static struct cn_spans_peer *peer_of(struct cn_durable *d, uint32_t id)
{
	struct cn_durable_spans *s = &d->spans;
	struct cn_spans_peer *spare = NULL;

	for (struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		if (p->id == id) {
			return p;
		}
		spare = cn_durable_is_voter(&d->history.voters, p->id) ? spare : p;
	}
	if (s->n_peers < CN_SPANS_PEERS_MAX) {
		spare = &s->peers[s->n_peers++];
	} else if (spare == NULL || !cn_durable_is_voter(&d->history.voters, id)) {
		return NULL;
	}
	*spare = (struct cn_spans_peer){.id = id};
	return spare;
}

void cn_spans_hear(struct cn_durable *d, const struct cn_replica_report *r)
{
	const struct cn_spans_report *spans = &r->sections.spans;
	struct cn_durable_spans *s = &d->spans;
	struct cn_spans_peer *p;

	if (!cn_spans_are_compared(d) || r->id == d->log.state.replica ||
		!cn_durable_same_group(r->commit.group, d->log.state.group) ||
		(p = peer_of(d, r->id)) == NULL) {
		return;
	}
	if (p->heard.run != spans->run) {
		*p = (struct cn_spans_peer){.id = p->id};
		s->n_changes++;
	}
	p->verdict = r->sections.logic.verdict;
	p->is_outvoted = (cn_doubts_of(&r->sections) & CN_DOUBT_OUTVOTED) != 0;
	s->n_changes += spans->asks != 0 && spans->asks != p->heard.asks;
	p->heard.asks = spans->asks;
	s->is_due = true;
	/* A replica that stays behind would otherwise never reach the sums that it holds. */
	if (p->sums_are_ours && p->heard.n_sums != 0 && cn_durable_epoch_is(d, p->heard.epoch)) {
		p->heard.n_peers = spans->n_peers;
		memcpy(p->heard.peers, spans->peers, sizeof spans->peers);
		return;
	}
	p->heard = *spans;
	p->sums_are_ours =
		s->run != 0 && cn_spans_finding_of(spans, d->log.state.replica, s->run) != NULL;
}

static void compare_sum(struct cn_spans_peer *p, const struct cn_spans_sum *theirs, uint64_t own)
{
	const uint64_t index = theirs->index;

	p->samples[p->n_samples++] = (struct cn_spans_sample){index, theirs->sum - own};
	if (p->match == CN_SPANS_DIFFERENT) {
		return;
	}
	if (!p->has_offset) {
		p->has_offset = true;
		p->offset = theirs->sum - own;
		p->own_sum = own;
		p->equal = (struct cn_span){index, index};
	} else if (theirs->sum - own != p->offset) {
		const uint64_t known = index < p->equal.lo ? p->equal.lo : p->equal.hi;

		p->match = CN_SPANS_DIFFERENT;
		p->difference = (struct cn_span){CN_MIN(index, known), CN_MAX(index, known)};
	} else if (index < p->equal.lo || index > p->equal.hi) {
		p->match = own != p->own_sum || p->match == CN_SPANS_EQUAL ? CN_SPANS_EQUAL
									   : CN_SPANS_SILENT;
		p->equal = (struct cn_span){CN_MIN(index, p->equal.lo), CN_MAX(index, p->equal.hi)};
	}
}

/** @return false if the sums have to wait */
static bool compare(struct cn_durable *d, struct cn_spans_peer *p)
{
	struct cn_durable_spans *s = &d->spans;
	const enum cn_spans_match before = p->match;
	const struct cn_spans_report *r = &p->heard;

	if (r->n_sums == 0 || r->epoch < d->election.epoch) {
		return true;
	}
	if (s->run == 0 || !cn_durable_current(d) || r->epoch != d->election.epoch ||
		r->sums[r->n_sums - 1].index > s->last) {
		return false;
	}
	p->n_samples = 0;
	for (uint32_t i = 0; i < r->n_sums; i++) {
		uint64_t own;

		if (sum_at(s, r->sums[i].index, &own)) {
			compare_sum(p, &r->sums[i], own);
		}
	}
	p->heard.n_sums = 0;
	p->is_settled |= p->sums_are_ours;
	s->n_changes += p->match != before;
	return true;
}

void cn_spans_tick(struct cn_durable *d)
{
	struct cn_durable_spans *s = &d->spans;
	const uint32_t before = s->verdict.verdict;
	const uint64_t asked = s->asks;

	if (!cn_spans_are_compared(d)) {
		return;
	}
	if (s->pending_until == 0 && cn_durable_current(d)) {
		/* In an idle service no entry follows a snapshot that has just been restored. */
		if (s->run == 0) {
			begin_run(d, cn_durable_held(d));
		}
		s->pending_until = d->now + CN_TIME_COMPARE_REPLIES(d);
	}
	if (!s->is_due && before != CN_REPLIES_UNKNOWN && before != CN_REPLIES_PENDING &&
		d->now >= s->pending_until) {
		return;
	}
	s->is_due = false;
	for (struct cn_spans_peer *p = s->peers; p < s->peers + s->n_peers; p++) {
		s->is_due |= !compare(d, p);
	}
	cn_spans_judge(d);
	s->n_changes += s->verdict.verdict != before || s->asks != asked;
	if (s->verdict.verdict == CN_REPLIES_PENDING) {
		(void)cn_durable_reached(d, s->pending_until);
	}
}
