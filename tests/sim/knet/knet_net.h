/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A knet endpoint between a simulated node and its end of the network (net.h). The datagrams of all
 * links meet the network's faults, and each link can have a loss of its own on top. A run has such
 * endpoints if its options name a struct cn_knet_net_conf.
 */
#ifndef CN_SIM_KNET_NET_H
#define CN_SIM_KNET_NET_H

#include "dataplane/transport/transport.h"
#include "tests/sim/sim.h"

#define CN_KNET_NET_LINKS 3U

/** The links of a run. A play may change the losses at any time. */
struct cn_knet_net_conf {
	uint32_t n_links; /**< 1 to CN_KNET_NET_LINKS */
	enum cn_link_mode mode;
	/** By the indices of sender and receiver, and by link; CN_PPM: cut. */
	uint32_t loss_ppm[CN_SIM_NODES_MAX][CN_SIM_NODES_MAX][CN_KNET_NET_LINKS];
};

/** Its operations; close() also closes the network's end. */
extern const struct cn_transport_ops cn_knet_net_ops;

/**
 * Puts an endpoint on top of a node's end of the network.
 *
 * @param wire of cn_net_join()
 * @return the transport, for cn_knet_net_ops
 * @role any
 */
struct cn_transport *cn_knet_net_open(struct cn_node *node, struct cn_transport *wire);

#endif
