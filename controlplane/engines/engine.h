/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one public header of a service engine. An engine is a shared object that exports a single
 * symbol, `cn_engine_v1`. It calls nothing of the daemon by name: everything it may use comes in
 * tables.
 *
 * An engine declares its plane: where its ordered handlers and its clients' requests run. On the
 * data plane they obey the rules of role data: bounded work, no system call, lock, allocation or
 * log; the `control` half runs on the control thread, and only note() and grow() connect the two.
 * On the control plane there is one half: everything runs on the control thread, one call after the
 * other, may allocate and log, and must not block.
 */
#ifndef CN_ENGINE_H
#define CN_ENGINE_H

#include "controlplane/engines/manage.h"
#include "controlplane/engines/map.h"
#include "ipc-shm/proto/codes.h"
#include "ipc-shm/proto/service.h"
#include "rings/base/frame.h"
#include "rings/base/limits.h"
#include "rings/base/msg.h"
#include "rings/base/time.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Version of this header; an engine of another version is not loaded. */
#define CN_ENGINE_ABI 4u

/** A view that an engine synchronises. Lists are ascending and live for the call. */
struct cn_view {
	uint32_t rep;            /**< ring id: representative */
	uint64_t ring_seq;       /**< ring id: sequence number */
	uint32_t n_members;      /**< at most CN_NODES_MAX */
	uint32_t n_trans;        /**< members that came with us from the previous ring, whose
				    synchronisation may have been interrupted */
	const uint32_t *members; /**< [n_members] */
	const uint32_t *trans;   /**< [n_trans] */
};

/** A service message, with its group prefix removed and its executive header checked. */
struct cn_svc_msg {
	const uint8_t *data; /**< whole service message, executive header included; any alignment */
	uint32_t len;        /**< [bytes] the true length */
	uint32_t node;       /**< sender, as the ring knows it */
	uint16_t function;
	bool swapped; /**< in the other byte order */
	bool safe;
};

/** Bytes in front of a service message's body: its header, which send() makes. */
#define CN_SVC_HEADER 16u
/** Longest body that send() and sync_send() take [bytes]. */
#define CN_SVC_BODY_MAX 1040384u

/** What the provider of quorum says. Lists live for the call. */
struct cn_quorum {
	bool quorate;
	/** `quorate` is false on this node despite the votes. Changes outside the total order. */
	bool suspended;
	struct cn_view view; /**< the membership it is said of; n_trans is 0 */
};

/** What the daemon gives an engine. New members are added at the end: size tells which exist. */
struct cn_host {
	uint32_t size; /**< sizeof this struct */
	uint32_t abi;  /**< CN_ENGINE_ABI */
	uint32_t node; /**< own node id */
	void *env;
	/** The clients' rings, for the engine's plane. @role of the engine's plane */
	const struct cn_client_api *clients;

	/* For engines of the data plane. */

	/**
	 * Hands len bytes to the engine's control half, in order; copied. @return false: no room;
	 * the engine has to stop delivery by ready() and to call again. @role data
	 */
	bool (*note)(void *env, const void *data, uint32_t len);
	/** Asks for memory; it comes by grow(). @role data */
	void (*want)(void *env, size_t bytes);
	/** Answers a client's request to the control half (`control->request`). @role control */
	void (*reply)(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len);

	/* For everybody, on the control thread. @role control */

	/** One log line; priority as in syslog. */
	void (*log)(void *env, int priority, const char *text);
	/** Monotonic time. */
	cn_ns (*now)(void *env);
	struct cn_map *keys;  /**< configuration and runtime keys: the ICMAP map */
	struct cn_map *stats; /**< statistics: the STATS map */
	/** What the provider last reported. Without a provider: always quorate. */
	const struct cn_quorum *(*quorum)(void *env);
	/** The daemon leaves the cluster and ends with this status. Returns at once. */
	void (*stop)(void *env, int status);

	/* For engines of the control plane. @role control, once the loop runs */

	/**
	 * Sends a message of this service in total order; copied. It is accepted at any time and
	 * sent in order, but not before the end of a running synchronisation.
	 *
	 * @param body [len] what follows the header, at most CN_SVC_BODY_MAX
	 * @param safe deliver only when every member has it
	 * @return false: no room now, nothing was taken; tell the client CN_CS_TRY_AGAIN, or try
	 *   again in on_time()
	 */
	bool (*send)(void *env, uint16_t function, const void *body, uint32_t len, bool safe);
	/** The same for own state, only from sync_process() to sync_done(); before our barrier. */
	bool (*sync_send)(void *env, uint16_t function, const void *body, uint32_t len);
	/** Our part of the synchronisation is done: our barrier follows. Ignored if late. */
	void (*sync_done)(void *env);
	/** For the provider of quorum: reports it to all engines. */
	void (*quorum_set)(void *env, const struct cn_quorum *q);
	/** What the daemon can do to itself. */
	const struct cn_manage *manage;

	/** Directory for what must survive the daemon's end. */
	const char *state_dir;
	/**
	 * Each write to this eventfd, as by a thread of the engine, has the control thread ask for
	 * the engine's deadline() again. That lasts until the engine closes it.
	 *
	 * @return 0; -errno
	 * @role control
	 */
	int (*wake_on)(void *env, int eventfd);
};

/** Ordered handlers. @role of the engine's plane */
struct cn_engine_ordered {
	/** Data plane. False: a table is being enlarged, delivery waits. NULL: always ready. */
	bool (*ready)(void *e);
	/** A message of this service, in total order. @return CN_OK or why it was dropped */
	enum cn_verdict (*message)(void *e, const struct cn_svc_msg *m);
	/**
	 * Control plane; may be NULL. The ring changes, at its place in the order: transitional
	 * (members: who comes along, n_trans 0) and then regular.
	 */
	void (*change)(void *e, bool transitional, const struct cn_view *v);
	/** A view is being synchronised: remember it, drop the rest of an interrupted one. */
	void (*sync_init)(void *e, const struct cn_view *v);
	/**
	 * Data plane. Own state to send, one message after the other; group prefix and executive
	 * header included. Build it only here: if sync_init() or sync_abort() come in between, the
	 * last message is still being sent. Its memory must then stay untouched until the next call
	 * of this function, and sync_sent() is not called for it.
	 *
	 * @return valid until sync_sent(); NULL: all sent, our barrier may follow
	 */
	const struct cn_out *(*sync_next)(void *e);
	void (*sync_sent)(void *e);
	/**
	 * Control plane. It is this service's turn: send own state by host->sync_send(), then call
	 * host->sync_done(), here or later; until then every member waits.
	 */
	void (*sync_process)(void *e);
	/** Every member has sent its state: the view is in effect. */
	void (*sync_activate)(void *e);
	/** A newer change has interrupted it. */
	void (*sync_abort)(void *e);
	/** The synchronisation of all services runs (true, also at the start) or has ended (false).
	 * May be NULL. */
	void (*sync_running)(void *e, bool running);
	/** Memory asked for; the engine's until exit. NULL where want() is not used. */
	void (*grow)(void *e, void *mem, size_t bytes);
};

/** Handlers on the control thread. @role control; each may be NULL */
struct cn_engine_control {
	/** Data plane: what the ordered half noted. */
	void (*note)(void *e, const void *data, uint32_t len);
	/**
	 * Data plane: a request that clients send to the control thread. Answered by host->reply(),
	 * at once or later.
	 *
	 * @param client names the client until its closed()
	 * @param type   ipc-shm/proto/request.h
	 * @param body   [len] a private copy
	 */
	void (*request)(void *e, uint64_t client, uint16_t type, const void *body, uint32_t len);
	void (*closed)(void *e, uint64_t client);
	/** Its state for `coronet status`, as one line. @return bytes written, at most cap */
	size_t (*status)(void *e, char *buf, size_t cap);
	/** When on_time() is due; CN_NEVER: not at all. Asked after every call of the engine. */
	cn_ns (*deadline)(void *e);
	void (*on_time)(void *e, cn_ns now);
	/**
	 * The daemon is about to leave the ring; its clients are gone. The engine can send its last
	 * messages here, if the ring is up.
	 */
	void (*stopping)(void *e);
	/** The provider of quorum has reported, or its quorum was suspended or has returned. */
	void (*quorum)(void *e, const struct cn_quorum *q);
};

struct cn_engine_backpressure;
struct cn_engine_order;
struct cn_engine_progress;
struct cn_engine_replicas;
struct cn_engine_batches;
struct cn_engine_direct;
struct cn_engine_hot_ring;
struct cn_engine_short_headers;

/** The table an engine exports. Const; lives as long as the module. */
struct cn_engine {
	uint32_t abi;  /**< CN_ENGINE_ABI */
	uint32_t size; /**< sizeof this struct */
	const char *name;
	uint16_t
		service; /**< service number, below CN_SERVICES_MAX; the order of synchronisation */
	uint16_t priority; /**< order of stopping: higher first, dependants before that */
	enum cn_plane plane;
	/**
	 * Takes part in synchronisation. Service CN_SERVICE_CORONET has its turn before all others,
	 * before any barrier, and only if every member of the ring has such an engine; otherwise it
	 * is not activated.
	 */
	bool sync;
	uint16_t n_functions; /**< its ordered messages have functions below this; for statistics */
	/** Names of engines that must run before this one starts, NULL at the end; or NULL. */
	const char *const *needs;
	/**
	 * @return 0, and *ret is the engine's own pointer, not NULL; -ENODEV: it is not configured
	 *   and stays out, without an error; -errno: the daemon does not start
	 * @role control, before the loop runs
	 */
	int (*init)(const struct cn_host *host, void **ret);
	/** @role control, after the loop has ended */
	void (*exit)(void *e);
	const struct cn_engine_ordered *ordered; /**< NULL: no ordered messages */
	/**
	 * Clients' requests through their rings; on the engine's plane. On the control plane bodies
	 * are private copies, CN_TAKE_SEND must not be used, and outgoing, sent and farewell are
	 * NULL. NULL: no clients.
	 */
	const struct cn_client_ops *clients;
	const struct cn_engine_control *control; /**< or NULL */

	const struct cn_engine_backpressure *backpressure;   /**< cpg only; others: NULL */
	const struct cn_engine_short_headers *short_headers; /**< likewise */
	const struct cn_engine_order *order;                 /**< likewise */
	const struct cn_engine_progress *progress;           /**< likewise */
	const struct cn_engine_replicas *replicas;           /**< likewise */
	const struct cn_engine_batches *batches;             /**< likewise */
	const struct cn_engine_direct *direct;               /**< likewise */
	const struct cn_engine_hot_ring *hot_ring;           /**< likewise */
};

/** The one symbol of a module. */
extern const struct cn_engine cn_engine_v1;

#endif
