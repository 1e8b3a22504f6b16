/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages and the progress record of durable replicas. A message is a header, the
 * struct of its kind, and for four kinds data. The structs have no padding and travel as they are.
 * The log's checksums depend on the byte order, so a replica of the other order is refused.
 */
#ifndef CN_DURABLE_WIRE_H
#define CN_DURABLE_WIRE_H

#include "ipc-shm/replication/consensus/admin.h"
#include "ipc-shm/replication/consensus/digest_wire.h"

/** Begins each message and record; another layout takes another number. */
#define CN_DURABLE_MAGIC 0xD701u
/** Epochs and indexes stay below this, so that adding to them cannot overflow. */
#define CN_DURABLE_NUMBER_END ((uint64_t)1 << 62)
/** Other replicas that are tracked in one view, and answers in one election. */
#define CN_DURABLE_PEERS_MAX (2 * CN_VOTERS_MAX)

enum cn_durable_kind {
	CN_DURABLE_PROPOSE = 1,
	CN_DURABLE_ANSWER,
	CN_DURABLE_NOTICE, /**< a bare header: tells a replica of another group that this one runs
			    */
	CN_DURABLE_WRITES,
	CN_DURABLE_READ,
	CN_DURABLE_VOTERS,
	CN_DURABLE_FETCH,
	CN_DURABLE_ENTRIES,
	CN_DURABLE_PULL,
	CN_DURABLE_CHUNK,
	CN_DURABLE_CANCEL,
	CN_DURABLE_REQUEST, /**< from any member; its header has only magic and kind */
	CN_DURABLE_REPLY,
	CN_DURABLE_CHECK, /**< from any member, as REQUEST */
	CN_DURABLE_DIGEST,
	CN_DURABLE_VERDICTS, /**< from a replica; or with the id 0, and a nonce as incarnation */
	CN_DURABLE_PROPOSE_DIRECT,
	CN_DURABLE_POSITION,
	CN_DURABLE_PROPOSE_SERVICE, /**< of an ordered epoch whose second entry begins sessions */
	CN_DURABLE_PROPOSE_UPGRADE, /**< likewise, for an upgrade */
	CN_DURABLE_UPGRADE_REPLY,
	CN_DURABLE_N_KINDS
};

static inline bool cn_durable_is_proposal(enum cn_durable_kind kind)
{
	return kind == CN_DURABLE_PROPOSE || kind == CN_DURABLE_PROPOSE_DIRECT ||
	       kind == CN_DURABLE_PROPOSE_SERVICE || kind == CN_DURABLE_PROPOSE_UPGRADE;
}

/** How a kind travels in a direct epoch. In an ordered one, all take the ring. */
enum cn_durable_route {
	CN_ROUTE_RING,
	CN_ROUTE_ORDER, /**< through the sequencer */
	CN_ROUTE_PEER   /**< to the replica in its first field */
};

enum cn_durable_sender_flag {
	CN_DURABLE_HAS_HISTORY = 1,   /**< the sender has entries, or may have had some */
	CN_DURABLE_SERVING = 2,       /**< the sender's epoch has committed its first entry */
	CN_DURABLE_HAS_DATAGRAMS = 4, /**< the sender can take part in direct epochs */
	CN_DURABLE_HAS_SERVICE = 8,   /**< its program knows sessions and timers */
	/** Two bits that every replica sends. A peer without them is too old to work with. */
	CN_DURABLE_REQUIRED = 16 | 32
};

struct cn_durable_header {
	uint16_t magic;
	uint8_t kind;
	uint8_t flags; /**< enum cn_durable_sender_flag */
	uint32_t id;
	uint64_t incarnation;
	uint64_t group[2]; /**< zero while the sender could still join any group */
};

/** Its epoch and its sender's incarnation name a proposal. */
struct cn_durable_propose {
	uint64_t epoch;
	uint64_t time_ns; /**< for the epoch's first entry */
	/* Incarnations, of PROPOSE_DIRECT only. */
	uint64_t sequencer;             /**< 0: one of those that answer first, */
	uint64_t passed_over;           /**< if possible not this one */
	struct cn_upgrade_plan upgrade; /**< of PROPOSE_UPGRADE only */
};

enum cn_durable_answer_flag {
	CN_DURABLE_MAY_FOUND =
		1,             /**< the sender knows of nothing that speaks against a new group */
	CN_DURABLE_PATIENT = 2 /**< members that are silent have had time to speak */
};

/** A stored promise, and what the directory holds. An upgrade's has a cn_version_range as data. */
struct cn_durable_answer {
	uint64_t epoch;
	uint64_t proposer;
	uint64_t group[2];
	uint64_t rank; /**< of two processes with one id, the higher is refused */
	struct cn_log_point last;
	uint32_t mark;
	uint16_t replicas; /**< as configured */
	uint16_t flags;    /**< enum cn_durable_answer_flag */
	struct cn_voters voters;
	struct cn_voters founders;
};

/** The data is one or more writes: a struct cn_durable_write, its bytes, and padding to 8. */
struct cn_durable_writes {
	uint64_t epoch;
	uint64_t number; /**< of the first */
	uint64_t time_ns;
};

/** In a write's `len`: it becomes a CN_ENTRY_SERVICE. */
#define CN_DURABLE_WRITE_OP ((uint64_t)1 << 32)

struct cn_durable_write {
	uint64_t len;
};

struct cn_durable_read {
	uint64_t epoch;
	uint64_t number; /**< it stands for the sender's reads up to this one */
};

/** A new set. Its `index` is that of the set which it replaces. */
struct cn_durable_new_voters {
	uint64_t epoch;
	struct cn_voters voters;
};

/** Where the sequencer's stream stands, for a follower that has missed some of it. */
struct cn_durable_position {
	struct cn_log_point head;
	uint64_t n_reads;
	struct cn_voters voters;
};

/** FETCH, and ENTRIES, whose data is the entries from `index` on: none if they are trimmed. */
struct cn_durable_fetch {
	uint64_t to; /**< an incarnation */
	uint64_t epoch;
	uint64_t index;
	uint64_t only_one; /**< not zero: the first entry suffices */
};

/** PULL asks for a snapshot's chunks; CANCEL, with the first two fields, refuses or gives up. */
struct cn_durable_pull {
	uint64_t to;
	uint64_t transfer;  /**< counts the receiver's attempts */
	uint64_t min_index; /**< of the snapshot */
	uint64_t n_received;
	uint64_t limit; /**< chunks that may be sent in all; 0: the receiver gives up */
};

/** The data is the chunk; the last is empty. */
struct cn_durable_chunk {
	uint64_t to;
	uint64_t transfer;
	uint64_t n_before;
	struct cn_snapshot_info snapshot;
};

struct cn_durable_msg {
	struct cn_durable_header header;
	union {
		struct cn_durable_propose propose;
		struct cn_durable_answer answer;
		struct cn_durable_writes writes;
		struct cn_durable_read read;
		struct cn_durable_new_voters change;
		struct cn_durable_position position;
		uint64_t to; /**< of CN_ROUTE_PEER */
		struct cn_durable_fetch fetch;
		struct cn_durable_pull pull;
		struct cn_durable_chunk chunk;
		struct cn_durable_request request;
		struct cn_durable_reply reply;
		struct cn_upgrade_reply upgrade_reply;
		struct cn_durable_check_request check;
		struct cn_durable_digest digest;
	};
	const uint8_t *data; /**< [len] aligned to 8 */
	size_t len;
};

enum cn_durable_record_flag {
	CN_RECORD_HAS_DATAGRAMS = 1,
	CN_RECORD_SEQUENCES = 2,
	CN_RECORD_LAGS = 4,      /**< the apply() of a service is behind the commit; see pace.h */
	CN_RECORD_UNCHECKED = 8, /**< a non-voter has yet to compare its range with the group's */
	CN_RECORD_LACKS_0 = 16,  /**< with that: its range begins above version 0 */
	CN_RECORD_CHOSEN = 32    /**< an administrator has made it the sequencer */
};

/** The sender's log equals the history of `epoch` up to `logged`, and is on its disk. */
struct cn_durable_record {
	uint16_t magic;
	uint16_t sound; /**< not zero: it is not marked, so it counts towards majorities */
	uint32_t id;
	uint64_t incarnation;
	uint64_t epoch;
	uint64_t proposer; /**< of that epoch; another group may have one of the same number */
	uint64_t logged;
	uint64_t n_reads;  /**< READ messages of the epoch that it saw before any later promise */
	uint64_t serial;   /**< records also travel in ACKs, and so overtake each other */
	uint32_t n_served; /**< messages to peers that catch up; the others do not see those */
	uint32_t flags;    /**< enum cn_durable_record_flag */
};
_Static_assert(sizeof(struct cn_durable_record) == CN_DURABLE_RECORD_LEN, "wire layout");

/** Room that a write of len bytes takes in a WRITES message [bytes]. @role any */
static inline size_t cn_durable_write_size(uint64_t len)
{
	return sizeof(struct cn_durable_write) + CN_ALIGN_UP((size_t)(uint32_t)len, (size_t)8);
}

/** @return how much of a struct cn_durable_msg is sent before the data [bytes]. @role any */
size_t cn_durable_wire_head_len(enum cn_durable_kind kind);

/** @return how this kind travels. @role any */
enum cn_durable_route cn_durable_route(enum cn_durable_kind kind);

/**
 * Reads an untrusted message. Its data stays in place, and is known to consist of whole writes or
 * entries.
 *
 * @param data aligned to 8
 * @return false if it is malformed; *ret is then undefined
 * @role any
 */
CN_MUST_CHECK bool cn_durable_wire_decode(const void *data, size_t len, struct cn_durable_msg *ret);

/** Reads an untrusted record, which may be longer. @return false if it is malformed. @role any */
CN_MUST_CHECK bool cn_durable_record_decode(
	const void *data, size_t len, struct cn_durable_record *ret);

#endif
