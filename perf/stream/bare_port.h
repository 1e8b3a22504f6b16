/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a virtual device of DPDK as port 0, for the contenders that drive one themselves. */
#ifndef PERF_BARE_PORT_H
#define PERF_BARE_PORT_H

#include <rte_ethdev.h>

/** Packets that a contender receives or sends at a time. */
#define BARE_PORT_BURST 32u

/**
 * Starts the device that the option device names; with the option hugepages, on those. Does not
 * return on failure.
 *
 * @param packet_max the longest packet [bytes]
 * @return the pool of its mbufs
 */
struct rte_mempool *bare_port_start(uint32_t packet_max);

#endif
