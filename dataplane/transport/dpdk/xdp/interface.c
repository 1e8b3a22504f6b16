/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of an AF_XDP port's interface; see interface.h.
 */
#include "dataplane/transport/dpdk/xdp/interface.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/xdp/rule.h"
#include "dataplane/transport/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/bpf.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/** The least value of dpdk.port.mtu [bytes]. */
#define MTU_MIN 1280u

struct inspection {
	struct cn_dpdk_port_conf *port;
	struct cn_xdp_interface found;
	struct cn_rtnetlink_link
		elsewhere; /**< an unrelated interface that has the node's address */
	char *errbuf;
	uint32_t errlen;
};

static __attribute__((format(printf, 3, 4))) int refuse(
	const struct inspection *x, int rc, const char *fmt, ...)
{
	char why[400];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why, sizeof why, fmt, ap);
	va_end(ap);
	(void)snprintf(x->errbuf, x->errlen, "device %s: %s", x->port->device, why);
	return rc;
}

static bool is_short_form(const struct inspection *x)
{
	return cn_device_name_is_interface(x->port->device);
}

/** @return the index of an interface whose name ends before an argument or a label; 0: none */
static unsigned index_of(const char *text)
{
	char name[IF_NAMESIZE + 1];

	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, ",:"), text);
	return if_nametoindex(name);
}

static int find_card(struct inspection *x)
{
	const char *device = x->port->device;
	const char *name = is_short_form(x) ? device : cn_device_name_arg(device, "iface");
	struct cn_xdp_interface *i = &x->found;
	int rc = cn_rtnetlink_link(name != NULL ? index_of(name) : 0, &i->upper);

	i->card = i->upper;
	/* XDP on a VLAN interface runs only after the kernel has received the packet. */
	if (rc == 0 && i->upper.vlan != 0 && is_short_form(x)) {
		rc = cn_rtnetlink_link(i->upper.parent, &i->card);
	}
	if (rc == -ENODEV) {
		return refuse(
			x, rc, "this host has no such network interface; `ip link` lists them");
	}
	return rc != 0 ? refuse(x, rc, "netlink: %s", strerrordesc_np(-rc)) : 0;
}

static uint8_t prefix_of(const struct sockaddr *netmask)
{
	struct cn_addr mask = cn_socket_source((const void *)netmask);
	int bits = 0;

	for (size_t i = 0; i < sizeof mask.bytes; i++) {
		bits += __builtin_popcount(mask.bytes[i]);
	}
	return (uint8_t)bits;
}

static void take_address(struct inspection *x, const struct ifaddrs *a)
{
	struct cn_addr addr = cn_socket_source((const void *)a->ifa_addr);
	bool is_nodes = cn_address_same_host(&addr, &x->port->local);
	struct cn_rtnetlink_link on;

	/* Every interface that is up has a link-local address. */
	if ((!is_nodes && cn_socket_is_link_local(&addr)) ||
		cn_rtnetlink_link(index_of(a->ifa_name), &on) != 0) {
		return;
	}
	if (on.index != x->found.card.index && on.parent != x->found.card.index) {
		if (is_nodes) {
			x->elsewhere = on;
		}
		return;
	}
	/* A card and its VLANs have the same link-local address, so the device's name decides. */
	if (is_nodes && (!cn_socket_is_link_local(&addr) || on.index == x->found.upper.index)) {
		x->found.mode = CN_XDP_SHARED_ADDRESS;
		x->found.upper = on;
		if (x->port->prefix_len == 0) {
			x->port->prefix_len = prefix_of(a->ifa_netmask);
		}
	}
}

static int choose_mode(struct inspection *x)
{
	static const char *const own_program[] = {"xdp_prog", "use_cni", "use_pinned_map"};
	struct ifaddrs *list;

	for (size_t i = 0; i < CN_ARRAY_LEN(own_program); i++) {
		if (cn_device_name_arg(x->port->device, own_program[i]) != NULL) {
			x->found.mode = CN_XDP_UNFILTERED;
			return 0;
		}
	}
	if (getifaddrs(&list) != 0) {
		return refuse(x, -errno, "the kernel's addresses cannot be read: %s",
			strerrordesc_np(errno));
	}
	x->found.mode = CN_XDP_OWN_ADDRESS;
	for (const struct ifaddrs *a = list; a != NULL; a = a->ifa_next) {
		if (a->ifa_addr != NULL &&
			(a->ifa_addr->sa_family == AF_INET || a->ifa_addr->sa_family == AF_INET6)) {
			take_address(x, a);
		}
	}
	freeifaddrs(list);
	return 0;
}

/** @return true for an interface that gets its packets from cards below, through the kernel */
static bool is_stacked(const struct cn_rtnetlink_link *link)
{
	static const char *const kinds[] = {
		"bond", "bridge", "ipvlan", "macvlan", "openvswitch", "team"};

	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		if (strcmp(link->kind, kinds[i]) == 0) {
			return true;
		}
	}
	return false;
}

/** Only for an interface that is named by itself: DPDK's form is taken as meant. */
static int check_choice(const struct inspection *x)
{
	const struct cn_xdp_interface *i = &x->found;
	bool is_elsewhere = i->mode == CN_XDP_OWN_ADDRESS && x->elsewhere.index != 0;
	const struct cn_rtnetlink_link *link = is_elsewhere ? &x->elsewhere : &i->card;

	if (!link->is_ethernet || is_stacked(link)) {
		return refuse(x, -ENOTSUP,
			"%s%s is no Ethernet card: give the node an address on a card, or use "
			"`transport: knet`",
			is_elsewhere ? "the node's interface " : "", link->name);
	}
	if (is_elsewhere) {
		return refuse(x, -EINVAL, "the node's address is on %s: write `device: %s`",
			link->name, link->name);
	}
	return 0;
}

static int check_card(const struct inspection *x)
{
	const struct cn_xdp_interface *i = &x->found;

	if (!i->upper.is_up && is_short_form(x)) {
		return refuse(x, -ENETDOWN, "%s is down: run `ip link set %s up`", i->upper.name,
			i->upper.name);
	}
	if (i->upper.mtu < MTU_MIN) {
		return refuse(x, -EINVAL, "%s has an MTU of %u: raise it to at least %u",
			i->upper.name, i->upper.mtu, MTU_MIN);
	}
	return 0;
}

/** @return 0; -errno: -EPERM without CAP_SYS_ADMIN */
static int program_info(uint32_t id, struct bpf_prog_info *ret)
{
	union bpf_attr attr;
	int fd;
	int rc;

	memset(&attr, 0, sizeof attr);
	attr.prog_id = id;
	fd = (int)syscall(SYS_bpf, BPF_PROG_GET_FD_BY_ID, &attr, sizeof attr);
	if (fd < 0) {
		return -errno;
	}
	attr.info.bpf_fd = (uint32_t)fd;
	attr.info.info_len = sizeof *ret;
	attr.info.info = (uintptr_t)ret;
	rc = syscall(SYS_bpf, BPF_OBJ_GET_INFO_BY_FD, &attr, sizeof attr) == 0 ? 0 : -errno;
	(void)close(fd);
	return rc;
}

/** An interface has one XDP program, and DPDK's driver removes whichever it finds at its end. */
static int check_program(const struct inspection *x)
{
	const struct cn_rtnetlink_link *card = &x->found.card;
	struct bpf_prog_info info;
	int rc;

	if (card->xdp_program == 0) {
		return 0;
	}
	memset(&info, 0, sizeof info);
	rc = program_info(card->xdp_program, &info);
	if (rc != 0) {
		return refuse(x, rc, "the XDP program on %s cannot be inspected (%s): run as root",
			card->name, strerrordesc_np(-rc));
	}
	if (strcmp(info.name, CN_XDP_PROGRAM_NAME) != 0) {
		return refuse(x, -EBUSY,
			"%s has another XDP program, \"%s\" (id %u): use another interface or "
			"`transport: knet`, or remove the program with `ip link set %s xdp off`",
			card->name, info.name, card->xdp_program, card->name);
	}
	return 0;
}

/** DPDK's driver binds several queues only if they are combined channels. */
static int count_queues(struct inspection *x)
{
	const char *count = cn_device_name_arg(x->port->device, "queue_count");
	struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
	struct ifreq req = {.ifr_data = (void *)&channels};
	struct cn_xdp_interface *i = &x->found;
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0) {
		return refuse(x, -errno, "socket: %s", strerrordesc_np(errno));
	}
	memcpy(req.ifr_name, i->card.name, sizeof req.ifr_name);
	(void)ioctl(fd, SIOCETHTOOL, &req); /* a card without channels has one queue */
	(void)close(fd);
	i->n_card_queues = CN_MAX(channels.combined_count + channels.rx_count, 1u);
	i->n_queues = CN_MIN(CN_MAX(channels.combined_count, 1u), CN_XDP_QUEUES_MAX);
	if (count != NULL || cn_device_name_arg(x->port->device, "start_queue") != NULL) {
		unsigned long chosen = count != NULL ? strtoul(count, NULL, 10) : 1;

		i->n_queues = (uint32_t)CN_MIN(CN_MAX(chosen, 1ul), i->n_queues);
	} else {
		i->misses_queues = i->n_queues < i->n_card_queues;
	}
	return 0;
}

static int complete_port(const struct inspection *x)
{
	const struct cn_xdp_interface *i = &x->found;
	struct cn_dpdk_port_conf *port = x->port;
	uint16_t vlan = i->upper.index != i->card.index ? i->upper.vlan : 0;

	if (port->vlan != 0 && port->vlan != vlan &&
		(vlan != 0 || i->mode == CN_XDP_SHARED_ADDRESS)) {
		return refuse(x, -EINVAL, "%s is not in VLAN %u: remove dpdk.port.vlan",
			i->upper.name, port->vlan);
	}
	port->vlan = CN_MAX(port->vlan, vlan);
	port->mtu = CN_MIN(port->mtu, i->upper.mtu);
	if (port->prefix_len == 0) {
		return refuse(x, -EADDRNOTAVAIL,
			"%s does not have the node's address: add the address to it, or give the "
			"port its own with `address: ADDRESS/BITS`",
			i->upper.name);
	}
	return 0;
}

int cn_xdp_interface_inspect(
	struct cn_dpdk_port_conf *port, char *errbuf, uint32_t errlen, struct cn_xdp_interface *ret)
{
	struct inspection x = {.port = port, .errlen = errlen};
	int rc;

	x.errbuf = errbuf;
	rc = find_card(&x);
	rc = rc == 0 ? choose_mode(&x) : rc;
	if (port->prefix_len == 0 && !is_short_form(&x)) {
		port->prefix_len = port->local.family == CN_FAMILY_IPV4 ? 24 : 64;
	}
	if (x.found.mode != CN_XDP_UNFILTERED) {
		rc = rc == 0 && is_short_form(&x) ? check_choice(&x) : rc;
		rc = rc == 0 ? check_card(&x) : rc;
		rc = rc == 0 ? check_program(&x) : rc;
		rc = rc == 0 ? count_queues(&x) : rc;
		rc = rc == 0 ? complete_port(&x) : rc;
	}
	if (rc == 0) {
		*ret = x.found;
	}
	return rc;
}

int cn_xdp_interface_route(const struct cn_xdp_interface *i, struct cn_dpdk_port_conf *port,
	const struct cn_addr *node, char *errbuf, uint32_t errlen)
{
	struct cn_rtnetlink_route route;
	char text[INET6_ADDRSTRLEN];
	bool leaves_here;

	if (i->mode != CN_XDP_SHARED_ADDRESS || node->family != port->local.family ||
		cn_address_in_network(node->bytes, port->local.bytes, port->prefix_len)) {
		return 0;
	}
	leaves_here = cn_rtnetlink_route(&port->local, node, &route) == 0 &&
		      route.if_index == i->upper.index;
	/* The address does not show its network, as one from DHCPv6 does not. */
	if (leaves_here && route.gateway.family == CN_FAMILY_NONE) {
		while (!cn_address_in_network(node->bytes, port->local.bytes, port->prefix_len)) {
			port->prefix_len--;
		}
		return 0;
	}
	if (leaves_here && (port->gateway.family == CN_FAMILY_NONE ||
				   cn_address_same_host(&port->gateway, &route.gateway))) {
		port->gateway = route.gateway;
		return 0;
	}
	(void)snprintf(errbuf, errlen,
		"device %s: node %s is in another network, and the kernel has no single gateway on "
		"%s for all such nodes: add a route, or set dpdk.port.gateway",
		port->device,
		inet_ntop(node->family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6, node->bytes, text,
			sizeof text),
		i->upper.name);
	return -EHOSTUNREACH;
}

void cn_xdp_interface_advise_queues(const struct cn_xdp_interface *i,
	const struct cn_dpdk_port_conf *port, char *ret, size_t cap)
{
	(void)snprintf(ret, cap,
		"device %s: only %u of its %u receive queues bypass the kernel: use fewer "
		"(`ethtool -L`), or "
		"turn ntuple on (`ethtool -K`), run `ethtool -N %s flow-type udp%c dst-port %u "
		"action 0`, and write "
		"`device: net_af_xdp0,iface=%s,start_queue=0`",
		port->device, i->n_queues, i->n_card_queues, i->card.name,
		port->local.family == CN_FAMILY_IPV4 ? '4' : '6', port->local.port, i->card.name);
}
