/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The deliver side of one client: events go into its ring or, while that is full, into chunks of
 * memory, in order. The desk (desk.h) drives it; the chunks come from a pool that the control half
 * keeps filled. Nothing here allocates, locks, blocks or makes a system call.
 *
 * An event is claimed, filled and committed at once. It reaches the client with cn_flow_publish().
 */
#ifndef CN_SERVER_FLOW_H
#define CN_SERVER_FLOW_H

#include "ipc-shm/proto/request.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"
#include "rings/ring/spsc_var.h"

#include <stdbool.h>
#include <stdint.h>

/** Bytes of one chunk, its header included. */
#define CN_FLOW_CHUNK (256u * 1024u)
/** Bytes of events in one chunk. */
#define CN_FLOW_CHUNK_ROOM (CN_FLOW_CHUNK - 16u)
/** What the largest event takes in a ring or in chunks [bytes]. */
#define CN_FLOW_EVENT_MAX CN_SPSC_VAR_BYTES(CN_EVENT_MAX)
/** Chunks that one event may need. */
#define CN_FLOW_CHUNKS_MAX ((uint32_t)(CN_FLOW_EVENT_MAX / CN_FLOW_CHUNK_ROOM + 2))

/** A client is not slow if it keeps taking this part of its ring: a quarter. */
#define CN_FLOW_PACE 4u

/** A piece of memory for events that wait. */
struct cn_flow_chunk {
	struct cn_flow_chunk *next;
	uint64_t zero;
	uint8_t data[CN_FLOW_CHUNK_ROOM];
};
_Static_assert(sizeof(struct cn_flow_chunk) == CN_FLOW_CHUNK, "size is stated");
_Static_assert(CN_FLOW_CHUNK_ROOM % CN_SPSC_VAR_ALIGN == 0, "headers do not straddle chunks");

/** Free chunks, the last one used first: what was touched is used again. */
struct cn_flow_pool {
	struct cn_flow_chunk *free;
	uint32_t n_free;
	uint8_t *staging; /**< [CN_FLOW_EVENT_MAX] an event on its way into several chunks */
};

/** One client's deliver side. Treat the fields as private. */
struct cn_flow {
	struct cn_spsc_var_prod ring;
	struct cn_flow_chunk *first; /**< chunks that hold events, oldest first */
	struct cn_flow_chunk *last;
	uint32_t read_off;  /**< in first [bytes] */
	uint32_t write_off; /**< in last [bytes] */
	uint64_t backlog;   /**< bytes of events in chunks */
	uint64_t count;     /**< events claimed so far */
	uint32_t waiting;   /**< events in chunks */
	uint64_t pace_from; /**< how far the client was at pace_since */
	cn_ns pace_since;   /**< since when it has not taken its part, while slowing the ring */
	uint8_t *claim;     /**< the open claim; NULL: none */
	uint32_t claim_len; /**< payload [bytes] */
	uint16_t claim_type;
	bool claim_ring;  /**< the open claim is in the ring */
	bool claim_roomy; /**< it was made by cn_flow_claim_roomy() */
	bool closed;      /**< takes no more events */
};

/**
 * Starts the deliver side of a client.
 *
 * @param f    the caller's, zeroed
 * @param ctl  shared words
 * @param data [2 * cap] data area, mapped twice
 * @param cap  its size [bytes]
 * @return nothing
 * @role owner
 */
void cn_flow_init(struct cn_flow *f, struct cn_spsc_var_ctl *ctl, void *data, uint32_t cap);

/**
 * Gives all chunks back to the pool; no more events are taken.
 *
 * @param f    flow; may be closed already
 * @param pool where the chunks go
 * @return nothing
 * @role owner
 */
void cn_flow_close(struct cn_flow *f, struct cn_flow_pool *pool);

/**
 * Room for one event.
 *
 * @param f    flow, without an open claim
 * @param pool chunks to take from
 * @param type event type
 * @param len  body [bytes]; at most CN_EVENT_MAX (asserted)
 * @param ret  set to the body [len bytes], aligned to 8, to be filled
 * @return 0; -ENOBUFS: no chunk is left; -EPROTO: the client broke the rules; -EPIPE: closed
 * @role owner
 */
CN_MUST_CHECK int cn_flow_claim(
	struct cn_flow *f, struct cn_flow_pool *pool, uint16_t type, uint32_t len, void **ret);

/**
 * Ends the open claim with an event. Without one it does nothing.
 *
 * @param f    flow
 * @param pool as given to the claim
 * @return nothing
 * @role owner
 */
void cn_flow_commit(struct cn_flow *f, struct cn_flow_pool *pool);

/**
 * cn_flow_claim() for a client that keeps up: no event waits, and the ring is known to have room
 * for this one and then the largest, so the client does not become tight.
 *
 * @return the body; NULL: it is another case, and nothing has changed
 * @role owner
 */
static inline void *cn_flow_claim_roomy(struct cn_flow *f, uint16_t type, uint32_t len)
{
	uint64_t known = f->ring.cap - (f->ring.head - f->ring.released);

	if (f->closed || f->backlog != 0 || f->claim != NULL || len > CN_EVENT_MAX ||
		known < CN_SPSC_VAR_BYTES(len) + CN_FLOW_EVENT_MAX ||
		cn_spsc_var_claim(&f->ring, len, &f->claim) != 0) {
		return NULL;
	}
	f->claim_roomy = true;
	f->claim_len = len;
	f->claim_type = type;
	CN_FIGURE_ADD(f->count, 1);
	return f->claim;
}

/** Commits a claim of cn_flow_claim_roomy(). @return false: there is none. @role owner */
static inline bool cn_flow_commit_roomy(struct cn_flow *f)
{
	if (CN_UNLIKELY(!f->claim_roomy)) {
		return false;
	}
	cn_spsc_var_commit(&f->ring, f->claim_len, f->claim_type, 0);
	f->claim_roomy = false;
	f->claim = NULL;
	return true;
}

/**
 * Moves waiting events into the ring, as far as there is room.
 *
 * @param f    flow
 * @param pool where empty chunks go
 * @return events moved; -EPROTO: the client broke the rules
 * @role owner
 */
CN_MUST_CHECK int cn_flow_move(struct cn_flow *f, struct cn_flow_pool *pool);

/**
 * Whether the ring might be too full for the next event.
 *
 * @param f flow
 * @return true: events wait, or the ring has not room for the largest event
 * @role owner
 */
CN_MUST_CHECK bool cn_flow_tight(struct cn_flow *f);

/**
 * How long the client has needed so far for its current part of the ring, 1/CN_FLOW_PACE. Taking a
 * single event does not restart the time. Called at every poll while events wait.
 *
 * @param f    flow
 * @param from backlog from which the time counts [bytes]
 * @param now  time
 * @return nanoseconds; 0: it has taken the last part since the last call, or the backlog is smaller
 * @role owner
 */
CN_MUST_CHECK cn_ns cn_flow_pace(struct cn_flow *f, uint64_t from, cn_ns now);

/** @return bytes of all events that were committed. @role owner */
static inline uint64_t cn_flow_written(const struct cn_flow *f)
{
	return f->ring.head + f->backlog;
}

/** @return bytes of those that the client has released. @role owner */
static inline uint64_t cn_flow_read(struct cn_flow *f)
{
	(void)cn_spsc_var_room(&f->ring); /* for its fresh look at the client's index */
	return f->ring.released;
}

/**
 * Adds a chunk to a pool.
 *
 * @param pool pool
 * @param c    the pool's now
 * @return nothing
 * @role owner
 */
void cn_flow_pool_put(struct cn_flow_pool *pool, struct cn_flow_chunk *c);

/**
 * Takes a chunk out of a pool.
 *
 * @param pool pool
 * @return a chunk, the caller's; NULL: there is none
 * @role owner
 */
struct cn_flow_chunk *cn_flow_pool_get(struct cn_flow_pool *pool);

/**
 * Makes a chunk. Its memory is allocated as it is used.
 *
 * @return a chunk, the caller's; NULL: no memory
 * @role control
 */
struct cn_flow_chunk *cn_flow_chunk_alloc(void);

/**
 * Frees a chunk.
 *
 * @param c chunk that is in no pool and no flow; NULL is fine
 * @return nothing
 * @role control
 */
void cn_flow_chunk_free(struct cn_flow_chunk *c);

#endif
