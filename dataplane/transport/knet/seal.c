/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes and seals the datagrams of a batch; see seal.h.
 */
#include "dataplane/transport/knet/seal.h"

#include "dataplane/transport/vital.h"

/** A driver copies a shorter datagram faster than a frame is taken and given back [bytes]. */
#define FRAME_MIN 256u

void cn_knet_seal_packets(struct cn_knet *k, struct cn_crypto_buf *packets, uint32_t n)
{
	struct cn_crypto_key *key = k->keyring->send;

	for (uint32_t i = 0; key != NULL && i < n; i++) {
		k->stats.tx_sealed++;
		k->stats.tx_sealed_overhead +=
			cn_crypto_sealed_len(key, packets[i].len) - packets[i].len;
	}
	cn_crypto_seal(key, packets, n);
}

/** @return a frame of one piece; NULL: the pool has none for that length */
static struct cn_frame *take_frame(struct cn_knet *k, struct cn_knet_batch *b, uint32_t len)
{
	struct cn_frame *f = cn_pool_alloc(k->pool, len, CN_POOL_NORMAL);

	if (f != NULL && f->next != NULL) {
		cn_pool_put(k->pool, f);
		return NULL;
	}
	b->held[b->n_held] = f;
	b->n_held += f != NULL;
	return f;
}

/**
 * Gives datagram i its place. In `bytes` the datagrams adjoin, as segmentation offload needs it.
 *
 * @return [len]
 */
static uint8_t *place(struct cn_knet *k, struct cn_knet_batch *b, struct cn_knet_sealed *s,
	uint32_t i, uint32_t len)
{
	struct cn_frame *f =
		k->driver.sends_frames && len > FRAME_MIN ? take_frame(k, b, len) : NULL;
	uint8_t *data = f != NULL ? f->data : s->bytes + s->len;

	s->len += f != NULL ? 0 : len;
	cn_dassert(s->len <= CN_KNET_BATCH_BYTES);
	s->frame[i] = f;
	s->datagram[i] = (struct iovec){.iov_base = data, .iov_len = len};
	return data;
}

static uint32_t packet_len(const struct cn_knet_draft *d, bool has_trailer)
{
	return CN_KNET_DATA_LEN + d->data.len + (has_trailer ? CN_KNET_TRAILER : 0);
}

/** @param ret [packet_len()] */
static inline void write_packet(
	const struct cn_knet *k, const struct cn_knet_draft *d, bool has_trailer, uint8_t *ret)
{
	uint8_t *payload = ret + CN_KNET_DATA_LEN;

	cn_knet_wire_encode_data((uint16_t)k->me, &d->data, ret);
	cn_frame_copy(d->frame, d->off, payload, d->data.len);
	if (d->off == 0 && !d->data.to_all) {
		cn_vital_set_target(payload, d->data.len, d->trailer.to);
	}
	if (has_trailer) {
		(void)cn_knet_wire_add_trailer(ret, packet_len(d, false), &d->trailer); /* known */
	}
}

static void seal_configured(struct cn_knet *k, struct cn_knet_batch *b, enum cn_knet_form form)
{
	struct cn_crypto_key *key = k->keyring->send;
	uint32_t head = cn_crypto_head(key);
	bool has_trailer = form == CN_KNET_FORM_TRAILER;

	for (uint32_t i = 0; i < b->n_datagrams; i++) {
		uint32_t len = packet_len(&b->draft[i], has_trailer);
		uint8_t *data = place(k, b, &b->sealed[form], i, cn_crypto_sealed_len(key, len));

		b->packet[i] = (struct cn_crypto_buf){.data = data + head, .len = len};
		write_packet(k, &b->draft[i], has_trailer, data + head);
	}
	if (key != NULL) {
		cn_knet_seal_packets(k, b->packet, b->n_datagrams);
	}
}

/** Whether a datagram is one whole frame for all, with free bytes for a header and a trailer. */
static bool can_wrap(const struct cn_knet *k, const struct cn_knet_draft *d)
{
	const struct cn_frame *f = d->frame;

	return k->driver.headroom >= CN_KNET_DATA_LEN && d->data.to_all &&
	       cn_frame_is_for_device(f) && f->data == f->buf && f->len == d->data.len &&
	       d->data.n_fragments == 1 && f->len + CN_KNET_TRAILER <= f->cap;
}

/**
 * Makes a frame its own packet, if can_wrap(). That spares a copy.
 *
 * @return [packet_len()] valid until the next call
 */
static const uint8_t *wrap_frame(const struct cn_knet *k, const struct cn_knet_draft *d)
{
	uint8_t *packet = d->frame->data - CN_KNET_DATA_LEN;

	cn_knet_wire_encode_data((uint16_t)k->me, &d->data, packet);
	(void)cn_knet_wire_add_trailer(packet, packet_len(d, false), &d->trailer); /* known */
	return packet;
}

static void seal_gcm(struct cn_knet *k, struct cn_knet_batch *b)
{
	for (uint32_t i = 0; i < b->n_datagrams; i++) {
		uint32_t len = packet_len(&b->draft[i], true);
		uint8_t *data = place(k, b, &b->sealed[CN_KNET_FORM_GCM], i, len + CN_GCM_OVERHEAD);
		const uint8_t *packet = data + CN_GCM_HEAD;

		if (can_wrap(k, &b->draft[i])) {
			packet = wrap_frame(k, &b->draft[i]);
		} else {
			write_packet(k, &b->draft[i], true, data + CN_GCM_HEAD);
		}
		cn_gcm_seal(&k->sessions, packet, len, data);
	}
	k->stats.tx_gcm += b->n_datagrams;
	k->stats.tx_sealed += b->n_datagrams;
	k->stats.tx_sealed_overhead += (uint64_t)b->n_datagrams * CN_GCM_OVERHEAD;
}

void cn_knet_seal_batch(struct cn_knet *k, struct cn_knet_batch *b)
{
	cn_dassert(b->n_held == 0);
	for (uint32_t set = b->forms; set != 0; set &= set - 1) {
		enum cn_knet_form form = (enum cn_knet_form)__builtin_ctz(set);

		b->sealed[form].len = 0;
		if (form == CN_KNET_FORM_GCM) {
			seal_gcm(k, b);
		} else {
			seal_configured(k, b, form);
		}
	}
}

void cn_knet_seal_release(struct cn_knet *k, struct cn_knet_batch *b)
{
	while (b->n_held != 0) {
		cn_pool_put(k->pool, b->held[--b->n_held]);
	}
	b->n_outs = 0;
}
