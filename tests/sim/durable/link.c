/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stands in for libcoronet's group: turns a cpg client's events into calls of the protocol, and
 * carries progress records beside the ring, where they are lost, repeated and overtake messages.
 */
#include "ipc-shm/proto/request.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/load_state.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/durable/parts.h"

/** An event that a process has not read yet. */
struct event {
	struct cn_list all;
	enum kind { MESSAGE, DATAGRAM, RECORD, REPORT, VIEW, TRANSITIONAL, REGULAR } kind;
	struct coronet_member sender;
	uint32_t n_members; /**< of a view, whose data is the members that have left */
	size_t datagram_max;
	size_t len;
	uint64_t data[];
};

static struct event *push(struct slot *s, enum kind kind, const void *data, size_t len)
{
	struct event *e = calloc(1, sizeof *e + len);

	cn_assert(e != NULL);
	e->kind = kind;
	e->len = len;
	e->datagram_max = kind >= VIEW ? datagrams_of_ring(s) : 0;
	if (data != NULL) {
		memcpy(e->data, data, len);
	}
	cn_list_init(&e->all);
	cn_list_add_tail(&s->events, &e->all);
	process_wake(s, run.sim->now + 1 + below(s->lag));
	return e;
}

void link_push_report(struct slot *s, struct coronet_member sender, const void *data, size_t len)
{
	push(s, REPORT, data, len)->sender = sender;
}

bool link_is_member(const struct slot *s)
{
	return s->pid != 0 && s->node->up && s->node->born == s->born;
}

static struct cn_client *client_of(const struct slot *s)
{
	CN_LIST_FOREACH (struct cn_client, c, &s->node->load->clients, all) {
		if (c->pid == s->pid) {
			return c;
		}
	}
	cn_never("a member without a client");
}

void link_drop(struct slot *s)
{
	if (link_is_member(s)) {
		client_of(s)->dead = true;
		cn_node_wake(s->node, CN_PLANE_DATA);
	}
	CN_LIST_FOREACH_SAFE (struct event, ev, &s->events, all) {
		free(ev);
	}
	cn_list_init(&s->events);
	s->pid = s->n_members = 0;
	s->record_serial = 0;
	cn_durable_detach(s->d);
}

void link_keep(struct slot *s)
{
	if (s->pid != 0 && !link_is_member(s)) {
		link_drop(s);
	}
	if (s->pid == 0 && s->node->up && run.sim->now >= s->node->paused_until) {
		cn_observe_enter(s->node);
		s->pid = cn_load_join(s->node->load, 0);
		cn_observe_leave(s->node);
		s->born = s->node->born;
		run.marks[MARK_REATTACHED] += s->n_done != s->n_written;
		cn_durable_attach(s->d, (struct coronet_member){s->node->id, s->pid});
		note(s, "joins");
	}
}

static void note_message(const struct slot *s, const struct event *e)
{
	static const char *const kinds[] = {"", "PROPOSE", "ANSWER", "NOTICE", "WRITES", "READ",
		"VOTERS", "FETCH", "ENTRIES", "PULL", "CHUNK", "CANCEL", "REQUEST", "REPLY",
		"CHECK", "DIGEST", "VERDICTS", "PROPOSE_DIRECT", "POSITION", "PROPOSE_SERVICE",
		"PROPOSE_UPGRADE", "UPGRADE_REPLY"};
	_Static_assert(CN_ARRAY_LEN(kinds) == CN_DURABLE_N_KINDS, "each kind has a name");
	const uint64_t *fields = e->data + sizeof(struct cn_durable_header) / sizeof(uint64_t);
	struct cn_durable_msg m;

	if (run.verbose && cn_durable_wire_decode(e->data, e->len, &m)) {
		bool bare = m.header.kind == CN_DURABLE_NOTICE;

		note(s, "%s %lu %lu from %u", kinds[m.header.kind], bare ? 0 : fields[0],
			bare ? 0 : fields[1], e->sender.node);
	}
}

/**
 * Only an election after reboots without syncs may begin a loss; the history restarts there. A
 * replica that lags may see such an election only after the history has gone on without a loss.
 */
static void check_rollback(const struct slot *s)
{
	const struct cn_durable_election *e = &s->d->election;

	if (run.history.n != 0 && run.history.at[run.history.n - 1].epoch >= e->epoch) {
		return;
	}
	for (uint32_t i = 0; i < e->n_ballots; i++) {
		if (e->ballots[i].answer.mark == CN_MARK_REBOOT && e->epoch > run.first_epoch &&
			!is_replaced(s)) {
			run.marks[MARK_ROLLBACK]++;
			program_restart_history(e->epoch);
		}
	}
}

static void handle(struct slot *s, const struct event *e)
{
	const uint64_t head = s->d->history.head.index;
	const uint64_t n_rollbacks = s->d->n_rollbacks;
	const enum cn_replica_mode mode = s->d->election.mode;

	s->transitional &= s->d->group.link != CN_LINK_JOINING;
	if (e->kind == REGULAR || s->d->group.link == CN_LINK_JOINING) {
		s->datagram_max = e->datagram_max;
	}
	switch (e->kind) {
	case MESSAGE:
		cn_durable_message(s->d, e->sender, e->data, e->len);
		note_message(s, e);
		run.marks[MARK_MODE_CHANGE] +=
			s->d->election.mode != mode && s->n_done != s->n_written;
		compare_message(s, e->data, e->len);
		if (s->d->n_rollbacks != n_rollbacks) {
			check_rollback(s);
		}
		/* Another side may number another entry, but seldom gets to commit it. */
		if (s->transitional && s->d->history.head.index != head) {
			VIOLATE("D2", "replica %u numbers an entry in a transitional configuration",
				s->node->id);
		}
		break;
	case DATAGRAM:
		cn_durable_datagram(s->d, e->sender, e->data, e->len);
		break;
	case RECORD:
		cn_durable_progress(s->d, e->sender, e->data, e->len);
		break;
	case REPORT:
		cn_durable_hear(s->d, e->sender, e->data, e->len);
		break;
	case VIEW:
		s->report_at = 0;
		cn_durable_view(s->d,
			&(struct coronet_view){.n_members = e->n_members,
				.left = (const void *)e->data,
				.n_left = (uint32_t)(e->len / sizeof(struct coronet_member))});
		note(s, "view of %u", e->n_members);
		break;
	case TRANSITIONAL:
		s->transitional = true;
		cn_durable_transitional(s->d);
		note(s, "transitional");
		break;
	case REGULAR:
		s->report_at = 0;
		s->transitional = false;
		cn_durable_regular(s->d);
		note(s, "regular");
		break;
	}
}

bool link_poll(struct slot *s)
{
	for (uint64_t n = cn_rng_scale(&run.rng, 64); n != 0 && !cn_list_empty(&s->events); n--) {
		struct event *e = CN_CONTAINER_OF(s->events.next, struct event, all);

		cn_list_del(&e->all);
		handle(s, e);
		free(e);
	}
	return !cn_list_empty(&s->events);
}

static void check_answer(struct slot *s, const struct cn_durable_answer *a)
{
	if (a->epoch != s->promised || (a->epoch <= s->answered && !s->harmed)) {
		VIOLATE("D8", "replica %u answers in epoch %lu without a new promise", s->node->id,
			a->epoch);
	}
	if (a->mark == CN_MARK_NONE && cn_durable_is_group(a->group) && a->last.index < s->owes) {
		VIOLATE("D8", "replica %u has forgotten index %lu, and is not marked", s->node->id,
			s->owes);
	}
	s->answered = a->epoch;
}

static void watch_message(struct slot *s, struct cn_durable_msg m)
{
	if (m.header.kind == CN_DURABLE_VOTERS) {
		admin_check(s, &m.change);
		strikes_aim(s, 2);
	} else if (m.header.kind == CN_DURABLE_ANSWER) {
		check_answer(s, &m.answer);
		upgrade_note_answer(s, m.answer.epoch);
		strikes_aim(s, 16);
	} else if (m.header.kind == CN_DURABLE_FETCH) {
		strikes_aim_at_donor(m.fetch.to);
	} else if (m.header.kind == CN_DURABLE_ENTRIES || m.header.kind == CN_DURABLE_CHUNK) {
		strikes_aim(s, 16);
	}
}

bool link_send(void *env, const void *head, size_t head_len, const void *body, size_t len)
{
	struct slot *s = env;
	uint8_t *data;
	struct cn_durable_msg m;

	if (!link_is_member(s) || run.ring_stalls || chance(QUEUE_FULL_PPM)) {
		/* A real queue is full of messages that come back as events. */
		process_wake(s, run.sim->now + run.sim->opt.token / 8);
		return false;
	}
	data = memcpy(
		cn_load_claim(s->node->load, s->pid, (uint32_t)(head_len + len)), head, head_len);
	if (len != 0) {
		memcpy(data + head_len, body, len);
	}
	if (cn_durable_wire_decode(data, head_len + len, &m)) {
		watch_message(s, m);
	} else if (!reports_is_one(data, head_len + len)) {
		VIOLATE("D7", "replica %u sends a malformed message of kind %u", s->node->id,
			m.header.kind);
	}
	return true;
}

static bool sees(const struct slot *s, struct coronet_member member)
{
	for (uint32_t i = 0; i < s->n_members; i++) {
		if (s->members[i].node == member.node && s->members[i].pid == member.pid) {
			return true;
		}
	}
	return false;
}

void link_push_datagram(struct slot *s, struct coronet_member sender, const void *data, size_t len)
{
	/* A daemon drops the datagrams of a reader that hangs. */
	if (sees(s, sender) && s->told && s->idle_until != CN_NEVER) {
		push(s, DATAGRAM, data, len)->sender = sender;
	}
}

void link_note_record(struct slot *s)
{
	if (s->noted_serial != s->d->history.published.serial) {
		s->noted_serial = s->d->history.published.serial;
		s->last_serial = ++run.n_records;
	}
}

static void carry(struct slot *from, const struct slot *to, cn_ns delay);

static void record_arrives(void *env, uint64_t to_idx)
{
	struct slot *from = env;
	struct slot *to = &run.slots[to_idx];
	struct coronet_member sender = {from->node->id, from->pid};

	from->underway[to_idx] = false;
	if (run.sim->closing || !link_is_member(from) || !link_is_member(to) ||
		from->record_serial == 0 || to->seen[from->idx] == from->record_serial ||
		!sees(to, sender)) {
		return;
	}
	if (!from->regular || !to->regular || from->node->ring.seq != to->node->ring.seq ||
		from->node->ring.rep != to->node->ring.rep || chance(run.record_loss_ppm)) {
		carry(from, to, run.sim->opt.token / 4);
		return;
	}
	to->seen[from->idx] = from->record_serial;
	push(to, RECORD, from->record, sizeof from->record)->sender = sender;
}

static void carry(struct slot *from, const struct slot *to, cn_ns delay)
{
	if (from != to && !from->underway[to->idx]) {
		from->underway[to->idx] = true;
		cn_sim_at(run.sim, run.sim->now + 1 + below(2 * delay), record_arrives, from,
			to->idx);
	}
}

void link_publish(void *env, const void *record, size_t len)
{
	struct slot *s = env;

	cn_assert(len == sizeof s->record);
	memcpy(s->record, record, len);
	link_note_record(s);
	s->record_serial = ++run.n_records;
	for (uint32_t i = 0; i < run.n_slots; i++) {
		carry(s, &run.slots[i], run.sim->opt.latency);
	}
}

static void tell_boundary(struct slot *s, bool regular)
{
	if (s->n_members != 0 && s->told != regular) {
		s->told = regular;
		(void)push(s, regular ? REGULAR : TRANSITIONAL, NULL, 0);
	}
}

static void push_view(struct slot *s, const uint8_t *body)
{
	struct cn_event_cpg_confchg c;
	struct cn_ipc_cpg_address a;
	struct coronet_member *left;
	struct event *e;

	memcpy(&c, body, sizeof c);
	cn_assert(c.n_members <= VIEW_MAX);
	reports_recall(s);
	e = push(s, VIEW, NULL, c.n_left * sizeof *left);
	left = (void *)e->data;
	for (uint32_t i = 0; i < c.n_members + c.n_left; i++) {
		memcpy(&a, body + sizeof c + i * sizeof a, sizeof a);
		*(i < c.n_members ? &s->members[i] : &left[i - c.n_members]) =
			(struct coronet_member){a.nodeid, a.pid};
	}
	s->told |= s->n_members == 0;
	s->n_members = e->n_members = c.n_members;
	if (!s->regular) {
		tell_boundary(s, false);
	}
	for (uint32_t i = 0; i < run.n_slots; i++) {
		s->seen[i] = 0;
		carry(&run.slots[i], s, run.sim->opt.latency);
	}
}

/* The linker puts these before the hooks of observe.h, and before the direct routes. */

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(cn_observe_conf) __wrap_cn_observe_conf, __real_cn_observe_conf;
__typeof__(cn_observe_event) __wrap_cn_observe_event;
__typeof__(cn_direct_put) __wrap_cn_direct_put, __real_cn_direct_put;
__typeof__(cn_direct_unicast) __wrap_cn_direct_unicast, __real_cn_direct_unicast;
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

void __wrap_cn_direct_put(const struct cn_stream_buffer *b, uint64_t *end,
	struct cn_direct_frame frame, const struct cn_durable_msg *m)
{
	struct slot *s = &run.slots[frame.origin.node - 1];

	if (s->d != NULL && b == &s->d->direct.sequencer.buffer &&
		m->header.incarnation == s->incarnation) {
		watch_message(s, *m);
	}
	__real_cn_direct_put(b, end, frame, m);
}

bool __wrap_cn_direct_unicast(
	struct cn_durable *d, uint64_t to, uint64_t serial, const struct cn_durable_msg *m)
{
	watch_message(d->host.env, *m);
	return __real_cn_direct_unicast(d, to, serial, m);
}

void __wrap_cn_observe_conf(struct cn_node *n, const struct cn_conf_change *c)
{
	struct slot *s = &run.slots[n->idx];

	__real_cn_observe_conf(n, c);
	s->regular = c->kind == CN_CONF_REGULAR;
	if (!s->regular && link_is_member(s)) {
		tell_boundary(s, false);
	}
}

void __wrap_cn_observe_event(
	struct cn_node *n, uint32_t pid, uint16_t type, const uint8_t *body, uint32_t len)
{
	struct slot *s = &run.slots[n->idx];
	struct cn_event_cpg_deliver d;

	if (pid != s->pid) {
		return;
	}
	if (type == CN_EVENT_CPG_CONFCHG) {
		push_view(s, body);
	} else if (type == CN_EVENT_CPG_TOTEM_CONFCHG) {
		tell_boundary(s, s->regular);
	} else if (s->n_members != 0) {
		cn_assert(type == CN_EVENT_CPG_DELIVER);
		memcpy(&d, body, sizeof d);
		struct coronet_member sender = {d.nodeid, d.pid};
		if (reports_is_one(body + sizeof d, len - sizeof d)) {
			reports_deliver(s, sender, body + sizeof d, len - sizeof d);
		} else {
			push(s, MESSAGE, body + sizeof d, len - sizeof d)->sender = sender;
		}
	}
}

bool link_send_request(struct slot *s, const struct cn_durable_request *request)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	return s->d != NULL && s->pid != 0 &&
	       link_send(s, buf, cn_durable_request_encode(request, buf), NULL, 0);
}
