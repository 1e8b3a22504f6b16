/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Snapshots: the one that the program can have open, the one that the directory can have
 * unfinished, and when the replica takes its own. A few chunks are written at a time, between the
 * log's batches.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** What a snapshot of the present state is of. */
static struct cn_snapshot_info describe(const struct cn_durable *d)
{
	const struct cn_sessions *all = &d->service.sessions;
	struct cn_snapshot_info info = {
		.point = d->apply.point, .voters = *cn_durable_or_founders(d, &d->apply.voters)};

	info.flags = (cn_sessions_begun(all) ? CN_SNAPSHOT_SERVICE : 0) |
		     (cn_sessions_upgraded(all) ? CN_SNAPSHOT_UPGRADED : 0);
	info.protocol[CN_SNAPSHOT_VERSION] = all->version;
	info.protocol[CN_SNAPSHOT_LAST_WRITE] = d->apply.last_write;
	info.protocol[CN_SNAPSHOT_LAST_CHAIN] = d->apply.last_chain;
	if (d->log.phase == CN_LOG_CREATING) {
		/* A brought state takes the place of the log, so that others must fetch it. */
		info.point = d->log.last;
		info.point.index = CN_MAX(info.point.index, d->apply.skip_to) + 1;
		info.point.chain = d->log.state.group[0];
		info.voters = (struct cn_voters){
			.index = d->log.voters[0].index, .n = 1, .ids = {d->log.state.replica}};
		info.protocol[CN_SNAPSHOT_LAST_WRITE] = d->apply.skip_to;
		/* A created group begins at its one founder's highest version. */
		if (d->log.last.index == 0 && d->config.max_version != 0) {
			info.flags |= CN_SNAPSHOT_UPGRADED;
			info.protocol[CN_SNAPSHOT_VERSION] = d->config.max_version;
		}
	}
	return info;
}

bool cn_durable_snapshot_open(
	struct cn_durable *d, enum cn_durable_reader reader, struct cn_snapshot_info *ret)
{
	cn_assert(d->snapshot.reader == CN_READER_NONE && d->apply.phase == CN_STATE_WHOLE);
	if (!cn_durable_alive(d) || !cn_sessions_save(&d->service.sessions, &d->snapshot.image) ||
		!d->config.snapshot_begin(d->config.context)) {
		cn_buffer_free(&d->snapshot.image);
		cn_durable_note_callback(d, "snapshot_begin");
		return false;
	}
	d->snapshot.reader = reader;
	if (reader == CN_READER_PEER) {
		cn_durable_room_begin(d);
	}
	*ret = describe(d);
	ret->protocol[CN_SNAPSHOT_IMAGE_LEN] = d->snapshot.image.len;
	return true;
}

void cn_durable_snapshot_close(struct cn_durable *d)
{
	struct cn_durable_snapshot *s = &d->snapshot;

	if (s->reader == CN_READER_DISK && s->file == CN_FILE_OPEN) {
		cn_durable_file_abandon(d);
	}
	if (s->reader != CN_READER_NONE) {
		s->reader = CN_READER_NONE;
		cn_buffer_free(&s->image);
		d->config.snapshot_end(d->config.context);
	}
}

long cn_durable_snapshot_read(struct cn_durable *d, void *buf)
{
	struct cn_buffer *image = &d->snapshot.image;
	long len = (long)CN_MIN(image->len, CN_MIN(CORONET_CHUNK_MAX, d->host.limits.batch));

	if (len != 0) {
		memcpy(buf, image->data, (size_t)len);
		cn_buffer_consume(image, (size_t)len);
		return len;
	}
	len = cn_durable_alive(d) ? d->config.snapshot_read(d->config.context, buf) : -1;
	if (len < 0 || len > (long)CORONET_CHUNK_MAX) {
		cn_durable_note_callback(d, "snapshot_read");
		return -1;
	}
	if (len == 0) {
		cn_durable_note_callback(d, NULL);
	}
	return len;
}

bool cn_durable_file_idle(const struct cn_durable *d)
{
	const struct cn_durable_snapshot *s = &d->snapshot;

	return s->file == CN_FILE_NONE && !s->io.open && s->n_written == s->n_submitted;
}

void cn_durable_file_abandon(struct cn_durable *d)
{
	const struct cn_durable_io *log_io = &d->log.io;
	bool committing = log_io->open && log_io->request.op == CN_STORE_SNAPSHOT_COMMIT;

	if (d->snapshot.file != CN_FILE_NONE && !committing) {
		d->snapshot.file = CN_FILE_ABANDONED;
	}
}

static void step_done(struct cn_durable *d, const struct cn_store_request *r)
{
	d->snapshot.n_written += r->op == CN_STORE_SNAPSHOT_WRITE;
	if (r->result == CN_STORE_FULL) {
		d->snapshot.full = d->snapshot.received;
		d->snapshot.is_stuck = true;
		cn_durable_release_voters(d);
		if (!d->snapshot.received && (r->error == ENOSPC || r->error == EDQUOT)) {
			cn_durable_room_note_full(d);
		}
	} else if (r->result == CN_STORE_OK && r->op == CN_STORE_SNAPSHOT_WRITE) {
		d->snapshot.full = false;
	}
	if (r->result != CN_STORE_OK) {
		cn_durable_file_abandon(d);
	}
}

void cn_durable_file_begin(struct cn_durable *d, const struct cn_snapshot_info *info, bool received)
{
	struct cn_durable_snapshot *s = &d->snapshot;

	cn_assert(cn_durable_file_idle(d));
	s->file = CN_FILE_OPEN;
	s->received = received;
	s->planned = false;
	s->info = s->io.request.snapshot = *info;
	cn_durable_room_begin(d);
	s->io.request.capacity = d->room.capacity;
	s->io.request.keep = d->config.own_state ? 0 : d->room.need;
	cn_durable_submit(d, &s->io, CN_STORE_SNAPSHOT_BEGIN, step_done);
}

uint64_t cn_durable_file_room(const struct cn_durable *d)
{
	return CN_DURABLE_CHUNKS - (d->snapshot.n_submitted - d->snapshot.n_written);
}

static uint8_t *next_chunk(const struct cn_durable_snapshot *s)
{
	return s->chunks + s->n_submitted % CN_DURABLE_CHUNKS * CORONET_CHUNK_MAX;
}

void cn_durable_file_add(struct cn_durable *d, const void *data, size_t len)
{
	struct cn_durable_snapshot *s = &d->snapshot;
	struct cn_durable_io *io = &s->chunk_io[s->n_submitted % CN_DURABLE_CHUNKS];

	cn_assert(s->file == CN_FILE_OPEN);
	if (len == 0) {
		s->file = CN_FILE_WHOLE; /* the log commits it */
		return;
	}
	if (data != next_chunk(s)) {
		memcpy(next_chunk(s), data, len);
	}
	io->request.data = next_chunk(s);
	io->request.len = len;
	s->n_submitted++;
	d->room.copied += len;
	cn_durable_submit(d, io, CN_STORE_SNAPSHOT_WRITE, step_done);
}

void cn_durable_file_committed(struct cn_durable *d, bool ok)
{
	struct cn_durable_snapshot *s = &d->snapshot;

	s->file = ok ? CN_FILE_NONE : CN_FILE_ABANDONED;
	s->is_stuck = !ok;
	if (!ok) {
		return;
	}
	d->apply.rejected = false;
	s->n_failures = 0;
	d->room.least = 0;
	d->room.former_capacity = CN_MAX(d->room.capacity, s->io.request.capacity);
	d->fitness.has_peers_snapshot = s->received;
	if (s->received) {
		d->counters.snapshots_fetched++;
		cn_durable_forget_positions(d);
		s->delivered = UINT64_MAX;
		s->base_len = d->apply.applied_len;
		cn_durable_rematch(d);
		return;
	}
	d->counters.snapshots_taken++;
	s->yielded = false;
	s->delivered = s->info_delivered;
	s->base_len = s->info_len;
	if (d->log.phase == CN_LOG_CREATING) {
		d->log.phase = CN_LOG_OPEN;
		cn_durable_adopt(d, &s->info);
	}
}

/** A snapshot is worth its cost once the log behind the last one is as long as that. */
bool cn_durable_snapshot_is_due(const struct cn_durable *d)
{
	uint64_t enough =
		CN_MAX(d->host.limits.log_min, d->config.own_state ? 0 : d->log.snapshot_len);

	if (d->log.phase == CN_LOG_CREATING || cn_durable_snapshot_is_requested(d)) {
		return true;
	}
	/* A received snapshot is a second copy of a state that the program keeps itself. */
	if (d->config.own_state && d->log.snapshot.point.index != 0 &&
		!(d->log.snapshot.flags & CN_SNAPSHOT_EXTERNAL)) {
		return d->apply.last_write != 0 &&
		       d->apply.point.index >= d->log.snapshot.point.index &&
		       d->apply.point.index <= d->log.safe;
	}
	/* Once the program has stored a write, a start with index 0 must show as a lost state. */
	if ((d->log.snapshot.flags & CN_SNAPSHOT_EXTERNAL) && d->apply.stored != 0 &&
		d->log.snapshot.protocol[CN_SNAPSHOT_LAST_WRITE] == 0) {
		enough = 0;
	}
	return (cn_durable_applied_log_len(d) >= enough || cn_durable_room_is_short(d) ||
		       cn_durable_has_snapshot_turn(d)) &&
	       d->apply.last_write != 0 && d->apply.point.index > d->log.snapshot.point.index &&
	       d->apply.point.index <= d->log.safe;
}

/** With own_state, the snapshot only notes a place that the program has since stored. */
static void take_external(struct cn_durable *d)
{
	struct cn_durable_snapshot *s = &d->snapshot;

	if (!s->planned) {
		s->planned = true;
		s->info = describe(d);
		s->info.flags |= CN_SNAPSHOT_EXTERNAL;
		s->info_len = d->apply.applied_len;
		s->info_delivered = d->service.sessions.state.delivered;
	}
	if (d->apply.stored >= s->info.protocol[CN_SNAPSHOT_LAST_WRITE]) {
		cn_durable_file_begin(d, &s->info, false);
		cn_durable_file_add(d, NULL, 0);
	}
}

static void take(struct cn_durable *d)
{
	struct cn_durable_snapshot *s = &d->snapshot;
	struct cn_snapshot_info info;

	if (d->config.own_state) {
		take_external(d);
	} else if (cn_durable_snapshot_open(d, CN_READER_DISK, &info)) {
		cn_durable_claim_use(d);
		s->info_len = d->apply.applied_len;
		s->info_delivered = d->service.sessions.state.delivered;
		cn_durable_file_begin(d, &info, false);
	} else {
		s->is_stuck = true;
		s->retry_at = d->now + cn_durable_backoff(d, ++s->n_failures);
		cn_durable_wake(d, s->retry_at);
	}
}

/**
 * The disk works in order. If each of the log's requests waited behind four chunks of a slow disk,
 * a commit would take more syncs than the election's timeout allows.
 */
static bool may_add_chunk(const struct cn_durable *d)
{
	const bool slow = d->health.sync_ns >= CN_TIME_DISK_WAIT(d);

	return cn_durable_file_room(d) > (slow ? CN_DURABLE_CHUNKS - 1 : 0);
}

static void copy(struct cn_durable *d)
{
	struct cn_durable_snapshot *s = &d->snapshot;

	while (s->file == CN_FILE_OPEN && may_add_chunk(d)) {
		long len = cn_durable_snapshot_read(d, next_chunk(s));

		if (len < 0) {
			s->is_stuck = true;
			cn_durable_file_abandon(d);
		} else {
			cn_durable_file_add(d, next_chunk(s), (size_t)len);
		}
	}
	if (s->file != CN_FILE_OPEN) {
		cn_durable_snapshot_close(d);
	}
}

void cn_durable_snapshot_tick(struct cn_durable *d)
{
	struct cn_durable_snapshot *s = &d->snapshot;
	const bool is_due = cn_durable_file_idle(d) && d->apply.phase == CN_STATE_WHOLE &&
			    d->receiver.phase == CN_RECEIVER_IDLE &&
			    cn_durable_snapshot_is_due(d) && !cn_durable_room_bars_retry(d) &&
			    cn_durable_reached(d, s->retry_at) &&
			    (d->config.own_state || s->reader == CN_READER_NONE);

	if (cn_durable_claim_tick(d, is_due)) {
		take(d);
	}
	if (s->reader == CN_READER_DISK) {
		copy(d);
	}
	if (s->file == CN_FILE_ABANDONED && !s->io.open) {
		s->file = CN_FILE_NONE;
		s->retry_at = d->now + cn_durable_backoff(d, ++s->n_failures);
		cn_durable_submit(d, &s->io, CN_STORE_SNAPSHOT_ABORT, step_done);
	}
}
