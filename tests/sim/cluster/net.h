/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulated network: one endpoint per node, each a transport like any other. Copies of a frame
 * travel separately: each may be lost, doubled, delayed, damaged or stopped by a partition. The
 * smallest transport there is: a good one to read before writing another.
 */
#ifndef CN_NET_H
#define CN_NET_H

#include "dataplane/transport/transport.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_net;
struct cn_sim;

/** The operations of an endpoint; open() is not among them, see cn_net_join(). */
extern const struct cn_transport_ops cn_net_ops;

struct cn_net *cn_net_open(struct cn_sim *sim);
void cn_net_close(struct cn_net *n);

/**
 * An endpoint for a node that starts.
 *
 * @param idx   index of the node in the run; its id is idx + 1
 * @param proc  process of the trace
 * @param pool  received frames come from here
 * @return the transport; ended by cn_net_ops.close()
 */
struct cn_transport *cn_net_join(
	struct cn_net *n, uint32_t idx, uint32_t proc, struct cn_pool *pool);

/** Stops (or lets through again) everything that node `from` sends to node `to`. Counts nest. */
void cn_net_block(struct cn_net *n, uint32_t from, uint32_t to, bool on);

/** Until that time, this share of what node `from` sends to node `to` is lost [ppm]. */
void cn_net_lose(struct cn_net *n, uint32_t from, uint32_t to, uint32_t ppm, cn_ns until);

/** What node `from` sends to node `to` takes so much longer than on other paths. */
void cn_net_delay(struct cn_net *n, uint32_t from, uint32_t to, cn_ns delay);

/** Until that time, the path loses frames without a token, and nothing else. Not below knet. */
void cn_net_lose_frames(struct cn_net *n, uint32_t from, uint32_t to, cn_ns until);

/** Loses the nth datagram from now on, not counting frames without a token; 0: none. */
void cn_net_lose_nth(struct cn_net *n, uint32_t nth);

/** Takes a node's interface down or up. */
void cn_net_iface(struct cn_net *n, uint32_t idx, bool up);

/** The node no longer receives what is sent to all. */
void cn_net_deafen(struct cn_net *n, uint32_t idx);

/** No loss, duplication, reordering and damage from now on. */
void cn_net_calm(struct cn_net *n);

/** A datagram that no node has sent reaches node idx. */
void cn_net_forge(struct cn_net *n, uint32_t idx, const void *data, uint32_t len);

/**
 * A full send buffer, or the pacer, holds tx[0..n) back. Frames among them have their numbers and
 * may be delivered here, though they are lost if the ring ends first: they are written down.
 * So are the PARK packets, which would otherwise seem to follow a frame that hands the token over.
 */
void cn_net_held(const struct cn_transport *t, const struct cn_tx *tx, uint32_t n);

/** Sends a datagram of knet_net.h to the node with index `to`. The trace does not record it. */
void cn_net_send_datagram(struct cn_transport *t, uint32_t to, uint8_t *data, uint32_t len);

typedef void cn_net_receiver(uint32_t to, const uint8_t *data, uint32_t len);

/**
 * Carries a datagram that is not the ring's, from and to these indexes. It meets the same faults,
 * links and CPUs, and then goes to `receiver`.
 */
void cn_net_carry(struct cn_net *n, uint32_t from, uint32_t to, const void *data, uint32_t len,
	cn_net_receiver *receiver);

/** Moves the oldest packet of a buffer that has one to ret[CN_FRAME_MAX]. @return its length */
uint32_t cn_net_take_datagram(struct cn_transport *t, uint8_t *ret);

/** Another flow queues bytes on a node's link to the switch. @return the time until they leave */
cn_ns cn_net_fill_uplink(struct cn_net *n, uint32_t idx, uint32_t bytes);

/** The same at the switch's port to that node. If they are dropped, the flow waits as long. */
cn_ns cn_net_fill_port(struct cn_net *n, uint32_t idx, uint32_t bytes);

/** Packets that the switch has dropped because a buffer was full. */
uint64_t cn_net_switch_drops(const struct cn_net *n);

/** Frames that wait in a node's receive buffer. */
uint32_t cn_net_waiting(const struct cn_net *n, uint32_t idx);

#endif
