/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The counters that the cards keep themselves, DPDK's xstats, as other processes map them. With
 * DPDK this follows the struct cn_senders_page in the data plane's page of counters.
 *
 * A driver may rename and renumber its counters at any time, for example in a reset. So each table
 * has a seqlock, which keeps a reader from showing a value under another counter's name.
 */
#ifndef CN_XSTATS_PAGE_H
#define CN_XSTATS_PAGE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_XSTATS_MAGIC 0x31534e43u
/** Counters of a device that are kept. */
#define CN_XSTATS_MAX 512u
/** Bytes of a name, its final zero included. */
#define CN_XSTATS_NAME 64u
/** Devices of a port: its own, and then the members of its bond. */
#define CN_XSTATS_DEVICES 5u

/** The counters of one device. Names are distinct, and consist of letters, digits and "_.:-". */
struct cn_xstats_table {
	char device[CN_XSTATS_NAME]; /**< empty: there is none, or it has not answered yet */
	uint32_t n;
	uint32_t n_omitted; /**< further ones that the driver has */
	struct {
		char name[CN_XSTATS_NAME];
		uint64_t value;
	} stat[CN_XSTATS_MAX];
};

struct cn_xstats_slot {
	uint64_t sequence; /**< odd while the table is written */
	struct cn_xstats_table table;
};

struct cn_xstats_page {
	uint32_t magic;
	struct cn_xstats_slot slot[CN_DPDK_PORTS][CN_XSTATS_DEVICES];
} __attribute__((aligned(4096)));

/** Each word is released after the writer's odd sequence number, and acquired before the reader
 * loads that number again. So a reader that sees a new word also sees a new number. @role any */
static inline void cn_xstats_page_copy(
	struct cn_xstats_table *to, const struct cn_xstats_table *from)
{
	uint64_t *dst = (uint64_t *)(void *)to;
	const uint64_t *src = (const uint64_t *)(const void *)from;

	for (size_t i = 0; i < sizeof *to / sizeof *dst; i++) {
		__atomic_store_n(
			&dst[i], __atomic_load_n(&src[i], __ATOMIC_ACQUIRE), __ATOMIC_RELEASE);
	}
}

/** Replaces a table. @role owner */
static inline void cn_xstats_page_write(struct cn_xstats_slot *s, const struct cn_xstats_table *t)
{
	__atomic_store_n(&s->sequence, s->sequence + 1, __ATOMIC_RELAXED);
	cn_xstats_page_copy(&s->table, t);
	__atomic_store_n(&s->sequence, s->sequence + 1, __ATOMIC_RELEASE);
}

/** Copies a table. @return false: it is being written, and *ret is of no use. @role any */
static inline bool cn_xstats_page_read(const struct cn_xstats_slot *s, struct cn_xstats_table *ret)
{
	/* Pairs with the release in cn_xstats_page_write(). */
	uint64_t sequence = __atomic_load_n(&s->sequence, __ATOMIC_ACQUIRE);

	cn_xstats_page_copy(ret, &s->table);
	return sequence % 2 == 0 && __atomic_load_n(&s->sequence, __ATOMIC_RELAXED) == sequence;
}

#endif
