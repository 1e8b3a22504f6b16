/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the records of durable groups, and lists the absent ones; see group_registry.h. */
#include "controlplane/status/group_registry.h"

#include "controlplane/engines/group_key.h"
#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"
#include "rings/base/printable.h"

#include <stdlib.h>
#include <syslog.h>

struct cn_group_record cn_group_registry_make_record(
	const char *name, const uint32_t *voters, uint32_t n_voters)
{
	struct cn_group_record r = {.n_voters = CN_MIN(n_voters, CN_REPLICA_REPORT_VOTERS)};
	size_t len = 0;

	for (uint32_t i = 0; i < r.n_voters; i++) {
		len += (size_t)snprintf(r.voters + len, sizeof r.voters - len, "%s%u",
			i != 0 ? "," : "", voters[i]);
	}
	(void)snprintf(r.name, sizeof r.name, "%s", name);
	cn_printable_filter(r.name, strlen(r.name));
	return r;
}

bool cn_group_registry_read_record(
	struct cn_map *keys, const char *key, struct cn_group_record *ret)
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
	*ret = cn_group_registry_make_record(space + 1, voters, n);
	return n != 0 && strlen(ret->voters) == (size_t)(space - value) &&
	       strncmp(ret->voters, value, strlen(ret->voters)) == 0 &&
	       strcmp(ret->name, space + 1) == 0 && strcmp(cn_group_key(ret->name).text, key) == 0;
}

bool cn_group_registry_has_record(struct cn_map *keys, const void *name, size_t len)
{
	char shown[CN_GROUP_NAME_TEXT_MAX] = "";
	struct cn_group_record record;

	len = CN_MIN(len, sizeof shown - 1);
	memcpy(shown, name, len);
	cn_printable_filter(shown, len);
	return cn_group_registry_read_record(keys, cn_group_key(shown).text, &record);
}

static bool is_named(const struct cn_status *s, const struct cn_status_replica *r, const char *name)
{
	return strcmp(cn_status_str(s, (struct cn_status_str){r->group}), name) == 0;
}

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

static void add_absent(struct cn_status *s, const struct cn_group_record *r)
{
	const struct cn_status_absent_group g = {.name = cn_status_add_str(s, r->name).offset,
		.voters = cn_status_add_str(s, r->voters).offset,
		.n_voters = r->n_voters};

	if (g.name < s->strings_len && g.voters < s->strings_len) {
		s->absent.group[s->absent.n++] = g;
	}
}

static void watch(struct cn_group_watch *w, const struct cn_group_record *r, struct cn_status *s)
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

uint32_t cn_group_registry_update(
	struct cn_group_registry *registry, struct cn_map *keys, struct cn_status *s)
{
	struct cn_group_watch watches[CN_STATUS_ABSENT_CAP];
	uint32_t n = 0;

	for (const char *key = NULL;
		n < CN_STATUS_ABSENT_CAP &&
		(key = keys->ops->next(keys, CN_GROUP_KEY_PREFIX, key, NULL)) != NULL;) {
		struct cn_group_record r;

		if (cn_group_registry_read_record(keys, key, &r)) {
			watches[n] = last_watch(registry, r.name);
			watch(&watches[n++], &r, s);
		}
	}
	registry->n_watches = n;
	memcpy(registry->watches, watches, n * sizeof watches[0]);
	return n;
}
