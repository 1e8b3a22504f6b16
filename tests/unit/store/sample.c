/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the directory that sample.h describes. */
#include "tests/unit/store/sample.h"

#include "rings/base/assert.h"
#include "rings/base/time.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define NEW_YEAR_2026 1767225600u /**< [s] since 1970 */

static const struct cn_voters founders = {.n = 3, .ids = {1, 2, 3}};

size_t cn_sample_entry(const struct cn_log_point *previous, uint64_t epoch, void *ret)
{
	const struct cn_voters four = {.index = 10, .n = 4, .ids = {1, 2, 3, 4}};
	struct cn_entry *entry = memset(ret, 0, CN_SAMPLE_ENTRY_MAX);

	entry->epoch = epoch;
	entry->index = previous->index + 1;
	entry->time_ns = CN_SEC(NEW_YEAR_2026 + entry->index);
	if (epoch != previous->epoch) {
		entry->kind = CN_ENTRY_EPOCH;
	} else if (entry->index == four.index) {
		entry->kind = CN_ENTRY_VOTERS;
		entry->len = sizeof four;
		memcpy(entry + 1, &four, sizeof four);
	} else {
		const int len = snprintf((char *)(entry + 1), 32, "write %" PRIu64, entry->index);

		entry->kind = CN_ENTRY_WRITE;
		entry->len = entry->index == 12 ? 5000 : (uint32_t)len;
		entry->writer = 0xabcd;
		entry->number = entry->index;
		entry->node = 1;
		entry->pid = 4711;
	}
	cn_entry_seal(entry, previous->chain);
	return cn_entry_size(entry->len);
}

/** Returns the end of the log. */
static struct cn_log_point must(struct cn_store *store, struct cn_store_request request)
{
	cn_store_execute(store, &request);
	cn_assert(request.result == CN_STORE_OK);
	while (cn_store_maintain(store)) {
	}
	return request.last;
}

static void append_until(
	struct cn_store *store, struct cn_log_point *last, uint64_t epoch, uint64_t index)
{
	uint64_t entry[CN_SAMPLE_ENTRY_MAX / 8];

	while (last->index < index) {
		const size_t len = cn_sample_entry(last, epoch, entry);

		*last = must(store, (struct cn_store_request){
					    .op = CN_STORE_APPEND, .data = entry, .len = len});
	}
}

static void write_chunk(struct cn_store *store, const char *text)
{
	must(store, (struct cn_store_request){
			    .op = CN_STORE_SNAPSHOT_WRITE, .data = text, .len = strlen(text)});
}

void cn_sample_write(struct cn_fs *fs)
{
	const struct cn_store_options options = {
		.name = "sample", .random = 0x5a17, .segment_len = CN_SAMPLE_SEGMENT_LEN};
	const struct cn_store_state state = {{0x11, 0x22}, 3, 2, .founders = founders};
	struct cn_log_point last = {0};
	struct cn_store_found found;
	char text[CN_STORE_TEXT_MAX];
	struct cn_store *store;

	cn_assert(cn_store_open(fs, &options, text, &store) == 0);
	must(store, (struct cn_store_request){.op = CN_STORE_LOAD, .found = &found});
	must(store, (struct cn_store_request){.op = CN_STORE_STATE, .state = state});
	append_until(store, &last, 1, 6);
	must(store, (struct cn_store_request){
			    .op = CN_STORE_SNAPSHOT_BEGIN, .snapshot = {last, .voters = founders}});
	write_chunk(store, "first");
	write_chunk(store, "second");
	must(store, (struct cn_store_request){.op = CN_STORE_SNAPSHOT_COMMIT});
	append_until(store, &last, 1, 8);
	append_until(store, &last, 2, 11);
	last = must(store, (struct cn_store_request){.op = CN_STORE_TRUNCATE, .index = 8});
	append_until(store, &last, 3, 14);
	must(store, (struct cn_store_request){.op = CN_STORE_TRIM, .index = 3});
	cn_store_close(store);
}
