/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decompression: every method against its library's own encoder, the bound on the result, and
 * loading on demand. dlopen() is wrapped, so that a library can be missing.
 */
#include "dataplane/transport/knet/decoders.h"
#include "tests/unit/transport/compress.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
/* after the headers that it needs */
#include <cmocka.h>

static uint8_t original[4 * CN_DECOMPRESS_MAX];
static uint8_t packed[5 * CN_DECOMPRESS_MAX];
static char line[512];
static bool missing;

void *__real_dlopen(const char *file, int flags);
void *__wrap_dlopen(const char *file, int flags);
void *__wrap_dlopen(const char *file, int flags)
{
	return __real_dlopen(missing ? "libabsent.so.0" : file, flags);
}

static int setup(void **state)
{
	missing = false;
	*state = cn_decompress_open();
	return *state == NULL;
}

static int teardown(void **state)
{
	cn_decompress_close(*state);
	return 0;
}

/** Decompresses `packed`; a result must be the first len bytes of `original`. */
static enum cn_decompress_result unpack(
	struct cn_decompress *d, uint8_t method, uint32_t packed_len, uint32_t len)
{
	const uint8_t *out = NULL;
	uint32_t n = 0;
	enum cn_decompress_result r =
		cn_decompress_message(d, method, packed, packed_len, &out, &n);

	if (r == CN_DECOMPRESS_DONE) {
		assert_int_equal(n, len);
		assert_memory_equal(out, original, len);
	}
	return r;
}

static void load_all(struct cn_decompress *d)
{
	for (uint32_t m = CN_DECOMPRESS_ZLIB; m < CN_DECOMPRESS_METHOD_N; m++) {
		assert_int_equal(unpack(d, (uint8_t)m, 1, 0), CN_DECOMPRESS_FIRST);
	}
	assert_false(cn_decompress_load(d, line, sizeof line));
}

/** Compresses len bytes in runs of four, which bzip2's first stage lengthens the most. */
static uint32_t pack(uint8_t method, uint32_t len)
{
	for (uint32_t i = 0; i < len; i++) {
		original[i] = (uint8_t)((i / 4) * (i / 4096 * 2 + 1));
	}
	return cn_test_compress(method, original, len, packed, sizeof packed);
}

static void message__each_method_up_to_the_bound__is_the_original(void **state)
{
	static const uint32_t lens[] = {1, 1400, CN_DECOMPRESS_MAX};
	struct cn_decompress *d = *state;

	load_all(d);
	for (uint8_t m = CN_DECOMPRESS_ZLIB; m < (uint8_t)CN_DECOMPRESS_METHOD_N; m++) {
		for (uint32_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
			assert_int_equal(
				unpack(d, m, pack(m, lens[i]), lens[i]), CN_DECOMPRESS_DONE);
		}
	}
}

static void message__too_long_cut_or_empty__is_dropped_and_the_next_is_read(void **state)
{
	struct cn_decompress *d = *state;

	load_all(d);
	for (uint8_t m = CN_DECOMPRESS_ZLIB; m < (uint8_t)CN_DECOMPRESS_METHOD_N; m++) {
		assert_int_equal(
			unpack(d, m, pack(m, CN_DECOMPRESS_MAX + 1), 0), CN_DECOMPRESS_INVALID);
		assert_int_equal(unpack(d, m, pack(m, sizeof original), 0), CN_DECOMPRESS_INVALID);
		uint32_t n = pack(m, 1400);
		assert_int_equal(unpack(d, m, n / 2, 0), CN_DECOMPRESS_INVALID);
		assert_int_equal(unpack(d, m, 0, 0), CN_DECOMPRESS_INVALID);
		assert_int_equal(unpack(d, m, n, 1400), CN_DECOMPRESS_DONE);
	}
}

static void message__unknown_method__is_dropped(void **state)
{
	struct cn_decompress *d = *state;

	assert_int_equal(unpack(d, CN_DECOMPRESS_NONE, 10, 0), CN_DECOMPRESS_INVALID);
	assert_int_equal(unpack(d, CN_DECOMPRESS_METHOD_N, 10, 0), CN_DECOMPRESS_INVALID);
}

static void load__after_a_message__loads_that_method_only(void **state)
{
	struct cn_decompress *d = *state;
	uint32_t n = pack(CN_DECOMPRESS_LZ4, 500);

	assert_int_equal(unpack(d, CN_DECOMPRESS_LZ4, n, 500), CN_DECOMPRESS_FIRST);
	assert_false(cn_decompress_load(d, line, sizeof line));
	assert_int_equal(unpack(d, CN_DECOMPRESS_LZ4, n, 500), CN_DECOMPRESS_DONE);
	assert_int_equal(unpack(d, CN_DECOMPRESS_ZLIB, pack(CN_DECOMPRESS_ZLIB, 500), 500),
		CN_DECOMPRESS_FIRST);
}

static void load__library_is_missing__says_so_once_and_finds_it_later(void **state)
{
	struct cn_decompress *d = *state;
	uint32_t n = pack(CN_DECOMPRESS_ZSTD, 500);

	missing = true;
	assert_int_equal(unpack(d, CN_DECOMPRESS_ZSTD, n, 500), CN_DECOMPRESS_FIRST);
	assert_true(cn_decompress_load(d, line, sizeof line));
	assert_non_null(strstr(line, "compressed with zstd are dropped (libabsent.so.0"));
	assert_non_null(strstr(line, "install the package libzstd1"));
	assert_int_equal(unpack(d, CN_DECOMPRESS_ZSTD, n, 500), CN_DECOMPRESS_LIBRARY);
	assert_false(cn_decompress_load(d, line, sizeof line));

	missing = false;
	assert_int_equal(unpack(d, CN_DECOMPRESS_ZSTD, n, 500), CN_DECOMPRESS_LIBRARY);
	assert_false(cn_decompress_load(d, line, sizeof line));
	assert_int_equal(unpack(d, CN_DECOMPRESS_ZSTD, n, 500), CN_DECOMPRESS_DONE);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(message__each_method_up_to_the_bound__is_the_original),
		CASE(message__too_long_cut_or_empty__is_dropped_and_the_next_is_read),
		CASE(message__unknown_method__is_dropped),
		CASE(load__after_a_message__loads_that_method_only),
		CASE(load__library_is_missing__says_so_once_and_finds_it_later),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
