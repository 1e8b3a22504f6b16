/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's control half, step by step in one thread: who may attach, the handshake, commands
 * without room, time-outs, cut-offs, stale sockets.
 */
#include "ipc-shm/server/server.h"

#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/desk_client.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 4u
#define N_ITEMS   64u
#define N_WATCHED 16u

static char dir[] = "/tmp/coronet-server-XXXXXX";
static struct cn_server *server;
static struct cn_desk *desk;
static struct cn_ipc_page page;
static struct cn_shm page_shm;
static struct cn_shm_map page_map;
static cn_ns now;

static struct cn_desk_item items[N_ITEMS];
static unsigned n_items;
static bool full; /**< commands find no room */
static enum cn_cs admission;
static bool allow;
static char line[256];
static unsigned n_lines;
static uint16_t asked_type;
static uint32_t asked_len;
static uint64_t asked_client;
static unsigned n_closed;

/* ---- the daemon ---- */

static struct {
	int fd;
	uint64_t tag;
} watch_list[N_WATCHED];

static int watch(void *env, int fd, uint64_t tag)
{
	(void)env;
	for (unsigned i = 0; i < N_WATCHED; i++) {
		if (watch_list[i].fd < 0) {
			watch_list[i].fd = fd;
			watch_list[i].tag = tag;
			return 0;
		}
	}
	return -ENOSPC;
}

static void unwatch(void *env, int fd)
{
	(void)env;
	for (unsigned i = 0; i < N_WATCHED; i++) {
		if (watch_list[i].fd == fd) {
			watch_list[i].fd = -1;
		}
	}
}

static bool command(void *env, const struct cn_desk_item *it)
{
	(void)env;
	if (full) {
		return false;
	}
	assert_true(n_items < N_ITEMS);
	items[n_items++] = *it;
	return true;
}

static enum cn_cs admit(void *env, uint16_t service)
{
	(void)env;
	return service == CN_SERVICE_CPG ? admission : CN_CS_NOT_SUPPORTED;
}

static bool allowed(void *env, uint32_t uid, uint32_t gid)
{
	(void)env;
	assert_true(uid == 65534 && gid == 65534);
	return allow;
}

static void ask(
	void *env, uint64_t client, uint16_t service, uint16_t type, const void *body, uint32_t len)
{
	(void)env;
	(void)body;
	assert_int_equal(service, CN_SERVICE_CPG);
	asked_client = client;
	asked_type = type;
	asked_len = len;
}

static void closed(void *env, uint64_t client, uint16_t service)
{
	(void)env;
	(void)client;
	assert_int_equal(service, CN_SERVICE_CPG);
	n_closed++;
}

static void take_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	(void)snprintf(line, sizeof line, "%s", text);
	n_lines++;
}

static const struct cn_server_ops ops = {
	.watch = watch,
	.unwatch = unwatch,
	.command = command,
	.admit = admit,
	.allowed = allowed,
	.ask = ask,
	.closed = closed,
	.log = take_log,
};

static bool desk_event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	(void)it;
	return true;
}

/* Polls everything that is watched, twice, to include what follows from the first round. */
static void turn(void)
{
	for (unsigned round = 0; round < 3; round++) {
		for (unsigned i = 0; i < N_WATCHED; i++) {
			if (watch_list[i].fd >= 0) {
				cn_server_ready(server, watch_list[i].tag, now);
			}
		}
	}
}

static struct cn_server_conf server_conf(const char *where)
{
	static struct cn_server_page pages[1];

	pages[0] = (struct cn_server_page){.kind = CN_ATTACH_PAGE_IPC, .shm = &page_shm};
	return (struct cn_server_conf){.size = sizeof(struct cn_server_conf),
		.n_clients = N_CLIENTS,
		.dir = where,
		.hugepages = CN_HUGEPAGES_AUTO,
		.desk = desk,
		.pages = pages,
		.n_pages = 1,
		.ops = &ops};
}

static int64_t on_idle(void *env)
{
	(void)env;
	return 1000000;
}

static const struct cn_reply_idle idle = {.fn = on_idle};

static int setup(void **state)
{
	struct cn_desk_conf d = {
		.size = sizeof d, .n_clients = N_CLIENTS, .page = &page, .event = desk_event};
	struct cn_server_conf conf;

	(void)state;
	for (unsigned i = 0; i < N_WATCHED; i++) {
		watch_list[i].fd = -1;
	}
	n_items = 0;
	full = false;
	admission = CN_CS_OK;
	allow = false;
	n_lines = 0;
	n_closed = 0;
	asked_type = 0;
	now = CN_SEC(100);
	memcpy(dir + sizeof dir - 7, "XXXXXX", 6);
	assert_non_null(mkdtemp(dir));
	assert_int_equal(cn_shm_create("page", CN_IPC_PAGE_SIZE, CN_HUGEPAGES_NO, &page_shm), 0);
	assert_int_equal(cn_shm_map(&page_shm, true, &page_map), 0);
	assert_int_equal(cn_desk_open(&d, &desk), 0);
	conf = server_conf(dir);
	assert_int_equal(cn_server_open(&conf, &server), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_desk_close(desk);
	cn_server_close(server);
	cn_shm_unmap(&page_map);
	cn_shm_close(&page_shm);
	for (unsigned i = 0; i < N_WATCHED; i++) {
		assert_int_equal(watch_list[i].fd, -1);
	}
	assert_int_equal(rmdir(dir), 0);
	return 0;
}

/* ---- clients ---- */

static int dial_at(const char *where)
{
	struct cn_attach_addr addr;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(cn_attach_addr(where, &addr), 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&addr.un, addr.len), 0);
	cn_attach_close(&addr.dirfd, 1);
	return fd;
}

static int say_hello(uint16_t service)
{
	struct cn_attach_hello hello = cn_attach_hello(service);
	int fd = dial_at(dir);

	assert_int_equal(cn_attach_send(fd, &hello, sizeof hello, NULL, 0), 0);
	turn();
	return fd;
}

static uint32_t offer_of(int fd)
{
	struct cn_attach_offer offer;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n = 0;

	assert_int_equal(cn_attach_recv(fd, &offer, sizeof offer, fds, &n), 0);
	cn_attach_close(fds, n);
	return offer.status;
}

/* Up to the command to the desk. */
static int say_ready(void)
{
	struct cn_attach_ready ready = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	int fd = say_hello(CN_SERVICE_CPG);

	assert_int_equal(offer_of(fd), CN_CS_OK);
	assert_int_equal(cn_attach_send(fd, &ready, sizeof ready, NULL, 0), 0);
	turn();
	return fd;
}

static uint32_t verdict_of(int fd)
{
	struct cn_attach_ready ready;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n;

	assert_int_equal(cn_attach_recv(fd, &ready, sizeof ready, fds, &n), 0);
	return ready.status;
}

static void event(enum cn_desk_evt kind, struct cn_client *c, uint32_t detail)
{
	struct cn_desk_item it = {.kind = (uint16_t)kind, .client = c, .n_chunks = detail};

	cn_server_event(server, &it, now);
}

/* The last command, which must be of this kind; its client. */
static struct cn_client *last(enum cn_desk_cmd kind)
{
	assert_true(n_items != 0);
	assert_int_equal(items[n_items - 1].kind, kind);
	return items[n_items - 1].client;
}

static int attach(struct cn_client **ret)
{
	int fd = say_ready();
	char byte;

	*ret = last(CN_DESK_CMD_OPEN);
	event(CN_DESK_EVT_OPENED, *ret, 0);
	assert_int_equal(verdict_of(fd), CN_CS_OK);
	assert_int_equal(recv(fd, &byte, 1, MSG_DONTWAIT), 1); /* the bell's first */
	return fd;
}

/* ---- cases ---- */

static void attach__no_hugepages__told_once(void **state)
{
	(void)state;
	struct cn_server_conf conf = server_conf(dir);
	struct cn_hugepages_info host;
	struct cn_client *c;

	cn_server_close(server);
	conf.hugepage_budget = UINT64_MAX;
	assert_int_equal(cn_server_open(&conf, &server), 0);
	cn_hugepages_info(&host);
	for (int i = 0; i < 2; i++) {
		(void)close(attach(&c));
		turn();
		event(CN_DESK_EVT_RELEASED, c, 0);
	}
	if (host.n_free == 0) {
		assert_int_equal(n_lines, 1);
		assert_non_null(strstr(line, "no hugepages are left: the queues of process"));
	}
}

static void attach__all_right__opened_and_released(void **state)
{
	(void)state;
	struct cn_client *c;
	int fd = attach(&c);

	assert_int_equal(c->pid, getpid());
	assert_int_equal(c->service, CN_SERVICE_CPG);
	assert_int_equal(cn_server_clients(server), 1);
	(void)close(fd);
	turn();
	assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
	assert_int_equal(n_closed, 1);
	assert_int_equal(cn_server_clients(server), 1); /* the desk still has it */
	event(CN_DESK_EVT_RELEASED, c, 0);
	assert_int_equal(cn_server_clients(server), 0);
	cn_server_ready(server, 1ull << 32, now); /* late: that id no longer exists */
}

static void admit__not_yet_or_never__told(void **state)
{
	(void)state;
	int fd;

	admission = CN_CS_TRY_AGAIN;
	fd = say_hello(CN_SERVICE_CPG);
	assert_int_equal(offer_of(fd), CN_CS_TRY_AGAIN);
	(void)close(fd);
	fd = say_hello(CN_SERVICE_QUORUM);
	assert_int_equal(offer_of(fd), CN_CS_NOT_SUPPORTED);
	(void)close(fd);
	assert_int_equal(cn_server_clients(server), 0);
}

static void opened__service_refuses__told_why(void **state)
{
	(void)state;
	const struct {
		uint32_t err;
		uint32_t status;
	} t[] = {{ENOSYS, CN_CS_NOT_SUPPORTED}, {EAGAIN, CN_CS_TRY_AGAIN},
		{ENOMEM, CN_CS_NO_RESOURCES}};

	for (unsigned i = 0; i < 3; i++) {
		int fd = say_ready();
		struct cn_client *c = last(CN_DESK_CMD_OPEN);

		event(CN_DESK_EVT_OPENED, c, t[i].err);
		assert_int_equal(verdict_of(fd), t[i].status);
		assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
		event(CN_DESK_EVT_RELEASED, c, 0);
		(void)close(fd);
	}
	assert_int_equal(n_closed, 0); /* none had been opened */
	assert_int_equal(cn_server_clients(server), 0);
}

static void opened__client_gone_meanwhile__released_all_the_same(void **state)
{
	(void)state;
	int fd = say_ready();
	struct cn_client *c = last(CN_DESK_CMD_OPEN);

	(void)close(fd);
	turn();
	assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
	event(CN_DESK_EVT_OPENED, c, 0);
	event(CN_DESK_EVT_CUT, c, CN_DESK_CUT_PROTOCOL);
	assert_int_equal(n_items, 2); /* GONE is sent once */
	event(CN_DESK_EVT_RELEASED, c, 0);
	assert_int_equal(cn_server_clients(server), 0);
}

/* Connects as user nobody and returns the offer's status; silent: without a HELLO. */
static uint32_t as_nobody(bool silent)
{
	int p[2];
	uint32_t status = 0;
	pid_t pid;

	assert_int_equal(chmod(dir, 0755), 0);
	assert_int_equal(pipe(p), 0);
	pid = fork();
	if (pid == 0) {
		struct cn_attach_hello hello = cn_attach_hello(CN_SERVICE_CPG);
		struct pollfd c = {.events = POLLIN};

		if (setgid(65534) != 0 || setuid(65534) != 0) {
			_exit(1);
		}
		c.fd = dial_at(dir);
		(void)!write(p[1], "c", 1);
		/* The server may already have refused. */
		(void)!cn_attach_send(c.fd, &hello, silent ? 0 : sizeof hello, NULL, 0);
		status = poll(&c, 1, 5000) == 1 ? offer_of(c.fd) : 0;
		(void)!write(p[1], &status, sizeof status);
		_exit(0);
	}
	assert_int_equal(read(p[0], &status, 1), 1);
	for (unsigned i = 0; i < 1000 && cn_server_clients(server) == 0; i++) {
		turn();
	}
	/* The answer comes once its hello has been read. */
	assert_int_equal(fcntl(p[0], F_SETFL, O_NONBLOCK), 0);
	while (read(p[0], &status, sizeof status) != sizeof status) {
		turn();
	}
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	turn();
	(void)close(p[0]);
	(void)close(p[1]);
	return status;
}

static void credentials__neither_root_nor_ours__access_unless_allowed(void **state)
{
	(void)state;
	if (geteuid() != 0) {
		print_message("NOT RUN: needs root to be somebody else\n");
		skip();
	}
	assert_int_equal(as_nobody(false), CN_CS_ACCESS);
	assert_non_null(strstr(line, "not allowed"));
	assert_int_equal(as_nobody(true), CN_CS_ACCESS); /* without a HELLO it takes no place */
	allow = true;
	assert_int_equal(as_nobody(false), CN_CS_OK);
	assert_int_equal(cn_server_clients(server), 0);
}

static void command__no_room__tried_again_on_time(void **state)
{
	(void)state;
	struct cn_client *c;
	int fd = attach(&c);

	full = true;
	(void)close(fd);
	turn();
	assert_int_equal(n_items, 1);
	assert_int_equal(cn_server_deadline(server), now + CN_MS(1));
	cn_server_on_time(server, now);
	assert_int_equal(n_items, 1);
	now += CN_MS(1);
	full = false;
	cn_server_on_time(server, now);
	assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
	assert_int_equal(cn_server_deadline(server), CN_NEVER);
	event(CN_DESK_EVT_RELEASED, c, 0);
}

static void open__no_room_for_the_command__client_may_try_again(void **state)
{
	(void)state;
	int fd;

	full = true;
	fd = say_ready();
	assert_int_equal(verdict_of(fd), CN_CS_TRY_AGAIN);
	assert_int_equal(cn_server_clients(server), 0);
	(void)close(fd);
}

static void want__chunks__given_now_or_later(void **state)
{
	(void)state;
	event(CN_DESK_EVT_WANT, NULL, 3);
	assert_int_equal(n_items, 3);
	full = true;
	event(CN_DESK_EVT_WANT, NULL, 2);
	assert_int_equal(n_items, 3);
	full = false;
	now += CN_MS(1);
	cn_server_on_time(server, now);
	assert_int_equal(n_items, 5);
	for (unsigned i = 0; i < n_items; i++) {
		struct cn_desk_item it = {.kind = CN_DESK_EVT_CHUNK, .chunk = items[i].chunk};
		assert_int_equal(items[i].kind, CN_DESK_CMD_CHUNK);
		cn_server_event(server, &it, now);
	}
	expect_assert_failure(event((enum cn_desk_evt)UINT16_MAX, NULL, 0));
}

static void cut__by_the_desk__logged_hung_up_and_gone(void **state)
{
	(void)state;
	struct cn_client *c;
	char byte;
	int fd = attach(&c);

	event(CN_DESK_EVT_CUT, c, CN_DESK_CUT_SLOW);
	assert_int_equal(n_lines, 1);
	assert_non_null(strstr(line, "read too slowly"));
	assert_int_equal(recv(fd, &byte, 1, 0), 0);
	assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
	event(CN_DESK_EVT_RELEASED, c, 0);
	(void)close(fd);
}

static void ask__whole_and_in_pieces__passed_on_and_answered(void **state)
{
	(void)state;
	struct cn_client *c;
	struct cn_ask_hdr hdr = {.len = 5, .type = 3};
	char body[8] = "";
	struct cn_reply_buf buf = {.data = body, .cap = sizeof body};
	int fd = attach(&c);

	assert_int_equal(send(fd, &hdr, sizeof hdr, 0), sizeof hdr);
	turn();
	assert_int_equal(asked_type, 0);
	assert_int_equal(send(fd, "12", 2, 0), 2);
	turn();
	assert_int_equal(asked_type, 0);
	assert_int_equal(send(fd, "345", 3, 0), 3);
	turn();
	assert_int_equal(asked_type, 3);
	assert_int_equal(asked_len, 5);
	assert_int_equal(asked_client, c->id);
	cn_server_reply(server, asked_client, CN_CS_EXIST, "yes", 3);
	assert_int_equal(cn_reply_wait(&c->shared->reply[CN_SHARED_CONTROL],
				 &c->shared->sleeping[CN_SHARED_CONTROL].word, 1, fd, &buf, &idle),
		CN_CS_EXIST);
	assert_memory_equal(body, "yes", 3);
	cn_server_reply(server, 12345, CN_CS_OK, NULL, 0); /* nobody */
	hdr.len = CN_ASK_MAX + 1;
	assert_int_equal(send(fd, &hdr, sizeof hdr, 0), sizeof hdr);
	turn();
	assert_non_null(strstr(line, "violated the IPC protocol"));
	event(CN_DESK_EVT_RELEASED, last(CN_DESK_CMD_GONE), 0);
	(void)close(fd);
}

static void handshake__too_slow__dropped_in_time(void **state)
{
	(void)state;
	int fd[2];
	char byte;

	fd[0] = dial_at(dir);
	turn();
	fd[1] = say_hello(CN_SERVICE_CPG);
	assert_int_equal(cn_server_clients(server), 2);
	assert_int_equal(cn_server_deadline(server), now + CN_SERVER_ATTACH_NS);
	now += CN_SERVER_ATTACH_NS;
	cn_server_on_time(server, now);
	assert_int_equal(cn_server_clients(server), 0);
	assert_int_equal(cn_server_deadline(server), CN_NEVER);
	assert_int_equal(recv(fd[0], &byte, 1, 0), 0);
	(void)close(fd[0]);
	(void)close(fd[1]);
}

static void clients__no_slot__refused_or_kept_waiting(void **state)
{
	(void)state;
	struct cn_client *c[N_CLIENTS];
	int fd[N_CLIENTS + 1];
	char byte;

	for (unsigned i = 0; i < N_CLIENTS; i++) {
		fd[i] = attach(&c[i]);
	}
	fd[N_CLIENTS] = dial_at(dir);
	turn();
	assert_int_equal(recv(fd[N_CLIENTS], &byte, 1, 0), 0);
	assert_non_null(strstr(line, "clients is reached"));
	(void)close(fd[N_CLIENTS]);
	/* One is being closed: the next one waits for its place. */
	(void)close(fd[0]);
	turn();
	fd[N_CLIENTS] = dial_at(dir);
	turn();
	assert_int_equal(recv(fd[N_CLIENTS], &byte, 1, MSG_DONTWAIT), -1);
	event(CN_DESK_EVT_RELEASED, c[0], 0);
	now = cn_server_deadline(server);
	cn_server_on_time(server, now);
	turn();
	assert_int_equal(cn_server_clients(server), N_CLIENTS);
	(void)close(fd[N_CLIENTS]);
	for (unsigned i = 1; i < N_CLIENTS; i++) {
		(void)close(fd[i]);
	}
	turn();
	for (unsigned i = 1; i < N_CLIENTS; i++) {
		event(CN_DESK_EVT_RELEASED, c[i], 0);
	}
	assert_int_equal(cn_server_clients(server), 0);
}

static void descriptors__none_left__turned_away_and_served_later(void **state)
{
	(void)state;
	struct rlimit old, few;
	struct cn_client *c;
	char byte;
	int fd = dial_at(dir);
	int free_fd = dup(fd);

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &old), 0);
	few = old;
	few.rlim_cur = (rlim_t)free_fd;
	(void)close(free_fd);
	/* All lower descriptors are in use: the lowest free one is the limit. */
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
	turn();
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &old), 0);
	assert_int_equal(recv(fd, &byte, 1, MSG_DONTWAIT), 0);
	assert_non_null(strstr(line, "out of file descriptors"));
	(void)close(fd);
	now += CN_SEC(1);
	cn_server_on_time(server, now);
	fd = attach(&c);
	(void)close(fd);
	turn();
	event(CN_DESK_EVT_RELEASED, c, 0);
}

static void open__socket_left_behind__taken_over_unless_alive(void **state)
{
	(void)state;
	struct cn_server_conf conf = server_conf(dir);
	struct cn_server *second = NULL;
	struct cn_attach_addr addr;
	char dead[sizeof dir + 8];
	struct stat st;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(cn_server_open(&conf, &second), -EADDRINUSE);
	assert_null(second);
	turn(); /* the client that only wanted the pages is gone */
	(void)snprintf(dead, sizeof dead, "%s/dead", dir);
	assert_int_equal(mkdir(dead, 0755), 0);
	assert_int_equal(cn_attach_addr(dead, &addr), 0);
	assert_int_equal(bind(fd, (const struct sockaddr *)&addr.un, addr.len), 0);
	(void)close(fd);
	conf.dir = dead;
	assert_int_equal(cn_server_open(&conf, &second), 0);
	assert_int_equal(stat(addr.un.sun_path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0666);
	cn_server_close(second);
	assert_int_equal(stat(addr.un.sun_path, &st), -1); /* nothing is left */
	assert_int_equal(rmdir(dead), 0);
	conf.dir = "/nonexistent/coronet";
	assert_int_equal(cn_server_open(&conf, &second), -ENOENT);
	cn_server_close(NULL);
}

static void close__with_clients_in_every_state__everything_freed(void **state)
{
	(void)state;
	struct cn_client *c;
	int fd[4];

	fd[0] = dial_at(dir);
	turn();
	fd[1] = say_hello(CN_SERVICE_CPG);
	fd[2] = say_ready();
	fd[3] = attach(&c);
	(void)close(fd[3]);
	turn();
	for (unsigned i = 0; i < 3; i++) {
		(void)close(fd[i]);
	}
	assert_int_equal(cn_server_clients(server), 4);
}

static void stop__with_clients__nobody_comes_all_go(void **state)
{
	(void)state;
	struct cn_client *c;
	int fd[3];
	char byte;

	fd[0] = dial_at(dir);
	turn();
	fd[1] = attach(&c);
	cn_server_stop(server, now);
	assert_ptr_equal(last(CN_DESK_CMD_GONE), c);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(recv(fd[i], &byte, 1, 0), 0);
	}
	assert_int_equal(cn_server_clients(server), 1);
	event(CN_DESK_EVT_RELEASED, c, 0);
	assert_int_equal(cn_server_clients(server), 0);
	fd[2] = dial_at(dir);
	turn();
	cn_server_ready(server, 0, now); /* an outdated event */
	assert_int_equal(cn_server_clients(server), 0);
	assert_int_equal(cn_server_deadline(server), CN_NEVER);
	for (unsigned i = 0; i < 3; i++) {
		(void)close(fd[i]);
	}
}

static unsigned n_each;

static void take_each(void *env, const struct cn_server_client *c)
{
	assert_ptr_equal(env, &n_each);
	assert_int_equal(c->pid, getpid());
	assert_int_equal(c->service, CN_SERVICE_CPG);
	n_each++;
}

static void own_desk__client_of_a_service_there__commands_by_call(void **state)
{
	struct cn_desk_conf d = {
		.size = sizeof d, .n_clients = N_CLIENTS, .page = &page, .event = desk_event};
	struct cn_server_conf conf = server_conf(dir);
	int fd;

	(void)state;
	cn_server_close(server);
	assert_int_equal(cn_desk_open(&d, &conf.own_desk), 0);
	conf.own_services = 1u << CN_SERVICE_CPG;
	assert_int_equal(cn_server_open(&conf, &server), 0);
	full = true; /* the ring of commands does not matter here */
	fd = say_ready();
	assert_int_equal(n_items, 0);
	assert_true(page.stats.refused == 1); /* the desk has the client, but no such service */
	(void)close(fd);
	cn_desk_close(conf.own_desk);
	full = false;
}

static void each__one_client__looked_at(void **state)
{
	struct cn_client *c;
	int waiting = dial_at(dir);
	int fd = attach(&c);

	(void)state;
	n_each = 0;
	cn_server_each(server, take_each, &n_each);
	assert_int_equal(n_each, 1);
	(void)close(fd);
	(void)close(waiting);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(attach__all_right__opened_and_released),
		T(attach__no_hugepages__told_once),
		T(own_desk__client_of_a_service_there__commands_by_call),
		T(each__one_client__looked_at),
		T(admit__not_yet_or_never__told),
		T(opened__service_refuses__told_why),
		T(opened__client_gone_meanwhile__released_all_the_same),
		T(credentials__neither_root_nor_ours__access_unless_allowed),
		T(command__no_room__tried_again_on_time),
		T(open__no_room_for_the_command__client_may_try_again),
		T(want__chunks__given_now_or_later),
		T(cut__by_the_desk__logged_hung_up_and_gone),
		T(ask__whole_and_in_pieces__passed_on_and_answered),
		T(handshake__too_slow__dropped_in_time),
		T(clients__no_slot__refused_or_kept_waiting),
		T(descriptors__none_left__turned_away_and_served_later),
		T(open__socket_left_behind__taken_over_unless_alive),
		T(stop__with_clients__nobody_comes_all_go),
		T(close__with_clients_in_every_state__everything_freed),
	};

	return cmocka_run_group_tests_name("server", tests, NULL, NULL);
}
