/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory that a node has taken while it opened; see resident.h. */
#include "rings/arena/resident.h"

#include "rings/base/prefault.h"

#include <errno.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** A daemon's older mappings of this size are a sanitizer's, and no part of its heap [bytes]. */
#define HEAP_MAX (64u << 20)
/** A larger new range is a reservation of some other thread, and not the node's [bytes]. */
#define RANGE_MAX (1u << 30)
/** No library of the node has a larger segment, while an application's may be huge [bytes]. */
#define SEGMENT_MAX (8u << 20)

struct range {
	uintptr_t begin;
	uintptr_t end;
};

struct cn_resident {
	struct range *ranges; /**< ascending */
	size_t n;
	size_t cap;
};

/** Whether a line of /proc/self/maps is writable memory of the kinds that a node allocates. */
static bool parse(char *line, struct range *ret)
{
	char *rest = line;

	ret->begin = strtoull(rest, &rest, 16);
	ret->end = strtoull(rest + 1, &rest, 16);
	const char *name = strpbrk(rest, "/[");
	if (strncmp(rest, " rw-p", 5) == 0) {
		return name == NULL || strncmp(name, "[heap]", 6) == 0;
	}
	return strncmp(rest, " rw-s", 5) == 0 && strstr(rest, " /memfd:coronet-") != NULL;
}

static int append(struct cn_resident *r, struct range range)
{
	if (r->n == r->cap) {
		size_t cap = 2 * r->cap + 64;
		struct range *ranges = reallocarray(r->ranges, cap, sizeof *ranges);

		if (ranges == NULL) {
			return -ENOMEM;
		}
		r->ranges = ranges;
		r->cap = cap;
	}
	r->ranges[r->n++] = range;
	return 0;
}

/** Lists such mappings of at least len_min bytes. */
static int list(struct cn_resident *r, size_t len_min)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char *line = NULL;
	size_t cap = 0;
	int rc = 0;

	if (maps == NULL) {
		return -errno;
	}
	while (rc == 0 && getline(&line, &cap, maps) > 0) {
		struct range range;

		if (parse(line, &range) && range.end - range.begin >= len_min) {
			rc = append(r, range);
		}
	}
	if (rc == 0 && !feof(maps)) {
		rc = -EIO; /* a short list would make the application's memory look new */
	}
	free(line);
	(void)fclose(maps); /* only read */
	return rc;
}

int cn_resident_begin(bool owns_process, struct cn_resident **ret)
{
	struct cn_resident *r = calloc(1, sizeof *r);
	int rc = r != NULL ? list(r, owns_process ? HEAP_MAX : 0) : -ENOMEM;

	if (rc != 0) {
		(void)cn_resident_end(r, false);
		return rc;
	}
	*ret = r;
	return 0;
}

static void touch_range(uintptr_t begin, uintptr_t end)
{
	if (begin < end && end - begin <= RANGE_MAX) {
		(void)cn_prefault((void *)begin, end - begin, true);
	}
}

/** The kernel joins neighbouring mappings, so only a part of one may be new. */
static void touch_new(const struct cn_resident *before, const struct cn_resident *after)
{
	size_t first = 0;

	for (size_t i = 0; i < after->n; i++) {
		struct range left = after->ranges[i];

		while (first < before->n && before->ranges[first].end <= left.begin) {
			first++;
		}
		for (size_t k = first; k < before->n && before->ranges[k].begin < left.end; k++) {
			touch_range(left.begin, before->ranges[k].begin);
			left.begin = before->ranges[k].end;
		}
		touch_range(left.begin, left.end);
	}
}

static int touch_object(struct dl_phdr_info *info, size_t size, void *env)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);

	(void)size;
	(void)env;
	for (uint32_t i = 0; i < info->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &info->dlpi_phdr[i];
		uintptr_t begin = info->dlpi_addr + segment->p_vaddr;
		uintptr_t end = begin + segment->p_memsz;

		if (segment->p_type != PT_LOAD || segment->p_memsz > SEGMENT_MAX) {
			continue;
		}
		(void)cn_prefault((void *)begin, end - begin, false);
		/* Page by page, since the loader has made the first ones read-only. */
		for (uintptr_t at = begin & ~(page - 1); (segment->p_flags & PF_W) != 0 && at < end;
			at += page) {
			(void)cn_prefault((void *)at, 1, true);
		}
	}
	return 0;
}

int cn_resident_end(struct cn_resident *r, bool touch)
{
	struct cn_resident after = {0};
	int rc = 0;

	if (r == NULL) {
		return 0;
	}
	if (touch) {
		rc = list(&after, 0);
		touch_new(r, &after);
		(void)dl_iterate_phdr(touch_object, NULL);
	}
	free(after.ranges);
	free(r->ranges);
	free(r);
	return rc;
}
