/* SPDX-License-Identifier: BSD-3-Clause */
/* Collecting the markers in submit queues; see barrier_marker.h. Nothing is released meanwhile, so
 * the queues' capacity bounds each loop. */
#include "ipc-shm/server/barrier_marker.h"

#include "ipc-shm/proto/request.h"
#include "ipc-shm/server/desk_state.h"

#include <string.h>

#define MARKER_BYTES CN_SPSC_VAR_BYTES(sizeof(struct cn_req_cpg_barrier))

static bool is_marker(uint16_t type, uint32_t len)
{
	return type == CN_REQ_CPG_BARRIER && len == sizeof(struct cn_req_cpg_barrier);
}

/** A corrupt queue ends the search, and the scan reports it. @return true if there is a marker */
static bool find_marker(struct cn_client *c)
{
	struct cn_marker_search *s = &c->markers;

	if (s->cursor < c->send) {
		*s = (struct cn_marker_search){.cursor = c->send};
	}
	while (!s->has_found && !c->deaf && s->cursor < c->stop) {
		struct cn_spsc_var_rec rec;
		uint64_t end = s->cursor;

		if (cn_spsc_var_next(&c->submit, &end, &rec) != 1) {
			break;
		}
		if (is_marker(rec.type, rec.len)) {
			s->has_found = true;
			s->flags = rec.flags;
			memcpy(&s->time_ns, rec.data, sizeof s->time_ns);
		} else {
			s->cursor = end;
		}
	}
	return s->has_found;
}

static void take_marker(struct cn_client *c)
{
	cn_barrier_add(c, c->markers.cursor);
	c->markers = (struct cn_marker_search){.cursor = c->markers.cursor + MARKER_BYTES};
}

/** The other handles of a process need not be registered. */
static void take_earlier_of_process(const struct cn_client *c)
{
	CN_LIST_FOREACH (struct cn_client, other, &c->desk->all, all) {
		while (other->pid == c->pid && other != c && other->service == CN_SERVICE_CPG &&
			find_marker(other) && other->markers.time_ns <= c->markers.time_ns) {
			take_marker(other);
		}
	}
}

/** @return the registered client with the oldest marker, if that is older than `oldest`'s */
static struct cn_client *find_older(struct cn_desk *d, struct cn_client *oldest)
{
	CN_LIST_FOREACH (struct cn_client, c, &d->marking, marking) {
		if (find_marker(c) &&
			(oldest == NULL || c->markers.time_ns < oldest->markers.time_ns)) {
			oldest = c;
		}
	}
	return oldest;
}

void cn_barrier_marker_collect(struct cn_desk *d)
{
	for (struct cn_client *c; (c = find_older(d, NULL)) != NULL;) {
		/* An older marker may have come to a queue that the search had passed. */
		for (struct cn_client *older; (older = find_older(d, c)) != c;) {
			c = older;
		}
		if ((c->markers.flags & CN_REQ_CPG_AFTER_PROCESS) != 0) {
			take_earlier_of_process(c);
		}
		take_marker(c);
	}
}

enum cn_take cn_barrier_marker_request(
	struct cn_client *c, const struct cn_request *req, uint64_t at)
{
	struct cn_desk *d = c->desk;

	if (req->type == CN_REQ_CPG_BARRIER) {
		/* The scan may release it at once, and the search would never see its flags. */
		if (at >= c->markers.cursor) {
			cn_barrier_marker_collect(d);
		}
		return is_marker(req->type, req->len) ? CN_TAKE_DONE : CN_TAKE_BAD;
	}
	if (req->type == CN_REQ_CPG_LOCAL_GET && (req->flags & CN_REQ_CPG_WILL_MARK) != 0 &&
		cn_list_empty(&c->marking)) {
		cn_list_add_tail(&d->marking, &c->marking);
	}
	if (!cn_list_empty(&d->marking)) {
		cn_barrier_prepare_call(c);
		cn_barrier_marker_collect(d);
	}
	return c->ops->request(c->svc, c, req);
}
