/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A file read anew under a daemon that runs: what it comes to, and what the daemon cannot follow.
 */
#include "controlplane/config/conf_reload.h"
#include "tests/unit/support/fake_host.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define TOTEM "totem {\nversion: 2\ntransport: udpu\n"
#define NODES                                                                 \
	"nodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n" \
	"node {\nring0_addr: 10.1.1.2\nnodeid: 2\n}\n"

static char path[] = "/tmp/coronet-test-XXXXXX";
static struct cn_conf_env host;
static struct cn_conf_tree tree;
static struct cn_conf conf;
static struct cn_conf_diags diags;
static struct cn_conf_reload r;

static void write_file(const char *text)
{
	FILE *f = fopen(path, "we");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

static int setup(void **state)
{
	int fd = mkstemp(path);

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(close(fd), 0);
	cn_fake_host(&host);
	tree = (struct cn_conf_tree){0};
	memset(&diags, 0, sizeof diags);
	write_file(TOTEM "token: 2000\nnetmtu: 1400\n}\n" NODES "}\n");
	assert_int_equal(cn_conf_load(path, &host, &diags, &tree, &conf), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&tree);
	cn_conf_diag_fini(&diags);
	assert_int_equal(remove(path), 0);
	(void)strcpy(path + sizeof path - 7, "XXXXXX");
	return 0;
}

static int reload(const char *text)
{
	struct cn_conf_running run = {.file = path, .tree = &tree, .conf = &conf};

	write_file(text);
	cn_conf_diag_fini(&diags);
	return cn_conf_reload_read(&run, &host, &diags, &r);
}

static void reload__same_file__nothing_differs(void **state)
{
	(void)state;
	assert_int_equal(reload(TOTEM "token: 2000\nnetmtu: 1400\n}\n" NODES "}\n"), 0);
	assert_int_equal(r.changes.n, 0);
	assert_int_equal(r.conf.totem.token_ms, 2000);
	assert_string_equal(r.conf.file, path);
	cn_conf_reload_fini(&r);
}

static void reload__keys_of_both_kinds__restart_ones_keep_their_value(void **state)
{
	(void)state;
	assert_int_equal(reload(TOTEM "token: 4000\nnetmtu: 1300\nidle: spin\n}\n" NODES "}\n"), 0);
	assert_int_equal(r.changes.n, 3);
	assert_int_equal(r.changes.n_restart, 2);
	assert_int_equal(r.conf.totem.token_ms, 4000);
	assert_int_equal(r.conf.totem.netmtu, 1400);
	assert_int_equal(r.conf.totem.idle, conf.totem.idle);
	assert_string_equal(cn_conf_tree_get(&r.written, "totem.netmtu")->value, "1300");
	assert_string_equal(cn_conf_tree_get(&r.tree, "totem.netmtu")->value, "1400");
	cn_conf_reload_fini(&r);
	/* Not written any more: the same. */
	assert_int_equal(reload(TOTEM "}\n" NODES "}\n"), 0);
	assert_int_equal(r.conf.totem.token_ms, 3000);
	assert_int_equal(r.conf.totem.netmtu, 1400);
	cn_conf_reload_fini(&r);
}

static void reload__nodes_come_and_go__in_the_list(void **state)
{
	(void)state;
	assert_int_equal(reload(TOTEM "}\nnodelist {\nnode {\nring0_addr: 10.1.1.3\nnodeid: 3\n}\n"
				      "node {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n}\n"),
		0);
	assert_int_equal(r.conf.n_nodes, 2);
	assert_int_equal(r.conf.nodes[r.conf.local].nodeid, 1);
	cn_conf_reload_fini(&r);
}

#define RDMA(more)                                  \
	"totem {\nversion: 2\ntransport: rdma\n}\n" \
	"nodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n" more "}\n}\n"

static void reload__rdma_link_comes_or_goes__needs_a_restart(void **state)
{
	static const char *const files[] = {RDMA(""), RDMA("ring1_addr: 127.0.1.1\n")};
	static const char *const says[] = {"adding link 1 of node 1", "removing link 1 of node 1"};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		cn_conf_fini(&conf);
		cn_conf_tree_fini(&tree);
		cn_conf_diag_fini(&diags);
		write_file(files[i]);
		assert_int_equal(cn_conf_load(path, &host, &diags, &tree, &conf), 0);
		assert_int_equal(reload(files[i]), 0);
		cn_conf_reload_fini(&r);
		assert_int_equal(reload(files[1 - i]), -EINVAL);
		assert_non_null(strstr(diags.d[diags.n - 1].text, says[i]));
	}
}

static void reload__what_cannot_be__refused_with_file_and_line(void **state)
{
	static const struct {
		const char *text;
		const char *want; /* of what is told */
	} t[] = {
		{TOTEM "token: x\n}\n" NODES "}\n", ":4: "},
		{TOTEM "token: 1\ntoken_coefficient: 0\n}\n" NODES "}\n", "token"},
		{TOTEM "}\nnodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n"
		       "node {\nring0_addr: 10.1.1.9\nnodeid: 2\n}\n}\n",
			":12: node 2 changed its address, which was 10.1.1.2"},
		{TOTEM "}\nnodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 5\n}\n}\n",
			":9: this host is now node 5 but is running as node 1"},
		{TOTEM "}\nnodelist {\nnode {\nring0_addr: 10.1.1.2\nnodeid: 2\n}\n}\n", "host"},
		{"totem {\n", "1"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		bool found = false;
		assert_int_equal(reload(t[i].text), -EINVAL);
		for (size_t k = 0; k < diags.n; k++) {
			found = found || (diags.d[k].error && strstr(diags.d[k].text, t[i].want));
		}
		if (!found) {
			fail_msg("case %zu: %s", i, diags.n == 0 ? "nothing" : diags.d[0].text);
		}
	}
}

static void reload_key__at_run_time__in_effect_or_refused(void **state)
{
	struct cn_conf_running run = {.file = path, .tree = &tree, .conf = &conf};
	static const char *const good[2] = {"totem.token", "5000"};
	static const char *const gone[2] = {"totem.token", NULL};
	static const char *const bad[2] = {"totem.join", "1"};
	static const char *const word[2] = {"logging.debug", "perhaps"};

	(void)state;
	assert_int_equal(cn_conf_reload_key(&run, &host, good, &diags, &r), 0);
	assert_int_equal(r.conf.totem.token_ms, 5000);
	assert_int_equal(r.conf.totem.netmtu, 1400);
	assert_int_equal(r.changes.n, 1);
	cn_conf_reload_fini(&r);
	assert_int_equal(cn_conf_reload_key(&run, &host, gone, &diags, &r), 0);
	assert_int_equal(r.conf.totem.token_ms, 3000);
	cn_conf_reload_fini(&r);
	assert_int_equal(cn_conf_reload_key(&run, &host, bad, &diags, &r), -EINVAL);
	cn_conf_diag_fini(&diags);
	assert_int_equal(cn_conf_reload_key(&run, &host, word, &diags, &r), -EINVAL);
}

static void reload__address_is_gone__still_the_same_node(void **state)
{
	struct cn_conf_running run = {.file = path, .tree = &tree, .conf = &conf};
	static const char *const key[2] = {"logging.debug", "on"};

	(void)state;
	host.nodename = "other";
	host.n_addrs = 0;
	assert_int_equal(cn_conf_reload_key(&run, &host, key, &diags, &r), 0);
	assert_int_equal(r.conf.nodes[r.conf.local].nodeid, 1);
	cn_conf_reload_fini(&r);
	assert_int_equal(reload(TOTEM "token: 4000\n}\n" NODES "}\n"), 0);
	assert_int_equal(r.conf.nodes[r.conf.local].nodeid, 1);
	assert_int_equal(r.conf.totem.token_ms, 4000);
	cn_conf_reload_fini(&r);
	/* A file without it. */
	assert_int_equal(
		reload(TOTEM "}\nnodelist {\nnode {\nring0_addr: 10.1.1.2\nnodeid: 2\n}\n}\n"),
		-EINVAL);
	assert_non_null(strstr(diags.d[0].text, "no node of the nodelist is this host"));
}

static void reload_key__address_is_elsewhere__still_the_same_node(void **state)
{
	struct cn_conf_running run = {.file = path, .tree = &tree, .conf = &conf};
	static const char *const key[2] = {"logging.debug", "on"};
	union cn_conf_sockaddr other = conf.nodes[1].ring[0].sa;

	(void)state;
	host.nodename = "other";
	host.addrs = &other;
	host.n_addrs = 1;
	assert_int_equal(cn_conf_reload_key(&run, &host, key, &diags, &r), 0);
	assert_int_equal(r.conf.nodes[r.conf.local].nodeid, 1);
	cn_conf_reload_fini(&r);
}

static void reload__no_file__refused(void **state)
{
	struct cn_conf_running run = {.file = "/nowhere/at/all", .tree = &tree, .conf = &conf};

	(void)state;
	assert_true(cn_conf_reload_read(&run, &host, &diags, &r) < 0);
}

/** Makes a file the one that the daemon runs with. */
static void restart_with(const char *text)
{
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&tree);
	tree = (struct cn_conf_tree){0};
	write_file(text);
	assert_int_equal(cn_conf_load(path, &host, &diags, &tree, &conf), 0);
}

#define KNET(interfaces, addresses)              \
	"totem {\nversion: 2\n" interfaces "}\n" \
	"nodelist {\nnode {\nname: vm\nnodeid: 1\n" addresses "}\n}\n"
#define PORT(link, port) "interface {\nlinknumber: " #link "\nmcastport: " #port "\n}\n"
#define RING(link)       "ring" #link "_addr: 127.0.0.1\n"

static void reload__link_comes_and_goes__with_its_port(void **state)
{
	(void)state;
	restart_with(KNET(PORT(0, 7000), RING(0)));
	assert_int_equal(reload(KNET(PORT(0, 7100) PORT(1, 7001), RING(0) RING(1))), 0);
	assert_int_equal(r.conf.link[0].port, 7000);
	assert_int_equal(r.conf.link[1].port, 7001);
	assert_int_equal(r.changes.n_restart, 1);
	cn_conf_reload_fini(&r);

	restart_with(KNET(PORT(0, 7000) PORT(1, 7001), RING(0) RING(1)));
	assert_int_equal(reload(KNET(PORT(1, 7001), RING(1))), 0);
	assert_false(r.conf.link[0].configured);
	assert_int_equal(cn_conf_first_link(&r.conf), 1);
	assert_int_equal(r.changes.n_restart, 0);
	cn_conf_reload_fini(&r);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(reload__same_file__nothing_differs),
		CASE(reload__keys_of_both_kinds__restart_ones_keep_their_value),
		CASE(reload__nodes_come_and_go__in_the_list),
		CASE(reload__link_comes_and_goes__with_its_port),
		CASE(reload__rdma_link_comes_or_goes__needs_a_restart),
		CASE(reload__what_cannot_be__refused_with_file_and_line),
		CASE(reload__address_is_gone__still_the_same_node),
		CASE(reload_key__address_is_elsewhere__still_the_same_node),
		CASE(reload__no_file__refused),
		CASE(reload_key__at_run_time__in_effect_or_refused),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
