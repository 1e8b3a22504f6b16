/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether what a client has read was overwritten since. Blocks share the slots of a table, so the
 * answer can be a wrong yes, but never a wrong no. Also, exactly, what later clients have written
 * where a write is still open. The owner is whoever holds the server's lock.
 */
#ifndef CN_DISK_STALENESS_H
#define CN_DISK_STALENESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#define CN_STALENESS_SLOTS 16384u

/** All zero before the first read. */
struct cn_read_set {
	uint64_t since; /**< the index that was applied at the first read */
	uint64_t slots[CN_STALENESS_SLOTS / 64];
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

/** The record at this index has changed a range. @param client 0 if unknown @role owner */
void cn_staleness_note_write(uint64_t index, uint64_t client, uint64_t offset, uint64_t len);

/** The client is about to read a range, with the records up to `index` applied. @role owner */
void cn_staleness_note_read(struct cn_read_set *set, uint64_t index, uint64_t offset, uint64_t len);

/** @return true if a range in the set may have changed since the first read @role owner */
bool cn_staleness_has_changed(const struct cn_read_set *set);

#endif
