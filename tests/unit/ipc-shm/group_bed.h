/* SPDX-License-Identifier: BSD-3-Clause */
/* A group's handle whose node is the test: it writes the records that the handle polls. */
#ifndef CN_GROUP_BED_H
#define CN_GROUP_BED_H

#include "ipc-shm/lib/coronet/group_handle.h"

/** Capacity of each queue [bytes]. They are mapped only once, so a test must not fill them. */
#define GROUP_BED_BYTES 65536u

/** Opens the one handle, as process 1 of node 1. @return the handle; 0: that has failed */
coronet_group_t group_bed_open(void);

/** Publishes a record of head and body. @return false: the delivery queue is used up */
bool group_bed_put(uint16_t type, const void *head, size_t head_len, const void *body, size_t len);

#endif
