/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending. Frames are cut into the packets of a batch, which seal.c writes and seals together; the
 * same datagrams go to every node and link. A batch is about what one send with segmentation
 * offload carries, so the receivers decrypt one while this node encrypts the next.
 */
#include "dataplane/transport/knet/state.h"

#include "dataplane/transport/knet/offer.h"
#include "dataplane/transport/knet/seal.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

/** A batch that fills the cipher's lanes takes no further frame beyond so many bytes. */
#define BATCH_FULL 65000u
/** The sequence number is announced at its multiples, or a node that gets none of the messages
 * would find it in its window again after a cycle. @source libknet: SEQ_MAX / 8 */
#define ANNOUNCE_EVERY 8191u
/** With several links, a full buffer on one holds up the others for no longer. */
#define BACKPRESSURE_MAX CN_MS(10)

/** How a message is cut into packets. */
struct cut {
	uint32_t size;  /**< payload of each but the last [bytes] */
	uint32_t n;     /**< packets */
	uint32_t bytes; /**< of their datagrams together, at most */
};

/** @param to as in struct cn_knet_trailer. @return the next packet's; unused without a key */
static struct cn_knet_trailer next_trailer(struct cn_knet *k, uint32_t to)
{
	if (k->keyring->send == NULL) {
		return (struct cn_knet_trailer){.to = to};
	}
	return (struct cn_knet_trailer){
		.epoch = cn_keyring_epoch(k->keyring), .counter = ++k->counter, .to = to};
}

/** Whether a node gets a frame that is for all. */
static bool is_receiver(const struct cn_tx *tx, const struct cn_knet_peer *p)
{
	return !tx->ring || !p->outside;
}

/** @return `to` of the trailers of a frame, so that no other node takes a recording of it */
static uint32_t receivers_of(const struct cn_knet *k, const struct cn_tx *tx)
{
	uint32_t set = 0;

	if (tx->to != CN_TO_ALL || k->keyring->send == NULL) {
		return tx->to;
	}
	for (uint32_t i = 0; i < k->n_peers; i++) {
		const struct cn_knet_peer *p = k->order[i];

		if (is_receiver(tx, p) && p->replay.state == CN_REPLAY_EPOCH) {
			set |= cn_knet_receiver_bit(p->node);
		}
	}
	return set;
}

/** Counts what the driver has done with the datagrams from `first` on. */
static void count_sent(struct cn_knet *k, struct cn_link_counters *c, const struct iovec *first,
	const struct cn_knet_out *out)
{
	uint32_t n = (uint32_t)(out->datagram - first) - out->n_failed;
	uint64_t bytes = 0;

	cn_dassert(out->n_failed <= out->datagram - first); /* the driver's part of the contract */
	for (uint32_t i = 0; i < n; i++) {
		bytes += first[i].iov_len;
	}
	c->tx_packets += n;
	c->tx_bytes += bytes;
	c->tx_errors += out->n_failed;
	k->driver.stats->tx_errors += out->n_failed;
	if (!out->control) {
		k->driver.stats->tx_frames += n;
		k->driver.stats->tx_bytes += bytes;
	}
}

void cn_knet_send_single(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link,
	const struct cn_knet_packet *packet, const uint8_t *body, uint32_t len)
{
	struct cn_link_counters *c = &p->path[link].traffic[cn_knet_traffic(packet->type)];
	struct cn_crypto_buf buf = {.data = k->single + cn_crypto_head(k->keyring->send)};
	struct iovec datagram;
	struct cn_knet_out out = {.datagram = &datagram,
		.n = 1,
		.node = p->node,
		.link = (uint8_t)link,
		.control = packet->type != CN_KNET_DATA,
		.to = &p->path[link].addr};

	if (k->interface_mtu[link] == 0) {
		return;
	}
	buf.len = cn_knet_wire_encode(packet, buf.data);
	cn_assert((p->links.configured >> link & 1) != 0 && len <= CN_FRAME_MAX - buf.len);
	if (body != NULL) {
		memcpy(buf.data + buf.len, body, len);
	} else {
		memset(buf.data + buf.len, 0, len);
	}
	buf.len += len;
	if (packet->has_trailer && k->keyring->send != NULL) {
		bool to_all = packet->type == CN_KNET_DATA && packet->data.to_all;
		struct cn_knet_trailer trailer =
			next_trailer(k, to_all ? cn_knet_receiver_bit(p->node) : p->node);

		buf.len = cn_knet_wire_add_trailer(buf.data, buf.len, &trailer);
	}
	cn_knet_seal_packets(k, &buf, 1);
	datagram = (struct iovec){.iov_base = buf.data, .iov_len = buf.len};
	k->driver.send(k->driver.env, &out, 1);
	count_sent(k, c, &datagram, &out);
	c->tx_errors += out.n;
}

struct cn_frame *const *cn_knet_out_frames(const struct cn_knet_out *out)
{
	return out->batch != NULL ? out->batch->frame + (out->datagram - out->batch->datagram)
				  : NULL;
}

static uint8_t least_loaded(const struct cn_knet_peer *p)
{
	uint32_t set = p->links.chosen;
	uint32_t best = cn_knet_pop_link(&set);

	while (set != 0) {
		uint32_t link = cn_knet_pop_link(&set);

		best = p->path[link].load < p->path[best].load ? link : best;
	}
	return (uint8_t)(1u << best);
}

/** A turn of CN_LINK_RR lasts for a batch, which keeps a token behind its frames and the datagrams
 * of one send together. */
static uint32_t links_for(const struct cn_knet *k, struct cn_knet_peer *p)
{
	if (k->conf.mode != CN_LINK_RR || p->links.up == 0) {
		return p->links.chosen;
	}
	if (p->turn == 0) {
		p->turn = least_loaded(p);
	}
	return p->turn;
}

static void send_copy(
	struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, const struct cn_knet_kept *m)
{
	const struct cn_knet_packet packet = {.type = CN_KNET_DATA,
		.node = (uint16_t)k->me,
		.has_trailer = p->replay.state == CN_REPLAY_EPOCH,
		.data = {.seq = m->seq, .to_all = m->to == CN_TO_ALL, .n_fragments = 1}};

	cn_knet_send_single(k, p, link, &packet, m->bytes, m->len);
}

void cn_knet_send_kept(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns since)
{
	for (uint32_t i = 0; i < CN_KNET_KEPT; i++) {
		const struct cn_knet_kept *m = &k->kept[(k->n_kept + i) % CN_KNET_KEPT];

		if (m->len != 0 && m->at >= since && (m->to == p->node || m->to == CN_TO_ALL)) {
			send_copy(k, p, link, m);
		}
	}
}

/** @return true if the newest kept message equals the one before it that had the same receiver */
static bool is_retransmission(const struct cn_knet *k, const struct cn_knet_kept *newest)
{
	for (uint32_t age = 2; age <= CN_KNET_KEPT; age++) {
		const struct cn_knet_kept *m = &k->kept[(k->n_kept - age) % CN_KNET_KEPT];

		if (m->to == newest->to) {
			return m->len == newest->len &&
			       memcmp(m->bytes, newest->bytes, m->len) == 0;
		}
	}
	return false;
}

/** A token has only a few tries, which may all be over before pings show that its link is lossy. So
 * a retransmitted one takes every link that answers. */
static void spread_retransmission(struct cn_knet *k, const struct cn_knet_kept *m)
{
	struct cn_knet_peer *p = cn_knet_peer(k, m->to);

	if (p == NULL || (p->links.configured & (p->links.configured - 1)) == 0 ||
		k->conf.mode == CN_LINK_ACTIVE || !is_retransmission(k, m)) {
		return;
	}
	for (uint32_t set = p->links.configured & ~links_for(k, p); set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);

		if (p->links.link[link].pongs != 0) {
			send_copy(k, p, link, m);
		}
	}
}

/* Frames to packets. */

static struct cut cut_of(const struct cn_knet *k, uint32_t size, uint32_t len)
{
	struct cn_crypto_key *key = k->keyring->send;
	uint32_t each = CN_KNET_DATA_LEN + CN_MIN(size, len);
	uint32_t n = len <= size ? 1 : (len + size - 1) / size;

	each = key == NULL ? each : cn_crypto_sealed_len(key, each + CN_KNET_TRAILER);
	return (struct cut){.size = size, .n = n, .bytes = n * each};
}

/** Ordered frames are requested again by the token, and those outside the ring repeat themselves.
 */
static void keep(struct cn_knet *k, const struct cn_tx *tx, cn_ns now)
{
	const struct cn_frame *f = tx->frame;

	if (f->total <= CN_KNET_KEPT_LEN && cn_vital_class(f->data, f->len) == CN_POOL_RESERVE &&
		!cn_vital_is_outside_ring(f)) {
		struct cn_knet_kept *m = &k->kept[k->n_kept++ % CN_KNET_KEPT];

		m->at = now;
		m->to = tx->to;
		m->len = f->total;
		m->seq = k->seq;
		cn_frame_copy(f, 0, m->bytes, m->len);
		if (tx->to != CN_TO_ALL) {
			cn_vital_set_target(m->bytes, m->len, tx->to);
		}
		spread_retransmission(k, m);
	}
}

/** Appends the packets of a frame to the batch. */
static void add_packets(struct cn_knet *k, struct cn_knet_batch *b, const struct cn_tx *tx,
	struct cut cut, cn_ns now)
{
	k->seq = k->seq == UINT16_MAX ? 1 : k->seq + 1;
	k->stats.tx_fragmented += cut.n > 1;
	b->len += cut.bytes;
	cn_dassert(cut.n <= CN_KNET_FRAGMENTS_MAX && b->len <= CN_KNET_BATCH_BYTES);
	cn_dassert(b->n_datagrams + cut.n <= CN_KNET_BATCH_DATAGRAMS);
	if (cut.n == 1) {
		keep(k, tx, now);
	}
	for (uint32_t i = 0, off = 0; i < cut.n; i++, off += cut.size) {
		b->draft[b->n_datagrams++] = (struct cn_knet_draft){.frame = tx->frame,
			.off = off,
			.data = {.seq = k->seq,
				.to_all = tx->to == CN_TO_ALL,
				.n_fragments = (uint8_t)cut.n,
				.fragment = cut.n > 1 ? (uint8_t)(i + 1) : 0,
				.len = CN_MIN(cut.size, cn_frame_len(tx->frame) - off)},
			.trailer = next_trailer(k, b->receivers)};
	}
}

/* Packets to nodes and links. */

/** Addresses the batch's datagrams from `first` on to a node. */
static void add_outs(struct cn_knet *k, struct cn_knet_batch *b, struct cn_knet_peer *p,
	uint32_t first, cn_ns now)
{
	uint32_t n = b->n_datagrams - first;
	enum cn_knet_form form = cn_knet_seal_form(k, p);
	const struct iovec *datagram = &b->sealed[form].datagram[first];

	/* Until a node has answered a ping, it is not known whether it wants trailers. */
	if (p->replay.state == CN_REPLAY_UNKNOWN && cn_keyring_authenticates(k->keyring)) {
		return;
	}
	p->sent_seq = k->seq;
	for (uint32_t set = links_for(k, p); set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);
		struct cn_knet_path *path = &p->path[link];
		struct cn_knet_out *last = &b->out[path->out];

		if (k->interface_mtu[link] == 0) {
			k->driver.stats->tx_down += n;
		} else if (path->out < b->n_outs && last->to == &path->addr &&
			   last->datagram + last->n == datagram) {
			last->n += n;
		} else {
			cn_dassert(b->n_outs < CN_KNET_BATCH_OUTS);
			b->forms |= 1u << form;
			path->out = b->n_outs++;
			b->out[path->out] = (struct cn_knet_out){.datagram = datagram,
				.batch = &b->sealed[form],
				.n = n,
				.node = p->node,
				.link = (uint8_t)link,
				.to = &path->addr};
			cn_knet_linkstate_on_data(&p->links, &k->conf, link, now);
			k->due_at = cn_ns_min(k->due_at, p->links.link[link].ping_at);
		}
	}
}

/**
 * Addresses the batch's datagrams from `first` on like the frame `tx`. A node that gets the token
 * with that frame is expected to answer, so it is served first.
 */
static void address(struct cn_knet *k, const struct cn_tx *tx, uint32_t first, cn_ns now)
{
	struct cn_knet_peer *holder;

	if (first == k->batch.n_datagrams) {
		return;
	}
	if (tx->to != CN_TO_ALL) {
		add_outs(k, &k->batch, cn_knet_peer(k, tx->to), first, now);
		return;
	}
	holder = cn_knet_peer(k, cn_vital_next_holder(tx->frame));
	if (holder != NULL && is_receiver(tx, holder)) {
		add_outs(k, &k->batch, holder, first, now);
	}
	for (uint32_t i = 0; i < k->n_peers; i++) {
		if (k->order[i] != holder && is_receiver(tx, k->order[i])) {
			add_outs(k, &k->batch, k->order[i], first, now);
		}
	}
}

/** Loops a frame back if it is for this node. @return true if it is for another as well */
static bool route(struct cn_knet *k, const struct cn_tx *tx)
{
	struct cn_transport_stats *stats = k->driver.stats;
	const struct cn_knet_peer *p = cn_knet_peer(k, tx->to);
	uint32_t len = cn_frame_len(tx->frame);

	if (tx->to == k->me || (tx->to == CN_TO_ALL && tx->loop)) {
		stats->rx_drop_nobuf += !cn_loop_put(&k->loop, k->pool, tx->frame);
	}
	if (len == 0 || len > CN_KNET_MESSAGE_MAX) {
		stats->tx_errors++;
		return false;
	}
	if (tx->to == CN_TO_ALL) {
		return k->n_peers != 0;
	}
	stats->tx_no_peer += tx->to != k->me && (p == NULL || p->links.configured == 0);
	return p != NULL;
}

static bool is_full(const struct cn_knet *k, const struct cn_knet_batch *b, struct cut next)
{
	/* With segmentation offload a batch of one send is worth more than full lanes. */
	bool may_end = k->driver.sends_frames ? b->n_datagrams % CN_CRYPTO_LANES == 0
					      : b->n_datagrams >= CN_CRYPTO_LANES;

	return b->len + next.bytes >
		       (may_end && b->n_datagrams != 0 ? BATCH_FULL : CN_KNET_BATCH_BYTES) ||
	       b->n_datagrams + next.n > CN_KNET_BATCH_DATAGRAMS;
}

static void begin_batch(struct cn_knet_batch *b)
{
	cn_dassert(b->n_outs == 0);
	b->len = 0;
	b->n_datagrams = 0;
	b->forms = 0;
}

/** Fills the empty batch. @return frames taken, at least one */
static uint32_t fill_batch(struct cn_knet *k, const struct cn_tx *tx, uint32_t n, cn_ns now)
{
	struct cn_knet_batch *b = &k->batch;
	uint32_t size = cn_knet_packet_max(k, k->datagram_max) - CN_KNET_DATA_LEN;
	uint32_t first = 0; /* datagram of the run of frames with the same receivers */
	uint32_t i = 0;

	cn_dassert(n != 0);
	begin_batch(b);
	b->receivers = receivers_of(k, tx);
	for (; i < n; i++) {
		struct cut cut = cut_of(k, size, cn_frame_len(tx[i].frame));

		if (i != 0 && (tx[i].to != tx[i - 1].to || tx[i].ring != tx[i - 1].ring)) {
			address(k, &tx[i - 1], first, now);
			first = b->n_datagrams;
			b->receivers = receivers_of(k, &tx[i]);
		}
		if (i != 0 && (is_full(k, b, cut) ||
				      b->n_outs + k->n_peers * CN_LINKS_MAX > CN_KNET_BATCH_OUTS)) {
			break;
		}
		if (route(k, &tx[i])) {
			add_packets(k, b, &tx[i], cut, now);
		}
	}
	address(k, &tx[i - 1], first, now);
	cn_knet_seal_batch(k, b);
	b->moved_at = now;
	return i;
}

/** Is what the driver has left of `out` to be offered again? */
static bool holds_back(struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link, cn_ns now)
{
	struct cn_knet_batch *b = &k->batch;

	if (p->links.configured == 1u << link) {
		return true;
	}
	if (now >= b->moved_at + BACKPRESSURE_MAX) {
		b->congested |= (uint8_t)(1u << link);
	}
	return (b->congested >> link & 1) == 0;
}

bool cn_knet_send_flush(struct cn_knet *k, cn_ns now)
{
	struct cn_knet_batch *b = &k->batch;
	uint32_t n = b->n_outs;
	uint32_t used = 0; /* sets of links */
	uint32_t full = 0;

	if (n == 0) {
		return true;
	}
	for (uint32_t i = 0; i < n; i++) {
		b->offered[i] = b->out[i].datagram;
		b->out[i].n_failed = 0;
	}
	k->driver.send(k->driver.env, b->out, n);
	b->offered_at = now;
	b->n_outs = 0;
	for (uint32_t i = 0; i < n; i++) {
		const struct cn_knet_out *out = &b->out[i];
		struct cn_knet_peer *p = cn_knet_peer(k, out->node);
		struct cn_knet_path *path = &p->path[out->link];
		struct cn_link_counters *c = &path->traffic[CN_LINK_DATA];
		uint64_t before = c->tx_bytes;

		count_sent(k, c, b->offered[i], out);
		path->load += c->tx_bytes - before;
		p->turn = 0;
		b->moved_at = out->datagram != b->offered[i] ? now : b->moved_at;
		used |= 1u << out->link;
		full |= (uint32_t)(out->n != 0) << out->link;
		if (out->n != 0 && holds_back(k, p, out->link, now)) {
			c->tx_retries++;
			b->out[b->n_outs++] = *out;
		} else {
			c->tx_errors += out->n;
			k->driver.stats->tx_errors += out->n;
		}
	}
	b->congested &= (uint8_t) ~(used & ~full);
	if (b->n_outs != 0) {
		k->driver.stats->tx_again++;
		return false;
	}
	if (b->n_held != 0) {
		cn_knet_seal_release(k, b);
	}
	return true;
}

static void before_data(struct cn_knet *k, cn_ns now)
{
	if (k->due_at == 0) {
		cn_knet_on_time(k, now); /* the first ping to a node precedes all data */
	}
	if (k->sessions.mode == CN_GCM_SEALING) {
		cn_rollback_on_time(k, now); /* after a restore, data may precede the timers */
	}
	cn_knet_offer_on_time(k, now);
}

static void after_data(struct cn_knet *k, uint16_t seq_before, cn_ns now)
{
	if (k->seq / ANNOUNCE_EVERY != seq_before / ANNOUNCE_EVERY) {
		cn_knet_ping_announce(k, now);
	}
}

uint32_t cn_knet_tx(struct cn_knet *k, const struct cn_tx *tx, uint32_t n, cn_ns now)
{
	uint32_t at = 0;
	uint16_t seq = k->seq;

	before_data(k, now);
	while (cn_knet_send_flush(k, now) && at < n) {
		at += fill_batch(k, tx + at, n - at, now);
	}
	after_data(k, seq, now);
	return at;
}

/* Bursts outside the order. */

uint32_t cn_knet_fragments(const struct cn_knet *k, const struct cn_burst *burst)
{
	uint32_t longest = 1;

	for (uint32_t i = 0; i < burst->n; i++) {
		longest = CN_MAX(longest, cn_frame_len(burst->frame[i]));
	}
	return (longest - 1) / (cn_knet_packet_max(k, k->datagram_max) - CN_KNET_DATA_LEN) + 1;
}

/** Fills the direct batch with the frames from `first` on. @return frames taken, at least one */
static uint32_t fill_direct(
	struct cn_knet *k, const struct cn_burst *burst, uint32_t first, cn_ns now)
{
	struct cn_knet_batch *b = &k->direct;
	uint32_t size = cn_knet_packet_max(k, k->datagram_max) - CN_KNET_DATA_LEN;
	uint32_t at = first;

	begin_batch(b);
	b->receivers = 0;
	for (uint32_t i = 0; i < burst->n_to; i++) {
		b->receivers |= cn_knet_receiver_bit(burst->to[i]);
	}
	for (; at < burst->n; at++) {
		struct cut cut = cut_of(k, size, cn_frame_len(burst->frame[at]));

		if (at != first && is_full(k, b, cut)) {
			break;
		}
		add_packets(k, b, &(struct cn_tx){.frame = burst->frame[at], .to = CN_TO_ALL}, cut,
			now);
	}
	for (uint32_t i = 0; i < burst->n_to; i++) {
		struct cn_knet_peer *p = cn_knet_peer(k, burst->to[i]);

		if (p != NULL) {
			add_outs(k, b, p, 0, now);
			p->turn = 0;
		}
	}
	cn_knet_seal_batch(k, b);
	return at - first;
}

/** Sends the direct batch. @return datagrams that were sent, by each node's best link */
static uint32_t send_direct(struct cn_knet *k)
{
	struct cn_knet_batch *b = &k->direct;
	uint32_t total = 0;
	uint32_t best = 0;

	for (uint32_t i = 0; i < b->n_outs; i++) {
		struct cn_knet_out *out = &b->out[i];
		struct cn_knet_path *path = &cn_knet_peer(k, out->node)->path[out->link];
		struct cn_link_counters *c = &path->traffic[CN_LINK_DATA];
		const struct iovec *first = out->datagram;
		uint64_t before = c->tx_bytes;

		out->direct = true;
		k->driver.send(k->driver.env, out, 1);
		count_sent(k, c, first, out);
		path->load += c->tx_bytes - before;
		best = CN_MAX(best, b->n_datagrams - out->n - out->n_failed);
		if (i + 1 == b->n_outs || out[1].node != out->node) {
			total += best;
			best = 0;
		}
	}
	cn_knet_seal_release(k, b);
	return total;
}

uint32_t cn_knet_tx_direct(struct cn_knet *k, const struct cn_burst *burst, cn_ns now)
{
	uint16_t seq = k->seq;
	uint32_t sent = 0;

	before_data(k, now);
	for (uint32_t at = 0; at < burst->n;) {
		uint32_t n = fill_direct(k, burst, at, now);

		sent += send_direct(k) * n /
			k->direct.n_datagrams; /* a frame may be in fragments */
		at += n;
	}
	after_data(k, seq, now);
	return sent;
}
