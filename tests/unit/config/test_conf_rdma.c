/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rdma section: what becomes of it, what is refused and which line is blamed, and which group
 * its multicasts go to.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_rdma.h"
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

/* With the name five lines, or four; then the node list, ten; values of rdma are on line 17. */
#define TOTEM    "totem {\nversion: 2\ncluster_name: held\ntransport: rdma\n}\n"
#define NAMELESS "totem {\nversion: 2\ntransport: rdma\n}\n"
#define NODES                                                                          \
	"nodelist {\nnode {\nring0_addr: 10.1.1.1\nnodeid: 1\n}\nnode {\nring0_addr: " \
	"10.1.1.9\nnodeid: 2\n}\n}\n"
#define RDMA(items) TOTEM NODES "rdma {\n" items "}\n"
/* The addresses of node 2 begin on line 16. */
#define TWO_LINKS(of_2)                                                                     \
	TOTEM "nodelist {\nnode {\nring0_addr: 10.1.1.1\nring1_addr: 10.1.2.1\nnodeid: 1\n" \
	      "name: a\n}\nnode {\nnodeid: 2\nname: b\n" of_2 "}\n}\n"
#define RING_0 "ring0_addr: 10.1.1.9\n"
#define RING_1 "ring1_addr: 10.1.2.9\n"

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

static void rdma__left_out__defaults(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(TOTEM NODES, &d, &c), 0);
	assert_int_equal(d.n, 0);
	assert_int_equal(c.totem.transport, CN_CONF_RDMA);
	assert_int_equal(c.rdma.data, CN_CONF_DATA_AUTO);
	assert_null(c.rdma.device);
	assert_int_equal(c.rdma.port, 0);
	assert_int_equal(c.rdma.gid_index, -1);
	assert_int_equal(c.rdma.pkey, -1);
	assert_int_equal(c.rdma.service_level, 0);
	assert_int_equal(c.rdma.traffic_class, 0);
	assert_int_equal(c.rdma.ack_timeout, 14);
	assert_int_equal(c.rdma.retry_count, 5);
	/* The group of the cluster's name, as the other transports have it. */
	assert_int_equal(ntohl(c.link[0].mcast.in.sin_addr.s_addr), 0xefc00616u);
	cn_conf_fini(&c);
}

static void rdma__all_written__values(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(
		apply(RDMA("data: multicast\ndevice: rxe0\nport: 2\ngid_index: 3\npkey: 32769\n"
			   "control_dscp: cs6\ncontrol_service_level: 6\n"
			   "service_level: 4\ntraffic_class: 104\nack_timeout: 12\n"
			   "retry_count: 2\n"),
			&d, &c),
		0);
	assert_int_equal(d.n, 0);
	assert_int_equal(c.rdma.data, CN_CONF_DATA_MULTICAST);
	assert_string_equal(c.rdma.device, "rxe0");
	assert_int_equal(c.rdma.port, 2);
	assert_int_equal(c.rdma.gid_index, 3);
	assert_int_equal(c.rdma.pkey, 32769);
	assert_int_equal(c.rdma.service_level, 4);
	assert_int_equal(c.rdma.traffic_class, 104);
	assert_int_equal(c.rdma.control_dscp, 48);
	assert_int_equal(c.rdma.control_service_level, 6);
	assert_int_equal(c.rdma.ack_timeout, 12);
	assert_int_equal(c.rdma.retry_count, 2);
	cn_conf_fini(&c);
}

static void rdma__no_name__group_only_if_it_must(void **state)
{
	struct cn_conf_diags d = {0};
	struct cn_conf c;

	(void)state;
	assert_int_equal(apply(NAMELESS NODES, &d, &c), 0); /* auto: connections serve */
	assert_int_equal(d.n_errors, 0);
	assert_int_equal(c.link[0].mcast.sa.sa_family, AF_UNSPEC);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
	assert_int_equal(apply(NAMELESS NODES "rdma {\ndata: rc\n}\n", &d, &c), 0);
	assert_int_equal(d.n_errors, 0);
	assert_int_equal(c.link[0].mcast.sa.sa_family, AF_UNSPEC);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
	/* Membership packets use it whatever the data do. */
	assert_int_equal(apply(RDMA("data: rc\n"), &d, &c), 0);
	assert_int_equal(c.link[0].mcast.sa.sa_family, AF_INET);
	cn_conf_fini(&c);
	cn_conf_diag_fini(&d);
}

static void rdma__wrong__line_and_remedy(void **state)
{
	static const struct {
		const char *text;
		uint32_t line;
		const char *says;
	} cases[] = {
		{RDMA("data: unicast\n"), 17, "auto, multicast or rc"},
		{RDMA("port: 255\n"), 17, "254"},
		{RDMA("gid_index: -2\n"), 17, "-1"},
		{RDMA("pkey: 65536\n"), 17, "65535"},
		{RDMA("service_level: 16\n"), 17, "15"},
		{RDMA("traffic_class: 256\n"), 17, "255"},
		{RDMA("ack_timeout: 7\n"), 17, "8"},
		{RDMA("ack_timeout: 23\n"), 17, "22"},
		{RDMA("retry_count: 0\n"), 17, "1"},
		{RDMA("retry_count: 7\n"), 17, "6"},
		{TWO_LINKS(RING_0), 16, "node 2 has no address on link 1"},
		{TWO_LINKS(RING_1), 16, "node 2 has no address on link 0"},
		{TWO_LINKS(RING_0 "ring1_addr: 10.1.1.9\n"), 17, "node 2 has the same address"},
		{TWO_LINKS(RING_0 RING_1 "ring2_addr: 10.1.3.9\n"), 18,
			"node 2 has an address on link 2"},
		{TWO_LINKS(RING_0 RING_1) "totem {\nlink_mode: active\n}\n", 21, "must be passive"},
		{TWO_LINKS(RING_0 RING_1) "totem {\ninterface {\nlinknumber: 1\n"
					  "mcastaddr: 239.192.6.22\n}\n}\n",
			23, "same multicast group"},
		{NAMELESS NODES "rdma {\ndata: multicast\n}\n", 3, "totem.cluster_name"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		struct cn_conf_diags d = {0};
		struct cn_conf c;
		bool found = false;
		assert_true(apply(cases[i].text, &d, &c) < 0);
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rdma__left_out__defaults),
		cmocka_unit_test(rdma__all_written__values),
		cmocka_unit_test(rdma__no_name__group_only_if_it_must),
		cmocka_unit_test(rdma__wrong__line_and_remedy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
