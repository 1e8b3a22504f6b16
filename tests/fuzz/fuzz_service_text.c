/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzz target: text that people give a client, as a list of addresses and as a position. */
#include "ipc-shm/lib/coronet/service/address.h"
#include "ipc-shm/lib/coronet/service/position.h"
#include "ipc-shm/lib/coronet/service/typed_text.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(1, size + 1);
	struct cn_log_point point;

	cn_assert(text != NULL);
	if (size != 0) {
		memcpy(text, data, size);
	}
	for (struct cn_typed_word word = CN_TYPED_START(text); cn_typed_next(&word);) {
		struct cn_service_address address;
		char why[256] = "";

		if (cn_service_address_parse(word.text, word.len, &address, why, sizeof why)) {
			cn_assert(strtoul(address.port, NULL, 10) - 1 < UINT16_MAX);
			cn_assert(strpbrk(address.host, ", \t\r\n") == NULL);
		} else {
			cn_assert(why[strlen(why) - 1] == '.');
		}
	}
	if (cn_position_parse(text, &point)) {
		const struct cn_entry entry = {.index = point.index, .chain = point.chain};
		char again[CORONET_POSITION_MAX];

		cn_assert(cn_position_parse(cn_position_format(&entry, again), &point));
		cn_assert(point.index == entry.index && point.chain == entry.chain);
	}
	free(text);
	return 0;
}
