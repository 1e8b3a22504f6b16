/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The replicated state that the library keeps beside the program's: sessions, unread replies,
 * timers, which entries were void, and the version of the program's logic. It is a function of the
 * log and of the calls that apply() makes, and so the same at every replica. Sans-I/O;
 * docs/internals/service.md has the rules.
 */
#ifndef CN_SESSIONS_H
#define CN_SESSIONS_H

#include "ipc-shm/replication/disk_log/request.h"
#include "ipc-shm/replication/sessions/buffer.h"
#include "ipc-shm/replication/sessions/op.h"
#include "ipc-shm/replication/sessions/timer_index.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

/** Classes of names whose last end is remembered. */
#define CN_SESSIONS_NAME_BUCKETS 64u

/** They decide outcomes, so they are part of the format. Tests make them small. */
struct cn_sessions_limits {
	size_t sessions, timers, void_ranges;
	size_t unread, all_unread; /**< replies of one session, and of all [bytes] */
};

#define CN_SESSIONS_TIMERS (1u << 20)
#define CN_SESSIONS_LIMITS \
	((struct cn_sessions_limits){16384, CN_SESSIONS_TIMERS, 65536, 16u << 20, 256u << 20})

/** What has become of an entry. All but the first are void. */
enum cn_sessions_outcome {
	CN_OUTCOME_APPLIED,
	CN_OUTCOME_STALE, /**< a repetition, an overtaken one, or malformed */
	/* Of an ATTACH. */
	CN_OUTCOME_ENDED,
	CN_OUTCOME_TAKEN,
	CN_OUTCOME_EXISTS,
	CN_OUTCOME_FULL,
	CN_OUTCOME_DENIED /**< the session is of another identity; none differs from any */
};

/** The header of an unread reply; data and padding follow. */
struct cn_service_reply {
	uint64_t index;
	uint64_t request; /**< of the same session, or 0 */
	uint64_t len;
};

struct cn_service_session_state {
	uint64_t id;
	uint64_t attachment; /**< the index of `attach`; older connections are fenced */
	uint64_t held_since; /**< the index of this client's first ATTACH */
	uint64_t owner;      /**< the incarnation of the replica that has the connection */
	uint64_t n_applied;  /**< requests */
	uint64_t n_replies, n_read;
	uint64_t read_len; /**< of the replies that were read [bytes] */
	uint64_t end;      /**< enum coronet_session_end, once it takes no replies; else 0 */
	struct cn_service_attach attach;
};

struct cn_service_session {
	struct cn_service_session_state state;
	struct cn_service_identity identity; /**< of its first ATTACH, and so of all */
	struct cn_buffer unread;
	/** For the server; not replicated, and zero after each ATTACH. */
	struct cn_service_session_local {
		struct cn_service_connection *connection;
		size_t reply_len;      /**< of the replies to its last request [bytes] */
		size_t most_reply_len; /**< of any request since the server has cleared this */
		bool has_spoken;       /**< an operation has counted since it has cleared this */
		cn_ns silence;
		cn_ns owner_serves_for; /**< without a break */
		bool end_written;
		uint64_t access_serial; /**< of the rules by which it `may_write` */
		bool may_write, has_had_right;
		uint32_t n_unlisted_sweeps;
	} local;
};

struct cn_index_range {
	uint64_t first, last;
};

/** The entries from this index on have this version. */
struct cn_version_start {
	uint64_t index, version;
};

struct cn_sessions_state {
	uint64_t index;     /**< of the last write or operation; 0: sessions have not begun */
	uint64_t delivered; /**< the last of those that apply() gets */
	uint64_t fired;     /**< the hash of all timers that have */
	uint64_t forgotten; /**< which entries were void is known only behind this index */
	uint64_t name_ended[CN_SESSIONS_NAME_BUCKETS]; /**< indexes */
};

struct cn_sessions {
	struct cn_sessions_limits limits;
	struct cn_sessions_state state;
	struct cn_buffer table;  /**< pointers to the sessions, by ascending id */
	struct cn_buffer timers; /**< a binary heap of struct cn_service_timer */
	struct cn_buffer voids;  /**< struct cn_index_range, ascending */
	/** Of struct cn_version_start, ascending. Empty until the first upgrade. */
	struct cn_buffer upgrades;
	struct cn_timer_index timer_index;
	uint32_t version;                 /**< of the last of them, or 0 */
	size_t unread_len;                /**< of all sessions [bytes] */
	bool failed;                      /**< memory was short, so the state is wrong */
	struct cn_service_identity ended; /**< of the last session that has, for apply() */
	/** The hash of the replies and timers that apply() has asked for; the caller resets it. */
	uint64_t output;
	/** The caller sets it while apply() runs. */
	const struct coronet_write *applying;
	/** Optional. A session with a connection has changed, or is about to lose it. */
	void (*changed)(struct cn_service_session *session);
	/** Optional. It keeps the results, which are no part of this state. */
	struct cn_sessions_publisher {
		void *env;
		bool (*keep)(void *env, const void *data, size_t len); /**< false: no memory */
	} publisher;
};

#define CN_SESSIONS_EMPTY ((struct cn_sessions){.limits = CN_SESSIONS_LIMITS})

static inline bool cn_sessions_begun(const struct cn_sessions *all)
{
	return all->state.index != 0;
}

static inline bool cn_sessions_upgraded(const struct cn_sessions *all)
{
	return all->upgrades.len != 0;
}

/**
 * Whether identities have begun; see cn_durable_want_identities(). Only then may a server write an
 * ATTACH with an identity, or an END with CORONET_SESSION_REVOKED. Any replica may write that END,
 * and it counts whatever its `attachment` is, so a client cannot evade it by connecting again.
 */
static inline bool cn_sessions_has_identities(const struct cn_sessions *all)
{
	return cn_sessions_begun(all) && cn_sessions_upgraded(all);
}

static inline size_t cn_sessions_count(const struct cn_sessions *all)
{
	return all->table.len / sizeof(void *);
}

static inline struct cn_service_session *cn_sessions_at(const struct cn_sessions *all, size_t i)
{
	return ((struct cn_service_session **)(void *)all->table.data)[i];
}

static inline size_t cn_service_reply_size(const struct cn_service_reply *reply)
{
	return sizeof *reply + cn_buffer_padded((size_t)reply->len);
}

/* sessions.c */

/** Frees all, and leaves the state before the first entry. @role owner */
void cn_sessions_reset(struct cn_sessions *all);

/** @return the session, or NULL. @role owner */
struct cn_service_session *cn_sessions_find(const struct cn_sessions *all, uint64_t id);

/** @return the session that an ATTACH is about, or NULL. @role owner */
struct cn_service_session *cn_sessions_find_claimed(
	const struct cn_sessions *all, const struct cn_service_op *op);

/** @return a new session, whose id is the highest; NULL, and `failed`. @role owner */
struct cn_service_session *cn_sessions_add(struct cn_sessions *all, uint64_t id);

/**
 * Takes the next committed entry of any kind, before apply() gets it.
 *
 * @return its outcome; for an entry that the state has already, what cn_sessions_is_void() says
 * @role owner
 */
enum cn_sessions_outcome cn_sessions_apply(struct cn_sessions *all, const struct cn_entry *entry);

/** @return whether a request, end or timer behind `forgotten` was void. @role owner */
bool cn_sessions_is_void(const struct cn_sessions *all, uint64_t index);

/** @return as coronet_replica_reply(). @role owner */
cs_error_t cn_sessions_reply(struct cn_sessions *all, uint64_t id, const void *data, size_t len);

/** @return as coronet_replica_publish(). @role owner */
cs_error_t cn_sessions_publish(struct cn_sessions *all, const void *data, size_t len);

/** @return as coronet_replica_identity(). @role owner */
cs_error_t cn_sessions_identity(const struct cn_sessions *all, uint64_t id, char *ret);

/* timers.c */

/** @return as coronet_replica_wake_at(). @role owner */
cs_error_t cn_sessions_wake_at(struct cn_sessions *all, uint64_t time_ns, uint64_t tag);

/** @return as coronet_replica_cancel_timer(). @role owner */
cs_error_t cn_sessions_cancel_timer(struct cn_sessions *all, uint64_t time_ns, uint64_t tag);

/** @return the time of the earliest timer, or UINT64_MAX. @role owner */
uint64_t cn_sessions_next_timer(const struct cn_sessions *all);

/** @return how many of ret[max] now fire the earliest timers that are due. @role owner */
size_t cn_sessions_due_timers(
	struct cn_sessions *all, uint64_t time_ns, struct cn_service_op *ret, size_t max);

/** Applies a TIMER of an entry with this time. @return false if it is void. @role owner */
bool cn_sessions_fire(struct cn_sessions *all, const struct cn_service_op *op, uint64_t time_ns);

/* versions.c */

/** Notes an upgrade at an index above all earlier ones. The version never falls. @role owner */
void cn_sessions_upgrade(struct cn_sessions *all, uint64_t index, uint32_t version);

/** Notes the version in a snapshot's header, unless the state knows its own. @role owner */
void cn_sessions_adopt_version(struct cn_sessions *all, const struct cn_snapshot_info *info);

/** @return the version of an entry that the state has. @role owner */
uint32_t cn_sessions_version_at(const struct cn_sessions *all, uint64_t index);

/* image.c */

/** Replaces *ret with the state's image; none before it has begun. @return false: no memory. @role
 * owner */
CN_MUST_CHECK bool cn_sessions_save(const struct cn_sessions *all, struct cn_buffer *ret);

/** Loads an untrusted image. @return false, with an empty state: it is bad, or too big. @role owner
 */
CN_MUST_CHECK bool cn_sessions_load(struct cn_sessions *all, const void *image, size_t len);

#endif
