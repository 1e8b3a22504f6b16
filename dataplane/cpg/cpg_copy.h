/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cpg engine's control half: a copy of the groups, fed by notes of the data half in order, from
 * which cpg_membership_get() and iterations are answered. A change is noted before clients are told
 * of it, and the daemon hands over all notes made so far ahead of each request, so an answer is
 * never older than what the client has seen.
 *
 * Everything here is role control, apart from cn_cpg_copy_missed().
 */
#ifndef CN_CPG_COPY_H
#define CN_CPG_COPY_H

#include "controlplane/engines/engine.h"
#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/sync/backpressure.h"
#include "dataplane/sync/replicas.h"

#include <stddef.h>
#include <stdint.h>

struct cn_cpg_copy;

/**
 * How long a slow reader stays listed after it has caught up [ns]. This bridges synchronisations,
 * and readers that fall behind again and again.
 */
#define CN_CPG_COPY_SLOW_MEMORY CN_SEC(10)

/** What a note says. */
enum cn_cpg_copy_op {
	CN_CPG_COPY_ADD,       /**< a process is in a group */
	CN_CPG_COPY_REMOVE,    /**< it no longer is */
	CN_CPG_COPY_CLEAR,     /**< forget everything, all of it is told again */
	CN_CPG_COPY_WHOLE,     /**< all have been told again */
	CN_CPG_COPY_SLOW,      /**< a process is in a group, and is a slow reader of it */
	CN_CPG_COPY_CAUGHT_UP, /**< it is no slow reader any more */
	CN_CPG_COPY_REPLICA,   /**< a process is a replica */
	CN_CPG_COPY_PIECE,     /**< a struct cn_cpg_copy_piece */
	CN_CPG_COPY_REPORT     /**< the pieces before this note are that replica's report */
};

/** One note, as it crosses. */
struct cn_cpg_copy_note {
	uint32_t op; /**< enum cn_cpg_copy_op */
	uint32_t node;
	uint32_t pid;
	struct cn_cpg_wire_name group;
};

/** A note with some bytes of a replica's report. */
struct cn_cpg_copy_piece {
	uint32_t op; /**< CN_CPG_COPY_PIECE */
	uint16_t at; /**< where they begin in the report */
	uint16_t len;
	uint8_t data[sizeof(struct cn_cpg_copy_note) - 8];
};
_Static_assert(sizeof(struct cn_cpg_copy_piece) == sizeof(struct cn_cpg_copy_note), "one size");

/**
 * @return NULL: out of memory
 * @role control
 */
struct cn_cpg_copy *cn_cpg_copy_new(const struct cn_host *host);
/** NULL is fine. @role control */
void cn_cpg_copy_free(struct cn_cpg_copy *c);

/** One note. Without memory the process is missing in answers, and counted. @role control */
void cn_cpg_copy_note(struct cn_cpg_copy *c, const void *data, uint32_t len);
/** There is no room for a note: all of it will be told again, up to WHOLE. @role data */
void cn_cpg_copy_missed(struct cn_cpg_copy *c);
/** A request of a client; answered at once, with TRY_AGAIN from a missed note until WHOLE.
 * See struct cn_engine_control. @role control */
void cn_cpg_copy_request(
	struct cn_cpg_copy *c, uint64_t client, uint16_t type, const void *body, uint32_t len);
/** The client is gone: its iterations go with it. @role control */
void cn_cpg_copy_closed(struct cn_cpg_copy *c, uint64_t client);
/**
 * Text for `coronet status`.
 *
 * @return bytes written, at most cap
 * @role control
 */
size_t cn_cpg_copy_status(const struct cn_cpg_copy *c, char *buf, size_t cap);
/**
 * Lists the members that are slow readers, or were within CN_CPG_COPY_SLOW_MEMORY.
 *
 * @param ret [cap] the first of them
 * @return how many there are
 * @role control
 */
uint32_t cn_cpg_copy_slow_readers(
	const struct cn_cpg_copy *c, struct cn_slow_reader *ret, uint32_t cap);
/** Lists the replicas; see struct cn_engine_replicas. @role control */
void cn_cpg_copy_replicas(const struct cn_cpg_copy *c, cn_known_replica_fn fn, void *env);

#endif
