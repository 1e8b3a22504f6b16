/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_load: a service with libcoronet's own limits and times, whose callbacks, handshakes and
 * clients' polls take time. Clients come in crowds, pipeline, read slowly and die, while one
 * replica after the other is killed, hangs or is cut off. A majority always works.
 *
 * W1: a client that polls keeps its session. W2: a dead client's session ends in bounded time. W3:
 * away from faults, a modest client's wait has a bound that no backlog enters. W4: memory stays
 * within its limits. W5: each call completes. Every fifth seed is a run of finite_disks.c instead.
 * Each seed also has a run of snapshot_turns.c.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/sim/load/finite_disks.h"
#include "tests/sim/load/snapshot_turns.h"
#include "tests/sim/rng.h"
#include "tests/sim/seeds.h"
#include "tests/unit/durable/bed_service.h"

#include <stdio.h>

#define N_REPLICAS 3u
#define TIMEOUT    CN_SEC(3)
#define LOAD_TIME  CN_SEC(10)
#define STEP       CN_MS(5)
/** Twice the timeout, with a hung owner's stale reports, and one crowd that fails over. */
#define EXPIRY_MAX (2 * TIMEOUT + CN_SEC(5))
/** Behind a fault, until failovers, elections and replays are over. */
#define RECOVERY CN_SEC(2)

/* clang-format off */
#define MARKS(X) \
	X(DONE, "requests done") \
	X(TIMED, "waits of the modest client that were judged") \
	X(HELD, "steps in which requests waited for their turn") \
	X(BACKPRESSURE, "steps in which requests waited for their client to read") \
	X(FAILOVER, "failovers") \
	X(EXPIRED, "sessions of dead clients that have ended") \
	X(SNAPSHOT, "snapshots on finite disks") \
	X(TURN, "snapshots that were taken in turn") \
	X(SLOW_QUERY, "queries of seconds")
/* clang-format on */
#define ENUMERATOR(name, text) MARK_##name,
#define TEXT(name, text)       text,
enum mark { MARKS(ENUMERATOR) N_MARKS };

enum role { MODEST, EAGER, SLOW_READER, QUERIER, IDLE, MORTAL };
enum fault { KILL, HANG, CUT_OFF, SLOW_QUERY, N_FAULTS };

static struct {
	struct cn_rng rng;
	struct cn_check *check;
	uint64_t *marks;
	bool verbose;
	enum role roles[CN_BED_CLIENTS];
	cn_ns died_at[CN_BED_CLIENTS]; /**< 0: it lives, or its session has ended */
	cn_ns apply_cost, query_cost, handshake_cost;
	uint32_t n_busy, n_queriers;
	struct cn_bed_replica *victim;
	enum fault fault;
	cn_ns fault_at;  /**< when the present one ends, or the next begins */
	cn_ns calm_from; /**< CN_NEVER during a fault */
	cn_ns asked_at;  /**< the modest client's open request */
} run;

#define EXPECT(condition, id, ...)                  \
	((condition) || cn_check_has(run.check, id) \
			? (void)0                   \
			: cn_check_fail(run.check, id, CN_TRACE_NONE, __VA_ARGS__))

static uint64_t below(uint64_t n)
{
	return cn_rng_below(&run.rng, n);
}

static struct cn_service_client *protocol_of(uint32_t client)
{
	return &service.clients[client].caller.protocol;
}

/* The cast. */

static void add_clients(enum role role, uint64_t n)
{
	for (; n != 0; n--) {
		struct cn_bed_client *c = &service.clients[service.n_clients];

		run.roles[service.n_clients] = role;
		cn_bed_client_start(c, &bed.replicas[below(N_REPLICAS)],
			(struct coronet_client_config){.session_timeout_ms = TIMEOUT / CN_MS(1)});
		c->request = (struct cn_bed_request){.cost = run.apply_cost,
			.reply_len = role == SLOW_READER ? cn_rng_scale(&run.rng, 2000) : 0};
		c->event_cost = role == SLOW_READER ? CN_MS(5) + below(CN_MS(100)) : 0;
		run.n_busy += role == EAGER || role == SLOW_READER;
		run.n_queriers += role == QUERIER;
	}
}

static void start_replica(struct cn_bed_replica *r)
{
	struct cn_sessions *all;

	cn_bed_start(r);
	all = cn_durable_sessions(r->d);
	all->limits.unread /= 64;
	all->limits.all_unread /= 64;
	bed.ports[r - bed.replicas].handshake_cost = run.handshake_cost;
	bed.ports[r - bed.replicas].window = (size_t)16384 << below(7);
}

static void begin(void)
{
	const cn_ns disk_delay = below(CN_MS(3));

	cn_bed_datagram_max = below(4) != 0 ? CN_BED_DATAGRAM : 0;
	cn_bed_service_open(N_REPLICAS);
	service.has_costs = true;
	bed.limits.log_min = 80000;
	bed.limits.batch = 65536;
	bed.limits.window = bed.limits.stream = 1u << 19;
	bed.limits.cache = bed.limits.sequenced = 2u << 20;
	bed.server_limits.recent = 1u << 16;
	run.apply_cost = CN_MS(2) + below(CN_MS(10));
	run.query_cost = CN_MS(1) + cn_rng_scale(&run.rng, CN_MS(50));
	run.handshake_cost = below(CN_MS(2));
	for (struct cn_bed_replica *r = bed.replicas; r < bed.replicas + N_REPLICAS; r++) {
		r->disk_delay = disk_delay;
		r->runs_alone = true;
		start_replica(r);
	}
	if (run.verbose) {
		printf("apply() %lu us, query() %lu us, a handshake %lu us, a sync %lu us\n",
			run.apply_cost / 1000, run.query_cost / 1000, run.handshake_cost / 1000,
			disk_delay / 1000);
	}
	cn_bed_run(CN_SEC(1));
	add_clients(MODEST, 1);
	add_clients(EAGER, below(4));
	add_clients(SLOW_READER, below(3));
	add_clients(QUERIER, below(3));
	add_clients(MORTAL, 1 + below(2));
	add_clients(IDLE, cn_rng_scale(&run.rng, 100));
	cn_bed_serve(CN_MS(500));
	run.calm_from = bed.now;
	run.fault_at = bed.now + below(CN_SEC(4));
}

/* Load and faults. */

/** A client without a session yet, or at its end, makes none. */
static void call(
	struct cn_service_client *p, enum cn_service_frame_kind kind, const void *data, size_t len)
{
	const cs_error_t err = cn_service_client_call(p, kind, data, len, NULL);

	cn_assert(err == CS_OK || p->session == 0 || p->error != CS_OK);
}

/** A slow callback occupies its replica, and each that its client tries next. */
static void ask_slowly(void)
{
	const cn_ns cost = CN_MS(700) + below(CN_MS(700));

	call(protocol_of(service.n_clients - 1), CN_SERVICE_QUERY, &cost, sizeof cost);
	run.fault_at = bed.now + 3 * cost;
	run.marks[MARK_SLOW_QUERY]++;
}

static void begin_fault(void)
{
	run.victim = &bed.replicas[below(N_REPLICAS)];
	run.fault =
		(enum fault)below(run.roles[service.n_clients - 1] == IDLE ? N_FAULTS : SLOW_QUERY);
	run.fault_at = bed.now + CN_MS(50) + cn_rng_scale(&run.rng, CN_SEC(5));
	run.calm_from = CN_NEVER;
	if (run.fault == KILL) {
		cn_bed_stop(run.victim);
	} else if (run.fault == HANG) {
		cn_sim_port_spend(&bed.ports[run.victim - bed.replicas], run.fault_at - bed.now);
	} else if (run.fault == CUT_OFF) {
		cn_bed_cut_off(run.victim, true);
	} else {
		ask_slowly();
	}
}

static void end_fault(void)
{
	if (run.fault == KILL) {
		start_replica(run.victim);
	} else if (run.fault == CUT_OFF) {
		cn_bed_cut_off(run.victim, false);
	}
	run.victim = NULL;
	run.fault_at = bed.now + CN_MS(300) + below(CN_SEC(5));
}

static bool all_serve(void)
{
	for (uint32_t i = 0; i < N_REPLICAS; i++) {
		const struct cn_durable *d = bed.replicas[i].d;

		if (!cn_durable_standing(d).serves || d->history.head.index - d->apply.point.index >
							      6 * d->pace.allowance + 100) {
			return false;
		}
	}
	return true;
}

static void strike(void)
{
	if (run.victim == NULL && run.calm_from == CN_NEVER && all_serve()) {
		run.calm_from = bed.now + RECOVERY;
	}
	if (bed.now >= run.fault_at && (run.victim != NULL || run.calm_from != CN_NEVER)) {
		(run.victim != NULL ? end_fault : begin_fault)();
	}
}

static void act(uint32_t i, bool is_loaded)
{
	struct cn_bed_client *c = &service.clients[i];
	struct cn_service_client *p = protocol_of(i);

	c->is_eager = is_loaded && run.roles[i] == EAGER;
	if (!is_loaded || !c->polls) {
		return;
	}
	if (run.roles[i] == SLOW_READER && cn_service_client_n_open(p) < 200) {
		call(p, CN_SERVICE_REQUEST, &c->request, sizeof c->request);
	} else if (run.roles[i] == QUERIER && cn_service_client_n_open(p) < 20) {
		call(p, CN_SERVICE_QUERY, &run.query_cost, sizeof run.query_cost);
	} else if (run.roles[i] == MORTAL && p->session != 0 && below(500) == 0) {
		c->polls = false;
		run.died_at[i] = bed.now;
		if (below(2) == 0) {
			cn_sim_caller_hang_up(&c->caller);
		}
	}
}

/* The predicates. */

/** Each busy client has a turn, each replica a short queue, and a commit meets a few callbacks. */
static cn_ns wait_max(void)
{
	return CN_MS(150) + (N_REPLICAS * run.n_busy + 20) * run.apply_cost +
	       (run.n_queriers != 0 ? 8 * run.query_cost : 0);
}

static void check_modest_client(bool is_loaded)
{
	struct cn_service_client *p = protocol_of(0);

	if (run.asked_at >= run.calm_from && cn_service_client_n_open(p) != 0) {
		EXPECT(bed.now - run.asked_at <= wait_max(), "W3",
			"a lone request has waited %lu ms at %lu ms",
			(bed.now - run.asked_at) / CN_MS(1), bed.now / CN_MS(1));
	} else if (is_loaded && cn_service_client_n_open(p) == 0 &&
		   cn_service_client_call(p, CN_SERVICE_REQUEST, &service.clients[0].request,
			   sizeof(struct cn_bed_request), NULL) == CS_OK) {
		run.marks[MARK_TIMED] += run.asked_at >= run.calm_from;
		run.asked_at = bed.now;
	}
}

static const struct cn_sessions *latest_sessions(void)
{
	struct cn_durable *latest = NULL;

	for (uint32_t i = 0; i < N_REPLICAS; i++) {
		struct cn_durable *d = bed.replicas[i].d;

		if (d != NULL &&
			(latest == NULL || d->apply.point.index > latest->apply.point.index)) {
			latest = d;
		}
	}
	return cn_durable_sessions(latest);
}

/** @return whether a dead client's session is left */
static bool check_sessions(void)
{
	const struct cn_sessions *all = latest_sessions();
	bool is_left = false;

	for (uint32_t i = 0; i < service.n_clients; i++) {
		const struct cn_service_client *p = protocol_of(i);
		const bool exists = cn_sessions_find(all, p->session) != NULL;

		if (service.clients[i].polls) {
			EXPECT(p->error == CS_OK && (exists || p->session == 0), "W1",
				"client %u of role %u has lost its session at %lu ms: %s", i,
				run.roles[i], bed.now / CN_MS(1), p->why);
		} else if (run.died_at[i] != 0 && exists) {
			EXPECT(bed.now - run.died_at[i] <= EXPIRY_MAX, "W2",
				"the session of client %u outlives it", i);
			is_left = true;
		} else if (run.died_at[i] != 0) {
			run.died_at[i] = 0;
			run.marks[MARK_EXPIRED]++;
		}
	}
	return is_left;
}

static void check_memory(const struct cn_server *s)
{
	const struct cn_sessions *all = s->sessions;

	for (size_t i = 0; i < cn_sessions_count(all); i++) {
		const struct cn_service_session *session = cn_sessions_at(all, i);
		const struct cn_service_connection *c = session->local.connection;

		EXPECT(session->unread.cap <= cn_buffer_held_max(session->unread.len), "W4",
			"%zu bytes of replies hold %zu", session->unread.len, session->unread.cap);
		run.marks[MARK_BACKPRESSURE] +=
			c != NULL && c->requests.len != 0 && cn_list_empty(&c->requesting);
	}
	EXPECT(s->queued_len <= s->host.limits.all_queued + s->n_clients * s->host.limits.output,
		"W4", "%zu bytes of calls wait", s->queued_len);
	run.marks[MARK_HELD] += s->n_requesting != 0;
}

static void transcribe(void)
{
	printf("%6lu ms, fault %d:", bed.now / CN_MS(1), run.victim != NULL ? (int)run.fault : -1);
	for (uint32_t i = 0; i < N_REPLICAS; i++) {
		const struct cn_durable *d = bed.replicas[i].d;

		if (d != NULL) {
			printf(" [%s e%lu, %lu <= %lu <= %lu, open %lu/%lu, clients %u]",
				cn_durable_standing(d).serves ? "serves" : "out", d->election.epoch,
				d->apply.point.index, d->log.safe, d->history.head.index,
				d->window.n_calls, d->pace.allowance,
				bed.ports[i].server->n_clients);
		}
	}
	for (uint32_t i = 0; i < service.n_clients && run.roles[i] != IDLE; i++) {
		printf(" %u@%u/%u", run.roles[i], protocol_of(i)->address + 1,
			protocol_of(i)->phase);
	}
	printf("\n");
}

/** @return whether anything is left to wait for */
static bool step(bool is_loaded)
{
	bool is_open = false;

	if (is_loaded || run.victim != NULL) {
		strike();
	}
	for (uint32_t i = 0; i < service.n_clients; i++) {
		act(i, is_loaded);
		/* An eager client's backlog would take minutes. */
		is_open |= run.roles[i] != EAGER && cn_service_client_n_open(protocol_of(i)) != 0;
	}
	check_modest_client(is_loaded);
	cn_bed_serve(STEP);
	if (run.verbose && bed.now % CN_MS(50) == 0) {
		transcribe();
	}
	for (uint32_t i = 0; i < N_REPLICAS; i++) {
		if (bed.ports[i].server != NULL) {
			check_memory(bed.ports[i].server);
		}
	}
	return check_sessions() || is_open;
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	memset(&run, 0, sizeof run);
	*ret = (struct cn_check){0};
	marks[MARK_TURN] += cn_snapshot_turns_run(seed, verbose, ret);
	if (seed % 5 == 0) {
		marks[MARK_SNAPSHOT] += cn_finite_disks_run(seed, seed % 10 != 0, verbose, ret);
		return;
	}
	run.rng = cn_rng_init(seed, 40);
	run.check = ret;
	run.marks = marks;
	run.verbose = verbose;
	begin();
	for (const cn_ns end = bed.now + LOAD_TIME; bed.now < end && ret->n == 0;) {
		(void)step(true);
	}
	for (const cn_ns end = bed.now + CN_SEC(60); ret->n == 0 && step(false);) {
		EXPECT(bed.now < end, "W5", "a call stays open");
	}
	for (uint32_t i = 0; i < service.n_clients; i++) {
		marks[MARK_DONE] += service.clients[i].n_done;
		marks[MARK_FAILOVER] +=
			protocol_of(i)->n_connections - (protocol_of(i)->session != 0);
	}
	cn_bed_service_close();
}

int main(int argc, char **argv)
{
	static const char *const marks[] = {MARKS(TEXT)};

	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_load",
			.n_seeds = 24,
			.n_marks = N_MARKS,
			.marks = marks,
			.run = run_seed});
}
