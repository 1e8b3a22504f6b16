/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An AF_XDP socket on one queue of a card; see the kernel's Documentation/networking/af_xdp.rst.
 *
 * Each socket has buffers (a UMEM) of its own, and packets are copied between those and mbufs. So a
 * helper thread can open a socket at any time, and the frames of the window never starve a queue.
 */
#ifndef CN_XSK_H
#define CN_XSK_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>

struct rte_mbuf;
struct rte_mempool;

/** Packets of the configured MTU that a socket holds for its reader. */
#define CN_XSK_RX_PACKETS 1024u
/** Buffers of the socket that sends. */
#define CN_XSK_TX_BUFFERS 512u
/** The longest buffer that every kernel takes [bytes]. */
#define CN_XSK_BUFFER_LEN 4096u
/** Longest IP packet that every driver keeps in one buffer, with head- and tailroom [bytes]. */
#define CN_XSK_ONE_BUFFER_MTU 3000u

/** @return the receive buffers of one socket, which the kernel pins. @role any */
static inline uint32_t cn_xsk_rx_buffers(uint32_t mtu)
{
	return CN_XSK_RX_PACKETS * ((mtu + CN_XSK_ONE_BUFFER_MTU - 1) / CN_XSK_ONE_BUFFER_MTU);
}

struct cn_xsk_conf {
	unsigned if_index;
	uint32_t queue;
	uint32_t mtu; /**< sizes the buffers [bytes] */
	bool sends;
	bool zero_copy;       /**< the card may use the buffers itself, if its driver can */
	uint32_t busy_budget; /**< packets of one busy poll of the card; 0: its interrupts serve */
};

/** One of the four queues that a socket shares with the kernel. */
struct cn_xsk_ring {
	uint32_t *producer;
	uint32_t *consumer;
	uint32_t *flags;
	void *entries;
	uint32_t mask;
	void *map;
	size_t map_len;
};

struct cn_xsk {
	struct cn_xsk_conf conf;
	int fd;           /**< readable while a packet waits */
	uint32_t max_len; /**< longest IP packet in either direction [bytes] */
	bool takes_fragments;
	uint8_t *umem;
	size_t umem_len;
	struct cn_xsk_ring rx, fill, tx, completion;
	uint32_t n_free;
	uint64_t free[CN_XSK_TX_BUFFERS]; /**< a stack, so that the CPU's cache has the next one */
};

/** Opens and binds. @return 0; -EBUSY: the queue has one; another -errno. @role control, or helper
 */
CN_MUST_CHECK int cn_xsk_open(const struct cn_xsk_conf *conf, struct cn_xsk **ret);

/** Closes and frees; takes NULL. @role control, or helper */
void cn_xsk_close(struct cn_xsk *s);

/** @return buffers that the kernel has filled; wraps. @role any */
static inline uint32_t cn_xsk_produced(const struct cn_xsk *s)
{
	/* Pairs with the kernel's release of the entries. */
	return __atomic_load_n(s->rx.producer, __ATOMIC_ACQUIRE);
}

/** @return true if no packet waits. @role any */
static inline bool cn_xsk_is_drained(const struct cn_xsk *s)
{
	return cn_xsk_produced(s) == __atomic_load_n(s->rx.consumer, __ATOMIC_RELAXED);
}

/** @return packets that the kernel had no space for. @role control, or helper */
uint64_t cn_xsk_missed(const struct cn_xsk *s);

/** Receives into ret[max]. Packets wait on while the pool is empty. @return number. @role owner */
uint32_t cn_xsk_rx(struct cn_xsk *s, struct rte_mempool *pool, struct rte_mbuf **ret, uint32_t max);

/** Queues a copy of a packet within max_len. @return false: the queue is full. @role owner */
CN_MUST_CHECK bool cn_xsk_put(struct cn_xsk *s, const struct rte_mbuf *m);

/** Has the kernel send the queue. @return false: the card is busy, so call again. @role owner */
bool cn_xsk_flush(struct cn_xsk *s);

#endif
