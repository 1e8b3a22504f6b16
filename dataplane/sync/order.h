/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: the place in the total order, and the quorum at that
 * place, which libcoronet's members are told. Other engines have no use for it, so it is not
 * installed.
 *
 * Quorum is computed on the control thread, from ordered events. After each event that can change
 * it, it is *unsettled* until that thread has answered. Delivery waits for the answer at the end of
 * the frame, but only if the engine has a client that needs it.
 */
#ifndef CN_ENGINE_ORDER_H
#define CN_ENGINE_ORDER_H

#include "controlplane/engines/engine.h"

/** From the `seq` of a message to that of the next in its frame. */
#define CN_ORDER_STEP 2u

/** Where delivery is. The synchronisation writes it before it hands a message to the engine. */
struct cn_order {
	uint64_t ring; /**< sequence number of the ring in which the message was sent */
	/** Of the message: even, and the same on all nodes. The odd numbers are for views. */
	uint64_t seq;
	bool confirmed; /**< the message is stable, the configuration regular, and has quorum */
	bool quorate;   /**< as last settled; false from TRANSITIONAL until it is settled again */
	bool contested; /**< quorate, but the nodes outside the ring could have quorum too */
	bool safe;      /**< all members deliver SAFE; false likewise */
	bool awaits_merge;  /**< the ring is about to merge with another; not ordered */
	bool merge_is_late; /**< that has been so for seconds */
};

/** Member `order` of the cpg engine's table. */
struct cn_engine_order {
	/** @param o lives as long as the engine gets messages. @role control, at start */
	void (*attach)(void *e, const struct cn_order *o);
	/** @return true: no further frame until quorum is settled. @role data */
	bool (*waits)(void *e);
	/** Quorum is settled, as of the last message that was delivered. @role data */
	void (*settled)(void *e);
};

#endif
