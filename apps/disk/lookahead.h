/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Judges a suspect volume by this node's own log, before the replica starts.
 *
 * The replica replays its log only as far as it knows it to be committed, and after a crash it
 * learns the rest from a new commit. That commit may need a peer that first needs this node's
 * snapshot. If that had to wait for the replay, both nodes would wait for each other. So a start
 * reads the records behind the checkpoint itself. It applies none of them.
 */
#ifndef CN_DISK_LOOKAHEAD_H
#define CN_DISK_LOOKAHEAD_H

#include "apps/disk/index.h"

/**
 * Clears each suspect whose block has the bytes of a logged record.
 *
 * @param found what the start has found in `index`
 * @return the replay's end if no record changes some suspect's block, which proves the volume
 *   outdated; otherwise 0, also if the log cannot be read
 * @role owner
 */
uint64_t cn_lookahead_judge(const struct cn_index *found, struct cn_witnesses *witnesses);

#endif
