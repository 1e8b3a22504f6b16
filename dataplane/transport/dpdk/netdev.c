/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Conflicts with the kernel's use of a shared port; see netdev.h.
 */
#include "dataplane/transport/dpdk/netdev.h"

#include "dataplane/transport/dpdk/sysfs.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/if_vlan.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/** Interfaces that are checked: the port's own and those above it, nearest first. */
#define STACK_MAX 256u
#define UPPER     "upper_"

struct interface {
	char name[IF_NAMESIZE];
	char dir[CN_SYSFS_PATH];
	bool taken; /**< it is in the port's VLAN, or the port has none: DPDK gets its packets */
};

struct stack {
	uint32_t n;
	struct interface at[STACK_MAX];
};

/** Pushes the interfaces that a directory lists as PREFIXname. if_index 0: all of them. */
static void push(struct stack *s, const char *dir, const char *prefix, uint32_t if_index)
{
	struct dirent **entries = NULL;
	int n = scandir(dir, &entries, NULL, NULL);

	for (int i = 0; i < n; i++) {
		const char *entry = entries[i]->d_name;
		if (s->n < STACK_MAX && entry[0] != '.' &&
			strncmp(entry, prefix, strlen(prefix)) == 0) {
			struct interface found = {0};
			(void)snprintf(
				found.name, sizeof found.name, "%.15s", entry + strlen(prefix));
			(void)snprintf(found.dir, sizeof found.dir, "%.480s/%.30s", dir, entry);
			if (if_index == 0 || cn_sysfs_number(found.dir, "ifindex") == if_index) {
				s->at[s->n++] = found;
			}
		}
		free(entries[i]);
	}
	free(entries);
}

static bool is_bridge(const struct interface *i)
{
	char path[CN_SYSFS_PATH + sizeof "/bridge"];

	(void)snprintf(path, sizeof path, "%s/bridge", i->dir);
	return access(path, F_OK) == 0;
}

/** @return the id of a VLAN interface; 0: it is none */
static uint16_t vlan_of(const struct interface *i)
{
	struct vlan_ioctl_args args = {.cmd = GET_VLAN_VID_CMD};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int rc = -1;

	(void)snprintf(args.device1, sizeof args.device1, "%s", i->name);
	if (fd >= 0) {
		rc = ioctl(fd, SIOCGIFVLAN, &args);
		(void)close(fd);
	}
	return rc == 0 ? (uint16_t)args.u.VID : 0;
}

static bool in_subnet(const struct cn_dpdk_port_conf *conf, uint8_t family, const uint8_t *addr)
{
	return family == conf->local.family &&
	       cn_address_in_network(addr, conf->local.bytes, conf->prefix_len);
}

/** @return the bytes of a kernel address that would lose its traffic to the port, or NULL */
static const void *conflict(
	const struct cn_dpdk_port_conf *conf, bool taken, const struct sockaddr *sa)
{
	const void *any = sa;
	const void *addr;

	if (sa->sa_family == AF_INET) {
		addr = &((const struct sockaddr_in *)any)->sin_addr;
		return taken || in_subnet(conf, CN_FAMILY_IPV4, addr) ? addr : NULL;
	}
	if (sa->sa_family != AF_INET6) {
		return NULL;
	}
	addr = &((const struct sockaddr_in6 *)any)->sin6_addr;
	if (IN6_IS_ADDR_LINKLOCAL((const struct in6_addr *)addr)) {
		return NULL; /* every interface that is up has one */
	}
	return taken || in_subnet(conf, CN_FAMILY_IPV6, addr) ? addr : NULL;
}

/** @return true if the kernel needs the interface's traffic; `ret` [cap] then says what for */
static bool is_used(const struct cn_dpdk_port_conf *conf, const struct interface *i,
	const struct ifaddrs *addrs, char *ret, size_t cap)
{
	for (const struct ifaddrs *a = addrs; a != NULL; a = a->ifa_next) {
		size_t len = strcspn(a->ifa_name, ":"); /* an address may have a label, as eth0:1 */
		const void *addr =
			a->ifa_addr != NULL ? conflict(conf, i->taken, a->ifa_addr) : NULL;
		char text[INET6_ADDRSTRLEN];
		if (addr != NULL && len == strlen(i->name) &&
			memcmp(a->ifa_name, i->name, len) == 0) {
			(void)snprintf(ret, cap, "%s on %s",
				inet_ntop(a->ifa_addr->sa_family, addr, text, sizeof text),
				i->name);
			return true;
		}
	}
	(void)snprintf(ret, cap, "the bridge %s", i->name);
	return i->taken && is_bridge(i);
}

static int check_stack(const struct cn_dpdk_port_conf *conf, bool is_member, struct stack *s,
	char *errbuf, uint32_t errlen)
{
	struct ifaddrs *addrs = NULL;
	char user[INET6_ADDRSTRLEN + 2 * IF_NAMESIZE];
	bool used = false;

	if (getifaddrs(&addrs) != 0) {
		int error = errno;
		(void)snprintf(errbuf, errlen,
			"device %s: the kernel's addresses cannot be read: %s", conf->device,
			strerrordesc_np(error));
		return -error;
	}
	for (uint32_t i = 0; i < s->n && !used; i++) {
		struct interface *at = &s->at[i];
		uint32_t upper = s->n;

		at->taken = at->taken || is_member || conf->vlan == 0 || vlan_of(at) == conf->vlan;
		used = is_used(conf, at, addrs, user, sizeof user);
		push(s, at->dir, UPPER, 0);
		for (; upper < s->n; upper++) {
			s->at[upper].taken = at->taken;
		}
	}
	freeifaddrs(addrs);
	if (used) {
		(void)snprintf(errbuf, errlen,
			"device %s: the kernel uses this port for %s, and would lose that traffic; "
			"%s, or use another port or a virtual function",
			conf->device, user,
			is_member ? "bond the ports in the kernel and name only the first, with a "
				    "dpdk.port.vlan"
				  : "set dpdk.port.vlan to a VLAN that the kernel does not use");
	}
	return used ? -EBUSY : 0;
}

int cn_netdev_check(const struct cn_dpdk_port_conf *conf, bool is_member, uint32_t if_index,
	char *errbuf, uint32_t errlen, uint32_t *ret_mtu)
{
	char device[CN_SYSFS_PATH];
	char net[CN_SYSFS_PATH + sizeof "/net"];
	struct stack *s = calloc(1, sizeof *s);
	int rc;

	if (s == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	(void)cn_sysfs_pci_dir(conf->device, device);
	(void)snprintf(net, sizeof net, "%s/net", device);
	push(s, net, "", if_index);
	if (s->n == 0) {
		/* The driver names a hardware bond, which is above the device's own interfaces. */
		push(s, net, "", 0);
	}
	rc = check_stack(conf, is_member, s, errbuf, errlen);
	if (rc == 0) {
		*ret_mtu = s->n != 0 ? (uint32_t)cn_sysfs_number(s->at[0].dir, "mtu") : 0;
	}
	free(s);
	return rc;
}
