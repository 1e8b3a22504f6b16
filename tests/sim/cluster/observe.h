/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hooks on what passes between the parts of a node, and between nodes. They write the trace and
 * wake planes that have something to do. The linker (--wrap) redirects calls between the daemon's
 * own libraries, so the daemon's code knows nothing of it.
 */
#ifndef CN_OBSERVE_H
#define CN_OBSERVE_H

#include "controlplane/membership/membership.h"
#include "dataplane/totem/ring.h"
#include "rings/base/msg.h"

#include <stdint.h>

struct cn_node;
struct cn_sim;
struct cn_trace;

/** The code of this node runs from here on; and has ended. */
void cn_observe_enter(struct cn_node *n);
void cn_observe_leave(struct cn_node *n);
/** The node whose code runs. */
struct cn_node *cn_observe_node(void);

/** A frame leaves a node; reaches its core. */
void cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);
void cn_observe_rx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);

/** A message is delivered; a configuration change is delivered. */
void cn_observe_message(struct cn_node *n, const struct cn_msg *m);
void cn_observe_conf(struct cn_node *n, const struct cn_conf_change *c);
/** A message is completely in frames. @return its index in the trace */
uint32_t cn_observe_sent(struct cn_node *n, const struct cn_out *out);
/** @return the index that the node's next message will have, which has these bytes. */
uint32_t cn_observe_next_message(struct cn_node *n, const uint8_t *data, uint32_t len, bool safe);
/** The last offer of this message, if there was one, has sent it. */
void cn_observe_offer_sent(struct cn_trace *t, uint32_t msg);
/** The cpg engine takes a new view. */
void cn_observe_activate(struct cn_node *n);
/** A client gets an event (ipc-shm/proto/request.h). */
void cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len);
/** Membership changes its state. */
void cn_observe_state(struct cn_node *n, const struct cn_memb_trace *t);
/** Membership hands a ring over. */
void cn_observe_install(struct cn_node *n, const struct cn_install *in);
/** A node's disk is gone: ring numbers may come again. */
void cn_observe_storage_lost(struct cn_sim *s, uint32_t node);

#endif
