/* SPDX-License-Identifier: BSD-3-Clause */
/* dpdk.eal_args: the spellings that getopt_long() knows, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controlplane/config/parse/eal_parse.h"

#include <stdio.h>
#include <string.h>

static struct cn_eal_args args;
static char why[256];

static void parse__any_spelling__one_whole_word_each(void **state)
{
	static const char *const cases[][2] = {
		{" ", ""},
		{"--iova-mode=va", "--iova-mode=va|"},
		{"  --iova-mode \t va ", "--iova-mode=va|"},
		{"--io pa --no-hp", "--iova-mode=pa|--no-hpet|"},
		{"-n4 -r 2", "-n4|-r2|"},
		{"-d a.so --driver-path='/b c/d.so' -d\"e f\"", "-da.so|-d/b c/d.so|-de f|"},
		{"--numa-mem 0,64", "--socket-mem=0,64|"},
		{"--huge-unlink --huge-dir /x", "--huge-unlink|--huge-dir=/x|"},
		{"--log-level 8 --log-level=pmd.*,DEB", "--log-level=8|--log-level=pmd.*,DEB|"},
		{"--in-memory --no-shconf --proc-type primary", ""},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		char got[256] = "";
		assert_int_equal(cn_eal_parse(cases[i][0], why, sizeof why, &args), 0);
		for (uint32_t k = 0; k < args.n; k++) {
			size_t at = strlen(got);
			(void)snprintf(got + at, sizeof got - at, "%s|", args.arg[k].text);
		}
		assert_string_equal(got, cases[i][1]);
	}
}

static void parse__replacements__noted(void **state)
{
	(void)state;
	assert_int_equal(cn_eal_parse("--socket-mem=64,0,32 -n2", why, sizeof why, &args), 0);
	assert_int_equal(args.memory_mib, 96);
	assert_int_equal(args.n_sockets, 3);
	assert_true(args.arg[0].needs_hugepages && !args.arg[1].needs_hugepages);
	assert_false(args.needs_files || args.sets_layout || args.sets_simd || args.sets_log_level);
	assert_int_equal(
		cn_eal_parse("--legacy --single --force 0 --log-l 7", why, sizeof why, &args), 0);
	assert_true(args.needs_files && args.sets_layout && args.sets_simd && args.sets_log_level);
}

static void parse__refused_unknown_or_bad__named(void **state)
{
	static const char *const cases[][2] = {
		{"-l 0-3", "-l (--lcores) is refused"},
		{"-c0x3", "-c (--coremask) is refused"},
		{"--lcores=0@1", "--lcores is refused"},
		{"--main 1", "--main (--main-lcore) is refused"},
		{"-n 4 -m512", "set dpdk.memory"},
		{"--no-hu", "set dpdk.hugepages"},
		{"--tele", "set dpdk.telemetry"},
		{"-a 3b:00.0", "set dpdk.port.device"},
		{"--vd=net_null0", "--vd (--vdev) is refused"},
		{"--proc-type=secondary", "expected primary"},
		{"--help", "--help is refused"},
		{"-vh", "-v (--version) is refused"},
		{"--log-level=help", "--log-level is \"help\""},
		{"--log-level=9", "--log-level is \"9\""},
		{"--log-level=[,debug", "--log-level is"},
		{"--log-level=pmd:", "--log-level is"},
		{"--socket", "--socket is ambiguous"},
		{"--fast", "--fast is not an option"},
		{"-x", "-x is not an option"},
		{"-- a", "-- is not an option"},
		{"--no-hpet yes", "\"yes\" is neither"},
		{"--huge-unlink never", "\"never\" is neither"},
		{"--no-hpet=1", "--no-hpet takes no value"},
		{"--iova-mode", "--iova-mode has no value"},
		{"--file-prefix --no-huge", "--file-prefix has no value"},
		{"--huge-dir=", "--huge-dir has no value"},
		{"--iova-mode=dc", "expected pa or va"},
		{"--socket-mem=1,,2", "--socket-mem is"},
		{"--socket-mem=64,", "--socket-mem is"},
		{"--socket-mem=0,0", "gives no memory"},
		{"--vfio-vf-token=14d63f20", "expected a UUID"},
		{"--force-max-simd-bitwidth=96", "power of two"},
		{"--base-virtaddr=0x", "hexadecimal"},
		{"--file-prefix=a%d", "without %"},
		{"-r17", "from 1 to 16"},
		{"-n 1 -n 2", "given twice"},
		{"-d 'a.so", "no closing quote"},
		{"--in-memory --legacy-mem", "--in-memory contradicts --legacy-mem"},
		{"--huge-unlink --single-file-segments", "contradicts"},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		why[0] = '\0';
		if (cn_eal_parse(cases[i][0], why, sizeof why, &args) == 0 ||
			strstr(why, cases[i][1]) == NULL) {
			fail_msg("%s: %s", cases[i][0], why);
		}
	}
}

static void parse__too_long_or_too_many__refused(void **state)
{
	char text[2 * CN_EAL_ARG_LEN] = "";

	(void)state;
	for (size_t i = 0; i <= CN_EAL_ARGS_MAX; i++) {
		assert_int_equal(cn_eal_parse(text, why, sizeof why, &args), 0);
		memcpy(text + 4 * i, "-da ", sizeof "-da ");
	}
	assert_int_not_equal(cn_eal_parse(text, why, sizeof why, &args), 0);
	assert_non_null(strstr(why, "limit of 32"));
	for (int len = CN_EAL_ARG_LEN - 2; len < (int)CN_EAL_ARG_LEN + 2; len++) {
		(void)snprintf(text, sizeof text, "-d %0*d", len, 0);
		assert_int_not_equal(cn_eal_parse(text, why, sizeof why, &args), 0);
		assert_non_null(strstr(why, "too long"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(parse__any_spelling__one_whole_word_each),
		cmocka_unit_test(parse__replacements__noted),
		cmocka_unit_test(parse__refused_unknown_or_bad__named),
		cmocka_unit_test(parse__too_long_or_too_many__refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
