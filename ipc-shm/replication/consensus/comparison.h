/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule of `coronet replica check`, sans-I/O: it asks for the digests of one part after the
 * other, compares those of one entry, and tells the replicas its verdicts. A replica that misses
 * one part is left out from there on, and is never called equal.
 */
#ifndef CN_DURABLE_COMPARISON_H
#define CN_DURABLE_COMPARISON_H

#include "ipc-shm/replication/consensus/wire.h"

/** Why a replica was not compared in every part. */
enum cn_omission {
	CN_OMISSION_NONE = 0,
	CN_OMISSION_BEHIND = CN_DIGEST_BEHIND,
	CN_OMISSION_WAITING = CN_DIGEST_WAITING,
	CN_OMISSION_SKIPPED = CN_DIGEST_SKIPPED,
	CN_OMISSION_NO_CALLBACK = CN_DIGEST_NO_CALLBACK,
	CN_OMISSION_FAILED = CN_DIGEST_FAILED,
	CN_OMISSION_SILENT,
	CN_OMISSION_ABSENT,
	CN_OMISSION_STARTED, /**< during the check; or two processes have its id */
	CN_OMISSION_TOO_FEW, /**< no second digest, or none that a majority has */
	CN_OMISSION_N
};

struct cn_compared {
	uint32_t id;
	enum cn_omission omission;
	enum cn_durable_difference difference;
	uint64_t n_differing;             /**< parts */
	uint64_t first_part, first_index; /**< of the first of those */
	uint64_t incarnation;             /**< that has given its digests */
	/* Since the last request. */
	bool is_present;
	struct cn_durable_digest reply; /**< `result` is 0 if there is none */
};

/** Set the first four fields and zero the rest, which is for reading. */
struct cn_comparison {
	/** As in struct cn_durable_host. */
	bool (*send)(void *env, const void *head, size_t head_len, const void *body, size_t len);
	void *env;
	cn_ns timeout;  /**< for each part, and for the verdicts */
	uint64_t nonce; /**< random; it grows with each request */

	enum {
		CN_COMPARISON_NEW,
		CN_COMPARISON_ASKING,
		CN_COMPARISON_COLLECTING,
		CN_COMPARISON_TELLING,
		CN_COMPARISON_TOLD, /**< the verdicts are on their way through the ring */
		CN_COMPARISON_DONE
	} phase;
	cn_ns began_at, asked_at; /**< the present part */
	bool has_reply;           /**< to the last request */
	bool has_strangers;       /**< of another group id, or more replicas than fit */
	bool is_told;             /**< the verdicts were delivered, or there are none */
	uint64_t group[2];
	struct cn_voters voters;
	uint64_t part, n_parts;
	uint64_t first_index;      /**< of the first part that was compared */
	struct cn_log_point point; /**< of the last */
	uint32_t n;
	struct cn_compared replicas[CN_DURABLE_VERDICTS_MAX]; /**< by ascending id */
};

/** An untrusted ordered message of CN_DURABLE_KIND, own or not, aligned to 8. @role owner */
void cn_comparison_message(struct cn_comparison *c, const void *data, size_t len);

/** A member has left the group, maybe without its reply. @role owner */
void cn_comparison_member_left(struct cn_comparison *c, cn_ns now);

/** Call it after events, and often. @return whether the comparison goes on. @role owner */
bool cn_comparison_tick(struct cn_comparison *c, cn_ns now);

/** After the end: whether the replica has agreed with a majority in every part. */
static inline bool cn_compared_is_equal(const struct cn_compared *r)
{
	return r->omission == CN_OMISSION_NONE && r->difference == CN_DIFFERENCE_NONE;
}

#endif
