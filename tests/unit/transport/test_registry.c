/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The registry: which transports are built in, and what is said of those that are not.
 */
#include "dataplane/transport/transport.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static void registry_find__known_and_unknown_names__table_or_null(void **state)
{
	(void)state;
	assert_non_null(cn_registry_find("udpu"));
	assert_non_null(cn_registry_find("udp"));
	assert_null(cn_registry_find("udpx"));
	assert_null(cn_registry_find(""));
}

static void registry_load__unknown_name__says_so(void **state)
{
	char why[64] = "";

	(void)state;
	assert_null(cn_registry_load("sctp", why, sizeof why));
	assert_string_equal(why, "this version has no such transport");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(registry_find__known_and_unknown_names__table_or_null),
		cmocka_unit_test(registry_load__unknown_name__says_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
