/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compresses as a knet peer does, with the system's libraries.
 */
#ifndef CN_TEST_COMPRESS_H
#define CN_TEST_COMPRESS_H

#include "dataplane/transport/knet/decompress.h"

#include <stddef.h>

/**
 * Compresses in [len]; aborts if the method's library is missing or out [cap] is too short.
 *
 * @return bytes of the result
 * @role any
 */
uint32_t cn_test_compress(
	enum cn_decompress_method method, const void *in, size_t len, void *out, size_t cap);

#endif
