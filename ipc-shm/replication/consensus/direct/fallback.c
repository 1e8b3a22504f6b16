/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Falls back to ordered epochs on a network that carries the ring, but not a stream.
 *
 * A peer whose reports keep arriving through the ring runs and is reachable. If a stream to that
 * peer stands still all the while, this replica stops offering datagrams for a time. The group then
 * acts as it does beside a replica that has none, so replicas of every release follow.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Reports that must arrive during one stall. Two may just enclose a pause of either process. */
#define STALLED_REPORTS 3u
/** A fallback that recurs lasts so many times longer, since each failed retry costs a stall. */
#define DURATION_FACTOR 4u

static void fall_back(struct cn_durable *d, uint32_t node, cn_ns now)
{
	struct cn_direct_fallback *f = &d->direct.fallback;
	const bool recurs = f->duration != 0 && now < f->until + CN_TIME_FALLBACK_MAX(d);

	cn_assert(f->node == 0 && node != 0);
	f->duration = recurs ? cn_ns_min(f->duration * DURATION_FACTOR, CN_TIME_FALLBACK_MAX(d))
			     : CN_TIME_FALLBACK_MIN(d);
	f->until = now + f->duration;
	f->node = node;
	d->counters.fallbacks++;
	cn_durable_call_election(d, CN_ELECT_MODE);
}

/** Counts a report against a stream. @return whether the stream has stalled for long enough */
static bool count_report(const struct cn_durable *d, struct cn_stream_stall *stall, cn_ns now)
{
	/* Reports that have queued up arrive together, and count as one. */
	if (stall->retried && now >= stall->reported_at + CN_TIME_STALL_REPORT(d)) {
		stall->retried = false;
		stall->reported_at = now;
		stall->n_reports++;
	}
	return stall->n_reports >= STALLED_REPORTS;
}

void cn_direct_on_report(struct cn_durable *d, struct coronet_member sender)
{
	const cn_ns now = d->host.clock(d->host.env);

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		struct cn_durable_peer *p = &d->group.peers[i];

		if (!cn_durable_same_member(p->member, sender)) {
			continue;
		}
		for (enum cn_direct_stream stream = 0; stream < CN_N_STREAMS; stream++) {
			struct cn_stream_stall *stall = &p->connection.out[stream].stall;

			if (d->election.mode != CN_MODE_DIRECT || !cn_durable_offers_datagrams(d)) {
				*stall = (struct cn_stream_stall){0};
			} else if (count_report(d, stall, now)) {
				fall_back(d, sender.node, now);
			}
		}
	}
}

void cn_direct_fallback_tick(struct cn_durable *d)
{
	struct cn_direct_fallback *f = &d->direct.fallback;

	if (f->node != 0 && cn_durable_reached(d, f->until)) {
		f->node = 0;
		cn_durable_call_election(d, CN_ELECT_MODE); /* the proposal tells the peers */
	}
}
