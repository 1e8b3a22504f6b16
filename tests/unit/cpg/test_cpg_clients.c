/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Requests and events of local clients of cpg: joins, leaves, messages, death.
 */
#include "tests/unit/cpg/bed.h"

#include "dataplane/sync/exec_wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct bed_node b[2];

/** Two nodes in one view. */
static int setup(void **state)
{
	(void)state;
	bed_open(&b[0], 1);
	bed_open(&b[1], 2);
	bed_view(b, 2, 8, false);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	bed_close(&b[0]);
	bed_close(&b[1]);
	return 0;
}

static void join(struct cn_client *c, const char *group)
{
	struct bed_msg m;

	assert_int_equal(bed_join(c, group, 0, &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
}

static void leave(struct cn_client *c)
{
	struct bed_msg m;

	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
}

static void drop(struct cn_client *c)
{
	struct bed_msg m = bed_detach(c);

	if (m.data != NULL) {
		bed_deliver_all(b, 2, &m);
	}
}

static void send(struct cn_client *c, const char *text)
{
	struct bed_msg m = bed_mcast(c, text);

	assert_non_null(m.data);
	bed_deliver_all(b, 2, &m);
}

static void opened__pid__from_the_kernel_and_state_of_its_own(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);

	(void)state;
	assert_non_null(c->priv);
	bed_expect(c, ""); /* a client that came after the view hears of the next one */
	bed_view(b, 2, 12, true);
	bed_expect(c, "totem 1.12 1 2\n");
	drop(c);
}

static void request_join__first_and_second_member__each_sees_all(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct cn_client *other = bed_attach(&b[0], 11);

	(void)state;
	join(c, "g");
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\n");
	bed_expect(d, "");
	join(d, "g");
	bed_expect(c, "confchg g members 1/10 2/5 joined 2/5:1\n");
	bed_expect(d, "confchg g members 1/10 2/5 joined 2/5:1\n");
	join(other, "h");
	bed_expect(other, "confchg h members 1/11 joined 1/11:1\n");
	bed_expect(c, "");
	drop(c);
	drop(d);
	drop(other);
}

static void request_join__before_it_is_delivered__client_is_told_nothing(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	join(d, "g");
	bed_expect(d, "confchg g members 2/5 joined 2/5:1\n");
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	send(d, "early");
	bed_expect(d, "deliver g 2/5 early\n");
	bed_expect(c, "");
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "confchg g members 1/10 2/5 joined 1/10:1\n");
	drop(c);
	drop(d);
}

static void request_join__wants_totem_view__right_behind_its_first_change(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_join(c, "g", 1, &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\ntotem 1.8 1 2\n");
	join(d, "g");
	bed_expect(c, "confchg g members 1/10 2/5 joined 2/5:1\n"); /* once only */
	drop(c);
	drop(d);
}

static void request_join__refusals__by_code(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *same = bed_attach(&b[0], 10);
	struct cn_req_cpg_join longer = {.group = bed_name("g")};
	struct bed_msg m;
	struct bed_msg n;

	(void)state;
	longer.group.len = 129;
	assert_int_equal(bed_request(c, CN_REQ_CPG_JOIN, 0, &longer, sizeof longer), CN_TAKE_DONE);
	assert_int_equal(c->answer, CN_CS_NAME_TOO_LONG);
	longer.group.len = 0xffffffffu;
	assert_int_equal(bed_request(c, CN_REQ_CPG_JOIN, 0, &longer, sizeof longer), CN_TAKE_DONE);
	assert_int_equal(c->answer, CN_CS_NAME_TOO_LONG);
	assert_int_equal(
		bed_request(c, CN_REQ_CPG_JOIN, 0, &longer, sizeof longer - 1), CN_TAKE_BAD);
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	assert_int_equal(bed_join(c, "g", 0, &n), CN_CS_EXIST);    /* joining */
	assert_int_equal(bed_join(c, "h", 0, &n), CN_CS_EXIST);    /* one group a handle */
	assert_int_equal(bed_join(same, "g", 0, &n), CN_CS_EXIST); /* one handle a process */
	bed_deliver_all(b, 2, &m);
	assert_int_equal(bed_join(c, "g", 0, &n), CN_CS_EXIST);
	assert_int_equal(bed_join(same, "g", 0, &n), CN_CS_EXIST);
	assert_int_equal(bed_join(same, "h", 0, &m), CN_CS_OK); /* another group is fine */
	bed_deliver_all(b, 2, &m);

	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	assert_int_equal(bed_join(c, "g", 0, &n), CN_CS_TRY_AGAIN);
	assert_int_equal(bed_join(c, "i", 0, &n), CN_CS_TRY_AGAIN);
	bed_deliver_all(b, 2, &m);
	drop(c);
	drop(same);
}

static void request_join__forked_since_it_attached__known_as_it_is_now(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);

	(void)state;
	c->pid = 11;
	join(c, "g");
	bed_expect(c, "confchg g members 1/11 joined 1/11:1\n");
	drop(c);
}

static void request_join__pid_of_one_on_its_way_out__again_then_ok(void **state)
{
	enum { LEAVES, FINALIZED, DIED, N };

	(void)state;
	for (unsigned how = 0; how < N; how++) {
		struct cn_client *c = bed_attach(&b[0], 10);
		struct cn_client *next = bed_attach(&b[0], 10);
		struct bed_msg m = {0};
		struct bed_msg n;

		join(c, "g");
		if (how == LEAVES) {
			assert_int_equal(bed_leave(c, &m), CN_CS_OK);
		} else if (how == FINALIZED) {
			assert_int_equal(
				bed_request(c, CN_REQ_CPG_FINALIZE, 0, NULL, 0), CN_TAKE_DONE);
		}
		c->gone = how == DIED; /* what it has sent waits for the ring */
		assert_int_equal(bed_join(next, "g", 0, &n), CN_CS_TRY_AGAIN);
		if (how == LEAVES) {
			bed_deliver_all(b, 2, &m);
		}
		drop(c);
		join(next, "g");
		bed_expect(next, "confchg g members 1/10 joined 1/10:1\n");
		drop(next);
	}
}

static void request_join__synchronisation_runs__try_again(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[0], 11);
	struct bed_msg m;

	(void)state;
	join(d, "g");
	bed_begin(&b[0]);
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_TRY_AGAIN);
	assert_int_equal(bed_leave(d, &m), CN_CS_TRY_AGAIN);
	assert_int_equal(bed_leave(c, &m), CN_CS_NOT_EXIST);
	bed_end(&b[0]);
	join(c, "g");
	drop(c);
	drop(d);
}

static void request_join__longest_and_empty_names__by_bytes(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[0], 11);
	char s[CN_REQ_CPG_NAME_MAX + 1];

	(void)state;
	memset(s, 'x', sizeof s);
	s[CN_REQ_CPG_NAME_MAX] = '\0';
	join(c, s);
	join(d, "");
	assert_int_equal(
		c->log.len, strlen("confchg  members 1/10 joined 1/10:1\n") + CN_REQ_CPG_NAME_MAX);
	bed_expect(d, "confchg  members 1/11 joined 1/11:1\n");
	drop(c);
	drop(d);
}

static void request_join__all_places_taken__no_resources(void **state)
{
	static struct cn_client *c[CN_CPG_LOCAL_MAX + 1];
	struct bed_msg m;

	(void)state;
	for (uint32_t i = 0; i < CN_CPG_LOCAL_MAX; i++) {
		char group[16];
		struct bed_msg join_msg;
		c[i] = bed_attach(&b[0], 1000 + i);
		(void)snprintf(group, sizeof group, "g%u", i);
		assert_int_equal(bed_join(c[i], group, 0, &join_msg), CN_CS_OK);
		(void)bed_deliver(&b[0], &join_msg);
		bed_free(&join_msg);
	}
	c[CN_CPG_LOCAL_MAX] = bed_attach(&b[0], 999);
	assert_int_equal(bed_join(c[CN_CPG_LOCAL_MAX], "g0", 0, &m), CN_CS_NO_RESOURCES);
	/* A list of all of them fits in one message. */
	bed_view(b, 2, 12, true);
	assert_true(strstr(c[0]->log.s, "totem 1.12 1 2\n") != NULL);
	m = bed_detach(c[0]);
	bed_deliver_all(b, 2, &m);
	c[0] = NULL;
	assert_int_equal(bed_join(c[CN_CPG_LOCAL_MAX], "g0", 0, &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
	for (uint32_t i = 1; i <= CN_CPG_LOCAL_MAX; i++) {
		drop(c[i]);
	}
}

static void request_leave__member__sees_itself_go_and_can_join_again(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_leave(c, &m), CN_CS_NOT_EXIST);
	join(c, "g");
	join(d, "g");
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\n"
		      "confchg g members 1/10 2/5 joined 2/5:1\n");
	bed_expect(d, "confchg g members 1/10 2/5 joined 2/5:1\n");
	leave(c);
	bed_expect(c, "confchg g members 2/5 left 1/10:2\n");
	bed_expect(d, "confchg g members 2/5 left 1/10:2\n");
	assert_int_equal(bed_leave(c, &m), CN_CS_NOT_EXIST);
	send(d, "for those who stayed");
	bed_expect(c, "");
	bed_expect(d, "deliver g 2/5 for those who stayed\n");
	join(c, "g");
	bed_expect(c, "confchg g members 1/10 2/5 joined 1/10:1\n");
	leave(c);
	join(c, "h");
	bed_expect(c, "confchg g members 2/5 left 1/10:2\nconfchg h members 1/10 joined 1/10:1\n");
	drop(c);
	drop(d);
}

static void request_leave__twice_or_before_the_join__refused_or_waits(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct bed_msg m;
	struct bed_msg n;

	(void)state;
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	assert_int_equal(bed_leave(c, &n), CN_CS_BUSY); /* stays first until the join is there */
	bed_deliver_all(b, 2, &m);
	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	assert_int_equal(bed_leave(c, &n), CN_CS_NOT_EXIST);
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\nconfchg g left 1/10:2\n");
	drop(c);
}

static void request_leave__before_it_is_delivered__events_go_on(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	join(c, "g");
	join(d, "g");
	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	c->log.len = 0;
	send(d, "still");
	bed_expect(c, "deliver g 2/5 still\n");
	assert_int_equal(bed_request(c, CN_REQ_CPG_MCAST, 0, "late", 4), CN_TAKE_DONE);
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "confchg g members 2/5 left 1/10:2\n");
	drop(c);
	drop(d);
}

static void request_mcast__member__all_members_of_the_group_get_it(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct cn_client *e = bed_attach(&b[1], 6);
	struct bed_msg m;

	(void)state;
	join(c, "g");
	join(d, "g");
	join(e, "h");
	c->log.len = d->log.len = e->log.len = 0;
	send(c, "one");
	send(d, "two");
	send(c, "");
	bed_expect(c, "deliver g 1/10 one\ndeliver g 2/5 two\ndeliver g 1/10 \n");
	bed_expect(d, "deliver g 1/10 one\ndeliver g 2/5 two\ndeliver g 1/10 \n");
	bed_expect(e, "");
	m = bed_outgoing(c, CN_REQ_CPG_MCAST, 3, "safe", 4);
	assert_true(m.safe);
	bed_free(&m);
	m = bed_outgoing(c, CN_REQ_CPG_MCAST, 2, "agreed", 6);
	assert_false(m.safe);
	bed_free(&m);
	drop(c);
	drop(d);
	drop(e);
}

static void request_mcast__not_joined_or_too_long__not_sent(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	uint8_t *long_one = calloc(1, CN_CPG_PAYLOAD_MAX + 1);
	struct bed_msg m;

	(void)state;
	assert_non_null(long_one);
	assert_int_equal(bed_request(c, CN_REQ_CPG_MCAST, 0, "x", 1), CN_TAKE_DONE);
	assert_int_equal(c->n_answers, 0);
	assert_null(bed_outgoing(c, CN_REQ_CPG_MCAST, 0, "x", 1).data);
	join(c, "g");
	c->log.len = 0;
	assert_int_equal(
		bed_request(c, CN_REQ_CPG_MCAST, 0, long_one, CN_CPG_PAYLOAD_MAX + 1), CN_TAKE_BAD);
	assert_null(bed_outgoing(c, CN_REQ_CPG_MCAST, 0, long_one, CN_CPG_PAYLOAD_MAX + 1).data);
	assert_int_equal(
		bed_request(c, CN_REQ_CPG_MCAST, 0, long_one, CN_CPG_PAYLOAD_MAX), CN_TAKE_SEND);
	m = bed_outgoing(c, CN_REQ_CPG_MCAST, 0, long_one, CN_CPG_PAYLOAD_MAX);
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "deliver g 1/10 1047552 bytes\n");
	free(long_one);
	drop(c);
}

static void request_mcast__before_the_join_is_delivered__ordered_behind_it(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct bed_msg joining;
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_join(c, "g", 0, &joining), CN_CS_OK);
	m = bed_mcast(c, "hello");
	assert_non_null(m.data);
	bed_deliver_all(b, 2, &joining);
	bed_deliver_all(b, 2, &m);
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\ndeliver g 1/10 hello\n");
	drop(c);
}

/** A part of a message of 30 bytes. @return what became of it; *ret: its message */
static uint32_t send_part(struct cn_client *c, uint32_t part, const char *text, struct bed_msg *ret)
{
	uint8_t body[64];
	struct cn_req_cpg_partial head = {.part = part, .msg_len = 30};
	uint32_t len = (uint32_t)(sizeof head + strlen(text));
	enum cn_take t;

	memcpy(body, &head, sizeof head);
	memcpy(body + sizeof head, text, strlen(text));
	t = bed_request(c, CN_REQ_CPG_PARTIAL_MCAST, 0, body, len);
	*ret = (struct bed_msg){0};
	if (t == CN_TAKE_BAD) {
		return CN_CS_LIBRARY;
	}
	if (t == CN_TAKE_SEND) {
		*ret = bed_outgoing(c, CN_REQ_CPG_PARTIAL_MCAST, 0, body, len);
	}
	return c->answer;
}

static void request_partial__whole_chain__each_part_is_passed_on(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	assert_int_equal(send_part(c, CN_IPC_CPG_FIRST, "abc", &m), CN_CS_NOT_EXIST);
	join(c, "g");
	join(d, "g");
	d->log.len = 0;
	for (uint32_t part = CN_IPC_CPG_FIRST; part <= CN_IPC_CPG_LAST; part++) {
		uint32_t before = c->n_answers;
		assert_int_equal(send_part(c, part, "abc", &m), CN_CS_OK);
		/* The last one is answered at its place in the order. */
		assert_int_equal(c->n_answers - before, part != CN_IPC_CPG_LAST);
		bed_deliver_all(b, 2, &m);
		assert_int_equal(c->n_answers - before, 1);
		assert_int_equal(c->answer, CN_CS_OK);
	}
	bed_expect(d, "part 1 of 30 g 1/10 abc\npart 2 of 30 g 1/10 abc\n"
		      "part 3 of 30 g 1/10 abc\n");
	assert_int_equal(send_part(c, 0, "abc", &m), CN_CS_LIBRARY);
	assert_int_equal(send_part(c, 4, "abc", &m), CN_CS_LIBRARY);
	assert_int_equal(bed_request(c, CN_REQ_CPG_PARTIAL_MCAST, 0, "1234567", 7), CN_TAKE_BAD);
	drop(c);
	drop(d);
}

static void request_partial__change_between_parts__interrupted_until_a_new_first(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	join(c, "g");
	assert_int_equal(send_part(c, CN_IPC_CPG_CONTINUED, "abc", &m), CN_CS_INTERRUPT);
	assert_int_equal(send_part(c, CN_IPC_CPG_FIRST, "abc", &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
	join(d, "g");
	assert_int_equal(send_part(c, CN_IPC_CPG_CONTINUED, "abc", &m), CN_CS_INTERRUPT);
	assert_null(m.data);
	assert_int_equal(send_part(c, CN_IPC_CPG_LAST, "abc", &m), CN_CS_INTERRUPT);
	assert_int_equal(send_part(c, CN_IPC_CPG_FIRST, "abc", &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
	bed_begin(&b[0]);
	assert_int_equal(send_part(c, CN_IPC_CPG_LAST, "abc", &m), CN_CS_TRY_AGAIN);
	bed_end(&b[0]);
	(void)send_part(c, CN_IPC_CPG_LAST, "abc", &m); /* answered as it comes back */
	bed_deliver_all(b, 2, &m);
	assert_int_equal(c->answer, CN_CS_OK);
	assert_int_equal(send_part(c, CN_IPC_CPG_LAST, "abc", &m), CN_CS_INTERRUPT);
	drop(c);
	drop(d);
}

static void request_partial__change_ordered_ahead_of_last__interrupted_as_it_comes_back(
	void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;
	uint32_t before;

	(void)state;
	join(c, "g");
	assert_int_equal(send_part(c, CN_IPC_CPG_FIRST, "abc", &m), CN_CS_OK);
	bed_deliver_all(b, 2, &m);
	before = c->n_answers;
	(void)send_part(c, CN_IPC_CPG_LAST, "abc", &m);
	join(d, "g");
	assert_int_equal(c->n_answers, before);
	bed_deliver_all(b, 2, &m);
	assert_int_equal(c->n_answers, before + 1);
	assert_int_equal(c->answer, CN_CS_INTERRUPT);
	drop(c);
	drop(d);
}

static void request_local_get__any_state__own_node(void **state)
{
	struct cn_client *c = bed_attach(&b[1], 10);
	struct cn_rep_cpg_local rep;

	(void)state;
	bed_begin(&b[1]);
	assert_int_equal(bed_request(c, CN_REQ_CPG_LOCAL_GET, 0, NULL, 0), CN_TAKE_DONE);
	assert_int_equal(c->answer, CN_CS_OK);
	assert_int_equal(c->reply_len, sizeof rep);
	memcpy(&rep, c->reply, sizeof rep);
	assert_int_equal(rep.nodeid, 2);
	bed_end(&b[1]);
	drop(c);
}

static void request_finalize__no_ring__answered_at_once(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);

	(void)state;
	bed_begin(&b[0]);
	assert_int_equal(bed_request(c, CN_REQ_CPG_FINALIZE, 0, NULL, 0), CN_TAKE_DONE);
	assert_int_equal(c->n_answers, 1);
	assert_int_equal(c->answer, CN_CS_OK);
	bed_end(&b[0]);
	drop(c);
}

static void request__unknown_type__bad(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);

	(void)state;
	assert_int_equal(bed_request(c, 0, 0, NULL, 0), CN_TAKE_BAD);
	assert_int_equal(bed_request(c, 7, 0, NULL, 0), CN_TAKE_BAD);
	assert_int_equal(bed_request(c, 0xffff, 0, NULL, 0), CN_TAKE_BAD);
	assert_null(bed_outgoing(c, 7, 0, NULL, 0).data);
	drop(c);
}

static void outgoing__memory_reads_otherwise_than_before__checked_again(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_req_cpg_partial head = {.part = 9, .msg_len = 30};

	(void)state;
	/* Accepted as something harmless, and changed since. */
	assert_null(bed_outgoing(c, CN_REQ_CPG_JOIN, 0, NULL, 0).data);
	assert_null(bed_outgoing(c, CN_REQ_CPG_LEAVE, 0, NULL, 0).data);
	assert_null(bed_outgoing(c, CN_REQ_CPG_PARTIAL_MCAST, 0, &head, sizeof head).data);
	join(c, "g");
	assert_null(bed_outgoing(c, CN_REQ_CPG_JOIN, 0, NULL, 0).data);
	assert_null(bed_outgoing(c, CN_REQ_CPG_LEAVE, 0, NULL, 0).data);
	assert_null(bed_outgoing(c, CN_REQ_CPG_PARTIAL_MCAST, 0, &head, sizeof head).data);
	assert_null(bed_outgoing(c, CN_REQ_CPG_PARTIAL_MCAST, 0, &head, 7).data);
	drop(c);
}

static void farewell__by_state__leave_with_reason_procdown_or_nothing(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;
	struct bed_msg n;

	(void)state;
	join(d, "g");
	assert_null(bed_detach(c).data); /* never joined */

	c = bed_attach(&b[0], 10);
	join(c, "g");
	d->log.len = 0;
	drop(c);
	bed_expect(d, "confchg g members 2/5 left 1/10:5\n");

	c = bed_attach(&b[0], 10); /* gone while it joins */
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	n = bed_detach(c);
	assert_non_null(n.data);
	bed_deliver_all(b, 2, &m);
	bed_deliver_all(b, 2, &n);
	bed_expect(d, "confchg g members 1/10 2/5 joined 1/10:1\n"
		      "confchg g members 2/5 left 1/10:5\n");

	c = bed_attach(&b[0], 10); /* gone while it leaves */
	join(c, "g");
	assert_int_equal(bed_leave(c, &m), CN_CS_OK);
	d->log.len = 0;
	assert_null(bed_detach(c).data);
	bed_deliver_all(b, 2, &m);
	bed_expect(d, "confchg g members 2/5 left 1/10:2\n");
	drop(d);
}

static void closed__same_process_comes_back_at_once__leave_then_join(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg gone;
	struct bed_msg back;

	(void)state;
	join(d, "g");
	join(c, "g");
	gone = bed_detach(c);
	c = bed_attach(&b[0], 10);
	assert_int_equal(bed_join(c, "g", 0, &back), CN_CS_OK);
	d->log.len = 0;
	bed_deliver_all(b, 2, &gone);
	bed_expect(c, "");
	bed_deliver_all(b, 2, &back);
	bed_expect(c, "confchg g members 1/10 2/5 joined 1/10:1\n");
	bed_expect(d, "confchg g members 2/5 left 1/10:5\n"
		      "confchg g members 1/10 2/5 joined 1/10:1\n");
	drop(c);
	drop(d);
}

static void event_claim__client_is_being_cut_off__others_are_served(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[0], 11);

	(void)state;
	join(c, "g");
	join(d, "g");
	c->log.len = d->log.len = 0;
	c->deaf = true;
	send(d, "x");
	bed_view(b, 2, 16, true);
	bed_expect(d, "deliver g 1/11 x\ntotem 1.16 1 2\n");
	assert_int_equal(c->log.len, 0);
	drop(c);
	d->log.len = 0;
	drop(d);
}

static void deliver__message_of_a_node_without_members__dropped(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;
	struct bed_msg going;

	(void)state;
	join(c, "g");
	join(d, "g");
	m = bed_mcast(d, "late");
	going = bed_detach(d);
	bed_deliver_all(b, 2, &going); /* not the order that a ring would have */
	c->log.len = 0;
	assert_int_equal(bed_deliver(&b[0], &m), CN_DROP_STATE);
	bed_expect(c, "");
	bed_free(&m);
	drop(c);
}

static void deliver__joins_and_leaves_twice_or_of_strangers__ignored(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_client *d = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	join(c, "g");
	assert_int_equal(bed_join(d, "g", 0, &m), CN_CS_OK);
	assert_int_equal(bed_deliver(&b[0], &m), CN_OK);
	assert_int_equal(bed_deliver(&b[0], &m), CN_DROP_DUP);
	bed_expect(c, "confchg g members 1/10 joined 1/10:1\n"
		      "confchg g members 1/10 2/5 joined 2/5:1\n");
	m.from = 9;
	assert_int_equal(bed_deliver(&b[0], &m), CN_DROP_STATE);
	m.from = 2;
	assert_int_equal(bed_deliver(&b[1], &m), CN_OK);
	bed_free(&m);
	m = bed_detach(d);
	assert_int_equal(bed_deliver(&b[0], &m), CN_OK);
	assert_int_equal(bed_deliver(&b[0], &m), CN_DROP_STATE);
	bed_expect(c, "confchg g members 1/10 left 2/5:5\n");
	bed_free(&m);
	drop(c);
}

static void deliver__malformed_or_foreign_function__dropped(void **state)
{
	uint8_t bytes[CN_CPG_WIRE_PROC_LEN + 64] = {0};
	struct cn_svc_msg m = {.data = bytes, .node = 1};

	(void)state;
	for (uint16_t fn = 0; fn < 20; fn++) {
		for (uint32_t len = CN_EXEC_WIRE_LEN; len < sizeof bytes; len += 8) {
			struct cn_wr w = cn_wr_init(bytes, sizeof bytes);
			enum cn_verdict v;
			cn_exec_wire_put(&w, CN_EXEC_CPG, fn, len);
			memset(bytes + 16, 0xff, sizeof bytes - 16);
			m.function = fn;
			m.len = len;
			v = b[0].engine->ordered->message(b[0].e, &m);
			assert_true(v != CN_OK || fn == CN_CPG_FN_DOWNLIST ||
				    fn == CN_CPG_FN_DOWNLIST_OLD ||
				    (fn == CN_CPG_FN_JOINLIST && len == 24));
			assert_true(fn < CN_CPG_FN_N || v == CN_DROP_SERVICE);
		}
	}
}

/** Our own encoder refuses to send as much. */
static void set_length(struct cn_svc_msg *m, uint8_t *bytes, uint32_t len)
{
	m->len = CN_CPG_WIRE_MCAST_LEN + len;
	memcpy(bytes + 8, &m->len, sizeof m->len);
	memcpy(bytes + 152, &len, sizeof len);
}

static void deliver__longer_than_an_event__dropped(void **state)
{
	struct cn_client *c = bed_attach(&b[0], 10);
	struct cn_cpg_wire_mcast w = {.group = {.len = 1, .value = "g"}, .pid = 10, .nodeid = 1};
	uint32_t max = CN_EVENT_MAX + 10;
	uint8_t *bytes = calloc(1, CN_CPG_WIRE_MCAST_LEN + max);
	struct cn_svc_msg m = {.data = bytes, .node = 1, .function = CN_CPG_FN_MCAST};

	(void)state;
	assert_non_null(bytes);
	join(c, "g");
	c->log.len = 0;
	(void)cn_cpg_wire_mcast_encode(&w, bytes, CN_CPG_WIRE_MCAST_LEN);
	set_length(&m, bytes, max);
	assert_int_equal(b[0].engine->ordered->message(b[0].e, &m), CN_DROP_LONG);
	set_length(&m, bytes, 1u << 20); /* what Corosync's zero-copy calls may send */
	assert_int_equal(b[0].engine->ordered->message(b[0].e, &m), CN_OK);
	bed_expect(c, "deliver g 1/10 1048576 bytes\n");
	free(bytes);
	drop(c);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(opened__pid__from_the_kernel_and_state_of_its_own),
		CASE(request_join__first_and_second_member__each_sees_all),
		CASE(request_join__before_it_is_delivered__client_is_told_nothing),
		CASE(request_join__wants_totem_view__right_behind_its_first_change),
		CASE(request_join__refusals__by_code),
		CASE(request_join__forked_since_it_attached__known_as_it_is_now),
		CASE(request_join__pid_of_one_on_its_way_out__again_then_ok),
		CASE(request_join__synchronisation_runs__try_again),
		CASE(request_join__longest_and_empty_names__by_bytes),
		CASE(request_join__all_places_taken__no_resources),
		CASE(request_leave__member__sees_itself_go_and_can_join_again),
		CASE(request_leave__twice_or_before_the_join__refused_or_waits),
		CASE(request_leave__before_it_is_delivered__events_go_on),
		CASE(request_mcast__member__all_members_of_the_group_get_it),
		CASE(request_mcast__not_joined_or_too_long__not_sent),
		CASE(request_mcast__before_the_join_is_delivered__ordered_behind_it),
		CASE(request_partial__whole_chain__each_part_is_passed_on),
		CASE(request_partial__change_between_parts__interrupted_until_a_new_first),
		CASE(request_partial__change_ordered_ahead_of_last__interrupted_as_it_comes_back),
		CASE(request_local_get__any_state__own_node),
		CASE(request_finalize__no_ring__answered_at_once),
		CASE(request__unknown_type__bad),
		CASE(outgoing__memory_reads_otherwise_than_before__checked_again),
		CASE(farewell__by_state__leave_with_reason_procdown_or_nothing),
		CASE(closed__same_process_comes_back_at_once__leave_then_join),
		CASE(event_claim__client_is_being_cut_off__others_are_served),
		CASE(deliver__message_of_a_node_without_members__dropped),
		CASE(deliver__joins_and_leaves_twice_or_of_strangers__ignored),
		CASE(deliver__malformed_or_foreign_function__dropped),
		CASE(deliver__longer_than_an_event__dropped),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
