/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints traces. Numbers of messages and times are those of the trace, so that a line can be found
 * again.
 */
#include "tests/sim/transcript.h"

#include "controlplane/membership/membership.h"
#include "dataplane/totem/park_wire.h"

#include <inttypes.h>

static void print_list(const struct cn_trace *t, struct cn_trace_list l, FILE *out)
{
	fputc('{', out);
	for (uint32_t i = 0; i < l.n; i++) {
		fprintf(out, "%s%" PRIu32, i == 0 ? "" : " ", cn_trace_at(t, l)[i]);
	}
	fputc('}', out);
}

/** Pairs of node and process id. */
static void print_pairs(
	const struct cn_trace *t, const char *what, struct cn_trace_list l, FILE *out)
{
	if (l.n == 0) {
		return;
	}
	fprintf(out, " %s {", what);
	for (uint32_t i = 0; i + 1 < l.n; i += 2) {
		fprintf(out, "%s%" PRIu32 ":%" PRIu32, i == 0 ? "" : " ", cn_trace_at(t, l)[i],
			cn_trace_at(t, l)[i + 1]);
	}
	fputc('}', out);
}

static void print_ring(struct cn_ring_id id, FILE *out)
{
	fprintf(out, "%" PRIu32 ".%" PRIu64, id.rep, id.seq);
}

static void print_conf(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	const struct cn_trace_conf *c = &t->conf.at[r->conf];
	struct cn_trace_list diff = {.first = r->a, .n = r->b};

	fprintf(out, "%s ", c->kind == CN_CONF_TRANSITIONAL ? "TRANSITIONAL" : "REGULAR");
	print_ring(c->ring, out);
	fputc(' ', out);
	print_list(t, c->members, out);
	fprintf(out, c->kind == CN_CONF_TRANSITIONAL ? " left " : " joined ");
	print_list(t, diff, out);
}

static void print_msg(const struct cn_trace *t, uint32_t msg, FILE *out)
{
	static const char *const what[] = {"sync", "join", "leave", "list", "message"};
	static const char *const lag[] = {NULL, "slow", "ready", "caught up"};
	const struct cn_trace_msg *m = &t->msg.at[msg];

	fprintf(out, "#%" PRIu32 " (%s%s of %" PRIu32, msg, m->safe ? "SAFE " : "",
		m->lag != CN_TRACE_NO_LAG ? lag[m->lag] : what[m->what], m->sender);
	if (m->what == CN_TRACE_MCAST) {
		fprintf(out, ":%" PRIu32 " to group %" PRIu32, m->pid, m->group);
	} else if (m->what == CN_TRACE_JOIN || m->what == CN_TRACE_LEAVE ||
		   m->lag != CN_TRACE_NO_LAG) {
		fprintf(out, ":%" PRIu32 ", group %" PRIu32, m->pid, m->group);
	}
	fprintf(out, ", %" PRIu32 " bytes)", m->len);
}

static void print_token(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	const struct cn_trace_token *k = &t->token.at[r->a];

	fprintf(out, "token ");
	print_ring(t->ring.at[r->ring].id, out);
	fprintf(out,
		" no %" PRIu32 " seq %" PRIu32 " aru %" PRIu32 " by %" PRIu32 " fcc %" PRIu32
		" backlog %" PRIu32,
		k->token_seq, k->seq, k->aru, k->aru_addr, k->fcc, k->backlog);
	if (k->rtr.n != 0) {
		fprintf(out, " wants ");
		print_list(t, k->rtr, out);
	}
}

static void print_frame(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	const struct cn_trace_frame *f = &t->frame.at[r->b];

	fprintf(out, "frame %" PRIu32 " of ", r->a);
	print_ring(t->ring.at[r->ring].id, out);
	fprintf(out, " by %" PRIu32, f->originator);
	if (f->offered_by != 0) {
		fprintf(out, " for %" PRIu32, f->offered_by);
	}
	if (f->recovery) {
		fprintf(out, ", recovery");
	} else {
		fprintf(out, ", %" PRIu32 " end%s%s", f->n_complete, f->begins ? "" : ", goes on",
			f->fragment ? ", not all" : "");
	}
	if (f->parked) {
		fprintf(out, ", parked, stable %" PRIu32 "%s", f->stable, f->asks ? ", ASK" : "");
	}
}

static void print_park(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	static const char *const flags[] = {
		"HOLDER", "ASK", "ACK", "WANT", "ROTATE", "HANDOVER", "RELAY", "OFFER"};
	const struct cn_trace_park *k = &t->park.at[r->a];

	if (r->kind == CN_TR_PARK_RX) {
		fprintf(out, "receives park from %" PRIu32, k->from);
	} else if (k->target != 0) {
		fprintf(out, "%s to %" PRIu32, r->b != 0 ? "trailer" : "park", k->target);
	} else {
		fprintf(out, "park to all");
	}
	for (uint32_t bit = 0; bit < CN_ARRAY_LEN(flags); bit++) {
		if ((k->flags >> bit & 1) != 0) {
			fprintf(out, " %s", flags[bit]);
		}
	}
	fprintf(out, " no %" PRIu32 " seq %" PRIu32 " aru %" PRIu32 " stable %" PRIu32,
		k->token_seq, k->seq, k->aru, k->stable);
	if (k->missing.n != 0) {
		fprintf(out, " misses ");
		print_list(t, k->missing, out);
	}
}

static void print_release(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	fprintf(out, "gives up ring ");
	print_ring(t->ring.at[r->ring].id, out);
	fprintf(out, " for reason %" PRIu32 ", freed up to %" PRIu32 ", stable up to %" PRIu32,
		r->c, r->a, r->b);
}

static void print_install(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	const struct cn_trace_install *in = &t->install.at[r->a];

	fprintf(out, "hands over ring ");
	print_ring(t->ring.at[r->ring].id, out);
	fprintf(out, ", old up to %" PRIu32 ", safe up to %" PRIu32 ", obliged to ", in->old_high,
		in->old_safe);
	print_list(t, in->obliged, out);
}

static void print_view(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	const struct cn_trace_view *v = &t->view.at[r->b];

	fprintf(out, "client %" PRIu32 " is told: group %" PRIu32, r->a, v->group);
	print_pairs(t, "members", v->members, out);
	print_pairs(t, "left", v->left, out);
	print_pairs(t, "joined", v->joined, out);
}

static void print_client(const struct cn_trace_rec *r, FILE *out)
{
	fprintf(out, "client %" PRIu32 " ", r->a);
	if (r->kind == CN_TR_RECEIVE) {
		fprintf(out, "receives #%" PRIu32, r->msg);
	} else if (r->kind == CN_TR_SUBMIT) {
		fprintf(out, "submits to group %" PRIu32, r->c);
	} else if (r->kind == CN_TR_BACKLOG) {
		fprintf(out, "has a backlog of %" PRIu32 " bytes", r->b);
	} else {
		fprintf(out, "is gone");
	}
}

static void print_event_of_msg(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	if (r->kind == CN_TR_DELIVER) {
		fprintf(out, "delivers ");
		print_msg(t, r->msg, out);
		fprintf(out, " of frame %" PRIu32, r->a);
	} else {
		fprintf(out, r->kind == CN_TR_SEND ? "sent " : "offers in vain ");
		print_msg(t, r->msg, out);
	}
}

// NOLINTNEXTLINE(readability-function-size): a case for each kind
static void print_what(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	switch ((enum cn_trace_kind)r->kind) {
	case CN_TR_START:
		fprintf(out, "START");
		break;
	case CN_TR_FAIL:
		fprintf(out, r->b != 0 ? "END, in good order" : "CRASH");
		break;
	case CN_TR_CONF:
		print_conf(t, r, out);
		break;
	case CN_TR_SEND:
	case CN_TR_OFFER:
	case CN_TR_DELIVER:
		print_event_of_msg(t, r, out);
		break;
	case CN_TR_ACTIVATE:
		fprintf(out, "groups take the new view");
		break;
	case CN_TR_SYNCED:
		fprintf(out,
			"synchronised: window %" PRIu32 ", %" PRIu32 " a visit, features %" PRIx64,
			r->a, r->b, r->hash);
		break;
	case CN_TR_TOKEN:
		print_token(t, r, out);
		break;
	case CN_TR_FRAME_TX:
		print_frame(t, r, out);
		break;
	case CN_TR_TOKEN_RX:
	case CN_TR_FRAME_RX:
		fprintf(out, "receives %s %" PRIu32 " of ",
			r->kind == CN_TR_FRAME_RX ? "frame" : "token", r->a);
		print_ring(t->ring.at[r->ring].id, out);
		break;
	case CN_TR_PARK:
	case CN_TR_PARK_RX:
		print_park(t, r, out);
		break;
	case CN_TR_RELEASE:
		print_release(t, r, out);
		break;
	case CN_TR_INSTALL:
		print_install(t, r, out);
		break;
	case CN_TR_VIEW:
		print_view(t, r, out);
		break;
	case CN_TR_RECEIVE:
	case CN_TR_CUT:
	case CN_TR_SUBMIT:
	case CN_TR_BACKLOG:
		print_client(r, out);
		break;
	case CN_TR_STATE:
		fprintf(out, "%s -> %s (%s)", cn_memb_state_name((enum cn_memb_state)r->a),
			cn_memb_state_name((enum cn_memb_state)r->b),
			cn_memb_cause_name((enum cn_memb_cause)r->c));
		break;
	case CN_TR_NOTE:
	case CN_TR_PACKET:
		fprintf(out, "%s", t->text.at[r->a]);
		break;
	case CN_TR_KIND_N:
		break;
	}
}

void cn_transcript_line(const struct cn_trace *t, const struct cn_trace_rec *r, FILE *out)
{
	fprintf(out, "%9" PRIu64 ".%03" PRIu64 " ms  ", r->at / 1000000, r->at / 1000 % 1000);
	if (r->proc == CN_TRACE_NONE) {
		fprintf(out, "--       ");
	} else if (t->proc.at[r->proc].life == 0) {
		fprintf(out, "node %-3" PRIu32 " ", t->proc.at[r->proc].node);
	} else {
		fprintf(out, "node %" PRIu32 "'%" PRIu32 " ", t->proc.at[r->proc].node,
			t->proc.at[r->proc].life);
	}
	print_what(t, r, out);
}

/** Is a record left out? Tokens that arrive always are: the next one that is sent shows it. */
static bool is_hidden(const struct cn_trace_rec *r, bool frames)
{
	bool frame = r->kind == CN_TR_TOKEN || r->kind == CN_TR_FRAME_TX ||
		     r->kind == CN_TR_FRAME_RX || r->kind == CN_TR_PACKET ||
		     r->kind == CN_TR_PARK || r->kind == CN_TR_PARK_RX;

	return r->kind == CN_TR_TOKEN_RX || (frame && !frames);
}

void cn_transcript_print(const struct cn_trace *t, uint32_t first, bool frames,
	const struct cn_check *check, FILE *out)
{
	uint32_t n = check == NULL ? 0 : check->n < CN_CHECK_MAX ? check->n : CN_CHECK_MAX;

	for (uint32_t i = first; i < t->rec.n; i++) {
		bool broken = false;
		for (uint32_t k = 0; k < n; k++) {
			broken = broken || check->v[k].rec == i;
		}
		if (!broken && is_hidden(&t->rec.at[i], frames)) {
			continue;
		}
		cn_transcript_line(t, &t->rec.at[i], out);
		fputc('\n', out);
		for (uint32_t k = 0; k < n; k++) {
			if (check->v[k].rec == i) {
				fprintf(out, "  ^^^^^^^^^^^^^ VIOLATES %s: %s\n", check->v[k].id,
					check->v[k].text);
			}
		}
	}
}
