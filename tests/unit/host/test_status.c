/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status page: text that grows, and a reader that never takes half of it.
 */
#include "controlplane/status/status_page.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_status_page page;
static struct cn_status_text text;
static struct cn_status_text got;

static int setup(void **state)
{
	(void)state;
	memset(&page, 0, sizeof page);
	memset(&text, 0, sizeof text);
	memset(&got, 0xa5, sizeof got);
	return 0;
}

static void status_line__several__each_ends_with_a_newline(void **state)
{
	(void)state;
	cn_status_line(&text, "node: %u", 7u);
	cn_status_line(&text, "%s", "");
	cn_status_line(&text, "state: %s", "OPERATIONAL");
	assert_int_equal(text.len, strlen("node: 7\n\nstate: OPERATIONAL\n"));
	assert_memory_equal(text.text, "node: 7\n\nstate: OPERATIONAL\n", text.len);
}

static void status_line__page_is_full__line_left_out_and_text_whole(void **state)
{
	size_t len;

	(void)state;
	while (sizeof text.text - text.len > 100) {
		cn_status_line(&text, "%s", "a line of some length");
	}
	len = text.len;
	cn_status_line(&text, "%0200u", 1u);
	assert_int_equal(text.len, len);
	cn_status_line(&text, "short");
	assert_int_equal(text.len, len + 6);
	assert_int_equal(text.text[text.len - 1], '\n');
}

static void status_read__published__the_same_text(void **state)
{
	(void)state;
	assert_false(cn_status_read(&page, &got)); /* nothing has been written */
	for (uint32_t i = 0; i < 3; i++) {
		text.len = 0;
		cn_status_line(&text, "round %u", i * 1000);
		cn_status_publish(&page, &text);
		assert_true(cn_status_read(&page, &got));
		assert_int_equal(got.len, text.len);
		assert_memory_equal(got.text, text.text, text.len);
	}
}

static void status_read__being_written__given_up_in_the_end(void **state)
{
	(void)state;
	cn_status_line(&text, "one");
	cn_status_publish(&page, &text);
	page.seq++; /* a writer that has stopped in the middle */
	assert_false(cn_status_read(&page, &got));
	page.seq++;
	assert_true(cn_status_read(&page, &got));
}

static void status_read__length_that_is_none__within_the_page(void **state)
{
	(void)state;
	cn_status_line(&text, "one");
	cn_status_publish(&page, &text);
	page.len = UINT32_MAX;
	assert_true(cn_status_read(&page, &got));
	assert_int_equal(got.len, sizeof got.text);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup)
	const struct CMUnitTest tests[] = {
		CASE(status_line__several__each_ends_with_a_newline),
		CASE(status_line__page_is_full__line_left_out_and_text_whole),
		CASE(status_read__published__the_same_text),
		CASE(status_read__being_written__given_up_in_the_end),
		CASE(status_read__length_that_is_none__within_the_page),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
