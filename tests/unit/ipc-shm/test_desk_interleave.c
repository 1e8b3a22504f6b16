/* SPDX-License-Identifier: BSD-3-Clause */
/* Which messages the client poller lets pass those of another client. */
#include "ipc-shm/server/desk.h"

#include "ipc-shm/proto/request.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
/* after the three that it wants before it */
#include <cmocka.h>

#define LONG 100000u
/** Of two clients that call in turn; more than their barriers. */
#define N_CALLS (3 * CN_BARRIERS_MAX)

enum { FLOODER, FIRST, SECOND, N_CLIENTS };

static struct cn_ipc_page page;
static struct cn_fake_service svc;
static struct cn_fake_client clients[N_CLIENTS];
static struct cn_desk *desk;

static bool ignore(void *env, const struct cn_desk_item *it)
{
	return env == NULL && it != NULL;
}

static bool is_uniform(void *env, struct cn_client *c, const struct cn_request *r)
{
	(void)env;
	(void)c;
	(void)r;
	return false;
}

/** Submits a message that begins with the letter. */
static void submit(unsigned client, uint16_t type, char letter, uint32_t len)
{
	static char body[LONG];

	body[0] = letter;
	assert_true(cn_fake_client_put(&clients[client], type, body, len));
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
}

/** The flooder's long message is half sent. */
static int setup(void **state)
{
	static const struct cn_batch_ops batches = {.is_uniform = is_uniform};
	const struct cn_desk_conf conf = {.size = sizeof conf,
		.n_clients = N_CLIENTS,
		.page = &page,
		.batches = &batches,
		.event = ignore};

	(void)state;
	page = (struct cn_ipc_page){0};
	svc = (struct cn_fake_service){.api = &cn_desk_api};
	assert_int_equal(cn_desk_open(&conf, &desk), 0);
	assert_int_equal(cn_desk_service(desk, CN_SERVICE_CPG, &cn_fake_service_ops, &svc), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		cn_fake_client_open(&clients[i], 1ull << 32 | i, CN_SERVICE_CPG);
		clients[i].c->pid = i;
		cn_desk_command(desk,
			&(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN, .client = clients[i].c});
	}
	submit(FLOODER, CN_FAKE_SEND, 'L', LONG);
	assert_int_equal(cn_desk_next(desk)->body_len, LONG);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_desk_close(desk);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		cn_fake_client_close(&clients[i]);
	}
	return 0;
}

/** Fills a frame for four messages. @return their letters */
static const char *interleave(bool marked)
{
	static char letters[5];
	uint8_t data[1300];
	uint16_t lens[4];
	struct cn_batch_space space = {
		.data = data, .lens = lens, .cap = sizeof data, .max = 4, .marked = marked};

	assert_false(cn_desk_interleave(desk, &space));
	cn_desk_check(desk);
	for (uint32_t i = 0, at = 0; i < space.n; at += lens[i++]) {
		letters[i] = (char)data[at];
	}
	letters[space.n] = '\0';
	return letters;
}

static void interleave__several_clients__each_keeps_its_order(void **state)
{
	(void)state;
	submit(FLOODER, CN_FAKE_SEND, 'x', 10);
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	submit(FIRST, CN_FAKE_SEND, 'M', 2000);
	submit(FIRST, CN_FAKE_SEND, 'y', 10);
	submit(SECOND, CN_FAKE_SEND, 'b', 10);
	submit(SECOND, CN_FAKE_DONE, '-', 10);
	submit(SECOND, CN_FAKE_SEND, 'c', 10);
	assert_string_equal(interleave(false), "abc");
	assert_string_equal(interleave(false), "");
	assert_int_equal(svc.n_sent, 3);
	assert_int_equal(page.stats.messages, 3);
}

static void interleave__a_full_frame_or_another_kind__waits_for_the_next(void **state)
{
	(void)state;
	for (const char *letter = "abcde"; *letter != '\0'; letter++) {
		submit(FIRST, CN_FAKE_SEND, *letter, 100);
	}
	submit(FIRST, CN_FAKE_SEND, 'f', 1000);
	submit(FIRST, CN_FAKE_WAIT, 'g', 1);
	assert_string_equal(interleave(false), "abcd");
	assert_string_equal(interleave(false), "e");
	assert_string_equal(interleave(false), "f");
	assert_string_equal(interleave(false), "g");
}

static void interleave__without_a_lease__only_marked_messages(void **state)
{
	(void)state;
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	cn_desk_mark(desk);
	submit(FIRST, CN_FAKE_SEND, 'b', 10);
	submit(SECOND, CN_FAKE_SEND, 'c', 10);
	assert_string_equal(interleave(true), "a");
	assert_string_equal(interleave(false), "bc");
}

static void interleave__a_flood_of_short_messages__waits_for_its_turn(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 200; i++) {
		submit(FIRST, CN_FAKE_SEND, 'x', 100);
	}
	submit(SECOND, CN_FAKE_SEND, 'a', 10);
	assert_string_equal(interleave(false), "a");
}

static void interleave__a_client_that_was_held__waits_for_its_turn(void **state)
{
	(void)state;
	submit(FIRST, CN_FAKE_SEND, 'x', 10);
	submit(SECOND, CN_FAKE_SEND, 'a', 10);
	cn_desk_api.hold(clients[FIRST].c);
	cn_desk_api.resume(clients[FIRST].c);
	assert_string_equal(interleave(false), "a");
}

/** Sends all that may be sent. @return the letters, of up to `most` messages */
static const char *drain(size_t most)
{
	static char letters[N_CALLS + 2];
	const struct cn_out *out;
	size_t n = 0;

	for (; n < most && (out = cn_desk_next(desk)) != NULL; n++) {
		letters[n] = *(const char *)out->body;
		cn_desk_sent(desk);
		cn_desk_check(desk);
	}
	letters[n] = '\0';
	return letters;
}

static void call(unsigned client)
{
	submit(client, CN_FAKE_REPLY, '-', 1);
}

static void barrier__an_answer__keeps_later_messages_behind(void **state)
{
	(void)state;
	submit(FLOODER, CN_FAKE_SEND, 'M', LONG);
	call(FLOODER);
	submit(FLOODER, CN_FAKE_SEND, 'N', LONG);
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	assert_string_equal(interleave(false), "");
	assert_string_equal(drain(2), "LM");
	assert_string_equal(drain(9), "aN");
}

static void barrier__the_end_of_a_client__keeps_later_messages_behind(void **state)
{
	(void)state;
	submit(FLOODER, CN_FAKE_SEND, 'M', LONG);
	cn_desk_command(desk,
		&(struct cn_desk_item){.kind = CN_DESK_CMD_GONE, .client = clients[FLOODER].c});
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	assert_string_equal(interleave(false), "");
	assert_string_equal(drain(9), "LMa");
}

static void barrier__of_a_third_client__stops_messages_that_pass(void **state)
{
	(void)state;
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	call(FIRST);
	submit(SECOND, CN_FAKE_SEND, 'B', 2000);
	call(SECOND);
	submit(FIRST, CN_FAKE_SEND, 'c', 10);
	assert_string_equal(interleave(false), "a");
	assert_string_equal(interleave(false), "");
	cn_desk_sent(desk);
	assert_string_equal(drain(9), "Bc");
}

static void barrier__a_call_on_another_handle__orders_the_whole_process(void **state)
{
	(void)state;
	clients[FIRST].c->pid = clients[FLOODER].c->pid;
	assert_true(cn_fake_client_put(&clients[FLOODER], CN_FAKE_SEND, "m", 1));
	call(FIRST);
	submit(SECOND, CN_FAKE_SEND, 'a', 10);
	assert_string_equal(interleave(false), "");
	assert_string_equal(drain(9), "Lma");
}

/** The two handles share the ticket of the first call, which the second must not extend. */
static void barrier__two_calls_of_a_process__keep_its_handles_in_order(void **state)
{
	(void)state;
	clients[FIRST].c->pid = clients[FLOODER].c->pid;
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	call(FLOODER);
	submit(FLOODER, CN_FAKE_SEND, 'm', 10);
	call(FLOODER);
	assert_string_equal(drain(9), "Lam");
}

/** Beyond the limit each call is still answered, and only the order between the clients is lost. */
static void barrier__two_clients_call_in_turn__their_messages_alternate(void **state)
{
	char wanted[N_CALLS + 2] = "L";
	const char *got;

	(void)state;
	for (unsigned i = 0; i < N_CALLS; i++) {
		wanted[i + 1] = (char)('a' + i % 26);
		submit(FIRST + i % 2, CN_FAKE_SEND, wanted[i + 1], 1);
		call(FIRST + i % 2);
		assert_int_equal(clients[FIRST + i % 2].c->replies, i / 2 + 1);
	}
	got = drain(N_CALLS + 1);
	assert_int_equal(strlen(got), N_CALLS + 1);
	assert_memory_equal(got, wanted, 2 * CN_BARRIERS_MAX);
}

static void barrier__after_each_message_of_a_flood__starves_nobody(void **state)
{
	(void)state;
	call(FLOODER);
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	assert_string_equal(interleave(false), "");
	submit(FLOODER, CN_FAKE_SEND, 'M', LONG);
	call(FLOODER);
	submit(FLOODER, CN_FAKE_SEND, 'N', LONG);
	call(FLOODER);
	assert_string_equal(drain(9), "LMaN");
}

static void barrier__of_a_held_client__delays_nobody_until_it_resumes(void **state)
{
	(void)state;
	submit(FIRST, CN_FAKE_SEND, 'A', LONG);
	submit(FIRST, CN_FAKE_SEND, 'B', LONG);
	call(FIRST);
	cn_desk_api.hold(clients[FIRST].c);
	submit(SECOND, CN_FAKE_SEND, 'c', 10);
	assert_string_equal(drain(9), "Lc");
	submit(SECOND, CN_FAKE_SEND, 'd', 10);
	cn_desk_api.resume(clients[FIRST].c);
	assert_string_equal(drain(9), "ABd");
}

static void put(unsigned client, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	uint8_t *to = NULL;

	assert_int_equal(cn_spsc_var_claim(&clients[client].prod, len, &to), 0);
	memcpy(to, body, len);
	cn_spsc_var_commit(&clients[client].prod, len, type, flags);
	(void)cn_spsc_var_publish(&clients[client].prod);
}

/** The fake service answers this type. */
static void register_for_markers(unsigned client)
{
	_Static_assert((int)CN_FAKE_REPLY == (int)CN_REQ_CPG_LOCAL_GET, "the same type");
	put(client, CN_REQ_CPG_LOCAL_GET, CN_REQ_CPG_WILL_MARK, "-", 1);
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
}

static void put_marked(unsigned client, const char *letter, uint64_t time_ns)
{
	const struct cn_req_cpg_barrier body = {.ticket = page.marker_ticket, .time_ns = time_ns};

	put(client, CN_FAKE_SEND, 0, letter, 1);
	put(client, CN_REQ_CPG_BARRIER, 0, &body, sizeof body);
}

/** One poll scans only a part of that queue. */
static void marker__far_ahead_of_the_scan__keeps_later_messages_behind(void **state)
{
	(void)state;
	register_for_markers(SECOND);
	for (unsigned i = 0; i < 300; i++) {
		put(SECOND, CN_FAKE_DONE, 0, "-", 1);
	}
	put_marked(SECOND, "a", 1);
	submit(FIRST, CN_FAKE_SEND, 'b', 10);
	assert_string_equal(interleave(false), "");
	assert_string_equal(drain(9), "L");
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
	assert_string_equal(drain(9), "ab");
}

static void marker__before_a_call_or_an_end__keeps_its_place(void **state)
{
	(void)state;
	register_for_markers(SECOND);
	put_marked(SECOND, "a", 1);
	put(FIRST, CN_FAKE_SEND, 0, "b", 1);
	call(FIRST);
	put_marked(SECOND, "c", 2);
	put(FIRST, CN_FAKE_SEND, 0, "d", 1);
	cn_desk_command(
		desk, &(struct cn_desk_item){.kind = CN_DESK_CMD_GONE, .client = clients[FIRST].c});
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
	assert_string_equal(drain(9), "Labcd");
}

static void marker__a_flood_with_a_clock_that_lags__starves_nobody(void **state)
{
	(void)state;
	register_for_markers(FIRST);
	register_for_markers(SECOND);
	put_marked(FIRST, "a", 0);
	put_marked(SECOND, "b", UINT64_MAX);
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
	put_marked(FIRST, "c", 0);
	assert_int_not_equal(cn_desk_poll(desk, 1), 0);
	assert_string_equal(drain(9), "Labc");
}

static void marker__of_another_length__disconnects(void **state)
{
	(void)state;
	register_for_markers(FIRST);
	put(FIRST, CN_REQ_CPG_BARRIER, 0, "-", 1);
	submit(SECOND, CN_FAKE_SEND, 'a', 10);
	assert_int_equal(page.stats.cut_protocol, 1);
	assert_string_equal(drain(9), "La");
}

static void is_last__a_message_of_any_client_behind__false(void **state)
{
	(void)state;
	assert_true(cn_desk_is_last(desk));
	submit(FIRST, CN_FAKE_SEND, 'a', 10);
	submit(FIRST, CN_FAKE_SEND, 'b', 10);
	for (unsigned left = 3; left != 0; left--) {
		assert_non_null(cn_desk_next(desk));
		assert_int_equal(cn_desk_is_last(desk), left == 1);
		cn_desk_sent(desk);
	}
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(interleave__several_clients__each_keeps_its_order),
		T(interleave__a_full_frame_or_another_kind__waits_for_the_next),
		T(interleave__without_a_lease__only_marked_messages),
		T(interleave__a_flood_of_short_messages__waits_for_its_turn),
		T(interleave__a_client_that_was_held__waits_for_its_turn),
		T(barrier__an_answer__keeps_later_messages_behind),
		T(barrier__the_end_of_a_client__keeps_later_messages_behind),
		T(barrier__of_a_third_client__stops_messages_that_pass),
		T(barrier__a_call_on_another_handle__orders_the_whole_process),
		T(barrier__two_calls_of_a_process__keep_its_handles_in_order),
		T(barrier__two_clients_call_in_turn__their_messages_alternate),
		T(barrier__after_each_message_of_a_flood__starves_nobody),
		T(barrier__of_a_held_client__delays_nobody_until_it_resumes),
		T(marker__far_ahead_of_the_scan__keeps_later_messages_behind),
		T(marker__before_a_call_or_an_end__keeps_its_place),
		T(marker__a_flood_with_a_clock_that_lags__starves_nobody),
		T(marker__of_another_length__disconnects),
		T(is_last__a_message_of_any_client_behind__false),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
