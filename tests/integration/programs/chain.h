/* SPDX-License-Identifier: BSD-3-Clause */
/* What chain_service.c and chain_client.c share: the state, and the trace for chain_check.py. */
#ifndef CHAIN_H
#define CHAIN_H

#include "rings/base/clock.h"
#include "tests/integration/programs/ledger_options.h"

#include <inttypes.h>

/** It is also every reply and answer. */
struct chain {
	uint64_t index;    /**< of the last write */
	uint64_t hash;     /**< of all writes */
	uint64_t previous; /**< the session of the last request */
	uint64_t n_timers; /**< that are pending */
};

static FILE *trace_file;

/** A word and numbers, in one write(2), so that a kill loses no evidence. */
#define TRACE(word, ...) \
	trace(word, (uint64_t[]){__VA_ARGS__}, sizeof((uint64_t[]){__VA_ARGS__}) / 8)

static inline void require(bool holds, const char *what)
{
	if (!holds) {
		(void)fprintf(stderr, "VIOLATION: %s\n", what);
		exit(3);
	}
}

static inline void open_trace(const char *path)
{
	trace_file = fopen(path, "ae");
	require(trace_file != NULL, path);
	(void)fputc('\n', trace_file); /* a kill can cut a line at the end of a page */
}

static inline void trace(const char *word, const uint64_t *numbers, size_t n)
{
	(void)fputs(word, trace_file);
	for (size_t i = 0; i < n; i++) {
		(void)fprintf(trace_file, " %" PRIu64, numbers[i]);
	}
	require(fputs(" .\n", trace_file) >= 0 && fflush(trace_file) == 0, "the trace");
}

/** Traces a write. Returns its value: the last word of its data, its tag or its cause. */
static inline uint64_t trace_write(const struct coronet_write *w)
{
	const uint64_t value =
		w->len >= 8 ? ((const uint64_t *)w->data)[w->len / 8 - 1] : w->tag + w->cause;

	TRACE("write", w->index, w->kind, w->session, w->request, value, w->time_ns, w->version);
	return value;
}

#endif
