/* SPDX-License-Identifier: BSD-3-Clause */
/* A release of Coronet as one number, which nodes announce and compare. */
#ifndef CN_RELEASE_H
#define CN_RELEASE_H

#include <stdint.h>

/** A later release has a higher number. The last two parts are below 256. */
#define CN_RELEASE(major, minor, patch) ((uint32_t)(major) << 16 | (minor) << 8 | (patch))
/** For printf(). */
#define CN_RELEASE_FORMAT  "%u.%u.%u"
#define CN_RELEASE_ARGS(r) (r) >> 16, (r) >> 8 & 0xFFu, 0xFFu & (r)

/** The oldest release from which a cluster upgrades to this one node by node. */
#define CN_RELEASE_OLDEST CN_RELEASE(0, 9, 0)

#endif
