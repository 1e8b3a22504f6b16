/* SPDX-License-Identifier: BSD-3-Clause */
/* The one judgement of what a replica is fit for; report_fitness.h has the doubts and duties. */
#ifndef CN_DURABLE_FITNESS_H
#define CN_DURABLE_FITNESS_H

#include "ipc-shm/replication/consensus/service.h"
#include "ipc-shm/replication/consensus/state.h"
#include "ipc-shm/replication/consensus/versions.h"

struct cn_durable_fitness {
	struct cn_fitness_report own; /**< as of the last tick */
	enum cn_handshakes handshakes;
	bool has_peers_snapshot; /**< the directory's snapshot was received by this process */
	struct cn_version_request trust; /**< of `coronet replica trust` */
};

/** @return a voter's member in the sets of barring.h; 0 for any other id. @role any */
uint32_t cn_durable_voter_bit(const struct cn_voters *voters, uint32_t id);

/** @return such a set of all voters. @role any */
uint32_t cn_durable_all_voters(const struct cn_voters *voters);

/** @return cn_barring_facts.wrong_state, among the known voters. @role owner */
uint32_t cn_durable_wrong_states(const struct cn_durable *d);

/** Takes over what the directory, which has been loaded for the first time, has noted. @role owner
 */
void cn_durable_fitness_start(struct cn_durable *d);

/** Clears the finding that this replica differs, if the request to trust names it. @role owner */
void cn_durable_on_trust(struct cn_durable *d, const struct cn_durable_request *request);

/**
 * Clears the finding that a peer differs, if its UPGRADE_REPLY answers a request to trust it.
 * @role owner
 */
void cn_durable_on_trust_reply(struct cn_durable *d, const struct cn_durable_msg *m);

/** Judges this replica. @role owner */
void cn_durable_fitness_tick(struct cn_durable *d);

/** @return the enum cn_store_difference that the next start is to know of. @role owner */
uint64_t cn_durable_differences(const struct cn_durable *d);

/** @return whether a peer's state has to be fetched in place of the stored one. @role owner */
bool cn_durable_must_replace_state(const struct cn_durable *d);

/** @return whether a peer is fit, by its last report and the last check. @role owner */
bool cn_durable_peer_is_fit(
	const struct cn_durable *d, const struct cn_durable_peer *p, enum cn_replica_duty duty);

/** @return whether this replica may fetch that peer's snapshot. @role owner */
bool cn_durable_may_take_state(const struct cn_durable *d, const struct cn_durable_peer *p);

/** @return whether a peer with this id is unfit to serve. @role owner */
bool cn_durable_is_known_unfit(const struct cn_durable *d, uint32_t id);

/**
 * @param except an incarnation, or 0
 * @return a voter that works in this epoch and is fit for the duty; or NULL
 * @role owner
 */
const struct cn_durable_peer *cn_durable_fit_peer(
	const struct cn_durable *d, enum cn_replica_duty duty, uint64_t except);

#endif
