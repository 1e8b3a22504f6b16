/* SPDX-License-Identifier: BSD-3-Clause */
/* Three cpg engines with direct datagrams; see direct_fixture.h. */
#include "tests/unit/cpg/direct_fixture.h"

struct direct_fixture direct;

static uint32_t longest(void *env)
{
	(void)env;
	return CN_DIRECT_WIRE_LEN + DIRECT_LONGEST + 7; /* the engine rounds down */
}

static void send_packet(void *env, const struct cn_out *body, const uint32_t *to, uint32_t n)
{
	(void)env;
	direct.sent = (struct direct_packet){.len = body->head_len + body->body_len};
	cn_assert(direct.sent.len <= sizeof direct.sent.body);
	memcpy(direct.sent.body, body->head, body->head_len);
	memcpy(direct.sent.body + body->head_len, body->body, body->body_len);
	for (uint32_t i = 0; i < n; i++) {
		cn_assert(to[i] >= 1 && to[i] <= DIRECT_NODES);
		direct.sent.to |= 1U << to[i];
	}
	direct.n_sent++;
}

void direct_new_ring(void)
{
	direct.order = (struct cn_order){.ring = direct.order.ring + 4};
	bed_view(direct.node, DIRECT_NODES, direct.order.ring, true);
	for (const struct bed_node *b = direct.node; b < direct.node + DIRECT_NODES; b++) {
		b->engine->short_headers->start(b->e);
		b->engine->progress->start(b->e);
		b->engine->direct->start(b->e);
		b->engine->order->settled(b->e);
	}
}

static void order(struct bed_msg m)
{
	direct.order.seq += 2;
	bed_deliver_all(direct.node, DIRECT_NODES, &m);
}

void direct_join(uint32_t node, uint32_t pid)
{
	struct cn_client *c = bed_attach(&direct.node[node - 1], pid);
	struct bed_msg m;
	uint32_t joined = bed_join(c, "g", CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS, &m);
	enum cn_take taken = bed_request(c, CN_REQ_NATIVE_OPTIONS, CN_NATIVE_WANTS_DIRECT, "", 0);

	cn_assert(joined == CN_CS_OK && taken == CN_TAKE_DONE);
	order(m);
	direct.member[node][pid] = c;
}

void direct_leave(uint32_t node, uint32_t pid)
{
	order(bed_detach(direct.member[node][pid]));
	direct.member[node][pid] = NULL;
}

enum cn_verdict direct_receive(uint32_t node, struct direct_packet p, bool foreign)
{
	const struct bed_node *b = &direct.node[node - 1];
	const struct cn_frame body = {.data = p.body, .len = p.len, .total = p.len};

	for (uint32_t pid = 0; pid < DIRECT_PIDS; pid++) {
		if (direct.member[node][pid] != NULL) {
			direct.member[node][pid]->log.len = 0;
		}
	}
	return b->engine->direct->packet(b->e, &body, 1, foreign);
}

static bool has_room(void *env)
{
	(void)env;
	return !direct.full;
}

static void stalled(void *env, uint32_t node)
{
	(void)env;
	direct.stalled = node;
}

void direct_open(void)
{
	memset(&direct, 0, sizeof direct);
	for (uint32_t i = 0; i < DIRECT_NODES; i++) {
		struct bed_node *b = &direct.node[i];

		bed_open(b, i + 1);
		b->engine->order->attach(b->e, &direct.order);
		b->engine->direct->attach(b->e, &(struct cn_direct_link){.longest = longest,
							.has_room = has_room,
							.send = send_packet,
							.stalled = stalled});
	}
	direct_new_ring();
	for (uint32_t node = 1; node <= DIRECT_NODES; node++) {
		direct_join(node, 1);
	}
}

void direct_close(void)
{
	for (uint32_t i = 0; i < (DIRECT_NODES + 1) * DIRECT_PIDS; i++) {
		if (direct.member[i / DIRECT_PIDS][i % DIRECT_PIDS] != NULL) {
			direct_leave(i / DIRECT_PIDS, i % DIRECT_PIDS);
		}
	}
	for (uint32_t i = 0; i < DIRECT_NODES; i++) {
		bed_close(&direct.node[i]);
	}
}
