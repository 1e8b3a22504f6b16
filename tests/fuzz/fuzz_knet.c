/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the knet endpoint of node 1, which has two links to node 2. The first byte chooses
 * the link mode, whether there is a key, whether node 2 sends trailers (from 128), and whether both
 * have AES-GCM (from 192), which node 2 then uses on link 1. Its packets follow, each behind four
 * bytes: FLAG_*, the milliseconds that pass before it, and its length, low byte first.
 *
 * A packet without a valid tag must cause nothing. Frames must be within the core's limits, and
 * what the endpoint sends must fit the interface and open with the key.
 */
#include "dataplane/transport/crypto/gcm.h"
#include "dataplane/transport/knet/decompress.h"
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/knet/wire.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define FLAG_LINK     0x01U
#define FLAG_UNSEALED 0x02U
#define FLAG_ECHO     0x04U /* it gets the fields of the last ping on its link, as a pong needs */
#define FLAG_SEND     0x08U /* node 1 sends the bytes as a frame instead */
#define FILLER_SHIFT  4U    /* the upper bits: FILLER_UNITs of zeros behind a data header */
#define FILLER_UNIT   4096U
#define LONGEST       4000U
#define COMMON_LEN    6U
#define MTU           1500U

static struct cn_crypto_key *the_key;
static struct cn_keyring keyring;
static struct cn_decompress *decompressor;
static struct cn_pool *pool;
static uint8_t last_ping[2][CN_KNET_PING_LEN];
static uint32_t n_sent;
static struct cn_gcm_shared setting; /* of both nodes */
static struct cn_gcm second;         /* node 2's sessions */
static struct cn_gcm_peer first;     /* what node 2 knows of node 1's */

static void take_ping(const struct cn_crypto_buf *buf, uint32_t link)
{
	struct cn_knet_packet ping;
	enum cn_verdict v = cn_knet_wire_decode(buf->data, buf->len, &ping);

	cn_assert(v == CN_OK);
	memcpy(last_ping[link], buf->data, CN_KNET_PING_LEN);
	bool awaited = cn_gcm_read_offer(&second, &first, ping.ping.offer, ping.ping.offer_len,
		ping.trailer.counter, second.now);
	cn_assert(!awaited || setting.wanted);
}

static void check_sent(void *env, struct cn_knet_out *out, uint32_t n)
{
	uint8_t copy[MTU];

	(void)env;
	for (struct cn_knet_out *o = out; o < out + n; o++) {
		for (; o->n != 0; o->n--, o->datagram++, n_sent++) {
			struct cn_crypto_buf buf = {copy, (uint32_t)o->datagram->iov_len};

			cn_assert(o->node == 2 && o->link < 2 &&
				  buf.len + cn_address_headers(o->to) <= MTU);
			memcpy(copy, o->datagram->iov_base, buf.len);
			bool opened = cn_gcm_open(&second, &first, 1, &buf) == CN_GCM_OPENED ||
				      cn_keyring_open(&keyring, &buf);
			cn_assert(opened);
			if (buf.data[1] == CN_KNET_PING) {
				take_ping(&buf, o->link);
			}
		}
	}
}

static struct cn_addr address_of(uint8_t node, uint8_t link)
{
	return (struct cn_addr){
		.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {10, 0, link, node}};
}

/** Opens an endpoint without peers. It is too large to make for each input. */
static struct cn_knet *open_endpoint(void)
{
	static const struct cn_pool_conf frames = {
		.n = 40, .n_reserve = 4, .elem_size = CN_POOL_ELEM};
	static const uint8_t bytes[CN_CRYPTO_KEY_MIN];
	static struct cn_transport_stats stats;
	void *mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&frames));
	int rc = cn_crypto_key_alloc(
		CN_CIPHER_AES128, CN_HASH_SHA256, bytes, sizeof bytes, &the_key);
	struct cn_knet *k = NULL;

	decompressor = cn_decompress_open();
	cn_assert(rc == 0 && mem != NULL && decompressor != NULL);
	pool = cn_pool_init(mem, &frames);

	const struct cn_transport_conf conf = {.size = sizeof conf,
		.me = 1,
		.pool = pool,
		.links = &(struct cn_links_conf){0},
		.keyring = &keyring};
	const struct cn_knet_driver driver = {
		.send = check_sent, .stats = &stats, .decompress = decompressor};

	rc = cn_knet_open(&conf, &driver, &k);
	cn_assert(rc == 0);
	return k;
}

/** Makes the endpoint forget node 2, and add it again with these settings. */
static void configure(struct cn_knet *k, uint8_t settings)
{
	struct cn_peer peers[2] = {{.node = 1}, {.node = 2}};
	struct cn_links_conf links = {.mode = (enum cn_link_mode)(settings / 2 % 3)};

	keyring.send = settings % 2 != 0 ? the_key : NULL;
	keyring.generation++;
	keyring.shared = &setting;
	setting.wanted = settings >= 192;
	second = (struct cn_gcm){.node = 2, .ring = &keyring};
	first = (struct cn_gcm_peer){0};
	for (uint8_t i = 0; i < 2; i++) {
		links.link[i] = (struct cn_link_conf){.local = address_of(1, i),
			.pong_count = 1,
			.ping_interval_ns = CN_MS(100),
			.ping_timeout_ns = CN_MS(200)};
		peers[0].link[i] = address_of(1, i);
		peers[1].link[i] = address_of(2, i);
	}
	cn_knet_links_set(k, &links);
	for (uint32_t n = 1; n <= 2; n++) {
		int rc = cn_knet_peers_set(k, peers, n);
		cn_assert(rc == 0);
		cn_knet_interface(k, n - 1, MTU);
	}
}

/** @return the packet, in memory that ends with its datagram, so that a read past it is found */
static struct cn_crypto_buf build(
	uint8_t flags, const uint8_t *data, uint32_t len, const struct cn_crypto_key *key)
{
	uint32_t head = CN_MIN(len, CN_KNET_DATA_LEN);
	uint32_t filler = (uint32_t)(flags >> FILLER_SHIFT) * FILLER_UNIT;
	uint8_t *mem = calloc(1, CN_MAX(cn_crypto_sealed_len(key, len + filler), 1U));

	cn_assert(mem != NULL);
	struct cn_crypto_buf buf = {mem + cn_crypto_head(key), len + filler};
	memcpy(buf.data, data, head);
	memcpy(buf.data + head + filler, data + head, len - head);
	if ((flags & FLAG_ECHO) != 0 && buf.len >= CN_KNET_PING_LEN) {
		memcpy(buf.data + COMMON_LEN, last_ping[flags & FLAG_LINK] + COMMON_LEN,
			CN_KNET_PING_LEN - COMMON_LEN);
	}
	return buf;
}

static void receive(struct cn_knet *k, uint8_t flags, const uint8_t *data, uint32_t len, cn_ns now)
{
	struct cn_crypto_key *key = (flags & FLAG_UNSEALED) == 0 ? keyring.send : NULL;
	bool gcm = second.mode == CN_GCM_SEALING && (flags & FLAG_LINK) != 0;
	struct cn_crypto_buf buf = build(flags, data, len, gcm ? the_key : key);
	const struct cn_addr from = address_of(2, flags & FLAG_LINK);
	struct cn_frame *f = NULL;
	cn_ns deadline = cn_knet_deadline(k);
	char line[512];

	if (gcm) {
		cn_gcm_seal(&second, buf.data, buf.len, buf.data - CN_GCM_HEAD);
		buf = (struct cn_crypto_buf){buf.data - CN_GCM_HEAD, buf.len + CN_GCM_OVERHEAD};
		buf.data[len % buf.len] ^= key == NULL;
	} else {
		cn_crypto_seal(key, &buf, 1);
	}
	n_sent = 0;
	uint32_t n = cn_knet_rx(k,
		&(struct cn_knet_in){buf.data, buf.len, flags & FLAG_LINK, &from, NULL}, 1, &f,
		now);
	bool changed = cn_knet_links_changed(k);

	cn_assert(key == keyring.send ||
		  (n == 0 && n_sent == 0 && !changed && cn_knet_deadline(k) == deadline));
	if (n != 0) {
		cn_assert(f->total != 0 && f->total <= CN_KNET_MESSAGE_MAX);
		cn_pool_put(pool, f);
	}
	if (changed) {
		(void)cn_decompress_load(decompressor, line, sizeof line); /* as the daemon does */
	}
	free(buf.data);
}

/** With a key, node 2 is heard only after a pong: a Corosync's, or one with the epoch 0. */
static void prove(struct cn_knet *k, bool has_trailer, cn_ns now)
{
	uint8_t pong[CN_KNET_PING_LEN + CN_GCM_OFFER_LEN + CN_KNET_TRAILER];
	uint32_t len = cn_knet_wire_encode(
		&(struct cn_knet_packet){.type = CN_KNET_PONG, .node = 2}, pong);

	cn_knet_on_time(k, now);
	if (cn_gcm_update(&second, now)) {
		len += cn_gcm_write_offer(&second, &first, pong + len);
	}
	if (has_trailer) {
		len = cn_knet_wire_add_trailer(
			pong, len, &(struct cn_knet_trailer){.to = 1, .counter = setting.wanted});
	}
	receive(k, FLAG_ECHO, pong, len, now);
}

static void transmit(struct cn_knet *k, uint8_t flags, const uint8_t *data, uint32_t len, cn_ns now)
{
	struct cn_crypto_buf buf = build(flags, data, len, NULL);
	struct cn_frame f = {.data = buf.data, .len = buf.len, .total = buf.len};
	struct cn_tx tx = {.frame = &f, .to = (flags & FLAG_LINK) != 0 ? CN_TO_ALL : 2};
	uint32_t n = cn_knet_tx(k, &tx, 1, now);

	cn_assert(n == 1);
	free(buf.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct cn_knet *k;
	static cn_ns now;
	struct cn_transport_caps caps;

	if (size == 0) {
		return 0;
	}
	k = k != NULL ? k : open_endpoint();
	now += CN_SEC(10);
	configure(k, data[0]);
	if (keyring.send != NULL) {
		prove(k, data[0] >= 128, now);
	}
	for (size_t at = 1; size - at >= 4;) {
		const uint8_t *item = data + at;
		size_t len = CN_MIN((size_t)item[2] | (size_t)item[3] << 8, size - at - 4);

		now += CN_MS(item[1]);
		cn_knet_on_time(k, now);
		(void)cn_knet_links_changed(k); /* by the timers */
		((item[0] & FLAG_SEND) != 0 ? transmit : receive)(
			k, item[0], item + 4, (uint32_t)CN_MIN(len, LONGEST), now);
		cn_knet_caps(k, &caps);
		cn_assert(caps.mcast_max >= CN_FRAME_MCAST_MIN && caps.mcast_max < MTU);
		at += 4 + len;
	}
	return 0;
}
