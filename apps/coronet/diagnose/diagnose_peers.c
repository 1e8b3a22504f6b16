/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Explains the state of each node from the matrix. Nodes are indexes into cn_status.peer.
 */
#include "apps/coronet/diagnose/diagnose_peers.h"

#include "controlplane/status/matrix_query.h"

#include <inttypes.h>

bool cn_diagnose_peers_any_wrong_key(const struct cn_status *s)
{
	bool any = false;

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		any |= cn_status_has_wrong_key(s, n->id);
	}
	return any;
}

/** Do packets arrive that this node refuses? Then no firewall keeps their senders out. */
static bool refuses_packets(const struct cn_status *s)
{
	bool any = false;

	for (const struct cn_status_recent *r = s->recent; r < s->recent + s->n_recent; r++) {
		any |= r->sender != CN_STATUS_SENDER_UNKNOWN;
	}
	return any;
}

/** @return the first node that says this of the sender; s->n_peers: none does */
static uint32_t who_says(const struct cn_status *s, uint32_t sender, uint8_t flag)
{
	uint32_t i = 0;

	while (i < s->n_peers && (cn_status_path(s, i, sender)->flags & flag) == 0) {
		i++;
	}
	return i;
}

static bool is_in_ring_of(const struct cn_status *s, uint32_t idx, uint32_t member)
{
	return idx == member ||
	       (cn_status_path(s, member, idx)->flags & CN_STATUS_PATH_CHOSEN) != 0;
}

/** @return why a node that runs is not in the ring that `member` has chosen; empty: not known */
static struct cn_phrase why_apart(const struct cn_status *s, uint32_t idx, uint32_t member)
{
	struct cn_phrase p = {0};
	uint32_t holder = s->n_peers;
	uint32_t other_list = s->n_peers;

	for (uint32_t i = s->n_peers; i-- != 0;) {
		uint8_t flags = cn_status_path(s, i, idx)->flags;
		bool from_it = cn_status_is_broken(s, i, idx);

		if (!is_in_ring_of(s, i, member)) {
			continue;
		}
		if (from_it || cn_status_is_broken(s, idx, i)) {
			p.len = 0;
			cn_phrase_append(&p, "node %u does not hear node %u",
				s->peer[from_it ? i : idx].id, s->peer[from_it ? idx : i].id);
		}
		holder = (flags & CN_STATUS_PATH_HELD) != 0 ? i : holder;
		other_list = (flags & CN_STATUS_PATH_OTHER_NODES) != 0 ? i : other_list;
	}
	if (p.len == 0 && other_list != s->n_peers) {
		cn_phrase_append(
			&p, "its node list differs from that of node %u", s->peer[other_list].id);
	} else if (p.len == 0 && holder != s->n_peers) {
		cn_phrase_append(&p, "it is in a hold-down period after a failure");
	} else if (p.len == 0 && (s->peer[idx].differs != 0 || s->peer[member].differs != 0)) {
		cn_phrase_append(&p, "its configuration differs");
	}
	return p;
}

static void append_ended(const struct cn_status *s, const struct cn_status_peer *peer,
	const struct cn_status_peer *local, struct cn_phrase *p)
{
	uint64_t age_s = cn_status_seconds_since(s, peer->lost_ns);

	if (peer->state == CN_STATUS_PEER_DIED) {
		cn_phrase_append(p,
			" Its daemon crashed or was killed %" PRIu64
			" s ago, while its host was up: read its log, and start it.",
			age_s);
	} else if (peer->config_version != 0 && peer->config_version < local->config_version) {
		cn_phrase_append(p,
			" Its daemon stopped %" PRIu64 " s ago with config_version %" PRIu64
			", which is lower than %" PRIu64
			" here: copy the file to it, and start it.",
			age_s, peer->config_version, local->config_version);
	} else {
		cn_phrase_append(p,
			" Its daemon was stopped %" PRIu64
			" s ago, and nothing was heard from it since: start it, or read its log.",
			age_s);
	}
}

struct cn_phrase cn_diagnose_peers_absence(const struct cn_status *s, uint32_t id)
{
	uint32_t idx = cn_status_peer_index(s, id);
	uint32_t me = cn_status_peer_index(s, s->node_id);
	const struct cn_status_peer *peer = &s->peer[idx];
	struct cn_phrase p = {0};

	if (idx == s->n_peers || me == s->n_peers || idx == me ||
		peer->state == CN_STATUS_PEER_CLASSIC) {
		return p;
	}
	if (!s->interface_up || cn_status_has_wrong_key(s, id)) {
		return p; /* another finding has the cause */
	}
	if (peer->outranks) {
		cn_phrase_append(&p, " It is running, in a ring without this node.");
	} else if (peer->state == CN_STATUS_PEER_HEARD || peer->differs != 0 ||
		   cn_status_is_broken(s, me, idx)) {
		struct cn_phrase why = why_apart(s, idx, me);

		cn_phrase_append(&p, " It is running%s%s.", why.len != 0 ? ", but " : "", why.text);
	} else if (peer->state == CN_STATUS_PEER_STOPPED || peer->state == CN_STATUS_PEER_DIED) {
		append_ended(s, peer, &s->peer[me], &p);
	} else if (peer->state == CN_STATUS_PEER_SILENT && peer->lost_ns != 0) {
		cn_phrase_append(&p,
			" It has been silent for %" PRIu64
			" s: its host is down, frozen or unreachable. Check the host and its "
			"network.",
			cn_status_seconds_since(s, peer->lost_ns));
	} else if (refuses_packets(s) && !cn_diagnose_peers_any_wrong_key(s)) {
		cn_phrase_append(&p,
			" No heartbeat was accepted from it: start its daemon, or compare "
			"its transport, key and addresses with this node's.");
	} else {
		cn_phrase_append(&p,
			" No heartbeat was received from it: start its daemon, or check that its "
			"node list has this node and that the network passes %s.",
			cn_status_str(s, s->traffic));
	}
	return p;
}

/** Are there several other nodes, from none of which any packet or notice of an end has come? */
static bool is_isolated(const struct cn_status *s)
{
	uint32_t n_unheard = 0;

	for (const struct cn_status_peer *p = s->peer; p < s->peer + s->n_peers; p++) {
		n_unheard +=
			p->state == CN_STATUS_PEER_UNKNOWN || p->state == CN_STATUS_PEER_SILENT;
	}
	return s->interface_up && s->members.n == 1 && n_unheard > 1 &&
	       n_unheard == s->n_peers - 1 && !cn_diagnose_peers_any_wrong_key(s) &&
	       !refuses_packets(s);
}

void cn_diagnose_peers_excluded(const struct cn_status *s, struct cn_findings *f)
{
	uint32_t me = cn_status_peer_index(s, s->node_id);

	if (is_isolated(s)) {
		cn_findings_add(f, "excluded",
			"This node hears no other node. If they are running, reload them in case "
			"this node is new to them, and check that the network and the firewalls "
			"pass %s.",
			cn_status_str(s, s->traffic));
	}
	for (uint32_t i = 0; i < s->n_peers && me != s->n_peers; i++) {
		struct cn_phrase why;

		if (!s->peer[i].outranks) {
			continue;
		}
		why = why_apart(s, me, i);
		if (why.len != 0) {
			cn_findings_add(f, "excluded",
				"This node is left out of the ring of node %u, because %s. It "
				"rejoins automatically once that is resolved.",
				s->peer[i].id, why.text);
			return;
		}
	}
}

static bool differs_alike(const struct cn_status_peer *a, const struct cn_status_peer *b)
{
	return a->differs == b->differs && a->other_version == b->other_version &&
	       ((a->flags ^ b->flags) & CN_STATUS_PEER_OTHER_PATIENCE) == 0 &&
	       (!a->other_version || a->config_version == b->config_version);
}

void cn_diagnose_peers_settings(const struct cn_status *s, struct cn_findings *f)
{
	uint32_t me = cn_status_peer_index(s, s->node_id);
	bool told[CN_NODES_MAX] = {false};

	for (uint32_t i = 0; i < s->n_peers && me != s->n_peers; i++) {
		const struct cn_status_peer *p = &s->peer[i];
		const char *remedy = "give all nodes the same file";
		struct cn_status_ids alike = {0};
		char keys[CN_MATRIX_KEYS_CAP];

		if (told[i] || !cn_status_settings_differ(p)) {
			continue;
		}
		for (uint32_t k = i; k < s->n_peers; k++) {
			if (differs_alike(p, &s->peer[k])) {
				alike.id[alike.n++] = s->peer[k].id;
				told[k] = true;
			}
		}
		if (p->differs == 0 && (p->flags & CN_STATUS_PEER_OTHER_PATIENCE) != 0) {
			remedy = "write the same totem.patience on all nodes";
		}
		if (p->other_version) {
			remedy = p->config_version < s->peer[me].config_version
					 ? "copy this node's newer file there"
					 : "copy the newer file to this node";
		}
		cn_status_differences(s, p, keys);
		cn_findings_add(f, "config",
			"The configuration of %s differs from this node's in %s. To fix it, %s, "
			"and reload or restart.",
			cn_status_text_nodes(&alike).text, keys, remedy);
	}
}

void cn_diagnose_peers_unsteady(const struct cn_status *s, struct cn_findings *f)
{
	struct cn_findings_series paused = {0};
	struct cn_findings_series held = {0};

	for (uint32_t i = 0; i < s->n_peers; i++) {
		const struct cn_status_peer *p = &s->peer[i];
		struct cn_phrase wait = {0};

		/* The local node's pauses are among its recent errors. */
		if (p->paused_ms != 0 && p->id != s->node_id &&
			cn_findings_admit(f, &paused, p->id)) {
			cn_findings_add(f, "paused",
				"Node %u stalled recently: it was not scheduled for %u ms. Find "
				"what stalled its host (swap, a snapshot, a migration), or raise "
				"totem.token.",
				p->id, p->paused_ms);
		}
		if ((p->held_s == 0 && who_says(s, i, CN_STATUS_PATH_HELD) == s->n_peers) ||
			!cn_findings_admit(f, &held, p->id)) {
			continue;
		}
		if (p->held_s != 0) {
			cn_phrase_append(&wait, " for %u s more", p->held_s);
		}
		cn_findings_add(f, "flapping",
			"Node %u is kept out of the ring%s, because it failed recently; each "
			"failure lengthens this hold-down. If that repeats, check its host and its "
			"network.",
			p->id, wait.text);
	}
	cn_findings_fold(f, &paused, "paused", "stalled recently");
	cn_findings_fold(f, &held, "flapping", "went into a hold-down");
}
