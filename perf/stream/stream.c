/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The loop of stream.h. Host 1 measures its cases, prints a line for each and ends. The other hosts
 * answer until they are killed. A message that is lost, damaged or out of order ends its receiver.
 *
 *     host=N hosts=N         this host, from 1, and how many there are
 *     idle=spin|yield|sleep  what follows an empty poll
 *     cpu=N                  pins the loop's thread
 *     cases=CASE,...         `answer`: round trips of 64 bytes; a size: as many as get through;
 *                            RATE/RATE: messages at random times, see arrivals.h
 *     ms=N                   how long a case is measured, after a quarter as long of warm-up
 */
#include "perf/stream/stream.h"

#include "perf/percentile.h"
#include "perf/stream/arrivals.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOSTS_MAX   3u
#define SMALL       64u
#define SAMPLES_MAX (1u << 21)
/** A flood polls after so many messages or bytes. */
#define BURST       256u
#define BURST_BYTES 262144u
/** An unanswered question is repeated after this time, which is looked at every so many polls. */
#define REPEAT       CN_MS(100)
#define REPEAT_POLLS 256u

enum kind { DATA, QUESTION, ANSWER, ARRIVAL, ECHO };
enum idle { SPIN, YIELD, SLEEP };

/** The start of a message. Its last 8 bytes repeat `number`, so a receiver reads both ends. */
struct head {
	uint32_t kind;
	uint32_t host;
	uint64_t number; /**< DATA and questions are counted apart; an answer has its question's */
	uint64_t n_data; /**< DATA that host 1 has sent before this message */
};

static char **words;
static uint32_t host, n_hosts;
static enum idle idle;
static uint64_t n_empty;                 /* polls in this case */
static uint64_t n_data;                  /* sent by host 1, received by the others */
static uint64_t question;                /* the last one */
static uint64_t answered[HOSTS_MAX + 1]; /* the last question that each host has answered */

const char *stream_option(const char *name)
{
	size_t len = strlen(name);

	for (char **word = words; *word != NULL; word++) {
		if (strncmp(*word, name, len) == 0 && (*word)[len] == '=') {
			return *word + len + 1;
		}
	}
	return NULL;
}

const char *stream_required(const char *name)
{
	const char *value = stream_option(name);

	if (value == NULL) {
		stream_fail(name, "the command line lacks it");
	}
	return value;
}

uint32_t stream_number(const char *name)
{
	return (uint32_t)strtoul(stream_required(name), NULL, 10);
}

void stream_fail(const char *what, const char *why)
{
	(void)fprintf(stderr, "host %u: %s: %s\n", host, what, why);
	_exit(1);
}

void stream_received(const void *data, size_t len)
{
	struct head head;
	uint64_t tail;

	if (len < SMALL) {
		stream_fail("a message", "too short");
	}
	memcpy(&head, data, sizeof head);
	memcpy(&tail, (const uint8_t *)data + len - sizeof tail, sizeof tail);
	if (tail != head.number || head.host > HOSTS_MAX) {
		stream_fail("a message", "damaged");
	}
	if (head.kind == ARRIVAL) {
		arrivals_received(head.number);
	} else if (head.kind == ECHO) {
		arrivals_receipt(head.number);
	} else if (head.kind == ANSWER) {
		answered[head.host] = head.number;
	} else if (head.n_data != n_data) {
		stream_fail("a message", "lost or out of order");
	} else if (head.kind == DATA) {
		n_data++;
	} else {
		question = head.number;
	}
}

void stream_confirmed(const void *data)
{
	struct head head;

	memcpy(&head, data, sizeof head);
	if (head.kind == ARRIVAL) {
		arrivals_receipt(head.number);
	}
}

static bool try_send(enum kind kind, uint64_t number, size_t len)
{
	static _Alignas(64) uint8_t message[STREAM_SIZE_MAX];
	const struct head head = {.kind = kind, .host = host, .number = number, .n_data = n_data};

	memcpy(message, &head, sizeof head);
	memcpy(message + len - sizeof number, &number, sizeof number);
	return contender_send(message, len);
}

bool stream_arrive(uint64_t number)
{
	return try_send(ARRIVAL, number, SMALL);
}

bool stream_echo(uint64_t number)
{
	return try_send(ECHO, number, SMALL);
}

void stream_poll(void)
{
	if (contender_poll()) {
		return;
	}
	n_empty++;
	if (idle == YIELD) {
		(void)sched_yield();
	} else if (idle == SLEEP) {
		contender_sleep();
	}
}

static bool all_answered(void)
{
	return answered[2] == question && answered[n_hosts] == question;
}

/** Returns when every other host has answered, and so has all that was sent before. */
static void ask(cn_ns now)
{
	bool sent = try_send(QUESTION, ++question, SMALL);

	for (uint32_t n_polls = 1; !all_answered(); n_polls++) {
		stream_poll();
		if (n_polls % REPEAT_POLLS == 0 && cn_clock_now() > now + REPEAT) {
			now = cn_clock_now();
			sent = false;
		}
		sent = sent || try_send(QUESTION, question, SMALL);
	}
}

/** @return how many round trips were timed, at least one */
static size_t round_trips(cn_ns duration, cn_ns ret[SAMPLES_MAX])
{
	cn_ns now = cn_clock_now();
	cn_ns end = now + duration;
	size_t n = 0;

	do {
		cn_ns began = now;
		ask(began);
		now = cn_clock_now();
		ret[n++] = now - began;
	} while (now < end && n < SAMPLES_MAX);
	return n;
}

/** @return messages a second, until the slowest receiver has said that it has them all */
static double flood(size_t len, cn_ns duration)
{
	cn_ns began = cn_clock_now();
	uint64_t first = n_data;

	while (cn_clock_now() < began + duration) {
		uint32_t n = 0;
		for (; n < BURST && n * len < BURST_BYTES && try_send(DATA, n_data, len); n++) {
			n_data++;
		}
		if (n == 0) {
			stream_poll();
		} else {
			(void)contender_poll();
		}
	}
	ask(cn_clock_now());
	return (double)(n_data - first) * 1e9 / (double)(cn_clock_now() - began);
}

/** Not inlined: a count of instructions begins here. `sent` includes the warm-up. */
__attribute__((noinline)) void stream_measure(const char *name, uint32_t ms)
{
	static cn_ns times[SAMPLES_MAX];
	cn_ns duration = CN_MS(ms);
	size_t len = strtoul(name, NULL, 10);
	uint64_t before = question + n_data;
	uint64_t n_arrivals = 0;

	n_empty = 0;
	if (strcmp(name, "answer") == 0) {
		(void)round_trips(duration / 4, times);
		size_t n = round_trips(duration, times);
		(void)printf("p50_ns=%" PRIu64 " p99_ns=%" PRIu64, percentile(times, n, 50),
			percentile(times, n, 99));
	} else if (strchr(name, '/') != NULL) {
		n_arrivals = arrivals_lead(name, ms);
	} else if (len >= SMALL && len <= STREAM_SIZE_MAX) {
		(void)flood(len, duration / 4);
		(void)printf("per_second=%.0f", flood(len, duration));
	} else {
		stream_fail(name, "a case is `answer`, RATE/RATE, or a size from 64 to 1047552");
	}
	(void)printf(" sent=%" PRIu64 " empty=%" PRIu64 "\n",
		question + n_data - before + n_arrivals, n_empty);
}

static void lead(void)
{
	char *cases = strdup(stream_required("cases"));
	char *rest = cases;

	ask(cn_clock_now());
	while (rest != NULL) {
		stream_measure(strsep(&rest, ","), stream_number("ms"));
	}
	free(cases);
}

_Noreturn static void follow(void)
{
	for (;;) {
		stream_poll();
		arrivals_follow();
		if (question != 0 && try_send(ANSWER, question, SMALL)) {
			question = 0;
		}
	}
}

static void pin(uint32_t cpu)
{
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	if (sched_setaffinity(0, sizeof set, &set) != 0) {
		stream_fail("cpu", "the thread cannot be pinned there");
	}
}

int main(int argc, char **argv)
{
	words = argv + (argc > 0);
	host = stream_number("host");
	n_hosts = stream_number("hosts");
	if (host < 1 || host > n_hosts || n_hosts < 2 || n_hosts > HOSTS_MAX) {
		stream_fail("hosts", "there are 2 or 3, and `host` is one of them");
	}
	const char *waiting = stream_required("idle");
	idle = strcmp(waiting, "spin") == 0 ? SPIN : strcmp(waiting, "yield") == 0 ? YIELD : SLEEP;
	arrivals_open();
	contender_open();
	if (stream_option("cpu") != NULL) {
		pin(stream_number(
			"cpu")); /* only now, or the contender's threads would inherit it */
	}
	if (host != 1) {
		follow();
	}
	lead();
	(void)fflush(stdout);
	_exit(0); /* the contender's threads still run */
}
