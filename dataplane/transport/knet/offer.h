/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries the offers of AES-GCM (gcm.h) in pings and pongs, before the trailer. libknet
 * ignores those bytes, and answers without them. Every ping and pong repeats the
 * whole offer, so the next ping makes up for a loss.
 */
#ifndef CN_KNET_OFFER_H
#define CN_KNET_OFFER_H

#include "dataplane/transport/knet/state.h"

/** Renews this node's sessions if that is due, and tells the peers. @role owner */
void cn_knet_offer_on_time(struct cn_knet *k, cn_ns now);

/** Takes the offer of a ping or pong that replay protection has accepted. @role owner */
void cn_knet_offer_receive(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now);

/** Sends a ping or an answer at once; a ping or pong with this node's offer. @role owner */
void cn_knet_offer_send(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet);

/** Shows the control thread what is in effect for each node. @role owner */
void cn_knet_offer_publish(struct cn_knet *k);

#endif
