/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How far a durable group's history is known to be committed, and how the ids of groups descend
 * from each other. Replicas tell this in their reports, and every node remembers it. Pure.
 */
#ifndef CN_COMMIT_POINT_H
#define CN_COMMIT_POINT_H

#include <stdbool.h>
#include <stdint.h>

/** Each recovery shifts 32 random bits into a group's id, so an id shows so many ancestors. */
#define CN_GROUP_ID_ANCESTORS 3u

/** Lower bounds; within one history none of them ever falls. Zero: nothing is known. */
struct cn_commit_point {
	uint64_t group[2];
	uint64_t voters_index; /**< of a committed set */
	uint64_t time_ns;      /**< of a committed entry */
	uint64_t epoch, index; /**< of an entry that was committed in its own epoch */
};

/** @return whether anything is known to be committed. @role any */
static inline bool cn_commit_point_is_set(const struct cn_commit_point *p)
{
	return p->epoch != 0 || p->voters_index != 0;
}

/**
 * Orders two points of one group. If a restored disk has forked the history, the branch with the
 * later set wins, and then the branch that was written last.
 *
 * @return whether a is later than b
 * @role any
 */
static inline bool cn_commit_point_is_later(
	const struct cn_commit_point *a, const struct cn_commit_point *b)
{
	if (a->voters_index != b->voters_index) {
		return a->voters_index > b->voters_index;
	}
	if (a->time_ns != b->time_ns) {
		return a->time_ns > b->time_ns;
	}
	return a->epoch != b->epoch ? a->epoch > b->epoch : a->index > b->index;
}

/** Turns an id into that of the group which replaces it. @role any */
static inline void cn_group_id_derive(uint64_t id[2], uint32_t random)
{
	id[0] = id[0] << 32 | id[1] >> 32;
	id[1] = id[1] << 32 | random;
}

/** @return whether recoveries have derived `id` from `old`. @role any */
static inline bool cn_group_id_replaces(const uint64_t id[2], const uint64_t old[2])
{
	uint64_t kept[2] = {old[0], old[1]};
	uint64_t mask[2] = {UINT64_MAX, UINT64_MAX};

	for (unsigned i = 0; i < CN_GROUP_ID_ANCESTORS; i++) {
		cn_group_id_derive(kept, 0);
		cn_group_id_derive(mask, 0);
		if ((kept[0] | kept[1]) != 0 && (id[0] & mask[0]) == kept[0] &&
			(id[1] & mask[1]) == kept[1]) {
			return id[0] != old[0] || id[1] != old[1];
		}
	}
	return false;
}

#endif
