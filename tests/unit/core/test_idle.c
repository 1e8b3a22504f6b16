/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting of an idle poll core. The loop runs in a thread of its own with nothing that would wake
 * it by time; each wake-up that got lost would be a hang, which the test's patience turns into a
 * failure.
 */
#include "dataplane/core/idle.h"

#include "dataplane/core/core.h"
#include "dataplane/core/demotion.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"
#include "rings/ring/pool.h"
#include "rings/wake/slice.h"
#include "rings/wake/wake.h"
#include "tests/unit/support/fake_transport.h"
#include "tests/unit/support/ring_defaults.h"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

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
/** Priority of a real-time poll thread. */
#define PRIORITY 98

/* The scheduler is a mock, so that no privilege is needed. */
static int own_policy;     /**< what the thread under test has last chosen for itself */
static unsigned n_changes; /**< how often it has chosen */
static pid_t promoted;     /**< the thread that the watchdog has made real-time; atomic */
static int reported_policy = SCHED_OTHER; /**< by sched_getscheduler(); atomic */
static bool demotes_late;                 /**< the thread is preempted just before its demotion */

static void await_promotion(void)
{
	for (int ms = 0; __atomic_exchange_n(&promoted, 0, __ATOMIC_RELAXED) != gettid(); ms++) {
		assert_true(ms < PATIENCE_MS);
		(void)poll(NULL, 0, 1); /* a sleep */
	}
}

int __wrap_sched_getscheduler(pid_t tid);
int __wrap_sched_getscheduler(pid_t tid)
{
	(void)tid;
	return __atomic_load_n(&reported_policy, __ATOMIC_RELAXED);
}

int __wrap_sched_setscheduler(pid_t tid, int policy, const struct sched_param *sp);
int __wrap_sched_setscheduler(pid_t tid, int policy, const struct sched_param *sp)
{
	if (sp->sched_priority != (policy == SCHED_RR ? PRIORITY : 0)) {
		abort();
	}
	if (tid == 0) {
		if (demotes_late) {
			await_promotion();
		}
		own_policy = policy;
		n_changes++;
	} else if (policy == SCHED_RR) {
		__atomic_store_n(&promoted, tid, __ATOMIC_RELAXED);
	}
	return 0;
}

static enum cn_slice own_slice; /**< the last that was asked for; atomic */
static unsigned n_yields;       /**< atomic */

void __wrap_cn_slice_ask(enum cn_slice slice);
void __wrap_cn_slice_ask(enum cn_slice slice)
{
	__atomic_store_n(&own_slice, slice, __ATOMIC_RELAXED);
}

int __real_sched_yield(void);
int __wrap_sched_yield(void);
int __wrap_sched_yield(void)
{
	__atomic_add_fetch(&n_yields, 1, __ATOMIC_RELAXED);
	return __real_sched_yield();
}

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
	bool floods;    /**< the client always has a request; atomic */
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
		return __atomic_load_n(&lp->floods, __ATOMIC_RELAXED);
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

/* A transport with a socket, which is an eventfd. The loop answers each packet. */

static struct cn_transport_ops socket_ops;
static struct loop *socket_loop;
static int socket_fd = -1;

static uint32_t socket_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	eventfd_t what;

	if (eventfd_read(socket_fd, &what) == 0) {
		answer(socket_loop, (uint32_t)what);
	}
	return fake_ops.rx(t, ret, max);
}

static int socket_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	(void)t;
	(void)max;
	*ret = socket_fd;
	return 1;
}

static int socket_open(void **state)
{
	static struct loop lp;

	*state = socket_loop = &lp;
	socket_ops = fake_ops;
	socket_ops.rx = socket_rx;
	socket_ops.wait_fds = socket_wait_fds;
	socket_ops.rx_is_optional = true;
	socket_fd = eventfd(0, EFD_NONBLOCK);
	return socket_fd < 0;
}

static int socket_close(void **state)
{
	(void)state;
	cn_descriptor_close(&socket_fd);
	return 0;
}

/** All of it but the thread. */
static void loop_make(struct loop *lp, enum cn_idle idle)
{
	struct cn_pool_conf pool = {
		.n = 16, .n_reserve = 2, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_channel_conf channel = {
		.size = sizeof channel, .n_frames = 16, .n_other = 64, .wakeups = true};
	struct cn_core_conf conf = {.size = sizeof conf,
		.transport_ops = socket_fd >= 0 ? &socket_ops : &fake_ops,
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

static void ask_socket(struct loop *lp, uint32_t n)
{
	assert_int_equal(eventfd_write(socket_fd, n), 0);
	assert_int_equal(next_event(lp).grow.engine, n);
}

static void await_arming(const struct loop *lp)
{
	for (int ms = 0; __atomic_load_n(lp->bell_armed, __ATOMIC_ACQUIRE) == 0; ms++) {
		assert_true(ms < PATIENCE_MS);
		(void)poll(NULL, 0, 1); /* a sleep */
	}
}

static void idle_wait__packet_while_a_step_skips_the_socket__is_received(void **state)
{
	struct loop *lp = *state;

	loop_open(lp, CN_IDLE_BLOCK);
	for (uint32_t i = 1; i <= TURNS; i++) {
		ask_bell(lp, 2 * i);
		for (uint32_t pause = i * 37 % 211; pause != 0; pause--) {
			(void)cn_clock_now(); /* to pass the time */
		}
		ask_socket(lp, 2 * i + 1);
	}
	await_arming(lp);
	__atomic_store_n(&lp->floods, true, __ATOMIC_RELAXED);
	ask_bell(lp, 1);
	ask_socket(lp, 2); /* although the thread never sleeps again */
	loop_close(lp);
}

/** Sleeps once, as the test's own thread, and plays the two steps that follow. */
static void expect_steps(struct loop *lp, struct cn_idle_waiter *w, cn_ns first, cn_ns second)
{
	assert_true(cn_idle_wait(w, &lp->conf, CN_SEC(1), CN_SEC(1) + CN_US(1)));
	assert_int_equal(w->receive_at, first);
	cn_idle_stepped(w, CN_SEC(1), 1);
	assert_int_equal(w->receive_at, second);
	cn_idle_stepped(w, CN_SEC(1), 1);
	assert_int_equal(w->receive_at, 0);
}

static void idle_wait__sleep_has_polled_the_socket__no_read_before_the_deadline(void **state)
{
	const cn_ns deadline = CN_SEC(1) + CN_US(1);
	struct cn_idle_waiter w = {0};
	struct loop *lp = *state;

	loop_make(lp, CN_IDLE_BLOCK);
	expect_steps(lp, &w, 0, 0); /* it has timed out */
	assert_int_equal(eventfd_write(src_fd(lp), 1), 0);
	expect_steps(lp, &w, deadline, deadline);
	assert_int_equal(eventfd_write(socket_fd, 1), 0);
	expect_steps(lp, &w, 0, deadline);
	assert_int_equal(eventfd_write(src_fd(lp), 1), 0);
	expect_steps(lp, &w, 0, deadline);
	w.has_polled = true;
	expect_steps(lp, &w, 0, 0);
	socket_ops.rx_is_optional = false;
	expect_steps(lp, &w, 0, 0);
	assert_int_equal(eventfd_read(socket_fd, &(eventfd_t){0}), 0);
	assert_int_equal(pthread_create(&lp->thread, NULL, run, lp), 0);
	loop_close(lp);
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
	cn_idle_worked(&w, &lp.conf, now, 1);
	assert_true(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	w.linger.alone_at = now;
	assert_false(cn_idle_wait(&w, &lp.conf, now, now + CN_MS(1)));
	assert_int_equal(pthread_create(&lp.thread, NULL, run, &lp), 0);
	loop_close(&lp);
}

/** A real-time poll thread, played by the test's own thread with a clock of its own. */
struct rt_loop {
	struct loop lp;
	struct cn_idle_waiter w;
	cn_ns now;
};

static int rt_open(void **state)
{
	static struct rt_loop rt;

	rt = (struct rt_loop){.now = CN_SEC(1)};
	loop_make(&rt.lp, CN_IDLE_BLOCK);
	rt.lp.conf.linger_ns = CN_US(100);
	own_policy = SCHED_RR;
	n_changes = 0;
	promoted = 0;
	*state = &rt;
	return cn_demotion_open(PRIORITY, &rt.lp.conf.demotion);
}

static int rt_close(void **state)
{
	struct rt_loop *rt = *state;

	cn_demotion_end(rt->lp.conf.demotion);
	cn_demotion_close(rt->lp.conf.demotion);
	assert_int_equal(pthread_create(&rt->lp.thread, NULL, run, &rt->lp), 0);
	loop_close(&rt->lp);
	return 0;
}

/** Turns with work, a gap apart, for a time. */
static void rt_work(struct rt_loop *rt, cn_ns time, cn_ns gap)
{
	for (cn_ns end = rt->now + time; rt->now < end;) {
		rt->now += gap;
		cn_idle_worked(&rt->w, &rt->lp.conf, rt->now, 1);
	}
}

/** A turn without work, after a time. @return true: it slept */
static bool rt_idle(struct rt_loop *rt, cn_ns after)
{
	rt->now += after;
	return cn_idle_wait(&rt->w, &rt->lp.conf, rt->now, rt->now + 1);
}

static void idle_wait__yield__yields_at_each_turn(void **state)
{
	struct rt_loop *rt = *state;

	rt->lp.conf.idle = CN_IDLE_YIELD;
	n_yields = 0;
	assert_false(rt_idle(rt, CN_US(1)));
	assert_false(rt_idle(rt, CN_US(1)));
	assert_int_equal(n_yields, 2);
}

/** Work, and then three idle turns until the answer. @return how many of them have yielded */
static unsigned yields_until_answer(struct rt_loop *rt, cn_ns delay)
{
	rt_work(rt, 1, 1);
	n_yields = 0;
	assert_false(rt_idle(rt, 1) || rt_idle(rt, 1) || rt_idle(rt, delay));
	return n_yields;
}

static void idle_wait__yield_after_work__spins_while_that_pays(void **state)
{
	struct rt_loop *rt = *state;
	unsigned n_spins = 0;

	rt->lp.conf.idle = CN_IDLE_YIELD;
	for (unsigned i = 0; i < 100; i++) {
		assert_int_equal(yields_until_answer(rt, CN_IDLE_ANSWER_SPIN / 2), 1);
	}
	for (unsigned i = 0; i < 1000; i++) {
		n_spins += yields_until_answer(rt, CN_IDLE_ANSWER_SPIN) < 3;
	}
	assert_in_range(n_spins, 2, 10);
}

static void idle_wait__normal_priority__polls_with_the_default_slice(void **state)
{
	struct rt_loop *rt = *state;
	struct cn_core_conf normal = rt->lp.conf;

	normal.demotion = NULL;
	own_slice = CN_SLICE_SHORT;
	for (unsigned turn = 0; turn < 30; turn++) {
		rt->now += CN_US(50);
		rt->w.linger = (struct cn_linger){0}; /* work has come, and no yield was late */
		assert_false(cn_idle_wait(&rt->w, &normal, rt->now, rt->now + 1));
		assert_int_equal(own_slice, turn < 20 ? CN_SLICE_SHORT : CN_SLICE_DEFAULT);
	}
	rt->now += normal.linger_ns;
	assert_true(cn_idle_wait(&rt->w, &normal, rt->now, rt->now + 1));
	assert_int_equal(own_slice, CN_SLICE_SHORT);
}

static void idle_wait__real_time_and_sparse_work__sleeps_at_once(void **state)
{
	struct rt_loop *rt = *state;

	for (unsigned i = 0; i < 10; i++) {
		rt_work(rt, CN_MS(1), CN_MS(1));
		rt_work(rt, CN_US(300), CN_US(10)); /* a short burst */
		assert_true(rt_idle(rt, CN_US(1)));
	}
	assert_int_equal(n_changes, 0);
}

static void idle_wait__real_time_and_busy__polls_demoted_and_sleeps_promoted(void **state)
{
	struct rt_loop *rt = *state;

	rt_work(rt, CN_MS(2), CN_US(200));
	assert_false(rt_idle(rt, CN_US(1)));
	assert_int_equal(own_policy, SCHED_OTHER);
	rt_work(rt, CN_US(100), CN_US(10));
	assert_false(rt_idle(rt, CN_US(1)));
	assert_int_equal(n_changes, 1); /* a message costs no change of class */
	assert_true(rt_idle(rt, CN_US(100)));
	assert_int_equal(own_policy, SCHED_RR);
}

static void idle_wait__real_time_and_a_long_polling_time__polls_through_the_gaps(void **state)
{
	struct rt_loop *rt = *state;

	rt->lp.conf.linger_ns = CN_MS(2);
	rt_work(rt, CN_MS(3), CN_MS(1));
	assert_false(rt_idle(rt, CN_US(1)));
	assert_false(rt_idle(rt, CN_US(1500)));
	assert_true(rt_idle(rt, CN_US(500)));
}

static void idle_wait__real_time_and_backed_off__stays_real_time(void **state)
{
	struct rt_loop *rt = *state;

	rt->w.linger.alone_at = CN_NEVER;
	rt_work(rt, CN_MS(2), CN_US(10));
	assert_true(rt_idle(rt, CN_US(1)));
	assert_int_equal(n_changes, 0);
}

static void idle_wait__real_time_and_bulk__sleeps_demoted_until_it_is_over(void **state)
{
	struct rt_loop *rt = *state;

	rt->w.linger.alone_at = CN_NEVER; /* the clients look like CPU-bound programs */
	cn_idle_worked(&rt->w, &rt->lp.conf, rt->now, 128);
	assert_true(cn_idle_wait(&rt->w, &rt->lp.conf, rt->now, CN_NEVER)); /* wakes by itself */
	assert_int_equal(own_policy, SCHED_OTHER);
	assert_true(rt_idle(rt, CN_MS(20)));
	assert_int_equal(own_policy, SCHED_RR);
}

static void idle_wait__real_time_and_a_burst_of_datagrams__sleeps_demoted(void **state)
{
	struct rt_loop *rt = *state;

	rt->w.linger.alone_at = CN_NEVER;
	cn_idle_worked(&rt->w, &rt->lp.conf, rt->now, cn_idle_units(4, 4)); /* a lone write */
	assert_true(rt_idle(rt, CN_US(1)));
	assert_int_equal(own_policy, SCHED_RR);
	cn_idle_worked(&rt->w, &rt->lp.conf, rt->now, cn_idle_units(8, 8));
	assert_true(rt_idle(rt, CN_US(1)));
	assert_int_equal(own_policy, SCHED_OTHER);
}

static void idle_worked__never_idle__is_real_time_again(void **state)
{
	struct rt_loop *rt = *state;

	rt_work(rt, CN_MS(2), CN_US(10));
	assert_false(rt_idle(rt, CN_US(1)));
	rt_work(rt, CN_DEMOTION_MAX, CN_US(10));
	assert_int_equal(own_policy, SCHED_RR);
}

static void demotion__thread_gets_no_cpu__the_watchdog_promotes_it_once(void **state)
{
	struct rt_loop *rt = *state;

	__atomic_store_n(&promoted, 0, __ATOMIC_RELAXED);
	cn_demotion_renew(rt->lp.conf.demotion, rt->now);
	await_promotion();
	(void)poll(NULL, 0, 20); /* a sleep */
	assert_int_equal(__atomic_load_n(&promoted, __ATOMIC_RELAXED), 0);
	__atomic_store_n(&reported_policy, SCHED_RR, __ATOMIC_RELAXED);
	cn_demotion_renew(rt->lp.conf.demotion, rt->now + CN_DEMOTION_MAX);
	__atomic_store_n(&reported_policy, SCHED_OTHER, __ATOMIC_RELAXED);
	assert_int_equal(n_changes, 2); /* it does not busy-poll with the restored priority */
	assert_int_equal(own_policy, SCHED_OTHER);
}

static void demotion__timer_expires_before_it__the_watchdog_comes_again(void **state)
{
	struct rt_loop *rt = *state;

	__atomic_store_n(&promoted, 0, __ATOMIC_RELAXED);
	__atomic_store_n(&reported_policy, SCHED_RR, __ATOMIC_RELAXED);
	demotes_late = true;
	cn_demotion_renew(rt->lp.conf.demotion, rt->now);
	demotes_late = false;
	__atomic_store_n(&reported_policy, SCHED_OTHER, __ATOMIC_RELAXED);
	await_promotion();
}

#define SOCKET_TEST(name) cmocka_unit_test_setup_teardown(name, socket_open, socket_close)
#define RT_TEST(name)     cmocka_unit_test_setup_teardown(name, rt_open, rt_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_wait__block__no_wakeup_is_lost),
		SOCKET_TEST(idle_wait__packet_while_a_step_skips_the_socket__is_received),
		SOCKET_TEST(idle_wait__sleep_has_polled_the_socket__no_read_before_the_deadline),
		cmocka_unit_test(idle_wait__yield_and_spin__answered_too),
		cmocka_unit_test(idle_wait__lingering__sleeps_while_others_want_the_processor),
		RT_TEST(idle_wait__yield__yields_at_each_turn),
		RT_TEST(idle_wait__yield_after_work__spins_while_that_pays),
		RT_TEST(idle_wait__normal_priority__polls_with_the_default_slice),
		RT_TEST(idle_wait__real_time_and_sparse_work__sleeps_at_once),
		RT_TEST(idle_wait__real_time_and_busy__polls_demoted_and_sleeps_promoted),
		RT_TEST(idle_wait__real_time_and_a_long_polling_time__polls_through_the_gaps),
		RT_TEST(idle_wait__real_time_and_backed_off__stays_real_time),
		RT_TEST(idle_wait__real_time_and_bulk__sleeps_demoted_until_it_is_over),
		RT_TEST(idle_wait__real_time_and_a_burst_of_datagrams__sleeps_demoted),
		RT_TEST(idle_worked__never_idle__is_real_time_again),
		RT_TEST(demotion__thread_gets_no_cpu__the_watchdog_promotes_it_once),
		RT_TEST(demotion__timer_expires_before_it__the_watchdog_comes_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
