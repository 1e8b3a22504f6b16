/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counters of the RDMA transport; see rdma_page.h.
 */
#include "dataplane/transport/rdma/rdma_page.h"

#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "rings/base/stats_page.h"

#include <endian.h>
#include <stdio.h>

enum {
#define COUNT(...) +1 // NOLINT(bugprone-macro-parentheses): summed up
	N_VALUES = 0 CN_RDMA_VALUES(COUNT),
	N_STATS = 0 CN_RDMA_STATS(COUNT),
	N_CM_STATS = 0 CN_RDMA_CM_STATS(COUNT)
#undef COUNT
};
_Static_assert(sizeof(struct cn_rdma_stats) == N_STATS * sizeof(uint64_t), "only counters");
_Static_assert(sizeof(struct cn_rdma_cm_stats) == N_CM_STATS * sizeof(uint64_t), "only counters");

void cn_rdma_page_names(struct cn_transport *t, struct cn_stats_page *p)
{
	bool is_first = t->port->rail == 0;
	const char *prefix = is_first ? "rdma." : "rdma.link1.";
	char name[CN_STATS_NAME_MAX - sizeof "rdma."];

	t->stats_at = p->n;
	/* One behind the other, in the order of the tables. */
#define NAME(name, help) (void)cn_stats_page_add(p, prefix, #name);
	CN_RDMA_VALUES(NAME)
	CN_RDMA_STATS(NAME)
	CN_RDMA_CM_STATS(NAME)
#undef NAME
	cn_stats_page_gauges(p, t->stats_at, N_VALUES);
	(void)snprintf(name, sizeof name, "device.%.*s", is_first ? 36 : 30, t->device);
	(void)cn_stats_page_add(p, prefix, name);
	t->shown_n = is_first ? CN_MIN(t->n_peers + CN_RDMA_PEERS_SPARE, CN_RDMA_PEERS_SHOWN) : 0;
	for (uint32_t i = 0; i < t->shown_n; i++) {
		(void)snprintf(name, sizeof name, "peer.%u.node", i);
		(void)cn_stats_page_add(p, prefix, name);
		(void)snprintf(name, sizeof name, "peer.%u.state", i);
		(void)cn_stats_page_add(p, prefix, name);
	}
	cn_stats_page_gauges(p, p->n - 2 * t->shown_n - 1, 2 * t->shown_n + 1);
}

/** Connections outlast a port that is down, since nothing is sent that could fail. */
static uint64_t state_of(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	if (!t->up) {
		return CN_RDMA_PAGE_UNKNOWN;
	}
	return p->link != NULL ? CN_RDMA_PAGE_CONNECTED
	       : p->known      ? CN_RDMA_PAGE_DATAGRAM
			       : CN_RDMA_PAGE_UNKNOWN;
}

/** Node and state of as many peers as there are places, those that are not connected first. */
static void publish_peers(const struct cn_transport *t, struct cn_stats_page *p, uint32_t at)
{
	uint64_t v[2 * CN_RDMA_PEERS_SHOWN] = {0};
	uint32_t n = 0;

	for (uint32_t connected = 0; connected < 2; connected++) {
		for (uint32_t i = 0; i < t->n_peers && n < t->shown_n; i++) {
			if ((t->peer[i].link != NULL) == (connected != 0)) {
				v[2 * n] = t->peer[i].node;
				v[2 * n + 1] = state_of(t, &t->peer[i]);
				n++;
			}
		}
	}
	cn_stats_page_set(p, at, v, 2 * t->shown_n);
}

void cn_rdma_page_publish(struct cn_transport *t, struct cn_stats_page *p)
{
	const struct cn_rdma_port *port = t->port;
	const uint64_t *cm = (const uint64_t *)&t->cm.shown;
	uint64_t copy[N_CM_STATS];
	uint64_t number = t->face.number;
	uint64_t connected = 0;
	uint64_t bulk = 0;
	uint32_t fallbacks = 0;
	uint32_t at = t->stats_at;

	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (state_of(t, &t->peer[i]) == CN_RDMA_PAGE_CONNECTED) {
			connected++;
			bulk += cn_rdma_bulk_of(t->peer[i].link) != NULL;
			/* A peer outside the group may have `rdma.data: rc`, or reports that
			 * itself. */
			fallbacks += port->multicast &&
				     (t->group == NULL || t->peer[i].link->hears_nothing);
		}
	}
	__atomic_store_n(&t->cm.group.n_fallbacks, fallbacks, __ATOMIC_RELAXED);
	const uint64_t values[N_VALUES] = {t->up, t->face.kind, t->face.mtu, t->datagram,
		be64toh(t->face.gid.global.subnet_prefix), be64toh(t->face.gid.global.interface_id),
		t->up && t->group != NULL && port->multicast, t->n_peers, connected, bulk,
		port->srq_depth, t->srq_posted, port->sq_depth,
		__atomic_load_n(&port->cq_depth, __ATOMIC_RELAXED),
		__atomic_load_n(&port->inline_max, __ATOMIC_RELAXED), port->mem->n,
		port->mem->n_free, t->face.rq_depth, t->rq_posted, port->window,
		t->face.thread_domain, fallbacks};
	cn_stats_page_set(p, at, values, N_VALUES);
	at += N_VALUES;
	cn_stats_page_set(p, at, (const uint64_t *)&t->rdma, N_STATS);
	at += N_STATS;
	for (uint32_t i = 0; i < N_CM_STATS; i++) {
		copy[i] = __atomic_load_n(&cm[i], __ATOMIC_RELAXED); /* the other thread's */
	}
	cn_stats_page_set(p, at, copy, N_CM_STATS);
	at += N_CM_STATS;
	cn_stats_page_set(p, at, &number, 1);
	publish_peers(t, p, at + 1);
	if (t->dual == NULL) {
		cn_rdma_auth_publish(t);
	}
}
