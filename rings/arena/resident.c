/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory that a node has taken while it opened; see resident.h. */
#include "rings/arena/resident.h"

#include "rings/base/bits.h"
#include "rings/base/prefault.h"

#include <errno.h>
#include <link.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** A daemon's older mappings of this size are a sanitizer's, and no part of its heap [bytes]. */
#define HEAP_MAX (64u << 20)
/** No library of the node has a larger segment, while an application's may be huge [bytes]. */
#define SEGMENT_MAX (8u << 20)

struct range {
	uintptr_t begin;
	uintptr_t end;
	bool is_anonymous;
};

struct ranges {
	struct range *at;
	size_t n;
	size_t cap;
	int rc; /**< the first error, after which the list is incomplete */
};

struct cn_resident {
	struct ranges skipped;
	struct ranges wanted;
};

static size_t page_size(void)
{
	return (size_t)sysconf(_SC_PAGESIZE);
}

static void append(struct ranges *l, struct range range)
{
	if (range.begin >= range.end) {
		return;
	}
	if (l->n == l->cap) {
		size_t cap = 2 * l->cap + 64;
		struct range *at = reallocarray(l->at, cap, sizeof *at);

		if (at == NULL) {
			l->rc = -ENOMEM;
			return;
		}
		l->at = at;
		l->cap = cap;
	}
	l->at[l->n++] = range;
}

/** @return how much of a new thread's stack lies below what a poll thread uses [bytes] */
static size_t unused_stack(void)
{
	pthread_attr_t attr;
	size_t size = 0;

	if (pthread_getattr_default_np(&attr) == 0) {
		(void)pthread_attr_getstacksize(&attr, &size); /* cannot fail */
		(void)pthread_attr_destroy(&attr);
	}
	return size - CN_MIN(size, (size_t)CN_PREFAULT_STACK);
}

/**
 * Whether a line of /proc/self/maps is writable memory of the kinds that a node allocates.
 *
 * @param guard_end where the last guard page has ended; a thread's stack begins there
 */
static bool parse(char *line, uintptr_t *guard_end, struct range *ret)
{
	char *rest = line;

	ret->begin = strtoull(rest, &rest, 16);
	ret->end = strtoull(rest + 1, &rest, 16);
	const char *name = strpbrk(rest, "/[");
	if (strncmp(rest, " ---p", 5) == 0 && ret->end - ret->begin <= 16 * page_size()) {
		*guard_end = ret->end;
	}
	ret->is_anonymous = strncmp(rest, " rw-p", 5) == 0;
	if (ret->is_anonymous) {
		return name == NULL || strncmp(name, "[heap]", 6) == 0;
	}
	return strncmp(rest, " rw-s", 5) == 0 && strstr(rest, " /memfd:coronet-") != NULL;
}

/** Lists such mappings of at least len_min bytes, without so many bytes of each stack. */
static void list(struct ranges *l, size_t len_min, size_t stack_cut)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	uintptr_t guard_end = 0;
	char *line = NULL;
	size_t cap = 0;

	if (maps == NULL) {
		l->rc = -errno;
		return;
	}
	while (getline(&line, &cap, maps) > 0) {
		struct range range;

		if (parse(line, &guard_end, &range) && range.end - range.begin >= len_min) {
			if (range.is_anonymous && range.begin == guard_end &&
				range.end - range.begin > stack_cut) {
				range.begin += stack_cut;
			}
			append(l, range);
		}
	}
	if (!feof(maps)) {
		l->rc = -EIO; /* a short list would make the application's memory look new */
	}
	free(line);
	(void)fclose(maps); /* only read */
}

struct cn_resident *cn_resident_begin(bool owns_process)
{
	struct cn_resident *r = calloc(1, sizeof *r);

	if (r != NULL) {
		list(&r->skipped, owns_process ? HEAP_MAX : 0, 0);
	}
	return r;
}

void cn_resident_skip(struct cn_resident *r, const void *mem, size_t len)
{
	append(&r->skipped, (struct range){.begin = (uintptr_t)mem, .end = (uintptr_t)mem + len});
}

void cn_resident_add(struct cn_resident *r, const void *mem, size_t len)
{
	append(&r->wanted, (struct range){.begin = (uintptr_t)mem, .end = (uintptr_t)mem + len});
}

static int by_begin(const void *a, const void *b)
{
	const struct range *x = a;
	const struct range *y = b;

	return (x->begin > y->begin) - (x->begin < y->begin);
}

/** The kernel joins neighbouring mappings, so only a part of one may be new. */
static void want_new(struct cn_resident *r, const struct ranges *now)
{
	const struct ranges *old = &r->skipped;
	size_t first = 0;

	if (old->n != 0) {
		qsort(old->at, old->n, sizeof old->at[0], by_begin);
	}
	for (size_t i = 0; i < now->n; i++) {
		struct range left = now->at[i];

		while (first < old->n && old->at[first].end <= left.begin) {
			first++;
		}
		for (size_t k = first; k < old->n && old->at[k].begin < left.end; k++) {
			append(&r->wanted,
				(struct range){left.begin, old->at[k].begin, left.is_anonymous});
			left.begin = CN_MAX(left.begin, old->at[k].end);
		}
		append(&r->wanted, left);
	}
}

/** @return how much of a range is not resident [bytes] */
static size_t missing(const struct range *range)
{
	size_t page = page_size();
	unsigned char has[4096];
	size_t n = 0;

	for (uintptr_t at = range->begin & ~(page - 1); at < range->end; at += sizeof has * page) {
		size_t len = CN_MIN(range->end - at, sizeof has * page);
		bool is_known = mincore((void *)at, len, has) == 0;

		for (size_t i = 0; i * page < len; i++) {
			n += !is_known || (has[i] & 1) == 0;
		}
	}
	return n * page;
}

/** @param env size_t: the segments' bytes are added to it; NULL: they are touched */
static int visit_object(struct dl_phdr_info *info, size_t size, void *env)
{
	size_t page = page_size();

	(void)size;
	for (uint32_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &info->dlpi_phdr[i];
		uintptr_t begin = info->dlpi_addr + segment->p_vaddr;
		struct range range = {.begin = begin, .end = begin + segment->p_memsz};
		bool writable = (segment->p_flags & PF_W) != 0;

		if (segment->p_type != PT_LOAD || segment->p_memsz > SEGMENT_MAX) {
			continue;
		}
		if (env != NULL) {
			*(size_t *)env += writable ? segment->p_memsz : missing(&range);
			continue;
		}
		(void)cn_prefault((void *)begin, segment->p_memsz, false);
		/* Page by page, since the loader has made the first ones read-only. */
		for (uintptr_t at = begin & ~(page - 1); writable && at < range.end; at += page) {
			(void)cn_prefault((void *)at, 1, true);
		}
	}
	return 0;
}

int cn_resident_find(struct cn_resident *r, size_t heap_max, struct cn_resident_found *ret)
{
	struct ranges now = {0};
	size_t heap = 0;

	*ret = (struct cn_resident_found){0};
	list(&now, 0, unused_stack());
	want_new(r, &now);
	free(now.at);
	if (r->skipped.rc != 0 || now.rc != 0 || r->wanted.rc != 0) {
		return CN_MIN(CN_MIN(r->skipped.rc, now.rc), r->wanted.rc);
	}
	for (size_t i = 0; i < r->wanted.n; i++) {
		*(r->wanted.at[i].is_anonymous ? &heap : &ret->bytes) += missing(&r->wanted.at[i]);
	}
	*(heap > heap_max ? &ret->doubtful : &ret->bytes) += heap;
	for (size_t i = 0; i < r->wanted.n && heap > heap_max; i++) {
		if (r->wanted.at[i].is_anonymous) {
			r->wanted.at[i].end = r->wanted.at[i].begin;
		}
	}
	(void)dl_iterate_phdr(visit_object, &ret->bytes);
	return 0;
}

void cn_resident_touch(const struct cn_resident *r)
{
	for (size_t i = 0; i < r->wanted.n; i++) {
		const struct range *range = &r->wanted.at[i];

		(void)cn_prefault((void *)range->begin, range->end - range->begin, true);
	}
	(void)dl_iterate_phdr(visit_object, NULL);
}

void cn_resident_free(struct cn_resident *r)
{
	if (r != NULL) {
		free(r->skipped.at);
		free(r->wanted.at);
		free(r);
	}
}
