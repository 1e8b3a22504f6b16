/* SPDX-License-Identifier: BSD-3-Clause */
/* The receive filters; see filter.h. */
#include "dataplane/transport/dpdk/filter.h"

#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/igmp.h"
#include "dataplane/transport/dpdk/steer.h"

#include <errno.h>
#include <string.h>

bool cn_filter_is_isolated(const struct cn_dpdk_port *p)
{
	return p->dev.driver->kernel_driver != NULL && p->conf->vlan != 0 && !p->is_bond;
}

int cn_filter_open_vlan(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	int rc;

	if ((p->dev.rx_offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) == 0) {
		return 0;
	}
	/* LACP's frames are untagged, which some filters count as VLAN 0. The others refuse it. */
	if (p->is_bond && p->bond.mode == CN_BOND_LACP) {
		cn_eal_log_mute(true);
		(void)rte_eth_dev_vlan_filter(card->id, 0, 1);
		cn_eal_log_mute(false);
	}
	rc = rte_eth_dev_vlan_filter(card->id, p->conf->vlan, 1);
	return rc == -EEXIST ? 0
			     : rc; /* bnxt restores its filters, and then refuses a second one */
}

void cn_filter_close_vlan(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	if ((p->dev.rx_offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0) {
		cn_eal_log_mute(true);
		(void)rte_eth_dev_vlan_filter(card->id, p->conf->vlan, 0); /* it may be stopped */
		cn_eal_log_mute(false);
	}
}

/* The bonding driver checks addresses by the bond's own flags, and copies these flags to a member
 * that takes over. So each flag is set on both. */
static void open_wide(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	/* A device that refuses has no filter. */
	(void)rte_eth_promiscuous_enable(card->id);
	(void)rte_eth_promiscuous_enable(p->id);
}

bool cn_filter_has_mac(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	uint64_t packed = __atomic_load_n(&p->said.mac, __ATOMIC_RELAXED);
	struct rte_ether_addr has;

	(void)rte_eth_macaddr_get(card->id, &has); /* the port is valid */
	return memcmp(&has, &packed, sizeof has) == 0;
}

/* The bonding driver does not give the bond's MAC address to an LACP member whose link comes up
 * late, nor to a `primary` that takes over again. Such a member would receive no unicast.
 *
 * The driver has no list of multicast addresses, and with LACP it drops even broadcasts unless all
 * multicasts are let in. */
void cn_filter_open_member(const struct cn_dpdk_port *p, struct cn_card *card)
{
	uint64_t packed = __atomic_load_n(&p->said.mac, __ATOMIC_RELAXED);
	struct rte_ether_addr wanted;

	memcpy(&wanted, &packed, sizeof wanted);
	cn_eal_log_mute(true);
	card->refuses_mac = !cn_filter_has_mac(p, card) &&
			    rte_eth_dev_default_mac_addr_set(card->id, &wanted) != 0;
	if (card->refuses_mac) {
		open_wide(p, card);
	}
	if (rte_eth_allmulticast_enable(card->id) != 0 || rte_eth_allmulticast_enable(p->id) != 0) {
		open_wide(p, card);
	}
	cn_eal_log_mute(false);
}

int cn_filter_open(struct cn_dpdk_port *p)
{
	struct cn_netwire_self self = {.local = p->conf->local, .group = p->dev.group};
	struct rte_ether_addr macs[CN_IGMP_GROUPS + 2];
	uint8_t groups[CN_IGMP_GROUPS][16];
	uint64_t packed = 0;
	uint32_t n;

	(void)rte_eth_macaddr_get(p->id, &macs[0]); /* the port is valid */
	memcpy(self.mac.b, &macs[0], sizeof self.mac.b);
	memcpy(&packed, &macs[0], sizeof macs[0]);
	__atomic_store_n(&p->said.mac, packed, __ATOMIC_RELAXED);
	if (p->is_bond) {
		for (uint32_t i = 0; i < p->n_cards; i++) {
			cn_filter_open_member(p, &p->card[i]);
		}
		return 0;
	}
	memset(&macs[1], 0xff, sizeof macs[1]);
	n = cn_igmp_groups(&self, groups);
	for (uint32_t i = 0; i < n; i++) {
		struct cn_netwire_mac mac = cn_netwire_group_mac(self.local.family, groups[i]);
		memcpy(&macs[2 + i], mac.b, sizeof mac.b);
	}
	/* Devices without a multicast filter refuse all three calls. */
	cn_eal_log_mute(true);
	if (n != 0 && rte_eth_dev_set_mc_addr_list(p->id, macs + 2, n) != 0 &&
		rte_eth_allmulticast_enable(p->id) != 0) {
		(void)rte_eth_promiscuous_enable(p->id);
	}
	cn_eal_log_mute(false);
	return cn_filter_is_isolated(p) ? cn_steer_vlan(p, macs, n + 2) : 0;
}
