/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of coronet/replica.h, for both kinds of replica; replica_kind.h names the parts. */
#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/lib/coronet/settings_size.h"
#include "rings/base/clock.h"

#include <string.h>

/** Events handled per poll. */
#define BATCH              64u
#define DEFAULT_BACKLOG    ((size_t)64 << 20)
#define DEFAULT_RETENTION  ((uint64_t)64 << 20)
#define DEFAULT_TIMEOUT_MS 10000u
/** Any slower, and the pause after one message would look like a stall [bytes/s]. */
#define CATCH_UP_RATE_MIN 1000000u
/** Between two attempts to join again. */
#define REJOIN_INTERVAL CN_MS(10)
/** A replica that does not sleep compares its status with the last report so often. */
#define STATUS_INTERVAL CN_MS(1)

static void report(struct cn_replica_base *r, cn_ns now);

bool cn_replica_send_parts(struct cn_group *g, uint8_t kind, enum coronet_guarantee guarantee,
	const struct cn_replica_part parts[2])
{
	size_t len = parts[0].len + parts[1].len;
	void *buf;

	if (cn_group_claim(g, kind, len, &buf) != CS_OK) {
		return false;
	}
	for (size_t i = 0; i < 2; i++) {
		if (parts[i].len != 0) {
			buf = mempcpy(buf, parts[i].data, parts[i].len);
		}
	}
	return cn_group_commit(g, len, guarantee) == CS_OK;
}

/* The group's layer. */

static cs_error_t layer_poll(
	struct cn_group *g, struct coronet_event *events, size_t limit, size_t *n)
{
	(void)g;
	(void)events;
	(void)limit;
	*n = 0;
	return CS_ERR_BAD_OPERATION; /* the protocol must not miss an event */
}

/** Also keeps coronet_wait() in a callback from releasing the events that are being handled. */
static bool layer_busy(struct cn_group *g)
{
	struct cn_replica_base *r = g->layer_env;

	if (r->polling) {
		return true;
	}
	if (r->is_unreported) {
		report(r, cn_clock_now());
	}
	return r->kind->arm != NULL && !r->kind->arm(r);
}

static void layer_close(struct cn_group *g)
{
	struct cn_replica_base *r = g->layer_env;

	if (r->kind->hand_over != NULL) {
		r->kind->hand_over(r);
	}
	r->group = NULL;
	r->kind->stop(r);
	if (!r->polling) {
		r->kind->destroy(r);
	}
}

static const struct cn_group_layer layer = {
	.poll = layer_poll, .busy = layer_busy, .close = layer_close};

static cs_error_t find(coronet_group_t group, struct cn_replica_base **ret)
{
	const struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	*ret = g->layer_env;
	return g->layer == &layer ? CS_OK : CS_ERR_BAD_OPERATION;
}

/* Settings. */

/** @return what is wrong with the settings for clients, or NULL */
static const char *service_fault_of(const struct coronet_replica_config *c)
{
	const int n_tls_files = (c->cert_file != NULL) + (c->private_key_file != NULL) +
				(c->ca_file != NULL) + (c->access_file != NULL);

	if (c->service && c->directory == NULL) {
		return "`listen` and `service` need a `directory`.";
	}
	if (c->min_version > c->max_version) {
		return "`min_version` is above `max_version`.";
	}
	if (c->max_version != 0 && !c->service) {
		return "`max_version` needs `listen` or `service`.";
	}
	if (c->sessions_len != 0 && (c->sessions == NULL || !c->service || !c->own_state)) {
		return "`sessions_len` needs `sessions`, `own_state`, and `listen` or `service`.";
	}
	if (n_tls_files != 0 && n_tls_files != 4) {
		return "`cert_file`, `private_key_file`, `ca_file` and `access_file` go together. "
		       "`key_file` is for a pre-shared key.";
	}
	if (c->listen != NULL && ((c->key_file != NULL || n_tls_files != 0) == c->cleartext ||
					 (c->key_file == NULL && c->read_key_file != NULL))) {
		return "`listen` needs either a `key_file`, from `coronet replica keygen`, or a "
		       "`cert_file`, or both; or `cleartext` and no key.";
	}
	return NULL;
}

/** @return what is wrong with the settings, or NULL */
static const char *fault_of(const struct coronet_replica_config *c)
{
	if (c->replicas == 0 || c->replicas > CORONET_REPLICAS_MAX) {
		return "`replicas` must be 1 to 32.";
	}
	if (c->apply == NULL || c->snapshot_begin == NULL || c->snapshot_read == NULL ||
		c->snapshot_end == NULL || c->restore_begin == NULL || c->restore_chunk == NULL) {
		return "A callback is missing; only done(), restore_end(), readable(), digest() "
		       "and query() are optional.";
	}
	if (service_fault_of(c) != NULL) {
		return service_fault_of(c);
	}
	if (c->directory == NULL) {
		return c->no_sync || c->own_state || c->id != 0 || c->catch_up_rate != 0
			       ? "`id`, `no_sync`, `catch_up_rate` and `own_state` need a "
				 "`directory`."
			       : NULL;
	}
	if (c->directory[0] == '\0') {
		return "`directory` is an empty string.";
	}
	if (c->catch_up_rate != 0 && c->catch_up_rate < CATCH_UP_RATE_MIN) {
		return "`catch_up_rate` must be 0, or at least 1000000 bytes a second.";
	}
	if (c->bootstrap) {
		return "`bootstrap` does not go with a `directory`: a new durable group begins "
		       "when "
		       "all its replicas run.";
	}
	if (c->own_state && c->no_sync) {
		return "`own_state` does not go with `no_sync`: the state could keep writes that "
		       "the logs lose.";
	}
	return c->state_index != 0 && !c->own_state
		       ? "With a `directory`, `state_index` needs `own_state`."
		       : NULL;
}

CN_PUBLIC cs_error_t coronet_replicate(
	coronet_group_t group, const struct coronet_replica_config *config)
{
	struct cn_group *g = cn_group_get(group);
	struct coronet_replica_config c = {0};
	struct cn_replica_base *r = NULL;
	cs_error_t err;

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (config == NULL ||
		(config->size != sizeof c && config->size != CN_REPLICA_SETTINGS_SIZE_0_9)) {
		return cn_replica_refuse(g, CS_ERR_INVALID_PARAM, CN_SETTINGS_SIZE_FAULT);
	}
	memcpy(&c, config, config->size);
	c.backlog = c.backlog != 0 ? c.backlog : DEFAULT_BACKLOG;
	c.timeout_ms = c.timeout_ms != 0 ? c.timeout_ms : DEFAULT_TIMEOUT_MS;
	c.retention = c.retention != 0 ? c.retention : DEFAULT_RETENTION;
	c.service |= c.listen != NULL;
	if (fault_of(&c) != NULL) {
		return cn_replica_refuse(g, CS_ERR_INVALID_PARAM, "%s", fault_of(&c));
	}
	if (g->layer != NULL) {
		return CS_ERR_EXIST;
	}
	if (g->ring != 0 || g->claimed) {
		return cn_replica_refuse(g, CS_ERR_BAD_OPERATION,
			"Call coronet_replicate() right after joining, before a poll or a claim.");
	}
	g->why[0] = '\0';
	err = (c.directory != NULL ? cn_replica_durable_open : cn_replica_memory_open)(g, &c, &r);
	if (err == CS_OK) {
		g->layer = &layer;
		g->layer_env = r;
	}
	return err;
}

/* Writes and reads. */

CN_PUBLIC cs_error_t coronet_replica_write(
	coronet_group_t group, const void *data, size_t len, uint64_t *number)
{
	struct cn_replica_base *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	if (data == NULL && len != 0) {
		return CS_ERR_INVALID_PARAM;
	}
	err = r->kind->write(r, data, len, number);
	return err == CS_ERR_TRY_AGAIN && !r->config.rejoin && r->group->error != CS_OK
		       ? r->group->error
		       : err;
}

CN_PUBLIC cs_error_t coronet_replica_read(coronet_group_t group, uint64_t *number)
{
	struct cn_replica_base *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	return r->config.directory != NULL && r->config.readable != NULL
		       ? cn_replica_durable_read(r, number)
		       : CS_ERR_BAD_OPERATION;
}

CN_PUBLIC cs_error_t coronet_replica_stored(coronet_group_t group, uint64_t index)
{
	struct cn_replica_base *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	return r->config.own_state ? cn_replica_durable_stored(r, index) : CS_ERR_BAD_OPERATION;
}

CN_PUBLIC cs_error_t coronet_replica_retain(coronet_group_t group, uint64_t len)
{
	struct cn_replica_base *r;
	const cs_error_t err = find(group, &r);

	if (err != CS_OK || r->config.directory == NULL) {
		return err != CS_OK ? err : CS_ERR_BAD_OPERATION;
	}
	cn_replica_durable_retain(r, len);
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_replica_damage(
	coronet_group_t group, uint64_t n_repaired, enum coronet_damage damage, uint64_t offset)
{
	struct cn_replica_base *r;
	const cs_error_t err = find(group, &r);

	if (err != CS_OK || !r->config.own_state) {
		return err != CS_OK ? err : CS_ERR_BAD_OPERATION;
	}
	if ((unsigned)damage > CORONET_DAMAGE_LOST) {
		return CS_ERR_INVALID_PARAM;
	}
	r->damage = (struct cn_damage_report){.is_known = true,
		.is_waiting = damage == CORONET_DAMAGE_WAITING,
		.is_lost = damage == CORONET_DAMAGE_LOST,
		.n_repaired = n_repaired,
		.offset = damage != CORONET_DAMAGE_NONE ? offset : 0};
	return CS_OK;
}

/* Sessions and timers. */

_Thread_local struct cn_sessions *cn_replay_sessions;

static cs_error_t find_sessions(coronet_group_t group, struct cn_sessions **ret)
{
	struct cn_replica_base *r;
	cs_error_t err = CS_OK;

	*ret = cn_replay_sessions;
	if (*ret == NULL) {
		err = find(group, &r);
		*ret = err == CS_OK && r->config.service ? cn_replica_durable_sessions(r) : NULL;
	}
	return err == CS_OK && *ret == NULL ? CS_ERR_BAD_OPERATION : err;
}

CN_PUBLIC cs_error_t coronet_replica_reply(
	coronet_group_t group, uint64_t session, const void *data, size_t len)
{
	struct cn_sessions *all;
	const cs_error_t err =
		data != NULL || len == 0 ? find_sessions(group, &all) : CS_ERR_INVALID_PARAM;

	return err == CS_OK ? cn_sessions_reply(all, session, data, len) : err;
}

CN_PUBLIC cs_error_t coronet_replica_publish(coronet_group_t group, const void *data, size_t len)
{
	struct cn_sessions *all;
	const cs_error_t err =
		data != NULL || len == 0 ? find_sessions(group, &all) : CS_ERR_INVALID_PARAM;
	struct cn_replica_base *r;

	if (cn_replay_sessions == NULL && find(group, &r) == CS_OK && !r->config.publishes) {
		return CS_ERR_BAD_OPERATION;
	}
	return err == CS_OK ? cn_sessions_publish(all, data, len) : err;
}

CN_PUBLIC cs_error_t coronet_replica_identity(
	coronet_group_t group, uint64_t session, char *identity)
{
	struct cn_sessions *all;
	cs_error_t err;

	_Static_assert(CORONET_IDENTITY_MAX == CN_SESSION_IDENTITY_MAX + 1, "with its NUL");
	if (identity == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	identity[0] = '\0';
	err = find_sessions(group, &all);
	return err == CS_OK ? cn_sessions_identity(all, session, identity) : err;
}

CN_PUBLIC cs_error_t coronet_replica_wake_at(coronet_group_t group, uint64_t time_ns, uint64_t tag)
{
	struct cn_sessions *all;
	const cs_error_t err = find_sessions(group, &all);

	return err == CS_OK ? cn_sessions_wake_at(all, time_ns, tag) : err;
}

CN_PUBLIC cs_error_t coronet_replica_cancel_timer(
	coronet_group_t group, uint64_t time_ns, uint64_t tag)
{
	struct cn_sessions *all;
	const cs_error_t err = find_sessions(group, &all);
	struct cn_replica_base *r;

	if (cn_replay_sessions == NULL && find(group, &r) == CS_OK && !r->config.cancels_timers) {
		return CS_ERR_BAD_OPERATION;
	}
	return err == CS_OK ? cn_sessions_cancel_timer(all, time_ns, tag) : err;
}

CN_PUBLIC cs_error_t coronet_replica_sessions(coronet_group_t group, const void **data, size_t *len)
{
	struct cn_replica_base *r;
	const cs_error_t err = data != NULL && len != NULL ? find(group, &r) : CS_ERR_INVALID_PARAM;

	if (err != CS_OK) {
		return err;
	}
	return r->config.own_state ? cn_replica_durable_image(r, data, len) : CS_ERR_BAD_OPERATION;
}

/* Status. */

static void describe(const struct cn_replica_base *r, struct cn_durable_status *ret)
{
	r->kind->describe(r, ret);
	if (r->kind->error(r) == CS_OK && (r->detached || r->group->error != CS_OK)) {
		ret->base.reason = CORONET_REASON_NO_DAEMON;
	}
}

CN_PUBLIC cs_error_t coronet_replica_status(
	coronet_group_t group, struct coronet_replica_status *status)
{
	struct cn_durable_status s;
	struct cn_replica_base *r;
	cs_error_t err = find(group, &r);

	if (err != CS_OK) {
		return err;
	}
	if (status == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	describe(r, &s);
	*status = s.base;
	return CS_OK;
}

CN_PUBLIC const char *coronet_replica_explain(coronet_group_t group)
{
	struct cn_group *g = cn_group_get(group);
	struct cn_durable_status s;

	if (g == NULL) {
		return "";
	}
	if (g->layer == &layer) {
		describe(g->layer_env, &s);
		cn_replica_explain(g->layer_env, &s, g->why, sizeof g->why);
	}
	return g->why;
}

/** Tells the daemons where the replica stands, if that has changed or was long ago. */
static void report(struct cn_replica_base *r, cn_ns now)
{
	bool durable = r->config.directory != NULL;
	struct cn_replica_report out;
	struct cn_durable_status s;

	describe(r, &s);
	r->described_at = now;
	r->is_unreported = false;
	if (!cn_group_report_due(r->group, cn_durable_summary(&s), now)) {
		return;
	}
	cn_durable_report(&s, r->config.replicas, &out);
	out.durable = durable;
	out.caveat = r->caveat;
	out.disk_free = durable ? cn_replica_durable_free_space(r) : 0;
	if (durable) {
		cn_replica_durable_report_meter(r, &out.sections);
	}
	out.sections.damage = r->damage;
	cn_replica_explain(r, &s, out.why, sizeof out.why);
	if (r->config.service) {
		out.sections.refusals = *cn_replica_durable_refusals(r);
	}
	cn_group_report(r->group, &out, now);
}

/* Polling. */

/** Tries to become a member again, if an attempt is due. @return CS_OK, or a final error */
static cs_error_t rejoin(struct cn_replica_base *r)
{
	if (cn_clock_now() < r->rejoin_at) {
		return CS_OK;
	}
	r->rejoin_error = cn_group_rejoin(r->group);
	r->rejoin_at = cn_clock_now() + REJOIN_INTERVAL;
	if (r->rejoin_error == CS_OK) {
		r->detached = false;
		r->kind->attach(r);
	}
	if (r->rejoin_error == CS_ERR_BAD_HANDLE) {
		r->config.rejoin = false; /* the embedded node is closed */
		return CS_ERR_LIBRARY;
	}
	return CS_OK;
}

/**
 * Handles one batch of events.
 *
 * @param ret_n     not 0 if work is left
 * @param ret_sleep how long the replica can do without a call
 */
static cs_error_t turn(struct cn_replica_base *r, size_t *ret_n, cn_ns *ret_sleep)
{
	struct coronet_event events[BATCH];
	cs_error_t err = r->kind->error(r);
	bool lost = false;
	cn_ns now;
	cn_ns next;

	*ret_n = 0;
	if (err == CS_OK && r->detached) {
		err = r->config.rejoin ? rejoin(r) : CS_ERR_LIBRARY;
	}
	if (err == CS_OK && !r->detached) {
		err = cn_group_poll(r->group, events, BATCH, ret_n);
		lost = err == CS_ERR_LIBRARY && r->config.rejoin;
	}
	if (err != CS_OK && !lost) {
		return err;
	}
	now = cn_clock_now();
	r->polling = true;
	for (size_t i = 0; i < *ret_n; i++) {
		r->kind->event(r, &events[i], now);
	}
	if (lost) {
		r->detached = true;
		r->rejoin_at = now;
		r->kind->detach(r);
	}
	next = r->kind->tick(r, now, ret_n);
	r->polling = false;
	if (r->group == NULL) {
		r->kind->destroy(r);
		return CS_ERR_BAD_HANDLE;
	}
	if (*ret_n != 0) {
		cn_linger_worked(&r->linger);
	}
	r->is_unreported = true;
	if (now - r->described_at >= STATUS_INTERVAL || now >= r->group->report.due_at ||
		r->kind->error(r) != CS_OK) {
		report(r, now);
	}
	next = CN_MIN(next, r->detached ? r->rejoin_at : now + CN_REPLICA_REPORT_INTERVAL / 2);
	*ret_n += lost; /* so that the caller polls again at once */
	*ret_sleep = next > now ? next - now : 0;
	return r->kind->error(r);
}

/** As turn(), again and again, until there is an event or it is time to sleep. */
static cs_error_t busy_poll(struct cn_replica_base *r, size_t *ret_n, cn_ns *ret_sleep)
{
	cs_error_t err = CS_OK;

	while (err == CS_OK && *ret_n == 0 &&
		cn_linger_turn(&r->linger, cn_clock_now(), r->busy_poll)) {
		err = turn(r, ret_n, ret_sleep);
	}
	return err;
}

CN_PUBLIC cs_error_t coronet_replica_poll(coronet_group_t group, int timeout_ms, size_t *n)
{
	struct cn_replica_base *r;
	cs_error_t err = find(group, &r);
	size_t n_events = 0;
	cn_ns sleep = 0;

	if (err == CS_OK) {
		err = r->polling ? CS_ERR_BAD_OPERATION : turn(r, &n_events, &sleep);
	}
	if (err == CS_OK && timeout_ms != 0) {
		err = busy_poll(r, &n_events, &sleep);
	}
	/* With no time to sleep, coronet_wait() still arms the descriptor of an event loop. */
	if (err == CS_OK && n_events == 0 && (timeout_ms != 0 || r->group->watched)) {
		cn_ns sleep_ms = sleep / CN_MS(1) + 1;

		err = coronet_wait(group,
			(int)(timeout_ms < 0 ? sleep_ms : CN_MIN((cn_ns)timeout_ms, sleep_ms)));
		if (err == CS_ERR_TIMEOUT || err == CS_ERR_INTERRUPT) {
			err = CS_OK;
		} else if (err == CS_OK || err == CS_ERR_LIBRARY) {
			err = turn(r, &n_events, &sleep);
		}
	}
	if (n != NULL) {
		*n = n_events;
	}
	return err;
}
