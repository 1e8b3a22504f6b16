/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A small replica's directory with every kind of record in it. tests/data/replica/v1 is what
 * version 1 of the format made of it. v3 has such entries up to 10, the last in a reused segment.
 *
 * Replica 2 of "sample" has promised epoch 3. Entry 1 begins epoch 1, and 9 epoch 3; 10 adds
 * replica 4 to 1, 2 and 3. The others up to 14 are writes of "write INDEX"; 12 has 5,000 bytes.
 * Entry N's time is N seconds after 2026-01-01. A snapshot at 6 has the chunks "first" and
 * "second", the log is trimmed up to 3, and entries of epoch 2 were removed again.
 */
#ifndef CN_STORE_SAMPLE_H
#define CN_STORE_SAMPLE_H

#include "ipc-shm/replication/disk_log/store.h"

#define CN_SAMPLE_SEGMENT_LEN (4 * CN_FS_BLOCK)
#define CN_SAMPLE_ENTRY_MAX   8192u /**< [bytes] */

/** Fills an empty directory. */
void cn_sample_write(struct cn_fs *fs);

/** Makes the entry after `previous` in ret[CN_SAMPLE_ENTRY_MAX], and returns its size. */
size_t cn_sample_entry(const struct cn_log_point *previous, uint64_t epoch, void *ret);

#endif
