/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two views that corosync-cfgtool gives of the links between this node and the others.
 */
#ifndef CN_TOOLS_CFGTOOL_LINKS_H
#define CN_TOOLS_CFGTOOL_LINKS_H

#include <corosync/cfg.h>
#include <stdbool.h>

/**
 * -s: prints each link, and whether it reaches each node.
 *
 * @param only  the number or local address of the one link to print; if NULL or none has it, all
 * @param brief one character per node
 * @return the exit status
 * @role any
 */
int cn_cfgtool_links_by_link(corosync_cfg_handle_t cfg, const char *only, bool brief);

/** -n: prints each reachable node with its links. @return the exit status @role any */
int cn_cfgtool_links_by_node(corosync_cfg_handle_t cfg);

#endif
