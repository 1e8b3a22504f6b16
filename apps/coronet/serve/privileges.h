/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives up the privileges that a process does not need to read the status socket.
 */
#ifndef CN_PRIVILEGES_H
#define CN_PRIVILEGES_H

#include "rings/base/bits.h"

/**
 * Drops all capabilities for good. Root also becomes `nobody` in the status socket's group, unless
 * this host or user namespace lacks either; then it stays root, the only user left that can read
 * the socket.
 *
 * @return 0; -errno: the process must not go on
 * @role any
 */
CN_MUST_CHECK int cn_privileges_drop(void);

#endif
