/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One of two embedded nodes, spinning on a CPU of its own. They do COUNT round trips, then the
 * first sends FLOOD messages as fast as it can. Both check that they get all of those, in order.
 * The first prints the figures as two lines of JSON.
 *
 * usage: node-load first|second COUNT FLOOD CONFIGURATION ENGINE_DIRECTORY
 */
#include "perf/embedded/pingpong.h"
#include "rings/base/clock.h"

#include <coronet/coronet.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>

/** Events taken by one poll, and messages sent between two. */
#define BATCH 256u
/** How long the other node may take to come, and a flood to make progress. */
#define PATIENCE CN_SEC(20)

static coronet_group_t group;
static struct coronet_event events[BATCH];
static size_t n_events;
static size_t next_event;

static void check(cs_error_t err, const char *call)
{
	char why[64];

	if (err != CS_OK) {
		(void)snprintf(why, sizeof why, "%s: error %d", call, err);
		pingpong_give_up(why);
	}
}

static void log_line(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	if (priority <= LOG_WARNING) {
		(void)fprintf(stderr, "[%s] %s\n", subsystem, text);
	}
}

/** @return the next event; NULL: one poll has found none */
static inline const struct coronet_event *next(void)
{
	if (next_event == n_events) {
		next_event = 0;
		check(coronet_poll(group, events, BATCH, &n_events), "coronet_poll");
	}
	return next_event < n_events ? &events[next_event++] : NULL;
}

void pingpong_send(const struct pingpong_message *m)
{
	check(coronet_send(group, m, sizeof *m, CORONET_AGREED), "coronet_send");
}

bool pingpong_receive(struct pingpong_message *ret)
{
	const struct coronet_event *e = next();

	if (e == NULL || e->type != CORONET_MESSAGE || e->own) {
		return false;
	}
	memcpy(ret, e->data, sizeof *ret);
	return true;
}

static void wait_for_peer(void)
{
	for (cn_ns deadline = cn_clock_now() + PATIENCE; cn_clock_now() < deadline;) {
		const struct coronet_event *e = next();
		if (e != NULL && e->type == CORONET_VIEW && e->view->n_members == 2) {
			return;
		}
	}
	pingpong_give_up("the other node does not join");
}

/** Writes messages in place until the batch or the queue is full. @return the next number */
static uint64_t send_batch(uint64_t seq, uint64_t count)
{
	for (uint32_t i = 0; i < BATCH && seq < count; i++) {
		void *buf;
		cs_error_t err = coronet_claim(group, sizeof(struct pingpong_message), &buf);
		if (err == CS_ERR_TRY_AGAIN) {
			break;
		}
		check(err, "coronet_claim");
		*(struct pingpong_message *)buf = (struct pingpong_message){.seq = seq++};
		check(coronet_commit(group, sizeof(struct pingpong_message), CORONET_AGREED),
			"coronet_commit");
	}
	return seq;
}

/** Takes all events that wait. @return the number that is due next */
static uint64_t receive_all(bool first, uint64_t seq, uint64_t count)
{
	do {
		const struct coronet_event *e = next();
		uint64_t got;
		if (e == NULL || e->type != CORONET_MESSAGE || e->own != first) {
			continue;
		}
		got = ((const struct pingpong_message *)e->data)->seq;
		if (got != seq && got != UINT64_MAX) { /* that is the end of the ping-pong */
			pingpong_give_up("a message is missing or out of order");
		}
		seq += got == seq;
	} while (seq < count && (next_event < n_events || n_events == BATCH));
	return seq;
}

/** The time runs until the first node hears that the second has everything. */
static void flood(bool first, uint64_t count)
{
	struct pingpong_message done = {.seq = count};
	cn_ns began = cn_clock_now();
	uint64_t sent = first ? 0 : count;

	for (uint64_t got = 0; got < count;) {
		uint64_t before = got;
		sent = send_batch(sent, count);
		got = receive_all(first, got, count);
		if (got == before && cn_clock_now() > began + PATIENCE + CN_US(count)) {
			pingpong_give_up("the flood does not end");
		}
	}
	if (!first) {
		pingpong_send(&done);
		return;
	}
	while (!pingpong_receive(&done) || done.seq != count) {
		if (cn_clock_now() > began + PATIENCE + CN_US(count)) {
			pingpong_give_up("the other node has not got the flood");
		}
	}
	(void)printf("{\"messages_per_s\": %.0f}\n",
		(double)count * 1e9 / (double)(cn_clock_now() - began));
}

int main(int argc, char **argv)
{
	struct coronet_node_options options = {.size = sizeof options, .log = log_line};
	struct coronet_node *node;
	char why[512];
	bool first;

	if (argc != 6) {
		pingpong_give_up(
			"usage: node-load first|second COUNT FLOOD CONFIGURATION ENGINE_DIRECTORY");
	}
	first = strcmp(argv[1], "first") == 0;
	options.node_id = first ? 1 : 2;
	options.config_file = argv[4];
	options.engine_dir = argv[5];
	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		pingpong_give_up(why);
	}
	pingpong_pin(first);
	check(coronet_node_join(node, "load", &group), "coronet_node_join");
	wait_for_peer();
	pingpong_run(first, pingpong_count(argv[2]));
	flood(first, pingpong_count(argv[3]));
	(void)fflush(stdout);
	check(coronet_leave(group), "coronet_leave");
	check(coronet_node_close(node), "coronet_node_close");
	return 0;
}
