/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two requests of rtnetlink(7), each with a single reply; see rtnetlink.h.
 */
#include "dataplane/transport/dpdk/xdp/rtnetlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

/** A request, and then its reply. */
union message {
	struct {
		struct nlmsghdr head;
		union {
			struct ifinfomsg link;
			struct rtmsg route;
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
	m->head.nlmsg_flags = NLM_F_REQUEST;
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
	get(all, IFLA_MASTER, &ret->master, sizeof ret->master);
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
	rc = exchange(&m);
	if (rc != 0) {
		return rc;
	}
	all = attributes(&m, sizeof m.route);
	*ret = (struct cn_rtnetlink_route){0};
	get(all, RTA_OIF, &ret->if_index, sizeof ret->if_index);
	if (get(all, RTA_GATEWAY, ret->gateway.bytes, sizeof ret->gateway.bytes)) {
		ret->gateway.family = to->family;
	}
	return 0;
}
