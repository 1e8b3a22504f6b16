/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule for the token's queue; see steer.h.
 */
#include "dataplane/transport/dpdk/steer.h"

#include <rte_errno.h>
#include <rte_flow.h>
#include <stdio.h>
#include <string.h>

/** Where a Totem message has its type, and a token's [bytes into the datagram]. */
#define TYPE_AT    3
#define TYPE_TOKEN 0u

/** A rule's parts; DPDK keeps pointers into them during the call. */
struct rule {
	struct rte_flow_item_vlan vlan;
	struct rte_flow_item_vlan vlan_mask;
	struct rte_flow_item_ipv4 ip4;
	struct rte_flow_item_ipv4 ip4_mask;
	struct rte_flow_item_ipv6 ip6;
	struct rte_flow_item_ipv6 ip6_mask;
	struct rte_flow_item_udp udp;
	struct rte_flow_item_udp udp_mask;
	struct rte_flow_item_raw raw;
	struct rte_flow_item_raw raw_mask;
	uint8_t type;
	uint8_t type_mask;
	uint32_t n;
	struct rte_flow_item items[8];
};

static void add(struct rule *r, enum rte_flow_item_type type, const void *spec, const void *mask)
{
	r->items[r->n++] = (struct rte_flow_item){.type = type, .spec = spec, .mask = mask};
}

static void fill(struct rule *r, const struct cn_dpdk_port_conf *conf, bool group)
{
	memset(r, 0, sizeof *r);
	add(r, RTE_FLOW_ITEM_TYPE_ETH, NULL, NULL);
	if (conf->vlan != 0) {
		r->vlan.tci = rte_cpu_to_be_16(conf->vlan);
		r->vlan_mask.tci = rte_cpu_to_be_16(0x0fff);
		add(r, RTE_FLOW_ITEM_TYPE_VLAN, &r->vlan, &r->vlan_mask);
	}
	if (conf->local.family == CN_FAMILY_IPV4) {
		memcpy(&r->ip4.hdr.dst_addr, conf->local.bytes, 4);
		memset(&r->ip4_mask.hdr.dst_addr, 0xff, 4);
		add(r, RTE_FLOW_ITEM_TYPE_IPV4, &r->ip4, &r->ip4_mask);
	} else {
		memcpy(&r->ip6.hdr.dst_addr, conf->local.bytes, 16);
		memset(&r->ip6_mask.hdr.dst_addr, 0xff, 16);
		add(r, RTE_FLOW_ITEM_TYPE_IPV6, &r->ip6, &r->ip6_mask);
	}
	r->udp.hdr.dst_port = rte_cpu_to_be_16(conf->local.port);
	r->udp_mask.hdr.dst_port = 0xffff;
	add(r, RTE_FLOW_ITEM_TYPE_UDP, &r->udp, &r->udp_mask);
	if (!group) {
		r->type = TYPE_TOKEN;
		r->type_mask = 0xff;
		r->raw = (struct rte_flow_item_raw){
			.relative = 1, .offset = TYPE_AT, .length = 1, .pattern = &r->type};
		r->raw_mask = (struct rte_flow_item_raw){.relative = 1,
			.offset = -1, /* all of its bits */
			.length = UINT16_MAX,
			.pattern = &r->type_mask};
		add(r, RTE_FLOW_ITEM_TYPE_RAW, &r->raw, &r->raw_mask);
	}
	add(r, RTE_FLOW_ITEM_TYPE_END, NULL, NULL);
}

int cn_steer_token(const struct cn_dpdk_port *p, bool group, char *errbuf, uint32_t errlen)
{
	static const struct rte_flow_attr attr = {.ingress = 1};
	static const struct rte_flow_action_queue queue = {.index = CN_STEER_TOKEN};
	static const struct rte_flow_action actions[] = {
		{.type = RTE_FLOW_ACTION_TYPE_QUEUE, .conf = &queue},
		{.type = RTE_FLOW_ACTION_TYPE_END},
	};
	struct rte_flow_error error = {0};
	struct rule r;

	fill(&r, p->conf, group);
	if (rte_flow_create(p->id, &attr, r.items, actions, &error) != NULL) {
		return 0; /* it lives as long as the device is open */
	}
	(void)snprintf(errbuf, errlen, "%s",
		error.message != NULL ? error.message : rte_strerror(rte_errno));
	return rte_errno != 0 ? -rte_errno : -ENOTSUP;
}
