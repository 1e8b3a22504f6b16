/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcmap: the life of a handle, tracking and iteration. See corosync/cmap.h for what the calls
 * promise. An iterator holds a batch of keys that the daemon has given, and asks for the next one
 * by the last key.
 */
#include "ipc-shm/lib/cmap/cmap_handle.h"

#include "ipc-shm/client/fork.h"
#include "ipc-shm/client/lock.h"

#include <stdlib.h>
#include <string.h>

struct tracker {
	struct cn_list node;
	cmap_track_handle_t id;
	cmap_notify_fn_t fn;
	void *user_data;
};

/** Where an iterator stands, for all processes that hold it (ipc-shm/client/fork.h). */
struct position {
	struct cn_lock lock; /**< guards what follows */
	bool finalized;
	bool moving; /**< found set: a process died meanwhile, and the position is lost */
	char prefix[CMAP_KEYNAME_MAXLEN + 1];
	char last[CMAP_KEYNAME_MAXLEN + 1]; /**< last key given out; "": none yet */
	uint32_t len;                       /**< of the batch [bytes] */
	uint32_t at;                        /**< next entry in it */
	uint8_t batch[CN_REPLY_MAX];
};

struct iterator {
	struct cn_list node;
	cmap_iter_handle_t id;
	unsigned users; /**< the list, and each thread that is in a call with it */
	struct position *pos;
};

static void destroy(void *obj);

static struct cn_handle_table handles = CN_HANDLE_TABLE(destroy);

_Static_assert(CMAP_KEYNAME_MAXLEN == CN_REQ_CMAP_KEY_MAX, "same limit");

struct cn_cmap *cn_cmap_get(cmap_handle_t handle)
{
	return cn_handle_get(&handles, handle);
}

/** An id is never 0, and never used twice: an event names its tracker in every process. */
static uint64_t new_id(struct cn_cmap *h)
{
	return __atomic_add_fetch(h->last_id, 1, __ATOMIC_RELAXED); /* only unique */
}

static void free_iterator(struct iterator *it)
{
	cn_fork_unmap(it->pos, sizeof *it->pos);
	free(it);
}

/* Requests. */

cs_error_t cn_cmap_call(struct cn_cmap *h, const struct cn_cmap_req *req, struct cn_reply_buf *ret)
{
	size_t key_len = req->key == NULL ? 0 : strnlen(req->key, CMAP_KEYNAME_MAXLEN + 1);
	struct cn_req_cmap_head head = {.id = req->id,
		.arg = req->arg,
		.type = req->value_type,
		.key_len = (uint32_t)key_len,
		.len = req->len};
	struct iovec iov[] = {cn_conn_piece(&head, sizeof head), cn_conn_piece(req->key, key_len),
		cn_conn_piece(req->value, req->len)};
	struct cn_conn_req r = {.type = req->type,
		.iov = iov,
		.n_iov = CN_ARRAY_LEN(iov),
		.len = (uint32_t)(sizeof head + key_len) + req->len};

	if (key_len > CMAP_KEYNAME_MAXLEN) {
		return CS_ERR_NAME_TOO_LONG;
	}
	return cn_conn_call(h->life.conn, &r, ret);
}

/* Life. */

static void destroy(void *obj)
{
	struct cn_cmap *h = obj;

	CN_LIST_FOREACH_SAFE (struct tracker, t, &h->trackers, node) {
		cn_list_del(&t->node);
		free(t);
	}
	CN_LIST_FOREACH_SAFE (struct iterator, it, &h->iterators, node) {
		cn_list_del(&it->node);
		free_iterator(it);
	}
	cn_conn_free(h->life.conn);
	cn_fork_unmap(h->last_id, sizeof *h->last_id);
	free(h);
}

CN_PUBLIC cs_error_t cmap_initialize(cmap_handle_t *handle)
{
	return cmap_initialize_map(handle, CMAP_MAP_DEFAULT);
}

CN_PUBLIC cs_error_t cmap_initialize_map(cmap_handle_t *handle, cmap_map_t map)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_MAP, .arg = (int32_t)map};
	struct cn_cmap *h;
	cs_error_t err;

	if (handle == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	h = calloc(1, sizeof *h);
	if (h == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	cn_list_init(&h->trackers);
	cn_list_init(&h->iterators);
	h->last_id = cn_fork_map(sizeof *h->last_id);
	err = h->last_id == NULL ? CS_ERR_NO_MEMORY : cn_conn_open(CN_SERVICE_CMAP, &h->life.conn);
	if (err == CS_OK && map != CMAP_MAP_DEFAULT) {
		err = cn_cmap_call(h, &req, NULL);
	}
	return cn_life_begin(&handles, &h->life, err, handle);
}

CN_PUBLIC cs_error_t cmap_finalize(cmap_handle_t handle)
{
	return cn_life_end(&handles, handle);
}

CN_PUBLIC cs_error_t cmap_fd_get(cmap_handle_t handle, int *fd)
{
	return cn_life_fd(&handles, handle, fd);
}

CN_PUBLIC cs_error_t cmap_context_get(cmap_handle_t handle, const void **context)
{
	return cn_life_context_get(&handles, handle, context);
}

CN_PUBLIC cs_error_t cmap_context_set(cmap_handle_t handle, const void *context)
{
	return cn_life_context_set(&handles, handle, context);
}

/* Tracking. */

static struct tracker *find_tracker(struct cn_cmap *h, cmap_track_handle_t id)
{
	CN_LIST_FOREACH (struct tracker, t, &h->trackers, node) {
		if (t->id == id) {
			return t;
		}
	}
	return NULL;
}

/** Forgets a tracker. @return false: there is none (any more) */
static bool drop_tracker(struct cn_cmap *h, cmap_track_handle_t id)
{
	struct tracker *t;

	cn_fork_lock(CN_FORK_LISTS);
	t = find_tracker(h, id);
	if (t != NULL) {
		cn_list_del(&t->node);
	}
	cn_fork_unlock(CN_FORK_LISTS);
	free(t);
	return t != NULL;
}

static cs_error_t add_tracker(struct cn_cmap *h, const char *key, int32_t mask,
	const struct tracker *what, cmap_track_handle_t *ret)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_TRACK, .key = key, .arg = mask};
	struct tracker *t = calloc(1, sizeof *t);
	cs_error_t err;

	if (t == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	*t = *what;
	/* It is there before the daemon knows it: its first event may be dispatched at once. */
	cn_fork_lock(CN_FORK_LISTS);
	t->id = new_id(h);
	req.id = t->id;
	cn_list_add_tail(&h->trackers, &t->node);
	cn_fork_unlock(CN_FORK_LISTS);
	err = cn_cmap_call(h, &req, NULL);
	if (err != CS_OK) {
		(void)drop_tracker(h, req.id); /* another thread may have been quicker */
	} else {
		*ret = req.id;
	}
	return err;
}

CN_PUBLIC cs_error_t cmap_track_add(cmap_handle_t handle, const char *key_name, int32_t track_type,
	cmap_notify_fn_t notify_fn, void *user_data, cmap_track_handle_t *cmap_track_handle)
{
	struct tracker what = {.fn = notify_fn, .user_data = user_data};
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);
	bool prefix = (track_type & CMAP_TRACK_PREFIX) != 0;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (notify_fn == NULL || cmap_track_handle == NULL || (key_name == NULL && !prefix)) {
		return CS_ERR_INVALID_PARAM;
	}
	return add_tracker(h, key_name, track_type, &what, cmap_track_handle);
}

CN_PUBLIC cs_error_t cmap_track_delete(cmap_handle_t handle, cmap_track_handle_t cmap_track_handle)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_UNTRACK, .id = cmap_track_handle};
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);

	return h != NULL && drop_tracker(h, cmap_track_handle) ? cn_cmap_call(h, &req, NULL)
							       : CS_ERR_BAD_HANDLE;
}

/** The parts of an event behind its head. @return false: it contradicts itself */
static bool split(const struct cn_dispatch_event *ev, struct cn_event_cmap_notify *n,
	const char **key, struct cmap_notify_value v[2])
{
	const uint8_t *at = ev->body;
	uint64_t want;

	if (ev->len < sizeof *n) {
		return false;
	}
	memcpy(n, at, sizeof *n);
	at += sizeof *n;
	if (n->key_len > CMAP_KEYNAME_MAXLEN || n->new_len > CN_REQ_CMAP_VALUE_MAX ||
		n->old_len > CN_REQ_CMAP_VALUE_MAX) {
		return false;
	}
	want = sizeof *n + CN_EVENT_CMAP_PAD(n->key_len + 1) + CN_EVENT_CMAP_PAD(n->new_len) +
	       CN_EVENT_CMAP_PAD(n->old_len);
	if (ev->len != want || at[n->key_len] != '\0') {
		return false;
	}
	*key = (const char *)at;
	at += CN_EVENT_CMAP_PAD(n->key_len + 1);
	v[0] = (struct cmap_notify_value){.type = (cmap_value_types_t)n->new_type,
		.len = n->new_len,
		.data = n->new_type == 0 ? NULL : at};
	at += CN_EVENT_CMAP_PAD(n->new_len);
	v[1] = (struct cmap_notify_value){.type = (cmap_value_types_t)n->old_type,
		.len = n->old_len,
		.data = n->old_type == 0 ? NULL : at};
	return true;
}

static cs_error_t on_event(void *env, const struct cn_dispatch_event *ev)
{
	struct cn_cmap *h = env;
	struct cn_event_cmap_notify n;
	struct cmap_notify_value v[2];
	struct tracker found = {0};
	const struct tracker *t;
	const char *key;

	if (ev->type != CN_EVENT_CMAP_NOTIFY || !split(ev, &n, &key, v)) {
		return CS_ERR_LIBRARY;
	}
	cn_fork_lock(CN_FORK_LISTS);
	t = find_tracker(h, n.id);
	if (t != NULL) {
		found = *t;
	}
	cn_fork_unlock(CN_FORK_LISTS);
	if (found.fn != NULL) { /* it may have been deleted meanwhile */
		found.fn(h->life.handle, found.id, (int32_t)n.event, key, v[0], v[1],
			found.user_data);
	}
	return CS_OK;
}

CN_PUBLIC cs_error_t cmap_dispatch(cmap_handle_t handle, cs_dispatch_flags_t dispatch_types)
{
	return cn_life_dispatch(&handles, handle, dispatch_types, on_event);
}

/* Iteration. */

/** @param unlink it is being finalized @return the iterator, until put_iterator(); or NULL */
static struct iterator *get_iterator(struct cn_cmap *h, cmap_iter_handle_t id, bool unlink)
{
	struct iterator *found = NULL;

	cn_fork_lock(CN_FORK_LISTS);
	CN_LIST_FOREACH (struct iterator, it, &h->iterators, node) {
		if (it->id == id) {
			found = it;
			break;
		}
	}
	if (found != NULL && unlink) {
		cn_list_del(&found->node); /* the list's use becomes the caller's */
	} else if (found != NULL) {
		found->users++;
	}
	cn_fork_unlock(CN_FORK_LISTS);
	return found;
}

static void put_iterator(struct iterator *it)
{
	bool last;

	cn_fork_lock(CN_FORK_LISTS);
	last = --it->users == 0;
	cn_fork_unlock(CN_FORK_LISTS);
	if (last) {
		free_iterator(it);
	}
}

/** @param prefix not too long @return NULL: there is no memory */
static struct iterator *alloc_iterator(const char *prefix)
{
	struct iterator *it = calloc(1, sizeof *it);

	if (it == NULL) {
		return NULL;
	}
	it->pos = cn_fork_map(sizeof *it->pos);
	if (it->pos == NULL) {
		free(it);
		return NULL;
	}
	it->users = 1;
	cn_lock_init_shared(&it->pos->lock);
	(void)strcpy(it->pos->prefix, prefix);
	return it;
}

CN_PUBLIC cs_error_t cmap_iter_init(
	cmap_handle_t handle, const char *prefix, cmap_iter_handle_t *cmap_iter_handle)
{
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);
	struct iterator *it = NULL;
	cs_error_t err = CS_OK;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (cmap_iter_handle == NULL) {
		err = CS_ERR_INVALID_PARAM;
	} else if (prefix != NULL &&
		   strnlen(prefix, CMAP_KEYNAME_MAXLEN + 1) > CMAP_KEYNAME_MAXLEN) {
		err = CS_ERR_NAME_TOO_LONG;
	} else if (cn_conn_is_dead(h->life.conn, true)) {
		err = CS_ERR_LIBRARY;
	} else {
		it = alloc_iterator(prefix == NULL ? "" : prefix);
		err = it == NULL ? CS_ERR_NO_MEMORY : CS_OK;
	}
	if (err == CS_OK) {
		cn_fork_lock(CN_FORK_LISTS);
		it->id = new_id(h);
		cn_list_add_tail(&h->iterators, &it->node);
		*cmap_iter_handle = it->id;
		cn_fork_unlock(CN_FORK_LISTS);
	}
	return err;
}

/** Asks for the keys behind the last one. The iterator is nobody else's meanwhile. */
static cs_error_t fill(struct cn_cmap *h, struct position *it)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_NEXT,
		.key = it->prefix,
		.value = it->last,
		.len = (uint32_t)strlen(it->last)};
	struct cn_reply_buf buf = {.data = it->batch, .cap = sizeof it->batch};
	cs_error_t err = cn_cmap_call(h, &req, &buf);

	it->at = 0;
	it->len = err == CS_OK ? buf.len : 0;
	return err == CS_OK && buf.len == 0 ? CS_ERR_NO_SECTIONS : err;
}

/** Takes one entry out of the batch, and all of it if that makes no sense. */
static cs_error_t take_key(struct position *it, struct cn_rep_cmap_key *ret)
{
	if (it->len - it->at < sizeof *ret) {
		it->at = it->len;
		return CS_ERR_LIBRARY;
	}
	memcpy(ret, it->batch + it->at, sizeof *ret);
	if (ret->key_len > CMAP_KEYNAME_MAXLEN ||
		CN_REP_CMAP_KEY_BYTES(ret->key_len) > it->len - it->at) {
		it->at = it->len;
		return CS_ERR_LIBRARY;
	}
	memcpy(it->last, it->batch + it->at + sizeof *ret, ret->key_len);
	it->last[ret->key_len] = '\0';
	it->at += CN_REP_CMAP_KEY_BYTES(ret->key_len);
	return CS_OK;
}

/** Moves to the next key and copies its name, for which the caller has the space. */
static cs_error_t advance(
	struct cn_cmap *h, struct position *p, char *ret_name, struct cn_rep_cmap_key *ret)
{
	int before = cn_lock_take(&p->lock);
	cs_error_t err = p->finalized ? CS_ERR_BAD_HANDLE : CS_ERR_LIBRARY;

	if (!p->finalized && !p->moving) {
		p->moving = true;
		cn_lock_order();
		err = p->at == p->len ? fill(h, p) : CS_OK;
		if (err == CS_OK) {
			err = take_key(p, ret);
		}
		if (err == CS_OK) {
			(void)strcpy(ret_name, p->last);
		}
		cn_lock_order();
		p->moving = false;
	}
	cn_lock_drop(&p->lock, before);
	return err;
}

CN_PUBLIC cs_error_t cmap_iter_next(cmap_handle_t handle, cmap_iter_handle_t cmap_iter_handle,
	char key_name[], size_t *value_len, cmap_value_types_t *type)
{
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);
	struct cn_rep_cmap_key e;
	struct iterator *it;
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (key_name == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	it = get_iterator(h, cmap_iter_handle, false);
	if (it == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = advance(h, it->pos, key_name, &e);
	if (err == CS_OK) {
		if (value_len != NULL) {
			*value_len = e.len;
		}
		if (type != NULL) {
			*type = (cmap_value_types_t)e.type;
		}
	}
	put_iterator(it);
	return err;
}

CN_PUBLIC cs_error_t cmap_iter_finalize(cmap_handle_t handle, cmap_iter_handle_t cmap_iter_handle)
{
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);
	cs_error_t err = CS_ERR_BAD_HANDLE;
	struct iterator *it;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	it = get_iterator(h, cmap_iter_handle, true);
	if (it != NULL) {
		int before = cn_lock_take(&it->pos->lock);

		err = it->pos->finalized ? CS_ERR_BAD_HANDLE : CS_OK; /* by another process */
		it->pos->finalized = true;
		cn_lock_drop(&it->pos->lock, before);
		put_iterator(it);
	}
	return err;
}
