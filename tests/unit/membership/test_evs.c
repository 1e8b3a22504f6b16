/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which message is delivered in which configuration: three nodes, of which one is killed at a
 * chosen moment.
 */
#include "controlplane/membership/evs.h"
#include "controlplane/membership/memb_state.h"
#include "tests/unit/membership/memb_world.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_memb_world w;

static int setup(void **state)
{
	struct cn_memb_conf conf;

	(void)state;
	cn_memb_world_init(&w);
	for (uint32_t id = 1; id <= 3; id++) {
		cn_memb_world_conf(&conf, id, 3);
		cn_memb_world_start(&w, &conf);
	}
	assert_true(cn_memb_world_formed(&w, 0xe, CN_SEC(1)));
	cn_memb_world_run(&w, CN_US(200));
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_memb_world_fini(&w);
	return 0;
}

/* Runs in small steps until the node's log has this text. */
static void until_seen(uint32_t id, const char *text)
{
	for (uint32_t i = 0; i < 100000; i++) {
		if (w.node[id].log.text != NULL && strstr(w.node[id].log.text, text) != NULL) {
			return;
		}
		cn_memb_world_run(&w, CN_US(1));
	}
	fail_msg("node %u never saw %s", (unsigned)id, text);
}

static bool saw(uint32_t id, const char *text)
{
	return strstr(w.node[id].log.text, text) != NULL;
}

static void assert_logs_end(const char *text)
{
	for (uint32_t id = 1; id <= 2; id++) {
		const struct cn_memb_report *l = &w.node[id].log;
		size_t n = strlen(text);
		assert_true(l->len > n);
		assert_string_equal(l->text + l->len - n, text);
	}
}

/* Node 1 has delivered it, so it is stable; node 2 cannot know, but must order it the same. */
static void install__safe_delivered_at_one__in_the_old_configuration_at_all(void **state)
{
	uint32_t last;
	uint32_t other;

	(void)state;
	cn_memb_world_send(&w, 3, 1, 100, true);
	while (!saw(1, "S 3/0") && !saw(2, "S 3/0")) {
		cn_memb_world_run(&w, CN_US(1));
	}
	last = saw(1, "S 3/0") ? 1 : 2;
	other = 3 - last;
	assert_false(saw(other, "S 3/0"));
	cn_memb_world_kill(&w, 3);
	cn_memb_world_down(&w, 1);
	cn_memb_world_down(&w, 2);
	assert_true(cn_memb_world_formed(&w, 0x6, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	assert_true(saw(other, "S 3/0\nT "));
	assert_true(saw(last, "S 3/0\nT "));
}

/* Nobody has delivered it: after the transitional configuration, with all that is behind it. */
static void install__safe_delivered_nowhere__in_the_transitional_one(void **state)
{
	(void)state;
	cn_memb_world_send(&w, 3, 1, 100, true);
	while (w.node[3].n_out != 0) {
		cn_memb_world_run(&w, CN_US(1));
	}
	cn_memb_world_run(&w, CN_US(11));
	assert_int_equal(cn_totem_ring(w.node[1].totem)->aru, 1);
	cn_memb_world_kill(&w, 3);
	cn_memb_world_down(&w, 1);
	cn_memb_world_down(&w, 2);
	assert_true(cn_memb_world_formed(&w, 0x6, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	assert_logs_end("T 1.9 {1,2} -{3}\nS 3/0\nR 1.9 {1,2} +{}\n");
}

static bool deaf_2(void *arg, uint32_t from, uint32_t to, const uint8_t *data, uint32_t len)
{
	(void)arg;
	(void)from;
	(void)len;
	return to == 2 && data[3] == CN_WIRE_MCAST;
}

static bool no_tokens(void *arg, uint32_t from, uint32_t to, const uint8_t *data, uint32_t len)
{
	(void)arg;
	(void)from;
	(void)to;
	(void)len;
	return data[3] == CN_WIRE_TOKEN;
}

/* What a recovery brought stays, even if the recovery fails: it has been acknowledged. */
static void recovery__fails_after_the_frames_came__they_count_as_received(void **state)
{
	(void)state;
	w.loss = deaf_2;
	cn_memb_world_send(&w, 3, 3, 1300, false);
	until_seen(1, "M 3/2\n");
	cn_memb_world_kill(&w, 3);
	w.loss = NULL;
	cn_memb_world_down(&w, 1);
	cn_memb_world_down(&w, 2);
	cn_memb_world_mark(&w);
	while (w.wire.len == 0 || strstr(w.wire.text, "inner 1.5 3 of 3") == NULL) {
		for (const size_t searched = w.wire.len; w.wire.len == searched;) {
			cn_memb_world_run(&w, CN_US(1));
		}
	}
	w.loss = no_tokens;
	cn_memb_world_run(&w, CN_MS(20));
	assert_int_equal(cn_memb_state(w.node[2].memb), CN_STATE_RECOVERY);
	cn_memb_world_run(&w, CN_SEC(4));
	assert_int_not_equal(cn_memb_state(w.node[2].memb), CN_STATE_OPERATIONAL);
	w.loss = NULL;
	cn_memb_world_mark(&w);
	assert_true(cn_memb_world_formed(&w, 0x6, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	/* in the second attempt both say that they have all three, and nothing is sent again */
	assert_non_null(strstr(w.wire.text, "[1.5 3 3 1] [1.5 3 0 1]"));
	assert_null(strstr(w.wire.text, "inner"));
	assert_true(saw(2, "M 3/0\nM 3/1\nM 3/2\nT "));
}

/* Over knet, Corosync's frames are so long that with a second header they fill 65536 bytes. */
static void recovery__frame_longer_than_a_datagram_with_its_header__delivered_at_all(void **state)
{
	struct cn_totem_conf tc = w.node[3].conf.totem;

	(void)state;
	tc.mcast_max = CN_WIRE_MCAST_MAX - CN_WIRE_MCAST_LEN;
	cn_totem_reconf(w.node[3].totem, &tc);
	w.loss = deaf_2;
	cn_memb_world_send(&w, 3, 1, 65425, false);
	until_seen(1, "M 3/0\n");
	cn_memb_world_kill(&w, 3);
	w.loss = NULL;
	cn_memb_world_down(&w, 1);
	cn_memb_world_down(&w, 2);
	assert_true(cn_memb_world_formed(&w, 0x6, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	assert_true(saw(2, "M 3/0\nT "));
}

/* Node 1, which has given its ring up, receives a frame of it with a message "7". */
static void late_frame(uint32_t from, uint32_t seq)
{
	const struct cn_memb *m = w.node[1].memb;
	struct cn_mcast_hdr h = {
		.nodeid = from, .system_from = from, .ring = m->old_id, .seq = seq};
	uint8_t bytes[CN_WIRE_MCAST_LEN + 19] = {0};

	assert_non_null(m->old);
	(void)cn_wire_mcast_encode(&h, bytes, sizeof bytes);
	/* one piece of 9 bytes: group "a" and a number */
	memcpy(bytes + CN_WIRE_MCAST_LEN,
		(uint8_t[]){0, 0, 0, 0, 0, 0, 1, 0, 9, 0, 1, 0, 1, 0, 'a', 7, 0, 0, 0}, 19);
	assert_int_equal(cn_memb_world_inject(&w, 1, bytes, sizeof bytes - 1), CN_DROP_PACK);
	bytes[CN_PACKET_KIND_AT] = CN_WIRE_OPEN_OFFER; /* only a recovery may bring one */
	assert_int_equal(cn_memb_world_inject(&w, 1, bytes, sizeof bytes), CN_DROP_PACK);
	bytes[CN_PACKET_KIND_AT] = 2;
	assert_int_equal(cn_memb_world_inject(&w, 1, bytes, sizeof bytes), CN_OK);
}

/* A message lost at both: what its sender sent later is not delivered, what members sent is. */
static void install__hole__only_the_obliged_are_heard_past_it(void **state)
{
	(void)state;
	cn_memb_world_run(&w, CN_MS(5));
	cn_memb_world_down(&w, 1);
	cn_memb_world_run(&w, CN_US(1));
	/* 1 of node 3 is lost, 2 of node 3 and 3 of node 2 are there */
	late_frame(3, 2);
	late_frame(2, 3);
	cn_memb_world_kill(&w, 3);
	assert_true(cn_memb_world_formed(&w, 0x6, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	assert_logs_end("T 1.9 {1,2} -{3}\nM 2/7\nR 1.9 {1,2} +{}\n");
}

/* Node 2 hears nothing any more once node 1 has received all that was sent again. */
static bool deaf_2_then(void *arg, uint32_t from, uint32_t to, const uint8_t *data, uint32_t len)
{
	(void)arg;
	(void)from;
	(void)data;
	(void)len;
	return to == 2 && w.node[1].memb->owed.n != 0;
}

/* Node 2 might have installed the ring that node 1 was ready for, and delivered its own message: so
 * node 1 has to, and with it node 3, which had not been ready. */
static void install__hole_and_interrupted__all_owe_what_one_does(void **state)
{
	struct cn_memb_conf conf;

	(void)state;
	cn_memb_world_conf(&conf, 4, 4);
	cn_memb_world_start(&w, &conf);
	assert_true(cn_memb_world_formed(&w, 0x1e, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(5));
	cn_memb_world_down(&w, 1);
	cn_memb_world_run(&w, CN_US(1));
	late_frame(2, 2); /* 1, of node 4, is lost */
	cn_memb_world_kill(&w, 4);
	w.loss = deaf_2_then;
	while (w.node[1].memb->owed.n == 0) {
		cn_memb_world_run(&w, CN_US(100));
	}
	assert_int_equal(w.node[3].memb->owed.n, 0);
	cn_memb_world_kill(&w, 2);
	assert_true(cn_memb_world_formed(&w, 0xa, CN_SEC(20)));
	cn_memb_world_run(&w, CN_MS(1));
	assert_true(saw(1, "{1,3} -{2,4}\nM 2/7\nR "));
	assert_true(saw(3, "{1,3} -{2,4}\nM 2/7\nR "));
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	static const struct CMUnitTest tests[] = {
		CASE(install__safe_delivered_at_one__in_the_old_configuration_at_all),
		CASE(install__safe_delivered_nowhere__in_the_transitional_one),
		CASE(recovery__fails_after_the_frames_came__they_count_as_received),
		CASE(recovery__frame_longer_than_a_datagram_with_its_header__delivered_at_all),
		CASE(install__hole__only_the_obliged_are_heard_past_it),
		CASE(install__hole_and_interrupted__all_owe_what_one_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
