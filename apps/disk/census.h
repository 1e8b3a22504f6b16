/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How a log gets its size, without which no write is fenced. While the log has none, each voter
 * announces its size= in a second group. The size of a majority is then logged, so that one node
 * with a wrong size= cannot set it for all.
 */
#ifndef CN_DISK_CENSUS_H
#define CN_DISK_CENSUS_H

#include "apps/disk/settings.h"

#include <coronet/coronet.h>

/** Leaves the second group, if this node is in it. @role owner */
void cn_census_leave(void);

/**
 * Joins that group, and exchanges the announcements. Ends the node if a majority has another size.
 *
 * @param ret_fd to sleep on; negative: none
 * @return true if a majority of the voters has announced this node's size
 * @role owner
 */
bool cn_census_poll(const struct coronet_replica_status *status, int *ret_fd);

#endif
