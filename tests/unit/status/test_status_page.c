/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status page: a reader gets a whole and valid status, or an error that says why not.
 */
#include "controlplane/status/status_page.h"

#include "controlplane/membership/membership.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/** Versions of the status that the concurrent writer publishes. */
#define ROUNDS 2000u

static struct {
	struct cn_status_page page;
	uint64_t later_fields[4];
} shared;
static struct cn_status_page *const page = &shared.page;
static struct cn_status status;
static struct cn_status got;
static char why[256];

static int setup(void **state)
{
	(void)state;
	memset(&shared, 0, sizeof shared);
	memset(&got, 0xa5, sizeof got);
	cn_status_page_init(page);
	cn_status_init(&status);
	status.daemon_version = cn_status_add_str(&status, "the version");
	status.n_nodes = status.n_engines = status.n_recent = 1;
	return 0;
}

static int read_page(size_t len)
{
	return cn_status_page_read(page, len, &got, why, sizeof why);
}

static void expect_error(size_t len, int rc, const char *text)
{
	assert_int_equal(read_page(len), rc);
	if (strstr(why, text) == NULL) {
		fail_msg("\"%s\" is not in \"%s\"", text, why);
	}
}

static void read__written__the_same_status(void **state)
{
	(void)state;
	status.recent[CN_STATUS_RECENT_CAP - 1].description.offset = 7;
	status.n_peers = 3;
	status.path[8].mtu = 1400;
	status.path[12].mtu = 1300;
	cn_status_page_write(page, &status);
	assert_int_equal(page->status.path[12].mtu, 0); /* not in use, so not touched */
	assert_int_equal(read_page(sizeof *page), 0);
	assert_string_equal(cn_status_str(&got, got.daemon_version), "the version");
	assert_memory_equal((char *)&got + CN_STATUS_FIELDS, (char *)&status + CN_STATUS_FIELDS,
		CN_STATUS_PATHS - CN_STATUS_FIELDS + 9 * sizeof got.path[0]);
}

static void read__unwritten_or_being_written__try_again(void **state)
{
	(void)state;
	expect_error(sizeof *page, -EAGAIN, "not written");
	cn_status_page_write(page, &status);
	page->seq++;
	expect_error(sizeof *page, -EAGAIN, "not written");
	page->seq = UINT32_MAX - 1;
	cn_status_page_write(page, &status);
	assert_int_equal(read_page(sizeof *page), 0);
}

static void read__another_version_or_more_fields__refused(void **state)
{
	(void)state;
	cn_status_page_write(page, &status);
	page->status.version = 99;
	expect_error(sizeof *page, -EPROTO, "has version 99");
	page->status.version = CN_STATUS_VERSION;
	page->status.size += sizeof shared.later_fields;
	expect_error(sizeof shared, -EPROTO, "use the coronet that came with the running daemon");
}

static void read__smaller_than_the_oldest__refused(void **state)
{
	(void)state;
	cn_status_page_write(page, &status);
	page->status.size = CN_STATUS_SIZE_MIN - 8;
	expect_error(sizeof *page, -EPROTO, "use the coronet that came with the running daemon");
}

static void read__foreign_page_or_none__says_so(void **state)
{
	(void)state;
	memset(page, 'x', 65536);
	expect_error(sizeof *page, -EPROTO, "unknown format");
	assert_int_equal(cn_status_page_read(NULL, 0, &got, why, sizeof why), -EPROTO);
}

static void read__field_out_of_range__named(void **state)
{
#define BAD(field, value, name)                         \
	{                                               \
		&page->status.field, value, "bad " name \
	}
	const struct {
		uint32_t *field;
		uint32_t value;
		const char *text;
	} cases[] = {
		BAD(n_peers, UINT32_MAX, "n_peers"),
		BAD(failed.n, CN_NODES_MAX + 1, "failed.n"),
		BAD(size, UINT32_MAX, "size"),
		BAD(strings_len, UINT32_MAX, "strings_len"),
		BAD(strings_len, 0, "strings"),
		BAD(strings_len, 5, "strings"), /* in the middle of a string */
		BAD(interface_up, 2, "interface_up"),
		BAD(state, CN_STATE_N, "state"),
		BAD(quorum, CN_STATUS_QUORUM_N, "quorum"),
		BAD(safe_delivery, 2, "safe_delivery"),
		BAD(window_bound, CN_STATUS_BOUND_N, "window_bound"),
		BAD(change.joined.n, CN_NODES_MAX + 1, "change.joined.n"),
		BAD(change.left.n, CN_NODES_MAX + 1, "change.left.n"),
		BAD(members.n, CN_NODES_MAX + 1, "members.n"),
		BAD(sync_waits_for.n, CN_NODES_MAX + 1, "sync_waits_for.n"),
		BAD(n_nodes, CN_NODES_MAX + 1, "n_nodes"),
		BAD(n_engines, CN_SERVICES_MAX + 1, "n_engines"),
		BAD(n_one_way, CN_STATUS_ONE_WAY_CAP + 1, "n_one_way"),
		BAD(n_recent, CN_STATUS_RECENT_CAP + 1, "n_recent"),
		BAD(n_slow_readers, CN_STATUS_SLOW_READERS_CAP + 1, "n_slow_readers"),
		BAD(node[0].is_member, 2, "node"),
		BAD(node[0].link[7].state, CN_STATUS_LINK_N, "node"),
		BAD(engine[0].is_configured, 2, "engine"),
		BAD(n_write_errors, CN_STATUS_WRITE_ERRORS_CAP + 1, "n_write_errors"),
		BAD(recent[0].kind, CN_STATUS_ERROR_N, "recent"),
	};
#undef BAD

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		cn_status_page_write(page, &status);
		*cases[i].field = cases[i].value;
		expect_error(sizeof *page, -EBADMSG, cases[i].text);
	}
	cn_status_page_write(page, &status);
	page->status.gcm[0] = CN_STATUS_GCM_N;
	expect_error(sizeof *page, -EBADMSG, "bad gcm");
	cn_status_page_write(page, &status);
	expect_error(4096, -EBADMSG, "bad size"); /* the mapping ends early */
}

static void add_str__no_space__counted_and_shown_as_question_mark(void **state)
{
	struct cn_status_str last = {0};
	struct cn_status_str str = {0};

	(void)state;
	while (status.n_strings_omitted == 0) {
		last = str;
		str = cn_status_add_str(&status, "a name of some length");
	}
	assert_string_equal(cn_status_str(&status, last), "a name of some length");
	assert_string_equal(cn_status_str(&status, str), "?");
	assert_null(cn_status_check(&status));
}

/** A read-only destination: the reader's first store into it raises SIGSEGV. */
static struct cn_status *trap;

static void complete_a_write(int signo)
{
	(void)signo;
	page->seq += 2;
	(void)mprotect(trap, sizeof *trap, PROT_READ | PROT_WRITE);
}

static void read__whole_write_during_the_copy__try_again(void **state)
{
	struct sigaction before;

	(void)state;
	cn_status_page_write(page, &status);
	trap = mmap(NULL, sizeof *trap, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	assert_true(trap != MAP_FAILED);
	assert_int_equal(
		sigaction(SIGSEGV, &(struct sigaction){.sa_handler = complete_a_write}, &before),
		0);
	assert_int_equal(cn_status_page_read(page, sizeof *page, trap, why, sizeof why), -EAGAIN);
	assert_int_equal(cn_status_page_read(page, sizeof *page, trap, why, sizeof why), 0);
	assert_int_equal(sigaction(SIGSEGV, &before, NULL), 0);
	assert_int_equal(munmap(trap, sizeof *trap), 0);
}

static void *write_rounds(void *unused)
{
	for (uint32_t round = 1; round <= ROUNDS; round++) {
		status.node_id = status.recent[CN_STATUS_RECENT_CAP - 1].counter.offset = round;
		cn_status_page_write(page, &status);
	}
	return unused;
}

static void read__beside_a_writer__never_a_mix_of_two(void **state)
{
	pthread_t writer;
	uint32_t round = 0;
	uint32_t n_wrong = 0;

	(void)state;
	assert_int_equal(pthread_create(&writer, NULL, write_rounds, NULL), 0);
	while (round < ROUNDS && n_wrong == 0) {
		int rc = read_page(sizeof *page);

		if (rc == 0) {
			round = got.node_id;
			n_wrong += got.recent[CN_STATUS_RECENT_CAP - 1].counter.offset != round;
		} else {
			n_wrong += rc != -EAGAIN;
			(void)sched_yield();
		}
	}
	assert_int_equal(pthread_join(writer, NULL), 0);
	assert_int_equal(n_wrong, 0);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup)
	const struct CMUnitTest tests[] = {
		CASE(read__written__the_same_status),
		CASE(read__unwritten_or_being_written__try_again),
		CASE(read__another_version_or_more_fields__refused),
		CASE(read__smaller_than_the_oldest__refused),
		CASE(read__foreign_page_or_none__says_so),
		CASE(read__field_out_of_range__named),
		CASE(add_str__no_space__counted_and_shown_as_question_mark),
		CASE(read__whole_write_during_the_copy__try_again),
		CASE(read__beside_a_writer__never_a_mix_of_two),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
