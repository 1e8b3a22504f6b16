/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node under test, number 2; the others are datagrams made by hand. For tests of single rules,
 * which include it once.
 */
#ifndef CN_MEMB_LONE_H
#define CN_MEMB_LONE_H

#include "controlplane/membership/memb_state.h"
#include "rings/base/bits.h"
#include "tests/unit/membership/memb_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define ME 2u

static struct cn_memb_world w;
static struct cn_memb_conf conf;

static inline bool deaf_to_itself(
	void *arg, uint32_t from, uint32_t to, const uint8_t *data, uint32_t len)
{
	(void)arg;
	(void)from;
	(void)to;
	(void)data;
	(void)len;
	return true;
}

static inline int setup(void **state)
{
	(void)state;
	cn_memb_world_init(&w);
	cn_memb_world_conf(&conf, ME, 3);
	conf.ring_seq = 10;
	return 0;
}

static inline int teardown(void **state)
{
	(void)state;
	cn_memb_world_fini(&w);
	return 0;
}

static inline struct cn_memb *memb(void)
{
	return w.node[ME].memb;
}

/* In GATHER, hearing nobody. */
static inline void gathering(void)
{
	w.loss = deaf_to_itself;
	cn_memb_world_start(&w, &conf);
	assert_int_equal(cn_memb_state(memb()), CN_STATE_GATHER);
}

/* In OPERATIONAL on 2.15, alone; nobody else is there. */
static inline void operational(void)
{
	cn_memb_world_start(&w, &conf);
	assert_true(cn_memb_world_formed(&w, 1u << ME, CN_MS(100)));
	cn_memb_world_run(&w, CN_MS(1));
	w.loss = deaf_to_itself;
}

/* "13" -> {1, 3} */
static inline uint32_t list_of(const char *text, uint32_t *ret)
{
	uint32_t n = 0;

	for (; *text != '\0'; text++) {
		ret[n++] = (uint32_t)(*text - '0');
	}
	return n;
}

static inline enum cn_verdict join(
	uint32_t id, uint32_t from, uint64_t seq, const char *proc, const char *failed)
{
	static struct cn_join j;
	uint8_t buf[CN_WIRE_JOIN_MAX];

	j.nodeid = id;
	j.system_from = from;
	j.ring_seq = seq;
	j.n_proc = list_of(proc, j.proc);
	j.n_failed = list_of(failed, j.failed);
	return cn_memb_world_inject(
		&w, ME, buf, (uint32_t)cn_wire_join_encode(&j, buf, sizeof buf));
}

static inline void assert_set(const struct cn_proc_set *s, const char *want)
{
	struct cn_proc_set set;
	uint32_t list[16];

	assert_true(cn_proc_set_from(&set, list, list_of(want, list)));
	assert_true(cn_proc_set_equal(s, &set));
}

/* Lists of the proposal. */
static inline void assert_lists(const char *proc, const char *failed)
{
	assert_set(&memb()->proc, proc);
	assert_set(&memb()->failed, failed);
}

static inline uint32_t gathers(void)
{
	return (uint32_t)cn_memb_stats(memb())->gather_entered;
}

static inline enum cn_verdict merge(uint32_t from, uint32_t rep, uint64_t seq)
{
	struct cn_merge_detect d = {.nodeid = from, .system_from = from, .ring = {rep, seq}};
	uint8_t buf[CN_WIRE_MERGE_LEN];

	return cn_memb_world_inject(
		&w, ME, buf, (uint32_t)cn_wire_merge_encode(&d, buf, sizeof buf));
}

static inline enum cn_verdict mcast(
	uint32_t from, struct cn_ring_id ring, uint32_t seq, bool recovery)
{
	struct cn_mcast_hdr h = {.nodeid = from,
		.system_from = from,
		.ring = ring,
		.seq = seq,
		.recovery = recovery};
	uint8_t buf[2 * CN_WIRE_MCAST_LEN + 20] = {0};
	size_t len = cn_wire_mcast_encode(&h, buf, sizeof buf);

	if (recovery) { /* around a frame of some other ring */
		h = (struct cn_mcast_hdr){.nodeid = from, .system_from = from};
		len += cn_wire_mcast_encode(&h, buf + len, sizeof buf - len);
	}
	buf[len + 6] = 1; /* one piece */
	buf[len + 8] = 10;
	return cn_memb_world_inject(&w, ME, buf, (uint32_t)len + 20);
}

static inline enum cn_verdict commit_in(const struct cn_commit *c)
{
	static uint8_t buf[CN_WIRE_COMMIT_MAX];

	return cn_memb_world_inject(
		&w, ME, buf, (uint32_t)cn_wire_commit_encode(c, buf, sizeof buf));
}

/* The first round's token for a ring of nodes 1 and 2, as node 1 sends it. */
static inline void first_round(struct cn_commit *ret)
{
	*ret = (struct cn_commit){.nodeid = 1,
		.token_seq = 1,
		.ring = {1, 24},
		.memb_index = 1,
		.n = 2,
		.addr = {1, 2},
		.memb = {{.ring = {1, 20}, .received = 1}}};
}

/* Agreed with node 1; what it would send. */
static inline void agreed_with_1(struct cn_commit *ret)
{
	gathering();
	(void)join(1, 1, 20, "1", "");
	(void)join(1, 1, 20, "12", "");
	first_round(ret);
}

/* The second round's token for node 2, as node 1 sends it on. */
static inline void second_round(struct cn_commit *c)
{
	*c = memb()->commit;
	c->nodeid = 1;
	c->token_seq = 3;
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
