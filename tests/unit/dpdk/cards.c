/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of cards; see cards.h. Each row takes the hardest case of its family. Sources are below
 * drivers/net/ of DPDK 22.11; what has no flow item is listed in doc/guides/nics/features/.
 * Only DPDK 24.11 has the calls for FEC in ice, i40e and sfc, and the rows have them.
 * A row's vector is the DESCS_PER_LOOP of its driver's widest receive function.
 *
 * The VLAN filter of a virtual function is in its physical function, and always on. A card whose
 * row names no source for it follows RTE_ETH_RX_OFFLOAD_VLAN_FILTER in its vlan_offload_set().
 */
#include "tests/unit/dpdk/cards.h"

#include <rte_ethdev.h>
#include <stddef.h>
#include <string.h>

#define TO_25G  (RTE_ETH_LINK_SPEED_10G | RTE_ETH_LINK_SPEED_25G)
#define TO_100G (TO_25G | RTE_ETH_LINK_SPEED_100G)
/* ice_fec_set() and i40e_fec_set() refuse to turn FEC off. */
#define FEC_ON (1u << RTE_ETH_FEC_AUTO | 1u << RTE_ETH_FEC_BASER | 1u << RTE_ETH_FEC_RS)

const struct card cards[CARDS_N] = {
	/* ConnectX in a hardware bond. mlx5_dev_spawn(): the name. mlx5_traffic_enable(): takes the
	 * kernel's traffic unless isolated. mlx5_dev_configure(): MTU. mlx5_rxq_new(): scatter. */
	{.name = "mlx5",
		.driver = "mlx5_pci",
		.vector = 4,
		.kernel_driver = "mlx5_core",
		.port_suffix = "_mlx5_bond_0",
		.vendor = 0x15b3,
		.max_rx_desc = 32768,
		.bifurcated = true,
		.fixed_scatter = true,
		.matches_dscp = true,
		.vlan = CARD_VLAN_WITH_OFFLOAD,
		.speeds = TO_100G,
		.ignores_speed = true},
	/* E810. ice_generic_flow.c: a raw item must be the whole pattern. ice_rxtx.h: depth.
	 * ice_phy_conf_link(): FEC at the start. */
	{.name = "ice",
		.driver = "net_ice",
		.vector = 8,
		.kernel_driver = "vfio-pci",
		.vendor = 0x8086,
		.max_rx_desc = 4096,
		.matches_dscp = true,
		.vlan = CARD_VLAN_WITH_OFFLOAD,
		.speeds = TO_100G,
		.start_clears_fec = true,
		.fec = FEC_ON},
	/* XXV710. i40e_dev_rx_queue_intr_disable(): no WB_ON_ITR. i40e_flow_check_raw_item().
	 * i40e_dev_info_get(): the speeds. */
	{.name = "i40e",
		.driver = "net_i40e",
		.vector = 8,
		.kernel_driver = "vfio-pci",
		.vendor = 0x8086,
		.max_rx_desc = 4096,
		.in_fours = true,
		.matches_dscp = true,
		.raw = CARD_RAW_RELATIVE,
		.vlan = CARD_VLAN_WITH_OFFLOAD,
		.speeds = RTE_ETH_LINK_SPEED_25G,
		.unlisted_speeds = RTE_ETH_LINK_SPEED_10G,
		.has_pause = true,
		.fec = FEC_ON},
	/* 82599. _recv_raw_pkts_vec(): 32 packets. ixgbe_parse_fdir_filter_normal(): the raw item.
	 * ixgbevf_mbx_process(): the reset event, which only its virtual function raises. */
	{.name = "ixgbe",
		.driver = "net_ixgbe",
		.vector = 4,
		.kernel_driver = "vfio-pci",
		.vendor = 0x8086,
		.max_rx_desc = 4096,
		.max_burst = 32,
		.has_pause = true,
		.raw = CARD_RAW_ABSOLUTE,
		.reset = CARD_RESET_EVENT,
		.vlan = CARD_VLAN_ALWAYS,
		.speeds = RTE_ETH_LINK_SPEED_1G | RTE_ETH_LINK_SPEED_10G},
	/* A virtual function of X710 or E810. iavf_handle_pf_event_msg(): the reset event.
	 * iavf_dev_init(): a random MAC address unless the host has assigned one. */
	{.name = "iavf",
		.driver = "net_iavf",
		.vector = 8,
		.kernel_driver = "vfio-pci",
		.vendor = 0x8086,
		.max_rx_desc = 4096,
		.matches_dscp = true,
		.reset = CARD_RESET_EVENT,
		.reset_changes_mac = true,
		.vlan = CARD_VLAN_ALWAYS,
		.ignores_speed = true},
	/* EC2 without an IOMMU. ena_setup_rx_intr(), eth_ena_prep_pkts(), ena_mtu_set(), and
	 * ena_timer_wd_callback(), which ena_start() schedules on the calling lcore. The depth
	 * depends on the instance type. */
	{.name = "ena",
		.driver = "net_ena",
		.kernel_driver = "igb_uio",
		.vendor = 0x1d0f,
		.max_rx_desc = 2048,
		.mtu_by_call = true,
		.no_interrupt = true,
		.needs_prepare = true,
		.no_flow = true,
		.reset = CARD_RESET_TIMER,
		.speeds = TO_100G,
		.ignores_speed = true},
	/* Solarflare. sfc_rx_mb_pool_buf_size(), sfc_rx_check_scatter(), EFX_MAC_PDU().
	 * sfc_check_conf(): the speed. sfc_fec_capa_check(). */
	{.name = "sfc",
		.driver = "net_sfc_efx",
		.kernel_driver = "vfio-pci",
		.vendor = 0x1924,
		.max_rx_desc = 4096,
		.sfc_buffers = true,
		.refuses_speed = true,
		.fec_needs_link = true,
		.has_pause = true,
		.speeds = TO_25G,
		.fec = FEC_ON | 1u << RTE_ETH_FEC_NOFEC},
	/* Broadcom. bnxt_ring.h: AGG_RING_SIZE_FACTOR and MAX_RX_DESC_CNT. bnxt_rxr.c: the
	 * aggregation ring is filled from the queue's mempool. bnxt_vlan_filter_set_op() and
	 * bnxt_add_vlan_filter(): the VLAN. */
	{.name = "bnxt",
		.driver = "net_bnxt",
		.vector = 8,
		.kernel_driver = "vfio-pci",
		.vendor = 0x14e4,
		.max_rx_desc = 8192,
		.scatter_ring = true,
		.vlan = CARD_VLAN_WITH_OFFLOAD,
		.keeps_vlan = true,
		.has_pause = true,
		.speeds = TO_100G},
	/* virtio-net. The device filters VLANs once VIRTIO_NET_F_CTRL_VLAN is negotiated, which
	 * VIRTIO_PMD_DEFAULT_GUEST_FEATURES asks for with or without the offload. */
	{.name = "virtio",
		.driver = "net_virtio",
		.vector = 8,
		.kernel_driver = "vfio-pci",
		.vendor = 0x1af4,
		.max_rx_desc = 1024,
		.no_flow = true,
		.vlan = CARD_VLAN_ALWAYS,
		.ignores_speed = true},
};

const struct card *card_find(const char *name)
{
	for (uint32_t i = 0; i < CARDS_N; i++) {
		if (strcmp(cards[i].name, name) == 0) {
			return &cards[i];
		}
	}
	return NULL;
}
