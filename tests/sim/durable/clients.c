/* SPDX-License-Identifier: BSD-3-Clause */
/* The clients of sim_service, their faults, and the predicates on their events. */
#include "tests/sim/durable/service.h"

#define CLIENTS  4u
#define OPEN_MAX 16u

struct client {
	struct cn_sim_caller caller;
	enum { STOPPED, CONNECTING, RUNNING, DEAD } phase;
	cn_ns frozen_until;
	/* What outlives a crash. */
	uint64_t session, n_read;
	bool resumes;

	uint32_t ids[OPEN_MAX]; /**< by the request's number */
	uint64_t n_replied;     /**< the last request that has its reply */
	uint64_t followed;      /**< the index of the last write; 0: none yet */
	bool steals;            /**< it tries to resume another identity's session */
	uint32_t version;       /**< of a mirror's last entry */
	bool has_called;        /**< since the faults have ended */
};

static struct client clients[CLIENTS];

static void start(struct client *c)
{
	const char name[] = {(char)('a' + (c - clients)), '\0'};
	const cn_ns token = run.sim->opt.token;
	const bool named = c - clients >= 2;
	const cn_ns timeout = cn_rng_range(&run.rng, 8, 40) * token;
	const bool steals =
		access_is_on() && c == clients + 1 && !is_healed() && chance(CN_PPM / 3);
	const struct coronet_client_config config = {.name = named    ? name
							     : steals ? "c"
								      : NULL,
		.resume = (named && c->resumes) || steals,
		.read_only = c == clients,
		.session_timeout_ms = (uint32_t)CN_MAX(timeout / CN_MS(1), 100u),
		.failover_ms = (uint32_t)(2 * token / CN_MS(1) + 1)};

	*c = (struct client){.phase = CONNECTING,
		.session = c->session,
		.n_read = c->n_read,
		.resumes = config.resume,
		.steals = steals};
	c->caller.identity.name[0] = access_is_on() ? name[0] : '\0';
	cn_service_client_init(&c->caller.protocol, &config, run.n_slots, cn_rng_u64(&run.rng));
	c->caller.protocol.address = (uint32_t)below(run.n_slots);
}

static void stop(struct client *c)
{
	cn_sim_caller_hang_up(&c->caller);
	cn_service_client_fini(&c->caller.protocol);
	c->phase = STOPPED;
}

static void connected(struct client *c)
{
	struct cn_service_client *p = &c->caller.protocol;

	EXPECT(!c->steals, "V8", "another identity resumes session %lu", p->session);
	EXPECT(p->requests.n_made == service_n_requests(p->session), "V1",
		"session %lu resumes at request %lu", p->session, p->requests.n_made);
	c->n_read = p->session == c->session ? c->n_read : 0;
	EXPECT(p->n_replies <= c->n_read, "V2", "session %lu has lost unread replies", p->session);
	run.marks[MARK_RESUMED] += c->resumes;
	c->phase = RUNNING;
	c->session = p->session;
	c->resumes = true;
	if (p->read_only && chance(CN_PPM / 3)) {
		cn_service_client_mirror(p, NULL);
	} else if (p->read_only || chance(CN_PPM / 4)) {
		cn_assert(cn_service_client_follow(p, chance(CN_PPM / 2)
							      ? CORONET_FOLLOW_OLDEST
							      : CORONET_FOLLOW_NEW) == CS_OK);
	}
}

static void ended(struct client *c)
{
	const struct cn_service_client *p = &c->caller.protocol;
	const bool by_name = c->phase == CONNECTING && p->attach.name[0] != '\0';

	if (p->error == CS_ERR_NO_SECTIONS) {
		run.marks[MARK_TRIMMED]++;
	} else if (c->steals || p->error == CS_ERR_ACCESS) {
		EXPECT(c->steals || access_may_refuse(c->caller.identity.name[0]), "V6",
			"the client of session %lu is refused: %s", c->session, p->why);
	} else if (p->error == CS_ERR_EXIST) {
		EXPECT(by_name && !c->resumes, "V6", "session %lu is taken", c->session);
		c->resumes = true;
	} else {
		EXPECT((p->error == CS_ERR_NOT_EXIST || p->error == CS_OK) &&
				(c->session == 0 || service_has_ended(c->session)),
			"V6", "the client of session %lu ends: %s", c->session, p->why);
		c->resumes = false;
	}
	stop(c);
}

static void check_write(struct client *c, const struct coronet_write *w)
{
	uint32_t i = 0;

	while (i < run.history.n &&
		run.history.at[i].after.index <= (c->followed != 0 ? c->followed : w->index - 1)) {
		i++;
	}
	EXPECT(i < run.history.n && run.history.at[i].after.index == w->index &&
			run.history.at[i].time_ns == w->time_ns &&
			(w->len == 0 || *(const uint32_t *)w->data == run.history.at[i].id),
		"V5", "a follower gets index %lu behind %lu", w->index, c->followed);
	EXPECT(w->version == service_version_at(w->index), "V9",
		"a follower gets index %lu with version %u", w->index, w->version);
	c->followed = w->index;
	run.marks[MARK_FOLLOWED]++;
}

/** A replay of the mirror takes its versions from the snapshot and the upgrades behind it. */
static void check_mirrored(struct client *c, const struct coronet_client_event *e)
{
	const struct cn_snapshot_info *snapshot = e->data;
	const struct cn_entry *entry = e->data;

	if (e->type == CN_CLIENT_SNAPSHOT) {
		c->version = (uint32_t)snapshot->protocol[CN_SNAPSHOT_VERSION];
	} else if (e->type == CN_CLIENT_ENTRY && entry->kind == CN_ENTRY_UPGRADE) {
		c->version = ((const struct cn_upgrade *)cn_entry_data(entry))->version;
	} else if (e->type == CN_CLIENT_ENTRY && entry->kind == CN_ENTRY_WRITE) {
		EXPECT(c->version == service_version_at(entry->index), "V9",
			"a mirror has index %lu with version %u", entry->index, c->version);
	}
	run.marks[MARK_MIRRORED] += e->type == CN_CLIENT_CHUNK && e->len == 0;
}

static void check_event(struct client *c, const struct coronet_client_event *e)
{
	const uint64_t *words = e->data;

	if (e->type == CORONET_CLIENT_REPLY) {
		EXPECT(words[0] >> 32 == service_version_at(e->index), "V9",
			"reply %lu of session %lu was made by other rules", e->serial, c->session);
		EXPECT((uint32_t)words[0] == e->index &&
				e->index == service_reply_index(c->session, e->serial),
			"V2", "reply %lu of session %lu is another", e->serial, c->session);
		c->n_replied = CN_MAX(c->n_replied, e->number);
	} else if (e->type == CORONET_CLIENT_DONE) {
		EXPECT(run.writes.at[c->ids[e->number % OPEN_MAX]].ordinal != 0, "V1",
			"request %lu of session %lu is done, but not applied", e->number,
			c->session);
		EXPECT(e->number <= c->n_replied, "V2",
			"request %lu of session %lu is done without its reply", e->number,
			c->session);
		run.marks[MARK_DONE]++;
	} else if (e->type == CORONET_CLIENT_ANSWER && e->result != CS_OK) {
		EXPECT(e->result == CS_ERR_TIMEOUT && c->caller.protocol.n_connections >= 3, "V6",
			"query %lu fails without a cause", e->number);
	} else if (e->type == CORONET_CLIENT_ANSWER) {
		EXPECT(words[0] >= words[1], "V3", "an answer has %lu of %lu writes", words[0],
			words[1]);
		run.marks[MARK_ANSWERED]++;
	} else if (e->type == CORONET_CLIENT_WRITE) {
		check_write(c, e->write);
	} else {
		check_mirrored(c, e);
	}
}

static void submit(struct client *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	struct request r = {.id = run.writes.n,
		.padding_len = (uint16_t)(run.writes.n * 7 % 100),
		.identity = c->caller.identity.name[0],
		.other = clients[run.writes.n % CLIENTS].session,
		.delay = chance(CN_PPM / 4) ? below(8 * run.sim->opt.token) : 0};
	uint64_t number;

	if (r.id % 3 == 0) {
		service_choose_timer(&r);
	}
	if (cn_service_client_n_open(p) < OPEN_MAX &&
		cn_service_client_call(p, CN_SERVICE_REQUEST, &r, sizeof r, &number) == CS_OK) {
		c->ids[number % OPEN_MAX] = r.id;
		*CN_TRACE_PUSH(&run.writes) =
			(struct write){.writer = p->attach.client, .number = number};
	}
}

static void call(struct client *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	const uint64_t n_writes = run.history.n;

	if (is_healed() ? c->has_called : !chance(CN_PPM / 12)) {
		return;
	}
	c->has_called = is_healed();
	for (uint64_t n = below(run.burst + 1) + is_healed(); n != 0; n--) {
		submit(c);
	}
	if (!p->closing && cn_service_client_n_open(p) < OPEN_MAX && chance(CN_PPM / 2)) {
		cn_assert(cn_service_client_call(
				  p, CN_SERVICE_QUERY, &n_writes, sizeof n_writes, NULL) == CS_OK);
	}
}

static void strike(struct client *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	struct cn_sim_socket *s = c->caller.socket;
	const uint64_t dice = is_healed() ? UINT64_MAX : below(1000);

	if (dice < 4) {
		stop(c);
	} else if (dice < 7) {
		c->frozen_until = run.sim->now + cn_rng_scale(&run.rng, 30 * run.sim->opt.token);
	} else if (dice < 9 && p->session != 0 && !p->closing) {
		cn_service_client_close(p);
	} else if (dice < 25 && s != NULL) {
		run.marks[MARK_FAILOVER] += cn_service_client_n_open(p) != 0;
		s->up_hangs |= dice % 4 == 0;
		s->down_hangs |= dice % 4 == 1;
		if (dice % 4 >= 2) {
			cn_sim_caller_hang_up(&c->caller);
		}
	}
}

static void check_pause(const struct client *c)
{
	const struct cn_service_client *p = &c->caller.protocol;
	const struct cn_sim_socket *s = c->caller.socket;

	run.marks[MARK_PAUSED] += p->pause != 0;
	EXPECT(s == NULL || p->pause <= CN_MS(s->longest_pause_ms), "V15",
		"the client of session %lu pauses for longer than its replica has asked",
		c->session);
}

static void poll_client(struct client *c)
{
	struct cn_service_client *p = &c->caller.protocol;
	struct coronet_client_event event;
	struct coronet_write write;

	cn_service_client_release(p, false);
	c->n_read = CN_MAX(c->n_read, p->n_read);
	cn_sim_caller_receive(
		&c->caller, run.sim->now, chance(CN_PPM / 4) ? 1 + below(200) : SIZE_MAX);
	for (uint64_t n = 1 + below(32);
		n != 0 && cn_service_client_next(p, run.sim->now, &event, &write); n--) {
		check_event(c, &event);
	}
	if (c->phase == CONNECTING && p->n_connections != 0) {
		connected(c);
	}
	if (p->phase == CN_PHASE_ENDED) {
		ended(c);
		return;
	}
	if (c->phase == RUNNING) {
		call(c);
	}
	(void)cn_sim_caller_transmit(&c->caller, run.sim->now, ports);
	if (c->caller.socket != NULL &&
		c->caller.socket->up.len + c->caller.socket->connection.output.len != 0) {
		process_wake(
			&run.slots[p->address], run.sim->now + 1 + below(run.sim->opt.latency));
	}
	check_pause(c);
	strike(c);
}

static void turn(void *env, uint64_t arg)
{
	struct client *c = env;

	if (run.sim->closing || c->phase == DEAD) {
		return;
	}
	if (c->steals && is_healed()) {
		stop(c); /* as its connect's timeout would */
	}
	if (c->phase == STOPPED) {
		start(c);
	}
	if (run.sim->now >= c->frozen_until) {
		poll_client(c);
	}
	cn_sim_at(run.sim, run.sim->now + 1 + below(run.sim->opt.token / 4), turn, c, arg);
}

void clients_begin(void)
{
	memset(clients, 0, sizeof clients);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		cn_sim_at(run.sim, run.sim->now + 1, turn, &clients[i], 0);
	}
}

bool clients_are_done(void)
{
	for (const struct client *c = clients; c < clients + CLIENTS; c++) {
		const struct cn_service_client *p = &c->caller.protocol;

		if (c->phase != RUNNING || !c->has_called || cn_service_client_n_open(p) != 0 ||
			(p->follower.mode != CN_FOLLOWER_OFF && p->follower.target == 0) ||
			(p->follower.next != CORONET_FOLLOW_OLDEST &&
				p->follower.next <=
					run.history.at[run.history.n - 1].after.index)) {
			return false;
		}
	}
	return true;
}

void clients_kill(void)
{
	for (struct client *c = clients; c < clients + CLIENTS; c++) {
		stop(c);
		c->phase = DEAD;
	}
}
