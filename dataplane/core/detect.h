/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the failure detector to the poll core: its packets, its timers, and its proposals to the
 * control plane. Every call needs a core that has a detector, unless it says otherwise.
 */
#ifndef CN_DETECT_H
#define CN_DETECT_H

#include "dataplane/totem/ring.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_core;
struct cn_peer_list;

/** Makes the detector, if the settings ask for one. @return 0; -ENOMEM @role control */
CN_MUST_CHECK int cn_detect_open(struct cn_core *c);

/** The list of configured nodes has changed. @role owner of c */
void cn_detect_peers(struct cn_core *c, const struct cn_peer_list *list);

/**
 * Shows the detector a received frame; also to be called without a detector.
 *
 * @param f lent; not an ordered frame
 * @return false if it is the detector's own, or is to be dropped
 * @role data
 */
bool cn_detect_receive(struct cn_core *c, const struct cn_frame *f);

/**
 * Runs the detector's timers, lends its proposal to the control plane, and ends the ring for it.
 *
 * @param more_waits true unless the receive queue was found empty
 * @return units of work done
 * @role data
 */
uint32_t cn_detect_run(struct cn_core *c, bool more_waits);

/** The ring was handed to the control plane. @role data */
void cn_detect_ring_down(struct cn_core *c, enum cn_down why);

/** A notice of a daemon's end has come outside the transport. Needs a detector. @role data */
void cn_detect_ended(struct cn_core *c, uint32_t nodeid, uint64_t incarnation);

/** Publishes a snapshot of the detector; also to be called without one. @role data */
void cn_detect_publish(struct cn_core *c);

/** A frame is about to be sent. Marks a MERGE DETECT, precedes a leave, and shows the detector a
 * JOIN's failed list. @role data */
void cn_detect_sending(struct cn_core *c, struct cn_frame *f);

/** A frame that is longer than c->split_above was sent: sends its segments. @role data */
void cn_detect_split(struct cn_core *c, const struct cn_frame *f, uint32_t to);

/**
 * Takes a received SEGMENT; also to be called without a detector.
 *
 * @return the frame that it completes, the caller's; NULL: none
 * @role data
 */
struct cn_frame *cn_detect_reassemble(struct cn_core *c, struct cn_frame *segment);

/** @return how many heartbeats were sent and received since the last call. @role data */
uint32_t cn_detect_heartbeats(struct cn_core *c);

#endif
