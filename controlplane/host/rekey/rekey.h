/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Owns the node's keyring, and changes its key without losing a packet:
 *
 * 1. A reload installs the new key beside the old one, and announces that to the members.
 * 2. The node sends with the new key once all members have announced the same key, or once one of
 *    them uses it. A Corosync node does so without waiting for anybody.
 * 3. CN_REKEY_GRACE later the old key is wiped.
 *
 * While a member lacks the new key the ring stays on the old one, and the log names the member.
 * Turning encryption on or off is a change from or to the NULL key.
 */
#ifndef CN_REKEY_H
#define CN_REKEY_H

#include "controlplane/config/apply/conf_crypto.h"
#include "controlplane/engines/manage.h"
#include "dataplane/transport/crypto/gcm_shared.h"
#include "dataplane/transport/crypto/keyring.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

/** How long the old key is still accepted; also the wait before a member is named. */
#define CN_REKEY_GRACE CN_SEC(5)

/** What a key change asks of the daemon. */
struct cn_rekey_ops {
	/** Hands a request to the poll thread; cn_rekey_served() follows later. */
	void (*request)(void *env, struct cn_keyring_request *request);
	/** Tells all members that this key is accepted here. @return false: the queue is full */
	bool (*announce)(void *env, uint64_t key_id);
	/** The node sends with another key or epoch: cn_rekey.sealer or .epoch has changed. */
	void (*switched)(void *env);
};

/** A key that a reload has built, twice because each copy serves one thread. */
struct cn_rekey_pair {
	struct cn_crypto_key *data, *control;
};

/** The state. Zeroed, it can be given to cn_rekey_fini(). */
struct cn_rekey {
	const struct cn_rekey_ops *ops;
	void *env;
	uint32_t me;
	struct cn_keyring *ring;           /**< lent to the transport */
	struct cn_gcm_shared *sessions;    /**< same, through `ring` */
	struct cn_keyring_request request; /**< the poll thread's while `busy` */
	bool busy;
	enum cn_keyring_phase phase;  /**< of the keyring, as last seen */
	uint32_t generation;          /**< same */
	uint64_t epoch;               /**< same */
	struct cn_crypto_key *sealer; /**< the control thread's copy of the key that is sent with */
	struct cn_crypto_key *next;   /**< same, of the installed key */
	/** The control thread's copy of the old key, while the phase is CN_KEYRING_SWITCHED. */
	struct cn_crypto_key *previous;
	bool has_offer;
	struct cn_rekey_pair offer; /**< from the last reload, until it is installed */
	bool must_announce;
	bool member_sends;  /**< a member has announced that it uses the new key */
	cn_ns at;           /**< when cn_rekey_poll() is due at the latest */
	cn_ns warn_at;      /**< when to name a member that lacks the key */
	uint32_t waits_for; /**< that member, once it has been named; else 0 */
	uint32_t n_heard;
	struct cn_key_phase heard[CN_NODES_MAX]; /**< [n_heard] since the last reload message */
};

/**
 * Makes the keyring, with the key of the start.
 *
 * @param r zeroed but for ops, env and me
 * @return as cn_crypto_key_alloc(). @role control
 */
CN_MUST_CHECK int cn_rekey_init(struct cn_rekey *r, const struct cn_conf_key *key);

/** Wipes and frees all keys. @role control, after the thread */
void cn_rekey_fini(struct cn_rekey *r);

/** The reload message has been delivered: earlier announcements count no more. @role control */
void cn_rekey_reloading(struct cn_rekey *r);

/**
 * Offers the key that a reload has read; cn_rekey_poll() changes to it if it is new. AES-GCM is
 * turned on or off at once, since each pair of nodes agrees on that by itself.
 *
 * @return as cn_crypto_key_alloc(); on failure nothing changes. @role control
 */
CN_MUST_CHECK int cn_rekey_offer(struct cn_rekey *r, const struct cn_conf_key *key);

/** Notes a member's announcement. @role control */
void cn_rekey_heard(struct cn_rekey *r, const struct cn_key_phase *phase);

/** The poll thread has served the request. @role control */
void cn_rekey_served(struct cn_rekey *r, cn_ns now);

/** Takes the next step, if one is due. @param members [n] of the ring. @role control */
void cn_rekey_poll(struct cn_rekey *r, const uint32_t *members, uint32_t n, cn_ns now);

#endif
