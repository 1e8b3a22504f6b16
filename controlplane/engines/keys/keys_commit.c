/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when a change may be acknowledged: once every later quorum contains a member that has
 * synced it. Otherwise the nodes that lack it could restart first, and their keys would win.
 *
 * After each write to its disk, a member reports in a SYNCED message how many of this ring's
 * changes that has covered. The writer's own disk counts like any other, so no single disk delays
 * a change unless every quorum needs it.
 */
#include "controlplane/engines/keys/keys_engine.h"
#include "rings/base/ids.h"

#include <errno.h>

/** A member that sends no SYNCED would be waited for without end. */
static bool do_all_report(const struct cn_keys *k)
{
	for (uint32_t i = 0; i < k->n_members; i++) {
		if (!k->peers[i].reports_syncs) {
			return false;
		}
	}
	return true;
}

void cn_keys_member_synced(struct cn_keys *k, uint32_t node, const struct cn_keys_wire *m)
{
	const uint32_t i = cn_ids_find(k->members, k->n_members, node);

	if (i == k->n_members) {
		return;
	}
	k->peers[i].votes = m->votes;
	k->peers[i].ended = CN_MAX(k->peers[i].ended, m->pos);
	if (!m->failed) {
		k->peers[i].synced = CN_MAX(k->peers[i].synced, m->pos);
	}
}

void cn_keys_announce_synced(struct cn_keys *k)
{
	const struct cn_keys_progress now = cn_keys_log_progress(k);
	struct cn_keys_wire m = {.kind = CN_KEYS_WIRE_SYNCED,
		.rep = k->rep,
		.ring_seq = k->ring_seq,
		.pos = now.pos,
		.failed = now.failed};
	uint8_t buf[CN_KEYS_WIRE_HEAD];

	/* Behind a transitional configuration, one position can name different changes. */
	if (k->running || k->table.version.ring_seq != k->ring_seq || now.pos == 0 ||
		(now.pos == k->announced.pos && now.failed == k->announced.failed)) {
		return;
	}
	m.votes = cn_keys_votes(k).own;
	cn_keys_member_synced(k, k->host->node, &m);
	if (k->n_members == 1 || !do_all_report(k) ||
		k->host->send(k->host->env, CN_KEYS_WIRE_FN, buf,
			cn_keys_wire_encode(&m, buf, sizeof buf), false)) {
		k->announced = now;
	} else {
		cn_keys_wake(k);
	}
}

int cn_keys_commit_result(const struct cn_keys *k, uint64_t pos)
{
	const struct cn_keys_votes votes = cn_keys_votes(k);
	const bool all_report = do_all_report(k);
	uint64_t synced_votes = 0;
	uint32_t n_synced = 0;
	uint32_t n_open = 0;

	for (uint32_t i = 0; i < k->n_members; i++) {
		const struct cn_keys_peer *peer = &k->peers[i];

		if (all_report || k->members[i] == k->host->node) {
			synced_votes += peer->synced >= pos ? peer->votes : 0;
			n_synced += peer->synced >= pos;
			n_open += peer->ended < pos;
		}
	}
	if (n_synced != 0 && (!all_report || synced_votes + votes.spare >= votes.members)) {
		return 0;
	}
	return n_open != 0 ? -EINPROGRESS : -EIO;
}
