/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The forms in which a batch is sealed; see seal.h.
 */
#include "dataplane/transport/knet/seal.h"

enum form {
	FORM_TRAILER, /* the configured cipher and hash, for Coronet nodes; sealed in place */
	FORM_PLAIN,   /* the same without trailers, for Corosync */
	FORM_GCM,
	FORM_N
};

void cn_knet_seal_packets(
	struct cn_knet *k, struct cn_crypto_buf *packets, uint32_t n, struct iovec *ret)
{
	struct cn_crypto_key *key = k->keyring->send;

	for (uint32_t i = 0; key != NULL && i < n; i++) {
		k->stats.tx_sealed++;
		k->stats.tx_sealed_overhead +=
			cn_crypto_sealed_len(key, packets[i].len) - packets[i].len;
	}
	cn_crypto_seal(key, packets, n);
	for (uint32_t i = 0; i < n; i++) {
		ret[i] = (struct iovec){.iov_base = packets[i].data, .iov_len = packets[i].len};
	}
}

/** Copies the batch's packets without their trailers, and seals the copies. */
static void seal_plain(struct cn_knet *k, struct cn_knet_batch *b)
{
	struct cn_crypto_key *key = k->keyring->send;
	uint8_t *at = b->plain.bytes;

	for (uint32_t i = 0; i < b->n_datagrams; i++) {
		struct cn_crypto_buf *copy = &b->plain.packet[i];

		copy->data = memcpy(at + cn_crypto_head(key), b->packet[i].data, b->packet[i].len);
		copy->len = cn_knet_wire_remove_trailer(copy->data, b->packet[i].len);
		at += cn_crypto_sealed_len(key, copy->len);
	}
	cn_knet_seal_packets(k, b->plain.packet, b->n_datagrams, b->plain.datagram);
}

/** The datagrams are shorter than with CBC, and must adjoin for segmentation offload. So the cipher
 * writes them to a buffer of their own. */
static void seal_gcm(struct cn_knet *k, struct cn_knet_batch *b)
{
	uint8_t *at = b->gcm.bytes;

	for (uint32_t i = 0; i < b->n_datagrams; i++) {
		uint32_t len = b->packet[i].len + CN_GCM_OVERHEAD;

		cn_gcm_seal(&k->sessions, b->packet[i].data, b->packet[i].len, at);
		b->gcm.datagram[i] = (struct iovec){.iov_base = at, .iov_len = len};
		at += len;
	}
	k->stats.tx_gcm += b->n_datagrams;
	k->stats.tx_sealed += b->n_datagrams;
	k->stats.tx_sealed_overhead += (uint64_t)b->n_datagrams * CN_GCM_OVERHEAD;
}

static enum form form_for(struct cn_knet *k, uint32_t node)
{
	const struct cn_knet_peer *p = cn_knet_peer(k, node);

	if (p->replay.state != CN_REPLAY_EPOCH) {
		return FORM_PLAIN;
	}
	return cn_gcm_is_agreed(&k->sessions, &p->sessions) ? FORM_GCM : FORM_TRAILER;
}

void cn_knet_seal_batch(struct cn_knet *k, struct cn_knet_batch *b)
{
	const struct iovec *const datagrams[FORM_N] = {[FORM_TRAILER] = b->datagram,
		[FORM_PLAIN] = b->plain.datagram,
		[FORM_GCM] = b->gcm.datagram};
	bool needed[FORM_N] = {[FORM_TRAILER] = k->keyring->send == NULL};

	for (uint32_t i = 0; k->keyring->send != NULL && i < b->n_outs; i++) {
		struct cn_knet_out *out = &b->out[i];
		enum form form = form_for(k, out->node);

		out->datagram = datagrams[form] + (out->datagram - b->datagram);
		needed[form] = true;
	}
	if (needed[FORM_GCM]) {
		seal_gcm(k, b);
	}
	if (needed[FORM_PLAIN]) {
		seal_plain(k, b);
	}
	if (needed[FORM_TRAILER]) {
		cn_knet_seal_packets(k, b->packet, b->n_datagrams, b->datagram);
	}
}
