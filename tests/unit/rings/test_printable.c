/* SPDX-License-Identifier: BSD-3-Clause */
/* The filter for names: UTF-8 stays, controls and invalid sequences do not. */
#include "rings/base/printable.h"

#include "rings/base/bits.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void filter__any_bytes__only_printable_utf8_stays(void **state)
{
	static const char *const cases[][2] = {
		{"plain ~", "plain ~"}, {"Zürich 台帳 😀", "Zürich 台帳 😀"},
		{"\x1b[2J\n\x7f", "?[2J__"},
		{"\xc2\x9b", "__"},             /* the one-character escape of C1 */
		{"\xe2\x80\xa8", "___"},        /* line separator */
		{"\xc0\xaf", "__"},             /* overlong */
		{"\xed\xa0\x80", "___"},        /* surrogate */
		{"\xf4\x90\x80\x80", "____"},   /* above the last code point */
		{"\xf8\x90\x80\x80", "____"},   /* no lead byte */
		{"caf\xe9 \xe5\x8f", "caf? __"} /* Latin-1; cut off */
	};
	char text[32];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		size_t len = (size_t)snprintf(text, sizeof text, "%s", cases[i][0]);

		cn_printable_filter(text, len);
		for (size_t at = 0; at <= len; at++) { /* '_' avoids trigraphs */
			assert_int_equal(text[at], cases[i][1][at] == '_' ? '?' : cases[i][1][at]);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(filter__any_bytes__only_printable_utf8_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
