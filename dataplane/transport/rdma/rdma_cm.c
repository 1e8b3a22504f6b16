/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connections of the RDMA transport; see rdma_cm.h. The multicast group and the device's events are
 * rdma_group.c's.
 */
#include "dataplane/transport/rdma/rdma_cm.h"

#include "dataplane/transport/address.h"
#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk_cm.h"
#include "dataplane/transport/rdma/rdma_group.h"
#include "dataplane/transport/rdma/rdma_hello.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_nodes.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_prober.h"
#include "dataplane/transport/rdma/rdma_qp.h"
#include "dataplane/transport/rdma/rdma_repair.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/socket.h"
#include "rings/base/assert.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Back-off between attempts is doubled up to this. */
#define BACKOFF_MAX CN_MS(250)
/** An attempt that takes longer is given up; the library would try for a minute. */
#define ATTEMPT_MAX CN_MS(1000)
#define RESOLVE_MS  500
/** How long the node with the higher id waits for a request before it sends one itself. */
#define ASKS_AT_LAST CN_SEC(1)
/** Longer than a port takes to report that it is down after it has lost its routes. */
#define GOODBYE_WAIT CN_MS(50)
/** With a failure detector, the goodbye of a failed connection waits so long. If this node has no
 * watcher, the peer would take it for our end, while we keep our ring. By then it has replaced the
 * connection or lost it too. */
#define FAILED_WAIT CN_SEC(60)
#define BACKLOG     64

static void note(struct cn_rdma_cm *m, enum cn_rdma_note_kind kind, void *p)
{
	cn_rdma_note_put(&m->t->to_data, &(struct cn_rdma_note){.kind = kind, .p = p});
}

/* Links. */

struct cn_rdma_link *cn_rdma_cm_link_new(struct cn_rdma_cm *m)
{
	struct cn_rdma_link *l = NULL;

	for (uint32_t i = 0; i < CN_RDMA_LINKS && l == NULL; i++) {
		uint32_t serial = m->next_serial++ & INT32_MAX;
		if (serial != 0 && m->link[serial % CN_RDMA_LINKS] == NULL) {
			l = calloc(1, sizeof *l);
			if (l == NULL) {
				return NULL;
			}
			l->sq.serial = serial;
			l->candidate = cn_rdma_auth_required(m->t);
			m->link[serial % CN_RDMA_LINKS] = l;
		}
	}
	return l;
}

static void link_free(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	const struct cn_verbs *v = m->port->v;

	m->link[l->sq.serial % CN_RDMA_LINKS] = NULL;
	if (l->qp != NULL) {
		cn_rdma_port_qp_close(m->port, l->qp);
	}
	if (l->id != NULL) {
		(void)v->id_destroy(l->id);
	}
	cn_rdma_sq_fini(&l->sq);
	free(l);
}

/**
 * Frees a link. Destroying its identifier sends a goodbye, which the peer needs because it may not
 * have noticed the end. But once soft RoCE of Linux 6.1 has failed to send such a message it
 * receives no more connection requests, and a port that goes down fails connections before it
 * reports that. So the goodbye waits a moment, or until a port that is down is up again. If the
 * port is to be opened again nothing waits.
 */
static void link_done(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	if (m->repair != CN_RDMA_WORKS || l->qpn == 0 || l->id == NULL) {
		link_free(m, l); /* the peer's manager does not know it */
		return;
	}
	if (l->qp != NULL) {
		cn_rdma_port_qp_close(m->port, l->qp);
		l->qp = NULL;
	}
	if (l->failed && m->t->conf.detector && !m->port->iwarp && m->n_late < CN_RDMA_LINKS / 4) {
		l->deadline = now + FAILED_WAIT;
	}
	m->n_late++;
}

/** Frees links whose goodbye is due. @return next time */
static cn_ns free_late(struct cn_rdma_cm *m, cn_ns now)
{
	bool waits = m->repair == CN_RDMA_WORKS;
	uint32_t n = m->n_late;
	cn_ns at = CN_NEVER;

	if (waits && !m->port_up) {
		return CN_NEVER;
	}
	for (uint32_t i = 0; n != 0; i++) {
		struct cn_rdma_link *l = m->link[i];
		if (l == NULL || l->stage != CN_RDMA_RELEASED) {
			continue;
		}
		n--;
		if (waits && l->deadline > now) {
			at = cn_ns_min(at, l->deadline);
		} else {
			link_free(m, l);
			m->n_late--;
		}
	}
	return at;
}

/** Lets the peer be asked again, after a while. */
static void conn_free(struct cn_rdma_link *l, cn_ns now)
{
	struct cn_rdma_conn *c = l->conn;

	l->conn = NULL;
	if (c != NULL && c->successor == l) {
		c->successor = NULL;
	} else if (c != NULL && c->link == l) {
		c->link = c->successor;
		c->successor = NULL;
		c->next_at = now + c->backoff;
		c->backoff = CN_MIN(2 * c->backoff, BACKOFF_MAX);
	}
}

/** Ends a link: at once, or, if the poll thread has it, by a note that says why. */
static void link_over(
	struct cn_rdma_cm *m, struct cn_rdma_link *l, enum cn_rdma_note_kind why, cn_ns now)
{
	m->stats.cm_lost += l->stage == CN_RDMA_ESTABLISHED;
	if (!cn_rdma_states_manage(l, CN_RDMA_STAGE_END)) {
		return;
	}
	conn_free(l, now);
	if (l->stage == CN_RDMA_ENDED) {
		note(m, why, l);
	} else {
		l->deadline = now + GOODBYE_WAIT;
		link_done(m, l, now);
	}
}

void cn_rdma_cm_link_end(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	link_over(m, l, CN_RDMA_NOTE_LOST, now);
}

void cn_rdma_cm_hang_up(struct cn_rdma_cm *m, cn_ns now)
{
	for (uint32_t i = 0; i < m->n_conns; i++) {
		while (m->conn[i].link != NULL) {
			cn_rdma_cm_link_end(m, m->conn[i].link, now);
		}
	}
}

void cn_rdma_cm_failed(struct cn_rdma_cm *m, const struct ibv_qp *qp, cn_ns now)
{
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (m->link[i] != NULL && m->link[i]->qp == qp) {
			m->link[i]->failed |= m->link[i]->stage == CN_RDMA_ESTABLISHED;
			cn_rdma_cm_link_end(m, m->link[i], now);
			return;
		}
	}
}

static void link_failed(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	m->stats.cm_failed++;
	cn_rdma_cm_link_end(m, l, now);
}

static void established(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	if (!cn_rdma_states_manage(l, CN_RDMA_STAGE_CONFIRM)) {
		return;
	}
	l->deadline = l->candidate ? l->deadline : CN_NEVER;
	l->conn->backoff = CN_RDMA_CM_BACKOFF_MIN;
	m->stats.cm_established++;
	/* The connection stays. Without it each node would form a ring of its own, and neither
	 * daemon could refuse the other. */
	if (l->is_too_old) {
		cn_rdma_report_add(&m->report,
			"node %u runs a Coronet that is too old for RDMA with this one; upgrade "
			"all nodes to 0.9.0 first, or stop all nodes and upgrade them together",
			l->node);
	}
	note(m, CN_RDMA_NOTE_UP, l);
}

/** Sends the request or the acceptance of a link that can receive. */
static void greet(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	cn_rdma_states_manage(l, l->active ? CN_RDMA_STAGE_REQUEST : CN_RDMA_STAGE_ACCEPT);
	if (!l->active) {
		note(m, CN_RDMA_NOTE_KNOWN, l);
	}
	if (!cn_rdma_qp_greet(m, l)) {
		link_failed(m, l, now);
	}
}

/** A link's own receive queue is filled first: iWARP ends a connection that has no buffer. */
static void fill_and_greet(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	if (m->port->shared) {
		greet(m, l, now);
		return;
	}
	cn_rdma_states_manage(l, CN_RDMA_STAGE_FILL);
	note(m, CN_RDMA_NOTE_FILL, l);
}

/* We ask. */

static void begin(struct cn_rdma_cm *m, struct cn_rdma_conn *c, cn_ns now)
{
	const struct cn_verbs *v = m->port->v;
	struct sockaddr_storage from = m->local;
	struct cn_rdma_link *l = cn_rdma_cm_link_new(m);
	uint8_t tos = cn_rdma_qp_traffic_class(m->port);
	uint8_t timeout = m->port->conf.ack_timeout;

	c->next_at = now + BACKOFF_MAX;
	if (l == NULL) {
		return;
	}
	m->stats.cm_attempts++;
	((struct sockaddr_in *)(void *)&from)->sin_port = 0; /* at the same place in IPv6 */
	l->conn = c;
	l->node = c->node;
	l->active = true;
	cn_rdma_states_manage(l, CN_RDMA_STAGE_BEGIN);
	l->deadline = now + ATTEMPT_MAX;
	c->link = l;
	if (v->id_create(m->port->channel, &l->id, l, RDMA_PS_TCP) != 0) {
		l->id = NULL;
		link_failed(m, l, now);
		return;
	}
	if (tos != 0) {
		(void)v->option(l->id, RDMA_OPTION_ID, RDMA_OPTION_ID_TOS, &tos, sizeof tos);
	}
	/* An old kernel keeps its own value; ours is set in the queue pair in any case. */
	(void)v->option(
		l->id, RDMA_OPTION_ID, RDMA_OPTION_ID_ACK_TIMEOUT, &timeout, sizeof timeout);
	if (v->resolve_addr(l->id, (struct sockaddr *)&from, (struct sockaddr *)&c->addr,
		    RESOLVE_MS) != 0) {
		link_failed(m, l, now);
	}
}

static void ask(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	if (!cn_rdma_qp_make(m, l)) {
		link_failed(m, l, now);
		return;
	}
	fill_and_greet(m, l, now);
}

static bool awaits_answer(const struct cn_rdma_link *l)
{
	return l->stage == CN_RDMA_REQUESTED || l->stage == CN_RDMA_FILLED_REQUESTED;
}

static void answered(
	struct cn_rdma_cm *m, struct cn_rdma_link *l, const struct rdma_conn_param *p, cn_ns now)
{
	if (!awaits_answer(l) || !cn_rdma_hello_read(l, p->private_data, p->private_data_len) ||
		!cn_rdma_qp_start(m, l)) {
		link_failed(m, l, now);
		return;
	}
	cn_rdma_states_manage(l, CN_RDMA_STAGE_ANSWER);
	note(m, CN_RDMA_NOTE_KNOWN, l);
	/* Once the other side knows, it sends. With iWARP it already knows. */
	if (!m->port->iwarp && m->port->v->establish(l->id) != 0) {
		link_failed(m, l, now);
		return;
	}
	established(m, l);
}

/* We are asked. */

/**
 * A peer that we are to connect to asks only if it has lost a connection that we still have,
 * because its goodbye was lost, too. While our own request is under way, that one counts on both
 * sides.
 */
static bool may_ask(const struct cn_rdma_conn *c)
{
	return !c->active || (c->link != NULL && c->link->stage == CN_RDMA_ESTABLISHED);
}

/** The peer with this node id and address, if it may ask; NULL: nobody */
static struct cn_rdma_conn *find_asker(
	struct cn_rdma_cm *m, uint32_t node, const struct rdma_cm_id *id)
{
	for (uint32_t i = 0; i < m->n_conns; i++) {
		struct cn_rdma_conn *c = &m->conn[i];
		if (c->node == node) {
			struct cn_addr listed = cn_socket_source(&c->addr);
			struct cn_addr from = cn_socket_source(&id->route.addr.dst_storage);

			return may_ask(c) && cn_address_same_host(&listed, &from) ? c : NULL;
		}
	}
	return NULL;
}

/** Gives a requested link its place. A candidate does not displace a working one. */
static void attach(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	struct cn_rdma_conn *c = l->conn;

	if (c->successor != NULL) {
		cn_rdma_cm_link_end(m, c->successor, now);
	}
	if (l->candidate && c->link != NULL && c->link->stage == CN_RDMA_ESTABLISHED) {
		c->successor = l;
		return;
	}
	if (c->link != NULL) {
		link_over(m, c->link, CN_RDMA_NOTE_REPLACED, now);
	}
	c->link = l;
}

static void asked(
	struct cn_rdma_cm *m, struct rdma_cm_id *id, const void *data, size_t len, cn_ns now)
{
	struct cn_rdma_link *l = cn_rdma_cm_link_new(m);

	m->stats.cm_requests++;
	if (l != NULL && m->repair == CN_RDMA_WORKS && cn_rdma_hello_read(l, data, len)) {
		l->conn = find_asker(m, l->node, id);
	}
	if (l == NULL || l->conn == NULL) {
		m->stats.cm_refused++;
		(void)m->port->v->reject(id, NULL, 0); /* otherwise it would wait for its timeout */
		(void)m->port->v->id_destroy(id);
		if (l != NULL) {
			link_free(m, l);
		}
		return;
	}
	attach(m, l, now);
	id->context = l;
	l->id = id;
	l->deadline = now + ATTEMPT_MAX;
	if (!cn_rdma_qp_make(m, l) || !cn_rdma_qp_start(m, l)) {
		(void)m->port->v->reject(id, NULL, 0); /* as above */
		link_failed(m, l, now);
		return;
	}
	fill_and_greet(m, l, now);
}

/* Events. */

/**
 * Whether a peer's disconnect is taken for the end of its daemon. A living node disconnects too,
 * when it reopens its port or its kernel removes the device, and would be dropped as crashed. So
 * the disconnect counts only for a peer that may have no watcher to report its end. It never counts
 * on iWARP, where it may be a firewall's TCP reset, nor with a key, because it has no tag.
 */
static bool is_peers_end(const struct cn_rdma_cm *m, const struct cn_rdma_link *l)
{
	return !l->watched && !m->port->iwarp && !cn_rdma_auth_required(m->t);
}

static void link_event(
	struct cn_rdma_cm *m, struct cn_rdma_link *l, const struct rdma_cm_event *ev, cn_ns now)
{
	if (l->stage >= CN_RDMA_ENDED) {
		return;
	}
	switch ((int)ev->event) { /* as an int: newer libraries add events */
	case RDMA_CM_EVENT_ADDR_RESOLVED:
		if (cn_rdma_states_manage(l, CN_RDMA_STAGE_ADDRESS) &&
			m->port->v->resolve_route(l->id, RESOLVE_MS) != 0) {
			link_failed(m, l, now);
		}
		break;
	case RDMA_CM_EVENT_ROUTE_RESOLVED:
		if (cn_rdma_states_manage(l, CN_RDMA_STAGE_ROUTE)) {
			ask(m, l, now);
		}
		break;
	case RDMA_CM_EVENT_CONNECT_RESPONSE:
		answered(m, l, &ev->param.conn, now);
		break;
	case RDMA_CM_EVENT_ESTABLISHED:
		if (awaits_answer(l) && m->port->iwarp) {
			answered(m, l, &ev->param.conn, now); /* its only answer */
		} else {
			established(m, l);
		}
		break;
	case RDMA_CM_EVENT_REJECTED:
		m->stats.cm_rejected++;
		cn_rdma_cm_link_end(m, l, now);
		break;
	case RDMA_CM_EVENT_ADDR_ERROR:
	case RDMA_CM_EVENT_ROUTE_ERROR:
	case RDMA_CM_EVENT_CONNECT_ERROR:
	case RDMA_CM_EVENT_UNREACHABLE:
		link_failed(m, l, now);
		break;
	case RDMA_CM_EVENT_DISCONNECTED:
		link_over(m, l, is_peers_end(m, l) ? CN_RDMA_NOTE_CLOSED : CN_RDMA_NOTE_LOST, now);
		break;
	case RDMA_CM_EVENT_DEVICE_REMOVAL:
	case RDMA_CM_EVENT_ADDR_CHANGE:
		cn_rdma_cm_link_end(m, l, now); /* our own device says nothing about the peer */
		break;
	default:
		break; /* not of a link, or irrelevant */
	}
}

/** Handles one event, which is acknowledged first because it may free a link. */
static bool take_event(struct cn_rdma_cm *m, cn_ns now)
{
	const struct cn_verbs *v = m->port->v;
	struct rdma_cm_event *got;
	struct rdma_cm_event ev;
	uint8_t data[256];

	if (v->event_get(m->port->channel, &got) != 0) {
		return false;
	}
	ev = *got;
	if (ev.event == RDMA_CM_EVENT_CONNECT_REQUEST ||
		ev.event == RDMA_CM_EVENT_CONNECT_RESPONSE ||
		ev.event == RDMA_CM_EVENT_ESTABLISHED) { /* with iWARP the answer */
		memset(data, 0, sizeof data);
		if (ev.param.conn.private_data != NULL) {
			memcpy(data, ev.param.conn.private_data, ev.param.conn.private_data_len);
		}
		ev.param.conn.private_data = data;
	}
	(void)v->event_ack(got); /* cannot fail */
	if (ev.id == m->group.id && ev.id != NULL) {
		cn_rdma_group_event(m, &ev, now);
	} else if (ev.event == RDMA_CM_EVENT_CONNECT_REQUEST) {
		asked(m, ev.id, data, ev.param.conn.private_data_len, now);
	} else if (ev.id == m->port->listener) {
		cn_rdma_repair_event(m, ev.event, now);
	} else if (ev.id->context != NULL) {
		link_event(m, ev.id->context, &ev, now);
	}
	return true;
}

/* Notes of the poll thread. */

/** Who sends is connected. Its confirmation is a single packet, and may be lost. */
static void confirm(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	if (l->stage == CN_RDMA_ACCEPTED) {
		/* The event follows, unless it is on its way already. */
		(void)m->port->v->notify(l->id, IBV_EVENT_COMM_EST);
	}
}

static void used(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	if (!cn_rdma_states_manage(l, CN_RDMA_STAGE_USED)) {
		return;
	}
	l->deadline = CN_NEVER;
	if (l->stage == CN_RDMA_BULK) {
		return;
	}
	l->conn->reported = false;
	if (l->conn->successor == l) {
		link_over(m, l->conn->link, CN_RDMA_NOTE_REPLACED, now);
	}
}

static void stop(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	m->stats.cm_lost += l->stage == CN_RDMA_ESTABLISHED;
	l->failed |= l->stage == CN_RDMA_ESTABLISHED;
	cn_rdma_states_manage(l, CN_RDMA_STAGE_STOP);
	conn_free(l, now);
	l->deadline = now + GOODBYE_WAIT;
	cn_rdma_qp_stop(m, l);
}

static void close_qp(struct cn_rdma_cm *m, struct cn_rdma_link *l)
{
	cn_rdma_states_manage(l, CN_RDMA_STAGE_CLOSE);
	cn_rdma_port_qp_close(m->port, l->qp);
	l->qp = NULL;
	note(m, CN_RDMA_NOTE_GONE, l);
}

static bool take_note(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_rdma_note n;

	if (!cn_rdma_note_take(&m->t->to_cm, &n)) {
		return false;
	}
	switch ((int)n.kind) {
	case CN_RDMA_NOTE_RETIRED:
		cn_rdma_ah_close(m->port, n.p);
		break;
	case CN_RDMA_NOTE_ERROR:
	case CN_RDMA_NOTE_BULK_ERROR:
		cn_rdma_qp_report(m, &n);
		break;
	case CN_RDMA_NOTE_PROBE:
		cn_rdma_prober_send(m, &n);
		break;
	case CN_RDMA_NOTE_NARROW:
		cn_rdma_mtu_report(m, &n);
		break;
	case CN_RDMA_NOTE_FILLED:
		if (cn_rdma_states_manage(n.p, CN_RDMA_STAGE_FILLED)) {
			greet(m, n.p, now);
		}
		break;
	case CN_RDMA_NOTE_PROVEN:
		confirm(m, n.p);
		break;
	case CN_RDMA_NOTE_USED:
		used(m, n.p, now);
		break;
	case CN_RDMA_NOTE_STOP:
		stop(m, n.p, now);
		break;
	case CN_RDMA_NOTE_CLOSE:
		close_qp(m, n.p);
		break;
	case CN_RDMA_NOTE_FREE:
		cn_rdma_states_manage(n.p, CN_RDMA_STAGE_FREE);
		link_done(m, n.p, now);
		break;
	case CN_RDMA_NOTE_HALT:
		cn_rdma_group_halt(m, now);
		break;
	case CN_RDMA_NOTE_REVIVE:
		cn_rdma_group_revive(m, now);
		break;
	case CN_RDMA_NOTE_PEERS:
		cn_rdma_nodes_take(m, now);
		break;
	case CN_RDMA_NOTE_BULK_WANTED:
		cn_rdma_bulk_cm_wanted(m, n.p, (enum cn_rdma_event)n.a);
		break;
	case CN_RDMA_NOTE_BULK_START:
		cn_rdma_bulk_cm_start(m, n.p, n.a, now);
		break;
	case CN_RDMA_NOTE_HEARD:
		cn_rdma_group_heard(m, &n, now);
		break;
	case CN_RDMA_NOTE_LEFT:
		cn_rdma_repair_left(m, now);
		break;
	default:
		cn_assert(false); /* the others go the other way */
	}
	return true;
}

/* Time. */

static void start_listening(struct cn_rdma_cm *m, cn_ns now)
{
	if (!m->listening && now >= m->listen_at) {
		m->listening = m->port->v->listen(m->port->listener, BACKLOG) == 0;
		m->listen_at = now + BACKOFF_MAX; /* if that failed */
	}
}

/** @return when to begin a connection; now or earlier: it is due */
static cn_ns due_at(const struct cn_rdma_cm *m, struct cn_rdma_conn *c, cn_ns now)
{
	if (c->link != NULL || !m->port_up) {
		c->ask_at = 0;
		return CN_NEVER;
	}
	if (c->active) {
		return c->next_at;
	}
	if (c->ask_at == 0) {
		c->ask_at = now + ASKS_AT_LAST;
	}
	return c->ask_at;
}

/** Gives up a link that is not connected, or not authenticated, by its deadline. NULL is fine. */
static void expire(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	if (l == NULL || l->deadline > now) {
		return;
	}
	if (l->stage == CN_RDMA_ESTABLISHED && !l->conn->reported) {
		l->conn->reported = true;
		cn_rdma_report_add(&m->report,
			"an RDMA connection with node %u was not authenticated; compare the key, "
			"crypto_cipher and crypto_hash of both nodes",
			l->node);
	}
	m->stats.cm_unauthentic += l->stage == CN_RDMA_ESTABLISHED;
	m->stats.cm_timeouts += l->stage != CN_RDMA_ESTABLISHED;
	cn_rdma_cm_link_end(m, l, now);
}

/** Gives up links that are too slow, begins those that are due. @return next time */
static cn_ns keep_connected(struct cn_rdma_cm *m, cn_ns now)
{
	cn_ns at = CN_NEVER;

	for (uint32_t i = 0; i < m->n_conns; i++) {
		struct cn_rdma_conn *c = &m->conn[i];
		expire(m, c->successor, now);
		expire(m, c->link, now);
		if (due_at(m, c, now) <= now) {
			c->ask_at = 0;
			begin(m, c, now);
		}
		at = cn_ns_min(at, c->link != NULL ? c->link->deadline : due_at(m, c, now));
		at = cn_ns_min(at, c->successor != NULL ? c->successor->deadline : CN_NEVER);
	}
	return at;
}

/** Copies the counters for the poll thread, which publishes them. */
static void show_stats(struct cn_rdma_cm *m)
{
	const uint64_t *from = (const uint64_t *)&m->stats;
	uint64_t *to = (uint64_t *)&m->shown;

	for (uint32_t i = 0; i < sizeof m->stats / sizeof *from; i++) {
		__atomic_store_n(&to[i], from[i], __ATOMIC_RELAXED);
	}
}

cn_ns cn_rdma_cm_step(struct cn_rdma_cm *m, cn_ns now)
{
	cn_ns at;

	while (cn_rdma_group_async(m, now)) {
	}
	while (take_note(m, now)) {
	}
	while (take_event(m, now)) {
	}
	at = cn_ns_min(cn_rdma_qp_keep(m, now), free_late(m, now));
	at = cn_ns_min(at, cn_rdma_repair_keep(m, now));
	if (m->repair == CN_RDMA_WORKS) {
		at = cn_ns_min(at, cn_rdma_group_keep(m, now));
		at = m->repair == CN_RDMA_WORKS ? at : now; /* it may have given the port up */
	}
	if (m->repair == CN_RDMA_WORKS) {
		start_listening(m, now);
		at = cn_ns_min(at, m->listening ? keep_connected(m, now) : m->listen_at);
		at = cn_ns_min(at, cn_rdma_bulk_cm_keep(m, now));
		at = cn_ns_min(at, cn_rdma_mtu_keep(m, now));
	}
	show_stats(m);
	return at;
}

void cn_rdma_cm_init(struct cn_transport *t, const struct cn_peer *peers, uint32_t n)
{
	struct cn_rdma_cm *m = &t->cm;

	m->report.mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	m->port = t->port;
	m->t = t;
	m->me = t->conf.me;
	m->next_serial = 1;
	m->port_up = t->port->active;
	m->repair = t->shut ? CN_RDMA_SHUT : CN_RDMA_WORKS;
	(void)cn_socket_address(&t->conf.local, &m->local);      /* the port is bound to it */
	(void)cn_socket_address(&t->conf.group, &m->group.addr); /* none: is not joined */
	for (uint32_t i = 0; i < n; i++) {
		cn_rdma_nodes_add(m, &peers[i]);
	}
}

void cn_rdma_cm_fini(struct cn_rdma_cm *m)
{
	struct cn_rdma_note n;

	if (m->port == NULL) {
		return;
	}
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (m->link[i] != NULL) {
			if (m->link[i]->stage >= CN_RDMA_FILLING && m->link[i]->id != NULL) {
				(void)m->port->v->disconnect(m->link[i]->id); /* says goodbye */
			}
			link_free(m, m->link[i]);
		}
	}
	while (cn_rdma_note_take(&m->t->to_cm, &n)) {
		/* all it could name is freed */
	}
	cn_rdma_group_close(m);
	m->port = NULL;
}
