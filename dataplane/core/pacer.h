/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Paces the frames that the poll thread sends (totem.pacing_rate), so that a visit's burst does not
 * overflow the buffer of a switch port. A leaky bucket: in any interval at most the rate, plus
 * CN_PACER_BURST and one frame, goes to the transport. A frame counts once however many members
 * get it, because the rate is that of a receiver's port.
 */
#ifndef CN_PACER_H
#define CN_PACER_H

#include "dataplane/transport/transport.h"
#include "rings/base/time.h"

#include <stdint.h>

/** What may leave back to back [bytes]: a thread that sleeps sends this much a wake-up. */
#define CN_PACER_BURST 16384u
/** What a frame takes on the wire beside its payload [bytes]: UDP, IPv6, VLAN, Ethernet, gap. */
#define CN_PACER_OVERHEAD 90u

/** A pacer. Zeroed, it is off. */
struct cn_pacer {
	uint32_t rate_mbit; /**< 0: frames are not paced */
	cn_ns drained_at;   /**< when all that was sent has left a port of that rate */
};

/**
 * Tells how many frames may be sent now. The pacer is on.
 *
 * @param tx [n] frames that wait, in order
 * @return 0..n
 * @role data
 */
uint32_t cn_pacer_admit(const struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now);

/** Accounts for frames [n] that were sent. The pacer is on. @role data */
void cn_pacer_sent(struct cn_pacer *p, const struct cn_tx *tx, uint32_t n, cn_ns now);

/**
 * Accounts for received packets [n]. Ordered frames have passed the other members' ports too. If
 * they did not count, each visit would begin with a burst, and short visits would exceed the rate.
 * They never hold back a token or an acknowledgement. The pacer is on.
 *
 * @role data
 */
void cn_pacer_received(struct cn_pacer *p, struct cn_frame *const *rx, uint32_t n, cn_ns now);

/**
 * Tells when to send frames that were held back: once half a burst fits, so that they go in
 * batches.
 *
 * @return that time; CN_NEVER: the pacer is off, or admits frames now
 * @role data
 */
cn_ns cn_pacer_deadline(const struct cn_pacer *p, cn_ns now);

#endif
