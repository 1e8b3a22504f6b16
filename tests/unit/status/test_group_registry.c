/* SPDX-License-Identifier: BSD-3-Clause */
/* The records of durable groups in a real map. The test stands in for the keys engine and the log.
 */
#include "controlplane/status/group_registry.h"

#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/group_key.h"
#include "controlplane/host/group_recorder.h"
#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** A group with one running replica, whose voters are 1 to `n_voters`. */
struct group {
	const char *name;
	uint8_t n_voters;
};

static struct cn_status status;
static struct cn_cmap_store *store;
static struct cn_map *keys;
static struct world {
	struct cn_group_registry registry;
	struct cn_group_recorder recorder;
	cn_ns now;
	struct group running[2];
	uint32_t quorum, n_missing; /**< as in the status; configured nodes outside the ring */
	int write_result;
	uint32_t n_writes, n_answered, n_lines;
	cn_map_done_fn done;
} w;

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	(void)subsys;
	(void)priority;
	(void)fmt;
	w.n_lines++;
}

static int write_key(void *arg, const struct cn_map_write *write, cn_map_done_fn fn, void *fn_arg)
{
	(void)arg;
	assert_ptr_equal(fn_arg, &w.recorder);
	w.n_writes++;
	w.done = fn;
	return w.write_result == 0 ? keys->ops->set(keys, write->key, &write->value) : 0;
}

static int setup(void **state)
{
	static const struct cn_map_owner owner = {.prefix = "shared.", .write = write_key};

	(void)state;
	w = (struct world){.now = CN_SEC(100)};
	assert_int_equal(cn_cmap_store_open(&store), 0);
	keys = cn_cmap_store_map(store);
	return keys->ops->own(keys, &owner);
}

static int teardown(void **state)
{
	(void)state;
	cn_cmap_store_close(store);
	return 0;
}

static void list(struct group g)
{
	struct cn_status_replicas *all = &status.replicas;

	all->replica[all->n++] = (struct cn_status_replica){.reported_ns = w.now,
		.node = 1,
		.group = cn_status_add_str(&status, g.name).offset,
		.id = 1,
		.voters_at = all->n_voters,
		.state = CN_REPLICA_IS_READY,
		.durable = 1,
		.is_copy = 1,
		.replicas = g.n_voters};
	for (uint32_t id = 1; id <= g.n_voters; id++) {
		all->voter[all->n_voters++] = id;
	}
}

/** The daemon makes a status every second. */
static void pass(uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i++) {
		cn_status_init(&status);
		status.written_ns = w.now += CN_SEC(1);
		status.state = CN_STATE_OPERATIONAL;
		status.quorum = w.quorum;
		status.members.n = 1;
		status.n_nodes = 1 + w.n_missing;
		status.node_id = status.replicas.is_listed = 1;
		for (size_t g = 0; g < CN_ARRAY_LEN(w.running) && w.running[g].name != NULL; g++) {
			list(w.running[g]);
		}
		cn_group_recorder_update(&w.recorder, keys, &status,
			cn_group_registry_update(&w.registry, keys, &status));
		for (; w.n_answered < w.n_writes; w.n_answered++) {
			w.done(&w.recorder, w.write_result);
		}
	}
}

static void set_record(const char *name, const char *value)
{
	assert_int_equal(cn_map_set_str(keys, cn_group_key(name).text, value), 0);
}

static void a_group_is_absent_as_soon_as_it_has_gone(void **state)
{
	(void)state;
	w.running[0] = (struct group){"orders", 3};
	pass(5);
	w.running[0].n_voters = 2;
	pass(5);
	assert_int_equal(w.n_writes, 2);
	w.running[0].name = NULL;
	pass(1);
	assert_int_equal(status.absent.n, 1);
	assert_string_equal(cn_replica_query_absent(&status, 0).absent_voters, "1,2");
	pass(5);
	assert_int_equal(w.n_lines, 1);
}

/** A node that joins gets the keys at once, and the replicas' reports up to a second later. */
static void a_record_that_precedes_the_reports_is_no_absence(void **state)
{
	(void)state;
	pass(10);
	set_record("orders", "1,2,3 orders");
	set_record("gone", "1 gone");
	pass(2);
	assert_int_equal(status.absent.n, 0);
	w.running[0] = (struct group){"orders", 3};
	pass(2);
	assert_int_equal(status.absent.n, 1);
	assert_int_equal(w.n_lines, 1);
}

static void groups_that_share_a_record_do_not_fight(void **state)
{
	(void)state;
	w.running[0] = (struct group){"a\1", 3};
	w.running[1] = (struct group){"a\2", 1};
	pass(20);
	assert_in_range(w.n_writes, 1, 2);
}

/** Names that show alike would repeat a series, and `retire` could not name their keys. */
static void malformed_records_are_passed_over(void **state)
{
	static const char *const values[] = {"1 a\n", "1 a\t", " b", ", c", "1,,2 d", "1, e",
		"4294967296 f", "01 g", "-1 h",
		"1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1 i"};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(values); i++) {
		set_record(strchr(values[i], ' ') + 1, values[i]);
	}
	set_record("j", "");
	set_record("k", "1");
	set_record("l", "1 another");
	assert_int_equal(cn_map_set_u8(keys, cn_group_key("m").text, 1), 0);
	pass(10);
	assert_int_equal(status.absent.n, 0);
	w.running[0] = (struct group){"b", 1};
	pass(1);
	assert_string_equal(cn_map_str(keys, cn_group_key("b").text), "1 b");
}

static void only_records_count_towards_the_limit(void **state)
{
	char text[64];

	(void)state;
	for (uint32_t i = 1; i < CN_STATUS_ABSENT_CAP; i++) {
		(void)snprintf(text, sizeof text, CN_GROUP_KEY_PREFIX "%u", i);
		assert_int_equal(cn_map_set_str(keys, text, "of a program"), 0);
		(void)snprintf(text, sizeof text, "1 group%u", i);
		set_record(text + 2, text);
	}
	w.running[0] = (struct group){"last", 1};
	w.running[1] = (struct group){"too many", 1};
	pass(10);
	assert_int_equal(w.n_writes, 1);
	assert_int_equal(status.absent.n, CN_STATUS_ABSENT_CAP - 1);
	assert_int_equal(w.n_lines, status.absent.n + 1);
}

static void full_shared_keys_are_logged_once(void **state)
{
	(void)state;
	w.running[0] = (struct group){"orders", 3};
	w.write_result = -ENOSPC;
	pass(10);
	assert_int_equal(w.n_lines, 1);
	w.write_result = 0;
	pass(1);
	assert_non_null(cn_map_str(keys, cn_group_key("orders").text));
}

/** The keys engine decides which rings may write, also without a provider. */
static void a_group_is_recorded_while_a_node_is_missing(void **state)
{
	(void)state;
	w.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	w.n_missing = 1;
	w.running[0] = (struct group){"orders", 3};
	pass(5);
	assert_int_equal(w.n_writes, 1);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_group_is_absent_as_soon_as_it_has_gone),
		TEST(a_record_that_precedes_the_reports_is_no_absence),
		TEST(groups_that_share_a_record_do_not_fight),
		TEST(malformed_records_are_passed_over),
		TEST(only_records_count_towards_the_limit),
		TEST(full_shared_keys_are_logged_once),
		TEST(a_group_is_recorded_while_a_node_is_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
