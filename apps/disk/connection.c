/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests of NBD clients; see connection.h. Static functions run under the server's lock. */
#include "apps/disk/connection.h"

#include "apps/disk/condition.h"
#include "apps/disk/reclaim.h"
#include "apps/disk/server.h"
#include "apps/disk/upkeep.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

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
/** A client that waits so long to be admitted has the cause logged [ms]. */
#define WAIT_REPORT_MS 5000u
/** A read asks so often for a block while some node does not answer. */
#define REPAIR_PAUSE_NS 100000000u
/** A read waits so long for a node that can repair at all. */
#define ALONE_NS UINT64_C(3000000000)

struct request {
	struct cn_connection *client;
	uint64_t progress_ms; /**< when it began, or a record of it was last decided */
	bool is_handshake;    /**< it is given up after HANDSHAKE_MS if this node is barred */
	bool is_optional;     /**< it is given up after HANDSHAKE_MS */
	struct cn_open_write write;
};

static uint64_t n_tickets;
/** A CONNECT for a first write is open. No fence orders two of one server, so they take turns. */
static bool is_taking;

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
static bool may_wait(const struct request *request)
{
	if (request->is_optional || (request->is_handshake && cn_nbd_server.is_barred)) {
		return cn_disk_now_ms() - request->progress_ms < HANDSHAKE_MS;
	}
	return cn_disk_now_ms() - request->progress_ms <
		       (cn_nbd_server.is_ready ? STALL_READY_MS : STALL_UNREADY_MS) ||
	       still_waits(request->client);
}

/** @param submission NULL: the next poll ends the wait. @return as may_wait() */
static bool await_poll(const struct request *request, const struct cn_submission *submission)
{
	(void)cn_nbd_server_sleep((struct cn_wait){.submission = submission});
	pthread_mutex_lock(&cn_nbd_server.lock);
	return may_wait(request);
}

static int refuse_superseded(void)
{
	nbdkit_error("a write is refused, since a later client has the disk; connect again to take "
		     "it back. If several connections are meant to write at once, write "
		     "exclusive=false on all nodes");
	return -EPERM;
}

static void skip_bytes(struct cn_record *range, uint64_t len)
{
	range->offset += len;
	range->len -= len;
	range->data = range->data != NULL ? (const uint8_t *)range->data + len : NULL;
}

/**
 * Finds the bytes that a write must skip. If a client hangs in the middle of a write, the rest of
 * that write would overwrite a later client's data. The two writes were concurrent, so this one may
 * be ordered first, and skips the bytes that the other has written.
 *
 * @return the length of the piece's leading run of bytes whose mark equals `is_overwritten`
 */
static uint64_t run_len(
	const struct cn_open_write *write, const struct cn_record *piece, bool is_overwritten)
{
	const bool *marks = write->is_overwritten + (piece->offset - write->offset);
	const bool *other = memchr(marks, !is_overwritten, piece->len);

	return other != NULL ? (uint64_t)(other - marks) : piece->len;
}

/**
 * A snapshot does not tell who has written what. If one has replaced records since the write began,
 * and a client has connected meanwhile, the write's rest could undo that client's bytes. On an
 * exclusive disk the log drops such a rest.
 */
static bool has_lost_order(const struct cn_open_write *write)
{
	return !cn_settings.exclusive && write->end != write->offset && write->began != 0 &&
	       write->began < cn_disk_min(cn_copy.restored_at, cn_copy.applied.state.fence);
}

static int submit(
	struct request *request, struct cn_record record, struct cn_submission *submission)
{
	const struct cn_connection *client = request->client;
	struct cn_open_write *write = &request->write;
	const bool is_write = record.kind == CN_RECORD_WRITE;
	const bool takes_disk = record.kind >= CN_RECORD_CONNECT && record.client == 0;
	const uint64_t end = record.offset + record.len;

	do {
		/* If another server's client takes the disk after this check, its fence shows. */
		if (takes_disk && cn_copy.exclusive_since > client->opened) {
			return refuse_superseded();
		}
		if (has_lost_order(write)) {
			nbdkit_error("a write fails halfway, since this node was filled again "
				     "meanwhile, and the rest could undo a later client's data");
			return -EIO;
		}
		if (write->is_overwritten != NULL) {
			record.len = end - record.offset;
			skip_bytes(&record, run_len(write, &record, true));
			if ((record.len = run_len(write, &record, false)) == 0) {
				*submission = (struct cn_submission){.verdict = CN_RECORD_ACCEPTED};
				return 0;
			}
		}
		record.client = record.kind < CN_RECORD_CONNECT ? client->id : record.client;
		record.seen = client->seen;
		if (cn_nbd_server_submit(record, submission)) {
			submission->first_index = is_write ? &write->began : NULL;
			submission->left_len = end - record.offset - record.len;
			return 0;
		}
	} while (await_poll(request, NULL));
	return -ESHUTDOWN;
}

/** Waits until a submitted record is decided, and sends again what is left, or fenced. */
static int await_verdict(
	struct request *request, struct cn_record record, struct cn_submission *submission)
{
	int rc = 0;

	while (rc == 0) {
		if (submission->number != 0) {
			rc = await_poll(request, submission) ? 0 : -ESHUTDOWN;
		} else if (submission->verdict == CN_RECORD_FENCED) {
			rc = still_waits(request->client) ? submit(request, record, submission)
							  : -ESHUTDOWN;
		} else if (submission->verdict == CN_RECORD_ACCEPTED && submission->left_len != 0) {
			skip_bytes(&record, record.len - submission->left_len);
			rc = submit(request, record, submission);
		} else {
			break;
		}
	}
	if (rc != 0) {
		cn_nbd_server_abandon(submission);
		return rc;
	}
	request->progress_ms = cn_disk_now_ms();
	if (submission->verdict == CN_RECORD_SUPERSEDED) {
		return refuse_superseded();
	}
	return submission->verdict == CN_RECORD_ACCEPTED ? 0 : -ENOSPC;
}

/** Logs a CONNECT, and sets *ret to its index if it is accepted. */
static int fence(struct request *request, struct cn_record record, uint64_t *ret)
{
	struct cn_submission submission = {0};
	int rc;

	request->client->is_fencing = true;
	rc = submit(request, record, &submission);
	rc = rc != 0 ? rc : await_verdict(request, record, &submission);
	request->client->is_fencing = false;
	*ret = rc == 0 ? submission.index : 0;
	return rc;
}

/** A client that only looks takes nothing away, so this precedes its first write. */
static int take_disk(struct request *request)
{
	struct cn_connection *client = request->client;
	const uint64_t opened = htole64(client->opened);
	const struct cn_record exclusive = {
		.kind = CN_RECORD_CONNECT_EXCLUSIVE, .len = sizeof opened, .data = &opened};
	int rc;

	is_taking = true;
	rc = fence(request,
		cn_settings.exclusive ? exclusive : (struct cn_record){.kind = CN_RECORD_CONNECT},
		&client->id);
	is_taking = false;
	client->is_stale = rc == 0 && cn_staleness_end_reads(&client->reads);
	return rc;
}

/** A writer's previous connection may have left writes behind on this node. A read-only client,
 * such as a health probe, fences nobody, and must not wait for the end of a long write. */
static bool has_earlier_writes(const struct cn_connection *client)
{
	return !client->is_read_only && !TAILQ_EMPTY(&cn_open_writes.list) &&
	       TAILQ_FIRST(&cn_open_writes.list)->ticket <= client->last_ticket;
}

/** A client sees only a slow disk, so the log has to tell the cause. It does so once for each. */
static void report_wait(const struct request *request)
{
	if (!cn_nbd_server.is_admitted && !request->client->has_reported_wait &&
		cn_disk_now_ms() - request->progress_ms >= WAIT_REPORT_MS) {
		request->client->has_reported_wait = true;
		nbdkit_error("a client waits: %s", cn_condition_text());
	}
}

static int admit(struct request *request, bool writes)
{
	const struct cn_record only_fences = {
		.kind = CN_RECORD_CONNECT, .client = CN_RECORD_NO_CLIENT};
	struct cn_connection *client = request->client;
	int rc = 0;

	while (rc == 0) {
		const bool fences = !client->is_read_only;
		const bool takes = fences && writes && client->id == 0;

		if (!cn_nbd_server.is_admitted || client->is_fencing ||
			has_earlier_writes(client) || (takes && is_taking)) {
			report_wait(request);
			rc = await_poll(request, NULL) ? 0 : -ESHUTDOWN;
		} else if (fences && client->opened == 0) {
			rc = fence(request, only_fences, &client->opened);
		} else if (takes) {
			rc = take_disk(request);
		} else if (writes && client->is_stale) {
			nbdkit_error(
				"a write is refused, since another client has overwritten what "
				"this one had read; that one is barred now, so connect again. If "
				"both are meant to write, write exclusive=false on all nodes");
			return -EPERM;
		} else {
			break;
		}
	}
	return rc;
}

/**
 * Waits until the volume has every write that has returned on any node. All reads that are open
 * share one barrier. It returns without the lock, for which they would all contend when they wake.
 */
static int await_fresh_volume(const struct request *request)
{
	const struct cn_wait wait = {.read = cn_nbd_server_barrier()};
	bool goes_on = true;

	while (goes_on) {
		if (cn_nbd_server_sleep(wait)) {
			return 0;
		}
		pthread_mutex_lock(&cn_nbd_server.lock);
		goes_on = may_wait(request);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return -ESHUTDOWN;
}

static int freeze(struct request *request)
{
	uint64_t n_setbacks;
	int rc;

	do {
		if ((rc = admit(request, false)) != 0) {
			return rc;
		}
		n_setbacks = cn_nbd_server_count_setbacks();
		rc = await_fresh_volume(request);
		pthread_mutex_lock(&cn_nbd_server.lock);
	} while (rc == 0 && cn_nbd_server_count_setbacks() != n_setbacks);
	return rc != 0 ? rc : cn_freeze_begin(&request->client->frozen, cn_copy_size());
}

/**
 * A barred node stays so until somebody repairs it. It refuses a client, which would otherwise hang
 * here and not try another node. A client of the export `readonly` is let in, since a probe can
 * read the cause only in an export's description.
 *
 * @return 0 if the client may go on
 */
static int greet(struct cn_connection *client)
{
	const bool is_exclusive = cn_settings.exclusive && !client->is_read_only;
	struct request request = {.client = client,
		.progress_ms = cn_disk_now_ms(),
		.is_handshake = true,
		.is_optional = !is_exclusive && !client->is_frozen};
	const int rc = client->is_frozen ? freeze(&request) : admit(&request, false);

	if (rc != 0 && cn_nbd_server.is_barred && (!client->is_read_only || client->is_frozen)) {
		nbdkit_error("a client is refused: %s", cn_condition_text());
		return -EIO;
	}
	return request.is_optional ? 0 : rc;
}

int cn_connection_open(struct cn_connection *client)
{
	int rc;

	pthread_mutex_lock(&cn_nbd_server.lock);
	client->last_ticket = n_tickets;
	client->seen = cn_copy.applied.index;
	cn_nbd_server.n_clients++;
	rc = cn_nbd_server.is_ending ? -ESHUTDOWN : greet(client);
	cn_nbd_server.n_clients -= rc != 0;
	client->size = cn_copy_size() > cn_settings.size ? cn_copy_size() : cn_settings.size;
	client->size = client->is_frozen ? client->frozen.size : client->size;
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return rc;
}

void cn_connection_close(struct cn_connection *client)
{
	pthread_mutex_lock(&cn_nbd_server.lock);
	cn_nbd_server.n_clients--;
	(void)cn_staleness_end_reads(&client->reads);
	if (client->is_frozen) {
		cn_freeze_end(&client->frozen);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
}

/** Takes the next record off the front of a range. An erase is a single record, so that no fence
 * can split it. */
static struct cn_record take_piece(struct cn_record *range)
{
	struct cn_record piece = *range;

	if (piece.data != NULL && piece.len > CN_NBD_DATA_MAX) {
		/* A block that is cut in two would have to be read, and may be damaged. */
		piece.len = CN_NBD_DATA_MAX - piece.offset % CN_BLOCK_LEN;
	}
	skip_bytes(range, piece.len);
	return piece;
}

static int commit(struct request *request, struct cn_record range)
{
	struct cn_record pieces[PIECES_MAX];
	struct cn_submission sent[PIECES_MAX] = {0};
	int rc = 0;

	for (size_t n_sent = 0, n_decided = 0; rc == 0 && (range.len != 0 || n_decided < n_sent);) {
		/* A sent piece cannot be recalled. So once a fence has passed this write, its
		 * pieces are sent one at a time. */
		const uint64_t began = request->write.began;
		const bool is_fenced = began != 0 && cn_copy.applied.state.fence > began;

		if (range.len != 0 && n_sent - n_decided < (is_fenced ? 1 : PIECES_MAX)) {
			const size_t i = n_sent++ % PIECES_MAX;

			pieces[i] = take_piece(&range);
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
	struct request request = {.client = client, .progress_ms = cn_disk_now_ms()};
	int rc;

	/* The nodes fill up together, and a committed write that none can store would end all. */
	if ((range.data != NULL || range.kind == CN_RECORD_ALLOCATE) &&
		!cn_reclaim_room(range.offset, range.len, false)) {
		nbdkit_error("%s: a write is refused, since the file system is nearly full; free "
			     "space, or trim the disk",
			cn_settings.dir);
		return -ENOSPC;
	}
	pthread_mutex_lock(&cn_nbd_server.lock);
	request.write = (struct cn_open_write){.ticket = ++n_tickets,
		.offset = range.offset,
		.end = range.offset + (range.data != NULL ? range.len : 0)};
	TAILQ_INSERT_TAIL(&cn_open_writes.list, &request.write, link);
	rc = admit(&request, true);
	rc = rc != 0 ? rc : commit(&request, range);
	TAILQ_REMOVE(&cn_open_writes.list, &request.write, link);
	pthread_mutex_unlock(&cn_nbd_server.lock);
	free(request.write.is_overwritten);
	return rc;
}

/**
 * Takes the lock, and waits until the volume is fresh. A frozen view needs no majority.
 *
 * @param ret_n_setbacks what is read next counts only while that number stays
 */
static int begin_reading(
	struct cn_connection *client, size_t len, uint64_t offset, uint64_t *ret_n_setbacks)
{
	struct request request = {.client = client, .progress_ms = cn_disk_now_ms()};
	bool is_tracked;
	int rc;

	*ret_n_setbacks = cn_nbd_server_count_setbacks();
	if (client->is_frozen) {
		return 0;
	}
	pthread_mutex_lock(&cn_nbd_server.lock);
	if ((rc = admit(&request, false)) != 0) {
		pthread_mutex_unlock(&cn_nbd_server.lock);
		return rc;
	}
	is_tracked = client->id == 0 && cn_settings.exclusive && !client->is_read_only;
	*ret_n_setbacks = cn_nbd_server_count_setbacks();
	rc = await_fresh_volume(&request);
	if (is_tracked) {
		pthread_mutex_lock(&cn_nbd_server.lock);
		if (client->id == 0) {
			cn_staleness_note_read(&client->reads, client->size, offset, len);
		}
		pthread_mutex_unlock(&cn_nbd_server.lock);
	}
	return rc;
}

static bool others_are_majority(void)
{
	struct coronet_replica_status status;

	pthread_mutex_lock(&cn_nbd_server.lock);
	(void)coronet_replica_status(cn_nbd_server.group, &status); /* it is a replica */
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return 2 * status.current > status.voters + 2;
}

static bool is_unreadable(uint64_t offset)
{
	uint8_t bytes[CN_BLOCK_LEN];

	return !cn_volume_read(bytes, offset / CN_BLOCK_LEN, 1, CN_FROM_MEDIUM);
}

/**
 * Has a damaged block repaired. If the other nodes are a majority, and none of them repairs, a
 * client that only reads gets an error. For one that writes, a failing medium ends the node, so
 * that the client moves. Wrong bytes only make it wait: they must not cost a voter, and a refill
 * would replace all verified blocks by the others' unverified ones.
 *
 * @param n_alone counts this read's tries in a row without a peer
 * @return 0: read it again
 */
static int await_repair(const struct cn_connection *client, const struct cn_reading *how,
	uint64_t offset, unsigned *n_alone)
{
	const enum cn_repair_outcome outcome =
		how->is_beyond_repair ? CN_REPAIR_LOST : cn_upkeep_repair(offset / CN_BLOCK_LEN);

	*n_alone = outcome == CN_REPAIR_UNANSWERED && !cn_repair_has_peers() ? *n_alone + 1 : 0;
	if (*n_alone > ALONE_NS / REPAIR_PAUSE_NS && others_are_majority()) {
		if (client->is_read_only) {
			nbdkit_error("%s: a read fails at byte %" PRIu64
				     ", since no other node has a table to repair it from; read "
				     "through another node",
				cn_settings.dir, offset);
			return -EIO;
		}
		if (is_unreadable(offset)) {
			cn_disk_exit(CN_EXIT_FAILED,
				"cannot read byte %" PRIu64
				" of the disk, and no other node has a table to "
				"repair it from; move the clients, and upgrade those nodes",
				offset);
		}
	}
	if (outcome == CN_REPAIR_LOST) {
		nbdkit_error("%s: a read fails at byte %" PRIu64 ", since %s", cn_settings.dir,
			offset,
			how->is_beyond_repair
				? "its snapshot lacks that block; take the backup again"
				: "no node has a sound copy of that block");
		return -EIO;
	}
	return nbdkit_nanosleep(0, outcome == CN_REPAIR_RETRY ? 0 : REPAIR_PAUSE_NS) == 0
		       ? 0
		       : -ESHUTDOWN;
}

int cn_connection_read(struct cn_connection *client, void *buf, uint32_t len, uint64_t offset)
{
	struct cn_reading how = {.view = client->is_frozen ? &client->frozen : NULL};
	uint64_t n_setbacks;
	unsigned n_alone = 0;
	int rc = 0;

	for (size_t done = 0, n; rc == 0 && done < len;) {
		rc = begin_reading(client, len - done, offset + done, &n_setbacks);
		n = rc == 0 ? cn_blocks_read(&how, (uint8_t *)buf + done, len - done, offset + done)
			    : 0;
		if (rc == 0 && cn_nbd_server_count_setbacks() == n_setbacks && (done += n) < len) {
			rc = await_repair(client, &how, offset + done, &n_alone);
		}
	}
	return rc;
}

/** Where the runs end: a hole, data, a hole, and so on. A run may be empty. */
struct runs {
	size_t n, cap;
	uint64_t ends[RUNS_MAX];
};

static void find_runs(struct runs *runs, const struct cn_frozen *view, uint64_t at, uint64_t end)
{
	for (runs->n = 0; runs->n < runs->cap && at < end; runs->n++) {
		at = runs->n % 2 == 0 ? cn_blocks_next_data(view, at, end)
				      : cn_blocks_next_hole(view, at, end);
		runs->ends[runs->n] = at;
	}
}

int cn_connection_map(struct cn_connection *client, uint32_t len, uint64_t offset, bool only_first,
	struct nbdkit_extents *extents)
{
	struct runs runs = {.cap = only_first ? 2 : RUNS_MAX};
	uint64_t n_setbacks;
	int rc;

	do {
		rc = begin_reading(client, len, offset, &n_setbacks);
		find_runs(&runs, client->is_frozen ? &client->frozen : NULL, offset, offset + len);
	} while (rc == 0 && cn_nbd_server_count_setbacks() != n_setbacks);
	for (size_t i = 0; i < runs.n && rc == 0; offset = runs.ends[i++]) {
		const uint32_t type = i % 2 == 0 ? NBDKIT_EXTENT_HOLE | NBDKIT_EXTENT_ZERO : 0;

		rc = nbdkit_add_extent(extents, offset, runs.ends[i] - offset, type) == 0 ? 0
											  : -errno;
	}
	return rc;
}
