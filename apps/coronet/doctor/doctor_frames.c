/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Compares the frames' length with the MTU of the kernel's routes and of DPDK's ports; see
 * doctor_frames.h. It sends nothing, so a switch with a lower MTU goes unseen.
 */
#include "apps/coronet/doctor/doctor_frames.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "rings/base/descriptor.h"

/** What frames are made for without totem.netmtu, and the highest dpdk.port.mtu [bytes]. */
#define USUAL_MTU    1500u
#define PORT_MTU_MAX 9000u
/** So much is not worth a restart [bytes]. */
#define SLACK 100u
/** A route with this MTU stays within the host. */
#define LOOPBACK_MTU 65535u

/** A RoCE port's MTU is the highest power of two that leaves room for these headers [bytes]. */
#define ROCE_HEADERS 96u
#define RDMA_MTU_MAX 4096u
/** IP over InfiniBand takes these of the port's MTU [bytes]. */
#define IPOIB_HEADER 4u

/** @return the MTU of an RDMA port whose IP interface has this one */
static uint32_t rdma_mtu_of(uint32_t ip_mtu, bool *ret_is_roce)
{
	uint32_t mtu = RDMA_MTU_MAX;

	*ret_is_roce = ip_mtu + IPOIB_HEADER != mtu && ip_mtu + IPOIB_HEADER != mtu / 2;
	while (*ret_is_roce ? mtu > 1 && mtu + ROCE_HEADERS > ip_mtu
			    : mtu > ip_mtu + IPOIB_HEADER) {
		mtu /= 2;
	}
	return mtu;
}

void cn_doctor_frames_judge(const struct cn_conf *c, struct cn_doctor_mtus *m)
{
	const bool is_known = m->paths != 0 && m->paths < LOOPBACK_MTU;
	bool is_roce = false;
	const uint32_t rdma_mtu = is_known ? rdma_mtu_of(m->paths, &is_roce) : 0;

	m->frames =
		CN_MIN(m->ports, c->totem.netmtu != 0 ? c->totem.netmtu + m->headers : USUAL_MTU);
	if (c->totem.transport != CN_CONF_RDMA) {
		m->lacks_jumbo = is_known && m->paths <= USUAL_MTU + SLACK;
		m->has_room = m->paths < LOOPBACK_MTU && m->paths > m->frames + SLACK;
		return;
	}
	m->lacks_jumbo = is_known && is_roce && rdma_mtu < RDMA_MTU_MAX;
	/* RDMA follows its ports unless totem.netmtu is written. */
	m->has_room = c->totem.netmtu != 0 && rdma_mtu > c->totem.netmtu + 2 * SLACK;
}

/** @return 0 if the kernel has no route between these addresses */
static uint32_t route_mtu(union cn_conf_sockaddr from, const union cn_conf_sockaddr *to)
{
	const bool v6 = from.sa.sa_family == AF_INET6;
	int fd = socket(from.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint32_t mtu = 0;

	cn_conf_addr_set_port(&from, 0);
	if (fd >= 0 && bind(fd, &from.sa, sizeof from) == 0 &&
		connect(fd, &to->sa, sizeof *to) == 0) {
		(void)getsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_MTU : IP_MTU, &mtu,
			&(socklen_t){sizeof mtu});
	}
	cn_descriptor_close(&fd);
	return mtu;
}

static void add_link(const struct cn_conf *c, unsigned link, struct cn_doctor_mtus *m)
{
	const union cn_conf_sockaddr *local = &c->nodes[c->local].ring[link].sa;

	m->headers = CN_MAX(m->headers, local->sa.sa_family == AF_INET6 ? 48u : 28u);
	if (c->totem.transport == CN_CONF_DPDK && link < CN_CONF_PORTS &&
		c->dpdk.port[link].configured) {
		const struct cn_conf_port *port = &c->dpdk.port[link];

		m->ports = CN_MIN(m->ports, port->mtu);
		m->paths = CN_MIN(m->paths, PORT_MTU_MAX);
		if (!cn_device_name_is_xdp(port->device) || port->address != NULL) {
			m->paths = CN_MIN(m->paths, port->mtu);
			return;
		}
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		const union cn_conf_sockaddr *peer = &c->nodes[i].ring[link].sa;

		if (i != c->local && peer->sa.sa_family != AF_UNSPEC) {
			const uint32_t mtu = route_mtu(*local, peer);

			m->paths = CN_MIN(m->paths, mtu);
		}
	}
}

struct cn_doctor_mtus cn_doctor_frames_mtus(const struct cn_conf *c)
{
	struct cn_doctor_mtus m = {.paths = UINT32_MAX, .ports = UINT32_MAX};

	for (unsigned link = 0; link < CN_CONF_LINKS; link++) {
		if (c->nodes[c->local].ring[link].sa.sa.sa_family != AF_UNSPEC) {
			add_link(c, link, &m);
		}
	}
	if (cn_conf_is_knet(c) && c->knet.mtu != 0) {
		m.paths = CN_MIN(m.paths, c->knet.mtu);
	}
	cn_doctor_frames_judge(c, &m);
	return m;
}

uint32_t cn_doctor_frames(const struct cn_conf *c, FILE *out)
{
	const struct cn_doctor_mtus m = cn_doctor_frames_mtus(c);
	struct cn_doctor x = {.out = out};

	if (!m.has_room) {
		return 0;
	}
	if (c->totem.transport == CN_CONF_RDMA) {
		cn_doctor_note(&x, true,
			"frames: made for an MTU of %u, but every path takes %u. If the switches "
			"do too, long messages gain without `totem.netmtu` on all nodes",
			m.frames, m.paths);
	} else if (m.ports != UINT32_MAX && m.ports < m.paths) {
		cn_doctor_note(&x, true,
			"frames: made for an MTU of %u, but every path takes %u. If the switches "
			"do too, long messages gain from `dpdk.port.mtu: %u` and "
			"`totem.netmtu: %u` on all nodes",
			m.frames, m.paths, m.paths, m.paths - m.headers);
	} else if (m.ports != UINT32_MAX && c->totem.netmtu == 0) {
		cn_doctor_say(&x, false,
			"frames: made for an MTU of %u, although dpdk.port.mtu is %u: set "
			"`totem.netmtu: %u` on all nodes",
			m.frames, m.ports, m.paths - m.headers);
	} else {
		cn_doctor_note(&x, true,
			"frames: made for an MTU of %u, but every path takes %u. If the switches "
			"do too, long messages gain from `totem.netmtu: %u` on all nodes",
			m.frames, m.paths, m.paths - m.headers);
	}
	return x.n_fix;
}
