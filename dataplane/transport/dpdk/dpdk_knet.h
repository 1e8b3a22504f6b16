/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The DPDK transport's knet form: drives a knet endpoint with the ports, port n as link n. The
 * endpoint chooses the links, so trunk.c only starts and flushes the ports. Called by dpdk.c.
 */
#ifndef CN_DPDK_KNET_H
#define CN_DPDK_KNET_H

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/knet/endpoint.h"

/** The endpoint and what it needs. */
struct cn_dpdk_knet {
	struct cn_knet *endpoint;
	struct cn_decompress *decompress;
	uint32_t mtu[CN_DPDK_PORTS];       /**< what the endpoint was told of each port [bytes] */
	uint32_t first_port;               /**< the one that was polled first last time */
	uint8_t joined[CN_FRAME_MAX + 20]; /**< a datagram of several mbufs; IPv6's are 20 longer */
};

/**
 * Makes t->knet. The ports are open.
 *
 * @return 0; as cn_knet_open()
 * @role control
 */
CN_MUST_CHECK int cn_dpdk_knet_open(struct cn_transport *t, const struct cn_transport_conf *conf);

/** Frees it; NULL and half-open ones too. @role control, after the poll thread */
void cn_dpdk_knet_close(struct cn_dpdk_knet *k);

/** As tx(). @return as there. @role data */
uint32_t cn_dpdk_knet_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);

/** As rx(); also does what is due. @return as there. @role data */
uint32_t cn_dpdk_knet_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max);

/** As links_set(). @return 0; -EINVAL: the links are not the ports'. @role data */
CN_MUST_CHECK int cn_dpdk_knet_links_set(struct cn_transport *t, const struct cn_links_conf *conf);

/** @return the time until the endpoint's deadline. @role data */
cn_ns cn_dpdk_knet_wait_max(const struct cn_transport *t);

#endif
