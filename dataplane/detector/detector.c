/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A failure detector's settings, nodes and ring, and the order of its work.
 */
#include "dataplane/detector/detector.h"

#include "dataplane/detector/choice/accept.h"
#include "dataplane/detector/choice/choose.h"
#include "dataplane/detector/choice/foresee.h"
#include "dataplane/detector/choice/propose.h"
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/beat.h"
#include "dataplane/detector/heartbeat/listen.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/assert.h"
#include "rings/base/hash.h"
#include "rings/base/scale.h"

#include <string.h>

/** A large cluster collects arrivals for so long, for each node, and then acts on all of them. */
#define BATCH_PER_NODE CN_US(20)

uint32_t cn_detector_index(const struct cn_detector *d, uint32_t id)
{
	uint32_t lo = 0;
	uint32_t hi = d->n;

	if (id - 1 < d->n && d->node[id - 1].id == id) {
		return id -
		       1; /* ids mostly count from 1, and each step of a search misses the cache */
	}
	while (lo < hi) {
		uint32_t mid = (lo + hi) / 2;

		if (d->node[mid].id < id) {
			lo = mid + 1;
		} else {
			hi = mid;
		}
	}
	return lo < d->n && d->node[lo].id == id ? lo : d->n;
}

struct cn_node_set cn_detector_set_of(const struct cn_detector *d, const uint32_t *ids, uint32_t n)
{
	struct cn_node_set set = {0};

	for (uint32_t k = 0; k < n; k++) {
		uint32_t idx = cn_detector_index(d, ids[k]);

		if (idx != d->n) {
			cn_node_set_put(&set, idx, true);
		}
	}
	return set;
}

struct cn_node_set cn_detector_members(const struct cn_detector *d)
{
	struct cn_node_set members = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&members, i, d->node[i].member);
	}
	return members;
}

bool cn_detector_watches_all(const struct cn_detector *d)
{
	bool all = !d->has_unconfigured_members;

	for (uint32_t i = 0; i < d->n; i++) {
		all &= !d->node[i].member || d->node[i].kind == CN_KIND_WATCHED;
	}
	return all;
}

void cn_detector_say(struct cn_detector *d, uint32_t idx, enum cn_path_flag flag, bool on)
{
	if (cn_detector_says(d, d->me, idx, flag) != on) {
		d->node[d->me].row[idx].flags ^= (uint8_t)flag;
		d->node[d->me].bits.valid = false;
		d->row_unsent = true;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

void cn_detector_announce(struct cn_detector *d, enum cn_heartbeat_flag flag, bool on)
{
	if (cn_detector_announces(d, d->me, flag) != on) {
		d->node[d->me].head.flags ^= (uint16_t)flag;
		d->row_unsent = true;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

size_t cn_detector_size(void)
{
	return sizeof(struct cn_detector);
}

struct cn_detector *cn_detector_init(
	void *mem, const struct cn_detector_conf *conf, cn_detector_send_fn send, void *env)
{
	struct cn_detector *d = mem;

	cn_assert(conf->me != 0 && conf->incarnation != 0);
	d->conf = *conf;
	d->send = send;
	d->env = env;
	d->n = 1;
	d->ring = CN_RING_DOWN;
	cn_probe_init(&d->probes);
	d->node[0].id = conf->me;
	d->node[0].kind = CN_KIND_WATCHED;
	d->node[0].member = true;
	d->node[0].agreed = true;
	d->node[0].chosen = true;
	d->node[0].head.nodeid = conf->me;
	d->node[0].head.incarnation = conf->incarnation;
	d->rejoin.awaited = cn_detector_is_patient(d) && cn_rejoin_delay(d) != 0;
	cn_detector_reconf(d, conf);
	return d;
}

/** A patient ring gains no time by a notice, so it asks for no probes of their path. */
static void set_silence(struct cn_detector *d, cn_ns silence)
{
	d->silence_ns = silence;
	d->node[d->me].head.watch =
		d->conf.watch | (cn_detector_ring_is_patient(d) ? 0 : CN_WATCH_WANTS_PROBES);
}

void cn_detector_reconf(struct cn_detector *d, const struct cn_detector_conf *conf)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	cn_assert(conf->me == d->conf.me && conf->incarnation == d->conf.incarnation);
	cn_assert(conf->interval_ns != 0 && conf->short_patience_ns > conf->interval_ns);
	cn_assert(conf->patience_ns >= conf->short_patience_ns);
	/* Other nodes may still send at the old interval. */
	for (uint32_t i = 0; i < d->n && conf->short_patience_ns < d->conf.short_patience_ns; i++) {
		struct cn_detector_node *node = &d->node[i];

		node->unicast_at += node->unicast_at != 0
					    ? d->conf.short_patience_ns - conf->short_patience_ns
					    : 0;
		node->multicast_at += node->multicast_at != 0
					      ? d->conf.short_patience_ns - conf->short_patience_ns
					      : 0;
	}
	d->conf = *conf;
	head->votes = d->rule.needed != 0 ? d->rule.own_votes : conf->votes;
	head->patience_ms = (uint32_t)(conf->patience_ns / CN_MS(1));
	head->grants_patience = true;
	set_silence(d, cn_timeouts_silence(d));
	d->lease_ns = d->lease_ns != 0 ? d->lease_ns : d->silence_ns;
	head->config_version = conf->config_version;
	memcpy(head->digest, conf->digest, sizeof head->digest);
	d->proposal_untaken = true;
	d->periodic_at = 0;
	cn_detector_schedule(d, CN_WORK_CHOOSE);
}

/* The list of nodes. A node is a row and a column of the matrix. */

static void insert_node(struct cn_detector *d, uint32_t id)
{
	uint32_t at = 0;

	while (at < d->n && d->node[at].id < id) {
		at++;
	}
	memmove(&d->node[at + 1], &d->node[at], (d->n - at) * sizeof d->node[0]);
	memset(&d->node[at], 0, sizeof d->node[0]);
	d->node[at].id = id;
	for (uint32_t i = 0; i <= d->n; i++) {
		struct cn_path *row = d->node[i].row;

		memmove(&row[at + 1], &row[at], (d->n - at) * sizeof row[0]);
		row[at] = (struct cn_path){0};
	}
	d->n++;
}

static void remove_node(struct cn_detector *d, uint32_t at)
{
	d->has_unconfigured_members |= d->node[at].member;
	d->n--;
	memmove(&d->node[at], &d->node[at + 1], (d->n - at) * sizeof d->node[0]);
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_path *row = d->node[i].row;

		memmove(&row[at], &row[at + 1], (d->n - at) * sizeof row[0]);
	}
}

static uint32_t list_hash(const struct cn_detector *d)
{
	uint64_t hash = CN_HASH_INIT;

	for (uint32_t i = 0; i < d->n; i++) {
		for (uint32_t shift = 0; shift < 32;
			shift += 8) { /* the same in either byte order */
			hash = cn_hash(hash, &(uint8_t){(uint8_t)(d->node[i].id >> shift)}, 1);
		}
	}
	return (uint32_t)(hash ^ hash >> 32) | 1;
}

void cn_detector_nodes(struct cn_detector *d, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t at = d->n; at-- != 0;) {
		bool stays = d->node[at].id == d->conf.me;

		for (uint32_t i = 0; i < n; i++) {
			stays |= nodes[i] == d->node[at].id;
		}
		if (!stays) {
			remove_node(d, at);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		if (cn_detector_index(d, nodes[i]) == d->n) {
			cn_assert(d->n < CN_NODES_MAX && nodes[i] != 0);
			insert_node(d, nodes[i]);
		}
	}
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].bits.valid = false;
		d->node[i].row_hash = 0;
	}
	d->me = cn_detector_index(d, d->conf.me);
	d->choice = (struct cn_node_set){0}; /* its indices have shifted */
	d->indirect = (struct cn_node_set){0};
	d->node[d->me].head.list_hash = list_hash(d);
	d->proposal_untaken = true;
	d->periodic_at = 0;
	cn_detector_schedule(d, CN_WORK_CHOOSE);
}

/* The ring. */

void cn_detector_ring(
	struct cn_detector *d, struct cn_ring_id id, const uint32_t *members, uint32_t n, cn_ns now)
{
	struct cn_node_set known = cn_detector_set_of(d, members, n);

	cn_assert(cn_node_set_has(&known, d->me));
	cn_lease_ring(d, &known);
	cn_hold_down_ring(d, &known, now);
	d->awaited = (struct cn_node_set){0};
	d->lacks_proposed = false;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];

		node->member = cn_node_set_has(&known, i);
		node->tried = false;
		/* A smaller ring can form before it is agreed; the old agreement ends then. */
		node->agreed &= node->member || node->chosen;
		d->lacks_proposed |= node->chosen && !node->member;
		if (node->member && node->head.incarnation != 0) {
			node->end = CN_END_NONE;
		}
	}
	d->has_unconfigured_members = cn_node_set_count(&known) != n;
	d->ran_at = d->lacks_proposed ? 0 : d->ran_at; /* a new proposal may yet save the ring */
	d->ring = CN_RING_CURRENT;
	d->node[d->me].head.ring = id;
	cn_detector_schedule(d, CN_WORK_CHOOSE);
}

void cn_detector_ring_down(struct cn_detector *d)
{
	d->ring = CN_RING_DOWN;
	d->lacks_proposed = false;
	cn_arrivals_on_join(d, d->me);
	if (!cn_node_set_is_empty(&d->indirect)) {
		cn_detector_schedule(d, CN_WORK_REFRESH); /* a new ring needs every path */
	}
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].tried |= d->node[i].chosen;
	}
}

void cn_detector_quorum(struct cn_detector *d, const struct cn_quorum_rule *rule)
{
	cn_foresee_adopt(d, rule);
	if (!cn_detector_is_protected(d)) {
		cn_hold_down_forgive(d);
	}
	cn_detector_schedule(d, CN_WORK_CHOOSE);
}

/* By time. */

/** Searches the choice only if something has changed that it depends on. */
static void choose_again(struct cn_detector *d, cn_ns now)
{
	if (d->work == CN_WORK_CHOOSE) {
		cn_choose(d);
		cn_probe_update(d, now);
	}
	d->work = CN_WORK_NONE;
}

/**
 * Brings our row of the matrix, the choice and the proposal up to date. The order matters:
 *
 * 1. The inputs of the choice. The silence timeout comes first, because the passes use it.
 *    cn_listen_refresh() marks whom we hear or hold down, and cn_lease_expire() whose lease has
 *    ended. cn_rejoin_judge() decides whether this daemon still stays alone after its start, and
 *    cn_accept_await_paths() which outsiders' paths may still be returning. A pass that changes an
 *    input schedules CN_WORK_CHOOSE, as do events between refreshes. Only then is a choice made.
 * 2. The choice. Two passes both read it and can change one of its inputs, so choose_again()
 *    follows each. cn_choose_limit_wait() limits the time for which a node with quorum puts off
 *    deciding on a choice without quorum. cn_lease_judge() updates `standing`, and announces
 *    whether this node has withdrawn for lack of leases.
 * 3. What the proposal must respect; these passes leave the choice as it is. cn_rival_judge()
 *    decides whether our quorum is suspended, and needs the result of cn_rejoin_judge().
 *    cn_arrivals_judge() and cn_regroup_judge() need the final choice, the former also `standing`,
 *    and decide whether the ring waits before it grows. cn_merge_wait_judge() needs the final
 *    choice and cn_rejoin_judge() too, but decides only whether clients' joins wait.
 * 4. The proposal. cn_propose() makes it from the choice, those waits and the leases.
 * 5. The consequences. cn_lease_follow_patience() shortens our leases to the shortest patience in
 *    the proposal. cn_listen_review() asks for another refresh if a path that step 1 could ignore
 *    is needed now. A new proposal also updates the MTU that frames must fit.
 *
 * `refresh_at` is reset first. Each pass that waits for a deadline lowers it again.
 */
static void refresh(struct cn_detector *d, cn_ns now)
{
	bool proposal_untaken = d->proposal_untaken;
	cn_ns silence = cn_timeouts_silence(d);

	d->proposal_untaken |= silence != d->silence_ns;
	set_silence(d, silence);
	d->refresh_at = CN_NEVER;
	cn_listen_refresh(d, now);
	cn_lease_expire(d, now);
	cn_rejoin_judge(d, now);
	cn_accept_await_paths(d, now);
	choose_again(d, now);
	cn_choose_limit_wait(d, now);
	choose_again(d, now);
	cn_lease_judge(d, now);
	choose_again(d, now); /* if this node has withdrawn, or no longer has */
	cn_rival_judge(d, now);
	cn_merge_wait_judge(d, now);
	cn_arrivals_judge(d, now);
	cn_regroup_judge(d, now);
	cn_propose(d, now);
	cn_lease_follow_patience(d, now);
	cn_listen_review(d, now);
	if (d->proposal_untaken && !proposal_untaken) {
		cn_probe_update(d, now); /* the ring's frames must fit the paths of the proposal */
	}
	cn_detector_check(d);
}

void cn_detector_on_time(struct cn_detector *d, cn_ns now)
{
	if (d->left) {
		return;
	}
	d->catch_up_until = 0;
	d->ran_at = now;
	if (now >= d->periodic_at) {
		cn_listen_periodic(d, now);
	}
	if (d->work != CN_WORK_NONE || now >= cn_ns_min(d->refresh_at, d->renew_at)) {
		refresh(d, now);
	}
	if (now >= d->probes.due_at) {
		cn_probe_on_time(d, now);
	}
	if (now >= d->periodic_at) {
		cn_probe_periodic(d, now); /* first, or the heartbeats would add to its time */
		cn_beat_periodic(d, now);
	} else {
		cn_beat_extra(d, now);
	}
	d->due_at = cn_ns_min(cn_ns_min(d->periodic_at, d->refresh_at), cn_beat_extra_at(d));
}

cn_ns cn_detector_deadline(const struct cn_detector *d)
{
	cn_ns due_at = d->due_at;

	if (due_at == 0 && cn_scale_is_large(d->n)) {
		cn_ns batch = cn_ns_min(d->n * BATCH_PER_NODE, cn_detector_tick(d) / 4);

		due_at = cn_ns_min(d->ran_at + batch, d->refresh_at); /* leases end on time */
	}
	return d->left ? CN_NEVER : cn_ns_min(due_at, d->probes.due_at);
}

const struct cn_detector_stats *cn_detector_stats(const struct cn_detector *d)
{
	return &d->stats;
}
