/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The client byte ring: records of variable size from one producer to one consumer in two processes
 * that do not trust each other. Daemon and client libraries use it, one ring per direction.
 *
 * Memory. The data area is mapped twice, back to back (rings/arena/shm.h), so that a record never
 * wraps. The control words are in an object of their own: the data area of a direction may be
 * sealed read-only for its consumer. All state that a side relies on is in its private struct; from
 * shared memory come only an index and record headers, read once each and checked. What fails a
 * check makes the ring bad for good: every later call says -EPROTO.
 *
 * Nothing here blocks, allocates or makes a system call. A side may die in any instruction: the
 * other sees either the whole publication or nothing of it.
 */
#ifndef CN_SPSC_VAR_H
#define CN_SPSC_VAR_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** Header of a record, followed by len bytes and padding up to CN_SPSC_VAR_ALIGN. */
struct cn_spsc_var_hdr {
	uint32_t len;   /**< payload [bytes] */
	uint16_t type;  /**< the users' own */
	uint16_t flags; /**< the users' own */
};

/** Records, and so all indexes, are multiples of this [bytes]. */
#define CN_SPSC_VAR_ALIGN 8u

/** Capacities: a power of two within these bounds [bytes]. */
#define CN_SPSC_VAR_CAP_MIN 4096u
#define CN_SPSC_VAR_CAP_MAX (1u << 30)

/** What a record with a payload of len bytes takes in the ring [bytes]. */
#define CN_SPSC_VAR_BYTES(len) \
	CN_ALIGN_UP((uint64_t)(len) + sizeof(struct cn_spsc_var_hdr), (uint64_t)CN_SPSC_VAR_ALIGN)

/**
 * The shared words of one ring. Indexes count bytes since the start and never wrap. Zero is the
 * state of a new ring, but for `armed`.
 */
struct cn_spsc_var_ctl {
	/** Written by the producer: all before it may be read. */
	uint64_t published __attribute__((aligned(2 * CN_CACHE_LINE)));
	/** Written by the consumer: all before it may be overwritten. */
	uint64_t released __attribute__((aligned(2 * CN_CACHE_LINE)));
	/** Written by both: wake-up word of the consumer (wake.h or bell.h). */
	uint64_t armed __attribute__((aligned(2 * CN_CACHE_LINE)));
};

/** The producer's private state. Treat the fields as private. */
struct cn_spsc_var_prod {
	struct cn_spsc_var_ctl *ctl; /**< shared words */
	uint8_t *data;               /**< data area, mapped twice */
	uint64_t cap;                /**< its size [bytes] */
	uint64_t head;               /**< end of what is committed */
	uint64_t published;          /**< end of what the consumer may see */
	uint64_t released;           /**< last checked index of the consumer */
	uint32_t claimed;            /**< payload of the open claim [bytes] */
	bool open;                   /**< a claim is open */
	bool bad;                    /**< the peer broke the rules */
};

/** The consumer's private state. Treat the fields as private. */
struct cn_spsc_var_cons {
	struct cn_spsc_var_ctl *ctl; /**< shared words */
	const uint8_t *data;         /**< data area, mapped twice */
	uint64_t cap;                /**< its size [bytes] */
	uint64_t published;          /**< last checked index of the producer */
	uint64_t released;           /**< what the producer may overwrite ends here */
	bool bad;                    /**< the peer broke the rules */
};

/**
 * One record as the consumer sees it. The header is a checked copy; the payload lies in memory that
 * the producer can still write: read each byte once, or copy it first.
 */
struct cn_spsc_var_rec {
	const uint8_t *data; /**< payload [len bytes], aligned to CN_SPSC_VAR_ALIGN */
	uint32_t len;        /**< payload [bytes] */
	uint16_t type;       /**< as committed */
	uint16_t flags;      /**< as committed */
};

/**
 * Starts the producer's side of a new ring.
 *
 * @param p    private state; the caller's
 * @param ctl  shared words, all indexes zero
 * @param data [2 * cap bytes, cap bytes mapped twice], writable
 * @param cap  capacity [bytes, a power of two, CN_SPSC_VAR_CAP_MIN to CN_SPSC_VAR_CAP_MAX]
 * @return nothing. There is nothing to undo.
 * @role any
 */
void cn_spsc_var_prod_init(
	struct cn_spsc_var_prod *p, struct cn_spsc_var_ctl *ctl, void *data, uint32_t cap);

/**
 * Takes over from a producer that died at any instruction: what it had not published is forgotten.
 *
 * @param p the state that it left behind
 * @return the published index [bytes since the start]
 * @role any (the producer)
 */
uint64_t cn_spsc_var_prod_resume(struct cn_spsc_var_prod *p);

/**
 * Takes room for one record. At most one claim is open at a time.
 *
 * @param p   producer
 * @param len payload [bytes]
 * @param ret set to the payload [len bytes, aligned to CN_SPSC_VAR_ALIGN], to be filled
 * @return 0; -EAGAIN: no room now; -EMSGSIZE: the ring is too small for it; -EPROTO: hostile peer
 * @role any (the producer)
 */
CN_MUST_CHECK static inline int cn_spsc_var_claim(
	struct cn_spsc_var_prod *p, uint32_t len, uint8_t **ret);

/**
 * Ends the open claim with a record. The consumer sees it after the next publish.
 *
 * @param p     producer, with an open claim
 * @param len   payload [bytes], at most what was claimed
 * @param type  handed to the consumer
 * @param flags handed to the consumer
 * @return nothing
 * @role any (the producer)
 */
static inline void cn_spsc_var_commit(
	struct cn_spsc_var_prod *p, uint32_t len, uint16_t type, uint16_t flags);

/**
 * Ends the open claim, if there is one, without a record.
 *
 * @param p producer
 * @return nothing
 * @role any (the producer)
 */
void cn_spsc_var_abort(struct cn_spsc_var_prod *p);

/**
 * Shows the consumer all records committed so far. The caller wakes it if it sleeps (bell.h,
 * wake.h).
 *
 * @param p producer
 * @return the published index [bytes since the start], as cn_bell_ring() wants it
 * @role any (the producer)
 */
static inline uint64_t cn_spsc_var_publish(struct cn_spsc_var_prod *p);

/**
 * Room in the ring, with the consumer's progress looked up.
 *
 * @param p producer
 * @return bytes, counted as CN_SPSC_VAR_BYTES(); the capacity if all is released; 0 if full or bad
 * @role any (the producer)
 */
uint64_t cn_spsc_var_room(struct cn_spsc_var_prod *p);

/**
 * Starts the consumer's side of a new ring.
 *
 * @param c    private state; the caller's
 * @param ctl  shared words, all indexes zero
 * @param data [2 * cap bytes, cap bytes mapped twice], readable
 * @param cap  as for the producer
 * @return nothing. There is nothing to undo.
 * @role any
 */
void cn_spsc_var_cons_init(
	struct cn_spsc_var_cons *c, struct cn_spsc_var_ctl *ctl, const void *data, uint32_t cap);

/**
 * Takes over from a consumer that died at any instruction. Its cursors stay valid.
 *
 * @param c the state that it left behind
 * @return nothing
 * @role any (the consumer)
 */
void cn_spsc_var_cons_resume(struct cn_spsc_var_cons *c);

/**
 * Reads the record at a cursor and moves the cursor behind it. The consumer may read ahead of what
 * it has released, and may keep more than one cursor; a new one starts at cn_spsc_var_released().
 *
 * @param c      consumer
 * @param cursor position between released and published; left as it was unless 1 is returned
 * @param ret    set if 1 is returned; valid until the position is released
 * @return 1: a record; 0: nothing more is published; -EPROTO: hostile peer, for good
 * @role any (the consumer)
 */
CN_MUST_CHECK static inline int cn_spsc_var_next(
	struct cn_spsc_var_cons *c, uint64_t *cursor, struct cn_spsc_var_rec *ret);

/**
 * Gives the room before a cursor back to the producer.
 *
 * @param c      consumer
 * @param cursor position that cn_spsc_var_next() has yielded; not before what is released already
 * @return nothing
 * @role any (the consumer)
 */
static inline void cn_spsc_var_release(struct cn_spsc_var_cons *c, uint64_t cursor);

/**
 * Bytes published behind a cursor, with the producer's progress looked up.
 *
 * @param c      consumer
 * @param cursor position between released and published
 * @return bytes, counted as CN_SPSC_VAR_BYTES(); 0 if there are none or the ring is bad
 * @role any (the consumer)
 */
static inline uint64_t cn_spsc_var_pending(struct cn_spsc_var_cons *c, uint64_t cursor);

/**
 * What the consumer has released: where a new cursor starts.
 *
 * @param c consumer
 * @return position [bytes since the start]
 * @role any (the consumer)
 */
static inline uint64_t cn_spsc_var_released(const struct cn_spsc_var_cons *c)
{
	return c->released;
}

/** @return the pending bytes at a cursor, contiguous and unchecked. @role any (the consumer) */
static inline const uint8_t *cn_spsc_var_at(const struct cn_spsc_var_cons *c, uint64_t cursor)
{
	return c->data + (cursor & (c->cap - 1));
}

#include "rings/ring/spsc_var_inline.h"

#endif
