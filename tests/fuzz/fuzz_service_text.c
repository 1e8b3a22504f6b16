/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzz target: text that people give: a list of addresses, a position, an access file, a name. */
#include "ipc-shm/lib/coronet/service/access_file.h"
#include "ipc-shm/lib/coronet/service/address.h"
#include "ipc-shm/lib/coronet/service/position.h"
#include "ipc-shm/lib/coronet/service/typed_text.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

/** Any bytes, once they are quoted, give a right to exactly that name, or to none. */
static void check_access(const char *text, size_t size)
{
	char line[sizeof "read " + CN_IDENTITY_QUOTED_MAX] = "read ";
	struct cn_service_identity name = {0};
	struct cn_access rules = {0};
	char why[256] = "";
	bool is_taken;

	cn_assert(cn_access_parse(text, size, &rules, why, sizeof why) == (why[0] == '\0'));
	cn_access_free(&rules);
	(void)cn_identity_quote(text, size, line + strlen(line));
	is_taken = cn_access_parse(line, strlen(line), &rules, why, sizeof why);
	cn_assert(is_taken == (cn_identity_fault(text, size) == NULL));
	memcpy(name.name, text, CN_MIN(size, sizeof name.name));
	cn_assert(cn_access_right_of(&rules, &name) == (is_taken ? CN_RIGHT_READ : CN_RIGHT_NONE));
	cn_access_free(&rules);
}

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
	check_access(text, size);
	free(text);
	return 0;
}
