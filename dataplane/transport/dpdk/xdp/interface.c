/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of an AF_XDP port's interface; see interface.h.
 */
#include "dataplane/transport/dpdk/xdp/interface.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/xdp/rule.h"
#include "dataplane/transport/socket.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/bpf.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

bool cn_xdp_interface_is_shared(const char *device)
{
	return cn_device_name_is_xdp(device) && cn_device_name_arg(device, "xdp_prog") == NULL &&
	       cn_device_name_arg(device, "use_cni") == NULL &&
	       cn_device_name_arg(device, "use_pinned_map") == NULL;
}

/* Reading. */

/** @return the index of an interface whose name ends before an argument or a label; 0: none */
static unsigned index_of(const char *text)
{
	char name[IF_NAMESIZE + 1];

	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, ",:"), text);
	return if_nametoindex(name);
}

/** getifaddrs() does not align its addresses for a struct sockaddr_storage. */
static struct cn_addr address_of(const struct sockaddr *a)
{
	struct sockaddr_storage copy = {0};

	if (a == NULL || (a->sa_family != AF_INET && a->sa_family != AF_INET6)) {
		return (struct cn_addr){0};
	}
	memcpy(&copy, a,
		a->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
	return cn_socket_source(&copy);
}

static uint8_t prefix_of(const struct sockaddr *netmask)
{
	struct cn_addr mask = address_of(netmask);
	int bits = 0;

	for (size_t i = 0; i < sizeof mask.bytes; i++) {
		bits += __builtin_popcount(mask.bytes[i]);
	}
	return (uint8_t)bits;
}

/** @return true for an interface that gets its packets from cards below, through the kernel */
static bool is_stacked(const struct cn_rtnetlink_link *link)
{
	static const char *const kinds[] = {"bond", "bridge", "geneve", "gretap", "ip6gretap",
		"ipvlan", "macsec", "macvlan", "openvswitch", "team", "vlan", "vxlan"};

	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		if (strcmp(link->kind, kinds[i]) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_on_card(const struct cn_xdp_interface *i, const struct cn_rtnetlink_link *link)
{
	return i->card.index != 0 &&
	       (link->index == i->card.index || link->parent == i->card.index);
}

/** Sets `upper` and `card`. XDP on a VLAN interface would run only after the kernel's work. */
static int choose(struct cn_xdp_interface *i, unsigned if_index)
{
	int rc = cn_rtnetlink_link(if_index, &i->upper);

	i->card = i->upper;
	return rc == 0 && i->upper.vlan != 0 ? cn_rtnetlink_link(i->upper.parent, &i->card) : rc;
}

/** Sets `home` and `prefix_len`. If several interfaces have the address, the card's is taken. */
static int find_address(struct cn_xdp_interface *i, const struct cn_addr *local)
{
	struct ifaddrs *list;
	int rc = 0;

	if (getifaddrs(&list) != 0) {
		return -errno;
	}
	for (const struct ifaddrs *a = list; a != NULL && rc == 0 && !is_on_card(i, &i->home);
		a = a->ifa_next) {
		struct cn_addr addr = address_of(a->ifa_addr);

		/* Any interface may have the same link-local address, so the device's name decides.
		 */
		if (cn_address_same_host(&addr, local) &&
			(!cn_socket_is_link_local(local) ||
				index_of(a->ifa_name) == i->upper.index)) {
			rc = cn_rtnetlink_link(index_of(a->ifa_name), &i->home);
			i->prefix_len = prefix_of(a->ifa_netmask);
		}
	}
	freeifaddrs(list);
	return rc;
}

int cn_xdp_interface_read(const struct cn_dpdk_port_conf *port,
	const struct cn_xdp_interface *before, struct cn_xdp_interface *ret)
{
	bool is_short_form = cn_device_name_is_interface(port->device);
	const char *name = is_short_form ? port->device : cn_device_name_arg(port->device, "iface");
	unsigned named = name != NULL ? index_of(name) : 0;
	struct cn_xdp_interface i = {.is_missing = named == 0};
	int rc = choose(&i, named == 0 && before != NULL ? before->upper.index : named);
	bool needs_kernel = is_short_form && port->prefix_len == 0;

	rc = rc == 0 || rc == -ENODEV ? find_address(&i, &port->local) : rc;
	/* The packets of a card in a bond or bridge belong to that. */
	if (rc == 0 && (is_on_card(&i, &i.home) || (is_short_form && is_stacked(&i.home)))) {
		rc = choose(&i, i.home.index);
	}
	if (rc != 0) {
		return rc;
	}
	i.shares_address = needs_kernel ||
			   (is_short_form ? i.home.index != 0 : is_on_card(&i, &i.home)) ||
			   (before != NULL && before->shares_address);
	i.vlan = i.upper.vlan != 0 || i.shares_address ? i.upper.vlan : port->vlan;
	*ret = i;
	return 0;
}

/* Judging. */

int cn_xdp_interface_check(const struct cn_xdp_interface *i, const struct cn_dpdk_port_conf *port,
	char *why, size_t cap)
{
	bool has_address = i->shares_address && i->home.index != 0;

	/* An interface that the host is still to create cannot have brought its address yet. */
	if (i->is_missing && (has_address || !i->shares_address)) {
		(void)snprintf(
			why, cap, "this host has no such network interface; `ip link` lists them");
		return -ENODEV;
	}
	/* A routed host keeps its address on a loopback or dummy interface. */
	if (has_address && i->home.index != i->upper.index && i->home.is_ethernet &&
		strcmp(i->home.kind, "dummy") != 0) {
		(void)snprintf(why, cap, "the node's address is on %s: write `device: %s`",
			i->home.name, i->home.name);
		return -EINVAL;
	}
	if (port->vlan != 0 && port->vlan != i->vlan && (has_address || i->vlan != 0)) {
		(void)snprintf(why, cap, "%s is not in VLAN %u: remove dpdk.port.vlan",
			i->upper.name, port->vlan);
		return -EINVAL;
	}
	return 0;
}

bool cn_xdp_interface_is_ready(const struct cn_xdp_interface *i, char *why, size_t cap)
{
	const struct cn_rtnetlink_link *link =
		i->shares_address && i->home.index != 0 ? &i->home : &i->upper;

	if (link->index == 0) {
		(void)snprintf(
			why, cap, "this host has no such network interface; `ip link` lists them");
	} else if (!link->is_up) {
		(void)snprintf(
			why, cap, "%s is down: run `ip link set %s up`", link->name, link->name);
	} else if (link != &i->home && (i->shares_address || !link->is_ethernet)) {
		(void)snprintf(why, cap,
			"%s does not have the node's address: add the address to it%s", link->name,
			link->is_ethernet
				? ", or give the port its own with `address: ADDRESS/BITS`"
				: "");
	} else {
		return true;
	}
	return false;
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

int cn_xdp_interface_check_bypass(const struct cn_xdp_interface *i, char *why, size_t cap)
{
	const struct cn_rtnetlink_link *card = &i->card;
	struct bpf_prog_info info;
	int rc;

	if (!card->is_ethernet || is_stacked(card)) {
		(void)snprintf(why, cap,
			"%s is no Ethernet card: to bypass the kernel, give the node an address on "
			"a card",
			card->name);
		return -ENOTSUP;
	}
	if (card->xdp_program == 0) {
		return 0;
	}
	memset(&info, 0, sizeof info);
	rc = program_info(card->xdp_program, &info);
	if (rc != 0) {
		(void)snprintf(why, cap,
			"the XDP program on %s cannot be inspected (%s): run as root, or remove "
			"the program with `ip link set %s xdp off`",
			card->name, strerrordesc_np(-rc), card->name);
	} else if (strcmp(info.name, CN_XDP_PROGRAM_NAME) != 0) {
		rc = -EBUSY;
		(void)snprintf(why, cap,
			"%s has another XDP program, \"%s\" (id %u): use another interface, or "
			"remove the program with `ip link set %s xdp off`",
			card->name, info.name, card->xdp_program, card->name);
	}
	return rc;
}

/* An abstract socket's name belongs to the network namespace, and ends with its process. */
int cn_xdp_interface_lock(unsigned if_index)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	(void)snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "coronet-xdp-%u", if_index);
	if (fd >= 0 && bind(fd, (struct sockaddr *)&name, sizeof name) != 0) {
		cn_descriptor_close(&fd);
	}
	return fd;
}

bool cn_xdp_interface_is_locked(unsigned if_index)
{
	int fd = cn_xdp_interface_lock(if_index);
	bool is_locked = fd < 0;

	cn_descriptor_close(&fd);
	return is_locked;
}
