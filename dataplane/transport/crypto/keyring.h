/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys of a node: one that it sends with and, during a key change, a second one that it also
 * accepts. A NULL key stands for clear traffic, so a zeroed keyring sends and accepts that.
 *
 * The control plane makes the keyring and lends it to the transport, like the frame pool. From
 * then on it is the poll thread's, and the steps of a key change come as commands. A transport
 * seals with `send`, which it rereads for each batch, and opens with cn_keyring_open().
 */
#ifndef CN_KEYRING_H
#define CN_KEYRING_H

#include "dataplane/transport/crypto/crypto.h"

struct cn_gcm_shared;

/** What the second slot holds. */
enum cn_keyring_phase {
	CN_KEYRING_STEADY,    /**< nothing */
	CN_KEYRING_INSTALLED, /**< the next key */
	CN_KEYRING_SWITCHED   /**< the previous key */
};

/** Two key slots. Only the functions below write it. */
struct cn_keyring {
	struct cn_crypto_key *send;
	struct cn_crypto_key *other;
	enum cn_keyring_phase phase;
	uint32_t generation;          /**< rises when `send` changes, and with it the overhead */
	uint64_t epoch;               /**< see cn_keyring_epoch(); 0: not drawn yet */
	bool opened_next;             /**< the last datagram was opened with the next key */
	struct cn_gcm_shared *shared; /**< outlives the keyring; NULL: no AES-GCM */
};

/** What the control thread asks of a keyring. */
enum cn_keyring_step {
	CN_KEYRING_LOOK,
	CN_KEYRING_INSTALL,
	CN_KEYRING_SWITCH,
	CN_KEYRING_RETIRE,
};

/** One step on its way to the poll thread and back. */
struct cn_keyring_request {
	struct cn_keyring *ring;
	enum cn_keyring_step step;
	struct cn_crypto_key *key; /**< the one to be installed; on return the one to be freed */
	struct cn_keyring after;   /**< on return: a copy, whose keys only the poll thread uses */
};

/**
 * Opens a datagram with either key, as cn_crypto_open().
 *
 * @return false: no key fits, and clear traffic is not accepted. @role owner
 */
CN_MUST_CHECK bool cn_keyring_open(struct cn_keyring *ring, struct cn_crypto_buf *buf);

/**
 * As cn_crypto_open_burst(), for a keyring that has one key and is CN_KEYRING_STEADY.
 *
 * @return as there. @role owner
 */
CN_MUST_CHECK uint64_t cn_keyring_open_burst(
	struct cn_keyring *ring, struct cn_crypto_buf *bufs, uint32_t n);

/**
 * Takes the place of cn_keyring_open() for a datagram that names its key.
 *
 * @return the key with this cn_crypto_key_id(); NULL: neither has it. @role owner
 */
struct cn_crypto_key *cn_keyring_choose(struct cn_keyring *ring, uint64_t key_id);

/**
 * Says that the datagram opened last is well-formed and no replay. If it came under the next key,
 * this node now sends with that too: a Corosync node drops the old key within milliseconds. The
 * tag alone does not tell, because two keys that differ only in the cipher make the same tags.
 *
 * @role owner
 */
void cn_keyring_confirm(struct cn_keyring *ring);

/** @return whether all that cn_keyring_open() accepts is authenticated. @role owner */
bool cn_keyring_authenticates(const struct cn_keyring *ring);

/**
 * First step of a key change: accepts `next` too, and owns it.
 *
 * @return the key that was in the second slot, or NULL; the caller's to free. @role owner
 */
CN_MUST_CHECK struct cn_crypto_key *cn_keyring_install(
	struct cn_keyring *ring, struct cn_crypto_key *next);

/** Second step: sends with the installed key. Does nothing in another phase. @role owner */
void cn_keyring_switch(struct cn_keyring *ring);

/**
 * Last step: empties the second slot.
 *
 * @return as cn_keyring_install(). @role owner
 */
CN_MUST_CHECK struct cn_crypto_key *cn_keyring_retire(struct cn_keyring *ring);

/**
 * @return the random number by which replay protection tells this run of the node from all others;
 * 0 until the node first sends with a key. @role owner
 */
uint64_t cn_keyring_epoch(struct cn_keyring *ring);

/** @return the epoch as it is, without drawing one. @role any */
uint64_t cn_keyring_peek_epoch(const struct cn_keyring *ring);

/** Reseeds both keys and draws another epoch. `send` is not NULL. @role owner */
void cn_keyring_renew(struct cn_keyring *ring);

/** Takes the step of a request, and fills in the results. @role owner */
void cn_keyring_serve(struct cn_keyring_request *request);

#endif
