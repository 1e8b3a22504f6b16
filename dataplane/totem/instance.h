/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inside of one ordering core, shared by the files that make it up: totem.c (public calls),
 * token.c (a token's visit) and the other files of this folder. Nobody else includes this.
 */
#ifndef CN_INSTANCE_H
#define CN_INSTANCE_H

#include "dataplane/totem/congestion.h"
#include "dataplane/totem/pack.h"
#include "dataplane/totem/park_state.h"
#include "dataplane/totem/ring.h"
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "rings/base/frame.h"

#include <stdbool.h>
#include <stdint.h>

/** How far an install object has been worked off. */
enum cn_install_stage {
	CN_INSTALL_OLD,    /**< old frames without a hole and, if SAFE, known to be stable */
	CN_INSTALL_TRANS,  /**< transitional configuration */
	CN_INSTALL_REST,   /**< the other old frames */
	CN_INSTALL_REGULAR /**< regular configuration */
};

struct cn_totem {
	const struct cn_totem_ops *ops;
	void *env;
	struct cn_ring *ring; /**< NULL: given up, or none yet */
	struct cn_ring *at;   /**< ring whose frames are being delivered: ring, or the old one */
	struct cn_totem_conf conf;
	cn_ns keepalive_ns; /**< the longest time between two rounds of a parked holder */
	cn_ns lease_ns;     /**< the lease in effect */

	bool sync_active; /**< only the synchronisation set is sent and assembled */
	bool announced;   /**< ring->limits are what all members announced */
	bool short_ring;  /**< the last completed synchronisation agreed on short headers */
	bool busy;        /**< a public call is running */
	bool blocked;     /**< something is to be delivered, and the layers above have no room */
	bool down_wanted; /**< the ring is to be given up when the call ends */
	enum cn_down down_why;
	struct cn_frame *down_trigger; /**< frame that made us give up, or NULL */

	struct cn_install *in; /**< being worked off; NULL: none */
	enum cn_install_stage stage;
	bool gap;                  /**< CN_INSTALL_REST: a frame was missing */
	struct cn_ring_id prev_id; /**< ring before this one; rep 0: none */

	uint32_t this_seqno; /**< frames that we have sent for the first time */
	uint32_t unsent;     /**< our newest frames, numbered but not sent yet; 0 between calls */
	uint32_t due_seq;    /**< seq of the token two visits ago: everybody should have these */
	uint32_t slow;       /**< part of the window that we pretend to send */
	cn_ns stay_ns;       /**< see cn_totem_stay() */
	cn_ns hold_limit;    /**< cn_totem_limit_hold() */
	bool relays;         /**< cn_totem_relay() */
	enum cn_traffic traffic; /**< cn_totem_traffic() */
	cn_ns aru_still_at;      /**< when the ring's aru_count reached conf.fail_recv */
	uint32_t hole_seq;       /**< first frame that we miss */
	uint32_t hole_count;     /**< visits in a row at which a request for it came back */
	bool got_twice;          /**< a frame that we had has come again since the last visit */
	cn_ns visit_at;          /**< last token visit; 0: none on this ring */
	cn_ns lossy_until;       /**< tokens are repeated early until then */
	cn_ns seen_at;           /**< last sign of life of the ring: a new frame, or the token */
	uint32_t seen_from;      /**< whose it was */
	cn_ns silence;           /**< longest gap between two of them since our last visit */
	uint32_t silent_after;   /**< whose was the one before that gap */
	uint32_t aru_suspect;    /**< member that may be slow; see token_stats.c */
	uint32_t aru_score;      /**< how sure that is */
	uint32_t round_seq;      /**< the highest frame at the last round of a parked token */
	cn_ns scored_at;         /**< when the score was last updated by a round or a request */
	struct {
		cn_ns repaired_at; /**< last decrement of the token's fcc; see fcc.c */
		uint32_t excess;   /**< by how much fcc still exceeded the frames sent then */
		uint32_t backoff;  /**< decrements in a row that a member undid */
		uint32_t
			excess_visits; /**< visits in a row at which fcc exceeded the frames sent */
	} fcc;
	struct {
		cn_ns began_at;    /**< when we passed the token on; 0: this one is not timed */
		cn_ns estimate_ns; /**< of a busy ring; 0: none yet. See token_forward.c */
	} rotation;
	struct cn_park park;
	struct cn_park_history park_history;
	struct cn_congestion congestion;

	uint8_t head[CN_WIRE_MCAST_LEN]; /**< header of our frames here, but for the numbers */
	struct cn_pack_tx tx[CN_PACK_SETS];
	struct cn_totem_stats stats;
	struct cn_pack_rx rx;
	struct cn_park_peer park_peers[CN_NODES_MAX]; /**< as ring->members; while park.active */
	uint8_t scratch[CN_WIRE_MCAST_MAX]; /**< a message that came in pieces, for one call */
};

/**
 * The first n bytes of a message in one piece: in place, or copied.
 *
 * @param buf [n bytes] used if the first piece is shorter
 * @return [n bytes]; fewer if the message is shorter
 */
static inline const uint8_t *cn_instance_head(const struct cn_frame *f, uint8_t *buf, uint32_t n)
{
	if (CN_LIKELY(f->len >= n || f->next == NULL)) {
		return f->data;
	}
	cn_frame_copy(f, 0, buf, CN_MIN(n, f->total));
	return buf;
}

/** A whole message in one piece: in place, or copied to scratch, where it stays until the next
 * call. */
static inline const uint8_t *cn_instance_flat(struct cn_totem *t, const struct cn_frame *f)
{
	if (CN_LIKELY(f->next == NULL)) {
		return f->data;
	}
	cn_frame_copy(f, 0, t->scratch, f->total);
	return t->scratch;
}

/** Begins to run a ring: nothing is known of it yet, and our own limits hold until all members have
 * announced theirs. */
static inline void cn_instance_begin(struct cn_totem *t, struct cn_ring *r)
{
	t->ring = r;
	t->announced = false;
	t->hole_count = 0;
	t->visit_at = 0;
	t->rotation.began_at = 0;
	t->rotation.estimate_ns = 0;
	t->aru_score = 0;
	t->stats.aru_node = 0;
	t->park_history = (struct cn_park_history){0};
	r->limits = (struct cn_limits){
		.window_size = t->conf.window_size, .max_messages = t->conf.max_messages};
	cn_congestion_start(t);
}

/** @return true if every member of the running ring polls. */
static inline bool cn_instance_is_hot(const struct cn_totem *t)
{
	return (t->ring->limits.features & CN_FEATURE_HOT) != 0;
}

/** @return true if the running ring is hot, and all its members know the short path for SAFE. */
static inline bool cn_instance_has_hot_safe(const struct cn_totem *t)
{
	return (t->ring->limits.features & CN_FEATURE_HOT_SAFE) != 0;
}

/** Notes a sign of life: a frame that is new, or the token at our own visit. */
static inline void cn_instance_seen(struct cn_totem *t, uint32_t from, cn_ns now)
{
	if (now - t->seen_at > t->silence) {
		t->silence = now - t->seen_at;
		t->silent_after = t->seen_from;
	}
	t->seen_at = now;
	t->seen_from = from;
}

/** @return true if the token requests frames, or one was retransmitted since our last visit. */
static inline bool cn_instance_retransmitting(const struct cn_totem *t, const struct cn_token *tok)
{
	return tok->n_rtr != 0 || t->got_twice;
}

/** Notes that the ring is to be given up; the first reason stays. trigger is taken; NULL: none. */
static inline void cn_instance_give_up(
	struct cn_totem *t, enum cn_down why, struct cn_frame *trigger)
{
	if (t->down_wanted) {
		if (trigger != NULL) {
			t->ops->put(t->env, trigger);
		}
		return;
	}
	t->down_wanted = true;
	t->down_why = why;
	t->down_trigger = trigger;
}

#endif
