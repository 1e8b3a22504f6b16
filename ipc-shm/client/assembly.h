/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reassembly of what the daemon delivers in several events: large messages and long lists. One
 * process may dispatch the first fragments and another the last, so the table is shared, and from
 * the first fork() on the fragments are in the spill space. The dispatch lock guards all of it.
 */
#ifndef CN_ASSEMBLY_H
#define CN_ASSEMBLY_H

#include "ipc-shm/client/spill.h"
#include "ipc-shm/proto/request.h"

#include <corosync/corotypes.h>

/** Assemblies in progress on one connection, at most. */
#define CN_ASSEMBLY_MAX 4096u
/** Each has a range of the spill space of this size, and the ranges end here [bytes]. */
#define CN_ASSEMBLY_RANGE     (UINT64_C(1) << 32)
#define CN_ASSEMBLY_SPILL_END (CN_ASSEMBLY_MAX * CN_ASSEMBLY_RANGE)

/** One assembly. Callers may read `total` and `have`. */
struct cn_assembly {
	uint64_t key;
	uint32_t total; /**< [bytes]; 0: this entry is free */
	uint32_t have;  /**< [bytes] */
	uint32_t cap;   /**< of data [bytes] */
	bool lost;      /**< its fragments could not be moved to the spill space */
	uint8_t *data;  /**< [cap] on the heap; NULL once the spill space is in use */
};

/** The assemblies of a connection, in memory of cn_fork_map(). All zero but `spill` at first. */
struct cn_assembly_table {
	struct cn_spill *spill;
	bool retries; /**< a fragment for which memory was lacking is offered again */
	uint32_t n;   /**< entries behind these have never been used */
	struct cn_assembly entries[CN_ASSEMBLY_MAX];
};

/** @return the assembly with this key; NULL: there is none @role any */
struct cn_assembly *cn_assembly_find(struct cn_assembly_table *t, uint64_t key);

/**
 * Starts an assembly, in place of one with the same key.
 *
 * @param t     table
 * @param key   names it
 * @param total its length when complete [bytes], not 0. Memory is taken as fragments arrive.
 * @return the assembly; NULL: CN_ASSEMBLY_MAX are in progress
 * @role any
 */
struct cn_assembly *cn_assembly_start(struct cn_assembly_table *t, uint64_t key, uint32_t total);

/**
 * Appends a fragment.
 *
 * @param t    table
 * @param a    assembly
 * @param data [len bytes]
 * @param len  at most total - have (asserted)
 * @return CS_OK; CS_ERR_NO_MEMORY: the assembly is dropped, unless t->retries
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_assembly_append(
	struct cn_assembly_table *t, struct cn_assembly *a, const void *data, uint32_t len);

/**
 * Ends an assembly that is complete.
 *
 * @param t   table
 * @param a   assembly; dropped in any case
 * @param ret set to its bytes [total], for the caller to free()
 * @return CS_OK; CS_ERR_NO_MEMORY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_assembly_finish(
	struct cn_assembly_table *t, struct cn_assembly *a, void **ret);

/**
 * Takes a part of a large message. One that does not continue its sender's message is ignored.
 *
 * @param data [len bytes]
 * @param ret  set to the whole message [part->msg_len], for the caller to free(), if this ends it
 * @return CS_OK; CS_ERR_NO_MEMORY
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_assembly_part(struct cn_assembly_table *t,
	const struct cn_event_cpg_partial *part, const void *data, uint32_t len, void **ret);

/** Drops an assembly. @return nothing @role any */
void cn_assembly_drop(struct cn_assembly_table *t, struct cn_assembly *a);

/** Drops all assemblies. @return nothing @role any */
void cn_assembly_drop_all(struct cn_assembly_table *t);

/** Moves all fragments into the spill space, which was just opened. @return nothing @role any */
void cn_assembly_share(struct cn_assembly_table *t);

#endif
