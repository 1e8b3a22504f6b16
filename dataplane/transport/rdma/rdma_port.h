/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device of the RDMA transport: found by the own address, checked, opened, given its queues.
 */
#ifndef CN_RDMA_PORT_H
#define CN_RDMA_PORT_H

#include "dataplane/transport/rdma/rdma.h"

/**
 * Finds the device that has the address and takes its limits. After this its MTU and depths are
 * known.
 *
 * @param v    verbs
 * @param conf settings of the transport; the pool is not needed
 * @param ret  the port, the caller's
 * @param errbuf [errlen] what is wrong and what to do, on failure
 * @return 0; -EADDRNOTAVAIL: the driver, the address or the partition is not there yet; -errno
 * @role control, at start
 */
CN_MUST_CHECK int cn_rdma_port_open(const struct cn_verbs *v, const struct cn_transport_conf *conf,
	struct cn_rdma_port **ret, char *errbuf, uint32_t errlen);

/**
 * Makes a port that is shut, for a link whose device is not there yet. Its memory is needed now, so
 * it takes its depths from the other link's port.
 *
 * @param like as cn_rdma_port_open() has left it
 * @return as cn_rdma_port_open(), which also has the other parameters
 * @role control, at start
 */
CN_MUST_CHECK int cn_rdma_port_plan(const struct cn_rdma_port *like,
	const struct cn_transport_conf *conf, struct cn_rdma_port **ret, char *errbuf,
	uint32_t errlen);

/**
 * Makes its queues, once the memory is there.
 *
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role helper
 */
CN_MUST_CHECK int cn_rdma_port_queues(struct cn_rdma_port *p, char *errbuf, uint32_t errlen);

/** Closes; NULL and half-open ones too. No connection is left. @role control, at the end */
void cn_rdma_port_close(struct cn_rdma_port *p);

/**
 * Closes the device and everything made on it, after an error that ends its queues. The memory
 * stays. No connection is left, and the poll thread has let go of the port.
 *
 * @role helper
 */
void cn_rdma_port_shut(struct cn_rdma_port *p);

/**
 * Opens a port that was shut, on the device that has the address now. Its window stays.
 *
 * @param local address of this node
 * @param n_peers nodes that its queues are to have room for
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno: it is still shut
 * @role helper
 */
CN_MUST_CHECK int cn_rdma_port_reopen(struct cn_rdma_port *p, const struct cn_addr *local,
	uint32_t n_peers, char *errbuf, uint32_t errlen);

/**
 * Looks at a port that is up, after an event of it.
 *
 * @param local address of this node
 * @return true: it has to be opened again: the address has moved or is gone, the MTU is smaller, or
 *         the partition key has changed. A larger MTU is not worth the connections: it counts from
 *         the next opening
 * @role helper
 */
bool cn_rdma_port_differs(const struct cn_rdma_port *p, const struct cn_addr *local);

/**
 * Makes a queue pair for one connection. The completion queue has room for all that it can
 * complete.
 *
 * @param srq   from which it receives; NULL: from a queue of its own
 * @param depth of its send queue, at most sq_depth
 * @return it, in its first state; NULL, errno is set
 * @role helper
 */
struct ibv_qp *cn_rdma_port_qp(struct cn_rdma_port *p, struct ibv_srq *srq, uint32_t depth);
/** Closes it. @role helper */
void cn_rdma_port_qp_close(struct cn_rdma_port *p, struct ibv_qp *qp);

/**
 * Starts the queue pair for datagrams again, after an error. Nothing that it had to send is left.
 *
 * @return 0; -errno
 * @role helper
 */
CN_MUST_CHECK int cn_rdma_port_revive(struct cn_rdma_port *p);

/** Lets a new queue pair for datagrams receive and send. @return 0; errno. @role helper */
CN_MUST_CHECK int cn_rdma_port_start_datagrams(const struct cn_rdma_port *p, struct ibv_qp *qp);

/**
 * Puts the configured source address, service level and class into an address. Without a configured
 * class it takes the port's default.
 *
 * @role helper
 */
void cn_rdma_port_address(const struct cn_rdma_port *p, struct ibv_ah_attr *a);

/**
 * The same for tokens and membership packets, which have their own level and class while data goes
 * by multicast.
 *
 * @role helper
 */
void cn_rdma_port_control_address(const struct cn_rdma_port *p, struct ibv_ah_attr *a);

#endif
