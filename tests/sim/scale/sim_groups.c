/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_groups [GROUPS]: durable groups of three replicas fill the links of one ring, which has a
 * node for each replica. Links, switch buffers and CPUs are finite, and shared with the real ring.
 * It reports the rate of one group and of all. Predicate G7: every group commits, in a direct
 * epoch, and the ring does not change.
 */
#include "ipc-shm/proto/request.h"
#include "ipc-shm/replication/consensus/wire.h"
#include "ipc-shm/replication/disk_log/store.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/disk_log/simfs.h"
#include "tests/sim/sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS_MAX 16u
#define REPLICAS   3u
#define WRITE_LEN  128u
#define IN_FLIGHT  1024u
#define DATAGRAM   1392u
#define LINK_MBIT  1000u
#define SYNC_TIME  CN_US(200)
/** Of a node's CPU, for each write that its replica numbers, logs and applies. */
#define WRITE_COST 500u
#define DURATION   CN_MS(40)

static struct replica {
	struct cn_node *node;
	struct coronet_member self;
	struct cn_durable *d;
	struct cn_simfs *fs;
	struct cn_store *store;
	cn_ns tick_at, disk_free_at;
	bool writes;
	uint64_t n_written, n_done;
} replicas[GROUPS_MAX * REPLICAS];

static struct cn_sim *sim;

static void tick(void *env, uint64_t arg);

static void wake(struct replica *r, cn_ns at)
{
	at = CN_MAX(CN_MAX(at, sim->now + 1), r->node->cpu.busy_until);
	if (at < r->tick_at) {
		r->tick_at = at;
		cn_sim_at(sim, at, tick, r, 0);
	}
}

static void write_more(struct replica *r)
{
	static const uint8_t data[WRITE_LEN];

	while (r->writes && r->n_written - r->n_done < IN_FLIGHT &&
		cn_durable_write(r->d, data, sizeof data, &r->n_written) == CS_OK) {
	}
}

static void tick(void *env, uint64_t arg)
{
	struct replica *r = env;

	(void)arg;
	if (!sim->closing && r->tick_at == sim->now) {
		r->tick_at = CN_NEVER;
		write_more(r);
		(void)cn_cpu_spend(&r->node->cpu, sim->opt.cpu.step_ns, sim->now);
		wake(r, cn_durable_tick(r->d, sim->now));
	}
}

static void apply(void *context, const struct coronet_write *write)
{
	struct replica *r = context;

	(void)cn_cpu_spend(&r->node->cpu, WRITE_COST, sim->now);
	r->n_done += write->number != 0;
	write_more(r);
}

/* The network. */

struct packet {
	struct coronet_member sender;
	uint64_t is_record;
	uint8_t data[DATAGRAM];
};

static void arrive(uint32_t to, const uint8_t *data, uint32_t len)
{
	struct packet p;

	memcpy(&p, data, len);
	(p.is_record ? cn_durable_progress : cn_durable_datagram)(
		replicas[to].d, p.sender, p.data, len - offsetof(struct packet, data));
	wake(&replicas[to], 0);
}

static void carry(const struct packet *p, size_t len, uint32_t to)
{
	cn_net_carry(sim->net, p->sender.node - 1, to, p,
		(uint32_t)(offsetof(struct packet, data) + len), arrive);
}

static bool send_datagram(void *env, const struct cn_durable_packet *g)
{
	struct packet p = {.sender = ((struct replica *)env)->self};

	memcpy(p.data, g->head, g->head_len);
	if (g->len != 0) {
		memcpy(p.data + g->head_len, g->body, g->len);
	}
	for (uint32_t i = 0; i < g->n_to; i++) {
		carry(&p, g->head_len + g->len, g->to[i].node - 1);
	}
	return true;
}

static void publish(void *env, const void *record, size_t len)
{
	const struct replica *r = env;
	struct packet p = {.sender = r->self, .is_record = true};

	memcpy(p.data, record, len);
	for (uint32_t i = 1; i < REPLICAS; i++) {
		carry(&p, len, r->node->idx / REPLICAS * REPLICAS + (r->node->idx + i) % REPLICAS);
	}
}

static bool send_ordered(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	const struct replica *r = env;
	uint8_t *data = cn_load_claim(r->node->load, r->self.pid, (uint32_t)(head_len + len));

	memcpy(data, head, head_len);
	if (len != 0) {
		memcpy(data + head_len, body, len);
	}
	return true;
}

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(cn_observe_event) __wrap_cn_observe_event;

void __wrap_cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len)
{
	static uint64_t aligned[sizeof(struct cn_durable_msg) / sizeof(uint64_t)];
	struct cn_event_cpg_deliver e;

	if (type == CN_EVENT_CPG_DELIVER && pid == replicas[n->idx].self.pid) {
		cn_assert(len - sizeof e <= sizeof aligned);
		memcpy(&e, body, sizeof e);
		memcpy(aligned, body + sizeof e, len - sizeof e);
		cn_durable_message(replicas[n->idx].d, (struct coronet_member){e.nodeid, e.pid},
			aligned, len - sizeof e);
		wake(&replicas[n->idx], 0);
	}
}

static size_t datagram_max(void *env)
{
	(void)env;
	return DATAGRAM;
}

static void flush(void *env)
{
	(void)env;
}

/* Disks and clocks. */

static void execute(void *request, uint64_t idx)
{
	if (!sim->closing) {
		cn_store_execute(replicas[idx].store, request);
		cn_durable_complete(replicas[idx].d, request);
		wake(&replicas[idx], 0);
	}
}

static void submit(void *env, struct cn_store_request *request)
{
	struct replica *r = env;

	r->disk_free_at = CN_MAX(r->disk_free_at, sim->now) + SYNC_TIME;
	cn_sim_at(sim, r->disk_free_at, execute, request, r->node->idx);
}

static cn_ns now(void *env)
{
	(void)env;
	return sim->now;
}

/* A run. */

static void start(struct replica *r)
{
	const struct cn_store_options options = {
		.name = "sim", .random = r->self.node, .segment_len = 1u << 20};
	const struct coronet_replica_config config = {
		.replicas = REPLICAS, .timeout_ms = 10000, .context = r, .apply = apply};
	const struct cn_durable_host host = {.limits = CN_DURABLE_LIMITS,
		.incarnation = r->self.node,
		.default_id = r->self.node,
		.env = r,
		.send = send_ordered,
		.datagram_max = datagram_max,
		.send_datagram = send_datagram,
		.flush = flush,
		.publish = publish,
		.submit = submit,
		.clock = now,
		.wall_clock = now,
		.allocate = malloc,
		.release = free};
	void *memory = aligned_alloc(CN_CACHE_LINE, cn_durable_size(&host.limits));
	char text[CN_STORE_TEXT_MAX];

	r->fs = cn_simfs_open(r->self.node);
	cn_assert(memory != NULL &&
		  cn_store_open(cn_simfs_fs(r->fs), &options, text, &r->store) == 0);
	r->d = cn_durable_init(memory, &config, &host);
	cn_durable_attach(r->d, r->self);
	cn_durable_view(r->d, &(struct coronet_view){.n_members = REPLICAS});
	wake(r, 0);
}

static void open_cluster(uint32_t n_nodes)
{
	struct cn_sim_options o;

	cn_lasting_options(n_nodes, CN_SEC(1), CN_US(10), (struct cn_lasting){0}, &o);
	o.rx_queue = o.window_frames = 4096;
	o.net_switch = (struct cn_switch_conf){
		.sender_mbit = LINK_MBIT, .port_mbit = LINK_MBIT, .buffer_bytes = 1u << 20};
	o.cpu = (struct cn_cpu_speed){
		.step_ns = 500, .datagram_ns = CN_US(2), .kilobyte_ns = CN_US(1)};
	sim = cn_sim_open(&o);
	for (uint32_t i = 0; i < n_nodes; i++) {
		cn_node_start_at(sim->node[i], 0);
	}
	cn_sim_until(sim, sim->now + CN_SEC(2));
	for (uint32_t i = 0; i < n_nodes; i++) {
		struct cn_node *n = sim->node[i];

		cn_observe_enter(n);
		replicas[i] = (struct replica){.node = n,
			.self = {n->id, cn_load_join(n->load, i / REPLICAS)},
			.tick_at = CN_NEVER};
		cn_observe_leave(n);
	}
	cn_sim_until(sim, sim->now + CN_MS(100));
	for (uint32_t i = 0; i < n_nodes; i++) {
		sim->node[i]->n_rings = 0;
		start(&replicas[i]);
	}
	cn_sim_until(sim, sim->now + CN_MS(200));
}

/** @return the writes a second of the first n_groups, with one writer each; 0 if G7 is violated */
static double measure(uint32_t n_groups)
{
	struct replica *const end = replicas + (size_t)n_groups * REPLICAS;
	struct cn_durable_status status;
	uint64_t n_done = 0;

	for (struct replica *r = replicas; r < end; r++) {
		cn_durable_describe(r->d, &status);
		r->writes = status.base.sequencer == r->self.node;
		wake(r, 0);
	}
	cn_sim_until(sim, sim->now + DURATION / 4);
	for (const struct replica *r = replicas; r < end; r++) {
		n_done -= r->n_done;
	}
	cn_sim_until(sim, sim->now + DURATION);
	for (const struct replica *r = replicas; r < end; r++) {
		n_done += r->n_done;
		cn_durable_describe(r->d, &status);
		if (status.mode != CN_MODE_DIRECT || status.base.index == 0 ||
			r->node->n_rings != 0 || r->node->n_members != sim->opt.n_nodes) {
			printf("violated: G7: node %u has mode %u, index %lu, and %u new rings\n",
				r->self.node, status.mode, status.base.index, r->node->n_rings);
			return 0;
		}
	}
	return (double)n_done * 1e9 / (double)DURATION;
}

static bool play(uint32_t n_groups)
{
	double one;
	double all;

	open_cluster(n_groups * REPLICAS);
	one = measure(1);
	all = measure(n_groups);
	printf("1 group %.0f writes/s, %u groups %.0f, %.1f times as many\n", one, n_groups, all,
		all / CN_MAX(one, 1));
	cn_sim_close(sim);
	for (uint32_t i = 0; i < n_groups * REPLICAS; i++) {
		cn_durable_fini(replicas[i].d);
		free(replicas[i].d);
		cn_store_close(replicas[i].store);
		cn_simfs_close(replicas[i].fs);
	}
	return one > 0 && all > 0;
}

int main(int argc, char **argv)
{
	const unsigned long n_groups = argc == 2 ? strtoul(argv[1], NULL, 10) : 2;

	if (argc > 2 || n_groups == 0 || n_groups > GROUPS_MAX) {
		(void)fprintf(
			stderr, "usage: sim_groups [GROUPS], with 1 to %u groups\n", GROUPS_MAX);
		return 2;
	}
	return play((uint32_t)n_groups) ? 0 : 1;
}
