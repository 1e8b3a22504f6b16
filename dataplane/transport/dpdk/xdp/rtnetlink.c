/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Requests of rtnetlink(7) and of the XFRM family; see rtnetlink.h.
 */
#include "dataplane/transport/dpdk/xdp/rtnetlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/rtnetlink.h>
#include <linux/xfrm.h>
#include <unistd.h>

/** Most announcements that one call discards. */
#define ANNOUNCEMENTS_MAX 1024u

/** A request, and then its reply. */
union message {
	struct {
		struct nlmsghdr head;
		union {
			struct ifinfomsg link;
			struct rtmsg route;
			struct ndmsg neighbour;
			struct nlmsgerr error;
		};
	};
	uint8_t bytes[16384];
};

/** The value of an attribute, or a list of attributes. */
struct span {
	const uint8_t *data;
	size_t len;
};

/** @return the value of an attribute in the list; empty if it is not there */
static struct span find(struct span list, unsigned type)
{
	struct rtattr a;

	for (size_t at = 0; at + sizeof a <= list.len; at += RTA_ALIGN(a.rta_len)) {
		memcpy(&a, list.data + at, sizeof a);
		if (a.rta_len < sizeof a || a.rta_len > list.len - at) {
			break;
		}
		if ((unsigned)(a.rta_type & NLA_TYPE_MASK) == type) {
			return (struct span){list.data + at + sizeof a, a.rta_len - sizeof a};
		}
	}
	return (struct span){list.data, 0};
}

/** Copies at most `cap` bytes of an attribute's value. @return false: it is not there */
static bool get(struct span list, unsigned type, void *ret, size_t cap)
{
	struct span value = find(list, type);

	memcpy(ret, value.data, CN_MIN(value.len, cap));
	return value.len != 0;
}

static void put(union message *m, uint16_t type, const void *value, size_t len)
{
	struct rtattr a = {.rta_len = (uint16_t)RTA_LENGTH(len), .rta_type = type};

	memcpy(m->bytes + m->head.nlmsg_len, &a, sizeof a);
	memcpy(m->bytes + m->head.nlmsg_len + sizeof a, value, len);
	m->head.nlmsg_len += RTA_ALIGN(a.rta_len);
}

/** Replaces a request by its reply. @return 0; -errno */
static int exchange(union message *m)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	int rc = 0;

	if (fd < 0) {
		return -errno;
	}
	m->head.nlmsg_flags |= NLM_F_REQUEST;
	/* The kernel queues the reply before send() returns. */
	if (send(fd, m, m->head.nlmsg_len, 0) < 0 || recv(fd, m, sizeof *m, MSG_DONTWAIT) < 0) {
		rc = -errno;
	} else if (m->head.nlmsg_type == NLMSG_ERROR) {
		rc = m->error.error;
	} else if (m->head.nlmsg_len > sizeof *m) {
		rc = -EMSGSIZE;
	}
	(void)close(fd);
	return rc;
}

/** @return the attributes of a reply, which follow `fixed` bytes */
static struct span attributes(const union message *m, size_t fixed)
{
	return (struct span){m->bytes + NLMSG_SPACE(fixed), m->head.nlmsg_len - NLMSG_SPACE(fixed)};
}

static void read_vlan(struct span all, struct cn_rtnetlink_link *link)
{
	struct span data = find(find(all, IFLA_LINKINFO), IFLA_INFO_DATA);
	uint16_t protocol = 0;

	get(data, IFLA_VLAN_PROTOCOL, &protocol, sizeof protocol);
	if (ntohs(protocol) == ETH_P_8021Q && find(all, IFLA_LINK_NETNSID).len == 0) {
		get(data, IFLA_VLAN_ID, &link->vlan, sizeof link->vlan);
		get(all, IFLA_LINK, &link->parent, sizeof link->parent);
	}
}

int cn_rtnetlink_link(unsigned if_index, struct cn_rtnetlink_link *ret)
{
	union message m = {
		.head = {.nlmsg_len = NLMSG_SPACE(sizeof m.link), .nlmsg_type = RTM_GETLINK},
		.link.ifi_index = (int)if_index};
	struct span all;
	int rc;

	/* Some drivers ask the card's firmware for the counters. */
	put(&m, IFLA_EXT_MASK, &(uint32_t){RTEXT_FILTER_SKIP_STATS}, sizeof(uint32_t));
	rc = if_index != 0 ? exchange(&m) : -ENODEV;
	if (rc != 0) {
		return rc;
	}
	all = attributes(&m, sizeof m.link);
	*ret = (struct cn_rtnetlink_link){.index = if_index,
		.is_ethernet = m.link.ifi_type == ARPHRD_ETHER,
		.is_up = (m.link.ifi_flags & IFF_UP) != 0,
		.has_carrier = (m.link.ifi_flags & IFF_LOWER_UP) != 0};
	get(all, IFLA_IFNAME, ret->name, sizeof ret->name - 1);
	get(all, IFLA_ADDRESS, ret->mac, sizeof ret->mac);
	get(all, IFLA_MTU, &ret->mtu, sizeof ret->mtu);
	get(find(all, IFLA_XDP), IFLA_XDP_PROG_ID, &ret->xdp_program, sizeof ret->xdp_program);
	get(find(all, IFLA_LINKINFO), IFLA_INFO_KIND, ret->kind, sizeof ret->kind - 1);
	if (strcmp(ret->kind, "vlan") == 0) {
		read_vlan(all, ret);
	}
	return 0;
}

int cn_rtnetlink_route(
	const struct cn_addr *from, const struct cn_addr *to, struct cn_rtnetlink_route *ret)
{
	bool v4 = to->family == CN_FAMILY_IPV4;
	uint8_t bits = v4 ? 32 : 128;
	union message m = {
		.head = {.nlmsg_len = NLMSG_SPACE(sizeof m.route), .nlmsg_type = RTM_GETROUTE},
		.route = {.rtm_family = v4 ? AF_INET : AF_INET6,
			.rtm_dst_len = bits,
			.rtm_src_len = bits}};
	struct span all;
	int rc;

	put(&m, RTA_SRC, from->bytes, bits / 8u);
	put(&m, RTA_DST, to->bytes, bits / 8u);
	/* Routing rules and multipath routes may look at these. */
	put(&m, RTA_IP_PROTO, &(uint8_t){IPPROTO_UDP}, sizeof(uint8_t));
	put(&m, RTA_SPORT, &(uint16_t){htons(from->port)}, sizeof(uint16_t));
	put(&m, RTA_DPORT, &(uint16_t){htons(to->port)}, sizeof(uint16_t));
	rc = exchange(&m);
	if (rc != 0) {
		return rc;
	}
	all = attributes(&m, sizeof m.route);
	*ret = (struct cn_rtnetlink_route){
		.is_special = find(all, RTA_ENCAP).len != 0 || find(all, RTA_VIA).len != 0};
	get(find(all, RTA_METRICS), RTAX_MTU, &ret->mtu, sizeof ret->mtu);
	get(all, RTA_OIF, &ret->if_index, sizeof ret->if_index);
	if (get(all, RTA_GATEWAY, ret->gateway.bytes, sizeof ret->gateway.bytes)) {
		ret->gateway.family = to->family;
	}
	return 0;
}

/* Neighbours. */

static int exchange_neighbour(union message *m, unsigned if_index, const struct cn_addr *addr)
{
	bool v4 = addr->family == CN_FAMILY_IPV4;

	m->head.nlmsg_len = NLMSG_SPACE(sizeof m->neighbour);
	m->neighbour.ndm_family = v4 ? AF_INET : AF_INET6;
	m->neighbour.ndm_ifindex = (int)if_index;
	put(m, NDA_DST, addr->bytes, v4 ? 4 : 16);
	return exchange(m);
}

int cn_rtnetlink_neighbour(
	unsigned if_index, const struct cn_addr *addr, struct cn_rtnetlink_neighbour *ret)
{
	union message m = {.head.nlmsg_type = RTM_GETNEIGH};
	int rc = exchange_neighbour(&m, if_index, addr);

	if (rc != 0 && rc != -ENOENT) {
		return rc;
	}
	*ret = (struct cn_rtnetlink_neighbour){.needs_use = true};
	if (rc == 0) {
		ret->is_known = get(
			attributes(&m, sizeof m.neighbour), NDA_LLADDR, ret->mac, sizeof ret->mac);
		/* NTF_USE would turn an administrator's or a routing daemon's entry into a dynamic
		 * one. */
		ret->needs_use = (m.neighbour.ndm_state & ~(NUD_STALE | NUD_FAILED)) == 0 &&
				 (m.neighbour.ndm_flags & NTF_EXT_LEARNED) == 0;
	}
	return 0;
}

int cn_rtnetlink_use_neighbour(unsigned if_index, const struct cn_addr *addr)
{
	union message m = {
		.head = {.nlmsg_type = RTM_NEWNEIGH, .nlmsg_flags = NLM_F_CREATE | NLM_F_ACK},
		.neighbour.ndm_flags = NTF_USE};

	return exchange_neighbour(&m, if_index, addr);
}

/* IPsec. */

/** The peers are taken to have our port. */
static bool selects(const struct xfrm_selector *s, const struct cn_addr *local, bool is_inbound)
{
	uint16_t port = htons(local->port);

	return s->family == (local->family == CN_FAMILY_IPV4 ? AF_INET : AF_INET6) &&
	       (s->proto == 0 || s->proto == IPPROTO_UDP) &&
	       ((s->sport ^ port) & s->sport_mask) == 0 &&
	       ((s->dport ^ port) & s->dport_mask) == 0 &&
	       cn_address_in_network(local->bytes,
		       (const uint8_t *)(is_inbound ? &s->daddr : &s->saddr),
		       is_inbound ? s->prefixlen_d : s->prefixlen_s);
}

/** An optional template admits clear packets, but still transforms those that leave. */
static bool demands_transform(struct span templates, bool is_inbound)
{
	struct xfrm_user_tmpl t;

	for (size_t at = 0; at + sizeof t <= templates.len; at += sizeof t) {
		memcpy(&t, templates.data + at, sizeof t);
		if (!is_inbound || !t.optional) {
			return true;
		}
	}
	return false;
}

static void add_policy(
	struct span body, const struct cn_addr *local, struct cn_rtnetlink_policies *all)
{
	struct xfrm_userpolicy_info info;
	struct xfrm_mark mark = {0};
	struct span list;
	bool is_inbound;

	if (body.len < sizeof info) {
		return;
	}
	memcpy(&info, body.data, sizeof info);
	is_inbound = info.dir == XFRM_POLICY_IN;
	list = (struct span){body.data + sizeof info, body.len - sizeof info};
	get(list, XFRMA_MARK, &mark, sizeof mark);
	/* A policy with a mark or an id belongs to a tunnel interface, which the route shows. */
	if ((!is_inbound && info.dir != XFRM_POLICY_OUT) ||
		!selects(&info.sel, local, is_inbound) || mark.v != 0 ||
		find(list, XFRMA_IF_ID).len != 0) {
		return;
	}
	if (all->n == CN_RTNETLINK_POLICIES) {
		all->overflows = true;
		return;
	}
	all->policy[all->n] = (struct cn_rtnetlink_policy){
		.prefix_len = is_inbound ? info.sel.prefixlen_s : info.sel.prefixlen_d,
		.is_inbound = is_inbound,
		.allows_clear = info.action == XFRM_POLICY_ALLOW &&
				!demands_transform(find(list, XFRMA_TMPL), is_inbound),
		.priority = info.priority};
	memcpy(all->policy[all->n++].network, is_inbound ? &info.sel.saddr : &info.sel.daddr,
		sizeof info.sel.daddr);
}

/** Reads the next part of the list. @return 0: that was the last; -EINPROGRESS; another -errno */
static int read_policies(int fd, const struct cn_addr *local, struct cn_rtnetlink_policies *all)
{
	union message m;
	ssize_t len = recv(fd, &m, sizeof m, MSG_DONTWAIT);
	struct nlmsghdr head;

	if (len < 0) {
		return -errno;
	}
	if (m.head.nlmsg_type == NLMSG_ERROR) {
		return m.error.error;
	}
	for (size_t at = 0; at + sizeof head <= (size_t)len; at += NLMSG_ALIGN(head.nlmsg_len)) {
		memcpy(&head, m.bytes + at, sizeof head);
		if (head.nlmsg_len < sizeof head || head.nlmsg_len > (size_t)len - at) {
			return -EMSGSIZE;
		}
		if (head.nlmsg_type == NLMSG_DONE) {
			return 0;
		}
		add_policy((struct span){m.bytes + at + sizeof head, head.nlmsg_len - sizeof head},
			local, all);
	}
	return -EINPROGRESS;
}

int cn_rtnetlink_policies(const struct cn_addr *local, struct cn_rtnetlink_policies *ret)
{
	struct nlmsghdr request = {.nlmsg_len = sizeof request,
		.nlmsg_type = XFRM_MSG_GETPOLICY,
		.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_XFRM);
	int rc;

	ret->n = 0;
	ret->overflows = false;
	if (fd < 0) {
		return errno == EPROTONOSUPPORT ? 0 : -errno;
	}
	rc = send(fd, &request, sizeof request, 0) < 0 ? -errno : -EINPROGRESS;
	while (rc == -EINPROGRESS) {
		rc = read_policies(fd, local, ret);
	}
	(void)close(fd);
	return rc;
}

/* Changes. */

int cn_rtnetlink_subscribe(enum cn_rtnetlink_topic topic)
{
	static const uint32_t groups[CN_RTNETLINK_TOPICS] = {
		[CN_RTNETLINK_INTERFACES] = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
		[CN_RTNETLINK_ROUTES] = RTMGRP_NEIGH | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE,
		[CN_RTNETLINK_IPSEC] = XFRMGRP_POLICY};
	struct sockaddr_nl at = {.nl_family = AF_NETLINK, .nl_groups = groups[topic]};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC,
		topic == CN_RTNETLINK_IPSEC ? NETLINK_XFRM : NETLINK_ROUTE);

	if (fd >= 0 && bind(fd, (struct sockaddr *)&at, sizeof at) != 0) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

bool cn_rtnetlink_has_changed(int fd)
{
	uint32_t n = 0;
	char byte;

	/* ENOBUFS stands for announcements that were lost. */
	while (n < ANNOUNCEMENTS_MAX &&
		(recv(fd, &byte, 1, MSG_DONTWAIT) >= 0 || errno == ENOBUFS)) {
		n++;
	}
	return n != 0;
}
