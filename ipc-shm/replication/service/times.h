/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * All times of the service. A client's are given by its `session_timeout_ms` and `failover_ms`, or
 * are fractions of these; the comments have the values for the defaults, 10 s and 500 ms. A
 * replica's are in sweeps, which take 100 ms; the simulator makes them shorter.
 */
#ifndef CN_SERVICE_TIMES_H
#define CN_SERVICE_TIMES_H

#include "rings/base/time.h"

/* A client. */

/** Between two PINGs of an idle client, and its longest wait for a handshake: 2.5 s. */
#define CN_CLIENT_PING_INTERVAL(timeout) ((timeout) / 4)
/** A client that expects input sends a PING after so much silence: 125 ms. */
#define CN_CLIENT_PROBE_AFTER(failover) ((failover) / 4)
/** The wait for a replica that may be in a slow callback, or behind too long a backlog: 5 s. */
#define CN_CLIENT_LONG_WAIT(timeout) ((timeout) / 2)
/** The pause after all addresses have failed doubles from the first to the longest: 1 s. */
#define CN_CLIENT_FIRST_BACKOFF            CN_MS(5)
#define CN_CLIENT_LONGEST_BACKOFF(timeout) cn_ns_min((timeout) / 10, CN_SEC(1))
/** A name's first look-up holds up the hosts behind it for at most so long: 500 ms. */
#define CN_CLIENT_NAME_WAIT(failover, connect_timeout) cn_ns_min(failover, (connect_timeout) / 4)
/** Between two checks whether a look-up of this age has ended: up to 50 ms. */
#define CN_CLIENT_LOOKUP_CHECK(age) cn_ns_min((age) / 4, CN_MS(50))
/** The least time between two look-ups of a name. */
#define CN_CLIENT_RESOLVE_INTERVAL CN_SEC(1)
/** A client that is refused for so long gives up, since its session has expired: 20 s. */
#define CN_CLIENT_REFUSED_FOR_GOOD(timeout) (2 * (timeout))

/* A replica. */

#define CN_SERVER_SWEEP CN_MS(100)
/** For the handshake and HELLO; for a GOODBYE; for a snapshot's chunk. */
#define CN_SERVER_GREETING CN_SEC(5)

/** Between two checks whether keys, certificates or the access file have changed. */
#define CN_SERVER_FILES_INTERVAL CN_MS(500)
/** Between two readings of such files while they are bad and do not change. */
#define CN_SERVER_FILES_RETRY CN_SEC(5)
/** A refusal stays in the report for so long; a daemon reads reports each second. */
#define CN_SERVER_REFUSAL_SHOWN CN_SEC(2)
/** Between two lines about the refusals of one host for one cause. */
#define CN_SERVER_REFUSAL_REPEAT CN_SEC(60)

/** A PONG that takes longer to send was preempted, which fewer PINGs would not prevent. */
#define CN_SERVER_PONG_COST_MAX CN_US(40)

/** A connection's turn at query(), and a step's time for all queries: 1 ms. */
#define CN_SERVER_QUERY_SLICE(sweep) ((sweep) / 100)
/** Behind a longer query, others wait as long while there is other work, but at most 100 ms. */
#define CN_SERVER_QUERY_PAUSE_MAX(sweep) (sweep)
/** The same for its own connection's next query, while other connections have some: 1 s. */
#define CN_SERVER_QUERY_DEBT_MAX(sweep) (10 * (sweep))
/** A step's time for handshakes is what all else has taken since the last: 0.1 to 20 ms. */
#define CN_SERVER_HANDSHAKE_SLICE_MIN(sweep) ((sweep) / 1000)
#define CN_SERVER_HANDSHAKE_SLICE_MAX(sweep) ((sweep) / 5)
/** A step's time for results, and for the replies that others have caused: 1 ms each. */
#define CN_SERVER_SEND_SLICE(sweep) ((sweep) / 100)
/** Between two turns of the followers, and between two of the subscribers. */
#define CN_SERVER_FEED_PAUSE_MIN CN_MS(1)
#define CN_SERVER_FEED_PAUSE_MAX CN_MS(20)

/** An election is over within so many sweeps; after them the clients try another replica. */
#define CN_SERVER_OUTAGE_SWEEPS 3u
/** Replicas that do not lead wait so many sweeps longer, so that few entries are void. */
#define CN_SERVER_STAND_IN_SWEEPS 2u
/** A replica that has not run for so many sweeps may have counted as failed. */
#define CN_SERVER_LAPSE_SWEEPS 10u
/** A session without a serving owner, whose name a replica has never had, ends after 10 s. */
#define CN_SERVER_UNLISTED_SWEEPS 100u
/** A crowd of clients counts as still failing over for so many sweeps. */
#define CN_SERVER_CROWD_SWEEPS 3u
/** Meanwhile a session without a connection has so many times its timeout. */
#define CN_SERVER_CROWD_FACTOR 4u
/** However late a sweep is, it counts as at most this much of a session's silence: 1.25 s. */
#define CN_SERVER_SILENCE_STEP_MAX(timeout) ((timeout) / 8)

#endif
