/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the ordered stream as members that lie make it. The input is a list of steps for one
 * node with synchronisation and the cpg engine: configuration changes, its own messages as they go
 * into frames or stay half in them, service lists, barriers and group messages in anybody's name,
 * and what its clients ask for. Nothing that others say may break what we assert.
 */
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "ipc-shm/proto/native.h"
#include "rings/base/bytes.h"
#include "rings/base/hash.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/cpg/bed.h"

#include <stdlib.h>
#include <string.h>

/** Nodes that there may be, clients of ours. */
#define NODES   4u
#define CLIENTS 3u
/** What we announce, and what others may. */
#define FEATURES (CN_FEATURE_SAFE | CN_FEATURE_RESTART | CN_FEATURE_SHORT_HEADERS)

/** One run. */
struct world {
	struct bed_node b;
	struct cn_sync *s;
	uint64_t seq;    /**< of the ring */
	bool is_sending; /**< an own message is half in frames */
	struct cn_client *c[CLIENTS];
};

static void core_done(void *env, const struct cn_limits *l)
{
	struct world *w = env;

	(void)l;
	w->b.engine->backpressure->clients->start(w->b.e);
}

static void core_gate(void *env, bool closed)
{
	(void)env;
	(void)closed;
}

static const struct cn_sync_ops sync_ops = {.done = core_done, .gate = core_gate};

/** A message comes in the order, in the name of a node. */
static void deliver(struct world *w, uint32_t from, const void *data, uint32_t len)
{
	uint8_t *copy = malloc(len + (len == 0)); /* exactly that long: a read behind it is seen */
	struct cn_msg m = {.data = copy, .len = len, .node = from};

	if (copy == NULL) {
		return;
	}
	memcpy(copy, data, len);
	bed_ready(&w->b);
	cn_sync_message(w->s, &m);
	cn_sync_check(w->s);
	free(copy);
}

/** Members by bits, ourselves always. */
static void change(struct world *w, uint8_t members, uint8_t trans)
{
	static struct cn_conf_change c;

	for (uint32_t kind = 0; kind < 2; kind++) {
		uint8_t bits = kind == 0 ? trans : members;
		memset(&c, 0, sizeof c);
		c.kind = kind == 0 ? CN_CONF_TRANSITIONAL : CN_CONF_REGULAR;
		c.ring = (struct cn_ring_id){.rep = 1, .seq = w->seq + 4};
		for (uint32_t i = 0; i < NODES; i++) {
			if (i == 0 || (bits >> i & 1) != 0) {
				c.members[c.n_members++] = i + 1;
			}
		}
		bed_ready(&w->b);
		cn_sync_conf_change(w->s, &c);
		cn_sync_check(w->s);
	}
	w->seq += 4;
}

/** Our next message begins to go into frames, or the half of one that is left follows. */
static void send(struct world *w, bool half)
{
	const struct cn_out *out = cn_sync_next(w->s);
	uint8_t *data;
	uint32_t len;

	if (out == NULL) {
		return;
	}
	if (half && !w->is_sending) {
		w->is_sending = true;
		return;
	}
	w->is_sending = false;
	len = out->head_len + out->body_len;
	data = malloc(len);
	if (data == NULL) {
		return;
	}
	memcpy(data, out->head, out->head_len);
	if (out->body_len != 0) {
		memcpy(data + out->head_len, out->body, out->body_len);
	}
	cn_sync_sent(w->s);
	deliver(w, 1, data, len);
	free(data);
}

static void sync_message(struct world *w, uint32_t from, enum cn_sync_kind kind, uint8_t services)
{
	struct cn_sync_msg m = {
		.kind = kind, .ring = {.rep = 1, .seq = w->seq}, .services = services};
	uint8_t buf[1024];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_SYNC);

	len += cn_sync_wire_encode(&m, buf + len, sizeof buf - len);
	deliver(w, from, buf, (uint32_t)len);
}

static void announce(struct world *w, uint32_t from, uint8_t size)
{
	struct cn_announce a = {.version = 2,
		.features = size % 4 != 3 ? FEATURES : CN_FEATURE_SAFE,
		.window = size + 1u,
		.rx_frames = size + 1u};
	uint8_t buf[128];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);

	len += cn_sync_wire_announce_encode(&a, buf + len, sizeof buf - len);
	deliver(w, from, buf, (uint32_t)len);
}

static struct cn_cpg_wire_name group(uint8_t g)
{
	struct cn_cpg_wire_name n = {.len = 1u + g % 2};

	n.value[0] = (uint8_t)('a' + g / 2 % 3);
	n.value[1] = n.len == 2 ? 'x' : 0;
	return n;
}

/** A message of the engine: a join, a leave, a list of n processes, a message or a part of one. */
static void cpg_message(struct world *w, uint32_t from, uint8_t what, uint8_t g, uint8_t pid)
{
	struct cn_cpg_wire_proc proc = {.group = group(g), .pid = pid % 8u, .reason = pid % 7u};
	struct cn_cpg_wire_mcast m = {.group = group(g),
		.pid = pid % 8u,
		.nodeid = from,
		.part = what % 8u >= 5 ? what % 8u - 4u : 0,
		.len = 1,
		.msg_len = 1};
	uint8_t buf[CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN + 16 * CN_CPG_WIRE_ENTRY_LEN + 1];
	size_t at = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);
	uint32_t n = 1u + what / 16u;

	if (what % 8 < 2) {
		at += cn_cpg_wire_proc_encode(
			what % 8 == 0 ? CN_CPG_FN_PROCJOIN : CN_CPG_FN_PROCLEAVE, &proc, buf + at,
			sizeof buf - at);
	} else if (what % 8 == 2) {
		at += cn_cpg_wire_joinlist_encode(n, buf + at, sizeof buf - at);
		for (uint32_t i = 0; i < n; i++) {
			struct cn_cpg_wire_entry e = {
				.pid = (pid + i) % 8u, .group = group((uint8_t)(g + i))};
			at += cn_cpg_wire_entry_encode(&e, buf + at, sizeof buf - at);
		}
	} else {
		at += cn_cpg_wire_mcast_encode(&m, buf + at, sizeof buf - at);
		buf[at++] = pid;
	}
	deliver(w, from, buf, (uint32_t)at);
}

/** A message about a slow reader; also of kinds that do not exist. */
static void lag_message(struct world *w, uint32_t from, uint8_t g, uint8_t pid)
{
	struct cn_cpg_wire_lag lag = {.group = group(g), .pid = pid % 8u, .kind = pid / 8u % 5u};
	uint8_t buf[CN_CPG_PREFIX + CN_CPG_WIRE_LAG_LEN];
	size_t at = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);

	at += cn_cpg_wire_lag_encode(&lag, buf + at, sizeof buf - at);
	deliver(w, from, buf, (uint32_t)at);
}

/** A message with a short header: of any part and length, and mostly with a check that can match.
 */
static void short_message(struct world *w, uint32_t from, uint8_t what, uint8_t g, uint8_t pid)
{
	struct cn_cpg_wire_name name = group(g % 8u);
	struct cn_short_msg m = {.number = g / 8u == 31 ? UINT16_MAX : g / 8u % 8u,
		.check = (uint16_t)(cn_hash32(name.value, name.len) ^ pid % 8u),
		.part = what % 5u,
		.msg_len = pid / 8u % 4u};
	uint8_t buf[CN_SHORT_PART_LEN + 4] = {0};
	uint32_t len = cn_short_encode(&m, buf);

	deliver(w, from, buf, len + pid / 32u - 3); /* also truncated */
}

/** A client of ours comes, goes, joins, leaves or sends; what it sends comes in the order. */
static void client(struct world *w, uint8_t what, uint8_t g)
{
	struct cn_client **c = &w->c[what / 8u % CLIENTS];
	const char names[][2] = {"a", "b", "c"};
	struct bed_msg m = {0};

	if (*c == NULL) {
		*c = bed_attach(&w->b, 1u + what / 64u);
		return;
	}
	switch (what % 8) {
	case 0:
		m = bed_detach(*c);
		*c = NULL;
		break;
	case 1:
		(void)bed_join(*c, names[g % 3], g & 1, &m); /* whatever it is answered */
		break;
	case 2:
		(void)bed_join(*c, names[g % 3],
			CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS | (g & 1),
			&m); /* likewise */
		break;
	case 6: /* any kind and guarantee */
		if (!(*c)->held && bed_request(*c, CN_REQ_CPG_MCAST, 0, "x", 1) == CN_TAKE_SEND) {
			m = bed_outgoing(*c, CN_REQ_CPG_MCAST, (uint16_t)(g * 257u), "x", 1);
		}
		break;
	case 3:
		(void)bed_leave(*c, &m); /* likewise */
		break;
	case 7:
		m = bed_report(*c, (enum cn_lag)(g % 3));
		break;
	default:
		m = (*c)->held ? m : bed_mcast(*c, "x");
		break;
	}
	if (m.data != NULL) {
		deliver(w, 1, m.data, m.len);
		bed_free(&m);
	}
}

/** One step. @return false: the input is at its end */
static bool step(struct world *w, struct cn_rd *r)
{
	uint8_t what = cn_rd_u8(r);
	uint8_t a = cn_rd_u8(r);
	uint8_t b = cn_rd_u8(r);
	uint8_t c = cn_rd_u8(r);
	static const uint8_t names[] = {1, 1, 1, 2, 2, 3, 4, 5}; /* 5 is never a member */
	uint32_t from = names[a % CN_ARRAY_LEN(names)];

	if (!cn_rd_ok(r)) {
		return false;
	}
	switch (what % 16) {
	case 0:
		if (c % 4 == 0) {
			change(w, a & b, b & c); /* mostly few members: more gets done */
		}
		break;
	case 1:
	case 2:
	case 3:
		send(w, a % 2 == 0);
		break;
	case 4:
		sync_message(w, from, CN_SYNC_BUILD, b % 4 != 0 ? 1u << CN_SERVICE_CPG : b);
		break;
	case 5:
	case 6:
		sync_message(w, from, CN_SYNC_BARRIER, 0);
		break;
	case 7:
		announce(w, from, b);
		break;
	case 8:
		w->seq -= b % 2 * 4; /* what comes next is of the ring before */
		sync_message(w, from, c % 2 == 0 ? CN_SYNC_BUILD : CN_SYNC_BARRIER, b);
		w->seq += b % 2 * 4;
		break;
	case 9:
	case 10:
		client(w, a, b);
		break;
	case 14:
		short_message(w, from, what / 16u, b, c);
		break;
	case 15:
		lag_message(w, from, b, c);
		break;
	default:
		cpg_message(w, from, (uint8_t)(what / 16u * 16u + a / 8u % 16u), b, c);
		break;
	}
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_rd r = cn_rd_init(data, size, false);
	struct cn_sync_conf conf = {.size = sizeof conf,
		.me = 1,
		.corosync = {.window_size = 50, .max_messages = 17},
		.features = FEATURES,
		.window = 400,
		.rx_capacity = 300};
	struct cn_sync_service service;
	struct world w = {0};
	void *mem = malloc(cn_sync_size());

	if (mem == NULL) {
		return 0;
	}
	bed_open(&w.b, 1);
	service = (struct cn_sync_service){.engine = w.b.engine, .e = w.b.e};
	w.s = cn_sync_init(mem, &conf, &service, 1, &sync_ops, &w);
	change(&w, 1, 0);
	while (step(&w, &r)) {
	}
	for (uint32_t i = 0; i < CLIENTS; i++) {
		if (w.c[i] != NULL) {
			struct bed_msg m = bed_detach(w.c[i]);
			bed_free(&m);
		}
	}
	bed_close(&w.b);
	free(mem);
	return 0;
}
