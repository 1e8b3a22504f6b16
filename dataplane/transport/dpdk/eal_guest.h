/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The node's ports in a DPDK that the application has started.
 *
 * A port that the application has probed is borrowed. It is never closed, because a closed port is
 * gone for its lender too. Any other device is probed here, and removed again. Both kinds have the
 * owner "coronet" meanwhile, so that the application's RTE_ETH_FOREACH_DEV() skips them.
 */
#ifndef CN_EAL_GUEST_H
#define CN_EAL_GUEST_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

struct rte_mempool;

/**
 * Takes the devices of all ports. A port that has an owner, or is started, is refused untouched.
 *
 * @param conf     settings, whose ports have passed cn_eal_device_check()
 * @param errbuf   [errlen] the device, the cause and the remedy, on failure
 * @param ret_line line of that device, on failure
 * @return 0; -errno, and nothing is taken
 * @role control
 */
CN_MUST_CHECK int cn_eal_guest_join(
	const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen, uint32_t *ret_line);

/**
 * Borrows a member of a bond that the application has made. It keeps its owner. The bond changes
 * the member's settings, and does not put them back.
 *
 * @role control; before the bond is started
 */
void cn_eal_guest_borrow_member(uint16_t id);

/**
 * Removes the devices that were probed, and gives the others back: stopped, with one pair of
 * queues, and without filters or an owner. Does nothing unless the node has joined.
 *
 * @param pool that of the ports' receive queues; NULL if no port was opened
 * @role control; before the pools are freed
 */
void cn_eal_guest_leave(struct rte_mempool *pool);

/** Closes a stopped port, unless it is borrowed. Also for the node's own DPDK. @role control */
void cn_eal_guest_close_port(uint16_t id);

/** @return a borrowed device whose written arguments do not apply, or NULL. @role control */
const char *cn_eal_guest_unused_arguments(void);

/** @return true if the node has borrowed a port, which outlives it. @role control */
bool cn_eal_guest_borrows(void);

#endif
