/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The core's source of messages in the simulator: what the daemon's client poller does with the
 * submit queues, for the clients of load.c. Reports of slow readers go first, then clients in turn.
 */
#include "ipc-shm/server/watermark.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/load_state.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/sim.h"

/** Hands new requests to the engine, in each client's order. */
static uint32_t look(struct cn_load *l, struct cn_client *c)
{
	uint32_t work = 0;

	CN_LIST_FOREACH_SAFE (struct pending, p, &c->requests, all) {
		if (p->looked) {
			continue;
		}
		enum cn_take take = l->engine.clients->request(l->e, c, &p->req);
		if (take == CN_TAKE_WAIT) {
			break;
		}
		cn_assert(take != CN_TAKE_BAD);
		work++;
		p->looked = true;
		if (take == CN_TAKE_DONE) {
			cn_list_del(&p->all);
			c->n_waiting--;
			free(p);
		}
	}
	return work;
}

static void forget(struct cn_load *l, struct cn_client *c)
{
	l->engine.clients->closed(l->e, c);
	cn_list_del(&c->all);
	free(c->ev);
	free(c);
}

static uint32_t src_poll(void *env, cn_ns now)
{
	struct cn_load *l = env;
	uint32_t work = 0;
	bool report = false;

	(void)now;
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		work += look(l, c);
		report = report || c->report;
	}
	work += report && !l->report_seen; /* a new one wakes an idle ring */
	l->report_seen = report;
	return work;
}

/** The first message of this client, or NULL; sets whether it is its leave. */
static const struct cn_out *first_of(struct cn_load *l, struct cn_client *c)
{
	struct pending *p;

	while ((p = first_request(c)) != NULL) {
		if (!p->looked || c->held) {
			return NULL;
		}
		const struct cn_out *out = l->engine.clients->outgoing(l->e, c, &p->req);
		if (out != NULL) {
			l->farewell = false;
			return out;
		}
		if (!c->held) {
			drop_first(c);
		}
	}
	if (!c->dead) {
		return NULL;
	}
	l->farewell = true;
	return l->engine.clients->farewell(l->e, c);
}

static const struct cn_out *src_next(void *env)
{
	struct cn_load *l = env;

	if (l->node->out[CN_OUT_NORMAL] != NULL) {
		return l->node->out[CN_OUT_NORMAL];
	}
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		if (c->report && l->node->out[CN_OUT_NORMAL] == NULL) {
			c->report = false;
			l->node->out[CN_OUT_NORMAL] =
				l->engine.backpressure->clients->report(l->e, c, c->reader.lag);
		}
	}
	if (l->node->out[CN_OUT_NORMAL] != NULL) {
		return l->node->out[CN_OUT_NORMAL];
	}
	CN_LIST_FOREACH_SAFE (struct cn_client, c, &l->clients, all) {
		const struct cn_out *out = first_of(l, c);
		if (out != NULL) {
			l->turn = c;
			l->node->out[CN_OUT_NORMAL] = out;
			return out;
		}
		if (c->dead && cn_list_empty(&c->requests)) {
			forget(l, c);
		}
	}
	return NULL;
}

static void src_mark(void *env)
{
	struct cn_load *l = env;

	l->marked = src_next(l) != NULL;
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		CN_LIST_FOREACH (struct pending, p, &c->requests, all) {
			p->marked = p->looked;
		}
	}
}

static const struct cn_out *src_next_marked(void *env)
{
	struct cn_load *l = env;
	const struct cn_out **out = &l->node->out[CN_OUT_NORMAL];

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		if (*out == NULL && first_request(c) != NULL && first_request(c)->marked) {
			*out = first_of(l, c);
			l->turn = *out != NULL ? c : NULL;
			l->marked = *out != NULL && !l->farewell && first_request(c)->marked;
		}
	}
	return l->marked ? *out : NULL;
}

/** The first request of the client whose turn it is has left as this message. */
static void request_sent(struct cn_load *l, uint32_t msg)
{
	struct cn_client *c = l->turn;

	l->sim->trace.msg.at[msg].submitted = first_request(c)->at;
	l->engine.clients->sent(l->e, c, &first_request(c)->req);
	drop_first(c);
}

static void src_sent(void *env)
{
	struct cn_load *l = env;
	struct cn_client *c = l->turn;
	uint32_t msg = cn_observe_sent(l->node, l->node->out[CN_OUT_NORMAL]);

	if (c != NULL && !l->farewell) {
		request_sent(l, msg);
	}
	l->node->out[CN_OUT_NORMAL] = NULL;
	l->turn = NULL;
	l->marked = false;
	if (c != NULL) {
		cn_list_del(&c->all); /* the others first */
		cn_list_add_tail(&l->clients, &c->all);
	}
}

static bool may_pass(struct cn_client *c, const struct cn_batch_space *space, uint16_t flags)
{
	const struct pending *p = first_request(c);

	return p != NULL && p->looked && !c->held && (p->marked || !space->marked) &&
	       space->n < space->max && (space->n == 0 || p->req.flags == flags) &&
	       p->req.len + CN_BATCH_HEAD_MAX <= space->cap - space->bytes;
}

/** Unlike the daemon, this lets any client pass any other, so that faults often meet that. */
static bool src_interleave(void *env, struct cn_batch_space *space)
{
	struct cn_load *l = env;
	struct cn_client *passed = l->turn;
	uint16_t flags = 0;
	bool safe = false;

	if (passed == NULL || l->farewell) {
		return false;
	}
	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		while (c != passed && may_pass(c, space, flags)) {
			const struct cn_request *req = &first_request(c)->req;
			const struct cn_out *out = l->engine.clients->outgoing(l->e, c, req);

			if (out == NULL) {
				break;
			}
			cn_batch_space_put(space, out);
			flags = req->flags;
			safe = out->safe;
			l->turn = c;
			request_sent(l, cn_observe_sent(l->node, out));
		}
	}
	l->turn = passed;
	return safe;
}

static uint32_t src_backlog(void *env)
{
	struct cn_load *l = env;
	uint32_t bytes = l->turn == NULL && l->node->out[CN_OUT_NORMAL] != NULL ? 200 : 0;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		bytes += c->report ? 200 : 0;
		if (c->held) {
			continue;
		}
		CN_LIST_FOREACH (struct pending, p, &c->requests, all) {
			bytes += p->req.len + 200;
		}
		bytes += c->dead ? 200 : 0;
	}
	return bytes;
}

static bool src_is_last(void *env)
{
	struct cn_load *l = env;

	return l->turn != NULL && !l->farewell &&
	       src_backlog(l) == first_request(l->turn)->req.len + 200;
}

static uint32_t src_slow(void *env)
{
	struct cn_load *l = env;
	uint32_t slow = 0;

	CN_LIST_FOREACH (struct cn_client, c, &l->clients, all) {
		uint32_t backlog = c->reader.backlog;
		if (backlog != 0) {
			uint32_t share =
				cn_watermark_ring_share(backlog, CN_READER_BOUND, l->backpressure);
			slow = CN_MAX(slow, share);
		}
	}
	l->sim->cover.mark[CN_MARK_RING_SLOWED] += slow != 0;
	return slow;
}

static cn_ns src_deadline(void *env)
{
	(void)env;
	return CN_NEVER;
}

static bool src_arm(void *env)
{
	return src_backlog(env) == 0;
}

static void src_show(void *env, uint32_t max)
{
	(void)env;
	(void)max;
}

static void src_disarm(void *env, bool rung)
{
	(void)env;
	(void)rung;
}

static int src_fd(void *env)
{
	(void)env;
	return -1;
}

const struct cn_source_ops cn_load_source = {
	.poll = src_poll,
	.show = src_show,
	.next = src_next,
	.sent = src_sent,
	.interleave = src_interleave,
	.mark = src_mark,
	.next_marked = src_next_marked,
	.backlog = src_backlog,
	.is_last = src_is_last,
	.slow = src_slow,
	.deadline = src_deadline,
	.arm = src_arm,
	.disarm = src_disarm,
	.fd = src_fd,
};
