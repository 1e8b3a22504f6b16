/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A card's own counters, from a driver with too many, with bad names or with failures.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/xstats.h"

#include <stdio.h>

static struct cn_xstats_page page;
static struct cn_transport transport;
static struct cn_xstats_table table;

/** The driver. A counter's value is its number, plus 1000 for each step of the device's id. */
static struct {
	unsigned n;
	unsigned n_values; /**< differs from n while the driver changes its counters */
	const char *names[8];
} driver;

/* The next two are called instead of DPDK's own. */

int rte_eth_xstats_get_names(uint16_t id, struct rte_eth_xstat_name *ret, unsigned size)
{
	(void)id;
	for (unsigned i = 0; size >= driver.n && i < driver.n; i++) {
		const char *name = i < CN_ARRAY_LEN(driver.names) ? driver.names[i] : NULL;

		(void)snprintf(ret[i].name, sizeof ret[i].name, "counter_%u", i);
		if (name != NULL) {
			memcpy(ret[i].name, name, CN_MIN(strlen(name) + 1, sizeof ret[i].name));
		}
	}
	return (int)driver.n;
}

int rte_eth_xstats_get(uint16_t id, struct rte_eth_xstat *ret, unsigned size)
{
	for (unsigned i = 0; size >= driver.n_values && i < driver.n_values; i++) {
		ret[i] = (struct rte_eth_xstat){.id = i, .value = id * 1000u + i};
	}
	return (int)driver.n_values;
}

static int set_up(void **state)
{
	static const struct cn_dpdk_port_conf conf = {.device = "net_memif0,secret=word"};

	(void)state;
	memset(&page, 0, sizeof page);
	memset(&driver, 0, sizeof driver);
	memset(&transport, 0, sizeof transport);
	transport.dpdk.n_ports = 1;
	transport.port[0].conf = &conf;
	cn_xstats_share(&transport, &page);
	return 0;
}

/** Asks every device of the port, and reads the table of one. */
static void ask(unsigned n, unsigned n_values, uint32_t device)
{
	driver.n = n;
	driver.n_values = n_values;
	for (uint32_t turn = 0; turn < CN_XSTATS_DEVICES; turn++) {
		cn_xstats_ask(&transport.port[0], turn);
	}
	assert_true(cn_xstats_page_read(&page.slot[0][device], &table));
}

static void ask__bad_names__are_plain_and_distinct(void **state)
{
	static const char unended[] =
		"0123456789012345678901234567890123456789012345678901234567890123";
	const char *const names[] = {
		"rx \"good\"\n\x1b[\xff", "", "a b", "a_b", "a_b.2", unended, unended};
	const char *const wanted[] = {"rx__good_____", "_", "a_b", "a_b.2", "a_b.2.2",
		"012345678901234567890123456789012345678901234567890123456789012",
		"0123456789012345678901234567890123456789012345678901.2"};

	(void)state;
	memcpy(driver.names, names, sizeof names);
	ask(CN_ARRAY_LEN(names), CN_ARRAY_LEN(names), 0);
	assert_string_equal(table.device, "net_memif0");
	assert_int_equal(table.n, CN_ARRAY_LEN(wanted));
	for (uint32_t i = 0; i < table.n; i++) {
		assert_string_equal(table.stat[i].name, wanted[i]);
		assert_int_equal(table.stat[i].value, i);
	}
}

static void ask__too_many__counts_the_omitted(void **state)
{
	(void)state;
	ask(CN_XSTATS_MAX + 88, CN_XSTATS_MAX + 88, 0);
	assert_int_equal(table.n, CN_XSTATS_MAX);
	assert_int_equal(table.n_omitted, 88);
	assert_string_equal(table.stat[CN_XSTATS_MAX - 1].name, "counter_511");
}

static void ask__counters_change_between_calls__keeps_the_last_answer(void **state)
{
	(void)state;
	ask(3, 3, 0);
	ask(4, 5, 0);
	assert_int_equal(table.n, 3);
	assert_int_equal(table.stat[2].value, 2);
	ask(5, 5, 0);
	assert_int_equal(table.n, 5);
}

static void ask__bond__has_each_member_that_is_not_being_reset(void **state)
{
	struct cn_dpdk_port *p = &transport.port[0];

	(void)state;
	p->is_bond = true;
	p->n_cards = 2;
	p->card[0] = (struct cn_card){.id = 1, .name = "0000:3b:00.0"};
	p->card[1] = (struct cn_card){.id = 2, .name = "0000:5e:00.0"};
	p->card[0].reset.phase = CN_RESET_PAUSED;
	ask(3, 3, 2);
	assert_string_equal(table.device, "0000:5e:00.0");
	assert_int_equal(table.stat[1].value, 2001);
	ask(3, 3, 1);
	assert_string_equal(table.device, "");
	p->card[0].reset.phase = CN_RESET_NONE;
	ask(3, 3, 1);
	assert_int_equal(table.stat[1].value, 1001);
	ask(3, 3, 3);
	assert_string_equal(table.device, "");
}

static void read__during_a_write__fails(void **state)
{
	(void)state;
	page.slot[0][0].sequence = 1;
	assert_false(cn_xstats_page_read(&page.slot[0][0], &table));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(ask__bad_names__are_plain_and_distinct, set_up),
		cmocka_unit_test_setup(ask__too_many__counts_the_omitted, set_up),
		cmocka_unit_test_setup(
			ask__counters_change_between_calls__keeps_the_last_answer, set_up),
		cmocka_unit_test_setup(ask__bond__has_each_member_that_is_not_being_reset, set_up),
		cmocka_unit_test_setup(read__during_a_write__fails, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
