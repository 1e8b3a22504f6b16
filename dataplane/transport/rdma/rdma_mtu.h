/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Searches the MTU of the path to a peer, which a switch may make smaller than both ports'.
 *
 * A round is a long probe (rdma_prober.h) and a query on the connection, whose answer names the
 * longest probe that has arrived. The card retransmits query and answer, so a round needs no timer.
 * A search runs on each new connection, every CN_RDMA_MTU_INTERVAL, and while the ring misses
 * frames.
 *
 * A connection's path MTU cannot change, and a packet that is too long would end it. So until the
 * first search has ended, and on a narrow path, each of its messages is one packet that fits.
 */
#ifndef CN_RDMA_MTU_H
#define CN_RDMA_MTU_H

#include "dataplane/transport/rdma/rdma_hello.h"

#define CN_RDMA_MTU_INTERVAL CN_SEC(30)

/** @return the longest datagram that reaches a known peer [bytes]. @role data */
static inline uint32_t cn_rdma_mtu_of(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	return CN_MIN(p->narrow != 0 ? p->narrow : p->mtu, t->face.mtu);
}

/**
 * @return as cn_rdma_mtu_of(), but only what every path carries until the first search has ended.
 * @role data
 */
static inline uint32_t cn_rdma_mtu_safe(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	uint32_t mtu = cn_rdma_mtu_of(t, p);

	return p->link != NULL && p->link->search.is_first ? CN_MIN(mtu, CN_RDMA_HELLO_ELEM_MIN)
							   : mtu;
}

/** @return the IP and RoCE headers and the checksum of a datagram [bytes]. @role any */
static inline uint32_t cn_rdma_mtu_headers(const struct cn_transport *t)
{
	return t->conf.local.family == CN_FAMILY_IPV4 ? 56 : 76;
}

/** A connection has become its peer's: sets `piece`, and begins a search. @role data */
void cn_rdma_mtu_start(struct cn_transport *t, struct cn_rdma_link *l);

/** Searches the path to a node, or to CN_TO_ALL, again, unless its search runs. @role data */
void cn_rdma_mtu_check(struct cn_transport *t, uint32_t node);

/**
 * Begins the periodic searches. A running search restarts, since it would wait for ever if one of
 * its sealed control words had been dropped.
 * @role data
 */
void cn_rdma_mtu_restart(struct cn_transport *t);

/** The manager gives the buffer of a long probe back. @role data */
void cn_rdma_mtu_take_probed(struct cn_transport *t, struct cn_rdma_buf *b);

/**
 * Sends the control words that are due to a connected peer, for the searches in both directions, if
 * the queue has space.
 * @role data
 */
void cn_rdma_mtu_send(struct cn_transport *t, struct cn_rdma_peer *p);

/**
 * Handles a control word of a main connection.
 * @return false: it belongs to no search.
 * @role data
 */
CN_MUST_CHECK bool cn_rdma_mtu_take_word(
	struct cn_transport *t, struct cn_rdma_link *l, uint32_t word);

/** Has the poll thread check the paths. @return when that is due next. @role helper */
cn_ns cn_rdma_mtu_keep(struct cn_rdma_cm *m, cn_ns now);

/** Logs CN_RDMA_NOTE_NARROW. @role helper */
void cn_rdma_mtu_report(struct cn_rdma_cm *m, const struct cn_rdma_note *n);

#endif
