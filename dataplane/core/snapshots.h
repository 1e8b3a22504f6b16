/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands the failure detector's snapshots from the poll thread to the control thread, by a triple
 * buffer: each thread owns one snapshot and swaps it for the spare one. Neither waits for the
 * other or wakes it.
 */
#ifndef CN_SNAPSHOTS_H
#define CN_SNAPSHOTS_H

#include "dataplane/detector/snapshot.h"

struct cn_snapshots;

/**
 * Allocates the buffers. They are laid out for the largest cluster, but only the pages that the
 * configured nodes need are ever touched.
 *
 * @return them, to be given to free(); NULL: no memory
 * @role control
 */
struct cn_snapshots *cn_snapshots_alloc(void);

/** @return the snapshot to fill; it has any earlier content. @role data */
struct cn_snapshot *cn_snapshots_next(struct cn_snapshots *s);

/** Publishes that snapshot, in place of any that was not read. @role data */
void cn_snapshots_publish(struct cn_snapshots *s);

/** @return the newest snapshot, valid until the next call; zeroed at first. @role control */
const struct cn_snapshot *cn_snapshots_latest(struct cn_snapshots *s);

#endif
