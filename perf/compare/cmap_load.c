/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What libcmap's calls take, by its public interface only: run by perf/compare/compare with either
 * side's library. Fills the database with KEYS keys, then times COUNT calls of each kind and prints
 * the median and the 99th percentile of each in nanoseconds, a line each: NAME P50 P99.
 *
 *     cmap-load KEYS COUNT [PREFIX]
 */
#include "perf/percentile.h"

#include <corosync/cmap.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define PREFIX "load.of.many.keys."
/** Tries of a call that the daemon asks to be made again. */
#define TRIES 10000

struct load {
	cmap_handle_t h;
	cmap_handle_t tracker; /**< a handle of its own, as another program would have */
	const char *prefix;
	uint32_t keys;
	uint32_t count;
	uint64_t *ns; /**< [count] */
	uint64_t random;
	uint32_t notified;
	uint32_t wanted; /**< value that the tracker waits for */
};

static void insist(cs_error_t err, const char *what)
{
	if (err != CS_OK) {
		(void)fprintf(stderr, "cmap-load: %s: error %d\n", what, (int)err);
		exit(1);
	}
}

static uint64_t clock_ns(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* cannot fail with this clock */
	return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

/** A key of the load, never the same order as they were made in. */
static const char *some_key(struct load *l)
{
	static char key[CMAP_KEYNAME_MAXLEN + 1];

	l->random = l->random * 6364136223846793005u + 1442695040888963407u;
	(void)snprintf(key, sizeof key, "%s%u", l->prefix, (uint32_t)(l->random >> 33) % l->keys);
	return key;
}

static void fill(struct load *l)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	for (uint32_t i = 0; i < l->keys; i++) {
		cs_error_t err = CS_ERR_TRY_AGAIN;
		(void)snprintf(key, sizeof key, "%s%u", l->prefix, i);
		for (int n = 0; n < TRIES && err == CS_ERR_TRY_AGAIN; n++) {
			err = cmap_set_uint32(l->h, key, i);
		}
		insist(err, key);
	}
}

/** The round trip alone. */
static void trip(struct load *l)
{
	uint32_t v;

	if (cmap_get_uint32(l->h, PREFIX "none", &v) != CS_ERR_NOT_EXIST) {
		insist(CS_ERR_EXIST, "cmap_get_uint32 of a key that is not there");
	}
}

static void get(struct load *l)
{
	uint32_t v;

	insist(cmap_get_uint32(l->h, some_key(l), &v), "cmap_get_uint32");
}

static void set(struct load *l)
{
	insist(cmap_set_uint32(l->h, some_key(l), ++l->wanted), "cmap_set_uint32");
}

static void on_change(cmap_handle_t h, cmap_track_handle_t track, int32_t event, const char *key,
	struct cmap_notify_value now, struct cmap_notify_value before, void *arg)
{
	struct load *l = arg;

	(void)h, (void)track, (void)event, (void)key, (void)before;
	l->notified = *(const uint32_t *)now.data;
}

/** From the call that sets a key to the callback that tells of it. */
static void track(struct load *l)
{
	set(l);
	while (l->notified != l->wanted) {
		insist(cmap_dispatch(l->tracker, CS_DISPATCH_ONE), "cmap_dispatch");
	}
}

static void measure(struct load *l, const char *name, void (*call)(struct load *))
{
	for (uint32_t i = 0; i < l->count; i++) {
		uint64_t from = clock_ns();
		call(l);
		l->ns[i] = clock_ns() - from;
	}
	(void)printf("%s %llu %llu\n", name, (unsigned long long)percentile(l->ns, l->count, 50),
		(unsigned long long)percentile(l->ns, l->count, 99));
}

int main(int argc, char **argv)
{
	struct load l = {.prefix = argc > 3 ? argv[3] : PREFIX, .random = 1};
	cmap_track_handle_t handle;

	if (argc < 3 || argc > 4 || (l.keys = (uint32_t)strtoul(argv[1], NULL, 10)) == 0 ||
		(l.count = (uint32_t)strtoul(argv[2], NULL, 10)) < 100) {
		(void)fprintf(
			stderr, "usage: cmap-load KEYS COUNT [PREFIX] (at least 1 and 100)\n");
		return 2;
	}
	l.ns = calloc(l.count, sizeof *l.ns);
	if (l.ns == NULL) {
		return 1;
	}
	insist(cmap_initialize(&l.h), "cmap_initialize");
	insist(cmap_initialize(&l.tracker), "cmap_initialize");
	fill(&l);
	measure(&l, "trip", trip);
	measure(&l, "get", get);
	measure(&l, "set", set);
	insist(cmap_track_add(l.tracker, l.prefix, CMAP_TRACK_PREFIX | CMAP_TRACK_MODIFY, on_change,
		       &l, &handle),
		"cmap_track_add");
	l.wanted += l.keys; /* no key holds one of these yet */
	measure(&l, "track", track);
	free(l.ns);
	insist(cmap_finalize(l.tracker), "cmap_finalize");
	insist(cmap_finalize(l.h), "cmap_finalize");
	return 0;
}
