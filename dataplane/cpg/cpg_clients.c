/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Local clients of cpg: their requests and events. A request is handled when it arrives (answered,
 * or refused) and again when its turn to be sent comes. The client's memory may have changed in
 * between, so both times it is read from scratch, and what must not change is kept here.
 */
#include "dataplane/cpg/cpg.h"

#include "dataplane/cpg/cpg_backpressure.h"
#include "dataplane/cpg/cpg_reports.h"
#include "ipc-shm/proto/compact.h"
#include "ipc-shm/proto/native.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <string.h>

/** CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF */
#define FLAG_INITIAL_TOTEM 1u

static struct cn_cpg_client *client_of(struct cn_cpg *e, struct cn_client *c)
{
	return e->host->clients->get(c);
}

static void answer(struct cn_cpg *e, struct cn_client *c, enum cn_cs error)
{
	e->host->clients->reply(c, error, NULL, 0);
}

static bool same_name(const struct cn_cpg_wire_name *a, const struct cn_cpg_wire_name *b)
{
	return a->len == b->len && memcmp(a->value, b->value, a->len) == 0;
}

/* Coming and going. */

static int opened(void *svc, struct cn_client *client)
{
	struct cn_cpg *e = svc;
	struct cn_cpg_client *c;

	if (!cn_list_empty(&e->free_clients)) {
		c = CN_CONTAINER_OF(e->free_clients.next, struct cn_cpg_client, all);
		cn_list_del(&c->all);
	} else {
		c = cn_cpg_groups_take(&e->groups, sizeof *c);
	}
	if (c == NULL) {
		return -ENOMEM;
	}
	memset(c, 0, sizeof *c);
	c->client = client;
	cn_list_init(&c->in_group);
	cn_list_init(&c->in_held);
	cn_list_init(&c->all);
	cn_cpg_progress_open(&c->progress);
	cn_list_add_tail(&e->clients, &c->all);
	e->host->clients->set(client, c);
	return 0;
}

static void unjoin(struct cn_cpg *e, struct cn_cpg_client *c)
{
	if (c->state == CN_CPG_UNJOINED) {
		return;
	}
	cn_list_del(&c->in_group);
	c->state = CN_CPG_UNJOINED;
	c->group = NULL;
	c->number = 0;
	c->chain = false;
	c->chain_waits = false;
	e->n_joined--;
	e->n_native -= c->native.on;
	c->native = (struct cn_cpg_native){0};
	cn_cpg_progress_unjoin(&c->progress);
}

static void forget(struct cn_cpg *e, struct cn_cpg_client *c)
{
	struct cn_cpg_group *g = c->group;

	unjoin(e, c);
	if (g != NULL) {
		cn_cpg_groups_drop(&e->groups, g);
	}
	cn_list_del(&c->all);
	cn_list_add_tail(&e->free_clients, &c->all);
}

static void closed(void *svc, struct cn_client *client)
{
	struct cn_cpg *e = svc;
	struct cn_cpg_client *c = client_of(e, client);

	e->host->clients->set(client, NULL);
	c->client = NULL;
	cn_list_del(&c->in_held);
	if (c->state == CN_CPG_JOIN_STARTED && c->join_sent) {
		/* It becomes the first, as its join comes back ahead of that of the process's next.
		 */
		cn_list_del(&c->all);
		cn_list_add_tail(e->clients.next, &c->all);
	} else {
		forget(e, c);
	}
}

/* Requests as they arrive. */

/**
 * Finds another local handle of the same process that is in the same group, or is joining or
 * leaving it. The pid that a client gives is only a name: it grants nothing, and can be in use
 * once.
 */
static const struct cn_cpg_client *same_process(const struct cn_cpg *e,
	const struct cn_cpg_client *c, const struct cn_cpg_wire_name *name, uint32_t pid)
{
	CN_LIST_FOREACH (const struct cn_cpg_client, o, &e->clients, all) {
		if (o != c && o->client != NULL && o->pid == pid && o->state != CN_CPG_UNJOINED &&
			same_name(&o->name, name)) {
			return o;
		}
	}
	return NULL;
}

/**
 * A process that has finalized one handle may join with the next at once, and so may a new process
 * that got the id of a dead one; they only have to wait.
 */
static bool is_going(const struct cn_cpg *e, const struct cn_cpg_client *c)
{
	return c->state == CN_CPG_LEAVE_STARTED || c->finalizing || c->farewell_sent ||
	       e->host->clients->gone(c->client);
}

static enum cn_cs try_join(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_req_cpg_join *r)
{
	struct cn_cpg_wire_name name = {.len = r->group.len};
	bool native = (r->flags & CN_REQ_CPG_JOIN_NATIVE) != 0;
	const struct cn_cpg_client *other;

	if (native && (r->flags & CN_REQ_CPG_JOIN_CONFIGS) == 0) {
		return CN_CS_VERSION;
	}
	if (name.len > CN_CPG_NAME_MAX) {
		return CN_CS_NAME_TOO_LONG;
	}
	memcpy(name.value, r->group.value, name.len);
	if (c->state == CN_CPG_LEAVE_STARTED) {
		return CN_CS_TRY_AGAIN;
	}
	if (c->state != CN_CPG_UNJOINED) {
		return CN_CS_EXIST;
	}
	other = same_process(e, c, &name, r->pid);
	if (other != NULL) {
		return is_going(e, other) ? CN_CS_TRY_AGAIN : CN_CS_EXIST;
	}
	if (e->syncing && !native) {
		return CN_CS_TRY_AGAIN;
	}
	if (e->n_joined >= CN_CPG_LOCAL_MAX) {
		return CN_CS_NO_RESOURCES;
	}
	c->state = CN_CPG_JOIN_STARTED;
	c->join_sent = false;
	c->leave_sent = false;
	c->name = name;
	c->pid = r->pid;
	c->initial_totem = (r->flags & FLAG_INITIAL_TOTEM) != 0;
	c->native.on = native;
	e->n_joined++;
	e->n_native += native;
	return CN_CS_OK;
}

/** The names of dlm_controld's groups begin so. */
#define DLM_PREFIX "dlm:"

static bool is_of_dlm(const struct cn_ipc_cpg_name *group)
{
	return group->len >= strlen(DLM_PREFIX) &&
	       memcmp(group->value, DLM_PREFIX, strlen(DLM_PREFIX)) == 0;
}

/** A program of libcpg, such as dlm_controld, may be unable to merge a group that it has joined
 * alone. Its join waits for a merge that is about to come, and for that ring's synchronisation.
 * Only dlm's waits out a long hold-down: it has no timeout, and would hang on all nodes. */
static bool defers_join(
	const struct cn_cpg *e, const struct cn_cpg_client *c, const struct cn_req_cpg_join *r)
{
	if (e->order == NULL || c->state != CN_CPG_UNJOINED ||
		(r->flags & CN_REQ_CPG_JOIN_NATIVE) != 0) {
		return false;
	}
	return (e->order->awaits_merge && (!e->order->merge_is_late || is_of_dlm(&r->group))) ||
	       (c->join_deferred && e->syncing);
}

static enum cn_take request_join(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	struct cn_rep_native_join joined = {.local = {.nodeid = e->host->node}};
	struct cn_req_cpg_join join;
	enum cn_cs cs;

	if (r->len != sizeof join) {
		return CN_TAKE_BAD;
	}
	memcpy(&join, r->body, sizeof join);
	c->join_deferred = defers_join(e, c, &join);
	if (c->join_deferred) {
		return e->host->clients->gone(c->client) ? CN_TAKE_DONE : CN_TAKE_WAIT;
	}
	cs = try_join(e, c, &join);
	if (cs == CN_CS_OK) {
		c->compact = (r->flags & CN_REQ_CPG_COMPACT) != 0 &&
			     c->name.len <= CN_EVENT_CPG_COMPACT_NAME_MAX;
	}
	if (cs == CN_CS_OK && c->native.on) {
		e->host->clients->reply(c->client, cs, &joined, sizeof joined);
	} else {
		answer(e, c->client, cs);
	}
	return cs == CN_CS_OK ? CN_TAKE_SEND : CN_TAKE_DONE;
}

static enum cn_take request_leave(struct cn_cpg *e, struct cn_cpg_client *c)
{
	if (c->state == CN_CPG_UNJOINED || c->state == CN_CPG_LEAVE_STARTED) {
		answer(e, c->client, CN_CS_NOT_EXIST);
		return CN_TAKE_DONE;
	}
	if (e->syncing) {
		answer(e, c->client, CN_CS_TRY_AGAIN);
		return CN_TAKE_DONE;
	}
	if (c->state == CN_CPG_JOIN_STARTED) {
		return CN_TAKE_WAIT;
	}
	c->state = CN_CPG_LEAVE_STARTED;
	answer(e, c->client, CN_CS_OK);
	return CN_TAKE_SEND;
}

static bool may_send(const struct cn_cpg_client *c)
{
	return c->state == CN_CPG_JOIN_STARTED || c->state == CN_CPG_JOINED;
}

static enum cn_cs try_part(struct cn_cpg_client *c, const struct cn_req_cpg_partial *p)
{
	if (!may_send(c)) {
		return CN_CS_NOT_EXIST;
	}
	if (p->part == CN_IPC_CPG_FIRST) {
		c->chain = true;
		c->chain_start = c->confchgs;
	} else if (!c->chain || c->chain_start != c->confchgs) {
		c->chain = false;
		return CN_CS_INTERRUPT;
	}
	if (p->part == CN_IPC_CPG_LAST) {
		c->chain = false;
	}
	return CN_CS_OK;
}

/** Reads the header of a part. @return false: malformed */
static bool read_part(const struct cn_request *r, struct cn_req_cpg_partial *ret)
{
	struct cn_req_cpg_partial part;

	if (r->len < sizeof part || r->len - sizeof part > CN_CPG_PAYLOAD_MAX) {
		return false;
	}
	memcpy(&part, r->body, sizeof part);
	if (part.part < CN_IPC_CPG_FIRST || part.part > CN_IPC_CPG_LAST ||
		part.msg_len < r->len - sizeof part) {
		return false;
	}
	*ret = part;
	return true;
}

static enum cn_take request_part(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	struct cn_req_cpg_partial part;
	enum cn_cs cs;

	if (!read_part(r, &part)) {
		return CN_TAKE_BAD;
	}
	if (e->backpressure && c->n_unsent != 0 && part.part != CN_IPC_CPG_LAST &&
		!e->host->clients->gone(c->client)) {
		/* Once answered, the library writes the next part. It abandons the message if the
		 * submit queue stays full for a second, as that of a held client may. */
		return CN_TAKE_WAIT;
	}
	cs = e->syncing ? CN_CS_TRY_AGAIN : try_part(c, &part);
	c->n_unsent += cs == CN_CS_OK;
	if (cs == CN_CS_OK && part.part == CN_IPC_CPG_LAST) {
		c->chain_waits = true; /* its place in the order decides; see chain_back() */
		return CN_TAKE_SEND;
	}
	answer(e, c->client, cs);
	return cs == CN_CS_OK ? CN_TAKE_SEND : CN_TAKE_DONE;
}

/** Not inlined, so that messages do not pay for this stack frame. */
__attribute__((noinline)) static enum cn_take request_other(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	struct cn_rep_cpg_local local = {.nodeid = e->host->node};

	switch (r->type) {
	case CN_REQ_CPG_PARTIAL_MCAST:
		return request_part(e, c, r);
	case CN_REQ_CPG_JOIN:
		return request_join(e, c, r);
	case CN_REQ_CPG_LEAVE:
		return request_leave(e, c);
	case CN_REQ_CPG_FINALIZE:
		/* There may be no ring for long: earlier requests are sent without the client, and
		 * then its leave. */
		c->finalizing = true;
		answer(e, c->client, CN_CS_OK);
		return CN_TAKE_DONE;
	case CN_REQ_NATIVE_OPTIONS:
	case CN_REQ_NATIVE_PROGRESS:
	case CN_REQ_NATIVE_DIRECT:
		return cn_cpg_native_request(e, c, r);
	case CN_REQ_CPG_LOCAL_GET:
		e->host->clients->reply(c->client, CN_CS_OK, &local, sizeof local);
		return CN_TAKE_DONE;
	default:
		return CN_TAKE_BAD;
	}
}

static enum cn_take request(void *svc, struct cn_client *client, const struct cn_request *r)
{
	struct cn_cpg_client *c = client_of(svc, client);

	if (r->type != CN_REQ_CPG_MCAST) {
		return request_other(svc, c, r);
	}
	if (r->len > CN_CPG_PAYLOAD_MAX) {
		return CN_TAKE_BAD;
	}
	if (!may_send(c)) {
		return CN_TAKE_DONE;
	}
	c->n_unsent++;
	return CN_TAKE_SEND;
}

/* Requests as they are sent. */

static const struct cn_out *send_proc(struct cn_cpg_client *c, enum cn_cpg_fn fn, uint32_t reason)
{
	struct cn_cpg_wire_proc w = {.group = c->name, .pid = c->pid, .reason = reason};
	size_t len = cn_pack_wire_group_encode(c->head, CN_PACK_GROUP_A);

	len += cn_cpg_wire_proc_encode(fn, &w, c->head + len, sizeof c->head - len);
	/* Corosync's joiners would never learn of it if they got only its end. */
	c->out = (struct cn_out){.head = c->head, .head_len = (uint32_t)len, .whole = true};
	return &c->out;
}

CN_NOINLINE void cn_cpg_clients_long_header(
	const struct cn_cpg *e, struct cn_cpg_client *c, uint32_t part, uint32_t msg_len)
{
	struct cn_cpg_wire_mcast w = {.group = c->name,
		.pid = c->pid,
		.nodeid = e->host->node,
		.part = part,
		.msg_len = msg_len,
		.len = c->out.body_len};
	size_t len = cn_pack_wire_group_encode(c->head, CN_PACK_GROUP_A);

	len += cn_cpg_wire_mcast_encode(&w, c->head + len, sizeof c->head - len);
	c->out.head_len = (uint32_t)len;
}

static inline const struct cn_out *send_payload(struct cn_cpg *e, struct cn_cpg_client *c,
	const struct cn_request *r, const struct cn_req_cpg_partial *part)
{
	uint32_t skip = part != NULL ? (uint32_t)sizeof *part : 0;
	struct cn_short_msg m = {.number = c->number,
		.check = c->check,
		.part = part != NULL ? part->part : 0,
		.msg_len = part != NULL ? part->msg_len : r->len,
		.len = r->len - skip};

	if (CN_UNLIKELY(r->flags >> CN_NATIVE_KIND_SHIFT != 0) && c->native.on) {
		m.part = CN_CPG_PART_CONTINUED;
		m.msg_len = CN_NATIVE_KIND_LEN + (r->flags >> CN_NATIVE_KIND_SHIFT);
	}
	if (e->n_slow != 0 && !cn_cpg_backpressure_admit(e, c, m.len)) {
		return NULL;
	}
	c->n_unsent -= c->n_unsent != 0; /* a client may have rewritten another request to this */
	c->out = (struct cn_out){.head = c->head,
		.body = r->body + skip,
		.body_len = m.len,
		.safe = (uint8_t)r->flags == CN_CPG_GUARANTEE_SAFE};
	/* A rewritten request can follow the leave, which frees the number. */
	if (m.number != 0 && !c->leave_sent) {
		c->out.head_len = cn_short_encode(&m, c->head);
	} else {
		cn_cpg_clients_long_header(e, c, m.part, m.msg_len);
	}
	return &c->out;
}

/** Any request of a client in any state. Not inlined, as request_other(). */
__attribute__((noinline)) static const struct cn_out *outgoing_any(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	struct cn_req_cpg_partial part;

	if (c->state == CN_CPG_JOIN_STARTED && !c->join_sent && r->type != CN_REQ_CPG_JOIN) {
		/* Nothing is sent before a join, so the client has overwritten it, and its leave
		 * would wait for it forever. */
		unjoin(e, c);
		return NULL;
	}
	switch (r->type) {
	case CN_REQ_CPG_MCAST:
		if (r->len > CN_CPG_PAYLOAD_MAX || c->state == CN_CPG_UNJOINED) {
			return NULL;
		}
		return send_payload(e, c, r, NULL);
	case CN_REQ_CPG_PARTIAL_MCAST:
		if (c->state == CN_CPG_UNJOINED || !read_part(r, &part)) {
			return NULL;
		}
		return send_payload(e, c, r, &part);
	case CN_REQ_CPG_JOIN:
		return c->state == CN_CPG_JOIN_STARTED && !c->join_sent
			       ? send_proc(c, CN_CPG_FN_PROCJOIN, CN_CPG_REASON_JOIN)
			       : NULL;
	case CN_REQ_CPG_LEAVE:
		return c->state == CN_CPG_LEAVE_STARTED && !c->leave_sent
			       ? send_proc(c, CN_CPG_FN_PROCLEAVE, CN_CPG_REASON_LEAVE)
			       : NULL;
	default:
		return NULL;
	}
}

static const struct cn_out *outgoing(
	void *svc, struct cn_client *client, const struct cn_request *r)
{
	struct cn_cpg_client *c = client_of(svc, client);

	if (r->type == CN_REQ_CPG_MCAST && r->len <= CN_CPG_PAYLOAD_MAX &&
		c->state == CN_CPG_JOINED) {
		return send_payload(svc, c, r, NULL);
	}
	return outgoing_any(svc, c, r);
}

static void sent(void *svc, struct cn_client *client, const struct cn_request *r)
{
	struct cn_cpg_client *c = client_of(svc, client);

	/* They take effect when they are delivered. */
	c->join_sent |= r->type == CN_REQ_CPG_JOIN;
	c->leave_sent |= r->type == CN_REQ_CPG_LEAVE;
}

/** Whether the others know it, or will, and have not been told that it leaves. */
static bool is_to_leave(const struct cn_cpg_client *c)
{
	switch (c->state) {
	case CN_CPG_JOIN_STARTED:
		return c->join_sent;
	case CN_CPG_JOINED:
		return true;
	case CN_CPG_LEAVE_STARTED: /* if it is cut off, its unsent leave is lost */
		return !c->leave_sent;
	case CN_CPG_UNJOINED:
	default:
		return false;
	}
}

static const struct cn_out *farewell(void *svc, struct cn_client *client)
{
	struct cn_cpg_client *c = client_of(svc, client);

	if (c->farewell_sent || !is_to_leave(c)) {
		return NULL;
	}
	c->farewell_sent = true;
	return send_proc(c, CN_CPG_FN_PROCLEAVE, CN_CPG_REASON_PROCDOWN);
}

const struct cn_client_ops cn_cpg_client_ops = {
	.opened = opened,
	.request = request,
	.outgoing = outgoing,
	.sent = sent,
	.farewell = farewell,
	.closed = closed,
};

/* What the ordered stream does to clients. */

struct cn_cpg_client *cn_cpg_clients_joining(
	struct cn_cpg *e, const struct cn_cpg_wire_name *name, uint32_t pid)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		if (c->pid == pid && c->state == CN_CPG_JOIN_STARTED && c->join_sent &&
			same_name(&c->name, name)) {
			if (c->client != NULL) {
				return c;
			}
			forget(e, c);
			return NULL;
		}
	}
	return NULL;
}

void cn_cpg_clients_enter(struct cn_cpg *e, struct cn_cpg_client *c, struct cn_cpg_group *g)
{
	cn_assert(c->state == CN_CPG_JOIN_STARTED);
	c->state = CN_CPG_JOINED;
	c->group = g;
	cn_list_add_tail(&g->locals, &c->in_group);
	cn_cpg_backpressure_joined(e, c);
}

void cn_cpg_clients_left(struct cn_cpg *e, struct cn_cpg_group *g, uint32_t pid)
{
	CN_LIST_FOREACH_SAFE (struct cn_cpg_client, c, &g->locals, in_group) {
		if (c->pid == pid && c->state == CN_CPG_LEAVE_STARTED) {
			unjoin(e, c);
		}
	}
}

/** Writes addresses into as many events as they need. */
struct address_writer {
	struct cn_cpg *e;
	struct cn_client *client;
	uint32_t left; /**< addresses that are still to come */
	uint32_t room; /**< addresses that the open event still takes */
	struct cn_ipc_cpg_address *next;
	bool open;
};

static void put_address(struct address_writer *w, uint32_t node, uint32_t pid, uint32_t reason)
{
	if (w->room == 0) {
		struct cn_event_cpg_more *more;
		uint32_t n = CN_MIN(w->left, CN_EVENT_CPG_ADDRESSES_MAX);
		if (w->open) {
			w->e->host->clients->event_commit(w->client);
		}
		more = w->e->host->clients->event_claim(w->client, CN_EVENT_CPG_CONFCHG_MORE,
			(uint32_t)(sizeof *more + n * sizeof *w->next));
		w->open = more != NULL;
		w->room = n;
		if (more != NULL) {
			*more = (struct cn_event_cpg_more){.n = n, .left = w->left - n};
			w->next = (struct cn_ipc_cpg_address *)(more + 1);
		}
	}
	w->room--;
	w->left--;
	if (w->open) {
		*w->next++ =
			(struct cn_ipc_cpg_address){.nodeid = node, .pid = pid, .reason = reason};
	}
}

/** One client's event of a change. Only the processes that changed carry a reason. */
static void tell_confchg(struct cn_cpg *e, struct cn_cpg_client *c, struct cn_cpg_group *g,
	struct cn_list *changed, const struct cn_event_cpg_confchg *head)
{
	uint32_t total = head->n_members + head->n_left + head->n_joined;
	struct address_writer w = {.e = e, .client = c->client, .left = total};
	struct cn_event_cpg_confchg *ev;

	w.room = CN_MIN(total, CN_EVENT_CPG_ADDRESSES_MAX);
	ev = e->host->clients->event_claim(
		c->client, CN_EVENT_CPG_CONFCHG, (uint32_t)(sizeof *ev + w.room * sizeof *w.next));
	c->confchgs++;
	if (ev == NULL) {
		return;
	}
	*ev = *head;
	w.open = true;
	w.next = (struct cn_ipc_cpg_address *)(ev + 1);
	CN_LIST_FOREACH (const struct cn_cpg_proc, p, &g->procs, in_group) {
		if (p->reason == 0 || head->n_joined != 0) {
			put_address(&w, p->node, p->pid, 0);
		}
	}
	CN_LIST_FOREACH (const struct cn_cpg_proc, p, changed, change) {
		put_address(&w, p->node, p->pid, p->reason);
	}
	if (w.open) {
		e->host->clients->event_commit(c->client);
	}
}

static void tell_totem(struct cn_cpg *e, struct cn_cpg_client *c)
{
	struct cn_event_cpg_totem *ev =
		e->host->clients->event_claim(c->client, CN_EVENT_CPG_TOTEM_CONFCHG,
			(uint32_t)(sizeof *ev + e->n_active * sizeof(uint32_t)));

	if (ev == NULL) {
		return;
	}
	*ev = (struct cn_event_cpg_totem){
		.nodeid = e->active_rep, .n_members = e->n_active, .seq = e->active_seq};
	memcpy(ev + 1, e->active, e->n_active * sizeof(uint32_t));
	e->host->clients->event_commit(c->client);
}

void cn_cpg_clients_confchg(
	struct cn_cpg *e, struct cn_cpg_group *g, struct cn_list *changed, bool joined)
{
	struct cn_event_cpg_confchg head = {.group = {.len = g->name.len}};
	uint32_t n_changed = 0;

	memcpy(head.group.value, g->name.value, sizeof head.group.value);
	CN_LIST_FOREACH (const struct cn_cpg_proc, p, changed, change) {
		n_changed++;
	}
	CN_LIST_FOREACH (const struct cn_cpg_proc, p, &g->procs, in_group) {
		head.n_members += p->reason == 0 || joined;
	}
	head.n_left = joined ? 0 : n_changed;
	head.n_joined = joined ? n_changed : 0;
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		tell_confchg(e, c, g, changed, &head);
		if (c->native.on) {
			cn_cpg_native_changed(e, c);
		} else if (c->initial_totem) {
			c->initial_totem = false;
			tell_totem(e, c);
		}
	}
	CN_LIST_FOREACH (struct cn_cpg_proc, p, changed, change) {
		p->reason = 0;
	}
}

static void deliver_compact(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_cpg_compact *ev =
		api->event_claim(c->client, CN_EVENT_CPG_COMPACT, (uint32_t)sizeof *ev + m->len);

	if (ev == NULL) {
		return;
	}
	ev->nodeid = node;
	ev->pid = pid;
	ev->name_len = (uint8_t)c->name.len;
	memcpy(ev->name, c->name.value, sizeof ev->name);
	memcpy(ev + 1, m->data, m->len);
	api->event_commit(c->client);
}

static void deliver_one(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_cpg_deliver *ev =
		api->event_claim(c->client, CN_EVENT_CPG_DELIVER, (uint32_t)sizeof *ev + m->len);

	if (ev == NULL) {
		return;
	}
	ev->nodeid = node;
	ev->pid = pid;
	ev->group.len = c->name.len;
	memcpy(ev->group.value, c->name.value, sizeof ev->group.value);
	ev->zero = 0;
	memcpy(ev + 1, m->data, m->len);
	api->event_commit(c->client);
}

static void deliver_part(struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	const struct cn_client_api *api = e->host->clients;
	struct cn_event_cpg_partial *ev = api->event_claim(
		c->client, CN_EVENT_CPG_PARTIAL_DELIVER, (uint32_t)sizeof *ev + m->len);

	if (ev == NULL) {
		return;
	}
	ev->nodeid = node;
	ev->pid = pid;
	ev->part = m->part;
	ev->msg_len = m->msg_len;
	ev->group.len = c->name.len;
	memcpy(ev->group.value, c->name.value, sizeof ev->group.value);
	ev->zero = 0;
	memcpy(ev + 1, m->data, m->len);
	api->event_commit(c->client);
}

/**
 * A part of a local client's message has come back in the order. A change of the group between the
 * first and the last part cuts the message off at every receiver, because new members have not got
 * its beginning.
 */
static void chain_back(struct cn_cpg *e, struct cn_cpg_client *c, uint32_t part)
{
	if (part == CN_IPC_CPG_FIRST) {
		c->chain_seen = c->confchgs;
	} else if (part == CN_IPC_CPG_LAST && c->chain_waits) {
		c->chain_waits = false;
		answer(e, c->client, c->chain_seen == c->confchgs ? CN_CS_OK : CN_CS_INTERRUPT);
	}
}

void cn_cpg_clients_deliver(struct cn_cpg *e, struct cn_cpg_group *g, const struct cn_short_msg *m,
	uint32_t node, uint32_t pid)
{
	if (CN_UNLIKELY(m->part != 0)) {
		if (cn_cpg_reports_take(e, g, m, node, pid)) {
			return;
		}
		cn_cpg_progress_note_sender(g, node);
	}
	CN_LIST_FOREACH (struct cn_cpg_client, c, &g->locals, in_group) {
		if (c->native.on) {
			cn_cpg_native_deliver(e, c, m, node, pid);
		} else if (m->part == 0 && c->compact) {
			deliver_compact(e, c, m, node, pid);
		} else if (m->part == 0) {
			deliver_one(e, c, m, node, pid);
		} else {
			deliver_part(e, c, m, node, pid);
			if (node == e->host->node && c->pid == pid) {
				chain_back(e, c, m->part);
			}
		}
	}
}

void cn_cpg_clients_totem(struct cn_cpg *e)
{
	CN_LIST_FOREACH (struct cn_cpg_client, c, &e->clients, all) {
		if (c->client != NULL && !c->native.on) {
			tell_totem(e, c);
		}
	}
}
