/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet socket beside the AF_XDP sockets; see slow_path.h and packet(7).
 */
#include "dataplane/transport/dpdk/xdp/slow_path.h"

#include "dataplane/transport/dpdk/igmp.h"
#include "rings/base/descriptor.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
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
	}
	cn_descriptor_close(&s->fd);
}

/** @return a chain of mbufs with these bytes; NULL: the pool is empty */
static struct rte_mbuf *copy(struct rte_mempool *pool, const uint8_t *data, uint32_t len)
{
	struct rte_mbuf *first = NULL;

	do {
		struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
		uint16_t n;

		if (m == NULL) {
			rte_pktmbuf_free(first);
			return NULL;
		}
		n = (uint16_t)CN_MIN(len, rte_pktmbuf_tailroom(m));
		memcpy(rte_pktmbuf_mtod(m, void *), data, n);
		m->pkt_len = m->data_len = n;
		if (first == NULL) {
			first = m;
		} else {
			(void)rte_pktmbuf_chain(first, m); /* fails only beyond 65,535 segments */
		}
		data += n;
		len -= n;
	} while (len != 0);
	return first;
}

uint32_t cn_xdp_slow_path_rx(
	struct cn_xdp_slow_path *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max)
{
	uint32_t n = 0;

	for (; n < max; n++) {
		uint8_t *slot = s->slots + (size_t)s->next * s->slot_len;
		struct tpacket2_hdr *h = (void *)slot;
		/* Pairs with the kernel's barrier before it hands the slot over. */
		uint32_t status = __atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE);

		if ((status & TP_STATUS_USER) == 0 ||
			(ret[n] = copy(pool, slot + h->tp_mac, h->tp_snaplen)) == NULL) {
			break;
		}
		ret[n]->ol_flags = RTE_MBUF_F_RX_VLAN_STRIPPED;
		ret[n]->vlan_tci = (status & TP_STATUS_VLAN_VALID) != 0 ? h->tp_vlan_tci : 0;
		__atomic_store_n(&h->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
		s->next = (s->next + 1) % CN_XDP_SLOW_PATH_SLOTS;
	}
	return n;
}

void cn_xdp_slow_path_clear_error(const struct cn_xdp_slow_path *s)
{
	int error;

	(void)getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
}
