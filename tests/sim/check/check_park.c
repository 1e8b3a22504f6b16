/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parked token. Times are the simulator's, and what a node knows follows from the packets that
 * have reached it, not from the timestamps in them.
 *
 *   P1  only the node that has the newest token numbers frames, calls itself holder or passes it on
 *   P2  a message submitted at t is numbered only after a round trip to every member that began
 *       after t - lease, at the holder or at those who had the token before
 *   P3  a node acknowledges only what it has, and calls stable only what it knows all to have
 *   P4  the holder is at most a window ahead of the slowest member
 *   P5  once a member has asked for the token, the holder sends at most one visit's frames
 *   P6  the last frame before a pause is followed by a round within one lease
 *   P7  a frame carries the token only in a ring whose members have all announced that
 *   P8  in a hot ring, one member at most offers a number, and it has every frame before it
 *   P9  a frame in another's name was offered for its number, and hands the token to that member
 *   P10 a frame counts as its holder's acknowledgement only if that has every frame before it
 *   P11 acknowledgements to all and SAFE offers occur only where all members have announced them
 */
#include "dataplane/totem/park_wire.h"
#include "rings/base/bits.h"
#include "tests/sim/check/check_token_state.h"

#include <stdlib.h>

/** What one member knows of another. */
struct pair {
	cn_ns got;    /**< the latest of the other's packets that has arrived was sent then */
	cn_ns acked;  /**< the other has answered what this one sent then */
	uint32_t aru; /**< the other has said that it has all up to here */
	bool wants;   /**< it has asked for the token since this one got it */
};

/** One member. */
struct member {
	cn_ns inherited;   /**< lease that came with a token */
	cn_ns asked_at;    /**< when it last asked all to acknowledge */
	uint32_t asked_to; /**< its newest frame then */
};

/** The token of one ring. */
struct token {
	uint32_t n;            /**< members */
	struct pair *pair;     /**< [n * n], or NULL if no PARK packet was sent on the ring */
	struct member *member; /**< [n] */
	bool known;
	uint32_t token_seq; /**< of the newest that was sent */
	uint32_t owner;     /**< node that has got that one; 0: it is under way */
	uint32_t handover;  /**< then: the PARK packet that carries it, or NONE */
	uint32_t high;      /**< newest parked frame */
	uint32_t overdue;   /**< frames sent while another member waits */
	cn_ns unasked_at;   /**< a frame was sent then that no round covers; 0: none */
};

/** What a packet or frame can tell its receiver, as of its first sending. */
struct sent {
	cn_ns at;
	cn_ns answers; /**< `got` of its sender about its target */
	cn_ns lease;   /**< of its sender */
	uint32_t from, stable;
};

struct cn_check_park {
	struct token *token;          /**< [t->ring.n] */
	struct sent *packet;          /**< [t->park.n] */
	struct sent *frame;           /**< [t->frame.n] */
	struct cn_trace_map frame_of; /**< ring and seq -> first index in t->frame */
	struct cn_trace_map offer_of; /**< ring and seq -> index in t->park of its offer */
};

static uint64_t frame_key(uint32_t ring, uint32_t seq)
{
	return (uint64_t)ring << 32 | seq;
}

static uint32_t pos_of(const struct state *s, uint32_t ring, uint32_t seq)
{
	return seq - s->t->ring.at[ring].base;
}

static uint32_t index_of(const struct state *s, uint32_t ring, uint32_t node)
{
	struct cn_trace_list m = s->ring[ring].members;
	uint32_t i = 0;

	while (i + 1 < m.n && cn_trace_at(s->t, m)[i] != node) {
		i++;
	}
	return i;
}

/** What `node` knows of each member. */
static struct pair *row_of(const struct state *s, uint32_t ring, uint32_t node)
{
	const struct token *k = &s->park->token[ring];

	return &k->pair[(size_t)index_of(s, ring, node) * k->n];
}

/** Every member has answered what this node sent at the time returned. */
static cn_ns acked_by_all(const struct state *s, uint32_t ring, uint32_t node)
{
	const struct pair *row = row_of(s, ring, node);
	uint32_t me = index_of(s, ring, node);
	cn_ns at = CN_NEVER;

	for (uint32_t i = 0; i < s->park->token[ring].n; i++) {
		at = i != me ? CN_MIN(at, row[i].acked) : at;
	}
	return at;
}

static cn_ns lease_of(const struct state *s, uint32_t ring, uint32_t node)
{
	cn_ns own = acked_by_all(s, ring, node);

	return CN_MAX(own, s->park->token[ring].member[index_of(s, ring, node)].inherited);
}

/** The node hears what another knows to be stable, and adds what the members have told it. */
static void learn_stable(struct state *s, uint32_t ring, uint32_t node, uint32_t heard)
{
	const struct pair *row = row_of(s, ring, node);
	uint32_t me = index_of(s, ring, node);
	struct holder *h = holder(s, ring, node);
	uint32_t all = h->aru;

	for (uint32_t i = 0; i < s->park->token[ring].n; i++) {
		all = i != me ? CN_MIN(all, row[i].aru) : all;
	}
	h->stable = CN_MAX(h->stable, CN_MAX(all, heard));
}

static void check_stable(struct state *s, uint32_t i, const struct cn_trace_rec *r, uint32_t stable)
{
	uint32_t node = node_of(s, r);
	uint32_t pos = pos_of(s, r->ring, stable);

	learn_stable(s, r->ring, node, 0);
	if (pos > CN_MAX(holder(s, r->ring, node)->stable, s->ring[r->ring].recovered)) {
		cn_check_fail(s->ret, "P3", i,
			"node %u calls frames up to %u stable, without proof", node, stable);
	}
}

static void check_owner(struct state *s, uint32_t i, const struct cn_trace_rec *r, const char *does)
{
	if (s->park->token[r->ring].owner != node_of(s, r)) {
		cn_check_fail(s->ret, "P1", i, "node %u %s without having the token", node_of(s, r),
			does);
	}
}

/** The owner does something: was that in time for a frame that no round covers yet? */
static void check_tail(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct token *k = &s->park->token[r->ring];
	const struct cn_check_limits *l = s->limits;

	if (k->unasked_at != 0 && l->lateness != CN_NEVER &&
		r->at > k->unasked_at + l->lease + l->lateness &&
		holder(s, r->ring, node_of(s, r))->stable < k->high) {
		cn_check_fail(s->ret, "P6", i, "node %u leaves a frame unacknowledged for %lu us",
			node_of(s, r), (unsigned long)((r->at - k->unasked_at) / 1000));
	}
}

static void note_ask(struct state *s, const struct cn_trace_rec *r, uint32_t seq)
{
	struct token *k = &s->park->token[r->ring];
	struct member *m = &k->member[index_of(s, r->ring, node_of(s, r))];

	m->asked_at = r->at;
	m->asked_to = pos_of(s, r->ring, seq);
	k->unasked_at = k->owner == node_of(s, r) ? 0 : k->unasked_at;
}

/** A token leaves for the first time: by rotation, or as the PARK packet `handover`. */
static void token_leaves(struct state *s, uint32_t i, const struct cn_trace_rec *r,
	uint32_t token_seq, uint32_t handover)
{
	struct token *k = &s->park->token[r->ring];

	if (k->known && (int32_t)(token_seq - k->token_seq) <= 0) {
		return;
	}
	if (k->known) {
		check_owner(s, i, r, "passes a token on");
		check_tail(s, i, r);
	}
	k->known = true;
	k->token_seq = token_seq;
	k->handover = handover;
	k->owner = 0;
	k->overdue = 0;
	k->unasked_at = 0;
}

static void token_arrives(struct state *s, const struct cn_trace_rec *r)
{
	struct token *k = &s->park->token[r->ring];
	struct pair *row = row_of(s, r->ring, node_of(s, r));

	k->owner = node_of(s, r);
	for (uint32_t i = 0; i < k->n; i++) {
		row[i].wants = false;
	}
}

static void check_hot_safe(
	struct state *s, uint32_t i, const struct cn_trace_rec *r, const char *does)
{
	if ((s->proc[r->proc].features & CN_FEATURE_HOT_SAFE) == 0) {
		cn_check_fail(s->ret, "P11", i, "node %u %s, which a member does not know",
			node_of(s, r), does);
	}
}

static void check_offer(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_park *p = &s->t->park.at[r->a];
	uint64_t key = frame_key(r->ring, p->seq + 1);

	if (cn_trace_map_get(&s->park->offer_of, key) != CN_TRACE_NONE ||
		holder(s, r->ring, p->from)->aru < pos_of(s, r->ring, p->seq) ||
		(s->proc[r->proc].features & CN_FEATURE_HOT) == 0) {
		cn_check_fail(
			s->ret, "P8", i, "node %u may not offer frame %u", p->from, p->seq + 1);
	}
	cn_trace_map_set(&s->park->offer_of, key, r->a);
}

/** P9 and P2 for a new frame in another member's name. */
static void check_accepted(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_frame *f = &s->t->frame.at[r->b];
	uint32_t offer = cn_trace_map_get(&s->park->offer_of, frame_key(r->ring, r->a));

	/* The trailer is the next record. */
	if (offer == CN_TRACE_NONE || s->t->park.at[offer].from != f->offered_by ||
		!f->hands_over || s->t->park.at[r[1].a].target != f->offered_by) {
		cn_check_fail(s->ret, "P9", i, "node %u wrongly sends frame %u for node %u",
			node_of(s, r), r->a, f->offered_by);
	} else if (lease_of(s, r->ring, node_of(s, r)) + s->limits->lease <
		   s->park->packet[offer].at) {
		cn_check_fail(s->ret, "P2", i, "node %u accepts frame %u without a lease",
			node_of(s, r), r->a);
	}
}

static void on_packet_tx(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_park *p = &s->t->park.at[r->a];
	struct sent *sent = &s->park->packet[r->a];

	if (sent->at != 0) {
		return; /* a copy says nothing new */
	}
	*sent = (struct sent){.at = r->at, .lease = lease_of(s, r->ring, p->from)};
	sent->answers = row_of(s, r->ring, p->from)[index_of(s, r->ring, p->target)].got;
	if (pos_of(s, r->ring, p->aru) > holder(s, r->ring, p->from)->aru) {
		cn_check_fail(s->ret, "P3", i, "node %u acknowledges up to %u, and lacks a frame",
			p->from, p->aru);
	}
	check_stable(s, i, r, p->stable);
	if ((p->flags & CN_PARK_HANDOVER) != 0) {
		check_owner(s, i, r, "hands a token over");
		token_leaves(s, i, r, p->token_seq, r->a);
	} else if ((p->flags & CN_PARK_HOLDER) != 0) {
		check_owner(s, i, r, "calls itself the holder");
		check_tail(s, i, r);
	}
	if ((p->flags & CN_PARK_ASK) != 0) {
		note_ask(s, r, p->seq);
	}
	if ((p->flags & CN_PARK_OFFER) != 0) {
		check_offer(s, i, r);
	}
	if ((p->flags & CN_PARK_SAFE) != 0) {
		check_hot_safe(s, i, r, "offers a SAFE message");
	}
}

/** Does the packet relay the token that is under way to the node that it was handed to? */
static bool ends_relay(
	const struct state *s, const struct token *k, const struct cn_trace_park *p, uint32_t node)
{
	return (p->flags & CN_PARK_RELAY) != 0 && p->token_seq == k->token_seq &&
	       k->handover != CN_TRACE_NONE && s->t->park.at[k->handover].target == node;
}

static void on_packet_rx(struct state *s, const struct cn_trace_rec *r)
{
	const struct cn_trace_park *p = &s->t->park.at[r->a];
	const struct sent *sent = &s->park->packet[r->a];
	struct token *k = &s->park->token[r->ring];
	uint32_t node = node_of(s, r);
	struct pair *of = &row_of(s, r->ring, node)[index_of(s, r->ring, p->from)];

	if (!cn_trace_has(s->t, s->ring[r->ring].members, node)) {
		return;
	}
	of->got = CN_MAX(of->got, sent->at);
	of->aru = CN_MAX(of->aru, pos_of(s, r->ring, p->aru));
	of->wants = (p->flags & CN_PARK_WANT) != 0;
	if (p->target == node) {
		of->acked = CN_MAX(of->acked, sent->answers);
	}
	learn_stable(s, r->ring, node, pos_of(s, r->ring, p->stable));
	if (k->owner == 0 && (k->handover == r->a || ends_relay(s, k, p, node))) {
		struct member *m = &k->member[index_of(s, r->ring, node)];

		m->inherited = CN_MAX(m->inherited, s->park->packet[k->handover].lease);
		token_arrives(s, r);
	}
}

/** P4 and P5 for a new parked frame. */
static void check_rate(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct token *k = &s->park->token[r->ring];
	const struct pair *row = row_of(s, r->ring, node_of(s, r));
	uint32_t window = s->limits->raised.window;
	uint32_t lags = k->high > window ? who_lacks(s, r->ring, k->high - window) : 0;
	bool wanted = false;

	if (lags != 0) {
		cn_check_fail(s->ret, "P4", i, "node %u is more than a window ahead of node %u",
			node_of(s, r), lags);
	}
	for (uint32_t m = 0; m < k->n; m++) {
		wanted |= row[m].wants;
	}
	k->overdue = wanted ? k->overdue + 1 : 0;
	if (k->overdue > s->limits->raised.max_messages) {
		cn_check_fail(s->ret, "P5", i, "node %u sends %u frames while another waits",
			node_of(s, r), k->overdue);
	}
}

static void on_frame_tx(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_frame *f = &s->t->frame.at[r->b];
	struct token *k = &s->park->token[r->ring];
	uint32_t first = cn_trace_map_get(&s->park->frame_of, frame_key(r->ring, r->a));
	uint32_t node = node_of(s, r);
	const struct member *m = &k->member[index_of(s, r->ring, node)];

	if (first != r->b) {
		return; /* not parked, or sent again */
	}
	s->park->frame[first] = (struct sent){.at = r->at, .from = node, .stable = f->stable};
	check_owner(s, i, r, "numbers a frame");
	if (f->hands_over && (s->proc[r->proc].features & CN_FEATURE_FRAME_HANDOVER) == 0) {
		cn_check_fail(s->ret, "P7", i,
			"node %u puts the token into a frame that a member cannot read", node);
	}
	if (f->offered_by != 0) {
		check_accepted(s, i, r);
	}
	if (f->asks_all) {
		check_hot_safe(s, i, r, "asks for acknowledgements to all");
	}
	if (f->asks_all && holder(s, r->ring, node)->aru < pos_of(s, r->ring, r->a)) {
		cn_check_fail(s->ret, "P10", i,
			"node %u acknowledges by frame %u, and lacks one before", node, r->a);
	}
	check_stable(s, i, r, f->stable);
	check_tail(s, i, r);
	k->high = pos_of(s, r->ring, r->a);
	check_rate(s, i, r);
	k->unasked_at = 0;
	if (f->asks) {
		note_ask(s, r, r->a);
	} else if (acked_by_all(s, r->ring, node) >= m->asked_at &&
		   pos_of(s, r->ring, f->stable) >= m->asked_to) {
		k->unasked_at = r->at; /* no earlier round is open, whose retries would cover it */
	}
}

static void on_frame_rx(struct state *s, const struct cn_trace_rec *r)
{
	uint32_t first = cn_trace_map_get(&s->park->frame_of, frame_key(r->ring, r->a));
	uint32_t node = node_of(s, r);
	uint32_t heard = 0;

	if (!cn_trace_has(s->t, s->ring[r->ring].members, node)) {
		return;
	}
	if (first != CN_TRACE_NONE) {
		const struct sent *sent = &s->park->frame[first];
		struct pair *of = &row_of(s, r->ring, node)[index_of(s, r->ring, sent->from)];

		of->got = CN_MAX(of->got, sent->at);
		if (s->t->frame.at[first].asks_all) {
			of->aru = CN_MAX(of->aru, pos_of(s, r->ring, r->a));
		}
		heard = pos_of(s, r->ring, sent->stable);
	}
	learn_stable(s, r->ring, node, heard);
}

/** P2, when the last piece of a message gets its number from its sender. */
static void on_send(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_msg *m = &s->t->msg.at[r->msg];
	uint32_t conf = s->proc[r->proc].conf;
	uint32_t ring = conf != CN_TRACE_NONE ? cn_trace_ring_find(s->t, s->t->conf.at[conf].ring)
					      : CN_TRACE_NONE;
	cn_ns from;

	if (ring == CN_TRACE_NONE || s->park->token[ring].pair == NULL || !m->delivered ||
		m->sent_as_offer ||
		cn_trace_map_get(&s->park->frame_of, frame_key(ring, m->frame)) == CN_TRACE_NONE) {
		return;
	}
	from = lease_of(s, ring, node_of(s, r));
	if (from < m->submitted && m->submitted - from > s->limits->lease) {
		cn_check_fail(s->ret, "P2", i,
			"node %u numbers message %u, submitted %lu us after its last round began",
			node_of(s, r), r->msg, (unsigned long)((m->submitted - from) / 1000));
	}
}

void cn_check_park_record(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct token *k = r->ring != CN_TRACE_NONE ? &s->park->token[r->ring] : NULL;

	if (r->kind == CN_TR_SEND) {
		on_send(s, i, r);
	} else if (k == NULL || k->pair == NULL) {
		return;
	} else if (r->kind == CN_TR_TOKEN) {
		token_leaves(s, i, r, s->t->token.at[r->a].token_seq, CN_TRACE_NONE);
	} else if (r->kind == CN_TR_TOKEN_RX && k->owner == 0 && k->token_seq == r->a) {
		token_arrives(s, r);
	} else if (r->kind == CN_TR_PARK) {
		on_packet_tx(s, i, r);
	} else if (r->kind == CN_TR_PARK_RX) {
		on_packet_rx(s, r);
	} else if (r->kind == CN_TR_FRAME_TX) {
		on_frame_tx(s, i, r);
	} else if (r->kind == CN_TR_FRAME_RX) {
		on_frame_rx(s, r);
	}
}

/** Follows this ring's token from its beginning, since it will be parked. */
static void follow(struct state *s, uint32_t ring)
{
	struct token *k = &s->park->token[ring];

	k->n = s->ring[ring].members.n;
	if (k->pair == NULL && k->n != 0 && !s->t->ring.at[ring].doubtful) {
		k->pair = calloc((size_t)k->n * k->n, sizeof *k->pair);
		k->member = calloc(k->n, sizeof *k->member);
		cn_assert(k->pair != NULL && k->member != NULL);
	}
}

void cn_check_park_open(struct state *s)
{
	const struct cn_trace *t = s->t;
	struct cn_check_park *p = calloc(1, sizeof *p);

	cn_assert(p != NULL);
	p->token = calloc(t->ring.n + 1u, sizeof *p->token);
	p->packet = calloc(t->park.n + 1u, sizeof *p->packet);
	p->frame = calloc(t->frame.n + 1u, sizeof *p->frame);
	cn_assert(p->token != NULL && p->packet != NULL && p->frame != NULL);
	s->park = p;
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		bool parked = r->kind == CN_TR_FRAME_TX && t->frame.at[r->b].parked;

		if (parked || r->kind == CN_TR_PARK) {
			follow(s, r->ring);
		}
		if (parked &&
			cn_trace_map_get(&p->frame_of, frame_key(r->ring, r->a)) == CN_TRACE_NONE) {
			cn_trace_map_set(&p->frame_of, frame_key(r->ring, r->a), r->b);
		}
	}
}

void cn_check_park_close(struct state *s)
{
	for (uint32_t i = 0; i < s->t->ring.n; i++) {
		free(s->park->token[i].pair);
		free(s->park->token[i].member);
	}
	cn_trace_map_fini(&s->park->frame_of);
	cn_trace_map_fini(&s->park->offer_of);
	free(s->park->token);
	free(s->park->packet);
	free(s->park->frame);
	free(s->park);
}
