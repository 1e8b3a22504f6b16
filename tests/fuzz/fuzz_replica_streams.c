/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the datagrams between durable replicas. A group writes, and a follower falls behind
 * and catches up. Each three bytes of the input let so many datagrams pass, and then name a byte of
 * the next and the bits to flip in it; without bits, that datagram is lost. Damage can mislead the
 * replicas, or end one with an error; it must not break an invariant, crash or hang them.
 */
#include "ipc-shm/replication/consensus/direct/datagram.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/durable/bed.h"

static const uint8_t *input, *input_end;
static uint32_t n_passed;

static bool damage(struct cn_bed_replica *to, void *data, size_t len)
{
	(void)to;
	if (input_end - input < 3 || n_passed++ < input[0]) {
		return false;
	}
	((uint8_t *)data)[input[1] % len] ^= input[2];
	n_passed = 0;
	input += 3;
	return input[-1] == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t write[400];
	struct cn_datagram decoded;

	if (cn_datagram_decode(data, size, &decoded)) {
		return 0;
	}
	cn_bed_open(3);
	bed.limits.batch = 1024;
	bed.limits.window = bed.limits.stream = 4096;
	bed.limits.cache = bed.limits.sequenced = 8192;
	bed.limits.log_min = 60000;
	input = data;
	input_end = data + size;
	n_passed = 0;
	bed.loses = damage;
	for (uint32_t i = 0; i < 3; i++) {
		cn_bed_start(&bed.replicas[i]);
	}
	for (uint32_t i = 0, n_written = 0; i < 30 && n_written < 24; i++) {
		bed.replicas[2].hangs = i > 2;
		cn_bed_run(0);
		n_written +=
			cn_durable_write(bed.replicas[i % 2].d, write, sizeof write, NULL) == CS_OK;
	}
	bed.replicas[2].hangs = false;
	cn_bed_run(CN_MS(1100));
	cn_bed_close();
	return 0;
}
