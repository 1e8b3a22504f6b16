/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control messages of replicas. Each begins with 8 bytes: a magic number that shows the
 * sender's byte order (16 bits), the kind (16 bits), and 32 bits of zero. The fields follow as
 * listed, a flag as 32 bits. Writes are plain messages of the group, and have no header.
 *
 * A lineage travels in the upper 31 bits of a flag that is set (`complete`, `current`). Lineages
 * are odd. A STATUS without one has a 2 in that place, and always in the upper bits of `voter`.
 */
#ifndef CN_REPLICA_WIRE_H
#define CN_REPLICA_WIRE_H

#include "rings/base/bits.h"

#include <coronet/replica.h>

/** Longest message, without a chunk's data: an ANNOUNCE [bytes]. */
#define CN_REPLICA_WIRE_MAX (64u + 12u * CORONET_REPLICAS_MAX)

enum cn_replica_kind {
	CN_REPLICA_STATUS = 1, /**< a replica outside the primary component says what it has */
	CN_REPLICA_ANNOUNCE,   /**< the primary component describes itself to those outside */
	CN_REPLICA_DECIDE,     /**< an election shall not wait for members that are silent */
	CN_REPLICA_CONFIRM,    /**< no effect; sent SAFE, so that it confirms earlier writes */
	CN_REPLICA_REQUEST,    /**< asks a donor for a snapshot at this message's position */
	CN_REPLICA_CHUNK,      /**< part of a snapshot; an empty one ends it */
	CN_REPLICA_ACK,        /**< the receiver has loaded so many chunks */
	CN_REPLICA_CANCEL,     /**< the donor refuses or gives up */
	CN_REPLICA_LOADED      /**< the sender has the current state */
};

/** A point in a history. Later means a higher ring, or else a higher index. */
struct cn_replica_version {
	uint64_t ring;   /**< the last in which the history had a primary component */
	uint64_t index;  /**< writes so far */
	uint64_t digest; /**< identifies the initial state and the set of writes */
};

struct cn_replica_status {
	uint32_t replicas;
	bool voter;                     /**< it has been in a primary component, or bootstraps */
	bool complete;                  /**< `held` is valid */
	uint64_t backlog;               /**< capacity [bytes] */
	struct cn_replica_version seen; /**< the latest that it knows to exist */
	struct cn_replica_version held; /**< of its state */
	/**
	 * Of its state: 31 bits that change at each election that might have missed acknowledged
	 * writes, so that a replica that returns can tell. 0: unknown.
	 */
	uint32_t lineage;
	bool is_too_old; /**< received: a flag is set without those upper bits */
};

/** The history at the view's first STATUS, and the members. */
struct cn_replica_announce {
	struct coronet_position at; /**< of that STATUS */
	struct cn_replica_version version;
	uint64_t bytes; /**< of all writes, as a backlog counts them */
	uint32_t replicas;
	uint32_t lineage;
	uint32_t n_members;
	struct {
		struct coronet_member id; /**< ascending */
		bool current;
	} members[CORONET_REPLICAS_MAX];
};

/** REQUEST, CHUNK, ACK and CANCEL. */
struct cn_replica_transfer {
	struct coronet_position id; /**< of the REQUEST; in that message itself, zero */
	struct coronet_member peer; /**< the donor or the receiver, whichever does not send this */
	uint64_t count;             /**< CHUNK: chunks before it; ACK: chunks loaded */
	uint64_t limit; /**< for writes: REQUEST: bytes from here on; ACK: the history's `bytes` */
	const void *data; /**< [len] of a CHUNK: the rest of the message */
	size_t len;
};

struct cn_replica_msg {
	enum cn_replica_kind kind;
	union {
		struct cn_replica_status status;
		struct cn_replica_announce announce;
		struct cn_replica_transfer transfer;
	};
};

/** @return negative, 0 or positive as a is below, equal to or above b. @role any */
static inline int cn_replica_member_compare(struct coronet_member a, struct coronet_member b)
{
	if (a.node != b.node) {
		return a.node < b.node ? -1 : 1;
	}
	return a.pid < b.pid ? -1 : a.pid > b.pid;
}

/**
 * Writes a message, except for a chunk's data, which the caller appends.
 *
 * @param buf [CN_REPLICA_WIRE_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_replica_wire_encode(const struct cn_replica_msg *m, void *buf);

/**
 * Reads an untrusted message of either byte order. A chunk's data stays where it is.
 *
 * @return false if it is malformed; *ret is then undefined
 * @role any
 */
CN_MUST_CHECK bool cn_replica_wire_decode(const void *data, size_t len, struct cn_replica_msg *ret);

#endif
