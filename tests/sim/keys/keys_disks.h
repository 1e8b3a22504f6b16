/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulated disks behind the keys engine's store (keys_store.h), in virtual time. A daemon that
 * ends loses its power: what was not synced is lost, or survives in part.
 */
#ifndef CN_KEYS_DISKS_H
#define CN_KEYS_DISKS_H

#include "rings/base/time.h"
#include "tests/sim/rng.h"

enum cn_keys_disk_fault { CN_KEYS_DISK_SOUND, CN_KEYS_DISK_HANGS, CN_KEYS_DISK_FAILS };

/** Empties all disks, and draws their speeds. @return nothing. @role any */
void cn_keys_disks_reset(struct cn_rng *rng);
/** Applies to the node's write in progress and later ones. @return nothing. @role any */
void cn_keys_disks_fault(uint32_t node, enum cn_keys_disk_fault fault);
/** Advances the time, and ends the writes that are due. @return nothing. @role any */
void cn_keys_disks_run(cn_ns span);
/** @return the virtual time. @role any */
cn_ns cn_keys_disks_now(void);

#endif
