/* SPDX-License-Identifier: BSD-3-Clause */
/* Opening and closing a store, and the way from a request to its completion. */
#include "ipc-shm/replication/disk_log/store.h"

#include "ipc-shm/replication/disk_log/log.h"
#include "ipc-shm/replication/disk_log/snapshot.h"
#include "ipc-shm/replication/disk_log/store_parts.h"
#include "ipc-shm/replication/disk_log/watermark.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUICK_APPEND_MAX (64u << 10) /**< [bytes] */

static int start(struct cn_store *store)
{
	const char *name = store->options.name != NULL ? store->options.name : "";
	int rc;

	if (strlen(name) > CN_STORE_NAME_MAX) {
		(void)cn_store_say(store, CN_IO_REFUSED, NULL, "the group's name is too long");
		return -EINVAL;
	}
	memcpy(store->name, name, strlen(name));
	store->options.name = NULL; /* the caller's string may not last */
	store->output = aligned_alloc(CN_FS_BLOCK, CN_BATCH_SPAN_MAX);
	store->reader.window = aligned_alloc(CN_FS_BLOCK, CN_BATCH_SPAN_MAX);
	store->reader.batch.entries = malloc(CN_BATCH_SPAN_MAX);
	if (!store->output || !store->reader.window || !store->reader.batch.entries) {
		(void)cn_store_say(store, CN_IO_UNAVAILABLE, NULL, "out of memory");
		return -ENOMEM;
	}
	rc = store->fs->lock(store->fs, store->options.read_only);
	if (rc < 0) {
		(void)cn_store_say(store, CN_IO_UNAVAILABLE, NULL, "cannot lock: %s",
			rc == -EWOULDBLOCK ? "another process uses it; stop that one first"
					   : strerrordesc_np(-rc));
		return rc;
	}
	store->locked = true;
	return cn_store_read_state(store);
}

int cn_store_open(struct cn_fs *fs, const struct cn_store_options *options,
	char text[CN_STORE_TEXT_MAX], struct cn_store **ret)
{
	struct cn_store *store = calloc(1, sizeof *store);
	int rc;

	cn_assert(options->segment_len % CN_FS_BLOCK == 0 && options->segment_len != CN_FS_BLOCK);
	if (store == NULL) {
		(void)snprintf(text, CN_STORE_TEXT_MAX, "%s: out of memory", fs->path);
		return -ENOMEM;
	}
	store->fs = fs;
	store->options = *options;
	if (options->segment_len == 0) {
		store->options.segment_len = CN_STORE_SEGMENT_LEN;
	}
	store->state_file = -1;
	store->watermark.file = -1;
	store->tail.file = -1;
	store->reader.segment.file = -1;
	store->snapshot_file.file = -1;
	store->next_snapshot_file.file = -1;
	store->maintenance.spare_file = -1;
	atomic_init(&store->maintenance.skips_zeros, cn_store_syncs_nothing(store));
	rc = start(store);
	if (rc < 0) {
		memcpy(text, store->text, CN_STORE_TEXT_MAX);
		cn_store_close(store);
		return rc;
	}
	*ret = store;
	return 0;
}

void cn_store_close(struct cn_store *store)
{
	if (store == NULL) {
		return;
	}
	cn_store_reset(store);
	if (store->maintenance.spare_file >= 0) {
		store->fs->close(store->fs, store->maintenance.spare_file);
	}
	if (store->locked) {
		store->fs->unlock(store->fs);
	}
	free(store->segments);
	cn_ahead_fini(&store->ahead);
	free(store->output);
	free(store->reader.window);
	free(store->reader.batch.entries);
	free(store);
}

const char *cn_store_name(const struct cn_store *store)
{
	return store->name;
}

static enum cn_io store_state(struct cn_store *store, const struct cn_store_state *state)
{
	struct cn_file_header *header = &store->state;
	enum cn_io io = CN_IO_OK;

	cn_assert(state->mark <= CN_MARK_REBOOT && state->founders.n <= CN_VOTERS_MAX);
	if (state->mark == CN_MARK_NONE && store->damaged) {
		/* Or else the next loading would meet the same damage, and mark again. */
		io = cn_log_start_segment(store, store->last, 0);
	}
	if (io != CN_IO_OK) {
		return io;
	}
	memcpy(header->group, state->group, sizeof header->group);
	header->promise = state->promise;
	header->replica = state->replica;
	header->mark = state->mark;
	header->state.founders = state->founders;
	header->state.committed = state->committed;
	header->state.differs = state->differs;
	memcpy(header->state.past, state->past, sizeof state->past);
	cn_watermark_set_unsynced(store, store->options.no_sync);
	io = cn_store_write_state(store);
	if (io == CN_IO_OK) {
		cn_store_want_spare(store);
	}
	return io;
}

static bool is_allowed(const struct cn_store *store, enum cn_store_op op)
{
	if (op == CN_STORE_LOAD || op == CN_STORE_READ || op == CN_STORE_SNAPSHOT_READ) {
		return true;
	}
	return !store->options.read_only &&
	       (store->has_state || op == CN_STORE_STATE || op == CN_STORE_SNAPSHOT_ABORT ||
		       op == CN_STORE_CHECK);
}

static enum cn_io dispatch(struct cn_store *store, struct cn_store_request *request)
{
	switch (request->op) {
	case CN_STORE_LOAD:
		return cn_store_load(store, request->found);
	case CN_STORE_STATE:
		return store_state(store, &request->state);
	case CN_STORE_APPEND:
		request->padding = CN_BATCH_SPAN(request->len) - request->len;
		return cn_log_append(store, request);
	case CN_STORE_TRUNCATE:
		return cn_log_truncate(store, request->index);
	case CN_STORE_READ:
		return cn_log_read(store, request);
	case CN_STORE_SNAPSHOT_BEGIN:
		if (store->fs->free_space(store->fs) < request->keep) {
			cn_reuse_drop(store);
		}
		return cn_snapshot_begin(store, request);
	case CN_STORE_SNAPSHOT_WRITE:
		return cn_snapshot_write(store, request->data, request->len);
	case CN_STORE_SNAPSHOT_COMMIT:
		request->len = (size_t)store->next_snapshot_len + sizeof(struct cn_chunk_header);
		return cn_snapshot_commit(store);
	case CN_STORE_SNAPSHOT_ABORT:
		cn_snapshot_abort(store);
		return CN_IO_OK;
	case CN_STORE_SNAPSHOT_READ:
		return cn_snapshot_read(store, request);
	case CN_STORE_TRIM:
		return cn_log_trim(store, request->index, request->keep);
	case CN_STORE_CHECK:
		return cn_store_check(store);
	}
	cn_never("a request without a valid operation");
}

/** Does a request, and raises the watermark to what it has stored. */
static enum cn_io perform(struct cn_store *store, struct cn_store_request *request)
{
	enum cn_io io = dispatch(store, request);

	if (io != CN_IO_OK || store->options.read_only || !store->has_state) {
		return io;
	}
	if (request->op == CN_STORE_APPEND || request->op == CN_STORE_CHECK) {
		store->state.state.committed = request->committed;
	}
	cn_watermark_raise(store);
	if (request->op != CN_STORE_APPEND) {
		return cn_watermark_write(
			store, request->op == CN_STORE_STATE || request->op == CN_STORE_LOAD);
	}
	if (!cn_log_has_kind(request->data, request->len, CN_ENTRY_VOTERS)) {
		return store->options.no_sync && store->watermark.word != NULL
			       ? CN_IO_OK
			       : cn_watermark_write(store, false);
	}
	/* A log that fell back to an earlier set of voters could elect with too few. */
	if (store->options.no_sync) {
		io = cn_log_sync(store);
	}
	return io != CN_IO_OK ? io : cn_watermark_write(store, true);
}

/**
 * Stops the store, and tries to put a mark on the disk. The sync that has failed is not repeated:
 * the kernel may have dropped the pages, and would report success.
 *
 * @source Rebello et al., Can Applications Recover from fsync Failures? (ATC 2020)
 */
static enum cn_store_result fail(struct cn_store *store, enum cn_store_mark mark)
{
	const int error = store->error;
	char cause[CN_STORE_TEXT_MAX];

	store->loaded = false;
	if (mark == CN_MARK_NONE || store->options.read_only) {
		return CN_STORE_FAILED;
	}
	store->owed = mark;
	if (store->has_state && store->state.mark == CN_MARK_NONE) {
		memcpy(cause, store->text, sizeof cause);
		store->state.mark = mark;
		(void)cn_store_write_state(store); /* or else the next loading does */
		memcpy(store->text, cause, sizeof cause);
		store->error = error;
	}
	return CN_STORE_FAILED;
}

static enum cn_store_result result_of(struct cn_store *store, enum cn_io io)
{
	switch (io) {
	case CN_IO_OK:
		return CN_STORE_OK;
	case CN_IO_FULL:
		return CN_STORE_FULL;
	case CN_IO_GONE:
		return CN_STORE_GONE;
	case CN_IO_REFUSED:
		return CN_STORE_REFUSED;
	case CN_IO_DAMAGE:
		return fail(store, CN_MARK_DAMAGE);
	case CN_IO_ERROR:
		return fail(store, CN_MARK_IO_ERROR);
	case CN_IO_UNAVAILABLE:
		break;
	}
	return fail(store, CN_MARK_NONE);
}

static bool lacks_space(const struct cn_store *store)
{
	return (store->error == ENOSPC || store->error == EDQUOT) && !store->options.read_only;
}

void cn_store_execute(struct cn_store *store, struct cn_store_request *request)
{
	if (!store->loaded && request->op != CN_STORE_LOAD) {
		request->result = CN_STORE_FAILED; /* with the text of the first failure */
	} else {
		store->text[0] = '\0';
		store->error = 0;
		request->result = result_of(
			store, is_allowed(store, request->op)
				       ? perform(store, request)
				       : cn_store_say(store, CN_IO_REFUSED, NULL,
						 "it is open for reading, or has no identity yet"));
		if (request->result != CN_STORE_OK && lacks_space(store)) {
			cn_reuse_make_room(store);
		}
	}
	if (request->op == CN_STORE_LOAD) {
		store->loaded = request->result == CN_STORE_OK;
		request->result = store->loaded ? CN_STORE_OK : CN_STORE_FAILED;
	}
	if (request->op != CN_STORE_READ) {
		request->last = store->last;
	}
	request->error = request->result == CN_STORE_OK ? 0 : store->error;
	if (request->op == CN_STORE_LOAD || request->op == CN_STORE_CHECK) {
		request->capacity = cn_store_capacity(store);
	}
	request->first = cn_log_first(store);
	request->disk_len = store->segments_len + store->snapshot_len;
	memcpy(request->text, store->text, strlen(store->text) + 1);
}

bool cn_store_is_quick(const struct cn_store *store, const struct cn_store_request *request)
{
	return cn_store_syncs_nothing(store) && request->op == CN_STORE_APPEND &&
	       request->len <= QUICK_APPEND_MAX && cn_log_has_room(store, request->len) &&
	       !cn_log_has_kind(request->data, request->len, CN_ENTRY_VOTERS);
}

void cn_store_finish(struct cn_store *store)
{
	if (store->loaded && store->has_state && !store->options.read_only) {
		enum cn_io io = store->options.no_sync ? cn_log_sync(store) : CN_IO_OK;

		if (io == CN_IO_OK && store->options.no_sync) {
			cn_watermark_set_unsynced(store, false);
			io = cn_store_write_state(store);
		}
		if (io == CN_IO_OK) {
			cn_watermark_raise(store);
			io = cn_watermark_write(store, true);
		}
		(void)result_of(store, io); /* a failed sync marks */
	}
	store->loaded = false;
}
