/* SPDX-License-Identifier: BSD-3-Clause */
/* The file `index`; see index.h. */
#include "apps/disk/index.h"

#include <endian.h>
#include <unistd.h>

#define INDEX_MAGIC   UINT64_C(0x5454454e4f524f43) /**< "CORONETT" */
#define WITNESSED_LEN 464

/** Little-endian, and within one sector, so that it cannot tear. */
struct stored_index {
	/**
	 * The checkpoint of a volume without a table. With one, its sizes are UINT64_MAX, so that a
	 * release that would ignore the table refuses the directory.
	 */
	struct cn_checkpoint bare;
	uint64_t magic; /**< CN_INDEX_WITNESSED: the checkpoint's index again */
	/** CN_INDEX_WITNESSED: its first word is not 0 if the volume was found outdated. */
	struct cn_checkpoint checkpoint;
	uint64_t root;
	struct cn_evidence evidence;
	uint64_t hash; /**< of all before */
};

static int index_fd;

struct cn_index cn_index_open(int fd)
{
	uint8_t bytes[WITNESSED_LEN] = {0};
	const ssize_t len = pread(fd, bytes, sizeof bytes, 0);
	struct stored_index stored;

	index_fd = fd;
	cn_disk_require(len >= 0, "read the index");
	cn_record_copy_words(&stored, bytes, sizeof stored);
	if (stored.magic != INDEX_MAGIC && stored.bare.state.size != UINT64_MAX) {
		const bool is_witnessed = len == WITNESSED_LEN && stored.magic == stored.bare.index;
		struct cn_index found = {.form = is_witnessed ? CN_INDEX_WITNESSED
						 : len != 0   ? CN_INDEX_BARE
							      : CN_INDEX_EMPTY,
			.is_outdated = is_witnessed && stored.checkpoint.index != 0,
			.checkpoint = stored.bare};

		cn_record_copy_words(found.witnesses, bytes + sizeof bytes - sizeof found.witnesses,
			is_witnessed ? sizeof found.witnesses : 0);
		return found;
	}
	if (stored.hash != cn_disk_hash(bytes, offsetof(struct stored_index, hash), 0)) {
		cn_disk_exit(CN_EXIT_REFUSED,
			"`index` is damaged; remove it, and the other nodes fill the volume again");
	}
	return (struct cn_index){.form = CN_INDEX_TABLE,
		.checkpoint = stored.checkpoint,
		.root = stored.root,
		.evidence = stored.evidence};
}

void cn_index_write(const struct cn_index *index)
{
	struct stored_index stored = {{index->checkpoint.index, {.size = UINT64_MAX, UINT64_MAX}},
		INDEX_MAGIC, index->checkpoint, index->root, index->evidence, 0};

	cn_record_copy_words(&stored, &stored, sizeof stored);
	stored.hash = htole64(cn_disk_hash(&stored, offsetof(struct stored_index, hash), 0));
	cn_disk_write(index_fd, &stored, sizeof stored, 0, "write the index");
	cn_disk_require(fdatasync(index_fd) == 0, "sync the index");
}

void cn_index_clear(void)
{
	cn_disk_require(ftruncate(index_fd, 0) == 0 && fsync(index_fd) == 0, "write the index");
}
