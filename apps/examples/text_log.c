/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Publishes the lines of a text to a process group and writes down every line that anybody
 * publishes, in the one order that all members agree on: node, number, text. Members that write
 * such logs at the same time end with identical files.
 *
 *     cc text_log.c -o text_log $(pkg-config --cflags --libs libcpg)
 *     text_log publish GROUP MEMBERS TEXT ROUNDS LOG
 *     text_log watch GROUP
 *
 * publish waits for MEMBERS members, publishes TEXT ROUNDS times, and prints figures when everybody
 * has. watch prints each change of the group with its time.
 *
 * Uses nothing but the public API of libcpg.
 */
#include <corosync/cpg.h>

#include <inttypes.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/** Longest line that is published whole [bytes]. */
#define LINE_MAX_BYTES 1024u
/** Own lines that are under way at a time: few, so that the members' lines mix. */
#define IN_FLIGHT 2u
/** The daemon refuses for a moment while the ring changes; tried again after so long. */
#define RETRY_US 1000

/** A daemon that does not answer yet is waited for: so often, so long apart. */
#define CONNECT_TRIES    1000u
#define CONNECT_RETRY_US 10000

/** Longer latencies count as this. */
#define LATENCY_MAX_US 100000u

/** What a message is. */
enum kind { KIND_LINE = 1, KIND_DONE = 2 };

/** In front of each line. */
struct line_head {
	uint32_t kind;
	uint32_t number; /**< of the sender's line, from 1 */
	uint64_t sent_ns;
};

struct demo {
	cpg_handle_t handle;
	struct cpg_name group;
	uint32_t me;
	FILE *log;
	char **lines; /**< [n_lines] */
	uint32_t n_lines;
	uint32_t n_members;
	uint32_t want_members;
	uint32_t n_done;       /**< members that have published everything */
	uint32_t sent;         /**< own lines sent */
	uint32_t back;         /**< of these, delivered */
	uint32_t total;        /**< lines delivered */
	uint32_t alternations; /**< neighbouring lines of different senders */
	uint32_t last_node;
	uint64_t first_ns;
	uint64_t last_ns;
	uint32_t by_latency[LATENCY_MAX_US + 1]; /**< own lines, by microseconds until delivery */
};

static struct demo demo;

static uint64_t now_ns(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* cannot fail with this clock */
	return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

static _Noreturn void die(const char *what, cs_error_t err)
{
	(void)fprintf(stderr, "text_log: %s: %s\n", what, cs_strerror(err));
	exit(1);
}

/* Callbacks. */

static void take_line(uint32_t node, const struct line_head *head, const char *text, size_t len)
{
	uint64_t now = now_ns();

	(void)fprintf(
		demo.log, "%" PRIu32 " %" PRIu32 " %.*s\n", node, head->number, (int)len, text);
	demo.alternations += demo.total != 0 && node != demo.last_node;
	demo.last_node = node;
	demo.first_ns = demo.total == 0 ? now : demo.first_ns;
	demo.last_ns = now;
	demo.total++;
	if (node == demo.me) {
		uint64_t us = (now - head->sent_ns + 500) / 1000;
		demo.back++;
		demo.by_latency[us < LATENCY_MAX_US ? us : LATENCY_MAX_US]++;
	}
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
	uint32_t pid, void *msg, size_t len)
{
	struct line_head head;

	(void)handle;
	(void)group;
	(void)pid;
	if (demo.log == NULL || len < sizeof head) {
		return;
	}
	memcpy(&head, msg, sizeof head);
	if (head.kind == KIND_DONE) {
		demo.n_done++;
	} else {
		take_line(node, &head, (const char *)msg + sizeof head, len - sizeof head);
	}
}

static void print_list(const char *name, const struct cpg_address *list, size_t n)
{
	printf(" %s", name);
	for (size_t i = 0; i < n; i++) {
		printf("%c%" PRIu32, i == 0 ? '=' : ',', list[i].nodeid);
	}
	if (n == 0) {
		printf("=-");
	}
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *members, size_t n_members, const struct cpg_address *left,
	size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	(void)handle;
	(void)group;
	demo.n_members = (uint32_t)n_members;
	if (demo.log == NULL) {
		printf("%" PRIu64, now_ns());
		print_list("members", members, n_members);
		print_list("left", left, n_left);
		print_list("joined", joined, n_joined);
		printf("\n");
		(void)fflush(stdout); /* whoever reads us wants it now */
	}
}

/* Publishing. */

static void send_message(const struct line_head *head, const char *text, size_t len)
{
	struct iovec iov[2] = {{.iov_base = (void *)(uintptr_t)head, .iov_len = sizeof *head},
		{.iov_base = (void *)(uintptr_t)text, .iov_len = len}};
	cs_error_t err;

	while ((err = cpg_mcast_joined(demo.handle, CPG_TYPE_AGREED, iov, 2)) == CS_ERR_TRY_AGAIN) {
		(void)usleep(RETRY_US); /* woken early does no harm */
	}
	if (err != CS_OK) {
		die("cpg_mcast_joined", err);
	}
}

static void publish_next(void)
{
	const char *text = demo.lines[demo.sent % demo.n_lines];
	struct line_head head = {.kind = KIND_LINE, .number = demo.sent + 1, .sent_ns = now_ns()};

	send_message(&head, text, strlen(text));
	demo.sent++;
}

static void wait_and_dispatch(void)
{
	struct pollfd p = {.events = POLLIN};
	cs_error_t err = cpg_fd_get(demo.handle, &p.fd);

	if (err != CS_OK) {
		die("cpg_fd_get", err);
	}
	(void)poll(&p, 1, 1000); /* whatever it says, dispatch tells */
	err = cpg_dispatch(demo.handle, CS_DISPATCH_ALL);
	if (err != CS_OK) {
		die("cpg_dispatch", err);
	}
}

static void read_lines(const char *path)
{
	char buf[LINE_MAX_BYTES];
	FILE *f = fopen(path, "re");
	uint32_t cap = 0;

	if (f == NULL) {
		perror(path);
		exit(1);
	}
	while (fgets(buf, sizeof buf, f) != NULL) {
		buf[strcspn(buf, "\n")] = '\0';
		if (demo.n_lines == cap) {
			cap = cap == 0 ? 256 : 2 * cap;
			demo.lines = realloc(demo.lines, cap * sizeof demo.lines[0]);
		}
		if (demo.lines == NULL || (demo.lines[demo.n_lines] = strdup(buf)) == NULL) {
			(void)fprintf(stderr, "text_log: out of memory\n");
			exit(1);
		}
		demo.n_lines++;
	}
	(void)fclose(f); /* only read */
	if (demo.n_lines == 0) {
		(void)fprintf(stderr, "text_log: %s: no lines\n", path);
		exit(1);
	}
}

/** The latency that so many thousandths of the own lines did not exceed [us]. */
static double latency_us(uint64_t permille)
{
	uint64_t n = 0;
	uint32_t us = 0;

	while ((n += demo.by_latency[us]) * 1000 < demo.back * permille) {
		us++;
	}
	return us;
}

static void report(void)
{
	double seconds = (double)(demo.last_ns - demo.first_ns) / 1e9;

	printf("{\"node\": %" PRIu32 ", \"lines\": %" PRIu32 ", \"alternations\": %" PRIu32
	       ", \"messages_per_s\": %.0f, \"p50_us\": %.1f, \"p99_us\": %.1f, \"p999_us\": "
	       "%.1f}\n",
		demo.me, demo.total, demo.alternations, seconds > 0 ? demo.total / seconds : 0.0,
		latency_us(500), latency_us(990), latency_us(999));
}

static int publish(char **argv)
{
	uint32_t rounds = (uint32_t)strtoul(argv[3], NULL, 10);
	struct line_head done = {.kind = KIND_DONE};
	uint32_t to_send;
	bool told = false;

	demo.want_members = (uint32_t)strtoul(argv[1], NULL, 10);
	read_lines(argv[2]);
	to_send = demo.n_lines * rounds;
	demo.log = fopen(argv[4], "we");
	if (demo.log == NULL) {
		perror(argv[4]);
		return 1;
	}
	while (demo.n_members < demo.want_members) {
		wait_and_dispatch();
	}
	while (demo.n_done < demo.want_members) {
		while (demo.sent < to_send && demo.sent - demo.back < IN_FLIGHT) {
			publish_next();
		}
		if (demo.back == to_send && !told) {
			told = true;
			send_message(&done, "", 0);
		}
		wait_and_dispatch();
	}
	if (fclose(demo.log) != 0) {
		perror(argv[4]);
		return 1;
	}
	report();
	return 0;
}

/* Main. */

static void join(const char *group)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message, .cpg_confchg_fn = on_change};
	cs_error_t err;
	unsigned int me = 0;

	demo.group.length =
		(uint32_t)snprintf(demo.group.value, sizeof demo.group.value, "%s", group);
	for (unsigned tries = 0; (err = cpg_initialize(&demo.handle, &callbacks)) != CS_OK;
		tries++) {
		/* The daemon may have been started only just now. */
		if ((err != CS_ERR_TRY_AGAIN && err != CS_ERR_LIBRARY) || tries == CONNECT_TRIES) {
			die("cpg_initialize", err);
		}
		(void)usleep(CONNECT_RETRY_US); /* woken early does no harm */
	}
	err = cpg_local_get(demo.handle, &me);
	if (err != CS_OK) {
		die("cpg_local_get", err);
	}
	demo.me = me;
	while ((err = cpg_join(demo.handle, &demo.group)) == CS_ERR_TRY_AGAIN) {
		(void)usleep(RETRY_US); /* woken early does no harm */
	}
	if (err != CS_OK) {
		die("cpg_join", err);
	}
}

int main(int argc, char **argv)
{
	bool watch = argc == 3 && strcmp(argv[1], "watch") == 0;

	if (!watch && !(argc == 7 && strcmp(argv[1], "publish") == 0)) {
		(void)fprintf(stderr, "usage: text_log publish GROUP MEMBERS TEXT ROUNDS LOG\n"
				      "       text_log watch GROUP\n");
		return 2;
	}
	join(argv[2]);
	if (!watch) {
		return publish(argv + 2);
	}
	for (;;) {
		wait_and_dispatch();
	}
}
