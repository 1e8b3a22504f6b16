/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reserves memory on one thread while another opens an embedded node, and prints the node's log and
 * how many pages of the reservations are resident afterwards.
 *
 *     reservations CONF ENGINES
 */
#include <coronet/coronet.h>

#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define BYTES (32u << 20)
#define N_MAX 4096u

static void *reserved[N_MAX];
static size_t n_reserved;
static bool is_open; /* atomic */

static void *reserve(void *arg)
{
	while (n_reserved < N_MAX && !__atomic_load_n(&is_open, __ATOMIC_RELAXED)) {
		void *mem = mmap(NULL, BYTES, PROT_READ | PROT_WRITE,
			MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

		if (mem != MAP_FAILED) {
			reserved[n_reserved++] = mem;
		}
		(void)usleep(1000);
	}
	return arg;
}

static size_t resident_pages(void)
{
	static unsigned char has[BYTES / 4096];
	size_t n = 0;

	for (size_t i = 0; i < n_reserved; i++) {
		if (mincore(reserved[i], BYTES, has) != 0) {
			abort();
		}
		for (size_t k = 0; k < sizeof has; k++) {
			n += has[k] & 1;
		}
	}
	return n;
}

static void log_line(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	(void)priority;
	(void)subsystem;
	(void)printf("%s\n", text);
}

int main(int argc, char **argv)
{
	struct coronet_node *node;
	pthread_t thread;
	char why[512] = "";

	if (argc != 3 || pthread_create(&thread, NULL, reserve, NULL) != 0) {
		return 2;
	}
	const struct coronet_node_options options = {.size = sizeof options,
		.config_file = argv[1],
		.engine_dir = argv[2],
		.log = log_line};
	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		(void)fprintf(stderr, "reservations: %s\n", why);
		_exit(1);
	}
	__atomic_store_n(&is_open, true, __ATOMIC_RELAXED);
	(void)pthread_join(thread, NULL);
	(void)printf("resident pages: %zu\n", resident_pages());
	(void)coronet_node_close(node);
	return 0;
}
