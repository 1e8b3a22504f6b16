/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keys from a configuration, and from another one after it: what is set, deleted, left as it is,
 * and told to trackers.
 */
#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/config/apply/conf_apply.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define NODE "nodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n"

static const char first[] =
	"totem {\nversion: 2\ntransport: udpu\ntoken: 2000\nnetmtu: 1400\n}\n" NODE
	"}\nuidgid {\nuid: 77\n}\nlogging {\ndebug: on\n}\nresources {\nwatchdog_timeout: 9\n}\n";
static const char second[] =
	"totem {\nversion: 2\ntransport: udpu\ntoken: 4000\nnetmtu: 1300\n}\n"
	"nodelist {\nnode {\nname: b\nring0_addr: 10.1.1.3\nnodeid: 2\n}\n"
	"node {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n}\nuidgid {\nuid: 78\n}\n";

/** Neither node has an id. */
static const char made[] = "totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\n}\n"
			   "node {\nname: vm\nring0_addr: 127.0.0.1\n}\n"
			   "node {\nring0_addr: 10.1.1.3\nnodeid: 0\n}\n}\n";

static struct cn_cmap_store *store;
static struct cn_map *m;
static char told[4096];

static void on_change(void *arg, const struct cn_map_change *k)
{
	size_t len = strlen(told);

	(void)arg;
	(void)snprintf(told + len, sizeof told - len, "%d %s\n", (int)k->event, k->key);
}

/** Puts a configuration into the map, as the first or as another. */
static void use(const char *text, bool renew)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf c;

	cn_fake_host(&e);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(cn_conf_apply(&t, &e, &d, &c), 0);
	assert_int_equal(renew ? cn_cmap_conf_renew(m, &t, &c) : cn_cmap_conf_fill(m, &t, &c), 0);
	cn_conf_fini(&c);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static int setup(void **state)
{
	struct cn_map_track all = {.key = "",
		.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE | CN_MAP_PREFIX,
		.fn = on_change};
	uint64_t id;

	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	m = cn_cmap_store_map(store);
	use(first, false);
	assert_int_equal(m->ops->track(m, &all, &id), 0);
	told[0] = '\0';
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_store_close(store);
	return 0;
}

static void conf_fill__a_file__keys_of_their_types_protected(void **state)
{
	(void)state;
	assert_int_equal(cn_map_u32(m, "totem.token", 0), 2000);
	assert_int_equal(cn_map_u32(m, "nodelist.local_node_pos", 9), 0);
	assert_string_equal(cn_map_str(m, "totem.interface.0.bindnetaddr"), "127.0.0.1");
	assert_true(cn_cmap_conf_allowed(m, 77, 1));
	assert_false(cn_cmap_conf_allowed(m, 78, 1));
	assert_true(m->ops->may_write(m, "nodelist.node.0.name") != 0);
}

static void conf_renew__same_file__generated_address_goes_and_nothing_else(void **state)
{
	(void)state;
	use(first, true);
	assert_string_equal(told, "1 totem.interface.0.bindnetaddr\n");
}

static void conf_renew__another_file__set_deleted_and_left(void **state)
{
	(void)state;
	assert_int_equal(cn_map_set_u8(m, "quorum.mine", 1), 0);
	assert_int_equal(cn_map_set_u8(m, "other.mine", 1), 0);
	told[0] = '\0';
	use(second, true);
	assert_int_equal(cn_map_u32(m, "totem.token", 0), 4000);
	assert_int_equal(cn_map_u32(m, "totem.netmtu", 0), 1400); /* at a restart */
	assert_int_equal(cn_map_u32(m, "nodelist.local_node_pos", 9), 1);
	assert_string_equal(cn_map_str(m, "nodelist.node.1.name"), "vm");
	assert_null(cn_map_str(m, "logging.debug"));
	assert_int_equal(cn_map_u8(m, "quorum.mine", 0), 0); /* that section is the file's */
	assert_int_equal(cn_map_u8(m, "other.mine", 0), 1);
	assert_int_equal(cn_map_u32(m, "resources.watchdog_timeout", 0), 9);
	assert_false(cn_cmap_conf_allowed(m, 77, 1));
	assert_true(cn_cmap_conf_allowed(m, 78, 1));
	assert_non_null(strstr(told, "2 totem.token\n"));
	assert_null(strstr(told, "totem.netmtu"));
	assert_null(strstr(told, "totem.version"));
}

static void conf_fill__ids_made_of_addresses__keys_like_written_ones(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 3; i++) { /* the start and two reloads */
		told[0] = '\0';
		use(made, i != 0);
		assert_int_equal(cn_map_u32(m, "nodelist.node.1.nodeid", 0), 0x7f000001);
		assert_int_equal(cn_map_u32(m, "nodelist.node.2.nodeid", 0), 0x0a010103);
	}
	assert_string_equal(told, ""); /* nothing has changed */
	use(second, true);
	assert_int_equal(cn_map_u32(m, "nodelist.node.1.nodeid", 0), 1);
	assert_int_equal(cn_map_u32(m, "nodelist.node.2.nodeid", 0), 0);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(conf_fill__a_file__keys_of_their_types_protected),
		CASE(conf_fill__ids_made_of_addresses__keys_like_written_ones),
		CASE(conf_renew__same_file__generated_address_goes_and_nothing_else),
		CASE(conf_renew__another_file__set_deleted_and_left),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
