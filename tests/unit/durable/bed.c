/* SPDX-License-Identifier: BSD-3-Clause */
/* The group, the disks and the program of bed.h. */
#include "tests/unit/durable/bed.h"

#include "ipc-shm/replication/consensus/recover.h"
#include "ipc-shm/replication/consensus/wire.h"
#include "rings/base/assert.h"

#include <stdlib.h>
#include <string.h>

/** Rounds in which time stands still; more are a livelock. */
#define ROUNDS_MAX 100000u

#define END (bed.replicas + CN_BED_REPLICAS)

struct cn_bed_message {
	struct cn_bed_message *next;
	struct coronet_member sender;
	bool is_report;
	size_t len;
	uint64_t data[];
};

struct cn_durable_bed bed;
size_t cn_bed_datagram_max = CN_BED_DATAGRAM;

/** Something was sent, published or submitted in this round. */
static bool busy;

/** The first replica from r on that runs and does not hang, or END. */
static struct cn_bed_replica *awake(struct cn_bed_replica *r)
{
	while (r < END && (r->d == NULL || r->hangs || r->cut_off)) {
		r++;
	}
	return r;
}

static void apply(void *context, const struct coronet_write *write)
{
	struct cn_bed_replica *r = context;

	r->n_applied++;
	r->time_ns = write->time_ns;
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	struct cn_bed_replica *r = context;

	(void)number;
	r->n_done += result == CS_OK;
	r->n_unknown += result != CS_OK;
}

static bool snapshot_begin(void *context)
{
	struct cn_bed_replica *r = context;

	r->frozen = r->n_applied;
	r->n_chunks_sent = 0;
	r->n_snapshots++;
	cn_sim_port_spend(&bed.ports[r - bed.replicas], r->snapshot_cost);
	return !r->refuses_snapshots;
}

static long snapshot_read(void *context, void *buf)
{
	struct cn_bed_replica *r = context;

	memset(buf, 0, r->chunk_len);
	memcpy(buf, &r->frozen, sizeof r->frozen);
	return r->n_chunks_sent++ > r->n_copies ? 0 : (long)CN_MAX(r->chunk_len, sizeof r->frozen);
}

static void snapshot_end(void *context)
{
	(void)context;
}

static void restore_begin(void *context)
{
	struct cn_bed_replica *r = context;

	r->n_applied = 0;
	r->n_restores++;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct cn_bed_replica *r = context;
	bool rejects = r->rejects_chunk || r->rejects_always ||
		       len != CN_MAX(r->chunk_len, sizeof r->n_applied);

	r->rejects_chunk = false;
	if (!rejects) {
		memcpy(&r->n_applied, data, sizeof r->n_applied);
	}
	return !rejects;
}

static void enqueue(struct cn_bed_message *m)
{
	*(bed.first == NULL ? &bed.first : &bed.last->next) = m;
	bed.last = m;
	busy = true;
}

void cn_bed_hold(void)
{
	cn_assert(bed.first != NULL && bed.first == bed.last);
	bed.held = bed.first;
	bed.first = NULL;
}

void cn_bed_release(void)
{
	enqueue(bed.held);
}

static uint8_t *order(struct coronet_member sender, size_t len)
{
	struct cn_bed_message *m = malloc(sizeof *m + len);

	cn_assert(m != NULL);
	*m = (struct cn_bed_message){.sender = sender, .len = len};
	enqueue(m);
	return (uint8_t *)m->data;
}

void cn_bed_inject(const void *data, size_t len)
{
	memcpy(order((struct coronet_member){99, 99}, len), data, len);
}

static bool host_send(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	uint8_t *data = order(((struct cn_bed_replica *)env)->self, head_len + len);

	memcpy(data, head, head_len);
	data[offsetof(struct cn_durable_header, flags)] &=
		(uint8_t) ~((struct cn_bed_replica *)env)->omitted_flags;
	if (len != 0) {
		memcpy(data + head_len, body, len);
	}
	return true;
}

static size_t host_datagram_max(void *env)
{
	return ((struct cn_bed_replica *)env)->lacks_datagrams ? 0 : cn_bed_datagram_max;
}

static bool host_is_hot(void *env)
{
	(void)env;
	return bed.is_hot;
}

static void host_flush(void *env)
{
	(void)env;
}

static bool host_is_member(void *env, struct coronet_member member)
{
	(void)env;
	return member.node > CN_BED_REPLICAS || bed.replicas[member.node - 1].d != NULL;
}

static void host_publish(void *env, const void *record, size_t len)
{
	memcpy(((struct cn_bed_replica *)env)->record, record, len);
	busy = true;
}

static void host_submit(void *env, struct cn_store_request *request)
{
	struct cn_bed_replica *r = env;

	if (r->n_requests == 0) {
		r->completes_at = bed.now + r->disk_delay;
	}
	r->requests[r->n_requests++] = request;
	busy = true;
}

static uint64_t host_wall_clock(void *env)
{
	return CN_BED_EPOCH + bed.now + (uint64_t)((struct cn_bed_replica *)env)->clock_offset;
}

static cn_ns host_clock(void *env)
{
	return CN_MAX(bed.now, bed.ports[(struct cn_bed_replica *)env - bed.replicas].busy_until);
}

void cn_bed_open(uint32_t replicas)
{
	bed = (struct cn_durable_bed){.limits = CN_DURABLE_LIMITS,
		.server_limits = CN_SERVER_LIMITS,
		.segment_len = 32768};
	bed.limits.record_delay = 0;
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		bed.replicas[i].fs = cn_simfs_open(i);
		bed.replicas[i].config = (struct coronet_replica_config){.replicas = replicas,
			.id = i + 1,
			.timeout_ms = 10000,
			.retention = 1,
			.context = &bed.replicas[i],
			.apply = apply,
			.done = done,
			.snapshot_begin = snapshot_begin,
			.snapshot_read = snapshot_read,
			.snapshot_end = snapshot_end,
			.restore_begin = restore_begin,
			.restore_chunk = restore_chunk};
	}
}

static void deliver_to(struct cn_bed_replica *r, const struct cn_bed_message *m)
{
	struct cn_bed_message **end = &r->deferred;

	if (r->defers) {
		while (*end != NULL) {
			end = &(*end)->next;
		}
		*end = malloc(sizeof *m + m->len);
		cn_assert(*end != NULL);
		memcpy(*end, m, sizeof *m + m->len);
		(*end)->next = NULL;
	} else if (m->is_report) {
		cn_durable_hear(r->d, m->sender, m->data, m->len);
	} else {
		cn_durable_message(r->d, m->sender, m->data, m->len);
	}
}

static void deliver_one(const struct cn_bed_message *m)
{
	struct cn_replica_report report;
	struct cn_durable_reply reply;
	struct cn_upgrade_reply upgrade_reply;

	if (m->is_report && bed.loses_reports) {
		return;
	}
	if (m->is_report) {
		cn_assert(cn_replica_report_decode((const uint8_t *)m->data, m->len, &report));
		bed.kept = cn_replica_report_supersedes(&report, &bed.kept) ? report : bed.kept;
	} else if (bed.watch != NULL) {
		bed.watch(m->data, m->len);
	}
	if (cn_durable_reply_decode(m->data, m->len, &reply)) {
		bed.reply = reply;
	} else if (m->sender.node - 1 < CN_BED_REPLICAS &&
		   cn_upgrade_reply_decode(m->data, m->len, &upgrade_reply)) {
		bed.upgrade_replies[m->sender.node - 1] = upgrade_reply;
	}
	for (struct cn_bed_replica *r = awake(bed.replicas); r < END; r = awake(r + 1)) {
		deliver_to(r, m);
	}
}

static void deliver(void)
{
	for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
		while (!r->defers && r->deferred != NULL) {
			struct cn_bed_message *m = r->deferred;

			deliver_to(r, m);
			r->deferred = m->next;
			free(m);
		}
	}
	while (bed.first != NULL) {
		struct cn_bed_message *m = bed.first;

		deliver_one(m);
		bed.first = m->next;
		free(m);
	}
}

void cn_bed_close(void)
{
	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		cn_bed_stop(&bed.replicas[i]);
		cn_simfs_close(bed.replicas[i].fs);
	}
	deliver();
	cn_bed_deliver_datagrams(CN_NEVER);
}

static void show_view(const struct coronet_member *left)
{
	struct coronet_view view = {
		.n_members = bed.n_others, .left = left, .n_left = left != NULL};
	uint8_t kept[CN_REPLICA_REPORT_MAX];
	size_t len = cn_replica_report_encode(&bed.kept, kept);

	for (uint32_t i = 0; i < CN_BED_REPLICAS; i++) {
		view.n_members += bed.replicas[i].d != NULL && !bed.replicas[i].cut_off;
	}
	for (struct cn_bed_replica *r = awake(bed.replicas); r < END; r = awake(r + 1)) {
		cn_durable_hear(r->d, (struct coronet_member){0}, kept, len);
		cn_durable_view(r->d, &view);
		r->report_at = bed.reports_late ? r->report_at : 0;
	}
}

static void open_store(struct cn_bed_replica *r)
{
	struct cn_store_options options = {.name = "bed",
		.random = ++bed.n_starts,
		.segment_len = bed.segment_len,
		.no_sync = r->config.no_sync};
	char text[CN_STORE_TEXT_MAX];

	cn_assert(cn_store_open(cn_simfs_fs(r->fs), &options, text, &r->store) == 0);
}

static void close_store(struct cn_bed_replica *r)
{
	cn_store_close(r->store);
	cn_simfs_kill(r->fs);
}

void cn_bed_start(struct cn_bed_replica *r)
{
	struct cn_durable_host host = {.limits = bed.limits,
		.default_id = 1,
		.env = r,
		.send = host_send,
		.datagram_max = host_datagram_max,
		.is_hot = host_is_hot,
		.send_datagram = cn_bed_send_datagram,
		.flush = host_flush,
		.is_member = host_is_member,
		.publish = host_publish,
		.submit = host_submit,
		.clock = host_clock,
		.wall_clock = host_wall_clock,
		.allocate = malloc,
		.release = free};
	void *memory = aligned_alloc(CN_CACHE_LINE, cn_durable_size(&bed.limits));

	cn_assert(memory != NULL && r->d == NULL);
	deliver();
	open_store(r);
	host.incarnation = bed.n_starts;
	r->self = (struct coronet_member){1 + (uint32_t)(r - bed.replicas), bed.n_starts};
	r->n_requests = 0;
	memset(r->record, 0, sizeof r->record);
	r->d = cn_durable_init(memory, &r->config, &host);
	if (r->wants_identities) {
		cn_durable_want_identities(r->d);
	}
	if (r->config.service) {
		cn_sim_port_open(
			&bed.ports[r - bed.replicas], r->d, &bed.server_limits, 1u << 20, &bed.now);
	}
	cn_durable_attach(r->d, r->self);
	show_view(NULL);
}

void cn_bed_stop(struct cn_bed_replica *r)
{
	if (r->d == NULL) {
		return;
	}
	r->defers = false;
	deliver();
	cn_sim_port_close(&bed.ports[r - bed.replicas], false);
	cn_durable_fini(r->d);
	free(r->d);
	r->d = NULL;
	r->hangs = r->cut_off = false;
	r->hangs_at = 0;
	r->n_applied = r->config.own_state ? r->n_applied : 0;
	close_store(r);
	show_view(&r->self);
}

void cn_bed_cut_off(struct cn_bed_replica *r, bool cut_off)
{
	deliver();
	r->cut_off = cut_off;
	if (cut_off) {
		cn_durable_detach(r->d);
	} else {
		cn_durable_attach(r->d, r->self);
	}
	show_view(cut_off ? &r->self : NULL);
}

static void copy_file(void *context, const char *name)
{
	struct cn_fs **fs = context;
	const int from = fs[0]->open(fs[0], name, 0);
	const int to = fs[1]->open(fs[1], name, CN_FS_WRITE | CN_FS_CREATE);
	uint64_t len = 0;
	void *data;

	cn_assert(from >= 0 && to >= 0 && fs[0]->size(fs[0], from, &len) == 0);
	data = malloc(len + 1);
	cn_assert(data != NULL && fs[0]->read(fs[0], from, data, len, 0) == 0);
	cn_assert(fs[1]->write(fs[1], to, data, len, 0) == 0);
	free(data);
	fs[0]->close(fs[0], from);
	fs[1]->close(fs[1], to);
}

struct cn_simfs *cn_bed_back_up(const struct cn_bed_replica *r)
{
	struct cn_simfs *backup = cn_simfs_open(++bed.n_starts);
	struct cn_fs *fs[] = {cn_simfs_fs(r->fs), cn_simfs_fs(backup)};

	cn_assert(r->d == NULL && fs[0]->list(fs[0], copy_file, fs) == 0);
	return backup;
}

void cn_bed_restore(struct cn_bed_replica *r, struct cn_simfs *backup)
{
	cn_bed_stop(r);
	cn_simfs_close(r->fs);
	r->fs = backup;
}

void cn_bed_recover(struct cn_bed_replica *r, uint32_t n_steps)
{
	struct cn_durable_recovery plan;
	struct cn_store_found found;

	open_store(r);
	cn_store_execute(
		r->store, &(struct cn_store_request){.op = CN_STORE_LOAD, .found = &found});
	cn_durable_plan_recovery(&found, bed.n_starts, &plan);
	for (uint32_t i = 0; i < CN_MIN(n_steps, plan.n_steps); i++) {
		cn_store_execute(r->store, &plan.steps[i]);
		cn_assert(plan.steps[i].result == CN_STORE_OK);
	}
	close_store(r);
}

void cn_bed_offline(
	struct cn_bed_replica *r, struct cn_store_found *found, struct cn_store_request *request)
{
	open_store(r);
	cn_store_execute(r->store, &(struct cn_store_request){.op = CN_STORE_LOAD, .found = found});
	if (request != NULL) {
		cn_store_execute(r->store, request);
		cn_assert(request->result == CN_STORE_OK);
	}
	close_store(r);
}

void cn_bed_create(struct cn_bed_replica *r, uint64_t group)
{
	struct cn_store_found found;

	cn_bed_offline(r, &found,
		&(struct cn_store_request){.op = CN_STORE_STATE, .state.group = {group, group}});
}

static void report(struct cn_bed_replica *r)
{
	const struct cn_durable_status status = cn_bed_status(r);
	uint8_t buf[CN_REPLICA_REPORT_MAX];
	struct cn_replica_report out;
	size_t len;

	if (cn_durable_summary(&status) == r->summary && bed.now < r->report_at) {
		return;
	}
	r->summary = cn_durable_summary(&status);
	r->report_at = bed.now + CN_REPLICA_REPORT_INTERVAL;
	cn_durable_report(&status, r->config.replicas, &out);
	cn_durable_report_logic(r->d, &out.sections);
	len = cn_replica_report_encode(&out, buf);
	memcpy(order(r->self, len), buf, len);
	bed.last->is_report = true;
}

static void complete_requests(struct cn_bed_replica *r)
{
	uint32_t n = 0;

	for (; n < r->n_requests && (n == 0 || !r->disk_is_serial); n++) {
		cn_store_execute(r->store, r->requests[n]);
		cn_durable_complete(r->d, r->requests[n]);
	}
	r->n_requests -= n;
	for (uint32_t i = 0; i < r->n_requests; i++) {
		r->requests[i] = r->requests[n + i];
	}
	r->completes_at = r->n_requests != 0 ? bed.now + r->disk_delay : r->completes_at;
}

static cn_ns turn(struct cn_bed_replica *r)
{
	cn_ns next = bed.ports[r - bed.replicas].busy_until;

	if (bed.now < next) {
		return next;
	}
	if (r->polls_seldom && bed.now % r->link.batch != 0) {
		return bed.now + r->link.batch - bed.now % r->link.batch;
	}
	if (bed.now >= r->completes_at) {
		complete_requests(r);
	}
	while (cn_store_maintain(r->store)) {
	}
	for (const struct cn_bed_replica *peer = bed.replicas; peer < END; peer++) {
		if (peer != r && peer->d != NULL && !peer->cut_off && peer->record[0] != 0) {
			cn_durable_progress(r->d, peer->self, peer->record, sizeof peer->record);
		}
	}
	next = cn_durable_tick(r->d, bed.now);
	next = cn_ns_min(next, cn_sim_port_step(&bed.ports[r - bed.replicas], SIZE_MAX));
	next = r->n_requests != 0 ? cn_ns_min(next, r->completes_at) : next;
	cn_durable_check(r->d);
	report(r);
	if (bed.after_turn != NULL) {
		bed.after_turn(r);
	}
	r->hangs = (r->hangs_at_request && r->n_requests != 0) ||
		   (r->hangs_at != 0 && cn_bed_status(r).base.logged >= r->hangs_at);
	return cn_durable_error(r->d) == CS_OK ? cn_ns_min(next, r->report_at) : CN_NEVER;
}

static cn_ns turn_alone(struct cn_bed_replica *r)
{
	struct cn_sim_port *port = &bed.ports[r - bed.replicas];
	cn_ns next;

	if (r->d == NULL || !r->cut_off || !r->runs_alone) {
		return CN_NEVER;
	}
	if (bed.now < port->busy_until) {
		return port->busy_until;
	}
	next = cn_durable_tick(r->d, bed.now);
	return cn_ns_min(next, cn_sim_port_step(port, SIZE_MAX));
}

void cn_bed_run(cn_ns duration)
{
	cn_ns end = bed.now + duration;

	for (uint32_t n_rounds = 0;; n_rounds++) {
		cn_ns next = CN_NEVER;

		cn_assert(n_rounds < ROUNDS_MAX);
		busy = false;
		deliver();
		cn_bed_deliver_datagrams(bed.now);
		for (struct cn_bed_replica *r = awake(bed.replicas); r < END; r = awake(r + 1)) {
			next = cn_ns_min(next, turn(r));
		}
		for (struct cn_bed_replica *r = bed.replicas; r < END; r++) {
			next = cn_ns_min(next, turn_alone(r));
		}
		next = cn_ns_min(next, cn_bed_next_datagram());
		if (!busy && next > end) {
			break;
		}
		if (!busy && next > bed.now) {
			bed.now = next;
			n_rounds = 0;
		}
	}
	bed.now = end;
}

struct cn_durable_status cn_bed_status(const struct cn_bed_replica *r)
{
	struct cn_durable_status status;

	cn_durable_describe(r->d, &status);
	return status;
}
