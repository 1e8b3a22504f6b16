/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_service: the runs of run.h with clients outside the ring, which freeze, crash and resume, on
 * connections that break and hang.
 *
 *   service.c the replicas' side, and what the history says of sessions and timers
 *   clients.c the clients, and the predicates on what they see
 *   subscribers.c the results, and those who read them
 *   access.c  the replicas' access files, and the predicates on identities
 *   upgrade.c new rules, with and without a version
 *
 * D3 covers requests too. V1: a request that is done is in the history, and a resumed session tells
 * exactly how many are. V2: a session gets each reply once and in order, before its request is
 * done, and loses no unread one in a crash. V3: no answer is stale. V4: each timer fires once, and
 * not early. V5: a follower gets the history. V6: no client ends without a cause. V7: after the
 * faults all calls complete, all timers fire, and dead clients' sessions end. V8: a session has the
 * identity of all its clients, and is revoked if, and only if, that has lost its right. V9: a
 * write's version is within its program's range, and the same in each replay, reply, follower and
 * mirror. V10: the version rises only with each voter's answer, and does rise then. V11: replies
 * are found to differ just if they do, and `ok-to-stop` then lets only that replica stop.
 * V4 and D2 hold beside that replica too, although its replay has other timers. V12: a subscriber
 * gets each result once and in order, and nothing else. V13: it is too far behind only for a cause.
 * V14: an answer has exactly the writes up to its index.
 * V15: a client is slower to leave a silent replica only by the pause that this one has asked for.
 * V16: a timer can be cancelled just while it is pending and not due, and then never fires.
 */
#ifndef CN_SIM_DURABLE_SERVICE_H
#define CN_SIM_DURABLE_SERVICE_H

#include "tests/sim/durable/parts.h"
#include "tests/sim/durable/sockets.h"

#define SUBSCRIBERS 2u

struct request {
	uint32_t id;                      /**< in run.writes */
	uint16_t padding_len;             /**< of its replies [bytes] */
	char identity;                    /**< of its client; 0: none */
	uint64_t other;                   /**< a session that gets a reply too */
	cn_ns delay;                      /**< of a timer; 0: none */
	uint64_t cancels_ns, cancels_tag; /**< a timer that it cancels; 0: none */
};

extern struct cn_sim_port ports[SLOTS_MAX];

/** A reported loss or a recovery ends the promises to clients. */
#define EXPECT(condition, id, ...) \
	(run.n_restarts != 0 || (condition) ? (void)0 : VIOLATE(id, __VA_ARGS__))

/** @return the index of the write that made a session's reply, or 0 */
uint64_t service_reply_index(uint64_t session, uint64_t serial);
/** @return the version of the history's write at this index, or of the last one before */
uint32_t service_version_at(uint64_t index);
/** Whether the program cancels timers or can reach their limit, so that others change its state. */
bool service_sees_timers(void);
/** Has the request cancel a timer, if this run's program does that. */
void service_choose_timer(struct request *r);
uint64_t service_n_requests(uint64_t session);
/** Whether the history has ended the session, or dropped its replies. */
bool service_has_ended(uint64_t session);

bool access_is_on(void);
/** Whether a replica's file has ever denied this identity its right. */
bool access_may_refuse(char identity);
void access_begin(void);
void access_start(struct slot *s);
/** Checks a request or a session's end. */
void access_check_write(struct slot *s, const struct coronet_write *w);
/** Takes two names' rights away at all replicas, for good. */
void access_remove_names(void);
/** Whether no replica has a session of those names. */
bool access_is_enforced(void);
void access_close(void);

void clients_begin(void);
/** Whether all have their calls completed, and have followed to the end. */
bool clients_are_done(void);
void clients_kill(void);

void subscribers_begin(void);
/** @return the size of a new process's buffer of results [bytes] */
size_t subscribers_draw_cap(void);
/** @return whether a new process poses as one of a release without results */
bool subscribers_draw_age(void);
/** Whether all have got the last result. */
bool subscribers_are_done(void);
void subscribers_kill(void);

#endif
