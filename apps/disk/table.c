/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of the disk's blocks, and the cache of its pages; see table.h. */
#include "apps/disk/table.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/queue.h>
#include <unistd.h>

#ifndef CN_TABLE_PAGES
#define CN_TABLE_PAGES 10240u /**< in memory */
#endif
#define N_LEVELS 6u /**< the pages of level 1 have the blocks' entries */
/*
 * An entry with PAGE_BELOW has the hash of that page, and the flags of all blocks below it. Any
 * other entry above level 1 stands for all its blocks.
 */
#define PAGE_BELOW   ((unsigned)CN_BLOCK_IN_PAGE)
#define SECOND_PLACE 32u
#define BLOCK_FLAGS  UINT64_C(15)
#define ALL_FLAGS    UINT64_C(63)

struct page {
	uint64_t entries[CN_TABLE_ENTRIES];
	uint64_t block; /**< the first below it */
	unsigned level; /**< 0: it is evicted */
	/** NULL unless it is changed. The page above is changed too then, and stays in memory. */
	uint64_t *above;
	LIST_ENTRY(page) in_bucket;
	TAILQ_ENTRY(page) in_queue;
};

pthread_mutex_t cn_table_lock = PTHREAD_MUTEX_INITIALIZER;
static int table_fd;
static uint64_t root_entry;
static struct page pages[CN_TABLE_PAGES];
static size_t n_used_pages;
static _Atomic size_t n_changed_pages;
static LIST_HEAD(, page) buckets[CN_TABLE_PAGES];
/** The unchanged pages, oldest first; then the changed ones of each level. */
static TAILQ_HEAD(, page) queues[1 + N_LEVELS];

uint64_t cn_table_hash(const void *data, uint64_t block)
{
	return cn_disk_is_zero(data, CN_BLOCK_LEN)
		       ? 0
		       : (cn_disk_hash(data, CN_BLOCK_LEN, block) & ~ALL_FLAGS) | CN_BLOCK_DATA;
}

bool cn_table_is_hash(uint64_t entry)
{
	return entry == 0 || (entry & ALL_FLAGS) == CN_BLOCK_DATA;
}

/** @return how many blocks lie below a page of this level */
static uint64_t span_of(unsigned level)
{
	return UINT64_C(1) << 9 * level;
}

static size_t idx_in_page(unsigned level, uint64_t block)
{
	return (block >> 9 * (level - 1)) % CN_TABLE_ENTRIES;
}

/** A page precedes those below it, so the file's length follows the disk's. */
static uint64_t place_at(unsigned page_level, uint64_t block, uint64_t entry)
{
	uint64_t n_before = N_LEVELS - page_level;

	for (unsigned level = 1; level <= N_LEVELS; level++) {
		n_before += block / span_of(level);
	}
	return (1 + 2 * n_before + ((entry & SECOND_PLACE) != 0)) * CN_BLOCK_LEN;
}

static uint64_t place_of_page(const struct page *page, uint64_t entry)
{
	return place_at(page->level, page->block, entry);
}

static size_t bucket_of(unsigned level, uint64_t block)
{
	return ((block >> 9 * level) * N_LEVELS + level) % (CN_TABLE_PAGES - 1);
}

static struct page *cached_page(unsigned level, uint64_t block)
{
	struct page *page = LIST_FIRST(&buckets[bucket_of(level, block)]);

	while (page != NULL && (page->level != level || (page->block ^ block) >= span_of(level))) {
		page = LIST_NEXT(page, in_bucket);
	}
	return page;
}

static struct page *new_page(unsigned level, uint64_t block)
{
	struct page *page = TAILQ_FIRST(&queues[0]);

	if (n_used_pages < CN_TABLE_PAGES) {
		page = &pages[n_used_pages++];
	} else {
		TAILQ_REMOVE(&queues[0], page, in_queue);
		LIST_REMOVE(page, in_bucket);
	}
	page->level = level;
	page->block = block - block % span_of(level);
	LIST_INSERT_HEAD(&buckets[bucket_of(level, block)], page, in_bucket);
	TAILQ_INSERT_TAIL(&queues[0], page, in_queue);
	return page;
}

static void fill_page(struct page *page, uint64_t entry)
{
	for (size_t i = 0; i < CN_TABLE_ENTRIES; i++) {
		page->entries[i] = entry;
	}
}

/** @return the page below an entry; valid until the next call, unless it is marked as changed */
static struct page *page_below(uint64_t entry, unsigned level, uint64_t block)
{
	struct page *const cached = cached_page(level, block);
	struct page *page = cached != NULL ? cached : new_page(level, block);
	uint64_t stored[CN_TABLE_ENTRIES];

	if (!(entry & PAGE_BELOW)) {
		fill_page(page, entry); /* a cached one is from before its range was set */
	} else if (cached == NULL) {
		const uint64_t place = place_of_page(page, entry);

		if (pread(table_fd, stored, sizeof stored, (off_t)place) == sizeof stored &&
			(cn_disk_hash(stored, sizeof stored, place) ^ entry) <= ALL_FLAGS) {
			cn_record_copy_words(page->entries, stored, sizeof stored);
		} else {
			fill_page(page, CN_BLOCK_UNKNOWN);
		}
	}
	return page;
}

/** Descends while an entry has a page, and any of the flags. @param ret_end may be NULL */
static uint64_t look_up(uint64_t block, unsigned flags, uint64_t *ret_end)
{
	const struct page *page = NULL;
	uint64_t entry = root_entry;

	for (unsigned level = N_LEVELS; level > 0 && (entry & PAGE_BELOW) && (entry & flags);
		level--) {
		page = page_below(entry, level, block);
		entry = page->entries[idx_in_page(level, block)];
	}
	if (ret_end != NULL && page == NULL) {
		*ret_end = span_of(N_LEVELS);
	} else if (ret_end != NULL) {
		size_t idx = idx_in_page(page->level, block) + 1;

		while (idx < CN_TABLE_ENTRIES && page->entries[idx] == entry) {
			idx++;
		}
		*ret_end = page->block + idx * span_of(page->level - 1);
	}
	return entry;
}

uint64_t cn_table_get(uint64_t block)
{
	return look_up(block, PAGE_BELOW, NULL);
}

uint64_t cn_table_run_end(uint64_t block)
{
	(void)look_up(block, PAGE_BELOW, &block);
	return block;
}

uint64_t cn_table_find(uint64_t block, uint64_t end, unsigned flags)
{
	for (uint64_t next; block < end && !(look_up(block, flags, &next) & flags);) {
		block = next;
	}
	return cn_disk_min(block, end);
}

uint64_t cn_table_skip(uint64_t block, uint64_t end, unsigned flags)
{
	for (uint64_t next; block < end && (look_up(block, flags, &next) & flags);) {
		block = next;
	}
	return cn_disk_min(block, end);
}

static struct page *change_page_below(uint64_t *above, unsigned level, uint64_t block)
{
	struct page *page = page_below(*above, level, block);

	if (page->above == NULL) {
		TAILQ_REMOVE(&queues[0], page, in_queue);
		TAILQ_INSERT_TAIL(&queues[level], page, in_queue);
		page->above = above;
		n_changed_pages++;
	}
	return page;
}

void cn_table_set(uint64_t block, uint64_t end, uint64_t entry)
{
	while (block < end) {
		uint64_t *above = &root_entry;
		unsigned level = N_LEVELS;

		for (; block % span_of(level) != 0 || end - block < span_of(level); level--) {
			struct page *page = change_page_below(above, level, block);

			*above |= PAGE_BELOW | (entry & BLOCK_FLAGS);
			above = &page->entries[idx_in_page(level, block)];
		}
		*above = entry;
		block += span_of(level);
	}
}

bool cn_table_reserve(uint64_t first, uint64_t last)
{
	const uint64_t from = place_at(1, first, 0);

	return posix_fallocate(table_fd, (off_t)from,
		       (off_t)(place_at(1, last, SECOND_PLACE) + CN_BLOCK_LEN - from)) == 0;
}

unsigned cn_table_load(void)
{
	return (unsigned)(n_changed_pages * 100 / (CN_TABLE_PAGES * 3 / 4));
}

/** @return the page's new entry */
static uint64_t write_page(const struct page *page, uint64_t old_entry)
{
	uint64_t flags = PAGE_BELOW | (~old_entry & SECOND_PLACE);
	const uint64_t place = place_of_page(page, flags);
	uint64_t stored[CN_TABLE_ENTRIES];
	bool is_uniform = page->entries[0] <= BLOCK_FLAGS;

	for (size_t i = 0; i < CN_TABLE_ENTRIES; i++) {
		flags |= page->entries[i] & BLOCK_FLAGS;
		is_uniform &= page->entries[i] == page->entries[0];
	}
	if (is_uniform) {
		return page->entries[0];
	}
	if (old_entry <= ALL_FLAGS) {
		/* A new page takes its other place too, or overwrites could fill the file system.
		 */
		(void)posix_fallocate(table_fd, (off_t)place_of_page(page, 0), CN_BLOCK_LEN);
	}
	cn_record_copy_words(stored, page->entries, sizeof stored);
	cn_disk_write(table_fd, stored, sizeof stored, place, "write the table");
	return (cn_disk_hash(stored, sizeof stored, place) & ~ALL_FLAGS) | flags;
}

static void write_level(unsigned level)
{
	for (struct page *p = TAILQ_FIRST(&queues[level]); p != NULL; p = TAILQ_NEXT(p, in_queue)) {
		if (*p->above & PAGE_BELOW) { /* or else its range has been set since */
			*p->above = write_page(p, *p->above);
		}
		p->above = NULL;
	}
	TAILQ_CONCAT(&queues[0], &queues[level], in_queue);
}

uint64_t cn_table_write(void)
{
	for (unsigned level = 1; level <= N_LEVELS; level++) {
		write_level(level);
	}
	n_changed_pages = 0;
	return root_entry;
}

void cn_table_evict(void)
{
	(void)posix_fadvise(table_fd, 0, 0, POSIX_FADV_DONTNEED); /* only advice */
	pthread_mutex_lock(&cn_table_lock);
	for (struct page *page = TAILQ_FIRST(&queues[0]); page; page = TAILQ_NEXT(page, in_queue)) {
		page->level = 0;
	}
	pthread_mutex_unlock(&cn_table_lock);
}

void cn_table_copy_root(uint64_t root)
{
	root = htole64(root);
	cn_disk_write(table_fd, &root, sizeof root, 0, "write the table");
}

bool cn_table_write_head(const void *data, size_t len)
{
	return pwrite(table_fd, data, len, sizeof root_entry) == (ssize_t)len;
}

bool cn_table_read_head(void *buf, size_t len)
{
	return pread(table_fd, buf, len, sizeof root_entry) == (ssize_t)len;
}

void cn_table_sync(void)
{
	cn_disk_require(fdatasync(table_fd) == 0, "sync the table");
}

uint64_t cn_table_open(void)
{
	uint64_t root = 0;

	for (unsigned level = 0; level <= N_LEVELS; level++) {
		TAILQ_INIT(&queues[level]);
	}
	table_fd = cn_volume_open_beside("table");
	return pread(table_fd, &root, sizeof root, 0) == sizeof root ? le64toh(root) : 0;
}

void cn_table_begin(uint64_t root)
{
	root_entry = root;
	cn_disk_require(root != 0 || ftruncate(table_fd, 0) == 0, "write the table");
}
