/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client that sends 64 bytes after each pause, and spins until it has them back. It prints the
 * medians of the call, of the round trip and of time_loads() [ns].
 *
 *     quiet-client native|cpg SAMPLES PAUSE_US LISTENERS SENDERS [traced]
 *
 * After its first message it opens further handles, each in a group of its own: LISTENERS only
 * join, and SENDERS send one message. With `traced` it sleeps instead of spinning, and calls
 * getppid() before and after each timed call, so that a trace shows what lies between.
 */
#include "perf/percentile.h"
#include "rings/base/clock.h"

#include <coronet/group.h>
#include <corosync/cpg.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SAMPLES_MAX 1000000u
/** Time for the daemon to find the other handles idle. */
#define SETTLE CN_MS(20)
/** On a busy host each sample can take a time slice. Sampling ends once it is so far behind. */
#define OVERRUN_MAX CN_SEC(1)
/** Of time_loads(). */
#define LOADS        30u
#define LOAD_SAMPLES 21u

static char payload[64];
static bool native;
static bool traced;
static bool delivered;

/** @return false for CS_ERR_TRY_AGAIN; any other error ends the program */
static bool succeeded(cs_error_t err, const char *what)
{
	if (err != CS_OK && err != CS_ERR_TRY_AGAIN) {
		(void)fprintf(stderr, "quiet-client: %s: error %d\n", what, (int)err);
		exit(1); // NOLINT(concurrency-mt-unsafe): one thread
	}
	return err == CS_OK;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
	uint32_t pid, void *data, size_t len)
{
	(void)handle;
	(void)group;
	(void)node;
	(void)pid;
	(void)data;
	delivered = len == sizeof payload;
}

static uint64_t join(size_t number)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message};
	struct cpg_name name = {0};
	uint64_t handle;

	name.length = (uint32_t)snprintf(
		name.value, sizeof name.value, "quiet-%d-%zu", (int)getpid(), number);
	while (!succeeded(
		native ? coronet_join(name.value, &handle) : cpg_initialize(&handle, &callbacks),
		"connect")) {
	}
	while (!native && !succeeded(cpg_join(handle, &name), "join")) {
	}
	return handle;
}

static void send_one(uint64_t handle)
{
	const struct iovec iov = {.iov_base = payload, .iov_len = sizeof payload};

	while (!succeeded(native ? coronet_send(handle, payload, sizeof payload, CORONET_AGREED)
				 : cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1),
		"send")) {
	}
}

static void pause_for(cn_ns span)
{
	const cn_ns end = cn_clock_now() + span;

	if (traced) {
		(void)usleep((useconds_t)(span / CN_US(1))); /* no signal is caught */
	}
	while (cn_clock_now() < end) {
	}
}

static void await_delivery(uint64_t handle)
{
	for (delivered = false; !delivered;) {
		struct coronet_event event;
		size_t n = 0;

		if (traced) {
			pause_for(CN_US(100));
		}
		if (native) {
			delivered = succeeded(coronet_poll(handle, &event, 1, &n), "poll") &&
				    n == 1 && event.type == CORONET_MESSAGE;
		} else {
			(void)succeeded(
				cpg_dispatch(handle, CS_DISPATCH_ONE_NONBLOCKING), "dispatch");
		}
	}
}

static uint64_t join_and_send(size_t number)
{
	const uint64_t handle = join(number);

	send_one(handle);
	await_delivery(handle);
	return handle;
}

static void mark_trace(void)
{
	if (traced) {
		(void)getppid();
	}
}

/**
 * Times dependent loads from private pages after the same pause. A CPU that is shared with other
 * guests loses its caches meanwhile, and then any program is slow after a pause.
 */
static cn_ns time_loads(cn_ns pause_ns)
{
	/* Volatile keeps the loads. Each row begins in another page and another cache set. */
	static volatile uint8_t next[LOADS][4096 + 64];
	cn_ns samples[LOAD_SAMPLES];

	for (uint32_t i = 0; i < LOADS; i++) {
		next[i][0] = (uint8_t)((i + 7) % LOADS);
	}
	for (uint32_t i = 0; i < LOAD_SAMPLES; i++) {
		cn_ns began;

		pause_for(pause_ns);
		began = cn_clock_now();
		for (uint8_t at = next[0][0]; at != 0; at = next[at][0]) {
		}
		samples[i] = cn_clock_now() - began;
	}
	return percentile(samples, LOAD_SAMPLES, 50);
}

static void measure(uint64_t handle, size_t n, cn_ns pause_ns)
{
	static cn_ns call[SAMPLES_MAX];
	static cn_ns round_trip[SAMPLES_MAX];
	const cn_ns end = traced ? CN_NEVER : cn_clock_now() + n * pause_ns + OVERRUN_MAX;

	for (size_t i = 0; i < n; i++) {
		cn_ns began;

		/* The pauses differ, or the calls would fall into step with the daemon's loop. */
		pause_for(pause_ns + i * 37 % 500);
		mark_trace();
		began = cn_clock_now();
		send_one(handle);
		call[i] = cn_clock_now() - began;
		mark_trace();
		await_delivery(handle);
		round_trip[i] = cn_clock_now() - began;
		if (began >= end) {
			n = i + 1;
		}
	}
	(void)printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", percentile(call, n, 50),
		percentile(round_trip, n, 50), traced ? 0 : time_loads(pause_ns));
}

int main(int argc, char **argv)
{
	const size_t n_samples = argc >= 6 ? strtoul(argv[2], NULL, 10) : 0;
	size_t number = 0;
	uint64_t handle;

	if (n_samples == 0 || n_samples > SAMPLES_MAX) {
		(void)fputs("usage: quiet-client native|cpg SAMPLES PAUSE_US LISTENERS SENDERS "
			    "[traced]\n",
			stderr);
		return 2;
	}
	native = strcmp(argv[1], "native") == 0;
	traced = argc > 6;
	handle = join_and_send(number++);
	for (size_t left = strtoul(argv[4], NULL, 10); left != 0; left--) {
		(void)join(number++);
	}
	for (size_t left = strtoul(argv[5], NULL, 10); left != 0; left--) {
		(void)join_and_send(number++);
	}
	pause_for(SETTLE);
	measure(handle, n_samples, CN_US(strtoul(argv[3], NULL, 10)));
	return 0;
}
