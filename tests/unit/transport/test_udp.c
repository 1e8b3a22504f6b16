/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel UDP transport in its unicast form: several nodes of one process on 127.0.0.1 to 3.
 */
#include "tests/unit/transport/net.h"

#include "dataplane/transport/udp/udp.h"
#include "dataplane/transport/vital.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* A kernel that takes less than it is offered. */

/** Sends that the next calls take at most; -1: as the kernel does. Each call uses one up. */
static int budget = -1;
/** errno of the next call; 0: none. */
static int fail_with;

int __real_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);
int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);

int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n)
{
	if (fail_with != 0) {
		errno = fail_with;
		fail_with = 0;
		return -1;
	}
	if (budget < 0) {
		return __real_cn_socket_send(fd, m, n);
	}
	if (budget == 0) {
		budget = -1;
		errno = EAGAIN;
		return -1;
	}
	n = CN_MIN(n, (unsigned int)budget);
	budget = 0;
	return __real_cn_socket_send(fd, m, n);
}

/* A socket into which somebody writes faster than we read. */

static bool flooded;
static uint32_t n_reads;

int __real_cn_socket_receive(int fd, struct mmsghdr *m, unsigned int n);
int __wrap_cn_socket_receive(int fd, struct mmsghdr *m, unsigned int n);

int __wrap_cn_socket_receive(int fd, struct mmsghdr *m, unsigned int n)
{
	n_reads++;
	if (!flooded) {
		return __real_cn_socket_receive(fd, m, n);
	}
	for (unsigned int i = 0; i < n; i++) {
		m[i].msg_len = 70;
		m[i].msg_hdr.msg_controllen = 0;
	}
	return (int)n;
}

/* Sending and receiving. */

static void udp_tx__to_all__every_other_node_receives(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	net_send_one(&net, 0, CN_TO_ALL, 100, 1);
	for (uint32_t i = 1; i < 3; i++) {
		net_receive(&net, i, 1);
		assert_int_equal(net.node[i].n_got, 1);
		assert_true(net_is(net.node[i].got[0], 100, 1));
		assert_int_equal(net_stats(&net, i).rx_frames, 1);
		assert_int_equal(net_stats(&net, i).rx_bytes, 100);
	}
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, 0);
	assert_int_equal(net_stats(&net, 0).tx_frames, 2);
	assert_int_equal(net_stats(&net, 0).tx_bytes, 200);
	net_close(&net);
}

/** The kernel takes one send: it was to the node that has the token next. */
static void udp_tx__to_all__next_node_first(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL};

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	for (uint32_t i = 0; i < 3; i++) {
		tx.frame = net_frame(&net, i, 100, 1);
		budget = 1;
		assert_int_equal(net.ops->tx(net.node[i].t, &tx, 1), 0);
		budget = -1;
		net_receive(&net, (i + 1) % 3, 1);
		assert_int_equal(net.node[(i + 1) % 3].n_got, 1);
		net_poll(&net, (i + 2) % 3);
		assert_int_equal(net.node[(i + 2) % 3].n_got, 0);
		net_forget(&net, (i + 1) % 3);
		net_put(&net, i, tx.frame);
	}
	net_close(&net);
}

static void udp_tx__to_one_node__only_it_receives(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	net_send_one(&net, 0, 3, 57, 9);
	net_receive(&net, 2, 1);
	net_poll(&net, 1);
	assert_int_equal(net.node[2].n_got, 1);
	assert_true(net_is(net.node[2].got[0], 57, 9));
	assert_int_equal(net.node[1].n_got, 0);
	net_close(&net);
}

static void udp_tx__unknown_node__dealt_with_and_counted(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	net_send_one(&net, 0, 77, 57, 9);
	assert_int_equal(net_stats(&net, 0).tx_no_peer, 1);
	assert_int_equal(net_stats(&net, 0).tx_frames, 0);
	net_close(&net);
}

static void udp_tx__to_itself__comes_back(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	net_send_one(&net, 0, 1, 57, 3);
	assert_false(net.ops->wait_arm(net.node[0].t));
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, 1);
	assert_true(net_is(net.node[0].got[0], 57, 3));
	assert_true(net.ops->wait_arm(net.node[0].t));
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 0);
	net_close(&net);
}

static void udp_tx__loop_flag__one_copy_comes_back(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL, .loop = true};

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	tx.frame = net_frame(&net, 0, 5000, 3);
	net_send(&net, 0, &tx, 1);
	net_put(&net, 0, tx.frame);
	net_poll(&net, 0);
	net_receive(&net, 1, 1);
	assert_int_equal(net.node[0].n_got, 1);
	assert_true(net_is(net.node[0].got[0], 5000, 3));
	assert_true(net_is(net.node[1].got[0], 5000, 3));
	net_close(&net);
}

static void udp_tx__loop_full__counted_not_leaked(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = 1};

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	tx.frame = net_frame(&net, 0, 60, 3);
	for (uint32_t i = 0; i < CN_LOOP_CAP + 5; i++) {
		net_send(&net, 0, &tx, 1);
	}
	assert_int_equal(net_stats(&net, 0).rx_drop_nobuf, 5);
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, CN_LOOP_CAP);
	net_send(&net, 0, &tx, 1); /* left in the loop: close() gives it back */
	net_put(&net, 0, tx.frame);
	net_close(&net);
}

/** Frames of a token visit: full ones, shorter ones between them, a token at the end. */
static const uint32_t visit[] = {1427, 1427, 1427, 700, 1427, 1427, 64, 64, 64, 1427, 3000, 3000,
	1427, 1427, 65, 1427, 1427, 57};

static void send_visit(struct net *net, uint32_t token_to)
{
	struct cn_tx tx[CN_ARRAY_LEN(visit)];
	uint32_t n = CN_ARRAY_LEN(visit);

	for (uint32_t i = 0; i < n; i++) {
		tx[i] = (struct cn_tx){
			.frame = net_frame(net, 0, visit[i], (uint8_t)i), .to = CN_TO_ALL};
	}
	tx[n - 1].to = token_to;
	net_send(net, 0, tx, n);
	for (uint32_t i = 0; i < n; i++) {
		net_put(net, 0, tx[i].frame);
	}
}

static void check_visit(struct net *net, uint32_t node, bool token)
{
	uint32_t n = CN_ARRAY_LEN(visit) - !token;

	net_receive(net, node, n);
	net_poll(net, node);
	assert_int_equal(net->node[node].n_got, n);
	for (uint32_t i = 0; i < n; i++) {
		assert_true(net_is(net->node[node].got[i], visit[i], (uint8_t)i));
	}
}

static void udp_tx__frames_of_mixed_length_and_token__in_order_everywhere(void **state)
{
	static const struct net_want wants[] = {
		{.n = 3}, {.n = 3, .no_offload = true}, {.n = 3, .rx_no_offload = true}};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(wants); i++) {
		for (uint32_t to = 1; to <= 3; to++) {
			struct net net;
			net_open(&net, &wants[i]);
			send_visit(&net, to);
			check_visit(&net, 1, to == 2);
			check_visit(&net, 2, to == 3);
			net_poll(&net, 0);
			assert_int_equal(net.node[0].n_got, to == 1);
			net_close(&net);
		}
	}
}

static void udp_tx__token_behind_full_frames__rides_in_the_same_send(void **state)
{
	struct net net;
	struct cn_tx tx[4];

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	for (uint32_t i = 0; i < 4; i++) {
		tx[i] = (struct cn_tx){.frame = net_frame(&net, 0, i < 3 ? 1427 : 70, (uint8_t)i),
			.to = i < 3 ? CN_TO_ALL : 2};
	}
	net_send(&net, 0, tx, 4);
	net_receive(&net, 1, 4);
	assert_int_equal(net.node[1].n_got, 4);
	for (uint32_t i = 0; i < 4; i++) {
		assert_true(net_is(net.node[1].got[i], i < 3 ? 1427 : 70, (uint8_t)i));
		net_put(&net, 0, tx[i].frame);
	}
	assert_int_equal(net_stats(&net, 0).tx_calls, 1);
	if (net.node[0].t->offload.state == CN_OFFLOAD_ON && net.node[1].t->gro) {
		/* One buffer brought all four. */
		assert_int_equal(net_stats(&net, 1).rx_frames, 4);
		assert_true(net_stats(&net, 1).rx_calls <= 4);
	}
	net_close(&net);
}

static void udp_tx__more_frames_than_one_send_takes__all_arrive(void **state)
{
	struct net net;
	struct cn_tx tx[200];

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	for (uint32_t i = 0; i < 200; i++) {
		tx[i] = (struct cn_tx){
			.frame = net_frame(&net, 0, 400, (uint8_t)i), .to = CN_TO_ALL};
	}
	net_send(&net, 0, tx, 200);
	net_receive(&net, 1, 200);
	assert_int_equal(net.node[1].n_got, 200);
	for (uint32_t i = 0; i < 200; i++) {
		assert_true(net_is(net.node[1].got[i], 400, (uint8_t)i));
		net_put(&net, 0, tx[i].frame);
	}
	net_close(&net);
}

static void udp_tx__longest_frames__chained_both_ways(void **state)
{
	static const uint32_t lens[] = {2047, 2048, 2049, 4096, 40000, 65506, CN_FRAME_MAX};
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	for (uint32_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
		for (uint32_t from = 0; from < 2; from++) {
			net_send_one(&net, from, i % 2 == 0 ? CN_TO_ALL : 2 - from, lens[i], 7);
			net_receive(&net, 1 - from, 1);
			assert_int_equal(net.node[1 - from].n_got, 1);
			assert_true(net_is(net.node[1 - from].got[0], lens[i], 7));
			net_forget(&net, 1 - from);
		}
	}
	net_close(&net);
}

/* Full buffers. */

static void udp_tx__buffer_full_at_any_send__each_frame_once_and_in_order(void **state)
{
	uint32_t n_full = 0;

	(void)state;
	for (int k = 0; k < 64; k++) {
		struct net net;
		net_open(&net, &(struct net_want){.n = 3, .no_offload = k % 2 == 0});
		budget = k / 2;
		send_visit(&net, 2);
		assert_int_equal(net_stats(&net, 0).tx_again, budget == -1);
		n_full += budget == -1;
		budget = -1;
		check_visit(&net, 1, true);
		check_visit(&net, 2, false);
		net_close(&net);
	}
	assert_true(n_full > 30);
}

static void udp_tx__one_send_at_a_time__last_destination_gets_its_turn(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL};
	uint32_t done = 0;

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	tx.frame = net_frame(&net, 0, 900, 4);
	for (uint32_t turn = 0; turn < 10 && done == 0; turn++) {
		budget = 1; /* a buffer that never has room for two */
		done = net.ops->tx(net.node[0].t, &tx, 1);
	}
	budget = -1;
	assert_int_equal(done, 1);
	net_put(&net, 0, tx.frame);
	for (uint32_t i = 1; i < 3; i++) {
		net_receive(&net, i, 1);
		net_poll(&net, i);
		assert_int_equal(net.node[i].n_got, 1);
	}
	net_close(&net);
}

static void udp_tx__given_up_and_another_in_the_same_buffer__goes_to_everyone(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL};

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	tx.frame = net_frame(&net, 0, 900, 4);
	budget = 1;
	assert_int_equal(net.ops->tx(net.node[0].t, &tx, 1), 0); /* node 2 has got it */
	budget = -1;
	assert_int_equal(net.ops->tx(net.node[0].t, NULL, 0), 0);
	net_send(&net, 0, &tx, 1);
	net_put(&net, 0, tx.frame);
	net_receive(&net, 1, 2);
	net_receive(&net, 2, 1);
	assert_int_equal(net.node[1].n_got, 2);
	assert_int_equal(net.node[2].n_got, 1);
	net_close(&net);
}

static void udp_tx__other_frame_after_a_full_buffer__goes_to_everyone(void **state)
{
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL};

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	tx.frame = net_frame(&net, 0, 900, 4);
	budget = 1;
	assert_int_equal(net.ops->tx(net.node[0].t, &tx, 1), 0);
	budget = -1;
	net_send_one(&net, 0, CN_TO_ALL, 800, 5); /* the first one was given up */
	net_put(&net, 0, tx.frame);
	net_receive(&net, 1, 2);
	net_receive(&net, 2, 1);
	assert_int_equal(net.node[1].n_got, 2);
	assert_true(net_is(net.node[1].got[1], 800, 5));
	assert_int_equal(net.node[2].n_got, 1);
	assert_true(net_is(net.node[2].got[0], 800, 5));
	net_close(&net);
}

static void segments_refused(int error)
{
	struct net net;

	net_open(&net, &(struct net_want){.n = 2});
	if (net.node[0].t->offload.state == CN_OFFLOAD_OFF) {
		net_close(&net);
		print_message("NOT RUN: this kernel has no UDP offload\n");
		skip();
	}
	fail_with = error;
	send_visit(&net, 2);
	check_visit(&net, 1, true); /* also what was refused */
	net_forget(&net, 1);
	assert_int_equal(net_stats(&net, 0).tx_frames, CN_ARRAY_LEN(visit));
	assert_int_equal(net.node[0].t->offload.state, CN_OFFLOAD_PAUSED);
	assert_int_equal(net_stats(&net, 0).tx_errors, 1);
	send_visit(&net, 2);
	check_visit(&net, 1, true);
	net_close(&net);
}

static void udp_tx__device_refuses_segmentation__goes_on_one_by_one(void **state)
{
	(void)state;
	segments_refused(EIO);
}

static void udp_tx__path_takes_less_than_the_link__goes_on_one_by_one(void **state)
{
	(void)state;
	segments_refused(EMSGSIZE);
}

static void udp_tx__one_destination_fails__others_are_served(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 3, .no_offload = true});
	fail_with = EPERM; /* a filter's answer */
	net_send_one(&net, 0, CN_TO_ALL, 100, 1);
	net_receive(&net, 2, 1);
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 0);
	assert_int_equal(net.node[2].n_got, 1);
	assert_int_equal(net_stats(&net, 0).tx_errors, 1);
	net_close(&net);
}

/* What comes in. */

/** A plain socket on 127.0.0.9, which is no node's address. */
static void send_raw(const struct net *net, const char *from, const void *data, size_t len)
{
	struct sockaddr_storage to;
	struct cn_addr at = {.family = CN_FAMILY_IPV4, .bytes = {127, 0, 0, 0}};
	struct sockaddr_storage own;
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	socklen_t n = cn_socket_address(&net->peers[0].addr, &to);

	at.bytes[3] = (uint8_t)from[0];
	assert_true(fd >= 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&own, cn_socket_address(&at, &own)), 0);
	assert_int_equal(sendto(fd, data, len, 0, (struct sockaddr *)&to, n), (ssize_t)len);
	assert_int_equal(close(fd), 0);
}

static void udp_rx__source_not_listed__dropped_if_so_configured(void **state)
{
	(void)state;
	for (uint32_t listed = 0; listed < 2; listed++) {
		struct net net;
		net_open(&net, &(struct net_want){.n = 2, .only_listed = listed != 0});
		send_raw(&net, "\x09", "stranger", 8);
		send_raw(&net, "\x02", "peer, other port", 16);
		net_receive(&net, 0, listed != 0 ? 1 : 2);
		net_poll(&net, 0);
		assert_int_equal(net.node[0].n_got, listed != 0 ? 1 : 2);
		assert_int_equal(cn_frame_len(net.node[0].got[net.node[0].n_got - 1]), 16);
		assert_int_equal(net_stats(&net, 0).rx_drop_source, listed);
		net.ops->listed_set(net.node[0].t, listed == 0); /* now the other way */
		send_raw(&net, "\x09", "stranger", 8);
		net_receive(&net, 0, 1);
		net_poll(&net, 0);
		assert_int_equal(net_stats(&net, 0).rx_drop_source, 1);
		net_close(&net);
	}
}

static void udp_rx__empty_datagram__passed_over(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	send_raw(&net, "\x02", "", 0);
	send_raw(&net, "\x02", "x", 1);
	net_receive(&net, 0, 1);
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, 1);
	net_close(&net);
}

static void udp_rx__pool_empty__counted_and_vital_frames_use_the_reserve(void **state)
{
	/* a tag whose frames look like ordered ones */
	const uint8_t ordered = (uint8_t)(CN_WIRE_MCAST - 31u * CN_PACKET_TYPE_AT);
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2, .pool_frames = 6, .pool_reserve = 2});
	for (uint32_t i = 0; i < 6; i++) {
		net_send_one(&net, 0, 2, 70 + i, ordered);
	}
	net_send_one(&net, 0, 2, 1427, 9);
	net_receive(&net, 1, 5);
	assert_int_equal(net.node[1].n_got, 5);
	assert_true(net_is(net.node[1].got[3], 73, ordered));
	assert_true(net_is(net.node[1].got[4], 1427, 9));
	assert_int_equal(net_stats(&net, 1).rx_drop_nobuf, 2);
	net_forget(&net, 1);
	net_send_one(&net, 0, 2, 1427, 8);
	net_receive(&net, 1, 1);
	assert_true(net_is(net.node[1].got[0], 1427, 8));
	net_close(&net);
}

static void udp_rx__room_for_few__rest_comes_with_the_next_calls(void **state)
{
	struct net net;
	struct net_node *node = &net.node[1];

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	send_visit(&net, 2);
	net_receive(&net, 1, 1);
	net_forget(&net, 1);
	send_visit(&net, 2);
	for (uint32_t turn = 0; turn < 1000 && node->n_got < CN_ARRAY_LEN(visit); turn++) {
		uint32_t n = net.ops->rx(node->t, node->got + node->n_got, 1);
		assert_true(n <= 1);
		node->n_got += n;
	}
	assert_int_equal(node->n_got, CN_ARRAY_LEN(visit));
	for (uint32_t i = 0; i < node->n_got; i++) {
		assert_true(net_is(node->got[i], visit[i], (uint8_t)i));
	}
	net_close(&net);
}

static void udp_discard__more_comes_all_the_time__ends_with_what_can_have_waited(void **state)
{
	struct net net;
	uint32_t most;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	most = net.node[1].t->rcvbuf / CN_SOCKET_SKB_OVERHEAD;
	flooded = true;
	n_reads = 0;
	assert_in_range(net.ops->discard(net.node[1].t), most, most + 2 * CN_UDP_RX_BATCH);
	assert_in_range(n_reads, 1, most / CN_UDP_RX_BATCH + 2);
	flooded = false;
	net_close(&net);
}

static void udp_discard__frames_wait__all_thrown_away(void **state)
{
	struct net net;
	struct cn_frame *f;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	send_visit(&net, 2);
	assert_int_equal(net.ops->rx(net.node[1].t, &f, 1), 1); /* a batch is half handed out */
	net_put(&net, 1, f);
	net_send_one(&net, 1, 2, 60, 1); /* and one comes from ourselves */
	assert_true(net.ops->discard(net.node[1].t) >= 3);
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 0);
	assert_int_equal(net.ops->discard(net.node[1].t), 0);
	net_send_one(&net, 0, 2, 60, 2);
	net_receive(&net, 1, 1);
	assert_true(net_is(net.node[1].got[0], 60, 2));
	net_close(&net);
}

/* Opening, checking. */

static void udp_check__rebuild__new_sockets_that_work(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	assert_int_equal(net.ops->check(net.node[1].t, false), CN_LINK_UP);
	assert_int_equal(net_stats(&net, 1).reopened, 0);
	net_send_one(&net, 0, 2, 60, 1);
	assert_int_equal(net.ops->check(net.node[1].t, true), CN_LINK_UP);
	assert_int_equal(net_stats(&net, 1).reopened, 1);
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 0); /* it lay in the old socket */
	net_send_one(&net, 0, 2, 60, 2);
	net_send_one(&net, 1, 1, 60, 3);
	net_receive(&net, 1, 1);
	net_receive(&net, 0, 1);
	assert_true(net_is(net.node[1].got[0], 60, 2));
	assert_true(net_is(net.node[0].got[0], 60, 3));
	net_close(&net);
}

static void udp_check__interface_made_anew__new_sockets(void **state)
{
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	net.node[0].t->interface.index += 7; /* our sockets were made for another one */
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_UP);
	assert_int_equal(net_stats(&net, 0).reopened, 1);
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_UP);
	assert_int_equal(net_stats(&net, 0).reopened, 1);
	net_close(&net);
}

static void udp_open__address_not_there__down_but_open(void **state)
{
	struct net net;
	struct cn_transport_caps caps;
	int fd;

	(void)state;
	net_open(&net, &(struct net_want){.n = 2, .not_local = true});
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_DOWN);
	assert_int_equal(net.ops->check(net.node[0].t, true), CN_LINK_DOWN);
	assert_int_equal(net.ops->wait_fds(net.node[0].t, &fd, 1), 0);
	net.ops->caps(net.node[0].t, &caps);
	assert_true(caps.rx_capacity > 8); /* it is already known what a socket will be granted */
	net_send_one(&net, 0, CN_TO_ALL, 60, 1);
	net_send_one(&net, 0, 2, 60, 1);
	net_send_one(&net, 0, 1, 60, 5);
	assert_int_equal(net_stats(&net, 0).tx_down, 2);
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, 1); /* only ourselves can be reached */
	assert_true(net_is(net.node[0].got[0], 60, 5));
	assert_int_equal(net.ops->discard(net.node[0].t), 0);
	net_close(&net);
}

static void udp_open__port_in_use__refused_with_its_number(void **state)
{
	struct net net;
	struct cn_transport *second = NULL;
	char err[128] = "";
	char port[16];

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	assert_int_equal(net.ops->open(&net.conf[0], &second, err, sizeof err), -EADDRINUSE);
	assert_null(second);
	(void)snprintf(port, sizeof port, "%u", net.conf[0].local.port);
	assert_non_null(strstr(err, port));
	assert_non_null(strstr(err, "in use"));
	net_close(&net);
}

static void udp_open__bad_node_list__refused(void **state)
{
	struct net net;
	struct cn_transport *second = NULL;
	struct cn_peer peer;
	char err[128] = "";

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	peer = net.peers[0];
	net.conf[0].peers = &peer;
	net.conf[0].local.port++;
	peer.addr.family = CN_FAMILY_IPV6;
	assert_int_equal(net.ops->open(&net.conf[0], &second, err, sizeof err), -EINVAL);
	assert_non_null(strstr(err, "node list"));
	peer = net.peers[0];
	peer.node = 0;
	assert_int_equal(net.ops->open(&net.conf[0], &second, err, sizeof err), -EINVAL);
	assert_null(second);
	net.ops->close(NULL);
	net_close(&net);
}

static void udp_caps__by_family_and_netmtu__longest_first_sent_frame(void **state)
{
	struct net net;
	/* netmtu, link mtu, longest: never more than a packet holds */
	static const uint32_t table[][3] = {{1500, 1500, 1455}, {100, 1500, CN_FRAME_MCAST_MIN},
		{9000, 1500, 8955}, {65535, 1500, 65462}, {0, 9000, 1427}, {0, 576, 503},
		{0, 68, CN_FRAME_MCAST_MIN}, {0, 0, CN_FRAME_MCAST_MIN}};
	struct cn_transport_caps caps;

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	net.ops->caps(net.node[0].t, &caps);
	assert_true(caps.link_mtu >= 1500);
	assert_int_equal(caps.mcast_max, 1427);
	assert_false(caps.multicast);
	assert_true(caps.rx_capacity > 8 && caps.rx_capacity < 1000000);
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		net.node[0].t->conf.netmtu = table[i][0];
		net.node[0].t->interface.mtu = table[i][1];
		net.ops->caps(net.node[0].t, &caps);
		assert_int_equal(caps.mcast_max, table[i][2]);
	}
	net_close(&net);
}

static void udp_tx__ipv6__to_itself_and_from_a_socket(void **state)
{
	struct net net;
	struct cn_transport_caps caps;
	struct sockaddr_storage to;
	socklen_t n;
	int fd = socket(AF_INET6, SOCK_DGRAM, 0);

	(void)state;
	if (fd < 0) {
		print_message("NOT RUN: this host has no IPv6\n");
		skip();
	}
	net_open(&net, &(struct net_want){.n = 1, .ipv6 = true, .only_listed = true});
	net.ops->caps(net.node[0].t, &caps);
	if (net.ops->check(net.node[0].t, false) != CN_LINK_UP) {
		net_close(&net);
		assert_int_equal(close(fd), 0);
		print_message("NOT RUN: this host has no address ::1\n");
		skip();
	}
	assert_int_equal(caps.mcast_max, 1407);
	n = cn_socket_address(&net.peers[0].addr, &to);
	assert_int_equal(sendto(fd, "hello", 5, 0, (struct sockaddr *)&to, n), 5);
	net_receive(&net, 0, 1);
	net_send_one(&net, 0, 1, 57, 3);
	net_poll(&net, 0);
	assert_int_equal(net.node[0].n_got, 2);
	assert_int_equal(cn_frame_len(net.node[0].got[0]), 5);
	assert_true(net_is(net.node[0].got[1], 57, 3));
	assert_int_equal(close(fd), 0);
	net_close(&net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(udp_tx__to_all__every_other_node_receives),
		cmocka_unit_test(udp_tx__to_all__next_node_first),
		cmocka_unit_test(udp_tx__to_one_node__only_it_receives),
		cmocka_unit_test(udp_tx__unknown_node__dealt_with_and_counted),
		cmocka_unit_test(udp_tx__to_itself__comes_back),
		cmocka_unit_test(udp_tx__loop_flag__one_copy_comes_back),
		cmocka_unit_test(udp_tx__loop_full__counted_not_leaked),
		cmocka_unit_test(udp_tx__frames_of_mixed_length_and_token__in_order_everywhere),
		cmocka_unit_test(udp_tx__token_behind_full_frames__rides_in_the_same_send),
		cmocka_unit_test(udp_tx__more_frames_than_one_send_takes__all_arrive),
		cmocka_unit_test(udp_tx__longest_frames__chained_both_ways),
		cmocka_unit_test(udp_tx__buffer_full_at_any_send__each_frame_once_and_in_order),
		cmocka_unit_test(udp_tx__one_send_at_a_time__last_destination_gets_its_turn),
		cmocka_unit_test(udp_tx__given_up_and_another_in_the_same_buffer__goes_to_everyone),
		cmocka_unit_test(udp_tx__other_frame_after_a_full_buffer__goes_to_everyone),
		cmocka_unit_test(udp_tx__device_refuses_segmentation__goes_on_one_by_one),
		cmocka_unit_test(udp_tx__path_takes_less_than_the_link__goes_on_one_by_one),
		cmocka_unit_test(udp_tx__one_destination_fails__others_are_served),
		cmocka_unit_test(udp_rx__source_not_listed__dropped_if_so_configured),
		cmocka_unit_test(udp_rx__empty_datagram__passed_over),
		cmocka_unit_test(udp_rx__pool_empty__counted_and_vital_frames_use_the_reserve),
		cmocka_unit_test(udp_rx__room_for_few__rest_comes_with_the_next_calls),
		cmocka_unit_test(
			udp_discard__more_comes_all_the_time__ends_with_what_can_have_waited),
		cmocka_unit_test(udp_discard__frames_wait__all_thrown_away),
		cmocka_unit_test(udp_check__rebuild__new_sockets_that_work),
		cmocka_unit_test(udp_check__interface_made_anew__new_sockets),
		cmocka_unit_test(udp_open__address_not_there__down_but_open),
		cmocka_unit_test(udp_open__port_in_use__refused_with_its_number),
		cmocka_unit_test(udp_open__bad_node_list__refused),
		cmocka_unit_test(udp_caps__by_family_and_netmtu__longest_first_sent_frame),
		cmocka_unit_test(udp_tx__ipv6__to_itself_and_from_a_socket),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
