/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns a batch's packets into datagrams. Each is written once for each form that a receiver needs,
 * into the buffer that the driver sends, and sealed there. Where all nodes are alike there is one
 * form; a mixed ring needs up to three.
 */
#ifndef CN_KNET_SEAL_H
#define CN_KNET_SEAL_H

#include "dataplane/transport/knet/state.h"

/** @return the form of the datagrams for a node. @role owner */
static inline enum cn_knet_form cn_knet_seal_form(
	const struct cn_knet *k, const struct cn_knet_peer *p)
{
	if (k->keyring->send == NULL || p->replay.state != CN_REPLAY_EPOCH) {
		return CN_KNET_FORM_PLAIN;
	}
	return cn_gcm_is_agreed(&k->sessions, &p->sessions) ? CN_KNET_FORM_GCM
							    : CN_KNET_FORM_TRAILER;
}

/** Seals packets[n] in place, with the configured cipher and hash. @role owner */
void cn_knet_seal_packets(struct cn_knet *k, struct cn_crypto_buf *packets, uint32_t n);

/** Makes the batch's datagrams in its `forms`. Its drafts are not needed afterwards. @role owner */
void cn_knet_seal_batch(struct cn_knet *k, struct cn_knet_batch *b);

/** Ends a batch: nothing more of it is sent, and its frames go back to the pool. @role owner */
void cn_knet_seal_release(struct cn_knet *k, struct cn_knet_batch *b);

#endif
