/* SPDX-License-Identifier: BSD-3-Clause */
/* Which members are refused as too old, by whom, and above all which are not. */
#include "controlplane/host/releases.h"
#include "dataplane/sync/sync.h"
#include "rings/base/release.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define ALWAYS CN_SYNC_FEATURES_ALWAYS
#define TODAY  (CN_RELEASE_OLDEST + 1)

/** What node 2, the local one, sees of node 3. */
struct peer {
	uint64_t features; /**< 0: it announces nothing */
	uint32_t release;
	enum cn_node_state state;
	bool grants_patience;
};

static const struct peer corosync = {0, 0, CN_NODE_CLASSIC, false};
static const struct peer unnamed = {ALWAYS, 0, CN_NODE_HEARD, true};
static const struct peer named = {ALWAYS, TODAY, CN_NODE_HEARD, true};
static const struct peer old_heartbeats = {ALWAYS, 0, CN_NODE_HEARD, false};
static const struct peer too_old[] = {{ALWAYS, 0, CN_NODE_HEARD, false},
	{ALWAYS & ~CN_FEATURE_PARK, 0, CN_NODE_CLASSIC, false},
	{ALWAYS, CN_RELEASE_OLDEST - 1, CN_NODE_HEARD, true}};

static struct cn_releases r;
static struct cn_snapshot snap;
static struct cn_status s;

static int reset(void **state)
{
	(void)state;
	memset(&r, 0, sizeof r);
	s.node_id = 2;
	s.n_nodes = snap.n = 3;
	s.state = CN_STATE_OPERATIONAL;
	s.quorum = CN_STATUS_QUORUM_YES;
	return 0;
}

static void add_member(uint32_t id, const struct peer *p)
{
	snap.node[id - 1] = (struct cn_snapshot_node){.id = id,
		.state = p->state,
		.head = {.ring.seq = s.ring_seq, .grants_patience = p->grants_patience}};
	if (p->features != 0) {
		cn_releases_announced(&r, id,
			&(struct cn_announce){.features = p->features, .release = p->release});
	}
}

/** Forms and synchronises a ring of three. */
static void form(const struct peer *first, const struct peer *third)
{
	s.ring_seq += 4;
	s.window_size = 50;
	cn_releases_ring(&r, s.ring_seq, (const uint32_t[]){1, 2, 3}, 3);
	add_member(1, first);
	add_member(2, &named);
	add_member(3, third);
}

static enum cn_releases_action check(void)
{
	uint32_t node = 3;
	enum cn_releases_action action = cn_releases_check(&r, &snap, &s, &node);

	assert_int_equal(node, 3);
	return action;
}

static void establish(void)
{
	form(&unnamed, &unnamed);
	assert_int_equal(check(), CN_RELEASES_NONE);
}

static void without_evidence_nobody_is_refused(void **state)
{
	const struct peer peers[] = {corosync, unnamed, named,
		{0, 0, CN_NODE_HEARD, false},           /* Corosync, after an old daemon */
		{ALWAYS, 0, CN_NODE_CLASSIC, false},    /* failure_detection: classic */
		{ALWAYS, 0, CN_NODE_UNKNOWN, false},    /* before its first heartbeat */
		{ALWAYS, 0, CN_NODE_SILENT, false},     /* only its old daemon was heard */
		{ALWAYS, 0, CN_NODE_ENDED, false},      /* likewise */
		{ALWAYS, TODAY, CN_NODE_HEARD, false}}; /* likewise */

	for (size_t i = 0; i < CN_ARRAY_LEN(peers); i++) {
		reset(state);
		form(&unnamed, &peers[i]);
		assert_int_equal(check(), CN_RELEASES_NONE);
		establish();
		form(&unnamed, &peers[i]);
		assert_int_equal(check(), CN_RELEASES_NONE);
	}
	form(&unnamed, &old_heartbeats);
	for (snap.n = 0; snap.n < 3; snap.n++) { /* there is no detector, or it lacks the node */
		assert_int_equal(check(), CN_RELEASES_NONE);
	}
}

static void a_newcomer_exits_only_if_the_cluster_needs_the_old_members(void **state)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(too_old); i++) {
		reset(state);
		form(&too_old[i], &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_EXIT);
		form(&unnamed, &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_KILL);
		s.n_nodes = 4; /* two members are no majority */
		form(&unnamed, &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_EXIT);
		s.n_nodes = 5; /* and these two do not run the cluster */
		form(&too_old[i], &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_KILL);
	}
}

static void one_established_node_kills_once_in_a_ring(void **state)
{
	(void)state;
	establish();
	for (size_t i = 0; i < CN_ARRAY_LEN(too_old); i++) {
		form(&unnamed, &too_old[i]);
		s.window_size = 0;
		assert_int_equal(check(), CN_RELEASES_NONE);
		s.window_size = 50;
		assert_int_equal(check(), CN_RELEASES_KILL);
		assert_int_equal(check(), CN_RELEASES_NONE);
		form(&named, &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_WAIT);
		form(&too_old[i], &too_old[i]);
		assert_int_equal(check(), CN_RELEASES_KILL);
	}
}

static void a_heartbeat_of_an_earlier_ring_kills_nobody(void **state)
{
	(void)state;
	establish();
	form(&unnamed, &old_heartbeats);
	snap.node[2].head.ring.seq -= 4;
	assert_int_equal(check(), CN_RELEASES_NONE);
}

/* Upgraded nodes that meet each other first must not kill the cluster that they join. */
static void a_minority_or_an_unheard_member_establishes_nobody(void **state)
{
	(void)state;
	s.quorum = CN_STATUS_QUORUM_NO;
	establish();
	s.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	s.n_nodes = 6;
	establish();
	s.quorum = CN_STATUS_QUORUM_YES;
	s.n_nodes = 4;
	form(&corosync, &(struct peer){ALWAYS, 0, CN_NODE_UNKNOWN, false});
	assert_int_equal(check(), CN_RELEASES_NONE);
	snap.node[2].state = CN_NODE_HEARD;
	assert_int_equal(check(), CN_RELEASES_EXIT);
}

static void a_silent_member_is_corosync_once_the_ring_is_synchronised(void **state)
{
	(void)state;
	form(&corosync, &unnamed);
	s.window_size = 0;
	cn_releases_collect(&r, &s);
	assert_string_equal(
		cn_status_str(&s, s.releases), ",Coronet 0.9.1,Coronet 0.9.0 or earlier,");
	s.window_size = 50;
	cn_releases_collect(&r, &s);
	assert_string_equal(
		cn_status_str(&s, s.releases), "Corosync,Coronet 0.9.1,Coronet 0.9.0 or earlier,");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(without_evidence_nobody_is_refused, reset),
		cmocka_unit_test_setup(
			a_newcomer_exits_only_if_the_cluster_needs_the_old_members, reset),
		cmocka_unit_test_setup(one_established_node_kills_once_in_a_ring, reset),
		cmocka_unit_test_setup(a_heartbeat_of_an_earlier_ring_kills_nobody, reset),
		cmocka_unit_test_setup(a_minority_or_an_unheard_member_establishes_nobody, reset),
		cmocka_unit_test_setup(
			a_silent_member_is_corosync_once_the_ring_is_synchronised, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
