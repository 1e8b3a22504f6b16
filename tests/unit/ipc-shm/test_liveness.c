/* SPDX-License-Identifier: BSD-3-Clause */
/* When a client relies on a polling daemon's heartbeat, and when it asks the kernel. */
#include "ipc-shm/client/conn_state.h"
#include "rings/base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

/** The socket is closed, so the daemon counts as dead exactly if the kernel is asked. */
static void is_dead__heartbeat__the_kernel_is_asked_unless_it_proves_a_connection(void **state)
{
	static const struct {
		int64_t age_ms;
		bool armed;
		bool disconnected;
		bool dead;
	} rows[] = {
		{1, false, false, false},
		{-10, false, false, false},
		{3, false, false, true},
		{-1000, false, false, true},
		{1, true, false, true},
		{1, false, true, true},
	};
	static struct cn_conn_common common;
	static struct cn_shared shared;
	static struct cn_ipc_page page;
	struct cn_conn conn = {.common = &common, .shared = &shared, .page = &page};
	int sock[2];

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sock), 0);
	conn.fd = sock[0];
	(void)close(sock[1]);
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		bool dead;
		cn_ns now;

		do { /* a tick during the call would change the heartbeat's age */
			now = cn_clock_read(CLOCK_MONOTONIC_COARSE);
			common.dead = false;
			conn.checked_ns = 0;
			page.heartbeat_ns = now - (cn_ns)(rows[i].age_ms * 1000000);
			shared.submit.armed = rows[i].armed;
			shared.disconnected = rows[i].disconnected;
			dead = cn_conn_is_dead(&conn, false);
		} while (cn_clock_read(CLOCK_MONOTONIC_COARSE) != now);
		assert_int_equal(dead, rows[i].dead);
	}
	(void)close(conn.fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			is_dead__heartbeat__the_kernel_is_asked_unless_it_proves_a_connection),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
