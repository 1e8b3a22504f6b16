/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * If the writers fill the links, a voter that returns can at best fetch as fast as they write, and
 * never arrives. The sequencer then halves its stream's rate, until that voter has caught up or has
 * shown that it cannot. A sequencer helps once for each join, so a slow voter sets no pace.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Periods in a row without a gain that begin the help, and that end it. */
#define PERIODS_BEFORE  2u
#define PERIODS_IN_VAIN 8u

uint64_t cn_direct_released(const struct cn_durable *d)
{
	const struct cn_direct_throttle *t = &d->direct.throttle;
	const uint64_t end = d->direct.sequencer.end;
	uint64_t allowed;

	if (t->budget == 0) {
		return end;
	}
	allowed = t->budget * cn_ns_min(d->now - t->since, CN_TIME_THROTTLE_PERIOD(d)) /
		  CN_TIME_THROTTLE_PERIOD(d);
	return CN_MIN(end, t->sent + (allowed & ~(uint64_t)7));
}

/** Judges the last period of one peer. @return whether it is being helped */
static bool needs_help(struct cn_durable *d, struct cn_durable_peer *p, bool links_are_full)
{
	struct cn_direct_return *r = &p->connection.returning;
	const uint64_t n_committed = d->history.commit - d->direct.throttle.commit;
	const uint64_t n_logged = p->record.logged - CN_MIN(p->record.logged, r->logged);
	const bool gains = n_logged > n_committed + n_committed / 8;

	r->logged = p->record.logged;
	if (p->record.logged >= d->direct.throttle.commit && p->record.epoch == d->election.epoch) {
		r->phase = CN_RETURN_OVER;
	} else if (r->phase == CN_RETURN_UNAIDED) {
		const bool could_gain = links_are_full && 4 * n_logged > n_committed &&
					cn_durable_is_voter(&d->history.voters, p->id);

		r->n_periods = could_gain && !gains ? r->n_periods + 1 : 0;
		if (r->n_periods == PERIODS_BEFORE) {
			*r = (struct cn_direct_return){
				.phase = CN_RETURN_HELPED, .logged = r->logged};
		}
	} else if (r->phase == CN_RETURN_HELPED) {
		r->n_periods = gains ? 0 : r->n_periods + 1;
		if (r->n_periods == PERIODS_IN_VAIN) {
			r->phase = CN_RETURN_OVER;
		} else if (n_logged > 8 * n_committed) {
			r->phase =
				CN_RETURN_UNAIDED; /* the links have more room than was measured */
		}
	}
	return r->phase == CN_RETURN_HELPED;
}

void cn_direct_throttle_tick(struct cn_durable *d)
{
	struct cn_direct_throttle *t = &d->direct.throttle;
	uint64_t sent = t->sent;
	bool helps = false;

	if (t->budget != 0) {
		cn_durable_wake(d, d->now + d->host.limits.ack_delay);
	}
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		const struct cn_durable_peer *p = &d->group.peers[i];

		/* A follower that is behind may have been restarted at the stream's end. */
		if (p->record.logged >= t->commit) {
			sent = CN_MAX(sent, p->connection.out[CN_STREAM_SEQUENCED].sent);
		}
	}
	if (sent < d->direct.sequencer.consumed) {
		t->backlogged += d->now - t->sampled_at;
	}
	t->sampled_at = d->now;
	if (d->now < t->since + CN_TIME_THROTTLE_PERIOD(d) || !cn_durable_serving(d)) {
		return;
	}
	for (uint32_t i = 0; i < d->group.n_peers && t->commit != 0; i++) {
		helps |= needs_help(
			d, &d->group.peers[i], t->backlogged > (d->now - t->since) / 4 * 3);
	}
	if (!helps || t->budget == 0) {
		t->budget = helps ? (sent - t->sent) / 2 : 0;
	}
	t->backlogged = 0;
	t->since = d->now;
	t->sent = sent;
	t->commit = d->history.commit;
}
