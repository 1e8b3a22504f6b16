/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of `coronet diagnose`: a struct cn_status in, findings out.
 */
#include "apps/coronet/diagnose/diagnose.h"
#include "tests/unit/apps/status_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HEALTHY "Nothing is wrong as far as this node can tell.\n"

/** Leaves the text in `output`. @return the number of findings */
static uint32_t diagnose(void)
{
	FILE *out = capture();
	uint32_t n = cn_diagnose_print(&s, CN_DETAIL_ALL, out);

	assert_int_equal(fclose(out), 0);
	return n;
}

static json_t *diagnose_json(uint32_t n_findings)
{
	FILE *out = capture();
	json_t *doc;

	assert_int_equal(cn_diagnose_print_json(&s, out), n_findings);
	assert_int_equal(fclose(out), 0);
	doc = json_loads(output, 0, NULL);
	assert_true(json_is_boolean(json_object_get(doc, "healthy")));
	assert_int_equal(json_is_true(json_object_get(doc, "healthy")), n_findings == 0);
	assert_int_equal(json_array_size(json_object_get(doc, "findings")), n_findings);
	return doc;
}

/** Expects one finding, in both forms. The status is healthy again afterwards. */
static void expect_only(const char *kind, const char *text)
{
	json_t *doc = diagnose_json(1);
	json_t *finding = json_array_get(json_object_get(doc, "findings"), 0);

	assert_string_equal(json_string_value(json_object_get(finding, "kind")), kind);
	assert_string_equal(json_string_value(json_object_get(finding, "text")), text);
	json_decref(doc);
	assert_int_equal(diagnose(), 1);
	output[strcspn(output, "\n")] = '\0';
	assert_string_equal(output, text);
	setup_healthy(NULL);
}

static void diagnose__healthy__nothing_but_the_last_change(void **state)
{
	json_t *doc;

	(void)state;
	assert_int_equal(diagnose(), 0);
	assert_string_equal(output, HEALTHY);
	s.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	s.change = (struct cn_status_change){
		.at_ns = CN_SEC(493), .cause = CN_CAUSE_TOKEN_LOST, .joined = {2, {2, 3}}};
	assert_int_equal(diagnose(), 0);
	assert_string_equal(
		output, HEALTHY "The ring last changed 7 s ago: token lost; joined: 2 3.\n");
	doc = diagnose_json(0);
	assert_string_equal(json_string_value(json_object_get(doc, "change")),
		"The ring last changed 7 s ago: token lost; joined: 2 3.");
	json_decref(doc);
}

static void diagnose__quorum_lost__found_without_any_string(void **state)
{
	(void)state;
	memset(s.strings, 0, s.strings_len);
	s.quorum = CN_STATUS_QUORUM_NO;
	expect_only(
		"quorum", "This partition has no quorum. Start or reconnect the missing nodes.");
}

static void diagnose__empty_status__not_healthy(void **state)
{
	(void)state;
	cn_status_init(&s);
	assert_int_equal(diagnose(), 3); /* interface, forming, quorum */
}

static void is_current__by_age__until_stale(void **state)
{
	char why[128];

	(void)state;
	assert_true(cn_diagnose_is_current(&s, s.written_ns + CN_DIAGNOSE_STALE, why, sizeof why));
	assert_false(
		cn_diagnose_is_current(&s, s.written_ns + CN_DIAGNOSE_STALE + 1, why, sizeof why));
	assert_non_null(strstr(why, "for 10 s"));
}

static void diagnose__knet_link_down__named_for_members_only(void **state)
{
	const struct cn_status_knet_link down = {.enabled = 1, .port = 5406};

	(void)state;
	s.knet[1][1] = down;
	expect_only("link", "Link 1 to node 2 is down: pings get no answer. Check its interfaces, "
			    "cables and switches, and that firewalls pass UDP port 5406.");
	s.knet[1][1] = (struct cn_status_knet_link){.enabled = 1}; /* RDMA has no UDP port. */
	expect_only("link",
		"Link 1 to node 2 is down: pings get no answer. Check its cables and "
		"switches, and that `coronet rdma status` shows its port at both ends.");
	add_node(3, "clara", false);
	s.knet[2][1] = down;
	assert_int_equal(diagnose(), 1); /* that it is missing */
}

static void diagnose__narrow_link__knet_mtu_is_advised_for_knet_only(void **state)
{
#define NARROW                                                                                 \
	"The MTU of link 1 to node 2 is only 1500 bytes, so packets are shorter: raise it on " \
	"the interfaces and switch ports there"
	struct cn_status_knet_link link = {.enabled = 1, .connected = 1, .mtu = 1500};

	(void)state;
	s.knet[1][1] = link;
	s.narrow_links[1] = 1u << 1;
	expect_only("mtu", NARROW ".");
	link.port = 5406;
	s.knet[1][1] = link;
	s.narrow_links[1] = 1u << 1;
	expect_only("mtu", NARROW ", or set totem.knet_mtu.");
}

static void diagnose__lossy_rdma_link__named(void **state)
{
	(void)state;
	s.node[0].link[1].state = CN_STATUS_LINK_UP;
	s.knet[1][0] = s.knet[1][1] = (struct cn_status_knet_link){.enabled = 1, .connected = 1};
	s.knet_loss[1][0] = (struct cn_status_knet_loss){.percent = 10, .is_lossy = 1};
	expect_only("loss",
		"Link 0 loses packets between node 1 and node 2: 10 % of the last pings. Check the "
		"link's interface, cable and switch port at both nodes.");
}

static void diagnose__rdma_multicast_fails__link_cause_and_remedy(void **state)
{
	(void)state;
	s.fallback[1] = (struct cn_status_fallback){.n_nodes = 1, .is_joined = 1, .is_ethernet = 1};
	expect_only("link",
		"Multicast on link 1 does not reach 1 of the nodes, so data goes to them by "
		"connection: check the switches' IGMP snooping and querier, or set rdma.data to rc "
		"on all nodes.");
	s.fallback[0].n_nodes = 1;
	expect_only("link",
		"This node cannot join the multicast group of link 0, so data goes by connection: "
		"check that each port has the rate and MTU of the subnet manager's group, or set "
		"rdma.data to rc on all nodes.");
}

static void diagnose__link_to_stalling_node_down__named_if_another_answers(void **state)
{
	(void)state;
	s.n_peers = 2;
	s.peer[0].id = 1;
	s.peer[1].id = 2;
	s.quality[1].stalled_percent = 50;
	s.knet[1][0] = s.knet[1][1] = (struct cn_status_knet_link){.enabled = 1};
	assert_int_equal(diagnose(), 1); /* that it stalls */
	s.knet[1][0].connected = 1;
	assert_int_equal(diagnose(), 2);
	assert_non_null(strstr(output, "Link 1 to node 2 is down"));
}

static void diagnose__key_wrong_or_lagging__names_the_node(void **state)
{
	(void)state;
	s.knet[1][0].key = CN_STATUS_KEY_LAGGING;
	expect_only("key",
		"A key change waits for node 2, so the old settings are still in use. Give "
		"all nodes the same key, crypto_cipher and crypto_hash, and reload again.");
	s.knet[1][0].key = CN_STATUS_KEY_WRONG;
	expect_only("key",
		"Packets from node 2 cannot be authenticated: the key, transport, "
		"crypto_cipher or crypto_hash differs. Copy the key file and these settings "
		"from a member of the ring to the node outside it, and restart that node.");
}

static void diagnose__ring_faults__one_finding_each(void **state)
{
	(void)state;
	s.state = CN_STATE_GATHER;
	expect_only("forming", "The ring is re-forming (GATHER): message delivery is suspended.");
	add_node(3, "clara", false);
	expect_only("missing", "Node 3 clara is configured but not in the ring.");
	s.sync_service = cn_status_add_str(&s, "cpg");
	s.sync_waits_for = (struct cn_status_ids){2, {2, 3}};
	expect_only("synchronisation", "The synchronisation of cpg waits for node 2, 3. Check the "
				       "log and the load there.");
	s.slow_node = 7;
	expect_only("slow",
		"Node 7 is slow, or loses packets: it lacks messages in more than a quarter of the "
		"token rotations, which delays the others. Check its load and its network.");
	s.client_backlog = 1024 * 1024 - 1;
	assert_int_equal(diagnose(), 0);
	s.client_backlog++;
	expect_only("clients", "Clients are too slow: 1048576 bytes are queued for them.");
	s.n_write_errors = 1;
	s.write_error[0] = (struct cn_status_write_error){.path = cn_status_add_str(&s, "/a"),
		.cause = cn_status_add_str(&s, "Cause"),
		.effect = cn_status_add_str(&s, "Effect."),
		.remedy = cn_status_add_str(&s, "Remedy.")};
	expect_only("disk", "Cannot write /a: Cause. Effect. Remedy.");
	s.n_slow_readers = 1;
	s.slow_reader[0] = (struct cn_status_slow_reader){3, 4711, cn_status_add_str(&s, "locks")};
	expect_only("clients",
		"Process 4711 on node 3 reads group \"locks\" too slowly: the group's "
		"senders are throttled. Make it dispatch faster, or stop it.");
	s.n_slow_readers_omitted = 2;
	expect_only("clients", "2 more processes read their groups too slowly.");
}

static void diagnose__gcm_without_effect__says_why(void **state)
{
	(void)state;
	s.gcm[1] = CN_STATUS_GCM_PENDING;
	assert_int_equal(diagnose(), 0);
	s.gcm[1] = CN_STATUS_GCM_COROSYNC;
	expect_only("gcm",
		"crypto_gcm is not in effect with node 2: Corosync lacks it. That "
		"traffic has crypto_cipher and crypto_hash, which is slower. Run Coronet "
		"there, or turn the setting off.");
}

static void diagnose__links__only_the_local_ones(void **state)
{
	(void)state;
	s.node[0].link[1] =
		(struct cn_status_link){CN_STATUS_LINK_DOWN, cn_status_add_str(&s, "fd00::1")};
	s.node[1].link[1] = s.node[0].link[1];
	expect_only("link", "Link 1 of this node at fd00::1 is down.");
	s.node[0].link[0].state = CN_STATUS_LINK_SILENT;
	expect_only("link", "Link 0 of this node at 10.0.0.1 is silent.");
	s.node[0].link[0].state = CN_STATUS_LINK_DOWN;
	s.interface_up = 0;
	expect_only("interface",
		"The network interface of this node is down. Check its link and address.");
}

static void diagnose__one_way_link__if_often_and_lately(void **state)
{
	(void)state;
	s.n_one_way = 1;
	s.one_way[0] = (struct cn_status_one_way){
		.receiver = 2, .sender = 1, .times = 1, .last_ns = s.written_ns};
	assert_int_equal(diagnose(), 0);
	s.one_way[0].times = 2;
	s.one_way[0].last_ns -= CN_SEC(121);
	assert_int_equal(diagnose(), 0);
	s.one_way[0].last_ns += CN_SEC(1);
	expect_only("link",
		"Node 2 does not hear node 1, although node 1 is running (seen 2 times, "
		"last 120 s ago): check the network from 1 to 2.");
}

static void diagnose__recent_errors__by_kind(void **state)
{
	(void)state;
	add_recent(CN_STATUS_ERROR_DROPPED, 4, "x");
	s.late_behind = 4; /* of no interest unless a token was late */
	expect_only("dropped", "Packets are dropped: within the last two minutes 4 x.");
	add_recent(CN_STATUS_ERROR_LATE, 1, "x");
	expect_only("late", "The token is late: within the last two minutes 1 x.");
	add_recent(CN_STATUS_ERROR_PAUSED, 1, "x");
	expect_only("paused", "This node stalled: within the last two minutes 1 x.");
	add_recent(CN_STATUS_ERROR_BROKEN, 1, "x");
	expect_only("broken", "The ring failed: within the last two minutes 1 x.");
	add_recent(CN_STATUS_ERROR_CLIENTS, 2, "x");
	expect_only("clients", "Clients are too slow: within the last two minutes 2 x.");
	add_recent(CN_STATUS_ERROR_LATE, 2, "x");
	s.late_behind = 4;
	assert_int_equal(diagnose(), 2);
	assert_non_null(strstr(output, "Node 4 was the last to send before"));
}

static void diagnose__largest_cluster_missing__every_node_and_later_rules(void **state)
{
	(void)state;
	for (uint32_t id = 3; id <= CN_NODES_MAX; id++) {
		add_node(id, "\xff", false);
	}
	s.slow_node = 2;
	json_decref(diagnose_json(CN_NODES_MAX - 1));
	assert_int_equal(diagnose(), CN_NODES_MAX - 1);
	assert_non_null(strstr(output, "Node 384 ? is configured but not in the ring.\nNode 2 is"));
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup_healthy)
	const struct CMUnitTest tests[] = {
		CASE(diagnose__healthy__nothing_but_the_last_change),
		CASE(diagnose__quorum_lost__found_without_any_string),
		CASE(diagnose__empty_status__not_healthy),
		CASE(is_current__by_age__until_stale),
		CASE(diagnose__knet_link_down__named_for_members_only),
		CASE(diagnose__narrow_link__knet_mtu_is_advised_for_knet_only),
		CASE(diagnose__lossy_rdma_link__named),
		CASE(diagnose__rdma_multicast_fails__link_cause_and_remedy),
		CASE(diagnose__link_to_stalling_node_down__named_if_another_answers),
		CASE(diagnose__key_wrong_or_lagging__names_the_node),
		CASE(diagnose__ring_faults__one_finding_each),
		CASE(diagnose__gcm_without_effect__says_why),
		CASE(diagnose__links__only_the_local_ones),
		CASE(diagnose__one_way_link__if_often_and_lately),
		CASE(diagnose__recent_errors__by_kind),
		CASE(diagnose__largest_cluster_missing__every_node_and_later_rules),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
