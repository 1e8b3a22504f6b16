/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ports of the DPDK transport as one: which of them a frame takes, the repetition of a lost
 * token, the questions that test a quiet link, the threads of the ports that do not own the ring.
 * Used by dpdk.c; the choice itself is linkset.c's.
 */
#ifndef CN_TRUNK_H
#define CN_TRUNK_H

#include "dataplane/transport/dpdk/nic.h"

/**
 * Prepares the links and starts the ports' threads. All ports are open.
 *
 * @param t      transport
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_trunk_open(struct cn_transport *t, char *errbuf, uint32_t errlen);

/** Ends the threads; half-open ones too. @role control */
void cn_trunk_close(struct cn_transport *t);

/** Replaces the nodes of all ports. @role data */
void cn_trunk_peers(struct cn_transport *t, const struct cn_peer *peers, uint32_t n);

/** Sets what is known of the ring's members; see struct cn_transport_ops. @role data */
void cn_trunk_links(struct cn_transport *t, enum cn_links what);

/**
 * Queues a frame on the links that it takes; on one without room it is lost.
 *
 * @return false: none has room for it now
 * @role data
 */
CN_MUST_CHECK bool cn_trunk_send(struct cn_transport *t, const struct cn_tx *tx);

/**
 * Queues the first frames of tx[n], n >= 2, that are for the same nodes and of one length, as those
 * of a long message are. Their receivers and the queue's room are looked up once.
 *
 * @return how many; 0: the first needs cn_trunk_send()
 * @role data
 */
uint32_t cn_trunk_send_run(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);

/** Gives what is queued to the devices. @role data */
static inline void cn_trunk_flush(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		if (t->port[i].n_txq != 0) {
			(void)cn_nic_tx_flush(&t->port[i]); /* the rest goes with the next call */
		}
	}
}

/** Notes the frames f[n] that have come by one link. @role data */
void cn_trunk_heard(struct cn_transport *t, struct cn_frame *const *f, uint32_t n);

/** With two ports, does what is due. @role data */
void cn_trunk_look(struct cn_transport *t);

/** @return how soon cn_trunk_look() has something to do; CN_NEVER: nothing. @role data */
cn_ns cn_trunk_wait_max(const struct cn_transport *t);

/** See struct cn_transport_ops, members(). @role data */
void cn_trunk_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n);

/** @return the links that direct datagrams take where knet is not spoken. @role data */
uint32_t cn_trunk_direct_mask(struct cn_transport *t);

/**
 * As direct_room(), on the link of a mask that has the most.
 *
 * @param fragments most packets that a frame takes to one node
 * @return as there
 * @role data
 */
struct cn_room cn_trunk_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t mask, uint32_t fragments);

/** As tx_direct(), up to cn_trunk_flush(). @return as there. @role data */
uint32_t cn_trunk_send_direct(struct cn_transport *t, const struct cn_burst *b);

#endif
