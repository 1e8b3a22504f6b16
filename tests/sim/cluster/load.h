/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clients of one node, and the little of an IPC server that the cpg engine needs to serve them:
 * their requests in order, their events, their deaths. The engine is the daemon's own.
 */
#ifndef CN_LOAD_H
#define CN_LOAD_H

#include "dataplane/core/core.h"
#include "dataplane/sync/sync.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_load;
struct cn_node;

/** What the core asks of a source of messages; env is a load. */
extern const struct cn_source_ops cn_load_source;

/** Opens the engine for a node that starts, and begins to act as its clients. */
struct cn_load *cn_load_open(struct cn_node *node);
/** The daemon has ended, and its clients with it. */
void cn_load_close(struct cn_load *l);

/** The engine as synchronisation sees it. @return services written: 1 */
uint32_t cn_load_service(struct cn_load *l, struct cn_sync_service *ret);

/** The control plane's turn: notes of the engine, memory it asked for. */
void cn_load_control(struct cn_load *l);
/** A command that is not the core's: memory for the engine. */
void cn_load_command(struct cn_load *l, const struct cn_channel_item *it);
/** Synchronisation begins or has ended. */
void cn_load_gate(struct cn_load *l, bool closed);

/** All members of the ring take part in backpressure, until the next synchronisation. */
void cn_load_backpressure_start(struct cn_load *l);

/** Requests that wait to be sent, of all clients. */
uint32_t cn_load_waiting(const struct cn_load *l);

/** @name For scenarios: one client that follows orders @{ */
/** A client that joins a group. @return its process id */
uint32_t cn_load_join(struct cn_load *l, uint32_t group);
/** It sends len bytes to its group. */
void cn_load_send(struct cn_load *l, uint32_t pid, uint32_t len, bool safe);
/** It sends an AGREED message. @return its len bytes, to be filled in at once */
uint8_t *cn_load_claim(struct cn_load *l, uint32_t pid, uint32_t len);
/** @return its requests that wait to be sent */
uint32_t cn_load_waiting_of(struct cn_load *l, uint32_t pid);
/** @} */

#endif
