/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the histograms of the stages; see stages_output.h. */
#include "apps/coronet/stats/stages_output.h"

#include "apps/coronet/serve/exposition.h"

#include <inttypes.h>
#include <string.h>

#define FAMILY   "stage_duration_seconds"
#define NAME_LEN 64
/** Buckets that have an upper bound. */
#define BOUNDED (CN_STAGE_TIMES_BUCKETS - 1)

static const char *const names[CN_STAGE_N] = {
	[CN_STAGE_WAIT] = "wait", [CN_STAGE_SEND] = "send", [CN_STAGE_RECEIVE] = "receive"};

/** Copies a histogram that the daemon is writing. @return its samples */
static uint64_t read_times(const struct cn_stage_times *t, struct cn_stage_times *ret)
{
	uint64_t n = 0;

	ret->sum_ns = __atomic_load_n(&t->sum_ns, __ATOMIC_RELAXED);
	for (uint32_t i = 0; i < CN_STAGE_TIMES_BUCKETS; i++) {
		ret->count[i] = __atomic_load_n(&t->count[i], __ATOMIC_RELAXED);
		n += ret->count[i];
	}
	return n;
}

/** @return the bound of the bucket with this percentile of n samples; at most the highest bound */
static cn_ns percentile_bound(const struct cn_stage_times *t, uint64_t n, uint32_t percent)
{
	uint64_t seen = 0;
	cn_ns bound = 0;

	for (uint32_t i = 0; i < BOUNDED && seen * 100 < n * percent; i++) {
		seen += t->count[i];
		bound = cn_stage_times_bound(i);
	}
	return bound;
}

static void each_value(
	const char *stage, const struct cn_stage_times *shared, cn_counters_fn fn, void *env)
{
	struct cn_stage_times t;
	const uint64_t n = read_times(shared, &t);
	const struct {
		const char *name;
		enum cn_render_kind kind;
		uint64_t value;
	} summary[] = {
		{"count", CN_RENDER_COUNTER, n},
		{"sum_ns", CN_RENDER_COUNTER, t.sum_ns},
		{"p50_ns", CN_RENDER_GAUGE, percentile_bound(&t, n, 50)},
		{"p99_ns", CN_RENDER_GAUGE, percentile_bound(&t, n, 99)},
	};
	char name[NAME_LEN];
	uint64_t seen = 0;

	for (size_t i = 0; i < CN_ARRAY_LEN(summary); i++) {
		(void)snprintf(name, sizeof name, "stage.%s.%s", stage, summary[i].name);
		fn(env, name, summary[i].kind, summary[i].value);
	}
	for (uint32_t i = 0; i < BOUNDED; i++) {
		seen += t.count[i];
		(void)snprintf(name, sizeof name, "stage.%s.le_ns.%" PRIu64, stage,
			cn_stage_times_bound(i));
		fn(env, name, CN_RENDER_COUNTER, seen);
	}
}

void cn_stages_output_each(const struct cn_latency *l, cn_counters_fn fn, void *env)
{
	for (uint32_t i = 0; i < CN_STAGE_N; i++) {
		each_value(names[i], &l->stage[i], fn, env);
	}
}

void cn_stages_output_metrics(const struct cn_latency *l, const char *prefix, FILE *out)
{
	bool has_begun = false;

	for (uint32_t i = 0; i < CN_STAGE_N; i++) {
		const struct cn_label labels[] = {{"stage", names[i]}, {0}};
		struct cn_stage_times t;
		char name[NAME_LEN];

		(void)snprintf(name, sizeof name, "stage.%s.", names[i]);
		if (strncmp(name, prefix, strlen(prefix)) != 0) {
			continue;
		}
		if (!has_begun) {
			cn_exposition_histogram_family(out, FAMILY,
				"Time that a message spends in a stage of the poll thread; "
				"sampled.");
			has_begun = true;
		}
		(void)read_times(&l->stage[i], &t); /* the buckets give the count */
		cn_exposition_counts(out, FAMILY, labels, t.count, cn_stage_times_bound, t.sum_ns);
	}
}
