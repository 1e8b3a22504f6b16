/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg without a daemon: the test answers the requests in its place, and does meanwhile what
 * other threads of the program may do.
 */
#include "ipc-shm/client/conn_state.h"
#include "ipc-shm/lib/cpg/cpg_handle.h"
#include "ipc-shm/proto/compact.h"

#include <corosync/cpg.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** So long the other thread has to do its part before the call returns [ms]. */
#define HEAD_START 50

static const struct cpg_name group = {.length = 1, .value = "g"};
static cpg_handle_t handle;
static cs_error_t answer;
static void (*meanwhile)(void);
static pthread_t other;
static unsigned n_gets;

cs_error_t __wrap_cn_conn_open(uint16_t service, struct cn_conn **ret);
cs_error_t __wrap_cn_conn_call(
	struct cn_conn *c, const struct cn_conn_req *r, struct cn_reply_buf *ret);
cs_error_t __wrap_cn_conn_post(struct cn_conn *c, const struct cn_conn_req *r);
void __wrap_cn_conn_mark(struct cn_conn *c, uint16_t flags);
void *__wrap_cn_handle_get(struct cn_handle_table *t, uint64_t h);
void *__real_cn_handle_get(struct cn_handle_table *t, uint64_t h);

cs_error_t __wrap_cn_conn_open(uint16_t service, struct cn_conn **ret)
{
	struct cn_conn *c = cn_conn_alloc();

	assert_non_null(c);
	assert_int_equal(service, CN_SERVICE_CPG);
	*ret = c;
	return CS_OK;
}

cs_error_t __wrap_cn_conn_call(
	struct cn_conn *c, const struct cn_conn_req *r, struct cn_reply_buf *ret)
{
	void (*fn)(void) = meanwhile;

	(void)c;
	assert_int_equal(r->flags, r->type == CN_REQ_CPG_JOIN ? CN_REQ_CPG_COMPACT : 0);
	(void)ret;
	meanwhile = NULL;
	if (fn != NULL) {
		fn();
	}
	return answer;
}

cs_error_t __wrap_cn_conn_post(struct cn_conn *c, const struct cn_conn_req *r)
{
	(void)c;
	assert_int_equal(r->type, CN_REQ_CPG_MCAST);
	return CS_OK;
}

void __wrap_cn_conn_mark(struct cn_conn *c, uint16_t flags)
{
	(void)c;
	assert_int_equal(flags, 0);
}

void *__wrap_cn_handle_get(struct cn_handle_table *t, uint64_t h)
{
	__atomic_add_fetch(&n_gets, 1, __ATOMIC_RELAXED);
	return __real_cn_handle_get(t, h);
}

static int setup(void **state)
{
	(void)state;
	answer = CS_OK;
	meanwhile = NULL;
	return cpg_initialize(&handle, NULL) == CS_OK ? 0 : -1;
}

static int teardown(void **state)
{
	(void)state;
	return cpg_finalize(handle) == CS_OK ? 0 : -1;
}

static cs_error_t send_one(void)
{
	return cpg_mcast_joined(handle, CPG_TYPE_AGREED, NULL, 0);
}

static void send_ok(void)
{
	assert_int_equal(send_one(), CS_OK);
}

static void *send_meanwhile(void *arg)
{
	*(cs_error_t *)arg = send_one();
	return NULL;
}

static cs_error_t sent;

static void start_send(void)
{
	assert_int_equal(pthread_create(&other, NULL, send_meanwhile, &sent), 0);
	(void)poll(NULL, 0, HEAD_START);
}

/* A thread that dispatches may have seen the join before the one that joins has its answer. */
static void join__another_sends_before_it_returns__as_it_is_answered(void **state)
{
	static const struct {
		cs_error_t join;
		cs_error_t send;
	} table[] = {{CS_ERR_TRY_AGAIN, CS_ERR_NOT_EXIST}, {CS_OK, CS_OK}};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		answer = table[i].join;
		meanwhile = start_send;
		assert_int_equal(cpg_join(handle, &group), table[i].join);
		assert_int_equal(pthread_join(other, NULL), 0);
		assert_int_equal(sent, table[i].send);
	}
}

static void join__refused__as_before(void **state)
{
	(void)state;
	answer = CS_ERR_TRY_AGAIN;
	assert_int_equal(cpg_join(handle, &group), CS_ERR_TRY_AGAIN);
	assert_int_equal(send_one(), CS_ERR_NOT_EXIST);
	assert_int_equal(cpg_join(handle, &group), CS_ERR_TRY_AGAIN);
	assert_int_equal(send_one(), CS_ERR_NOT_EXIST);
	answer = CS_OK;
	assert_int_equal(cpg_join(handle, &group), CS_OK);
	answer = CS_ERR_EXIST;
	assert_int_equal(cpg_join(handle, &group), CS_ERR_EXIST);
	send_ok();
	answer = CS_ERR_TRY_AGAIN;
	assert_int_equal(cpg_leave(handle, &group), CS_ERR_TRY_AGAIN);
	send_ok();
	answer = CS_OK;
	assert_int_equal(cpg_leave(handle, &group), CS_OK);
	assert_int_equal(send_one(), CS_ERR_NOT_EXIST);
}

static void *join_again(void *arg)
{
	(void)arg;
	return cpg_join(handle, &group) == CS_OK ? &handle : NULL;
}

static void start_join(void)
{
	assert_int_equal(pthread_create(&other, NULL, join_again, NULL), 0);
	(void)poll(NULL, 0, HEAD_START);
}

/* A thread that dispatches has seen the leave, and joins before the leaver has its answer. */
static void leave__joined_again_before_it_returns__may_send(void **state)
{
	(void)state;
	void *ret;

	assert_int_equal(cpg_join(handle, &group), CS_OK);
	meanwhile = start_join;
	assert_int_equal(cpg_leave(handle, &group), CS_OK);
	assert_int_equal(pthread_join(other, &ret), 0);
	assert_ptr_equal(ret, &handle);
	send_ok();
}

/* What has been taken out of an event need not be copied for the callback as well. */
static void collect__parts__heads_are_left(void **state)
{
	(void)state;
	struct {
		struct cn_event_cpg_confchg head;
		struct cn_ipc_cpg_address some[2];
	} change = {.head.n_members = 3};
	struct {
		struct cn_event_cpg_more head;
		struct cn_ipc_cpg_address last;
	} more = {.head.n = 1};
	struct {
		struct cn_event_cpg_partial head;
		uint8_t data[100];
	} part = {.head = {.part = CN_IPC_CPG_FIRST, .msg_len = 2000000}};
	struct cn_dispatch_event ev = {
		.type = CN_EVENT_CPG_CONFCHG, .len = sizeof change, .body = &change};
	static struct cn_spill spill;
	static struct cn_assembly_table table = {.spill = &spill};

	assert_int_equal(cn_cpg_collect(&table, &ev), CS_OK);
	assert_int_equal(ev.len, sizeof change.head);
	assert_null(ev.whole);
	ev = (struct cn_dispatch_event){
		.type = CN_EVENT_CPG_CONFCHG_MORE, .len = sizeof more, .body = &more};
	assert_int_equal(cn_cpg_collect(&table, &ev), CS_OK);
	assert_int_equal(ev.len, sizeof more.head);
	assert_non_null(ev.whole);
	free(ev.whole);
	ev = (struct cn_dispatch_event){
		.type = CN_EVENT_CPG_PARTIAL_DELIVER, .len = sizeof part, .body = &part};
	assert_int_equal(cn_cpg_collect(&table, &ev), CS_OK);
	assert_int_equal(ev.len, sizeof part.head);
	cn_assembly_drop_all(&table);
}

static unsigned n_delivered;

static void expect_message(cpg_handle_t h, const struct cpg_name *name, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	(void)h;
	assert_memory_equal(name, &group, sizeof group); /* zeros behind the name */
	assert_int_equal(nodeid, 2);
	assert_int_equal(pid, 5);
	assert_int_equal(len, 4);
	assert_memory_equal(msg, "text", len);
	n_delivered++;
}

static void on_event__compact__whole_name_or_an_error(void **state)
{
	struct {
		struct cn_event_cpg_compact head;
		char text[4];
	} body = {{.nodeid = 2, .pid = 5, .name_len = 1, .name = "g"}, {'t', 'e', 'x', 't'}};
	struct cn_dispatch_event ev = {
		.type = CN_EVENT_CPG_COMPACT, .len = sizeof body, .body = &body};
	struct cn_cpg h = {.model.cpg_deliver_fn = expect_message};

	(void)state;
	assert_int_equal(cn_cpg_on_event(&h, &ev), CS_OK);
	ev.len = sizeof body.head - 1;
	assert_int_equal(cn_cpg_on_event(&h, &ev), CS_ERR_LIBRARY);
	ev.len = sizeof body;
	body.head.name_len = CN_EVENT_CPG_COMPACT_NAME_MAX + 1;
	assert_int_equal(cn_cpg_on_event(&h, &ev), CS_ERR_LIBRARY);
	assert_int_equal(n_delivered, 1);
}

/** @return how many handles a zero-copy message has looked up */
static unsigned send_zero_copy(void)
{
	n_gets = 0;
	assert_int_equal(cpg_zcb_mcast_joined(handle, CPG_TYPE_AGREED, NULL, 0), CS_OK);
	return n_gets;
}

static void zcb_mcast__idle_handles_of_the_process__are_not_looked_up(void **state)
{
	static const struct cn_ipc_page page = {.features = CN_IPC_BARRIER_MARKERS};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cpg_handle_t idle[100];
	const size_t n_idle = sizeof idle / sizeof idle[0];
	struct cn_cpg *last CN_LIFE_HELD = NULL;

	(void)state;
	h->common->is_registered = true;
	assert_int_equal(cpg_join(handle, &group), CS_OK);
	for (size_t i = 0; i < n_idle; i++) {
		assert_int_equal(cpg_initialize(&idle[i], NULL), CS_OK);
	}
	assert_in_range(send_zero_copy(), 1, 2);
	assert_int_equal(cpg_join(idle[n_idle - 1], &group), CS_OK);
	assert_int_equal(cpg_mcast_joined(idle[n_idle - 1], CPG_TYPE_AGREED, NULL, 0), CS_OK);
	last = cn_handle_get(&cn_cpg_handles, idle[n_idle - 1]);
	last->life.conn->page = &page;
	last->life.conn->common->submit.bad = true; /* it has no queue, and so no backlog */
	const unsigned n_after_message = send_zero_copy();

	assert_int_equal(send_zero_copy(), n_after_message - 1);
	for (size_t i = 0; i < n_idle; i++) {
		assert_int_equal(cpg_finalize(idle[i]), CS_OK);
	}
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(join__another_sends_before_it_returns__as_it_is_answered),
		T(join__refused__as_before),
		T(leave__joined_again_before_it_returns__may_send),
		T(collect__parts__heads_are_left),
		T(on_event__compact__whole_name_or_an_error),
		T(zcb_mcast__idle_handles_of_the_process__are_not_looked_up),
	};

	return cmocka_run_group_tests_name("cpg_lib", tests, NULL, NULL);
}
