/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A whole IPC server in the test's own process; see ipc_world.h.
 */
#include "tests/integration/ipc/ipc_world.h"

#include "ipc-shm/proto/attach.h"
#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/port.h"
#include "ipc-shm/server/server.h"
#include "rings/arena/shm.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc.h"
#include "rings/wake/wake.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/** Items under way in either direction. */
#define CHANNEL_CAP 256u
/** Messages sent in one visit of the token. */
#define BATCH 64u
/** Tag of the channel among the control thread's descriptors. */
#define TAG_CHANNEL UINT64_MAX

/** One direction between the halves. */
struct lane {
	struct cn_spsc *ring;
	void *mem;
	uint64_t armed __attribute__((aligned(CN_CACHE_LINE)));
	struct cn_wake producer;
	struct cn_wake consumer;
};

struct cn_ipc_world {
	char dir[256];
	bool own_dir;
	bool spin;
	bool not_ready;
	struct cn_shm page_shm;
	struct cn_shm_map page_map;
	struct cn_port *port;
	struct cn_desk *desk;
	struct cn_server *server;
	struct cn_tiny_cpg *cpg;
	struct lane commands;
	struct lane events;
	int epfd;
	pthread_t data;
	pthread_t control;
	pthread_mutex_t port_lock;

	atomic_bool stop_control;
	atomic_bool stop_data;
	atomic_bool hold;
	atomic_int gate;      /**< wanted */
	atomic_int gate_done; /**< set */
	atomic_uint clients;
	atomic_uint_fast64_t port_sent;
	pthread_mutex_t log_lock;
	char log[256];
	uint32_t n_log;
	pthread_mutex_t stats_lock;
	struct cn_ipc_stats stats;
};

static cn_ns clock_now(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* cannot fail with this clock */
	return CN_SEC(ts.tv_sec) + (cn_ns)ts.tv_nsec;
}

static void lane_open(struct lane *l)
{
	l->mem = aligned_alloc(
		CN_CACHE_LINE, cn_spsc_size(CHANNEL_CAP, sizeof(struct cn_desk_item)));
	cn_assert(l->mem != NULL);
	l->ring = cn_spsc_init(l->mem, CHANNEL_CAP, sizeof(struct cn_desk_item));
	cn_assert(cn_wake_open(&l->consumer, &l->armed) == 0);
	cn_wake_adopt(&l->producer, &l->armed, cn_wake_fd(&l->consumer));
}

static bool lane_put(struct lane *l, const struct cn_desk_item *it)
{
	bool done = cn_spsc_enqueue(l->ring, it, 1) == 1;

	(void)cn_wake_ring(&l->producer);
	return done;
}

static void lane_close(struct lane *l)
{
	cn_wake_close(&l->consumer);
	free(l->mem);
}

/* Data plane. */

static bool event_out(void *env, const struct cn_desk_item *it)
{
	struct cn_ipc_world *w = env;

	return lane_put(&w->events, it);
}

/* What the ring would order: it is delivered at once. */
static uint32_t send_some(struct cn_ipc_world *w)
{
	const struct cn_out *out;
	uint32_t n = 0;

	if (cn_desk_slow(w->desk) == CN_SLOW_ALL) {
		return 0;
	}
	while (n < BATCH && !atomic_load(&w->hold) && cn_desk_ready(w->desk) &&
		(out = cn_desk_next(w->desk)) != NULL) {
		if (out->head_len == 4 && memcmp(out->head, "tiny", 4) == 0) {
			cn_tiny_cpg_deliver(w->cpg);
		} else {
			atomic_fetch_add(&w->port_sent, 1);
		}
		cn_desk_sent(w->desk);
		n++;
	}
	return n;
}

static void sleep_data(struct cn_ipc_world *w, cn_ns now)
{
	cn_ns at = cn_desk_deadline(w->desk);
	struct pollfd fds[2] = {
		{.fd = cn_desk_fd(w->desk), .events = POLLIN},
		{.fd = cn_wake_fd(&w->commands.consumer), .events = POLLIN},
	};
	bool sending = !atomic_load(&w->hold) && cn_desk_backlog(w->desk) != 0;

	cn_wake_arm(&w->commands.consumer);
	if (cn_spsc_count(w->commands.ring) == 0 && cn_desk_arm(w->desk)) {
		/* What cannot be sent yet is tried again soon; so are the knobs. */
		cn_ns left = CN_MIN(at > now ? at - now : 0, sending ? CN_US(100) : CN_MS(2));
		struct timespec ts = {.tv_nsec = (long)left};
		(void)ppoll(fds, 2, &ts, NULL); /* failed: nobody has rung */
	}
	cn_desk_disarm(w->desk, fds[0].revents != 0);
	(void)cn_wake_clear(&w->commands.consumer);
}

static void *data_main(void *arg)
{
	struct cn_ipc_world *w = arg;

	while (!atomic_load(&w->stop_data)) {
		cn_ns now = clock_now();
		struct cn_desk_item items[16];
		uint32_t n = cn_spsc_dequeue(w->commands.ring, items, 16);
		uint32_t work = n;
		int gate = atomic_load(&w->gate);

		for (uint32_t i = 0; i < n; i++) {
			cn_desk_command(w->desk, &items[i]);
		}
		cn_desk_gate(w->desk, (enum cn_gate)gate);
		atomic_store(&w->gate_done, gate);
		work += cn_desk_poll(w->desk, now);
		work += send_some(w);
		cn_desk_check(w->desk);
		(void)pthread_mutex_lock(&w->stats_lock);
		w->stats = ((struct cn_ipc_page *)w->page_map.base)->stats;
		(void)pthread_mutex_unlock(&w->stats_lock);
		if (work == 0 && !w->spin) {
			sleep_data(w, now);
		}
	}
	return NULL;
}

/* Control plane. */

static int watch(void *env, int fd, uint64_t tag)
{
	struct cn_ipc_world *w = env;
	struct epoll_event ev = {.events = EPOLLIN | EPOLLRDHUP, .data.u64 = tag};

	return epoll_ctl(w->epfd, EPOLL_CTL_ADD, fd, &ev) == 0 ? 0 : -errno;
}

static void unwatch(void *env, int fd)
{
	struct cn_ipc_world *w = env;

	(void)epoll_ctl(w->epfd, EPOLL_CTL_DEL, fd, NULL); /* it is in there */
}

static bool command(void *env, const struct cn_desk_item *it)
{
	struct cn_ipc_world *w = env;

	return lane_put(&w->commands, it);
}

static enum cn_cs admit(void *env, uint16_t service)
{
	struct cn_ipc_world *w = env;

	if (w->not_ready) {
		return CN_CS_TRY_AGAIN;
	}
	return service == CN_SERVICE_CPG ? CN_CS_OK : CN_CS_NOT_SUPPORTED;
}

struct answer {
	struct cn_ipc_world *w;
	uint64_t client;
};

static void answer(void *env, uint32_t error, const void *data, uint32_t len)
{
	struct answer *a = env;

	cn_server_reply(a->w->server, a->client, error, data, len);
}

static void ask(
	void *env, uint64_t client, uint16_t service, uint16_t type, const void *body, uint32_t len)
{
	struct cn_ipc_world *w = env;
	struct answer a = {.w = w, .client = client};

	(void)service;
	cn_tiny_cpg_ask(w->cpg, type, body, len, answer, &a);
}

static void take_log(void *env, int priority, const char *text)
{
	struct cn_ipc_world *w = env;

	(void)priority;
	(void)pthread_mutex_lock(&w->log_lock);
	(void)snprintf(w->log, sizeof w->log, "%s", text); /* a longer line is cut */
	w->n_log++;
	(void)pthread_mutex_unlock(&w->log_lock);
}

static const struct cn_server_ops server_ops = {
	.watch = watch,
	.unwatch = unwatch,
	.command = command,
	.admit = admit,
	.ask = ask,
	.log = take_log,
};

static void take_events(struct cn_ipc_world *w, cn_ns now)
{
	struct cn_desk_item items[16];
	uint32_t n;

	while ((n = cn_spsc_dequeue(w->events.ring, items, 16)) != 0) {
		for (uint32_t i = 0; i < n; i++) {
			cn_server_event(w->server, &items[i], now);
		}
	}
}

static void *control_main(void *arg)
{
	struct cn_ipc_world *w = arg;

	while (!atomic_load(&w->stop_control)) {
		struct epoll_event ev[16];
		cn_ns now = clock_now();
		cn_ns at = cn_server_deadline(w->server);
		cn_ns left = CN_MIN(at > now ? at - now : 0, CN_MS(20));
		int n;

		cn_wake_arm(&w->events.consumer);
		if (cn_spsc_count(w->events.ring) != 0) {
			left = 0;
		}
		n = epoll_wait(w->epfd, ev, 16, (int)((left + CN_MS(1) - 1) / CN_MS(1)));
		(void)cn_wake_clear(&w->events.consumer);
		now = clock_now();
		for (int i = 0; i < n; i++) {
			if (ev[i].data.u64 != TAG_CHANNEL) {
				cn_server_ready(w->server, ev[i].data.u64, now);
			}
		}
		take_events(w, now);
		cn_server_on_time(w->server, now);
		atomic_store(&w->clients, cn_server_clients(w->server));
	}
	return NULL;
}

/* The world. */

static void open_desk(struct cn_ipc_world *w, const struct cn_ipc_world_conf *conf)
{
	uint32_t n = conf->n_clients != 0 ? conf->n_clients : 64;
	struct cn_desk_conf desk = {.size = sizeof desk,
		.n_clients = n,
		.backlog = conf->backlog != 0 ? conf->backlog : 64u << 20,
		.patience = conf->patience == CN_NEVER ? 0
			    : conf->patience != 0      ? conf->patience
						       : CN_SEC(10),
		.event = event_out,
		.env = w};
	struct cn_server_page page = {.kind = CN_ATTACH_PAGE_IPC, .shm = &w->page_shm};
	struct cn_server_conf server = {.size = sizeof server,
		.n_clients = n,
		.dir = w->dir,
		.hugepages = CN_HUGEPAGES_NO,
		.pages = &page,
		.n_pages = 1,
		.ops = &server_ops,
		.env = w};

	cn_assert(cn_shm_create("coronet-ipc-page", CN_IPC_PAGE_SIZE, CN_HUGEPAGES_NO,
			  &w->page_shm) == 0);
	cn_assert(cn_shm_map(&w->page_shm, true, &w->page_map) == 0);
	desk.page = w->page_map.base;
	cn_assert(cn_port_open(&w->port) == 0);
	desk.port = w->port;
	cn_assert(cn_desk_open(&desk, &w->desk) == 0);
	w->cpg = cn_tiny_cpg_new(&cn_desk_api, n);
	cn_assert(w->cpg != NULL);
	cn_assert(cn_desk_service(w->desk, CN_SERVICE_CPG, &cn_tiny_cpg_ops, w->cpg) == 0);
	server.desk = w->desk;
	cn_assert(cn_server_open(&server, &w->server) == 0);
}

struct cn_ipc_world *cn_ipc_world_open(const struct cn_ipc_world_conf *conf)
{
	struct cn_ipc_world *w = aligned_alloc(CN_CACHE_LINE, sizeof *w);
	struct epoll_event ev = {.events = EPOLLIN, .data.u64 = TAG_CHANNEL};

	cn_assert(w != NULL);
	memset(w, 0, sizeof *w);
	w->own_dir = conf->dir == NULL;
	w->spin = conf->spin;
	w->not_ready = conf->not_ready;
	(void)snprintf(w->dir, sizeof w->dir, "%s",
		conf->dir != NULL ? conf->dir : "/tmp/coronet-ipc-XXXXXX");
	if (w->own_dir) {
		cn_assert(mkdtemp(w->dir) != NULL);
	}
	cn_assert(setenv(CN_ATTACH_DIR_ENV, w->dir, 1) == 0);
	(void)pthread_mutex_init(&w->port_lock, NULL);
	(void)pthread_mutex_init(&w->log_lock, NULL);
	(void)pthread_mutex_init(&w->stats_lock, NULL);
	lane_open(&w->commands);
	lane_open(&w->events);
	w->epfd = epoll_create1(EPOLL_CLOEXEC);
	cn_assert(w->epfd >= 0);
	cn_assert(epoll_ctl(w->epfd, EPOLL_CTL_ADD, cn_wake_fd(&w->events.consumer), &ev) == 0);
	open_desk(w, conf);
	cn_assert(pthread_create(&w->data, NULL, data_main, w) == 0);
	cn_assert(pthread_create(&w->control, NULL, control_main, w) == 0);
	return w;
}

void cn_ipc_world_close(struct cn_ipc_world *w)
{
	struct cn_desk_item it;

	atomic_store(&w->stop_data, true);
	(void)pthread_join(w->data, NULL);
	atomic_store(&w->stop_control, true);
	(void)pthread_join(w->control, NULL);
	/* Chunks on their way belong to nobody any more. */
	while (cn_spsc_dequeue(w->commands.ring, &it, 1) == 1) {
		if (it.kind == CN_DESK_CMD_CHUNK) {
			(void)munmap(it.chunk, 256 * 1024);
		}
	}
	while (cn_spsc_dequeue(w->events.ring, &it, 1) == 1) {
		if (it.kind == CN_DESK_EVT_CHUNK) {
			(void)munmap(it.chunk, 256 * 1024);
		}
	}
	cn_desk_close(w->desk);
	cn_server_close(w->server);
	cn_port_close(w->port);
	cn_tiny_cpg_free(w->cpg);
	cn_shm_unmap(&w->page_map);
	cn_shm_close(&w->page_shm);
	(void)close(w->epfd);
	lane_close(&w->commands);
	lane_close(&w->events);
	if (w->own_dir) {
		cn_assert(rmdir(w->dir) == 0); /* nothing was left in it */
	}
	free(w);
}

struct cn_tiny_cpg *cn_ipc_world_cpg(struct cn_ipc_world *w)
{
	return w->cpg;
}

const char *cn_ipc_world_dir(const struct cn_ipc_world *w)
{
	return w->dir;
}

void cn_ipc_world_hold(struct cn_ipc_world *w, bool hold)
{
	atomic_store(&w->hold, hold);
}

bool cn_ipc_world_held(struct cn_ipc_world *w)
{
	return atomic_load(&w->hold);
}

void cn_ipc_world_gate(struct cn_ipc_world *w, bool closed)
{
	int gate = closed ? CN_GATE_SYNC : CN_GATE_OPEN;

	atomic_store(&w->gate, gate);
	while (atomic_load(&w->gate_done) != gate) {
		(void)usleep(100);
	}
}

bool cn_ipc_world_port(struct cn_ipc_world *w, const void *msg, uint32_t len)
{
	bool done;

	(void)pthread_mutex_lock(&w->port_lock);
	done = cn_port_send(w->port, msg, len, NULL, 0, false);
	(void)pthread_mutex_unlock(&w->port_lock);
	return done;
}

uint64_t cn_ipc_world_port_sent(struct cn_ipc_world *w)
{
	return atomic_load(&w->port_sent);
}

uint32_t cn_ipc_world_clients(struct cn_ipc_world *w)
{
	return atomic_load(&w->clients);
}

bool cn_ipc_world_wait_clients(struct cn_ipc_world *w, uint32_t n)
{
	for (int i = 0; i < 100000; i++) {
		if (cn_ipc_world_clients(w) == n) {
			return true;
		}
		(void)usleep(100);
	}
	return false;
}

void cn_ipc_world_stats(struct cn_ipc_world *w, struct cn_ipc_stats *ret)
{
	(void)pthread_mutex_lock(&w->stats_lock);
	*ret = w->stats;
	(void)pthread_mutex_unlock(&w->stats_lock);
}

uint32_t cn_ipc_world_log(struct cn_ipc_world *w, char *ret, size_t cap)
{
	uint32_t n;

	(void)pthread_mutex_lock(&w->log_lock);
	(void)snprintf(ret, cap, "%s", w->log);
	n = w->n_log;
	(void)pthread_mutex_unlock(&w->log_lock);
	return n;
}
