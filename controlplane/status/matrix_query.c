/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Look-ups in the matrix of a status; see matrix_query.h.
 */
#include "controlplane/status/matrix_query.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool cn_status_is_broken(const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	uint8_t fault = cn_status_path(s, receiver, sender)->fault;

	return fault == CN_STATUS_FAULT_UNHEARD || fault == CN_STATUS_FAULT_MULTICAST;
}

uint32_t cn_status_peer_index(const struct cn_status *s, uint32_t id)
{
	uint32_t idx = 0;

	if (id - 1 < s->n_peers && s->peer[id - 1].id == id) {
		return id - 1; /* ids mostly count from 1 */
	}
	while (idx < s->n_peers && s->peer[idx].id != id) {
		idx++;
	}
	return idx;
}

uint32_t cn_status_stalled_percent(const struct cn_status *s, uint32_t id)
{
	uint32_t idx = cn_status_peer_index(s, id);
	uint32_t percent = idx != s->n_peers ? s->quality[idx].stalled_percent : 0;

	percent = id == s->node_id ? s->stalled_percent : percent;
	return percent >= CN_MATRIX_STALLED_PERCENT ? percent : 0;
}

uint32_t cn_status_rtt_us(
	const struct cn_status *s, uint32_t receiver, uint32_t sender, bool *ret_capped)
{
	uint32_t rtt_us = cn_status_path(s, receiver, sender)->rtt_us;
	uint32_t exact_us = 0;

	if (s->peer[receiver].id == s->node_id) {
		exact_us = s->quality[sender].rtt_us;
	} else if (s->peer[sender].id == s->node_id) {
		exact_us = s->quality[receiver].rtt_us; /* a round trip has no direction */
	}
	*ret_capped = rtt_us == CN_STATUS_RTT_CAPPED && exact_us < rtt_us;
	return rtt_us == CN_STATUS_RTT_CAPPED ? CN_MAX(rtt_us, exact_us) : rtt_us;
}

uint32_t cn_status_find_peer(const struct cn_status *s, enum cn_status_peer_flag flag)
{
	for (uint32_t i = 0; i < s->n_peers; i++) {
		if ((s->peer[i].flags & flag) != 0) {
			return s->peer[i].id;
		}
	}
	return 0;
}

bool cn_status_settings_differ(const struct cn_status_peer *peer)
{
	return peer->differs != 0 || peer->other_version ||
	       (peer->flags & CN_STATUS_PEER_OTHER_PATIENCE) != 0;
}

void cn_status_differences(
	const struct cn_status *s, const struct cn_status_peer *peer, char ret[CN_MATRIX_KEYS_CAP])
{
	uint32_t me = cn_status_peer_index(s, s->node_id);
	size_t len = 0;

	ret[0] = '\0';
	for (uint32_t i = 0; i < CN_STATUS_GROUPS; i++) {
		if ((peer->differs >> i & 1) != 0) {
			(void)snprintf(ret + len, CN_MATRIX_KEYS_CAP - len, "%s%s",
				len == 0 ? "" : "; ", cn_status_str(s, s->group[i]));
			len = strlen(ret);
		}
	}
	if ((peer->flags & CN_STATUS_PEER_OTHER_PATIENCE) != 0) {
		(void)snprintf(ret + len, CN_MATRIX_KEYS_CAP - len, "%stotem.patience",
			len == 0 ? "" : "; ");
		len = strlen(ret);
	}
	if (peer->other_version && me != s->n_peers) {
		(void)snprintf(ret + len, CN_MATRIX_KEYS_CAP - len,
			"%sconfig_version (%" PRIu64 " there, %" PRIu64 " here)",
			len == 0 ? "" : "; ", peer->config_version, s->peer[me].config_version);
	}
}
