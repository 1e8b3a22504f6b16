/* SPDX-License-Identifier: BSD-3-Clause */
/* How the poll core holds direct datagrams back while a queue of the transport is full. */
#include "tests/unit/core/world.h"

#include "dataplane/core/core_state.h"

#include <setjmp.h>
#include <stdarg.h>
/* after those that it wants before it */
#include <cmocka.h>

static struct world w;
static struct cn_transport_ops ops;
static const uint32_t both[] = {2, 3};

/** The transport's queue to each node. */
static struct queue {
	uint32_t free;
	uint32_t n_sent;
	uint32_t next; /**< the least number that the next datagram may have */
} queue[4];
static bool shared;
static uint32_t mark;
static uint32_t number;

static struct cn_room room(struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	(void)t;
	return (struct cn_room){.n = shared || queue[to].free >= b->n ? queue[to].free : 0,
		.device = shared,
		.mark = mark};
}

static uint32_t transmit(struct cn_transport *t, const struct cn_burst *b)
{
	uint32_t sent = 0;

	(void)t;
	for (uint32_t i = 0; i < b->n_to; i++) {
		struct queue *q = &queue[b->to[i]];

		for (uint32_t k = 0; k < b->n && q->free != 0; k++, sent++) {
			uint32_t n;

			memcpy(&n, b->frame[k]->data + CN_WIRE_HEADER_LEN, sizeof n);
			assert_true(n >= q->next);
			*q = (struct queue){q->free - 1, q->n_sent + 1, n + 1};
		}
	}
	return sent;
}

static int begin(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	ops = *w.core->conf.transport_ops;
	ops.direct_room = room;
	ops.tx_direct = transmit;
	w.core->conf.transport_ops = &ops;
	memset(queue, 0, sizeof queue);
	return 0;
}

static int end(void **state)
{
	(void)state;
	world_close(&w);
	return 0;
}

/** Sends as a client's requests are: until there is no room. @return how many were taken */
static uint32_t offer(uint32_t n, const uint32_t *to, uint32_t n_to)
{
	uint32_t i = 0;

	for (; i < n && cn_core_direct_has_room(w.core); i++) {
		const uint32_t body[8] = {++number};

		cn_core_direct_send(w.core,
			&(struct cn_out){.head = (const uint8_t *)body, .head_len = sizeof body},
			to, n_to);
	}
	(void)cn_core_step(w.core, w.now);
	return i;
}

static void device_is_slow__datagrams_wait_and_keep_their_order(void **state)
{
	uint32_t left = 1000;

	(void)state;
	shared = true;
	while (left != 0 || !cn_core_direct_has_room(w.core)) {
		left -= offer(CN_MIN(left, 150), both, 2);
		(void)offer(1, both + 1, 1);
		assert_true(cn_core_direct_has_room(w.core) ||
			    cn_core_deadline(w.core) <= w.now + CN_US(50));
		world_run(&w, CN_MS(20));
		queue[2].free = queue[3].free = 25;
	}
	assert_int_equal(queue[2].n_sent, 1000);
	assert_int_equal(w.core->stats.direct_tx_dropped, 0);
	assert_int_not_equal(w.core->stats.direct_tx_waits, 0);
}

static void one_node_is_dead__the_other_waits_once_and_briefly(void **state)
{
	(void)state;
	shared = false;
	queue[2].free = 1000;
	assert_int_equal(offer(10, both, 2), 10);
	assert_int_equal(queue[2].n_sent, 0);
	world_run(&w, CN_CORE_NODE_WAIT + CN_US(100));
	assert_int_equal(offer(500, both, 2), 500);
	assert_int_equal(queue[2].n_sent, 510);
	assert_int_equal(w.core->stats.direct_tx_dropped, 510);

	/* Once its queue has taken a burst, the node is waited for again. */
	queue[3].free = 10;
	assert_int_equal(offer(10, both, 2) + offer(10, both, 2), 20);
	assert_false(cn_core_direct_has_room(w.core));
	queue[3].free = 10;
	world_run(&w, CN_US(100));
	assert_int_equal(queue[3].n_sent, 20);
}

static void device_takes_nothing__clients_go_on_in_the_end(void **state)
{
	(void)state;
	shared = true;
	assert_int_equal(offer(10, both, 2), 10);
	for (mark = 1; mark < 3; mark++) {
		world_run(&w, CN_CORE_DEVICE_WAIT - CN_MS(1)); /* it drains, if slowly */
	}
	world_run(&w, CN_CORE_DEVICE_WAIT - CN_MS(1));
	assert_false(cn_core_direct_has_room(w.core));
	world_run(&w, CN_MS(2));
	assert_int_equal(offer(500, both, 2), 500);
	assert_int_equal(w.core->stats.direct_tx_dropped, 2 * 510);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(device_is_slow__datagrams_wait_and_keep_their_order),
		TEST(one_node_is_dead__the_other_waits_once_and_briefly),
		TEST(device_takes_nothing__clients_go_on_in_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
