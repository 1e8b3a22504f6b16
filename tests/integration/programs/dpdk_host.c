/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * dpdk_host CONFIG NODE ENGINES [WORD...] -- EAL-ARGUMENTS
 *
 * An application with its own DPDK and an embedded node, for test_dpdk_guest.py. Ports 0 and 1
 * carry its own packets; port 2, if DPDK has it, is lent to the node. In each round it opens the
 * node, has messages echoed by another node, closes it, and checks that DPDK is as before. The
 * words:
 *
 *     echo         be that other node, without DPDK
 *     rounds=N     so many rounds; messages=N and len=N say what each sends
 *     module=FILE  load the transport's module before DPDK starts
 *     thread       use the node from a thread that is no lcore
 *     free=N       leave N MiB of DPDK's memory free
 *     owned        give port 2 an owner; started: start it
 *     bond         lend port 3, a bond whose member is port 2
 *     reset=NAME   let that device request a reset in each round
 *     stuck        that reset fails, so close the node a second after the request
 *     hold         keep buffers of the node's beyond its close, as virtio or a ring's far end does
 *     card=PCI     probe that card, lend it twice, use it, and close it
 *     close        close port 2 after the rounds, without having used it
 *     once         only open and close the node
 *     ended        open the node after rte_eal_cleanup()
 *     bare         only start DPDK and open the node; with wait, wait for a signal instead
 *     late         open the node first, and start DPDK then
 */
#include "tests/integration/programs/dpdk_app.h"

#include <coronet/coronet.h>

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <rte_dev.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>

#define LENT       2u
#define BOND       3u
#define TEXT       8192u
#define PATIENCE_S 60

/* DPDK exports these to its drivers, whose header is not installed. */
struct rte_eth_dev *rte_eth_dev_allocated(const char *name);
int rte_eth_dev_callback_process(struct rte_eth_dev *dev, enum rte_eth_event_type event, void *arg);

static struct coronet_node_options options = {.size = sizeof options};
static struct coronet_node *node;
static coronet_group_t group;
static char **words;
static bool has_recovered; /* atomic */

/** @return what follows the word, or NULL */
static const char *word(const char *name)
{
	for (char **w = words; *w != NULL && strcmp(*w, "--") != 0; w++) {
		if (strncmp(*w, name, strlen(name)) == 0) {
			return *w + strlen(name);
		}
	}
	return NULL;
}

static size_t number(const char *name, size_t otherwise)
{
	return word(name) != NULL ? strtoul(word(name), NULL, 10) : otherwise;
}

static void print_line(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	printf("%d [%s] %s\n", priority, subsystem, text);
	if (strstr(text, "recovered after its reset") != NULL) {
		__atomic_store_n(&has_recovered, true, __ATOMIC_RELAXED);
	}
}

static bool open_only(void)
{
	char why[1024];

	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		printf("refused: %s\n", why);
		return false;
	}
	return true;
}

static bool open_node(void)
{
	cs_error_t err;

	if (!open_only()) {
		return false;
	}
	while ((err = coronet_node_join(node, "guest", &group)) == CS_ERR_TRY_AGAIN) {
		/* the call has waited */
	}
	require(err == CS_OK, "the node joins");
	return true;
}

static void close_node(void)
{
	require(coronet_leave(group) == CS_OK && coronet_node_close(node) == CS_OK, "it closes");
}

static struct coronet_event next_event(time_t until)
{
	struct coronet_event e;
	size_t n;

	for (;;) {
		require(coronet_poll(group, &e, 1, &n) == CS_OK, "the node polls");
		if (n != 0) {
			return e;
		}
		require(time(NULL) < until, "an event comes");
		(void)coronet_wait(group, 100);
	}
}

static _Noreturn void echo(void)
{
	require(open_node(), "the echo opens");
	for (;;) {
		struct coronet_event e = next_event(INT32_MAX);
		require(e.type != CORONET_MESSAGE || e.own ||
				coronet_send(group, e.data, e.len, CORONET_AGREED) == CS_OK,
			"the echo is sent");
	}
}

static void exchange(void)
{
	time_t until = time(NULL) + PATIENCE_S;
	size_t len = number("len=", 64);
	size_t n = number("messages=", 20);
	unsigned char *message = malloc(len);
	struct coronet_event e;

	do {
		e = next_event(until);
	} while (n != 0 && (e.type != CORONET_VIEW || e.view->n_members != 2));
	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < len; k++) {
			message[k] = (unsigned char)(k % 251 + i);
		}
		require(coronet_send(group, message, len, CORONET_SAFE) == CS_OK, "it sends");
		do {
			e = next_event(until);
		} while (e.type != CORONET_MESSAGE || e.own);
		require(e.len == len && memcmp(e.data, message, len) == 0, "the echo is intact");
	}
	free(message);
	printf("%zu messages of %zu bytes came back\n", n, len);
}

static void reset_device(const char *name)
{
	time_t until = time(NULL) + PATIENCE_S;
	struct coronet_event e;
	size_t n;

	(void)rte_eth_dev_callback_process(
		rte_eth_dev_allocated(name), RTE_ETH_EVENT_INTR_RESET, NULL);
	for (time_t end = time(NULL) + 2;
		word("stuck") != NULL
			? time(NULL) < end
			: !__atomic_exchange_n(&has_recovered, false, __ATOMIC_RELAXED);) {
		require(coronet_poll(group, &e, 1, &n) == CS_OK && time(NULL) < until,
			"it is reset");
		(void)coronet_wait(group, 10);
	}
}

static uint16_t lent_port(void)
{
	return word("bond") != NULL ? BOND : LENT;
}

static void require_same(void (*describe)(char *, size_t), const char *before)
{
	char now[TEXT];

	describe(now, sizeof now);
	if (strcmp(before, now) != 0) {
		printf("before: %s\nnow:    %s\n", before, now);
	}
	require(strcmp(before, now) == 0, "DPDK is as before");
}

/** ena's close dereferences every queue of the port's configuration. */
static void require_queues(void)
{
	struct rte_eth_dev_info info;
	struct rte_eth_rxq_info rx;
	struct rte_eth_txq_info tx;

	require(rte_eth_dev_info_get(LENT, &info) == 0, "the lent port answers");
	for (uint16_t q = 0; q < info.nb_rx_queues; q++) {
		require(rte_eth_rx_queue_info_get(LENT, q, &rx) != -EINVAL, "no queue is null");
	}
	for (uint16_t q = 0; q < info.nb_tx_queues; q++) {
		require(rte_eth_tx_queue_info_get(LENT, q, &tx) != -EINVAL, "no queue is null");
	}
}

/** The other node keeps looking for this one, so a port that works receives something. */
static void use_lent_port(bool was_given_back)
{
	time_t until = time(NULL) + PATIENCE_S;
	struct rte_mbuf *m = NULL;

	if (was_given_back) {
		require_queues();
		app_start_port(lent_port());
	}
	while (number("messages=", 1) != 0 && rte_eth_rx_burst(lent_port(), 0, &m, 1) == 0) {
		require(time(NULL) < until, "the lent port receives");
		(void)usleep(1000);
	}
	rte_pktmbuf_free(m);
	require(rte_eth_dev_stop(lent_port()) == 0, "the lent port stops");
}

static void *run_rounds(void *arg)
{
	bool lends = rte_eth_dev_is_valid_port(LENT);
	char settings[TEXT];
	char resources[TEXT];
	char open[TEXT];

	if (lends && word("started") == NULL && word("owned") == NULL) {
		app_start_port(lent_port()); /* as after each round */
		require(rte_eth_dev_stop(lent_port()) == 0, "the lent port stops");
	}
	app_settings(settings, sizeof settings);
	app_resources(resources, sizeof resources);
	for (size_t round = 0; round < number("rounds=", 1); round++) {
		uint64_t received = app_received();
		bool opened = open_node();
		if (opened) {
			exchange();
			if (word("reset=") != NULL) {
				reset_device(word("reset="));
			}
			require_same(app_settings, settings);
			app_resources(open, sizeof open);
			printf("open: %s\n", open);
			close_node();
			require(app_received() > received,
				"the own port carries packets meanwhile");
		}
		if (lends && (opened || word("started") != NULL)) {
			use_lent_port(opened);
		}
		require_same(app_settings, settings);
		require_same(app_resources, resources);
		printf("closed: heap %zu\n", app_heap(false));
	}
	return arg;
}

static void hold_buffer(void)
{
	static struct rte_mbuf *many[4000];
	const unsigned n = sizeof many / sizeof many[0];
	struct rte_mempool *pool;
	struct rte_mbuf *m;

	require(open_node(), "the node opens");
	pool = rte_mempool_lookup("coronet_frames");
	m = rte_pktmbuf_alloc(pool);
	require(m != NULL && rte_pktmbuf_append(m, 77) != NULL, "a buffer is taken");
	close_node();
	require(rte_mempool_lookup("coronet_frames") == pool, "its pool stays");
	require(open_node(), "the node opens while the buffer is held");
	close_node();
	require(rte_mempool_lookup("coronet_frames") == pool && m->data_len == 77,
		"it still stays");
	require(rte_pktmbuf_alloc_bulk(pool, many, n) == 0 && !open_node(), "too few are left");
	rte_pktmbuf_free_bulk(many, n);
	rte_pktmbuf_free(m);
	require(open_node(), "the node opens again");
	close_node();
	require(rte_mempool_lookup("coronet_frames") == NULL, "the pool is freed in the end");
}

static void one_round(void)
{
	require(open_node(), "the node opens");
	exchange();
	close_node();
	printf("closed: the pool %s\n",
		rte_mempool_lookup("coronet_frames") != NULL ? "stays" : "is freed");
}

/** The application closes the port as it comes back, which frees the buffers in its queues. */
static void close_lent_port(void)
{
	for (size_t round = 0; round < number("rounds=", 1); round++) {
		if (open_node()) {
			close_node();
		}
		require_queues();
		printf("closed: heap %zu\n", app_heap(false));
	}
	require(rte_eth_dev_close(LENT) == 0, "the lent port closes");
	const struct rte_mempool *pool = rte_mempool_lookup("coronet_frames");
	require(pool == NULL || rte_mempool_full(pool), "all buffers are back");
}

/** In the last round the application has removed the card, and the node probes it. */
static void lend_card(const char *pci)
{
	struct rte_eth_dev_info info;

	require(rte_dev_probe(pci) == 0 && rte_eth_dev_info_get(LENT, &info) == 0,
		"the card is probed");
	one_round();
	one_round();
	app_start_port(LENT);
	use_lent_port(false);
	require(rte_eth_dev_close(LENT) == 0 && rte_dev_remove(info.device) == 0,
		"the card is closed");
	one_round();
}

static void prepare(void)
{
	struct rte_eth_dev_owner rival = {.name = "rival"};
	size_t spare = number("free=", 0) << 20;

	app_start();
	if (word("owned") != NULL) {
		require(rte_eth_dev_owner_new(&rival.id) == 0 &&
				rte_eth_dev_owner_set(LENT, &rival) == 0,
			"the port gets an owner");
	}
	if (word("started") != NULL) {
		app_start_port(LENT);
	}
	while (spare != 0 && app_heap(true) > spare) {
		require(rte_malloc(NULL, 1u << 16, 0) != NULL, "memory is taken");
	}
}

/** The node has started DPDK, without touching getopt. The application's start fails, harmlessly.
 */
static void start_late(int argc, char **argv)
{
	optind = 3;
	optopt = 'x';
	optarg = argv[0];
	require(open_node(), "the node opens");
	require(optind == 3 && optopt == 'x' && optarg == argv[0], "getopt is as before");
	require(rte_eal_init(argc, argv) < 0 && rte_errno == EALREADY, "DPDK says EALREADY");
	exchange();
	close_node();
}

int main(int argc, char **argv)
{
	pthread_t thread;
	int eal = 4;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	require(argc > eal, "usage");
	options.config_file = argv[1];
	options.node_id = (uint32_t)strtoul(argv[2], NULL, 10);
	options.engine_dir = argv[3];
	options.log = print_line;
	words = argv + eal;
	while (eal < argc && strcmp(argv[eal], "--") != 0) {
		eal++;
	}
	if (word("echo") != NULL) {
		echo();
	}
	if (word("late") != NULL) {
		start_late(argc - eal, argv + eal);
		return 0;
	}
	require(word("module=") == NULL || dlopen(word("module="), RTLD_NOW) != NULL, "dlopen");
	require(rte_eal_init(argc - eal, argv + eal) >= 0, "DPDK starts");
	argv[eal] = NULL; /* ends the words, whatever DPDK has put there */
	if (word("bare") != NULL) {
		printf("DPDK runs\n");
		return word("wait") != NULL ? pause() : open_node();
	}
	if (word("ended") != NULL) {
		return rte_eal_cleanup() != 0 || open_node();
	}
	prepare();
	if (word("hold") != NULL) {
		hold_buffer();
	} else if (word("close") != NULL) {
		close_lent_port();
	} else if (word("once") != NULL) {
		require(!open_only() || coronet_node_close(node) == CS_OK, "it closes");
	} else if (word("card=") != NULL) {
		lend_card(word("card="));
	} else if (word("thread") != NULL) {
		require(pthread_create(&thread, NULL, run_rounds, NULL) == 0, "a thread starts");
		(void)pthread_join(thread, NULL);
	} else {
		(void)run_rounds(NULL);
	}
	app_stop();
	return rte_eal_cleanup() != 0;
}
