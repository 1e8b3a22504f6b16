/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The program's state: it is restored from the directory's snapshot, and given the entries that are
 * both committed and on the own disk, from the cache or else from the log.
 */
#include "ipc-shm/replication/consensus/parts.h"

uint64_t cn_durable_held(const struct cn_durable *d)
{
	return CN_MAX(d->apply.point.index, d->apply.skip_to);
}

void cn_durable_discard_state(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;

	a->phase = CN_STATE_STALE;
	a->point = (struct cn_log_point){0};
	a->last_write = a->last_chain = a->skip_to = a->stored = 0;
	d->snapshot.planned = false;
	cn_durable_skip_digests(d);
	cn_durable_discard_sessions(d);
	cn_spans_end_run(d);
}

bool cn_durable_roll_back(struct cn_durable *d, uint64_t index)
{
	/* With syncs, a disk must have fallen back, and this may be the last copy. */
	if (!d->config.no_sync &&
		(d->log.safe > index || d->log.committed > index || cn_durable_held(d) > index)) {
		cn_durable_diverged(d);
		return false;
	}
	d->history.commit = CN_MIN(d->history.commit, index);
	cn_durable_lower_safe(d, index);
	d->apply.limit = CN_MIN(d->apply.limit, index);
	if (cn_durable_held(d) > index) {
		d->n_rollbacks++;
		cn_durable_discard_state(d);
	}
	return true;
}

void cn_durable_adopt(struct cn_durable *d, const struct cn_snapshot_info *info)
{
	d->apply.phase = CN_STATE_WHOLE;
	d->apply.point = info->point;
	d->apply.voters = info->voters;
	d->apply.last_write = d->apply.adopted_write = info->protocol[CN_SNAPSHOT_LAST_WRITE];
	d->apply.last_chain = info->protocol[CN_SNAPSHOT_LAST_CHAIN];
	d->snapshot.base_len = d->apply.applied_len;
	d->snapshot.delivered = d->service.sessions.state.delivered;
	cn_sessions_adopt_version(&d->service.sessions, info);
}

cs_error_t cn_durable_stored(struct cn_durable *d, uint64_t index)
{
	if (!d->config.own_state) {
		return CS_ERR_BAD_OPERATION;
	}
	if (index > cn_durable_held(d)) {
		return CS_ERR_INVALID_PARAM;
	}
	d->apply.stored = CN_MAX(d->apply.stored, index);
	return CS_OK;
}

static void deliver(struct cn_durable *d, const struct cn_entry *e, bool is_own)
{
	struct coronet_write w;

	if (!cn_service_write_of(e, &w)) {
		return;
	}
	if (is_own && e->kind == CN_ENTRY_WRITE) {
		w.number = e->number - d->window.n_ops_done;
	}
	w.version = d->service.sessions.version;
	d->pace.n_calls++;
	d->service.sessions.applying = &w;
	d->config.apply(d->config.context, &w);
	d->service.sessions.applying = NULL;
}

static void apply_entry(struct cn_durable *d, const struct cn_entry *e)
{
	struct cn_durable_apply *a = &d->apply;
	const bool is_own = e->writer == d->host.incarnation && e->index > a->skip_to &&
			    e->number == d->window.n_done + 1 && e->number <= d->window.n_ever_sent;

	cn_assert(e->index == a->point.index + 1);
	if (CN_UNLIKELY(d->digests.n_open != 0)) {
		cn_meter_lap(d, d->host.clock(d->host.env));
		cn_durable_take_digests(d);
		cn_meter_lap(d, d->host.clock(d->host.env)); /* a digest is no time in apply() */
		if (!cn_durable_alive(d)) {
			return;
		}
	}
	a->point = cn_entry_point(e);
	a->applied_len += cn_entry_size(e->len);
	if (e->kind == CN_ENTRY_VOTERS) {
		memcpy(&a->voters, cn_entry_data(e), sizeof a->voters);
	}
	if (e->kind == CN_ENTRY_WRITE || e->kind == CN_ENTRY_SERVICE ||
		e->kind == CN_ENTRY_UPGRADE) {
		a->last_write = e->index;
	}
	d->service.sessions.output = e->index;
	if (cn_durable_apply_to_sessions(d, e) && e->index > a->skip_to) {
		deliver(d, e, is_own);
	}
	if (d->service.sessions.state.delivered == e->index) {
		a->last_chain = e->chain;
	}
	if (d->config.service && !d->config.no_reply_comparison && e->index > a->skip_to) {
		cn_spans_add(d, e->index, d->service.sessions.output - e->index);
	}
	if (CN_UNLIKELY(d->service.sessions.failed)) {
		cn_durable_fail(d, CORONET_REASON_NO_MEMORY, "");
	}
	if (is_own) {
		cn_durable_finish_write(d, CS_OK);
	}
}

/** The common case costs no call. */
static bool version_admits(struct cn_durable *d, const struct cn_entry *e)
{
	const uint32_t version = d->service.sessions.version;

	return CN_LIKELY(e->kind != CN_ENTRY_UPGRADE && version >= d->config.min_version &&
			 version <= d->config.max_version) ||
	       cn_durable_version_admits(d, e);
}

static void arrived(struct cn_durable *d, const struct cn_store_request *r)
{
	(void)r;
	d->apply.arrived = true;
	d->apply.used = 0;
}

static void read_disk(struct cn_durable *d, enum cn_store_op op, uint64_t index, size_t cap)
{
	struct cn_durable_apply *a = &d->apply;

	a->io.request.index = index;
	a->io.request.buf = a->buf;
	a->io.request.cap = cap;
	cn_durable_submit(d, &a->io, op, arrived);
}

/** Entries behind `limit` were not known to be committed, and may have been replaced since. */
static void apply_read(struct cn_durable *d, const struct cn_store_request *r)
{
	struct cn_durable_apply *a = &d->apply;

	while (a->used < r->len && cn_durable_alive(d)) {
		const struct cn_entry *e = (const void *)(a->buf + a->used);

		if (e->index != a->point.index + 1 || e->index > CN_MIN(a->limit, d->log.safe)) {
			break;
		}
		if (!version_admits(d, e)) {
			a->arrived = a->point.index >= d->log.snapshot.point.index;
			break;
		}
		if (!cn_durable_pace_next(d)) {
			a->arrived = true;
			break;
		}
		apply_entry(d, e);
		a->used += cn_entry_size(e->len);
	}
}

static void apply_log(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;
	struct cn_durable_queue *cache = &d->history.cache;

	while (a->point.index < d->log.safe && cn_durable_alive(d)) {
		cn_durable_queue_release(cache, a->point.index);
		if (!cn_durable_queue_has(cache, a->point.index + 1)) {
			a->limit = d->log.safe;
			read_disk(d, CN_STORE_READ, a->point.index + 1, d->host.limits.batch);
			return;
		}
		if (!version_admits(d, cn_durable_queue_front(cache)) || !cn_durable_pace_next(d)) {
			return;
		}
		apply_entry(d, cn_durable_queue_front(cache));
	}
}

static void end_restore(struct cn_durable *d)
{
	cn_assert(d->apply.phase == CN_STATE_RESTORING);
	cn_durable_adopt(d, &d->apply.restoring);
	d->apply.n_rejections = 0;
	cn_durable_note_callback(d, NULL);
	if (d->config.restore_end != NULL && cn_durable_alive(d)) {
		d->config.restore_end(d->config.context);
	}
}

static void begin_restore(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;

	if (d->log.snapshot.point.index != 0 &&
		!cn_durable_expect_version(
			d, d->log.snapshot.protocol[CN_SNAPSHOT_VERSION], CN_VERSION_OF_SNAPSHOT)) {
		return;
	}
	cn_durable_snapshot_close(d);
	/*
	 * Writes of this epoch may lie behind the snapshot. The state shows their outcome only once
	 * it has a later epoch's first entry, so the replica must not be ready before.
	 */
	if (d->window.n_done < d->window.n_ever_sent && cn_durable_epoch_is(d, d->window.epoch)) {
		cn_durable_end_epoch(d);
		cn_durable_call_election(d, CN_ELECT_OTHER);
	}
	/* The snapshot may hold own writes, which then never come through apply(). */
	while (d->window.n_done < d->window.n_ever_sent) {
		cn_durable_finish_write(d, CS_ERR_FAILED_OPERATION);
	}
	if (!cn_durable_alive(d)) {
		return;
	}
	cn_durable_discard_state(d);
	a->phase = CN_STATE_RESTORING;
	a->restoring = d->log.snapshot;
	a->restored = 0;
	d->config.restore_begin(d->config.context);
	if (a->restoring.point.index == 0) {
		end_restore(d); /* the history begins with the empty state */
	} else {
		a->io.request.cursor = 0;
		read_disk(d, CN_STORE_SNAPSHOT_READ, a->restoring.point.index, CORONET_CHUNK_MAX);
	}
}

/** The first chunks are the image of the sessions, and the rest the program's. */
static bool take_chunk(struct cn_durable *d, size_t len)
{
	struct cn_durable_apply *a = &d->apply;
	const uint64_t image_len = a->restoring.protocol[CN_SNAPSHOT_IMAGE_LEN];
	bool ok = true;

	if (a->restored >= image_len) {
		return d->config.restore_chunk(d->config.context, a->buf, len);
	}
	cn_buffer_add(&a->image, a->buf, len);
	if (len == 0 || a->restored + len >= image_len) {
		ok = a->image.len == image_len &&
		     cn_sessions_load(&d->service.sessions, a->image.data, a->image.len);
		cn_buffer_free(&a->image);
	}
	return ok;
}

static void restore_chunk(struct cn_durable *d, const struct cn_store_request *r)
{
	struct cn_durable_apply *a = &d->apply;

	if (r->result != CN_STORE_OK) {
		a->phase = CN_STATE_STALE;
	} else if (r->len == 0 && a->restored >= a->restoring.protocol[CN_SNAPSHOT_IMAGE_LEN]) {
		end_restore(d);
	} else if (take_chunk(d, r->len)) {
		a->restored += r->len;
		read_disk(d, CN_STORE_SNAPSHOT_READ, a->restoring.point.index, CORONET_CHUNK_MAX);
	} else {
		a->phase = CN_STATE_STALE;
		a->rejected = true;
		d->n_restarts++;
		a->retry_at = d->now + 2 * cn_durable_backoff(d, ++a->n_rejections);
		cn_durable_note_callback(d, "restore_chunk");
	}
}

/**
 * Whether the state that the program began with holds all that the directory's snapshot stands for.
 * A state that was brought to the group has index 0, and so has a lost one. Only a sole voter,
 * which has nobody to ask, takes index 0 for the brought state.
 */
static bool has_kept(const struct cn_durable *d, const struct cn_snapshot_info *s)
{
	if (d->apply.skip_to < s->protocol[CN_SNAPSHOT_LAST_WRITE]) {
		return false;
	}
	return d->apply.skip_to != 0 ||
	       ((s->flags & CN_SNAPSHOT_EXTERNAL) && cn_durable_is_sole_voter(d));
}

/** The state is stale, or older than the directory's snapshot. */
static void renew(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;
	const struct cn_snapshot_info *s = &d->log.snapshot;
	bool external = (s->flags & CN_SNAPSHOT_EXTERNAL) != 0;
	bool kept = a->phase == CN_STATE_WHOLE && has_kept(d, s);

	/* No peer's snapshot has come, and the program's refusal may have passed. */
	if (a->rejected && d->receiver.phase == CN_RECEIVER_IDLE && cn_durable_file_idle(d) &&
		cn_durable_reached(d, a->retry_at)) {
		a->rejected = d->receiver.wanted = false;
	}
	if ((s->flags & CN_SNAPSHOT_SERVICE) && !cn_durable_expect_service(d, kept)) {
		return;
	}
	if (kept) {
		cn_durable_adopt(d, s);
	} else if (cn_durable_must_replace_state(d)) {
		a->phase = CN_STATE_SUSPECT;
	} else if (external || a->rejected) {
		a->phase = CN_STATE_STALE;
		cn_durable_want_snapshot(d, CN_MAX(s->point.index, 1u));
	} else {
		begin_restore(d);
	}
}

/**
 * A stored state that differed is not used, but it is kept until a peer's has arrived. If the
 * finding ends first, the replica goes on with its own state: no peer may have one to give.
 */
static void await_replacement(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;

	if (d->fitness.has_peers_snapshot) {
		cn_durable_discard_state(d);
	} else if (cn_durable_must_replace_state(d)) {
		cn_durable_want_snapshot(d, CN_MAX(d->log.snapshot.point.index, 1u));
	} else if (d->receiver.phase == CN_RECEIVER_IDLE && cn_durable_file_idle(d)) {
		d->receiver.wanted = false;
		a->phase = a->point.index == 0 && a->skip_to != 0 ? CN_STATE_WHOLE : CN_STATE_STALE;
	}
}

void cn_durable_apply_tick(struct cn_durable *d)
{
	struct cn_durable_apply *a = &d->apply;
	const struct cn_store_request *r = &a->io.request;

	if (a->arrived) {
		a->arrived = false;
		if (a->phase == CN_STATE_RESTORING) {
			restore_chunk(d, r);
		} else if (a->phase == CN_STATE_WHOLE && r->op == CN_STORE_READ &&
			   r->result == CN_STORE_OK) {
			apply_read(d, r);
		}
	}
	if (CN_UNLIKELY(a->phase == CN_STATE_SUSPECT)) {
		await_replacement(d);
	}
	if (!a->io.open && !a->arrived && cn_durable_alive(d) && a->phase != CN_STATE_SUSPECT &&
		(a->phase == CN_STATE_STALE || a->point.index < d->log.snapshot.point.index)) {
		renew(d);
	}
	if (!a->io.open && !a->arrived && a->phase == CN_STATE_WHOLE) {
		apply_log(d);
	}
	cn_durable_pace_end(d);
}
