/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration file to what `coronet doctor` says of hosts that fail in turn.
 */
#include "apps/coronet/doctor/doctor_stall.h"
#include "controlplane/config/apply/conf_apply.h"
#include "tests/unit/support/fake_host.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
/* after those that it wants before it */
#include <cmocka.h>

#define ADVICE "`token_coefficient: "

static char said[1024];

/** @return the number of things to fix; the text is in `said` */
static uint32_t examine(const char *root, uint32_t n_nodes, const char *totem)
{
	static char text[16384];
	struct cn_conf_diags diags = {0};
	struct cn_conf_tree tree = {0};
	struct cn_conf_env host;
	struct cn_conf conf;
	FILE *f = fmemopen(text, sizeof text, "w");
	uint32_t n_fix;

	(void)fprintf(f, "totem {\nversion: 2\ncluster_name: a\n%s}\nnodelist {\n", totem);
	for (uint32_t id = 1; id <= n_nodes; id++) {
		(void)fprintf(f, "node {\nnodeid: %u\nring0_addr: 10.1.1.%u\n}\n", id, id + 8);
	}
	(void)fputs("}\n", f);
	(void)fclose(f);
	cn_fake_host(&host);
	assert_int_equal(
		cn_conf_parse_text(&tree, &diags, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&tree), 0);
	assert_int_equal(cn_conf_apply(&tree, &host, &diags, &conf), 0);
	said[0] = '\0';
	f = fmemopen(said, sizeof said, "w");
	n_fix = cn_doctor_stall(&conf, root, f);
	(void)fclose(f);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&tree);
	cn_conf_diag_fini(&diags);
	return n_fix;
}

static bool fits(uint32_t n_nodes, const char *totem)
{
	assert_int_equal(examine("/nonexistent", n_nodes, totem), 0);
	return said[0] == '\0';
}

static void cn_doctor_stall__too_long__advises_the_highest_coefficient_that_fits(void **state)
{
	static const char *const files[] = {"", "token: 10000\n", "consensus: 12000\n"};

	(void)state;
	for (uint32_t i = 0; i < 12; i++) {
		const uint32_t n_nodes = 16u << i / 3;
		unsigned long advised;
		char totem[128];

		assert_false(fits(n_nodes, files[i % 3]));
		assert_ptr_equal(strstr(said, "note patience: "), said);
		assert_non_null(strstr(said, ADVICE));
		advised = strtoul(strstr(said, ADVICE) + strlen(ADVICE), NULL, 10);
		for (uint32_t more = 0; more < 2; more++) {
			(void)snprintf(totem, sizeof totem, "%stoken_coefficient: %lu\n",
				files[i % 3], advised + more);
			assert_int_equal(fits(n_nodes, totem), more == 0);
		}
	}
}

static void cn_doctor_stall__no_coefficient_fits__advises_a_lower_token(void **state)
{
	(void)state;
	assert_false(fits(5, "token: 30000\n"));
	assert_non_null(strstr(said, "lower `token`"));
}

static void cn_doctor_stall__few_nodes_or_short_patience__says_nothing(void **state)
{
	(void)state;
	assert_true(fits(13, ""));
	assert_false(fits(14, ""));
	assert_true(fits(2, "token: 30000\n"));
	assert_true(fits(28, "patience: short\n"));
}

static void cn_doctor_stall__on_proxmox__to_be_fixed(void **state)
{
	char root[] = "/tmp/coronet-doctor-XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(root));
	assert_true(chdir(root) == 0 && mkdir("etc", 0700) == 0 && mkdir("etc/pve", 0700) == 0);
	assert_int_equal(examine(root, 28, ""), 1);
	assert_ptr_equal(strstr(said, "FIX  patience: "), said);
	assert_non_null(strstr(said, "for 89 s"));
	assert_non_null(strstr(said, ADVICE "298`"));
	assert_true(rmdir("etc/pve") == 0 && rmdir("etc") == 0 && rmdir(root) == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			cn_doctor_stall__too_long__advises_the_highest_coefficient_that_fits),
		cmocka_unit_test(cn_doctor_stall__no_coefficient_fits__advises_a_lower_token),
		cmocka_unit_test(cn_doctor_stall__few_nodes_or_short_patience__says_nothing),
		cmocka_unit_test(cn_doctor_stall__on_proxmox__to_be_fixed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
