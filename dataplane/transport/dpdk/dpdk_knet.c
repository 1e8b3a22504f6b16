/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The knet form of the DPDK transport; see dpdk_knet.h. The endpoint seals a datagram in an mbuf,
 * which all its receivers share, and opens one in the mbuf that the device has filled.
 */
#include "dataplane/transport/dpdk/dpdk_knet.h"

#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/trunk.h"
#include "dataplane/transport/knet/decompress.h"

#include <errno.h>
#include <stdlib.h>

_Static_assert(CN_DPDK_BURST <= CN_KNET_RX_BATCH, "the endpoint takes a whole burst");

/* Sending. */

/** @return the node's headers; NULL: there is no route, or its MAC address is unknown. Counted */
static const struct cn_netflow *flow_to(struct cn_dpdk_port *p, const struct cn_knet_out *out)
{
	const struct cn_dpdk_peer *peer = p->peers;

	while (peer < p->peers + p->n_peers && peer->node != out->node) {
		peer++;
	}
	if (peer == p->peers + p->n_peers || (!peer->ready && peer->neigh == CN_NEIGH_NONE)) {
		p->stats.tx_no_route += out->n;
		return NULL;
	}
	p->stats.tx_unresolved += peer->ready ? 0 : out->n;
	return peer->ready ? &peer->flow : NULL;
}

/** @return false: the port's queue is full, and some datagrams are left */
static bool send_datagrams(struct cn_dpdk_port *p, struct cn_knet_out *out)
{
	const struct cn_netflow *flow = flow_to(p, out);
	struct cn_frame *const *frames = cn_knet_out_frames(out);

	for (uint32_t i = 0; out->n != 0; out->n--, out->datagram++, i++) {
		uint32_t len = (uint32_t)out->datagram->iov_len;
		struct cn_frame *f = frames != NULL ? frames[i] : NULL;
		struct cn_frame copied;
		struct cn_netsum sum;
		bool known = false;

		if (flow == NULL || len + cn_address_headers(out->to) > p->tx_mtu) {
			out->n_failed++;
			continue;
		}
		if (out->direct && !cn_nic_tx_takes_direct(p)) {
			return false;
		}
		if (cn_nic_tx_room(p) == 0 && !cn_nic_tx_flush(p) && cn_nic_tx_room(p) == 0) {
			return false;
		}
		if (f == NULL) {
			/* Not of the data plane's pool, so that it is sent as a copy. */
			copied = (struct cn_frame){.data = out->datagram->iov_base,
				.len = len,
				.total = len,
				.home = CN_PLANE_CONTROL};
			f = &copied;
		}
		cn_nic_tx(p, f, flow, &sum, &known);
	}
	return true;
}

static void send_all(void *env, struct cn_knet_out *out, uint32_t n)
{
	struct cn_transport *t = env;
	bool full[CN_DPDK_PORTS] = {false};

	for (uint32_t i = 0; i < n; i++) {
		uint32_t link = out[i].link;

		cn_assert(link < t->dpdk.n_ports); /* no other link has an interface */
		full[link] = full[link] || !send_datagrams(&t->port[link], &out[i]);
	}
}

uint32_t cn_dpdk_knet_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	uint32_t done = cn_knet_tx(t->knet->endpoint, tx, n, cn_nic_clock(&t->port[0]));

	cn_trunk_flush(t);
	return done;
}

/* Receiving. */

/**
 * Hands datagrams [n] of a port to the endpoint, which adopts some; frees the others.
 *
 * @return frames in ret [n]
 */
static uint32_t take(struct cn_transport *t, struct cn_frame **datagram, uint32_t n,
	struct cn_frame **ret, cn_ns now)
{
	static const struct cn_addr stranger;
	struct cn_dpdk_knet *k = t->knet;
	struct cn_knet_in in[CN_DPDK_BURST];
	uint32_t first = 0;
	uint32_t n_frames = 0;

	for (uint32_t i = 0; i < n; i++) {
		struct cn_frame *f = datagram[i];
		const struct cn_dpdk_peer *from = f->priv;

		in[i] = (struct cn_knet_in){.data = f->data,
			.len = f->total,
			.link = f->link,
			.from = from != NULL ? &from->addr : &stranger,
			.frame = f};
		if (f->next != NULL) {
			cn_assert(f->total <= sizeof k->joined);
			cn_frame_copy(f, 0, k->joined, f->total);
			cn_dpdk_frame_free(f);
			in[i].data = k->joined;
			in[i].frame = NULL;
		}
		/* There is one buffer for joining, so such a datagram ends the batch. */
		if (in[i].frame == NULL || i + 1 == n) {
			n_frames += cn_knet_rx(
				k->endpoint, in + first, i + 1 - first, ret + n_frames, now);
			first = i + 1;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		cn_dpdk_frame_free(in[i].frame);
	}
	return n_frames;
}

/** Tells the endpoint when a port's link has gone down or come up. */
static void follow_ports(struct cn_transport *t)
{
	struct cn_dpdk_knet *k = t->knet;

	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		uint32_t mtu = t->port[i].up ? t->port[i].tx_mtu : 0;

		if (mtu != k->mtu[i]) {
			k->mtu[i] = mtu;
			cn_knet_interface(k->endpoint, i, mtu);
		}
	}
}

uint32_t cn_dpdk_knet_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	struct cn_knet *endpoint = t->knet->endpoint;
	struct cn_frame *datagram[CN_DPDK_BURST];
	uint32_t n = cn_loop_take(cn_knet_loop(endpoint), ret, max);
	cn_ns now = cn_nic_clock(&t->port[0]);

	/* The ports take turns to be first, so that a busy one does not delay the other's pings. */
	t->knet->first_port = (t->knet->first_port + 1) % t->dpdk.n_ports;
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		struct cn_dpdk_port *p = &t->port[(t->knet->first_port + i) % t->dpdk.n_ports];
		bool more = true;

		for (uint32_t b = 0; b < CN_DPDK_BURSTS && n < max && more; b++) {
			uint32_t k = cn_nic_rx(p, datagram, max - n, &more);
			n += take(t, datagram, k, ret + n, now);
		}
	}
	follow_ports(t);
	cn_knet_on_time(endpoint, now);
	cn_trunk_flush(t);
	return n;
}

cn_ns cn_dpdk_knet_wait_max(const struct cn_transport *t)
{
	cn_ns at = cn_knet_deadline(t->knet->endpoint);
	cn_ns now = cn_nic_clock(&t->port[0]);

	return at == CN_NEVER ? CN_NEVER : at - cn_ns_min(at, now);
}

/* Settings. */

int cn_dpdk_knet_links_set(struct cn_transport *t, const struct cn_links_conf *conf)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		const struct cn_addr *local = &conf->link[i].local;

		if (i < t->dpdk.n_ports ? !cn_address_same_host(local, &t->dpdk.port[i].local) ||
						  local->port != t->dpdk.port[i].local.port
					: local->family != CN_FAMILY_NONE) {
			return -EINVAL;
		}
	}
	cn_knet_links_set(t->knet->endpoint, conf);
	return 0;
}

int cn_dpdk_knet_open(struct cn_transport *t, const struct cn_transport_conf *conf)
{
	struct cn_knet_driver driver = {.send = send_all,
		.env = t,
		.stats = &t->stats,
		.headroom = CN_NETWIRE_HDR_MAX,
		.sends_frames = true};

	t->knet = calloc(1, sizeof *t->knet);
	if (t->knet == NULL) {
		return -ENOMEM;
	}
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		t->port[i].knet = true;
	}
	driver.decompress = t->knet->decompress = cn_decompress_open();
	int rc = driver.decompress != NULL ? cn_knet_open(conf, &driver, &t->knet->endpoint)
					   : -ENOMEM;

	/* The first caps bound all later frames, so they count a port whose link is not up yet. */
	for (uint32_t i = 0; rc == 0 && i < t->dpdk.n_ports; i++) {
		t->knet->mtu[i] = t->port[i].tx_mtu;
		cn_knet_interface(t->knet->endpoint, i, t->knet->mtu[i]);
	}
	return rc;
}

void cn_dpdk_knet_close(struct cn_dpdk_knet *k)
{
	if (k != NULL) {
		cn_knet_close(k->endpoint);
		cn_decompress_close(k->decompress);
		free(k);
	}
}
