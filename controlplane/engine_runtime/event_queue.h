/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries the ordered stream to the engines of the control plane: sync copies events into one byte
 * ring, so the control thread sees them in the same order. If the ring fills, delivery waits;
 * nothing is ever lost.
 */
#ifndef CN_EVENT_QUEUE_H
#define CN_EVENT_QUEUE_H

#include "dataplane/sync/sync.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_relay;

/** Takes one event. Lists and data live for the call. @role control */
typedef void (*cn_relay_fn)(void *arg, const struct cn_sync_event *ev);

/**
 * @param tell tells the control thread that the ring holds something. Role data. NULL: nobody
 *             sleeps
 * @param ret  the relay, the caller's; untouched on failure
 * @return 0; -errno
 * @role control, at start
 */
CN_MUST_CHECK int cn_relay_open(void (*tell)(void *env), void *env, struct cn_relay **ret);

/** Frees it; what is in it is forgotten. NULL is fine. @role control, at the end */
void cn_relay_close(struct cn_relay *r);

/**
 * Whether all events that one frame can cause would fit.
 *
 * @return false: delivery waits
 * @role data
 */
bool cn_relay_has_room(struct cn_relay *r);

/** Puts an event in; cn_relay_has_room() has said that there is room (asserted). @role data */
void cn_relay_put(struct cn_relay *r, const struct cn_sync_event *ev);

/**
 * Hands events over, in order.
 *
 * @param fn  may do anything but drain
 * @param max events at most
 * @return how many
 * @role control
 */
uint32_t cn_relay_drain(struct cn_relay *r, cn_relay_fn fn, void *arg, uint32_t max);

#endif
