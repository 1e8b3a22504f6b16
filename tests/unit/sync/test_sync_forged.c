/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Synchronisation among members of whom one lies: messages that it sends in our name. Every member
 * hears the same lie at the same place, so all go on alike; what counts is that we do.
 */
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"

#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** An engine with two messages of state in each synchronisation. */
static uint32_t n_sent;

static void op_init(void *e, const struct cn_view *v)
{
	(void)e;
	(void)v;
	n_sent = 0;
}

static const struct cn_out *op_next(void *e)
{
	static const uint8_t bytes[64];
	static const struct cn_out out = {.head = bytes, .head_len = sizeof bytes};

	(void)e;
	return n_sent < 2 ? &out : NULL;
}

static void op_sent(void *e)
{
	(void)e;
	n_sent++;
}

static enum cn_verdict op_message(void *e, const struct cn_svc_msg *m)
{
	(void)e;
	(void)m;
	return CN_OK;
}

static void op_nothing(void *e)
{
	(void)e;
}

static const struct cn_engine_ordered ordered = {
	.message = op_message,
	.sync_init = op_init,
	.sync_next = op_next,
	.sync_sent = op_sent,
	.sync_activate = op_nothing,
	.sync_abort = op_nothing,
};

static const struct cn_engine engines[] = {
	{.name = "two", .service = 2, .plane = CN_PLANE_DATA, .sync = true, .ordered = &ordered},
	{.name = "five", .service = 5, .plane = CN_PLANE_DATA, .sync = true, .ordered = &ordered},
};

static void core_done(void *env, const struct cn_limits *l)
{
	(void)env;
	(void)l;
}

static void core_gate(void *env, bool closed)
{
	(void)env;
	(void)closed;
}

static const struct cn_sync_ops sync_ops = {.done = core_done, .gate = core_gate};

/** Own node 1 and node 2 in ring 1.8, with the first n engines. */
static struct cn_sync *begin(uint32_t n)
{
	static struct cn_conf_change c = {
		.ring = {.rep = 1, .seq = 8}, .n_members = 2, .members = {1, 2}};
	struct cn_sync_conf conf = {.size = sizeof conf,
		.me = 1,
		.corosync = {.window_size = 50, .max_messages = 17},
		.window = 400,
		.rx_capacity = 300};
	struct cn_sync_service services[CN_ARRAY_LEN(engines)];
	struct cn_sync *s = malloc(cn_sync_size());

	assert_non_null(s);
	for (uint32_t i = 0; i < n; i++) {
		services[i] = (struct cn_sync_service){.engine = &engines[i]};
	}
	s = cn_sync_init(s, &conf, services, n, &sync_ops, NULL);
	c.kind = CN_CONF_TRANSITIONAL;
	cn_sync_conf_change(s, &c);
	c.kind = CN_CONF_REGULAR;
	cn_sync_conf_change(s, &c);
	return s;
}

static void deliver(struct cn_sync *s, uint32_t from, enum cn_sync_kind kind, uint64_t services)
{
	struct cn_sync_msg m = {.kind = kind, .ring = {.rep = 1, .seq = 8}, .services = services};
	uint8_t buf[1024];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_SYNC);

	len += cn_sync_wire_encode(&m, buf + len, sizeof buf - len);
	cn_sync_message(s, &(struct cn_msg){.data = buf, .len = (uint32_t)len, .node = from});
	cn_sync_check(s);
}

static void send_all(struct cn_sync *s)
{
	while (cn_sync_next(s) != NULL) {
		cn_sync_sent(s);
	}
}

static void sync__own_barrier_forged_while_state_is_sent__goes_on_without_it(void **state)
{
	/* Behind service 2: nothing; one that is not loaded here; one that is. */
	static const struct {
		uint32_t n_engines;
		uint64_t services;
		bool ends;
	} table[] = {{1, 0x4, true}, {1, 0xc, false}, {2, 0x24, false}};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		struct cn_sync *s = begin(table[i].n_engines);
		send_all(s);
		deliver(s, 1, CN_SYNC_BUILD, table[i].services);
		deliver(s, 2, CN_SYNC_BUILD, table[i].services);
		assert_non_null(cn_sync_next(s)); /* the first state; some of it is in frames */
		deliver(s, 2, CN_SYNC_BARRIER, 0);
		deliver(s, 1, CN_SYNC_BARRIER, 0);
		assert_true(cn_sync_running(s) != table[i].ends);
		assert_true((cn_sync_backlog(s) != 0) != table[i].ends); /* the ring may rest */
		cn_sync_sent(s);
		assert_int_equal(n_sent, 0);
		for (uint32_t k = 0; k < 2; k++) {
			send_all(s);
			deliver(s, 1, CN_SYNC_BARRIER, 0);
			deliver(s, 2, CN_SYNC_BARRIER, 0);
		}
		assert_false(cn_sync_running(s));
		free(s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sync__own_barrier_forged_while_state_is_sent__goes_on_without_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
