/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A steady sender that times the gaps between deliveries, by libcpg's public interface only. Run by
 * perf/compare/failover.
 *
 *     steady-sender PAUSE_MS BYTES
 *
 * It has at most one message in flight, and sends when its group has delivered nothing for
 * PAUSE_MS. So of two senders, the one with the longer pause only listens while the other lives.
 *
 * Each byte on stdin is answered by a line of JSON; after an 'r' the figures are reset. The
 * program waits for its daemon to start, and ends with stdin.
 */
#include <corosync/cpg.h>

#include <inttypes.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define MAX_BYTES 65536
#define NS_PER_MS 1000000
#define NS_PER_S  1000000000
/** A gap of this length counts as a stall [ns]. */
#define STALL_NS NS_PER_S
#define RETRY_US 2000

struct figures {
	int64_t longest_ns;
	int64_t stalled_ns;
	unsigned changes;
};

static struct {
	struct figures figures;
	int64_t last_delivery_ns;
	unsigned nodeid;
	unsigned members;
	bool in_flight;
	/** A message has been delivered in the present ring. */
	bool delivering;
} sender;

static int64_t now_ns(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t); /* cannot fail with this clock */
	return (int64_t)t.tv_sec * NS_PER_S + t.tv_nsec;
}

/** The figures if the present gap ended at @p now. */
static struct figures figures_at(int64_t now)
{
	struct figures f = sender.figures;
	const int64_t gap = now - sender.last_delivery_ns;

	f.longest_ns = gap > f.longest_ns ? gap : f.longest_ns;
	f.stalled_ns += gap >= STALL_NS ? gap : 0;
	return f;
}

static void on_message(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid, uint32_t pid,
	void *message, size_t len)
{
	const int64_t now = now_ns();

	(void)h, (void)group, (void)pid, (void)message, (void)len;
	sender.figures = figures_at(now);
	sender.last_delivery_ns = now;
	if (nodeid == sender.nodeid) {
		sender.in_flight = false;
	}
	sender.delivering = true;
}

static void on_ring(cpg_handle_t h, struct cpg_ring_id ring, uint32_t n, const uint32_t *members)
{
	(void)h, (void)ring, (void)members;
	sender.figures.changes++;
	sender.members = n;
	sender.delivering = false;
}

/** @return false for CS_ERR_TRY_AGAIN; any other error ends the program */
static bool succeeded(cs_error_t err, const char *what)
{
	if (err != CS_OK && err != CS_ERR_TRY_AGAIN) {
		(void)fprintf(stderr, "steady-sender: %s: error %d\n", what, (int)err);
		exit(1); // NOLINT(concurrency-mt-unsafe): one thread
	}
	return err == CS_OK;
}

static cpg_handle_t join(void)
{
	static const struct cpg_name group = {.length = sizeof "steady" - 1, .value = "steady"};
	cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_message,
		.cpg_totem_confchg_fn = on_ring,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
	cpg_handle_t h;

	while (cpg_model_initialize(&h, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL) != CS_OK) {
		(void)usleep(RETRY_US);
	}
	while (!succeeded(cpg_local_get(h, &sender.nodeid), "local_get") ||
		!succeeded(cpg_join(h, &group), "join")) {
		(void)usleep(RETRY_US);
	}
	return h;
}

/** @return false at the end of stdin */
static bool answer(void)
{
	const int64_t now = now_ns();
	const struct figures f = figures_at(now);
	char request;

	if (read(STDIN_FILENO, &request, 1) != 1) {
		return false;
	}
	(void)printf("{\"longest_ns\": %" PRId64 ", \"stalled_ns\": %" PRId64
		     ", \"changes\": %u, \"members\": %u, \"delivering\": %d}\n",
		f.longest_ns, f.stalled_ns, f.changes, sender.members, sender.delivering);
	if (request == 'r') {
		sender.figures = (struct figures){0};
		sender.last_delivery_ns = now;
	}
	return fflush(stdout) == 0;
}

static void run(cpg_handle_t h, int pause_ms, size_t bytes)
{
	static char payload[MAX_BYTES];
	const struct iovec iov = {.iov_base = payload, .iov_len = bytes};
	struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.events = POLLIN}};

	(void)succeeded(cpg_fd_get(h, &fds[1].fd), "fd_get");
	sender.last_delivery_ns = now_ns();
	do {
		(void)poll(fds, 2, sender.in_flight ? -1 : pause_ms); /* no signal is caught */
		if (fds[1].revents != 0) {
			(void)succeeded(cpg_dispatch(h, CS_DISPATCH_ALL), "dispatch");
		}
		if (!sender.in_flight &&
			now_ns() - sender.last_delivery_ns >= (int64_t)pause_ms * NS_PER_MS) {
			sender.in_flight =
				succeeded(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), "mcast");
		}
	} while (fds[0].revents == 0 || answer());
}

int main(int argc, char **argv)
{
	const long pause_ms = argc == 3 ? strtol(argv[1], NULL, 10) : 0;
	const long bytes = argc == 3 ? strtol(argv[2], NULL, 10) : 0;

	if (pause_ms < 1 || pause_ms > STALL_NS / NS_PER_MS || bytes < 1 || bytes > MAX_BYTES) {
		(void)fputs(
			"usage: steady-sender PAUSE_MS (1 to 1000) BYTES (1 to 65536)\n", stderr);
		return 2;
	}
	run(join(), (int)pause_ms, (size_t)bytes);
	return 0;
}
