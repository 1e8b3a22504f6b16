/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The port of the RDMA transport: how it is opened, what is wrong if it cannot be, its queues, the
 * multicast group, and what the device says of itself.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_group.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "tests/unit/rdma/bed.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>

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

static void port__down_with_a_detector__no_peer_is_taken_for_dead(void **state)
{
	(void)state;
	bed_detector = true;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(3);
	assert_false(bed[0].t->up);
	assert_int_equal(bed[0].n_lost, 0);
}

/** Reopening the port disconnects the peers, which is the end of no node. */
static void port__reopened_with_a_detector__nobody_is_taken_for_dead(void **state)
{
	(void)state;
	bed_detector = true;
	bed_conf.watched = true;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric_async(0, IBV_EVENT_CQ_ERR);
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 1);
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(bed[node - 1].n_lost, 0);
		assert_int_equal(bed_connected(node), 2);
	}
}

static void port__down__peers_suspected_at_once(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(1);
	assert_int_equal(bed[0].n_lost, 2);
	assert_int_equal(bed[0].lost[0] + bed[0].lost[1], 2 + 3);
	/* If it was short connections have lived through it. */
	fabric_async(0, IBV_EVENT_PORT_ACTIVE);
	bed_turn(3);
	assert_int_equal(bed[0].n_lost, 2);
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	bed_turn(1);
	bed_expect(2, 70, 1);
}

/** Everybody has everybody, and what is sent arrives, by the group and by a connection. */
static void check_ring_of_three(void)
{
	for (uint32_t i = 1; i <= 3; i++) {
		assert_int_equal(bed_connected(i), 2);
		assert_non_null(bed[i - 1].t->group);
		bed_clear(i);
	}
	for (uint32_t i = 1; i <= 3; i++) {
		uint32_t next = i % 3 + 1;
		uint64_t before = bed[i - 1].t->rdma.tx_group;
		assert_int_equal(bed_send(i, CN_TO_ALL, 900, (uint8_t)i), 1);
		assert_int_equal(bed[i - 1].t->rdma.tx_group, before + 1);
		bed_turn(2);
		bed_expect(next, 900, (uint8_t)i);
		bed_expect(next % 3 + 1, 900, (uint8_t)i);
		assert_int_equal(bed_send(i, next, 70, 7), 1);
		bed_turn(2);
		bed_expect(next, 70, 7);
	}
}

static void port__queue_is_over__peers_told_and_opened_again(void **state)
{
	static const enum ibv_event_type all[] = {
		IBV_EVENT_CQ_ERR, IBV_EVENT_SRQ_ERR, IBV_EVENT_DEVICE_FATAL};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(all); i++) {
		bed_reset();
		bed_conf.block = i == 1;
		bed_form(3, CN_RDMA_DATA_MULTICAST);
		uint32_t n_open = fabric.n_open;
		uint32_t n_ah = bed[0].t->port->n_ah;
		for (uint32_t k = 1; k < 4; k++) {
			/* With frames under way in both directions. */
			fabric.hold = true;
			assert_int_equal(bed_send(1, CN_TO_ALL, 900, 1), 1);
			assert_int_equal(bed_send(1, 2, 900, 1), 1);
			fabric.hold = false;
			assert_int_equal(bed_send(2, 1, 900, 1), 1);
			fabric_async(0, all[i]);
			fabric_async(0, all[i]);
			bed_turn(5);
			assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_FAILED);
			assert_int_equal(bed[0].n_lost, 2 * k);
			assert_int_equal(bed[1].n_lost, k);
			assert_int_equal(bed[1].lost[0], 1);
			assert_int_equal(bed_connected(1), 0);
			assert_int_equal(bed_connected(2), 1);
			bed_turn(3000);
			assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_UP);
			assert_int_equal(bed[0].t->cm.stats.reopened, k);
			check_ring_of_three();
			bed_nothing_leaked(1);
			bed_nothing_leaked(2);
			assert_int_equal(fabric.n_open - bed[0].t->port->n_ah, n_open - n_ah);
		}
		assert_int_equal(bed[0].t->cm.stats.device_errors, 6);
		bed_end();
	}
}

static void port__device_is_gone__looked_for_now_and_then(void **state)
{
	const struct cn_rdma_cm_stats *s;

	(void)state;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	s = &bed[0].t->cm.stats;
	fabric_removed(0);
	fabric.fail[FABRIC_BIND] = UINT32_MAX;
	fabric.error = ENODEV;
	bed_turn(60000);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_FAILED);
	assert_true(s->reopen_failed > 10 && s->reopen_failed < 25);
	assert_int_equal(bed_send(1, CN_TO_ALL, 900, 1), 1);
	assert_int_equal(bed_send(1, 1, 900, 2), 1);
	bed_turn(1);
	bed_expect(1, 900, 2);
	fabric.fail[FABRIC_BIND] = 0;
	bed_turn(8000);
	assert_int_equal(s->reopened, 1);
	check_ring_of_three();
	bed_nothing_leaked(1);
}

static void port__calls_fail_when_opened_again__tried_from_the_start(void **state)
{
	static const enum fabric_call calls[] = {FABRIC_ID, FABRIC_BIND, FABRIC_PD, FABRIC_MR,
		FABRIC_BELL, FABRIC_CQ, FABRIC_QP, FABRIC_MODIFY, FABRIC_SRQ};
	const uint32_t n = CN_ARRAY_LEN(calls) - !fabric_family->shared_queues;
	const struct cn_rdma_cm *m;

	(void)state;
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	bed_conf.block = true;
	assert_int_equal(bed_open(1, 3), 0);
	m = &bed[0].t->cm;
	fabric.error = ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		fabric_async(0, IBV_EVENT_CQ_ERR);
		bed_turn(5);
		assert_int_equal(m->repair, CN_RDMA_SHUT);
		fabric.fail[calls[i]] = 2;
		bed_turn(20000);
		assert_int_equal(fabric.fail[calls[i]], 0);
		assert_int_equal(m->stats.reopen_failed, 2 * (i + 1));
		assert_int_equal(m->stats.reopened, i + 1);
	}
	assert_int_equal(bed_open(2, 3), 0);
	assert_int_equal(bed_open(3, 3), 0);
	bed_turn(500);
	check_ring_of_three();
	bed_nothing_leaked(1);
}

/** A transport can be closed whatever its port is at. */
static void port__closed_while_it_is_opened_again__nothing_left(void **state)
{
	(void)state;
	for (uint32_t turns = 0; turns < 8; turns++) {
		bed_reset();
		bed_form(2, CN_RDMA_DATA_MULTICAST);
		fabric_async(0, IBV_EVENT_CQ_ERR);
		bed_turn(turns);
		bed_end();
	}
}

static void port__smaller_mtu_other_address_or_key__opened_again(void **state)
{
	struct cn_transport_caps caps;

	(void)state;
	fabric.mtu[0] = IBV_MTU_2048;
	fabric.mtu[1] = IBV_MTU_2048;
	fabric.mtu[2] = IBV_MTU_2048;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(2);
	fabric.mtu[0] = IBV_MTU_1024;
	fabric_async(0, IBV_EVENT_PORT_ACTIVE);
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 1);
	bed_ops->caps(bed[1].t, &caps);
	assert_int_equal(caps.mcast_max, 1024 - CN_FRAME_ENCAPSULATION);
	check_ring_of_three();
	/* The address is taken away for a moment. */
	fabric.fail[FABRIC_BIND] = 2;
	fabric_async(0, IBV_EVENT_GID_CHANGE);
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 2);
	assert_int_equal(bed[0].t->cm.stats.reopen_failed, 1);
	check_ring_of_three();
	/* Another partition key at its place. */
	fabric.pkey = 0x8005;
	fabric_async(0, IBV_EVENT_PKEY_CHANGE);
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 3);
	check_ring_of_three();
}

static void port__larger_mtu__connections_stay_and_next_opening_uses_it(void **state)
{
	(void)state;
	fabric.mtu[0] = IBV_MTU_2048;
	bed_form(3, CN_RDMA_DATA_MULTICAST);
	fabric.mtu[0] = IBV_MTU_1024;
	fabric_async(0, IBV_EVENT_GID_CHANGE);
	bed_turn(2000);
	assert_int_equal(bed[0].t->port->mtu, 1024);
	fabric.mtu[0] = IBV_MTU_4096;
	fabric_async(0, IBV_EVENT_GID_CHANGE); /* any address has come to the port */
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 1);
	assert_int_equal(bed[1].n_lost, 1);
	check_ring_of_three();
	fabric_async(0, IBV_EVENT_CQ_ERR);
	bed_turn(2000);
	assert_int_equal(bed[0].t->cm.stats.reopened, 2);
	assert_int_equal(bed[0].t->port->mtu, 2048); /* it has buffers for that */
	check_ring_of_three();
}

static void queue_pair__event_of_the_device__connection_anew(void **state)
{
	static const enum ibv_event_type all[] = {
		IBV_EVENT_QP_FATAL, IBV_EVENT_QP_REQ_ERR, IBV_EVENT_QP_ACCESS_ERR};

	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(all); i++) {
		fabric_async_qp(0, all[i], IBV_QPT_RC);
		bed_turn(1);
		assert_int_equal(bed[0].n_lost, i + 1);
		bed_turn(300);
		assert_int_equal(bed_connected(1), 1);
		fabric_async_qp(0, all[i], IBV_QPT_UD);
		bed_turn(100);
		assert_int_equal(fabric_started(0), i + 2);
		assert_int_equal(bed[0].n_lost, i + 1);
	}
	assert_int_equal(bed[0].t->cm.stats.device_errors, 6);
	assert_int_equal(bed_send(2, CN_TO_ALL, 900, 3), 1);
	bed_turn(2);
	bed_expect(1, 900, 3);
	assert_int_equal(bed[1].t->rdma.tx_rc, 0);
	bed_nothing_leaked(1);
}

static void port__down_and_up__told_and_group_joined_anew(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_UP);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(1);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_DOWN);
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	assert_int_equal(bed[0].t->stats.tx_down, 1);
	fabric_async(0, IBV_EVENT_PORT_ACTIVE);
	bed_turn(2);
	assert_int_equal(bed_ops->check(bed[0].t, true), CN_LINK_UP);
	assert_int_equal(bed[0].t->cm.stats.port_changes, 2);
	assert_int_equal(bed[0].t->cm.stats.joins, 2);
	static const enum ibv_event_type again[] = {IBV_EVENT_GID_CHANGE, IBV_EVENT_SM_CHANGE,
		IBV_EVENT_CLIENT_REREGISTER, IBV_EVENT_LID_CHANGE};
	for (uint32_t i = 0; i < CN_ARRAY_LEN(again); i++) {
		fabric_async(0, again[i]);
		bed_turn(3);
		assert_int_equal(bed[0].t->cm.stats.joins, 3 + i);
		assert_non_null(bed[0].t->group);
	}
	assert_int_equal(bed[0].t->cm.stats.gid_changes, 1);
	assert_int_equal(bed[0].t->cm.stats.sm_changes, 3);
	assert_int_equal(bed_send(2, CN_TO_ALL, 70, 3), 1);
	bed_turn(1);
	bed_expect(1, 70, 3);
	fabric_async(0, IBV_EVENT_QP_FATAL);
	fabric_async(0, IBV_EVENT_DEVICE_FATAL);
	bed_turn(1);
	assert_int_equal(bed[0].t->cm.stats.device_errors, 2);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_FAILED);
}

static void port__down__goodbyes_wait_until_it_is_up(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	fabric.hold = true;
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(1);
	fabric_break(0, IBV_WC_RETRY_EXC_ERR);
	bed_turn(40);
	assert_int_equal(bed_connected(1), 0);
	assert_int_equal(bed[0].t->cm.n_late, 1);
	assert_int_equal(bed_connected(2), 1); /* it has heard nothing */
	fabric.hold = false;
	fabric_async(0, IBV_EVENT_PORT_ACTIVE);
	bed_turn(500);
	assert_int_equal(bed[0].t->cm.n_late, 0);
	assert_int_equal(bed[1].n_lost, 0); /* it was asked for another before */
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_connected(2), 1);
	bed_nothing_leaked(1);
}

/** A port that has no routes any more fails connections before it says that it is down. */
static void port__down_a_moment_later__no_goodbye_until_it_is_up(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	for (uint32_t i = 0; i < 2; i++) {
		fabric.hold = true;
		assert_int_equal(bed_send(2, 1, 70, 1), 1);
		fabric_break(1, IBV_WC_LOC_QP_OP_ERR);
		fabric.hold = false;
		bed_turn(20);
		assert_int_equal(bed_connected(2), 0);
		assert_int_equal(bed[0].n_lost, i); /* it has heard nothing */
		if (i == 0) {
			fabric_async(1, IBV_EVENT_PORT_ERR);
			bed_turn(200);
			assert_int_equal(bed[0].n_lost, 0);
			fabric_async(1, IBV_EVENT_PORT_ACTIVE);
		} else { /* the port stays up; the manager does not sleep for longer */
			cn_ns at = cn_rdma_cm_step(&bed[1].t->cm, bed_now);
			assert_true(at <= bed_now + CN_MS(50));
		}
		bed_turn(50);
		assert_int_equal(bed[0].n_lost, i + 1);
		bed_turn(300);
		assert_int_equal(bed_connected(1), 1);
		assert_int_equal(bed_connected(2), 1);
	}
	bed_nothing_leaked(2);
}

static void group__lost_for_good__peers_send_by_connections(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	fabric.fail[FABRIC_JOIN] = UINT32_MAX;
	fabric_async(0, IBV_EVENT_SM_CHANGE);
	bed_turn(1000);
	assert_null(bed[0].t->group);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_connected(2), 1);
	assert_int_equal(bed_send(2, CN_TO_ALL, 200, 3), 1);
	bed_turn(2);
	bed_expect(1, 200, 3);
	assert_int_equal(bed[1].t->rdma.tx_rc, 1);
	/* Once it works again they hear of it, and no connection has ended for it. */
	fabric.fail[FABRIC_JOIN] = 0;
	bed_turn(5100);
	assert_non_null(bed[0].t->group);
	assert_int_equal(bed_send(2, CN_TO_ALL, 200, 4), 1);
	bed_turn(2);
	bed_expect(1, 200, 4);
	assert_int_equal(bed[1].t->rdma.tx_rc, 1);
	assert_int_equal(bed[0].n_lost + bed[1].n_lost, 0);
	bed_nothing_leaked(1);
}

/** Sends from each node to all. @return frames that went over connections */
static uint64_t all_send(uint8_t value)
{
	uint64_t n = 0;

	for (uint32_t i = 1; i <= 3; i++) {
		uint64_t before = bed[i - 1].t->rdma.tx_rc;
		assert_int_equal(bed_send(i, CN_TO_ALL, 200, value), 1);
		n += bed[i - 1].t->rdma.tx_rc - before;
	}
	bed_turn(3); /* what they tell each other then has arrived, too */
	return n;
}

static void check_all(void)
{
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(bed_ops->check(bed[i].t, false), CN_LINK_UP);
	}
	bed_turn(2);
}

static void group__joined_but_not_forwarded__connections_until_it_is(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		fabric.deaf[i] = true;
	}
	bed_form(3, CN_RDMA_DATA_AUTO);
	assert_int_equal(all_send(3), 0);
	assert_int_equal(bed[0].n_got + bed[1].n_got + bed[2].n_got, 0);
	check_all();
	check_all();
	assert_int_equal(all_send(3), 6);
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(bed[i].n_got, 2);
		assert_int_equal(bed[i].t->rdma.unheard, 2);
		fabric.deaf[i] = false;
	}
	assert_int_equal(all_send(3), 6); /* which come twice, and show that the group works */
	assert_int_equal(all_send(3), 0);
	check_ring_of_three();
}

/** Nodes 1 and 2 have a ring and check nothing; only node 3 knows that something is wrong. */
static void group__not_forwarded_to_or_from_one__its_check_is_enough(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		fabric.deaf[i] = true;
	}
	bed_form(3, CN_RDMA_DATA_AUTO);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(bed_ops->check(bed[2].t, false), CN_LINK_UP);
		bed_turn(3);
	}
	assert_int_equal(bed_send(3, CN_TO_ALL, 200, 3), 1);
	bed_turn(2);
	bed_expect(1, 200, 3);
	bed_expect(2, 200, 3);
	assert_int_equal(bed_send(1, CN_TO_ALL, 200, 4), 1);
	bed_turn(2);
	bed_expect(3, 200, 4);
}

static void group__works__no_check_makes_doubles(void **state)
{
	(void)state;
	bed_form(3, CN_RDMA_DATA_AUTO);
	for (uint32_t i = 0; i < 5; i++) {
		check_all();
		assert_int_equal(all_send(3), 0);
	}
	/* Not even if nobody was heard because the port was down. */
	check_all();
	fabric_async(0, IBV_EVENT_PORT_ERR);
	bed_turn(1);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_DOWN);
	fabric_async(0, IBV_EVENT_PORT_ACTIVE);
	bed_turn(3);
	assert_int_equal(bed_ops->check(bed[0].t, false), CN_LINK_UP);
	assert_int_equal(all_send(3), 0);
	assert_int_equal(bed[0].t->rdma.unheard, 0);
}

static void address_handles__many_connections__no_more_of_them(void **state)
{
	(void)state;
	bed_form(2, CN_RDMA_DATA_MULTICAST);
	uint32_t n = bed[0].t->port->n_ah;
	assert_int_equal(n, 2); /* the peer's and the group's */
	for (uint32_t i = 0; i < 20; i++) {
		fabric.hold = true;
		assert_int_equal(bed_send(1, 2, 900, 1), 1);
		fabric_break(0, IBV_WC_RETRY_EXC_ERR);
		fabric.hold = false;
		fabric_async(0, IBV_EVENT_SM_CHANGE);
		bed_turn(300);
		assert_int_equal(bed_connected(1), 1);
	}
	assert_int_equal(bed[0].t->port->n_ah, n);
}

static void address_handle__other_padding__the_same(void **state)
{
	struct ibv_ah_attr a;
	struct ibv_ah *ah;

	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	memset(&a, 0, sizeof a);
	ah = cn_rdma_ah_find(bed[0].t->port, &a);
	assert_non_null(ah);
	((uint8_t *)&a)[sizeof a - 1] = 1; /* behind its last member */
	assert_ptr_equal(cn_rdma_ah_find(bed[0].t->port, &a), ah);
	a.port_num = 1;
	assert_ptr_not_equal(cn_rdma_ah_find(bed[0].t->port, &a), ah);
}

static void group__not_joined__connections_carry_data(void **state)
{
	static const enum fabric_call calls[] = {FABRIC_JOIN, FABRIC_ATTACH};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(calls); i++) {
		bed_reset();
		bed_conf.data = CN_RDMA_DATA_AUTO;
		fabric.fail[calls[i]] = UINT32_MAX;
		assert_int_equal(bed_open(1, 2), 0);
		bed_turn(100);
		fabric.fail[calls[i]] = 0;
		bed[0].t->cm.group.next_at = CN_NEVER;
		assert_int_equal(bed_open(2, 2), 0);
		bed_turn(2500);
		assert_true(bed[0].t->cm.stats.join_failed >= 1);
		assert_int_equal(bed_connected(1), 1);
		/* Node 2 hears the group, node 1 does not, and both hear each other. */
		assert_null(bed[0].t->group);
		assert_non_null(bed[1].t->group);
		assert_int_equal(bed_send(1, CN_TO_ALL, 200, 1), 1);
		assert_int_equal(bed_send(2, CN_TO_ALL, 200, 2), 1);
		bed_turn(2);
		bed_expect(2, 200, 1);
		bed_expect(1, 200, 2);
		bed_end();
	}
	bed_reset();
	fabric.fail[FABRIC_AH] = 1;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed[0].t->cm.stats.ah_failed + bed[1].t->cm.stats.ah_failed, 1);
}

static void open__cannot__says_what_to_do(void **state)
{
	static const struct {
		enum fabric_call call;
		int error;
		const char *says;
	} cases[] = {
		{FABRIC_CHANNEL, ENOENT, "rdma_ucm"},
		{FABRIC_CHANNEL, EACCES, "permission"},
		{FABRIC_ID, ENODEV, "rdma_ucm"},
		{FABRIC_BIND, ENODEV, "rdma link"},
		{FABRIC_BIND, EADDRINUSE, "in use"},
		{FABRIC_PD, ENOMEM, "protection domain"},
		{FABRIC_MR, EINVAL, "cannot register"},
		{FABRIC_CQ, ENOMEM, "completion queue"},
		{FABRIC_QP, ENOMEM, "queue pair"},
		{FABRIC_MODIFY, EINVAL, "queue pair"},
		{FABRIC_RECV, ENOMEM, "receive buffers"},
		{FABRIC_BELL, ENOMEM, "completion channel"},
	};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		bed_reset();
		bed_conf.block = true;
		fabric.fail[cases[i].call] = 1;
		fabric.error = cases[i].error;
		assert_true(bed_open(1, 2) < 0);
		if (strstr(bed_errbuf, cases[i].says) == NULL) {
			fail_msg("case %u: %s", i, bed_errbuf);
		}
		assert_int_equal(fabric.n_open, 0);
	}
}

static void open__fails_without_an_errno__fails(void **state)
{
	static const enum fabric_call calls[] = {FABRIC_CHANNEL, FABRIC_ID, FABRIC_BIND, FABRIC_PD,
		FABRIC_MR, FABRIC_CQ, FABRIC_QP, FABRIC_BELL};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(calls); i++) {
		bed_reset();
		bed_conf.block = true;
		fabric.fail[calls[i]] = 1;
		fabric.no_error = true;
		assert_int_equal(bed_open(1, 2), -EIO);
		assert_int_equal(fabric.n_open, 0);
	}
}

static void open__device_denied__named(void **state)
{
	(void)state;
	fabric.denied = true;
	fabric.fail[FABRIC_BIND] = 1;
	fabric.error = ENODEV; /* what the library makes of it */
	assert_int_equal(bed_open(1, 2), -EACCES);
	assert_non_null(strstr(bed_errbuf, "/dev/infiniband/uverbs0: Permission denied"));
}

static void open__memory_may_not_be_locked__says_how_much(void **state)
{
	struct rlimit old;
	struct rlimit low;

	(void)state;
	assert_int_equal(getrlimit(RLIMIT_MEMLOCK, &old), 0);
	low = (struct rlimit){.rlim_cur = 65536, .rlim_max = old.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_MEMLOCK, &low), 0);
	fabric.fail[FABRIC_MR] = 1;
	fabric.error = ENOMEM;
	assert_int_equal(bed_open(1, 2), -ENOMEM);
	assert_int_equal(setrlimit(RLIMIT_MEMLOCK, &old), 0);
	assert_non_null(strstr(bed_errbuf, "this process may lock 64: raise the limit"));
	assert_int_equal(fabric.n_open, 0);
}

static void open__partition__that_of_the_address_unless_named(void **state)
{
	(void)state;
	fabric.pkey_index = 5;
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(fabric_pkey_index(0), 5);
	bed_close(1);
	bed_conf.pkey = 0xffff;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(fabric_pkey_index(0), 0);
}

static void open__wrong_settings__named(void **state)
{
	(void)state;
	bed_conf.device = "mlx5_0";
	assert_int_equal(bed_open(1, 2), -ENODEV);
	assert_non_null(strstr(bed_errbuf, "fake0"));
	bed_conf.device = "fake0";
	bed_conf.port = 2;
	assert_int_equal(bed_open(1, 2), -ENODEV);
	bed_conf.port = 1;
	bed_conf.gid_index = 5;
	assert_int_equal(bed_open(1, 2), -ENOENT);
	assert_non_null(strstr(bed_errbuf, "GID index 5"));
	bed_conf.gid_index = 1;
	bed_conf.pkey = 0x8001;
	assert_int_equal(bed_open(1, 2), -EADDRNOTAVAIL);
	assert_non_null(strstr(bed_errbuf, "0x8001"));
	bed_conf.pkey = 0xffff;
	bed_conf.data = CN_RDMA_DATA_MULTICAST;
	fabric.no_groups = true;
	assert_int_equal(bed_open(1, 2), -ENOTSUP);
	assert_non_null(strstr(bed_errbuf, "set it to rc"));
	bed_conf.data = CN_RDMA_DATA_RC;
	bed_conf.service_level = 3;
	bed_conf.traffic_class = 32;
	assert_int_equal(bed_open(1, 2), 0);
	assert_int_equal(bed[0].t->port->gid.raw[0], 1);
	struct ibv_ah_attr a = {0};
	cn_rdma_port_address(bed[0].t->port, &a);
	assert_int_equal(a.sl, 3);
	assert_int_equal(a.grh.traffic_class, 32);
	assert_int_equal(a.grh.sgid_index, 1);
}

static void depths__whatever_the_peers__one_receive_queue(void **state)
{
	uint32_t depth = 0;

	(void)state;
	for (uint32_t n = 2; n <= 4; n++) {
		bed_reset();
		assert_int_equal(bed_open(1, n), 0);
		const struct cn_rdma_port *p = bed[0].t->port;
		assert_int_equal(
			p->srq_depth, 2 * bed_conf.window + CN_RDMA_RESERVE +
					      (p->multicast ? CN_RDMA_DIRECT_RECEIVES : 0));
		assert_true(depth == 0 || depth == p->srq_depth);
		depth = p->srq_depth;
		assert_true(p->cq_depth >= p->srq_depth + p->ud_depth + (n - 1) * p->sq_depth);
		bed_end();
	}
	/* A device with few completions gives connections shorter queues, or is refused. */
	bed_reset();
	fabric.max_cqe = 1500;
	assert_int_equal(bed_open(1, 4), 0);
	assert_true(bed[0].t->port->sq_depth < 512 && bed[0].t->port->cq_depth <= 1500);
	bed_end();
	bed_reset();
	fabric.max_cqe = 500;
	assert_int_equal(bed_open(1, 4), -ENOSPC);
	assert_non_null(strstr(bed_errbuf, "too small"));
}

static void inline_size__device_grants_less__that_much_used(void **state)
{
	(void)state;
	fabric.inline_max = 100;
	bed_form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed[0].t->port->inline_max, 96);
	assert_int_equal(bed_send(1, 2, 97, 1), 1);
	assert_int_equal(bed_send(1, 2, 96, 1), 1);
	assert_int_equal(bed[0].t->rdma.tx_inline, 1);
	bed_turn(2);
	bed_clear(2);
	bed_nothing_leaked(1);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		CASE(port__down_with_a_detector__no_peer_is_taken_for_dead),
		CASE(port__reopened_with_a_detector__nobody_is_taken_for_dead),
		CASE(port__down__peers_suspected_at_once),
		CASE(port__queue_is_over__peers_told_and_opened_again),
		CASE(port__device_is_gone__looked_for_now_and_then),
		CASE(port__calls_fail_when_opened_again__tried_from_the_start),
		CASE(port__closed_while_it_is_opened_again__nothing_left),
		CASE(port__smaller_mtu_other_address_or_key__opened_again),
		CASE(port__larger_mtu__connections_stay_and_next_opening_uses_it),
		CASE(queue_pair__event_of_the_device__connection_anew),
		CASE(port__down_and_up__told_and_group_joined_anew),
		CASE(port__down__goodbyes_wait_until_it_is_up),
		CASE(port__down_a_moment_later__no_goodbye_until_it_is_up),
		CASE(group__lost_for_good__peers_send_by_connections),
		CASE(group__joined_but_not_forwarded__connections_until_it_is),
		CASE(group__not_forwarded_to_or_from_one__its_check_is_enough),
		CASE(group__works__no_check_makes_doubles),
		CASE(address_handles__many_connections__no_more_of_them),
		CASE(address_handle__other_padding__the_same),
		CASE(group__not_joined__connections_carry_data),
		CASE(open__cannot__says_what_to_do),
		CASE(open__fails_without_an_errno__fails),
		CASE(open__device_denied__named),
		CASE(open__memory_may_not_be_locked__says_how_much),
		CASE(open__partition__that_of_the_address_unless_named),
		CASE(open__wrong_settings__named),
		CASE(depths__whatever_the_peers__one_receive_queue),
		CASE(inline_size__device_grants_less__that_much_used),
	};
#undef CASE

	return BED_RUN(tests);
}
