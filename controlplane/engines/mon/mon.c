/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The mon engine: measures what the host has left and says in keys below `resources.system.`
 * whether that is beyond a limit. What follows from it is the wd engine's business. A resource is
 * measured while it has a `max`.
 */
#include "controlplane/engines/engine.h"
#include "controlplane/engines/host_log.h"
#include "rings/base/key_name.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Time between two looks [ms]: at first, and the bounds. */
#define PERIOD     3000u
#define PERIOD_MIN 500u
#define PERIOD_MAX 120000u
#define PREFIX     "resources.system."

struct resource {
	const char *name;
	enum cn_map_type type; /**< of its value, once it is measured */
	/** @return the value now; as a number that is compared with max. Less than 0: unknown */
	double (*measure)(void);
	bool runs;
	bool failed;
	double max;
	cn_ns period;
	cn_ns at; /**< of the next look */
};

enum { MEMORY, LOAD, N_RESOURCES };

struct mon {
	const struct cn_host *host;
	uint64_t tracker;
	struct resource resources[N_RESOURCES];
};

/* Measuring. */

/** What a line of /proc/meminfo says [KiB]; 0: it is another one. */
static uint64_t amount(const char *line, const char *name)
{
	size_t n = strlen(name);

	return strncmp(line, name, n) == 0 ? strtoull(line + n, NULL, 10) : 0;
}

/**
 * Memory and swap space in use, in per cent of both. What files are cached in is free.
 *
 * @source Corosync's figure, which is libstatgrab's
 */
static double memory_used(void)
{
	FILE *f = fopen("/proc/meminfo", "re");
	uint64_t total = 0;
	uint64_t left = 0;
	uint64_t percent;
	char line[128];

	if (f == NULL) {
		return -1;
	}
	while (fgets(line, sizeof line, f) != NULL) {
		total += amount(line, "MemTotal:") + amount(line, "SwapTotal:");
		left += amount(line, "MemFree:") + amount(line, "Cached:") +
			amount(line, "SwapFree:");
	}
	(void)fclose(f); /* only read */
	if (total < left || total == 0) {
		return -1;
	}
	percent = (total - left) * 100 / total;
	return (double)percent;
}

static double load_15min(void)
{
	double load[3];

	return getloadavg(load, 3) == 3 ? load[2] : -1;
}

/* Keys. */

#define KEY_OF(r, field) CN_KEY_NAME(PREFIX "%s.%s", (r)->name, field)

/** No memory for a key: the next look says it. */
static void put_state(const struct mon *m, const struct resource *r)
{
	const char *state = !r->runs ? "stopped" : r->failed ? "failed" : "running";

	(void)cn_map_set_str(m->host->keys, KEY_OF(r, "state"), state);
}

static void put_value(const struct mon *m, const struct resource *r, double value)
{
	struct cn_map *keys = m->host->keys;
	uint32_t whole = (uint32_t)value;

	(void)cn_map_set_num(keys, KEY_OF(r, "current"), r->type,
		r->type == CN_MAP_U32 ? (const void *)&whole : (const void *)&value);
	(void)cn_map_set_u64(keys, KEY_OF(r, "last_updated"), m->host->now(m->host->env));
}

/* Looking. */

static void look(struct mon *m, struct resource *r)
{
	double value = r->measure();
	bool failed = value > r->max;

	r->at = m->host->now(m->host->env) + r->period;
	if (value < 0) {
		return;
	}
	put_value(m, r, value);
	if (failed != r->failed) {
		r->failed = failed;
		cn_host_log(m->host, failed ? LOG_WARNING : LOG_NOTICE,
			"Resource %s is %s its limit: %g of %g.", r->name,
			failed ? "above" : "within", value, r->max);
	}
	put_state(m, r);
}

/** Reads the limit and the period; measures at once if there is a new limit. */
static void configure(struct mon *m, struct resource *r)
{
	uint64_t period = cn_map_u64(m->host->keys, KEY_OF(r, "poll_period"), PERIOD);
	const char *text = cn_map_str(m->host->keys, KEY_OF(r, "max"));
	bool had = r->runs;
	double max = 0;
	char *end = NULL;

	if (text != NULL) {
		max = strtod(text, &end);
	}
	r->runs = text != NULL && end != text;
	if (period >= PERIOD_MIN && period <= PERIOD_MAX) {
		r->period = CN_MS(period);
	} else {
		cn_host_log(m->host, LOG_WARNING,
			"Resource %s: a poll_period of %llu ms is not between %u and %u.", r->name,
			(unsigned long long)period, PERIOD_MIN, PERIOD_MAX);
		/* The wd engine goes by the key. It was there, so memory is no worry. */
		(void)cn_map_set_u64(m->host->keys, KEY_OF(r, "poll_period"), r->period / CN_MS(1));
	}
	if (text != NULL && !r->runs) {
		cn_host_log(m->host, LOG_WARNING,
			"Resource %s is not checked: max %s is not a number.", r->name, text);
	}
	if (!r->runs) {
		r->at = CN_NEVER;
		r->failed = false;
		if (had) {
			cn_host_log(m->host, LOG_NOTICE,
				"Resource %s is no longer checked: its max key was deleted.",
				r->name);
		}
		put_state(m, r);
	} else if (!had || max != r->max) {
		r->max = max;
		look(m, r);
	} else {
		r->at = cn_ns_min(r->at, m->host->now(m->host->env) + r->period);
	}
}

static void on_key(void *arg, const struct cn_map_change *c)
{
	struct mon *m = arg;

	for (uint32_t i = 0; i < N_RESOURCES; i++) {
		struct resource *r = &m->resources[i];
		if (strcmp(c->key, KEY_OF(r, "max")) == 0 ||
			strcmp(c->key, KEY_OF(r, "poll_period")) == 0) {
			configure(m, r);
		}
	}
}

/* The module. */

static cn_ns deadline(void *env)
{
	const struct mon *m = env;

	return cn_ns_min(m->resources[MEMORY].at, m->resources[LOAD].at);
}

static void on_time(void *env, cn_ns now)
{
	struct mon *m = env;

	for (uint32_t i = 0; i < N_RESOURCES; i++) {
		if (now >= m->resources[i].at) {
			look(m, &m->resources[i]);
		}
	}
}

static void engine_exit(void *env)
{
	struct mon *m = env;

	(void)m->host->keys->ops->untrack(m->host->keys, m->tracker); /* it is there */
	free(m);
}

/** The keys that are there from the start. */
static int first_keys(struct mon *m, const struct resource *r)
{
	struct cn_map *keys = m->host->keys;
	enum cn_map_type type = r->type == CN_MAP_U32 ? CN_MAP_I32 : r->type;
	const uint8_t zero[sizeof(double)] = {0};
	uint64_t period = cn_map_u64(keys, KEY_OF(r, "poll_period"), PERIOD);
	int rc = cn_map_set_num(keys, KEY_OF(r, "current"), type, zero);

	if (rc == 0) {
		rc = cn_map_set_u64(keys, KEY_OF(r, "last_updated"), 0);
	}
	if (rc == 0) {
		rc = cn_map_set_u64(keys, KEY_OF(r, "poll_period"), period);
	}
	return rc;
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct mon *m;
	struct cn_map_track t = {.key = PREFIX,
		.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE | CN_MAP_PREFIX,
		.fn = on_key};
	int rc = 0;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	m = calloc(1, sizeof *m);
	if (m == NULL) {
		return -ENOMEM;
	}
	m->host = host;
	m->resources[MEMORY] = (struct resource){
		.name = "memory_used", .type = CN_MAP_U32, .measure = memory_used};
	m->resources[LOAD] = (struct resource){
		.name = "load_15min", .type = CN_MAP_DOUBLE, .measure = load_15min};
	for (uint32_t i = 0; i < N_RESOURCES && rc == 0; i++) {
		m->resources[i].period = CN_MS(PERIOD);
		rc = first_keys(m, &m->resources[i]);
	}
	t.arg = m;
	if (rc == 0) {
		rc = host->keys->ops->track(host->keys, &t, &m->tracker);
	}
	if (rc != 0) {
		free(m);
		return rc;
	}
	for (uint32_t i = 0; i < N_RESOURCES; i++) {
		configure(m, &m->resources[i]);
	}
	*ret = m;
	return 0;
}

static const struct cn_engine_control control = {.deadline = deadline, .on_time = on_time};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "mon",
	.service = CN_SERVICE_MON,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.init = engine_init,
	.exit = engine_exit,
	.control = &control,
};
