/* SPDX-License-Identifier: BSD-3-Clause */
/* The messages of `coronet replica check`. */
#ifndef CN_DURABLE_DIGEST_WIRE_H
#define CN_DURABLE_DIGEST_WIRE_H

#include "ipc-shm/replication/consensus/durable.h"

/** Replicas that one check compares, and verdicts that a replica keeps. */
#define CN_DURABLE_VERDICTS_MAX (2 * CN_VOTERS_MAX)

/** CHECK asks for the digest of one part of the state, at the last entry ordered before it. */
struct cn_durable_check_request {
	uint64_t nonce;
	uint64_t part;
};

enum cn_digest_result {
	CN_DIGEST_DONE = 1,
	CN_DIGEST_BEHIND,  /**< the entry is not applied yet; another reply follows */
	CN_DIGEST_WAITING, /**< the replica is in no epoch, or that epoch has ended */
	CN_DIGEST_SKIPPED, /**< the state has not passed through the entry */
	CN_DIGEST_NO_CALLBACK,
	CN_DIGEST_FAILED
};

/** DIGEST, a replica's reply. */
struct cn_durable_digest {
	struct cn_durable_check_request request;
	struct cn_log_point point;
	uint64_t value, next_part; /**< from the program */
	struct cn_voters voters;
	struct cn_durable_ids present; /**< the replicas whose replies are worth waiting for */
	uint32_t result;               /**< enum cn_digest_result */
};

/** The data of VERDICTS is a list of these, from the command or repeated by a replica. */
struct cn_durable_verdict {
	uint64_t epoch; /**< of the check's last part */
	uint32_t id;
	uint32_t difference; /**< enum cn_durable_difference */
};

#endif
