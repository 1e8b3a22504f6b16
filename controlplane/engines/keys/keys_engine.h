/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the files of the keys engine share: keys.c (the module, clients' changes, the ordered
 * stream), keys_sync.c (synchronisation), keys_log.c (the disk), keys_durable.c (who has stored the
 * ring's number), keys_votes.c (what a ring may change), keys_commit.c (who has synced a change).
 * Nobody else includes this. Role control.
 */
#ifndef CN_KEYS_ENGINE_H
#define CN_KEYS_ENGINE_H

#include "controlplane/engines/engine.h"
#include "controlplane/engines/keys/keys_store.h"
#include "controlplane/engines/keys/keys_table.h"
#include "controlplane/engines/keys/keys_wire.h"
#include "controlplane/storage/file_health.h"
#include "rings/base/limits.h"
#include "rings/base/list.h"

/** What a member has said of its table. */
struct cn_keys_peer {
	bool told;
	struct cn_keys_version version;
	uint64_t digest;
	uint32_t unstored_votes; /**< as in struct cn_keys_wire */
	bool reports_syncs;      /**< likewise */
	uint32_t votes;          /**< from its last SYNCED */
	uint64_t synced;         /**< this ring's changes up to here are on its disk */
	uint64_t ended;          /**< up to here they are on its disk, or have failed there */
};

/** How far this node's disk has come with the positions of the table's version. */
struct cn_keys_progress {
	uint64_t pos; /**< 0: nothing is known */
	bool failed;  /**< false: all up to pos are synced; true: the write of pos has failed */
};

/** Which keys a ring with quorum may change. Each value includes those before it. */
enum cn_keys_access {
	CN_KEYS_NONE,
	CN_KEYS_RECORDS, /**< the daemons' records of durable groups */
	CN_KEYS_ALL      /**< programs' keys too: the ring confirms */
};

/** The votes of the present ring. */
struct cn_keys_votes {
	enum cn_keys_access access;
	uint32_t own;
	uint32_t members; /**< of all members, without a quorum device */
	uint32_t spare;   /**< every later quorum contains one of the other members */
};

/** A part of a snapshot, kept until it is whole. */
struct cn_keys_part {
	struct cn_list of;
	uint32_t len; /**< [bytes] of body */
	bool foreign;
	uint8_t body[]; /**< [len] */
};

/** The engine. */
struct cn_keys {
	const struct cn_host *host;
	struct cn_map_owner owner;
	struct cn_keys_table table;

	/* The ring. */
	uint32_t rep;
	uint64_t ring_seq;
	uint32_t n_members;
	uint32_t members[CN_NODES_MAX];
	bool trans;   /**< between a transitional configuration and the regular one */
	bool running; /**< a synchronisation runs: no ring */
	bool alike;   /**< every member has these keys, and they are equal */
	bool logged_unlike;
	bool mark_sent;
	bool has_confirmed; /**< a ring has confirmed since the start: an empty table is no loss */
	uint64_t logged_refusal_in; /**< the ring of the last cn_keys_log_refusal() */

	/* Synchronisation; see keys_sync.c. */
	struct cn_keys_peer peers[CN_NODES_MAX];
	uint32_t n_told;
	uint32_t best; /**< place of the member with the highest version, once all have told */
	bool differ;   /**< not all have the same keys */
	bool is_common[CN_KEYS_BUCKETS]; /**< all that have told have this bucket as we do */
	bool sending;                    /**< our snapshot */
	bool state_due;
	bool all_sent;
	char cursor[CN_MAP_KEY_MAX + 1]; /**< last key that was sent */
	uint8_t *part;                   /**< [CN_KEYS_WIRE_PART_MAX] the part that waits */
	uint32_t part_len;
	struct cn_list parts;
	uint64_t parts_bytes;
	bool parts_whole;

	/* The ring's number on the members' disks; see keys_durable.c. */
	bool stored_due; /**< our STATE said that it is not stored, and no STORED has followed */
	bool logged_not_durable;
	uint64_t stored_tracker;

	struct cn_keys_progress announced; /**< in this ring; see keys_commit.c */

	/* Changes that own clients want; see keys.c. */
	struct cn_list pending;
	uint32_t next_id;

	/* The disk; see keys_log.c. */
	struct cn_keys_store *store;
	uint64_t ticket;      /**< last one given out */
	uint64_t base_ticket; /**< of the last whole table */
	bool broken;          /**< the file must be replaced */
	bool no_memory;       /**< a whole table could not be handed over */
	bool never_used;      /**< no table with a key or a version has been written or read */
	struct cn_file_health health;
	uint64_t done;       /**< last ticket that the store has finished */
	cn_ns hangs_at;      /**< when the next one has taken too long; CN_NEVER: there is none */
	cn_ns tried_at;      /**< when a broken file was last begun anew */
	cn_ns again_at;      /**< not before this is a broken file tried again */
	uint64_t since_base; /**< bytes appended behind the last base */
	uint64_t base;       /**< bytes of it */

	cn_ns wake_at;
};

/** How often room in the ring is polled. */
#define CN_KEYS_POLL CN_MS(1)

/** Has on_time() called soon. @return nothing. @role control */
void cn_keys_wake(struct cn_keys *k);
/** Answers with -EIO the own changes that were applied, but are not acknowledged. @return nothing.
 * @role control */
void cn_keys_fail_applied(struct cn_keys *k);
/** This node's table can no longer follow: the daemon leaves. @return nothing. @role control */
void cn_keys_give_up(struct cn_keys *k, const char *why);

/** Reads the file, and starts a new one. @return 0; -errno. @role control, at start */
CN_MUST_CHECK int cn_keys_log_open(struct cn_keys *k, const char *dir);
/** NULL store is fine. @return nothing. @role control, at the end */
void cn_keys_log_close(struct cn_keys *k);
/** A key, or the version (NULL), has changed. @return its ticket. @role control */
uint64_t cn_keys_log_change(struct cn_keys *k, const char *key);
/** As cn_keys_log_change(), but leaves a broken file to its next repair. @return nothing. @role
 * control */
void cn_keys_log_background(struct cn_keys *k, const char *key);
/** The whole table has changed. @return its ticket. @role control */
uint64_t cn_keys_log_all(struct cn_keys *k);
/**
 * Polls the disk. While a write hangs, all tickets count as done and failed.
 *
 * @param ret_rc result of the last write
 * @return the last ticket done
 * @role control
 */
uint64_t cn_keys_log_poll(struct cn_keys *k, int *ret_rc);
/** @return whether a write has ended since the last poll. @role control */
bool cn_keys_log_has_news(const struct cn_keys *k);
/** Polls the disk, as cn_keys_log_poll() does. @return how far it has come. @role control */
struct cn_keys_progress cn_keys_log_progress(struct cn_keys *k);

/** Polls the disk, and sends SYNCED if there is news. @return nothing. @role control */
void cn_keys_announce_synced(struct cn_keys *k);
/** Takes a member's SYNCED for this ring. @return nothing. @role control */
void cn_keys_member_synced(struct cn_keys *k, uint32_t node, const struct cn_keys_wire *m);
/**
 * Judges the change at a position of this ring.
 *
 * @return 0: no later quorum can miss it; -EINPROGRESS; -EIO: too many disks have failed
 * @role control
 */
int cn_keys_commit_result(const struct cn_keys *k, uint64_t pos);

/** @return the votes, once the provider has counted this ring. @role control */
struct cn_keys_votes cn_keys_votes(const struct cn_keys *k);
/** @return what a ring needs to change this key. @role control */
enum cn_keys_access cn_keys_access_needed(const char *key);
/** Logs, once in a ring, that a change needs more access. @return nothing. @role control */
void cn_keys_log_refusal(struct cn_keys *k);

/** Tracks the stored ring number, as k->stored_tracker. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_keys_track_stored(struct cn_keys *k);
/** @return unstored_votes for this node's STATE message. @role control */
uint32_t cn_keys_unstored_votes(const struct cn_keys *k);
/** Sends STORED if it is due and true. @return nothing. @role control */
void cn_keys_announce_stored(struct cn_keys *k);
/** Takes a member's STORED for this ring. @return nothing. @role control */
void cn_keys_member_stored(struct cn_keys *k, uint32_t node);
/** @return whether every later quorum will have a higher number than this ring. @role control */
bool cn_keys_ring_durable(const struct cn_keys *k);
/** Logs a change of cn_keys_ring_durable(), in a quorate ring. @return nothing. @role control */
void cn_keys_log_durability(struct cn_keys *k);

/** Hooks of struct cn_engine_ordered. @return nothing. @role control */
void cn_keys_sync_init(void *env, const struct cn_view *v);
void cn_keys_sync_process(void *env);
void cn_keys_sync_activate(void *env);
void cn_keys_sync_abort(void *env);
/** A message of synchronisation; body as decoded into m. @return CN_OK or why it was dropped. @role
 * control */
enum cn_verdict cn_keys_sync_message(
	struct cn_keys *k, const struct cn_svc_msg *svc, struct cn_keys_wire *m);
/** Continues sending. @return nothing. @role control */
void cn_keys_sync_go_on(struct cn_keys *k);
/** Frees what was received. @return nothing. @role control */
void cn_keys_sync_forget(struct cn_keys *k);

#endif
