/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The retransmit timers of the parked token, and the pace of a hot ring's rounds.
 *
 * A member that sleeps may answer milliseconds late, so the timers of an ordinary ring follow the
 * lease. Every member of a hot ring polls. There the timers follow the measured round trip, as
 * TCP's do, and a loss costs round trips.
 *
 * @source RFC 6298, section 2
 */
#include "dataplane/totem/park_parts.h"

/** Shortest retransmit timeout of an ordinary ring, and the most times that a timeout doubles. */
#define RETRY_MIN   CN_US(50)
#define BACKOFF_MAX 16u
/** Round trips from one round of an idle hot ring to the next. */
#define TRIPS_PER_ROUND 4u

/** Short enough to repair a loss within two leases. */
static cn_ns ordinary_timeout(const struct cn_totem *t)
{
	return CN_MAX(CN_MAX(t->lease_ns / 2, 2 * t->park.rtt_ns), RETRY_MIN);
}

static cn_ns measured_timeout(const struct cn_totem *t)
{
	const struct cn_park_history *h = &t->park_history;

	return CN_MAX(h->rtt_mean_ns + 4 * h->rtt_deviation_ns, t->conf.hot_ns);
}

cn_ns cn_park_timeout(const struct cn_totem *t)
{
	return cn_instance_is_hot(t) ? measured_timeout(t) : ordinary_timeout(t);
}

cn_ns cn_totem_hot_timeout(const struct cn_totem *t)
{
	return t->ring != NULL && cn_instance_is_hot(t) ? measured_timeout(t) : 0;
}

/*
 * A member that has stalled once answers very late, and would spoil the estimate for many rounds.
 * So a sample counts for at most two timeouts. A path that has really become slower still raises
 * the timeout within a few rounds.
 */
void cn_park_measure(struct cn_totem *t, cn_ns rtt_ns)
{
	struct cn_park_history *h = &t->park_history;
	cn_ns sample = cn_ns_min(rtt_ns, 2 * measured_timeout(t));
	cn_ns error = sample > h->rtt_mean_ns ? sample - h->rtt_mean_ns : h->rtt_mean_ns - sample;

	t->park.rtt_ns = rtt_ns;
	h->rtt_deviation_ns = (3 * h->rtt_deviation_ns + error) / 4;
	h->rtt_mean_ns = (7 * h->rtt_mean_ns + sample) / 8;
}

/*
 * A round costs the holder a datagram to and from each member. With conf.hot_ns for each of them,
 * that is a few per cent of its time at any ring size.
 */
cn_ns cn_park_hot_interval(const struct cn_totem *t)
{
	cn_ns trips = cn_ns_min(TRIPS_PER_ROUND * t->park_history.rtt_mean_ns, t->lease_ns / 2);

	return CN_MAX((t->ring->n_members - 1) * t->conf.hot_ns, trips);
}

void cn_park_retry_arm(const struct cn_totem *t, struct cn_park_retry *retry, cn_ns now)
{
	cn_ns wait;

	retry->count = retry->at != 0 ? retry->count + 1 : 0;
	wait = cn_park_timeout(t) << CN_MIN(retry->count, BACKOFF_MAX);
	retry->at = now + cn_ns_min(wait, t->conf.retransmit_ns / 2 + 1);
}
