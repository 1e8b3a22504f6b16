/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Foresees whether a set of nodes would have quorum, from the provider's rule (quorum_rule.h) and
 * the votes in the heartbeats. The choice of the ring and the leases (lease.h) rest on it.
 */
#ifndef CN_FORESEE_H
#define CN_FORESEE_H

#include "dataplane/detector/node_set.h"
#include "dataplane/detector/quorum_rule.h"

struct cn_detector;

enum cn_foresight {
	CN_FORESEE_NO,
	CN_FORESEE_WITH_DEVICE, /**< if the quorum device votes for it */
	CN_FORESEE_YES
};

/** Takes the provider's rule. @role owner */
void cn_foresee_adopt(struct cn_detector *d, const struct cn_quorum_rule *rule);

/** @return whether a ring of these nodes would have quorum. O(n). @role owner */
enum cn_foresight cn_foresee_quorum(const struct cn_detector *d, const struct cn_node_set *nodes);

/** @return the reachable nodes that have not decided on a quorum without us. O(n). @role owner */
struct cn_node_set cn_foresee_available(const struct cn_detector *d);

/** @return true if a tie goes to the set with this node, and all nodes know that rank. O(n).
 * @role owner */
bool cn_foresee_breaks_ties(const struct cn_detector *d);

/** @return true if the nodes have a quorum without the device, also by the rule of each member
 * among them: last_man_standing lowers the quorum on one node after the other. O(n). @role owner */
bool cn_foresee_is_undisputed(const struct cn_detector *d, const struct cn_node_set *nodes);

/** @return true if these other nodes would have quorum by our rule and by that of one of them:
 * last_man_standing lowers it only for the members. O(n). @role owner */
bool cn_foresee_is_second_side(const struct cn_detector *d, const struct cn_node_set *nodes);

#endif
