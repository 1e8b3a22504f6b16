/* SPDX-License-Identifier: BSD-3-Clause */
/* What the ordering core asks of the poll core; see totem_ops.h. */
#include "dataplane/core/totem_ops.h"

#include "dataplane/core/core_state.h"
#include "dataplane/core/detect.h"
#include "dataplane/core/outbox.h"
#include "dataplane/core/recorder.h"

static struct cn_frame *op_alloc(void *env, uint32_t len, bool reserve)
{
	struct cn_core *c = env;
	struct cn_frame *f =
		cn_pool_alloc(c->conf.pool, len, reserve ? CN_POOL_RESERVE : CN_POOL_NORMAL);

	if (f != NULL) {
		cn_dassert(f->next == NULL);
		f->refs = 1;
	}
	return f;
}

static void op_put(void *env, struct cn_frame *f)
{
	frame_put(env, f);
}

/**
 * Keeps a lone node's ordered frames off the network. No other member paces its ring, so its
 * multicasts would fill the other nodes' receive queues: they would lose heartbeats, drop each
 * other, and not merge with it. Nodes without heartbeats find a busy ring only by its frames, so
 * one in each totem.merge goes out.
 *
 * @return false: the frame must be sent
 */
static bool try_withhold(struct cn_core *c, const struct cn_frame *f)
{
	const struct cn_ring *r = cn_totem_ring(c->totem);

	/* c->alone stays set until the configuration of a larger ring has been delivered. */
	if (!c->conf.multicast || type_of(f) != CN_WIRE_MCAST || r == NULL || r->n_members != 1) {
		return false;
	}
	if (c->now < c->lone_frame_at) {
		c->stats.tx_withheld++;
		return true;
	}
	c->lone_frame_at = c->now + c->conf.totem.merge_ns;
	return false;
}

static void op_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct cn_core *c = env;

	if (c->alone && try_withhold(c, f)) {
		return;
	}
	if (c->alone && c->detector != NULL && cn_detector_stays_alone(c->detector)) {
		to = c->conf.detector.me;
	}
	if (c->detector != NULL && type_of(f) == CN_WIRE_MERGE_DETECT) {
		cn_detect_sending(c, f);
	}
	cn_outbox_add(c, f, to);
	if (CN_UNLIKELY(f->total > c->split_above)) {
		cn_detect_split(c, f, to);
	}
}

static void op_flush(void *env)
{
	struct cn_core *c = env;

	if (c->conf.show_first && c->n_outbox != 0 && c->outbox[c->n_outbox - 1].to != CN_TO_ALL) {
		c->conf.source->show(c->conf.source_env, SHOW_FIRST_MAX); /* ahead of the token */
	}
	(void)cn_outbox_flush(c); /* the rest goes with the next step */
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	struct cn_core *c = env;

	if (CN_LIKELY(set == CN_OUT_NORMAL)) {
		return c->conf.source->next(c->conf.source_env);
	}
	return set == CN_OUT_SYNC ? c->conf.delivery->sync_next(c->conf.delivery_env)
				  : c->conf.source->next_marked(c->conf.source_env);
}

static void op_mark(void *env)
{
	struct cn_core *c = env;

	c->conf.source->mark(c->conf.source_env);
}

static inline void probe_sent(struct cn_core *c)
{
	if (CN_UNLIKELY(!c->probe.sent)) {
		c->probe.sent = true;
		cn_stages_framed(c);
	}
}

static void op_done(void *env, enum cn_out_set set)
{
	struct cn_core *c = env;

	if (set == CN_OUT_SYNC) {
		c->conf.delivery->sync_sent(c->conf.delivery_env);
	} else {
		c->conf.source->sent(c->conf.source_env);
		probe_sent(c);
	}
}

static void op_done_batch(void *env, struct cn_batch_space *space)
{
	struct cn_core *c = env;

	if (c->conf.source->sent_batch != NULL) {
		c->conf.source->sent_batch(c->conf.source_env, space);
	} else {
		c->conf.source->sent(c->conf.source_env);
	}
	probe_sent(c);
}

static bool op_interleave(void *env, struct cn_batch_space *space)
{
	struct cn_core *c = env;

	return c->conf.source->interleave(c->conf.source_env, space);
}

static bool op_is_last(void *env)
{
	struct cn_core *c = env;

	return c->conf.source->is_last(c->conf.source_env);
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	struct cn_core *c = env;

	return set == CN_OUT_SYNC ? c->conf.delivery->sync_backlog(c->conf.delivery_env)
				  : c->conf.source->backlog(c->conf.source_env);
}

static bool op_ready(void *env)
{
	struct cn_core *c = env;

	if (c->conf.send_first && c->n_outbox != 0 && !defers_outbox(c)) {
		(void)cn_outbox_flush(c); /* the rest goes at the end of the step */
	}
	return c->conf.delivery->ready == NULL || c->conf.delivery->ready(c->conf.delivery_env);
}

static void op_deliver(void *env, const struct cn_msg *m)
{
	struct cn_core *c = env;

	c->conf.delivery->message(c->conf.delivery_env, m);
}

static bool op_deliver_batch(void *env, struct cn_batch *b)
{
	struct cn_core *c = env;

	return c->conf.delivery->batch != NULL && c->conf.delivery->batch(c->conf.delivery_env, b);
}

static void op_conf(void *env, const struct cn_conf_change *change)
{
	struct cn_core *c = env;

	if (change->kind == CN_CONF_REGULAR) {
		c->alone = change->n_members == 1;
		cn_recorder_note(c->conf.recorder, c->now, CN_REC_INSTALL, change->ring.rep,
			change->n_members, change->ring.seq);
	}
	c->conf.delivery->conf(c->conf.delivery_env, change);
}

static void op_installed(void *env, struct cn_install *in)
{
	struct cn_core *c = env;

	c->stats.installs++;
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_INSTALLED, .install = in});
}

static bool op_admits(void *env, uint32_t node, bool ordered)
{
	struct cn_core *c = env;

	return c->detector == NULL || cn_detector_admits(c->detector, node, ordered);
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	struct cn_core *c = env;

	/* The ring's frames now belong to the control plane; a holder on this side would free them
	 * while it uses them. */
	(void)cn_outbox_send(c, c->n_outbox); /* unpaced; what is left is dropped */
	cn_outbox_drop(c);
	tell_links(c, CN_LINKS_EVERY);
	c->stats.handovers++;
	if (c->detector != NULL) {
		cn_detect_ring_down(c, why);
	}
	cn_recorder_note(c->conf.recorder, c->now, CN_REC_DOWN, why, r->n_members, r->id.seq);
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_DOWN,
			      .down = {.ring = r, .trigger = trigger, .why = why}});
}

const struct cn_totem_ops cn_core_totem_ops = {
	.alloc = op_alloc,
	.put = op_put,
	.tx = op_tx,
	.flush = op_flush,
	.next = op_next,
	.done = op_done,
	.done_batch = op_done_batch,
	.interleave = op_interleave,
	.backlog = op_backlog,
	.is_last = op_is_last,
	.mark = op_mark,
	.ready = op_ready,
	.deliver = op_deliver,
	.deliver_batch = op_deliver_batch,
	.conf = op_conf,
	.installed = op_installed,
	.admits = op_admits,
	.down = op_down,
};
