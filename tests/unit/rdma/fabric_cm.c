/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connections and groups of the fabric of fabric.h.
 */
#include "tests/unit/rdma/fabric_parts.h"

#include "dataplane/transport/rdma/rdma_hello.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static uint32_t host_of(const struct sockaddr *a)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)a;

	return (ntohl(in->sin_addr.s_addr) & 255) - 1;
}

static void set_address(struct sockaddr *a, uint32_t host)
{
	struct sockaddr_in *in = (struct sockaddr_in *)(void *)a;

	in->sin_family = AF_INET;
	in->sin_addr.s_addr = htonl(0x0a000001u + host);
}

/* Connections. */

static struct rdma_event_channel *channel_open(void)
{
	struct fake_channel *ch = fabric_fails(FABRIC_CHANNEL) ? NULL : fabric_make(sizeof *ch);

	if (ch == NULL) {
		return NULL;
	}
	ch->ch.fd = -1; /* nothing to sleep on: who has a thread looks by time */
	return &ch->ch;
}

/* The channel of a stranger, who writes requests and reads no answer (fabric_request()), and of
 * identifiers that wait in each call. Of the faults, only no_own_route is about those. */
static struct fake_channel nobody;

static void event(struct fake_id *id, enum rdma_cm_event_type type, const void *data, uint8_t len)
{
	struct fake_event *e;

	if (id->channel == &nobody) {
		return;
	}
	e = calloc(1, sizeof *e);
	cn_assert(e != NULL && id->channel->n < EVENTS && len <= sizeof e->data);
	e->ev.id = &id->id;
	e->ev.event = type;
	if (len != 0) {
		memcpy(e->data, data, len);
		if (fabric.no_hello_flags && len > 24) {
			memset(e->data + 24, 0, len - 24u);
		}
		if (fabric.plain_cards) {
			e->data[27] &= (uint8_t)~CN_RDMA_HELLO_BULK;
		}
		if (fabric.no_probes_flag) {
			e->data[27] &= (uint8_t)~CN_RDMA_HELLO_PROBES;
		}
		e->ev.param.conn.private_data = e->data;
		e->ev.param.conn.private_data_len = len;
	}
	if (type == RDMA_CM_EVENT_MULTICAST_JOIN) {
		e->ev.param.ud.ah_attr.grh.dgid.raw[0] = 0xff;
		e->ev.param.ud.ah_attr.is_global = 1;
		e->ev.param.ud.qp_num = 0xffffff;
		e->ev.param.ud.qkey = RDMA_UDP_QKEY;
	}
	id->channel->ev[id->channel->n++] = e;
}

static int event_get(struct rdma_event_channel *c, struct rdma_cm_event **ret)
{
	struct fake_channel *ch = CN_CONTAINER_OF(c, struct fake_channel, ch);

	if (ch->n == 0) {
		errno = EAGAIN;
		return -1;
	}
	*ret = &ch->ev[0]->ev;
	ch->n--;
	memmove(ch->ev, ch->ev + 1, ch->n * sizeof ch->ev[0]);
	return 0;
}

/** Nothing of the event may be read afterwards; who does finds zeros, whatever free() leaves. */
static int event_ack(struct rdma_cm_event *ev)
{
	struct fake_event *e = CN_CONTAINER_OF(ev, struct fake_event, ev);

	explicit_bzero(e, sizeof *e);
	free(e);
	return 0;
}

static int id_create(struct rdma_event_channel *c, struct rdma_cm_id **ret, void *context,
	enum rdma_port_space ps)
{
	struct fake_id *id;

	(void)ps;
	if (c != NULL && fabric_fails(FABRIC_ID)) {
		return -1;
	}
	id = fabric_make(sizeof *id);
	id->channel = c != NULL ? CN_CONTAINER_OF(c, struct fake_channel, ch) : &nobody;
	id->id.context = context;
	id->id.channel = c;
	*ret = &id->id;
	return 0;
}

static void hang_up(struct fake_id *id)
{
	if (id->peer != NULL) {
		struct fake_id *peer = id->peer;
		peer->peer = NULL;
		id->peer = NULL;
		if (fabric_carries(id->host, peer->host)) {
			event(peer, RDMA_CM_EVENT_DISCONNECTED, NULL, 0);
		}
	}
}

static int id_destroy(struct rdma_cm_id *i)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);
	struct fake_channel *ch = id->channel;
	uint32_t n = 0;

	hang_up(id);
	if (fabric_hosts[id->host].listener == id) {
		fabric_hosts[id->host].listener = NULL;
	}
	for (uint32_t k = 0; k < ch->n; k++) {
		if (ch->ev[k]->ev.id == i) {
			free(ch->ev[k]);
		} else {
			ch->ev[n++] = ch->ev[k];
		}
	}
	ch->n = n;
	fabric_drop(id);
	return 0;
}

/** Requests that nobody has taken end with it. */
static void channel_close(struct rdma_event_channel *c)
{
	struct fake_channel *ch = CN_CONTAINER_OF(c, struct fake_channel, ch);

	while (ch->n != 0) {
		struct fake_event *e = ch->ev[0];
		if (e->ev.event == RDMA_CM_EVENT_CONNECT_REQUEST) {
			(void)id_destroy(e->ev.id); /* and its events */
		} else {
			ch->ev[0] = ch->ev[--ch->n];
			free(e);
		}
	}
	fabric_drop(ch);
}

static int bind_id(struct rdma_cm_id *i, struct sockaddr *a)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);
	uint32_t host = host_of(a);

	if (fabric_fails(FABRIC_BIND)) {
		return -1;
	}
	if (host >= FABRIC_HOSTS || fabric.absent[host]) {
		errno = ENODEV;
		return -1;
	}
	id->host = host;
	i->verbs = &fabric_hosts[host].context;
	i->verbs->device->transport_type = fabric.iwarp ? IBV_TRANSPORT_IWARP : IBV_TRANSPORT_IB;
	i->port_num = 1;
	i->route.addr.addr.ibaddr.sgid = (union ibv_gid){
		.raw = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = (uint8_t)(host + 1)}};
	return 0;
}

static int listen_id(struct rdma_cm_id *i, int backlog)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	(void)backlog;
	if (fabric_fails(FABRIC_LISTEN)) {
		return -1;
	}
	fabric_hosts[id->host].listener = id;
	return 0;
}

static int resolve_addr(struct rdma_cm_id *i, struct sockaddr *from, struct sockaddr *to, int ms)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	(void)ms;
	if (i->channel != NULL && fabric_fails(FABRIC_RESOLVE)) {
		return -1;
	}
	id->host = host_of(from);
	id->to = host_of(to);
	id->mtu = fabric.route_mtu != 0 ? fabric.route_mtu : fabric_mtu(id->host);
	event(id, RDMA_CM_EVENT_ADDR_RESOLVED, NULL, 0);
	return 0;
}

static int resolve_route(struct rdma_cm_id *i, int ms)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	(void)ms;
	if (i->channel != NULL && fabric_fails(FABRIC_ROUTE)) {
		return -1;
	}
	if (fabric.no_own_route && id->to == id->host) {
		errno = ENETUNREACH;
		return -1;
	}
	if (id->path.traffic_class == 0) {
		id->path.traffic_class = fabric.default_tos[id->host];
	}
	id->path.sl = fabric.maps_levels ? id->path.traffic_class / 32 : 0;
	i->route.path_rec = &id->path;
	i->route.num_paths = 1;
	event(id, RDMA_CM_EVENT_ROUTE_RESOLVED, NULL, 0);
	return 0;
}

static int option(struct rdma_cm_id *i, int level, int name, void *value, size_t len)
{
	if (level == RDMA_OPTION_ID && name == RDMA_OPTION_ID_TOS) {
		cn_assert(len == 1);
		CN_CONTAINER_OF(i, struct fake_id, id)->path.traffic_class = *(uint8_t *)value;
	}
	return 0;
}

static void request(struct fake_id *id, const void *data, uint8_t len)
{
	struct fake_id *listener = fabric_hosts[id->to].listener;
	struct fake_id *in;

	if (!fabric_carries(id->host, id->to) || fabric.silent[id->to]) {
		return;
	}
	if (listener == NULL) {
		event(id, RDMA_CM_EVENT_REJECTED, NULL, 0);
		return;
	}
	in = fabric_make(sizeof *in);
	in->channel = listener->channel;
	in->host = id->to;
	in->to = id->host;
	in->mtu = id->mtu;
	in->path = id->path;
	in->id.verbs = &fabric_hosts[in->host].context;
	in->peer = id;
	id->peer = in;
	set_address(&in->id.route.addr.dst_addr, id->host);
	event(in, RDMA_CM_EVENT_CONNECT_REQUEST, data, len);
}

static int connect_id(struct rdma_cm_id *i, struct rdma_conn_param *p)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	if (fabric_fails(FABRIC_CONNECT)) {
		return -1;
	}
	id->qpn = p->qp_num;
	fabric_find_qp(id->qpn)->asker = id;
	request(id, p->private_data, p->private_data_len);
	return 0;
}

/** iWARP joins two queue pairs only if neither has failed or been closed meanwhile. */
static bool can_join(const struct fake_id *id)
{
	const struct fake_qp *theirs = fabric_find_qp(id->peer->qpn);

	return theirs != NULL && theirs->asker == id->peer && theirs->state == IBV_QPS_INIT &&
	       fabric_find_qp(id->qpn)->state == IBV_QPS_INIT;
}

static int accept_id(struct rdma_cm_id *i, struct rdma_conn_param *p)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	if (fabric_fails(FABRIC_ACCEPT)) {
		return -1;
	}
	id->qpn = p->qp_num;
	if (id->peer != NULL && fabric.iwarp && !can_join(id)) {
		errno = ECONNRESET;
		return -1;
	}
	if (id->peer != NULL && !fabric.silent[id->host]) {
		event(id->peer,
			fabric.iwarp ? RDMA_CM_EVENT_ESTABLISHED : RDMA_CM_EVENT_CONNECT_RESPONSE,
			p->private_data, p->private_data_len);
	}
	if (id->peer != NULL && fabric.iwarp) {
		fabric_join_qps(id->qpn, id->peer->qpn);
		event(id, RDMA_CM_EVENT_ESTABLISHED, NULL, 0);
	}
	return 0;
}

static int reject_id(struct rdma_cm_id *i, const void *data, uint8_t len)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	(void)data;
	(void)len;
	if (id->peer != NULL) {
		id->peer->peer = NULL;
		event(id->peer, RDMA_CM_EVENT_REJECTED, NULL, 0);
		id->peer = NULL;
	}
	return 0;
}

static int confirm(struct fake_id *id)
{
	if (id->confirmed || id->peer == NULL) {
		errno = id->confirmed ? EISCONN : EINVAL;
		return -1;
	}
	id->confirmed = true;
	event(id, RDMA_CM_EVENT_ESTABLISHED, NULL, 0);
	return 0;
}

static int notify(struct rdma_cm_id *i, enum ibv_event_type type)
{
	cn_assert(type == IBV_EVENT_COMM_EST);
	return confirm(CN_CONTAINER_OF(i, struct fake_id, id));
}

static int establish_id(struct rdma_cm_id *i)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	cn_assert(!fabric.iwarp);
	if (fabric_fails(FABRIC_ESTABLISH)) {
		return -1;
	}
	if (fabric.unconfirmed != 0) {
		fabric.unconfirmed--;
	} else if (id->peer != NULL) {
		(void)confirm(id->peer); /* unless it knows */
	}
	return 0;
}

static int disconnect_id(struct rdma_cm_id *i)
{
	hang_up(CN_CONTAINER_OF(i, struct fake_id, id));
	return 0;
}

static int qp_attr(struct rdma_cm_id *i, struct ibv_qp_attr *a, int *mask)
{
	struct fake_id *id = CN_CONTAINER_OF(i, struct fake_id, id);

	static uint32_t flow_label; /* another one for each connection, as the kernel has it */

	a->ah_attr = (struct ibv_ah_attr){.dlid = (uint16_t)id->to,
		.is_global = 1,
		.grh = {.dgid.raw[15] = (uint8_t)(id->to + 1), .flow_label = ++flow_label}};
	a->ah_attr.grh.traffic_class = id->path.traffic_class;
	a->ah_attr.sl = id->path.sl;
	a->path_mtu = id->mtu;
	a->dest_qp_num = id->peer != NULL ? id->peer->qpn : 0;
	a->pkey_index = fabric.pkey_index;
	*mask = IBV_QP_STATE | (a->qp_state == IBV_QPS_INIT ? IBV_QP_PKEY_INDEX : 0);
	return 0;
}

static int join(struct rdma_cm_id *i, struct sockaddr *group, void *context)
{
	(void)group;
	(void)context;
	if (fabric_fails(FABRIC_JOIN)) {
		return -1;
	}
	event(CN_CONTAINER_OF(i, struct fake_id, id), RDMA_CM_EVENT_MULTICAST_JOIN, NULL, 0);
	return 0;
}

static int leave(struct rdma_cm_id *i, struct sockaddr *group)
{
	(void)i;
	(void)group;
	return 0;
}

void fabric_request(uint32_t from, uint32_t to, const void *data, uint8_t len)
{
	static struct fake_id id;

	id = (struct fake_id){.channel = &nobody, .host = from, .to = to};
	request(&id, data, len);
}

void fabric_cm_event(struct rdma_cm_id *id, enum rdma_cm_event_type type)
{
	event(CN_CONTAINER_OF(id, struct fake_id, id), type, NULL, 0);
}

void fabric_cm_forget(struct fake_id *id)
{
	if (id->peer != NULL) {
		id->peer->peer = NULL;
		id->peer = NULL;
	}
	(void)id_destroy(&id->id);
}

void fabric_removed(uint32_t host)
{
	event(fabric_hosts[host].listener, RDMA_CM_EVENT_DEVICE_REMOVAL, NULL, 0);
}

void fabric_cm_fill(struct cn_verbs *v)
{
	v->channel_open = channel_open;
	v->channel_close = channel_close;
	v->event_get = event_get;
	v->event_ack = event_ack;
	v->id_create = id_create;
	v->id_destroy = id_destroy;
	v->bind = bind_id;
	v->listen = listen_id;
	v->resolve_addr = resolve_addr;
	v->resolve_route = resolve_route;
	v->option = option;
	v->connect = connect_id;
	v->accept = accept_id;
	v->reject = reject_id;
	v->establish = establish_id;
	v->notify = notify;
	v->disconnect = disconnect_id;
	v->qp_attr = qp_attr;
	v->join = join;
	v->leave = leave;
}
