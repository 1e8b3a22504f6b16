/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of a durable replica's state. Each belongs to the file that its comment names. */
#ifndef CN_DURABLE_STATE_H
#define CN_DURABLE_STATE_H

#include "ipc-shm/replication/consensus/direct/direct.h"
#include "ipc-shm/replication/consensus/queue.h"
#include "ipc-shm/replication/consensus/snapshot_claim.h"
#include "ipc-shm/replication/sessions/buffer.h"

/** Chunks of a snapshot on their way to the disk, and so also through the network. */
#define CN_DURABLE_CHUNKS 4u

/** A request to the store, with the part that its completion goes to. */
struct cn_durable_io {
	struct cn_store_request request;
	bool open;
	void (*done)(struct cn_durable *d, const struct cn_store_request *request);
};

/** Another replica in the view. */
struct cn_durable_peer {
	struct coronet_member member;
	uint32_t id;
	uint64_t incarnation;
	bool spoke;         /**< an ordered message of it was delivered */
	bool has_history;   /**< by the last of those */
	bool has_datagrams; /**< likewise, or else by its record */
	bool has_service;   /**< by that message */
	struct cn_durable_record record;
	uint64_t trust_nonce; /**< nonce of a request to trust this peer, until it answers; or 0 */
	/* What it has asked of this replica as its donor; `to` is zero once that is served. */
	struct cn_durable_fetch fetch;
	struct cn_durable_pull pull;
	uint64_t hold_index; /**< it needs the log behind this index, */
	cn_ns hold_until;    /**< unless it is silent until then */
	uint64_t sent_len;   /**< of the last snapshot that it was sent [bytes] */
	struct cn_direct_connection connection;
};

/** group.c */
struct cn_durable_group {
	enum { CN_LINK_DETACHED, CN_LINK_JOINING, CN_LINK_REGULAR, CN_LINK_TRANSITIONAL } link;
	struct coronet_member self;
	uint32_t n_members;
	cn_ns changed_at;    /**< the last view; CN_NEVER until the next tick */
	cn_ns joined_at;     /**< the last new member before the election; likewise */
	bool foreign_serves; /**< replicas of another group work under this group's name */
	bool notice_due;
	uint32_t n_peers;
	struct cn_durable_peer peers[CN_DURABLE_PEERS_MAX];
};

struct cn_durable_ballot {
	uint32_t id;
	uint64_t incarnation;
	bool has_history;
	struct cn_durable_answer answer;
	struct cn_version_range range; /**< in an upgrade's election */
};

/** A replica's part in an election. */
enum cn_durable_vote { CN_VOTE_NONE, CN_VOTE_DUE, CN_VOTE_STORING, CN_VOTE_STORED, CN_VOTE_SENT };

/** election.c; tally.c names the `obstacle`. */
struct cn_durable_election {
	enum { CN_ELECTION_NONE, CN_ELECTION_OPEN, CN_ELECTION_DECIDED } phase;
	enum cn_durable_vote vote;
	uint64_t epoch, proposer, time_ns; /**< of the winning proposal */
	uint64_t group[2];                 /**< likewise; zero for the founding of a group */
	enum cn_replica_mode mode;         /**< likewise */
	uint64_t sequencer, passed_over;   /**< likewise; the decision fills in the first */
	bool begins_service;               /**< likewise */
	bool upgrades;                     /**< likewise */
	struct cn_upgrade_plan plan;       /**< likewise, or zero */
	uint64_t highest;                  /**< epoch seen anywhere */
	bool due;                          /**< this replica is to propose, */
	uint64_t due_above;                /**< unless a higher epoch than this is proposed first */
	bool moved;                        /**< there was progress since the last tick */
	bool overslept; /**< the deadline was put off, because no tick came near it */
	bool ever_served;
	bool is_recorded; /**< at the last answer, the daemons' record forbade a founding */
	cn_ns timeout, deadline;
	cn_ns served_at;                      /**< the last tick in a working epoch */
	enum coronet_replica_reason obstacle; /**< why the answers so far decide nothing */
	uint32_t n_ballots;
	struct cn_durable_ballot ballots[CN_DURABLE_PEERS_MAX];
};

/** history.c: the present or last epoch. */
struct cn_durable_history {
	struct cn_log_point base; /**< the entry before the epoch's first */
	struct cn_log_point head; /**< the last entry that was numbered */
	struct cn_voters voters;  /**< in force at the head */
	uint64_t opened;          /**< the index of the last entry that the election has added */
	uint64_t commit;
	uint64_t group_commit; /**< by the records alone: it may lie beyond the head, and applies
				  nothing */
	uint64_t n_reads;
	struct cn_durable_queue cache; /**< the latest entries, until they are applied */
	struct cn_entry *scratch;      /**< for an entry that the cache cannot take */
	struct cn_durable_record published;
	uint64_t broadcast; /**< the serial of the last record that went to all peers */
	cn_ns broadcast_at; /**< of the next, at the earliest */
	cn_ns hastened_at;  /**< not 0: or then, if that is sooner; see direct/connection.c */
};

/** log.c: the directory. */
struct cn_durable_log {
	enum {
		CN_LOG_UNLOADED,
		CN_LOG_LOADING,
		CN_LOG_CREATING,
		CN_LOG_OPEN,
		CN_LOG_DIVERGED /**< the replica ends once `state.committed` is stored */
	} phase;
	struct cn_durable_io io; /**< one at a time, for all that changes the fields below */
	struct cn_store_found found;
	struct cn_store_state state;  /**< as it is to be */
	struct cn_store_state stored; /**< as it is */
	uint64_t first;
	struct cn_log_point last;
	struct cn_voters voters[2];      /**< the latest in the log, and the one before */
	struct cn_voters next_voters[2]; /**< the same after the open append */
	struct cn_formatted *formatted;  /**< for the next append, or NULL */
	struct cn_snapshot_info snapshot;
	uint64_t snapshot_len, disk_len;
	/** What apply.c's `applied_len` will be at the last entry; higher after a truncation. */
	uint64_t appended_len;
	uint64_t padding;    /**< of the batches that were appended since that snapshot [bytes] */
	uint64_t safe;       /**< the entries up to here are on this disk and committed */
	uint64_t committed;  /**< the same, by the state file or a report; applies nothing */
	uint64_t capped;     /**< the snapshot at which the log held for peers was last limited */
	uint64_t cap;        /**< and that limit [bytes] */
	uint64_t trimmed;    /**< the index of the last TRIM */
	bool diverged;       /**< from the history, in any run since the last append */
	bool appending;      /**< the cache's and fetched entries continue this log */
	bool appends_first;  /**< the last change was a snapshot's commit, or a trim */
	bool full;           /**< or short of descriptors or memory */
	int error;           /**< the errno of the last request that failed, or 0 */
	cn_ns check_at;      /**< of the next CN_STORE_CHECK */
	uint32_t n_failures; /**< since the last repair, or long time without a failure */
	cn_ns failed_at;
	cn_ns retry_at; /**< CN_NEVER until the next tick */
};

/** catch_up.c */
struct cn_durable_catch_up {
	enum {
		CN_MATCH_UNKNOWN,    /**< no epoch, or the search has not begun */
		CN_MATCH_SEARCHING,  /**< the next probe is to be chosen */
		CN_MATCH_READING,    /**< the own entry at the probe is being read */
		CN_MATCH_PROBING,    /**< a donor is asked for the entry behind it */
		CN_MATCH_TRUNCATING, /**< the entries behind `lo` conflict */
		CN_MATCH_EQUAL       /**< the log is a prefix of the history */
	} match;
	bool distrust;   /**< equal epochs have not meant equal entries */
	uint64_t lo, hi; /**< the log equals the history at `lo`, and not at `hi` */
	uint64_t step;
	struct cn_log_point probe;
	struct cn_durable_io io;
	uint8_t *buf;
	uint64_t donor; /**< an incarnation; it is kept for as long as it serves */
	uint64_t asked; /**< the index of the open FETCH, or 0 */
	bool repeated;  /**< it was sent more than once */
	uint32_t backoff;
	cn_ns deadline;
	cn_ns paced_until; /**< by `catch_up_rate`, nothing more is asked for before this */
	struct cn_durable_queue fetched;
	struct cn_log_point fetched_last;
};

/** receiver.c */
struct cn_durable_receiver {
	enum { CN_RECEIVER_IDLE, CN_RECEIVER_ACTIVE, CN_RECEIVER_ENDED } phase;
	bool wanted;
	struct cn_durable_pull pull; /**< as last sent, but with the present `n_received` */
	struct coronet_member donor;
	bool heard;          /**< a chunk has come since the last tick */
	uint64_t bytes;      /**< so far */
	uint32_t n_attempts; /**< since the replica last had a current state */
	uint32_t n_timeouts; /**< among those */
	cn_ns deadline;      /**< IDLE: of the next attempt; ACTIVE: of the next chunk */
};

/** donor.c */
struct cn_durable_donor {
	struct cn_durable_io io;
	uint8_t *buf;
	struct cn_durable_fetch reply; /**< being read or sent; `to` is zero if none */
	uint32_t turn;                 /**< the peer that was served last */
	struct cn_durable_chunk chunk; /**< the next of a transfer; `to` is zero if none */
	uint8_t *chunk_buf;
	long chunk_len; /**< read but not sent; negative: none */
	uint64_t limit;
	uint32_t n_served; /**< messages with entries or chunks */
};

/** snapshot.c */
struct cn_durable_snapshot {
	/** Who reads the program's one snapshot. */
	enum cn_durable_reader {
		CN_READER_NONE,
		CN_READER_DISK,
		CN_READER_PEER,
		CN_READER_MIRROR
	} reader;
	struct cn_buffer image; /**< what is left to read of the sessions in it */
	/** The unfinished file. */
	enum { CN_FILE_NONE, CN_FILE_OPEN, CN_FILE_WHOLE, CN_FILE_ABANDONED } file;
	bool received;
	bool full;     /**< a received snapshot has filled the disk, and no space was freed since */
	bool is_stuck; /**< the disk or the program has failed a snapshot, and may do so again */
	bool yielded;  /**< an own one has given way to a peer's, and none was taken since */
	struct cn_snapshot_info info;
	uint64_t info_len;       /**< `applied_len` at that snapshot, */
	uint64_t base_len;       /**< and at the last one */
	uint64_t info_delivered; /**< the last index that apply() had got at that snapshot, */
	uint64_t delivered;      /**< and at the last one; higher if that is not known */
	bool planned;            /**< with own_state: `info` waits for cn_durable_stored() */
	uint32_t n_failures;     /**< of snapshots in a row */
	cn_ns retry_at;
	struct cn_durable_claim claim;
	struct cn_durable_io io, chunk_io[CN_DURABLE_CHUNKS];
	uint64_t n_submitted, n_written; /**< chunks of all files */
	uint8_t *chunks;
};

/** apply.c: the program's state. */
struct cn_durable_apply {
	enum {
		CN_STATE_UNKNOWN,
		CN_STATE_WHOLE,
		CN_STATE_STALE,
		CN_STATE_RESTORING,
		CN_STATE_SUSPECT /**< the stored state differed, and is not used; see fitness.c */
	} phase;
	struct cn_log_point point; /**< the last entry that was applied */
	struct cn_voters voters;   /**< in force there */
	uint64_t last_write;       /**< the index of the last write or operation among them */
	uint64_t adopted_write;    /**< the same of the last snapshot that it has adopted */
	uint64_t last_chain;       /**< of the last one that apply() has got */
	uint64_t applied_len;      /**< of all applied entries [bytes] */
	uint64_t skip_to;      /**< with own_state: the state began with the writes up to here */
	uint64_t stored;       /**< likewise: it is on the program's disk up to here */
	bool rejected;         /**< the program does not accept the directory's snapshot */
	uint32_t n_rejections; /**< in a row */
	cn_ns retry_at;        /**< of that snapshot, unless a peer's has come */
	struct cn_snapshot_info restoring;
	uint64_t restored;      /**< [bytes] */
	struct cn_buffer image; /**< of its sessions, until that is whole */
	struct cn_durable_io io;
	uint8_t *buf;
	bool arrived;   /**< `io` is complete, and `buf` not yet used up */
	size_t used;    /**< of the entries in `buf` [bytes] */
	uint64_t limit; /**< `safe` when the log was read */
};

/** voters.c: the administrator's last request. */
struct cn_durable_config_request {
	struct cn_durable_request request; /**< `id` is zero if there is none */
	bool fresh;                        /**< it has no reply yet */
	cn_ns expires;
	uint64_t commit;                 /**< when it came; a new replica must have got so far */
	uint64_t sent_epoch, sent_index; /**< of the set that this replica has tried to replace */
};

#endif
