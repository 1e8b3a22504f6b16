/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * forkcalls SCENARIO [SCALE]: runs one scenario of handles that cross fork() against the daemon of
 * this node, and prints "passed" at its end. test_fork.py runs it with both sets of libraries.
 */
#include "tests/interop/fork/fixture.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

/** A process that hangs ends after this time [s]. */
#define HANG 20u

struct fixture fx;

static unsigned count(unsigned *counter)
{
	return __atomic_fetch_add(counter, 1, __ATOMIC_SEQ_CST);
}

void check_equal(long is, long wanted, const char *what, const char *file, int line)
{
	if (is != wanted) {
		(void)dprintf(
			STDOUT_FILENO, "%s:%d: %s is %ld, not %ld\n", file, line, what, is, wanted);
		_exit(1);
	}
}

void pass(void)
{
	(void)dprintf(STDOUT_FILENO, "passed\n");
	_exit(0);
}

pid_t spawn(void (*fn)(void))
{
	pid_t pid = fork();

	CHECK(pid >= 0);
	if (pid == 0) {
		(void)alarm(HANG * fx.scale);
		fn();
		_exit(0);
	}
	return pid;
}

void reap(pid_t pid)
{
	int status = -1;

	CHECK_EQ(waitpid(pid, &status, 0), pid);
	CHECK_EQ(status, 0);
}

void in_child(void (*fn)(void))
{
	reap(spawn(fn));
}

static uint8_t byte_of(uint32_t number, size_t at)
{
	return (uint8_t)(number + at + at / 251);
}

void fill_message(void *buffer, size_t len)
{
	uint32_t number = count(&fx.tally->sent);

	CHECK(number < MESSAGES_MAX);
	memcpy(buffer, &number, sizeof number);
	for (size_t i = sizeof number; i < len; i++) {
		((uint8_t *)buffer)[i] = byte_of(number, i);
	}
}

void send_message(size_t len)
{
	struct iovec iov = {.iov_base = malloc(len), .iov_len = len};
	cs_error_t err;

	if (iov.iov_base == NULL) {
		abort();
	}
	fill_message(iov.iov_base, len);
	while ((err = cpg_mcast_joined(fx.cpg, CPG_TYPE_AGREED, &iov, 1)) == CS_ERR_TRY_AGAIN) {
		(void)usleep(1000);
	}
	CHECK_OK(err);
	free(iov.iov_base);
}

void receive_all(void)
{
	while (fx.tally->delivered < fx.tally->sent) {
		CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
	}
	for (unsigned i = 0; i < fx.tally->sent; i++) {
		CHECK_EQ(fx.tally->copies[i], 1);
	}
}

bool readable(int fd, int timeout)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	return poll(&p, 1, timeout) == 1;
}

void check_own_key(void)
{
	static _Thread_local uint32_t serial;
	uint64_t value = (uint64_t)gettid() << 32 | ++serial;
	uint64_t got = 0;
	char key[64];

	(void)snprintf(key, sizeof key, "fork.own.%d", (int)gettid());
	CHECK_OK(cmap_set_uint64(fx.cmap, key, value));
	CHECK_OK(cmap_get_uint64(fx.cmap, key, &got));
	CHECK_EQ(got, value);
	CHECK_OK(cmap_delete(fx.cmap, key));
	CHECK_EQ(cmap_get_uint64(fx.cmap, key, &got), CS_ERR_NOT_EXIST);
}

/* Consecutive requests of a library have different answers, so a stale one shows. */
void check_requests(void)
{
	struct cpg_name empty = {.length = 6, .value = "nobody"};
	struct cpg_address members[CPG_MEMBERS_MAX];
	struct votequorum_info info = {0};
	unsigned nodeid = 0;
	int n = CPG_MEMBERS_MAX;

	check_own_key();
	CHECK_OK(cpg_membership_get(fx.cpg, &fx.group, members, &n));
	CHECK_EQ(n, 1);
	CHECK_OK(cpg_membership_get(fx.cpg, &empty, members, &n));
	CHECK_EQ(n, 0);
	CHECK_OK(cpg_local_get(fx.cpg, &nodeid));
	CHECK_EQ(nodeid, 1);
	CHECK_OK(quorum_getquorate(fx.quorum, &n));
	CHECK_EQ(n, 1);
	CHECK_OK(quorum_trackstop(fx.quorum));
	CHECK_OK(votequorum_getinfo(fx.votequorum, 0, &info));
	CHECK_EQ(info.node_id, 1);
	CHECK_EQ(votequorum_getinfo(fx.votequorum, 77, &info), CS_ERR_NOT_EXIST);
	nodeid = 0;
	CHECK_OK(corosync_cfg_local_get(fx.cfg, &nodeid));
	CHECK_EQ(nodeid, 1);
	CHECK_EQ(corosync_cfg_get_node_addrs(fx.cfg, 77, 0, &n, NULL), CS_ERR_NOT_EXIST);
}

void use_all(void)
{
	check_requests();
	send_message(100);
	receive_all();
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	uint32_t number;

	(void)handle, (void)group, (void)nodeid, (void)pid;
	memcpy(&number, msg, sizeof number);
	CHECK(number < MESSAGES_MAX);
	for (size_t i = sizeof number; i < len; i++) {
		if (((uint8_t *)msg)[i] != byte_of(number, i)) {
			CHECK_EQ(((uint8_t *)msg)[i], byte_of(number, i));
		}
	}
	CHECK_EQ(__atomic_fetch_add(&fx.tally->copies[number], 1, __ATOMIC_SEQ_CST), 0);
	if (count(&fx.tally->delivered) != number) {
		(void)count(&fx.tally->out_of_order);
	}
	if (fx.on_deliver != NULL) {
		fx.on_deliver();
	}
}

static void on_confchg(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *members, size_t n_members, const struct cpg_address *left,
	size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	(void)handle, (void)group, (void)members, (void)left, (void)n_left, (void)joined;
	(void)n_joined;
	fx.tally->members = (unsigned)n_members;
}

static void on_quorum(
	quorum_handle_t handle, uint32_t quorate, uint64_t seq, uint32_t n, uint32_t *nodes)
{
	(void)handle, (void)quorate, (void)seq, (void)n, (void)nodes;
	(void)count(&fx.tally->quorum_events);
}

static void on_votequorum(votequorum_handle_t handle, uint64_t context, uint32_t quorate,
	uint32_t n, votequorum_node_t nodes[])
{
	(void)handle, (void)context, (void)quorate, (void)n, (void)nodes;
	(void)count(&fx.tally->votequorum_events);
}

static void on_shutdown(corosync_cfg_handle_t handle, corosync_cfg_shutdown_flags_t flags)
{
	(void)handle, (void)flags;
	(void)count(&fx.tally->shutdown_events);
}

static void open_handles(void)
{
	cpg_callbacks_t cpg = {.cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_confchg};
	quorum_callbacks_t quorum = {.quorum_notify_fn = on_quorum};
	votequorum_callbacks_t votequorum = {.votequorum_quorum_notify_fn = on_votequorum};
	corosync_cfg_callbacks_t cfg = {.corosync_cfg_shutdown_callback = on_shutdown};
	uint32_t type;

	fx.tally = mmap(
		NULL, sizeof *fx.tally, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	CHECK(fx.tally != MAP_FAILED);
	fx.group.length =
		(uint32_t)snprintf(fx.group.value, sizeof fx.group.value, "fork%d", (int)getpid());
	CHECK_OK(cmap_initialize(&fx.cmap));
	CHECK_OK(cpg_initialize(&fx.cpg, &cpg));
	CHECK_OK(quorum_initialize(&fx.quorum, &quorum, &type));
	CHECK_OK(votequorum_initialize(&fx.votequorum, &votequorum));
	CHECK_OK(corosync_cfg_initialize(&fx.cfg, &cfg));
	CHECK_OK(cpg_join(fx.cpg, &fx.group));
	while (fx.tally->members != 1) {
		CHECK_OK(cpg_dispatch(fx.cpg, CS_DISPATCH_ONE));
	}
}

int main(int argc, char **argv)
{
	const struct scenario *const lists[] = {
		sequential_scenarios, concurrent_scenarios, sam_scenarios};

	fx.scale = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 1;
	for (size_t i = 0; argc > 1 && i < sizeof lists / sizeof lists[0]; i++) {
		for (const struct scenario *s = lists[i]; s->name != NULL; s++) {
			if (strcmp(s->name, argv[1]) == 0) {
				(void)alarm(3 * HANG * fx.scale);
				open_handles();
				s->run();
				pass();
			}
		}
	}
	(void)fprintf(stderr, "usage: forkcalls SCENARIO [SCALE]\n");
	return 2;
}
