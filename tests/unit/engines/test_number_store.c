/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A number on disk: reading at start, writing behind the back of the control thread.
 */
#include "controlplane/storage/number_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define PATIENCE_MS 5000

static char dir[64];
static char file[96];

static int setup(void **state)
{
	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_ringid_XXXXXX");
	if (mkdtemp(dir) == NULL) {
		return 1;
	}
	(void)snprintf(file, sizeof file, "%s/ringid_4000000000", dir);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)unlink(file);
	(void)rmdir(file);
	(void)rmdir(dir);
	return 0;
}

static struct cn_number_store *open_store(uint64_t want_seq)
{
	struct cn_number_store *s = NULL;
	uint64_t seq = 99;

	assert_int_equal(cn_number_store_open(dir, "ringid_4000000000", 8, &s, &seq), 0);
	assert_true(seq == want_seq);
	return s;
}

static void write_file(const void *data, size_t len)
{
	int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, data, len), (ssize_t)len);
	assert_int_equal(close(fd), 0);
}

static void expect_file(uint64_t want)
{
	struct stat st;
	uint64_t seq = 0;
	int fd = open(file, O_RDONLY);

	assert_true(fd >= 0);
	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(st.st_size, 8);
	assert_int_equal(st.st_mode & 0777, 0600);
	assert_int_equal(read(fd, &seq, sizeof seq), 8);
	assert_true(seq == want);
	assert_int_equal(close(fd), 0);
}

/** Nothing but the one file is left in the directory. */
static void expect_alone(void)
{
	DIR *d = opendir(dir);
	uint32_t n = 0;

	assert_non_null(d);
	while (readdir(d) != NULL) {
		n++;
	}
	assert_int_equal(n, 3); /* with . and .. */
	assert_int_equal(closedir(d), 0);
}

/** The next result; fails the test if none comes. */
static int result(struct cn_number_store *s, uint64_t *ret)
{
	int rc = cn_number_store_result(s, ret);

	for (uint32_t i = 0; rc == -EAGAIN && i < 100; i++) {
		struct pollfd p = {.fd = cn_number_store_fd(s), .events = POLLIN};
		assert_int_equal(poll(&p, 1, PATIENCE_MS), 1);
		rc = cn_number_store_result(s, ret);
	}
	return rc;
}

static void ringid_open__no_file__made_with_zero(void **state)
{
	(void)state;
	cn_number_store_close(open_store(0));
	expect_file(0);
	expect_alone();
}

static void ringid_open__file_of_before__its_number(void **state)
{
	uint64_t seq = 0x0123456789abcdefull;

	(void)state;
	write_file(&seq, sizeof seq);
	cn_number_store_close(open_store(seq));
	expect_file(seq);
}

static void ringid_open__short_or_empty_file__made_anew(void **state)
{
	(void)state;
	for (size_t len = 0; len < 8; len++) {
		write_file("1234567", len);
		cn_number_store_close(open_store(0));
		expect_file(0);
	}
}

static void ringid_open__cannot_be_read_or_made__refused(void **state)
{
	struct cn_number_store *s = NULL;
	uint64_t seq = 7;
	char longer[5000];

	(void)state;
	assert_int_equal(mkdir(file, 0700), 0); /* a directory in its place */
	assert_int_equal(cn_number_store_open(dir, "ringid_4000000000", 8, &s, &seq), -EISDIR);
	assert_int_equal(cn_number_store_open("/nonexistent/directory", "n", 8, &s, &seq), -ENOENT);
	memset(longer, 'x', sizeof longer);
	longer[sizeof longer - 1] = '\0';
	assert_int_equal(cn_number_store_open(longer, "n", 8, &s, &seq), -ENAMETOOLONG);
	assert_null(s);
	assert_true(seq == 7);
	cn_number_store_close(NULL);
}

static void ringid_write__a_number__on_disk_when_reported(void **state)
{
	struct cn_number_store *s = open_store(0);
	uint64_t seq = 0;

	(void)state;
	assert_int_equal(cn_number_store_result(s, &seq), -EAGAIN);
	cn_number_store_write(s, 48);
	assert_int_equal(result(s, &seq), 0);
	assert_true(seq == 48);
	expect_file(48);
	assert_int_equal(cn_number_store_result(s, &seq), -EAGAIN);
	cn_number_store_close(s);
	expect_alone();
	s = open_store(48);
	cn_number_store_close(s);
}

static void ringid_write__many_in_a_row__newest_wins(void **state)
{
	struct cn_number_store *s = open_store(0);
	uint64_t seq = 0;
	uint64_t before = 0;

	(void)state;
	for (uint64_t i = 1; i <= 300; i++) {
		cn_number_store_write(s, i);
	}
	while (seq != 300) {
		assert_int_equal(result(s, &seq), 0);
		assert_true(seq > before);
		before = seq;
	}
	expect_file(300);
	cn_number_store_close(s);
}

static void ringid_close__write_under_way__waits_for_it(void **state)
{
	struct cn_number_store *s = open_store(0);

	(void)state;
	cn_number_store_write(s, 5);
	cn_number_store_close(s);
	expect_file(5);
}

static void ringid_write__directory_gone__error_reported_then_well_again(void **state)
{
	struct cn_number_store *s = open_store(0);
	uint64_t seq = 77;

	(void)state;
	assert_int_equal(unlink(file), 0);
	assert_int_equal(rmdir(dir), 0);
	cn_number_store_write(s, 5);
	assert_int_equal(result(s, &seq), -ENOENT);
	assert_int_equal(mkdir(dir, 0700), 0);
	cn_number_store_write(s, 6);
	assert_int_equal(result(s, &seq), 0);
	assert_true(seq == 6);
	expect_file(6);
	cn_number_store_close(s);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(ringid_open__no_file__made_with_zero),
		CASE(ringid_open__file_of_before__its_number),
		CASE(ringid_open__short_or_empty_file__made_anew),
		CASE(ringid_open__cannot_be_read_or_made__refused),
		CASE(ringid_write__a_number__on_disk_when_reported),
		CASE(ringid_write__many_in_a_row__newest_wins),
		CASE(ringid_close__write_under_way__waits_for_it),
		CASE(ringid_write__directory_gone__error_reported_then_well_again),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
