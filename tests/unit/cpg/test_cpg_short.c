/* SPDX-License-Identifier: BSD-3-Clause */
/* Short headers on three engines: who gets which number, and when long headers are sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/cpg/cpg_backpressure.h"
#include "tests/unit/cpg/bed.h"

#include <stdio.h>
#include <string.h>

#define N_NODES   3u
#define N_CLIENTS 8u

static struct bed_node node[N_NODES];
static struct cn_client *clients[N_CLIENTS];
static uint32_t n_clients;

/** A synchronisation of nodes first to last that ends with short headers in effect. */
static void short_view(uint32_t first, uint32_t last, uint64_t seq, bool together)
{
	bed_view(&node[first - 1], last - first + 1, seq, together);
	for (uint32_t i = first - 1; i < last; i++) {
		node[i].engine->short_headers->start(node[i].e);
	}
}

static struct cn_client *attach(uint32_t id, uint32_t pid)
{
	assert_true(n_clients < N_CLIENTS);
	clients[n_clients] = bed_attach(&node[id - 1], pid);
	return clients[n_clients++];
}

/** A client whose join has been delivered at nodes first to last. */
static struct cn_client *member_in(
	uint32_t first, uint32_t last, uint32_t id, uint32_t pid, const char *group)
{
	struct cn_client *c = attach(id, pid);
	struct bed_msg m;

	assert_int_equal(bed_join(c, group, 0, &m), CN_CS_OK);
	bed_deliver_all(&node[first - 1], last - first + 1, &m);
	return c;
}

static struct cn_client *member(uint32_t id, uint32_t pid, const char *group)
{
	return member_in(1, N_NODES, id, pid, group);
}

static void forget_events(void)
{
	for (uint32_t i = 0; i < n_clients; i++) {
		clients[i]->log.len = 0;
	}
}

/** The number in a message; 0: it has a long header. */
static uint32_t number_in(const struct bed_msg *m)
{
	struct cn_short_msg s;

	assert_non_null(m->data);
	return cn_short_decode(m->data, m->len, false, &s) == CN_OK ? s.number : 0;
}

/** Sends text to all nodes, each of which must take it. @return its number */
static uint32_t say(struct cn_client *c, const char *text)
{
	struct bed_msg m = bed_mcast(c, text);
	uint32_t number = number_in(&m);

	for (uint32_t i = 0; i < N_NODES; i++) {
		assert_int_equal(bed_deliver(&node[i], &m), CN_OK);
	}
	bed_free(&m);
	return number;
}

static void leave(struct cn_client *c)
{
	struct bed_msg m;

	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	bed_deliver_all(node, N_NODES, &m);
}

/** A join or leave that no client has asked for. */
static struct bed_msg forge(enum cn_cpg_fn fn, uint32_t from, uint32_t pid, const char *group)
{
	struct cn_cpg_wire_proc w = {.group = {.len = (uint32_t)strlen(group)}, .pid = pid};
	uint8_t buf[CN_CPG_PREFIX + CN_CPG_WIRE_PROC_LEN];
	struct cn_out out = {.head = buf, .head_len = sizeof buf};
	size_t at = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);
	struct bed_msg m;

	memcpy(w.group.value, group, w.group.len);
	(void)cn_cpg_wire_proc_encode(fn, &w, buf + at, sizeof buf - at);
	m = bed_copy(&node[0], &out);
	m.from = from;
	return m;
}

static int setup(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < N_NODES; i++) {
		bed_open(&node[i], i + 1);
	}
	short_view(1, N_NODES, 4, false);
	n_clients = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < n_clients; i++) {
		struct bed_msg m = bed_detach(clients[i]);
		bed_free(&m);
	}
	for (uint32_t i = 0; i < N_NODES; i++) {
		bed_close(&node[i]);
	}
	return 0;
}

static void message__after_the_join__six_bytes_and_its_own_group_only(void **state)
{
	struct cn_client *sender = member(1, 11, "g");
	struct cn_client *reader = member(2, 21, "g");
	struct cn_client *other = member(2, 22, "h");
	struct bed_msg m = bed_mcast(sender, "hello");

	(void)state;
	forget_events();
	assert_int_equal(m.len, 6 + 5);
	bed_deliver_all(node, N_NODES, &m);
	bed_expect(sender, "deliver g 1/11 hello\n");
	bed_expect(reader, "deliver g 1/11 hello\n");
	bed_expect(other, "");
}

static void message__before_the_join_is_delivered__long(void **state)
{
	struct cn_client *c = attach(1, 11);
	struct bed_msg join;
	struct bed_msg early;

	(void)state;
	assert_int_equal(bed_join(c, "g", 0, &join), CN_CS_OK);
	early = bed_mcast(c, "early");
	assert_int_equal(number_in(&early), 0);
	bed_deliver_all(node, N_NODES, &join);
	forget_events();
	bed_deliver_all(node, N_NODES, &early);
	assert_int_equal(say(c, "late"), 1);
	bed_expect(c, "deliver g 1/11 early\ndeliver g 1/11 late\n");
}

static void leave__its_number_goes_to_the_next_join__last_message_stays_in_its_group(void **state)
{
	struct cn_client *sender = member(1, 11, "g");
	struct cn_client *reader = member(2, 21, "g");
	struct bed_msg last = bed_mcast(sender, "last");
	struct cn_client *next;
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_leave(sender, &m), CN_CS_OK);
	forget_events();
	assert_int_equal(bed_deliver(&node[1], &last), CN_OK);
	bed_expect(reader, "deliver g 1/11 last\n");
	bed_deliver_all(node, N_NODES, &m);
	next = member(1, 11, "h");
	forget_events();
	assert_int_equal(say(next, "next"), number_in(&last));
	assert_int_equal(bed_deliver(&node[0], &last), CN_DROP_STATE); /* as if replayed */
	bed_expect(next, "deliver h 1/11 next\n");
	bed_expect(reader, "");
	bed_free(&last);
}

static void request__rewritten_to_a_message_behind_the_leave__long(void **state)
{
	struct cn_client *c = member(1, 11, "g");
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	bed_free(&m);
	m = bed_outgoing(c, CN_REQ_CPG_MCAST, 0, "x", 1);
	assert_int_equal(number_in(&m), 0);
	bed_free(&m);
}

static void merge__same_numbers_on_both_sides__renumbered_by_group_node_and_pid(void **state)
{
	struct cn_client *z1, *a1, *z3, *a3;

	(void)state;
	short_view(1, 2, 8, true);
	short_view(3, 3, 8, true);
	z1 = member_in(1, 2, 1, 11, "z");
	a1 = member_in(1, 2, 1, 12, "a");
	a3 = member_in(3, 3, 3, 32, "a");
	z3 = member_in(3, 3, 3, 31, "z");
	leave(member_in(1, 2, 2, 21, "a")); /* a free number that node 3 does not know of */
	short_view(1, N_NODES, 12, false);
	forget_events();
	assert_int_equal(say(a1, "1"), 1);
	assert_int_equal(say(a3, "2"), 2);
	assert_int_equal(say(z1, "3"), 3);
	assert_int_equal(say(z3, "4"), 4);
	bed_expect(a3, "deliver a 1/12 1\ndeliver a 3/32 2\n");
	bed_expect(z1, "deliver z 1/11 3\ndeliver z 3/31 4\n");
	assert_int_equal(say(member(2, 22, "m"), "5"), 5);
}

static void transitional__numbers_are_given_and_read_but_not_sent__until_the_regular(void **state)
{
	static const uint32_t members[] = {2};
	struct cn_client *reader = member(2, 21, "g");
	struct cn_client *late = attach(2, 22);
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_join(late, "h", 0, &m), CN_CS_OK);
	bed_begin(&node[1]); /* node 1 is still in the regular configuration */
	bed_deliver_all(node, N_NODES, &m);
	assert_int_equal(say(late, "x"), 0);
	assert_int_equal(say(reader, "x"), 0);
	m = bed_mcast(member(1, 11, "g"), "recovered");
	assert_int_equal(number_in(&m), 3);
	forget_events();
	assert_int_equal(bed_deliver(&node[1], &m), CN_OK);
	bed_init(&node[1], 8, members, 1, members, 1);
	assert_int_equal(bed_deliver(&node[1], &m), CN_DROP_STATE);
	bed_expect(reader, "deliver g 1/11 recovered\n");
	bed_free(&m);
}

/** Offers a request, then a ring without short headers forms. It must equal a fresh offer. */
static void offer_across_a_change(const struct cn_request *r, uint32_t head_len, const char *event)
{
	struct cn_client *c = member(1, 11, "g");
	struct cn_client *reader = member(2, 21, "g");
	const struct cn_out *out = node[0].engine->clients->outgoing(node[0].e, c, r);
	struct bed_msg m = bed_outgoing(c, r->type, r->flags, r->body, r->len);
	struct bed_msg fresh;

	assert_int_equal(out->head_len, head_len);
	forget_events();
	bed_deliver_all(node, N_NODES, &m);
	bed_expect(reader, event);
	bed_view(node, N_NODES, 8, true);
	m = bed_copy(&node[0], out);
	fresh = bed_outgoing(c, r->type, r->flags, r->body, r->len);
	assert_int_equal(number_in(&m), 0);
	assert_int_equal(m.len, fresh.len);
	assert_memory_equal(m.data, fresh.data, m.len);
	assert_int_equal(m.safe, fresh.safe);
	forget_events();
	bed_deliver_all(node, N_NODES, &m);
	bed_expect(reader, event);
	bed_free(&fresh);
}

static void change__offered_message__gets_the_long_header(void **state)
{
	const struct cn_request r = {
		.type = CN_REQ_CPG_MCAST, .flags = 3, .len = 4, .body = (const uint8_t *)"safe"};

	(void)state;
	offer_across_a_change(&r, 6, "deliver g 1/11 safe\n");
}

static void change__offered_part__gets_the_long_header(void **state)
{
	const struct {
		struct cn_req_cpg_partial head;
		char data[4];
	} part = {{.part = CN_IPC_CPG_FIRST, .msg_len = 5000000}, {'p', 'a', 'r', 't'}};
	const struct cn_request r = {.type = CN_REQ_CPG_PARTIAL_MCAST,
		.len = sizeof part.head + sizeof part.data,
		.body = (const uint8_t *)&part};

	(void)state;
	offer_across_a_change(&r, 10, "part 1 of 5000000 g 1/11 part\n");
}

static void message__wrong_node_number_check_or_length__dropped(void **state)
{
	const struct cn_engine_short_headers *ops = node[1].engine->short_headers;
	struct bed_msg m = bed_mcast(member(1, 11, "g"), "x");
	struct cn_client *reader = member(2, 21, "g");
	struct cn_short_msg good = {0};
	struct cn_short_msg bad;

	(void)state;
	forget_events();
	assert_int_equal(cn_short_decode(m.data, m.len, false, &good), CN_OK);
	assert_int_equal(ops->message(node[1].e, &good, 3), CN_DROP_STATE);
	for (uint32_t v = 0; v <= UINT16_MAX; v++) {
		bad = good;
		bad.number = (uint16_t)v;
		assert_true(v == good.number || ops->message(node[1].e, &bad, 1) == CN_DROP_STATE);
	}
	bad = good;
	bad.check ^= 1;
	assert_int_equal(ops->message(node[1].e, &bad, 1), CN_DROP_STATE);
	bad = good;
	bad.len = bad.msg_len = CN_CPG_DELIVER_MAX + 1;
	assert_int_equal(ops->message(node[1].e, &bad, 1), CN_DROP_LONG);
	bed_expect(reader, "");
	bed_free(&m);
}

static void leave__forged__its_client_does_not_use_the_freed_number(void **state)
{
	struct cn_client *c = member(1, 11, "g");
	struct bed_msg m = forge(CN_CPG_FN_PROCLEAVE, 1, 11, "g");

	(void)state;
	bed_deliver_all(node, N_NODES, &m);
	assert_int_equal(say(member(1, 12, "g"), "x"), 1);
	assert_int_equal(say(c, "x"), 0);
}

static bool ignore_note(void *env, const void *data, uint32_t len)
{
	(void)env;
	(void)data;
	(void)len;
	return true;
}

static void join__no_number_left__long_until_one_is_free_at_a_join(void **state)
{
	uint32_t members[9];
	struct cn_client *last;
	struct bed_msg m;

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(members); i++) {
		members[i] = i + 1;
	}
	node[0].host.note = ignore_note; /* the control half takes seconds for so many */
	bed_begin(&node[0]);
	bed_init(&node[0], 8, members, CN_ARRAY_LEN(members), members, 1);
	bed_activate(&node[0]);
	bed_end(&node[0]);
	node[0].engine->short_headers->start(node[0].e);
	for (uint32_t i = 1; i < CN_CPG_SHORT_NUMBERS; i++) {
		char group[16];
		(void)snprintf(group, sizeof group, "%u", i);
		m = forge(CN_CPG_FN_PROCJOIN, 2 + i % 8, i, group);
		bed_deliver_all(node, 1, &m);
	}
	last = member_in(1, 1, 1, 11, "g");
	m = bed_mcast(last, "x");
	assert_int_equal(number_in(&m), 65535);
	assert_int_equal(bed_deliver(&node[0], &m), CN_OK);
	bed_free(&m);
	m = bed_mcast(member_in(1, 1, 1, 12, "g"), "long");
	assert_int_equal(number_in(&m), 0);
	forget_events();
	bed_deliver_all(node, 1, &m);
	bed_expect(last, "deliver g 1/12 long\n");
	m = forge(CN_CPG_FN_PROCLEAVE, 2 + 7, 7, "7");
	bed_deliver_all(node, 1, &m);
	m = bed_mcast(member_in(1, 1, 1, 13, "g"), "x");
	assert_int_equal(number_in(&m), 7);
	bed_free(&m);
}

static void slow_reader__empty_messages__cost_and_count_as_with_long_headers(void **state)
{
	struct cn_client *sender = member(1, 11, "g");
	struct cn_client *reader = member(2, 21, "g");
	struct bed_msg m;
	uint32_t n = 0;

	(void)state;
	for (uint32_t i = 0; i < N_NODES; i++) {
		node[i].engine->backpressure->clients->start(node[i].e);
	}
	m = bed_report(reader, CN_LAG_BEHIND);
	bed_deliver_all(node, N_NODES, &m);
	for (m = bed_mcast(sender, ""); m.data != NULL; m = bed_mcast(sender, "")) {
		assert_int_equal(m.len, 6);
		assert_false(reader->report);
		bed_deliver_all(node, N_NODES, &m);
		n++;
	}
	assert_int_equal(n, CN_CPG_ROUND_CREDIT / CN_CPG_WIRE_MCAST_LEN + 1);
	assert_true(sender->held && reader->report);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	static const struct CMUnitTest tests[] = {
		TEST(message__after_the_join__six_bytes_and_its_own_group_only),
		TEST(message__before_the_join_is_delivered__long),
		TEST(leave__its_number_goes_to_the_next_join__last_message_stays_in_its_group),
		TEST(request__rewritten_to_a_message_behind_the_leave__long),
		TEST(merge__same_numbers_on_both_sides__renumbered_by_group_node_and_pid),
		TEST(transitional__numbers_are_given_and_read_but_not_sent__until_the_regular),
		TEST(change__offered_message__gets_the_long_header),
		TEST(change__offered_part__gets_the_long_header),
		TEST(message__wrong_node_number_check_or_length__dropped),
		TEST(leave__forged__its_client_does_not_use_the_freed_number),
		TEST(join__no_number_left__long_until_one_is_free_at_a_join),
		TEST(slow_reader__empty_messages__cost_and_count_as_with_long_headers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
