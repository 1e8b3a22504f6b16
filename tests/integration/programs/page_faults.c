/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One of two members that put a polling node through several loads, and print how many page faults
 * its poll thread has taken in each. The count begins when both have joined.
 *
 *     page_faults daemon STAT           STAT: the file /proc/PID/task/TID/stat of the poll thread
 *     page_faults embedded CONF ENGINES the poll thread is this program's
 */
#include <coronet/coronet.h>

#include <fcntl.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define BATCH 256u

/** Each load but the first sends enough to wrap the queues several times. */
static const struct load {
	const char *name;
	size_t len;
	uint64_t count;     /**< from each member */
	uint64_t in_flight; /**< own messages at most */
	bool has_slow_reader;
} loads[] = {
	{"one at a time", 64, 2000, 1, false},
	{"a flood", 64, 100000, UINT64_MAX, false},
	{"long messages", 60000, 200, UINT64_MAX, false},
	{"the longest messages", CORONET_MESSAGE_MAX, 12, UINT64_MAX, false},
	{"a backlog", 60000, 80, UINT64_MAX, true},
};
#define N_LOADS (sizeof loads / sizeof *loads)

static struct coronet_node *node;
static coronet_group_t group;
static struct coronet_event events[BATCH];
static char message[CORONET_MESSAGE_MAX];
static uint32_t n_members;
static uint64_t n_own, n_other;
static int stat_fd;

static void check(cs_error_t rc, const char *what)
{
	if (rc != CS_OK) {
		(void)fprintf(stderr, "page_faults: %s: %s\n", what, cs_strerror(rc));
		_exit(1);
	}
}

/** Minor and major ones: the fields 10 and 12. */
static unsigned long faults(void)
{
	char text[1024] = "";
	char *field = pread(stat_fd, text, sizeof text - 1, 0) > 0 ? strrchr(text, ')') : NULL;
	unsigned long sum = 0;

	for (int i = 3; i <= 12 && field != NULL; i++) {
		field = strchr(field + 1, ' ');
		sum += field != NULL && (i == 10 || i == 12) ? strtoul(field, NULL, 10) : 0;
	}
	check(field != NULL ? CS_OK : CS_ERR_NOT_EXIST, "the thread's statistics");
	return sum;
}

static void take(void)
{
	size_t n;

	check(coronet_poll(group, events, BATCH, &n), "coronet_poll");
	for (const struct coronet_event *e = events; e < events + n; e++) {
		if (e->type == CORONET_VIEW) {
			n_members = e->view->n_members;
		} else if (e->type == CORONET_MESSAGE) {
			check(e->len != 0 && ((const char *)e->data)[e->len - 1] == 'm'
					? CS_OK
					: CS_ERR_MESSAGE_ERROR,
				"a message");
			++*(e->own ? &n_own : &n_other);
		}
	}
	if (n == 0) {
		(void)sched_yield();
	}
}

static bool try_send(size_t len)
{
	cs_error_t rc = coronet_send(group, message, len, CORONET_AGREED);

	check(rc == CS_ERR_TRY_AGAIN ? CS_OK : rc, "coronet_send");
	return rc == CS_OK;
}

/** Lets the node run for a second or two without taking its events. */
static uint64_t send_unread(const struct load *l)
{
	uint64_t n_sent = 0;

	for (time_t end = time(NULL) + 2; time(NULL) < end; (void)sched_yield()) {
		n_sent += n_sent < l->count && try_send(l->len);
		check(node != NULL ? coronet_node_poll(node) : CS_OK, "coronet_node_poll");
	}
	return n_sent;
}

static void run(const struct load *l)
{
	static uint64_t total;
	uint64_t n_sent = total + (l->has_slow_reader ? send_unread(l) : 0);

	total += l->count;
	while (n_own < total || n_other < total) {
		while (n_sent < total && n_sent - n_own < l->in_flight && try_send(l->len)) {
			n_sent++;
		}
		take();
	}
}

static void join(int argc, char **argv)
{
	cs_error_t rc;

	if (argc == 4) {
		const struct coronet_node_options options = {
			.size = sizeof options, .config_file = argv[2], .engine_dir = argv[3]};
		char why[512] = "";

		check(coronet_node_open(&options, &node, why, sizeof why), why);
	}
	do {
		rc = node != NULL ? coronet_node_join(node, "faults", &group)
				  : coronet_join("faults", &group);
	} while (rc == CS_ERR_TRY_AGAIN);
	check(rc, "the join");
	while (n_members < 2) {
		take();
	}
}

int main(int argc, char **argv)
{
	unsigned long counts[N_LOADS + 1];

	check(argc == 3 || argc == 4 ? CS_OK : CS_ERR_INVALID_PARAM, "the command line");
	stat_fd = open(argc == 3 ? argv[2] : "/proc/thread-self/stat", O_RDONLY | O_CLOEXEC);
	memset(message, 'm', sizeof message);
	memset(events, 0, sizeof events);
	join(argc, argv);
	counts[0] = faults();
	for (size_t i = 0; i < N_LOADS; i++) {
		run(&loads[i]);
		counts[i + 1] = faults();
	}
	for (size_t i = 0; i < N_LOADS; i++) {
		(void)printf("%s: %lu\n", loads[i].name, counts[i + 1] - counts[i]);
	}
	(void)printf("done\n");
	(void)fflush(stdout);
	for (;;) { /* the other member may still need this node */
		take();
	}
}
