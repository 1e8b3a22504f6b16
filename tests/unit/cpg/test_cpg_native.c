/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a native member is told: the real synchronisation and cpg engine of node 1, with the test as
 * the ring, as the control thread that answers about quorum, and as an optional node 2.
 */
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync.h"
#include "dataplane/sync/sync_wire.h"
#include "ipc-shm/proto/native.h"
#include "tests/unit/cpg/bed.h"

#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define AGREED 2u
#define SAFE   3u

static struct {
	struct bed_node node;
	struct cn_sync *sync;
	struct cn_client *member;
	uint64_t ring;
	uint32_t frame;
	bool same_frame; /**< the next message is in the frame of the last */
	uint16_t ticket; /**< of the last question about quorum */
} w;

static void op_done(void *env, const struct cn_limits *l)
{
	(void)env;
	(void)l;
}

static void op_gate(void *env, bool closed)
{
	(void)env;
	(void)closed;
}

static void op_forward(void *env, const struct cn_sync_event *ev)
{
	(void)env;
	w.ticket = ev->kind == CN_SYNC_EV_QUORUM ? ev->turn : w.ticket;
}

static void deliver(uint32_t from, const void *data, size_t len, bool safe)
{
	assert_true(w.same_frame || cn_sync_ready(w.sync));
	w.frame += !w.same_frame;
	w.same_frame = false;
	cn_sync_message(w.sync, &(struct cn_msg){.data = data,
					.len = (uint32_t)len,
					.node = from,
					.seq = w.frame,
					.safe = safe});
}

static void deliver_own(struct bed_msg m)
{
	deliver(1, m.data, m.len, m.safe);
	bed_free(&m);
}

static void send(uint16_t flags)
{
	assert_int_equal(bed_request(w.member, CN_REQ_CPG_MCAST, flags, "x", 1), CN_TAKE_SEND);
	deliver_own(bed_outgoing(w.member, CN_REQ_CPG_MCAST, flags, "x", 1));
}

static void send_votes(void)
{
	uint8_t buf[CN_CPG_PREFIX + CN_EXEC_WIRE_LEN];
	size_t at = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);
	struct cn_wr wr = cn_wr_init(buf + at, CN_EXEC_WIRE_LEN);

	cn_exec_wire_put(&wr, CN_SERVICE_VOTEQUORUM, 0, CN_EXEC_WIRE_LEN);
	deliver(1, buf, sizeof buf, false);
}

static void configuration(enum cn_conf_kind kind, uint32_t n_members)
{
	static struct cn_conf_change c = {.members = {1, 2}};

	c.kind = kind;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = w.ring + 4};
	c.n_members = n_members;
	cn_sync_conf_change(w.sync, &c);
	if (kind == CN_CONF_REGULAR) {
		w.ring += 4;
		w.frame = 0;
	}
}

/** Runs the synchronisation to its end. Node 2 is a Corosync: it announces nothing. */
static void synchronise(bool with_corosync)
{
	struct cn_sync_msg peer = {.kind = CN_SYNC_BUILD, .ring = {.rep = 1, .seq = w.ring}};

	while (cn_sync_running(w.sync)) {
		struct bed_msg m = bed_copy(&w.node, cn_sync_next(w.sync));
		uint8_t buf[1024];
		size_t len;

		if (m.data != NULL) {
			cn_sync_sent(w.sync);
			deliver_own(m);
			continue;
		}
		assert_true(with_corosync);
		len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_SYNC);
		deliver(2, buf, len + cn_sync_wire_encode(&peer, buf + len, sizeof buf - len),
			false);
		peer.kind = CN_SYNC_BARRIER;
	}
}

static void new_ring(uint32_t n_members)
{
	configuration(CN_CONF_TRANSITIONAL, 1);
	configuration(CN_CONF_REGULAR, n_members);
	synchronise(n_members == 2);
}

static void answer(bool quorate)
{
	cn_sync_quorum(w.sync, w.ticket, quorate, false);
}

/** A ring of node 1 whose quorum is not answered yet, and a client that has not joined. */
static void begin(bool with_provider)
{
	static const struct cn_sync_ops ops = {
		.done = op_done, .gate = op_gate, .forward = op_forward};
	static const struct cn_engine provider = {
		.service = CN_SERVICE_VOTEQUORUM, .plane = CN_PLANE_CONTROL};
	struct cn_sync_conf conf = {.size = sizeof conf,
		.me = 1,
		.features = CN_FEATURE_SAFE,
		.window = 400,
		.rx_capacity = 300};
	struct cn_sync_service services[] = {{.engine = &cn_engine_v1}, {.engine = &provider}};

	memset(&w, 0, sizeof w);
	bed_open(&w.node, 1);
	services[0].e = w.node.e;
	w.sync = malloc(cn_sync_size());
	assert_non_null(w.sync);
	w.sync = cn_sync_init(w.sync, &conf, services, with_provider ? 2 : 1, &ops, NULL);
	new_ring(1);
	w.member = bed_attach(&w.node, 7);
}

static struct bed_msg join(void)
{
	struct bed_msg m;

	assert_int_equal(bed_join(w.member, "g", CN_REQ_CPG_JOIN_NATIVE, &m), CN_CS_VERSION);
	assert_int_equal(
		bed_join(w.member, "g", CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS, &m),
		CN_CS_OK);
	assert_int_equal(w.member->reply_len, sizeof(struct cn_rep_native_join));
	return m;
}

#define JOINED "confchg g members 1/7 joined 1/7:1\nregular\n"

static int with_quorum(void **state)
{
	(void)state;
	begin(true);
	answer(true);
	deliver_own(join());
	bed_expect(w.member, JOINED "view 4 quorate safe\n");
	return 0;
}

static int end(void **state)
{
	struct bed_msg m = bed_detach(w.member);

	(void)state;
	bed_free(&m);
	assert_true(cn_sync_ready(w.sync)); /* nobody is left to wait for */
	bed_close(&w.node);
	free(w.sync);
	return 0;
}

static void deliver__regular_with_quorum__only_safe_is_confirmed(void **state)
{
	(void)state;
	send(SAFE);
	send(AGREED);
	bed_expect(w.member, "confirmed x\nmessage x\n");
}

static void deliver__transitional_or_synchronising__not_confirmed(void **state)
{
	(void)state;
	configuration(CN_CONF_TRANSITIONAL, 1);
	send(SAFE);
	assert_int_equal(w.member->ring, 4);
	configuration(CN_CONF_REGULAR, 1);
	send(SAFE);
	bed_expect(w.member, "transitional\nmessage x\nview 8\nmessage x\n");
	synchronise(false);
	answer(true);
	send(SAFE);
	bed_expect(w.member, "regular\nview 8 quorate safe\nconfirmed x\n");
}

static void ready__new_ring__waits_for_its_quorum(void **state)
{
	(void)state;
	new_ring(1);
	assert_false(cn_sync_ready(w.sync));
	bed_expect(w.member, "transitional\n");
	answer(false);
	send(SAFE);
	bed_expect(w.member, "view 8 safe\nregular\nmessage x\n");
}

static void deliver__in_the_frame_of_the_last_barrier__not_confirmed(void **state)
{
	(void)state;
	new_ring(1);
	w.same_frame = true;
	send(SAFE);
	answer(true);
	bed_expect(w.member, "transitional\nview 8\nregular\nmessage x\nview 8 quorate safe\n");
}

static void quorum__lost_and_regained_in_a_ring__takes_effect_at_its_message(void **state)
{
	(void)state;
	send_votes();
	w.same_frame = true;
	send(SAFE);
	assert_false(cn_sync_ready(w.sync));
	answer(false);
	send(SAFE);
	bed_expect(w.member, "message x\nview 4 safe\nmessage x\n");
	send_votes();
	answer(false);
	bed_expect(w.member, "");
	send_votes();
	answer(true);
	send(SAFE);
	bed_expect(w.member, "view 4 quorate safe\nconfirmed x\n");
}

static void quorum__answer_to_an_earlier_question__ignored(void **state)
{
	uint16_t earlier;

	(void)state;
	send_votes();
	earlier = w.ticket;
	configuration(CN_CONF_TRANSITIONAL, 1);
	answer(true);
	send(SAFE);
	bed_expect(w.member, "transitional\nmessage x\n");
	configuration(CN_CONF_REGULAR, 1);
	synchronise(false);
	cn_sync_quorum(w.sync, earlier, true, false);
	assert_false(cn_sync_ready(w.sync));
}

static void deliver__beside_corosync__not_confirmed(void **state)
{
	(void)state;
	new_ring(2);
	answer(true);
	send(SAFE);
	bed_expect(w.member, "transitional\nview 8 quorate\nregular\nmessage x\n");
}

static void deliver__no_provider__not_confirmed(void **state)
{
	(void)state;
	begin(false);
	deliver_own(join());
	send(SAFE);
	bed_expect(w.member, JOINED "view 4 safe\nmessage x\n");
}

static void ready__quorum_unsettled__waits_only_for_a_native_member(void **state)
{
	struct bed_msg m;

	(void)state;
	begin(true);
	assert_true(cn_sync_ready(w.sync));
	m = join();
	assert_false(cn_sync_ready(w.sync));
	answer(true);
	deliver_own(m);
	bed_expect(w.member, JOINED "view 4 quorate safe\n");
}

static void join__during_synchronisation__accepted(void **state)
{
	struct bed_msg m;

	(void)state;
	begin(true);
	configuration(CN_CONF_TRANSITIONAL, 1);
	m = join();
	configuration(CN_CONF_REGULAR, 1);
	synchronise(false);
	answer(true);
	deliver_own(m);
	bed_expect(w.member, JOINED "view 8 quorate safe\n");
}

/** The position depends on the frame alone, so a node that missed a message has the same. */
static void position__frames_skipped_or_wrapped__follows_the_frame(void **state)
{
	(void)state;
	w.frame = UINT32_MAX - 1;
	send(AGREED);
	assert_int_equal(w.member->seq, ((uint64_t)UINT32_MAX << 16) + 2);
	send(AGREED);
	w.same_frame = true;
	send(AGREED);
	assert_int_equal(w.member->seq, (UINT64_C(1) << 48) + 4);
}

static void send__kind_of_the_library__travels_as_a_part_without_a_first(void **state)
{
	(void)state;
	send(255u << CN_NATIVE_KIND_SHIFT | SAFE);
	bed_expect(w.member, "confirmed part 2 of 4294967295 x\n");
}

static void join__merge_is_awaited__only_libcpg_waits_until_it_has_synchronised(void **state)
{
	struct cn_req_cpg_join request = {.group = bed_name("g"), .pid = 8};
	struct cn_client *dlm;
	struct bed_msg m;

	(void)state;
	begin(true);
	answer(false);
	dlm = bed_attach(&w.node, 8);
	cn_sync_awaits_merge(w.sync, true, false);
	m = join();
	bed_free(&m);
	assert_int_equal(
		bed_request(dlm, CN_REQ_CPG_JOIN, 0, &request, sizeof request), CN_TAKE_WAIT);
	configuration(CN_CONF_TRANSITIONAL, 1);
	cn_sync_awaits_merge(w.sync, false, false);
	assert_int_equal(
		bed_request(dlm, CN_REQ_CPG_JOIN, 0, &request, sizeof request), CN_TAKE_WAIT);
	assert_int_equal(dlm->n_answers, 0);
	configuration(CN_CONF_REGULAR, 1);
	synchronise(false);
	answer(true);
	assert_int_equal(bed_join(dlm, "g", 0, &m), CN_CS_OK);
	bed_free(&m);
	m = bed_detach(dlm);
	bed_free(&m);
}

static void join__merge_is_late__only_dlm_waits(void **state)
{
	struct cn_req_cpg_join request = {.group = bed_name("dlm:ls:fs"), .pid = 8};
	struct cn_client *program[2];
	struct bed_msg m;

	(void)state;
	begin(true);
	answer(false);
	program[0] = bed_attach(&w.node, 8);
	program[1] = bed_attach(&w.node, 9);
	cn_sync_awaits_merge(w.sync, true, true);
	assert_int_equal(bed_request(program[0], CN_REQ_CPG_JOIN, 0, &request, sizeof request),
		CN_TAKE_WAIT);
	assert_int_equal(bed_join(program[1], "attrd", 0, &m), CN_CS_OK);
	bed_free(&m);
	for (size_t i = 0; i < CN_ARRAY_LEN(program); i++) {
		m = bed_detach(program[i]);
		bed_free(&m);
	}
}

#define QUORATE(name) cmocka_unit_test_setup_teardown(name, with_quorum, end)
#define FRESH(name)   cmocka_unit_test_teardown(name, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		QUORATE(deliver__regular_with_quorum__only_safe_is_confirmed),
		QUORATE(deliver__transitional_or_synchronising__not_confirmed),
		QUORATE(ready__new_ring__waits_for_its_quorum),
		QUORATE(deliver__in_the_frame_of_the_last_barrier__not_confirmed),
		QUORATE(quorum__lost_and_regained_in_a_ring__takes_effect_at_its_message),
		QUORATE(quorum__answer_to_an_earlier_question__ignored),
		QUORATE(deliver__beside_corosync__not_confirmed),
		FRESH(deliver__no_provider__not_confirmed),
		FRESH(ready__quorum_unsettled__waits_only_for_a_native_member),
		FRESH(join__during_synchronisation__accepted),
		FRESH(join__merge_is_awaited__only_libcpg_waits_until_it_has_synchronised),
		FRESH(join__merge_is_late__only_dlm_waits),
		QUORATE(position__frames_skipped_or_wrapped__follows_the_frame),
		QUORATE(send__kind_of_the_library__travels_as_a_part_without_a_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
