/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client that does its daemon harm in every way that a client can: it attaches by the real
 * protocol and then lies in shared memory, changes or takes away that memory, talks nonsense on its
 * socket, or comes and goes without end. Run by test_hostile_client.py inside a node, beside honest
 * clients. Uses the client side of the IPC, but no client library.
 *
 *     hostile_client ATTACK [--seconds S] [--seed N] [--hold FD]
 *
 * --hold repeats the attack after its time until the pipe FD is closed.
 *
 * Attacks: see the table at the end. Exit status 0: the attack has been made, whatever the daemon
 * said; 1: the daemon did not answer, or let something pass that it must not.
 */
#include "tests/integration/programs/hostile.h"

#include "ipc-shm/proto/codes.h"
#include "ipc-shm/proto/native.h"
#include "ipc-shm/proto/shared.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/** Writes in one round of scribbling. */
#define SCRIBBLES 2000u
/** Handshakes that are left half-way at the same time. */
#define HALVES 200u
/** Times that one comes and goes. */
#define VISITS 1000u

struct attack {
	const char *name;
	void (*round)(void);
	unsigned rounds; /**< 0: until the time is over */
	uint16_t service;
};

/** Joins a group, so that events come and a leave must be sent for us; half as native. */
static void join(struct hostile *h)
{
	struct cn_req_cpg_join body = {.group = {.len = 3, .value = "mad"},
		.flags = hostile_rnd() % 2 == 0 ? CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS
						: 0,
		.pid = (uint32_t)getpid()};

	hostile_put(h, CN_REQ_CPG_JOIN, 0, &body, sizeof body);
}

/* ---- attacks ---- */

/** Random words, small ones and indexes-like ones all over what can be written. */
static void scribble(void)
{
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	if (hostile_rnd() % 2 == 0) {
		join(&h);
		hostile_nap();
	}
	for (unsigned k = 0; k < 1 + hostile_rnd() % 4; k++) {
		unsigned where = (unsigned)(hostile_rnd() % 3);
		uint8_t *base = h.map[where].base;
		size_t size = where == CN_ATTACH_SHARED ? CN_SHARED_SIZE : CN_SHARED_RING;

		for (unsigned i = 0; i < SCRIBBLES; i++) {
			uint64_t v = hostile_rnd();
			v = i % 3 == 0 ? v : i % 3 == 1 ? v & 0xfff8 : v & 0xff00000018;
			memcpy(base + hostile_rnd() % (size / sizeof v) * sizeof v, &v, sizeof v);
		}
		hostile_ring_bell(&h);
		hostile_nap();
	}
	hostile_drop(&h);
}

/** Chosen lies about one word at a time. */
static void lie(void)
{
	static const uint64_t lies[] = {0, 1, 7, 8, CN_SHARED_RING - 8, CN_SHARED_RING,
		CN_SHARED_RING + 8, 2u * CN_SHARED_RING, UINT32_MAX, 1ull << 63, UINT64_MAX - 7,
		UINT64_MAX};
	uint64_t value = lies[hostile_rnd() % (sizeof lies / sizeof lies[0])];
	struct cn_spsc_var_hdr hdr = {
		.len = (uint32_t)lies[hostile_rnd() % 12], .type = (uint16_t)hostile_rnd()};
	struct hostile h;
	uint64_t *word;

	if (!hostile_attach(&h)) {
		return;
	}
	join(&h);
	hostile_put(&h, CN_REQ_CPG_MCAST, 2, "true words", 10);
	hostile_nap();
	switch (hostile_rnd() % 6) {
	case 0:
		word = &h.shared->submit.published;
		break;
	case 1:
		word = &h.shared->submit.released;
		break;
	case 2:
		word = &h.shared->deliver.released;
		break;
	case 3:
		word = &h.shared->deliver.armed;
		break;
	case 4:
		word = &h.shared->submit.armed;
		break;
	default:
		/* A record that claims what it has not, published as if it were there. */
		memcpy((uint8_t *)h.map[CN_ATTACH_SUBMIT].base + h.prod.head, &hdr, sizeof hdr);
		word = &h.shared->submit.published;
		value = h.prod.head + 8 + value % CN_SHARED_RING / 8 * 8;
		break;
	}
	__atomic_store_n(word, value, __ATOMIC_RELEASE);
	for (unsigned i = 0; i < 20; i++) {
		hostile_put(&h, CN_REQ_CPG_MCAST, 2, "after a lie", 11);
	}
	hostile_ring_bell(&h);
	hostile_nap();
	hostile_drop(&h);
}

/** Requests of every type, known or not, with bodies of any length, changed while they wait. */
static void nonsense(void)
{
	static uint8_t body[4096];
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	for (unsigned i = 0; i < 100; i++) {
		uint64_t v = hostile_rnd();
		uint64_t at = hostile_rnd() % (CN_SHARED_RING / sizeof v) * sizeof v;

		memcpy(body + v % (sizeof body - sizeof v), &v, sizeof v);
		hostile_put(&h, (uint16_t)(i % 10 == 0 ? hostile_rnd() : hostile_rnd() % 8),
			(uint16_t)hostile_rnd(), body,
			(uint32_t)(i % 3 == 0 ? hostile_rnd() % 8 : hostile_rnd() % sizeof body));
		if (i % 4 == 0) {
			v &= 0x3ff00000038;
			memcpy((uint8_t *)h.map[CN_ATTACH_SUBMIT].base + at % (h.prod.head + 64),
				&v, sizeof v);
		}
	}
	hostile_nap();
	hostile_drop(&h);
}

/** A native member that sends every kind of message and part, and leaves and joins in between. */
static void native(void)
{
	struct cn_req_cpg_join body = {.group = {.len = 3, .value = "mad"},
		.flags = UINT32_MAX,
		.pid = (uint32_t)getpid()};
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	for (unsigned i = 0; i < 200; i++) {
		uint64_t v = hostile_rnd();
		struct cn_req_cpg_partial part[2] = {{.part = 1 + (uint32_t)(v % 3),
			.msg_len = v % 5 == 0 ? 16 : UINT32_MAX - (uint32_t)(v % 300)}};

		if (i % 50 == 0) {
			hostile_put(&h, CN_REQ_CPG_JOIN, 0, &body, sizeof body);
		} else if (i % 50 == 40) {
			hostile_put(&h, CN_REQ_CPG_LEAVE, 0, &body.group, sizeof body.group);
			hostile_nap();
		} else {
			hostile_put(&h, v % 2 == 0 ? CN_REQ_CPG_MCAST : CN_REQ_CPG_PARTIAL_MCAST,
				(uint16_t)(v >> 16 & (v % 7 < 3 ? 0xFF03 : 3)), part, sizeof part);
		}
	}
	hostile_nap();
	hostile_drop(&h);
}

/** Takes the memory away, or tries to. */
static void take_away(void)
{
	bool before_ready = hostile_rnd() % 2 == 0;
	struct hostile h;

	if (!hostile_begin(&h)) {
		return;
	}
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		hostile_must_not(ftruncate(h.fds[i], 0) == 0, "truncation");
		hostile_must_not(ftruncate(h.fds[i], 1 << 24) == 0, "growth");
		if (before_ready) {
			(void)!fallocate(h.fds[i], FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
				i == CN_ATTACH_SHARED ? CN_SHARED_SIZE : CN_SHARED_RING);
		}
	}
	if (hostile_rnd() % 4 == 0) {
		(void)fcntl(h.fds[hostile_rnd() % CN_ATTACH_DOORBELL], F_ADD_SEALS, F_SEAL_SEAL);
		hostile_must_not(hostile_complete(&h), "memory that the client sealed");
		hostile_drop(&h);
		return;
	}
	if (!hostile_complete(&h)) {
		hostile_drop(&h);
		return;
	}
	join(&h);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		hostile_must_not(ftruncate(h.fds[i], 0) == 0, "truncation when attached");
		hostile_must_not(fallocate(h.fds[i], FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
					 4096) == 0,
			"a hole when attached");
		hostile_must_not(
			madvise(h.map[i].base, 4096, MADV_REMOVE) == 0, "a hole by madvise");
		hostile_must_not(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, h.fds[i],
					 0) != MAP_FAILED,
			"a new mapping for writing");
	}
	hostile_put(&h, CN_REQ_CPG_MCAST, 2, "out of a hole", 13);
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&h.map[i]);
	}
	hostile_ring_bell(&h);
	hostile_nap();
	hostile_drop(&h);
}

/** Nonsense on the socket: as a hello, after the offer, and as asks. */
static void talk_nonsense(void)
{
	static uint8_t junk[20000];
	struct cn_ask_hdr ask = {.len = (uint32_t)(hostile_rnd() % (CN_ASK_MAX + 2)),
		.type = (uint16_t)(hostile_rnd() % 6),
		.zero = hostile_rnd() % 8 == 0};
	struct hostile h;
	int fd;

	for (unsigned i = 0; i < sizeof junk; i += 8) {
		uint64_t v = hostile_rnd();
		memcpy(junk + i, &v, sizeof v);
	}
	fd = hostile_dial();
	(void)send(fd, junk, 1 + hostile_rnd() % 64, MSG_NOSIGNAL); /* hung up on: fine */
	(void)close(fd);
	if (hostile_begin(&h)) {
		(void)send(h.sock, junk, hostile_rnd() % sizeof junk, MSG_NOSIGNAL | MSG_DONTWAIT);
		hostile_drop(&h);
	}
	if (hostile_attach(&h)) {
		if (hostile_rnd() % 2 == 0) {
			(void)send(h.sock, junk, sizeof junk, MSG_NOSIGNAL | MSG_DONTWAIT);
		} else {
			int fds[2] = {h.sock, h.fds[CN_ATTACH_DOORBELL]};
			(void)!cn_attach_send(h.sock, &ask, sizeof ask, fds, 2);
			(void)send(h.sock, junk, ask.len, MSG_NOSIGNAL | MSG_DONTWAIT);
		}
		hostile_nap();
		hostile_drop(&h);
	}
}

/** Many handshakes that stop at every place, all there at once. */
static void stop_half_way(void)
{
	static struct hostile h[HALVES];
	bool begun[HALVES] = {false};

	for (unsigned i = 0; i < HALVES; i++) {
		struct cn_attach_hello hello = cn_attach_hello(hostile_service);

		if (i % 3 == 0) {
			begun[i] = hostile_begin(&h[i]);
			continue;
		}
		h[i] = (struct hostile){.sock = hostile_dial()};
		begun[i] = true;
		(void)send(h[i].sock, &hello, i % 3 == 1 ? 0 : sizeof hello / 2, MSG_NOSIGNAL);
	}
	hostile_nap();
	for (unsigned i = 0; i < HALVES; i++) {
		if (begun[i]) {
			hostile_drop(&h[i]);
		}
	}
}

static void come_and_go(void)
{
	struct hostile h;

	if (!hostile_attach(&h)) {
		hostile_fail("turned away after %u visits", hostile_attached);
	}
	if (hostile_rnd() % 4 == 0) {
		join(&h);
	}
	hostile_drop(&h);
}

/** Rings without a pause, with and without work, and makes the descriptor block its reader. */
static void flood(void)
{
	uint64_t most = UINT64_MAX - 1;
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	for (unsigned i = 0; i < 200000 && hostile_now_ns() < hostile_end; i++) {
		hostile_ring_bell(&h);
		if (i % 64 == 0) {
			hostile_put(&h, CN_REQ_CPG_LOCAL_GET, 0, "", 0);
		}
	}
	(void)fcntl(h.fds[CN_ATTACH_DOORBELL], F_SETFL, O_NONBLOCK);
	(void)!write(h.fds[CN_ATTACH_DOORBELL], &most, sizeof most);
	(void)fcntl(h.fds[CN_ATTACH_DOORBELL], F_SETFL, 0);
	hostile_nap();
	hostile_drop(&h);
}

/** Never takes its bell's bytes, but has each event ring. */
static void be_deaf(void)
{
	struct hostile h;

	if (!hostile_attach(&h)) {
		return;
	}
	join(&h);
	for (uint64_t i = 0; i < 2000 && hostile_now_ns() < hostile_end; i++) {
		__atomic_store_n(
			&h.shared->deliver.armed, 1 + i * 2 + (1ull << 40), __ATOMIC_RELEASE);
		hostile_put(&h, CN_REQ_CPG_MCAST, 2, "x", 1);
		__atomic_store_n(&h.shared->deliver.released,
			__atomic_load_n(&h.shared->deliver.published, __ATOMIC_ACQUIRE),
			__ATOMIC_RELEASE);
	}
	hostile_drop(&h);
}

static const struct attack attacks[] = {
	{"scribble", scribble, 0, CN_SERVICE_CPG},
	{"lie", lie, 0, CN_SERVICE_CPG},
	{"nonsense", nonsense, 0, CN_SERVICE_CPG},
	{"native", native, 0, CN_SERVICE_CPG},
	{"take-away", take_away, 0, CN_SERVICE_CPG},
	{"talk-nonsense", talk_nonsense, 0, CN_SERVICE_CPG},
	{"half-way", stop_half_way, 0, CN_SERVICE_CPG},
	{"come-and-go", come_and_go, VISITS, CN_SERVICE_CPG},
	{"flood", flood, 0, CN_SERVICE_CPG},
	{"deaf", be_deaf, 0, CN_SERVICE_CPG},
	{"manage", hostile_manage, 0, CN_SERVICE_CFG},
	{"manage-half", hostile_manage_half, 0, CN_SERVICE_CFG},
	{"cmap", hostile_requests, 0, CN_SERVICE_CMAP},
	{"cmap-scribble", scribble, 0, CN_SERVICE_CMAP},
	{"cmap-talk-nonsense", talk_nonsense, 0, CN_SERVICE_CMAP},
	{"quorum", hostile_requests, 0, CN_SERVICE_QUORUM},
	{"votequorum", hostile_requests, 0, CN_SERVICE_VOTEQUORUM},
	{"mistakes", hostile_mistakes, 1, CN_SERVICE_CMAP},
	{"cmap-flood", hostile_flood, 1, CN_SERVICE_CMAP},
	{"crowd", hostile_crowd, 0, CN_SERVICE_CPG},
};
#define ATTACKS (sizeof attacks / sizeof attacks[0])

static const struct attack *attack_named(const char *name)
{
	for (size_t i = 0; i < ATTACKS; i++) {
		if (strcmp(attacks[i].name, name) == 0) {
			return &attacks[i];
		}
	}
	return NULL;
}

int main(int argc, char **argv)
{
	const struct attack *a = argc > 1 ? attack_named(argv[1]) : NULL;
	struct rlimit files;
	struct pollfd hold = {.fd = -1};
	double seconds = 2;
	unsigned n = 0;

	for (int i = 2; i + 1 < argc; i += 2) {
		if (strcmp(argv[i], "--seconds") == 0) {
			seconds = strtod(argv[i + 1], NULL);
		} else if (strcmp(argv[i], "--seed") == 0) {
			hostile_seed += strtoull(argv[i + 1], NULL, 0);
		} else if (strcmp(argv[i], "--hold") == 0) {
			hold.fd = (int)strtol(argv[i + 1], NULL, 10);
		}
	}
	if (a == NULL) {
		(void)fputs("usage: hostile_client ATTACK [--seconds S] [--seed N] [--hold FD]; "
			    "attacks:",
			stderr);
		for (size_t i = 0; i < ATTACKS; i++) {
			(void)fprintf(stderr, " %s", attacks[i].name);
		}
		(void)fputc('\n', stderr);
		return 2;
	}
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &files); /* a crowd that is too small says so */
	}
	hostile_service = a->service;
	hostile_end = hostile_now_ns() + (uint64_t)(seconds * 1e9);
	while (a->rounds != 0 ? n < a->rounds : hostile_now_ns() < hostile_end) {
		a->round();
		n++;
	}
	while (hold.fd >= 0 && poll(&hold, 1, 0) == 0) {
		hostile_end = hostile_now_ns() + (uint64_t)(seconds * 1e8);
		a->round();
		n++;
	}
	(void)printf("%u rounds, %u times attached\n", n, hostile_attached);
	return 0;
}
