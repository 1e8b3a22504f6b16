/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcoronet's groups on records that a running daemon seldom writes: several changes in one view,
 * broken chains of parts, and malformed records; and without memory.
 */
#include "rings/wake/bell.h"
#include "tests/unit/ipc-shm/group_bed.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static coronet_group_t group;
static struct coronet_event events[4];
static bool no_memory;

void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t size);
void *__wrap_realloc(void *p, size_t size);

void *__wrap_calloc(size_t n, size_t size)
{
	return no_memory ? NULL : __real_calloc(n, size);
}

void *__wrap_realloc(void *p, size_t size)
{
	return no_memory ? NULL : __real_realloc(p, size);
}

/** A change; each digit is process 1 of that node. Its last address comes in a further record. */
static void put_change(const char *members, const char *left)
{
	struct cn_event_cpg_confchg head = {
		.n_members = (uint32_t)strlen(members), .n_left = (uint32_t)strlen(left)};
	struct cn_event_cpg_more more = {.n = 1};
	struct cn_ipc_cpg_address a[16];
	uint32_t n = head.n_members + head.n_left;

	for (uint32_t i = 0; i < n; i++) {
		const char *digit = i < head.n_members ? &members[i] : &left[i - head.n_members];

		a[i] = (struct cn_ipc_cpg_address){.nodeid = (uint32_t)(*digit - '0'), .pid = 1};
	}
	assert_true(
		group_bed_put(CN_EVENT_CPG_CONFCHG, &head, sizeof head, a, (n - 1) * sizeof *a));
	assert_true(
		group_bed_put(CN_EVENT_CPG_CONFCHG_MORE, &more, sizeof more, &a[n - 1], sizeof *a));
}

static void put_view(void)
{
	struct cn_event_native_view v = {.ring = 4};

	assert_true(group_bed_put(CN_EVENT_NATIVE_VIEW, &v, sizeof v, "", 0));
}

static void put_part(uint32_t node, uint16_t part, uint32_t msg_len, const char *text)
{
	struct cn_event_native_part p = {
		.message = {.nodeid = node}, .msg_len = msg_len, .part = part};

	assert_true(group_bed_put(CN_EVENT_NATIVE_PART, &p, sizeof p, text, strlen(text)));
}

static void expect_poll(cs_error_t err, size_t n_events)
{
	size_t n;

	assert_int_equal(coronet_poll(group, events, CN_ARRAY_LEN(events), &n), err);
	assert_int_equal(n, n_events);
}

static void expect_list(const struct coronet_member *m, uint32_t n, const char *digits)
{
	assert_int_equal(n, strlen(digits));
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(m[i].node, digits[i] - '0');
	}
}

static void expect_view(const char *members, const char *joined, const char *left)
{
	expect_poll(CS_OK, 1);
	assert_int_equal(events[0].type, CORONET_VIEW);
	expect_list(events[0].view->members, events[0].view->n_members, members);
	expect_list(events[0].view->joined, events[0].view->n_joined, joined);
	expect_list(events[0].view->left, events[0].view->n_left, left);
}

static void expect_message(const char *text)
{
	expect_poll(CS_OK, 1);
	assert_int_equal(events[0].len, strlen(text));
	assert_memory_equal(events[0].data, text, events[0].len);
}

static int begin(void **state)
{
	(void)state;
	group = group_bed_open();
	put_change("123", "");
	put_view();
	expect_view("123", "1", "");
	return 0;
}

static int end(void **state)
{
	(void)state;
	return coronet_leave(group) != CS_OK;
}

static void poll__several_changes_in_one_view__their_sum(void **state)
{
	(void)state;
	put_change("1", "23");
	put_change("1345", "");
	put_change("135", "4");
	expect_poll(CS_OK, 0);
	put_view();
	put_view();
	expect_view("135", "35", "23"); /* 3 was away, and 4 came and went unseen */
	expect_view("135", "", "");
}

static void poll__parts_of_two_senders__one_whole_message_a_call(void **state)
{
	(void)state;
	put_part(2, CN_IPC_CPG_FIRST, 5, "ab");
	put_part(3, CN_IPC_CPG_FIRST, 2, "x");
	put_part(2, CN_IPC_CPG_CONTINUED, 5, "cd");
	put_part(3, CN_IPC_CPG_LAST, 2, "y");
	put_part(2, CN_IPC_CPG_LAST, 5, "e");
	expect_message("xy");
	expect_message("abcde");
}

static void poll__broken_chain__no_message(void **state)
{
	(void)state;
	put_part(2, CN_IPC_CPG_LAST, 1, "a"); /* without a first */
	put_part(2, CN_IPC_CPG_FIRST, 3, "a");
	put_part(2, CN_IPC_CPG_LAST, 3, "b"); /* too short */
	put_part(2, CN_IPC_CPG_FIRST, 2, "a");
	put_part(2, CN_IPC_CPG_LAST, 2, "bc"); /* too long */
	put_part(2, CN_IPC_CPG_FIRST, 2, "a");
	put_change("12", "3"); /* every member drops it here */
	put_view();
	put_part(2, CN_IPC_CPG_LAST, 2, "b");
	expect_view("12", "", "3");
	expect_poll(CS_OK, 0);
}

static void poll__message_of_the_library__hidden_from_the_application(void **state)
{
	(void)state;
	put_part(2, CN_IPC_CPG_CONTINUED, CN_NATIVE_KIND_LEN + 1, "state");
	expect_poll(CS_OK, 0);
}

static void poll__no_memory__the_event_stays_next(void **state)
{
	(void)state;
	put_change("1234", "");
	put_view();
	put_part(2, CN_IPC_CPG_FIRST, 4, "a");
	no_memory = true;
	expect_poll(CS_ERR_NO_MEMORY, 0);
	no_memory = false;
	expect_view("1234", "4", "");
	no_memory = true;
	expect_poll(CS_ERR_NO_MEMORY, 0);
	no_memory = false;
	expect_poll(CS_OK, 0);
	put_part(2, CN_IPC_CPG_LAST, 4, "bcd");
	no_memory = true;
	expect_poll(CS_ERR_NO_MEMORY, 0);
	no_memory = false;
	expect_message("abcd");
}

static void poll__malformed_record__earlier_events_then_an_error_for_good(void **state)
{
	struct cn_event_native_message m = {.nodeid = 2};

	(void)state;
	assert_true(group_bed_put(CN_EVENT_NATIVE_MESSAGE, &m, sizeof m, "a", 1));
	assert_true(group_bed_put(CN_EVENT_NATIVE_MESSAGE, &m, sizeof m - 1, "", 0));
	assert_true(group_bed_put(CN_EVENT_NATIVE_MESSAGE, &m, sizeof m, "b", 1));
	expect_message("a");
	expect_poll(CS_ERR_LIBRARY, 0);
	expect_poll(CS_ERR_LIBRARY, 0);
	assert_int_equal(coronet_send(group, "x", 1, CORONET_AGREED), CS_ERR_LIBRARY);
}

static void open__all_handles_in_use__refused(void **state)
{
	static coronet_group_t more[CN_GROUP_HANDLES - 1];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(more); i++) {
		more[i] = group_bed_open();
	}
	assert_int_equal(group_bed_open(), 0);
	for (size_t i = 0; i < CN_ARRAY_LEN(more); i++) {
		assert_int_equal(coronet_leave(more[i]), CS_OK);
	}
}

static bool signalled;

/** A step of an embedded node that delivers a message. */
static cs_error_t deliver_and_signal(void *env)
{
	struct cn_spsc_var_ctl *ctl = env;
	struct cn_event_native_message m = {.nodeid = 2};

	assert_true(group_bed_put(CN_EVENT_NATIVE_MESSAGE, &m, sizeof m, "", 0));
	signalled = cn_bell_ring(&ctl->armed, ctl->published);
	return CS_OK;
}

static cs_error_t arm(void *env, uint64_t cursor, bool polls)
{
	(void)polls;
	((struct cn_spsc_var_ctl *)env)->armed = cursor | 1;
	return CS_OK;
}

static int no_fd(void *env)
{
	(void)env;
	return -1;
}

static void poll__own_step_after_a_wait__signals_only_a_descriptor(void **state)
{
	static struct cn_group_link_ops ops = {
		.progress = deliver_and_signal, .arm = arm, .fd = no_fd};
	struct cn_group *g = cn_group_get(group);

	(void)state;
	ops.close = g->link.ops->close;
	g->link.ops = &ops;
	g->link.env = g->link.deliver.ctl;
	assert_int_equal(coronet_wait(group, 0), CS_ERR_TIMEOUT);
	expect_poll(CS_OK, 1);
	assert_false(signalled);
	assert_int_equal(deliver_and_signal(g->link.env), CS_OK); /* another group's step */
	assert_true(signalled);
	expect_poll(CS_OK, 2);
	assert_false(signalled);

	assert_int_equal(coronet_wait(group, 0), CS_ERR_TIMEOUT);
	g->layer = &(const struct cn_group_layer){.poll = cn_group_poll};
	expect_poll(CS_OK, 1);
	assert_false(signalled);
	g->layer = NULL;

	assert_int_equal(coronet_wait(group, 0), CS_ERR_TIMEOUT);
	g->watched = true;
	expect_poll(CS_OK, 1);
	assert_true(signalled);
}

static int sockets[2];

/** The daemon delivers a message and ends, just before the sleep. */
static cs_error_t arm_and_hang_up(void *env, uint64_t cursor, bool polls)
{
	(void)cursor;
	assert_true(polls);
	assert_int_equal(deliver_and_signal(env), CS_OK);
	assert_int_equal(close(sockets[1]), 0);
	return CS_OK;
}

static int socket_fd(void *env)
{
	(void)env;
	return sockets[0];
}

static void wait__hang_up__last_events_then_an_error(void **state)
{
	static struct cn_group_link_ops ops = {.arm = arm_and_hang_up, .fd = socket_fd};
	struct cn_group *g = cn_group_get(group);

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
	ops.close = g->link.ops->close;
	g->link.ops = &ops;
	g->link.env = g->link.deliver.ctl;
	assert_int_equal(coronet_wait(group, -1), CS_OK);
	expect_poll(CS_OK, 1);
	assert_int_equal(coronet_wait(group, -1), CS_ERR_LIBRARY);
	expect_poll(CS_ERR_LIBRARY, 0);
	assert_int_equal(close(sockets[0]), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(poll__several_changes_in_one_view__their_sum),
		CASE(poll__parts_of_two_senders__one_whole_message_a_call),
		CASE(poll__broken_chain__no_message),
		CASE(poll__message_of_the_library__hidden_from_the_application),
		CASE(poll__no_memory__the_event_stays_next),
		CASE(poll__malformed_record__earlier_events_then_an_error_for_good),
		CASE(poll__own_step_after_a_wait__signals_only_a_descriptor),
		CASE(wait__hang_up__last_events_then_an_error),
		CASE(open__all_handles_in_use__refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
