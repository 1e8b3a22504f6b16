/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the devices for their own counters, and publishes them on the page of xstats_page.h. A
 * driver may wait for its firmware to answer, so only the thread of devwatch.h asks.
 */
#ifndef CN_XSTATS_H
#define CN_XSTATS_H

#include "dataplane/transport/xstats_page.h"

struct cn_dpdk_port;
struct cn_transport;

/** The operation `xstats_share` of transport.h. @role control */
void cn_xstats_share(struct cn_transport *t, struct cn_xstats_page *page);

/**
 * Asks one device of a port. If it does not answer, its last answer stays. An AF_XDP port has no
 * device: its card remains the kernel's, and `ethtool -S` shows that.
 *
 * @param p    a port that is not being reset
 * @param turn counts the calls; every device is asked once in CN_XSTATS_DEVICES of them
 * @role helper
 */
void cn_xstats_ask(const struct cn_dpdk_port *p, uint32_t turn);

#endif
