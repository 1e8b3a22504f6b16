/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the operations in a service's entries, without a cluster. Each entry of the input is
 * a byte for its kind, a byte for its length, and its data. They are read, and applied in order.
 */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/sessions_use.h"

#include <stdlib.h>

/** The entry has its exact size, so AddressSanitizer sees a read behind it. */
static void try_entry(struct cn_sessions *all, const struct cn_entry *header, const uint8_t *data)
{
	struct cn_entry *entry = malloc(sizeof *entry + header->len);
	const struct cn_service_op *op;
	struct coronet_write write;

	cn_assert(entry != NULL);
	*entry = *header;
	memcpy(entry + 1, data, entry->len);
	op = cn_service_op_of(entry);
	cn_assert(op == NULL || (entry->kind == CN_ENTRY_SERVICE && entry->len >= sizeof *op));
	if (cn_service_write_of(entry, &write)) {
		cn_assert((const uint8_t *)write.data + write.len ==
			  (const uint8_t *)cn_entry_data(entry) + entry->len);
		cn_assert((write.kind == CORONET_WRITE_PLAIN) == (op == NULL));
		cn_assert(write.kind != CORONET_WRITE_SESSION_END ||
			  (write.cause >= CORONET_SESSION_CLOSED &&
				  write.cause <= CORONET_SESSION_REVOKED));
	}
	cn_fuzz_sessions_apply(all, entry);
	free(entry);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_sessions all = CN_FUZZ_SESSIONS;
	struct cn_entry header = {0};

	for (size_t at = 0; size - at >= 2; at += 2 + header.len) {
		header.time_ns = ++header.index;
		header.kind = CN_ENTRY_WRITE + data[at] % 4u;
		header.len = (uint32_t)CN_MIN((size_t)data[at + 1], size - at - 2);
		/* cn_entry_at() admits an upgrade of this length only. */
		if (data[at] >= 0x80 && header.len == sizeof(struct cn_upgrade)) {
			header.kind = CN_ENTRY_UPGRADE;
		}
		try_entry(&all, &header, data + at + 2);
	}
	cn_fuzz_sessions_check_image(&all);
	cn_sessions_reset(&all);
	return 0;
}
