/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The protocol behind coronet/replica.h. It is sans-I/O: events, time and memory are arguments, and
 * messages leave through a callback. docs/internals/decisions/027-state-transfer.md has the rules.
 *
 *   replica.c           the stream of writes: applying, confirming, the backlog
 *   replica_primary.c   who belongs to the primary component, and which history it continues
 *   replica_transfer.c  snapshots, from a donor to a receiver
 *   replica_restore.c   when a receiver gives its old state up for a snapshot
 */
#ifndef CN_REPLICA_H
#define CN_REPLICA_H

#include "ipc-shm/replication/memory/replica_wire.h"
#include "rings/base/time.h"

/** Chunks that a donor sends ahead of the receiver's acknowledgements. */
#define CN_REPLICA_CHUNK_WINDOW 4u
/** Other replicas that are tracked in one view; further ones are refused. */
#define CN_REPLICA_PEERS_MAX (2 * CORONET_REPLICAS_MAX)

/** A message to the group: `head`, then `body`. */
struct cn_replica_out {
	bool control; /**< a control message, not a write */
	bool safe;
	const void *head;
	size_t head_len;
	const void *body;
	size_t body_len;
};

/** What a replica runs on. The memory is the caller's, and aligned to 8. */
struct cn_replica_host {
	struct coronet_member self;
	/** Own writes that may be under way [bytes]; at most backlog / (2 * replicas). */
	size_t window;
	uint8_t *backlog; /**< [config.backlog] */
	uint8_t *chunk;   /**< [CORONET_CHUNK_MAX] */
	void *env;
	/** Returns false if there is no room now. */
	bool (*send)(void *env, const struct cn_replica_out *out);
	/** The first len bytes of the backlog were in use, and are not needed any more. */
	void (*release)(void *env, size_t len);
	/**
	 * Resizes the buffer for a whole snapshot, as realloc() does; len 0 frees it. Returns
	 * the buffer, or NULL if memory is short, in which case the old one stays.
	 */
	uint8_t *(*resize_staging)(void *env, uint8_t *buf, size_t len);
};

/** A replica of this view, possibly this one. */
struct cn_replica_peer {
	struct coronet_member id;
	bool member;   /**< of the primary component */
	bool current;  /**< a member that has the state; one without is a witness */
	bool reported; /**< `status` was delivered in this view */
	struct cn_replica_status status;

	bool loading;    /**< it has a transfer, to which the rest of the fields refer */
	bool cancel_due; /**< this replica is its donor, and owes it a CANCEL */
	struct coronet_position transfer;
	struct coronet_member donor;
	uint64_t limit; /**< `bytes` of the history up to which its backlog takes writes */
	cn_ns expires;  /**< without progress until then, it is not waited for any more */
};

/** A point in the stream of writes. */
struct cn_replica_point {
	struct cn_replica_version version;
	uint64_t bytes; /**< of all writes, as a backlog counts them */
};

/** How far the replicas outside the primary component have come in this view. */
enum cn_replica_phase {
	CN_REPLICA_QUIET,      /**< no STATUS yet */
	CN_REPLICA_COLLECTING, /**< they wait for an ANNOUNCE or an election */
	CN_REPLICA_SETTLED     /**< all know the primary component, so a STATUS admits its sender */
};

enum cn_replica_receiver { CN_REPLICA_IDLE, CN_REPLICA_REQUESTED, CN_REPLICA_RECEIVING };

/** One replica. The fields are private to this folder. */
struct cn_replica {
	struct coronet_replica_config config;
	struct cn_replica_host host;
	cn_ns now;
	cn_ns timeout;
	cs_error_t error;              /**< once it is not CS_OK, nothing happens any more */
	struct coronet_member too_old; /**< the peer that has caused CS_ERR_VERSION */
	uint64_t n_refused, n_restarts, n_rollbacks;

	struct {
		uint32_t n_members; /**< of the group; 0 before the first view */
		uint64_t ring;
		bool confirms; /**< the ring has quorum and SAFE delivery */
		enum cn_replica_phase phase;
		struct coronet_position first_status;
		bool announce_due;
		bool hurried;    /**< a DECIDE was delivered */
		cn_ns decide_at; /**< when this replica sends one */
		bool surplus;    /**< the primary component is full without this replica */
		cn_ns refuse_at; /**< when being surplus becomes a final error */
	} view;
	uint32_t n_peers;
	struct cn_replica_peer peers[CN_REPLICA_PEERS_MAX]; /**< ascending */

	bool member;  /**< of the primary component */
	bool current; /**< a member that applies each write as it is delivered */
	bool status_in_flight;
	struct cn_replica_status own; /**< does not change outside the primary component */
	uint64_t applied;             /**< index of the state's last write */
	uint64_t confirmed; /**< index up to which the state's writes may have been acknowledged */
	uint32_t lineage;   /**< of the history; see struct cn_replica_status */
	/** The history now. Until the view is settled, outsiders count from `base` as zero. */
	struct cn_replica_point head;
	struct cn_replica_point base; /**< at the view's first STATUS, or at its election */

	bool recording; /**< writes go to the backlog */
	size_t backlog_len;

	uint64_t n_written, n_delivered, n_done; /**< own writes */
	size_t in_flight;                        /**< [bytes] */
	bool confirm_in_flight;

	struct {
		enum cn_replica_receiver state;
		cn_ns deadline; /**< IDLE: of the next request; RECEIVING: of the next chunk */
		uint32_t n_attempts;
		struct cn_replica_point
			start;              /**< where the snapshot ends and the backlog begins */
		uint64_t n_loaded, n_acked; /**< chunks */
		uint64_t bytes;             /**< in those loaded */
		bool loaded_due;
		bool staging;    /**< chunks are buffered, and the old state is still whole */
		uint8_t *staged; /**< [staged_cap] */
		size_t staged_len, staged_cap;
	} rx;
	struct {
		bool active;
		struct coronet_member receiver;
		uint64_t n_sent, n_acked;
		long len; /**< of a chunk that is read but not sent; negative: none */
	} tx;
};

/** @return the room that a write of len bytes takes in a backlog [bytes]. @role any */
static inline size_t cn_replica_cost(size_t len)
{
	return 16 + ((len + 7) & ~(size_t)7);
}

/**
 * Starts a replica that has seen no event yet.
 *
 * @param config valid, with its defaults filled in
 * @role owner
 */
void cn_replica_init(struct cn_replica *r, const struct coronet_replica_config *config,
	const struct cn_replica_host *host);

/** Releases a snapshot that is open. @role owner */
void cn_replica_fini(struct cn_replica *r);

/**
 * The daemon is gone, and with it the events that r has not read. Open writes fail. r keeps its
 * state and its place in the history, but no longer vouches for what it has received.
 *
 * @role owner
 */
void cn_replica_detach(struct cn_replica *r);

/** Makes a detached r the new member `self`, whose first view comes next. @role owner */
void cn_replica_attach(struct cn_replica *r, struct coronet_member self);

/** Makes r inert, with this as its error. It may be called from a callback. @role owner */
void cn_replica_fail(struct cn_replica *r, cs_error_t error);

/**
 * Handles the group's next event. The first is the view in which this replica joins.
 *
 * @param control the event is a control message, whatever its type
 * @role owner
 */
void cn_replica_event(struct cn_replica *r, const struct coronet_event *e, bool control, cn_ns now);

/**
 * Sends what is due and checks timeouts; to be called after each batch of events.
 *
 * @return when to call it again if no event comes, or CN_NEVER
 * @role owner
 */
cn_ns cn_replica_tick(struct cn_replica *r, cn_ns now);

/** @return as coronet_replica_write(). @role owner */
CN_MUST_CHECK cs_error_t cn_replica_write(
	struct cn_replica *r, const void *data, size_t len, uint64_t *ret_number);

/** Fills in the public status. @role owner */
void cn_replica_describe(const struct cn_replica *r, struct coronet_replica_status *ret);

#endif
