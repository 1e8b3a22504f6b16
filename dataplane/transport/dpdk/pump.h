/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll thread of a port that does not own the ring: it moves packets between its device and two
 * single-producer rings, and knows nothing of what is in them. The owner, the poll core, does
 * everything else for the port: headers, host, timers. Used by trunk.c; nic.c and nic_tx.c call
 * it where they would call the device.
 */
#ifndef CN_PUMP_H
#define CN_PUMP_H

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/nic.h"

/**
 * Starts the thread of an open port. From here on only it may receive from and send to the device.
 *
 * @param p        port; p->pump is set
 * @param priority of SCHED_RR; 0: an ordinary thread
 * @param errbuf   [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_pump_start(
	struct cn_dpdk_port *p, int priority, char *errbuf, uint32_t errlen);

/** Ends it and frees what is under way; a port without one is fine. @role control */
void cn_pump_stop(struct cn_dpdk_port *p);

/**
 * Takes packets that were received.
 *
 * @param u   pump
 * @param ret [max]
 * @param max room
 * @return number
 * @role data
 */
CN_MUST_CHECK uint32_t cn_pump_take(struct cn_pump *u, struct rte_mbuf **ret, uint32_t max);

/**
 * Gives packets to be sent, and wakes the thread if it sleeps.
 *
 * @param u pump
 * @param m [n] as many as fit are taken, from the front
 * @param n number
 * @return how many there was room for
 * @role data
 */
CN_MUST_CHECK uint32_t cn_pump_give(struct cn_pump *u, struct rte_mbuf **m, uint32_t n);

/** Before the owner sleeps. @return false: something waits. @role data */
CN_MUST_CHECK bool cn_pump_arm(struct cn_pump *u);

/** After its sleep, or instead of it. @role data */
void cn_pump_disarm(struct cn_pump *u);

/** @return the descriptor that wakes the owner. @role data */
int cn_pump_fd(const struct cn_pump *u);

#endif
