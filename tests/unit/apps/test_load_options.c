/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command line: defaults, each option, and what is refused. The error must name the option.
 */
#include "apps/bench/load_options.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 8

static struct cn_load_options opt;
static char said[8192];
static char heard[8192];

/* Parses the words of a line. said: what went to the error stream, heard: to the output. */
static enum cn_load_parsed parse(const char *line)
{
	static char copy[256];
	char *argv[WORDS_MAX + 2] = {(char[]){"coronet-bench"}};
	char *save = NULL;
	int argc = 1;

	strncpy(copy, line, sizeof copy - 1);
	for (char *w = strtok_r(copy, " ", &save); w != NULL; w = strtok_r(NULL, " ", &save)) {
		assert_true(argc <= WORDS_MAX);
		argv[argc++] = w;
	}
	FILE *err = fmemopen(said, sizeof said, "w");
	FILE *out = fmemopen(heard, sizeof heard, "w");
	assert_non_null(err);
	assert_non_null(out);
	enum cn_load_parsed r = cn_load_options_parse(argc, argv, out, err, &opt);
	fclose(err);
	fclose(out);
	return r;
}

static void parse__mode_alone__defaults(void **state)
{
	(void)state;
	assert_int_equal(parse("throughput"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.mode, CN_LOAD_THROUGHPUT);
	assert_int_equal(opt.size_min, 64);
	assert_int_equal(opt.size_max, 64);
	assert_int_equal(opt.n_members, 1);
	assert_int_equal(opt.duration_ns, CN_SEC(5));
	assert_int_equal(opt.count, 0);
	assert_string_equal(opt.group, "coronet-bench");
	assert_false(opt.verify_full || opt.safe || opt.zero_copy || opt.spin || opt.json);
	assert_int_equal(parse("latency"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.count, 10000);
	assert_int_equal(opt.duration_ns, 0);
	assert_int_equal(opt.warmup, 100);
	assert_int_equal(parse("latency -n 50"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.warmup, 5);
	assert_int_equal(parse("rate -r 10 -d 2"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.warmup, 2);
	assert_int_equal(parse("integrity"), CN_LOAD_PARSED_RUN);
	assert_true(opt.verify_full);
}

static void parse__wrong_letter_behind_long_option__named(void **state)
{
	(void)state;
	assert_int_equal(parse("latency --json -xy"), CN_LOAD_PARSED_BAD);
	assert_non_null(strstr(said, "unknown option -x"));
}

static void parse__each_option__stored(void **state)
{
	(void)state;
	assert_int_equal(parse("-s 1K-2M -n 7 integrity -d 1.5 --safe"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.size_min, 1024);
	assert_int_equal(opt.size_max, 2097152);
	assert_int_equal(opt.count, 7);
	assert_int_equal(opt.duration_ns, CN_MS(1500));
	assert_true(opt.safe);
	assert_int_equal(parse("rate --rate=2.5 --warmup=0 -m 3 --group=g"), CN_LOAD_PARSED_RUN);
	assert_true(opt.rate > 2.49 && opt.rate < 2.51);
	assert_int_equal(opt.warmup, 0);
	assert_int_equal(opt.n_members, 3);
	assert_string_equal(opt.group, "g");
	assert_int_equal(parse("throughput --zero-copy --verify=full --seed=9 --spin -j"),
		CN_LOAD_PARSED_RUN);
	assert_true(opt.zero_copy && opt.verify_full && opt.spin && opt.json);
	assert_int_equal(opt.seed, 9);
	assert_int_equal(parse("integrity --verify=edges -s 20M"), CN_LOAD_PARSED_RUN);
	assert_false(opt.verify_full);
	assert_int_equal(opt.size_max, CN_LOAD_SIZE_MAX);
	assert_int_equal(parse("latency --pause=0.01 -d 1 --histogram=h"), CN_LOAD_PARSED_RUN);
	assert_string_equal(opt.histogram, "h");
	assert_int_equal(opt.pause_ns, CN_MS(10));
	assert_int_equal(opt.warmup, 10);
	assert_int_equal(parse("receive -m 2 --connect=1 --timeout=2"), CN_LOAD_PARSED_RUN);
	assert_int_equal(opt.connect_ns, CN_SEC(1));
	assert_int_equal(opt.timeout_ns, CN_SEC(2));
}

static void parse__wrong_line__refused_with_name(void **state)
{
	static const struct {
		const char *line;
		const char *named;
	} rows[] = {
		{"", "mode"},
		{"warp", "'warp'"},
		{"latency rate", "'rate'"},
		{"latency -- x", "'x'"},
		{"latency -s 15", "--size"},
		{"latency -s 21M", "--size"},
		{"latency -s 64-32", "--size"},
		{"latency -s 64-", "--size"},
		{"latency -s -64", "--size"},
		{"latency -s 64KB", "--size"},
		{"latency -s 99999999999999999999", "--size"},
		{"latency -n 0", "--count"},
		{"latency -n -1", "--count"},
		{"latency -n 1x", "--count"},
		{"latency -d 0", "--duration"},
		{"latency -d nan", "--duration"},
		{"latency -d 1e99", "--duration"},
		{"latency -m 0", "--members"},
		{"latency -m 129", "--members"},
		{"latency --seed=-1", "--seed"},
		{"latency --verify=some", "--verify"},
		{"latency --bogus", "--bogus"},
		{"latency -x", "-x"},
		{"latency -jx", "-x"},
		{"latency --json=1", "--json=1"},
		{"latency --size", "--size"},
		{"throughput -r 5", "--rate"},
		{"latency -r 5 --pause 1", "--rate"},
		{"rate", "--rate"},
		{"rate -r 0", "--rate"},
		{"rate -r 0.5 --timeout=1", "--timeout"},
		{"latency --pause=0", "--pause"},
		{"latency --pause=30", "--timeout"},
		{"rate -r 5 --pause=1", "--pause"},
		{"throughput --pause=1", "--pause"},
		{"throughput --histogram=h", "--histogram"},
		{"arrivals -m 2", "--rate"},
		{"arrivals -r 100", "--members"},
		{"arrivals -r 100 -m 2 -s 31-64", "--size"},
		{"arrivals -r 0.5 -m 2", "--timeout"},
		{"arrivals -r 100 -m 2 --pause=1", "--pause"},
		{"throughput -w 5", "--warmup"},
		{"receive", "--members"},
		{"pingpong", "--members"},
		{"echo", "--members"},
		{"receive -m 2 -n 5", "--count"},
		{"echo -m 2 -d 5", "--duration"},
		{"throughput --zero-copy -s 1M", "--zero-copy"},
		{"throughput --api=other", "--api"},
		{"throughput --api=native -s 1M", "1047552"},
		{"throughput --api=native --zero-copy", "--zero-copy"},
		{"throughput --api=embedded", "needs --config"},
		{"throughput --node=1", "need --api=embedded"},
		{"throughput --api=embedded --config=x --node=0", "--node"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		assert_int_equal(parse(rows[i].line), CN_LOAD_PARSED_BAD);
		assert_non_null(strstr(said, rows[i].named));
		assert_int_equal(strncmp(said, "coronet-bench: ", 15), 0);
	}
}

static void parse__long_group__refused(void **state)
{
	char line[200] = "throughput -g ";

	(void)state;
	memset(line + strlen(line), 'g', 128);
	assert_int_equal(parse(line), CN_LOAD_PARSED_RUN);
	line[strlen(line)] = 'g';
	assert_int_equal(parse(line), CN_LOAD_PARSED_BAD);
}

static void parse__help__names_every_mode(void **state)
{
	(void)state;
	assert_int_equal(parse("--help"), CN_LOAD_PARSED_EXIT);
	for (int i = 0; i < CN_LOAD_MODE_N; i++) {
		assert_non_null(strstr(heard, cn_load_options_mode_name((enum cn_load_mode)i)));
	}
	assert_int_equal(parse("-V"), CN_LOAD_PARSED_EXIT);
	assert_non_null(strstr(heard, "coronet-bench"));
}

static void role__of_each_mode__as_documented(void **state)
{
	(void)state;
	assert_int_equal(cn_load_options_role(CN_LOAD_RECEIVE), CN_LOAD_RECEIVER);
	assert_int_equal(cn_load_options_role(CN_LOAD_ECHO_MODE), CN_LOAD_ECHO);
	assert_int_equal(cn_load_options_role(CN_LOAD_PINGPONG), CN_LOAD_PINGER);
	assert_int_equal(cn_load_options_role(CN_LOAD_RATE), CN_LOAD_SENDER);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(parse__mode_alone__defaults),
		cmocka_unit_test(parse__wrong_letter_behind_long_option__named),
		cmocka_unit_test(parse__each_option__stored),
		cmocka_unit_test(parse__wrong_line__refused_with_name),
		cmocka_unit_test(parse__long_group__refused),
		cmocka_unit_test(parse__help__names_every_mode),
		cmocka_unit_test(role__of_each_mode__as_documented),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
