/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two key slots, and the order in which they are tried.
 */
#include "dataplane/transport/crypto/keyring.h"

#include "rings/base/assert.h"

static bool open_with(struct cn_keyring *ring, struct cn_crypto_key *key, struct cn_crypto_buf *buf)
{
	if (key == NULL || !cn_crypto_open(key, buf)) {
		return false;
	}
	ring->opened_next = key != ring->send && ring->phase == CN_KEYRING_INSTALLED;
	return true;
}

bool cn_keyring_open(struct cn_keyring *ring, struct cn_crypto_buf *buf)
{
	/* The stricter format goes first: an encrypted datagram also passes for one that is only
	 * hashed with the same key, and any datagram for a clear one. */
	bool other_first = cn_crypto_head(ring->other) > cn_crypto_head(ring->send);

	ring->opened_next = false;
	return open_with(ring, other_first ? ring->other : ring->send, buf) ||
	       open_with(ring, other_first ? ring->send : ring->other, buf) ||
	       !cn_keyring_authenticates(ring);
}

uint64_t cn_keyring_open_burst(struct cn_keyring *ring, struct cn_crypto_buf *bufs, uint32_t n)
{
	cn_assert(ring->send != NULL && ring->phase == CN_KEYRING_STEADY);
	ring->opened_next = false;
	return cn_crypto_open_burst(ring->send, bufs, n);
}

struct cn_crypto_key *cn_keyring_choose(struct cn_keyring *ring, uint64_t key_id)
{
	ring->opened_next = false; /* the offer of a session has come under its key before */
	if (cn_crypto_key_id(ring->send) == key_id) {
		return ring->send;
	}
	return cn_crypto_key_id(ring->other) == key_id ? ring->other : NULL;
}

void cn_keyring_confirm(struct cn_keyring *ring)
{
	if (ring->opened_next) {
		cn_keyring_switch(ring);
	}
}

bool cn_keyring_authenticates(const struct cn_keyring *ring)
{
	return ring->send != NULL && (ring->phase == CN_KEYRING_STEADY || ring->other != NULL);
}

struct cn_crypto_key *cn_keyring_install(struct cn_keyring *ring, struct cn_crypto_key *next)
{
	struct cn_crypto_key *displaced = ring->other;

	ring->other = next;
	ring->phase = CN_KEYRING_INSTALLED;
	return displaced;
}

void cn_keyring_switch(struct cn_keyring *ring)
{
	struct cn_crypto_key *previous = ring->send;

	if (ring->phase != CN_KEYRING_INSTALLED) {
		return;
	}
	ring->send = ring->other;
	ring->other = previous;
	ring->phase = CN_KEYRING_SWITCHED;
	ring->generation++;
}

struct cn_crypto_key *cn_keyring_retire(struct cn_keyring *ring)
{
	struct cn_crypto_key *retired = ring->other;

	ring->other = NULL;
	ring->phase = CN_KEYRING_STEADY;
	return retired;
}

static void draw_epoch(struct cn_keyring *ring)
{
	__atomic_store_n(&ring->epoch, cn_crypto_random(ring->send) | 1, __ATOMIC_RELAXED);
}

uint64_t cn_keyring_epoch(struct cn_keyring *ring)
{
	if (ring->epoch == 0 && ring->send != NULL) {
		draw_epoch(ring);
	}
	return ring->epoch;
}

uint64_t cn_keyring_peek_epoch(const struct cn_keyring *ring)
{
	return __atomic_load_n(&ring->epoch, __ATOMIC_RELAXED);
}

void cn_keyring_renew(struct cn_keyring *ring)
{
	cn_crypto_reseed(ring->send);
	cn_crypto_reseed(ring->other);
	draw_epoch(ring);
}

void cn_keyring_serve(struct cn_keyring_request *request)
{
	switch (request->step) {
	case CN_KEYRING_LOOK:
		break;
	case CN_KEYRING_INSTALL:
		request->key = cn_keyring_install(request->ring, request->key);
		break;
	case CN_KEYRING_SWITCH:
		cn_keyring_switch(request->ring);
		break;
	case CN_KEYRING_RETIRE:
		request->key = cn_keyring_retire(request->ring);
		break;
	}
	(void)cn_keyring_epoch(request->ring); /* so that the copy has it */
	request->after = *request->ring;
}
