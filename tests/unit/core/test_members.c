/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the poll core tells the transport of a ring: who its members are, and which frames are of no
 * use to others.
 */
#include "tests/unit/core/world.h"

#include "dataplane/totem/wire.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct world w;

static void command(struct cn_channel_item it)
{
	assert_true(cn_channel_command(w.channel, &it));
	(void)cn_core_step(w.core, w.now); /* the amount of work does not matter here */
}

static void core_step__ring_of_one__its_frames_marked_and_members_told(void **state)
{
	struct cn_peer peer = {.node = 1};
	struct cn_peer_list list = {.n = 1, .peers = &peer};
	uint32_t n[CN_WIRE_TYPE_N] = {0};

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	assert_int_equal(w.net->n_members, 1);
	command((struct cn_channel_item){.kind = CN_CMD_PEERS, .peers = {.list = &list}});
	assert_int_equal(w.net->n_peers, 1);
	assert_int_equal(w.net->n_members, 1); /* told again */
	w.n_waiting = 20;
	world_run(&w, CN_SEC(1));
	for (uint32_t i = 0; i < w.net->n_sent; i++) {
		uint8_t type = w.net->sent[i].head[3];
		n[type]++;
		assert_int_equal(w.net->sent[i].ring, type == CN_WIRE_MCAST);
	}
	assert_true(n[CN_WIRE_MCAST] != 0 && n[CN_WIRE_JOIN] != 0 && n[CN_WIRE_MERGE_DETECT] != 0);
	world_close(&w);
}

/** Other rings find a busy one by its frames, so one in each totem.merge of 200 ms goes out. */
static void core_step__busy_ring_of_one_on_multicast__five_frames_a_second(void **state)
{
	uint32_t n_frames = 0;

	(void)state;
	world_open(&w, &(struct world_want){.multicast = true});
	world_form(&w);
	world_run(&w, CN_SEC(1));
	uint32_t first = w.net->n_sent;
	uint32_t delivered = w.n_delivered;

	for (uint32_t i = 0; i < 100; i++) {
		w.n_waiting = 20;
		world_run(&w, CN_MS(10));
	}
	for (uint32_t i = first; i < w.net->n_sent; i++) {
		n_frames += w.net->sent[i].head[3] == CN_WIRE_MCAST;
	}
	assert_int_equal(w.n_delivered - delivered, 2000);
	assert_int_equal(n_frames, 5);
	world_close(&w);
}

/** @return the work that the steps report in which a parked ring of one orders 200 messages */
static uint32_t work_of_messages(bool multicast)
{
	uint32_t work = 0;

	world_open(&w, &(struct world_want){.multicast = multicast});
	w.features = CN_FEATURE_PARK;
	world_form(&w);
	world_run(&w, CN_SEC(1));
	w.n_waiting = 200;
	for (uint32_t i = 0; i < 1000 && w.n_delivered < 200; i++) {
		work += cn_core_step(w.core, w.now);
	}
	assert_int_equal(w.n_delivered, 200);
	world_close(&w);
	return work;
}

/** Otherwise the poll thread would take a busy step for an idle one, and sleep. */
static void core_step__frames_withheld__count_as_work(void **state)
{
	(void)state;
	assert_int_equal(work_of_messages(true), work_of_messages(false));
}

/** Before it is installed, too: recovery sends a lot. */
static void core_command__send_commit_token__names_the_members(void **state)
{
	const uint32_t sizes[] = {2, CN_NODES_MAX}; /* one piece, and several */
	static struct cn_commit m = {.nodeid = 1, .token_seq = 1, .ring = {1, 5}, .memb_index = 1};
	static uint8_t bytes[CN_WIRE_COMMIT_MAX];

	(void)state;
	for (uint32_t i = 0; i < CN_NODES_MAX; i++) {
		m.addr[i] = i + 1;
	}
	world_open(&w, &(struct world_want){.no_effects = true});
	for (uint32_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		struct cn_frame *f;
		uint32_t off = 0;
		m.n = sizes[i];
		f = cn_pool_alloc(w.pool[CN_PLANE_CONTROL],
			(uint32_t)cn_wire_commit_encode(&m, bytes, sizeof bytes), CN_POOL_NORMAL);
		assert_non_null(f);
		for (struct cn_frame *p = f; p != NULL; off += p->len, p = p->next) {
			memcpy(p->data, bytes + off, p->len);
		}
		command((struct cn_channel_item){
			.kind = CN_CMD_SEND, .send = {.frame = f, .to = 1}});
		assert_int_equal(w.net->n_members, sizes[i]);
		cn_pool_put(w.pool[CN_PLANE_CONTROL], f);
	}
	world_close(&w);
}

static void core_step__parked_token__only_a_few_clients_are_woken_before_the_frame(void **state)
{
	uint32_t sent;

	(void)state;
	world_open(&w, &(struct world_want){0});
	w.features = CN_FEATURE_PARK;
	world_form(&w);
	world_run(&w, CN_SEC(1));
	sent = w.net->n_sent;
	w.n_shown = 0;
	w.n_waiting = 1;
	(void)cn_core_step(w.core, w.now);
	assert_int_equal(w.n_delivered, 1);
	assert_int_equal(w.net->n_sent, sent + 1);
	assert_int_equal(w.n_shown, 1);
	assert_int_equal(w.sent_at_show, sent);
	world_close(&w);
}

static uint32_t take_none(void *env, uint32_t n)
{
	(void)env;
	(void)n;
	return 0;
}

static void core_step__frame_and_token_queued__no_client_is_woken_before_them(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	for (uint32_t i = 0; i < 5; i++) { /* until the token comes at every step */
		w.n_waiting = 1;
		(void)cn_core_step(w.core, w.now);
	}
	w.net->take_some = take_none; /* so both are still queued at the end of the step */
	w.n_shown = 0;
	w.n_waiting = 1;
	(void)cn_core_step(w.core, w.now);
	assert_int_equal(w.n_waiting, 0);
	assert_int_equal(w.n_shown, 0);
	w.net->take_some = NULL;
	world_settle(&w);
	world_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(core_step__ring_of_one__its_frames_marked_and_members_told),
		cmocka_unit_test(
			core_step__parked_token__only_a_few_clients_are_woken_before_the_frame),
		cmocka_unit_test(core_step__frame_and_token_queued__no_client_is_woken_before_them),
		cmocka_unit_test(core_step__busy_ring_of_one_on_multicast__five_frames_a_second),
		cmocka_unit_test(core_step__frames_withheld__count_as_work),
		cmocka_unit_test(core_command__send_commit_token__names_the_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
