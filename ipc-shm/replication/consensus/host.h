/* SPDX-License-Identifier: BSD-3-Clause */
/* What a durable replica runs on: libcoronet, or the simulator. */
#ifndef CN_DURABLE_HOST_H
#define CN_DURABLE_HOST_H

#include "ipc-shm/replication/disk_log/request.h"
#include "rings/base/time.h"

#include <coronet/replica.h>

/** The kind of native message that all ordered messages of this protocol have. */
#define CN_DURABLE_KIND 2u
/** Disk requests that can be open at once. */
#define CN_DURABLE_REQUESTS_MAX 16u
/** Length of a progress record [bytes]. */
#define CN_DURABLE_RECORD_LEN 64u
/** A ring with shorter datagrams has ordered epochs only [bytes]. */
#define CN_DURABLE_DATAGRAM_MIN 384u

/** Sizes and times. libcoronet uses CN_DURABLE_LIMITS; the simulator makes them small. */
struct cn_durable_limits {
	size_t window;       /**< own open writes, as entries [bytes]; a power of 2 */
	size_t cache;        /**< the latest entries in memory [bytes]; a power of 2 */
	size_t batch;        /**< of one read of the log [bytes]; the longest entry must fit */
	uint64_t log_min;    /**< log that is applied between two snapshots, at least [bytes] */
	bool counts_padding; /**< the log counts with its length on disk, not that of its entries */
	cn_ns first_timeout; /**< the unit of the timers in times.h */
	/* Powers of 2 [bytes]. */
	size_t stream;      /**< a peer's stream; the same at all, and twice the longest message */
	size_t sequenced;   /**< the sequencer's stream; at least twice that */
	cn_ns ack_delay;    /**< for which an ACK waits for the next progress record */
	cn_ns record_delay; /**< in a direct epoch, for peers that do not wait for the record */
	cn_ns hot_floor;    /**< the shortest time in which a hot ring takes a datagram for lost */
};

#define CN_DURABLE_LIMITS                               \
	((struct cn_durable_limits){.window = 4u << 20, \
		.cache = 32u << 20,                     \
		.batch = CN_ENTRY_SIZE_MAX,             \
		.log_min = 64u << 20,                   \
		.counts_padding = true,                 \
		.first_timeout = CN_SEC(1),             \
		.stream = 1u << 20,                     \
		.sequenced = 16u << 20,                 \
		.ack_delay = CN_MS(1),                  \
		.record_delay = CN_MS(2),               \
		.hot_floor = CN_US(100)})

/** Head and body, as one datagram for each of to[n_to]. */
struct cn_durable_packet {
	const struct coronet_member *to;
	uint32_t n_to;
	const void *head, *body;
	size_t head_len, len;
};

/** No operation may call back into the protocol. */
struct cn_durable_host {
	struct cn_durable_limits limits;
	uint64_t incarnation; /**< random and not zero; new for each cn_durable_init() */
	uint32_t default_id;  /**< if neither config.id nor the directory names one; not zero */
	void *env;
	/** Sends head and body as one AGREED message of CN_DURABLE_KIND; false: no room now. */
	bool (*send)(void *env, const void *head, size_t head_len, const void *body, size_t len);
	/** The longest datagram of the regular configuration that begins [bytes]; 0: it has none.
	 */
	size_t (*datagram_max)(void *env);
	/** Optional. Whether all nodes of that configuration poll. Their clients may sleep. */
	bool (*is_hot)(void *env);
	/** Queues a datagram, which may be lost, repeated or overtaken; false: no room now. */
	bool (*send_datagram)(void *env, const struct cn_durable_packet *packet);
	/** Optional. Queues a hint that retransmits do not reach this node. */
	void (*stalled)(void *env, uint32_t node);
	/** Sends the queued datagrams. */
	void (*flush)(void *env);
	/** Whether the last view has this member. NULL: nothing comes from one that has left. */
	bool (*is_member)(void *env, struct coronet_member member);
	/** Optional. Whether the daemons' record of the group exists now, or may exist. */
	bool (*is_recorded)(void *env);
	/** Replaces this member's progress record. */
	void (*publish)(void *env, const void *record, size_t len);
	/** Queues a request for the store; cn_durable_complete() gives it back. */
	void (*submit)(void *env, struct cn_store_request *request);
	/** Optional: cn_store_format_ahead(). */
	struct cn_formatted *(*format_ahead)(void *env, const void *entries, size_t len);
	/** The time that cn_durable_tick() is given. */
	cn_ns (*clock)(void *env);
	/** The time since 1970 [ns]. */
	uint64_t (*wall_clock)(void *env);
	/** As malloc() and free(), for the peers' streams. */
	void *(*allocate)(size_t len);
	void (*release)(void *memory);
};

#endif
