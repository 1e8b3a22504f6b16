/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the park*.c files ask of each other; park.h gives the overview. All of it belongs to the
 * owner of the instance, and needs a ring whose token is parked.
 */
#ifndef CN_PARK_PARTS_H
#define CN_PARK_PARTS_H

#include "dataplane/totem/fcc.h"
#include "dataplane/totem/instance.h"
#include "dataplane/totem/park_state.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"

/** The largest rings whose members acknowledge to all. On unicast, a larger one would send more
 * datagrams than with a notice. With multicast, each member receives one from every other. */
#define CN_PARK_ASK_ALL_UNICAST   3u
#define CN_PARK_ASK_ALL_MULTICAST 5u

/** @return true if the timer runs and has expired. */
static inline bool cn_park_retry_due(const struct cn_park_retry *retry, cn_ns now)
{
	return retry->at != 0 && retry->at <= now;
}

/** The parked token comes to this node, or leaves it. */
static inline void cn_park_become(
	struct cn_totem *t, enum cn_park_state from, enum cn_park_state to)
{
	cn_assert(t->park.state == from && from != CN_PARK_ROTATING && to != CN_PARK_ROTATING);
	t->park.state = to;
}

/** @return the frames that this holder has numbered, and that are not stable yet. */
static inline uint32_t cn_park_in_flight(const struct cn_totem *t)
{
	return CN_MIN(t->park.seq - t->ring->stable, t->park.seq - t->park.came_seq);
}

/* park.c */

/** @return true if this node wants the token to rotate. @role owner of t */
static inline bool cn_park_objects(const struct cn_totem *t, cn_ns now)
{
	return t->park.rotate || t->conf.lease_ns == 0 || now < t->park_history.rotate_until ||
	       cn_fcc_slowness(t) != 0;
}

/** The holder sends the token around the ring again. @role owner of t */
void cn_park_rotate(struct cn_totem *t, cn_ns now);

/** A holder, this node or another, has shown that the ring works. @role owner of t */
void cn_park_alive(struct cn_totem *t, uint32_t holder, cn_ns now);

/* park_holder.c */

/**
 * The holder sends what it may, and then keeps the token or lets it go.
 *
 * @return when it has more to do of its own accord; CN_NEVER: only its retransmit timers run
 * @role owner of t
 */
cn_ns cn_park_hold(struct cn_totem *t, cn_ns now);

/**
 * Looks for a waiting message. Marks those that wait, unless marked ones are left.
 *
 * @return true if there is one that this node may send
 * @role owner of t
 */
bool cn_park_mark_waiting(struct cn_totem *t, cn_ns now);

/** @return true if the holder may number a frame now, and give the token away. @role owner of t */
bool cn_park_may_number_for_others(const struct cn_totem *t, cn_ns now);

/**
 * Writes our timestamp and what is stable into the n newest frames, which are still unsent. The
 * last of them may begin a round.
 *
 * @role owner of t
 */
void cn_park_stamp_frames(struct cn_totem *t, uint32_t n, cn_ns now);

/* park_round.c */

/** Begins a round; the caller sends the packet or frame that asks. @role owner of t */
void cn_park_round_begin(struct cn_totem *t, cn_ns now);

/** Asks those members again that the open round waits for. @role owner of t */
void cn_park_round_retry(struct cn_totem *t, cn_ns now);

/** Takes what a member says of the frames it has, and its acknowledgement. @role owner of t */
void cn_park_round_heard(
	struct cn_totem *t, struct cn_park_peer *peer, const struct cn_park_packet *m, cn_ns now);

/** A member has shown that it has all frames up to `aru`. @role owner of t */
static inline void cn_park_peer_has(
	const struct cn_totem *t, struct cn_park_peer *peer, uint32_t aru)
{
	/* An aru outside the frames in flight is stale or invalid. */
	if (aru - peer->aru <= t->park.seq - peer->aru) {
		peer->aru = aru;
	}
}

/**
 * Marks the frames up to the members' lowest known aru as stable, and sends no notice. After an
 * acknowledgement to all, none is needed: the other members reach the same result.
 *
 * @role owner of t
 */
void cn_park_find_stable(struct cn_totem *t, cn_ns now);

/** All members have the frames up to `stable`. Releases them, unless few. @role owner of t */
void cn_park_stable(struct cn_totem *t, uint32_t stable, cn_ns now);

/** The frame with this number is SAFE. @role owner of t */
void cn_park_safe(struct cn_totem *t, uint32_t seq);

/* park_handover.c */

/** A member whose marked messages wait asks for the token. @role owner of t */
void cn_park_want(struct cn_totem *t, cn_ns now);

/** Notes whether a member wants the token. @role owner of t */
static inline void cn_park_wanted(struct cn_totem *t, struct cn_park_peer *peer, bool wants)
{
	t->park.n_wants += (uint32_t)wants - (uint32_t)peer->wants;
	peer->wants = wants;
}

/**
 * Hands the token to the one member that wants it, or that is expected to answer. Frames that
 * are still unsent then leave first, and the last of them may carry the token.
 *
 * @param sent true if the holder has just numbered frames
 * @role owner of t
 */
void cn_park_pass(struct cn_totem *t, bool sent, cn_ns now);

/** Lends the token to the one member that wants it. @role owner of t */
void cn_park_lend(struct cn_totem *t, cn_ns now);

/** Hands the token of an idle ring to the next member. @role owner of t */
void cn_park_move_on(struct cn_totem *t, cn_ns now);

/** Sends the last HANDOVER again, since nothing shows that it has arrived. @role owner of t */
void cn_park_handover_retry(struct cn_totem *t, cn_ns now);

/** A hot ring got a repeated request for the token from this member. @role owner of t */
void cn_park_wanted_again(struct cn_totem *t, uint32_t node, cn_ns now);

/** Passes a copy of a hand-over for node `to` on to the next member. @role owner of t */
void cn_park_relay(
	struct cn_totem *t, const struct cn_park_packet *handover, uint32_t to, cn_ns now);

/** Takes a token that was handed over, unless it is a copy. @role owner of t */
void cn_park_accept(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now);

/* park_packet.c */

/**
 * Fills in a packet that says what this node knows.
 *
 * @param target node id, or 0 for all members
 * @param flags  besides HOLDER, WANT and ROTATE, which follow from the state
 * @role owner of t
 */
void cn_park_packet_init(const struct cn_totem *t, uint32_t target, uint32_t flags, cn_ns now,
	struct cn_park_packet *ret);

/** Sends a packet to its target. Without a free frame it counts as lost. @role owner of t */
void cn_park_packet_send(struct cn_totem *t, const struct cn_park_packet *m);

/** Both in one. @role owner of t */
void cn_park_say(struct cn_totem *t, uint32_t target, uint32_t flags, cn_ns now);

/** Schedules an acknowledgement to this member. @role owner of t */
void cn_park_ack_owe(struct cn_totem *t, uint32_t to, cn_ns now);

/** The same, for a member that has asked at `stamp` of its clock. @role owner of t */
void cn_park_ack_asked(struct cn_totem *t, uint32_t by, uint32_t stamp, cn_ns now);

/** @return true if one is scheduled, or the frames that the last one asked for have come. */
static inline bool cn_park_ack_is_due(const struct cn_totem *t)
{
	const struct cn_park *p = &t->park;

	return p->ack.due || (p->ack.partial && cn_seq_lte(p->ack.awaited, t->ring->aru));
}

/** Sends the acknowledgement that is due. @role owner of t */
void cn_park_ack_send(struct cn_totem *t, cn_ns now);

/** Retransmits the frames that a packet lists as missing, at least one. @role owner of t */
void cn_park_repair(struct cn_totem *t, const struct cn_park_packet *m, cn_ns now);

/* park_timers.c */

/** @return the first retransmit timeout. @role owner of t */
cn_ns cn_park_timeout(const struct cn_totem *t);

/** A round is complete, and its last member took so long to answer. @role owner of t */
void cn_park_measure(struct cn_totem *t, cn_ns rtt_ns);

/** @return the time between two rounds of a hot ring in which nobody sends. @role owner of t */
cn_ns cn_park_hot_interval(const struct cn_totem *t);

/** A packet was sent once more: sets its timer, for twice as long each time. @role owner of t */
void cn_park_retry_arm(const struct cn_totem *t, struct cn_park_retry *retry, cn_ns now);

#endif
