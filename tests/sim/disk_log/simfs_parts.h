/* SPDX-License-Identifier: BSD-3-Clause */
/* What the simulated directory shares with the damage that is done to it. */
#ifndef CN_SIMFS_PARTS_H
#define CN_SIMFS_PARTS_H

#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/rng.h"

#define SECTOR    512u
#define NAME_CAP  32u
#define FILES_MAX 16u /**< open at once */
#define NEVER     UINT64_MAX

struct inode {
	struct inode *next;
	uint8_t *cached; /**< [cap] zero from cached_len on */
	uint8_t *stored; /**< [cap] */
	bool *dirty;     /**< [cap / SECTOR] */
	size_t cap;
	size_t cached_len;
	size_t stored_len;
	uint64_t number;
	uint64_t n_writes;
	bool lost_writes;   /**< in a power failure, and it was not written since */
	bool has_link;      /**< outside the directory */
	bool is_referenced; /**< during free_unreferenced() only */
};

struct link {
	char name[NAME_CAP];
	struct inode *inode;
};

struct names {
	struct link *links;
	size_t n;
};

/** A creation has no `from`, a removal no `to`. */
struct name_change {
	char from[NAME_CAP];
	char to[NAME_CAP];
	struct inode *inode;
};

struct cn_simfs {
	struct cn_fs fs;
	struct cn_rng rng;
	struct inode *inodes;
	struct names cached;
	struct names stored;
	struct names backup;
	uint64_t n_inodes;            /**< ever made */
	struct name_change *unsynced; /**< [n_unsynced] from `stored` to `cached` */
	size_t n_unsynced;
	struct {
		struct inode *inode;
		unsigned flags;
	} files[FILES_MAX];
	uint64_t changes;
	uint64_t reuses;
	uint64_t capacity, quota;
	uint32_t compression;
	uint64_t crash_at; /**< value of `changes` */
	uint64_t syncs_left;
	_Atomic uint64_t word;
	uint64_t word_key; /**< 0: there is no word */
	bool crashed;
	bool full;
	bool refuses_overwrites;
	bool refuses_opens;
	bool spares_watermark; /**< in power failures */
	bool has_harmed_link;
	bool locked;
};

/** realloc() that zeroes what it adds. */
void *simfs_grow(void *array, size_t old_len, size_t len);
/** NULL if the name is missing. */
struct link *simfs_find(const struct names *names, const char *name);
/** Makes a change in one list of names. */
void simfs_apply(struct names *names, const struct name_change *change);
/** Makes a change in the cache; "" stands for no name. */
void simfs_change_name(struct cn_simfs *sim, const char *from, const char *to, struct inode *inode);
/** Puts each unsynced change of names on the disk with a chance. */
void simfs_store_names(struct cn_simfs *sim, uint32_t ppm);
/** Shortens a file, in the cache and on the disk. */
void simfs_cut(struct inode *inode, size_t len);
/** An empty file without a name. */
struct inode *simfs_new_inode(struct cn_simfs *sim);
/** NULL if there is no watermark file. */
struct inode *simfs_watermark_of(const struct cn_simfs *sim);

#endif
