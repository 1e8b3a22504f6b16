/* SPDX-License-Identifier: BSD-3-Clause */
/* What a group offers to a layer; see group_layer.h. group_poll.c makes the events. */
#include "ipc-shm/lib/coronet/group_layer.h"

#include "rings/base/assert.h"

#include <string.h>

/** Room that datagrams leave in the direct queue for progress records [bytes]. */
#define RECORDS_RESERVE 4096u

_Static_assert(sizeof(struct coronet_member) == sizeof(struct cn_native_member), "one layout");

/** Sends a message of the library's own kind. @return false: not now */
static bool send_ordered(struct cn_group *g, enum cn_native_kind kind, const void *data, size_t len)
{
	void *buf;

	if (cn_group_claim(g, (uint8_t)kind, len, &buf) != CS_OK) {
		return false;
	}
	memcpy(buf, data, len);
	return cn_group_commit(g, len, CORONET_AGREED) == CS_OK;
}

/* Options. */

static cs_error_t send_options(struct cn_group *g, uint32_t options)
{
	uint16_t flags =
		((options & CN_GROUP_PROGRESS) != 0 ? CN_NATIVE_WANTS_PROGRESS : 0) |
		((options & CN_GROUP_DIRECT) != 0 ? CN_NATIVE_WANTS_DIRECT : 0) |
		((options & CN_GROUP_NO_BACKPRESSURE) != 0 ? CN_NATIVE_NO_BACKPRESSURE : 0);

	return cn_group_request(g, CN_REQ_NATIVE_OPTIONS, flags, "", 0);
}

cs_error_t cn_group_options(struct cn_group *g, uint32_t options)
{
	cs_error_t err = g->ring == 0 ? send_options(g, options) : CS_ERR_BAD_OPERATION;

	if (err == CS_OK) {
		g->options = options;
	}
	return err;
}

/* Direct datagrams. */

size_t cn_group_direct_max(const struct cn_group *g)
{
	return g->direct_max;
}

bool cn_group_is_hot(const struct cn_group *g)
{
	return g->hot;
}

static bool queue_direct(struct cn_group *g, const struct coronet_member *to, uint32_t n_to,
	const struct cn_group_datagram *d)
{
	uint32_t data_at = CN_NATIVE_DIRECT_DATA_AT(n_to);
	uint32_t total = data_at + (uint32_t)(d->head_len + d->len);
	uint8_t *buf;

	if (g->direct_max == 0) {
		return true;
	}
	cn_assert(n_to <= CN_NATIVE_DIRECT_TO_MAX && d->head_len + d->len <= g->direct_max);
	if (cn_spsc_var_claim(&g->link.direct, total + RECORDS_RESERVE, &buf) != 0) {
		return false;
	}
	memcpy(buf, &g->ring, sizeof g->ring);
	if (n_to != 0) {
		memcpy(buf + sizeof g->ring, to, n_to * sizeof *to);
	}
	if (d->head_len != 0) {
		memcpy(buf + data_at, d->head, d->head_len);
	}
	if (d->len != 0) {
		memcpy(buf + data_at + d->head_len, d->body, d->len);
	}
	cn_spsc_var_commit(&g->link.direct, total, CN_REQ_NATIVE_DIRECT, (uint16_t)n_to);
	return true;
}

bool cn_group_send_direct(struct cn_group *g, const struct coronet_member *to, uint32_t n_to,
	const struct cn_group_datagram *d)
{
	return n_to == 0 || queue_direct(g, to, n_to, d);
}

void cn_group_direct_stalled(struct cn_group *g, uint32_t node)
{
	const struct cn_group_datagram hint = {.body = &node, .len = sizeof node};

	(void)queue_direct(g, NULL, 0, &hint); /* a lasting stall repeats the hint */
}

/** Runs an embedded node for as long as it takes requests from the direct queue. */
static void drain_direct(struct cn_group_link *l)
{
	uint64_t before = UINT64_MAX;
	uint64_t room = cn_spsc_var_room(&l->direct);

	while (room != l->direct.cap && room != before) {
		l->ops->flush(l->env);
		before = room;
		room = cn_spsc_var_room(&l->direct);
	}
}

void cn_group_flush_direct(struct cn_group *g)
{
	struct cn_group_link *l = &g->link;

	if (g->error != CS_OK || l->direct.published == l->direct.head) {
		return;
	}
	(void)cn_spsc_var_publish(&l->direct); /* the index: the wake-up does not want it */
	if (l->ops->flush != NULL) {
		drain_direct(l);
	}
	l->ops->notify(l->env); /* costs nothing unless the node waits for it */
}

/* Progress. */

/** Hands the node a record that travels outside the order. @return false: not now */
static bool submit_record(struct cn_group *g, const struct cn_group_progress *p)
{
	uint8_t *buf;

	if (g->link.direct.cap == 0) {
		return cn_group_request(g, CN_REQ_NATIVE_PROGRESS, 0, p->record, p->len) == CS_OK;
	}
	if (cn_spsc_var_claim(&g->link.direct, p->len, &buf) != 0) {
		return false;
	}
	memcpy(buf, p->record, p->len);
	cn_spsc_var_commit(&g->link.direct, p->len, CN_REQ_NATIVE_PROGRESS, 0);
	cn_group_flush_direct(g);
	return true;
}

void cn_group_publish(struct cn_group *g, const void *record, size_t len)
{
	struct cn_group_progress *p = &g->progress;

	cn_assert(len != 0 && len <= sizeof p->record && (g->options & CN_GROUP_PROGRESS) != 0);
	memcpy(p->record, record, len);
	p->len = (uint32_t)len;
	p->due = true;
	cn_group_send_progress(g);
}

void cn_group_send_progress(struct cn_group *g)
{
	struct cn_group_progress *p = &g->progress;

	/* A record that overtook an ordered one would be followed by that older one. */
	if (g->config != CN_GROUP_REGULAR || p->in_order) {
		return;
	}
	if (p->bypasses_order) {
		p->due = !submit_record(g, p);
	} else {
		p->in_order = send_ordered(g, CN_NATIVE_KIND_PROGRESS, p->record, p->len);
		p->due = !p->in_order;
	}
}

/* Joining again. */

static cs_error_t detached_idle(void *env)
{
	(void)env;
	return CS_ERR_LIBRARY;
}

static int detached_fd(void *env)
{
	(void)env;
	return -1;
}

static void detached_close(void *env, bool forked)
{
	(void)env;
	(void)forked;
}

/** Closes the link, and forgets all that belongs to its membership. */
static void detach(struct cn_group *g)
{
	static const struct cn_group_link_ops ops = {
		.idle = detached_idle, .fd = detached_fd, .close = detached_close};

	cn_group_unwatch_link(g);
	g->link.ops->close(g->link.env, false);
	g->link.ops = &ops;
	g->detached = true;
	g->error = CS_ERR_LIBRARY;
	g->claimed = false;
	g->cursor = 0;
	g->ring = 0;
	g->direct_max = 0;
	g->hot = false;
	g->config = CN_GROUP_NO_CONFIG;
	g->progress = (struct cn_group_progress){0};
	cn_group_view_fini(&g->view);
	g->view = (struct cn_group_view){0};
	cn_group_large_release(&g->large);
	cn_group_large_drop(&g->large);
}

cs_error_t cn_group_rejoin(struct cn_group *g)
{
	struct cn_group_link link;
	cs_error_t err;

	detach(g);
	err = g->link.origin.join(g->link.origin.node, &g->link.origin.request, &link);
	if (err != CS_OK) {
		return err;
	}
	g->link = link;
	g->detached = false;
	g->error = CS_OK;
	err = cn_group_watch_link(g);
	if (err == CS_OK && g->options != 0) {
		err = send_options(g, g->options);
	}
	if (err != CS_OK) {
		detach(g);
	}
	return err;
}

/* The daemons' record. */

cs_error_t cn_group_find_record(struct cn_group *g)
{
	const struct cn_group_link *l = &g->link;
	const cs_error_t err = l->ops->find_record != NULL
				       ? l->ops->find_record(l->env, &l->origin.request.group)
				       : CS_ERR_LIBRARY;

	return err == CS_ERR_INVALID_PARAM ? CS_ERR_NOT_EXIST : err;
}

/* A replica's report. */

bool cn_group_report_due(struct cn_group *g, uint64_t summary, cn_ns now)
{
	if (summary != g->report.summary) {
		g->report.summary = summary;
		g->report.due_at = 0;
	}
	return now >= g->report.due_at && g->ring != 0;
}

void cn_group_report(struct cn_group *g, const struct cn_replica_report *report, cn_ns now)
{
	struct cn_replica_report r = *report;
	uint8_t buf[CN_REPLICA_REPORT_MAX];

	r.ring = g->ring;
	if (send_ordered(g, CN_NATIVE_KIND_REPORT, buf, cn_replica_report_encode(&r, buf))) {
		g->report.due_at = now + CN_REPLICA_REPORT_INTERVAL;
	}
}
