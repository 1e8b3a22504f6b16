/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hooks of observe.h on the ordered stream and on the events of clients. They give each message
 * an identity that is the same at its sender and at every receiver.
 */
#include "tests/sim/cluster/observe.h"

#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/short_headers.h"
#include "dataplane/totem/pack_wire.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/load_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/sim.h"

#include <stdlib.h>
#include <string.h>

/** Payloads shorter than this cannot tell themselves from others. */
#define UNIQUE_MIN 8u

/* Messages: what they say, and what tells them apart. */

static uint32_t group_number(const struct cn_cpg_wire_name *name)
{
	return name->len < 8 ? 0 : (name->value[6] - '0') * 10u + (name->value[7] - '0');
}

static void read_list(struct cn_sim *s, const struct cn_pack_body *body, struct cn_trace_msg *ret)
{
	struct cn_cpg_wire_joinlist l;
	struct cn_cpg_wire_entry e;
	uint32_t v[2];

	if (cn_cpg_wire_joinlist_decode(body->data, body->len, false, &l) != CN_OK) {
		return;
	}
	ret->what = CN_TRACE_LIST;
	ret->list.first = s->trace.pool.n;
	for (uint32_t i = 0; i < l.count; i++) {
		cn_cpg_wire_entry(&l, i, &e);
		v[0] = e.pid;
		v[1] = group_number(&e.group);
		(void)cn_trace_list(&s->trace, v, 2);
		ret->list.n += 2;
	}
}

/** Reads a message of the cpg service. Returns true if its contents occur once in a run. */
static bool read_cpg(struct cn_sim *s, const struct cn_pack_body *body, uint32_t function,
	struct cn_trace_msg *ret)
{
	struct cn_cpg_wire_proc p;
	struct cn_cpg_wire_mcast m;

	if (function == CN_CPG_FN_MCAST) {
		if (cn_cpg_wire_mcast_decode(body->data, body->len, false, &m) != CN_OK) {
			return false;
		}
		ret->what = CN_TRACE_MCAST;
		ret->group = group_number(&m.group);
		ret->pid = m.pid;
		ret->len = m.len;
		return m.len >= UNIQUE_MIN;
	}
	if (function == CN_CPG_FN_PROCJOIN || function == CN_CPG_FN_PROCLEAVE) {
		if (cn_cpg_wire_proc_decode(body->data, body->len, false, &p) != CN_OK) {
			return false;
		}
		ret->what = function == CN_CPG_FN_PROCJOIN ? CN_TRACE_JOIN : CN_TRACE_LEAVE;
		ret->group = group_number(&p.group);
		ret->pid = p.pid;
		return true;
	}
	if (function == CN_CPG_FN_JOINLIST) {
		read_list(s, body, ret);
	}
	return false;
}

/**
 * Reads a message with a short header. Its number is ignored: group and process are those of the
 * client that is sending it, and receivers find that record by the message's bytes. So X10 notices
 * if engines disagree about a number.
 *
 * @return true if its contents occur once in a run
 */
static bool read_short(
	const struct cn_node *n, const struct cn_short_msg *m, struct cn_trace_msg *ret)
{
	const struct cn_client *c = n->load->turn;

	if (ret->sender == n->id && c != NULL) {
		ret->what = CN_TRACE_MCAST;
		ret->group = c->group;
		ret->pid = c->pid;
	}
	ret->len = m->len;
	return m->len >= UNIQUE_MIN;
}

/** Reads a message about a slow reader, if it is one. */
static void read_lag(const struct cn_pack_body *body, struct cn_trace_msg *ret)
{
	static const uint8_t kinds[] = {[CN_CPG_LAG_SLOW] = CN_TRACE_SLOW,
		[CN_CPG_LAG_READY] = CN_TRACE_READY,
		[CN_CPG_LAG_CAUGHT_UP] = CN_TRACE_CAUGHT_UP};
	struct cn_cpg_wire_lag lag;

	if (cn_cpg_wire_lag_decode(body->data, body->len, false, &lag) == CN_OK) {
		ret->lag = kinds[lag.kind];
		ret->group = group_number(&lag.group);
		ret->pid = lag.pid;
	}
}

/** Index of a message in the trace. like: how often its contents have occurred in this
 * configuration. */
static uint32_t message_index(struct cn_node *n, const uint8_t *data, uint32_t len, uint32_t sender,
	bool safe, struct cn_trace_map *like)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_pack_body body;
	struct cn_exec_header h;
	struct cn_short_msg short_msg;
	/* Beside a member that announces nothing SAFE is AGREED. */
	struct cn_trace_msg msg = {.sender = sender, .safe = safe && n->announced, .len = len};
	bool unique = false;
	uint32_t count;

	msg.id = cn_trace_mix(cn_trace_bytes(0, data, len), sender);
	if (cn_short_decode(data, len, false, &short_msg) == CN_OK) {
		unique = read_short(n, &short_msg, &msg);
	} else if (cn_pack_wire_group_decode(data, len, false, &body) == CN_OK &&
		   (body.groups & CN_PACK_GROUP_A) != 0 &&
		   cn_exec_wire_decode(body.data, body.len, false, &h) == CN_OK) {
		unique = h.service == CN_EXEC_CPG && read_cpg(n->sim, &body, h.function, &msg);
		read_lag(&body, &msg);
	}
	if (!unique) {
		uint32_t conf = t->last_conf[n->proc];
		count = cn_trace_map_get(like, msg.id);
		count = count == CN_TRACE_NONE ? 0 : count + 1;
		cn_trace_map_set(like, msg.id, count);
		msg.id = cn_trace_mix(msg.id, (uint64_t)conf << 32 | count);
	}
	return cn_trace_msg(t, &msg);
}

uint32_t cn_observe_next_message(struct cn_node *n, const uint8_t *data, uint32_t len, bool safe)
{
	uint64_t id = cn_trace_mix(cn_trace_bytes(0, data, len), n->id);
	uint32_t count = cn_trace_map_get(&n->sent_like, id);
	struct cn_trace_map like = {0};
	uint32_t msg;

	if (count != CN_TRACE_NONE) {
		cn_trace_map_set(&like, id, count);
	}
	msg = message_index(n, data, len, n->id, safe, &like);
	cn_trace_map_fini(&like);
	return msg;
}

uint32_t cn_observe_sent(struct cn_node *n, const struct cn_out *out)
{
	uint32_t len = out->head_len + out->body_len;
	uint32_t msg;

	if (n->scratch_cap < len) {
		n->scratch_cap = len * 2;
		n->scratch = realloc(n->scratch, n->scratch_cap);
		cn_assert(n->scratch != NULL);
	}
	if (out->head_len != 0) {
		memcpy(n->scratch, out->head, out->head_len);
	}
	if (out->body_len != 0) {
		memcpy(n->scratch + out->head_len, out->body, out->body_len);
	}
	msg = message_index(n, n->scratch, len, n->id, out->safe, &n->sent_like);
	if (n->settles_offer) {
		cn_observe_offer_sent(&n->sim->trace, msg);
	} else {
		cn_trace_send(&n->sim->trace, n->proc, msg);
		n->sim->trace.msg.at[msg].offer = 0;
	}
	n->sim->cover.mark[CN_MARK_SHORT] += cn_short_is(n->scratch, len);
	if (n->cut && out == n->out[CN_OUT_NORMAL]) {
		n->cut = false;
		n->cut_ends = !n->announced;
		n->sim->trace.msg.at[msg].cut = n->cut_ends;
	}
	return msg;
}

void cn_observe_message(struct cn_node *n, const struct cn_msg *m)
{
	uint32_t msg = message_index(n, m->data, m->len, m->node, m->safe, &n->got_like);
	struct cn_trace_msg *known = &n->sim->trace.msg.at[msg];

	/* A joiner may have missed an interrupted message; then this is the next one of its bytes.
	 */
	if (known->cut && known->delivered && known->frame != m->seq) {
		msg = message_index(n, m->data, m->len, m->node, m->safe, &n->got_like);
		known = &n->sim->trace.msg.at[msg];
	}
	if (!known->delivered) {
		known->delivered = true;
		known->frame = m->seq;
		cn_observe_offer_sent(&n->sim->trace, msg);
	}
	if (known->sent_as_offer && known->safe && !m->safe && n->sim->opt.mode != CN_SIM_CORRUPT) {
		cn_check_fail(&n->sim->check, "X13", CN_TRACE_NONE,
			"node %u delivers the offered SAFE message %u as AGREED", n->id, msg);
	}
	cn_trace_deliver(&n->sim->trace, n->proc, msg, m->seq);
	n->message = msg;
	n->message_data = m->data;
	n->message_len = m->len;
}

void cn_observe_conf(struct cn_node *n, const struct cn_conf_change *c)
{
	cn_trace_conf_change(&n->sim->trace, n->proc, c);
	if (c->kind == CN_CONF_REGULAR) {
		cn_trace_map_fini(&n->sent_like);
		cn_trace_map_fini(&n->got_like);
	}
}

void cn_observe_activate(struct cn_node *n)
{
	(void)cn_trace_add(&n->sim->trace, CN_TR_ACTIVATE, n->proc);
}

/* Events of clients. */

static struct cn_trace_list read_addresses(
	struct cn_trace *t, const struct cn_ipc_cpg_address *a, uint32_t n)
{
	struct cn_trace_list l = {.first = t->pool.n, .n = 2 * n};

	for (uint32_t i = 0; i < n; i++) {
		uint32_t v[2] = {a[i].nodeid, a[i].pid};
		(void)cn_trace_list(t, v, 2);
	}
	return l;
}

static uint32_t name_number(const struct cn_ipc_cpg_name *name)
{
	struct cn_cpg_wire_name w = {.len = name->len};

	memcpy(w.value, name->value, sizeof w.value);
	return group_number(&w);
}

static void event_confchg(struct cn_node *n, uint32_t pid, const uint8_t *body, uint32_t len)
{
	struct cn_trace *t = &n->sim->trace;
	struct cn_event_cpg_confchg c;
	const struct cn_ipc_cpg_address *a = (const void *)(body + sizeof c);
	struct cn_trace_view v;
	struct cn_trace_rec *r;

	cn_assert(len >= sizeof c);
	memcpy(&c, body, sizeof c);
	cn_assert(len == sizeof c + (c.n_members + c.n_left + c.n_joined) * sizeof *a);
	v.group = name_number(&c.group);
	v.members = read_addresses(t, a, c.n_members);
	v.left = read_addresses(t, a + c.n_members, c.n_left);
	v.joined = read_addresses(t, a + c.n_members + c.n_left, c.n_joined);
	*CN_TRACE_PUSH(&t->view) = v;
	r = cn_trace_add(t, CN_TR_VIEW, n->proc);
	r->a = pid;
	r->b = t->view.n - 1;
}

static void event_deliver(struct cn_node *n, uint32_t pid, const uint8_t *body, uint32_t len)
{
	struct cn_event_cpg_deliver d;
	uint32_t payload = len - (uint32_t)sizeof d;
	struct cn_trace_rec *r = cn_trace_add(&n->sim->trace, CN_TR_RECEIVE, n->proc);

	memcpy(&d, body, sizeof d);
	r->a = pid;
	r->c = name_number(&d.group);
	r->msg = n->message;
	/* The payload is the end of the message that is being delivered. */
	r->b = payload > n->message_len ||
	       memcmp(body + sizeof d, n->message_data + n->message_len - payload, payload) != 0 ||
	       n->sim->trace.msg.at[n->message].len != payload ||
	       n->sim->trace.msg.at[n->message].sender != d.nodeid ||
	       n->sim->trace.msg.at[n->message].pid != d.pid;
}

void cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len)
{
	if (type == CN_EVENT_CPG_CONFCHG) {
		event_confchg(n, pid, body, len);
	} else if (type == CN_EVENT_CPG_DELIVER) {
		event_deliver(n, pid, body, len);
	}
}
