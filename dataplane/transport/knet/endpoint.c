/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The settings of a knet endpoint, and the lengths that follow from them; see endpoint.h.
 */
#include "dataplane/transport/knet/endpoint.h"

#include "dataplane/transport/knet/seal.h"
#include "dataplane/transport/knet/state.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>

/** IP MTU that frames are made for, at most, unless totem.netmtu allows more. */
#define AUTO_MTU_MAX 1500u
/** IP MTUs that every path is taken to have until it is searched (RFC 791, RFC 8200). */
#define SAFE_MTU_IPV4 576u
#define SAFE_MTU_IPV6 1280u
/** No datagram is made shorter, or the longest message would need too many fragments [bytes]. */
#define DATAGRAM_MIN 508u

_Static_assert((DATAGRAM_MIN - CN_CRYPTO_OVERHEAD_MAX - CN_KNET_TRAILER - CN_KNET_DATA_LEN) *
			       CN_KNET_FRAGMENTS_MAX >=
		       CN_KNET_MESSAGE_MAX,
	"the longest message can be sent on the narrowest path");

static uint32_t room_of(const struct cn_addr *a, uint32_t ip_mtu)
{
	uint32_t headers = cn_address_headers(a);

	return CN_MAX(CN_MIN(ip_mtu, (uint32_t)UINT16_MAX), DATAGRAM_MIN + headers) - headers;
}

uint32_t cn_knet_link_room(const struct cn_knet *k, uint32_t link)
{
	uint32_t mtu = k->interface_mtu[link] != 0 ? k->interface_mtu[link] : AUTO_MTU_MAX;

	return room_of(
		&k->conf.link[link].local, k->conf.mtu != 0 ? CN_MIN(k->conf.mtu, mtu) : mtu);
}

uint32_t cn_knet_path_room(const struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link)
{
	const struct cn_addr *a = &p->path[link].addr;
	uint32_t room = cn_knet_mtu_proven(&p->path[link].mtu);

	if (k->conf.mtu != 0) {
		return cn_knet_link_room(k, link);
	}
	if (room == 0) {
		room = room_of(a, a->family == CN_FAMILY_IPV4 ? SAFE_MTU_IPV4 : SAFE_MTU_IPV6);
	}
	return CN_MIN(CN_MAX(room, DATAGRAM_MIN), cn_knet_link_room(k, link));
}

void cn_knet_refresh(struct cn_knet *k)
{
	uint32_t proven = UINT32_MAX;
	uint32_t goal = CN_FRAME_MAX;

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		const struct cn_addr *local = &k->conf.link[i].local;

		if (local->family != CN_FAMILY_NONE) {
			goal = CN_MIN(goal, cn_knet_link_room(k, i));
			goal = k->netmtu != 0 ? goal : CN_MIN(goal, room_of(local, AUTO_MTU_MAX));
		}
	}
	k->datagram_local = goal;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		const struct cn_knet_peer *p = k->order[i];

		for (uint32_t set = p->links.configured; set != 0;) {
			uint32_t link = cn_knet_pop_link(&set);
			uint32_t room = cn_knet_path_room(k, p, link);

			if (p->links.link[link].pongs != 0) {
				proven = CN_MIN(proven, room);
				goal = p->path[link].mtu.found != 0 ? CN_MIN(goal, room) : goal;
			}
		}
	}
	k->datagram_max = proven != UINT32_MAX ? proven : DATAGRAM_MIN;
	k->datagram_goal = goal;
	k->changed = true;
}

void cn_knet_caps(const struct cn_knet *k, struct cn_transport_caps *ret)
{
	uint32_t longest = k->netmtu != 0 ? CN_MIN(k->netmtu, CN_FRAME_MAX) : CN_FRAME_MAX;
	uint32_t link_mtu = UINT32_MAX;

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		link_mtu =
			k->interface_mtu[i] != 0 ? CN_MIN(link_mtu, k->interface_mtu[i]) : link_mtu;
	}
	/* A frame fills one packet. Its recovery, which is rare, takes two fragments. */
	longest = CN_MAX(longest, CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION);
	*ret = (struct cn_transport_caps){
		.link_mtu = link_mtu != UINT32_MAX ? link_mtu : AUTO_MTU_MAX,
		.mcast_max = CN_MIN(longest - CN_FRAME_ENCAPSULATION,
			cn_knet_packet_max(k, k->datagram_goal) - CN_KNET_DATA_LEN),
		.fragments = true};
}

static void reset_path(struct cn_knet_peer *p, uint32_t link, struct cn_addr addr)
{
	p->path[link] = (struct cn_knet_path){.addr = addr};
	p->links.link[link] = (struct cn_knet_link){0};
}

/** Nodes or links have changed. What the driver has left may name those that are gone. */
static void apply_settings(struct cn_knet *k)
{
	for (uint32_t i = 0; i < k->n_peers; i++) {
		struct cn_knet_peer *p = k->order[i];
		uint32_t configured = 0;

		for (uint32_t link = 0; link < CN_LINKS_MAX; link++) {
			uint8_t family = k->conf.link[link].local.family;

			if (family != CN_FAMILY_NONE && family == p->path[link].addr.family) {
				configured |= 1u << link;
			}
			p->links.link[link].ping_at = 0; /* its interval may be shorter now */
			p->links.link[link].slack_ns = cn_knet_linkstate_slack(k->n_peers + 1);
			p->path[link].load = 0;
		}
		p->links.configured = (uint8_t)configured;
		p->turn = 0;
		cn_knet_linkstate_choose(&p->links, &k->conf);
		cn_knet_ping_search(k, p);
	}
	cn_knet_seal_release(k, &k->batch);
	k->due_at = 0;
	cn_knet_refresh(k);
	cn_knet_report_publish(k);
}

void cn_knet_links_set(struct cn_knet *k, const struct cn_links_conf *conf)
{
	for (uint32_t link = 0; link < CN_LINKS_MAX; link++) {
		if (cn_address_same(&k->conf.link[link].local, &conf->link[link].local)) {
			continue;
		}
		k->interface_mtu[link] = 0;
		for (uint32_t i = 0; i < k->n_peers; i++) {
			reset_path(k->order[i], link, k->order[i]->path[link].addr);
		}
	}
	k->conf = *conf;
	apply_settings(k);
}

void cn_knet_interface(struct cn_knet *k, uint32_t link, uint32_t mtu)
{
	cn_assert(link < CN_LINKS_MAX);
	if (k->interface_mtu[link] == mtu) {
		return;
	}
	k->interface_mtu[link] = mtu;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		k->order[i]->links.link[link].ping_at = 0;
		cn_knet_ping_search(k, k->order[i]);
	}
	k->due_at = 0;
	cn_knet_refresh(k);
}

static bool is_among(const struct cn_peer *p, uint32_t n, uint32_t node)
{
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node == node) {
			return true;
		}
	}
	return false;
}

static struct cn_knet_peer *new_peer(struct cn_knet *k, uint32_t node)
{
	uint16_t slot = 0;

	while (k->peer[slot].node != 0) {
		slot++;
		cn_assert(slot < CN_NODES_MAX);
	}
	k->peer[slot].node = node;
	k->slot_of[node] = slot + 1;
	return &k->peer[slot];
}

/** Inserts a node in token order: the successor, which waits for the token, is served first. */
static void add_peer(struct cn_knet *k, const struct cn_peer *conf)
{
	struct cn_knet_peer *p = cn_knet_peer(k, conf->node);
	uint32_t at = k->n_peers++;

	p = p != NULL ? p : new_peer(k, conf->node);
	p->outside = false;
	for (uint32_t link = 0; link < CN_LINKS_MAX; link++) {
		if (!cn_address_same(&p->path[link].addr, &conf->link[link])) {
			reset_path(p, link, conf->link[link]);
		}
	}
	for (; at != 0 && k->order[at - 1]->node - k->me > p->node - k->me; at--) {
		k->order[at] = k->order[at - 1];
	}
	k->order[at] = p;
}

int cn_knet_peers_set(struct cn_knet *k, const struct cn_peer *p, uint32_t n)
{
	if (n > CN_NODES_MAX) {
		return -E2BIG;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node == 0 || p[i].node > UINT16_MAX || is_among(p, i, p[i].node)) {
			return -EINVAL;
		}
	}
	for (uint32_t i = 0; i < k->n_peers; i++) {
		struct cn_knet_peer *old = k->order[i];

		if (!is_among(p, n, old->node)) {
			cn_knet_reassembly_forget(&k->reassembly, (uint16_t)old->node);
			k->slot_of[old->node] = 0;
			memset(old, 0, sizeof *old);
		}
	}
	k->n_peers = 0;
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node != k->me) {
			add_peer(k, &p[i]);
		}
	}
	apply_settings(k);
	return 0;
}

void cn_knet_members(struct cn_knet *k, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < k->n_peers; i++) {
		k->order[i]->outside = nodes != NULL;
	}
	for (uint32_t i = 0; nodes != NULL && i < n; i++) {
		struct cn_knet_peer *p = cn_knet_peer(k, nodes[i]);

		if (p != NULL) {
			p->outside = false;
		}
	}
}

void cn_knet_listed_set(struct cn_knet *k, bool only_listed)
{
	k->only_listed = only_listed;
}

struct cn_loop *cn_knet_loop(struct cn_knet *k)
{
	return &k->loop;
}

int cn_knet_open(const struct cn_transport_conf *conf, const struct cn_knet_driver *driver,
	struct cn_knet **ret)
{
	struct cn_knet *k;
	int rc;

	if (conf->me == 0 || conf->me > UINT16_MAX) {
		return -EINVAL;
	}
	k = calloc(1, sizeof *k);
	if (k == NULL) {
		return -ENOMEM;
	}
	k->me = conf->me;
	k->netmtu = conf->netmtu;
	k->only_listed = conf->only_listed;
	k->pool = conf->pool;
	k->keyring = conf->keyring != NULL ? conf->keyring : &k->no_keys;
	k->key_generation = k->keyring->generation;
	k->sessions = (struct cn_gcm){.node = k->me, .ring = k->keyring};
	k->driver = *driver;
	k->conf = *conf->links;
	cn_link_reports_init(&k->reports);
	rc = cn_knet_peers_set(k, conf->peers, conf->n_peers);
	if (rc != 0) {
		free(k);
		return rc;
	}
	*ret = k;
	return 0;
}

uint32_t cn_knet_links_to(struct cn_knet *k, uint32_t node)
{
	const struct cn_knet_peer *p = cn_knet_peer(k, node);

	return p != NULL ? p->links.chosen : 0;
}

void cn_knet_close(struct cn_knet *k)
{
	if (k != NULL) {
		cn_knet_seal_release(k, &k->batch);
		(void)cn_loop_drop(&k->loop, k->pool); /* however many there were */
		free(k);
	}
}
