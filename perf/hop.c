/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two processes that pass a token to and fro; see hop.h.
 */
#include "perf/hop.h"

#include "dataplane/core/core.h"
#include "dataplane/core/idle.h"
#include "perf/percentile.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/ring/pool.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/** Bytes of a token without requests. */
#define TOKEN 57u
/** Frames of a process. */
#define N_POOL 2048u
/** A token that does not come back is sent again; the first ones meet nobody. */
#define AGAIN CN_MS(20)
/** A process that hears nothing for so long gives up. */
#define PATIENCE CN_SEC(20)
/** First byte of the message that ends the run, and how often it is sent. */
#define STOP    0xffu
#define N_STOPS 50u

/** One process. */
struct side {
	const struct hop_program *program;
	const struct cn_transport_ops *ops;
	struct cn_transport *t;
	struct cn_pool *pool;
	struct cn_core_conf conf; /**< of it only what the idle strategies look at */
	struct cn_idle_waiter waiter;
	bool ping;
};

_Noreturn void cn_assert_fail(const char *expr, const char *file, int line)
{
	(void)fprintf(stderr, "%s:%d: broken invariant: %s\n", file, line, expr);
	abort();
}

_Noreturn void hop_give_up(const char *why)
{
	(void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, why);
	_exit(1);
}

/* No client, no command: nothing but frames. */

static bool src_arm(void *env)
{
	(void)env;
	return true;
}

static void src_disarm(void *env, bool rung)
{
	(void)env;
	(void)rung;
}

static int src_fd(void *env)
{
	(void)env;
	return -1;
}

static const struct cn_source_ops source_ops = {.arm = src_arm, .disarm = src_disarm, .fd = src_fd};

static void open_side(struct side *s, const struct hop_variant *v)
{
	static struct cn_peer peers[2];
	struct cn_pool_conf pc = {
		.n = N_POOL, .n_reserve = 20, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = s->ping ? 1 : 2,
		.exact_bind = true,
		.offload = true,
		.peers = peers,
		.n_peers = 2};
	struct cn_channel_conf lc = {
		.size = sizeof lc, .n_frames = N_POOL, .n_other = 4, .wakeups = true};
	char err[512] = "";

	for (uint32_t i = 0; i < 2; i++) {
		peers[i] = (struct cn_peer){.node = i + 1, .addr = s->program->address(v, i == 0)};
	}
	tc.local = peers[s->ping ? 0 : 1].addr;
	s->program->settings(v, s->ping, &tc);
	s->ops = cn_registry_find(v->transport);
	if (s->ops == NULL) {
		hop_give_up("this build has not got the transport");
	}
	if (s->ops->memory != NULL && s->ops->memory(&tc, &pc, err, sizeof err) != 0) {
		hop_give_up(err);
	}
	s->pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)), &pc);
	tc.pool = s->pool;
	if (s->ops->open(&tc, &s->t, err, sizeof err) != 0) {
		hop_give_up(err);
	}
	s->conf = (struct cn_core_conf){.transport_ops = s->ops,
		.transport = s->t,
		.source = &source_ops,
		.idle = v->idle,
		.linger_ns = v->at_once ? 0 : CN_US(50)};
	if (cn_channel_open(&lc, &s->conf.channel) != 0) {
		hop_give_up("no memory");
	}
}

static void send_token(struct side *s, uint8_t kind)
{
	struct cn_frame *f = cn_pool_alloc(s->pool, TOKEN, CN_POOL_RESERVE);
	struct cn_tx tx = {.frame = f, .to = s->ping ? 2 : 1};

	if (f == NULL) {
		hop_give_up("no frame is left");
	}
	memset(f->data, 0, TOKEN);
	f->data[0] = kind;
	(void)s->ops->tx(s->t, &tx, 1); /* what is not taken is sent again */
	cn_pool_put(s->pool, f);
}

/** Waits for a token as the poll core does. @return its first byte; -1: none until the deadline */
static int wait_token(struct side *s, cn_ns deadline)
{
	for (;;) {
		cn_ns now = cn_clock_now();
		struct cn_frame *f[4];
		uint32_t n = s->ops->rx(s->t, f, 4);
		if (n != 0) {
			int kind = f[n - 1]->data[0];
			for (uint32_t i = 0; i < n; i++) {
				cn_pool_put(s->pool, f[i]);
			}
			cn_idle_worked(&s->waiter, &s->conf, now, n);
			return kind;
		}
		if (now >= deadline) {
			return -1;
		}
		(void)cn_idle_wait(&s->waiter, &s->conf, now, deadline);
	}
}

static _Noreturn void pong(struct side *s)
{
	int kind;

	while ((kind = wait_token(s, cn_clock_now() + PATIENCE)) >= 0 && kind != (int)STOP) {
		send_token(s, 0);
	}
	_exit(kind < 0 ? 1 : 0);
}

/** One round trip. @return how long it took [ns]; 0: something was lost */
static uint64_t round_trip(struct side *s)
{
	cn_ns at = cn_clock_now();

	send_token(s, 0);
	return wait_token(s, at + AGAIN) < 0 ? 0 : cn_clock_now() - at;
}

static _Noreturn void ping(struct side *s, uint32_t rounds, int out)
{
	uint64_t *v = calloc(rounds, sizeof *v);
	cn_ns until = cn_clock_now() + PATIENCE;
	struct hop_figures ret;
	uint32_t n = 0;

	while (v != NULL && n < s->program->warmup + rounds && cn_clock_now() < until + PATIENCE) {
		uint64_t took = round_trip(s);
		if (took != 0) {
			until = cn_clock_now();
			if (n >= s->program->warmup) {
				v[n - s->program->warmup] = took;
			}
			n++;
		}
	}
	for (uint32_t i = 0; i < N_STOPS; i++) {
		send_token(s, STOP);
	}
	if (v == NULL || n < s->program->warmup + rounds) {
		hop_give_up("the other process is not heard");
	}
	ret.p50 = (double)percentile(v, rounds, 50) / 2;
	ret.p99 = (double)percentile(v, rounds, 99) / 2;
	_exit(write(out, &ret, sizeof ret) == (ssize_t)sizeof ret ? 0 : 1);
}

static pid_t spawn(const struct hop_program *program, const struct hop_variant *v, bool is_ping,
	uint32_t rounds, int out)
{
	static struct side side;
	pid_t pid = fork();
	cpu_set_t set;

	if (pid != 0) {
		return pid;
	}
	side.program = program;
	side.ping = is_ping;
	open_side(&side, v);
	CPU_ZERO(&set);
	CPU_SET(is_ping ? 0 : 1, &set);
	if (sched_setaffinity(0, sizeof set, &set) != 0) {
		hop_give_up("two processors are needed");
	}
	if (is_ping) {
		ping(&side, rounds, out);
	}
	pong(&side);
}

struct hop_figures hop_run(
	const struct hop_program *program, const struct hop_variant *v, uint32_t rounds)
{
	struct hop_figures f = {0};
	int status[2] = {-1, -1};
	pid_t pid[2];
	int fd[2];

	if (pipe(fd) != 0) {
		hop_give_up("pipe");
	}
	pid[0] = spawn(program, v, false, rounds, -1);
	if (program->wait_first != NULL) {
		program->wait_first(v);
	}
	pid[1] = spawn(program, v, true, rounds, fd[1]);
	(void)close(fd[1]); /* so that the end is seen */
	if (pid[0] < 0 || pid[1] < 0 || read(fd[0], &f, sizeof f) != (ssize_t)sizeof f) {
		f.p50 = 0;
	}
	(void)close(fd[0]); /* nothing was written */
	for (uint32_t i = 0; i < 2; i++) {
		(void)waitpid(pid[i], &status[i], 0); /* the status tells */
	}
	if (f.p50 == 0 || status[1] != 0) {
		hop_give_up("a process failed");
	}
	return f;
}
