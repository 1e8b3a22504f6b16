/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: the replicas of all groups and nodes, for the status page.
 * Other engines have no use for it, so it is not installed.
 */
#ifndef CN_ENGINE_REPLICAS_H
#define CN_ENGINE_REPLICAS_H

#include "controlplane/engines/engine.h"
#include "ipc-shm/proto/replica_report.h"

/** A member of a group that has reported as a replica, or has sent a replica's message. */
struct cn_known_replica {
	const char *group; /**< printable */
	bool is_first;     /**< of its group */
	uint32_t node;
	uint32_t pid;
	cn_ns reported_at;                      /**< 0: not yet */
	const struct cn_replica_report *report; /**< the last; all zero if there is none */
};

/** Takes one replica, which lives for the call. @role control */
typedef void (*cn_known_replica_fn)(void *env, const struct cn_known_replica *r);

/** Member `replicas` of the cpg engine's table. */
struct cn_engine_replicas {
	/** Calls fn for each replica, ascending by group, node and pid. @role control */
	void (*each)(void *e, cn_known_replica_fn fn, void *env);
};

#endif
