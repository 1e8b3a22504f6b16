/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which shared keys the present ring may change, and on how many votes' disks a fact must
 * be so that no later ring that changes keys can miss it.
 *
 * A program's key changes only in a ring that confirms. Otherwise both halves of a pair could win
 * one lock, and their merge would erase one of the wins. The daemons' records of durable groups
 * need only quorum: they are no locks, and a record that a merge drops is written again. But a
 * record raises the version, so it waits where it could make outdated keys win a merge.
 */
#include "controlplane/engines/group_key.h"
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/keys/keys_engine.h"
#include "controlplane/engines/ring_storage.h"
#include "rings/base/ids.h"

#include <fnmatch.h>
#include <syslog.h>

static bool has_provider(const struct cn_keys *k)
{
	return cn_map_u32(k->host->keys, CN_KEY_CONTESTED, UINT32_MAX) != UINT32_MAX;
}

/** Without a provider each listed node has one vote, and a record needs them all: a missing node
 * may be the only one with the newest keys. Without a nodelist, no ring knows who is missing. */
static struct cn_keys_votes count_nodelist(const struct cn_keys *k)
{
	struct cn_map *map = k->host->keys;
	struct cn_keys_votes v = {0};
	const char *key = NULL;
	uint32_t listed = 0;

	while ((key = map->ops->next(map, "nodelist.node.", key, NULL)) != NULL) {
		if (fnmatch("*.nodeid", key, 0) == 0) {
			uint32_t id = cn_map_u32(map, key, 0);

			listed++;
			v.members += cn_ids_has(k->members, k->n_members, id);
			v.own |= id == k->host->node;
		}
	}
	if (listed == 0) {
		return (struct cn_keys_votes){
			.access = CN_KEYS_RECORDS, .own = 1, .members = k->n_members};
	}
	v.spare = v.members - CN_MIN(v.members, listed / 2 + 1);
	v.access = v.members == listed ? CN_KEYS_ALL : CN_KEYS_NONE;
	return v;
}

/** A table without a version may stand for a lost file. A record would make it win the merge, and
 * erase the keys of the missing nodes. */
static enum cn_keys_access contested_access(const struct cn_keys *k)
{
	return k->table.version.ring_seq != 0 || k->has_confirmed ? CN_KEYS_RECORDS : CN_KEYS_NONE;
}

struct cn_keys_votes cn_keys_votes(const struct cn_keys *k)
{
	struct cn_map *map = k->host->keys;

	if (!has_provider(k)) {
		return count_nodelist(k);
	}
	return (struct cn_keys_votes){.access = cn_map_u32(map, CN_KEY_CONTESTED, 1) != 0
							? contested_access(k)
							: CN_KEYS_ALL,
		.own = cn_map_u32(map, CN_KEY_OWN_VOTES, 0),
		.members = cn_map_u32(map, CN_KEY_MEMBER_VOTES, 0),
		.spare = cn_map_u32(map, CN_KEY_SPARE_VOTES, 0)};
}

enum cn_keys_access cn_keys_access_needed(const char *key)
{
	return cn_group_key_has_form(key) ? CN_KEYS_RECORDS : CN_KEYS_ALL;
}

void cn_keys_log_refusal(struct cn_keys *k)
{
	if (k->logged_refusal_in == k->ring_seq) {
		return;
	}
	k->logged_refusal_in = k->ring_seq;
	if (has_provider(k)) {
		cn_host_log(k->host, LOG_WARNING,
			"A change of a shared key was refused: the missing nodes could have quorum "
			"too. Start them, or remove them from the nodelist.");
	} else {
		cn_host_log(k->host, LOG_WARNING,
			"A change of a shared key was refused: without a quorum provider it needs "
			"a "
			"nodelist, and all of its nodes. Start them, or write provider: "
			"corosync_votequorum into the section quorum.");
	}
}
