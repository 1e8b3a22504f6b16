/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What one run did, as the checkers see it: a list of records in the order of virtual time, and
 * tables of the processes, configurations, rings and messages that they name. The simulator writes
 * it; unit tests of the checkers write it by hand. Nothing here knows the code that is being
 * checked.
 */
#ifndef CN_TRACE_H
#define CN_TRACE_H

#include "dataplane/totem/ring.h"
#include "dataplane/totem/ring_id.h"
#include "rings/base/time.h"
#include "tests/sim/check/trace_packets.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** No such index. */
#define CN_TRACE_NONE UINT32_MAX

/** Kinds of records. The first six are the events of extended virtual synchrony. */
enum cn_trace_kind {
	CN_TR_START,   /**< proc begins to run, with ring number hash on disk; b: a write had failed
			*/
	CN_TR_CONF,    /**< proc delivers configuration conf */
	CN_TR_SEND,    /**< the last fragment of msg got its number at proc */
	CN_TR_DELIVER, /**< proc delivers msg, which ended in frame a of its ring */
	CN_TR_FAIL,    /**< proc crashed, or left (b = 1) */
	CN_TR_ACTIVATE, /**< proc's groups take the view that has been synchronised */

	CN_TR_SYNCED, /**< proc's synchronisation has ended: window a, b a visit, features in hash;
			   c != 0: all members announced themselves */
	CN_TR_TOKEN,  /**< proc sends a token on ring: see struct cn_trace_token, index a */
	CN_TR_TOKEN_RX, /**< the token with number a of ring reaches proc's ordering core */
	CN_TR_FRAME_TX, /**< proc sends frame a of ring: see struct cn_trace_frame, index b */
	CN_TR_FRAME_RX, /**< frame a of ring reaches proc's core */
	CN_TR_PARK,     /**< proc sends a PARK packet on ring: see struct cn_trace_park, index a.
			   b is 1 if it is the trailer of the frame before */
	CN_TR_PARK_RX,  /**< the PARK packet with index a reaches proc's ordering core */
	CN_TR_OFFER,    /**< proc offers msg as frame a; a SEND instead, if that has sent it */
	CN_TR_RELEASE, /**< proc gives ring up: it has freed all frames up to a, knew b as stable */
	CN_TR_INSTALL, /**< proc's control plane hands over struct cn_trace_install, index a */

	CN_TR_VIEW, /**< a client of proc (a: pid) is told of a change: struct cn_trace_view, b */
	CN_TR_RECEIVE, /**< a client of proc (a: pid) in group c receives msg (b != 0: damaged) */
	CN_TR_CUT,     /**< client a of proc is gone: what it no longer sees is no error */
	CN_TR_SUBMIT,  /**< client a of proc submits a message to group c; runs with slow readers */
	CN_TR_BACKLOG, /**< b bytes wait for client a of proc */

	CN_TR_STATE,  /**< proc's membership goes from state a to b for cause c */
	CN_TR_NOTE,   /**< text a: what the simulator did */
	CN_TR_PACKET, /**< proc sends a membership packet that says text a */
	CN_TR_KIND_N
};

/** One record. Which fields mean something depends on the kind. */
struct cn_trace_rec {
	cn_ns at;      /**< virtual time */
	uint64_t hash; /**< of bytes, unless the kind says otherwise */
	uint32_t proc;
	uint32_t conf;
	uint32_t msg;
	uint32_t ring;
	uint32_t a;
	uint32_t b;
	uint32_t c;
	uint8_t kind; /**< enum cn_trace_kind */
};

/** A process of the model: a node and how often its storage was lost. */
struct cn_trace_proc {
	uint32_t node;
	uint32_t life;
};

/** One configuration. Equal ones have one index. */
struct cn_trace_conf {
	enum cn_conf_kind kind;
	struct cn_ring_id ring;
	uint32_t prev; /**< transitional: the regular one before; NONE: there was none */
	struct cn_trace_list members; /**< node ids, ascending */
};

/** What a message means for groups. */
enum cn_trace_what {
	CN_TRACE_OTHER, /**< of the synchronisation */
	CN_TRACE_JOIN,  /**< process pid joins group */
	CN_TRACE_LEAVE, /**< process pid leaves group */
	CN_TRACE_LIST,  /**< list: all processes of the sender: pid, group alternately */
	CN_TRACE_MCAST  /**< to group */
};

/** What a message says of slow reader pid; its `what` is CN_TRACE_OTHER. */
enum cn_trace_lag { CN_TRACE_NO_LAG, CN_TRACE_SLOW, CN_TRACE_READY, CN_TRACE_CAUGHT_UP };

/** One message. */
struct cn_trace_msg {
	uint64_t id;     /**< unique */
	uint32_t sender; /**< node id */
	uint32_t len;
	bool safe;
	bool cut;     /**< cut in two by a change, with a silent member: joined nodes may lack it */
	uint8_t what; /**< enum cn_trace_what */
	uint8_t lag;  /**< enum cn_trace_lag */
	uint32_t group;
	uint32_t pid;
	bool delivered; /**< by some node */
	uint32_t frame; /**< in which it ended there */
	uint32_t offer; /**< record of its last offer; 0: none, or its sender has numbered it */
	bool sent_as_offer;
	cn_ns submitted; /**< when its client gave it to the daemon; 0: it has no client */
	struct cn_trace_list list;
};

/** One ring, and the number from which its frames are counted. */
struct cn_trace_ring {
	struct cn_ring_id id;
	uint32_t base;
	uint32_t again; /**< how often its id was used again, after a loss of storage */
	bool doubtful;  /**< its id may name two rings, as a storage was lost */
};

/** What the control plane handed over. */
struct cn_trace_install {
	uint32_t old; /**< ring, or NONE */
	uint32_t old_high, old_safe;
	struct cn_trace_list obliged;
	struct cn_trace_list trans;
	struct cn_trace_list members;
};

/** What a client saw of its group. */
struct cn_trace_view {
	uint32_t group;
	struct cn_trace_list members; /**< node, pid alternately */
	struct cn_trace_list left;    /**< node, pid alternately */
	struct cn_trace_list joined;  /**< node, pid alternately */
};

/** A growing array; `n` items at `at`. */
#define CN_TRACE_VEC(type)       \
	struct {                 \
		type *at;        \
		uint32_t n, cap; \
	}

/** Makes room for one more item in a CN_TRACE_VEC and counts it; it is zeroed. */
#define CN_TRACE_PUSH(vec)                                                               \
	((vec)->at = cn_trace_grow((vec)->at, &(vec)->cap, (vec)->n, sizeof *(vec)->at), \
		&(vec)->at[(vec)->n++])

/** A hash table from 64-bit keys to 32-bit values. */
struct cn_trace_map {
	uint64_t *key;
	uint32_t *val;
	uint32_t cap; /**< a power of two, or 0 */
	uint32_t n;
};

struct cn_trace {
	cn_ns now;
	bool storage_lost; /**< some node lost its storage in this run */
	bool packets;      /**< membership packets are written down, too */
	CN_TRACE_VEC(struct cn_trace_rec) rec;
	CN_TRACE_VEC(struct cn_trace_proc) proc;
	CN_TRACE_VEC(struct cn_trace_conf) conf;
	CN_TRACE_VEC(struct cn_trace_msg) msg;
	CN_TRACE_VEC(struct cn_trace_ring) ring;
	CN_TRACE_VEC(struct cn_trace_token) token;
	CN_TRACE_VEC(struct cn_trace_frame) frame;
	CN_TRACE_VEC(struct cn_trace_park) park;
	CN_TRACE_VEC(struct cn_trace_install) install;
	CN_TRACE_VEC(struct cn_trace_view) view;
	CN_TRACE_VEC(char *) text;
	CN_TRACE_VEC(uint32_t) pool;
	struct cn_trace_map conf_of;
	struct cn_trace_map msg_of;
	struct cn_trace_map ring_of;
	struct cn_trace_map park_of; /**< hash of its bytes -> index */
	uint32_t *last_conf; /**< [proc.n] last regular one of a process since its start, or NONE */
	uint32_t last_conf_cap;
};

/** An empty trace; memory that runs out ends the program. */
void cn_trace_init(struct cn_trace *t);
void cn_trace_fini(struct cn_trace *t);

/** More room for one item at index n. Ends the program if there is no memory. */
void *cn_trace_grow(void *at, uint32_t *cap, uint32_t n, size_t size);

/** The value under key, or NONE. */
uint32_t cn_trace_map_get(const struct cn_trace_map *m, uint64_t key);
/** Sets the value under key. */
void cn_trace_map_set(struct cn_trace_map *m, uint64_t key, uint32_t val);
void cn_trace_map_fini(struct cn_trace_map *m);

/** Mixes a number into a hash. */
uint64_t cn_trace_mix(uint64_t h, uint64_t v);
/** Hash of bytes. */
uint64_t cn_trace_bytes(uint64_t h, const void *data, size_t len);

/** Puts numbers into the pool. */
struct cn_trace_list cn_trace_list(struct cn_trace *t, const uint32_t *v, uint32_t n);
/** The numbers of a list; valid until the next one is added. */
const uint32_t *cn_trace_at(const struct cn_trace *t, struct cn_trace_list l);
/** True if v is in the list. */
bool cn_trace_has(const struct cn_trace *t, struct cn_trace_list l, uint32_t v);

/** Index of a process, a message, a ring; made when new. */
uint32_t cn_trace_proc(struct cn_trace *t, uint32_t node, uint32_t life);
uint32_t cn_trace_msg(struct cn_trace *t, const struct cn_trace_msg *m);
/** Index of a message that is known, or NONE. */
uint32_t cn_trace_msg_find(const struct cn_trace *t, uint64_t id);
uint32_t cn_trace_ring(struct cn_trace *t, struct cn_ring_id id);
/** Index of a ring that is known, or NONE. */
uint32_t cn_trace_ring_find(const struct cn_trace *t, struct cn_ring_id id);

/** A record of this kind, all else zero or NONE; fill it before the next call. */
struct cn_trace_rec *cn_trace_add(struct cn_trace *t, enum cn_trace_kind kind, uint32_t proc);

/** The events of extended virtual synchrony. */
void cn_trace_start(struct cn_trace *t, uint32_t proc);
void cn_trace_fail(struct cn_trace *t, uint32_t proc, bool left);
/** Configuration change; trans members may be none for a process that has no ring yet. */
void cn_trace_conf_change(struct cn_trace *t, uint32_t proc, const struct cn_conf_change *c);
void cn_trace_send(struct cn_trace *t, uint32_t proc, uint32_t msg);
void cn_trace_deliver(struct cn_trace *t, uint32_t proc, uint32_t msg, uint32_t seq);

/** A line of text for the transcript. */
void cn_trace_note(struct cn_trace *t, uint32_t proc, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

#endif
