/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns a replica's frames into events. Every number is checked against what the client has seen,
 * and every entry against the one before, so a gap, a repeat or another history is an error.
 */
#include "ipc-shm/proto/commit_point.h"
#include "ipc-shm/replication/service/client_parts.h"

/** Only a successor of the own group shows that this is gone; any other may share an address. */
static enum cn_service_goodbye judge_group(
	const struct cn_service_client *c, const struct cn_service_welcome *w)
{
	if (c->group_name[0] != '\0' && memcmp(w->name, c->group_name, sizeof w->name) != 0) {
		return CN_GOODBYE_OTHER_GROUP;
	}
	if (c->n_connections == 0 || memcmp(w->group, c->welcome.group, sizeof w->group) == 0) {
		return CN_GOODBYE_NONE;
	}
	return cn_group_id_replaces(w->group, c->welcome.group) ? CN_GOODBYE_OTHER_HISTORY
								: CN_GOODBYE_OTHER_GROUP;
}

static enum cn_service_goodbye on_welcome(
	struct cn_service_client *c, const struct cn_service_frame *f)
{
	const struct cn_service_welcome *w = (const void *)(f + 1);

	if (f->kind != CN_SERVICE_WELCOME || w->version < CN_SERVICE_VERSION ||
		w->founders.n > CN_VOTERS_MAX) {
		return CN_GOODBYE_VERSION;
	}
	if (judge_group(c, w) != CN_GOODBYE_NONE) {
		return judge_group(c, w);
	}
	if (cn_service_client_lacks_results(c, w)) {
		return CN_GOODBYE_NO_RESULTS;
	}
	c->refusal = CS_OK;
	c->welcome = *w;
	c->seen = f->index;
	if (c->read_only) {
		cn_service_client_resend(c, 0);
		return CN_GOODBYE_NONE;
	}
	c->phase = CN_PHASE_ATTACHING;
	c->attach.seen = f->index;
	cn_service_put(&c->output,
		&(struct cn_service_frame){.len = sizeof c->attach,
			.kind = CN_SERVICE_ATTACH,
			.serial = c->n_replies,
			.index = c->session},
		&c->attach);
	return CN_GOODBYE_NONE;
}

static enum cn_service_goodbye on_attached(
	struct cn_service_client *c, const struct cn_service_frame *f)
{
	if (f->kind != CN_SERVICE_ATTACHED || f->index == 0) {
		return CN_GOODBYE_MALFORMED;
	}
	if (c->session == 0) {
		c->session = f->index;
		c->requests.n_made = c->requests.n_done = c->n_applied = f->number;
		c->n_replies = c->n_read = f->serial;
	}
	if (f->index != c->session || f->number < c->n_applied || f->number > c->requests.n_made ||
		f->serial != c->n_replies) {
		return CN_GOODBYE_OTHER_HISTORY;
	}
	cn_service_client_resend(c, f->number);
	return CN_GOODBYE_NONE;
}

static enum cn_service_goodbye on_entry(struct cn_service_follower *o,
	const struct cn_service_frame *f, struct coronet_client_event *ret,
	struct coronet_write *write)
{
	const struct cn_entry *e = cn_entry_at(f + 1, f->len);

	if (e == NULL || cn_entry_size(e->len) != f->len ||
		(e->index != o->next && o->next != CORONET_FOLLOW_OLDEST)) {
		return CN_GOODBYE_MALFORMED;
	}
	if (o->last.index != 0 && !cn_entry_follows(e, &o->last)) {
		return CN_GOODBYE_OTHER_HISTORY;
	}
	o->last = cn_entry_point(e);
	o->next = e->index + 1;
	o->version = f->number;
	ret->index = e->index;
	if (o->mode == CN_FOLLOWER_ENTRIES) {
		ret->type = CN_CLIENT_ENTRY;
	} else if (f->code == 0 && cn_service_write_of(e, write)) {
		o->write_chain = e->chain;
		write->version = (uint32_t)f->number;
		ret->type = CORONET_CLIENT_WRITE;
		ret->data = write->data;
		ret->len = write->len;
		ret->write = write;
	}
	return CN_GOODBYE_NONE;
}

static enum cn_service_goodbye on_published(struct cn_service_client *c,
	const struct cn_service_frame *f, struct coronet_client_event *ret)
{
	struct cn_service_follower *o = &c->follower;

	if (f->kind == CN_SERVICE_PUBLISHED) {
		o->next = CN_MAX(o->next, f->index + 1);
		o->result.index =
			o->result.index != CORONET_FOLLOW_OLDEST ? o->result.index : o->next;
	} else if (f->kind == CN_SERVICE_RESULT && f->index >= o->result.index &&
		   f->number == cn_result_next_number(o->result, f->index)) {
		o->result = cn_result_point_of(f);
		o->next = f->index;
		ret->type = CORONET_CLIENT_RESULT;
		ret->number = f->number;
		ret->serial = f->serial;
	} else {
		return CN_GOODBYE_MALFORMED;
	}
	c->n_failures = 0;
	c->trimmed = 0;
	return CN_GOODBYE_NONE;
}

static enum cn_service_goodbye on_feed(struct cn_service_client *c,
	const struct cn_service_frame *f, struct coronet_client_event *ret,
	struct coronet_write *write)
{
	struct cn_service_follower *o = &c->follower;

	if (o->mode == CN_FOLLOWER_RESULTS) {
		return on_published(c, f, ret);
	}
	if (f->kind == CN_SERVICE_FOLLOWING && o->mode != CN_FOLLOWER_OFF) {
		o->target = o->target != 0 ? o->target : f->index;
		o->differed_at = CN_MAX(o->differed_at, f->serial);
		if (o->mode == CN_FOLLOWER_WRITES && f->number > o->next) {
			o->next = f->number;
			o->last = (struct cn_log_point){0}; /* the replica has checked the chain */
		}
	} else if (f->kind == CN_SERVICE_SNAPSHOT && o->mode == CN_FOLLOWER_SNAPSHOT) {
		const struct cn_snapshot_info *info = (const void *)(f + 1);

		o->mode = CN_FOLLOWER_CHUNKS;
		o->last = info->point;
		o->differed_before_snapshot = o->differed_at;
		o->version = info->protocol[CN_SNAPSHOT_VERSION];
		o->next = o->last.index + 1;
		ret->type = CN_CLIENT_SNAPSHOT;
	} else if (f->kind == CN_SERVICE_CHUNK && o->mode == CN_FOLLOWER_CHUNKS) {
		o->mode = f->len != 0 ? CN_FOLLOWER_CHUNKS : CN_FOLLOWER_ENTRIES;
		o->target = f->index;
		ret->type = CN_CLIENT_CHUNK;
	} else if (f->kind == CN_SERVICE_ENTRY &&
		   (o->mode == CN_FOLLOWER_WRITES || o->mode == CN_FOLLOWER_ENTRIES)) {
		c->n_failures = 0;
		c->trimmed = 0;
		return on_entry(o, f, ret, write);
	} else {
		return CN_GOODBYE_MALFORMED;
	}
	return CN_GOODBYE_NONE;
}

static void finish_query(struct cn_service_client *c)
{
	const bool was_alone = c->suspicion >= CN_QUERIES_ALONE;

	cn_assert(c->queries.n_done < c->queries.n_made);
	c->queries.n_done++;
	if (c->queries.n_done >= c->last_suspect_query) {
		c->suspicion = CN_QUERIES_TRUSTED;
	} else if (was_alone) {
		c->suspicion = CN_QUERIES_ALONE;
	}
	cn_service_pop(&c->queries.frames);
	if (was_alone && c->phase == CN_PHASE_READY) {
		cn_service_client_send_queries(c);
	}
}

static enum cn_service_goodbye on_result(struct cn_service_client *c,
	const struct cn_service_frame *f, struct coronet_client_event *ret)
{
	if (f->kind == CN_SERVICE_REPLY && f->serial == c->n_replies + 1 &&
		f->number <= c->requests.n_made) {
		ret->type = CORONET_CLIENT_REPLY;
		ret->serial = ++c->n_replies;
		c->unacknowledged_len += cn_service_frame_size(f);
	} else if (f->kind == CN_SERVICE_APPLIED && f->number >= c->n_applied &&
		   f->number <= c->requests.n_made) {
		c->n_applied = f->number;
	} else if (f->kind == CN_SERVICE_ANSWER && f->number == c->queries.n_done + 1 &&
		   f->number <= c->queries.n_made) {
		ret->type = CORONET_CLIENT_ANSWER;
		ret->result = f->code == CS_OK || f->code == CS_ERR_NOT_SUPPORTED
				      ? f->code
				      : CS_ERR_FAILED_OPERATION;
		finish_query(c);
	} else {
		return CN_GOODBYE_MALFORMED;
	}
	ret->number = f->number;
	c->n_failures = ret->type != 0 || c->requests.n_done < c->n_applied ? 0 : c->n_failures;
	return CN_GOODBYE_NONE;
}

/** Sets the type of *ret if the frame is an event. @return why the connection ends, if it does */
static enum cn_service_goodbye on_frame(struct cn_service_client *c,
	const struct cn_service_frame *f, struct coronet_client_event *ret,
	struct coronet_write *write)
{
	*ret = (struct coronet_client_event){
		.result = CS_OK, .index = f->index, .data = f + 1, .len = f->len};
	if (f->kind == CN_SERVICE_GOODBYE) {
		c->follower.oldest = f->index;
		return f->code != 0 && f->code < CN_GOODBYE_N ? f->code : CN_GOODBYE_N;
	}
	if (c->phase == CN_PHASE_READY) {
		c->seen = CN_MAX(c->seen, f->index);
	}
	if (f->kind == CN_SERVICE_PONG) {
		c->n_failures = c->phase == CN_PHASE_READY ? 0 : c->n_failures;
		cn_service_client_take_pause(c, f->number);
		return CN_GOODBYE_NONE;
	}
	if (c->phase != CN_PHASE_READY) {
		return c->phase == CN_PHASE_GREETING ? on_welcome(c, f) : on_attached(c, f);
	}
	return f->kind < CN_SERVICE_FOLLOWING ? on_result(c, f, ret) : on_feed(c, f, ret, write);
}

/** @return false if no DONE and no failure of a query is due */
static bool next_own_event(struct cn_service_client *c, struct coronet_client_event *ret)
{
	if (c->suspicion == CN_QUERIES_FAILED) {
		*ret = (struct coronet_client_event){.type = CORONET_CLIENT_ANSWER,
			.result = CS_ERR_TIMEOUT,
			.number = c->queries.n_done + 1,
			.data = ""};
		finish_query(c);
		return true;
	}
	if (!cn_service_client_has_own_event(c)) {
		return false;
	}
	cn_service_pop(&c->requests.frames);
	*ret = (struct coronet_client_event){.type = CORONET_CLIENT_DONE,
		.result = CS_OK,
		.number = ++c->requests.n_done,
		.data = ""};
	return true;
}

/** A handshake does not wait until the caller has worked off the last connection's DONEs. */
static bool reads_frames(const struct cn_service_client *c)
{
	return !cn_service_client_has_own_event(c) ||
	       (c->phase != CN_PHASE_READY && c->suspicion != CN_QUERIES_FAILED);
}

bool cn_service_client_next(struct cn_service_client *c, cn_ns now,
	struct coronet_client_event *ret, struct coronet_write *write)
{
	const bool connects = c->n_connections == 0;

	if (cn_service_client_lacks_results(c, &c->welcome) && c->phase == CN_PHASE_READY) {
		cn_service_client_hang_up(c, now, CN_GOODBYE_NO_RESULTS);
	}
	while (reads_frames(c)) {
		const enum cn_service_scan scan = cn_service_scan(&c->input);
		enum cn_service_goodbye why =
			c->phase == CN_PHASE_GREETING ? CN_GOODBYE_VERSION : CN_GOODBYE_MALFORMED;

		if (scan == CN_SCAN_INCOMPLETE || (connects && c->phase == CN_PHASE_READY)) {
			break;
		}
		if (!cn_service_client_reads_ahead(c)) {
			cn_service_client_hear(c, now);
		}
		why = scan == CN_SCAN_WHOLE ? on_frame(c, cn_service_front(&c->input), ret, write)
					    : why;
		if (why != CN_GOODBYE_NONE) {
			cn_service_client_hang_up(c, now, why);
			break;
		}
		cn_service_pop(&c->input);
		if (ret->type != 0) {
			return true;
		}
	}
	return next_own_event(c, ret);
}
