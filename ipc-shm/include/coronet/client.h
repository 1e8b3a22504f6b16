/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Clients of durable replicas that set `listen`. They run on any host, need no daemon, and fail
 * over by themselves. Include <coronet/coronet.h> and link with -lcoronet.
 *
 *	struct coronet_client_config config = {.size = sizeof config,
 *		.addresses = "a:7100,b:7100,c:7100", .key_file = "orders.key"};
 *	coronet_connect(&config, &client, why, sizeof why);
 *	coronet_submit(client, &order, sizeof order, &number);
 *	while (coronet_client_poll(client, -1, events, 64, &n) == CS_OK)
 *		for (size_t i = 0; i < n; i++)
 *			handle(&events[i]);
 *
 * Only one thread at a time may use a client; a child of fork() makes its own. The library starts
 * threads only to look up names, so a client that does not poll is silent, and its session expires.
 * Any call can return CS_ERR_INVALID_PARAM for NULL, or the final error of coronet_client_poll().
 */
#ifndef CORONET_CLIENT_H_DEFINED
#define CORONET_CLIENT_H_DEFINED

#include <coronet/replica_config.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CORONET_SESSION_NAME_MAX    64u   /**< longest name of a session [bytes] */
#define CORONET_OPEN_MAX            4096u /**< most open requests of a client; and queries */
#define CORONET_POSITION_MAX        40u   /**< room for a write's position, with its NUL [bytes] */
#define CORONET_RESULT_POSITION_MAX 64u   /**< the same for a result's */

#define CORONET_FOLLOW_OLDEST 0u         /**< from the oldest that a replica still has */
#define CORONET_FOLLOW_NEW    UINT64_MAX /**< all later writes, and maybe some recent ones */

/** A client of one group. */
typedef struct coronet_client *coronet_client_t;

/** Settings; zero what you do not set. */
struct coronet_client_config {
	size_t size; /**< sizeof(struct coronet_client_config) */
	/**
	 * Up to 64 of "HOST:PORT" or "[IPV6]:PORT", separated by commas or white space, and tried
	 * in this order. A name is resolved again when its address fails; 64 addresses are used.
	 */
	const char *addresses;
	/** A copy of the replicas' `key_file` or `read_key_file`; read again when it changes.
	 */
	const char *key_file;
	const char *name; /**< optional: of the session, so that it can be resumed */
	bool cleartext;   /**< instead of a key, if the replicas set that */
	bool read_only;   /**< no session: it only queries, follows and subscribes */
	/** Takes over the session `name` from its last client, instead of beginning one. */
	bool resume;
	/** The session expires after so much silence [ms], 100 to 86,400,000; 0: 10,000. */
	uint32_t session_timeout_ms;
	/** A replica that does not answer for so long is left [ms]; 0: 500. */
	uint32_t failover_ms;
	/** The longest wait of coronet_connect() and coronet_disconnect() [ms]; 0: 5,000. */
	uint32_t connect_timeout_ms;
	/** Optional: the name of the replicas' group. Those of any other are passed over. */
	const char *group;
	/**
	 * Mutual TLS instead of `key_file`. PEM files: the client's certificate with any
	 * intermediates, its private key, and the replicas' CAs; read again when they change. A
	 * replica's certificate must name its host as `addresses` does.
	 */
	const char *cert_file, *private_key_file, *ca_file;
};

enum coronet_client_event_type {
	/** From coronet_replica_reply(). `number` is the own request that caused it, or 0. */
	CORONET_CLIENT_REPLY = 1,
	/** Request `number` is durable and applied, and its replies have come. Once, in order. */
	CORONET_CLIENT_DONE = 2,
	/** To query `number`. Once, in order. */
	CORONET_CLIENT_ANSWER = 3,
	/** The next write of the log, for coronet_follow(). */
	CORONET_CLIENT_WRITE = 4,
	/** For coronet_subscribe(): result `number` of the write at `index`; its first is 1. */
	CORONET_CLIENT_RESULT = 5
};

/** It and its data are valid until the next poll. */
struct coronet_client_event {
	uint32_t type; /**< enum coronet_client_event_type */
	/**
	 * CS_OK. An answer can have CS_ERR_NOT_SUPPORTED: the replica has no query();
	 * CS_ERR_FAILED_OPERATION: query() has refused; CS_ERR_TIMEOUT: three times a replica has
	 * fallen silent over it.
	 */
	cs_error_t result;
	uint64_t number;
	/** Of a reply: 1 for the session's first, and so on. Of a result: names the history. */
	uint64_t serial;
	/** Of the write that it is, or that has made it. An answer has all writes up to here. */
	uint64_t index;
	const void *data; /**< [len] aligned to 8 */
	size_t len;
	const struct coronet_write *write; /**< of CORONET_CLIENT_WRITE: as apply() got it */
};

struct coronet_client_info {
	uint64_t session; /**< as in struct coronet_write; 0 if `read_only` */
	/**
	 * The number of the last request. Right after `resume`, exactly the requests up to it are
	 * applied, and no later one of an earlier client will ever be.
	 */
	uint64_t submitted;
	uint64_t done;        /**< the last of them that is no longer open */
	uint64_t connections; /**< that a replica has accepted: 1, and one for each failover */
	uint32_t replica;     /**< the id of the one that serves it; 0 while none does */
	uint32_t reserved[7]; /**< zero */
};

/**
 * Connects to the first replica that is ready, and begins or resumes the session.
 *
 * @param config copied
 * @param why    [why_len] if not NULL, set to a sentence with the cause of a failure
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_NAME_NOT_FOUND: no host resolves; CS_ERR_TIMEOUT: no
 *   replica is ready, or has room; CS_ERR_ACCESS: a file cannot be used, the client may only read
 *   or is not listed, or the session is another identity's; CS_ERR_SECURITY: a key or certificate
 *   is not accepted; CS_ERR_EXIST: a session has that name; CS_ERR_NOT_EXIST: the session to resume
 *   has ended; CS_ERR_FAILED_OPERATION: all replicas are of another `group`; CS_ERR_VERSION;
 *   CS_ERR_NO_MEMORY
 */
cs_error_t coronet_connect(const struct coronet_client_config *config, coronet_client_t *client,
	char *why, size_t why_len);

/**
 * Has a request applied exactly once, after the earlier ones, through any failover. Never waits.
 * It leaves at once if nothing else is open, and else with the next poll.
 *
 * @param len    [bytes] 0 to CORONET_REQUEST_MAX
 * @param number if not NULL, set to 1 for the session's first request, and so on
 * @return CS_OK; CS_ERR_TRY_AGAIN: CORONET_OPEN_MAX requests or 4 MiB are open: poll, then try
 *   again; CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: `read_only`
 */
cs_error_t coronet_submit(coronet_client_t client, const void *data, size_t len, uint64_t *number);

/**
 * Asks a replica's query(), without a write. The state that answers holds all that anybody had seen
 * before this call, and this client's earlier requests. Never waits.
 *
 * @param number if not NULL, set to 1 for this client's first query, and so on
 * @return CS_OK; CS_ERR_TRY_AGAIN and CS_ERR_TOO_BIG, as for a request
 */
cs_error_t coronet_query(coronet_client_t client, const void *data, size_t len, uint64_t *number);

/**
 * Has the polls give every write that apply() gets, live, without gap or repeat. Never waits.
 *
 * @param from an index, CORONET_FOLLOW_OLDEST or CORONET_FOLLOW_NEW. An index names no history, so
 *   go on after a restart with coronet_follow_after()
 * @return CS_OK; CS_ERR_EXIST: it follows or subscribes already
 */
cs_error_t coronet_follow(coronet_client_t client, uint64_t from);

/**
 * As coronet_follow(), from behind a write. If the group's history lacks that write, as after
 * `coronet replica recover` of an older backup, the poll gives CS_ERR_FAILED_OPERATION and no
 * write.
 *
 * @param position from coronet_client_position() or `coronet replica dump`
 * @return CS_OK; CS_ERR_EXIST; CS_ERR_INVALID_PARAM: the text is no position
 */
cs_error_t coronet_follow_after(coronet_client_t client, const char *position);

/**
 * Names a CORONET_CLIENT_WRITE and its history, in a text to store: "1042-9f86d081884c7d65".
 *
 * @param position [CORONET_POSITION_MAX]
 * @return CS_OK; CS_ERR_INVALID_PARAM: the event is of another type
 */
cs_error_t coronet_client_position(const struct coronet_client_event *event, char *position);

/**
 * Has the polls give the results of coronet_replica_publish(), each once and in order, through any
 * failover. Never waits. If no replica has the next result any more, the poll gives
 * CS_ERR_NO_SECTIONS. Then connect again, query the state, and subscribe from the answer's `index`
 * plus 1. A subscriber passes over replicas without `publishes`.
 *
 * @param from the index of a write, CORONET_FOLLOW_OLDEST or CORONET_FOLLOW_NEW
 * @return CS_OK; CS_ERR_EXIST: it follows or subscribes already
 */
cs_error_t coronet_subscribe(coronet_client_t client, uint64_t from);

/**
 * As coronet_subscribe(), from behind a result. If the group's history lacks that result, the poll
 * gives CS_ERR_FAILED_OPERATION.
 *
 * @param position from coronet_result_position()
 * @return CS_OK; CS_ERR_EXIST; CS_ERR_INVALID_PARAM: the text is no result's position
 */
cs_error_t coronet_subscribe_after(coronet_client_t client, const char *position);

/**
 * Names a CORONET_CLIENT_RESULT and its history, in a text to store: "1042.3-9f86d081884c7d65".
 * These are the event's `index`, `number` and `serial`.
 *
 * @param position [CORONET_RESULT_POSITION_MAX]
 * @return CS_OK; CS_ERR_INVALID_PARAM: the event is of another type
 */
cs_error_t coronet_result_position(const struct coronet_client_event *event, char *position);

/**
 * Sends, receives and fails over. The replies of the previous poll now count as read; a client that
 * resumes the session may get the last of them again, with the same `serial`. While no replica is
 * ready, all stays open.
 *
 * @param timeout_ms how long it may wait for an event; negative: for ever
 * @param events     [max]
 * @param n          set to the number of events; 0 after a timeout or a signal
 * @return CS_OK, or a final error, after which each open request is applied once or never.
 *   CS_ERR_NOT_EXIST: the session has ended; CS_ERR_EXIST: another client has resumed it;
 *   CS_ERR_NO_SECTIONS: a follower or subscriber is too far behind; CS_ERR_FAILED_OPERATION: the
 *   group has another history, as after `coronet replica recover`; CS_ERR_MESSAGE_ERROR: a frame
 * was malformed; CS_ERR_SECURITY, CS_ERR_ACCESS, CS_ERR_VERSION: the replicas have refused a client
 *   with a session or a certificate for twice `session_timeout_ms`; CS_ERR_NO_MEMORY. See
 *   coronet_client_explain()
 */
cs_error_t coronet_client_poll(coronet_client_t client, int timeout_ms,
	struct coronet_client_event *events, size_t max, size_t *n);

/**
 * For a caller that queues replies: those from this serial on do not count as read at a poll, so a
 * client that resumes the session gets them again. 0 lifts that.
 *
 * @return CS_OK
 */
cs_error_t coronet_client_keep(coronet_client_t client, uint64_t serial);

/**
 * Gives a descriptor for an event loop. It stays the same through failovers, and is readable
 * whenever a poll is due, also for timeouts. Then poll with timeout 0 until n is 0.
 *
 * @return CS_OK; CS_ERR_NO_RESOURCES
 */
cs_error_t coronet_client_fd(coronet_client_t client, int *fd);

/**
 * Tells where the client stands, also after a final error.
 *
 * @return CS_OK
 */
cs_error_t coronet_client_status(coronet_client_t client, struct coronet_client_info *info);

/**
 * Gives the name of the group that the client has reached, as the `group` of further clients.
 *
 * @return never NULL. Valid until the client is freed
 */
const char *coronet_client_group(coronet_client_t client);

/**
 * Says in a sentence, for a log, why the client has no replica or has ended.
 *
 * @return never NULL; empty if all is well. Valid until the next call on this client
 */
const char *coronet_client_explain(coronet_client_t client);

/**
 * Ends the session behind its open requests, waits for that, and frees the client in any case.
 * Events that were not polled are dropped.
 *
 * @param keep_session only hangs up, so that the session can be resumed until it expires
 * @return CS_OK; CS_ERR_TIMEOUT: the session will expire instead; a final error
 */
cs_error_t coronet_disconnect(coronet_client_t client, bool keep_session);

/**
 * As coronet_disconnect(), but that must still free the client; for bindings with a garbage
 * collector. Calls, follows and polls then give CS_ERR_BAD_HANDLE.
 */
cs_error_t coronet_client_shutdown(coronet_client_t client, bool keep_session);

#ifdef __cplusplus
}
#endif

#endif
