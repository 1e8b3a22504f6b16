/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Seals a knet endpoint's packets. Where all nodes are alike a batch is sealed once; a mixed ring
 * needs up to three forms.
 */
#ifndef CN_KNET_SEAL_H
#define CN_KNET_SEAL_H

#include "dataplane/transport/knet/state.h"

/** Seals packets[n] with the cipher and hash. @param ret [n] the datagrams. @role owner */
void cn_knet_seal_packets(
	struct cn_knet *k, struct cn_crypto_buf *packets, uint32_t n, struct iovec *ret);

/** Seals the batch once in each form that a receiver needs, and gives each its own. @role owner */
void cn_knet_seal_batch(struct cn_knet *k, struct cn_knet_batch *b);

#endif
