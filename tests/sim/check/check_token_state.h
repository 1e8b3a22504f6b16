/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What each node has and knows of a ring, as check_token.c follows it for the rotating token and
 * check_park.c for the parked one.
 */
#ifndef CN_CHECK_TOKEN_STATE_H
#define CN_CHECK_TOKEN_STATE_H

#include "tests/sim/check/check.h"

/** Frames of a ring that are followed at most; more is called runaway. */
#define POS_MAX (CN_WINDOW_SLOTS * 16u)

/** What one node has of one ring, and what it knows of it. Numbers are counted from the ring's
 * base. */
struct holder {
	CN_TRACE_VEC(uint8_t) has; /**< by number */
	uint32_t aru;              /**< all up to here */
	uint32_t said_aru;         /**< what it last put on a token as its own aru */
	uint32_t sent_seq;         /**< seq of the last token that it sent */
	uint32_t sent_aru;         /**< aru of that one */
	bool visited;              /**< it has accepted a token */
	bool raised;               /**< at its last visit all members had announced themselves */
	uint32_t token_seq;        /**< of the last token that it accepted */
	uint32_t shown;            /**< two visits showed that all members have all up to here */
	uint32_t stable;           /**< the same, or acknowledgements did */
	uint32_t delivered;        /**< it has delivered up to here in the regular configuration */
};

/** One ring. */
struct ring {
	struct cn_trace_list
		members; /**< of its regular configuration; none if nobody installed it */
	CN_TRACE_VEC(uint64_t)
	hash;                      /**< of each frame, by number since the base; 0: not sent yet */
	uint32_t recovered;        /**< last frame of its recovery, since the base */
	struct cn_trace_map token; /**< token_seq -> record of its first sending */
	uint32_t rotates_from;     /**< seq of the token when it last began to rotate */
	bool lowered;              /**< a token was retransmitted with a lower aru */
};

struct cn_check_park;

struct state {
	const struct cn_trace *t;
	const struct cn_check_limits *limits;
	struct cn_check *ret;
	struct ring *ring; /**< [t->ring.n] */
	struct cn_trace_map holder_of;
	struct cn_check_park *park;
	CN_TRACE_VEC(struct holder) holder;
	struct where {
		uint32_t conf;     /**< configuration it is in, or NONE */
		uint32_t install;  /**< its last install object, or NONE */
		bool synced;       /**< all members of conf have announced themselves */
		uint64_t features; /**< what they have in common */
	} * proc;                  /**< [t->proc.n] */
};

static inline struct holder *holder(struct state *s, uint32_t ring, uint32_t node)
{
	uint64_t key = (uint64_t)ring << 32 | node;
	uint32_t i = cn_trace_map_get(&s->holder_of, key);

	if (i == CN_TRACE_NONE) {
		i = s->holder.n;
		(void)CN_TRACE_PUSH(&s->holder);
		cn_trace_map_set(&s->holder_of, key, i);
	}
	return &s->holder.at[i];
}

static inline uint32_t node_of(const struct state *s, const struct cn_trace_rec *r)
{
	return s->t->proc.at[r->proc].node;
}

/** A member that does not have all up to pos, or 0. */
static inline uint32_t who_lacks(struct state *s, uint32_t ring, uint32_t pos)
{
	struct cn_trace_list m = s->ring[ring].members;

	for (uint32_t i = 0; i < m.n; i++) {
		uint32_t node = cn_trace_at(s->t, m)[i];
		if (holder(s, ring, node)->aru < pos) {
			return node;
		}
	}
	return 0;
}

/** Prepares s->park, once the rings' members are known. */
void cn_check_park_open(struct state *s);
void cn_check_park_close(struct state *s);

/** P1 to P7 for record i, after check_token.c has seen it. */
void cn_check_park_record(struct state *s, uint32_t i, const struct cn_trace_rec *r);

#endif
