/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of families.h. Paths under providers/ are rdma-core's, those under drivers/ Linux's.
 */
#include "tests/unit/rdma/families.h"

const struct family families[FAMILY_N] = {
	/* Soft RoCE, the plain row. providers/rxe/rxe.c: each post enters the kernel. */
	[FAMILY_RXE] = {.name = "rxe", .inline_max = 512, .shared_queues = true},

	/*
	 * ConnectX. providers/mlx5/mlx5.h, mlx5_spinlock_init_pd(): a thread domain drops the
	 * locks. providers/mlx5/cq.c, __mlx5_cq_clean(): completions go with their queue pair.
	 */
	[FAMILY_MLX5] = {.name = "mlx5",
		.inline_max = 512,
		.shared_queues = true,
		.thread_domains = true,
		.cleans_cq = true,
		.hardware = true},

	/*
	 * Intel E810. providers/irdma/umain.c, irdma_uctx_ops: no create_srq and no alloc_td.
	 * drivers/infiniband/hw/irdma, IRDMA_MAX_INLINE_DATA_SIZE: 101 bytes, else EINVAL.
	 */
	[FAMILY_IRDMA] = {.name = "irdma", .inline_max = 101, .hardware = true},

	/*
	 * Broadcom. providers/bnxt_re/verbs.c, bnxt_re_check_qp_limits(): more than
	 * BNXT_RE_MAX_INLINE_SIZE is refused, and its caller returns NULL without setting errno.
	 */
	[FAMILY_BNXT_RE] = {.name = "bnxt_re",
		.inline_max = 96,
		.keeps_errno = true,
		.shared_queues = true,
		.hardware = true},
};
