/* SPDX-License-Identifier: BSD-3-Clause */
/* Damage to the files of the simulated directory. */
#include "ipc-shm/replication/disk_log/format.h"
#include "tests/sim/disk_log/simfs_parts.h"

#include <string.h>

/** A random file that is not empty. */
static const struct link *choose_file(struct cn_simfs *sim, const char *prefix)
{
	const struct link *chosen = NULL;
	uint64_t n = 0;

	for (size_t i = 0; i < sim->cached.n; i++) {
		const struct link *link = &sim->cached.links[i];

		if (strncmp(link->name, prefix, strlen(prefix)) == 0 &&
			(prefix[0] != '\0' || strcmp(link->name, CN_WATERMARK_FILE) != 0) &&
			link->inode->cached_len != 0 && cn_rng_below(&sim->rng, ++n) == 0) {
			chosen = link;
		}
	}
	return chosen;
}

bool cn_simfs_flip_bit(struct cn_simfs *sim, const char *prefix)
{
	const struct link *link = choose_file(sim, prefix);

	if (link != NULL) {
		const uint64_t bit = cn_rng_below(&sim->rng, link->inode->cached_len * 8);

		link->inode->cached[bit / 8] ^= (uint8_t)(1u << bit % 8);
		link->inode->stored[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	return link != NULL;
}

bool cn_simfs_truncate_file(struct cn_simfs *sim, const char *prefix)
{
	const struct link *link = choose_file(sim, prefix);

	if (link != NULL) {
		simfs_cut(link->inode, cn_rng_below(&sim->rng, link->inode->cached_len));
	}
	return link != NULL;
}

bool cn_simfs_delete_file(struct cn_simfs *sim, const char *prefix)
{
	const struct link *link = choose_file(sim, prefix);

	if (link != NULL) {
		simfs_change_name(sim, link->name, "", link->inode);
		simfs_store_names(sim, CN_PPM);
	}
	return link != NULL;
}

void cn_simfs_delete_all(struct cn_simfs *sim)
{
	sim->cached.n = 0;
	sim->stored.n = 0;
	simfs_store_names(sim, 0);
}

static struct inode *copy_of(struct cn_simfs *sim, const struct inode *original)
{
	struct inode *copy = simfs_new_inode(sim);

	copy->cap = CN_MAX(original->cap, SECTOR);
	copy->cached = simfs_grow(NULL, 0, copy->cap);
	copy->stored = simfs_grow(NULL, 0, copy->cap);
	copy->dirty = simfs_grow(NULL, 0, copy->cap / SECTOR);
	copy->cached_len = copy->stored_len = original->cached_len;
	if (original->cached_len != 0) {
		memcpy(copy->cached, original->cached, original->cached_len);
		memcpy(copy->stored, original->cached, original->cached_len);
	}
	return copy;
}

void cn_simfs_back_up(struct cn_simfs *sim)
{
	sim->backup.n = 0;
	for (size_t i = 0; i < sim->cached.n; i++) {
		struct name_change change = {.inode = copy_of(sim, sim->cached.links[i].inode)};

		memcpy(change.to, sim->cached.links[i].name, NAME_CAP);
		simfs_apply(&sim->backup, &change);
	}
}

/** As choose_file(), for damage that only the watermark shows. */
static const struct link *choose_file_below_watermark(struct cn_simfs *sim, const char *prefix)
{
	const struct inode *watermark = simfs_watermark_of(sim);

	if (watermark != NULL && watermark->lost_writes) {
		return NULL;
	}
	sim->spares_watermark = true;
	return choose_file(sim, prefix);
}

bool cn_simfs_zero_range(struct cn_simfs *sim, const char *prefix)
{
	const struct link *link = choose_file_below_watermark(sim, prefix);

	if (link != NULL) {
		const size_t n = (link->inode->cached_len + SECTOR - 1) / SECTOR;
		const size_t first = cn_rng_below(&sim->rng, n);
		const size_t wanted = cn_rng_scale(&sim->rng, 8 * n);
		const size_t len = CN_MIN(wanted, n - first) * SECTOR;

		memset(link->inode->cached + first * SECTOR, 0, len);
		memset(link->inode->stored + first * SECTOR, 0, len);
	}
	return link != NULL;
}

bool cn_simfs_restore_file(struct cn_simfs *sim, const char *prefix)
{
	const struct link *link = choose_file_below_watermark(sim, prefix);
	const struct link *old = link != NULL ? simfs_find(&sim->backup, link->name) : NULL;

	if (old != NULL) {
		simfs_change_name(sim, "", old->name, copy_of(sim, old->inode));
		simfs_store_names(sim, CN_PPM);
	}
	return old != NULL;
}
