/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counts of what runs have been through, and the judgement whether that was enough.
 */
#include "tests/sim/cover.h"

#include "tests/sim/check/trace.h"

#include <inttypes.h>
#include <string.h>

/** Means that a seed must reach. */
#define CONFS_MIN      5u
#define DELIVERIES_MIN 500u
/** Payload above which a message is called large [bytes]. */
#define LARGE 65536u
/** Nodes of the largest rings that are looked for. */
#define WIDEST 64u

static const char *const fault_text[CN_FAULT_N] = {
#define CN_COVER_FAULT(name, text) [CN_FAULT_##name] = text,
	CN_COVER_FAULTS(CN_COVER_FAULT)
#undef CN_COVER_FAULT
};

static const char *const mark_text[CN_MARK_N] = {
#define CN_COVER_MARK(name, text) [CN_MARK_##name] = text,
	CN_COVER_MARKS(CN_COVER_MARK)
#undef CN_COVER_MARK
};

static const char *const event_text[CN_COVER_EVENT_N] = {
#define CN_COVER_EVENT(name, text) [CN_COVER_##name] = text,
	CN_COVER_EVENTS(CN_COVER_EVENT)
#undef CN_COVER_EVENT
};

/** Cells of the state table that a running daemon can get to; unit tests prove the others. */
static const bool reachable[CN_STATE_N][CN_COVER_EVENT_N] = {
#define YES(event) [CN_COVER_##event] = true
	[CN_STATE_START] = {YES(IFACE)},
	[CN_STATE_OPERATIONAL] = {YES(RING_DOWN), YES(INSTALLED), YES(SUSPECT)},
	[CN_STATE_GATHER] = {YES(IFACE), YES(TOKEN), YES(MCAST_OWN), YES(MCAST_FOREIGN),
		YES(MERGE_OWN), YES(MERGE_FOREIGN), YES(JOIN), YES(COMMIT), YES(HOLD_CANCEL),
		YES(TIME), YES(PERSISTED), YES(SUSPECT), YES(LEAVE)},
	[CN_STATE_COMMIT] = {YES(IFACE), YES(TOKEN), YES(MCAST_OWN), YES(MCAST_FOREIGN),
		YES(MERGE_FOREIGN), YES(JOIN), YES(COMMIT), YES(HOLD_CANCEL), YES(TIME),
		YES(PERSISTED), YES(SUSPECT), YES(LEAVE)},
	[CN_STATE_RECOVERY] = {YES(IFACE), YES(TOKEN), YES(MCAST_OWN), YES(MCAST_FOREIGN),
		YES(MERGE_OWN), YES(MERGE_FOREIGN), YES(JOIN), YES(COMMIT), YES(HOLD_CANCEL),
		YES(TIME), YES(PERSISTED), YES(SUSPECT), YES(LEAVE)},
#undef YES
};

/* Marks that a trace shows. */

/** What one process is at. */
struct at {
	bool trans;    /**< in a transitional configuration */
	bool open;     /**< its last frame ended in a fragment */
	uint32_t last; /**< number of the last frame it delivered of */
};

static void count_delivery(struct cn_cover *c, const struct cn_trace *t,
	const struct cn_trace_rec *r, const struct at *at)
{
	const struct cn_trace_msg *m = &t->msg.at[r->msg];

	c->mark[CN_MARK_DELIVERY]++;
	c->mark[at->trans ? (m->safe ? CN_MARK_SAFE_TRANS : CN_MARK_AGREED_TRANS)
			  : (m->safe ? CN_MARK_SAFE : CN_MARK_AGREED)]++;
	c->mark[CN_MARK_SLOW] += m->lag == CN_TRACE_SLOW;
	c->mark[CN_MARK_READY] += m->lag == CN_TRACE_READY;
	c->mark[CN_MARK_CAUGHT_UP] += m->lag == CN_TRACE_CAUGHT_UP;
	if (m->what == CN_TRACE_MCAST) {
		c->mark[CN_MARK_LARGE] += m->len > LARGE;
		c->mark[CN_MARK_NO_BYTES] += m->len == 0;
	}
}

static void count_frame(
	struct cn_cover *c, const struct cn_trace *t, const struct cn_trace_rec *r, struct at *at)
{
	const struct cn_trace_frame *f = &t->frame.at[r->b];

	if (f->originator != t->proc.at[r->proc].node) {
		c->mark[CN_MARK_RETRANSMIT]++;
		return;
	}
	c->mark[CN_MARK_REORIGINATED] += f->recovery;
	if (!f->recovery) {
		c->mark[CN_MARK_FRAGMENT] += f->fragment;
		at->open = f->fragment;
	}
	c->mark[CN_MARK_WRAPPED] += r->a < t->ring.at[r->ring].base;
}

static void count_conf(
	struct cn_cover *c, const struct cn_trace *t, const struct cn_trace_rec *r, struct at *at)
{
	const struct cn_trace_conf *conf = &t->conf.at[r->conf];

	at->trans = conf->kind == CN_CONF_TRANSITIONAL;
	if (at->trans) {
		c->mark[CN_MARK_STRADDLE] += at->open;
		at->open = false;
	}
}

void cn_cover_trace(struct cn_cover *c, const struct cn_trace *t)
{
	struct at at[256];

	memset(at, 0, sizeof at);
	for (uint32_t i = 0; i < t->conf.n; i++) {
		bool regular = t->conf.at[i].kind == CN_CONF_REGULAR;
		c->mark[CN_MARK_CONF] += regular;
		c->mark[CN_MARK_WIDEST] += regular && t->conf.at[i].members.n == WIDEST;
	}
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		if (r->proc >= sizeof at / sizeof at[0]) {
			continue;
		}
		if (r->kind == CN_TR_DELIVER) {
			count_delivery(c, t, r, &at[r->proc]);
		} else if (r->kind == CN_TR_FRAME_TX) {
			count_frame(c, t, r, &at[r->proc]);
		} else if (r->kind == CN_TR_CONF) {
			count_conf(c, t, r, &at[r->proc]);
		} else if (r->kind == CN_TR_TOKEN) {
			c->mark[CN_MARK_REQUEST] += t->token.at[r->a].rtr.n;
		} else if (r->kind == CN_TR_VIEW) {
			c->mark[CN_MARK_GROUP_VIEW]++;
		}
	}
}

/* Sums and judgement. */

static void add_all(uint64_t *a, const uint64_t *b, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		a[i] += b[i];
	}
}

void cn_cover_add(struct cn_cover *a, const struct cn_cover *b)
{
	a->runs += b->runs;
	a->events += b->events;
	add_all(a->fault, b->fault, CN_FAULT_N);
	add_all(a->mark, b->mark, CN_MARK_N);
	add_all(&a->cell[0][0], &b->cell[0][0], (size_t)CN_STATE_N * CN_COVER_EVENT_N);
	add_all(a->down, b->down, CN_DOWN_DETECTOR + 1);
}

static void print_table(const struct cn_cover *c, FILE *out)
{
	fprintf(out, "%-18s", "membership");
	for (uint32_t s = 0; s < CN_STATE_N; s++) {
		fprintf(out, " %11.11s", cn_memb_state_name((enum cn_memb_state)s));
	}
	fprintf(out, "\n");
	for (uint32_t e = 0; e < CN_COVER_EVENT_N; e++) {
		fprintf(out, "  %-16s", event_text[e]);
		for (uint32_t s = 0; s < CN_STATE_N; s++) {
			fprintf(out, " %10" PRIu64 "%c", c->cell[s][e],
				reachable[s][e] && c->cell[s][e] == 0 ? '!' : ' ');
		}
		fprintf(out, "\n");
	}
}

static uint32_t missing(const char *what, FILE *out)
{
	fprintf(out, "MISSING: %s\n", what);
	return 1;
}

uint32_t cn_cover_report(const struct cn_cover *c, bool full, FILE *out)
{
	uint64_t runs = c->runs != 0 ? c->runs : 1;
	uint32_t bad = 0;

	fprintf(out,
		"runs %" PRIu64 ", events %" PRIu64
		"; a seed: %.1f configuration changes, %.0f deliveries\n",
		c->runs, c->events, (double)c->mark[CN_MARK_CONF] / (double)runs,
		(double)c->mark[CN_MARK_DELIVERY] / (double)runs);
	for (uint32_t i = 0; i < CN_FAULT_N; i++) {
		fprintf(out, "  fault  %-44s %12" PRIu64 "\n", fault_text[i], c->fault[i]);
	}
	for (uint32_t i = 0; i < CN_MARK_N; i++) {
		fprintf(out, "  mark   %-44s %12" PRIu64 "\n", mark_text[i], c->mark[i]);
	}
	for (uint32_t i = 0; i <= CN_DOWN_DETECTOR; i++) {
		fprintf(out, "  ring given up for reason %u %35" PRIu64 "\n", i, c->down[i]);
	}
	print_table(c, out);
	if (c->mark[CN_MARK_CONF] < CONFS_MIN * runs) {
		bad += missing("configuration changes (a mean of 5 a seed)", out);
	}
	if (c->mark[CN_MARK_DELIVERY] < DELIVERIES_MIN * runs) {
		bad += missing("deliveries (a mean of 500 a seed)", out);
	}
	for (uint32_t i = 0; full && i < CN_FAULT_N; i++) {
		bad += c->fault[i] == 0 ? missing(fault_text[i], out) : 0;
	}
	for (uint32_t i = 0; full && i < CN_MARK_N; i++) {
		bad += c->mark[i] == 0 ? missing(mark_text[i], out) : 0;
	}
	for (uint32_t s = 0; full && s < CN_STATE_N; s++) {
		for (uint32_t e = 0; e < CN_COVER_EVENT_N; e++) {
			if (reachable[s][e] && c->cell[s][e] == 0) {
				fprintf(out, "%s: ", cn_memb_state_name((enum cn_memb_state)s));
				bad += missing(event_text[e], out);
			}
		}
	}
	return bad;
}
