/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cheap rte_lcore_id() for DPDK's inline functions, which call it for every mbuf. The build
 * includes this file before all others of the transport.
 *
 * In a loadable module each access to a thread-local variable of librte_eal is a call to
 * __tls_get_addr(), and the library's variables are too large for the initial-exec model. A pointer
 * to the variable is small enough, so each thread looks its address up once.
 */
#ifndef CN_DPDK_LCORE_H
#define CN_DPDK_LCORE_H

#include <rte_config.h>
#include <rte_lcore.h>

/** Not inlined, or the compiler moves the lookup onto the fast path. @role any */
static __attribute__((cold, noinline, unused)) const unsigned *cn_lcore_address(void)
{
	return &RTE_PER_LCORE(_lcore_id);
}

/** @return the calling thread's lcore, or LCORE_ID_ANY. @role any */
static inline unsigned cn_lcore_id(void)
{
	static __thread const unsigned *id __attribute__((tls_model("initial-exec")));

	if (id == NULL) {
		id = cn_lcore_address();
	}
	return *id;
}

#define rte_lcore_id cn_lcore_id

#endif
