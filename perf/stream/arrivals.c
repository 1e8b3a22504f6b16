/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages at random times; see arrivals.h. */
#include "perf/stream/arrivals.h"

#include "apps/bench/poisson.h"
#include "perf/percentile.h"
#include "perf/stream/background.h"
#include "perf/stream/stream.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MESSAGES_MAX (1u << 22)
/** Host 1 gets this long to notice the start. */
#define NOTICE CN_MS(1)
#define LATE   CN_MS(1)
/** A host that is behind its schedule polls after so many messages. */
#define BURST 64u

/** The messages of one host. */
struct flow {
	uint64_t n;
	cn_ns due[MESSAGES_MAX + 1];             /**< from the start; due[n] is CN_NEVER */
	_Alignas(64) _Atomic uint64_t n_arrived; /**< releases arrived_at[] */
	cn_ns arrived_at[MESSAGES_MAX];
	cn_ns receipt_at[MESSAGES_MAX]; /**< host 2 releases its own with FINISHED */
	double background_mb_s; /**< of its long messages, as the other host has received them */
};

/** A case goes through these, in this order. */
enum stage { FINISHED, PLANNED, STARTED };

struct schedule {
	_Atomic enum stage stage; /**< host 1 sets PLANNED, and host 2 the others */
	cn_ns start;
	struct flow flows[2];
};

static struct schedule *schedule;
static struct flow *own, *other;
static bool is_stepped, echoes, has_receipts;
static uint64_t n_receipts; /* in this case */

void arrivals_open(void)
{
	const char *path = stream_option("schedule");

	if (path == NULL) {
		return;
	}
	if (stream_number("hosts") != 2) {
		stream_fail("schedule", "it is for two hosts");
	}
	int fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0 || ftruncate(fd, sizeof *schedule) != 0) {
		stream_fail(path, strerror(errno));
	}
	schedule = mmap(NULL, sizeof *schedule, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (schedule == MAP_FAILED) {
		stream_fail(path, strerror(errno));
	}
	(void)close(fd);
	own = &schedule->flows[stream_number("host") - 1];
	other = &schedule->flows[2 - stream_number("host")];
	is_stepped = stream_option("stepped") != NULL;
	echoes = stream_option("echo") != NULL;
	has_receipts = echoes || stream_option("confirmed") != NULL;
}

static uint64_t arrived(const struct flow *f)
{
	/* Pairs with the release in arrivals_received(). */
	return atomic_load_explicit(&f->n_arrived, memory_order_acquire);
}

void arrivals_received(uint64_t number)
{
	cn_ns now = cn_clock_now();

	if (schedule == NULL || number != arrived(other) || number >= other->n) {
		stream_fail("a message", "lost or out of order");
	}
	other->arrived_at[number] = now;
	atomic_store_explicit(&other->n_arrived, number + 1, memory_order_release);
}

void arrivals_receipt(uint64_t number)
{
	cn_ns now = cn_clock_now();

	if (!has_receipts || number != n_receipts || number >= own->n) {
		stream_fail("a receipt", "lost or out of order");
	}
	own->receipt_at[n_receipts++] = now;
}

static bool is_due(uint64_t number)
{
	if (number == own->n) {
		return false;
	}
	if (is_stepped) {
		return arrived(own) == number && own->due[number] <= other->due[arrived(other)];
	}
	return schedule->start + own->due[number] <= cn_clock_now();
}

/** Returns when this host has sent and received all of its messages and receipts. */
static void play(void)
{
	uint64_t n_sent = 0;
	uint64_t n_echoed = 0;

	n_receipts = 0;
	background_start(schedule->start);
	while (n_sent < own->n || arrived(other) < other->n ||
		(has_receipts && n_receipts < own->n) || (echoes && n_echoed < other->n)) {
		for (uint32_t i = 0; i < BURST && is_due(n_sent) && stream_arrive(n_sent); i++) {
			n_sent++;
		}
		stream_poll();
		while (echoes && n_echoed < arrived(other) && stream_echo(n_echoed)) {
			n_echoed++;
		}
		background_send();
	}
	other->background_mb_s = background_mb_per_second();
}

/** Maps the pages that play() uses, since a page fault would count as the contender's time. */
static void touch(void)
{
	const volatile cn_ns *due = own->due; /* keeps the reads */

	for (uint64_t i = 0; i < own->n; i++) {
		(void)due[i];
	}
	memset(other->arrived_at, 0, other->n * sizeof *other->arrived_at);
	if (has_receipts) {
		memset(own->receipt_at, 0, own->n * sizeof *own->receipt_at);
	}
}

static void enter(enum stage next)
{
	atomic_store_explicit(&schedule->stage, next, memory_order_release);
}

static enum stage stage(void)
{
	/* Pairs with the release in enter(). */
	return atomic_load_explicit(&schedule->stage, memory_order_acquire);
}

void arrivals_follow(void)
{
	if (schedule != NULL && stage() == PLANNED) {
		touch();
		schedule->start = cn_clock_now() + NOTICE;
		enter(STARTED);
		play();
		enter(FINISHED);
	}
}

static void plan(struct flow *f, uint32_t rate, uint64_t seed, cn_ns duration)
{
	uint32_t burst = stream_option("burst") != NULL ? stream_number("burst") : 1;

	if (burst == 0) {
		stream_fail("burst", "it is at least 1");
	}
	struct cn_poisson times = {.random = seed, .rate = (double)rate / burst};

	f->n = 0;
	while (rate != 0) {
		f->due[f->n] = f->n % burst == 0 ? cn_poisson_next(&times) : f->due[f->n - 1];
		if (f->due[f->n] >= duration) {
			break;
		}
		if (++f->n == MESSAGES_MAX) {
			stream_fail("a case", "it has too many messages; shorten it");
		}
	}
	f->due[f->n] = CN_NEVER;
	atomic_store_explicit(&f->n_arrived, 0, memory_order_relaxed);
}

static cn_ns times[2 * MESSAGES_MAX];

/** Of the messages of both hosts that were due after the warm-up. */
static void print_times(cn_ns warm_up)
{
	size_t n = 0;
	size_t n_late = 0;

	for (const struct flow *f = schedule->flows; f < schedule->flows + 2; f++) {
		size_t first = n;

		for (uint64_t i = 0; i < f->n; i++) {
			if (f->due[i] >= warm_up) {
				times[n] = f->arrived_at[i] - schedule->start - f->due[i];
				n_late += times[n++] > LATE;
			}
		}
		if (n > first) {
			(void)printf("host%td_p50_ns=%" PRIu64 " ", f - schedule->flows + 1,
				percentile(times + first, n - first, 50));
		}
	}
	if (n == 0) {
		stream_fail("a case", "no message was due; lengthen it");
	}
	(void)printf("p50_ns=%" PRIu64 " p99_ns=%" PRIu64 " timed=%zu late=%zu",
		percentile(times, n, 50), percentile(times, n, 99), n, n_late);
	(void)printf(" max_ns=%" PRIu64 " background_mb_s=%.1f", times[n - 1],
		own->background_mb_s + other->background_mb_s);
}

/** Of the same messages as print_times(), which has made sure that there are some. */
static void print_receipts(cn_ns warm_up)
{
	size_t n = 0;

	for (const struct flow *f = schedule->flows; f < schedule->flows + 2; f++) {
		for (uint64_t i = 0; i < f->n; i++) {
			if (f->due[i] >= warm_up) {
				times[n++] = f->receipt_at[i] - schedule->start - f->due[i];
			}
		}
	}
	(void)printf(" receipt_p50_ns=%" PRIu64 " receipt_p99_ns=%" PRIu64,
		percentile(times, n, 50), percentile(times, n, 99));
}

uint64_t arrivals_lead(const char *name, uint32_t ms)
{
	const char *rates[2] = {name, strchr(name, '/') + 1};
	cn_ns warm_up = CN_MS(ms) / 4;

	(void)stream_required("schedule");
	for (uint32_t i = 0; i < 2; i++) {
		plan(&schedule->flows[i], (uint32_t)strtoul(rates[i], NULL, 10),
			2 * (uint64_t)stream_number("seed") + i, warm_up + CN_MS(ms));
	}
	touch();
	enter(PLANNED);
	while (stage() == PLANNED) {
		stream_poll();
	}
	play();
	while (stage() != FINISHED) {
		stream_poll();
	}
	if (!is_stepped) {
		print_times(warm_up);
		if (has_receipts) {
			print_receipts(warm_up);
		}
	}
	return own->n + other->n;
}
