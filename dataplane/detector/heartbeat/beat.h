/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends our heartbeats: a periodic one to all configured nodes, and extra ones to the nodes that
 * need them. Extra ones go only to nodes that we hear, since a kernel holds packets for a host that
 * is off, and more would fill the send buffer.
 */
#ifndef CN_BEAT_H
#define CN_BEAT_H

#include "rings/base/time.h"

struct cn_detector;

/** Sends the periodic heartbeat, and sets `periodic_at`. @role owner */
void cn_beat_periodic(struct cn_detector *d, cn_ns now);

/** Sends an extra heartbeat if one is due. @role owner */
void cn_beat_extra(struct cn_detector *d, cn_ns now);

/** @return when an extra heartbeat is due; CN_NEVER: none is. O(n). @role owner */
cn_ns cn_beat_extra_at(const struct cn_detector *d);

#endif
