/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has gone wrong lately: counters at different times in, lines out.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controlplane/status/recent_errors.h"

#include <string.h>

static struct cn_recent r;
static struct cn_stats_page data;
static struct cn_stats_page memb;
static struct cn_ipc_stats ipc;
static struct cn_status_text text;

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

static const char *at(uint64_t s)
{
	cn_recent_look(&r, &data, &memb, &ipc, CN_SEC(s));
	text.len = 0;
	cn_recent_lines(&r, &text);
	text.text[text.len] = '\0';
	return text.text;
}

static void recent__nothing_grows__no_line(void **state)
{
	(void)state;
	assert_string_equal(at(1), "");
	ipc.events = 5;
	assert_string_equal(at(2), "");
}

static void recent__both_pages_and_clients__summed(void **state)
{
	(void)state;
	data.stat[0].value = 2;
	memb.stat[0].value = 3;
	ipc.cut_backlog = 1;
	assert_string_equal(at(1), "recent: dropped 5 packets: of an unknown kind\n"
				   "recent: clients 1 clients were cut off at the bound of "
				   "ipc.client_backlog\n");
}

static void recent__time_passes__forgotten_after_one_to_two_windows(void **state)
{
	const char *line = "recent: paused 1 times this node did not run for a token timeout\n";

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
		cmocka_unit_test_setup(recent__both_pages_and_clients__summed, begin),
		cmocka_unit_test_setup(
			recent__time_passes__forgotten_after_one_to_two_windows, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
