/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of a group, behind the calls that `coronet replica mirror` makes of its clients. It
 * writes, elects, trims and loses writes, also while a mirror runs. Its snapshots are read from a
 * live state, so each needs the log up to its last chunk.
 */
#ifndef CN_SIM_MIRROR_GROUP_H
#define CN_SIM_MIRROR_GROUP_H

#include "ipc-shm/replication/disk_log/entry.h"

#define CN_GROUP_NAME      "sim"
#define CN_GROUP_CHUNK_LEN 2048u /**< each begins with the last index that it may hold [bytes] */

/** Declares the linker's wrapper of a function, with that function's type. */
#define CN_FAKE(name) __typeof__(name) fake_##name __asm__("__wrap_" #name)

/** What the group does of itself while a mirror runs. */
enum cn_group_mood {
	CN_GROUP_IDLE,
	CN_GROUP_BUSY,   /**< it writes */
	CN_GROUP_STORMY, /**< it also elects, trims, loses writes and breaks snapshots off */
	CN_GROUP_N_MOODS
};

/** Begins a group with a few entries. */
void cn_group_begin(uint64_t seed);

/** The clients fail after so many polls in all. */
void cn_group_serve(enum cn_group_mood mood, unsigned n_polls);

void cn_group_write(uint64_t n);
void cn_group_elect(void);

/** Keeps the last n entries. */
void cn_group_trim(uint64_t n);

/** Forgets up to n entries, and elects, as a group with no_sync may after a power failure. */
void cn_group_lose(uint64_t n);

/**
 * The group loses the last entries of the next snapshot that it sends beside a log. The log's
 * client gets the new epoch's first entry and is then trimmed away.
 *
 * @param is_told whether the snapshot's client learns of the loss, or hears no more
 */
void cn_group_outdate_snapshot(bool is_told);

/** Takes another id. */
void cn_group_recover(void);

struct cn_log_point cn_group_head(void);
uint64_t cn_group_id(void);

/** How often it has lost entries. */
unsigned cn_group_n_losses(void);

/** Whether a log that ends at `last` has `point`, in any history that the group has had. */
bool cn_group_leads_to(const struct cn_log_point *point, const struct cn_log_point *last);

#endif
