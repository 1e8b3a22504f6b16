/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The only C++ of the benchmarks: registers the C tables with google-benchmark.
 */
#include "perf/bench.h"

#include <benchmark/benchmark.h>

#include <cstdio>
#include <cstdlib>
#include <string>

struct cn_bench {
	benchmark::State *state;
	int64_t arg;
};

bool cn_bench_batch(cn_bench *b, uint32_t n)
{
	return b->state->KeepRunningBatch(n);
}

int64_t cn_bench_arg(const cn_bench *b)
{
	return b->arg;
}

void cn_bench_bytes(cn_bench *b, uint64_t per_operation)
{
	b->state->SetBytesProcessed(
		static_cast<int64_t>(b->state->iterations() * per_operation));
}

void cn_bench_skip(cn_bench *b, const char *reason)
{
	b->state->SkipWithError(reason);
}

extern "C" [[noreturn]] void cn_assert_fail(const char *expr, const char *file, int line)
{
	std::fprintf(stderr, "%s:%d: broken invariant: %s\n", file, line, expr);
	std::abort();
}

static void add(const cn_bench_case *cases)
{
	for (const cn_bench_case *c = cases; c->name != nullptr; c++) {
		std::string name = c->name;
		if (c->arg != 0) {
			name += "/" + std::to_string(c->arg);
		}
		benchmark::RegisterBenchmark(name.c_str(), [c](benchmark::State &state) {
			cn_bench b = {&state, c->arg};
			c->run(&b);
			state.SetItemsProcessed(static_cast<int64_t>(state.iterations()));
		});
	}
}

int main(int argc, char **argv)
{
	add(cn_bench_totem);
	add(cn_bench_window);
	add(cn_bench_rings);
	add(cn_bench_wire);
	add(cn_bench_ipc);
	add(cn_bench_conf);
	benchmark::Initialize(&argc, argv);
	if (benchmark::ReportUnrecognizedArguments(argc, argv)) {
		return 2;
	}
	benchmark::RunSpecifiedBenchmarks();
	return 0;
}
