/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether the ring's number may become the version of the shared keys. It may if it is
 * durable: every later quorum contains a member that has stored it, and so gets a higher number.
 * Otherwise this ring's keys could overwrite what a later ring has acknowledged.
 *
 * A member that has not stored the number says so in its STATE message, and sends STORED when its
 * disk has recovered. The rule binds senders only: every member applies the changes and marks that
 * are delivered, so keys stay equal even if a sender breaks it.
 */
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/keys/keys_engine.h"
#include "controlplane/engines/ring_storage.h"
#include "rings/base/bits.h"

#include <syslog.h>

uint32_t cn_keys_unstored_votes(const struct cn_keys *k)
{
	struct cn_map *map = k->host->keys;

	if (cn_map_u64(map, CN_KEY_STORED_RING_SEQ, 0) >= k->ring_seq) {
		return 0;
	}
	return CN_MAX(cn_keys_votes(k).own, 1U);
}

bool cn_keys_ring_durable(const struct cn_keys *k)
{
	uint64_t unstored = 0;

	for (uint32_t i = 0; i < k->n_members; i++) {
		unstored += k->peers[i].unstored_votes;
	}
	return unstored == 0 || unstored <= cn_keys_votes(k).spare;
}

void cn_keys_log_durability(struct cn_keys *k)
{
	uint32_t first = 0;
	uint32_t n = 0;

	if (cn_keys_ring_durable(k)) {
		if (k->logged_not_durable) {
			cn_host_log(k->host, LOG_NOTICE,
				"Shared keys are writable again: enough members have stored the "
				"ring id.");
		}
		k->logged_not_durable = false;
		return;
	}
	for (uint32_t i = 0; i < k->n_members; i++) {
		if (k->peers[i].unstored_votes != 0 && n++ == 0) {
			first = k->members[i];
		}
	}
	if (!k->logged_not_durable) {
		cn_host_log(k->host, LOG_WARNING,
			"Shared keys are read-only: %u of %u members cannot store the ring id (the "
			"first is "
			"node %u), so a restart could lose changes. Repair their disks, or start "
			"absent nodes.",
			n, k->n_members, first);
	}
	k->logged_not_durable = true;
}

void cn_keys_announce_stored(struct cn_keys *k)
{
	struct cn_keys_wire m = {
		.kind = CN_KEYS_WIRE_STORED, .rep = k->rep, .ring_seq = k->ring_seq};
	uint8_t buf[CN_KEYS_WIRE_HEAD];

	if (!k->stored_due || k->running || cn_keys_unstored_votes(k) != 0) {
		return;
	}
	k->stored_due = !k->host->send(
		k->host->env, CN_KEYS_WIRE_FN, buf, cn_keys_wire_encode(&m, buf, sizeof buf), true);
	if (k->stored_due) {
		cn_keys_wake(k);
	}
}

void cn_keys_member_stored(struct cn_keys *k, uint32_t node)
{
	for (uint32_t i = 0; i < k->n_members; i++) {
		if (k->members[i] == node) {
			k->peers[i].unstored_votes = 0;
		}
	}
}

static void on_stored_ring_seq(void *arg, const struct cn_map_change *change)
{
	(void)change;
	cn_keys_announce_stored(arg);
}

int cn_keys_track_stored(struct cn_keys *k)
{
	static const char *const inputs[] = {CN_KEY_STORED_RING_SEQ, CN_KEY_CONTESTED};
	struct cn_map *map = k->host->keys;
	struct cn_map_track track = {.key = CN_KEY_STORED_RING_SEQ,
		.mask = CN_MAP_ADD | CN_MAP_MODIFY,
		.fn = on_stored_ring_seq,
		.arg = k};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < sizeof inputs / sizeof inputs[0]; i++) {
		rc = map->ops->protect(map, inputs[i], false);
	}
	return rc == 0 ? map->ops->track(map, &track, &k->stored_tracker) : rc;
}
