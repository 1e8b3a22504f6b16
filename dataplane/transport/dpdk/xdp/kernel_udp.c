/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The UDP sockets beside the card; see kernel_udp.h.
 */
#include "dataplane/transport/dpdk/xdp/kernel_udp.h"

#include "dataplane/transport/socket.h"
#include "rings/base/assert.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/sockios.h>
#include <rte_mbuf.h>
#include <stdlib.h>
#include <sys/ioctl.h>

/** Most mbufs of a batch. */
#define BATCH_SEGMENTS 256u

/* Opening. */

static bool is_ipv4(const struct cn_kernel_udp *u)
{
	return u->conf.self.local.family == CN_FAMILY_IPV4;
}

static int open_socket(struct cn_kernel_udp *u, enum cn_kernel_udp_socket which, struct cn_addr at)
{
	at.scope = u->conf.if_index;
	u->fd[which] = cn_socket_bind(
		&at, u->conf.if_index, u->conf.self.dscp, which == CN_KERNEL_UDP_GROUP);
	if (u->fd[which] < 0) {
		return u->fd[which];
	}
	/* The sockets work with whatever the kernel grants. */
	(void)cn_socket_receive_buffer(u->fd[which], CN_SOCKET_BUF_DEFAULT);
	(void)cn_socket_send_buffer(u->fd[which], CN_SOCKET_BUF_DEFAULT, u->conf.n_peers);
	return 0;
}

static int open_group(struct cn_kernel_udp *u)
{
	struct group_req join = {.gr_interface = u->conf.if_index};
	struct cn_addr below = u->conf.self.local;
	bool v4 = is_ipv4(u);
	int level = v4 ? IPPROTO_IP : IPPROTO_IPV6;
	int rc = open_socket(u, CN_KERNEL_UDP_GROUP, u->conf.self.group);

	/* Another source port than the card's works too, but may reach another receive queue. */
	below.port--;
	if (open_socket(u, CN_KERNEL_UDP_SENDER, below) == 0) {
		u->send_fd = u->fd[CN_KERNEL_UDP_SENDER];
	}
	if (rc != 0 || u->conf.broadcast) {
		return rc == 0 ? cn_socket_option(u->send_fd, SOL_SOCKET, SO_BROADCAST, 1) : rc;
	}
	(void)cn_socket_address(&u->conf.self.group, &join.gr_group);
	if (setsockopt(u->fd[CN_KERNEL_UDP_GROUP], level, MCAST_JOIN_GROUP, &join, sizeof join) !=
		0) {
		return -errno;
	}
	if (v4) {
		struct ip_mreqn by = {.imr_ifindex = (int)u->conf.if_index};

		rc = setsockopt(u->send_fd, level, IP_MULTICAST_IF, &by, sizeof by) == 0 ? 0
											 : -errno;
	} else {
		rc = cn_socket_option(u->send_fd, level, IPV6_MULTICAST_IF, (int)u->conf.if_index);
	}
	rc = rc == 0 ? cn_socket_option(u->send_fd, level,
			       v4 ? IP_MULTICAST_TTL : IPV6_MULTICAST_HOPS, u->conf.ttl)
		     : rc;
	return rc == 0 ? cn_socket_option(
				 u->send_fd, level, v4 ? IP_MULTICAST_LOOP : IPV6_MULTICAST_LOOP, 0)
		       : rc;
}

int cn_kernel_udp_open(const struct cn_kernel_udp_conf *conf, struct cn_kernel_udp **ret)
{
	struct cn_kernel_udp *u = calloc(1, sizeof *u);
	int rc;

	if (u == NULL) {
		return -ENOMEM;
	}
	u->conf = *conf;
	u->offload.state = conf->offload ? CN_OFFLOAD_ON : CN_OFFLOAD_OFF;
	memset(u->fd, -1, sizeof u->fd);
	rc = open_socket(u, CN_KERNEL_UDP_NODE, conf->self.local);
	u->send_fd = u->fd[CN_KERNEL_UDP_NODE];
	rc = rc == 0 && conf->self.group.family != CN_FAMILY_NONE ? open_group(u) : rc;
	if (rc != 0) {
		cn_kernel_udp_close(u);
		return rc;
	}
	*ret = u;
	return 0;
}

void cn_kernel_udp_close(struct cn_kernel_udp *u)
{
	for (size_t i = 0; u != NULL && i < CN_ARRAY_LEN(u->fd); i++) {
		cn_descriptor_close(&u->fd[i]);
	}
	free(u);
}

/* Receiving. */

void cn_kernel_udp_ignore(
	const struct cn_kernel_udp *u, unsigned if_index, const struct cn_xdp_paths *paths)
{
	const struct sock_filter accept = BPF_STMT(BPF_RET, UINT32_MAX);
	/* The last four bytes of the source address stand for the peer. */
	struct sock_filter code[5 + 2 * CN_XDP_PATHS_MAX] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_IFINDEX)),
		BPF_JUMP(BPF_JMP | BPF_JEQ, if_index, 1, 0), accept,
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
			(uint32_t)(SKF_NET_OFF + (is_ipv4(u) ? 12 : 20)))};
	struct sock_fprog program = {.len = 4, .filter = code};
	/* Pairs with the release in cn_xdp_paths_get(). */
	uint32_t n = __atomic_load_n(&paths->n, __ATOMIC_ACQUIRE);

	for (const struct cn_xdp_path *p = paths->path; p < paths->path + n; p++) {
		uint32_t tail;

		if (cn_xdp_paths_route(p).kind == CN_XDP_ROUTE_IPSEC) {
			memcpy(&tail, p->to.bytes + (is_ipv4(u) ? 0 : 12), sizeof tail);
			code[program.len++] =
				(struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ, ntohl(tail), 0, 1);
			code[program.len++] = accept;
		}
	}
	code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET, 0);
	for (int i = CN_KERNEL_UDP_NODE; i <= CN_KERNEL_UDP_GROUP && u->fd[i] >= 0; i++) {
		/* The protocol drops duplicates, whereas an outdated filter would cut a peer off.
		 */
		if (setsockopt(u->fd[i], SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) !=
			0) {
			(void)cn_socket_option(u->fd[i], SOL_SOCKET, SO_DETACH_FILTER, 0);
		}
	}
}

/** @return NULL: nothing waits, or the pool is empty */
static struct rte_mbuf *receive(
	struct cn_kernel_udp *u, enum cn_kernel_udp_socket which, struct rte_mempool *pool)
{
	const struct cn_netwire_self *self = &u->conf.self;
	struct sockaddr_storage source;
	struct iovec iov = {u->received, sizeof u->received};
	struct mmsghdr m = {.msg_hdr = {.msg_name = &source,
				    .msg_namelen = sizeof source,
				    .msg_iov = &iov,
				    .msg_iovlen = 1}};
	struct cn_xdp_batch one;
	struct cn_addr from;

	if (u->fd[which] < 0 || cn_socket_receive(u->fd[which], &m, 1) != 1) {
		return NULL;
	}
	from = cn_socket_source(&source);
	one = (struct cn_xdp_batch){.data = u->received, .len = m.msg_len, .segment = m.msg_len};
	cn_xdp_batch_address(
		&one, &from, which == CN_KERNEL_UDP_GROUP ? &self->group : &self->local);
	return cn_xdp_batch_next(&one, pool);
}

uint32_t cn_kernel_udp_rx(
	struct cn_kernel_udp *u, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t n = 0;

	/* The group first, so that a token does not overtake its data. */
	for (int i = CN_KERNEL_UDP_GROUP; i >= CN_KERNEL_UDP_NODE; i--) {
		while (n < max &&
			(ret[n] = receive(u, (enum cn_kernel_udp_socket)i, pool)) != NULL) {
			n++;
		}
	}
	return n;
}

/* Sending. */

static uint32_t payload_len(const struct cn_kernel_udp_datagram *d)
{
	return d->packet->pkt_len - d->headers.len;
}

static bool is_marked(const struct cn_kernel_udp *u, const struct cn_kernel_udp_datagram *d)
{
	return d->headers.tos >> 2 != u->conf.self.dscp;
}

/** Sends batch[n] with one system call. @return 0; errno */
static int send_batch(
	struct cn_kernel_udp *u, struct cn_kernel_udp_datagram *const *batch, uint32_t n)
{
	const struct cn_xdp_headers *h = &batch[0]->headers;
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {0};
	struct cn_addr to = {.family = h->family, .port = h->port, .scope = u->conf.if_index};
	struct iovec iov[BATCH_SEGMENTS];
	struct sockaddr_storage name;
	struct mmsghdr m = {.msg_hdr = {.msg_name = &name, .msg_iov = iov}};

	memcpy(to.bytes, h->dst, cn_netwire_addr_len(h->family));
	m.msg_hdr.msg_namelen = cn_socket_address(&to, &name);
	for (uint32_t i = 0; i < n; i++) {
		m.msg_hdr.msg_iovlen +=
			cn_xdp_packet_iov(batch[i]->packet, h->len, iov + m.msg_hdr.msg_iovlen);
	}
	if (n > 1) {
		cn_socket_segment(&m.msg_hdr, control, (uint16_t)payload_len(batch[0]));
	} else if (is_marked(u, batch[0])) {
		struct cmsghdr tos = {.cmsg_len = CMSG_LEN(sizeof(int)),
			.cmsg_level = is_ipv4(u) ? IPPROTO_IP : IPPROTO_IPV6,
			.cmsg_type = is_ipv4(u) ? IP_TOS : IPV6_TCLASS};

		m.msg_hdr.msg_control = memcpy(control, &tos, sizeof tos);
		m.msg_hdr.msg_controllen = sizeof control;
		memcpy(control + CMSG_LEN(0), &(int){h->tos}, sizeof(int));
	}
	if (cn_socket_send(u->send_fd, &m, 1) != 1) {
		return errno;
	}
	for (uint32_t i = 0; i < n; i++) {
		batch[i]->is_sent = true;
	}
	u->offload.n_batches += n > 1;
	u->may_have_queue = u->may_have_queue || batch[0]->way == CN_XDP_WAY_EITHER;
	return 0;
}

/**
 * Collects d[0], and the next datagrams of d[n] to its destination that one send can carry. A
 * shorter one may end the batch, but not past those to others: it may be the token behind their
 * data.
 *
 * @param ret [CN_SOCKET_SEGMENTS]
 */
static uint32_t gather(const struct cn_kernel_udp *u, struct cn_kernel_udp_datagram *d, uint32_t n,
	struct cn_kernel_udp_datagram **ret)
{
	uint32_t len = payload_len(d);
	uint32_t n_segments = d->packet->nb_segs;
	bool passes_others = false;
	uint32_t k = 1;

	ret[0] = d;
	if (u->offload.state != CN_OFFLOAD_ON || d->path == CN_XDP_PATHS_MAX || is_marked(u, d)) {
		return 1;
	}
	for (uint32_t i = 1; i < n && k < CN_SOCKET_SEGMENTS && payload_len(ret[k - 1]) == len;
		i++) {
		if (d[i].path != d->path) {
			passes_others = passes_others || !d[i].is_sent;
			continue;
		}
		n_segments += d[i].packet->nb_segs;
		if (payload_len(&d[i]) > len || (payload_len(&d[i]) < len && passes_others) ||
			(k + 1) * len > CN_SOCKET_GSO_BYTES || n_segments > BATCH_SEGMENTS ||
			is_marked(u, &d[i])) {
			break;
		}
		ret[k++] = &d[i];
	}
	return k;
}

bool cn_kernel_udp_send(
	struct cn_kernel_udp *u, struct cn_kernel_udp_datagram *d, uint32_t n, cn_ns now)
{
	struct cn_kernel_udp_datagram *batch[CN_SOCKET_SEGMENTS];
	bool takes_batches = true;

	cn_dassert(n <= CN_KERNEL_UDP_DATAGRAMS);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t k = d[i].is_sent ? 0 : gather(u, d + i, n - i, batch);
		int error = k != 0 ? send_batch(u, batch, k) : 0;

		if (k > 1 && error != 0 && error != EAGAIN && cn_socket_may_blame_offload(error)) {
			cn_offload_refused(&u->offload, now);
			takes_batches = false;
			(void)send_batch(u, batch, 1); /* is_sent has the result */
		}
	}
	return takes_batches;
}

bool cn_kernel_udp_has_queue(struct cn_kernel_udp *u)
{
	int bytes = 0;

	u->may_have_queue =
		u->may_have_queue && ioctl(u->send_fd, SIOCOUTQ, &bytes) == 0 && bytes != 0;
	return u->may_have_queue;
}
