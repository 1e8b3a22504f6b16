/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes a small directory of a service, with void entries on both sides of its snapshot.
 * tests/data/replica/v2 is what version 2 of the format made of the form `image`.
 * tests/data/replica/v3-upgraded is the form `upgraded`, which has three versions and an identity.
 * `early` and `late` have an own state, and one upgrade before the log or behind the snapshot.
 *
 * usage: service_sample DIRECTORY image|external|unfinished|upgraded|early|late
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

static void append_entry(enum cn_entry_kind kind, const void *data, size_t len)
{
	struct {
		struct cn_entry entry;
		uint8_t data[256];
	} e = {.entry = {.epoch = 1,
		       .index = last.index + 1,
		       .time_ns = CN_SEC(1767225600 + last.index + 1),
		       .writer = 0xabcd,
		       .node = 1,
		       .pid = 4711,
		       .len = (uint32_t)len,
		       .kind = kind}};

	memcpy(e.data, data, len);
	cn_entry_seal(&e.entry, last.chain);
	last = cn_entry_point(&e.entry);
	(void)cn_sessions_apply(&sessions, &e.entry);
	must((struct cn_store_request){
		.op = CN_STORE_APPEND, .data = &e, .len = cn_entry_size(e.entry.len)});
}

/** @return the length of the next write's data */
static size_t next_text(char text[32])
{
	return (size_t)snprintf(text, 32, "write %" PRIu64, last.index + 1);
}

static void append(struct cn_service_op op)
{
	struct {
		struct cn_service_op op;
		union {
			struct cn_service_claim claim;
			char text[32];
		};
	} e = {.op = op,
		.claim = {{.client = 7, .attempt = 1, .timeout_ms = 1000, .name = "desk \"1\""},
			{"gateway"}}};
	size_t len = op.kind == CN_OP_REQUEST ? next_text(e.text) : 0;

	if (op.kind == CN_OP_ATTACH) {
		len = cn_sessions_upgraded(&sessions) ? sizeof e.claim : sizeof e.claim.attach;
	}
	append_entry(CN_ENTRY_SERVICE, &e, sizeof op + len);
}

static void append_write(void)
{
	char text[32];

	append_entry(CN_ENTRY_WRITE, text, next_text(text));
}

static void append_upgrade(void)
{
	const struct cn_upgrade upgrade = {
		sessions.version + 1, sessions.version, !cn_sessions_begun(&sessions)};

	append_entry(CN_ENTRY_UPGRADE, &upgrade, sizeof upgrade);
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
	info.flags |= cn_sessions_upgraded(&sessions) ? CN_SNAPSHOT_UPGRADED : 0;
	info.protocol[CN_SNAPSHOT_VERSION] = sessions.version;
	info.protocol[CN_SNAPSHOT_LAST_WRITE] = sessions.state.index;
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

static void with_void_entries(bool is_external)
{
	struct cn_service_op timer;

	append((struct cn_service_op){.kind = CN_OP_BEGIN});
	append((struct cn_service_op){.kind = CN_OP_ATTACH});
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_ACK, 0);
	take_snapshot(is_external);
	of_session(CN_OP_REQUEST, 1);
	of_session(CN_OP_REQUEST, 2);
	cn_assert(cn_sessions_due_timers(&sessions, last.time_ns, &timer, 1) == 1);
	append(timer);
	append(timer);
	of_session(CN_OP_ATTACH, 0);
	of_session(CN_OP_END, 0);
	of_session(CN_OP_REQUEST, 3);
}

static void with_versions(void)
{
	append_upgrade();
	append((struct cn_service_op){.kind = CN_OP_ATTACH});
	of_session(CN_OP_REQUEST, 1);
	append_write();
	append_upgrade();
	take_snapshot(false);
	of_session(CN_OP_REQUEST, 2);
	append_upgrade();
	append_write();
	append((struct cn_service_op){
		.kind = CN_OP_END, .cause = CORONET_SESSION_REVOKED, .session = SESSION});
}

static void with_one_upgrade(bool is_early)
{
	if (is_early) {
		append_upgrade();
	} else {
		append((struct cn_service_op){.kind = CN_OP_BEGIN});
	}
	append((struct cn_service_op){.kind = CN_OP_ATTACH});
	of_session(CN_OP_REQUEST, 1);
	append_write();
	take_snapshot(true);
	if (!is_early) {
		append_upgrade();
	}
	append_write();
}

int main(int argc, char **argv)
{
	const struct cn_store_options options = {
		.name = "sample", .random = 0x5a17, .segment_len = 4 * CN_FS_BLOCK};
	struct cn_store_state *state = &dir.found.state;

	cn_assert(argc == 3 && cn_offline_open(argv[1], &options, &dir) == -ENODATA);
	sessions = CN_SESSIONS_EMPTY;
	*state = (struct cn_store_state){{0x11, 0x22}, 1, 2, .founders = founders};
	if (strcmp(argv[2], "unfinished") == 0) {
		*state = (struct cn_store_state){
			{0x11, 0x22}, 0, 0, CN_MARK_EMPTY, founders, 20, 0, {0}};
	}
	must((struct cn_store_request){.op = CN_STORE_STATE, .state = *state});
	append_entry(CN_ENTRY_EPOCH, "", 0);
	if (strcmp(argv[2], "upgraded") == 0) {
		with_versions();
	} else if (strcmp(argv[2], "early") == 0 || strcmp(argv[2], "late") == 0) {
		with_one_upgrade(strcmp(argv[2], "early") == 0);
	} else {
		with_void_entries(strcmp(argv[2], "external") == 0);
	}
	must((struct cn_store_request){.op = CN_STORE_TRIM, .index = 3});
	cn_offline_close(&dir);
	cn_sessions_reset(&sessions);
	return 0;
}
