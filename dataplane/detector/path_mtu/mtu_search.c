/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A binary search that survives lost probes; see mtu_search.h. An arrival is a fact and a miss is
 * not, so the lower bound only rises, and the upper one is dropped when a probe passes it.
 */
#include "dataplane/detector/path_mtu/mtu_search.h"

#include "dataplane/detector/path_mtu/path_wire.h"

/** Tries of the first length: most misses are losses, and not worth a search. */
#define FIRST_TRIES 3u
/** Tries of one byte more on a narrow path. If all are lost, the next search finds it wider. */
#define WIDER_TRIES 2u

void cn_mtu_search_begin(struct cn_mtu_search *s, uint32_t longest)
{
	uint32_t mtu = s->mtu < longest ? s->mtu : 0;

	*s = (struct cn_mtu_search){
		.len = mtu != 0 ? mtu : longest, .mtu = mtu, .longest = longest};
}

uint32_t cn_mtu_search_so_far(const struct cn_mtu_search *s)
{
	return s->passed != 0 && s->missed != 0 ? s->passed : UINT32_MAX;
}

uint32_t cn_mtu_search_cost(const struct cn_mtu_search *s)
{
	return s->mtu != 0 ? (1 + WIDER_TRIES) * s->mtu : s->longest;
}

static void take(struct cn_mtu_search *s, uint32_t arrived)
{
	if (arrived >= CN_PATH_MTU_MIN && arrived <= s->longest) {
		s->passed = CN_MAX(s->passed, arrived);
	}
	if (s->passed < s->len) {
		s->misses = s->missed == s->len ? s->misses + 1 : 1;
		s->missed = s->len;
	} else if (s->passed >= s->missed) {
		s->missed = 0;
	}
}

bool cn_mtu_search_next(struct cn_mtu_search *s, uint32_t arrived)
{
	uint32_t first = s->mtu != 0 ? s->mtu : s->longest;

	take(s, arrived);
	if (s->passed == s->longest) {
		s->mtu = 0;
		return false;
	}
	if (s->missed == 0) {
		s->len = s->passed == s->mtu ? s->mtu + 1 : s->longest;
		return true;
	}
	if (s->missed == s->passed + 1) {
		s->len = s->missed;
		if (s->misses >= (s->passed == s->mtu ? WIDER_TRIES : CN_MTU_SEARCH_MISSES)) {
			s->mtu = s->passed;
			return false;
		}
		return true;
	}
	if (s->len == first && s->missed == first && s->misses < FIRST_TRIES) {
		return true;
	}
	s->len = (CN_MAX(s->passed, CN_PATH_MTU_MIN - 1) + s->missed) / 2;
	return s->missed > CN_PATH_MTU_MIN;
}
