/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X3, X5, X6: frame by frame, what a process delivers of a ring. In the regular configuration that
 * is everything up to some point; in the transitional one frames may be missing, but none of those
 * who come along, and behind the first missing one only theirs and those of senders we are obliged
 * to. X12: an offer that no holder has numbered is delivered only behind all of that, and has the
 * same number everywhere. Called by cn_check_order().
 */
#include "tests/sim/check/check_parts.h"

#include <stdlib.h>
#include <string.h>

/** Frames of one ring: index in the trace's frames by number since the ring's base, or NONE. */
struct frames {
	CN_TRACE_VEC(uint32_t) at;
};

/** A walk over what one process delivered of one ring. */
struct walk {
	const struct cn_spans *s;
	struct cn_check *ret;
	const struct frames *f;
	uint32_t base;
	uint32_t node;
	const struct cn_span *trans;            /**< or NULL while in the regular part */
	const struct cn_trace_install *install; /**< that led to it, or NULL */
	uint32_t pos;                           /**< frame it is at, counted from the base */
	uint32_t cnt;                           /**< messages delivered of that frame */
	bool hole;                              /**< some frame has been passed over */
};

static const struct cn_trace_frame *frame_at(const struct walk *w, uint32_t pos)
{
	if (pos >= w->f->at.n || w->f->at.at[pos] == CN_TRACE_NONE) {
		return NULL;
	}
	return &w->s->t->frame.at[w->f->at.at[pos]];
}

/** Is cnt all that is delivered of a frame? */
static bool is_all(const struct cn_trace_frame *f, uint32_t cnt)
{
	return f != NULL && (cnt == f->n_complete || (f->cut && cnt + 1 == f->n_complete));
}

/** The walk goes on behind frame pos, of which cnt messages have been delivered. */
static void pass(struct walk *w, uint32_t pos, uint32_t cnt, uint32_t rec)
{
	const struct cn_trace_frame *f = frame_at(w, pos);

	if (pos == 0 || is_all(f, cnt)) {
		return;
	}
	if (w->trans == NULL) {
		cn_check_fail(w->ret, "X3", rec,
			"node %u passes over frame %u in a regular configuration", w->node,
			w->base + pos);
	} else if (f != NULL &&
		   cn_trace_has(w->s->t, w->s->t->conf.at[w->trans->conf].members, f->originator)) {
		cn_check_fail(w->ret, "X3", rec,
			"node %u passes over frame %u of node %u, which comes along", w->node,
			w->base + pos, f->originator);
	}
	w->hole = true;
}

/** The walk goes on to a later frame. Of those in between nothing has been delivered. */
static void advance(struct walk *w, uint32_t pos, uint32_t rec)
{
	pass(w, w->pos, w->cnt, rec);
	for (uint32_t k = w->pos + 1; k < pos; k++) {
		pass(w, k, 0, rec);
	}
	w->pos = pos;
	w->cnt = 0;
}

/** Is it an offer that is delivered last, in a transitional configuration with its sender? A SAFE
 * one is also delivered without it, since 7.1 may demand that. */
static bool is_open_offer(const struct walk *w, const struct cn_span_dlv *d)
{
	const struct cn_trace *t = w->s->t;

	return t->msg.at[d->msg].sent_as_offer && w->trans != NULL &&
	       d == &w->s->proc[w->trans->proc].dlv.at[w->trans->first + w->trans->n - 1] &&
	       (t->msg.at[d->msg].safe || cn_trace_has(t, t->conf.at[w->trans->conf].members,
						  t->msg.at[d->msg].sender));
}

/** X12 for an offer that no holder has given this number. @return false: it is no such offer */
static bool step_unnumbered(struct walk *w, const struct cn_span_dlv *d, uint32_t pos)
{
	const struct cn_trace_msg *m = &w->s->t->msg.at[d->msg];
	const struct cn_trace_frame *f = frame_at(w, pos);

	if (!m->sent_as_offer || (f != NULL && f->offered_by == m->sender)) {
		return false;
	}
	if (pos > w->pos && pos <= w->f->at.n) {
		advance(w, pos, d->rec);
	}
	if (!is_open_offer(w, d) || pos != w->pos || w->cnt != 0 || w->hole || m->frame != d->seq) {
		cn_check_fail(w->ret, "X12", d->rec,
			"node %u delivers message %u, which no holder has numbered, out of place",
			w->node, d->msg);
	}
	return true;
}

/** X5: why is this message delivered behind the transitional configuration, not before it? */
static void check_first_late(struct walk *w, const struct cn_span_dlv *d, uint32_t pos)
{
	const struct cn_trace_frame *f = frame_at(w, w->pos);
	bool complete = w->pos == 0 || is_all(f, w->cnt);
	bool adjacent = pos == w->pos + 1 && complete;

	if ((adjacent && !w->s->t->msg.at[d->msg].safe && !is_open_offer(w, d)) || pos == w->pos) {
		cn_check_fail(w->ret, "X5", d->rec,
			"node %u delivers message %u after the transitional configuration without "
			"need",
			w->node, d->msg);
	}
}

static void step(struct walk *w, const struct cn_span_dlv *d)
{
	uint32_t pos = d->seq - w->base;
	const struct cn_trace_frame *f;

	if (step_unnumbered(w, d, pos)) {
		return;
	}
	if (pos < w->pos || pos >= w->f->at.n) {
		cn_check_fail(w->ret, "X3", d->rec, "node %u delivers of frame %u, out of order",
			w->node, d->seq);
		return;
	}
	if (pos != w->pos) {
		advance(w, pos, d->rec);
	}
	w->cnt++;
	w->ret->past_hole += w->hole;
	f = frame_at(w, pos);
	if (f == NULL || w->cnt > f->n_complete) {
		cn_check_fail(w->ret, "X3", d->rec,
			"node %u delivers of frame %u what is not in it", w->node, d->seq);
	} else if (w->hole && w->install != NULL &&
		   !cn_trace_has(w->s->t, w->install->obliged, f->originator)) {
		cn_check_fail(w->ret, "X6", d->rec,
			"node %u delivers frame %u of node %u past a hole, without obligation",
			w->node, d->seq, f->originator);
	}
}

/** X6: those who come along are in the obligation set. */
static void check_obliged(const struct walk *w)
{
	struct cn_trace_list t = w->s->t->conf.at[w->trans->conf].members;

	for (uint32_t i = 0; w->install != NULL && i < t.n; i++) {
		uint32_t node = cn_trace_at(w->s->t, t)[i];
		if (!cn_trace_has(w->s->t, w->install->obliged, node)) {
			cn_check_fail(w->ret, "X6", w->trans->rec,
				"node %u is not obliged to node %u, which comes along", w->node,
				node);
		}
	}
}

static void walk_span(struct walk *w, const struct cn_span *reg, const uint32_t *install_of)
{
	const struct cn_span_procs *p = &w->s->proc[reg->proc];
	const struct cn_trace *t = w->s->t;
	bool first = true;

	for (uint32_t i = reg->first; i < reg->first + reg->n; i++) {
		step(w, &p->dlv.at[i]);
	}
	if (reg->next == CN_TRACE_NONE || !cn_spans_is_trans(w->s, &w->s->span.at[reg->next])) {
		return;
	}
	w->trans = &w->s->span.at[reg->next];
	uint32_t in = install_of[reg->next];
	w->install = in == CN_TRACE_NONE ? NULL : &t->install.at[in];
	check_obliged(w);
	for (uint32_t i = w->trans->first; i < w->trans->first + w->trans->n; i++) {
		const struct cn_span_dlv *d = &p->dlv.at[i];
		if (first) {
			check_first_late(w, d, d->seq - w->base);
			first = false;
		}
		step(w, d);
	}
}

/** The install object that led to each span: [span.n]. */
static uint32_t *find_installs(const struct cn_spans *s)
{
	uint32_t *of = malloc((s->span.n + 1u) * sizeof *of);
	uint32_t *last = malloc((s->t->proc.n + 1u) * sizeof *last);
	uint32_t next = 0;

	cn_assert(of != NULL && last != NULL);
	memset(last, 0xff, (s->t->proc.n + 1u) * sizeof *last);
	for (uint32_t i = 0; i < s->t->rec.n; i++) {
		const struct cn_trace_rec *r = &s->t->rec.at[i];
		if (r->kind == CN_TR_INSTALL) {
			last[r->proc] = r->a;
		}
		if (next < s->span.n && s->span.at[next].rec == i) {
			of[next++] = last[r->proc];
		}
	}
	free(last);
	return of;
}

static struct frames *find_frames(const struct cn_trace *t)
{
	struct frames *f = calloc(t->ring.n + 1u, sizeof *f);

	cn_assert(f != NULL);
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		if (r->kind != CN_TR_FRAME_TX) {
			continue;
		}
		uint32_t pos = r->a - t->ring.at[r->ring].base;
		if (pos > CN_WINDOW_SLOTS * 16u) {
			continue; /* cn_check_token() reports it */
		}
		while (f[r->ring].at.n <= pos) {
			*CN_TRACE_PUSH(&f[r->ring].at) = CN_TRACE_NONE;
		}
		if (f[r->ring].at.at[pos] == CN_TRACE_NONE) {
			f[r->ring].at.at[pos] = r->b;
		}
	}
	return f;
}

void cn_check_prefix(const struct cn_spans *s, struct cn_check *ret)
{
	struct frames *f = find_frames(s->t);
	uint32_t *install_of = find_installs(s);

	for (uint32_t i = 0; i < s->span.n; i++) {
		const struct cn_span *reg = &s->span.at[i];
		if (reg->conf == CN_TRACE_NONE || cn_spans_is_trans(s, reg)) {
			continue;
		}
		uint32_t ring = cn_trace_ring_find(s->t, s->t->conf.at[reg->conf].ring);
		if (ring == CN_TRACE_NONE || s->t->ring.at[ring].doubtful) {
			continue;
		}
		struct walk w = {.s = s,
			.ret = ret,
			.f = &f[ring],
			.base = s->t->ring.at[ring].base,
			.node = s->t->proc.at[reg->proc].node};
		walk_span(&w, reg, install_of);
	}
	for (uint32_t i = 0; i < s->t->ring.n; i++) {
		free(f[i].at.at);
	}
	free(f);
	free(install_of);
}
