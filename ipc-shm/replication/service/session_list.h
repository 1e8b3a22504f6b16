/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How an administrator lists sessions and ends one. Any member of the group sends a request as an
 * ordered message of CN_SESSION_LIST_KIND, and repeats it. Each replica that serves answers with a
 * page of the list, from a state that holds all that was acknowledged before the request. Requests
 * are idempotent. Integers are in the replicas' byte order.
 */
#ifndef CN_SESSION_LIST_H
#define CN_SESSION_LIST_H

#include "ipc-shm/replication/sessions/op.h"

#define CN_SESSION_LIST_KIND 3u
#define CN_SESSION_PAGE_ROWS 128u
/** Room for "[IPV6]:PORT" [bytes]. */
#define CN_CLIENT_ADDRESS_MAX 56u

enum cn_session_list_type { CN_SESSION_LIST_REQUEST = 1, CN_SESSION_LIST_PAGE = 2 };

struct cn_session_list_request {
	uint32_t type;
	uint32_t ends;  /**< 1: also end the session `first` */
	uint64_t nonce; /**< comes back in the pages */
	uint64_t first; /**< the lowest session to list */
};
_Static_assert(sizeof(struct cn_session_list_request) == 24, "wire layout");

/** Its texts are padded with NULs, and may have none. */
struct cn_session_row {
	uint64_t id;
	uint64_t n_applied;  /**< requests */
	uint64_t unread_len; /**< of replies [bytes] */
	uint32_t timeout_ms;
	uint32_t replica; /**< the id of the one that answers, if it has the connection; else 0 */
	struct cn_service_identity identity;
	char name[CORONET_SESSION_NAME_MAX];
	char address[CN_CLIENT_ADDRESS_MAX]; /**< of that connection */
};
_Static_assert(sizeof(struct cn_session_row) == 216, "wire layout");

/** Only the rows in use are sent. Fewer than all mean that the list ends here. */
struct cn_session_page {
	uint32_t type;
	uint32_t revokes; /**< 1: an end has the cause CORONET_SESSION_REVOKED; 0: EXPIRED */
	uint64_t nonce;
	struct cn_session_row rows[CN_SESSION_PAGE_ROWS]; /**< by ascending id */
};

#endif
