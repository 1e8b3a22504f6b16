/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connections of the RDMA transport, and what goes wrong with them and with the device: each is
 * survived, counted, and leaves nothing behind.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_group.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/rdma/rdma_thread.h"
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

static void connect__any_order__all_pairs(void **state)
{
	(void)state;
	/* The one with the lower number asks, until the other is there. */
	assert_int_equal(bed_open(1, 3), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 0);
	assert_true(bed[0].t->cm.stats.cm_rejected > 2);
	assert_true(bed[0].t->cm.stats.cm_attempts < 30); /* it backs off */
	assert_int_equal(bed_open(3, 3), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_open(2, 3), 0);
	bed_turn(300);
	for (uint32_t i = 1; i <= 3; i++) {
		assert_int_equal(bed_connected(i), 2);
		assert_int_equal(bed[i - 1].n_lost, 0);
	}
}

static int (*poll_now)(struct ibv_cq *cq, int n, struct ibv_wc *ret);

/** Node 2's poll thread is held up before a poll, and meanwhile node 1 connects and speaks. */
static int poll_late(struct ibv_cq *cq, int n, struct ibv_wc *ret)
{
	if (bed[1].t != NULL && cq == bed[1].t->port->cq) {
		fabric_verbs.poll = poll_now;
		for (uint32_t i = 0; i < 20; i++) {
			struct cn_frame *f;
			(void)cn_rdma_cm_step(&bed[0].t->cm, bed_now);
			(void)cn_rdma_cm_step(&bed[1].t->cm, bed_now);
			assert_int_equal(bed_ops->rx(bed[0].t, &f, 1), 0);
			bed_now += CN_MS(1);
		}
		/* A connection's own receive queue is filled by this thread first. */
		assert_int_equal(bed_connected(1), fabric_family->shared_queues);
	}
	return poll_now(cq, n, ret);
}

static void connect__while_the_peer_is_about_to_poll__first_word_heard(void **state)
{
	(void)state;
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	poll_now = fabric_verbs.poll;
	fabric_verbs.poll = poll_late;
	bed_turn(100);
	assert_ptr_equal(fabric_verbs.poll, poll_now);
	assert_int_equal(bed[1].t->rdma.rx_drop_stale, 0);
	assert_true(bed[1].t->peer[0].in_group);
}

static void connect__confirmation_lost__up_with_the_first_message(void **state)
{
	(void)state;
	fabric.unconfirmed = 1;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_connected(2), 0);
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	bed_turn(3);
	assert_int_equal(bed[1].n_got, 2);
	assert_int_equal(bed_connected(2), 1);
	bed_turn(3000);
	assert_int_equal(bed[1].t->cm.stats.cm_timeouts, 0);
	assert_int_equal(bed[0].n_lost + bed[1].n_lost, 0);
}

static void connect__ended_by_the_peer__suspected_at_once_and_again_later(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	bed_kill(2);
	bed_turn(3);
	for (uint32_t i = 1; i <= 3; i += 2) {
		assert_int_equal(bed[i - 1].n_lost, 1);
		assert_int_equal(bed[i - 1].lost[0], 2);
		assert_int_equal(bed_connected(i), 1);
	}
	/* Its address is known: a datagram goes there, and if nobody is there it is lost. */
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_ud, 1);
	assert_int_equal(bed_open(2, 3), 0);
	bed_turn(300);
	for (uint32_t i = 1; i <= 3; i++) {
		assert_int_equal(bed_connected(i), 2);
	}
	assert_int_equal(bed[0].n_lost, 1);
	bed_nothing_leaked(1);
	assert_int_equal(bed_send(1, CN_TO_ALL, 500, 7), 1);
	bed_turn(2);
	bed_expect(2, 500, 7);
	bed_expect(3, 500, 7);
}

/** The node whose retries ran out keeps its ring, so its peer must not take it for ended either. */
static void connect__with_a_detector__only_an_unwatched_peers_disconnect_counts(void **state)
{
	(void)state;
	bed_detector = true;
	bed_conf.watched = true;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t from = 1; from <= 2; from++) {
		fabric.cut[2 - from] = true;
		assert_int_equal(bed_send(from, 3 - from, 70, 1), 1);
		bed_turn(4);
		assert_int_equal(bed[from - 1].t->rdma.wc_retry, 1);
		fabric.cut[2 - from] = false;
		bed_turn(3000);
		assert_int_equal(bed_connected(1) + bed_connected(2), 2);
		assert_int_equal(bed[0].n_lost + bed[1].n_lost, 0);
	}
	bed_kill(2);
	bed_turn(3);
	assert_int_equal(bed[0].n_lost, 0);
	bed_conf.watched = false; /* an embedded node */
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(3000);
	bed_kill(2);
	bed_turn(3);
	assert_int_equal(bed[0].n_lost, 1);
}

static void connect__partition__datagrams_first_and_again_connected(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.cut[1] = true;
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	bed_turn(4);
	assert_int_equal(bed[0].t->rdma.wc_retry, 1);
	assert_int_equal(bed[0].n_lost, 1);
	assert_int_equal(bed_connected(1), 0);
	bed_turn(1500);
	assert_true(bed[0].t->cm.stats.cm_timeouts >= 1);
	fabric.cut[1] = false;
	/* Before any connection: by datagram. */
	assert_int_equal(bed_send(1, 2, 70, 2), 1);
	bed_turn(1);
	bed_expect(2, 70, 2);
	bed_turn(1500);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_connected(2), 1);
	bed_nothing_leaked(1);
	bed_nothing_leaked(2);
}

/** A frame of type 1, as the value makes it, is data; any other may be a membership packet. */
static void connect__never__membership_packets_by_datagram(void **state)
{
	static const enum cn_rdma_data all[] = {
		CN_RDMA_DATA_AUTO, CN_RDMA_DATA_MULTICAST, CN_RDMA_DATA_RC};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(all); i++) {
		bed_reset();
		bed_conf.data = all[i];
		fabric.silent[0] = true;
		fabric.silent[1] = true;
		assert_int_equal(bed_open(1, 2), 0);
		assert_int_equal(bed_open(2, 2), 0);
		bed_turn(5);
		assert_int_equal(bed_send(1, CN_TO_ALL, 200, 3), 1);
		bed_turn(3);
		bed_expect(2, 200, 3);
		/* Who was heard is answered, and by one datagram. */
		assert_int_equal(bed_send(2, 1, 70, 5), 1);
		bed_turn(3);
		bed_expect(1, 70, 5);
		assert_int_equal(bed_send(1, 2, 70, 6), 1);
		bed_turn(3);
		bed_expect(2, 70, 6);
		assert_int_equal(bed_connected(1) + bed_connected(2), 0);
		/* It is started again, and its queue pair has another number. */
		bed_kill(2);
		assert_int_equal(bed_open(3, 3), 0);
		assert_int_equal(bed_open(2, 2), 0);
		bed_turn(5);
		assert_int_equal(bed_send(2, CN_TO_ALL, 200, 7), 1);
		bed_turn(3);
		bed_expect(1, 200, 7);
		assert_int_equal(bed_send(1, 2, 70, 8), 1);
		bed_turn(3);
		bed_expect(2, 70, 8);
		bed_nothing_leaked(1);
		bed_end();
	}
}

/** Without groups nodes hear of each other as they connect, and that is enough even if it fails. */
static void connect__fails_at_its_end__addresses_known(void **state)
{
	(void)state;
	fabric.no_groups = true;
	fabric.fail[FABRIC_ESTABLISH] = UINT32_MAX;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1) + bed_connected(2), 0);
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, 3), 1);
	assert_int_equal(bed_send(2, 1, 70, 5), 1);
	bed_turn(3);
	bed_expect(2, 200, 3);
	bed_expect(1, 70, 5);
	fabric.fail[FABRIC_ESTABLISH] = 0;
	bed_turn(2000);
	assert_int_equal(bed_connected(1) + bed_connected(2), 2);
}

/** The group is for membership packets alone, and for those only while a node is not connected. */
static void connect__all__no_group_with_data_by_connections(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint8_t type = 1; type < 4; type++) {
		assert_int_equal(bed_send(1, CN_TO_ALL, 200, type), 1);
		bed_turn(2);
		bed_expect(2, 200, type);
	}
	assert_int_equal(bed[0].t->rdma.tx_group, 0);
	fabric.silent[1] = true;
	bed_kill(2);
	bed_turn(5);
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_group, 0);
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, 3), 1);
	assert_int_equal(bed[0].t->rdma.tx_group, 1);
}

static void connect__goodbye_lost__the_side_that_noticed_asks(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	/* Node 3 finds the connection to node 1 broken; nobody hears its goodbye. */
	fabric.cut[2] = true;
	assert_int_equal(bed_send(3, 1, 70, 1), 1);
	bed_turn(100);
	assert_int_equal(bed_connected(3), 1);
	assert_int_equal(bed_connected(1), 2);
	fabric.cut[2] = false;
	bed_turn(3000);
	assert_int_equal(bed_connected(3), 2);
	assert_int_equal(bed_connected(1), 2);
	assert_int_equal(bed[0].n_lost, 0); /* who asks is alive */
	assert_int_equal(bed_send(3, 1, 70, 2), 1);
	bed_turn(2);
	bed_expect(1, 70, 2);
	assert_int_equal(bed_send(1, 3, 70, 3), 1);
	bed_turn(2);
	bed_expect(3, 70, 3);
}

/** The manager is given only the newest list, so it does not see that the node was left out. */
static void peers__removed_and_added_while_the_manager_is_busy__connected_again(void **state)
{
	struct cn_peer peers[2];

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	memcpy(peers, bed[0].t->later, sizeof peers);
	assert_int_equal(bed_ops->peers_set(bed[0].t, peers, 2), 0);
	assert_int_equal(bed_ops->peers_set(bed[0].t, peers, 1), 0);
	assert_int_equal(bed_ops->peers_set(bed[0].t, peers, 2), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].n_lost, 0);
	assert_int_equal(bed_send(1, 2, 5000, 1), 1);
	bed_turn(2);
	bed_expect(2, 5000, 1);
}

static void completion__error__connection_anew(void **state)
{
	static const enum ibv_wc_status all[] = {IBV_WC_LOC_QP_OP_ERR, IBV_WC_REM_OP_ERR,
		IBV_WC_RNR_RETRY_EXC_ERR, IBV_WC_RETRY_EXC_ERR, IBV_WC_LOC_PROT_ERR};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(all); i++) {
		fabric.hold = true;
		assert_int_equal(bed_send(1, 2, 900, 1), 1);
		assert_int_equal(bed_send(1, 2, 900, 1), 1);
		fabric_break(0, all[i]);
		fabric.hold = false;
		bed_turn(300);
		assert_int_equal(bed[0].t->rdma.wc_send_errors, i + 1);
		/* Receive queues of their own are flushed, too. */
		assert_int_equal(bed[0].t->rdma.wc_flushed == i + 1, fabric_family->shared_queues);
		assert_int_equal(bed[0].n_lost, i + 1);
		assert_int_equal(bed_connected(1), 1);
		bed_nothing_leaked(1);
	}
	assert_int_equal(bed[0].t->rdma.wc_rnr, 1);
	assert_int_equal(bed[0].t->rdma.wc_retry, 1);
}

static void completion__receive_failed__connection_anew(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric_bad_receive(0, IBV_WC_LOC_LEN_ERR);
	bed_turn(300);
	assert_int_equal(bed[0].t->rdma.wc_recv_errors, 1);
	assert_int_equal(bed_connected(1), 1);
	bed_nothing_leaked(1);
}

static void completion__datagram_failed__queue_pair_revived(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	fabric.hold = true;
	assert_int_equal(bed_send(1, CN_TO_ALL, 900, 1), 1);
	fabric_break(0, IBV_WC_LOC_QP_OP_ERR);
	fabric.hold = false;
	fabric.fail[FABRIC_MODIFY] = 3; /* not at the first attempt */
	bed_turn(500);
	assert_int_equal(fabric_started(0), 2);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_send(1, CN_TO_ALL, 900, 2), 1);
	bed_turn(2);
	bed_expect(2, 900, 2);
	/* It receives, too. */
	uint64_t by_group = bed[0].t->rdma.rx_ud;
	assert_int_equal(bed_send(2, CN_TO_ALL, 900, 3), 1);
	bed_turn(2);
	bed_expect(1, 900, 3);
	assert_int_equal(bed[0].t->rdma.rx_ud, by_group + 1);
	assert_int_equal(bed[1].t->rdma.tx_rc, 0);
	bed_nothing_leaked(1);
}

static void completion__datagram_failed_for_good__port_reopened_and_group_joined(void **state)
{
	uint64_t by_group;

	(void)state;
	fabric.stays_in_error = true;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	cn_rdma_sq_fail(bed[0].t, &bed[0].t->ud);
	bed_turn(1000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 1);
	assert_int_equal(bed_connected(1), 1);
	by_group = bed[0].t->rdma.rx_ud;
	assert_int_equal(bed_send(2, CN_TO_ALL, 900, 3), 1);
	bed_turn(2);
	bed_expect(1, 900, 3);
	assert_int_equal(bed[0].t->rdma.rx_ud, by_group + 1);
	bed_nothing_leaked(1);
}

/** No poll finds the completion queue empty meanwhile. */
static void completion__datagram_failed_under_traffic__queue_pair_revived(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	cn_rdma_sq_fail(bed[0].t, &bed[0].t->ud);
	for (uint32_t i = 0; i < 500; i++) {
		assert_int_equal(bed_send(2, 1, 70, 2), 1);
		bed_turn(1);
		bed_clear(1);
	}
	assert_int_equal(fabric_started(0), 2);
	bed_nothing_leaked(1);
}

static void send__receiver_not_ready__waits_or_connection_anew(void **state)
{
	struct cn_transport *t;
	uint32_t posted;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	t = bed[1].t;
	posted = t->srq_posted;
	for (uint32_t i = 0; i < posted + 5; i++) {
		assert_int_equal(bed_send(1, 2, 70, 1), 1);
	}
	assert_int_equal(bed_connected(1), 1);
	for (uint32_t i = 0; i < 8; i++) {
		bed_turn(1);
		bed_clear(2);
		fabric_pump();
	}
	assert_int_equal(t->stats.rx_frames, posted + 5);
	assert_int_equal(bed[0].n_lost, 0);
	fabric.rnr_fatal = true;
	posted = t->srq_posted;
	for (uint32_t i = 0; i < posted + 5; i++) {
		assert_int_equal(bed_send(1, 2, 70, 1), 1);
	}
	bed_turn(1);
	assert_int_equal(bed[0].t->rdma.wc_rnr, 1);
	assert_int_equal(bed[0].n_lost, 1);
	for (uint32_t i = 0; i < 300; i++) {
		bed_turn(1);
		bed_clear(2);
	}
	assert_int_equal(bed_connected(1), 1);
	bed_nothing_leaked(1);
	bed_nothing_leaked(2);
}

static void post__refused__unless_full_connection_anew(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.fail[FABRIC_SEND] = 1;
	fabric.error = ENOMEM;
	assert_int_equal(bed_send(1, 2, 900, 1), 1);
	assert_int_equal(bed[0].t->rdma.post_errors, 1);
	assert_int_equal(bed_connected(1), 1);
	bed_nothing_leaked(1);
	fabric.fail[FABRIC_SEND] = 1;
	fabric.error = EIO;
	assert_int_equal(bed_send(1, 2, 900, 1), 1);
	assert_int_equal(bed_connected(1), 0);
	bed_turn(300);
	assert_int_equal(bed[0].n_lost, 1);
	assert_int_equal(bed_connected(1), 1);
	bed_nothing_leaked(1);
}

static void post__full_in_the_middle_of_a_frame__connection_anew(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t k = 1; k < 3; k++) {
		fabric.refuse_after = k; /* the word, or a piece as well, is on its way */
		fabric.error = ENOMEM;
		assert_int_equal(bed_send(1, 2, 9000, 1), 1);
		assert_int_equal(bed_connected(1), 0);
		bed_turn(300);
		assert_int_equal(bed[0].n_lost, k);
		assert_int_equal(bed_connected(1), 1);
		assert_int_equal(bed_send(1, 2, 9000, 2), 1);
		bed_turn(2);
		bed_expect(2, 9000, 2);
		bed_nothing_leaked(1);
		bed_nothing_leaked(2);
	}
}

static void connect__calls_fail__counted_and_tried_again(void **state)
{
	static const enum fabric_call calls[] = {FABRIC_ID, FABRIC_RESOLVE, FABRIC_ROUTE,
		FABRIC_CONNECT, FABRIC_ACCEPT, FABRIC_ESTABLISH, FABRIC_QP, FABRIC_MODIFY,
		FABRIC_LISTEN};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(calls); i++) {
		bed_reset();
		assert_int_equal(bed_open(1, 2), 0);
		assert_int_equal(bed_open(2, 2), 0);
		fabric.fail[calls[i]] = 3;
		fabric.error = ENOMEM;
		bed_turn(3000);
		assert_int_equal(fabric.fail[calls[i]], 0);
		assert_int_equal(bed_connected(1), 1);
		assert_int_equal(bed_connected(2), 1);
		uint64_t counted = 0;
		for (uint32_t k = 0; k < 2; k++) {
			const struct cn_rdma_cm_stats *s = &bed[k].t->cm.stats;
			counted += s->cm_failed + s->qp_failed + s->cm_rejected + s->join_failed;
		}
		assert_true(counted >= 2 || calls[i] == FABRIC_LISTEN);
		bed_nothing_leaked(1);
		bed_nothing_leaked(2);
		bed_end();
	}
}

static void connect__out_of_queue_pairs__until_there_are(void **state)
{
	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	fabric.fail[FABRIC_QP] = UINT32_MAX;
	fabric.error = ENOMEM;
	bed_turn(1000);
	assert_int_equal(bed_connected(1), 0);
	assert_true(bed[0].t->cm.stats.qp_failed > 2);
	fabric.fail[FABRIC_QP] = 0;
	bed_turn(500);
	assert_int_equal(bed_connected(1), 1);
}

static void connect__peer_vanishes_in_the_middle__given_up(void **state)
{
	(void)state;
	/* It never answers. */
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed_open(2, 2), 0);
	fabric.silent[1] = true;
	bed_turn(2500);
	assert_true(bed[0].t->cm.stats.cm_timeouts >= 2);
	/* It answers, and is gone before it hears that we did. */
	fabric.silent[1] = false;
	for (uint32_t i = 0; i < 300 && bed[1].t->cm.stats.cm_requests == 0; i++) {
		bed_turn(1);
	}
	bed_kill(2);
	bed_turn(2500);
	assert_int_equal(bed_connected(1), 0);
	/* The other way round: the one that asked is gone when we say yes. */
	assert_int_equal(bed_open(2, 2), 0);
	for (uint32_t i = 0; i < 600 && bed[1].t->cm.stats.cm_requests == 0; i++) {
		bed_turn(1);
	}
	bed_kill(1);
	bed_turn(2500);
	assert_int_equal(bed_connected(2), 0);
	assert_int_equal(bed_open(1, 2), 0);
	bed_turn(500);
	assert_int_equal(bed_connected(2), 1);
	bed_nothing_leaked(2);
}

static void connect__asked_by_strangers__refused(void **state)
{
	uint32_t h[8] = {0};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric_request(2, 1, h, 4);
	bed_turn(1);
	h[0] = htonl(0x434e5241u);
	h[1] = htonl(2);
	h[2] = htonl(1);
	h[4] = htonl(2048);
	h[5] = htonl(1024);
	fabric_request(2, 1, h, sizeof h); /* in the name of node 1, from elsewhere */
	bed_turn(1);
	h[2] = htonl(7);
	fabric_request(0, 1, h, sizeof h); /* a node that nobody configured */
	bed_turn(1);
	h[1] = htonl(9);
	fabric_request(0, 1, h, sizeof h); /* of another version */
	bed_turn(1);
	assert_int_equal(bed[1].t->cm.stats.cm_refused, 4);
	assert_int_equal(bed_connected(2), 1);
}

static void connect__hello_without_flags__connected_and_logged(void **state)
{
	char line[CN_RDMA_REPORT_LEN];

	(void)state;
	fabric.no_hello_flags = true;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(bed_connected(i + 1), 1);
		assert_true(cn_rdma_report_take(&bed[i].t->cm.report, line, sizeof line));
		assert_non_null(strstr(line, i == 0 ? "node 2 runs a Coronet that is too old"
						    : "node 1 runs a Coronet that is too old"));
	}
}

static void connect__lengths_that_cannot_be__refused(void **state)
{
	static const uint32_t lengths[][2] = {
		{UINT32_MAX, 1024}, {65508, 1024}, {1023, 1024}, {2048, UINT32_MAX}, {2048, 127}};
	uint32_t h[8] = {htonl(0x434e5241u), htonl(2), htonl(1)};

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(lengths); i++) {
		h[4] = htonl(lengths[i][0]);
		h[5] = htonl(lengths[i][1]);
		fabric_request(0, 1, h, sizeof h); /* in the name of node 1, from its address */
		bed_turn(1);
		assert_int_equal(bed[1].t->cm.stats.cm_refused, i + 1);
	}
	assert_int_equal(bed_connected(2), 1);
	assert_int_equal(bed[1].n_lost, 0);
}

/** iWARP connects without a last word of ours, and has neither datagrams nor immediate data. */
static void connect__iwarp__frames_long_and_short(void **state)
{
	(void)state;
	fabric.iwarp = true;
	bed_form(3, CN_RDMA_DATA_AUTO);
	assert_null(bed[0].t->port->ud);
	for (uint32_t len = 70; len < 12000; len += 2371) {
		assert_int_equal(bed_send(1, CN_TO_ALL, len, (uint8_t)len), 1);
		bed_turn(2);
		bed_expect(2, len, (uint8_t)len);
		bed_expect(3, len, (uint8_t)len);
	}
	bed_kill(3);
	bed_turn(3);
	assert_int_equal(bed[0].n_lost, 1);
}

static void connect__asked_anew__old_one_replaced(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	/* Node 1 dies and comes back, and node 2 hears of neither. */
	fabric.cut[0] = true;
	bed_kill(1);
	fabric.cut[0] = false;
	assert_int_equal(bed_open(1, 2), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_connected(2), 1);
	assert_int_equal(bed[1].n_lost, 0);
	assert_int_equal(bed_send(2, 1, 70, 9), 1);
	bed_turn(1);
	bed_expect(1, 70, 9);
	bed_nothing_leaked(2);
}

static void peers_set__taken_off_and_put_on__disconnected_and_connected(void **state)
{
	struct cn_peer p[3] = {0};

	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < 3; i++) {
		p[i] = (struct cn_peer){.node = i + 1,
			.addr = {.family = CN_FAMILY_IPV4,
				.port = 5405,
				.bytes = {10, 0, 0, (uint8_t)(i + 1)}}};
	}
	/* The second comes before the first is taken. */
	assert_int_equal(bed_ops->peers_set(bed[0].t, p, 1), 0);
	assert_int_equal(bed_ops->peers_set(bed[0].t, p, 2), 0);
	bed_turn(100);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed[0].t->cm.n_conns, 1);
	assert_int_equal(bed[2].n_lost, 1);
	assert_int_equal(bed_ops->peers_set(bed[0].t, p, 3), 0);
	bed_turn(500);
	assert_int_equal(bed_connected(1), 2);
	bed_nothing_leaked(1);
	p[2].node = 0;
	assert_int_equal(bed_ops->peers_set(bed[0].t, p, 3), -EINVAL);
	assert_int_equal(bed_ops->peers_set(bed[0].t, p, CN_NODES_MAX + 1), -E2BIG);
}

static void peers_set__more_than_at_start__completions_fit(void **state)
{
	struct cn_peer p[4] = {0};
	struct cn_rdma_port *port;
	uint32_t at_first;

	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	for (uint32_t i = 0; i < 4; i++) {
		p[i] = (struct cn_peer){.node = i + 1,
			.addr = {.family = CN_FAMILY_IPV4,
				.port = 5405,
				.bytes = {10, 0, 0, (uint8_t)(i + 1)}}};
	}
	port = bed[0].t->port;
	/* As if it had been opened without any to spare. */
	port->cq_depth = port->srq_depth + port->ud_depth + port->sq_depth + port->rq_depth;
	port->cq->cqe = (int)port->cq_depth;
	at_first = port->cq_depth;

	assert_int_equal(bed_ops->peers_set(bed[0].t, p, 4), 0);
	for (uint32_t i = 2; i <= 4; i++) {
		assert_int_equal(bed_open(i, 4), 0);
	}
	bed_turn(500);
	assert_int_equal(bed_connected(1), 3);
	assert_int_equal(bed[0].t->cm.stats.reopened, 0);
	assert_true(port->cq_depth >= at_first + 2 * port->sq_depth);
	/* All that is under way comes back at once. */
	fabric.hold = true;
	for (uint32_t i = 0; i < port->sq_depth; i++) {
		assert_int_equal(bed_send(1, CN_TO_ALL, 70, 1), 1);
	}
	fabric_break(0, IBV_WC_RETRY_EXC_ERR);
	fabric.hold = false;
	bed_turn(500);
	assert_int_equal(bed_connected(1), 3);
	bed_nothing_leaked(1);
}

static void lost__many__each_told_once(void **state)
{
	uint32_t node[2];

	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	struct cn_rdma_link *l = bed[0].t->peer[0].link;
	assert_ptr_equal(cn_rdma_link_by_serial(bed[0].t, l->sq.serial), l);
	assert_ptr_equal(cn_rdma_link_by_qpn(bed[0].t, l->qpn), l);
	assert_null(cn_rdma_link_by_serial(bed[0].t, l->sq.serial + CN_RDMA_LINKS));
	assert_null(cn_rdma_link_by_qpn(bed[0].t, l->qpn + CN_RDMA_LINKS));
	cn_rdma_link_fail(bed[0].t, l);
	cn_rdma_link_fail(bed[0].t, l);
	cn_rdma_link_fail(bed[0].t, bed[0].t->peer[1].link);
	assert_int_equal(bed_ops->lost(bed[0].t, node, 1), 1);
	assert_int_equal(node[0], 2);
	assert_int_equal(bed_ops->lost(bed[0].t, node, 2), 1);
	assert_int_equal(node[0], 3);
	assert_int_equal(bed_ops->lost(bed[0].t, node, 2), 0);
	bed_turn(300);
	assert_int_equal(bed_connected(1), 2);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		CASE(connect__any_order__all_pairs),
		CASE(connect__while_the_peer_is_about_to_poll__first_word_heard),
		CASE(connect__confirmation_lost__up_with_the_first_message),
		CASE(connect__ended_by_the_peer__suspected_at_once_and_again_later),
		CASE(connect__partition__datagrams_first_and_again_connected),
		CASE(connect__with_a_detector__only_an_unwatched_peers_disconnect_counts),
		CASE(connect__never__membership_packets_by_datagram),
		CASE(connect__fails_at_its_end__addresses_known),
		CASE(connect__all__no_group_with_data_by_connections),
		CASE(connect__goodbye_lost__the_side_that_noticed_asks),
		CASE(peers__removed_and_added_while_the_manager_is_busy__connected_again),
		CASE(completion__error__connection_anew),
		CASE(completion__receive_failed__connection_anew),
		CASE(completion__datagram_failed__queue_pair_revived),
		CASE(completion__datagram_failed_for_good__port_reopened_and_group_joined),
		CASE(completion__datagram_failed_under_traffic__queue_pair_revived),
		CASE(send__receiver_not_ready__waits_or_connection_anew),
		CASE(post__refused__unless_full_connection_anew),
		CASE(post__full_in_the_middle_of_a_frame__connection_anew),
		CASE(connect__calls_fail__counted_and_tried_again),
		CASE(connect__out_of_queue_pairs__until_there_are),
		CASE(connect__peer_vanishes_in_the_middle__given_up),
		CASE(connect__asked_by_strangers__refused),
		CASE(connect__hello_without_flags__connected_and_logged),
		CASE(connect__lengths_that_cannot_be__refused),
		CASE(connect__iwarp__frames_long_and_short),
		CASE(connect__asked_anew__old_one_replaced),
		CASE(peers_set__taken_off_and_put_on__disconnected_and_connected),
		CASE(peers_set__more_than_at_start__completions_fit),
		CASE(lost__many__each_told_once),
	};
#undef CASE

	return BED_RUN(tests);
}
