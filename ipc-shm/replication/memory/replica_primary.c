/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The primary component: the replicas, more than half of all, whose history goes on. It continues
 * through a view without any message while a majority stays and one of them has the state.
 *
 * A replica outside it sends one STATUS per view. If a primary component exists, it answers with an
 * ANNOUNCE; if not, the STATUS messages elect a history. Every decision is a function of the
 * ordered stream, so all replicas of a view make it at the same message.
 */
#include "ipc-shm/replication/memory/replica_parts.h"

/** An election waits for silent members for this part of the transfer timeout. */
#define GRACE_DIVISOR 50

struct cn_replica_peer *cn_replica_peer(struct cn_replica *r, struct coronet_member id)
{
	for (uint32_t i = 0; i < r->n_peers; i++) {
		if (cn_replica_member_compare(r->peers[i].id, id) == 0) {
			return &r->peers[i];
		}
	}
	return NULL;
}

/** @return the peer, which is added if it is new; NULL if the table is full */
static struct cn_replica_peer *add_peer(struct cn_replica *r, struct coronet_member id)
{
	struct cn_replica_peer *p = cn_replica_peer(r, id);
	uint32_t at = r->n_peers;

	if (p != NULL || r->n_peers == CN_REPLICA_PEERS_MAX) {
		return p;
	}
	for (; at != 0 && cn_replica_member_compare(r->peers[at - 1].id, id) > 0; at--) {
		r->peers[at] = r->peers[at - 1];
	}
	r->n_peers++;
	r->peers[at] = (struct cn_replica_peer){.id = id};
	return &r->peers[at];
}

static bool is_majority(const struct cn_replica *r, uint32_t n)
{
	return n > r->config.replicas / 2;
}

bool cn_replica_majority_is_current(const struct cn_replica *r)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		n += r->peers[i].member && r->peers[i].current;
	}
	return is_majority(r, n);
}

/* Views. */

static bool has_left(const struct coronet_view *v, struct coronet_member id)
{
	for (uint32_t i = 0; i < v->n_left; i++) {
		if (cn_replica_member_compare(v->left[i], id) == 0) {
			return true;
		}
	}
	return false;
}

/** Keeps only the members that stay. @return whether they still are a primary component */
static bool keep_members(struct cn_replica *r, const struct coronet_view *v)
{
	uint32_t n = 0;
	bool has_state = false;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		if (r->peers[i].member && !has_left(v, r->peers[i].id)) {
			has_state = has_state || r->peers[i].current;
			r->peers[n++] = r->peers[i];
		}
	}
	r->n_peers = n;
	return has_state && is_majority(r, n);
}

void cn_replica_step_down(struct cn_replica *r)
{
	r->own.seen = r->head.version;
	if (r->current) {
		r->own.held = r->head.version;
		r->own.lineage = r->lineage;
	}
	r->member = false;
	r->current = false;
	cn_replica_transfer_stop(r);
	cn_replica_finish_writes(r, r->n_written, CS_ERR_FAILED_OPERATION);
}

void cn_replica_primary_view(struct cn_replica *r, const struct coronet_event *e)
{
	const struct coronet_view *v = e->view;
	bool new_ring = e->position.ring != r->view.ring;

	r->view.n_members = v->n_members;
	r->view.ring = e->position.ring;
	r->view.confirms = v->quorate && v->safe;
	if (v->n_left != 0 || v->n_joined != 0) {
		r->view.phase = CN_REPLICA_QUIET;
		r->view.announce_due = false;
		r->view.hurried = false;
		r->view.surplus = false;
		/* Members that come and go must not postpone an election for ever. */
		if (new_ring) {
			r->view.decide_at = CN_NEVER;
		}
		if (r->member && !keep_members(r, v)) {
			cn_replica_step_down(r);
		}
		if (!r->member) {
			r->n_peers = 0;
			cn_replica_backlog_reset(r, false);
		}
	}
	/* Beside Corosync a view may have the new ring's number and still the old members. A
	 * minority must not take that number, with which it would win the next election. */
	if (v->safe) {
		r->head.version.ring = r->view.ring;
	}
	cn_replica_transfer_view(r, new_ring);
}

/* Admission. */

/** Counts a rollback if the history may lack acknowledged writes of the state that it replaces. */
static void check_replacement(struct cn_replica *r)
{
	bool other_lineage = r->own.lineage != 0 && r->lineage != 0 && r->own.lineage != r->lineage;

	if (r->own.complete && r->confirmed != 0 &&
		(other_lineage || r->base.version.index < r->confirmed)) {
		r->n_rollbacks++;
		r->confirmed = 0;
	}
}

static void admit(struct cn_replica *r, struct cn_replica_peer *p)
{
	const struct cn_replica_status *s = &p->status;

	p->member = true;
	p->current = s->complete && s->held.digest == r->base.version.digest &&
		     r->head.bytes - r->base.bytes <= s->backlog;
	if (!cn_replica_is_self(r, p->id)) {
		return;
	}
	r->member = true;
	r->own.voter = true;
	if (p->current) {
		cn_replica_catch_up(r, r->base.version.index);
	} else {
		check_replacement(r);
		cn_replica_backlog_reset(r, false);
	}
}

/**
 * A member may be dead with its leave still queued behind a slow reader, so a surplus replica
 * waits. It gives up after the timeout, unless a member of its own node may be its predecessor.
 */
static void wait_as_surplus(struct cn_replica *r)
{
	if (r->view.surplus) {
		return;
	}
	r->view.surplus = true;
	r->view.refuse_at = r->now + r->timeout;
	for (uint32_t i = 0; i < r->n_peers; i++) {
		if (r->peers[i].member && r->peers[i].id.node == r->host.self.node) {
			r->view.refuse_at = CN_NEVER;
		}
	}
}

/** Admits all who have reported, as far as there is room. */
static void settle(struct cn_replica *r)
{
	uint32_t n_members = 0;

	r->view.phase = CN_REPLICA_SETTLED;
	r->view.announce_due = false;
	r->view.decide_at = CN_NEVER;
	for (uint32_t i = 0; i < r->n_peers; i++) {
		n_members += r->peers[i].member;
	}
	for (uint32_t i = 0; i < r->n_peers; i++) {
		struct cn_replica_peer *p = &r->peers[i];

		if (p->member || !p->reported || p->status.replicas != r->config.replicas) {
			continue;
		}
		if (n_members < r->config.replicas) {
			n_members++;
			admit(r, p);
		} else if (cn_replica_is_self(r, p->id)) {
			wait_as_surplus(r);
		}
	}
}

/* Elections. */

static bool is_later(const struct cn_replica_version *a, const struct cn_replica_version *b)
{
	if (a->ring != b->ring) {
		return a->ring > b->ring;
	}
	return a->index > b->index;
}

static bool takes_part(const struct cn_replica *r, const struct cn_replica_peer *p)
{
	return p->reported && p->status.replicas == r->config.replicas;
}

/** @return whether no replica has seen a later history than that of this state */
static bool is_latest(const struct cn_replica *r, const struct cn_replica_version *held)
{
	struct cn_replica_version as_seen = *held;

	/* A state is as recent as the last time that anybody saw it unchanged. */
	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_version *seen = &r->peers[i].status.seen;

		if (takes_part(r, &r->peers[i]) && seen->digest == held->digest &&
			is_later(seen, &as_seen)) {
			as_seen = *seen;
		}
	}
	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_status *s = &r->peers[i].status;

		if (takes_part(r, &r->peers[i]) && is_later(&s->seen, &as_seen)) {
			return false;
		}
	}
	return true;
}

/** @return the status of the lowest replica among those with the latest state, or NULL */
static const struct cn_replica_status *best_state(const struct cn_replica *r, bool latest_only)
{
	const struct cn_replica_status *best = NULL;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_status *s = &r->peers[i].status;

		if (!takes_part(r, &r->peers[i]) || !s->complete) {
			continue;
		}
		if (is_latest(r, &s->held)) {
			return s;
		}
		if (!latest_only && (best == NULL || is_later(&s->held, &best->held))) {
			best = s;
		}
	}
	return best;
}

/** @return whether a majority has been in a primary component since it started */
static bool majority_remembers(const struct cn_replica *r)
{
	uint32_t n_former_members = 0;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_status *s = &r->peers[i].status;

		n_former_members += takes_part(r, &r->peers[i]) && s->voter && s->seen.ring != 0;
	}
	return is_majority(r, n_former_members);
}

/**
 * A minority of survivors may have been cut off long before the others restarted. A state that a
 * program has brought along then wins if it has more writes. The rule rests beside a replica with
 * neither a vote nor a state: 0.9.0 elects in that way, and all must elect alike.
 */
static const struct cn_replica_status *or_longer_brought(
	const struct cn_replica *r, const struct cn_replica_status *survivor)
{
	const struct cn_replica_status *best = survivor;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_status *s = &r->peers[i].status;

		if (!takes_part(r, &r->peers[i])) {
			continue;
		}
		if (!s->voter && !s->complete) {
			return survivor;
		}
		if (s->complete && s->held.ring == 0 && s->held.index > best->held.index) {
			best = s;
		}
	}
	return best;
}

/**
 * An election that needs the votes of `bootstrap` may overlook an absent replica's writes, so it
 * begins a new lineage. With all present, an unknown lineage is replaced at no risk.
 */
static void choose_lineage(struct cn_replica *r, uint32_t of_winner, bool all)
{
	r->lineage = of_winner;
	if (all ? of_winner == 0 : !majority_remembers(r)) {
		r->lineage = (uint32_t)(cn_replica_identity(r->view.first_status, r->peers[0].id) >>
					33) |
			     1u;
		if (of_winner == 0 || r->own.lineage == of_winner) {
			r->own.lineage = r->lineage;
		}
	}
}

/**
 * A majority of voters contains one that has seen every acknowledged write. With all replicas
 * present nothing better can turn up, so then the best state wins even if it is not the latest.
 */
static void try_election(struct cn_replica *r)
{
	const struct cn_replica_status *winner;
	uint32_t n_reported = 0;
	uint32_t n_voters = 0;
	bool all;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		n_reported += takes_part(r, &r->peers[i]);
		n_voters += takes_part(r, &r->peers[i]) && r->peers[i].status.voter;
	}
	all = n_reported >= r->config.replicas;
	if (r->member || r->view.phase != CN_REPLICA_COLLECTING ||
		(n_reported < r->view.n_members && !r->view.hurried) ||
		(!all && !is_majority(r, n_voters))) {
		return;
	}
	winner = best_state(r, !all);
	if (winner == NULL) {
		return;
	}
	if (!majority_remembers(r)) {
		winner = or_longer_brought(r, winner);
	}
	if (!is_latest(r, &winner->held)) {
		r->n_rollbacks++;
		r->confirmed = 0;
	}
	choose_lineage(r, winner->lineage, all);
	r->base = (struct cn_replica_point){.version = winner->held};
	r->base.version.ring = r->view.ring;
	r->head = r->base;
	cn_replica_backlog_reset(r, r->own.complete);
	settle(r);
}

enum coronet_replica_reason cn_replica_wait_reason(const struct cn_replica *r)
{
	uint32_t n_reported = 0;
	bool any_history = false;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		n_reported += takes_part(r, &r->peers[i]);
		any_history |= takes_part(r, &r->peers[i]) && r->peers[i].status.seen.ring != 0;
	}
	if (r->error == CS_ERR_INVALID_PARAM || r->error == CS_ERR_NO_SPACE) {
		return CORONET_REASON_SETTINGS;
	}
	if (r->view.surplus) {
		return CORONET_REASON_GROUP_FULL;
	}
	if (r->view.n_members == 0 || (n_reported < r->view.n_members && !r->view.hurried)) {
		return CORONET_REASON_ELECTION;
	}
	if (!any_history) {
		return CORONET_REASON_NEW_GROUP;
	}
	return is_majority(r, n_reported) ? CORONET_REASON_FORGOTTEN : CORONET_REASON_NO_MAJORITY;
}

/* Messages. */

static bool on_status(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_status *s)
{
	struct cn_replica_peer *p = add_peer(r, e->sender);

	if (p == NULL || p->member || p->reported) {
		return false;
	}
	/* Such a peer elects by other rules, and all must elect alike. */
	if (s->is_too_old) {
		r->too_old = e->sender;
		cn_replica_fail(r, CS_ERR_VERSION);
		return false;
	}
	p->reported = true;
	p->status = *s;
	if (e->own) {
		r->status_in_flight = false;
		r->view.decide_at = CN_MIN(r->view.decide_at, r->now + r->timeout / GRACE_DIVISOR);
	}
	if (r->view.phase == CN_REPLICA_QUIET) {
		r->view.phase = CN_REPLICA_COLLECTING;
		r->view.first_status = e->position;
		r->view.announce_due = r->member;
		if (!r->member) {
			r->head = (struct cn_replica_point){.version.ring = r->view.ring};
			cn_replica_backlog_reset(r, r->own.complete);
		}
		r->base = r->head;
	}
	if (r->view.phase == CN_REPLICA_SETTLED) {
		settle(r);
	} else {
		try_election(r);
	}
	return s->replicas == r->config.replicas;
}

/** @return whether an outsider can believe it: it lists its sender, and no known outsider */
static bool is_plausible(
	struct cn_replica *r, struct coronet_member sender, const struct cn_replica_announce *a)
{
	bool lists_sender = false;

	for (uint32_t i = 0; i < a->n_members; i++) {
		const struct cn_replica_peer *p = cn_replica_peer(r, a->members[i].id);

		if (cn_replica_is_self(r, a->members[i].id) || (p != NULL && p->reported)) {
			return false;
		}
		lists_sender |= cn_replica_member_compare(a->members[i].id, sender) == 0;
	}
	return lists_sender && r->n_peers + a->n_members <= CN_REPLICA_PEERS_MAX;
}

static void adopt(struct cn_replica *r, const struct cn_replica_announce *a)
{
	for (uint32_t i = 0; i < a->n_members; i++) {
		struct cn_replica_peer *p = add_peer(r, a->members[i].id);

		p->member = true;
		p->current = p->current || a->members[i].current;
	}
	r->base = (struct cn_replica_point){.version = a->version, .bytes = a->bytes};
	r->lineage = a->lineage;
	r->head.version.index += a->version.index;
	r->head.version.digest += a->version.digest;
	r->head.bytes += a->bytes;
}

static bool on_announce(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_announce *a)
{
	const struct cn_replica_peer *sender = cn_replica_peer(r, e->sender);

	if (r->view.phase != CN_REPLICA_COLLECTING ||
		coronet_position_compare(a->at, r->view.first_status) != 0) {
		return true; /* another member was faster, or the view has changed */
	}
	if (r->member ? sender == NULL || !sender->member : !is_plausible(r, e->sender, a)) {
		return false;
	}
	if (!r->member && a->replicas != r->config.replicas) {
		cn_replica_fail(r, CS_ERR_INVALID_PARAM);
		return true;
	}
	if (!r->member) {
		adopt(r, a);
	}
	settle(r);
	return true;
}

/** An outsider notes it too: an ANNOUNCE that is on its way may not know of it. */
static void on_loaded(struct cn_replica *r, struct coronet_member sender)
{
	bool announce_pending = !r->member && r->view.phase == CN_REPLICA_COLLECTING;
	struct cn_replica_peer *p =
		announce_pending ? add_peer(r, sender) : cn_replica_peer(r, sender);

	if (p != NULL) {
		p->current = true;
		p->loading = false;
		p->cancel_due = false;
	}
	if (r->rx.state == CN_REPLICA_IDLE) {
		r->rx.deadline = 0; /* a donor has become free */
	}
}

bool cn_replica_primary_message(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_msg *m)
{
	if (m->kind == CN_REPLICA_STATUS) {
		return on_status(r, e, &m->status);
	}
	if (m->kind == CN_REPLICA_ANNOUNCE) {
		return on_announce(r, e, &m->announce);
	}
	if (m->kind == CN_REPLICA_DECIDE) {
		r->view.hurried = true;
		try_election(r);
	} else {
		on_loaded(r, e->sender);
	}
	return true;
}

static bool send_announce(struct cn_replica *r)
{
	struct cn_replica_msg m = {.kind = CN_REPLICA_ANNOUNCE,
		.announce = {.at = r->view.first_status,
			.version = r->base.version,
			.bytes = r->base.bytes,
			.replicas = r->config.replicas,
			.lineage = r->lineage}};
	struct cn_replica_announce *a = &m.announce;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		if (r->peers[i].member) {
			a->members[a->n_members].id = r->peers[i].id;
			a->members[a->n_members++].current = r->peers[i].current;
		}
	}
	return cn_replica_send(r, &m);
}

cn_ns cn_replica_primary_tick(struct cn_replica *r)
{
	const struct cn_replica_peer *self;

	if (r->member) {
		r->view.announce_due = r->view.announce_due && !send_announce(r);
		return CN_NEVER;
	}
	if (r->view.surplus) {
		if (r->now >= r->view.refuse_at) {
			cn_replica_fail(r, CS_ERR_NO_SPACE);
		}
		return r->view.refuse_at;
	}
	/* With at most one STATUS under way, it is still true in whichever view it is delivered. */
	self = cn_replica_peer(r, r->host.self);
	if ((self == NULL || !self->reported) && !r->status_in_flight) {
		r->status_in_flight = cn_replica_send(
			r, &(struct cn_replica_msg){.kind = CN_REPLICA_STATUS, .status = r->own});
	}
	if (self == NULL || !self->reported) {
		return CN_NEVER;
	}
	if (r->now < r->view.decide_at) {
		return r->view.decide_at;
	}
	if (r->view.hurried ||
		cn_replica_send(r, &(struct cn_replica_msg){.kind = CN_REPLICA_DECIDE})) {
		r->view.decide_at = CN_NEVER;
	}
	return CN_NEVER;
}
