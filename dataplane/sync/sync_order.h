/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the struct cn_order of dataplane/sync/order.h: numbers the delivered messages, and
 * tracks whether the control thread has said what the quorum is at this place. Sans-I/O; part of
 * the synchronisation, and role data throughout.
 */
#ifndef CN_SYNC_ORDER_H
#define CN_SYNC_ORDER_H

#include "dataplane/sync/order.h"
#include "rings/base/bits.h"
#include "rings/base/msg.h"

/** Bits of cn_order.seq that count within a frame. No frame has 2^15 messages. */
#define CN_SYNC_ORDER_SHIFT 16u

/** All zero at first. */
struct cn_sync_order {
	struct cn_order now;
	uint32_t frame;  /**< totem's sequence number of the last message's frame; wraps */
	uint16_t ticket; /**< names the last question to the control thread */
	bool unsettled;  /**< that question is not answered yet */
	bool safe;       /**< becomes now.safe with the answer */
	const struct cn_engine_order *ops; /**< the cpg engine's; or NULL */
	void *engine;                      /**< that engine's own pointer */
};

/**
 * Moves on to a message. The number comes from its frame, not from a count of messages, because a
 * node that joins beside Corosync may miss a message that began before.
 *
 * @role data
 */
static inline void cn_sync_order_message(struct cn_sync_order *o, const struct cn_msg *m)
{
	if (m->seq != o->frame) {
		uint64_t frames =
			(o->now.seq >> CN_SYNC_ORDER_SHIFT) + (uint32_t)(m->seq - o->frame);

		o->now.seq = frames << CN_SYNC_ORDER_SHIFT;
		o->frame = m->seq;
	}
	o->now.seq += CN_ORDER_STEP;
	o->now.confirmed = m->safe && o->now.safe && o->now.quorate && !o->unsettled;
}

/** TRANSITIONAL: there is no quorum, and an answer that is under way is void. @role data */
void cn_sync_order_transitional(struct cn_sync_order *o);

/** REGULAR: the messages from here on are those of this ring. @role data */
void cn_sync_order_regular(struct cn_sync_order *o, uint64_t ring_seq);

/**
 * The quorum may have changed.
 *
 * @return the ticket that its answer must bring
 * @role data
 */
uint16_t cn_sync_order_unsettle(struct cn_sync_order *o);

/** Takes an answer, and tells the engine; one to an earlier question is ignored. @role data */
void cn_sync_order_settle(struct cn_sync_order *o, uint16_t ticket, bool quorate, bool contested);

/** @return true if delivery has to wait for the answer. @role data */
static inline bool cn_sync_order_waits(const struct cn_sync_order *o)
{
	return CN_UNLIKELY(o->unsettled) && o->ops->waits(o->engine);
}

#endif
