/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Flow rules, set by ethdev.c. One gives the token its own receive queue, so that a burst of other
 * frames cannot make the device drop it. Others separate our VLAN from the kernel's traffic on a
 * shared port. Rules last until the device is stopped.
 */
#ifndef CN_STEER_H
#define CN_STEER_H

#include "dataplane/transport/dpdk/dpdk.h"

/** Queue of everything else, and of the token. */
#define CN_STEER_REST  0u
#define CN_STEER_TOKEN 1u

/**
 * Sets the token's rule. The device has to match the type of the message, or else the DSCP of
 * control packets. With multicast, the last resort is whatever comes to our own address.
 *
 * @param p      port, started with two receive queues
 * @param id     DPDK's number of one of its cards
 * @param errbuf [errlen] why not, on failure
 * @return 0; -errno: the device cannot
 * @role control, or helper
 */
CN_MUST_CHECK int cn_steer_token(
	const struct cn_dpdk_port *p, uint16_t id, char *errbuf, uint32_t errlen);

/**
 * Leaves all traffic to the kernel that no rule claims.
 *
 * @param p port, not configured yet
 * @return 0; -errno, with the driver's message in the buffer of eal_log.h
 * @role control, or helper
 */
CN_MUST_CHECK int cn_steer_isolate(const struct cn_dpdk_port *p);

/**
 * Claims the frames of the port's VLAN that go to some MAC addresses.
 *
 * @param p    port, isolated and started
 * @param macs [n]
 * @return 0; -errno, with the driver's message in the buffer of eal_log.h
 * @role control, or helper
 */
CN_MUST_CHECK int cn_steer_vlan(
	const struct cn_dpdk_port *p, const struct rte_ether_addr *macs, uint32_t n);

/** Removes the rules from all cards of a port. @role control */
void cn_steer_flush(const struct cn_dpdk_port *p);

#endif
