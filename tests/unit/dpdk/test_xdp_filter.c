/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program in this kernel, on packets of which a driver has put only some in the linear
 * part. It needs root and Linux 6.18, and is skipped otherwise.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/xdp/permission.h"
#include "dataplane/transport/dpdk/xdp/program.h"

#include <bpf/bpf.h>
#include <linux/if_ether.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#define PORT    5405u
#define VLAN    12u
#define SKIPPED 77

static struct cn_xdp_program program;

struct packet {
	uint8_t bytes[4200];
	uint32_t len;
};

static void put16(uint8_t *at, uint32_t value)
{
	at[0] = (uint8_t)(value >> 8);
	at[1] = (uint8_t)value;
}

/** A datagram to the address of all zeros, which an empty rule has. */
static struct packet datagram(const struct cn_xdp_rule *rule, uint32_t port, uint32_t data_len)
{
	struct packet p = {0};
	uint8_t *ip = p.bytes + ETH_HLEN + (rule->vlan != 0 ? 4 : 0);
	uint8_t *udp = ip + (rule->is_ipv6 ? 40 : 20);

	put16(p.bytes + 12, ETH_P_8021Q);
	put16(p.bytes + 14, rule->vlan);
	put16(ip - 2, rule->is_ipv6 ? ETH_P_IPV6 : ETH_P_IP);
	ip[0] = rule->is_ipv6 ? 0x60 : 0x45;
	put16(ip + (rule->is_ipv6 ? 4 : 2), (rule->is_ipv6 ? 8 : 28) + data_len);
	ip[rule->is_ipv6 ? 6 : 9] = IPPROTO_UDP;
	put16(udp + 2, port);
	p.len = (uint32_t)(udp - p.bytes) + 8 + data_len;
	return p;
}

/** @return how often the program has taken the packet for the ring's; -1: it has not run */
static int matches(const struct packet *p, uint32_t linear_len)
{
	const struct xdp_md context = {.data_end = linear_len};
	const uint32_t before = program.shared->n_matched[0];
	LIBBPF_OPTS(bpf_test_run_opts, run, .data_in = p->bytes, .data_size_in = p->len,
		.ctx_in = &context, .ctx_size_in = sizeof context);

	return bpf_prog_test_run_opts(program.fd, &run) == 0
		       ? (int)(program.shared->n_matched[0] - before)
		       : -1;
}

static struct cn_xdp_rule *set_rule(bool is_ipv6, uint32_t vlan)
{
	program.shared->rule = (struct cn_xdp_rule){.local.port = htons(PORT),
		.group.port = htons(PORT),
		.is_ipv6 = is_ipv6,
		.vlan = vlan,
		.max_len = 9000,
		.takes_fragments = true};
	return &program.shared->rule;
}

static void filter__any_linear_part__takes_only_the_ring(void **state)
{
	static const uint32_t data_lens[] = {0, 1, 64, 4000};

	(void)state;
	for (uint32_t i = 0; i < 4 * CN_ARRAY_LEN(data_lens); i++) {
		const struct cn_xdp_rule *rule = set_rule(i & 1, i & 2 ? VLAN : 0);
		const struct packet ours = datagram(rule, PORT, data_lens[i / 4]);
		const struct packet other = datagram(rule, PORT + 1, data_lens[i / 4]);

		for (uint32_t linear = ETH_HLEN; linear <= CN_MIN(ours.len, 80u); linear++) {
			assert_int_equal(matches(&ours, linear), 1);
			assert_int_equal(matches(&other, linear), 0);
		}
	}
}

static void filter__cut_within_the_headers__passes(void **state)
{
	struct packet p = datagram(set_rule(true, VLAN), PORT, 0);

	(void)state;
	while (--p.len >= ETH_HLEN) {
		assert_int_equal(matches(&p, ETH_HLEN), 0);
	}
}

static void filter__sockets_that_take_no_fragments__leaves_them_to_the_kernel(void **state)
{
	struct cn_xdp_rule *rule = set_rule(false, 0);
	const struct packet p = datagram(rule, PORT, 8);

	(void)state;
	rule->takes_fragments = false;
	assert_int_equal(matches(&p, ETH_HLEN), 0);
	assert_int_equal(matches(&p, p.len), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(filter__any_linear_part__takes_only_the_ring),
		cmocka_unit_test(filter__cut_within_the_headers__passes),
		cmocka_unit_test(filter__sockets_that_take_no_fragments__leaves_them_to_the_kernel),
	};
	const struct packet any = {.len = 100};
	char why[256];
	int rc = SKIPPED;

	if (cn_xdp_permission_probe() != 0) {
		puts("loading an XDP program needs root");
	} else if (cn_xdp_program_load(&program, why, sizeof why) != 0) {
		puts(why);
		rc = 1;
	} else if (matches(&any, ETH_HLEN) < 0) {
		puts("this kernel runs no test with a short linear part");
	} else {
		rc = cmocka_run_group_tests(tests, NULL, NULL);
	}
	cn_xdp_program_close(&program);
	return rc;
}
