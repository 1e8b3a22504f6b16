/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time for which a patient daemon that starts stays in a ring of its own.
 *
 * After a crash that is the link delay. Pacemaker's daemons take up to two seconds to notice the
 * new daemon and to join their groups again. If the ring merged before that, the DC would find a
 * member without a controller, and fence it. The evidence of a crash is a stale pid file, or, since
 * that file can be lost, a peer that still waits for the predecessor.
 *
 * Otherwise it is the start delay, which Corosync's knet links need to come up. A node that was
 * dropped, and returned sooner than on Corosync, could look healthy to its sbd, which would then
 * not reboot it although it is being fenced. One that returned later could still be missing when a
 * rolling restart stops the next node.
 */
#ifndef CN_REJOIN_H
#define CN_REJOIN_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_detector;

struct cn_rejoin {
	uint64_t ring_seq; /**< of the peers' ring that has this daemon's predecessor; 0: none */
	cn_ns started_at;
	bool is_mistaken; /**< a peer has taken this daemon for its predecessor */
	bool is_late;     /**< Corosync's consensus timeout began before this daemon */
	bool awaited;     /**< this node proposes only itself */
	bool expected;    /**< peers still have the ring `ring_seq` */
	bool is_new;      /**< `awaited`, or this node has been alone and suspended since then */
};

/** The first heartbeat that this daemon has had from a node is in the matrix. @role owner */
void cn_rejoin_note(struct cn_detector *d, uint32_t idx, cn_ns now);

/** A JOIN of the node with this index has arrived. @role owner */
void cn_rejoin_on_join(struct cn_detector *d, uint32_t idx, cn_ns now);

/** @return for how long this daemon stays alone, if it is patient. @role owner */
cn_ns cn_rejoin_delay(const struct cn_detector *d);

/** Updates d->rejoin, before the choice. O(n). @role owner */
void cn_rejoin_judge(struct cn_detector *d, cn_ns now);

/** Peers that have gone on without the predecessor must not stop for a daemon that stays alone, so
 * it accepts nobody. Peers that still wait for the predecessor would drop a node that refused them.
 * @return true if this node accepts nobody. @role owner */
static inline bool cn_rejoin_refuses_all(const struct cn_rejoin *r)
{
	return r->awaited && !r->expected;
}

#endif
