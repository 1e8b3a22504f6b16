/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One client of the server's control half; see session.h.
 */
#include "ipc-shm/server/session.h"

#include "ipc-shm/server/server.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

struct cn_session *cn_session_new(int fd, uint64_t id, cn_ns now)
{
	struct cn_session *s = calloc(1, sizeof *s);
	struct ucred cred;
	socklen_t len = sizeof cred;

	if (s == NULL || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) != 0) {
		free(s);
		return NULL;
	}
	s->id = id;
	s->fd = fd;
	s->born = now;
	s->pid = (uint32_t)cred.pid;
	s->uid = cred.uid;
	s->gid = cred.gid;
	for (unsigned i = 0; i < CN_SESSION_SHMS; i++) {
		s->shm[i].fd = -1;
	}
	return s;
}

void cn_session_shut(struct cn_session *s)
{
	struct cn_shared *shared = s->map[CN_ATTACH_SHARED].base;

	/* Relaxed: it only makes the client ask the kernel. */
	__atomic_store_n(&shared->disconnected, 1, __ATOMIC_RELAXED);
	(void)shutdown(s->fd, SHUT_RDWR); /* the client may have closed it already */
}

void cn_session_free(struct cn_session *s)
{
	if (s == NULL) {
		return;
	}
	if (s->client != NULL) {
		cn_wake_close(&s->client->doorbell);
		if (s->client->skip != NULL) {
			(void)munmap(s->client->skip, CN_SESSION_SKIP_BYTES); /* our own mapping */
		}
		free(s->client);
	}
	for (unsigned i = 0; i < CN_SESSION_SHMS; i++) {
		cn_shm_unmap(&s->map[i]);
		cn_shm_close(&s->shm[i]);
	}
	(void)close(s->fd); /* nothing to flush */
	free(s);
}

/* The objects, mapped on our side before the client can seal anything. */
static int make_memory(struct cn_session *s, enum cn_hugepages_want want)
{
	int err = cn_shm_create(
		"coronet-shared", CN_SHARED_SIZE, CN_HUGEPAGES_NO, &s->shm[CN_ATTACH_SHARED]);

	if (err == 0) {
		err = cn_shm_create(
			"coronet-submit", CN_SHARED_RING, want, &s->shm[CN_ATTACH_SUBMIT]);
	}
	if (err == 0) {
		err = cn_shm_create(
			"coronet-deliver", CN_SHARED_RING, want, &s->shm[CN_ATTACH_DELIVER]);
	}
	if (err == 0) {
		err = cn_shm_map(&s->shm[CN_ATTACH_SHARED], true, &s->map[CN_ATTACH_SHARED]);
	}
	if (err == 0) {
		err = cn_shm_map_twice(&s->shm[CN_ATTACH_SUBMIT], false, &s->map[CN_ATTACH_SUBMIT]);
	}
	if (err == 0) {
		err = cn_shm_map_twice(
			&s->shm[CN_ATTACH_DELIVER], true, &s->map[CN_ATTACH_DELIVER]);
	}
	if (err == 0 && s->service == CN_SERVICE_CPG) {
		struct cn_shm *direct = &s->shm[CN_SESSION_DIRECT];

		/* Normal pages, which cost nothing for the many clients that never use them. */
		err = cn_shm_create("coronet-direct", CN_SHARED_DIRECT, CN_HUGEPAGES_NO, direct);
		if (err == 0) {
			err = cn_shm_map_twice(direct, false, &s->map[CN_SESSION_DIRECT]);
		}
	}
	return err;
}

int cn_session_build(struct cn_session *s, enum cn_hugepages_want want)
{
	struct cn_client *c =
		aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(sizeof *c, (size_t)CN_CACHE_LINE));
	const size_t queue_at = offsetof(struct cn_client, barriers.queue);
	const size_t queue_end = queue_at + sizeof c->barriers.queue;
	void *skip;
	int err;

	if (c == NULL) {
		return -ENOMEM;
	}
	/* Few clients use their long queue of barriers, and untouched pages take no memory. */
	memset(c, 0, queue_at);
	memset((char *)c + queue_end, 0, sizeof *c - queue_end);
	c->doorbell.fd = -1;
	s->client = c;
	err = make_memory(s, want);
	if (err != 0) {
		return err;
	}
	c->id = s->id;
	c->slot = (uint32_t)s->id;
	c->pid = s->pid;
	c->service = s->service;
	c->fd = s->fd;
	c->shared = s->map[CN_ATTACH_SHARED].base;
	c->submit_data = s->map[CN_ATTACH_SUBMIT].base;
	c->deliver_data = s->map[CN_ATTACH_DELIVER].base;
	c->direct_data = s->map[CN_SESSION_DIRECT].base;
	c->ring_cap = CN_SHARED_RING;
	/* Pages of its own: an ordinary client's map stays empty and is never touched. */
	skip = mmap(NULL, CN_SESSION_SKIP_BYTES, PROT_READ | PROT_WRITE,
		MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (skip == MAP_FAILED) {
		return -ENOMEM;
	}
	c->skip = skip;
	return cn_wake_open(&c->doorbell, &c->shared->submit.armed);
}

void cn_session_offer_pages(const struct cn_session *s, const struct cn_server_page *pages,
	uint32_t n, struct cn_attach_offer *offer, int *fds)
{
	const struct cn_server_page direct = {
		.kind = CN_ATTACH_PAGE_DIRECT, .shm = &s->shm[CN_SESSION_DIRECT]};
	bool has_direct = direct.shm->fd >= 0;

	for (uint32_t i = 0; i < n + has_direct; i++) {
		const struct cn_server_page *p = i < n ? &pages[i] : &direct;

		if (!has_direct || p->kind == CN_ATTACH_PAGE_IPC || p == &direct) {
			offer->page[offer->n_pages].kind = p->kind;
			offer->page[offer->n_pages].size = (uint32_t)p->shm->size;
			fds[offer->n_pages++] = p->shm->fd;
		}
	}
}

int cn_session_seal(struct cn_session *s)
{
	for (unsigned i = 0; i < CN_SESSION_SHMS; i++) {
		int err = s->map[i].base != NULL ? cn_shm_seal(&s->shm[i]) : 0;
		if (err != 0) {
			return err;
		}
		cn_shm_close(&s->shm[i]);
	}
	return 0;
}

int cn_session_read(struct cn_session *s)
{
	while (s->in_len < sizeof s->in) {
		/* Without room for control data the kernel drops descriptors that come along. */
		ssize_t n = recv(s->fd, s->in + s->in_len, sizeof s->in - s->in_len, MSG_DONTWAIT);

		if (n < 0 && errno == EINTR) {
			continue;
		}
		if (n < 0 && errno == EAGAIN) {
			break;
		}
		if (n <= 0) {
			return n == 0 ? -ECONNRESET : -errno;
		}
		s->in_len += (uint32_t)n;
	}
	return (int)s->in_len;
}

bool cn_session_take(struct cn_session *s, void *ret, uint32_t len)
{
	if (s->in_len < len) {
		return false;
	}
	memcpy(ret, s->in, len);
	s->in_len -= len;
	memmove(s->in, s->in + len, s->in_len);
	return true;
}

void cn_session_reply(struct cn_session *s, uint32_t error, const void *data, uint32_t len)
{
	struct cn_shared *sh = s->map[CN_ATTACH_SHARED].base;

	cn_assert(s->state == CN_SESSION_OPEN);
	cn_reply_post(&sh->reply[CN_SHARED_CONTROL], &sh->sleeping[CN_SHARED_CONTROL].word,
		&s->replies, error, data, len);
}

/** How full a ring is [%]. A client may write anything into its index. */
static uint32_t fill_of(const struct cn_spsc_var_ctl *ctl, uint32_t cap)
{
	/* Relaxed: a figure, which may be a moment old. */
	uint64_t used = __atomic_load_n(&ctl->published, __ATOMIC_RELAXED) -
			__atomic_load_n(&ctl->released, __ATOMIC_RELAXED);

	return used > cap ? 0 : (uint32_t)(used * 100 / cap);
}

void cn_session_figures(const struct cn_session *s, struct cn_server_client *ret)
{
	const struct cn_client *d = s->client;

	*ret = (struct cn_server_client){.id = s->id, .pid = s->pid, .service = s->service};
	/* The desk counts them; relaxed: figures, which may be a moment old. */
	ret->held = __atomic_load_n(&d->waiting, __ATOMIC_RELAXED);
	ret->waiting = __atomic_load_n(&d->flow.waiting, __ATOMIC_RELAXED);
	ret->holds = __atomic_load_n(&d->holds, __ATOMIC_RELAXED);
	ret->refused = __atomic_load_n(&d->refused, __ATOMIC_RELAXED);
	ret->events = __atomic_load_n(&d->flow.count, __ATOMIC_RELAXED);
	ret->replies = __atomic_load_n(&d->replies, __ATOMIC_RELAXED) + s->replies;
	ret->to_it = fill_of(&d->shared->deliver, d->ring_cap);
	ret->from_it = fill_of(&d->shared->submit, d->ring_cap);
}
