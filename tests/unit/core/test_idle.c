/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting of an idle poll core. The loop runs in a thread of its own with nothing that would wake
 * it by time; each wake-up that got lost would be a hang, which the test's patience turns into a
 * failure.
 */
#include "dataplane/core/idle.h"

#include "dataplane/core/core.h"
#include "rings/base/clock.h"
#include "rings/ring/pool.h"
#include "rings/wake/wake.h"
#include "tests/unit/support/fake_transport.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** How long one answer may take [ms]. */
#define PATIENCE_MS 20000
/** Questions by each way. */
#define TURNS 4000u

/** A loop with nothing to do but answer: commands of a kind of ours, and a client's doorbell. */
struct loop {
	struct cn_core_conf conf;
	struct cn_core *core;
	struct cn_channel *channel;
	struct fake_transport *net;
	struct cn_pool *pool;
	void *mem;
	struct cn_wake bell; /**< the client rings */
	uint64_t *bell_armed;
	uint32_t asked; /**< by the client; written by the test */
	uint32_t heard; /**< by the loop; written by the loop */
	pthread_t thread;
};

static void answer(struct loop *lp, uint32_t what)
{
	struct cn_channel_item it = {.kind = CN_EVT_OTHER, .grow = {.engine = what}};

	if (!cn_core_event(lp->core, &it)) {
		abort();
	}
}

static void dl_command(void *env, const struct cn_channel_item *it)
{
	answer(env, it->grow.engine);
}

static const struct cn_out *dl_sync_next(void *env)
{
	(void)env;
	return NULL;
}

static uint32_t nothing(void *env)
{
	(void)env;
	return 0;
}

static const struct cn_delivery_ops delivery_ops = {
	.command = dl_command, .sync_next = dl_sync_next, .sync_backlog = nothing};

static uint32_t src_poll(void *env, cn_ns now)
{
	struct loop *lp = env;
	uint32_t asked = __atomic_load_n(&lp->asked, __ATOMIC_ACQUIRE);

	(void)now;
	if (asked == lp->heard) {
		return 0;
	}
	lp->heard = asked;
	answer(lp, asked);
	return 1;
}

static cn_ns never(void *env)
{
	(void)env;
	return CN_NEVER;
}

static bool src_arm(void *env)
{
	struct loop *lp = env;

	cn_wake_arm(&lp->bell);
	return __atomic_load_n(&lp->asked, __ATOMIC_ACQUIRE) == lp->heard;
}

static void src_show(void *env, uint32_t max)
{
	(void)env;
	(void)max;
}

static void src_disarm(void *env, bool rung)
{
	struct loop *l = env;

	if (rung) {
		(void)cn_wake_clear(&l->bell); /* it may have been cleared before */
	} else {
		cn_wake_disarm(&l->bell);
	}
}

static int src_fd(void *env)
{
	return cn_wake_fd(&((struct loop *)env)->bell);
}

static const struct cn_source_ops source_ops = {.poll = src_poll,
	.show = src_show,
	.next = dl_sync_next,
	.backlog = nothing,
	.slow = nothing,
	.deadline = never,
	.arm = src_arm,
	.disarm = src_disarm,
	.fd = src_fd};

static void *run(void *arg)
{
	cn_core_run(((struct loop *)arg)->core);
	return NULL;
}

static void *aligned(size_t size)
{
	void *p = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(size, (size_t)CN_CACHE_LINE));

	assert_non_null(p);
	return p;
}

/** All of it but the thread. */
static void loop_make(struct loop *lp, enum cn_idle idle)
{
	struct cn_pool_conf pool = {
		.n = 16, .n_reserve = 2, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_channel_conf channel = {
		.size = sizeof channel, .n_frames = 16, .n_other = 64, .wakeups = true};
	struct cn_core_conf conf = {.size = sizeof conf,
		.transport_ops = &fake_ops,
		.delivery = &delivery_ops,
		.delivery_env = lp,
		.source = &source_ops,
		.source_env = lp,
		.idle = idle,
		.check_ns = CN_SEC(1000)};
	struct cn_channel_item it;

	memset(lp, 0, sizeof *lp);
	lp->mem = aligned(cn_pool_size(&pool));
	lp->pool = cn_pool_init(lp->mem, &pool);
	lp->net = fake_open(lp->pool, 1);
	lp->bell_armed = aligned(CN_CACHE_LINE);
	*lp->bell_armed = 0;
	assert_int_equal(cn_wake_open(&lp->bell, lp->bell_armed), 0);
	assert_int_equal(cn_channel_open(&channel, &lp->channel), 0);
	cn_totem_conf_default(&conf.totem);
	conf.totem.me = 1;
	conf.transport = fake_of(lp->net);
	conf.pool = lp->pool;
	conf.channel = lp->channel;
	lp->conf = conf;
	assert_int_equal(cn_core_open(&conf, &lp->core), 0);
	(void)cn_core_step(lp->core, cn_clock_now()); /* the report of the interface */
	assert_int_equal(cn_channel_events(lp->channel, &it, 1), 1);
}

static void loop_open(struct loop *lp, enum cn_idle idle)
{
	loop_make(lp, idle);
	assert_int_equal(pthread_create(&lp->thread, NULL, run, lp), 0);
}

/** The next event; fails the test if it does not come. */
static struct cn_channel_item next_event(struct loop *lp)
{
	struct cn_channel_item it;

	while (cn_channel_events(lp->channel, &it, 1) == 0) {
		struct pollfd fd = {.fd = cn_channel_event_fd(lp->channel), .events = POLLIN};
		if (cn_channel_event_arm(lp->channel)) {
			assert_int_equal(poll(&fd, 1, PATIENCE_MS), 1);
		}
		cn_channel_event_disarm(lp->channel);
	}
	return it;
}

static void loop_close(struct loop *lp)
{
	struct cn_channel_item it = {.kind = CN_CMD_QUIT};

	assert_true(cn_channel_command(lp->channel, &it));
	assert_int_equal(next_event(lp).kind, CN_EVT_QUIT);
	assert_int_equal(pthread_join(lp->thread, NULL), 0);
	cn_core_close(lp->core);
	cn_channel_close(lp->channel);
	fake_ops.close(fake_of(lp->net));
	cn_wake_close(&lp->bell);
	assert_int_equal(cn_pool_fini(lp->pool), 0);
	free(lp->bell_armed);
	free(lp->mem);
}

/** Asks by the command ring. */
static void ask_channel(struct loop *lp, uint32_t n)
{
	struct cn_channel_item it = {.kind = CN_CMD_OTHER, .grow = {.engine = n}};

	assert_true(cn_channel_command(lp->channel, &it));
	it = next_event(lp);
	assert_int_equal(it.kind, CN_EVT_OTHER);
	assert_int_equal(it.grow.engine, n);
}

/** Asks by the doorbell. */
static void ask_bell(struct loop *lp, uint32_t n)
{
	struct cn_channel_item it;

	__atomic_store_n(&lp->asked, n, __ATOMIC_RELEASE);
	(void)cn_wake_ring(&lp->bell); /* whether it slept does not matter */
	it = next_event(lp);
	assert_int_equal(it.kind, CN_EVT_OTHER);
	assert_int_equal(it.grow.engine, n);
}

static void ask_all(enum cn_idle idle, uint32_t turns)
{
	struct loop lp;

	loop_open(&lp, idle);
	for (uint32_t i = 1; i <= turns; i++) {
		ask_channel(&lp, 2 * i);
		/* From at once to long after it sleeps. */
		for (uint32_t pause = i * 37 % 1021; pause != 0; pause--) {
			(void)cn_clock_now(); /* to pass the time */
		}
		ask_bell(&lp, 2 * i + 1);
	}
	loop_close(&lp);
}

static void idle_wait__block__no_wakeup_is_lost(void **state)
{
	(void)state;
	ask_all(CN_IDLE_BLOCK, TURNS);
}

static void idle_wait__yield_and_spin__answered_too(void **state)
{
	(void)state;
	ask_all(CN_IDLE_YIELD, 20);
	ask_all(CN_IDLE_SPIN, 3);
}

static void idle_wait__lingering__sleeps_while_others_want_the_processor(void **state)
{
	struct cn_idle_waiter w = {0};
	struct loop lp;
	cn_ns now;

	(void)state;
	loop_make(&lp, CN_IDLE_BLOCK);
	lp.conf.linger_ns = CN_SEC(1000);
	now = cn_clock_now();
	assert_false(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	w.linger.alone_at = now + CN_SEC(1000);
	assert_true(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	cn_idle_worked(&w);
	assert_true(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	w.linger.alone_at = now;
	assert_false(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	assert_int_equal(pthread_create(&lp.thread, NULL, run, &lp), 0);
	loop_close(&lp);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_wait__block__no_wakeup_is_lost),
		cmocka_unit_test(idle_wait__yield_and_spin__answered_too),
		cmocka_unit_test(idle_wait__lingering__sleeps_while_others_want_the_processor),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
