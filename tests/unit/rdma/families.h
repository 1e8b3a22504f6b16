/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the fabric of fabric.h models of each family of RDMA devices. The rows come from the
 * drivers' sources, not from cards.
 */
#ifndef RDMA_FAMILIES_H
#define RDMA_FAMILIES_H

#include <stdbool.h>
#include <stdint.h>

struct family {
	const char *name;
	uint32_t inline_max; /**< a queue pair that asks for more is refused [bytes] */
	bool keeps_errno;    /**< that refusal does not set errno */
	bool shared_queues;  /**< it has shared receive queues */
	bool thread_domains;
	bool cleans_cq; /**< closing or resetting a queue pair removes its completions */
	bool hardware;  /**< queue pairs work independently of the caller and of each other */
};

enum family_id { FAMILY_RXE, FAMILY_MLX5, FAMILY_IRDMA, FAMILY_BNXT_RE, FAMILY_N };

extern const struct family families[FAMILY_N];

#endif
