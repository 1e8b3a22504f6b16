/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The grammar of corosync.conf, one line a case. What the cases expect was seen on Corosync 3.1.7,
 * except zero bytes at the ends of a file, which it passes over and we refuse, a byte-order mark,
 * which it takes for a part of the first name, and the free forms of conf_scan.h, which it refuses.
 */
#include "controlplane/config/parse/conf_parse.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define X10  "xxxxxxxxxx"
#define X50  X10 X10 X10 X10 X10
#define X250 X50 X50 X50 X50 X50
#define X510 X250 X250 X10

/* One text. line: of the error, 0 if the text is right. path: an item that must be there. */
struct grammar_case {
	const char *name;
	const char *text;
	unsigned line;
	const char *path;
	const char *value;
};

static const struct grammar_case grammar[] = {
	{"empty file", "", 0, NULL, NULL},
	{"item at top level", "abc: 1\n", 0, "abc", "1"},
	{"byte-order mark",
		"\xef\xbb\xbf"
		"foo {\nabc: 1\n}\n",
		0, "foo.abc", "1"},
	{"part of one", "\xef\xbb", 1, NULL, NULL},
	{"no newline at the end", "abc: 1", 0, "abc", "1"},
	{"carriage return", "foo {\r\nabc: 1\r\n}\r\n", 0, "foo.abc", "1"},
	{"two carriage returns", "foo {\r\r\nabc: 1\r\r\n}\n", 0, "foo.abc", "1"},
	{"carriage return in a comment", "abc: 1\n# x\rabc: 2\n", 0, "abc", "1"},
	{"blanks at both ends", " \tfoo { \n\t abc \t:\t 1 2 \t\n } \n", 0, "foo.abc", "1 2"},
	{"comment", " # foo {\nabc: 1\n", 0, "abc", "1"},
	{"no comment after a value", "abc: 1 # x\n", 0, "abc", "1 # x"},
	{"value with colon and brace", "abc: a:b}\n", 0, "abc", "a:b}"},
	{"value with opening brace", "abc: a{b\n", 1, NULL, NULL},
	{"empty value", "abc:\n", 0, "abc", ""},
	{"bytes above 127", "abc: \xc3\xa9\n", 0, "abc", "\xc3\xa9"},
	{"colon after the name", "foo: {\nabc: 1\n}\n", 0, "foo.abc", "1"},
	{"colons and blanks after the name", "foo : : {\nabc: 1\n}\n", 0, "foo.abc", "1"},
	{"brace at the name", "foo{\nabc: 1\n}\n", 0, "foo.abc", "1"},
	{"no name", "abc: 1\n{\n}\n", 2, NULL, NULL},
	{"text after opening brace", "foo { x\n}\n", 1, NULL, NULL},
	{"comment after opening brace", "foo { # x\n}\n", 0, NULL, NULL},
	{"section on one line", "foo { }\n", 0, NULL, NULL},
	{"IPv6 on one line", "foo { abc: fd00:: def:fe80::1 }\n", 0, "foo.def", "fe80::1"},
	{"list on one line", "foo { abc: 1 2, def: 3 }\n", 0, "foo.abc", "1 2"},
	{"whole lines after one-line sections", "foo { }\nabc: a b: c\n", 0, "abc", "a b: c"},
	{"comment after linknumber", "totem {\ninterface {\nlinknumber: 3 # x\nttl: 2\n}\n}\n", 0,
		"totem.interface.3.ttl", "2"},
	{"text after closing brace", "foo {\n} x\n", 2, NULL, NULL},
	{"text before closing brace", "foo {\nx }\n", 2, NULL, NULL},
	{"closing brace too many", "foo {\n}\n}\n", 3, NULL, NULL},
	{"closing brace missing", "foo {\nabc: 1\n", 2, NULL, NULL},
	{"a word alone", "foo {\nbar\n}\n", 2, NULL, NULL},
	{"line of 510", "#" X250 X250 "xxxxxxxxx\nabc: 1\n", 0, "abc", "1"},
	{"line of 511", "abc: 1\n#" X510 "\n", 2, NULL, NULL},
	{"last line of 510", X510 ":", 1, NULL, NULL}, /* fits, but is too long for a key */
	{"blank line of 511", "                    " X250 X250 "\n", 1, NULL, NULL},
	{"short key", "ab: 1\n", 1, NULL, NULL},
	{"blank in key", "totem {\nto ken: 1\n}\n", 2, NULL, NULL},
	{"percent in key", "totem {\nt%ken: 1\n}\n", 2, NULL, NULL},
	{"empty key", "totem {\n: 1\n}\n", 0, "totem.", "1"},
	{"key of 253", X250 "xxx: 1\n", 0, X250 "xxx", "1"},
	{"key of 254", X250 "xxxx: 1\n", 1, NULL, NULL},
	{"section of 252 and key", X250 "xx {\nk: 1\n}\n", 0, X250 "xx.k", "1"},
	{"section of 253 and key", X250 "xxx {\nk: 1\n}\n", 2, NULL, NULL},
	{"section of 254", X250 "xxxx {\n}\n", 1, NULL, NULL},
	{"last of equal keys", "abc: 1\nabc: 2\n", 0, "abc", "2"},
	{"sections merge", "foo {\nabc: 1\n}\nfoo {\ndef: 2\n}\n", 0, "foo.abc", "1"},
	{"interface without number", "totem {\ninterface {\nttl: 2\n}\n}\n", 0,
		"totem.interface.0.ttl", "2"},
	{"interface number at the end", "totem {\ninterface {\nttl: 2\nlinknumber: 3\n}\n}\n", 0,
		"totem.interface.3.ttl", "2"},
	{"interface number 8", "totem {\ninterface {\nttl: 2\nlinknumber: 8\n}\n}\n", 4, NULL,
		NULL},
	{"interface number 8, empty", "totem {\ninterface {\nlinknumber: 8\n}\n}\n", 0, NULL, NULL},
	{"interface number -1", "totem {\ninterface {\nlinknumber: -1\n}\n}\n", 3, NULL, NULL},
	{"interface numbered twice",
		"totem {\ninterface {\nlinknumber: 9\nlinknumber: 1\nttl: 5\n}\n}\n", 0,
		"totem.interface.1.ttl", "5"},
	{"ringnumber is no number", "totem {\ninterface {\nringnumber: 2\n}\n}\n", 0,
		"totem.interface.0.ringnumber", "2"},
	{"interface elsewhere", "foo {\ninterface {\nttl: 2\n}\n}\n", 0, "foo.interface.ttl", "2"},
	{"section in interface", "totem {\ninterface {\nfoo {\nbar: 2\n}\n}\n}\n", 0,
		"totem.interface.0.foo.bar", "2"},
	{"member",
		"totem {\ninterface {\nmember {\nmemberaddr: a\n}\nmember {\nmemberaddr: "
		"b\n}\n}\n}\n",
		0, "totem.interface.0.member.1", "b"},
	{"other key in member", "totem {\ninterface {\nmember {\nfoo: a\n}\n}\n}\n", 4, NULL, NULL},
	{"nodes are counted", "nodelist {\nnode {\n}\nnode {\nname: b\n}\n}\n", 0,
		"nodelist.node.1.name", "b"},
	{"second nodelist starts again",
		"nodelist {\nnode {\nname: a\n}\n}\nnodelist {\nnode {\nname: b\n}\n}\n", 0,
		"nodelist.node.0.name", "b"},
	{"section in node", "nodelist {\nnode {\nfoo {\nbar: 1\n}\n}\nnode {\nname: b\n}\n}\n", 0,
		"nodelist.node.1.name", "b"},
	{"subsystem", "logging {\nlogger_subsys {\ndebug: on\nsubsys: CPG\n}\n}\n", 0,
		"logging.logger_subsys.CPG.debug", "on"},
	{"subsystem without name", "logging {\nlogger_subsys {\ndebug: on\n}\n}\n", 4, NULL, NULL},
	{"subsystem with a blank", "logging {\nlogger_subsys {\nsubsys: A B\n}\n}\n", 3, NULL,
		NULL},
	{"other daemon", "logging {\nlogging_daemon {\nname: q\ndebug: on\n}\n}\n", 0,
		"logging.logging_daemon.q.debug", "on"},
	{"subsystem of other daemon",
		"logging {\nlogging_daemon {\nname: q\nsubsys: S\ndebug: on\n}\n}\n", 0,
		"logging.logging_daemon.q.S.debug", "on"},
	{"this daemon", "logging {\nlogging_daemon {\nname: corosync\ndebug: on\n}\n}\n", 0,
		"logging.debug", "on"},
	{"subsystem of this daemon",
		"logging {\nlogging_daemon {\nname: corosync\nsubsys: S\ndebug: on\n}\n}\n", 0,
		"logging.logger_subsys.S.debug", "on"},
	{"daemon without name", "logging {\nlogging_daemon {\ndebug: on\n}\n}\n", 4, NULL, NULL},
	{"users are counted", "uidgid {\nuid: a\nuid: b\ngid: c\n}\n", 0, "uidgid.1.uid", "b"},
	{"other key in uidgid", "uidgid {\nfoo: a\n}\n", 2, NULL, NULL},
	{"quorum device", "quorum {\ndevice {\nnet {\nhost: h\n}\n}\n}\n", 0,
		"quorum.device.net.host", "h"},
	{"dpdk ports", "dpdk {\nport {\nlinknumber: 1\ndevice: d\n}\n}\n", 0, "dpdk.port.1.device",
		"d"},
};

static void run_grammar(const struct grammar_case *c)
{
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	char where[32];

	int err = cn_conf_parse_text(&t, &d, "f", c->text, strlen(c->text), CN_CONF_ALL);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	if ((err != 0) != (c->line != 0) || d.n_errors > 1) {
		fail_msg("%s: result %d, %s", c->name, err, d.n != 0 ? d.d[0].text : "no finding");
	}
	if (c->line != 0) {
		(void)snprintf(where, sizeof where, "f:%u: ", c->line);
		if (d.d[0].line != c->line || strncmp(d.d[0].text, where, strlen(where)) != 0) {
			fail_msg("%s: expected line %u: %s", c->name, c->line, d.d[0].text);
		}
	}
	if (c->path != NULL) {
		const struct cn_conf_item *item = cn_conf_tree_get(&t, c->path);
		if (item == NULL || strcmp(item->value, c->value) != 0) {
			fail_msg("%s: no %s with %s", c->name, c->path, c->value);
		}
	}
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void cn_conf_parse_text__grammar_case__accepted_or_refused_at_its_line(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(grammar); i++) {
		run_grammar(&grammar[i]);
	}
}

static void cn_conf_parse_text__zero_byte__refused(void **state)
{
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};

	(void)state;
	assert_true(cn_conf_parse_text(&t, &d, "f", "abc: 1\nd\0ef: 2\n", 15, CN_CONF_ALL) < 0);
	assert_int_equal(d.d[0].line, 2);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

/* 127 sections of one letter fill a path of 253; the next one is refused, empty or not. */
static void cn_conf_parse_text__nesting__bounded(void **state)
{
	char text[200 * 4 + 1] = "";
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};

	(void)state;
	for (size_t i = 0; i < 200; i++) {
		memcpy(text + 4 * i, "a {\n", 5);
	}
	assert_true(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL) < 0);
	assert_int_equal(d.d[0].line, 128);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

/* Soft errors do not hide each other. */
static void cn_conf_parse_text__two_bad_sections__both_reported(void **state)
{
	static const char text[] = "uidgid {\nfoo: 1\nbar: 2\n}\n";
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};

	(void)state;
	assert_true(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL) < 0);
	assert_int_equal(d.n_errors, 2);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

static void write_file(const char *dir, const char *name, const char *text)
{
	char path[256];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

static void remove_file(const char *dir, const char *name)
{
	char path[256];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	assert_int_equal(remove(path), 0);
}

/* One file of uidgid.d and the line of the error in it; 0: fine. */
static const struct {
	const char *text;
	unsigned line;
} uidgid_files[] = {
	{"uidgid {\nuid: root\n}\n", 0},
	{"totem {\ntoken: 5\n}\n", 1},
	{"abc: 1\n", 1},
	{"uidgid {\nfoo: 1\n}\n", 2},
	{"uidgid {\nuid: 1\n", 2},
};

static void cn_conf_parse_file__uidgid_directory__read_and_limited(void **state)
{
	char dir[] = "/tmp/coronet-test-XXXXXX";
	char path[256];

	(void)state;
	assert_non_null(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/uidgid.d", dir);
	assert_int_equal(mkdir(path, 0700), 0);
	(void)snprintf(path, sizeof path, "%s/uidgid.d/sub", dir);
	assert_int_equal(mkdir(path, 0700), 0);
	write_file(dir, "c.conf", "uidgid {\ngid: 7\n}\n");
	(void)snprintf(path, sizeof path, "%s/c.conf", dir);
	for (size_t i = 0; i < CN_ARRAY_LEN(uidgid_files); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		write_file(dir, "uidgid.d/.x", uidgid_files[i].text);
		t = (struct cn_conf_tree){0};
		int err = cn_conf_parse_file(&t, &d, path);
		assert_int_equal(err != 0, uidgid_files[i].line != 0);
		assert_int_equal(d.n != 0 ? d.d[0].line : 0, uidgid_files[i].line);
		if (err == 0) {
			assert_string_equal(cn_conf_tree_get(&t, "uidgid.1.uid")->value, "root");
			assert_string_equal(cn_conf_tree_get(&t, "uidgid.0.gid")->value, "7");
		}
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
	remove_file(dir, "uidgid.d/.x");
	remove_file(dir, "uidgid.d/sub");
	remove_file(dir, "uidgid.d");
	remove_file(dir, "c.conf");
	assert_int_equal(rmdir(dir), 0);
}

static void cn_conf_parse_file__no_file_or_directory__refused_without_line(void **state)
{
	static const char *const paths[] = {"/nonexistent/corosync.conf", "/tmp", "/dev/zero"};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(paths); i++) {
		struct cn_conf_tree t;
		struct cn_conf_diags d = {0};
		t = (struct cn_conf_tree){0};
		assert_true(cn_conf_parse_file(&t, &d, paths[i]) < 0);
		assert_int_equal(d.n_errors, 1);
		assert_int_equal(d.d[0].line, 0);
		assert_int_equal(cn_conf_diag_exit_status(&d), CN_EXIT_CONFIG);
		cn_conf_tree_fini(&t);
		cn_conf_diag_fini(&d);
	}
}

static void cn_conf_parse_file__pipe_of_this_process__read_to_its_end(void **state)
{
	static const char text[] = "totem {\nversion: 2\n}\n";
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	char path[32];
	int ends[2];

	(void)state;
	assert_int_equal(pipe(ends), 0);
	assert_int_equal(write(ends[1], text, sizeof text - 1), sizeof text - 1);
	for (int i = 0; i < 200; i++) { /* the reader's buffer grows twice */
		assert_int_equal(dprintf(ends[1], "#%98s\n", ""), 100);
	}
	assert_true(dprintf(ends[1], "quorum {\nexpected_votes: 3\n}\n") > 0);
	assert_int_equal(close(ends[1]), 0);
	(void)snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
	assert_int_equal(cn_conf_parse_file(&t, &d, path), 0);
	assert_string_equal(cn_conf_tree_get(&t, "totem.version")->value, "2");
	assert_string_equal(cn_conf_tree_get(&t, "quorum.expected_votes")->value, "3");
	assert_int_equal(close(ends[0]), 0);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_parse_text__grammar_case__accepted_or_refused_at_its_line),
		cmocka_unit_test(cn_conf_parse_text__zero_byte__refused),
		cmocka_unit_test(cn_conf_parse_text__nesting__bounded),
		cmocka_unit_test(cn_conf_parse_text__two_bad_sections__both_reported),
		cmocka_unit_test(cn_conf_parse_file__uidgid_directory__read_and_limited),
		cmocka_unit_test(cn_conf_parse_file__no_file_or_directory__refused_without_line),
		cmocka_unit_test(cn_conf_parse_file__pipe_of_this_process__read_to_its_end),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
