/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An application that starts DPDK itself, and polls a port of its own and a group in one loop. It
 * sends each packet that its port receives to the group "feed", so every member sees the packets of
 * all members in one order. The node runs on the port that its configuration names.
 *
 *     cc dpdk_feed.c -o dpdk_feed $(pkg-config --cflags --libs libcoronet-node libdpdk)
 *     ./dpdk_feed -l 2 -a 0000:3b:00.0 -a 0000:3b:00.1 -- 0000:3b:00.0 feed.conf
 */
#include <coronet/coronet.h>

#include <signal.h>
#include <stdio.h>

#include <rte_eal.h>
#include <rte_ethdev.h>

#define BURST       32u
#define DESCRIPTORS 512u

static volatile sig_atomic_t stop; /* written by the handler */

static void on_signal(int signo)
{
	(void)signo;
	stop = 1;
}

static void print_log(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	(void)priority;
	(void)fprintf(stderr, "[%s] %s\n", subsystem, text);
}

static bool start_port(const char *name, uint16_t *port)
{
	struct rte_mempool *pool = rte_pktmbuf_pool_create(
		"feed", 2047, BURST, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);

	return pool != NULL && rte_eth_dev_get_port_by_name(name, port) == 0 &&
	       rte_eth_dev_configure(*port, 1, 1, &(struct rte_eth_conf){0}) == 0 &&
	       rte_eth_rx_queue_setup(*port, 0, DESCRIPTORS, rte_socket_id(), NULL, pool) == 0 &&
	       rte_eth_tx_queue_setup(*port, 0, DESCRIPTORS, rte_socket_id(), NULL) == 0 &&
	       rte_eth_dev_start(*port) == 0;
}

static void print_event(const struct coronet_event *e)
{
	if (e->type == CORONET_VIEW) {
		printf("%u members\n", e->view->n_members);
	} else if (e->type == CORONET_MESSAGE) {
		printf("node %u received %zu bytes\n", e->sender.node, e->len);
	}
}

static cs_error_t run(uint16_t port, coronet_group_t group)
{
	struct rte_mbuf *packets[BURST];
	uint16_t n_packets = 0;
	uint16_t n_sent = 0; /* the others wait for space in the group */
	cs_error_t err = CS_OK;

	while (!stop && (err == CS_OK || err == CS_ERR_TRY_AGAIN)) {
		struct coronet_event events[BURST];
		size_t n = 0;

		err = coronet_poll(group, events, BURST, &n); /* this runs the node */
		for (size_t i = 0; i < n; i++) {
			print_event(&events[i]);
		}
		if (n_sent == n_packets) {
			/* A vector driver returns nothing if it is asked for only a few packets. */
			n_packets = rte_eth_rx_burst(port, 0, packets, BURST);
			n_sent = 0;
		}
		while (err == CS_OK && n_sent < n_packets) {
			struct rte_mbuf *m = packets[n_sent];

			err = coronet_send(
				group, rte_pktmbuf_mtod(m, void *), m->data_len, CORONET_AGREED);
			if (err == CS_OK) {
				rte_pktmbuf_free(m);
				n_sent++;
			}
		}
	}
	rte_pktmbuf_free_bulk(packets + n_sent, (unsigned)(n_packets - n_sent));
	return stop ? CS_OK : err;
}

int main(int argc, char **argv)
{
	struct coronet_node_options options = {.size = sizeof options, .log = print_log};
	int used = rte_eal_init(argc, argv); /* first, so that the node joins this DPDK */
	struct coronet_node *node;
	coronet_group_t group;
	char why[512];
	uint16_t port;
	cs_error_t err;

	if (used < 0 || argc - used < 3) {
		(void)fputs("usage: dpdk_feed EAL-ARGUMENTS -- PORT CONFIG [ENGINE-DIR]\n", stderr);
		return 2;
	}
	options.config_file = argv[used + 2];
	options.engine_dir = argv[used + 3];
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	(void)signal(SIGINT, on_signal);
	(void)signal(SIGTERM, on_signal);
	if (!start_port(argv[used + 1], &port)) {
		(void)fprintf(stderr, "port %s does not start\n", argv[used + 1]);
		return 1;
	}
	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		(void)fprintf(stderr, "%s\n", why);
		return 1;
	}
	do {
		err = coronet_node_join(node, "feed", &group);
	} while (err == CS_ERR_TRY_AGAIN && !stop);
	if (err == CS_OK) {
		err = run(port, group);
		(void)coronet_leave(group);
	}
	if (err != CS_OK) {
		(void)fprintf(stderr, "the group has failed with error %d\n", err);
	}
	(void)coronet_node_close(node); /* before DPDK ends */
	(void)rte_eth_dev_stop(port);
	(void)rte_eal_cleanup();
	return err != CS_OK;
}
