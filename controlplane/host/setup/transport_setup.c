/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration to an open transport; see transport_setup.h.
 */
#include "controlplane/host/setup/transport_setup.h"

#include "controlplane/log/log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

static struct cn_addr addr_of(const union cn_conf_sockaddr *sa)
{
	struct cn_addr a = {0};

	if (sa->sa.sa_family == AF_INET) {
		a.family = CN_FAMILY_IPV4;
		a.port = ntohs(sa->in.sin_port);
		memcpy(a.bytes, &sa->in.sin_addr, 4);
	} else if (sa->sa.sa_family == AF_INET6) {
		a.family = CN_FAMILY_IPV6;
		a.port = ntohs(sa->in6.sin6_port);
		a.scope = sa->in6.sin6_scope_id;
		memcpy(a.bytes, &sa->in6.sin6_addr, 16);
	}
	return a;
}

static bool is_multicast(const struct cn_conf *conf)
{
	return conf->totem.transport == CN_CONF_UDP ||
	       (conf->totem.transport == CN_CONF_DPDK && conf->dpdk.form == CN_CONF_FORM_UDP);
}

static void fill_dpdk(struct cn_uplink *u, int priority)
{
	static const enum cn_dpdk_idle idles[] = {
		[CN_CONF_BLOCK] = CN_DPDK_IDLE_BLOCK,
		[CN_CONF_YIELD] = CN_DPDK_IDLE_YIELD,
		[CN_CONF_SPIN] = CN_DPDK_IDLE_SPIN,
	};
	static const enum cn_dpdk_hugepages pages[] = {
		[CN_CONF_HUGEPAGES_AUTO] = CN_DPDK_HUGEPAGES_AUTO,
		[CN_CONF_HUGEPAGES_YES] = CN_DPDK_HUGEPAGES_YES,
		[CN_CONF_HUGEPAGES_NO] = CN_DPDK_HUGEPAGES_NO,
	};
	static const enum cn_dpdk_fec fecs[] = {
		[CN_CONF_FEC_KEEP] = CN_DPDK_FEC_NONE,
		[CN_CONF_FEC_OFF] = CN_DPDK_FEC_OFF,
		[CN_CONF_FEC_AUTO] = CN_DPDK_FEC_AUTO,
		[CN_CONF_FEC_BASER] = CN_DPDK_FEC_BASER,
		[CN_CONF_FEC_RS] = CN_DPDK_FEC_RS,
	};
	const struct cn_conf_dpdk *c = &u->conf->dpdk;

	u->dpdk = (struct cn_dpdk_conf){.memory_mib = c->memory_mib,
		.hugepages = pages[c->hugepages],
		.file = u->conf->file,
		.hugepages_line = c->hugepages_line,
		.memory_line = c->memory_line,
		.eal_args = c->eal,
		.telemetry = c->telemetry,
		.has_control_dscp = c->control_dscp >= 0,
		.control_dscp = (uint8_t)CN_MAX(c->control_dscp, 0),
		.active = u->conf->totem.link_mode == CN_CONF_ACTIVE,
		.switch_ns = CN_MS(c->link_switch_ms),
		.priority = priority};
	_Static_assert(CN_CONF_PORTS == CN_DPDK_PORTS, "ports of the file and of the transport");
	for (uint32_t i = 0; i < CN_CONF_PORTS && c->port[i].configured; i++) {
		const struct cn_conf_port *p = &c->port[i];
		u->dpdk.port[u->dpdk.n_ports++] = (struct cn_dpdk_port_conf){.device = p->device,
			.line = p->device_line,
			.local = addr_of(&p->addr),
			.prefix_len = p->prefix_len,
			.gateway = addr_of(&p->gw),
			.vlan = p->vlan,
			.control_priority = p->control_priority,
			.mtu = p->mtu,
			.speed_mbps = p->speed_mbps,
			.is_speed_forced = !p->autoneg,
			.is_pause_off = p->pause_frames == CN_CONF_PAUSE_OFF,
			.fec = fecs[p->fec],
			.queues = p->queues,
			.group = addr_of(&u->conf->link[i].mcast),
			.idle = idles[p->idle],
			.poll_core = p->poll_core};
	}
	u->tc.dpdk = &u->dpdk;
}

uint32_t cn_uplink_peers(const struct cn_conf *conf, struct cn_peer *ret, bool *ret_only_listed)
{
	uint32_t n = 0;

	for (size_t i = 0; i < conf->n_nodes; i++) {
		const struct cn_conf_node *node = &conf->nodes[i];
		struct cn_peer peer = {.node = node->nodeid};
		bool has_address = false;

		for (unsigned k = 0; k < CN_CONF_LINKS; k++) {
			peer.link[k] = addr_of(&node->ring[k].sa);
			has_address = has_address || peer.link[k].family != CN_FAMILY_NONE;
		}
		if (cn_conf_is_knet(conf) ? has_address : peer.addr.family != CN_FAMILY_NONE) {
			ret[n++] = peer;
		}
	}
	/* A group is heard by nodes that nobody has in the list. None can pass them a token, so
	 * that a ring with them would never form. */
	*ret_only_listed = is_multicast(conf) || conf->totem.block_unlisted_ips;
	return n;
}

const struct cn_links_conf *cn_uplink_links(const struct cn_conf *conf, struct cn_links_conf *ret)
{
	static const enum cn_link_mode modes[] = {
		[CN_CONF_PASSIVE] = CN_LINK_PASSIVE,
		[CN_CONF_ACTIVE] = CN_LINK_ACTIVE,
		[CN_CONF_RR] = CN_LINK_RR,
	};

	if (!cn_conf_is_knet(conf)) {
		return NULL;
	}
	*ret = (struct cn_links_conf){.mode = modes[conf->totem.link_mode],
		.mtu = conf->knet.mtu,
		.mtu_interval_ns = CN_SEC(conf->knet.pmtud_interval_s)};
	_Static_assert(CN_CONF_LINKS == CN_LINKS_MAX, "links of the file and of the transport");
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		const struct cn_conf_link *l = &conf->link[i];

		ret->link[i] = (struct cn_link_conf){.local = addr_of(&l->bind),
			.priority = l->knet_link_priority,
			.pong_count = l->knet_pong_count,
			.precision = l->knet_ping_precision,
			.ping_interval_ns = CN_MS(l->knet_ping_interval_ms),
			.ping_timeout_ns = CN_MS(l->knet_ping_timeout_ms)};
		(void)snprintf(ret->link[i].zone, CN_ZONE_BYTES, "%s", cn_conf_zone(conf, i));
	}
	return ret;
}

static void fill_rdma(struct cn_uplink *u, bool watched)
{
	static const enum cn_rdma_data data[] = {
		[CN_CONF_DATA_AUTO] = CN_RDMA_DATA_AUTO,
		[CN_CONF_DATA_MULTICAST] = CN_RDMA_DATA_MULTICAST,
		[CN_CONF_DATA_RC] = CN_RDMA_DATA_RC,
	};
	const struct cn_conf_rdma *c = &u->conf->rdma;
	uint32_t window = u->conf->totem.window_size;

	u->rdma = (struct cn_rdma_conf){.device = c->device,
		.port = c->port,
		.second_local = addr_of(&u->conf->link[1].bind),
		.second_group = addr_of(&u->conf->link[1].mcast),
		.data = data[c->data],
		.gid_index = c->gid_index,
		.pkey = c->pkey,
		.service_level = c->service_level,
		.traffic_class = (uint8_t)(c->traffic_class != 0 ? c->traffic_class
								 : u->conf->totem.ip_dscp << 2),
		.control_service_level = c->control_service_level,
		.control_traffic_class = (uint8_t)(c->control_dscp << 2),
		.ack_timeout = c->ack_timeout,
		.retry_count = c->retry_count,
		.watched = watched,
		.block = u->conf->totem.idle == CN_CONF_BLOCK,
		.hugepages = cn_uplink_hugepages(u->conf),
		.window = CN_MAX(window, CN_PLANES_WINDOW_OFFER)};
	u->tc.rdma = &u->rdma;
}

static int fill(struct cn_uplink *u, const struct cn_uplink_want *want)
{
	const struct cn_conf *conf = u->conf;
	bool multicast = is_multicast(conf);
	bool only_listed;
	uint32_t n_peers;

	u->peers = calloc(conf->n_nodes, sizeof *u->peers);
	if (u->peers == NULL) {
		return -ENOMEM;
	}
	n_peers = cn_uplink_peers(conf, u->peers, &only_listed);
	u->tc = (struct cn_transport_conf){.size = sizeof u->tc,
		.me = conf->nodes[conf->local].nodeid,
		.form = multicast ? CN_FORM_MULTICAST : CN_FORM_UNICAST,
		.local = addr_of(&conf->link[0].bind),
		.group = addr_of(&conf->link[0].mcast),
		.broadcast = conf->link[0].broadcast,
		.ttl = conf->link[0].ttl,
		.dscp = conf->totem.ip_dscp,
		.only_listed = only_listed,
		.exact_bind = want->exact_bind,
		.offload = conf->totem.udp_offload,
		.detector = conf->detector.mode != CN_CONF_CLASSIC,
		.netmtu = conf->totem.netmtu,
		.links = cn_uplink_links(conf, &u->links),
		.peers = u->peers,
		.n_peers = n_peers};
	(void)snprintf(u->tc.zone, CN_ZONE_BYTES, "%s", cn_conf_zone(conf, 0));
	if (conf->totem.transport == CN_CONF_DPDK) {
		fill_dpdk(u, want->priority);
	} else if (conf->totem.transport == CN_CONF_RDMA) {
		fill_rdma(u, want->watched);
	}
	return 0;
}

/** @return true: from here on the kernel's UDP serves */
static bool fall_back(struct cn_uplink *u, const char *why)
{
	if (u->conf->totem.transport != CN_CONF_DPDK ||
		u->conf->dpdk.fallback != CN_CONF_FALLBACK_UDP || u->fell_back) {
		return false;
	}
	cn_log(CN_LOG_MAIN, LOG_WARNING,
		"DPDK is unavailable (%s): falling back to kernel UDP (dpdk.fallback).", why);
	u->fell_back = true;
	u->tc.dpdk = NULL;
	u->ops = cn_registry_find(cn_conf_is_knet(u->conf) ? "knet"
				  : is_multicast(u->conf)  ? "udp"
							   : "udpu");
	return true;
}

int cn_uplink_prepare(struct cn_uplink *u, const struct cn_conf *conf,
	const struct cn_uplink_want *want, struct cn_pool_conf *pool, char *errbuf, size_t errlen)
{
	static const char *const names[CN_CONF_TRANSPORT_N] = {
		[CN_CONF_KNET] = "knet",
		[CN_CONF_UDP] = "udp",
		[CN_CONF_UDPU] = "udpu",
		[CN_CONF_DPDK] = "dpdk",
		[CN_CONF_RDMA] = "rdma",
	};
	int rc;

	u->conf = conf;
	rc = fill(u, want);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return rc;
	}
	u->ops = cn_registry_load(names[conf->totem.transport], errbuf, errlen);
	if (u->ops == NULL) {
		return fall_back(u, errbuf) ? 0 : -ENOENT;
	}
	if (u->ops->dual != NULL && conf->link[1].bind.sa.sa_family != AF_UNSPEC) {
		u->ops = u->ops->dual;
	}
	if (u->ops->memory != NULL) {
		do {
			errbuf[0] = '\0';
			rc = u->ops->memory(&u->tc, pool, errbuf, (uint32_t)errlen);
		} while (rc == -EADDRNOTAVAIL && want->await_device != NULL &&
			 want->await_device(errbuf));
	}
	if (u->ops->memory != NULL && rc == 0) {
		(void)snprintf(u->memory, sizeof u->memory, "%s", errbuf);
		u->release = u->ops->release;
	}
	return rc != 0 && fall_back(u, errbuf) ? 0 : rc;
}

int cn_uplink_open(struct cn_uplink *u, struct cn_pool *pool, struct cn_transport **ret,
	char *errbuf, size_t errlen)
{
	int rc;

	u->tc.pool = pool;
	errbuf[0] = '\0';
	rc = u->ops->open(&u->tc, ret, errbuf, (uint32_t)errlen);
	if (rc != 0 && fall_back(u, errbuf)) {
		errbuf[0] = '\0';
		rc = u->ops->open(&u->tc, ret, errbuf, (uint32_t)errlen);
	}
	if (rc == 0 && errbuf[0] != '\0') {
		cn_log(CN_LOG_MAIN, LOG_WARNING, "Transport: %s.", errbuf);
		errbuf[0] = '\0'; /* no reason for whatever ends the daemon later */
	}
	return rc;
}

void cn_uplink_log(const struct cn_uplink *u, struct cn_transport *t)
{
	char text[512];

	if (u->ops->next_log != NULL && u->ops->next_log(t, text, sizeof text)) {
		cn_log(CN_LOG_MAIN, LOG_WARNING, "Transport: %s.", text);
	}
}

void cn_uplink_fini(struct cn_uplink *u)
{
	free(u->peers);
	u->peers = NULL;
	if (u->release != NULL) {
		u->release();
		u->release = NULL;
	}
}

enum cn_hugepages_want cn_uplink_hugepages(const struct cn_conf *conf)
{
	switch (conf->ipc.hugepages) {
	case CN_CONF_HUGEPAGES_YES:
		return CN_HUGEPAGES_YES;
	case CN_CONF_HUGEPAGES_NO:
		return CN_HUGEPAGES_NO;
	case CN_CONF_HUGEPAGES_AUTO:
	default:
		return CN_HUGEPAGES_AUTO;
	}
}
