/* SPDX-License-Identifier: BSD-3-Clause */
/* Records durable groups in shared keys, and lists the absent ones; see group_registry.h. */
#include "controlplane/status/group_registry.h"

#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/group_key.h"
#include "controlplane/status/replica_query.h"

#include <syslog.h>

/** `coronet-bench suite` makes groups with such names, and leaves nothing of them behind. */
#define BENCH_PREFIX "coronet-bench-"
/** Most keys that are on their way at once. */
#define WRITING_MAX 16u
/** Bytes for the voters in a value, and for a name with the terminator. */
#define VOTERS_TEXT_MAX (11u * CN_REPLICA_REPORT_VOTERS + 1)
#define NAME_TEXT_MAX   129u

/* Recording. */

static void written(void *arg, int rc)
{
	struct cn_group_registry *registry = arg;

	(void)rc; /* the next status tries again */
	registry->n_writing--;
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

/** @return whether the group has no key, and there is no room for one */
static bool record(struct cn_group_registry *registry, struct cn_map *keys,
	const struct cn_replica_group *g, uint32_t *n_keys)
{
	const struct cn_group_key key = cn_group_key(g->name);
	const struct cn_map_owner *owner = keys->ops->owner(keys, key.text);
	const char *old = cn_map_str(keys, key.text);
	char value[VOTERS_TEXT_MAX + NAME_TEXT_MAX];
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET, .key = key.text};
	size_t len = 0;

	if (old == NULL && *n_keys >= CN_STATUS_ABSENT_CAP) {
		return true;
	}
	for (uint32_t i = 0; i < CN_MIN(g->replicas, CN_REPLICA_REPORT_VOTERS); i++) {
		len += (size_t)snprintf(
			value + len, sizeof value - len, "%s%u", i != 0 ? "," : "", g->voters[i]);
	}
	(void)snprintf(value + len, sizeof value - len, " %s", g->name);
	w.value = (struct cn_map_value){CN_MAP_STR, (uint32_t)strlen(value) + 1, value};
	if ((old == NULL || strcmp(old, value) != 0) && owner != NULL &&
		registry->n_writing < WRITING_MAX &&
		owner->write(owner->arg, &w, written, registry) == 0) {
		registry->n_writing++;
		*n_keys += old == NULL;
	}
	return false;
}

static void record_groups(struct cn_group_registry *registry, struct cn_map *keys,
	const struct cn_status *s, uint32_t n_keys)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		/* Without a copy, the group may never have begun, as after a typo in its name. */
		if (g.voters != NULL && g.n_copies != 0 && is_recorder(s, &g) &&
			strncmp(g.name, BENCH_PREFIX, strlen(BENCH_PREFIX)) != 0 &&
			record(registry, keys, &g, &n_keys) && !registry->has_logged_limit) {
			registry->has_logged_limit = true;
			cn_log(CN_LOG_CPG, LOG_WARNING,
				"The absence of group %s would go unnoticed: %u durable groups are "
				"recorded already. Remove unused ones with coronet replica retire.",
				g.name, CN_STATUS_ABSENT_CAP);
		}
	}
}

/* Absence. */

static bool is_listed(const struct cn_status *s, const char *name)
{
	const struct cn_status_replica *all = s->replicas.replica;

	for (uint32_t i = 0; i < s->replicas.n; i++) {
		if ((i == 0 || all[i].group != all[i - 1].group) &&
			strcmp(cn_status_str(s, (struct cn_status_str){all[i].group}), name) == 0) {
			return true;
		}
	}
	return false;
}

/** Any client can write a key, so one that is not of the recorded form is passed over. */
static void add_if_absent(struct cn_status *s, const char *key, const char *value)
{
	const size_t voters_len = strspn(value, "0123456789,");
	const char *name = value + voters_len + 1;
	char voters[VOTERS_TEXT_MAX] = "";
	uint32_t n_voters = 1;

	if (value[voters_len] != ' ' || voters_len >= sizeof voters ||
		strlen(name) >= NAME_TEXT_MAX || strcmp(cn_group_key(name).text, key) != 0 ||
		s->absent.n == CN_STATUS_ABSENT_CAP || is_listed(s, name)) {
		return;
	}
	for (size_t i = 0; i < voters_len; i++) {
		voters[i] = value[i];
		n_voters += value[i] == ',';
	}
	s->absent.group[s->absent.n++] =
		(struct cn_status_absent_group){.name = cn_status_add_str(s, name).offset,
			.voters = cn_status_add_str(s, voters).offset,
			.n_voters = n_voters};
}

static void log_absent(struct cn_group_registry *registry, const struct cn_status *s)
{
	uint64_t hashes[CN_STATUS_ABSENT_CAP];

	for (uint32_t i = 0; i < s->absent.n; i++) {
		const char *name = cn_replica_query_absent(s, i).name;
		uint32_t at = 0;

		hashes[i] = cn_hash(CN_HASH_INIT, name, strlen(name));
		while (at < registry->n_logged && registry->logged[at] != hashes[i]) {
			at++;
		}
		if (at == registry->n_logged) {
			cn_log(CN_LOG_CPG, LOG_WARNING,
				"Group %s has no replica on any node of this ring. Start its "
				"replicas, or end this warning with coronet replica retire.",
				name);
		}
	}
	registry->n_logged = s->absent.n;
	memcpy(registry->logged, hashes, s->absent.n * sizeof hashes[0]);
}

void cn_group_registry_update(
	struct cn_group_registry *registry, struct cn_map *keys, struct cn_status *s)
{
	struct cn_map_value v;
	uint32_t n_keys = 0;
	bool knows_all;

	if (registry->first_ring_at == 0 && s->state == CN_STATE_OPERATIONAL) {
		registry->first_ring_at = s->written_ns;
	}
	/* A daemon that has just started learns of each replica by its next report. */
	knows_all = s->replicas.is_listed != 0 && s->replicas.n_omitted == 0 &&
		    registry->first_ring_at != 0 &&
		    s->written_ns >= registry->first_ring_at + CN_REPLICA_REPORT_STALE;
	for (const char *key = NULL;
		(key = keys->ops->next(keys, CN_GROUP_KEY_PREFIX, key, &v)) != NULL; n_keys++) {
		if (knows_all && v.type == CN_MAP_STR) {
			add_if_absent(s, key, v.data);
		}
	}
	log_absent(registry, s);
	record_groups(registry, keys, s, n_keys);
}
