/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timing loop; see pingpong.h.
 */
#include "perf/embedded/pingpong.h"

#include "apps/bench/histogram.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/** Round trips that are not timed. */
#define WARMUP 2000u
/** A question is repeated after so long: the first ones may meet nobody. */
#define AGAIN CN_MS(50)
/** A process that hears nothing for so long gives up. */
#define PATIENCE CN_SEC(20)
/** Polls between two looks at the clock. */
#define POLLS 1024u
/** The message that ends the run. */
#define STOP UINT64_MAX

void pingpong_give_up(const char *why)
{
	(void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, why);
	_exit(1);
}

void pingpong_pin(bool first)
{
	cpu_set_t set;
	size_t cpu = 0;

	if (sched_getaffinity(0, sizeof set, &set) != 0 || CPU_COUNT(&set) < 2) {
		pingpong_give_up("two CPUs are needed");
	}
	for (bool skip = !first; !CPU_ISSET(cpu, &set) || skip; cpu++) {
		skip = skip && !CPU_ISSET(cpu, &set);
	}
	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	if (sched_setaffinity(0, sizeof set, &set) != 0) {
		pingpong_give_up("the thread cannot be pinned");
	}
}

uint64_t pingpong_count(const char *text)
{
	char *end;
	long long count = strtoll(text, &end, 10);

	if (*end != '\0' || count <= 0) {
		pingpong_give_up("COUNT must be a positive number");
	}
	return (uint64_t)count;
}

/** @return false: nothing has come until the deadline */
static bool wait_until(cn_ns deadline, struct pingpong_message *ret)
{
	do {
		for (uint32_t i = 0; i < POLLS; i++) {
			if (pingpong_receive(ret)) {
				return true;
			}
		}
	} while (cn_clock_now() < deadline);
	return false;
}

/** @return how long the answer took, repetitions included [ns] */
static cn_ns round_trip(uint64_t seq)
{
	const struct pingpong_message question = {.seq = seq};
	struct pingpong_message answer;
	cn_ns began = cn_clock_now();

	for (cn_ns until = began + AGAIN; until < began + PATIENCE; until += AGAIN) {
		pingpong_send(&question);
		while (wait_until(until, &answer)) {
			if (answer.seq == seq) {
				return cn_clock_now() - began;
			}
		}
	}
	pingpong_give_up("the other side does not answer");
}

static void ask(uint64_t rounds)
{
	static struct cn_histogram times;

	for (uint64_t seq = 0; seq < WARMUP + rounds; seq++) {
		cn_ns took = round_trip(seq);
		if (seq >= WARMUP) {
			cn_histogram_record(&times, took);
		}
	}
	(void)printf("{\"p50_ns\": %" PRIu64 ", \"p99_ns\": %" PRIu64 "}\n",
		cn_histogram_percentile(&times, 500000), cn_histogram_percentile(&times, 990000));
	(void)round_trip(STOP);
}

static void answer_all(void)
{
	struct pingpong_message m = {0};
	cn_ns deadline = cn_clock_now() + PATIENCE;

	while (m.seq != STOP) {
		if (!wait_until(deadline, &m)) {
			pingpong_give_up("the other side does not ask");
		}
		pingpong_send(&m);
		deadline = m.seq % POLLS == 0 ? cn_clock_now() + PATIENCE : deadline;
	}
}

void pingpong_run(bool first, uint64_t rounds)
{
	if (first) {
		ask(rounds);
	} else {
		answer_all();
	}
}
