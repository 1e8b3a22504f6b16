/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulator's checkers, each predicate with traces that break it, one for every way in which it
 * can be reported, and beside each one that does not. Traces are written by hand, a word an event;
 * N is a node, SEQ a number, NODES digits:
 *
 *   +N start, xN fail             tN.RING.NODES rN.RING.NODES  transitional, regular
 *   @T the time from here on      TN.RING.NODES RN.RING.NODES  the same, but telling no difference
 *   sN.a send, dN.a.SEQ deliver a message; whoever names it first is its sender. A capital letter
 * is SAFE; i and j are joins, l is a leave, p a list that names the client, q one that is empty
 *   hN.a                          a change has cut that message in two
 *   FN.SEQ.ORIGIN.HASH            a frame with one message is sent; gN.SEQ it is received
 *   kN.TOKEN.SEQ.ARU.WANT.BY      a token is sent; BY: who set its aru (0: all have all)
 *   qN.TOKEN                      it is received                eN.FREED.STABLE  a release
 *   fN.SEQ.ASKS.STABLE.TRAILER    a parked holder sends a frame
 *   pN.TO.FLAGS.TOKEN.ARU.STABLE  a PARK packet is sent         uN.I  the I-th of them arrives
 *   yN.ALL.FEATURES               a synchronisation ends; ALL: 1, all members announced themselves
 *   iN.NODES                      an install, with the nodes that come along
 *   vN.NODES.LEFT.JOINED cN.a     the client is told of a change (0: nobody); receives a (a!
 * damaged) aN                            its groups take the new view  oN               the client
 * is gone
 *
 * Each node has one client.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rings/base/bits.h"
#include "tests/sim/check/check_parts.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define GROUP 7u
/** Process id of a node's client. */
#define CLIENT(node) (11u * (node))
/** Numbers in one word. */
#define NUMBERS 5u

struct writer {
	struct cn_trace t;
	struct cn_conf_change conf[10]; /**< [node] the last one */
	uint32_t ring[10];              /**< [node] of its last regular one */
};

struct trace_case {
	const char *id;
	const char *says; /**< some words of the report */
	void (*check)(const struct cn_trace *t, struct cn_check *ret);
	const char *bad;
	const char *good;
};

/** Members of a that b lacks. */
static uint32_t minus(const struct cn_conf_change *a, const struct cn_conf_change *b, uint32_t *ret)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < a->n_members; i++) {
		bool in = false;
		for (uint32_t k = 0; k < b->n_members; k++) {
			in = in || a->members[i] == b->members[k];
		}
		if (!in) {
			ret[n++] = a->members[i];
		}
	}
	return n;
}

/** Node ids from digits; a 0 is nobody. Ends at the first other character. */
static uint32_t nodes(const char *digits, uint32_t *ret)
{
	uint32_t n = 0;

	for (; isdigit((unsigned char)*digits); digits++) {
		if (*digits != '0') {
			ret[n++] = (uint32_t)(*digits - '0');
		}
	}
	return n;
}

/** kind: the word's letter. */
static void write_conf(struct writer *w, uint32_t proc, uint32_t node, char kind, const char *arg)
{
	static struct cn_conf_change c;
	bool trans = tolower((unsigned char)kind) == 't';
	char *dot;

	memset(&c, 0, sizeof c);
	c.kind = trans ? CN_CONF_TRANSITIONAL : CN_CONF_REGULAR;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = strtoul(arg, &dot, 10)};
	c.n_members = nodes(dot + 1, c.members);
	if (islower((unsigned char)kind)) {
		c.n_left = trans ? minus(&w->conf[node], &c, c.left) : 0;
		c.n_joined = trans ? 0 : minus(&c, &w->conf[node], c.joined);
	}
	if (!trans) {
		w->ring[node] = cn_trace_ring(&w->t, c.ring);
	}
	cn_trace_conf_change(&w->t, proc, &c);
	w->conf[node] = c;
}

static enum cn_trace_what what(char letter)
{
	static const struct {
		const char *letters;
		enum cn_trace_what what;
	} table[] = {{"ij", CN_TRACE_JOIN}, {"l", CN_TRACE_LEAVE}, {"pq", CN_TRACE_LIST}};

	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		if (strchr(table[i].letters, letter) != NULL) {
			return table[i].what;
		}
	}
	return CN_TRACE_MCAST;
}

/** The message of a letter; who names it first is its sender. */
static uint32_t message(struct writer *w, uint32_t node, const char *letter)
{
	uint32_t entry[] = {CLIENT(node), GROUP};
	struct cn_trace_msg m = {.id = (uint64_t)*letter,
		.sender = node,
		.safe = isupper((unsigned char)*letter) != 0,
		.what = (uint8_t)what(*letter),
		.group = GROUP,
		.pid = CLIENT(node),
		.submitted = w->t.now};

	m.list = cn_trace_list(&w->t, entry, *letter == 'p' ? 2 : 0);
	return cn_trace_msg(&w->t, &m);
}

static void write_frame(struct writer *w, uint32_t proc, uint32_t ring, const uint32_t *v)
{
	*CN_TRACE_PUSH(&w->t.frame) =
		(struct cn_trace_frame){.originator = v[1], .n_complete = 1, .begins = true};
	struct cn_trace_rec *r = cn_trace_add(&w->t, CN_TR_FRAME_TX, proc);
	r->ring = ring;
	r->a = v[0];
	r->b = w->t.frame.n - 1;
	r->hash = v[2];
}

static void write_token(struct writer *w, uint32_t proc, uint32_t ring, const uint32_t *v)
{
	*CN_TRACE_PUSH(&w->t.token) = (struct cn_trace_token){.token_seq = v[0],
		.seq = v[1],
		.aru = v[2],
		.rtr = cn_trace_list(&w->t, &v[3], v[3] != 0),
		.aru_addr = v[4]};
	struct cn_trace_rec *r = cn_trace_add(&w->t, CN_TR_TOKEN, proc);
	r->ring = ring;
	r->a = w->t.token.n - 1;
	r->hash = cn_trace_bytes(0, v, NUMBERS * sizeof *v);
}

static void write_parked_frame(struct writer *w, uint32_t proc, uint32_t ring, const uint32_t *v)
{
	struct cn_trace_frame *f;

	write_frame(w, proc, ring, (const uint32_t[]){v[0], w->t.proc.at[proc].node, 5});
	f = &w->t.frame.at[w->t.frame.n - 1];
	f->parked = true;
	f->asks = v[1] != 0;
	f->stable = v[2];
	f->hands_over = v[3] != 0;
}

static void write_park(struct writer *w, uint32_t proc, uint32_t ring, const uint32_t *v)
{
	*CN_TRACE_PUSH(&w->t.park) = (struct cn_trace_park){.from = w->t.proc.at[proc].node,
		.target = v[0],
		.flags = v[1],
		.token_seq = v[2],
		.seq = v[3],
		.aru = v[3],
		.stable = v[4]};
	struct cn_trace_rec *r = cn_trace_add(&w->t, CN_TR_PARK, proc);
	r->ring = ring;
	r->a = w->t.park.n - 1;
}

static void write_install(struct writer *w, uint32_t proc, uint32_t ring, const char *digits)
{
	uint32_t trans[10];
	struct cn_trace_list l = cn_trace_list(&w->t, trans, nodes(digits, trans));

	*CN_TRACE_PUSH(&w->t.install) =
		(struct cn_trace_install){.old = ring, .obliged = l, .trans = l};
	cn_trace_add(&w->t, CN_TR_INSTALL, proc)->a = w->t.install.n - 1;
}

/** Clients of the nodes of a list, and the rest of the word. */
static struct cn_trace_list clients(struct writer *w, const char **digits)
{
	uint32_t node[10];
	uint32_t pair[20];
	uint32_t n = nodes(*digits, node);

	for (uint32_t i = 0; i < n; i++) {
		pair[2 * i] = node[i];
		pair[2 * i + 1] = CLIENT(node[i]);
	}
	*digits += strspn(*digits, "0123456789");
	*digits += **digits == '.';
	return cn_trace_list(&w->t, pair, 2 * n);
}

static void write_view(struct writer *w, uint32_t proc, uint32_t node, const char *arg)
{
	struct cn_trace_view v = {.group = GROUP};

	v.members = clients(w, &arg);
	v.left = clients(w, &arg);
	v.joined = clients(w, &arg);
	*CN_TRACE_PUSH(&w->t.view) = v;
	struct cn_trace_rec *r = cn_trace_add(&w->t, CN_TR_VIEW, proc);
	r->a = CLIENT(node);
	r->b = w->t.view.n - 1;
}

static void write_receive(struct writer *w, uint32_t proc, uint32_t node, const char *arg)
{
	uint32_t msg = message(w, node, arg);
	struct cn_trace_rec *r = cn_trace_add(&w->t, CN_TR_RECEIVE, proc);

	r->a = CLIENT(node);
	r->b = arg[1] == '!';
	r->c = GROUP;
	r->msg = msg;
}

/** Words of frames and tokens; false: it is none. */
static bool write_ring_word(
	struct writer *w, char kind, uint32_t proc, uint32_t ring, const uint32_t *v)
{
	struct cn_trace_rec *r;

	if (kind == 'F') {
		write_frame(w, proc, ring, v);
	} else if (kind == 'k') {
		write_token(w, proc, ring, v);
	} else if (kind == 'f') {
		write_parked_frame(w, proc, ring, v);
	} else if (kind == 'p') {
		write_park(w, proc, ring, v);
	} else if (kind == 'u') {
		r = cn_trace_add(&w->t, CN_TR_PARK_RX, proc);
		r->ring = ring;
		r->a = v[0] - 1;
	} else if (kind == 'g' || kind == 'q' || kind == 'e') {
		r = cn_trace_add(&w->t,
			kind == 'g'   ? CN_TR_FRAME_RX
			: kind == 'q' ? CN_TR_TOKEN_RX
				      : CN_TR_RELEASE,
			proc);
		r->ring = ring;
		r->a = v[0];
		r->b = v[1];
	} else if (kind == 'y') {
		r = cn_trace_add(&w->t, CN_TR_SYNCED, proc);
		r->c = v[0];
		r->hash = v[1];
	} else {
		return false;
	}
	return true;
}

static void write_word(struct writer *w, const char *word)
{
	uint32_t node = (uint32_t)(word[1] - '0');
	const char *arg = word[2] == '.' ? word + 3 : "";
	const char *at = arg;
	uint32_t v[NUMBERS] = {0};
	uint32_t proc;

	if (word[0] == '@') {
		w->t.now = strtoul(word + 1, NULL, 10);
		return;
	}
	proc = cn_trace_proc(&w->t, node, 0);
	for (uint32_t i = 0; i < NUMBERS && at != NULL; i++) {
		v[i] = (uint32_t)strtoul(at, NULL, 10);
		at = strchr(at, '.');
		at = at == NULL ? NULL : at + 1;
	}
	if (write_ring_word(w, word[0], proc, w->ring[node], v)) {
		return;
	}
	if (word[0] == '+') {
		cn_trace_start(&w->t, proc);
	} else if (word[0] == 'x') {
		cn_trace_fail(&w->t, proc, false);
		memset(&w->conf[node], 0, sizeof w->conf[node]);
	} else if (strchr("trTR", word[0]) != NULL) {
		write_conf(w, proc, node, word[0], arg);
	} else if (word[0] == 's') {
		cn_trace_send(&w->t, proc, message(w, node, arg));
	} else if (word[0] == 'd') {
		uint32_t msg = message(w, node, arg);

		w->t.msg.at[msg].delivered = true;
		w->t.msg.at[msg].frame = v[1];
		cn_trace_deliver(&w->t, proc, msg, v[1]);
	} else if (word[0] == 'h') {
		w->t.msg.at[message(w, node, arg)].cut = true;
	} else if (word[0] == 'i') {
		write_install(w, proc, w->ring[node], arg);
	} else if (word[0] == 'v') {
		write_view(w, proc, node, arg);
	} else if (word[0] == 'c') {
		write_receive(w, proc, node, arg);
	} else if (word[0] == 'a') {
		(void)cn_trace_add(&w->t, CN_TR_ACTIVATE, proc);
	} else if (word[0] == 'o') {
		cn_trace_add(&w->t, CN_TR_CUT, proc)->a = CLIENT(node);
	} else {
		fail_msg("no such event: %s", word);
	}
}

static void judge(const struct trace_case *row, const char *text, struct cn_check *ret)
{
	static struct writer w;
	char copy[512];
	char *rest = NULL;

	memset(&w, 0, sizeof w);
	memset(ret, 0, sizeof *ret);
	cn_trace_init(&w.t);
	assert_true(strlen(text) < sizeof copy);
	memcpy(copy, text, strlen(text) + 1);
	for (char *word = strtok_r(copy, " ", &rest); word != NULL;
		word = strtok_r(NULL, " ", &rest)) {
		write_word(&w, word);
	}
	row->check(&w.t, ret);
	cn_trace_fini(&w.t);
}

static void order(const struct cn_trace *t, struct cn_check *ret)
{
	static const struct cn_check_limits limits = {.plain = {.window = 50, .max_messages = 17},
		.raised = {.window = 100, .max_messages = 50}};

	cn_check_order(t, &limits, ret);
}

static void parked(const struct cn_trace *t, struct cn_check *ret)
{
	static const struct cn_check_limits limits = {.plain = {.window = 3, .max_messages = 1},
		.raised = {.window = 3, .max_messages = 1},
		.lease = 5000};

	cn_check_order(t, &limits, ret);
}

static void live(const struct cn_trace *t, struct cn_check *ret)
{
	static const uint32_t core[] = {1, 2};
	static const struct cn_check_goal goal = {.core = core, .n_core = 2};

	cn_check_live(t, &goal, ret);
}

/** Two nodes in one ring; four, as node 1 sees it. */
#define TWO   "+1 +2 t1.4.1 t2.4.2 r1.4.12 r2.4.12 "
#define FOUR  "+1 t1.4.1 r1.4.1234 "
#define SENT  TWO "s1.a d1.a.1 d2.a.1"
#define SAFE  TWO "s1.A d1.A.1 d2.A.1"
#define TURNS "k1.1.0.0 k2.2.0.0 k1.3.0.0 k2.4.0.0 "
/** Frame 1, which both have, and a rotation of the token that shows it to node 1. */
#define SHOWN TWO "F1.1.1.5 s1.A g2.1 k1.1.1.1 k2.2.1.1 q1.2 "
/** Their clients join. */
#define JOINS TWO "s1.j d1.j.1 v1.1.0.1 d2.j.1 s2.i d1.i.2 v1.12.0.2 d2.i.2 v2.12.0.2 "
/** Then a new configuration of both, in which node 2 says that it has no client. */
#define AGAIN JOINS "t1.8.12 r1.8.12 s2.q d1.q.1 a1 "

static const struct trace_case evs_rows[] = {
	{"1.1", "before it is sent", cn_check_graph, TWO "d1.a.1 s1.a", SENT},
	{"1.2", "not there", cn_check_evs, "+2 r1.4.12", TWO},
	{"1.2", "company of others", cn_check_evs, "+1 t1.4.12", "+1 t1.4.1"},
	{"1.2", "starts twice", cn_check_evs, "+1 +1", "+1 x1 +1"},
	{"1.3", "never sent it", cn_check_evs, TWO "d2.a.1", SENT},
	{"1.3", "in another configuration", cn_check_evs, TWO "s1.a t2.8.2 r2.8.2 d2.a.1",
		TWO "s1.a t2.8.2 d2.a.1 r2.8.2"},
	{"1.4a", "sent twice", cn_check_evs, TWO "s1.a s1.a", SENT},
	{"1.4a", "transitional", cn_check_evs, TWO "t1.8.1 s1.a", TWO "t1.8.1 r1.8.1 s1.a"},
	{"1.4a", "not of the node", cn_check_evs, TWO "c1.a s2.a d2.a.1", TWO "c2.a s2.a d2.a.1"},
	{"1.4b", "twice", cn_check_evs, TWO "s1.a d2.a.1 d2.a.1", SENT},
	{"2.1", "which does not", live, TWO TURNS "x2", TWO TURNS},
	{"2.2", "sends outside", cn_check_evs, "+1 s1.a", SENT},
	{"2.2", "delivers outside", cn_check_evs, TWO "+3 s1.a d3.a.1", SENT},
	{"2.3", "precedes it at another", cn_check_graph, TWO "r1.8.12 s1.a d2.a.1 r2.8.12",
		TWO "r1.8.12 r2.8.12 s1.a d2.a.1"},
	/* two configurations that the processes install in different orders */
	{"2.4", "follows it at another", cn_check_graph, TWO "r1.8.12 r1.16.12 r2.16.12 r2.8.12",
		TWO "r1.8.12 r1.16.12 r2.8.12 r2.16.12"},
	/* no two processes contradict each other; all three together do */
	{"6.1", "causes come first", cn_check_graph,
		TWO "+3 r1.8.12 r1.16.12 r2.16.12 r2.24.12 r3.24.12 r3.8.12",
		TWO "+3 r1.8.12 r1.16.12 r2.16.12 r2.24.12 r3.8.12 r3.24.12"},
	{"3", "its own message", cn_check_evs, TWO "s1.a t1.8.1 r1.8.1",
		TWO "s1.a d1.a.1 t1.8.1 r1.8.1"},
	{"4", "only 1 delivered", cn_check_evs, TWO "s1.a d1.a.1 t1.8.12 t2.8.12",
		TWO "s1.a d1.a.1 d2.a.1 t1.8.12 t2.8.12"},
	{"5", "of the same sender", cn_check_evs, TWO "s1.a s1.b d2.b.2",
		TWO "s1.a s1.b d2.a.1 d2.b.2"},
	{"5", "all that its sender", cn_check_evs, TWO "s1.a d2.a.1 s2.b d1.b.2",
		TWO "s1.a d2.a.1 s2.b d1.a.1 d1.b.2"},
	{"6.2", "different orders", cn_check_graph, TWO "s1.a s2.b d1.a.1 d1.b.2 d2.b.2 d2.a.1",
		TWO "s1.a s2.b d1.a.1 d1.b.2 d2.a.1 d2.b.2"},
	{"6.3", "not 0 before it", cn_check_evs, TWO "s1.a s2.b d1.a.1 d1.b.2 d2.b.2",
		TWO "s1.a s2.b d1.a.1 d1.b.2 d2.a.1 d2.b.2"},
	{"7.1", "goes on without it", cn_check_evs, TWO "s1.A d1.A.1 t2.8.2 r2.8.2",
		SAFE " t2.8.2 r2.8.2"},
	{"7.2", "never installed", cn_check_evs, "+1 t1.4.1 r1.4.12 s1.A d1.A.1", SAFE},
	{"X2", "twice", cn_check_evs, TWO "r1.4.12", TWO},
	{"L1", "not in a ring of", live, TWO "t1.8.1 r1.8.1", TWO TURNS},
	{"L1", "not in a ring of", live, "+1 +2 t1.4.1 r1.4.123 t2.4.2 r2.4.123", TWO TURNS},
	{"L1", "different rings", live, "+1 +2 t1.4.1 r1.4.12 t2.8.2 r2.8.12", TWO TURNS},
	{"L1", "late", live, "+1 +2 @5000000 t1.4.1 t2.4.2 r1.4.12 r2.4.12 " TURNS, TWO TURNS},
	{"L2", "never reaches node 2", live, TWO TURNS "s1.a d1.a.1",
		TWO TURNS "s1.a d1.a.1 d2.a.1"},
	/* the one that a change cut in two, beside a member that announces nothing */
	{"L2", "never reaches node 2", live, TWO TURNS "s1.a h1.a d1.a.1 s1.b d1.b.2",
		TWO TURNS "s1.a h1.a d1.a.1 s1.b d1.b.2 d2.b.2"},
	{"5", "of the same sender", cn_check_evs, TWO "s1.a s1.b h1.b d2.b.2",
		TWO "s1.a h1.a s1.b d2.b.2"},
	{"L3", "visits node 2 no more", live, TWO "k1.1.0.0 k1.3.0.0", TWO TURNS},
};

static const struct trace_case order_rows[] = {
	{"X1", "two regular", order, "+1 r1.4.1 r1.8.1", TWO},
	{"X1", "two transitional", order, TWO "t1.8.1 t1.12.1", TWO "t1.8.1 r1.8.1"},
	{"X1", "led to another ring", order, TWO "t1.8.1 r1.12.1", TWO "t1.8.1 r1.8.1"},
	{"X1", "its own transitional", order, TWO "t1.8.2 r1.8.12", TWO "t1.8.1 r1.8.12"},
	{"X1", "does not go on", order, TWO "t1.8.12 r1.8.1", TWO "t1.8.1 r1.8.1"},
	{"X1", "wrong about node 2", order, TWO "t1.8.1 r1.8.12 t2.8.2 r2.8.12",
		TWO "t1.8.12 r1.8.12 t2.8.12 r2.8.12"},
	{"X1", "missing among those joined", order, "+1 t1.4.0 R1.4.1", "+1 t1.4.0 r1.4.1"},
	{"X1", "0 nodes are told as left", order, TWO "T1.8.1", TWO "t1.8.1"},
	{"X2", "ring number", order, TWO "t1.3.1 r1.3.1", TWO "t1.8.1 r1.8.1"},
	{"X2", "ring number", order, TWO "x1 +1 t1.3.1 r1.3.1", TWO "x1 +1 t1.8.1 r1.8.1"},
	{"X2", "without itself", order, "+2 t2.4.2 r2.4.1", "+1 t1.4.1 r1.4.1"},
	{"X2", "lowest member", order, "+2 t2.4.2 r2.4.2", "+1 t1.4.1 r1.4.1"},
	{"X2", "two sets of members", order, "+1 +2 t1.4.1 r1.4.1 t2.4.2 r2.4.12", TWO},
	{"X3", "frame 1 in a regular", order, TWO "s1.a F1.1.1.5 F1.2.1.5 d1.a.2",
		TWO "s1.a F1.1.1.5 d1.a.1"},
	{"X3", "which comes along", order, TWO "s1.A s1.b F1.1.1.5 F1.2.1.6 t2.8.12 d2.b.2",
		TWO "s1.A s1.b F1.1.1.5 F1.2.1.6 t2.8.12 d2.A.1 d2.b.2"},
	{"X3", "not in it", order, TWO "s1.a s1.b F1.1.1.5 d1.a.1 d1.b.1",
		TWO "s1.a s1.b F1.1.1.5 F1.2.1.6 d1.a.1 d1.b.2"},
	{"X3", "out of order", order, TWO "s1.a s1.b F1.1.1.5 F1.2.1.6 d1.b.2 d1.a.1",
		TWO "s1.a s1.b F1.1.1.5 F1.2.1.6 d1.a.1 d1.b.2"},
	/* a frame that a full send buffer refused counts as sent; nothing comes of no frame */
	{"X3", "out of order", order, TWO "s1.a F1.1.1.5 d1.a.1 s1.b d1.b.2",
		TWO "s1.a F1.1.1.5 d1.a.1 s1.b F1.2.1.6 d1.b.2"},
	{"X4", "which node 2 lacks", order, TWO "F1.1.1.5 s1.A d1.A.1", SHOWN "d1.A.1"},
	{"X4", "before it can know", order, TWO "F1.1.1.5 s1.A g2.1 k1.1.1.1 k2.2.1.1 d1.A.1",
		SHOWN "d1.A.1"},
	/* a token that covers it came, but none that covers it was sent before */
	{"X4", "before it can know", order, TWO "F1.1.1.5 s1.A g2.1 k1.1.1.1 q2.1 d2.A.1",
		TWO "F1.1.1.5 s1.A g2.1 k1.1.1.1 q2.1 k2.2.1.1 k1.3.1.1 q2.3 d2.A.1"},
	/* who comes along has told that it delivered it */
	{"X4", "before it can know", order, SHOWN "i2.12 d2.A.1 d1.A.1",
		SHOWN "d1.A.1 i2.12 d2.A.1"},
	{"X4", "before it can know", order, SHOWN "d1.A.1 i2.2 d2.A.1",
		SHOWN "d1.A.1 i2.12 d2.A.1"},
	{"X5", "without need", order, TWO "F1.1.1.5 s1.a t1.8.1 d1.a.1",
		TWO "F1.1.1.5 s1.A t1.8.1 d1.A.1"},
	{"X6", "not obliged to node 1", order, TWO "i1.2 t1.8.1", TWO "i1.1 t1.8.1"},
	{"X6", "past a hole", order, TWO "F2.1.2.5 F2.2.2.6 s2.a s2.b i1.1 t1.8.1 d1.b.2",
		TWO "F2.1.2.5 F2.2.2.6 s2.a s2.b i1.12 t1.8.1 d1.b.2"},
	{"X7", "has all only up to 0", order, TWO "k1.1.5.0 k2.2.5.3", TWO "k1.1.5.0 k2.2.5.0"},
	{"X7", "a second token", order, TWO "k1.1.0.0 k1.1.1.0", TWO "k1.1.0.0 k1.1.0.0"},
	{"X7", "falls from 5 to 4", order, TWO "k1.1.5.0 k2.2.4.0", TWO "k1.1.5.0 k2.2.5.0"},
	{"X7", "18 frames in one visit", order, TWO "k1.1.0.0 k2.2.18.0", TWO "k1.1.0.0 k2.2.17.0"},
	{"X7", "51 frames in one rotation", order,
		FOUR "k1.1.0.0 k2.2.17.0 k3.3.34.0 k4.4.51.0 k1.5.51.0",
		FOUR "k1.1.0.0 k2.2.17.0 k3.3.34.0 k4.4.50.0 k1.5.50.0"},
	/* more is allowed once all have announced themselves */
	{"X7", "18 frames in one visit", order, TWO "y1.0 k2.1.0.0 q1.1 k1.2.18.0",
		TWO "y1.1 k2.1.0.0 q1.1 k1.2.18.0"},
	{"X7", "51 frames in one rotation", order,
		FOUR "y1.0 k1.1.0.0 k2.2.17.0 k3.3.34.0 k4.4.50.0 q1.4 k1.5.51.0",
		FOUR "y1.1 k1.1.0.0 k2.2.17.0 k3.3.34.0 k4.4.50.0 q1.4 k1.5.51.0"},
	{"X7", "own aru falls from 1 to 0", order,
		TWO "F1.1.1.5 k1.1.1.1 k2.2.1.0.0.2 k1.3.1.0.0.1",
		TWO "F1.1.1.5 k1.1.1.1 k2.2.1.0.0.2 k1.3.1.0.0.2"},
	{"X7", "stable falls from 1 to 0", order, SHOWN "k1.3.1.1 k2.4.1.0.0.3 q1.4",
		SHOWN "k1.3.1.1 k2.4.1.1 q1.4"},
	{"X7", "stable that node 2 lacks", order, TWO "F1.1.1.5 k1.1.1.1 k1.3.1.1 q1.3",
		TWO "F1.1.1.5 g2.1 k1.1.1.1 k1.3.1.1 q1.3"},
	{"X7", "up to 1 stable that", order, TWO "F1.1.1.5 e1.0.1", SHOWN "e1.0.1"},
	{"X7", "up to 1 stable, and knows of 0", order, TWO "F1.1.1.5 g2.1 e1.0.1", SHOWN "e1.0.1"},
	{"X8", "other contents", order, TWO "F1.1.1.5 F2.1.1.7", TWO "F1.1.1.5 F2.1.1.5"},
	{"X8", "the first to send", order, TWO "F1.1.2.5", TWO "F2.1.2.5 F1.1.2.5"},
	{"X8", "far from", order, TWO "F1.0.1.5", TWO "F1.1.1.5"},
	{"X9", "freed frames up to 1 that", order, TWO "F1.1.1.5 e1.1.0", SHOWN "e1.1.0"},
	{"X9", "freed frames up to 1, and knows of 0", order, TWO "F1.1.1.5 g2.1 e1.1.0",
		SHOWN "e1.1.0"},
	{"X9", "requests frame 5", order, TWO "k1.1.1.0 k2.2.1.0.5", TWO "k1.1.1.0 k2.2.1.0.1"},
	/* where frames may follow the token, only what one's own last token counted */
	{"X9", "requests frame 1", order,
		TWO "y2.1 k1.1.0.0 q2.1 k2.2.0.0 k1.3.1.0 q2.3 k2.4.1.0.1",
		TWO "y2.0 k1.1.0.0 q2.1 k2.2.0.0 k1.3.1.0 q2.3 k2.4.1.0.1"},
	{"X9", "requests frame 2", order,
		TWO "y2.1 k1.1.1.0 q2.1 k2.2.1.0 k1.3.2.0 q2.3 k2.4.2.0.2",
		TWO "y2.1 k1.1.1.0 q2.1 k2.2.1.0 k1.3.2.0 q2.3 k2.4.2.0.1"},
};

static const struct trace_case cpg_rows[] = {
	{"X10", "not told", cn_check_cpg, JOINS "s1.m d1.m.3 s1.n d1.n.4 c1.n",
		JOINS "s1.m d1.m.3 c1.m s1.n d1.n.4 c1.n"},
	{"X10", "not told", cn_check_cpg, JOINS "s1.m d1.m.3 s1.n d1.n.4 c1.n",
		JOINS "o1 s1.m d1.m.3 s1.n d1.n.4"},
	{"X10", "different things", cn_check_cpg,
		TWO "s1.j d1.j.1 v1.1.0.1 d2.j.1 s2.i d1.i.2 v1.12.0.2 d2.i.2 v2.2.0.2", JOINS},
	{"X10", "told of group 7 out of place", cn_check_cpg, TWO "v1.1.0.1", JOINS},
	{"X10", "without a cause", cn_check_cpg, JOINS "s1.m d1.m.3 v1.12.0.2",
		JOINS "s1.m d1.m.3 c1.m"},
	{"X10", "wrong members", cn_check_cpg, TWO "s1.j d1.j.1 v1.2.0.1", JOINS},
	{"X10", "wrong change", cn_check_cpg, JOINS "s2.l d1.l.3 v1.1.0.2",
		JOINS "s2.l d1.l.3 v1.1.2.0"},
	{"X10", "receives message 2 out of place", cn_check_cpg, JOINS "s1.m c1.m",
		JOINS "s1.m d1.m.3 c1.m"},
	{"X10", "receives message 2 out of place", cn_check_cpg, JOINS "s1.m d1.m.3 c1.m c1.m",
		JOINS "s1.m d1.m.3 c1.m"},
	{"X10", "damaged", cn_check_cpg, JOINS "s1.m d1.m.3 c1.m!", JOINS "s1.m d1.m.3 c1.m"},
	{"X10", "goes on with wrong members", cn_check_cpg, AGAIN "t1.16.1 r1.16.1",
		AGAIN "v1.1.2.0 t1.16.1 r1.16.1"},
	{"X10", "goes on with wrong members", cn_check_cpg, AGAIN "t1.16.1 r1.16.1",
		JOINS "t1.8.12 r1.8.12 s2.p d1.p.1 a1 t1.16.1 r1.16.1"},
	{"X10", "misses 1 messages", cn_check_missing,
		JOINS "s2.m d1.m.3 c1.m s2.n s2.o d1.o.5 c1.o",
		JOINS "s2.m d1.m.3 c1.m s2.n d1.n.4 c1.n s2.o d1.o.5 c1.o"},
	{"X10", "misses 1 messages", cn_check_missing,
		JOINS "s2.m d1.m.3 c1.m s2.n v1.12.0.0 s2.o d1.o.5 c1.o",
		JOINS "s2.m d1.m.3 c1.m s2.n v1.1.2.0 v1.12.0.2 s2.o d1.o.5 c1.o"},
	{"X10", "misses 1 messages", cn_check_missing,
		JOINS "s2.m d1.m.3 c1.m s2.n v1.12.0.0 s2.o d1.o.5 c1.o",
		JOINS "s2.m d1.m.3 c1.m v1.2.1.0 s2.n v1.12.0.1 s2.o d1.o.5 c1.o"},
};

/**
 * Node 1 parks the token, and completes a round that began at 1000 with the packets 1 and 2.
 * Flags: 1 HOLDER, 2 ASK, 4 ACK, 8 WANT, 32 HANDOVER.
 */
#define PARKED TWO "y1.1 y2.1 @1000 k2.1.0.0 q1.1 p1.0.3.1 u2.1 p2.1.4.1 u1.2 "
#define HANDED PARKED "p1.2.32.2 "

static const struct trace_case park_rows[] = {
	{"P1", "numbers a frame", parked, PARKED "f2.1", PARKED "f1.1"},
	{"P1", "numbers a frame", parked, HANDED "f1.1", HANDED "u2.3 f2.1"},
	{"P1", "numbers a frame", parked, HANDED "u2.3 p2.1.32.3 u2.3 f2.1",
		HANDED "u2.3 p2.1.32.3 u1.4 f1.1"},
	{"P1", "calls itself the holder", parked, HANDED "p2.0.1.2", HANDED "u2.3 p2.0.1.2"},
	{"P1", "hands a token over", parked, PARKED "p2.1.32.2", HANDED},
	{"P1", "passes a token on", parked, HANDED "k1.5.0.0", PARKED "k1.5.0.0"},
	{"P2", "after its last round", parked, PARKED "@6001 s1.a f1.1 d1.a.1",
		PARKED "@6000 s1.a f1.1 d1.a.1"},
	/* a lease runs from the request, and a hand-over does not renew it */
	{"P2", "after its last round", parked,
		PARKED "@2000 p1.0.3.1 u2.3 @7001 p2.1.4.1 u1.4 s1.a f1.1 d1.a.1",
		PARKED "@2000 p1.0.3.1 u2.3 @7000 p2.1.4.1 u1.4 s1.a f1.1 d1.a.1"},
	{"P2", "after its last round", parked, HANDED "@6001 u2.3 s2.a f2.1 d2.a.1",
		HANDED "@6000 u2.3 s2.a f2.1 d2.a.1"},
	{"P3", "lacks a frame", parked, PARKED "f1.1 p2.1.4.1.1", PARKED "f1.1 g2.1 p2.1.4.1.1"},
	{"P3", "without proof", parked, PARKED "f1.1 g2.1 p2.1.4.1.1 f1.2.0.1",
		PARKED "f1.1 g2.1 p2.1.4.1.1 u1.3 f1.2.0.1"},
	{"P4", "a window ahead", parked, PARKED "f1.1 f1.2 f1.3 f1.4",
		PARKED "f1.1 f1.2 f1.3 g2.1 f1.4"},
	{"P5", "while another waits", parked, PARKED "p2.0.8.1 u1.3 f1.1 f1.2",
		PARKED "p2.0.8.1 f1.1 u1.3 f1.2"},
	{"P6", "unacknowledged", parked, PARKED "f1.1 @6001 p1.0.3.1.1",
		PARKED "f1.1 @6000 p1.0.3.1.1"},
	{"P7", "cannot read", parked, PARKED "f1.1.0.0.1", PARKED "y1.1.2048 f1.1.0.0.1"},
};

/** Is there a report of the row's predicate, in its words? */
static bool is_reported(const struct cn_check *c, const struct trace_case *row)
{
	for (uint32_t i = 0; i < c->n && i < CN_CHECK_MAX; i++) {
		if (strcmp(c->v[i].id, row->id) == 0 && strstr(c->v[i].text, row->says) != NULL) {
			return true;
		}
	}
	return false;
}

static void judge_rows(const struct trace_case *rows, size_t n)
{
	struct cn_check c;

	for (size_t i = 0; i < n; i++) {
		judge(&rows[i], rows[i].bad, &c);
		if (!is_reported(&c, &rows[i])) {
			fail_msg("%s (%s) is not seen; first of %u: %s %s", rows[i].id,
				rows[i].says, c.n, c.v[0].id, c.v[0].text);
		}
		judge(&rows[i], rows[i].good, &c);
		if (c.n != 0) {
			fail_msg("the good trace of %s (%s): %s: %s", rows[i].id, rows[i].says,
				c.v[0].id, c.v[0].text);
		}
	}
}

static void check_evs__bad_and_good_traces__told_apart(void **state)
{
	(void)state;
	judge_rows(evs_rows, CN_ARRAY_LEN(evs_rows));
}

static void check_order__bad_and_good_traces__told_apart(void **state)
{
	(void)state;
	judge_rows(order_rows, CN_ARRAY_LEN(order_rows));
}

static void check_cpg__bad_and_good_traces__told_apart(void **state)
{
	(void)state;
	judge_rows(cpg_rows, CN_ARRAY_LEN(cpg_rows));
}

static void check_park__bad_and_good_traces__told_apart(void **state)
{
	(void)state;
	judge_rows(park_rows, CN_ARRAY_LEN(park_rows));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(check_evs__bad_and_good_traces__told_apart),
		cmocka_unit_test(check_order__bad_and_good_traces__told_apart),
		cmocka_unit_test(check_park__bad_and_good_traces__told_apart),
		cmocka_unit_test(check_cpg__bad_and_good_traces__told_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
