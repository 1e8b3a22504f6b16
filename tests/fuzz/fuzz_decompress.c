/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: decompression. The input is a method's number, then a message. The result must be
 * within the bound, and must not depend on what was decoded before.
 */
#include "dataplane/transport/knet/decoders.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static struct cn_decompress *decompressor(void)
{
	static struct cn_decompress *d;
	char line[512];

	if (d == NULL) {
		d = cn_decompress_open();
		cn_assert(d != NULL);
		for (uint32_t m = CN_DECOMPRESS_ZLIB; m < CN_DECOMPRESS_METHOD_N; m++) {
			cn_decompress_want(d, cn_decoders[m].name);
		}
		cn_assert(!cn_decompress_load(d, line, sizeof line));
	}
	return d;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t first[CN_DECOMPRESS_MAX];
	struct cn_decompress *d = decompressor();
	uint32_t len = 0;
	uint32_t again = 0;

	if (size == 0) {
		return 0;
	}
	const uint8_t *out = cn_decompress_message(d, data[0], data + 1, (uint32_t)size - 1, &len);
	if (out != NULL) {
		cn_assert(len != 0 && len <= CN_DECOMPRESS_MAX);
		memcpy(first, out, len);
		memset((void *)(uintptr_t)out, 0xa5, len); /* a byte that is not written differs */
		out = cn_decompress_message(d, data[0], data + 1, (uint32_t)size - 1, &again);
		cn_assert(out != NULL && again == len && memcmp(first, out, len) == 0);
	}
	return 0;
}
