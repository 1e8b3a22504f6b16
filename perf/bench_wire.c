/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The codecs of what travels most: tokens and the headers of messages.
 */
#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/totem/wire.h"
#include "perf/bench.h"
#include "rings/base/assert.h"

#include <string.h>

static void token(struct cn_bench *b)
{
	struct cn_token t = {.nodeid = 1,
		.seq = 100,
		.token_seq = 7,
		.aru = 90,
		.aru_addr = 2,
		.ring = {.rep = 1, .seq = 5}};
	uint8_t buf[1024];

	while (cn_bench_batch(b, 64)) {
		for (uint32_t i = 0; i < 64; i++) {
			size_t len = cn_wire_token_encode(&t, buf, sizeof buf);
			enum cn_verdict v = cn_wire_token_decode(buf, len, &t);
			cn_assert(v == CN_OK);
		}
	}
}

static void cpg_mcast(struct cn_bench *b)
{
	struct cn_cpg_wire_mcast m = {.group = {.len = 5, .value = "bench"},
		.pid = 1,
		.nodeid = 1,
		.msg_len = 64,
		.len = 64};
	uint8_t buf[512] = {0};

	while (cn_bench_batch(b, 64)) {
		for (uint32_t i = 0; i < 64; i++) {
			size_t len = cn_cpg_wire_mcast_encode(&m, buf, sizeof buf);
			enum cn_verdict v = cn_cpg_wire_mcast_decode(buf, len + 64, false, &m);
			cn_assert(v == CN_OK);
		}
	}
}

const struct cn_bench_case cn_bench_wire[] = {
	{"wire/token_encode_decode", token, 0},
	{"wire/cpg_mcast_encode_decode", cpg_mcast, 0},
	{NULL, NULL, 0},
};
