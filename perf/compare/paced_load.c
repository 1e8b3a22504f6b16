/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A member of a group that sends or reads at a set rate, by libcpg's public interface only. Run by
 * perf/compare/compare. It prints "ready" once it has joined, and runs until it is killed.
 *
 *     paced-load GROUP SEND READ BURST
 *
 * SEND and READ are bytes of payload a second; READ 0 is no limit. The first BURST bytes are sent
 * as fast as the daemon takes them.
 */
#include <corosync/cpg.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MESSAGE_BYTES 1000
/** The rates are kept up in steps of this length [ns]. */
#define TICK_NS       1000000L
#define TICKS_PER_SEC 1000

static void sleep_until_next_tick(struct timespec *tick)
{
	tick->tv_nsec += TICK_NS;
	if (tick->tv_nsec >= TICK_NS * TICKS_PER_SEC) {
		tick->tv_nsec -= TICK_NS * TICKS_PER_SEC;
		tick->tv_sec++;
	}
	(void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, tick, NULL); /* no signal is caught */
}

/** @return false for CS_ERR_TRY_AGAIN; any other error ends the program */
static int succeeded(cs_error_t err, const char *what)
{
	if (err != CS_OK && err != CS_ERR_TRY_AGAIN) {
		(void)fprintf(stderr, "paced-load: %s: error %d\n", what, (int)err);
		exit(1); // NOLINT(concurrency-mt-unsafe): one thread
	}
	return err == CS_OK;
}

static void run(cpg_handle_t h, long send_rate, long read_rate, long burst)
{
	static char payload[MESSAGE_BYTES];
	const struct iovec iov = {.iov_base = payload, .iov_len = sizeof payload};
	long may_send = burst;
	long may_read = 0;
	struct timespec tick;

	(void)clock_gettime(CLOCK_MONOTONIC, &tick); /* cannot fail with this clock */
	for (;;) {
		may_send += send_rate / TICKS_PER_SEC;
		may_read += read_rate / TICKS_PER_SEC;
		while (may_send >= MESSAGE_BYTES &&
			succeeded(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), "mcast")) {
			may_send -= MESSAGE_BYTES;
		}
		while ((read_rate == 0 || may_read >= MESSAGE_BYTES) &&
			succeeded(cpg_dispatch(h, CS_DISPATCH_ONE_NONBLOCKING), "dispatch")) {
			may_read -= MESSAGE_BYTES;
		}
		sleep_until_next_tick(&tick);
	}
}

int main(int argc, char **argv)
{
	struct cpg_name group = {0};
	cpg_handle_t h;

	if (argc != 5 || strlen(argv[1]) > sizeof group.value) {
		(void)fputs("usage: paced-load GROUP SEND READ BURST\n", stderr);
		return 2;
	}
	group.length = (uint32_t)strlen(argv[1]);
	memcpy(group.value, argv[1], group.length);
	while (!succeeded(cpg_initialize(&h, NULL), "initialize")) {
	}
	while (!succeeded(cpg_join(h, &group), "join")) {
	}
	(void)puts("ready");
	(void)fflush(stdout);
	run(h, strtol(argv[2], NULL, 10), strtol(argv[3], NULL, 10), strtol(argv[4], NULL, 10));
}
