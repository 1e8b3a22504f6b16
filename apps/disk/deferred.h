/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The erases that are applied, but not yet on the medium, in steps of one MiB. The table is not
 * stored: a checkpoint follows a sync, which finishes them all.
 */
#ifndef CN_DISK_DEFERRED_H
#define CN_DISK_DEFERRED_H

#include "apps/disk/settings.h"

/** The length of a step, for which a request may have to wait [bytes]. */
#define CN_DEFERRED_LEN (UINT64_C(1) << 20)

/** What is left to do in a step. */
enum cn_deferred_step { CN_DEFERRED_DONE, CN_DEFERRED_TRIM, CN_DEFERRED_ALLOCATE };

/**
 * Sets the whole steps in a range. It waits for no running step, since requests would wait too.
 * @role any
 */
void cn_deferred_set(uint64_t offset, uint64_t end, enum cn_deferred_step step);

/**
 * Claims the first open step that the range touches, and moves *offset to its start. It waits for
 * the steps that another thread has claimed.
 *
 * @return what to do in that step; CN_DEFERRED_DONE: none is open
 * @role any
 */
enum cn_deferred_step cn_deferred_claim(uint64_t *offset, uint64_t end);

/** Claims the consecutive trims from `offset` on, without waiting. @return their end @role any */
uint64_t cn_deferred_claim_trims(uint64_t offset, uint64_t end);

/** Ends claimed steps. One that was set again meanwhile stays open. @role any */
void cn_deferred_release(uint64_t offset, uint64_t end);

/** @return true while any step is open @role any */
bool cn_deferred_any(void);

/** @return where open steps begin from `offset` on, or else `end` @role any */
uint64_t cn_deferred_next(uint64_t offset, uint64_t end);

#endif
