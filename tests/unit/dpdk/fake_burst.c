/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fake card's data path: receive queues, their interrupt, and sending; see fake_ethdev.h.
 */
#include "tests/unit/dpdk/fake_ethdev.h"

#include <errno.h>
#include <rte_ip.h>
#include <string.h>
#include <sys/eventfd.h>

/* Receiving. The static functions up to the interrupt calls run under the device's lock. */

/** The interrupt masks itself when it fires. */
static void fire(struct fake_device *d)
{
	d->rx[0].n_visible = d->rx[0].n_in;
	d->intr_enabled = false;
	fake_require(eventfd_write(d->intr_fd, 1) == 0, "eventfd");
}

/** @return the queue of a frame; -1: the device does not take it */
static int choose_queue(struct fake_device *d, const uint8_t *frame, uint32_t len)
{
	bool for_us = (frame[0] & 1) != 0 || memcmp(frame, &d->mac, sizeof d->mac) == 0;
	int queue = fake_flow_match(d, frame, len);

	if (!for_us || !fake_vlan_passes(d, frame) ||
		len > d->mtu + RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN) {
		return -1;
	}
	if (queue < 0 && d->isolated) {
		d->n_to_kernel++;
		return -1;
	}
	return queue < 0 ? 0 : queue;
}

static void enqueue(struct fake_queue *q, const uint8_t *frame, uint32_t len)
{
	struct fake_device *d = q->device;
	struct fake_packet *slot = &q->slots[q->n_in % q->capacity];

	if (q->n_in - q->n_out == q->capacity) {
		d->n_missed++;
		return;
	}
	slot->len = len;
	memcpy(slot->bytes, frame, len);
	q->n_in++;
	if (!d->card->in_fours || d->conf.intr_conf.rxq == 0 || q->n_in % 4 == 0) {
		q->n_visible = q->n_in;
	}
	if (d->intr_enabled && q == &d->rx[0]) {
		fire(d);
	}
}

void fake_receive(struct fake_device *d, const uint8_t *frame, uint32_t len)
{
	int queue;

	(void)pthread_mutex_lock(&d->lock);
	queue = d->started && !d->broken ? choose_queue(d, frame, len) : -1;
	if (queue >= 0) {
		enqueue(&d->rx[queue], frame, len);
	}
	(void)pthread_mutex_unlock(&d->lock);
}

static struct rte_mbuf *to_mbufs(struct rte_mempool *pool, const struct fake_packet *packet)
{
	struct rte_mbuf *head = NULL;

	for (uint32_t at = 0; at < packet->len;) {
		struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
		uint32_t len;
		fake_require(m != NULL, "no mbuf to receive into");
		len = RTE_MIN(packet->len - at, (uint32_t)rte_pktmbuf_tailroom(m));
		memcpy(rte_pktmbuf_mtod(m, void *), packet->bytes + at, len);
		m->data_len = (uint16_t)len;
		m->pkt_len = len;
		at += len;
		if (head == NULL) {
			head = m;
		} else {
			fake_require(rte_pktmbuf_chain(head, m) == 0, "too many segments");
		}
	}
	return head;
}

static uint16_t rx_burst(void *queue, struct rte_mbuf **m, uint16_t max)
{
	struct fake_queue *q = queue;
	struct fake_device *d = q->device;
	int limit = d->card->max_burst != 0 ? RTE_MIN(max, d->card->max_burst) : max;
	uint16_t n = 0;

	limit -= d->card->vector != 0 ? limit % d->card->vector : 0;
	(void)pthread_mutex_lock(&d->lock);
	fake_require(d->started, "receive burst on a stopped device");
	for (; n < limit && q->n_out < q->n_visible; n++) {
		m[n] = to_mbufs(q->pool, &q->slots[q->n_out++ % q->capacity]);
	}
	(void)pthread_mutex_unlock(&d->lock);
	return n;
}

/* The receive interrupt. */

int rte_eth_dev_rx_intr_ctl_q_get_fd(uint16_t port_id, uint16_t queue_id)
{
	fake_require(
		fake_devices[port_id].started && queue_id == 0, "interrupt of a stopped device");
	return fake_devices[port_id].intr_fd;
}

static int set_interrupt(struct fake_device *d, uint16_t queue, bool enabled)
{
	(void)pthread_mutex_lock(&d->lock);
	fake_require(d->started && d->intr_fd >= 0 && queue == 0, "there is no such interrupt");
	d->intr_enabled = enabled;
	if (enabled && d->rx[0].n_visible != d->rx[0].n_in) {
		fire(d);
	}
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

int rte_eth_dev_rx_intr_enable(uint16_t port_id, uint16_t queue_id)
{
	return set_interrupt(&fake_devices[port_id], queue_id, true);
}

int rte_eth_dev_rx_intr_disable(uint16_t port_id, uint16_t queue_id)
{
	return set_interrupt(&fake_devices[port_id], queue_id, false);
}

/* Sending. */

static uint16_t tx_prepare(void *queue, struct rte_mbuf **m, uint16_t n)
{
	const struct fake_device *d = ((struct fake_queue *)queue)->device;

	for (uint16_t i = 0; i < n && d->card->needs_prepare; i++) {
		if ((m[i]->ol_flags & RTE_MBUF_F_TX_IPV6) != 0) {
			rte_errno = ENOTSUP;
			return i;
		}
		m[i]->packet_type |= RTE_PTYPE_L4_NONFRAG;
	}
	return n;
}

/** Completes the UDP checksum from the sum of the pseudo header, if the card can. */
static void offload(struct fake_device *d, const struct rte_mbuf *m, uint8_t *frame)
{
	uint32_t l4 = (uint32_t)(m->l2_len + m->l3_len);
	uint16_t sum = (uint16_t)~rte_raw_cksum(frame + l4, m->pkt_len - l4);

	if (d->card->needs_prepare && (m->ol_flags & RTE_MBUF_F_TX_IPV6) != 0) {
		return;
	}
	d->n_slow += d->card->needs_prepare && (m->packet_type & RTE_PTYPE_L4_NONFRAG) == 0;
	sum = sum != 0 ? sum : UINT16_MAX;
	memcpy(frame + l4 + 6, &sum, sizeof sum);
}

static uint16_t tx_burst(void *queue, struct rte_mbuf **m, uint16_t n)
{
	struct fake_device *d = ((struct fake_queue *)queue)->device;
	bool broken;

	(void)pthread_mutex_lock(&d->lock);
	fake_require(d->started, "transmit burst on a stopped device");
	broken = d->broken;
	(void)pthread_mutex_unlock(&d->lock);
	for (uint16_t i = 0; i < n && !broken; i++) {
		uint8_t frame[FAKE_FRAME];
		const void *bytes = rte_pktmbuf_read(m[i], 0, m[i]->pkt_len, frame);
		memmove(frame, bytes, m[i]->pkt_len);
		if ((m[i]->ol_flags & RTE_MBUF_F_TX_UDP_CKSUM) != 0) {
			offload(d, m[i], frame);
		}
		fake_wire_send(d, frame, m[i]->pkt_len);
		rte_pktmbuf_free(m[i]);
	}
	return broken ? 0 : n;
}

void fake_bursts_install(struct fake_device *d)
{
	static void *no_callbacks[FAKE_QUEUES];
	struct rte_eth_fp_ops *ops = &rte_eth_fp_ops[d->id];

	for (uint32_t i = 0; i < FAKE_QUEUES; i++) {
		d->rx[i].device = d;
		d->queues[i] = &d->rx[i];
	}
	ops->rx_pkt_burst = rx_burst;
	ops->tx_pkt_burst = tx_burst;
	ops->tx_pkt_prepare = tx_prepare;
	ops->rxq = (struct rte_ethdev_qdata){.data = d->queues, .clbk = no_callbacks};
	ops->txq = ops->rxq;
}
