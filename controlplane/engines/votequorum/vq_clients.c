/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Clients of votequorum: questions, orders that go to all nodes, and the program of the quorum
 * device. See ipc-shm/proto/votequorum.h for what they say.
 */
#include "controlplane/engines/votequorum/vq.h"
#include "controlplane/engines/votequorum/vq_extra.h"
#include "ipc-shm/proto/votequorum.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(CN_IPC_VOTEQUORUM_NAME == CN_VQ_WIRE_NAME, "one bound");
_Static_assert(CN_IPC_VOTEQUORUM_EXTRA_MAX == CN_VQ_WIRE_EXTRA_MAX, "one bound");

/** Flags of GETINFO. @source libvotequorum's VOTEQUORUM_INFO_* */
enum info_flag {
	INFO_TWO_NODE = 1,
	INFO_QUORATE = 2,
	INFO_WAIT_FOR_ALL = 4,
	INFO_LAST_MAN = 8,
	INFO_TIE_BREAKER = 16,
	INFO_DOWNSCALE = 32,
	INFO_REGISTERED = 64,
	INFO_ALIVE = 128,
	INFO_CAST = 256,
	INFO_MASTER = 512,
	INFO_EXTRA = 1024
};

struct client {
	struct cn_list all;
	struct cn_client *c;
	uint64_t context;
	bool tracks;
	bool wants_extra; /**< older libraries take the event for an error */
};

/* Events. */

static void tell(const struct cn_vq *e, const struct client *k, uint16_t type,
	struct cn_event_votequorum *head, const void *list, uint32_t bytes)
{
	uint8_t *p = e->host->clients->event_claim(k->c, type, (uint32_t)sizeof *head + bytes);

	if (p == NULL) {
		return;
	}
	head->context = k->context;
	memcpy(p, head, sizeof *head);
	if (bytes != 0) {
		memcpy(p + sizeof *head, list, bytes);
	}
	e->host->clients->event_commit(k->c);
}

static void tell_quorum(const struct cn_vq *e, const struct client *k)
{
	struct cn_ipc_votequorum_node list[CN_VOTE_NODES_MAX + 1];
	uint32_t flags = cn_vote_self(&e->vote)->flags;
	struct cn_event_votequorum head = {.seq = e->ring_seq,
		.nodeid = e->rep,
		.value = e->vote.quorate && !e->suspended,
		.n = e->vote.n};

	for (uint32_t i = 0; i < e->vote.n; i++) {
		list[i] = (struct cn_ipc_votequorum_node){
			.nodeid = e->vote.nodes[i].id, .state = e->vote.nodes[i].state};
	}
	if ((flags & CN_VOTE_REGISTERED) != 0) {
		list[head.n++] = (struct cn_ipc_votequorum_node){
			.state = (flags & CN_VOTE_ALIVE) != 0 ? CN_VOTE_MEMBER : CN_VOTE_DEAD};
	}
	tell(e, k, CN_EVENT_VOTEQUORUM_QUORUM, &head, list, head.n * (uint32_t)sizeof list[0]);
}

static void tell_nodelist(const struct cn_vq *e, const struct client *k)
{
	struct cn_event_votequorum head = {
		.seq = e->ring_seq, .nodeid = e->rep, .n = e->vote.now.n};

	tell(e, k, CN_EVENT_VOTEQUORUM_NODELIST, &head, e->vote.now.id,
		head.n * (uint32_t)sizeof e->vote.now.id[0]);
}

static void tell_expected(const struct cn_vq *e, const struct client *k)
{
	struct cn_event_votequorum head = {.value = cn_vote_self(&e->vote)->expected};

	tell(e, k, CN_EVENT_VOTEQUORUM_EXPECTED, &head, NULL, 0);
}

static void notify_extra(
	const struct cn_vq *e, const struct client *k, const struct cn_vq_wire_extra *w)
{
	struct cn_event_votequorum head = {.value = w->node, .n = w->len};

	if (k->wants_extra) {
		tell(e, k, CN_EVENT_VOTEQUORUM_EXTRA, &head, w->data, w->len);
	}
}

static void notify_extras(const struct cn_vq *e, const struct client *k)
{
	CN_LIST_FOREACH (const struct cn_vq_extra, x, &e->extras, link) {
		const struct cn_vq_wire_extra w = {.node = x->node, .len = x->len, .data = x->data};

		notify_extra(e, k, &w);
	}
}

static void tell_all(const struct cn_vq *e, void (*fn)(const struct cn_vq *, const struct client *))
{
	CN_LIST_FOREACH (const struct client, k, &e->clients, all) {
		if (k->tracks) {
			fn(e, k);
		}
	}
}

void cn_vq_tell_quorum(const struct cn_vq *e)
{
	tell_all(e, tell_quorum);
}

void cn_vq_tell_nodelist(const struct cn_vq *e)
{
	tell_all(e, tell_nodelist);
}

void cn_vq_tell_expected(const struct cn_vq *e)
{
	tell_all(e, tell_expected);
}

void cn_vq_notify_extra(const struct cn_vq *e, const struct cn_vq_wire_extra *w)
{
	CN_LIST_FOREACH (const struct client, k, &e->clients, all) {
		if (k->tracks) {
			notify_extra(e, k, w);
		}
	}
}

void cn_vq_notify_extras(const struct cn_vq *e)
{
	tell_all(e, notify_extras);
}

/* Questions and orders. */

static uint32_t info_flags(const struct cn_vq *e, const struct cn_vote_node *n)
{
	const struct cn_vote_conf *c = &e->vote.conf;
	uint32_t f = 0;

	f |= c->two_node ? INFO_TWO_NODE : 0u;
	f |= e->vote.quorate && !e->suspended ? INFO_QUORATE : 0u;
	f |= c->wait_for_all ? INFO_WAIT_FOR_ALL : 0u;
	f |= c->last_man ? INFO_LAST_MAN : 0u;
	f |= c->tie != CN_VOTE_TIE_NONE ? INFO_TIE_BREAKER : 0u;
	f |= c->downscale ? INFO_DOWNSCALE : 0u;
	f |= (n->flags & CN_VOTE_REGISTERED) != 0 ? INFO_REGISTERED : 0u;
	f |= (n->flags & CN_VOTE_ALIVE) != 0 ? INFO_ALIVE : 0u;
	f |= (n->flags & CN_VOTE_CAST) != 0 ? INFO_CAST : 0u;
	f |= (n->flags & CN_VOTE_MASTER) != 0 ? INFO_MASTER : 0u;
	f |= cn_vq_extra_find(e, n->id) != NULL ? INFO_EXTRA : 0u;
	return f;
}

static void ask_info(const struct cn_vq *e, struct cn_client *c, uint32_t node)
{
	const struct cn_vote_node *n = cn_vote_node(&e->vote, node == 0 ? e->host->node : node);
	struct cn_rep_votequorum_info info;
	struct cn_vote_sums s;

	if (n == NULL) {
		e->host->clients->reply(c, CN_CS_NOT_EXIST, NULL, 0);
		return;
	}
	s = cn_vote_sum(&e->vote, n);
	info = (struct cn_rep_votequorum_info){.node_id = n->id,
		.node_state = n->state,
		.node_votes = n->votes,
		.node_expected_votes = n->expected,
		.highest_expected = s.highest,
		.total_votes = s.total,
		.quorum = e->vote.quorum,
		.flags = info_flags(e, n),
		.qdevice_votes = e->vote.device};
	memcpy(info.qdevice_name, e->device, sizeof info.qdevice_name);
	e->host->clients->reply(c, CN_CS_OK, &info, sizeof info);
}

static void get_extra(const struct cn_vq *e, struct cn_client *c, uint32_t node)
{
	const struct cn_vq_extra *x = cn_vq_extra_find(e, node == 0 ? e->host->node : node);

	if (x == NULL) {
		e->host->clients->reply(c, CN_CS_NOT_EXIST, NULL, 0);
	} else {
		e->host->clients->reply(c, CN_CS_OK, x->data, x->len);
	}
}

static enum cn_take set_extra(struct cn_vq *e, struct cn_client *c, const struct cn_request *r)
{
	struct cn_req_votequorum_extra x;

	memcpy(&x, r->body, sizeof x);
	if (x.len > sizeof x.data) {
		return CN_TAKE_BAD;
	}
	e->host->clients->reply(c, cn_vq_extra_set(e, x.data, x.len), NULL, 0);
	return CN_TAKE_DONE;
}

static enum cn_cs order(struct cn_vq *e, uint8_t param, uint32_t node, uint32_t value)
{
	return cn_vq_changes_send(e, param, node, value) ? CN_CS_OK : CN_CS_NO_RESOURCES;
}

static enum cn_cs set_votes(struct cn_vq *e, uint32_t node, uint32_t votes)
{
	node = node == 0 ? e->host->node : node;
	if (cn_vote_node(&e->vote, node) == NULL) {
		return CN_CS_NAME_NOT_FOUND;
	}
	if (!cn_vote_may_weigh(&e->vote, node, votes)) {
		return CN_CS_INVALID_PARAM;
	}
	return order(e, CN_VQ_WIRE_VOTES, node, votes);
}

static enum cn_cs track(const struct cn_vq *e, struct client *k, const struct cn_request *r)
{
	struct cn_req_votequorum_track t;
	struct client once = *k;

	memcpy(&t, r->body, sizeof t);
	once.context = t.context;
	once.wants_extra = t.extra != 0;
	if ((t.flags & (CN_IPC_TRACK_CURRENT | CN_IPC_TRACK_CHANGES)) != 0) {
		tell_nodelist(e, &once);
		tell_quorum(e, &once);
		notify_extras(e, &once);
	}
	if (k->tracks) {
		return CN_CS_EXIST;
	}
	if ((t.flags & (CN_IPC_TRACK_CHANGES | CN_IPC_TRACK_ONLY)) == 0) {
		return CN_CS_OK;
	}
	k->tracks = true;
	k->context = t.context;
	k->wants_extra = once.wants_extra;
	return CN_CS_OK;
}

/* The device. */

static bool is_registered(const struct cn_vq *e)
{
	return (cn_vote_self(&e->vote)->flags & CN_VOTE_REGISTERED) != 0;
}

/** @return false: it is answered later */
static bool device_register(struct cn_vq *e, struct cn_client *c, const char *name, enum cn_cs *ret)
{
	struct cn_vq_wire w = {.fn = CN_VQ_WIRE_QDEVICE_REG, .value = 1};

	*ret = CN_CS_OK;
	if (!e->device_ok) {
		*ret = CN_CS_ACCESS;
	} else if (is_registered(e)) {
		*ret = strcmp(e->device, name) == 0 ? CN_CS_OK : CN_CS_EXIST;
	} else if (e->registering != NULL) {
		*ret = CN_CS_TRY_AGAIN;
	} else {
		(void)strcpy(w.name, name); /* was measured */
		if (cn_vq_send(e, &w)) {
			e->registering = c;
			return false;
		}
		*ret = CN_CS_TRY_AGAIN;
	}
	return true;
}

static enum cn_cs device_unregister(struct cn_vq *e)
{
	struct cn_vq_wire w = {.fn = CN_VQ_WIRE_QDEVICE_REG};

	(void)strcpy(w.name, e->device); /* the same room */
	e->device_at = CN_NEVER;
	(void)cn_vote_flags(
		&e->vote, 0, CN_VOTE_REGISTERED | CN_VOTE_ALIVE | CN_VOTE_CAST | CN_VOTE_MASTER);
	cn_vote_master_wins(&e->vote, false);
	cn_vq_announce(e, CN_VQ_DUE_SELF);
	cn_vq_polled(e);
	return cn_vq_send(e, &w) ? CN_CS_OK : CN_CS_NO_RESOURCES;
}

static enum cn_cs device_poll(struct cn_vq *e, const struct cn_req_votequorum_device *d)
{
	bool vote = d->value != 0;

	if (d->nodeid != e->rep || d->seq != e->ring_seq) {
		return CN_CS_MESSAGE_ERROR;
	}
	if (strcmp(d->name, e->device) != 0) {
		return CN_CS_INVALID_PARAM;
	}
	e->device_at = e->host->now(e->host->env) + CN_MS((cn_ns)e->conf.timeout);
	if (cn_vote_flags(&e->vote, CN_VOTE_ALIVE | (vote ? (uint32_t)CN_VOTE_CAST : 0),
		    vote ? 0 : (uint32_t)CN_VOTE_CAST)) {
		cn_vq_announce(e, CN_VQ_DUE_SELF);
	}
	cn_vq_polled(e);
	return CN_CS_OK;
}

static enum cn_cs device_master(struct cn_vq *e, bool allow)
{
	cn_vote_master_wins(&e->vote, allow);
	/* For whoever reads it: a failure to write it changes nothing here. */
	(void)cn_map_set_u8(e->host->keys, "runtime.votequorum.qdevice_master_wins", allow);
	if (cn_vote_flags(&e->vote, allow ? (uint32_t)CN_VOTE_MASTER : 0,
		    allow ? 0 : (uint32_t)CN_VOTE_MASTER)) {
		cn_vq_announce(e, CN_VQ_DUE_SELF);
	}
	return CN_CS_OK;
}

static enum cn_cs device_rename(struct cn_vq *e, const struct cn_req_votequorum_device *d)
{
	struct cn_vq_wire w = {.fn = CN_VQ_WIRE_QDEVICE_RECONFIGURE};

	(void)strcpy(w.name, d->name);   /* was measured */
	(void)strcpy(w.other, d->other); /* same */
	return cn_vq_send(e, &w) ? CN_CS_OK : CN_CS_NO_RESOURCES;
}

static bool name_fits(const char name[256])
{
	return memchr(name, '\0', CN_VQ_WIRE_NAME) != NULL;
}

/** A request of the device's program that needs a registration. */
static enum cn_cs device_asks(
	struct cn_vq *e, uint16_t type, const struct cn_req_votequorum_device *d)
{
	if ((type == CN_REQ_VOTEQUORUM_POLL || type == CN_REQ_VOTEQUORUM_MASTER_WINS) &&
		!e->device_ok) {
		return CN_CS_ACCESS;
	}
	if (!is_registered(e)) {
		return CN_CS_NOT_EXIST;
	}
	if (type == CN_REQ_VOTEQUORUM_POLL) {
		return device_poll(e, d);
	}
	if (strcmp(d->name, e->device) != 0) {
		return CN_CS_INVALID_PARAM;
	}
	if (type == CN_REQ_VOTEQUORUM_MASTER_WINS) {
		return device_master(e, d->value != 0);
	}
	return type == CN_REQ_VOTEQUORUM_UPDATE ? device_rename(e, d) : device_unregister(e);
}

static enum cn_take device_request(struct cn_vq *e, struct cn_client *c, const struct cn_request *r)
{
	struct cn_req_votequorum_device d;
	enum cn_cs error;

	memcpy(&d, r->body, sizeof d);
	if (!name_fits(d.name) || !name_fits(d.other)) {
		return CN_TAKE_BAD;
	}
	if (d.name[0] == '\0' || (r->type == CN_REQ_VOTEQUORUM_UPDATE && d.other[0] == '\0')) {
		error = CN_CS_INVALID_PARAM;
	} else if (r->type != CN_REQ_VOTEQUORUM_REGISTER) {
		error = device_asks(e, r->type, &d);
	} else if (!device_register(e, c, d.name, &error)) {
		return CN_TAKE_DONE;
	}
	e->host->clients->reply(c, error, NULL, 0);
	return CN_TAKE_DONE;
}

/* Life. */

static int opened(void *env, struct cn_client *c)
{
	struct cn_vq *e = env;
	struct client *k = calloc(1, sizeof *k);

	if (k == NULL) {
		return -ENOMEM;
	}
	k->c = c;
	cn_list_add_tail(&e->clients, &k->all);
	e->host->clients->set(c, k);
	return 0;
}

static void closed(void *env, struct cn_client *c)
{
	struct cn_vq *e = env;
	struct client *k = e->host->clients->get(c);

	if (e->registering == c) {
		e->registering = NULL;
	}
	cn_list_del(&k->all);
	free(k);
}

void cn_vq_clients_fini(struct cn_vq *e)
{
	CN_LIST_FOREACH_SAFE (struct client, k, &e->clients, all) {
		cn_list_del(&k->all);
		free(k);
	}
}

/** @return length of a request's body; UINT32_MAX: there is no such request */
static uint32_t body_of(uint16_t type)
{
	switch (type) {
	case CN_REQ_VOTEQUORUM_GETINFO:
	case CN_REQ_VOTEQUORUM_SETEXPECTED:
	case CN_REQ_VOTEQUORUM_SETVOTES:
	case CN_REQ_VOTEQUORUM_GET_EXTRA:
		return sizeof(struct cn_req_votequorum_set);
	case CN_REQ_VOTEQUORUM_SET_EXTRA:
		return sizeof(struct cn_req_votequorum_extra);
	case CN_REQ_VOTEQUORUM_TRACK:
		return sizeof(struct cn_req_votequorum_track);
	case CN_REQ_VOTEQUORUM_UNTRACK:
		return 0;
	case CN_REQ_VOTEQUORUM_REGISTER:
	case CN_REQ_VOTEQUORUM_UNREGISTER:
	case CN_REQ_VOTEQUORUM_UPDATE:
	case CN_REQ_VOTEQUORUM_POLL:
	case CN_REQ_VOTEQUORUM_MASTER_WINS:
		return sizeof(struct cn_req_votequorum_device);
	default:
		return UINT32_MAX;
	}
}

static enum cn_take request(void *env, struct cn_client *c, const struct cn_request *r)
{
	struct cn_vq *e = env;
	struct client *k = e->host->clients->get(c);
	struct cn_req_votequorum_set s = {0};
	enum cn_cs error;

	if (r->len != body_of(r->type)) {
		return CN_TAKE_BAD;
	}
	if (r->len == sizeof s) {
		memcpy(&s, r->body, sizeof s);
	}
	switch (r->type) {
	case CN_REQ_VOTEQUORUM_GETINFO:
		ask_info(e, c, s.node);
		return CN_TAKE_DONE;
	case CN_REQ_VOTEQUORUM_GET_EXTRA:
		get_extra(e, c, s.node);
		return CN_TAKE_DONE;
	case CN_REQ_VOTEQUORUM_SET_EXTRA:
		return set_extra(e, c, r);
	case CN_REQ_VOTEQUORUM_SETEXPECTED:
		error = cn_vote_may_expect(&e->vote, s.value)
				? order(e, CN_VQ_WIRE_EXPECTED, e->host->node, s.value)
				: CN_CS_INVALID_PARAM;
		break;
	case CN_REQ_VOTEQUORUM_SETVOTES:
		error = set_votes(e, s.node, s.value);
		break;
	case CN_REQ_VOTEQUORUM_TRACK:
		error = track(e, k, r);
		break;
	case CN_REQ_VOTEQUORUM_UNTRACK:
		error = k->tracks ? CN_CS_OK : CN_CS_NOT_EXIST;
		k->tracks = false;
		break;
	default:
		return device_request(e, c, r);
	}
	e->host->clients->reply(c, error, NULL, 0);
	return CN_TAKE_DONE;
}

const struct cn_client_ops cn_vq_client_ops = {
	.opened = opened, .request = request, .closed = closed};
