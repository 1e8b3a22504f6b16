/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quorum engine: tells clients who is in the ring, and what the provider of quorum says of it.
 * It sends nothing to other nodes; it takes part in the synchronisation so that its lists change at
 * the same point of the order everywhere.
 */
#include "ipc-shm/proto/quorum.h"
#include "controlplane/engines/engine.h"
#include "rings/base/bits.h"
#include "rings/base/ids.h"
#include "rings/base/list.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** The one that there is. */
#define PROVIDER "corosync_votequorum"

/** A view, kept. */
struct members {
	uint32_t rep;
	uint64_t seq;
	uint32_t n;
	uint32_t id[CN_NODES_MAX]; /**< [n] ascending */
};

struct quorum {
	const struct cn_host *host;
	bool provided; /**< votes are counted; the key may change later, this does not */
	struct cn_list clients;
	struct members active;
	struct members next;
	/** Of `active`, who has come along ever since: whoever was elsewhere meanwhile has left. */
	uint32_t n_stayed;
	uint32_t stayed[CN_NODES_MAX];
	uint32_t n_joined;
	uint32_t n_left;
	uint32_t joined[CN_NODES_MAX];
	uint32_t left[CN_NODES_MAX];
	bool quorate; /**< as was logged */
	bool said;    /**< the provider has said something */
};

struct client {
	struct cn_list all;
	struct cn_client *c;
	bool tracks;
	bool nodelist; /**< with events NODELIST */
};

/* Events. */

static void tell_quorum(const struct quorum *e, struct cn_client *c)
{
	const struct cn_quorum *q = e->host->quorum(e->host->env);
	uint32_t bytes = q->view.n_members * (uint32_t)sizeof(uint32_t);
	struct cn_event_quorum_quorum head = {.quorate = q->quorate,
		.nodeid = q->view.rep,
		.seq = q->view.ring_seq,
		.n_members = q->view.n_members};
	uint8_t *p = e->host->clients->event_claim(
		c, CN_EVENT_QUORUM_QUORUM, (uint32_t)sizeof head + bytes);

	if (p == NULL) {
		return;
	}
	memcpy(p, &head, sizeof head);
	if (bytes != 0) {
		memcpy(p + sizeof head, q->view.members, bytes);
	}
	e->host->clients->event_commit(c);
}

/** @param changes with who joined and who left */
static void tell_nodelist(const struct quorum *e, struct cn_client *c, bool changes)
{
	struct cn_event_quorum_nodelist head = {.seq = e->active.seq,
		.nodeid = e->active.rep,
		.n_members = e->active.n,
		.n_joined = changes ? e->n_joined : 0,
		.n_left = changes ? e->n_left : 0};
	uint32_t n = head.n_members + head.n_joined + head.n_left;
	uint8_t *p = e->host->clients->event_claim(
		c, CN_EVENT_QUORUM_NODELIST, (uint32_t)(sizeof head + n * sizeof(uint32_t)));

	if (p == NULL) {
		return;
	}
	memcpy(p, &head, sizeof head);
	p += sizeof head;
	memcpy(p, e->active.id, head.n_members * sizeof(uint32_t));
	p += head.n_members * sizeof(uint32_t);
	memcpy(p, e->joined, head.n_joined * sizeof(uint32_t));
	p += head.n_joined * sizeof(uint32_t);
	memcpy(p, e->left, head.n_left * sizeof(uint32_t));
	e->host->clients->event_commit(c);
}

/* The ring. */

static enum cn_verdict take_message(void *env, const struct cn_svc_msg *m)
{
	(void)env;
	(void)m;
	return CN_DROP_SERVICE;
}

/** Takes out of `stayed` who did not come along; views that were interrupted count, too. */
static void keep_stayed(struct quorum *e, const struct cn_view *v)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < e->n_stayed; i++) {
		if (cn_ids_has(v->trans, v->n_trans, e->stayed[i])) {
			e->stayed[kept++] = e->stayed[i];
		}
	}
	e->n_stayed = kept;
}

/** Who left and who joined is seen from the view that was last in effect. */
static void sync_init(void *env, const struct cn_view *v)
{
	struct quorum *e = env;
	uint32_t n = CN_MIN(v->n_members, CN_NODES_MAX);

	e->next = (struct members){.rep = v->rep, .seq = v->ring_seq, .n = n};
	memcpy(e->next.id, v->members, n * sizeof(uint32_t));
	keep_stayed(e, v);
	e->n_left = 0;
	e->n_joined = 0;
	for (uint32_t i = 0; i < e->active.n; i++) {
		uint32_t id = e->active.id[i];

		if (!cn_ids_has(e->stayed, e->n_stayed, id)) {
			e->left[e->n_left++] = id;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		uint32_t id = e->next.id[i];

		if (!cn_ids_has(e->active.id, e->active.n, id) ||
			cn_ids_has(e->left, e->n_left, id)) {
			e->joined[e->n_joined++] = id;
		}
	}
}

static void sync_process(void *env)
{
	struct quorum *e = env;

	e->host->sync_done(e->host->env);
}

static void sync_activate(void *env)
{
	struct quorum *e = env;

	e->active = e->next;
	e->n_stayed = e->active.n;
	memcpy(e->stayed, e->active.id, e->active.n * sizeof(uint32_t));
	CN_LIST_FOREACH (const struct client, k, &e->clients, all) {
		if (k->tracks && k->nodelist) {
			tell_nodelist(e, k->c, true);
		}
	}
}

static void sync_abort(void *env)
{
	(void)env;
}

static void say(const struct quorum *e, bool quorate)
{
	if (quorate) {
		e->host->log(e->host->env, LOG_NOTICE, "This partition has quorum.");
	} else {
		e->host->log(e->host->env, LOG_NOTICE,
			"This partition has no quorum. Start or reconnect the missing nodes.");
	}
}

static void on_quorum(void *env, const struct cn_quorum *q)
{
	struct quorum *e = env;

	if (!e->said || e->quorate != q->quorate) {
		say(e, q->quorate);
	}
	e->said = true;
	e->quorate = q->quorate;
	CN_LIST_FOREACH (const struct client, k, &e->clients, all) {
		if (k->tracks) {
			tell_quorum(e, k->c);
		}
	}
}

/* Clients. */

static int opened(void *env, struct cn_client *c)
{
	struct quorum *e = env;
	struct client *k = calloc(1, sizeof *k);

	if (k == NULL) {
		return -ENOMEM;
	}
	k->c = c;
	cn_list_add_tail(&e->clients, &k->all);
	e->host->clients->set(c, k);
	return 0;
}

static void closed(void *env, struct cn_client *c)
{
	struct quorum *e = env;
	struct client *k = e->host->clients->get(c);

	cn_list_del(&k->all);
	free(k);
}

static enum cn_cs track(const struct quorum *e, struct client *k, const struct cn_request *r)
{
	const uint32_t changes = CN_IPC_TRACK_CHANGES | CN_IPC_TRACK_ONLY;
	struct cn_req_quorum_track t;

	memcpy(&t, r->body, sizeof t);
	if ((t.flags & (CN_IPC_TRACK_CURRENT | CN_IPC_TRACK_CHANGES)) != 0) {
		if (t.nodelist != 0) {
			tell_nodelist(e, k->c, false);
		}
		tell_quorum(e, k->c);
	}
	if (k->tracks) {
		return CN_CS_EXIST;
	}
	if ((t.flags & changes) == 0) {
		return CN_CS_OK;
	}
	k->tracks = true;
	k->nodelist = t.nodelist != 0;
	return CN_CS_OK;
}

static enum cn_take request(void *env, struct cn_client *c, const struct cn_request *r)
{
	struct quorum *e = env;
	struct client *k = e->host->clients->get(c);
	uint32_t value = 0;

	if (r->len != (r->type == CN_REQ_QUORUM_TRACK ? sizeof(struct cn_req_quorum_track) : 0)) {
		return CN_TAKE_BAD;
	}
	switch (r->type) {
	case CN_REQ_QUORUM_TYPE:
		value = e->provided;
		break;
	case CN_REQ_QUORUM_GETQUORATE:
		value = e->host->quorum(e->host->env)->quorate;
		break;
	case CN_REQ_QUORUM_TRACK:
		e->host->clients->reply(c, track(e, k, r), NULL, 0);
		return CN_TAKE_DONE;
	case CN_REQ_QUORUM_UNTRACK:
		k->tracks = false;
		e->host->clients->reply(c, CN_CS_OK, NULL, 0);
		return CN_TAKE_DONE;
	default:
		return CN_TAKE_BAD;
	}
	e->host->clients->reply(c, CN_CS_OK, &value, sizeof value);
	return CN_TAKE_DONE;
}

static size_t status(void *env, char *buf, size_t cap)
{
	const struct quorum *e = env;
	int n = snprintf(buf, cap, "%s, %u members",
		e->host->quorum(e->host->env)->quorate ? "yes" : "no", e->active.n);

	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

/* The module. */

static void engine_exit(void *env)
{
	struct quorum *e = env;

	CN_LIST_FOREACH_SAFE (struct client, k, &e->clients, all) {
		cn_list_del(&k->all);
		free(k);
	}
	free(e);
}

static int engine_init(const struct cn_host *host, void **ret)
{
	const char *provider;
	struct quorum *e;

	if (host->abi != CN_ENGINE_ABI || host->size < sizeof *host) {
		return -ENOTSUP;
	}
	/* Whoever wants votes to be counted must not get a cluster that is always quorate. */
	provider = cn_map_str(host->keys, "quorum.provider");
	if (provider != NULL && provider[0] != '\0' && strcmp(provider, PROVIDER) != 0) {
		host->log(host->env, LOG_CRIT,
			"quorum.provider is not corosync_votequorum, the only supported provider. "
			"Correct or remove the key.");
		return -EINVAL;
	}
	e = calloc(1, sizeof *e);
	if (e == NULL) {
		return -ENOMEM;
	}
	e->host = host;
	e->provided = provider != NULL && provider[0] != '\0';
	cn_list_init(&e->clients);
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

static const struct cn_client_ops client_ops = {
	.opened = opened, .request = request, .closed = closed};

static const struct cn_engine_control control = {.status = status, .quorum = on_quorum};

__attribute__((visibility("default"))) const struct cn_engine cn_engine_v1 = {
	.abi = CN_ENGINE_ABI,
	.size = sizeof(struct cn_engine),
	.name = "quorum",
	.service = CN_SERVICE_QUORUM,
	.priority = 1,
	.plane = CN_PLANE_CONTROL,
	.sync = true,
	.init = engine_init,
	.exit = engine_exit,
	.ordered = &ordered,
	.clients = &client_ops,
	.control = &control,
};
