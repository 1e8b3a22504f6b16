/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Statistics taken at each visit of the token. Only the loss detection affects the protocol: it
 * shortens the retransmission timer of the token.
 */
#include "dataplane/totem/token_stats.h"

#include "dataplane/totem/instance.h"
#include "dataplane/totem/seq.h"
#include "rings/base/bits.h"

/** Score from which a member counts as slow, and the highest, which bounds how long it does. */
#define ARU_SCORE_SURE 60u
#define ARU_SCORE_MAX  300u

/** How long a network counts as lossy after it has lost a token; see token_forward.c. */
#define LOSSY_FOR CN_SEC(60)

/**
 * Finds a member that keeps missing frames. A visit or round at which it does adds 3 to its score,
 * any other takes 1 off, so the score grows if that is more than one in four. At 0 another member
 * may become the suspect.
 *
 * @param node the member that misses frames; 0: none
 */
static void score_laggard(struct cn_totem *t, uint32_t node)
{
	t->stats.aru_held += node != 0;
	if (node != 0 && t->aru_score == 0) {
		t->aru_suspect = node;
	}
	if (node != 0 && node == t->aru_suspect) {
		t->aru_score = CN_MIN(t->aru_score + 3u, ARU_SCORE_MAX);
	} else if (t->aru_score != 0) {
		t->aru_score--;
	}
	t->stats.aru_node = t->aru_score >= ARU_SCORE_SURE ? t->aru_suspect : 0;
}

static void note_laggard(struct cn_totem *t, const struct cn_token *tok)
{
	bool follow = (t->ring->limits.features & CN_FEATURE_ACCELERATED) != 0;
	bool held = cn_seq_lt(tok->aru, follow ? t->due_seq : tok->seq);

	t->due_seq = t->ring->last_seq;
	score_laggard(t, held ? tok->aru_addr : 0);
}

/**
 * A late token was held up by the node that sent last before the ring fell silent, or by a member
 * after it: those before it had passed the token on, and those that sent later got it later.
 */
static void note_late(struct cn_totem *t)
{
	if (t->stats.rotation_ns > t->conf.warn_ns) {
		t->stats.token_late++;
		t->stats.late_behind = cn_ring_has(t->ring, t->silent_after) ? t->silent_after : 0;
	}
}

/**
 * A token that had to be repeated shows a lossy network; repeated frames, that it still is one.
 * @source docs/internals/decisions/023-early-repeat.md
 */
static void note_loss(struct cn_totem *t, const struct cn_token *tok, cn_ns now)
{
	if (t->stats.rotation_ns > t->conf.retransmit_ns ||
		(now < t->lossy_until && cn_instance_retransmitting(t, tok))) {
		t->lossy_until = now + LOSSY_FOR;
	}
}

/** The token has shown itself at this member: at our own visit, or parked there. */
static void note_token(struct cn_totem *t, uint32_t at, cn_ns now)
{
	t->stats.orf_token_rx++;
	if (t->visit_at != 0) {
		t->stats.rotation_ns = now - t->visit_at;
		cn_instance_seen(t, at, now);
		note_late(t);
	}
	t->seen_at = now;
	t->seen_from = at;
	t->silence = 0;
	t->visit_at = now;
}

/*
 * Members report missing frames only to the sender, so only our own round with new frames shows
 * that they receive. A hot ring makes thousands of other rounds a second, which would clear the
 * score of any slow member. So those rounds lower the score only at the rate of an idle ring's
 * rounds.
 */
void cn_token_stats_parked(struct cn_totem *t, uint32_t holder, cn_ns now)
{
	const bool is_evidence = holder == t->ring->me && t->ring->high_seq != t->round_seq;

	note_token(t, holder, now);
	t->round_seq = t->ring->high_seq;
	if (is_evidence || now - t->scored_at >= t->conf.hold_ns) {
		t->scored_at = now;
		score_laggard(t, 0);
	}
}

void cn_token_stats_missed(struct cn_totem *t, uint32_t node, cn_ns now)
{
	t->scored_at = now;
	score_laggard(t, node);
}

void cn_token_stats_visit(struct cn_totem *t, const struct cn_token *tok, cn_ns now)
{
	bool first = t->visit_at == 0;

	t->stats.rotations++;
	note_token(t, t->ring->me, now);
	if (!first) {
		note_loss(t, tok, now);
	}
	note_laggard(t, tok);
}
