/* SPDX-License-Identifier: BSD-3-Clause */
/* Recent senders and parked clients; see idle_clients.h. No system call is made here. */
#include "ipc-shm/server/idle_clients.h"

#include "ipc-shm/server/desk_state.h"

#include <errno.h>
#include <stdlib.h>

/** Busy polls check the recent senders at this interval, so that a bulk sender cannot starve
 * them. */
#define RECENT_INTERVAL CN_US(5)
/** Few clients use their direct queue. Until one does, that queue is checked at this interval. */
#define DIRECT_INTERVAL CN_US(100)
/** Parked clients that a poller checks at once if it never sleeps and has no hot client. */
#define PARKED_LOOKS_QUIET 16u

int cn_idle_clients_init(struct cn_idle_clients *s, uint32_t n_clients)
{
	s->parked.of = calloc(n_clients, sizeof *s->parked.of);
	s->recent.of = calloc(CN_IDLE_RECENT_MAX, sizeof *s->recent.of);
	return s->parked.of != NULL && s->recent.of != NULL ? 0 : -ENOMEM;
}

void cn_idle_clients_fini(struct cn_idle_clients *s)
{
	free(s->parked.of);
	free(s->recent.of);
}

static void insert(struct cn_idle_set *set, struct cn_client *c)
{
	static const uint64_t no_queue;
	const bool has_direct = c->direct_data != NULL;

	cn_list_del(&c->hot);
	c->idle_set = set;
	c->idle_idx = set->n;
	set->of[set->n++] = (struct cn_idle_client){.submit = &c->shared->submit.published,
		.submit_seen = c->scan,
		.direct = has_direct ? &c->shared->direct.published : &no_queue,
		.direct_seen = has_direct ? cn_spsc_var_released(&c->direct) : 0,
		.c = c};
}

void cn_idle_clients_wake(struct cn_desk *d, struct cn_client *c)
{
	struct cn_idle_set *set = c->idle_set;
	uint32_t i = c->idle_idx;

	cn_assert(i < set->n && set->of[i].c == c);
	set->of[i] = set->of[--set->n];
	set->of[i].c->idle_idx = i;
	c->idle_idx = CN_DESK_AWAKE;
	c->active_ns = d->now;
	if (set == &d->idle.parked) {
		cn_wake_disarm(&c->doorbell);
		cn_barrier_marker_wake(c);
	}
	cn_list_add_tail(&d->hot, &c->hot);
}

static bool has_requests(struct cn_client *c)
{
	return cn_intake_more(c) || cn_intake_more_direct(c);
}

/** A request that came before the doorbell was armed has not rung it, so its client stays hot. */
static void park(struct cn_desk *d, struct cn_client *c)
{
	cn_wake_arm(&c->doorbell);
	if (has_requests(c)) {
		cn_wake_disarm(&c->doorbell);
		return;
	}
	insert(&d->idle.parked, c);
	CN_FIGURE_ADD(d->stats->parks, 1);
}

static void evict(struct cn_desk *d, struct cn_client *c)
{
	cn_idle_clients_wake(d, c);
	park(d, c);
}

/** Evicts the oldest sender from a full set, if it has sent no later than this. */
static void make_space(struct cn_desk *d, cn_ns sent_ns)
{
	const struct cn_idle_set *recent = &d->idle.recent;
	struct cn_client *oldest = recent->of[0].c;

	for (uint32_t i = 1; i < recent->n; i++) {
		if (recent->of[i].c->sent_ns < oldest->sent_ns) {
			oldest = recent->of[i].c;
		}
	}
	if (oldest->sent_ns <= sent_ns) {
		evict(d, oldest);
	}
}

void cn_idle_clients_add(struct cn_desk *d, struct cn_client *c)
{
	struct cn_idle_set *recent = &d->idle.recent;

	if (has_requests(c)) {
		return;
	}
	if (c->has_sent && d->conf.never_sleeps) {
		c->has_sent = false;
		c->sent_ns = c->active_ns;
	}
	if (c->sent_ns != 0 && recent->n == CN_IDLE_RECENT_MAX) {
		make_space(d, c->sent_ns);
	}
	if (c->sent_ns != 0 && recent->n < CN_IDLE_RECENT_MAX) {
		insert(recent, c);
	} else {
		park(d, c);
	}
}

void cn_idle_clients_park_all(struct cn_desk *d)
{
	while (d->idle.recent.n != 0) {
		evict(d, d->idle.recent.of[0].c);
	}
}

static bool has_moved(const uint64_t *index, uint64_t seen)
{
	/* Relaxed: the queue's consumer acquires the index before it reads a request. */
	return CN_UNLIKELY(__atomic_load_n(index, __ATOMIC_RELAXED) != seen);
}

/** @return true if a client was woken */
static bool poll_recent(struct cn_desk *d)
{
	struct cn_idle_clients *s = &d->idle;
	const struct cn_idle_client *first = s->recent.of;
	const uint32_t n = s->recent.n;
	const bool all_queues = d->now >= s->direct_due;

	s->recent_due = d->now + RECENT_INTERVAL;
	if (all_queues) {
		s->direct_due = d->now + DIRECT_INTERVAL;
	}
	/* Backwards, because the last entry takes the place of one that is woken. */
	for (const struct cn_idle_client *e = first + n; e != first;) {
		e--;
		if (has_moved(e->submit, e->submit_seen) ||
			(CN_UNLIKELY(e->direct_seen != 0 || all_queues) &&
				has_moved(e->direct, e->direct_seen))) {
			cn_idle_clients_wake(d, e->c);
		}
	}
	return s->recent.n != n;
}

static void poll_parked(struct cn_desk *d)
{
	struct cn_idle_clients *s = &d->idle;
	const uint32_t looks = d->conf.never_sleeps && cn_list_empty(&d->hot)
				       ? PARKED_LOOKS_QUIET
				       : CN_DESK_PARKED_LOOKS;

	for (uint32_t left = CN_MIN(looks, s->parked.n); left != 0; left--) {
		const struct cn_idle_client *e;

		if (s->parked_at >= s->parked.n) {
			s->parked_at = 0;
			s->parked_since = d->now;
		}
		e = &s->parked.of[s->parked_at];
		if (has_moved(e->submit, e->submit_seen) || has_moved(e->direct, e->direct_seen)) {
			cn_idle_clients_wake(d, e->c); /* another one takes its place */
		} else {
			s->parked_at++;
		}
	}
}

void cn_idle_clients_poll(struct cn_desk *d, bool busy)
{
	const struct cn_idle_clients *s = &d->idle;

	if (s->recent.n != 0 && (!busy || d->now >= s->recent_due) && poll_recent(d)) {
		busy = true;
	}
	/* Reading the indexes of many parked clients misses the CPU's cache, so a poll that has
	 * found requests skips that. */
	if (!busy || s->parked.n <= CN_DESK_PARKED_LOOKS) {
		poll_parked(d);
	}
}
