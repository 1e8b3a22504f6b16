/* SPDX-License-Identifier: BSD-3-Clause */
/* One look-up of a name, in a thread of its own, since getaddrinfo() has no timeout. */
#ifndef CN_LOOKUP_H
#define CN_LOOKUP_H

#include "ipc-shm/lib/coronet/service/address.h"

struct cn_lookup;

/**
 * @param may_wait where the process can start no thread, it resolves in the caller's
 * @return NULL if there is no memory, or no thread
 * @role any
 */
struct cn_lookup *cn_lookup_start(const struct cn_service_address *address, bool may_wait);

/** @return EAI_INPROGRESS; or else as getaddrinfo(). Never waits. @role owner */
int cn_lookup_result(const struct cn_lookup *l);

/**
 * Frees the look-up if it has ended. Never waits.
 *
 * @return as cn_lookup_result()
 * @role owner
 */
CN_MUST_CHECK int cn_lookup_finish(struct cn_lookup *l, struct addrinfo **ret);

/** Frees the look-up, now or when it ends. Never waits. @role owner */
void cn_lookup_abandon(struct cn_lookup *l);

#endif
