/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys engine: keys below `shared.` are the same on every node. What a client wants of one goes
 * through the ring as a message that is delivered only when every member has it (SAFE), and is
 * carried out by every node at its place in the order. The client is answered when enough members
 * have it on disk (keys_commit.c).
 *
 * A message counts in the ring that its sender saw with quorum; delivered in another it is refused
 * by all, and sent again. If the ring changes before a client is answered, it waits until the next
 * ring's first change is on enough disks: the mark, which every member sends if that ring confirms.
 * Otherwise nobody knows whether the change stands, and the client is told so.
 */
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/keys/keys_engine.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Exit status of a daemon that cannot keep its keys: an engine cannot run. */
#define STATUS_KEYS 20

/** Where a client's wish is. */
enum stage {
	STAGE_SENT,     /**< on its way */
	STAGE_UNSTABLE, /**< carried out, but only among those who came along */
	STAGE_APPLIED   /**< carried out, not on enough disks yet */
};

struct pending {
	struct cn_list of;
	uint32_t id;
	enum stage stage;
	enum cn_keys_access needed;
	uint64_t pos;      /**< once applied: the change of this ring that must be synced */
	cn_map_done_fn fn; /**< NULL: nobody waits any more */
	void *fn_arg;
	uint32_t len;   /**< [bytes] of the message */
	uint8_t body[]; /**< [len] the message, to be sent again */
};

/* Helpers. */

void cn_keys_wake(struct cn_keys *k)
{
	k->wake_at = cn_ns_min(k->wake_at, k->host->now(k->host->env) + CN_KEYS_POLL);
}

void cn_keys_give_up(struct cn_keys *k, const char *why)
{
	cn_host_log(k->host, LOG_CRIT,
		"Shared keys cannot be kept consistent with the other nodes (%s): exiting. Free "
		"memory, then restart the daemon.",
		why);
	k->alike = false;
	k->host->stop(k->host->env, STATUS_KEYS);
}

/** @return 0; -EAGAIN: there is no ring; -EACCES: no quorum, or a member that does not keep these
 * keys */
static int check_ring(const struct cn_keys *k)
{
	const struct cn_quorum *q = k->host->quorum(k->host->env);

	if (k->running || k->trans) {
		return -EAGAIN;
	}
	if (!k->alike) {
		return -EACCES;
	}
	if (q->view.n_members != 0 && q->view.ring_seq != k->ring_seq) {
		return -EAGAIN; /* its provider has not spoken of this ring yet */
	}
	return q->quorate ? 0 : -EACCES;
}

/** May a client write now? @return as check_ring(); -EACCES also if the ring is not durable, or
 * lacks this access */
static int may_write(const struct cn_keys *k, enum cn_keys_access needed)
{
	int rc = check_ring(k);

	if (rc == 0 && (!cn_keys_ring_durable(k) || cn_keys_votes(k).access < needed)) {
		return -EACCES;
	}
	return rc;
}

/* Clients' wishes. */

static void finish(struct pending *p, int rc)
{
	cn_list_del(&p->of);
	if (p->fn != NULL) {
		p->fn(p->fn_arg, rc);
	}
	free(p);
}

/** Sends it, in the name of the ring that there is now. */
static bool send_pending(struct cn_keys *k, struct pending *p)
{
	cn_keys_wire_set_ring(p->body, k->rep, k->ring_seq);
	return k->host->send(k->host->env, CN_KEYS_WIRE_FN, p->body, p->len, true);
}

/** What nodes would drop must not be sent: nobody would ever answer. */
static bool may_be_sent(const struct cn_map_value *v)
{
	return v->len <= CN_MAP_VALUE_MAX && v->type < CN_MAP_TYPE_N &&
	       (v->type != CN_MAP_NONE || v->len == 0);
}

static int owner_write(void *arg, const struct cn_map_write *w, cn_map_done_fn fn, void *fn_arg)
{
	struct cn_keys *k = arg;
	struct cn_keys_wire m = {.kind = CN_KEYS_WIRE_WRITE, .write = *w};
	size_t cap = CN_KEYS_WIRE_HEAD + strlen(w->key) + w->value.len + w->expected.len;
	struct pending *p;
	const enum cn_keys_access needed = cn_keys_access_needed(w->key);
	int rc = may_write(k, needed);

	if (rc != 0) {
		if (check_ring(k) == 0 && cn_keys_votes(k).access < needed) {
			cn_keys_log_refusal(k);
		}
		return rc;
	}
	if (strlen(w->key) > CN_MAP_KEY_MAX || !may_be_sent(&w->value) ||
		!may_be_sent(&w->expected)) {
		return -EINVAL;
	}
	p = malloc(sizeof *p + cap);
	if (p == NULL) {
		return -ENOMEM;
	}
	m.id = ++k->next_id;
	*p = (struct pending){.id = m.id,
		.stage = STAGE_SENT,
		.needed = needed,
		.fn = fn,
		.fn_arg = fn_arg,
		.len = (uint32_t)cap};
	(void)cn_keys_wire_encode(&m, p->body, cap);
	if (!send_pending(k, p)) {
		free(p);
		return -EAGAIN;
	}
	cn_list_add_tail(&k->pending, &p->of);
	return 0;
}

static void owner_forget(void *arg, void *fn_arg)
{
	struct cn_keys *k = arg;

	CN_LIST_FOREACH (struct pending, p, &k->pending, of) {
		if (p->fn_arg == fn_arg) {
			p->fn = NULL;
			p->fn_arg = NULL;
		}
	}
}

static struct pending *find_pending(struct cn_keys *k, uint32_t id)
{
	CN_LIST_FOREACH (struct pending, p, &k->pending, of) {
		if (p->id == id && p->stage == STAGE_SENT) {
			return p;
		}
	}
	return NULL;
}

void cn_keys_fail_applied(struct cn_keys *k)
{
	CN_LIST_FOREACH_SAFE (struct pending, p, &k->pending, of) {
		if (p->stage != STAGE_SENT) {
			finish(p, -EIO);
		}
	}
}

/** Answers the changes whose outcome is known, in their order. */
static void answer_applied(struct cn_keys *k)
{
	CN_LIST_FOREACH_SAFE (struct pending, p, &k->pending, of) {
		int rc;

		if (p->stage != STAGE_APPLIED) {
			continue;
		}
		rc = k->running ? -EINPROGRESS : cn_keys_commit_result(k, p->pos);
		if (rc == -EINPROGRESS) {
			return;
		}
		finish(p, rc);
	}
}

/* The ordered stream. */

/** The wish of an own client cannot count in this ring. */
static void send_again(struct cn_keys *k, struct pending *p)
{
	int rc = may_write(k, p->needed);

	if (rc == 0 && !send_pending(k, p)) {
		rc = -EAGAIN;
	}
	if (rc != 0) {
		finish(p, rc);
	}
}

static bool of_this_ring(const struct cn_keys *k, const struct cn_keys_wire *m)
{
	return m->rep == k->rep && m->ring_seq == k->ring_seq;
}

/** One more change that this ring has agreed on. */
static void count(struct cn_keys *k)
{
	if (k->table.version.ring_seq != k->ring_seq) {
		k->table.version = (struct cn_keys_version){.ring_seq = k->ring_seq};
	}
	k->table.version.pos++;
}

static enum cn_verdict take_write(
	struct cn_keys *k, const struct cn_svc_msg *svc, const struct cn_keys_wire *m)
{
	struct pending *p = svc->node == k->host->node ? find_pending(k, m->id) : NULL;
	int rc;

	if (!of_this_ring(k, m)) {
		if (p != NULL) {
			send_again(k, p);
		}
		return CN_OK;
	}
	if (!k->alike) {
		return CN_DROP_BODY; /* ours are not what it changes */
	}
	rc = cn_keys_table_apply(&k->table, &m->write);
	if (rc == -ENOMEM) {
		cn_keys_give_up(k, "out of memory");
		return CN_DROP_NOBUF;
	}
	if (rc == 0) {
		count(k);
		cn_keys_log_background(k, m->write.key);
	}
	if (p != NULL && rc != 0) {
		finish(p, rc);
	} else if (p != NULL) {
		p->stage = k->trans ? STAGE_UNSTABLE : STAGE_APPLIED;
		p->pos = k->table.version.pos;
	}
	return CN_OK;
}

static enum cn_verdict take_mark(struct cn_keys *k, const struct cn_keys_wire *m)
{
	if (!k->alike || !of_this_ring(k, m)) {
		return CN_OK;
	}
	if (k->table.version.ring_seq != k->ring_seq) {
		count(k);
		cn_keys_log_background(k, NULL);
	}
	return CN_OK;
}

static void update_access(struct cn_keys *k);

static enum cn_verdict take_stored(
	struct cn_keys *k, const struct cn_svc_msg *svc, const struct cn_keys_wire *m)
{
	if (of_this_ring(k, m)) {
		cn_keys_member_stored(k, svc->node);
		update_access(k);
	}
	return CN_OK;
}

static enum cn_verdict take_synced(
	struct cn_keys *k, const struct cn_svc_msg *svc, const struct cn_keys_wire *m)
{
	if (of_this_ring(k, m)) {
		cn_keys_member_synced(k, svc->node, m);
		answer_applied(k);
	}
	return CN_OK;
}

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *svc)
{
	struct cn_keys *k = env;
	struct cn_keys_wire m;

	if (svc->function != CN_KEYS_WIRE_FN) {
		return CN_DROP_SERVICE;
	}
	if (cn_keys_wire_decode(svc->data + CN_SVC_HEADER, svc->len - CN_SVC_HEADER, svc->swapped,
		    &m) != CN_OK) {
		return CN_DROP_BODY;
	}
	switch (m.kind) {
	case CN_KEYS_WIRE_WRITE:
		return take_write(k, svc, &m);
	case CN_KEYS_WIRE_MARK:
		return take_mark(k, &m);
	case CN_KEYS_WIRE_STORED:
		return take_stored(k, svc, &m);
	case CN_KEYS_WIRE_SYNCED:
		return take_synced(k, svc, &m);
	case CN_KEYS_WIRE_STATE:
	case CN_KEYS_WIRE_PART:
	default:
		return cn_keys_sync_message(k, svc, &m);
	}
}

static void change(void *env, bool transitional, const struct cn_view *v)
{
	struct cn_keys *k = env;

	(void)v;
	k->trans = transitional;
	CN_LIST_FOREACH_SAFE (struct pending, p, &k->pending, of) {
		if (transitional && p->stage == STAGE_UNSTABLE) {
			/* Another part of its ring may have applied another change with the same
			 * effect, such as an increment, and a merge would take the two for one. */
			finish(p, -EIO);
		} else if (!transitional && p->stage != STAGE_SENT) {
			p->needed = CN_KEYS_ALL; /* for the mark */
			p->pos = 1;
		}
	}
}

/* Marks. */

static void send_mark(struct cn_keys *k)
{
	struct cn_keys_wire m = {.kind = CN_KEYS_WIRE_MARK, .rep = k->rep, .ring_seq = k->ring_seq};
	uint8_t buf[CN_KEYS_WIRE_HEAD];

	k->mark_sent = k->host->send(
		k->host->env, CN_KEYS_WIRE_FN, buf, cn_keys_wire_encode(&m, buf, sizeof buf), true);
	if (!k->mark_sent) {
		cn_keys_wake(k);
	}
}

/** Once a ring, if it confirms; not before anybody has ever used these keys. A mark in a ring whose
 * quorum was forced by hand would let stale keys overwrite acknowledged ones. */
static void mark(struct cn_keys *k)
{
	bool used = k->table.n != 0 || k->table.version.ring_seq != 0;

	if (!k->mark_sent && used && k->table.version.ring_seq != k->ring_seq &&
		may_write(k, CN_KEYS_ALL) == 0) {
		send_mark(k);
	}
}

/** Acts on a possible change of may_write(). */
static void update_access(struct cn_keys *k)
{
	if (check_ring(k) == 0) {
		cn_keys_log_durability(k);
		k->has_confirmed |= cn_keys_votes(k).access == CN_KEYS_ALL;
	}
	CN_LIST_FOREACH_SAFE (struct pending, p, &k->pending, of) {
		int rc = p->stage == STAGE_SENT ? -EAGAIN : may_write(k, p->needed);

		if (rc == -EACCES) {
			finish(p, -EIO);
		} else if (rc == 0) {
			p->stage = STAGE_APPLIED;
		}
	}
	mark(k);
}

static void sync_running(void *env, bool running)
{
	struct cn_keys *k = env;

	k->running = running;
	if (running) {
		return;
	}
	if (!k->alike && k->n_members != 0 && !k->logged_unlike) {
		cn_host_log(k->host, LOG_NOTICE,
			"Shared keys are read-only: a member runs Corosync, or lacks the keys "
			"engine.");
	} else if (k->alike && k->logged_unlike) {
		cn_host_log(k->host, LOG_NOTICE, "Shared keys are supported by all members again.");
	}
	k->logged_unlike = !k->alike;
	cn_keys_announce_stored(k);
	update_access(k);
}

static void quorum(void *env, const struct cn_quorum *q)
{
	(void)q;
	update_access(env);
}

/* Time. */

static cn_ns deadline(void *env)
{
	const struct cn_keys *k = env;

	return cn_keys_log_has_news(k) ? 0 : k->wake_at;
}

static void on_time(void *env, cn_ns now)
{
	struct cn_keys *k = env;

	(void)now;
	k->wake_at = CN_NEVER;
	cn_keys_announce_synced(k);
	answer_applied(k);
	cn_keys_sync_go_on(k);
	cn_keys_announce_stored(k);
	if (!k->running) {
		mark(k);
	}
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct cn_keys *k = env;
	int rc = may_write(k, CN_KEYS_ALL);
	int n = snprintf(buf, cap, "%u keys, %llu bytes, version %llu.%llu, digest %016llx, %s",
		k->table.n, (unsigned long long)k->table.bytes,
		(unsigned long long)k->table.version.ring_seq,
		(unsigned long long)k->table.version.pos, (unsigned long long)k->table.digest,
		rc == 0         ? "writable"
		: rc == -EAGAIN ? "no ring"
				: "read-only");

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

/* The module. */

static void engine_exit(void *env)
{
	struct cn_keys *k = env;

	CN_LIST_FOREACH_SAFE (struct pending, p, &k->pending, of) {
		p->fn = NULL; /* its client is gone */
		finish(p, 0);
	}
	(void)k->host->keys->ops->untrack(k->host->keys, k->stored_tracker); /* it is there */
	cn_keys_sync_forget(k);
	cn_keys_log_close(k);
	free(k);
}

/** Registers with the map. @return 0; -errno, and the map keeps no pointer to k */
static int attach(struct cn_keys *k)
{
	struct cn_map *map = k->host->keys;
	int rc = cn_keys_track_stored(k);

	if (rc != 0) {
		return rc;
	}
	rc = map->ops->own(map, &k->owner);
	if (rc != 0) {
		(void)map->ops->untrack(map, k->stored_tracker); /* it is there */
	}
	return rc;
}

static int engine_init(const struct cn_host *host, void **ret)
{
	struct cn_keys *k;
	uint32_t foreign;
	int rc;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	k = calloc(1, sizeof *k);
	if (k == NULL) {
		return -ENOMEM;
	}
	k->host = host;
	k->running = true;
	k->wake_at = CN_NEVER;
	cn_list_init(&k->pending);
	cn_list_init(&k->parts);
	k->owner = (struct cn_map_owner){
		.prefix = CN_KEYS_PREFIX, .write = owner_write, .forget = owner_forget, .arg = k};
	foreign = cn_keys_table_init(&k->table, host->keys);
	if (foreign != 0) {
		cn_host_log(k->host, LOG_WARNING,
			"Ignoring %u shared keys (shared.*) in the configuration file: set them "
			"through cmap instead.",
			foreign);
	}
	rc = cn_keys_log_open(k, host->state_dir);
	if (rc == 0) {
		rc = host->wake_on(host->env, cn_keys_store_fd(k->store));
	}
	if (rc == 0) {
		rc = attach(k);
	}
	if (rc != 0) {
		cn_keys_log_close(k);
		free(k);
		return rc;
	}
	*ret = k;
	return 0;
}

static const struct cn_engine_ordered ordered = {
	.message = take_message,
	.change = change,
	.sync_init = cn_keys_sync_init,
	.sync_process = cn_keys_sync_process,
	.sync_activate = cn_keys_sync_activate,
	.sync_abort = cn_keys_sync_abort,
	.sync_running = sync_running,
};

static const struct cn_engine_control control = {
	.status = status, .deadline = deadline, .on_time = on_time, .quorum = quorum};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "keys",
	.service = CN_SERVICE_CORONET,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.n_functions = 2,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.control = &control,
};
