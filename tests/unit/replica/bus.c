/* SPDX-License-Identifier: BSD-3-Clause */
/* The stream and the application of bus.h. */
#include "tests/unit/replica/bus.h"

#include "rings/base/assert.h"

#include <string.h>

#define QUEUE_CAP 256u

struct cn_bus_node cn_bus[CN_BUS_NODES + 1];

static struct {
	cn_ns now;
	struct coronet_position position;
	uint32_t first, end;
	struct message {
		uint32_t sender;
		bool control, safe;
		size_t len;
		uint64_t data[CN_REPLICA_WIRE_MAX / 8];
	} queue[QUEUE_CAP];
} stream;

static void apply(void *context, const struct coronet_write *w)
{
	struct cn_bus_node *n = context;
	uint64_t value = 0;

	memcpy(&value, w->data, CN_MIN(w->len, sizeof value));
	n->state = n->state * 10 + value;
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	struct cn_bus_node *n = context;

	(void)number;
	n->n_ok += result == CS_OK;
	n->n_unknown += result != CS_OK;
}

static bool snapshot_begin(void *context)
{
	struct cn_bus_node *n = context;

	n->snapshot = n->state;
	n->n_read = 0;
	n->n_snapshots_open++;
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	struct cn_bus_node *n = context;

	memcpy(buf, &n->snapshot, sizeof n->snapshot);
	return n->n_read++ < CN_BUS_CHUNKS ? (long)sizeof n->snapshot : 0;
}

static void snapshot_end(void *context)
{
	((struct cn_bus_node *)context)->n_snapshots_open--;
}

static void restore_begin(void *context)
{
	struct cn_bus_node *n = context;

	n->state = 0;
	n->n_restores++;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct cn_bus_node *n = context;

	memcpy(&n->state, data, CN_MIN(len, sizeof n->state));
	return len == sizeof n->state;
}

static bool host_send(void *env, const struct cn_replica_out *out)
{
	const struct cn_bus_node *n = env;
	struct message *m = &stream.queue[stream.end % QUEUE_CAP];

	if (n->stuck || stream.end - stream.first == QUEUE_CAP) {
		return false;
	}
	stream.end++;
	*m = (struct message){n->id, out->control, out->safe, out->head_len + out->body_len, {0}};
	cn_assert(m->len <= sizeof m->data);
	if (out->head_len != 0) {
		memcpy(m->data, out->head, out->head_len);
	}
	if (out->body_len != 0) {
		memcpy((uint8_t *)m->data + out->head_len, out->body, out->body_len);
	}
	return true;
}

static void host_release(void *env, size_t len)
{
	memset(((struct cn_bus_node *)env)->backlog, 0xEE, len);
}

static uint8_t *host_resize_staging(void *env, uint8_t *buf, size_t len)
{
	struct cn_bus_node *n = env;

	(void)buf;
	return len <= n->staging_cap ? (uint8_t *)n->staging : NULL;
}

void cn_bus_reset(void)
{
	memset(cn_bus, 0, sizeof cn_bus);
	memset(&stream, 0, sizeof stream);
}

static void start(uint32_t node, bool bootstrap, uint64_t index)
{
	struct cn_bus_node *n = &cn_bus[node];

	*n = (struct cn_bus_node){.id = node, .state = node, .staging_cap = sizeof n->staging};
	cn_replica_init(&n->replica,
		&(struct coronet_replica_config){.replicas = CN_BUS_NODES,
			.bootstrap = bootstrap,
			.backlog = CN_BUS_BACKLOG,
			.timeout_ms = CN_BUS_TIMEOUT / CN_MS(1),
			.state_index = index,
			.context = n,
			.apply = apply,
			.done = done,
			.snapshot_begin = snapshot_begin,
			.snapshot_read = snapshot_read,
			.snapshot_end = snapshot_end,
			.restore_begin = restore_begin,
			.restore_chunk = restore_chunk},
		&(struct cn_replica_host){.self = {node, 1},
			.window = CN_BUS_WINDOW,
			.backlog = (uint8_t *)n->backlog,
			.chunk = (uint8_t *)n->chunk,
			.env = n,
			.send = host_send,
			.release = host_release,
			.resize_staging = host_resize_staging});
}

void cn_bus_start(uint32_t node, bool bootstrap)
{
	start(node, bootstrap, 0);
}

void cn_bus_start_at(uint32_t node, uint64_t index)
{
	start(node, false, index);
}

static uint32_t list(uint32_t nodes, struct coronet_member *ret)
{
	uint32_t n = 0;

	for (uint32_t id = 1; id <= CN_BUS_STRANGER; id++) {
		if ((nodes & CN_BUS_BIT(id)) != 0) {
			ret[n++] = (struct coronet_member){id, 1};
		}
	}
	return n;
}

static void install(uint32_t nodes, bool quorate)
{
	for (uint32_t id = 1; id <= CN_BUS_NODES; id++) {
		struct coronet_member lists[3][CN_BUS_STRANGER];
		struct cn_bus_node *n = &cn_bus[id];
		struct coronet_view v = {lists[0], lists[1], lists[2], list(nodes, lists[0]),
			list(nodes & ~n->view, lists[1]), list(n->view & ~nodes, lists[2]), quorate,
			true, false};

		if ((nodes & CN_BUS_BIT(id)) != 0) {
			n->view = nodes;
			cn_replica_event(&n->replica,
				&(struct coronet_event){.type = CORONET_VIEW,
					.position = stream.position,
					.view = &v},
				false, stream.now);
		}
	}
}

void cn_bus_view(uint32_t nodes, bool quorate)
{
	stream.position = (struct coronet_position){.ring = stream.position.ring + 1};
	install(nodes, quorate);
}

void cn_bus_view_in_ring(uint32_t nodes)
{
	stream.position.seq++;
	install(nodes, true);
}

void cn_bus_sleep(cn_ns time)
{
	stream.now += time;
	for (uint32_t id = 1; id <= CN_BUS_NODES; id++) {
		if (cn_bus[id].view != 0) {
			(void)cn_replica_tick(&cn_bus[id].replica, stream.now);
		}
	}
}

static void deliver(uint32_t nodes, struct coronet_event e, bool control)
{
	stream.position.seq++;
	e.type = CORONET_MESSAGE;
	e.position = stream.position;
	for (uint32_t id = 1; id <= CN_BUS_NODES; id++) {
		if ((nodes & CN_BUS_BIT(id)) != 0 && cn_bus[id].view != 0) {
			e.own = id == e.sender.node;
			cn_replica_event(&cn_bus[id].replica, &e, control, stream.now);
		}
	}
}

void cn_bus_run(uint32_t n)
{
	for (cn_bus_sleep(0); n != 0 && stream.first != stream.end; n--) {
		struct message m = stream.queue[stream.first++ % QUEUE_CAP];

		deliver(cn_bus[m.sender].view,
			(struct coronet_event){.confirmed = m.safe,
				.sender = {m.sender, 1},
				.data = m.data,
				.len = m.len},
			m.control);
		cn_bus_sleep(0);
	}
}

void cn_bus_inject(uint32_t nodes, uint32_t sender, bool control, const void *data, size_t len)
{
	deliver(nodes, (struct coronet_event){.sender = {sender, 1}, .data = data, .len = len},
		control);
}

void cn_bus_forge(uint32_t nodes, uint32_t sender, const struct cn_replica_msg *m)
{
	uint64_t buf[CN_REPLICA_WIRE_MAX / 8 + 1] = {0};
	size_t len = cn_replica_wire_encode(m, buf);

	cn_bus_inject(nodes, sender, true, buf,
		len + (m->kind == CN_REPLICA_CHUNK ? m->transfer.len : 0));
}

cs_error_t cn_bus_write(uint32_t node, uint64_t value)
{
	return cn_replica_write(&cn_bus[node].replica, &value, sizeof value, NULL);
}

struct coronet_replica_status cn_bus_status(uint32_t node)
{
	struct coronet_replica_status status;

	cn_replica_describe(&cn_bus[node].replica, &status);
	return status;
}
