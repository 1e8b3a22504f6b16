/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What only the simulator knows: which sets of nodes have no fault among them.
 */
#ifndef CN_SOUNDNESS_H
#define CN_SOUNDNESS_H

#include "tests/sim/quorum/untidy.h"

/** @return true if the node is in a sound set that has quorum by this rule; NULL: a majority. */
bool cn_has_sound_quorum(const struct cn_untidy *u, uint32_t idx, const struct cn_vote *rule);

#endif
