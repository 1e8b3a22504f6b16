/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X10, what clients miss: from one message of a sender to the next one that a client receives none
 * is left out, unless the client was told meanwhile that the sender left (or left itself). This is
 * what a client relies on that keeps a copy of the group's state.
 */
#include "tests/sim/check/check_parts.h"

#include <stdlib.h>

struct state {
	const struct cn_trace *t;
	struct cn_check *ret;
	struct cn_trace_map sent; /**< (sender, group) -> messages that got their numbers */
	struct cn_trace_map stay; /**< client -> how often it joined or left */
	struct cn_trace_map
		next;    /**< (client, stay, sender, group) -> place of what comes next, or 0 */
	uint32_t *place; /**< [msg.n] how many of its sender and group were sent before, or NONE */
};

static uint32_t count(const struct cn_trace_map *m, uint64_t key)
{
	uint32_t n = cn_trace_map_get(m, key);

	return n == CN_TRACE_NONE ? 0 : n;
}

static uint64_t sender_key(uint32_t pid, uint32_t group)
{
	return cn_trace_mix(pid, group);
}

static uint64_t next_key(const struct state *s, uint32_t client, uint32_t pid, uint32_t group)
{
	uint64_t stay = cn_trace_mix(client, count(&s->stay, client));

	return cn_trace_mix(stay, sender_key(pid, group));
}

static void on_send(struct state *s, const struct cn_trace_rec *r)
{
	const struct cn_trace_msg *m = &s->t->msg.at[r->msg];
	uint64_t key = sender_key(m->pid, m->group);

	if (m->what == CN_TRACE_MCAST && !m->cut && s->place[r->msg] == CN_TRACE_NONE) {
		s->place[r->msg] = count(&s->sent, key);
		cn_trace_map_set(&s->sent, key, s->place[r->msg] + 1);
	}
}

static void on_receive(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	const struct cn_trace_msg *m = &s->t->msg.at[r->msg];
	uint64_t key = next_key(s, r->a, m->pid, m->group);
	uint32_t want = count(&s->next, key);
	uint32_t place = s->place[r->msg];

	if (place == CN_TRACE_NONE) {
		return; /* of a sender whose record ends early: 1.3 reports it */
	}
	if (want != 0 && place > want) {
		cn_check_fail(s->ret, "X10", i,
			"node %u: client %u misses %u messages of client %u, which never left",
			s->t->proc.at[r->proc].node, r->a, place - want, m->pid);
	}
	cn_trace_map_set(&s->next, key, place + 1);
}

/** Who left may miss, and may be missed; so may who joined. */
static void on_change(struct state *s, const struct cn_trace_rec *r, const struct cn_trace_view *v,
	struct cn_trace_list who)
{
	for (uint32_t i = 0; i + 1 < who.n; i += 2) {
		uint32_t pid = cn_trace_at(s->t, who)[i + 1];
		if (pid == r->a) {
			cn_trace_map_set(&s->stay, pid, count(&s->stay, pid) + 1);
		} else {
			cn_trace_map_set(&s->next, next_key(s, r->a, pid, v->group), 0);
		}
	}
}

void cn_check_missing(const struct cn_trace *t, struct cn_check *ret)
{
	struct state s = {.t = t, .ret = ret};

	s.place = malloc((t->msg.n + 1u) * sizeof *s.place);
	cn_assert(s.place != NULL);
	for (uint32_t i = 0; i < t->msg.n; i++) {
		s.place[i] = CN_TRACE_NONE;
	}
	for (uint32_t i = 0; i < t->rec.n; i++) {
		const struct cn_trace_rec *r = &t->rec.at[i];
		if (r->kind == CN_TR_SEND) {
			on_send(&s, r);
		} else if (r->kind == CN_TR_RECEIVE) {
			on_receive(&s, i, r);
		} else if (r->kind == CN_TR_VIEW) {
			on_change(&s, r, &t->view.at[r->b], t->view.at[r->b].left);
			on_change(&s, r, &t->view.at[r->b], t->view.at[r->b].joined);
		}
	}
	cn_trace_map_fini(&s.sent);
	cn_trace_map_fini(&s.stay);
	cn_trace_map_fini(&s.next);
	free(s.place);
}
