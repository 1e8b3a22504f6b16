/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The reply slot: answers with and without somebody who sleeps.
 */
#include "ipc-shm/proto/reply.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_reply_slot slot;
static uint32_t sleeping;
static uint32_t count;
static int sock[2];

static unsigned n_idle;

static int64_t on_idle(void *env)
{
	assert_ptr_equal(env, &slot);
	n_idle++;
	return 1000000;
}

static const struct cn_reply_idle idle = {.fn = on_idle, .env = &slot};

static bool last_word; /**< the daemon answers and ends just before its hang-up is looked for */

int __real_poll(struct pollfd *fds, nfds_t n, int timeout);
int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout);

int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout)
{
	if (last_word) {
		last_word = false;
		cn_reply_post(&slot, &sleeping, &count, CN_CS_NOT_EXIST, "abc", 3);
		(void)shutdown(sock[1], SHUT_RDWR);
	}
	return __real_poll(fds, n, timeout);
}

static int setup(void **state)
{
	(void)state;
	memset(&slot, 0, sizeof slot);
	sleeping = 0;
	count = 0;
	return socketpair(AF_UNIX, SOCK_STREAM, 0, sock);
}

static int teardown(void **state)
{
	(void)state;
	(void)close(sock[0]);
	(void)close(sock[1]);
	return 0;
}

static void wait__answered_already__body_and_error(void **state)
{
	(void)state;
	char body[8] = {'.', '.', '.', '.', '.', '.', '.', '.'};
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};

	cn_reply_post(&slot, &sleeping, &count, CN_CS_NOT_EXIST, "abc", 3);
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 1, sock[0], &buf, &idle), CN_CS_NOT_EXIST);
	assert_int_equal(buf.len, 3);
	assert_memory_equal(body, "abc.....", 8);
	cn_reply_post(&slot, &sleeping, &count, CN_CS_OK, "0123456789", 10);
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 2, sock[0], &buf, &idle), CN_CS_OK);
	assert_int_equal(buf.len, 8); /* cut to what there is room for */
	cn_reply_post(&slot, &sleeping, &count, CN_CS_OK, NULL, 0);
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 3, sock[0], NULL, &idle), CN_CS_OK);
	assert_int_equal(sleeping, 0);
}

static void wait__slot_lies_about_its_length__stays_inside(void **state)
{
	(void)state;
	static uint8_t body[2 * CN_REPLY_MAX];
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};

	cn_reply_post(&slot, &sleeping, &count, CN_CS_OK, "abc", 3);
	slot.len = UINT32_MAX;
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 1, sock[0], &buf, &idle), CN_CS_OK);
	assert_int_equal(buf.len, CN_REPLY_MAX);
}

static void post__too_long__asserts(void **state)
{
	(void)state;
	static uint8_t body[CN_REPLY_MAX + 1];

	expect_assert_failure(cn_reply_post(&slot, &sleeping, &count, CN_CS_OK, body, sizeof body));
}

static void *post_many(void *arg)
{
	(void)arg;
	for (uint32_t i = 1; i <= 2000; i++) {
		/* Each answer waits for the question before it. */
		while (__atomic_load_n(&count, __ATOMIC_ACQUIRE) != i) {
		}
		uint32_t posted = i - 1;
		cn_reply_post(&slot, &sleeping, &posted, CN_CS_OK, &i, sizeof i);
	}
	return NULL;
}

static void wait__another_thread_answers__each_in_turn(void **state)
{
	(void)state;
	pthread_t t;

	assert_int_equal(pthread_create(&t, NULL, post_many, NULL), 0);
	for (uint32_t i = 1; i <= 2000; i++) {
		uint32_t v = 0;
		struct cn_reply_buf buf = {.data = &v, .cap = sizeof v};

		__atomic_store_n(&count, i, __ATOMIC_RELEASE);
		assert_int_equal(
			cn_reply_wait(&slot, &sleeping, i, sock[0], &buf, &idle), CN_CS_OK);
		assert_int_equal(v, i);
	}
	(void)pthread_join(t, NULL);
}

static void wait__daemon_hangs_up__epipe(void **state)
{
	(void)state;
	n_idle = 0;
	(void)shutdown(sock[1], SHUT_RDWR);
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 1, sock[0], NULL, &idle), -EPIPE);
	assert_int_equal(n_idle, 1);
}

static void wait__daemon_answers_and_hangs_up__answered(void **state)
{
	char body[8] = "";
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};

	(void)state;
	last_word = true;
	assert_int_equal(cn_reply_wait(&slot, &sleeping, 1, sock[0], &buf, &idle), CN_CS_NOT_EXIST);
	assert_false(last_word);
	assert_int_equal(buf.len, 3);
	assert_memory_equal(body, "abc", 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			wait__answered_already__body_and_error, setup, teardown),
		cmocka_unit_test_setup_teardown(
			wait__slot_lies_about_its_length__stays_inside, setup, teardown),
		cmocka_unit_test_setup_teardown(post__too_long__asserts, setup, teardown),
		cmocka_unit_test_setup_teardown(
			wait__another_thread_answers__each_in_turn, setup, teardown),
		cmocka_unit_test_setup_teardown(wait__daemon_hangs_up__epipe, setup, teardown),
		cmocka_unit_test_setup_teardown(
			wait__daemon_answers_and_hangs_up__answered, setup, teardown),
	};

	return cmocka_run_group_tests_name("reply", tests, NULL, NULL);
}
