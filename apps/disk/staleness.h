/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What was overwritten after a client had read it, or where a client's write is still open. The
 * owner is whoever holds the server's lock.
 */
#ifndef CN_DISK_STALENESS_H
#define CN_DISK_STALENESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

/** What a client has read before its first write, with a bit for each block. All zero at first. */
struct cn_read_set {
	uint64_t n_blocks;
	uint8_t *is_read;    /**< owned; NULL before the first read */
	uint8_t *is_changed; /**< since its last read; owned */
	uint64_t n_changed;
	LIST_ENTRY(cn_read_set) link;
};

/** A client's write on this node, from its arrival to its last verdict. */
struct cn_open_write {
	uint64_t ticket;      /**< sequence number among this node's writes */
	uint64_t offset, end; /**< byte range of the write's data */
	uint64_t began;       /**< log index of the write's first record; 0: none yet */
	/** For each byte, whether a client that began later has written it; or NULL. This struct
	 * owns the array. */
	bool *is_overwritten;
	TAILQ_ENTRY(cn_open_write) link;
};

extern struct cn_open_writes {
	TAILQ_HEAD(, cn_open_write) list; /**< in the order of their tickets */
} cn_open_writes;

/** A record has changed a range. @param client 0 if unknown @role owner */
void cn_staleness_note_write(uint64_t client, uint64_t offset, uint64_t len);

/** The client is about to read a range. @param size of its disk [bytes] @role owner */
void cn_staleness_note_read(struct cn_read_set *set, uint64_t size, uint64_t offset, uint64_t len);

/** Empties the set. @return true if a block has changed since its last read @role owner */
bool cn_staleness_end_reads(struct cn_read_set *set);

#endif
