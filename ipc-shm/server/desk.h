/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's half on the data plane: polls the clients' submit rings, hands requests to services,
 * gives the clients' messages to the ordering core in turn, and puts the services' events into the
 * deliver rings. The control half (server.h) hands clients over and takes them back; the two share
 * nothing else and know neither the poll core nor the control thread's loop.
 *
 * The functions marked "source" have the meaning and signature of the operations of the same names
 * in struct cn_source_ops (dataplane/core/core.h), so that the daemon fills its table with them.
 *
 * A client is polled while it has traffic. After CN_DESK_PARK_NS without any it is parked: its
 * doorbell is armed, so that it costs next to nothing, and its next request rings. When the data
 * plane sleeps all doorbells are armed. One that never sleeps does not park its recent senders
 * (idle_clients.h).
 */
#ifndef CN_DESK_H
#define CN_DESK_H

#include "ipc-shm/proto/service.h"
#include "ipc-shm/proto/shared.h"
#include "ipc-shm/server/desk_item.h"
#include "rings/base/batch.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/msg.h"
#include "rings/base/time.h"

struct cn_desk;
struct cn_flow_chunk;
struct cn_port;

/** Time without a request after which a client is parked [ns]. */
#define CN_DESK_PARK_NS CN_MS(1)

/** Settings. Pointers outlive the desk. */
struct cn_desk_conf {
	uint32_t size;            /**< sizeof this struct */
	uint32_t n_clients;       /**< slots for clients */
	uint64_t backlog;         /**< bytes buffered for a slow client */
	cn_ns patience;           /**< 0: never slow senders, cut off at the bound */
	struct cn_ipc_page *page; /**< gate and counters; the desk writes them */
	struct cn_port *port;     /**< the control plane's own way to the ring, or NULL */
	uint32_t copy_max; /**< services get copies of requests, up to this many bytes; 0: they read
			      the client's memory */
	uint32_t park_above; /**< idle clients are parked only if there are more clients */
	bool never_sleeps;   /**< recent senders are not parked, and the page has a heartbeat */
	/** Of service CN_SERVICE_CPG; NULL: slow clients slow the whole ring. */
	const struct cn_backpressure_ops *backpressure;
	const struct cn_batch_ops *batches; /**< of that service too; or NULL */
	/** An event to the control half. @return false: no room, it is tried again. @role owner */
	bool (*event)(void *env, const struct cn_desk_item *it);
	/** Whether requests have had enough time: the next poll continues with the next client.
	 * NULL: each poll serves all. @role owner */
	bool (*enough)(void *env);
	/** Makes a chunk for events when none is left: one call of a service may need more than
	 * polls bring. NULL: this thread may not allocate, chunks come only by command. */
	struct cn_flow_chunk *(*chunk)(void *env);
	void *env;
};

/** @return 0, -EINVAL, -ENOMEM, -errno. *ret untouched on failure. @role control, at start */
CN_MUST_CHECK int cn_desk_open(const struct cn_desk_conf *conf, struct cn_desk **ret);

/**
 * Ends the desk. It forgets its clients without telling their services; they are the control half's
 * again. NULL is fine. @role control, after the data plane has ended
 */
void cn_desk_close(struct cn_desk *d);

/**
 * Adds a service.
 *
 * @param service number, below CN_SERVICES_MAX
 * @param ops     table; outlives the desk
 * @param svc     handed to its operations
 * @return 0; -EINVAL, -EEXIST
 * @role control, before the data plane runs
 */
CN_MUST_CHECK int cn_desk_service(
	struct cn_desk *d, uint16_t service, const struct cn_client_ops *ops, void *svc);

/**
 * Starts or stops watching a client's doorbell.
 *
 * @param fd the doorbell's eventfd
 * @param id the client's
 * @return 0, -errno
 * @role control
 */
CN_MUST_CHECK int cn_desk_doorbell_add(struct cn_desk *d, int fd, uint64_t id);
void cn_desk_doorbell_del(struct cn_desk *d, int fd);

/** What a service may ask for: see struct cn_client_api. @role owner */
extern const struct cn_client_api cn_desk_api;

/** A command of the control half, kinds enum cn_desk_cmd. @role owner */
void cn_desk_command(struct cn_desk *d, const struct cn_desk_item *it);

/** Sets what the libraries do with multicasts from now on. @role owner */
void cn_desk_gate(struct cn_desk *d, enum cn_gate gate);

/**
 * Lets conf.backpressure, which must be set, deal with its slow clients until the gate closes.
 * Meanwhile they slow the whole ring only as a last resort; see watermark.h.
 *
 * @role owner
 */
void cn_desk_backpressure_start(struct cn_desk *d);

/**
 * Whether every client that lags could take the largest event now; see struct cn_delivery_ops.
 *
 * @return false: delivery waits
 * @role owner
 */
CN_MUST_CHECK bool cn_desk_ready(const struct cn_desk *d);

/** Source: takes requests, moves events on. desk: struct cn_desk. @return work done @role owner */
uint32_t cn_desk_poll(void *desk, cn_ns now);
/** Source. @return first message to send, or NULL; it stays first until it is sent @role owner */
const struct cn_out *cn_desk_next(void *desk);
/** Source: marks the first message, and those in the port and the clients' queues. @role owner */
void cn_desk_mark(void *desk);
/** Source. @return as cn_desk_next(), but only a marked message @role owner */
const struct cn_out *cn_desk_next_marked(void *desk);
/** Source: it is in frames now. @role owner */
void cn_desk_sent(void *desk);
/** Source: the same; then puts that client's next messages into space. @role owner */
void cn_desk_sent_batch(void *desk, struct cn_batch_space *space);
/** Source: sends short messages ahead of the offered one. @return true if SAFE @role owner */
bool cn_desk_interleave(void *desk, struct cn_batch_space *space);
/** Source: lets at most `max` clients see their events, and rings. @role owner */
void cn_desk_show(void *desk, uint32_t max);
/** Source. @return bytes that wait to be sent @role owner */
uint32_t cn_desk_backlog(void *desk);
/** Source. @return true if cn_desk_next()'s message is a client's, and the only one that waits.
 * @role owner */
bool cn_desk_is_last(void *desk);
/** Source. @return part of the window to leave unused [1/CN_SLOW_ALL] @role owner */
uint32_t cn_desk_slow(void *desk);
/** Source. @return when to poll although nothing rings, or CN_NEVER @role owner */
cn_ns cn_desk_deadline(void *desk);
/** Source: before the data plane sleeps. @return false: work is there @role owner */
bool cn_desk_arm(void *desk);
/** Source: once it is awake. rung: its descriptor was readable, and is looked at. @role owner */
void cn_desk_disarm(void *desk, bool rung);
/** Source. @return descriptor that is readable when a client has rung @role any */
int cn_desk_fd(void *desk);

/** Walks everything and asserts that it is consistent. For tests. @role owner */
void cn_desk_check(const struct cn_desk *d);

#endif
