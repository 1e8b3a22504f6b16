/* SPDX-License-Identifier: BSD-3-Clause */
/* What travels for `coronet replica upgrade`, `snapshot`, `trust` and `hand-over`; see admin.h. */
#ifndef CN_DURABLE_UPGRADE_WIRE_H
#define CN_DURABLE_UPGRADE_WIRE_H

#include "ipc-shm/replication/consensus/durable.h"

enum cn_upgrade_flag {
	CN_UPGRADE_HIGHEST = 1,    /**< to the voters' highest common version, instead of `to` */
	CN_UPGRADE_IDENTITIES = 2, /**< the entry is needed even if the version stays */
	CN_UPGRADE_BEGINS = 4      /**< sessions have not begun, and begin in any case */
};

/** What a proposal asks for. It is dropped unless the history ends in the epoch `after`. */
struct cn_upgrade_plan {
	uint64_t after;
	uint64_t nonce; /**< of the administrator's request, or 0 */
	uint32_t from, to;
	uint64_t flags; /**< enum cn_upgrade_flag */
};

/** The numbers travel. */
enum cn_upgrade_outcome {
	CN_UPGRADE_DONE = 1,
	CN_UPGRADE_UNDER_WAY,
	CN_UPGRADE_ABSENT, /**< an upgrade waits: voter `id` does not take part in the epoch */
	/* An upgrade is refused. */
	CN_UPGRADE_NO_SESSIONS, /**< the group is no service, or its sessions have not begun */
	CN_UPGRADE_LACKING = 6, /**< voter `id` implements only `range` */
	/* A snapshot waits. */
	CN_UPGRADE_UNSTORED, /**< for coronet_replica_stored() */
	CN_UPGRADE_FAILING,  /**< it has failed, and is tried again */
	/* A hand-over to replica `id` is refused. */
	CN_UPGRADE_ORDERED, /**< the ring orders the writes, so there is no sequencer */
	CN_UPGRADE_NO_VOTER,
	CN_UPGRADE_DIFFERS,
	/* A hand-over waits. */
	CN_UPGRADE_NO_MAJORITY,
	CN_UPGRADE_BEHIND, /**< it catches up, or its disk is slow, full or being repaired */
	CN_UPGRADE_N_OUTCOMES
};

/** A replica's reply to CN_DURABLE_UPGRADE and the later requests of admin.h. */
struct cn_upgrade_reply {
	uint64_t nonce;
	uint32_t outcome; /**< enum cn_upgrade_outcome */
	uint32_t id;      /**< the replica that the outcome is about */
	struct cn_version_range range;
	uint32_t version;  /**< of the sender's state, or of its snapshot */
	uint32_t is_empty; /**< not zero: the group has no write, and so needs no snapshot */
	struct cn_voters voters;
};

/**
 * Reads an untrusted message of CN_DURABLE_KIND, aligned to 8.
 *
 * @return false if it is malformed or no such reply
 * @role any
 */
CN_MUST_CHECK bool cn_upgrade_reply_decode(
	const void *data, size_t len, struct cn_upgrade_reply *ret);

#endif
