/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's connection to the daemon; see conn.h.
 */
#include "ipc-shm/client/conn.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"
#include "ipc-shm/client/local_node.h"
#include "ipc-shm/client/lock.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/** The node's other clients wait for all unsent zero-copy messages, and for a full queue that takes
 * seconds. So the markers form batches, of which at most two are unsent. A smaller batch would not
 * fill a token's visit, and so lower the rate on a long path. */
#define BATCH_MARKERS 240u
#define BATCH_BYTES   262144u

/** The kernel is asked whether the daemon lives if the last answer is older than this [ns]. */
#define CHECK_NS 2000000u
/** Most lag of the coarse clock. A heartbeat further ahead comes from another time namespace. */
#define COARSE_LAG_MAX CN_MS(20)
/**
 * Room in the submit ring that only calls without a body may take [bytes]. Without a Totem ring
 * messages stay there, and so does all behind them; 249 such calls still get through, and a marker.
 */
#define RESERVE 2016u
_Static_assert(2 * CN_SPSC_VAR_BYTES(sizeof(struct cn_req_cpg_partial) + CN_REQ_CPG_PAYLOAD_MAX) <=
		       CN_SHARED_RING - RESERVE,
	"a part of a large message is written while the one before it is sent");

static cs_error_t attach(struct cn_conn *c, const struct coronet_node *node, uint16_t service);
static cs_error_t adopt(
	struct cn_conn *c, const struct cn_attach_offer *offer, int *fds, unsigned n_fds);

/* Life. */

/* Runs before the first fork(): from then on other processes may use the connection. */
static void share(void *env)
{
	struct cn_conn *c = env;
	struct cn_conn_common *s = c->common;

	cn_lock_share(&s->submit_lock);
	cn_lock_share(&s->dispatch_lock);
	(void)cn_lock_acquire(&s->dispatch_lock); /* no other process has had it yet */
	cn_spill_open(&c->spill);
	cn_assembly_share(&s->assemblies);
	cn_lock_release(&s->dispatch_lock);
}

struct cn_conn *cn_conn_alloc(void)
{
	struct cn_conn *c = calloc(1, sizeof *c);
	struct cn_conn_common *s = cn_fork_map(sizeof *s);

	if (c == NULL || s == NULL) {
		cn_fork_unmap(s, sizeof *s);
		free(c);
		return NULL;
	}
	c->fd = -1;
	c->doorbell.fd = -1;
	c->common = s;
	cn_list_init(&c->aside);
	s->assemblies.spill = &c->spill;
	cn_lock_init(&s->submit_lock);
	cn_lock_init(&s->dispatch_lock);
	cn_lock_init_shared(&s->call_lock);
	c->first_fork = (struct cn_fork_hook){.fn = share, .env = c};
	cn_fork_hook_add(&c->first_fork);
	return c;
}

cs_error_t cn_conn_open(uint16_t service, struct cn_conn **ret)
{
	return cn_conn_open_at(NULL, service, ret);
}

cs_error_t cn_conn_open_at(const struct coronet_node *node, uint16_t service, struct cn_conn **ret)
{
	struct cn_conn *c = cn_conn_alloc();
	cs_error_t err;

	if (c == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	err = attach(c, node, service);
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
	/* It fails in a child that has closed its descriptors, and then the others carry on. */
	if (shutdown(c->fd, SHUT_RDWR) == 0) {
		__atomic_store_n(&c->common->dead, true, __ATOMIC_RELAXED); /* for good */
	}
}

/* The spill file outlives a connection that has ended, so its blocks are given back. */
static void discard_spill(struct cn_conn *c)
{
	if (cn_lock_acquire(&c->common->dispatch_lock)) {
		cn_dispatch_repair(c);
	}
	cn_spill_discard(&c->spill, 0, UINT64_MAX);
	cn_lock_release(&c->common->dispatch_lock);
}

void cn_conn_free(struct cn_conn *c)
{
	if (c == NULL) {
		return;
	}
	cn_fork_hook_remove(&c->first_fork);
	if (c->spill.in_use && __atomic_load_n(&c->common->dead, __ATOMIC_RELAXED)) {
		discard_spill(c);
	}
	cn_descriptor_close(&c->fd);
	cn_wake_close(&c->doorbell);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&c->map[i]);
	}
	cn_shm_unmap(&c->page_map);
	cn_shm_unmap(&c->direct_map);
	cn_aside_free(c);
	if (!c->spill.in_use) {
		cn_assembly_drop_all(&c->common->assemblies); /* they are on our heap */
	}
	cn_spill_close(&c->spill);
	cn_fork_unmap(c->common, sizeof *c->common);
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

/**
 * Does shared memory show that a polling daemon serves this connection? Not with an armed doorbell:
 * a child that has closed its descriptors must find that out before it consumes the wake-up.
 */
static bool is_polled(const struct cn_conn *c, cn_ns coarse_now)
{
	/* Relaxed: these words order nothing, and a stale one is read again by the next call. */
	cn_ns heartbeat =
		c->page != NULL ? __atomic_load_n(&c->page->heartbeat_ns, __ATOMIC_RELAXED) : 0;

	return heartbeat + CHECK_NS >= coarse_now && heartbeat <= coarse_now + COARSE_LAG_MAX &&
	       __atomic_load_n(&c->shared->submit.armed, __ATOMIC_RELAXED) == 0 &&
	       __atomic_load_n(&c->shared->disconnected, __ATOMIC_RELAXED) == 0;
}

bool cn_conn_is_dead(struct cn_conn *c, bool now)
{
	uint64_t at;

	if (__atomic_load_n(&c->common->dead, __ATOMIC_RELAXED)) {
		return true;
	}
	at = cn_clock_read(CLOCK_MONOTONIC_COARSE);
	if (now || (at - __atomic_load_n(&c->checked_ns, __ATOMIC_RELAXED) > CHECK_NS &&
			   !is_polled(c, at))) {
		struct pollfd p = {.fd = c->fd, .events = 0};
		int before = cn_cancel_off();
		int n = poll(&p, 1, 0);

		cn_cancel_on(before);
		/* A child has closed its descriptors: it cannot wake the daemon, the others can. */
		if (n > 0 && (p.revents & POLLNVAL) != 0) {
			return true;
		}
		__atomic_store_n(&c->checked_ns, at, __ATOMIC_RELAXED);
		if (n > 0 && (p.revents & (POLLHUP | POLLERR)) != 0) {
			__atomic_store_n(&c->common->dead, true, __ATOMIC_RELAXED); /* for good */
			return true;
		}
	}
	return false;
}

/* Attach. */

static cs_error_t connect_to(const struct coronet_node *node, int *ret)
{
	if (node != NULL) {
		return node->connect(ret);
	}
	*ret = cn_attach_connect(cn_attach_dir());
	return *ret >= 0 ? CS_OK : CS_ERR_LIBRARY;
}

/* Runs an embedded node until the socket is readable. @return false: the node has ended */
static bool run_until_readable(const struct coronet_node *node, int fd)
{
	while (node != NULL && poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) <= 0) {
		cs_error_t err = node->turn();
		if (err != CS_OK && err != CS_ERR_BUSY) {
			return false;
		}
	}
	return true;
}

static cs_error_t attach(struct cn_conn *c, const struct coronet_node *node, uint16_t service)
{
	struct cn_attach_hello hello = cn_attach_hello(service);
	struct cn_attach_ready ready = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	struct cn_attach_offer offer;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n = 0;
	cs_error_t err = connect_to(node, &c->fd);

	if (err != CS_OK) {
		return err;
	}
	/* A daemon that says no may have hung up already: its answer can be read all the same. */
	int sent = cn_attach_send(c->fd, &hello, sizeof hello, NULL, 0);
	(void)sent;
	if (!run_until_readable(node, c->fd) ||
		cn_attach_recv(c->fd, &offer, sizeof offer, fds, &n) != 0) {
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
		!run_until_readable(node, c->fd) ||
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
	for (uint32_t i = 0; err == 0 && i < offer->n_pages; i++) {
		if (offer->page[i].kind == CN_ATTACH_PAGE_DIRECT && c->direct_map.base == NULL) {
			err = map_one(&fds[CN_ATTACH_RINGS + i], CN_SHARED_DIRECT, true, true,
				&c->direct_map);
		} else if (c->page == NULL && offer->page[i].kind == CN_ATTACH_PAGE_IPC &&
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
	cn_spsc_var_prod_init(&c->common->submit, &c->shared->submit, c->map[CN_ATTACH_SUBMIT].base,
		offer->submit_cap);
	cn_spsc_var_cons_init(&c->common->deliver, &c->shared->deliver,
		c->map[CN_ATTACH_DELIVER].base, offer->deliver_cap);
	cn_wake_adopt(&c->doorbell, &c->shared->submit.armed, fds[CN_ATTACH_DOORBELL]);
	fds[CN_ATTACH_DOORBELL] = -1; /* the doorbell's now */
	return CS_OK;
}

/* Requests. */

/* A process has died in submit(): its request is in the ring whole or not at all. */
static void repair_submit(struct cn_conn *c)
{
	struct cn_conn_common *s = c->common;

	if (cn_spsc_var_prod_resume(&s->submit) <= s->call_pos) {
		/* relaxed: no request is under way, so the daemon does not write it */
		s->answers[CN_SHARED_DATA] =
			__atomic_load_n(&c->shared->reply[CN_SHARED_DATA].seq, __ATOMIC_RELAXED);
	}
	/* It may have taken the right to wake the daemon without using it. */
	cn_wake_arm(&c->doorbell);
	(void)cn_wake_ring(&c->doorbell);
}

static void lock_submit(struct cn_conn *c)
{
	if (cn_lock_acquire(&c->common->submit_lock)) {
		repair_submit(c);
	}
}

/* Puts a request into the ring, if that leaves `spare` bytes free; the submit lock is held. */
static inline __attribute__((always_inline)) cs_error_t submit(
	struct cn_conn *c, const struct cn_conn_req *r, uint32_t spare, bool answered)
{
	struct cn_conn_common *s = c->common;
	uint8_t *dst;
	int err;

	if (cn_conn_is_shut(c)) {
		return CS_ERR_BAD_HANDLE;
	}
	if (cn_conn_is_dead(c, false)) {
		return CS_ERR_LIBRARY;
	}
	err = cn_spsc_var_claim(&s->submit, CN_MIN(r->len, UINT32_MAX - spare) + spare, &dst);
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
	if (answered) {
		s->call_pos = cn_spsc_var_publish(&s->submit); /* nothing new: where we begin */
		cn_lock_order();
		s->answers[CN_SHARED_DATA]++;
	}
	cn_spsc_var_commit(&s->submit, r->len, r->type, r->flags);
	(void)cn_spsc_var_publish(&s->submit); /* the index: the wake-up does not want it */
	(void)cn_wake_ring(&c->doorbell);      /* whether the daemon slept */
	return CS_OK;
}

/* Waits for the last answer that a plane owes; the call lock is held. @return as cn_reply_wait() */
static int await(struct cn_conn *c, enum cn_shared_plane plane, struct cn_reply_buf *ret)
{
	const struct cn_reply_idle idle = {.fn = cn_aside_relieve, .env = c, .linger = &c->linger};

	return cn_reply_wait(&c->shared->reply[plane], &c->shared->sleeping[plane].word,
		c->common->answers[plane], c->fd, ret, &idle);
}

static cs_error_t disconnected(struct cn_conn *c)
{
	bool dead = cn_conn_is_dead(c, true); /* so that the next call fails at once */

	(void)dead;
	return cn_conn_is_shut(c) ? CS_ERR_BAD_HANDLE : CS_ERR_LIBRARY;
}

/* Takes back the count of an ask that did not get into the socket. */
static void cancel_unsent_ask(struct cn_conn *c)
{
	if (c->common->ask.msg_len == 0) {
		/* relaxed: no ask is under way, so the daemon does not write it */
		c->common->answers[CN_SHARED_CONTROL] =
			__atomic_load_n(&c->shared->reply[CN_SHARED_CONTROL].seq, __ATOMIC_RELAXED);
	}
}

/*
 * Starts a call; the call lock is held. If the previous caller died before it had read its answer,
 * waits for that answer and discards it, so that it cannot pass for ours.
 */
static cs_error_t begin_call(struct cn_conn *c)
{
	struct cn_conn_common *s = c->common;

	if (cn_conn_is_shut(c) || __atomic_load_n(&s->dead, __ATOMIC_RELAXED)) {
		return disconnected(c);
	}
	if (s->calling) {
		lock_submit(c);
		cn_lock_release(&s->submit_lock);
		cancel_unsent_ask(c);
		if (await(c, CN_SHARED_DATA, NULL) < 0 || await(c, CN_SHARED_CONTROL, NULL) < 0) {
			return disconnected(c);
		}
	}
	s->calling = true;
	cn_lock_order();
	return CS_OK;
}

/* Reads the answer to a request that is under way; the call lock is held. */
static cs_error_t end_call(struct cn_conn *c, enum cn_shared_plane plane, struct cn_reply_buf *ret)
{
	int err = await(c, plane, ret);

	if (err < 0) {
		return disconnected(c);
	}
	c->common->calling = false;
	return (cs_error_t)err;
}

cs_error_t cn_conn_call(struct cn_conn *c, const struct cn_conn_req *r, struct cn_reply_buf *ret)
{
	struct cn_conn_common *s = c->common;
	int before = cn_lock_take(&s->call_lock);
	cs_error_t err = begin_call(c);

	if (err == CS_OK) {
		lock_submit(c);
		err = submit(c, r, r->len != 0 ? RESERVE : 0, true);
		cn_lock_release(&s->submit_lock);
		s->calling = err == CS_OK;
	}
	if (err == CS_OK) {
		err = end_call(c, CN_SHARED_DATA, ret);
	} else if (err == CS_ERR_TRY_AGAIN) {
		(void)cn_aside_relieve(c); /* the caller comes again, when is his to say */
	}
	cn_lock_drop(&s->call_lock, before);
	return err;
}

cs_error_t cn_conn_post(struct cn_conn *c, const struct cn_conn_req *r)
{
	cs_error_t err;

	lock_submit(c);
	err = submit(c, r, RESERVE, false);
	cn_lock_release(&c->common->submit_lock);
	if (err == CS_ERR_TRY_AGAIN) {
		(void)cn_aside_relieve(c); /* see cn_conn_call() */
	}
	return err;
}

bool cn_conn_has_backlog(struct cn_conn *c, bool *flag)
{
	struct cn_conn_common *s = c->common;
	bool has_backlog;

	lock_submit(c);
	has_backlog = s->submit.head != s->call_pos + CN_SPSC_VAR_BYTES(0) &&
		      cn_spsc_var_room(&s->submit) != s->submit.cap;
	if (!has_backlog && flag != NULL) {
		__atomic_store_n(flag, false, __ATOMIC_RELAXED); /* the lock orders it */
	}
	cn_lock_release(&s->submit_lock);
	return has_backlog;
}

void cn_conn_mark(struct cn_conn *c, uint16_t flags)
{
	struct cn_conn_common *s = c->common;
	struct cn_req_cpg_barrier body;
	const struct iovec iov = {.iov_base = &body, .iov_len = sizeof body};
	const struct cn_conn_req req = {.type = CN_REQ_CPG_BARRIER,
		.flags = flags,
		.iov = &iov,
		.n_iov = 1,
		.len = sizeof body};

	lock_submit(c);
	/* Relaxed: whatever this marker has to follow has happened before, and so has its ticket.
	 */
	body.ticket = __atomic_load_n(&c->page->marker_ticket, __ATOMIC_RELAXED);
	body.time_ns = cn_clock_now();
	/* A marker with flags precedes a message, which fails too if only the reserve is left. */
	if ((flags != 0 || s->submit.head != s->marker_end) &&
		submit(c, &req, flags != 0 ? RESERVE : 0, false) == CS_OK) {
		s->marker_end = s->submit.head;
		s->n_markers++;
	}
	cn_lock_release(&s->submit_lock);
}

static bool is_batch_full(const struct cn_conn_common *s)
{
	return s->n_markers >= BATCH_MARKERS || s->submit.head - s->batch_pos >= BATCH_BYTES;
}

bool cn_conn_may_mark(struct cn_conn *c)
{
	struct cn_conn_common *s = c->common;
	bool may_mark;

	lock_submit(c);
	if (is_batch_full(s) &&
		s->submit.cap - cn_spsc_var_room(&s->submit) <= s->submit.head - s->batch_pos) {
		s->batch_pos = s->submit.head;
		s->n_markers = 0;
	}
	may_mark = !is_batch_full(s);
	cn_lock_release(&s->submit_lock);
	return may_mark;
}

/*
 * Sends an ask; the call lock is held. sendmmsg() stores the length that it has sent in shared
 * memory, so a successor knows whether an answer is due even if we die before the call returns.
 */
static bool send_ask(struct cn_conn *c, struct iovec *iov)
{
	struct cn_conn_common *s = c->common;

	s->ask = (struct mmsghdr){.msg_hdr = {.msg_iov = iov, .msg_iovlen = 1}};
	cn_lock_order();
	s->answers[CN_SHARED_CONTROL]++;
	(void)sendmmsg(c->fd, &s->ask, 1, MSG_NOSIGNAL | MSG_DONTWAIT); /* msg_len has the result */
	return s->ask.msg_len == iov->iov_len;
}

cs_error_t cn_conn_ask(
	struct cn_conn *c, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret)
{
	struct cn_ask_hdr hdr = {.len = len, .type = type};
	uint8_t msg[sizeof hdr + CN_ASK_MAX];
	struct iovec iov = {.iov_base = msg, .iov_len = sizeof hdr + len};
	cs_error_t err;
	int before;

	cn_assert(len <= CN_ASK_MAX);
	memcpy(msg, &hdr, sizeof hdr);
	memcpy(msg + sizeof hdr, body, len);
	before = cn_lock_take(&c->common->call_lock);
	err = begin_call(c);
	if (err == CS_OK) {
		err = send_ask(c, &iov) ? end_call(c, CN_SHARED_CONTROL, ret) : disconnected(c);
	}
	cn_lock_drop(&c->common->call_lock, before);
	return err;
}
