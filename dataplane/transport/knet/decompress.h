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

/** Counters; written by role data only. */
struct cn_decompress_stats {
	uint64_t rx_compressed;       /**< messages decompressed */
	uint64_t rx_compressed_bytes; /**< their bytes as received */
	uint64_t rx_original_bytes;   /**< their bytes after decompression */
	uint64_t rx_drop_method;      /**< messages of an unknown method */
	uint64_t rx_drop_library;     /**< their library was missing, or not loaded yet */
	uint64_t rx_drop_corrupt;     /**< damaged, empty, or too long */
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
 * @param ret_len length of the result, 1 to CN_DECOMPRESS_MAX
 * @return the result, valid until the next call; NULL: dropped and counted
 * @role data
 */
CN_MUST_CHECK const uint8_t *cn_decompress_message(struct cn_decompress *d, uint8_t method,
	const uint8_t *in, uint32_t len, uint32_t *ret_len);

/**
 * Marks a method as wanted ahead of its first message, so that none is dropped.
 *
 * @param name as in totem.knet_compression_model; NULL, "none" and unknown names do nothing
 * @role any
 */
void cn_decompress_want(struct cn_decompress *d, const char *name);

/**
 * Loads the libraries of the wanted methods. One that is missing is reported once, and tried again
 * after each further message.
 *
 * @param ret [cap] a line for the log: what is missing, and what to install
 * @return true: there is a line
 * @role control
 */
bool cn_decompress_load(struct cn_decompress *d, char *ret, uint32_t cap);

/** @return the counters, which live as long as d. @role data */
const struct cn_decompress_stats *cn_decompress_stats(const struct cn_decompress *d);

#endif
