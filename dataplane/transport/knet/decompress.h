/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decompresses the messages of knet peers that are set to compress. Coronet never compresses.
 *
 * Few clusters compress, so no library is linked. The poll thread marks a method as wanted when it
 * first meets it and drops that message, which Totem retransmits; the control thread then loads the
 * library. Decoding allocates nothing and needs a fixed amount of memory, whatever window or block
 * size a message declares.
 */
#ifndef CN_KNET_DECOMPRESS_H
#define CN_KNET_DECOMPRESS_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** Longest result [bytes]: the longest message of knet. */
#define CN_DECOMPRESS_MAX 65536u

/** The methods, numbered as in the header of a data packet. */
enum cn_decompress_method {
	CN_DECOMPRESS_NONE,
	CN_DECOMPRESS_ZLIB,
	CN_DECOMPRESS_LZ4,
	CN_DECOMPRESS_LZ4HC,
	CN_DECOMPRESS_LZO2,
	CN_DECOMPRESS_LZMA,
	CN_DECOMPRESS_BZIP2,
	CN_DECOMPRESS_ZSTD,
	CN_DECOMPRESS_METHOD_N
};

/** What became of a message. */
enum cn_decompress_result {
	CN_DECOMPRESS_DONE,
	CN_DECOMPRESS_FIRST,   /**< the first of its method: cn_decompress_load() should run soon */
	CN_DECOMPRESS_LIBRARY, /**< its library is missing, or not loaded yet */
	CN_DECOMPRESS_INVALID  /**< an unknown method; or it is damaged, empty or too long */
};

struct cn_decompress;

/** @return a decompressor without any library; NULL: out of memory. @role control */
CN_MUST_CHECK struct cn_decompress *cn_decompress_open(void);

/** Frees it and unloads its libraries; NULL is fine. @role control, after the poll thread */
void cn_decompress_close(struct cn_decompress *d);

/**
 * Decompresses one whole message.
 *
 * @param method  as received; any value
 * @param in      [len] untrusted
 * @param ret     the result, valid until the next call
 * @param ret_len its length, 1 to CN_DECOMPRESS_MAX
 * @return any result
 * @role data
 */
CN_MUST_CHECK enum cn_decompress_result cn_decompress_message(struct cn_decompress *d,
	uint8_t method, const uint8_t *in, uint32_t len, const uint8_t **ret, uint32_t *ret_len);

/**
 * Loads the libraries of the wanted methods. One that is missing is reported once, and tried again
 * after each further message.
 *
 * @param ret [cap] a line for the log: what is missing, and what to install
 * @return true: there is a line
 * @role control
 */
bool cn_decompress_load(struct cn_decompress *d, char *ret, uint32_t cap);

#endif
