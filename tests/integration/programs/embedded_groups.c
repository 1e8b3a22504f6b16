/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * As many groups as a process can have, on one embedded node and in one epoll set. Whichever groups
 * the program sleeps on, the node's timers and the groups' messages wake it. Run by
 * test_embedded.py on a node that is alone. Prints nothing unless a check fails.
 *
 * usage: embedded_groups CONFIGURATION ENGINE_DIRECTORY
 */
#include <coronet/coronet.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>

#define GROUPS      1024u
#define PATIENCE_MS 30000

#define REQUIRE(x) ((x) ? (void)0 : fail(#x, __LINE__))

static coronet_group_t groups[GROUPS];
static int fds[GROUPS];
static unsigned n_messages;

static void fail(const char *text, int line)
{
	printf("line %d: %s does not hold (%m)\n", line, text);
	exit(1); /* NOLINT(concurrency-mt-unsafe): the node's threads never call it */
}

static void drain(unsigned i)
{
	struct coronet_event e;

	for (size_t n = 1; n != 0;) {
		REQUIRE(coronet_poll(groups[i], &e, 1, &n) == CS_OK);
		n_messages += n != 0 && e.type == CORONET_MESSAGE;
	}
}

/** Sleeps on the set, and polls only the groups that it names. */
static void serve(int set)
{
	struct epoll_event ready[64];
	const int n = epoll_wait(set, ready, 64, PATIENCE_MS);

	REQUIRE(n > 0);
	for (int i = 0; i < n; i++) {
		drain(ready[i].data.u32);
	}
}

/** Only the node's timers can end this sleep. */
static void sleep_on_one(unsigned i)
{
	struct pollfd p = {.fd = fds[i], .events = POLLIN};

	do {
		drain(i);
	} while (poll(&p, 1, 0) != 0);
	REQUIRE(poll(&p, 1, PATIENCE_MS) == 1);
}

/** Among 50 groups, any descriptor stands for the node. */
static void sleep_behind_others(void)
{
	struct pollfd p = {.fd = fds[0], .events = POLLIN};

	do {
		for (unsigned i = 0; i < 50; i++) {
			drain(i);
		}
	} while (poll(&p, 1, 0) != 0);
	REQUIRE(poll(&p, 1, PATIENCE_MS) == 1);
}

static void join_all(struct coronet_node *node, int set)
{
	for (unsigned i = 0; i < GROUPS; i++) {
		struct epoll_event e = {.events = EPOLLIN, .data.u32 = i};
		char name[16];

		(void)snprintf(name, sizeof name, "group%u", i);
		REQUIRE(coronet_node_join(node, name, &groups[i]) == CS_OK);
		REQUIRE(coronet_fd(groups[i], &fds[i]) == CS_OK);
		REQUIRE(epoll_ctl(set, EPOLL_CTL_ADD, fds[i], &e) == 0);
		drain(i);
	}
}

int main(int argc, char **argv)
{
	struct coronet_node_options options = {.size = sizeof options, .node_id = 1};
	const int set = epoll_create1(EPOLL_CLOEXEC);
	struct coronet_node *node;
	struct rlimit files;

	REQUIRE(argc == 3 && set >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0);
	files.rlim_cur = files.rlim_max;
	REQUIRE(setrlimit(RLIMIT_NOFILE, &files) == 0);
	options.config_file = argv[1];
	options.engine_dir = argv[2];
	REQUIRE(coronet_node_open(&options, &node, NULL, 0) == CS_OK);
	join_all(node, set);
	for (unsigned i = 0; i < GROUPS; i++) {
		REQUIRE(coronet_send(groups[i], "hello", 5, CORONET_SAFE) == CS_OK);
	}
	drain(0);
	while (n_messages < GROUPS) {
		serve(set);
	}
	sleep_on_one(GROUPS / 2);
	sleep_behind_others();
	/* The groups that were polled last leave, and the others take the node over unasked. */
	for (unsigned i = 0; i < GROUPS; i++) {
		drain(i);
	}
	for (unsigned i = GROUPS / 2; i < GROUPS; i++) {
		REQUIRE(coronet_leave(groups[i]) == CS_OK);
	}
	REQUIRE(coronet_node_poll(node) == CS_OK && coronet_node_fd(node, &(int){0}) == CS_OK);
	serve(set);
	REQUIRE(coronet_node_close(node) == CS_OK);
	for (unsigned i = 0; i < GROUPS / 2; i++) {
		REQUIRE(coronet_leave(groups[i]) == CS_OK);
	}
	return 0;
}
