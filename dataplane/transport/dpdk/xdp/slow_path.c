/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet socket beside the AF_XDP sockets; see slow_path.h and packet(7).
 */
#include "dataplane/transport/dpdk/xdp/slow_path.h"

#include "dataplane/transport/dpdk/igmp.h"
#include "dataplane/transport/socket.h"
#include "rings/base/descriptor.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/virtio_net.h>
#include <rte_mbuf.h>
#include <sys/mman.h>

/** A slot's header and the Ethernet header take less than this [bytes]. */
#define SLOT_OVERHEAD 128u
/** A multiple of every slot length and page size [bytes]. */
#define BLOCK_LEN 65536u

/* Classic BPF. The kernel has removed a VLAN tag before the filter runs. */
#define LOAD(size, at)       BPF_STMT(BPF_LD | (size) | BPF_ABS, at)
#define ACCEPT               BPF_STMT(BPF_RET, UINT32_MAX)
#define REJECT               BPF_STMT(BPF_RET, 0)
#define ACCEPT_IF(value)     BPF_JUMP(BPF_JMP | BPF_JEQ, value, 0, 1), ACCEPT
#define ACCEPT_IF_ANY(bits)  BPF_JUMP(BPF_JMP | BPF_JSET, bits, 0, 1), ACCEPT
#define REJECT_UNLESS(value) BPF_JUMP(BPF_JMP | BPF_JEQ, value, 1, 0), REJECT

static int set(int fd, int level, int name, const void *value, size_t len)
{
	return setsockopt(fd, level, name, value, (socklen_t)len) == 0 ? 0 : -errno;
}

/** The filter only spares the poll thread the host's traffic; netwire.c checks what passes. */
static int attach_filter(int fd, const struct cn_netwire_self *self)
{
	/* clang-format off */
	struct sock_filter v4[] = {
		LOAD(BPF_H, offsetof(struct ethhdr, h_proto)),
		ACCEPT_IF(ETH_P_ARP), REJECT_UNLESS(ETH_P_IP),
		LOAD(BPF_B, ETH_HLEN + 9), /* protocol */
		ACCEPT_IF(IPPROTO_ICMP), ACCEPT_IF(IPPROTO_IGMP), REJECT_UNLESS(IPPROTO_UDP),
		LOAD(BPF_H, ETH_HLEN + 6), /* flags and fragment offset */
		ACCEPT_IF_ANY(0x3fff),
		LOAD(BPF_H, ETH_HLEN + CN_NETWIRE_IPV4 + 2), /* destination port */
		ACCEPT_IF(self->local.port), ACCEPT_IF(self->group.port), REJECT};
	struct sock_filter v6[] = {
		LOAD(BPF_H, offsetof(struct ethhdr, h_proto)),
		REJECT_UNLESS(ETH_P_IPV6),
		LOAD(BPF_B, ETH_HLEN + 6), /* next header */
		ACCEPT_IF(IPPROTO_ICMPV6), ACCEPT_IF(IPPROTO_HOPOPTS), ACCEPT_IF(IPPROTO_FRAGMENT),
		REJECT_UNLESS(IPPROTO_UDP),
		LOAD(BPF_H, ETH_HLEN + CN_NETWIRE_IPV6 + 2), /* destination port */
		ACCEPT_IF(self->local.port), ACCEPT_IF(self->group.port), REJECT};
	/* clang-format on */
	struct sock_fprog program = self->local.family == CN_FAMILY_IPV4
					    ? (struct sock_fprog){CN_ARRAY_LEN(v4), v4}
					    : (struct sock_fprog){CN_ARRAY_LEN(v6), v6};

	return set(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

static size_t ring_len(const struct cn_xdp_slow_path *s)
{
	return (size_t)s->slot_len * CN_XDP_SLOW_PATH_SLOTS;
}

static int map_ring(struct cn_xdp_slow_path *s)
{
	struct tpacket_req req = {.tp_block_size = BLOCK_LEN,
		.tp_block_nr = (unsigned)(ring_len(s) / BLOCK_LEN),
		.tp_frame_size = s->slot_len,
		.tp_frame_nr = CN_XDP_SLOW_PATH_SLOTS};
	int rc = set(s->fd, SOL_PACKET, PACKET_VERSION, &(int){TPACKET_V2}, sizeof(int));
	void *slots;

	/* Only this header tells a batch from one long datagram. */
	rc = rc == 0 ? cn_socket_option(s->fd, SOL_PACKET, PACKET_VNET_HDR, 1) : rc;
	/* What is too long for a slot also waits in the socket's queue, whole. */
	rc = rc == 0 ? cn_socket_option(s->fd, SOL_PACKET, PACKET_COPY_THRESH, 1) : rc;
	(void)cn_socket_receive_buffer(s->fd, CN_SOCKET_BUF_DEFAULT);
	(void)cn_socket_send_buffer(s->fd, CN_SOCKET_BUF_DEFAULT, 0);
	rc = rc == 0 ? set(s->fd, SOL_PACKET, PACKET_RX_RING, &req, sizeof req) : rc;
	if (rc != 0) {
		return rc;
	}
	slots = mmap(NULL, ring_len(s), PROT_READ | PROT_WRITE, MAP_SHARED, s->fd, 0);
	if (slots == MAP_FAILED) {
		return -errno;
	}
	s->slots = slots;
	return 0;
}

static int admit_groups(int fd, unsigned if_index, const struct cn_netwire_self *self)
{
	struct packet_mreq req = {
		.mr_ifindex = (int)if_index, .mr_type = PACKET_MR_MULTICAST, .mr_alen = ETH_ALEN};
	uint8_t groups[CN_IGMP_GROUPS][16];
	uint32_t n = cn_igmp_groups(self, groups);
	int rc = 0;

	for (uint32_t i = 0; i < n && rc == 0; i++) {
		struct cn_netwire_mac mac = cn_netwire_group_mac(self->local.family, groups[i]);

		memcpy(req.mr_address, mac.b, sizeof mac.b);
		rc = set(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &req, sizeof req);
	}
	return rc;
}

int cn_xdp_slow_path_open(struct cn_xdp_slow_path *s, unsigned if_index,
	const struct cn_netwire_self *self, uint32_t mtu)
{
	struct sockaddr_ll at = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ALL),
		.sll_ifindex = (int)if_index};
	int rc;

	*s = (struct cn_xdp_slow_path){.fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0),
		.slot_len = rte_align32pow2(mtu + SLOT_OVERHEAD)};
	rc = s->fd >= 0 ? attach_filter(s->fd, self) : -errno;
	rc = rc == 0 ? set(s->fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &(int){1}, sizeof(int)) : rc;
	rc = rc == 0 ? map_ring(s) : rc;
	rc = rc == 0 ? admit_groups(s->fd, if_index, self) : rc;
	return rc == 0 && bind(s->fd, (struct sockaddr *)&at, sizeof at) != 0 ? -errno : rc;
}

void cn_xdp_slow_path_close(struct cn_xdp_slow_path *s)
{
	if (s->slots != NULL) {
		(void)munmap(s->slots, ring_len(s));
		s->slots = NULL;
		s->batch.len = 0;
	}
	cn_descriptor_close(&s->fd);
}

/** Reads the whole of a truncated packet. @return its length; 0: it is lost */
static uint32_t read_whole(struct cn_xdp_slow_path *s)
{
	ssize_t len = recv(s->fd, s->whole, sizeof s->whole, MSG_DONTWAIT);

	if (len < 0) { /* the socket reports a pending error first */
		len = recv(s->fd, s->whole, sizeof s->whole, MSG_DONTWAIT);
	}
	return (uint32_t)CN_MAX(len - (ssize_t)sizeof(struct virtio_net_hdr), 0);
}

static void begin_batch(
	struct cn_xdp_slow_path *s, const uint8_t *frame, uint32_t len, uint32_t segment)
{
	struct cn_xdp_headers h;

	if (segment != 0 && cn_xdp_packet_parse(frame, len, &h) && !h.is_fragment) {
		struct cn_addr from = {.family = h.family};
		struct cn_addr to = {.family = h.family, .port = h.port};

		memcpy(from.bytes, h.src, cn_netwire_addr_len(h.family));
		memcpy(to.bytes, h.dst, cn_netwire_addr_len(h.family));
		cn_xdp_batch_address(&s->batch, &from, &to);
		s->batch.len = len - h.len;
		s->batch.data = memmove(s->whole, frame + h.len, s->batch.len);
		s->batch.segment = segment;
	}
}

/** @return the slot's packet; NULL: it is lost, or has become s->batch */
static struct rte_mbuf *read_slot(
	struct cn_xdp_slow_path *s, struct rte_mempool *pool, const struct tpacket2_hdr *h)
{
	const uint8_t *frame = (const uint8_t *)h + h->tp_mac;
	uint32_t len = h->tp_snaplen;
	struct virtio_net_hdr offload;

	if ((h->tp_status & TP_STATUS_COPY) != 0) {
		len = read_whole(s);
		frame = s->whole + sizeof offload;
	}
	s->vlan_tci = (h->tp_status & TP_STATUS_VLAN_VALID) != 0 ? h->tp_vlan_tci : 0;
	memcpy(&offload, frame - sizeof offload, sizeof offload);
	/* The port counts a truncated packet as short, and drops it. */
	if (offload.gso_type == VIRTIO_NET_HDR_GSO_NONE || len < h->tp_len) {
		return cn_xdp_packet_append(pool, NULL, frame, len);
	}
	begin_batch(s, frame, len, offload.gso_size);
	return NULL;
}

uint32_t cn_xdp_slow_path_rx(
	struct cn_xdp_slow_path *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t n = 0;

	for (uint32_t step = 0; step < 2 * max && n < max && s->slots != NULL; step++) {
		struct tpacket2_hdr *h = (void *)(s->slots + (size_t)s->next * s->slot_len);
		struct rte_mbuf *m;

		/* The acquire pairs with the kernel's barrier before it hands the slot over. */
		if (s->batch.len != 0) {
			m = cn_xdp_batch_next(&s->batch, pool);
		} else if ((__atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER) !=
			   0) {
			m = read_slot(s, pool, h);
			__atomic_store_n(&h->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
			s->next = (s->next + 1) % CN_XDP_SLOW_PATH_SLOTS;
		} else {
			break;
		}
		if (m != NULL) {
			m->ol_flags |= RTE_MBUF_F_RX_VLAN_STRIPPED;
			m->vlan_tci = s->vlan_tci;
			ret[n++] = m;
		}
	}
	return n;
}

bool cn_xdp_slow_path_send(const struct cn_xdp_slow_path *s, const struct rte_mbuf *m)
{
	struct virtio_net_hdr no_offload = {0};
	struct iovec iov[1 + CN_XDP_PACKET_SEGMENTS] = {{&no_offload, sizeof no_offload}};
	struct mmsghdr message = {
		.msg_hdr = {.msg_iov = iov, .msg_iovlen = 1 + cn_xdp_packet_iov(m, 0, iov + 1)}};

	return cn_socket_send(s->fd, &message, 1) == 1;
}

uint32_t cn_xdp_slow_path_missed(const struct cn_xdp_slow_path *s)
{
	struct tpacket_stats stats = {0};
	int error;

	(void)getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
	(void)getsockopt(s->fd, SOL_PACKET, PACKET_STATISTICS, &stats, &(socklen_t){sizeof stats});
	return stats.tp_drops;
}
