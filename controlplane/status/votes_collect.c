/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the votes and the quorum device's state; see votes_collect.h.
 */
#include "controlplane/status/votes_collect.h"

#include "controlplane/engines/quorum_device.h"
#include "rings/base/ids.h"

#include <stdlib.h>

static void read_ids(const char *text, struct cn_status_ids *ret)
{
	while (text != NULL && *text == ' ' && ret->n < CN_NODES_MAX) {
		char *end;

		ret->id[ret->n++] = (uint32_t)strtoul(text, &end, 10);
		text = end != text ? end : NULL;
	}
}

/** @return the most votes that one failure takes away: of another member, or of the device */
static uint32_t largest_loss(const struct cn_conf *conf, const struct cn_status *s)
{
	uint32_t of_members = 0;
	uint32_t largest = 0;

	for (const struct cn_conf_node *n = conf->nodes; n < conf->nodes + conf->n_nodes; n++) {
		for (uint32_t i = 0; i < s->members.n; i++) {
			if (s->members.id[i] == n->nodeid) {
				of_members += n->quorum_votes;
				largest = CN_MAX(largest, s->members.n > 1 ? n->quorum_votes : 0);
			}
		}
	}
	return s->device == CN_DEVICE_VOTES
		       ? CN_MAX(largest, s->votes - CN_MIN(of_members, s->votes))
		       : largest;
}

void cn_votes_collect(struct cn_map *keys, const struct cn_conf *conf, struct cn_status *s)
{
	uint32_t heard;

	s->votes = cn_map_u32(keys, "runtime.coronet.votes.total", 0);
	s->expected_votes = cn_map_u32(keys, "runtime.coronet.votes.expected", 0);
	s->quorum_votes = cn_map_u32(keys, "runtime.coronet.votes.quorum", 0);
	s->device = CN_MIN(cn_map_u32(keys, CN_KEY_DEVICE_STATE, 0), CN_DEVICE_N - 1u);
	read_ids(cn_map_str(keys, CN_KEY_LACKING_DEVICE), &s->lacking_device);
	for (const struct cn_conf_node *n = conf->nodes; n < conf->nodes + conf->n_nodes; n++) {
		s->silent_votes +=
			cn_ids_has(s->silent.id, s->silent.n, n->nodeid) ? n->quorum_votes : 0;
	}
	s->silent_votes = CN_MIN(s->silent_votes, s->votes);
	heard = s->votes - s->silent_votes;
	s->quorum_at_risk = s->quorum == CN_STATUS_QUORUM_YES && heard < s->expected_votes &&
			    heard < s->quorum_votes + largest_loss(conf, s);
}
