/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the server side of the shared-memory IPC and a service: what the service does with a
 * client's requests, and what it may ask of the client's rings. Two tables, so that a service in a
 * loadable module calls nothing by name. Everything here runs on the plane of the service.
 *
 * On the control plane nothing is sent from a client's ring: CN_TAKE_SEND cuts the client off, and
 * outgoing, sent and farewell may be NULL. Bodies are private copies there.
 */
#ifndef CN_SERVICE_H
#define CN_SERVICE_H

#include "rings/base/msg.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** One client handle, as its service sees it. Its layout is the server's. */
struct cn_client;

/** One request, its header read once and checked. */
struct cn_request {
	uint16_t type; /**< ipc-shm/proto/request.h */
	uint16_t flags;
	uint32_t len; /**< bytes of body */
	/** On the data plane in the client's memory: copy what you look at, look at the copy. */
	const uint8_t *body;
};

/** What is to happen with a request. */
enum cn_take {
	CN_TAKE_DONE, /**< handled; its room is free */
	CN_TAKE_SEND, /**< stays in the ring and is sent at its turn: outgoing() */
	CN_TAKE_WAIT, /**< cannot be handled now: stays first, offered again at the next poll */
	CN_TAKE_BAD   /**< malformed: the client is cut off */
};

/** What a service does. `svc` is the service's own. */
struct cn_client_ops {
	/** A new client. @return 0; -errno: it is refused with that. */
	int (*opened)(void *svc, struct cn_client *c);
	/** The next request, in the client's order, each once (again after CN_TAKE_WAIT). */
	enum cn_take (*request)(void *svc, struct cn_client *c, const struct cn_request *r);
	/**
	 * A request that was CN_TAKE_SEND is first in its ring now: the message to send. The client
	 * may have changed it since (the memory is the client's), so check it again.
	 *
	 * @return valid until sent(); NULL: nothing to send, the request is dropped unless the
	 *   service has called hold()
	 */
	const struct cn_out *(*outgoing)(
		void *svc, struct cn_client *c, const struct cn_request *r);
	/** It is in frames now; its room is free after the call. */
	void (*sent)(void *svc, struct cn_client *c, const struct cn_request *r);
	/**
	 * The client is gone and all its requests have been sent. A last message (its leave) or
	 * NULL; called again after each message until NULL, then closed().
	 */
	const struct cn_out *(*farewell)(void *svc, struct cn_client *c);
	/** Forget the client. */
	void (*closed)(void *svc, struct cn_client *c);
};

/** How far a client is behind with its events; ipc-shm/server/watermark.h has the thresholds. */
enum cn_lag {
	CN_LAG_NONE,   /**< it keeps up, or is gone */
	CN_LAG_BEHIND, /**< it was full and has not caught up, but can take a little more */
	CN_LAG_FULL    /**< its backlog is above the high watermark */
};

/** For a service that slows the senders to a slow client itself, sparing the rest of the ring. */
struct cn_backpressure_ops {
	/** All members of the ring take part, from now until the next synchronisation. */
	void (*start)(void *svc);
	/**
	 * Called after a client's lag has changed, after start() for each client that lags, and
	 * after schedule_report().
	 *
	 * @return a message that goes ahead of all clients' messages, valid until the next call;
	 *   NULL: none
	 */
	const struct cn_out *(*report)(void *svc, struct cn_client *c, enum cn_lag lag);
};

/** Longest body of a request in a batch [bytes]. */
#define CN_BATCH_BODY_MAX 65535u

/** Most bytes by which a message of such a service is longer than its request. */
#define CN_BATCH_HEAD_MAX 256u

/**
 * For a service that need not see each of a client's messages. Its outgoing() may be called for one
 * client while another's message is half sent, and a request's type and flags decide its guarantee.
 */
struct cn_batch_ops {
	/**
	 * @return true if, as things stand, any request of this type and these flags is
	 *   CN_TAKE_SEND, and goes out AGREED, as its body behind a head that is always the same.
	 *   Then request(), or outgoing() and sent(), may be left out for such requests.
	 */
	bool (*is_uniform)(void *svc, struct cn_client *c, const struct cn_request *r);
	/** request() was left out n times. */
	void (*accepted)(void *svc, struct cn_client *c, uint32_t n);
	/** outgoing() and sent() were left out n times. */
	void (*sent)(void *svc, struct cn_client *c, uint32_t n);
};

struct cn_batch;

/** How each message of a batch becomes an event: `head` replaces its first `skip` bytes. */
struct cn_batch_form {
	uint16_t type;
	uint32_t skip; /**< [bytes] each message has them, in one fragment */
	const void *head;
	uint32_t head_len; /**< [bytes] at least 8 */
	uint32_t step;     /**< added after each event to the uint64_t that ends the head */
};

/** State that a client's library looks at before it sends. */
enum cn_gate {
	CN_GATE_OPEN, /**< send */
	CN_GATE_SYNC  /**< synchronisation runs: multicasts get TRY_AGAIN in the library */
};

/** Two places in a client's stream of events, counted from its beginning [bytes]. */
struct cn_event_offsets {
	uint64_t written; /**< the end of the last event that was committed */
	uint64_t read;    /**< the client is done with all before this */
};

/** What a service may ask for. */
struct cn_client_api {
	uint32_t size; /**< sizeof this struct */
	/**
	 * Room for one event of len bytes; to be filled and committed at once. Buffered if the ring
	 * is full.
	 *
	 * @return NULL: the client is being cut off; the event is lost with it
	 */
	void *(*event_claim)(struct cn_client *c, uint16_t type, uint32_t len);
	void (*event_commit)(struct cn_client *c);
	/**
	 * Answers the current request, or an earlier one: error is a cs_error_t. This client and
	 * all others find the events that were committed before.
	 */
	void (*reply)(struct cn_client *c, uint32_t error, const void *data, uint32_t len);
	/** Process id of the client, as the kernel told it. */
	uint32_t (*pid)(const struct cn_client *c);
	/** The service's own pointer; NULL at first. */
	void *(*get)(const struct cn_client *c);
	void (*set)(struct cn_client *c, void *priv);
	/** True once the client has hung up or died; what it has committed is still sent. */
	bool (*gone)(const struct cn_client *c);

	/* For a service with struct cn_backpressure_ops, once its start() has been called. */

	/**
	 * From outgoing(), which then returns NULL: the request stays first in the submit queue,
	 * and nothing of this client is sent until resume(). Its requests are still answered.
	 */
	void (*hold)(struct cn_client *c);
	void (*resume)(struct cn_client *c);
	/** Asks for a call of report() when this node can send next. */
	void (*schedule_report)(struct cn_client *c);

	/* For any service. */

	/** From now on the client slows no sender; it is cut off at the bound of its backlog. */
	void (*no_backpressure)(struct cn_client *c);
	struct cn_event_offsets (*offsets)(struct cn_client *c);
	/** True if the ring has space for a batch's events, with heads of head_len bytes. */
	bool (*batch_fits)(struct cn_client *c, const struct cn_batch *b, uint32_t head_len);
	/** Commits the events of a batch that fits. */
	void (*batch_write)(
		struct cn_client *c, const struct cn_batch *b, const struct cn_batch_form *form);
	/** As event_claim(), for an event that may be lost. @return NULL: it would be buffered */
	void *(*event_try_claim)(struct cn_client *c, uint16_t type, uint32_t len);
};

#endif
