/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The route cache; see paths.h.
 */
#include "dataplane/transport/dpdk/xdp/paths.h"

/** @return the slot of an address, or the free one where it belongs. Half of them stay free */
static uint16_t *slot_of(struct cn_xdp_paths *t, uint8_t family, const uint8_t *addr)
{
	bool v4 = family == CN_FAMILY_IPV4;
	const uint8_t *tail = addr + (v4 ? 2 : 14);

	for (uint32_t at = (uint32_t)tail[0] << 8 | tail[1];; at++) {
		uint16_t *slot = &t->slots[at % CN_ARRAY_LEN(t->slots)];

		if (*slot == 0 || (v4 ? memcmp(t->path[*slot - 1].to.bytes, addr, 4)
				      : memcmp(t->path[*slot - 1].to.bytes, addr, 16)) == 0) {
			return slot;
		}
	}
}

struct cn_xdp_path *cn_xdp_paths_find(struct cn_xdp_paths *t, uint8_t family, const uint8_t *addr)
{
	uint16_t slot = *slot_of(t, family, addr);

	return slot != 0 ? &t->path[slot - 1] : NULL;
}

struct cn_xdp_path *cn_xdp_paths_get(
	struct cn_xdp_paths *t, uint8_t family, const uint8_t *addr, uint16_t port)
{
	uint16_t *slot = slot_of(t, family, addr);

	if (*slot == 0 && t->n < CN_XDP_PATHS_MAX) {
		t->path[t->n].to = (struct cn_addr){.family = family, .port = port};
		memcpy(t->path[t->n].to.bytes, addr, family == CN_FAMILY_IPV4 ? 4 : 16);
		*slot = (uint16_t)(t->n + 1);
		__atomic_store_n(&t->n, *slot, __ATOMIC_RELEASE);
	}
	return *slot != 0 ? &t->path[*slot - 1] : NULL;
}

static enum cn_xdp_way card_with_probes(struct cn_xdp_path *p, cn_ns now)
{
	if (now < p->probe_at) {
		return CN_XDP_WAY_CARD;
	}
	p->probe_at = now + CN_XDP_PATHS_PROBE;
	return CN_XDP_WAY_BOTH;
}

static enum cn_xdp_way wait_for_neighbour(struct cn_xdp_path *p, cn_ns now)
{
	p->wait_until = p->wait_until != 0 ? p->wait_until : now + CN_XDP_PATHS_RESOLVE;
	return now < p->wait_until ? CN_XDP_WAY_KERNEL_ONLY : CN_XDP_WAY_NONE;
}

static bool is_recent(cn_ns at, cn_ns now)
{
	return at != 0 && now < at + CN_XDP_PATHS_SILENCE;
}

enum cn_xdp_way cn_xdp_paths_choose(struct cn_xdp_path *p, uint8_t *mac, cn_ns now)
{
	struct cn_xdp_route route = cn_xdp_paths_route(p);
	bool has_mac = memcmp(mac, (uint8_t[sizeof route.mac]){0}, sizeof route.mac) != 0;

	__atomic_store_n(&p->is_used, true, __ATOMIC_RELAXED);
	switch ((enum cn_xdp_route_kind)route.kind) {
	case CN_XDP_ROUTE_PLAIN:
		memcpy(mac, route.mac, sizeof route.mac);
		p->wait_until = 0;
		return CN_XDP_WAY_EITHER;
	case CN_XDP_ROUTE_UNRESOLVED:
		return has_mac ? CN_XDP_WAY_CARD : wait_for_neighbour(p, now);
	case CN_XDP_ROUTE_CONFIGURED:
	case CN_XDP_ROUTE_NONE:
		return has_mac ? CN_XDP_WAY_CARD : CN_XDP_WAY_NONE;
	case CN_XDP_ROUTE_KERNEL:
		return has_mac ? CN_XDP_WAY_KERNEL : CN_XDP_WAY_KERNEL_ONLY;
	case CN_XDP_ROUTE_ELSEWHERE:
		if (!has_mac) {
			return CN_XDP_WAY_KERNEL_ONLY;
		}
		return is_recent(p->kernel_at, p->card_at) ? CN_XDP_WAY_KERNEL
							   : card_with_probes(p, now);
	case CN_XDP_ROUTE_IPSEC:
	case CN_XDP_ROUTE_UNKNOWN:
	default:
		return CN_XDP_WAY_KERNEL_ONLY;
	}
}

bool cn_xdp_paths_heard(struct cn_xdp_path *p, bool through_kernel, cn_ns now)
{
	*(through_kernel ? &p->kernel_at : &p->card_at) = now;
	return through_kernel || !cn_xdp_paths_route(p).is_ipsec_inbound;
}
