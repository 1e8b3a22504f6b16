/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clients that have had no request for CN_DESK_PARK_NS. The client poller does not serve them;
 * it only compares their queues' indexes with those that it has seen last.
 *
 * - A *recent sender* is checked at every poll, so its doorbell stays disarmed and it sends without
 *   a system call. Only a poller that never sleeps has any.
 * - Every other client is *parked*: its doorbell is armed, and each poll checks a few in turn.
 */
#ifndef CN_IDLE_CLIENTS_H
#define CN_IDLE_CLIENTS_H

#include "ipc-shm/server/desk_client.h"

/** The limit on recent senders. Each adds a load to every idle poll. */
#define CN_IDLE_RECENT_MAX 64u

/** What a check of one client reads. The client's own struct would cost further cache misses. */
struct cn_idle_client {
	const uint64_t *submit; /**< the published index of its submit queue */
	uint64_t submit_seen;
	const uint64_t *direct; /**< the published index of its direct queue, or a constant 0 */
	uint64_t direct_seen;
	struct cn_client *c;
};

struct cn_idle_set {
	struct cn_idle_client *of; /**< [n] in no order */
	uint32_t n;
};

struct cn_idle_clients {
	struct cn_idle_set parked;
	uint32_t parked_at; /**< index of the next parked client to check */
	cn_ns parked_since; /**< since when some parked clients have not been checked */
	struct cn_idle_set recent;
	cn_ns recent_due; /**< when even a busy poll checks the recent senders */
	cn_ns direct_due; /**< when the recent senders' unused direct queues are checked */
};

/** @param s all zero. @return 0, -ENOMEM. @role control */
CN_MUST_CHECK int cn_idle_clients_init(struct cn_idle_clients *s, uint32_t n_clients);
/** @role control */
void cn_idle_clients_fini(struct cn_idle_clients *s);

/**
 * Takes a client off the hot list, unless it has a new request. It may displace the sender whose
 * last message is the oldest.
 *
 * @role owner
 */
void cn_idle_clients_add(struct cn_desk *d, struct cn_client *c);

/** Puts an idle client at the end of the hot list. @role owner */
void cn_idle_clients_wake(struct cn_desk *d, struct cn_client *c);

/**
 * Wakes idle clients that have a new request.
 *
 * @param busy this poll has found requests, which wait for the check
 * @role owner
 */
void cn_idle_clients_poll(struct cn_desk *d, bool busy);

/** Parks or wakes each recent sender, which could not end a sleep of the poller. @role owner */
void cn_idle_clients_park_all(struct cn_desk *d);

#endif
