/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of struct cn_status that lists the replicas of all groups on the ring's members, as each
 * has last reported (ipc-shm/proto/replica_report.h). replica_query.h judges them.
 */
#ifndef CN_STATUS_REPLICAS_H
#define CN_STATUS_REPLICAS_H

#include "ipc-shm/proto/replica_report.h"

#include <stdint.h>

/** Most replicas that are listed, and most voters in all their distinct sets. */
#define CN_STATUS_REPLICAS_CAP 512u
#define CN_STATUS_VOTERS_CAP   2048u
/** Bytes for the sections of all reports. */
#define CN_STATUS_SECTIONS_CAP (CN_STATUS_REPLICAS_CAP * (size_t)CN_REPORT_SECTIONS_MAX)

/** Most durable groups that are recorded, and so can be absent. */
#define CN_STATUS_ABSENT_CAP 256u

/** Members without a comment are those of struct cn_replica_report. */
struct cn_status_replica {
	uint64_t reported_ns; /**< 0: it has never reported, and the report's members are 0 */
	uint64_t ring;
	uint64_t index;
	uint64_t lag;
	uint64_t loaded;
	uint64_t disk_bytes;
	uint64_t disk_free;
	uint64_t rollbacks;
	uint32_t node;
	uint32_t pid;
	uint32_t group; /**< offset of the name in the strings; the same for a group's replicas */
	uint32_t why;   /**< offset of the sentence */
	uint32_t id;
	uint32_t reason;
	uint32_t voters_at; /**< of a durable one: where its `replicas` voters begin */
	uint8_t state;
	uint8_t durable;
	uint8_t is_copy;
	uint8_t replicas;
};

/** The rest of a report. */
struct cn_status_replica_health {
	uint64_t sync_ns; /**< of the last sync, or of the open request if that is longer */
	int64_t skew_ns;
	uint32_t warning;
	uint32_t sequencer;
	uint32_t mode;
	uint16_t caveat;
	uint16_t is_known;
	struct cn_service_report service;
};
_Static_assert(sizeof(struct cn_status_replica_health) == 64, "layout of the status page");

/** The sections of the reports, encoded, so that a new section leaves this layout as it is. */
struct cn_status_sections {
	uint32_t len; /**< bytes in use */
	uint32_t padding;
	struct cn_status_span {
		uint32_t at, len;
	} of[CN_STATUS_REPLICAS_CAP]; /**< indexed as cn_status_replicas.replica */
	uint8_t bytes[CN_STATUS_SECTIONS_CAP];
};

struct cn_status_replicas {
	uint32_t is_listed; /**< 0: this daemon lacks the cpg engine, and knows of no replica */
	uint32_t n;
	uint32_t n_omitted; /**< those of the groups that did not fit */
	uint32_t n_voters;
	struct cn_status_replica replica[CN_STATUS_REPLICAS_CAP]; /**< [n] by group, node and pid */
	uint32_t voter[CN_STATUS_VOTERS_CAP];                     /**< [n_voters] */
};

/** The recorded durable groups that have no replica in the ring (group_registry.h). */
struct cn_status_absent {
	uint32_t n;
	struct cn_status_absent_group {
		uint32_t name;   /**< offset in the strings */
		uint32_t voters; /**< likewise: their ids, with commas between them */
		uint32_t n_voters;
	} group[CN_STATUS_ABSENT_CAP]; /**< [n] */
	uint32_t padding;
};

#endif
