/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core's transmit queue. Frames of the ordering core collect here, so that the transport
 * gets them in batches, and wait while it is full or paced.
 */
#ifndef CN_OUTBOX_H
#define CN_OUTBOX_H

#include "rings/base/frame.h"

#include <stdint.h>

struct cn_core;

/** Offers the first n frames of the outbox to the transport; the rest stays. @return frames taken
 * @role data */
uint32_t cn_outbox_send(struct cn_core *c, uint32_t n);

/** Sends as much of the outbox as pacing allows now. @return frames that the transport took @role
 * data */
uint32_t cn_outbox_flush(struct cn_core *c);

/** Drops what waits to be sent, as if it were lost on the wire. @role data */
void cn_outbox_drop(struct cn_core *c);

/** Tells the transport who needs the ring's own frames. @role data */
void cn_outbox_members(struct cn_core *c, const uint32_t *members, uint32_t n);

/**
 * Sends a frame that the control plane lends. The next command may already return it, so it is
 * either sent now or lost; membership repeats whatever matters.
 *
 * @role data
 */
void cn_outbox_send_lent(struct cn_core *c, struct cn_frame *f, uint32_t to);

/** Queues a frame, holding it. If the transport has been stuck for a whole outbox it counts as
 * lost. @role data */
void cn_outbox_add(struct cn_core *c, struct cn_frame *f, uint32_t to);

#endif
