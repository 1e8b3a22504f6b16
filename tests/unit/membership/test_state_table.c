/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state table: complete, sane, and the same as in docs/internals/protocol.md. With --print it
 * prints the part of that page instead of testing.
 */
#include "controlplane/membership/state_table.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const char *const class_names[CN_ON_N] = {
	[CN_ON_IFACE] = "interface reported",
	[CN_ON_RING_DOWN] = "ring given up",
	[CN_ON_TIME] = "a timer",
	[CN_ON_PERSISTED] = "ring seq on disk",
	[CN_ON_INSTALLED] = "install object back",
	[CN_ON_SUSPECT] = "node suspected",
	[CN_ON_PROPOSAL] = "new proposal",
	[CN_ON_LEAVE] = "leave ordered",
	[CN_ON_TOKEN] = "token",
	[CN_ON_MCAST] = "MCAST",
	[CN_ON_MERGE] = "MERGE DETECT",
	[CN_ON_JOIN] = "JOIN",
	[CN_ON_COMMIT_TOKEN] = "commit token",
	[CN_ON_HOLD_CANCEL] = "HOLD CANCEL",
};

#define BEGIN "<!-- membership state table: begin -->\n"
#define END   "<!-- membership state table: end -->\n"

static const char *page; /* path of docs/internals/protocol.md */

static void state_table__every_cell__has_a_named_handler(void **state)
{
	(void)state;
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		const struct cn_state_table_row *row = cn_state_table_row((enum cn_memb_state)s);
		assert_non_null(row->name);
		for (uint32_t c = 0; c < CN_ON_N; c++) {
			assert_non_null(row->cells[c].handler);
			assert_non_null(row->cells[c].name);
		}
	}
	for (uint32_t c = 0; c < CN_ON_N; c++) {
		assert_non_null(class_names[c]);
	}
}

/* Only events of our own host may be "never": whatever comes off the wire is always answered. */
static void state_table__frames__are_never_never(void **state)
{
	(void)state;
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		const struct cn_state_table_row *row = cn_state_table_row((enum cn_memb_state)s);
		for (uint32_t c = CN_ON_TOKEN; c < CN_ON_N; c++) {
			assert_string_not_equal(row->cells[c].name, "never");
		}
	}
}

static void state_table_may__known_ways__as_in_the_protocol(void **state)
{
	(void)state;
	assert_true(cn_state_table_may(CN_STATE_GATHER, CN_STATE_GATHER));
	assert_true(cn_state_table_may(CN_STATE_GATHER, CN_STATE_COMMIT));
	assert_true(cn_state_table_may(CN_STATE_COMMIT, CN_STATE_RECOVERY));
	assert_true(cn_state_table_may(CN_STATE_RECOVERY, CN_STATE_OPERATIONAL));
	assert_true(cn_state_table_may(CN_STATE_RECOVERY, CN_STATE_GATHER));
	assert_false(cn_state_table_may(CN_STATE_GATHER, CN_STATE_OPERATIONAL));
	assert_false(cn_state_table_may(CN_STATE_OPERATIONAL, CN_STATE_COMMIT));
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		assert_false(cn_state_table_may(CN_STATE_LEFT, (enum cn_memb_state)s));
		assert_false(cn_state_table_may((enum cn_memb_state)s, CN_STATE_START));
	}
}

static void print_table(FILE *out)
{
	(void)fputs("| event |", out);
	for (enum cn_memb_state s = 0; s < CN_STATE_N; s++) {
		(void)fprintf(out, " %s |", cn_state_table_row(s)->name);
	}
	(void)fputs("\n|---|", out);
	for (enum cn_memb_state s = 0; s < CN_STATE_N; s++) {
		(void)fputs("---|", out);
	}
	for (enum cn_memb_class c = 0; c < CN_ON_N; c++) {
		(void)fprintf(out, "\n| %s |", class_names[c]);
		for (enum cn_memb_state s = 0; s < CN_STATE_N; s++) {
			const char *name = cn_state_table_row(s)->cells[c].name;
			(void)fprintf(out, " %s |", strncmp(name, "cn_", 3) == 0 ? name + 3 : name);
		}
	}
	(void)fputs("\n| **may lead to** |", out);
	for (enum cn_memb_state s = 0; s < CN_STATE_N; s++) {
		const char *comma = "";
		for (enum cn_memb_state to = 0; to < CN_STATE_N; to++) {
			if (cn_state_table_may(s, to)) {
				(void)fprintf(out, "%s %s", comma, cn_state_table_row(to)->name);
				comma = ",";
			}
		}
		(void)fputs(*comma == '\0' ? " nowhere |" : " |", out);
	}
	(void)fputs("\n", out);
}

static void docs_protocol__state_table__is_fresh(void **state)
{
	static char text[1 << 20];
	static char want[1 << 14];
	FILE *f = page != NULL ? fopen(page, "r") : NULL;
	const char *at;
	size_t n;

	(void)state;
	assert_non_null(f);
	n = fread(text, 1, sizeof text - 1, f);
	assert_int_equal(fclose(f), 0);
	text[n] = '\0';
	at = strstr(text, BEGIN);
	assert_non_null(at);
	at += strlen(BEGIN);
	f = fmemopen(want, sizeof want, "w");
	assert_non_null(f);
	print_table(f);
	assert_int_equal(fclose(f), 0);
	n = strlen(want);
	assert_int_equal(strncmp(at, want, n), 0); /* else: run with --print and put that there */
	assert_int_equal(strncmp(at + n, END, strlen(END)), 0);
}

int main(int argc, char **argv)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(state_table__every_cell__has_a_named_handler),
		cmocka_unit_test(state_table__frames__are_never_never),
		cmocka_unit_test(state_table_may__known_ways__as_in_the_protocol),
		cmocka_unit_test(docs_protocol__state_table__is_fresh),
	};

	if (argc > 1 && strcmp(argv[1], "--print") == 0) {
		(void)fputs(BEGIN, stdout);
		print_table(stdout);
		return fputs(END, stdout) < 0;
	}
	page = argc > 1 ? argv[1] : NULL;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
