/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connections on the poll thread; see rdma_link.h.
 */
#include "dataplane/transport/rdma/rdma_link.h"

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_bulk_mem.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_routes.h"
#include "dataplane/transport/rdma/rdma_rq.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <string.h>

void cn_rdma_link_tell(struct cn_transport *t, enum cn_rdma_note_kind kind, void *p)
{
	cn_rdma_note_put(&t->to_cm, &(struct cn_rdma_note){.kind = kind, .p = p});
}

struct cn_rdma_peer *cn_rdma_link_peer(struct cn_transport *t, uint32_t node)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (t->peer[i].node == node) {
			return &t->peer[i];
		}
	}
	return NULL;
}

struct cn_rdma_link *cn_rdma_link_by_serial(struct cn_transport *t, uint32_t serial)
{
	struct cn_rdma_link *l = t->link[serial % CN_RDMA_LINKS];

	return l != NULL && l->sq.serial == serial ? l : NULL;
}

struct cn_rdma_link *cn_rdma_link_by_qpn(struct cn_transport *t, uint32_t qpn)
{
	struct cn_rdma_link *l = t->by_qpn[qpn % CN_RDMA_LINKS];

	while (l != NULL && l->qpn != qpn) {
		l = l->next_qpn;
	}
	return l;
}

void cn_rdma_link_settle(struct cn_transport *t)
{
	t->datagram = t->face.mtu;
	t->narrowest = t->face.mtu;
	t->all_bulk = t->face.bulk;
	t->all_probes = true;
	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (t->peer[i].known) {
			t->datagram = CN_MIN(t->datagram, t->peer[i].mtu);
			t->all_bulk = t->all_bulk && t->peer[i].takes_bulk;
			t->all_probes = t->all_probes && t->peer[i].takes_probes;
		}
		/* The path to a node that has left must not keep long frames from the group. */
		if (t->peer[i].link != NULL) {
			t->narrowest = CN_MIN(t->narrowest, cn_rdma_mtu_safe(t, &t->peer[i]));
		}
	}
	t->narrowest = CN_MIN(t->narrowest, t->datagram);
}

static void suspect(struct cn_transport *t, uint32_t node)
{
	for (uint32_t i = 0; i < t->n_suspects; i++) {
		if (t->suspect[i] == node) {
			return;
		}
	}
	t->rdma.suspicions++;
	if (t->n_suspects < CN_NODES_MAX) {
		t->suspect[t->n_suspects++] = node;
	}
}

void cn_rdma_link_drop_pieces(struct cn_transport *t, struct cn_rdma_link *l)
{
	for (struct cn_frame *f = l->first; f != NULL;) {
		struct cn_frame *next = f->next;
		cn_rdma_mem_give(t->mem, cn_rdma_mem_of(f));
		f = next;
	}
	l->first = NULL;
	l->last = NULL;
	l->n_left = 0;
}

static void stop(struct cn_transport *t, struct cn_rdma_link *l)
{
	l->sq.failed = true; /* no post may run beside the manager's calls */
	if (l->main_serial != 0) {
		cn_rdma_bulk_ended(t, l);
	}
	cn_rdma_link_tell(t, CN_RDMA_NOTE_STOP, l);
}

/** Ends a connection. @return true if its peer was sent to by it */
static bool end(struct cn_transport *t, struct cn_rdma_link *l)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);
	bool used = p != NULL && p->link == l;

	if (!cn_rdma_states_poll(l, CN_RDMA_LIFE_END)) {
		return false;
	}
	if (used) {
		p->link = NULL;
		cn_rdma_link_settle(t);
		cn_rdma_routes_on_change(t);
	}
	if (l->bulk.link != NULL && cn_rdma_states_poll(l->bulk.link, CN_RDMA_LIFE_END)) {
		stop(t, l->bulk.link);
	}
	stop(t, l);
	return used;
}

void cn_rdma_link_fail(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (end(t, l) && !t->conf.detector && !cn_rdma_auth_required(t)) {
		suspect(t, l->node);
	}
}

void cn_rdma_link_dry(struct cn_transport *t)
{
	for (uint32_t i = 0; i < CN_RDMA_LINKS && t->n_stopped != 0; i++) {
		struct cn_rdma_link *l = t->link[i];
		if (l != NULL && l->life == CN_RDMA_STOPPED) {
			cn_rdma_states_poll(l, CN_RDMA_LIFE_DRY);
			t->n_stopped--;
			cn_rdma_link_tell(t, CN_RDMA_NOTE_CLOSE, l);
		}
	}
	if (t->halted) {
		t->halted = false;
		t->n_stopped--;
		cn_rdma_link_tell(t, CN_RDMA_NOTE_REVIVE, NULL);
	}
}

/* What the manager says. */

/** How datagrams reach a node; it said so as it connected. */
static void learn(struct cn_transport *t, struct cn_rdma_peer *p, const struct cn_rdma_link *l)
{
	p->known = true;
	p->in_group = l->in_group;
	p->takes_bulk = l->takes_bulk;
	p->takes_probes = l->takes_probes;
	p->mtu = l->mtu;
	p->ud_qpn = l->ud_qpn;
	cn_rdma_link_settle(t);
}

/** Enters a connection into the tables by which completions find it. */
static void enter(struct cn_transport *t, struct cn_rdma_link *l)
{
	struct cn_rdma_link **chain = &t->by_qpn[l->qpn % CN_RDMA_LINKS];

	cn_assert(t->link[l->sq.serial % CN_RDMA_LINKS] == NULL);
	t->link[l->sq.serial % CN_RDMA_LINKS] = l;
	l->next_qpn = *chain;
	*chain = l;
}

static void take_fill(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_rdma_states_poll(l, CN_RDMA_LIFE_FILL);
	enter(t, l);
	cn_rdma_rq_refill_link(t, l);
	cn_rdma_link_tell(t, CN_RDMA_NOTE_FILLED, l);
}

static void take_known(struct cn_transport *t, struct cn_rdma_link *l)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);

	if (l->life == CN_RDMA_UNKNOWN) {
		enter(t, l);
	}
	cn_rdma_states_poll(l, CN_RDMA_LIFE_KNOWN);
	if (l->main_serial != 0 && !cn_rdma_bulk_made(t, l)) {
		(void)end(t, l);
	}
	if (l->main_serial != 0 || p == NULL || cn_rdma_auth_required(t)) {
		return;
	}
	p->ah = l->ah;
	if (p->link == NULL) {
		learn(t, p, l); /* until the connection is up, and if it never is */
	}
}

void cn_rdma_link_use(struct cn_transport *t, struct cn_rdma_link *l)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);

	if (l->life != CN_RDMA_UP) {
		return;
	}
	if (p == NULL) {
		cn_rdma_link_fail(t, l); /* it was taken off the list meanwhile */
		return;
	}
	if (l->candidate) {
		cn_rdma_link_tell(t, CN_RDMA_NOTE_USED, l);
	}
	if (p->link != NULL) {
		(void)end(t, p->link); /* the other side began anew: it is alive */
	}
	cn_rdma_states_poll(l, CN_RDMA_LIFE_USE);
	p->link = l;
	p->ah = l->ah;
	t->untold = true;
	learn(t, p, l);
	cn_rdma_mtu_start(t, l);
	cn_rdma_routes_on_change(t);
}

static void take_up(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (!cn_rdma_states_poll(l, CN_RDMA_LIFE_UP)) {
		return; /* it has failed meanwhile */
	}
	if (l->main_serial != 0) {
		cn_rdma_bulk_started(t, l);
	} else {
		cn_rdma_auth_begin(t, l);
	}
}

/** A node was heard before it is connected. The rest is taken for granted until it says. */
static void take_address(struct cn_transport *t, const struct cn_rdma_note *n)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, n->a);

	if (p == NULL) {
		return;
	}
	p->asked = false;
	if (n->p == NULL || p->link != NULL) {
		return;
	}
	p->mtu = p->known ? p->mtu : t->face.mtu;
	p->known = true;
	p->in_group = true;
	p->ud_qpn = n->b;
	p->ah = n->p;
	p->takes_bulk = false;
	p->takes_probes = false;
	cn_rdma_link_settle(t);
}

static void take_gone(struct cn_transport *t, struct cn_rdma_link *l)
{
	struct cn_rdma_link **at = &t->by_qpn[l->qpn % CN_RDMA_LINKS];

	cn_rdma_states_poll(l, CN_RDMA_LIFE_GONE);
	while (*at != l) {
		cn_assert(*at != NULL);
		at = &(*at)->next_qpn;
	}
	*at = l->next_qpn;
	t->link[l->sq.serial % CN_RDMA_LINKS] = NULL;
	cn_rdma_link_drop_pieces(t, l);
	cn_rdma_sq_drop(t, &l->sq);
	cn_rdma_rq_reclaim_link(t, l);
	cn_rdma_link_tell(t, CN_RDMA_NOTE_FREE, l);
}

/** Without the port all peers are gone: the ring need not wait for its token to find that. A
 * failure detector would take that for their deaths, and must be able to sit a short outage out. */
static void take_port(struct cn_transport *t, bool up, bool failed)
{
	t->up = up;
	t->failed = failed;
	cn_rdma_routes_on_change(t);
	for (uint32_t i = 0; i < t->n_peers && !up && !t->conf.detector; i++) {
		if (t->peer[i].link != NULL) {
			suspect(t, t->peer[i].node);
		}
	}
}

/**
 * The port is shut: nothing of it is touched any more. Its address handles go, too. What the device
 * may still write to or read from is given back once it has let go of it, in take_opened().
 */
static void take_shut(struct cn_transport *t)
{
	t->shut = true;
	t->retiring = NULL;
	t->halted = false;
	t->n_stopped = 0;
	t->n_wc = 0;
	t->wc_at = 0;
	for (uint32_t i = 0; i < t->n_peers; i++) {
		cn_assert(t->peer[i].link == NULL);
		t->peer[i].known = false;
		t->peer[i].ah = NULL;
	}
	cn_rdma_link_tell(t, CN_RDMA_NOTE_LEFT, NULL);
}

void cn_rdma_link_port(struct cn_transport *t)
{
	const struct cn_rdma_port *p = t->port;

	t->face = (struct cn_rdma_face){.number = p->number,
		.kind = p->iwarp ? 2 : p->ethernet,
		.thread_domain = p->lockless != NULL,
		.bulk = p->bulk_lack == NULL,
		.mtu = p->mtu,
		.rq_depth = p->rq_depth,
		.gid = p->gid};
	cn_rdma_link_settle(t);
	if (!t->shut) {
		cn_rdma_rq_refill(t);
		cn_rdma_bulk_mem_refill(t);
	}
}

static void take_opened(struct cn_transport *t)
{
	cn_rdma_rq_reclaim(t);
	cn_rdma_bulk_mem_reclaim(&t->port->bulk);
	if (t->ud.held != NULL) {
		cn_rdma_sq_drop(t, &t->ud);
		t->ud.qp = t->port->ud;
		t->ud.inline_max = t->port->inline_max;
		t->ud.failed = false;
	}
	t->shut = false;
	cn_rdma_link_port(t);
}

/** Hands the newest list of nodes to the manager, once it has taken the one before. */
static void give_peers(struct cn_transport *t)
{
	if (!t->peers_late || __atomic_load_n(&t->peers_busy, __ATOMIC_ACQUIRE)) {
		return;
	}
	memcpy(t->new_peers, t->later, t->n_later * sizeof t->later[0]);
	t->n_new_peers = t->n_later;
	t->peers_late = false;
	__atomic_store_n(&t->peers_busy, true, __ATOMIC_RELEASE);
	cn_rdma_link_tell(t, CN_RDMA_NOTE_PEERS, NULL); /* which ends those that are not in it */
}

static void take_stopped(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_rdma_states_poll(l, CN_RDMA_LIFE_STOPPED);
	t->n_stopped++;
}

static void take_group(struct cn_transport *t, const struct cn_rdma_note *n)
{
	t->group = n->p;
	t->group_control = n->ah != n->p ? n->ah : NULL;
	t->group_qpn = n->a;
	t->group_qkey = n->b;
	t->untold = true;
}

static void take_halted(struct cn_transport *t)
{
	t->ud.failed = true;
	t->halted = true;
	t->n_stopped++;
}

static void take_revived(struct cn_transport *t)
{
	cn_rdma_sq_drop(t, &t->ud);
	cn_rdma_ah_release(t);
	t->ud.failed = false;
	if (!t->port->shared) {
		cn_rdma_rq_reclaim(t);
	}
}

static void take_closed(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (end(t, l)) {
		suspect(t, l->node);
	}
}

// NOLINTNEXTLINE(readability-function-size): a case for each kind
static void take_note(struct cn_transport *t, const struct cn_rdma_note *n)
{
	struct cn_rdma_link *l = n->p;

	switch ((int)n->kind) {
	case CN_RDMA_NOTE_FILL:
		take_fill(t, l);
		break;
	case CN_RDMA_NOTE_KNOWN:
		take_known(t, l);
		break;
	case CN_RDMA_NOTE_UP:
		take_up(t, l);
		break;
	case CN_RDMA_NOTE_LOST:
		cn_rdma_link_fail(t, l);
		break;
	case CN_RDMA_NOTE_CLOSED:
		take_closed(t, l);
		break;
	case CN_RDMA_NOTE_REPLACED:
		(void)end(t, l); /* no suspicion */
		break;
	case CN_RDMA_NOTE_STOPPED:
		take_stopped(t, l);
		break;
	case CN_RDMA_NOTE_GONE:
		take_gone(t, l);
		break;
	case CN_RDMA_NOTE_GROUP:
		take_group(t, n);
		break;
	case CN_RDMA_NOTE_HALTED:
		take_halted(t);
		break;
	case CN_RDMA_NOTE_REVIVED:
		take_revived(t);
		break;
	case CN_RDMA_NOTE_PORT:
		take_port(t, n->a != 0, n->b != 0);
		break;
	case CN_RDMA_NOTE_TAKEN:
		give_peers(t);
		break;
	case CN_RDMA_NOTE_ADDRESS:
		take_address(t, n);
		break;
	case CN_RDMA_NOTE_SHUT:
		take_shut(t);
		break;
	case CN_RDMA_NOTE_OPENED:
		take_opened(t);
		break;
	case CN_RDMA_NOTE_RETIRE:
		cn_rdma_ah_retire(t, n->p, n->ah);
		break;
	case CN_RDMA_NOTE_CHECK_MTU:
		cn_rdma_mtu_restart(t);
		break;
	case CN_RDMA_NOTE_PROBED:
		cn_rdma_mtu_take_probed(t, n->p);
		break;
	default:
		cn_assert(false); /* the others go the other way */
	}
}

uint32_t cn_rdma_link_notes(struct cn_transport *t)
{
	struct cn_rdma_note n;
	uint32_t done = 0;

	while (cn_rdma_note_take(&t->to_data, &n)) {
		take_note(t, &n);
		done++;
	}
	return done;
}

/** An address as the GID that RoCE makes of it. */
static void to_gid(const struct cn_addr *a, uint8_t ret[16])
{
	static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

	if (a->family == CN_FAMILY_IPV4) {
		memcpy(ret, mapped, sizeof mapped);
		memcpy(ret + sizeof mapped, a->bytes, 4);
	} else {
		memcpy(ret, a->bytes, 16);
	}
}

int cn_rdma_link_peers(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	struct cn_rdma_peer old[CN_NODES_MAX];
	uint32_t n_old = t->n_peers;

	if (n > CN_NODES_MAX) {
		return -E2BIG;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (p[i].node == 0 || p[i].addr.family != t->conf.local.family) {
			return -EINVAL;
		}
	}
	memcpy(old, t->peer, n_old * sizeof old[0]);
	t->n_peers = 0;
	for (uint32_t i = 0; i < n; i++) {
		struct cn_rdma_peer *to = &t->peer[t->n_peers];
		if (p[i].node == t->conf.me) {
			continue;
		}
		*to = (struct cn_rdma_peer){.node = p[i].node};
		for (uint32_t k = 0; k < n_old; k++) {
			if (old[k].node == p[i].node) {
				*to = old[k];
			}
		}
		to_gid(&p[i].addr, to->gid);
		t->n_peers++;
	}
	cn_rdma_link_settle(t);
	memcpy(t->later, p, n * sizeof p[0]);
	t->n_later = n;
	t->peers_late = true;
	give_peers(t);
	/* The manager may skip this list for a newer one that has the node again. It would then
	 * keep a connection that this thread has forgotten, and never make another. */
	for (uint32_t k = 0; k < n_old; k++) {
		if (old[k].link != NULL && cn_rdma_link_peer(t, old[k].node) == NULL) {
			(void)end(t, old[k].link);
		}
	}
	return 0;
}

void cn_rdma_link_drop_all(struct cn_transport *t)
{
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (t->link[i] != NULL) {
			cn_rdma_link_drop_pieces(t, t->link[i]);
			cn_rdma_sq_drop(t, &t->link[i]->sq);
			t->link[i] = NULL;
		}
	}
}
