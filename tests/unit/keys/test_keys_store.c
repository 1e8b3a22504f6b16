/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The thread that writes the file of replicated keys, on a directory of its own.
 */
#include "controlplane/engines/keys/keys_store.h"

#include <errno.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char dir[64];
static char path[128];
static char temp[160];

/** Bytes that the disk has left; 0: as it is. */
static uint64_t disk_free;

int __real_fstatvfs64(int fd, struct statvfs *ret);
int __wrap_fstatvfs64(int fd, struct statvfs *ret);

int __wrap_fstatvfs64(int fd, struct statvfs *ret)
{
	int rc = __real_fstatvfs64(fd, ret);

	if (disk_free != 0) {
		ret->f_frsize = 1;
		ret->f_blocks = 1000;
		ret->f_bavail = disk_free;
	}
	return rc;
}

static int setup(void **state)
{
	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_store_XXXXXX");
	assert_non_null(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/shared_keys_7", dir);
	(void)snprintf(temp, sizeof temp, "%s.new", path);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)unlink(path);
	(void)rmdir(temp);
	assert_int_equal(rmdir(dir), 0);
	return 0;
}

static struct cn_keys_store *open_with(const char *what)
{
	struct cn_keys_store *s = NULL;
	uint8_t *data = NULL;
	size_t len = 0;

	assert_int_equal(cn_keys_store_open(dir, 7, &s, &data, &len), 0);
	if (what == NULL) {
		assert_null(data);
	} else {
		assert_int_equal(len, strlen(what));
		assert_memory_equal(data, what, len);
	}
	free(data);
	return s;
}

static uint8_t *copy_of(const char *s)
{
	uint8_t *p = malloc(strlen(s));

	assert_non_null(p);
	memcpy(p, s, strlen(s));
	return p;
}

static int wait_for(struct cn_keys_store *s, uint64_t ticket)
{
	uint64_t done;
	int rc;

	while ((rc = cn_keys_store_done(s, &done), done) < ticket) {
		(void)sched_yield();
	}
	return rc;
}

static void store__replaced_and_appended__read_back_in_order(void **state)
{
	struct cn_keys_store *s;

	(void)state;
	s = open_with(NULL);
	cn_keys_store_replace(s, copy_of("base "), 5, 1);
	assert_int_equal(cn_keys_store_append(s, "one ", 4, 2), 0);
	assert_int_equal(wait_for(s, 2), 0);
	assert_int_equal(cn_keys_store_append(s, "two ", 4, 3), 0);
	assert_int_equal(cn_keys_store_append(s, "three", 5, 4), 0);
	cn_keys_store_close(s); /* what was handed over is written */
	s = open_with("base one two three");
	cn_keys_store_replace(s, copy_of("x"), 1, 1);
	cn_keys_store_replace(s, copy_of("new"), 3, 2);
	assert_int_equal(wait_for(s, 2), 0);
	cn_keys_store_close(s);
	s = open_with("new");
	cn_keys_store_close(s);
	cn_keys_store_close(NULL);
}

static void store__file_cannot_be_written__told_until_it_is_replaced(void **state)
{
	struct cn_keys_store *s;

	(void)state;
	s = open_with(NULL);
	assert_int_equal(mkdir(temp, 0700), 0); /* in the new file's way */
	cn_keys_store_replace(s, copy_of("base"), 4, 1);
	assert_int_equal(wait_for(s, 1), -EISDIR);
	assert_int_equal(cn_keys_store_append(s, "one", 3, 2), 0);
	assert_int_equal(wait_for(s, 2), -EISDIR); /* the cause, not its consequence */
	assert_int_equal(rmdir(temp), 0);
	cn_keys_store_replace(s, copy_of("base"), 4, 3);
	assert_int_equal(wait_for(s, 3), 0);
	cn_keys_store_close(s);
	s = open_with("base");
	cn_keys_store_close(s);
}

static void store__disk_is_nearly_full__nothing_is_left_on_it(void **state)
{
	static const struct rlimit few = {.rlim_cur = 1000, .rlim_max = RLIM_INFINITY};
	static const struct rlimit any = {.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
	static char base[900];
	struct cn_keys_store *s;
	struct stat st;

	(void)state;
	memset(base, 'b', sizeof base - 1);
	s = open_with(NULL);
	cn_keys_store_replace(s, copy_of(base), 899, 1);
	assert_int_equal(wait_for(s, 1), 0);
	(void)signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &few), 0);
	assert_int_equal(cn_keys_store_append(s, base, 899, 2), 0);
	assert_int_equal(wait_for(s, 2), -EFBIG);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_size, 899);
	cn_keys_store_replace(s, calloc(1, 2000), 2000, 3);
	assert_int_equal(wait_for(s, 3), -EFBIG);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &any), 0);
	assert_int_equal(access(temp, F_OK), -1);
	disk_free = 2;
	cn_keys_store_replace(s, copy_of("new"), 3, 4);
	assert_int_equal(wait_for(s, 4), -ENOSPC);
	disk_free = 0;
	cn_keys_store_close(s);
	s = open_with(base);
	cn_keys_store_close(s);
}

static void store_open__no_directory__its_error(void **state)
{
	struct cn_keys_store *s;
	uint8_t *data;
	size_t len;

	(void)state;
	assert_int_equal(cn_keys_store_open("/nowhere/at/all", 7, &s, &data, &len), -ENOENT);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(store__replaced_and_appended__read_back_in_order),
		CASE(store__file_cannot_be_written__told_until_it_is_replaced),
		CASE(store__disk_is_nearly_full__nothing_is_left_on_it),
		CASE(store_open__no_directory__its_error),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
