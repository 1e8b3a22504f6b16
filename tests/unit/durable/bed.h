/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A few durable replicas with libcoronet's limits, in one group whose order never fails, each on a
 * simulated disk. Time is virtual, and a run has no randomness. The program counts the writes.
 */
#ifndef CN_DURABLE_BED_H
#define CN_DURABLE_BED_H

#include "ipc-shm/replication/consensus/admin.h"
#include "ipc-shm/replication/disk_log/store.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/durable/sockets.h"

#define CN_BED_REPLICAS 6u
#define CN_BED_DATAGRAM 1400u
/** What right wall clocks show at the start of a run. */
#define CN_BED_EPOCH CN_SEC(1800000000)

struct cn_bed_message;
struct cn_bed_datagram;

/** A replica's cable, for datagrams. All zero: it takes no time. */
struct cn_bed_link {
	uint32_t mbit;
	cn_ns delay;
	cn_ns queue; /**< a datagram that would wait longer is dropped; 0: none is */
	cn_ns batch; /**< not 0: datagrams arrive only at multiples of this */
	cn_ns free_at[2], longest_wait;
	uint64_t n_sent, n_dropped;
	uint64_t received; /**< [bytes] */
};

struct cn_bed_replica {
	struct coronet_replica_config
		config; /**< for the next start; the callbacks are the bed's */
	struct cn_simfs *fs;
	struct cn_store *store;
	struct cn_durable *d; /**< NULL while it does not run */
	struct coronet_member self;
	struct cn_store_request *requests[CN_DURABLE_REQUESTS_MAX];
	uint32_t n_requests;
	cn_ns disk_delay;      /**< from a request to its completion */
	cn_ns completes_at;    /**< the open requests */
	bool disk_is_serial;   /**< only the oldest completes then, as with the disk's thread */
	bool hangs;            /**< it misses all events */
	bool hangs_at_request; /**< it hangs once it waits for the disk */
	uint64_t hangs_at;     /**< not 0: it hangs once its log has this index */
	bool polls_seldom;     /**< only at multiples of link.batch */
	bool cut_off;
	bool runs_alone; /**< while it is cut off, it still ticks and has its port */
	bool lacks_datagrams;
	uint8_t omitted_flags; /**< from the headers of its ordered messages */
	bool wants_identities;
	bool defers; /**< ordered messages wait in `deferred` until this is cleared */
	struct cn_bed_message *deferred;
	struct cn_bed_link link;
	int64_t clock_offset;
	uint64_t summary; /**< of its last report */
	cn_ns report_at;
	uint64_t record[CN_DURABLE_RECORD_LEN / sizeof(uint64_t)];

	uint64_t n_applied, frozen, n_done, n_unknown;
	uint64_t time_ns; /**< of the last write that it has applied */
	uint32_t version; /**< likewise */
	/** Its rules add these to a reply's length and a timer's tag. */
	uint64_t odd_reply, odd_timer;
	size_t result_len; /**< not 0: each request publishes a result of so many bytes */
	uint32_t n_restores, n_snapshots;
	uint32_t n_copies;   /**< a snapshot repeats the state so often */
	uint32_t chunk_len;  /**< not 0: each of those is padded to so many bytes */
	cn_ns snapshot_cost; /**< the time that snapshot_begin() takes */
	uint32_t n_chunks_sent;
	bool rejects_chunk, rejects_always, refuses_snapshots;
};

struct cn_durable_bed {
	struct cn_bed_replica replicas[CN_BED_REPLICAS];
	struct cn_durable_limits limits; /**< for the next start; no larger than at first */
	struct cn_server_limits server_limits;
	struct cn_sim_port ports[CN_BED_REPLICAS]; /**< of the replicas with `service` */
	uint32_t segment_len;                      /**< for the next start [bytes] */
	cn_ns now;
	uint32_t n_starts;
	uint32_t n_others; /**< members that are no replicas */
	bool is_hot;       /**< the ring, from the next start */
	bool loses_reports;
	bool reports_late; /**< a joiner proposes before it has heard the others */
	struct cn_bed_message *first, *last, *held;
	struct cn_durable_reply reply;                            /**< the last that was sent */
	struct cn_upgrade_reply upgrade_replies[CN_BED_REPLICAS]; /**< likewise, of each */
	struct cn_replica_report kept; /**< by all nodes; a restart of their daemons zeroes it */
	struct cn_bed_datagram *datagrams;
	/** Optional. Sees and may change each datagram that arrives. @return true to drop it */
	bool (*loses)(struct cn_bed_replica *to, void *data, size_t len);
	/** Optional. Sees each ordered message. */
	void (*watch)(const void *data, size_t len);
	/** Optional. Sees a replica after each of its ticks. */
	void (*after_turn)(struct cn_bed_replica *r);
};

/** There is one at a time. */
extern struct cn_durable_bed bed;
/** CN_BED_DATAGRAM at first; 0: all epochs are ordered. */
extern size_t cn_bed_datagram_max;

/** Makes empty disks; replica i has the id i + 1, and expects a group of `replicas`. */
void cn_bed_open(uint32_t replicas);
void cn_bed_close(void);

void cn_bed_start(struct cn_bed_replica *r);
/** Kills it, if it runs. */
void cn_bed_stop(struct cn_bed_replica *r);

/** Takes a running replica out of the group, or lets it join again. */
void cn_bed_cut_off(struct cn_bed_replica *r, bool cut_off);
/** @return a new disk with the files of a stopped replica */
struct cn_simfs *cn_bed_back_up(const struct cn_bed_replica *r);
/** Stops a replica, and gives it that disk. */
void cn_bed_restore(struct cn_bed_replica *r, struct cn_simfs *backup);
/** Takes at most so many steps of `coronet replica recover`. */
void cn_bed_recover(struct cn_bed_replica *r, uint32_t n_steps);

/** Executes a request on the directory of a stopped replica, after loading it into *found. */
void cn_bed_offline(
	struct cn_bed_replica *r, struct cn_store_found *found, struct cn_store_request *request);
/** Makes an empty directory begin a group with this id. */
void cn_bed_create(struct cn_bed_replica *r, uint64_t group);

/** Orders a message of a member that is no replica. */
void cn_bed_inject(const void *data, size_t len);

/** Takes the only message that is under way out of the order, until cn_bed_release(). */
void cn_bed_hold(void);
void cn_bed_release(void);

/** Runs until nothing is left to do within this time. */
void cn_bed_run(cn_ns duration);

struct cn_durable_status cn_bed_status(const struct cn_bed_replica *r);

/* bed_network.c, for bed.c. */
bool cn_bed_send_datagram(void *env, const struct cn_durable_packet *p);
void cn_bed_deliver_datagrams(cn_ns until);
cn_ns cn_bed_next_datagram(void);

#endif
