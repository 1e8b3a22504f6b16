/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The speed, the forward error correction (FEC) and the pause frames of a card's link. `ethtool`
 * can neither show nor set them once DPDK has the card. A key that is not written leaves the card
 * as its driver has it. The driver judges each value, since its lists leave out some that work.
 */
#ifndef CN_PHY_H
#define CN_PHY_H

#include "dataplane/transport/dpdk/dpdk.h"

/** @return rte_eth_conf.link_speeds for a port that has passed cn_phy_prepare(). @role any */
uint32_t cn_phy_link_speeds(const struct cn_dpdk_port_conf *conf);

/**
 * Refuses the keys for the link where the kernel drives it, and would ignore them.
 *
 * @param conf   port
 * @param name   of the card or interface
 * @param errbuf [errlen] the key and the remedy, on failure
 * @return 0: no such key is set; -EINVAL
 * @role any
 */
CN_MUST_CHECK int cn_phy_check_shared(
	const struct cn_dpdk_port_conf *conf, const char *name, char *errbuf, uint32_t errlen);

/**
 * Checks the keys for the link, and applies those that a card takes before its start.
 *
 * @param errbuf [errlen] the key and what the card offers, on failure
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_phy_prepare(const struct cn_dpdk_port_conf *conf, const struct cn_card *card,
	char *errbuf, uint32_t errlen);

/** Appends to `text` [cap] that a card does not list the port's speed, if so. @role any */
void cn_phy_explain(
	const struct cn_dpdk_port_conf *conf, const struct cn_card *card, char *text, size_t cap);

/**
 * Applies the other keys to a card that has just been started, and logs those without effect.
 *
 * @param errbuf [errlen] the key and what the card offers, on failure
 * @return 0; -errno
 * @role control, or helper
 */
CN_MUST_CHECK int cn_phy_apply(
	const struct cn_dpdk_port_conf *conf, struct cn_card *card, char *errbuf, uint32_t errlen);

/**
 * Publishes the speed and FEC of a card, and logs a speed other than the configured one.
 *
 * @param link what the card has just said of its link
 * @role control, or helper; one at a time
 */
void cn_phy_note(const struct cn_dpdk_port_conf *conf, struct cn_card *card,
	const struct rte_eth_link *link);

#endif
