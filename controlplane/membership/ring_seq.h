/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ring sequence numbers and the disk: the rule by which no ring id is used twice.
 *
 * A ring id is a representative and a sequence number, and only the representative chooses one. So
 * ids are unique if no node chooses a number twice, across its restarts. It has two ways to be
 * sure:
 *
 * - The number is covered by the one on its disk, above which its next start begins.
 * - The number is private to this start of the daemon. The upper half of each block of
 *   CN_RING_SEQ_BLOCK numbers is never chosen otherwise, and holds one number for each start.
 *
 * With a working disk every member waits until the ring's number is covered, so that numbers also
 * increase across its restarts. A node whose disk has failed gives up only that.
 *
 * @source Totem, section 4; private numbers are a rule of our own (docs/decisions/019)
 */
#ifndef CN_RING_SEQ_H
#define CN_RING_SEQ_H

#include "controlplane/membership/memb_state.h"

/** Numbers in a block. Private numbers are distinct for half as many starts of a daemon. */
#define CN_RING_SEQ_BLOCK ((uint64_t)1 << 24)

/** @return the lowest number from seq on that is private to no start. @role control */
uint64_t cn_ring_seq_ordinary(uint64_t seq);

/** @return the number for a ring of which this node is the representative. @role control */
uint64_t cn_ring_seq_choose(const struct cn_memb *m);

/** Has a number written that covers many rings after m->ring_id, in good time. @role control */
void cn_ring_seq_write_ahead(struct cn_memb *m);

/** Takes the result of a write. @param ev a CN_EV_PERSISTED @return nothing. @role control */
void cn_ring_seq_written(struct cn_memb *m, const struct cn_memb_event *ev);

/** @return whether the ring m->ring_id may start, as far as this node goes. @role control */
bool cn_ring_seq_usable(const struct cn_memb *m);

#endif
