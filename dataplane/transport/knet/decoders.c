/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The decoders; see decoders.h. The headers of zlib, liblzma and libbz2 supply their structs. The
 * other libraries are called with plain arguments, so they are not needed for the build.
 */
#include "dataplane/transport/knet/decoders.h"

#define ZLIB_CONST
#include <bzlib.h>
#include <lzma.h>
#include <string.h>
#include <zlib.h>

/** The library's function number idx, with the type that its header declares. */
#define FUNCTION(lib, idx, name) ((__typeof__(&(name)))(lib)->symbol[idx])

/* The libraries allocate from the scratch memory, which is reused for the next message. */

static void *scratch_alloc(void *work, size_t n, size_t size)
{
	struct cn_decoder_work *w = work;
	size_t at = (w->used + 15) & ~(size_t)15;
	size_t len;

	if (__builtin_mul_overflow(n, size, &len) || len > sizeof w->scratch - at) {
		return NULL;
	}
	w->used = at + len;
	return w->scratch + at;
}

static void scratch_free(void *work, void *p)
{
	(void)work;
	(void)p;
}

static void *zlib_alloc(void *work, unsigned n, unsigned size)
{
	return scratch_alloc(work, n, size);
}

static void *bzip2_alloc(void *work, int n, int size)
{
	return scratch_alloc(work, (size_t)n, (size_t)size);
}

static size_t zlib_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	z_stream s = {.next_in = in,
		.avail_in = len,
		.next_out = w->out,
		.avail_out = sizeof w->out,
		.zalloc = zlib_alloc,
		.zfree = scratch_free,
		.opaque = w};

	if (FUNCTION(lib, 0, inflateInit_)(&s, ZLIB_VERSION, (int)sizeof s) != Z_OK ||
		FUNCTION(lib, 1, inflate)(&s, Z_FINISH) != Z_STREAM_END) {
		return 0;
	}
	return s.total_out;
}

static size_t lz4_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	int (*decompress_safe)(const void *in, void *out, int len, int cap) = lib->symbol[0];
	int n = decompress_safe(in, w->out, (int)len, (int)sizeof w->out);

	return n > 0 ? (size_t)n : 0;
}

static size_t lzo_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	int (*decompress_safe)(const void *in, size_t len, void *out, size_t *n, void *unused) =
		lib->symbol[0];
	size_t n = sizeof w->out;

	return decompress_safe(in, len, w->out, &n, NULL) == 0 ? n : 0;
}

/**
 * An xz stream of one block, which is what knet sends. The block declares a dictionary of up to
 * 64 MiB, which the stream decoder would allocate. No match reaches further back than the result is
 * long, so the block is decoded by itself, with a dictionary of that size.
 */
static size_t lzma_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	const lzma_allocator allocator = {
		.alloc = scratch_alloc, .free = scratch_free, .opaque = w};
	lzma_filter filters[LZMA_FILTERS_MAX + 1];
	lzma_block block = {.filters = filters};
	lzma_stream_flags flags;
	size_t at = LZMA_STREAM_HEADER_SIZE;
	size_t n = 0;

	if (len <= at || FUNCTION(lib, 0, lzma_stream_header_decode)(&flags, in) != LZMA_OK) {
		return 0;
	}
	block.check = flags.check;
	block.header_size = lzma_block_header_size_decode((uint32_t)in[at]);
	if (in[at] == 0 || block.header_size > len - at ||
		FUNCTION(lib, 1, lzma_block_header_decode)(&block, &allocator, in + at) !=
			LZMA_OK ||
		filters[0].id != LZMA_FILTER_LZMA2) {
		return 0;
	}
	((lzma_options_lzma *)filters[0].options)->dict_size = CN_DECOMPRESS_MAX;
	at += block.header_size;
	if (FUNCTION(lib, 2, lzma_block_buffer_decode)(
		    &block, &allocator, in, &at, len, w->out, &n, sizeof w->out) != LZMA_OK) {
		return 0;
	}
	/* A zero begins the index; anything else would be a second block. */
	return at < len && in[at] == 0 ? n : 0;
}

/**
 * The fourth byte declares the block size, in units of 100,000 bytes, and the decoder allocates
 * four times that. One unit holds the longest result, so the decoder is given that header instead.
 * This also bounds its time.
 */
static size_t bzip2_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	char header[4] = {'B', 'Z', 'h', '1'};
	bz_stream s = {.next_in = header,
		.avail_in = sizeof header,
		.next_out = (char *)w->out,
		.avail_out = sizeof w->out,
		.bzalloc = bzip2_alloc,
		.bzfree = scratch_free,
		.opaque = w};

	if (len < sizeof header || memcmp(in, header, 3) != 0 ||
		FUNCTION(lib, 0, BZ2_bzDecompressInit)(&s, 0, 0) != BZ_OK ||
		FUNCTION(lib, 1, BZ2_bzDecompress)(&s) != BZ_OK) {
		return 0;
	}
	s.next_in = (char *)(uintptr_t)(in + sizeof header); /* libbz2 only reads it */
	s.avail_in = len - (uint32_t)sizeof header;
	return FUNCTION(lib, 1, BZ2_bzDecompress)(&s) == BZ_STREAM_END ? s.total_out_lo32 : 0;
}

static bool zstd_start(struct cn_decoder_library *lib)
{
	void *(*create)(void) = lib->symbol[0];

	lib->context = create();
	return lib->context != NULL;
}

static void zstd_stop(struct cn_decoder_library *lib)
{
	size_t (*destroy)(void *context) = lib->symbol[1];

	(void)destroy(lib->context);
}

/** One frame of the current format. The decoders of zstd's older formats would allocate. */
static size_t zstd_decode(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
	const uint8_t *in, uint32_t len)
{
	static const uint8_t magic[] = {0x28, 0xb5, 0x2f, 0xfd};
	size_t (*frame_len)(const void *in, size_t len) = lib->symbol[2];
	size_t (*decompress)(void *context, void *out, size_t cap, const void *in, size_t len) =
		lib->symbol[3];
	size_t n;

	if (len < sizeof magic || memcmp(in, magic, sizeof magic) != 0 ||
		frame_len(in, len) != len) {
		return 0;
	}
	n = decompress(lib->context, w->out, sizeof w->out, in, len);
	return n <= sizeof w->out ? n : 0; /* errors are negated codes */
}

const struct cn_decoder cn_decoders[CN_DECOMPRESS_METHOD_N] = {
	[CN_DECOMPRESS_ZLIB] = {"zlib", "libz.so.1", "zlib1g", {"inflateInit_", "inflate"},
		.decode = zlib_decode},
	[CN_DECOMPRESS_LZ4] = {"lz4", "liblz4.so.1", "liblz4-1", {"LZ4_decompress_safe"},
		.decode = lz4_decode},
	[CN_DECOMPRESS_LZ4HC] = {"lz4hc", "liblz4.so.1", "liblz4-1", {"LZ4_decompress_safe"},
		.decode = lz4_decode},
	[CN_DECOMPRESS_LZO2] = {"lzo2", "liblzo2.so.2", "liblzo2-2", {"lzo1x_decompress_safe"},
		.decode = lzo_decode},
	[CN_DECOMPRESS_LZMA] = {"lzma", "liblzma.so.5", "liblzma5",
		{"lzma_stream_header_decode", "lzma_block_header_decode",
			"lzma_block_buffer_decode"},
		.decode = lzma_decode},
	[CN_DECOMPRESS_BZIP2] = {"bzip2", "libbz2.so.1", "libbz2-1.0",
		{"BZ2_bzDecompressInit", "BZ2_bzDecompress"}, .decode = bzip2_decode},
	[CN_DECOMPRESS_ZSTD] = {"zstd", "libzstd.so.1", "libzstd1",
		{"ZSTD_createDCtx", "ZSTD_freeDCtx", "ZSTD_findFrameCompressedSize",
			"ZSTD_decompressDCtx"},
		.start = zstd_start, .stop = zstd_stop, .decode = zstd_decode},
};
