/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The syntax of a bond, and the kinds of device names.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/bond_args.h"
#include "dataplane/transport/dpdk/device_name.h"

#include <errno.h>

#define MIXED                                                                                      \
	"net_bonding0,slave=3b:00.0,mode=802.3ad,member=[net_tap0,iface=a,b=c],primary=3b:00.0,x=" \
	"y"
#define UUID "f8615163-0001-1000-2000-000d3a6f1b2c"

static void read__both_spellings__members_keep_their_arguments(void **state)
{
	struct cn_bond_args bond;

	(void)state;
	assert_int_equal(cn_bond_args_read(MIXED, NULL, 0, &bond), 0);
	assert_int_equal(bond.mode, CN_BOND_LACP);
	assert_int_equal(bond.n_members, 2);
	assert_string_equal(bond.member[0], "3b:00.0");
	assert_string_equal(bond.member[1], "net_tap0,iface=a,b=c");
	assert_true(cn_bond_args_has_hardware(MIXED));
	assert_false(cn_bond_args_has_hardware("net_bonding0,mode=0,slave=net_null0"));
}

static void for_driver__either_release__its_word_and_a_number(void **state)
{
	char text[256];

	(void)state;
	cn_bond_args_for_driver(MIXED, "slave", text, sizeof text);
	assert_string_equal(
		text, "net_bonding0,slave=3b:00.0,mode=4,slave=net_tap0,primary=3b:00.0,x=y");
	cn_bond_args_for_driver(MIXED, "member", text, sizeof text);
	assert_string_equal(
		text, "net_bonding0,member=3b:00.0,mode=4,member=net_tap0,primary=3b:00.0,x=y");
}

static void read__written_wrongly__says_what(void **state)
{
	static const char *const wrong[][2] = {{"net_bonding0", "has no mode"},
		{"net_bonding0,", "has no mode"}, {"net_bonding0,mode=1", "has no members"},
		{"net_bonding0,mode=7,slave=1:0.0", "\"mode=7\": expected"},
		{"net_bonding0,mode,slave=1:0.0", "\"mode\": expected"},
		{"net_bonding0,mode=1,mode=1", "only one mode"},
		{"net_bonding0,mode=1,slave=eth0", "\"slave=eth0\": a member is"},
		{"net_bonding0,mode=1,slave=", "\"slave=\": a member is"},
		{"net_bonding0,mode=1,slave=net_bonding1", "other than a bond"},
		{"net_bonding0,mode=1,slave=[1:0.0,a=b", "member=[DEVICE"},
		{"net_bonding0,mode=1,slave=[1:0.0]x", "member=[DEVICE"},
		{"eth_bond0,slave=1:0.0,slave=1:0.1,slave=1:0.2,slave=1:0.3,slave=1:0.4",
			"at most 4"}};
	struct cn_bond_args bond;
	char why[512];

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(wrong); i++) {
		assert_int_equal(cn_bond_args_read(wrong[i][0], why, sizeof why, &bond), -EINVAL);
		assert_int_equal(bond.n_members, 0);
		if (strstr(why, wrong[i][1]) == NULL) {
			fail_msg("%s: %s", wrong[i][0], why);
		}
	}
}

static void check_distinct__card_named_twice__refused(void **state)
{
	const char *devices[] = {"0000:3B:00.0,a=b", MIXED};
	char why[512];

	(void)state;
	assert_int_equal(cn_bond_args_check_distinct(devices, 2, why, sizeof why), -EINVAL);
	assert_non_null(strstr(why, "device net_bonding0: its member 3b:00.0 is named twice"));
	devices[0] = "0000:3b:00.1";
	assert_int_equal(cn_bond_args_check_distinct(devices, 2, why, sizeof why), 0);
	devices[0] = "net_bonding1,mode=1,slave=net_null0,slave=net_null0";
	assert_int_equal(cn_bond_args_check_distinct(devices, 1, why, sizeof why), -EINVAL);
}

static void name__uuid__is_vmbus_and_no_interface(void **state)
{
	(void)state;
	assert_true(cn_device_name_is_vmbus(UUID));
	assert_true(cn_device_name_is_vmbus(UUID ",latency=10"));
	assert_false(cn_device_name_is_xdp(UUID));
	assert_false(cn_device_name_is_pci(UUID));
	assert_true(cn_device_name_is_interface("bond0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(read__both_spellings__members_keep_their_arguments),
		cmocka_unit_test(for_driver__either_release__its_word_and_a_number),
		cmocka_unit_test(read__written_wrongly__says_what),
		cmocka_unit_test(check_distinct__card_named_twice__refused),
		cmocka_unit_test(name__uuid__is_vmbus_and_no_interface),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
