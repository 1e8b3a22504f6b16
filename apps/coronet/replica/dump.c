/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica dump`: the entries of a stopped replica's log, as one JSON object a line. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <unistd.h>

static void print_entry(const struct cn_entry *entry)
{
	static unsigned char base64[(CN_ENTRY_DATA_MAX + 2) / 3 * 4 + 1];
	char voters[CN_VOTERS_TEXT_MAX];
	char time[CN_TIME_TEXT_MAX];

	(void)printf("{\"index\": %" PRIu64 ", \"epoch\": %" PRIu64 ", \"time\": \"%s\", ",
		entry->index, entry->epoch, cn_replica_cmd_time(entry->time_ns, time));
	if (entry->kind == CN_ENTRY_WRITE) {
		(void)EVP_EncodeBlock(base64, cn_entry_data(entry), (int)entry->len);
		(void)printf("\"kind\": \"write\", \"node\": %" PRIu32 ", \"pid\": %" PRIu32
			     ", \"length\": %" PRIu32 ", \"data\": \"%s\"}\n",
			entry->node, entry->pid, entry->len, (const char *)base64);
	} else if (entry->kind == CN_ENTRY_VOTERS) {
		(void)printf("\"kind\": \"voters\", \"voters\": [%s]}\n",
			cn_replica_cmd_voters(cn_entry_data(entry), voters));
	} else {
		(void)puts("\"kind\": \"epoch\"}");
	}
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

static int dump(struct cn_offline *dir, const struct cn_replica_args *args)
{
	const uint64_t last = dir->found.last.index;
	const bool is_redirected = isatty(STDOUT_FILENO) != 1;
	uint64_t first = args->from != 0 ? args->from : dir->found.first;

	if (first < dir->found.first) {
		return cn_replica_cmd_fail("%s: the log begins at index %" PRIu64
					   "; earlier entries are only in the snapshot",
			args->target, dir->found.first);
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
	for (uint64_t index = first; index <= last && ferror(stdout) == 0; index++) {
		const struct cn_entry *entry = cn_offline_entry(dir, index);

		if (entry == NULL) {
			return cn_replica_cmd_fail("%s", dir->text);
		}
		print_entry(entry);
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

int cn_replica_cmd_dump(const struct cn_replica_args *args)
{
	struct cn_offline dir;
	int status;

	if (!cn_replica_cmd_open(
		    args->target, (struct cn_store_options){.read_only = true}, &dir)) {
		return CN_CMD_FAILED;
	}
	status = dump(&dir, args);
	cn_offline_close(&dir);
	return status;
}
