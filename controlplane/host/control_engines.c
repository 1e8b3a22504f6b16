/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does for engines: hands notes and answers on, and finds memory for their
 * tables. An engine that waits for memory delivers nothing, so what could not be had is tried for
 * again until it is.
 */
#include "controlplane/engines/ring_storage.h"
#include "controlplane/host/control_internal.h"

#include "controlplane/engines/quorum_keys.h"
#include "controlplane/engines/ring_storage.h"
#include "controlplane/log/log.h"
#include "dataplane/core/idle.h"
#include "rings/base/clock.h"
#include "rings/base/prefault.h"

#include <sys/epoll.h>

/** Memory that an engine wants and that could not be had is tried again after so long. */
#define GROW_RETRY CN_MS(100)

/**
 * An engine gets what it asked for; until then it delivers nothing. What cannot be had now is tried
 * for again.
 */
static void give_memory(struct cn_control *c, uint32_t idx)
{
	struct cn_control_grow *g = &c->grow[idx];
	struct cn_channel_item it = {
		.kind = CN_PLANES_CMD_GROW, .grow = {.engine = idx, .bytes = g->bytes}};

	if (g->mem == NULL) {
		g->mem = cn_loader_alloc(c->planes.loader, idx, g->bytes);
	}
	if (g->mem != NULL && c->prefaulted != 0) {
		(void)cn_prefault(g->mem, g->bytes, true);
	}
	it.grow.mem = g->mem;
	if (g->mem != NULL && cn_channel_command(c->planes.channel, &it)) {
		*g = (struct cn_control_grow){0};
		return;
	}
	if (c->grow_at == CN_NEVER) {
		cn_log(CN_LOG_SERV, LOG_CRIT,
			"Engine %s: cannot allocate %zu bytes; message delivery is suspended until "
			"it can. Free memory on this host.",
			cn_loader_get(c->planes.loader, idx)->engine->name, g->bytes);
	}
	c->grow_at = c->now + GROW_RETRY;
}

void cn_control_engines_event(struct cn_control *c, const struct cn_channel_item *it)
{
	if (it->kind == CN_PLANES_EVT_NOTES) {
		cn_loader_drain(c->planes.loader);
	} else {
		c->grow[it->grow.engine].bytes = it->grow.bytes;
		give_memory(c, it->grow.engine);
	}
}

void cn_control_engines_retry(struct cn_control *c)
{
	bool due = false;

	for (uint32_t i = 0; i < CN_SERVICES_MAX; i++) {
		if (c->grow[i].bytes != 0) {
			give_memory(c, i);
			due = due || c->grow[i].bytes != 0;
		}
	}
	if (!due) {
		c->grow_at = CN_NEVER;
		cn_log(CN_LOG_SERV, LOG_NOTICE,
			"Engine memory was allocated: message delivery has resumed.");
	}
}

static void engine_notes(void *env)
{
	struct cn_control *c = env;
	bool sent = cn_core_event(
		c->planes.core, &(struct cn_channel_item){.kind = CN_PLANES_EVT_NOTES});

	cn_assert(sent); /* the channel keeps room for such calls */
}

static bool engine_want(void *env, uint32_t idx, size_t bytes)
{
	struct cn_control *c = env;

	return cn_core_event(c->planes.core, &(struct cn_channel_item){.kind = CN_PLANES_EVT_WANT,
						     .grow = {.engine = idx, .bytes = bytes}});
}

static void engine_reply(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	struct cn_control *c = env;

	cn_server_reply(c->server, client, error, data, len);
}

static void engine_log(void *env, int priority, const char *text)
{
	(void)env;
	cn_log(CN_LOG_SERV, priority, "%s", text);
}

static cn_ns engine_now(void *env)
{
	const struct cn_control *c = env;

	return c->now;
}

/** Edge-triggered, so that nobody has to read the eventfd. */
static int engine_wake_on(void *env, int eventfd)
{
	const struct cn_control *c = env;
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.u32 = CN_CONTROL_OFFICE};

	return epoll_ctl(c->epfd, EPOLL_CTL_ADD, eventfd, &ev) == 0 ? 0 : -errno;
}

/** The loop stops once the engine's call is over: it may be in the middle of a client's request. */
static void engine_stop(void *env, int status)
{
	struct cn_control *c = env;

	if (!c->stop_wanted && c->stage == CN_CONTROL_RUNNING) {
		c->stop_wanted = true;
		c->exit_status = (enum cn_exit_status)status;
	}
}

static bool engine_send(void *env, const struct cn_loader_msg *m)
{
	struct cn_control *c = env;

	return c->office != NULL && cn_office_send(c->office, m);
}

static bool engine_sync_send(void *env, const struct cn_loader_msg *m)
{
	struct cn_control *c = env;

	return c->office != NULL && cn_office_sync_send(c->office, m);
}

static void engine_sync_done(void *env, uint16_t service)
{
	struct cn_control *c = env;

	if (c->office != NULL) {
		cn_office_sync_done(c->office, service);
	}
}

void cn_control_engines_stopping(struct cn_control *c)
{
	for (uint32_t i = 0; i < cn_loader_count(c->planes.loader); i++) {
		const struct cn_loader_engine *e = cn_loader_get(c->planes.loader, i);
		if (e->engine->control != NULL && e->engine->control->stopping != NULL) {
			e->engine->control->stopping(e->e);
		}
	}
}

static bool same_rule(const struct cn_quorum_rule *a, const struct cn_quorum_rule *b)
{
	return a->ring_seq == b->ring_seq && a->needed == b->needed &&
	       a->own_votes == b->own_votes && a->device_votes == b->device_votes &&
	       a->tie_node == b->tie_node && a->wait_for_all == b->wait_for_all &&
	       a->may_split == b->may_split && a->contested == b->contested &&
	       a->quorate == b->quorate;
}

void cn_control_engines_quorum(struct cn_control *c)
{
	const struct cn_quorum *quorum = cn_loader_quorum(c->planes.loader);
	struct cn_map *keys = cn_cmap_store_map(c->keys);
	struct cn_channel_item it = {.kind = CN_CMD_QUORATE,
		.quorum_rule = {.ring_seq = (uint32_t)quorum->view.ring_seq,
			.needed = cn_map_u32(keys, CN_KEY_NEEDED_VOTES, 0),
			.own_votes = cn_map_u32(keys, CN_KEY_OWN_VOTES, 0),
			.device_votes = cn_map_u32(keys, CN_KEY_DEVICE_VOTES, 0),
			.tie_node = cn_map_u32(keys, CN_KEY_TIE_NODE, 0),
			.wait_for_all = cn_map_u32(keys, CN_KEY_WAITS_FOR_ALL, 0) != 0,
			.may_split = cn_map_u32(keys, CN_KEY_MAY_SPLIT, 0) != 0,
			.contested = cn_map_u32(keys, CN_KEY_CONTESTED, 0) != 0,
			.quorate = cn_loader_has_votes(c->planes.loader)}};

	/* Until a provider has seen its first ring, `quorate` is only the default. */
	it.quorum_rule.quorate &= it.quorum_rule.needed == 0 || quorum->view.n_members != 0;
	/* A full channel is tried again in the next turn. */
	if (!same_rule(&it.quorum_rule, &c->quorum_rule) &&
		cn_channel_command(c->planes.channel, &it)) {
		c->quorum_rule = it.quorum_rule;
	}
}

/* The office. */

/** An event of the office's desk is one of the server's clients. */
static void office_event(void *env, const struct cn_desk_item *it)
{
	struct cn_control *c = env;

	cn_server_event(c->server, it, c->now);
}

static cn_ns office_clock(void *env)
{
	(void)env;
	return cn_clock_now();
}

static enum cn_verdict own_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_control *c = env;

	return m->function == CN_SYNC_WIRE_FN_ANNOUNCE ? cn_control_releases_announced(c, m)
						       : cn_precheck_message(&c->precheck, m);
}

static bool office_quorum(void *env, uint16_t ticket, bool quorate)
{
	struct cn_control *c = env;
	/* An event that has changed the key since has also outdated the ticket. */
	bool contested = cn_map_u32(cn_cmap_store_map(c->keys), CN_KEY_CONTESTED, 0) != 0;

	return cn_channel_command(c->planes.channel,
		&(struct cn_channel_item){.kind = CN_PLANES_CMD_QUORUM,
			.quorum = {.ticket = ticket, .quorate = quorate, .contested = contested}});
}

int cn_control_office_open(struct cn_control *c)
{
	const struct cn_conf *conf = c->conf.conf;
	struct cn_office_conf oc = {.size = sizeof oc,
		.n_clients = CN_SERVER_CLIENTS,
		.backlog = (uint64_t)conf->ipc.client_backlog_mib << 20,
		.patience = CN_MS(conf->ipc.client_patience_ms),
		.tell = engine_notes,
		.clock = office_clock,
		.event = office_event,
		.change = cn_control_keys_change,
		.agree = own_message,
		.quorum = office_quorum,
		.env = c};

	return cn_office_open(&oc, &c->office);
}

const struct cn_loader_ops cn_control_engines_ops = {
	.notes = engine_notes,
	.want = engine_want,
	.reply = engine_reply,
	.log = engine_log,
	.now = engine_now,
	.stop = engine_stop,
	.send = engine_send,
	.sync_send = engine_sync_send,
	.sync_done = engine_sync_done,
	.wake_on = engine_wake_on,
};
