/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pings and probes: sends them when linkstate.h and mtu.h say so, answers those of others, and acts
 * on what the answers change.
 */
#include "dataplane/transport/knet/state.h"

#include "dataplane/transport/knet/offer.h"
#include "rings/base/scale.h"

/** What the driver has left is offered again after so long. */
#define RETRY_INTERVAL CN_US(50)
/** A failed search is repeated after so long, whatever the interval between searches. */
#define SEARCH_RETRY CN_SEC(5)
/** Replays cause no more pings to a node than one in this time. */
#define CHALLENGE_INTERVAL CN_MS(10)

/** libknet pings up to 200 ms later than its interval says; this allows for as much again. */
#define LIBKNET_PING_DELAY CN_MS(400)
/** Most pongs that one ping gets beyond the first. */
#define REPEATED_PONGS_MAX 15u

/** What others see of a node's links. */
struct view {
	uint8_t answering;
	uint8_t up;
	uint8_t chosen;
	uint8_t lossy;
};

static struct view view_of(const struct cn_knet_peer *p)
{
	struct view v = {.up = p->links.up, .chosen = p->links.chosen};

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		v.answering |= (uint8_t)((p->links.link[i].pongs != 0) << i);
		v.lossy |= (uint8_t)(p->links.link[i].loss.lossy << i);
	}
	return v;
}

static bool is_searched(const struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link)
{
	return k->conf.mtu == 0 && p->links.link[link].pongs != 0;
}

/** Makes sure that the endpoint wakes for the node's timers. */
static void schedule(struct cn_knet *k, const struct cn_knet_peer *p)
{
	for (uint32_t set = p->links.configured; set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);

		k->due_at = cn_ns_min(k->due_at, p->links.link[link].ping_at);
		if (is_searched(k, p, link)) {
			k->due_at = cn_ns_min(k->due_at, p->path[link].mtu.due_at);
		}
	}
}

static void follow_isolation(struct cn_knet *k, cn_ns now)
{
	k->linked_at = k->has_links ? k->linked_at : now;
	k->has_links = false;
	for (uint32_t i = 0; i < k->n_peers && !k->has_links; i++) {
		k->has_links = k->order[i]->links.up != 0;
	}
}

/** Acts on what has changed about a node's links. */
static void follow_links(struct cn_knet *k, struct cn_knet_peer *p, struct view before, cn_ns now)
{
	struct view v = view_of(p);
	cn_ns lost_since = CN_NEVER;
	uint32_t instead = CN_LINKS_MAX;

	k->changed |= v.lossy != before.lossy;
	if (v.answering == before.answering && v.up == before.up && v.chosen == before.chosen) {
		return;
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		const struct cn_knet_link *l = &p->links.link[i];

		if (((v.answering & ~before.answering) >> i & 1) != 0) {
			/* It may take another route than before it failed. */
			p->path[i].mtu = (struct cn_knet_mtu){.id = p->path[i].mtu.id};
		}
		if (l->avoided && ((before.chosen & v.answering) >> i & 1) != 0) {
			lost_since = cn_ns_min(lost_since, l->proven_at);
		} else if (!l->avoided && (v.chosen >> i & 1) != 0) {
			instead = i;
		}
		p->path[i].load = 0;
	}
	p->turn = 0;
	follow_isolation(k, now);
	cn_knet_refresh(k);
	if (v.chosen != before.chosen && lost_since != CN_NEVER && instead != CN_LINKS_MAX) {
		k->stats.link_switches++;
		cn_knet_send_kept(k, p, instead, lost_since);
		cn_knet_linkstate_on_data(&p->links, &k->conf, instead, now);
	}
}

/* Pings. */

static void send_ping(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link,
	struct cn_knet_ping ping, cn_ns now)
{
	struct cn_knet_packet packet = {
		.type = CN_KNET_PING, .node = (uint16_t)k->me, .link = (uint8_t)link, .ping = ping};

	if (p->replay.nonce == 0 && k->keyring->send != NULL) {
		p->replay.nonce = cn_crypto_random(k->keyring->send);
	}
	packet.has_trailer = true; /* libknet answers without it, and so tells what it is */
	memcpy(packet.ping.echo + CN_REPLAY_CLOCK_AT, &now, sizeof now);
	if (k->keyring->send != NULL) {
		memcpy(packet.ping.echo + CN_REPLAY_NONCE_AT, &p->replay.nonce,
			sizeof p->replay.nonce);
	}
	cn_knet_offer_send(k, p, &packet);
}

/**
 * A node's window may still hold the numbers of the daemon that ran here before. The number 0
 * empties it, but with libknet only if the ping before had another.
 */
static void send_periodic(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns now)
{
	cn_knet_ping_now(k, p, link, now);
	if (!p->greeted) {
		send_ping(k, p, link, (struct cn_knet_ping){.seq = 0, .periodic = true}, now);
	}
}

void cn_knet_ping_now(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns now)
{
	send_ping(k, p, link,
		(struct cn_knet_ping){.seq = CN_MAX(k->seq, (uint16_t)1), .periodic = true}, now);
}

void cn_knet_ping_challenge(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link, cn_ns now)
{
	if (now >= p->challenge_at && (p->links.configured >> link & 1) != 0) {
		p->challenge_at = now + CHALLENGE_INTERVAL;
		send_periodic(k, p, link, now);
	}
}

void cn_knet_ping_announce(struct cn_knet *k, cn_ns now)
{
	for (uint32_t i = 0; i < k->n_peers; i++) {
		/* A large cluster's heartbeats use the numbers up in seconds, and announce them. */
		bool knows = cn_scale_is_large(k->n_peers + 1) &&
			     (uint16_t)(k->seq - k->order[i]->sent_seq) < 2 * CN_NODES_MAX;

		for (uint32_t set = knows ? 0 : k->order[i]->links.up; set != 0;) {
			send_ping(k, k->order[i], cn_knet_pop_link(&set),
				(struct cn_knet_ping){.seq = k->seq}, now);
		}
	}
}

static void on_ping(struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now)
{
	if (!packet->ping.periodic) {
		(void)cn_knet_window_admit(&p->window, packet->ping.seq, now); /* only moves it */
	} else if (packet->ping.seq == 0) {
		cn_knet_window_clear(&p->window);
		cn_knet_linkstate_on_restart(&p->links);
	}
	cn_knet_linkstate_on_ping(&p->links, packet->link);
}

/**
 * libknet drops a node's data until it has had pong_count + 1 pongs, which takes seconds. Coronet
 * members accept a node that starts or returns at once, and their ring would then wait for the
 * Corosync members. So such a node answers the first pings that often. A node that has had links
 * all along does not, or a Corosync that starts would reach it long before the other Corosyncs.
 */
static void repeat_pong(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *ping, cn_ns now)
{
	const struct cn_link_conf *conf = &k->conf.link[ping->link];
	struct cn_knet_packet pong = *ping;

	if (k->has_links && now > k->linked_at + conf->ping_interval_ns + LIBKNET_PING_DELAY) {
		return;
	}
	if (ping->has_trailer) {
		return; /* a Coronet node needs only one */
	}
	pong.type = CN_KNET_PONG;
	pong.node = (uint16_t)k->me;
	for (uint32_t i = 0; i < CN_MIN(conf->pong_count, REPEATED_PONGS_MAX); i++) {
		cn_knet_offer_send(k, p, &pong);
	}
}

static void on_pong(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now)
{
	struct view before = view_of(p);
	cn_ns sent_at;

	memcpy(&sent_at, packet->ping.echo, sizeof sent_at);
	if (cn_knet_linkstate_on_pong(&p->links, &k->conf, packet->link, sent_at, now)) {
		p->greeted |= packet->ping.seq == 0;
		follow_links(k, p, before, now);
	}
}

/* Probes. */

static void send_round(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link)
{
	const struct cn_knet_mtu *m = &p->path[link].mtu;
	struct cn_knet_packet packet = {.type = CN_KNET_PROBE,
		.node = (uint16_t)k->me,
		.link = (uint8_t)link,
		.has_trailer = true, /* to libknet it is filler */
		.probe_id = m->id};

	cn_knet_send_single(k, p, link, &packet, NULL,
		cn_knet_packet_max(k, m->search.len) - CN_KNET_PROBE_LEN);
	packet.probe_id++;
	cn_knet_send_single(k, p, link, &packet, NULL, 0);
}

/** A large cluster gives each path its own moment in the interval, so that probes come in no
 * bursts. */
static cn_ns next_search(const struct cn_knet *k, const struct cn_knet_peer *p, cn_ns now)
{
	cn_ns interval = k->conf.mtu_interval_ns;
	cn_ns phase = interval / k->n_peers * (k->me + k->slot_of[p->node]);

	if (interval == 0) {
		return CN_NEVER;
	}
	return now + interval - (cn_scale_is_large(k->n_peers + 1) ? (now + phase) % interval : 0);
}

/** At the start of a large cluster, a probe queues behind those of all other nodes. */
static cn_ns probe_timeout(const struct cn_knet_link *l)
{
	return cn_knet_linkstate_patience(l) + 8 * l->slack_ns;
}

/** @param reply NULL: the search's time has come */
static void search(struct cn_knet *k, struct cn_knet_peer *p, uint32_t link,
	const struct cn_knet_packet *reply, cn_ns now)
{
	struct cn_knet_mtu *m = &p->path[link].mtu;
	uint32_t found = m->found;
	uint32_t proven = cn_knet_mtu_proven(m);
	enum cn_knet_mtu_step step = reply != NULL
					     ? cn_knet_mtu_on_reply(m, reply->probe_id, now)
					     : cn_knet_mtu_on_due(m, cn_knet_link_room(k, link),
						       probe_timeout(&p->links.link[link]), now);

	if (step == CN_KNET_MTU_PROBE) {
		send_round(k, p, link);
	} else if (step == CN_KNET_MTU_DONE) {
		m->due_at = next_search(k, p, now);
	} else if (step == CN_KNET_MTU_FAILED) {
		m->due_at = now + SEARCH_RETRY;
		k->stats.mtu_searches_failed++;
	}
	if (m->found != found || cn_knet_mtu_proven(m) != proven) {
		cn_knet_refresh(k);
	}
}

void cn_knet_ping_search(struct cn_knet *k, struct cn_knet_peer *p)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		p->path[i].mtu.due_at = p->path[i].mtu.searching ? p->path[i].mtu.due_at : 0;
	}
	schedule(k, p);
}

void cn_knet_path_check(struct cn_knet *k, uint32_t node)
{
	struct cn_knet_peer *p = cn_knet_peer(k, node);

	if (p != NULL) {
		cn_knet_ping_search(k, p);
	}
}

void cn_knet_ping_answer(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet)
{
	struct cn_knet_packet answer = *packet; /* with a trailer if the question has one */

	answer.type = packet->type == CN_KNET_PING ? CN_KNET_PONG : CN_KNET_PROBE_REPLY;
	answer.node = (uint16_t)k->me;
	cn_knet_offer_send(k, p, &answer);
}

void cn_knet_ping_receive(
	struct cn_knet *k, struct cn_knet_peer *p, const struct cn_knet_packet *packet, cn_ns now)
{
	if (packet->type == CN_KNET_PING || packet->type == CN_KNET_PROBE) {
		cn_knet_ping_answer(k, p, packet);
	}
	if (packet->type == CN_KNET_PING) {
		on_ping(p, packet, now);
		repeat_pong(k, p, packet, now);
	} else if (packet->type == CN_KNET_PONG) {
		on_pong(k, p, packet, now);
	} else if (packet->type == CN_KNET_PROBE_REPLY) {
		search(k, p, packet->link, packet, now);
	}
	schedule(k, p);
}

/* Timers. */

static void peer_on_time(struct cn_knet *k, struct cn_knet_peer *p, cn_ns now)
{
	for (uint32_t set = p->links.configured; set != 0;) {
		uint32_t link = cn_knet_pop_link(&set);

		if (now >= p->links.link[link].ping_at) {
			struct view before = view_of(p);

			cn_knet_linkstate_on_due(&p->links, &k->conf, link, now);
			send_periodic(k, p, link, now);
			follow_links(k, p, before, now);
		}
		if (is_searched(k, p, link) && now >= p->path[link].mtu.due_at) {
			search(k, p, link, NULL, now);
		}
	}
	schedule(k, p);
}

void cn_knet_on_time(struct cn_knet *k, cn_ns now)
{
	(void)cn_knet_send_flush(k, now); /* what is left has its own deadline */
	cn_rollback_on_time(k, now);
	cn_knet_offer_on_time(k, now);
	if (k->key_generation != k->keyring->generation) {
		/* A cipher pads to its block, so a result is exact only for the key it had. */
		k->key_generation = k->keyring->generation;
		for (uint32_t i = 0; i < k->n_peers; i++) {
			cn_knet_ping_search(k, k->order[i]);
		}
		k->changed = true;
	}
	if (now >= k->due_at) {
		k->due_at = CN_NEVER;
		for (uint32_t i = 0; i < k->n_peers; i++) {
			peer_on_time(k, k->order[i], now);
		}
	}
}

cn_ns cn_knet_deadline(const struct cn_knet *k)
{
	return k->batch.n_outs != 0 ? cn_ns_min(k->due_at, k->batch.offered_at + RETRY_INTERVAL)
				    : k->due_at;
}
