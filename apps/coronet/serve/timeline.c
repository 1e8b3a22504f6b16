/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns successive samples of the counters into points; see timeline.h.
 */
#include "apps/coronet/serve/timeline.h"

#include "apps/coronet/groups/activity.h"

static void set_latency(
	struct cn_timeline_point *p, const struct cn_durations *from, const struct cn_durations *to)
{
	const struct cn_durations between = cn_activity_between(from, to);
	const struct cn_time_figures figures = cn_activity_figures(&between);

	p->latency_mean_us = figures.mean_us;
	p->latency_p99_us = figures.p99_us;
	p->latency_max_us = figures.max_us;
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
