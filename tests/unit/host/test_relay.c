/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The relay: what goes in comes out, in order and unchanged; the control thread is always told; and
 * room is refused before it runs out.
 */
#include "controlplane/engine_runtime/event_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_relay *relay;
static unsigned n_told;
static unsigned n_got;

static void tell(void *env)
{
	(void)env;
	n_told++;
}

static int setup(void **state)
{
	(void)state;
	n_told = 0;
	n_got = 0;
	return cn_relay_open(tell, NULL, &relay);
}

static int teardown(void **state)
{
	(void)state;
	cn_relay_close(relay);
	cn_relay_close(NULL);
	return 0;
}

static void count(void *arg, const struct cn_sync_event *ev)
{
	(void)arg;
	(void)ev;
	n_got++;
}

static const uint32_t members[] = {1, 5, 9};
static const uint32_t trans[] = {5};
static const uint8_t bytes[] = "0123456789abcdef body";

static void expect_all(void *arg, const struct cn_sync_event *ev)
{
	(void)arg;
	switch (n_got++) {
	case 0:
		assert_int_equal(ev->kind, CN_SYNC_EV_REGULAR);
		assert_int_equal(ev->turn, 3);
		assert_null(ev->msg);
		assert_int_equal(ev->view->rep, 1);
		assert_true(ev->view->ring_seq == 0x1122334455667788ull);
		assert_int_equal(ev->view->n_members, 3);
		assert_memory_equal(ev->view->members, members, sizeof members);
		assert_int_equal(ev->view->n_trans, 1);
		assert_int_equal(ev->view->trans[0], 5);
		break;
	case 1:
		assert_int_equal(ev->kind, CN_SYNC_EV_MESSAGE);
		assert_int_equal(ev->service, 5);
		assert_null(ev->view);
		assert_int_equal(ev->msg->len, sizeof bytes);
		assert_memory_equal(ev->msg->data, bytes, sizeof bytes);
		assert_int_equal(ev->msg->node, 9);
		assert_int_equal(ev->msg->function, 2);
		assert_true(ev->msg->swapped);
		assert_false(ev->msg->safe);
		break;
	default:
		assert_int_equal(ev->kind, CN_SYNC_EV_PROCESS);
		assert_int_equal(ev->service, 5);
		assert_null(ev->view);
		assert_null(ev->msg);
		break;
	}
}

static void relay__several_kinds__come_out_as_they_went_in(void **state)
{
	struct cn_view v = {.rep = 1,
		.ring_seq = 0x1122334455667788ull,
		.n_members = 3,
		.n_trans = 1,
		.members = members,
		.trans = trans};
	struct cn_svc_msg m = {
		.data = bytes, .len = sizeof bytes, .node = 9, .function = 2, .swapped = true};

	(void)state;
	cn_relay_put(
		relay, &(struct cn_sync_event){.kind = CN_SYNC_EV_REGULAR, .turn = 3, .view = &v});
	cn_relay_put(relay,
		&(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE, .service = 5, .msg = &m});
	cn_relay_put(relay, &(struct cn_sync_event){.kind = CN_SYNC_EV_PROCESS, .service = 5});
	assert_int_equal(n_told, 1); /* once is enough until they are taken */
	assert_int_equal(cn_relay_drain(relay, expect_all, NULL, 2), 2);
	assert_int_equal(cn_relay_drain(relay, expect_all, NULL, 2), 1);
	assert_int_equal(cn_relay_drain(relay, expect_all, NULL, 2), 0);
	cn_relay_put(relay, &(struct cn_sync_event){.kind = CN_SYNC_EV_DONE});
	assert_int_equal(n_told, 2);
}

/** What one frame can hold: the end of the longest message, and many of the shortest. */
static void put_worst_frame(void)
{
	static uint8_t longest[1u << 20];
	struct cn_svc_msg m = {.data = longest, .len = sizeof longest};

	cn_relay_put(relay, &(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE, .msg = &m});
	m.len = 16;
	for (uint32_t i = 0; i < 65507 / (16 + 5 + 2); i++) {
		cn_relay_put(relay, &(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE, .msg = &m});
	}
}

static void relay_has_room__true__the_worst_frame_fits(void **state)
{
	unsigned n = 0;

	(void)state;
	while (cn_relay_has_room(relay)) {
		put_worst_frame(); /* asserts that each message fits */
		assert_true(++n < 10);
	}
	assert_true(n >= 2);
	assert_true(cn_relay_drain(relay, count, NULL, UINT32_MAX) == n_got && n_got != 0);
	assert_true(cn_relay_has_room(relay));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(relay__several_kinds__come_out_as_they_went_in),
		CASE(relay_has_room__true__the_worst_frame_fits),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
