/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reading a configuration takes work in proportion to its size. The work is the number of basic
 * blocks executed: the code under test is compiled with -fsanitize-coverage=trace-pc.
 */
#include "controlplane/config/parse/conf_parse.h"
#include "rings/base/limits.h"
#include "tests/unit/support/large_conf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* cmocka.h needs the headers above. */
#include <cmocka.h>

static uint64_t n_blocks;

/* The compiler calls it in every basic block. */
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void)
{
	n_blocks++;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static uint64_t work_of_nodes(unsigned n)
{
	char *text = cn_large_conf_text(n);

	assert_non_null(text);
	n_blocks = 0;
	assert_true(cn_large_conf_read(text));
	free(text);
	return n_blocks;
}

static uint64_t work_of_repeated_names(unsigned n)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_tree t = {0};
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	assert_non_null(out);
	(void)fputs("logging {\nlogging_daemon {\n", out);
	for (unsigned i = 0; i < n; i++) {
		(void)fputs("name: corosync\n\n# comment\n", out);
	}
	(void)fputs("}\n}\n", out);
	assert_int_equal(fclose(out), 0);
	n_blocks = 0;
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, len, CN_CONF_ALL), 0);
	cn_conf_tree_fini(&t);
	free(text);
	return n_blocks;
}

/* Sorting adds a logarithm to a small part of the work; 3 % allow for it. */
static void assert_linear(uint64_t (*work)(unsigned), unsigned n)
{
	uint64_t small = work(n / 8);
	uint64_t large = work(n);

	print_message("%llu basic blocks for %u, %llu for %u\n", (unsigned long long)small, n / 8,
		(unsigned long long)large, n);
	assert_in_range(large, 4 * small, 8 * small * 103 / 100);
}

static void read__eight_times_the_nodes__eight_times_the_work(void **state)
{
	(void)state;
	assert_linear(work_of_nodes, CN_NODES_MAX);
}

static void parse__eight_times_the_repeats__eight_times_the_work(void **state)
{
	(void)state;
	assert_linear(work_of_repeated_names, 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(read__eight_times_the_nodes__eight_times_the_work),
		cmocka_unit_test(parse__eight_times_the_repeats__eight_times_the_work),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
