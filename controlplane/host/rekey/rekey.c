/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The key change. The poll thread may switch keys by itself (cn_keyring_confirm()), so each step
 * is decided from the keyring's state as the previous request has returned it.
 */
#include "controlplane/host/rekey/rekey.h"

#include "controlplane/log/log.h"

#include <errno.h>
#include <stdlib.h>

/* How often a change that waits looks at the keyring, and repeats a refused announcement. */
#define LOOK_INTERVAL CN_MS(100)
#define WARN_INTERVAL CN_SEC(60)

static void pair_free(struct cn_rekey_pair *pair)
{
	cn_crypto_key_free(pair->data);
	cn_crypto_key_free(pair->control);
	*pair = (struct cn_rekey_pair){0};
}

static int pair_alloc(const struct cn_conf_key *key, struct cn_rekey_pair *ret)
{
	struct cn_rekey_pair pair = {0};
	int rc = 0;

	if (key->hash != CN_HASH_NONE) {
		rc = (key->ipsec_mb ? cn_crypto_key_alloc : cn_crypto_key_alloc_openssl)(
			key->cipher, key->hash, key->bytes, key->len, &pair.data);
	}
	if (pair.data != NULL) {
		rc = cn_crypto_key_alloc_openssl(
			key->cipher, key->hash, key->bytes, key->len, &pair.control);
	}
	if (rc != 0) {
		pair_free(&pair);
		return rc;
	}
	if (pair.data != NULL && key->cipher != CN_CIPHER_NONE &&
		cn_crypto_gcm_keys(pair.data) == NULL) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"OpenSSL's AES-GCM is missing or fails its test, so crypto_gcm has no "
			"effect. Check the providers in openssl.cnf.");
	}
	if (pair.data != NULL) {
		cn_log(CN_LOG_TOTEM, LOG_INFO, "Encryption library: %s.",
			cn_crypto_key_library(pair.data) == CN_CRYPTO_IPSEC_MB ? "IPsec-MB"
									       : "OpenSSL");
	}
	*ret = pair;
	return 0;
}

int cn_rekey_init(struct cn_rekey *r, const struct cn_conf_key *key)
{
	struct cn_rekey_pair pair = {0};
	int rc;

	_Static_assert(sizeof(*r->ring) <= CN_CACHE_LINE, "the poll thread's own cache line");
	r->at = CN_NEVER;
	r->ring = aligned_alloc(CN_CACHE_LINE, CN_CACHE_LINE);
	if (r->ring == NULL) {
		return -ENOMEM;
	}
	*r->ring = (struct cn_keyring){0};
	r->sessions = aligned_alloc(CN_CACHE_LINE, sizeof(*r->sessions));
	if (r->sessions == NULL) {
		return -ENOMEM;
	}
	*r->sessions = (struct cn_gcm_shared){.wanted = key->gcm};
	rc = pair_alloc(key, &pair);
	*r->ring = (struct cn_keyring){.send = pair.data, .shared = r->sessions};
	r->sealer = pair.control;
	r->epoch = cn_keyring_epoch(r->ring);
	return rc;
}

void cn_rekey_fini(struct cn_rekey *r)
{
	if (r->ring != NULL) {
		cn_crypto_key_free(r->ring->send);
		cn_crypto_key_free(r->ring->other);
		free(r->ring);
	}
	free(r->sessions);
	cn_crypto_key_free(r->request.key);
	cn_crypto_key_free(r->sealer);
	cn_crypto_key_free(r->next);
	cn_crypto_key_free(r->previous);
	pair_free(&r->offer);
}

void cn_rekey_reloading(struct cn_rekey *r)
{
	r->n_heard = 0;
	r->member_sends = false;
}

int cn_rekey_offer(struct cn_rekey *r, const struct cn_conf_key *key)
{
	struct cn_rekey_pair pair;
	int rc = pair_alloc(key, &pair);

	if (rc == 0) {
		pair_free(&r->offer);
		r->offer = pair;
		r->has_offer = true;
		cn_gcm_want(r->sessions, key->gcm);
	}
	return rc;
}

/* @return the place of a node in `heard`; n_heard: it has none */
static uint32_t place_of(const struct cn_rekey *r, uint32_t node)
{
	uint32_t i = 0;

	while (i < r->n_heard && r->heard[i].node != node) {
		i++;
	}
	return i;
}

void cn_rekey_heard(struct cn_rekey *r, const struct cn_key_phase *phase)
{
	uint32_t i = place_of(r, phase->node);

	r->member_sends |= phase->sends;
	if (i < CN_NODES_MAX) {
		r->heard[i] = *phase;
		r->n_heard = CN_MAX(r->n_heard, i + 1);
	}
}

static void request(struct cn_rekey *r, enum cn_keyring_step step, struct cn_crypto_key *key)
{
	r->request = (struct cn_keyring_request){.ring = r->ring, .step = step, .key = key};
	r->busy = true;
	r->at = CN_NEVER;
	r->ops->request(r->env, &r->request);
}

static const char *name_of(const struct cn_crypto_key *key)
{
	return key != NULL ? "with the new key" : "in the clear";
}

static void on_switched(struct cn_rekey *r)
{
	r->previous = r->sealer;
	r->sealer = r->next;
	r->next = NULL;
	cn_log(CN_LOG_KNET, LOG_NOTICE, "Key change: this node sends %s.", name_of(r->sealer));
	r->ops->switched(r->env);
}

void cn_rekey_served(struct cn_rekey *r, cn_ns now)
{
	const struct cn_keyring *ring = &r->request.after;

	cn_crypto_key_free(r->request.key);
	r->request.key = NULL;
	r->busy = false;
	r->phase = ring->phase;
	r->epoch = r->epoch != 0 ? r->epoch : ring->epoch; /* follow_epoch() takes later ones */
	if (ring->generation != r->generation) {
		r->generation = ring->generation;
		on_switched(r);
	}
	if (r->request.step == CN_KEYRING_INSTALL) {
		r->must_announce = true;
		r->warn_at = now + CN_REKEY_GRACE;
	}
	if (r->phase != CN_KEYRING_INSTALLED) {
		r->waits_for = 0;
	}
	switch (r->phase) {
	case CN_KEYRING_INSTALLED:
		r->at = now + LOOK_INTERVAL;
		break;
	case CN_KEYRING_SWITCHED:
		r->at = now + CN_REKEY_GRACE;
		break;
	case CN_KEYRING_STEADY:
		cn_log(CN_LOG_KNET, LOG_NOTICE, "Key change: %s.",
			r->next != NULL || r->has_offer
				? "a reload has ended it early"
				: "complete, packets of the previous kind are refused");
		cn_crypto_key_free(r->next);
		cn_crypto_key_free(r->previous);
		r->next = NULL;
		r->previous = NULL;
		r->must_announce = false;
		break;
	}
}

static uint64_t newest_id(const struct cn_rekey *r)
{
	return cn_crypto_key_id(r->phase == CN_KEYRING_INSTALLED ? r->next : r->sealer);
}

/* Drops the offer if it is nothing new; else installs it, once the second slot is empty. */
static void take_offer(struct cn_rekey *r)
{
	if (cn_crypto_key_id(r->offer.control) == newest_id(r)) {
		pair_free(&r->offer);
		r->has_offer = false;
		r->must_announce = r->phase != CN_KEYRING_STEADY;
	} else if (r->phase != CN_KEYRING_STEADY) {
		request(r, CN_KEYRING_RETIRE, NULL);
	} else {
		r->next = r->offer.control;
		request(r, CN_KEYRING_INSTALL, r->offer.data);
		r->offer = (struct cn_rekey_pair){0};
		r->has_offer = false;
	}
}

/* @return a member that has not announced the installed key; 0: all have */
static uint32_t lagging_member(const struct cn_rekey *r, const uint32_t *members, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		uint32_t at = place_of(r, members[i]);

		if (members[i] != r->me &&
			(at == r->n_heard ||
				(r->heard[at].has_key_id && r->heard[at].key_id != newest_id(r)))) {
			return members[i];
		}
	}
	return 0;
}

static void await_members(struct cn_rekey *r, const uint32_t *members, uint32_t n, cn_ns now)
{
	uint32_t node = lagging_member(r, members, n);

	if (node == 0 || r->member_sends) {
		request(r, CN_KEYRING_SWITCH, NULL);
		return;
	}
	if (now >= r->warn_at) {
		r->warn_at = now + WARN_INTERVAL;
		r->waits_for = node;
		cn_log(CN_LOG_KNET, LOG_WARNING,
			"Key change: node %u %s, so the ring stays on the old settings. Give all "
			"nodes the same key, crypto_cipher and crypto_hash, and reload again.",
			node,
			place_of(r, node) < r->n_heard ? "has read another key than this node"
						       : "has not read a new key");
	}
	if (now >= r->at) {
		request(r, CN_KEYRING_LOOK, NULL);
	}
}

/* The transport has begun a new epoch, so the watcher's packet has to be sealed again. */
static void follow_epoch(struct cn_rekey *r)
{
	uint64_t epoch = r->ring != NULL ? cn_keyring_peek_epoch(r->ring) : 0;

	if (r->epoch != 0 && epoch != r->epoch) {
		r->epoch = epoch;
		cn_crypto_reseed(r->sealer);
		cn_crypto_reseed(r->next);
		r->ops->switched(r->env);
	}
}

void cn_rekey_poll(struct cn_rekey *r, const uint32_t *members, uint32_t n, cn_ns now)
{
	follow_epoch(r);
	if (!r->busy && r->has_offer) {
		take_offer(r);
	}
	if (r->busy) {
		return;
	}
	if (r->must_announce) {
		r->must_announce = !r->ops->announce(r->env, newest_id(r));
	}
	if (r->phase == CN_KEYRING_INSTALLED) {
		await_members(r, members, n, now);
	} else if (r->phase == CN_KEYRING_SWITCHED && now >= r->at) {
		request(r, CN_KEYRING_RETIRE, NULL);
	}
}
