/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of keys: looking rows up, reading values, the nearest known name, the check of a tree.
 */
#include "controlplane/config/conf.h"
#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const struct {
	const char *path;
	const char *row; /* NULL: unknown */
} paths[] = {
	{"totem.token", "totem.token"},
	{"totem.toke", NULL},
	{"totem.tokens", NULL},
	{"totem.interface.0.ttl", "totem.interface.#.ttl"},
	{"totem.interface.x.ttl", NULL},
	{"totem.interface.0.member.12", "totem.interface.#.member.#"},
	{"nodelist.node.384.ring07_addr", "nodelist.node.#.ring#_addr"},
	{"nodelist.node.0.ringx_addr", NULL},
	{"logging.logger_subsys.CPG.debug", "logging.logger_subsys.*.debug"},
	{"logging.logger_subsys..debug", NULL},
	{"quorum.device.votes", "quorum.device.votes"},
	{"quorum.device.net.host", "quorum.device.**"},
	{"quorum.device.", NULL},
	{"resources.system.load_15min.poll_period", "resources.system.*.poll_period"},
	{"resources.system.load_15min.max", "resources.**"},
	{"coronet.a.b.c", "coronet.**"},
	{"token", NULL},
};

static void cn_schema_find__path__its_row(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(paths); i++) {
		const struct cn_schema_row *row = cn_schema_find(paths[i].path);
		if ((row == NULL) != (paths[i].row == NULL) ||
			(row != NULL && strcmp(row->key, paths[i].row) != 0)) {
			fail_msg("%s: %s", paths[i].path, row != NULL ? row->key : "no row");
		}
	}
}

static void cn_schema_section_known__path__only_whole_names(void **state)
{
	(void)state;
	assert_true(cn_schema_section_known("", 0));
	assert_true(cn_schema_section_known("totem.x", 5));
	assert_false(cn_schema_section_known("tote", 4));
	assert_true(cn_schema_section_known("totem.interface", 15));
	assert_true(cn_schema_section_known("totem.interface.3", 17));
	assert_false(cn_schema_section_known("totem.token", 11));
	assert_true(cn_schema_section_known("quorum.device.net.any", 21));
	assert_false(cn_schema_section_known("aisexec", 7));
}

static void cn_schema_index__row_with_two_numbers__each_found(void **state)
{
	static const char path[] = "nodelist.node.17.ring05_addr";
	const struct cn_schema_row *row = cn_schema_find(path);

	(void)state;
	assert_int_equal(cn_schema_index(row, path, 0), 17);
	assert_int_equal(cn_schema_index(row, path, 1), 5);
	assert_int_equal(
		cn_schema_index(row, "nodelist.node.99999999999999999999999.ring1_addr", 0),
		UINT32_MAX);
}

#define OK     CN_SCHEMA_OK
#define NAN    CN_SCHEMA_NOT_A_NUMBER
#define RANGE  CN_SCHEMA_OUT_OF_RANGE
#define NOWORD CN_SCHEMA_NOT_A_WORD

static const struct {
	const char *key;
	const char *text;
	enum cn_schema_result result;
	uint64_t value;
} values[] = {
	{"totem.token", "5000", OK, 5000},
	{"totem.token", "+5000", OK, 5000},
	{"totem.token", "4294967295", OK, UINT32_MAX},
	{"totem.token", "4294967296", RANGE, 0},
	{"totem.token", "99999999999999999999", RANGE, 0},
	{"totem.token", "-1", RANGE, 0},
	{"totem.token", "", NAN, 0},
	{"totem.token", "0x100", NAN, 0},
	{"totem.token", "5000 1", NAN, 0},
	{"totem.token", "- 5", NAN, 0},
	{"totem.join", "29", RANGE, 0},
	{"totem.join", "30", OK, 30},
	{"totem.join", "0", OK, 0},
	{"totem.hold", "13", RANGE, 0},
	{"totem.hold", "14", OK, 14},
	{"totem.token_retransmit", "29", RANGE, 0},
	{"totem.token_warning", "100", OK, 100},
	{"totem.token_warning", "101", RANGE, 0},
	{"totem.version", "2", OK, 2},
	{"totem.version", "3", RANGE, 0},
	{"totem.config_version", "18446744073709551615", OK, UINT64_MAX},
	{"totem.config_version", "-1", OK, UINT64_MAX},
	{"totem.config_version", "18446744073709551616", RANGE, 0},
	{"totem.config_version", "x", NAN, 0},
	{"totem.knet_compression_level", "-2147483648", OK, (uint64_t)INT32_MIN},
	{"totem.knet_compression_level", "2147483648", RANGE, 0},
	{"totem.interface.0.mcastport", "65535", OK, 65535},
	{"totem.interface.0.mcastport", "65536", RANGE, 0},
	{"totem.interface.0.ttl", "255", OK, 255},
	{"totem.interface.0.ttl", "256", RANGE, 0},
	{"quorum.two_node", "yes", NAN, 0},
	{"quorum.two_node", "300", RANGE, 0},
	{"totem.transport", "udpu", OK, CN_CONF_UDPU},
	{"totem.transport", "UDPU", NOWORD, 0},
	{"totem.transport", "", NOWORD, 0},
	{"totem.transport", "udpux", NOWORD, 0},
	{"totem.ip_version", "ipv6-4", OK, CN_CONF_IPV6_4},
	{"totem.idle", "yield", OK, CN_CONF_YIELD},
	{"totem.busy_poll", "0", OK, 0},
	{"totem.busy_poll", "10001", RANGE, 0},
	{"totem.knet_compression_model", "none", NOWORD, 0},
	{"totem.window_frames", "16384", OK, 16384},
	{"totem.window_frames", "16385", RANGE, 0},
	{"totem.poll_core", "-1", RANGE, 0},
	{"logging.to_stderr", "on", OK, 3},
	{"logging.to_stderr", "YES", NOWORD, 0},
	{"logging.debug", "yes", NOWORD, 0},
	{"logging.timestamp", "hires", OK, CN_CONF_TIMESTAMP_HIRES},
	{"logging.syslog_priority", "EMERG", OK, 0},
	{"logging.syslog_priority", "warn", NOWORD, 0},
	{"logging.syslog_facility", "authpriv", OK, 10},
	{"logging.syslog_facility", "DAEMON", NOWORD, 0},
	{"logging.syslog_facility", "local8", NOWORD, 0},
	{"totem.cluster_name", "", OK, 0},
};

static void cn_schema_value__text__value_or_reason(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(values); i++) {
		struct cn_schema_value v = {0};
		enum cn_schema_result r =
			cn_schema_value(cn_schema_find(values[i].key), values[i].text, &v);
		if (r != values[i].result || v.u != values[i].value) {
			fail_msg("%s: \"%s\": %u", values[i].key, values[i].text, (unsigned)r);
		}
	}
}

static void cn_schema_store__every_row_with_a_field__loads_as_stored(void **state)
{
	struct cn_conf *c = calloc(1, sizeof *c);
	struct cn_conf_link *l = &c->link[3];
	struct cn_conf_node *n = calloc(1, sizeof *n);
	size_t tried = 0;

	(void)state;
	c->nodes = n;
	c->n_nodes = 1;
	c->logging.n_subsys = 1;
	void *const bases[] = {c, l, n, &c->logging.subsys[0], &c->dpdk.port[0]};
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const struct cn_schema_row *row = &cn_schema_rows[i];
		char text[CN_CONF_LINE_MAX];
		char back[CN_CONF_LINE_MAX];
		struct cn_schema_value v;
		if (row->offset == 0) {
			continue;
		}
		if (!cn_schema_word(row->words, 1, text, sizeof text)) {
			(void)snprintf(text, sizeof text, "%d", row->max != 0 ? (int)row->min : 9);
		}
		assert_int_equal(cn_schema_value(row, text, &v), CN_SCHEMA_OK);
		assert_int_equal(cn_schema_store(row, &v, bases[row->owner]), 0);
		assert_true(cn_schema_load(row, bases[row->owner], back, sizeof back));
		assert_string_equal(back, text);
		tried++;
	}
	assert_true(tried > 60);
	cn_conf_fini(c);
	free(c);
}

/* A row that two columns contradict, or that a reader cannot understand. */
static void cn_schema_rows__every_row__consistent(void **state)
{
	(void)state;
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const struct cn_schema_row *row = &cn_schema_rows[i];
		char allowed[256];
		assert_non_null(row->help);
		assert_true(strchr(row->key, '.') != NULL);
		assert_true(row->max == 0 || row->type < CN_SCHEMA_U64);
		assert_true(row->type < CN_SCHEMA_WORD || row->words != NULL);
		assert_true((row->flags & CN_SCHEMA_LENIENT) == 0 || row->deflt != NULL);
		assert_true(cn_schema_allowed(row, allowed, sizeof allowed) == allowed);
		assert_true(strlen(allowed) > 5 && strlen(allowed) < 200);
		for (size_t k = 0; k < i; k++) {
			assert_string_not_equal(row->key, cn_schema_rows[k].key);
		}
	}
}

static void cn_schema_allowed__kinds_of_rows__readable(void **state)
{
	static const struct {
		const char *key;
		const char *text;
	} cases[] = {
		{"totem.join", "numbers from 30 to 4294967295 (ms), or 0 for the default"},
		{"totem.version", "only 2"},
		{"logging.debug", "off, on or trace"},
		{"totem.token_warning", "numbers from 0 to 100 (%)"},
		{"totem.cluster_name", "any text"},
	};
	char ret[256];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		assert_string_equal(
			cn_schema_allowed(cn_schema_find(cases[i].key), ret, sizeof ret),
			cases[i].text);
	}
}

static const struct {
	const char *path;
	size_t section_len;
	bool is_section;
	const char *found; /* NULL: nothing */
} near[] = {
	{"totem.tokn", 5, false, "token"},
	{"totem.tkoen", 5, false, "token"},
	{"totem.window_sise", 5, false, "window_size"},
	{"totem.interface.0.mcast_port", 17, false, "mcastport"},
	{"totem.interfaces", 5, true, "interface"},
	{"nodelist.node.0.nodid", 15, false, "nodeid"},
	{"tottem", 0, true, "totem"},
	{"loging", 0, true, "logging"},
	{"nodelist.token", 8, false, "totem.token"},
	{"token", 0, false, "totem.token"},
	{"aisexec", 0, true, NULL},
	{"totem.completely_different", 5, false, NULL},
};

static void cn_schema_nearest__misspelt_name__known_one(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(near); i++) {
		char ret[CN_CONF_PATH_MAX + 1] = "";
		bool found = cn_schema_nearest(
			near[i].path, near[i].section_len, near[i].is_section, ret, sizeof ret);
		if (found != (near[i].found != NULL) ||
			(found && strcmp(ret, near[i].found) != 0)) {
			fail_msg("%s: \"%s\"", near[i].path, ret);
		}
	}
}

/* Each text and what the check says first: error or warning, line, a part of the sentence. */
static const struct {
	const char *text;
	char kind; /* 'e', 'w', or '-' for nothing */
	unsigned line;
	const char *part;
} checks[] = {
	{"totem {\ntoken: 5000\n}\n", '-', 0, NULL},
	{"totem {\n\ntoken: abc\n}\n", 'e', 3, "expected numbers from 0 to 4294967295 (ms)"},
	{"totem {\ntransport: tcp\n}\n", 'e', 2, "expected knet, udpu, udp, dpdk or rdma"},
	{"logging {\ndebug: maybe\n}\n", 'e', 2, "expected off, on or trace"},
	{"totem {\ntokn: 1\n}\n", 'w', 2, "the nearest known name is \"token\""},
	{"foo {\nbar: 1\nbaz {\nx: 1\n}\n}\n", 'w', 1, "unknown section \"foo\""},
	{"totem {\nblock_unlisted_ips: maybe\n}\n", 'w', 2, "the default \"yes\" applies"},
	{"totem {\nsecauth: yes\n}\n", 'w', 2, "the default \"off\" applies"},
	{"logging {\nto_file: yes\n}\n", 'w', 2, "write to_logfile instead"},
	{"quorum {\nprovider: corosync_votequorum\ndevice {\nnet {\nhost: h\n}\n}\n}\n", '-', 0,
		NULL},
	{"quorum {\nexpected_votes: x\n}\n", 'e', 2, "not a number"},
	{"resources {\nsystem {\nload_15min {\npoll_period: x\n}\n}\n}\n", 'e', 4, "not a number"},
	{"nozzle {\nname: x\n}\npload {\ncount: 1\n}\ncoronet {\nx: 1\n}\n", '-', 0, NULL},
	{"nozzle {\nnames: x\n}\n", 'w', 2, "\"name\""},
};

static void cn_schema_check__tree__finding_at_its_line(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(checks); i++) {
		const char *text = checks[i].text;
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		t = (struct cn_conf_tree){0};
		assert_int_equal(
			cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
		cn_schema_check(&t, &d);
		assert_int_equal(d.n, checks[i].kind == '-' ? 0 : 1);
		if (d.n == 1 &&
			(d.d[0].error != (checks[i].kind == 'e') || d.d[0].line != checks[i].line ||
				strstr(d.d[0].text, checks[i].part) == NULL)) {
			fail_msg("%s", d.d[0].text);
		}
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_schema_print_markdown__page__lists_every_key(void **state)
{
	char *page = NULL;
	size_t size = 0;
	size_t rows = 0;
	FILE *out = open_memstream(&page, &size);

	(void)state;
	assert_non_null(out);
	assert_int_equal(cn_schema_print_markdown(out), 0);
	assert_int_equal(fclose(out), 0);
	for (const char *at = page; (at = strstr(at, "\n| `")) != NULL; at++) {
		rows++;
	}
	assert_int_equal(rows, cn_schema_rows_n);
	free(page);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_schema_find__path__its_row),
		cmocka_unit_test(cn_schema_section_known__path__only_whole_names),
		cmocka_unit_test(cn_schema_index__row_with_two_numbers__each_found),
		cmocka_unit_test(cn_schema_value__text__value_or_reason),
		cmocka_unit_test(cn_schema_store__every_row_with_a_field__loads_as_stored),
		cmocka_unit_test(cn_schema_rows__every_row__consistent),
		cmocka_unit_test(cn_schema_allowed__kinds_of_rows__readable),
		cmocka_unit_test(cn_schema_nearest__misspelt_name__known_one),
		cmocka_unit_test(cn_schema_check__tree__finding_at_its_line),
		cmocka_unit_test(cn_schema_print_markdown__page__lists_every_key),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
