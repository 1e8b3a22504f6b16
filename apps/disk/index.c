/* SPDX-License-Identifier: BSD-3-Clause */
/* The file `index`; see index.h. */
#include "apps/disk/index.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/** Little-endian. A bare index has only `checkpoint`, or only the first word of that. */
struct stored_index {
	uint8_t checkpoint[CN_CHECKPOINT_LEN];
	uint64_t index; /**< the checkpoint's again, unless a bare one has overwritten that since */
	uint64_t replay_end;
	struct cn_stored_witnesses witnesses;
};
_Static_assert(sizeof(struct stored_index) == 464, "within one sector, so that it cannot tear");

static int index_fd;
static uint64_t stored_replay_end;

struct cn_index cn_index_open(int dir_fd)
{
	struct stored_index stored = {0};
	struct cn_index found = {.form = CN_INDEX_BARE};
	ssize_t len;

	index_fd = openat(dir_fd, "index", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	cn_disk_require(index_fd >= 0, "open the index");
	cn_disk_drop_cache(index_fd, "sync the index");
	len = pread(index_fd, &stored, sizeof stored, 0);
	cn_disk_require(len >= 0, "open the index");
	found.checkpoint = cn_record_decode_checkpoint(stored.checkpoint);
	if (len == 0) {
		found.form = CN_INDEX_EMPTY;
	} else if (len == sizeof stored && le64toh(stored.index) == found.checkpoint.index) {
		found.form = CN_INDEX_VERIFIABLE;
		found.witnesses = stored.witnesses;
		found.replay_end = stored_replay_end = le64toh(stored.replay_end);
	}
	return found;
}

static void write_index(const void *data, size_t len, size_t offset)
{
	errno = ENOSPC; /* the cause of a short write */
	cn_disk_require(
		pwrite(index_fd, data, len, (off_t)offset) == (ssize_t)len, "write the index");
}

void cn_index_write(
	const struct cn_checkpoint *checkpoint, const struct cn_stored_witnesses *witnesses)
{
	struct stored_index stored = {.index = htole64(checkpoint->index), .witnesses = *witnesses};

	cn_record_encode_checkpoint(checkpoint, stored.checkpoint);
	write_index(&stored, sizeof stored, 0);
	stored_replay_end = 0;
}

void cn_index_sync(void)
{
	cn_disk_require(fdatasync(index_fd) == 0, "sync the index");
}

void cn_index_clear(void)
{
	cn_disk_require(ftruncate(index_fd, 0) == 0 && fsync(index_fd) == 0, "write the index");
}

void cn_index_set_replay_end(uint64_t index)
{
	const uint64_t word = htole64(index);

	if (index != stored_replay_end) {
		write_index(&word, sizeof word, offsetof(struct stored_index, replay_end));
		cn_index_sync();
		stored_replay_end = index;
	}
}
