/* SPDX-License-Identifier: BSD-3-Clause */
/* The node's ports in the application's DPDK; see eal_guest.h. */
#include "dataplane/transport/dpdk/eal_guest.h"

#include "dataplane/transport/dpdk/bond_args.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal_device.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <rte_dev.h>
#include <rte_devargs.h>
#include <rte_ethdev.h>
#include <rte_flow.h>

#define NO_PORT RTE_MAX_ETHPORTS
/** Packets at most that are taken out of a ring that is given back. */
#define DRAIN_MAX 65536u

/** A device that the node has taken. */
struct taken {
	uint16_t id; /**< its port, which the node owns; or NO_PORT */
	bool is_borrowed;
	bool is_ring; /**< net_ring, which passes buffers on and copies nothing */
	/* How a borrowed port was set. */
	struct rte_ether_addr mac;
	uint16_t mtu;
	bool is_promiscuous;
	bool is_allmulticast;
};

static struct {
	struct rte_eth_dev_owner owner;
	struct cn_eal_devices devices;
	uint32_t n_taken; /**< the first so many of those */
	struct taken taken[CN_EAL_DEVICES_MAX];
	uint32_t n_members;
	struct taken members[CN_DPDK_PORTS * CN_BOND_MEMBERS]; /**< of the application's bonds */
	const char *unused_arguments;
	bool was_used; /**< a port has been set up; until then the borrowed ones are untouched */
} guest = {.owner.name = "coronet"};

/** @return the device's first port, or NO_PORT */
static uint16_t find_port(const struct cn_eal_device *d)
{
	struct rte_dev_iterator it;
	uint16_t id = NO_PORT;

	/* A PCI address has several spellings, and some drivers name their ports otherwise. */
	if (rte_eth_dev_get_port_by_name(d->name, &id) != 0 && strcmp(d->bus, "pci") == 0 &&
		rte_eth_iterator_init(&it, d->name) == 0) {
		id = rte_eth_iterator_next(&it);
		if (id != NO_PORT) { /* else the iterator has cleaned up itself */
			rte_eth_iterator_cleanup(&it);
		}
	}
	return id;
}

/** DPDK has no query for this. A port that is not started has the placeholder for a burst that an
 * unused port has. Without an unused port, an impossible configuration tells, and is logged. */
static bool is_started(uint16_t id)
{
	for (uint16_t unused = RTE_MAX_ETHPORTS; unused-- != 0;) {
		if (!rte_eth_dev_is_valid_port(unused)) {
			return rte_eth_fp_ops[id].rx_pkt_burst !=
			       rte_eth_fp_ops[unused].rx_pkt_burst;
		}
	}
	return rte_eth_dev_configure(id, UINT16_MAX, UINT16_MAX, &(struct rte_eth_conf){0}) ==
	       -EBUSY;
}

static int own(const struct cn_eal_device *d, uint16_t id, char *errbuf, uint32_t errlen)
{
	struct rte_eth_dev_owner other = {0};

	(void)rte_eth_dev_owner_get(id, &other); /* the port is valid */
	if (other.id == RTE_ETH_DEV_NO_OWNER && rte_eth_dev_owner_set(id, &guest.owner) == 0) {
		return 0;
	}
	(void)rte_eth_dev_owner_get(id, &other); /* it may have been taken just now */
	(void)snprintf(errbuf, errlen,
		"device %s: port %u of the application's DPDK is owned by \"%s\"; give the node a "
		"port without an owner",
		d->name, id, other.name);
	return -EBUSY;
}

/** @return the arguments with which a device was probed */
static const char *arguments_of(const struct rte_eth_dev_info *info)
{
	const struct rte_devargs *probed = rte_dev_devargs(info->device);

	return probed != NULL && probed->args != NULL ? probed->args : "";
}

/** @return true if arguments are written for the device, and it was probed with others */
static bool has_other_arguments(const char *written, const struct rte_eth_dev_info *info)
{
	const char *comma = strchr(written, ',');

	return comma != NULL && strcmp(arguments_of(info), comma + 1) != 0;
}

/** @return why a port of the application's cannot be borrowed; NULL: it can */
static const char *objection(
	const struct cn_eal_device *d, uint16_t id, const struct rte_eth_dev_info *info)
{
	if (is_started(id)) {
		return "is started; stop it with rte_eth_dev_stop(), or give the node another port";
	}
	/* The arguments of a virtual device say what it is, so only the name may be the same. */
	if (strcmp(d->bus, "vdev") == 0 && has_other_arguments(d->args, info)) {
		return "has this name, but other arguments; choose another name, or write the name "
		       "alone to give the node that port";
	}
	if (strcmp(info->driver_name, "net_af_xdp") == 0) {
		return "could not be given back, because af_xdp sets a queue up only once; write "
		       "the interface's name, and do not probe it";
	}
	return NULL;
}

/** Notes how a port of the application's is set, for restore(). */
static void remember(uint16_t id, struct taken *ret)
{
	struct rte_eth_dev_info info;

	*ret = (struct taken){.id = id,
		.is_borrowed = true,
		.is_ring = rte_eth_dev_info_get(id, &info) == 0 &&
			   strcmp(info.driver_name, "net_ring") == 0,
		.is_promiscuous = rte_eth_promiscuous_get(id) == 1,
		.is_allmulticast = rte_eth_allmulticast_get(id) == 1};
	(void)rte_eth_dev_get_mtu(id, &ret->mtu); /* the port is valid */
	(void)rte_eth_macaddr_get(id, &ret->mac);
}

static int borrow(const struct cn_eal_device *d, const char *written, uint16_t id, char *errbuf,
	uint32_t errlen)
{
	struct taken *t = &guest.taken[guest.n_taken];
	struct rte_eth_dev_info info;
	const char *why;
	int rc = own(d, id, errbuf, errlen);

	if (rc != 0) {
		return rc;
	}
	why = rte_eth_dev_info_get(id, &info) == 0 ? objection(d, id, &info) : "does not answer";
	if (why != NULL) {
		(void)rte_eth_dev_owner_unset(id, guest.owner.id); /* it is ours */
		(void)snprintf(errbuf, errlen, "device %s: port %u of the application's DPDK %s",
			d->name, id, why);
		return -EBUSY;
	}
	remember(id, t);
	if (strcmp(d->bus, "vdev") != 0 && has_other_arguments(written, &info)) {
		guest.unused_arguments = d->name;
	}
	guest.n_taken++;
	return 0;
}

static int probe(const struct cn_eal_device *d, char *errbuf, uint32_t errlen)
{
	struct taken *t = &guest.taken[guest.n_taken];
	int rc = rte_dev_probe(d->args);
	uint16_t id = rc == 0 ? find_port(d) : NO_PORT;

	*t = (struct taken){.id = NO_PORT};
	guest.n_taken += rc == 0;
	if (id == NO_PORT) {
		(void)snprintf(errbuf, errlen,
			"device %s: the application's DPDK has no such port, and %s; DPDK's log "
			"has "
			"the cause",
			d->name,
			rc == -EEXIST ? "has the device already: remove that with rte_dev_remove()"
			: strcmp(d->bus, "pci") == 0
				? "cannot probe it: check its driver, and leave out --no-pci"
				: "cannot probe it: check its arguments and its driver");
		return -ENODEV;
	}
	rc = own(d, id, errbuf, errlen);
	t->id = rc == 0 ? id : NO_PORT;
	return rc;
}

int cn_eal_guest_join(
	const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen, uint32_t *ret_line)
{
	cn_eal_guest_leave(NULL); /* of a start that has opened no port */
	cn_eal_device_list(conf, &guest.devices);
	guest.unused_arguments = NULL;
	if (guest.devices.n != 0 && rte_eth_dev_owner_new(&guest.owner.id) != 0) {
		(void)snprintf(errbuf, errlen, "the application's DPDK has no memory for ports");
		return -ENOMEM;
	}
	for (uint32_t i = 0; i < guest.devices.n; i++) {
		const struct cn_eal_device *d = &guest.devices.device[i];
		const struct cn_dpdk_port_conf *port = &conf->port[d->port];
		uint16_t id = find_port(d);
		int rc = id != NO_PORT ? borrow(d, port->device, id, errbuf, errlen)
				       : probe(d, errbuf, errlen);
		if (rc != 0) {
			cn_eal_guest_leave(NULL);
			*ret_line = port->line;
			return rc;
		}
	}
	return 0;
}

void cn_eal_guest_borrow_member(uint16_t id)
{
	cn_assert(guest.n_members < CN_ARRAY_LEN(guest.members));
	remember(id, &guest.members[guest.n_members++]);
}

/** A ring that loops back still has the node's last packets, which nobody else should get. */
static void drain(uint16_t id)
{
	struct rte_mbuf *m;

	if (rte_eth_dev_start(id) == 0) {
		for (uint32_t i = 0; i < DRAIN_MAX && rte_eth_rx_burst(id, 0, &m, 1) != 0; i++) {
			rte_pktmbuf_free(m);
		}
		(void)rte_eth_dev_stop(id); /* it has just been started */
	}
}

/** Some drivers, as ena, crash if a port is closed while a queue of its configuration is not set
 * up. A start or a reset that has failed leaves such queues. */
static void set_up_missing_queues(uint16_t id, struct rte_mempool *pool)
{
	unsigned socket = (unsigned)SOCKET_ID_ANY; /* the card's NUMA node may have no hugepages */
	uint16_t n_rx = CN_DPDK_DESCRIPTORS;
	uint16_t n_tx = CN_DPDK_DESCRIPTORS;
	struct rte_eth_rxq_info rx;
	struct rte_eth_txq_info tx;

	/* Nothing more can be done for a device that refuses these calls. */
	(void)rte_eth_dev_adjust_nb_rx_tx_desc(id, &n_rx, &n_tx);
	if (rte_eth_rx_queue_info_get(id, 0, &rx) == -EINVAL) {
		(void)rte_eth_rx_queue_setup(id, 0, n_rx, socket, NULL, pool);
	}
	if (rte_eth_tx_queue_info_get(id, 0, &tx) == -EINVAL) {
		(void)rte_eth_tx_queue_setup(id, 0, n_tx, socket, NULL);
	}
}

/** A driver may refuse each of these calls, and then has nothing to undo. */
static void restore(const struct taken *t, struct rte_mempool *pool)
{
	struct rte_eth_conf conf = {.rxmode.mtu = t->mtu};
	struct rte_flow_error error;
	struct rte_ether_addr mac = t->mac;
	uint16_t mtu = t->mtu;

	if (t->is_ring) {
		drain(t->id);
	}
	(void)rte_flow_flush(t->id, &error);
	(void)rte_flow_isolate(t->id, 0, &error);
	(void)rte_eth_dev_set_mc_addr_list(t->id, NULL, 0);
	(void)(t->is_promiscuous ? rte_eth_promiscuous_enable : rte_eth_promiscuous_disable)(t->id);
	(void)(t->is_allmulticast ? rte_eth_allmulticast_enable : rte_eth_allmulticast_disable)(
		t->id);
	if (rte_eth_dev_get_mtu(t->id, &mtu) == 0 && mtu != t->mtu) {
		(void)rte_eth_dev_set_mtu(t->id, t->mtu);
	}
	if (rte_eth_macaddr_get(t->id, &mac) == 0 && !rte_is_same_ether_addr(&mac, &t->mac)) {
		mac = t->mac;
		(void)rte_eth_dev_default_mac_addr_set(t->id, &mac);
	}
	if (rte_eth_dev_configure(t->id, 1, 1, &conf) == 0) {
		set_up_missing_queues(t->id, pool);
	}
}

void cn_eal_guest_leave(struct rte_mempool *pool)
{
	while (guest.n_taken != 0) {
		const struct cn_eal_device *d = &guest.devices.device[--guest.n_taken];
		const struct taken *t = &guest.taken[guest.n_taken];
		if (t->id != NO_PORT && is_started(t->id)) {
			(void)rte_eth_dev_stop(t->id); /* nothing can be done if these calls fail */
		}
		if (t->is_borrowed && guest.was_used) {
			restore(t, pool);
		}
		if (t->id != NO_PORT) {
			(void)rte_eth_dev_owner_unset(t->id, guest.owner.id);
		}
		if (!t->is_borrowed) {
			(void)rte_eal_hotplug_remove(d->bus, d->name);
		}
	}
	/* The members follow their bonds, because a bond passes its filters on to them. */
	while (guest.n_members != 0) {
		restore(&guest.members[--guest.n_members], pool);
	}
	guest.was_used = false;
}

void cn_eal_guest_close_port(uint16_t id)
{
	guest.was_used = guest.n_taken != 0;
	for (uint32_t i = 0; i < guest.n_taken; i++) {
		if (guest.taken[i].id == id && guest.taken[i].is_borrowed) {
			return;
		}
		if (guest.taken[i].id == id) {
			guest.taken[i].id = NO_PORT; /* its number may become another's */
		}
	}
	(void)rte_eth_dev_close(id); /* nothing can be done if it fails */
}

const char *cn_eal_guest_unused_arguments(void)
{
	return guest.unused_arguments;
}

bool cn_eal_guest_borrows(void)
{
	for (uint32_t i = 0; i < guest.n_taken; i++) {
		if (guest.taken[i].is_borrowed) {
			return true;
		}
	}
	return false;
}
