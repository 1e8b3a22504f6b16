/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fake card's control path, from probing to closing; see fake_ethdev.h.
 */
#include "tests/unit/dpdk/fake_ethdev.h"

#include <dlfcn.h>
#include <errno.h>
#include <rte_cycles.h>
#include <rte_eal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define ALLOW "--allow="

struct fake_device fake_devices[FAKE_DEVICES];
static const char *const addresses[FAKE_DEVICES] = {FAKE_PCI0, FAKE_PCI1};
static char sysfs[256];

void fake_require(bool ok, const char *what)
{
	if (!ok) {
		(void)fprintf(stderr, "fake card: %s\n", what);
		abort();
	}
}

/** As drivers do: the cause goes to the log, and a number to the caller. */
static int refuse(int error, const char *why)
{
	(void)rte_log(RTE_LOG_ERR, RTE_LOGTYPE_USER1, "%s\n", why);
	return -error;
}

/* Sysfs and probing. */

void fake_sysfs_write(const char *path, const char *text)
{
	char full[512];
	FILE *f;

	(void)snprintf(full, sizeof full, "%s/%s", sysfs, path);
	for (char *s = strchr(full + strlen(sysfs), '/'); s != NULL; s = strchr(s + 1, '/')) {
		*s = '\0';
		(void)mkdir(full, 0700); /* it may exist */
		*s = '/';
	}
	f = fopen(full, "we");
	fake_require(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0, full);
}

void fake_sysfs_bind(const char *pci, const char *driver)
{
	char link[512];
	char target[128];

	(void)snprintf(link, sizeof link, "%s/%s/driver", sysfs, pci);
	(void)snprintf(target, sizeof target, "../drivers/%s", driver);
	(void)unlink(link); /* it may not exist */
	fake_require(symlink(target, link) == 0, link);
}

static void write_attribute(const char *pci, const char *file, uint32_t value)
{
	char path[128];
	char text[32];

	(void)snprintf(path, sizeof path, "%s/%s", pci, file);
	(void)snprintf(text, sizeof text, "%#x\n", value);
	fake_sysfs_write(path, text);
}

static void choose_mac(struct fake_device *d)
{
	fake_require(getrandom(&d->mac, sizeof d->mac, 0) == sizeof d->mac, "getrandom");
	d->mac.addr_bytes[0] = RTE_ETHER_LOCAL_ADMIN_ADDR;
}

void fake_plug(const struct card *card, const char *dir)
{
	(void)snprintf(sysfs, sizeof sysfs, "%s", dir);
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread of the transport runs yet */
	fake_require(setenv("SYSFS_PCI_DEVICES", dir, 1) == 0, "setenv");
	for (uint16_t i = 0; i < FAKE_DEVICES; i++) {
		struct fake_device *d = &fake_devices[i];
		*d = (struct fake_device){.lock = PTHREAD_MUTEX_INITIALIZER,
			.card = card,
			.id = i,
			.mtu = RTE_ETHER_MTU,
			.intr_fd = -1};
		choose_mac(d);
		write_attribute(addresses[i], "vendor", card->vendor);
		fake_sysfs_bind(addresses[i], card->kernel_driver);
		if (card->bifurcated) {
			write_attribute(addresses[i], "net/" FAKE_NETDEV "/ifindex", FAKE_IFINDEX);
			write_attribute(addresses[i], "net/" FAKE_NETDEV "/mtu", d->mtu);
		}
	}
}

static void probe(const char *devargs)
{
	for (uint32_t i = 0; i < FAKE_DEVICES; i++) {
		struct fake_device *d = &fake_devices[i];
		if (strncmp(devargs, addresses[i], strlen(addresses[i])) == 0) {
			(void)snprintf(d->devargs, sizeof d->devargs, "%s", devargs);
			fake_bursts_install(d);
			fake_wire_open(d);
		}
	}
}

/** May be called again: the real EAL starts only the first time. */
int rte_eal_init(int argc, char **argv)
{
	static char no_pci[] = "--no-pci";
	static bool started;
	int (*real)(int, char **) = (int (*)(int, char **))dlsym(RTLD_NEXT, "rte_eal_init");
	char *args[32] = {argv[0], no_pci};
	int n = 2;

	for (int i = 1; i < argc; i++) {
		if (strncmp(argv[i], ALLOW, strlen(ALLOW)) == 0) {
			probe(argv[i] + strlen(ALLOW));
		} else {
			args[n++] = argv[i];
		}
	}
	if (started) {
		return 0;
	}
	started = true;
	return real(n, args);
}

/** @return the probed device at an address, or RTE_MAX_ETHPORTS */
static uint16_t find(const char *address, bool by_port_name)
{
	for (uint16_t i = 0; i < FAKE_DEVICES; i++) {
		const struct fake_device *d = &fake_devices[i];
		const char *suffix = by_port_name ? d->card->port_suffix : NULL;
		char name[64];
		(void)snprintf(
			name, sizeof name, "%s%s", addresses[i], suffix != NULL ? suffix : "");
		if (d->devargs[0] != '\0' && strcmp(name, address) == 0) {
			return i;
		}
	}
	return RTE_MAX_ETHPORTS;
}

/* A second start of DPDK probes its devices with these two. */
int rte_dev_probe(const char *devargs)
{
	probe(devargs);
	return 0;
}

int rte_eal_hotplug_remove(const char *busname, const char *devname)
{
	(void)busname;
	(void)devname;
	return 0;
}

int rte_eth_dev_get_port_by_name(const char *name, uint16_t *port_id)
{
	*port_id = find(name, true);
	return *port_id != RTE_MAX_ETHPORTS ? 0 : -ENODEV;
}

int rte_eth_iterator_init(struct rte_dev_iterator *iter, const char *devargs)
{
	*iter = (struct rte_dev_iterator){.bus_str = devargs};
	return 0;
}

uint16_t rte_eth_iterator_next(struct rte_dev_iterator *iter)
{
	uint16_t id = find(iter->bus_str, false);

	iter->bus_str = "";
	return id;
}

void rte_eth_iterator_cleanup(struct rte_dev_iterator *iter)
{
	iter->bus_str = NULL;
}

/* Queries. */

int rte_eth_dev_socket_id(uint16_t port_id)
{
	(void)port_id;
	return 0;
}

int rte_eth_dev_info_get(uint16_t port_id, struct rte_eth_dev_info *dev_info)
{
	const struct card *card = fake_devices[port_id].card;
	const uint16_t mtu = fake_devices[port_id].mtu_without_crc;

	*dev_info = (struct rte_eth_dev_info){.driver_name = card->driver,
		.if_index = card->bifurcated ? FAKE_IFINDEX : 0,
		.max_mtu = mtu != 0 ? mtu : 9100,
		.max_rx_pktlen = mtu != 0 ? mtu + (uint32_t)RTE_ETHER_HDR_LEN : FAKE_FRAME,
		.max_rx_queues = FAKE_QUEUES,
		.speed_capa = card->speeds,
		.rx_offload_capa =
			RTE_ETH_RX_OFFLOAD_SCATTER |
			(card->vlan != CARD_VLAN_NO_FILTER ? RTE_ETH_RX_OFFLOAD_VLAN_FILTER : 0),
		.tx_offload_capa = RTE_ETH_TX_OFFLOAD_MULTI_SEGS | RTE_ETH_TX_OFFLOAD_UDP_CKSUM,
		.rx_desc_lim.nb_max = card->max_rx_desc};
	return 0;
}

int rte_eth_macaddr_get(uint16_t port_id, struct rte_ether_addr *mac_addr)
{
	*mac_addr = fake_devices[port_id].mac;
	return 0;
}

int rte_eth_stats_get(uint16_t port_id, struct rte_eth_stats *stats)
{
	struct fake_device *d = &fake_devices[port_id];

	(void)pthread_mutex_lock(&d->lock);
	*stats = (struct rte_eth_stats){.imissed = d->n_missed};
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

/* Setting up. */

int rte_eth_dev_configure(uint16_t port_id, uint16_t nb_rx_queue, uint16_t nb_tx_queue,
	const struct rte_eth_conf *eth_conf)
{
	struct fake_device *d = &fake_devices[port_id];

	fake_require(!d->started && nb_tx_queue == 1, "configuring a started device");
	if (d->card->refuses_speed && eth_conf->link_speeds != 0 &&
		(eth_conf->link_speeds & d->card->speeds) == 0) {
		return refuse(EINVAL, "no such speed");
	}
	d->conf = *eth_conf;
	d->n_queues = nb_rx_queue;
	if (!d->card->mtu_by_call) {
		d->mtu = eth_conf->rxmode.mtu != 0 ? eth_conf->rxmode.mtu : RTE_ETHER_MTU;
	}
	return 0;
}

int rte_eth_dev_set_mtu(uint16_t port_id, uint16_t mtu)
{
	if (fake_devices[port_id].started) {
		return refuse(EBUSY, "the port must be stopped first");
	}
	fake_devices[port_id].mtu = mtu;
	return 0;
}

int rte_eth_dev_set_mc_addr_list(
	uint16_t port_id, struct rte_ether_addr *mc_addr_set, uint32_t nb_mc_addr)
{
	(void)port_id;
	(void)mc_addr_set;
	(void)nb_mc_addr;
	return 0; /* all multicasts pass */
}

/* NOLINTNEXTLINE(readability-non-const-parameter): DPDK's prototype */
int rte_eth_dev_adjust_nb_rx_tx_desc(uint16_t port_id, uint16_t *nb_rx_desc, uint16_t *nb_tx_desc)
{
	(void)nb_tx_desc;
	*nb_rx_desc = (uint16_t)RTE_MIN(*nb_rx_desc, fake_devices[port_id].card->max_rx_desc);
	return 0;
}

/** @return buffers that the longest packet takes */
static uint32_t buffers_per_packet(const struct fake_device *d, struct rte_mempool *pool)
{
	uint32_t size = rte_pktmbuf_data_room_size(pool) - (uint32_t)RTE_PKTMBUF_HEADROOM;
	uint32_t longest = d->mtu + RTE_ETHER_HDR_LEN + RTE_ETHER_CRC_LEN;

	if (d->card->sfc_buffers) {
		uint32_t offset = rte_pktmbuf_priv_size(pool) | 64u;
		uint32_t alignment = offset & -offset;
		longest = (d->mtu + 38 + 7) / 8 * 8 + 14;
		size -= 64 - alignment;
	}
	return (longest + size - 1) / size;
}

static bool is_empty(uint16_t port_id, unsigned socket_id)
{
	return fake_devices[port_id].has_empty_node &&
	       (int)socket_id == rte_eth_dev_socket_id(port_id);
}

int rte_eth_rx_queue_setup(uint16_t port_id, uint16_t rx_queue_id, uint16_t nb_rx_desc,
	unsigned socket_id, const struct rte_eth_rxconf *rx_conf, struct rte_mempool *mb_pool)
{
	struct fake_device *d = &fake_devices[port_id];
	uint32_t buffers = buffers_per_packet(d, mb_pool);
	uint32_t n = d->clamp_desc != 0 ? RTE_MIN(nb_rx_desc, d->clamp_desc) : nb_rx_desc;

	(void)rx_conf;
	fake_require(!d->started && rx_queue_id < d->n_queues, "setting up a wrong queue");
	if (buffers > 1 && (d->conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_SCATTER) == 0) {
		return refuse(EINVAL, "the buffers are too short without scatter");
	}
	if (is_empty(port_id, socket_id)) {
		return -ENOMEM;
	}
	if (d->refuse_desc != 0 && n > d->refuse_desc) {
		return refuse(ENOMEM, "no memory for so many descriptors");
	}
	d->rx[rx_queue_id] = (struct fake_queue){.device = d,
		.pool = mb_pool,
		.n_desc = d->card->scatter_ring && buffers > 1 ? 5 * n : n,
		.capacity = d->card->fixed_scatter ? n / rte_align32pow2(buffers) : n};
	return 0;
}

int rte_eth_tx_queue_setup(uint16_t port_id, uint16_t tx_queue_id, uint16_t nb_tx_desc,
	unsigned socket_id, const struct rte_eth_txconf *tx_conf)
{
	(void)nb_tx_desc;
	(void)tx_conf;
	fake_require(
		!fake_devices[port_id].started && tx_queue_id == 0, "setting up a wrong queue");
	return is_empty(port_id, socket_id) ? -ENOMEM : 0;
}

/* Starting, failing, stopping. */

int rte_eth_dev_callback_register(
	uint16_t port_id, enum rte_eth_event_type event, rte_eth_dev_cb_fn cb_fn, void *cb_arg)
{
	struct fake_device *d = &fake_devices[port_id];

	fake_require(event == RTE_ETH_EVENT_INTR_RESET, "an event that is not modelled");
	(void)pthread_mutex_lock(&d->lock);
	d->on_reset = cb_fn;
	d->on_reset_arg = cb_arg;
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

int rte_eth_dev_callback_unregister(
	uint16_t port_id, enum rte_eth_event_type event, rte_eth_dev_cb_fn cb_fn, void *cb_arg)
{
	(void)cb_fn;
	return rte_eth_dev_callback_register(port_id, event, NULL, cb_arg);
}

static void report_fault(struct rte_timer *timer, void *device)
{
	struct fake_device *d = device;

	(void)timer;
	(void)pthread_mutex_lock(&d->lock);
	if (d->broken && d->on_reset != NULL) {
		(void)refuse(EIO, "the card has stopped answering");
		(void)d->on_reset(d->id, RTE_ETH_EVENT_INTR_RESET, d->on_reset_arg, NULL);
	}
	(void)pthread_mutex_unlock(&d->lock);
}

void fake_break(struct fake_device *d)
{
	(void)pthread_mutex_lock(&d->lock);
	d->broken = true;
	(void)pthread_mutex_unlock(&d->lock);
	if (d->card->reset == CARD_RESET_EVENT) {
		report_fault(NULL, d);
	}
}

int rte_eth_dev_start(uint16_t port_id)
{
	struct fake_device *d = &fake_devices[port_id];

	if (d->start_error != NULL) {
		return refuse(EIO, d->start_error);
	}
	if (d->conf.intr_conf.rxq != 0 && d->card->no_interrupt) {
		return refuse(ENOTSUP, "uio has no receive interrupt");
	}
	fake_require(d->n_queues != 0, "starting a device that is not configured");
	if (d->card->scatter_ring &&
		rte_mempool_avail_count(d->rx[0].pool) < d->n_queues * d->rx[0].n_desc) {
		return refuse(ENOMEM, "too few mbufs for the aggregation ring");
	}
	for (uint32_t i = 0; i < d->n_queues; i++) {
		struct fake_queue *q = &d->rx[i];
		q->posted = calloc(q->n_desc, sizeof *q->posted);
		q->slots = calloc(q->capacity, sizeof *q->slots);
		fake_require(rte_pktmbuf_alloc_bulk(q->pool, q->posted, q->n_desc) == 0,
			"too few mbufs for the receive queue");
	}
	if (d->card->reset == CARD_RESET_TIMER) {
		(void)rte_timer_subsystem_init(); /* it may have been called before */
		rte_timer_init(&d->watchdog);
		rte_timer_reset_sync(&d->watchdog, rte_get_timer_hz() / 100, PERIODICAL,
			rte_lcore_id(), report_fault, d);
	}
	(void)pthread_mutex_lock(&d->lock);
	d->intr_fd = d->conf.intr_conf.rxq != 0 ? eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC) : -1;
	d->fec = d->card->start_clears_fec ? 0 : d->fec;
	d->started = true;
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

int rte_eth_dev_stop(uint16_t port_id)
{
	struct fake_device *d = &fake_devices[port_id];

	if (!d->started) {
		return 0;
	}
	if (d->card->reset == CARD_RESET_TIMER) {
		rte_timer_stop_sync(&d->watchdog);
	}
	(void)pthread_mutex_lock(&d->lock);
	d->started = false;
	d->intr_enabled = false;
	d->n_rules = 0;
	d->vlan = d->card->keeps_vlan ? d->vlan : 0;
	(void)pthread_mutex_unlock(&d->lock);
	if (d->intr_fd >= 0) {
		(void)close(d->intr_fd); /* nothing is lost */
	}
	for (uint32_t i = 0; i < d->n_queues; i++) {
		rte_pktmbuf_free_bulk(d->rx[i].posted, d->rx[i].n_desc);
		free(d->rx[i].posted);
		free(d->rx[i].slots);
	}
	return 0;
}

int rte_eth_dev_reset(uint16_t port_id)
{
	struct fake_device *d = &fake_devices[port_id];

	(void)rte_eth_dev_stop(port_id); /* always 0 */
	d->n_queues = 0;
	d->conf = (struct rte_eth_conf){0};
	d->fec = 0;
	d->is_pause_off = false;
	d->mtu = RTE_ETHER_MTU;
	if (d->reset_failures != 0) {
		d->reset_failures--;
		return refuse(EAGAIN, "the physical function is not ready");
	}
	(void)pthread_mutex_lock(&d->lock);
	d->broken = false;
	if (d->card->reset_changes_mac) {
		choose_mac(d);
	}
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

int rte_eth_dev_close(uint16_t port_id)
{
	fake_require(!fake_devices[port_id].started, "closing a started device");
	return 0;
}
