/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Authentication of connections. A hello has no tag, so with a key it is only a claim. The new
 * connection carries nothing but greetings, and replaces no older one, until the peer has returned
 * our random challenge in a sealed greeting. That greeting also confirms the hello, and tells the
 * peer's epoch and numbers (rdma_seal.h).
 *
 * Both sides greet as soon as they can send. A greeting says whether its sender still waits for its
 * challenge; if so, it is answered.
 *
 * A greeting also carries the offer of AES-GCM (gcm.h), and is repeated when that changes.
 */
#ifndef CN_RDMA_AUTH_H
#define CN_RDMA_AUTH_H

#include "dataplane/transport/rdma/rdma.h"

/** @return whether peers have to authenticate, as of the last review. @role any */
static inline bool cn_rdma_auth_required(const struct cn_transport *t)
{
	return __atomic_load_n(&t->auth_required, __ATOMIC_RELAXED);
}

/** @return whether a message may be sealed. @role data */
static inline bool cn_rdma_auth_has_keys(const struct cn_transport *t)
{
	return t->keys->send != NULL || t->keys->other != NULL;
}

/**
 * Checks the number of a sealed message. Beside clear traffic there is no such check.
 *
 * @param p its sender; NULL: not authenticated
 * @return false: a replay, which is counted
 * @role data
 */
CN_MUST_CHECK bool cn_rdma_auth_is_fresh(
	struct cn_transport *t, struct cn_rdma_peer *p, const struct cn_rdma_header *h);

/** Takes the keyring of the transport's settings. @role control, before the other threads */
void cn_rdma_auth_init(struct cn_transport *t);

/** A connection can send: greets its peer, and uses it unless that has to wait. @role data */
void cn_rdma_auth_begin(struct cn_transport *t, struct cn_rdma_link *l);

/** Takes a greeting whose tag and header are valid. @role data */
void cn_rdma_auth_greeting(struct cn_transport *t, struct cn_rdma_link *l,
	const struct cn_rdma_header *h, const struct cn_crypto_buf *content);

/** @return true: the keyring has changed since the last review. @role data */
static inline bool cn_rdma_auth_due(const struct cn_transport *t)
{
	return t->keys->generation != t->keys_seen.generation ||
	       t->keys->phase != t->keys_seen.phase || t->keys->other != t->keys_seen.other;
}

/** Adapts the connections to the keyring; they may date from a time without a key. @role data */
void cn_rdma_auth_review(struct cn_transport *t);

/** Renews this node's sessions if that is due. To be called before frames are sealed. @role data */
void cn_rdma_auth_update_sessions(struct cn_transport *t);

/** Greets the peers that lack this node's latest offer. @role data */
void cn_rdma_auth_send_offers(struct cn_transport *t);

/** @return how frames to a peer are sealed. @role data */
enum cn_rdma_form cn_rdma_auth_form(const struct cn_transport *t, const struct cn_rdma_peer *p);

/** @return how a multicast is sealed: so that every peer that lives can open it. @role data */
enum cn_rdma_form cn_rdma_auth_group_form(const struct cn_transport *t);

/** Shows the control thread what is in effect for each peer. @role data */
void cn_rdma_auth_publish(struct cn_transport *t);
/** As cn_rdma_auth_publish(), for the one peer that is entry idx of the list. @role data */
void cn_rdma_auth_publish_peer(struct cn_transport *t, uint32_t idx, const struct cn_rdma_peer *p);

#endif
