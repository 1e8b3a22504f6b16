/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica dump`: a directory's entries or a running group's writes, as JSON lines. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "ipc-shm/lib/coronet/replica_reader.h"
#include "ipc-shm/lib/coronet/service/position.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

static void print_data(const struct coronet_write *write)
{
	(void)printf(", \"node\": %" PRIu32 ", \"pid\": %" PRIu32, write->sender.node,
		write->sender.pid);
	cn_replica_cmd_print_data(write->data, write->len);
}

static void print_write(const struct coronet_write *write)
{
	static const char *const causes[] = {[CORONET_SESSION_CLOSED] = "closed",
		[CORONET_SESSION_EXPIRED] = "expired",
		[CORONET_SESSION_OVERFLOW] = "overflow",
		[CORONET_SESSION_REVOKED] = "revoked"};

	if (write->kind == CORONET_WRITE_PLAIN) {
		(void)printf("\"write\"");
		print_data(write);
	} else if (write->kind == CORONET_WRITE_REQUEST) {
		(void)printf("\"request\", \"session\": %" PRIu64 ", \"request\": %" PRIu64,
			write->session, write->request);
		print_data(write);
	} else if (write->kind == CORONET_WRITE_SESSION_END) {
		(void)printf("\"session_end\", \"session\": %" PRIu64 ", \"cause\": \"%s\"",
			write->session, causes[write->cause]);
	} else {
		(void)printf("\"timer\", \"tag\": %" PRIu64, write->tag);
	}
}

/** An operation that apply() never gets. */
static void print_operation(const struct cn_service_op *op)
{
	const unsigned char *name;

	if (op == NULL || op->kind == CN_OP_BEGIN) {
		(void)printf(op == NULL ? "\"malformed\"" : "\"service_begin\"");
		return;
	}
	if (op->kind == CN_OP_CLOCK) {
		(void)printf("\"clock\"");
		return;
	}
	(void)printf("\"%s\", \"session\": %" PRIu64, op->kind == CN_OP_ACK ? "ack" : "attach",
		op->session);
	if (op->kind == CN_OP_ATTACH) {
		name = (const void *)((const struct cn_service_attach *)(op + 1))->name;
		(void)printf(", \"name\": \"");
		for (size_t i = 0; i < CORONET_SESSION_NAME_MAX && name[i] != '\0'; i++) {
			const bool is_plain = name[i] > '"' && name[i] <= '~' && name[i] != '\\';

			(void)printf(is_plain ? "%c" : "\\u%04x", name[i]);
		}
		(void)putchar('"');
	}
}

/** @param version of a write, or CN_SNAPSHOT_VERSION_LOST */
static void print_entry(const struct cn_entry *entry, enum cn_entry_fate fate, uint64_t version)
{
	static const char *const is_void[] = {
		[CN_FATE_APPLIED] = "false", [CN_FATE_VOID] = "true", [CN_FATE_UNKNOWN] = "null"};
	char voters[CN_VOTERS_TEXT_MAX];
	char time[CN_TIME_TEXT_MAX];
	char position[CORONET_POSITION_MAX];
	struct coronet_write write;

	(void)printf("{\"index\": %" PRIu64 ", \"epoch\": %" PRIu64
		     ", \"time\": \"%s\", \"kind\": ",
		entry->index, entry->epoch, cn_replica_cmd_time(entry->time_ns, time));
	if (cn_service_write_of(entry, &write)) {
		print_write(&write);
		if (version == CN_SNAPSHOT_VERSION_LOST) {
			(void)printf(", \"version\": null");
		} else if (version != 0) {
			(void)printf(", \"version\": %" PRIu64, version);
		}
	} else if (entry->kind == CN_ENTRY_UPGRADE) {
		const struct cn_upgrade *upgrade = cn_entry_data(entry);

		(void)printf("\"upgrade\", \"version\": %" PRIu32 ", \"previous\": %" PRIu32,
			upgrade->version, upgrade->previous);
	} else if (entry->kind == CN_ENTRY_SERVICE) {
		print_operation(cn_service_op_of(entry));
	} else if (entry->kind == CN_ENTRY_VOTERS) {
		(void)printf("\"voters\", \"voters\": [%s]",
			cn_replica_cmd_voters(cn_entry_data(entry), voters));
	} else {
		(void)printf("\"epoch\"");
	}
	if (entry->kind == CN_ENTRY_SERVICE) {
		(void)printf(", \"void\": %s", is_void[fate]);
	}
	(void)printf(", \"position\": \"%s\"}\n", cn_position_format(entry, position));
}

/** Moves *index on to the first entry that is not older. Times never decrease along the log. */
static bool skip_older(struct cn_offline *dir, uint64_t since_ns, uint64_t *index)
{
	uint64_t end = dir->found.last.index + 1;

	while (since_ns != 0 && *index < end) {
		const uint64_t middle = *index + (end - *index) / 2;
		const struct cn_entry *entry = cn_offline_entry(dir, middle);

		if (entry == NULL) {
			return false;
		}
		if (entry->time_ns < since_ns) {
			*index = middle + 1;
		} else {
			end = middle;
		}
	}
	return true;
}

/** @return false, after a message, unless the directory's history has the entry */
static bool has_position(
	struct cn_offline *dir, const struct cn_log_point *at, const struct cn_replica_args *args)
{
	const bool is_last = at->index >= dir->found.last.index;
	const struct cn_entry *next = is_last ? NULL : cn_offline_entry(dir, at->index + 1);

	if (!is_last && next == NULL) {
		(void)cn_replica_cmd_fail("%s", dir->text);
		return false;
	}
	if (is_last ? at->index == dir->found.last.index && at->chain == dir->found.last.chain
		    : cn_entry_follows(next, at)) {
		return true;
	}
	(void)cn_replica_cmd_fail(
		"%s has another or a shorter history than position %s", args->target, args->after);
	return false;
}

/** @param after of --after, or zero */
static int dump(struct cn_replica_reader *reader, const struct cn_replica_args *args,
	const struct cn_log_point *after)
{
	struct cn_offline *dir = reader->dir;
	const uint64_t last = dir->found.last.index;
	const bool is_redirected = isatty(STDOUT_FILENO) != 1;
	uint64_t first = args->from != 0 ? args->from : dir->found.first;

	first = after->index != 0 ? after->index + 1 : first;
	if (first < dir->found.first) {
		return cn_replica_cmd_fail("%s: the log begins at index %" PRIu64
					   "; earlier entries are only in the snapshot",
			args->target, dir->found.first);
	}
	if (after->index != 0 && !has_position(dir, after, args)) {
		return CN_CMD_FAILED;
	}
	if (!skip_older(dir, args->since_ns, &first)) {
		return cn_replica_cmd_fail("%s", dir->text);
	}
	if (args->since_ns != 0 && args->from == 0 && first == dir->found.first && first > 1) {
		(void)fprintf(stderr,
			"coronet replica: the log begins at index %" PRIu64
			", so it may lack entries since that time\n",
			first);
	}
	if (first > last && (args->from != 0 || args->since_ns != 0)) {
		(void)fprintf(stderr,
			"coronet replica: no entry is that late; the log ends at index %" PRIu64
			"\n",
			last);
	}
	for (uint64_t index = first; index <= last && ferror(stdout) == 0; index++) {
		enum cn_entry_fate fate;
		const struct cn_entry *entry = cn_replica_reader_entry(reader, index, &fate);

		if (entry == NULL) {
			return cn_replica_cmd_fail("%s", dir->text);
		}
		print_entry(entry, fate,
			reader->lacks_versions ? CN_SNAPSHOT_VERSION_LOST
					       : cn_sessions_version_at(&reader->sessions, index));
		if (is_redirected) {
			cn_replica_cmd_progress("writing entries", index - first, last - first);
		}
	}
	cn_replica_cmd_progress_end();
	return dir->found.damaged
		       ? cn_replica_cmd_fail("%s; entries after index %" PRIu64 " may be missing",
				 dir->text, last)
		       : CN_CMD_OK;
}

static void print_followed(const struct coronet_client_event *event)
{
	print_entry(cn_service_entry_of(event->write), CN_FATE_APPLIED, event->write->version);
}

static int follow(const struct cn_replica_args *args)
{
	struct cn_replica_remote remote;

	if (args->since_ns != 0) {
		(void)cn_replica_cmd_fail("--follow takes --from, not --since");
		return CN_CMD_USAGE;
	}
	if (cn_replica_cmd_connect(args, &remote) != CS_OK) {
		return CN_CMD_FAILED;
	}
	/* The position has been checked, and the poll tells any other failure. */
	(void)(args->after != NULL ? coronet_follow_after(remote.client, args->after)
				   : coronet_follow(remote.client, args->from));
	return cn_replica_cmd_print_stream(&remote, print_followed);
}

int cn_replica_cmd_dump(const struct cn_replica_args *args)
{
	struct cn_offline dir;
	struct cn_replica_reader reader;
	struct cn_log_point after = {0};
	int status;

	if (args->after != NULL && (args->from != 0 || args->since_ns != 0 ||
					   !cn_position_parse(args->after, &after))) {
		(void)cn_replica_cmd_fail("--after takes a line's position, such as "
					  "1042-9f86d081884c7d65, and neither --from nor --since");
		return CN_CMD_USAGE;
	}
	cn_replica_cmd_make_output_private();
	if (args->follow) {
		return follow(args);
	}
	if (args->group != NULL) {
		(void)cn_replica_cmd_fail("--group needs --follow");
		return CN_CMD_USAGE;
	}
	if (!cn_replica_cmd_open(
		    args->target, (struct cn_store_options){.read_only = true}, &dir)) {
		return CN_CMD_FAILED;
	}
	status = cn_replica_reader_open(&dir, false, &reader) ? dump(&reader, args, &after)
							      : cn_replica_cmd_fail("%s", dir.text);
	cn_sessions_reset(&reader.sessions);
	cn_offline_close(&dir);
	return status;
}
