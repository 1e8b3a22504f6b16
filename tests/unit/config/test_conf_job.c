/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of the apply step one by one; test_conf_apply.c has them together.
 */
#include "controlplane/config/apply/conf_job.h"
#include "controlplane/config/apply/conf_links.h"
#include "controlplane/config/apply/conf_logging.h"
#include "controlplane/config/apply/conf_nodes.h"
#include "controlplane/config/apply/conf_timers.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* A run over a text. */
struct bench {
	struct cn_conf_tree t;
	struct cn_conf_env e;
	struct cn_conf_diags d;
	struct cn_conf c;
	struct cn_conf_job j;
};

static void begin(struct bench *b, const char *text)
{
	memset(b, 0, sizeof *b);
	cn_fake_host(&b->e);
	assert_int_equal(cn_conf_parse_text(&b->t, &b->d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&b->t), 0);
	b->j = (struct cn_conf_job){.t = &b->t, .e = &b->e, .c = &b->c, .d = &b->d};
	assert_int_equal(cn_conf_string(&b->c.file, "f"), 0);
	assert_int_equal(cn_conf_job_defaults(CN_SCHEMA_OF_CONF, &b->c), 0);
	for (size_t i = 0; i < CN_CONF_LINKS; i++) {
		assert_int_equal(cn_conf_job_defaults(CN_SCHEMA_OF_LINK, &b->c.link[i]), 0);
	}
}

static void end(struct bench *b)
{
	cn_conf_fini(&b->c);
	cn_conf_tree_fini(&b->t);
	cn_conf_diag_fini(&b->d);
}

static void cn_conf_job_error__key__its_line_or_the_file_alone(void **state)
{
	static struct bench b;

	(void)state;
	begin(&b, "totem {\ntoken: 1\n}\n");
	assert_true(cn_conf_job_written(&b.j, "totem.token"));
	assert_false(cn_conf_job_written(&b.j, "totem.join"));
	cn_conf_job_error(&b.j, CN_CONF_STAGE_TOTEM, "totem.token", "a %d", 1);
	cn_conf_job_warn(&b.j, "totem.join", "b %d", 2);
	assert_string_equal(b.d.d[0].text, "f:2: a 1");
	assert_true(b.d.d[0].error);
	assert_string_equal(b.d.d[1].text, "f: b 2");
	assert_false(b.d.d[1].error);
	end(&b);
}

static void cn_conf_job_range__prefix__its_items_side_by_side(void **state)
{
	static struct bench b;
	size_t first;

	(void)state;
	begin(&b, "a {\nx: 1\n}\nb {\nx: 1\ny: 2\n}\nc {\nx: 1\n}\n");
	assert_int_equal(cn_conf_job_range(&b.j, "b.", &first), 2);
	assert_string_equal(b.t.sorted[first]->path, "b.x");
	assert_int_equal(cn_conf_job_range(&b.j, "d.", &first), 0);
	end(&b);
}

static void cn_conf_job_store__zero_or_wrong_word__default_stays(void **state)
{
	static struct bench b;

	(void)state;
	begin(&b, "totem {\ntoken: 0\nsend_join: 0\nblock_unlisted_ips: maybe\njoin: 77\n}\n");
	b.c.totem.send_join_ms = 5;
	for (size_t i = 0; i < b.t.n_sorted; i++) {
		const struct cn_conf_item *item = b.t.sorted[i];
		assert_int_equal(cn_conf_job_store(cn_schema_find(item->path), item, &b.c), 0);
	}
	assert_int_equal(b.c.totem.token_ms, 3000);
	assert_int_equal(b.c.totem.send_join_ms, 0);
	assert_true(b.c.totem.block_unlisted_ips);
	assert_int_equal(b.c.totem.join_ms, 77);
	end(&b);
}

static void cn_conf_timers_apply__nodes__token_and_what_follows(void **state)
{
	static const struct {
		size_t n_nodes;
		uint32_t token_ms;
		uint32_t retransmit_ms;
		uint32_t hold_ms;
		uint32_t consensus_ms;
	} rows[] = {
		{1, 3000, 714, 561, 3600},
		{2, 3000, 714, 561, 3600},
		{3, 3650, 869, 685, 4380},
		{16, 12100, 2880, 2294, 14520},
		{384, 251300, 59833, 47856, 301560},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(rows); i++) {
		static struct bench b;
		begin(&b, "");
		cn_conf_timers_apply(&b.j, rows[i].n_nodes);
		assert_int_equal(b.d.n, 0);
		assert_int_equal(b.c.totem.token_ms, rows[i].token_ms);
		assert_int_equal(b.c.totem.token_retransmit_ms, rows[i].retransmit_ms);
		assert_int_equal(b.c.totem.hold_ms, rows[i].hold_ms);
		assert_int_equal(b.c.totem.consensus_ms, rows[i].consensus_ms);
		end(&b);
	}
}

static void cn_conf_links_finish__ports__on_every_address(void **state)
{
	static struct bench b;

	(void)state;
	begin(&b, "totem {\ninterface {\nmcastport: 6000\n}\ninterface {\nlinknumber: 2\n"
		  "knet_transport: sctp\n}\n}\n"
		  "nodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: 10.0.0.1\n"
		  "ring2_addr: fd00::1\n}\nnode {\nname: b\nnodeid: 2\nring0_addr: 10.0.0.2\n"
		  "ring2_addr: fd00::2\n}\n}\n");
	b.c.totem.ip_version = CN_CONF_IPV6_4;
	assert_int_equal(cn_conf_links_apply(&b.j), 0);
	assert_int_equal(cn_conf_nodes_apply(&b.j), 0);
	b.c.local = 1;
	cn_conf_links_finish(&b.j);
	assert_int_equal(b.d.n, 0);
	assert_int_equal(ntohs(b.c.nodes[0].ring[0].sa.in.sin_port), 6000);
	assert_int_equal(ntohs(b.c.nodes[1].ring[2].sa.in6.sin6_port), 5407);
	assert_int_equal(b.c.link[2].bind.in6.sin6_family, AF_INET6);
	assert_string_equal(b.c.link[2].knet_transport, "sctp");
	assert_true(b.c.link[2].configured && !b.c.link[1].configured);
	end(&b);
}

static void cn_conf_nodes_sort__local_node__followed(void **state)
{
	struct cn_conf c = {.n_nodes = 3, .local = 1};

	(void)state;
	cn_conf_nodes_sort(&(struct cn_conf){.n_nodes = 0});
	c.nodes = calloc(3, sizeof *c.nodes);
	assert_non_null(c.nodes);
	c.nodes[0].pos = 0;
	c.nodes[1].pos = 10;
	c.nodes[2].pos = 2;
	cn_conf_nodes_sort(&c);
	assert_int_equal(c.nodes[1].pos, 2);
	assert_int_equal(c.nodes[2].pos, 10);
	assert_int_equal(c.local, 2);
	cn_conf_fini(&c);
}

static void cn_conf_logging_apply__words__numbers_and_back(void **state)
{
	static struct bench b;
	char word[32];

	(void)state;
	begin(&b, "logging {\nlogger_subsys {\nsubsys: CPG\nsyslog_facility: local0\n}\n}\n");
	assert_int_equal(cn_conf_logging_apply(&b.j), 0);
	assert_int_equal(b.c.logging.all.syslog_facility, LOG_DAEMON);
	assert_int_equal(b.c.logging.all.syslog_priority, LOG_INFO);
	assert_int_equal(b.c.logging.subsys[0].syslog_facility, LOG_LOCAL0);
	const struct cn_schema_row *facility = cn_schema_find("logging.syslog_facility");
	const struct cn_schema_row *priority = cn_schema_find("logging.syslog_priority");
	assert_true(cn_conf_logging_word(facility, LOG_LOCAL0, word, sizeof word));
	assert_string_equal(word, "local0");
	assert_true(cn_conf_logging_word(priority, LOG_ERR, word, sizeof word));
	assert_string_equal(word, "err");
	assert_false(cn_conf_logging_word(priority, 8, word, sizeof word));
	assert_false(cn_conf_logging_word(facility, 3, word, sizeof word));
	end(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_job_error__key__its_line_or_the_file_alone),
		cmocka_unit_test(cn_conf_job_range__prefix__its_items_side_by_side),
		cmocka_unit_test(cn_conf_job_store__zero_or_wrong_word__default_stays),
		cmocka_unit_test(cn_conf_timers_apply__nodes__token_and_what_follows),
		cmocka_unit_test(cn_conf_links_finish__ports__on_every_address),
		cmocka_unit_test(cn_conf_nodes_sort__local_node__followed),
		cmocka_unit_test(cn_conf_logging_apply__words__numbers_and_back),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
