/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reading a configuration with eight links: parse, checks, cmap and print. The argument is the
 * number of nodes; the rate in bytes should not fall as it grows.
 */
#include "perf/bench.h"
#include "rings/base/assert.h"
#include "tests/unit/support/large_conf.h"

#include <stdlib.h>
#include <string.h>

static void read_whole(struct cn_bench *b)
{
	char *text = cn_large_conf_text((unsigned)cn_bench_arg(b));

	cn_assert(text != NULL);
	while (cn_bench_batch(b, 1)) {
		bool ok = cn_large_conf_read(text);
		cn_assert(ok);
	}
	cn_bench_bytes(b, strlen(text));
	free(text);
}

const struct cn_bench_case cn_bench_conf[] = {
	{"conf/read", read_whole, 24},
	{"conf/read", read_whole, 96},
	{"conf/read", read_whole, 384},
	{NULL, NULL, 0},
};
