/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The key change of node 1 in a ring of three. The test plays the poll thread and the members.
 */
#include "controlplane/host/rekey/rekey.h"
#include "controlplane/log/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const uint32_t members[] = {1, 2, 3};
static struct cn_rekey r;
static cn_ns now;
static bool queue_full;
static uint32_t n_announced, n_switched, n_warnings;
static uint64_t announced;
static char warning[512];

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	va_list ap;

	(void)subsys;
	if (priority == LOG_WARNING) {
		va_start(ap, fmt);
		(void)vsnprintf(warning, sizeof(warning), fmt, ap);
		va_end(ap);
		n_warnings++;
	}
}

static void request(void *env, struct cn_keyring_request *req)
{
	(void)env;
	cn_keyring_serve(req);
}

static bool announce(void *env, uint64_t key_id)
{
	(void)env;
	announced = key_id;
	n_announced += !queue_full;
	return !queue_full;
}

static void switched(void *env)
{
	(void)env;
	n_switched++;
}

/* Key 0 is clear traffic. */
static const struct cn_conf_key *key(uint8_t number)
{
	static struct cn_conf_key k;

	k = (struct cn_conf_key){.hash = number != 0 ? CN_HASH_SHA256 : CN_HASH_NONE, .len = 128};
	memset(k.bytes, number, k.len);
	return &k;
}

static uint64_t id_of(uint8_t number)
{
	const struct cn_conf_key *k = key(number);
	struct cn_crypto_key *made = NULL;
	uint64_t id;

	assert_true(number == 0 || cn_crypto_key_alloc(0, k->hash, k->bytes, k->len, &made) == 0);
	id = cn_crypto_key_id(made);
	cn_crypto_key_free(made);
	return id;
}

static void run_for(cn_ns span)
{
	for (cn_ns until = now + span; now <= until; now += CN_MS(10)) {
		for (cn_rekey_poll(&r, members, 3, now); r.busy;
			cn_rekey_poll(&r, members, 3, now)) {
			cn_rekey_served(&r, now);
		}
		assert_true(r.at > now);
	}
}

static void reload(uint8_t number)
{
	cn_rekey_reloading(&r);
	assert_int_equal(cn_rekey_offer(&r, key(number)), 0);
	run_for(0);
}

static void hear(uint32_t node, uint8_t number)
{
	cn_rekey_heard(&r,
		&(struct cn_key_phase){.node = node, .has_key_id = true, .key_id = id_of(number)});
	run_for(0);
}

static void assert_state(uint8_t sends, enum cn_keyring_phase phase)
{
	assert_int_equal(cn_crypto_key_id(r.ring->send), id_of(sends));
	assert_int_equal(cn_crypto_key_id(r.sealer), id_of(sends));
	assert_int_equal(r.ring->phase, phase);
}

static int setup(void **state)
{
	static const struct cn_rekey_ops ops = {request, announce, switched};

	(void)state;
	r = (struct cn_rekey){.ops = &ops, .me = 1};
	n_announced = n_switched = n_warnings = 0;
	queue_full = false;
	return cn_rekey_init(&r, key(1));
}

static int teardown(void **state)
{
	(void)state;
	cn_rekey_fini(&r);
	return 0;
}

static void rekey__same_key__nothing(void **state)
{
	(void)state;
	reload(1);
	assert_state(1, CN_KEYRING_STEADY);
	assert_int_equal(n_announced, 0);
}

static void rekey__new_key_off_and_on__switches_when_all_have_it_and_retires_later(void **state)
{
	static const uint8_t keys[] = {1, 2, 0, 3};

	(void)state;
	for (size_t i = 1; i < sizeof(keys); i++) {
		reload(keys[i]);
		assert_int_equal(announced, id_of(keys[i]));
		hear(2, keys[i]);
		assert_state(keys[i - 1], CN_KEYRING_INSTALLED);
		hear(3, keys[i]);
		run_for(CN_REKEY_GRACE - CN_MS(100));
		assert_state(keys[i], CN_KEYRING_SWITCHED);
		run_for(CN_MS(200));
		assert_state(keys[i], CN_KEYRING_STEADY);
	}
	assert_int_equal(n_switched, 3);
	assert_int_equal(n_announced, 3);
	assert_int_equal(n_warnings, 0);
}

static void rekey__member_lacks_the_key__stays_and_names_it_until_a_reload_mends_it(void **state)
{
	(void)state;
	reload(2);
	hear(2, 2);
	run_for(CN_SEC(30));
	assert_int_equal(n_warnings, 1);
	assert_non_null(strstr(warning, "node 3 has not read a new key"));
	hear(3, 9);
	run_for(CN_SEC(60));
	assert_non_null(strstr(warning, "node 3 has read another key"));
	assert_int_equal(r.waits_for, 3);
	assert_state(1, CN_KEYRING_INSTALLED);
	reload(2);
	assert_int_equal(n_announced, 2);
	hear(3, 2);
	assert_state(1, CN_KEYRING_INSTALLED); /* node 2 may have read another file meanwhile */
	hear(2, 2);
	assert_state(2, CN_KEYRING_SWITCHED);
	assert_int_equal(r.waits_for, 0);
}

static void rekey__old_key_restored__the_new_one_is_dropped(void **state)
{
	(void)state;
	reload(2);
	reload(1);
	assert_state(1, CN_KEYRING_STEADY);
	assert_int_equal(n_switched, 0);
}

static void rekey__third_key_during_the_grace__replaces_the_first(void **state)
{
	(void)state;
	reload(2);
	hear(2, 2);
	hear(3, 2);
	reload(3);
	assert_state(2, CN_KEYRING_INSTALLED);
	assert_int_equal(cn_crypto_key_id(r.ring->other), id_of(3));
}

static void rekey__corosync_sends_before_our_file_is_read__switches_at_once(void **state)
{
	(void)state;
	cn_rekey_reloading(&r);
	cn_rekey_heard(&r, &(struct cn_key_phase){.node = 2, .sends = true});
	assert_int_equal(cn_rekey_offer(&r, key(0)), 0);
	run_for(0);
	assert_state(0, CN_KEYRING_SWITCHED);
}

static void rekey__poll_thread_follows_a_packet__noticed(void **state)
{
	(void)state;
	reload(2);
	cn_keyring_switch(r.ring);
	run_for(CN_MS(200));
	assert_state(2, CN_KEYRING_SWITCHED);
	assert_int_equal(n_switched, 1);
}

static void rekey__queue_full__announces_later(void **state)
{
	(void)state;
	queue_full = true;
	reload(2);
	queue_full = false;
	run_for(CN_SEC(1));
	assert_int_equal(n_announced, 1);
}

static void rekey__transport_renews_its_epoch__watcher_follows_once(void **state)
{
	uint64_t before = r.epoch;

	(void)state;
	cn_keyring_renew(r.ring);
	run_for(CN_SEC(1));
	assert_int_not_equal(r.epoch, before);
	assert_int_equal(r.epoch, r.ring->epoch);
	assert_int_equal(n_switched, 1);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(rekey__same_key__nothing),
		TEST(rekey__new_key_off_and_on__switches_when_all_have_it_and_retires_later),
		TEST(rekey__member_lacks_the_key__stays_and_names_it_until_a_reload_mends_it),
		TEST(rekey__old_key_restored__the_new_one_is_dropped),
		TEST(rekey__third_key_during_the_grace__replaces_the_first),
		TEST(rekey__corosync_sends_before_our_file_is_read__switches_at_once),
		TEST(rekey__poll_thread_follows_a_packet__noticed),
		TEST(rekey__queue_full__announces_later),
		TEST(rekey__transport_renews_its_epoch__watcher_follows_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
