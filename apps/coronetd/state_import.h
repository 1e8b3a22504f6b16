/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries a node's state from the built-in state directory to the one that STATE_DIRECTORY names.
 * Version 0.1.0 ignores that variable, so its files may be in the former. Called at the start,
 * with the pid file locked.
 */
#ifndef CN_STATE_IMPORT_H
#define CN_STATE_IMPORT_H

#include "rings/base/bits.h"

#include <stdint.h>

/**
 * If `from` has a higher ring id of the node than `to`, copies it, the count of starts if that is
 * higher too, and the shared keys and the tracked expected votes unless `to` has its own. `from` is
 * not changed. An interrupted import is completed by the next one.
 *
 * @return 1: copied; 0: nothing to do; -errno
 * @role any
 */
CN_MUST_CHECK int cn_state_import(const char *from, const char *to, uint32_t nodeid);

#endif
