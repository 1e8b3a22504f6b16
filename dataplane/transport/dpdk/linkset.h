/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the links that a frame takes, by what was heard where and when. Time and events in, masks
 * out: no device, clock or memory of its own. Used by trunk.c.
 *
 * passive: everything takes the good link of the lowest number. active: everything takes every good
 * link. A link is good if its device says that it is up, every node that answers at all answers on
 * it, and no token was lost on it just now. Where no link is good, all are used.
 *
 * Only an answer to a question of ours shows that a link works: who is merely heard may not hear
 * us.
 *
 * Nodes are numbered by their places in the list of peers, links from 0 on; a mask has bit n for
 * link n.
 */
#ifndef CN_LINKSET_H
#define CN_LINKSET_H

#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** Most links. */
#define CN_LINKSET_LINKS 2u
/** Switching times without an answer of a node on a link after which it is silent there. */
#define CN_LINKSET_SILENCE 4u
/** Default time without an echo after which a token is repeated on another link. */
#define CN_LINKSET_SWITCH CN_MS(10)

/** What the ring's members are known to do; told by the poll core. */
enum cn_linkset_phase {
	CN_LINKSET_FIRST,  /**< one has not announced that it uses several links: only link 0 */
	CN_LINKSET_EVERY,  /**< a ring whose members all have is being formed anew: all links */
	CN_LINKSET_CHOSEN, /**< every member has announced it: the links that the mode chooses */
};

/** One link. */
struct cn_linkset_link {
	bool up;                      /**< according to the device */
	bool silent;                  /**< a node that answers elsewhere does not do so here */
	bool suspect;                 /**< a token was lost here */
	uint32_t who;                 /**< the node that it was for */
	cn_ns since;                  /**< since when; cleared once that node answers here again */
	uint64_t repeats;             /**< tokens repeated elsewhere because of this link */
	cn_ns heard[CN_NODES_MAX];    /**< last; 0: never */
	cn_ns answered[CN_NODES_MAX]; /**< last; 0: never */
};

/** All of them. */
struct cn_linkset {
	uint32_t n;
	uint32_t n_nodes;
	bool active;
	enum cn_linkset_phase phase;
	cn_ns first_until; /**< FIRST lasts at least until then */
	cn_ns switch_ns;
	uint32_t mask;  /**< what a frame takes now */
	bool waits;     /**< a token is on its way */
	uint32_t who;   /**< the node that it is for */
	uint32_t taken; /**< links that it took */
	cn_ns quiet_at; /**< when the ring was last heard */
	cn_ns asked_at; /**< when that node was first asked whether it is there; 0: not yet */
	struct cn_linkset_link link[CN_LINKSET_LINKS];
};

/**
 * Starts with all links up and in the phase FIRST.
 *
 * @param ls        zeroed or used before
 * @param n         links, 1 to CN_LINKSET_LINKS
 * @param active    link_mode
 * @param switch_ns link_switch, not 0
 * @role any
 */
void cn_linkset_init(struct cn_linkset *ls, uint32_t n, bool active, cn_ns switch_ns);

/**
 * Replaces the nodes; nothing is known of any.
 *
 * @param ls links
 * @param n  nodes, at most CN_NODES_MAX
 * @role data
 */
void cn_linkset_nodes(struct cn_linkset *ls, uint32_t n);

/**
 * Sets what is known of the members. EVERY after FIRST stays FIRST: nobody has announced anything.
 *
 * @param ls    links
 * @param phase what is known now
 * @param now   time
 * @role data
 */
void cn_linkset_enter(struct cn_linkset *ls, enum cn_linkset_phase phase, cn_ns now);

/**
 * A ring's frame has come in by a link above 0: its sender uses several, so FIRST becomes EVERY.
 * Not in the first second of FIRST: other members may still be finishing their synchronisation.
 *
 * @role data
 */
void cn_linkset_met(struct cn_linkset *ls, cn_ns now);

/** Notes when a node was last heard on a link, by whatever frame. @role data */
void cn_linkset_heard(struct cn_linkset *ls, uint32_t link, uint32_t node, cn_ns when);

/** Notes when a node last answered a question on a link. @role data */
void cn_linkset_answered(struct cn_linkset *ls, uint32_t link, uint32_t node, cn_ns when);

/** Notes what a device says of its link. @role data */
void cn_linkset_device(struct cn_linkset *ls, uint32_t link, bool up);

/**
 * A token has been sent as the mask said.
 *
 * @param ls   links
 * @param node the node that it is for
 * @param now  time
 * @role data
 */
void cn_linkset_token(struct cn_linkset *ls, uint32_t node, cn_ns now);

/** A frame of the ring has come: the token is not lost. @role data */
void cn_linkset_progress(struct cn_linkset *ls, cn_ns now);

/**
 * Says which node to ask whether it is there, on the links that the last token took, because
 * nothing was heard since. If it answers, the token is not lost: the representative holds it while
 * the ring is idle.
 *
 * @param ls  links
 * @param now time
 * @return place of the node; CN_NODES_MAX: nobody
 * @role data
 */
CN_MUST_CHECK uint32_t cn_linkset_ask(struct cn_linkset *ls, cn_ns now);

/**
 * Looks at all links again.
 *
 * @param ls  links
 * @param now time
 * @return links to repeat the last token on; 0: it needs no repetition
 * @role data
 */
CN_MUST_CHECK uint32_t cn_linkset_tick(struct cn_linkset *ls, cn_ns now);

/**
 * Links for a frame.
 *
 * @param ls    links
 * @param again it was on the wire before, or is worth its copies: all links that may be used
 * @return mask, never 0
 * @role data
 */
static inline uint32_t cn_linkset_mask(const struct cn_linkset *ls, bool again)
{
	return again && ls->phase != CN_LINKSET_FIRST ? (1u << ls->n) - 1 : ls->mask;
}

/**
 * Whether a node is alive: it was heard on some link within the time of silence.
 *
 * @param ls   links
 * @param node its place
 * @param now  time
 * @return true: alive
 * @role data
 */
bool cn_linkset_is_alive(const struct cn_linkset *ls, uint32_t node, cn_ns now);

#endif
