/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: what node 2 of two receives on and about a bulk connection, on the fake fabric. The
 * first byte counts the words of the handshake that come last, four bytes each. Between them is a
 * bundle, in the clear. Only direct datagrams within it may be delivered, and no buffer may be
 * lost. fuzz_rdma.c has the parser of sealed messages.
 */
#include "dataplane/transport/vital.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/rdma/bed.h"

static void take_bundle(const uint8_t *data, uint32_t len)
{
	uint32_t delivered = 0;

	fabric_inject_bulk(1, data, len);
	do {
		bed_clear(2);
		bed_turn(1);
		for (uint32_t i = 0; i < bed[1].n_got; i++) {
			const struct cn_frame *f = bed[1].got[i];

			cn_assert(cn_vital_is_direct(f) &&
				  memmem(data, len, f->data, f->total) != NULL);
			delivered += 2 + f->total;
		}
	} while (bed[1].t->n_wc != 0);
	cn_assert(delivered <= len);
	bed_nothing_leaked(2);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t n_words = size != 0 ? CN_MIN(data[0] % 4U, (size - 1) / 4) : 0;

	if (size == 0) {
		return 0;
	}
	if (bed[1].t == NULL) {
		bed_reset();
		bed_form(2, CN_RDMA_DATA_MULTICAST);
		bed_connect_bulk();
	}
	take_bundle(data + 1, (uint32_t)CN_MIN(size - 1 - 4 * n_words, CN_RDMA_BUNDLE_MAX));
	for (size_t i = n_words; i != 0; i--) {
		fabric_inject_rc(1, data + size - 4 * i, 4);
		bed_turn(2);
	}
	if (n_words != 0) {
		bed_turn(10);
		bed_end(); /* a peer that lies may leave the two sides in disagreement */
	}
	return 0;
}
