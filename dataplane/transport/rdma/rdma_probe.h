/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Link probes: unreliable datagrams that measure one link. A connection cannot measure it, since
 * the card repeats what is lost, and gives the connection up if a packet is too long for the path.
 *
 * Only peers with CN_RDMA_HELLO_PROBES get them, and the transport hands none to the ring.
 * rdma_mtu.h sends the long ones, and rdma_routes.h the others.
 */
#ifndef CN_RDMA_PROBE_H
#define CN_RDMA_PROBE_H

#include "dataplane/transport/rdma/rdma.h"

/** What a probe measures. */
enum cn_rdma_probe_purpose {
	CN_RDMA_PROBE_MTU,  /**< it is padded to the length in question */
	CN_RDMA_PROBE_LOSS, /**< it is numbered, so a gap shows a loss */
	CN_RDMA_PROBE_GROUP /**< it goes to the multicast group */
};

struct cn_rdma_probe {
	uint8_t purpose;     /**< enum cn_rdma_probe_purpose; unknown ones are ignored */
	bool is_after_group; /**< the group was probed since the previous numbered probe */
	uint16_t number;
	uint32_t len; /**< before sealing [bytes]; only of a probe that was read */
};

/** Length of a probe without padding [bytes]. */
#define CN_RDMA_PROBE_LEN 32u

/** Writes a probe into dst[CN_RDMA_PROBE_LEN]. @role any */
void cn_rdma_probe_write(uint32_t from, struct cn_rdma_probe probe, uint8_t *dst);

/**
 * Sends a probe without padding, at once.
 *
 * @param p its receiver; NULL: the group, which is joined
 * @return false: the queue is full
 * @role data
 */
CN_MUST_CHECK bool cn_rdma_probe_send(
	struct cn_transport *t, struct cn_rdma_peer *p, struct cn_rdma_probe probe);

/** @param buf an opened datagram, untrusted. @return false: it is no probe. @role any */
CN_MUST_CHECK bool cn_rdma_probe_read(struct cn_crypto_buf buf, struct cn_rdma_probe *ret);

#endif
