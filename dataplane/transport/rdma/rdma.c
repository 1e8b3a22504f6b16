/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport over RDMA verbs: InfiniBand, RoCE, and soft RoCE.
 */
#include "dataplane/transport/rdma/rdma.h"

#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bundle.h"
#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_ops.h"
#include "dataplane/transport/rdma/rdma_page.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/rdma/rdma_thread.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** Receive calls of one discard() at most. */
#define DISCARD_CALLS 1024u
#define DISCARD_BURST 64u
/** What was sent last, a farewell perhaps, has so long to leave before connections end. */
#define FAREWELL CN_MS(20)

static const struct cn_verbs *verbs = &cn_verbs_system;
/** The port is opened with the memory, ahead of the transport, whose pool lies in it. */
static struct cn_rdma_port *opened;

void cn_rdma_open_verbs(const struct cn_verbs *v)
{
	verbs = v;
}

int cn_rdma_open_port(const struct cn_transport_conf *conf, struct cn_rdma_port **ret, char *errbuf,
	uint32_t errlen)
{
	return cn_rdma_port_open(verbs, conf, ret, errbuf, errlen);
}

static int rdma_memory(const struct cn_transport_conf *conf, struct cn_pool_conf *pool,
	char *errbuf, uint32_t errlen)
{
	struct cn_rdma_port *p;
	int rc = cn_rdma_open_port(conf, &p, errbuf, errlen);

	if (rc != 0) {
		return rc;
	}
	rc = cn_rdma_mem_open(&p, 1, pool, errbuf, errlen);
	if (rc == 0) {
		rc = cn_rdma_mem_register_first(p, errbuf, errlen);
	}
	if (rc != 0) {
		cn_rdma_port_close(p);
		return rc;
	}
	cn_rdma_port_close(opened); /* of a transport that was never opened */
	opened = p;
	return 0;
}

static void rdma_close(struct cn_transport *t)
{
	if (t == NULL) {
		return;
	}
	if (t->threaded) {
		struct timespec ts = {.tv_nsec = (long)FAREWELL};
		(void)nanosleep(&ts, NULL); /* woken early it is shorter */
	}
	cn_rdma_thread_stop(t);
	if (t->conf.pool != NULL) {
		(void)cn_loop_drop(&t->loop, t->conf.pool); /* however many there were */
	}
	cn_rdma_link_drop_all(t);
	cn_rdma_cm_fini(&t->cm);
	if (t->ud.held != NULL) {
		cn_rdma_sq_drop(t, &t->ud);
		cn_rdma_sq_fini(&t->ud);
	}
	cn_rdma_port_close(t->port);
	cn_rdma_note_close(&t->to_data);
	cn_rdma_note_close(&t->to_cm);
	free(t);
}

/** Everything but the connections. */
static int open_parts(struct cn_transport *t, char *errbuf, uint32_t errlen)
{
	int rc = t->dual != NULL ? 0 : cn_rdma_port_queues(t->port, errbuf, errlen);

	if (rc != 0) {
		return rc;
	}
	if (!t->port->iwarp) {
		rc = cn_rdma_sq_init(
			&t->ud, t->port->ud, 0, t->port->ud_depth, t->port->inline_max);
	}
	if (rc == 0) {
		rc = cn_rdma_note_open(&t->to_data);
	}
	if (rc == 0) {
		rc = cn_rdma_note_open(&t->to_cm);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "%s", strerrordesc_np(-rc));
		return rc;
	}
	cn_rdma_link_port(t);
	if (!t->shut && t->srq_posted == 0 && t->port->srq_depth != 0) {
		(void)snprintf(errbuf, errlen, "cannot post receive buffers to the device");
		return -EIO;
	}
	return 0;
}

static int set_first_peers(
	struct cn_transport *t, const struct cn_transport_conf *conf, char *errbuf, uint32_t errlen)
{
	int rc = cn_rdma_link_peers(t, conf->peers, conf->n_peers);

	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"node list: at most %u nodes, all of the local node's address family",
			CN_NODES_MAX);
	}
	return rc;
}

int cn_rdma_open_rail(const struct cn_transport_conf *conf, struct cn_rdma_port **port,
	struct cn_rdma_dual *dual, struct cn_transport **ret, char *errbuf, uint32_t errlen)
{
	struct cn_transport *t = calloc(1, sizeof *t);
	int rc;

	cn_assert(conf->size == sizeof *conf && *port != NULL);
	if (t == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	t->conf = *conf;
	t->conf.peers = NULL;
	t->conf.rdma = NULL;
	t->port = *port;
	*port = NULL;
	t->mem = t->port->mem;
	t->dual = dual;
	t->shut = t->port->ctx == NULL;
	t->failed = t->shut;
	(void)snprintf(t->device, sizeof t->device, "%s",
		t->shut ? "unknown" : t->port->ctx->device->name);
	t->up = t->port->active;
	cn_rdma_auth_init(t);
	rc = open_parts(t, errbuf, errlen);
	if (rc == 0) {
		rc = set_first_peers(t, conf, errbuf, errlen);
	}
	if (rc == 0 && !t->shut && t->port->window < t->port->conf.window) {
		(void)snprintf(errbuf, errlen,
			"the queues of %s limit the window to %u frames instead of %u", t->device,
			t->port->window, t->port->conf.window);
	}
	if (rc == 0) {
		cn_rdma_cm_init(t, conf->peers, conf->n_peers);
		rc = t->port->conf.stepped ? 0 : cn_rdma_thread_start(t);
		if (rc != 0) {
			(void)snprintf(errbuf, errlen,
				"cannot start the connection manager thread: %s",
				strerrordesc_np(-rc));
		}
	}
	if (rc != 0) {
		rdma_close(t);
		return rc;
	}
	*ret = t;
	return 0;
}

static int rdma_open(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
	uint32_t errlen)
{
	return cn_rdma_open_rail(conf, &opened, NULL, ret, errbuf, errlen);
}

static void rdma_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	const struct cn_rdma_port *p = t->port;
	uint32_t payload = t->conf.netmtu != 0 ? CN_MIN(t->conf.netmtu, CN_FRAME_MAX)
					       : t->datagram - t->overhead;

	/* A message's recovery fits into a packet, too. */
	*ret = (struct cn_transport_caps){.link_mtu = t->face.mtu,
		.mcast_max = CN_MAX(payload, CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION) -
			     CN_FRAME_ENCAPSULATION,
		.rx_capacity = p->rx_capacity,
		.window = p->window,
		.direct_max = t->all_bulk ? CN_RDMA_BUNDLE_DATAGRAM : 0,
		.multicast = p->multicast,
		.falls_back = true};
}

static uint32_t rdma_discard(struct cn_transport *t)
{
	struct cn_frame *f[DISCARD_BURST];
	uint32_t n = 0;

	/* Bounded: what arrives while we read is not old. */
	for (uint32_t i = 0; i < DISCARD_CALLS; i++) {
		uint32_t k = cn_rdma_rx(t, f, DISCARD_BURST);
		for (uint32_t j = 0; j < k; j++) {
			cn_pool_put(t->conf.pool, f[j]);
		}
		n += k;
		if (k == 0 && !cn_rdma_rx_reap(t)) {
			break; /* a poll without frames may have brought only sends */
		}
	}
	return n;
}

/**
 * That we have joined a group does not prove that the network forwards it to us: switches forget
 * members, and routers may know none. The core checks while it is alone or misses messages: then
 * connected nodes from which no datagram comes between two checks are asked to use their
 * connections, until one comes after all.
 */
static void doubt_group(struct cn_transport *t)
{
	bool joined = t->up && t->group != NULL && t->port->multicast;

	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct cn_rdma_peer *p = &t->peer[i];
		bool awaited = joined && p->link != NULL && !p->standby;
		if (awaited && p->awaited && !p->unheard) {
			p->unheard = true;
			t->untold = true;
			t->rdma.unheard++;
		}
		p->awaited = awaited;
	}
	if (t->untold) {
		cn_rdma_tx_group(t);
	}
}

static enum cn_link_state rdma_check(struct cn_transport *t, bool rebuild)
{
	(void)rebuild; /* connections are looked after all the time */
	cn_rdma_mtu_check(t, CN_TO_ALL);
	doubt_group(t);
	return t->up ? CN_LINK_UP : t->failed ? CN_LINK_FAILED : CN_LINK_DOWN;
}

static uint32_t rdma_lost(struct cn_transport *t, uint32_t *ret, uint32_t max)
{
	uint32_t n = CN_MIN(t->n_suspects, max);

	memcpy(ret, t->suspect, n * sizeof ret[0]);
	t->n_suspects -= n;
	memmove(t->suspect, t->suspect + n, t->n_suspects * sizeof ret[0]);
	return n;
}

static int rdma_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	if (!t->port->conf.block || max < 2) {
		return -ENOTSUP;
	}
	ret[0] = t->to_data.fd;
	if (t->shut) {
		return 1; /* the manager tells when the device can */
	}
	ret[1] = t->port->bell->fd;
	return 2;
}

/** Armed first and looked at then: what comes in between rings the channel. */
static bool rdma_wait_arm(struct cn_transport *t)
{
	struct cn_rdma_port *p = t->port;
	struct ibv_cq *cq;
	void *context;
	unsigned rung = 0;

	if (t->loop.n != 0 || t->n_wc != 0 || t->n_suspects != 0 || cn_rdma_tx_token_due(t) ||
		cn_rdma_auth_due(t)) {
		return false; /* a suspicion is work: sending finds some */
	}
	if (!p->conf.block) {
		return true;
	}
	if (t->shut) {
		return cn_rdma_note_arm(&t->to_data);
	}
	while (p->v->bell_get(p->bell, &cq, &context) == 0) {
		rung++;
	}
	if (rung != 0) {
		p->v->bell_ack(p->cq, rung);
	}
	if (p->v->arm(p->cq, 0) != 0 || cn_rdma_rx_reap(t) || !cn_rdma_note_arm(&t->to_data)) {
		return false;
	}
	t->rdma.sleeps++;
	return true;
}

static void rdma_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
	ret->rx_calls = t->rdma.polls;
	ret->tx_calls = t->rdma.tx_posts;
	ret->rx_drop_source = t->rdma.rx_drop_source;
	ret->rx_errors = t->rdma.wc_recv_errors;
	ret->rx_drop_trunc = t->rdma.rx_drop_long;
	ret->tx_errors = t->rdma.wc_send_errors + t->rdma.post_errors;
}

static bool rdma_next_log(struct cn_transport *t, char *ret, uint32_t cap)
{
	return cn_rdma_report_take(&t->cm.report, ret, cap);
}

static const struct cn_transport_ops ops = {
	.name = "rdma",
	.dual = &cn_rdma_dual_ops,
	.memory = rdma_memory,
	.open = rdma_open,
	.close = rdma_close,
	.caps = rdma_caps,
	.peers_set = cn_rdma_link_peers,
	.tx = cn_rdma_tx,
	.tx_direct = cn_rdma_tx_direct,
	.direct_room = cn_rdma_tx_direct_room,
	.rx = cn_rdma_rx,
	.discard = rdma_discard,
	.check = rdma_check,
	.lost = rdma_lost,
	.path_check = cn_rdma_mtu_check,
	.wait_fds = rdma_wait_fds,
	.wait_arm = rdma_wait_arm,
	.stats = rdma_stats,
	.next_log = rdma_next_log,
	.page_names = cn_rdma_page_names,
	.page_publish = cn_rdma_page_publish,
};

const struct cn_transport_ops *const cn_rdma_ops = &ops;
