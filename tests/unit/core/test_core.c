/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core between a transport that records what is sent, the real ordering core, and a
 * control plane that is the real membership or the test itself.
 */
#include "tests/unit/core/world.h"

#include "dataplane/totem/wire.h"
#include "tests/unit/support/ring_defaults.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct world w;

/* A whole node. */

static void core_step__node_alone__ring_of_one_and_messages_in_order(void **state)
{
	const struct cn_core_stats *s;

	(void)state;
	world_open(&w, &(struct world_want){0});
	s = cn_core_stats(w.core);
	world_form(&w);
	assert_int_equal(w.n_regular, 1);
	assert_int_equal(w.n_members, 1);
	assert_int_equal(s->installs, 1);
	assert_int_equal(s->handovers, 0);
	assert_true(s->to_control > 0); /* JOIN and commit token went up by pointer */
	assert_int_equal(s->to_control_dropped, 0);
	assert_int_equal(w.n_link_states, 1);
	for (uint32_t i = 0; i < 20; i++) {
		w.n_waiting = 200;
		world_run(&w, CN_MS(5));
	}
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_delivered, 4000);
	assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
	world_close(&w);
}

static void core_step__request_and_token_found_together__it_goes_with_the_token(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	/* The ring of one node turns once per step, as long as there is traffic. */
	for (uint32_t i = 0; i < 20; i++) {
		w.n_waiting = 1;
		(void)cn_core_step(w.core, w.now);
		assert_true(w.n_waiting == 0 || i < 3); /* it rested at first */
	}
	world_settle(&w);
	world_close(&w);
}

static void core_step__clients_first__woken_before_the_token_leaves(void **state)
{
	(void)state;
	for (int first = 0; first < 2; first++) {
		world_open(&w, &(struct world_want){.show_first = first});
		world_form(&w);
		w.n_shown = 0;
		for (uint32_t i = 0; i < 20; i++) {
			uint32_t sent = w.net->n_sent;
			uint32_t shown = w.n_shown;
			w.n_waiting = 1;
			(void)cn_core_step(w.core, w.now);
			/* In the first step the held token leaves, and comes back. */
			assert_true(i == 0 || w.n_shown == shown || w.sent_at_show == sent);
		}
		assert_true(first ? w.n_shown >= 10 : w.n_shown == 0);
		world_settle(&w);
		world_close(&w);
	}
}

static void core_step__interface_not_there__waits_then_forms(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){.down = true});
	world_run(&w, CN_SEC(10));
	assert_int_equal(w.n_regular, 0);
	assert_true(w.net->n_checks >= 15); /* checked repeatedly */
	w.net->state = CN_LINK_UP;
	world_form(&w);
	assert_int_equal(w.n_link_states, 1);
	world_close(&w);
}

static void core_step__interface_comes_with_a_smaller_mtu__frames_fit_it(void **state)
{
	uint32_t longest = 0;

	(void)state;
	world_open(&w, &(struct world_want){.down = true});
	w.net->state = CN_LINK_UP;
	w.net->mcast_max = 900;
	world_form(&w);
	w.body_len = sizeof w.body;
	w.n_waiting = 5;
	w.net->n_sent = 0;
	world_run(&w, CN_MS(100));
	assert_int_equal(w.n_delivered, 5);
	for (uint32_t i = 0; i < CN_MIN(w.net->n_sent, FAKE_SENT_MAX); i++) {
		longest = CN_MAX(longest, w.net->sent[i].len);
	}
	assert_int_equal(longest, 900);
	world_close(&w);
}

/** A node with a smaller MTU is connected, and taken off the list again. */
static void core_step__ring_lasts_and_mtu_changes__frames_fit_it(void **state)
{
	static const uint32_t mtu[] = {900, 1427, 700};

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.body_len = sizeof w.body;
	for (uint32_t k = 0; k < CN_ARRAY_LEN(mtu); k++) {
		uint32_t longest = 0;
		w.net->mcast_max = mtu[k];
		world_run(&w, CN_MS(300));
		w.n_waiting = 5;
		w.net->n_sent = 0;
		world_run(&w, CN_MS(100));
		assert_int_equal(w.n_delivered, 5 * (k + 1));
		for (uint32_t i = 0; i < CN_MIN(w.net->n_sent, FAKE_SENT_MAX); i++) {
			longest = CN_MAX(longest, w.net->sent[i].len);
		}
		assert_int_equal(longest, mtu[k]);
	}
	assert_int_equal(w.n_regular, 1);
	world_close(&w);
}

static void core_step__interface_goes_and_comes__ring_forms_anew(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.net->state = CN_LINK_DOWN;
	world_form(&w); /* alone, through the transport's own loop */
	w.net->state = CN_LINK_UP;
	world_form(&w);
	assert_int_equal(w.n_link_states, 3);
	assert_int_equal(w.n_regular, 3);
	w.n_waiting = 100;
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_delivered, 100);
	world_close(&w);
}

static void core_step__delivery_not_ready__waits_and_goes_on(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.not_ready = true;
	w.n_waiting = 40;
	world_run(&w, CN_SEC(3));
	assert_int_equal(w.n_delivered, 0);
	w.not_ready = false;
	world_run(&w, CN_MS(2)); /* the token rests, and nothing comes */
	assert_int_equal(w.n_delivered, 40);
	world_close(&w);
}

static void core_step__transport_lost_nodes__each_told_once(void **state)
{
	struct cn_channel_item items[64];
	uint32_t told = 0;
	uint32_t n;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(1));
	for (uint32_t i = 0; i < 8; i++) {
		w.net->lost[i] = 100 + i;
	}
	w.net->n_lost = 8;
	for (uint32_t k = 0; k < 8; k++) {
		(void)cn_core_step(w.core, w.now); /* its effect is checked below */
	}
	assert_int_equal(w.net->n_lost, 0);
	while ((n = cn_channel_events(w.channel, items, 64)) != 0) {
		for (uint32_t i = 0; i < n; i++) {
			if (items[i].kind == CN_EVT_SUSPECT) {
				assert_int_equal(items[i].suspect, 100 + told);
				told++;
			}
		}
	}
	assert_int_equal(told, 8);
	world_close(&w);
}

/* A transport that takes less than it is offered. */

static uint32_t rnd_state = 12345;

static uint32_t take_some(void *env, uint32_t n)
{
	const uint32_t *odds = env;

	rnd_state = rnd_state * 1664525u + 1013904223u;
	return (rnd_state >> 16) % 100 < *odds ? n : (rnd_state >> 8) % (n + 1);
}

/** Checks that multicasts were sent in the order of their numbers, none twice. */
static void check_order_sent(uint32_t at_least)
{
	uint32_t last = 0;
	uint32_t n = 0;

	for (uint32_t i = 0; i < w.net->n_sent; i++) {
		struct cn_mcast_hdr h;
		const struct fake_sent *s = &w.net->sent[i];
		if (cn_wire_mcast_decode(s->head, s->len, &h) == CN_OK) {
			assert_true(h.seq > last);
			last = h.seq;
			n++;
		}
	}
	assert_true(n >= at_least);
}

static void core_step__transport_takes_some__order_kept_and_nothing_lost(void **state)
{
	uint32_t odds = 50;
	uint32_t idle;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(2));
	idle = world_used(&w, CN_PLANE_DATA);
	w.net->take_some = take_some;
	w.net->take_env = &odds;
	w.body_len = 3000;
	for (uint32_t round = 0; round < 5; round++) {
		odds = round * 20;
		w.n_waiting = 300;
		world_run(&w, CN_SEC(2));
	}
	assert_int_equal(w.n_delivered, 1500);
	assert_int_equal(w.n_regular, 1);
	assert_true(cn_core_stats(w.core)->tx_again > 100);
	assert_int_equal(cn_core_stats(w.core)->tx_dropped, 0);
	check_order_sent(3000);
	world_run(&w, CN_SEC(2));
	assert_in_range(world_used(&w, CN_PLANE_DATA), 0, idle + 4);
	world_close(&w);
}

static uint32_t take_none(void *env, uint32_t n)
{
	(void)env;
	(void)n;
	return 0;
}

static void core_step__transport_stuck__ring_is_lost_and_comes_back(void **state)
{
	uint32_t formed;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.net->take_some = take_none;
	w.n_waiting = 500;
	world_run(&w, CN_SEC(20));
	assert_true(cn_core_stats(w.core)->handovers >= 1);
	assert_true(cn_core_stats(w.core)->tx_dropped >= 1); /* JOINs that could not leave */
	assert_int_equal(w.n_delivered < 500, true);
	w.net->take_some = NULL;
	formed = w.n_regular;
	world_run(&w, CN_SEC(10));
	assert_true(w.n_regular > formed);
	assert_int_equal(w.n_delivered, 500);
	world_close(&w);
}

/* The test as control plane. */

/** A frame of the control plane with one byte. */
static struct cn_frame *control_frame(uint8_t byte)
{
	struct cn_frame *f = cn_pool_alloc(w.pool[CN_PLANE_CONTROL], 32, CN_POOL_NORMAL);

	assert_non_null(f);
	memset(f->data, byte, 32);
	f->refs = 1;
	return f;
}

/** Queues a command; the arguments initialise its struct cn_channel_item. */
#define COMMAND(...) \
	assert_true(cn_channel_command(w.channel, &(struct cn_channel_item){.kind = __VA_ARGS__}))

/** Steps, and takes the events of one kind; others are skipped. @return how many */
static uint32_t step_events(uint16_t kind, struct cn_channel_item *last)
{
	struct cn_channel_item it;
	uint32_t n = 0;

	(void)cn_core_step(w.core, w.now); /* the amount of work does not matter here */
	while (cn_channel_events(w.channel, &it, 1) == 1) {
		if (it.kind == kind) {
			*last = it;
			n++;
		}
	}
	return n;
}

static void core_command__send__lent_until_put(void **state)
{
	struct cn_channel_item it;
	struct cn_frame *f;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	f = control_frame(7);
	COMMAND(CN_CMD_SEND, .send = {.frame = f, .to = 5});
	COMMAND(CN_CMD_SEND, .send = {.frame = f, .to = CN_TO_ALL});
	assert_int_equal(step_events(CN_EVT_PUT, &it), 0);
	assert_int_equal(w.net->n_sent, 2);
	assert_int_equal(w.net->sent[0].to, 5);
	assert_int_equal(w.net->sent[1].to, CN_TO_ALL);
	assert_true(w.net->sent[1].loop); /* membership hears itself */
	assert_int_equal(w.net->sent[1].head[31], 7);
	COMMAND(CN_CMD_PUT, .frame = f);
	assert_int_equal(step_events(CN_EVT_PUT, &it), 1);
	assert_ptr_equal(it.frame, f);
	cn_pool_put(w.pool[CN_PLANE_CONTROL], f);
	assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
	world_close(&w);
}

static void core_command__send_last__sent_and_home(void **state)
{
	struct cn_channel_item it;
	struct cn_frame *f;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	f = control_frame(8);
	COMMAND(CN_CMD_SEND_LAST, .send = {.frame = f, .to = 5});
	assert_int_equal(step_events(CN_EVT_PUT, &it), 1);
	assert_ptr_equal(it.frame, f);
	assert_int_equal(w.net->n_sent, 1);
	w.net->take = 0; /* no room: lost as on a wire, but still returned */
	COMMAND(CN_CMD_SEND_LAST, .send = {.frame = f, .to = 5});
	assert_int_equal(step_events(CN_EVT_PUT, &it), 1);
	assert_int_equal(w.net->n_sent, 1);
	assert_int_equal(cn_core_stats(w.core)->tx_dropped, 1);
	assert_null(w.net->refused); /* its buffer may hold another one next */
	cn_pool_put(w.pool[CN_PLANE_CONTROL], f);
	world_close(&w);
}

static void core_step__no_ring__frames_cross_in_order_and_come_home_by_put(void **state)
{
	struct cn_channel_item it;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	for (uint8_t i = 0; i < 5; i++) {
		fake_push(w.net, &i, 1);
	}
	(void)cn_core_step(w.core, w.now);
	for (uint8_t i = 0; i < 5;) {
		assert_int_equal(cn_channel_events(w.channel, &it, 1), 1);
		if (it.kind == CN_EVT_FRAME) {
			assert_int_equal(it.received.frame->data[0], i++);
			COMMAND(CN_CMD_PUT, .frame = it.received.frame);
		}
	}
	assert_int_equal(world_used(&w, CN_PLANE_DATA), 5);
	(void)cn_core_step(w.core, w.now);
	assert_int_equal(world_used(&w, CN_PLANE_DATA), 0);
	assert_int_equal(cn_core_stats(w.core)->to_control, 5);
	world_close(&w);
}

static void core_step__control_plane_asleep__frames_dropped_not_leaked(void **state)
{
	struct cn_channel_item it;
	uint32_t held = 0;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true, .data_frames = 4096});
	for (uint32_t i = 0; i < 50; i++) {
		for (uint32_t k = 0; k < 128; k++) {
			uint8_t byte = 0;
			if (world_used(&w, CN_PLANE_DATA) < 4090) {
				fake_push(w.net, &byte, 1);
			}
		}
		(void)cn_core_step(w.core, w.now);
	}
	assert_true(cn_core_stats(w.core)->to_control > 1000);
	/* Whatever must not be lost still finds room. */
	COMMAND(CN_CMD_DOWN, .down = {.why = CN_DOWN_ORDER});
	(void)cn_core_step(w.core, w.now);
	while (cn_channel_events(w.channel, &it, 1) == 1) {
		if (it.kind == CN_EVT_FRAME) {
			COMMAND(CN_CMD_PUT, .frame = it.received.frame);
			held++;
		}
	}
	assert_int_equal(it.kind, CN_EVT_DOWN);
	assert_int_equal(held + cn_core_stats(w.core)->to_control_dropped,
		cn_core_stats(w.core)->to_control);
	for (uint32_t i = 0; i < 50; i++) {
		(void)cn_core_step(w.core, w.now);
	}
	assert_int_equal(world_used(&w, CN_PLANE_DATA), 0);
	world_close(&w);
}

static void core_command__frame_without_a_ring__goes_back_to_control(void **state)
{
	struct cn_channel_item it;
	struct cn_frame *f;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	f = cn_pool_alloc(w.pool[CN_PLANE_DATA], 10, CN_POOL_NORMAL);
	COMMAND(CN_CMD_FRAME, .frame = f);
	assert_int_equal(step_events(CN_EVT_FRAME, &it), 1);
	assert_ptr_equal(it.received.frame, f);
	COMMAND(CN_CMD_PUT, .frame = f);
	(void)cn_core_step(w.core, w.now);
	assert_int_equal(world_used(&w, CN_PLANE_DATA), 0);
	world_close(&w);
}

static void core_command__the_rest__done_and_answered(void **state)
{
	struct cn_channel_item it;
	struct cn_totem_conf conf;
	struct cn_peer peers[2] = {{.node = 1}, {.node = 2}};
	struct cn_peer_list list = {.n = 2, .peers = peers};

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	assert_int_equal(step_events(CN_EVT_LINK, &it), 1);
	assert_int_equal(it.link, CN_LINK_UP);
	COMMAND(CN_CMD_CHECK, .rebuild = false);
	assert_int_equal(step_events(CN_EVT_LINK, &it), 0); /* nothing new */
	COMMAND(CN_CMD_CHECK, .rebuild = true);
	assert_int_equal(step_events(CN_EVT_LINK, &it), 1);
	assert_int_equal(w.net->n_rebuilds, 1);
	COMMAND(CN_CMD_DOWN, .down = {.why = CN_DOWN_ORDER});
	assert_int_equal(step_events(CN_EVT_DOWN, &it), 1);
	assert_null(it.down.ring);
	assert_null(it.down.trigger);
	assert_int_equal(it.down.why, CN_DOWN_ORDER);
	cn_totem_conf_default(&conf);
	conf.me = 1;
	COMMAND(CN_CMD_RECONF, .reconf = {.conf = &conf});
	assert_int_equal(step_events(CN_EVT_RECONF, &it), 1);
	assert_ptr_equal(it.reconf.conf, &conf);
	COMMAND(CN_CMD_PEERS, .peers = {.list = &list});
	assert_int_equal(step_events(CN_EVT_PEERS, &it), 1);
	assert_ptr_equal(it.peers.list, &list);
	assert_int_equal(it.peers.rc, 0);
	assert_int_equal(w.net->n_peers, 2);
	COMMAND(CN_CMD_OTHER + 3, .grow = {.engine = 9});
	(void)cn_core_step(w.core, w.now);
	assert_int_equal(w.n_commands, 1);
	assert_int_equal(w.command.kind, CN_CMD_OTHER + 3);
	assert_int_equal(w.command.grow.engine, 9);
	assert_true(cn_core_event(w.core, &(struct cn_channel_item){.kind = CN_EVT_OTHER + 1}));
	assert_int_equal(cn_channel_events(w.channel, &it, 1), 1);
	assert_int_equal(it.kind, CN_EVT_OTHER + 1);
	assert_int_equal(cn_core_now(w.core), w.now);
	world_close(&w);
}

/** Other settings while the interface is down. @return looks at it within 10 s */
static uint32_t looks_every(cn_ns check)
{
	struct cn_totem_conf conf;
	uint32_t before;

	cn_totem_conf_default(&conf);
	conf.me = 1;
	conf.token_ns = CN_SEC(1000);
	assert_true(cn_channel_command(
		w.channel, &(struct cn_channel_item){.kind = CN_CMD_RECONF,
				   .reconf = {.conf = &conf, .check_ns = check}}));
	(void)cn_core_step(w.core, w.now); /* takes it */
	before = w.net->n_checks;
	world_run(&w, CN_SEC(10));
	return w.net->n_checks - before;
}

static void core_command__reconf__interface_is_looked_at_as_often_as_it_says(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true, .down = true});
	world_run(&w, CN_SEC(1));
	assert_int_equal(looks_every(CN_MS(100)), 100);
	assert_int_equal(looks_every(CN_SEC(2)), 5);
	world_close(&w);
}

/** The control plane assumes that a core hangs if its counters are older than 20 s. */
static void core_step__interface_down_and_seldom_looked_at__counters_stay_fresh(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true, .down = true});
	(void)looks_every(CN_SEC(1000)); /* the last one for long */
	for (uint32_t i = 0; i < 10; i++) {
		world_run(&w, CN_SEC(7));
		assert_in_range(w.now - w.page->updated_ns, 0, CN_SEC(10));
	}
	world_close(&w);
}

static void core_run__quit__ends_and_says_so(void **state)
{
	struct cn_channel_item it = {0};
	struct cn_frame *f;

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true, .wakeups = true});
	f = control_frame(1);
	COMMAND(CN_CMD_SEND_LAST, .send = {.frame = f, .to = 2});
	COMMAND(CN_CMD_QUIT);
	cn_core_run(w.core);
	assert_int_equal(w.net->n_sent, 1);
	while (cn_channel_events(w.channel, &it, 1) == 1) {
		if (it.kind == CN_EVT_PUT) {
			cn_pool_put(w.pool[CN_PLANE_CONTROL], it.frame);
		}
	}
	assert_int_equal(it.kind, CN_EVT_QUIT); /* the last one */
	world_close(&w);
}

static void core_close__frames_in_the_outbox__given_back(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.net->take_some = take_none;
	w.n_waiting = 100;
	world_run(&w, CN_MS(100));
	assert_true(cn_core_stats(w.core)->tx_again > 0);
	world_close(&w);
	cn_core_close(NULL);
}

static uint32_t take_up_to(void *env, uint32_t n)
{
	uint32_t *left = env;
	uint32_t k = n < *left ? n : *left;

	*left -= k;
	return k;
}

/** Checks a given-up ring: nobody else may hold its frames. @return how many there are */
static uint32_t check_single_holders(const struct cn_ring *r)
{
	uint32_t n = 0;

	for (uint32_t seq = r->win.low + 1; n < r->win.n_held; seq++) {
		const struct cn_frame *f = cn_window_get(&r->win, seq);
		if (f != NULL) {
			assert_int_equal(f->refs, 1);
			n++;
		}
	}
	return n;
}

static void core_step__ring_given_up_with_a_full_outbox__frames_have_one_holder(void **state)
{
	struct cn_channel_item it[64];
	uint32_t left = 8; /* a token comes; not all that is sent at its visit leaves */
	uint32_t n;
	uint32_t n_frames = 0;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(2));
	w.net->take_some = take_up_to;
	w.net->take_env = &left;
	w.n_waiting = 100;
	w.body_len = 3000;
	world_run(&w, CN_MS(100));
	assert_true(cn_core_stats(w.core)->tx_again > 0);
	COMMAND(CN_CMD_DOWN, .down = {.why = CN_DOWN_ORDER});
	(void)cn_core_step(w.core, w.now);
	n = cn_channel_events(w.channel, it, 64);
	for (uint32_t i = 0; i < n; i++) {
		n_frames += it[i].kind == CN_EVT_DOWN ? check_single_holders(it[i].down.ring) : 0;
		assert_true(
			cn_channel_event(w.channel, &it[i])); /* for membership, as if untouched */
	}
	assert_true(n_frames > 0);
	w.net->take_some = NULL;
	world_run(&w, CN_SEC(10));
	assert_int_equal(w.n_delivered, 100);
	world_close(&w);
}

static void core_step__assembly_buffer_idle__its_memory_goes_back_once(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(5));
	assert_int_equal(w.n_idle_slots, 0); /* none has been written to */
	for (uint32_t round = 1; round <= 2; round++) {
		w.n_waiting = 30;
		w.body_len = 3000; /* in fragments */
		world_run(&w, CN_SEC(10));
		assert_int_equal(w.n_delivered, 30 * round);
		assert_int_equal(w.n_idle_slots, round);
	}
	world_close(&w);
}

static void core_sync_done__of_this_ring__control_plane_learns_its_limits(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	assert_int_equal(w.n_events, 1);
	assert_int_equal(w.event.kind, CN_EVT_SYNCED);
	assert_int_equal(w.event.synced.window_size, 100);
	assert_int_equal(w.event.synced.max_messages, 50);
	assert_int_equal(w.event.synced.features, 0);
	world_close(&w);
}

/** Its last message is delivered only when the next ring is being installed. */
static void core_sync_done__of_the_ring_before__control_plane_waits_for_the_next(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	w.stops = true;
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_regular, 1);
	cn_effects_reform(w.effects);
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_synced, 0);
	w.not_ready = false;
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_regular, 2);
	assert_int_equal(w.n_synced, 2);
	assert_int_equal(w.n_events, 1);
	world_close(&w);
}

static void core_step__not_scheduled_for_long__pause_is_counted(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(1));
	assert_int_equal(cn_core_stats(w.core)->pauses, 0);
	w.now += CN_SEC(10);
	world_settle(&w);
	assert_int_equal(cn_core_stats(w.core)->pauses, 1);
	world_close(&w);
}

/** What others say of a paused node is no longer true when it runs again. */
static void core_step__no_ring_and_not_scheduled_for_long__what_waits_is_thrown_away(void **state)
{
	struct cn_channel_item it = {0};

	(void)state;
	world_open(&w, &(struct world_want){.no_effects = true});
	world_run(&w, CN_SEC(60)); /* it sleeps: nothing comes */
	assert_int_equal(cn_core_stats(w.core)->pauses, 0);
	fake_push(w.net, "old", 3);
	w.now += CN_SEC(10);
	assert_int_equal(step_events(CN_EVT_FRAME, &it), 0);
	assert_int_equal(cn_core_stats(w.core)->pauses, 1);
	assert_int_equal(cn_core_stats(w.core)->flushed, 1);
	fake_push(w.net, "new", 3);
	assert_int_equal(step_events(CN_EVT_FRAME, &it), 1);
	assert_int_equal(it.received.at, w.now);
	COMMAND(CN_CMD_PUT, .frame = it.received.frame);
	(void)cn_core_step(w.core, w.now); /* takes it home */
	world_close(&w);
}

static void core_step__counters__published(void **state)
{
	const struct cn_core_stats *s;
	uint64_t installs = 0;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(1));
	s = cn_core_stats(w.core);
	assert_true(w.page->updated_ns > CN_SEC(100));
	for (uint32_t i = 0; i < w.page->n; i++) {
		if (strcmp(w.page->stat[i].name, "core.installs") == 0) {
			installs = w.page->stat[i].value;
		}
	}
	assert_int_equal(installs, s->installs);
	assert_true(cn_core_totem_stats(w.core)->orf_token_rx > 0);
	world_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(core_step__node_alone__ring_of_one_and_messages_in_order),
		cmocka_unit_test(
			core_step__request_and_token_found_together__it_goes_with_the_token),
		cmocka_unit_test(core_step__clients_first__woken_before_the_token_leaves),
		cmocka_unit_test(core_step__interface_not_there__waits_then_forms),
		cmocka_unit_test(core_step__interface_comes_with_a_smaller_mtu__frames_fit_it),
		cmocka_unit_test(core_step__ring_lasts_and_mtu_changes__frames_fit_it),
		cmocka_unit_test(core_step__interface_goes_and_comes__ring_forms_anew),
		cmocka_unit_test(core_step__delivery_not_ready__waits_and_goes_on),
		cmocka_unit_test(core_step__transport_lost_nodes__each_told_once),
		cmocka_unit_test(core_step__transport_takes_some__order_kept_and_nothing_lost),
		cmocka_unit_test(core_step__transport_stuck__ring_is_lost_and_comes_back),
		cmocka_unit_test(core_command__send__lent_until_put),
		cmocka_unit_test(core_command__send_last__sent_and_home),
		cmocka_unit_test(core_step__no_ring__frames_cross_in_order_and_come_home_by_put),
		cmocka_unit_test(core_step__control_plane_asleep__frames_dropped_not_leaked),
		cmocka_unit_test(core_command__frame_without_a_ring__goes_back_to_control),
		cmocka_unit_test(core_command__the_rest__done_and_answered),
		cmocka_unit_test(core_command__reconf__interface_is_looked_at_as_often_as_it_says),
		cmocka_unit_test(
			core_step__interface_down_and_seldom_looked_at__counters_stay_fresh),
		cmocka_unit_test(core_run__quit__ends_and_says_so),
		cmocka_unit_test(core_close__frames_in_the_outbox__given_back),
		cmocka_unit_test(
			core_step__ring_given_up_with_a_full_outbox__frames_have_one_holder),
		cmocka_unit_test(core_step__assembly_buffer_idle__its_memory_goes_back_once),
		cmocka_unit_test(core_sync_done__of_this_ring__control_plane_learns_its_limits),
		cmocka_unit_test(
			core_sync_done__of_the_ring_before__control_plane_waits_for_the_next),
		cmocka_unit_test(core_step__not_scheduled_for_long__pause_is_counted),
		cmocka_unit_test(
			core_step__no_ring_and_not_scheduled_for_long__what_waits_is_thrown_away),
		cmocka_unit_test(core_step__counters__published),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
