/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * GATHER: the nodes tell each other whom they can reach, by JOINs, until all lists are equal. The
 * state table names the handlers; the rest is for the files of the other states, which return here
 * when a ring fails.
 */
#ifndef CN_GATHER_H
#define CN_GATHER_H

#include "controlplane/membership/memb_state.h"

/** The limit of JOINs to all: CN_JOIN_BURST at once, then CN_JOIN_RATE in each `totem.join`. */
#define CN_JOIN_BURST 32u
#define CN_JOIN_RATE  5u

/** What a JOIN did to our lists. */
enum cn_gather_result {
	CN_GATHER_NOTHING, /**< it said nothing new */
	CN_GATHER_CHANGED, /**< they grew: everybody must hear of it */
	CN_GATHER_AGREED   /**< everybody has sent just these lists */
};

/**
 * Enters GATHER, from a state that has cleaned up after itself: sends a JOIN, starts counting
 * consensus again.
 *
 * @param cause why, for the trace
 * @param a     its detail, a node id or 0
 * @return nothing
 * @role control
 * @source Corosync, "enter GATHER"
 */
void cn_gather_enter(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a);

/**
 * Checks every JOIN before its lists count: drops one that is malformed or has waited for more than
 * half a token timeout, and notes the ring seq.
 *
 * @return CN_OK: m->in.proc and m->in.failed hold its lists; else what became of it
 * @role control
 * @source Corosync, JOIN handling, before the state is looked at
 */
CN_MUST_CHECK enum cn_verdict cn_gather_look(struct cn_memb *m, const struct cn_memb_event *ev);

/**
 * The same while a ring is being formed: CN_OK if one of its members has gone back to gathering.
 *
 * @return CN_OK, or why the frame is ignored; CN_DROP_STALE: it was sent before that ring
 * @role control
 * @source Corosync, JOIN in COMMIT and RECOVERY
 */
enum cn_verdict cn_gather_look_back(struct cn_memb *m, const struct cn_memb_event *ev);

/**
 * Merges the lists of the checked JOIN into ours.
 *
 * @return what it did to them
 * @role control
 * @source Corosync, JOIN processing
 */
enum cn_gather_result cn_gather_apply(struct cn_memb *m);

/**
 * Like cn_gather_apply(), for a JOIN from a member of the ring being formed that has gone back to
 * gathering. First it forgets nodes that were given up on the way to that ring unless the member
 * calls them failed, too. The member may have installed the ring and so forgotten them. If we kept
 * them although they are alive, two rings could exclude each other's members in one gathering after
 * the other and never merge.
 *
 * @role control
 */
void cn_gather_rejoin(struct cn_memb *m);

/**
 * The members that would form a ring now: proposed and not given up.
 *
 * @return nothing
 * @role control
 */
void cn_gather_wanted(const struct cn_memb *m, struct cn_proc_set *ret);

/**
 * Puts a node that the transport gave up onto the failed list.
 *
 * @return true if it was not there
 * @role control
 */
bool cn_gather_suspects(struct cn_memb *m, uint32_t node);

/**
 * Handlers: the first interface; the ring came back; in GATHER: a JOIN, a frame, a merge detect
 * ...
 *
 * @return CN_OK, or why the frame was dropped
 * @role control
 */
enum cn_verdict cn_gather_iface(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_iface_again(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_ring_down(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_join(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_mcast(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_merge(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_time(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_persisted(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_suspect(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_suspect_later(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_gather_leave(struct cn_memb *m, const struct cn_memb_event *ev);

#endif
