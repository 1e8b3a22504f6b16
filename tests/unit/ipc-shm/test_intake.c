/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of a client: looking ahead, sending behind, and a client that changes what was
 * looked at.
 */
#include "ipc-shm/server/intake.h"

#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/desk_state.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_fake_service svc;
static struct cn_fake_client f;
static uint32_t budget;
/** The scan only asks it whether a client is registered for markers. */
static struct cn_desk desk;

/* What a service asks for, without a desk. */
static uint32_t replied;
static void reply(struct cn_client *c, uint32_t error, const void *data, uint32_t len)
{
	(void)c;
	(void)error;
	(void)data;
	(void)len;
	replied++;
}

static const struct cn_client_api api = {.size = sizeof api, .reply = reply};

static int setup(void **state)
{
	(void)state;
	svc = (struct cn_fake_service){.api = &api};
	cn_fake_client_open(&f, 1ull << 32, CN_SERVICE_CPG);
	f.c->ops = &cn_fake_service_ops;
	f.c->svc = &svc;
	f.c->desk = &desk;
	cn_list_init(&desk.markers.registered);
	cn_list_init(&desk.markers.left_out);
	cn_intake_init(f.c);
	budget = 100;
	replied = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_fake_client_close(&f);
	return 0;
}

static uint64_t free_room(void)
{
	return cn_spsc_var_room(&f.prod);
}

static void scan__nothing__nothing(void **state)
{
	(void)state;
	assert_false(cn_intake_more(f.c));
	assert_int_equal(cn_intake_scan(f.c, 10), 0);
}

static void scan__only_done__room_is_given_back_at_once(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 5; i++) {
		assert_true(cn_fake_client_put(&f, CN_FAKE_DONE, "abc", 3));
	}
	assert_true(cn_intake_more(f.c));
	assert_int_equal(cn_intake_scan(f.c, 3), 3);
	assert_int_equal(cn_intake_scan(f.c, 10), 2);
	assert_int_equal(cn_intake_backlog(f.c), 0);
	assert_int_equal(free_room(), CN_SHARED_RING);
}

static void first__done_between_messages__passed_over(void **state)
{
	(void)state;
	struct cn_spsc_var_rec rec = {0};
	unsigned sent = 0;

	for (unsigned i = 0; i < 30; i++) {
		uint16_t type = i % 3 == 0   ? CN_FAKE_SEND
				: i % 3 == 1 ? CN_FAKE_REPLY
					     : CN_FAKE_DONE;
		assert_true(cn_fake_client_put(&f, type, &i, sizeof i));
	}
	assert_int_equal(cn_intake_scan(f.c, 100), 30);
	assert_int_equal(replied, 10); /* ahead of what waits */
	while (cn_intake_first(f.c, &budget, &rec) == 1) {
		unsigned n;
		memcpy(&n, rec.data, sizeof n);
		assert_int_equal(n, sent * 3);
		cn_intake_pass(f.c, &rec);
		sent++;
	}
	assert_int_equal(sent, 10);
	assert_int_equal(budget, 100 - 20);
	assert_int_equal(cn_intake_backlog(f.c), 0);
	cn_intake_release(f.c);
	assert_int_equal(free_room(), CN_SHARED_RING);
}

static void first__budget_used_up__later(void **state)
{
	(void)state;
	struct cn_spsc_var_rec rec = {0};

	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "", 0));
	for (unsigned i = 0; i < 10; i++) {
		assert_true(cn_fake_client_put(&f, CN_FAKE_DONE, "", 0));
	}
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "x", 1));
	assert_int_equal(cn_intake_scan(f.c, 100), 12);
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), 1);
	cn_intake_pass(f.c, &rec);
	budget = 4;
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), 0);
	assert_int_equal(budget, 0);
	budget = 100;
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), 1);
	assert_int_equal(rec.len, 1);
}

static void scan__wait__asked_again_until_it_goes(void **state)
{
	(void)state;
	svc.wait = true;
	assert_true(cn_fake_client_put(&f, CN_FAKE_WAIT, "w", 1));
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "s", 1));
	assert_int_equal(cn_intake_scan(f.c, 10), 0);
	assert_true(f.c->waiting);
	assert_false(cn_intake_more(f.c)); /* no reason to stay awake */
	assert_int_equal(cn_intake_scan(f.c, 10), 0);
	svc.wait = false;
	assert_int_equal(cn_intake_scan(f.c, 10), 2);
	assert_false(f.c->waiting);
}

static void scan__malformed__eproto(void **state)
{
	(void)state;
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "s", 1));
	assert_true(cn_fake_client_put(&f, CN_FAKE_BAD, "b", 1));
	assert_int_equal(cn_intake_scan(f.c, 10), -EPROTO);
	assert_int_equal(cn_intake_backlog(f.c), CN_SPSC_VAR_BYTES(1));
}

static void scan__index_lies__eproto_and_heard_of(void **state)
{
	(void)state;
	f.c->shared->submit.published = 4;
	assert_true(cn_intake_more(f.c));
	assert_int_equal(cn_intake_scan(f.c, 10), -EPROTO);
}

static void first__record_grew_after_the_look__eproto(void **state)
{
	(void)state;
	struct cn_spsc_var_rec rec = {0};
	struct cn_spsc_var_hdr hdr = {.len = 100, .type = CN_FAKE_SEND};

	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "12345678", 8));
	assert_int_equal(cn_intake_scan(f.c, 10), 1);
	for (unsigned i = 0; i < 20; i++) {
		assert_true(cn_fake_client_put(&f, CN_FAKE_DONE, "12345678", 8));
	}
	memcpy(f.prod.data, &hdr, sizeof hdr);
	assert_false(!cn_intake_more(f.c));
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), -EPROTO);
}

static void first__message_hidden_in_the_record_before_it__eproto(void **state)
{
	(void)state;
	struct cn_spsc_var_rec rec = {0};
	struct cn_spsc_var_hdr hdr = {.len = CN_SPSC_VAR_BYTES(8) + 8, .type = CN_FAKE_DONE};

	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "12345678", 8));
	assert_true(cn_fake_client_put(&f, CN_FAKE_DONE, "12345678", 8));
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "12345678", 8));
	assert_int_equal(cn_intake_scan(f.c, 10), 3);
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), 1);
	cn_intake_pass(f.c, &rec);
	memcpy((uint8_t *)f.prod.data + CN_SPSC_VAR_BYTES(8), &hdr, sizeof hdr);
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), -EPROTO);
}

static void first__more_messages_than_were_taken__eproto(void **state)
{
	(void)state;
	struct cn_spsc_var_rec rec = {0};
	struct cn_spsc_var_hdr hdr = {.len = 0, .type = CN_FAKE_SEND};

	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "\0\0\0\0\0\0\0", 8));
	assert_int_equal(cn_intake_scan(f.c, 10), 1);
	memcpy(f.prod.data, &hdr, sizeof hdr);
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), 1);
	cn_intake_pass(f.c, &rec);
	assert_int_equal(cn_intake_first(f.c, &budget, &rec), -EPROTO);
}

static void scan__stop__nothing_behind_it_is_looked_at(void **state)
{
	(void)state;
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "s", 1));
	f.c->stop = cn_spsc_var_pending(&f.c->submit, 0);
	assert_true(cn_fake_client_put(&f, CN_FAKE_SEND, "t", 1));
	assert_int_equal(cn_intake_scan(f.c, 10), 1);
	assert_false(cn_intake_more(f.c));
	assert_int_equal(cn_intake_scan(f.c, 10), 0);
}

static void pass__many_bytes__room_comes_back_before_the_end(void **state)
{
	(void)state;
	static uint8_t block[20000];
	struct cn_spsc_var_rec rec = {0};
	unsigned n = 0;

	while (cn_fake_client_put(&f, CN_FAKE_SEND, block, sizeof block)) {
		n++;
	}
	assert_int_equal(cn_intake_scan(f.c, 1000), n);
	for (unsigned i = 0; i < 4; i++) {
		assert_int_equal(cn_intake_first(f.c, &budget, &rec), 1);
		cn_intake_pass(f.c, &rec);
	}
	assert_true(free_room() >= 4 * sizeof block);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(scan__nothing__nothing),
		T(scan__only_done__room_is_given_back_at_once),
		T(first__done_between_messages__passed_over),
		T(first__budget_used_up__later),
		T(scan__wait__asked_again_until_it_goes),
		T(scan__malformed__eproto),
		T(scan__index_lies__eproto_and_heard_of),
		T(first__record_grew_after_the_look__eproto),
		T(first__message_hidden_in_the_record_before_it__eproto),
		T(first__more_messages_than_were_taken__eproto),
		T(scan__stop__nothing_behind_it_is_looked_at),
		T(pass__many_bytes__room_comes_back_before_the_end),
	};

	return cmocka_run_group_tests_name("intake", tests, NULL, NULL);
}
