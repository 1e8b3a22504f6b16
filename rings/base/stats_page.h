/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A page of statistics that other processes map read-only: named 64-bit values, so that a reader
 * needs to know nothing of the writer's version. One writer; a reader may see one value newer than
 * the next.
 */
#ifndef CN_STATS_PAGE_H
#define CN_STATS_PAGE_H

#include "rings/base/assert.h"

#include <stdint.h>
#include <string.h>

#define CN_STATS_PAGE_MAGIC   0x54534e43u
#define CN_STATS_PAGE_VERSION 1u
/** Bytes of a name, its final zero included. */
#define CN_STATS_NAME_MAX 55u
/** Values in a page. */
#define CN_STATS_PAGE_CAP 511u

/** One value. */
struct cn_stat {
	char name[CN_STATS_NAME_MAX]; /**< dotted, as in cmap without `stats.` */
	uint8_t gauge;                /**< 1: a current value, may fall; 0: a counter, only grows */
	uint64_t value;
};

/** The page; a whole number of memory pages. */
struct cn_stats_page {
	uint32_t magic;
	uint32_t version;
	uint32_t n;          /**< values that have names */
	uint32_t size;       /**< sizeof this struct */
	uint64_t updated_ns; /**< monotonic time of the last update */
	uint8_t zero[40];
	struct cn_stat stat[CN_STATS_PAGE_CAP];
};

_Static_assert(sizeof(struct cn_stat) == 64, "one cache line a value");
_Static_assert(sizeof(struct cn_stats_page) == 32768, "whole pages");

/** Makes an empty page in zeroed memory. */
static inline void cn_stats_page_init(struct cn_stats_page *p)
{
	p->version = CN_STATS_PAGE_VERSION;
	p->size = sizeof *p;
	p->n = 0;
	__atomic_store_n(&p->magic, CN_STATS_PAGE_MAGIC, __ATOMIC_RELEASE);
}

/** Adds a counter; returns its index. All names are added before there are readers. */
static inline uint32_t cn_stats_page_add(
	struct cn_stats_page *p, const char *prefix, const char *name)
{
	struct cn_stat *s = &p->stat[p->n];
	size_t a = strlen(prefix);
	size_t b = strlen(name);

	cn_assert(p->n < CN_STATS_PAGE_CAP && a + b < sizeof s->name);
	memcpy(s->name, prefix, a);
	memcpy(s->name + a, name, b + 1);
	return p->n++;
}

/** Marks the n values from `at` on as gauges: they may fall. Only before there are readers. */
static inline void cn_stats_page_gauges(struct cn_stats_page *p, uint32_t at, uint32_t n)
{
	cn_assert(at <= p->n && n <= p->n - at);
	for (uint32_t i = 0; i < n; i++) {
		p->stat[at + i].gauge = 1;
	}
}

/** The value with that name; NULL: there is none. */
static inline const struct cn_stat *cn_stats_page_find(
	const struct cn_stats_page *p, const char *name)
{
	for (uint32_t i = 0; i < p->n && i < CN_STATS_PAGE_CAP; i++) {
		if (strncmp(p->stat[i].name, name, sizeof p->stat[i].name) == 0) {
			return &p->stat[i];
		}
	}
	return NULL;
}

/** Sets the n values from `at` on, in the order in which they were added. */
static inline void cn_stats_page_set(
	struct cn_stats_page *p, uint32_t at, const uint64_t *v, uint32_t n)
{
	cn_assert(at <= p->n && n <= p->n - at);
	for (uint32_t i = 0; i < n; i++) {
		__atomic_store_n(&p->stat[at + i].value, v[i], __ATOMIC_RELAXED);
	}
}

/** @return the value of this name, or `missing`. Relaxed: each is a metric of its own. @role any */
static inline uint64_t cn_stats_page_value(
	const struct cn_stats_page *p, const char *name, uint64_t missing)
{
	const struct cn_stat *s = cn_stats_page_find(p, name);

	return s != NULL ? __atomic_load_n(&s->value, __ATOMIC_RELAXED) : missing;
}

#endif
