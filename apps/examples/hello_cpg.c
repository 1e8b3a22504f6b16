/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The smallest useful member of a process group: joins "hello", says hello, and prints what
 * everybody says and who comes and goes. Start it on several nodes: all print the same lines in the
 * same order.
 *
 *     hello_cpg [TEXT]...      each TEXT is sent as one message (default: hello)
 *
 * Each line of the standard input is sent, too. Ends on ^C, or at the end of the input once all
 * that it said has come back. Builds against Corosync's library too. For Coronet's:
 *
 *     lib=/usr/local/lib/x86_64-linux-gnu/coronet
 *     cc hello_cpg.c -Wl,-rpath,$lib \
 *         $(PKG_CONFIG_PATH=$lib/pkgconfig pkg-config --cflags --libs libcpg)
 */
#include <corosync/cpg.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static volatile sig_atomic_t stop; /* set by the handler, read by the loop */

static uint32_t me;        /* our node */
static unsigned under_way; /* our own messages that have not come back */

static const struct cpg_name group = {.length = 5, .value = "hello"};

static void on_signal(int signum)
{
	(void)signum;
	stop = 1;
}

/* A message, in the order that all members agree on. The bytes are valid during the call only. */
static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	(void)handle;
	(void)name;
	printf("%" PRIu32 ":%" PRIu32 " says %.*s\n", nodeid, pid, (int)len, (const char *)msg);
	under_way -= pid == (uint32_t)getpid() && nodeid == me;
}

/* A change of the group, at the same place in that order for all members. */
static void on_change(cpg_handle_t handle, const struct cpg_name *name,
	const struct cpg_address *members, size_t n_members, const struct cpg_address *left,
	size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	(void)handle;
	(void)name;
	for (size_t i = 0; i < n_joined; i++) {
		printf("%" PRIu32 ":%" PRIu32 " has come\n", joined[i].nodeid, joined[i].pid);
	}
	for (size_t i = 0; i < n_left; i++) {
		printf("%" PRIu32 ":%" PRIu32 " has gone\n", left[i].nodeid, left[i].pid);
	}
	printf("members:");
	for (size_t i = 0; i < n_members; i++) {
		printf(" %" PRIu32 ":%" PRIu32, members[i].nodeid, members[i].pid);
	}
	printf("\n");
}

/* Sends, however often the daemon asks to try again: its queue is full, or the ring is forming.
 * What has arrived is dispatched meanwhile. */
static bool say(cpg_handle_t handle, const char *text, size_t len)
{
	/* cpg never writes through the vector; its type comes from writev(). */
	struct iovec iov = {.iov_base = (void *)(uintptr_t)text, .iov_len = len};

	for (;;) {
		cs_error_t rc = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1);
		if (rc != CS_ERR_TRY_AGAIN) {
			under_way += rc == CS_OK;
			return rc == CS_OK;
		}
		if (stop || cpg_dispatch(handle, CS_DISPATCH_ALL) != CS_OK) {
			return false;
		}
		nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
	}
}

/* Sends the lines that have been typed; false at the end of the input. */
static bool say_input(cpg_handle_t handle)
{
	static char line[4096];

	if (fgets(line, sizeof line, stdin) == NULL) {
		return false;
	}
	return say(handle, line, strcspn(line, "\n"));
}

static int chat(cpg_handle_t handle)
{
	int fd;

	if (cpg_fd_get(handle, &fd) != CS_OK) {
		return 1;
	}
	struct pollfd fds[] = {
		{.fd = fd, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
	while (!stop && (fds[1].fd >= 0 || under_way != 0)) {
		fflush(stdout);
		if (poll(fds, 2, -1) < 0) {
			continue; /* a signal */
		}
		if (fds[0].revents != 0 && cpg_dispatch(handle, CS_DISPATCH_ALL) != CS_OK) {
			fprintf(stderr, "hello_cpg: the daemon has ended\n");
			return 1;
		}
		if (fds[1].revents != 0 && !say_input(handle)) {
			fds[1].fd = -1; /* poll() passes it over */
		}
	}
	fflush(stdout);
	return 0;
}

int main(int argc, char **argv)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message, .cpg_confchg_fn = on_change};
	cpg_handle_t handle;
	cs_error_t rc;
	int status = 1;

	/* Without SA_RESTART, so that poll() returns. */
	sigaction(SIGINT, &(struct sigaction){.sa_handler = on_signal}, NULL);
	sigaction(SIGTERM, &(struct sigaction){.sa_handler = on_signal}, NULL);
	setvbuf(stdin, NULL, _IONBF, 0); /* poll() must see what fgets() has not taken */

	rc = cpg_initialize(&handle, &callbacks);
	if (rc != CS_OK) {
		fprintf(stderr, "hello_cpg: cannot connect to the daemon (error %d)\n", (int)rc);
		return 1;
	}
	rc = cpg_local_get(handle, &me);
	if (rc == CS_OK) {
		rc = cpg_join(handle, &group);
	}
	if (rc != CS_OK) {
		fprintf(stderr, "hello_cpg: cannot join the group (error %d)\n", (int)rc);
		goto out;
	}
	for (int i = 1; i < argc || i == 1; i++) {
		const char *text = argc > 1 ? argv[i] : "hello";
		if (!say(handle, text, strlen(text))) {
			fprintf(stderr, "hello_cpg: cannot send\n");
			goto out;
		}
	}
	status = chat(handle);
	cpg_leave(handle, &group);
out:
	cpg_finalize(handle);
	return status;
}
