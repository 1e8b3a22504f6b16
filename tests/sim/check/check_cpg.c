/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * X10: groups. A model of the groups is fed with the ordered messages of each process; what its
 * clients are told must be what the model says, at the very message that caused it, and the same at
 * all members. What they must not miss, whatever the model says, is in check_missing.c.
 */
#include "tests/sim/check/check_parts.h"

#include <stdlib.h>
#include <string.h>

/** A process in a group. */
struct proc {
	uint32_t group;
	uint32_t node;
	uint32_t pid;
	bool heard; /**< only heard of, in a list of a running synchronisation */
	bool told;  /**< local: got what the running trigger owes it */
};

/** The groups as one process of the model knows them. */
struct model {
	CN_TRACE_VEC(struct proc) procs;
	CN_TRACE_VEC(struct proc)
	leaving;          /**< local, left by the running trigger: still told of it */
	uint32_t conf;    /**< configuration it is in, or NONE */
	uint32_t trigger; /**< record that events are the consequence of, or NONE */
};

struct state {
	const struct cn_trace *t;
	struct cn_check *ret;
	struct model *model;      /**< [proc.n] */
	struct cn_trace_map cut;  /**< process ids of clients that are gone */
	struct cn_trace_map seen; /**< (trigger, group) -> index in `hash` */
	CN_TRACE_VEC(uint64_t) hash;
};

static uint32_t find(const struct model *m, uint32_t group, uint32_t node, uint32_t pid, bool heard)
{
	for (uint32_t i = 0; i < m->procs.n; i++) {
		const struct proc *p = &m->procs.at[i];
		if (p->group == group && p->node == node && p->pid == pid && p->heard == heard) {
			return i;
		}
	}
	return CN_TRACE_NONE;
}

static void add(struct model *m, uint32_t group, uint32_t node, uint32_t pid, bool heard)
{
	if (find(m, group, node, pid, heard) == CN_TRACE_NONE) {
		*CN_TRACE_PUSH(&m->procs) =
			(struct proc){.group = group, .node = node, .pid = pid, .heard = heard};
	}
}

static void drop(struct model *m, uint32_t i)
{
	m->procs.at[i] = m->procs.at[--m->procs.n];
}

/** Sum over (node, pid) of a list, the same for every order. */
static uint64_t list_hash(const struct cn_trace *t, struct cn_trace_list l)
{
	uint64_t h = l.n;

	for (uint32_t i = 0; i + 1 < l.n; i += 2) {
		const uint32_t *v = cn_trace_at(t, l) + i;
		h += cn_trace_mix(v[0], v[1]);
	}
	return h;
}

static uint64_t members_hash(const struct model *m, uint32_t group)
{
	uint64_t h = 0;

	for (uint32_t i = 0; i < m->procs.n; i++) {
		const struct proc *p = &m->procs.at[i];
		if (p->group == group && !p->heard) {
			h += 2 + cn_trace_mix(p->node, p->pid);
		}
	}
	return h;
}

/* What a trigger owes. */

/** All local clients have been told what they had to be? */
static void settle(struct state *s, uint32_t proc)
{
	struct model *m = &s->model[proc];
	uint32_t node = s->t->proc.at[proc].node;

	if (m->trigger == CN_TRACE_NONE) {
		return;
	}
	const struct cn_trace_rec *r = &s->t->rec.at[m->trigger];
	const struct cn_trace_msg *msg = r->kind == CN_TR_DELIVER ? &s->t->msg.at[r->msg] : NULL;
	for (uint32_t i = 0; i < m->procs.n; i++) {
		struct proc *p = &m->procs.at[i];
		bool owed = msg != NULL && p->node == node && !p->heard && p->group == msg->group &&
			    cn_trace_map_get(&s->cut, p->pid) == CN_TRACE_NONE;
		if (owed && !p->told) {
			cn_check_fail(s->ret, "X10", m->trigger,
				"node %u: client %u in group %u is not told of message %u", node,
				p->pid, p->group, r->msg);
		}
		p->told = false;
	}
	m->leaving.n = 0;
	m->trigger = CN_TRACE_NONE;
}

static bool node_in_group(const struct model *m, uint32_t group, uint32_t node)
{
	for (uint32_t i = 0; i < m->procs.n; i++) {
		const struct proc *p = &m->procs.at[i];
		if (p->group == group && p->node == node && !p->heard) {
			return true;
		}
	}
	return false;
}

static void take_leave(struct state *s, struct model *m, const struct cn_trace_msg *msg, bool local)
{
	uint32_t i = find(m, msg->group, msg->sender, msg->pid, false);
	uint32_t h = find(m, msg->group, msg->sender, msg->pid, true);

	(void)s;
	if (h != CN_TRACE_NONE) {
		drop(m, h);
		i = find(m, msg->group, msg->sender, msg->pid, false);
	}
	if (i != CN_TRACE_NONE) {
		if (local) {
			*CN_TRACE_PUSH(&m->leaving) = m->procs.at[i];
		}
		drop(m, i);
	} else {
		m->trigger = CN_TRACE_NONE; /* nobody hears of it */
	}
}

static void on_deliver(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct model *m = &s->model[r->proc];
	const struct cn_trace_msg *msg = &s->t->msg.at[r->msg];
	uint32_t node = s->t->proc.at[r->proc].node;
	bool known;

	settle(s, r->proc);
	m->trigger = i;
	switch ((enum cn_trace_what)msg->what) {
	case CN_TRACE_JOIN:
		known = find(m, msg->group, msg->sender, msg->pid, false) != CN_TRACE_NONE;
		add(m, msg->group, msg->sender, msg->pid, false);
		m->trigger = known ? CN_TRACE_NONE : i;
		break;
	case CN_TRACE_LEAVE:
		take_leave(s, m, msg, msg->sender == node);
		break;
	case CN_TRACE_LIST:
		m->trigger = CN_TRACE_NONE;
		for (uint32_t k = 0; k + 1 < msg->list.n && msg->sender != node; k += 2) {
			const uint32_t *v = cn_trace_at(s->t, msg->list) + k;
			add(m, v[1], msg->sender, v[0], true);
		}
		break;
	case CN_TRACE_MCAST:
		if (!node_in_group(m, msg->group, msg->sender)) {
			m->trigger = CN_TRACE_NONE;
		}
		break;
	case CN_TRACE_OTHER:
		m->trigger = CN_TRACE_NONE;
		break;
	}
}

static void on_conf(struct state *s, const struct cn_trace_rec *r)
{
	struct model *m = &s->model[r->proc];

	settle(s, r->proc);
	m->conf = r->conf;
	for (uint32_t i = 0; i < m->procs.n;) {
		if (m->procs.at[i].heard) {
			drop(m, i); /* lists of an interrupted synchronisation */
		} else {
			i++;
		}
	}
}

/** Own processes stay; of other members those that their lists named; of others nothing. */
static void on_activate(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct model *m = &s->model[r->proc];
	uint32_t node = s->t->proc.at[r->proc].node;

	settle(s, r->proc);
	for (uint32_t k = 0; k < m->procs.n;) {
		if (m->procs.at[k].node != node && !m->procs.at[k].heard) {
			drop(m, k);
		} else {
			m->procs.at[k].heard = false;
			k++;
		}
	}
	m->trigger = i;
}

/* What clients saw. */

static struct proc *local_client(struct state *s, const struct cn_trace_rec *r, uint32_t group)
{
	struct model *m = &s->model[r->proc];
	uint32_t node = s->t->proc.at[r->proc].node;
	uint32_t i = find(m, group, node, r->a, false);

	if (i != CN_TRACE_NONE) {
		return &m->procs.at[i];
	}
	for (i = 0; i < m->leaving.n; i++) {
		if (m->leaving.at[i].pid == r->a && m->leaving.at[i].group == group) {
			return &m->leaving.at[i];
		}
	}
	return NULL;
}

/** The same trigger shows the same to all clients of a group, wherever they are. */
static void compare(struct state *s, uint32_t i, const struct cn_trace_rec *trigger, uint32_t conf,
	uint32_t group, uint64_t hash)
{
	uint64_t key = cn_trace_mix(trigger->kind == CN_TR_DELIVER ? trigger->msg : CN_TRACE_NONE,
		(uint64_t)conf << 32 | group);
	uint32_t at = cn_trace_map_get(&s->seen, key);

	if (at == CN_TRACE_NONE) {
		cn_trace_map_set(&s->seen, key, s->hash.n);
		*CN_TRACE_PUSH(&s->hash) = hash;
	} else if (s->hash.at[at] != hash) {
		cn_check_fail(s->ret, "X10", i, "two clients of group %u are told different things",
			group);
	}
}

static void on_view(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct model *m = &s->model[r->proc];
	const struct cn_trace_view *v = &s->t->view.at[r->b];
	uint32_t node = s->t->proc.at[r->proc].node;
	struct proc *p = local_client(s, r, v->group);
	uint64_t members = list_hash(s->t, v->members);

	if (m->trigger == CN_TRACE_NONE || p == NULL) {
		cn_check_fail(s->ret, "X10", i,
			"node %u: client %u is told of group %u out of place", node, r->a,
			v->group);
		return;
	}
	const struct cn_trace_rec *trigger = &s->t->rec.at[m->trigger];
	if (trigger->kind == CN_TR_ACTIVATE) {
		return; /* the last one of these counts: on_settled_view() */
	}
	const struct cn_trace_msg *msg = &s->t->msg.at[trigger->msg];
	if (msg->group != v->group || msg->what == CN_TRACE_MCAST || p->told) {
		cn_check_fail(s->ret, "X10", i, "node %u: client %u sees a change without a cause",
			node, r->a);
	}
	p->told = true;
	if (members != members_hash(m, v->group)) {
		cn_check_fail(s->ret, "X10", i,
			"node %u: client %u is told wrong members of group %u", node, r->a,
			v->group);
	}
	struct cn_trace_list change = msg->what == CN_TRACE_JOIN ? v->joined : v->left;
	uint32_t want[2] = {msg->sender, msg->pid};
	if (v->left.n + v->joined.n != 2 || change.n != 2 ||
		memcmp(cn_trace_at(s->t, change), want, sizeof want) != 0) {
		cn_check_fail(s->ret, "X10", i,
			"node %u: client %u is told a wrong change of group %u", node, r->a,
			v->group);
	}
	compare(s, i, trigger, m->conf, v->group, members);
}

static void on_receive(struct state *s, uint32_t i, const struct cn_trace_rec *r)
{
	struct model *m = &s->model[r->proc];
	uint32_t node = s->t->proc.at[r->proc].node;
	struct proc *p = local_client(s, r, r->c);
	bool right = m->trigger != CN_TRACE_NONE && p != NULL &&
		     s->t->rec.at[m->trigger].kind == CN_TR_DELIVER &&
		     s->t->rec.at[m->trigger].msg == r->msg;

	if (!right || s->t->msg.at[r->msg].what != CN_TRACE_MCAST ||
		s->t->msg.at[r->msg].group != r->c || p->told) {
		cn_check_fail(s->ret, "X10", i,
			"node %u: client %u receives message %u out of place", node, r->a, r->msg);
	} else if (r->b != 0) {
		cn_check_fail(s->ret, "X10", i, "node %u: client %u receives message %u damaged",
			node, r->a, r->msg);
	}
	if (p != NULL) {
		p->told = true;
	}
}

/* What clients think of their group once a synchronisation is over. */

/** The last view that each client of one process has been told, by pid. */
struct last_views {
	struct cn_trace_map view; /**< pid -> index in the trace's views */
};

/** At an activation's end each client's last view is what the model says. */
static void check_last(struct state *s, uint32_t proc, const struct last_views *lv)
{
	struct model *m = &s->model[proc];
	uint32_t node = s->t->proc.at[proc].node;

	if (m->trigger == CN_TRACE_NONE || s->t->rec.at[m->trigger].kind != CN_TR_ACTIVATE) {
		return;
	}
	for (uint32_t i = 0; i < m->procs.n; i++) {
		const struct proc *p = &m->procs.at[i];
		if (p->node != node || cn_trace_map_get(&s->cut, p->pid) != CN_TRACE_NONE) {
			continue;
		}
		uint32_t at = cn_trace_map_get(&lv->view, p->pid);
		uint64_t hash =
			at == CN_TRACE_NONE ? 0 : list_hash(s->t, s->t->view.at[at].members);
		if (hash != members_hash(m, p->group)) {
			cn_check_fail(s->ret, "X10", m->trigger,
				"node %u: client %u goes on with wrong members of group %u", node,
				p->pid, p->group);
		}
		compare(s, m->trigger, &s->t->rec.at[m->trigger], m->conf, p->group, hash);
	}
}

static void reset(struct state *s, uint32_t proc, struct last_views *lv)
{
	struct model *m = &s->model[proc];

	m->procs.n = 0;
	m->leaving.n = 0;
	m->trigger = CN_TRACE_NONE;
	m->conf = CN_TRACE_NONE;
	cn_trace_map_fini(&lv->view);
}

static void on_record(
	struct state *s, uint32_t i, const struct cn_trace_rec *r, struct last_views *lv)
{
	switch ((enum cn_trace_kind)r->kind) {
	case CN_TR_START:
	case CN_TR_FAIL:
		reset(s, r->proc, &lv[r->proc]);
		break;
	case CN_TR_CONF:
		check_last(s, r->proc, &lv[r->proc]);
		on_conf(s, r);
		break;
	case CN_TR_DELIVER:
		check_last(s, r->proc, &lv[r->proc]);
		on_deliver(s, i, r);
		break;
	case CN_TR_ACTIVATE:
		on_activate(s, i, r);
		break;
	case CN_TR_VIEW:
		on_view(s, i, r);
		cn_trace_map_set(&lv[r->proc].view, r->a, r->b);
		break;
	case CN_TR_RECEIVE:
		on_receive(s, i, r);
		break;
	case CN_TR_CUT:
		cn_trace_map_set(&s->cut, r->a, 0);
		break;
	case CN_TR_SUBMIT:
	case CN_TR_BACKLOG:
	case CN_TR_SEND:
	case CN_TR_SYNCED:
	case CN_TR_TOKEN:
	case CN_TR_TOKEN_RX:
	case CN_TR_FRAME_TX:
	case CN_TR_FRAME_RX:
	case CN_TR_PARK:
	case CN_TR_PARK_RX:
	case CN_TR_OFFER:
	case CN_TR_RELEASE:
	case CN_TR_INSTALL:
	case CN_TR_STATE:
	case CN_TR_NOTE:
	case CN_TR_PACKET:
	case CN_TR_KIND_N:
		break;
	}
}

void cn_check_cpg(const struct cn_trace *t, struct cn_check *ret)
{
	struct state s = {.t = t, .ret = ret};
	struct last_views *lv = calloc(t->proc.n + 1u, sizeof *lv);

	s.model = calloc(t->proc.n + 1u, sizeof *s.model);
	cn_assert(s.model != NULL && lv != NULL);
	for (uint32_t i = 0; i < t->proc.n; i++) {
		reset(&s, i, &lv[i]);
	}
	for (uint32_t i = 0; i < t->rec.n; i++) {
		on_record(&s, i, &t->rec.at[i], lv);
	}
	for (uint32_t i = 0; i < t->proc.n; i++) {
		free(s.model[i].procs.at);
		free(s.model[i].leaving.at);
		cn_trace_map_fini(&lv[i].view);
	}
	cn_trace_map_fini(&s.seen);
	cn_trace_map_fini(&s.cut);
	free(s.hash.at);
	free(s.model);
	free(lv);
	cn_check_missing(t, ret);
}
