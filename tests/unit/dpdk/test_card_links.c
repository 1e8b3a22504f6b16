/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The VLAN filter, speed, FEC and pause frames of each family of cards.h. Arguments: a pattern of
 * the cases to run, which are named FAMILY: CASE.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "rings/base/stats_page.h"
#include "tests/unit/dpdk/card_fixture.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define VLAN       12u
#define MEMORY_MIB 64u

static void assert_contains(const char *text, const char *part)
{
	if (strstr(text, part) == NULL) {
		fail_msg("\"%s\" is not in \"%s\"", part, text);
	}
}

static int setup(void **state)
{
	int rc = fixture_setup(state);

	((struct fixture *)*state)->dpdk.memory_mib = 32; /* short queues are made faster */
	return rc;
}

/** Any card is reset if its driver raises the event. */
static void reset(struct fixture *x)
{
	struct fake_device *d = x->device;
	const struct cn_dpdk_port *p = &x->t->port[0];

	assert_int_equal(d->on_reset(d->id, RTE_ETH_EVENT_INTR_RESET, d->on_reset_arg, NULL), 0);
	for (time_t end = fixture_deadline(); p->stats.resets == 0 || p->paused;
		fixture_wait(end)) {
		(void)fixture_poll(x, NULL);
	}
}

static void assert_shown(struct fixture *x, uint64_t mbps, enum cn_dpdk_fec fec)
{
	static struct cn_stats_page page;

	memset(&page, 0, sizeof page);
	cn_stats_page_init(&page);
	cn_dpdk_ops->page_names(x->t, &page);
	cn_dpdk_ops->page_publish(x->t, &page);
	assert_int_equal(cn_stats_page_value(&page, "dpdk.0.speed_mbps", 1), mbps);
	assert_int_equal(cn_stats_page_value(&page, "dpdk.0.fec", 99), fec);
}

static void vlan__before_and_after_a_reset__received(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].vlan = VLAN;
	fixture_open(x);
	assert_null(strstr(x->text, "vlan"));
	fixture_inject(x, FIXTURE_DATA, 200);
	fixture_expect(x, 1, NULL);
	reset(x);
	fixture_inject(x, FIXTURE_DATA, 200);
	fixture_expect(x, 1, NULL);
	fixture_close(x);
	assert_int_equal(x->device->vlan, 0);
}

static void vlan__filter_refuses__starts_without_it(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].vlan = VLAN;
	x->device->refuses_vlan = true;
	assert_int_equal(fixture_try_open(x), 0);
	assert_int_equal(x->device->conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER, 0);
	assert_int_equal(strstr(x->text, "its filter refuses dpdk.port.vlan") != NULL,
		x->card->vlan != CARD_VLAN_NO_FILTER && !x->card->bifurcated);
}

static void link__no_keys__shown_and_left_alone(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	assert_int_equal(x->device->conf.link_speeds, RTE_ETH_LINK_SPEED_AUTONEG);
	assert_int_equal(x->device->conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER, 0);
	assert_int_equal(x->device->fec, 0);
	assert_false(x->device->is_pause_off);
	assert_shown(x, 25000, x->card->fec != 0 ? CN_DPDK_FEC_BASER : CN_DPDK_FEC_NONE);
}

static void speed__set__holds_after_a_reset_or_is_explained(void **state)
{
	struct fixture *x = *state;
	char log[1024] = "";

	x->dpdk.port[0].speed_mbps = 10000;
	x->dpdk.port[0].is_speed_forced = true;
	if (x->card->bifurcated) {
		assert_int_equal(fixture_try_open(x), -EINVAL);
		assert_contains(x->text, "`ethtool -s`");
		return;
	}
	fixture_open(x);
	(void)cn_dpdk_ops->next_log(x->t, log, sizeof log); /* it may be empty */
	assert_int_equal(strstr(log, "ignores dpdk.port.speed") != NULL, x->card->ignores_speed);
	assert_int_equal(strstr(log, "ignores dpdk.port.autoneg") != NULL,
		strcmp(x->card->name, "ice") == 0);
	reset(x);
	assert_int_equal(
		x->device->conf.link_speeds, RTE_ETH_LINK_SPEED_10G | RTE_ETH_LINK_SPEED_FIXED);
	assert_shown(x, x->card->ignores_speed ? 25000 : 10000,
		x->card->fec != 0 ? CN_DPDK_FEC_BASER : CN_DPDK_FEC_NONE);
	(void)cn_dpdk_ops->next_log(x->t, log, sizeof log); /* the next case starts without it */
}

static void speed__not_offered__names_the_key_and_the_offers(void **state)
{
	static const uint32_t speeds[] = {40000, 12345};
	struct fixture *x = *state;

	for (size_t i = 0; i < CN_ARRAY_LEN(speeds); i++) {
		bool is_refused =
			speeds[i] == 12345 || x->card->refuses_speed || x->card->bifurcated;

		x->dpdk.port[0].speed_mbps = speeds[i];
		assert_int_equal(fixture_try_open(x), is_refused ? -EINVAL : 0);
		if (!is_refused) {
			assert_true(cn_dpdk_ops->next_log(x->t, x->text, sizeof x->text));
		}
		assert_contains(x->text, "device " FAKE_PCI0);
		assert_contains(x->text, "dpdk.port.speed");
		if (x->card->speeds != 0 && !x->card->bifurcated) {
			assert_contains(x->text, (x->card->speeds & RTE_ETH_LINK_SPEED_1G) != 0
							 ? "offers 1000, 10000:"
						 : x->card->unlisted_speeds != 0
							 ? "offers 25000:"
							 : "offers 10000, 25000");
		}
		fixture_close(x);
	}
}

static void fec__set__holds_after_a_reset_or_is_explained(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].fec = CN_DPDK_FEC_RS;
	if (x->card->fec == 0) {
		assert_int_not_equal(fixture_try_open(x), 0);
		assert_contains(x->text, "dpdk.port.fec");
		assert_contains(x->text, x->card->bifurcated ? "--set-fec" : "no choice of FEC");
		return;
	}
	fixture_open(x);
	assert_shown(x, 25000, CN_DPDK_FEC_RS);
	reset(x);
	assert_shown(x, 25000, CN_DPDK_FEC_RS);
	fixture_close(x);
	x->dpdk.port[0].fec = CN_DPDK_FEC_OFF;
	if ((x->card->fec & 1u << RTE_ETH_FEC_NOFEC) != 0) {
		fixture_open(x);
		assert_shown(x, 25000, CN_DPDK_FEC_OFF);
	} else {
		assert_int_equal(fixture_try_open(x), -EINVAL);
		assert_contains(x->text, "dpdk.port.fec is off");
		assert_contains(x->text, "at 25000 Mbit/s: auto, baser, rs");
	}
}

static void fec__link_down__set_also_after_a_reset(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].fec = CN_DPDK_FEC_RS;
	x->device->is_link_down = true;
	assert_int_equal(fixture_try_open(x) == 0, x->card->fec != 0);
	if (x->card->fec != 0) {
		assert_int_equal(x->device->fec, 1u << RTE_ETH_FEC_RS);
		reset(x);
		assert_int_equal(x->device->fec, 1u << RTE_ETH_FEC_RS);
	}
}

static void pause__off__holds_after_a_reset_or_is_explained(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].is_pause_off = true;
	assert_int_equal(fixture_try_open(x), x->card->bifurcated ? -EINVAL : 0);
	if (x->card->bifurcated) {
		assert_contains(x->text, "`ethtool -A`");
	} else if (x->card->has_pause) {
		assert_true(x->device->is_pause_off);
		reset(x);
		assert_true(x->device->is_pause_off);
	} else {
		assert_true(cn_dpdk_ops->next_log(x->t, x->text, sizeof x->text));
		assert_contains(x->text, "refuses dpdk.port.pause_frames");
	}
}

static void pause__driver_keeps_autoneg__the_same(void **state)
{
	((struct fixture *)*state)->device->keeps_pause_autoneg = true;
	pause__off__holds_after_a_reset_or_is_explained(state);
}

static void start__no_memory_on_the_cards_node__receives_also_after_a_reset(void **state)
{
	struct fixture *x = *state;

	x->device->has_empty_node = true;
	fixture_open(x);
	assert_null(strstr(x->text, "memory"));
	reset(x);
	fixture_inject(x, FIXTURE_DATA, 200);
	fixture_expect(x, 1, NULL);
}

static void check__member_or_mana__judged_as_a_card(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].device = "net_bonding0,mode=1,slave=" FAKE_PCI0 ",member=" FAKE_PCI1;
	fake_sysfs_bind(FAKE_PCI1, "its_kernel_driver");
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, "device " FAKE_PCI1 ": it is bound to its_kernel_driver");
	x->dpdk.port[0].device = FAKE_PCI1;
	fake_sysfs_write(FAKE_PCI1 "/vendor", "0x1414\n");
	fake_sysfs_bind(FAKE_PCI1, "mana");
	assert_int_equal(fixture_try_open(x), -ENOTSUP);
	assert_contains(x->text, "a MANA cannot be a port");
	assert_null(strstr(x->text, "vfio"));
}

static const struct CMUnitTest cases[] = {
	cmocka_unit_test(vlan__before_and_after_a_reset__received),
	cmocka_unit_test(vlan__filter_refuses__starts_without_it),
	cmocka_unit_test(link__no_keys__shown_and_left_alone),
	cmocka_unit_test(speed__set__holds_after_a_reset_or_is_explained),
	cmocka_unit_test(speed__not_offered__names_the_key_and_the_offers),
	cmocka_unit_test(fec__set__holds_after_a_reset_or_is_explained),
	cmocka_unit_test(fec__link_down__set_also_after_a_reset),
	cmocka_unit_test(pause__off__holds_after_a_reset_or_is_explained),
	cmocka_unit_test(pause__driver_keeps_autoneg__the_same),
	cmocka_unit_test(start__no_memory_on_the_cards_node__receives_also_after_a_reset),
	cmocka_unit_test(check__member_or_mana__judged_as_a_card),
};

static int start_eal(void **state)
{
	static const struct cn_dpdk_conf conf = {
		.memory_mib = MEMORY_MIB, .hugepages = CN_DPDK_HUGEPAGES_NO};
	char error[512];

	(void)state;
	return cn_eal_start(&conf, error, sizeof error);
}

int main(int argc, char **argv)
{
	static struct CMUnitTest tests[CARDS_N * CN_ARRAY_LEN(cases)];
	static char names[CN_ARRAY_LEN(tests)][96];
	static struct card rows[CARDS_N];
	int failed;

	memcpy(rows, cards, sizeof rows); /* cmocka's state is not const */
	for (size_t n = 0; n < CN_ARRAY_LEN(tests); n++) {
		const struct CMUnitTest *c = &cases[n % CN_ARRAY_LEN(cases)];
		struct card *card = &rows[n / CN_ARRAY_LEN(cases)];
		(void)snprintf(names[n], sizeof names[n], "%s: %s", card->name, c->name);
		tests[n] =
			(struct CMUnitTest){names[n], c->test_func, setup, fixture_teardown, card};
	}
	cmocka_set_test_filter(argc > 1 ? argv[1] : NULL);
	failed = cmocka_run_group_tests(tests, start_eal, NULL);
	cn_eal_stop();
	return failed != 0;
}
