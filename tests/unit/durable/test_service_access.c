/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of identities, access rules that differ between replicas, and the administrator's
 * end of a session. With the arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/lib/coronet/service/access_file.h"
#include "tests/unit/durable/service_steps.h"

#include <string.h>

#define ALL_RULES "write gateway\nwrite other\nread auditor\n"
#define SWEEPS(n) ((n)*bed.server_limits.sweep)
/** No session expires in a play. */
#define LONG(...) CONFIG(.session_timeout_ms = 600000, __VA_ARGS__)

static struct cn_access rules[CN_BED_REPLICAS];

static struct cn_sim_port *port_of(const struct cn_bed_replica *r)
{
	return &bed.ports[r - bed.replicas];
}

static void set_rules(const struct cn_bed_replica *r, const char *text)
{
	char why[200];

	assert_true(cn_access_parse(text, strlen(text), &rules[r - bed.replicas], why, sizeof why));
	cn_server_set_access(port_of(r)->server, &rules[r - bed.replicas]);
}

static void set_all_rules(const char *text)
{
	set_rules(a, text);
	set_rules(b, text);
	set_rules(c, text);
}

static void start_as(struct cn_bed_client *client, const char *identity,
	const struct cn_bed_replica *r, struct coronet_client_config config)
{
	cn_bed_client_start(client, r, config);
	memcpy(client->caller.identity.name, identity, strlen(identity));
}

static void connect_as(struct cn_bed_client *client, const char *identity,
	const struct cn_bed_replica *r, struct coronet_client_config config)
{
	start_as(client, identity, r, config);
	cn_bed_serve(MOMENT);
}

/** Three replicas with the same rules, and the gateway X with the session "x" at A. */
static void begin_with_rules(void)
{
	cn_bed_service_open(3);
	a->wants_identities = true;
	start_all();
	set_all_rules(ALL_RULES);
	connect_as(x, "gateway", a, LONG(.name = "x"));
	assert_works(x);
}

static void assert_told(struct cn_bed_client *client, enum cn_service_goodbye why)
{
	assert_int_equal(of(client)->phase, CN_PHASE_ENDED);
	assert_string_equal(of(client)->why, cn_service_verdict_of(why)->text);
}

static void assert_revoked_at(const struct cn_bed_replica *r)
{
	assert_int_equal(APPLIED(r, SESSION_END), 1);
	assert_int_equal(service.cause, CORONET_SESSION_REVOKED);
}

static void crash(struct cn_bed_client *client)
{
	client->polls = false;
	cn_sim_caller_hang_up(&client->caller);
	cn_bed_serve(MOMENT);
}

/* Who gets a session. */

static void rules_refuse_strangers_and_readers(void **state)
{
	(void)state;
	begin_with_rules();
	connect_as(y, "stranger", b, CONFIG(.read_only = true));
	assert_told(y, CN_GOODBYE_UNLISTED);
	connect_as(y, "auditor", b, CONFIG());
	assert_told(y, CN_GOODBYE_READER);
	assert_int_equal(report(b).sessions, 1);
}

static void outage_hides_no_refusal(void **state)
{
	(void)state;
	begin_with_rules();
	c->runs_alone = true;
	cn_bed_cut_off(c, true);
	cn_bed_serve(CN_SEC(2));
	connect_as(y, "auditor", a, CONFIG());
	while (of(y)->phase != CN_PHASE_WAITING || of(y)->lost_address != 2) {
		cn_bed_serve(CN_MS(1));
	}
	assert_string_equal(of(y)->why, cn_service_verdict_of(CN_GOODBYE_NOT_READY)->text);
	assert_int_equal(of(y)->refusal, CS_ERR_ACCESS);
}

static void only_its_identity_resumes_a_session(void **state)
{
	(void)state;
	begin_with_rules();
	connect_as(y, "other", b, LONG(.name = "x", .resume = true));
	assert_told(y, CN_GOODBYE_OTHER_IDENTITY);
	connect_as(y, "", b, LONG(.name = "x", .resume = true));
	assert_told(y, CN_GOODBYE_OTHER_IDENTITY);
	assert_works(x);
	connect_as(y, "gateway", b, LONG(.name = "x", .resume = true));
	assert_works(y);
	assert_told(x, CN_GOODBYE_TAKEN);
}

/** Y has read X's numbers in the log, and attaches with them while X's ATTACH is under way. */
static void copied_numbers_get_no_session(void **state)
{
	(void)state;
	begin_with_rules();
	a->disk_delay = b->disk_delay = c->disk_delay = 2 * MOMENT;
	connect_as(x, "gateway", a, LONG(.name = "x", .resume = true));
	assert_int_equal(of(x)->phase, CN_PHASE_ATTACHING);
	x->polls = false;
	cn_sim_caller_hang_up(&x->caller);
	start_as(y, "other", a, LONG(.name = "x", .resume = true));
	of(y)->attach.client = of(x)->attach.client;
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(of(y)->session, 0);
	assert_told(y, CN_GOODBYE_OTHER_IDENTITY);
}

static void certificate_waits_for_an_absent_voter(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	start_all();
	cn_bed_stop(c);
	cn_bed_stop(a);
	a->wants_identities = true;
	start(a);
	cn_bed_serve(CN_SEC(1));
	set_rules(a, ALL_RULES);
	start_as(x, "gateway", a, CONFIG());
	of(x)->n_addresses = 1;
	cn_bed_serve(MOMENT);
	assert_string_equal(
		of(x)->why, cn_service_verdict_of(CN_GOODBYE_IDENTITIES_NOT_BEGUN)->text);
	start(c);
	cn_bed_serve(CN_SEC(2));
	assert_works(x);
}

/* Revocation. */

static void removed_name_loses_its_sessions(void **state)
{
	(void)state;
	begin_with_rules();
	connect_as(y, "other", a, LONG());
	connect_as(z, "", a, LONG());
	set_rules(a, "write other");
	cn_bed_serve(SWEEPS(2));
	assert_revoked_at(c);
	assert_told(x, CN_GOODBYE_REVOKED);
	assert_works(y);
	assert_works(z);
}

static void absent_client_loses_its_session(void **state)
{
	(void)state;
	begin_with_rules();
	crash(x);
	set_all_rules("read gateway");
	cn_bed_serve(SWEEPS(2));
	assert_revoked_at(c);
}

static void removed_reader_is_disconnected(void **state)
{
	(void)state;
	begin_with_rules();
	connect_as(y, "auditor", b, CONFIG(.read_only = true));
	connect_as(z, "other", b, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), CORONET_FOLLOW_NEW), CS_OK);
	cn_bed_serve(MOMENT);
	set_all_rules("write gateway\nread other");
	assert_works(x);
	assert_int_equal(y->n_writes, 0);
	assert_int_equal(of(z)->n_connections, 1);
	assert_int_equal(port_of(b)->server->n_readers, 1);
	set_all_rules(ALL_RULES);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(y->n_writes, 1);
}

/** The session's end waits for the disks, and the name's rights do not. */
static void removed_writer_is_not_served_meanwhile(void **state)
{
	(void)state;
	begin_with_rules();
	assert_int_equal(cn_service_client_follow(of(x), CORONET_FOLLOW_NEW), CS_OK);
	connect_as(y, "other", a, LONG());
	a->disk_delay = b->disk_delay = c->disk_delay = SWEEPS(3);
	submit(y, REQUEST(0));
	cn_bed_serve(CN_MS(10));
	set_all_rules("write other");
	ask(x, 0);
	submit(x, REQUEST(0));
	cn_bed_serve(SWEEPS(20));
	assert_told(x, CN_GOODBYE_REVOKED);
	assert_int_equal(x->n_answers, 0);
	assert_int_equal(x->n_writes, 0);
	assert_int_equal(x->n_done, 1);
}

static void name_that_returns_in_time_is_served_again(void **state)
{
	(void)state;
	begin_with_rules();
	port_of(a)->server->sweep_at += SWEEPS(2);
	set_rules(a, "write other");
	ask(x, 0);
	submit(x, REQUEST(0));
	cn_bed_serve(MOMENT);
	set_rules(a, ALL_RULES);
	cn_bed_serve(MOMENT);
	assert_int_equal(x->n_answers, 1);
	assert_int_equal(x->n_done, 2);
}

/** Y follows with a timeout of 1 s, and waits for the mending of its name for twice as long. */
static void refuse_follower(void)
{
	connect_as(y, "auditor", b,
		CONFIG(.read_only = true, .session_timeout_ms = 1000, .cert_file = "auditor.pem"));
	assert_int_equal(cn_service_client_follow(of(y), CORONET_FOLLOW_NEW), CS_OK);
	set_rules(a, "write gateway");
	set_rules(b, "write gateway");
}

static void removed_follower_ends(void **state)
{
	(void)state;
	begin_with_rules();
	refuse_follower();
	for (uint32_t seconds = 1; seconds <= 3; seconds++) {
		set_all_rules("write gateway");
		cn_bed_serve(CN_SEC(seconds == 3 ? 3 : 1));
		set_all_rules(ALL_RULES);
		cn_bed_serve(CN_MS(500));
		assert_int_equal(of(y)->error, seconds == 3 ? CS_ERR_ACCESS : CS_OK);
	}
	assert_told(y, CN_GOODBYE_UNLISTED);
}

static void removed_follower_ends_while_a_replica_is_down(void **state)
{
	(void)state;
	begin_with_rules();
	cn_bed_stop(c);
	refuse_follower();
	cn_bed_serve(CN_SEC(4));
	assert_told(y, CN_GOODBYE_UNLISTED);
}

static void one_refusal_in_an_outage_ends_no_follower(void **state)
{
	(void)state;
	begin_with_rules();
	refuse_follower();
	cn_bed_stop(b);
	cn_bed_stop(c);
	cn_bed_serve(CN_SEC(5));
	assert_int_equal(of(y)->error, CS_OK);
}

static void new_name_outlives_older_rules(void **state)
{
	(void)state;
	begin_with_rules();
	set_rules(a, ALL_RULES "write new");
	connect_as(y, "new", a, LONG());
	cn_bed_serve(SWEEPS(2 * CN_SERVER_UNLISTED_SWEEPS));
	assert_works(y);
	cn_bed_stop(a);
	cn_bed_serve(SWEEPS(CN_SERVER_UNLISTED_SWEEPS / 2));
	set_rules(c, ALL_RULES "write new");
	cn_bed_serve(SWEEPS(2 * CN_SERVER_UNLISTED_SWEEPS));
	assert_works(y);
}

static void orphan_is_revoked_at_once(void **state)
{
	(void)state;
	begin_with_rules();
	cn_bed_serve(SWEEPS(2));
	crash(x);
	cn_bed_stop(a);
	set_rules(b, "write other");
	cn_bed_serve(SWEEPS(CN_SERVER_UNLISTED_SWEEPS / 4));
	assert_revoked_at(c);
}

static void name_is_removed_while_all_are_down(void **state)
{
	(void)state;
	begin_with_rules();
	cn_bed_stop(a);
	cn_bed_stop(b);
	cn_bed_stop(c);
	x->polls = false;
	start_all();
	set_all_rules("write other");
	cn_bed_serve(SWEEPS(CN_SERVER_UNLISTED_SWEEPS + 5));
	assert_revoked_at(c);
}

/** The owner dies with the end unwritten, and the client moves to a replica with older rules. */
static void revocation_follows_the_client(void **state)
{
	(void)state;
	begin_with_rules();
	set_rules(a, "write other");
	cn_bed_stop(a);
	cn_bed_serve(CN_SEC(1));
	assert_works(x);
	set_rules(b, "write other");
	set_rules(c, "write other");
	cn_bed_serve(SWEEPS(2));
	assert_revoked_at(c);
}

/* The administrator. */

static void ask_to_end(const struct cn_bed_replica *r, uint64_t session)
{
	const struct cn_session_list_request request = {CN_SESSION_LIST_REQUEST, 1, 1, session};

	cn_server_take_list_request(port_of(r)->server, &request, sizeof request);
	cn_bed_serve(MOMENT);
}

static void any_replica_ends_a_session(void **state)
{
	(void)state;
	begin_with_rules();
	ask_to_end(b, of(x)->session - 1);
	assert_works(x);
	ask_to_end(b, of(x)->session);
	assert_revoked_at(c);
	assert_told(x, CN_GOODBYE_REVOKED);
	ask_to_end(c, of(x)->session);
	assert_int_equal(port_of(c)->n_pages, 1);
	assert_int_equal(port_of(c)->n_rows, 0);
}

static void session_without_identities_expires(void **state)
{
	(void)state;
	begin_service();
	ask_to_end(b, of(x)->session);
	assert_told(x, CN_GOODBYE_EXPIRED);
}

static void replica_that_is_cut_off_lists_nothing(void **state)
{
	(void)state;
	begin_with_rules();
	c->runs_alone = true;
	cn_bed_cut_off(c, true);
	ask_to_end(c, of(x)->session);
	cn_bed_serve(CN_SEC(2));
	assert_int_equal(port_of(c)->n_pages, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(rules_refuse_strangers_and_readers),
		PLAY(outage_hides_no_refusal),
		PLAY(only_its_identity_resumes_a_session),
		PLAY(copied_numbers_get_no_session),
		PLAY(certificate_waits_for_an_absent_voter),
		PLAY(removed_name_loses_its_sessions),
		PLAY(absent_client_loses_its_session),
		PLAY(removed_reader_is_disconnected),
		PLAY(removed_writer_is_not_served_meanwhile),
		PLAY(name_that_returns_in_time_is_served_again),
		PLAY(removed_follower_ends),
		PLAY(removed_follower_ends_while_a_replica_is_down),
		PLAY(one_refusal_in_an_outage_ends_no_follower),
		PLAY(new_name_outlives_older_rules),
		PLAY(orphan_is_revoked_at_once),
		PLAY(name_is_removed_while_all_are_down),
		PLAY(revocation_follows_the_client),
		PLAY(any_replica_ends_a_session),
		PLAY(session_without_identities_expires),
		PLAY(replica_that_is_cut_off_lists_nothing),
	};
	const int status = choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;

	for (size_t i = 0; i < CN_ARRAY_LEN(rules); i++) {
		cn_access_free(&rules[i]);
	}
	return status;
}
