/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The blackbox file, read back word by word as libqb's reader does.
 */
#include "controlplane/log/blackbox.h"

#include "controlplane/membership/membership.h"
#include "dataplane/core/recorder.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define CAP       64u
#define FILE_MAX  (1u << 20)
#define HEAD_LEN  40u
#define TEXT_SIZE 256u

static char dir[64];
static struct cn_recorder *rec[2];
static struct cn_blackbox *box;
static uint8_t file[FILE_MAX];

static int setup(void **state)
{
	struct cn_blackbox_source sources[2] = {
		{.name = "poll", .cap = CAP}, {.name = "control", .cap = CAP}};

	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_blackbox_XXXXXX");
	if (mkdtemp(dir) == NULL) {
		return 1;
	}
	for (int i = 0; i < 2; i++) {
		rec[i] = cn_recorder_init(aligned_alloc(CN_CACHE_LINE, cn_recorder_size(CAP)), CAP);
		sources[i].recorder = rec[i];
	}
	return cn_blackbox_open(dir, NULL, 7, sources, 2, &box);
}

static const char *link_path(void)
{
	static char path[128];

	(void)snprintf(path, sizeof path, "%s/fdata", dir);
	return path;
}

static int teardown(void **state)
{
	(void)state;
	if (box != NULL) {
		(void)unlink(cn_blackbox_path(box));
		(void)unlink(link_path());
		cn_blackbox_close(box);
		box = NULL;
	}
	for (int i = 0; i < 2; i++) {
		free(rec[i]);
	}
	return rmdir(dir);
}

static uint32_t word(size_t off)
{
	uint32_t v;

	memcpy(&v, file + off, sizeof v);
	return v;
}

/** Reads the file, checks its heads. @return bytes of chunks */
static uint32_t load(void)
{
	FILE *f = fopen(cn_blackbox_path(box), "rb");
	size_t len;

	assert_non_null(f);
	len = fread(file, 1, sizeof file, f);
	assert_int_equal(fclose(f), 0);
	assert_true(len > HEAD_LEN);
	assert_int_equal(word(0), 0);
	assert_int_equal(word(4), 0xCCBBCCBBu);
	assert_int_equal(word(8), 0xBBCCBBCCu);
	assert_int_equal(word(12), 2);
	assert_int_equal(word(20) * 4 + HEAD_LEN, len);
	assert_int_equal(word(20) * 4 % 4096, 0);
	assert_int_equal(word(28), 0);
	assert_int_equal(word(32), 1);
	assert_int_equal(word(36), word(20) + word(24) + word(28) + word(32));
	return word(24) * 4;
}

/** One chunk as "name number text". @return where the next one is */
static uint32_t chunk(uint32_t at, char *text)
{
	const uint8_t *p = file + HEAD_LEN + at;
	uint32_t len;
	uint32_t number;
	uint32_t name_len;
	uint32_t text_len;
	int written;

	memcpy(&len, p, 4);
	assert_int_equal(word(HEAD_LEN + at + 4), 0xA1A1A1A1u);
	memcpy(&number, p + 8, 4);
	memcpy(&name_len, p + 17, 4);
	memcpy(&text_len, p + 21 + name_len + 16, 4);
	assert_int_equal(len, 13 + name_len + 16 + 4 + text_len);
	written = snprintf(text, TEXT_SIZE, "%s %u %s", (const char *)p + 21, number,
		(const char *)p + 21 + name_len + 20);
	assert_in_range(written, 1, TEXT_SIZE - 1);
	return at + 8 + CN_ALIGN_UP(len, 4u);
}

static void blackbox_write__two_recorders__one_file_by_time(void **state)
{
	char text[TEXT_SIZE];
	uint32_t end;
	uint32_t at;

	(void)state;
	cn_recorder_note(rec[0], 1000, CN_REC_START, 7, 0, 0);
	cn_recorder_note(rec[1], 2000, CN_REC_STATE, CN_STATE_GATHER, CN_CAUSE_IFACE, 3);
	cn_recorder_note(rec[0], 3000, CN_REC_PAUSE, 0, 0, 42);
	assert_int_equal(cn_blackbox_write(box), 0);
	end = load();
	at = chunk(0, text);
	assert_string_equal(text, "poll 0 0.000001000 START node=7 -=0 -=0");
	at = chunk(at, text);
	assert_string_equal(text, "control 0 STATE GATHER: network interface changed (3)");
	at = chunk(at, text);
	assert_string_equal(text, "poll 1 0.000003000 PAUSE -=0 -=0 ns=42");
	assert_int_equal(at, end);
}

static void blackbox_write__nothing_recorded__readable(void **state)
{
	(void)state;
	assert_int_equal(cn_blackbox_write(box), 0);
	assert_int_equal(load(), 0);
}

static void blackbox_write__written_before__only_the_newest_records(void **state)
{
	char text[TEXT_SIZE];
	uint32_t n = 0;

	(void)state;
	for (uint32_t i = 0; i < 1000; i++) {
		cn_recorder_note(rec[i % 2], i, CN_REC_DOWN, i, 0, UINT64_MAX);
	}
	assert_int_equal(cn_blackbox_write(box), 0);
	assert_int_equal(cn_blackbox_write(box), 0);
	for (uint32_t at = 0, end = load(); at < end; n++) {
		at = chunk(at, text);
		assert_true(at <= end);
	}
	assert_int_equal(n, 2 * (CAP - 1));
	assert_non_null(strstr(text, "reason=999"));
}

static void blackbox_write__beside_it__link_to_the_file_unless_a_file_is_there(void **state)
{
	char to[64] = "";
	FILE *f;

	(void)state;
	assert_int_equal(symlink("fdata-of-another-program", link_path()), 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(cn_blackbox_write(box), 0);
		assert_int_equal(readlink(link_path(), to, sizeof to), strlen("blackbox-7"));
		assert_string_equal(to, "blackbox-7");
	}
	assert_int_equal(unlink(link_path()), 0);
	f = fopen(link_path(), "we");
	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(cn_blackbox_write(box), 0);
	assert_int_equal(readlink(link_path(), to, sizeof to), -1);
}

static void blackbox_write__no_directory__error(void **state)
{
	struct cn_blackbox *lost;
	struct cn_blackbox_source s = {"poll", rec[0], CAP};

	(void)state;
	assert_int_equal(cn_blackbox_open("/nonexistent", NULL, 1, &s, 1, &lost), 0);
	assert_int_equal(cn_blackbox_write(lost), -ENOENT);
	cn_blackbox_close(lost);
	cn_blackbox_close(NULL);
}

static void blackbox_on_crash__abort__file_is_there_and_the_signal_ends_it(void **state)
{
	char text[TEXT_SIZE];
	int status;
	pid_t pid;

	(void)state;
	cn_recorder_note(rec[0], 5, CN_REC_QUIT, 0, 0, 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		cn_blackbox_on_crash(box);
		abort();
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_true(load() != 0);
	(void)chunk(0, text);
	assert_non_null(strstr(text, "QUIT"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(blackbox_write__two_recorders__one_file_by_time),
		CASE(blackbox_write__nothing_recorded__readable),
		CASE(blackbox_write__written_before__only_the_newest_records),
		CASE(blackbox_write__beside_it__link_to_the_file_unless_a_file_is_there),
		CASE(blackbox_write__no_directory__error),
		CASE(blackbox_on_crash__abort__file_is_there_and_the_signal_ends_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
