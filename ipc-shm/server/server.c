/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's control half; see server.h. A session (session.h) goes through the states of the
 * handshake. Once the desk has had it, it is freed only after the desk has released it.
 */
#include "ipc-shm/server/server.h"

#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/hugepage_budget.h"
#include "ipc-shm/server/prefault_queue.h"
#include "ipc-shm/server/report.h"
#include "ipc-shm/server/session.h"
#include "rings/base/assert.h"
#include "rings/base/prefault.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

/** Connections accepted, and asks passed on, in one call. */
#define ACCEPT_MAX 32u
#define ASKS_MAX   16u
/** Waiting connections that the kernel keeps. */
#define BACKLOG 256
/** The listener's tag. No session has it: generations begin with 1. */
#define TAG_LISTENER 0u
/** Time after which something that failed for lack of room is tried again. */
#define RETRY CN_MS(1)
/** Time after which connections that could not be accepted are tried again. */
#define PAUSE CN_MS(100)

struct cn_server {
	struct cn_server_conf conf;
	struct cn_report report;
	struct cn_hugepage_budget hugepages;
	struct cn_prefault_queue prefault;
	struct cn_server_page pages[CN_ATTACH_PAGES_MAX];
	char *dir;
	int listener;
	int spare; /**< given up for a moment when the process has no descriptor left */
	bool bound;
	bool paused; /**< the listener is not watched */
	cn_ns resume;
	struct cn_session **slots; /**< [conf.n_clients] */
	uint32_t n_sessions;
	uint32_t n_attaching; /**< of these, in the handshake before OPENING */
	uint32_t n_going;     /**< of these, hung up or cut off */
	uint32_t next_slot;   /**< where the search for a free one begins */
	uint32_t generation;
	uint32_t chunks_due;  /**< chunks that the desk still wants */
	uint32_t starved_due; /**< chunks that the desk must be told it does not get */
	uint32_t gone_due;    /**< sessions with gone_due */
	cn_ns retry;          /**< when to try again; CN_NEVER: nothing is due */
};

static int listen_at(struct cn_server *s);
static void accept_some(struct cn_server *s, cn_ns now);
static void session_ready(struct cn_server *s, struct cn_session *ss, cn_ns now);
static void hang_up(struct cn_server *s, struct cn_session *ss, cn_ns now);
static void forget(struct cn_server *s, struct cn_session *ss);
static void work_off(struct cn_server *s, cn_ns now);
static void cut_off(
	struct cn_server *s, struct cn_session *ss, const struct cn_desk_item *it, cn_ns now);
static void opened(struct cn_server *s, struct cn_session *ss, int err, cn_ns now);

/* Life. */

int cn_server_open(const struct cn_server_conf *conf, struct cn_server **ret)
{
	struct cn_server *s;
	int err = -ENOMEM;

	if (conf->n_clients == 0 || conf->n_pages > CN_ATTACH_PAGES_MAX) {
		return -EINVAL;
	}
	s = calloc(1, sizeof *s);
	if (s == NULL) {
		return -ENOMEM;
	}
	s->conf = *conf;
	s->report = (struct cn_report){.ops = conf->ops, .env = conf->env};
	s->hugepages = (struct cn_hugepage_budget){.want = conf->hugepages,
		.limit = conf->hugepage_budget,
		.logged_shortage = conf->plain_told};
	s->listener = -1;
	s->retry = CN_NEVER;
	s->resume = CN_NEVER;
	s->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
	s->dir = strdup(conf->dir != NULL ? conf->dir : "");
	s->slots = calloc(conf->n_clients, sizeof(struct cn_session *));
	if (s->dir == NULL || s->slots == NULL) {
		goto out;
	}
	for (uint32_t i = 0; i < conf->n_pages; i++) {
		s->pages[i] = conf->pages[i];
		err = cn_shm_seal(s->pages[i].shm);
		if (err != 0) {
			goto out;
		}
	}
	err = conf->dir != NULL ? listen_at(s) : 0;
	if (err == 0 && s->bound) {
		err = conf->ops->watch(conf->env, s->listener, TAG_LISTENER);
	}
out:
	if (err != 0) {
		cn_server_close(s);
		return err;
	}
	*ret = s;
	return 0;
}

void cn_server_stop(struct cn_server *s, cn_ns now)
{
	if (s->bound && !s->paused) {
		s->conf.ops->unwatch(s->conf.env, s->listener);
	}
	s->paused = true;
	s->resume = CN_NEVER;
	for (uint32_t i = 0; i < s->conf.n_clients; i++) {
		if (s->slots[i] != NULL && s->slots[i]->state != CN_SESSION_GOING) {
			hang_up(s, s->slots[i], now);
		}
	}
}

void cn_server_close(struct cn_server *s)
{
	struct cn_attach_addr addr;

	if (s == NULL) {
		return;
	}
	for (uint32_t i = 0; s->slots != NULL && i < s->conf.n_clients; i++) {
		if (s->slots[i] != NULL) {
			if (s->slots[i]->state != CN_SESSION_GOING) {
				s->conf.ops->unwatch(s->conf.env, s->slots[i]->fd);
			}
			cn_session_free(s->slots[i]);
		}
	}
	if (s->bound && cn_attach_addr(s->dir, &addr) == 0) {
		(void)unlink(addr.un.sun_path); /* it may be gone already */
		cn_attach_close(&addr.dirfd, 1);
	}
	if (s->listener >= 0) {
		if (s->bound && !s->paused) {
			s->conf.ops->unwatch(s->conf.env, s->listener);
		}
		(void)close(s->listener); /* nothing to flush */
	}
	cn_attach_close(&s->spare, 1);
	free(s->slots);
	free(s->dir);
	free(s);
}

/* Whether a daemon answers at the address. */
static bool alive(const struct cn_attach_addr *addr)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool yes;

	if (fd < 0) {
		return true; /* keep what we cannot check */
	}
	yes = connect(fd, (const struct sockaddr *)&addr->un, addr->len) == 0 || errno == EAGAIN;
	(void)close(fd); /* nothing to flush */
	return yes;
}

static int bind_at(int fd, const struct cn_attach_addr *addr)
{
	return bind(fd, (const struct sockaddr *)&addr->un, addr->len) == 0 ? 0 : -errno;
}

static int listen_at(struct cn_server *s)
{
	struct cn_attach_addr addr;
	int err;

	if (mkdir(s->dir, 0755) != 0 && errno != EEXIST) {
		return -errno;
	}
	err = cn_attach_addr(s->dir, &addr);
	if (err != 0) {
		return err;
	}
	s->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->listener < 0) {
		err = -errno;
		goto out;
	}
	err = bind_at(s->listener, &addr);
	if (err == -EADDRINUSE && !alive(&addr)) {
		/* Left behind by a daemon that was killed. */
		err = unlink(addr.un.sun_path) != 0 ? -errno : bind_at(s->listener, &addr);
	}
	if (err != 0) {
		goto out;
	}
	s->bound = true;
	/* Everybody may connect: the peer's credentials decide who is accepted. */
	if (chmod(addr.un.sun_path, 0666) != 0 || listen(s->listener, BACKLOG) != 0) {
		err = -errno;
	}
out:
	cn_attach_close(&addr.dirfd, 1);
	return err;
}

uint32_t cn_server_clients(const struct cn_server *s)
{
	return s->n_sessions;
}

void cn_server_prefault(
	struct cn_server *s, uint64_t budget, bool (*has_room)(void *env, uint64_t bytes))
{
	s->prefault.limit = budget;
	s->prefault.has_room = has_room;
	s->prefault.env = s->conf.env;
}

uint64_t cn_server_hugepage_bytes(const struct cn_server *s)
{
	return s->hugepages.used;
}

void cn_server_each(const struct cn_server *s,
	void (*fn)(void *env, const struct cn_server_client *c), void *env)
{
	for (uint32_t i = 0; i < s->conf.n_clients; i++) {
		const struct cn_session *ss = s->slots[i];
		struct cn_server_client c;

		if (ss == NULL || ss->state != CN_SESSION_OPEN) {
			continue;
		}
		cn_session_figures(ss, &c);
		fn(env, &c);
	}
}

/* Two desks. */

static bool is_own(const struct cn_server *s, const struct cn_session *ss)
{
	return ss->service < CN_SERVICES_MAX && (s->conf.own_services >> ss->service & 1) != 0;
}

static struct cn_desk *desk_of(const struct cn_server *s, const struct cn_session *ss)
{
	return is_own(s, ss) ? s->conf.own_desk : s->conf.desk;
}

/** A command about this session's client. @return false: no room now */
static bool command(struct cn_server *s, struct cn_session *ss, enum cn_desk_cmd kind)
{
	struct cn_desk_item it = {.kind = (uint16_t)kind, .client = ss->client};

	if (is_own(s, ss)) {
		cn_desk_command(s->conf.own_desk, &it);
		return true;
	}
	return s->conf.ops->command(s->conf.env, &it);
}

/* New connections. */

static struct cn_session *by_id(struct cn_server *s, uint64_t id)
{
	uint32_t slot = (uint32_t)id;
	struct cn_session *ss = slot < s->conf.n_clients ? s->slots[slot] : NULL;

	return ss != NULL && ss->id == id ? ss : NULL;
}

void cn_server_ready(struct cn_server *s, uint64_t tag, cn_ns now)
{
	struct cn_session *ss;

	if (tag == TAG_LISTENER) {
		if (!s->paused) { /* the event may be older than the pause */
			accept_some(s, now);
		}
		return;
	}
	ss = by_id(s, tag);
	if (ss != NULL && ss->state != CN_SESSION_GOING) {
		session_ready(s, ss, now);
	}
}

/* Stops accepting; connections wait in the kernel until then. */
static void look_away(struct cn_server *s, cn_ns until)
{
	s->conf.ops->unwatch(s->conf.env, s->listener);
	s->paused = true;
	s->resume = until;
}

/* No descriptor is left: takes one connection with the spare one, and drops it. */
static void turn_away(struct cn_server *s, cn_ns now)
{
	int fd;

	cn_report_refusal(&s->report, now,
		"client refused: out of file descriptors; raise the daemon's limit (LimitNOFILE)");
	cn_attach_close(&s->spare, 1);
	fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC);
	cn_attach_close(&fd, 1);
	s->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
	if (s->spare < 0) {
		/* Not even that works: pause instead of spinning. */
		look_away(s, now + PAUSE);
	}
}

/* A slot for one more. Ids are never used twice, so that late events find nobody. */
static uint64_t free_id(struct cn_server *s)
{
	for (uint32_t i = 0; i < s->conf.n_clients; i++) {
		uint32_t slot = (s->next_slot + i) % s->conf.n_clients;

		if (s->slots[slot] == NULL) {
			s->next_slot = slot + 1;
			if (++s->generation == UINT32_MAX) {
				s->generation = 1;
			}
			return (uint64_t)s->generation << 32 | slot;
		}
	}
	return 0;
}

/* Whether this user may attach. The log tells who may not. */
static bool is_allowed(struct cn_server *s, const struct cn_session *ss, cn_ns now)
{
	const struct cn_server_ops *ops = s->conf.ops;

	if (ss->uid == 0 || ss->gid == 0 || ss->uid == geteuid() ||
		(ops->allowed != NULL && ops->allowed(s->conf.env, ss->uid, ss->gid))) {
		return true;
	}
	cn_report_refusal(&s->report, now,
		"process %u of user %u, group %u is not allowed to connect: add it to a uidgid "
		"section",
		ss->pid, ss->uid, ss->gid);
	return false;
}

/* Refuses, or sends only the pages, and closes the connection. */
static void answer_and_close(struct cn_server *s, struct cn_session *ss, enum cn_cs status,
	const int *fds, const struct cn_attach_offer *offer, cn_ns now)
{
	struct cn_attach_offer no = {.magic = CN_ATTACH_MAGIC, .status = status};

	/* If it does not arrive the client sees a hang-up, which is a refusal, too. */
	int err = cn_attach_send(ss->fd, offer != NULL ? offer : &no, sizeof no, fds,
		offer != NULL ? offer->n_pages : 0);
	(void)err;
	hang_up(s, ss, now);
}

void cn_server_adopt(struct cn_server *s, int fd, cn_ns now)
{
	uint64_t id = s->n_sessions < s->conf.n_clients ? free_id(s) : 0;
	struct cn_session *ss = id != 0 ? cn_session_new(fd, id, now) : NULL;

	if (ss == NULL) {
		cn_report_refusal(&s->report, now,
			"client refused: the limit of %u clients is reached; stop unused clients",
			s->n_sessions);
		(void)close(fd); /* nothing to flush */
		return;
	}
	if (s->conf.ops->watch(s->conf.env, fd, id) != 0) {
		cn_session_free(ss);
		return;
	}
	s->slots[(uint32_t)id] = ss;
	s->n_sessions++;
	s->n_attaching++;
	if (!is_allowed(s, ss, now)) {
		answer_and_close(s, ss, CN_CS_ACCESS, NULL, NULL, now); /* it may never say hello */
	}
}

static void accept_some(struct cn_server *s, cn_ns now)
{
	for (uint32_t i = 0; i < ACCEPT_MAX; i++) {
		int fd;

		if (s->n_sessions == s->conf.n_clients && s->n_going != 0) {
			look_away(s, now + RETRY); /* there will be room in a moment */
			return;
		}
		fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd >= 0) {
			cn_server_adopt(s, fd, now);
		} else if (errno == EMFILE || errno == ENFILE) {
			turn_away(s, now);
			return;
		} else if (errno != EINTR && errno != ECONNABORTED) {
			return;
		}
	}
}

/* The handshake. */

/* Makes a client's memory. Logs why not if it fails. */
static enum cn_cs make_memory(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	int err = cn_session_build(ss, cn_hugepage_budget_want(&s->hugepages, ss));

	if (err != 0) {
		cn_report_refusal(&s->report, now,
			"client refused: cannot allocate the queues for service %u, process %u: "
			"%s; free memory, or with thousands of clients raise vm.max_map_count",
			ss->service, ss->pid,
			err == -ENOTSUP ? "no hugepages are free" : strerrordesc_np(-err));
		return err == -ENOMEM || err == -ENOTSUP ? CN_CS_NO_MEMORY : CN_CS_LIBRARY;
	}
	cn_hugepage_budget_charge(&s->hugepages, ss, &s->report);
	return CN_CS_OK;
}

static void make_offer(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	bool rings = ss->service != CN_ATTACH_PAGES;
	unsigned n = rings ? CN_ATTACH_RINGS : 0;
	int fds[CN_ATTACH_FDS_MAX];
	struct cn_attach_offer offer = {
		.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK, .client = ss->id};
	enum cn_cs status;

	if (!rings) {
		cn_session_offer_pages(ss, s->pages, s->conf.n_pages, &offer, fds);
		answer_and_close(s, ss, CN_CS_OK, fds, &offer, now);
		return;
	}
	status = make_memory(s, ss, now);
	if (status != CN_CS_OK) {
		answer_and_close(s, ss, status, NULL, NULL, now);
		return;
	}
	offer.submit_cap = ss->client->ring_cap;
	offer.deliver_cap = ss->client->ring_cap;
	cn_session_offer_pages(ss, s->pages, s->conf.n_pages, &offer, fds + n);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		fds[i] = ss->shm[i].fd;
	}
	fds[CN_ATTACH_DOORBELL] = cn_wake_fd(&ss->client->doorbell);
	if (cn_attach_send(ss->fd, &offer, sizeof offer, fds, n + offer.n_pages) != 0) {
		hang_up(s, ss, now);
		return;
	}
	ss->state = CN_SESSION_OFFERED;
}

static void on_hello(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	struct cn_attach_hello hello;
	enum cn_cs status;

	if (!cn_session_take(ss, &hello, sizeof hello)) {
		return;
	}
	ss->service = hello.service;
	status = cn_attach_hello_check(&hello);
	if (status == CN_CS_OK && !is_allowed(s, ss, now)) {
		status = CN_CS_ACCESS; /* the permission was just withdrawn */
	}
	if (status == CN_CS_OK && ss->service != CN_ATTACH_PAGES) {
		status = s->conf.ops->admit(s->conf.env, ss->service);
	}
	if (status != CN_CS_OK) {
		answer_and_close(s, ss, status, NULL, NULL, now);
		return;
	}
	make_offer(s, ss, now);
}

/* Gives the client to its desk, unless sealing its memory has ended with the error `err`. */
static void hand_over(struct cn_server *s, struct cn_session *ss, int err, cn_ns now)
{
	if (err == 0) {
		err = cn_desk_doorbell_add(
			desk_of(s, ss), cn_wake_fd(&ss->client->doorbell), ss->id);
	}
	if (err != 0 || !command(s, ss, CN_DESK_CMD_OPEN)) {
		/* The ring of commands is full for a moment only: the client may try again. */
		struct cn_attach_ready no = {.magic = CN_ATTACH_MAGIC,
			.status = err == 0 ? CN_CS_TRY_AGAIN : CN_CS_LIBRARY};
		/* If that does not arrive, hang_up() has the same meaning. */
		err = cn_attach_send(ss->fd, &no, sizeof no, NULL, // NOLINT(*-deadcode.DeadStores)
			0);
		hang_up(s, ss, now);
		return;
	}
	ss->state = CN_SESSION_OPENING;
	s->n_attaching--;
}

static void on_mapped(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	struct cn_attach_ready ready;

	if (!cn_session_take(ss, &ready, sizeof ready)) {
		return;
	}
	if (ready.magic != CN_ATTACH_MAGIC || ready.status != CN_CS_OK || ss->in_len != 0) {
		hang_up(s, ss, now);
		return;
	}
	int err = cn_session_seal(ss);
	ss->state = CN_SESSION_MAPPED;
	if (err != 0 || is_own(s, ss) || !cn_prefault_queue_add(&s->prefault, ss, &s->report)) {
		hand_over(s, ss, err, now);
	}
}

/* The service has taken the client, or not. */
static void opened(struct cn_server *s, struct cn_session *ss, int err, cn_ns now)
{
	struct cn_attach_ready ready = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	uint8_t msg[sizeof ready + 1] = {0}; /* with the bell's first byte */

	if (ss->state != CN_SESSION_OPENING) {
		return; /* it hung up meanwhile */
	}
	if (err == ENOSYS) {
		ready.status = CN_CS_NOT_SUPPORTED;
	} else if (err == EAGAIN) {
		ready.status = CN_CS_TRY_AGAIN;
	} else if (err != 0) {
		ready.status = CN_CS_NO_RESOURCES;
	}
	memcpy(msg, &ready, sizeof ready);
	if (cn_attach_send(ss->fd, msg, sizeof msg, NULL, 0) != 0 || err != 0) {
		hang_up(s, ss, now);
		return;
	}
	ss->state = CN_SESSION_OPEN;
	session_ready(s, ss, now); /* a hostile client may have asked already */
}

/* An open client. */

static void on_asks(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	for (uint32_t i = 0; i < ASKS_MAX; i++) {
		struct cn_ask_hdr hdr;
		uint8_t body[CN_ASK_MAX] __attribute__((aligned(8)));

		if (ss->in_len < sizeof hdr) {
			return;
		}
		memcpy(&hdr, ss->in, sizeof hdr);
		if (hdr.len > CN_ASK_MAX || hdr.zero != 0 || s->conf.ops->ask == NULL) {
			struct cn_desk_item it = {.why = CN_DESK_CUT_PROTOCOL};
			cut_off(s, ss, &it, now);
			return;
		}
		if (ss->in_len < sizeof hdr + hdr.len) {
			return;
		}
		if (!cn_session_take(ss, &hdr, sizeof hdr) || !cn_session_take(ss, body, hdr.len)) {
			cn_never("what was counted is there");
		}
		s->conf.ops->ask(s->conf.env, ss->id, ss->service, hdr.type, body, hdr.len);
	}
}

static void session_ready(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	int n = cn_session_read(ss);

	if (n < 0) {
		hang_up(s, ss, now);
		return;
	}
	switch (ss->state) {
	case CN_SESSION_HELLO:
		on_hello(s, ss, now);
		break;
	case CN_SESSION_OFFERED:
		on_mapped(s, ss, now);
		break;
	case CN_SESSION_MAPPED:
	case CN_SESSION_OPENING:
		if ((uint32_t)n == sizeof ss->in) {
			hang_up(s, ss, now); /* no honest client sends that much unanswered */
		}
		break;
	case CN_SESSION_OPEN:
		on_asks(s, ss, now);
		break;
	case CN_SESSION_GOING:
		break;
	}
}

/* The client is gone or cut off: if the desk has it, it comes back by CN_DESK_EVT_RELEASED. */
static void hang_up(struct cn_server *s, struct cn_session *ss, cn_ns now)
{
	enum cn_session_state was = ss->state;

	cn_assert(was != CN_SESSION_GOING);
	s->conf.ops->unwatch(s->conf.env, ss->fd);
	if (was < CN_SESSION_OPENING) {
		s->n_attaching--;
		forget(s, ss);
		return;
	}
	ss->state = CN_SESSION_GOING;
	s->n_going++;
	/* The desk may still want to ring; the client sees the end at once. */
	cn_session_shut(ss);
	if (was == CN_SESSION_OPEN && s->conf.ops->closed != NULL) {
		s->conf.ops->closed(s->conf.env, ss->id, ss->service);
	}
	ss->gone_due = true;
	s->gone_due++;
	work_off(s, now);
}

static void forget(struct cn_server *s, struct cn_session *ss)
{
	if (ss->client != NULL) {
		cn_desk_doorbell_del(desk_of(s, ss), cn_wake_fd(&ss->client->doorbell));
	}
	cn_hugepage_budget_refund(&s->hugepages, ss);
	cn_prefault_queue_remove(&s->prefault, ss);
	s->n_going -= ss->state == CN_SESSION_GOING;
	s->slots[(uint32_t)ss->id] = NULL;
	s->n_sessions--;
	cn_session_free(ss);
}

static void cut_off(
	struct cn_server *s, struct cn_session *ss, const struct cn_desk_item *it, cn_ns now)
{
	static const char *const why[CN_DESK_CUT_N] = {
		[CN_DESK_CUT_SLOW] = "it read too slowly for ipc.client_patience",
		[CN_DESK_CUT_BACKLOG] = "its backlog reached ipc.client_backlog",
		[CN_DESK_CUT_MEMORY] = "out of memory for its backlog",
		[CN_DESK_CUT_PROTOCOL] = "it violated the IPC protocol",
	};

	if (ss->state == CN_SESSION_GOING) {
		return;
	}
	cn_report(&s->report, LOG_WARNING,
		"client of service %u, process %u, was disconnected: %s (%llu bytes were queued); "
		"check that program",
		ss->service, ss->pid, it->why < CN_DESK_CUT_N && why[it->why] ? why[it->why] : "?",
		(unsigned long long)it->backlog);
	hang_up(s, ss, now);
}

/* The desk. */

void cn_server_event(struct cn_server *s, const struct cn_desk_item *it, cn_ns now)
{
	const struct cn_client *c = it->client;

	switch ((enum cn_desk_evt)it->kind) {
	case CN_DESK_EVT_OPENED:
		opened(s, s->slots[c->slot], it->refusal, now);
		break;
	case CN_DESK_EVT_CUT:
		cut_off(s, s->slots[c->slot], it, now);
		break;
	case CN_DESK_EVT_RELEASED:
		forget(s, s->slots[c->slot]);
		break;
	case CN_DESK_EVT_WANT:
		s->chunks_due += it->n_chunks;
		work_off(s, now);
		break;
	case CN_DESK_EVT_CHUNK:
		cn_flow_chunk_free(it->chunk);
		break;
	default:
		cn_never("an event of the desk");
	}
}

/* Chunks for slow clients. False: the ring of commands is full. */
static bool supply(struct cn_server *s)
{
	while (s->chunks_due != 0) {
		struct cn_desk_item it = {
			.kind = CN_DESK_CMD_CHUNK, .chunk = cn_flow_chunk_alloc()};

		if (it.chunk != NULL && s->prefault.limit != 0) {
			(void)cn_prefault(it.chunk, CN_FLOW_CHUNK, true);
		}
		if (it.chunk == NULL) {
			s->starved_due += s->chunks_due;
			s->chunks_due = 0;
		} else if (!s->conf.ops->command(s->conf.env, &it)) {
			cn_flow_chunk_free(it.chunk);
			return false;
		} else {
			s->chunks_due--;
		}
	}
	if (s->starved_due != 0) {
		struct cn_desk_item it = {.kind = CN_DESK_CMD_STARVED, .n_chunks = s->starved_due};

		if (!s->conf.ops->command(s->conf.env, &it)) {
			return false;
		}
		s->starved_due = 0;
	}
	return true;
}

/* Sends the commands that are due. */
static void work_off(struct cn_server *s, cn_ns now)
{
	bool room = supply(s);

	for (uint32_t i = 0; room && s->gone_due != 0 && i < s->conf.n_clients; i++) {
		struct cn_session *ss = s->slots[i];

		if (ss == NULL || !ss->gone_due) {
			continue;
		}
		room = command(s, ss, CN_DESK_CMD_GONE);
		if (room) {
			ss->gone_due = false;
			s->gone_due--;
		}
	}
	s->retry = room ? CN_NEVER : now + RETRY;
}

void cn_server_on_time(struct cn_server *s, cn_ns now)
{
	struct cn_session *prefaulted = cn_prefault_queue_step(&s->prefault);

	if (prefaulted != NULL) {
		hand_over(s, prefaulted, 0, now);
	}
	if (now >= s->retry) {
		work_off(s, now);
	}
	if (s->paused && now >= s->resume) {
		if (s->spare < 0) {
			s->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
		}
		s->paused = s->conf.ops->watch(s->conf.env, s->listener, TAG_LISTENER) != 0;
		s->resume = s->paused ? now + PAUSE : CN_NEVER;
	}
	for (uint32_t i = 0; s->n_attaching != 0 && i < s->conf.n_clients; i++) {
		struct cn_session *ss = s->slots[i];

		if (ss != NULL && ss->state <= CN_SESSION_OFFERED &&
			now - ss->born >= CN_SERVER_ATTACH_NS) {
			hang_up(s, ss, now);
		}
	}
}

cn_ns cn_server_deadline(const struct cn_server *s)
{
	cn_ns at = s->prefault.first != NULL ? 0 : cn_ns_min(s->retry, s->resume);

	for (uint32_t i = 0; s->n_attaching != 0 && i < s->conf.n_clients; i++) {
		const struct cn_session *ss = s->slots[i];

		if (ss != NULL && ss->state <= CN_SESSION_OFFERED) {
			at = cn_ns_min(at, ss->born + CN_SERVER_ATTACH_NS);
		}
	}
	return at;
}

void cn_server_reply(
	struct cn_server *s, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	struct cn_session *ss = by_id(s, client);

	if (ss != NULL && ss->state == CN_SESSION_OPEN) {
		cn_session_reply(ss, error, data, len);
	}
}
