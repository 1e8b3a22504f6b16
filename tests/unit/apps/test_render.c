/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Other forms of the daemon's counters: Prometheus's text, rates.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/coronet/serve/exposition.h"
#include "apps/coronet/stats/render.h"
#include "dataplane/core/senders.h"

#include <stdlib.h>
#include <string.h>

static void expect_sample(
	const char *name, enum cn_render_kind kind, uint64_t value, const char *want)
{
	char *got = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&got, &len);

	assert_non_null(out);
	cn_exposition_stat(out, name, NULL, kind == CN_RENDER_COUNTER, value);
	assert_int_equal(fclose(out), 0);
	assert_string_equal(got, want);
	free(got);
}

static void render_prometheus__counter_and_gauge__type_and_sample(void **state)
{
	(void)state;
	expect_sample("srp.mcast_tx", CN_RENDER_COUNTER, 12,
		"# TYPE coronet_srp_mcast_tx_total counter\ncoronet_srp_mcast_tx_total 12\n");
	expect_sample("pool.n_free", CN_RENDER_GAUGE, UINT64_MAX,
		"# TYPE coronet_pool_n_free gauge\ncoronet_pool_n_free 18446744073709551615\n");
}

static void render_sample__page__values_by_name(void **state)
{
	static struct cn_stats_page p;
	struct cn_render_sample s = {.clients = 9};

	(void)state;
	p.n = 3;
	strcpy(p.stat[0].name, "srp.mcast_requested");
	p.stat[0].value = 2;
	strcpy(p.stat[1].name, "srp.mcast_retx");
	p.stat[1].value = 5;
	strcpy(p.stat[2].name, "ring.window_size");
	p.stat[2].value = 512;
	cn_render_sample(&p, &s);
	assert_int_equal(s.retransmits, 7);
	assert_int_equal(s.window_size, 512);
	assert_int_equal(s.clients, 9);
	assert_int_equal(s.rotations, 0);
}

static void render_rates__two_samples__per_second(void **state)
{
	struct cn_render_sample a = {.ns = 1000000000, .rotations = 10, .messages = 100};
	struct cn_render_sample b = {.ns = 3000000000,
		.rotations = 30,
		.messages = 300,
		.window_held = 128,
		.window_size = 512};
	struct cn_render_rates r = cn_render_rates(&a, &b);

	(void)state;
	assert_true(r.rotations > 9.99 && r.rotations < 10.01);
	assert_true(r.rotation_us > 99900 && r.rotation_us < 100100);
	assert_true(r.messages > 99.9 && r.messages < 100.1);
	assert_true(r.window_fill > 0.249 && r.window_fill < 0.251);
	/* The daemon was started again, or no time has passed. */
	r = cn_render_rates(&b, &(struct cn_render_sample){.ns = 4000000000, .messages = 1});
	assert_true(r.messages >= 0 && r.messages <= 0);
	assert_true(r.rotation_us >= 0 && r.rotation_us <= 0);
	r = cn_render_rates(&b, &b);
	assert_true(r.messages <= 0);
}

static void render_flow__member__what_it_sends(void **state)
{
	static const struct cn_senders a = {
		.n = 2, .of = {{.node = 3, .messages = 10, .bytes = 100}, {.node = 5}}};
	static const struct cn_senders b = {.n = 2,
		.of = {{.node = 2, .messages = 7}, {.node = 3, .messages = 30, .bytes = 900}}};
	struct cn_render_flow f = cn_render_flow(&a, &b, 3, 2000000000);

	(void)state;
	assert_true(f.messages > 9.99 && f.messages < 10.01);
	assert_true(f.bytes > 399 && f.bytes < 401);
	assert_true(cn_render_flow(&a, &b, 2, 1000000000).messages <= 0); /* it has just joined */
	assert_true(cn_render_flow(&a, &b, 5, 1000000000).messages <= 0);
	assert_true(cn_render_flow(&a, &b, 3, 0).messages <= 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(render_prometheus__counter_and_gauge__type_and_sample),
		cmocka_unit_test(render_sample__page__values_by_name),
		cmocka_unit_test(render_rates__two_samples__per_second),
		cmocka_unit_test(render_flow__member__what_it_sends),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
