/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds damaged blocks, and gets them from the other nodes. In each round a node verifies a window
 * of its blocks, and asks the others for their entries there and for the bytes that it lacks.
 * docs/internals/disk.md has the rules. The caller brings the time and the messages, from one
 * thread, which is the owner.
 */
#ifndef CN_DISK_REPAIR_H
#define CN_DISK_REPAIR_H

#include "apps/disk/blocks.h"

#include <coronet/coronet.h>

/** What a round has found out about a block. */
enum cn_repair_outcome {
	CN_REPAIR_PENDING,
	CN_REPAIR_RETRY,      /**< it is sound now, or the table has changed */
	CN_REPAIR_UNANSWERED, /**< some voter has not told whether it has the block */
	CN_REPAIR_LOST,       /**< no voter has it */
};

struct cn_repair_report {
	uint64_t n_repaired; /**< blocks of the volume and of the table, since the start */
	enum coronet_damage damage;
	uint64_t block; /**< one that is still damaged, or CN_NO_BLOCK */
};

/** Sends a message to the other nodes. It may be lost. */
typedef void cn_repair_send_fn(const void *message, size_t len);

/** @param nonce a random number, which tells this run's rounds from others @role owner */
void cn_repair_init(uint64_t nonce, cn_repair_send_fn *send);

/**
 * Says whether the table is exactly that of the applied index, in a replica that is ready. After a
 * start or a restore it may have later writes, until a read barrier has passed.
 *
 * @param history 0: it is not; else a number that only the nodes of this very disk have
 * @role any
 */
void cn_repair_set_current(uint64_t history, uint32_t n_voters);

/** @return what was last said so @role any */
bool cn_repair_is_current(void);

/**
 * The caller holds cn_table_lock, under which it has applied the log up to this index.
 *
 * @param change what the last record has changed; or NULL
 * @param index 0: the volume is being replaced
 * @role any
 */
void cn_repair_note_applied(const struct cn_record *change, uint64_t index);

/** So many other nodes get the messages from now on. @role owner */
void cn_repair_set_peers(uint32_t n_peers);

/** @return true if that is not 0 @role any */
bool cn_repair_has_peers(void);

/** So many voters run, with a repair or without. @role any */
void cn_repair_set_running(uint32_t n_voters);

/** @return false if one of them gets no messages, as a release without a table @role any */
bool cn_repair_has_all_running(void);

/** Ends and begins rounds. @return when to call it again at the latest [ms] @role owner */
uint64_t cn_repair_tick(uint64_t now_ms);

/** @return true if a message would count for more once this node has caught up @role owner */
bool cn_repair_is_early(const void *message, size_t len);

/** Takes another node's message, aligned to 8. @role owner */
void cn_repair_receive(const void *message, size_t len);

/** Has the next round begin at this block. One at a time, under cn_table_lock. @role any */
void cn_repair_demand(uint64_t block);

/** @return the outcome for the block of the last demand; under that lock too @role any */
enum cn_repair_outcome cn_repair_outcome(void);

/** @return what the administrator is to be told @role any */
struct cn_repair_report cn_repair_report(void);

#endif
