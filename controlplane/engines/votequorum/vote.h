/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arithmetic of votes: which nodes are present, how many votes they have, and whether that is a
 * quorum. Pure: the engine feeds it configuration, views and messages in order, and asks what has
 * changed. It knows no clock, no client and no wire.
 *
 * Nodes stay known once they have been seen. Nothing here can fail; a node for which there is no
 * room is ignored.
 */
#ifndef CN_VOTE_H
#define CN_VOTE_H

#include "controlplane/engines/votequorum/vote_conf.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"

#include <stdbool.h>
#include <stdint.h>

/** Most nodes that are known: a full ring, and as many again that are gone. */
#define CN_VOTE_NODES_MAX (2u * CN_NODES_MAX)

/** Flags of a node, as they travel. @source NODEINFO, offset 28 */
enum cn_vote_flag {
	CN_VOTE_QUORATE = 1,
	CN_VOTE_LEAVING = 2,
	CN_VOTE_WAITING = 4, /**< wait_for_all is pending */
	CN_VOTE_FIRST = 8,   /**< has never been with others */
	CN_VOTE_REGISTERED = 16,
	CN_VOTE_ALIVE = 32,
	CN_VOTE_CAST = 64,
	CN_VOTE_MASTER = 128,
	CN_VOTE_EXTRA_INFO = 256 /**< see vq_extra.h */
};

/** State of a node, as clients see it. */
enum cn_vote_state { CN_VOTE_MEMBER = 1, CN_VOTE_DEAD = 2, CN_VOTE_GOING = 3 };

/** A node that is or was present. */
struct cn_vote_node {
	uint32_t id;
	enum cn_vote_state state;
	uint32_t votes;
	uint32_t expected;
	uint32_t flags; /**< enum cn_vote_flag, and bits that are not ours */
};

/** What has happened since cn_vote_take(). */
enum cn_vote_event {
	CN_VOTE_EV_QUORATE = 1,  /**< quorate has changed */
	CN_VOTE_EV_EXPECTED = 2, /**< own expected votes have grown, or were set */
	CN_VOTE_EV_WAITING = 4,  /**< wait_for_all is pending, or no longer */
	CN_VOTE_EV_RANGE = 8,    /**< lowest and highest were recorded */
	CN_VOTE_EV_BARRIER = 16  /**< a barrier has changed */
};

/** Nodes of a view, ascending. */
struct cn_vote_view {
	uint32_t n;
	uint32_t id[CN_NODES_MAX]; /**< [n] */
};

/** The state. Read the fields; only functions write them. */
struct cn_vote {
	struct cn_vote_conf conf;
	uint32_t self;
	uint32_t n;
	struct cn_vote_node nodes[CN_VOTE_NODES_MAX]; /**< [n] ascending by id */
	uint32_t device;                              /**< votes of the device */
	uint32_t quorum;
	bool quorate;
	bool syncing;     /**< between cn_vote_view() and cn_vote_activate() */
	bool waiting;     /**< wait_for_all is pending */
	uint32_t lowest;  /**< of the last quorate partition; 0: none yet */
	uint32_t highest; /**< same */
	uint32_t barrier; /**< expected votes that leaving nodes cannot undercut */
	uint32_t tracked; /**< highest expected votes, if that is tracked */
	struct cn_vote_view now;
	struct cn_vote_view before;
	struct cn_vote_view held; /**< the last view that had quorum */
	uint32_t events;          /**< enum cn_vote_event; cn_vote_take() */
};

/** What a node says of itself. */
struct cn_vote_info {
	uint32_t node;
	uint32_t votes;
	uint32_t expected;
	uint32_t flags;
};

/** Sums that clients are told. */
struct cn_vote_sums {
	uint32_t highest; /**< highest expected votes of members */
	uint32_t total;   /**< votes of members, and of the device if the node casts its vote */
};

/**
 * Begins: this node alone, which has seen no other.
 * @param v       state, written
 * @param self    own node id
 * @param conf    copied
 * @param tracked highest expected votes of earlier times; 0: none
 * @return nothing @role any
 */
void cn_vote_init(
	struct cn_vote *v, uint32_t self, const struct cn_vote_conf *conf, uint32_t tracked);

/**
 * The configuration was read again: adopts own votes, expected votes, two_node, the device's votes,
 * wait_for_all and the tie breaker. The rest does not change.
 * @param v    state
 * @param conf copied
 * @return nothing; the caller tells the others @role any
 */
void cn_vote_configure(struct cn_vote *v, const struct cn_vote_conf *conf);

/**
 * A view is about to be agreed upon.
 * @param v   state
 * @param ids [n] ascending; excess is ignored
 * @param n   nodes
 * @return true: the window of last_man_standing begins (again): cn_vote_last_man() after it
 * @role any
 */
CN_MUST_CHECK bool cn_vote_view(struct cn_vote *v, const uint32_t *ids, uint32_t n);

/** The view is in effect. @param v state @return nothing @role any */
void cn_vote_activate(struct cn_vote *v);

/** The window of last_man_standing is over. @param v state @return nothing @role any */
void cn_vote_last_man(struct cn_vote *v);

/**
 * A node reports about itself.
 * @param v    state
 * @param info its report; node is not 0
 * @return nothing @role any
 */
void cn_vote_hear(struct cn_vote *v, const struct cn_vote_info *info);

/**
 * A node reports the votes of the device.
 * @param v      state
 * @param sender the node
 * @param votes  of the device
 * @return nothing @role any
 */
void cn_vote_hear_device(struct cn_vote *v, uint32_t sender, uint32_t votes);

/**
 * Somebody has set the expected votes of all.
 * @param expected 0 is ignored
 * @return nothing @role any
 */
void cn_vote_set_expected(struct cn_vote *v, uint32_t expected);

/**
 * Somebody has set the votes of a node.
 * @param v     state
 * @param node  an unknown one is ignored; 0: the device
 * @param votes its votes
 * @return nothing @role any
 */
void cn_vote_set_votes(struct cn_vote *v, uint32_t node, uint32_t votes);

/** Nobody waits for all any more. @param v state @return nothing @role any */
void cn_vote_stop_waiting(struct cn_vote *v);

/**
 * Sets and clears own flags; the caller has to tell the others, and hears it again.
 * @param v     state
 * @param set   flags
 * @param clear flags
 * @return true: they have changed @role any
 */
bool cn_vote_flags(struct cn_vote *v, uint32_t set, uint32_t clear);

/**
 * Switches master_wins, which the device's program decides.
 * @param v  state
 * @param on as it says
 * @return nothing @role any
 */
void cn_vote_master_wins(struct cn_vote *v, bool on);

/**
 * Would this many expected votes make sense? They must not be fewer than the votes present, and
 * must not cost a quorate partition its quorum.
 * @param v        state
 * @param expected as cn_vote_set_expected()
 * @return true: it would @role any
 */
CN_MUST_CHECK bool cn_vote_may_expect(const struct cn_vote *v, uint32_t expected);

/**
 * Would so many votes of a known node leave a quorum between half of the votes present and all?
 * @param v     state
 * @param node  an unknown one: false
 * @param votes as cn_vote_set_votes()
 * @return true: it would @role any
 */
CN_MUST_CHECK bool cn_vote_may_weigh(const struct cn_vote *v, uint32_t node, uint32_t votes);

/**
 * Finds a node.
 * @param v  state
 * @param id node id
 * @return the node, until the next call; NULL: it was never seen @role any
 */
const struct cn_vote_node *cn_vote_node(const struct cn_vote *v, uint32_t id);

/** This node. @param v state @return never NULL @role any */
const struct cn_vote_node *cn_vote_self(const struct cn_vote *v);

/**
 * What clients are told of a node.
 * @param v    state
 * @param node a node of v
 * @return sums @role any
 */
struct cn_vote_sums cn_vote_sum(const struct cn_vote *v, const struct cn_vote_node *node);

/** @param v state @return the votes of the members, without the device @role any */
uint32_t cn_vote_members(const struct cn_vote *v);

/** How many of the members' votes may be left out so that every quorum still contains one of the
 * other members. The answer errs towards fewer. @param v state @return votes @role any */
uint32_t cn_vote_spare(const struct cn_vote *v);

/** The fewest votes with which some of the members could have quorum, now or later, without the
 * others. The answer errs towards fewer. @param v state @return votes @role any */
uint32_t cn_vote_least(const struct cn_vote *v);

/** Could the nodes outside this ring have quorum, now or later, without one of its members? The
 * answer errs towards yes. Expected votes that are lowered by hand over there cannot be foreseen.
 * @param v state @return true if so @role any */
bool cn_vote_is_contested(const struct cn_vote *v);

/** What has happened. @param v state @return enum cn_vote_event bits, once @role any */
uint32_t cn_vote_take(struct cn_vote *v);

#endif
