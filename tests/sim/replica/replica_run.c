/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Puts a replica on each of some nodes of an ordinary simulated cluster, with its faults. On top of
 * those, the replicas' processes start late, lag, pause, are killed or outlive their daemon. This
 * file stands in for libcoronet's group calls: it turns a cpg client's events into struct
 * coronet_event, and a ring has quorum if it has more than half of the nodes; with one seed in
 * four, always.
 */
#include "tests/sim/replica/replica_run.h"

#include "ipc-shm/proto/request.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/load_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/swarm.h"

#include <stdio.h>
#include <string.h>

#define WINDOW    256u
#define WRITE_MAX 100u
/** Members of a view: besides the replicas, dead processes whose leave is still to come. */
#define VIEW_MAX 32u
/** Sends that find the queue full [ppm]. */
#define QUEUE_FULL_PPM 30000u

/** In front of each message. The serial number serves as its position. */
struct envelope {
	uint32_t serial;
	uint32_t control;
};

/** An event that a process has not read yet. */
struct queued {
	struct cn_list all;
	struct coronet_event event;
	bool control;
	struct coronet_view view;
	struct coronet_member lists[2][VIEW_MAX];
	uint64_t data[];
};

/** A node's replica, through all its processes. */
struct slot {
	struct cn_node *node;
	struct cn_model_app *app;
	uint32_t born; /**< the start of the node that the process belongs to */
	uint32_t n_starts;
	uint32_t write_ppm;
	bool failed_over; /**< its majority has shrunk, and it has acknowledged nothing since */
	bool detached;    /**< the process has outlived its daemon, and has not joined again */
	bool evicted;     /**< the daemon disconnects the paused process as a slow reader */
	uint8_t *staging;
	bool doomed;      /**< the process is killed at its next turn */
	cn_ns idle_until; /**< the process is paused, or not started yet */
	cn_ns tick_at;
	struct cn_list queue;
	uint32_t n_members; /**< of the last view that was queued */
	uint64_t ring;
	bool regular, quorate, safe_message; /**< of the node's present delivery */
	struct cn_replica replica;
	uint64_t backlog[8 * CN_MODEL_REPLICAS_MAX * WINDOW / sizeof(uint64_t)];
	uint64_t chunk[CORONET_CHUNK_MAX / sizeof(uint64_t)];
};

/** The hooks have no argument for it. */
static struct {
	struct cn_sim *sim;
	struct cn_rng rng;
	bool verbose, bootstrap;
	uint32_t kill_ppm, aimed_ppm, pause_ppm, evict_ppm, write_ppm, burst;
	uint32_t n_writes;
	CN_TRACE_VEC(uint64_t) acked; /**< by serial number of a REQUEST: chunks acknowledged */
	struct cn_model model;
	struct slot slots[CN_MODEL_REPLICAS_MAX];
} run;

#define VIOLATE(id, ...) cn_check_fail(&run.sim->check, id, CN_TRACE_NONE, __VA_ARGS__)

static bool runs(const struct slot *s)
{
	return s->app->pid != 0 && s->node->up && s->node->born == s->born;
}

static struct cn_client *client_of(const struct slot *s)
{
	CN_LIST_FOREACH (struct cn_client, c, &s->node->load->clients, all) {
		if (c->pid == s->app->pid) {
			return c;
		}
	}
	cn_never("a process without a client");
}

/* From the replica to its node. */

static void check_window(const struct cn_replica_out *out)
{
	struct cn_replica_msg m;

	if (!cn_replica_wire_decode(out->head, out->head_len, &m)) {
		VIOLATE("R3", "a replica sends a malformed message");
	} else if (m.kind == CN_REPLICA_ACK) {
		run.acked.at[m.transfer.id.seq] = m.transfer.count;
	} else if (m.kind == CN_REPLICA_CHUNK &&
		   m.transfer.count >= run.acked.at[m.transfer.id.seq] + CN_REPLICA_CHUNK_WINDOW) {
		VIOLATE("R4", "chunk %lu is beyond the window", (unsigned long)m.transfer.count);
	}
}

static bool host_send(void *env, const struct cn_replica_out *out)
{
	struct slot *s = env;
	struct cn_client *c = client_of(s);
	struct envelope head = {.serial = run.acked.n, .control = out->control};
	size_t len = sizeof head + out->head_len + out->body_len;
	struct pending *p;

	if (cn_rng_chance(&run.rng, QUEUE_FULL_PPM)) {
		s->tick_at = 0; /* a real queue is full of messages that come back as events */
		return false;
	}
	*CN_TRACE_PUSH(&run.acked) = 0;
	p = calloc(1, sizeof *p + len);
	cn_assert(p != NULL);
	memcpy(p->body, &head, sizeof head);
	if (out->control) {
		check_window(out);
		memcpy(p->body + sizeof head, out->head, out->head_len);
	}
	if (out->body_len != 0) {
		memcpy(p->body + len - out->body_len, out->body, out->body_len);
	}
	p->req = (struct cn_request){.type = CN_REQ_CPG_MCAST,
		.flags = out->safe ? CORONET_SAFE : CORONET_AGREED,
		.len = (uint32_t)len,
		.body = p->body};
	cn_list_init(&p->all);
	cn_list_add_tail(&c->requests, &p->all);
	c->n_waiting++;
	cn_node_wake(s->node, CN_PLANE_DATA);
	return true;
}

static void host_release(void *env, size_t len)
{
	memset(((struct slot *)env)->backlog, 0xEE, len);
}

static uint8_t *host_resize_staging(void *env, uint8_t *buf, size_t len)
{
	struct slot *s = env;

	cn_assert(buf == s->staging);
	run.model.marks[CN_MODEL_STAGED] += s->staging == NULL;
	if (len == 0) {
		free(s->staging);
		s->staging = NULL;
	} else {
		s->staging = realloc(s->staging, len);
		cn_assert(s->staging != NULL);
	}
	return s->staging;
}

/* The life of a process. */

static void drop_queue(struct slot *s)
{
	CN_LIST_FOREACH_SAFE (struct queued, q, &s->queue, all) {
		free(q);
	}
	cn_list_init(&s->queue);
}

static void drop_process(struct slot *s)
{
	drop_queue(s);
	free(s->staging);
	s->staging = NULL;
	s->detached = false;
	cn_model_crash(s->app);
	s->idle_until = run.sim->now + cn_rng_scale(&run.rng, 3 * run.sim->opt.token);
}

/** The daemon has died or disconnected the process, whose unread events are lost. */
static void lose_daemon(struct slot *s)
{
	if (cn_rng_chance(&run.rng, CN_PPM / 3)) {
		drop_process(s);
		return;
	}
	drop_queue(s);
	s->detached = true;
	cn_replica_detach(&s->replica);
	cn_model_detach(s->app);
}

static struct coronet_member join(struct slot *s)
{
	struct coronet_member self = {.node = s->node->id};

	cn_observe_enter(s->node);
	self.pid = cn_load_join(s->node->load, 0);
	cn_observe_leave(s->node);
	s->born = s->node->born;
	s->n_members = 0;
	s->failed_over = s->doomed = s->detached = s->evicted = false;
	s->tick_at = CN_NEVER;
	return self;
}

static void start_process(struct slot *s)
{
	uint32_t n = run.model.n_apps;
	struct coronet_replica_config config = {.replicas = n,
		.bootstrap = run.bootstrap && s->n_starts == 0,
		.backlog = cn_rng_range(&run.rng, 2, 8) * n * WINDOW,
		.timeout_ms = (uint32_t)(6 * run.sim->opt.token / CN_MS(1)) + 1};
	struct cn_replica_host host = {.window = WINDOW,
		.backlog = (uint8_t *)s->backlog,
		.chunk = (uint8_t *)s->chunk,
		.env = s,
		.send = host_send,
		.release = host_release,
		.resize_staging = host_resize_staging};

	host.self = join(s);
	cn_model_start(s->app, host.self.pid, &config);
	cn_replica_init(&s->replica, &config, &host);
	s->n_starts++;
}

static void show(
	const struct slot *s, const struct queued *q, const struct coronet_replica_status *st)
{
	static const char *const states[] = {"", "waiting", "loading", "no quorum", "ready"};
	static const char *const kinds[] = {"", "STATUS", "ANNOUNCE", "DECIDE", "CONFIRM",
		"REQUEST", "CHUNK", "ACK", "CANCEL", "LOADED"};
	const struct coronet_event *e = &q->event;
	struct cn_replica_msg m;

	printf("%9.3f ms %u:%-3u ", (double)run.sim->now / 1e6, s->node->id, s->app->pid);
	if (e->view != NULL) {
		printf("view in ring %lu: %u members, -%u +%u", (unsigned long)e->position.ring,
			e->view->n_members, e->view->n_left, e->view->n_joined);
	} else {
		printf("%s from %u:%u%s",
			q->control && cn_replica_wire_decode(e->data, e->len, &m) ? kinds[m.kind]
										  : "write",
			e->sender.node, e->sender.pid, e->confirmed ? ", confirmed" : "");
	}
	printf(" -> %s, %u of %u current, index %lu\n", states[st->state], st->current,
		st->replicas, (unsigned long)st->index);
}

/** Kills at the worst moments: at the first acknowledgement after a failover, and a donor. */
static void aim_kills(struct slot *s, const struct coronet_replica_status *before,
	const struct coronet_replica_status *after, bool acknowledged)
{
	if (s->failed_over && acknowledged) {
		s->failed_over = false;
		s->doomed |= cn_rng_chance(&run.rng, run.aimed_ppm);
	}
	s->failed_over |= after->replicas != 0 && after->replicas < before->replicas;
	if (before->loaded == 0 && after->loaded != 0) {
		bool only_donor =
			after->current == 1 && run.model.n_crashes == 0 && run.model.acked.n != 0;

		run.slots[after->donor.node - 1].doomed |=
			only_donor || cn_rng_chance(&run.rng, run.aimed_ppm / 4);
	}
}

/** After an acknowledgement the others lose their unread events, and the one who knows pauses. */
static void aim_evictions(struct slot *s)
{
	const struct cn_sim_options *o = &run.sim->opt;

	if (run.sim->now >= o->heal_at || !cn_rng_chance(&run.rng, run.evict_ppm / 50)) {
		return;
	}
	for (uint32_t i = 0; i < run.model.n_apps; i++) {
		run.slots[i].evicted = &run.slots[i] != s;
	}
	s->idle_until = CN_MIN(o->heal_at, run.sim->now + 4 * o->token);
}

static void handle(struct slot *s, const struct queued *q)
{
	const struct coronet_event *e = &q->event;
	struct coronet_replica_status before;
	struct coronet_replica_status after;
	uint64_t n_acked = run.model.marks[CN_MODEL_ACKED];

	cn_replica_describe(&s->replica, &before);
	s->app->event = e;
	cn_replica_event(&s->replica, e, q->control, run.sim->now);
	s->app->event = NULL;
	cn_replica_describe(&s->replica, &after);
	aim_kills(s, &before, &after, run.model.marks[CN_MODEL_ACKED] != n_acked);
	if (run.model.marks[CN_MODEL_ACKED] != n_acked) {
		aim_evictions(s);
	}
	if (run.verbose) {
		show(s, q, &after);
	}
	if (e->view != NULL) {
		run.model.marks[CN_MODEL_VIEW_IN_TRANSFER] +=
			e->view->n_joined != 0 && !after.complete;
	} else if (!q->control && after.backlog < before.backlog && run.sim->opt.faults == 0 &&
		   after.state == CORONET_REPLICA_LOADING) {
		VIOLATE("R4", "the backlog of process %u overflows", s->app->pid);
	}
	/* Only a chunk that the application rejects may be refused. */
	if (s->replica.error != CS_OK || (after.refused != before.refused && after.complete)) {
		VIOLATE("R3", "process %u refuses a message, or fails", s->app->pid);
	}
}

static void write_some(struct slot *s)
{
	uint32_t data[WRITE_MAX / sizeof(uint32_t)] = {0};
	struct coronet_replica_status st;

	for (uint64_t n = cn_rng_range(&run.rng, 1, run.burst);
		n != 0 && run.n_writes < CN_MODEL_WRITES_MAX; n--) {
		size_t len = cn_rng_range(&run.rng, sizeof data[0], sizeof data);

		data[0] = run.n_writes + 1;
		if (cn_replica_write(&s->replica, data, len, &s->app->n_written) != CS_OK) {
			cn_replica_describe(&s->replica, &st);
			run.model.marks[CN_MODEL_HELD] += st.state == CORONET_REPLICA_READY &&
							  s->replica.in_flight == 0 &&
							  s->tick_at != 0;
			return;
		}
		run.n_writes++;
	}
}

static void step(struct slot *s)
{
	const struct cn_sim_options *o = &run.sim->opt;
	cn_ns now = run.sim->now;

	if (s->app->pid == 0) {
		start_process(s);
	} else if (s->detached) {
		struct coronet_member self = join(s);

		s->app->pid = self.pid;
		cn_replica_attach(&s->replica, self);
	} else if (now < o->heal_at && (s->doomed || cn_rng_chance(&run.rng, run.kill_ppm))) {
		client_of(s)->dead = true;
		cn_node_wake(s->node, CN_PLANE_DATA);
		drop_process(s);
		return;
	} else if (now < o->heal_at && cn_rng_chance(&run.rng, run.pause_ppm)) {
		s->idle_until = CN_MIN(o->heal_at, now + cn_rng_scale(&run.rng, 10 * o->token));
		s->evicted = cn_rng_chance(&run.rng, run.evict_ppm);
		return;
	} else if (s->evicted) {
		client_of(s)->dead = true;
		cn_node_wake(s->node, CN_PLANE_DATA);
		lose_daemon(s);
		return;
	}
	for (uint64_t n = cn_rng_range(&run.rng, 1, 40); n != 0 && !cn_list_empty(&s->queue); n--) {
		struct queued *q = CN_CONTAINER_OF(s->queue.next, struct queued, all);

		cn_list_del(&q->all);
		handle(s, q);
		free(q);
		s->tick_at = 0;
	}
	if (now >= s->tick_at) {
		s->tick_at = CN_NEVER;
		cn_ns next = cn_replica_tick(&s->replica, now);
		s->tick_at = CN_MIN(s->tick_at, next);
	}
	if (now < o->quiet_at && cn_rng_chance(&run.rng, s->write_ppm)) {
		write_some(s);
	}
}

static bool all_ready(void)
{
	for (uint32_t i = 0; i < run.model.n_apps; i++) {
		const struct slot *s = &run.slots[i];
		struct coronet_replica_status st;

		cn_replica_describe(&s->replica, &st);
		if (!runs(s) || !cn_list_empty(&s->queue) || st.state != CORONET_REPLICA_READY ||
			st.current != run.model.n_apps) {
			return false;
		}
	}
	return true;
}

/** A slot's turn; it comes 40 times per token timeout. */
static void turn(void *env, uint64_t arg)
{
	struct slot *s = env;

	if (run.sim->closing) {
		return;
	}
	for (uint32_t i = 0; i < run.model.n_apps; i++) {
		struct slot *other = &run.slots[i];

		if (other->app->pid != 0 && !other->detached && !runs(other)) {
			lose_daemon(other);
		}
	}
	if (run.model.n_crashes != 0 && all_ready()) {
		cn_model_all_ready(&run.model);
	}
	if (s->node->up && run.sim->now >= CN_MAX(s->idle_until, s->node->paused_until)) {
		step(s);
	}
	cn_sim_at(run.sim, run.sim->now + 1 + cn_rng_below(&run.rng, run.sim->opt.token / 20), turn,
		s, arg);
}

/* From the node to its replica. The linker puts these before the hooks of observe.h. */

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(cn_observe_conf) __wrap_cn_observe_conf, __real_cn_observe_conf;
__typeof__(cn_observe_message) __wrap_cn_observe_message, __real_cn_observe_message;
__typeof__(cn_observe_event) __wrap_cn_observe_event;
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

void __wrap_cn_observe_conf(struct cn_node *n, const struct cn_conf_change *c)
{
	struct slot *s = &run.slots[n->idx];

	__real_cn_observe_conf(n, c);
	s->regular = c->kind == CN_CONF_REGULAR;
	if (s->regular) {
		s->ring = c->ring.seq;
		/* Under some options of votequorum both sides of a partition have quorum. */
		s->quorate = c->n_members > run.sim->opt.n_nodes / 2 || run.sim->opt.seed % 4 == 3;
	}
}

void __wrap_cn_observe_message(struct cn_node *n, const struct cn_msg *m)
{
	__real_cn_observe_message(n, m);
	run.slots[n->idx].safe_message = m->safe;
}

static void read_message(struct slot *s, const uint8_t *body, uint32_t len, struct queued *q)
{
	struct cn_event_cpg_deliver d;
	struct envelope head;

	memcpy(&d, body, sizeof d);
	memcpy(&head, body + sizeof d, sizeof head);
	q->control = head.control != 0;
	q->event = (struct coronet_event){.type = CORONET_MESSAGE,
		.confirmed = s->safe_message && s->regular && s->quorate,
		.own = d.pid == s->app->pid,
		.sender = {d.nodeid, d.pid},
		.position = {s->ring, head.serial},
		.data = q->data,
		.len = len - sizeof d - sizeof head};
	memcpy(q->data, body + sizeof d + sizeof head, q->event.len);
}

/** body: a CONFCHG, or NULL for a new ring, which is a view without a change. */
static void read_view(struct slot *s, const uint8_t *body, struct queued *q)
{
	struct cn_event_cpg_confchg c = {.n_members = s->n_members};
	struct cn_ipc_cpg_address a;

	if (body != NULL) {
		memcpy(&c, body, sizeof c);
	}
	cn_assert(c.n_left <= VIEW_MAX && c.n_joined <= VIEW_MAX);
	for (uint32_t i = 0; body != NULL && i < c.n_left + c.n_joined; i++) {
		memcpy(&a, body + sizeof c + (c.n_members + i) * sizeof a, sizeof a);
		*(i < c.n_left ? &q->lists[0][i] : &q->lists[1][i - c.n_left]) =
			(struct coronet_member){a.nodeid, a.pid};
	}
	s->n_members = c.n_members;
	q->view = (struct coronet_view){.left = q->lists[0],
		.joined = q->lists[1],
		.n_members = c.n_members,
		.n_left = c.n_left,
		.n_joined = c.n_joined,
		.quorate = s->quorate,
		.safe = true};
	q->event = (struct coronet_event){
		.type = CORONET_VIEW, .position.ring = s->ring, .view = &q->view};
}

void __wrap_cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len)
{
	struct slot *s = &run.slots[n->idx];
	struct queued *q;

	if (pid != s->app->pid || s->detached ||
		(type != CN_EVENT_CPG_CONFCHG && s->n_members == 0)) {
		return;
	}
	q = calloc(1, sizeof *q + len);
	cn_assert(q != NULL);
	if (type == CN_EVENT_CPG_DELIVER) {
		read_message(s, body, len, q);
	} else {
		read_view(s, type == CN_EVENT_CPG_CONFCHG ? body : NULL, q);
	}
	cn_list_init(&q->all);
	cn_list_add_tail(&s->queue, &q->all);
}

/* A run. */

/** Takes a run of the swarm, without its clients, and gives it more time for faults. */
static void draw(uint64_t seed, struct cn_sim_options *o)
{
	struct cn_swarm_wish wish = {
		.min_nodes = 3, .max_nodes = CN_MODEL_REPLICAS_MAX, .mode = CN_SIM_LIVENESS};
	bool calm = cn_rng_chance(&run.rng, CN_PPM / 8);

	cn_swarm_draw(seed, &wish, o);
	o->slow_readers = false;
	o->silent = 0;
	o->narrow = 0;
	o->n_clients = 0;
	o->churn_ppm = 0;
	o->load_budget = 0;
	o->window_size = 0;
	o->max_messages = 0;
	o->window_frames = 256;
	o->rx_queue = 256;
	o->faults |= 1u << CN_FAULT_PARTITION;
	o->fault_period = o->token * cn_rng_range(&run.rng, 2, 8);
	o->fault_length = o->token * cn_rng_range(&run.rng, 3, 12);
	o->heal_at = o->token * 70;
	o->quiet_at = o->heal_at + o->bound;
	o->end = o->quiet_at + 3 * o->bound;
	run.bootstrap = cn_rng_chance(&run.rng, CN_PPM / 2);
	run.kill_ppm = (uint32_t)cn_rng_below(&run.rng, 1000);
	run.aimed_ppm = (uint32_t)cn_rng_below(&run.rng, CN_PPM);
	run.pause_ppm = (uint32_t)cn_rng_below(&run.rng, 2000);
	run.burst = (uint32_t)cn_rng_range(&run.rng, 1, 4);
	run.write_ppm = (uint32_t)cn_rng_range(&run.rng, 20000, calm ? 400000 : 120000) / run.burst;
	/* Some runs have few crashes, after which nothing may be lost, and many pauses instead. */
	run.evict_ppm = 0;
	if (cn_rng_chance(&run.rng, CN_PPM / 3)) {
		run.kill_ppm = 0;
		run.aimed_ppm = 0;
		run.pause_ppm *= 4;
		run.evict_ppm = (uint32_t)cn_rng_below(&run.rng, 2) * CN_PPM / 2;
		o->faults = 1u << CN_FAULT_PARTITION;
	}
	if (calm) {
		o->faults = 0;
		o->loss_ppm = o->token_loss_ppm = o->damage_ppm = o->again_ppm = o->stall_ppm = 0;
		run.pause_ppm = run.evict_ppm = 0;
	}
}

/** Demands progress if the nodes of all replicas are among those that are left in peace. */
static void check_end(void)
{
	struct coronet_replica_status st;
	uint32_t n = run.model.n_apps;
	bool quorate = run.sim->n_core > run.sim->opt.n_nodes / 2;

	if (run.sim->n_events >= run.sim->max_events) {
		VIOLATE("R3", "events without end");
	}
	if (run.sim->n_core < n || run.sim->core[n - 1] != n || !quorate) {
		return;
	}
	for (uint32_t i = 0; i < n; i++) {
		cn_replica_describe(&run.slots[i].replica, &st);
		if (!runs(&run.slots[i]) || st.state != CORONET_REPLICA_READY || st.current != n) {
			VIOLATE("R3", "the replica of node %u ends in state %u", i + 1, st.state);
			return;
		}
	}
	cn_model_check_end(&run.model);
}

void cn_replica_run(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	struct cn_sim_options o;
	bool skewed = seed % 2 == 0;

	memset(&run, 0, sizeof run);
	run.rng = cn_rng_init(seed, 27);
	run.verbose = verbose;
	draw(seed, &o);
	run.sim = cn_sim_open(&o);
	run.model.sim = run.sim;
	run.model.rng = cn_rng_init(seed, 28);
	run.model.n_apps = cn_rng_chance(&run.rng, CN_PPM / 4)
				   ? (uint32_t)cn_rng_range(&run.rng, 1, o.n_nodes)
				   : o.n_nodes;
	for (uint32_t i = 0; i < o.n_nodes; i++) {
		struct slot *s = &run.slots[i];

		s->node = run.sim->node[i];
		s->app = &run.model.apps[i];
		s->app->model = &run.model;
		/* In some runs one replica is busy and the others are nearly idle. */
		s->write_ppm =
			skewed ? (i == 0 ? 4 * run.write_ppm : run.write_ppm / 8) : run.write_ppm;
		cn_list_init(&s->queue);
		cn_node_start_at(s->node, cn_rng_below(&run.rng, o.token));
		if (i < run.model.n_apps) {
			cn_sim_at(run.sim, cn_rng_scale(&run.rng, 20 * o.token), turn, s, 0);
		}
	}
	cn_faults_begin(run.sim->faults);
	cn_sim_until(run.sim, o.end);
	check_end();
	*ret = run.sim->check;
	for (uint32_t i = 0; i < CN_MODEL_N_MARKS; i++) {
		marks[i] += run.model.marks[i];
	}
	for (uint32_t i = 0; i < run.model.n_apps; i++) {
		drop_process(&run.slots[i]);
	}
	cn_sim_close(run.sim);
	free(run.acked.at);
}
