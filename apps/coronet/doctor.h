/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether a host is set up for a poll core, for DPDK and for RDMA, and what to change if not.
 * Called by `coronet doctor`. Reads /proc and /sys, changes nothing.
 */
#ifndef CN_DOCTOR_H
#define CN_DOCTOR_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/** Poll threads that a patient may have. */
#define CN_DOCTOR_CORES 4u

/** One poll thread, as the configuration wants it. */
struct cn_doctor_core {
	int32_t cpu;         /**< its processor; -1: not pinned */
	bool spins;          /**< it never sleeps */
	const char *device;  /**< its PCI address; NULL: it has no PCI device */
	const char *devargs; /**< dpdk.port.device as written, with its arguments; or NULL */
};

/** What is looked at. */
struct cn_doctor_patient {
	const char *root;        /**< where proc, sys and dev are: "" on a host */
	uint32_t hugepages_mib;  /**< hugepages that are to be free [MiB]; 0: none are needed */
	bool hugepages_required; /**< without them the daemon does not start */
	bool rdma;               /**< the transport is rdma */
	const char *rdma_device; /**< its device; NULL: the one that has the address */
	uint32_t n_cores;
	struct cn_doctor_core core[CN_DOCTOR_CORES];
};

/**
 * Looks at everything and prints one line a finding: `ok` or `FIX`, what is so, and for a FIX what
 * to change.
 *
 * @param p   what is looked at
 * @param out where to
 * @return number of lines that say FIX
 * @role any
 */
CN_MUST_CHECK uint32_t cn_doctor_examine(const struct cn_doctor_patient *p, FILE *out);

/**
 * Says whether a list of processors as the kernel writes it, `0-2,5`, has one of them. What is no
 * list, as `(null)`, has none.
 *
 * @param list text
 * @param cpu  number of a processor
 * @return true if it stands in the list
 * @role any
 */
bool cn_doctor_list_has(const char *list, uint32_t cpu);

#endif
