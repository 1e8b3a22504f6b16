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

bool cn_position_parse(const char *text, struct cn_log_point *ret)
{
	struct cn_typed_word word = CN_TYPED_START(text);
	struct cn_log_point point = {0};
	size_t n_digits;

	if (!cn_typed_next(&word)) {
		return false;
	}
	n_digits = strspn(word.text, "0123456789");
	if (word.len != n_digits + 1 + CHAIN_DIGITS || word.text[n_digits] != '-' ||
		strspn(word.text + n_digits + 1, "0123456789abcdefABCDEF") != CHAIN_DIGITS) {
		return false;
	}
	point.index = n_digits != 0 ? strtoull(word.text, NULL, 10) : 0;
	point.chain = strtoull(word.text + n_digits + 1, NULL, 16);
	if (point.index == 0 || point.index > INT64_MAX || cn_typed_next(&word)) {
		return false;
	}
	*ret = point;
	return true;
}
