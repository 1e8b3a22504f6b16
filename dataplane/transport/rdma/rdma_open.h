/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The steps of opening a transport. Its verbs are the system's, except in tests.
 */
#ifndef CN_RDMA_OPEN_H
#define CN_RDMA_OPEN_H

#include "dataplane/transport/rdma/rdma.h"

/** Chooses the verbs of transports opened from now on. @role control, before memory() */
void cn_rdma_open_verbs(const struct cn_verbs *v);

/** cn_rdma_port_open() with those verbs. @return as there. @role control, at start */
CN_MUST_CHECK int cn_rdma_open_port(const struct cn_transport_conf *conf, struct cn_rdma_port **ret,
	char *errbuf, uint32_t errlen);

/**
 * As open() of the interface, for one link.
 *
 * @param port has its memory; one of two also has its queues, or is shut. Set to NULL once the
 *        transport has taken it
 * @param dual NULL: this is the only link
 * @return as there
 * @role control, at start
 */
CN_MUST_CHECK int cn_rdma_open_rail(const struct cn_transport_conf *conf,
	struct cn_rdma_port **port, struct cn_rdma_dual *dual, struct cn_transport **ret,
	char *errbuf, uint32_t errlen);

#endif
