/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica's settings and callbacks: what coronet_replicate() of coronet/replica.h is given.
 */
#ifndef CORONET_REPLICA_CONFIG_H_DEFINED
#define CORONET_REPLICA_CONFIG_H_DEFINED

#include <coronet/group.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CORONET_REPLICAS_MAX 32u     /**< most replicas of one group */
#define CORONET_WRITE_MAX    262144u /**< longest write [bytes] */
#define CORONET_CHUNK_MAX    65536u  /**< longest chunk of a snapshot [bytes] */
#define CORONET_REQUEST_MAX  131072u /**< longest request, reply, query, answer, result [bytes] */
#define CORONET_IDENTITY_MAX 65u     /**< room for a session's identity, with its NUL [bytes] */

/** Where a write comes from. A replica without `listen` and `service` gets only the first kind. */
enum coronet_write_kind {
	CORONET_WRITE_PLAIN = 0,       /**< coronet_replica_write() */
	CORONET_WRITE_REQUEST = 1,     /**< coronet_submit() */
	CORONET_WRITE_SESSION_END = 2, /**< the last write of `session`; it has no data */
	CORONET_WRITE_TIMER = 3        /**< coronet_replica_wake_at(); it has no data */
};

/** Why a session has ended. */
enum coronet_session_end {
	CORONET_SESSION_CLOSED = 1,   /**< by coronet_disconnect() */
	CORONET_SESSION_EXPIRED = 2,  /**< its client was silent for the session's timeout */
	CORONET_SESSION_OVERFLOW = 3, /**< its client has left too many replies unread */
	CORONET_SESSION_REVOKED = 4   /**< by an administrator, or by the access rules */
};

/** A change of the state. It and its data are valid during apply() only. */
struct coronet_write {
	const void *data; /**< [len] aligned to 8 */
	size_t len;
	struct coronet_member sender; /**< a replica; without a directory, any member */
	uint64_t index;               /**< 1 for the first write, and so on; durable: with gaps */
	uint64_t number;              /**< from coronet_replica_write() if it is ours, else 0 */
	/** Since 1970 [ns]; the same at every replica, and never decreasing. 0 unless durable. */
	uint64_t time_ns;
	uint32_t kind;    /**< enum coronet_write_kind */
	uint32_t cause;   /**< of a session's end: enum coronet_session_end */
	uint64_t session; /**< of a request or a session's end; never used again. Else 0 */
	uint64_t request; /**< its number in that session, from coronet_submit(). Else 0 */
	uint64_t tag;     /**< of a timer */
	uint32_t version; /**< of the rules that this write is to be applied with */
};

/**
 * Settings and callbacks; zero what you do not set. Callbacks run inside coronet_replica_poll(),
 * and snapshot_end() also inside coronet_leave(). They may write, but not poll.
 */
struct coronet_replica_config {
	size_t size; /**< sizeof(struct coronet_replica_config) */
	/**
	 * How many replicas there are when all run; the same for all. Never run more. A durable
	 * group begins with so many; `coronet replica add` and `remove` change it later.
	 */
	uint32_t replicas;
	/**
	 * Lets a new group start with a majority of such replicas; otherwise it starts when all are
	 * there. Never set it for a restart: an empty state could then replace the real one.
	 * Not with a `directory`.
	 */
	bool bootstrap;
	/**
	 * Room for the writes that arrive while this replica loads a snapshot [bytes]; 0: 64 MiB.
	 * At least 1 MiB for each of `replicas`. A write takes its length and up to 23 bytes. Once
	 * about half is used, the replicas' writes are slowed down so that the rest lasts. If other
	 * members' messages overflow it, the transfer starts again. Durable: not used.
	 */
	size_t backlog;
	/**
	 * A transfer that makes no progress for so long is given up [ms]; 0: 10,000. A durable
	 * replica waits twice as long after each such failure, up to 16 times as long.
	 */
	uint32_t timeout_ms;
	void *context; /**< the first argument of every callback */

	/** Changes the state, as a function of the state and the write without its `number`. */
	void (*apply)(void *context, const struct coronet_write *write);
	/**
	 * Optional. The outcome of each own write, once and in order. CS_OK, after its apply(): it
	 * may be acknowledged. CS_ERR_FAILED_OPERATION: this replica lost the majority (durable:
	 * had to load a snapshot), and the write may survive or not; the state shows which when the
	 * replica is ready again. A durable replica's writes stay open while it has no majority.
	 * Writes that are open at coronet_leave(), or at a final error of a poll such as
	 * CS_ERR_LIBRARY, get no call. They too may survive or not.
	 */
	void (*done)(void *context, uint64_t number, cs_error_t result);

	/**
	 * Fixes the present state as a snapshot; there is one at a time. apply() goes on while it
	 * is read and must not alter it: copy a small state here, and a large one on write.
	 * Returns false if it cannot; another replica is then asked.
	 */
	bool (*snapshot_begin)(void *context);
	/**
	 * Puts the next chunk, of up to CORONET_CHUNK_MAX bytes, into buf, which is aligned to 8.
	 * Returns its length; 0 at the end; negative to give the transfer up.
	 */
	long (*snapshot_read)(void *context, void *buf);
	/** Releases the snapshot, whether or not all of it was read. */
	void (*snapshot_end)(void *context);

	/**
	 * Empties the state, because a snapshot follows, from a donor or from the directory. It is
	 * called again if that one is given up. There is no apply() until it is complete.
	 */
	void (*restore_begin)(void *context);
	/**
	 * Adds one chunk, exactly as snapshot_read() made it, aligned to 8. Returns false if it is
	 * not valid; the transfer then starts again (durable: after up to 8 s).
	 */
	bool (*restore_chunk)(void *context, const void *data, size_t len);
	/** Optional. The snapshot is complete; apply() continues with the first write after it. */
	void (*restore_end)(void *context);

	/** Makes the replica durable. It is created if its parent exists, and locked. */
	const char *directory;
	/** Names a durable replica within its group; 0: as in the directory, else the node's id. */
	uint32_t id;
	/** Acknowledge without a sync; a majority's power failure can lose writes. No `own_state`.
	 */
	bool no_sync;
	/**
	 * The program keeps its state on disk itself, so no snapshots are taken but for other
	 * replicas, and the log is kept from the index given to coronet_replica_stored().
	 */
	bool own_state;
	/** Outlive the daemon's restart instead of ending with CS_ERR_LIBRARY. Durable: always. */
	bool rejoin;
	/**
	 * The state that the program starts with holds the writes up to here. With `own_state`,
	 * apply() gets the rest. Without a directory, a new group starts from the highest.
	 */
	uint64_t state_index;
	/** Log that is kept for replicas that return, and for replay [bytes]; 0: 64 MiB. */
	uint64_t retention;
	/** For coronet_replica_read(): the outcome of each read, once and in order. */
	void (*readable)(void *context, uint64_t number, cs_error_t result);
	/**
	 * Optional, for `coronet replica check` of durable replicas. Sets *digest to a hash of one
	 * part of the present state; equal parts must give equal hashes. A small state is all in
	 * part 0. A large one, which would hold up the poll, sets *next to the next higher part
	 * that is not empty; any part may be asked for. Both begin as 0. Returns false if it
	 * cannot.
	 */
	bool (*digest)(void *context, uint64_t part, uint64_t *digest, uint64_t *next);
	/**
	 * The most that a durable replica fetches while it catches up [bytes/s]; 0: what its link
	 * allows. At least 1,000,000. Below the group's rate of writes it may never arrive.
	 */
	uint64_t catch_up_rate;

	/**
	 * Where a durable replica serves the clients of coronet/client.h, within its poll:
	 * "HOST:PORT", "[IPV6]:PORT", or ":PORT" for all addresses. Of a name it takes up to 16
	 * addresses. It implies `service`.
	 */
	const char *listen;
	/** The clients' key, from `coronet replica keygen`. Both files are read again when they
	 * change, and a connection ends with its key.
	 */
	const char *key_file;
	/** Optional. A second key, whose clients may only query and follow. */
	const char *read_key_file;
	/** Instead of keys: no encryption, and whoever reaches the port may write. */
	bool cleartext;
	/**
	 * apply() knows all kinds of write. Sessions and timers begin once all voters run with
	 * this, and from then on a replica without it ends.
	 */
	bool service;
	/**
	 * Optional. Answers coronet_query() from the state, which it must not change. Puts up to
	 * CORONET_REQUEST_MAX bytes into `answer` and returns their number; negative to refuse.
	 * Both buffers are aligned to 8.
	 */
	long (*query)(void *context, const void *data, size_t len, void *answer);
	/** With `own_state`: what coronet_replica_sessions() gave for the state at `state_index`.
	 */
	const void *sessions;
	size_t sessions_len; /**< [bytes] */
	/**
	 * The versions of a service's logic that apply() and restore_chunk() implement. A new group
	 * begins at its founders' highest common version, and `coronet replica upgrade` raises it.
	 * A replica that meets another version ends. Both need `listen` or `service`.
	 */
	uint32_t min_version, max_version;
	/**
	 * Mutual TLS, beside `key_file` or instead of it; see docs/service-security.md. PEM files:
	 * the replica's certificate with any intermediates, its private key, and the clients' CAs.
	 * They and `access_file` go together, and are read again when they change.
	 */
	const char *cert_file, *private_key_file, *ca_file;
	/** Lines of `write NAME` or `read NAME`, for the common names of clients' certificates. */
	const char *access_file;
	/**
	 * For a service whose replies are not the same bytes on every replica, as with padding or
	 * a local time. They are then not compared, so changed rules go unnoticed until a check.
	 */
	bool no_reply_comparison;
	/**
	 * apply() calls coronet_replica_publish(). Subscribers pass over a replica without this, as
	 * it would tell them that its writes had no results. It is aligned so as not to lie in the
	 * padding of a program that was built with 0.9.0.
	 */
	bool publishes __attribute__((aligned(8)));
	/**
	 * apply() calls coronet_replica_cancel_timer(). Every timer then fires up to one commit
	 * later.
	 */
	bool cancels_timers;
};

#ifdef __cplusplus
}
#endif

#endif
