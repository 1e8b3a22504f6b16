/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votequorum engine: the provider of quorum. It connects the arithmetic (vote.h) with the ring,
 * the configuration, the clock and the quorum device.
 */
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/quorum_keys.h"
#include "controlplane/engines/ring_storage.h"
#include "controlplane/engines/votequorum/vote_outlook.h"
#include "controlplane/engines/votequorum/vq.h"
#include "controlplane/engines/votequorum/vq_extra.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Time after which something that could not be sent is tried again. */
#define RETRY CN_MS(10)
/** Time after which to check whether the disk has taken a number. */
#define DISK CN_MS(500)

#define KEY(name) "runtime.votequorum." name
/** Prefix of the vote counts that the daemon's status reads. Corosync has no such keys. */
#define VOTES "runtime.coronet.votes."

/* Sending. */

bool cn_vq_send(struct cn_vq *e, const struct cn_vq_wire *w)
{
	uint8_t body[CN_VQ_WIRE_BODY_MAX];
	uint32_t len = cn_vq_wire_encode(w, body);

	return e->host->send(e->host->env, w->fn, body, len, false);
}

static struct cn_vq_wire self_info(const struct cn_vq *e)
{
	const struct cn_vote_node *us = cn_vote_self(&e->vote);
	uint32_t flags = us->flags & ~(uint32_t)CN_VOTE_EXTRA_INFO;

	flags |= cn_vq_extra_find(e, us->id) != NULL ? (uint32_t)CN_VOTE_EXTRA_INFO : 0;
	return (struct cn_vq_wire){.fn = CN_VQ_WIRE_NODEINFO,
		.node = us->id,
		.votes = us->votes,
		.expected = us->expected,
		.flags = flags | (e->leaving ? (uint32_t)CN_VOTE_LEAVING : 0)};
}

static struct cn_vq_wire device_info(const struct cn_vq *e)
{
	return (struct cn_vq_wire){.fn = CN_VQ_WIRE_NODEINFO, .votes = e->vote.device};
}

void cn_vq_announce(struct cn_vq *e, uint32_t due)
{
	struct cn_vq_wire w;

	e->due |= due;
	if (e->turn) {
		e->retry_at = CN_NEVER; /* cn_vq_polled() sends it */
		return;
	}
	if ((e->due & CN_VQ_DUE_SELF) != 0) {
		w = self_info(e);
		cn_vq_changes_fill(e, &w);
		if (cn_vq_send(e, &w)) {
			e->due &= ~(uint32_t)CN_VQ_DUE_SELF;
			e->announced = w.flags;
		}
	}
	if ((e->due & CN_VQ_DUE_DEVICE) != 0) {
		w = device_info(e);
		e->due &= cn_vq_send(e, &w) ? ~(uint32_t)CN_VQ_DUE_DEVICE : UINT32_MAX;
	}
	e->retry_at = e->due == 0 ? CN_NEVER : e->host->now(e->host->env) + RETRY;
}

/* What has changed. */

/** Keys are only for readers: a failure to write one changes nothing here. */
static void put_u32(const struct cn_vq *e, const char *key, uint32_t v)
{
	(void)cn_map_set_u32(e->host->keys, key, v);
}

static void put_u8(const struct cn_vq *e, const char *key, uint8_t v)
{
	(void)cn_map_set_u8(e->host->keys, key, v);
}

static void say_quorum(struct cn_vq *e)
{
	struct cn_quorum q = {.quorate = e->vote.quorate,
		.view = {.rep = e->rep,
			.ring_seq = e->ring_seq,
			.n_members = e->vote.now.n,
			.members = e->vote.now.id}};

	e->suspended = e->host->quorum(e->host->env)->suspended;
	e->host->quorum_set(e->host->env, &q);
	cn_vq_tell_quorum(e);
}

static void on_quorum(void *env, const struct cn_quorum *q)
{
	struct cn_vq *e = env;

	/* Between two views the count is incomplete, and only a loss of quorum is urgent. */
	if (q->suspended != e->suspended && (q->suspended || !e->syncing)) {
		e->suspended = q->suspended;
		cn_vq_tell_quorum(e);
	}
}

static void begin_store(struct cn_vq *e, cn_ns now)
{
	cn_number_store_write(e->store, e->stored);
	e->stored_at = now + DISK;
	e->store_hangs_at = now + CN_FILE_HEALTH_HANG;
}

/** The highest expected votes outlive the daemon. */
static void store_tracked(struct cn_vq *e)
{
	if (e->store != NULL && e->vote.tracked != e->stored) {
		e->stored = e->vote.tracked;
		begin_store(e, e->host->now(e->host->env));
	}
}

static void look_at_store(struct cn_vq *e, cn_ns now)
{
	uint64_t done = e->stored;
	int rc = cn_number_store_result(e->store, &done);

	if (rc == -EAGAIN || done != e->stored) { /* the latest one is under way */
		e->stored_at = now + DISK;
		if (now >= e->store_hangs_at) {
			cn_file_health_report(&e->store_health, -ETIMEDOUT, now);
		}
		return;
	}
	cn_file_health_report(&e->store_health, rc, now);
	e->stored_at = CN_NEVER;
	if (rc != 0) {
		begin_store(e, now); /* until it succeeds */
	}
}

void cn_vq_publish(struct cn_vq *e)
{
	const struct cn_vote *v = &e->vote;
	uint32_t events = cn_vote_take(&e->vote);
	struct cn_vote_sums sums = cn_vote_sum(v, cn_vote_self(v));
	struct cn_vote_outlook outlook = cn_vote_outlook(v);

	put_u32(e, VOTES "total", sums.total);
	put_u32(e, VOTES "expected", sums.highest);
	put_u32(e, VOTES "quorum", v->quorum);
	cn_vq_publish_device(e);
	put_u32(e, CN_KEY_OWN_VOTES, cn_vote_self(v)->votes);
	put_u32(e, CN_KEY_MEMBER_VOTES, cn_vote_members(v));
	put_u32(e, CN_KEY_SPARE_VOTES, cn_vote_spare(v));
	put_u32(e, CN_KEY_CONTESTED, cn_vote_is_contested(v));
	put_u32(e, CN_KEY_NEEDED_VOTES, outlook.needed);
	put_u32(e, CN_KEY_DEVICE_VOTES, outlook.device);
	put_u32(e, CN_KEY_TIE_NODE, outlook.tie_node);
	put_u32(e, CN_KEY_WAITS_FOR_ALL, outlook.wait_for_all);
	put_u32(e, CN_KEY_LEAST_VOTES, cn_vote_least(v));
	put_u32(e, CN_KEY_MAY_SPLIT, cn_vote_may_split(v));
	if ((events & CN_VOTE_EV_RANGE) != 0) {
		put_u32(e, KEY("lowest_node_id"), v->lowest);
		put_u32(e, KEY("highest_node_id"), v->highest);
	}
	if ((events & CN_VOTE_EV_WAITING) != 0) {
		put_u8(e, KEY("wait_for_all_status"), v->waiting);
	}
	if ((events & CN_VOTE_EV_BARRIER) != 0) {
		put_u32(e, KEY("ev_barrier"), v->barrier);
		if (v->conf.tracking) {
			put_u32(e, KEY("ev_tracking_barrier"), v->tracked);
		}
		store_tracked(e);
	}
	if ((events & CN_VOTE_EV_EXPECTED) != 0) {
		cn_vq_tell_expected(e);
	}
	if ((events & CN_VOTE_EV_QUORATE) != 0 && !e->syncing) {
		say_quorum(e);
	}
}

/* Messages. */

static void log_change_unsent(const struct cn_vq *e)
{
	cn_host_log(e->host, LOG_ERR,
		"Cannot send the new votes to the other nodes: the send queue is full. "
		"Reload again.");
}

static void send_change(struct cn_vq *e, uint8_t param, uint32_t value)
{
	if (!cn_vq_changes_send(e, param, e->host->node, value)) {
		log_change_unsent(e);
	}
}

static void take_reconfigure(struct cn_vq *e, const struct cn_vq_wire *w)
{
	switch (w->param) {
	case CN_VQ_WIRE_EXPECTED:
		cn_vote_set_expected(&e->vote, w->value);
		e->set_since_reload = w->value;
		break;
	case CN_VQ_WIRE_VOTES:
		cn_vote_set_votes(&e->vote, w->node, w->value);
		break;
	case CN_VQ_WIRE_CANCEL_WFA:
		cn_vote_stop_waiting(&e->vote);
		break;
	default: /* of a later version */
		break;
	}
}

/** Our own registration has come back: answers the client that asked for it. Without one it only
 * told new members a name that we knew from others. */
static void registered(struct cn_vq *e, const struct cn_vq_wire *w)
{
	enum cn_cs error = CN_CS_OK;

	if (e->registering == NULL) {
		return;
	}
	if ((cn_vote_self(&e->vote)->flags & CN_VOTE_REGISTERED) == 0) {
		if (strcmp(e->device, w->name) == 0) {
			(void)cn_vote_flags(&e->vote, CN_VOTE_REGISTERED, 0);
			cn_vq_announce(e, CN_VQ_DUE_DEVICE);
			cn_vq_announce(e, CN_VQ_DUE_SELF);
		} else {
			error = CN_CS_EXIST;
		}
	}
	e->host->clients->reply(e->registering, error, NULL, 0);
	e->registering = NULL;
}

static void take_registration(struct cn_vq *e, uint32_t sender, const struct cn_vq_wire *w)
{
	if (w->value != 0) {
		if (e->device[0] == '\0') {
			(void)strcpy(e->device, w->name); /* the same room */
		}
		if (sender == e->host->node) {
			registered(e, w);
		}
		return;
	}
	for (uint32_t i = 0; i < e->vote.n; i++) {
		const struct cn_vote_node *n = &e->vote.nodes[i];

		if (n->state == CN_VOTE_MEMBER && (n->flags & CN_VOTE_REGISTERED) != 0) {
			return;
		}
	}
	e->device[0] = '\0';
}

/**
 * Own state has come back. If it was still waiting to be sent when the ring broke, it arrives after
 * the newer state that we sent before our barrier, and the others now believe the device's old
 * vote: sends it again, unless the present vote is under way behind it.
 */
static void take_own_info(struct cn_vq *e)
{
	const uint32_t device = CN_VOTE_REGISTERED | CN_VOTE_ALIVE | CN_VOTE_CAST | CN_VOTE_MASTER;

	if (!e->syncing && ((e->announced ^ cn_vote_self(&e->vote)->flags) & device) != 0) {
		cn_vq_announce(e, CN_VQ_DUE_SELF);
	}
}

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *m)
{
	struct cn_vq *e = env;
	struct cn_vq_wire w;
	enum cn_verdict v;

	if (m->function == CN_VQ_WIRE_EXTRA_INFO) {
		return cn_vq_extra_receive(e, m);
	}
	v = cn_vq_wire_decode(m->function, m->data, m->len, m->swapped, &w);
	if (v != CN_OK) {
		return v;
	}
	switch (w.fn) {
	case CN_VQ_WIRE_NODEINFO:
		if (w.node == e->host->node && m->node == w.node && !e->syncing &&
			!cn_vq_changes_restore(e, &w)) {
			log_change_unsent(e);
		}
		if (w.node == 0) {
			cn_vote_hear_device(&e->vote, m->node, w.votes);
		} else {
			cn_vote_hear(&e->vote, &(struct cn_vote_info){.node = w.node,
						       .votes = w.votes,
						       .expected = w.expected,
						       .flags = w.flags});
		}
		if (w.node == e->host->node && m->node == w.node) {
			take_own_info(e);
		}
		if (m->node == w.node && (w.flags & CN_VOTE_EXTRA_INFO) == 0) {
			cn_vq_extra_remove(e, w.node);
		}
		break;
	case CN_VQ_WIRE_RECONFIGURE:
		if (!cn_vq_changes_take(e, m->node, &w)) {
			log_change_unsent(e);
		}
		take_reconfigure(e, &w);
		break;
	case CN_VQ_WIRE_QDEVICE_REG:
		take_registration(e, m->node, &w);
		break;
	default:
		if (strcmp(e->device, w.name) == 0) {
			(void)strcpy(e->device, w.other); /* the same room */
		}
		break;
	}
	cn_vq_publish(e);
	return CN_OK;
}

/* Synchronisation. */

static void sync_init(void *env, const struct cn_view *v)
{
	const uint32_t both = CN_VOTE_REGISTERED | CN_VOTE_ALIVE;
	struct cn_vq *e = env;
	cn_ns now = e->host->now(e->host->env);

	e->syncing = true;
	e->turn = false;
	e->rep = v->rep;
	e->ring_seq = v->ring_seq;
	if (cn_vote_view(&e->vote, v->members, v->n_members)) {
		e->window_at = now + CN_MS((cn_ns)e->conf.window);
	}
	e->polled = (cn_vote_self(&e->vote)->flags & both) != both;
	if (!e->polled) {
		e->device_at = now + CN_MS((cn_ns)e->conf.sync_timeout);
	}
}

/** Sends own state before our barrier. There is room: nothing else uses that port. */
static void sync_send(struct cn_vq *e, const struct cn_vq_wire *w)
{
	uint8_t body[CN_VQ_WIRE_BODY_MAX];
	uint32_t len = cn_vq_wire_encode(w, body);

	(void)e->host->sync_send(e->host->env, w->fn, body, len);
}

/** Sends all that cn_vq_announce() may have put off. */
static void sync_state(struct cn_vq *e)
{
	struct cn_vq_wire w = self_info(e);

	sync_send(e, &w);
	w = device_info(e);
	sync_send(e, &w);
	e->due = 0;
}

static void sync_process(void *env)
{
	struct cn_vq *e = env;
	struct cn_vq_wire w;

	sync_state(e);
	if (e->device[0] != '\0') {
		w = (struct cn_vq_wire){.fn = CN_VQ_WIRE_QDEVICE_REG, .value = 1};
		(void)strcpy(w.name, e->device); /* the same room */
		sync_send(e, &w);
	}
	cn_vq_extra_sync(e);
	cn_vq_tell_nodelist(e);
	e->turn = true;
	if (e->polled) {
		cn_vq_polled(e);
	}
}

void cn_vq_polled(struct cn_vq *e)
{
	e->polled = true;
	if (e->turn) {
		/* Nobody may rely on the device's vote in the previous ring. */
		if (e->due != 0) {
			sync_state(e);
		}
		e->turn = false;
		e->host->sync_done(e->host->env);
	}
}

static void finish_removal(struct cn_vq *e);

static void sync_activate(void *env)
{
	struct cn_vq *e = env;

	cn_vote_activate(&e->vote);
	cn_vq_publish(e);
	e->syncing = false;
	e->turn = false; /* somebody may have sent our barrier in our name */
	say_quorum(e);
	cn_vq_notify_extras(e);
	finish_removal(e);
}

static void sync_abort(void *env)
{
	struct cn_vq *e = env;

	e->turn = false;
}

/* Configuration. */

static void on_change(void *arg, const struct cn_map_change *c)
{
	struct cn_vq *e = arg;

	if (strcmp(c->key, "quorum.cancel_wait_for_all") == 0 && c->now.type == CN_MAP_U8 &&
		*(const uint8_t *)c->now.data != 0) {
		struct cn_vq_wire w = {.fn = CN_VQ_WIRE_RECONFIGURE,
			.node = e->host->node,
			.param = CN_VQ_WIRE_CANCEL_WFA};

		if (!cn_vq_send(e, &w)) {
			cn_host_log(e->host, LOG_ERR,
				"Cannot cancel wait_for_all: the send queue is full. Set "
				"quorum.cancel_wait_for_all again.");
		}
		put_u8(e, "quorum.cancel_wait_for_all", 0);
	}
	e->reread_at = e->host->now(e->host->env);
}

static void publish_conf(const struct cn_vq *e)
{
	put_u32(e, KEY("this_node_id"), e->host->node);
	put_u8(e, KEY("two_node"), e->conf.vote.two_node);
	put_u32(e, KEY("ev_barrier"), e->vote.barrier);
	if (e->conf.tie_is_set) {
		put_u32(e, KEY("atb_type"), e->conf.vote.tie);
	}
	if (e->conf.vote.tracking) {
		put_u32(e, KEY("ev_tracking_barrier"), e->vote.tracked);
	}
	if (e->conf.vote.wait_for_all) {
		put_u8(e, KEY("wait_for_all_status"), e->vote.waiting);
	}
	if (e->conf.device) {
		put_u8(e, KEY("qdevice_can_operate"), e->device_ok);
	}
}

/** @return NULL, or why the configuration is refused */
static const char *read_conf(struct cn_vq *e, bool again)
{
	struct cn_vq_conf was = e->conf;
	const char *why;

	was.device_works = again && (cn_vote_self(&e->vote)->flags & CN_VOTE_REGISTERED) != 0;
	why = cn_vq_conf_read(e->host->keys, again ? &was : NULL, &e->conf);
	if (e->conf.warning != NULL) {
		cn_host_log(e->host, LOG_CRIT, "%s", e->conf.warning);
	}
	e->device_ok = why == NULL || e->conf.device_works;
	return why;
}

/** Puts the votes of e->conf into effect. @param expected replaces the configured ones; 0: no */
static void configure(struct cn_vq *e, uint32_t expected)
{
	struct cn_vote_node old = *cn_vote_self(&e->vote);
	const struct cn_vote_node *us;

	if (expected != 0) {
		send_change(e, CN_VQ_WIRE_EXPECTED, expected); /* so the report below has them */
	}
	cn_vote_configure(&e->vote, &e->conf.vote);
	publish_conf(e);
	cn_vq_publish(e);
	cn_vq_announce(e, CN_VQ_DUE_SELF | CN_VQ_DUE_DEVICE);
	us = cn_vote_self(&e->vote);
	if (us->votes != old.votes) {
		send_change(e, CN_VQ_WIRE_VOTES, us->votes);
	}
	if (us->expected != old.expected && expected == 0) {
		send_change(e, CN_VQ_WIRE_EXPECTED, us->expected);
	}
}

static bool are_all_listed(const struct cn_vq *e)
{
	for (uint32_t i = 0; i < e->vote.now.n; i++) {
		if (!cn_vq_conf_lists(e->host->keys, e->vote.now.id[i])) {
			return false;
		}
	}
	return true;
}

/**
 * The votes of a reload that removes a member take effect in a ring without that member. Until then
 * the expected votes could not fall below the votes present, and would stay too high for good.
 *
 * They take effect only if the nodes outside that ring cannot have quorum by the old votes. Those
 * nodes may still run with the old file, and both sides would have quorum.
 *
 * Expected votes that were set since the reload are newer than the file's, and stand.
 */
static void finish_removal(struct cn_vq *e)
{
	if (!e->removes || !are_all_listed(e)) {
		return;
	}
	if (cn_vote_is_contested(&e->vote)) {
		cn_host_log(e->host, LOG_WARNING,
			"The reloaded votes are not in effect: the nodes outside this ring could "
			"have quorum. Stop the removed nodes, then reload again.");
		return;
	}
	e->removes = false;
	configure(e, e->set_since_reload);
}

static void reread(struct cn_vq *e)
{
	const char *why;

	e->reread_at = CN_NEVER;
	if (cn_map_u8(e->host->keys, "config.totemconfig_reload_in_progress", 0) != 0) {
		return; /* its end is a change, too */
	}
	why = read_conf(e, true);
	if (why != NULL) {
		cn_host_log(e->host, LOG_CRIT, "%s", why);
	}
	e->set_since_reload = 0;
	e->removes = e->conf.vote.listed_votes < e->vote.conf.listed_votes &&
		     cn_vq_conf_lists(e->host->keys, e->host->node) && !are_all_listed(e);
	if (!e->removes) {
		configure(e, 0);
	}
}

/* Time. */

/** When the window of last_man_standing ends. Not between two views: the votes would lack the nodes
 * that have just gone, and a minority would keep its quorum. */
static cn_ns window_end(const struct cn_vq *e)
{
	return e->syncing ? CN_NEVER : e->window_at;
}

static cn_ns deadline(void *env)
{
	const struct cn_vq *e = env;
	cn_ns first = CN_MIN(e->retry_at, e->device_at);

	first = CN_MIN(first, CN_MIN(window_end(e), e->stored_at));
	return CN_MIN(first, e->reread_at);
}

/** The device has been silent for too long: its vote is lost. */
static void device_silent(struct cn_vq *e)
{
	e->device_at = CN_NEVER;
	cn_host_log(e->host, LOG_WARNING,
		"The quorum device timed out: its vote is lost. Check corosync-qdevice.");
	if (cn_vote_flags(&e->vote, 0, CN_VOTE_ALIVE | CN_VOTE_CAST)) {
		cn_vq_announce(e, CN_VQ_DUE_SELF);
	}
	cn_vq_polled(e);
}

static void on_time(void *env, cn_ns now)
{
	struct cn_vq *e = env;

	if (now >= e->reread_at) {
		reread(e);
	}
	if (now >= e->retry_at) {
		cn_vq_announce(e, 0);
	}
	if (now >= e->device_at) {
		device_silent(e);
	}
	if (now >= e->stored_at) {
		look_at_store(e, now);
	}
	if (now >= window_end(e)) {
		e->window_at = CN_NEVER;
		cn_vote_last_man(&e->vote);
		cn_vq_publish(e);
	}
}

static void stopping(void *env)
{
	struct cn_vq *e = env;

	if (e->vote.conf.downscale) {
		e->leaving = true;
		cn_vq_announce(e, CN_VQ_DUE_SELF);
	}
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct cn_vq *e = env;
	struct cn_vote_sums s = cn_vote_sum(&e->vote, cn_vote_self(&e->vote));
	int n = snprintf(buf, cap, "%u of %u votes, quorum %u, device %s", s.total, s.highest,
		e->vote.quorum, e->device[0] == '\0' ? "none" : e->device);

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

/* The module. */

/** Keys that only this engine may change while it runs. */
static const char *const protected[] = {"quorum.allow_downscale", "quorum.wait_for_all",
	"quorum.last_man_standing", "quorum.last_man_standing_window",
	"quorum.expected_votes_tracking", "quorum.auto_tie_breaker",
	"quorum.auto_tie_breaker_node"};

static int watch(struct cn_vq *e)
{
	static const char *const names[] = {
		"quorum.", "nodelist.", "config.totemconfig_reload_in_progress"};
	struct cn_map *keys = e->host->keys;
	int rc = 0;

	for (unsigned i = 0; rc == 0 && i < CN_ARRAY_LEN(names); i++) {
		struct cn_map_track t = {.key = names[i],
			.mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE | CN_MAP_PREFIX,
			.fn = on_change,
			.arg = e};

		rc = keys->ops->track(keys, &t, &e->tracker[i]);
	}
	for (unsigned i = 0; rc == 0 && i < CN_ARRAY_LEN(protected); i++) {
		rc = keys->ops->protect(keys, protected[i], false);
	}
	return rc == 0 ? keys->ops->protect(keys, VOTES, true) : rc;
}

static void engine_exit(void *env)
{
	struct cn_vq *e = env;

	cn_vq_clients_fini(e);
	cn_vq_extra_fini(e);
	for (unsigned i = 0; i < CN_ARRAY_LEN(e->tracker); i++) {
		if (e->tracker[i] != 0) {
			/* It is there. */
			(void)e->host->keys->ops->untrack(e->host->keys, e->tracker[i]);
		}
	}
	cn_number_store_close(e->store);
	free(e);
}

/** Begins with what was tracked before the daemon was started. */
static int init_vote(struct cn_vq *e)
{
	uint64_t stored = 0;
	int rc = 0;

	if (e->conf.vote.tracking) { /* in Corosync's file */
		e->store_health = (struct cn_file_health){.keys = e->host->keys,
			.log = e->host->log,
			.env = e->host->env,
			.name = "ev_tracking",
			.effect = "A restart would forget the highest expected votes."};
		(void)snprintf(e->store_health.path, sizeof e->store_health.path, "%s/ev_tracking",
			e->host->state_dir);
		rc = cn_number_store_open(
			e->host->state_dir, "ev_tracking", sizeof e->stored, &e->store, &stored);
	}
	e->stored = (uint32_t)stored;
	if (rc != 0) {
		cn_host_log(e->host, LOG_CRIT,
			"The highest expected votes cannot be read from %s: %s.",
			e->store_health.path, strerrordesc_np(-rc));
		return rc;
	}
	cn_vote_init(&e->vote, e->host->node, &e->conf.vote, e->stored);
	return 0;
}

static int engine_init(const struct cn_host *host, void **ret)
{
	const char *provider;
	const char *why;
	struct cn_vq *e;
	int rc;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	provider = cn_map_str(host->keys, "quorum.provider");
	if (provider == NULL || strcmp(provider, "corosync_votequorum") != 0) {
		return -ENODEV;
	}
	e = calloc(1, sizeof *e);
	if (e == NULL) {
		return -ENOMEM;
	}
	e->host = host;
	e->polled = true;
	e->syncing = true; /* until the first view is agreed upon */
	e->retry_at = e->device_at = e->window_at = e->reread_at = e->stored_at = CN_NEVER;
	cn_list_init(&e->clients);
	cn_list_init(&e->extras);
	why = read_conf(e, false);
	if (why != NULL) {
		cn_host_log(e->host, LOG_CRIT, "%s", why);
		free(e);
		return -EINVAL;
	}
	rc = init_vote(e);
	if (rc != 0) {
		free(e);
		return rc;
	}
	publish_conf(e);
	cn_vq_publish(e); /* one node may be a quorum */
	rc = watch(e);
	if (rc != 0) {
		engine_exit(e);
		return rc;
	}
	/* Own state goes out once the loop runs. */
	e->due = CN_VQ_DUE_SELF;
	e->retry_at = 0;
	*ret = e;
	return 0;
}

static const struct cn_engine_ordered ordered = {
	.message = take_message,
	.sync_init = sync_init,
	.sync_process = sync_process,
	.sync_activate = sync_activate,
	.sync_abort = sync_abort,
};

static const struct cn_engine_control control = {.status = status,
	.deadline = deadline,
	.on_time = on_time,
	.stopping = stopping,
	.quorum = on_quorum};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "votequorum",
	.service = CN_SERVICE_VOTEQUORUM,
	.priority = 2,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.n_functions = CN_VQ_WIRE_FN_N,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &cn_vq_client_ops,
	.control = &control,
};
