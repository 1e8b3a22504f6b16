/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Headers to be sent and checksums, against hand-computed ones.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/netflow.h"
#include "tests/unit/dpdk/segment.h"

#include <string.h>

static void sum__rfc1071_example__its_sum(void **state)
{
	static const uint8_t bytes[] = {0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7};
	static const uint8_t want[] = {0x22, 0x0d}; /* complement of ddf2 */
	struct cn_netsum s = {0};
	uint16_t sum;

	(void)state;
	cn_netsum_add(&s, bytes, sizeof bytes);
	sum = cn_netsum_end(s.acc);
	assert_memory_equal(&sum, want, 2);
}

static void sum__any_pieces__same_as_whole(void **state)
{
	uint8_t bytes[101];
	struct cn_netsum whole = {0};

	(void)state;
	for (uint32_t i = 0; i < sizeof bytes; i++) {
		bytes[i] = (uint8_t)(i * 37 + 11);
	}
	cn_netsum_add(&whole, bytes, sizeof bytes);
	for (uint32_t a = 0; a <= sizeof bytes; a++) {
		for (uint32_t b = a; b <= sizeof bytes; b++) {
			struct cn_netsum s = {0};
			cn_netsum_add(&s, bytes, a);
			cn_netsum_add(&s, bytes + a, b - a);
			cn_netsum_add(&s, bytes + b, sizeof bytes - b);
			assert_int_equal(cn_netsum_end(s.acc), cn_netsum_end(whole.acc));
		}
	}
}

static void write__offload__pseudo_header_sum(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_self peer = segment_peer(CN_FAMILY_IPV4, 0);
	struct cn_netflow flow;
	uint8_t f[SEGMENT_FRAME] = {0};
	uint16_t want;
	uint16_t got;

	(void)state;
	cn_netflow_init(&flow, &self, 5405, &peer.local, &peer.mac, 64);
	cn_netflow_write(&flow, f, 100, 1, CN_NETFLOW_DF | CN_NETFLOW_OFFLOAD, NULL);
	want = (uint16_t)~cn_netsum_end(cn_netwire_pseudo(
		CN_FAMILY_IPV4, self.local.bytes, peer.local.bytes, CN_NETWIRE_PROTO_UDP, 108));
	memcpy(&got, f + flow.len - 2, sizeof got);
	assert_int_equal(got, want);
}

static void write__dscp__in_both_headers(void **state)
{
	(void)state;
	for (uint8_t family = CN_FAMILY_IPV4; family <= (uint8_t)CN_FAMILY_IPV6; family++) {
		struct cn_netwire_self self = segment_self(family, 0);
		struct cn_netwire_self peer = segment_peer(family, 0);
		struct cn_netflow flow;
		uint8_t f[SEGMENT_FRAME] = {0};
		const uint8_t *ip = f + CN_NETWIRE_ETH;

		self.dscp = 46;
		cn_netflow_init(&flow, &self, 5405, &peer.local, &peer.mac, 64);
		cn_netflow_write(&flow, f, 100, 1, CN_NETFLOW_OFFLOAD, NULL);
		assert_int_equal(cn_netsum_get16(ip), family == CN_FAMILY_IPV4 ? 0x45b8 : 0x6b80);
		if (family == CN_FAMILY_IPV4) {
			assert_int_equal(cn_netsum_end(cn_netsum_bytes(ip, CN_NETWIRE_IPV4)), 0);
		}
	}
}

static void put__headers__read_back(void **state)
{
	uint8_t out[64];
	struct cn_netwire_mac a = {{1, 2, 3, 4, 5, 6}};
	struct cn_netsum s = {0};
	static const uint8_t addr[16] = {1, 2, 3, 4};

	(void)state;
	assert_int_equal(cn_netflow_eth(out, &a, &a, 0, 0x0800), CN_NETWIRE_ETH);
	assert_int_equal(cn_netflow_eth(out, &a, &a, 5, 0x0800), CN_NETWIRE_ETH + 4);
	assert_int_equal(cn_netsum_get16(out + 14), 5);
	cn_netflow_ipv4(out, addr, addr, 17, 64, 100);
	cn_netsum_add(&s, out, 20);
	assert_int_equal(cn_netsum_end(s.acc), 0);
	assert_int_equal(cn_netsum_get16(out + 2), 120);
	cn_netflow_ipv6(out, addr, addr, 17, 64, 100);
	assert_int_equal(cn_netsum_get16(out + 4), 100);
}

static void write__sum_of_zero__sent_as_all_ones(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_self peer = segment_peer(CN_FAMILY_IPV4, 0);
	struct cn_netflow flow;
	uint8_t f[SEGMENT_FRAME];

	(void)state;
	cn_netflow_init(&flow, &self, 5405, &peer.local, &peer.mac, 64);
	for (uint32_t v = 0; v <= UINT16_MAX; v++) {
		struct cn_netsum s = {.acc = v};
		uint16_t sum;
		cn_netflow_write(&flow, f, 2, 1, 0, &s);
		memcpy(&sum, f + flow.len - 2, sizeof sum);
		assert_int_not_equal(sum, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sum__rfc1071_example__its_sum),
		cmocka_unit_test(sum__any_pieces__same_as_whole),
		cmocka_unit_test(write__offload__pseudo_header_sum),
		cmocka_unit_test(write__dscp__in_both_headers),
		cmocka_unit_test(put__headers__read_back),
		cmocka_unit_test(write__sum_of_zero__sent_as_all_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
