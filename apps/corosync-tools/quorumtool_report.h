/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sections of corosync-quorumtool's report: quorum, votes and members. pcs, crmsh and
 * exporters of metrics parse them, down to the order of the columns.
 */
#ifndef CN_TOOLS_QUORUMTOOL_REPORT_H
#define CN_TOOLS_QUORUMTOOL_REPORT_H

#include "apps/corosync-tools/nodes.h"

#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include <stdbool.h>
#include <stdint.h>

/** Where a report comes from, and how it looks. */
struct cn_quorumtool_report {
	cmap_handle_t cmap;
	corosync_cfg_handle_t cfg;
	votequorum_handle_t votes; /**< only with has_votes */
	bool has_votes;            /**< the quorum provider is votequorum */
	unsigned local_nodeid;

	/* The last notification of libquorum. */
	bool quorate;
	struct quorum_ring_id ring;
	uint32_t n_members;
	uint32_t members[CN_NODES_MAX];

	bool hex;           /**< node IDs are hexadecimal */
	bool numeric;       /**< addresses instead of names */
	bool all_links;     /**< each address of a node, not only the first */
	bool device_column; /**< even if no node has a quorum device */
	bool by_name;       /**< members are sorted by name, not by node ID */
};

/** Prints all three sections; needs has_votes. @return the exit status @role any */
int cn_quorumtool_report_status(const struct cn_quorumtool_report *r);

/** Prints the section of the members. @return the exit status @role any */
int cn_quorumtool_report_members(const struct cn_quorumtool_report *r);

#endif
