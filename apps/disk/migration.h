/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens the table at a start, and builds it for an adopted image or an earlier release's volume. */
#ifndef CN_DISK_MIGRATION_H
#define CN_DISK_MIGRATION_H

#include "apps/disk/volume.h"

/** May read all of the volume's data. @param found of cn_volume_open() @role owner */
void cn_migration_open(enum cn_volume_origin origin, const struct cn_index *found);

#endif
