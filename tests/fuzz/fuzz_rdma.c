/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: what node 2 of two receives by RDMA with a key, on the fake fabric. The input is a
 * list of messages, each behind three bytes: FLAG_*, and its length, low byte first. A message that
 * is not sealed must not be delivered, and no buffer may be lost.
 */
#include "dataplane/transport/rdma/rdma_link.h"
#include "rings/base/assert.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/rdma/bed.h"

#include <string.h>

#define FLAG_SEALED   1U
#define FLAG_DATAGRAM 2U
#define LONGEST       900U

/** Lets the nodes connect again if the last input has ended their connection.
 * Node 1's epoch is 1. */
static void prepare(void)
{
	static const uint64_t first[CN_RDMA_STREAM_N];

	if (bed[1].t == NULL) {
		bed_reset();
		bed_share_key(1);
		bed_form(2, CN_RDMA_DATA_MULTICAST);
	}
	for (uint32_t i = 0; bed_connected(2) == 0; i++) {
		cn_assert(i < 5000);
		bed_turn(1);
	}
	bed[1].t->peer[0].replay.epoch = 0;
	cn_rdma_seal_expect(&bed[1].t->peer[0].replay, 1, first);
}

static void take(uint8_t flags, const uint8_t *data, uint32_t len)
{
	uint8_t bytes[LONGEST + CN_CRYPTO_OVERHEAD_MAX];
	struct cn_crypto_buf buf = {bytes + CN_CRYPTO_HEAD_MAX, len};

	memcpy(buf.data, data, len);
	if ((flags & FLAG_SEALED) != 0) {
		cn_crypto_seal(bed_keys[0].send, &buf, 1);
	}
	if ((flags & FLAG_DATAGRAM) != 0) {
		fabric_inject(0, 1, buf.data, buf.len, true, 1);
	} else {
		fabric_inject_rc(1, buf.data, buf.len);
	}
	bed_turn(1);
	cn_assert((flags & FLAG_SEALED) != 0 || (bed[1].n_got == 0 && bed_connected(2) == 1));
	for (uint32_t i = 0; i < bed[1].n_got; i++) {
		const struct cn_frame *f = bed[1].got[i];
		cn_assert(
			f->total <= CN_FRAME_MAX && f->len >= CN_MIN(f->total, CN_FRAME_HEAD_MIN));
	}
	bed_clear(2);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	prepare();
	while (size >= 3 && bed_connected(2) != 0) {
		size_t len = CN_MIN((size_t)data[1] | (size_t)data[2] << 8, size - 3);

		take(data[0], data + 3, (uint32_t)CN_MIN(len, LONGEST));
		data += 3 + len;
		size -= 3 + len;
	}
	if (bed_connected(2) != 0) {
		cn_rdma_link_drop_pieces(bed[1].t, bed[1].t->peer[0].link);
		bed_nothing_leaked(2);
	}
	return 0;
}
