/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The k-th allocation of membership fails, for every k that a ring's forming, breaking and forming
 * again asks for: nothing breaks or leaks, and the ring comes up all the same, later.
 */
#include "controlplane/membership/memb_out.h"
#include "tests/unit/membership/memb_world.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_memb_world w;

static bool lose_long(void *arg, uint32_t from, uint32_t to, const uint8_t *data, uint32_t len)
{
	(void)arg;
	(void)from;
	(void)data;
	return to == 2 && len > 1000;
}

/* Runs the whole story with that allocation failing; false once there are fewer. */
static bool story(uint64_t fail_at, uint64_t fail_n)
{
	struct cn_memb_conf conf;
	bool enough;

	cn_memb_world_init(&w);
	for (uint32_t id = 1; id <= 3; id++) {
		cn_memb_world_conf(&conf, id, 3);
		cn_memb_world_start(&w, &conf); /* its first ring is asked for here */
		w.fail_at = 0;
	}
	w.allocs = 0;
	w.fail_at = fail_at;
	w.fail_n = fail_n;
	assert_true(cn_memb_world_formed(&w, 0xe, CN_SEC(30)));
	w.loss = lose_long;
	cn_memb_world_send(&w, 3, 4, 1300, false); /* something to recover */
	cn_memb_world_run(&w, CN_US(60));
	w.loss = NULL;
	cn_memb_world_down(&w, 1);
	cn_memb_world_run(&w, CN_MS(10));
	assert_true(cn_memb_world_formed(&w, 0xe, CN_SEC(30)));
	cn_memb_world_run(&w, CN_MS(100));
	for (uint32_t id = 1; id <= 3; id++) {
		assert_non_null(strstr(w.node[id].log.text, "M 3/3\n"));
	}
	enough = w.allocs >= fail_at;
	cn_memb_world_fini(&w);
	return enough;
}

static void membership__kth_allocation_fails__ring_forms(void **state)
{
	uint64_t k = 1;

	(void)state;
	while (story(k, 1)) {
		k++;
	}
	print_message("%lu allocations\n", (unsigned long)k);
	assert_true(k > 50);
}

static void membership__no_memory_for_a_while__ring_forms_later(void **state)
{
	(void)state;
	for (uint64_t k = 1; k < 200; k += 7) {
		(void)story(k, 40);
	}
}

static struct cn_ring *no_ring(void *env)
{
	(void)env;
	return NULL;
}

static void memb_init__no_ring__null(void **state)
{
	struct cn_memb_ops ops = {.ring_alloc = no_ring};
	struct cn_memb_conf conf;
	void *mem;

	(void)state;
	cn_memb_world_conf(&conf, 1, 2);
	mem = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(cn_memb_size(&conf), CN_CACHE_LINE));
	assert_non_null(mem);
	assert_null(cn_memb_init(mem, &conf, &ops, NULL));
	free(mem);
}

/* A window that is full goes home over several steps, at once but never more than fit. */
static void memb_out_drain__full_window__over_several_steps(void **state)
{
	struct cn_memb_event tick = {.kind = CN_EV_TIME};
	struct cn_memb_conf conf;
	struct cn_memb *m;
	uint32_t before;
	uint32_t steps = 0;

	(void)state;
	cn_memb_world_init(&w);
	cn_memb_world_conf(&conf, 1, 1);
	cn_memb_world_start(&w, &conf);
	assert_true(cn_memb_world_formed(&w, 2, CN_SEC(1)));
	m = w.node[1].memb;
	before = w.n_frames;
	struct cn_ring *r = cn_memb_out_ring(m);
	assert_non_null(r);
	cn_window_reset(&r->win, 0);
	for (uint32_t seq = 1; seq <= 4000; seq++) {
		enum cn_verdict v = cn_window_put(&r->win, seq, cn_memb_world_frame(&w, "x", 1));
		assert_int_equal(v, CN_OK);
	}
	cn_memb_out_bury(m, r);
	while (m->n_dying != 0) {
		assert_true(cn_memb_deadline(m) <= w.now);
		(void)cn_memb_world_step(&w, 1, &tick);
		steps++;
	}
	assert_int_equal(w.n_frames, before);
	assert_int_equal(steps, 4);
	assert_int_equal(w.node[1].max_effects, CN_EFFECTS_MAX);
	assert_int_equal(cn_memb_deadline(m), CN_NEVER);
	cn_memb_world_fini(&w);
}

static void memb_fini__full_window__says_go_on(void **state)
{
	static struct cn_effects effects;
	struct cn_memb_conf conf;
	struct cn_memb *m;
	struct cn_ring *r;

	(void)state;
	cn_memb_world_init(&w);
	cn_memb_world_conf(&conf, 1, 1);
	cn_memb_world_start(&w, &conf);
	m = w.node[1].memb;
	r = cn_memb_out_ring(m);
	assert_non_null(r);
	cn_window_reset(&r->win, 0);
	for (uint32_t seq = 1; seq <= 2000; seq++) {
		enum cn_verdict v = cn_window_put(&r->win, seq, cn_memb_world_frame(&w, "x", 1));
		assert_int_equal(v, CN_OK);
	}
	cn_memb_out_bury(m, r);
	assert_false(cn_memb_fini(m, &effects));
	assert_int_equal(effects.n, CN_EFFECTS_MAX);
	for (uint32_t i = 0; i < effects.n; i++) {
		assert_int_equal(effects.e[i].kind, CN_EF_PUT);
		free(effects.e[i].frame->buf);
		free(effects.e[i].frame);
		w.n_frames--;
	}
	cn_memb_world_fini(&w); /* the rest, by more calls */
}

static void memb_reconf__new_timers__act(void **state)
{
	struct cn_memb_conf conf;

	(void)state;
	cn_memb_world_init(&w);
	cn_memb_world_conf(&conf, 2, 2);
	cn_memb_world_start(&w, &conf);
	conf.join_ns = CN_MS(7);
	cn_memb_reconf(w.node[2].memb, &conf);
	w.node[2].up = true;
	(void)cn_memb_world_step(&w, 2, &(struct cn_memb_event){.kind = CN_EV_IFACE});
	assert_int_equal(cn_memb_deadline(w.node[2].memb), w.now + CN_MS(7));
	cn_memb_world_fini(&w);
}

static void memb_names__all__have_one(void **state)
{
	(void)state;
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		assert_true(strlen(cn_memb_state_name((enum cn_memb_state)s)) > 1);
	}
	for (uint32_t c = 0; c <= CN_CAUSE_DISK_FAILED; c++) {
		assert_non_null(cn_memb_cause_name((enum cn_memb_cause)c));
		assert_true(c == 1 || strlen(cn_memb_cause_name((enum cn_memb_cause)c)) > 1);
	}
	assert_string_equal(cn_memb_cause_name((enum cn_memb_cause)99), "?");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(membership__kth_allocation_fails__ring_forms),
		cmocka_unit_test(membership__no_memory_for_a_while__ring_forms_later),
		cmocka_unit_test(memb_init__no_ring__null),
		cmocka_unit_test(memb_out_drain__full_window__over_several_steps),
		cmocka_unit_test(memb_fini__full_window__says_go_on),
		cmocka_unit_test(memb_reconf__new_timers__act),
		cmocka_unit_test(memb_names__all__have_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
