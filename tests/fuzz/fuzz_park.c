/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The PARK packet, with and without an offer. Whatever is decoded lies within the input, and is the
 * same after it has been encoded again. fuzz_totem.c gives such packets to a running ring.
 */
#include "tests/fuzz/fuzz.h"

#include "dataplane/totem/park_wire.h"
#include "dataplane/totem/ring.h"
#include "rings/base/assert.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t again[CN_PARK_WIRE_BYTES(CN_WIRE_RTR_MAX) + CN_PARK_WIRE_OFFER_BYTES(CN_OFFER_MAX)];
	struct cn_park_packet m;
	struct cn_park_packet m2;

	if (cn_park_wire_decode(data, size, &m) != CN_OK || m.nodeid == 0) {
		return 0;
	}
	cn_assert(cn_park_wire_len(&m) <= size);
	if (m.offer == NULL) {
		m.flags &= ~(uint32_t)CN_PARK_OFFER; /* one in the other byte order is not taken */
	} else {
		cn_assert(m.offer_len <= CN_OFFER_MAX && m.offer + m.offer_len == data + size);
	}
	cn_park_wire_encode(&m, again);
	cn_assert(cn_park_wire_decode(again, cn_park_wire_len(&m), &m2) == CN_OK);
	cn_assert(m2.flags == m.flags && m2.seq == m.seq && m2.n_missing == m.n_missing);
	cn_assert(m.offer == NULL ||
		  (m2.offer_len == m.offer_len && memcmp(m2.offer, m.offer, m.offer_len) == 0));
	return 0;
}
