/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compresses as a knet peer does; see compress.h.
 */
#include "tests/unit/transport/compress.h"

#include "dataplane/transport/knet/decoders.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

struct job {
	const void *in;
	size_t len;
	void *out;
	size_t cap;
};

static size_t zlib(void *function, struct job j)
{
	int (*compress)(void *, size_t *, const void *, size_t, int) = function;

	return compress(j.out, &j.cap, j.in, j.len, 9) == 0 ? j.cap : 0;
}

static size_t lz4(void *function, struct job j)
{
	int (*compress)(const void *, void *, int, int, int) = function;

	return (size_t)compress(j.in, j.out, (int)j.len, (int)j.cap, 9);
}

static size_t lzo(void *function, struct job j)
{
	static uint64_t memory[16384];
	int (*compress)(const void *, size_t, void *, size_t *, void *) = function;

	return compress(j.in, j.len, j.out, &j.cap, memory) == 0 ? j.cap : 0;
}

static size_t lzma(void *function, struct job j)
{
	int (*compress)(uint32_t, int, void *, const void *, size_t, void *, size_t *, size_t) =
		function;
	size_t n = 0;

	/* Level 3 declares a dictionary of 4 MiB; higher ones take long to set up. */
	return compress(3, 0, NULL, j.in, j.len, j.out, &n, j.cap) == 0 ? n : 0;
}

static size_t bzip2(void *function, struct job j)
{
	int (*compress)(void *, unsigned *, const void *, unsigned, int, int, int) = function;
	unsigned n = (unsigned)j.cap;

	return compress(j.out, &n, j.in, (unsigned)j.len, 9, 0, 0) == 0 ? n : 0;
}

static size_t zstd(void *function, struct job j)
{
	size_t (*compress)(void *, size_t, const void *, size_t, int) = function;

	return compress(j.out, j.cap, j.in, j.len, 19);
}

uint32_t cn_test_compress(
	enum cn_decompress_method method, const void *in, size_t len, void *out, size_t cap)
{
	static const struct {
		const char *symbol;
		size_t (*call)(void *function, struct job j);
	} encoders[CN_DECOMPRESS_METHOD_N] = {
		[CN_DECOMPRESS_ZLIB] = {"compress2", zlib},
		[CN_DECOMPRESS_LZ4] = {"LZ4_compress_fast", lz4},
		[CN_DECOMPRESS_LZ4HC] = {"LZ4_compress_HC", lz4},
		[CN_DECOMPRESS_LZO2] = {"lzo1x_1_compress", lzo},
		[CN_DECOMPRESS_LZMA] = {"lzma_easy_buffer_encode", lzma},
		[CN_DECOMPRESS_BZIP2] = {"BZ2_bzBuffToBuffCompress", bzip2},
		[CN_DECOMPRESS_ZSTD] = {"ZSTD_compress", zstd},
	};
	void *library = dlopen(cn_decoders[method].file, RTLD_NOW);
	void *function = library != NULL ? dlsym(library, encoders[method].symbol) : NULL;
	size_t n = 0;

	if (function != NULL) {
		n = encoders[method].call(function, (struct job){in, len, out, cap});
		(void)dlclose(library);
	}
	if (n == 0 || n > cap) {
		(void)fprintf(stderr, "%s does not compress\n", cn_decoders[method].file);
		abort();
	}
	return (uint32_t)n;
}
