/* SPDX-License-Identifier: BSD-3-Clause */
/* The room on the disk that the log must leave for the next snapshot. */
#ifndef CN_DURABLE_ROOM_H
#define CN_DURABLE_ROOM_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_durable;

/** Lengths are in bytes. The last four are of the snapshot that is written, sent or received. */
struct cn_durable_room {
	cn_ns stalls_at; /**< while an append waits: when that becomes a stall; else 0 */
	bool is_stalled;
	uint64_t least; /**< the next snapshot needs more, by one that has met a full disk; or 0 */
	/** Just above that attempt's free space; 0 once another has begun. */
	uint64_t retry_len;
	uint64_t capacity; /**< the directory's capacity, as the store last reported it */
	/** Capacity at the last snapshot, or as estimated at the start. */
	uint64_t former_capacity;
	uint64_t need;     /**< expected length of the snapshot */
	uint64_t copied;   /**< of that */
	uint64_t budget;   /**< what the log may grow by until the snapshot is complete */
	uint64_t appended; /**< of that */
};

/** The directory is loaded; `stored` is the capacity in its snapshot, or 0. @role owner */
void cn_durable_room_load(struct cn_durable *d, uint64_t capacity, uint64_t stored);

/** A snapshot begins, for the disk or a peer, or from a peer. @role owner */
void cn_durable_room_begin(struct cn_durable *d);

/** Records that this replica's own snapshot has failed on a full disk or quota. @role owner */
void cn_durable_room_note_full(struct cn_durable *d);

/** The store has reported its capacity [bytes]. @role owner */
void cn_durable_room_note_capacity(struct cn_durable *d, uint64_t capacity);

/**
 * @return whether a retry of this replica's own snapshot would fail like the last attempt.
 * @role owner
 */
bool cn_durable_room_bars_retry(const struct cn_durable *d);

/** Notes whether the next append is waiting for a snapshot. @role owner */
void cn_durable_room_note_wait(struct cn_durable *d, bool waits);

/**
 * @return whether the next snapshot can fit, if it is as long as the last one, or as an attempt has
 *   shown since
 * @role owner
 */
bool cn_durable_room_fits_snapshot(const struct cn_durable *d);

/** @return whether a snapshot is due early, for lack of room. @role owner */
bool cn_durable_room_is_short(const struct cn_durable *d);
/** @return whether a snapshot that is due has room to wait for a peer's. @role owner */
bool cn_durable_room_lets_wait(const struct cn_durable *d);

/** @return the log that a snapshot can be followed by before that [bytes]. @role owner */
uint64_t cn_durable_room_round_len(const struct cn_durable *d);

/** @return whether more log may take room that the next snapshot needs. @role owner */
bool cn_durable_room_is_used_up(const struct cn_durable *d);

/** @return the most log before the snapshot that peers and followers may hold. @role owner */
uint64_t cn_durable_room_for_others(const struct cn_durable *d);

/** @return whether the next snapshot needs the room of the log that others hold. @role owner */
bool cn_durable_room_ends_holds(const struct cn_durable *d);

/** @return whether the next append has to wait for a snapshot. @role owner */
bool cn_durable_room_holds_log(struct cn_durable *d);

#endif
