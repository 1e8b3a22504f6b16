/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Clients that lie: they scribble over all memory they can write, punch holes into it, truncate,
 * seal and unmap it, send garbage at every step of the handshake. The server goes on serving an
 * honest client meanwhile, cuts the liars off, and nothing of them is left.
 */
#include "ipc-shm/proto/attach.h"
#include "rings/arena/shm.h"
#include "rings/ring/spsc_var.h"
#include "rings/wake/wake.h"
#include "tests/integration/ipc/ipc_world.h"

#include <corosync/cpg.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Rounds of each random attack. */
#define ROUNDS 60u
/** Writes in one round. */
#define SCRIBBLES 3000u

/** A client that holds its memory in its hands. */
struct liar {
	int sock;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n_fds;
	struct cn_shm_map map[CN_ATTACH_DOORBELL];
	struct cn_shared *shared;
	uint8_t *submit;
	uint8_t *deliver;
	struct cn_spsc_var_prod prod;
	struct cn_wake doorbell;
};

/** The one that does everything right, all the time. */
struct honest {
	cpg_handle_t h;
	pthread_t thread;
	atomic_bool stop;
	unsigned sent;
	unsigned got;
};

static struct cn_ipc_world *world;
static struct honest honest;
static uint64_t rnd_state = 88172645463325252u;

static uint64_t rnd(void)
{
	rnd_state ^= rnd_state << 13;
	rnd_state ^= rnd_state >> 7;
	rnd_state ^= rnd_state << 17;
	return rnd_state;
}

/* The honest client. */

/* A round trip through the data plane. While the ring is down its own ring may be full. */
static void round_trip(void)
{
	unsigned node = 0;
	cs_error_t err;

	do {
		err = cpg_local_get(honest.h, &node);
	} while (err == CS_ERR_TRY_AGAIN && !cn_ipc_world_held(world));
	assert_true(err == CS_OK || err == CS_ERR_TRY_AGAIN);
	assert_true(err != CS_OK || node == CN_TINY_NODE);
}

static void on_deliver(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid, uint32_t pid,
	void *msg, size_t len)
{
	unsigned n;

	(void)h;
	(void)nodeid;
	(void)pid;
	assert_int_equal(group->length, 6);
	assert_int_equal(len, sizeof n);
	memcpy(&n, msg, sizeof n);
	assert_int_equal(n, honest.got); /* all of them, in order */
	honest.got++;
}

static void *be_honest(void *arg)
{
	(void)arg;
	while (!atomic_load(&honest.stop) || honest.got < honest.sent) {
		unsigned n = honest.sent;
		struct iovec iov = {.iov_base = &n, .iov_len = sizeof n};

		if (!atomic_load(&honest.stop)) {
			cs_error_t err = cpg_mcast_joined(honest.h, CPG_TYPE_AGREED, &iov, 1);
			assert_true(err == CS_OK || err == CS_ERR_TRY_AGAIN);
			honest.sent += err == CS_OK;
		}
		assert_int_equal(cpg_dispatch(honest.h, CS_DISPATCH_ALL), CS_OK);
		if (n % 16 == 0) {
			round_trip();
		}
	}
	return NULL;
}

/* Liars. */

static int dial(void)
{
	struct cn_attach_addr addr;
	int fd;

	assert_int_equal(cn_attach_addr(cn_ipc_world_dir(world), &addr), 0);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&addr.un, addr.len), 0);
	return fd;
}

/* Up to the offer. */
static void begin(struct liar *l)
{
	struct cn_attach_hello hello = cn_attach_hello(CN_SERVICE_CPG);
	struct cn_attach_offer offer;

	memset(l, 0, sizeof *l);
	l->sock = dial();
	assert_int_equal(cn_attach_send(l->sock, &hello, sizeof hello, NULL, 0), 0);
	assert_int_equal(cn_attach_recv(l->sock, &offer, sizeof offer, l->fds, &l->n_fds), 0);
	assert_int_equal(cn_attach_offer_check(&offer, l->n_fds, true), CN_CS_OK);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		struct cn_shm shm;
		size_t size = i == CN_ATTACH_SHARED ? CN_SHARED_SIZE : CN_SHARED_RING;
		assert_int_equal(cn_shm_adopt(l->fds[i], size, &shm), 0);
		assert_int_equal(i == CN_ATTACH_SHARED ? cn_shm_map(&shm, true, &l->map[i])
						       : cn_shm_map_twice(&shm, true, &l->map[i]),
			0);
	}
	l->shared = l->map[CN_ATTACH_SHARED].base;
	l->submit = l->map[CN_ATTACH_SUBMIT].base;
	l->deliver = l->map[CN_ATTACH_DELIVER].base;
}

static uint32_t ready(struct liar *l)
{
	struct cn_attach_ready r = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n = 0;

	assert_int_equal(cn_attach_send(l->sock, &r, sizeof r, NULL, 0), 0);
	if (cn_attach_recv(l->sock, &r, sizeof r, fds, &n) != 0) {
		return UINT32_MAX;
	}
	assert_int_equal(n, 0);
	cn_spsc_var_prod_init(&l->prod, &l->shared->submit, l->submit, CN_SHARED_RING);
	cn_wake_adopt(&l->doorbell, &l->shared->submit.armed, l->fds[CN_ATTACH_DOORBELL]);
	return r.status;
}

static void attach(struct liar *l)
{
	char byte;

	begin(l);
	assert_int_equal(ready(l), CN_CS_OK);
	assert_int_equal(recv(l->sock, &byte, 1, 0), 1); /* the bell's first */
}

static void drop(struct liar *l)
{
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&l->map[i]);
	}
	cn_attach_close(l->fds, l->n_fds);
	(void)close(l->sock);
}

static void put(struct liar *l, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	uint8_t *dst;

	if (cn_spsc_var_claim(&l->prod, len, &dst) == 0) {
		memcpy(dst, body, len);
		cn_spsc_var_commit(&l->prod, len, type, flags);
		(void)cn_spsc_var_publish(&l->prod);
		(void)cn_wake_ring(&l->doorbell);
	}
}

static void ring_bell(struct liar *l)
{
	uint64_t one = 1;
	ssize_t n = write(l->fds[CN_ATTACH_DOORBELL], &one, sizeof one);

	(void)n;
}

/* All liars are found out or gone, the honest one is still there. */
static void all_gone(void)
{
	struct cn_attach_hello hello = cn_attach_hello(CN_ATTACH_PAGES);
	int err;

	/* Once this one is answered, all who came before have been let in. */
	do {
		struct cn_attach_offer offer;
		int fds[CN_ATTACH_FDS_MAX];
		unsigned n = 0;
		int fd = dial();

		err = cn_attach_send(fd, &hello, sizeof hello, NULL, 0);
		err = err != 0 ? err : cn_attach_recv(fd, &offer, sizeof offer, fds, &n);
		cn_attach_close(fds, n);
		(void)close(fd);
	} while (err != 0);
	assert_true(cn_ipc_world_wait_clients(world, 1));
}

static unsigned open_fds(void)
{
	DIR *d = opendir("/proc/self/fd");
	unsigned n = 0;

	assert_non_null(d);
	while (readdir(d) != NULL) {
		n++;
	}
	(void)closedir(d);
	return n;
}

/* Attacks on memory. */

static void scribble(struct liar *l, unsigned where)
{
	uint8_t *base = where == 0 ? (uint8_t *)l->shared : where == 1 ? l->submit : l->deliver;
	size_t size = where == 0 ? sizeof(struct cn_spsc_var_ctl) * 2 : CN_SHARED_RING;

	for (unsigned i = 0; i < SCRIBBLES; i++) {
		uint64_t v = rnd();
		uint64_t at = rnd() % (size / 8) * 8;

		v = i % 3 == 0 ? v : i % 3 == 1 ? v & 0xfff8 : v & 0xff00000018;
		memcpy(base + at, &v, sizeof v);
	}
	ring_bell(l);
}

static void scribbles__over_everything__cut_off_or_ignored(void **state)
{
	(void)state;
	for (unsigned i = 0; i < ROUNDS; i++) {
		struct liar l;

		attach(&l);
		for (unsigned k = 0; k < 1 + i % 5; k++) {
			scribble(&l, (unsigned)(rnd() % 3));
		}
		drop(&l);
	}
	all_gone();
}

static void indexes__every_kind_of_wrong__cut_off(void **state)
{
	(void)state;
	const uint64_t published[] = {1, 4, UINT64_MAX, UINT64_MAX - 7, CN_SHARED_RING + 8,
		1ull << 63, CN_SHARED_RING + 1};
	struct cn_ipc_stats before, after;

	cn_ipc_world_stats(world, &before);
	for (unsigned i = 0; i < sizeof published / sizeof published[0]; i++) {
		struct liar l;
		char byte;

		attach(&l);
		__atomic_store_n(&l.shared->submit.published, published[i], __ATOMIC_RELEASE);
		ring_bell(&l);
		assert_int_equal(recv(l.sock, &byte, 1, 0), 0); /* hung up */
		drop(&l);
	}
	all_gone();
	cn_ipc_world_stats(world, &after);
	assert_int_equal(
		after.cut_protocol - before.cut_protocol, sizeof published / sizeof published[0]);
}

static void records__random_types_and_lengths__no_harm(void **state)
{
	(void)state;
	static uint8_t body[4096];

	for (unsigned i = 0; i < ROUNDS * 10; i++) {
		struct liar l;

		attach(&l);
		for (unsigned k = 0; k < 8; k++) {
			uint64_t v = rnd();
			memcpy(body, &v, sizeof v);
			put(&l, (uint16_t)(rnd() % 9), (uint16_t)rnd(), body,
				(uint32_t)(rnd() % (i % 2 == 0 ? 200 : sizeof body)));
		}
		drop(&l);
	}
	all_gone();
}

static void records__changed_between_look_and_send__no_harm(void **state)
{
	(void)state;
	struct cn_req_cpg_join join = {.group = {.len = 3, .value = "mad"}};

	for (unsigned i = 0; i < ROUNDS; i++) {
		struct liar l;

		attach(&l);
		put(&l, CN_REQ_CPG_JOIN, 0, &join, sizeof join);
		cn_ipc_world_hold(world, true);
		for (unsigned k = 0; k < 200; k++) {
			put(&l, CN_REQ_CPG_MCAST, 2, "0123456789abcdef0123456789",
				(uint32_t)(k % 26));
			if (k % 7 == 0) {
				put(&l, CN_REQ_CPG_LOCAL_GET, 0, "", 0);
			}
		}
		round_trip(); /* they were looked at */
		for (unsigned k = 0; k < 300; k++) {
			uint64_t v = rnd() % 2 == 0 ? (rnd() & 0x3ff00000038) : rnd();
			memcpy(l.submit + rnd() % 1500 * 8, &v, sizeof v);
		}
		cn_ipc_world_hold(world, false);
		drop(&l);
	}
	all_gone();
}

static void memory__truncated_or_grown__refused_by_the_kernel(void **state)
{
	(void)state;
	struct liar l;

	begin(&l);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		assert_int_equal(ftruncate(l.fds[i], 0), -1);
		assert_int_equal(ftruncate(l.fds[i], 1 << 24), -1);
		assert_int_equal(fallocate(l.fds[i], 0, 0, 1 << 24), -1);
	}
	assert_int_equal(ready(&l), CN_CS_OK);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		assert_int_equal(ftruncate(l.fds[i], 4096), -1);
		assert_int_equal(
			fallocate(l.fds[i], FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 4096),
			-1);
		assert_int_equal(madvise(l.map[i].base, 4096, MADV_REMOVE), -1);
		assert_ptr_equal(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, l.fds[i], 0),
			MAP_FAILED);
		assert_int_equal(fcntl(l.fds[i], F_ADD_SEALS, F_SEAL_WRITE), -1);
	}
	drop(&l);
	all_gone();
}

static void memory__holes_before_ready__harmless(void **state)
{
	(void)state;
	struct liar l;

	begin(&l);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		size_t size = i == CN_ATTACH_SHARED ? CN_SHARED_SIZE : CN_SHARED_RING;
		assert_int_equal(fallocate(l.fds[i], FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
					 (off_t)size),
			0);
	}
	assert_int_equal(ready(&l), CN_CS_OK);
	put(&l, CN_REQ_CPG_LOCAL_GET, 0, "", 0);
	drop(&l);
	all_gone();
}

static void memory__sealed_by_the_client__refused(void **state)
{
	(void)state;
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		struct liar l;

		begin(&l);
		assert_int_equal(fcntl(l.fds[i], F_ADD_SEALS, F_SEAL_SEAL), 0);
		assert_int_not_equal(ready(&l), CN_CS_OK);
		drop(&l);
	}
	all_gone();
}

static void memory__unmapped__nobody_minds(void **state)
{
	(void)state;
	struct liar l;

	attach(&l);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&l.map[i]);
	}
	for (unsigned i = 0; i < 1000; i++) {
		ring_bell(&l);
	}
	drop(&l);
	all_gone();
}

static void pages__mapped_for_writing__refused_by_the_kernel(void **state)
{
	(void)state;
	struct liar l;
	int fd;

	attach(&l);
	assert_int_equal(l.n_fds, CN_ATTACH_RINGS + 2);
	fd = l.fds[CN_ATTACH_RINGS];
	assert_ptr_equal(mmap(NULL, CN_IPC_PAGE_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0),
		MAP_FAILED);
	assert_int_equal(pwrite(fd, "x", 1, 0), -1);
	assert_int_equal(ftruncate(fd, 0), -1);
	drop(&l);
	all_gone();
}

static void eventfd__filled_and_made_blocking__data_plane_does_not_block(void **state)
{
	(void)state;
	struct liar l;
	uint64_t most = UINT64_MAX - 1;

	attach(&l);
	assert_int_equal(fcntl(l.fds[CN_ATTACH_DOORBELL], F_SETFL, 0), 0);
	for (unsigned i = 0; i < 100; i++) {
		uint64_t v = i == 0 ? most : 1;
		if (i != 0) {
			assert_int_equal(read(l.fds[CN_ATTACH_DOORBELL], &v, sizeof v), sizeof v);
			v = most;
		}
		assert_int_equal(write(l.fds[CN_ATTACH_DOORBELL], &v, sizeof v), sizeof v);
		round_trip();
	}
	drop(&l);
	all_gone();
}

static void bell__never_taken__socket_runs_full_and_nothing_blocks(void **state)
{
	(void)state;
	struct cn_req_cpg_join join = {.group = {.len = 4, .value = "deaf"}};
	struct liar l;

	attach(&l);
	put(&l, CN_REQ_CPG_JOIN, 0, &join, sizeof join);
	for (unsigned i = 0; i < 3000; i++) {
		/* Armed again and again, so that each event rings. */
		__atomic_store_n(
			&l.shared->deliver.armed, 1 + i * 2 + (1ull << 40), __ATOMIC_RELEASE);
		put(&l, CN_REQ_CPG_MCAST, 2, "x", 1);
		__atomic_store_n(&l.shared->deliver.released,
			__atomic_load_n(&l.shared->deliver.published, __ATOMIC_ACQUIRE),
			__ATOMIC_RELEASE);
	}
	drop(&l);
	all_gone();
}

/* Attacks on the socket. */

static void hello__garbage__hung_up_or_refused(void **state)
{
	(void)state;
	for (unsigned i = 0; i < ROUNDS * 4; i++) {
		struct cn_attach_hello hello = cn_attach_hello(CN_SERVICE_CPG);
		uint8_t *p = (uint8_t *)&hello;
		int fd = dial();
		size_t len = 1 + rnd() % sizeof hello;

		p[rnd() % 8] ^= (uint8_t)(1 + rnd() % 255);
		(void)send(fd, p, len, MSG_NOSIGNAL); /* there may be no room for us */
		(void)close(fd);
	}
	all_gone();
}

static void hello__wrong_version_or_service__told_so(void **state)
{
	(void)state;
	struct {
		struct cn_attach_hello hello;
		uint32_t status;
	} cases[] = {
		{cn_attach_hello(CN_SERVICE_CPG), CN_CS_LIBRARY},
		{cn_attach_hello(CN_SERVICE_CMAP), CN_CS_NOT_SUPPORTED},
		{cn_attach_hello(1000), CN_CS_NOT_SUPPORTED},
	};

	cases[0].hello.version = 99;
	for (unsigned i = 0; i < 3; i++) {
		struct cn_attach_offer offer;
		int fds[CN_ATTACH_FDS_MAX];
		unsigned n;
		int fd = dial();

		assert_int_equal(
			cn_attach_send(fd, &cases[i].hello, sizeof cases[i].hello, NULL, 0), 0);
		assert_int_equal(cn_attach_recv(fd, &offer, sizeof offer, fds, &n), 0);
		assert_int_equal(n, 0);
		assert_int_equal(offer.status, cases[i].status);
		(void)close(fd);
	}
	all_gone();
}

static void pages__asked_for_alone__come_without_rings(void **state)
{
	(void)state;
	struct cn_attach_hello hello = cn_attach_hello(CN_ATTACH_PAGES);
	struct cn_attach_offer offer;
	struct cn_shm_map map;
	struct cn_shm shm;
	int fds[CN_ATTACH_FDS_MAX];
	const struct cn_ipc_page *page;
	unsigned n;
	int fd = dial();

	assert_int_equal(cn_attach_send(fd, &hello, sizeof hello, NULL, 0), 0);
	assert_int_equal(cn_attach_recv(fd, &offer, sizeof offer, fds, &n), 0);
	assert_int_equal(cn_attach_offer_check(&offer, n, false), CN_CS_OK);
	assert_int_equal(n, 1);
	assert_int_equal(offer.page[0].kind, CN_ATTACH_PAGE_IPC);
	assert_int_equal(cn_shm_adopt(fds[0], offer.page[0].size, &shm), 0);
	assert_int_equal(cn_shm_map(&shm, false, &map), 0);
	page = map.base;
	assert_true(__atomic_load_n(&page->stats.opened, __ATOMIC_RELAXED) != 0);
	cn_shm_unmap(&map);
	cn_shm_close(&shm);
	(void)close(fd);
	all_gone();
}

static void handshake__never_completed__others_are_served(void **state)
{
	(void)state;
	int fd[15];
	struct liar l[10];

	for (unsigned i = 0; i < 15; i++) {
		fd[i] = dial();
	}
	for (unsigned i = 0; i < 10; i++) {
		begin(&l[i]);
	}
	round_trip();
	for (unsigned i = 0; i < 15; i++) {
		(void)close(fd[i]);
	}
	for (unsigned i = 0; i < 10; i++) {
		drop(&l[i]);
	}
	all_gone();
}

static void asks__garbage__cut_off(void **state)
{
	(void)state;
	static uint8_t junk[70000];

	for (unsigned i = 0; i < sizeof junk; i++) {
		junk[i] = (uint8_t)rnd();
	}
	for (unsigned i = 0; i < ROUNDS; i++) {
		struct cn_ask_hdr hdr = {.len = (uint32_t)(rnd() % (CN_ASK_MAX + 2)),
			.type = (uint16_t)(rnd() % 6),
			.zero = i % 8 == 0};
		struct liar l;

		attach(&l);
		if (i % 2 == 0) {
			(void)send(l.sock, junk, sizeof junk, MSG_NOSIGNAL | MSG_DONTWAIT);
		} else {
			(void)send(l.sock, &hdr, sizeof hdr, MSG_NOSIGNAL);
			(void)send(l.sock, junk, hdr.len, MSG_NOSIGNAL);
		}
		drop(&l);
	}
	all_gone();
}

static void descriptors__sent_along__do_not_stay(void **state)
{
	(void)state;
	struct cn_ask_hdr hdr = {.type = CN_ASK_CPG_MEMBERSHIP};
	unsigned before = open_fds();
	int fds[CN_ATTACH_FDS_MAX];
	struct liar l;

	attach(&l);
	for (unsigned i = 0; i < CN_ATTACH_FDS_MAX; i++) {
		fds[i] = l.sock;
	}
	for (unsigned i = 0; i < 20; i++) {
		assert_int_equal(
			cn_attach_send(l.sock, &hdr, sizeof hdr, fds, CN_ATTACH_FDS_MAX), 0);
	}
	drop(&l);
	all_gone();
	assert_int_equal(open_fds(), before);
}

static void clients__more_than_there_is_room_for__refused_and_served_later(void **state)
{
	(void)state;
	struct liar l[31];
	unsigned n = 0;
	cpg_handle_t h;

	for (n = 0; n < 31; n++) {
		attach(&l[n]);
	}
	assert_int_equal(cpg_initialize(&h, NULL), CS_ERR_LIBRARY);
	for (n = 0; n < 31; n++) {
		drop(&l[n]);
	}
	all_gone();
	assert_int_equal(cpg_initialize(&h, NULL), CS_OK);
	assert_int_equal(cpg_finalize(h), CS_OK);
	all_gone();
}

/* Frame. */

static int setup(void **state)
{
	cpg_callbacks_t cb = {.cpg_deliver_fn = on_deliver};
	struct cpg_name g = {.length = 6, .value = "honest"};

	(void)state;
	world = cn_ipc_world_open(&(struct cn_ipc_world_conf){.n_clients = 32});
	assert_int_equal(cpg_initialize(&honest.h, &cb), CS_OK);
	assert_int_equal(cpg_join(honest.h, &g), CS_OK);
	assert_int_equal(pthread_create(&honest.thread, NULL, be_honest, NULL), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	atomic_store(&honest.stop, true);
	(void)pthread_join(honest.thread, NULL);
	assert_true(honest.sent > 100);
	assert_int_equal(honest.got, honest.sent);
	assert_int_equal(cpg_finalize(honest.h), CS_OK);
	assert_true(cn_ipc_world_wait_clients(world, 0));
	cn_ipc_world_close(world);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scribbles__over_everything__cut_off_or_ignored),
		cmocka_unit_test(indexes__every_kind_of_wrong__cut_off),
		cmocka_unit_test(records__random_types_and_lengths__no_harm),
		cmocka_unit_test(records__changed_between_look_and_send__no_harm),
		cmocka_unit_test(memory__truncated_or_grown__refused_by_the_kernel),
		cmocka_unit_test(memory__holes_before_ready__harmless),
		cmocka_unit_test(memory__sealed_by_the_client__refused),
		cmocka_unit_test(memory__unmapped__nobody_minds),
		cmocka_unit_test(pages__mapped_for_writing__refused_by_the_kernel),
		cmocka_unit_test(eventfd__filled_and_made_blocking__data_plane_does_not_block),
		cmocka_unit_test(bell__never_taken__socket_runs_full_and_nothing_blocks),
		cmocka_unit_test(hello__garbage__hung_up_or_refused),
		cmocka_unit_test(hello__wrong_version_or_service__told_so),
		cmocka_unit_test(pages__asked_for_alone__come_without_rings),
		cmocka_unit_test(handshake__never_completed__others_are_served),
		cmocka_unit_test(asks__garbage__cut_off),
		cmocka_unit_test(descriptors__sent_along__do_not_stay),
		cmocka_unit_test(clients__more_than_there_is_room_for__refused_and_served_later),
	};

	return cmocka_run_group_tests_name("hostile client", tests, setup, teardown);
}
