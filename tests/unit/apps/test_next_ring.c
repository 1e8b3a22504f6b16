/* SPDX-License-Identifier: BSD-3-Clause */
/* From a detector's snapshot to what `coronet ok-to-stop` says of the ring after the stop. */
#include "apps/coronet/groups/stop_check.h"
#include "controlplane/config/conf_digest.h"
#include "controlplane/status/matrix_collect.h"
#include "tests/unit/apps/status_fixture.h"
#include "tests/unit/status/snapshot_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ASK_ELSEWHERE \
	"If only this node's path has failed, run coronet ok-to-stop 1 on a third node.\n"
#define LEAVES(id) "The next ring would leave node " #id " out: "
#define LOSES(have, needs)                                                      \
	"The cluster would lose quorum: it would have " #have " of the " #needs \
	" votes that it needs.\n"

static struct cn_matrix_history history;
static struct cn_stop_question question;

/** A patient ring of n nodes with one vote each, as node `me` sees it. */
static void begin(uint32_t n, uint32_t me)
{
	sound_cluster(n, me);
	snap.silence_ns = CN_SEC(10);
	history.n = 0;
	question = (struct cn_stop_question){0};
	for (uint32_t i = 0; i < n; i++) {
		question.votes[i] = 1;
	}
}

/** Makes the status of the next second. */
static void collect(void)
{
	static const struct cn_conf conf = {.link[0].port = 5405};

	snap.at += CN_SEC(1);
	cn_status_init(&s);
	s.written_ns = snap.at;
	s.node_id = snap.me + 1;
	s.quorum = CN_STATUS_QUORUM_YES;
	for (uint32_t id = 1; id <= snap.n; id++) {
		add_node(id, "n", true);
		s.votes += question.votes[id - 1];
	}
	s.quorum_votes = s.votes / 2 + 1;
	cn_matrix_collect(&history, &snap, &conf, &s);
	assert_null(cn_status_check(&s));
}

static void expect_now(uint32_t id, enum cn_stop_answer answer, const char *why)
{
	FILE *out = capture();

	output[0] = '\0';
	question.nodes = (struct cn_status_ids){.n = 1, .id = {id}};
	assert_int_equal(cn_stop_check(&s, &question, out), answer);
	assert_int_equal(fclose(out), 0);
	assert_string_equal(output, why);
}

/** The command watches three statuses. */
static void expect(uint32_t id, enum cn_stop_answer answer, const char *why)
{
	for (uint32_t i = 0; i < 3; i++) {
		collect();
	}
	expect_now(id, answer, why);
}

static void turn_deaf(uint32_t id)
{
	for (uint32_t other = 1; other <= snap.n; other++) {
		says(id, other)->flags |= other != id ? CN_PATH_OVERDUE : 0;
	}
}

static void broken_path__four_nodes__only_its_ends_may_stop(void **state)
{
	(void)state;
	begin(4, 4);
	expect(4, CN_STOP_YES, "");
	cut(1, 3);
	expect(4, CN_STOP_NO, LEAVES(3) "it does not hear node 1.\n" LOSES(2, 3));
	cut(3, 1);
	expect(2, CN_STOP_NO,
		LEAVES(3) "it does not hear node 1, and it is not heard by node 1.\n" LOSES(2, 3));
	expect(1, CN_STOP_YES, "");
	expect(3, CN_STOP_YES, "");
}

static void broken_path__votes_to_spare__no_and_the_rule_names_the_loser(void **state)
{
	(void)state;
	begin(5, 4);
	cut(1, 3);
	expect(4, CN_STOP_NO, LEAVES(3) "it does not hear node 1.\n");
	node_of(3)->head.flags |= CN_HEARTBEAT_TIE_BREAKER;
	expect(4, CN_STOP_NO, LEAVES(1) "it is not heard by node 3.\n");
	question.votes[0] = 2;
	expect(4, CN_STOP_NO, LEAVES(3) "it does not hear node 1.\n");
}

static void deaf_member__within_the_patience__only_it_may_stop(void **state)
{
	(void)state;
	begin(3, 1);
	turn_deaf(3);
	expect(1, CN_STOP_NO, LEAVES(3) "it does not hear node 2.\n" LOSES(1, 2));
	expect(3, CN_STOP_YES, "");
}

static void overdue__passing_or_with_other_timers__is_no_evidence(void **state)
{
	(void)state;
	begin(3, 1);
	for (uint32_t i = 0; i < 9; i++) {
		says(3, 2)->flags = CN_PATH_HEARD | (i % 3 != 0 ? CN_PATH_OVERDUE : 0);
		collect();
		expect_now(1, CN_STOP_YES, "");
	}
	turn_deaf(3);
	node_of(3)->head.digest[CN_CONF_GROUP_TOKEN] = 1;
	expect(1, CN_STOP_YES, "");
}

static void silent_member__its_other_paths_are_unknown__it_is_not_counted(void **state)
{
	(void)state;
	begin(4, 1);
	node_of(3)->unheard_ns = CN_SEC(2);
	expect(1, CN_STOP_NO,
		LOSES(2, 3) "Node 3 is not counted: no heartbeat comes from it.\n" ASK_ELSEWHERE);
}

static void left_out__has_a_replica__it_is_no_copy(void **state)
{
	(void)state;
	begin(5, 4);
	cut(1, 3);
	expect(4, CN_STOP_NO, LEAVES(3) "it does not hear node 1.\n");
	s.replicas = (struct cn_status_replicas){.n = 3, .n_voters = 3, .voter = {1, 2, 3}};
	for (uint32_t i = 0, name = cn_status_add_str(&s, "g").offset; i < 3; i++) {
		s.replicas.replica[i] = (struct cn_status_replica){.reported_ns = s.written_ns,
			.node = i + 2,
			.group = name,
			.id = i + 1,
			.state = CN_REPLICA_REPORT_READY,
			.durable = 1,
			.is_copy = 1,
			.replicas = 3};
	}
	expect_now(5, CN_STOP_NO, LEAVES(3) "it does not hear node 1.\n");
	expect_now(4, CN_STOP_NO,
		LEAVES(3) "it does not hear node 1.\n"
			  "Group \"g\" would have 1 of the 2 copies that it needs.\n");
}

static void silent_member__votes_to_spare__only_it_may_stop(void **state)
{
	(void)state;
	begin(5, 1);
	node_of(3)->unheard_ns = CN_SEC(2);
	expect(1, CN_STOP_NO, "Node 3 is not counted: no heartbeat comes from it.\n" ASK_ELSEWHERE);
	expect(6, CN_STOP_YES, "Node 3 is not counted: no heartbeat comes from it.\n");
	expect(3, CN_STOP_YES, "Node 3 is not counted: no heartbeat comes from it.\n");
}

static void no_heartbeats__own_links_count_and_other_paths_are_named(void **state)
{
	(void)state;
	begin(4, 1);
	node_of(3)->state = CN_NODE_CLASSIC;
	expect(3, CN_STOP_YES, "");
	expect(4, CN_STOP_YES,
		"No heartbeats show the paths between node 3 and the other nodes. On knet, "
		"check them with corosync-cfgtool -s on each node that stays.\n");
	s.node[2].link[0].state = CN_STATUS_LINK_DOWN;
	expect_now(4, CN_STOP_NO,
		LEAVES(3) "it does not hear node 1, and it is not heard by node 1.\n" LOSES(2, 3));
	s.node[2].link[1].state = CN_STATUS_LINK_UP;
	expect_now(3, CN_STOP_YES, "");
}

static void unsteady__a_member_has_failed__no_for_the_others(void **state)
{
	static const struct cn_status_ids none;
	static const struct cn_status_ids three = {.n = 1, .id = {3}};
	const struct cn_stop_question of_one = {.nodes = {.n = 1, .id = {1}}};
	const struct cn_stop_question of_three = {.nodes = three};
	char said[1024] = "";
	FILE *out = fmemopen(said, sizeof said, "w");

	(void)state;
	assert_int_equal(cn_stop_check_unsteady(&none, &none, &of_one, out), CN_STOP_UNKNOWN);
	assert_int_equal(cn_stop_check_unsteady(&three, &three, &of_three, out), CN_STOP_UNKNOWN);
	assert_int_equal(cn_stop_check_unsteady(&three, &none, &of_one, out), CN_STOP_NO);
	(void)fclose(out);
	assert_non_null(strstr(said, "Node 3 is not counted: no heartbeat"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(broken_path__four_nodes__only_its_ends_may_stop),
		cmocka_unit_test(broken_path__votes_to_spare__no_and_the_rule_names_the_loser),
		cmocka_unit_test(deaf_member__within_the_patience__only_it_may_stop),
		cmocka_unit_test(overdue__passing_or_with_other_timers__is_no_evidence),
		cmocka_unit_test(silent_member__its_other_paths_are_unknown__it_is_not_counted),
		cmocka_unit_test(left_out__has_a_replica__it_is_no_copy),
		cmocka_unit_test(silent_member__votes_to_spare__only_it_may_stop),
		cmocka_unit_test(no_heartbeats__own_links_count_and_other_paths_are_named),
		cmocka_unit_test(unsteady__a_member_has_failed__no_for_the_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
