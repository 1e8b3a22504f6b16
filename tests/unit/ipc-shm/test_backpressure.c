/* SPDX-License-Identifier: BSD-3-Clause */
/* The IPC server's part in backpressure: watermarks, reports of lag, held submit queues. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/watermark.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <string.h>

#define MIB      (1u << 20)
#define BOUND    (8u * MIB)
#define PATIENCE CN_SEC(10)

static struct cn_ipc_page page;
static struct cn_desk *desk;
static struct cn_fake_service svc;
static struct cn_client_ops ops;
static struct cn_fake_client client[2];
static const struct cn_client *to_hold;
static enum cn_lag reported;
static cn_ns now;

static const struct cn_out *outgoing(void *env, struct cn_client *c, const struct cn_request *r)
{
	if (c == to_hold) {
		cn_desk_api.hold(c);
		return NULL;
	}
	return cn_fake_service_ops.outgoing(env, c, r);
}

static void start(void *env)
{
	(void)env;
}

static const struct cn_out *report(void *env, struct cn_client *c, enum cn_lag lag)
{
	static const struct cn_out out = {.body = (const uint8_t *)"R", .body_len = 1};

	(void)env;
	(void)c;
	reported = lag;
	return &out;
}

static bool event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	if (it->kind == CN_DESK_EVT_CHUNK) {
		cn_flow_chunk_free(it->chunk);
	}
	return true;
}

static struct cn_flow_chunk *chunk(void *env)
{
	(void)env;
	return cn_flow_chunk_alloc();
}

static void command(enum cn_desk_cmd kind, struct cn_client *c)
{
	cn_desk_command(desk, &(struct cn_desk_item){.kind = (uint16_t)kind, .client = c});
}

static int setup(void **state)
{
	static const struct cn_backpressure_ops backpressure = {.start = start, .report = report};
	struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = CN_ARRAY_LEN(client),
		.backlog = BOUND,
		.patience = PATIENCE,
		.page = &page,
		.backpressure = &backpressure,
		.event = event,
		.chunk = chunk};

	(void)state;
	memset(&page, 0, sizeof page);
	svc = (struct cn_fake_service){.api = &cn_desk_api};
	ops = cn_fake_service_ops;
	ops.outgoing = outgoing;
	to_hold = NULL;
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &ops, &svc), 0);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(client); i++) {
		cn_fake_client_open(&client[i], 1ull << 32 | i, CN_SERVICE_CPG);
		command(CN_DESK_CMD_OPEN, client[i].c);
	}
	cn_desk_backpressure_start(desk);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_desk_close(desk);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(client); i++) {
		cn_fake_client_close(&client[i]);
	}
	return 0;
}

/** Polls and sends one message. @return its first byte; 0: there is none */
static int send_one(void)
{
	const struct cn_out *out;
	int first = 0;

	(void)cn_desk_poll(desk, now);
	out = cn_desk_next(desk);
	if (out != NULL) {
		first = out->body[0];
		cn_desk_sent(desk);
	}
	cn_desk_check(desk);
	return first;
}

static void put(uint32_t idx, uint16_t type, const char *text)
{
	assert_true(cn_fake_client_put(&client[idx], type, text, 1));
}

/** Gives client 0 events until its backlog has reached so many bytes. */
static void fill(uint64_t backlog)
{
	while (client[0].c->flow.backlog < backlog) {
		assert_non_null(cn_desk_api.event_claim(client[0].c, 1, 32768));
		cn_desk_api.event_commit(client[0].c);
	}
}

/** Lets client 0 read until its backlog is below so many bytes. */
static void drain(uint64_t backlog)
{
	while (client[0].c->flow.backlog >= backlog) {
		(void)cn_fake_client_take(&client[0]);
		(void)cn_desk_poll(desk, now);
	}
}

static void watermarks__every_bound__in_order(void **state)
{
	(void)state;
	for (uint64_t bound = 2 * MIB; bound <= 65536ull * MIB; bound *= 2) {
		uint64_t high = cn_watermark_high(bound);
		assert_true(high > bound / 2);
		assert_int_equal(cn_watermark_ring_share(high, bound, true), 0);
		assert_int_equal(cn_watermark_ring_share(bound / 8 * 5, bound, true), 0);
		assert_int_equal(cn_watermark_ring_share(bound / 8 * 5, bound, false), 32);
		assert_int_equal(cn_watermark_ring_share(bound / 4 * 3, bound, true), CN_SLOW_ALL);
		assert_int_equal(cn_watermark_lag(CN_LAG_NONE, high - 1, bound), CN_LAG_NONE);
		assert_int_equal(cn_watermark_lag(CN_LAG_FULL, high - 1, bound), CN_LAG_BEHIND);
	}
}

static void hold__queue_waits_and_is_answered__the_ring_may_idle(void **state)
{
	(void)state;
	to_hold = client[0].c;
	put(0, CN_FAKE_SEND, "a");
	put(1, CN_FAKE_SEND, "x");
	assert_int_equal(send_one(), 'x');
	put(0, CN_FAKE_SEND, "b");
	put(0, CN_FAKE_REPLY, "?");
	assert_int_equal(send_one(), 0);
	assert_int_equal(page.stats.replies, 1);
	assert_int_equal(page.stats.held, 1);
	assert_int_equal(cn_desk_backlog(desk), 0);
	assert_int_equal(cn_desk_poll(desk, now), 0);
	assert_true(cn_desk_arm(desk));
	cn_desk_disarm(desk, false);

	command(CN_DESK_CMD_GONE, client[0].c);
	assert_int_equal(send_one(), 0);
	to_hold = NULL;
	cn_desk_api.resume(client[0].c);
	assert_int_not_equal(cn_desk_backlog(desk), 0);
	assert_int_equal(send_one(), 'a');
	assert_int_equal(send_one(), 'b');
	assert_int_equal(send_one(), 0);
	(void)cn_desk_poll(desk, now);
	assert_int_equal(svc.n_closed, 1);
	assert_int_equal(page.stats.dropped, 0);
}

static void hold__client_breaks_the_rules__its_queue_is_dropped(void **state)
{
	(void)state;
	to_hold = client[0].c;
	put(0, CN_FAKE_SEND, "a");
	assert_int_equal(send_one(), 0);
	put(0, CN_FAKE_BAD, "!");
	assert_int_equal(send_one(), 0);
	to_hold = NULL;
	cn_desk_api.resume(client[0].c);
	assert_int_equal(send_one(), 0);
	assert_int_equal(cn_desk_backlog(desk), 0);
}

static void lag__each_change__reported_ahead_of_messages(void **state)
{
	(void)state;
	fill(BOUND / 2);
	assert_int_equal(send_one(), 0);
	put(1, CN_FAKE_SEND, "x");
	fill(cn_watermark_high(BOUND));
	assert_int_not_equal(cn_desk_backlog(desk), 0);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(reported, CN_LAG_FULL);
	assert_int_equal(send_one(), 'x');
	drain(BOUND / 2);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(reported, CN_LAG_BEHIND);
	drain(BOUND / 16 * 7);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(reported, CN_LAG_NONE);
	assert_int_equal(page.stats.lag_reports, 3);
	assert_int_equal(page.stats.slowed, 0);
}

static void lag__ring_without_backpressure__is_slowed__next_ring_gets_a_report(void **state)
{
	(void)state;
	fill(BOUND / 16 * 9 + 100000);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(cn_desk_slow(desk), 0);
	cn_desk_gate(desk, CN_GATE_SYNC);
	cn_desk_gate(desk, CN_GATE_OPEN);
	assert_int_equal(send_one(), 0);
	assert_int_not_equal(cn_desk_slow(desk), 0);
	cn_desk_backpressure_start(desk);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(cn_desk_slow(desk), 0);
	fill(BOUND / 4 * 3);
	assert_int_equal(send_one(), 0);
	assert_int_equal(cn_desk_slow(desk), CN_SLOW_ALL);
}

static void lag__stopped_reader_is_disconnected__reported_and_counted_as_work(void **state)
{
	(void)state;
	fill(cn_watermark_high(BOUND));
	assert_int_equal(send_one(), 'R');
	now += PATIENCE;
	assert_int_not_equal(cn_desk_poll(desk, now), 0);
	assert_int_equal(page.stats.cut_slow, 1);
	assert_int_equal(send_one(), 'R');
	assert_int_equal(reported, CN_LAG_NONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(watermarks__every_bound__in_order),
		TEST(hold__queue_waits_and_is_answered__the_ring_may_idle),
		TEST(hold__client_breaks_the_rules__its_queue_is_dropped),
		TEST(lag__each_change__reported_ahead_of_messages),
		TEST(lag__ring_without_backpressure__is_slowed__next_ring_gets_a_report),
		TEST(lag__stopped_reader_is_disconnected__reported_and_counted_as_work),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
