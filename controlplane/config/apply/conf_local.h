/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which node of the nodelist this host is. Part of the apply step.
 */
#ifndef CN_CONF_LOCAL_H
#define CN_CONF_LOCAL_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Sets `local`. A node id given with the host description decides alone; otherwise names and
 * addresses are compared step by step, and the first hit wins.
 *
 * @param j run; nodes are in the byte order of their sections' numbers
 * @return nothing; an error is appended if no node is this host
 * @role any
 * @source Corosync exec/totemconfig.c find_local_node()
 */
void cn_conf_local_find(struct cn_conf_job *j);

#endif
