/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport interface over two links; see rdma_dual.h.
 */
#include "dataplane/transport/rdma/rdma_dual.h"

#include "dataplane/transport/rdma/rdma_dual_tx.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_ops.h"
#include "dataplane/transport/rdma/rdma_page.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_routes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/** The ports between memory() and open(). */
static struct cn_rdma_port *opened[CN_RDMA_RAILS];

static const struct cn_rdma_dual *const_dual_of(const struct cn_transport *t)
{
	return (const void *)t;
}

/* Opening and closing. */

/** @return the settings of one link, with the node list of link 0; they point to *ret_port */
static struct cn_transport_conf rail_conf(
	const struct cn_transport_conf *conf, uint32_t rail, struct cn_rdma_conf *ret_port)
{
	struct cn_transport_conf c = *conf;

	*ret_port = *conf->rdma;
	c.rdma = ret_port;
	if (rail != 0) {
		c.local = conf->rdma->second_local;
		c.group = conf->rdma->second_group;
		ret_port->device = NULL;
		ret_port->port = 0;
		ret_port->gid_index = -1;
	}
	return c;
}

static void close_opened(void)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		cn_rdma_port_close(opened[i]);
		opened[i] = NULL;
	}
}

/** Does this error of cn_rdma_port_open() say that the settings do not fit the host? */
static bool is_misconfigured(int rc)
{
	return rc == -EINVAL || rc == -ENODEV || rc == -ENOENT || rc == -ENOTSUP || rc == -ENOSPC ||
	       rc == -EADDRINUSE;
}

/** One port may be missing or broken. Its manager then keeps trying it, and logs the cause. */
static int open_ports(const struct cn_transport_conf *conf, char *errbuf, uint32_t errlen)
{
	struct cn_rdma_conf port[CN_RDMA_RAILS];
	struct cn_transport_conf c[CN_RDMA_RAILS];
	char why[CN_RDMA_RAILS][CN_RDMA_REPORT_LEN];
	int rc[CN_RDMA_RAILS];

	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		c[i] = rail_conf(conf, i, &port[i]);
		rc[i] = cn_rdma_open_port(&c[i], &opened[i], why[i], sizeof why[i]);
		if (is_misconfigured(rc[i])) {
			(void)snprintf(errbuf, errlen, "link %u: %s", i, why[i]);
			return rc[i];
		}
	}
	if (opened[0] == NULL && opened[1] == NULL) {
		(void)snprintf(errbuf, errlen, "link 0: %s; link 1: %s", why[0], why[1]);
		return rc[1] == -EADDRNOTAVAIL ? rc[1] : rc[0]; /* either is worth waiting for */
	}
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		if (opened[i] == NULL) {
			return cn_rdma_port_plan(opened[1 - i], &c[i], &opened[i], errbuf, errlen);
		}
	}
	return 0;
}

/** Runs one step of the start on each open port. A card that refuses the step is treated like a
 * missing one. Too little locked memory fails the start instead: that is a wrong setting, and the
 * node must not run without its standby link because of it. */
static int prepare_ports(
	int (*step)(struct cn_rdma_port *, char *, uint32_t), char *errbuf, uint32_t errlen)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		char why[CN_RDMA_REPORT_LEN];
		int rc = opened[i]->ctx != NULL ? step(opened[i], why, sizeof why) : 0;

		if (rc == 0) {
			continue;
		}
		if (rc == -ENOMEM || rc == -EPERM || opened[1 - i]->ctx == NULL) {
			(void)snprintf(errbuf, errlen, "link %u: %s", i, why);
			return rc;
		}
		cn_rdma_port_shut(opened[i]);
		opened[i]->active = false;
	}
	return 0;
}

static int dual_memory(const struct cn_transport_conf *conf, struct cn_pool_conf *pool,
	char *errbuf, uint32_t errlen)
{
	int rc;

	close_opened(); /* of a transport that was never opened */
	rc = open_ports(conf, errbuf, errlen);
	if (rc == 0) {
		rc = cn_rdma_mem_open(opened, CN_RDMA_RAILS, pool, errbuf, errlen);
	}
	if (rc == 0) {
		rc = prepare_ports(cn_rdma_mem_register_first, errbuf, errlen);
	}
	if (rc == 0) {
		rc = prepare_ports(cn_rdma_port_queues, errbuf, errlen);
	}
	if (rc != 0) {
		close_opened();
	}
	return rc;
}

/** Fills d->second with the nodes that have link 1. @return how many */
static uint32_t list_second(struct cn_rdma_dual *d, const struct cn_peer *p, uint32_t n)
{
	uint32_t k = 0;

	for (uint32_t i = 0; i < CN_MIN(n, CN_NODES_MAX); i++) {
		if (p[i].link[1].family != CN_FAMILY_NONE) {
			d->second[k++] = (struct cn_peer){.node = p[i].node, .addr = p[i].link[1]};
		}
	}
	return k;
}

static void dual_close(struct cn_transport *t)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);

	for (uint32_t i = 0; d != NULL && i < CN_RDMA_RAILS; i++) {
		cn_rdma_ops->close(d->rail[i]);
	}
	free(d);
}

static int dual_open(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
	uint32_t errlen)
{
	struct cn_rdma_dual *d = calloc(1, sizeof *d);

	if (d == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		struct cn_rdma_conf port;
		struct cn_transport_conf c = rail_conf(conf, i, &port);
		char remark[CN_RDMA_REPORT_LEN] = "";
		int rc;

		if (i != 0) {
			c.n_peers = list_second(d, conf->peers, conf->n_peers);
			c.peers = d->second;
		}
		rc = cn_rdma_open_rail(&c, &opened[i], d, &d->rail[i], remark, sizeof remark);
		if (remark[0] != '\0') {
			(void)snprintf(errbuf, errlen, "link %u: %s", i, remark);
		}
		if (rc != 0) {
			dual_close((void *)d);
			close_opened();
			return rc;
		}
	}
	d->clock = conf->rdma->clock;
	cn_link_reports_init(&d->reports);
	cn_rdma_routes_rebuild(d);
	*ret = (void *)d;
	return 0;
}

/** Any frame may have to be retransmitted on the other link, so the smaller limits hold. */
static void dual_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	const struct cn_rdma_dual *d = const_dual_of(t);
	struct cn_transport_caps second;

	cn_rdma_ops->caps(d->rail[0], ret);
	cn_rdma_ops->caps(d->rail[1], &second);
	ret->link_mtu = CN_MIN(ret->link_mtu, second.link_mtu);
	ret->mcast_max = CN_MIN(ret->mcast_max, second.mcast_max);
	ret->rx_capacity = CN_MIN(ret->rx_capacity, second.rx_capacity);
	ret->window = CN_MIN(ret->window, second.window);
	ret->direct_max = CN_MIN(ret->direct_max, second.direct_max);
	ret->multicast = ret->multicast && second.multicast;
	ret->links = CN_RDMA_RAILS;
}

static int dual_peers_set(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	uint32_t n_second = list_second(d, p, n);
	int rc;

	for (uint32_t i = 0; i < n_second; i++) {
		if (d->second[i].addr.family != d->rail[1]->conf.local.family) {
			return -EINVAL;
		}
	}
	rc = cn_rdma_link_peers(d->rail[0], p, n);
	if (rc == 0) {
		rc = cn_rdma_link_peers(d->rail[1], d->second, n_second);
		cn_assert(rc == 0);
		cn_rdma_routes_rebuild(d);
	}
	return rc;
}

/* Receiving and waiting. */

static uint32_t dual_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	/* Read first, so that a stall of this thread does not make a waiting pong late. */
	cn_ns now = cn_rdma_dual_now(d);
	uint32_t n = cn_rdma_rx(d->rail[d->first], ret, max);

	d->first = 1 - d->first; /* a busy link must not starve the other */
	n += cn_rdma_rx(d->rail[d->first], ret + n, max - n);
	if (now >= d->review_at) {
		cn_rdma_routes_review(d, now);
	}
	return n;
}

static uint32_t dual_discard(struct cn_transport *t)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	uint32_t n = cn_rdma_ops->discard(d->rail[0]);

	return n + cn_rdma_ops->discard(d->rail[1]);
}

static enum cn_link_state dual_check(struct cn_transport *t, bool rebuild)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	enum cn_link_state first = cn_rdma_ops->check(d->rail[0], rebuild);

	return cn_rdma_ops->check(d->rail[1], rebuild) == CN_LINK_UP ? CN_LINK_UP : first;
}

static void dual_path_check(struct cn_transport *t, uint32_t node)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		cn_rdma_ops->path_check(cn_rdma_dual_of(t)->rail[i], node);
	}
}

static bool is_connected(struct cn_transport *rail, uint32_t node)
{
	const struct cn_rdma_peer *p = cn_rdma_link_peer(rail, node);

	return rail->up && p != NULL && p->link != NULL;
}

/** A node counts as lost only when its last connection has ended. */
static uint32_t dual_lost(struct cn_transport *t, uint32_t *ret, uint32_t max)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		while (n < max && d->rail[i]->n_suspects != 0) {
			(void)cn_rdma_ops->lost(d->rail[i], &ret[n], 1); /* there is one */
			n += !is_connected(d->rail[1 - i], ret[n]);
		}
	}
	return n;
}

static int dual_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	const struct cn_rdma_dual *d = const_dual_of(t);
	int n = cn_rdma_ops->wait_fds(d->rail[0], ret, max);
	int more = n < 0 ? n : cn_rdma_ops->wait_fds(d->rail[1], ret + n, max - (uint32_t)n);

	return more < 0 ? more : n + more;
}

static bool dual_wait_arm(struct cn_transport *t)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);

	return cn_rdma_ops->wait_arm(d->rail[0]) && cn_rdma_ops->wait_arm(d->rail[1]);
}

static cn_ns dual_wait_max(const struct cn_transport *t)
{
	const struct cn_rdma_dual *d = const_dual_of(t);
	cn_ns at = d->review_at;

	return at == CN_NEVER ? CN_NEVER : at - cn_ns_min(at, cn_rdma_dual_now(d));
}

/* Statistics and reports. */

static bool dual_links_changed(struct cn_transport *t)
{
	struct cn_rdma_dual *d = cn_rdma_dual_of(t);

	if (!d->changed) {
		return false;
	}
	d->changed = false;
	cn_rdma_routes_publish(d);
	return true;
}

static const struct cn_links_report *dual_links_report(struct cn_transport *t)
{
	return cn_link_reports_newest(&cn_rdma_dual_of(t)->reports);
}

static void dual_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	const struct cn_rdma_dual *d = const_dual_of(t);
	struct cn_transport_stats second;

	cn_rdma_ops->stats(d->rail[0], ret);
	cn_rdma_ops->stats(d->rail[1], &second);
#define ADD(name, help) ret->name += second.name;
	CN_TRANSPORT_STATS(ADD)
#undef ADD
}

static bool dual_next_log(struct cn_transport *t, char *ret, uint32_t cap)
{
	char line[CN_RDMA_REPORT_LEN];

	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		if (cn_rdma_ops->next_log(cn_rdma_dual_of(t)->rail[i], line, sizeof line)) {
			(void)snprintf(ret, cap, "link %u: %s", i, line);
			return true;
		}
	}
	return false;
}

static void dual_page_names(struct cn_transport *t, struct cn_stats_page *p)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		cn_rdma_page_names(cn_rdma_dual_of(t)->rail[i], p);
	}
}

static void dual_page_publish(struct cn_transport *t, struct cn_stats_page *p)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		cn_rdma_page_publish(cn_rdma_dual_of(t)->rail[i], p);
	}
	cn_rdma_routes_publish(cn_rdma_dual_of(t));
}

const struct cn_transport_ops cn_rdma_dual_ops = {
	.name = "rdma",
	.memory = dual_memory,
	.open = dual_open,
	.close = dual_close,
	.caps = dual_caps,
	.peers_set = dual_peers_set,
	.tx = cn_rdma_dual_tx,
	.tx_direct = cn_rdma_dual_tx_direct,
	.direct_room = cn_rdma_dual_tx_direct_room,
	.rx = dual_rx,
	.discard = dual_discard,
	.check = dual_check,
	.lost = dual_lost,
	.path_check = dual_path_check,
	.wait_fds = dual_wait_fds,
	.wait_arm = dual_wait_arm,
	.wait_max = dual_wait_max,
	.links_changed = dual_links_changed,
	.links_report = dual_links_report,
	.stats = dual_stats,
	.next_log = dual_next_log,
	.page_names = dual_page_names,
	.page_publish = dual_page_publish,
};
