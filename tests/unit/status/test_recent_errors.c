/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has gone wrong lately: counters at different times in, entries of the status out.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controlplane/status/recent_errors.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct cn_recent r;
static struct cn_stats_page data;
static struct cn_stats_page memb;
static struct cn_ipc_stats ipc;
static struct cn_status status;
static char text[1024];

static int begin(void **state)
{
	(void)state;
	memset(&r, 0, sizeof r);
	memset(&data, 0, sizeof data);
	memset(&memb, 0, sizeof memb);
	memset(&ipc, 0, sizeof ipc);
	cn_stats_page_init(&data);
	cn_stats_page_init(&memb);
	(void)cn_stats_page_add(&data, "srp.", "rx_drop_type");
	(void)cn_stats_page_add(&data, "core.", "pauses");
	(void)cn_stats_page_add(&memb, "memb.", "rx_drop_type");
	return 0;
}

/** The entries at a time [s], a line each. */
static const char *at(uint64_t s)
{
	cn_recent_look(&r, &data, &memb, &ipc, CN_SEC(s));
	cn_status_init(&status);
	cn_recent_collect(&r, &status);
	text[0] = '\0';
	for (const struct cn_status_recent *e = status.recent; e < status.recent + status.n_recent;
		e++) {
		(void)snprintf(text + strlen(text), sizeof text - strlen(text),
			"%s: %s %" PRIu64 " %s\n", cn_status_str(&status, e->counter),
			cn_status_error_name(e->kind), e->count,
			cn_status_str(&status, e->description));
	}
	return text;
}

static void recent__nothing_grows__no_line(void **state)
{
	(void)state;
	assert_string_equal(at(1), "");
	ipc.events = 5;
	assert_string_equal(at(2), "");
}

static void recent__wrong_key_over_rdma__named(void **state)
{
	uint32_t place = cn_stats_page_add(&data, "rdma.", "rx_drop_auth");

	(void)state;
	cn_stats_page_set(&data, place, &(uint64_t){3}, 1);
	assert_non_null(strstr(at(1), "dropped 3 packets: sealed with another key"));
}

static void recent__message_missed_beside_corosync__named(void **state)
{
	uint32_t place = cn_stats_page_add(&data, "srp.", "msg_missed");

	(void)state;
	cn_stats_page_set(&data, place, &(uint64_t){2}, 1);
	assert_non_null(strstr(at(1), "missed 2 messages that began before this node joined"));
}

static void recent__both_pages_and_clients__summed(void **state)
{
	(void)state;
	data.stat[0].value = 2;
	memb.stat[0].value = 3;
	ipc.cut_backlog = 1;
	assert_string_equal(at(1), "srp.rx_drop_type: dropped 5 packets: of an unknown type\n"
				   "ipc.cut_backlog: clients 1 client was disconnected: its "
				   "backlog reached ipc.client_backlog\n");
}

static void recent__time_passes__forgotten_after_one_to_two_windows(void **state)
{
	const char *line =
		"core.pauses: paused 1 time this node was not scheduled for a token timeout\n";

	(void)state;
	assert_string_equal(at(1), "");
	data.stat[1].value = 1;
	assert_string_equal(at(2), line);
	assert_string_equal(at(61), line);
	assert_string_equal(at(120), line);
	assert_string_equal(at(121), "");
	data.stat[1].value = 2;
	assert_string_equal(at(122), line);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(recent__nothing_grows__no_line, begin),
		cmocka_unit_test_setup(recent__wrong_key_over_rdma__named, begin),
		cmocka_unit_test_setup(recent__message_missed_beside_corosync__named, begin),
		cmocka_unit_test_setup(recent__both_pages_and_clients__summed, begin),
		cmocka_unit_test_setup(
			recent__time_passes__forgotten_after_one_to_two_windows, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
