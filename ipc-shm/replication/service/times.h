/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * All times of the service. A client's are given by its `session_timeout_ms` and `failover_ms`, or
 * are fractions of these; the comments have the values for the defaults, 10 s and 500 ms.
 */
#ifndef CN_SERVICE_TIMES_H
#define CN_SERVICE_TIMES_H

#include "rings/base/time.h"

/* A client. */

/** Between two PINGs of an idle client, and its longest wait for a handshake: 2.5 s. */
#define CN_CLIENT_PING_INTERVAL(timeout) ((timeout) / 4)
/** A client that expects input sends a PING after so much silence: 125 ms. */
#define CN_CLIENT_PROBE_AFTER(failover) ((failover) / 4)
/** The wait for a replica that may be in a slow query(), or behind too long a backlog: 5 s. */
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
/** A session whose client all replicas have refused for so long has expired: 20 s. */
#define CN_CLIENT_REFUSED_FOR_GOOD(timeout) (2 * (timeout))

#endif
