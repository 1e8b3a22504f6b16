/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two threads that work without the server's lock: one frees erased space, and one runs the
 * repair, whose messages go through the group NAME.repair.
 */
#ifndef CN_DISK_UPKEEP_H
#define CN_DISK_UPKEEP_H

#include "apps/disk/repair.h"

/** @param nonce a random number. @return false if a thread cannot start @role any */
bool cn_upkeep_start(uint64_t nonce);

/** Ends the threads. No read may be open. @role any */
void cn_upkeep_stop(void);

/** Waits for one round of the repair at this block. @return what it has found @role any */
enum cn_repair_outcome cn_upkeep_repair(uint64_t block);

#endif
