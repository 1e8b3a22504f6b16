/* SPDX-License-Identifier: BSD-3-Clause */
/* A replica's side of `coronet replica check`; comparison.h has the command's. */
#ifndef CN_DURABLE_DIGEST_H
#define CN_DURABLE_DIGEST_H

#include "ipc-shm/replication/consensus/wire.h"

/** Requests that can be open at once; one more displaces the oldest. */
#define CN_DURABLE_CHECKS_MAX 4u

struct cn_durable_digests {
	uint32_t n_open, n_verdicts;
	uint64_t repeated_epoch; /**< the last in which this replica has sent its verdicts */
	struct cn_durable_open_check {
		struct cn_durable_digest reply;
		uint32_t sent; /**< the last result that was sent, or 0 */
		/** Its place in the sequencer's order. */
		enum { CN_CHECK_UNPLACED, CN_CHECK_SUBMITTED, CN_CHECK_PLACED } place;
	} open[CN_DURABLE_CHECKS_MAX];
	/** The latest placed requests: the sequencer's copy can overtake the ring's. */
	uint64_t placed_nonces[CN_DURABLE_CHECKS_MAX];
	uint32_t n_placed;
	/** On each replica that has ever differed. */
	struct cn_durable_verdict verdicts[CN_DURABLE_VERDICTS_MAX];
};

/** Gives a request the history's head as its entry. @role owner */
void cn_durable_place_check(struct cn_durable *d, const struct cn_durable_check_request *request);
/** Notes a request from the ring; in a direct epoch the sequencer has to place it. @role owner */
void cn_durable_on_check(struct cn_durable *d, const struct cn_durable_msg *m);
/** Keeps the verdicts of a check, or the later ones among a peer's. @role owner */
void cn_durable_on_verdicts(struct cn_durable *d, const struct cn_durable_msg *m);
/** Keeps a verdict as if a check had just found this replica equal. @role owner */
void cn_durable_note_equal(struct cn_durable *d, uint32_t id);
/** Has the program compute the digests that are due at the last applied entry. @role owner */
void cn_durable_take_digests(struct cn_durable *d);
/** Entries are skipped, so the open requests get no digest. @role owner */
void cn_durable_skip_digests(struct cn_durable *d);
/** Replies, and repeats the verdicts once in each epoch. @role owner */
void cn_durable_digest_tick(struct cn_durable *d);
/** @return the last verdict on this replica. @role owner */
enum cn_durable_difference cn_durable_own_difference(const struct cn_durable *d);

#endif
