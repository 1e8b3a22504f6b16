/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program. It redirects the ring's datagrams to the AF_XDP socket of their receive queue,
 * and passes every other packet to the kernel. Where a queue has no socket, as after the daemon's
 * death, the kernel gets the ring's datagrams too.
 */
#include "dataplane/transport/dpdk/xdp/rule.h"

#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/udp.h>

#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define VLAN_ID_MASK       0x0fff
#define IPV4_FRAGMENT_MASK 0x3fff

struct vlan_tag {
	__be16 tci;
	__be16 type;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct cn_xdp_shared);
} shared_map SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_XSKMAP);
	__uint(max_entries, CN_XDP_RULE_QUEUES);
	__type(key, __u32);
	__type(value, __u32);
} xsks_map SEC(".maps");

static __always_inline int goes_to(const struct cn_xdp_rule_destination *to, const __be32 *addr,
	int n_words, const struct udphdr *udp)
{
	__u32 differs = udp->dest ^ to->port;

#pragma unroll
	for (int i = 0; i < n_words; i++) {
		differs |= addr[i] ^ to->addr[i];
	}
	return differs == 0;
}

static __always_inline int is_ring(
	const struct cn_xdp_rule *rule, const __be32 *addr, int n_words, const struct udphdr *udp)
{
	return goes_to(&rule->local, addr, n_words, udp) ||
	       goes_to(&rule->group, addr, n_words, udp);
}

/* Only the first fragment has a port, so all fragments stay the kernel's; see slow_path.h. */
static __always_inline int is_ring_ipv4(
	const struct cn_xdp_rule *rule, const struct iphdr *ip, const void *end)
{
	const struct udphdr *udp = (const void *)(ip + 1);

	return (const void *)(udp + 1) <= end && ip->ihl == sizeof *ip / 4 &&
	       ip->protocol == IPPROTO_UDP && (ip->frag_off & bpf_htons(IPV4_FRAGMENT_MASK)) == 0 &&
	       bpf_ntohs(ip->tot_len) <= rule->max_len && is_ring(rule, &ip->daddr, 1, udp);
}

static __always_inline int is_ring_ipv6(
	const struct cn_xdp_rule *rule, const struct ipv6hdr *ip, const void *end)
{
	const struct udphdr *udp = (const void *)(ip + 1);

	return (const void *)(udp + 1) <= end && ip->nexthdr == IPPROTO_UDP &&
	       sizeof *ip + bpf_ntohs(ip->payload_len) <= rule->max_len &&
	       is_ring(rule, ip->daddr.in6_u.u6_addr32, 4, udp);
}

SEC("xdp") int coronet_ring(const struct xdp_md *ctx)
{
	struct cn_xdp_shared *shared = bpf_map_lookup_elem(&shared_map, &(__u32){0});
	const struct ethhdr *eth = (const void *)(long)ctx->data;
	const void *end = (const void *)(long)ctx->data_end;
	const struct vlan_tag *tag = (const void *)(eth + 1);
	const struct cn_xdp_rule *rule;
	__u32 queue = ctx->rx_queue_index;
	const void *ip = tag;
	__be16 type;

	if (!shared || queue >= CN_XDP_RULE_QUEUES || (const void *)(tag + 1) > end) {
		return XDP_PASS;
	}
	rule = &shared->rule;
	/* Most cards strip the tag before XDP runs, so an untagged frame may be of any VLAN. */
	type = eth->h_proto;
	if (type == bpf_htons(ETH_P_8021Q) && (bpf_ntohs(tag->tci) & VLAN_ID_MASK) == rule->vlan) {
		type = tag->type;
		ip = tag + 1;
	}
	if (rule->is_ipv6 ? type == bpf_htons(ETH_P_IPV6) && is_ring_ipv6(rule, ip, end)
			  : type == bpf_htons(ETH_P_IP) && is_ring_ipv4(rule, ip, end)) {
		shared->n_matched[queue]++;
		return (int)bpf_redirect_map(&xsks_map, queue, XDP_PASS);
	}
	return XDP_PASS;
}

char program_license[] SEC("license") = "BSD-3-Clause";
