/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group's link to an IPC server, for group_node.c, which builds on it.
 */
#ifndef CN_GROUP_DAEMON_H
#define CN_GROUP_DAEMON_H

#include "ipc-shm/lib/coronet/group_handle.h"

/**
 * Attaches to the cpg service and joins.
 *
 * @param node an embedded node, which runs while the link waits for it; NULL: the daemon
 * @param ret  for cn_group_open(), or to be closed by its own operation
 * @return as coronet_join()
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_group_daemon_join(const struct coronet_node *node,
	const struct cn_req_cpg_join *join, struct cn_group_link *ret);

#endif
