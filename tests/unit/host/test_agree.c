/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A question to all members: its messages there and back, cut off and lying, and whose answers
 * count.
 */
#include "controlplane/host/reload/precheck_proto.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define HEADER 16u

static uint8_t msg[HEADER + CN_AGREE_BODY_MAX];

static uint32_t make(const char *text)
{
	struct cn_agree_msg m = {
		.kind = CN_AGREE_ANSWER, .node = 2, .round = 0x1122334455667788u, .refused = 1};

	memset(msg, 0, sizeof msg);
	(void)strcpy(m.text, text);
	return HEADER + cn_agree_encode(&m, msg + HEADER);
}

static void agree_decode__encoded__the_same(void **state)
{
	char longest[CN_AGREE_TEXT];
	struct cn_agree_msg m;
	uint32_t len;

	(void)state;
	memset(longest, 'x', sizeof longest);
	longest[sizeof longest - 1] = '\0';
	len = make(longest);
	assert_int_equal(cn_agree_decode(msg, len, false, &m), CN_OK);
	assert_int_equal(m.kind, CN_AGREE_ANSWER);
	assert_int_equal(m.node, 2);
	assert_true(m.round == 0x1122334455667788u);
	assert_int_equal(m.refused, 1);
	assert_string_equal(m.text, longest);
	len = make("");
	assert_int_equal(len, HEADER + 24);
	assert_int_equal(cn_agree_decode(msg, len, false, &m), CN_OK);
	assert_string_equal(m.text, "");
}

static void agree_decode__other_byte_order__swapped(void **state)
{
	uint32_t len = make("why");
	struct cn_agree_msg m;

	(void)state;
	for (uint8_t *p = msg + HEADER; p < msg + HEADER + 24; p += p == msg + 24 ? 8 : 4) {
		uint32_t n = p == msg + 24 ? 8 : 4;
		for (uint32_t i = 0; i < n / 2; i++) {
			uint8_t b = p[i];
			p[i] = p[n - 1 - i];
			p[n - 1 - i] = b;
		}
	}
	assert_int_equal(cn_agree_decode(msg, len, true, &m), CN_OK);
	assert_int_equal(m.node, 2);
	assert_true(m.round == 0x1122334455667788u);
	assert_string_equal(m.text, "why");
}

static void agree_decode__cut_off_or_lying__dropped(void **state)
{
	struct cn_agree_msg m;
	uint32_t len = make("why");

	(void)state;
	for (uint32_t n = 0; n < len; n++) {
		assert_int_equal(cn_agree_decode(msg, n, false, &m), CN_DROP_BODY);
	}
	assert_int_equal(cn_agree_decode(msg, sizeof msg, false, &m), CN_OK);
	msg[HEADER + 20] = 0; /* 512 */
	msg[HEADER + 21] = 2;
	assert_int_equal(cn_agree_decode(msg, sizeof msg, false, &m), CN_DROP_BODY);
	memset(msg + HEADER + 20, 0xff, 4);
	assert_int_equal(cn_agree_decode(msg, sizeof msg, false, &m), CN_DROP_BODY);
}

static void agree_decode__text_for_a_terminal__made_printable(void **state)
{
	struct cn_agree_msg m;
	uint32_t len = make("a\033[2J\n\x7f");

	(void)state;
	assert_int_equal(cn_agree_decode(msg, len, false, &m), CN_OK);
	assert_string_equal(m.text, "a.[2J..");
}

static void agree_decode__removed_nodes__the_same_unless_cut_off(void **state)
{
	struct cn_agree_msg m = {.kind = CN_AGREE_ANSWER, .n_removed = 2, .removed = {7, 9}};
	uint32_t len = HEADER + cn_agree_encode(&m, msg + HEADER);
	struct cn_agree_msg got;

	(void)state;
	assert_int_equal(cn_agree_decode(msg, len, false, &got), CN_OK);
	assert_memory_equal(&got.n_removed, &m.n_removed, 3 * sizeof m.n_removed);
	for (uint32_t n = HEADER + 25; n < len; n++) {
		assert_int_equal(cn_agree_decode(msg, n, false, &got), CN_DROP_BODY);
	}
}

/** @param removed a node that the answering one's file no longer lists; 0: none */
static bool say(struct cn_agree *a, uint32_t node, uint64_t round, bool refused, uint32_t removed)
{
	return cn_agree_answer(a, node,
		&(struct cn_agree_msg){.round = round,
			.refused = refused,
			.n_removed = removed != 0,
			.removed = {removed}});
}

static uint32_t vetoes(const struct cn_agree *a)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < a->n_members; i++) {
		n += cn_agree_is_veto(&a->member[i]);
	}
	return n;
}

static const uint32_t members[] = {1, 4, 9};

static void agree_answer__of_all_members__complete(void **state)
{
	struct cn_agree a = {0};

	(void)state;
	assert_false(say(&a, 1, 0, false, 0));
	assert_false(cn_agree_complete(&a));
	cn_agree_begin(&a, 1, members, 3);
	assert_int_equal(a.round, 1);
	assert_int_equal(cn_agree_missing(&a), 1);
	assert_true(say(&a, 1, 1, false, 0));
	assert_false(say(&a, 1, 1, true, 0)); /* twice */
	assert_false(say(&a, 2, 1, true, 0)); /* a stranger */
	assert_false(say(&a, 4, 0, true, 0)); /* of another round */
	assert_true(say(&a, 9, 1, false, 0));
	assert_int_equal(cn_agree_missing(&a), 4);
	assert_false(cn_agree_complete(&a));
	assert_true(say(&a, 4, 1, false, 0));
	assert_true(cn_agree_complete(&a));
	assert_int_equal(cn_agree_missing(&a), 0);
	assert_int_equal(vetoes(&a), 0);
	cn_agree_begin(&a, 1, members, 1);
	assert_int_equal(a.round, 2);
	assert_true(say(&a, 1, 2, true, 0));
	assert_true(cn_agree_complete(&a));
	assert_int_equal(vetoes(&a), 1);
}

static void agree_answer__removed_member__no_veto_and_not_waited_for(void **state)
{
	struct cn_agree a = {0};

	(void)state;
	cn_agree_begin(&a, 1, members, 3);
	assert_true(say(&a, 1, 1, false, 9) && say(&a, 4, 1, false, 0));
	assert_true(cn_agree_complete(&a));
	assert_true(say(&a, 9, 1, true, 0));
	assert_int_equal(vetoes(&a), 0);
	/* The asker is the one, and is waited for. */
	cn_agree_begin(&a, 1, members, 3);
	assert_true(say(&a, 4, 2, false, 1) && say(&a, 9, 2, false, 1));
	assert_false(cn_agree_complete(&a));
	assert_true(say(&a, 1, 2, true, 0));
	assert_true(cn_agree_complete(&a));
	assert_int_equal(vetoes(&a), 0);
	/* The asker's file keeps node 9, whatever that of node 4 says. */
	cn_agree_begin(&a, 1, members, 3);
	assert_true(say(&a, 4, 3, false, 9) && say(&a, 9, 3, true, 0) && say(&a, 1, 3, false, 0));
	assert_int_equal(vetoes(&a), 1);
}

static void agree_answer__askers_file_is_invalid__only_all_others_remove_it(void **state)
{
	struct cn_agree a = {0};

	(void)state;
	for (uint32_t first = 0; first <= 1; first++) {
		cn_agree_begin(&a, 1, members, 3);
		assert_true(say(&a, 1, a.round, true, 0));
		assert_true(say(&a, 4, a.round, false, first));
		assert_true(say(&a, 9, a.round, false, 1 - first));
		assert_int_equal(vetoes(&a), 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agree_decode__encoded__the_same),
		cmocka_unit_test(agree_decode__other_byte_order__swapped),
		cmocka_unit_test(agree_decode__cut_off_or_lying__dropped),
		cmocka_unit_test(agree_decode__text_for_a_terminal__made_printable),
		cmocka_unit_test(agree_answer__of_all_members__complete),
		cmocka_unit_test(agree_decode__removed_nodes__the_same_unless_cut_off),
		cmocka_unit_test(agree_answer__removed_member__no_veto_and_not_waited_for),
		cmocka_unit_test(agree_answer__askers_file_is_invalid__only_all_others_remove_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
