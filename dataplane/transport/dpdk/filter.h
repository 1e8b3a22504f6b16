/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The receive filters of a port's cards: its VLAN, its MAC address and its multicast groups. Cards
 * forget their filters when they are reset, and some accept them only while they run, so the
 * filters are opened after every start.
 */
#ifndef CN_FILTER_H
#define CN_FILTER_H

#include "dataplane/transport/dpdk/dpdk.h"

/** @return true if the port takes only its VLAN from a card of the kernel's. @role any */
bool cn_filter_is_isolated(const struct cn_dpdk_port *p);

/**
 * Lets the port's VLAN in, if the port was configured with the VLAN filter.
 *
 * @param p    port
 * @param card one of its cards, started
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_filter_open_vlan(const struct cn_dpdk_port *p, const struct cn_card *card);

/** Takes the VLAN out of the filter of a card, which may go back to an application. @role control
 */
void cn_filter_close_vlan(const struct cn_dpdk_port *p, const struct cn_card *card);

/**
 * Records the MAC address of a started port, and lets in what is sent to it and to its groups.
 *
 * @return 0; -errno: an isolated port's card rejects the flow rules
 * @role control, or helper
 */
CN_MUST_CHECK int cn_filter_open(struct cn_dpdk_port *p);

/** Makes a started member receive all that its bond must. @role control, or helper */
void cn_filter_open_member(const struct cn_dpdk_port *p, struct cn_card *card);

/** @return true if a member has its bond's MAC address. The card is not asked. @role control, or
 * helper */
bool cn_filter_has_mac(const struct cn_dpdk_port *p, const struct cn_card *card);

#endif
