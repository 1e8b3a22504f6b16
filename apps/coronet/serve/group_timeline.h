/* SPDX-License-Identifier: BSD-3-Clause */
/* The commits and times of durable groups in the last minutes, for the live page's charts. */
#ifndef CN_GROUP_TIMELINE_H
#define CN_GROUP_TIMELINE_H

#include "apps/coronet/groups/activity.h"
#include "apps/coronet/serve/timeline.h"

/** Groups that have charts, and replicas of each that count in them. */
#define CN_GROUP_TIMELINE_GROUPS   8u
#define CN_GROUP_TIMELINE_REPLICAS 40u

/** A replica's histograms. */
struct cn_group_timeline_replica {
	uint32_t node, pid;
	uint64_t reported_ns;
	struct cn_durations total[CN_TIME_N];  /**< in that report */
	struct cn_durations gained[CN_TIME_N]; /**< since the report before */
};

struct cn_group_timeline {
	char name[129];
	cn_ns seen_at;     /**< 0: the slot is free */
	uint64_t n_points; /**< ever added; point i is at i % the capacity */
	struct cn_group_timeline_point {
		cn_ns at_ns;
		uint64_t epoch, commits_per_1000_s;
		struct cn_time_figures times[CN_TIME_N];
	} point[CN_TIMELINE_CAP];
	uint32_t n_replicas;
	struct cn_group_timeline_replica replica[CN_GROUP_TIMELINE_REPLICAS];
};

/** All zero at first. */
struct cn_group_timelines {
	struct cn_group_timeline group[CN_GROUP_TIMELINE_GROUPS];
};

/** Adds a point for each group whose replicas measure, or have all gone. @role any */
void cn_group_timelines_add(struct cn_group_timelines *all, const struct cn_status *s, cn_ns now);

/** @param epoch_ns Unix time of the clock's 0. @return the `groups` of /timeline.json @role any */
json_t *cn_group_timelines_json(const struct cn_group_timelines *all, cn_ns epoch_ns);

#endif
