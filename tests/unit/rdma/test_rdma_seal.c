/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport with a key, on the fake fabric: what travels is sealed, and what has no valid
 * tag, or came before, has no effect.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/wire.h"
#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_hello.h"
#include "tests/unit/rdma/bed.h"

#include <arpa/inet.h>
#include <string.h>

#define VALUE 0x5aU

/** What node 2 has received. */
static struct {
	uint32_t n;
	struct recorded {
		bool datagram;
		uint32_t len;
		uint8_t data[CN_POOL_ELEM];
	} message[64];
} tape;

static void record(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	if (host == 1) {
		assert_true(tape.n < CN_ARRAY_LEN(tape.message) && len <= CN_POOL_ELEM);
		struct recorded *m = &tape.message[tape.n++];
		m->datagram = datagram;
		m->len = len;
		memcpy(m->data, data, len);
	}
}

/** Records a message, and spoils the one that node 2 gets. */
static void intercept(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	record(host, datagram, data, len);
	data[len - 1] ^= 1;
}

/** Gives node 2 the tape again, as from node 1. */
static void play(void)
{
	fabric.tap = NULL;
	for (uint32_t i = 0; i < tape.n; i++) {
		const struct recorded *m = &tape.message[i];
		if (m->datagram) {
			fabric_inject(0, 1, m->data, m->len, true, 1);
		} else {
			fabric_inject_rc(1, m->data, m->len);
		}
		bed_turn(1);
	}
}

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	bed_share_key(1);
	tape.n = 0;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

/** Node 1 sends a frame, and node 2 gets exactly that. */
static void pass(uint32_t to, uint32_t len)
{
	assert_int_equal(bed_send(1, to, len, VALUE), 1);
	bed_turn(2);
	bed_expect(2, len, VALUE);
}

static void pass_each_kind(void)
{
	pass(CN_TO_ALL, 300);
	pass(2, 100);
	pass(2, 5000);
}

static void send__any_length__arrives_whole(void **state)
{
	struct cn_transport_caps caps;

	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	bed_ops->caps(bed[0].t, &caps);
	uint32_t fits = caps.mcast_max + CN_FRAME_ENCAPSULATION;
	const uint32_t lens[] = {1, 4, fits, fits + 1, CN_POOL_ELEM, CN_FRAME_MAX};

	for (uint32_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
		pass(2, lens[i]);
		pass(CN_TO_ALL, lens[i]);
		bed_expect(3, lens[i], VALUE);
	}
	assert_int_equal(bed[0].t->rdma.tx_group, 3);
	for (uint32_t node = 1; node <= 3; node++) {
		bed_nothing_leaked(node);
	}
}

/** Switches queue multicast apart from unicast. */
static void direct__overtakes_a_burst_of_multicasts__each_is_taken_once(void **state)
{
	struct cn_burst b = {.n = 1, .to = {2}, .n_to = 1};
	struct recorded late;

	(void)state;
	fabric.plain_cards = true;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	fabric.tap = intercept;
	assert_int_equal(bed_send(1, CN_TO_ALL, 300, CN_WIRE_MCAST), 1);
	late = tape.message[0];
	fabric.tap = NULL;
	fabric.deaf[1] = true;
	for (uint32_t i = 0; i < 100; i++) {
		assert_int_equal(bed_send(1, CN_TO_ALL, 300, CN_WIRE_MCAST), 1);
	}
	fabric.tap = record;
	b.frame[0] = bed_direct(1, 100, VALUE);
	assert_int_equal(bed_ops->tx_direct(bed[0].t, &b), 1);
	cn_pool_put(bed[0].pool, b.frame[0]);
	bed_turn(1);
	assert_int_equal(bed[1].n_got, 1);
	bed_clear(2);

	fabric_inject(0, 1, late.data, late.len, true, 1);
	bed_turn(1);
	bed_expect(2, 300, CN_WIRE_MCAST);
	assert_int_equal(bed[1].t->rdma.rx_drop_replay, 0);
	play();
	assert_int_equal(bed[1].n_got, 0);
}

static void send__with_a_cipher__shows_nothing_on_the_wire(void **state)
{
	static const uint8_t run[8] = {VALUE, VALUE, VALUE, VALUE, VALUE, VALUE, VALUE, VALUE};

	(void)state;
	fabric.tap = record;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	pass_each_kind();
	assert_true(tape.n >= 5);
	for (uint32_t i = 0; i < tape.n; i++) {
		assert_true(tape.message[i].len > CN_RDMA_SEAL_HEADER);
		assert_null(memmem(tape.message[i].data, tape.message[i].len, run, sizeof run));
	}
}

static void receive__without_a_valid_tag__changes_nothing(void **state)
{
	const uint32_t words[] = {htonl(CN_RDMA_WORD_PIECES | 3),
		htonl(CN_RDMA_WORD_GROUP | CN_RDMA_HEARS_NOTHING), 0};
	uint8_t frame[200] = {0};

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(words); i++) {
		fabric_inject_rc(1, &words[i], sizeof words[i]);
	}
	fabric_inject_rc(1, frame, 0);
	fabric_inject_rc(1, frame, sizeof frame);
	fabric_inject(0, 1, frame, sizeof frame, true, 1);
	bed_turn(2);
	assert_int_equal(bed[1].t->rdma.rx_drop_auth, 6);
	assert_int_equal(bed[1].n_got, 0);
	assert_true(bed[1].t->peer[0].in_group && !bed[1].t->peer[0].unheard);
	assert_int_equal(bed[1].t->cm.stats.cm_lost, 0);
	pass_each_kind();
}

static void damage_second(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	(void)host;
	(void)datagram;
	data[len / 2] ^= ++tape.n == 2;
}

static void receive__a_piece_is_damaged__only_its_frame_is_lost(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.tap = damage_second;
	assert_int_equal(bed_send(1, 2, 7000, 1), 1);
	pass(2, 5000);
	assert_int_equal(bed[1].t->rdma.rx_drop_auth, 1);
	bed_nothing_leaked(2);
}

static void receive__recorded_run__is_refused_also_after_restarts(void **state)
{
	(void)state;
	fabric.tap = record;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	pass_each_kind();
	for (uint32_t node = 0; node <= 2; node++) {
		if (node != 0) {
			bed_close(node);
			assert_int_equal(bed_open(node, 2), 0);
			bed_turn(1500);
		}
		uint64_t before = bed[1].t->rdma.rx_drop_replay;
		play();
		assert_int_equal(bed[1].n_got, 0);
		assert_true(bed[1].t->rdma.rx_drop_replay >= before + 5);
		pass_each_kind();
	}
}

static void receive__recorded_before_the_receiver_restarted__is_refused(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	fabric.tap = record;
	pass_each_kind();
	fabric.tap = NULL;
	bed_close(2);
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(1500);
	play();
	assert_int_equal(bed[1].n_got, 0);
	assert_int_equal(bed[1].t->rdma.rx_drop_replay, tape.n);
	pass_each_kind();
}

static void receive__sealed_by_or_for_another_node__is_refused(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric.tap = record;
	assert_int_equal(bed_send(3, CN_TO_ALL, 100, VALUE), 1);
	bed_turn(1);
	bed_expect(2, 100, VALUE);
	pass(2, 100);
	fabric.tap = NULL;
	fabric_inject(0, 1, tape.message[0].data, tape.message[0].len, true, 1);
	fabric_inject(0, 2, tape.message[1].data, tape.message[1].len, true, 1);
	bed_turn(1);
	assert_int_equal(bed[1].n_got + bed[2].n_got, 0);
	assert_int_equal(bed[1].t->rdma.rx_drop_header, 1);
	assert_int_equal(bed[2].t->rdma.rx_drop_header, 1);
}

static void connect__request_in_a_peers_name__leaves_its_connection_alone(void **state)
{
	struct cn_rdma_hello hello;

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	const struct cn_rdma_peer before = bed[1].t->peer[0];

	cn_rdma_hello_write(&bed[0].t->cm, &hello);
	hello.mtu = htonl(256);
	hello.ud_qpn = htonl(77);
	for (uint32_t i = 0; i < 2; i++) {
		fabric_request(0, 1, &hello, sizeof hello);
		bed_turn(5);
		assert_non_null(bed[1].t->cm.conn[0].successor);
	}
	bed_turn(1200);
	assert_null(bed[1].t->cm.conn[0].successor);
	assert_ptr_equal(bed[1].t->peer[0].link, before.link);
	assert_int_equal(bed[1].t->peer[0].ud_qpn, before.ud_qpn);
	assert_int_equal(bed[1].t->datagram, before.mtu);
	assert_int_equal(bed[0].t->cm.stats.cm_lost, 0);
	pass_each_kind();
}

/** Node 2 knows nothing of node 1's end, and still has the old connection. */
static void connect__peer_restarted_unnoticed__is_replaced_once_authenticated(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.cut[0] = true;
	bed_close(1);
	fabric.cut[0] = false;
	assert_int_equal(bed_connected(2), 1);
	assert_int_equal(bed_open(1, 2), 0);
	bed_turn(1500);
	assert_int_equal(bed[1].t->cm.stats.cm_established, 2);
	assert_null(bed[1].t->cm.conn[0].successor);
	pass_each_kind();
	bed_nothing_leaked(2);
}

static void connect__other_key__is_never_used_and_logged_once(void **state)
{
	char line[CN_RDMA_REPORT_LEN];

	(void)state;
	cn_crypto_key_free(bed_keys[1].send);
	bed_keys[1].send = bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, 2);
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	for (uint32_t i = 0; i < 35; i++) {
		assert_int_equal(bed_send(1, CN_TO_ALL, 100, VALUE), 1);
		bed_turn(100);
		assert_int_equal(bed_connected(1) + bed_connected(2) + bed[1].n_got, 0);
	}
	assert_true(bed[0].t->cm.stats.cm_unauthentic >= 2);
	assert_true(bed_ops->next_log(bed[0].t, line, sizeof line));
	assert_non_null(strstr(line, "with node 2 was not authenticated"));
	assert_false(bed_ops->next_log(bed[0].t, line, sizeof line));

	assert_null(cn_keyring_install(&bed_keys[1], bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, 1)));
	cn_keyring_switch(&bed_keys[1]);
	bed_turn(1500);
	pass_each_kind();
}

static void lost__peer_disconnects__is_no_suspicion(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	bed_kill(1);
	bed_turn(10);
	assert_int_equal(bed_connected(2), 0);
	assert_int_equal(bed[1].n_lost, 0);
}

static void accept__numbers_in_any_order__each_once_within_the_window(void **state)
{
	static const struct {
		uint64_t number;
		bool accepted;
	} steps[] = {{10, false}, {3, false}, {12, true}, {11, true}, {11, false}, {76, true},
		{13, true}, {12, false}, {1000, true}, {936, false}, {937, true}, {1000, false}};
	const uint64_t known[CN_RDMA_STREAM_N] = {10};
	struct cn_rdma_replay r = {0};

	(void)state;
	cn_rdma_seal_expect(&r, 7, known);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(steps); i++) {
		struct cn_rdma_header h = {.epoch = 7, .number = steps[i].number};
		assert_int_equal(cn_rdma_seal_accept(&r, &h), steps[i].accepted);
	}
	assert_false(cn_rdma_seal_accept(&r, &(struct cn_rdma_header){.epoch = 8, .number = 2000}));
}

/* AES-GCM. */

static struct cn_gcm_shared settings[FABRIC_HOSTS];

/** Sets it on the nodes whose bits are in `set`; each follows when it next sends. */
static void want_gcm(uint32_t set)
{
	for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
		cn_gcm_want(&settings[i], (set >> i & 1) != 0);
		bed_keys[i].shared = &settings[i];
		if (bed[i].t != NULL) {
			assert_int_equal(bed_ops->tx(bed[i].t, NULL, 0), 0);
		}
	}
}

/** Node 1 sends a frame to all three. @return those that have opened it with AES-GCM, as a set */
static uint32_t gcm_receivers(uint32_t len)
{
	const uint64_t before[] = {bed[1].t->rdma.rx_gcm, bed[2].t->rdma.rx_gcm};

	pass(CN_TO_ALL, len);
	bed_expect(3, len, VALUE);
	return (bed[1].t->rdma.rx_gcm != before[0]) * 2U +
	       (bed[2].t->rdma.rx_gcm != before[1]) * 4U;
}

static void gcm__turned_on_and_off_node_by_node__used_where_agreed(void **state)
{
	static const struct {
		uint32_t wanted, connected, multicast;
	} steps[] = {{1, 0, 0}, {3, 2, 0}, {7, 6, 6}, {5, 4, 0}, {7, 6, 6}, {6, 0, 0}};

	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(steps); i++) {
		want_gcm(steps[i].wanted);
		(void)gcm_receivers(300); /* while the offers are under way */
		bed_turn(4);
		assert_int_equal(gcm_receivers(300), steps[i].multicast);
		assert_int_equal(gcm_receivers(CN_FRAME_MAX), steps[i].connected);
		cn_rdma_auth_publish(bed[0].t);
		assert_int_equal(cn_gcm_published(&settings[0], 2) == CN_GCM_ACTIVE,
			(steps[i].connected & 2) != 0);
	}
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(bed[node - 1].t->cm.stats.cm_lost, 0);
		bed_nothing_leaked(node);
	}
}

static void gcm__sessions_are_replaced__every_frame_has_it(void **state)
{
	(void)state;
	want_gcm(7);
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < 6; i++) {
		bed[0].t->sealer.sessions.step_at = bed[0].t->sealer.sessions.now;
		assert_int_equal(gcm_receivers(300), 6);
		bed_turn(4);
	}
	assert_int_equal(bed[0].t->sealer.sessions.n_derived, 4);
}

/* Frames with AES-GCM confirm no key, so the offer of their session has to. */
static void gcm__a_node_switches_to_the_next_key__the_others_follow(void **state)
{
	(void)state;
	want_gcm(7);
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < 3; i++) {
		assert_null(cn_keyring_install(
			&bed_keys[i], bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, 2)));
	}
	cn_keyring_switch(&bed_keys[0]);
	want_gcm(7);
	bed_turn(8);
	assert_int_equal(bed_keys[1].phase, CN_KEYRING_SWITCHED);
	assert_int_equal(bed_keys[2].phase, CN_KEYRING_SWITCHED);
	assert_int_equal(gcm_receivers(300), 6);
}

static void gcm__a_node_is_gone__multicast_keeps_it(void **state)
{
	uint64_t before;

	(void)state;
	want_gcm(3);
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(gcm_receivers(300), 0);
	bed_close(3);
	bed_turn(10);
	before = bed[1].t->rdma.rx_gcm;
	pass(CN_TO_ALL, 300);
	assert_int_equal(bed[1].t->rdma.rx_gcm, before + 1);
}

static void gcm__recorded_run__is_refused_and_ends_no_agreement(void **state)
{
	(void)state;
	fabric.tap = record;
	bed_form(2, CN_RDMA_DATA_MULTICAST); /* these greetings have no offer */
	want_gcm(3);
	bed_turn(4);
	pass_each_kind();
	for (uint32_t node = 0; node <= 2; node++) {
		if (node != 0) {
			bed_close(node);
			assert_int_equal(bed_open(node, 2), 0);
			bed_turn(1500);
		}
		play();
		assert_int_equal(bed[1].n_got, 0);
		assert_int_equal(bed[1].t->rdma.rx_drop_auth, 0);
		assert_int_equal(cn_rdma_auth_form(bed[1].t, &bed[1].t->peer[0]), CN_RDMA_GCM);
		uint64_t before = bed[1].t->rdma.rx_gcm;
		pass_each_kind();
		assert_true(bed[1].t->rdma.rx_gcm >= before + 3);
	}
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(direct__overtakes_a_burst_of_multicasts__each_is_taken_once),
		CASE(send__any_length__arrives_whole),
		CASE(send__with_a_cipher__shows_nothing_on_the_wire),
		CASE(receive__without_a_valid_tag__changes_nothing),
		CASE(receive__a_piece_is_damaged__only_its_frame_is_lost),
		CASE(receive__recorded_run__is_refused_also_after_restarts),
		CASE(receive__recorded_before_the_receiver_restarted__is_refused),
		CASE(receive__sealed_by_or_for_another_node__is_refused),
		CASE(connect__request_in_a_peers_name__leaves_its_connection_alone),
		CASE(connect__peer_restarted_unnoticed__is_replaced_once_authenticated),
		CASE(connect__other_key__is_never_used_and_logged_once),
		CASE(lost__peer_disconnects__is_no_suspicion),
		CASE(accept__numbers_in_any_order__each_once_within_the_window),
		CASE(gcm__turned_on_and_off_node_by_node__used_where_agreed),
		CASE(gcm__sessions_are_replaced__every_frame_has_it),
		CASE(gcm__a_node_switches_to_the_next_key__the_others_follow),
		CASE(gcm__a_node_is_gone__multicast_keeps_it),
		CASE(gcm__recorded_run__is_refused_and_ends_no_agreement),
	};

	return BED_RUN(tests);
}
