/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sessions, their offers and their datagrams; see gcm.h. An offer, in network order:
 *
 *   u8 1, u8 1 if the sender seals, 2 x (u64 key id, salt), 2 x the first half of a receiver's salt
 */
#include "dataplane/transport/crypto/gcm.h"

#include "dataplane/transport/crypto/gcm_keys.h"
#include "rings/base/assert.h"
#include "rings/base/bytes.h"

#include <endian.h>
#include <string.h>

#define OFFER_KIND 1u
#define NONCE_AT   (CN_GCM_HEAD - CN_AES_GCM_NONCE_LEN)

_Static_assert(CN_GCM_OVERHEAD == CN_GCM_HEAD + CN_AES_GCM_TAG_LEN, "head and tag");
_Static_assert(CN_GCM_HEAD == CN_CRYPTO_HEAD_MAX &&
		       CN_GCM_OVERHEAD < CN_CRYPTO_HEAD_MAX + 1 + MD5_DIGEST_LENGTH,
	"a packet that fits a datagram with CBC and HMAC fits one with GCM, at the same place");
_Static_assert(CN_GCM_OFFER_LEN == 2 + 2 * (8 + CN_GCM_SALT_LEN) + 2 * 8, "the offer");

static uint64_t name_of(const struct cn_gcm_session slots[2], uint32_t idx, uint32_t node)
{
	return (uint64_t)CN_GCM_MAGIC << 48 | (uint64_t)(uint16_t)node << 32 |
	       slots[idx].salt[0] >> 33 << 1 | idx;
}

static struct cn_aes_gcm *context_of(struct cn_gcm *s, struct cn_crypto_key *key,
	const struct cn_gcm_session *session, uint32_t node)
{
	const uint64_t salt[] = {htobe64(session->salt[0]), htobe64(session->salt[1])};
	struct cn_gcm_label label = {.node = node};

	memcpy(label.salt, salt, sizeof(label.salt));
	return cn_gcm_keys_get(cn_crypto_gcm_keys(key), &label, &s->n_derived);
}

/* This node's sessions. */

static void draw_next(struct cn_gcm *s)
{
	struct cn_crypto_key *key = s->ring->send;
	struct cn_gcm_session *next = &s->slot[1 - s->current];

	cn_crypto_reseed(key); /* or each restore of a snapshot would draw the same salt */
	next->key_id = cn_crypto_key_id(key);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(next->salt); i++) {
		next->salt[i] = cn_crypto_random(key);
	}
	s->has_next = true;
}

static void use_next(struct cn_gcm *s)
{
	cn_assert(s->has_next);
	s->current = 1 - s->current;
	s->has_next = false;
	s->counter = 0;
	s->bytes = 0;
}

/* While clear packets are accepted, anybody could make an offer. */
static bool may_seal(const struct cn_keyring *ring)
{
	return cn_gcm_is_wanted(ring->shared) && cn_keyring_authenticates(ring) &&
	       cn_crypto_gcm_keys(ring->send) != NULL;
}

/* No step is more than one step late, so a session ends within six of being drawn. */
static bool is_usable(const struct cn_gcm *s)
{
	return s->mode == CN_GCM_SEALING && s->now < s->step_at + CN_GCM_STEP &&
	       s->counter < CN_GCM_DATAGRAMS_MAX && s->bytes < CN_GCM_BYTES_MAX &&
	       s->slot[s->current].key_id == cn_crypto_key_id(s->ring->send);
}

static bool wind_down(struct cn_gcm *s, cn_ns now)
{
	if (s->mode == CN_GCM_SEALING) {
		s->mode = CN_GCM_DRAINING;
		s->step_at = now + CN_GCM_STEP;
		return true;
	}
	if (s->mode == CN_GCM_DRAINING && now >= s->step_at) {
		s->mode = CN_GCM_IDLE;
		memset(s->slot, 0, sizeof(s->slot));
		return true;
	}
	return false;
}

bool cn_gcm_update(struct cn_gcm *s, cn_ns now)
{
	s->now = now;
	if (!may_seal(s->ring)) {
		return wind_down(s, now);
	}
	if (!is_usable(s)) {
		/* The session that ends stays in the offer, for what is under way. */
		draw_next(s);
		use_next(s);
		s->mode = CN_GCM_SEALING;
		s->step_at = now + CN_GCM_STEP;
		return true;
	}
	if (now < s->step_at) {
		return false;
	}
	s->step_at = now + CN_GCM_STEP;
	if (s->has_next) {
		use_next(s);
		return false;
	}
	draw_next(s);
	return true;
}

void cn_gcm_restart(struct cn_gcm *s, cn_ns now)
{
	s->mode = CN_GCM_IDLE;
	memset(s->slot, 0, sizeof(s->slot));

	bool changed = cn_gcm_update(s, now);
	cn_assert(changed == (s->mode == CN_GCM_SEALING));
}

/* Offers. */

uint32_t cn_gcm_write_offer(const struct cn_gcm *s, const struct cn_gcm_peer *p, uint8_t *ret)
{
	struct cn_wr w = cn_wr_init(ret, CN_GCM_OFFER_LEN);

	if (s->mode == CN_GCM_IDLE) {
		return 0;
	}
	cn_wr_u8(&w, OFFER_KIND);
	cn_wr_u8(&w, s->mode == CN_GCM_SEALING);
	for (uint32_t i = 0; i < 2; i++) {
		cn_wr_u64(&w, htobe64(s->slot[i].key_id));
		cn_wr_u64(&w, htobe64(s->slot[i].salt[0]));
		cn_wr_u64(&w, htobe64(s->slot[i].salt[1]));
	}
	for (uint32_t i = 0; i < 2; i++) {
		cn_wr_u64(&w, htobe64(p->slot[i].salt[0]));
	}
	return CN_GCM_OFFER_LEN;
}

bool cn_gcm_read_offer(const struct cn_gcm *s, struct cn_gcm_peer *p, const uint8_t *offer,
	uint32_t len, uint64_t number, cn_ns now)
{
	struct cn_rd r = cn_rd_init(offer, len, false);
	struct cn_gcm_peer said = {.number = number, .at = now};
	bool is_news;

	if (number <= p->number) {
		return false;
	}
	if (len >= CN_GCM_OFFER_LEN && cn_rd_u8(&r) == OFFER_KIND) {
		said.sealing = cn_rd_u8(&r) != 0;
		for (uint32_t i = 0; i < 2; i++) {
			said.slot[i].key_id = be64toh(cn_rd_u64(&r));
			said.slot[i].salt[0] = be64toh(cn_rd_u64(&r));
			said.slot[i].salt[1] = be64toh(cn_rd_u64(&r));
		}
		for (uint32_t i = 0; i < 2; i++) {
			said.acknowledged[i] = be64toh(cn_rd_u64(&r));
		}
	}
	is_news = memcmp(said.slot, p->slot, sizeof(said.slot)) != 0;
	*p = said;
	return is_news && p->sealing && s->mode == CN_GCM_SEALING;
}

bool cn_gcm_is_agreed(const struct cn_gcm *s, const struct cn_gcm_peer *p)
{
	return s->mode == CN_GCM_SEALING && p->sealing &&
	       p->acknowledged[s->current] == s->slot[s->current].salt[0];
}

enum cn_gcm_state cn_gcm_state_of(const struct cn_gcm *s, const struct cn_gcm_peer *p)
{
	if (s->mode != CN_GCM_SEALING) {
		return CN_GCM_OFF;
	}
	if (cn_gcm_is_agreed(s, p)) {
		return CN_GCM_ACTIVE;
	}
	return p->number != 0 && !p->sealing ? CN_GCM_DECLINED : CN_GCM_PENDING;
}

/* Datagrams. */

void cn_gcm_seal(struct cn_gcm *s, const uint8_t *packet, uint32_t len, uint8_t *ret)
{
	const struct cn_gcm_session *session = &s->slot[s->current];
	struct cn_wr w = cn_wr_init(ret, CN_GCM_HEAD);

	cn_assert(s->mode == CN_GCM_SEALING && s->counter != UINT32_MAX);
	cn_dassert(session->key_id == cn_crypto_key_id(s->ring->send));
	cn_wr_u64(&w, htobe64(name_of(s->slot, s->current, s->node)));
	cn_wr_u32(&w, htobe32(++s->counter));
	cn_wr_u32(&w, htobe32((uint32_t)s->now));
	s->bytes += len;
	cn_aes_gcm_seal(context_of(s, s->ring->send, session, s->node), ret + NONCE_AT, packet, len,
		ret + CN_GCM_HEAD);
}

enum cn_gcm_opened cn_gcm_open(
	struct cn_gcm *s, const struct cn_gcm_peer *p, uint32_t node, struct cn_crypto_buf *buf)
{
	const struct cn_gcm_session *session;
	struct cn_crypto_key *key;
	uint64_t name;

	/* Whoever has broken a session must not keep it alive by dropping the offers. */
	if (s->mode == CN_GCM_IDLE || s->now > p->at + CN_GCM_OFFER_LIFE ||
		buf->len <= CN_GCM_OVERHEAD) {
		return CN_GCM_UNNAMED;
	}
	memcpy(&name, buf->data, sizeof(name));
	name = be64toh(name);
	session = &p->slot[name % 2];
	if (session->key_id == 0 || name != name_of(p->slot, name % 2, node)) {
		return CN_GCM_UNNAMED;
	}
	key = cn_keyring_choose(s->ring, session->key_id);
	if (cn_crypto_gcm_keys(key) == NULL) {
		return CN_GCM_UNNAMED;
	}
	if (!cn_aes_gcm_open(context_of(s, key, session, node), buf->data + NONCE_AT,
		    buf->data + CN_GCM_HEAD, buf->len - CN_GCM_OVERHEAD, buf->data + CN_GCM_HEAD)) {
		return CN_GCM_FORGED;
	}
	buf->data += CN_GCM_HEAD;
	buf->len -= CN_GCM_OVERHEAD;
	return CN_GCM_OPENED;
}
