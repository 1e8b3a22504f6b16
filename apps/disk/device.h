/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A block device in the place of the file `volume`. A label at its start has the volume's length,
 * and a random number that the file `device` in the directory has too: device names can change at
 * a reboot, and the checkpoint must not vouch for another device.
 */
#ifndef CN_DISK_DEVICE_H
#define CN_DISK_DEVICE_H

#include "apps/disk/record.h"
#include "apps/disk/settings.h"

/** Where the volume begins on the device [bytes]. */
#define CN_DEVICE_START (1u << 20)

/**
 * Opens device= for this process alone. Labels it if it holds only zeros and the directory has no
 * device yet. Ends the node at any other device than the directory's.
 *
 * @return its descriptor
 * @role owner
 */
int cn_device_open(int dir_fd);

/** Makes the device's earlier snapshots foreign, as those of another log. @role owner */
void cn_device_renew_id(int dir_fd);

/** @return the unit in which the device erases [bytes] @role owner */
uint64_t cn_device_block_len(void);

/** @return the volume's length [bytes]; 0 on a new device @role owner */
uint64_t cn_device_len(void);

/** Ends the node if the device cannot hold a volume of this length. @role owner */
void cn_device_require(uint64_t len);

/** Syncs the device, and then stores the length. @role owner */
void cn_device_set_len(uint64_t len);

/** @return the label's checkpoint, which counts only beside a CN_INDEX_WITNESSED @role owner */
struct cn_checkpoint cn_device_checkpoint(void);

#endif
