/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votequorum engine's state, and what its files call in each other: votequorum.c (module,
 * messages, synchronisation, time), vq_clients.c (requests and events), vq_extra.c. Nobody else
 * includes this.
 */
#ifndef CN_VQ_H
#define CN_VQ_H

#include "controlplane/engines/engine.h"
#include "controlplane/engines/votequorum/vote.h"
#include "controlplane/engines/votequorum/vq_changes.h"
#include "controlplane/engines/votequorum/vq_conf.h"
#include "controlplane/engines/votequorum/vq_wire.h"
#include "controlplane/storage/file_health.h"
#include "controlplane/storage/number_store.h"
#include "rings/base/list.h"

/** What is still to be sent of own state. */
enum cn_vq_due { CN_VQ_DUE_SELF = 1, CN_VQ_DUE_DEVICE = 2 };

/** The engine. */
struct cn_vq {
	const struct cn_host *host;
	struct cn_vote vote;
	struct cn_vq_conf conf;
	struct cn_list clients;
	struct cn_list extras; /**< of struct cn_vq_extra */
	uint32_t rep;          /**< ring id of the last view */
	uint64_t ring_seq;     /**< same */
	bool syncing;          /**< from sync_init() to sync_activate() */
	bool turn;             /**< between sync_process() and sync_done() */
	bool polled;           /**< no need to wait for the device */
	bool suspended;        /**< clients are told "no quorum", whatever the votes */
	bool leaving;
	bool removes;   /**< a reload has removed a member, and `vote` lacks the votes of `conf` */
	bool device_ok; /**< the configuration allows one */
	char device[CN_VQ_WIRE_NAME + 1]; /**< name; empty: none is known */
	struct cn_client *registering;    /**< waits for its QDEVICE_REG; or NULL */
	uint32_t due;                     /**< enum cn_vq_due: not sent yet, for lack of room */
	uint32_t announced; /**< own flags as last sent, other than within a synchronisation */
	uint32_t set_since_reload; /**< the expected votes that were set since then; 0: none */
	struct cn_vq_change expected_change;
	struct cn_vq_change votes_change; /**< of this node */
	cn_ns retry_at;
	cn_ns device_at; /**< when the device counts as silent; CN_NEVER */
	cn_ns window_at; /**< of last_man_standing; CN_NEVER */
	cn_ns reread_at; /**< when to read the changed configuration; CN_NEVER */
	struct cn_number_store
		*store;       /**< of the highest expected votes; NULL: they are not tracked */
	uint32_t stored;      /**< last value given to it */
	cn_ns stored_at;      /**< when to check whether that has worked; CN_NEVER */
	cn_ns store_hangs_at; /**< when that write has taken too long */
	struct cn_file_health store_health;
	uint64_t tracker[3];
};

/** Sends own state, now or as soon as there is room; during our turn before our barrier. due: enum
 * cn_vq_due. @role control */
void cn_vq_announce(struct cn_vq *e, uint32_t due);
/** Sends a message. @return false: there is no room @role control */
CN_MUST_CHECK bool cn_vq_send(struct cn_vq *e, const struct cn_vq_wire *w);
/** Publishes what has changed: keys, quorum, events. @role control */
void cn_vq_publish(struct cn_vq *e);
/** Publishes the keys of quorum_device.h. @role control */
void cn_vq_publish_device(const struct cn_vq *e);
/** The device has voted: a synchronisation that waits for it continues. @role control */
void cn_vq_polled(struct cn_vq *e);

/** Events to all who track. @role control */
void cn_vq_tell_quorum(const struct cn_vq *e);
/** @role control */
void cn_vq_tell_nodelist(const struct cn_vq *e);
/** @role control */
void cn_vq_tell_expected(const struct cn_vq *e);
/** Reports one node's extra information to all who track it. @role control */
void cn_vq_notify_extra(const struct cn_vq *e, const struct cn_vq_wire_extra *w);
/** Reports that of every node which has some. @role control */
void cn_vq_notify_extras(const struct cn_vq *e);
/** Calls of struct cn_client_ops. @role control */
extern const struct cn_client_ops cn_vq_client_ops;
/** Forgets all clients without telling them. @role control */
void cn_vq_clients_fini(struct cn_vq *e);

#endif
