/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The network, the nodes and the messages of the knet simulation; see knet_world.h.
 */
#include "tests/sim/knet/knet_world.h"

#include "dataplane/transport/knet/state.h"
#include "dataplane/transport/vital.h"
#include "rings/ring/pool.h"

#include <stdlib.h>
#include <string.h>

/** A message has a Totem header, into which the endpoint writes; then its index, then a pattern. */
#define INDEX_AT   16U
#define PATTERN_AT 20U
/** A node that has started tells its peers to empty their duplicate windows until it is answered.
 * On a sound network that is over after so long. */
#define ANNOUNCING CN_MS(20)

struct cn_knet_world_packet {
	cn_ns at;
	uint64_t serial; /**< orders those that arrive at the same time */
	uint8_t from;
	uint8_t to;
	uint8_t link;
	uint32_t len;
	uint8_t data[];
};

struct cn_knet_world_snapshot {
	uint32_t idx;
	struct cn_keyring keyring;
	struct cn_knet endpoint;
};

static struct cn_addr address_of(uint32_t idx, uint32_t link)
{
	return (struct cn_addr){.family = CN_FAMILY_IPV4,
		.port = (uint16_t)(5405 + link),
		.bytes = {10, 0, (uint8_t)link, (uint8_t)(idx + 1)}};
}

/* The network. */

static bool arrives_before(
	const struct cn_knet_world_packet *a, const struct cn_knet_world_packet *b)
{
	return a->at != b->at ? a->at < b->at : a->serial < b->serial;
}

static void push(struct cn_knet_world *w, struct cn_knet_world_packet *p)
{
	uint32_t at = w->n_in_flight++;

	cn_assert(at < CN_KNET_WORLD_IN_FLIGHT);
	for (; at != 0 && arrives_before(p, w->in_flight[(at - 1) / 2]); at = (at - 1) / 2) {
		w->in_flight[at] = w->in_flight[(at - 1) / 2];
	}
	w->in_flight[at] = p;
}

static struct cn_knet_world_packet *pop(struct cn_knet_world *w)
{
	struct cn_knet_world_packet **heap = w->in_flight;
	struct cn_knet_world_packet *first = heap[0];
	uint32_t n = --w->n_in_flight;
	uint32_t at = 0;

	for (uint32_t child = 1; child < n; at = child, child = 2 * at + 1) {
		child += child + 1 < n && arrives_before(heap[child + 1], heap[child]);
		if (!arrives_before(heap[child], heap[n])) {
			break;
		}
		heap[at] = heap[child];
	}
	heap[at] = heap[n];
	return first;
}

static struct cn_knet_world_packet *copy_of(const struct cn_knet_world_packet *p)
{
	struct cn_knet_world_packet *copy = malloc(sizeof *p + p->len);

	cn_assert(copy != NULL);
	return memcpy(copy, p, sizeof *p + p->len);
}

void cn_knet_world_replay(struct cn_knet_world *w)
{
	for (uint32_t i = 0; i < w->n_recorded; i++) {
		struct cn_knet_world_packet *p = copy_of(w->recorded[i]);

		p->at = w->now + CN_US(i);
		p->serial = w->n_packets++;
		push(w, p);
	}
	w->n_old_messages = w->n_messages;
}

/* The network's key opens whatever has the form of AES-GCM by chance. */
static bool has_gcm(struct cn_knet_world *w, const struct iovec *datagram)
{
	uint8_t copy[CN_KNET_WORLD_MTU];
	struct cn_crypto_buf buf = {copy, (uint32_t)datagram->iov_len};

	if (cn_gcm_claimed_sender(datagram->iov_base, buf.len) - 1 >= w->n_nodes) {
		return false;
	}
	memcpy(copy, datagram->iov_base, buf.len);
	return !cn_crypto_open(w->key, &buf);
}

/* The clock in a nonce is left out, so that K8 holds by the counter alone. The same datagram may
 * go to several nodes and links. */
static void check_nonce(struct cn_knet_world *w, uint32_t from, const struct iovec *datagram)
{
	struct cn_knet_world_nonce seen = {0};
	uint32_t words[3];
	uint32_t at;

	memcpy(seen.head, datagram->iov_base, sizeof words);
	memcpy(words, seen.head, sizeof words);
	memcpy(&seen.tag, (uint8_t *)datagram->iov_base + datagram->iov_len - 16, sizeof seen.tag);
	seen.tag |= 1;
	at = (words[0] + words[1] + __builtin_bswap32(words[2])) * 40503U % CN_KNET_WORLD_NONCES;
	while (w->nonce[at].tag != 0 && memcmp(w->nonce[at].head, seen.head, sizeof words) != 0) {
		at = (at + 1) % CN_KNET_WORLD_NONCES;
	}
	if (w->nonce[at].tag == 0) {
		w->n_nonces++;
		cn_assert(w->n_nonces < CN_KNET_WORLD_NONCES);
		w->nonce[at] = seen;
	} else if (w->nonce[at].tag != seen.tag) {
		cn_check_fail(&w->check, "K8", CN_TRACE_NONE,
			"node %u seals two packets with one key and counter %u", from + 1,
			__builtin_bswap32(words[2]));
	}
}

static uint8_t type_of(struct cn_knet_world *w, const struct iovec *datagram)
{
	uint8_t copy[CN_KNET_WORLD_MTU];
	struct cn_crypto_buf buf = {copy, (uint32_t)datagram->iov_len};

	if (has_gcm(w, datagram)) {
		return CN_KNET_DATA;
	}
	memcpy(copy, datagram->iov_base, buf.len);
	bool opened = cn_crypto_open(w->key, &buf);
	cn_assert(opened);
	return buf.data[1];
}

static void transmit(struct cn_knet_world *w, uint32_t from, const struct cn_knet_out *out)
{
	struct cn_knet_world_path *path = &w->path[from][out->node - 1][out->link];
	uint32_t len = (uint32_t)out->datagram->iov_len;
	uint32_t ip_len = len + cn_address_headers(out->to);

	cn_assert(ip_len <= CN_KNET_WORLD_MTU);
	if (has_gcm(w, out->datagram)) {
		check_nonce(w, from, out->datagram);
	} else if (w->gcm_required && !out->control) {
		cn_check_fail(&w->check, "K9", CN_TRACE_NONE, "node %u sends data without AES-GCM",
			from + 1);
	}
	if (path->cut || (path->mtu != 0 && ip_len > path->mtu) ||
		cn_rng_chance(&w->rng, w->noise.loss)) {
		return;
	}
	if (path->n_drop != 0 && type_of(w, out->datagram) == path->drop_type) {
		path->n_drop--;
		return;
	}
	for (uint32_t n = 1 + cn_rng_chance(&w->rng, w->noise.duplication); n != 0; n--) {
		struct cn_knet_world_packet *p = malloc(sizeof *p + len);

		cn_assert(p != NULL);
		*p = (struct cn_knet_world_packet){
			.at = w->now + w->latency_ns * (out->link + 1U) +
			      cn_rng_range(&w->rng, 0, w->noise.jitter_ns),
			.serial = w->n_packets++,
			.from = (uint8_t)from,
			.to = (uint8_t)(out->node - 1),
			.link = out->link,
			.len = len};
		memcpy(p->data, out->datagram->iov_base, len);
		push(w, p);
		if (w->recording) {
			cn_assert(w->n_recorded < CN_ARRAY_LEN(w->recorded));
			w->recorded[w->n_recorded++] = copy_of(p);
		}
	}
}

static void send_datagrams(void *env, struct cn_knet_out *out, uint32_t n)
{
	struct cn_knet_world_node *node = env;
	struct cn_knet_world *w = node->world;
	bool full[CN_KNET_WORLD_LINKS] = {false};

	for (struct cn_knet_out *o = out; o < out + n; o++) {
		for (; o->n != 0; o->n--, o->datagram++) {
			struct cn_frame *const *f = cn_knet_out_frames(o);

			cn_assert(f == NULL || *f == NULL ||
				  ((*f)->data == o->datagram->iov_base &&
					  (*f)->len == o->datagram->iov_len));
			full[o->link] = full[o->link] || cn_rng_chance(&w->rng, w->noise.full);
			if (full[o->link]) {
				break;
			}
			transmit(w, (uint32_t)(node - w->node), o);
		}
	}
}

/* Messages. */

static void write_message(uint8_t *out, uint32_t idx, uint32_t len, bool to_all)
{
	struct cn_rng pattern = cn_rng_init(idx, len);

	memset(out, 0, PATTERN_AT);
	out[0] = 0x70;
	out[1] = 0xc0;
	out[CN_PACKET_TYPE_AT] = to_all ? CN_WIRE_MCAST : 0;
	memcpy(out + INDEX_AT, &idx, sizeof idx);
	for (uint32_t at = PATTERN_AT; at < len; at += sizeof(uint64_t)) {
		uint64_t word = cn_rng_u64(&pattern);
		memcpy(out + at, &word, CN_MIN(len - at, (uint32_t)sizeof word));
	}
}

void cn_knet_world_send(struct cn_knet_world *w, uint32_t idx, uint32_t to, uint32_t len)
{
	static uint8_t bytes[CN_FRAME_MAX];
	struct cn_frame f = {.data = bytes, .len = len, .total = len};
	uint32_t receivers =
		to != CN_TO_ALL ? 1U << (to - 1) : (1U << w->n_nodes) - 1 - (1U << idx);

	cn_assert(w->n_messages < CN_KNET_WORLD_MESSAGES);
	write_message(bytes, w->n_messages, len, to == CN_TO_ALL);
	w->message[w->n_messages] = (struct cn_knet_world_message){.sent_at = w->now,
		.len = len,
		.from = (uint8_t)idx,
		.receivers = (uint8_t)receivers};
	w->n_messages += cn_knet_tx(
		w->node[idx].endpoint, &(struct cn_tx){.frame = &f, .to = to}, 1, w->now);
}

/** @return the message of which the frame is a true copy; NULL: none */
static struct cn_knet_world_message *original_of(struct cn_knet_world *w, const struct cn_frame *f)
{
	static uint8_t got[CN_FRAME_MAX];
	static uint8_t sent[CN_FRAME_MAX];
	uint32_t idx;

	if (f->total < PATTERN_AT || f->total > CN_FRAME_MAX) {
		return NULL;
	}
	cn_frame_copy(f, 0, got, f->total);
	memcpy(&idx, got + INDEX_AT, sizeof idx);
	if (idx >= w->n_messages || w->message[idx].len != f->total) {
		return NULL;
	}
	write_message(sent, idx, f->total, false);
	return memcmp(got + INDEX_AT, sent + INDEX_AT, f->total - INDEX_AT) == 0 ? &w->message[idx]
										 : NULL;
}

static void deliver(struct cn_knet_world *w, uint32_t to, const struct cn_frame *f)
{
	struct cn_knet_world_message *m = original_of(w, f);

	if (m == NULL || (m->receivers >> to & 1) == 0) {
		cn_check_fail(&w->check, "K1", CN_TRACE_NONE,
			"node %u delivers %u bytes that were not sent to it", to + 1, f->total);
		return;
	}
	if (m < &w->message[w->n_old_messages]) {
		cn_check_fail(&w->check, "K7", CN_TRACE_NONE,
			"node %u delivers a replay of message %td of node %u", to + 1,
			m - w->message, m->from + 1U);
	}
	cn_ns *last = &w->delivered_at[m->from][to];
	cn_ns settled = CN_MAX(w->started_at[m->from], w->started_at[to]) + ANNOUNCING;

	if ((m->delivered >> to & 1) == 0) {
		w->longest_pause_ns = CN_MAX(w->longest_pause_ns, *last != 0 ? w->now - *last : 0);
		*last = w->now;
	} else if (m->sent_at > settled) {
		cn_check_fail(&w->check, "K2", CN_TRACE_NONE,
			"node %u delivers message %td of node %u twice", to + 1, m - w->message,
			m->from + 1U);
	}
	m->delivered |= (uint8_t)(1U << to);
}

static void receive(struct cn_knet_world *w, struct cn_knet_world_packet *p)
{
	struct cn_knet_world_node *node = &w->node[p->to];
	struct cn_addr from = address_of(p->from, p->link);
	struct cn_knet_in in = {.data = p->data, .len = p->len, .link = p->link, .from = &from};
	struct cn_frame *f;

	if (cn_knet_rx(node->endpoint, &in, 1, &f, w->now) != 0) {
		deliver(w, p->to, f);
		cn_pool_put(node->pool, f);
	}
	free(p);
}

void cn_knet_world_run(struct cn_knet_world *w, cn_ns span)
{
	cn_ns end = w->now + span;

	while (w->now < end) {
		cn_ns next = w->n_in_flight != 0 ? cn_ns_min(w->in_flight[0]->at, end) : end;

		for (uint32_t i = 0; i < w->n_nodes; i++) {
			next = cn_ns_min(next, cn_knet_deadline(w->node[i].endpoint));
		}
		w->now = CN_MAX(w->now + 1, next);
		while (w->n_in_flight != 0 && w->in_flight[0]->at <= w->now) {
			receive(w, pop(w));
		}
		for (uint32_t i = 0; i < w->n_nodes; i++) {
			if (cn_knet_deadline(w->node[i].endpoint) <= w->now) {
				cn_knet_on_time(w->node[i].endpoint, w->now);
				cn_knet_check(w->node[i].endpoint);
			}
		}
	}
}

/* Nodes. */

static struct cn_crypto_key *make_key(const struct cn_knet_world *w)
{
	const uint8_t bytes[CN_CRYPTO_KEY_MIN] = {1, 2, 3, w->n_key_changes};
	struct cn_crypto_key *key = NULL;

	if (w->hash != CN_HASH_NONE) {
		int rc = cn_crypto_key_alloc(w->cipher, w->hash, bytes, sizeof bytes, &key);
		cn_assert(rc == 0);
	}
	return key;
}

static void start_node(struct cn_knet_world *w, uint32_t idx)
{
	const struct cn_pool_conf pool = {
		.n = 64, .n_reserve = 1, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_knet_world_node *node = &w->node[idx];
	struct cn_knet_driver driver = {.send = send_datagrams,
		.env = node,
		.stats = &node->stats,
		.sends_frames = idx % 2 == 0};
	struct cn_peer peers[CN_KNET_WORLD_NODES] = {0};
	struct cn_links_conf links = w->links;
	void *mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pool));

	cn_assert(mem != NULL);
	*node = (struct cn_knet_world_node){.world = w,
		.pool = cn_pool_init(mem, &pool),
		.keyring = {.send = make_key(w), .shared = &w->gcm[idx]}};
	for (uint32_t link = 0; link < w->n_links; link++) {
		links.link[link].local = address_of(idx, link);
		for (uint32_t i = 0; i < w->n_nodes; i++) {
			peers[i].node = i + 1;
			peers[i].link[link] = address_of(i, link);
		}
	}
	const struct cn_transport_conf conf = {.size = sizeof conf,
		.me = idx + 1,
		.only_listed = true,
		.peers = peers,
		.n_peers = w->n_nodes,
		.pool = node->pool,
		.links = &links,
		.keyring = &node->keyring};
	int rc = cn_knet_open(&conf, &driver, &node->endpoint);

	cn_assert(rc == 0);
	for (uint32_t link = 0; link < w->n_links; link++) {
		cn_knet_interface(node->endpoint, link, CN_KNET_WORLD_MTU);
	}
	w->started_at[idx] = w->now;
}

static void stop_node(struct cn_knet_world_node *node)
{
	cn_knet_close(node->endpoint);
	uint32_t leaked = cn_pool_fini(node->pool);
	cn_assert(leaked == 0);
	free(node->pool);
	cn_crypto_key_free(node->keyring.send);
	cn_crypto_key_free(node->keyring.other);
}

void cn_knet_world_restart(struct cn_knet_world *w, uint32_t idx)
{
	stop_node(&w->node[idx]);
	start_node(w, idx);
}

struct cn_knet_world_snapshot *cn_knet_world_snapshot(struct cn_knet_world *w, uint32_t idx)
{
	struct cn_knet_world_snapshot *s = malloc(sizeof *s);

	cn_assert(s != NULL);
	s->idx = idx;
	s->keyring = w->node[idx].keyring;
	memcpy(&s->endpoint, w->node[idx].endpoint, sizeof s->endpoint);
	return s;
}

void cn_knet_world_restore(struct cn_knet_world *w, struct cn_knet_world_snapshot *s)
{
	w->node[s->idx].keyring = s->keyring;
	memcpy(w->node[s->idx].endpoint, &s->endpoint, sizeof s->endpoint);
	w->started_at[s->idx] = w->now;
	free(s);
}

void cn_knet_world_change_key(struct cn_knet_world *w, uint32_t idx)
{
	w->n_key_changes++;
	for (struct cn_knet_world_node *node = w->node; node < w->node + w->n_nodes; node++) {
		cn_crypto_key_free(cn_keyring_install(&node->keyring, make_key(w)));
	}
	cn_keyring_switch(&w->node[idx].keyring);
	cn_crypto_key_free(w->key);
	w->key = make_key(w);
}

void cn_knet_world_start(struct cn_knet_world *w)
{
	w->now = CN_SEC(1);
	w->key = make_key(w);
	for (uint32_t i = 0; i < w->n_nodes; i++) {
		start_node(w, i);
	}
}

void cn_knet_world_stop(struct cn_knet_world *w)
{
	for (uint32_t i = 0; i < w->n_nodes; i++) {
		stop_node(&w->node[i]);
	}
	while (w->n_in_flight != 0) {
		free(pop(w));
	}
	while (w->n_recorded != 0) {
		free(w->recorded[--w->n_recorded]);
	}
	cn_crypto_key_free(w->key);
}
