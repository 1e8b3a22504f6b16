/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group of libcoronet as a contender of stream.h: through the host's daemon, or with the options
 * conf and engines on an embedded node. Unlike the other contenders it orders all messages, and
 * delivers each to its sender too. The option node names the local node, which also makes the
 * kernel loop its multicasts back, for other nodes on the same host. The option watcher is the path
 * of coronet-watch. With the option safe, messages are SAFE.
 */
#include "perf/stream/stream.h"

#include <coronet/coronet.h>

/** More than a flood sends between two polls, or its sender would never catch up with its own. */
#define BATCH    512u
#define SLEEP_MS 10

static coronet_group_t group;
static uint32_t n_members;
static enum coronet_guarantee guarantee;

static void check(cs_error_t rc, const char *call)
{
	if (rc != CS_OK) {
		stream_fail(call, cs_strerror(rc));
	}
}

static void join(void)
{
	struct coronet_node_options options = {.size = sizeof options,
		.config_file = stream_option("conf"),
		.node_id = stream_option("node") != NULL ? stream_number("node") : 0,
		.engine_dir = stream_option("engines"),
		.watcher = stream_option("watcher") != NULL,
		.watcher_program = stream_option("watcher")};
	struct coronet_node *node;
	char why[512];

	if (options.config_file == NULL) {
		check(coronet_join("stream", &group), "coronet_join");
	} else if (coronet_node_open(&options, &node, why, sizeof why) == CS_OK) {
		cs_error_t rc;

		/* On memif there is no link, and so no ring, until the peer has started. Under
		 * valgrind that can take longer than a join waits. */
		do {
			rc = coronet_node_join(node, "stream", &group);
		} while (rc == CS_ERR_TRY_AGAIN);
		check(rc, "coronet_node_join");
	} else {
		stream_fail("coronet_node_open", why);
	}
}

void contender_open(void)
{
	guarantee = stream_option("safe") != NULL ? CORONET_SAFE : CORONET_AGREED;
	join();
	while (n_members < stream_number("hosts")) {
		if (!contender_poll()) {
			contender_sleep();
		}
	}
}

bool contender_send(const void *data, size_t len)
{
	cs_error_t rc = coronet_send(group, data, len, guarantee);

	check(rc == CS_ERR_TRY_AGAIN ? CS_OK : rc, "coronet_send");
	return rc == CS_OK;
}

bool contender_poll(void)
{
	static struct coronet_event events[BATCH];
	size_t n;

	check(coronet_poll(group, events, BATCH, &n), "coronet_poll");
	for (const struct coronet_event *e = events; e < events + n; e++) {
		if (e->type == CORONET_VIEW) {
			if (e->view->n_members < n_members && stream_number("host") == 1) {
				stream_fail("the group", "a host has left, and would never answer");
			}
			n_members = e->view->n_members;
		} else if (e->type == CORONET_MESSAGE && !e->own) {
			stream_received(e->data, e->len);
		}
	}
	return n != 0;
}

void contender_sleep(void)
{
	(void)coronet_wait(group, SLEEP_MS); /* the next poll reports an error */
}
