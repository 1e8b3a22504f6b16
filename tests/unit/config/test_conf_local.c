/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which node this host is: the order of the rules, and the node id that comes before all of them.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

struct local_case {
	const char *rule;
	const char *nodename;
	uint32_t nodeid;      /* given with -n */
	const char *nodes[3]; /* "name address" of nodes 1 to 3; "-" for no name */
	uint32_t expect;      /* id of the local node; 0: none */
};

static const struct local_case cases[] = {
	{"name", "vm", 0, {"- 127.0.0.1", "vm 10.9.9.9"}, 2},
	{"ring0_addr as name", "alpha", 0, {"- 10.9.9.1", "- alpha"}, 2},
	{"full name before cut", "a.b.c", 0, {"a.b 10.9.9.1", "a.b.c 10.9.9.2"}, 2},
	{"cut at the last dot", "a.b.c", 0, {"a 10.9.9.1", "a.b 10.9.9.2"}, 2},
	{"cut again", "a.b.c", 0, {"x 10.9.9.1", "a 10.9.9.2"}, 2},
	{"candidates cut", "a.b.c", 0, {"x 10.9.9.1", "a.other.net 10.9.9.2"}, 2},
	{"cut host before cut candidate", "a.b", 0, {"a.x 10.9.9.1", "a 10.9.9.2"}, 2},
	{"case counts", "VM", 0, {"vm 10.9.9.1", "- 127.0.0.1"}, 2},
	{"numeric interface address", "h", 0, {"- 10.9.9.1", "- 127.0.0.1"}, 2},
	{"first interface first", "h", 0, {"- 10.1.1.9", "- 127.0.0.1"}, 2},
	{"reverse name", "h", 0, {"x 10.9.9.1", "gamma.example.org 10.9.9.2"}, 2},
	{"reverse name cut", "h", 0, {"x 10.9.9.1", "gamma 10.9.9.2"}, 2},
	{"reverse name cut is not compared with cut candidates", "h", 0,
		{"x 10.9.9.1", "gamma.other.net 10.9.9.2"}, 0},
	{"name that resolves to an own address", "h", 0, {"x 10.9.9.1", "mine 10.9.9.2"}, 2},
	{"address that resolves to an own one", "h", 0, {"x 10.9.9.1", "- mine"}, 2},
	{"nobody", "h", 0, {"x 10.9.9.1", "y 10.9.9.2"}, 0},
	{"loopback addresses of one host", "h", 0, {"- 127.0.0.1", "- 127.0.0.2", "- 127.0.0.3"},
		1},
	{"node id before all rules", "vm", 3, {"vm 127.0.0.1", "- 127.0.0.2", "- 127.0.0.3"}, 3},
	{"unknown node id", "vm", 4, {"vm 127.0.0.1", "- 127.0.0.2", "- 127.0.0.3"}, 0},
};

static void run_case(const struct local_case *c)
{
	char text[1024] = "totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\n";
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf conf;

	for (unsigned i = 0; i < 3 && c->nodes[i] != NULL; i++) {
		size_t at = strlen(text);
		const char *addr = strchr(c->nodes[i], ' ') + 1;
		int name_len = (int)(addr - c->nodes[i]) - 1;
		bool named = c->nodes[i][0] != '-';
		(void)snprintf(text + at, sizeof text - at,
			"node {\nnodeid: %u\nring0_addr: %s\n%s%.*s\n}\n", i + 1, addr,
			named ? "name: " : "", named ? name_len : 0, c->nodes[i]);
	}
	strcat(text, "}\n");
	cn_fake_host(&e);
	e.nodename = c->nodename;
	e.nodeid = c->nodeid;
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	int err = cn_conf_apply(&t, &e, &d, &conf);
	uint32_t found = err == 0 ? conf.nodes[conf.local].nodeid : 0;
	if (found != c->expect) {
		fail_msg("%s: node %u, expected %u", c->rule, found, c->expect);
	}
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_local_find__rule__first_hit_wins(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		run_case(&cases[i]);
	}
}

static void cn_conf_local_find__only_the_second_rdma_address__found(void **state)
{
	static const char text[] =
		"totem {\nversion: 2\ncluster_name: c\ntransport: rdma\n}\nnodelist {\n"
		"node {\nname: x\nnodeid: 1\nring0_addr: 10.9.9.1\nring1_addr: 10.1.1.8\n}\n"
		"node {\nname: y\nnodeid: 2\nring0_addr: 10.9.9.2\nring1_addr: 10.1.1.9\n}\n}\n";
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf conf;

	(void)state;
	cn_fake_host(&e);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(cn_conf_apply(&t, &e, &d, &conf), 0);
	assert_int_equal(conf.nodes[conf.local].nodeid, 2);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

/* Twelve nodes of one name: sections are looked at as 0, 1, 10, 11, 2 ... */
static void cn_conf_local_find__equal_names__byte_order_of_the_numbers(void **state)
{
	char text[2048] = "totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\n";
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf conf;

	(void)state;
	for (unsigned i = 0; i < 12; i++) {
		size_t at = strlen(text);
		(void)snprintf(text + at, sizeof text - at,
			"node {\nname: %s\nnodeid: %u\nring0_addr: 127.0.1.%u\n}\n",
			i < 2 ? "x" : "vm", i + 1, i + 1);
	}
	strcat(text, "}\n");
	cn_fake_host(&e);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(cn_conf_apply(&t, &e, &d, &conf), 0);
	assert_int_equal(conf.local, 10);
	assert_int_equal(conf.nodes[conf.local].pos, 10);
	assert_int_equal(conf.nodes[2].nodeid, 3);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_env_nodeid__text__only_positive_numbers(void **state)
{
	static const char *const bad[] = {"", "0", "-1", "+1", " 1", "1 ", "x", "4294967296"};
	uint32_t id = 7;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(bad); i++) {
		assert_true(cn_conf_env_nodeid(bad[i], &id) < 0);
		assert_int_equal(id, 7);
	}
	assert_int_equal(cn_conf_env_nodeid("4294967295", &id), 0);
	assert_int_equal(id, UINT32_MAX);
}

/* What any machine has: a name, and a loopback address that resolves to itself. */
static void cn_conf_env_system__this_host__described(void **state)
{
	struct cn_conf_env e;
	struct cn_conf_diags d = {0};
	union cn_conf_sockaddr a;
	uint32_t id = 1;

	(void)state;
	assert_int_equal(setenv("CORONET_NODEID", "12", 1), 0);
	assert_int_equal(cn_conf_env_system(&e, &d), 0);
	assert_int_equal(e.nodeid, 12);
	assert_true(e.nodename[0] != '\0');
	assert_int_equal(e.resolve(&e, "127.0.0.1", CN_CONF_IPV6_4, &a), 0);
	assert_int_equal(a.sa.sa_family, AF_INET);
	assert_true(e.resolve(&e, "127.0.0.1", CN_CONF_IPV6, &a) < 0);
	assert_true(e.resolve(&e, "", CN_CONF_IPV4, &a) < 0);
	/* Its interface may come later. */
	assert_int_equal(e.resolve(&e, "fe80::7%none0", CN_CONF_IPV6_4, &a), 0);
	assert_int_equal(a.in6.sin6_addr.s6_addr[15], 7);
	assert_true(e.resolve(&e, "fe80::7%none0", CN_CONF_IPV4, &a) < 0);
	assert_true(e.resolve(&e, "fd00::7%none0", CN_CONF_IPV6, &a) < 0);
	assert_int_equal(e.user(&e, "root", &id), 0);
	assert_int_equal(id, 0);
	assert_true(e.group(&e, "no such group", &id) < 0);
	cn_conf_env_fini(&e);
	assert_int_equal(setenv("CORONET_NODEID", "twelve", 1), 0);
	assert_true(cn_conf_env_system(&e, &d) < 0);
	assert_int_equal(d.n_errors, 1);
	assert_int_equal(unsetenv("CORONET_NODEID"), 0);
	cn_conf_env_fini(&e);
	cn_conf_env_fini(NULL);
	cn_conf_diag_fini(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_local_find__rule__first_hit_wins),
		cmocka_unit_test(cn_conf_local_find__only_the_second_rdma_address__found),
		cmocka_unit_test(cn_conf_local_find__equal_names__byte_order_of_the_numbers),
		cmocka_unit_test(cn_conf_env_nodeid__text__only_positive_numbers),
		cmocka_unit_test(cn_conf_env_system__this_host__described),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
