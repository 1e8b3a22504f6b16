/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Every view of a cluster of 128 nodes fits a screen, and still names what is wrong.
 */
#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/serve/documents.h"
#include "apps/coronet/serve/metrics.h"
#include "apps/coronet/stats/top_members.h"
#include "apps/coronet/status/status_text.h"
#include "tests/unit/apps/status_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NODES 128u

static struct cn_senders_page page;
static struct cn_reader reader;

static struct cn_status_path *path(uint32_t sender, uint32_t receiver)
{
	return &s.path[(receiver - 1) * s.n_peers + sender - 1];
}

/** The nodes up to n_members form a ring over one knet link; the others have fallen silent. */
static void cluster(uint32_t n, uint32_t n_members)
{
	(void)setup_healthy(NULL);
	s.n_nodes = s.members.n = 0;
	s.n_peers = n;
	for (uint32_t id = 1; id <= n; id++) {
		bool is_member = id <= n_members;

		add_node(id, "n", is_member);
		s.peer[id - 1] = (struct cn_status_peer){.id = id,
			.state = is_member ? CN_STATUS_PEER_HEARD : CN_STATUS_PEER_SILENT,
			.lost_ns = is_member ? 0 : CN_SEC(490)};
		s.knet[id - 1][0] = (struct cn_status_knet_link){.enabled = id != 1,
			.connected = is_member,
			.carries_data = is_member,
			.rtt_us = 100 + id};
		for (uint32_t sender = 1; sender <= n; sender++) {
			bool heard = is_member && sender <= n_members && sender != id;

			*path(sender, id) = (struct cn_status_path){.rtt_us = heard ? 200 : 0,
				.flags = heard ? CN_STATUS_PATH_UNICAST | CN_STATUS_PATH_HEARD : 0};
		}
	}
}

/** A rack is down, a daemon has crashed, one link fails, and one node loses packets. */
static int setup_faulty(void **state)
{
	(void)state;
	cluster(NODES, 100);
	s.peer[120 - 1].state = CN_STATUS_PEER_DIED;
	s.knet[50 - 1][0].connected = 0;
	for (uint32_t sender = 80; sender <= 100; sender++) {
		path(sender, 77)->fault = CN_STATUS_FAULT_LOSS;
	}
	path(33, 34)->rtt_us = 900;
	assert_null(cn_status_check(&s));
	return 0;
}

/** Closes the stream, and checks the length of what it took. */
static void finish(FILE *out, uint32_t min_lines, uint32_t max_lines)
{
	uint32_t n = 0;

	assert_int_equal(fclose(out), 0);
	for (const char *c = output; *c != '\0'; c++) {
		n += *c == '\n';
	}
	assert_in_range(n, min_lines, max_lines);
}

static void expect(const char *text)
{
	if (strstr(output, text) == NULL) {
		fail_msg("no %s in\n%s", text, output);
	}
}

static void print_status(enum cn_detail detail, uint32_t min_lines, uint32_t max_lines)
{
	FILE *out = capture();

	cn_status_text_print(&s, detail, s.written_ns, out);
	finish(out, min_lines, max_lines);
}

static void status__faults__named_within_a_screen(void **state)
{
	(void)state;
	print_status(CN_DETAIL_FOLDED, 1, 40);
	expect("\nmembers: 100\nmember ids: 1-100\nmember: 1 n (local)\n");
	expect("\nlink: 0 to node 50 at 10.0.0.50: ");
	expect("\nlink: 0 to 98 members: sound, 98 in use, round trip 102-200 us\n");
	expect("\npaths: 9879 sound, 21 faulty, 6356 unknown; round trip 200-900 us");
	expect("\nmatrix:          1     33     34     77     80\n");
	expect("\nmatrix:  77    200    200    200      .   200~\n");
	expect("\nmissing ids: 101-128\n");
	expect("\nfolded: --all ");
	print_status(CN_DETAIL_ALL, 3 * NODES, 4 * NODES);
}

static void status__every_link_and_path_faulty__still_a_screen(void **state)
{
	(void)state;
	cluster(CN_NODES_MAX, CN_NODES_MAX);
	for (uint32_t id = 2; id <= CN_NODES_MAX; id++) {
		s.knet[id - 1][0].connected = 0;
		path(id - 1, id)->fault = CN_STATUS_FAULT_MTU;
	}
	print_status(CN_DETAIL_FOLDED, 1, 50);
	expect("\nlink: 0 to 375 more members: faulty too (10-384)\n");
	expect(" 383 faulty, ");
}

static void status__32_nodes__nothing_folded(void **state)
{
	static char whole[sizeof output];

	(void)state;
	cluster(CN_FOLD_ABOVE, 10);
	print_status(CN_DETAIL_ALL, 1, UINT32_MAX);
	memcpy(whole, output, sizeof whole);
	print_status(CN_DETAIL_FOLDED, 1, UINT32_MAX);
	assert_string_equal(output, whole);
}

static void diagnose__one_crash_among_silent_hosts__not_folded_away(void **state)
{
	FILE *out = capture();

	(void)state;
	for (uint32_t id = 2; id <= 60; id++) {
		s.peer[id - 1].paused_ms = 500;
	}
	(void)cn_diagnose_print(&s, CN_DETAIL_FOLDED, out);
	finish(out, 1, 12);
	expect("Node 101 n is configured but not in the ring. It has been silent for 10 s");
	expect("Node 120 n is configured but not in the ring. Its daemon crashed");
	expect("\n25 more nodes fell silent: 103-119, 121-128.\n");
	expect("\n57 more nodes stalled recently: 4-60.\n");
	out = capture();
	(void)cn_diagnose_print(&s, CN_DETAIL_ALL, out);
	finish(out, 28 + 59, NODES);
}

static void top__two_senders__first_and_the_rest_summed(void **state)
{
	static struct cn_senders from;
	static struct cn_senders to;
	FILE *out = capture();

	(void)state;
	for (uint32_t i = 0; i < s.members.n; i++) {
		from.of[from.n++] = (struct cn_sender){.node = i + 1};
		to.of[to.n++] = (struct cn_sender){.node = i + 1, .messages = 1, .bytes = 1};
	}
	to.of[90 - 1].bytes = 5000000;
	to.of[40 - 1].bytes = 2000000;
	cn_top_members_print(&s, CN_DETAIL_FOLDED, &from, &to, CN_SEC(1), out);
	finish(out, 1, 11);
	assert_memory_equal(output, "member: 90 n ", strlen("member: 90 n "));
	expect(" 5.00 MB/s\nmember: 40 n ");
	expect("\nothers: 92 members                92 /s ");
	expect("\nmissing: 101-128\nfaulty: 50 (");
}

static const struct cn_reader *read_status(void)
{
	reader.up = true;
	reader.counters = &page;
	reader.status = s;
	return &reader;
}

static void metrics__summary__only_peers_with_a_fault(void **state)
{
	FILE *out = capture();

	(void)state;
	cn_metrics_print(read_status(), CN_DETAIL_FOLDED, s.written_ns, out);
	finish(out, 1, 600);
	expect("\ncoronet_folded_peers 98\n");
	expect("\ncoronet_paths{state=\"faulty\"} 21\n");
	expect("\ncoronet_paths_rtt_max_seconds 0.0009\n");
	expect("\ncoronet_peer_member{peer=\"120\",peer_name=\"n\"} 0\n");
	expect("\ncoronet_link_up{peer=\"50\",peer_name=\"n\",link=\"0\",address=\"10.0.0.50\"} "
	       "0\n");
	assert_null(strstr(output, "{peer=\"2\","));
	out = capture();
	cn_metrics_print(read_status(), CN_DETAIL_ALL, s.written_ns, out);
	finish(out, 1000, UINT32_MAX);
	expect("\ncoronet_folded_peers 0\n");
}

static size_t count_paths(enum cn_detail detail)
{
	static const struct cn_timeline timeline;
	json_t *doc = cn_documents_status(read_status(), &timeline, detail, 0);
	json_t *matrix = json_object_get(doc, "matrix");
	size_t n = 0;

	assert_int_equal(json_array_size(matrix), NODES);
	assert_int_equal(json_array_size(json_object_get(doc, "unsound")), 28 + 1);
	for (size_t i = 0; i < NODES; i++) {
		n += json_array_size(json_object_get(json_array_get(matrix, i), "from"));
	}
	json_decref(doc);
	return n;
}

static void documents__summary__only_the_worst_paths(void **state)
{
	(void)state;
	assert_int_equal(count_paths(CN_DETAIL_FOLDED), 5 * 4);
	assert_int_equal(count_paths(CN_DETAIL_ALL), 100 * (NODES - 1));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup_faulty)
	const struct CMUnitTest tests[] = {
		CASE(status__faults__named_within_a_screen),
		CASE(status__every_link_and_path_faulty__still_a_screen),
		CASE(status__32_nodes__nothing_folded),
		CASE(diagnose__one_crash_among_silent_hosts__not_folded_away),
		CASE(top__two_senders__first_and_the_rest_summed),
		CASE(metrics__summary__only_peers_with_a_fault),
		CASE(documents__summary__only_the_worst_paths),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
