/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control half's copy of the groups: membership and iterations.
 */
#include "dataplane/cpg/cpg_copy.h"

#include "ipc-shm/proto/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cpg_copy *copy;
static uint32_t n_replies;
static uint64_t asker;
static uint32_t answer;
static uint32_t answer_len;
static union {
	struct cn_rep_cpg_membership members;
	struct cn_rep_cpg_iter_init init;
	struct cn_rep_cpg_iter_next next;
} data;

static void host_reply(void *env, uint64_t client, uint32_t error, const void *p, uint32_t len)
{
	(void)env;
	assert_true(len <= CN_REPLY_MAX && len <= sizeof data);
	n_replies++;
	asker = client;
	answer = error;
	answer_len = len;
	memset(&data, 0xee, sizeof data);
	if (len != 0) {
		memcpy(&data, p, len);
	}
}

static const struct cn_host host = {.size = sizeof host, .reply = host_reply};

static int setup(void **state)
{
	(void)state;
	n_replies = 0;
	copy = cn_cpg_copy_new(&host);
	return copy == NULL;
}

static int teardown(void **state)
{
	(void)state;
	cn_cpg_copy_free(copy);
	return 0;
}

static void note(enum cn_cpg_copy_op op, const char *group, uint32_t node, uint32_t pid)
{
	struct cn_cpg_copy_note n = {.op = op, .node = node, .pid = pid};

	n.group.len = (uint32_t)strlen(group);
	memcpy(n.group.value, group, n.group.len);
	cn_cpg_copy_note(copy, &n, sizeof n);
}

static struct cn_ipc_cpg_name name(const char *s)
{
	struct cn_ipc_cpg_name n = {.len = (uint32_t)strlen(s)};

	memset(n.value, 0xaa, sizeof n.value); /* behind a name may be anything */
	memcpy(n.value, s, n.len);
	return n;
}

static void ask(uint64_t client, uint16_t type, const void *body, uint32_t len)
{
	uint32_t before = n_replies;

	cn_cpg_copy_request(copy, client, type, body, len);
	assert_int_equal(n_replies, before + 1);
	assert_int_equal(asker, client);
}

static void ask_members(const char *group)
{
	struct cn_ask_cpg_membership a = {.group = name(group)};

	ask(1, CN_ASK_CPG_MEMBERSHIP, &a, sizeof a);
	assert_int_equal(answer, CN_CS_OK);
	assert_int_equal(answer_len, sizeof data.members);
}

static uint64_t iterate(uint64_t client, uint32_t kind, const char *group)
{
	struct cn_ask_cpg_iter_init a = {.kind = kind, .group = name(group)};

	ask(client, CN_ASK_CPG_ITER_INIT, &a, sizeof a);
	return answer == CN_CS_OK ? data.init.id : 0;
}

/** All entries of an iteration as text; it is finalized. */
static void expect_entries(uint64_t client, uint64_t id, const char *text)
{
	struct cn_ask_cpg_iter a = {.id = id};
	char buf[1024] = "";
	size_t len = 0;

	do {
		ask(client, CN_ASK_CPG_ITER_NEXT, &a, sizeof a);
		assert_int_equal(answer, CN_CS_OK);
		for (uint32_t i = 0; i < data.next.n; i++) {
			const struct cn_ipc_cpg_entry *e = &data.next.entries[i];
			len += (size_t)snprintf(buf + len, sizeof buf - len, "%.*s %u/%u\n",
				(int)e->group.len, (const char *)e->group.value, e->nodeid, e->pid);
		}
	} while (data.next.n != 0);
	assert_string_equal(buf, text);
	ask(client, CN_ASK_CPG_ITER_FINALIZE, &a, sizeof a);
	assert_int_equal(answer, CN_CS_OK);
}

static void copy_request__membership__sorted_and_only_of_the_group(void **state)
{
	(void)state;
	ask_members("g");
	assert_int_equal(data.members.n, 0);
	note(CN_CPG_COPY_ADD, "g", 2, 5);
	note(CN_CPG_COPY_ADD, "g", 1, 9);
	note(CN_CPG_COPY_ADD, "gg", 1, 9);
	note(CN_CPG_COPY_ADD, "f", 1, 9);
	note(CN_CPG_COPY_ADD, "g", 2, 4);
	note(CN_CPG_COPY_ADD, "g", 2, 4); /* known */
	ask_members("g");
	assert_int_equal(data.members.n, 3);
	assert_int_equal(data.members.total, 3);
	assert_int_equal(data.members.members[0].nodeid, 1);
	assert_int_equal(data.members.members[1].pid, 4);
	assert_int_equal(data.members.members[2].pid, 5);
	note(CN_CPG_COPY_REMOVE, "g", 2, 4);
	note(CN_CPG_COPY_REMOVE, "g", 7, 7); /* unknown */
	ask_members("g");
	assert_int_equal(data.members.n, 2);
	assert_int_equal(data.members.members[1].pid, 5);
}

static void copy_request__more_members_than_an_answer_holds__first_ones_and_their_number(
	void **state)
{
	(void)state;
	for (uint32_t i = 300; i > 0; i--) {
		note(CN_CPG_COPY_ADD, "g", 1, i);
	}
	ask_members("g");
	assert_int_equal(data.members.n, CN_ASK_CPG_MEMBERS_MAX);
	assert_int_equal(data.members.total, 300);
	assert_int_equal(data.members.members[0].pid, 1);
	assert_int_equal(data.members.members[CN_ASK_CPG_MEMBERS_MAX - 1].pid, 128);
}

static void copy_request__iterations__by_kind(void **state)
{
	(void)state;
	note(CN_CPG_COPY_ADD, "b", 2, 5);
	note(CN_CPG_COPY_ADD, "a", 1, 9);
	note(CN_CPG_COPY_ADD, "b", 1, 4);
	expect_entries(1, iterate(1, CN_IPC_CPG_NAME_ONLY, ""), "a 0/0\nb 0/0\n");
	expect_entries(1, iterate(1, CN_IPC_CPG_ONE_GROUP, "b"), "b 1/4\nb 2/5\n");
	expect_entries(1, iterate(1, CN_IPC_CPG_ONE_GROUP, "c"), "");
	expect_entries(1, iterate(1, CN_IPC_CPG_ALL, ""), "a 1/9\nb 1/4\nb 2/5\n");
	assert_int_equal(iterate(1, 0, ""), 0);
	assert_int_equal(answer, CN_CS_INVALID_PARAM);
	assert_int_equal(iterate(1, 4, ""), 0);
	assert_int_equal(answer, CN_CS_INVALID_PARAM);
}

static void copy_request__iteration_while_groups_change__stays_as_it_was(void **state)
{
	uint64_t id;

	(void)state;
	note(CN_CPG_COPY_ADD, "a", 1, 9);
	note(CN_CPG_COPY_ADD, "b", 1, 9);
	id = iterate(1, CN_IPC_CPG_ALL, "");
	note(CN_CPG_COPY_REMOVE, "a", 1, 9);
	note(CN_CPG_COPY_ADD, "c", 1, 9);
	expect_entries(1, id, "a 1/9\nb 1/9\n");
}

static void copy_request__many_entries__several_answers(void **state)
{
	struct cn_ask_cpg_iter a;
	uint32_t n = 0;

	(void)state;
	for (uint32_t i = 0; i < 1000; i++) {
		note(CN_CPG_COPY_ADD, "a", 1, i);
	}
	a.id = iterate(1, CN_IPC_CPG_ALL, "");
	do {
		ask(1, CN_ASK_CPG_ITER_NEXT, &a, sizeof a);
		for (uint32_t i = 0; i < data.next.n; i++) {
			assert_int_equal(data.next.entries[i].pid, n++);
		}
	} while (data.next.n != 0);
	assert_int_equal(n, 1000);
}

static void copy_request__iteration_of_another_client_or_gone__bad_handle(void **state)
{
	struct cn_ask_cpg_iter a;

	(void)state;
	a.id = iterate(1, CN_IPC_CPG_ALL, "");
	ask(2, CN_ASK_CPG_ITER_NEXT, &a, sizeof a);
	assert_int_equal(answer, CN_CS_BAD_HANDLE);
	ask(2, CN_ASK_CPG_ITER_FINALIZE, &a, sizeof a);
	assert_int_equal(answer, CN_CS_BAD_HANDLE);
	ask(1, CN_ASK_CPG_ITER_NEXT, &a, sizeof a - 1);
	assert_int_equal(answer, CN_CS_BAD_HANDLE);
	ask(1, CN_ASK_CPG_ITER_FINALIZE, &a, sizeof a);
	assert_int_equal(answer, CN_CS_OK);
	ask(1, CN_ASK_CPG_ITER_NEXT, &a, sizeof a);
	assert_int_equal(answer, CN_CS_BAD_HANDLE);
}

static void copy_closed__client_with_iterations__they_go_with_it(void **state)
{
	struct cn_ask_cpg_iter a;
	struct cn_ask_cpg_iter other;

	(void)state;
	a.id = iterate(1, CN_IPC_CPG_ALL, "");
	other.id = iterate(2, CN_IPC_CPG_ALL, "");
	(void)iterate(1, CN_IPC_CPG_ALL, "");
	cn_cpg_copy_closed(copy, 1);
	ask(1, CN_ASK_CPG_ITER_NEXT, &a, sizeof a);
	assert_int_equal(answer, CN_CS_BAD_HANDLE);
	ask(2, CN_ASK_CPG_ITER_NEXT, &other, sizeof other);
	assert_int_equal(answer, CN_CS_OK);
}

static void copy_request__more_iterations_than_a_client_may_have__no_memory(void **state)
{
	uint32_t n = 0;

	(void)state;
	while (iterate(1, CN_IPC_CPG_ALL, "") != 0) {
		assert_true(++n < 1000);
	}
	assert_int_equal(answer, CN_CS_NO_MEMORY);
	assert_true(iterate(2, CN_IPC_CPG_ALL, "") != 0);
}

static void copy_request__hostile_bodies__refused(void **state)
{
	struct cn_ask_cpg_membership m = {.group = name("g")};
	struct cn_ask_cpg_iter_init i = {.kind = CN_IPC_CPG_ONE_GROUP, .group = name("g")};
	uint8_t junk[CN_ASK_MAX];

	(void)state;
	m.group.len = 129;
	ask(1, CN_ASK_CPG_MEMBERSHIP, &m, sizeof m);
	assert_int_equal(answer, CN_CS_NAME_TOO_LONG);
	i.group.len = UINT32_MAX;
	ask(1, CN_ASK_CPG_ITER_INIT, &i, sizeof i);
	assert_int_equal(answer, CN_CS_NAME_TOO_LONG);
	memset(junk, 0xff, sizeof junk);
	for (uint32_t type = 0; type < 8; type++) {
		for (uint32_t len = 0; len <= sizeof junk; len += 8) {
			ask(1, (uint16_t)type, junk, len);
			assert_int_not_equal(answer, CN_CS_OK);
		}
	}
}

static void copy_status__some_processes__counted(void **state)
{
	char buf[128];
	size_t n;

	(void)state;
	note(CN_CPG_COPY_ADD, "a", 1, 9);
	note(CN_CPG_COPY_ADD, "a", 2, 9);
	note(CN_CPG_COPY_ADD, "b", 1, 9);
	n = cn_cpg_copy_status(copy, buf, sizeof buf);
	assert_int_equal(n, strlen(buf));
	assert_string_equal(buf, "2 groups, 3 processes\n");
	assert_true(cn_cpg_copy_status(copy, buf, 5) <= 5);
	cn_cpg_copy_free(NULL);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(copy_request__membership__sorted_and_only_of_the_group),
		CASE(copy_request__more_members_than_an_answer_holds__first_ones_and_their_number),
		CASE(copy_request__iterations__by_kind),
		CASE(copy_request__iteration_while_groups_change__stays_as_it_was),
		CASE(copy_request__many_entries__several_answers),
		CASE(copy_request__iteration_of_another_client_or_gone__bad_handle),
		CASE(copy_closed__client_with_iterations__they_go_with_it),
		CASE(copy_request__more_iterations_than_a_client_may_have__no_memory),
		CASE(copy_request__hostile_bodies__refused),
		CASE(copy_status__some_processes__counted),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
