/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of `coronet doctor` for the RDMA transport. They find the port as the daemon does, by
 * this node's address, but from /sys alone, so that a running daemon is not disturbed.
 */
#ifndef CN_DOCTOR_RDMA_H
#define CN_DOCTOR_RDMA_H

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/conf.h"

#include <net/if.h>

/** What the configuration asks of the ports. */
struct cn_doctor_rdma {
	const struct cn_conf_rdma *conf;
	struct cn_doctor_rdma_link {
		union cn_conf_sockaddr address; /**< this node's address; family 0: no such link */
		char interface[IF_NAMESIZE];    /**< the interface with that address; empty: none */
	} link[CN_CONF_PORTS];
	char no_module[512]; /**< why the transport cannot be loaded; empty: it can */
};

/** @return what a configuration asks; valid as long as that. @role control */
struct cn_doctor_rdma cn_doctor_rdma_of(const struct cn_conf *c);

/** Prints the findings for the patient's `rdma`. @role any */
void cn_doctor_rdma(struct cn_doctor *x);

#endif
