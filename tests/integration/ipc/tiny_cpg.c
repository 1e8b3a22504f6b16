/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Process groups of a cluster of one node; see tiny_cpg.h. The lock guards the table of members,
 * which the control thread reads to answer asks; a real engine has a copy instead.
 */
#include "tests/integration/ipc/tiny_cpg.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/** One client. */
struct member {
	struct cn_client *c;
	struct cn_ipc_cpg_name group;
	uint32_t pid;
	bool joined; /**< accepted */
	bool member; /**< ordered */
	bool initial;
	struct cn_event_cpg_partial part; /**< of the part that is offered */
};

/** What was offered last. */
enum kind { NOTHING, JOIN, LEAVE, MCAST, PARTIAL };

struct cn_tiny_cpg {
	const struct cn_client_api *api;
	struct cn_tiny_knobs knobs;
	pthread_mutex_t lock;
	struct member *members; /**< [n] */
	uint32_t n;
	enum kind kind;
	struct member *from;
	uint32_t reason;
	struct cn_out out;
	atomic_uint_fast64_t delivered;
};

struct cn_tiny_cpg *cn_tiny_cpg_new(const struct cn_client_api *api, uint32_t n_clients)
{
	struct cn_tiny_cpg *t = calloc(1, sizeof *t);

	if (t == NULL) {
		return NULL;
	}
	t->api = api;
	t->n = n_clients;
	t->members = calloc(n_clients, sizeof *t->members);
	if (t->members == NULL) {
		free(t);
		return NULL;
	}
	(void)pthread_mutex_init(&t->lock, NULL); /* cannot fail on Linux */
	return t;
}

void cn_tiny_cpg_free(struct cn_tiny_cpg *t)
{
	if (t != NULL) {
		(void)pthread_mutex_destroy(&t->lock); /* nobody holds it */
		free(t->members);
		free(t);
	}
}

struct cn_tiny_knobs *cn_tiny_cpg_knobs(struct cn_tiny_cpg *t)
{
	return &t->knobs;
}

uint64_t cn_tiny_cpg_delivered(struct cn_tiny_cpg *t)
{
	return atomic_load(&t->delivered);
}

static bool same_group(const struct cn_ipc_cpg_name *a, const struct cn_ipc_cpg_name *b)
{
	return a->len == b->len && memcmp(a->value, b->value, a->len) == 0;
}

/* Events. */

static void tell_totem(struct cn_tiny_cpg *t, struct member *m)
{
	const struct cn_event_cpg_totem e = {.nodeid = CN_TINY_NODE, .n_members = 1, .seq = 4};
	const uint32_t node = CN_TINY_NODE;
	uint8_t *at = t->api->event_claim(m->c, CN_EVENT_CPG_TOTEM_CONFCHG, sizeof e + sizeof node);

	if (at != NULL) {
		memcpy(at, &e, sizeof e);
		memcpy(at + sizeof e, &node, sizeof node);
		t->api->event_commit(m->c);
	}
}

/* One change, whole or in events of one address each. */
static void tell_change(struct cn_tiny_cpg *t, struct member *to,
	const struct cn_event_cpg_confchg *head, const struct cn_ipc_cpg_address *list, uint32_t n)
{
	uint32_t first = atomic_load(&t->knobs.split) ? 0 : n;
	uint32_t bytes = first * (uint32_t)sizeof *list;
	uint8_t *at =
		t->api->event_claim(to->c, CN_EVENT_CPG_CONFCHG, (uint32_t)sizeof *head + bytes);

	if (at == NULL) {
		return;
	}
	memcpy(at, head, sizeof *head);
	memcpy(at + sizeof *head, list, bytes);
	t->api->event_commit(to->c);
	for (uint32_t i = first; i < n; i++) {
		const struct cn_event_cpg_more more = {.n = 1, .left = n - i - 1};

		at = t->api->event_claim(
			to->c, CN_EVENT_CPG_CONFCHG_MORE, sizeof more + sizeof *list);
		if (at == NULL) {
			return;
		}
		memcpy(at, &more, sizeof more);
		memcpy(at + sizeof more, &list[i], sizeof *list);
		t->api->event_commit(to->c);
	}
}

static void change(struct cn_tiny_cpg *t, struct member *who, uint32_t reason, bool join)
{
	struct cn_event_cpg_confchg head = {
		.group = who->group, .n_left = join ? 0 : 1, .n_joined = join ? 1 : 0};
	struct cn_ipc_cpg_address *list = calloc(t->n + 1, sizeof *list);

	cn_assert(list != NULL);
	for (uint32_t i = 0; i < t->n; i++) {
		struct member *m = &t->members[i];
		if (m->member && same_group(&m->group, &who->group) && (join || m != who)) {
			list[head.n_members++] =
				(struct cn_ipc_cpg_address){.nodeid = CN_TINY_NODE, .pid = m->pid};
		}
	}
	list[head.n_members] = (struct cn_ipc_cpg_address){
		.nodeid = CN_TINY_NODE, .pid = who->pid, .reason = reason};
	for (uint32_t i = 0; i < t->n; i++) {
		struct member *m = &t->members[i];
		if (m->member && same_group(&m->group, &who->group)) {
			tell_change(t, m, &head, list, head.n_members + 1);
		}
	}
	free(list);
}

static void deliver(struct cn_tiny_cpg *t, uint16_t type, const void *head, uint32_t head_len)
{
	for (uint32_t i = 0; i < t->n; i++) {
		struct member *m = &t->members[i];
		uint8_t *at;

		if (!m->member || !same_group(&m->group, &t->from->group)) {
			continue;
		}
		at = t->api->event_claim(m->c, type, head_len + t->out.body_len);
		if (at != NULL) {
			memcpy(at, head, head_len);
			if (t->out.body_len != 0) {
				memcpy(at + head_len, t->out.body, t->out.body_len);
			}
			t->api->event_commit(m->c);
		}
	}
	atomic_fetch_add(&t->delivered, 1);
}

void cn_tiny_cpg_deliver(struct cn_tiny_cpg *t)
{
	struct member *m = t->from;

	(void)pthread_mutex_lock(&t->lock);
	if (t->kind == JOIN) {
		m->member = true;
		change(t, m, 1, true);
		if (m->initial) {
			tell_totem(t, m);
		}
	} else if (t->kind == LEAVE) {
		change(t, m, t->reason, false);
		m->member = false;
		m->joined = false;
	} else if (t->kind == MCAST) {
		struct cn_event_cpg_deliver d = {
			.nodeid = CN_TINY_NODE, .pid = m->pid, .group = m->group};
		deliver(t, CN_EVENT_CPG_DELIVER, &d, sizeof d);
	} else if (t->kind == PARTIAL) {
		deliver(t, CN_EVENT_CPG_PARTIAL_DELIVER, &m->part, sizeof m->part);
	}
	t->kind = NOTHING;
	(void)pthread_mutex_unlock(&t->lock);
}

/* Requests. */

static int opened(void *svc, struct cn_client *c)
{
	struct cn_tiny_cpg *t = svc;

	if (atomic_load(&t->knobs.refuse)) {
		return -11; /* EAGAIN */
	}
	for (uint32_t i = 0; i < t->n; i++) {
		if (t->members[i].c == NULL) {
			(void)pthread_mutex_lock(&t->lock);
			t->members[i] = (struct member){.c = c, .pid = t->api->pid(c)};
			(void)pthread_mutex_unlock(&t->lock);
			t->api->set(c, &t->members[i]);
			return 0;
		}
	}
	return -12; /* ENOMEM */
}

static enum cn_take answer(struct cn_tiny_cpg *t, struct member *m, uint32_t error)
{
	t->api->reply(m->c, error, NULL, 0);
	return error == CN_CS_OK ? CN_TAKE_SEND : CN_TAKE_DONE;
}

static enum cn_take on_join(struct cn_tiny_cpg *t, struct member *m, const struct cn_request *r)
{
	struct cn_req_cpg_join body;

	if (r->len != sizeof body) {
		return CN_TAKE_BAD;
	}
	memcpy(&body, r->body, sizeof body);
	if (body.group.len > CN_REQ_CPG_NAME_MAX) {
		return CN_TAKE_BAD;
	}
	if (m->joined) {
		return answer(t, m, CN_CS_EXIST);
	}
	m->joined = true;
	m->group = body.group;
	m->initial = (body.flags & 1u) != 0;
	return answer(t, m, CN_CS_OK);
}

static enum cn_take on_partial(struct cn_tiny_cpg *t, struct member *m, const struct cn_request *r)
{
	struct cn_req_cpg_partial body;

	if (r->len < sizeof body) {
		return CN_TAKE_BAD;
	}
	memcpy(&body, r->body, sizeof body);
	if (atomic_exchange(&t->knobs.part_again, false)) {
		return answer(t, m, CN_CS_TRY_AGAIN);
	}
	if (body.part != CN_IPC_CPG_FIRST && atomic_load(&t->knobs.interrupt)) {
		return answer(t, m, CN_CS_INTERRUPT);
	}
	return answer(t, m, m->joined ? CN_CS_OK : CN_CS_NOT_EXIST);
}

static enum cn_take request(void *svc, struct cn_client *c, const struct cn_request *r)
{
	struct cn_tiny_cpg *t = svc;
	struct member *m = t->api->get(c);
	const struct cn_rep_cpg_local local = {.nodeid = CN_TINY_NODE};

	switch ((enum cn_req_cpg)r->type) {
	case CN_REQ_CPG_JOIN:
		return on_join(t, m, r);
	case CN_REQ_CPG_LEAVE:
		return answer(t, m, m->joined ? CN_CS_OK : CN_CS_NOT_EXIST);
	case CN_REQ_CPG_FINALIZE:
		(void)answer(t, m, CN_CS_OK);
		return CN_TAKE_DONE;
	case CN_REQ_CPG_LOCAL_GET:
		t->api->reply(c, CN_CS_OK, &local, sizeof local);
		return CN_TAKE_DONE;
	case CN_REQ_CPG_MCAST:
		return r->len > CN_REQ_CPG_PAYLOAD_MAX ? CN_TAKE_BAD
		       : m->joined                     ? CN_TAKE_SEND
						       : CN_TAKE_DONE;
	case CN_REQ_CPG_PARTIAL_MCAST:
		return on_partial(t, m, r);
	case CN_REQ_CPG_BARRIER: /* the poller handles it */
	default:
		return CN_TAKE_BAD;
	}
}

static const struct cn_out *outgoing(void *svc, struct cn_client *c, const struct cn_request *r)
{
	struct cn_tiny_cpg *t = svc;
	struct member *m = t->api->get(c);

	t->from = m;
	t->out = (struct cn_out){.head = (const uint8_t *)"tiny", .head_len = 4};
	if (r->type == CN_REQ_CPG_JOIN && m->joined && !m->member) {
		t->kind = JOIN;
	} else if (r->type == CN_REQ_CPG_LEAVE && m->member) {
		t->kind = LEAVE;
		t->reason = 2;
	} else if (r->type == CN_REQ_CPG_MCAST && m->member && r->len <= CN_REQ_CPG_PAYLOAD_MAX) {
		t->kind = MCAST;
		t->out.body = r->body;
		t->out.body_len = r->len;
		t->out.safe = r->flags == 3;
	} else if (r->type == CN_REQ_CPG_PARTIAL_MCAST && m->member &&
		   r->len >= sizeof(struct cn_req_cpg_partial) &&
		   r->len <= CN_REQ_CPG_PAYLOAD_MAX + sizeof(struct cn_req_cpg_partial)) {
		struct cn_req_cpg_partial body;

		memcpy(&body, r->body, sizeof body);
		m->part = (struct cn_event_cpg_partial){.nodeid = CN_TINY_NODE,
			.pid = m->pid,
			.part = body.part,
			.msg_len = body.msg_len,
			.group = m->group};
		t->kind = PARTIAL;
		t->out.body = r->body + sizeof body;
		t->out.body_len = r->len - (uint32_t)sizeof body;
	} else {
		return NULL;
	}
	return &t->out;
}

static void sent(void *svc, struct cn_client *c, const struct cn_request *r)
{
	(void)svc;
	(void)c;
	(void)r;
}

static const struct cn_out *farewell(void *svc, struct cn_client *c)
{
	struct cn_tiny_cpg *t = svc;
	struct member *m = t->api->get(c);

	if (!m->member) {
		return NULL;
	}
	t->kind = LEAVE;
	t->from = m;
	t->reason = 5;
	t->out = (struct cn_out){.head = (const uint8_t *)"tiny", .head_len = 4};
	return &t->out;
}

static void closed(void *svc, struct cn_client *c)
{
	struct cn_tiny_cpg *t = svc;
	struct member *m = t->api->get(c);

	(void)pthread_mutex_lock(&t->lock);
	*m = (struct member){0};
	(void)pthread_mutex_unlock(&t->lock);
}

const struct cn_client_ops cn_tiny_cpg_ops = {
	.opened = opened,
	.request = request,
	.outgoing = outgoing,
	.sent = sent,
	.farewell = farewell,
	.closed = closed,
};

/* Asks. */

static uint32_t list(struct cn_tiny_cpg *t, const struct cn_ipc_cpg_name *group,
	struct cn_rep_cpg_membership *ret)
{
	ret->n = 0;
	ret->total = 0;
	for (uint32_t i = 0; i < t->n; i++) {
		const struct member *m = &t->members[i];
		if (m->member && same_group(&m->group, group)) {
			ret->total++;
			if (ret->n < CN_ASK_CPG_MEMBERS_MAX) {
				ret->members[ret->n++] = (struct cn_ipc_cpg_address){
					.nodeid = CN_TINY_NODE, .pid = m->pid};
			}
		}
	}
	return (uint32_t)(offsetof(struct cn_rep_cpg_membership, members) +
			  ret->n * sizeof ret->members[0]);
}

/* The id of an iteration is the place of its next entry, plus one; an entry a member. */
static uint64_t iterate(struct cn_tiny_cpg *t, uint64_t id, struct cn_rep_cpg_iter_next *ret)
{
	ret->n = 0;
	while (id - 1 < t->n && ret->n < CN_ASK_CPG_ENTRIES_MAX) {
		const struct member *m = &t->members[id - 1];

		id++;
		if (m->member) {
			ret->entries[ret->n++] = (struct cn_ipc_cpg_entry){
				.group = m->group, .nodeid = CN_TINY_NODE, .pid = m->pid};
		}
	}
	return id;
}

void cn_tiny_cpg_ask(struct cn_tiny_cpg *t, uint16_t type, const void *body, uint32_t len,
	void (*reply)(void *env, uint32_t error, const void *data, uint32_t len), void *env)
{
	static uint64_t at; /* one iteration at a time is enough */
	const struct cn_rep_cpg_iter_init init = {.id = 1};
	static struct cn_rep_cpg_membership members;
	static struct cn_rep_cpg_iter_next next;
	struct cn_ask_cpg_membership ask;
	uint32_t n;

	(void)pthread_mutex_lock(&t->lock);
	if (type == CN_ASK_CPG_MEMBERSHIP && len == sizeof ask) {
		memcpy(&ask, body, sizeof ask);
		n = list(t, &ask.group, &members);
		reply(env, CN_CS_OK, &members, n);
	} else if (type == CN_ASK_CPG_ITER_INIT && len == sizeof(struct cn_ask_cpg_iter_init)) {
		at = 1;
		reply(env, CN_CS_OK, &init, sizeof init);
	} else if (type == CN_ASK_CPG_ITER_NEXT && len == sizeof(struct cn_ask_cpg_iter)) {
		at = iterate(t, at, &next);
		reply(env, CN_CS_OK, &next, sizeof next);
	} else if (type == CN_ASK_CPG_ITER_FINALIZE && len == sizeof(struct cn_ask_cpg_iter)) {
		reply(env, CN_CS_OK, NULL, 0);
	} else {
		reply(env, CN_CS_INVALID_PARAM, NULL, 0);
	}
	(void)pthread_mutex_unlock(&t->lock);
}
