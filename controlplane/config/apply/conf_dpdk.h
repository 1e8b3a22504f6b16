/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The dpdk part of the apply step: ports, their addresses, and whether they fit the node list.
 */
#ifndef CN_CONF_DPDK_H
#define CN_CONF_DPDK_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Reads the port sections; addresses that are no addresses give errors.
 *
 * @param j run; node list not read yet
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_dpdk_apply(struct cn_conf_job *j);

/**
 * Says whether an address is one of our ports', which the kernel knows nothing of.
 *
 * @param c configuration, ports read
 * @param a address
 * @return true if the transport is dpdk and a port has it
 * @role any
 */
bool cn_conf_dpdk_is_local(const struct cn_conf *c, const union cn_conf_sockaddr *a);

/**
 * Settles what depends on the node list and checks that links and ports fit.
 *
 * @param j run; local node and links known
 * @return nothing
 * @role any
 */
void cn_conf_dpdk_finish(struct cn_conf_job *j);

#endif
