/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the two kinds of replica have in common. replica.c has the public calls: it feeds a kind
 * with the group's events, joins again when the daemon is lost, and reports to the administrator.
 * replica_memory.c hosts the protocol of ipc-shm/replication/memory, replica_durable.c that of
 * ipc-shm/replication/consensus and its directory. replica_explain.c has the sentences for people.
 */
#ifndef CN_REPLICA_KIND_H
#define CN_REPLICA_KIND_H

#include "ipc-shm/lib/coronet/group_layer.h"
#include "ipc-shm/replication/consensus/service.h"
#include "rings/wake/linger.h"

struct cn_replica_ops;

/** A part of a message. */
struct cn_replica_part {
	const void *data;
	size_t len;
};

/** The start of each kind's own struct. */
struct cn_replica_base {
	const struct cn_replica_ops *kind;
	struct cn_group *group;               /**< NULL once a callback has left it */
	struct coronet_replica_config config; /**< with its defaults filled in */
	bool polling;                         /**< callbacks may be running */
	bool detached;                        /**< it has lost its membership */
	cn_ns rejoin_at;                      /**< while detached: the next attempt */
	cs_error_t rejoin_error;              /**< while detached: of the last attempt */
	cn_ns busy_poll; /**< how long it polls after an event, before it sleeps */
	uint8_t caveat;  /**< enum cn_fs_caveat, of the directory */
	struct cn_linger linger;
	cn_ns described_at; /**< when its status was last compared with its report */
	bool is_unreported; /**< it has run since, so it compares again before it sleeps */
	struct cn_damage_report damage; /**< of coronet_replica_damage() */
};

/** The operations of a kind. Only event(), tick(), detach() and destroy() run callbacks. */
struct cn_replica_ops {
	void (*event)(struct cn_replica_base *r, const struct coronet_event *e, cn_ns now);
	/**
	 * Acts on the events so far, and adds its own, such as disk completions, to *n.
	 *
	 * @return when to call it again if nothing arrives
	 */
	cn_ns (*tick)(struct cn_replica_base *r, cn_ns now, size_t *n);
	/** Optional. Prepares a sleep on the group's descriptor. @return false: there is work */
	bool (*arm)(struct cn_replica_base *r);
	void (*detach)(struct cn_replica_base *r);
	/** The replica is the member group->link.self now. */
	void (*attach)(struct cn_replica_base *r);
	/** @return CS_OK, or the protocol's final error */
	cs_error_t (*error)(const struct cn_replica_base *r);
	cs_error_t (*write)(struct cn_replica_base *r, const void *data, size_t len, uint64_t *ret);
	/** In memory, only `base` and `is_copy` are set. */
	void (*describe)(const struct cn_replica_base *r, struct cn_durable_status *ret);
	/** Optional. Comes just before stop(), while the replica still has its group. */
	void (*hand_over)(struct cn_replica_base *r);
	/** Makes the replica inert; it may be called from a callback. */
	void (*stop)(struct cn_replica_base *r);
	void (*destroy)(struct cn_replica_base *r);
};

/**
 * Makes a replica without a directory.
 *
 * @param config valid, with its defaults filled in
 * @return CS_OK; CS_ERR_INVALID_PARAM: the backlog; CS_ERR_NO_MEMORY. g->why says more
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_replica_memory_open(struct cn_group *g,
	const struct coronet_replica_config *config, struct cn_replica_base **ret);

/**
 * Makes a durable replica, and locks its directory.
 *
 * @param config valid, with its defaults filled in
 * @return as coronet_replicate(). g->why says more
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_replica_durable_open(struct cn_group *g,
	const struct coronet_replica_config *config, struct cn_replica_base **ret);

/** @param r durable. @return as coronet_replica_read(). @role owner of r */
CN_MUST_CHECK cs_error_t cn_replica_durable_read(struct cn_replica_base *r, uint64_t *ret_number);

/** @param r durable. @return as coronet_replica_stored(). @role owner of r */
CN_MUST_CHECK cs_error_t cn_replica_durable_stored(struct cn_replica_base *r, uint64_t index);

/** As coronet_replica_retain(). @param r durable. @role owner of r */
void cn_replica_durable_retain(struct cn_replica_base *r, uint64_t len);

/** @param r durable. @return its sessions. @role owner of r */
struct cn_sessions *cn_replica_durable_sessions(struct cn_replica_base *r);

/** @param r with `service`. @return the clients that it has last refused. @role owner of r */
const struct cn_refusal_report *cn_replica_durable_refusals(const struct cn_replica_base *r);

/** @param r durable. @return as coronet_replica_sessions(). @role owner of r */
CN_MUST_CHECK cs_error_t cn_replica_durable_image(
	struct cn_replica_base *r, const void **ret, size_t *ret_len);

/** The sessions of this thread's coronet_replica_replay(), whose apply() has no group; or NULL. */
extern _Thread_local struct cn_sessions *cn_replay_sessions;

/** @param r durable. @return the room on its file system [bytes]. @role owner of r */
uint64_t cn_replica_durable_free_space(const struct cn_replica_base *r);
/** See cn_durable_report_meter(). @role owner */
void cn_replica_durable_report_meter(
	const struct cn_replica_base *r, struct cn_report_sections *ret);

/**
 * Sends head and body as one message.
 *
 * @return false: there is no room now, or the group has failed, which the next poll reports
 * @role owner of g
 */
CN_MUST_CHECK bool cn_replica_send_parts(struct cn_group *g, uint8_t kind,
	enum coronet_guarantee guarantee, const struct cn_replica_part parts[2]);

/** Formats the reason of a refusal into g->why. @return err. @role owner of g */
__attribute__((format(printf, 3, 4))) cs_error_t cn_replica_refuse(
	struct cn_group *g, cs_error_t err, const char *format, ...);

/** Writes the sentence for a status to buf[cap]; it is empty if all is well. @role owner of r */
void cn_replica_explain(const struct cn_replica_base *r, const struct cn_durable_status *status,
	char *buf, size_t cap);

#endif
