/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the RDMA transport is opened with beyond struct cn_transport_conf. Plain values; no verbs
 * header, so that the control plane can fill it in builds without RDMA, too.
 */
#ifndef CN_RDMA_CONF_H
#define CN_RDMA_CONF_H

#include "dataplane/transport/address.h"
#include "rings/arena/hugepages.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** How frames to all nodes travel. */
enum cn_rdma_data {
	CN_RDMA_DATA_AUTO,      /**< multicast if the device has it, else connections */
	CN_RDMA_DATA_MULTICAST, /**< multicast; a device without it is an error */
	CN_RDMA_DATA_RC         /**< to each node by its own connection */
};

/** The ports; `device`, `port` and `gid_index` are about link 0. Strings outlive the transport. */
struct cn_rdma_conf {
	const char *device; /**< as rxe0 or mlx5_0; NULL: the one that has the address */
	uint8_t port;       /**< physical port, from 1; 0: the one that has the address */
	enum cn_rdma_data data;
	int32_t gid_index;             /**< index of the GID to send from; -1: the address's own */
	int32_t pkey;                  /**< partition key; -1: the network device's */
	uint8_t service_level;         /**< 0 to 15 */
	uint8_t traffic_class;         /**< 0 to 255 */
	uint8_t control_service_level; /**< of tokens and membership packets; 0: service_level */
	uint8_t control_traffic_class; /**< likewise; 0: traffic_class */
	uint8_t ack_timeout;           /**< 4.096 us * 2^n until a packet is sent again; 1 to 31 */
	uint8_t retry_count;           /**< repetitions until a peer counts as gone; 1 to 6 */
	bool block;                    /**< the poll thread sleeps: open a completion channel */
	bool watched;                  /**< a watcher is started to report this node's crash */
	bool stepped; /**< no thread for connections: the caller steps them (tests) */
	enum cn_hugepages_want hugepages;
	uint32_t window;             /**< frames of a ring that are to be in flight at a time */
	struct cn_addr second_local; /**< own address on link 1; family NONE: there is one link */
	struct cn_addr second_group;
	const cn_ns *clock; /**< the time for pings (tests); NULL: the system's */
};

#endif
