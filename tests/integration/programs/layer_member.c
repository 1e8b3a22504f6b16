/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A member that uses all of ipc-shm/lib/coronet/group_layer.h, in an epoll loop that registers
 * coronet_fd() once. It answers each line of standard input with one line:
 *
 *   status        NAME=VALUE words; pN is the latest progress of node N's member
 *   publish N     publishes the next N numbers, one after the other
 *   sessions N    adds so many sessions and clients to its report
 *   send N LEN    sends N messages
 *   raw KIND BYTE...
 *                 sends one message of a layer's kind
 *   direct N LEN [NODE]
 *                 sends N datagrams to all other members, or to those of a node; LEN 0: the
 * longest. In the status, dN counts those that came from node N report STATE IS_COPY ID REPLICAS
 * INDEX LAG ROLLBACKS [WHY] reports so from now on; as a durable replica among 1 to REPLICAS if ID
 * is not 0
 *
 * usage: layer_member GROUP [CONFIGURATION ENGINE_DIRECTORY]   the latter for an embedded node
 */
#include "ipc-shm/lib/coronet/group_layer.h"
#include "rings/base/clock.h"

#include <coronet/node.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#define NODES 8u
#define WORDS (CN_NATIVE_PROGRESS_MAX / sizeof(uint64_t))

static coronet_group_t handle;
static struct cn_group *group;
static struct cn_replica_report report;

static struct {
	uint32_t members;
	uint32_t n_others;
	struct coronet_member others[CN_NATIVE_DIRECT_TO_MAX];
	uint64_t datagrams[NODES];
	char boundaries[256]; /**< a letter each */
	uint64_t progress[NODES];
	uint64_t n_progress;
	uint64_t n_wrong; /**< records and datagrams that were torn, and records that were old */
	uint64_t n_messages;
	uint64_t n_rejoins;
} seen;

static uint64_t own_progress;
static uint64_t n_to_publish;
static uint64_t n_to_send;
static size_t message_len;

static struct {
	uint64_t left;
	size_t len;
	uint32_t node;
} burst;

static void need(bool holds, const char *what)
{
	if (!holds) {
		(void)fprintf(stderr, "layer_member: %s failed\n", what);
		_exit(1);
	}
}

static void take_progress(const struct coronet_event *ev)
{
	const uint64_t *record = ev->data;
	uint64_t *latest = &seen.progress[ev->sender.node % NODES];

	for (size_t i = 0; i < WORDS; i++) {
		seen.n_wrong += ev->len != CN_NATIVE_PROGRESS_MAX || record[i] != record[0];
	}
	seen.n_wrong += record[0] < *latest;
	*latest = record[0];
	seen.n_progress++;
}

/** A datagram has its length, and then bytes that count up. */
static void take_datagram(const struct coronet_event *ev)
{
	const uint8_t *bytes = ev->data;

	seen.n_wrong += (uintptr_t)bytes % 8 != 0 || *(const uint64_t *)ev->data != ev->len;
	for (size_t i = sizeof(uint64_t); i < ev->len; i++) {
		seen.n_wrong += bytes[i] != (uint8_t)i;
	}
	seen.datagrams[ev->sender.node % NODES]++;
}

static void send_datagrams(void)
{
	static uint8_t bytes[65536];
	struct coronet_member to[CN_NATIVE_DIRECT_TO_MAX];
	uint64_t len = CN_MAX(burst.len != 0 ? burst.len : cn_group_direct_max(group), sizeof len);
	const struct cn_group_datagram d = {&len, sizeof len, bytes + sizeof len, len - sizeof len};
	uint32_t n = 0;

	for (size_t i = 0; i < len; i++) {
		bytes[i] = (uint8_t)i;
	}
	for (uint32_t i = 0; i < seen.n_others; i++) {
		if (burst.node == 0 || burst.node == seen.others[i].node) {
			to[n++] = seen.others[i];
		}
	}
	while (burst.left != 0 && cn_group_send_direct(group, to, n, &d)) {
		burst.left--;
	}
	cn_group_flush_direct(group);
}

static void list_others(const struct coronet_view *view)
{
	seen.n_others = 0;
	for (uint32_t i = 0; i < CN_MIN(view->n_members, CN_NATIVE_DIRECT_TO_MAX); i++) {
		if (memcmp(&view->members[i], &group->link.self, sizeof group->link.self) != 0) {
			seen.others[seen.n_others++] = view->members[i];
		}
	}
}

static void take(const struct coronet_event *ev)
{
	size_t n = strlen(seen.boundaries);

	if (ev->type == CORONET_VIEW) {
		seen.members = ev->view->n_members;
		list_others(ev->view);
		for (uint32_t i = 0; i < ev->view->n_left; i++) {
			seen.progress[ev->view->left[i].node % NODES] = 0;
		}
	} else if (ev->type == CORONET_MESSAGE) {
		seen.n_messages++;
	} else if (ev->type == CN_GROUP_EVENT_PROGRESS) {
		take_progress(ev);
	} else if (ev->type == CN_GROUP_EVENT_DIRECT) {
		take_datagram(ev);
	} else if (n + 1 < sizeof seen.boundaries) {
		seen.boundaries[n] = ev->type == CN_GROUP_EVENT_REGULAR ? 'R' : 'T';
	}
}

static void publish(void)
{
	uint64_t record[WORDS];

	for (size_t i = 0; i < WORDS; i++) {
		record[i] = own_progress;
	}
	cn_group_publish(group, record, sizeof record);
}

static void rejoin(void)
{
	if (cn_group_rejoin(group) != CS_OK) {
		seen.members = 0;
		return;
	}
	seen.n_rejoins++;
	memset(seen.progress, 0, sizeof seen.progress);
	if (own_progress != 0) {
		publish();
	}
}

/** @return events that it has handled */
static size_t turn(void)
{
	static const uint8_t zeros[65536];
	struct coronet_event events[64];
	cn_ns now = cn_clock_now();
	size_t n;

	if (n_to_publish != 0) {
		n_to_publish--;
		own_progress++;
		publish();
	}
	if (burst.left != 0) {
		send_datagrams();
	}
	if (n_to_send != 0 && coronet_send(handle, zeros, CN_MIN(message_len, sizeof zeros),
				      CORONET_AGREED) == CS_OK) {
		n_to_send--;
	}
	if (report.state != 0 && cn_group_report_due(group, report.state + report.index, now)) {
		cn_group_report(group, &report, now);
	}
	if (coronet_poll(handle, events, CN_ARRAY_LEN(events), &n) != CS_OK) {
		rejoin();
		return group->detached ? 0 : 1;
	}
	for (size_t i = 0; i < n; i++) {
		take(&events[i]);
	}
	return n;
}

static void print_status(void)
{
	printf("members=%u boundaries=%s direct=%d events=%" PRIu64 " wrong=%" PRIu64
	       " messages=%" PRIu64 " rejoins=%" PRIu64 " own=%" PRIu64,
		seen.members, seen.boundaries, group->progress.bypasses_order, seen.n_progress,
		seen.n_wrong, seen.n_messages, seen.n_rejoins, own_progress);
	for (uint32_t i = 1; i < NODES; i++) {
		printf(" p%u=%" PRIu64 " d%u=%" PRIu64, i, seen.progress[i], i, seen.datagrams[i]);
	}
	printf(" longest=%zu unsent=%" PRIu64, cn_group_direct_max(group), burst.left);
}

static uint64_t number(char **rest)
{
	return strtoull(*rest, rest, 10);
}

static void set_report(char *rest)
{
	report = (struct cn_replica_report){0};
	report.state = (uint8_t)number(&rest);
	report.is_copy = number(&rest) != 0;
	report.id = (uint32_t)number(&rest);
	report.replicas = (uint8_t)number(&rest);
	report.index = number(&rest);
	report.lag = number(&rest);
	report.rollbacks = number(&rest);
	report.durable = report.id != 0;
	report.loaded = report.state == CN_REPLICA_REPORT_LOADING ? 300000000 : 0;
	report.disk_bytes = report.durable ? 128 * report.index : 0;
	report.disk_free = report.durable ? 50000000000 : 0;
	report.clock_ns = report.durable; /* a durable replica always has a clock */
	for (uint32_t i = 0; i < report.replicas; i++) {
		report.voters[i] = i + 1;
	}
	(void)snprintf(report.why, sizeof report.why, "%s", rest + strspn(rest, " "));
	report.reason = report.why[0] != '\0';
}

static bool send_raw(char *rest)
{
	const uint8_t kind = (uint8_t)number(&rest);
	uint8_t bytes[128];
	size_t len = 0;
	void *buf;

	while (*rest != '\0' && len < sizeof bytes) {
		bytes[len++] = (uint8_t)number(&rest);
	}
	if (cn_group_claim(group, kind, len, &buf) != CS_OK) {
		return false;
	}
	memcpy(buf, bytes, len);
	return cn_group_commit(group, len, CORONET_AGREED) == CS_OK;
}

/** The test sends the next command only after the answer, so one read has one line. */
static bool obey(void)
{
	char line[512] = {0};
	char *rest;

	if (read(STDIN_FILENO, line, sizeof line - 1) <= 0) {
		return false;
	}
	line[strcspn(line, "\n")] = '\0';
	rest = line + strcspn(line, " ");
	if (strncmp(line, "publish ", 8) == 0) {
		n_to_publish += number(&rest);
	} else if (strncmp(line, "send ", 5) == 0) {
		n_to_send += number(&rest);
		message_len = number(&rest);
	} else if (strncmp(line, "direct ", 7) == 0) {
		burst.left += number(&rest);
		burst.len = number(&rest);
		burst.node = (uint32_t)number(&rest);
	} else if (strncmp(line, "raw ", 4) == 0) {
		if (!send_raw(rest)) {
			return false;
		}
	} else if (strncmp(line, "report ", 7) == 0) {
		set_report(rest);
	} else if (strncmp(line, "sessions ", 9) == 0) {
		report.service.state = CN_SERVICE_BEGUN;
		report.service.sessions = report.service.clients = (uint32_t)number(&rest);
	} else if (line[0] == '\0') {
		return true; /* the end of a line that came in two parts */
	}
	print_status();
	printf("\n");
	return fflush(stdout) == 0;
}

static void join(int argc, char **argv)
{
	struct coronet_node_options options = {.size = sizeof options};
	struct coronet_node *node;
	char why[512] = "";

	if (argc == 4) {
		options.config_file = argv[2];
		options.engine_dir = argv[3];
		need(coronet_node_open(&options, &node, why, sizeof why) == CS_OK, why);
		need(coronet_node_join(node, argv[1], &handle) == CS_OK, "the join");
	} else {
		need(argc == 2 && coronet_join(argv[1], &handle) == CS_OK, "the join");
	}
	group = cn_group_get(handle);
	need(cn_group_options(group, CN_GROUP_BOUNDARIES | CN_GROUP_PROGRESS | CN_GROUP_DIRECT |
					     CN_GROUP_NO_BACKPRESSURE) == CS_OK,
		"setting the options");
}

static void watch(int epfd, int fd)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.fd = fd};

	need(epoll_ctl(epfd, EPOLL_CTL_ADD, fd, &ev) == 0, "epoll_ctl");
}

int main(int argc, char **argv)
{
	int epfd = epoll_create1(EPOLL_CLOEXEC);
	int fd = -1;

	join(argc, argv);
	need(coronet_fd(handle, &fd) == CS_OK, "coronet_fd");
	watch(epfd, fd);
	watch(epfd, STDIN_FILENO);
	for (;;) {
		bool busy = turn() != 0 || n_to_publish != 0 || burst.left != 0;
		bool has_timer = group->detached || report.state != 0 || n_to_send != 0;
		struct epoll_event ready[2];
		int n = epoll_wait(epfd, ready, 2, busy ? 0 : has_timer ? 20 : -1);

		for (int i = 0; i < n; i++) {
			if (ready[i].data.fd == STDIN_FILENO && !obey()) {
				return coronet_leave(handle) == CS_OK ? 0 : 1;
			}
		}
	}
}
