/* SPDX-License-Identifier: BSD-3-Clause */
/* Which idle clients a poller that never sleeps keeps polling, and how soon it finds a request. */
#include "ipc-shm/server/idle_clients.h"

#include "ipc-shm/proto/native.h"
#include "ipc-shm/proto/request.h"
#include "ipc-shm/server/desk.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CLIENTS (CN_IDLE_RECENT_MAX + 16)

static struct cn_ipc_page page;
static struct cn_fake_service svc = {.api = &cn_desk_api};
static struct cn_fake_client f[CLIENTS];
static struct cn_desk *desk;
static cn_ns now;

static bool event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	(void)it;
	return true;
}

static enum cn_take take_any(void *service, struct cn_client *c, const struct cn_request *r)
{
	(void)service;
	(void)c;
	(void)r;
	return CN_TAKE_DONE;
}

/** @return the requests that one poll finds, so much later */
static uint32_t poll_after(cn_ns span)
{
	uint32_t found;

	now += span;
	found = cn_desk_poll(desk, now);
	cn_desk_check(desk);
	return found;
}

static bool is_parked(uint32_t client)
{
	return f[client].c->shared->submit.armed != 0;
}

/** @return true if the request took a system call */
static bool request(uint32_t client, uint16_t type)
{
	const bool rings = is_parked(client);

	assert_true(cn_fake_client_put(&f[client], type, "", 0));
	return rings;
}

static void request_and_fall_idle(uint32_t client, uint16_t type)
{
	(void)request(client, type);
	assert_int_equal(poll_after(CN_MS(1)), 1);
	assert_int_equal(poll_after(CN_MS(3)), 0);
}

/** All clients are idle, and client 0 has sent a message. */
static void open_desk(bool never_sleeps)
{
	static struct cn_client_ops ops;
	const struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = CLIENTS,
		.page = &page,
		.never_sleeps = never_sleeps,
		.event = event};

	page = (struct cn_ipc_page){0};
	ops = cn_fake_service_ops;
	ops.request = take_any;
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &ops, &svc), 0);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		cn_fake_client_open(&f[i], 1ull << 32 | i, CN_SERVICE_CPG);
		assert_int_equal(
			cn_desk_doorbell_add(desk, cn_wake_fd(&f[i].c->doorbell), f[i].c->id), 0);
		cn_desk_command(
			desk, &(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = f[i].c});
	}
	request_and_fall_idle(0, CN_REQ_CPG_MCAST);
}

static int close_desk(void **state)
{
	(void)state;
	cn_desk_close(desk);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		cn_fake_client_close(&f[i]);
	}
	return 0;
}

static void poll__sender_after_a_pause_and_many_joins__found_at_once_without_doorbell(void **state)
{
	static const cn_ns pauses[] = {CN_MS(3), CN_SEC(3), CN_SEC(86400)};

	(void)state;
	open_desk(true);
	for (uint32_t i = 1; i < CLIENTS; i++) {
		request_and_fall_idle(i, CN_REQ_CPG_JOIN);
		assert_true(is_parked(i));
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(pauses); i++) {
		assert_int_equal(poll_after(pauses[i]), 0);
		assert_int_equal(page.heartbeat_ns, now);
		assert_false(request(0, CN_REQ_CPG_MCAST));
		assert_int_equal(poll_after(0), 1);
	}
}

static void poll__may_sleep__parks_senders_and_has_no_heartbeat(void **state)
{
	(void)state;
	open_desk(false);
	assert_true(is_parked(0));
	assert_int_equal(page.heartbeat_ns, 0);
}

static void poll__too_many_senders__the_oldest_message_decides(void **state)
{
	(void)state;
	open_desk(true);
	for (uint32_t i = 1; i < CN_IDLE_RECENT_MAX; i++) {
		request_and_fall_idle(i, CN_REQ_CPG_PARTIAL_MCAST);
	}
	request_and_fall_idle(0, CN_REQ_CPG_MCAST);
	request_and_fall_idle(CN_IDLE_RECENT_MAX, CN_REQ_CPG_MCAST);
	request_and_fall_idle(1, CN_REQ_CPG_LOCAL_GET);
	for (uint32_t i = 0; i <= CN_IDLE_RECENT_MAX; i++) {
		assert_int_equal(is_parked(i), i == 1);
	}
	/* The next one to be displaced sends at that moment, and rings no doorbell. */
	assert_true(request(1, CN_REQ_CPG_MCAST));
	assert_int_equal(poll_after(CN_MS(1)), 1);
	assert_false(request(2, CN_REQ_CPG_MCAST));
	assert_int_equal(poll_after(CN_MS(3)) + poll_after(0), 1);
}

static void poll__beside_a_flood__a_sender_is_found_within_microseconds(void **state)
{
	uint32_t found = 0;

	(void)state;
	open_desk(true);
	(void)request(1, CN_REQ_CPG_MCAST);
	assert_int_equal(poll_after(CN_MS(1)), 1);
	assert_false(request(0, CN_REQ_CPG_MCAST));
	for (uint32_t i = 0; i < 5; i++) {
		(void)request(1, CN_REQ_CPG_MCAST);
		found += poll_after(CN_US(1));
	}
	assert_int_equal(found, 5 + 1);
}

static void poll__direct_queue__the_first_datagram_soon_and_later_ones_at_once(void **state)
{
	static uint64_t data[CN_SHARED_DIRECT / sizeof(uint64_t)];
	struct cn_spsc_var_prod direct;
	uint8_t *body;

	(void)state;
	open_desk(true);
	f[0].c->direct.data = (const uint8_t *)data; /* the daemon's own mapping is read-only */
	cn_spsc_var_prod_init(&direct, &f[0].c->shared->direct, data, CN_SHARED_DIRECT);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(cn_spsc_var_claim(&direct, 0, &body), 0);
		cn_spsc_var_commit(&direct, 0, CN_REQ_NATIVE_DIRECT, 0);
		(void)cn_spsc_var_publish(&direct);
		assert_int_equal(poll_after(i == 0 ? CN_US(100) : 0), 1);
		assert_int_equal(poll_after(CN_MS(3)), 0);
		assert_false(is_parked(0));
	}
}

/** The application of an embedded node may sleep whatever totem.idle says. */
static void arm__recent_sender__prevents_or_ends_the_sleep(void **state)
{
	(void)state;
	open_desk(true);
	assert_false(request(0, CN_REQ_CPG_MCAST));
	assert_false(cn_desk_arm(desk));
	cn_desk_disarm(desk, false);
	assert_int_equal(poll_after(0), 1);
	assert_int_equal(poll_after(CN_MS(3)), 0);
	assert_true(cn_desk_arm(desk));
	assert_true(request(0, CN_REQ_CPG_MCAST));
}

static void gone__recent_sender__told_and_released(void **state)
{
	(void)state;
	open_desk(true);
	cn_session_shut(f[0].session);
	assert_true(f[0].c->shared->disconnected);
	cn_desk_command(desk, &(struct cn_desk_item){.kind = CN_DESK_CMD_GONE, .client = f[0].c});
	(void)poll_after(0);
	assert_int_equal(page.stats.closed, 1);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_teardown(f, close_desk)
	const struct CMUnitTest tests[] = {
		CASE(poll__sender_after_a_pause_and_many_joins__found_at_once_without_doorbell),
		CASE(poll__may_sleep__parks_senders_and_has_no_heartbeat),
		CASE(poll__too_many_senders__the_oldest_message_decides),
		CASE(poll__beside_a_flood__a_sender_is_found_within_microseconds),
		CASE(poll__direct_queue__the_first_datagram_soon_and_later_ones_at_once),
		CASE(arm__recent_sender__prevents_or_ends_the_sleep),
		CASE(gone__recent_sender__told_and_released),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
