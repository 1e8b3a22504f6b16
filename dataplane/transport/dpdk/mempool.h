/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Memory of the DPDK transport, allocated before any port is opened. mempool.c begins with the
 * formula. Called by dpdk.c.
 */
#ifndef CN_MEMPOOL_H
#define CN_MEMPOOL_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/ring/pool.h"

struct rte_mempool;

/** Memory of all ports. */
struct cn_dpdk_memory {
	struct cn_pool_source source; /**< of the data plane's pool; env is this struct */
	struct rte_mempool *frames;
	struct rte_mempool *headers;
	struct rte_mempool *pieces; /**< indirect mbufs: a fragment's part of a message */
	uint32_t elem_size;
	uint32_t rx_depth; /**< descriptors of a receive queue that there are mbufs for */
	uint32_t n_frames; /**< mbufs in `frames` */
	uint32_t n_pool;   /**< those that the data plane's pool may hold */
	uint32_t need_mib; /**< free memory of an application's DPDK that suffices for all that */
	bool is_any_page;  /**< a buffer may lie across the end of a page */
	bool is_withheld;  /**< the buffers that the af_xdp driver cannot use have left `frames` */
	bool is_lent;      /**< a borrowed port has had buffers of these pools */
};

/**
 * Counts the mbufs for frames by that formula, for receive queues of the least depth.
 *
 * @param conf ports
 * @param pool wanted pool of frames
 * @return number
 * @role control
 */
uint32_t cn_mempool_frames(const struct cn_dpdk_conf *conf, const struct cn_pool_conf *pool);

/**
 * Allocates the memory by that formula.
 *
 * @param conf ports
 * @param pool wanted pool of frames; its source is set, and elem_size lowered to what DPDK can do
 * @param ret  filled; lives until cn_mempool_close()
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_mempool_open(const struct cn_dpdk_conf *conf, struct cn_pool_conf *pool,
	struct cn_dpdk_memory *ret, char *errbuf, uint32_t errlen);
/**
 * Uses the pools of a closed node again, which cn_mempool_release() has kept. So there is never
 * more than one set of them. The parameters are those of cn_mempool_open().
 *
 * @return 0; -EBUSY: they do not suit the settings, or too many of their buffers are held
 * @role control
 */
CN_MUST_CHECK int cn_mempool_reuse(const struct cn_dpdk_conf *conf, struct cn_pool_conf *pool,
	struct cn_dpdk_memory *m, char *errbuf, uint32_t errlen);
/** In an application's DPDK, appends to an error [errlen] how much memory is needed. @role control
 */
void cn_mempool_ask_for_more(const struct cn_dpdk_memory *m, char *errbuf, uint32_t errlen);
/** Describes what was allocated, in the formula's terms. @role control */
void cn_mempool_describe(const struct cn_dpdk_memory *m, char *buf, uint32_t len);
/**
 * Frees it, unless it was lent and a buffer is still out. A borrowed port may keep buffers in a
 * stopped queue, as virtio does, or hand them to the application, as a ring does. Either would
 * later put them into a freed pool.
 *
 * @role control; no frame is touched any more
 */
void cn_mempool_release(struct cn_dpdk_memory *m);
/** Frees it. @role control */
void cn_mempool_close(struct cn_dpdk_memory *m);

#endif
