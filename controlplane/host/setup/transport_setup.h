/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the transport that a configuration names: its settings, the memory of its frames, and the
 * substitute if it is not available. Called by dataplane_setup.c.
 */
#ifndef CN_TRANSPORT_SETUP_H
#define CN_TRANSPORT_SETUP_H

#include "controlplane/config/conf.h"
#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/rdma/rdma_conf.h"
#include "dataplane/transport/transport.h"
#include "rings/arena/shm.h"
#include "rings/ring/pool.h"

/** Window that a node offers when its receive buffer would take more [frames]. */
#define CN_PLANES_WINDOW_OFFER 512u

/** A transport that is being opened. Zeroed at first. */
struct cn_uplink {
	const struct cn_conf *conf;
	const struct cn_transport_ops *ops;
	struct cn_transport_conf tc; /**< its peers are owned here */
	struct cn_dpdk_conf dpdk;
	struct cn_rdma_conf rdma;
	struct cn_links_conf links;
	struct cn_peer *peers;
	bool fell_back;        /**< the kernel's UDP serves instead */
	char memory[192];      /**< description of its own memory for frames; empty: none */
	void (*release)(void); /**< frees that memory, also after a fallback; or NULL */
};

/** What a configuration does not say. */
struct cn_uplink_want {
	bool exact_bind; /**< bind exactly the own address */
	bool watched;    /**< a watcher is started to report a crash */
	int priority;    /**< SCHED_RR of poll threads; 0: none */
	/** Is called between attempts at a device that is not there yet. False, or NULL: give up.
	 */
	bool (*await_device)(const char *missing);
};

/**
 * Chooses the transport and allocates the frames' memory, if it needs memory of its own.
 *
 * @param u      zeroed
 * @param conf   outlives u
 * @param want   the rest
 * @param pool   the data plane's pool that will be made; its source may be set
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_uplink_prepare(struct cn_uplink *u, const struct cn_conf *conf,
	const struct cn_uplink_want *want, struct cn_pool_conf *pool, char *errbuf, size_t errlen);

/**
 * Opens it.
 *
 * @param u      prepared
 * @param pool   the data plane's
 * @param ret    the transport; u->ops are its operations
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_uplink_open(struct cn_uplink *u, struct cn_pool *pool,
	struct cn_transport **ret, char *errbuf, size_t errlen);

/**
 * The nodes of a configuration that have an address, as a transport wants them.
 *
 * @param ret             [conf->n_nodes]
 * @param ret_only_listed whether packets from other addresses are to be dropped
 * @return how many there are
 * @role control
 */
uint32_t cn_uplink_peers(const struct cn_conf *conf, struct cn_peer *ret, bool *ret_only_listed);

/**
 * The settings of knet's links, as a transport wants them.
 *
 * @return ret; NULL, and ret is untouched, unless packets travel in knet's format
 * @role control
 */
const struct cn_links_conf *cn_uplink_links(const struct cn_conf *conf, struct cn_links_conf *ret);

/** @return what ipc.hugepages asks of memory. @role any */
enum cn_hugepages_want cn_uplink_hugepages(const struct cn_conf *conf);

/** Logs what the device of an open transport has reported since the last call. @role control */
void cn_uplink_log(const struct cn_uplink *u, struct cn_transport *t);

/** Frees what is its own, with the memory of the frames; a zeroed one is fine. @role control */
void cn_uplink_fini(struct cn_uplink *u);

#endif
