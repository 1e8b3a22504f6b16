/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The host on a segment; see nethost.h.
 */
#include "dataplane/transport/dpdk/nethost.h"

#include "dataplane/transport/dpdk/arp.h"
#include "dataplane/transport/dpdk/igmp.h"
#include "dataplane/transport/dpdk/netflow.h"
#include "rings/base/assert.h"

#include <string.h>

#define ECHO4       8u
#define ECHO4_REPLY 0u
#define ECHO6       128u
#define ECHO6_REPLY 129u
/** ICMP type, code, checksum, identifier, sequence [bytes]. */
#define ECHO_LEN 8u
/** Hop limit that neighbour discovery must have kept: it never crossed a router. */
#define ND_HOPS 255u
#define TTL     64u

_Static_assert(CN_ARP_FRAME_MAX <= CN_NETHOST_FRAME_MAX, "an answer fits");
_Static_assert(CN_IGMP_FRAME_MAX <= CN_NETHOST_FRAME_MAX, "a report fits");

void cn_nethost_init(struct cn_nethost *h, const struct cn_nethost_conf *conf, cn_ns now)
{
	memset(h, 0, sizeof *h);
	h->conf = *conf;
	cn_neigh_init(&h->neigh, conf->self.local.family);
	cn_nethost_restart(h, now);
}

void cn_nethost_restart(struct cn_nethost *h, cn_ns now)
{
	uint8_t groups[CN_IGMP_GROUPS][16];

	h->n_announced = 0;
	h->announce_at = now;
	h->n_reported = 0;
	h->report_asked = false;
	h->report_old = 0;
	h->report_at = cn_igmp_groups(&h->conf.self, groups) != 0 ? now : CN_NEVER;
}

uint32_t cn_nethost_route(struct cn_nethost *h, const uint8_t *addr, cn_ns now)
{
	if (cn_address_in_network(addr, h->conf.self.local.bytes, h->conf.prefix_len)) {
		return cn_neigh_want(&h->neigh, addr, now);
	}
	if (h->conf.gateway.family == CN_FAMILY_NONE) {
		return CN_NEIGH_NONE;
	}
	return cn_neigh_want(&h->neigh, h->conf.gateway.bytes, now);
}

/* Received frames. */

/** Announces us again if another station has claimed our address: who believed it sends nothing to
 * us any more. @return bytes, 0: not due */
static uint32_t defend(struct cn_nethost *h, cn_ns now, uint8_t *out)
{
	if (!h->claimed || now < h->defend_at) {
		return 0;
	}
	h->claimed = false;
	h->defend_at = now + CN_NETHOST_DEFEND;
	return cn_arp_announce(&h->conf.self, out);
}

static uint32_t take_said(
	struct cn_nethost *h, const struct cn_arp_said *said, bool ok, cn_ns now, uint8_t *out)
{
	uint32_t len = 0;

	h->stats.arp_rx++;
	if (!ok) {
		h->stats.arp_bad++;
		return 0;
	}
	if (said->tells) {
		(void)cn_neigh_learn(&h->neigh, said->addr, &said->mac, now); /* wanted or not */
	}
	if (said->answers) {
		cn_neigh_answer(&h->neigh, said->addr, now);
	}
	if (h->conf.shares_address) {
		h->stats.arp_claimed += said->claims;
		return 0;
	}
	if (said->claims) {
		h->stats.arp_claimed++;
		h->claimed = true;
		len = defend(h, now, out);
	}
	if (!said->ask || len != 0) {
		return len;
	}
	h->stats.arp_answered++;
	return cn_arp_answer(&h->conf.self, said, out);
}

/** Limits what strangers can make us send. */
static bool may_echo(struct cn_nethost *h, const struct cn_netwire_packet *p, cn_ns now)
{
	if (now - h->echo_second >= CN_SEC(1)) {
		h->echo_second = now;
		h->n_echo = 0;
	}
	if (h->n_echo == CN_NETHOST_ECHO_MAX && !p->from_node) {
		h->stats.echo_dropped++;
		return false;
	}
	h->n_echo += !p->from_node;
	h->stats.echo_answered++;
	return true;
}

/** @return bytes of the headers in front of an ICMP message */
static uint32_t head_len(const struct cn_nethost *h)
{
	return CN_NETWIRE_ETH + (h->conf.self.vlan != 0 ? CN_NETWIRE_TAG : 0) +
	       (h->conf.self.local.family == CN_FAMILY_IPV4 ? CN_NETWIRE_IPV4 : CN_NETWIRE_IPV6);
}

/** Puts headers in front of an echo of len bytes, which lies head_len() into out, and its checksum
 * into it. @return bytes in all */
static uint32_t send_echo(const struct cn_nethost *h, const struct cn_netwire_mac *to,
	const uint8_t *dst, uint32_t len, uint8_t *out)
{
	const struct cn_netwire_self *self = &h->conf.self;
	bool v4 = self->local.family == CN_FAMILY_IPV4;
	uint8_t *icmp = out + head_len(h);
	struct cn_netsum s = {0};
	uint16_t sum;
	uint32_t at;

	at = cn_netflow_eth(
		out, to, &self->mac, self->vlan, v4 ? CN_NETWIRE_TYPE_IPV4 : CN_NETWIRE_TYPE_IPV6);
	if (v4) {
		cn_netflow_ipv4(out + at, self->local.bytes, dst, CN_NETWIRE_PROTO_ICMP, TTL, len);
	} else {
		cn_netflow_ipv6(out + at, self->local.bytes, dst, CN_NETWIRE_PROTO_ICMP6, TTL, len);
		s.acc = cn_netwire_pseudo(
			CN_FAMILY_IPV6, self->local.bytes, dst, CN_NETWIRE_PROTO_ICMP6, len);
	}
	memset(icmp + 2, 0, 2);
	cn_netsum_add(&s, icmp, len);
	sum = cn_netsum_end(s.acc);
	memcpy(icmp + 2, &sum, sizeof sum);
	return head_len(h) + len;
}

/** The same message back to where it came from. */
static uint32_t echo(struct cn_nethost *h, const struct cn_netwire_packet *p, const uint8_t *frame,
	uint8_t type, uint8_t *out)
{
	uint32_t len = p->end - p->l4;
	struct cn_netwire_mac to;

	memcpy(to.b, frame + 6, 6);
	memcpy(out + head_len(h), frame + p->l4, len);
	out[head_len(h)] = type;
	return send_echo(h, &to, p->src, len, out);
}

bool cn_nethost_is_near(const struct cn_nethost *h, const uint8_t *addr, uint32_t i)
{
	return memcmp(h->neigh.e[i].addr, addr, cn_netwire_addr_len(h->neigh.family)) == 0;
}

uint32_t cn_nethost_ask(struct cn_nethost *h, const uint8_t *addr, uint32_t i, uint8_t *out)
{
	const struct cn_neigh_entry *e = &h->neigh.e[i];

	if (!e->known) {
		return 0;
	}
	if (cn_nethost_is_near(h, addr, i)) {
		h->stats.arp_asked++;
		return cn_arp_ask(&h->conf.self, addr, &e->mac, out);
	}
	h->stats.echo_asked++;
	memset(out + head_len(h), 0, ECHO_LEN);
	out[head_len(h)] = h->neigh.family == CN_FAMILY_IPV4 ? ECHO4 : ECHO6;
	return send_echo(h, &e->mac, addr, ECHO_LEN, out);
}

static void take_query(struct cn_nethost *h, const struct cn_igmp_query *q, cn_ns now)
{
	h->stats.group_queries++;
	/* Half of the time we may take; a report that is due sooner answers as well. */
	h->report_asked = h->report_asked || h->report_at == CN_NEVER;
	h->report_at = cn_ns_min(h->report_at, now + q->delay / 2);
	if (q->old) { /* newer queriers understand the old answer, too */
		h->report_old = 1;
	}
}

static bool is_for_us(const struct cn_nethost *h, const struct cn_netwire_packet *p)
{
	return memcmp(p->dst, h->conf.self.local.bytes, cn_netwire_addr_len(p->family)) == 0;
}

static uint32_t take_control(struct cn_nethost *h, const struct cn_netwire_packet *p,
	const uint8_t *frame, cn_ns now, uint8_t *out)
{
	const uint8_t *msg = frame + p->l4;
	uint32_t len = p->end - p->l4;
	bool v6 = p->family == CN_FAMILY_IPV6;
	struct cn_netsum s = {0};
	struct cn_igmp_query q;

	if (v6) {
		s.acc = cn_netwire_pseudo(
			CN_FAMILY_IPV6, p->src, p->dst, CN_NETWIRE_PROTO_ICMP6, len);
	}
	cn_netsum_add(&s, msg, len);
	if (len < ECHO_LEN || cn_netsum_end(s.acc) != 0) {
		h->stats.icmp_bad++;
		return 0;
	}
	if (cn_igmp_asks(&h->conf.self, p, msg, len, &q)) {
		take_query(h, &q, now);
		return 0;
	}
	if (v6 && (msg[0] == 135 || msg[0] == 136) && frame[p->l3 + 7] == ND_HOPS) {
		struct cn_arp_said said;
		bool ok = cn_arp_read_nd(&h->conf.self, p, msg, len, &said);
		return take_said(h, &said, ok, now, out);
	}
	/* An echo request to a group is answered by nobody: one frame, many answers. */
	if (p->proto != CN_NETWIRE_PROTO_IGMP && msg[0] == (v6 ? ECHO6 : ECHO4) &&
		is_for_us(h, p) && head_len(h) + len <= CN_NETHOST_FRAME_MAX) {
		return !h->conf.shares_address && may_echo(h, p, now)
			       ? echo(h, p, frame, v6 ? ECHO6_REPLY : ECHO4_REPLY, out)
			       : 0;
	}
	/* Of an answer to our own question it matters only that it came. */
	h->answered = p->from_node && p->proto != CN_NETWIRE_PROTO_IGMP &&
		      msg[0] == (v6 ? ECHO6_REPLY : ECHO4_REPLY);
	h->stats.echo_heard += h->answered;
	h->stats.icmp_other += !h->answered;
	return 0;
}

uint32_t cn_nethost_input(struct cn_nethost *h, const struct cn_netwire_packet *p,
	const uint8_t *frame, cn_ns now, uint8_t *out)
{
	h->answered = false;
	if (p->family == CN_FAMILY_NONE) {
		struct cn_arp_said said;
		bool ok = cn_arp_read(&h->conf.self, frame + p->l3, p->end - p->l3, &said);
		return take_said(h, &said, ok, now, out);
	}
	return take_control(h, p, frame, now, out);
}

/* By time. */

static uint32_t due_report(struct cn_nethost *h, cn_ns now, uint8_t *out)
{
	enum cn_igmp_report what = h->report_asked ? CN_IGMP_IS : CN_IGMP_JOINED;
	uint32_t len;

	if (now < h->report_at) {
		return 0;
	}
	h->stats.group_reports++;
	len = h->report_old != 0 ? cn_igmp_report_old(&h->conf.self, &h->report_old, out)
				 : cn_igmp_report(&h->conf.self, what, out);
	if (h->report_old != 0) {
		return len; /* the next group is due at once */
	}
	h->n_reported += !h->report_asked;
	h->report_asked = false;
	h->report_at = h->n_reported < CN_IGMP_REPORTS ? now + CN_IGMP_INTERVAL : CN_NEVER;
	return len;
}

static uint32_t due_question(struct cn_nethost *h, cn_ns now, uint8_t *out)
{
	bool unicast;
	uint32_t i = cn_neigh_due(&h->neigh, now, &unicast);

	if (i == CN_NEIGH_NONE) {
		return 0;
	}
	h->stats.arp_asked++;
	return cn_arp_ask(
		&h->conf.self, h->neigh.e[i].addr, unicast ? &h->neigh.e[i].mac : NULL, out);
}

uint32_t cn_nethost_due(struct cn_nethost *h, cn_ns now, uint8_t *out)
{
	uint32_t len;

	if (h->conf.shares_address) {
		return due_question(h, now, out);
	}
	if (h->n_announced < CN_NETHOST_ANNOUNCES && now >= h->announce_at) {
		h->n_announced++;
		h->announce_at = now + CN_NETHOST_ANNOUNCE;
		return cn_arp_announce(&h->conf.self, out);
	}
	len = defend(h, now, out);
	if (len == 0) {
		len = due_report(h, now, out);
	}
	return len != 0 ? len : due_question(h, now, out);
}

uint32_t cn_nethost_leave(struct cn_nethost *h, uint8_t *out)
{
	/* Only who has groups has reported any. */
	if (h->stats.group_reports == 0) {
		return 0;
	}
	h->report_at = CN_NEVER;
	return cn_igmp_report(&h->conf.self, CN_IGMP_LEFT, out);
}
