/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The least that a stream of long messages costs on a virtual device of DPDK, as a contender of
 * stream.h. The sender copies a message into a queue, as coronet_send() does, and from there into
 * packets. The receiver copies the packets into a queue. There is no UDP header, checksum, order,
 * retransmission or delivery to the sender.
 *
 *     payload=N  bytes of a message in each packet
 *     buffer=N   bytes of an mbuf
 *     gcm=1      the copies into and out of a packet encrypt and decrypt, with Coronet's AES-GCM
 */
#include "dataplane/transport/crypto/aes_gcm.h"
#include "dataplane/transport/crypto/ipsec_mb.h"
#include "perf/stream/bare_port.h"
#include "perf/stream/stream.h"

#include <string.h>

/** As long as a client's submit queue [bytes]. */
#define QUEUE (2u << 20)

/** Begins a packet, and is its nonce. */
struct head {
	uint64_t number;
	uint32_t left; /**< bytes of the message from this packet on */
	uint32_t unused;
};

struct queue {
	_Alignas(64) uint8_t bytes[QUEUE];
	size_t at; /**< where the next message begins */
};

static struct rte_mempool *pool;
static uint32_t payload;
static bool encrypts;
static struct cn_aes_gcm gcm;
static struct queue submitted, delivered;

static uint8_t *claim(struct queue *q, size_t len)
{
	q->at = q->at + len <= QUEUE ? q->at : 0;
	uint8_t *message = q->bytes + q->at;
	q->at += RTE_ALIGN(len, 64);
	return message;
}

void contender_open(void)
{
	static const uint8_t key[CN_AES_GCM_KEY_MAX];
	static struct cn_aes_gcm_cipher cipher;
	struct rte_eth_link link = {0};

	payload = stream_number("payload");
	encrypts = stream_option("gcm") != NULL;
	if (cn_aes_gcm_cipher_init(&cipher, CN_CIPHER_AES256, cn_ipsec_mb_open(sizeof key, key)) !=
			0 ||
		cn_aes_gcm_init(&gcm, &cipher) != 0) {
		stream_fail("AES-GCM", "it does not start");
	}
	cn_aes_gcm_set_key(&gcm, key);
	pool = bare_port_start(stream_number("buffer"));
	while (rte_eth_link_get_nowait(0, &link) != 0 || !link.link_status) {
		rte_delay_ms(1);
	}
}

static void fill(struct rte_mbuf *m, const uint8_t *from, uint32_t left)
{
	static uint64_t number;
	const struct head head = {.number = number++, .left = left};
	uint32_t len = RTE_MIN(left, payload);
	uint8_t *to = (uint8_t *)rte_pktmbuf_append(
		m, (uint16_t)(sizeof head + len + CN_AES_GCM_TAG_LEN));

	memcpy(to, &head, sizeof head);
	if (encrypts) {
		cn_aes_gcm_seal(&gcm, to, from, len, to + sizeof head);
	} else {
		memcpy(to + sizeof head, from, len);
	}
}

/* The receiver only polls, so waiting for room in the device cannot deadlock. */
bool contender_send(const void *data, size_t len)
{
	const uint8_t *message = memcpy(claim(&submitted, len), data, len);
	struct rte_mbuf *packets[BARE_PORT_BURST];

	for (uint32_t at = 0; at < len;) {
		uint32_t n = RTE_MIN(((uint32_t)len - at - 1) / payload + 1, BARE_PORT_BURST);

		if (rte_pktmbuf_alloc_bulk(pool, packets, n) != 0) {
			stream_fail("a message", "no mbuf takes it");
		}
		for (uint32_t i = 0; i < n; i++, at += payload) {
			fill(packets[i], message + at, (uint32_t)len - at);
		}
		for (uint32_t sent = 0; sent < n;) {
			sent += rte_eth_tx_burst(0, 0, packets + sent, (uint16_t)(n - sent));
		}
	}
	return true;
}

static void take(const struct rte_mbuf *m)
{
	static uint8_t *message;
	static size_t filled;
	uint8_t *from = rte_pktmbuf_mtod(m, uint8_t *);
	struct head head;

	memcpy(&head, from, sizeof head);
	uint32_t len = RTE_MIN(head.left, payload);
	message = filled == 0 ? claim(&delivered, head.left) : message;
	if (!encrypts) {
		memcpy(message + filled, from + sizeof head, len);
	} else if (!cn_aes_gcm_open(&gcm, from, from + sizeof head, len, message + filled)) {
		stream_fail("a packet", "its tag is wrong");
	}
	filled += len;
	if (len == head.left) {
		stream_received(message, filled);
		filled = 0;
	}
}

bool contender_poll(void)
{
	struct rte_mbuf *packets[BARE_PORT_BURST];
	uint16_t n = rte_eth_rx_burst(0, 0, packets, BARE_PORT_BURST);

	for (uint16_t i = 0; i < n; i++) {
		take(packets[i]);
	}
	rte_pktmbuf_free_bulk(packets, n);
	return n != 0;
}

void contender_sleep(void)
{
	stream_fail("idle=sleep", "the floor only polls");
}
