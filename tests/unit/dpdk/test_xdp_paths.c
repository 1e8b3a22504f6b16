/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The route cache of an AF_XDP port: when a datagram takes the card, and when the kernel.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/xdp/paths.h"

#define START CN_SEC(100)

/** The port's own ARP has found the peer. */
static enum cn_xdp_way way(struct cn_xdp_path *p, cn_ns now)
{
	return cn_xdp_paths_choose(p, (uint8_t[6]){2}, now);
}

static void get__addresses_with_one_hash__apart_until_full(void **state)
{
	static struct cn_xdp_paths t;

	(void)state;
	for (uint32_t i = 0; i <= CN_XDP_PATHS_MAX; i++) {
		uint8_t addr[4] = {(uint8_t)(i >> 8), (uint8_t)i, 7, 255};
		const struct cn_xdp_path *expected = i < CN_XDP_PATHS_MAX ? &t.path[i] : NULL;

		assert_null(cn_xdp_paths_find(&t, CN_FAMILY_IPV4, addr));
		assert_ptr_equal(cn_xdp_paths_get(&t, CN_FAMILY_IPV4, addr, 5405), expected);
		assert_ptr_equal(cn_xdp_paths_find(&t, CN_FAMILY_IPV4, addr), expected);
	}
}

static void choose__dead_neighbour__waits_in_the_kernel_only_at_first(void **state)
{
	struct cn_xdp_path p = {.route.kind = CN_XDP_ROUTE_UNRESOLVED};
	uint8_t mac[6] = {0};

	(void)state;
	assert_int_equal(cn_xdp_paths_choose(&p, mac, START), CN_XDP_WAY_KERNEL_ONLY);
	assert_int_equal(
		cn_xdp_paths_choose(&p, mac, START + CN_XDP_PATHS_RESOLVE), CN_XDP_WAY_NONE);
	p.route = (struct cn_xdp_route){.kind = CN_XDP_ROUTE_PLAIN, .mac = {2, 0, 0, 0, 0, 9}};
	assert_int_equal(cn_xdp_paths_choose(&p, mac, 2 * START), CN_XDP_WAY_EITHER);
	assert_memory_equal(mac, p.route.mac, sizeof mac);
}

static void choose__another_interface__follows_the_peer(void **state)
{
	struct cn_xdp_path p = {.route.kind = CN_XDP_ROUTE_ELSEWHERE};

	(void)state;
	assert_int_equal(way(&p, START), CN_XDP_WAY_BOTH);
	assert_int_equal(way(&p, START + 1), CN_XDP_WAY_CARD);
	assert_true(cn_xdp_paths_heard(&p, true, START + 2));
	assert_true(cn_xdp_paths_heard(&p, false, START + 3));
	assert_int_equal(way(&p, 2 * START), CN_XDP_WAY_KERNEL);
	assert_true(cn_xdp_paths_heard(&p, false, 2 * START));
	assert_int_equal(way(&p, 2 * START), CN_XDP_WAY_BOTH);
}

static void choose__ipsec__never_in_the_clear(void **state)
{
	(void)state;
	for (int is_inbound = 0; is_inbound < 2; is_inbound++) {
		struct cn_xdp_path p = {
			.route = {.kind = CN_XDP_ROUTE_IPSEC, .is_ipsec_inbound = is_inbound}};

		for (cn_ns now = START; now < 2 * START; now += CN_XDP_PATHS_PROBE) {
			assert_int_equal(cn_xdp_paths_heard(&p, false, now), !is_inbound);
			assert_int_equal(way(&p, now), CN_XDP_WAY_KERNEL_ONLY);
		}
		assert_true(cn_xdp_paths_heard(&p, true, 2 * START));
		p.route = (struct cn_xdp_route){.kind = CN_XDP_ROUTE_PLAIN};
		assert_true(cn_xdp_paths_heard(&p, false, 2 * START));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(get__addresses_with_one_hash__apart_until_full),
		cmocka_unit_test(choose__dead_neighbour__waits_in_the_kernel_only_at_first),
		cmocka_unit_test(choose__another_interface__follows_the_peer),
		cmocka_unit_test(choose__ipsec__never_in_the_clear),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
