/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Every form of sending and receiving goes through libc, whose calls a preloaded socket library
 * replaces. The socket here exists only for such replacements, so the kernel would refuse it.
 */
#include "dataplane/transport/socket.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
/* after those that it wants before it */
#include <cmocka.h>

#define LIBRARY_FD (-77)

/* The build puts this function in the place of each of those calls. */
__attribute__((used)) long library_call(int fd);

long library_call(int fd)
{
	pthread_testcancel(); /* as libc's calls do */
	return fd == LIBRARY_FD ? 1 : -1;
}

static void every_form_reaches_the_library(void **state)
{
	char bytes[64];
	struct iovec iov = {bytes, sizeof bytes};

	(void)state;
	for (uint32_t n = 1; n <= 2; n++) {
		for (size_t control = 0; control <= sizeof bytes; control += sizeof bytes) {
			const struct msghdr h = {.msg_iov = &iov,
				.msg_iovlen = 1,
				.msg_control = bytes,
				.msg_controllen = control};
			struct mmsghdr m[] = {{.msg_hdr = h}, {.msg_hdr = h}};

			assert_int_equal(cn_socket_send(LIBRARY_FD, m, n), 1);
			assert_int_equal(cn_socket_receive(LIBRARY_FD, m, n), 1);
		}
	}
}

static void *call_while_cancelled(void *is_done)
{
	int after;

	assert_int_equal(pthread_cancel(pthread_self()), 0);
	every_form_reaches_the_library(NULL);
	assert_int_equal(pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &after), 0);
	*(bool *)is_done = after == PTHREAD_CANCEL_ENABLE;
	return NULL;
}

static void no_form_is_a_cancellation_point(void **state)
{
	pthread_t thread;
	bool is_done = false;

	(void)state;
	assert_int_equal(pthread_create(&thread, NULL, call_while_cancelled, &is_done), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_true(is_done);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(every_form_reaches_the_library),
		cmocka_unit_test(no_form_is_a_cancellation_point)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
