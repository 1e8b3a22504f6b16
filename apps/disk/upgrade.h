/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When the log may leave the format of 0.3.0, whose plugin ends at any record but an extent. Until
 * then each node announces its size in a second group, which that plugin does not join. Once every
 * voter is there, the size that a majority has goes into the log.
 */
#ifndef CN_DISK_UPGRADE_H
#define CN_DISK_UPGRADE_H

#include "apps/disk/settings.h"

#include <coronet/coronet.h>

enum cn_upgrade {
	CN_UPGRADE_BLOCKED, /**< a voter is down, or runs 0.3.0: serve clients with extents */
	CN_UPGRADE_PENDING, /**< this node's size is in doubt: clients wait */
	CN_UPGRADE_DUE,     /**< log this node's size */
};

/** Joins the second group. @return as coronet_join() @role owner */
cs_error_t cn_upgrade_join(void);

/** Leaves that group, if this node is in it. @role owner */
void cn_upgrade_leave(void);

/** @return true if a majority of the voters has announced this node's size @role owner */
bool cn_upgrade_has_majority(void);

/**
 * Exchanges the announcements. Ends the node if a majority has another size.
 *
 * @param ret_fd to sleep on; negative: none
 * @return what to do now
 * @role owner
 */
enum cn_upgrade cn_upgrade_poll(const struct coronet_replica_status *status, int *ret_fd);

#endif
