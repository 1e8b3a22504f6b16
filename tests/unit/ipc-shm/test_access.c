/* SPDX-License-Identifier: BSD-3-Clause */
/* The text of access files and of names, and the pace of a replica's lines about refusals. */
#include "ipc-shm/lib/coronet/service/access_file.h"
#include "ipc-shm/lib/coronet/service/refusals.h"
#include "ipc-shm/replication/service/times.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cn_access rules;
static char why[200];

static bool parse(const char *text)
{
	return cn_access_parse(text, strlen(text), &rules, why, sizeof why);
}

static enum cn_access_right right_of(const char *name)
{
	struct cn_service_identity identity = {0};

	memcpy(identity.name, name, strlen(name));
	return cn_access_right_of(&rules, &identity);
}

static void saved_files_mean_the_same(void **state)
{
	static const char *const texts[] = {"write a\nread b\n", "read b\rwrite a",
		"\uFEFFWRITE\ta \r\n\r\n  Read\u00A0b\u200B # why\r\n",
		"# write c\nwrite \"a\"\nread \"\\x62\"#\nwrite a\n"};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(texts); i++) {
		assert_true(parse(texts[i]));
		assert_int_equal(right_of("a"), CN_RIGHT_WRITE);
		assert_int_equal(right_of("b"), CN_RIGHT_READ);
		assert_int_equal(right_of("c") + right_of("A") + right_of(""), CN_RIGHT_NONE);
	}
	assert_true(parse("# nobody"));
	assert_int_equal(right_of("a"), CN_RIGHT_NONE);
	cn_access_free(&rules);
}

static void bad_file_keeps_the_rules(void **state)
{
	static const char *const cases[][2] = {{"", "is empty"}, {" \n", "is empty"},
		{"\uFEFF\r\n", "is empty"}, {"\r\n\rb write", "line 3 is neither"},
		{"writer b", "neither"}, {"write", "neither"}, {"write #b", "neither"},
		{"write: b", "neither"}, {"write b c", "more than one"}, {"write b,c", "a list"},
		{"write *", "wildcard"}, {"write CN=b", "punctuation"},
		{"write 'b'", "punctuation"}, {"write \u201Cb\u201D", "punctuation"},
		{"write b\u2013c", "punctuation"}, {"write \"b\nc\"", "closing quote"},
		{"write \"b\\", "backslash"}, {"write \"\\x6\"", "backslash"},
		{"write \"\"", "line 1 is empty"}, {"write \"b\\x00\"", "control character"},
		{"write b\xE9", "not in UTF-8"}, {"write b\nread c\nread b", "lines 1 and 3"},
		{"write 12345678901234567890123456789012345678901234567890123456789012345",
			"longer"}};

	(void)state;
	assert_true(parse("write a"));
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		assert_false(parse(cases[i][0]));
		assert_non_null(strstr(why, cases[i][1]));
	}
	assert_false(cn_access_parse("write b\0x", 9, &rules, why, sizeof why));
	assert_int_equal(right_of("a"), CN_RIGHT_WRITE);
	assert_int_equal(right_of("b"), CN_RIGHT_NONE);
	cn_access_free(&rules);
}

static void logged_name_can_be_pasted(void **state)
{
	static const char *const names[] = {" \"a\\x41\" # <b>", "M\u00FCller", "*"};
	char quoted[CN_IDENTITY_QUOTED_MAX];
	char line[sizeof quoted + 8];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(names); i++) {
		(void)snprintf(line, sizeof line, "read %s",
			cn_identity_quote(names[i], strlen(names[i]), quoted));
		assert_true(parse(line));
		assert_int_equal(right_of(names[i]), CN_RIGHT_READ);
	}
	assert_int_equal(strlen(cn_identity_quote((char[64]){0}, 65, quoted)), sizeof quoted - 1);
	cn_access_free(&rules);
}

static const struct cn_refusal *last_line(const struct cn_refusals *r)
{
	return &r->report.lines[(r->report.n_lines - 1) % CN_REFUSAL_LINES];
}

static void repeated_refusal_hides_no_other(void **state)
{
	static struct cn_refusals r;
	char address[32];

	(void)state;
	for (unsigned i = 0; i < 157; i++) {
		(void)snprintf(address, sizeof address, "10.0.0.1:%u", i);
		cn_refusals_note(&r, address, "wrong key", i);
		cn_refusals_tick(&r, CN_MS(100) * i);
	}
	cn_refusals_note(&r, "10.0.0.2:1", "wrong key", 200);
	cn_refusals_tick(&r, CN_SEC(20));
	assert_int_equal(r.report.n_lines, 2);
	assert_string_equal(last_line(&r)->text, "10.0.0.2:1: wrong key");
	cn_refusals_tick(&r, CN_SERVER_REFUSAL_REPEAT);
	assert_string_equal(last_line(&r)->text, "10.0.0.1:156: wrong key");
	assert_int_equal(last_line(&r)->count, 156);
}

static void flood_is_paced_and_counted(void **state)
{
	static struct cn_refusals r;
	uint64_t n_seen = 0;
	uint64_t n_counted = 0;
	char address[32];

	(void)state;
	for (unsigned i = 0; i < 200000; i++) {
		if (i < 100000) {
			(void)snprintf(address, sizeof address, "host%u:1", i);
			cn_refusals_note(&r, address, "wrong key", i / 1000);
		}
		cn_refusals_tick(&r, CN_MS(i));
		for (; n_seen < r.report.n_lines; n_seen++) {
			n_counted += r.report.lines[n_seen % CN_REFUSAL_LINES].count;
		}
		assert_true(n_seen <= CN_REFUSAL_LINES * (1 + CN_MS(i) / CN_SERVER_REFUSAL_SHOWN));
	}
	assert_int_equal(n_counted, 100000);
}

static void longest_lines_travel_as_text(void **state)
{
	struct cn_report_sections in = {.refusals.n_lines = UINT64_MAX};
	struct cn_report_sections out;
	uint8_t bytes[CN_REPORT_SECTIONS_MAX];

	(void)state;
	for (size_t i = 0; i < CN_REFUSAL_LINES; i++) {
		in.refusals.lines[i] =
			(struct cn_refusal){.count = UINT32_MAX, .time_s = UINT64_MAX};
		memset(in.refusals.lines[i].text, '\n', CN_REFUSAL_TEXT_MAX);
	}
	cn_report_sections_decode(bytes, cn_report_sections_encode(&in, bytes), &out);
	assert_int_equal(strspn(out.refusals.lines[CN_REFUSAL_LINES - 1].text, "?"),
		CN_REFUSAL_TEXT_MAX - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(saved_files_mean_the_same),
		cmocka_unit_test(bad_file_keeps_the_rules),
		cmocka_unit_test(logged_name_can_be_pasted),
		cmocka_unit_test(repeated_refusal_hides_no_other),
		cmocka_unit_test(flood_is_paced_and_counted),
		cmocka_unit_test(longest_lines_travel_as_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
