/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The loop of writes.h. It reads commands from standard input, and answers each with one line:
 *
 *     load SIZE WINDOW        keeps WINDOW writes of SIZE bytes in flight while this process leads
 *     load SIZE WINDOW RATE   writes RATE a second within WINDOW, each timed from when it is due
 *     report                  the figures since the last command
 */
#include "apps/bench/writes/writes.h"

#include "apps/bench/histogram.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WINDOW_MAX 4096u

static char **words;
static size_t size, window;
static uint64_t n_sent, n_ended;
static cn_ns sent_at[WINDOW_MAX];

/** The schedule of a load with a rate. */
static struct {
	double per_second; /**< 0: there is none */
	cn_ns began;
	uint64_t first; /**< n_sent then */
} pace;

static struct {
	cn_ns since, last_commit, pause;
	uint64_t n_failed, n_snapshots;
	struct cn_histogram latency; /**< of the acknowledged writes */
} meter;
static uint64_t epoch;
/** Read once a poll, by the first callback: a clock for each write would cost more than some do. */
static cn_ns polled_at;

const char *writes_option(const char *name, const char *otherwise)
{
	size_t len = strlen(name);

	for (char **w = words; *w != NULL; w++) {
		if (strncmp(*w, name, len) == 0 && (*w)[len] == '=') {
			return *w + len + 1;
		}
	}
	return otherwise;
}

void writes_fail(const char *what, const char *why)
{
	(void)fprintf(stderr, "%s: %s\n", what, why);
	_exit(1);
}

static cn_ns poll_time(void)
{
	if (polled_at == 0) {
		polled_at = cn_clock_now();
	}
	return polled_at;
}

void writes_ended(bool acknowledged)
{
	cn_ns latency = poll_time() - sent_at[n_ended++ % WINDOW_MAX];

	if (acknowledged) {
		cn_histogram_record(&meter.latency, latency);
	} else {
		meter.n_failed++;
	}
}

void writes_committed(void)
{
	if (poll_time() - meter.last_commit > meter.pause) {
		meter.pause = poll_time() - meter.last_commit;
	}
	meter.last_commit = poll_time();
}

void writes_epoch(uint64_t number)
{
	epoch = number;
}

void writes_snapshot_done(void)
{
	meter.n_snapshots++;
}

static void print_figures(void)
{
	const struct cn_histogram *h = &meter.latency;

	printf("leads=%d writes=%" PRIu64 " failed=%" PRIu64 " per_second=%" PRIu64,
		contender_leads(), h->count, meter.n_failed,
		h->count * 1000000 / ((poll_time() - meter.since) / 1000 + 1));
	for (size_t i = 0; i < CN_HISTOGRAM_REPORTED; i++) {
		printf(" %s_us=%" PRIu64, cn_histogram_reported[i].key,
			cn_histogram_percentile(h, cn_histogram_reported[i].ppm) / 1000);
	}
	printf(" max_us=%" PRIu64 " pause_us=%" PRIu64 " snapshots=%" PRIu64 " epoch=%" PRIu64 "\n",
		h->max / 1000, meter.pause / 1000, meter.n_snapshots, epoch);
}

static void execute(const char *line)
{
	char *end;

	polled_at = 0;
	writes_committed(); /* a pause that has not ended counts too */
	if (strncmp(line, "load ", 5) == 0) {
		size = strtoull(line + 5, &end, 10);
		window = strtoull(end, &end, 10);
		pace.per_second = strtod(end, NULL);
		pace.began = poll_time();
		pace.first = n_sent;
		if (size > WRITES_SIZE_MAX || window > WINDOW_MAX) {
			writes_fail("too large", line);
		}
	}
	print_figures();
	(void)fflush(stdout);
	memset(&meter, 0, sizeof meter);
	meter.since = meter.last_commit = cn_clock_now();
}

/** The caller sends one command, and waits for its answer. @return false: the input has ended */
static bool read_command(void)
{
	char line[128];

	if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) != 1) {
		return true;
	}
	if (fgets(line, sizeof line, stdin) == NULL) {
		return false;
	}
	execute(line);
	return true;
}

/** @return when the next write is due, whatever became of those before it */
static cn_ns due_at(cn_ns now)
{
	return pace.per_second > 0
		       ? pace.began + (cn_ns)((double)(n_sent - pace.first) * 1e9 / pace.per_second)
		       : now;
}

/** A poll waits for whole milliseconds, so the rest until a write is due is spent yielding. */
static void poll_until_due(cn_ns now)
{
	cn_ns wait = CN_MS(10);

	if (n_sent - n_ended < window && due_at(now) > now) {
		wait = cn_ns_min(wait, due_at(now) - now);
	}
	if (wait < CN_MS(1)) {
		(void)sched_yield();
	}
	contender_poll((int)(wait / CN_MS(1)));
}

int main(int argc, char **argv)
{
	static _Alignas(4096) uint8_t data[WRITES_SIZE_MAX];
	cn_ns read_at = 0;

	words = argv + (argc > 0);
	(void)signal(SIGPIPE, SIG_IGN);
	for (size_t i = 0; i < sizeof data; i++) {
		data[i] = (uint8_t)random();
	}
	contender_open();
	meter.since = meter.last_commit = cn_clock_now();
	for (;;) {
		cn_ns now = cn_clock_now();
		uint32_t n = 0;

		if (now >= read_at) {
			if (!read_command()) {
				return 0;
			}
			now = cn_clock_now();
			read_at = now + CN_MS(10);
		}
		for (; n < WRITES_BURST && n_sent - n_ended < window && contender_leads(); n++) {
			memcpy(data, &n_sent, sizeof n_sent);
			if (due_at(now) > now || !contender_write(data, size)) {
				break;
			}
			sent_at[n_sent % WINDOW_MAX] = due_at(now);
			n_sent++;
		}
		polled_at = 0;
		if (n == WRITES_BURST) {
			contender_poll(0);
		} else {
			poll_until_due(now);
		}
	}
}
