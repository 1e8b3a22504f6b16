/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine loader, with modules made for it: good ones, and one for each thing that can be wrong.
 */
#include "controlplane/engines/loader.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char dir[64];
static char text[4096];
static size_t text_len;
static struct cn_loader *l;
static uint32_t n_told;
static uint32_t n_wanted;
static bool link_full;
static size_t wanted;
static uint32_t wanted_by;

/* --- the daemon's side --- */

static void op_notes(void *env)
{
	(void)env;
	n_told++;
}

static bool op_want(void *env, uint32_t idx, size_t bytes)
{
	(void)env;
	if (link_full) {
		return false;
	}
	n_wanted++;
	wanted_by = idx;
	wanted = bytes;
	return true;
}

static void op_reply(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	(void)env;
	text_len += (size_t)snprintf(text + text_len, sizeof text - text_len, "%llu: %u %.*s\n",
		(unsigned long long)client, error, (int)len, (const char *)data);
}

static void op_log(void *env, int priority, const char *line)
{
	(void)env;
	(void)priority;
	if (sizeof text - text_len < 256) {
		return; /* the cases that say so much look at the beginning */
	}
	text_len += (size_t)snprintf(text + text_len, sizeof text - text_len, "%s\n", line);
}

static const struct cn_loader_ops ops = {
	.notes = op_notes, .want = op_want, .reply = op_reply, .log = op_log};

static void expect(const char *what)
{
	assert_string_equal(text, what);
	text_len = 0;
	text[0] = '\0';
}

/* --- a directory of modules --- */

static const char *const modules[] = {"good", "late", "twin", "old", "short", "bare", "broken",
	"mute", "halfsync", "far", "unused", "first", "onunused", "lonely", "hen", "egg",
	"turnless"};

static int setup(void **state)
{
	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_loader_XXXXXX");
	l = NULL;
	n_told = n_wanted = 0;
	link_full = false;
	text_len = 0;
	text[0] = '\0';
	return mkdtemp(dir) == NULL;
}

static void path_of(char *buf, size_t cap, const char *module)
{
	(void)snprintf(buf, cap, "%s/%s.so", dir, module);
}

static int teardown(void **state)
{
	char path[128];

	(void)state;
	cn_loader_close(l);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(modules); i++) {
		path_of(path, sizeof path, modules[i]);
		(void)unlink(path);
	}
	path_of(path, sizeof path, "junk");
	(void)unlink(path);
	(void)rmdir(dir);
	return 0;
}

static void install(const char *module)
{
	char target[512];
	char path[128];

	(void)snprintf(target, sizeof target, "%s/%s.so", MODULE_DIR, module);
	path_of(path, sizeof path, module);
	assert_int_equal(symlink(target, path), 0);
}

static int open_loader(char *err, size_t errlen)
{
	struct cn_loader_conf conf = {.size = sizeof conf, .dir = dir, .node = 3};

	return cn_loader_open(&conf, &ops, NULL, &l, err, errlen);
}

static void must_open(void)
{
	char err[512] = "";

	if (open_loader(err, sizeof err) != 0) {
		fail_msg("%s", err);
	}
}

/** Opening fails and says why. */
static void must_fail(int rc, const char *why)
{
	char err[512] = "";

	assert_int_equal(open_loader(err, sizeof err), rc);
	assert_null(l);
	if (strstr(err, why) == NULL) {
		fail_msg("'%s' does not say '%s'", err, why);
	}
}

static enum cn_verdict message(uint32_t idx, uint16_t function, const char *data)
{
	const struct cn_loader_engine *e = cn_loader_get(l, idx);
	struct cn_svc_msg m = {
		.data = (const uint8_t *)data, .len = (uint32_t)strlen(data), .function = function};

	return e->engine->ordered->message(e->e, &m);
}

/* --- cases --- */

static void loader_open__several_modules__by_service_number_stopped_by_priority(void **state)
{
	(void)state;
	install("late"); /* service 12, priority 2 */
	install("good"); /* service 9, priority 1 */
	install("far");  /* service 63, priority 9 */
	must_open();
	expect("good starts\nlate starts\nfar starts\n");
	assert_int_equal(cn_loader_count(l), 3);
	assert_string_equal(cn_loader_get(l, 0)->engine->name, "good");
	assert_non_null(strstr(cn_loader_get(l, 0)->path, "good.so"));
	assert_ptr_equal(cn_loader_find(l, 9), cn_loader_get(l, 0));
	assert_ptr_equal(cn_loader_find(l, 12), cn_loader_get(l, 1));
	assert_ptr_equal(cn_loader_find(l, 63), cn_loader_get(l, 2));
	assert_null(cn_loader_find(l, 10));
	cn_loader_close(l);
	l = NULL;
	expect("far stops\nlate stops\ngood stops\n");
	cn_loader_close(NULL);
}

static void loader_open__empty_directory__refused(void **state)
{
	(void)state;
	must_fail(-ENOENT, "contains no engine: check the installation, or -E");
}

static void loader_open__something_is_wrong__refused_by_name(void **state)
{
	static const struct {
		const char *module;
		int rc;
		const char *why;
	} t[] = {
		{"old", -EINVAL, "another version"},
		{"short", -EINVAL, "rebuild it"},
		{"bare", -EINVAL, "exports no cn_engine_v1"},
		{"mute", -EINVAL, "no handler for its messages"},
		{"halfsync", -EINVAL, "without handlers for it"},
		{"twin", -EINVAL, "service number of another"},
		{"broken", -EIO, "failed to start"},
		{"turnless", -EINVAL, "without handlers for it"},
		{"lonely", -ENOENT, "needs engine nobody, which is not installed"},
		{"hen", -ENOENT, "needs engine egg, which is not installed"},
	};

	(void)state;
	install("good");
	for (uint32_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		char path[128];
		install(t[i].module);
		must_fail(t[i].rc, t[i].why);
		must_fail(t[i].rc, ".so");
		path_of(path, sizeof path, t[i].module);
		assert_int_equal(unlink(path), 0);
		text_len = 0; /* good may have been started and stopped */
	}
	must_open();
}

static void loader_open__an_engine_needs_another__started_after_it_stopped_before(void **state)
{
	(void)state;
	install("first"); /* service 3, needs the one with 12 */
	install("good");
	install("late");
	must_open();
	expect("good starts\nlate starts\nfirst starts\n");
	assert_string_equal(cn_loader_get(l, 0)->engine->name, "first"); /* still by service */
	assert_null(cn_loader_idle(l, 0));
	cn_loader_close(l);
	l = NULL;
	expect("good stops\nfirst stops\nlate stops\n");
}

static void loader_open__two_need_each_other__refused(void **state)
{
	(void)state;
	install("hen");
	install("egg");
	must_fail(-ENOENT, "which has unmet or circular dependencies");
}

static void loader_open__not_configured__left_out_with_who_needs_it(void **state)
{
	(void)state;
	install("unused");
	install("onunused");
	install("first");
	install("late");
	must_open();
	assert_int_equal(cn_loader_count(l), 2);
	assert_null(cn_loader_find(l, 11));
	assert_null(cn_loader_find(l, 4));
	assert_string_equal(cn_loader_idle(l, 0)->name, "unused");
	assert_string_equal(cn_loader_idle(l, 1)->name, "onunused");
	assert_null(cn_loader_idle(l, 2));
}

static void loader_open__no_library_or_no_directory__refused(void **state)
{
	char path[128];
	FILE *f;

	(void)state;
	path_of(path, sizeof path, "junk");
	f = fopen(path, "w");
	assert_non_null(f);
	assert_true(fputs("not a library", f) >= 0);
	assert_int_equal(fclose(f), 0);
	must_fail(-ENOEXEC, "junk.so");
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
	must_fail(-ENOENT, dir);
}

static void loader_drain__notes__in_order_to_the_engine_that_made_them(void **state)
{
	(void)state;
	install("good");
	install("late");
	must_open();
	text_len = 0;
	assert_int_equal(message(0, 0, "a"), CN_OK);
	assert_int_equal(message(1, 0, "b"), CN_OK);
	assert_int_equal(message(0, 0, "c"), CN_OK);
	assert_int_equal(n_told, 1); /* once is enough until they are taken */
	cn_loader_drain(l);
	expect("good notes a\nlate notes b\ngood notes c\n");
	cn_loader_drain(l);
	expect("");
	assert_int_equal(message(0, 0, "d"), CN_OK);
	assert_int_equal(n_told, 2);
}

static void loader_has_room__memory_could_not_be_asked_for__asked_for_later(void **state)
{
	(void)state;
	install("good");
	must_open();
	link_full = true;
	assert_int_equal(message(0, 1, "12345"), CN_OK);
	assert_int_equal(n_wanted, 0);
	assert_true(cn_loader_has_room(l));
	link_full = false;
	assert_true(cn_loader_has_room(l));
	assert_int_equal(n_wanted, 1);
	assert_int_equal(wanted, 5);
	assert_int_equal(wanted_by, 0);
	assert_true(cn_loader_has_room(l));
	assert_int_equal(n_wanted, 1);
}

static void loader_has_room__notes_are_not_taken__delivery_waits_then_they_are_lost(void **state)
{
	uint32_t n = 0;

	(void)state;
	install("good");
	must_open();
	while (cn_loader_has_room(l)) {
		assert_int_equal(message(0, 0, ""), CN_OK);
		assert_true(++n < 1000000);
	}
	while (message(0, 0, "") == CN_OK) {
		n++;
	}
	assert_true(n > 8192);
	text_len = 0;
	text[0] = '\0';
	cn_loader_drain(l);
	assert_non_null(strstr(text, "delivery is suspended"));
	assert_true(cn_loader_has_room(l));
	text_len = 0;
	text[0] = '\0';
	cn_loader_drain(l);
	expect(""); /* said once */
}

static void loader_alloc__some_memory__zero_and_aligned(void **state)
{
	uint8_t *p;

	(void)state;
	install("good");
	must_open();
	for (size_t bytes = 1; bytes < 100000; bytes *= 10) {
		p = cn_loader_alloc(l, 0, bytes);
		assert_non_null(p);
		assert_int_equal((uintptr_t)p % 16, 0);
		for (size_t i = 0; i < bytes; i++) {
			assert_int_equal(p[i], 0);
		}
		memset(p, 0xff, bytes);
	}
}

static void loader__reply_of_an_engine__reaches_the_daemon(void **state)
{
	const struct cn_loader_engine *e;

	(void)state;
	install("good");
	must_open();
	text_len = 0;
	e = cn_loader_get(l, 0);
	e->engine->control->request(e->e, 77, 1, "body", 4);
	expect("77: 1 body\n");
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(loader_open__several_modules__by_service_number_stopped_by_priority),
		CASE(loader_open__empty_directory__refused),
		CASE(loader_open__something_is_wrong__refused_by_name),
		CASE(loader_open__an_engine_needs_another__started_after_it_stopped_before),
		CASE(loader_open__two_need_each_other__refused),
		CASE(loader_open__not_configured__left_out_with_who_needs_it),
		CASE(loader_open__no_library_or_no_directory__refused),
		CASE(loader_drain__notes__in_order_to_the_engine_that_made_them),
		CASE(loader_has_room__memory_could_not_be_asked_for__asked_for_later),
		CASE(loader_has_room__notes_are_not_taken__delivery_waits_then_they_are_lost),
		CASE(loader_alloc__some_memory__zero_and_aligned),
		CASE(loader__reply_of_an_engine__reaches_the_daemon),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
