/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The dpdk section: what its ports become, and which line is blamed for what is wrong with them.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/apply/conf_dpdk.h"
#include "controlplane/config/schema/schema.h"
#include "tests/unit/support/fake_host.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* Five lines; then the node list, nine lines; a port's own lines begin at 17. */
#define TOTEM "totem {\nversion: 2\ncluster_name: held\ntransport: dpdk\n}\n"
#define NODES                                                                           \
	"nodelist {\nnode {\nring0_addr: 10.77.0.1\nnodeid: 1\n}\nnode {\nring0_addr: " \
	"10.77.0.2\nnodeid: 2\n}\n}\n"
#define DPDK(items) TOTEM NODES "dpdk {\n" items "}\n"
#define PORT(items) DPDK("port {\n" items "}\n")
#define DEVICE      "device: net_af_packet0,iface=eth0\n"
#define ADDRESS     "address: 10.77.0.2/24\n"
#define DEVICE2     "device: net_af_packet1,iface=eth1\n"
#define ANY_PORT    "port {\n" DEVICE ADDRESS "}\n"
/* Two links; link_mode is line 5. */
#define TWO(mode)                                                                                \
	"totem {\nversion: 2\ncluster_name: held\ntransport: dpdk\nlink_mode: " mode             \
	"\n}\nnodelist {\nnode {\nring0_addr: 10.77.0.1\nring1_addr: 10.77.1.1\nnodeid: 1\n"     \
	"name: a\n}\nnode {\nring0_addr: 10.77.0.2\nring1_addr: 10.77.1.2\nnodeid: 2\nname: b\n" \
	"}\n}\ndpdk {\nform: udp\nport {\n" DEVICE ADDRESS "}\nport {\nlinknumber: 1\n" DEVICE2  \
	"address: 10.77.1.2/24\n}\n}\n"

static int apply(const char *text, struct cn_conf_diags *d, struct cn_conf *c)
{
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	int rc;

	cn_fake_host(&e);
	rc = cn_conf_parse_text(&t, d, "test.conf", text, strlen(text), CN_CONF_ALL);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	memset(c, 0, sizeof *c);
	if (rc == 0) {
		cn_schema_check(&t, d);
		rc = d->n_errors == 0 ? cn_conf_apply(&t, &e, d, c) : -1;
	}
	cn_conf_tree_fini(&t);
	return rc;
}

static void dpdk__wrong__line_and_remedy(void **state)
{
	static const struct {
		const char *text;
		uint32_t line;
		const char *says;
	} cases[] = {
		{TOTEM NODES, 0, "no node of the nodelist is this host"},
		{PORT(ADDRESS), 18, "has no device"},
		{PORT(DEVICE "address: 10.77.0.300/24\n"), 19, "10.77.0.1/24"},
		{PORT(DEVICE "address: 10.77.0.2/33\n"), 19, "10.77.0.1/24"},
		{PORT(DEVICE "address: 10.77.0.2/\n"), 19, "10.77.0.1/24"},
		{PORT(DEVICE ADDRESS "gateway: router\n"), 20, "gateway is \"router\""},
		{PORT(DEVICE ADDRESS "gateway: fd77::1\n"), 20, "both must be IPv4"},
		{PORT(DEVICE ADDRESS "vlan: 4095\n"), 20, "4094"},
		{DPDK("eal_args: -n 4 -l 1\n" ANY_PORT), 17, "eal_args: -l (--lcores) is refused"},
		{DPDK("eal_args: --socket-mem 8,8\n" ANY_PORT), 17, "adds up to 16 MiB"},
		{DPDK("hugepages: no\neal_args: --legacy-mem\n" ANY_PORT), 18, "needs hugepages"},
		{PORT(DEVICE ADDRESS "mtu: 500\n"), 20, "1280"},
		{PORT(DEVICE ADDRESS "queues: 3\n"), 20, "2"},
		{PORT(DEVICE ADDRESS "idle: sleep\n"), 20, "spin, yield or block"},
		{PORT(DEVICE ADDRESS "linknumber: 1\n"), 18, "port 1"},
		{PORT(DEVICE ADDRESS "}\nport {\nlinknumber: 1\n" DEVICE2), 23, "ring1_addr"},
		{PORT(DEVICE ADDRESS "linknumber: 2\n"), 18, "port 2"},
		{TWO("rr"), 5, "passive and active"},
		{DPDK("link_switch: 0\nport {\n" DEVICE ADDRESS "}\n"), 17, "10000"},
		{DPDK("form: tcp\nport {\n" DEVICE ADDRESS "}\n"), 17, "udpu, udp or knet"},
		{DPDK("memory: 1\nport {\n" DEVICE ADDRESS "}\n"), 17, "32"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		struct cn_conf_diags d = {0};
		struct cn_conf c;
		assert_true(apply(cases[i].text, &d, &c) < 0);
		assert_true(d.n != 0);
		bool found = false;
		for (size_t k = 0; k < d.n; k++) {
			found = found || (d.d[k].error && d.d[k].line == cases[i].line &&
						 strstr(d.d[k].text, cases[i].says) != NULL);
		}
		if (!found) {
			fail_msg("case %zu: %u: %s", i, d.d[0].line, d.d[0].text);
		}
		cn_conf_diag_fini(&d);
	}
}

static void dpdk__port__values_and_local_node(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;
	union cn_conf_sockaddr other = {.in = {.sin_family = AF_INET}};

	(void)state;
	assert_int_equal(apply(PORT(DEVICE ADDRESS "gateway: 10.77.0.254\nvlan: 12\nmtu: 9000\n"
						   "poll_core: 1\nidle: spin\n"),
				 &d, &c),
		0);
	assert_int_equal(d.n, 0);
	/* No interface of the kernel has that address: the port's tells which node this is. */
	assert_int_equal(c.nodes[c.local].nodeid, 2);
	assert_true(cn_conf_dpdk_is_local(&c, &c.nodes[c.local].ring[0].sa));
	assert_false(cn_conf_dpdk_is_local(&c, &other));
	assert_int_equal(c.totem.transport, CN_CONF_DPDK);
	assert_int_equal(c.dpdk.form, CN_CONF_FORM_UDPU);
	assert_int_equal(c.dpdk.memory_mib, 256);
	assert_int_equal(c.dpdk.fallback, CN_CONF_FALLBACK_NONE);
	assert_string_equal(c.dpdk.port[0].device, "net_af_packet0,iface=eth0");
	assert_int_equal(c.dpdk.port[0].device_line, 18);
	assert_int_equal(c.dpdk.hugepages_line, 0);
	assert_int_equal(c.dpdk.port[0].prefix_len, 24);
	assert_int_equal(ntohs(c.dpdk.port[0].addr.in.sin_port), 5405);
	assert_int_equal(c.dpdk.port[0].gw.sa.sa_family, AF_INET);
	assert_int_equal(c.dpdk.port[0].vlan, 12);
	assert_int_equal(c.dpdk.port[0].mtu, 9000);
	assert_int_equal(c.dpdk.port[0].queues, 1);
	assert_int_equal(c.dpdk.port[0].poll_core, 1);
	assert_int_equal(c.dpdk.port[0].idle, CN_CONF_SPIN);
	cn_conf_fini(&c);
}

static void dpdk__two_ports__each_with_its_link(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(TWO("active"), &d, &c), 0);
	assert_int_equal(d.n, 0);
	assert_int_equal(c.totem.link_mode, CN_CONF_ACTIVE);
	assert_int_equal(c.dpdk.link_switch_ms, 10);
	assert_string_equal(c.dpdk.port[1].device, "net_af_packet1,iface=eth1");
	assert_int_equal(ntohs(c.dpdk.port[1].addr.in.sin_port), 5406);
	assert_int_equal(ntohl(c.dpdk.port[1].addr.in.sin_addr.s_addr), 0x0a4d0102);
	assert_int_equal(c.dpdk.port[1].poll_core, -1);
	/* Each link has a group of its own. */
	assert_int_equal(ntohl(c.link[0].mcast.in.sin_addr.s_addr), 0xefc00616u);
	assert_int_equal(ntohl(c.link[1].mcast.in.sin_addr.s_addr), 0xefc00617u);
	assert_int_equal(ntohs(c.link[1].mcast.in.sin_port), 5406);
	cn_conf_fini(&c);
}

static void dpdk__left_out__totem_and_a_warning(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(
		apply(DPDK("form: udp\nport {\n" DEVICE "address: 10.77.0.2\n}\n"), &d, &c), 0);
	assert_int_equal(d.n, 1);
	assert_non_null(strstr(d.d[0].text, "/24"));
	assert_int_equal(c.dpdk.port[0].prefix_len, 24);
	assert_int_equal(c.dpdk.port[0].idle, c.totem.idle);
	assert_int_equal(c.dpdk.port[0].poll_core, -1);
	assert_int_equal(c.dpdk.port[0].mtu, 1500);
	/* The group of the cluster's name, as the kernel's transport has it. */
	assert_int_equal(ntohl(c.link[0].mcast.in.sin_addr.s_addr), 0xefc00616u);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
}

static void dpdk__control_class__optional_and_priority_needs_a_vlan(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(PORT(DEVICE ADDRESS), &d, &c), 0);
	assert_int_equal(c.dpdk.control_dscp, -1);
	cn_conf_fini(&c);
	assert_int_equal(apply(DPDK("control_dscp: cs6\nport {\n" DEVICE ADDRESS
				    "vlan: 12\ncontrol_priority: 5\n}\n"),
				 &d, &c),
		0);
	assert_int_equal(c.dpdk.control_dscp, 48);
	assert_int_equal(c.dpdk.port[0].control_priority, 5);
	cn_conf_fini(&c);
	assert_int_not_equal(apply(PORT(DEVICE ADDRESS "control_priority: 5\n"), &d, &c), 0);
	assert_int_equal(d.n_errors, 1);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
}

static void dpdk__link_keys__read_and_autoneg_needs_a_speed(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(PORT(DEVICE ADDRESS), &d, &c), 0);
	assert_int_equal(c.dpdk.port[0].speed_mbps, 0);
	assert_true(c.dpdk.port[0].autoneg);
	assert_int_equal(c.dpdk.port[0].fec, CN_CONF_FEC_KEEP);
	cn_conf_fini(&c);
	assert_int_equal(apply(PORT(DEVICE ADDRESS
				       "speed: 25000\nautoneg: no\nfec: rs\npause_frames: off\n"),
				 &d, &c),
		0);
	assert_int_equal(c.dpdk.port[0].speed_mbps, 25000);
	assert_false(c.dpdk.port[0].autoneg);
	assert_int_equal(c.dpdk.port[0].pause_frames, CN_CONF_PAUSE_OFF);
	assert_int_equal(c.dpdk.port[0].fec, CN_CONF_FEC_RS);
	cn_conf_fini(&c);
	assert_int_not_equal(apply(PORT(DEVICE ADDRESS "autoneg: no\n"), &d, &c), 0);
	assert_int_equal(d.n_errors, 1);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
}

static void dpdk__form_knet__settings_for_the_token_are_off_with_a_warning(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(DPDK("form: knet\ncontrol_dscp: cs6\nport {\n" DEVICE ADDRESS
				    "vlan: 12\ncontrol_priority: 5\nqueues: 2\n}\n"),
				 &d, &c),
		0);
	assert_int_equal(d.n, 3);
	assert_non_null(strstr(d.d[0].text, "control_dscp has no effect with form knet"));
	assert_int_equal(c.dpdk.control_dscp, -1);
	assert_int_equal(c.dpdk.port[0].control_priority, 0);
	assert_int_equal(c.dpdk.port[0].queues, 1);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dpdk__wrong__line_and_remedy),
		cmocka_unit_test(dpdk__control_class__optional_and_priority_needs_a_vlan),
		cmocka_unit_test(dpdk__form_knet__settings_for_the_token_are_off_with_a_warning),
		cmocka_unit_test(dpdk__link_keys__read_and_autoneg_needs_a_speed),
		cmocka_unit_test(dpdk__two_ports__each_with_its_link),
		cmocka_unit_test(dpdk__port__values_and_local_node),
		cmocka_unit_test(dpdk__left_out__totem_and_a_warning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
