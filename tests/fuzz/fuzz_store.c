/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica's directory. The input is a list of changes to a sound one, each of 6 bytes: file,
 * kind, sector, offset (2) and value. Some kinds set the checksum right, so that the checks behind
 * it are reached. Whatever then loads must read as a chain, take an append, and load again
 * unmarked.
 */
#include "ipc-shm/replication/disk_log/format.h"
#include "rings/base/bytes.h"
#include "tests/fuzz/fuzz.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/unit/store/sample.h"

#include <stdio.h>
#include <xxhash.h>

#define FILES_MAX   16u
#define CHANGES_MAX 16u
#define SALT        0x5a17

enum kind { SET, SET_AND_SEAL, SET_HEAD_AND_SEAL, ZERO, DELETE, N_KINDS };

struct files {
	char names[FILES_MAX][CN_FILE_NAME_MAX];
	size_t n;
};

static void note_name(void *context, const char *name)
{
	struct files *files = context;

	cn_assert(files->n < FILES_MAX);
	(void)snprintf(files->names[files->n++], CN_FILE_NAME_MAX, "%s", name);
}

static void seal(uint8_t *bytes, const char *name, uint64_t offset)
{
	uint64_t number;
	const enum cn_file_kind kind = cn_format_parse_name(name, &number);
	const bool is_header = offset == 0 || kind == CN_FILE_STATE;
	const uint64_t checksum = is_header ? XXH3_64bits(bytes + 16, CN_SECTOR - 16)
					    : XXH3_64bits(bytes + 8, CN_SECTOR - 8) +
						      cn_format_file_key(SALT, number) + offset;

	memcpy(bytes + (is_header ? 8 : 0), &checksum, sizeof checksum);
}

static void change(struct cn_fs *fs, const struct files *files, struct cn_rd *input)
{
	const char *name = files->names[cn_rd_u8(input) % files->n];
	const enum kind kind = (enum kind)(cn_rd_u8(input) % N_KINDS);
	const uint64_t sector = cn_rd_u8(input);
	const size_t at = cn_rd_u16(input) % (kind == SET_HEAD_AND_SEAL ? 96 : CN_SECTOR);
	const uint8_t value = cn_rd_u8(input);
	const int file = fs->open(fs, name, CN_FS_WRITE);
	uint8_t bytes[CN_SECTOR] = {0};
	uint64_t file_len;
	uint64_t offset;
	size_t len;

	if (file < 0) {
		return;
	}
	cn_assert(fs->size(fs, file, &file_len) == 0);
	offset = sector % ((file_len + CN_SECTOR - 1) / CN_SECTOR) * CN_SECTOR;
	len = (size_t)CN_MIN(sizeof bytes, file_len - offset);
	if (kind != ZERO) {
		cn_assert(fs->read(fs, file, bytes, len, offset) == 0);
		bytes[at] = value;
	}
	if (kind == SET_AND_SEAL || kind == SET_HEAD_AND_SEAL) {
		seal(bytes, name, offset);
	}
	cn_assert(fs->write(fs, file, bytes, len, offset) == 0);
	fs->close(fs, file);
	cn_assert(kind != DELETE || fs->remove(fs, name) == 0);
}

static bool succeeds(struct cn_store *store, struct cn_store_request *request)
{
	cn_store_execute(store, request);
	cn_assert(request->result == CN_STORE_OK || request->text[0] != '\0');
	return request->result == CN_STORE_OK;
}

static void read_after_snapshot(struct cn_store *store, const struct cn_store_found *found)
{
	static uint64_t buf[CN_STORE_CHUNK_MAX / 8];
	struct cn_store_request read = {.op = CN_STORE_READ, .buf = buf, .cap = sizeof buf};
	struct cn_log_point last = found->snapshot.point;

	while (last.index < found->last.index) {
		read.index = last.index + 1;
		cn_assert(succeeds(store, &read) && read.len != 0);
		for (size_t at = 0; at < read.len;) {
			const struct cn_entry *entry = cn_entry_at(buf + at / 8, read.len - at);

			cn_assert(entry != NULL && cn_entry_follows(entry, &last));
			last = cn_entry_point(entry);
			at += cn_entry_size(entry->len);
		}
	}
}

static void use(struct cn_store *store)
{
	uint64_t entry[CN_SAMPLE_ENTRY_MAX / 8];
	struct cn_store_found found;
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &found};
	struct cn_store_request state = {.op = CN_STORE_STATE};
	struct cn_store_request append = {.op = CN_STORE_APPEND, .data = entry};
	struct cn_store_request retained = {.op = CN_STORE_READ, .buf = entry, .cap = sizeof entry};

	if (!succeeds(store, &load)) {
		return;
	}
	read_after_snapshot(store, &found);
	state.state = found.state;
	state.state.mark = CN_MARK_NONE;
	append.len = cn_sample_entry(&found.last, found.last.epoch, entry);
	cn_assert(succeeds(store, &state) && succeeds(store, &append) && succeeds(store, &load));
	cn_assert(found.state.mark == CN_MARK_NONE && found.last.chain == append.last.chain);
	retained.index = found.first;
	(void)succeeds(store, &retained); /* loading has not checked these */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cn_store_options options = {.segment_len = CN_SAMPLE_SEGMENT_LEN};
	struct cn_simfs *disk = cn_simfs_open(1);
	struct cn_fs *fs = cn_simfs_fs(disk);
	struct cn_rd input = cn_rd_init(data, size, false);
	struct files files = {0};
	char text[CN_STORE_TEXT_MAX];
	struct cn_store *store = NULL;

	cn_sample_write(fs);
	cn_assert(fs->list(fs, note_name, &files) == 0);
	for (unsigned i = 0; i < CHANGES_MAX && cn_rd_left(&input) != 0; i++) {
		change(fs, &files, &input);
	}
	if (cn_store_open(fs, &options, text, &store) == 0) {
		use(store);
	}
	cn_store_close(store);
	cn_simfs_close(disk);
	return 0;
}
