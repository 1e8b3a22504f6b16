/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where a replica stands, and why: what coronet_replica_status() of coronet/replica.h fills in.
 */
#ifndef CORONET_REPLICA_STATUS_H_DEFINED
#define CORONET_REPLICA_STATUS_H_DEFINED

#include <coronet/group.h>

enum coronet_replica_state {
	/** Too few replicas are here, or none has the latest state; `reason` tells. */
	CORONET_REPLICA_WAITING = 1,
	/** It loads a snapshot or a log, or waits for one. Do not read the state.
	 */
	CORONET_REPLICA_LOADING = 2,
	/** It follows the history, but no write could be acknowledged now; `reason` tells why. */
	CORONET_REPLICA_NO_QUORUM = 3,
	/** It follows the history and accepts writes. */
	CORONET_REPLICA_READY = 4
};

/** Why a replica is not ready, or has ended. coronet_replica_explain() has the particulars. */
enum coronet_replica_reason {
	CORONET_REASON_NONE = 0,
	CORONET_REASON_NO_DAEMON = 1,   /**< the daemon is gone; the replica joins again */
	CORONET_REASON_NEW_GROUP = 2,   /**< a new group needs all its replicas, or a creation */
	CORONET_REASON_NO_MAJORITY = 3, /**< too few replicas can be reached */
	CORONET_REASON_FORGOTTEN = 4,   /**< too many replicas may have lost what they stored */
	CORONET_REASON_ELECTION = 5,    /**< the replicas are agreeing on the history */
	CORONET_REASON_CATCHING_UP = 6, /**< it reads a snapshot or a log, its own or another's */
	CORONET_REASON_NO_QUORUM = 7,   /**< the ring lacks quorum, or has a Corosync node */
	CORONET_REASON_NOT_ADDED = 8,   /**< its id is not among the group's voting replicas */
	CORONET_REASON_DISK_FULL = 9,   /**< it goes on when there is room */
	CORONET_REASON_OLD_NODE = 10,   /**< not used */
	CORONET_REASON_FEW_COPIES = 20, /**< in memory: a majority has yet to load the state */
	CORONET_REASON_GROUP_FULL = 21, /**< in memory: `replicas` others are members */
	CORONET_REASON_DIFFERS = 22,    /**< its state or replies are not the majority's */
	/* The rest are final. */
	CORONET_REASON_SETTINGS = 32, /**< invalid, or at odds with the directory or the group */
	CORONET_REASON_IN_USE = 33,   /**< another process has the directory, or the id */
	CORONET_REASON_OTHER_GROUP =
		34, /**< the directory is another group's, or a replaced one's */
	CORONET_REASON_DISK_ERROR = 35, /**< a file cannot be opened, read, written or synced */
	CORONET_REASON_DIVERGED = 36,   /**< it has committed writes that the group has lost */
	CORONET_REASON_NO_MEMORY = 37,  /**< for a session, a reply or a timer */
	CORONET_REASON_VERSION = 38     /**< the program lacks a version, or a peer is too old */
};

struct coronet_replica_status {
	uint32_t state;    /**< enum coronet_replica_state */
	uint32_t replicas; /**< in the majority that this one belongs to; 0 while it waits */
	uint32_t current;  /**< those of them that have the state */
	bool complete;     /**< the state is whole, though maybe old: no restore is unfinished */
	uint64_t index;    /**< of the last write in that state */
	struct coronet_member donor; /**< of the snapshot that it is loading; else zero */
	uint64_t loaded;             /**< of that snapshot so far [bytes] */
	uint64_t backlog;            /**< in use [bytes] */
	uint64_t restarts; /**< transfers to this replica that had begun and were given up */
	uint64_t refused;  /**< messages of other members that were malformed or out of place */
	/**
	 * How often this replica saw the history go on from a state that is older than the latest,
	 * or of unknown origin. Acknowledged writes may have been lost. One failure can count
	 * more than once.
	 */
	uint64_t rollbacks;
	uint32_t reason; /**< enum coronet_replica_reason */
	uint32_t id;     /**< of a durable replica */
	uint64_t epoch;  /**< durable: grows with each election */
	uint64_t logged; /**< durable: index of the last write in its own log on disk */
	uint32_t voters; /**< durable: how many replicas vote, running or not; 0: not known yet */
	/**
	 * Durable: the id of the replica that orders the writes; 0 during an election, or while the
	 * ring orders them. It is no lock: a replica that is cut off learns of a successor late.
	 */
	uint32_t sequencer;
};

#endif
