/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes a small directory of a service, with void entries on both sides of its snapshot.
 * tests/data/replica/v2 is what version 2 of the format made of the form `image`.
 *
 * usage: service_sample DIRECTORY image|external|unfinished
 */
#include "ipc-shm/replication/consensus/core.h"
#include "ipc-shm/replication/disk_log/offline.h"
#include "ipc-shm/replication/sessions/sessions.h"

#include <inttypes.h>
#include <stdio.h>

#define SESSION 3u

static const struct cn_voters founders = {.n = 3, .ids = {1, 2, 3}};
static struct cn_offline dir;
static struct cn_sessions sessions;
static struct cn_log_point last;

static void must(struct cn_store_request request)
{
	request.committed = dir.found.state.committed;
	cn_assert(cn_offline_execute(&dir, &request));
	while (cn_store_maintain(dir.store)) {
	}
}

/** The operation 0 stands for the first entry of the epoch. */
static void append(struct cn_service_op op)
{
	struct {
		struct cn_entry entry;
		struct cn_service_op op;
		union {
			struct cn_service_attach attach;
			char text[32];
		};
	} e = {.entry = {.epoch = 1,
		       .index = last.index + 1,
		       .writer = 0xabcd,
		       .node = 1,
		       .pid = 4711},
		.op = op,
		.attach = {.client = 7, .attempt = 1, .timeout_ms = 1000, .name = "desk \"1\""}};

	e.entry.time_ns = CN_SEC(1767225600 + e.entry.index);
	e.entry.kind = op.kind != 0 ? CN_ENTRY_SERVICE : CN_ENTRY_EPOCH;
	e.entry.len = op.kind != 0 ? sizeof op : 0;
	if (op.kind == CN_OP_ATTACH) {
		e.entry.len += sizeof e.attach;
	} else if (op.kind == CN_OP_REQUEST) {
		e.entry.len +=
			(uint32_t)snprintf(e.text, sizeof e.text, "write %" PRIu64, e.entry.index);
	}
	cn_entry_seal(&e.entry, last.chain);
	last = cn_entry_point(&e.entry);
	(void)cn_sessions_apply(&sessions, &e.entry);
	must((struct cn_store_request){
		.op = CN_STORE_APPEND, .data = &e, .len = cn_entry_size(e.entry.len)});
}

static void of_session(enum cn_service_op_kind kind, uint64_t number)
{
	append((struct cn_service_op){.kind = kind,
		.cause = kind == CN_OP_END ? CORONET_SESSION_EXPIRED : 0,
		.session = SESSION,
		.attachment = SESSION,
		.number = number});
}

static void write_chunk(const void *data, size_t len)
{
	must((struct cn_store_request){.op = CN_STORE_SNAPSHOT_WRITE, .data = data, .len = len});
}

/** Its image has an unread reply and a timer, and takes two chunks. */
static void take_snapshot(bool is_external)
{
	struct cn_snapshot_info info = {last, founders, .flags = CN_SNAPSHOT_SERVICE};
	struct cn_buffer image = {0};

	sessions.applying = &(struct coronet_write){.index = 4, .session = SESSION, .request = 1};
	cn_assert(cn_sessions_reply(&sessions, SESSION, "reply", 5) == CS_OK);
	cn_assert(cn_sessions_wake_at(&sessions, last.time_ns, 42) == CS_OK);
	sessions.applying = NULL;
	cn_assert(cn_sessions_save(&sessions, &image));
	info.flags |= is_external ? CN_SNAPSHOT_EXTERNAL : 0;
	info.protocol[CN_SNAPSHOT_LAST_WRITE] = 4;
	info.protocol[CN_SNAPSHOT_IMAGE_LEN] = is_external ? 0 : image.len;
	must((struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN, .snapshot = info});
	if (!is_external) {
		write_chunk(image.data, 64);
		write_chunk(image.data + 64, image.len - 64);
		write_chunk("first", 5);
	}
	must((struct cn_store_request){.op = CN_STORE_SNAPSHOT_COMMIT});
	cn_buffer_free(&image);
}

int main(int argc, char **argv)
{
	const struct cn_store_options options = {
		.name = "sample", .random = 0x5a17, .segment_len = 4 * CN_FS_BLOCK};
	struct cn_store_state *state = &dir.found.state;
	struct cn_service_op timer;

	cn_assert(argc == 3 && cn_offline_open(argv[1], &options, &dir) == -ENODATA);
	sessions = CN_SESSIONS_EMPTY;
	*state = (struct cn_store_state){{0x11, 0x22}, 1, 2, .founders = founders};
	if (strcmp(argv[2], "unfinished") == 0) {
		*state = (struct cn_store_state){{0x11, 0x22}, 0, 0, CN_MARK_EMPTY, founders, 20};
	}
	must((struct cn_store_request){.op = CN_STORE_STATE, .state = *state});
	append((struct cn_service_op){0});
	append((struct cn_service_op){.kind = CN_OP_BEGIN});
	append((struct cn_service_op){.kind = CN_OP_ATTACH});
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_ACK, 0);
	take_snapshot(strcmp(argv[2], "external") == 0);
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_REQUEST, 2);
	cn_assert(cn_sessions_due_timers(&sessions, last.time_ns, &timer, 1) == 1);
	append(timer);
	append(timer);
	of_session(CN_OP_ATTACH, 0);
	of_session(CN_OP_END, 0);
	of_session(CN_OP_REQUEST, 3);
	must((struct cn_store_request){.op = CN_STORE_TRIM, .index = 3});
	cn_offline_close(&dir);
	cn_sessions_reset(&sessions);
	return 0;
}
