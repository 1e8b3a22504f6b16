/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport against what cards do and soft RoCE does not: missing features, small limits,
 * independent queue pairs, addresses that change.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_depth.h"
#include "rings/base/packet.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/bed.h"

#include <errno.h>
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

static void check_arrives(uint32_t from, uint32_t to, uint32_t len)
{
	assert_int_equal(bed_send(from, to, len, 7), 1);
	bed_turn(2);
	bed_expect(to, len, 7);
}

/** The device has exactly the buffers that the transport thinks it has. */
static void check_buffers(uint32_t node)
{
	const struct cn_transport *t = bed[node - 1].t;

	assert_int_equal(fabric_posted(node - 1), t->srq_posted + t->rq_posted);
	bed_nothing_leaked(node);
}

/* Receive queues. */

static void receive_queues__as_the_family_has_them__many_frames_arrive(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < 1000; i++) {
		check_arrives(2, 1, 900);
	}
	assert_int_equal(bed[0].t->rq_posted == 0, fabric_family->shared_queues);
	check_buffers(1);
	bed_kill(3);
	bed_turn(100);
	check_buffers(1);
}

static void receive_queues__shared_one_reported_but_refused__own_ones(void **state)
{
	(void)state;
	fabric.fail[FABRIC_SRQ] = UINT32_MAX;
	fabric.error = EOPNOTSUPP;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	check_arrives(1, 2, 900);
	assert_int_equal(bed[1].t->port->rq_depth, CN_RDMA_RESERVE);
	check_buffers(2);
}

static void receive_queues__own_one_not_filled__filled_later(void **state)
{
	(void)state;
	fabric.fail[FABRIC_SRQ] = UINT32_MAX;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	fabric.fail[FABRIC_RECV] = 6;
	bed_turn(50);
	assert_int_equal(fabric.fail[FABRIC_RECV], 0);
	assert_true(bed[0].t->rq_posted > bed[0].t->port->rq_depth - CN_RDMA_REFILL);
	check_arrives(2, 1, 900);
	check_buffers(1);
}

static void receive_queues__any_number_of_nodes__memory_bounded(void **state)
{
	struct cn_rdma_port *p;

	(void)state;
	fabric.fail[FABRIC_SRQ] = UINT32_MAX;
	bed_conf.window = 512;
	assert_int_equal(bed_open(1, 2), 0);
	p = bed[0].t->port;
	p->attr.max_cqe = 1 << 20;
	for (uint32_t n = 1; n <= CN_NODES_MAX; n++) {
		assert_int_equal(cn_rdma_depth_settle(p, n, bed_errbuf, sizeof bed_errbuf), 0);
		assert_true(p->rq_buffers <= 16384 && n * p->rq_depth <= p->rq_buffers);
		assert_true(p->rx_capacity < p->rq_depth);
		assert_true(n > 8 || p->rx_capacity == 1024);
	}
}

static void stop__message_half_received__buffer_returns(void **state)
{
	static const enum ibv_qp_type types[] = {IBV_QPT_RC, IBV_QPT_UD};

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		fabric_half_receive(0, types[i]);
		fabric_async_qp(0, IBV_EVENT_QP_FATAL, types[i]);
		bed_turn(300);
		assert_int_equal(bed_connected(1), 1);
		check_buffers(1);
	}
}

/* Chelsio's driver refuses that for a sound queue pair whose peer is closing it. */
static void stop__refused_on_iwarp__port_stays_open(void **state)
{
	(void)state;
	fabric.iwarp = true;
	bed_form(2, CN_RDMA_DATA_AUTO);
	fabric.fail[FABRIC_MODIFY] = 1;
	fabric_async_qp(0, IBV_EVENT_QP_FATAL, IBV_QPT_RC);
	bed_turn(1000);
	assert_int_equal(fabric.fail[FABRIC_MODIFY], 0);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].t->cm.stats.reopened, 0);
}

static void stop__refused_with_a_message_half_received__buffer_returns(void **state)
{
	static const enum ibv_qp_type types[] = {IBV_QPT_RC, IBV_QPT_UD};

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(types); i++) {
		fabric_half_receive(0, types[i]);
		fabric.fail[FABRIC_MODIFY] = 1;
		fabric_async_qp(0, IBV_EVENT_QP_FATAL, types[i]);
		bed_turn(1000);
		assert_int_equal(bed_connected(1), 1);
		check_buffers(1);
	}
}

/** Node 2 is the one that is asked, so its new listener has to listen. */
static void revive__refused_at_the_node_that_is_asked__connected_again(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	bed_turn(1000);
	fabric.stays_in_error = true;
	fabric_async_qp(1, IBV_EVENT_QP_FATAL, IBV_QPT_UD);
	bed_turn(3000);
	assert_int_equal(bed[1].t->cm.stats.reopened, 1);
	assert_int_equal(bed_connected(1) + bed_connected(2), 2);
}

static void stop__last_receive_never_reported__ends_anyway(void **state)
{
	(void)state;
	fabric.no_last_wqe = true;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	uint32_t n_open = fabric.n_open;
	fabric_async_qp(0, IBV_EVENT_QP_FATAL, IBV_QPT_RC);
	fabric_async_qp(0, IBV_EVENT_QP_FATAL, IBV_QPT_UD);
	bed_turn(300);
	assert_int_equal(fabric_started(0), 2);
	assert_int_equal(fabric.n_open, n_open);
	check_arrives(2, 1, 900);
}

/* Limits. */

static void inline_size__limited__largest_that_fits(void **state)
{
	(void)state;
	errno = 0;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed[0].t->port->inline_max, fabric_family->inline_max < 128 ? 96 : 256);
	check_arrives(1, 2, 96);
}

static void inline_size__none__everything_from_buffers(void **state)
{
	(void)state;
	fabric.inline_max = 1;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	check_arrives(1, 2, 70);
	check_arrives(1, 2, 5000);
	assert_int_equal(bed[0].t->rdma.tx_inline, 0);
	check_buffers(1);
}

static void window__queues_are_short__follows_and_says_so(void **state)
{
	struct cn_transport_caps caps;

	(void)state;
	bed_conf.window = 1024;
	fabric.max_wr = 1024;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	bed_ops->caps(bed[0].t, &caps);
	assert_int_equal(caps.window, 384);
	assert_int_equal(caps.rx_capacity, 768);
	assert_int_equal(bed[0].t->port->srq_depth, 1024);
	assert_non_null(strstr(bed_errbuf, "limit the window to 384 frames instead of 1024"));
	check_arrives(1, 2, 900);
}

static void completion_queue__cannot_grow__port_reopened_with_a_larger_one(void **state)
{
	struct cn_peer peers[12] = {0};

	(void)state;
	fabric.fail[FABRIC_CQ_RESIZE] = UINT32_MAX;
	fabric.error = EOPNOTSUPP;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(peers); i++) {
		/* The added nodes share the address of a host that does not answer. */
		peers[i] = (struct cn_peer){.node = i + 1,
			.addr = {.family = CN_FAMILY_IPV4,
				.port = 5405,
				.bytes = {10, 0, 0, (uint8_t)CN_MIN(i + 1, 3U)}}};
	}
	fabric.silent[2] = true;
	assert_int_equal(bed_ops->peers_set(bed[0].t, peers, CN_ARRAY_LEN(peers)), 0);
	bed_turn(500);
	assert_int_equal(bed[0].t->port->n_qps, CN_ARRAY_LEN(peers) - 1);
	assert_int_equal(bed[0].t->cm.stats.qp_failed, 0);
	assert_int_equal(bed[0].t->cm.stats.reopened, 1);
	check_arrives(1, 2, 900);
}

static void buffers__data_received__on_a_cache_line(void **state)
{
	static const enum cn_rdma_data ways[] = {CN_RDMA_DATA_MULTICAST, CN_RDMA_DATA_RC};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(ways); i++) {
		bed_reset();
		bed_form(2, ways[i]);
		assert_int_equal(bed_send(1, CN_TO_ALL, 900, 1), 1);
		bed_turn(1);
		assert_int_equal(bed[1].n_got, 1);
		assert_int_equal((uintptr_t)bed[1].got[0]->data % CN_CACHE_LINE, 0);
		bed_end();
	}
}

static void open__driver_or_address_comes_late__a_later_attempt_works(void **state)
{
	static const struct {
		enum fabric_call call;
		int error;
	} late[] = {{FABRIC_CHANNEL, ENODEV}, {FABRIC_CHANNEL, ENOENT}, {FABRIC_BIND, ENODEV},
		{FABRIC_BIND, EADDRNOTAVAIL}};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(late); i++) {
		fabric.fail[late[i].call] = 1;
		fabric.error = late[i].error;
		assert_int_equal(bed_open(1, 2), -EADDRNOTAVAIL);
		assert_int_equal(fabric.n_open, 0);
	}
	bed_form(2, CN_RDMA_DATA_AUTO);
}

static void events__of_the_embedding_application__are_left_to_it(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	fabric.n_foreign_events = 1;
	bed_turn(200);
	assert_int_equal(fabric.n_foreign_events, 1);
	assert_int_equal(bed[0].t->cm.stats.reopened, 0);
}

static uint64_t count_fallbacks(void)
{
	static struct cn_stats_page page;

	memset(&page, 0, sizeof page);
	cn_stats_page_init(&page);
	bed_turn(5);
	bed_ops->page_names(bed[0].t, &page);
	bed_ops->page_publish(bed[0].t, &page);
	return cn_stats_page_value(&page, "rdma.group_fallbacks", UINT64_MAX);
}

/** Asserts how many nodes node 1 shows as fallbacks, and what it logs once that has lasted. */
static void expect_fallbacks(uint64_t n, const char *logs)
{
	char line[CN_RDMA_REPORT_LEN];

	assert_int_equal(count_fallbacks(), n);
	bed_turn(1000);
	assert_false(bed_ops->next_log(bed[0].t, line, sizeof line));
	bed_turn(2100);
	assert_true(bed_ops->next_log(bed[0].t, line, sizeof line));
	assert_non_null(strstr(line, logs));
}

static void multicast__falls_back__shown_and_logged(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_AUTO);
	assert_int_equal(bed_ops->check(bed[2].t, false), CN_LINK_UP);
	assert_int_equal(bed_ops->check(bed[2].t, false), CN_LINK_UP);
	expect_fallbacks(1, "to 1 of the nodes by connection, because multicast does not reach");
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, 1), 1);
	assert_int_equal(bed_send(3, CN_TO_ALL, 200, 1), 1);
	expect_fallbacks(0, "no longer falls back");
	fabric.fail[FABRIC_JOIN] = UINT32_MAX;
	fabric_async(0, IBV_EVENT_SM_CHANGE);
	expect_fallbacks(2, "cannot join the multicast group");
}

static void multicast__the_kernel_supports_no_join__named_and_not_tried_again(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_AUTO);
	fabric.error = 524;
	fabric.fail[FABRIC_JOIN] = UINT32_MAX;
	fabric_async(0, IBV_EVENT_GID_CHANGE);
	expect_fallbacks(1, "RoCE v2 with IPv6");
	assert_int_equal(bed[0].t->cm.stats.join_failed, 1);
	fabric.fail[FABRIC_JOIN] = 0;
	fabric_async(0, IBV_EVENT_GID_CHANGE);
	bed_turn(10);
	assert_non_null(bed[0].t->group);
}

static void multicast__peer_has_chosen_connections__no_fallback(void **state)
{
	(void)state;
	for (uint32_t i = 1; i <= 2; i++) {
		bed_conf.data = i == 1 ? CN_RDMA_DATA_AUTO : CN_RDMA_DATA_RC;
		assert_int_equal(bed_open(i, 2), 0);
	}
	bed_turn(30);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(count_fallbacks(), 0);
}

static void thread_domain__offered_or_refused__connections_work(void **state)
{
	static const enum fabric_call refused[] = {FABRIC_PARENT, FABRIC_LOCKLESS_QP};

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(fabric.n_lockless, fabric_family->thread_domains ? 2 : 0);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(refused); i++) {
		bed_end();
		bed_reset();
		fabric.fail[refused[i]] = UINT32_MAX;
		bed_form(2, CN_RDMA_DATA_MULTICAST);
		assert_int_equal(fabric.n_lockless, 0);
		check_arrives(1, 2, 70);
	}
}

/* Paths and addresses. */

static void path_mtu__ports_differ__long_frames_pass_both_ways(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 2; i++) {
		bed_reset();
		fabric.mtu[i] = IBV_MTU_4096;
		bed_form(2, CN_RDMA_DATA_RC);
		check_arrives(1, 2, 4000);
		check_arrives(2, 1, 4000);
		assert_int_equal(bed[0].n_lost + bed[1].n_lost, 0);
		bed_end();
	}
}

/** Ends node 1's connection and lets no other form, so that datagrams carry all. */
static void disconnect(void)
{
	fabric.fail[FABRIC_CONNECT] = UINT32_MAX;
	fabric_async_qp(0, IBV_EVENT_QP_FATAL, IBV_QPT_RC);
	bed_turn(200);
	assert_int_equal(bed_connected(1), 0);
}

static void address_handle__peer_has_a_new_card__datagrams_reach_it(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	bed_kill(2);
	bed_turn(100);
	fabric.mac[1]++;
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(500);
	assert_int_equal(bed_connected(1), 1);
	disconnect();
	check_arrives(1, 2, 70);
	assert_int_equal(bed[0].t->port->n_ah, 2); /* the peer's and the group's */
}

static void address_handle__datagram_under_way__closed_after_it(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	disconnect();
	fabric.hold = true;
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	fabric.fail[FABRIC_CONNECT] = 0;
	bed_turn(500);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].t->port->n_ah, 3);
	fabric.hold = false;
	fabric_pump();
	bed_turn(3);
	bed_expect(2, 70, 1);
	assert_int_equal(bed[0].t->port->n_ah, 2);
}

static void address_handle__global_header_required__node_that_was_heard_is_answered(void **state)
{
	(void)state;
	fabric.infiniband = true;
	fabric.fail[FABRIC_CONNECT] = UINT32_MAX;
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(10);
	assert_int_equal(bed_send(2, CN_TO_ALL, 70, 2), 1);
	bed_turn(3);
	bed_expect(1, 70, 2);
	assert_int_equal(bed[0].t->cm.stats.ah_failed, 0);
	check_arrives(1, 2, 70);
}

static void check_class(uint32_t from, uint32_t to, uint8_t type, uint8_t class, uint8_t level)
{
	assert_int_equal(bed_send(from, to, 70, type), 1);
	assert_int_equal(fabric.last_class, class);
	assert_int_equal(fabric.last_level, level);
}

static void classes__token_has_its_own__data_keeps_the_other(void **state)
{
	enum { TOKEN = 0, DATA = 1, JOIN = 3 };

	(void)state;
	for (uint32_t rc = 0; rc < 2; rc++) {
		bed_reset();
		bed_conf.traffic_class = 104;
		bed_conf.service_level = 3;
		bed_conf.control_traffic_class = 192;
		bed_conf.control_service_level = 6;
		bed_form(2, rc != 0 ? CN_RDMA_DATA_RC : CN_RDMA_DATA_MULTICAST);
		for (uint32_t from = 1; from <= 2; from++) {
			check_class(from, CN_TO_ALL, DATA, 104, 3);
			check_class(from, 3 - from, TOKEN, rc != 0 ? 104 : 192, rc != 0 ? 3 : 6);
			check_class(from, CN_TO_ALL, JOIN, rc != 0 ? 104 : 192, rc != 0 ? 3 : 6);
		}
		bed_end();
	}
}

/** Node 1 sends a direct datagram to nodes 2 and 3. @return to how many it has left */
static uint32_t send_direct(void)
{
	struct cn_frame *f = bed_direct(1, 700, 1);
	uint32_t sent = bed_ops->tx_direct(
		bed[0].t, &(struct cn_burst){.frame = {f}, .n = 1, .to = {2, 3}, .n_to = 2});
	cn_pool_put(bed[0].pool, f);
	return sent;
}

static void direct__multicast__in_the_class_of_data(void **state)
{
	(void)state;
	for (uint32_t turn = 0; turn < 3; turn++) {
		uint8_t data_class = turn == 0 ? 0 : 104;

		bed_reset();
		bed_conf.traffic_class = data_class;
		bed_conf.control_traffic_class = 192;
		bed_conf.control_service_level = 6;
		fabric.plain_cards = true;
		if (turn >= 2) {
			bed_share_key(1);
		}
		bed_form(3, CN_RDMA_DATA_MULTICAST);
		assert_int_equal(send_direct(), 2);
		assert_int_equal(fabric.last_class, data_class);
		assert_int_equal(fabric.last_level, 0);
		bed_turn(2);
		assert_true(bed[1].n_got == 1 && bed[2].n_got == 1);
		bed_end();
	}
}

static void direct__catch_up_fills_the_queue__tokens_do_not_wait(void **state)
{
	const struct cn_rdma_sq *connection;
	uint32_t sent = 0;
	uint32_t head;

	(void)state;
	fabric.plain_cards = true;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	connection = &bed[0].t->peer[0].link->sq;
	head = connection->head;
	fabric.hold = true;
	for (uint32_t i = 0; i < CN_RDMA_DIRECT; i++) {
		sent += send_direct();
	}
	for (uint32_t i = 1; i <= 3; i++) {
		assert_int_equal(bed_send(1, 2, 70, CN_WIRE_TOKEN), 1);
		assert_int_equal(connection->head, head + i);
	}
	assert_int_equal(sent, CN_RDMA_DIRECT);
	fabric.hold = false;
}

static void direct__group_is_not_forwarded__does_not_hide_that(void **state)
{
	(void)state;
	fabric.deaf[1] = true;
	fabric.plain_cards = true;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(bed_ops->check(bed[1].t, false), CN_LINK_UP);
		assert_int_equal(send_direct(), 2);
		bed_turn(3);
	}
	bed_clear(2);
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, CN_WIRE_MCAST), 1);
	bed_turn(2);
	bed_expect(2, 200, CN_WIRE_MCAST);
}

static void direct__slow_link__has_room_for_what_it_takes_and_again_later(void **state)
{
	(void)state;
	for (uint32_t turn = 0; turn < 2; turn++) {
		struct cn_burst b = {.n = CN_BURST_FRAMES, .to = {2, 3}, .n_to = 2};
		struct cn_room room;

		bed_reset();
		fabric.plain_cards = true;
		bed_form(3, turn == 0 ? CN_RDMA_DATA_MULTICAST : CN_RDMA_DATA_RC);
		b.frame[0] = bed_direct(1, 700, 1);
		for (uint32_t i = 1; i < b.n; i++) {
			b.frame[i] = b.frame[0];
		}
		fabric.hold = true;
		while ((room = bed_ops->direct_room(bed[0].t, &b, 2)).n != 0) {
			b.n = CN_MIN(b.n, room.n);
			assert_int_equal(bed_ops->tx_direct(bed[0].t, &b), 2 * b.n);
		}
		assert_true(room.device);
		fabric.hold = false;
		fabric_pump();
		assert_true(bed_ops->direct_room(bed[0].t, &b, 2).n >= b.n);
		cn_pool_put(bed[0].pool, b.frame[0]);
		bed_end();
	}
}

/* Optional flags. */

static void flags__granted_or_refused__frames_arrive(void **state)
{
	(void)state;
	for (uint32_t refuses = 0; refuses < 2; refuses++) {
		bed_reset();
		fabric.no_relaxed_ordering = refuses;
		fabric.must_loop_back = refuses;
		bed_form(2, CN_RDMA_DATA_MULTICAST);
		assert_int_equal((fabric.last_access & IBV_ACCESS_RELAXED_ORDERING) == 0, refuses);
		assert_int_equal(bed_send(1, CN_TO_ALL, 700, 5), 1);
		bed_turn(2);
		bed_expect(2, 700, 5);
		assert_int_equal(bed[0].t->stats.rx_own, refuses || !fabric_family->hardware);
		bed_end();
	}
}

/* The log. */

static void check_logged(const char *text)
{
	char line[CN_RDMA_REPORT_LEN];

	assert_true(bed_ops->next_log(bed[0].t, line, sizeof line));
	if (strstr(line, text) == NULL) {
		fail_msg("logged: %s", line);
	}
}

static void log__device_fails__its_own_words_once(void **state)
{
	char line[CN_RDMA_REPORT_LEN];

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	fabric.fail[FABRIC_QP] = 3;
	fabric.error = ENOMEM;
	fabric_bad_receive(0, IBV_WC_LOC_LEN_ERR);
	bed_turn(500);
	check_logged("to node 2 failed (local length error, vendor error 0x0)");
	check_logged("fake0 cannot create a queue pair for node 2: Cannot allocate memory");
	fabric_fatal(0);
	bed_turn(1000);
	check_logged("fake0 reports \"local catastrophic error\"");
	check_logged("fake0 cannot register the memory: Input/output error");
	assert_false(bed_ops->next_log(bed[0].t, line, sizeof line));
}

/* The token. */

/** @return work requests that node 1 has posted to its connection */
static uint32_t posted_to_peer(void)
{
	return bed[0].t->peer[0].link->sq.head;
}

/** Datagrams of node 1 are stuck, and its second token since then is held. */
static void hold_a_token(void)
{
	bed_conf.block = true;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	uint32_t before = posted_to_peer();
	fabric.hold = true;
	assert_int_equal(bed_send(1, CN_TO_ALL, 900, 1), 1);
	assert_int_equal(bed_send(1, 2, 70, 2), 1);
	assert_int_equal(posted_to_peer(), before + 1); /* the first does not wait */
	assert_int_equal(bed_send(1, 2, 70, 3), 1);
	bed_turn(3);
	assert_int_equal(posted_to_peer(), before + 1);
}

static void token__datagrams_of_the_previous_visit__waits_for_them(void **state)
{
	(void)state;
	hold_a_token();
	fabric.hold = false;
	fabric_pump();
	assert_false(bed_ops->wait_arm(bed[0].t));
	assert_false(bed_ops->wait_arm(bed[0].t)); /* the completion is taken; the token is due */
	bed_turn(1);
	assert_int_equal(bed[1].n_got, 3);
	assert_int_equal(bed[1].got[2]->data[0], 3);
}

static void token__datagrams_never_leave__retransmission_releases_it(void **state)
{
	(void)state;
	hold_a_token();
	uint32_t before = posted_to_peer();
	assert_int_equal(bed_send(1, 2, 70, 3), 1);
	assert_int_equal(posted_to_peer(), before + 1);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		CASE(receive_queues__as_the_family_has_them__many_frames_arrive),
		CASE(receive_queues__shared_one_reported_but_refused__own_ones),
		CASE(receive_queues__own_one_not_filled__filled_later),
		CASE(receive_queues__any_number_of_nodes__memory_bounded),
		CASE(stop__message_half_received__buffer_returns),
		CASE(stop__refused_on_iwarp__port_stays_open),
		CASE(stop__refused_with_a_message_half_received__buffer_returns),
		CASE(revive__refused_at_the_node_that_is_asked__connected_again),
		CASE(stop__last_receive_never_reported__ends_anyway),
		CASE(inline_size__limited__largest_that_fits),
		CASE(inline_size__none__everything_from_buffers),
		CASE(window__queues_are_short__follows_and_says_so),
		CASE(completion_queue__cannot_grow__port_reopened_with_a_larger_one),
		CASE(buffers__data_received__on_a_cache_line),
		CASE(open__driver_or_address_comes_late__a_later_attempt_works),
		CASE(events__of_the_embedding_application__are_left_to_it),
		CASE(multicast__falls_back__shown_and_logged),
		CASE(multicast__the_kernel_supports_no_join__named_and_not_tried_again),
		CASE(multicast__peer_has_chosen_connections__no_fallback),
		CASE(thread_domain__offered_or_refused__connections_work),
		CASE(path_mtu__ports_differ__long_frames_pass_both_ways),
		CASE(address_handle__peer_has_a_new_card__datagrams_reach_it),
		CASE(address_handle__datagram_under_way__closed_after_it),
		CASE(address_handle__global_header_required__node_that_was_heard_is_answered),
		CASE(classes__token_has_its_own__data_keeps_the_other),
		CASE(direct__multicast__in_the_class_of_data),
		CASE(direct__slow_link__has_room_for_what_it_takes_and_again_later),
		CASE(flags__granted_or_refused__frames_arrive),
		CASE(direct__catch_up_fills_the_queue__tokens_do_not_wait),
		CASE(direct__group_is_not_forwarded__does_not_hide_that),
		CASE(log__device_fails__its_own_words_once),
		CASE(token__datagrams_of_the_previous_visit__waits_for_them),
		CASE(token__datagrams_never_leave__retransmission_releases_it),
	};
#undef CASE

	return BED_RUN(tests);
}
