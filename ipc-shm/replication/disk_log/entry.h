/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The entries of a durable replica's log. They have one layout in memory, in a batch and on disk:
 * a header, the data, and zeros up to a multiple of 8. docs/reference/replica-directory.md has it.
 */
#ifndef CN_ENTRY_H
#define CN_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_ENTRY_DATA_MAX 262144u /**< [bytes] */
#define CN_VOTERS_MAX     32u

enum cn_entry_kind {
	CN_ENTRY_WRITE = 1,   /**< the data is the program's */
	CN_ENTRY_EPOCH = 2,   /**< the first entry of an epoch; the store ignores its data */
	CN_ENTRY_VOTERS = 3,  /**< the data is a struct cn_voters */
	CN_ENTRY_SERVICE = 4, /**< an operation on sessions or timers; the store ignores its data */
	CN_ENTRY_UPGRADE = 5, /**< the data is a struct cn_upgrade */
};

/** An entry's header, aligned to 8; the data follows it. */
struct cn_entry {
	uint64_t chain; /**< checksum of the rest of the header, the data and the previous chain */
	uint64_t epoch;
	uint64_t index;   /**< 1 for the first entry of the history */
	uint64_t time_ns; /**< since 1970; never less than the previous entry's */
	uint64_t writer;  /**< the incarnation that sent it */
	uint64_t number;  /**< among that incarnation's writes */
	uint32_t node;    /**< the sender as a member of the group */
	uint32_t pid;
	uint32_t len;  /**< of the data [bytes] */
	uint32_t kind; /**< enum cn_entry_kind */
};
_Static_assert(sizeof(struct cn_entry) == 64, "layout on disk");

#define CN_ENTRY_SIZE_MAX (sizeof(struct cn_entry) + CN_ENTRY_DATA_MAX)

/** The end of a log: its last entry's fields. All zero before the first entry of a history. */
struct cn_log_point {
	uint64_t epoch;
	uint64_t index;
	uint64_t chain;
	uint64_t time_ns;
};

/** The replicas that vote. */
struct cn_voters {
	uint64_t index; /**< of the entry that named them; 0 for a group's founders */
	uint32_t n;
	uint32_t flags;              /**< the protocol's */
	uint32_t ids[CN_VOTERS_MAX]; /**< [n] ascending, then zeros */
};
_Static_assert(sizeof(struct cn_voters) == 144, "layout on disk");

/** A change of the version of a service's logic. Both are equal if only identities begin. */
struct cn_upgrade {
	uint32_t version, previous;
	uint64_t begins; /**< not zero: sessions begin with this entry */
};
_Static_assert(sizeof(struct cn_upgrade) == 16, "layout on disk");

/** Room that an entry with len bytes of data takes [bytes]. */
static inline size_t cn_entry_size(uint32_t len)
{
	return sizeof(struct cn_entry) + (((size_t)len + 7) & ~(size_t)7);
}

static inline const void *cn_entry_data(const struct cn_entry *entry)
{
	return entry + 1;
}

static inline struct cn_log_point cn_entry_point(const struct cn_entry *entry)
{
	return (struct cn_log_point){entry->epoch, entry->index, entry->chain, entry->time_ns};
}

/** The part of cn_entry_follows() that reads no data. */
static inline bool cn_entry_is_next(
	const struct cn_entry *entry, const struct cn_log_point *previous)
{
	return entry->index == previous->index + 1 && entry->epoch >= previous->epoch;
}

/**
 * Sets entry->chain and zeroes the padding, once the other fields and the data are in place.
 *
 * @param previous the chain of the entry before
 * @role any
 */
void cn_entry_seal(struct cn_entry *entry, uint64_t previous);

/**
 * The entry at the start of untrusted bytes, if it is whole and its kind and length are valid.
 *
 * @param data aligned to 8
 * @return NULL otherwise
 * @role any
 */
const struct cn_entry *cn_entry_at(const void *data, size_t len);

/**
 * Checks an entry's index, epoch and checksum.
 *
 * @param entry from cn_entry_at()
 * @return true if it continues a log that ends at `previous`
 * @role any
 */
bool cn_entry_follows(const struct cn_entry *entry, const struct cn_log_point *previous);

#endif
