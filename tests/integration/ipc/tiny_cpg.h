/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Process groups of a cluster of one node, as small as they can be: a service for the IPC server
 * whose messages are delivered as soon as they are sent. For tests of the IPC and of libcpg.
 */
#ifndef CN_TINY_CPG_H
#define CN_TINY_CPG_H

#include "ipc-shm/proto/request.h"
#include "ipc-shm/proto/service.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/** The node. */
#define CN_TINY_NODE 7u

struct cn_tiny_cpg;

/** What may be turned on while it runs. */
struct cn_tiny_knobs {
	atomic_bool interrupt;  /**< all parts except the first are answered INTERRUPT */
	atomic_bool part_again; /**< the next part is answered TRY_AGAIN */
	atomic_bool refuse;     /**< clients are refused */
	atomic_bool split;      /**< configuration changes come in several events */
};

/** @return NULL: no memory */
struct cn_tiny_cpg *cn_tiny_cpg_new(const struct cn_client_api *api, uint32_t n_clients);
void cn_tiny_cpg_free(struct cn_tiny_cpg *t);
struct cn_tiny_knobs *cn_tiny_cpg_knobs(struct cn_tiny_cpg *t);

extern const struct cn_client_ops cn_tiny_cpg_ops;

/** What was offered last has been ordered: gives it to the members. @role data */
void cn_tiny_cpg_deliver(struct cn_tiny_cpg *t);

/** Answers asks. @role control */
void cn_tiny_cpg_ask(struct cn_tiny_cpg *t, uint16_t type, const void *body, uint32_t len,
	void (*reply)(void *env, uint32_t error, const void *data, uint32_t len), void *env);

/** Messages delivered so far; any thread. */
uint64_t cn_tiny_cpg_delivered(struct cn_tiny_cpg *t);

#endif
