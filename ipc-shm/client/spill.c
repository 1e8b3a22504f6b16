/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Spill spaces; see spill.h. A shared table says whose each block of the file is. A block is
 * claimed by one atomic operation, so the table needs no lock that a killed process could keep. The
 * lowest free block is taken, which keeps the file as small as RLIMIT_FSIZE may want it.
 *
 * Callers hold a lock, so no call here is a cancellation point.
 */
#include "ipc-shm/client/spill.h"

#include "ipc-shm/client/fork.h"
#include "ipc-shm/client/lock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

/** The size of a block [bytes], and how many a file has. */
#define BLOCK  (UINT64_C(1) << 20)
#define BLOCKS 16384u

/** A block. All but `owner` is guarded by the owner's dispatch lock. */
struct block {
	uint64_t owner;   /**< id of a spill space; 0: free; atomic */
	uint64_t end;     /**< the offset in that space at which it ends; 0: none yet */
	uint64_t version; /**< of the heap copy that has its bytes; 0: they are in the file */
	uint64_t first;   /**< its bytes before this one were never written */
};

/** The blocks in the order of the file, in shared memory. */
struct table {
	uint64_t serial; /**< the last id or version that was given out; atomic */
	uint32_t n;      /**< blocks behind these have never been used; atomic */
	struct block blocks[BLOCKS];
};

/** A file as one process sees it. */
struct cn_spill_file {
	struct table *table;
	int fd;    /**< -1: it could not be created; atomic */
	dev_t dev; /**< with ino, what fd must refer to */
	ino_t ino;
	pid_t creator;
	unsigned users; /**< open spill spaces; guarded by CN_FORK_HOOKS */
};

/** A block on the heap. It is stale once any other process has written or freed that block. */
struct copy {
	struct cn_list node;
	const struct block *block;
	uint64_t version;
	uint8_t bytes[BLOCK];
};

/** The file for the next spill space, or NULL; guarded by CN_FORK_HOOKS. */
static struct cn_spill_file *current;

/* The file. */

static void create_descriptor(struct cn_spill_file *f)
{
	int fd = memfd_create("coronet-spill", MFD_CLOEXEC);
	struct stat st;

	/* A program that daemonizes replaces the standard descriptors right after its fork(). */
	if (fd >= 0 && fd <= STDERR_FILENO) {
		int low = fd;

		fd = fcntl(low, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
		(void)close(low); /* nothing to flush */
	}
	if (fd < 0) {
		return;
	}
	if (fstat(fd, &st) != 0) {
		(void)close(fd); /* nothing to flush */
		return;
	}
	f->dev = st.st_dev;
	f->ino = st.st_ino;
	__atomic_store_n(&f->fd, fd, __ATOMIC_RELEASE); /* pairs with descriptor() */
}

/* The file's descriptor, or -1. The program may have closed it and reused its number. */
static int descriptor(const struct cn_spill_file *f)
{
	int fd = __atomic_load_n(&f->fd, __ATOMIC_ACQUIRE); /* pairs with create_descriptor() */
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && st.st_dev == f->dev && st.st_ino == f->ino ? fd
											    : -1;
}

static struct cn_spill_file *alloc_file(void)
{
	struct cn_spill_file *f = malloc(sizeof *f);
	struct table *t = cn_fork_map(sizeof *t);

	if (f == NULL || t == NULL) {
		cn_fork_unmap(t, sizeof *t);
		free(f);
		return NULL;
	}
	*f = (struct cn_spill_file){.table = t, .fd = -1, .creator = getpid()};
	return f;
}

static void free_file(struct cn_spill_file *f)
{
	int fd = descriptor(f);

	cn_descriptor_close(&fd);
	cn_fork_unmap(f->table, sizeof *f->table);
	free(f);
}

static off_t position(const struct cn_spill_file *f, const struct block *b, uint64_t at)
{
	return (off_t)((uint64_t)(b - f->table->blocks) * BLOCK + at);
}

static bool write_file(const struct cn_spill_file *f, off_t pos, const void *data, size_t len)
{
	const struct timespec no_wait = {0};
	int fd = descriptor(f);
	struct rlimit limit;
	sigset_t xfsz;
	sigset_t mask;
	ssize_t n;

	if (fd < 0 || getrlimit(RLIMIT_FSIZE, &limit) != 0 || (rlim_t)pos + len > limit.rlim_cur) {
		return false;
	}
	/* The limit may drop before the write, which then raises SIGXFSZ in this thread. */
	(void)sigemptyset(&xfsz); /* these fail only for invalid arguments */
	(void)sigaddset(&xfsz, SIGXFSZ);
	(void)pthread_sigmask(SIG_BLOCK, &xfsz, &mask);
	n = pwrite(fd, data, len, pos);
	if (n < 0 && errno == EFBIG) {
		(void)sigtimedwait(&xfsz, NULL, &no_wait);
	}
	(void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
	return n == (ssize_t)len;
}

static bool read_file(const struct cn_spill_file *f, off_t pos, size_t len, void *ret)
{
	int fd = descriptor(f);

	return len == 0 || (fd >= 0 && pread(fd, ret, len, pos) == (ssize_t)len);
}

/* Blocks. The atomics are sequentially consistent: a block passes between connections by them. */

static uint64_t next_serial(const struct cn_spill *s)
{
	return __atomic_add_fetch(&s->file->table->serial, 1, __ATOMIC_SEQ_CST);
}

static bool owns(const struct cn_spill *s, const struct block *b)
{
	return __atomic_load_n(&b->owner, __ATOMIC_SEQ_CST) == s->id;
}

static uint64_t block_end(uint64_t offset)
{
	return offset - offset % BLOCK + BLOCK;
}

static struct block *find_block(const struct cn_spill *s, uint64_t offset)
{
	struct table *t = s->file->table;
	uint32_t n = __atomic_load_n(&t->n, __ATOMIC_SEQ_CST);

	for (uint32_t i = 0; i < n; i++) {
		if (owns(s, &t->blocks[i]) && t->blocks[i].end == block_end(offset)) {
			return &t->blocks[i];
		}
	}
	return NULL;
}

static struct block *claim_block(const struct cn_spill *s, uint64_t offset)
{
	struct table *t = s->file->table;

	for (uint32_t i = 0; i < BLOCKS; i++) {
		struct block *b = &t->blocks[i];
		uint64_t nobody = 0;
		uint32_t n = i;

		/* n is at least i here, and must cover the block before it has an owner. */
		(void)__atomic_compare_exchange_n(
			&t->n, &n, i + 1, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
		if (__atomic_compare_exchange_n(
			    &b->owner, &nobody, s->id, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) {
			b->first = offset % BLOCK;
			cn_lock_order();
			b->end = block_end(offset);
			return b;
		}
	}
	return NULL;
}

static void free_block(const struct cn_spill *s, struct block *b)
{
	int fd = descriptor(s->file);

	b->end = 0;
	cn_lock_order();
	b->version = 0;
	if (fd >= 0) {
		/* If it fails, the memory is reused, or freed with the file. */
		(void)fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			position(s->file, b, 0), BLOCK);
	}
	__atomic_store_n(&b->owner, 0, __ATOMIC_SEQ_CST);
}

/* Blocks on the heap. */

static struct copy *find_copy(const struct cn_spill *s, const struct block *b)
{
	for (struct cn_list *l = s->copies.next; l != &s->copies; l = l->next) {
		struct copy *k = CN_CONTAINER_OF(l, struct copy, node);

		if (k->version == b->version) {
			return k;
		}
	}
	return NULL;
}

/* Copies a block from the file to the heap, up to byte `at`. NULL: that failed. */
static struct copy *add_copy(struct cn_spill *s, const struct block *b, uint64_t at)
{
	struct copy *k = malloc(sizeof *k);

	if (k == NULL || !read_file(s->file, position(s->file, b, b->first), at - b->first,
				 k->bytes + b->first)) {
		free(k);
		return NULL;
	}
	k->block = b;
	k->version = 0;
	cn_fork_lock(CN_FORK_LISTS);
	cn_list_add_tail(&s->copies, &k->node);
	cn_fork_unlock(CN_FORK_LISTS);
	return k;
}

/* Frees this process's copies: all, or the stale ones. */
static void drop_copies(struct cn_spill *s, bool all)
{
	cn_fork_lock(CN_FORK_LISTS);
	CN_LIST_FOREACH_SAFE (struct copy, k, &s->copies, node) {
		if (all || !owns(s, k->block) || k->version != k->block->version) {
			cn_list_del(&k->node);
			free(k);
		}
	}
	cn_fork_unlock(CN_FORK_LISTS);
}

/* Spill spaces. */

void cn_spill_open(struct cn_spill *s)
{
	/* A child gets a file of its own, so that the blocks it never frees go when it exits. */
	if (current == NULL || current->creator != getpid()) {
		current = alloc_file();
	}
	s->in_use = true;
	s->file = current;
	cn_list_init(&s->copies);
	if (current != NULL) {
		current->users++;
		s->id = next_serial(s);
		if (current->fd < 0) {
			create_descriptor(current);
		}
	}
}

void cn_spill_close(struct cn_spill *s)
{
	int before;

	if (s->file == NULL) {
		return;
	}
	before = cn_cancel_off();
	drop_copies(s, true);
	cn_fork_lock(CN_FORK_HOOKS);
	if (--s->file->users == 0) {
		current = current == s->file ? NULL : current;
		free_file(s->file);
	}
	cn_fork_unlock(CN_FORK_HOOKS);
	s->file = NULL;
	cn_cancel_on(before);
}

/* cn_spill_write() within one block. */
static bool write_block(struct cn_spill *s, uint64_t offset, const void *data, size_t len)
{
	struct block *b = find_block(s, offset);
	uint64_t at = offset % BLOCK;
	struct copy *k;

	b = b != NULL ? b : claim_block(s, offset);
	if (b == NULL) {
		return false;
	}
	b->first = CN_MIN(b->first, at);
	if (b->version == 0 && write_file(s->file, position(s->file, b, at), data, len)) {
		return true;
	}
	k = b->version == 0 ? add_copy(s, b, at) : find_copy(s, b);
	if (k == NULL) {
		return false;
	}
	cn_fork_lock(CN_FORK_LISTS);
	memcpy(k->bytes + at, data, len);
	k->version = next_serial(s);
	b->version = k->version;
	cn_fork_unlock(CN_FORK_LISTS);
	return true;
}

bool cn_spill_write(struct cn_spill *s, uint64_t offset, const void *data, size_t len)
{
	int before = cn_cancel_off();
	bool ok = s->file != NULL;

	for (size_t done = 0, n = 0; ok && done < len; done += n) {
		n = CN_MIN(len - done, BLOCK - (offset + done) % BLOCK);
		ok = write_block(s, offset + done, (const uint8_t *)data + done, n);
	}
	cn_cancel_on(before);
	return ok;
}

/* cn_spill_read() within one block. */
static bool read_block(const struct cn_spill *s, uint64_t offset, size_t len, void *ret)
{
	const struct block *b = find_block(s, offset);
	uint64_t at = offset % BLOCK;
	const struct copy *k;

	if (b == NULL || at < b->first) {
		return false;
	}
	if (b->version == 0) {
		return read_file(s->file, position(s->file, b, at), len, ret);
	}
	k = find_copy(s, b);
	if (k != NULL) {
		memcpy(ret, k->bytes + at, len);
	}
	return k != NULL;
}

bool cn_spill_read(const struct cn_spill *s, uint64_t offset, size_t len, void *ret)
{
	int before = cn_cancel_off();
	bool ok = s->file != NULL;

	for (size_t done = 0, n = 0; ok && done < len; done += n) {
		n = CN_MIN(len - done, BLOCK - (offset + done) % BLOCK);
		ok = read_block(s, offset + done, n, (uint8_t *)ret + done);
	}
	cn_cancel_on(before);
	return ok;
}

/* Out of line, so that a process that has not forked pays for one test only. */
__attribute__((noinline)) static void free_blocks(struct cn_spill *s, uint64_t offset, uint64_t len)
{
	struct table *t = s->file->table;
	uint32_t n = __atomic_load_n(&t->n, __ATOMIC_SEQ_CST);
	int before = cn_cancel_off();

	for (uint32_t i = 0; i < n; i++) {
		struct block *b = &t->blocks[i];

		/* A block without an end is left from a process that was killed here. */
		if (owns(s, b) &&
			(b->end == 0 || (b->end >= offset + BLOCK && b->end - offset <= len))) {
			free_block(s, b);
		}
	}
	drop_copies(s, false);
	cn_cancel_on(before);
}

void cn_spill_discard(struct cn_spill *s, uint64_t offset, uint64_t len)
{
	if (s->file != NULL) {
		free_blocks(s, offset, len);
	}
}
