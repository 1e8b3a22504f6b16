/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hold-down: a node that keeps dropping out of our ring must be in contact for longer each time
 * before the ring takes it back. accept.c overrides a hold-down that would cost quorum.
 *
 * @source docs/internals/protocol.md, "Hold-down"
 */
#ifndef CN_HOLD_DOWN_H
#define CN_HOLD_DOWN_H

#include "dataplane/detector/node_set.h"
#include "rings/base/time.h"

struct cn_detector;

/** Of one node. All zero: it has done no harm, and is not in contact. */
struct cn_hold_down {
	uint8_t dropouts;  /**< times its present daemon was lost from our ring */
	uint8_t failures;  /**< crashes as a member, and attempts to join that failed */
	bool failed;       /**< it has been on our failed list since the last ring */
	bool rechosen;     /**< it returned while the ring without it formed, and is chosen since */
	cn_ns offended_at; /**< when either last grew, or its contact last broke */
	cn_ns contact_since; /**< both nodes have heard each other without a break; 0: they do not
			      */
	cn_ns retry_at;      /**< an attempt has just failed, and no other begins before */
};

/** Notes whether this node and that with index idx hear each other. @role owner */
void cn_hold_down_contact(struct cn_detector *d, uint32_t idx, bool in_contact, cn_ns now);

/** The node's daemon has ended; `clean` if it was told to. @role owner */
void cn_hold_down_ended(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now);

/** A ring was installed, and `member` still describes the one before. @role owner */
void cn_hold_down_ring(struct cn_detector *d, const struct cn_node_set *members, cn_ns now);

/** This node was on the losing side, so it holds nothing against the others. @role owner */
void cn_hold_down_forgive(struct cn_detector *d);

/** @return the time before which our ring does not accept the node. @role owner */
cn_ns cn_hold_down_until(const struct cn_detector *d, uint32_t idx);

#endif
