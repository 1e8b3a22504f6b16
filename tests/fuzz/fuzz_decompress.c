/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: decompression. The input is a method's number, then a message. The result must be
 * within the bound, and must not depend on what was decoded before.
 */
#include "dataplane/transport/knet/decompress.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static bool decompress(const uint8_t *data, size_t size, const uint8_t **ret, uint32_t *ret_len)
{
	static struct cn_decompress *d;
	enum cn_decompress_result r;
	char line[512];

	d = d != NULL ? d : cn_decompress_open();
	cn_assert(d != NULL);
	while ((r = cn_decompress_message(d, data[0], data + 1, (uint32_t)size - 1, ret,
			ret_len)) == CN_DECOMPRESS_FIRST) {
		(void)cn_decompress_load(d, line, sizeof line); /* the next result tells */
	}
	cn_assert(r != CN_DECOMPRESS_LIBRARY);
	return r == CN_DECOMPRESS_DONE;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t first[CN_DECOMPRESS_MAX];
	const uint8_t *out = NULL;
	uint32_t len = 0;
	uint32_t again = 0;

	if (size != 0 && decompress(data, size, &out, &len)) {
		cn_assert(len != 0 && len <= CN_DECOMPRESS_MAX);
		memcpy(first, out, len);
		memset((void *)(uintptr_t)out, 0xa5, len); /* a byte that is not written differs */
		bool done = decompress(data, size, &out, &again);
		cn_assert(done && again == len && memcmp(first, out, len) == 0);
	}
	return 0;
}
