/* SPDX-License-Identifier: BSD-3-Clause */
/* What durable replicas have measured: commits, times and elections, as figures, text and JSON. */
#ifndef CN_ACTIVITY_H
#define CN_ACTIVITY_H

#include "apps/coronet/status/json.h"
#include "controlplane/status/replica_query.h"

/** Figures of a histogram; all zero if it is empty. */
struct cn_time_figures {
	uint64_t n;
	double mean_us;
	double p50_us, p99_us; /**< interpolated within a bucket */
	double max_us;         /**< the bound of the highest bucket with a sample; at most 10 s */
};

/** @return the figures of a histogram. @role any */
struct cn_time_figures cn_activity_figures(const struct cn_durations *d);

/**
 * @return what a histogram has gained; nothing if it has been reset meanwhile
 * @role any
 */
struct cn_durations cn_activity_between(
	const struct cn_durations *from, const struct cn_durations *to);

/**
 * @return the highest epoch, the median rate of the ready replicas, and the sum of the elections.
 * `is_known` is false if no replica measures.
 * @role any
 */
struct cn_replica_activity cn_activity_of_group(
	const struct cn_status *s, const struct cn_replica_group *g);

/** @return the word for a cause in text, JSON and metrics. @role any */
const char *cn_activity_cause_name(enum cn_election_cause cause);

/** Prints a line about a group, if its replicas measure. @role any */
void cn_activity_print(const struct cn_status *s, const struct cn_replica_group *g, FILE *out);

/** Adds keys to a group's entry, if its replicas measure. @role any */
void cn_activity_add_group(
	json_t *entry, const struct cn_status *s, const struct cn_replica_group *g);

/** Adds keys to a replica's entry, if it measures. @role any */
void cn_activity_add_replica(
	json_t *entry, const struct cn_status *s, const struct cn_status_replica *r);

#endif
