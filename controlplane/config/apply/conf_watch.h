/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodes' watch addresses: where the kernel carries the notice of a daemon's end, although the
 * ring bypasses it.
 */
#ifndef CN_CONF_WATCH_H
#define CN_CONF_WATCH_H

#include "controlplane/config/conf.h"

struct cn_conf_job;

/** Reads and checks each node's watch_addr, once the ring's addresses are known. @role any */
void cn_conf_watch_apply(struct cn_conf_job *j);

/**
 * @return the node's watch_addr, or with RDMA its ring0_addr, with the port of the first link;
 *   family 0: it has none
 * @role any
 */
union cn_conf_sockaddr cn_conf_watch_addr(const struct cn_conf *c, const struct cn_conf_node *n);

/**
 * @return with RDMA the node's ring1_addr and that link's port, so that a notice outlasts the loss
 *   of a fabric; family 0: it has none
 * @role any
 */
union cn_conf_sockaddr cn_conf_watch_standby(const struct cn_conf *c, const struct cn_conf_node *n);

#endif
