/* SPDX-License-Identifier: BSD-3-Clause */
/* Records durable groups in shared keys, and lists the absent ones; see group_registry.h. */
#include "controlplane/status/group_registry.h"

#include "controlplane/engines/group_key.h"
#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"
#include "rings/base/printable.h"

#include <stdlib.h>
#include <syslog.h>

/** `coronet-bench suite` makes groups with such names, and leaves nothing of them behind. */
#define BENCH_PREFIX "coronet-bench-"
/** Most keys that are on their way at once. */
#define WRITING_MAX 16u
/** Bytes for the voters in a value, and for a name, each with a terminator. */
#define VOTERS_TEXT_MAX (11u * CN_REPLICA_REPORT_VOTERS + 1)
#define NAME_TEXT_MAX   129u

/* The value of a key. */

struct record {
	char voters[VOTERS_TEXT_MAX]; /**< ids with commas between them */
	uint32_t n_voters;
	char name[NAME_TEXT_MAX];
};

static struct record make_record(const char *name, const uint32_t *voters, uint32_t n_voters)
{
	struct record r = {.n_voters = CN_MIN(n_voters, CN_REPLICA_REPORT_VOTERS)};
	size_t len = 0;

	for (uint32_t i = 0; i < r.n_voters; i++) {
		len += (size_t)snprintf(r.voters + len, sizeof r.voters - len, "%s%u",
			i != 0 ? "," : "", voters[i]);
	}
	(void)snprintf(r.name, sizeof r.name, "%s", name);
	cn_printable_filter(r.name, strlen(r.name));
	return r;
}

/** Any client can write a key. @return whether a daemon could have written this value */
static bool read_record(struct cn_map *keys, const char *key, struct record *ret)
{
	const char *value = cn_map_str(keys, key);
	const char *space = value != NULL ? strchr(value, ' ') : NULL;
	uint32_t voters[CN_REPLICA_REPORT_VOTERS] = {0};
	uint32_t n = 0;

	if (space == NULL) {
		return false;
	}
	for (const char *at = value; at < space && n < CN_REPLICA_REPORT_VOTERS;
		at += strcspn(at, ", ") + 1) {
		voters[n++] = (uint32_t)strtoul(at, NULL, 10);
	}
	*ret = make_record(space + 1, voters, n);
	return n != 0 && strlen(ret->voters) == (size_t)(space - value) &&
	       strncmp(ret->voters, value, strlen(ret->voters)) == 0 &&
	       strcmp(ret->name, space + 1) == 0 && strcmp(cn_group_key(ret->name).text, key) == 0;
}

static bool is_named(const struct cn_status *s, const struct cn_status_replica *r, const char *name)
{
	return strcmp(cn_status_str(s, (struct cn_status_str){r->group}), name) == 0;
}

/* Recording. */

static void written(void *arg, int rc)
{
	struct cn_group_registry *registry = arg;

	registry->n_writing--; /* after a failure, the next status tries again */
	if (rc == -ENOSPC && !registry->has_logged_no_space) {
		registry->has_logged_no_space = true;
		cn_log(CN_LOG_CPG, LOG_WARNING,
			"The absence of a durable group would go unnoticed: the shared keys have "
			"no room for its record. Delete unused shared keys.");
	}
}

/** @return whether the record is on its way */
static bool write_record(
	struct cn_group_registry *registry, struct cn_map *keys, const struct record *r)
{
	const struct cn_group_key key = cn_group_key(r->name);
	const struct cn_map_owner *owner = keys->ops->owner(keys, key.text);
	char value[VOTERS_TEXT_MAX + NAME_TEXT_MAX];
	const int len = snprintf(value, sizeof value, "%s %s", r->voters, r->name);
	const struct cn_map_write w = {.kind = CN_MAP_WRITE_SET,
		.key = key.text,
		.value = {CN_MAP_STR, (uint32_t)len + 1, value}};

	if (owner == NULL || registry->n_writing == WRITING_MAX ||
		owner->write(owner->arg, &w, written, registry) != 0) {
		return false;
	}
	registry->n_writing++;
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
static bool is_current(const struct cn_status *s, const struct record *old)
{
	const struct cn_status_replicas *all = &s->replicas;

	for (const struct cn_status_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (r->durable != 0 && is_named(s, r, old->name) &&
			cn_replica_query_is_copy(s, r) &&
			strcmp(make_record(old->name, &all->voter[r->voters_at], r->replicas)
					.voters,
				old->voters) == 0) {
			return true;
		}
	}
	return false;
}

static void record_groups(struct cn_group_registry *registry, struct cn_map *keys,
	const struct cn_status *s, uint32_t n_records)
{
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		struct record old;
		struct record now;

		/* Without a copy, the group may never have begun, as after a typo in its name. */
		if (g.voters == NULL || g.n_copies == 0 || !is_recorder(s, &g) ||
			strncmp(g.name, BENCH_PREFIX, strlen(BENCH_PREFIX)) == 0) {
			continue;
		}
		now = make_record(g.name, g.voters, g.replicas);
		if (read_record(keys, cn_group_key(g.name).text, &old)) {
			if (!is_current(s, &old)) {
				/* If this fails, the next status tries again. */
				(void)write_record(registry, keys, &now);
			}
		} else if (n_records < CN_STATUS_ABSENT_CAP) {
			n_records += write_record(registry, keys, &now);
		} else if (!registry->has_logged_limit) {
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
		if ((i == 0 || all[i].group != all[i - 1].group) && is_named(s, &all[i], name)) {
			return true;
		}
	}
	return false;
}

static struct cn_group_watch last_watch(const struct cn_group_registry *registry, const char *name)
{
	const uint64_t hash = cn_hash(CN_HASH_INIT, name, strlen(name));

	for (uint32_t i = 0; i < registry->n_watches; i++) {
		if (registry->watches[i].hash == hash) {
			return registry->watches[i];
		}
	}
	return (struct cn_group_watch){.hash = hash, .trusted_from = CN_NEVER};
}

static void add_absent(struct cn_status *s, const struct record *r)
{
	const struct cn_status_absent_group g = {.name = cn_status_add_str(s, r->name).offset,
		.voters = cn_status_add_str(s, r->voters).offset,
		.n_voters = r->n_voters};

	if (g.name < s->strings_len && g.voters < s->strings_len) {
		s->absent.group[s->absent.n++] = g;
	}
}

static void watch(struct cn_group_watch *w, const struct record *r, struct cn_status *s)
{
	const bool runs = is_listed(s, r->name);
	const bool was_absent = w->is_absent;

	/* A daemon that starts or joins has the record before any replica's report. */
	if (runs) {
		w->trusted_from = 0;
	} else if (w->trusted_from == CN_NEVER && s->state == CN_STATE_OPERATIONAL) {
		w->trusted_from = s->written_ns + CN_REPLICA_REPORT_STALE;
	}
	w->is_absent = !runs && s->written_ns >= w->trusted_from && s->replicas.is_listed != 0 &&
		       s->replicas.n_omitted == 0;
	if (w->is_absent) {
		add_absent(s, r);
	}
	if (w->is_absent && !was_absent) {
		cn_log(CN_LOG_CPG, LOG_WARNING,
			"Group %s has no replica on any node of this ring. Start its "
			"replicas, or end this warning with coronet replica retire.",
			r->name);
	}
}

void cn_group_registry_update(
	struct cn_group_registry *registry, struct cn_map *keys, struct cn_status *s)
{
	struct cn_group_watch watches[CN_STATUS_ABSENT_CAP];
	uint32_t n = 0;

	for (const char *key = NULL;
		n < CN_STATUS_ABSENT_CAP &&
		(key = keys->ops->next(keys, CN_GROUP_KEY_PREFIX, key, NULL)) != NULL;) {
		struct record r;

		if (read_record(keys, key, &r)) {
			watches[n] = last_watch(registry, r.name);
			watch(&watches[n++], &r, s);
		}
	}
	registry->n_watches = n;
	memcpy(registry->watches, watches, n * sizeof watches[0]);
	/*
	 * Without a quorum provider each side of a partition may write, and a merge keeps the keys
	 * of one. A record must not make the other side lose what a program has written there.
	 */
	if (s->quorum != CN_STATUS_QUORUM_UNCOUNTED || s->members.n >= s->n_nodes) {
		record_groups(registry, keys, s, n);
	}
}
