/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Executes a client's write on a map. Local and shared keys follow the same rules.
 */
#ifndef CN_MAP_WRITE_H
#define CN_MAP_WRITE_H

#include "controlplane/engines/map.h"

#include <errno.h>

/** @return whether type and bytes are the same. @role any */
static inline bool cn_map_write_is_same(const struct cn_map_value *a, const struct cn_map_value *b)
{
	return a->type == b->type && a->len == b->len &&
	       (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

/**
 * Executes a write. A swap compares and sets in one go: nobody else is served meanwhile.
 *
 * @param has_room false: a value cannot be set
 * @return as the map's operation; -ENOSPC; -EEXIST: a swap has found another value
 * @role control
 */
static inline int cn_map_write_apply(struct cn_map *m, const struct cn_map_write *w, bool has_room)
{
	if (w->kind == CN_MAP_WRITE_SWAP) {
		struct cn_map_value old;
		int rc = m->ops->get(m, w->key, &old);

		if (rc != 0 && w->expected.type != CN_MAP_NONE) {
			return rc;
		}
		if (rc == 0 && !cn_map_write_is_same(&old, &w->expected)) {
			return -EEXIST;
		}
		if (w->value.type == CN_MAP_NONE) {
			return rc == 0 ? m->ops->del(m, w->key) : 0;
		}
	}
	if (w->kind == CN_MAP_WRITE_SET || w->kind == CN_MAP_WRITE_SWAP) {
		return has_room ? m->ops->set(m, w->key, &w->value) : -ENOSPC;
	}
	if (w->kind == CN_MAP_WRITE_DELETE) {
		return m->ops->del(m, w->key);
	}
	return w->kind == CN_MAP_WRITE_ADJUST ? m->ops->adjust(m, w->key, w->by) : -EINVAL;
}

#endif
