/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends and takes the offers of AES-GCM; see offer.h.
 */
#include "dataplane/transport/knet/offer.h"

static bool carries_offer(const struct cn_knet_packet *packet)
{
	return packet->has_trailer &&
	       (packet->type == CN_KNET_PING || packet->type == CN_KNET_PONG);
}

void cn_knet_offer_on_time(struct cn_knet *k, cn_ns now)
{
	if (!cn_gcm_matters(&k->sessions) || !cn_gcm_update(&k->sessions, now)) {
		return;
	}
	for (uint32_t i = 0; i < k->n_peers; i++) {
		struct cn_knet_peer *p = k->order[i];

		for (uint32_t set = p->replay.state == CN_REPLAY_EPOCH ? p->links.up : 0;
			set != 0;) {
			cn_knet_ping_now(k, p, cn_knet_pop_link(&set), now);
		}
	}
}

void cn_knet_offer_receive(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now)
{
	if (!carries_offer(packet) || !cn_keyring_authenticates(k->keyring)) {
		return;
	}
	cn_knet_offer_on_time(k, now); /* this packet may have switched the key */

	bool awaited = cn_gcm_read_offer(&k->sessions, &p->sessions, packet->ping.offer,
		packet->ping.offer_len, packet->trailer.counter, now);

	/* A ping's offer is acknowledged by its pong. */
	if (awaited && packet->type == CN_KNET_PONG) {
		cn_knet_ping_now(k, p, packet->link, now);
	}
}

void cn_knet_offer_send(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet)
{
	uint8_t offer[CN_GCM_OFFER_LEN];
	uint32_t len = carries_offer(packet) && k->keyring->send != NULL
			       ? cn_gcm_write_offer(&k->sessions, &p->sessions, offer)
			       : 0;

	cn_knet_send_single(k, p, packet->link, packet, len != 0 ? offer : NULL, len);
}

static enum cn_gcm_state state_of(const struct cn_knet *k, const struct cn_knet_peer *p)
{
	enum cn_gcm_state state = cn_gcm_state_of(&k->sessions, &p->sessions);

	if (state == CN_GCM_OFF) {
		return state;
	}
	if (p->links.up == 0 || p->replay.state == CN_REPLAY_UNKNOWN) {
		return CN_GCM_PENDING;
	}
	return p->replay.state == CN_REPLAY_PLAIN ? CN_GCM_FOREIGN : state;
}

void cn_knet_offer_publish(struct cn_knet *k)
{
	k->stats.gcm_keys_derived = k->sessions.n_derived;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		cn_gcm_publish(k->keyring->shared, i, k->order[i]->node, state_of(k, k->order[i]));
	}
	cn_gcm_publish(k->keyring->shared, k->n_peers, 0, CN_GCM_OFF);
}
