/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a configuration and what has been seen of a host to the advice of `coronet doctor --speed`.
 */
#include "apps/coronet/doctor/doctor_speed.h"

#include "rings/base/bits.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
/* after those that it wants before it */
#include <cmocka.h>

static struct cn_conf conf;
static struct cn_doctor_speed_host host;
static struct cn_conf_node nodes[2];

/** A node that lacks nothing, on a host without a free hugepage. */
static int tuned(void **state)
{
	static char cipher[] = "aes256";

	(void)state;
	conf = (struct cn_conf){.crypto_gcm = true,
		.nodes = nodes,
		.n_nodes = 1,
		.totem = {.transport = CN_CONF_KNET,
			.idle = CN_CONF_SPIN,
			.poll_core = 2,
			.crypto_cipher = cipher}};
	nodes[0].ring[0].sa.sa.sa_family = AF_INET;
	host = (struct cn_doctor_speed_host){.root = "/nonexistent",
		.n_cpus = 4,
		.mtus = {.paths = 9000, .ports = UINT32_MAX, .headers = 28}};
	return 0;
}

static void use_dpdk(uint32_t mtu)
{
	static char device[] = "0000:3b:00.0";

	conf.totem.transport = CN_CONF_DPDK;
	conf.dpdk.port[0] = (struct cn_conf_port){.configured = true,
		.device = device,
		.mtu = mtu,
		.poll_core = 2,
		.idle = CN_CONF_SPIN};
}

static void expect_nothing(void)
{
	struct cn_doctor_advice advice[CN_DOCTOR_ADVICE_KINDS];

	assert_int_equal(cn_doctor_speed(&conf, &host, advice), 0);
}

static void expect_only(const char *kind, const char *setting)
{
	struct cn_doctor_advice advice[CN_DOCTOR_ADVICE_KINDS];

	assert_int_equal(cn_doctor_speed(&conf, &host, advice), 1);
	assert_string_equal(advice[0].kind, kind);
	assert_non_null(strstr(advice[0].setting, setting));
	assert_true(strlen(advice[0].seen) > 0 && strlen(advice[0].price) > 0);
}

static void cn_doctor_speed__tuned__no_advice(void **state)
{
	(void)state;
	expect_nothing();
	conf.totem.idle = CN_CONF_YIELD;
	expect_nothing();
}

static void cn_doctor_speed__sleeps_or_moves__advised_if_a_cpu_is_spare(void **state)
{
	(void)state;
	conf.totem.idle = CN_CONF_BLOCK;
	expect_only("polling", "`totem.idle: spin`");
	conf.totem.idle = CN_CONF_SPIN;
	conf.totem.poll_core = -1;
	expect_only("pinning", "`totem.poll_core: CPU`");
	conf.totem.idle = CN_CONF_BLOCK;
	host.n_cpus = 1;
	expect_nothing();
}

static void cn_doctor_speed__dpdk__each_port_counts(void **state)
{
	(void)state;
	use_dpdk(9000);
	conf.totem.idle = CN_CONF_BLOCK;
	expect_nothing();
	conf.dpdk.port[1] = conf.dpdk.port[0];
	conf.dpdk.port[1].poll_core = -1;
	expect_only("pinning", "`dpdk.port.poll_core: CPU`");
}

static void cn_doctor_speed__no_gcm__advised_only_with_a_cipher(void **state)
{
	static char none[] = "none";

	(void)state;
	conf.crypto_gcm = false;
	expect_only("gcm", "`coronet.crypto_gcm: yes`");
	conf.totem.crypto_cipher = none;
	expect_nothing();
}

static void cn_doctor_speed__normal_pages__names_what_keeps_hugepages_away(void **state)
{
	(void)state;
	host.has_normal_pages = true;
	expect_only("hugepages", "`sysctl vm.nr_hugepages=");
	conf.ipc.hugepages = CN_CONF_HUGEPAGES_NO;
	expect_only("hugepages", "`ipc.hugepages: auto`");
	use_dpdk(9000);
	conf.dpdk.hugepages = CN_CONF_HUGEPAGES_NO;
	expect_only("hugepages", "`dpdk.hugepages: auto`");
}

static void cn_doctor_speed__short_frames__the_settings_of_the_transport(void **state)
{
	(void)state;
	host.mtus = cn_doctor_frames_mtus(&conf);
	expect_nothing(); /* a node without a peer has no path */
	use_dpdk(1500);
	host.mtus = cn_doctor_frames_mtus(&conf);
	expect_only("jumbo_frames", "switches, `dpdk.port.mtu: 9000`, `totem.netmtu: 8972`");
	use_dpdk(4000);
	host.mtus = cn_doctor_frames_mtus(&conf);
	expect_only("jumbo_frames", "`totem.netmtu: 3972`");
	conf.totem.netmtu = 3972;
	host.mtus = cn_doctor_frames_mtus(&conf);
	expect_nothing();
}

static void judge_rdma(uint32_t ip_mtu, uint32_t netmtu)
{
	conf.totem.transport = CN_CONF_RDMA;
	conf.totem.netmtu = netmtu;
	host.mtus.paths = ip_mtu;
	cn_doctor_frames_judge(&conf, &host.mtus);
}

static void cn_doctor_speed__rdma__advice_until_frames_have_4096_bytes(void **state)
{
	(void)state;
	judge_rdma(1500, 3972);
	expect_only("jumbo_frames", "4200 on the interfaces and switches, no `totem.netmtu`");
	judge_rdma(4096, 0);
	expect_only("jumbo_frames", "4200 on the interfaces and switches, and a restart");
	judge_rdma(9000, 1500);
	expect_only("jumbo_frames", "no `totem.netmtu`");
	judge_rdma(4200, 0);
	expect_nothing();
	judge_rdma(9000, 4000);
	expect_nothing();
	judge_rdma(2044, 0); /* InfiniBand */
	expect_nothing();
}

static void cn_doctor_speed__corosyncs_patience__short_is_advised_without_pacemaker(void **state)
{
	static const char *const folders[] = {"usr", "usr/sbin", "usr/sbin/pacemakerd"};
	char root[] = "/tmp/doctor_speed.XXXXXX";
	int fd;

	(void)state;
	conf.detector = (struct cn_conf_detector){.short_patience_ms = 3000, .patience_ms = 8330};
	expect_nothing(); /* a single node waits for nobody */
	conf.n_nodes = 2;
	expect_only("patience", "`totem.patience: short`");
	host.root = mkdtemp(root);
	fd = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	for (size_t i = 0; i < CN_ARRAY_LEN(folders); i++) {
		assert_int_equal(mkdirat(fd, folders[i], 0700), 0);
	}
	expect_nothing();
	for (size_t i = CN_ARRAY_LEN(folders); i > 0; i--) {
		assert_int_equal(unlinkat(fd, folders[i - 1], AT_REMOVEDIR), 0);
	}
	assert_int_equal(close(fd), 0);
	assert_int_equal(rmdir(root), 0);
	conf.detector.patience_ms = 3000;
	expect_nothing();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(cn_doctor_speed__tuned__no_advice, tuned),
		cmocka_unit_test_setup(
			cn_doctor_speed__sleeps_or_moves__advised_if_a_cpu_is_spare, tuned),
		cmocka_unit_test_setup(cn_doctor_speed__dpdk__each_port_counts, tuned),
		cmocka_unit_test_setup(cn_doctor_speed__no_gcm__advised_only_with_a_cipher, tuned),
		cmocka_unit_test_setup(
			cn_doctor_speed__normal_pages__names_what_keeps_hugepages_away, tuned),
		cmocka_unit_test_setup(
			cn_doctor_speed__short_frames__the_settings_of_the_transport, tuned),
		cmocka_unit_test_setup(
			cn_doctor_speed__rdma__advice_until_frames_have_4096_bytes, tuned),
		cmocka_unit_test_setup(
			cn_doctor_speed__corosyncs_patience__short_is_advised_without_pacemaker,
			tuned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
