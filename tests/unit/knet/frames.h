/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Settings and frames for the tests of a whole endpoint. Node n has the address 127.0.LINK.n.
 */
#ifndef CN_KNET_TEST_FRAMES_H
#define CN_KNET_TEST_FRAMES_H

#include "dataplane/transport/transport.h"
#include "dataplane/transport/vital.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
/* after the headers that it needs */
#include <cmocka.h>

static inline struct cn_addr address_of(uint32_t node, uint32_t link)
{
	return (struct cn_addr){.family = CN_FAMILY_IPV4,
		.port = 5405,
		.bytes = {127, 0, (uint8_t)link, (uint8_t)node}};
}

static inline struct cn_link_conf link_at(struct cn_addr local)
{
	return (struct cn_link_conf){
		.local = local, .ping_interval_ns = CN_SEC(60), .ping_timeout_ns = CN_SEC(120)};
}

static inline struct cn_pool *pool_open(void)
{
	struct cn_pool_conf conf = {.n = 512, .n_reserve = 1, .elem_size = CN_POOL_ELEM};

	return cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&conf)), &conf);
}

static inline void pool_close(struct cn_pool *pool)
{
	assert_int_equal(cn_pool_fini(pool), 0);
	free(pool);
}

/** A message of that type and without a target, of at least 16 bytes, which depend on len. */
static inline struct cn_frame *frame_of(struct cn_pool *pool, uint8_t type, uint32_t len)
{
	static uint8_t bytes[65536];
	struct cn_frame *f = cn_pool_alloc(pool, len, CN_POOL_NORMAL);
	uint16_t magic = CN_VITAL_MAGIC;

	assert_non_null(f);
	for (uint32_t i = 16; i < len; i++) {
		bytes[i] = (uint8_t)(i + i / 251 + len);
	}
	memcpy(bytes, &magic, sizeof magic);
	bytes[CN_PACKET_TYPE_AT] = type;
	cn_frame_fill(f, 0, bytes, len);
	return f;
}

#endif
