/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Requests to the maps, answers, and events; see cmap_clients.h. An iteration is a question for the
 * keys behind one, so that nothing of it is kept here.
 *
 * A program that lists, tracks or deletes all shared keys expects only its own. So the daemons'
 * records of durable groups are left out, unless the client names their prefix.
 */
#include "controlplane/engines/cmap/cmap_clients.h"

#include "controlplane/engines/group_key.h"
#include "controlplane/engines/map_write.h"
#include "ipc-shm/proto/cmap.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct client {
	struct cn_list all;
	struct cn_list trackers;
	struct cn_cmap_clients *owner;
	struct cn_client *c;
	struct cn_map *map;
	const struct cn_map_owner *waits; /**< who carries out its requests; valid while n_waits */
	uint32_t n_waits;                 /**< requests that are not answered yet */
	uint32_t n_trackers;
};

struct tracker {
	struct cn_list of; /**< in its client's list */
	struct client *client;
	uint64_t id;     /**< the library's */
	uint64_t map_id; /**< the map's */
	bool wants_groups;
};

/** A request, taken apart. */
struct asked {
	struct cn_req_cmap_head head;
	char key[CN_REQ_CMAP_KEY_MAX + 1];
	const uint8_t *value; /**< [head.len] */
};

_Static_assert(CN_REQ_CMAP_KEY_MAX == CN_MAP_KEY_MAX, "one bound");
_Static_assert(CN_REQ_CMAP_VALUE_MAX == CN_MAP_VALUE_MAX, "one bound");

/* Answers. */

static enum cn_cs error_of(int rc)
{
	static const enum cn_cs errors[] = {
		[0] = CN_CS_OK,
		[ENOENT] = CN_CS_NOT_EXIST,
		[EINVAL] = CN_CS_INVALID_PARAM,
		[EACCES] = CN_CS_ACCESS,
		[ENAMETOOLONG] = CN_CS_NAME_TOO_LONG,
		[ENOTSUP] = CN_CS_NOT_SUPPORTED,
		[ENOMEM] = CN_CS_NO_MEMORY,
		[EBADF] = CN_CS_BAD_HANDLE,
		[EEXIST] = CN_CS_EXIST,
		[EAGAIN] = CN_CS_TRY_AGAIN,
		[ENOSPC] = CN_CS_NO_SPACE,
		[EIO] = CN_CS_FAILED_OPERATION,
	};
	unsigned error = -(unsigned)rc;

	return error < CN_ARRAY_LEN(errors) && errors[error] != 0 ? errors[error]
								  : CN_CS_NO_RESOURCES;
}

static void answer(const struct client *k, int rc)
{
	k->owner->host->clients->reply(k->c, error_of(rc), NULL, 0);
}

/* Reading and writing. */

static int may_write(const struct client *k, const struct asked *a)
{
	return k->map->ops->may_write(k->map, a->key);
}

/** A string may come without its end; it may not end before its length says. */
static int end_string(struct cn_map_value *v, char buf[CN_REQ_CMAP_VALUE_MAX])
{
	uint32_t len = (uint32_t)strnlen(v->data, v->len);

	if (len + 1 < v->len || len == CN_REQ_CMAP_VALUE_MAX) {
		return -EINVAL;
	}
	memcpy(buf, v->data, len);
	buf[len] = '\0';
	v->data = buf;
	v->len = len + 1;
	return 0;
}

static void written(void *arg, int rc)
{
	struct client *k = arg;

	cn_assert(k->n_waits != 0);
	k->n_waits--;
	answer(k, rc);
}

static int write_now(const struct client *k, const struct cn_map_write *w)
{
	int rc = w->value.type == CN_MAP_NONE ? 0 : k->map->ops->room(k->map, w->key, w->value.len);

	return rc != 0 ? rc : cn_map_write_apply(k->map, w, true);
}

/** Answers a wish, at once or when the key's owner has carried it out. */
static void ask_write(struct client *k, const struct cn_map_write *w)
{
	const struct cn_map_owner *o = k->map->ops->owner(k->map, w->key);
	int rc = k->map->ops->may_write(k->map, w->key);

	if (rc == 0 && o != NULL) {
		/* No library asks again before it is answered; a client may. */
		rc = k->n_waits != 0 && k->waits != o ? -EAGAIN : o->write(o->arg, w, written, k);
		if (rc == 0) {
			k->waits = o;
			k->n_waits++;
			return;
		}
	} else if (rc == 0) {
		rc = write_now(k, w);
	}
	answer(k, rc);
}

static void ask_set(struct client *k, const struct asked *a)
{
	char buf[CN_REQ_CMAP_VALUE_MAX];
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET,
		.key = a->key,
		.value = {.type = (enum cn_map_type)a->head.type,
			.len = a->head.len,
			.data = a->value}};
	int rc = w.value.len > CN_REQ_CMAP_VALUE_MAX ? -EINVAL : may_write(k, a);

	if (rc == 0 && w.value.type == CN_MAP_STR) {
		rc = end_string(&w.value, buf);
	}
	if (rc != 0) {
		answer(k, rc);
	} else {
		ask_write(k, &w);
	}
}

/** @return false: it is not what it says */
static bool ask_swap(struct client *k, const struct asked *a)
{
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SWAP, .key = a->key};
	struct cn_req_cmap_swap s;

	if (a->head.len < sizeof s) {
		return false;
	}
	memcpy(&s, a->value, sizeof s);
	if (s.expected_len > CN_REQ_CMAP_VALUE_MAX || s.len > CN_REQ_CMAP_VALUE_MAX ||
		a->head.len != sizeof s + s.expected_len + s.len) {
		return false;
	}
	w.expected = (struct cn_map_value){.type = (enum cn_map_type)s.expected_type,
		.len = s.expected_len,
		.data = a->value + sizeof s};
	w.value = (struct cn_map_value){.type = (enum cn_map_type)s.type,
		.len = s.len,
		.data = a->value + sizeof s + s.expected_len};
	ask_write(k, &w);
	return true;
}

static void ask_get(const struct client *k, const struct asked *a)
{
	uint8_t buf[sizeof(struct cn_rep_cmap_get) + CN_REQ_CMAP_VALUE_MAX];
	struct cn_map_value v;
	struct cn_rep_cmap_get rep;
	int rc = k->map->ops->get(k->map, a->key, &v);

	if (rc != 0) {
		answer(k, rc);
		return;
	}
	cn_assert(v.len <= CN_REQ_CMAP_VALUE_MAX);
	rep = (struct cn_rep_cmap_get){.type = v.type, .len = v.len};
	memcpy(buf, &rep, sizeof rep);
	if (v.len != 0) {
		memcpy(buf + sizeof rep, v.data, v.len);
	}
	k->owner->host->clients->reply(k->c, CN_CS_OK, buf, (uint32_t)sizeof rep + v.len);
}

static void ask_next(const struct client *k, const struct asked *a)
{
	uint8_t buf[CN_REPLY_MAX];
	char after[CN_REQ_CMAP_KEY_MAX + 1];
	const char *key = NULL;
	struct cn_map_value v;
	uint32_t len = 0;

	if (a->head.len > CN_REQ_CMAP_KEY_MAX) {
		answer(k, -EINVAL);
		return;
	}
	if (a->head.len != 0) {
		memcpy(after, a->value, a->head.len);
		after[a->head.len] = '\0';
		key = after;
	}
	while ((key = k->map->ops->next(k->map, a->key, key, &v)) != NULL) {
		uint32_t key_len = (uint32_t)strlen(key);
		struct cn_rep_cmap_key e = {
			.len = v.len, .type = (uint8_t)v.type, .key_len = (uint16_t)key_len};
		if (cn_group_key_has_form(key) && !cn_group_key_has_prefix(a->key)) {
			continue;
		}
		if (CN_REP_CMAP_KEY_BYTES(key_len) > sizeof buf - len) {
			break;
		}
		memcpy(buf + len, &e, sizeof e);
		memset(buf + len + CN_REP_CMAP_KEY_BYTES(key_len) - 4, 0, 4); /* the padding */
		memcpy(buf + len + sizeof e, key, e.key_len);
		len += CN_REP_CMAP_KEY_BYTES(key_len);
	}
	k->owner->host->clients->reply(k->c, CN_CS_OK, buf, len);
}

/* Tracking. */

static uint8_t *put_part(uint8_t *at, const void *data, uint32_t len)
{
	if (len != 0) {
		memcpy(at, data, len);
	}
	memset(at + len, 0, CN_EVENT_CMAP_PAD(len) - len);
	return at + CN_EVENT_CMAP_PAD(len);
}

static void told(void *arg, const struct cn_map_change *c)
{
	const struct tracker *t = arg;
	const struct cn_client_api *api = t->client->owner->host->clients;
	uint32_t key_len = (uint32_t)strlen(c->key);
	struct cn_event_cmap_notify n = {.id = t->id,
		.event = (uint32_t)c->event,
		.key_len = key_len,
		.new_type = c->now.type,
		.new_len = c->now.len,
		.old_type = c->old.type,
		.old_len = c->old.len};
	uint8_t *at;

	if (cn_group_key_has_form(c->key) && !t->wants_groups) {
		return;
	}
	at = api->event_claim(t->client->c, CN_EVENT_CMAP_NOTIFY,
		(uint32_t)sizeof n + CN_EVENT_CMAP_PAD(key_len + 1) +
			CN_EVENT_CMAP_PAD(c->now.len) + CN_EVENT_CMAP_PAD(c->old.len));
	if (at == NULL) {
		return; /* the client is being cut off */
	}
	memcpy(at, &n, sizeof n);
	at = put_part(at + sizeof n, c->key, key_len + 1);
	at = put_part(at, c->now.data, c->now.len);
	(void)put_part(at, c->old.data, c->old.len);
	api->event_commit(t->client->c);
}

static struct tracker *find_tracker(const struct client *k, uint64_t id)
{
	CN_LIST_FOREACH (struct tracker, t, &k->trackers, of) {
		if (t->id == id) {
			return t;
		}
	}
	return NULL;
}

static int ask_track(struct client *k, const struct asked *a)
{
	struct cn_map_track what = {.key = a->key, .mask = (uint32_t)a->head.arg, .fn = told};
	struct tracker *t;
	int rc;

	if (k->n_trackers == CN_CMAP_CLIENTS_TRACKERS) {
		return -ENFILE;
	}
	t = calloc(1, sizeof *t);
	if (t == NULL) {
		return -ENOMEM;
	}
	t->client = k;
	t->id = a->head.id;
	t->wants_groups = cn_group_key_has_prefix(a->key);
	what.arg = t;
	rc = k->map->ops->track(k->map, &what, &t->map_id);
	if (rc != 0) {
		free(t);
		return rc;
	}
	cn_list_add_tail(&k->trackers, &t->of);
	k->n_trackers++;
	k->owner->n_trackers++;
	return 0;
}

static void drop_tracker(struct client *k, struct tracker *t)
{
	int rc = k->map->ops->untrack(k->map, t->map_id);

	cn_assert(rc == 0);
	cn_list_del(&t->of);
	k->n_trackers--;
	k->owner->n_trackers--;
	free(t);
}

static int ask_untrack(struct client *k, const struct asked *a)
{
	struct tracker *t = find_tracker(k, a->head.id);

	if (t == NULL) {
		return -EBADF;
	}
	drop_tracker(k, t);
	return 0;
}

/** Before anything else is asked: what is tracked stays in its map. */
static int ask_map(struct client *k, const struct asked *a)
{
	if (k->n_trackers != 0) {
		return -EINVAL;
	}
	if (a->head.arg != 0 && a->head.arg != 1) {
		return -ENOENT;
	}
	k->map = a->head.arg == 0 ? k->owner->host->keys : k->owner->host->stats;
	return 0;
}

/* Requests. */

/** Takes a request apart. @return false: it is not what it says, which no library sends */
static bool take_apart(const struct cn_request *r, struct asked *ret)
{
	if (r->len < sizeof ret->head) {
		return false;
	}
	memcpy(&ret->head, r->body, sizeof ret->head);
	if (ret->head.key_len > CN_REQ_CMAP_KEY_MAX ||
		ret->head.key_len > r->len - sizeof ret->head ||
		ret->head.len != r->len - sizeof ret->head - ret->head.key_len) {
		return false;
	}
	memcpy(ret->key, r->body + sizeof ret->head, ret->head.key_len);
	ret->key[ret->head.key_len] = '\0';
	ret->value = r->body + sizeof ret->head + ret->head.key_len;
	return strlen(ret->key) == ret->head.key_len;
}

enum cn_take cn_cmap_clients_request(void *svc, struct cn_client *c, const struct cn_request *r)
{
	struct cn_cmap_clients *s = svc;
	struct client *k = s->host->clients->get(c);
	struct asked a;

	if (!take_apart(r, &a)) {
		return CN_TAKE_BAD;
	}
	switch (r->type) {
	case CN_REQ_CMAP_MAP:
		answer(k, ask_map(k, &a));
		break;
	case CN_REQ_CMAP_SET:
		ask_set(k, &a);
		break;
	case CN_REQ_CMAP_DELETE:
		ask_write(k, &(struct cn_map_write){.kind = CN_MAP_WRITE_DELETE, .key = a.key});
		break;
	case CN_REQ_CMAP_GET:
		ask_get(k, &a);
		break;
	case CN_REQ_CMAP_ADJUST:
		ask_write(k, &(struct cn_map_write){
				     .kind = CN_MAP_WRITE_ADJUST, .key = a.key, .by = a.head.arg});
		break;
	case CN_REQ_CMAP_SWAP:
		if (!ask_swap(k, &a)) {
			return CN_TAKE_BAD;
		}
		break;
	case CN_REQ_CMAP_NEXT:
		ask_next(k, &a);
		break;
	case CN_REQ_CMAP_TRACK:
		answer(k, ask_track(k, &a));
		break;
	case CN_REQ_CMAP_UNTRACK:
		answer(k, ask_untrack(k, &a));
		break;
	default:
		return CN_TAKE_BAD;
	}
	return CN_TAKE_DONE;
}

/* Life. */

int cn_cmap_clients_opened(void *svc, struct cn_client *c)
{
	struct cn_cmap_clients *s = svc;
	struct client *k = calloc(1, sizeof *k);

	if (k == NULL) {
		return -ENOMEM;
	}
	k->owner = s;
	k->c = c;
	k->map = s->host->keys;
	cn_list_init(&k->trackers);
	cn_list_add_tail(&s->all, &k->all);
	s->host->clients->set(c, k);
	s->n++;
	return 0;
}

static void forget(struct client *k)
{
	if (k->n_waits != 0) {
		k->waits->forget(k->waits->arg, k);
	}
	CN_LIST_FOREACH_SAFE (struct tracker, t, &k->trackers, of) {
		drop_tracker(k, t);
	}
	cn_list_del(&k->all);
	k->owner->n--;
	free(k);
}

void cn_cmap_clients_closed(void *svc, struct cn_client *c)
{
	struct cn_cmap_clients *s = svc;

	forget(s->host->clients->get(c));
}

void cn_cmap_clients_init(struct cn_cmap_clients *s, const struct cn_host *host)
{
	memset(s, 0, sizeof *s);
	s->host = host;
	cn_list_init(&s->all);
}

void cn_cmap_clients_fini(struct cn_cmap_clients *s)
{
	CN_LIST_FOREACH_SAFE (struct client, k, &s->all, all) {
		k->n_waits = 0; /* who carries them out may have ended, and answers nobody then */
		forget(k);
	}
}
