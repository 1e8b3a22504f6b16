/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory that daemon and clients share: who writes which cache line. Two objects besides the data
 * areas of the two rings: `struct cn_shared`, one per client, which both write; `struct
 * cn_ipc_page`, one per daemon, which every client reads.
 *
 * The daemon keeps its own copy of everything that matters to it. From a client's memory it reads
 * only ring indexes, record headers and the words `armed` and `sleeping`, once each.
 */
#ifndef CN_SHARED_H
#define CN_SHARED_H

#include "ipc-shm/proto/reply.h"
#include "rings/base/bits.h"
#include "rings/ring/spsc_var.h"

#include <stddef.h>
#include <stdint.h>

/** Size of a ring's data area [bytes]; one hugepage. It holds the largest event and record. */
#define CN_SHARED_RING (2u << 20)
_Static_assert(CN_SPSC_VAR_BYTES(CN_EVENT_MAX) <= CN_SHARED_RING, "the largest event fits");

/**
 * Size of the direct queue's data area [bytes]. That is a cpg client's second submit queue, for
 * requests that need no token: the first frees nothing behind a message that waits for one.
 */
#define CN_SHARED_DIRECT (1u << 20)

/** A reply slot for each plane that answers. */
enum cn_shared_plane { CN_SHARED_DATA, CN_SHARED_CONTROL, CN_SHARED_PLANES };

/** Control words of one client. */
struct cn_shared {
	/** Client to daemon. `armed` is the doorbell's (rings/wake/wake.h). */
	struct cn_spsc_var_ctl submit;
	/** Daemon to client. `armed` is the bell's (rings/wake/bell.h). */
	struct cn_spsc_var_ctl deliver;
	/** Set by the client, cleared by both: it sleeps on that slot. A line each. */
	struct {
		uint32_t word __attribute__((aligned(CN_CACHE_LINE)));
	} sleeping[CN_SHARED_PLANES];
	/** Written by the daemon: each by one plane. */
	struct cn_reply_slot reply[CN_SHARED_PLANES];
	/** Client to daemon, with the doorbell of `submit`. */
	struct cn_spsc_var_ctl direct;
	/** Set by the daemon before it hangs up, so that its heartbeat does not hide that. */
	uint32_t disconnected;
};
_Static_assert(offsetof(struct cn_shared, deliver) == 6 * CN_CACHE_LINE, "one writer a line");
_Static_assert(offsetof(struct cn_shared, sleeping) == 12 * CN_CACHE_LINE, "one writer a line");
_Static_assert(offsetof(struct cn_shared, reply) == 14 * CN_CACHE_LINE, "one writer a line");
_Static_assert(
	offsetof(struct cn_shared, direct) == 14 * CN_CACHE_LINE + 2 * 17408, "layout is shared");

/** Bytes of the object that holds a struct cn_shared, on any host; rings/arena/shm.h rounds up. */
#define CN_SHARED_SIZE 36864u
_Static_assert(sizeof(struct cn_shared) <= CN_SHARED_SIZE, "fits");

/** Counters of the IPC, written by the data plane. name, help */
#define CN_IPC_STATS(X)                                                        \
	X(clients, "connected clients")                                        \
	X(opened, "client connections opened")                                 \
	X(closed, "client connections closed")                                 \
	X(refused, "clients that a service refused")                           \
	X(requests, "client requests read")                                    \
	X(messages, "messages taken from clients")                             \
	X(message_bytes, "bytes of the messages from clients")                 \
	X(dropped, "client requests that were not valid messages")             \
	X(replies, "answers given by the data plane")                          \
	X(events, "events given to clients")                                   \
	X(event_bytes, "bytes of the events for clients")                      \
	X(buffered, "events that did not fit into a client's ring")            \
	X(backlog, "bytes buffered now")                                       \
	X(backlog_peak, "most bytes ever buffered for one client")             \
	X(bells, "bytes sent to wake clients")                                 \
	X(wakes, "doorbells that clients rang")                                \
	X(parks, "clients that fell idle")                                     \
	X(slowed, "polls at which slow clients slowed the ring")               \
	X(cut_slow, "clients disconnected for reading too slowly")             \
	X(cut_backlog, "clients disconnected at ipc.client_backlog")           \
	X(cut_memory, "clients disconnected for lack of memory")               \
	X(cut_protocol, "clients disconnected for violating the IPC protocol") \
	X(held, "times a sender was held back for a slow reader of its group") \
	X(lag_reports, "messages sent to the ring about slow readers on this node")

/** Those of them that are current values, not counters. */
#define CN_IPC_GAUGES(X) X(clients) X(backlog) X(backlog_peak)

struct cn_ipc_stats {
#define CN_IPC_STAT(name, help) uint64_t name; /**< help */
	CN_IPC_STATS(CN_IPC_STAT)
#undef CN_IPC_STAT
};

/** How often a polling daemon writes `heartbeat_ns`. */
#define CN_IPC_HEARTBEAT_NS 500000u

/** In cn_ipc_page.features: the daemon knows CN_REQ_CPG_BARRIER. */
#define CN_IPC_BARRIER_MARKERS 0x1u

/** The daemon's page; read-only for clients. Written by the data plane alone once it runs. */
struct cn_ipc_page {
	uint32_t size;     /**< sizeof this struct; the counters follow the gate */
	uint32_t node;     /**< node id */
	uint32_t features; /**< constant; 0 up to release 0.9.0 */
	/** What a new marker holds (ipc-shm/server/barrier_marker.h). It only grows. */
	uint64_t marker_ticket;
	/** enum cn_gate */
	uint32_t gate __attribute__((aligned(CN_CACHE_LINE)));
	/**
	 * CLOCK_MONOTONIC at a recent poll. While it is fresh, a client knows without a system call
	 * that the daemon runs. It stays 0 in a daemon that may sleep.
	 */
	uint64_t heartbeat_ns;
	struct cn_ipc_stats stats __attribute__((aligned(CN_CACHE_LINE)));
};
_Static_assert(offsetof(struct cn_ipc_page, gate) == CN_CACHE_LINE, "a line of its own");

/** Bytes of the object that holds a struct cn_ipc_page. */
#define CN_IPC_PAGE_SIZE 4096u
_Static_assert(sizeof(struct cn_ipc_page) <= CN_IPC_PAGE_SIZE, "fits");

#endif
