/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which groups of settings two files differ in: none for equivalent ones, else exactly one.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_digest.h"
#include "tests/unit/support/fake_host.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NODE(id, address, more) "node {\nnodeid: " #id "\nring0_addr: " address "\n" more "}\n"
#define ONE                     NODE(1, "127.0.0.1", "")
#define TWO                     NODE(2, "10.1.1.2", "")
#define THREE                   NODE(3, "10.1.1.3", "")
#define IN(name)                (1u << CN_CONF_GROUP_##name)

/** A file, as what it adds to the plain one, and the groups in which it differs from that. */
static const struct variant {
	const char *totem, *quorum, *nodes;
	uint32_t differs;
} variants[] = {
	{"", "", ONE TWO THREE, 0},
	{"token: +3000\nnetmtu: 1500\njoin: 50\nconsensus: 4380\n", "", THREE ONE TWO, 0},
	{"config_version: 9\nidle: yield\n", "expected_votes: 3\ntwo_node: no\nwait_for_all: 0\n",
		ONE NODE(2, "10.1.1.2", "quorum_votes: 1\n") THREE, 0},
	{"", "", ONE TWO, IN(NODES) | IN(ADDRESSES) | IN(NAMES_VOTES)},
	{"", "", ONE NODE(2, "10.1.1.3", "") NODE(3, "10.1.1.2", ""), IN(ADDRESSES)},
	{"", "", ONE TWO NODE(3, "10.1.1.3", "quorum_votes: 2\n"), IN(NAMES_VOTES)},
	{"cluster_name: b\n", "", ONE TWO THREE, IN(CLUSTER_NAME)},
	{"transport: udp\n", "", ONE TWO THREE, IN(TRANSPORT)},
	{"token: 30000\n", "", ONE TWO THREE, IN(TOKEN)},
	{"consensus: 9000\n", "", ONE TWO THREE, IN(TIMERS)},
	{"token_coefficient: 0\n", "", ONE TWO THREE, IN(TIMERS)},
	{"netmtu: 1400\n", "", ONE TWO THREE, IN(NETMTU)},
	{"window_size: 100\n", "", ONE TWO THREE, IN(WINDOW)},
	{"", "expected_votes: 5\n", ONE TWO THREE, IN(QUORUM)},
	{"", "wait_for_all: yes\n", ONE TWO THREE, IN(QUORUM_OPTIONS)},
	{"", "device {\nmodel: net\n}\n", ONE TWO THREE, IN(QUORUM_DEVICE)},
};

static struct cn_conf_detector digests_of(const struct variant *v)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_detector ret;
	struct cn_conf_env host;
	struct cn_conf_tree t = {0};
	struct cn_conf conf;
	char text[1024];

	(void)snprintf(text, sizeof text,
		"totem {\nversion: 2\ntransport: udpu\ncluster_name: a\n%s}\n"
		"quorum {\nprovider: corosync_votequorum\n%s}\nnodelist {\n%s}\n",
		v->totem, v->quorum, v->nodes);
	cn_fake_host(&host);
	assert_int_equal(cn_conf_parse_text(&t, &d, "f", text, strlen(text), CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&t), 0);
	assert_int_equal(cn_conf_apply(&t, &host, &d, &conf), 0);
	ret = conf.detector;
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	return ret;
}

static void digest__variants__differ_in_their_groups(void **state)
{
	struct cn_conf_detector plain = digests_of(&variants[0]);

	(void)state;
	for (size_t i = 1; i < CN_ARRAY_LEN(variants); i++) {
		struct cn_conf_detector other = digests_of(&variants[i]);
		uint32_t differs = 0;

		for (uint32_t g = 0; g < CN_CONF_GROUP_N; g++) {
			differs |= (uint32_t)(other.digest[g] != plain.digest[g]) << g;
		}
		if (differs != variants[i].differs) {
			fail_msg("variant %zu differs in %#x", i, differs);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(digest__variants__differ_in_their_groups),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
