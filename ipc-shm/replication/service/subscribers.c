/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends subscribers the results. A subscriber is only an offset in the one buffer, so a slow one
 * holds nothing up. They take turns like followers, in about a quarter of the replica's time: the
 * more there are, the more results each gets in one batch. One that lags by more than a batch also
 * gets the time in which the replica is idle.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** Beyond one for each subscriber, so that a turn also ends while the clock stands still. */
#define MORE_BATCHES 64u

bool cn_server_keep_result(void *env, const void *data, size_t len)
{
	struct cn_server *s = env;

	s->n_unvisited = s->n_subscribers;
	return cn_results_add(&s->results, s->host.limits.results,
		cn_durable_applied_point(s->replica), data, len);
}

static void put_published(struct cn_service_connection *c, uint64_t index)
{
	c->subscription.next = index + 1;
	cn_service_put(&c->output,
		&(struct cn_service_frame){.kind = CN_SERVICE_PUBLISHED, .index = index}, NULL);
}

static bool may_send(const struct cn_service_connection *c)
{
	return c->server->standing.ready && cn_server_has_room(c) && !c->is_unlisted;
}

/**
 * A replica that has loaded a snapshot cannot tell whether the writes in it had results. Without
 * this frame, a subscriber of a quiet stream would be too far behind for such a replica.
 */
void cn_server_tell_progress(struct cn_service_connection *c)
{
	const struct cn_service_subscription *own = &c->subscription;
	const struct cn_server *s = c->server;

	if (own->phase == CN_SUBSCRIPTION_ON && own->offset == s->results.ring.end &&
		own->next <= s->standing.applied && may_send(c)) {
		put_published(c, s->standing.applied);
	}
}

/**
 * Finds the subscriber's place. The read has shown that this replica has applied all that any
 * subscriber can have seen.
 *
 * @return why it has none, if so
 */
static enum cn_service_goodbye start(struct cn_service_connection *c)
{
	struct cn_service_subscription *own = &c->subscription;
	const struct cn_server *s = c->server;
	const struct cn_result_point dropped = s->results.dropped;
	const uint64_t from = cn_durable_applied_from(s->replica);
	struct cn_result_point before;
	bool has_last;

	if (own->last.index == CORONET_FOLLOW_OLDEST) {
		own->next = CN_MAX(from, dropped.index + 1);
		own->last = (struct cn_result_point){.index = own->next};
	}
	if (own->next > s->standing.applied + 1) {
		return CN_GOODBYE_OTHER_HISTORY;
	}
	if (own->next < from ||
		(own->next <= dropped.index && cn_result_is_before(own->last, dropped))) {
		return CN_GOODBYE_BEHIND;
	}
	own->offset = cn_results_seek(&s->results, own->last, &before);
	has_last = own->last.number != 0 && own->last.index >= from &&
		   !cn_result_is_before(own->last, dropped);
	if (has_last && memcmp(&before, &own->last, sizeof before) != 0) {
		return CN_GOODBYE_OTHER_RESULTS;
	}
	own->phase = CN_SUBSCRIPTION_ON;
	put_published(c, own->next - 1);
	return CN_GOODBYE_NONE;
}

static bool can_go_on(const struct cn_service_connection *c)
{
	const struct cn_service_subscription *own = &c->subscription;
	const struct cn_server *s = c->server;

	return cn_server_has_room(c) && !c->is_unlisted &&
	       (own->phase == CN_SUBSCRIPTION_CONFIRMING
			       ? own->read <= s->standing.n_reads_done
			       : own->phase == CN_SUBSCRIPTION_ON &&
					 own->offset != s->results.ring.end);
}

void cn_server_consider_results(struct cn_service_connection *c)
{
	if (can_go_on(c)) {
		c->server->n_unvisited = c->server->n_subscribers;
	}
}

static void send_batch(struct cn_service_connection *c)
{
	struct cn_service_subscription *own = &c->subscription;
	struct cn_server *s = c->server;
	enum cn_service_goodbye why = CN_GOODBYE_NONE;

	if (own->phase == CN_SUBSCRIPTION_CONFIRMING) {
		why = start(c);
	} else if (own->offset < s->results.ring.start) {
		why = CN_GOODBYE_BEHIND;
	}
	if (why != CN_GOODBYE_NONE) {
		cn_server_goodbye(c, why);
		return;
	}
	cn_results_copy(&s->results, &own->offset, &c->output, s->host.limits.output);
	s->has_backlog |= own->offset != s->results.ring.end;
	cn_server_tell_progress(c);
	if (c->output.failed) {
		cn_server_notify(c, false);
		return;
	}
	cn_server_transmit(c);
	cn_server_consider_results(c);
}

static bool is_due(struct cn_server *s)
{
	if (s->has_backlog && !s->standing.is_busy) {
		return true;
	}
	return cn_server_reached(s, s->subscribers_at);
}

void cn_server_send_results(struct cn_server *s)
{
	cn_ns slice;
	cn_ns began;
	bool has_sent = false;

	if (!s->standing.ready || !is_due(s)) {
		return;
	}
	s->has_backlog = false;
	began = cn_server_clock(s);
	/* `now` is from before the tick, so they keep their quarter beside a slow apply(). */
	slice = CN_MAX(
		CN_SERVER_SEND_SLICE(s->host.limits.sweep), (began - cn_ns_min(began, s->now)) / 3);
	for (uint32_t n = s->n_subscribers + MORE_BATCHES;
		n != 0 && s->n_unvisited != 0 && s->n_subscribers != 0; n--) {
		struct cn_service_connection *c = CN_CONNECTION_OF(s->subscribed.next, subscribed);

		s->n_unvisited--;
		cn_list_del(&c->subscribed);
		cn_list_add_tail(&s->subscribed, &c->subscribed);
		if (!can_go_on(c)) {
			continue;
		}
		send_batch(c);
		has_sent = true;
		if (cn_server_clock(s) - began >= slice) {
			break;
		}
	}
	s->n_unvisited = CN_MIN(s->n_unvisited, s->n_subscribers);
	s->subscribers_at = has_sent ? cn_server_next_turn(s, began) : s->subscribers_at;
	if (s->n_unvisited != 0 && is_due(s)) {
		s->wake_at = s->now;
	}
}
