/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads positions; see position.h. */
#include "ipc-shm/lib/coronet/service/position.h"

#include "ipc-shm/lib/coronet/service/typed_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHAIN_DIGITS 16u

const char *cn_position_format(const struct cn_entry *entry, char ret[CORONET_POSITION_MAX])
{
	(void)snprintf(
		ret, CORONET_POSITION_MAX, "%" PRIu64 "-%016" PRIx64, entry->index, entry->chain);
	return ret;
}

void cn_position_format_result(struct cn_result_point point, char ret[CORONET_RESULT_POSITION_MAX])
{
	(void)snprintf(ret, CORONET_RESULT_POSITION_MAX, "%" PRIu64 ".%" PRIu64 "-%016" PRIx64,
		point.index, point.number, point.chain);
}

/** Moves *at behind a positive decimal number and its separator. @return false if there is none */
static bool take_number(const char **at, char separator, uint64_t *ret)
{
	const size_t n_digits = strspn(*at, "0123456789");

	if (n_digits == 0 || (*at)[n_digits] != separator) {
		return false;
	}
	*ret = strtoull(*at, NULL, 10);
	*at += n_digits + 1;
	return *ret != 0 && *ret <= INT64_MAX;
}

static bool parse(const char *text, bool has_number, struct cn_result_point *ret)
{
	struct cn_typed_word word = CN_TYPED_START(text);
	const char *at;

	if (!cn_typed_next(&word)) {
		return false;
	}
	at = word.text;
	if (!take_number(&at, has_number ? '.' : '-', &ret->index) ||
		(has_number && !take_number(&at, '-', &ret->number)) ||
		word.len != (size_t)(at - word.text) + CHAIN_DIGITS ||
		strspn(at, "0123456789abcdefABCDEF") != CHAIN_DIGITS) {
		return false;
	}
	ret->chain = strtoull(at, NULL, 16);
	return !cn_typed_next(&word);
}

bool cn_position_parse(const char *text, struct cn_log_point *ret)
{
	struct cn_result_point point;

	if (!parse(text, false, &point)) {
		return false;
	}
	*ret = (struct cn_log_point){.index = point.index, .chain = point.chain};
	return true;
}

bool cn_position_parse_result(const char *text, struct cn_result_point *ret)
{
	return parse(text, true, ret);
}
