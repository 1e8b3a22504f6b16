/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The flow rules for the token's queue and for a shared port; see steer.h.
 */
#include "dataplane/transport/dpdk/steer.h"

#include "dataplane/transport/dpdk/eal_log.h"

#include <rte_errno.h>
#include <rte_flow.h>
#include <stdio.h>
#include <string.h>

/** Where a Totem message has its version and type [bytes into the datagram]. Cards match whole
 * 16-bit words. */
#define TYPE_WORD_AT 2
/** The token's rule takes precedence over those for the VLAN. */
#define PRIORITY_TOKEN 0u
#define PRIORITY_VLAN  1u

/** How a rule recognises tokens among the datagrams to our address and port. */
enum match {
	MATCH_ANY,           /**< ordered frames are multicast; it takes direct datagrams too */
	MATCH_TYPE_RELATIVE, /**< offset from the UDP payload, as i40e wants it */
	MATCH_TYPE_ABSOLUTE, /**< offset from the start of the frame, as ixgbe wants it */
	MATCH_DSCP           /**< for cards that match headers only */
};

/** A rule's parts; DPDK keeps pointers into them during the call. */
struct rule {
	struct rte_flow_item_eth eth;
	struct rte_flow_item_eth eth_mask;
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
	uint32_t n;
	struct rte_flow_item items[8];
};

static void add(struct rule *r, enum rte_flow_item_type type, const void *spec, const void *mask)
{
	r->items[r->n++] = (struct rte_flow_item){.type = type, .spec = spec, .mask = mask};
}

static void add_vlan(struct rule *r, uint16_t vlan)
{
	r->vlan.tci = rte_cpu_to_be_16(vlan);
	r->vlan_mask.tci = rte_cpu_to_be_16(0x0fff);
	add(r, RTE_FLOW_ITEM_TYPE_VLAN, &r->vlan, &r->vlan_mask);
}

static void add_ip(struct rule *r, const struct cn_dpdk_port *p, bool by_dscp)
{
	const struct cn_addr *local = &p->conf->local;
	uint32_t mask = by_dscp ? 0xfcu : 0;
	uint32_t traffic_class = (uint32_t)p->control_dscp << 2 & mask;

	if (local->family == CN_FAMILY_IPV4) {
		memcpy(&r->ip4.hdr.dst_addr, local->bytes, 4);
		memset(&r->ip4_mask.hdr.dst_addr, 0xff, 4);
		r->ip4.hdr.type_of_service = (uint8_t)traffic_class;
		r->ip4_mask.hdr.type_of_service = (uint8_t)mask;
		add(r, RTE_FLOW_ITEM_TYPE_IPV4, &r->ip4, &r->ip4_mask);
	} else {
		memcpy(&r->ip6.hdr.dst_addr, local->bytes, 16);
		memset(&r->ip6_mask.hdr.dst_addr, 0xff, 16);
		r->ip6.hdr.vtc_flow = rte_cpu_to_be_32(traffic_class << 20);
		r->ip6_mask.hdr.vtc_flow = rte_cpu_to_be_32(mask << 20);
		add(r, RTE_FLOW_ITEM_TYPE_IPV6, &r->ip6, &r->ip6_mask);
	}
}

static void add_type(struct rule *r, const struct cn_dpdk_port_conf *conf, bool relative)
{
	static const uint8_t token[] = {3, 0}; /* version and type */
	static const uint8_t all[] = {0xff, 0xff};
	uint32_t headers =
		CN_NETWIRE_ETH + (conf->vlan != 0 ? CN_NETWIRE_TAG : 0) +
		(conf->local.family == CN_FAMILY_IPV4 ? CN_NETWIRE_IPV4 : CN_NETWIRE_IPV6) +
		CN_NETWIRE_UDP;

	r->raw = (struct rte_flow_item_raw){.relative = relative,
		.offset = TYPE_WORD_AT + (relative ? 0 : (int32_t)headers),
		.length = sizeof token,
		.pattern = token};
	/* ixgbe insists on a mask with all bits of every field. */
	r->raw_mask = (struct rte_flow_item_raw){.relative = 1,
		.search = 1,
		.offset = -1,
		.limit = UINT16_MAX,
		.length = UINT16_MAX,
		.pattern = all};
	add(r, RTE_FLOW_ITEM_TYPE_RAW, &r->raw, &r->raw_mask);
}

static int error_number(void)
{
	return rte_errno != 0 ? -rte_errno : -ENOTSUP;
}

static const char *error_text(const struct rte_flow_error *error)
{
	return error->message != NULL ? error->message : rte_strerror(-error_number());
}

static int create(uint16_t id, struct rule *r, uint16_t queue, struct rte_flow_error *error)
{
	const struct rte_flow_attr attr = {
		.ingress = 1, .priority = queue == CN_STEER_TOKEN ? PRIORITY_TOKEN : PRIORITY_VLAN};
	const struct rte_flow_action_queue to = {.index = queue};
	const struct rte_flow_action actions[] = {
		{.type = RTE_FLOW_ACTION_TYPE_QUEUE, .conf = &to},
		{.type = RTE_FLOW_ACTION_TYPE_END},
	};

	add(r, RTE_FLOW_ITEM_TYPE_END, NULL, NULL);
	return rte_flow_create(id, &attr, r->items, actions, error) != NULL ? 0 : error_number();
}

static int try_token(
	const struct cn_dpdk_port *p, uint16_t id, enum match by, struct rte_flow_error *error)
{
	struct rule r = {0};

	add(&r, RTE_FLOW_ITEM_TYPE_ETH, NULL, NULL);
	if (p->conf->vlan != 0) {
		add_vlan(&r, p->conf->vlan);
	}
	add_ip(&r, p, by == MATCH_DSCP);
	r.udp.hdr.dst_port = rte_cpu_to_be_16(p->conf->local.port);
	r.udp_mask.hdr.dst_port = 0xffff;
	add(&r, RTE_FLOW_ITEM_TYPE_UDP, &r.udp, &r.udp_mask);
	if (by == MATCH_TYPE_RELATIVE || by == MATCH_TYPE_ABSOLUTE) {
		add_type(&r, p->conf, by == MATCH_TYPE_RELATIVE);
	}
	return create(id, &r, CN_STEER_TOKEN, error);
}

int cn_steer_token(const struct cn_dpdk_port *p, uint16_t id, char *errbuf, uint32_t errlen)
{
	struct rte_flow_error error = {0};
	int rc;

	cn_eal_log_mute(true); /* `error` has the reason */
	rc = try_token(p, id, MATCH_TYPE_RELATIVE, &error);
	if (rc != 0) {
		rc = try_token(p, id, MATCH_TYPE_ABSOLUTE, &error);
	}
	if (rc != 0 && p->control_dscp != p->dscp) {
		rc = try_token(p, id, MATCH_DSCP, &error);
	}
	if (rc != 0 && p->is_group) {
		rc = try_token(p, id, MATCH_ANY, &error);
	}
	cn_eal_log_mute(false);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "%s", error_text(&error));
	}
	return rc;
}

void cn_steer_flush(const struct cn_dpdk_port *p)
{
	struct rte_flow_error error;

	cn_eal_log_mute(true);
	for (uint32_t i = 0; i < p->n_cards; i++) {
		(void)rte_flow_flush(p->card[i].id, &error); /* a card that refuses has no rules */
	}
	cn_eal_log_mute(false);
}

int cn_steer_isolate(const struct cn_dpdk_port *p)
{
	struct rte_flow_error error = {0};
	int rc = rte_flow_isolate(p->id, 1, &error);

	if (rc != 0) {
		cn_eal_log_add("flow isolation: %s", error_text(&error));
	}
	return rc;
}

int cn_steer_vlan(const struct cn_dpdk_port *p, const struct rte_ether_addr *macs, uint32_t n)
{
	struct rte_flow_error error = {0};
	int rc = 0;

	for (uint32_t i = 0; i < n && rc == 0; i++) {
		struct rule r = {.eth.hdr.dst_addr = macs[i]};
		memset(&r.eth_mask.hdr.dst_addr, 0xff, sizeof macs[i]);
		add(&r, RTE_FLOW_ITEM_TYPE_ETH, &r.eth, &r.eth_mask);
		add_vlan(&r, p->conf->vlan);
		rc = create(p->id, &r, CN_STEER_REST, &error);
	}
	if (rc != 0) {
		cn_eal_log_add("%s", error_text(&error));
	}
	return rc;
}
