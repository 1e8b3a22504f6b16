/* SPDX-License-Identifier: BSD-3-Clause */
/* The replica's place in its group: configurations, views, and what it knows of its peers. */
#include "ipc-shm/replication/consensus/parts.h"

void cn_durable_attach(struct cn_durable *d, struct coronet_member self)
{
	cn_durable_detach(d);
	d->group.link = CN_LINK_JOINING;
	d->group.self = self;
}

void cn_durable_detach(struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		cn_direct_disconnect(d, &d->group.peers[i]);
	}
	d->group.link = CN_LINK_DETACHED;
	d->group.n_peers = d->group.n_members = d->reports.n = 0;
	d->reports.echo_ns = 0;
	d->group.foreign_serves = false;
	cn_durable_end_epoch(d);
}

void cn_durable_transitional(struct cn_durable *d)
{
	/* From here on, two sides of a partition may deliver different messages. */
	d->group.link = CN_LINK_TRANSITIONAL;
	cn_durable_end_epoch(d);
}

void cn_durable_regular(struct cn_durable *d)
{
	const enum cn_election_cause cause =
		d->group.link == CN_LINK_JOINING ? CN_ELECT_JOIN : CN_ELECT_RING;

	d->group.link = CN_LINK_REGULAR;
	cn_direct_configure(d);
	cn_durable_end_epoch(d);
	cn_durable_call_election(d, cause);
}

bool cn_durable_has_left(const struct coronet_view *view, struct coronet_member member)
{
	for (uint32_t i = 0; i < view->n_left; i++) {
		if (cn_durable_same_member(view->left[i], member)) {
			return true;
		}
	}
	return false;
}

void cn_durable_view(struct cn_durable *d, const struct coronet_view *view)
{
	struct cn_durable_group *g = &d->group;
	uint32_t n = 0;

	for (uint32_t i = 0; i < g->n_peers; i++) {
		if (cn_durable_has_left(view, g->peers[i].member)) {
			if (!cn_direct_has_handed_over(d, &g->peers[i])) {
				cn_durable_call_election(d, CN_ELECT_LEAVE);
			} else {
				cn_meter_count_hand_over(d, g->peers[i].incarnation);
			}
			cn_direct_disconnect(d, &g->peers[i]);
		} else {
			g->peers[n++] = g->peers[i];
		}
	}
	g->n_peers = n;
	/* Members that keep joining must not put an open election off for good. */
	if (view->n_members + view->n_left > g->n_members &&
		d->election.phase != CN_ELECTION_OPEN) {
		g->joined_at = CN_NEVER;
	}
	cn_durable_reports_view(d, view);
	g->n_members = view->n_members;
	g->changed_at = CN_NEVER;
	g->foreign_serves &= view->n_left == 0;
	if (g->link == CN_LINK_JOINING) {
		cn_durable_regular(d);
	}
}

/** @return the member's entry, made or renewed if need be; NULL if it has left, or the table is
 * full */
static struct cn_durable_peer *enter(
	struct cn_durable *d, struct coronet_member member, uint32_t id, uint64_t incarnation)
{
	struct cn_durable_group *g = &d->group;
	struct cn_durable_peer *p = g->peers;

	while (p < g->peers + g->n_peers && !cn_durable_same_member(p->member, member)) {
		p++;
	}
	if (p == g->peers + CN_DURABLE_PEERS_MAX) {
		d->n_refused++;
		return NULL;
	}
	if (p == g->peers + g->n_peers) {
		/* A killed process's last messages can follow its leave, and no view would remove
		 * it again. */
		if (d->host.is_member != NULL && !d->host.is_member(d->host.env, member)) {
			return NULL;
		}
		g->n_peers++;
	} else if (p->id == id && p->incarnation == incarnation) {
		return p;
	} else {
		cn_direct_disconnect(d, p);
	}
	*p = (struct cn_durable_peer){.member = member, .id = id, .incarnation = incarnation};
	cn_direct_connect(d, p);
	return p;
}

bool cn_durable_is_foreign(const struct cn_durable *d, const struct cn_durable_header *header)
{
	return cn_durable_is_group(header->group) && cn_durable_established(d) &&
	       !cn_durable_same_group(header->group, d->log.state.group);
}

void cn_durable_meet_group(struct cn_durable *d, const uint64_t group[2])
{
	if (cn_durable_established(d) && cn_group_id_replaces(group, d->log.state.group)) {
		cn_durable_fail(d, CORONET_REASON_OTHER_GROUP,
			"`coronet replica recover` has replaced this directory's group");
	}
}

bool cn_durable_admit(struct cn_durable *d, struct coronet_member sender,
	const struct cn_durable_header *header, bool *ret_new)
{
	struct cn_durable_peer *p;

	*ret_new = false;
	if (header->incarnation == d->host.incarnation) {
		return true;
	}
	if (cn_durable_is_foreign(d, header)) {
		d->n_refused++;
		/* A direct epoch sends nothing through the ring by which the others would learn of
		 * it. */
		d->group.notice_due |=
			!cn_durable_serving(d) || cn_durable_is_proposal(header->kind);
		if (header->flags & CN_DURABLE_SERVING) {
			d->group.foreign_serves = true;
			cn_durable_meet_group(d, header->group);
		}
		return false;
	}
	/*
	 * A replica does not begin to serve beside a peer that is too old. One that has been ready
	 * goes on, or a stray process would end the whole group. It must not ignore that peer: all
	 * replicas decide an election from the same answers.
	 */
	if ((header->flags & CN_DURABLE_REQUIRED) != CN_DURABLE_REQUIRED && d->window.epoch == 0) {
		d->versions.conflict =
			(struct cn_version_conflict){.place = CN_VERSION_OF_PEER, .peer = sender};
		cn_durable_fail(d, CORONET_REASON_VERSION, "");
		return false;
	}
	/* The message counts even without an entry: all replicas must number it alike. */
	p = enter(d, sender, header->id, header->incarnation);
	if (p != NULL) {
		*ret_new = !p->spoke;
		p->spoke = true;
		p->has_history = (header->flags & CN_DURABLE_HAS_HISTORY) != 0;
		p->has_datagrams = (header->flags & CN_DURABLE_HAS_DATAGRAMS) != 0;
		p->has_service = (header->flags & CN_DURABLE_HAS_SERVICE) != 0;
	}
	return true;
}

void cn_durable_progress(
	struct cn_durable *d, struct coronet_member sender, const void *record, size_t len)
{
	struct cn_durable_record r;
	struct cn_durable_peer *p;

	if (!cn_durable_record_decode(record, len, &r)) {
		d->n_refused++;
		return;
	}
	if (r.incarnation == d->host.incarnation) {
		return; /* of its own earlier membership */
	}
	p = enter(d, sender, r.id, r.incarnation);
	if (p == NULL || r.serial < p->record.serial || !cn_durable_note_epoch(d, r.epoch)) {
		return;
	}
	if (!p->spoke) {
		p->has_datagrams = (r.flags & CN_RECORD_HAS_DATAGRAMS) != 0;
	}
	/* The majority may be waiting for a transfer, or committing by a set beyond our head. */
	if (cn_durable_in_direct_epoch(d) && r.epoch == d->election.epoch) {
		cn_durable_note_progress(
			d, r.n_served != p->record.n_served ||
				   r.logged > CN_MAX(p->record.logged, d->history.head.index));
	}
	p->record = r;
}

struct cn_durable_peer *cn_durable_peer(struct cn_durable *d, uint64_t incarnation)
{
	/* From the end: a process that has joined again may still be listed as its old member. */
	for (uint32_t i = d->group.n_peers; i-- > 0;) {
		if (d->group.peers[i].incarnation == incarnation) {
			return &d->group.peers[i];
		}
	}
	return NULL;
}

/**
 * The election in which both answer ends one of the two. Until then the other may be the voter on a
 * stalled host, whose rank and vote a newcomer must not take by catching up.
 */
bool cn_durable_awaits_twin(const struct cn_durable *d)
{
	if (CN_LIKELY(d->window.epoch != 0)) {
		return false;
	}
	for (const struct cn_durable_peer *p = d->group.peers;
		p < d->group.peers + d->group.n_peers; p++) {
		const struct cn_durable_report *r = cn_durable_report_of(d, p);

		if (p->id == d->log.state.replica &&
			(r == NULL || cn_durable_same_group(r->commit.group, d->log.state.group))) {
			return true;
		}
	}
	return false;
}

static bool in_this_epoch(const struct cn_durable *d, const struct cn_durable_record *r)
{
	return r->epoch == d->election.epoch && r->proposer == d->election.proposer;
}

const struct cn_durable_record *cn_durable_record_of(const struct cn_durable *d, uint32_t id)
{
	const struct cn_durable_record *own = &d->history.published;

	if (id == d->log.state.replica) {
		return in_this_epoch(d, own) && own->sound ? own : NULL;
	}
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		const struct cn_durable_peer *p = &d->group.peers[i];

		if (p->id == id && in_this_epoch(d, &p->record) && p->record.sound) {
			return &p->record;
		}
	}
	return NULL;
}

/** The first choice is a voter, since others may be far away, and spares the sequencer's link. */
static uint32_t donor_position(struct cn_durable *d)
{
	const struct cn_durable_peer *p = cn_durable_peer(d, d->catch_up.donor);

	for (uint32_t i = 0; p == NULL && i < d->group.n_peers; i++) {
		if (d->group.peers[i].incarnation != d->election.sequencer &&
			cn_durable_is_voter(&d->history.voters, d->group.peers[i].id)) {
			return i;
		}
	}
	return p != NULL ? (uint32_t)(p - d->group.peers) : 0;
}

struct cn_durable_peer *cn_durable_choose_donor(
	struct cn_durable *d, uint64_t index, enum cn_replica_duty duty)
{
	uint32_t from = donor_position(d);

	/*
	 * A log that ends before the epoch's base may only seem to be a prefix of the history,
	 * until the next entry does not fit. Its entries and its state are then of an abandoned
	 * branch.
	 */
	index = CN_MAX(index, d->history.base.index);
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		struct cn_durable_peer *p = &d->group.peers[(from + i) % d->group.n_peers];

		if (in_this_epoch(d, &p->record) && p->record.logged >= index &&
			(duty == CN_DUTY_VOTE || cn_durable_may_take_state(d, p))) {
			d->catch_up.donor = p->incarnation;
			return p;
		}
	}
	return NULL;
}

void cn_durable_change_donor(struct cn_durable *d)
{
	if (d->group.n_peers != 0) {
		d->catch_up.donor =
			d->group.peers[(donor_position(d) + 1) % d->group.n_peers].incarnation;
	}
}

void cn_durable_group_tick(struct cn_durable *d)
{
	d->group.changed_at = cn_ns_min(d->group.changed_at, d->now);
	d->group.joined_at = cn_ns_min(d->group.joined_at, d->now);
	if (d->group.notice_due && cn_durable_serving(d)) {
		d->group.notice_due =
			!cn_durable_send(d, CN_DURABLE_NOTICE, &(struct cn_durable_msg){0});
	}
}
