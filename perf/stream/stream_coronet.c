/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group of libcoronet as a contender of stream.h: through the host's daemon, or with the options
 * conf and engines on an embedded node. Unlike the other contenders it orders all messages, and
 * delivers each to its sender too. The option node names the local node, which also makes the
 * kernel loop its multicasts back, for other nodes on the same host. The option watcher is the path
 * of coronet-watch. With the option safe, messages are SAFE. The option confirmed of arrivals.h
 * needs that, and a quorum.provider: a message that comes back unconfirmed ends its sender.
 */
#include "perf/stream/background.h"
#include "perf/stream/stream.h"

#include <coronet/coronet.h>

/** More than a flood sends between two polls, or its sender would never catch up with its own. */
#define BATCH    512u
#define SLEEP_MS 10

struct group {
	coronet_group_t handle;
	uint32_t n_members;
	bool confirms;
};

static struct coronet_node *node; /* NULL: the groups are the daemon's */
static struct group timed, background;
static bool has_background, needs_confirmed;
static enum coronet_guarantee guarantee;

static void check(cs_error_t rc, const char *call)
{
	if (rc != CS_OK) {
		stream_fail(call, cs_strerror(rc));
	}
}

static void open_node(void)
{
	struct coronet_node_options options = {.size = sizeof options,
		.config_file = stream_option("conf"),
		.node_id = stream_option("node") != NULL ? stream_number("node") : 0,
		.engine_dir = stream_option("engines"),
		.watcher = stream_option("watcher") != NULL,
		.watcher_program = stream_option("watcher")};
	char why[512];

	if (coronet_node_open(&options, &node, why, sizeof why) != CS_OK) {
		stream_fail("coronet_node_open", why);
	}
}

static void join(struct group *g, const char *name)
{
	cs_error_t rc;

	/* On memif there is no link, and so no ring, until the peer has started. Under valgrind
	 * that can take longer than a join waits. */
	do {
		rc = node != NULL ? coronet_node_join(node, name, &g->handle)
				  : coronet_join(name, &g->handle);
	} while (node != NULL && rc == CS_ERR_TRY_AGAIN);
	check(rc, "joining a group");
	while (g->n_members < stream_number("hosts") || (needs_confirmed && !g->confirms)) {
		if (!contender_poll()) {
			contender_sleep();
		}
	}
}

static bool send_to(const struct group *g, const void *data, size_t len)
{
	cs_error_t rc = coronet_send(g->handle, data, len, guarantee);

	check(rc == CS_ERR_TRY_AGAIN ? CS_OK : rc, "coronet_send");
	return rc == CS_OK;
}

static bool send_background(const void *data, size_t len)
{
	return send_to(&background, data, len);
}

void contender_open(void)
{
	guarantee = stream_option("safe") != NULL ? CORONET_SAFE : CORONET_AGREED;
	needs_confirmed = stream_option("confirmed") != NULL;
	if (stream_option("conf") != NULL) {
		open_node();
	}
	join(&timed, "stream");
	has_background = stream_option("background") != NULL;
	if (has_background) {
		join(&background, "background");
		background_open(send_background);
	}
}

bool contender_send(const void *data, size_t len)
{
	return send_to(&timed, data, len);
}

static inline bool poll_group(struct group *g, void (*received)(const void *data, size_t len))
{
	static struct coronet_event events[BATCH];
	size_t n;

	check(coronet_poll(g->handle, events, BATCH, &n), "coronet_poll");
	for (const struct coronet_event *e = events; e < events + n; e++) {
		if (e->type == CORONET_VIEW) {
			if (e->view->n_members < g->n_members && stream_number("host") == 1) {
				stream_fail("the group", "a host has left, and would never answer");
			}
			g->n_members = e->view->n_members;
			g->confirms = e->view->confirms;
		} else if (e->type == CORONET_MESSAGE && !e->own) {
			received(e->data, e->len);
		} else if (needs_confirmed && e->type == CORONET_MESSAGE && g == &timed) {
			if (!e->confirmed) {
				stream_fail("a message of its own", "delivered, but not confirmed");
			}
			stream_confirmed(e->data);
		}
	}
	return n != 0;
}

bool contender_poll(void)
{
	bool has_worked = has_background && poll_group(&background, background_received);

	return poll_group(&timed, stream_received) || has_worked;
}

void contender_sleep(void)
{
	(void)coronet_wait(timed.handle, SLEEP_MS); /* the next poll reports an error */
}
