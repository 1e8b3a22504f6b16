/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Families of network cards as their DPDK drivers present them, for fake_ethdev.h. This is a model
 * made from the drivers' sources; it shares nothing with the transport's own table of drivers.
 */
#ifndef CARDS_H
#define CARDS_H

#include <stdbool.h>
#include <stdint.h>

#define CARDS_N 9u

/** Which raw item a card accepts behind UDP in a flow rule. */
enum card_raw { CARD_RAW_NONE, CARD_RAW_RELATIVE, CARD_RAW_ABSOLUTE };

/** How the application learns that a card needs a reset. */
enum card_reset { CARD_RESET_NEVER, CARD_RESET_EVENT, CARD_RESET_TIMER };

/** When a card drops tagged frames whose VLAN was not added to its filter. */
enum card_vlan { CARD_VLAN_NO_FILTER, CARD_VLAN_WITH_OFFLOAD, CARD_VLAN_ALWAYS };

struct card {
	const char *name;
	const char *driver;        /**< DPDK's name */
	const char *kernel_driver; /**< what the device is bound to */
	const char *port_suffix;   /**< the port's name is the PCI address and this; or NULL */
	uint16_t vendor;
	uint16_t max_rx_desc;
	uint16_t max_burst; /**< packets of a receive burst; 0: any */
	uint16_t vector; /**< the length of a receive burst is rounded down to a multiple; or 0 */
	bool bifurcated; /**< shares port and MTU with the kernel */
	bool fixed_scatter; /**< each packet takes the descriptors of the longest */
	bool scatter_ring;  /**< with scatter, fills a second ring that is four times as long */
	bool sfc_buffers;   /**< needs more than a frame's length in a buffer */
	bool mtu_by_call;   /**< takes its MTU only from rte_eth_dev_set_mtu() */
	bool no_interrupt;  /**< accepts the receive interrupt at configure, refuses it at start */
	bool in_fours;      /**< with the interrupt masked, packets appear in groups of four */
	bool needs_prepare; /**< unprepared IPv4 takes a slow path; IPv6 offload is refused */
	bool no_flow;       /**< has no flow rules */
	bool matches_dscp;
	enum card_raw raw;
	enum card_reset reset;
	bool reset_changes_mac;
	enum card_vlan vlan;
	bool keeps_vlan; /**< takes a VLAN only while started, restores it, and refuses it twice */
	uint32_t speeds; /**< RTE_ETH_LINK_SPEED_ bits that it lists */
	uint32_t unlisted_speeds; /**< those that work too */
	bool refuses_speed;  /**< any other fails its configuration, instead of being ignored */
	bool fec_needs_link; /**< once started, it refuses FEC while the link is down */
	bool start_clears_fec;
	bool has_pause;     /**< has the calls for pause frames, which are on at first */
	bool ignores_speed; /**< its driver never reads rte_eth_conf.link_speeds */
	uint32_t fec; /**< bits of the FEC modes that it can be set to; 0: it has no such calls */
};

extern const struct card cards[CARDS_N];

/** @return the card of that name, or NULL. @role any */
const struct card *card_find(const char *name);

#endif
