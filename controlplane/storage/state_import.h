/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries a node's state from a directory in which it, or Corosync, ran before, and gives
 * Corosync's files back.
 */
#ifndef CN_STATE_IMPORT_H
#define CN_STATE_IMPORT_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdint.h>

/** @return the number of the node's last ring in a directory; 0 if none can be read. @role any */
uint64_t cn_state_import_ring_seq(const char *dir, uint32_t nodeid);

/** @return true if the directory is known to have no ring id of the node. @role any */
bool cn_state_import_is_unused(const char *dir, uint32_t nodeid);

/**
 * If `from` has a higher ring id of the node than `to`, copies it, the count of starts if that is
 * higher too, and the shared keys and the tracked expected votes unless those of `to` are newer.
 * The keys in `from` become a link to those in `to`. An interrupted import is completed by the
 * next one.
 *
 * @return 1: copied; 0: nothing to do; -errno
 * @role any
 */
CN_MUST_CHECK int cn_state_import(const char *from, const char *to, uint32_t nodeid);

/**
 * Copies the node's ring id and the tracked expected votes, so that a return to Corosync reuses no
 * ring id. Creates `to`, with a link to the flight recorders. A failure is ignored: this node does
 * not depend on the copies.
 *
 * @return nothing
 * @role helper
 */
void cn_state_import_to_corosync(const char *from, const char *to, uint32_t nodeid);

#endif
