/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What libcoronet sees of an embedded node. It calls the node through this table, so that programs
 * which only talk to a daemon do not load libcoronet-node.
 */
#ifndef CN_LOCAL_NODE_H
#define CN_LOCAL_NODE_H

#include <corosync/corotypes.h>
#include <stdint.h>

/** Raised with every change of the table; both libraries must have the same. */
#define CN_LOCAL_NODE_VERSION 2u

/** Each operation returns as coronet_node_poll() does. @role data */
struct coronet_node {
	uint32_t version; /**< CN_LOCAL_NODE_VERSION */
	/** Connects to the node's IPC server. ret: a blocking socket, the caller's. */
	cs_error_t (*connect)(int *ret);
	/** Runs one step of the data plane. */
	cs_error_t (*step)(void);
	/** A step outside a poll: a caller that has prepared a sleep may still go to sleep. */
	cs_error_t (*flush)(void);
	/** One turn of a blocking call: a step, and a short sleep if that found no work. */
	cs_error_t (*turn)(void);
	/** Prepares a sleep on the node's descriptor. */
	cs_error_t (*arm)(void);
	/** Gives that descriptor. */
	cs_error_t (*fd)(int *ret);
};

#endif
