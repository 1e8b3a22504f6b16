/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How an idle poll core waits: spin (a whole core, lowest latency), yield (sched_yield at most
 * turns), block (sleep on descriptors; the default). Also the loop's clock. No wake-up is lost:
 * before a sleep every queue is armed and looked at again.
 *
 * A sleep also polls the transport's sockets. So two steps need not read them: the one after a
 * sleep that has found them empty, and the one before the next sleep. Both do read if a timer is
 * due, which must not expire while its packet waits.
 */
#ifndef CN_IDLE_H
#define CN_IDLE_H

#include "rings/base/time.h"
#include "rings/wake/linger.h"

#include <stdbool.h>

struct cn_core_conf;

/** Descriptors of a transport at most. */
#define CN_IDLE_TRANSPORT_FDS 8u

/** Longest time for which CN_IDLE_YIELD spins for a peer's answer: a round trip in a rack. */
#define CN_IDLE_ANSWER_SPIN CN_US(30)

/** What CN_IDLE_YIELD does at its next idle turn. */
enum cn_idle_yield {
	CN_YIELD_ALWAYS,
	CN_YIELD_ONCE,       /**< there was work: its client gets the CPU */
	CN_YIELD_BEGIN_SPIN, /**< that client has had its turn */
	CN_YIELD_SPINNING
};

/** State of one waiting thread. All zero at first. */
struct cn_idle_waiter {
	struct cn_linger linger; /**< CN_IDLE_BLOCK */
	cn_ns receive_at;        /**< the next step need not receive before this time */
	cn_ns woken_before; /**< the deadline of the last sleep, if it is about to sleep again */
	bool has_polled;    /**< its last wait was no sleep */
	struct {
		enum cn_idle_yield next;
		cn_ns spin_until;
		uint32_t backoff; /**< grows with each spin that was in vain */
		uint32_t n_skips; /**< turns with work that no spin follows yet */
	} yield;
	/* Of a thread at normal priority. */
	cn_ns awake_since;  /**< its first turn without work since it slept; 0: none */
	bool default_slice; /**< it has given up its short time slice */
	/* Of a real-time thread. */
	cn_ns worked_at;    /**< the last turn with work */
	cn_ns steady_since; /**< the first turn with work after the last long gap */
	cn_ns bulk_until;   /**< when bulk traffic counts as over */
};

/** A stream's datagrams are full and come in short bursts, so each counts as so many requests. */
#define CN_IDLE_DATAGRAM_UNITS 16u

/**
 * @param work what a turn has found; the datagrams that it has sent or delivered are among that
 * @return its units for cn_idle_worked()
 * @role any
 */
static inline uint32_t cn_idle_units(uint32_t work, uint64_t datagrams)
{
	return work + (uint32_t)datagrams * (CN_IDLE_DATAGRAM_UNITS - 1);
}

/** A step with more work may have left packets in the sockets. */
#define CN_IDLE_SPARSE_WORK 4u
/** A step that takes longer may have set a timer that is due by its end. */
#define CN_IDLE_SPARSE_TIME CN_US(100)

/** Renews `receive_at` after the step that began at `now`. @role data */
static inline void cn_idle_stepped(struct cn_idle_waiter *w, cn_ns now, uint32_t work)
{
	w->receive_at = w->woken_before != 0 && work != 0 && work <= CN_IDLE_SPARSE_WORK
				? cn_ns_min(w->woken_before, now + CN_IDLE_SPARSE_TIME)
				: 0;
	w->woken_before = 0;
}

/** Tells the waiter that the turn which began at `now` found so many units of work. @role data */
void cn_idle_worked(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, uint32_t work);

/**
 * Waits until something may have happened or deadline has come, as the strategy says.
 *
 * @return true if it slept
 * @role data
 */
bool cn_idle_wait(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline);

/**
 * Tells how to sleep on the transport, once it is armed.
 *
 * @param ret         [CN_IDLE_TRANSPORT_FDS] its descriptors
 * @param ret_longest longest sleep, whatever arrives; CN_NEVER: any
 * @return how many descriptors
 * @role data
 */
uint32_t cn_idle_transport_fds(const struct cn_core_conf *conf, int *ret, cn_ns *ret_longest);

#endif
