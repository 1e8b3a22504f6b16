/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between membership and the channel: the real membership, the real core, a clock that the test
 * turns, and memory that runs out when a case wants it.
 */
#include "tests/unit/core/world.h"

#include "controlplane/membership/gather.h"
#include "dataplane/totem/wire.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* --- memory that runs out --- */

/** Allocation that fails, counted from now; 0: none. */
static uint32_t fail_at;
/** Allocations since that was set. */
static uint32_t n_allocs;

void *__real_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
void *__real_aligned_alloc(size_t align, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_aligned_alloc(size_t align, size_t size);

static bool fails(void)
{
	return ++n_allocs == fail_at;
}

void *__wrap_malloc(size_t size)
{
	return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
	return fails() ? NULL : __real_calloc(n, size);
}

void *__wrap_aligned_alloc(size_t align, size_t size)
{
	return fails() ? NULL : __real_aligned_alloc(align, size);
}

/* --- cases --- */

static struct world w;

static void effects__node_alone__ring_and_every_frame_home(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	assert_int_equal(cn_memb_state(cn_effects_memb(w.effects)), CN_STATE_START);
	assert_int_equal(cn_effects_deadline(w.effects), CN_NEVER);
	world_form(&w);
	assert_int_equal(cn_memb_state(cn_effects_memb(w.effects)), CN_STATE_OPERATIONAL);
	assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
	assert_true(w.persisted > 4); /* above what was on disk */
	assert_true(w.n_traces >= 4); /* GATHER, COMMIT, RECOVERY, OPERATIONAL */
	assert_false(cn_effects_left(w.effects));
	world_close(&w);
	cn_effects_close(NULL);
}

static void effects__disk_is_slow__no_ring_before_the_number_is_on_it(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	w.disk_stuck = true;
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_regular, 0);
	assert_true(w.persist != 0);
	w.disk_stuck = false;
	world_form(&w);
	world_close(&w);
}

static void effects__frame_crosses_the_install__goes_back_to_the_data_plane(void **state)
{
	struct cn_frame *f;
	struct cn_channel_item it = {.kind = CN_EVT_FRAME};
	uint32_t idle;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	world_run(&w, CN_SEC(1));
	idle = world_used(&w, CN_PLANE_DATA);
	f = cn_pool_alloc(w.pool[CN_PLANE_DATA], 20, CN_POOL_NORMAL);
	assert_non_null(f);
	memset(f->data, 0, 20);
	f->refs = 1;
	it.received.frame = f;
	assert_true(cn_channel_event(w.channel, &it)); /* as if it had come before the install */
	assert_int_equal(cn_effects_poll(w.effects, w.now, 64), 1);
	assert_int_equal(world_used(&w, CN_PLANE_DATA), idle + 1);
	world_settle(&w);
	assert_int_equal(world_used(&w, CN_PLANE_DATA), idle); /* looked at there, and dropped */
	assert_true(cn_core_totem_stats(w.core)->verdict[CN_DROP_MAGIC] == 1);
	world_close(&w);
}

/** A JOIN that was received just now counts; one that was received 2 s before does not. */
static void effects__join_waited_between_the_planes__not_believed(void **state)
{
	struct cn_join j = {.nodeid = 3, .system_from = 3, .ring_seq = 1, .n_proc = 1, .proc = {3}};
	const struct cn_memb_stats *stats;

	(void)state;
	world_open(&w, &(struct world_want){0});
	w.net->follow = false; /* it does not agree with itself: no ring forms */
	world_run(&w, CN_SEC(1));
	stats = cn_memb_stats(cn_effects_memb(w.effects));
	for (uint64_t waited = 0; waited <= 2; waited += 2) {
		uint64_t stale = stats->verdict[CN_DROP_STALE];
		struct cn_channel_item it = {
			.kind = CN_EVT_FRAME, .received = {.at = w.now - CN_SEC(waited)}};
		struct cn_frame *f = cn_pool_alloc(w.pool[CN_PLANE_DATA], 64, CN_POOL_NORMAL);
		assert_non_null(f);
		f->len = f->total = (uint32_t)cn_wire_join_encode(&j, f->data, 64);
		it.received.frame = f;
		assert_true(cn_channel_event(w.channel, &it));
		assert_int_equal(cn_effects_poll(w.effects, w.now, 1), 1);
		assert_int_equal(stats->verdict[CN_DROP_STALE] - stale, waited != 0);
	}
	world_close(&w);
}

/** Leave messages among what was sent: a JOIN whose header names no node. */
static uint32_t count_leaves(void)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < w.net->n_sent; i++) {
		struct cn_wire_header h;
		const struct fake_sent *s = &w.net->sent[i];
		if (cn_wire_header_decode(s->head, s->len, &h) == CN_OK && h.type == CN_WIRE_JOIN &&
			h.nodeid == 0) {
			n++;
		}
	}
	return n;
}

static void effects_reform__in_a_ring__taken_back_and_formed_again(void **state)
{
	const struct cn_memb_stats *stats;
	uint64_t before;

	(void)state;
	world_open(&w, &(struct world_want){0});
	cn_effects_reform(w.effects); /* there is no ring yet */
	world_form(&w);
	stats = cn_memb_stats(cn_effects_memb(w.effects));
	before = stats->operational_entered;
	cn_effects_reform(w.effects);
	world_run(&w, CN_SEC(5));
	assert_true(stats->operational_entered > before);
	world_close(&w);
}

/** JOINs among what was sent whose failed list is this one node. */
static uint32_t count_joins_without(uint32_t from, uint32_t node)
{
	uint32_t n = 0;

	for (uint32_t i = from; i < w.net->n_sent; i++) {
		const struct fake_sent *s = &w.net->sent[i];
		struct cn_join j;
		if (cn_wire_join_decode(s->head, s->len, &j) == CN_OK && j.n_failed == 1 &&
			j.failed[0] == node) {
			n++;
		}
	}
	return n;
}

/** Node 3 is a member, as far as this node knows. */
static void add_member(void)
{
	struct cn_memb *m = cn_effects_memb(w.effects);
	bool fits = cn_proc_set_add(&m->proc, 3) && cn_proc_set_add(&m->memb, 3);

	assert_true(fits);
}

static void effects__member_suspected_by_the_transport__ring_without_it_at_once(void **state)
{
	const struct cn_memb_stats *stats;
	uint64_t rings;
	uint32_t sent;
	cn_ns began;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	stats = cn_memb_stats(cn_effects_memb(w.effects));
	rings = stats->operational_entered;
	sent = w.net->n_sent;
	began = w.now;
	add_member();
	w.net->lost[w.net->n_lost++] = 3;
	world_settle(&w); /* no time passes: no timeout is waited for */
	assert_int_equal(w.now, began);
	assert_true(stats->operational_token_lost == 0);
	assert_true(count_joins_without(sent, 3) != 0);
	world_run(&w, CN_SEC(1));
	assert_true(stats->operational_entered > rings);
	world_close(&w);
}

static void effects__stranger_or_failed_one_suspected__nothing(void **state)
{
	uint64_t gathers;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	gathers = cn_memb_stats(cn_effects_memb(w.effects))->gather_entered;
	w.net->lost[w.net->n_lost++] = 9; /* nobody's node */
	w.net->lost[w.net->n_lost++] = 1; /* ourselves */
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.net->n_lost, 0); /* they were told */
	assert_int_equal(cn_memb_stats(cn_effects_memb(w.effects))->gather_entered, gathers);
	world_close(&w);
}

static void effects__suspicion_while_leaving__left_all_the_same(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	add_member();
	cn_effects_leave(w.effects, w.now);
	w.net->lost[w.net->n_lost++] = 3;
	world_settle(&w);
	assert_true(cn_effects_left(w.effects));
	assert_int_equal(count_leaves(), 1);
	world_close(&w);
}

static void effects_leave__in_a_ring__leave_message_then_nothing(void **state)
{
	uint32_t sent;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	w.n_waiting = 100;
	world_run(&w, CN_MS(1));
	assert_int_equal(count_leaves(), 0);
	cn_effects_leave(w.effects, w.now);
	assert_false(cn_effects_left(w.effects)); /* the ring must be taken back first */
	cn_effects_leave(w.effects, w.now);
	world_settle(&w);
	assert_true(cn_effects_left(w.effects));
	assert_int_equal(count_leaves(), 1);
	sent = w.net->n_sent;
	fake_push(w.net, "junk", 4);
	world_run(&w, CN_SEC(20));
	cn_effects_suspect(w.effects, 9, w.now);
	world_settle(&w);
	assert_int_equal(w.net->n_sent, sent);
	assert_int_equal(world_used(&w, CN_PLANE_DATA), 0);
	assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
	world_close(&w);
}

static void effects_leave__at_any_moment_of_forming__left_and_no_frame_kept(void **state)
{
	(void)state;
	for (uint32_t k = 0; k < 60; k++) {
		world_open(&w, &(struct world_want){0});
		for (uint32_t i = 0; i < k; i++) {
			(void)cn_core_step(w.core, w.now);
			(void)cn_effects_poll(w.effects, w.now, 1);
			w.now += CN_US(5000);
			if (w.persist != 0 && k % 2 == 0) {
				cn_effects_persisted(w.effects, w.persist, w.now);
				w.persist = 0;
			}
		}
		cn_effects_leave(w.effects, w.now);
		world_run(&w, CN_SEC(5));
		assert_true(cn_effects_left(w.effects));
		assert_int_equal(world_used(&w, CN_PLANE_DATA), 0);
		assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
		world_close(&w);
	}
}

static void effects_suspect__in_a_ring__remembered_and_harmless(void **state)
{
	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	cn_effects_suspect(w.effects, 9, w.now);
	world_run(&w, CN_SEC(1));
	assert_int_equal(w.n_regular, 1);
	world_close(&w);
}

static void effects_reconf__other_timers__ring_forms_by_them(void **state)
{
	struct cn_memb_conf conf;
	uint64_t before;

	(void)state;
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	before = cn_memb_stats(cn_effects_memb(w.effects))->operational_entered;
	cn_memb_conf_default(&conf);
	conf.totem.me = 1;
	conf.window_frames = 256;
	conf.join_ns = CN_MS(7);
	conf.totem.merge_ns = CN_SEC(50);
	cn_effects_reconf(w.effects, &conf);
	assert_true(cn_effects_deadline(w.effects) == CN_NEVER); /* the ring is not ours */
	cn_effects_reform(w.effects);
	world_run(&w, CN_SEC(5));
	assert_true(cn_memb_stats(cn_effects_memb(w.effects))->operational_entered > before);
	world_close(&w);
}

static void effects_reconf__no_interface_yet__stored_ring_number_counts(void **state)
{
	struct cn_memb_conf conf;

	(void)state;
	world_open(&w, &(struct world_want){0});
	cn_memb_conf_default(&conf);
	conf.totem.me = 1;
	conf.window_frames = 256;
	cn_effects_reconf(w.effects, &conf);
	world_form(&w);
	assert_true(w.persisted > 8);
	world_close(&w);
}

static void effects__command_ring_full__sends_are_lost_as_on_a_wire(void **state)
{
	struct cn_channel_item it = {.kind = CN_CMD_OTHER};

	(void)state;
	world_open(&w, &(struct world_want){0});
	while (cn_channel_command(w.channel, &it)) {
	}
	cn_effects_start(w.effects, w.now);
	for (uint32_t i = 0; i < 50; i++) { /* JOINs of a data plane that does not run */
		(void)cn_effects_poll(w.effects, w.now, 64);
		w.now += CN_MS(60);
	}
	assert_int_equal(w.net->n_sent, 0);
	world_form(&w);
	assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
	world_close(&w);
}

static void effects__events_of_modules__passed_on(void **state)
{
	struct cn_channel_item it = {.kind = CN_EVT_OTHER + 5, .grow = {.engine = 7}};

	(void)state;
	world_open(&w, &(struct world_want){0});
	assert_true(cn_channel_event(w.channel, &it));
	it.kind = CN_EVT_QUIT;
	assert_true(cn_channel_event(w.channel, &it));
	assert_int_equal(cn_effects_poll(w.effects, w.now, 1), 1); /* no more than asked for */
	assert_int_equal(w.n_events, 1);
	assert_int_equal(w.event.kind, CN_EVT_OTHER + 5);
	assert_int_equal(w.event.grow.engine, 7);
	assert_int_equal(cn_effects_poll(w.effects, w.now, 9), 1);
	assert_int_equal(w.event.kind, CN_EVT_QUIT);
	world_close(&w);
}

static void effects__no_memory_for_a_ring__told(void **state)
{
	uint32_t told = 0;
	uint32_t n = 1;

	(void)state;
	for (uint32_t k = 1; k <= n; k++) {
		world_open(&w, &(struct world_want){0});
		n_allocs = 0;
		fail_at = k;
		world_form(&w);
		fail_at = 0;
		n = CN_MAX(n, n_allocs);
		assert_in_range(w.n_no_memory, 0, 1);
		told += w.n_no_memory;
		world_close(&w);
	}
	assert_int_equal(told, 1 + 1 + 3); /* a second ring, the list of buffers, each of them */
}

static void effects__any_allocation_fails__ring_forms_later(void **state)
{
	uint32_t n = 1;

	(void)state;
	for (uint32_t k = 1; k <= n; k++) {
		world_open(&w, &(struct world_want){0});
		n_allocs = 0;
		fail_at = k;
		world_form(&w);
		/* Again: what the first ring took is used once more. */
		w.net->state = CN_LINK_DOWN;
		world_form(&w);
		fail_at = 0;
		n = CN_MAX(n, n_allocs);
		assert_int_equal(w.n_members, 1);
		assert_int_equal(world_used(&w, CN_PLANE_CONTROL), 0);
		world_close(&w);
	}
	assert_true(n >= 4);
}

static void effects_open__any_allocation_fails__refused_and_nothing_kept(void **state)
{
	struct cn_effects_host *h;
	struct cn_effects_conf conf = {.size = sizeof conf};
	static const struct cn_effects_ops ops;
	int rc = -1;

	(void)state;
	cn_memb_conf_default(&conf.memb);
	conf.memb.totem.me = 1;
	conf.memb.window_frames = 64;
	for (uint32_t k = 1; rc != 0; k++) {
		h = NULL;
		n_allocs = 0;
		fail_at = k;
		rc = cn_effects_open(&conf, &ops, NULL, &h);
		fail_at = 0;
		assert_true(rc == 0 || h == NULL);
		assert_true(k < 100);
	}
	cn_effects_close(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(effects__node_alone__ring_and_every_frame_home),
		cmocka_unit_test(effects__disk_is_slow__no_ring_before_the_number_is_on_it),
		cmocka_unit_test(effects__frame_crosses_the_install__goes_back_to_the_data_plane),
		cmocka_unit_test(effects__join_waited_between_the_planes__not_believed),
		cmocka_unit_test(effects_reform__in_a_ring__taken_back_and_formed_again),
		cmocka_unit_test(effects_reconf__other_timers__ring_forms_by_them),
		cmocka_unit_test(effects_reconf__no_interface_yet__stored_ring_number_counts),
		cmocka_unit_test(
			effects__member_suspected_by_the_transport__ring_without_it_at_once),
		cmocka_unit_test(effects__stranger_or_failed_one_suspected__nothing),
		cmocka_unit_test(effects__suspicion_while_leaving__left_all_the_same),
		cmocka_unit_test(effects_leave__in_a_ring__leave_message_then_nothing),
		cmocka_unit_test(effects_leave__at_any_moment_of_forming__left_and_no_frame_kept),
		cmocka_unit_test(effects_suspect__in_a_ring__remembered_and_harmless),
		cmocka_unit_test(effects__command_ring_full__sends_are_lost_as_on_a_wire),
		cmocka_unit_test(effects__events_of_modules__passed_on),
		cmocka_unit_test(effects__no_memory_for_a_ring__told),
		cmocka_unit_test(effects__any_allocation_fails__ring_forms_later),
		cmocka_unit_test(effects_open__any_allocation_fails__refused_and_nothing_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
