/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what is sent when: the generators behind the modes of the command line. The session calls
 * them; they send through cn_load_session_send() and record times.
 */
#ifndef CN_LOAD_MODES_H
#define CN_LOAD_MODES_H

#include "apps/bench/histogram.h"
#include "apps/bench/load_options.h"
#include "apps/bench/poisson.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_load_session;

/** A message that takes longer than this one way is counted as late. */
#define CN_LOAD_LATE CN_MS(1)

/** What a generator wants next. */
enum cn_load_next {
	CN_LOAD_NEXT_NOW,  /**< call again at once */
	CN_LOAD_NEXT_BUSY, /**< the daemon has no room: call again after a dispatch or a sleep */
	CN_LOAD_NEXT_WAIT, /**< nothing until a message arrives or due_at comes */
	CN_LOAD_NEXT_DONE, /**< all is sent, and answered if the mode waits for answers */
};

/** The state of one process's generator. Zeroed before cn_load_modes_start(). */
struct cn_load_generator {
	const struct cn_load_options *opt;
	uint64_t n_next;   /**< seq of the next message */
	uint32_t len_next; /**< its length, 0 if not drawn yet; kept while the daemon is busy */
	uint32_t len_sent; /**< length of the latest message */
	uint64_t random;   /**< state of the lengths' random numbers */
	cn_ns began_at;    /**< when sending began */
	cn_ns due_at;      /**< when the next message is due (rate, pause); CN_NEVER: not known */
	cn_ns sent_at; /**< when the next message, or that in flight, was first tried; 0: not yet */
	bool in_flight;              /**< a message waits for its delivery or answer */
	bool is_done;                /**< CN_LOAD_NEXT_DONE was returned */
	struct cn_histogram latency; /**< without the warm-up */

	/* Of the mode arrivals. */
	struct cn_poisson times;
	cn_ns arrival_at; /**< when the next message is due; 0: none is drawn yet */
	uint64_t n_late;  /**< of the others' messages, those that took over CN_LOAD_LATE */
	cn_ns early_ns;   /**< the most by which a message has arrived before its stamp */
};

/**
 * Begins at GO.
 *
 * @param g   zeroed generator
 * @param opt outlives g
 * @param now [ns]
 * @role any
 */
void cn_load_modes_start(struct cn_load_generator *g, const struct cn_load_options *opt, cn_ns now);

/**
 * Sends what is due, up to a bounded burst. May be called from within a delivery.
 *
 * @param g started generator
 * @param s session in CN_LOAD_RUN
 * @return what it wants next; CN_LOAD_NEXT_WAIT for modes that send nothing
 * @role any
 */
CN_MUST_CHECK enum cn_load_next cn_load_modes_pump(
	struct cn_load_generator *g, struct cn_load_session *s);

/**
 * Notes the delivery of an own message (latency, rate) or of the answer to one (pingpong).
 *
 * @param g   started generator
 * @param seq its number
 * @param now when it was delivered [ns]
 * @role any
 */
void cn_load_modes_delivered(struct cn_load_generator *g, uint64_t seq, cn_ns now);

/**
 * Notes another process's message that has a stamp. One that arrives before its stamp proves that
 * this host's clock is behind the sender's.
 *
 * @param g    generator, started or not
 * @param h    the message's header; only DATA is timed
 * @param wall when it was delivered, on CLOCK_REALTIME [ns]
 * @role any
 */
void cn_load_modes_arrived(struct cn_load_generator *g, const struct cn_load_header *h, cn_ns wall);

/**
 * Says whether the mode needs to know of deliveries of this kind, so that others need not read the
 * clock for each message.
 *
 * @param mode   of this process
 * @param answer true for an answer, false for an own message
 * @return true if cn_load_modes_delivered() is to be called
 * @role any
 */
bool cn_load_modes_timed(enum cn_load_mode mode, bool answer);

#endif
