/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the service manager is told, read from a socket of our own in its place.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controlplane/host/setup/systemd_notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void expect(int fd, const char *text)
{
	char got[64] = "";
	ssize_t n = recv(fd, got, sizeof got - 1, MSG_DONTWAIT);

	assert_int_equal(n, (ssize_t)strlen(text));
	assert_string_equal(got, text);
}

/** A manager's socket, at an abstract address of the kernel's choice. */
static int manager(void)
{
	struct sockaddr_un addr = {.sun_family = AF_UNIX};
	socklen_t len = sizeof addr;
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char name[sizeof addr.sun_path + 1];

	assert_true(fd >= 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&addr, sizeof addr.sun_family), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&addr, &len), 0);
	(void)snprintf(name, sizeof name, "@%.*s",
		(int)(len - offsetof(struct sockaddr_un, sun_path) - 1), addr.sun_path + 1);
	assert_int_equal(setenv("NOTIFY_SOCKET", name, 1), 0);
	return fd;
}

static void notify__with_a_manager__told_in_its_words(void **state)
{
	int fd = manager();

	(void)state;
	cn_notify_ready();
	expect(fd, "READY=1");
	cn_notify_alive();
	expect(fd, "WATCHDOG=1");
	cn_notify_waiting();
	expect(fd, "EXTEND_TIMEOUT_USEC=86400000000");
	cn_notify_stopping();
	expect(fd, "STOPPING=1");
	assert_int_equal(close(fd), 0);
}

static void notify__manager_does_not_read__no_waiting_and_ready_later(void **state)
{
	int fd = manager();
	char got[64];

	(void)state;
	for (int i = 0; i < 5000; i++) { /* the kernel keeps fewer */
		cn_notify_alive();
	}
	cn_notify_ready();
	while (recv(fd, got, sizeof got, MSG_DONTWAIT) > 0) {
	}
	cn_notify_alive();
	expect(fd, "READY=1");
	expect(fd, "WATCHDOG=1");
	cn_notify_alive();
	expect(fd, "WATCHDOG=1");
	assert_int_equal(close(fd), 0);
}

static void notify__without_a_manager__nothing_happens(void **state)
{
	(void)state;
	assert_int_equal(unsetenv("NOTIFY_SOCKET"), 0);
	cn_notify_ready();
	cn_notify_alive();
	cn_notify_waiting();
	cn_notify_stopping();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(notify__with_a_manager__told_in_its_words),
		cmocka_unit_test(notify__manager_does_not_read__no_waiting_and_ready_later),
		cmocka_unit_test(notify__without_a_manager__nothing_happens),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
