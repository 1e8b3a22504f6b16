/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg against a server in the same process: the flags of dispatch, the rule of the descriptor,
 * what callbacks may do, several threads, and the daemon's death in every call.
 */
#include "tests/integration/ipc/ipc_world.h"
#include "tests/integration/ipc/member.h"

#include <corosync/cpg.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Ends the test if a call waits for a daemon that is gone [s]. */
#define HANG_TIMEOUT 10

static struct cn_ipc_world *world;

static int setup(void **state)
{
	(void)state;
	world = cn_ipc_world_open(&(struct cn_ipc_world_conf){.n_clients = 64});
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	assert_true(cn_ipc_world_wait_clients(world, 0));
	cn_ipc_world_close(world);
	return 0;
}

/* Dispatch. */

static void dispatch__each_flag__as_told(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "flags");

	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ALL), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_TRY_AGAIN);
	assert_int_equal(cpg_dispatch(h, (cs_dispatch_flags_t)9), CS_ERR_INVALID_PARAM);
	for (int i = 0; i < 5; i++) {
		assert_int_equal(cn_member_send(h, "m"), CS_OK);
	}
	while (cn_tiny_cpg_delivered(cn_ipc_world_cpg(world)) % 5 != 0 && !cn_member_readable(h)) {
	}
	cn_member_until(h, &s.n_msgs, 2);
	assert_int_equal(s.n_msgs, 2);
	while (s.n_msgs < 3) {
		cs_error_t err = cpg_dispatch(h, CS_DISPATCH_ONE_NONBLOCKING);
		assert_true(err == CS_OK || err == CS_ERR_TRY_AGAIN);
	}
	while (s.n_msgs < 5) {
		assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ALL), CS_OK);
	}
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void fd__events_come_and_go__readable_exactly_meanwhile(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "fd");
	struct pollfd p = {.events = POLLIN};

	assert_int_equal(cpg_fd_get(h, &p.fd), CS_OK);
	for (unsigned i = 0; i < 2000; i++) {
		unsigned burst = 1 + i % 3;

		assert_false(cn_member_readable(h));
		for (unsigned k = 0; k < burst; k++) {
			assert_int_equal(cn_member_send(h, "m"), CS_OK);
		}
		for (unsigned k = 0; k < burst; k++) {
			/* As Pacemaker does: one blocking dispatch for each readiness. */
			assert_int_equal(poll(&p, 1, 10000), 1);
			assert_int_equal(p.revents, POLLIN);
			assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK);
		}
		assert_int_equal(s.n_msgs, (i / 3) * 6 + (burst * (burst + 1)) / 2);
	}
	assert_false(cn_member_readable(h));
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void finalize_hook(cpg_handle_t h, struct cn_member *s)
{
	s->hook_err = cpg_finalize(h);
}

static void dispatch__finalize_in_callback__bad_handle(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "suicide");

	s.hook = finalize_hook;
	assert_int_equal(cn_member_send(h, "1"), CS_OK);
	assert_int_equal(cn_member_send(h, "2"), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_BLOCKING), CS_ERR_BAD_HANDLE);
	assert_int_equal(s.hook_err, CS_OK);
	assert_int_equal(s.n_msgs, 1);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ALL), CS_ERR_BAD_HANDLE);
}

/* A callback that does everything, and dispatches. */
static void busy_hook(cpg_handle_t h, struct cn_member *s)
{
	struct cpg_address list[CPG_MEMBERS_MAX];
	struct cpg_name g = cn_member_name("inside");
	unsigned node;
	int n;

	s->hook = NULL;
	assert_int_equal(cpg_local_get(h, &node), CS_OK);
	assert_int_equal(cpg_membership_get(h, &g, list, &n), CS_OK);
	assert_int_equal(n, 1);
	assert_int_equal(cn_member_send(h, "from inside"), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(s->last_len, 11);
	assert_int_equal(cpg_leave(h, &g), CS_OK);
}

static void dispatch__callback_calls_everything__works(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "inside");

	s.hook = busy_hook;
	assert_int_equal(cn_member_send(h, "1"), CS_OK);
	cn_member_until(h, &s.n_changes, 2);
	assert_int_equal(s.n_msgs, 2);
	assert_int_equal(s.left_reason, CPG_REASON_LEAVE);
	assert_false(cn_member_readable(h));
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static atomic_uint counted;

static void count_deliver(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	(void)h;
	(void)group;
	(void)nodeid;
	(void)pid;
	(void)msg;
	assert_int_equal(len, 1);
	atomic_fetch_add(&counted, 1);
}

static void *dispatch_blocking(void *arg)
{
	cs_error_t err = cpg_dispatch(*(cpg_handle_t *)arg, CS_DISPATCH_BLOCKING);

	assert_int_equal(err, CS_ERR_BAD_HANDLE);
	return NULL;
}

static void dispatch__two_threads__each_event_once(void **state)
{
	(void)state;
	cpg_callbacks_t cb = {.cpg_deliver_fn = count_deliver};
	struct cpg_name g = cn_member_name("two");
	pthread_t t[2];
	cpg_handle_t h;

	atomic_store(&counted, 0);
	assert_int_equal(cpg_initialize(&h, &cb), CS_OK);
	assert_int_equal(cpg_join(h, &g), CS_OK);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&t[i], NULL, dispatch_blocking, &h), 0);
	}
	for (unsigned i = 1; i <= 3000; i++) {
		assert_int_equal(cn_member_send(h, "x"), CS_OK);
		while (i % 100 == 0 && atomic_load(&counted) < i) {
			(void)sched_yield();
		}
	}
	while (atomic_load(&counted) < 3000) {
		(void)sched_yield();
	}
	assert_false(cn_member_readable(h) && atomic_load(&counted) != 3000);
	/* Finalize wakes both. */
	assert_int_equal(cpg_finalize(h), CS_OK);
	for (int i = 0; i < 2; i++) {
		(void)pthread_join(t[i], NULL);
	}
	assert_int_equal(atomic_load(&counted), 3000);
}

static void *ask_locally(void *arg)
{
	cpg_handle_t h = *(cpg_handle_t *)arg;
	unsigned node;

	for (int i = 0; i < 200; i++) {
		assert_int_equal(cpg_local_get(h, &node), CS_OK);
		assert_int_equal(node, CN_TINY_NODE);
	}
	return NULL;
}

static void requests__two_threads_on_one_handle__each_answered(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_open(&s);
	pthread_t t[2];

	for (int i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&t[i], NULL, ask_locally, &h), 0);
	}
	for (int i = 0; i < 2; i++) {
		(void)pthread_join(t[i], NULL);
	}
	assert_int_equal(cpg_finalize(h), CS_OK);
}

/* The server. */

static void initialize__server_says_no__the_error_it_says(void **state)
{
	(void)state;
	atomic_bool *refuse = &cn_tiny_cpg_knobs(cn_ipc_world_cpg(world))->refuse;
	cpg_handle_t h;

	atomic_store(refuse, true);
	assert_int_equal(cpg_initialize(&h, NULL), CS_ERR_TRY_AGAIN);
	atomic_store(refuse, false);
	assert_int_equal(setenv("CORONET_RUNTIME_DIR", "/nonexistent", 1), 0);
	assert_int_equal(cpg_initialize(&h, NULL), CS_ERR_LIBRARY);
	assert_int_equal(setenv("CORONET_RUNTIME_DIR", cn_ipc_world_dir(world), 1), 0);
}

static void port__beside_clients__sent(void **state)
{
	(void)state;
	char msg[100] = "";
	uint64_t sent = cn_ipc_world_port_sent(world);
	uint64_t accepted = 0;

	for (int i = 0; i < 50; i++) {
		accepted += cn_ipc_world_port(world, msg, sizeof msg);
	}
	assert_int_equal(accepted, 50);
	for (int i = 0; i < 60000 && cn_ipc_world_port_sent(world) < sent + accepted; i++) {
		(void)usleep(1000);
	}
	assert_int_equal(cn_ipc_world_port_sent(world), sent + accepted);
}

static void *die_soon(void *arg)
{
	(void)usleep(20000);
	cn_ipc_world_close(arg);
	return NULL;
}

static void daemon_dies__in_every_call__library_at_once(void **state)
{
	(void)state;
	struct cn_ipc_world *w;
	struct pollfd p = {.events = POLLIN};
	struct cn_member s[3];
	cpg_handle_t h[3];
	pthread_t killer;
	unsigned node;

	w = cn_ipc_world_open(&(struct cn_ipc_world_conf){.n_clients = 4});
	for (int i = 0; i < 3; i++) {
		h[i] = cn_member_join(&s[i], i == 0 ? "a" : "b");
	}
	(void)alarm(HANG_TIMEOUT);
	assert_int_equal(pthread_create(&killer, NULL, die_soon, w), 0);
	assert_int_equal(cpg_dispatch(h[0], CS_DISPATCH_BLOCKING), CS_ERR_LIBRARY);
	(void)pthread_join(killer, NULL);
	(void)alarm(0);
	assert_int_equal(cpg_fd_get(h[0], &p.fd), CS_OK);
	assert_int_equal(poll(&p, 1, 0), 1);
	assert_int_equal(p.revents, POLLIN | POLLHUP);
	assert_int_equal(cpg_dispatch(h[0], CS_DISPATCH_ALL), CS_ERR_LIBRARY);
	(void)alarm(HANG_TIMEOUT);
	assert_int_equal(cpg_local_get(h[1], &node), CS_ERR_LIBRARY);
	assert_int_equal(cn_member_send(h[1], "x"), CS_ERR_LIBRARY);
	(void)alarm(0);
	while (cpg_dispatch(h[2], CS_DISPATCH_ONE) == CS_OK) {
	}
	assert_int_equal(cpg_dispatch(h[2], CS_DISPATCH_ONE), CS_ERR_LIBRARY);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(cpg_finalize(h[i]), CS_ERR_LIBRARY);
		assert_int_equal(cpg_finalize(h[i]), CS_ERR_BAD_HANDLE);
	}
}

static void *local_until_dead(void *arg)
{
	unsigned node;
	cs_error_t err;

	do {
		err = cpg_local_get(*(cpg_handle_t *)arg, &node);
	} while (err == CS_OK);
	assert_int_equal(err, CS_ERR_LIBRARY);
	return NULL;
}

static void daemon_dies__while_a_reply_is_awaited__library(void **state)
{
	(void)state;
	struct cn_ipc_world *w = cn_ipc_world_open(&(struct cn_ipc_world_conf){.n_clients = 4});
	struct cn_member s;
	cpg_handle_t h = cn_member_open(&s);
	pthread_t t;

	assert_int_equal(pthread_create(&t, NULL, local_until_dead, &h), 0);
	(void)usleep(5000);
	cn_ipc_world_close(w);
	(void)pthread_join(t, NULL);
	assert_int_equal(cpg_finalize(h), CS_ERR_LIBRARY);
}

static void not_ready__before_first_sync__try_again(void **state)
{
	(void)state;
	struct cn_ipc_world *w = cn_ipc_world_open(&(struct cn_ipc_world_conf){.not_ready = true});
	cpg_handle_t h;

	assert_int_equal(cpg_initialize(&h, NULL), CS_ERR_TRY_AGAIN);
	cn_ipc_world_close(w);
}

static void data_plane_spins__parked_clients__are_heard(void **state)
{
	(void)state;
	struct cn_ipc_world *w = cn_ipc_world_open(&(struct cn_ipc_world_conf){.spin = true});
	static struct cn_member s[20];
	cpg_handle_t h[20];
	unsigned node;

	for (int i = 0; i < 20; i++) {
		h[i] = cn_member_open(&s[i]);
	}
	for (int round = 0; round < 3; round++) {
		(void)usleep(3000); /* all are parked */
		for (int i = 0; i < 20; i++) {
			assert_int_equal(cpg_local_get(h[i], &node), CS_OK);
		}
	}
	for (int i = 0; i < 20; i++) {
		assert_int_equal(cpg_finalize(h[i]), CS_OK);
	}
	assert_true(cn_ipc_world_wait_clients(w, 0));
	cn_ipc_world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dispatch__each_flag__as_told),
		cmocka_unit_test(fd__events_come_and_go__readable_exactly_meanwhile),
		cmocka_unit_test(dispatch__finalize_in_callback__bad_handle),
		cmocka_unit_test(dispatch__callback_calls_everything__works),
		cmocka_unit_test(dispatch__two_threads__each_event_once),
		cmocka_unit_test(requests__two_threads_on_one_handle__each_answered),
		cmocka_unit_test(initialize__server_says_no__the_error_it_says),
		cmocka_unit_test(port__beside_clients__sent),
	};
	const struct CMUnitTest alone[] = {
		cmocka_unit_test(daemon_dies__in_every_call__library_at_once),
		cmocka_unit_test(daemon_dies__while_a_reply_is_awaited__library),
		cmocka_unit_test(not_ready__before_first_sync__try_again),
		cmocka_unit_test(data_plane_spins__parked_clients__are_heard),
	};
	int failed = cmocka_run_group_tests_name("dispatch rules", tests, setup, teardown);

	return failed + cmocka_run_group_tests_name("daemons of their own", alone, NULL, NULL);
}
