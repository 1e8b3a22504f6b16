/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The knet form on a fake card, encrypted. Node 2, at the other end of the wire, is a plain knet
 * endpoint.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/crypto/gcm_shared.h"
#include "dataplane/transport/crypto/keyring.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/knet/wire.h"
#include "dataplane/transport/vital.h"
#include "rings/base/clock.h"
#include "tests/unit/dpdk/card_fixture.h"
#include "tests/unit/dpdk/segment.h"

#include <stdlib.h>
#include <string.h>

static struct fixture *x;
static struct cn_links_conf links;
static struct cn_keyring keys[2];
static uint8_t message[CN_FRAME_MAX];

/** Node 2. */
static struct {
	struct cn_knet *endpoint;
	struct cn_pool *pool;
	struct cn_transport_stats stats;
	struct cn_netwire_self sends_as;
	bool forges;      /**< it flips a bit of each datagram */
	uint32_t longest; /**< IP packet that it has received [bytes] */
} peer;

/** Messages that each node has received. */
static uint32_t n_got[2];
static uint32_t last_len[2];

static void check_message(uint32_t idx, struct cn_pool *pool, struct cn_frame *f)
{
	static uint8_t got[CN_FRAME_MAX];

	cn_frame_copy(f, 0, got, f->total);
	assert_memory_equal(got, message, f->total);
	n_got[idx]++;
	last_len[idx] = f->total;
	cn_pool_put(pool, f);
}

static void peer_sends(void *env, struct cn_knet_out *out, uint32_t n)
{
	uint8_t frame[FAKE_FRAME];
	struct cn_netwire_mac mac;
	struct cn_netflow flow;

	(void)env;
	memcpy(mac.b, &x->device->mac, sizeof mac.b);
	cn_netflow_init(&flow, &peer.sends_as, x->peer.local.port, &x->self.local, &mac, 1);
	for (struct cn_knet_out *o = out; o < out + n; o++) {
		for (; o->n != 0; o->n--, o->datagram++) {
			uint32_t len = (uint32_t)o->datagram->iov_len;
			struct cn_netsum sum = {0};

			memcpy(frame + flow.len, o->datagram->iov_base, len);
			frame[flow.len + len / 2] ^= peer.forges;
			cn_netsum_add(&sum, frame + flow.len, len);
			cn_netflow_write(&flow, frame, len, 1, CN_NETFLOW_DF, &sum);
			fake_receive(x->device, frame, flow.len + len);
		}
	}
}

static void peer_receives(struct fake_packet *sent)
{
	struct cn_netwire_packet pk;
	struct cn_frame *f;
	enum cn_netwire_kind kind =
		cn_netwire_classify(&x->peer, sent->bytes, sent->len, sent->len, &pk, 0);

	assert_int_not_equal(kind, CN_NETWIRE_FRAGMENT);
	if (kind != CN_NETWIRE_DATAGRAM) {
		return;
	}
	struct cn_knet_in in = {.data = sent->bytes + pk.l4 + CN_NETWIRE_UDP,
		.len = pk.end - pk.l4 - CN_NETWIRE_UDP,
		.from = &x->self.local};
	peer.longest = CN_MAX(peer.longest, pk.end - pk.l3);
	if (cn_knet_rx(peer.endpoint, &in, 1, &f, cn_clock_now()) != 0) {
		check_message(1, peer.pool, f);
	}
}

/** Lets both nodes work once. */
static void turn(time_t deadline)
{
	struct cn_frame *f[8];

	cn_knet_on_time(peer.endpoint, cn_clock_now());
	(void)cn_dpdk_ops->wait_arm(x->t);
	for (uint32_t i = 0, n = cn_dpdk_ops->rx(x->t, f, CN_ARRAY_LEN(f)); i < n; i++) {
		check_message(0, x->pool, f[i]);
	}
	fixture_wait(deadline);
}

static const struct cn_link_status *link_status(struct cn_knet *peers_view)
{
	if (peers_view != NULL) {
		(void)cn_knet_links_changed(peers_view); /* publishes the report */
		return &cn_knet_links_report(peers_view)->row[0];
	}
	(void)cn_dpdk_ops->links_changed(x->t);
	return &cn_dpdk_ops->links_report(x->t)->row[0];
}

/** Opens both nodes, and waits until each has searched its path. */
static void open_nodes(uint8_t family, uint32_t mtu)
{
	const struct cn_pool_conf pool = {.n = 64, .n_reserve = 1, .elem_size = CN_POOL_ELEM};
	const struct cn_knet_driver driver = {.send = peer_sends, .stats = &peer.stats};

	x->family = family;
	x->dpdk.port[0].mtu = mtu;
	links.link[0].local = segment_self(family, 0).local;
	fixture_open(x);

	struct cn_links_conf peer_links = links;
	struct cn_transport_conf conf = x->conf;

	peer_links.link[0].local = x->peer.local;
	peer.sends_as = x->peer;
	peer.pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pool)), &pool);
	conf.me = 2;
	conf.links = &peer_links;
	conf.keyring = &keys[1];
	conf.pool = peer.pool;
	assert_int_equal(cn_knet_open(&conf, &driver, &peer.endpoint), 0);
	cn_knet_interface(peer.endpoint, 0, mtu);
	x->on_send = peer_receives;
	for (time_t end = fixture_deadline();
		link_status(NULL)->ip_mtu == 0 || link_status(peer.endpoint)->ip_mtu == 0;) {
		turn(end);
	}
}

static int set_up(void **state)
{
	static const uint8_t key[CN_CRYPTO_KEY_MIN] = {7};

	*state = (void *)(uintptr_t)card_find("ixgbe");
	assert_int_equal(fixture_setup(state), 0);
	x = *state;
	links.link[0] =
		(struct cn_link_conf){.ping_interval_ns = CN_MS(20), .ping_timeout_ns = CN_SEC(60)};
	x->conf.links = &links;
	x->conf.keyring = &keys[0];
	memset(&peer, 0, sizeof peer);
	memset(keys, 0, sizeof keys);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(cn_crypto_key_alloc(CN_CIPHER_AES256, CN_HASH_SHA256, key,
					 sizeof key, &keys[i].send),
			0);
	}
	/* An ordered frame, whose target is 0. */
	for (uint32_t i = 16; i < sizeof message; i++) {
		message[i] = (uint8_t)(i * 7 + i / 251);
	}
	message[CN_PACKET_TYPE_AT] = CN_WIRE_MCAST;
	return 0;
}

static int tear_down(void **state)
{
	x->on_send = NULL;
	cn_knet_close(peer.endpoint);
	assert_int_equal(cn_pool_fini(peer.pool), 0);
	free(peer.pool);
	int rc = fixture_teardown(state);
	cn_crypto_key_free(keys[0].send);
	cn_crypto_key_free(keys[1].send);
	return rc;
}

static void send_from(uint32_t node, uint32_t len, bool loop)
{
	struct cn_frame f = {.data = message, .len = len, .total = len, .home = CN_PLANE_CONTROL};
	struct cn_tx tx = {.frame = &f, .to = CN_TO_ALL, .loop = loop};

	assert_int_equal(node == 1 ? cn_dpdk_ops->tx(x->t, &tx, 1)
				   : cn_knet_tx(peer.endpoint, &tx, 1, cn_clock_now()),
		1);
}

static void exchange(uint32_t len)
{
	n_got[0] = n_got[1] = 0;
	send_from(1, len, true);
	send_from(2, len, false);
	for (time_t end = fixture_deadline(); n_got[0] < 2 || n_got[1] < 1;) {
		turn(end);
	}
	assert_int_equal(n_got[0] + n_got[1], 3);
	assert_int_equal(last_len[0], len);
	assert_int_equal(last_len[1], len);
}

static void exchange_all(uint8_t family, uint32_t mtu)
{
	open_nodes(family, mtu);
	cn_dpdk_ops->caps(x->t, &x->caps);
	assert_true(x->caps.fragments && x->caps.rx_capacity != 0);
	assert_true(link_status(NULL)->up && link_status(peer.endpoint)->up);
	exchange(64);
	exchange(x->caps.mcast_max);
	exchange(CN_FRAME_MAX);
	assert_in_range(peer.longest, mtu - 32, mtu);
}

static void exchange__ipv4__short_and_fragmented(void **state)
{
	(void)state;
	exchange_all(CN_FAMILY_IPV4, 1500);
}

static void exchange__ipv6__short_and_fragmented(void **state)
{
	(void)state;
	exchange_all(CN_FAMILY_IPV6, 1500);
}

static void exchange__packets_longer_than_an_mbuf__are_joined(void **state)
{
	(void)state;
	exchange_all(CN_FAMILY_IPV4, 9000);
}

/** The daemon makes no frame longer than these caps say, however long it runs. */
static void caps__jumbo_frames__are_long_before_the_first_poll(void **state)
{
	(void)state;
	x->dpdk.port[0].mtu = 9000;
	x->conf.netmtu = 9000;
	links.link[0].local = segment_self(x->family, 0).local;
	fixture_open(x);
	assert_in_range(x->caps.mcast_max, 8800, 9000);
}

static void receive__in_the_clear_or_from_a_stranger__is_dropped(void **state)
{
	struct cn_transport_stats stats = {0};

	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	n_got[0] = 0;
	fixture_inject(x, FIXTURE_DATA, 100);
	peer.sends_as.local.bytes[3] = 99;
	send_from(2, 100, false);
	for (time_t end = fixture_deadline(); stats.rx_drop_source == 0; turn(end)) {
		cn_dpdk_ops->stats(x->t, &stats);
	}
	assert_int_equal(n_got[0], 0);
	assert_int_equal(cn_dpdk_ops->links_set(x->t, &links), 0); /* renews the report */
	assert_int_equal(link_status(NULL)->rx_bad_key, 1);
}

/** Sends frames that fill their packets, and returns how many of them node 1 has copied. */
static uint64_t copies_of_burst(uint32_t n)
{
	struct cn_frame f = {.data = message, .len = x->caps.mcast_max, .total = x->caps.mcast_max};
	uint64_t before = x->t->port[0].stats.tx_copied;
	struct cn_tx tx[100] = {0};

	for (uint32_t i = 0; i < n; i++) {
		tx[i] = (struct cn_tx){.frame = &f, .to = CN_TO_ALL};
	}
	n_got[1] = 0;
	assert_int_equal(cn_dpdk_ops->tx(x->t, tx, n), n);
	before = x->t->port[0].stats.tx_copied - before;
	for (time_t end = fixture_deadline(); n_got[1] < n;) {
		turn(end);
	}
	return before;
}

static void send__long_frames__are_sealed_in_the_mbuf_unless_the_pool_is_empty(void **state)
{
	struct cn_frame *taken = NULL, *f;

	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	cn_dpdk_ops->caps(x->t, &x->caps);
	assert_in_range(copies_of_burst(100), 0, 1); /* a ping may be due */
	while ((f = cn_pool_alloc(x->pool, 1, CN_POOL_NORMAL)) != NULL) {
		f->next = taken;
		taken = f;
	}
	assert_in_range(copies_of_burst(100), 100, 101);
	cn_pool_put(x->pool, taken);
}

static void send__aes_gcm__reads_the_pools_frame_in_place_and_leaves_it_whole(void **state)
{
	static struct cn_gcm_shared shared[2];
	struct cn_frame *f;

	(void)state;
	for (uint32_t i = 0; i < 2; i++) {
		shared[i] = (struct cn_gcm_shared){.wanted = true};
		keys[i].shared = &shared[i];
	}
	open_nodes(CN_FAMILY_IPV4, 1500);
	f = cn_pool_alloc(x->pool, 1000, CN_POOL_NORMAL);
	cn_frame_fill(f, 0, message, 1000);
	f->data[1000 + CN_KNET_TRAILER - 1] = 0;
	/* Until the nodes have agreed, CBC copies the frame. Then a trailer's counter follows it.
	 */
	for (time_t end = fixture_deadline(); f->data[1000 + CN_KNET_TRAILER - 1] == 0;) {
		const struct cn_tx twice[] = {
			{.frame = f, .to = CN_TO_ALL}, {.frame = f, .to = CN_TO_ALL}};

		n_got[1] = 0;
		assert_int_equal(cn_dpdk_ops->tx(x->t, twice, 2), 2);
		do {
			turn(end);
		} while (n_got[1] < 2);
	}
	check_message(0, x->pool, f);
}

static void receive__burst_with_forgeries__the_others_are_opened_in_their_mbufs(void **state)
{
	struct cn_frame *f[40];
	uint32_t n = 0;

	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(f); i++) {
		peer.forges = i % 8 == 3;
		send_from(2, 1000 + i, false);
	}
	for (time_t end = fixture_deadline(); n < CN_ARRAY_LEN(f) - 5; fixture_wait(end)) {
		n += cn_dpdk_ops->rx(x->t, f + n, (uint32_t)CN_ARRAY_LEN(f) - n);
	}
	for (uint32_t i = 0, sent = 0; i < n; i++, sent++) {
		sent += sent % 8 == 3;
		assert_int_equal(f[i]->total, 1000 + sent);
		assert_true(f[i]->data > f[i]->buf); /* a copy would begin there */
		check_message(0, x->pool, f[i]);
	}
	assert_int_equal(cn_dpdk_ops->links_set(x->t, &links), 0); /* renews the report */
	assert_int_equal(link_status(NULL)->rx_bad_key, 5);
}

static void direct_room__frames_in_fragments__counts_their_packets(void **state)
{
	struct cn_frame f = {.data = message, .len = 1000, .total = 1000};
	const struct cn_burst b = {.n = 1, .frame = {&f}, .n_to = 1, .to = {2}};
	uint32_t whole;

	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	whole = cn_dpdk_ops->direct_room(x->t, &b, 2).n;
	f.len = f.total = 8900;
	assert_int_equal(cn_dpdk_ops->direct_room(x->t, &b, 2).n, whole / 7);
}

static void device__is_reset__messages_pass_again(void **state)
{
	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	fake_break(x->device);
	for (time_t end = fixture_deadline();
		x->t->port[0].stats.resets == 0 || !x->t->port[0].up;) {
		turn(end);
	}
	exchange(3000);
}

static void links_set__other_links_than_the_ports__is_refused(void **state)
{
	struct cn_links_conf other;

	(void)state;
	open_nodes(CN_FAMILY_IPV4, 1500);
	other = links;
	other.link[1] = links.link[0];
	assert_int_equal(cn_dpdk_ops->links_set(x->t, &other), -EINVAL);
	other = links;
	other.link[0].local.port++;
	assert_int_equal(cn_dpdk_ops->links_set(x->t, &other), -EINVAL);
	assert_true(cn_dpdk_ops->wait_max(x->t) <= links.link[0].ping_interval_ns);
	exchange(100);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(exchange__ipv4__short_and_fragmented),
		CASE(exchange__ipv6__short_and_fragmented),
		CASE(exchange__packets_longer_than_an_mbuf__are_joined),
		CASE(caps__jumbo_frames__are_long_before_the_first_poll),
		CASE(receive__in_the_clear_or_from_a_stranger__is_dropped),
		CASE(send__long_frames__are_sealed_in_the_mbuf_unless_the_pool_is_empty),
		CASE(send__aes_gcm__reads_the_pools_frame_in_place_and_leaves_it_whole),
		CASE(receive__burst_with_forgeries__the_others_are_opened_in_their_mbufs),
		CASE(direct_room__frames_in_fragments__counts_their_packets),
		CASE(device__is_reset__messages_pass_again),
		CASE(links_set__other_links_than_the_ports__is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
