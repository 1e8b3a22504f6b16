/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The links: interface sections, ports, own addresses, the multicast group. Part of the apply step.
 */
#ifndef CN_CONF_LINKS_H
#define CN_CONF_LINKS_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Fills the links from their interface sections.
 *
 * @param j run; the defaults of the links are in place
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_links_apply(struct cn_conf_job *j);

/**
 * Checks the links against the nodes and each other, and sets ports, own addresses and the
 * multicast group.
 *
 * @param j run; nodes, their addresses and the local node are set
 * @return nothing; errors are appended
 * @role any
 * @source corosync.conf(5), interface; Corosync exec/totemconfig.c
 */
void cn_conf_links_finish(struct cn_conf_job *j);

/**
 * Derives the multicast group of a cluster without mcastaddr.
 *
 * @param cluster_name name of the cluster
 * @param link         number of the link, 0 to 7
 * @param family       AF_INET or AF_INET6
 * @param ret          group; port 0
 * @return nothing
 * @role any
 * @source Corosync exec/totemconfig.c get_cluster_mcast_addr()
 */
void cn_conf_links_group(
	const char *cluster_name, unsigned link, int family, union cn_conf_sockaddr *ret);

#endif
