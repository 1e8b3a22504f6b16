/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a file with two RDMA links has to fulfil. Other files pass these checks.
 */
#ifndef CN_CONF_RDMA_LINKS_H
#define CN_CONF_RDMA_LINKS_H

#include "controlplane/config/apply/conf_job.h"

/** Checks the mode and the resolved addresses. @return false: an error was added. @role any */
CN_MUST_CHECK bool cn_conf_rdma_links_check(struct cn_conf_job *j);

/** Checks the links' multicast groups, once those are set. @role any */
void cn_conf_rdma_links_check_groups(struct cn_conf_job *j);

#endif
