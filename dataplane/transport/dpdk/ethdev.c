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
#include "dataplane/transport/dpdk/eal_memory.h"
#include "dataplane/transport/dpdk/filter.h"
#include "dataplane/transport/dpdk/netdev.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/phy.h"
#include "dataplane/transport/dpdk/steer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/** Space beyond the MTU that a driver may need in a buffer: sfc takes up to 59 [bytes]. */
#define RX_OVERHEAD 256u
/** Longest reason for a refusal [bytes]. */
#define WHY_MAX (CN_EAL_LOG_MAX + 64u)
/** Buffers that a receive queue may take beyond its budget, as for a driver's bulk refill. */
#define RX_BUDGET_SLACK (CN_DPDK_DESCRIPTORS / 2)
/** A receive queue is not shortened below this to meet its budget [descriptors]. */
#define RX_DEPTH_MIN 64u

/** @return DPDK's number of a device; UINT16_MAX: no driver has taken it */
static uint16_t find_device(const char *device)
{
	struct rte_dev_iterator it;
	char name[CN_CARD_NAME];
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
	struct cn_bond_args cards;
	uint16_t id;

	cn_bond_args_cards(conf->device, &cards);
	id = find_device(cards.n_members != 0 ? cards.member[0] : conf->device);
	return id == UINT16_MAX ? SOCKET_ID_ANY : rte_eth_dev_socket_id(id);
}

static uint32_t rx_depth_of(const char *device)
{
	struct rte_eth_dev_info info;
	uint16_t id = find_device(device);
	uint32_t limit = CN_DPDK_RX_PACKETS;

	if (cn_device_name_is_xdp(device)) {
		return CN_XSK_RX_PACKETS;
	}
	/* A virtual device accepts any number, but its own arguments size its queues. */
	if (!cn_eal_is_pci(device) || id == UINT16_MAX || rte_eth_dev_info_get(id, &info) != 0) {
		return CN_DPDK_DESCRIPTORS;
	}
	if (cn_drivers_find(info.driver_name)->fixed_scatter) {
		limit = CN_DPDK_RX_DESCRIPTORS_MAX;
	}
	return CN_MAX(
		rte_align32prevpow2(CN_MIN(limit, info.rx_desc_lim.nb_max)), CN_DPDK_DESCRIPTORS);
}

uint32_t cn_ethdev_rx_depth(const struct cn_dpdk_port_conf *conf)
{
	struct cn_bond_args cards;
	uint32_t depth;

	cn_bond_args_cards(conf->device, &cards);
	depth = cards.n_members != 0 ? UINT32_MAX : CN_DPDK_DESCRIPTORS;
	for (uint32_t i = 0; i < cards.n_members; i++) {
		depth = CN_MIN(depth, rx_depth_of(cards.member[i]));
	}
	return depth;
}

/* Settings. */

/** Drivers differ in whether max_rx_pktlen counts the CRC, so one that names its MTU is believed.
 */
static uint32_t max_mtu_of(const struct rte_eth_dev_info *info)
{
	if (info->max_mtu < info->max_rx_pktlen && info->max_mtu != UINT16_MAX) {
		return info->max_mtu;
	}
	return info->max_rx_pktlen - RTE_ETHER_HDR_LEN - RTE_ETHER_CRC_LEN;
}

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
	if (p->mtu <= max_mtu_of(info)) {
		p->dev.mtu = p->mtu;
		return 0;
	}
	if (cn_bond_args_has_hardware(p->conf->device)) {
		(void)snprintf(errbuf, errlen,
			"device %s: its maximum MTU is %u, not %u: lower dpdk.port.mtu",
			p->conf->device, max_mtu_of(info), p->mtu);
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
	/* Virtio and virtual functions drop every VLAN that was not added to their filter, and DPDK
	 * adds one only with this offload. */
	if (p->conf->vlan != 0 && !cn_filter_is_isolated(p)) {
		rx |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
	}
	p->dev.rx_offloads = info->rx_offload_capa & rx;
	p->dev.tx_offloads = info->tx_offload_capa & tx;
	cn_nic_tx_form(p, (p->dev.tx_offloads & RTE_ETH_TX_OFFLOAD_MULTI_SEGS) != 0);
	/* A virtual device hands the sum on unfinished, and who receives it is not always told. */
	p->tx_prepare = (p->dev.tx_offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0 &&
			cn_eal_is_pci(p->conf->device);
	p->tx_offload = p->tx_prepare;
	/* A bond sums in software, because its driver would offer a packet for ever to a member
	 * that refuses the offload. It takes the path of prepared bursts for their bounded length:
	 * with LACP the driver puts 256 bytes for each packet of a burst on the stack. */
	p->tx_prepare = p->tx_prepare || p->is_bond;
}

/** @return receive descriptors that each packet takes, however short it is */
static uint32_t descriptors_per_packet(const struct cn_dpdk_port *p)
{
	uint32_t longest = p->dev.mtu + RTE_ETHER_HDR_LEN + RTE_ETHER_CRC_LEN;
	uint32_t buffers = (longest + p->mem->elem_size - 1) / p->mem->elem_size;

	return p->dev.driver->fixed_scatter ? rte_align32pow2(buffers) : 1;
}

/* Starting. */

static int configure(const struct cn_dpdk_port *p)
{
	struct rte_eth_conf conf = {.link_speeds = cn_phy_link_speeds(p->conf),
		.rxmode.offloads = p->dev.rx_offloads,
		.rxmode.mtu = p->dev.mtu != CN_DPDK_MTU ? p->dev.mtu : 0,
		.txmode.offloads = p->dev.tx_offloads,
		.intr_conf.rxq = p->intr_wanted};
	int rc = cn_filter_is_isolated(p) ? cn_steer_isolate(p) : 0;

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

static int start_on(const struct cn_dpdk_port *p, unsigned socket)
{
	int rc = 0;

	for (uint16_t q = 0; q < p->n_queues && rc == 0; q++) {
		rc = rte_eth_rx_queue_setup(p->id, q, p->n_rx_desc, socket, NULL, p->mem->frames);
	}
	if (rc == 0) {
		rc = rte_eth_tx_queue_setup(p->id, 0, p->n_tx_desc, socket, NULL);
	}
	return rc == 0 ? rte_eth_dev_start(p->id) : rc;
}

/** The queues lie on the card's NUMA node, unless that has no hugepages left. */
static int start(const struct cn_dpdk_port *p)
{
	int own = rte_eth_dev_socket_id(p->id);
	int near = own != SOCKET_ID_ANY ? own : p->mem->frames->mz->socket_id;
	int rc = start_on(p, (unsigned)near);

	return rc == -ENOMEM ? start_on(p, (unsigned)SOCKET_ID_ANY) : rc;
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
	posted = (before - CN_MIN(before, rte_mempool_avail_count(p->mem->frames))) /
		 (p->n_queues * p->n_cards);
	/* With scatter, bnxt fills a second ring, four times as long, from the same pool. */
	if (cn_bond_args_has_hardware(p->conf->device) &&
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
	/* One queue can wake us, so with two the thread naps, as it does on a bond. */
	bool interrupt = p->conf->idle == CN_DPDK_IDLE_BLOCK && p->n_queues == 1 && !p->is_bond;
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
	if (why[0] != '\0' && cn_bond_args_has_hardware(p->conf->device)) {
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

static int steer_token(const struct cn_dpdk_port *p, char *why, uint32_t cap)
{
	int rc = 0;

	for (uint32_t i = 0; i < p->n_cards && rc == 0; i++) {
		rc = cn_steer_token(p, p->card[i].id, why, cap);
	}
	return rc;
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
		(p->n_queues == 2 && steer_token(p, why, sizeof why) == 0)) {
		return rc;
	}
	if (p->n_queues == 2) {
		/* One member of a bond may have accepted a rule for the queue that now goes. */
		if (p->is_bond) {
			cn_steer_flush(p);
		}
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

/** A card that refuses the VLAN filter is started without it, since most cards then let every VLAN
 * in. With the filter on and empty they would receive nothing. */
static int start_filtered(
	struct cn_dpdk_port *p, uint16_t max_queues, char *errbuf, uint32_t errlen)
{
	char said[3 * WHY_MAX] = "";
	size_t at = strlen(errbuf);
	int rc;

	if ((p->dev.rx_offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) == 0) {
		return start_queues(p, max_queues, errbuf, errlen);
	}
	rc = start_queues(p, max_queues, said, sizeof said);
	for (uint32_t i = 0; i < p->n_cards && rc == 0; i++) {
		rc = cn_filter_open_vlan(p, &p->card[i]);
	}
	if (rc == 0) {
		(void)snprintf(errbuf + at, errlen - at, "%s%s",
			at != 0 && said[0] != '\0' ? "; " : "", said);
		return 0;
	}
	(void)snprintf(said, sizeof said, "%s", strerrordesc_np(-rc));
	cn_eal_log_append(said, sizeof said);
	cn_steer_flush(p);
	(void)rte_eth_dev_stop(p->id); /* it may not have started */
	p->dev.rx_offloads &= ~RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
	rc = start_queues(p, max_queues, errbuf, errlen);
	if (rc == 0) {
		remark(p,
			"its filter refuses dpdk.port.vlan; if nothing is received, allow that "
			"VLAN "
			"for the virtual function on its host",
			said, errbuf, errlen);
	}
	return rc;
}

static int find(const char *device, char *errbuf, uint32_t errlen, uint16_t *ret_id,
	struct rte_eth_dev_info *ret_info)
{
	*ret_id = find_device(device);
	if (*ret_id != UINT16_MAX && rte_eth_dev_info_get(*ret_id, ret_info) == 0) {
		return 0;
	}
	(void)snprintf(errbuf, errlen,
		"device %s: no DPDK driver claimed it; check its arguments, and that the driver is "
		"installed",
		device);
	cn_eal_memory_explain_probe(device, errbuf, errlen);
	cn_eal_log_append(errbuf, errlen);
	return -ENODEV;
}

/** Finds a card, and checks that it may be taken. A bond takes its members whole, because the
 * kernel could not use a card whose link LACP or a failover controls. */
static int claim_card(struct cn_dpdk_port *p, const char *device, char *errbuf, uint32_t errlen)
{
	struct cn_card *card = &p->card[p->n_cards];
	struct cn_dpdk_port_conf alone = *p->conf;
	const struct cn_dpdk_driver *driver;
	struct rte_eth_dev_info info;
	int rc = find(device, errbuf, errlen, &card->id, &info);

	if (rc != 0) {
		return rc;
	}
	p->n_cards++;
	(void)snprintf(card->name, sizeof card->name, "%.*s",
		(int)CN_MIN(strcspn(device, ","), sizeof card->name - 1), device);
	driver = cn_drivers_find(info.driver_name);
	if (!p->dev.driver->fixed_scatter) { /* the only quirk that a bond inherits */
		p->dev.driver = driver;
	}
	if (driver->kernel_driver == NULL) {
		return 0;
	}
	alone.device = device;
	rc = cn_netdev_check(&alone, p->is_bond, info.if_index, errbuf, errlen, &card->kernel_mtu);
	p->dev.kernel_mtu = CN_MAX(p->dev.kernel_mtu, card->kernel_mtu);
	return rc;
}

/** Finds the device and its cards, checks that they may be taken, and prepares their links. */
static int claim(
	struct cn_dpdk_port *p, struct rte_eth_dev_info *info, char *errbuf, uint32_t errlen)
{
	struct cn_bond_args cards;
	int rc = 0;

	p->dev.driver = cn_drivers_find(NULL);
	cn_bond_args_cards(p->conf->device, &cards);
	for (uint32_t i = 0; i < cards.n_members && rc == 0; i++) {
		rc = claim_card(p, cards.member[i], errbuf, errlen);
	}
	if (rc == 0) {
		rc = find(p->conf->device, errbuf, errlen, &p->id, info);
	}
	if (rc == 0 && p->is_bond) {
		p->open = true; /* only closing the bond frees its members */
		rc = cn_bond_open(p, errbuf, errlen, info);
	}
	for (uint32_t i = 0; i < p->n_cards && rc == 0; i++) {
		rc = cn_phy_prepare(p->conf, &p->card[i], errbuf, errlen);
	}
	return rc;
}

int cn_ethdev_open(
	struct cn_dpdk_port *p, const struct cn_addr *group, char *errbuf, uint32_t errlen)
{
	struct rte_eth_dev_info info;
	int rc;

	p->dev.group = *group;
	p->is_group = group->family != CN_FAMILY_NONE;
	p->is_xdp = cn_device_name_is_xdp(p->conf->device);
	p->is_bond = cn_device_name_is_bond(p->conf->device);
	rc = p->is_xdp ? cn_phy_check_shared(p->conf, p->conf->device, errbuf, errlen) : 0;
	if (rc == 0 && p->conf->xdp != NULL) {
		adopt_xdp(p);
		remark_xdp_queues(p, errbuf, errlen);
		return 0;
	}
	if (rc == 0) {
		rc = claim(p, &info, errbuf, errlen);
	}
	if (rc == 0) {
		rc = choose_mtu(p, &info, errbuf, errlen);
	}
	if (rc != 0) {
		return rc;
	}
	p->open = true;
	choose_offloads(p, &info);
	rc = p->is_xdp ? start_xdp(p, errbuf, errlen)
		       : start_filtered(p, info.max_rx_queues, errbuf, errlen);
	for (uint32_t i = 0; i < p->n_cards && rc != 0; i++) {
		cn_phy_explain(p->conf, &p->card[i], errbuf, errlen);
	}
	for (uint32_t i = 0; i < p->n_cards && rc == 0; i++) {
		rc = cn_phy_apply(p->conf, &p->card[i], errbuf, errlen);
	}
	if (rc != 0) {
		return rc;
	}
	p->intr_renew = p->intr_wanted && p->dev.driver->needs_interrupt;
	rc = cn_filter_open(p);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: it rejects the flow rule for VLAN %u: %s", p->conf->device,
			p->conf->vlan, strerrordesc_np(-rc));
		cn_eal_log_append(errbuf, errlen);
	}
	return rc;
}

/* Resetting and closing. */

static int reset(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	char why[WHY_MAX];
	int rc = rte_eth_dev_reset(card->id);

	rc = rc == -ENOTSUP ? rte_eth_dev_stop(card->id) : rc;
	if (rc != 0) {
		return rc;
	}
	rc = cn_phy_prepare(p->conf, card, why, sizeof why);
	if (rc != 0) {
		cn_eal_log_add("%s", why);
	}
	return rc;
}

/** Gives a card that runs again what it has forgotten in its reset. */
static int restore(const struct cn_dpdk_port *p, struct cn_card *card)
{
	char why[WHY_MAX];
	int rc = cn_phy_apply(p->conf, card, why, sizeof why);

	if (rc != 0) {
		cn_eal_log_add("%s", why);
		return rc;
	}
	/* Without its rule the token arrives in the other queue, which does no harm. */
	if (p->n_queues == 2 && cn_steer_token(p, card->id, why, sizeof why) != 0) {
		cn_eal_log_add("device %s: the token has lost its own queue (%s)", card->name, why);
	}
	return cn_filter_open_vlan(p, card);
}

int cn_ethdev_reset(struct cn_dpdk_port *p)
{
	int rc = reset(p, &p->card[0]);

	if (rc == 0) {
		rc = configure(p);
	}
	if (rc == 0) {
		rc = start(p);
	}
	if (rc == 0) {
		rc = restore(p, &p->card[0]);
	}
	return rc == 0 ? cn_filter_open(p) : rc;
}

int cn_ethdev_reset_member(struct cn_dpdk_port *p, struct cn_card *card)
{
	int rc = reset(p, card);

	if (rc == 0) {
		rc = cn_bond_add(p, card);
	}
	if (rc == 0) {
		cn_filter_open_member(p, card);
		/* The member runs now, and can leave the bond only by another handover. */
		if (restore(p, card) != 0) {
			__atomic_store_n(&card->reset.needed, true, __ATOMIC_RELAXED);
		}
	}
	return rc;
}

void cn_ethdev_close(struct cn_dpdk_port *p)
{
	p->open = false;
	if (p->conf->xdp != NULL) {
		return;
	}
	for (uint32_t i = 0; i < p->n_cards; i++) {
		cn_filter_close_vlan(p, &p->card[i]);
	}
	/* Nothing can be done if one of these calls fails. */
	(void)rte_eth_dev_stop(p->id);
	for (uint32_t i = 0; i < p->n_cards; i++) {
		const struct cn_card *card = &p->card[i];
		if (p->is_bond) {
			(void)rte_eth_dev_stop(card->id); /* it may be outside the bond */
			cn_bond_give_back(p, card);
		}
		if (card->kernel_mtu != 0 && (card->kernel_mtu != p->dev.mtu || p->is_bond)) {
			(void)rte_eth_dev_set_mtu(card->id, (uint16_t)card->kernel_mtu);
		}
	}
	cn_eal_guest_close_port(p->id);
	for (uint32_t i = 0; p->is_bond && i < p->bond.n_named; i++) {
		cn_eal_guest_close_port(p->card[i].id);
	}
}
