/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns successive samples of the counters into points; see timeline.h.
 */
#include "apps/coronet/serve/timeline.h"

/** Estimates as Prometheus does: linear within a bucket, and never above the highest bound. */
static double quantile_ns(const struct cn_durations *d, uint64_t n, double share)
{
	double rank = share * (double)n;
	double lower = 0;

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS - 1; i++) {
		double upper = (double)cn_durations_bound(i);
		double count = (double)d->count[i];

		if (rank <= count) {
			return lower + (upper - lower) * rank / count;
		}
		rank -= count;
		lower = upper;
	}
	return lower;
}

static void set_latency(
	struct cn_timeline_point *p, const struct cn_durations *from, const struct cn_durations *to)
{
	struct cn_durations between = {.sum_ns = to->sum_ns - from->sum_ns};
	uint64_t n = 0;

	for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
		if (to->count[i] < from->count[i] || to->sum_ns < from->sum_ns) {
			return; /* the daemon was restarted */
		}
		between.count[i] = to->count[i] - from->count[i];
		n += between.count[i];
	}
	if (n != 0) {
		p->latency_mean_us = (double)between.sum_ns / (double)n / 1e3;
		p->latency_p99_us = quantile_ns(&between, n, 0.99) / 1e3;
		p->latency_max_us = quantile_ns(&between, n, 1) / 1e3;
	}
}

void cn_timeline_add(struct cn_timeline *t, const struct cn_senders_page *page, cn_ns now)
{
	struct cn_timeline_point *p = &t->point[t->n_points % CN_TIMELINE_CAP];

	t->previous = t->latest;
	t->latest = (struct cn_timeline_sample){0};
	if (page == NULL) {
		return;
	}
	t->latest.at_ns = now;
	/* The totals are published a few times a second, so their own time gives even rates. */
	t->latest.totals.ns = __atomic_load_n(&page->stats.updated_ns, __ATOMIC_RELAXED);
	cn_render_sample(&page->stats, &t->latest.totals);
	t->latest.senders = page->senders;
	t->latest.delivery = cn_durations_read(&page->latency.delivery);
	if (t->previous.at_ns == 0) {
		return;
	}
	*p = (struct cn_timeline_point){
		.at_ns = now, .rates = cn_render_rates(&t->previous.totals, &t->latest.totals)};
	set_latency(p, &t->previous.delivery, &t->latest.delivery);
	t->n_points++;
}

struct cn_render_flow cn_timeline_flow(const struct cn_timeline *t, uint32_t node)
{
	return cn_render_flow(&t->previous.senders, &t->latest.senders, node,
		t->latest.at_ns - t->previous.at_ns);
}
