/* SPDX-License-Identifier: BSD-3-Clause */
/* Addresses and delivers the direct datagrams of members; see cpg_direct.h. */
#include "dataplane/cpg/cpg_direct.h"

#include "dataplane/cpg/cpg.h"
#include "dataplane/cpg/direct_wire.h"

/* Sending. */

static bool is_on_node(const struct cn_cpg_group *g, struct cn_list *entry, uint32_t node)
{
	return entry != &g->procs &&
	       CN_CONTAINER_OF(entry, struct cn_cpg_proc, in_group)->node == node;
}

/** A group's list is sorted by node, so another member of that node would be a neighbour. */
static bool shares_node(const struct cn_cpg_proc *p)
{
	return is_on_node(p->group, p->in_group.prev, p->node) ||
	       is_on_node(p->group, p->in_group.next, p->node);
}

/**
 * Sends one packet to all receivers that are alone on their nodes, and one to each of the others.
 *
 * @param to [n_to] struct cn_native_member, in the client's memory
 */
static void transmit(struct cn_cpg *e, const struct cn_cpg_client *c, const uint8_t *to,
	uint32_t n_to, struct cn_out out)
{
	const struct cn_cpg_proc *self =
		cn_cpg_groups_proc(&e->groups, c->group, e->host->node, c->pid);
	const struct cn_direct_link *link = &e->direct.link;
	struct cn_direct_header h = {.ring_rep = e->active_rep,
		.ring_seq = e->active_seq,
		.position = e->order->seq,
		.joined = (uint32_t)self->progress.joined,
		.number = c->number,
		.check = c->check};
	uint8_t head[CN_DIRECT_WIRE_LEN];
	uint32_t nodes[CN_NATIVE_DIRECT_TO_MAX];
	uint32_t n = 0;

	out.head = head;
	out.head_len = sizeof head;
	for (uint32_t i = 0; i < n_to; i++) {
		struct cn_native_member m;
		const struct cn_cpg_proc *p;

		memcpy(&m, to + i * sizeof m, sizeof m);
		p = cn_cpg_groups_proc(&e->groups, c->group, m.nodeid, m.pid);
		if (p == NULL || !p->live || p == self) {
			continue;
		}
		if (shares_node(p)) {
			h.to_pid = p->pid;
			cn_direct_wire_encode(&h, head);
			link->send(link->env, &out, &p->node, 1);
		} else {
			nodes[n++] = p->node;
		}
	}
	if (n != 0) {
		h.to_pid = 0;
		cn_direct_wire_encode(&h, head);
		link->send(link->env, &out, nodes, n);
	}
}

enum cn_take cn_cpg_direct_send(
	struct cn_cpg *e, struct cn_cpg_client *c, const struct cn_request *r)
{
	uint32_t data_at = CN_NATIVE_DIRECT_DATA_AT(r->flags);
	uint64_t ring;

	if (r->flags > CN_NATIVE_DIRECT_TO_MAX || r->len < data_at) {
		return CN_TAKE_BAD;
	}
	memcpy(&ring, r->body, sizeof ring);
	/* A client has a number only while its process is in the group. */
	if (e->direct.longest == 0 || ring != e->order->ring || c->number == 0) {
		return CN_TAKE_DONE;
	}
	if (r->len - data_at > e->direct.longest) {
		return CN_TAKE_BAD;
	}
	if (r->flags == 0 && r->len - data_at == sizeof(uint32_t)) {
		uint32_t node;

		memcpy(&node, r->body + data_at, sizeof node);
		e->direct.link.stalled(e->direct.link.env, node);
		return CN_TAKE_DONE;
	}
	if (!e->direct.link.has_room(e->direct.link.env)) {
		return CN_TAKE_WAIT;
	}
	cn_cpg_progress_note_datagram(c->group);
	transmit(e, c, r->body + sizeof ring, r->flags,
		(struct cn_out){.body = r->body + data_at, .body_len = r->len - data_at});
	return CN_TAKE_DONE;
}

/* Receiving. */

static bool is_receiver(
	struct cn_cpg *e, const struct cn_cpg_client *c, const struct cn_direct_header *h)
{
	const struct cn_cpg_proc *p;

	if (!c->native.direct || c->native.config != CN_CPG_CONFIG_REGULAR ||
		(h->to_pid != 0 && h->to_pid != c->pid)) {
		return false;
	}
	p = cn_cpg_groups_proc(&e->groups, c->group, e->host->node, c->pid);
	return p != NULL && p->progress.joined <= h->position;
}

static enum cn_verdict deliver(const struct cn_cpg *e, const struct cn_cpg_client *c,
	const struct cn_cpg_proc *sender, const struct cn_frame *body)
{
	const struct cn_client_api *api = e->host->clients;
	uint32_t len = body->total - CN_DIRECT_WIRE_LEN;
	struct cn_native_member *ev =
		api->event_try_claim(c->client, CN_EVENT_NATIVE_DIRECT, (uint32_t)sizeof *ev + len);

	if (ev == NULL) {
		return CN_DROP_NOBUF;
	}
	*ev = (struct cn_native_member){.nodeid = sender->node, .pid = sender->pid};
	cn_frame_copy(body, CN_DIRECT_WIRE_LEN, ev + 1, len);
	api->event_commit(c->client);
	return CN_OK;
}

static enum cn_verdict take_packet(
	void *env, const struct cn_frame *body, uint32_t node, bool foreign)
{
	struct cn_cpg *e = env;
	const struct cn_cpg_proc *sender;
	struct cn_direct_header h;
	enum cn_verdict v = cn_direct_wire_decode(body->data, body->len, foreign, &h);

	if (v != CN_OK) {
		return v;
	}
	sender = cn_cpg_short_sender(
		&e->numbers, &(struct cn_short_msg){.number = h.number, .check = h.check}, node);
	if (e->direct.longest == 0 || h.ring_seq != e->active_seq || h.ring_rep != e->active_rep ||
		sender == NULL || (uint32_t)sender->progress.joined != h.joined) {
		return CN_DROP_STATE;
	}
	cn_cpg_progress_note_datagram(sender->group);
	v = CN_DROP_STATE;
	/* Without a pid, a member whose leave is still on its way to this node matches too. */
	CN_LIST_FOREACH (const struct cn_cpg_client, c, &sender->group->locals, in_group) {
		if (c->number != h.number && is_receiver(e, c, &h)) {
			v = deliver(e, c, sender, body);
		}
	}
	return v;
}

static void start(void *env)
{
	struct cn_cpg_direct *d = &((struct cn_cpg *)env)->direct;

	d->longest = (d->link.longest(d->link.env) - CN_DIRECT_WIRE_LEN) / 8 * 8;
}

static void attach(void *env, const struct cn_direct_link *link)
{
	((struct cn_cpg *)env)->direct.link = *link;
}

const struct cn_engine_direct cn_cpg_direct_ops = {
	.attach = attach, .start = start, .packet = take_packet};
