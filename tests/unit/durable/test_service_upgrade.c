/* SPDX-License-Identifier: BSD-3-Clause */
/* Versions of a service's logic, and identities: directed plays. */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/service_steps.h"

#define SESSIONS(r) cn_durable_sessions((r)->d)

static void set_range(struct cn_bed_replica *r, uint32_t min, uint32_t max)
{
	r->config.min_version = min;
	r->config.max_version = max;
}

static void restart(struct cn_bed_replica *r, uint32_t min, uint32_t max)
{
	cn_bed_stop(r);
	set_range(r, min, max);
	start(r);
	cn_bed_serve(CN_SEC(1));
}

static void open_with(uint32_t min, uint32_t max)
{
	cn_bed_service_open(3);
	for (struct cn_bed_replica *r = a; r <= d; r++) {
		set_range(r, min, max);
	}
}

/** A group at version 1 with two writes, whose programs also have version 2. */
static void begin_upgradable(void)
{
	open_with(1, 1);
	start_all();
	write_some(a, 2, 8);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		restart(r, 1, 2);
	}
}

static void order_request(enum cn_durable_change change, uint32_t version)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	cn_bed_inject(
		buf, cn_durable_request_encode(
			     &(struct cn_durable_request){change, version, ++bed.n_starts}, buf));
}

/** @return A's last reply */
static struct cn_upgrade_reply ask_for(enum cn_durable_change change, uint32_t version)
{
	order_request(change, version);
	cn_bed_serve(MOMENT);
	assert_int_equal(bed.upgrade_replies[0].nonce, bed.n_starts);
	return bed.upgrade_replies[0];
}

#define assert_upgrade(version, name) \
	assert_int_equal(ask_for(CN_DURABLE_UPGRADE, version).outcome, CN_UPGRADE_##name)

static void assert_writes_have(uint32_t version)
{
	const uint64_t n_applied = a->n_applied;

	write_some(a, 1, 8);
	assert_int_equal(a->n_applied, n_applied + 1);
	assert_int_equal(a->version, version);
}

static void assert_conflict(
	const struct cn_bed_replica *r, enum cn_version_place place, uint32_t version)
{
	assert_int_equal(cn_durable_error(r->d), CS_ERR_VERSION);
	assert_reason(r, VERSION);
	assert_int_equal(cn_bed_status(r).conflict.place, place);
	assert_int_equal(cn_bed_status(r).conflict.version, version);
}

/* The beginning. */

static void founders_take_the_highest_common_version(void **state)
{
	(void)state;
	open_with(1, 4);
	set_range(b, 2, 3);
	start_all();
	assert_writes_have(3);
}

static void founders_without_a_common_version_end(void **state)
{
	(void)state;
	open_with(1, 1);
	set_range(b, 2, 2);
	start_all();
	assert_conflict(a, CN_VERSION_OF_FOUNDER, 1);
	assert_conflict(b, CN_VERSION_OF_FOUNDER, 1);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
		set_range(r, 2, 2);
	}
	start_all();
	assert_writes_have(2);
}

/** The founders have elected once, but C had no sessions then, and is now gone. */
static void first_version_waits_for_all_founders(void **state)
{
	(void)state;
	open_with(1, 1);
	set_range(c, 0, 0);
	c->config.service = false;
	start_all();
	cn_bed_stop(c);
	cn_bed_serve(CN_SEC(1));
	assert_reason(a, NEW_GROUP);
	assert_int_equal(cn_durable_write(a->d, "", 0, NULL), CS_ERR_TRY_AGAIN);
	assert_int_equal(request(CN_DURABLE_REMOVE, 3), CN_DURABLE_DONE);
	cn_bed_serve(CN_SEC(1));
	assert_writes_have(1);
}

static void created_group_has_its_founders_version(void **state)
{
	(void)state;
	open_with(2, 3);
	cn_bed_create(a, 1);
	start(a);
	cn_bed_serve(CN_SEC(1));
	assert_writes_have(3);
	restart(a, 3, 3);
	restart(b, 3, 4);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	assert_int_equal(SESSIONS(b)->version, 3);
}

static void group_without_versions_keeps_the_old_formats(void **state)
{
	struct cn_buffer image = {0};

	(void)state;
	open_with(0, 0);
	start_all();
	restart(a, 0, 1);
	assert_upgrade(0, LACKING);
	restart(a, 0, 0);
	assert_upgrade(0, DONE);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	assert_int_equal(a->d->log.snapshot.flags, CN_SNAPSHOT_SERVICE);
	assert_int_equal(cn_durable_save_sessions(a->d, &image), CS_OK);
	assert_int_equal(image.data[0], 1);
	cn_buffer_free(&image);
}

/** A founder's proposal from before it had any entry arrives much later. */
static void late_founder_raises_nothing(void **state)
{
	struct cn_durable_msg m = {
		.propose = {.upgrade.flags = CN_UPGRADE_BEGINS | CN_UPGRADE_HIGHEST}};

	(void)state;
	begin_upgradable();
	m.header = cn_durable_header(a->d, CN_DURABLE_PROPOSE_UPGRADE);
	m.propose.epoch = a->d->election.highest + 1;
	assert_true(a->d->host.send(
		a->d->host.env, &m, cn_durable_wire_head_len(m.header.kind), NULL, 0));
	cn_bed_serve(CN_SEC(1));
	assert_writes_have(1);
}

static void malformed_plan_is_refused(void **state)
{
	static const struct cn_upgrade_plan plans[] = {{.from = 2, .to = 1}, {.flags = 8}};
	struct cn_durable_msg m = {0};

	(void)state;
	begin_upgradable();
	for (uint32_t i = 0; i < CN_ARRAY_LEN(plans); i++) {
		m.header = cn_durable_header(a->d, CN_DURABLE_PROPOSE_UPGRADE);
		m.propose.epoch = a->d->election.highest + 1;
		m.propose.upgrade = plans[i];
		cn_bed_inject(&m, cn_durable_wire_head_len(m.header.kind));
		cn_bed_serve(MOMENT);
		assert_int_equal(b->d->n_refused, i + 1);
	}
}

/* Upgrades. */

static void old_writes_keep_their_version(void **state)
{
	(void)state;
	begin_upgradable();
	assert_int_equal(a->version, 1);
	assert_writes_have(1);
	assert_upgrade(2, DONE);
	assert_writes_have(2);
	assert_upgrade(1, DONE);
	assert_upgrade(0, DONE);
	assert_writes_have(2);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).version, 2);
	restart(a, 1, 3);
	connect_to(y, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), 1), CS_OK);
	cn_bed_serve(MOMENT);
	assert_int_equal(y->versions, 11122);
}

static void upgrade_needs_every_voters_range(void **state)
{
	(void)state;
	begin_upgradable();
	restart(c, 1, 1);
	c->disk_delay = CN_MS(5); /* its answer comes behind the majority's */
	for (uint32_t version = 0; version <= 2; version += 2) {
		assert_upgrade(version, LACKING);
		assert_int_equal(bed.upgrade_replies[0].id, 3);
		assert_int_equal(bed.upgrade_replies[0].range.max, 1);
	}
	assert_writes_have(1);
	assert_reason(c, NONE);
}

static void upgrade_waits_for_an_absent_voter(void **state)
{
	(void)state;
	begin_upgradable();
	cn_bed_stop(c);
	assert_upgrade(2, ABSENT);
	assert_writes_have(1);
	restart(c, 1, 1);
	assert_int_equal(bed.upgrade_replies[0].outcome, CN_UPGRADE_LACKING);
	assert_writes_have(1);
}

static void voter_is_rolled_back_during_the_election(void **state)
{
	(void)state;
	begin_upgradable();
	c->disk_delay = CN_MS(100);
	assert_upgrade(2, UNDER_WAY);
	assert_true(a->d->election.upgrades && !cn_durable_in_epoch(a->d));
	c->disk_delay = 0;
	restart(c, 1, 1);
	assert_writes_have(1);
	assert_reason(c, NONE);
}

static void hung_voter_stops_the_group_only_once(void **state)
{
	uint64_t n_elections;

	(void)state;
	begin_upgradable();
	c->hangs = true;
	order_request(CN_DURABLE_UPGRADE, 2);
	cn_bed_serve(CN_SEC(2));
	n_elections = cn_bed_status(a).counters.elections;
	assert_upgrade(2, ABSENT);
	assert_writes_have(1);
	assert_int_equal(cn_bed_status(a).counters.elections, n_elections);
}

static void old_follower_ends_at_the_upgrade(void **state)
{
	(void)state;
	open_with(0, 0);
	start_all();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		restart(r, 0, 1);
	}
	connect_to(y, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), 1), CS_OK);
	((struct cn_service_frame *)(void *)of(y)->output.data)->number = 0;
	assert_writes_have(0);
	cn_bed_serve(MOMENT);
	assert_upgrade(1, DONE);
	assert_writes_have(1);
	cn_bed_serve(MOMENT);
	assert_int_equal(y->n_writes, 1);
	assert_int_equal(of(y)->error, CS_ERR_MESSAGE_ERROR);
}

/* Programs that lack a version. */

static void old_program_ends_before_the_new_rules(void **state)
{
	(void)state;
	begin_upgradable();
	assert_upgrade(2, DONE);
	assert_writes_have(2);
	restart(c, 1, 1);
	assert_conflict(c, CN_VERSION_OF_GROUP, 2);
	assert_int_equal(c->n_applied, 2);
	restart(c, 1, 2);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	restart(c, 1, 1);
	assert_conflict(c, CN_VERSION_OF_SNAPSHOT, 2);
	assert_int_equal(c->n_restores, 0);
}

static void old_program_takes_no_new_snapshot(void **state)
{
	(void)state;
	begin_upgradable();
	assert_upgrade(2, DONE);
	write_some(a, 100, 4000);
	restart(d, 1, 1);
	assert_conflict(d, CN_VERSION_OF_GROUP, 2);
	assert_int_equal(d->n_restores + d->d->log.snapshot.point.index, 0);
}

static void snapshot_lets_old_rules_go(void **state)
{
	(void)state;
	begin_upgradable();
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).version, 1);
	restart(c, 2, 2);
	assert_conflict(c, CN_VERSION_OF_SNAPSHOT, 1);
	restart(c, 1, 2);
	assert_upgrade(2, DONE);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).version, 2);
	restart(a, 2, 2);
	assert_writes_have(2);
	assert_int_equal(a->n_applied, 3);
}

static void own_state_without_a_write_outlives_the_request(void **state)
{
	(void)state;
	open_with(0, 0);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->config.service = false;
		r->config.own_state = true;
	}
	start_all();
	assert_upgrade(1, NO_SESSIONS);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	start_all();
	assert_writes_have(0);
}

static void new_program_ends_at_its_own_old_log(void **state)
{
	(void)state;
	begin_upgradable();
	assert_upgrade(2, DONE);
	restart(c, 2, 2);
	assert_conflict(c, CN_VERSION_OF_LOG, 1);
	assert_int_equal(c->n_applied, 0);
}

static void older_backup_passes_through_both_versions(void **state)
{
	struct cn_simfs *backup;

	(void)state;
	begin_upgradable();
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).version, 1);
	cn_bed_stop(c);
	backup = cn_bed_back_up(c);
	restart(c, 1, 2);
	assert_upgrade(2, DONE);
	assert_writes_have(2);
	cn_bed_restore(c, backup);
	restart(c, 1, 2);
	assert_int_equal(c->n_applied, 3);
	assert_int_equal(c->version, 2);
}

static void empty_replica_needs_no_old_rules(void **state)
{
	(void)state;
	begin_upgradable();
	restart(d, 2, 2);
	assert_conflict(d, CN_VERSION_OF_GROUP, 1);
	assert_upgrade(2, DONE);
	wipe(d);
	restart(d, 2, 2);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_DONE);
	assert_int_equal(d->n_applied, 2);
}

/** D has logged everything, but has no state that would tell it the group's version. */
static void add_waits_for_the_check_of_the_range(void **state)
{
	(void)state;
	begin_upgradable();
	write_some(a, 100, 4000);
	assert_upgrade(2, DONE);
	d->rejects_always = true;
	restart(d, 1, 2);
	assert_int_equal(cn_bed_status(d).base.logged, cn_bed_status(a).base.logged);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_CATCHING_UP);
}

/** Only a range without version 0 can be wrong for such a group. */
static void add_does_not_wait_in_a_group_without_versions(void **state)
{
	(void)state;
	open_with(0, 0);
	start_all();
	write_some(a, 100, 4000);
	d->rejects_always = true;
	restart(d, 1, 2);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_CATCHING_UP);
	restart(d, 0, 0);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_DONE);
}

static void recovery_keeps_the_version(void **state)
{
	(void)state;
	begin_upgradable();
	assert_upgrade(2, DONE);
	write_some(a, 100, 4000);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	cn_bed_recover(a, UINT32_MAX);
	restart(a, 2, 3);
	assert_writes_have(2);
}

static void own_state_keeps_the_version(void **state)
{
	struct cn_buffer image = {0};

	(void)state;
	open_with(1, 2);
	a->config.own_state = true;
	start_all();
	assert_writes_have(2);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_UNDER_WAY);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_UNSTORED);
	assert_int_equal(cn_durable_save_sessions(a->d, &image), CS_OK);
	a->config.state_index = cn_bed_status(a).base.index;
	a->config.sessions = image.data;
	a->config.sessions_len = image.len;
	assert_int_equal(cn_durable_stored(a->d, a->config.state_index), CS_OK);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	restart(a, 1, 1);
	assert_conflict(a, CN_VERSION_OF_GROUP, 2);
	restart(a, 2, 3);
	assert_writes_have(2);
	cn_buffer_free(&image);
}

/* New rules without a version. */

#define assert_verdict(r, name) \
	assert_int_equal(cn_bed_status(r).replies.verdict, CN_REPLIES_##name)

/** Writes so many entries without a reply or a timer. */
static void write_many(uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(cn_durable_write(a->d, "", 0, NULL), CS_OK);
		if (i % 100 == 0) {
			cn_bed_run(0);
		}
	}
	cn_bed_serve(MOMENT);
}

static void odd_replica_is_named_until_it_is_put_back(void **state)
{
	(void)state;
	begin_service();
	cn_bed_serve(CN_SEC(2));
	assert_verdict(c, UNCOMPARED);
	submit(x, REQUEST(.delay = CN_SEC(60)));
	cn_bed_serve(CN_SEC(2));
	assert_verdict(c, AGREE);
	c->odd_timer = 1;
	restart(c, 0, 0);
	assert_verdict(c, DIFFER);
	assert_int_equal(cn_bed_status(c).warning, CN_WARNING_DIFFERS);
	assert_verdict(a, AGREE);
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(2));
	assert_verdict(c, DIFFER);
	c->odd_timer = 0;
	restart(c, 0, 0);
	assert_verdict(b, AGREE);
	assert_verdict(c, AGREE);
}

/** The one request lies far behind the start of A and B, and far before the end of the log. */
static void difference_in_a_long_replay_is_found(void **state)
{
	(void)state;
	begin_service();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->d->host.limits.log_min = UINT32_MAX;
	}
	write_many(2 * CN_SPAN_LEN);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	write_many(CN_SPAN_LEN);
	assert_works(x);
	write_many(2 * CN_SPANS_RECENT);
	c->odd_reply = 1;
	restart(c, 0, 0);
	assert_verdict(c, DIFFER);
	assert_int_equal(cn_bed_status(c).replies.first, 3 * CN_SPAN_LEN + 1);
}

static void all_differ_and_nobody_is_named(void **state)
{
	(void)state;
	begin_service();
	b->odd_reply = 1;
	c->odd_reply = 2;
	assert_works(x);
	cn_bed_serve(CN_SEC(2));
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		assert_verdict(r, UNDECIDED);
		assert_int_equal(cn_bed_status(r).warning, CN_WARNING_NONE);
	}
}

/** B's last report says that B agrees with C. Only C has since found that they differ. */
static void outdated_agreement_makes_no_majority(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	cn_bed_serve(CN_SEC(2));
	assert_verdict(a, AGREE);
	b->odd_reply = 1;
	c->odd_reply = 2;
	a->report_at = b->report_at = c->report_at = CN_NEVER;
	assert_works(x);
	b->report_at = 0;
	c->defers = a->defers = true;
	cn_bed_serve(CN_MS(5));
	cn_bed_stop(b);
	c->defers = a->defers = false;
	cn_bed_serve(CN_SEC(2));
	assert_verdict(a, UNDECIDED);
	assert_verdict(c, UNDECIDED);
}

static void difference_waits_for_the_voter_that_would_decide(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	cn_bed_stop(b);
	c->odd_reply = 1;
	restart(c, 0, 0);
	assert_verdict(c, PENDING);
	cn_bed_serve(CN_SEC(6));
	assert_verdict(c, UNDECIDED);
}

static void loading_replica_is_pending(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	c->rejects_always = true;
	restart(c, 0, 0);
	cn_bed_serve(CN_SEC(6));
	assert_verdict(c, PENDING);
}

static void replica_without_a_replay_is_compared_later(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	c->odd_reply = 1;
	restart(c, 0, 0);
	assert_verdict(c, UNCOMPARED);
	assert_works(x);
	cn_bed_serve(CN_SEC(2));
	assert_verdict(c, DIFFER);
}

/** Under load, the first request comes just behind the comparison of an empty replay. */
static void first_reply_behind_a_snapshot_is_compared_at_once(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	c->odd_reply = 1;
	restart(c, 0, 0);
	a->report_at = b->report_at = c->report_at = CN_NEVER;
	assert_works(x);
	assert_verdict(c, DIFFER);
}

static void new_process_waits_for_the_hashes_only_so_long(void **state)
{
	(void)state;
	begin_service();
	bed.loses_reports = true;
	restart(c, 0, 0);
	assert_verdict(c, PENDING);
	cn_bed_serve(CN_SEC(5));
	assert_verdict(c, UNCOMPARED);
}

/* Identities. */

static cs_error_t attach_as(const char *identity, uint64_t client, bool resume)
{
	struct cn_service_claim claim = {.attach = {.client = client,
						 .attempt = ++bed.n_starts,
						 .seen = UINT64_MAX,
						 .timeout_ms = 60000,
						 .resume = resume,
						 .name = "s"}};
	cs_error_t err;

	memcpy(claim.identity.name, identity, strlen(identity));
	err = cn_durable_write_op(
		a->d, &(struct cn_service_op){.kind = CN_OP_ATTACH}, &claim, sizeof claim);
	cn_bed_serve(MOMENT);
	return err;
}

static void identities_wait_for_all_voters(void **state)
{
	(void)state;
	open_with(0, 0);
	start_all();
	cn_bed_stop(c);
	a->wants_identities = true;
	restart(a, 0, 0);
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(attach_as("gateway", 1, false), CS_ERR_NOT_SUPPORTED);
	assert_false(cn_sessions_has_identities(SESSIONS(a)));
	restart(c, 0, 0);
	assert_true(cn_sessions_has_identities(SESSIONS(c)));
	assert_writes_have(0);
}

static void session_keeps_its_identity(void **state)
{
	struct cn_service_op end = {.kind = CN_OP_END, .cause = CORONET_SESSION_REVOKED};

	(void)state;
	open_with(0, 0);
	a->wants_identities = true;
	start_all();
	assert_int_equal(attach_as("gateway", 1, false), CS_OK);
	assert_int_equal(ask_for(CN_DURABLE_SNAPSHOT, 0).outcome, CN_UPGRADE_DONE);
	restart(b, 0, 0);
	assert_string_equal(cn_sessions_at(SESSIONS(b), 0)->identity.name, "gateway");
	assert_int_equal(attach_as("other", 1, false), CS_OK);
	assert_int_equal(attach_as("other", 2, true), CS_OK);
	assert_int_equal(attach_as("", 2, true), CS_OK);
	end.session = cn_sessions_at(SESSIONS(b), 0)->state.id;
	assert_int_equal(cn_sessions_at(SESSIONS(b), 0)->state.attachment, end.session);
	assert_int_equal(attach_as("gateway", 2, true), CS_OK);
	assert_int_equal(cn_sessions_at(SESSIONS(b), 0)->state.attach.client, 2);
	assert_int_equal(cn_durable_write_op(c->d, &end, NULL, 0), CS_OK);
	cn_bed_serve(MOMENT);
	assert_int_equal(cn_sessions_count(SESSIONS(b)), 0);
	assert_int_equal(service.cause, CORONET_SESSION_REVOKED);
}

/* A claim by name finds the newest session, so a rename would deny the name's owner its resume. */
static void session_keeps_its_name(void **state)
{
	struct cn_service_claim claim = {
		.attach = {.client = 2, .attempt = 1, .timeout_ms = 60000}, .identity = {"other"}};
	struct cn_service_op op = {.kind = CN_OP_ATTACH};

	(void)state;
	open_with(0, 0);
	a->wants_identities = true;
	start_all();
	assert_int_equal(attach_as("gateway", 1, false), CS_OK);
	assert_int_equal(cn_durable_write_op(a->d, &op, &claim, sizeof claim), CS_OK);
	cn_bed_serve(MOMENT);
	op.session = cn_sessions_at(SESSIONS(b), 1)->state.id;
	claim.attach.attempt++;
	claim.attach.name[0] = 's';
	assert_int_equal(cn_durable_write_op(a->d, &op, &claim, sizeof claim), CS_OK);
	assert_int_equal(attach_as("gateway", 3, true), CS_OK);
	assert_int_equal(cn_sessions_at(SESSIONS(b), 1)->state.attach.attempt, 2);
	assert_int_equal(cn_sessions_at(SESSIONS(b), 0)->state.attach.client, 3);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(founders_take_the_highest_common_version),
		PLAY(founders_without_a_common_version_end),
		PLAY(first_version_waits_for_all_founders),
		PLAY(created_group_has_its_founders_version),
		PLAY(group_without_versions_keeps_the_old_formats),
		PLAY(late_founder_raises_nothing),
		PLAY(malformed_plan_is_refused),
		PLAY(old_writes_keep_their_version),
		PLAY(upgrade_needs_every_voters_range),
		PLAY(upgrade_waits_for_an_absent_voter),
		PLAY(voter_is_rolled_back_during_the_election),
		PLAY(hung_voter_stops_the_group_only_once),
		PLAY(old_follower_ends_at_the_upgrade),
		PLAY(old_program_ends_before_the_new_rules),
		PLAY(old_program_takes_no_new_snapshot),
		PLAY(snapshot_lets_old_rules_go),
		PLAY(own_state_without_a_write_outlives_the_request),
		PLAY(new_program_ends_at_its_own_old_log),
		PLAY(older_backup_passes_through_both_versions),
		PLAY(empty_replica_needs_no_old_rules),
		PLAY(add_waits_for_the_check_of_the_range),
		PLAY(add_does_not_wait_in_a_group_without_versions),
		PLAY(recovery_keeps_the_version),
		PLAY(own_state_keeps_the_version),
		PLAY(odd_replica_is_named_until_it_is_put_back),
		PLAY(difference_in_a_long_replay_is_found),
		PLAY(all_differ_and_nobody_is_named),
		PLAY(outdated_agreement_makes_no_majority),
		PLAY(difference_waits_for_the_voter_that_would_decide),
		PLAY(loading_replica_is_pending),
		PLAY(replica_without_a_replay_is_compared_later),
		PLAY(first_reply_behind_a_snapshot_is_compared_at_once),
		PLAY(new_process_waits_for_the_hashes_only_so_long),
		PLAY(identities_wait_for_all_voters),
		PLAY(session_keeps_its_identity),
		PLAY(session_keeps_its_name),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
