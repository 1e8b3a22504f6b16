/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arena; see arena.h. Called at start by whoever builds the planes; never on the data path.
 */
#include "rings/arena/arena.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define CARVE_ALIGN_MAX 4096u

struct cn_arena {
	uint8_t *base;
	size_t size;
	size_t used;
	enum cn_hugepages_kind kind;
};

static void *map_memfd(size_t size);
static bool map_huge(struct cn_arena *a, size_t size);
static bool map_plain(struct cn_arena *a, size_t size);
static void unmap(struct cn_arena *a);

int cn_arena_open(size_t size, enum cn_hugepages_want want, struct cn_arena **ret)
{
	struct cn_arena *a = calloc(1, sizeof *a);

	if (a == NULL) {
		return -ENOMEM;
	}
	size = CN_MAX(size, (size_t)1);
	if ((want != CN_HUGEPAGES_NO && map_huge(a, size)) ||
		(want != CN_HUGEPAGES_YES && map_plain(a, size))) {
		*ret = a;
		return 0;
	}
	free(a);
	return want == CN_HUGEPAGES_YES ? -ENOTSUP : -ENOMEM;
}

static void unmap(struct cn_arena *a)
{
	if (a->kind == CN_HUGEPAGES_LIB) {
		cn_hugepages_unmap(a->base, a->size);
	} else {
		(void)munmap(a->base, a->size); /* our own mapping */
	}
}

void cn_arena_close(struct cn_arena *a)
{
	if (a == NULL) {
		return;
	}
	unmap(a);
	free(a);
}

void *cn_arena_carve(struct cn_arena *a, size_t size, size_t align)
{
	size_t at;

	cn_assert(CN_IS_POW2(align) && align <= CARVE_ALIGN_MAX);
	at = CN_ALIGN_UP(a->used, CN_MAX(align, (size_t)CN_CACHE_LINE));
	if (at > a->size || a->size - at < size) {
		return NULL;
	}
	a->used = at + size;
	return a->base + at;
}

enum cn_hugepages_kind cn_arena_kind(const struct cn_arena *a)
{
	return a->kind;
}

size_t cn_arena_size(const struct cn_arena *a)
{
	return a->size;
}

size_t cn_arena_used(const struct cn_arena *a)
{
	return a->used;
}

void *cn_arena_base(const struct cn_arena *a)
{
	return a->base;
}

/* Takes hold of all pages now: a control group that does not allow them would answer a later first
 * touch with SIGBUS. Kernels before 5.14 do not know the advice. */
static bool take_pages(const struct cn_arena *a)
{
	return madvise(a->base, a->size, MADV_POPULATE_WRITE) == 0 || errno == EINVAL;
}

/* Hugepages, if the host has enough of them. Asking first keeps the library from complaining. */
static bool map_huge(struct cn_arena *a, size_t size)
{
	struct cn_hugepages_info info;

	cn_hugepages_info(&info);
	if (info.size == 0 || info.n_free < size / info.size + (size % info.size != 0)) {
		return false;
	}
	a->size = CN_ALIGN_UP(size, info.size);
	a->kind = CN_HUGEPAGES_LIB;
	a->base = cn_hugepages_map(a->size);
	if (a->base == NULL) {
		a->kind = CN_HUGEPAGES_MEMFD;
		a->base = map_memfd(a->size);
	}
	if (a->base != NULL && !take_pages(a)) {
		unmap(a);
		a->base = NULL;
	}
	return a->base != NULL;
}

static bool map_plain(struct cn_arena *a, size_t size)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	void *mem;

	if (size > SIZE_MAX - page) {
		return false;
	}
	a->size = CN_ALIGN_UP(size, page);
	a->kind = CN_HUGEPAGES_PLAIN;
	mem = mmap(NULL, a->size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	a->base = mem == MAP_FAILED ? NULL : mem;
	return a->base != NULL;
}

static void *map_memfd(size_t size)
{
	int fd = memfd_create("coronet-arena", MFD_CLOEXEC | MFD_HUGETLB);
	void *mem = MAP_FAILED;

	if (fd < 0) {
		return NULL;
	}
	if (ftruncate(fd, (off_t)size) == 0) {
		mem = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	}
	(void)close(fd); /* the mapping keeps the file */
	return mem == MAP_FAILED ? NULL : mem;
}
