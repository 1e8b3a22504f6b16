/* SPDX-License-Identifier: BSD-3-Clause */
/* When probes are sent, and when they are missed; see watch_probes.h. */
#include "controlplane/host/watcher/watch_probes.h"

#include "controlplane/config/apply/conf_watch.h"
#include "controlplane/log/log.h"
#include "rings/base/ids.h"
#include "rings/base/scale.h"

#include <stdio.h>
#include <string.h>

/** So many probes in a row must be missing. Fewer may be lost, or left out in a key change. */
#define MISSED_PROBES 8u
/** Least time between two looks that count. It is below a second, since those come unevenly. */
#define LOOK_INTERVAL CN_MS(900)

/** @return the time between two probes, with which a node gets at most 32 a second on a link [s] */
static uint32_t interval_s(const struct cn_snapshot *snapshot)
{
	return cn_scale_factor(snapshot->n);
}

static bool is_other_member(const struct cn_status *s, uint32_t id)
{
	return id != s->node_id && cn_ids_has(s->members.id, s->members.n, id);
}

/**
 * Is this node about to switch keys? A member that has switched already would drop a probe under
 * the old key. While a key change still waits for some member,
 * nobody has switched, and that wait may be long.
 */
static bool is_about_to_switch(const struct cn_rekey *keys)
{
	return keys->phase == CN_KEYRING_INSTALLED && keys->waits_for == 0;
}

void cn_watch_probes_send(struct cn_watch_probes *p, const struct cn_snapshot *snapshot,
	const struct cn_status *s, struct cn_watcher *w)
{
	struct cn_status_ids to = {0};

	if (w->pid == 0 || ++p->n_unsent < interval_s(snapshot) ||
		is_about_to_switch(w->conf.keys)) {
		return;
	}
	p->n_unsent = 0;
	for (const struct cn_snapshot_node *n = snapshot->node; n < snapshot->node + snapshot->n;
		n++) {
		/* Without an incarnation, the heartbeat is that of a daemon which is gone. */
		if (n->head.incarnation != 0 && (n->head.watch & CN_WATCH_WANTS_PROBES) != 0 &&
			is_other_member(s, n->id)) {
			to.id[to.n++] = n->id;
		}
	}
	cn_watcher_probe(w, to.id, to.n);
}

static bool has_watch_address(const struct cn_conf *conf, const struct cn_conf_node *node)
{
	return node != NULL && cn_conf_watch_addr(conf, node).sa.sa_family != AF_UNSPEC;
}

/** @return true if the node has a watcher, and that has an address of this node to send to */
static bool can_report(const struct cn_snapshot_node *n, const struct cn_conf *conf)
{
	return (n->head.watch & CN_WATCH_SENDS_PROBES) != 0 &&
	       ((n->head.watch & CN_WATCH_USES_LINKS) != 0 ||
		       (has_watch_address(conf, &conf->nodes[conf->local]) &&
			       has_watch_address(conf, cn_conf_find_node(conf, n->id))));
}

/** @return true if the node's control thread, which orders its probes, runs and is in our ring */
static bool is_running(const struct cn_snapshot_node *n, const struct cn_snapshot_node *me)
{
	return n->state == CN_NODE_HEARD && n->fresh && (n->head.flags & CN_HEARTBEAT_HUNG) == 0 &&
	       cn_ring_id_equal(&n->head.ring, &me->head.ring);
}

/** @return what is known of the node's present daemon; a new entry if nothing */
static struct cn_watch_probes_peer recall(
	const struct cn_watch_probes *p, const struct cn_snapshot_node *n)
{
	for (const struct cn_watch_probes_peer *peer = p->peer; peer < p->peer + p->n; peer++) {
		if (peer->id == n->id && peer->incarnation == n->head.incarnation) {
			return *peer;
		}
	}
	return (struct cn_watch_probes_peer){
		.id = n->id, .incarnation = n->head.incarnation, .n_probes = n->n_watch_probes};
}

/** Nodes that change at one look share a line, so that a large cluster does not flood the log. */
struct change {
	uint32_t n;
	char text[64];
	uint32_t first;
};

static void note(struct change *c, uint32_t id)
{
	if (c->n++ == 0) {
		c->first = id;
		(void)snprintf(c->text, sizeof c->text, "node %u", id);
	} else {
		(void)snprintf(c->text, sizeof c->text, "node %u and %u more", c->first, c->n - 1);
	}
}

static void log_changes(const struct change *missed, const struct change *returned)
{
	if (missed->n != 0) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"The probes of coronet-watch on %s do not arrive, so a crash there would "
			"cost the whole timeout. Check that it runs, and that firewalls pass UDP "
			"from any source port to the ring's port, at the watch address if this "
			"node has one.",
			missed->text);
	}
	if (returned->n != 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "The probes of coronet-watch on %s arrive again.",
			returned->text);
	}
}

static void judge(struct cn_watch_probes *p, const struct cn_snapshot *snapshot,
	const struct cn_conf *conf, const struct cn_status *s)
{
	const struct cn_snapshot_node *me = &snapshot->node[snapshot->me];
	const bool wants_probes = (me->head.watch & CN_WATCH_WANTS_PROBES) != 0;
	struct cn_watch_probes_peer peers[CN_NODES_MAX];
	struct change missed = {0};
	struct change returned = {0};
	uint32_t n_peers = 0;

	for (const struct cn_snapshot_node *n = snapshot->node; n < snapshot->node + snapshot->n;
		n++) {
		struct cn_watch_probes_peer *peer = &peers[n_peers];

		if (!wants_probes || !is_other_member(s, n->id) || !can_report(n, conf)) {
			continue;
		}
		*peer = recall(p, n);
		n_peers++;
		if (peer->n_probes != n->n_watch_probes) {
			if (peer->is_missed) {
				note(&returned, n->id);
			}
			peer->n_probes = n->n_watch_probes;
			peer->n_silent = 0;
			peer->is_missed = false;
		} else if (!peer->is_missed && is_running(n, me) &&
			   ++peer->n_silent >= MISSED_PROBES * interval_s(snapshot)) {
			note(&missed, n->id);
			peer->is_missed = true;
		}
	}
	memcpy(p->peer, peers, n_peers * sizeof peers[0]);
	p->n = n_peers;
	log_changes(&missed, &returned);
}

void cn_watch_probes_look(struct cn_watch_probes *p, const struct cn_snapshot *snapshot,
	const struct cn_conf *conf, struct cn_status *s)
{
	if (snapshot->n != 0 && snapshot->at >= p->looked_at + LOOK_INTERVAL) {
		p->looked_at = snapshot->at;
		judge(p, snapshot, conf, s);
	}
	s->unwatched.n = 0;
	for (const struct cn_watch_probes_peer *peer = p->peer; peer < p->peer + p->n; peer++) {
		if (peer->is_missed && is_other_member(s, peer->id)) {
			s->unwatched.id[s->unwatched.n++] = peer->id;
		}
	}
}
