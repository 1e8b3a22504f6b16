/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's half on the data plane; see desk.h. This file: the desk's and its clients' life, the
 * commands of the control half, and what services ask for. Role data, but for opening and closing.
 * May not allocate, lock or log.
 */
#include "ipc-shm/server/desk.h"

#include "ipc-shm/server/desk_state.h"
#include "ipc-shm/server/flow_batch.h"
#include "ipc-shm/server/intake.h"
#include "ipc-shm/server/port.h"
#include "ipc-shm/server/watermark.h"
#include "rings/base/assert.h"
#include "rings/base/descriptor.h"
#include "rings/wake/bell.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

/** A client's events are published at the latest after so many bytes. */
#define PUBLISH_BYTES (64u * 1024u)

static void open_client(struct cn_desk *d, struct cn_client *c);
static void client_gone(struct cn_desk *d, struct cn_client *c);
static void release(struct cn_desk *d, struct cn_client *c);
static void starved(struct cn_desk *d, uint32_t n);

/* Life. */

int cn_desk_open(const struct cn_desk_conf *conf, struct cn_desk **ret)
{
	struct cn_desk *d;
	int err = -ENOMEM;

	if (conf->n_clients == 0 || conf->page == NULL || conf->event == NULL) {
		return -EINVAL;
	}
	d = calloc(1, sizeof *d);
	if (d == NULL) {
		return -ENOMEM;
	}
	d->conf = *conf;
	d->stats = &conf->page->stats;
	d->port_queue = conf->port != NULL ? cn_port_queue(conf->port) : NULL;
	d->epfd = -1;
	cn_list_init(&d->all);
	cn_list_init(&d->hot);
	cn_list_init(&d->ready);
	cn_list_init(&d->dirty);
	cn_list_init(&d->tight);
	cn_list_init(&d->owing);
	cn_list_init(&d->leaving);
	cn_list_init(&d->reports);
	cn_list_init(&d->ordered);
	cn_list_init(&d->markers.registered);
	cn_list_init(&d->markers.left_out);
	conf->page->features = CN_IPC_BARRIER_MARKERS;
	d->heartbeat_due = conf->never_sleeps ? 0 : CN_NEVER;
	d->slots = calloc(conf->n_clients, sizeof *d->slots);
	d->markers.heap.of = calloc((size_t)conf->n_clients + 1, sizeof(struct cn_client *));
	d->pool.staging = aligned_alloc(
		CN_CACHE_LINE, CN_ALIGN_UP((size_t)CN_FLOW_EVENT_MAX, (size_t)CN_CACHE_LINE));
	d->copy = conf->copy_max == 0 ? NULL : aligned_alloc(8, CN_ALIGN_UP(conf->copy_max, 8u));
	if (cn_idle_clients_init(&d->idle, conf->n_clients) != 0 || d->slots == NULL ||
		d->markers.heap.of == NULL || d->pool.staging == NULL ||
		(d->copy == NULL && conf->copy_max != 0)) {
		goto out;
	}
	d->epfd = epoll_create1(EPOLL_CLOEXEC);
	if (d->epfd < 0) {
		err = -errno;
		goto out;
	}
	err = conf->port == NULL ? 0
				 : cn_desk_doorbell_add(d, cn_port_fd(conf->port), CN_DESK_PORT_ID);
out:
	if (err != 0) {
		cn_desk_close(d);
		return err;
	}
	*ret = d;
	return 0;
}

void cn_desk_close(struct cn_desk *d)
{
	struct cn_flow_chunk *c;

	if (d == NULL) {
		return;
	}
	for (uint32_t i = 0; d->slots != NULL && i < d->conf.n_clients; i++) {
		if (d->slots[i] != NULL) {
			cn_flow_close(&d->slots[i]->flow, &d->pool);
		}
	}
	while ((c = cn_flow_pool_get(&d->pool)) != NULL) {
		cn_flow_chunk_free(c);
	}
	cn_descriptor_close(&d->epfd);
	free(d->pool.staging);
	free(d->copy);
	free(d->slots);
	free(d->markers.heap.of);
	cn_idle_clients_fini(&d->idle);
	free(d);
}

int cn_desk_service(struct cn_desk *d, uint16_t service, const struct cn_client_ops *ops, void *svc)
{
	if (service >= CN_SERVICES_MAX || ops == NULL) {
		return -EINVAL;
	}
	if (d->services[service].ops != NULL) {
		return -EEXIST;
	}
	d->services[service].ops = ops;
	d->services[service].svc = svc;
	return 0;
}

int cn_desk_doorbell_add(struct cn_desk *d, int fd, uint64_t id)
{
	/* Edge-triggered: taking the event is enough, the eventfd is never read. */
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.u64 = id};

	return epoll_ctl(d->epfd, EPOLL_CTL_ADD, fd, &ev) == 0 ? 0 : -errno;
}

void cn_desk_doorbell_del(struct cn_desk *d, int fd)
{
	(void)epoll_ctl(d->epfd, EPOLL_CTL_DEL, fd, NULL); /* it may not be in there */
}

/* Commands and events. */

void cn_desk_command(struct cn_desk *d, const struct cn_desk_item *it)
{
	switch ((enum cn_desk_cmd)it->kind) {
	case CN_DESK_CMD_OPEN:
		open_client(d, it->client);
		break;
	case CN_DESK_CMD_GONE:
		client_gone(d, it->client);
		break;
	case CN_DESK_CMD_CHUNK:
		cn_flow_pool_put(&d->pool, it->chunk);
		d->asked -= CN_MIN(d->asked, 1u);
		break;
	case CN_DESK_CMD_STARVED:
		starved(d, it->n_chunks);
		break;
	case CN_DESK_CMD_LIMITS:
		d->conf.backlog = it->backlog;
		d->conf.patience = CN_MS(it->patience_ms);
		break;
	default:
		cn_never("a command of the desk");
	}
}

/* There is no memory for what was asked for: if delivery waits for it, the slowest client pays. */
static void starved(struct cn_desk *d, uint32_t n)
{
	struct cn_client *most = NULL;

	d->asked -= CN_MIN(d->asked, n);
	CN_LIST_FOREACH (struct cn_client, c, &d->tight, tight) {
		if (most == NULL || c->flow.backlog > most->flow.backlog) {
			most = c;
		}
	}
	if (most != NULL && !cn_desk_ready(d)) {
		cn_desk_cut(d, most, CN_DESK_CUT_MEMORY);
	}
}

static void open_client(struct cn_desk *d, struct cn_client *c)
{
	cn_assert(c->slot < d->conf.n_clients && d->slots[c->slot] == NULL);
	d->slots[c->slot] = c;
	c->desk = d;
	c->copy = d->copy;
	c->copy_max = d->conf.copy_max;
	c->idle_idx = CN_DESK_AWAKE;
	cn_list_add_tail(&d->all, &c->all);
	cn_list_init(&c->hot);
	cn_list_init(&c->ready);
	cn_list_init(&c->dirty);
	cn_list_init(&c->tight);
	cn_list_init(&c->owing);
	cn_list_init(&c->leaving);
	cn_list_init(&c->report);
	cn_list_init(&c->ordered);
	cn_list_init(&c->marking);
	c->markers.next_lowest.ticket = c->markers.end.ticket = d->markers.ticket;
	cn_intake_init(c);
	cn_flow_init(&c->flow, &c->shared->deliver, c->deliver_data, c->ring_cap);
	cn_bell_init(&c->shared->deliver.armed);
	if (c->service < CN_SERVICES_MAX) {
		c->ops = d->services[c->service].ops;
		c->svc = d->services[c->service].svc;
		c->batches = c->service == CN_SERVICE_CPG ? d->conf.batches : NULL;
	}
	c->refusal = c->ops == NULL ? -ENOSYS : c->ops->opened(c->svc, c);
	c->opened = c->refusal == 0;
	c->deaf = !c->opened;
	if (c->opened) {
		c->active_ns = d->now;
		cn_list_add_tail(&d->hot, &c->hot);
		CN_FIGURE_ADD(d->stats->opened, 1);
		CN_FIGURE_ADD(d->stats->clients, 1);
	} else {
		cn_flow_close(&c->flow, &d->pool);
		CN_FIGURE_ADD(d->stats->refused, 1);
	}
	c->due |= CN_DESK_DUE_OPENED;
	cn_list_add_tail(&d->owing, &c->owing);
	cn_desk_settle(d);
}

static void client_gone(struct cn_desk *d, struct cn_client *c)
{
	c->gone = true;
	cn_flow_close(&c->flow, &d->pool);
	if (!c->opened) {
		release(d, c);
		cn_desk_settle(d);
		return;
	}
	/* What it has committed until now is sent, and nothing that it may still write. */
	c->stop = c->deaf ? c->scan : cn_intake_end(c);
	cn_barrier_marker_separate(d);
	cn_barrier_add(c, c->stop);
	if (c->submit.bad) {
		cn_desk_drop(d, c);
	}
	if (c->idle_idx != CN_DESK_AWAKE) {
		cn_idle_clients_wake(d, c);
	}
}

void cn_desk_finish(struct cn_desk *d, struct cn_client *c)
{
	if (c->send != c->scan || (!c->deaf && c->scan < c->stop)) {
		return;
	}
	if (d->out != NULL) {
		if (cn_list_empty(&c->leaving)) {
			cn_list_add_tail(&d->leaving, &c->leaving);
		}
		return;
	}
	d->out = c->ops->farewell == NULL ? NULL : c->ops->farewell(c->svc, c);
	if (d->out == NULL) {
		release(d, c);
	} else {
		d->cur = c;
		d->cur_last = true;
	}
}

/* Forgets a client. It is the control half's once the event has been sent. */
static void release(struct cn_desk *d, struct cn_client *c)
{
	cn_assert(d->cur != c && c->gone);
	if (c->opened) {
		c->ops->closed(c->svc, c);
		CN_FIGURE_ADD(d->stats->closed, 1);
		CN_FIGURE_SET(d->stats->clients, d->stats->clients - 1);
	}
	cn_flow_close(&c->flow, &d->pool);
	if (!cn_list_empty(&c->tight)) {
		d->n_tight--;
	}
	cn_list_del(&c->all);
	cn_list_del(&c->hot);
	cn_list_del(&c->ready);
	cn_list_del(&c->dirty);
	cn_list_del(&c->tight);
	cn_list_del(&c->leaving);
	cn_list_del(&c->report);
	cn_list_del(&c->ordered);
	cn_list_del(&c->marking);
	cn_marker_heap_remove(&d->markers.heap, c);
	cn_assert(c->idle_idx == CN_DESK_AWAKE);
	d->slots[c->slot] = NULL;
	c->due |= CN_DESK_DUE_RELEASED;
	if (cn_list_empty(&c->owing)) {
		cn_list_add_tail(&d->owing, &c->owing);
	}
}

void cn_desk_cut(struct cn_desk *d, struct cn_client *c, enum cn_desk_cut why)
{
	uint64_t *const counters[CN_DESK_CUT_N] = {
		[CN_DESK_CUT_SLOW] = &d->stats->cut_slow,
		[CN_DESK_CUT_BACKLOG] = &d->stats->cut_backlog,
		[CN_DESK_CUT_MEMORY] = &d->stats->cut_memory,
		[CN_DESK_CUT_PROTOCOL] = &d->stats->cut_protocol,
	};

	if (why == CN_DESK_CUT_PROTOCOL) {
		cn_desk_drop(d, c);
	}
	if (c->cut != CN_DESK_CUT_NONE || c->gone) {
		cn_flow_close(&c->flow, &d->pool);
		return;
	}
	c->cut = (uint8_t)why;
	CN_FIGURE_ADD(*counters[why], 1);
	c->cut_backlog = c->flow.backlog;
	cn_flow_close(&c->flow, &d->pool);
	c->due |= CN_DESK_DUE_CUT;
	if (cn_list_empty(&c->owing)) {
		cn_list_add_tail(&d->owing, &c->owing);
	}
}

void cn_desk_drop(struct cn_desk *d, struct cn_client *c)
{
	c->deaf = true;
	CN_FIGURE_SET(c->waiting, false);
	if (d->cur != c) {
		d->to_send -= cn_desk_sendable(c);
		c->send = c->scan;
		c->kept = 0;
		cn_list_del(&c->ready);
	}
}

void cn_desk_settle(struct cn_desk *d)
{
	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->owing, owing) {
		for (uint8_t due; (due = c->due) != 0;) {
			struct cn_desk_item it = {.client = c};
			uint8_t bit = (uint8_t)(due & -due);

			if (bit == CN_DESK_DUE_OPENED) {
				it.kind = CN_DESK_EVT_OPENED;
				it.refusal = -c->refusal;
			} else if (bit == CN_DESK_DUE_CUT) {
				it.kind = CN_DESK_EVT_CUT;
				it.why = c->cut;
				it.backlog = c->cut_backlog;
			} else {
				it.kind = CN_DESK_EVT_RELEASED;
			}
			c->due = (uint8_t)(due & ~bit);
			if (c->due == 0) {
				cn_list_del(&c->owing); /* after RELEASED it is not ours */
			}
			if (!d->conf.event(d->conf.env, &it)) {
				c->due = due;
				cn_list_del(&c->owing);
				cn_list_add_tail(&d->owing, &c->owing);
				return;
			}
			if (bit == due) {
				break;
			}
		}
	}
}

/* What services ask for. */

static __attribute__((noinline)) void *claim_anywhere(
	struct cn_client *c, uint16_t type, uint32_t len)
{
	struct cn_desk *d = c->desk;
	void *room;
	int err = cn_flow_claim(&c->flow, &d->pool, type, len, &room);

	/* At most CN_FLOW_CHUNKS_MAX times. */
	while (err == -ENOBUFS && d->conf.chunk != NULL) {
		struct cn_flow_chunk *chunk = d->conf.chunk(d->conf.env);
		if (chunk == NULL) {
			break;
		}
		cn_flow_pool_put(&d->pool, chunk);
		err = cn_flow_claim(&c->flow, &d->pool, type, len, &room);
	}
	if (err == 0) {
		return room;
	}
	if (err == -ENOBUFS) {
		cn_desk_cut(d, c, CN_DESK_CUT_MEMORY);
	} else if (err == -EPROTO) {
		cn_desk_cut(d, c, CN_DESK_CUT_PROTOCOL);
	}
	return NULL;
}

static void *event_claim(struct cn_client *c, uint16_t type, uint32_t len)
{
	void *room = cn_flow_claim_roomy(&c->flow, type, len);

	return CN_LIKELY(room != NULL) ? room : claim_anywhere(c, type, len);
}

static void *event_try_claim(struct cn_client *c, uint16_t type, uint32_t len)
{
	void *room = cn_flow_claim_roomy(&c->flow, type, len);

	if (room == NULL && c->flow.backlog == 0 &&
		cn_spsc_var_room(&c->flow.ring) >= CN_SPSC_VAR_BYTES(len)) {
		room = claim_anywhere(c, type, len);
	}
	return room;
}

static void check_congestion(struct cn_desk *d, struct cn_client *c)
{
	if (cn_list_empty(&c->tight) && cn_flow_tight(&c->flow)) {
		cn_list_add_tail(&d->tight, &c->tight);
		d->n_tight++;
	}
}

/** Commits for a client that may be slow. @return false: it is cut off */
static __attribute__((noinline)) bool commit_anywhere(struct cn_desk *d, struct cn_client *c)
{
	uint64_t backlog;

	CN_FIGURE_ADD(d->stats->buffered, !c->flow.claim_ring);
	cn_flow_commit(&c->flow, &d->pool);
	backlog = c->flow.backlog;
	CN_FIGURE_SET(d->stats->backlog_peak, CN_MAX(d->stats->backlog_peak, backlog));
	if (backlog > d->conf.backlog) {
		cn_desk_cut(d, c, CN_DESK_CUT_BACKLOG);
		return false;
	}
	if (backlog != 0) {
		(void)cn_desk_update_lag(d, c); /* the delivery counts as work already */
	}
	check_congestion(d, c);
	return true;
}

static void schedule_publication(struct cn_desk *d, struct cn_client *c)
{
	if (cn_list_empty(&c->dirty)) {
		cn_list_add_tail(&d->dirty, &c->dirty);
	}
	if (c->flow.ring.head - c->flow.ring.published >= PUBLISH_BYTES) {
		cn_desk_show_client(d, c);
	}
}

static void event_commit(struct cn_client *c)
{
	struct cn_desk *d = c->desk;

	CN_FIGURE_ADD(d->stats->events, 1);
	CN_FIGURE_ADD(d->stats->event_bytes, c->flow.claim_len);
	if (!cn_flow_commit_roomy(&c->flow) && !commit_anywhere(d, c)) {
		return;
	}
	schedule_publication(d, c);
}

static bool batch_fits(struct cn_client *c, const struct cn_batch *b, uint32_t head_len)
{
	return cn_flow_batch_fits(&c->flow, b, head_len);
}

static void batch_write(
	struct cn_client *c, const struct cn_batch *b, const struct cn_batch_form *form)
{
	struct cn_desk *d = c->desk;

	cn_flow_batch_write(&c->flow, b, form);
	check_congestion(d, c);
	CN_FIGURE_ADD(d->stats->events, b->n);
	CN_FIGURE_ADD(d->stats->event_bytes, b->bytes + b->n * form->head_len - b->n * form->skip);
	schedule_publication(d, c);
}

/** What the service has told anybody before it answers can be dispatched then. */
static void show_all(struct cn_desk *d)
{
	CN_LIST_FOREACH (struct cn_client, c, &d->dirty, dirty) {
		if (c->flow.ring.published != c->flow.ring.head) {
			cn_desk_show_client(d, c);
		}
	}
}

static void reply(struct cn_client *c, uint32_t error, const void *data, uint32_t len)
{
	show_all(c->desk);
	cn_reply_post(&c->shared->reply[CN_SHARED_DATA], &c->shared->sleeping[CN_SHARED_DATA].word,
		&c->replies, error, data, len);
	CN_FIGURE_ADD(c->refused, error == CN_CS_TRY_AGAIN);
	CN_FIGURE_ADD(c->desk->stats->replies, 1);
}

static uint32_t pid_of(const struct cn_client *c)
{
	return c->pid;
}

static void *priv_get(const struct cn_client *c)
{
	return c->priv;
}

static void priv_set(struct cn_client *c, void *priv)
{
	c->priv = priv;
}

static bool is_gone(const struct cn_client *c)
{
	return c->gone;
}

static void hold(struct cn_client *c)
{
	c->desk->to_send -= cn_desk_sendable(c);
	c->held = true;
	c->awaits_turn = true;
	cn_list_del(&c->ready);
	CN_FIGURE_ADD(c->desk->stats->held, 1);
}

static void resume(struct cn_client *c)
{
	cn_assert(c->held);
	c->held = false;
	c->desk->to_send += cn_desk_sendable(c);
	if (cn_desk_sendable(c) != 0) {
		cn_list_add_tail(&c->desk->ready, &c->ready);
	}
	cn_barrier_marker_update(c);
}

static void schedule_report(struct cn_client *c)
{
	if (cn_list_empty(&c->report)) {
		cn_list_add_tail(&c->desk->reports, &c->report);
	}
}

static void no_backpressure(struct cn_client *c)
{
	c->no_backpressure = true;
}

static struct cn_event_offsets offsets(struct cn_client *c)
{
	return (struct cn_event_offsets){
		.written = cn_flow_written(&c->flow), .read = cn_flow_read(&c->flow)};
}

const struct cn_client_api cn_desk_api = {
	.size = sizeof(struct cn_client_api),
	.event_claim = event_claim,
	.event_commit = event_commit,
	.reply = reply,
	.pid = pid_of,
	.get = priv_get,
	.set = priv_set,
	.gone = is_gone,
	.hold = hold,
	.resume = resume,
	.schedule_report = schedule_report,
	.no_backpressure = no_backpressure,
	.offsets = offsets,
	.batch_fits = batch_fits,
	.batch_write = batch_write,
	.event_try_claim = event_try_claim,
};

bool cn_desk_update_lag(struct cn_desk *d, struct cn_client *c)
{
	enum cn_lag before = c->lag;

	if (d->conf.backpressure == NULL || c->service != CN_SERVICE_CPG) {
		return false;
	}
	c->lag = cn_desk_is_waited_for(d, c)
			 ? cn_watermark_lag(before, c->flow.backlog, d->conf.backlog)
			 : CN_LAG_NONE;
	if (c->lag != before) {
		schedule_report(c);
	}
	return c->lag != before;
}

void cn_desk_backpressure_start(struct cn_desk *d)
{
	d->backpressure = true;
	d->conf.backpressure->start(d->services[CN_SERVICE_CPG].svc);
	CN_LIST_FOREACH (struct cn_client, c, &d->tight, tight) {
		if (c->lag != CN_LAG_NONE) {
			schedule_report(c);
		}
	}
}

void cn_desk_gate(struct cn_desk *d, enum cn_gate gate)
{
	d->backpressure = d->backpressure && gate == CN_GATE_OPEN;
	/* A hint: what is accepted beside it is kept all the same. */
	__atomic_store_n(&d->conf.page->gate, (uint32_t)gate, __ATOMIC_RELEASE);
}

bool cn_desk_ready(const struct cn_desk *d)
{
	return d->pool.n_free >= CN_FLOW_CHUNKS_MAX * d->n_tight;
}

void cn_desk_check(const struct cn_desk *d)
{
	uint64_t to_send = 0;
	uint32_t tight = 0;
	uint32_t parked = 0;

	for (uint32_t i = 0; i < d->conf.n_clients; i++) {
		struct cn_client *c = d->slots[i];

		if (c == NULL || !c->opened) {
			continue;
		}
		cn_assert(c->send <= c->scan && c->slot == i && c->desk == d);
		cn_assert((c->idle_idx == CN_DESK_AWAKE) == !cn_list_empty(&c->hot));
		cn_assert(cn_desk_sendable(c) == 0 || !cn_list_empty(&c->ready));
		cn_assert(!c->held || cn_list_empty(&c->ready));
		to_send += cn_desk_sendable(c);
		tight += !cn_list_empty(&c->tight);
		parked += c->idle_idx != CN_DESK_AWAKE;
	}
	cn_assert(to_send == d->to_send);
	cn_assert(tight == d->n_tight && parked == d->idle.parked.n + d->idle.recent.n);
}
