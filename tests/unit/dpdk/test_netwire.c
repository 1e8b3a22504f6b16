/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Received frames: every form, and every cause for which one is dropped.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/dpdk/segment.h"

#include <string.h>

static enum cn_netwire_kind look(const struct cn_netwire_self *self, const uint8_t *f, uint32_t len,
	struct cn_netwire_packet *p)
{
	return cn_netwire_classify(self, f, len, len, p, 0);
}

/** The checksum of the whole datagram with its pseudo header; 0 if right. */
static uint16_t udp_check(const struct cn_netwire_packet *p, const uint8_t *f)
{
	struct cn_netsum s = {.acc = cn_netwire_pseudo(p->family, p->src, p->dst,
				      CN_NETWIRE_PROTO_UDP, p->end - p->l4)};

	cn_netsum_add(&s, f + p->l4, p->end - p->l4);
	return cn_netsum_end(s.acc);
}

static void classify__every_form__is_read_back(void **state)
{
	(void)state;
	for (unsigned k = CN_FAMILY_IPV4; k <= CN_FAMILY_IPV6; k++) {
		uint8_t family = (uint8_t)k;
		for (uint16_t vlan = 0; vlan <= 12; vlan = (uint16_t)(vlan + 12)) {
			for (uint32_t len = 0; len < 70; len++) {
				struct cn_netwire_self self = segment_self(family, vlan);
				struct cn_netwire_packet p;
				uint8_t f[SEGMENT_FRAME];
				bool group = len % 2 == 0;
				uint32_t n = segment_datagram(&self, group, len, f);
				assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DATAGRAM);
				assert_int_equal(p.to_group, group);
				assert_int_equal(p.end, n);
				assert_int_equal(p.end - p.l4, 8 + len);
				assert_int_equal(cn_netwire_check_udp(&self, &p, f + p.l4),
					CN_NETWIRE_DATAGRAM);
				assert_int_equal(udp_check(&p, f), 0);
			}
		}
	}
}

static void classify__padding_behind_the_packet__left_out(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME] = {0};
	uint32_t n = segment_datagram(&self, false, 4, f);

	(void)state;
	assert_int_equal(look(&self, f, 60, &p), CN_NETWIRE_DATAGRAM);
	assert_int_equal(p.end, n);
}

static void classify__fragment__said_so(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, f);

	(void)state;
	cn_netsum_put16(f + 14 + 6, 0x2000);
	segment_resum(f, 14);
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_FRAGMENT);
	cn_netsum_put16(f + 14 + 6, 0x0010);
	segment_resum(f, 14);
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_FRAGMENT);
	self = segment_self(CN_FAMILY_IPV6, 0);
	n = segment_datagram(&self, false, 100, f);
	f[14 + 6] = CN_NETWIRE_PROTO_FRAG;
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_FRAGMENT);
}

static void classify__options_and_extension__skipped(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, f);

	(void)state;
	f[14] = 0x47; /* eight bytes of options, which were the UDP header */
	segment_resum(f, 14);
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DATAGRAM);
	assert_int_equal(p.l4, 14 + 28);
	self = segment_self(CN_FAMILY_IPV6, 0);
	n = segment_datagram(&self, false, 100, f);
	f[14 + 6] = CN_NETWIRE_PROTO_HOPOPTS;
	f[14 + 40] = CN_NETWIRE_PROTO_ICMP6;
	f[14 + 41] = 1;
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_CONTROL);
	assert_int_equal(p.l4, 14 + 40 + 16);
	f[14 + 41] = 255;
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DROP_ip_header);
}

/** One byte of a good frame is changed: at, to what, and what the frame is then. */
struct change {
	uint32_t at;
	uint8_t to;
	bool resum;
	enum cn_netwire_kind kind;
};

static void changes(uint8_t family, uint16_t vlan, const struct change *c, size_t n_changes)
{
	struct cn_netwire_self self = segment_self(family, vlan);

	for (size_t i = 0; i < n_changes; i++) {
		struct cn_netwire_packet p;
		uint8_t f[SEGMENT_FRAME];
		uint32_t n = segment_datagram(&self, false, 100, f);
		enum cn_netwire_kind k;
		f[c[i].at] = c[i].to;
		if (c[i].resum) {
			segment_resum(f, vlan != 0 ? 18 : 14);
		}
		k = look(&self, f, n, &p);
		if (k == CN_NETWIRE_DATAGRAM) {
			k = cn_netwire_check_udp(&self, &p, f + p.l4);
		}
		if (k != c[i].kind) {
			fail_msg("family %u, byte %u: kind %d, not %d", family, c[i].at, (int)k,
				(int)c[i].kind);
		}
	}
}

static void classify__one_byte_wrong__its_cause(void **state)
{
	static const struct change v4[] = {
		{5, 9, false, CN_NETWIRE_DROP_mac},
		{0, 3, false, CN_NETWIRE_DROP_mac},
		{11, 1, false, CN_NETWIRE_DROP_echo},
		{12, 0x81, false, CN_NETWIRE_DROP_vlan}, /* 8100: a tag where none is expected */
		{13, 0x35, false, CN_NETWIRE_DROP_ethertype},
		{13, 0x06, false, CN_NETWIRE_ARP},
		{14, 0x65, true, CN_NETWIRE_DROP_ip_header},
		{14, 0x44, true, CN_NETWIRE_DROP_ip_header},
		{16, 0x7f, true, CN_NETWIRE_DROP_short},
		{24, 1, false, CN_NETWIRE_DROP_ip_sum},
		{22, 63, false, CN_NETWIRE_DROP_ip_sum},
		{33, 9, true, CN_NETWIRE_DROP_ip_dst},
		{23, 6, true, CN_NETWIRE_DROP_ip_proto},
		{23, 1, true, CN_NETWIRE_CONTROL},
		{36, 0x16, false, CN_NETWIRE_DROP_udp_port},
		{39, 0, false, CN_NETWIRE_DROP_udp_header},
	};
	static const struct change v6[] = {
		{14, 0x40, false, CN_NETWIRE_DROP_ip_header},
		{18, 0x7f, false, CN_NETWIRE_DROP_short},
		{20, 6, false, CN_NETWIRE_DROP_ip_proto},
		{20, 58, false, CN_NETWIRE_CONTROL},
		{53, 9, false, CN_NETWIRE_DROP_ip_dst},
		{57, 0, false, CN_NETWIRE_DROP_udp_port},
		{13, 0x00, false, CN_NETWIRE_DROP_ethertype},
	};
	static const struct change tagged[] = {
		{15, 13, false, CN_NETWIRE_DROP_vlan},
		{12, 0x08, false, CN_NETWIRE_DROP_vlan},
		{17, 0x35, false, CN_NETWIRE_DROP_ethertype},
	};

	(void)state;
	changes(CN_FAMILY_IPV4, 0, v4, CN_ARRAY_LEN(v4));
	changes(CN_FAMILY_IPV6, 0, v6, CN_ARRAY_LEN(v6));
	changes(CN_FAMILY_IPV4, 12, tagged, CN_ARRAY_LEN(tagged));
}

static void classify__cut_anywhere__never_taken(void **state)
{
	(void)state;
	for (unsigned k = CN_FAMILY_IPV4; k <= CN_FAMILY_IPV6; k++) {
		uint8_t family = (uint8_t)k;
		struct cn_netwire_self self = segment_self(family, 0);
		uint8_t f[SEGMENT_FRAME];
		uint32_t n = segment_datagram(&self, false, 100, f);
		for (uint32_t cut = 0; cut < n; cut++) {
			struct cn_netwire_packet p;
			assert_int_equal(look(&self, f, cut, &p), CN_NETWIRE_DROP_short);
		}
	}
}

static void classify__tag_taken_off_by_the_device__datagram(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 12);
	struct cn_netwire_self untagged = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&untagged, false, 100, f);

	(void)state;
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DROP_vlan);
	assert_int_equal(
		cn_netwire_classify(&self, f, n, n, &p, CN_NETWIRE_UNTAGGED), CN_NETWIRE_DATAGRAM);
}

static void classify__sum_known_to_be_good__not_looked_at(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV4, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, f);

	(void)state;
	memset(f + 24, 0, 2);
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DROP_ip_sum);
	assert_int_equal(cn_netwire_classify(&self, f, n, n, &p, CN_NETWIRE_IP_SUM_GOOD),
		CN_NETWIRE_DATAGRAM);
}

static void check_udp__ipv6_without_sum__dropped(void **state)
{
	struct cn_netwire_self self = segment_self(CN_FAMILY_IPV6, 0);
	struct cn_netwire_packet p;
	uint8_t f[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, f);

	(void)state;
	assert_int_equal(look(&self, f, n, &p), CN_NETWIRE_DATAGRAM);
	memset(f + p.l4 + 6, 0, 2);
	assert_int_equal(cn_netwire_check_udp(&self, &p, f + p.l4), CN_NETWIRE_DROP_udp_sum);
}

static void addresses__table__as_the_standards_say(void **state)
{
	static const uint8_t g4[4] = {239, 192, 6, 22};
	static const uint8_t all[4] = {255, 255, 255, 255};
	static const uint8_t a6[16] = {0xfd, 0x77, [13] = 0xaa, [14] = 0xbb, [15] = 0xcc};
	static const uint8_t sol[16] = {
		0xff, 0x02, [11] = 1, [12] = 0xff, [13] = 0xaa, [14] = 0xbb, [15] = 0xcc};
	static const uint8_t ll[16] = {
		0xfe, 0x80, [8] = 0x00, [11] = 0xff, [12] = 0xfe, [15] = 0x01};
	struct cn_netwire_mac m = {{2, 0, 0, 0, 0, 1}};
	uint8_t out[16];

	(void)state;
	assert_int_equal(cn_netwire_addr_len(CN_FAMILY_NONE), 0);
	assert_memory_equal(cn_netwire_group_mac(CN_FAMILY_IPV4, g4).b,
		((uint8_t[6]){0x01, 0x00, 0x5e, 0x40, 6, 22}), 6);
	assert_memory_equal(cn_netwire_group_mac(CN_FAMILY_IPV4, all).b,
		((uint8_t[6]){255, 255, 255, 255, 255, 255}), 6);
	assert_memory_equal(cn_netwire_group_mac(CN_FAMILY_IPV6, sol).b,
		((uint8_t[6]){0x33, 0x33, 0xff, 0xaa, 0xbb, 0xcc}), 6);
	cn_netwire_solicited(a6, out);
	assert_memory_equal(out, sol, 16);
	cn_netwire_link_local(&m, out);
	assert_memory_equal(out, ll, 16);
}

static void netsum__any_length__as_word_by_word(void **state)
{
	uint8_t bytes[1501];
	uint64_t sum = 0;

	(void)state;
	for (uint32_t i = 0; i < sizeof bytes; i++) {
		bytes[i] = (uint8_t)(255 - i * i % 23); /* high, so that the lanes wrap */
	}
	for (uint32_t len = 1; len < sizeof bytes; len++) {
		uint16_t word = 0;

		((uint8_t *)&word)[(len - 1) % 2] = bytes[len];
		sum += word;
		assert_int_equal(
			cn_netsum_fold(cn_netsum_bytes(bytes + 1, len)), cn_netsum_fold(sum));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(classify__every_form__is_read_back),
		cmocka_unit_test(classify__padding_behind_the_packet__left_out),
		cmocka_unit_test(classify__fragment__said_so),
		cmocka_unit_test(classify__options_and_extension__skipped),
		cmocka_unit_test(classify__one_byte_wrong__its_cause),
		cmocka_unit_test(classify__cut_anywhere__never_taken),
		cmocka_unit_test(classify__tag_taken_off_by_the_device__datagram),
		cmocka_unit_test(classify__sum_known_to_be_good__not_looked_at),
		cmocka_unit_test(check_udp__ipv6_without_sum__dropped),
		cmocka_unit_test(netsum__any_length__as_word_by_word),
		cmocka_unit_test(addresses__table__as_the_standards_say),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
