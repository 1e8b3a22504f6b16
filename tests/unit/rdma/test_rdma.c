/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Frames over the RDMA transport: to one and to all, by datagram and by connection, in one piece
 * and in several, their buffers while the device reads them, and what is dropped.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_page.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_rq.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/vital.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/bed.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

static void tx__connections__one_and_all(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	assert_int_equal(bed_send(1, 2, 70, 0x11), 1);
	bed_turn(2);
	bed_expect(2, 70, 0x11);
	assert_int_equal(bed[2].n_got, 0);
	assert_int_equal(bed_send(2, CN_TO_ALL, 900, 0x22), 1);
	bed_turn(2);
	bed_expect(1, 900, 0x22);
	bed_expect(3, 900, 0x22);
	assert_int_equal(bed[1].n_got, 0);
	assert_int_equal(bed[1].t->rdma.tx_rc, 2);
	assert_int_equal(bed[1].t->rdma.tx_group, 0);
	assert_int_equal(bed[0].t->rdma.tx_inline, 1);
}

static void tx__multicast__one_datagram_own_copy_dropped(void **state)
{
	(void)state;
	fabric.must_loop_back = true;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed_send(1, CN_TO_ALL, 979, 0x33), 1);
	bed_turn(2);
	bed_expect(2, 979, 0x33);
	bed_expect(3, 979, 0x33);
	assert_int_equal(bed[0].n_got, 0);
	assert_int_equal(bed[0].t->stats.rx_own, 1);
	assert_int_equal(bed[0].t->rdma.tx_group, 1);
	assert_int_equal(bed[0].t->rdma.tx_rc, 0);
	/* A token goes over the connection. */
	assert_int_equal(bed_send(1, 2, 70, 0x34), 1);
	bed_turn(2);
	bed_expect(2, 70, 0x34);
	assert_int_equal(bed[0].t->rdma.tx_rc, 1);
}

static void tx__longer_than_the_mtu__pieces_over_connections(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	for (uint32_t len = 1000; len < 12000; len += 1371) {
		assert_int_equal(bed_send(1, CN_TO_ALL, len, (uint8_t)len), 1);
		bed_turn(2);
		bed_expect(2, len, (uint8_t)len);
		bed_expect(3, len, (uint8_t)len);
	}
	assert_int_equal(bed[0].t->rdma.tx_group, 1);
	assert_true(bed[1].t->rdma.rx_joined >= 5);
}

static void tx__peer_with_shorter_buffers__shorter_pieces(void **state)
{
	(void)state;
	fabric.mtu[0] = IBV_MTU_4096;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_true(bed[0].pc.elem_size > bed[1].pc.elem_size);
	assert_int_equal(bed[0].t->datagram, 1024);
	assert_int_equal(bed_send(1, 2, 4000, 0x44), 1);
	bed_turn(2);
	bed_expect(2, 4000, 0x44);
	assert_int_equal(bed[1].t->rdma.rx_rc, 3); /* how many, and they */
}

/** Nobody takes a longer piece than the longest message, whatever the buffers have room for. */
static void tx__buffers_for_the_longest_message__connected_and_in_one_piece(void **state)
{
	(void)state;
	bed_elem = 65600;
	bed_frames = 32;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed_send(1, 2, CN_FRAME_MAX, 0x45), 1);
	bed_turn(2);
	bed_expect(2, CN_FRAME_MAX, 0x45);
	assert_int_equal(bed[1].t->rdma.rx_rc, 1);
}

static void caps__peer_with_a_smaller_mtu__frames_fit_it(void **state)
{
	static const enum cn_rdma_data all[] = {CN_RDMA_DATA_MULTICAST, CN_RDMA_DATA_RC};
	const struct cn_peer alone = {.node = 1,
		.addr = {.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {10, 0, 0, 1}}};
	struct cn_transport_caps caps;

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(all); i++) {
		bed_reset();
		bed_conf.data = all[i];
		fabric.mtu[0] = IBV_MTU_4096;
		assert_int_equal(bed_open(1, 2), 0);
		bed_ops->caps(bed[0].t, &caps);
		assert_int_equal(caps.mcast_max, 4096 - CN_FRAME_ENCAPSULATION);
		assert_int_equal(bed_open(2, 2), 0);
		bed_turn(500);
		bed_ops->caps(bed[0].t, &caps);
		assert_int_equal(caps.mcast_max, 1024 - CN_FRAME_ENCAPSULATION);
		/* One message each, as datagram or over the connection. */
		assert_int_equal(bed_send(1, CN_TO_ALL, caps.mcast_max, 1), 1);
		bed_turn(2);
		bed_expect(2, caps.mcast_max, 1);
		assert_int_equal(bed[1].t->rdma.rx_joined, 0);
		assert_int_equal(bed_ops->peers_set(bed[0].t, &alone, 1), 0);
		bed_ops->caps(bed[0].t, &caps);
		assert_int_equal(caps.mcast_max, 4096 - CN_FRAME_ENCAPSULATION);
		bed_end();
	}
	bed_reset();
	bed_netmtu = 3000;
	assert_int_equal(bed_open(1, 2), 0);
	bed_ops->caps(bed[0].t, &caps);
	assert_int_equal(caps.mcast_max, 3000 - CN_FRAME_ENCAPSULATION);
}

static void tx__to_ourselves__comes_back(void **state)
{
	struct cn_tx tx = {.to = CN_TO_ALL, .loop = true};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed_send(1, 1, 80, 0x55), 1);
	bed_turn(1);
	bed_expect(1, 80, 0x55);
	tx.frame = cn_pool_alloc(bed[0].pool, 60, CN_POOL_NORMAL);
	memset(tx.frame->data, 0x56, 60);
	assert_int_equal(bed_ops->tx(bed[0].t, &tx, 1), 1);
	cn_pool_put(bed[0].pool, tx.frame);
	bed_turn(2);
	bed_expect(1, 60, 0x56);
	bed_expect(2, 60, 0x56);
	/* What is not taken before the end is given back. */
	assert_int_equal(bed_send(1, 1, 80, 0x57), 1);
	assert_int_equal(cn_loop_drop(&bed[0].t->loop, bed[0].pool), 1);
	assert_int_equal(bed_send(1, 1, 80, 0x57), 1);
	assert_int_equal(bed_ops->discard(bed[0].t), 1);
}

static void discard__frames_behind_other_completions__thrown_away(void **state)
{
	(void)state;
	for (uint32_t sent = CN_RDMA_POLL - 1; sent <= 2 * CN_RDMA_POLL; sent++) {
		bed_reset();
		bed_form(2, CN_RDMA_DATA_RC);
		for (uint32_t i = 0; i < sent; i++) {
			assert_int_equal(bed_send(1, 2, 900, 1), 1);
		}
		for (uint32_t i = 0; i < 5; i++) {
			assert_int_equal(bed_send(2, 1, 70, 2), 1);
		}
		assert_int_equal(bed_ops->discard(bed[0].t), 5);
		bed_turn(1);
		assert_int_equal(bed[0].n_got, 0);
		bed_end();
	}
}

static void tx__nobody_or_nowhere__counted(void **state)
{
	(void)state;
	bed_conf.data = CN_RDMA_DATA_RC;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_send(1, 9, 70, 1), 1);
	assert_int_equal(bed[0].t->stats.tx_no_peer, 1);
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	assert_int_equal(bed_send(1, CN_TO_ALL, 70, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_drop_unreachable, 2);
	assert_null(cn_rdma_link_peer(bed[0].t, 1));
	assert_non_null(cn_rdma_link_peer(bed[0].t, 2));
}

static void tx__frame_under_way__buffer_kept(void **state)
{
	struct cn_rdma_mem *m;
	uint32_t before;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	m = bed[0].t->port->mem;
	before = m->n_free;
	fabric.hold = true;
	/* The pool has it back, but the device reads it still: nobody may get it. */
	assert_int_equal(bed_send(1, 2, 900, 0x61), 1);
	assert_int_equal(m->n_free, before - 1);
	for (uint32_t i = 0; i < 20; i++) {
		struct cn_frame *f = cn_pool_alloc(bed[0].pool, 900, CN_POOL_NORMAL);
		memset(f->data, 0xff, 900);
		cn_pool_put(bed[0].pool, f);
	}
	fabric.hold = false;
	fabric_pump();
	bed_turn(2);
	assert_int_equal(m->n_free, before);
	bed_expect(2, 900, 0x61);
}

static void tx__queues_stuck__pool_keeps_its_buffers(void **state)
{
	struct cn_frame *f[300];
	uint32_t depth;
	uint32_t n = 0;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	depth = bed[0].t->port->sq_depth;
	fabric.hold = true;
	for (uint32_t i = 0; i < depth; i++) {
		assert_int_equal(bed_send(1, 2, 900, 1), 1);
	}
	/* Work requests read as many buffers as fit the queue: the pool has all of its own. */
	while ((f[n] = cn_pool_alloc(bed[0].pool, 900, CN_POOL_RESERVE)) != NULL) {
		n++;
	}
	assert_int_equal(n, bed_frames);
	assert_true(bed[0].t->mem->n_free >= CN_RDMA_COPIES);
	while (n != 0) {
		cn_pool_put(bed[0].pool, f[--n]);
	}
	fabric.hold = false;
}

static void tx_direct__two_nodes_then_stuck_queues__the_ring_keeps_its_share(void **state)
{
	struct cn_burst b = {.n = 1, .n_to = 2, .to = {2, 3}};
	uint32_t sent = 0;

	(void)state;
	bed_share_key(1);
	bed_form(3, CN_RDMA_DATA_RC);
	b.frame[0] = cn_pool_alloc(bed[0].pool, 700, CN_POOL_NORMAL);
	memset(b.frame[0]->data, 0x31, 700);
	assert_int_equal(bed_ops->tx_direct(bed[0].t, &b), 2);
	bed_turn(2);
	bed_expect(2, 700, 0x31);
	bed_expect(3, 700, 0x31);

	fabric.hold = true;
	b.n_to = 1;
	for (uint32_t i = 0; i < 2 * CN_RDMA_DIRECT; i++) {
		sent += bed_ops->tx_direct(bed[0].t, &b);
	}
	assert_int_equal(sent, CN_RDMA_DIRECT);
	b.n_to = 2;
	assert_int_equal(bed_ops->tx_direct(bed[0].t, &b), 1);
	for (uint32_t i = 0; i < bed[0].t->port->window + CN_RDMA_RESERVE; i++) {
		assert_int_equal(bed_send(1, 2, 700, 1), 1);
	}
	assert_int_equal(bed[0].t->rdma.tx_drop_full, 0);
	cn_pool_put(bed[0].pool, b.frame[0]);
	fabric.hold = false;
}

static void tx__frame_of_the_control_plane__copied(void **state)
{
	uint8_t bytes[700];
	struct cn_frame f = {.data = bytes, .len = 700, .total = 700, .home = CN_PLANE_CONTROL};
	struct cn_tx tx = {.frame = &f, .to = 2};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.hold = true;
	memset(bytes, 0x71, sizeof bytes);
	assert_int_equal(bed_ops->tx(bed[0].t, &tx, 1), 1);
	memset(bytes, 0, sizeof bytes);
	fabric.hold = false;
	fabric_pump();
	bed_turn(2);
	bed_expect(2, 700, 0x71);
	assert_int_equal(bed[0].t->rdma.tx_copied, 1);
	/* Without a buffer it is lost. */
	struct cn_rdma_mem *m = bed[0].t->port->mem;
	uint32_t n_free = m->n_free;
	m->n_free = 0;
	assert_int_equal(bed_ops->tx(bed[0].t, &tx, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_drop_nobuf, 1);
	m->n_free = n_free;
}

static void tx__batches__few_posts_few_signals(void **state)
{
	struct cn_tx tx[20];

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < 20; i++) {
		tx[i] = (struct cn_tx){.to = 2, .frame = cn_pool_alloc(bed[0].pool, 900, 0)};
		memset(tx[i].frame->data, (int)i, 900);
	}
	uint64_t posts = bed[0].t->rdma.tx_posts;
	uint64_t signalled = bed[0].t->rdma.tx_signalled;
	assert_int_equal(bed_ops->tx(bed[0].t, tx, 20), 20);
	assert_int_equal(bed[0].t->rdma.tx_posts - posts, 2);
	assert_int_equal(bed[0].t->rdma.tx_signalled - signalled, 2);
	for (uint32_t i = 0; i < 20; i++) {
		cn_pool_put(bed[0].pool, tx[i].frame);
	}
	bed_turn(2);
	assert_int_equal(bed[1].n_got, 20);
	for (uint32_t i = 0; i < 20; i++) {
		assert_int_equal(bed[1].got[i]->data[0], i);
	}
}

static void tx__queue_of_a_peer_full__its_loss_alone(void **state)
{
	uint32_t depth;

	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	depth = bed[0].t->port->sq_depth;
	fabric.hold = true;
	for (uint32_t i = 0; i < depth; i++) {
		assert_int_equal(bed_send(1, 2, 70, 1), 1);
	}
	assert_int_equal(bed[0].t->rdma.tx_drop_full, 0);
	assert_int_equal(bed_send(1, CN_TO_ALL, 70, 2), 1);
	assert_int_equal(bed[0].t->rdma.tx_drop_full, 1);
	fabric.hold = false;
	fabric_pump();
	bed_turn(4);
	bed_expect(3, 70, 2);
	assert_int_equal(bed_connected(1), 2);
	bed_clear(2);
	assert_int_equal(bed_send(1, 2, 70, 3), 1);
	bed_turn(2);
	bed_clear(2);
	assert_int_equal(bed[0].t->rdma.tx_drop_full, 1);
}

static void tx__datagrams_stuck__offered_again(void **state)
{
	uint32_t depth;

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	depth = bed[0].t->port->ud_depth;
	fabric.hold = true;
	for (uint32_t i = 0; i < depth; i++) {
		assert_int_equal(bed_send(1, CN_TO_ALL, 300, 1), 1);
	}
	assert_int_equal(bed_send(1, CN_TO_ALL, 300, 2), 0);
	assert_int_equal(bed[0].t->stats.tx_again, 1);
	fabric.hold = false;
	fabric_pump();
	assert_int_equal(bed_send(1, CN_TO_ALL, 300, 2), 1);
	bed_turn(40);
	assert_true(cn_rdma_sq_room(&bed[0].t->ud) >= depth - CN_RDMA_SIGNAL);
}

static void rx__datagram_and_token__datagram_first(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed_send(1, 2, 70, 0x81), 1);
	assert_int_equal(bed_send(1, CN_TO_ALL, 70, 0x82), 1);
	bed_turn(1);
	assert_int_equal(bed[1].n_got, 2);
	assert_int_equal(bed[1].got[0]->data[0], 0x82);
	assert_int_equal(bed[1].got[1]->data[0], 0x81);
}

static void rx__datagrams_of_strangers__dropped(void **state)
{
	struct cn_transport *t;
	uint8_t bytes[64] = {0};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	t = bed[0].t;
	fabric_inject(1, 0, bytes, 0, true, 2);
	fabric_inject(1, 0, bytes, 64, true, 9);
	fabric_inject(1, 0, bytes, 64, false, 0);
	fabric_inject(0, 0, bytes, 64, true, 1);
	fabric_inject(2, 0, bytes, 64, true, 2); /* in the name of node 2, from elsewhere */
	bed_turn(1);
	assert_int_equal(bed[0].n_got, 0);
	assert_int_equal(t->rdma.rx_drop_short, 1);
	assert_int_equal(t->rdma.rx_drop_source, 3);
	assert_int_equal(t->stats.rx_own, 1);
	fabric_inject(1, 0, bytes, 64, true, 2);
	bed_turn(1);
	bed_expect(1, 64, 0);
	/* Every buffer came back. */
	assert_true(t->port->srq_depth - t->srq_posted < CN_RDMA_REFILL);
	assert_int_equal(t->mem->n_free + t->srq_posted + t->rq_posted, t->mem->n);
}

/** The peer of node 1 says something about what follows. */
static void inject_word(uint32_t word)
{
	uint32_t bytes = htonl(word);

	fabric_inject_rc(0, &bytes, sizeof bytes);
}

static void rx__pieces_against_the_rules__connection_ended(void **state)
{
	uint8_t bytes[2000] = {0};
	const struct cn_rdma_stats *s;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	s = &bed[0].t->rdma;
	inject_word(CN_RDMA_WORD_PIECES | 2);
	fabric_inject_rc(0, bytes, 40); /* too short for a frame's beginning */
	bed_turn(1);
	assert_int_equal(s->rx_drop_short, 1);
	bed_turn(40);
	assert_int_equal(bed_connected(1), 1);
	inject_word(CN_RDMA_WORD_PIECES | 34);
	for (uint32_t i = 0; i < 34; i++) {
		fabric_inject_rc(0, bytes, 2000);
	}
	bed_turn(1);
	assert_int_equal(s->rx_drop_long, 1);
	assert_int_equal(s->rx_drop_stale, 1); /* the last one: nothing more of it is read */
	bed_turn(40);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].n_got, 0);
	assert_int_equal(bed[0].t->mem->n_free + bed[0].t->srq_posted + bed[0].t->rq_posted,
		bed[0].t->mem->n);
}

static void rx__words_against_the_rules__connection_ended(void **state)
{
	static const uint32_t words[] = {CN_RDMA_WORD_PIECES, CN_RDMA_WORD_PIECES | 1,
		CN_RDMA_WORD_PIECES | (CN_RDMA_PIECES_MAX + 1), 0, UINT32_MAX};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(words); i++) {
		inject_word(words[i]);
		bed_turn(1);
		assert_int_equal(bed[0].t->rdma.suspicions, i + 1);
		bed_turn(300);
		assert_int_equal(bed_connected(1), 1);
	}
	assert_int_equal(bed[0].t->rdma.rx_drop_long, 3);
	assert_int_equal(bed[0].t->rdma.rx_drop_short, 2);
	assert_int_equal(bed[0].n_got, 0);
	assert_int_equal(bed[0].t->mem->n_free + bed[0].t->srq_posted + bed[0].t->rq_posted,
		bed[0].t->mem->n);
}

static void rx__pool_full__dropped_and_given_back(void **state)
{
	struct cn_frame *f[300];
	uint32_t n = 0;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	while ((f[n] = cn_pool_alloc(bed[1].pool, 10, CN_POOL_NORMAL)) != NULL) {
		n++;
	}
	assert_int_equal(bed_send(1, 2, 100, CN_WIRE_MCAST), 1);
	assert_int_equal(bed_send(1, 2, 1500, 2), 1); /* of the reserve, however long */
	bed_turn(2);
	bed_expect(2, 1500, 2);
	assert_int_equal(bed[1].t->stats.rx_drop_nobuf, 1);
	while (n != 0) {
		cn_pool_put(bed[1].pool, f[--n]);
	}
	assert_int_equal(bed[1].t->mem->n_free + bed[1].t->srq_posted + bed[1].t->rq_posted,
		bed[1].t->mem->n);
}

static void refill__refused_or_starved__again_later(void **state)
{
	struct cn_transport *t;
	uint32_t n_free;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	t = bed[0].t;
	fabric_lose_receives(0, 64);
	t->srq_posted -= 64;
	fabric.fail[FABRIC_RECV] = 1;
	fabric.error = ENOMEM;
	cn_rdma_rq_refill(t);
	assert_int_equal(t->rdma.post_errors, 1);
	n_free = t->mem->n_free;
	t->mem->n_free = 3;
	cn_rdma_rq_refill(t);
	assert_int_equal(t->rdma.starved, 1);
	t->mem->n_free = n_free;
	cn_rdma_rq_refill(t);
	assert_true(t->port->srq_depth - t->srq_posted < CN_RDMA_REFILL);
}

static void wait_arm__completion_in_between__no_sleep(void **state)
{
	int fds[2];

	(void)state;
	bed_conf.block = true;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed_ops->wait_fds(bed[1].t, fds, 2), 2);
	bed_turn(2);
	(void)bed_ops->wait_arm(bed[1].t); /* what is left of connecting */
	assert_true(bed_ops->wait_arm(bed[1].t));
	assert_true(fabric.n_armed != 0);
	assert_int_equal(bed_send(1, 2, 70, 5), 1);
	assert_false(bed_ops->wait_arm(bed[1].t)); /* armed, looked at again, found */
	assert_false(bed_ops->wait_arm(bed[1].t)); /* and not forgotten */
	bed_turn(1);
	bed_expect(2, 70, 5);
	assert_int_equal(bed_send(2, 2, 70, 6), 1);
	assert_false(bed_ops->wait_arm(bed[1].t)); /* our own to ourselves */
	bed_turn(1);
	bed_clear(2);
	cn_rdma_note_put(
		&bed[1].t->to_data, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_PORT, .a = 1});
	assert_false(bed_ops->wait_arm(bed[1].t)); /* the manager has something to say */
}

static void wait_fds__spin__only_polled(void **state)
{
	int fds[2];

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed_ops->wait_fds(bed[0].t, fds, 2), -ENOTSUP);
}

static void caps__mtu_and_queue__as_the_device_has_them(void **state)
{
	struct cn_transport_caps c;

	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	bed_ops->caps(bed[0].t, &c);
	assert_int_equal(c.link_mtu, 1024);
	assert_int_equal(c.mcast_max, 979);
	assert_int_equal(c.rx_capacity, 2 * 64);
	assert_int_equal(c.window, 64);
	assert_true(c.multicast);
	bed_close(1);
	bed_netmtu = 1500;
	fabric.no_groups = true;
	assert_int_equal(bed_open(1, 2), 0);
	bed_ops->caps(bed[0].t, &c);
	assert_int_equal(c.mcast_max, 1455);
	assert_false(c.multicast);
}

static void page__names_and_values__side_by_side(void **state)
{
	struct cn_stats_page *p = calloc(1, sizeof *p);
	uint32_t seen = 0;

	(void)state;
	assert_non_null(p);
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	cn_stats_page_init(p);
	cn_rdma_page_names(bed[0].t, p);
	bed_kill(3);
	bed_turn(10);
	cn_rdma_page_publish(bed[0].t, p);
	for (uint32_t i = 0; i < p->n; i++) {
		const struct cn_stat *s = &p->stat[i];
		seen += strcmp(s->name, "rdma.mtu") == 0 && s->value == 1024;
		seen += strcmp(s->name, "rdma.connected") == 0 && s->value == 1;
		seen += strcmp(s->name, "rdma.group") == 0 && s->value == 1;
		seen += strcmp(s->name, "rdma.suspicions") == 0 && s->value == 1;
		seen += strcmp(s->name, "rdma.cm_established") == 0 && s->value == 2;
		seen += strcmp(s->name, "rdma.device.fake0") == 0 && s->value == 1;
		seen += strcmp(s->name, "rdma.gid_low") == 0 && s->value == 0xffff0a000001;
		/* Those that are not connected come first. */
		seen += strcmp(s->name, "rdma.peer.0.node") == 0 && s->value == 3;
		seen += strcmp(s->name, "rdma.peer.0.state") == 0 &&
			s->value == CN_RDMA_PAGE_DATAGRAM;
		seen += strcmp(s->name, "rdma.peer.1.node") == 0 && s->value == 2;
		seen += strcmp(s->name, "rdma.peer.1.state") == 0 &&
			s->value == CN_RDMA_PAGE_CONNECTED;
		seen += strcmp(s->name, "rdma.peer.2.node") == 0 && s->value == 0;
	}
	assert_int_equal(seen, 12);
	free(p);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		CASE(tx__connections__one_and_all),
		CASE(tx__multicast__one_datagram_own_copy_dropped),
		CASE(tx__longer_than_the_mtu__pieces_over_connections),
		CASE(tx__peer_with_shorter_buffers__shorter_pieces),
		CASE(tx__buffers_for_the_longest_message__connected_and_in_one_piece),
		CASE(caps__peer_with_a_smaller_mtu__frames_fit_it),
		CASE(tx__to_ourselves__comes_back),
		CASE(discard__frames_behind_other_completions__thrown_away),
		CASE(tx__nobody_or_nowhere__counted),
		CASE(tx__frame_under_way__buffer_kept),
		CASE(tx__queues_stuck__pool_keeps_its_buffers),
		CASE(tx_direct__two_nodes_then_stuck_queues__the_ring_keeps_its_share),
		CASE(tx__frame_of_the_control_plane__copied),
		CASE(tx__batches__few_posts_few_signals),
		CASE(tx__queue_of_a_peer_full__its_loss_alone),
		CASE(tx__datagrams_stuck__offered_again),
		CASE(rx__datagram_and_token__datagram_first),
		CASE(rx__datagrams_of_strangers__dropped),
		CASE(rx__pieces_against_the_rules__connection_ended),
		CASE(rx__words_against_the_rules__connection_ended),
		CASE(rx__pool_full__dropped_and_given_back),
		CASE(refill__refused_or_starved__again_later),
		CASE(wait_arm__completion_in_between__no_sleep),
		CASE(wait_fds__spin__only_polled),
		CASE(caps__mtu_and_queue__as_the_device_has_them),
		CASE(page__names_and_values__side_by_side),
	};
#undef CASE

	return BED_RUN(tests);
}
