/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration to a transport, which is a fake: what it says on the way.
 */
#include "controlplane/host/setup/transport_setup.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** What the transport answers. */
static int open_rc;

static int fake_open(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
	uint32_t errlen)
{
	(void)conf;
	*ret = NULL;
	(void)snprintf(errbuf, errlen, "a small buffer");
	return open_rc;
}

const struct cn_transport_ops *cn_registry_find(const char *name)
{
	static const struct cn_transport_ops ops = {.open = fake_open};

	assert_string_equal(name, "udpu");
	return &ops;
}

const struct cn_transport_ops *cn_registry_load(const char *name, char *errbuf, size_t errlen)
{
	(void)errbuf;
	(void)errlen;
	return cn_registry_find(name);
}

/** Opens it. text: [64] what is left as the reason of a failure. */
static int open_uplink(int rc, char *text)
{
	struct cn_conf_node node = {.nodeid = 1};
	struct cn_conf conf = {.totem.transport = CN_CONF_UDPU, .nodes = &node, .n_nodes = 1};
	struct cn_uplink_want want = {0};
	struct cn_pool_conf pool = {0};
	struct cn_transport *t;
	struct cn_uplink u = {0};

	open_rc = rc;
	assert_int_equal(cn_uplink_prepare(&u, &conf, &want, &pool, text, 64), 0);
	rc = cn_uplink_open(&u, NULL, &t, text, 64);
	cn_uplink_fini(&u);
	return rc;
}

static void uplink_open__remark_or_reason__only_the_reason_is_left(void **state)
{
	char text[64] = "";

	(void)state;
	assert_int_equal(open_uplink(-EADDRINUSE, text), -EADDRINUSE);
	assert_string_equal(text, "a small buffer");
	assert_int_equal(open_uplink(0, text), 0);
	assert_string_equal(text, "");
}

/** Whom everybody hears but nobody can pass a token to would keep a ring from forming. */
static void uplink_peers__packets_to_a_group__only_those_of_the_list(void **state)
{
	static const struct {
		enum cn_conf_transport transport;
		enum cn_conf_form form; /**< of dpdk */
		bool block;
		bool only_listed;
	} table[] = {
		{CN_CONF_UDPU, CN_CONF_FORM_UDPU, true, true},
		{CN_CONF_UDPU, CN_CONF_FORM_UDPU, false, false},
		{CN_CONF_UDP, CN_CONF_FORM_UDPU, true, true},
		{CN_CONF_UDP, CN_CONF_FORM_UDPU, false, true},
		{CN_CONF_DPDK, CN_CONF_FORM_UDPU, false, false},
		{CN_CONF_DPDK, CN_CONF_FORM_UDP, false, true},
	};
	struct cn_conf_node node = {.nodeid = 1, .ring[0].sa.in.sin_family = AF_INET};
	struct cn_peer peer;
	bool only_listed;

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		struct cn_conf conf = {.nodes = &node, .n_nodes = 1};
		conf.totem.transport = table[i].transport;
		conf.totem.block_unlisted_ips = table[i].block;
		conf.dpdk.form = table[i].form;
		assert_int_equal(cn_uplink_peers(&conf, &peer, &only_listed), 1);
		assert_true(only_listed == table[i].only_listed);
		assert_int_equal(peer.node, 1);
	}
}

/** Such a node is in the list for the sake of its id, and Corosync takes it. */
static void uplink_peers__node_without_address__left_out(void **state)
{
	struct cn_conf_node nodes[] = {{.nodeid = 9, .name = (char[]){"spare"}},
		{.nodeid = 1, .ring[0].sa.in.sin_family = AF_INET}};
	struct cn_conf conf = {.nodes = nodes, .n_nodes = 2};
	struct cn_peer peers[2];
	bool only_listed;

	(void)state;
	assert_int_equal(cn_uplink_peers(&conf, peers, &only_listed), 1);
	assert_int_equal(peers[0].node, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(uplink_open__remark_or_reason__only_the_reason_is_left),
		cmocka_unit_test(uplink_peers__packets_to_a_group__only_those_of_the_list),
		cmocka_unit_test(uplink_peers__node_without_address__left_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
