/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bell of a client's descriptor: a stream socket that is readable exactly while records wait in
 * the client's ring. The daemon rings (one byte) on the change from empty to not empty only; the
 * client takes that byte when it has emptied the ring. Server and client library use it around the
 * ring of rings/ring/spsc_var.h. Logic only: bytes are sent and taken by the caller.
 *
 * The armed word holds 0, or the position up to which the client has seen the ring empty, with the
 * lowest bit set. At rest: word 0 and one byte in the socket, or word not 0 and no byte. The
 * position is what a plain flag lacks: a daemon that published, was held up before it looked at the
 * word, and meets a client that has taken those records and armed again, must not ring for them.
 *
 * Both sides are made of steps with one shared access each, so that a test can walk through all
 * their interleavings. Several threads of a client may dispatch, but each holds the lock that
 * guards the ring's consumer throughout cn_bell_rest().
 */
#ifndef CN_BELL_H
#define CN_BELL_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** What a step came to. */
enum cn_bell_state {
	CN_BELL_ARM,    /**< client: next: arm the word */
	CN_BELL_LOOK,   /**< client: next: look at the ring again. daemon: next: look at the word */
	CN_BELL_DISARM, /**< client: next: a record came meanwhile, take the arming back */
	CN_BELL_TAKE,   /**< client: next: take one byte, ring empty */
	CN_BELL_RETAKE, /**< client: next: take one byte, the daemon rang again */
	CN_BELL_CLAIM,  /**< daemon: next: take the right to send */
	CN_BELL_SEND,   /**< daemon: done, one byte must be sent */
	CN_BELL_QUIET,  /**< daemon: done, nothing to send */
	CN_BELL_IDLE,   /**< client: done, ring empty and descriptor not readable */
	CN_BELL_BUSY    /**< client: done, records wait and descriptor readable (or about to be) */
};

/** What the client's side needs of its surroundings. Neither may call back into the bell. */
struct cn_bell_ops {
	/** True if a record is published behind pos. */
	bool (*more)(void *env, uint64_t pos);
	/** Takes exactly one byte from the socket, waiting if the daemon is just about to send it.
	 * 0 or -errno; -ENOTCONN if the daemon is gone. */
	int (*take)(void *env);
};

/** A client that goes to rest, between two steps. */
struct cn_bell_rest {
	enum cn_bell_state state; /**< what comes next */
	bool due;                 /**< a byte is in the socket, or on its way */
	uint64_t pos;             /**< where the client saw the ring empty */
};

/** A daemon that rings, between two steps. */
struct cn_bell_ring {
	enum cn_bell_state state; /**< what comes next */
	uint64_t published;       /**< the ring's published index */
	uint64_t seen;            /**< the word as looked at */
};

/**
 * Puts the word into its first state: rung. The daemon sends the byte once the client listens; it
 * has nothing else to send until the client has taken that one.
 *
 * @param armed the word
 * @return nothing
 * @role any
 */
void cn_bell_init(uint64_t *armed);

/**
 * For a client that runs the daemon's side itself: publications until cn_bell_unmute() send no
 * byte. The client reads the ring after that, and does not sleep while records wait.
 *
 * @return the word as it was, for cn_bell_unmute()
 * @role any (the client)
 */
CN_MUST_CHECK uint64_t cn_bell_mute(uint64_t *armed);

/** Ends cn_bell_mute(), which has returned `before`. @role any (the client) */
void cn_bell_unmute(uint64_t *armed, uint64_t before);

/**
 * Rings after a publication, if the client rests. A hostile client can make it answer anything, at
 * the price of one byte a publication.
 *
 * @param armed     the word, in memory that the client can write
 * @param published the ring's published index [bytes], a multiple of 8
 * @return true: send one byte now, without blocking. O(1).
 * @role any (the producer)
 */
CN_MUST_CHECK bool cn_bell_ring(uint64_t *armed, uint64_t published);

/**
 * Goes to rest after the ring was seen empty. Called before every return to the application with an
 * empty ring; also right if nothing was ever taken.
 *
 * @param armed the word
 * @param pos   the cursor at which the ring was empty [bytes], a multiple of 8
 * @param ops   surroundings
 * @param env   handed to ops
 * @return 0: at rest; 1: records came meanwhile, go on reading; -errno of take()
 * @role any (the consumer)
 */
CN_MUST_CHECK int cn_bell_rest(
	uint64_t *armed, uint64_t pos, const struct cn_bell_ops *ops, void *env);

/**
 * Begins a ringing that is walked step by step.
 *
 * @param published as for cn_bell_ring()
 * @return the ringing, before its first step
 * @role any (the producer)
 */
struct cn_bell_ring cn_bell_ring_begin(uint64_t published);

/**
 * Makes one step.
 *
 * @param r     ringing, not done
 * @param armed the word
 * @return the new state; done at SEND and QUIET
 * @role any (the producer)
 */
enum cn_bell_state cn_bell_ring_step(struct cn_bell_ring *r, uint64_t *armed);

/**
 * Begins a rest that is walked step by step.
 *
 * @param pos as for cn_bell_rest()
 * @return the rest, before its first step
 * @role any (the consumer)
 */
struct cn_bell_rest cn_bell_rest_begin(uint64_t pos);

/**
 * Makes one step.
 *
 * @param r     rest, not done
 * @param armed the word
 * @param ops   surroundings
 * @param env   handed to ops
 * @return 0: r->state tells what comes next, done at IDLE and BUSY; -errno of take()
 * @role any (the consumer)
 */
CN_MUST_CHECK int cn_bell_rest_step(
	struct cn_bell_rest *r, uint64_t *armed, const struct cn_bell_ops *ops, void *env);

#endif
