/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * flood-load ROLE: a client of libcpg on a flooded ring. It runs until its standard input ends, and
 * answers each line there with its figures since the one before. So a sample has its set length
 * even on a ring that starves a sender. After the line `start` it begins to send or to ask.
 *
 *     send, receive  a member of the group that is flooded with messages of 64 KiB
 *     ask, echo      a member of another group, with one question of 64 bytes in flight
 *     tick RATE      a member of that group, which sends so many such messages a second
 */
#include "perf/percentile.h"
#include "rings/base/bits.h"
#include "rings/base/clock.h"

#include <corosync/cpg.h>
#include <inttypes.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LONG_LEN  65536u
#define SHORT_LEN 64u
#define TIMES_MAX (1u << 20)
#define NODES_MAX 256u
/** The wait after the daemon has refused a message, unless a delivery ends it. */
#define RETRY_MS 1
/** Between an answer and the next question. */
#define PAUSE_MS 2

enum role { SEND, RECEIVE, ASK, ECHO, TICK, ROLES };

static enum role role;
static size_t message_len;
static cn_ns tick_ns;
static unsigned own_nodeid;
static uint64_t n_bytes;
static cn_ns due_at = CN_NEVER; /* of the next message */
static cn_ns asked_at;          /* 0: no question is open */
static cn_ns times[TIMES_MAX];
static size_t n_times;

/** @return false: backpressure */
static bool succeeded(cs_error_t rc, const char *call)
{
	if (rc != CS_OK && rc != CS_ERR_TRY_AGAIN) {
		(void)fprintf(stderr, "flood-load: %s: error %d\n", call, (int)rc);
		exit(1);
	}
	return rc == CS_OK;
}

/** A sender numbers its messages from 1. */
static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *data, size_t len)
{
	static uint64_t latest[NODES_MAX];
	uint64_t *previous = &latest[nodeid % NODES_MAX];
	uint64_t number = 0;

	(void)handle;
	(void)group;
	(void)pid;
	if (len == message_len) {
		memcpy(&number, data, sizeof number);
	}
	if (number != *previous + 1) {
		(void)fprintf(
			stderr, "flood-load: a message of node %u is lost or damaged\n", nodeid);
		exit(1);
	}
	*previous = number;
	n_bytes += len;
	if (role == ECHO && nodeid != own_nodeid) {
		due_at = 0;
	} else if (role == ASK && nodeid != own_nodeid) {
		cn_ns now = cn_clock_now();

		if (n_times == TIMES_MAX) {
			(void)fputs("flood-load: too many answers; shorten the sample\n", stderr);
			exit(1);
		}
		times[n_times++] = now - asked_at;
		asked_at = 0;
		due_at = now + CN_MS(PAUSE_MS);
	}
}

/** @return how long to wait for a delivery [ms]; -1: without a limit */
static int send_if_due(cpg_handle_t handle)
{
	static uint64_t message[LONG_LEN / sizeof(uint64_t)] = {1};
	const struct iovec iov = {.iov_base = message, .iov_len = message_len};
	cn_ns now = cn_clock_now();

	if (now < due_at) {
		return due_at == CN_NEVER ? -1 : PAUSE_MS;
	}
	if (role == ASK && asked_at == 0) {
		asked_at = now;
	}
	if (!succeeded(cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1), "cpg_mcast_joined")) {
		return RETRY_MS;
	}
	message[0]++;
	due_at = role == SEND || role == TICK ? now + tick_ns : CN_NEVER;
	return due_at == CN_NEVER ? -1 : 0;
}

/** An open question counts with its age if no answer took longer. @return false: end of input */
static bool report(void)
{
	static cn_ns reported_at;
	char line[64];

	if (fgets(line, sizeof line, stdin) == NULL) {
		return false;
	}
	cn_ns now = cn_clock_now();
	cn_ns age = asked_at == 0 ? 0 : now - asked_at;
	cn_ns p50 = n_times == 0 ? age : percentile(times, n_times, 50);
	cn_ns p99 = n_times == 0 ? age : percentile(times, n_times, 99);
	cn_ns max = n_times == 0 || age > times[n_times - 1] ? age : times[n_times - 1];

	(void)printf("bytes=%" PRIu64 " ns=%" PRIu64 " answers=%zu p50=%" PRIu64 " p99=%" PRIu64
		     " max=%" PRIu64 "\n",
		n_bytes, now - reported_at, n_times, p50, p99, max);
	if (strcmp(line, "start\n") == 0) {
		due_at = 0;
	}
	reported_at = now;
	n_bytes = n_times = 0;
	return fflush(stdout) == 0;
}

/** Returns once the join is ordered, so that this member gets all that is sent afterwards. */
static void await_join(cpg_handle_t handle)
{
	(void)succeeded(cpg_dispatch(handle, CS_DISPATCH_ONE), "cpg_dispatch");
}

int main(int argc, char **argv)
{
	static const char *const names[ROLES] = {"send", "receive", "ask", "echo", "tick"};

	while (argc >= 2 && role < ROLES && strcmp(argv[1], names[role]) != 0) {
		role++;
	}
	if (role == TICK && argc == 3) {
		tick_ns = CN_SEC(1) / CN_MAX(strtoul(argv[2], NULL, 10), 1ul);
	} else if (argc != 2 || role >= TICK) {
		(void)fputs("usage: flood-load send|receive|ask|echo|tick RATE\n", stderr);
		return 2;
	}
	const bool is_flood = role == SEND || role == RECEIVE;
	const struct cpg_name group = {.length = 1, .value = {is_flood ? 'f' : 'q'}};
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message};
	struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.events = POLLIN}};
	cpg_handle_t handle;

	while (!succeeded(cpg_initialize(&handle, &callbacks), "cpg_initialize")) {
		(void)poll(NULL, 0, RETRY_MS);
	}
	while (!succeeded(cpg_join(handle, &group), "cpg_join")) {
		(void)poll(NULL, 0, RETRY_MS);
	}
	(void)succeeded(cpg_fd_get(handle, &fds[1].fd), "cpg_fd_get");
	(void)succeeded(cpg_local_get(handle, &own_nodeid), "cpg_local_get");
	message_len = is_flood ? LONG_LEN : SHORT_LEN;
	await_join(handle);
	do {
		(void)succeeded(cpg_dispatch(handle, CS_DISPATCH_ALL), "cpg_dispatch");
		(void)poll(fds, 2, send_if_due(handle));
	} while (fds[0].revents == 0 || report());
	return 0;
}
