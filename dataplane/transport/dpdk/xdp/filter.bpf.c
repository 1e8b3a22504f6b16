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

#define HEADERS_MAX \
	(ETH_HLEN + sizeof(struct vlan_tag) + sizeof(struct ipv6hdr) + sizeof(struct udphdr))

/**
 * Set by program.c if the kernel has packets in fragments, and so the helpers that read them. It is
 * volatile, so that the verifier removes their calls, and not the compiler.
 */
const volatile __u32 has_fragments = 0;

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

static __always_inline int is_ring_frame(
	const struct cn_xdp_rule *rule, const struct ethhdr *eth, const void *end)
{
	const struct vlan_tag *tag = (const void *)(eth + 1);
	const void *ip = tag;
	__be16 type;

	if ((const void *)(tag + 1) > end) {
		return 0;
	}
	/* Most cards strip the tag before XDP runs, so an untagged frame may be of any VLAN. */
	type = eth->h_proto;
	if (type == bpf_htons(ETH_P_8021Q) && (bpf_ntohs(tag->tci) & VLAN_ID_MASK) == rule->vlan) {
		type = tag->type;
		ip = tag + 1;
	}
	return rule->is_ipv6 ? type == bpf_htons(ETH_P_IPV6) && is_ring_ipv6(rule, ip, end)
			     : type == bpf_htons(ETH_P_IP) && is_ring_ipv4(rule, ip, end);
}

/** With jumbo frames mlx5 leaves the linear part empty, and even a short packet in a fragment. */
static __always_inline int is_ring_in_fragments(const struct cn_xdp_rule *rule, struct xdp_md *ctx)
{
	/* The stack takes only aligned loads, so the IP header begins at a multiple of 4. */
	struct {
		__u16 unused;
		__u8 bytes[HEADERS_MAX];
	} __attribute__((aligned(8))) copy = {0};
	__u64 len = bpf_xdp_get_buff_len(ctx);

	if (len > HEADERS_MAX) {
		len = HEADERS_MAX;
	}
	/* The verifier must see the bounds on the very register that the helper gets. */
	__asm__ volatile("" : "+r"(len));
	return len >= ETH_HLEN && bpf_xdp_load_bytes(ctx, 0, copy.bytes, len) == 0 &&
	       is_ring_frame(rule, (const void *)copy.bytes, copy.bytes + len);
}

static __always_inline int is_ring_packet(const struct cn_xdp_rule *rule, struct xdp_md *ctx)
{
	const void *data = (const void *)(long)ctx->data;
	const void *end = (const void *)(long)ctx->data_end;

	if (has_fragments && data + HEADERS_MAX > end && rule->takes_fragments) {
		return is_ring_in_fragments(rule, ctx);
	}
	return is_ring_frame(rule, data, end);
}

SEC("xdp") int coronet_ring(struct xdp_md *ctx)
{
	struct cn_xdp_shared *shared = bpf_map_lookup_elem(&shared_map, &(__u32){0});
	__u32 queue = ctx->rx_queue_index;

	if (!shared || queue >= CN_XDP_RULE_QUEUES || !is_ring_packet(&shared->rule, ctx)) {
		return XDP_PASS;
	}
	shared->n_matched[queue]++;
	return (int)bpf_redirect_map(&xsks_map, queue, XDP_PASS);
}

char program_license[] SEC("license") = "BSD-3-Clause";
