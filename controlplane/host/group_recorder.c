/* SPDX-License-Identifier: BSD-3-Clause */
/* Records durable groups in shared keys; see group_recorder.h. */
#include "controlplane/host/group_recorder.h"

#include "controlplane/engines/group_key.h"
#include "controlplane/log/log.h"
#include "controlplane/status/group_registry.h"
#include "controlplane/status/replica_query.h"

#include <syslog.h>

/** `coronet-bench suite` makes groups with such names, and leaves nothing of them behind. */
#define BENCH_PREFIX "coronet-bench-"
/** Most keys that are on their way at once. */
#define WRITING_MAX 16u

static void written(void *arg, int rc)
{
	struct cn_group_recorder *recorder = arg;

	recorder->n_writing--; /* after a failure, the next status tries again */
	if (rc == -ENOSPC && !recorder->has_logged_no_space) {
		recorder->has_logged_no_space = true;
		cn_log(CN_LOG_CPG, LOG_WARNING,
			"The absence of a durable group would go unnoticed: the shared keys have "
			"no room for its record. Delete unused shared keys.");
	}
}

/** @return whether the record is on its way */
static bool write_record(
	struct cn_group_recorder *recorder, struct cn_map *keys, const struct cn_group_record *r)
{
	const struct cn_group_key key = cn_group_key(r->name);
	const struct cn_map_owner *owner = keys->ops->owner(keys, key.text);
	char value[CN_GROUP_VOTERS_TEXT_MAX + CN_GROUP_NAME_TEXT_MAX];
	const int len = snprintf(value, sizeof value, "%s %s", r->voters, r->name);
	const struct cn_map_write w = {.kind = CN_MAP_WRITE_SET,
		.key = key.text,
		.value = {CN_MAP_STR, (uint32_t)len + 1, value}};

	if (owner == NULL || recorder->n_writing == WRITING_MAX ||
		owner->write(owner->arg, &w, written, recorder) != 0) {
		return false;
	}
	recorder->n_writing++;
	return true;
}

/** So that a large ring does not send the same key from every node. */
static bool is_recorder(const struct cn_status *s, const struct cn_replica_group *g)
{
	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		if (r->node == s->node_id) {
			return true;
		}
	}
	return s->ring_rep == s->node_id;
}

/**
 * A record stays while any copy agrees with it. Otherwise copies that name different voters, or
 * groups whose names show alike, would have it rewritten for ever.
 */
static bool is_current(const struct cn_status *s, const struct cn_group_record *old)
{
	const struct cn_status_replicas *all = &s->replicas;

	for (const struct cn_status_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (r->durable != 0 &&
			strcmp(cn_status_str(s, (struct cn_status_str){r->group}), old->name) ==
				0 &&
			cn_replica_query_is_copy(s, r) &&
			strcmp(cn_group_registry_make_record(
				       old->name, &all->voter[r->voters_at], r->replicas)
					.voters,
				old->voters) == 0) {
			return true;
		}
	}
	return false;
}

void cn_group_recorder_update(struct cn_group_recorder *recorder, struct cn_map *keys,
	const struct cn_status *s, uint32_t n_records)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		struct cn_group_record old;
		struct cn_group_record now;

		/* Without a copy, the group may never have begun, as after a typo in its name. */
		if (g.voters == NULL || g.n_copies == 0 || !is_recorder(s, &g) ||
			strncmp(g.name, BENCH_PREFIX, strlen(BENCH_PREFIX)) == 0) {
			continue;
		}
		now = cn_group_registry_make_record(g.name, g.voters, g.replicas);
		if (cn_group_registry_read_record(keys, cn_group_key(g.name).text, &old)) {
			if (!is_current(s, &old)) {
				/* If this fails, the next status tries again. */
				(void)write_record(recorder, keys, &now);
			}
		} else if (n_records < CN_STATUS_ABSENT_CAP) {
			n_records += write_record(recorder, keys, &now);
		} else if (!recorder->has_logged_limit) {
			recorder->has_logged_limit = true;
			cn_log(CN_LOG_CPG, LOG_WARNING,
				"The absence of group %s would go unnoticed: %u durable groups are "
				"recorded already. Remove unused ones with coronet replica retire.",
				g.name, CN_STATUS_ABSENT_CAP);
		}
	}
}
