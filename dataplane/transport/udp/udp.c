/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport over kernel UDP sockets, in Corosync's two forms: unicast to each node that needs
 * a frame (udpu) and multicast (udp). IPv4 and IPv6.
 */
#include "dataplane/transport/udp/udp.h"

#include "dataplane/transport/udp/udp_ops.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Longest packet that is sent by default; a larger totem.netmtu allows more. */
#define AUTO_MTU_MAX 1500u

/** How long after us a node has the token. */
static uint32_t turn(const struct cn_transport *t, uint32_t node)
{
	return node - t->conf.me - 1;
}

/** Inserts a peer in token order, starting after this node: the successor, which waits for the
 * token, is served first, and simultaneous senders start with different receivers. */
static void add_peer(struct cn_transport *t, uint32_t n, const struct cn_peer *p)
{
	for (; n != 0 && turn(t, t->peers[n - 1].node) > turn(t, p->node); n--) {
		t->peers[n] = t->peers[n - 1];
	}
	t->peers[n].node = p->node;
	t->peers[n].outside = false;
	t->peers[n].len = cn_socket_address(&p->addr, &t->peers[n].addr);
}

static int set_peers(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	if (n > CN_NODES_MAX) {
		return -E2BIG;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node == 0 || p[i].addr.family != t->conf.local.family) {
			return -EINVAL;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		add_peer(t, i, &p[i]);
	}
	t->n_peers = n;
	cn_udp_sock_scope(t);
	cn_udp_sock_room(t);
	return 0;
}

static void set_listed(struct cn_transport *t, bool only_listed)
{
	t->conf.only_listed = only_listed;
}

static void udp_close(struct cn_transport *t)
{
	if (t == NULL) {
		return;
	}
	cn_udp_sock_close(t);
	(void)cn_loop_drop(&t->loop, t->conf.pool); /* however many there were */
	free(t->rx_buf);
	free(t);
}

/** Binds if the interface is there. An address that is not ours yet is no error. */
static int try_open(struct cn_transport *t)
{
	int rc;

	if (!cn_udp_sock_probe(t)) {
		return 0;
	}
	rc = cn_udp_sock_open(t);
	if (rc == 0) {
		t->state = CN_LINK_UP;
	}
	return rc == -EADDRNOTAVAIL ? 0 : rc;
}

static int udp_open(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
	uint32_t errlen)
{
	struct cn_transport *t = calloc(1, sizeof *t);
	struct cn_socket_buffers granted;
	int rc;

	cn_assert(conf->size == sizeof *conf);
	if (t == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	t->conf = *conf;
	t->conf.peers = NULL;
	t->conf.rcvbuf = conf->rcvbuf != 0 ? conf->rcvbuf : CN_SOCKET_BUF_DEFAULT;
	t->state = CN_LINK_DOWN;
	t->interface.mtu = 1500;
	for (uint32_t i = 0; i < CN_UDP_FD_N; i++) {
		t->fd[i] = -1;
	}
	t->rx_buf = malloc((size_t)CN_UDP_RX_BATCH * CN_UDP_RX_BUF);
	if (t->rx_buf == NULL) {
		udp_close(t);
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	cn_udp_rx_init(t);
	granted = cn_socket_measure(conf->local.family, t->conf.rcvbuf);
	t->rcvbuf = granted.receive;
	rc = set_peers(t, conf->peers, conf->n_peers);
	if (rc != 0) {
		udp_close(t);
		(void)snprintf(errbuf, errlen,
			"node list: at most %u nodes, all of the local node's address family",
			CN_NODES_MAX);
		return rc;
	}
	rc = try_open(t);
	if (rc != 0) {
		udp_close(t);
		(void)snprintf(
			errbuf, errlen, "UDP port %u: %s", conf->local.port, strerrordesc_np(-rc));
		return rc;
	}
	cn_socket_remark(granted, t->conf.rcvbuf, errbuf, errlen);
	*ret = t;
	return 0;
}

/**
 * Largest MCAST for a first transmission; leaves room for the second header that recovery adds. If
 * the link's MTU is too small even for the minimum, IP fragments.
 */
static uint32_t mcast_max_of(const struct cn_transport *t)
{
	uint32_t headers = t->conf.local.family == CN_FAMILY_IPV4 ? 28 : 48;
	uint32_t link = CN_MAX(CN_MIN(t->interface.mtu, AUTO_MTU_MAX), headers) - headers;
	uint32_t payload = t->conf.netmtu != 0 ? CN_MIN(t->conf.netmtu, CN_FRAME_MAX) : link;

	return CN_MAX(payload, CN_FRAME_MCAST_MIN + CN_FRAME_ENCAPSULATION) -
	       CN_FRAME_ENCAPSULATION;
}

static void udp_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	uint32_t mcast_max = mcast_max_of(t);

	*ret = (struct cn_transport_caps){.link_mtu = t->interface.mtu,
		.mcast_max = mcast_max,
		.rx_capacity = cn_socket_capacity(t->rcvbuf, mcast_max),
		.multicast = t->conf.form == CN_FORM_MULTICAST};
}

static enum cn_link_state udp_check(struct cn_transport *t, bool rebuild)
{
	unsigned before = t->interface.index;
	bool up = cn_udp_sock_probe(t);

	/* An interface that was created again has lost its membership in the multicast group. */
	if (t->state == CN_LINK_UP && up && !rebuild && t->interface.index == before) {
		return CN_LINK_UP;
	}
	if (t->state == CN_LINK_UP) {
		cn_udp_sock_close(t);
		t->state = CN_LINK_DOWN;
	}
	if (up && cn_udp_sock_open(t) == 0) {
		t->state = CN_LINK_UP;
		t->stats.reopened++;
		cn_udp_sock_greet(t);
	}
	return t->state;
}

static int udp_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	int n = 0;

	for (uint32_t i = 0; i < CN_UDP_FD_SEND && (uint32_t)n < max; i++) {
		if (t->fd[i] >= 0) {
			ret[n++] = t->fd[i];
		}
	}
	return n;
}

static bool udp_wait_arm(struct cn_transport *t)
{
	return !cn_udp_rx_pending(t);
}

static void udp_stalled(struct cn_transport *t, cn_ns now)
{
	t->stats.offload_pauses += cn_offload_stalled(&t->offload, now);
}

static void udp_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
}

const struct cn_transport_ops cn_udp_ops = {
	.name = "udp",
	.open = udp_open,
	.close = udp_close,
	.caps = udp_caps,
	.peers_set = set_peers,
	.members = cn_udp_tx_members,
	.listed_set = set_listed,
	.tx = cn_udp_tx,
	.tx_direct = cn_udp_tx_direct,
	.direct_room = cn_udp_direct_room,
	.rx = cn_udp_rx,
	.discard = cn_udp_rx_discard,
	.check = udp_check,
	.wait_fds = udp_wait_fds,
	.wait_arm = udp_wait_arm,
	.stalled = udp_stalled,
	.stats = udp_stats,
	.rx_is_optional = true,
};
