/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests of NBD clients; see connection.h. Static functions run under the server's lock. */
#include "apps/disk/connection.h"

#include "apps/disk/server.h"

#include <errno.h>
#include <time.h>

/** Records of one request that are open at a time; together they fill the replica's window. */
#define PIECES_MAX 16u
/** Runs of holes and data in one answer; the client asks again for the rest. */
#define RUNS_MAX 512u
/*
 * NBD has a server finish the requests that precede a disconnect, and nbdkit does not tell that
 * from a lost client. So a request is given up only if it also makes no progress for so long [ms].
 */
#define STALL_UNREADY_MS 1000u
#define STALL_READY_MS   10000u
/** A handshake waits so long for its fence [ms]. */
#define HANDSHAKE_MS 200u

struct request {
	struct cn_connection *client;
	uint64_t progress_ms; /**< when it began, or a record of it was last decided */
	bool is_optional;     /**< it is given up after HANDSHAKE_MS */
	uint64_t ticket;      /**< a write's number among this node's */
	TAILQ_ENTRY(request) link;
};

static TAILQ_HEAD(, request) open_writes = TAILQ_HEAD_INITIALIZER(open_writes);
static uint64_t n_tickets;

static uint64_t now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now); /* cannot fail */
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/** A client that still waits has outlived every fence so far, and its writes may pass those. */
static bool still_waits(struct cn_connection *client)
{
	if (nbdkit_nanosleep(0, 0) != 0) {
		return false;
	}
	client->seen = cn_copy.applied.index;
	return true;
}

/** @return false if the request is to be given up */
static bool await_poll(const struct request *request)
{
	pthread_cond_wait(&cn_nbd_server.polled, &cn_nbd_server.lock);
	if (request->is_optional) {
		return now_ms() - request->progress_ms < HANDSHAKE_MS;
	}
	return now_ms() - request->progress_ms <
		       (cn_nbd_server.is_ready ? STALL_READY_MS : STALL_UNREADY_MS) ||
	       still_waits(request->client);
}

static int submit(
	const struct request *request, struct cn_record record, struct cn_submission *submission)
{
	const bool is_write = record.kind == CN_RECORD_WRITE;

	do {
		if (is_write) {
			record.kind = request->client->id != 0 ? CN_RECORD_WRITE : CN_RECORD_EXTENT;
		}
		record.client = request->client->id;
		record.seen = request->client->seen;
		if (cn_nbd_server_submit(record, submission)) {
			return 0;
		}
	} while (await_poll(request));
	return -ESHUTDOWN;
}

/** Waits until a submitted record is decided, and sends it again past a fence. */
static int await_verdict(
	struct request *request, struct cn_record record, struct cn_submission *submission)
{
	while (submission->number != 0 || submission->verdict == CN_RECORD_FENCED) {
		if (submission->number != 0 ? !await_poll(request)
					    : !still_waits(request->client) ||
						      submit(request, record, submission) != 0) {
			cn_nbd_server_abandon(submission);
			return -ESHUTDOWN;
		}
	}
	request->progress_ms = now_ms();
	if (submission->verdict == CN_RECORD_SUPERSEDED) {
		nbdkit_error("a write is refused, since a later client has the disk; connect again "
			     "to take it back");
		return -EPERM;
	}
	return submission->verdict == CN_RECORD_ACCEPTED ? 0 : -ENOSPC;
}

static int fence(struct request *request)
{
	const struct cn_record record = {
		.kind = cn_settings.exclusive ? CN_RECORD_CONNECT_EXCLUSIVE : CN_RECORD_CONNECT};
	struct cn_connection *client = request->client;
	struct cn_submission submission = {0};
	int rc;

	client->is_fencing = true;
	rc = submit(request, record, &submission);
	rc = rc != 0 ? rc : await_verdict(request, record, &submission);
	client->is_fencing = false;
	pthread_cond_broadcast(&cn_nbd_server.polled);
	if (rc == 0 && client->id == 0) {
		client->id = submission.index;
	}
	return rc;
}

/** The client's previous connection may have left writes behind on this node. */
static bool has_earlier_writes(const struct cn_connection *client)
{
	return !TAILQ_EMPTY(&open_writes) &&
	       TAILQ_FIRST(&open_writes)->ticket <= client->last_ticket;
}

/** A client that stood by takes over with its first write, so that write fences once more. */
static int admit(struct request *request, bool writes)
{
	struct cn_connection *client = request->client;
	int rc = 0;

	while (!cn_nbd_server.is_admitted || client->is_fencing || has_earlier_writes(client)) {
		if (!await_poll(request)) {
			return -ESHUTDOWN;
		}
	}
	if (cn_copy.applied.state.size != 0 && !client->is_read_only &&
		(client->id == 0 || (writes && !client->has_written))) {
		rc = fence(request);
		client->has_written = writes && rc == 0;
	}
	return rc;
}

int cn_connection_open(struct cn_connection *client)
{
	const bool is_exclusive = cn_settings.exclusive && !client->is_read_only;
	struct request request = {
		.client = client, .progress_ms = now_ms(), .is_optional = !is_exclusive};
	int rc;

	pthread_mutex_lock(&cn_nbd_server.lock);
	client->last_ticket = n_tickets;
	client->seen = cn_copy.applied.index;
	rc = admit(&request, false);
	client->size = cn_copy_size() > cn_settings.size ? cn_copy_size() : cn_settings.size;
	pthread_mutex_unlock(&cn_nbd_server.lock);
	if (is_exclusive && rc == 0 && client->id == 0) {
		nbdkit_error("exclusive=true needs an upgraded disk; start all its nodes, in a "
			     "release after 0.3.0");
		return -EPERM;
	}
	return is_exclusive ? rc : 0;
}

/** Takes the next record off the front of a range. */
static struct cn_record take_piece(const struct cn_connection *client, struct cn_record *range)
{
	static uint8_t zeros[CN_NBD_DATA_MAX];
	struct cn_record piece = *range;

	/* An extent keeps its space only if it has data. */
	if (piece.kind == CN_RECORD_ALLOCATE && client->id == 0) {
		piece.kind = CN_RECORD_WRITE;
		piece.data = zeros;
	}
	if (piece.data != NULL && piece.len > CN_NBD_DATA_MAX) {
		piece.len = CN_NBD_DATA_MAX;
	}
	range->offset += piece.len;
	range->len -= piece.len;
	range->data = range->data != NULL ? (const uint8_t *)range->data + piece.len : NULL;
	return piece;
}

static int commit(struct request *request, struct cn_record range)
{
	struct cn_record pieces[PIECES_MAX];
	struct cn_submission sent[PIECES_MAX] = {0};
	int rc = 0;

	for (size_t n_sent = 0, n_decided = 0; rc == 0 && (range.len != 0 || n_decided < n_sent);) {
		if (range.len != 0 && n_sent - n_decided < PIECES_MAX) {
			const size_t i = n_sent++ % PIECES_MAX;

			pieces[i] = take_piece(request->client, &range);
			rc = submit(request, pieces[i], &sent[i]);
		} else {
			const size_t i = n_decided++ % PIECES_MAX;

			rc = await_verdict(request, pieces[i], &sent[i]);
		}
	}
	for (size_t i = 0; i < PIECES_MAX; i++) {
		cn_nbd_server_abandon(&sent[i]);
	}
	return rc;
}

int cn_connection_write(struct cn_connection *client, struct cn_record range)
{
	struct request request = {.client = client, .progress_ms = now_ms()};
	int rc;

	/* The nodes fill up together, and a committed write that none can store would end all. */
	if ((range.data != NULL || range.kind == CN_RECORD_ALLOCATE) &&
		!cn_volume_has_space(range.offset, range.len)) {
		nbdkit_error("%s: a write is refused, since the file system is nearly full; free "
			     "space, or trim the disk",
			cn_settings.dir);
		return -ENOSPC;
	}
	pthread_mutex_lock(&cn_nbd_server.lock);
	request.ticket = ++n_tickets;
	TAILQ_INSERT_TAIL(&open_writes, &request, link);
	rc = admit(&request, true);
	rc = rc != 0 ? rc : commit(&request, range);
	TAILQ_REMOVE(&open_writes, &request, link);
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return rc;
}

/** Waits until the volume has every write that has returned on any node. */
static int await_fresh_volume(const struct request *request)
{
	uint64_t number;

	while (coronet_replica_read(cn_nbd_server.group, &number) != CS_OK) {
		if (!await_poll(request)) {
			return -ESHUTDOWN;
		}
	}
	while (cn_nbd_server.last_read < number) {
		if (!await_poll(request)) {
			return -ESHUTDOWN;
		}
	}
	return 0;
}

/** Takes the lock, and calls inspect() without it on a fresh volume; again after a restore. */
static int inspect_fresh(struct cn_connection *client,
	bool (*inspect)(void *buf, size_t len, uint64_t offset), void *buf, size_t len,
	uint64_t offset)
{
	struct request request = {.client = client, .progress_ms = now_ms()};
	uint64_t n_setbacks;
	bool is_whole;
	int rc;

	pthread_mutex_lock(&cn_nbd_server.lock);
	do {
		rc = admit(&request, false);
		n_setbacks = cn_nbd_server.n_failed_reads + cn_copy.n_restores;
		rc = rc != 0 ? rc : await_fresh_volume(&request);
		pthread_mutex_unlock(&cn_nbd_server.lock);
		is_whole = rc != 0 || inspect(buf, len, offset);
		pthread_mutex_lock(&cn_nbd_server.lock);
	} while (rc == 0 && cn_nbd_server.n_failed_reads + cn_copy.n_restores != n_setbacks);
	pthread_mutex_unlock(&cn_nbd_server.lock);
	if (!is_whole) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot read the volume: it is too short; remove it, "
					     "and the other nodes fill it again");
	}
	return rc;
}

int cn_connection_read(struct cn_connection *client, void *buf, uint32_t len, uint64_t offset)
{
	return inspect_fresh(client, cn_volume_read, buf, len, offset);
}

/** Where the runs end: a hole, data, a hole, and so on. A run may be empty. */
struct runs {
	size_t n, cap;
	uint64_t ends[RUNS_MAX];
};

static bool find_runs(void *buf, size_t len, uint64_t offset)
{
	struct runs *runs = buf;
	uint64_t at = offset;

	for (runs->n = 0; runs->n < runs->cap && at < offset + len; runs->n++) {
		/* Data that is trimmed meanwhile still gets a length, so that the answer has one.
		 */
		at = runs->n % 2 == 0 ? cn_volume_next_data(at, offset + len)
				      : cn_volume_next_hole((at | 511) + 1, offset + len);
		runs->ends[runs->n] = at;
	}
	return true;
}

int cn_connection_map(struct cn_connection *client, uint32_t len, uint64_t offset, bool only_first,
	struct nbdkit_extents *extents)
{
	struct runs runs = {.cap = only_first ? 2 : RUNS_MAX};
	int rc = inspect_fresh(client, find_runs, &runs, len, offset);

	for (size_t i = 0; i < runs.n && rc == 0; offset = runs.ends[i++]) {
		const uint32_t type = i % 2 == 0 ? NBDKIT_EXTENT_HOLE | NBDKIT_EXTENT_ZERO : 0;

		rc = nbdkit_add_extent(extents, offset, runs.ends[i] - offset, type) == 0 ? 0
											  : -errno;
	}
	return rc;
}
