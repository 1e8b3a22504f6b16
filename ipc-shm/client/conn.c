/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's connection to the daemon; see conn.h.
 */
#include "ipc-shm/client/conn.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"
#include "ipc-shm/client/lock.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/** The kernel is asked whether the daemon lives if the last answer is older than this [ns]. */
#define CHECK_NS 2000000u
/**
 * Room in the submit ring that only calls without a body may take [bytes]. Without a Totem ring
 * messages stay there, and so does all behind them; 250 such calls still get through.
 */
#define RESERVE 2000u
_Static_assert(2 * CN_SPSC_VAR_BYTES(sizeof(struct cn_req_cpg_partial) + CN_REQ_CPG_PAYLOAD_MAX) <=
		       CN_SHARED_RING - RESERVE,
	"a part of a large message is written while the one before it is sent");

static cs_error_t attach(struct cn_conn *c, uint16_t service);
static cs_error_t adopt(
	struct cn_conn *c, const struct cn_attach_offer *offer, int *fds, unsigned n_fds);

/* Life. */

cs_error_t cn_conn_open(uint16_t service, struct cn_conn **ret)
{
	struct cn_conn *c = calloc(1, sizeof *c);
	cs_error_t err;

	if (c == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	c->fd = -1;
	c->doorbell.fd = -1;
	cn_list_init(&c->aside);
	(void)pthread_mutex_init(&c->request_lock, NULL);  /* cannot fail on Linux */
	(void)pthread_mutex_init(&c->dispatch_lock, NULL); /* cannot fail on Linux */
	err = attach(c, service);
	if (err != CS_OK) {
		cn_conn_free(c);
		return err;
	}
	*ret = c;
	return CS_OK;
}

void cn_conn_shut(struct cn_conn *c)
{
	/* relaxed: who waits is woken by the hang-up, who comes later may come too late */
	__atomic_store_n(&c->shut, true, __ATOMIC_RELAXED);
	(void)shutdown(c->fd, SHUT_RDWR); /* the daemon may have been quicker */
}

void cn_conn_free(struct cn_conn *c)
{
	if (c == NULL) {
		return;
	}
	if (c->fd >= 0) {
		(void)close(c->fd); /* nothing to flush */
	}
	cn_wake_close(&c->doorbell);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&c->map[i]);
	}
	cn_shm_unmap(&c->page_map);
	cn_aside_free(c);
	(void)pthread_mutex_destroy(&c->request_lock);  /* nobody holds it */
	(void)pthread_mutex_destroy(&c->dispatch_lock); /* nobody holds it */
	free(c);
}

bool cn_conn_is_shut(const struct cn_conn *c)
{
	return __atomic_load_n(&c->shut, __ATOMIC_RELAXED); /* see cn_conn_shut() */
}

enum cn_gate cn_conn_gate(const struct cn_conn *c)
{
	/* Pairs with the release in cn_desk_gate(). */
	return c->page == NULL ? CN_GATE_OPEN
			       : (enum cn_gate)__atomic_load_n(&c->page->gate, __ATOMIC_ACQUIRE);
}

bool cn_conn_is_dead(struct cn_conn *c, bool now)
{
	struct timespec ts;
	uint64_t at;

	if (__atomic_load_n(&c->dead, __ATOMIC_RELAXED)) {
		return true;
	}
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &ts); /* cannot fail with this clock */
	at = (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
	if (now || at - __atomic_load_n(&c->checked_ns, __ATOMIC_RELAXED) > CHECK_NS) {
		struct pollfd p = {.fd = c->fd, .events = 0};
		int before = cn_cancel_off();
		int n = poll(&p, 1, 0);

		cn_cancel_on(before);
		__atomic_store_n(&c->checked_ns, at, __ATOMIC_RELAXED);
		if (n > 0 && (p.revents & (POLLHUP | POLLERR)) != 0) {
			__atomic_store_n(&c->dead, true, __ATOMIC_RELAXED); /* for good */
			return true;
		}
	}
	return false;
}

/* Attach. */

static cs_error_t attach(struct cn_conn *c, uint16_t service)
{
	struct cn_attach_hello hello = cn_attach_hello(service);
	struct cn_attach_ready ready = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	struct cn_attach_offer offer;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n = 0;
	cs_error_t err;

	c->fd = cn_attach_connect(cn_attach_dir());
	if (c->fd < 0) {
		return CS_ERR_LIBRARY;
	}
	/* A daemon that says no may have hung up already: its answer can be read all the same. */
	int sent = cn_attach_send(c->fd, &hello, sizeof hello, NULL, 0);
	(void)sent;
	if (cn_attach_recv(c->fd, &offer, sizeof offer, fds, &n) != 0) {
		return CS_ERR_LIBRARY;
	}
	err = (cs_error_t)cn_attach_offer_check(&offer, n, true);
	if (err == CS_OK) {
		err = adopt(c, &offer, fds, n);
	}
	cn_attach_close(fds, n);
	if (err != CS_OK) {
		return err;
	}
	if (cn_attach_send(c->fd, &ready, sizeof ready, NULL, 0) != 0 ||
		cn_attach_recv(c->fd, &ready, sizeof ready, fds, &n) != 0) {
		return CS_ERR_LIBRARY;
	}
	cn_attach_close(fds, n); /* none should have come */
	return ready.magic == CN_ATTACH_MAGIC ? (cs_error_t)ready.status : CS_ERR_LIBRARY;
}

/* Maps one object that came with the offer; the descriptor stays the caller's. */
static int map_one(int *fd, size_t size, bool twice, bool writable, struct cn_shm_map *ret)
{
	struct cn_shm shm;
	int err = cn_shm_adopt(*fd, size, &shm);

	if (err == 0) {
		err = twice ? cn_shm_map_twice(&shm, writable, ret)
			    : cn_shm_map(&shm, writable, ret);
	}
	return err;
}

static cs_error_t adopt(
	struct cn_conn *c, const struct cn_attach_offer *offer, int *fds, unsigned n_fds)
{
	int err = map_one(
		&fds[CN_ATTACH_SHARED], CN_SHARED_SIZE, false, true, &c->map[CN_ATTACH_SHARED]);

	if (err == 0) {
		err = map_one(&fds[CN_ATTACH_SUBMIT], offer->submit_cap, true, true,
			&c->map[CN_ATTACH_SUBMIT]);
	}
	/* Writable, as the body of a struct cn_dispatch_event is. */
	if (err == 0) {
		err = map_one(&fds[CN_ATTACH_DELIVER], offer->deliver_cap, true, true,
			&c->map[CN_ATTACH_DELIVER]);
	}
	for (uint32_t i = 0; err == 0 && i < offer->n_pages && c->page == NULL; i++) {
		if (offer->page[i].kind == CN_ATTACH_PAGE_IPC &&
			offer->page[i].size >= sizeof(struct cn_ipc_page) &&
			CN_ATTACH_RINGS + i < n_fds) {
			err = map_one(&fds[CN_ATTACH_RINGS + i], offer->page[i].size, false, false,
				&c->page_map);
			c->page = c->page_map.base;
		}
	}
	if (err != 0) {
		return err == -ENOMEM ? CS_ERR_NO_MEMORY : CS_ERR_LIBRARY;
	}
	c->shared = c->map[CN_ATTACH_SHARED].base;
	cn_spsc_var_prod_init(
		&c->submit, &c->shared->submit, c->map[CN_ATTACH_SUBMIT].base, offer->submit_cap);
	cn_spsc_var_cons_init(&c->deliver, &c->shared->deliver, c->map[CN_ATTACH_DELIVER].base,
		offer->deliver_cap);
	cn_wake_adopt(&c->doorbell, &c->shared->submit.armed, fds[CN_ATTACH_DOORBELL]);
	fds[CN_ATTACH_DOORBELL] = -1; /* the doorbell's now */
	return CS_OK;
}

/* Requests. */

/* Puts a request into the ring, if that leaves `spare` bytes free; the lock is held. */
static cs_error_t submit(struct cn_conn *c, const struct cn_conn_req *r, uint32_t spare)
{
	uint8_t *dst;
	int err;

	if (cn_conn_is_shut(c)) {
		return CS_ERR_BAD_HANDLE;
	}
	if (cn_conn_is_dead(c, false)) {
		return CS_ERR_LIBRARY;
	}
	err = cn_spsc_var_claim(&c->submit, CN_MIN(r->len, UINT32_MAX - spare) + spare, &dst);
	if (err != 0) {
		/* A ring that stays full may be that of a daemon that died. */
		if (err == -EAGAIN) {
			return cn_conn_is_dead(c, true) ? CS_ERR_LIBRARY : CS_ERR_TRY_AGAIN;
		}
		return err == -EMSGSIZE ? CS_ERR_TOO_BIG : CS_ERR_LIBRARY;
	}
	for (unsigned i = 0; i < r->n_iov; i++) {
		if (r->iov[i].iov_len != 0) {
			memcpy(dst, r->iov[i].iov_base, r->iov[i].iov_len);
			dst += r->iov[i].iov_len;
		}
	}
	cn_spsc_var_commit(&c->submit, r->len, r->type, r->flags);
	(void)cn_spsc_var_publish(&c->submit); /* the index: the wake-up does not want it */
	(void)cn_wake_ring(&c->doorbell);      /* whether the daemon slept */
	return CS_OK;
}

/* Waits for the next answer of a plane; the lock is held. */
static cs_error_t await(struct cn_conn *c, enum cn_shared_plane plane, struct cn_reply_buf *ret)
{
	const struct cn_reply_idle idle = {.fn = cn_aside_relieve, .env = c, .linger = &c->linger};
	int err = cn_reply_wait(&c->shared->reply[plane], &c->shared->sleeping[plane].word,
		++c->answers[plane], c->fd, ret, &idle);

	if (err < 0) {
		__atomic_store_n(&c->dead, true, __ATOMIC_RELAXED); /* for good */
		return cn_conn_is_shut(c) ? CS_ERR_BAD_HANDLE : CS_ERR_LIBRARY;
	}
	return (cs_error_t)err;
}

cs_error_t cn_conn_call(struct cn_conn *c, const struct cn_conn_req *r, struct cn_reply_buf *ret)
{
	int before = cn_lock_take(&c->request_lock);
	cs_error_t err = submit(c, r, r->len != 0 ? RESERVE : 0);

	if (err == CS_OK) {
		err = await(c, CN_SHARED_DATA, ret);
	} else if (err == CS_ERR_TRY_AGAIN) {
		(void)cn_aside_relieve(c); /* the caller comes again, when is his to say */
	}
	cn_lock_drop(&c->request_lock, before);
	return err;
}

cs_error_t cn_conn_post(struct cn_conn *c, const struct cn_conn_req *r)
{
	cs_error_t err;

	(void)pthread_mutex_lock(&c->request_lock); /* a plain mutex does not fail */
	err = submit(c, r, RESERVE);
	if (err == CS_ERR_TRY_AGAIN) {
		(void)cn_aside_relieve(c); /* see cn_conn_call() */
	}
	(void)pthread_mutex_unlock(&c->request_lock);
	return err;
}

cs_error_t cn_conn_ask(
	struct cn_conn *c, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret)
{
	struct cn_ask_hdr hdr = {.len = len, .type = type};
	uint8_t msg[sizeof hdr + CN_ASK_MAX];
	cs_error_t err = CS_OK;
	int before;

	cn_assert(len <= CN_ASK_MAX);
	memcpy(msg, &hdr, sizeof hdr);
	memcpy(msg + sizeof hdr, body, len);
	before = cn_lock_take(&c->request_lock);
	if (cn_conn_is_shut(c)) {
		err = CS_ERR_BAD_HANDLE;
	} else if (__atomic_load_n(&c->dead, __ATOMIC_RELAXED) ||
		   cn_attach_send(c->fd, msg, sizeof hdr + len, NULL, 0) != 0) {
		err = CS_ERR_LIBRARY;
	} else {
		err = await(c, CN_SHARED_CONTROL, ret);
	}
	cn_lock_drop(&c->request_lock, before);
	return err;
}
