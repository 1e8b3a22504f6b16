/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status that a replica reports for the administrator. It travels as an ordered message of kind
 * CN_NATIVE_KIND_REPORT, which every daemon takes for its status page and passes on to the group's
 * durable replicas. The encoding is little-endian. New fields go into the sections at its end
 * (report_sections.h), which a reader skips if it does not know them. Pure.
 */
#ifndef CN_REPLICA_REPORT_H
#define CN_REPLICA_REPORT_H

#include "ipc-shm/proto/commit_point.h"
#include "ipc-shm/proto/report_sections.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A replica reports at least so often. */
#define CN_REPLICA_REPORT_INTERVAL CN_SEC(1)
/** A report of this age says nothing about the present: its replica may hang. */
#define CN_REPLICA_REPORT_STALE CN_SEC(3)

#define CN_REPLICA_REPORT_VOTERS 32u
/** Bytes of the sentence, with its terminator. */
#define CN_REPLICA_REPORT_WHY 200u
/** Longest encoding without the sections [bytes]. */
#define CN_REPLICA_REPORT_FIXED_MAX (192u + 4u * CN_REPLICA_REPORT_VOTERS + CN_REPLICA_REPORT_WHY)
/** Longest encoding [bytes]. */
#define CN_REPLICA_REPORT_MAX (CN_REPLICA_REPORT_FIXED_MAX + CN_REPORT_SECTIONS_MAX)

/** The values of enum coronet_replica_state. */
enum cn_replica_report_state {
	CN_REPLICA_REPORT_WAITING = 1,
	CN_REPLICA_REPORT_LOADING = 2,
	CN_REPLICA_REPORT_NO_QUORUM = 3,
	CN_REPLICA_REPORT_READY = 4
};

/** What threatens a durable replica or its group, although it may be ready. The numbers travel. */
enum cn_replica_warning {
	CN_WARNING_NONE = 0,
	CN_WARNING_TWO_GROUPS = 1, /**< another history works under the same name */
	CN_WARNING_DISK = 2,       /**< a request to its disk is overdue */
	CN_WARNING_BEHIND = 3,     /**< it does not keep up with the majority */
	CN_WARNING_CALLBACK = 4,   /**< the program fails to save or restore a snapshot */
	CN_WARNING_UNSTORED = 5,   /**< own_state: the log grows, as the program stores nothing */
	CN_WARNING_CLOCK = 6,      /**< its clock differs from the majority's */
	CN_WARNING_DIFFERS = 7,    /**< its state has failed a check, or its replies differ */
	CN_WARNING_FALLBACK = 8,   /**< its datagrams do not reach a peer, so epochs are ordered */
	CN_WARNING_KEY_FILE = 9,   /**< a key file has become bad or empty */
	CN_WARNING_LOOPBACK = 10,  /**< the name of `listen` has only loopback addresses */
	CN_WARNING_TLS = 11,       /**< the host's OpenSSL forbids the clients' handshake */
	CN_WARNING_CERTIFICATE = 12, /**< its certificates fail, or a PEM file is bad */
	CN_WARNING_ACCESS_FILE = 13, /**< the access file has become bad or empty */
	CN_WARNING_EXPIRY = 14,      /**< a certificate of its chain, or a CA, expires soon */
	CN_WARNING_SLOW_DISK = 15,   /**< it keeps up, but syncs far more slowly than a peer */
	CN_WARNING_N
};

/** Who orders the writes of a durable group. The numbers travel. */
enum cn_replica_mode {
	CN_MODE_NONE = 0,    /**< the replica is in no epoch */
	CN_MODE_ORDERED = 1, /**< the ring */
	CN_MODE_DIRECT = 2   /**< one replica, the sequencer */
};

/** Whether a replica has sessions and timers. The numbers travel. */
enum cn_service_state {
	CN_SERVICE_OFF = 0,
	CN_SERVICE_WAITING = 1, /**< for all voters to run with `service` */
	CN_SERVICE_BEGUN = 2
};

/** The limit on a group's pending timers, for those who read reports. */
#define CN_SERVICE_TIMERS_MAX (1u << 20)

struct cn_service_report {
	uint32_t state; /**< enum cn_service_state */
	/* Of the group. */
	uint32_t sessions, timers;
	uint32_t unread_bytes; /**< of replies */
	/* Of this replica. */
	uint32_t clients, followers; /**< connections; the latter are among the former */
	uint64_t refused;            /**< for a bad key or frame, a limit, or not reading */
};

/** Zero what does not apply. */
struct cn_replica_report {
	uint64_t ring;       /**< of the replica's last view */
	uint64_t index;      /**< of the last write that it has applied */
	uint64_t lag;        /**< writes that it knows to be committed and has not applied */
	uint64_t loaded;     /**< of the snapshot that it is loading [bytes] */
	uint64_t disk_bytes; /**< its log and snapshots */
	uint64_t disk_free;  /**< on their file system [bytes] */
	uint64_t rollbacks;  /**< times that acknowledged writes may have been lost */
	uint32_t id;         /**< of a durable replica */
	uint32_t reason;     /**< the code of `why`; 0: nothing keeps it from working */
	uint8_t state;       /**< enum cn_replica_report_state */
	bool durable;
	/**
	 * It can be part of a majority now: it has caught up with the history; a durable one also
	 * votes, is not marked, and keeps up.
	 */
	bool is_copy;
	/** The number that majorities are of: the voting set's size, or else `replicas`. */
	uint8_t replicas;
	uint32_t voters[CN_REPLICA_REPORT_VOTERS]; /**< [replicas] their ids, if it is durable */
	char why[CN_REPLICA_REPORT_WHY];           /**< a sentence for people; or empty */

	/* Of durable replicas. */
	struct cn_commit_point commit; /**< the latest that it knows of */
	uint64_t clock_ns;             /**< its wall clock */
	int64_t skew_ns;               /**< by which that is ahead of the majority's */
	cn_ns sync_ns;                 /**< that its last synced write took */
	cn_ns wait_ns;                 /**< that its disk has spent on the open request */
	uint32_t warning;              /**< enum cn_replica_warning, which `why` explains */
	uint8_t caveat;                /**< enum cn_fs_caveat, of its directory */
	uint8_t mode;                  /**< enum cn_replica_mode */
	uint32_t sequencer;            /**< that replica's id, or 0 */
	struct cn_service_report service;

	struct cn_report_sections sections;
};

/**
 * @param dst [CN_REPLICA_REPORT_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_replica_report_encode(const struct cn_replica_report *r, uint8_t *dst);

/**
 * @param ret its sentence is printable ASCII; other bytes have become '?'
 * @return false: malformed
 * @role any
 */
CN_MUST_CHECK bool cn_replica_report_decode(
	const uint8_t *data, size_t len, struct cn_replica_report *ret);

/**
 * A node remembers one report of each durable group, beyond the life of its members.
 *
 * @param kept all zero at first
 * @return whether r is to be remembered instead
 * @role any
 */
bool cn_replica_report_supersedes(
	const struct cn_replica_report *r, const struct cn_replica_report *kept);

#endif
