/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Bulk connections: a second reliable connection between two nodes, for direct datagrams alone.
 * The card cuts, acknowledges and repeats bundles of them (rdma_bundle.h), and the token never
 * waits behind one.
 *
 * The first direct datagram asks for it. Each side then makes a queue pair, and three words on the
 * main connection do the rest: OFFER names the queue pair, READY says that it receives, and END
 * that it is gone. With a key they are sealed, so the peer is the authenticated one. A bulk
 * connection ends with its main connection; its own end raises no suspicion. While there is none,
 * direct datagrams travel as rdma_tx.c says.
 *
 * It is a struct cn_rdma_link without a connection identifier, and is taken down like any other.
 * This is the poll thread's side; rdma_bulk_cm.h has the manager's.
 */
#ifndef CN_RDMA_BULK_H
#define CN_RDMA_BULK_H

#include "dataplane/transport/rdma/rdma.h"

/** @return the bulk connection beside a main one; NULL: none can send. @role data */
static inline struct cn_rdma_link *cn_rdma_bulk_of(const struct cn_rdma_link *l)
{
	/* Bundles fill their packets, which a narrow path would not carry. */
	return l->bulk.state == CN_RDMA_BULK_OPEN && l->piece == l->elem ? l->bulk.link : NULL;
}

/** A direct datagram is for the peer of this main connection. @role data */
void cn_rdma_bulk_want(struct cn_transport *t, struct cn_rdma_link *l);

/** The manager has made a queue pair. @return false: it is of no use any more. @role data */
CN_MUST_CHECK bool cn_rdma_bulk_made(struct cn_transport *t, struct cn_rdma_link *bulk);

/** The manager has started it. @role data */
void cn_rdma_bulk_started(struct cn_transport *t, struct cn_rdma_link *bulk);

/** It is being taken down. @role data */
void cn_rdma_bulk_ended(struct cn_transport *t, const struct cn_rdma_link *bulk);

/** Takes a word of a main connection. @return false: it is none of the three. @role data */
CN_MUST_CHECK bool cn_rdma_bulk_take_word(
	struct cn_transport *t, struct cn_rdma_link *l, uint32_t word);

/** Sends the words that the peer of a main connection is owed, if there is room. @role data */
void cn_rdma_bulk_send_words(struct cn_transport *t, struct cn_rdma_link *l);

#endif
