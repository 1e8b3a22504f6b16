/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The search for the MTU of one link to one node. Lengths are bytes of datagram payload. Pure.
 *
 * A round is a long probe followed by a short one. The reply to the short one alone shows that the
 * long one was lost, without a timeout; the lengths are chosen by detector/mtu_search.h. A search
 * that fails leaves the last result, or the length that every path carries.
 */
#ifndef CN_KNET_MTU_H
#define CN_KNET_MTU_H

#include "dataplane/detector/path_mtu/mtu_search.h"
#include "rings/base/time.h"

/** Zeroed: nothing is known, and a search is due. */
struct cn_knet_mtu {
	struct cn_mtu_search search; /**< `len` is the length of the round's long probe */
	uint32_t found;              /**< the last result; 0: none */
	uint16_t id;                 /**< of the round's long probe; the short one has id + 1 */
	bool searching;
	cn_ns timeout_ns; /**< of the round */
	cn_ns due_at;     /**< when the round times out, or the next search begins */
};

/** What the owner has to do. */
enum cn_knet_mtu_step {
	CN_KNET_MTU_WAIT,
	CN_KNET_MTU_PROBE, /**< send a round */
	CN_KNET_MTU_DONE,  /**< the search has ended; set due_at for the next */
	CN_KNET_MTU_FAILED /**< same, without a result */
};

/**
 * due_at has come: begins a search, or repeats a round.
 *
 * @param longest     what the interface takes
 * @param patience_ns how long a reply may take at first
 * @return CN_KNET_MTU_PROBE or CN_KNET_MTU_FAILED
 * @role owner
 */
enum cn_knet_mtu_step cn_knet_mtu_on_due(
	struct cn_knet_mtu *m, uint32_t longest, cn_ns patience_ns, cn_ns now);

/** A reply came; its id is untrusted. @return any step. @role owner */
enum cn_knet_mtu_step cn_knet_mtu_on_reply(struct cn_knet_mtu *m, uint16_t id, cn_ns now);

/** @return the longest datagram that is known to arrive; 0: none is. @role owner */
uint32_t cn_knet_mtu_proven(const struct cn_knet_mtu *m);

#endif
