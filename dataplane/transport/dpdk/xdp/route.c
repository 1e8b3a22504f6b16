/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel's route to a peer; see route.h.
 */
#include "dataplane/transport/dpdk/xdp/route.h"

#include "dataplane/transport/dpdk/netwire.h"
#include "dataplane/transport/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

_Static_assert(sizeof(struct cn_xdp_route) == sizeof(uint64_t), "one atomic word");

static struct cn_xdp_route of_kind(enum cn_xdp_route_kind kind)
{
	return (struct cn_xdp_route){.kind = (uint8_t)kind};
}

static struct cn_xdp_route plain(const uint8_t *mac)
{
	struct cn_xdp_route route = of_kind(CN_XDP_ROUTE_PLAIN);

	memcpy(route.mac, mac, sizeof route.mac);
	return route;
}

static bool needs_ipsec(
	const struct cn_rtnetlink_policies *all, const struct cn_addr *peer, bool is_inbound)
{
	const struct cn_rtnetlink_policy *best = NULL;

	for (const struct cn_rtnetlink_policy *p = all->policy; p < all->policy + all->n; p++) {
		if (p->is_inbound == is_inbound &&
			cn_address_in_network(peer->bytes, p->network, p->prefix_len) &&
			(best == NULL || p->priority < best->priority ||
				(p->priority == best->priority && !p->allows_clear))) {
			best = p;
		}
	}
	return all->overflows || (best != NULL && !best->allows_clear);
}

/** @return true for a multicast address, or the limited broadcast */
static bool is_group(const struct cn_addr *a)
{
	return a->bytes[0] == 0xff || (a->family == CN_FAMILY_IPV4 && a->bytes[0] >> 4 == 0xe);
}

static struct cn_xdp_route by_neighbour(unsigned if_index, const struct cn_addr *hop, bool resolves)
{
	struct cn_rtnetlink_neighbour neighbour;

	if (cn_rtnetlink_neighbour(if_index, hop, &neighbour) != 0) {
		return of_kind(CN_XDP_ROUTE_UNKNOWN);
	}
	if (resolves && neighbour.needs_use && cn_rtnetlink_use_neighbour(if_index, hop) != 0) {
		return of_kind(CN_XDP_ROUTE_UNRESOLVED);
	}
	return neighbour.is_known ? plain(neighbour.mac) : of_kind(CN_XDP_ROUTE_UNRESOLVED);
}

struct cn_xdp_route cn_xdp_route_find(
	const struct cn_xdp_route_source *from, const struct cn_addr *to, bool resolves)
{
	const struct cn_rtnetlink_link *link = &from->interface->upper;
	const struct cn_dpdk_port_conf *port = from->port;
	uint8_t prefix_len = port->prefix_len != 0 ? port->prefix_len : from->interface->prefix_len;
	struct cn_rtnetlink_route route = {.if_index = link->index};
	bool is_inbound = !is_group(to) && needs_ipsec(from->policies, to, true);
	int rc = 0;

	if (is_inbound || needs_ipsec(from->policies, to, false)) {
		return (struct cn_xdp_route){
			.kind = CN_XDP_ROUTE_IPSEC, .is_ipsec_inbound = is_inbound};
	}
	if (!is_group(to) && !cn_socket_is_link_local(to)) {
		if (port->gateway.family != CN_FAMILY_NONE &&
			!cn_address_in_network(to->bytes, port->local.bytes, prefix_len)) {
			return of_kind(CN_XDP_ROUTE_CONFIGURED);
		}
		rc = cn_rtnetlink_route(&port->local, to, &route);
	}
	if (rc == -EMFILE || rc == -ENFILE || rc == -ENOMEM || rc == -ENOBUFS) {
		return of_kind(CN_XDP_ROUTE_UNKNOWN);
	}
	if (rc != 0 || route.if_index != link->index) {
		return of_kind(rc != 0 ? CN_XDP_ROUTE_NONE : CN_XDP_ROUTE_ELSEWHERE);
	}
	if (!link->is_ethernet || route.is_special ||
		(route.mtu != 0 && route.mtu < CN_MIN(port->mtu, link->mtu))) {
		return of_kind(CN_XDP_ROUTE_KERNEL);
	}
	if (is_group(to)) {
		struct cn_netwire_mac mac = cn_netwire_group_mac(to->family, to->bytes);

		return plain(mac.b);
	}
	return by_neighbour(link->index,
		route.gateway.family != CN_FAMILY_NONE ? &route.gateway : to, resolves);
}

bool cn_xdp_route_explain(
	struct cn_xdp_route route, const struct cn_addr *to, char *why, size_t cap)
{
	static const char *const texts[] = {
		[CN_XDP_ROUTE_NONE] = "has no route: add a route, or set dpdk.port.gateway",
		[CN_XDP_ROUTE_KERNEL] = "is reached through the kernel: its route has a tunnel, a "
					"smaller MTU, or a gateway of another family",
		[CN_XDP_ROUTE_ELSEWHERE] =
			"is reached through the kernel: its route leaves by another interface",
		[CN_XDP_ROUTE_IPSEC] = "is reached through the kernel: an IPsec policy covers it. "
				       "A node with a card of its own has no IPsec, and needs an "
				       "exception in that policy"};
	char address[INET6_ADDRSTRLEN];

	if (texts[route.kind] == NULL) {
		return false;
	}
	(void)inet_ntop(to->family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6, to->bytes, address,
		sizeof address);
	(void)snprintf(why, cap, "%s %s", address, texts[route.kind]);
	return true;
}
