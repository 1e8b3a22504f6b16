/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends the same frames through a transport of this build, so that test_dpdk_wire.py can compare
 * what comes out at the other end of the wire.
 *
 *     send_frames TRANSPORT LOCAL PEER [GROUP]
 *
 * TRANSPORT: dpdk, whose port is eth0 by a packet socket, or udpu or udp, the kernel's. Node 1 is
 * at LOCAL, node 2 at PEER. With a GROUP frames to all go there. Frames of every kind of length go
 * to all and to node 2; a frame of one byte is the first, and another one the last.
 * The kernel does not split them: it would leave away the mark that a packet may not be fragmented.
 */
#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/transport.h"
#include "rings/base/time.h"
#include "rings/ring/pool.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PORT    5405u
#define N_POOL  1024u
#define N_BURST 12u
/** Tries to send the first frame: a station is asked for, and answers. */
#define TRIES 20000u

/** Bytes of frames that are sent at once: a token's, around what DPDK copies, a ring's full ones,
 * around a whole packet, in many fragments. */
static const uint32_t lens[][N_BURST] = {
	{57, 2, 3, 128, 255, 256, 257, 258, 1000},
	{1427, 1427, 1427, 1427, 900, 70, 70},
	{1424, 1452, 1453, 1471, 1472, 1473, 1500, 2000},
	{9000, 30001},
};

struct sender {
	const struct cn_transport_ops *ops;
	struct cn_transport *t;
	struct cn_pool *pool;
};

static _Noreturn void give_up(const char *why)
{
	(void)fprintf(stderr, "send_frames: %s\n", why);
	exit(1);
}

static struct cn_addr address(const char *text)
{
	struct cn_addr a = {.port = PORT, .family = CN_FAMILY_IPV4};

	if (inet_pton(AF_INET, text, a.bytes) != 1) {
		a.family = CN_FAMILY_IPV6;
		if (inet_pton(AF_INET6, text, a.bytes) != 1) {
			give_up("an address is wrong");
		}
	}
	return a;
}

static void open_transport(struct sender *s, char **argv)
{
	static struct cn_peer peers[2];
	struct cn_pool_conf pc = {
		.n = N_POOL, .n_reserve = 20, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_dpdk_conf dc = {
		.memory_mib = 64, .hugepages = CN_DPDK_HUGEPAGES_NO, .n_ports = 1};
	struct cn_transport_conf tc = {
		.size = sizeof tc, .me = 1, .ttl = 1, .peers = peers, .n_peers = 2, .dpdk = &dc};
	char err[512] = "";

	tc.local = address(argv[2]);
	peers[0] = (struct cn_peer){.node = 1, .addr = tc.local};
	peers[1] = (struct cn_peer){.node = 2, .addr = address(argv[3])};
	if (argv[4] != NULL) {
		tc.form = CN_FORM_MULTICAST;
		tc.group = address(argv[4]);
		tc.broadcast = strcmp(argv[4], "255.255.255.255") == 0;
	}
	dc.port[0] = (struct cn_dpdk_port_conf){.device = "net_af_packet0,iface=eth0",
		.local = tc.local,
		.prefix_len = tc.local.family == CN_FAMILY_IPV4 ? 24 : 64,
		.mtu = 1500};
	s->ops = cn_registry_find(argv[1]);
	if (s->ops == NULL) {
		give_up("this build has not got the transport");
	}
	if (s->ops->memory != NULL && s->ops->memory(&tc, &pc, err, sizeof err) != 0) {
		give_up(err);
	}
	s->pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)), &pc);
	tc.pool = s->pool;
	if (s->ops->open(&tc, &s->t, err, sizeof err) != 0) {
		give_up(err);
	}
}

static void receive(struct sender *s)
{
	struct cn_frame *f[16];
	uint32_t n = s->ops->rx(s->t, f, 16);

	while (n != 0) {
		cn_pool_put(s->pool, f[--n]);
	}
}

/** Sends frames of these lengths, up to the first 0, in one call where the transport can. */
static void send_burst(struct sender *s, const uint32_t *len, uint32_t to)
{
	struct cn_tx tx[N_BURST];
	uint32_t n = 0;

	for (; n < N_BURST && len[n] != 0; n++) {
		uint32_t at = n;
		tx[n] = (struct cn_tx){
			.frame = cn_pool_alloc(s->pool, len[n], CN_POOL_RESERVE), .to = to};
		if (tx[n].frame == NULL) {
			give_up("no frame is left");
		}
		for (struct cn_frame *p = tx[n].frame; p != NULL; p = p->next) {
			for (uint32_t i = 0; i < p->len; i++) {
				p->data[i] = (uint8_t)(at++ * 7);
			}
		}
	}
	for (uint32_t sent = 0; sent < n;) {
		sent += s->ops->tx(s->t, tx + sent, n - sent);
		receive(s);
	}
	while (n != 0) {
		cn_pool_put(s->pool, tx[--n].frame);
	}
}

/** Sends a frame of one byte as soon as node 2 can be reached. */
static void begin(struct sender *s)
{
	static const struct timespec pause = {.tv_nsec = CN_MS(1)};
	struct cn_transport_stats stats = {0};

	for (uint32_t i = 0; i < TRIES && stats.tx_frames == 0; i++) {
		send_burst(s, (uint32_t[N_BURST]){1}, 2);
		s->ops->stats(s->t, &stats);
		(void)nanosleep(&pause, NULL); /* it need not be exact */
	}
	if (stats.tx_frames == 0) {
		give_up("node 2 does not answer");
	}
}

int main(int argc, char **argv)
{
	struct sender s;

	if (argc < 4 || argc > 5) {
		give_up("usage: send_frames TRANSPORT LOCAL PEER [GROUP]");
	}
	open_transport(&s, argv);
	begin(&s);
	for (size_t i = 0; i < CN_ARRAY_LEN(lens); i++) {
		send_burst(&s, lens[i], CN_TO_ALL);
		send_burst(&s, lens[i], 2);
	}
	send_burst(&s, (uint32_t[N_BURST]){1}, 2);
	s.ops->close(s.t);
	free(s.pool); /* which begins its memory */
	return 0;
}
