/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The decoders behind decompress.h: for each format, its library and how that is called.
 */
#ifndef CN_KNET_DECODERS_H
#define CN_KNET_DECODERS_H

#include "dataplane/transport/knet/decompress.h"

#include <stddef.h>

/** Most functions that a decoder needs of its library. */
#define CN_DECODER_SYMBOLS 4u
/** Working memory for one message [bytes]. bzip2 needs the most: 400,000 and 64 KiB of tables. */
#define CN_DECODER_SCRATCH (512u * 1024u)

/** A loaded library. */
struct cn_decoder_library {
	void *handle;
	void *symbol[CN_DECODER_SYMBOLS]; /**< in the order of cn_decoder.symbols */
	void *context;                    /**< made by cn_decoder.start */
};

/** The memory in which one message is decoded. */
struct cn_decoder_work {
	size_t used; /**< of scratch; set to 0 for each message */
	_Alignas(16) uint8_t scratch[CN_DECODER_SCRATCH];
	uint8_t out[CN_DECOMPRESS_MAX];
};

/** One method. */
struct cn_decoder {
	const char *name;    /**< as in totem.knet_compression_model */
	const char *file;    /**< the library's soname */
	const char *package; /**< Debian's */
	const char *symbols[CN_DECODER_SYMBOLS];
	/** Makes the context. NULL: it needs none. @return false: out of memory. @role control */
	bool (*start)(struct cn_decoder_library *lib);
	/** Frees the context. NULL: it has none. @role control */
	void (*stop)(struct cn_decoder_library *lib);
	/** Decodes in [len] into w->out. @return bytes; 0: damaged or too long. @role data */
	size_t (*decode)(const struct cn_decoder_library *lib, struct cn_decoder_work *w,
		const uint8_t *in, uint32_t len);
};

/** By enum cn_decompress_method; that of CN_DECOMPRESS_NONE is empty. */
extern const struct cn_decoder cn_decoders[CN_DECOMPRESS_METHOD_N];

#endif
