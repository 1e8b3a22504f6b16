/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A store-and-forward switch for the simulated network: senders' links of one rate, and egress
 * ports of another with a buffer of their own that drops at the tail.
 */
#ifndef CN_SWITCH_H
#define CN_SWITCH_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** The switch of a run. Zeroed: there is none, and packets take no time to send. */
struct cn_switch_conf {
	uint32_t sender_mbit;  /**< from each node to the switch */
	uint32_t port_mbit;    /**< from the switch to each node */
	uint32_t buffer_bytes; /**< of each egress port */
	uint32_t slow_mbit;    /**< of the port to the last node; 0: as the others */
	bool no_multicast;     /**< a sender's link carries a copy for each receiver */
};

/** The two directions of one node's cable: when each has sent all that it has queued. */
struct cn_switch_port {
	cn_ns ingress_free_at;
	cn_ns egress_free_at;
};

/** A node sends a datagram. @return how long it takes until the switch has all of it */
cn_ns cn_switch_ingress(
	const struct cn_switch_conf *conf, struct cn_switch_port *from, uint32_t len, cn_ns now);

/** The switch forwards a datagram. @return how long until it has left; CN_NEVER: it is dropped */
cn_ns cn_switch_egress(
	const struct cn_switch_conf *conf, struct cn_switch_port *to, uint32_t len, cn_ns now);

#endif
