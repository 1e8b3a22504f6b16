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

static void agree_answer__of_all_members__complete(void **state)
{
	static const uint32_t members[] = {1, 4, 9};
	struct cn_agree a = {0};

	(void)state;
	assert_false(cn_agree_answer(&a, 1, 0, false));
	assert_false(cn_agree_complete(&a));
	cn_agree_begin(&a, members, 3);
	assert_int_equal(a.round, 1);
	assert_int_equal(cn_agree_missing(&a), 1);
	assert_true(cn_agree_answer(&a, 1, 1, false));
	assert_false(cn_agree_answer(&a, 1, 1, true)); /* twice */
	assert_false(cn_agree_answer(&a, 2, 1, true)); /* a stranger */
	assert_false(cn_agree_answer(&a, 4, 0, true)); /* of another round */
	assert_true(cn_agree_answer(&a, 9, 1, false));
	assert_int_equal(cn_agree_missing(&a), 4);
	assert_false(cn_agree_complete(&a));
	assert_true(cn_agree_answer(&a, 4, 1, false));
	assert_true(cn_agree_complete(&a));
	assert_int_equal(cn_agree_missing(&a), 0);
	assert_false(a.refused);
	cn_agree_begin(&a, members, 1);
	assert_int_equal(a.round, 2);
	assert_true(cn_agree_answer(&a, 1, 2, true));
	assert_true(cn_agree_complete(&a));
	assert_true(a.refused);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agree_decode__encoded__the_same),
		cmocka_unit_test(agree_decode__other_byte_order__swapped),
		cmocka_unit_test(agree_decode__cut_off_or_lying__dropped),
		cmocka_unit_test(agree_decode__text_for_a_terminal__made_printable),
		cmocka_unit_test(agree_answer__of_all_members__complete),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
