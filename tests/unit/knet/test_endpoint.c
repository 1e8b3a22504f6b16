/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an endpoint puts on the wire and takes from it, in the clear. It is node 1, and the test
 * plays nodes 2 and 3 on two links. The simulator runs endpoints against each other.
 */
#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/knet/wire.h"
#include "dataplane/transport/loop.h"
#include "tests/unit/knet/frames.h"

#include <errno.h>

/** A datagram that the endpoint has sent. */
struct sent {
	uint32_t node;
	uint32_t link;
	uint32_t len;
	uint32_t target;
	struct cn_knet_packet packet;
};

static struct cn_knet *k;
static struct cn_pool *pool;
static struct cn_transport_stats stats;
static struct cn_links_conf links;
static struct cn_peer peers[3];
static cn_ns now;
static struct sent sent[1024];
static uint32_t n_sent;
static uint32_t full; /**< the set of links whose buffers are */

static void record(void *env, struct cn_knet_out *out, uint32_t n)
{
	(void)env;
	for (struct cn_knet_out *o = out; o < out + n; o++) {
		for (; o->n != 0 && (full >> o->link & 1) == 0; o->n--, o->datagram++) {
			struct sent *s = &sent[n_sent++];
			struct cn_addr to = address_of(o->node, o->link);

			assert_true(n_sent < CN_ARRAY_LEN(sent) && cn_address_same(o->to, &to));
			*s = (struct sent){.node = o->node,
				.link = o->link,
				.len = (uint32_t)o->datagram->iov_len};
			assert_int_equal(
				cn_knet_wire_decode(o->datagram->iov_base, s->len, &s->packet),
				CN_OK);
			if (s->packet.type == CN_KNET_DATA && s->packet.data.len >= 16) {
				memcpy(&s->target, s->packet.data.payload + CN_VITAL_TARGET_AT, 4);
			}
		}
	}
}

static uint32_t count(enum cn_knet_type type, uint32_t node, uint32_t link)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < n_sent; i++) {
		n += sent[i].packet.type == type && sent[i].node == node && sent[i].link == link;
	}
	return n;
}

/** Receives a packet; data gets a message for `target`. @return frames that result */
static uint32_t receive(struct cn_knet_packet p, struct cn_addr from, uint32_t target)
{
	uint8_t bytes[64] = {0};
	struct cn_knet_in in = {.data = bytes, .link = from.bytes[2], .from = &from};
	struct cn_frame *f = frame_of(pool, CN_WIRE_TOKEN, 16);
	uint32_t n;

	in.len = cn_knet_wire_encode(&p, bytes);
	if (p.type == CN_KNET_DATA) {
		cn_vital_set_target(f->data, f->len, target);
		cn_frame_copy(f, 0, bytes + in.len, f->len);
		in.len += f->len;
	}
	cn_pool_put(pool, f);
	n = cn_knet_rx(k, &in, 1, &f, now);
	cn_pool_put(pool, n != 0 ? f : NULL);
	return n;
}

static struct cn_knet_packet data_from(uint16_t node, uint16_t seq)
{
	return (struct cn_knet_packet){.node = node, .data = {.seq = seq, .n_fragments = 1}};
}

/** Lets time pass. The links of the set `working` answer pings and probes. */
static void run(cn_ns span, uint32_t working)
{
	uint32_t i = 0;

	for (cn_ns end = now + span; now < end; now += CN_US(100)) {
		cn_knet_on_time(k, now);
		for (; i < n_sent; i++) {
			struct cn_knet_packet p = sent[i].packet;

			if ((p.type == CN_KNET_PING || p.type == CN_KNET_PROBE) &&
				(working >> sent[i].link & 1) != 0) {
				p.type =
					p.type == CN_KNET_PING ? CN_KNET_PONG : CN_KNET_PROBE_REPLY;
				p.node = (uint16_t)sent[i].node;
				assert_int_equal(receive(p, address_of(p.node, p.link), 0), 0);
			}
		}
	}
}

static uint32_t send_frame(uint8_t type, uint32_t len, uint32_t to)
{
	struct cn_tx tx = {.frame = frame_of(pool, type, len), .to = to, .ring = true};
	uint32_t taken = cn_knet_tx(k, &tx, 1, now);

	cn_pool_put(pool, tx.frame);
	return taken;
}

static void connect_as(enum cn_link_mode mode)
{
	links.mode = mode;
	cn_knet_links_set(k, &links);
	run(CN_MS(20), 0x3);
	n_sent = 0;
}

static int setup(void **state)
{
	struct cn_transport_conf conf = {
		.me = 1, .only_listed = true, .peers = peers, .n_peers = 3, .links = &links};

	(void)state;
	conf.pool = pool = pool_open();
	links = (struct cn_links_conf){
		.link = {link_at(address_of(1, 0)), link_at(address_of(1, 1))}};
	for (uint32_t i = 1; i <= 3; i++) {
		peers[i - 1] =
			(struct cn_peer){.node = i, .link = {address_of(i, 0), address_of(i, 1)}};
	}
	stats = (struct cn_transport_stats){0};
	now = CN_SEC(1);
	n_sent = 0;
	full = 0;
	assert_int_equal(
		cn_knet_open(&conf, &(struct cn_knet_driver){.send = record, .stats = &stats}, &k),
		0);
	cn_knet_interface(k, 0, 1500);
	cn_knet_interface(k, 1, 1500);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_knet_close(k);
	pool_close(pool);
	return 0;
}

static void knet_tx__at_the_start__pings_with_1_and_0_then_short_packets_on_all_links(void **state)
{
	(void)state;
	assert_int_equal(send_frame(CN_WIRE_MCAST, 600, 2), 1);
	assert_true(sent[0].packet.type == CN_KNET_PING && sent[0].packet.ping.seq == 1);
	assert_true(sent[1].packet.ping.periodic && sent[1].packet.ping.seq == 0);
	assert_true(count(CN_KNET_DATA, 2, 0) == 2 && count(CN_KNET_DATA, 2, 1) == 2);
	assert_int_equal(count(CN_KNET_DATA, 3, 0), 0);
}

static void knet_tx__frames_and_token__one_packet_each_and_only_the_token_has_a_target(void **state)
{
	struct cn_transport_caps caps;

	(void)state;
	connect_as(CN_LINK_PASSIVE);
	cn_knet_caps(k, &caps);
	assert_int_equal(caps.mcast_max, 1500 - 28 - CN_KNET_DATA_LEN);
	assert_true(cn_knet_links_changed(k));
	assert_true(cn_knet_links_report(k)->mtu == 1446 && cn_knet_links_report(k)->n == 4);
	cn_knet_members(k, (uint32_t[]){1, 3}, 2);
	assert_int_equal(send_frame(CN_WIRE_MCAST, caps.mcast_max, CN_TO_ALL), 1);
	assert_int_equal(send_frame(CN_WIRE_TOKEN, 57, 2), 1);
	assert_int_equal(send_frame(CN_WIRE_TOKEN, 57, 1), 1);
	assert_int_equal(send_frame(CN_WIRE_TOKEN, 57, 9), 1);
	assert_true(n_sent == 2 && cn_knet_loop(k)->n == 1 && stats.tx_no_peer == 1);
	assert_true(sent[0].node == 3 && sent[0].len == 1472 && sent[0].target == 0);
	assert_true(sent[1].node == 2 && sent[1].target == 2);
	assert_int_equal(sent[1].packet.data.seq, sent[0].packet.data.seq + 1);
}

static void knet_tx__each_mode__the_best_link_all_links_or_each_in_turn(void **state)
{
	static const uint32_t expected[][2] = {
		[CN_LINK_PASSIVE] = {0, 4}, [CN_LINK_ACTIVE] = {4, 4}, [CN_LINK_RR] = {2, 2}};

	(void)state;
	links.link[1].priority = 2;
	for (enum cn_link_mode mode = CN_LINK_PASSIVE; mode <= CN_LINK_RR; mode++) {
		connect_as(mode);
		for (uint32_t i = 0; i < 4; i++) {
			assert_int_equal(send_frame(CN_WIRE_MCAST, 100, CN_TO_ALL), 1);
		}
		assert_int_equal(count(CN_KNET_DATA, 3, 0), expected[mode][0]);
		assert_int_equal(count(CN_KNET_DATA, 3, 1), expected[mode][1]);
	}
}

static void knet_tx__a_cycle_of_numbers_to_one_node__announced_to_the_other_and_never_0(
	void **state)
{
	uint32_t announced = 0;

	(void)state;
	connect_as(CN_LINK_PASSIVE);
	for (uint32_t i = 0; i < 65536; i++) {
		n_sent = 0;
		assert_int_equal(send_frame(CN_WIRE_MCAST, 16, 2), 1);
		assert_int_equal(sent[0].packet.data.seq, i % 65535 + 1);
		announced += count(CN_KNET_PING, 3, 0);
		assert_true(n_sent == 1 || !sent[1].packet.ping.periodic);
	}
	assert_in_range(announced, 8, 9);
}

static void knet_on_time__token_lost_with_its_link__sent_again_on_the_other(void **state)
{
	(void)state;
	connect_as(CN_LINK_PASSIVE);
	assert_int_equal(send_frame(CN_WIRE_MCAST, 100, CN_TO_ALL), 1);
	assert_int_equal(send_frame(CN_WIRE_TOKEN, 57, 2), 1);
	run(CN_MS(15), 0x2);
	assert_true(count(CN_KNET_DATA, 2, 1) == 1 && count(CN_KNET_DATA, 3, 1) == 0);
}

static void knet_on_time__active_mode_loses_its_only_link__one_that_returned_serves(void **state)
{
	(void)state;
	links.mode = CN_LINK_ACTIVE;
	cn_knet_links_set(k, &links);
	run(CN_MS(20), 0x1);
	n_sent = 0;
	assert_int_equal(send_frame(CN_WIRE_TOKEN, 57, 2), 1);
	run(CN_MS(15), 0x2);
	assert_int_equal(count(CN_KNET_DATA, 2, 1), 1);
}

static void knet_tx__buffer_full__backpressure_but_not_for_long_beside_another_link(void **state)
{
	(void)state;
	connect_as(CN_LINK_ACTIVE);
	full = 0x1;
	assert_int_equal(send_frame(CN_WIRE_MCAST, 100, 2), 1);
	assert_int_equal(send_frame(CN_WIRE_MCAST, 100, 2), 0);
	assert_true(cn_knet_deadline(k) <= now + CN_US(50));
	full = 0;
	run(CN_US(100), 0x3);
	assert_true(count(CN_KNET_DATA, 2, 0) == 1 && count(CN_KNET_DATA, 2, 1) == 1);

	full = 0x1;
	assert_int_equal(send_frame(CN_WIRE_MCAST, 100, 2), 1);
	run(CN_MS(11), 0x3);
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(send_frame(CN_WIRE_MCAST, 100, 2), 1);
	}
	assert_true(count(CN_KNET_DATA, 2, 1) == 5 && stats.tx_errors == 4);
}

static void knet_rx__data__once_and_only_from_its_sender_for_this_node(void **state)
{
	struct cn_knet_packet nozzle = data_from(2, 9);

	(void)state;
	nozzle.data.channel = 1;
	assert_int_equal(receive(data_from(2, 5), address_of(2, 0), 0), 1);
	assert_int_equal(receive(data_from(2, 5), address_of(2, 1), 0), 0);
	assert_int_equal(receive(data_from(3, 5), address_of(3, 1), 1), 1);
	assert_int_equal(receive(data_from(2, 6), address_of(2, 0), 3), 0);
	assert_int_equal(receive(data_from(2, 7), address_of(3, 0), 0), 0);
	assert_int_equal(receive(data_from(4, 8), address_of(2, 0), 0), 0);
	assert_int_equal(receive(data_from(1, 8), address_of(1, 0), 0), 0);
	assert_int_equal(receive(nozzle, address_of(2, 0), 0), 0);
	assert_int_equal(receive(data_from(2, CN_KNET_UNNUMBERED), address_of(2, 0), 0), 1);
	assert_int_equal(receive(data_from(2, CN_KNET_UNNUMBERED), address_of(2, 0), 0), 1);
}

static void knet_rx__ping_and_probe__answered_on_the_link_that_they_name(void **state)
{
	struct cn_knet_packet ping = {.type = CN_KNET_PING,
		.node = 2,
		.link = 1,
		.ping = {.echo = {7}, .periodic = true}};
	struct cn_knet_packet probe = {.type = CN_KNET_PROBE, .node = 2, .probe_id = 77};

	(void)state;
	assert_int_equal(receive(data_from(2, 5), address_of(2, 0), 0), 1);
	assert_int_equal(receive(ping, address_of(2, 0), 0) + n_sent, 0);
	cn_knet_listed_set(k, false);
	assert_int_equal(
		receive(ping, address_of(9, 0), 0) + receive(probe, address_of(2, 0), 0), 0);
	assert_true(count(CN_KNET_PONG, 2, 1) == 1 && sent[0].packet.ping.echo[0] == 7);
	assert_true(count(CN_KNET_PROBE_REPLY, 2, 0) == 1 && sent[1].packet.probe_id == 77);
	/* The ping's number 0 has emptied the window. */
	assert_int_equal(receive(data_from(2, 5), address_of(2, 0), 0), 1);
}

static uint32_t pongs_for_a_ping(uint16_t node)
{
	struct cn_knet_packet ping = {.type = CN_KNET_PING, .node = node, .ping.seq = 1};

	n_sent = 0;
	assert_int_equal(receive(ping, address_of(node, 0), 0), 0);
	return count(CN_KNET_PONG, node, 0);
}

static void knet_rx__ping_soon_after_isolation__as_many_pongs_as_libknet_needs(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 2; i++) {
		links.link[i].pong_count = 2;
		links.link[i].ping_interval_ns = CN_MS(100);
		links.link[i].ping_timeout_ns = CN_MS(200);
	}
	connect_as(CN_LINK_PASSIVE);
	assert_int_equal(pongs_for_a_ping(2), 3);
	run(CN_MS(600), 0x3);
	assert_int_equal(pongs_for_a_ping(2), 1);
	run(CN_MS(400), 0x2);
	assert_int_equal(pongs_for_a_ping(2), 1);
	run(CN_MS(400), 0);
	assert_int_equal(pongs_for_a_ping(3), 3);
}

static void knet_peers_set__new_list__links_that_stay_keep_their_state(void **state)
{
	const struct cn_links_report *r;

	(void)state;
	connect_as(CN_LINK_PASSIVE);
	peers[2].node = 65536;
	assert_int_equal(cn_knet_peers_set(k, peers, 3), -EINVAL);
	peers[2].node = 2;
	assert_int_equal(cn_knet_peers_set(k, peers, 3), -EINVAL);
	peers[1].link[1].port++;
	assert_int_equal(cn_knet_peers_set(k, peers, 2), 0);
	r = cn_knet_links_report(k);
	assert_true(r->n == 2 && r->row[0].up && r->row[0].ip_mtu == 1500 && !r->row[1].up);
	assert_int_equal(receive(data_from(3, 5), address_of(3, 0), 0), 0);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(knet_tx__at_the_start__pings_with_1_and_0_then_short_packets_on_all_links),
		CASE(knet_tx__frames_and_token__one_packet_each_and_only_the_token_has_a_target),
		CASE(knet_tx__each_mode__the_best_link_all_links_or_each_in_turn),
		CASE(knet_tx__a_cycle_of_numbers_to_one_node__announced_to_the_other_and_never_0),
		CASE(knet_on_time__token_lost_with_its_link__sent_again_on_the_other),
		CASE(knet_on_time__active_mode_loses_its_only_link__one_that_returned_serves),
		CASE(knet_tx__buffer_full__backpressure_but_not_for_long_beside_another_link),
		CASE(knet_rx__data__once_and_only_from_its_sender_for_this_node),
		CASE(knet_rx__ping_and_probe__answered_on_the_link_that_they_name),
		CASE(knet_rx__ping_soon_after_isolation__as_many_pongs_as_libknet_needs),
		CASE(knet_peers_set__new_list__links_that_stay_keep_their_state),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
