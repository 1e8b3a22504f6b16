/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One process's part in a run: connection to the daemon, the group, the common start and end, and
 * the bookkeeping of what arrives. load_modes.h decides what is sent when.
 *
 * A run, in the total order of the group itself, so that it works over any number of hosts:
 *   1. Each process joins and waits until the group has all members, then sends READY with its
 * role.
 *   2. When all READY are there, the member with the lowest (nodeid, pid) sends GO.
 *   3. From GO on the senders send. Each ends with DONE, which says how many messages it sent.
 *   4. With the last DONE everybody freezes its tally and sends it as RESULT.
 *   5. With the last RESULT everybody knows what everybody saw, and leaves.
 * A member that leaves before 5 ends the run for all: its figures would mean nothing.
 *
 * One thread, and one session per process.
 */
#ifndef CN_LOAD_SESSION_H
#define CN_LOAD_SESSION_H

#include "apps/bench/histogram.h"
#include "apps/bench/load_options.h"
#include "apps/bench/load_wire.h"
#include "apps/bench/tally.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <corosync/corotypes.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Longer messages are not sent from within a delivery: a call that blocks there would keep the
 * delivered message's room occupied, and so hold up the daemon. Their senders take few messages at
 * a time instead. */
#define CN_LOAD_NESTED_LEN_MAX 262144u
#define CN_LOAD_LONG_PER_TURN  8u

struct cn_load_api;

/** How far the run has come at this member. */
enum cn_load_phase {
	CN_LOAD_GATHER,  /**< waiting for members and their READY */
	CN_LOAD_RUN,     /**< between GO and the last DONE */
	CN_LOAD_RESULTS, /**< waiting for RESULTs */
	CN_LOAD_OVER,    /**< all is known */
	CN_LOAD_FAILED,  /**< error says why */
};

/** Result of an attempt to send. */
enum cn_load_sent {
	CN_LOAD_SENT,   /**< the daemon has it */
	CN_LOAD_BUSY,   /**< not now; dispatch, then try again */
	CN_LOAD_BROKEN, /**< the session is CN_LOAD_FAILED now */
};

/** A process of the run, as seen here. */
struct cn_load_member {
	struct cn_tally_sender from;
	enum cn_load_role role;
	bool is_ready;
	bool is_done;
	bool has_result;
	uint64_t n_announced; /**< messages sent, by its DONE */
	struct cn_load_result result;
};

/** A run at one member. Zeroed before cn_load_session_open(). Read freely; only this file writes
 * it. */
struct cn_load_session {
	const struct cn_load_options *opt;
	const struct cn_load_api *api; /**< NULL: closed */
	enum cn_load_phase phase;
	char error[256];
	struct cn_load_generator *generator;

	uint32_t nodeid;
	uint32_t pid;
	struct cn_load_member members[CN_LOAD_MEMBERS_MAX];
	uint32_t n_members;
	uint32_t own_idx;   /**< of this process among the members */
	uint32_t last_from; /**< index of the member that sent the latest message */
	uint32_t to_send;   /**< control messages due, as bits 1 << enum cn_load_kind */

	struct cn_tally tally;
	uint64_t digest;    /**< of the tally when it was frozen */
	uint64_t n_foreign; /**< messages that no bench process sent */
	cn_ns go_at;        /**< GO delivered here */
	cn_ns done_at;      /**< last DONE delivered here */
	cn_ns own_done_at;  /**< own DONE delivered here; 0 if this member sends nothing */
	cn_ns heard_at;     /**< last sign of life; 0: just now, the loop fills in the time */
	uint64_t n_own;     /**< own DATA delivered here */

	uint64_t n_sent;  /**< own DATA that the daemon took */
	uint64_t n_pongs; /**< own PONG that the daemon took */
	uint64_t n_bytes_sent;
	uint64_t n_try_again; /**< refused for now: CS_ERR_TRY_AGAIN and the like */
	uint64_t n_interrupt; /**< long messages cut by a change of the group: CS_ERR_INTERRUPT */
	bool pong_due;        /**< a question waits for its answer */
	uint64_t pong_seq;
	uint32_t pong_len;

	uint8_t *pool;  /**< [len_max + CN_LOAD_POOL_SLACK bytes] random bytes */
	size_t len_max; /**< longest message that it sends [bytes] */
};

/**
 * Connects to the daemon (waiting for it, as the options say), and asks to join the group.
 *
 * @param s   zeroed session; owns what is opened until cn_load_session_close()
 * @param opt must outlive s
 * @param g   generator of this process, attached to s; outlives s
 * @return 0; -1 and s->error tells why
 * @role any
 */
CN_MUST_CHECK int cn_load_session_open(
	struct cn_load_session *s, const struct cn_load_options *opt, struct cn_load_generator *g);

/**
 * Does the run to its end.
 *
 * @param s open session
 * @return 0 when it is CN_LOAD_OVER; -1 and s->error tells why
 * @role any
 */
CN_MUST_CHECK int cn_load_session_run(struct cn_load_session *s);

/**
 * Leaves the group and frees all.
 *
 * @param s session, open or half-open or closed
 * @role any
 */
void cn_load_session_close(struct cn_load_session *s);

/**
 * Sends one message of the load; called by the generator. Never waits for more room.
 *
 * @param s    session in CN_LOAD_RUN
 * @param kind CN_LOAD_DATA or CN_LOAD_PONG
 * @param seq  its number; the same again after CN_LOAD_BUSY
 * @param len  [bytes, CN_LOAD_HEADER_LEN..s->len_max]
 * @return what became of it
 * @role any
 */
CN_MUST_CHECK enum cn_load_sent cn_load_session_send(
	struct cn_load_session *s, enum cn_load_kind kind, uint64_t seq, uint32_t len);

/**
 * The clock of all times of a run.
 *
 * @return CLOCK_MONOTONIC
 * @role any
 */
cn_ns cn_load_session_now(void);

/* For the ways of load_api.h. */

struct cn_load_address {
	uint32_t nodeid;
	uint32_t pid;
};

/** A change of the group's members. */
struct cn_load_change {
	size_t n_members;
	struct cn_load_address members[CN_LOAD_MEMBERS_MAX]; /**< the first ones, ascending */
	struct cn_load_address who; /**< one that has left; if none has, one that has joined */
	bool is_loss;
};

/** Takes a delivered message; may send. @role any */
void cn_load_session_message(
	struct cn_load_session *s, uint32_t nodeid, uint32_t pid, const void *msg, size_t len);

/** Takes a change of the group. @role any */
void cn_load_session_change(struct cn_load_session *s, const struct cn_load_change *c);

/** Ends the run. The first reason is kept; later ones follow from it. @role any */
__attribute__((format(printf, 2, 3))) void cn_load_session_fail(
	struct cn_load_session *s, const char *format, ...);

/** Ends the run unless the call `what` has succeeded. @return rc == CS_OK. @role any */
bool cn_load_session_ok(struct cn_load_session *s, const char *what, cs_error_t rc);

/**
 * Repeats a call until it works or the time to connect is over: a daemon refuses for a while when
 * it starts or its ring is being formed.
 *
 * @param connects the call is also repeated while no daemon answers
 * @return false: the run has failed
 * @role any
 */
bool cn_load_session_retry(
	struct cn_load_session *s, const char *what, cs_error_t (*call)(void), bool connects);

#endif
