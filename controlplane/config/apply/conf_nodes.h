/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodelist: sections to nodes, addresses resolved, ids made and checked. Part of the apply
 * step.
 */
#ifndef CN_CONF_NODES_H
#define CN_CONF_NODES_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Fills nodes and n_nodes, in the byte order of the sections' numbers (0, 1, 10, 2), in which the
 * local node is looked for; resolves every address and gives each node its id.
 *
 * @param j run; transport and ip_version are set
 * @return 0 (also with errors appended), -ENOMEM
 * @role any
 * @source corosync.conf(5), nodelist; Corosync exec/totemconfig.c
 */
CN_MUST_CHECK int cn_conf_nodes_apply(struct cn_conf_job *j);

/**
 * Puts the nodes into the order of the file. Call it when the local node has been found.
 *
 * @param c configuration; `local` follows its node
 * @return nothing
 * @role any
 */
void cn_conf_nodes_sort(struct cn_conf *c);

#endif
