/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg against a server in the same process: handles, groups, messages of all sizes.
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
#include <time.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define LARGE (5u * 1024u * 1024u + 17u)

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

/* Handles. */

static void any_call__handle_never_given_out__bad_handle(void **state)
{
	(void)state;
	struct cpg_name g = cn_member_name("g");
	struct cpg_address a[CPG_MEMBERS_MAX];
	struct cpg_iteration_description_t d;
	struct iovec iov = {0};
	const uint64_t bad[] = {0, 1, UINT32_MAX, UINT64_MAX, (uint64_t)UINT32_MAX << 32, 12345};
	void *p;
	int n;
	unsigned u;
	uint32_t u32;
	cpg_flow_control_state_t fc;
	cpg_iteration_handle_t it;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cpg_handle_t h = bad[i];
		assert_int_equal(cpg_finalize(h), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_fd_get(h, &n), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_max_atomic_msgsize_get(h, &u32), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_context_get(h, &p), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_context_set(h, NULL), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ALL), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_join(h, &g), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_leave(h, &g), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_membership_get(h, &g, a, &n), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_local_get(h, &u), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_flow_control_state_get(h, &fc), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_zcb_alloc(h, 1, &p), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_zcb_free(h, NULL), CS_ERR_BAD_HANDLE);
		assert_int_equal(
			cpg_zcb_mcast_joined(h, CPG_TYPE_AGREED, NULL, 0), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_iteration_initialize(h, CPG_ITERATION_ALL, NULL, &it),
			CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_iteration_next(h, &d), CS_ERR_BAD_HANDLE);
		assert_int_equal(cpg_iteration_finalize(h), CS_ERR_BAD_HANDLE);
	}
}

static void initialize__wrong_model_or_flags__invalid_param(void **state)
{
	(void)state;
	cpg_model_v1_data_t m = cn_member_model(2);
	cpg_handle_t h;

	assert_int_equal(
		cpg_model_initialize(&h, (cpg_model_t)2, NULL, NULL), CS_ERR_INVALID_PARAM);
	assert_int_equal(
		cpg_model_initialize(&h, CPG_MODEL_V1, (cpg_model_data_t *)(void *)&m, NULL),
		CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_initialize(NULL, NULL), CS_ERR_INVALID_PARAM);
}

static void initialize__no_callbacks__events_are_consumed(void **state)
{
	(void)state;
	struct cpg_name g = cn_member_name("silent");
	cpg_handle_t h;

	assert_int_equal(cpg_initialize(&h, NULL), CS_OK);
	assert_int_equal(cpg_join(h, &g), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(cn_member_send(h, "x"), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_TRY_AGAIN);
	assert_int_equal(cpg_finalize(h), CS_OK);
	assert_int_equal(cpg_finalize(h), CS_ERR_BAD_HANDLE);
}

static void fd_get__always__unix_socket_of_the_daemon(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_open(&s);
	struct ucred cred;
	socklen_t len = sizeof cred;
	int fd, again;

	assert_int_equal(cpg_fd_get(h, &fd), CS_OK);
	assert_int_equal(cpg_fd_get(h, &again), CS_OK);
	assert_int_equal(fd, again);
	assert_int_equal(getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len), 0);
	assert_int_equal(cred.pid, getpid()); /* the daemon is in this process */
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void getters__always__constants(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_open(&s);
	cpg_flow_control_state_t fc = CPG_FLOW_CONTROL_ENABLED;
	uint32_t size = 0;
	unsigned node = 0;
	void *ctx = NULL;

	assert_int_equal(cpg_max_atomic_msgsize_get(h, &size), CS_OK);
	assert_int_equal(size, 1047552);
	assert_int_equal(cpg_flow_control_state_get(h, &fc), CS_OK);
	assert_int_equal(fc, CPG_FLOW_CONTROL_DISABLED);
	assert_int_equal(cpg_local_get(h, &node), CS_OK);
	assert_int_equal(node, CN_TINY_NODE);
	assert_int_equal(cpg_context_set(h, &node), CS_OK);
	assert_int_equal(cpg_context_get(h, &ctx), CS_OK);
	assert_ptr_equal(ctx, &node);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

/* Groups. */

static void join__leave_and_join_again__works_on_one_handle(void **state)
{
	(void)state;
	struct cn_member s;
	struct cpg_name g = cn_member_name("again");
	cpg_handle_t h = cn_member_join(&s, "again");

	assert_int_equal(s.n_members, 1);
	assert_int_equal(s.n_joined, 1);
	assert_int_equal(cpg_join(h, &g), CS_ERR_EXIST);
	assert_int_equal(cpg_leave(h, &g), CS_OK);
	cn_member_until(h, &s.n_changes, 2);
	assert_int_equal(s.n_left, 1);
	assert_int_equal(s.left_reason, CPG_REASON_LEAVE);
	assert_int_equal(cpg_leave(h, &g), CS_ERR_NOT_EXIST);
	assert_int_equal(cn_member_send(h, "x"), CS_ERR_NOT_EXIST);
	assert_int_equal(cpg_join(h, &g), CS_OK);
	cn_member_until(h, &s.n_changes, 3);
	assert_int_equal(cn_member_send(h, "x"), CS_OK);
	cn_member_until(h, &s.n_msgs, 1);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void join__bad_name__refused(void **state)
{
	(void)state;
	struct cn_member s;
	struct cpg_name g = cn_member_name("x");
	cpg_handle_t h = cn_member_open(&s);

	g.length = CPG_MAX_NAME_LENGTH + 1;
	assert_int_equal(cpg_join(h, &g), CS_ERR_NAME_TOO_LONG);
	assert_int_equal(cpg_leave(h, &g), CS_ERR_NAME_TOO_LONG);
	assert_int_equal(cpg_join(h, NULL), CS_ERR_INVALID_PARAM);
	g.length = CPG_MAX_NAME_LENGTH;
	assert_int_equal(cpg_join(h, &g), CS_OK);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void finalize__without_leave__others_see_procdown(void **state)
{
	(void)state;
	struct cn_member a, b;
	cpg_handle_t ha = cn_member_join(&a, "down");
	cpg_handle_t hb = cn_member_join(&b, "down");

	cn_member_until(ha, &a.n_changes, 2);
	assert_int_equal(a.n_members, 2);
	assert_int_equal(cn_member_send(hb, "last words"), CS_OK);
	assert_int_equal(cpg_finalize(hb), CS_OK);
	cn_member_until(ha, &a.n_changes, 3);
	assert_int_equal(a.n_msgs, 1); /* before the leave */
	assert_int_equal(a.n_left, 1);
	assert_int_equal(a.left_reason, CPG_REASON_PROCDOWN);
	assert_int_equal(cpg_finalize(ha), CS_OK);
}

static void confchg__in_several_events__one_callback(void **state)
{
	(void)state;
	atomic_bool *split = &cn_tiny_cpg_knobs(cn_ipc_world_cpg(world))->split;
	struct cn_member a, b;
	cpg_handle_t ha = cn_member_join(&a, "split");
	cpg_handle_t hb;

	atomic_store(split, true);
	hb = cn_member_join(&b, "split");
	cn_member_until(ha, &a.n_changes, 2);
	assert_int_equal(a.n_members, 2);
	assert_int_equal(a.n_joined, 1);
	assert_int_equal(cpg_finalize(hb), CS_OK);
	cn_member_until(ha, &a.n_changes, 3);
	assert_int_equal(a.n_members, 1);
	assert_int_equal(a.left_reason, CPG_REASON_PROCDOWN);
	atomic_store(split, false);
	assert_int_equal(cpg_finalize(ha), CS_OK);
}

static void membership_get__groups__members_of_it(void **state)
{
	(void)state;
	struct cn_member a, b;
	struct cpg_address list[CPG_MEMBERS_MAX];
	struct cpg_name g = cn_member_name("club");
	struct cpg_name none = cn_member_name("nobody");
	cpg_handle_t ha = cn_member_join(&a, "club");
	cpg_handle_t hb = cn_member_join(&b, "club");
	int n = -1;

	assert_int_equal(cpg_membership_get(hb, &g, list, &n), CS_OK);
	assert_int_equal(n, 2);
	assert_int_equal(list[0].nodeid, CN_TINY_NODE);
	assert_int_equal(list[0].pid, getpid());
	assert_int_equal(cpg_membership_get(hb, &none, list, &n), CS_OK);
	assert_int_equal(n, 0);
	assert_int_equal(cpg_membership_get(hb, &g, NULL, &n), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_membership_get(hb, &g, list, NULL), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_finalize(ha), CS_OK);
	assert_int_equal(cpg_finalize(hb), CS_OK);
}

static void iteration__forty_members__all_in_batches(void **state)
{
	(void)state;
	static struct cn_member s[40];
	cpg_handle_t h[40];
	struct cpg_iteration_description_t d;
	struct cpg_name g = cn_member_name("many");
	cpg_iteration_handle_t it, left;
	unsigned n = 0;

	for (unsigned i = 0; i < 40; i++) {
		h[i] = cn_member_join(&s[i], "many");
	}
	assert_int_equal(
		cpg_iteration_initialize(h[0], CPG_ITERATION_ALL, &g, &it), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_iteration_initialize(h[0], CPG_ITERATION_ONE_GROUP, NULL, &it),
		CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_iteration_initialize(h[0], (cpg_iteration_type_t)4, NULL, &it),
		CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_iteration_initialize(h[0], CPG_ITERATION_ALL, NULL, &it), CS_OK);
	while (cpg_iteration_next(it, &d) == CS_OK) {
		assert_int_equal(d.group.length, 4);
		assert_memory_equal(d.group.value, "many", 4);
		assert_int_equal(d.nodeid, CN_TINY_NODE);
		n++;
	}
	assert_int_equal(n, 40);
	assert_int_equal(cpg_iteration_next(it, &d), CS_ERR_NO_SECTIONS);
	assert_int_equal(cpg_iteration_finalize(it), CS_OK);
	assert_int_equal(cpg_iteration_finalize(it), CS_ERR_BAD_HANDLE);
	assert_int_equal(cpg_iteration_initialize(h[1], CPG_ITERATION_ONE_GROUP, &g, &left), CS_OK);
	for (unsigned i = 0; i < 40; i++) {
		assert_int_equal(cpg_finalize(h[i]), CS_OK);
	}
	assert_int_equal(cpg_iteration_next(left, &d), CS_ERR_BAD_HANDLE);
	assert_int_equal(cpg_iteration_finalize(left), CS_ERR_BAD_HANDLE);
}

/* Messages. */

static void mcast__any_pieces__delivered_as_one(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "pieces");
	struct iovec iov[300];
	char letters[300];

	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_FIFO, NULL, 0), CS_OK);
	cn_member_until(h, &s.n_msgs, 1);
	assert_int_equal(s.last_len, 0);
	for (unsigned i = 0; i < 300; i++) {
		letters[i] = (char)('a' + i % 26);
		iov[i] = (struct iovec){.iov_base = &letters[i], .iov_len = 1};
	}
	iov[7].iov_len = 0;
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_SAFE, iov, 300), CS_OK);
	cn_member_until(h, &s.n_msgs, 2);
	assert_int_equal(s.last_len, 299);
	assert_memory_equal(s.last, "abcdefgijk", 10);
	assert_int_equal(s.pid, getpid());
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, NULL, 1), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_mcast_joined(h, (cpg_guarantee_t)4, iov, 1), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static uint64_t sum_of(const uint8_t *p, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++) {
		sum = sum * 31 + p[i];
	}
	return sum;
}

static uint8_t *pattern(size_t n)
{
	uint8_t *p = malloc(n);

	assert_non_null(p);
	for (size_t i = 0; i < n; i++) {
		p[i] = (uint8_t)(i * 2654435761u >> 13);
	}
	return p;
}

/* A large message is answered part by part; somebody must take the parts meanwhile. */
static void *drain(void *arg)
{
	cpg_handle_t h = *(cpg_handle_t *)arg;

	while (cn_member_of(h)->n_msgs == 0) {
		assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK);
	}
	return NULL;
}

static void mcast__above_one_piece__put_together_again(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "large");
	uint8_t *p = pattern(LARGE);
	struct iovec iov[3] = {{.iov_base = p, .iov_len = 1},
		{.iov_base = p + 1, .iov_len = 3u << 20},
		{.iov_base = p + 1 + (3u << 20), .iov_len = LARGE - 1 - (3u << 20)}};
	pthread_t t;

	atomic_store(&cn_tiny_cpg_knobs(cn_ipc_world_cpg(world))->part_again, true);
	assert_int_equal(pthread_create(&t, NULL, drain, &h), 0);
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, iov, 3), CS_OK);
	(void)pthread_join(t, NULL);
	assert_int_equal(s.n_msgs, 1);
	assert_int_equal(s.last_len, LARGE);
	assert_true(s.sum == sum_of(p, LARGE));
	free(p);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

/* Two threads of one handle: a part that is taken first is put in its place first. */
static atomic_uint n_whole;
static atomic_bool last_seen; /* a short one behind them */
static const uint8_t *large;

static void on_large(cpg_handle_t h, const struct cpg_name *g, uint32_t node, uint32_t pid,
	void *msg, size_t len)
{
	(void)h;
	(void)g;
	(void)node;
	(void)pid;
	if (len == LARGE && memcmp(msg, large, LARGE) == 0) {
		atomic_fetch_add(&n_whole, 1);
	}
	if (len == 1) {
		atomic_store(&last_seen, true);
	}
}

static void *dispatch_to_the_last(void *arg)
{
	while (!atomic_load(&last_seen)) {
		assert_int_equal(cpg_dispatch(*(cpg_handle_t *)arg, CS_DISPATCH_ALL), CS_OK);
	}
	return NULL;
}

static void dispatch__two_threads__large_messages_whole(void **state)
{
	(void)state;
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_large};
	struct cpg_name g = cn_member_name("threads");
	uint8_t *p = pattern(LARGE);
	struct iovec iov = {.iov_base = p, .iov_len = LARGE};
	pthread_t t[2];
	cpg_handle_t h;

	large = p;
	assert_int_equal(cpg_initialize(&h, &callbacks), CS_OK);
	assert_int_equal(cpg_join(h, &g), CS_OK);
	for (unsigned i = 0; i < 8; i++) {
		assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_OK);
	}
	assert_int_equal(cn_member_send(h, "x"), CS_OK);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&t[i], NULL, dispatch_to_the_last, &h), 0);
	}
	for (unsigned i = 0; i < 2; i++) {
		(void)pthread_join(t[i], NULL);
	}
	assert_int_equal(atomic_load(&n_whole), 8);
	free(p);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void mcast__group_changes_between_parts__interrupt_and_no_delivery(void **state)
{
	(void)state;
	atomic_bool *interrupt = &cn_tiny_cpg_knobs(cn_ipc_world_cpg(world))->interrupt;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "cut");
	uint8_t *p = pattern(LARGE);
	struct iovec iov = {.iov_base = p, .iov_len = 1500000};

	atomic_store(interrupt, true);
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_ERR_INTERRUPT);
	atomic_store(interrupt, false);
	assert_int_equal(cpg_dispatch(h, CS_DISPATCH_ONE), CS_OK); /* the first part */
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_OK);
	cn_member_until(h, &s.n_msgs, 1);
	assert_int_equal(s.last_len, 1500000);
	assert_true(s.sum == sum_of(p, 1500000));
	free(p);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void zcb__buffers__sent_and_freed(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "zcb");
	void *buf = NULL;
	void *kept = NULL;

	assert_int_equal(cpg_zcb_alloc(h, 2u << 20, &buf), CS_OK);
	assert_int_equal(cpg_zcb_alloc(h, 10, &kept), CS_OK); /* goes with the handle */
	assert_int_equal((uintptr_t)buf % 16, 0);
	memset(buf, 'z', 2u << 20);
	assert_int_equal(cpg_zcb_mcast_joined(h, CPG_TYPE_AGREED, buf, 1000), CS_OK);
	cn_member_until(h, &s.n_msgs, 1);
	assert_int_equal(s.last_len, 1000);
	assert_int_equal(
		cpg_zcb_mcast_joined(h, CPG_TYPE_AGREED, buf, (1u << 20) + 1), CS_ERR_TOO_BIG);
	assert_int_equal(cpg_zcb_mcast_joined(h, CPG_TYPE_AGREED, buf, 1u << 20), CS_OK);
	cn_member_until(h, &s.n_msgs, 2);
	assert_int_equal(s.last_len, 1u << 20);
	assert_int_equal(cpg_zcb_free(h, buf), CS_OK);
	assert_int_equal(cpg_zcb_free(h, buf), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_zcb_free(h, &s), CS_ERR_INVALID_PARAM);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void mcast__gate_closed__try_again(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "gate");
	struct iovec iov = {0};
	unsigned node;

	cn_ipc_world_gate(world, true);
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_ERR_TRY_AGAIN);
	assert_int_equal(cpg_local_get(h, &node), CS_OK);
	cn_ipc_world_gate(world, false);
	assert_int_equal(cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1), CS_OK);
	cn_member_until(h, &s.n_msgs, 1);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

static void mcast__ring_down__accepted_until_full_and_delivered_later(void **state)
{
	(void)state;
	struct cn_member s;
	cpg_handle_t h = cn_member_join(&s, "hold");
	char block[1000] = "";
	struct iovec iov = {.iov_base = block, .iov_len = sizeof block};
	unsigned node;
	unsigned n = 0;

	cn_ipc_world_hold(world, true);
	while (cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1) == CS_OK) {
		n++;
		if (n == 100) {
			/* Answered ahead of what waits. */
			assert_int_equal(cpg_local_get(h, &node), CS_OK);
		}
	}
	assert_true(n > 2000 && n < 2200); /* two mebibytes of them */
	cn_ipc_world_hold(world, false);
	cn_member_until(h, &s.n_msgs, n);
	assert_int_equal(s.bytes, n * sizeof block);
	assert_int_equal(cpg_finalize(h), CS_OK);
}

/* With its header a message takes 8 bytes more: these fill a ring to the last byte, if they may. */
static void local_get__ring_down_and_full__answered_as_is_finalize(void **state)
{
	static const size_t lengths[] = {0, 56, 1016};
	static char block[1016];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(lengths); i++) {
		struct iovec iov = {.iov_base = block, .iov_len = lengths[i]};
		struct cn_member s;
		cpg_handle_t h = cn_member_join(&s, "full");
		unsigned node;

		cn_ipc_world_hold(world, true);
		while (cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1) == CS_OK) {
		}
		for (unsigned k = 0; k < 250 - 1; k++) {
			assert_int_equal(cpg_local_get(h, &node), CS_OK);
		}
		assert_int_equal(cpg_finalize(h), CS_OK);
		cn_ipc_world_hold(world, false);
		assert_true(cn_ipc_world_wait_clients(world, 0));
	}
}

/* Two senders, three receivers: one order for all. */
struct sender {
	cpg_handle_t h;
	struct cn_member seen;
	char mark;
	pthread_t thread;
};

static void *send_many(void *arg)
{
	struct sender *s = arg;
	char text[2] = {s->mark, 0};

	for (int i = 0; i < 500; i++) {
		text[0] = (char)(s->mark + i % 10);
		assert_int_equal(cn_member_send(s->h, text), CS_OK);
	}
	return NULL;
}

static void mcast__two_senders__one_order_for_all(void **state)
{
	(void)state;
	static struct sender s[3];

	for (unsigned i = 0; i < 3; i++) {
		s[i].h = cn_member_join(&s[i].seen, "order");
		s[i].mark = (char)('0' + 20 * i);
	}
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(pthread_create(&s[i].thread, NULL, send_many, &s[i]), 0);
	}
	for (unsigned i = 0; i < 3; i++) {
		cn_member_until(s[i].h, &s[i].seen.n_msgs, 1000);
	}
	for (unsigned i = 0; i < 2; i++) {
		(void)pthread_join(s[i].thread, NULL);
	}
	assert_true(s[0].seen.sum == s[1].seen.sum && s[1].seen.sum == s[2].seen.sum);
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(cpg_finalize(s[i].h), CS_OK);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_call__handle_never_given_out__bad_handle),
		cmocka_unit_test(initialize__wrong_model_or_flags__invalid_param),
		cmocka_unit_test(initialize__no_callbacks__events_are_consumed),
		cmocka_unit_test(fd_get__always__unix_socket_of_the_daemon),
		cmocka_unit_test(getters__always__constants),
		cmocka_unit_test(join__leave_and_join_again__works_on_one_handle),
		cmocka_unit_test(join__bad_name__refused),
		cmocka_unit_test(finalize__without_leave__others_see_procdown),
		cmocka_unit_test(confchg__in_several_events__one_callback),
		cmocka_unit_test(membership_get__groups__members_of_it),
		cmocka_unit_test(iteration__forty_members__all_in_batches),
		cmocka_unit_test(mcast__any_pieces__delivered_as_one),
		cmocka_unit_test(mcast__above_one_piece__put_together_again),
		cmocka_unit_test(dispatch__two_threads__large_messages_whole),
		cmocka_unit_test(mcast__group_changes_between_parts__interrupt_and_no_delivery),
		cmocka_unit_test(zcb__buffers__sent_and_freed),
		cmocka_unit_test(mcast__gate_closed__try_again),
		cmocka_unit_test(mcast__ring_down__accepted_until_full_and_delivered_later),
		cmocka_unit_test(local_get__ring_down_and_full__answered_as_is_finalize),
		cmocka_unit_test(mcast__two_senders__one_order_for_all),
	};

	return cmocka_run_group_tests_name("libcpg", tests, setup, teardown);
}
