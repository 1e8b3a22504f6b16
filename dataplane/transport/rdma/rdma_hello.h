/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What nodes tell each other as they connect: who they are, and how datagrams reach them.
 */
#ifndef CN_RDMA_HELLO_H
#define CN_RDMA_HELLO_H

#include "dataplane/transport/rdma/rdma.h"

/** Two bits that every node sends: it lowers a connection's path MTU to the smaller `mtu`, and
 * takes direct datagrams outside the connection. */
#define CN_RDMA_HELLO_REQUIRED (1u | 2u)
/** The sender accepts a bulk connection (rdma_bulk.h). */
#define CN_RDMA_HELLO_BULK 4u
/** The sender's disconnect is no evidence of its end, which its watcher reports. */
#define CN_RDMA_HELLO_WATCHED 8u
/** The sender has two links, and answers pings (rdma_routes.h). */
#define CN_RDMA_HELLO_PINGS 16u
/** The sender takes link probes (rdma_probe.h), and the words that belong to them. */
#define CN_RDMA_HELLO_PROBES 32u
/** Shortest piece that a peer may want: frames have CN_RDMA_PIECES_MAX at most. */
#define CN_RDMA_HELLO_ELEM_MIN 1024u

/** In network order. At most 56 bytes. */
struct cn_rdma_hello {
	uint32_t magic;
	uint32_t version;
	uint32_t node;
	uint32_t ud_qpn;
	uint32_t elem;  /**< longest piece [bytes] */
	uint32_t mtu;   /**< longest datagram [bytes] */
	uint32_t flags; /**< CN_RDMA_HELLO_*; unknown ones are ignored */
	uint32_t spare;
};
_Static_assert(sizeof(struct cn_rdma_hello) <= 56, "private data of a request over IP addresses");

/** Fills in our own. @role any */
void cn_rdma_hello_write(const struct cn_rdma_cm *m, struct cn_rdma_hello *ret);

/**
 * Checks a peer's and copies it to its link.
 *
 * @return false: it is none of ours, or the link was made for another node
 * @role any
 */
CN_MUST_CHECK bool cn_rdma_hello_read(struct cn_rdma_link *l, const void *data, size_t len);

#endif
