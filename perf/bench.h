/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Micro-benchmarks in C: each file exports a table of cases, bench_main.cc hands them to
 * google-benchmark. A case works in batches, so that the shim costs next to nothing:
 *
 *     static void put_get(struct cn_bench *b)
 *     {
 *             ... set up ...
 *             while (cn_bench_batch(b, 64)) {
 *                     for (int i = 0; i < 64; i++) { one operation }
 *             }
 *     }
 */
#ifndef CN_BENCH_H
#define CN_BENCH_H

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A running case. */
struct cn_bench;

/** One case. A table ends with a name of NULL. */
struct cn_bench_case {
	const char *name;
	void (*run)(struct cn_bench *b);
	int64_t arg; /**< cn_bench_arg(); shown behind the name unless 0 */
};

/** True: do n operations more. */
bool cn_bench_batch(struct cn_bench *b, uint32_t n);
/** The argument of the case. */
int64_t cn_bench_arg(const struct cn_bench *b);
/** Bytes that one operation handles, for the rate. Called once, at the end. */
void cn_bench_bytes(struct cn_bench *b, uint64_t per_operation);
/** Ends the case with a reason: it cannot run here. */
void cn_bench_skip(struct cn_bench *b, const char *reason);

extern const struct cn_bench_case cn_bench_totem[];
extern const struct cn_bench_case cn_bench_window[];
extern const struct cn_bench_case cn_bench_rings[];
extern const struct cn_bench_case cn_bench_wire[];
extern const struct cn_bench_case cn_bench_ipc[];
extern const struct cn_bench_case cn_bench_conf[];

#ifdef __cplusplus
}
#endif

#endif
