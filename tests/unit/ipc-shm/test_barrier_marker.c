/* SPDX-License-Identifier: BSD-3-Clause */
/* The order that markers give to many clients' messages, and how much work they cost one poll. */
#include "ipc-shm/server/barrier_marker.h"

#include "ipc-shm/proto/request.h"
#include "ipc-shm/server/desk_state.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define N_CLIENTS 40u
/** It never registers. */
#define PLAIN (N_CLIENTS - 1)

static struct cn_ipc_page page;
static struct cn_fake_service svc = {.api = &cn_desk_api};
static struct cn_fake_client clients[N_CLIENTS];
static struct cn_desk *poller;
static cn_ns now;
/** Each message holds its number. */
static uint32_t n_submitted;
static uint32_t n_sent;

static bool ignore(void *env, const struct cn_desk_item *it)
{
	return env == NULL && it != NULL;
}

static void put(unsigned client, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	struct cn_fake_client *f = &clients[client];
	uint8_t *to = NULL;

	assert_int_equal(cn_spsc_var_claim(&f->prod, len, &to), 0);
	memcpy(to, body, len);
	cn_spsc_var_commit(&f->prod, len, type, flags);
	(void)cn_spsc_var_publish(&f->prod);
	(void)cn_wake_ring(&f->doorbell);
}

static void submit(unsigned client)
{
	put(client, CN_FAKE_SEND, 0, &n_submitted, sizeof n_submitted);
	n_submitted++;
}

static void mark(unsigned client, uint16_t flags)
{
	const struct cn_req_cpg_barrier body = {.ticket = page.marker_ticket, .time_ns = ++now};

	put(client, CN_REQ_CPG_BARRIER, flags, &body, sizeof body);
}

static void submit_marked(unsigned client)
{
	submit(client);
	mark(client, 0);
}

/** Polls until the call is answered. The fake service answers this type. */
static void call(unsigned client, uint16_t flags)
{
	const uint32_t before = clients[client].c->replies;

	put(client, CN_REQ_CPG_LOCAL_GET, flags, "-", 1);
	while (clients[client].c->replies == before) {
		(void)cn_desk_poll(poller, now);
	}
}

/** Sends what may be sent without another poll, and checks its order. */
static void send_in_order(void)
{
	for (const struct cn_out *out; (out = cn_desk_next(poller)) != NULL; n_sent++) {
		uint32_t number;

		memcpy(&number, out->body, sizeof number);
		assert_int_equal(number, n_sent);
		cn_desk_sent(poller);
	}
	cn_desk_check(poller);
}

static void send_all_in_order(void)
{
	do {
		send_in_order();
	} while (cn_desk_poll(poller, now) != 0);
	assert_int_equal(n_sent, n_submitted);
}

static int setup(void **state)
{
	const struct cn_desk_conf conf = {
		.size = sizeof conf, .n_clients = N_CLIENTS, .page = &page, .event = ignore};

	(void)state;
	page = (struct cn_ipc_page){0};
	now = n_submitted = n_sent = 0;
	assert_int_equal(cn_desk_open(&conf, &poller), 0);
	assert_int_equal(cn_desk_service(poller, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		struct cn_client *c;

		cn_fake_client_open(&clients[i], 1ull << 32 | i, CN_SERVICE_CPG);
		c = clients[i].c;
		c->pid = i;
		assert_int_equal(cn_desk_doorbell_add(poller, cn_wake_fd(&c->doorbell), c->id), 0);
		cn_desk_command(
			poller, &(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = c});
		call(i, i != PLAIN ? CN_REQ_CPG_WILL_MARK : 0);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_desk_close(poller);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		cn_fake_client_close(&clients[i]);
	}
	return 0;
}

/** @return how far the search for markers is ahead of the sent messages, in all queues [bytes] */
static uint64_t searched(void)
{
	uint64_t bytes = 0;

	for (unsigned i = 0; i < N_CLIENTS; i++) {
		const struct cn_client *c = clients[i].c;

		bytes += CN_MAX(c->markers.cursor, c->send) - c->send;
	}
	return bytes;
}

static void poll__a_burst_of_many_clients__reads_one_marker_of_each(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 100 * PLAIN; i++) {
		submit_marked(i * i % 97 % PLAIN);
	}
	assert_int_not_equal(cn_desk_poll(poller, now), 0);
	assert_in_range(searched(), 1, PLAIN * CN_SPSC_VAR_BYTES(sizeof n_submitted));
	send_all_in_order();
}

static void poll__a_marker_behind_a_long_queue__is_searched_in_steps(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 20000; i++) {
		submit(0);
	}
	mark(0, 0);
	submit(PLAIN);
	assert_int_not_equal(cn_desk_poll(poller, now), 0);
	assert_in_range(searched(), 1, 2000 * CN_SPSC_VAR_BYTES(sizeof n_submitted));
	send_all_in_order();
}

/** Sending finds the long gap, when no request is left that would keep the poller awake. */
static void arm__an_unfinished_search__prevents_the_sleep(void **state)
{
	(void)state;
	submit_marked(0);
	for (unsigned i = 0; i < 5000; i++) {
		submit(0);
	}
	mark(0, 0);
	submit_marked(1);
	while (cn_desk_poll(poller, now) != 0) {
	}
	send_in_order();
	assert_true(n_sent == n_submitted || !cn_desk_arm(poller));
	send_all_in_order();
}

/** The ring stalls, and each client gets more markers than it could have barriers of calls. */
static void order__more_markers_than_barriers__is_kept(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 4 * CN_BARRIERS_MAX; i++) {
		submit_marked(i % 2);
		if (i % 100 == 0) {
			submit(PLAIN);
			call(PLAIN, 0);
		}
		(void)cn_desk_poll(poller, now);
	}
	send_all_in_order();
}

static void order__calls_without_a_marker_between_them__merge(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 2 * CN_BARRIERS_MAX; i++) {
		submit(PLAIN);
		call(PLAIN, 0);
	}
	submit_marked(0);
	submit(PLAIN);
	call(PLAIN, 0);
	send_all_in_order();
}

static void order__a_held_client__delays_nobody_until_it_resumes(void **state)
{
	(void)state;
	n_submitted = 1;
	submit_marked(1);
	n_submitted = 0;
	submit_marked(0);
	(void)cn_desk_poll(poller, now);
	cn_desk_api.hold(clients[1].c);
	send_in_order();
	assert_int_equal(n_sent, 1);
	n_submitted = 2;
	submit_marked(0);
	(void)cn_desk_poll(poller, now);
	cn_desk_api.resume(clients[1].c);
	send_all_in_order();
}

/** Client 0 always has a marker that claims to be the oldest. */
static void order__a_flood_of_false_markers__starves_nobody(void **state)
{
	const struct cn_req_cpg_barrier oldest = {0};

	(void)state;
	submit_marked(1);
	for (unsigned i = 0; i < 20; i++) {
		for (unsigned k = 0; k < 2; k++) {
			submit(0);
			put(0, CN_REQ_CPG_BARRIER, 0, &oldest, sizeof oldest);
		}
		(void)cn_desk_poll(poller, now);
		assert_non_null(cn_desk_next(poller));
		cn_desk_sent(poller);
	}
	assert_int_equal(clients[1].c->kept, 0);
}

static void park_all(void)
{
	now += 2 * CN_DESK_PARK_NS;
	assert_int_equal(cn_desk_poll(poller, now), 0);
	assert_int_equal(poller->idle.parked.n, N_CLIENTS);
	submit(PLAIN);
	call(PLAIN, 0);
	send_all_in_order();
}

static void poll__many_idle_clients__searches_few_of_them(void **state)
{
	unsigned n_searched = 0;

	(void)state;
	park_all();
	CN_LIST_FOREACH (struct cn_client, c, &poller->markers.registered, marking) {
		n_searched++;
	}
	assert_in_range(n_searched, 0, N_CLIENTS / 4);
}

/** The clock stands, so the poller has no other reason to look at the doorbells. */
static void order__a_marker_of_an_idle_client__precedes_later_messages(void **state)
{
	(void)state;
	park_all();
	for (unsigned i = PLAIN; i-- != 0;) {
		submit_marked(i);
		submit(PLAIN);
		if (i % 2 == 0) {
			call(PLAIN, 0);
		} else {
			assert_int_not_equal(cn_desk_poll(poller, now), 0);
		}
		send_all_in_order();
	}
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(poll__a_burst_of_many_clients__reads_one_marker_of_each),
		T(poll__a_marker_behind_a_long_queue__is_searched_in_steps),
		T(arm__an_unfinished_search__prevents_the_sleep),
		T(order__more_markers_than_barriers__is_kept),
		T(order__calls_without_a_marker_between_them__merge),
		T(order__a_held_client__delays_nobody_until_it_resumes),
		T(order__a_flood_of_false_markers__starves_nobody),
		T(poll__many_idle_clients__searches_few_of_them),
		T(order__a_marker_of_an_idle_client__precedes_later_messages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
