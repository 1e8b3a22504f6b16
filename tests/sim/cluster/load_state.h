/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of a node's simulated clients, shared by load.c and load_source.c. */
#ifndef CN_LOAD_STATE_H
#define CN_LOAD_STATE_H

#include "controlplane/engines/engine.h"
#include "dataplane/sync/backpressure.h"
#include "rings/base/list.h"
#include "tests/sim/check/trace.h"
#include "tests/sim/cluster/reader.h"
#include "tests/sim/rng.h"

#include <stdlib.h>

/** One request that a client has made. */
struct pending {
	struct cn_list all;
	struct cn_request req;
	bool looked; /**< the engine has looked at it */
	bool marked; /**< it waited when the core last marked the messages */
	cn_ns at;    /**< when it was made */
	uint8_t body[];
};

/** A client handle. */
struct cn_client {
	struct cn_list all;
	struct cn_list requests; /**< struct pending, oldest first */
	struct cn_load *load;
	uint32_t pid;
	uint32_t group;
	uint32_t n_waiting;
	bool joined;  /**< the engine accepted its join */
	bool asked;   /**< a join is under way */
	bool leaving; /**< a leave has been asked for */
	bool dead;    /**< hung up: its requests are sent, then it is forgotten */
	bool held;    /**< the engine holds its messages back */
	bool report;  /**< the engine is to be asked for a report of its lag */
	struct cn_reader reader;
	void *priv;
	uint16_t ev_type;
	uint32_t ev_len;
	uint8_t *ev; /**< room of the open claim */
};

struct cn_load {
	struct cn_node *node;
	struct cn_sim *sim;
	struct cn_rng rng;
	uint32_t born;
	bool gate; /**< closed: multicasts would be told to try again */
	struct cn_list clients;
	struct cn_client *turn; /**< whose message is being sent; NULL: it is a report */
	bool farewell;          /**< that message is its leave */
	bool backpressure;
	bool marked;      /**< that message waited when the core last marked the messages */
	bool report_seen; /**< the last poll found a client whose report is due */
	struct cn_host host;
	struct cn_client_api api;
	struct cn_engine engine; /**< the daemon's, with the hooks below */
	struct cn_engine_ordered ordered;
	void *e;
	size_t wanted;
	struct cn_list notes;
	CN_TRACE_VEC(void *) memory; /**< given to the engine */
};

static inline struct pending *first_request(struct cn_client *c)
{
	return cn_list_empty(&c->requests) ? NULL
					   : CN_CONTAINER_OF(c->requests.next, struct pending, all);
}

static inline void drop_first(struct cn_client *c)
{
	struct pending *p = first_request(c);

	cn_list_del(&p->all);
	c->n_waiting--;
	free(p);
}

#endif
