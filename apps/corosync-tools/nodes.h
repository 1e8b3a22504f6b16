/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the tools ask a daemon about the nodes of its configuration: their IDs and names, from the
 * keys nodelist.node.N.*, and their addresses.
 */
#ifndef CN_TOOLS_NODES_H
#define CN_TOOLS_NODES_H

#include "rings/base/limits.h"

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdint.h>

/** The node list, by ascending node ID. */
struct cn_nodes {
	uint32_t n;
	struct cn_nodes_entry {
		uint32_t nodeid;
		uint32_t idx; /**< the N of its keys */
	} node[CN_NODES_MAX];
};

/** The addresses of a node as text, in the order of its links. */
struct cn_nodes_addrs {
	uint32_t n;
	char text[CFG_MAX_LINKS][NI_MAXHOST];
};

/** Reads the node list. @return CS_OK; CS_ERR_TOO_BIG; an error of libcmap @role any */
cs_error_t cn_nodes_read(cmap_handle_t cmap, struct cn_nodes *ret);

/** The configured name of a node. @return to be freed; NULL: it has none @role any */
char *cn_nodes_name(cmap_handle_t cmap, const struct cn_nodes *nodes, uint32_t nodeid);

/**
 * Reads the addresses of a node.
 *
 * @param resolve gives host names for the addresses that have one
 * @return as corosync_cfg_get_node_addrs()
 * @role any
 */
cs_error_t cn_nodes_addrs(
	corosync_cfg_handle_t cfg, uint32_t nodeid, bool resolve, struct cn_nodes_addrs *ret);

/** Prints the addresses with a separator between them. @role any */
void cn_nodes_print_addrs(const struct cn_nodes_addrs *addrs, const char *separator);

#endif
