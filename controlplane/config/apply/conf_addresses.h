/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds addresses in the nodelist with which nodes cannot reach each other. Part of the apply step.
 */
#ifndef CN_CONF_ADDRESSES_H
#define CN_CONF_ADDRESSES_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Checks every link: one address family, no address twice, only addresses of single hosts,
 * loopback only if all nodes are on this host, and a zone for a link-local address.
 *
 * A fault is an error only if this node can never join another one. Otherwise the other nodes may
 * form a ring, and the fault is a warning with `needs_fix` set.
 *
 * @param j run; nodes, their addresses and the local node are set
 * @return 0 (also with errors appended), -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_addresses_check(struct cn_conf_job *j);

#endif
