/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The thread that writes the log; see log_writer.h. Between it and the control thread lie a ring
 * and a counter, and no lock: the control thread may be real-time, and must not wait for one that
 * is not.
 */
#include "controlplane/log/log_writer.h"

#include "rings/base/clock.h"
#include "rings/base/time.h"
#include "rings/ring/spsc.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/** Lines that may wait. */
#define LINES 1024u

static struct {
	pthread_t thread;
	sem_t wanted; /**< posted for each line, and at the end */
	struct cn_spsc *lines;
	void (*write)(const struct cn_log_writer_line *line);
	uint64_t queued;  /**< lines so far; the control thread's */
	uint64_t written; /**< the writer's */
	uint32_t lost;    /**< since the last line that found room */
	bool runs;
	bool quit;
} w;

static void *writer_main(void *arg)
{
	struct cn_log_writer_line line;

	(void)arg;
	(void)pthread_setname_np(pthread_self(), "coronet-log"); /* only a name */
	/* Pairs with the release in cn_log_writer_stop(). */
	while (!__atomic_load_n(&w.quit, __ATOMIC_ACQUIRE)) {
		while (sem_wait(&w.wanted) != 0) {
			/* interrupted */
		}
		while (cn_spsc_dequeue(w.lines, &line, 1) == 1) {
			line.late_ms = (uint32_t)((cn_clock_now() - line.queued) / CN_MS(1));
			w.write(&line);
			/* Releases what the call has done to libqb; see cn_log_writer_settle(). */
			__atomic_store_n(&w.written, w.written + 1, __ATOMIC_RELEASE);
		}
	}
	return NULL;
}

int cn_log_writer_start(void (*write)(const struct cn_log_writer_line *line))
{
	size_t size = cn_spsc_size(LINES, sizeof(struct cn_log_writer_line));
	void *mem = aligned_alloc(CN_CACHE_LINE, size);
	int rc;

	if (mem == NULL) {
		return -ENOMEM;
	}
	w.lines = cn_spsc_init(mem, LINES, sizeof(struct cn_log_writer_line));
	w.write = write;
	w.queued = 0;
	w.written = 0;
	w.lost = 0;
	w.quit = false;
	(void)sem_init(&w.wanted, 0, 0); /* cannot fail with 0 */
	rc = cn_thread_start(&w.thread, NULL, writer_main, NULL);
	w.runs = rc == 0;
	if (rc != 0) {
		free(mem);
	}
	return rc;
}

void cn_log_writer_move(const cpu_set_t *cpus)
{
	if (w.runs) {
		(void)pthread_setaffinity_np(w.thread, sizeof *cpus, cpus); /* or else it stays */
	}
}

void cn_log_writer_put(uint32_t subsys, int priority, const char *fmt, va_list ap)
{
	struct cn_log_writer_line line = {
		.subsys = subsys, .priority = priority, .lost = w.lost, .queued = cn_clock_now()};

	if (!w.runs) {
		return;
	}
	(void)vsnprintf(line.text, sizeof line.text, fmt, ap); /* what is longer is cut */
	if (cn_spsc_enqueue(w.lines, &line, 1) == 0) {
		w.lost++;
		return;
	}
	w.lost = 0;
	w.queued++;
	(void)sem_post(&w.wanted); /* fails above INT_MAX lines */
}

bool cn_log_writer_settle(uint32_t ms)
{
	const struct timespec nap = {.tv_nsec = 1000000};
	cn_ns end = cn_clock_now() + CN_MS(ms);

	while (__atomic_load_n(&w.written, __ATOMIC_ACQUIRE) != w.queued) {
		if (cn_clock_now() >= end) {
			return false;
		}
		(void)nanosleep(&nap, NULL); /* a signal makes it shorter */
	}
	return true;
}

bool cn_log_writer_stop(uint32_t ms)
{
	if (!w.runs) {
		return true;
	}
	w.runs = false;
	if (!cn_log_writer_settle(ms)) {
		return false;
	}
	__atomic_store_n(&w.quit, true, __ATOMIC_RELEASE);
	(void)sem_post(&w.wanted);
	(void)pthread_join(w.thread, NULL); /* ours, and nobody else's */
	(void)sem_destroy(&w.wanted);
	free(w.lines);
	return true;
}
