/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds an address among this host's interfaces; see conf_interface.h.
 */
#include "controlplane/config/resolve/conf_interface.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/** The loopback interface answers for its whole network, so several nodes can share a host. */
static bool has_address(const struct ifaddrs *ifa, const union cn_conf_sockaddr *addr)
{
	const struct sockaddr_in6 *v6 = (const void *)ifa->ifa_addr;
	const struct sockaddr_in *v4 = (const void *)ifa->ifa_addr;

	if (ifa->ifa_addr == NULL || ifa->ifa_addr->sa_family != addr->sa.sa_family) {
		return false;
	}
	if (addr->sa.sa_family == AF_INET6) {
		return IN6_ARE_ADDR_EQUAL(&v6->sin6_addr, &addr->in6.sin6_addr);
	}
	return v4->sin_addr.s_addr == addr->in.sin_addr.s_addr ||
	       ((ifa->ifa_flags & IFF_LOOPBACK) != 0 &&
		       ntohl(addr->in.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET);
}

/** Several interfaces may have one link-local address. A zone's index is outdated once its
 * interface has been made anew, and any then counts. */
static bool is_in_zone(const struct ifaddrs *ifa, const union cn_conf_sockaddr *addr)
{
	char zone[IF_NAMESIZE];

	return addr->sa.sa_family != AF_INET6 || addr->in6.sin6_scope_id == 0 ||
	       if_indextoname(addr->in6.sin6_scope_id, zone) == NULL ||
	       strcmp(zone, ifa->ifa_name) == 0;
}

static enum cn_interface_state state_of(const struct ifaddrs *ifa)
{
	if ((ifa->ifa_flags & IFF_UP) == 0) {
		return CN_INTERFACE_DOWN;
	}
	return (ifa->ifa_flags & IFF_RUNNING) != 0 ? CN_INTERFACE_UP : CN_INTERFACE_NO_CARRIER;
}

struct cn_conf_interface cn_conf_interface_of(const union cn_conf_sockaddr *addr)
{
	struct cn_conf_interface best = {.state = CN_INTERFACE_MISSING};
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0) {
		return (struct cn_conf_interface){.state = CN_INTERFACE_UNKNOWN};
	}
	for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next) {
		if (has_address(ifa, addr) && is_in_zone(ifa, addr) && state_of(ifa) > best.state) {
			best.state = state_of(ifa);
			(void)snprintf(best.name, sizeof best.name, "%s", ifa->ifa_name);
		}
	}
	freeifaddrs(list);
	return best;
}
