/* SPDX-License-Identifier: BSD-3-Clause */
/* What `diagnose` and `ok-to-stop` make of the replicas in a status of three healthy nodes. */
#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/groups/stop_check.h"
#include "controlplane/engines/quorum_device.h"
#include "controlplane/status/replica_query.h"
#include "tests/unit/apps/status_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cn_status_replica *replica;

/** A durable group with the ready replicas 1 to 3, each on its node. */
static int begin(void **state)
{
	uint32_t name;

	setup_healthy(state);
	name = cn_status_add_str(&s, "g").offset;
	s.written_ns = CN_MAX(s.written_ns, CN_SEC(100));
	s.members = (struct cn_status_ids){.n = 3, .id = {1, 2, 3}};
	s.quorum = CN_STATUS_QUORUM_YES;
	s.votes = 3;
	s.quorum_votes = 2;
	s.replicas = (struct cn_status_replicas){.n = 3, .n_voters = 4, .voter = {1, 2, 3, 4}};
	replica = s.replicas.replica;
	for (uint32_t i = 0; i < 3; i++) {
		replica[i] = (struct cn_status_replica){.reported_ns = s.written_ns,
			.ring = s.ring_seq,
			.node = i + 1,
			.pid = 70 + i,
			.group = name,
			.id = i + 1,
			.state = CN_REPLICA_REPORT_READY,
			.durable = 1,
			.is_copy = 1,
			.replicas = 3};
	}
	return 0;
}

/** Asks about node 1, which has one vote. */
static enum cn_stop_answer may_stop(void)
{
	struct cn_stop_question q = {.nodes = {.n = 1, .id = {1}},
		.votes = {1, 1, 1},
		.device_votes = 1,
		.since_ns = s.written_ns - CN_SEC(2)};
	FILE *out = capture();
	enum cn_stop_answer answer = cn_stop_check(&s, &q, out);

	assert_int_equal(fclose(out), 0);
	assert_null(cn_status_check(&s));
	return answer;
}

/** @param kind of the only finding; NULL: there is none */
static void expect_finding(const char *kind, const char *part)
{
	json_t *doc = cn_diagnose_json(&s, CN_DETAIL_ALL);
	json_t *findings = json_object_get(doc, "findings");
	json_t *first = json_array_get(findings, 0);

	assert_int_equal(json_array_size(findings), kind != NULL);
	if (kind != NULL) {
		assert_string_equal(json_string_value(json_object_get(first, "kind")), kind);
		assert_non_null(strstr(json_string_value(json_object_get(first, "text")), part));
	}
	json_decref(doc);
}

static void all_ready__no_finding_and_yes(void **state)
{
	(void)state;
	expect_finding(NULL, NULL);
	assert_int_equal(may_stop(), CN_STOP_YES);
}

static void one_loads__no_copy_to_spare_and_only_it_may_stop(void **state)
{
	(void)state;
	replica[0].state = CN_REPLICA_REPORT_LOADING;
	replica[0].is_copy = 0;
	expect_finding("copies", "no copy to spare: it has 2 of 3, and needs 2. Process 70");
	assert_int_equal(may_stop(), CN_STOP_YES);
	replica[0].node = 2;
	replica[1].node = 1;
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void set_verdict(uint32_t idx, enum cn_replies_verdict verdict, bool is_copy)
{
	struct cn_status_span *span = &s.sections.of[idx];

	span->at = s.sections.len;
	span->len = (uint32_t)cn_report_sections_encode(
		&(struct cn_report_sections){.logic.verdict = verdict},
		s.sections.bytes + span->at);
	s.sections.len += span->len;
	replica[idx].is_copy = is_copy;
	replica[idx].state = is_copy ? CN_REPLICA_REPORT_READY : CN_REPLICA_REPORT_LOADING;
}

static void service_of_five__waits_for_a_voter_whose_rules_may_differ(void **state)
{
	(void)state;
	s.replicas.n = s.replicas.n_voters = 5;
	for (uint32_t i = 0; i < 5; i++) {
		replica[i] = replica[0];
		replica[i].node = replica[i].id = s.replicas.voter[i] = i + 1;
		replica[i].replicas = 5;
		set_verdict(i, CN_REPLIES_AGREE, true);
	}
	assert_int_equal(may_stop(), CN_STOP_YES);
	set_verdict(4, CN_REPLIES_DIFFER, false);
	assert_int_equal(may_stop(), CN_STOP_NO);
	set_verdict(4, CN_REPLIES_PENDING, false);
	assert_int_equal(may_stop(), CN_STOP_NO);
	replica[4].id = 9;
	assert_int_equal(may_stop(), CN_STOP_YES);
	/* The one that loads may itself be stopped. */
	replica[4].id = 5;
	set_verdict(4, CN_REPLIES_AGREE, true);
	set_verdict(0, CN_REPLIES_PENDING, false);
	assert_int_equal(may_stop(), CN_STOP_YES);
}

static void outvoted_replica_that_serves__may_stop_without_a_spare_copy(void **state)
{
	const struct cn_report_sections outvoted = {.logic.verdict = CN_REPLIES_UNDECIDED,
		.fitness.doubts = CN_DOUBT_OUTVOTED | CN_DOUBT_UNCOMPARED};

	(void)state;
	set_verdict(1, CN_REPLIES_AGREE, false);
	set_verdict(0, CN_REPLIES_UNDECIDED, true);
	assert_int_equal(may_stop(), CN_STOP_NO);
	s.sections.of[0].at = s.sections.len;
	s.sections.of[0].len =
		(uint32_t)cn_report_sections_encode(&outvoted, s.sections.bytes + s.sections.len);
	s.sections.len += s.sections.of[0].len;
	assert_int_equal(may_stop(), CN_STOP_YES);
}

static void one_is_missing__no_copy_to_spare(void **state)
{
	(void)state;
	s.replicas.n = 2;
	expect_finding("copies", "1 of its replicas is not running");
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void reports_are_stale__no_copies(void **state)
{
	(void)state;
	replica[1].reported_ns -= CN_REPLICA_REPORT_STALE;
	expect_finding("copies", "(unresponsive)");
	replica[2].reported_ns -= CN_REPLICA_REPORT_STALE;
	expect_finding("writes", "refuses writes");
}

static void report_predates_the_question_or_the_ring__no(void **state)
{
	(void)state;
	replica[1].reported_ns -= CN_MS(2001);
	expect_finding(NULL, NULL);
	assert_int_equal(may_stop(), CN_STOP_NO);
	replica[1].reported_ns = s.written_ns;
	replica[1].ring--;
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void id_runs_twice_or_does_not_vote__not_counted(void **state)
{
	(void)state;
	replica[2].id = 2;
	assert_int_equal(may_stop(), CN_STOP_NO);
	replica[2].id = 9;
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void voters_are_being_changed__both_sets_need_their_majority(void **state)
{
	(void)state;
	replica[2].replicas = 4;
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void something_is_not_known__never_yes(void **state)
{
	struct cn_status_replica reported = replica[1];

	(void)state;
	replica[1] = (struct cn_status_replica){.node = 2, .group = reported.group};
	expect_finding(NULL, NULL);
	assert_int_equal(may_stop(), CN_STOP_UNKNOWN);
	replica[1] = reported;
	s.replicas.n_omitted = 1;
	assert_int_equal(may_stop(), CN_STOP_UNKNOWN);
}

static void quorum_would_be_lost_or_is__no(void **state)
{
	(void)state;
	s.votes = 2;
	assert_int_equal(may_stop(), CN_STOP_NO);
	assert_non_null(strstr(output, "1 of the 2 votes"));
	s.votes = 3;
	s.quorum = CN_STATUS_QUORUM_NO;
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void staying_node_lacks_the_device__its_vote_is_not_counted(void **state)
{
	(void)state;
	s.device = CN_DEVICE_VOTES;
	s.votes = 4;
	s.quorum_votes = 3;
	assert_int_equal(may_stop(), CN_STOP_YES);
	s.lacking_device = (struct cn_status_ids){.n = 1, .id = {2}};
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void rollback__finding(void **state)
{
	(void)state;
	replica[2].rollbacks = 1;
	expect_finding("rollback", "may be lost");
}

static void voter_is_dead_beside_a_non_voter__the_voter_is_named(void **state)
{
	(void)state;
	replica[2].id = 4;
	replica[2].is_copy = 0;
	expect_finding("copies", "start voter 3. Stop no node");
}

static void warning_or_little_space__finding(void **state)
{
	(void)state;
	s.replica_health[1].is_known = 1;
	expect_finding("replica_space", "on node 2 has 0 MiB free");
	replica[1].disk_free = 1u << 30;
	s.replica_health[1].warning = CN_WARNING_N;
	expect_finding("replica", "on node 2");
	assert_int_equal(may_stop(), CN_STOP_YES);
	s.replica_health[1].warning = CN_WARNING_TWO_GROUPS;
	expect_finding("histories", "on node 2");
	assert_int_equal(may_stop(), CN_STOP_NO);
}

static void timers_at_80_percent__one_finding(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		replica[i].disk_free = 1u << 30;
		s.replica_health[i].is_known = 1;
		s.replica_health[i].service.timers = 838860;
	}
	expect_finding(NULL, NULL);
	s.replica_health[1].service.timers = s.replica_health[2].service.timers = 838861;
	expect_finding("timers", "has 838861 pending timers, and refuses more than 1048576");
}

static void check__voters_or_state_out_of_range__refused(void **state)
{
	(void)state;
	replica[0].voters_at = UINT32_MAX;
	assert_string_equal(cn_status_check(&s), "replicas");
	replica[0].voters_at = 0;
	replica[0].state = CN_REPLICA_UNRESPONSIVE;
	assert_string_equal(cn_status_check(&s), "replicas");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin)
	const struct CMUnitTest tests[] = {
		TEST(all_ready__no_finding_and_yes),
		TEST(one_loads__no_copy_to_spare_and_only_it_may_stop),
		TEST(service_of_five__waits_for_a_voter_whose_rules_may_differ),
		TEST(outvoted_replica_that_serves__may_stop_without_a_spare_copy),
		TEST(one_is_missing__no_copy_to_spare),
		TEST(reports_are_stale__no_copies),
		TEST(report_predates_the_question_or_the_ring__no),
		TEST(id_runs_twice_or_does_not_vote__not_counted),
		TEST(voters_are_being_changed__both_sets_need_their_majority),
		TEST(something_is_not_known__never_yes),
		TEST(quorum_would_be_lost_or_is__no),
		TEST(staying_node_lacks_the_device__its_vote_is_not_counted),
		TEST(rollback__finding),
		TEST(voter_is_dead_beside_a_non_voter__the_voter_is_named),
		TEST(warning_or_little_space__finding),
		TEST(timers_at_80_percent__one_finding),
		TEST(check__voters_or_state_out_of_range__refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
