/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The desk's polling; see desk.h. Clients are in lists by what they need: hot (polled), dirty
 * (something to publish or to release), tight (deliver ring nearly full); idle_clients.h has the
 * others. System calls: one byte to a client that rests, and one look at the doorbells after a
 * sleep, when not all of many parked clients have been looked at for a moment, or in place of a
 * search for their markers (barrier_marker.h).
 */
#include "ipc-shm/server/desk_state.h"
#include "ipc-shm/server/intake.h"
#include "ipc-shm/server/port.h"
#include "ipc-shm/server/watermark.h"
#include "rings/base/assert.h"
#include "rings/wake/bell.h"

#include <sys/epoll.h>
#include <sys/socket.h>

/** Requests of one client that a poll looks at. */
#define SCAN_MAX 256u
/** The same where time is short: one of them may take long. */
#define SCAN_TIMED 8u
/** The same in the direct queue, where each is a packet that the ring waits for. */
#define DIRECT_MAX 128u
/** All parked clients are looked at in this time, or the doorbells are. */
#define PARKED_ROUND CN_US(100)
/** Doorbells taken at once. */
#define RUNG_MAX 64
/** While a ring is full, or an event is due, the desk looks again after so long. */
#define RETRY CN_MS(1)

static CN_ALWAYS_INLINE uint32_t serve(struct cn_desk *d, struct cn_client *c);
static uint32_t relieve(struct cn_desk *d, struct cn_client *c);
static CN_NOINLINE uint32_t show_some(struct cn_desk *d, uint32_t max);
static CN_NOINLINE void supply(struct cn_desk *d);

static uint32_t chunks_wanted(const struct cn_desk *d)
{
	return CN_DESK_POOL_BASE + CN_FLOW_CHUNKS_MAX * d->n_tight;
}

/* Takes what has been rung since the last sleep. */
static CN_NOINLINE void take_rung(struct cn_desk *d)
{
	struct epoll_event ev[RUNG_MAX];
	int n = epoll_wait(d->epfd, ev, RUNG_MAX, 0);

	d->rung = n == RUNG_MAX;
	for (int i = 0; i < n; i++) {
		uint64_t slot = ev[i].data.u64 & UINT32_MAX;
		struct cn_client *c = slot < d->conf.n_clients ? d->slots[slot] : NULL;

		if (c != NULL && c->id == ev[i].data.u64) {
			CN_FIGURE_ADD(d->stats->wakes, 1);
			if (c->idle_idx != CN_DESK_AWAKE) {
				cn_idle_clients_wake(d, c);
			}
		}
	}
}

void cn_desk_take_all_rung(struct cn_desk *d)
{
	/* A doorbell that is rung again goes to the end of epoll's list, so this reaches all. */
	d->rung = true;
	for (uint32_t n = 0; d->rung && n <= d->conf.n_clients; n += RUNG_MAX) {
		take_rung(d);
	}
}

/** Serves the idle clients that turn out to have a request. */
static CN_NOINLINE uint32_t serve_idle(struct cn_desk *d, bool busy)
{
	const struct cn_list *served = d->hot.prev;
	uint32_t work = 0;

	cn_idle_clients_poll(d, busy);
	for (struct cn_list *at = served->next; at != &d->hot;) {
		struct cn_client *c = CN_CONTAINER_OF(at, struct cn_client, hot);

		at = at->next;
		work += serve(d, c);
	}
	return work;
}

/** Serves those who have traffic, in turn, for as long as there is time. */
static uint32_t serve_hot(struct cn_desk *d)
{
	uint32_t work = 0;

	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->hot, hot) {
		struct cn_list *behind = c->hot.next;

		work += serve(d, c);
		if (d->conf.enough != NULL && d->conf.enough(d->conf.env)) {
			if (behind != &d->hot) { /* the list begins behind this client now */
				cn_list_del(&d->hot);
				cn_list_add_tail(behind, &d->hot);
			}
			break;
		}
	}
	return work;
}

static CN_NOINLINE uint32_t relieve_all(struct cn_desk *d)
{
	uint64_t backlog = 0;
	uint32_t work = 0;

	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->tight, tight) {
		work += relieve(d, c);
		backlog += c->flow.backlog;
	}
	CN_FIGURE_SET(d->stats->backlog, backlog);
	CN_FIGURE_ADD(d->stats->slowed, d->slow != 0);
	return work;
}

static inline uint32_t show_all(struct cn_desk *d)
{
	return cn_list_empty(&d->dirty) ? 0 : show_some(d, UINT32_MAX);
}

uint32_t cn_desk_poll(void *desk, cn_ns now)
{
	struct cn_desk *d = desk;
	uint32_t work;

	d->now = now;
	work = show_all(d);
	if (CN_UNLIKELY(now >= d->heartbeat_due)) {
		d->heartbeat_due = now + CN_IPC_HEARTBEAT_NS;
		CN_FIGURE_SET(d->conf.page->heartbeat_ns, now);
	}
	if (d->idle.parked.n > CN_DESK_PARKED_LOOKS && now - d->idle.parked_since > PARKED_ROUND) {
		d->idle.parked_since = now;
		d->rung = true;
	}
	if (d->rung) {
		take_rung(d);
	}
	work += serve_hot(d);
	if (d->idle.parked.n + d->idle.recent.n != 0) {
		work += serve_idle(d, work != 0);
	}
	work += d->markers.is_searching;
	if (d->markers.is_searching || (work != 0 && cn_barrier_marker_is_used(&d->markers))) {
		cn_barrier_marker_collect(d);
	}
	d->slow = 0;
	if (!cn_list_empty(&d->tight) || d->stats->backlog != 0) {
		work += relieve_all(d);
	}
	work += show_all(d);
	if (!cn_list_empty(&d->owing)) {
		cn_desk_settle(d);
	}
	if (d->pool.n_free < chunks_wanted(d) || d->pool.n_free > 2 * chunks_wanted(d)) {
		supply(d);
	}
	/* New messages of the control plane: a token that rests is to be asked for. */
	return work + (cn_desk_port_waits(d) && cn_port_fresh(d->conf.port));
}

/* Looks at a hot client's requests. */
static uint32_t serve(struct cn_desk *d, struct cn_client *c)
{
	int n = 0;

	if (c->waiting || cn_intake_more(c)) {
		uint64_t before = cn_desk_sendable(c);

		n = cn_intake_scan(c, d->conf.enough == NULL ? SCAN_MAX : SCAN_TIMED);
		d->to_send += cn_desk_sendable(c) - before;
		if (cn_desk_sendable(c) != 0 && cn_list_empty(&c->ready)) {
			cn_list_add_tail(&d->ready, &c->ready);
		}
	}
	if (n >= 0 && cn_intake_more_direct(c)) {
		int n_direct = cn_intake_direct(c, DIRECT_MAX);

		n = n_direct < 0 ? n_direct : n + n_direct;
	}
	if (n < 0) {
		cn_desk_cut(d, c, CN_DESK_CUT_PROTOCOL);
		n = 0;
	}
	if (n > 0) {
		c->active_ns = d->now;
		CN_FIGURE_ADD(d->stats->requests, (uint32_t)n);
	}
	if (c->gone) {
		cn_desk_finish(d, c);
	} else if (n == 0 && !c->waiting && !c->deaf && d->now - c->active_ns > CN_DESK_PARK_NS &&
		   d->stats->clients > d->conf.park_above) {
		cn_idle_clients_add(d, c);
	}
	return (uint32_t)n;
}

/* Moves a slow client's events on, and looks at how slow it is. */
static uint32_t relieve(struct cn_desk *d, struct cn_client *c)
{
	uint64_t half = d->conf.backlog / 2;
	int n = cn_flow_move(&c->flow, &d->pool);
	cn_ns pace = cn_flow_pace(&c->flow, half, d->now);

	if (n < 0) {
		cn_desk_cut(d, c, CN_DESK_CUT_PROTOCOL);
		n = 0;
	} else if (cn_desk_is_waited_for(d, c) && pace >= d->conf.patience) {
		cn_desk_cut(d, c, CN_DESK_CUT_SLOW);
	} else if (cn_desk_is_waited_for(d, c)) {
		bool backpressure = d->backpressure && c->service == CN_SERVICE_CPG;
		d->slow = CN_MAX(d->slow,
			cn_watermark_ring_share(c->flow.backlog, d->conf.backlog, backpressure));
	}
	if (n > 0 && cn_list_empty(&c->dirty)) {
		cn_list_add_tail(&d->dirty, &c->dirty);
	}
	if (!cn_flow_tight(&c->flow)) {
		cn_list_del(&c->tight);
		d->n_tight--;
	}
	return (uint32_t)n + cn_desk_update_lag(d, c); /* a report has to wake an idle ring */
}

void cn_desk_show_client(struct cn_desk *d, struct cn_client *c)
{
	uint64_t published = cn_spsc_var_publish(&c->flow.ring);

	if (!c->flow.closed && cn_bell_ring(&c->shared->deliver.armed, published)) {
		/* It fails only for a client that lets its socket run full, or is gone. */
		(void)send(c->fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
		CN_FIGURE_ADD(d->stats->bells, 1);
	}
}

/* Shows the events of at most `max` clients, and gives the room of their requests back. */
static uint32_t show_some(struct cn_desk *d, uint32_t max)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < max && !cn_list_empty(&d->dirty); i++) {
		struct cn_client *c = CN_CONTAINER_OF(d->dirty.next, struct cn_client, dirty);

		cn_list_del(&c->dirty);
		cn_intake_release(c);
		if (c->flow.ring.published != c->flow.ring.head) {
			cn_desk_show_client(d, c);
			n++;
		}
	}
	return n;
}

void cn_desk_show(void *desk, uint32_t max)
{
	struct cn_desk *d = desk;

	if (!cn_list_empty(&d->dirty)) {
		(void)show_some(d, max); /* how many there were is of no interest */
	}
}

/* Sees to it that there are chunks for the clients that may need them, and not many more. */
static void supply(struct cn_desk *d)
{
	uint32_t want = chunks_wanted(d);
	uint32_t have = d->pool.n_free + d->asked;
	struct cn_desk_item it = {0};

	if (have < want) {
		it.kind = CN_DESK_EVT_WANT;
		it.n_chunks = want - have;
		if (d->conf.event(d->conf.env, &it)) {
			d->asked += it.n_chunks;
		}
	} else if (d->pool.n_free > 2 * want) {
		it.kind = CN_DESK_EVT_CHUNK;
		it.chunk = cn_flow_pool_get(&d->pool);
		if (!d->conf.event(d->conf.env, &it)) {
			cn_flow_pool_put(&d->pool, it.chunk);
		}
	}
}

cn_ns cn_desk_deadline(void *desk)
{
	struct cn_desk *d = desk;
	bool retry = !cn_list_empty(&d->tight) || !cn_list_empty(&d->owing) ||
		     d->pool.n_free + d->asked < CN_DESK_POOL_BASE;

	return retry ? d->now + RETRY : CN_NEVER;
}

bool cn_desk_arm(void *desk)
{
	struct cn_desk *d = desk;

	(void)show_some(d, UINT32_MAX); /* shown is shown */
	cn_idle_clients_park_all(d);
	if (d->markers.is_searching || (d->conf.port != NULL && !cn_port_arm(d->conf.port))) {
		return false;
	}
	CN_LIST_FOREACH (struct cn_client, c, &d->hot, hot) {
		cn_wake_arm(&c->doorbell);
		if (cn_intake_more(c) || (cn_intake_more_direct(c) && !c->direct_waiting)) {
			return false;
		}
	}
	return true;
}

void cn_desk_disarm(void *desk, bool rung)
{
	struct cn_desk *d = desk;

	if (d->conf.port != NULL) {
		cn_port_disarm(d->conf.port);
	}
	CN_LIST_FOREACH (struct cn_client, c, &d->hot, hot) {
		cn_wake_disarm(&c->doorbell);
	}
	d->rung |= rung;
}

int cn_desk_fd(void *desk)
{
	return ((struct cn_desk *)desk)->epfd;
}
