/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The exchange of process lists after a configuration change: who goes, who comes, who is a zombie,
 * in which order clients hear of it, and what interrupted synchronisations leave.
 */
#include "tests/unit/cpg/bed.h"
#include "tests/unit/support/wire_walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct bed_node b[3];
static const uint32_t all[] = {1, 2, 3};
static struct cn_client *watch; /**< of node 1, in group g */

/** Three nodes in one view; a client of node 1 watches group g. */
static int setup(void **state)
{
	struct bed_msg m;

	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		bed_open(&b[i], i + 1);
	}
	bed_view(b, 3, 8, false);
	watch = bed_attach(&b[0], 10);
	assert_int_equal(bed_join(watch, "g", 0, &m), CN_CS_OK);
	bed_deliver_all(b, 3, &m);
	bed_expect(watch, "confchg g members 1/10 joined 1/10:1\n");
	return 0;
}

static void forget(struct cn_client *c)
{
	struct bed_msg m = bed_detach(c);

	bed_free(&m);
}

static int teardown(void **state)
{
	(void)state;
	forget(watch);
	for (uint32_t i = 0; i < 3; i++) {
		bed_close(&b[i]);
	}
	return 0;
}

/** A client of node i joins; all nodes [0, n) hear of it. */
static struct cn_client *member(uint32_t i, uint32_t pid, const char *group, uint32_t n)
{
	struct cn_client *c = bed_attach(&b[i], pid);
	struct bed_msg m;

	assert_int_equal(bed_join(c, group, 0, &m), CN_CS_OK);
	bed_deliver_all(b, n, &m);
	return c;
}

/** Carries the lists of nodes [from, to) to them all, in their order. */
static void exchange(uint32_t from, uint32_t to)
{
	for (uint32_t i = from; i < to; i++) {
		for (struct bed_msg m = bed_list(&b[i]); m.data != NULL; m = bed_list(&b[i])) {
			bed_deliver_all(&b[from], to - from, &m);
		}
	}
}

static void begin(uint32_t i, uint64_t seq, const uint32_t *members, uint32_t n,
	const uint32_t *trans, uint32_t n_trans)
{
	bed_begin(&b[i]);
	bed_init(&b[i], seq, members, n, trans, n_trans);
}

static void end(uint32_t i)
{
	bed_activate(&b[i]);
	bed_end(&b[i]);
}

static void sync_activate__nodes_left__one_change_a_group_then_totem(void **state)
{
	struct cn_client *c[4];

	(void)state;
	c[0] = member(1, 5, "g", 3);
	c[1] = member(2, 7, "g", 3);
	c[2] = member(2, 6, "g", 3);
	c[3] = member(2, 8, "other", 3);
	watch->log.len = 0;
	begin(0, 12, all, 1, all, 1);
	bed_expect(watch, "");
	exchange(0, 1);
	bed_expect(watch, ""); /* nothing before the last barrier */
	end(0);
	bed_expect(watch, "confchg g members 1/10 left 2/5:3 3/6:3 3/7:3\ntotem 1.12 1\n");
	for (uint32_t i = 0; i < 4; i++) {
		forget(c[i]);
	}
}

static void sync_activate__nodes_came__nodeup_latest_heard_of_first(void **state)
{
	struct cn_client *c[4];

	(void)state;
	begin(0, 12, all, 1, all, 1);
	exchange(0, 1);
	end(0);
	begin(1, 12, &all[1], 2, &all[1], 2);
	begin(2, 12, &all[1], 2, &all[1], 2);
	exchange(1, 3);
	end(1);
	end(2);
	for (uint32_t i = 0; i < 4; i++) {
		static const uint32_t node[] = {1, 2, 2, 1};
		static const uint32_t pid[] = {5, 9, 4, 8};
		struct bed_msg m;
		c[i] = bed_attach(&b[node[i]], pid[i]);
		assert_int_equal(bed_join(c[i], "g", 0, &m), CN_CS_OK);
		bed_deliver_all(&b[1], 2, &m);
	}
	watch->log.len = 0;
	c[0]->log.len = 0;
	begin(0, 16, all, 3, all, 1);
	begin(1, 16, all, 3, &all[1], 2);
	begin(2, 16, all, 3, &all[1], 2);
	exchange(0, 3);
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "confchg g members 1/10 2/5 2/8 3/4 3/9 joined 3/9:4 3/4:4 2/8:4 2/5:4\n"
			  "totem 1.16 1 2 3\n");
	/* The other side loses node 1 from its own list, which it never had as a member. */
	bed_expect(c[0], "confchg g members 1/10 2/5 2/8 3/4 3/9 joined 1/10:4\n"
			 "totem 1.16 1 2 3\n");
	for (uint32_t i = 0; i < 4; i++) {
		forget(c[i]);
	}
}

static void sync_activate__some_left_and_some_came__all_left_before_all_joined(void **state)
{
	static const uint32_t now[] = {1, 3};
	struct cn_client *c[2];
	struct bed_msg m;

	(void)state;
	begin(2, 12, &all[2], 1, &all[2], 1); /* node 3 is alone for a while */
	exchange(2, 3);
	end(2);
	begin(0, 12, all, 2, all, 2);
	begin(1, 12, all, 2, all, 2);
	exchange(0, 2);
	end(0);
	end(1);
	c[0] = member(1, 5, "g", 2);
	c[1] = bed_attach(&b[2], 7);
	assert_int_equal(bed_join(c[1], "g", 0, &m), CN_CS_OK);
	bed_deliver_all(&b[2], 1, &m);
	watch->log.len = 0;
	begin(0, 16, now, 2, all, 1);
	begin(2, 16, now, 2, &all[2], 1);
	for (uint32_t i = 0; i < 3; i += 2) {
		for (m = bed_list(&b[i]); m.data != NULL; m = bed_list(&b[i])) {
			(void)bed_deliver(&b[0], &m);
			(void)bed_deliver(&b[2], &m);
			bed_free(&m);
		}
	}
	end(0);
	end(2);
	bed_expect(watch, "confchg g members 1/10 left 2/5:3\n"
			  "confchg g members 1/10 3/7 joined 3/7:4\n"
			  "totem 1.16 1 3\n");
	forget(c[0]);
	forget(c[1]);
}

static void sync_activate__node_restarted__down_then_up(void **state)
{
	static const uint32_t two[] = {1, 2};
	struct cn_client *c = member(1, 5, "g", 3);
	struct cn_client *d = member(1, 6, "g", 3);
	struct bed_msg m;

	(void)state;
	begin(0, 12, two, 2, two, 2);
	begin(1, 12, two, 2, two, 2);
	exchange(0, 2);
	end(0);
	end(1);
	watch->log.len = 0;
	/* Node 2 has forgotten everything; its process 6 has been started again, and 7 is new. */
	forget(c);
	forget(d);
	bed_close(&b[1]);
	bed_open(&b[1], 2);
	begin(1, 4, &all[1], 1, &all[1], 1);
	exchange(1, 2);
	end(1);
	c = bed_attach(&b[1], 7);
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	bed_deliver_all(&b[1], 1, &m);
	d = bed_attach(&b[1], 6);
	assert_int_equal(bed_join(d, "g", 0, &m), CN_CS_OK);
	bed_deliver_all(&b[1], 1, &m);
	begin(0, 16, two, 2, two, 1);
	begin(1, 16, two, 2, &two[1], 1);
	exchange(0, 2);
	end(0);
	end(1);
	bed_expect(watch, "confchg g members 1/10 left 2/5:3 2/6:3\n"
			  "confchg g members 1/10 2/6 2/7 joined 2/7:4 2/6:4\n"
			  "totem 1.16 1 2\n");
	forget(c);
	forget(d);
}

static void sync_activate__member_no_longer_lists_a_process__zombie(void **state)
{
	struct cn_client *c[3];
	struct bed_msg m;

	(void)state;
	c[0] = member(1, 5, "g", 3);
	c[1] = member(1, 6, "g", 3);
	c[2] = member(1, 7, "g", 3);
	/* Node 2 restarts, and the synchronisation of its first ring with us is interrupted: in the
	 * next one it is transitional. */
	for (uint32_t i = 0; i < 3; i++) {
		forget(c[i]);
	}
	bed_close(&b[1]);
	bed_open(&b[1], 2);
	begin(1, 4, &all[1], 1, &all[1], 1);
	exchange(1, 2);
	end(1);
	c[0] = bed_attach(&b[1], 6);
	assert_int_equal(bed_join(c[0], "g", 0, &m), CN_CS_OK);
	bed_deliver_all(&b[1], 1, &m);
	watch->log.len = 0;
	begin(0, 12, all, 3, all, 2);
	begin(1, 12, all, 3, all, 2);
	begin(2, 12, all, 3, all, 3);
	exchange(0, 3);
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "confchg g members 1/10 2/6 2/7 left 2/5:5\n"
			  "confchg g members 1/10 2/6 left 2/7:5\n"
			  "totem 1.12 1 2 3\n");
	forget(c[0]);
}

static void sync_activate__many_zombies__one_change_for_all(void **state)
{
	static struct cn_client *c[200];
	uint64_t before;

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(c); i++) {
		c[i] = member(1, 100 + i, "g", 3);
	}
	for (uint32_t i = 0; i < CN_ARRAY_LEN(c); i++) {
		forget(c[i]);
	}
	bed_close(&b[1]);
	bed_open(&b[1], 2);
	begin(1, 4, &all[1], 1, &all[1], 1);
	exchange(1, 2);
	end(1);
	before = watch->n_events;
	begin(0, 12, all, 3, all, 2);
	begin(1, 12, all, 3, all, 2);
	begin(2, 12, all, 3, all, 3);
	exchange(0, 3);
	watch->log.len = 0;
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	assert_int_equal(watch->n_events, before + 2);
	assert_memory_equal(watch->log.s, "confchg g members 1/10 left 2/100:5 2/101:5 ", 44);
	assert_non_null(strstr(watch->log.s, " 2/299:5\ntotem 1.12 1 2 3\n"));
}

static void sync_abort__lists_half_heard__forgotten(void **state)
{
	struct cn_client *c;
	struct bed_msg m;

	(void)state;
	begin(0, 12, all, 1, all, 1);
	exchange(0, 1);
	end(0);
	begin(1, 12, &all[1], 1, &all[1], 1);
	exchange(1, 2);
	end(1);
	c = bed_attach(&b[1], 5);
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	bed_deliver_all(&b[1], 1, &m);
	watch->log.len = 0;
	for (uint32_t abort_too = 0; abort_too < 2; abort_too++) {
		begin(0, 16, all, 2, all, 1);
		begin(1, 16, all, 2, &all[1], 1);
		exchange(0, 2);
		if (abort_too != 0) {
			b[0].engine->ordered->sync_abort(b[0].e);
		}
		/* Node 2 is gone again before the last barrier. */
		begin(0, 20, all, 1, all, 1);
		exchange(0, 1);
		end(0);
		bed_expect(watch, "totem 1.20 1\n");
	}
	/* Interrupted, but this time it stays: heard of once more. */
	begin(0, 24, all, 2, all, 1);
	begin(1, 24, all, 2, &all[1], 1);
	exchange(0, 2);
	begin(0, 28, all, 2, all, 2);
	begin(1, 28, all, 2, all, 2);
	exchange(0, 2);
	end(0);
	end(1);
	bed_expect(watch, "confchg g members 1/10 2/5 joined 2/5:4\ntotem 1.28 1 2\n");
	forget(c);
}

static void sync_activate__interrupted_view__left_counts_from_the_last_one_in_effect(void **state)
{
	static const uint32_t two[] = {1, 2};
	struct cn_client *c = member(2, 7, "g", 3);

	(void)state;
	watch->log.len = 0;
	/* Node 3 leaves; the view without it is interrupted before activation; then it is back,
	 * alone with what it had. */
	begin(0, 12, two, 2, two, 2);
	begin(1, 12, two, 2, two, 2);
	exchange(0, 2);
	begin(2, 12, &all[2], 1, &all[2], 1);
	exchange(2, 3);
	end(2);
	begin(0, 16, all, 3, two, 2);
	begin(1, 16, all, 3, two, 2);
	begin(2, 16, all, 3, &all[2], 1);
	exchange(0, 3);
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "confchg g members 1/10 left 3/7:3\n"
			  "confchg g members 1/10 3/7 joined 3/7:4\n"
			  "totem 1.16 1 2 3\n");
	forget(c);
}

static void sync_activate__apart_in_interrupted_views_only__left_and_joined(void **state)
{
	static const uint32_t outer[] = {1, 3};
	struct cn_client *c = member(2, 7, "g", 3);

	(void)state;
	watch->log.len = 0;
	/* Node 1 is alone, then with node 3, then with both; nothing completes in between. Node 3
	 * was alone, too, and its clients went on. */
	begin(0, 12, &all[0], 1, &all[0], 1);
	begin(2, 12, &all[2], 1, &all[2], 1);
	exchange(2, 3);
	end(2);
	begin(0, 16, outer, 2, &all[0], 1);
	begin(2, 16, outer, 2, &all[2], 1);
	begin(0, 20, all, 3, outer, 2);
	begin(1, 20, all, 3, &all[1], 1);
	begin(2, 20, all, 3, outer, 2);
	exchange(0, 3);
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "confchg g members 1/10 left 3/7:3\n"
			  "confchg g members 1/10 3/7 joined 3/7:4\n"
			  "totem 1.20 1 2 3\n");
	forget(c);
}

static void deliver_leave__during_synchronisation__entry_is_dropped_too(void **state)
{
	struct cn_client *c = member(1, 5, "g", 3);
	struct bed_msg leave;

	(void)state;
	watch->log.len = 0;
	for (uint32_t i = 0; i < 3; i++) {
		begin(i, 12, all, 3, all, 3);
	}
	leave = bed_detach(c);
	exchange(0, 3);
	bed_deliver_all(b, 3, &leave); /* behind node 2's joinlist, ahead of its barrier */
	bed_expect(watch, "confchg g members 1/10 left 2/5:5\n");
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "totem 1.12 1 2 3\n");
}

static void deliver_join__during_synchronisation__taken_at_once_and_no_zombie(void **state)
{
	struct cn_client *c = bed_attach(&b[1], 5);
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_join(c, "g", 0, &m), CN_CS_OK);
	for (uint32_t i = 0; i < 3; i++) {
		begin(i, 12, all, 3, all, 3);
	}
	exchange(0, 3);
	bed_deliver_all(b, 3, &m);
	bed_expect(watch, "confchg g members 1/10 2/5 joined 2/5:1\n");
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "totem 1.12 1 2 3\n");
	/* Its mark was of that synchronisation only. */
	begin(0, 16, all, 3, all, 3);
	end(0);
	bed_expect(watch, "confchg g members 1/10 left 2/5:5\ntotem 1.16 1 2 3\n");
	forget(c);
}

static void sync_next__client_gone_leave_on_its_way__still_listed(void **state)
{
	struct cn_client *c = member(1, 5, "g", 3);
	struct bed_msg leave;

	(void)state;
	watch->log.len = 0;
	leave = bed_detach(c); /* sent before the change, delivered behind it */
	for (uint32_t i = 0; i < 3; i++) {
		begin(i, 12, all, 3, all, 3);
	}
	exchange(0, 3);
	for (uint32_t i = 0; i < 3; i++) {
		end(i);
	}
	bed_expect(watch, "totem 1.12 1 2 3\n");
	bed_deliver_all(b, 3, &leave);
	bed_expect(watch, "confchg g members 1/10 left 2/5:5\n");
}

static void sync_next__own_lists__as_they_travel(void **state)
{
	struct cn_client *c = member(0, 4, "h", 3);
	struct bed_msg m;
	struct cn_cpg_wire_downlist down;
	struct cn_cpg_wire_joinlist join;
	struct cn_cpg_wire_entry e;

	(void)state;
	begin(0, 12, all, 1, all, 1);
	m = bed_list(&b[0]);
	assert_int_equal(cn_cpg_wire_downlist_decode(
				 m.data + CN_CPG_PREFIX, m.len - CN_CPG_PREFIX, false, &down),
		CN_OK);
	assert_int_equal(down.old_members, 3);
	assert_int_equal(down.count, 2);
	assert_int_equal(down.left[0], 2);
	assert_int_equal(down.left[1], 3);
	bed_free(&m);
	m = bed_list(&b[0]);
	assert_int_equal(cn_cpg_wire_joinlist_decode(
				 m.data + CN_CPG_PREFIX, m.len - CN_CPG_PREFIX, false, &join),
		CN_OK);
	assert_int_equal(join.count, 2);
	cn_cpg_wire_entry(&join, 0, &e);
	assert_int_equal(e.pid, 4);
	cn_cpg_wire_entry(&join, 1, &e);
	assert_int_equal(e.pid, 10);
	assert_int_equal(e.group.len, 1);
	bed_free(&m);
	assert_null(bed_list(&b[0]).data);
	assert_null(bed_list(&b[0]).data);
	/* A node without processes sends no joinlist. */
	begin(1, 12, &all[1], 1, &all[1], 1);
	m = bed_list(&b[1]);
	assert_non_null(m.data);
	bed_free(&m);
	assert_null(bed_list(&b[1]).data);
	end(0);
	forget(c);
}

static void sync_sent__list_given_out_then_interrupted__sent_anew(void **state)
{
	const struct cn_engine_ordered *o = b[0].engine->ordered;
	const struct cn_out *out;
	uint8_t copy[64];

	(void)state;
	begin(0, 12, all, 1, all, 1);
	out = o->sync_next(b[0].e);
	assert_non_null(out);
	memcpy(copy, out->head, sizeof copy);
	/* A further change: what is out stays as it is, and sent() does not come for it. */
	o->sync_abort(b[0].e);
	begin(0, 16, all, 2, all, 1);
	assert_memory_equal(copy, out->head, sizeof copy);
	struct bed_msg m = bed_list(&b[0]);
	struct cn_cpg_wire_downlist down;
	assert_int_equal(cn_cpg_wire_downlist_decode(
				 m.data + CN_CPG_PREFIX, m.len - CN_CPG_PREFIX, false, &down),
		CN_OK);
	bed_free(&m);
	m = bed_list(&b[0]);
	assert_non_null(m.data); /* the joinlist */
	bed_free(&m);
	assert_null(bed_list(&b[0]).data);
}

/** A joinlist of n entries: pids from first on, in groups "j<i % groups>". */
static struct bed_msg joinlist(uint32_t from, uint32_t n, uint32_t groups)
{
	struct bed_msg m = {.from = from,
		.len = (uint32_t)(CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN +
				  (size_t)n * CN_CPG_WIRE_ENTRY_LEN)};
	size_t at = CN_CPG_PREFIX;

	m.data = malloc(m.len);
	assert_non_null(m.data);
	(void)cn_pack_wire_group_encode(m.data, CN_PACK_GROUP_A);
	at += cn_cpg_wire_joinlist_encode(n, m.data + at, CN_CPG_WIRE_JOINLIST_LEN);
	for (uint32_t i = 0; i < n; i++) {
		struct cn_cpg_wire_entry e = {.pid = 1 + i};
		e.group.len = (uint32_t)snprintf(
			(char *)e.group.value, sizeof e.group.value, "j%u", i % groups);
		at += cn_cpg_wire_entry_encode(&e, m.data + at, CN_CPG_WIRE_ENTRY_LEN);
	}
	return m;
}

static void deliver_joinlist__longest__all_known_and_gone_again(void **state)
{
	static const uint32_t n_groups[] = {1, 100, CN_CPG_JOINLIST_MAX};
	struct cn_client *c = bed_attach(&b[0], 77);
	struct bed_msg m;

	(void)state;
	assert_int_equal(bed_join(c, "j0", 0, &m), CN_CS_OK);
	bed_deliver_all(b, 3, &m);
	for (uint32_t k = 0; k < CN_ARRAY_LEN(n_groups); k++) {
		const struct cn_cpg *e = b[0].e;
		struct bed_msg list = joinlist(2, CN_CPG_JOINLIST_MAX, n_groups[k]);
		begin(0, 12, all, 2, all, 2);
		assert_int_equal(bed_deliver(&b[0], &list), CN_OK);
		end(0);
		bed_free(&list);
		assert_int_equal(e->groups.n_procs, CN_CPG_JOINLIST_MAX + 2);
		assert_int_equal(b[0].n_wants, b[0].n_chunks);
		begin(0, 16, all, 1, all, 1);
		end(0);
		assert_int_equal(e->groups.n_procs, 2);
	}
	assert_true(b[0].n_chunks < 8); /* memory is used again */
	forget(c);
}

/** Joins that somebody sends in another node's name have an end, and harm nobody. */
static void deliver_join__forged_without_end__bounded_and_still_listed(void **state)
{
	const struct cn_cpg *e = b[0].e;
	struct cn_cpg_wire_proc w = {.reason = CN_CPG_REASON_JOIN};
	uint8_t bytes[CN_CPG_PREFIX + CN_CPG_WIRE_PROC_LEN];
	struct bed_msg forged = {.from = 1, .data = bytes, .len = sizeof bytes};
	struct cn_cpg_wire_joinlist list;
	uint32_t taken = 0;
	struct bed_msg m;

	(void)state;
	(void)cn_pack_wire_group_encode(bytes, CN_PACK_GROUP_A);
	for (uint32_t i = 0; i < CN_CPG_NODE_PROCS_MAX + 10; i++) {
		w.pid = 1000 + i;
		w.group.len =
			(uint32_t)snprintf((char *)w.group.value, sizeof w.group.value, "f%u", i);
		(void)cn_cpg_wire_proc_encode(
			CN_CPG_FN_PROCJOIN, &w, bytes + CN_CPG_PREFIX, CN_CPG_WIRE_PROC_LEN);
		taken += bed_deliver(&b[0], &forged) == CN_OK;
	}
	assert_in_range(taken, CN_CPG_LOCAL_MAX + 1, CN_CPG_NODE_PROCS_MAX);
	assert_true(e->groups.n_procs <= CN_CPG_NODE_PROCS_MAX + 2);
	begin(0, 12, all, 2, all, 2);
	m = bed_list(&b[0]); /* the downlist */
	bed_free(&m);
	m = bed_list(&b[0]);
	assert_int_equal(cn_cpg_wire_joinlist_decode(
				 m.data + CN_CPG_PREFIX, m.len - CN_CPG_PREFIX, false, &list),
		CN_OK);
	assert_int_equal(list.count, CN_CPG_LOCAL_MAX);
	bed_free(&m);
	end(0);
}

static void deliver_joinlist__outside_synchronisation_or_of_a_stranger__ignored(void **state)
{
	struct bed_msg list = joinlist(2, 3, 1);
	const struct cn_cpg *e = b[0].e;

	(void)state;
	assert_int_equal(bed_deliver(&b[0], &list), CN_DROP_STATE);
	begin(0, 12, all, 3, all, 3);
	list.from = 9;
	assert_int_equal(bed_deliver(&b[0], &list), CN_DROP_STATE);
	list.from = 1;
	assert_int_equal(bed_deliver(&b[0], &list), CN_OK); /* own: known first-hand */
	assert_int_equal(e->groups.n_procs, 1);
	end(0);
	bed_free(&list);
}

static void deliver_joinlist__twice_and_with_repeated_entries__each_process_once(void **state)
{
	struct bed_msg list = joinlist(2, 3, 1);
	const struct cn_cpg *e = b[0].e;

	(void)state;
	memcpy(list.data + CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN,
		list.data + CN_CPG_PREFIX + CN_CPG_WIRE_JOINLIST_LEN + CN_CPG_WIRE_ENTRY_LEN,
		CN_CPG_WIRE_ENTRY_LEN);
	begin(0, 12, all, 3, all, 3);
	assert_int_equal(bed_deliver(&b[0], &list), CN_OK);
	assert_int_equal(bed_deliver(&b[0], &list), CN_OK);
	assert_int_equal(e->groups.n_procs, 3);
	end(0);
	assert_int_equal(e->groups.n_procs, 3);
	bed_free(&list);
}

static void note__no_room__clients_are_told_all_the_same(void **state)
{
	struct cn_client *c;

	(void)state;
	b[0].lose_notes = true;
	c = member(1, 5, "g", 3);
	bed_expect(watch, "confchg g members 1/10 2/5 joined 2/5:1\n");
	b[0].lose_notes = false;
	forget(c);
}

/** Processes that the control half knows of a group; UINT32_MAX: it says TRY_AGAIN. */
static uint32_t known_of(const char *group)
{
	struct cn_ask_cpg_membership ask = {.group.len = (uint32_t)strlen(group)};
	struct cn_rep_cpg_membership rep;

	memcpy(ask.group.value, group, ask.group.len);
	b[0].engine->control->request(b[0].e, 1, CN_ASK_CPG_MEMBERSHIP, &ask, sizeof ask);
	if (b[0].answer == CN_CS_TRY_AGAIN) {
		return UINT32_MAX;
	}
	assert_int_equal(b[0].answer, CN_CS_OK);
	memcpy(&rep, b[0].answer_data, sizeof rep);
	return rep.total;
}

static void note__no_room__delivery_waits_until_all_has_been_told_again(void **state)
{
	struct cn_client *c;

	(void)state;
	assert_int_equal(known_of("g"), 1);
	b[0].lose_notes = true;
	c = member(1, 5, "g", 3);
	assert_int_equal(known_of("g"), UINT32_MAX); /* clients know more by now */
	assert_false(b[0].engine->ordered->ready(b[0].e));
	b[0].lose_notes = false;
	b[0].notes_left = 3; /* to begin anew, and one process */
	assert_false(b[0].engine->ordered->ready(b[0].e));
	assert_int_equal(known_of("g"), UINT32_MAX);
	b[0].lose_notes = false;
	assert_true(b[0].engine->ordered->ready(b[0].e));
	assert_int_equal(known_of("g"), 2);
	b[0].n_notes = 0;
	assert_true(b[0].engine->ordered->ready(b[0].e));
	assert_int_equal(b[0].n_notes, 0); /* once is enough */
	forget(c);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(sync_activate__nodes_left__one_change_a_group_then_totem),
		CASE(sync_activate__nodes_came__nodeup_latest_heard_of_first),
		CASE(sync_activate__some_left_and_some_came__all_left_before_all_joined),
		CASE(sync_activate__node_restarted__down_then_up),
		CASE(sync_activate__member_no_longer_lists_a_process__zombie),
		CASE(sync_activate__many_zombies__one_change_for_all),
		CASE(sync_abort__lists_half_heard__forgotten),
		CASE(sync_activate__interrupted_view__left_counts_from_the_last_one_in_effect),
		CASE(sync_activate__apart_in_interrupted_views_only__left_and_joined),
		CASE(deliver_leave__during_synchronisation__entry_is_dropped_too),
		CASE(deliver_join__during_synchronisation__taken_at_once_and_no_zombie),
		CASE(sync_next__client_gone_leave_on_its_way__still_listed),
		CASE(sync_next__own_lists__as_they_travel),
		CASE(sync_sent__list_given_out_then_interrupted__sent_anew),
		CASE(deliver_joinlist__longest__all_known_and_gone_again),
		CASE(deliver_join__forged_without_end__bounded_and_still_listed),
		CASE(deliver_joinlist__outside_synchronisation_or_of_a_stranger__ignored),
		CASE(deliver_joinlist__twice_and_with_repeated_entries__each_process_once),
		CASE(note__no_room__clients_are_told_all_the_same),
		CASE(note__no_room__delivery_waits_until_all_has_been_told_again),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
