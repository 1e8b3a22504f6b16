/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Loads the decoders' libraries on demand and hands messages to them; see decompress.h.
 */
#include "dataplane/transport/knet/decompress.h"

#include "dataplane/transport/knet/decoders.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

struct method {
	bool met;      /**< the poll thread has seen a message of it */
	bool wanted;   /**< atomic */
	bool loaded;   /**< atomic; from then on `library` is constant */
	bool reported; /**< the log has said that the library is missing */
	struct cn_decoder_library library;
};

struct cn_decompress {
	struct method method[CN_DECOMPRESS_METHOD_N];
	struct cn_decoder_work work;
};

struct cn_decompress *cn_decompress_open(void)
{
	return calloc(1, sizeof(struct cn_decompress));
}

void cn_decompress_close(struct cn_decompress *d)
{
	for (uint32_t i = 0; d != NULL && i < CN_DECOMPRESS_METHOD_N; i++) {
		struct method *m = &d->method[i];

		if (m->loaded && cn_decoders[i].stop != NULL) {
			cn_decoders[i].stop(&m->library);
		}
		if (m->loaded) {
			(void)dlclose(m->library.handle);
		}
	}
	free(d);
}

enum cn_decompress_result cn_decompress_message(struct cn_decompress *d, uint8_t method,
	const uint8_t *in, uint32_t len, const uint8_t **ret, uint32_t *ret_len)
{
	if (method == CN_DECOMPRESS_NONE || method >= CN_DECOMPRESS_METHOD_N || len == 0) {
		return CN_DECOMPRESS_INVALID;
	}
	struct method *m = &d->method[method];
	/* Pairs with the release in cn_decompress_load(). */
	if (!__atomic_load_n(&m->loaded, __ATOMIC_ACQUIRE)) {
		bool first = !m->met;

		m->met = true;
		__atomic_store_n(&m->wanted, true, __ATOMIC_RELAXED);
		return first ? CN_DECOMPRESS_FIRST : CN_DECOMPRESS_LIBRARY;
	}
	d->work.used = 0;
	size_t n = cn_decoders[method].decode(&m->library, &d->work, in, len);
	if (n == 0) {
		return CN_DECOMPRESS_INVALID;
	}
	*ret = d->work.out;
	*ret_len = (uint32_t)n;
	return CN_DECOMPRESS_DONE;
}

/** @param why [cap] the cause, on failure */
static bool load(const struct cn_decoder *c, struct cn_decoder_library *lib, char *why, size_t cap)
{
	bool complete;

	lib->handle = dlopen(c->file, RTLD_NOW | RTLD_LOCAL);
	complete = lib->handle != NULL;
	for (uint32_t i = 0; complete && i < CN_DECODER_SYMBOLS && c->symbols[i] != NULL; i++) {
		lib->symbol[i] = dlsym(lib->handle, c->symbols[i]);
		complete = lib->symbol[i] != NULL;
	}
	if (complete && (c->start == NULL || c->start(lib))) {
		return true;
	}
	// NOLINTNEXTLINE(concurrency-mt-unsafe): glibc's dlerror() is per thread
	(void)snprintf(why, cap, "%s", complete ? "out of memory" : dlerror());
	if (lib->handle != NULL) {
		(void)dlclose(lib->handle);
	}
	return false;
}

bool cn_decompress_load(struct cn_decompress *d, char *ret, uint32_t cap)
{
	char why[200];

	for (uint32_t i = CN_DECOMPRESS_ZLIB; i < CN_DECOMPRESS_METHOD_N; i++) {
		const struct cn_decoder *c = &cn_decoders[i];
		struct method *m = &d->method[i];

		if (__atomic_load_n(&m->loaded, __ATOMIC_RELAXED) ||
			!__atomic_exchange_n(&m->wanted, false, __ATOMIC_RELAXED)) {
			continue;
		}
		if (load(c, &m->library, why, sizeof why)) {
			__atomic_store_n(&m->loaded, true, __ATOMIC_RELEASE);
		} else if (!m->reported) {
			m->reported = true;
			(void)snprintf(ret, cap,
				"messages compressed with %s are dropped (%s); install the package "
				"%s, or remove totem.knet_compression_model on all nodes",
				c->name, why, c->package);
			return true;
		}
	}
	return false;
}
