/* SPDX-License-Identifier: BSD-3-Clause */
/* Three cpg engines in a ring with direct datagrams. The test carries their packets. */
#ifndef CN_DIRECT_FIXTURE_H
#define CN_DIRECT_FIXTURE_H

#include "dataplane/cpg/direct_wire.h"
#include "tests/unit/cpg/bed.h"

#define DIRECT_NODES 3u
#define DIRECT_PIDS  4u
/** Longest datagram [bytes]. */
#define DIRECT_LONGEST 64u

/** A packet that an engine has sent. */
struct direct_packet {
	uint8_t body[CN_DIRECT_WIRE_LEN + DIRECT_LONGEST];
	uint32_t len;
	uint32_t to; /**< a bit for each node id */
};

struct direct_fixture {
	struct bed_node node[DIRECT_NODES];
	struct cn_client *member[DIRECT_NODES + 1][DIRECT_PIDS]; /**< by node id and pid */
	struct cn_order order;
	struct direct_packet sent; /**< the last */
	uint32_t n_sent;
	bool full;        /**< the device has no room */
	uint32_t stalled; /**< the node of the last hint */
};

extern struct direct_fixture direct;

/** Starts ring 4, with process 1 of each node as a member of one group. */
void direct_open(void);
void direct_close(void);
void direct_new_ring(void);
void direct_join(uint32_t node, uint32_t pid);
void direct_leave(uint32_t node, uint32_t pid);
/** Gives a node a packet of node 1, and forgets the earlier events of its members. */
enum cn_verdict direct_receive(uint32_t node, struct direct_packet p, bool foreign);

#endif
