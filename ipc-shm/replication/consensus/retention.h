/* SPDX-License-Identifier: BSD-3-Clause */
/* The log that a replica keeps for the other voters. */
#ifndef CN_DURABLE_RETENTION_H
#define CN_DURABLE_RETENTION_H

#include "ipc-shm/replication/disk_log/entry.h"

struct cn_durable;

struct cn_durable_retained {
	uint32_t id;
	uint64_t next; /**< the first entry that it may lack; 0: nothing is kept for it */
};

struct cn_durable_retention {
	bool has_limit;
	uint64_t limit;     /**< of coronet_replica_retain() [bytes] */
	uint64_t noted_for; /**< the snapshot's index when `voters` were last noted, */
	uint64_t noted_set; /**< and that of the set */
	uint32_t n;
	struct cn_durable_retained voters[CN_VOTERS_MAX];
};

/** Notes how far the other voters have got. @role owner */
void cn_durable_note_positions(struct cn_durable *d);

/** The disk is full, so nothing is kept for a voter until it is heard again. @role owner */
void cn_durable_release_voters(struct cn_durable *d);

/** A snapshot has come. The voters may have gone on while this replica was behind. @role owner */
void cn_durable_forget_positions(struct cn_durable *d);

/** @return the highest index that no voter needs from this log. @role owner */
uint64_t cn_durable_unneeded_by_voters(const struct cn_durable *d);

/** @return the most log before the snapshot that is kept for them [bytes]. @role owner */
uint64_t cn_durable_retention_limit(const struct cn_durable *d);

#endif
