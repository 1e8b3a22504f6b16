/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whole runs of one member against a cpg of the test's own: one process, one queue, delivery in the
 * order of sending. A second member, where a test wants one, is a few scripted answers.
 */
#include "apps/bench/load_modes.h"
#include "apps/bench/load_report.h"
#include "apps/bench/load_session.h"
#include "rings/base/clock.h"

#include <corosync/cpg.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#define QUEUE_CAP   4096u
#define LEN_MAX     256u
#define PEER_NODEID 2u
#define PEER_PID    4711u

/** One thing to be delivered: a message, or (len 0) a change of the group. */
struct item {
	uint32_t nodeid;
	uint32_t pid;
	size_t len;
	uint8_t msg[LEN_MAX];
	uint32_t n_members; /* of a change: 1 or 2 */
	bool is_loss;       /* of a change: the second member has gone */
};

static struct {
	cpg_callbacks_t callbacks;
	struct item queue[QUEUE_CAP];
	uint32_t n_put;
	uint32_t n_taken;
	uint32_t n_refuse_init; /* refuse so many calls */
	uint32_t refuse_each;   /* refuse each so-many-th multicast; 0: none */
	uint32_t n_mcast;
	uint32_t lose_at; /* this DATA message is not delivered; 0: none */
	uint32_t die_at;  /* the daemon ends at this delivery; 0: never */
	bool has_peer;
	bool peer_lies; /* its RESULT has another digest */
	bool peer_dies; /* it is lost when the load begins */
	enum cn_load_role peer_role;
	cn_ns peer_ahead; /* its clock; 0: its READY has no stamp */
	int fd;
	void *zcb; /* the last buffer of cpg_zcb_alloc() */
	uint64_t n_zcb_mcast;
} cpg;

static struct cn_load_session session;
static struct cn_load_generator gen;
static struct cn_load_options opt;
static char text[8192];

static struct item *put(uint32_t nodeid, uint32_t pid)
{
	assert_true(cpg.n_put - cpg.n_taken < QUEUE_CAP);
	struct item *it = &cpg.queue[cpg.n_put++ % QUEUE_CAP];
	*it = (struct item){.nodeid = nodeid, .pid = pid};
	return it;
}

static void put_change(uint32_t n_members, bool is_loss)
{
	struct item *it = put(0, 0);
	it->n_members = n_members;
	it->is_loss = is_loss;
}

/* What the scripted peer says to a message of ours. */
static void peer_answer(const struct cn_load_header *h)
{
	if (h->kind == CN_LOAD_READY) {
		struct item *it = put(PEER_NODEID, PEER_PID);
		it->len = cn_load_wire_control_put(CN_LOAD_READY, cpg.peer_role, it->msg);
		if (cpg.peer_ahead != 0) {
			it->len = cn_load_wire_control_stamp(
				cn_clock_read(CLOCK_REALTIME) + cpg.peer_ahead, it->msg);
		}
	} else if (h->kind == CN_LOAD_GO && cpg.peer_dies) {
		put_change(1, true);
	} else if (h->kind == CN_LOAD_RESULT) {
		struct cn_load_result r = {
			.digest = session.digest + (cpg.peer_lies ? 1 : 0),
			.n_messages = session.tally.n_messages,
		};
		struct item *it = put(PEER_NODEID, PEER_PID);
		it->len = cn_load_wire_result_put(&r, it->msg);
	} else if (h->kind == CN_LOAD_DATA && cpg.peer_role == CN_LOAD_ECHO) {
		struct cn_load_header pong = {.kind = CN_LOAD_PONG, .seq = h->seq};
		struct item *it = put(PEER_NODEID, PEER_PID);
		it->len = 64;
		cn_load_wire_payload_put(&pong, it->msg, it->msg, it->len);
	}
}

cs_error_t cpg_initialize(cpg_handle_t *handle, cpg_callbacks_t *callbacks)
{
	if (cpg.n_refuse_init != 0) {
		cpg.n_refuse_init--;
		return CS_ERR_TRY_AGAIN;
	}
	*handle = 1;
	cpg.callbacks = *callbacks;
	return CS_OK;
}

cs_error_t cpg_join(cpg_handle_t handle, const struct cpg_name *group)
{
	assert_int_equal(handle, 1);
	assert_int_equal(group->length, 4);
	put_change(1, false);
	if (cpg.has_peer) {
		put_change(2, false);
	}
	return CS_OK;
}

cs_error_t cpg_leave(cpg_handle_t handle, const struct cpg_name *group)
{
	assert_int_equal(handle, 1);
	assert_int_equal(group->length, 4);
	return CS_OK;
}

cs_error_t cpg_finalize(cpg_handle_t handle)
{
	assert_int_equal(handle, 1);
	return CS_OK;
}

cs_error_t cpg_local_get(cpg_handle_t handle, unsigned int *local_nodeid)
{
	assert_int_equal(handle, 1);
	*local_nodeid = 1;
	return CS_OK;
}

cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd)
{
	assert_int_equal(handle, 1);
	*fd = cpg.fd;
	return CS_OK;
}

cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
	const struct iovec *iovec, unsigned int iov_len)
{
	struct cn_load_header h;

	assert_int_equal(handle, 1);
	assert_int_equal(iov_len, 1);
	assert_int_equal(guarantee, CPG_TYPE_AGREED);
	cpg.n_mcast++;
	if (cpg.refuse_each != 0 && cpg.n_mcast % cpg.refuse_each == 0) {
		return cpg.n_mcast % 2 == 0 ? CS_ERR_TRY_AGAIN : CS_ERR_INTERRUPT;
	}
	assert_int_equal(cn_load_wire_header_get(iovec->iov_base, iovec->iov_len, &h), 0);
	if (h.kind == CN_LOAD_DATA && cpg.lose_at != 0 && h.seq == cpg.lose_at) {
		return CS_OK;
	}
	struct item *it = put(1, (uint32_t)getpid());
	it->len = CN_MIN(iovec->iov_len, (size_t)LEN_MAX);
	memcpy(it->msg, iovec->iov_base, it->len);
	if (cpg.has_peer) {
		peer_answer(&h);
	}
	return CS_OK;
}

cs_error_t cpg_zcb_alloc(cpg_handle_t handle, size_t size, void **buffer)
{
	assert_int_equal(handle, 1);
	*buffer = cpg.zcb = malloc(size);
	return *buffer != NULL ? CS_OK : CS_ERR_NO_MEMORY;
}

cs_error_t cpg_zcb_free(cpg_handle_t handle, void *buffer)
{
	assert_int_equal(handle, 1);
	free(buffer);
	return CS_OK;
}

cs_error_t cpg_zcb_mcast_joined(
	cpg_handle_t handle, cpg_guarantee_t guarantee, void *msg, size_t msg_len)
{
	struct iovec iov = {.iov_base = msg, .iov_len = msg_len};
	assert_ptr_equal(msg, cpg.zcb);
	cpg.n_zcb_mcast++;
	return cpg_mcast_joined(handle, guarantee, &iov, 1);
}

static void change_deliver(const struct item *it)
{
	const struct cpg_address all[2] = {
		{.nodeid = 1, .pid = (uint32_t)getpid()}, {.nodeid = PEER_NODEID, .pid = PEER_PID}};
	const struct cpg_address *new = it->n_members == 1 ? &all[0] : &all[1];

	cpg.callbacks.cpg_confchg_fn(1, NULL, all, it->n_members, &all[1], it->is_loss ? 1 : 0, new,
		it->is_loss ? 0 : 1);
}

cs_error_t cpg_dispatch(cpg_handle_t handle, cs_dispatch_flags_t flags)
{
	assert_int_equal(handle, 1);
	bool one = opt.size_max > 262144;
	assert_int_equal(flags, one ? CS_DISPATCH_ONE_NONBLOCKING : CS_DISPATCH_ALL);
	if (one && cpg.n_taken == cpg.n_put) {
		return CS_ERR_TRY_AGAIN;
	}
	while (cpg.n_taken != cpg.n_put) {
		struct item it = cpg.queue[cpg.n_taken++ % QUEUE_CAP];
		if (cpg.die_at != 0 && cpg.n_taken >= cpg.die_at) {
			return CS_ERR_LIBRARY;
		}
		if (it.len == 0) {
			change_deliver(&it);
		} else {
			cpg.callbacks.cpg_deliver_fn(1, NULL, it.nodeid, it.pid, it.msg, it.len);
		}
		if (one) {
			break;
		}
	}
	return CS_OK;
}

static int setup(void **state)
{
	(void)state;
	memset(&cpg, 0, sizeof cpg);
	memset(&session, 0, sizeof session);
	memset(&gen, 0, sizeof gen);
	cpg.fd = eventfd(1, 0); /* readable at all times */
	opt = (struct cn_load_options){
		.mode = CN_LOAD_THROUGHPUT,
		.group = "test",
		.n_members = 1,
		.size_min = 16,
		.size_max = 200,
		.count = 1000,
		.seed = 1,
		.connect_ns = CN_SEC(1),
		.timeout_ns = CN_SEC(5),
	};
	return cpg.fd >= 0 ? 0 : -1;
}

static int teardown(void **state)
{
	(void)state;
	cn_load_session_close(&session);
	return close(cpg.fd);
}

static void with_peer(enum cn_load_role role)
{
	opt.n_members = 2;
	cpg.has_peer = true;
	cpg.peer_role = role;
}

static int run(void)
{
	if (cn_load_session_open(&session, &opt, &gen) != 0) {
		return -1;
	}
	return cn_load_session_run(&session);
}

static void run__alone__all_back_and_good(void **state)
{
	(void)state;
	opt.verify_full = true;
	assert_int_equal(run(), 0);
	assert_int_equal(session.n_sent, 1000);
	assert_int_equal(session.n_own, 1000);
	assert_true(session.own_done_at >= session.go_at);
	assert_true(cn_load_report_good(&session));
	assert_true(cn_load_session_now() >= session.done_at);
}

/* The test's cpg cuts them short, which every receiver must notice. */
static void run__long_messages__sent_outside_deliveries_and_checked(void **state)
{
	(void)state;
	opt.size_min = opt.size_max = 300000;
	opt.count = 10;
	assert_int_equal(run(), 0);
	assert_int_equal(session.n_own, 10);
	assert_int_equal(session.tally.n_damaged, 10);
	assert_false(cn_load_report_good(&session));
}

static void run__daemon_refuses_often__all_sent_once(void **state)
{
	(void)state;
	cpg.n_refuse_init = 2;
	cpg.refuse_each = 3;
	opt.spin = true; /* or each refusal would cost a sleep */
	assert_int_equal(run(), 0);
	assert_true(session.n_try_again > 0 && session.n_interrupt > 0);
	assert_int_equal(session.tally.n_messages, 1000);
	assert_true(cn_load_report_good(&session));
}

static void run__daemon_absent__open_fails_in_time(void **state)
{
	(void)state;
	cpg.n_refuse_init = UINT32_MAX;
	opt.connect_ns = CN_MS(1);
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "cpg_initialize: CS_ERR_TRY_AGAIN"));
}

static void run__message_lost__told_bad(void **state)
{
	(void)state;
	cpg.lose_at = 500;
	assert_int_equal(run(), 0);
	assert_int_equal(session.tally.n_gaps, 1);
	assert_false(cn_load_report_good(&session));
}

static void run__last_message_lost__told_bad(void **state)
{
	(void)state;
	cpg.lose_at = 999;
	assert_int_equal(run(), 0);
	assert_int_equal(session.tally.n_gaps, 1);
	assert_false(cn_load_report_good(&session));
}

static void run__daemon_dies__told_why(void **state)
{
	(void)state;
	cpg.die_at = 300;
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "the daemon has exited"));
}

static void run__zero_copy__sent_from_the_shared_buffer(void **state)
{
	(void)state;
	opt.zero_copy = true;
	assert_int_equal(run(), 0);
	assert_int_equal(cpg.n_zcb_mcast, session.n_sent);
	assert_true(session.n_sent != 0);
	assert_true(cn_load_report_good(&session));
}

static void run__latency__all_but_warmup_timed(void **state)
{
	(void)state;
	opt.mode = CN_LOAD_LATENCY;
	opt.count = 50;
	opt.warmup = 10;
	assert_int_equal(run(), 0);
	assert_int_equal(gen.latency.count, 40);
}

static void run__peer_receives__good(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	assert_int_equal(run(), 0);
	assert_true(cn_load_report_good(&session));
}

static void run__peer_saw_other_order__told_bad(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	cpg.peer_lies = true;
	assert_int_equal(run(), 0);
	assert_false(cn_load_report_good(&session));
}

static void run__peer_lost__fails_with_its_name(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	cpg.peer_dies = true;
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "process 4711 of node 2 was lost"));
}

static void run__pingpong__answers_timed(void **state)
{
	(void)state;
	with_peer(CN_LOAD_ECHO);
	opt.mode = CN_LOAD_PINGPONG;
	opt.count = 20;
	assert_int_equal(run(), 0);
	assert_int_equal(gen.latency.count, 20);
	assert_int_equal(session.tally.n_messages, 40);
	assert_int_equal(session.n_own, 20);
}

static void run__pingpong_without_echo__refused(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	opt.mode = CN_LOAD_PINGPONG;
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "one in mode echo, not 1 and 0"));
}

static void run__nobody_sends__refused(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	opt.mode = CN_LOAD_RECEIVE;
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "sends anything"));
}

static void run__more_members_than_told__refused(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	opt.n_members = 1;
	assert_int_equal(run(), -1);
	assert_non_null(strstr(session.error, "node 2"));
}

static void print(void)
{
	FILE *out = fmemopen(text, sizeof text, "w");
	assert_non_null(out);
	cn_load_report_print(&session, out);
	fclose(out);
}

static void report__both_forms__carry_the_figures(void **state)
{
	static const char *const words[] = {"order:", "p99.99", "1000 messages", "good, one order"};
	static const char *const keys[] = {"\"mode\": \"rate\"",
		"\"p99_99\": ", "\"max\": ", "\"order_equal\": true", "\"good\": true",
		"\"msgs_per_s\": ", "\"digest\": "};

	(void)state;
	opt.mode = CN_LOAD_RATE;
	opt.rate = 1e8;
	assert_int_equal(run(), 0);
	print();
	for (size_t i = 0; i < CN_ARRAY_LEN(words); i++) {
		assert_non_null(strstr(text, words[i]));
	}
	opt.json = true;
	print();
	for (size_t i = 0; i < CN_ARRAY_LEN(keys); i++) {
		assert_non_null(strstr(text, keys[i]));
	}
	assert_int_equal(text[0], '{');
}

static void run__peer_clock_ahead__arrivals_told_bad(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	cpg.peer_ahead = CN_SEC(3600);
	opt.mode = CN_LOAD_ARRIVALS;
	opt.rate = 1e8;
	opt.size_min = CN_LOAD_STAMPED_LEN_MIN;
	assert_int_equal(run(), 0);
	assert_int_equal(cn_tally_errors(&session.tally), 0);
	assert_int_equal(gen.latency.count, 0); /* its own messages are not timed */
	assert_false(cn_load_report_good(&session));
	print();
	assert_non_null(strstr(text, "behind another's; synchronise them with PTP"));
}

static void run__peer_clock_ahead__other_modes_good(void **state)
{
	(void)state;
	with_peer(CN_LOAD_RECEIVER);
	cpg.peer_ahead = CN_SEC(3600);
	assert_int_equal(run(), 0);
	assert_true(cn_load_report_good(&session));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(run__alone__all_back_and_good),
		CASE(run__long_messages__sent_outside_deliveries_and_checked),
		CASE(run__daemon_refuses_often__all_sent_once),
		CASE(run__daemon_absent__open_fails_in_time),
		CASE(run__message_lost__told_bad),
		CASE(run__last_message_lost__told_bad),
		CASE(run__daemon_dies__told_why),
		CASE(run__zero_copy__sent_from_the_shared_buffer),
		CASE(run__latency__all_but_warmup_timed),
		CASE(run__peer_receives__good),
		CASE(run__peer_saw_other_order__told_bad),
		CASE(run__peer_lost__fails_with_its_name),
		CASE(run__pingpong__answers_timed),
		CASE(run__pingpong_without_echo__refused),
		CASE(run__nobody_sends__refused),
		CASE(run__more_members_than_told__refused),
		CASE(run__peer_clock_ahead__arrivals_told_bad),
		CASE(run__peer_clock_ahead__other_modes_good),
		CASE(report__both_forms__carry_the_figures),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
