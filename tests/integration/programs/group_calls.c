/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The contract of coronet/group.h, call by call, against a running daemon that has quorum. Run by
 * test_groups.py. `group_calls` makes all checks; `group_calls orphan` joins, prints "ready", and
 * checks how the daemon's death shows.
 */
#include <coronet/coronet.h>
#include <corosync/cpg.h>

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(x) check((x), #x, __LINE__)
#define OK(x)    CHECK((x) == CS_OK)

#define LARGE (3 * CORONET_MESSAGE_MAX + 17)

static uint8_t bytes[LARGE];

static void check(bool holds, const char *text, int line)
{
	if (!holds) {
		printf("group_calls.c:%d: %s\n", line, text);
		(void)fflush(stdout);
		_exit(1);
	}
}

static struct coronet_event next(coronet_group_t g)
{
	struct coronet_event ev;
	size_t n;

	for (;;) {
		OK(coronet_poll(g, &ev, 1, &n));
		if (n == 1) {
			return ev;
		}
		OK(coronet_wait(g, 30000));
	}
}

/** Joins, and takes the first view. */
static coronet_group_t join(const char *name, uint32_t n_members)
{
	struct coronet_member self;
	struct coronet_event ev;
	coronet_group_t g = 0;
	cs_error_t err;

	while ((err = coronet_join(name, &g)) == CS_ERR_TRY_AGAIN) {
		(void)usleep(1000);
	}
	OK(err);
	OK(coronet_self(g, &self));
	CHECK(self.pid == (uint32_t)getpid());
	ev = next(g);
	CHECK(ev.type == CORONET_VIEW && ev.data == NULL && !ev.confirmed);
	CHECK(ev.view->n_members == n_members && ev.view->n_joined == 1 && ev.view->n_left == 0);
	CHECK(memcmp(ev.view->joined, &self, sizeof self) == 0);
	CHECK(ev.view->quorate && ev.view->safe);
	return g;
}

static void every_call_is(coronet_group_t g, cs_error_t err)
{
	struct coronet_event ev;
	size_t n = 1;
	void *buf;

	CHECK(coronet_poll(g, &ev, 1, &n) == err && n == 0);
	CHECK(coronet_claim(g, 1, &buf) == err);
	CHECK(coronet_send(g, "x", 1, CORONET_AGREED) == err);
	CHECK(coronet_wait(g, -1) == err);
}

static void is_bad_handle(coronet_group_t g)
{
	struct coronet_member self;
	int fd;

	every_call_is(g, CS_ERR_BAD_HANDLE);
	CHECK(coronet_commit(g, 0, CORONET_AGREED) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_abort(g) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_self(g, &self) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_fd(g, &fd) == CS_ERR_BAD_HANDLE);
	CHECK(coronet_leave(g) == CS_ERR_BAD_HANDLE);
}

static void names_and_handles(void)
{
	char name[CORONET_NAME_MAX + 2] = "";
	coronet_group_t other = 0;
	coronet_group_t g;

	memset(name, 'n', CORONET_NAME_MAX + 1);
	CHECK(coronet_join(name, &other) == CS_ERR_NAME_TOO_LONG);
	CHECK(coronet_join("", &other) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_join(NULL, &other) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_join("g", NULL) == CS_ERR_INVALID_PARAM);
	g = join(name + 1, 1);
	CHECK(coronet_join(name + 1, &other) == CS_ERR_EXIST && other == 0);
	is_bad_handle(0);
	OK(coronet_leave(g));
	other = join(name + 1, 1); /* takes the same place in the table */
	is_bad_handle(g);
	OK(coronet_leave(other));
}

static void misuse_sends_nothing(void)
{
	coronet_group_t g = join("misuse", 1);
	struct coronet_event ev;
	void *again;
	void *buf;
	size_t n;

	CHECK(coronet_commit(g, 0, CORONET_AGREED) == CS_ERR_BAD_OPERATION);
	CHECK(coronet_abort(g) == CS_ERR_BAD_OPERATION);
	CHECK(coronet_claim(g, CORONET_MESSAGE_MAX + 1, &buf) == CS_ERR_TOO_BIG);
	CHECK(coronet_claim(g, SIZE_MAX, &buf) == CS_ERR_TOO_BIG);
	CHECK(coronet_claim(g, 1, NULL) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_send(g, NULL, 1, CORONET_SAFE) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_send(g, "x", 1, (enum coronet_guarantee)0) == CS_ERR_INVALID_PARAM);
	CHECK(coronet_poll(g, &ev, 0, &n) == CS_ERR_INVALID_PARAM);
	OK(coronet_claim(g, 8, &buf));
	OK(coronet_abort(g));
	OK(coronet_claim(g, 8, &buf));
	CHECK((uintptr_t)buf % 8 == 0);
	memcpy(buf, "12345678", 8);
	CHECK(coronet_claim(g, 8, &again) == CS_ERR_BAD_OPERATION);
	CHECK(coronet_send(g, "x", 1, CORONET_SAFE) == CS_ERR_BAD_OPERATION);
	CHECK(coronet_commit(g, 9, CORONET_SAFE) == CS_ERR_TOO_BIG);
	CHECK(coronet_commit(g, 8, (enum coronet_guarantee)0x103) == CS_ERR_INVALID_PARAM);
	OK(coronet_commit(g, 5, CORONET_SAFE));
	CHECK(coronet_commit(g, 5, CORONET_SAFE) == CS_ERR_BAD_OPERATION);
	OK(coronet_send(g, NULL, 0, CORONET_AGREED));
	ev = next(g);
	CHECK(ev.type == CORONET_MESSAGE && ev.own && ev.confirmed && ev.view == NULL);
	CHECK(ev.len == 5 && memcmp(ev.data, "12345", 5) == 0 && (uintptr_t)ev.data % 8 == 0);
	ev = next(g);
	CHECK(ev.type == CORONET_MESSAGE && ev.len == 0 && !ev.confirmed);
	CHECK(coronet_wait(g, 20) == CS_ERR_TIMEOUT);
	OK(coronet_claim(g, 8, &buf));
	OK(coronet_leave(g));
}

/** A sender that does not poll meets backpressure, and loses nothing. */
static void backpressure(void)
{
	coronet_group_t g = join("full", 1);
	struct coronet_position last = {0};
	cs_error_t err = CS_OK;
	uint32_t sent = 0;

	while (err == CS_OK) {
		err = coronet_send(g, bytes + sent % 256, CORONET_MESSAGE_MAX, CORONET_AGREED);
		sent += err == CS_OK;
	}
	CHECK(err == CS_ERR_TRY_AGAIN && sent >= 2);
	for (uint32_t i = 0; i < sent; i++) {
		struct coronet_event ev = next(g);

		CHECK(ev.len == CORONET_MESSAGE_MAX &&
			memcmp(ev.data, bytes + i % 256, ev.len) == 0);
		CHECK(coronet_position_compare(last, ev.position) < 0);
		last = ev.position;
	}
	OK(coronet_send(g, bytes, CORONET_MESSAGE_MAX, CORONET_AGREED));
	OK(coronet_leave(g));
}

static bool readable(int fd, int timeout_ms)
{
	return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, timeout_ms) == 1;
}

static void descriptor(void)
{
	coronet_group_t g = join("descriptor", 1);
	struct coronet_event ev[2];
	size_t n;
	int fd;

	OK(coronet_fd(g, &fd));
	for (uint32_t round = 0; round < 200; round++) {
		size_t due = 1 + round % 5;

		CHECK(!readable(fd, 0));
		for (size_t i = 0; i < due; i++) {
			OK(coronet_send(g, &round, sizeof round, CORONET_AGREED));
		}
		while (due != 0) {
			CHECK(readable(fd, 30000));
			do {
				OK(coronet_poll(g, ev, 2, &n));
				CHECK(n <= 2 && n <= due);
				due -= n;
			} while (n != 0);
		}
	}
	OK(coronet_leave(g));
}

static void await_child(pid_t child)
{
	int status = 0;

	CHECK(waitpid(child, &status, 0) == child && status == 0);
}

static void expect_change(coronet_group_t g, pid_t pid, bool joins)
{
	struct coronet_event ev = next(g);

	CHECK(ev.type == CORONET_VIEW && ev.view->n_members == 1u + joins);
	CHECK(ev.view->n_joined == joins && ev.view->n_left == !joins);
	CHECK((joins ? ev.view->joined : ev.view->left)->pid == (uint32_t)pid);
}

/** The child joins for itself. Killed with an open claim, it has sent only what it committed. */
static void child_is_a_stranger(void)
{
	coronet_group_t g = join("fork", 1);
	pid_t child = fork();
	struct coronet_event ev;
	void *buf;

	if (child == 0) {
		is_bad_handle(g);
		g = join("fork", 2);
		OK(coronet_send(g, "last", 4, CORONET_AGREED));
		OK(coronet_claim(g, 100, &buf));
		memset(buf, 0xFF, 100);
		(void)raise(SIGKILL);
	}
	expect_change(g, child, true);
	ev = next(g);
	CHECK(ev.len == 4 && !ev.own && ev.sender.pid == (uint32_t)child);
	expect_change(g, child, false);
	CHECK(waitpid(child, NULL, 0) == child);
	OK(coronet_leave(g));
}

/** A member that dies is out of the group although its child lives. */
static void child_does_not_keep_its_parent(void)
{
	coronet_group_t g = join("heir", 1);
	int life[2];
	pid_t child;

	CHECK(pipe(life) == 0);
	child = fork();
	if (child == 0) {
		(void)close(life[1]);
		(void)join("heir", 2);
		if (fork() == 0) {
			(void)readable(life[0], -1);
		}
		_exit(0);
	}
	await_child(child);
	expect_change(g, child, true);
	expect_change(g, child, false);
	CHECK(close(life[0]) == 0 && close(life[1]) == 0);
	OK(coronet_leave(g));
}

static void cpg_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
	uint32_t pid, void *msg, size_t len)
{
	(void)handle, (void)group, (void)node;
	if (pid != (uint32_t)getpid()) {
		CHECK(len == 6 && memcmp(msg, "native", 6) == 0);
		_exit(0);
	}
}

static void cpg_member(void)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = cpg_deliver};
	struct iovec iov = {.iov_base = bytes, .iov_len = LARGE};
	cpg_handle_t h;

	OK(cpg_initialize(&h, &callbacks));
	OK(cpg_join(h, &(struct cpg_name){.length = 6, .value = "shared"}));
	OK(cpg_dispatch(h, CS_DISPATCH_ONE));
	OK(cpg_mcast_joined(h, CPG_TYPE_SAFE, &iov, 1));
	OK(cpg_dispatch(h, CS_DISPATCH_BLOCKING));
	_exit(1);
}

static void beside_libcpg(void)
{
	coronet_group_t g = join("shared", 1);
	pid_t child = fork();
	struct coronet_event ev;

	if (child == 0) {
		cpg_member();
	}
	expect_change(g, child, true);
	ev = next(g);
	CHECK(ev.len == LARGE && memcmp(ev.data, bytes, LARGE) == 0);
	CHECK(ev.confirmed && ev.sender.pid == (uint32_t)child);
	OK(coronet_send(g, "native", 6, CORONET_AGREED));
	OK(coronet_leave(g));
	await_child(child);
}

/** @return the queues of 2 MiB that are resident in this process */
static unsigned long resident_queues(void)
{
	FILE *status = fopen("/proc/self/status", "re");
	unsigned long kib = 0;
	char line[256];

	CHECK(status != NULL);
	while (fgets(line, sizeof line, status) != NULL) {
		if (strstr(line, "RssShmem:") == line) {
			kib = strtoul(strchr(line, ':') + 1, NULL, 10);
		}
	}
	(void)fclose(status);
	return kib / 2048;
}

static void eight_groups_are_prefaulted(void)
{
	coronet_group_t groups[9];
	pid_t child;

	for (unsigned long i = 0; i < 9; i++) {
		groups[i] = join((char[]){(char)('a' + i), '\0'}, 1);
		CHECK(resident_queues() == (i < 8 ? 2 * i + 2 : 16));
	}
	child = fork();
	if (child == 0) {
		unsigned long inherited = resident_queues();

		(void)join("of the child", 1);
		CHECK(resident_queues() == inherited + 2);
		_exit(0);
	}
	await_child(child);
	for (size_t i = 0; i < 9; i++) {
		OK(coronet_leave(groups[i]));
	}
}

/** Both a sleeper and a spinner learn of the daemon's death, after their last events. */
static void orphan(void)
{
	coronet_group_t sleeper = join("sleeper", 1);
	coronet_group_t spinner = join("spinner", 1);
	struct coronet_event ev;
	size_t n;
	int fd;

	OK(coronet_send(spinner, "x", 1, CORONET_AGREED));
	OK(coronet_wait(spinner, 30000));
	OK(coronet_fd(sleeper, &fd));
	printf("ready\n");
	(void)fflush(stdout);
	CHECK(readable(fd, 30000));
	every_call_is(sleeper, CS_ERR_LIBRARY);
	CHECK(next(spinner).len == 1);
	while (coronet_poll(spinner, &ev, 1, &n) == CS_OK) {
		CHECK(n == 0);
	}
	every_call_is(spinner, CS_ERR_LIBRARY);
	OK(coronet_leave(sleeper));
	OK(coronet_leave(spinner));
	CHECK(coronet_join("again", &sleeper) == CS_ERR_LIBRARY);
}

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], "orphan") == 0) {
		orphan();
		return 0;
	}
	for (uint32_t i = 0; i < LARGE; i++) {
		bytes[i] = (uint8_t)(i * 2654435761u >> 24);
	}
	names_and_handles();
	misuse_sends_nothing();
	backpressure();
	descriptor();
	child_is_a_stranger();
	child_does_not_keep_its_parent();
	beside_libcpg();
	eight_groups_are_prefaulted(); /* last: the groups that were left must not count */
	return 0;
}
