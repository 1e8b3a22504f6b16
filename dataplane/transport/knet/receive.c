/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receiving: a datagram is authenticated, decoded, checked against its source, and becomes a frame,
 * a part of one, or a matter for ping.c.
 */
#include "dataplane/transport/knet/state.h"

#include "dataplane/transport/knet/decompress.h"
#include "dataplane/transport/knet/offer.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

/** @return the set of the node's links on which it has this address */
static uint32_t links_at(const struct cn_knet_peer *p, const struct cn_addr *from)
{
	uint32_t found = 0;

	for (uint32_t set = p->links.configured; set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);

		found |= (uint32_t)cn_address_same_host(&p->path[link].addr, from) << link;
	}
	return found;
}

/** Only its source address tells whose key is wrong. */
static void blame_key(struct cn_knet *k, const struct cn_knet_in *in)
{
	for (uint32_t i = 0; i < k->n_peers; i++) {
		struct cn_knet_path *path = &k->order[i]->path[in->link];

		if (cn_address_same_host(&path->addr, in->from)) {
			path->rx_bad_key++;
			return;
		}
	}
}

static bool is_listed(const struct cn_knet *k, const struct cn_addr *from)
{
	for (uint32_t i = 0; i < k->n_peers; i++) {
		if (links_at(k->order[i], from) != 0) {
			return true;
		}
	}
	return false;
}

static void drop_source(struct cn_knet *k)
{
	k->stats.rx_drop_source++;
	k->driver.stats->rx_drop_source++;
}

/** Data must come from one of its sender's addresses; the rest from that of the link it names. */
static bool is_from_sender(const struct cn_knet *k, const struct cn_knet_peer *p,
	const struct cn_knet_packet *packet, const struct cn_addr *from)
{
	uint32_t links = links_at(p, from);

	return packet->type == CN_KNET_DATA ? links != 0
					    : !k->only_listed || (links >> packet->link & 1) != 0;
}

/** What is known of a datagram before its turn. */
enum tried {
	UNTRIED,
	OPENED, /**< by the configured cipher and hash */
	REFUSED
};

/** A datagram on its way to a packet. */
struct opening {
	struct cn_crypto_buf buf;
	enum tried tried;
};

/**
 * Opens together the datagrams that can only be of the one configured key, which lets their HMACs
 * be computed side by side. During a key change each datagram may change what the next one needs.
 */
static void open_burst(struct cn_knet *k, struct opening *o, uint32_t n)
{
	struct cn_crypto_buf bufs[CN_KNET_RX_BATCH];
	struct opening *of[CN_KNET_RX_BATCH];
	uint32_t n_bufs = 0;
	uint64_t opened;

	if (k->keyring->send == NULL || k->keyring->phase != CN_KEYRING_STEADY) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (cn_gcm_claimed_sender(o[i].buf.data, o[i].buf.len) == 0) {
			bufs[n_bufs] = o[i].buf;
			of[n_bufs++] = &o[i];
		}
	}
	opened = n_bufs != 0 ? cn_keyring_open_burst(k->keyring, bufs, n_bufs) : 0;
	for (uint32_t i = 0; i < n_bufs; i++) {
		*of[i] = (struct opening){bufs[i], (opened >> i & 1) != 0 ? OPENED : REFUSED};
	}
}

/**
 * @param ret_sealer the node whose session has opened it; NULL: it has another form
 * @return false: dropped and counted
 */
static bool open_datagram(struct cn_knet *k, const struct cn_knet_in *in, struct opening *o,
	struct cn_knet_peer **ret_sealer)
{
	struct cn_crypto_buf *buf = &o->buf;
	struct cn_knet_peer *p = o->tried == UNTRIED
					 ? cn_knet_peer(k, cn_gcm_claimed_sender(in->data, in->len))
					 : NULL;
	enum cn_gcm_opened opened =
		p != NULL ? cn_gcm_open(&k->sessions, &p->sessions, p->node, buf) : CN_GCM_UNNAMED;
	bool refused = o->tried == UNTRIED
			       ? opened == CN_GCM_UNNAMED && !cn_keyring_open(k->keyring, buf)
			       : o->tried == REFUSED;

	/* An unknown session is no sign of a wrong key: this node may have restarted. */
	if (refused && p != NULL) {
		k->stats.rx_drop_session++;
		return false;
	}
	if (refused || opened == CN_GCM_FORGED) {
		k->stats.rx_drop_auth++;
		blame_key(k, in);
		return false;
	}
	k->stats.rx_opened += buf->len != in->len;
	k->stats.rx_gcm += opened == CN_GCM_OPENED;
	*ret_sealer = opened == CN_GCM_OPENED ? p : NULL;
	return true;
}

/** A session seals its own node's data only, so its key can forge no offer and no proof. */
static bool suits_session(const struct cn_knet_peer *sealer, const struct cn_knet_packet *packet)
{
	return packet->type == CN_KNET_DATA && packet->has_trailer && packet->node == sealer->node;
}

/**
 * Opens, decodes and checks a datagram.
 *
 * @return its sender; NULL: dropped and counted
 */
static struct cn_knet_peer *admit(struct cn_knet *k, const struct cn_knet_in *in, struct opening *o,
	struct cn_knet_packet *ret)
{
	struct cn_link_counters *c;
	struct cn_knet_peer *sealer;
	struct cn_knet_peer *p;

	cn_dassert(in->link < CN_LINKS_MAX);
	if (!open_datagram(k, in, o, &sealer)) {
		return NULL;
	}
	if (cn_knet_wire_decode(o->buf.data, o->buf.len, ret) != CN_OK ||
		(sealer != NULL && !suits_session(sealer, ret))) {
		k->stats.rx_drop_malformed++;
		if (o->buf.len == in->len) {
			blame_key(k, in); /* this node has none, and the sender may have one */
		}
		return NULL;
	}
	ret->link = ret->type == CN_KNET_DATA ? in->link : ret->link;
	p = cn_knet_peer(k, ret->node);
	if (p == NULL && !is_listed(k, in->from)) {
		drop_source(k);
		return NULL;
	}
	if (p == NULL ||
		(ret->type != CN_KNET_DATA && (p->links.configured >> ret->link & 1) == 0)) {
		k->stats.rx_drop_node++;
		return NULL;
	}
	if (!is_from_sender(k, p, ret, in->from)) {
		drop_source(k);
		return NULL;
	}
	c = &p->path[ret->link].traffic[cn_knet_traffic(ret->type)];
	c->rx_packets++;
	c->rx_bytes += o->buf.len;
	return p;
}

/**
 * Applies replay protection. While encryption is being turned on or off, clear packets pass anyway;
 * then it only learns the epochs.
 *
 * @return false: dropped and counted
 */
static bool is_fresh(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now)
{
	enum cn_replay_verdict v;

	if (k->keyring->send == NULL) {
		return true;
	}
	v = cn_replay_check(&p->replay, packet, k->me, cn_knet_silence_limit(k, packet->link), now);
	if (packet->type == CN_KNET_PING && packet->has_trailer) {
		cn_rollback_on_ping(k, p, packet, v == CN_REPLAY_ACCEPT, now);
	}
	if (v == CN_REPLAY_ACCEPT || v == CN_REPLAY_HARMLESS) {
		return true;
	}
	if (v == CN_REPLAY_PROVEN) {
		cn_knet_window_clear(&p->window);
		p->sessions = (struct cn_gcm_peer){0};
		p->challenge_at = 0;
		return true;
	}
	/* Before the answer: then we have the node's proof when it starts to send data. */
	if (v == CN_REPLAY_UNPROVEN || v == CN_REPLAY_ANSWER) {
		cn_knet_ping_challenge(k, p, packet->link, now);
	}
	if (!cn_keyring_authenticates(k->keyring)) {
		return true;
	}
	if (v == CN_REPLAY_ANSWER) {
		cn_knet_ping_answer(k, p, packet);
	}
	/* A node that has started with the next key cannot open the challenge, and stays unproven.
	 */
	p->path[packet->link].rx_bad_key += k->keyring->opened_next;
	k->stats.rx_drop_duplicate += v == CN_REPLAY_DUPLICATE;
	k->stats.rx_drop_replay += v == CN_REPLAY_STALE || v == CN_REPLAY_UNPROVEN;
	return false;
}

/** Filters duplicates and reassembles. @return true if *d is a whole message now, and new */
static bool complete(struct cn_knet *k, struct cn_knet_peer *p, struct cn_knet_data *d, cn_ns now)
{
	uint64_t position;

	if (d->seq == CN_KNET_UNNUMBERED && d->n_fragments == 1) {
		return true;
	}
	position = cn_knet_window_admit(&p->window, d->seq, now);
	if (position == 0) {
		k->stats.rx_drop_duplicate++;
		return false;
	}
	if (d->n_fragments > 1) {
		enum cn_verdict v =
			cn_knet_reassembly_add(&k->reassembly, (uint16_t)p->node, position, d);

		k->stats.rx_drop_duplicate += v == CN_DROP_DUP;
		k->stats.rx_drop_malformed += v != CN_DROP_DUP && v != CN_OK;
		k->stats.rx_drop_incomplete = k->reassembly.given_up;
		if (d->len == 0) {
			return false;
		}
		k->stats.rx_reassembled++;
	}
	cn_knet_window_mark(&p->window, position);
	return true;
}

static bool decompress(struct cn_knet *k, struct cn_knet_data *d)
{
	uint32_t len = d->len;
	enum cn_decompress_result r = CN_DECOMPRESS_LIBRARY;

	if (k->driver.decompress != NULL) {
		r = cn_decompress_message(k->driver.decompress, d->compression, d->payload, len,
			&d->payload, &d->len);
	}
	if (r != CN_DECOMPRESS_DONE) {
		k->changed |= r == CN_DECOMPRESS_FIRST; /* wakes the control thread */
		k->stats.rx_drop_compressed += r == CN_DECOMPRESS_INVALID;
		k->stats.rx_drop_library += r != CN_DECOMPRESS_INVALID;
		return false;
	}
	k->stats.rx_decompressed++;
	k->stats.rx_compressed_bytes += len;
	k->stats.rx_decompressed_bytes += d->len;
	return true;
}

/** @return a message's frame: the one that it came in, or a copy. NULL: the pool is empty */
static struct cn_frame *frame_of(
	struct cn_knet *k, struct cn_knet_in *in, const struct cn_knet_data *d)
{
	enum cn_pool_class cls = cn_vital_class(d->payload, d->len);
	struct cn_frame *f = in->frame;

	if (f == NULL || d->n_fragments != 1 || d->compression != 0) {
		f = cn_pool_alloc(k->pool, d->len, cls);
		if (f != NULL) {
			cn_frame_fill(f, 0, d->payload, d->len);
		}
		return f;
	}
	cn_dassert(f->data == in->data && f->len == in->len && f->next == NULL);
	if (!cn_pool_adopt(k->pool, f, cls)) {
		return NULL;
	}
	in->frame = NULL;
	f->data += d->payload - in->data;
	f->len = d->len;
	f->total = d->len;
	return f;
}

/** @return the frame that a data packet carries or completes; NULL: none */
static struct cn_frame *take_data(struct cn_knet *k, struct cn_knet_in *in, struct cn_knet_peer *p,
	struct cn_knet_data *d, cn_ns now)
{
	struct cn_transport_stats *stats = k->driver.stats;
	struct cn_frame *f;

	if (d->channel != 0) {
		k->stats.rx_drop_channel++;
		return NULL;
	}
	if (!complete(k, p, d, now) || (d->compression != 0 && !decompress(k, d))) {
		return NULL;
	}
	if (!cn_vital_is_for(d->payload, d->len, k->me)) {
		k->stats.rx_drop_target++;
		return NULL;
	}
	f = frame_of(k, in, d);
	if (f == NULL) {
		stats->rx_drop_nobuf++;
		return NULL;
	}
	stats->rx_frames++;
	stats->rx_bytes += d->len;
	return f;
}

/** A watcher's probe may be a recording, so it must not switch this node to its next key. */
static bool is_watcher_probe(const struct cn_knet_packet *packet)
{
	return packet->type == CN_KNET_DATA && packet->has_trailer &&
	       packet->trailer.counter == CN_REPLAY_PROBE;
}

uint32_t cn_knet_rx(
	struct cn_knet *k, struct cn_knet_in *in, uint32_t n, struct cn_frame **ret, cn_ns now)
{
	struct opening openings[CN_KNET_RX_BATCH];
	uint32_t n_frames = 0;

	_Static_assert(CN_KNET_RX_BATCH <= CN_CRYPTO_BURST_MAX, "one burst opens them all");
	cn_assert(n <= CN_KNET_RX_BATCH);
	for (uint32_t i = 0; i < n; i++) {
		openings[i] = (struct opening){{in[i].data, in[i].len}, UNTRIED};
	}
	if (n > 1) {
		open_burst(k, openings, n);
	}
	for (uint32_t i = 0; i < n; i++) {
		struct cn_knet_packet packet;
		struct cn_knet_peer *p = admit(k, &in[i], &openings[i], &packet);

		if (p == NULL || !is_fresh(k, p, &packet, now)) {
			continue;
		}
		if (!is_watcher_probe(&packet)) {
			cn_keyring_confirm(k->keyring);
		}
		if (packet.type != CN_KNET_DATA) {
			cn_knet_offer_receive(k, p, &packet, now);
			cn_knet_ping_receive(k, p, &packet, now);
		} else if (ret == NULL) {
			n_frames++;
		} else {
			ret[n_frames] = take_data(k, &in[i], p, &packet.data, now);
			n_frames += ret[n_frames] != NULL;
		}
	}
	return n_frames;
}
