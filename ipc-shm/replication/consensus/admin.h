/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How an administrator adds or removes a voting replica. Any member of the group sends a request as
 * an ordered message of CN_DURABLE_KIND, and repeats it every second. The sequencer, or each
 * replica of an ordered epoch, replies at once, and again when the change is committed. Requests
 * are idempotent.
 */
#ifndef CN_DURABLE_ADMIN_H
#define CN_DURABLE_ADMIN_H

#include "ipc-shm/replication/consensus/durable.h"
#include "ipc-shm/replication/consensus/upgrade_wire.h"

/** Longest request or reply [bytes]. */
#define CN_DURABLE_ADMIN_MAX 256u

/** In cn_voters.flags: the set is new or about to change, so half of it cannot elect. */
#define CN_VOTERS_CHANGING 1u
/** Likewise: `coronet replica recover` has appended the set, and an epoch's first entry before. */
#define CN_VOTERS_RECOVERED 2u

/** The last four are answered with a struct cn_upgrade_reply. */
enum cn_durable_change {
	CN_DURABLE_ADD = 1,
	CN_DURABLE_REMOVE = 2,
	CN_DURABLE_UPGRADE = 3,
	CN_DURABLE_SNAPSHOT = 4,
	CN_DURABLE_TRUST = 5,    /**< only the replica with that id answers */
	CN_DURABLE_HAND_OVER = 6 /**< likewise */
};

struct cn_durable_request {
	uint32_t change; /**< enum cn_durable_change */
	uint32_t id;     /**< of the replica, and not zero; or a version, and 0 for the highest */
	uint64_t nonce;  /**< comes back in the replies */
};

enum cn_durable_outcome {
	CN_DURABLE_DONE = 1,    /**< the committed set is as requested, maybe since long */
	CN_DURABLE_UNDER_WAY,   /**< this change, another or an election is not committed yet */
	CN_DURABLE_ABSENT,      /**< add: no replica with that id follows the group; start it */
	CN_DURABLE_CATCHING_UP, /**< add: that replica is at `index` of `committed` */
	CN_DURABLE_NO_MAJORITY, /**< too few of the new set are running and sound */
	CN_DURABLE_LIMIT        /**< the set would be empty, or larger than CN_VOTERS_MAX */
};

struct cn_durable_reply {
	uint64_t nonce;
	uint32_t outcome; /**< enum cn_durable_outcome */
	uint32_t reserved;
	uint64_t index;
	uint64_t committed;
	struct cn_voters voters; /**< the latest set, committed or not */
};

/**
 * @param buf [CN_DURABLE_ADMIN_MAX]
 * @return bytes written
 * @role any
 */
size_t cn_durable_request_encode(const struct cn_durable_request *request, void *buf);

/**
 * Reads an untrusted message of CN_DURABLE_KIND, aligned to 8.
 *
 * @return false if it is malformed or no reply
 * @role any
 */
CN_MUST_CHECK bool cn_durable_reply_decode(
	const void *data, size_t len, struct cn_durable_reply *ret);

#endif
