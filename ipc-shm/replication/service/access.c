/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks identities up in the access rules; see access.h. */
#include "ipc-shm/replication/service/access.h"

#include <string.h>

enum cn_access_right cn_access_right_of(
	const struct cn_access *access, const struct cn_service_identity *identity)
{
	const struct cn_access_rule *rules = (const void *)access->rules.data;

	for (size_t lo = 0, hi = access->rules.len / sizeof *rules; lo < hi;) {
		const size_t middle = lo + (hi - lo) / 2;
		const int order = memcmp(identity, &rules[middle].identity, sizeof *identity);

		if (order == 0) {
			return (enum cn_access_right)rules[middle].right;
		}
		lo = order > 0 ? middle + 1 : lo;
		hi = order < 0 ? middle : hi;
	}
	return CN_RIGHT_NONE;
}

void cn_access_free(struct cn_access *access)
{
	cn_buffer_free(&access->rules);
	access->is_suspended = false;
}
