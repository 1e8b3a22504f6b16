/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starting a device; see ethdev.h. Drivers refuse a setting at any step from configure to start, so
 * the whole sequence is repeated with less.
 */
#include "dataplane/transport/dpdk/ethdev.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/eal_guest.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/igmp.h"
#include "dataplane/transport/dpdk/netdev.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/steer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/** Longest name of a device [bytes]. */
#define NAME_MAX_LEN 64u
/** Space beyond the MTU that a driver may need in a buffer: sfc takes up to 59 [bytes]. */
#define RX_OVERHEAD 256u
/** Longest reason for a refusal [bytes]. */
#define WHY_MAX (CN_EAL_LOG_MAX + 64u)
/** Buffers that a receive queue may take beyond its budget, as for a driver's bulk refill. */
#define RX_BUDGET_SLACK (CN_DPDK_DESCRIPTORS / 2)
/** A receive queue is not shortened below this to meet its budget [descriptors]. */
#define RX_DEPTH_MIN 64u

/** @return DPDK's number of a device; UINT16_MAX: no driver has taken it */
static uint16_t find_device(const struct cn_dpdk_port_conf *conf)
{
	const char *device = conf->device;
	struct rte_dev_iterator it;
	char name[NAME_MAX_LEN];
	uint16_t id;

	(void)snprintf(name, sizeof name, "%.*s",
		(int)CN_MIN(strcspn(device, ","), sizeof name - 1), device);
	if (rte_eth_dev_get_port_by_name(name, &id) == 0) {
		return id;
	}
	/* The ports of mlx4 and of a bonded mlx5 are not named after their PCI address. */
	if (!cn_eal_is_pci(name) || rte_eth_iterator_init(&it, name) != 0) {
		return UINT16_MAX;
	}
	id = rte_eth_iterator_next(&it);
	if (id == RTE_MAX_ETHPORTS) {
		return UINT16_MAX; /* the iterator has cleaned up itself */
	}
	rte_eth_iterator_cleanup(&it);
	return id;
}

int cn_ethdev_socket(const struct cn_dpdk_port_conf *conf)
{
	uint16_t id = find_device(conf);

	return id == UINT16_MAX ? SOCKET_ID_ANY : rte_eth_dev_socket_id(id);
}

uint32_t cn_ethdev_rx_depth(const struct cn_dpdk_port_conf *conf)
{
	struct rte_eth_dev_info info;
	uint16_t id = find_device(conf);
	uint32_t limit = CN_DPDK_RX_PACKETS;

	if (cn_device_name_is_xdp(conf->device)) {
		return CN_XSK_RX_PACKETS;
	}
	/* A virtual device accepts any number, but its own arguments size its queues. */
	if (!cn_eal_is_pci(conf->device) || id == UINT16_MAX ||
		rte_eth_dev_info_get(id, &info) != 0) {
		return CN_DPDK_DESCRIPTORS;
	}
	if (cn_drivers_find(info.driver_name)->fixed_scatter) {
		limit = CN_DPDK_RX_DESCRIPTORS_MAX;
	}
	return CN_MAX(
		rte_align32prevpow2(CN_MIN(limit, info.rx_desc_lim.nb_max)), CN_DPDK_DESCRIPTORS);
}

/* Settings. */

/** An MTU above the usual that a real device does not offer is an error; virtual ones carry more
 * than they say. */
static int choose_mtu(
	struct cn_dpdk_port *p, const struct rte_eth_dev_info *info, char *errbuf, uint32_t errlen)
{
	p->mtu = p->conf->mtu;
	/* A bifurcated driver applies the device's MTU to the kernel's interface. */
	p->dev.mtu = CN_MAX(CN_DPDK_MTU, p->dev.kernel_mtu);
	if (p->mtu <= p->dev.mtu) {
		return 0;
	}
	if (p->mtu <= info->max_mtu &&
		p->mtu + RTE_ETHER_HDR_LEN + RTE_ETHER_CRC_LEN <= info->max_rx_pktlen) {
		p->dev.mtu = p->mtu;
		return 0;
	}
	if (cn_eal_is_pci(p->conf->device)) {
		(void)snprintf(errbuf, errlen,
			"device %s: its maximum MTU is %u, not %u: lower dpdk.port.mtu",
			p->conf->device, info->max_mtu, p->mtu);
		return -EINVAL;
	}
	return 0;
}

static void choose_offloads(struct cn_dpdk_port *p, const struct rte_eth_dev_info *info)
{
	uint64_t rx = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
	uint64_t tx = RTE_ETH_TX_OFFLOAD_MULTI_SEGS | RTE_ETH_TX_OFFLOAD_IPV4_CKSUM |
		      RTE_ETH_TX_OFFLOAD_UDP_CKSUM;

	if (CN_MAX(p->mtu, p->dev.mtu) + RX_OVERHEAD > p->mem->elem_size) {
		rx |= RTE_ETH_RX_OFFLOAD_SCATTER;
	}
	p->dev.rx_offloads = info->rx_offload_capa & rx;
	p->dev.tx_offloads = info->tx_offload_capa & tx;
	cn_nic_tx_form(p, (p->dev.tx_offloads & RTE_ETH_TX_OFFLOAD_MULTI_SEGS) != 0);
	/* A virtual device hands the sum on unfinished, and who receives it is not always told. */
	p->tx_prepare = (p->dev.tx_offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0 &&
			cn_eal_is_pci(p->conf->device);
	p->tx_offload = p->tx_prepare;
}

/** @return receive descriptors that each packet takes, however short it is */
static uint32_t descriptors_per_packet(const struct cn_dpdk_port *p)
{
	uint32_t longest = p->dev.mtu + RTE_ETHER_HDR_LEN + RTE_ETHER_CRC_LEN;
	uint32_t buffers = (longest + p->mem->elem_size - 1) / p->mem->elem_size;

	return p->dev.driver->fixed_scatter ? rte_align32pow2(buffers) : 1;
}

/* Starting. */

static bool is_isolated(const struct cn_dpdk_port *p)
{
	return p->dev.driver->kernel_driver != NULL && p->conf->vlan != 0;
}

static int configure(const struct cn_dpdk_port *p)
{
	struct rte_eth_conf conf = {.rxmode.offloads = p->dev.rx_offloads,
		.rxmode.mtu = p->dev.mtu != CN_DPDK_MTU ? p->dev.mtu : 0,
		.txmode.offloads = p->dev.tx_offloads,
		.intr_conf.rxq = p->intr_wanted};
	int rc = is_isolated(p) ? cn_steer_isolate(p) : 0;

	if (rc == 0) {
		rc = rte_eth_dev_configure(p->id, p->n_queues, 1, &conf);
	}
	/* ena, and mlx5 in some releases, apply an MTU only through this call. */
	if (rc == 0 && p->dev.mtu != CN_DPDK_MTU && cn_eal_is_pci(p->conf->device)) {
		rc = rte_eth_dev_set_mtu(p->id, (uint16_t)p->dev.mtu);
		rc = rc == -ENOTSUP ? 0 : rc;
	}
	return rc;
}

static int start(const struct cn_dpdk_port *p)
{
	unsigned socket = (unsigned)CN_MAX(rte_eth_dev_socket_id(p->id), 0);
	int rc = 0;

	for (uint16_t q = 0; q < p->n_queues && rc == 0; q++) {
		rc = rte_eth_rx_queue_setup(p->id, q, p->n_rx_desc, socket, NULL, p->mem->frames);
	}
	if (rc == 0) {
		rc = rte_eth_tx_queue_setup(p->id, 0, p->n_tx_desc, socket, NULL);
	}
	return rc == 0 ? rte_eth_dev_start(p->id) : rc;
}

/** Records the MAC address of a started device, and lets in what is sent to it and its groups. */
static int open_filter(struct cn_dpdk_port *p)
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
	return is_isolated(p) ? cn_steer_vlan(p, macs, n + 2) : 0;
}

/** @return buffers that the pool has for each receive queue */
static uint32_t rx_budget(const struct cn_dpdk_port *p)
{
	return CN_MIN(cn_ethdev_rx_depth(p->conf), p->mem->rx_depth);
}

/**
 * One attempt with `depth` receive descriptors. `why` [WHY_MAX] is set on failure.
 *
 * @return 0; -EOVERFLOW: the device took more buffers than its budget; another -errno
 */
static int try_start(struct cn_dpdk_port *p, uint32_t depth, char *why)
{
	unsigned before = rte_mempool_avail_count(p->mem->frames);
	const char *what = "cannot be configured";
	int rc = configure(p);
	uint32_t posted;

	p->n_rx_desc = (uint16_t)depth;
	p->n_tx_desc = CN_DPDK_DESCRIPTORS;
	if (rc == 0) {
		what = "does not start";
		rc = rte_eth_dev_adjust_nb_rx_tx_desc(p->id, &p->n_rx_desc, &p->n_tx_desc);
	}
	if (rc == 0) {
		rc = start(p);
	}
	if (rc != 0) {
		(void)snprintf(why, WHY_MAX, "it %s: %s", what, strerrordesc_np(-rc));
		cn_eal_log_append(why, WHY_MAX);
		return rc;
	}
	/* virtio shortens a queue without saying so. The buffers that it took show by how much. */
	posted = (before - CN_MIN(before, rte_mempool_avail_count(p->mem->frames))) / p->n_queues;
	/* With scatter, bnxt fills a second ring, four times as long, from the same pool. */
	if (cn_eal_is_pci(p->conf->device) &&
		posted > CN_MAX(rx_budget(p) + RX_BUDGET_SLACK, 2 * depth) &&
		depth > RX_DEPTH_MIN) {
		(void)rte_eth_dev_stop(p->id); /* it has just been started */
		(void)snprintf(why, WHY_MAX, "%u descriptors take %u buffers", depth, posted);
		return -EOVERFLOW;
	}
	p->rx_capacity =
		CN_MIN(p->n_rx_desc, CN_MAX(rte_align32pow2(posted), CN_DPDK_DESCRIPTORS)) /
		descriptors_per_packet(p);
	return 0;
}

/** Appends a remark on the device to those in `errbuf`. */
static void remark(const struct cn_dpdk_port *p, const char *what, const char *why, char *errbuf,
	uint32_t errlen)
{
	size_t at = strlen(errbuf);

	(void)snprintf(errbuf + at, errlen - at, "%sdevice %s: %s (%s)", at != 0 ? "; " : "",
		p->conf->device, what, why);
}

/** Tries with and without the receive interrupt, and then both with half the descriptors. */
static int start_with_less(struct cn_dpdk_port *p, char *errbuf, uint32_t errlen)
{
	/* One queue can wake us, so with two the thread naps. */
	bool interrupt = p->conf->idle == CN_DPDK_IDLE_BLOCK && p->n_queues == 1;
	uint32_t depth = CN_MIN(rx_budget(p), CN_DPDK_RX_PACKETS * descriptors_per_packet(p));
	char why[WHY_MAX] = "";
	int rc;

	p->intr_wanted = interrupt;
	while ((rc = try_start(p, depth, why)) != 0) {
		if (rc == -EOVERFLOW && depth > RX_DEPTH_MIN) {
			depth /= 2;
		} else if (p->intr_wanted) {
			p->intr_wanted = false;
		} else if (depth > CN_DPDK_DESCRIPTORS) {
			p->intr_wanted = interrupt;
			depth /= 2;
		} else {
			(void)snprintf(errbuf, errlen, "device %s: %s", p->conf->device, why);
			return rc;
		}
	}
	if (why[0] != '\0' && cn_eal_is_pci(p->conf->device)) {
		remark(p,
			interrupt && !p->intr_wanted
				? "without a receive interrupt, idle: block polls every 50 us"
				: "its receive queue is shorter than it offers",
			why, errbuf, errlen);
	}
	return 0;
}

static void remark_xdp_queues(const struct cn_dpdk_port *p, char *errbuf, uint32_t errlen)
{
	if (p->conf->queues > 1) {
		remark(p, "the token gets no queue of its own", "af_xdp has no flow rules", errbuf,
			errlen);
	}
}

/** DPDK's af_xdp driver gets one attempt: it cannot set a queue up again. */
static int start_xdp(struct cn_dpdk_port *p, char *errbuf, uint32_t errlen)
{
	char text[WHY_MAX];
	int rc;

	p->n_queues = 1;
	rc = try_start(p, rx_budget(p), text);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: DPDK's af_xdp needs root, and on most cards an MTU of at most "
			"3000 and LRO off; %s",
			p->conf->device, text);
		return rc;
	}
	remark_xdp_queues(p, errbuf, errlen);
	return 0;
}

/** The device of xdp.h is open already. It takes chains, and sums only what the kernel does not. */
static void adopt_xdp(struct cn_dpdk_port *p)
{
	p->open = true;
	p->id = UINT16_MAX;
	p->mtu = p->conf->mtu;
	p->rx_capacity = CN_XSK_RX_PACKETS;
	p->tx_offload = true;
	cn_nic_tx_form(p, true);
}

/** A queue of its own for the token, or one for all and a remark. */
static int start_queues(struct cn_dpdk_port *p, uint16_t max_queues, char *errbuf, uint32_t errlen)
{
	char why[128] = "it has one queue";
	size_t at;
	int rc;

	p->n_queues = p->conf->queues == 2 && max_queues >= 2 ? 2 : 1;
	rc = start_with_less(p, errbuf, errlen);
	if (rc != 0 || p->conf->queues < 2 ||
		(p->n_queues == 2 && cn_steer_token(p, why, sizeof why) == 0)) {
		return rc;
	}
	if (p->n_queues == 2) {
		(void)rte_eth_dev_stop(p->id); /* it has just been started */
		p->n_queues = 1;
		rc = start_with_less(p, errbuf, errlen);
	}
	if (rc == 0) {
		remark(p, "the token gets no queue of its own", why, errbuf, errlen);
		at = strlen(errbuf);
		(void)snprintf(errbuf + at, errlen - at, "; all frames share one");
	}
	return rc;
}

/** Finds the device, and checks that it may be taken. */
static int claim(
	struct cn_dpdk_port *p, struct rte_eth_dev_info *info, char *errbuf, uint32_t errlen)
{
	p->id = find_device(p->conf);
	if (p->id == UINT16_MAX || rte_eth_dev_info_get(p->id, info) != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: no DPDK driver claimed it; check its arguments, and that the "
			"driver is installed",
			p->conf->device);
		cn_eal_log_append(errbuf, errlen);
		return -ENODEV;
	}
	p->dev.driver = cn_drivers_find(info->driver_name);
	return p->dev.driver->kernel_driver != NULL ? cn_netdev_check(p->conf, info->if_index,
							      errbuf, errlen, &p->dev.kernel_mtu)
						    : 0;
}

int cn_ethdev_open(
	struct cn_dpdk_port *p, const struct cn_addr *group, char *errbuf, uint32_t errlen)
{
	struct rte_eth_dev_info info;
	int rc;

	p->dev.group = *group;
	p->is_group = group->family != CN_FAMILY_NONE;
	p->is_xdp = cn_device_name_is_xdp(p->conf->device);
	if (p->conf->xdp != NULL) {
		adopt_xdp(p);
		remark_xdp_queues(p, errbuf, errlen);
		return 0;
	}
	rc = claim(p, &info, errbuf, errlen);
	if (rc == 0) {
		rc = choose_mtu(p, &info, errbuf, errlen);
	}
	if (rc != 0) {
		return rc;
	}
	p->open = true;
	choose_offloads(p, &info);
	rc = p->is_xdp ? start_xdp(p, errbuf, errlen)
		       : start_queues(p, info.max_rx_queues, errbuf, errlen);
	if (rc != 0) {
		return rc;
	}
	p->intr_renew = p->intr_wanted && p->dev.driver->needs_interrupt;
	rc = open_filter(p);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: it rejects the flow rule for VLAN %u: %s", p->conf->device,
			p->conf->vlan, strerrordesc_np(-rc));
		cn_eal_log_append(errbuf, errlen);
	}
	return rc;
}

int cn_ethdev_reset(struct cn_dpdk_port *p)
{
	char why[128];
	int rc = rte_eth_dev_reset(p->id);

	if (rc == -ENOTSUP) {
		rc = rte_eth_dev_stop(p->id);
	}
	if (rc == 0) {
		rc = configure(p);
	}
	if (rc == 0) {
		rc = start(p);
	}
	/* Without its rule the token arrives in the other queue, which does no harm. */
	if (rc == 0 && p->n_queues == 2 && cn_steer_token(p, why, sizeof why) != 0) {
		cn_eal_log_add(
			"device %s: the token has lost its own queue (%s)", p->conf->device, why);
	}
	return rc == 0 ? open_filter(p) : rc;
}

void cn_ethdev_close(struct cn_dpdk_port *p)
{
	p->open = false;
	if (p->conf->xdp != NULL) {
		return;
	}
	/* Nothing can be done if one of these calls fails. */
	(void)rte_eth_dev_stop(p->id);
	if (p->dev.kernel_mtu != 0 && p->dev.kernel_mtu != p->dev.mtu) {
		(void)rte_eth_dev_set_mtu(p->id, (uint16_t)p->dev.kernel_mtu);
	}
	cn_eal_guest_close_port(p->id);
}
