/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's side of the protocol: what is open, where to connect, and when to fail over. Sans-I/O.
 * The host keeps one connection to `address` for each value of `attach.attempt`, for as long as
 * cn_service_client_is_up(). It sends `output`, and appends what arrives to `input`.
 */
#ifndef CN_SERVICE_CLIENT_H
#define CN_SERVICE_CLIENT_H

#include "ipc-shm/replication/service/frame.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#define CN_CLIENT_ADDRESSES_MAX 64u

/** Events of a mirror, beside enum coronet_client_event_type. */
enum cn_service_event_type {
	CN_CLIENT_ENTRY = 0x100, /**< a struct cn_entry of any kind, which continues the last */
	CN_CLIENT_SNAPSHOT,      /**< a struct cn_snapshot_info; an unfinished one is given up */
	CN_CLIENT_CHUNK          /**< of that snapshot; the last is empty, and entries follow */
};

/** Requests, or queries. */
struct cn_service_calls {
	struct cn_buffer frames; /**< of those that are open */
	uint64_t n_made, n_done;
};

struct cn_service_follower {
	enum {
		CN_FOLLOWER_OFF,
		CN_FOLLOWER_WRITES,
		CN_FOLLOWER_ENTRIES,
		CN_FOLLOWER_SNAPSHOT,
		CN_FOLLOWER_CHUNKS,
		CN_FOLLOWER_RESULTS /**< a subscriber, which has all results before `next` */
	} mode;
	struct cn_result_point result; /**< a subscriber's last, or where it has begun */
	uint64_t next;                 /**< an index, or CORONET_FOLLOW_OLDEST */
	struct cn_log_point last;      /**< the entry before it; zero if that is not known */
	uint64_t write_chain;          /**< of the last write that it has; likewise */
	/**
	 * A copy up to this index has all that was acknowledged before the follower began, and all
	 * that its snapshot may hold. 0: not known yet.
	 */
	uint64_t target;
	uint64_t
		version; /**< of the service's logic, at the last entry or snapshot that has come */
	uint64_t differed_at; /**< of a mirror: the highest that a FOLLOWING has named, */
	uint64_t differed_before_snapshot; /**< and what that was when its last snapshot began */
	uint32_t n_timeouts;               /**< while it waited for a snapshot */
	uint64_t oldest; /**< after CS_ERR_NO_SECTIONS: where the last replica's log begins */
};

struct cn_service_client {
	enum {
		CN_PHASE_WAITING, /**< for the next attempt */
		CN_PHASE_GREETING,
		CN_PHASE_ATTACHING,
		CN_PHASE_READY,
		CN_PHASE_ENDED
	} phase;
	cs_error_t error;      /**< of CN_PHASE_ENDED; CS_OK after a close */
	const char *why;       /**< the last connection has ended, */
	uint32_t lost_address; /**< and where it led */
	struct cn_buffer input, output;

	uint32_t address, n_addresses;
	uint32_t n_failures;   /**< connections that have ended since one was of use, */
	uint32_t n_refusals;   /**< the last of them, if they were for the key, version or group, */
	cn_ns refused_at;      /**< and when the first of those was */
	cs_error_t refusal;    /**< the last such error, until a replica accepts the client's key */
	uint64_t refusers;     /**< a bit for each address whose last answer was a refusal, */
	cn_ns half_refused_at; /**< and since when those are at least half of the addresses */
	uint64_t trimmed;      /**< a bit for each address that lacks the next entry, */
	cn_ns trimmed_at;      /**< and when the first has said so */
	uint64_t n_connections;
	cn_ns failover;
	cn_ns deadline; /**< of the next attempt; or of an answer, if one is due */
	cn_ns heard_at; /**< or began to expect input; CN_NEVER until the next tick */
	cn_ns pinged_at;
	cn_ns pause; /**< between probes, which a replica with a long queue has asked for; or 0 */
	/** The host may set it: no DONE is reported during a handshake, which so needs fewer polls.
	 */
	bool defers_events;
	bool is_told_the_end; /**< the connection is gone, and `input` ends with a final GOODBYE */

	/** The host may set it: replicas of a group with another name are passed over. */
	char group_name[CORONET_NAME_MAX];
	struct cn_service_welcome welcome; /**< the last */
	struct cn_service_attach attach;
	uint64_t seen; /**< the highest index that a replica has named as applied */
	bool read_only;
	bool has_certificate;
	enum { CN_CLOSE_NONE, CN_CLOSE_DUE, CN_CLOSE_SENT } closing;
	uint64_t session;
	struct cn_service_calls requests, queries;
	uint64_t last_suspect_query; /**< the last that was open when a replica fell silent */
	/** How the queries up to that one are sent. Each silent replica moves it on. */
	enum {
		CN_QUERIES_TRUSTED,
		CN_QUERIES_AWAITED, /**< the client waits longer for them */
		CN_QUERIES_ALONE,   /**< and sends them one by one, to find the slow one */
		CN_QUERIES_FAILED   /**< the first is to be reported as timed out */
	} suspicion;
	uint64_t n_applied;         /**< requests whose DONE may be reported */
	uint64_t n_replies, n_read; /**< given to the caller; and before the present poll */
	uint64_t keep;              /**< of coronet_client_keep() */
	size_t unacknowledged_len;  /**< of replies since a PING last had all as read [bytes] */
	struct cn_service_follower follower;
};

static inline bool cn_service_client_is_up(const struct cn_service_client *c)
{
	return c->phase != CN_PHASE_WAITING && c->phase != CN_PHASE_ENDED;
}

static inline uint64_t cn_service_client_n_open(const struct cn_service_client *c)
{
	return c->requests.n_made - c->requests.n_done + c->queries.n_made - c->queries.n_done;
}

/**
 * Makes a client whose first tick connects.
 *
 * @param config valid, with its defaults filled in
 * @param random names this client
 * @role owner
 */
void cn_service_client_init(struct cn_service_client *c, const struct coronet_client_config *config,
	uint32_t n_addresses, uint64_t random);

/** Frees its buffers. @role owner */
void cn_service_client_fini(struct cn_service_client *c);

/**
 * The host's list of addresses has changed.
 *
 * @param next the one in use, or else the one to try next
 * @role owner
 */
void cn_service_client_set_addresses(struct cn_service_client *c, uint32_t n, uint32_t next);

/** @param kind REQUEST or QUERY. @return as coronet_submit(). @role owner */
CN_MUST_CHECK cs_error_t cn_service_client_call(struct cn_service_client *c,
	enum cn_service_frame_kind kind, const void *data, size_t len, uint64_t *ret_number);

/** @return as coronet_follow(). @role owner */
CN_MUST_CHECK cs_error_t cn_service_client_follow(struct cn_service_client *c, uint64_t from);

/**
 * Follows from behind an entry. The client ends with CS_ERR_FAILED_OPERATION, and before any write,
 * if the group's log does not continue that entry.
 *
 * @return as coronet_follow(); CS_ERR_INVALID_PARAM: no entry has such an index
 * @role owner
 */
CN_MUST_CHECK cs_error_t cn_service_client_follow_after(
	struct cn_service_client *c, uint64_t index, uint64_t chain);

/**
 * Subscribes to the results behind a position.
 *
 * @param last with the number 0, its index is `from` of coronet_subscribe()
 * @return as coronet_subscribe()
 * @role owner
 */
CN_MUST_CHECK cs_error_t cn_service_client_subscribe(
	struct cn_service_client *c, struct cn_result_point last);

/** @return the entry of a CORONET_CLIENT_WRITE, for as long as that event is valid. @role any */
static inline const struct cn_entry *cn_service_entry_of(const struct coronet_write *write)
{
	const size_t op_len = write->kind != CORONET_WRITE_PLAIN ? sizeof(struct cn_service_op) : 0;

	return (const struct cn_entry *)(const void *)((const uint8_t *)write->data - op_len) - 1;
}

/**
 * Follows with the events of enum cn_service_event_type.
 *
 * @param last where the mirror's log ends; NULL: it begins with a fresh snapshot
 * @role owner
 */
void cn_service_client_mirror(struct cn_service_client *c, const struct cn_log_point *last);

/** Has the session ended behind its open requests. @role owner */
void cn_service_client_close(struct cn_service_client *c);

/** The caller is done with the events so far; `at_once` also tells the replica. @role owner */
void cn_service_client_release(struct cn_service_client *c, bool at_once);

/**
 * Reads frames up to the next event, whose data stays in place until `input` next grows. It also
 * stops when the client first becomes ready.
 *
 * @param write room for the event's
 * @return false if there is none
 * @role owner
 */
bool cn_service_client_next(struct cn_service_client *c, cn_ns now,
	struct coronet_client_event *ret, struct coronet_write *write);

/** How much the host takes from the socket, before it asks for events. */
enum cn_service_reading {
	CN_READ_NOTHING,
	CN_READ_SOME, /**< once, as much as it likes */
	CN_READ_ALL   /**< until the socket is empty, or the answer is another */
};

/** @return how much. @role owner */
enum cn_service_reading cn_service_client_reading(const struct cn_service_client *c, cn_ns now);

/** The replica's host has answered, if only with a part of a handshake or a frame. @role owner */
void cn_service_client_hear(struct cn_service_client *c, cn_ns now);

/**
 * The connection has ended. The client stays up if the events in `input` come first; the host then
 * calls this again.
 *
 * @param error CS_ERR_TRY_AGAIN, or what the caller is told if it is final
 * @param why   must outlive the next attempt
 * @role owner
 */
void cn_service_client_lose(
	struct cn_service_client *c, cn_ns now, cs_error_t error, const char *why);

/** Connects, pings and times out. @return when to call it again, or CN_NEVER. @role owner */
cn_ns cn_service_client_tick(struct cn_service_client *c, cn_ns now);

#endif
