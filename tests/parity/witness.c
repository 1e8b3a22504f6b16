/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints what a cluster program is told, and with a group writes to that twice a second. It ends
 * with its daemon. Each line begins with the wall clock, which guests share with their host.
 *
 *     witness [GROUP]
 *
 *     TIME quorum QUORATE RING NODE...    the quorum and the ring's members
 *     TIME group NODE...                  the group's members
 *     TIME wrote                          an own message was delivered
 */
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>

#define WRITE_MS 500
#define RETRY_MS 100

static unsigned int own_node;

static double now(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_REALTIME, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void on_quorum(
	quorum_handle_t handle, uint32_t quorate, uint64_t ring, uint32_t n, uint32_t *nodes)
{
	(void)handle;
	printf("%.3f quorum %u %" PRIu64, now(), quorate, ring);
	for (uint32_t i = 0; i < n; i++) {
		printf(" %u", nodes[i]);
	}
	printf("\n");
}

static void on_group(cpg_handle_t handle, const struct cpg_name *name,
	const struct cpg_address *members, size_t n, const struct cpg_address *left, size_t n_left,
	const struct cpg_address *joined, size_t n_joined)
{
	(void)handle, (void)name, (void)left, (void)n_left, (void)joined, (void)n_joined;
	printf("%.3f group", now());
	for (size_t i = 0; i < n; i++) {
		printf(" %u", members[i].nodeid);
	}
	printf("\n");
}

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t node,
	uint32_t pid, void *data, size_t len)
{
	(void)handle, (void)name, (void)pid, (void)data, (void)len;
	if (node == own_node) {
		printf("%.3f wrote\n", now());
	}
}

static void follow(quorum_handle_t quorum, cpg_handle_t cpg, struct cpg_name *name)
{
	struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
	const struct iovec message = {name->value, name->length};
	cs_error_t joined = name->length != 0 ? CS_ERR_TRY_AGAIN : CS_ERR_NOT_EXIST;
	double write_at = 0;

	if (quorum_fd_get(quorum, &fds[0].fd) != CS_OK || cpg_fd_get(cpg, &fds[1].fd) != CS_OK) {
		return;
	}
	while (quorum_dispatch(quorum, CS_DISPATCH_ALL) == CS_OK &&
		cpg_dispatch(cpg, CS_DISPATCH_ALL) == CS_OK) {
		if (joined == CS_ERR_TRY_AGAIN) {
			joined = cpg_join(cpg, name);
		} else if (joined == CS_OK && now() >= write_at) {
			write_at = now() + WRITE_MS / 1e3;
			(void)cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &message, 1); /* or no line */
		}
		(void)poll(fds, 2, WRITE_MS);
	}
}

int main(int argc, char **argv)
{
	quorum_callbacks_t quorum_callbacks = {on_quorum};
	cpg_callbacks_t cpg_callbacks = {on_message, on_group};
	const char *group = argc > 1 ? argv[1] : "";
	struct cpg_name name = {0};
	quorum_handle_t quorum;
	cpg_handle_t cpg;
	uint32_t type;

	if (argc > 2 || strlen(group) > sizeof name.value) {
		(void)fputs("usage: witness [GROUP]\n", stderr);
		return 2;
	}
	name.length = (uint32_t)strlen(group);
	memcpy(name.value, group, name.length);
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	while (quorum_initialize(&quorum, &quorum_callbacks, &type) != CS_OK) {
		(void)poll(NULL, 0, RETRY_MS);
	}
	while (cpg_initialize(&cpg, &cpg_callbacks) != CS_OK) {
		(void)poll(NULL, 0, RETRY_MS);
	}
	while (cpg_local_get(cpg, &own_node) != CS_OK ||
		quorum_trackstart(quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK) {
		(void)poll(NULL, 0, RETRY_MS);
	}
	follow(quorum, cpg, &name);
	return 1;
}
