/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Votequorum on simulated nodes: the daemon's own arithmetic (vote.h), fed with each ring's view
 * and its members' reports as a synchronisation feeds it. The result goes to the failure detector.
 */
#ifndef CN_VOTES_H
#define CN_VOTES_H

#include "controlplane/engines/votequorum/vote.h"
#include "dataplane/totem/ring_id.h"
#include "rings/base/time.h"

/** Most nodes of a run with votequorum. */
#define CN_VOTES_NODES_MAX 40u

struct cn_node;

/** The quorum section of a configuration file. */
struct cn_votes_file {
	struct cn_vote_conf conf; /**< but for `votes` */
	uint32_t version;         /**< config_version; 0: none */
};

/** The votequorum of one node. */
struct cn_voter {
	struct cn_vote vote;
	struct cn_vote settled;         /**< `vote` before the last view */
	struct cn_vote_info report;     /**< what the node tells the members of its newest ring */
	uint32_t version;               /**< of the file that its daemon has started with */
	struct cn_ring_id forming;      /**< the newest ring */
	bool syncing;                   /**< that ring's view is not in effect yet */
	cn_ns last_man_at;              /**< the window of last_man_standing ends; 0: none runs */
	cn_ns started_at, activated_at; /**< of its daemon, and of the view in effect */
	uint64_t ring_seq;              /**< of the view in effect */
	uint64_t members;               /**< of the view in effect; bits of indices */
	bool quorate;                   /**< by the votes of that view */
	bool suspended;                 /**< it yields to a rival */
};

/** @return true if the node's clients were last told that it has quorum. */
static inline bool cn_voter_claims(const struct cn_voter *v)
{
	return v->quorate && !v->suspended;
}

struct cn_votes {
	struct cn_vote_conf conf; /**< but for `votes` */
	const struct cn_votes_file
		*file[CN_VOTES_NODES_MAX]; /**< for the next start; NULL: `conf` */
	uint32_t weight[CN_VOTES_NODES_MAX];
	cn_ns last_man_window;
	uint32_t device_favours; /**< index of the node for whose ring a quorum device votes */
	uint32_t first_report; /**< place in the view, modulo its size; 0: each ring has another */
	/** Called when a node's view has come into effect. */
	void (*activated)(void *env, uint32_t idx, bool was_quorate);
	/** Called when a node's quorum is suspended, or has returned. */
	void (*suspended)(void *env, uint32_t idx);
	void *env;
	struct cn_voter voter[CN_VOTES_NODES_MAX];
};

/** The node's daemon starts. */
void cn_votes_start(struct cn_votes *v, const struct cn_node *n);

/** The node has installed a ring. members: [n_members] ascending ids */
void cn_votes_view(struct cn_votes *v, struct cn_node *n, struct cn_ring_id ring,
	const uint32_t *members, uint32_t n_members);

/** The node has synchronised with the members of its ring. */
void cn_votes_activate(struct cn_votes *v, struct cn_node *n);

/** The node's control thread has a new proposal. */
void cn_votes_suspend(struct cn_votes *v, const struct cn_node *n, bool suspended);

/** corosync-quorumtool -e on this node. @return false if it refuses, or the ring is changing */
bool cn_votes_set_expected(struct cn_votes *v, const struct cn_node *n, uint32_t expected);

/** corosync-quorumtool -v on this node, for its own votes. @return as above */
bool cn_votes_set_votes(struct cn_votes *v, const struct cn_node *n, uint32_t votes);

/** @return true if a node in the state `from` would have quorum in a view of `members`. */
bool cn_votes_would_have(const struct cn_votes *v, const struct cn_vote *from, uint64_t members);

/** @return the votes of a set of nodes, which has a bit for each index. */
uint32_t cn_votes_of(const struct cn_votes *v, uint64_t set);

#endif
