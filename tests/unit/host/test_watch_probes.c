/* SPDX-License-Identifier: BSD-3-Clause */
/* Whom a node of the largest cluster probes, and whose probes it misses. It is node 1. */
#include "controlplane/host/watcher/watch_probes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define ALL_FLAGS (CN_WATCH_WANTS_PROBES | CN_WATCH_SENDS_PROBES | CN_WATCH_USES_LINKS)
/** Between two probes of so many nodes, and until a node warns [s]. */
#define INTERVAL_S 24u
#define WARNING_S  (8 * INTERVAL_S)

static struct cn_watch_probes probes;
static struct cn_snapshot snapshot;
static struct cn_status status;
static struct cn_rekey keys;
static struct cn_watcher watcher = {.pid = 1, .conf = {.keys = &keys}};
static struct cn_conf_node local = {.nodeid = 1};
static struct cn_conf conf = {.nodes = &local, .n_nodes = 1};
static uint32_t n_sent;

void cn_watcher_probe(struct cn_watcher *w, const uint32_t *nodes, uint32_t n)
{
	(void)w;
	(void)nodes;
	n_sent += n;
}

static int set_up(void **state)
{
	(void)state;
	probes = (struct cn_watch_probes){0};
	keys = (struct cn_rekey){0};
	n_sent = 0;
	status.node_id = 1;
	snapshot.n = status.members.n = CN_NODES_MAX;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		status.members.id[i] = i + 1;
		snapshot.node[i] = (struct cn_snapshot_node){.id = i + 1,
			.state = CN_NODE_HEARD,
			.fresh = true,
			.head = {.incarnation = 7, .watch = ALL_FLAGS}};
	}
	return 0;
}

/** No probe arrives meanwhile. @param step of the detector's clock at each of the seconds */
static void run(uint32_t seconds, cn_ns step)
{
	for (uint32_t i = 0; i < seconds; i++) {
		snapshot.at += step;
		cn_watch_probes_look(&probes, &snapshot, &conf, &status);
		cn_watch_probes_send(&probes, &snapshot, &status, &watcher);
	}
}

static void a_member_is_missed_until_a_probe_or_a_new_daemon_comes(void **state)
{
	(void)state;
	run(WARNING_S - 1, CN_SEC(1));
	assert_int_equal(status.unwatched.n, 0);
	run(1, CN_SEC(1));
	assert_int_equal(status.unwatched.n, CN_NODES_MAX - 1);
	snapshot.node[1].n_watch_probes++;
	snapshot.node[2].head.incarnation++;
	run(1, CN_SEC(1));
	assert_int_equal(status.unwatched.n, CN_NODES_MAX - 3);
	assert_int_equal(status.unwatched.id[0], 4);
}

static void a_silence_without_evidence_is_not_missed(void **state)
{
	(void)state;
	snapshot.node[1].head.watch = 0;
	snapshot.node[2].head.watch = CN_WATCH_WANTS_PROBES;
	snapshot.node[3].head.watch = CN_WATCH_SENDS_PROBES; /* and no watch address */
	snapshot.node[4].head.flags = CN_HEARTBEAT_HUNG;
	snapshot.node[5].head.ring.seq = 9;
	snapshot.node[6].fresh = false;
	snapshot.node[7].state = CN_NODE_CLASSIC;
	status.members.n = 9;
	run(WARNING_S, CN_SEC(1));
	assert_int_equal(status.unwatched.n, 1);
	assert_int_equal(status.unwatched.id[0], 9);
	snapshot.node[0].head.watch &= (uint8_t)~CN_WATCH_WANTS_PROBES;
	run(1, CN_SEC(1));
	assert_int_equal(status.unwatched.n, 0);
}

static void a_pause_of_the_node_or_its_poll_thread_does_not_count(void **state)
{
	(void)state;
	run(2, CN_SEC(3600));
	run(2 * WARNING_S, 0);
	assert_int_equal(status.unwatched.n, 0);
}

static void members_that_ask_get_one_probe_an_interval(void **state)
{
	(void)state;
	snapshot.node[1].head.watch = 0;
	snapshot.node[2].head.incarnation = 0;
	status.members.n--;
	run(2 * INTERVAL_S, CN_SEC(1));
	assert_int_equal(n_sent, 2 * (CN_NODES_MAX - 4));
}

static void a_key_change_holds_probes_back_unless_it_lasts(void **state)
{
	(void)state;
	keys.phase = CN_KEYRING_INSTALLED;
	run(INTERVAL_S, CN_SEC(1));
	assert_int_equal(n_sent, 0);
	keys.waits_for = 2;
	run(1, CN_SEC(1));
	assert_int_equal(n_sent, CN_NODES_MAX - 1);
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_member_is_missed_until_a_probe_or_a_new_daemon_comes),
		TEST(a_silence_without_evidence_is_not_missed),
		TEST(a_pause_of_the_node_or_its_poll_thread_does_not_count),
		TEST(members_that_ask_get_one_probe_an_interval),
		TEST(a_key_change_holds_probes_back_unless_it_lasts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
