/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which datagrams make an endpoint send with the next key during a key change, and what a restore
 * from a snapshot does to replay protection. Nodes 1 and 2 are real endpoints; only node 1 installs
 * the next key, and only node 2 is restored.
 */
#include "dataplane/transport/crypto/keyring.h"
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/knet/notice.h"
#include "dataplane/transport/knet/state.h"
#include "tests/unit/knet/frames.h"

#define MTU 1500u

struct datagram {
	uint32_t to;
	uint32_t len;
	uint8_t bytes[MTU];
};

static struct node {
	struct cn_knet *endpoint;
	struct cn_keyring keys;
	cn_ns clock;
} nodes[3]; /* by id */
static struct cn_pool *pool;
static struct cn_transport_stats stats;
static struct datagram wire[128];
static uint32_t n_wire;

static void put_on_wire(void *env, struct cn_knet_out *out, uint32_t n)
{
	(void)env;
	for (struct cn_knet_out *o = out; o < out + n; o++) {
		for (; o->n != 0; o->n--, o->datagram++) {
			assert_true(n_wire < CN_ARRAY_LEN(wire));
			wire[n_wire].to = o->node;
			wire[n_wire].len = (uint32_t)o->datagram->iov_len;
			memcpy(wire[n_wire++].bytes, o->datagram->iov_base, o->datagram->iov_len);
		}
	}
}

/** @return frames that result */
static uint32_t deliver(struct datagram d)
{
	struct cn_addr from = address_of(3 - d.to, 0);
	struct cn_knet_in in = {.data = d.bytes, .len = d.len, .from = &from};
	struct cn_frame *f;
	uint32_t n = cn_knet_rx(nodes[d.to].endpoint, &in, 1, &f, nodes[d.to].clock);

	cn_pool_put(pool, n != 0 ? f : NULL);
	return n;
}

/** @return the datagram in which node 2 sends a frame to node 1 */
static struct datagram sealed_frame(uint32_t len)
{
	struct cn_tx tx = {.frame = frame_of(pool, CN_WIRE_MCAST, len), .to = 1};

	n_wire = 0;
	assert_int_equal(cn_knet_tx(nodes[2].endpoint, &tx, 1, nodes[2].clock), 1);
	cn_pool_put(pool, tx.frame);
	return wire[n_wire - 1]; /* probes may precede it */
}

static struct cn_crypto_key *key_of(enum cn_crypto_cipher cipher, uint8_t fill)
{
	uint8_t bytes[CN_CRYPTO_KEY_MIN];
	struct cn_crypto_key *key;

	memset(bytes, fill, sizeof bytes);
	assert_int_equal(cn_crypto_key_alloc(cipher, CN_HASH_SHA256, bytes, sizeof bytes, &key), 0);
	return key;
}

static void change_key(uint32_t node, struct cn_crypto_key *key)
{
	assert_null(cn_keyring_install(&nodes[node].keys, key));
	cn_keyring_switch(&nodes[node].keys);
	cn_crypto_key_free(cn_keyring_retire(&nodes[node].keys));
}

/** Both nodes have the key 'a' without a cipher, and have proven their epochs. */
static int setup(void **state)
{
	const struct cn_peer peers[] = {
		{.node = 1, .addr = address_of(1, 0)}, {.node = 2, .addr = address_of(2, 0)}};
	const struct cn_knet_driver driver = {.send = put_on_wire, .stats = &stats};

	(void)state;
	pool = pool_open();
	n_wire = 0;
	for (uint32_t i = 1; i <= 2; i++) {
		struct cn_links_conf links = {.link = {link_at(address_of(i, 0))}};
		struct cn_transport_conf conf = {.me = i,
			.peers = peers,
			.n_peers = 2,
			.links = &links,
			.pool = pool,
			.keyring = &nodes[i].keys};

		links.link[0].ping_interval_ns = CN_MS(750);
		links.link[0].ping_timeout_ns = CN_MS(1500);
		nodes[i].keys = (struct cn_keyring){.send = key_of(CN_CIPHER_NONE, 'a')};
		assert_int_equal(cn_knet_open(&conf, &driver, &nodes[i].endpoint), 0);
		cn_knet_interface(nodes[i].endpoint, 0, MTU);
		nodes[i].clock = CN_SEC(i);
		cn_knet_on_time(nodes[i].endpoint, nodes[i].clock);
	}
	for (uint32_t i = 0; i < n_wire; i++) {
		assert_int_equal(deliver(wire[i]), 0);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (uint32_t i = 1; i <= 2; i++) {
		cn_knet_close(nodes[i].endpoint);
		cn_crypto_key_free(nodes[i].keys.send);
		cn_crypto_key_free(nodes[i].keys.other);
	}
	pool_close(pool);
	return 0;
}

static void knet_rx__recording_under_a_key_that_returns__no_switch_until_news(void **state)
{
	struct datagram recorded = sealed_frame(100);

	(void)state;
	assert_int_equal(deliver(recorded), 1);
	change_key(1, key_of(CN_CIPHER_NONE, 'b'));
	assert_null(cn_keyring_install(&nodes[1].keys, key_of(CN_CIPHER_NONE, 'a')));
	assert_int_equal(deliver(recorded), 0);
	assert_int_equal(nodes[1].keys.phase, CN_KEYRING_INSTALLED);
	assert_int_equal(deliver(sealed_frame(100)), 1);
	assert_int_equal(nodes[1].keys.phase, CN_KEYRING_SWITCHED);
}

static void knet_rx__recorded_probe_under_a_key_that_returns__no_switch(void **state)
{
	const struct cn_knet_notice_sender from = {.node = 2,
		.key = nodes[2].keys.send,
		.epoch = cn_keyring_epoch(&nodes[2].keys),
		.is_probe = true};
	const uint8_t message[20] = {0};
	struct datagram probe = {.to = 1};

	(void)state;
	probe.len = cn_knet_notice_seal(&from, message, sizeof message, probe.bytes);
	change_key(1, key_of(CN_CIPHER_NONE, 'b'));
	assert_null(cn_keyring_install(&nodes[1].keys, key_of(CN_CIPHER_NONE, 'a')));
	assert_int_equal(deliver(probe), 1);
	assert_int_equal(nodes[1].keys.phase, CN_KEYRING_INSTALLED);
}

/* A clear packet of whole blocks passes the next key's tag, and one in 255 its padding too. */
static void knet_rx__next_key_only_adds_a_cipher__no_switch_until_it_is_used(void **state)
{
	(void)state;
	assert_null(cn_keyring_install(&nodes[1].keys, key_of(CN_CIPHER_AES256, 'a')));
	for (uint32_t i = 0; i < 5000; i++) {
		struct datagram d = sealed_frame(98);

		assert_int_equal(d.len % 16, 0);
		(void)deliver(d);
	}
	assert_int_equal(nodes[1].keys.phase, CN_KEYRING_INSTALLED);
	change_key(2, key_of(CN_CIPHER_AES256, 'a'));
	assert_int_equal(deliver(sealed_frame(98)), 1);
	assert_int_equal(nodes[1].keys.phase, CN_KEYRING_SWITCHED);
}

static void take_only_direct(void *env, struct cn_knet_out *out, uint32_t n)
{
	put_on_wire(env, out, out->direct ? n : 0);
}

static void knet_tx_direct__buffer_of_the_ring_is_full__passes_under_the_key(void **state)
{
	struct cn_knet *k = nodes[2].endpoint;
	struct cn_frame *f = frame_of(pool, CN_WIRE_MCAST, 100);
	const struct cn_burst burst = {.n = 1, .frame = {f}, .n_to = 1, .to = {1}};

	(void)state;
	n_wire = 0;
	k->driver.send = take_only_direct;
	assert_int_equal(cn_knet_tx(k, &(struct cn_tx){.frame = f, .to = 1}, 1, nodes[2].clock), 1);
	assert_int_equal(cn_knet_tx_direct(k, &burst, nodes[2].clock), 1);
	assert_int_equal(n_wire, 1);
	assert_int_equal(deliver(wire[0]), 1);
	assert_int_equal(deliver(wire[0]), 0);

	k->driver.send = put_on_wire;
	assert_true(cn_knet_send_flush(k, nodes[2].clock));
	assert_int_equal(deliver(wire[1]), 1);
	cn_pool_put(pool, f);
}

/** Lets both clocks run, and passes on all that the nodes send. */
static void run_for(cn_ns time)
{
	for (cn_ns passed = 0; passed < time; passed += CN_MS(10)) {
		n_wire = 0;
		for (uint32_t i = 1; i <= 2; i++) {
			nodes[i].clock += CN_MS(10);
			cn_knet_on_time(nodes[i].endpoint, nodes[i].clock);
		}
		for (uint32_t i = 0; i < n_wire; i++) {
			(void)deliver(wire[i]);
		}
	}
}

/** Node 2 sends frames after a snapshot, and is restored from it a minute later. */
static void check_restore(bool with_clock)
{
	static struct cn_knet memory;
	struct datagram recorded;
	struct node snapshot;

	run_for(CN_SEC(3));
	snapshot = nodes[2];
	memcpy(&memory, nodes[2].endpoint, sizeof memory);
	for (uint32_t i = 0; i < 1000; i++) {
		recorded = sealed_frame(100);
		assert_int_equal(deliver(recorded), 1);
	}
	memcpy(nodes[2].endpoint, &memory, sizeof memory);
	nodes[2] = snapshot;
	nodes[2].clock += with_clock ? 0 : CN_SEC(60);
	for (uint32_t i = 0; i < 60; i++) {
		n_wire = 0;
		nodes[1].clock += CN_SEC(1);
		cn_knet_on_time(nodes[1].endpoint, nodes[1].clock);
	}
	run_for(CN_SEC(3));

	assert_int_equal(deliver(recorded), 0);
	for (uint32_t i = 0; i < 60; i++) {
		assert_int_equal(deliver(sealed_frame(100)), 1);
	}
	assert_int_not_equal(nodes[2].keys.epoch, snapshot.keys.epoch);
	assert_int_equal(nodes[1].endpoint->stats.epochs_renewed, 0);
}

static void knet_rx__sender_restored_with_its_clock__recording_refused(void **state)
{
	(void)state;
	check_restore(true);
}

static void knet_rx__sender_restored_but_not_its_clock__recording_refused(void **state)
{
	(void)state;
	check_restore(false);
}

static void knet_rx__clocks_drift_and_old_pings_return__epochs_stay(void **state)
{
	const uint64_t epochs[] = {nodes[1].keys.epoch, nodes[2].keys.epoch};
	struct datagram old_ping = wire[0];

	(void)state;
	for (uint32_t i = 0; i < 1200; i++) {
		run_for(CN_SEC(1));
		nodes[1].clock += CN_US(500);
		assert_int_equal(deliver(old_ping), 0);
	}
	assert_int_equal(nodes[1].keys.epoch, epochs[0]);
	assert_int_equal(nodes[2].keys.epoch, epochs[1]);
}

/* AES-GCM. */

static void turn_gcm_on(void)
{
	static struct cn_gcm_shared on = {.wanted = true};

	for (uint32_t i = 1; i <= 2; i++) {
		change_key(i, key_of(CN_CIPHER_AES256, 'a'));
		nodes[i].keys.shared = &on;
	}
	run_for(CN_MS(100));
	assert_int_equal(deliver(sealed_frame(100)), 1);
	assert_int_equal(nodes[1].endpoint->stats.rx_gcm, 1);
}

/** @return what a holder of this session's key can make of a packet of node 2 */
static struct datagram forged(struct cn_gcm *broken, struct cn_knet_packet packet)
{
	struct datagram d = {.to = 1};
	uint8_t *bytes = d.bytes + CN_GCM_HEAD;
	uint32_t len = cn_knet_wire_encode(&packet, bytes) + 100;

	len = cn_knet_wire_add_trailer(bytes, len,
		&(struct cn_knet_trailer){.epoch = nodes[2].keys.epoch,
			.counter = ++nodes[2].endpoint->counter,
			.to = 1});
	cn_gcm_seal(broken, bytes, len, d.bytes);
	d.len = len + CN_GCM_OVERHEAD;
	return d;
}

static const struct cn_knet_packet any_data = {
	.type = CN_KNET_DATA, .node = 2, .data.n_fragments = 1};

static void knet_rx__ping_under_a_session__refused(void **state)
{
	(void)state;
	turn_gcm_on();
	assert_int_equal(deliver(forged(&nodes[2].endpoint->sessions, any_data)), 1);
	n_wire = 0;
	assert_int_equal(deliver(forged(&nodes[2].endpoint->sessions,
				 (struct cn_knet_packet){.type = CN_KNET_PING, .node = 2})),
		0);
	assert_int_equal(n_wire, 0);
	assert_int_equal(nodes[1].endpoint->stats.rx_drop_malformed, 1);
}

static void knet_rx__sender_restored_with_its_clock__its_sessions_end(void **state)
{
	struct cn_gcm before;

	(void)state;
	turn_gcm_on();
	before = nodes[2].endpoint->sessions;
	check_restore(true);
	assert_int_equal(deliver(forged(&before, any_data)), 0);
	assert_int_equal(nodes[1].endpoint->stats.rx_drop_session, 2); /* with the recording */
	assert_int_equal(deliver(forged(&nodes[2].endpoint->sessions, any_data)), 1);
}

static void knet_tx__restored_unnoticed__counter_repeats_but_not_the_nonce(void **state)
{
	struct cn_gcm snapshot;
	struct datagram first, second;

	(void)state;
	turn_gcm_on();
	snapshot = nodes[2].endpoint->sessions;
	first = sealed_frame(100);
	nodes[2].endpoint->sessions = snapshot;
	nodes[2].clock++;
	second = sealed_frame(100);
	assert_memory_equal(first.bytes, second.bytes, 12);
	assert_memory_not_equal(first.bytes, second.bytes, CN_GCM_HEAD);
}

static void knet_rx__old_pings_without_an_offer__gcm_stays(void **state)
{
	struct datagram old[CN_ARRAY_LEN(wire)];
	uint32_t n_old = n_wire;

	(void)state;
	memcpy(old, wire, sizeof old);
	turn_gcm_on();
	for (uint32_t i = 1; i <= 2; i++) {
		assert_null(cn_keyring_install(&nodes[i].keys, key_of(CN_CIPHER_NONE, 'a')));
	}
	for (uint32_t i = 0; i < n_old; i++) {
		assert_int_equal(deliver(old[i]), 0);
	}
	assert_int_not_equal(nodes[2].endpoint->stats.rx_drop_replay, 0);
	assert_int_equal(deliver(sealed_frame(100)), 1);
	assert_int_equal(nodes[1].endpoint->stats.rx_gcm, 2);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(knet_rx__recording_under_a_key_that_returns__no_switch_until_news),
		TEST(knet_rx__recorded_probe_under_a_key_that_returns__no_switch),
		TEST(knet_rx__next_key_only_adds_a_cipher__no_switch_until_it_is_used),
		TEST(knet_rx__sender_restored_with_its_clock__recording_refused),
		TEST(knet_rx__sender_restored_but_not_its_clock__recording_refused),
		TEST(knet_rx__clocks_drift_and_old_pings_return__epochs_stay),
		TEST(knet_tx_direct__buffer_of_the_ring_is_full__passes_under_the_key),
		TEST(knet_rx__ping_under_a_session__refused),
		TEST(knet_rx__sender_restored_with_its_clock__its_sessions_end),
		TEST(knet_tx__restored_unnoticed__counter_repeats_but_not_the_nonce),
		TEST(knet_rx__old_pings_without_an_offer__gcm_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
