/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica's side of the service: it turns clients' frames into entries and reads, sends replies,
 * results and the log, and writes the entries of timers and of expired sessions. Sans-I/O: the host
 * owns the sockets, and calls cn_server_step() before and after each cn_durable_tick().
 *
 * Under load three rules hold. Signs of life never wait behind data: calls that cannot be handled
 * yet are queued, and the frames behind them are read (server_input.c). Requests enter the log in
 * turns, and only as fast as apply() and their client's reading go (admission.c). And handshakes,
 * queries and apply() each get a slice of a poll's time (server.c, queries.c, consensus/pace.h).
 */
#ifndef CN_SERVICE_SERVER_H
#define CN_SERVICE_SERVER_H

#include "ipc-shm/replication/consensus/queue.h"
#include "ipc-shm/replication/consensus/service.h"
#include "ipc-shm/replication/service/access.h"
#include "ipc-shm/replication/service/frame.h"
#include "ipc-shm/replication/service/results.h"
#include "ipc-shm/replication/service/session_list.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/list.h"

struct cn_server_limits {
	uint32_t clients;   /**< connections that were welcomed */
	uint32_t followers; /**< among them */
	uint32_t unwelcome; /**< other connections; the oldest gives way to a new one */
	size_t output;      /**< nothing is added to a connection's longer output [bytes] */
	size_t queued;      /**< calls of one connection that wait [bytes]; beyond `output`, */
	size_t all_queued;  /**< only while those of all connections are below this */
	size_t recent;  /**< applied entries that are kept for followers [bytes]; a power of 2 */
	size_t results; /**< likewise for subscribers; 0: the replica can have none */
	cn_ns sweep;    /**< between two checks of all timeouts */
	cn_ns greeting; /**< for the handshake and HELLO; a GOODBYE; a snapshot's chunk */
};

/** `queued` is more than a client of libcoronet can have open. */
#define CN_SERVER_LIMITS                             \
	((struct cn_server_limits){.clients = 16384, \
		.followers = 64,                     \
		.unwelcome = 1024,                   \
		.output = 256u << 10,                \
		.queued = 9u << 20,                  \
		.all_queued = 64u << 20,             \
		.recent = 16u << 20,                 \
		.results = 64u << 20,                \
		.sweep = CN_SERVER_SWEEP,            \
		.greeting = CN_SERVER_GREETING})

/** The host allocates it with zeros, and touches only the fields before `server`. */
struct cn_service_connection {
	struct cn_buffer input, output;
	char address[CN_CLIENT_ADDRESS_MAX]; /**< for people */
	/* The host sets these three before the first input. */
	bool read_only; /**< by its key; with an identity the server sets it, by the access rules */
	struct cn_service_identity identity;
	enum cn_service_goodbye objection; /**< to its certificate, which answers its HELLO */
	/**
	 * The replica is not ready, and the host keeps the socket until it is told to close it,
	 * even if the client has hung up. A balancer that counts connections then prefers other
	 * replicas.
	 */
	bool lingers;

	struct cn_server *server;
	enum {
		CN_CONNECTION_NEW,
		CN_CONNECTION_WELCOMED,
		CN_CONNECTION_ATTACHING,
		CN_CONNECTION_ATTACHED,
		CN_CONNECTION_CLOSING /**< input is dropped, while the GOODBYE leaves */
	} phase;
	struct cn_list all, unwelcome, active, stalled, attaching, requesting, querying, answerable,
		following, subscribed, replied;
	cn_ns timeout;
	cn_ns silence; /**< since the last input; NEW and CLOSING: since the phase began */
	cn_ns blocked; /**< since the socket last took output */

	uint64_t client, attempt;           /**< of its ATTACH */
	struct cn_service_session *session; /**< while it is ATTACHED */
	uint64_t attachment;
	bool is_closed;     /**< its CLOSE has come */
	bool is_unlisted;   /**< its name is removed, so it only waits for its session's end */
	bool needs_renewal; /**< the other replicas may be counting its session's silence */
	bool is_backlogged; /**< its next call finds no room to wait, so its socket is not read */
	bool times_pong;    /**< the output begins with a PONG whose sending is to be timed */
	bool is_ack_due;    /**< a PING has brought news that the log lacks */
	uint64_t n_received, n_written, n_reported; /**< requests */
	uint64_t n_attached; /**< of those, applied before this connection; none reports fewer */
	uint64_t n_sent, n_read; /**< replies */
	uint64_t sent_len;       /**< of the former, as `read_len` counts */

	struct cn_buffer requests; /**< the frames of those that wait, and a CLOSE */
	size_t reserve;            /**< for the replies to each open request [bytes] */
	uint64_t n_measured;       /**< requests whose replies that allows for */
	uint64_t n_swept;          /**< requests that had come at the last sweep */
	bool was_held;             /**< a request has waited since then */

	struct cn_buffer queries; /**< that wait, with what each waits for */
	cn_ns query_at;           /**< until then the other connections' queries come first */

	struct cn_service_feed {
		enum { CN_FEED_OFF, CN_FEED_CONFIRMING, CN_FEED_SNAPSHOT, CN_FEED_LOG } phase;
		bool wants_snapshot;
		bool knows_versions;
		bool may_skip;
		bool keeps_state;
		uint64_t differed_at;  /**< as in the last FOLLOWING */
		uint64_t chain;        /**< as in FOLLOW */
		uint64_t read;         /**< that the start waits for */
		uint64_t next;         /**< an index */
		uint64_t offset;       /**< in the server's `recent`, */
		uint64_t offset_index; /**< of this entry */
	} feed;

	struct cn_service_subscription {
		enum { CN_SUBSCRIPTION_OFF, CN_SUBSCRIPTION_CONFIRMING, CN_SUBSCRIPTION_ON } phase;
		struct cn_result_point last; /**< as in SUBSCRIBE */
		uint64_t next;   /**< it knows that it has all results before this index */
		uint64_t read;   /**< that the start waits for */
		uint64_t offset; /**< of its next result in the server's `results` */
	} subscription;
};

/** No operation but shake_hands() may call back into the server. */
struct cn_server_host {
	struct cn_server_limits limits;
	const char *name; /**< [CORONET_NAME_MAX] the group's, padded with NULs */
	/** Sends what the socket takes of `output`, and reads on only if cn_server_wants_input().
	 */
	void (*transmit)(struct cn_service_connection *c);
	/** The server has forgotten the connection. */
	void (*close)(struct cn_service_connection *c);
	/**
	 * Accepts a connection, or does a step of a handshake.  Returns false if nothing more is to
	 * do.
	 */
	bool (*shake_hands)(void *env);
	void *env;
	cn_ns (*clock)(void *env);
	/** Optional. For the log; `why` is CN_GOODBYE_NONE if the connection is just dropped. */
	void (*refused)(struct cn_service_connection *c, enum cn_service_goodbye why);
	/** For cn_server_take_list_request(): sends a message to the group; false: no room. */
	bool (*send_page)(void *env, const struct cn_session_page *page, size_t len);
};

/** Administrators' requests that can wait at a time; others are repeated. */
#define CN_SERVER_LIST_REQUESTS 8u

struct cn_server {
	struct cn_server_host host;
	struct cn_durable *replica;
	struct cn_sessions *sessions;
	cn_ns now, wake_at, sweep_at;
	struct cn_durable_standing standing; /**< at the start of the step */
	uint32_t n_outage_sweeps;            /**< since the replica last served */
	uint64_t swept_index;                /**< that was applied at the last sweep */
	cn_ns swept_at;
	uint32_t n_returned;       /**< sessions of the group that have failed over since then */
	uint32_t n_orphans;        /**< and those whose owner did not serve then */
	uint32_t n_crowd_sweeps;   /**< for which more failovers are expected */
	struct cn_buffer silences; /**< of the own sessions, while a snapshot replaces them */

	bool has_handshakes;    /**< the host has said so, and not found otherwise since */
	cn_ns handshakes_since; /**< they have waited */
	cn_ns queries_at;       /**< until then other work comes first */
	cn_ns pong_cost;        /**< the mean time that sending one has taken */
	size_t queued_len;      /**< of all connections' calls that wait [bytes] */

	struct cn_list all;
	struct cn_list unwelcome; /**< NEW or CLOSING, oldest first */
	struct cn_list active;    /**< they have input or output to handle */
	struct cn_list replied;   /**< others have caused replies, which wait for a turn */
	struct cn_list
		stalled; /**< their HELLO, ATTACH or ACK waits for the replica, in this order */
	struct cn_list attaching;  /**< their ATTACH is under way */
	struct cn_list requesting; /**< their requests wait for their turn, in this order */
	struct cn_list querying;
	struct cn_list answerable; /**< their first query waits only for its turn, in this order */
	struct cn_list following;
	uint32_t n_requesting, n_querying;
	uint32_t n_connections, n_clients, n_followers;
	uint32_t n_readers; /**< clients that may only read */
	uint64_t n_refused;

	const struct cn_access *access; /**< NULL: the replica judges no identities */
	uint64_t access_serial;         /**< counts its changes */
	struct cn_server_list_request {
		struct cn_session_list_request request;
		uint64_t read; /**< that must be done */
	} list_requests[CN_SERVER_LIST_REQUESTS];
	uint32_t n_list_requests;

	size_t n_timers_open; /**< own entries */
	cn_ns timers_due_at;  /**< since when one is due and none has fired; or CN_NEVER */

	struct cn_results results;
	struct cn_list subscribed; /**< in the order of their turns */
	uint32_t n_subscribers;
	uint32_t n_unvisited; /**< the first of them, for which there may be news */
	bool has_backlog;     /**< a batch of the last turn was too short for its subscriber */
	cn_ns subscribers_at; /**< their next turn */

	cn_ns feed_at; /**< the followers' next turn */
	struct cn_durable_queue recent;
	cn_ns log_read_at; /**< when the open read of the log began; or CN_NEVER */
	cn_ns next_read_at, next_export_at;
	bool is_exporting; /**< a mirror has begun a snapshot */
	uint64_t log_buf[CN_ENTRY_SIZE_MAX / 8];
	uint64_t scratch[CORONET_REQUEST_MAX / 8];
};

/**
 * Starts the server of a replica with `service`.
 *
 * @param s      must outlive the replica's disk requests
 * @param recent [host->limits.recent] aligned to 8
 * @role owner
 */
void cn_server_init(struct cn_server *s, struct cn_durable *replica,
	const struct cn_server_host *host, void *recent);

/** Closes all connections. It comes before cn_durable_fini(). @role owner */
void cn_server_fini(struct cn_server *s);

/** The access rules are new. They stay in place until the next such call. @role owner */
void cn_server_set_access(struct cn_server *s, const struct cn_access *access);

/** Takes an untrusted message of CN_SESSION_LIST_KIND. @role owner */
void cn_server_take_list_request(struct cn_server *s, const void *data, size_t len);

/** The host's shake_hands() has work. @role owner */
void cn_server_expect_handshakes(struct cn_server *s, cn_ns now);

/** @return whether a new client would be welcomed; for a balancer's health check. @role owner */
bool cn_server_probe(struct cn_server *s);

/** Takes a new connection. @role owner */
void cn_server_accept(struct cn_server *s, struct cn_service_connection *c);

/** The connection has new input, or its socket has room again. @role owner */
void cn_server_notify(struct cn_service_connection *c, bool has_input);

/** Forgets a connection, and has the host close it; `refused` counts it. @role owner */
void cn_server_drop(struct cn_service_connection *c, bool refused);

/** Backpressure: no more is read while a whole frame finds no room. @role owner */
static inline bool cn_server_wants_input(const struct cn_service_connection *c)
{
	return cn_service_scan(&c->input) == CN_SCAN_INCOMPLETE;
}

/** @return when to tick the replica and step again: `now` if it has written. @role owner */
cn_ns cn_server_step(struct cn_server *s, cn_ns now);

/** Fills in the service's part of the replica's report. @role owner */
void cn_server_describe(const struct cn_server *s, struct cn_service_report *ret);

#endif
