/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends followers the applied entries: recent ones from memory, others from the disk, and to a
 * mirror first a snapshot. No commit needs a follower. Together they get a turn each millisecond,
 * and about a quarter of the time of the replica's thread and of its disk.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** The pause behind a turn is so many times as long as the turn. */
#define PAUSE_FACTOR 3u

uint64_t cn_server_oldest(const struct cn_server *s)
{
	return CN_MAX(s->standing.first, s->sessions->state.forgotten + 1);
}

void cn_server_keep_entry(struct cn_server *s, const struct cn_entry *entry)
{
	struct cn_entry *copy =
		s->n_followers != 0 ? cn_durable_queue_push(&s->recent, entry->index, entry->len)
				    : NULL;

	if (copy != NULL) {
		memcpy(copy, entry, cn_entry_size(entry->len));
	}
}

static void put(struct cn_service_connection *c, struct cn_service_frame f, const void *data)
{
	f.index = c->server->standing.applied;
	cn_service_put(&c->output, &f, data);
}

/** @return the entry's size [bytes] */
static size_t put_entry(struct cn_service_connection *c, const struct cn_entry *e)
{
	const struct cn_sessions *all = c->server->sessions;
	const size_t size = cn_entry_size(e->len);

	cn_assert(e->index == c->feed.next && e->index > all->state.forgotten);
	c->feed.next++;
	put(c,
		(struct cn_service_frame){.len = (uint32_t)size,
			.kind = CN_SERVICE_ENTRY,
			.code = cn_sessions_is_void(all, e->index),
			.number = cn_sessions_version_at(all, e->index)},
		e);
	return size;
}

/** A mirror must not go on with a snapshot that may be from a replica which differs. */
static void put_following(struct cn_service_connection *c, uint64_t first)
{
	c->feed.differed_at = c->feed.keeps_state ? c->server->standing.differed_at : 0;
	put(c,
		(struct cn_service_frame){.kind = CN_SERVICE_FOLLOWING,
			.number = first,
			.serial = c->feed.differed_at},
		NULL);
}

static void tell_difference(struct cn_service_connection *c)
{
	if (c->feed.phase == CN_FEED_LOG && c->feed.keeps_state &&
		c->feed.differed_at < c->server->standing.differed_at && cn_server_has_room(c)) {
		put_following(c, 0);
		cn_server_transmit(c);
	}
}

/** The read has shown that this replica has all that any follower can have seen. */
static void start(struct cn_service_connection *c)
{
	struct cn_service_feed *feed = &c->feed;
	struct cn_server *s = c->server;
	uint64_t first = 0;
	struct cn_snapshot_info info;

	if (feed->may_skip && feed->next != CORONET_FOLLOW_OLDEST &&
		feed->next < cn_server_oldest(s)) {
		const uint64_t next = cn_durable_export_start(s->replica, feed->next, feed->chain);

		first = feed->next = next >= cn_server_oldest(s) ? next : feed->next;
	}
	put_following(c, first);
	feed->phase = CN_FEED_LOG;
	if (feed->wants_snapshot) {
		feed->next = s->standing.applied + 1;
	} else if (feed->next == CORONET_FOLLOW_OLDEST) {
		feed->next = cn_server_oldest(s);
	} else if (feed->next > s->standing.applied + 1) {
		cn_server_goodbye(c, CN_GOODBYE_OTHER_HISTORY);
	}
	if (!feed->wants_snapshot) {
		return;
	}
	/* A mirror whose snapshot had to give way would go on with the chunks of this one. */
	if (s->is_exporting || s->now < s->next_export_at ||
		!cn_durable_export_begin(s->replica, &info)) {
		cn_server_goodbye(c, CN_GOODBYE_NO_SNAPSHOT);
		return;
	}
	s->is_exporting = true;
	s->next_export_at = s->now + (1 + PAUSE_FACTOR) * (cn_server_clock(s) - s->now);
	feed->phase = CN_FEED_SNAPSHOT;
	put(c, (struct cn_service_frame){.len = sizeof info, .kind = CN_SERVICE_SNAPSHOT}, &info);
}

static void put_chunks(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;

	while (c->feed.phase == CN_FEED_SNAPSHOT && cn_server_has_room(c)) {
		const long len = cn_durable_export_chunk(s->replica, s->scratch);

		if (len < 0) {
			cn_server_goodbye(c, CN_GOODBYE_NO_SNAPSHOT);
			return;
		}
		put(c, (struct cn_service_frame){.len = (uint32_t)len, .kind = CN_SERVICE_CHUNK},
			s->scratch);
		c->feed.phase = len != 0 ? CN_FEED_SNAPSHOT : CN_FEED_LOG;
	}
}

static void put_recent(struct cn_service_connection *c)
{
	const struct cn_durable_queue *recent = &c->server->recent;
	struct cn_service_feed *feed = &c->feed;

	if (feed->offset_index <= recent->first) {
		feed->offset_index = recent->first;
		feed->offset = recent->ring.start;
	}
	for (; feed->offset_index < recent->next && cn_server_has_room(c); feed->offset_index++) {
		const struct cn_entry *e = cn_durable_ring_at(&recent->ring, &feed->offset);

		feed->offset += e->index < feed->next ? cn_entry_size(e->len) : put_entry(c, e);
	}
}

static void put_log(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;

	if (c->feed.next < cn_server_oldest(s)) {
		cn_server_goodbye(c, CN_GOODBYE_TRIMMED);
	} else if (cn_durable_queue_has(&s->recent, c->feed.next)) {
		put_recent(c);
	} else {
		s->log_read_at = s->now;
		cn_durable_export_log(s->replica, c->feed.next, s->log_buf);
	}
}

/** Gives a completed read to the followers that it is for, which then go last. */
static void take_read(struct cn_server *s, const struct cn_store_request *r)
{
	struct cn_list *it = s->following.next;

	for (uint32_t n = s->n_followers; n != 0; n--) {
		struct cn_service_connection *c = CN_CONNECTION_OF(it, following);

		it = it->next;
		if (c->feed.phase != CN_FEED_LOG || c->feed.next != r->index ||
			!cn_server_has_room(c)) {
			continue;
		}
		if (r->result == CN_STORE_GONE || r->index < cn_server_oldest(s)) {
			cn_server_goodbye(c, CN_GOODBYE_TRIMMED);
			continue;
		}
		for (size_t at = 0; at < r->len;) {
			at += put_entry(c, (const void *)((const uint8_t *)r->buf + at));
		}
		cn_server_transmit(c);
		cn_list_del(&c->following);
		cn_list_add_tail(&s->following, &c->following);
	}
}

static bool can_go_on(struct cn_server *s, const struct cn_service_connection *c)
{
	const struct cn_service_feed *feed = &c->feed;

	if (!s->standing.ready || !cn_server_has_room(c) || c->is_unlisted) {
		return false;
	}
	if (feed->phase != CN_FEED_LOG) {
		return feed->read <= s->standing.n_reads_done;
	}
	return feed->next <= s->standing.applied &&
	       (cn_durable_queue_has(&s->recent, feed->next) ||
		       (s->log_read_at == CN_NEVER && cn_server_reached(s, s->next_read_at)));
}

static cn_ns pause_after(const struct cn_server *s, cn_ns began)
{
	const cn_ns now = cn_server_clock(s);

	/* A long turn is more likely a process that did not run. */
	return now + cn_ns_min(PAUSE_FACTOR * (now - began), CN_SERVER_FEED_PAUSE_MAX);
}

cn_ns cn_server_next_turn(struct cn_server *s, cn_ns began)
{
	const cn_ns at = pause_after(s, began);

	return CN_MAX(at, began + CN_SERVER_FEED_PAUSE_MIN);
}

/**
 * A follower that reads no versions would apply new writes by old rules, and miss revoked sessions.
 * It would retry for ever after CN_GOODBYE_VERSION, so it gets a code that ends it.
 */
static void refuse_old_followers(struct cn_server *s)
{
	CN_LIST_FOREACH_SAFE (struct cn_service_connection, c, &s->following, following) {
		if (!c->feed.knows_versions) {
			cn_server_goodbye(c, CN_GOODBYE_MALFORMED);
		}
	}
}

void cn_server_feed(struct cn_server *s)
{
	uint64_t hold_index = UINT64_MAX;
	bool is_exporting = false;
	cn_ns began = CN_NEVER;

	if (cn_sessions_upgraded(s->sessions)) {
		refuse_old_followers(s);
	}
	if (s->log_read_at != CN_NEVER && cn_durable_exported_log(s->replica) != NULL) {
		take_read(s, cn_durable_exported_log(s->replica));
		s->next_read_at = pause_after(s, s->log_read_at);
		s->log_read_at = CN_NEVER;
	}
	CN_LIST_FOREACH_SAFE (struct cn_service_connection, c, &s->following, following) {
		if (can_go_on(s, c) && cn_server_reached(s, s->feed_at)) {
			began = began != CN_NEVER ? began : cn_server_clock(s);
			if (c->feed.phase == CN_FEED_CONFIRMING) {
				start(c);
			} else if (c->feed.phase == CN_FEED_SNAPSHOT) {
				put_chunks(c);
			} else {
				put_log(c);
			}
			cn_server_transmit(c);
		}
		tell_difference(c);
		is_exporting |= c->feed.phase == CN_FEED_SNAPSHOT;
		if (c->feed.phase == CN_FEED_SNAPSHOT || c->feed.phase == CN_FEED_LOG) {
			hold_index = CN_MIN(hold_index, c->feed.next - 1);
		}
	}
	if (began != CN_NEVER) {
		s->feed_at = cn_server_next_turn(s, began);
		(void)cn_server_reached(s, s->feed_at);
	}
	if (s->is_exporting && !is_exporting) {
		s->is_exporting = false;
		cn_durable_export_end(s->replica);
	}
	cn_durable_export_hold(s->replica, hold_index);
}
