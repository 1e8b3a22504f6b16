/* SPDX-License-Identifier: BSD-3-Clause */
/* What `coronet doctor` finds on a host with RDMA devices. */
#include "tests/unit/apps/doctor_host.h"

#include "apps/coronet/doctor/doctor_rdma.h"

#define MLX5 "/sys/class/infiniband/mlx5_1"

static struct cn_conf_rdma rdma_conf;
static struct cn_doctor_rdma rdma;

/** A host with two devices. Port 2 of the second has the node's address, 10.0.0.1 on eth0. */
static struct cn_doctor_patient rdma_host(void)
{
	rdma_conf = (struct cn_conf_rdma){.gid_index = -1, .pkey = -1};
	rdma = (struct cn_doctor_rdma){.conf = &rdma_conf,
		.link[0].address.in = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x0a000001)},
		.link[0].interface = "eth0"};
	put("/dev/infiniband/rdma_cm", "");
	put("/dev/infiniband/uverbs1", "");
	put("/etc/libibverbs.d/mlx5.driver", "");
	put("/sys/class/net/eth0/address", "02:00:00:00:00:07");
	put("/sys/class/infiniband_verbs/uverbs0/ibdev", "mlx5_0");
	put("/sys/class/infiniband_verbs/uverbs1/ibdev", "mlx5_1");
	put("/sys/class/infiniband/mlx5_0/ports/1/state", "1: DOWN");
	put("/sys/class/infiniband/mlx5_0/device/vendor", "0x15b3");
	put(MLX5 "/node_type", "1: CA");
	put(MLX5 "/ports/2/state", "4: ACTIVE");
	put(MLX5 "/ports/2/gids/0", "fe80:0000:0000:0000:0102:0304:0506:0708");
	put(MLX5 "/ports/2/gids/1", "0000:0000:0000:0000:0000:0000:0000:0000");
	put(MLX5 "/ports/2/gids/2", "0000:0000:0000:0000:0000:ffff:0a00:0001");
	put(MLX5 "/ports/2/pkeys/0", "0xffff");
	return (struct cn_doctor_patient){
		.root = root, .rdma = &rdma, .process.lockable = UINT64_MAX};
}

static void cn_doctor_examine__two_rdma_links__each_port(void **state)
{
	struct cn_doctor_patient p = rdma_host();

	(void)state;
	rdma_conf.port = 2;
	rdma.link[1] = rdma.link[0];
	rdma.link[1].address.in.sin_addr.s_addr = htonl(0x0a000101);
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "link 1: no RDMA device has this node's address 10.0.1.1"));
	put(MLX5 "/ports/2/gids/1", "::ffff:10.0.1.1");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "both links are on port 2"));
	put(MLX5 "/ports/1/gids/0", "::ffff:10.0.1.1");
	assert_int_equal(examine(&p), 0);
	put(MLX5 "/ports/1/state", "2: INIT");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "link 1: port 1 of mlx5_1 is not active"));
	assert_non_null(strstr(said, "subnet manager"));
}

#define IPV4   "/proc/sys/net/ipv4/conf"
#define ROUTES "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n"
#define ARP    "IP address HW type Flags HW address Mask Device\n"

/** eth0 has 10.0.0.0/24, and eth1 this network. */
static void put_routes(uint32_t network, uint32_t mask, uint32_t gateway)
{
	char text[256];

	(void)snprintf(text, sizeof text,
		ROUTES "eth1\t%08X\t%08X\t0001\t0\t0\t0\t%08X\t0\t0\t0\n"
		       "eth0\t%08X\t00000000\t0001\t0\t0\t0\t%08X\t0\t0\t0",
		htonl(network), htonl(gateway), htonl(mask), htonl(0x0a000000), htonl(0xffffff00));
	put("/proc/net/route", text);
}

static void cn_doctor_examine__rdma_port_shares_its_network__arp_ignore_on_evidence(void **state)
{
	static const char *const remedies[] = {
		IPV4 "/all/arp_ignore", IPV4 "/eth1/arp_ignore", IPV4 "/eth1/arp_filter"};
	struct cn_doctor_patient p = rdma_host();

	(void)state;
	put_routes(0x0a000000, 0xffffff00, 0);
	assert_int_equal(examine(&p), 0); /* the settings cannot be read */
	for (size_t i = 0; i < CN_ARRAY_LEN(remedies); i++) {
		put(remedies[i], "0");
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(remedies); i++) {
		assert_int_equal(examine(&p), 1);
		assert_non_null(strstr(said, "eth1 is in the subnet of eth0"));
		assert_non_null(strstr(said, "`sysctl net.ipv4.conf.all.arp_ignore=1`"));
		put(remedies[i], "1");
		assert_int_equal(examine(&p), 0);
		put(remedies[i], "0");
	}
	put("/sys/class/net/eth1/flags", "0x1083"); /* `arp off` */
	assert_int_equal(examine(&p), 0);
	put("/sys/class/net/eth1/flags", "0x1003");
	put_routes(0x0a000000, 0xffffff00, 0x0a000101);
	assert_int_equal(examine(&p), 0);
	put_routes(0x0a000000, 0xff000000, 0);
	assert_int_equal(examine(&p), 0);
	put_routes(0x0a000100, 0xffffff00, 0);
	put("/proc/net/arp", ARP "10.0.0.2 0x1 0x2 02:00:00:00:00:01 * eth0\n"
				 "10.0.1.2 0x1 0x2 02:00:00:00:00:01 * eth1\n"
				 "10.0.0.3 0x1 0x0 00:00:00:00:00:00 * eth1");
	assert_int_equal(examine(&p), 0);
	put("/proc/net/arp", ARP "10.0.0.2 0x1 0x2 02:00:00:00:00:01 * eth1");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "eth1 hears neighbours of eth0"));
}

static void cn_doctor_examine__rdma_subnet_is_routed_elsewhere__filters_are_named(void **state)
{
	struct cn_doctor_patient p = rdma_host();

	(void)state;
	put_routes(0x0a000000, 0xffffff00, 0);
	put(IPV4 "/all/arp_ignore", "1");
	put(IPV4 "/all/rp_filter", "1");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "takes eth1, so eth0 answers no ARP"));
	assert_non_null(strstr(said, "`sysctl net.ipv4.conf.all.rp_filter=2`"));
	put(IPV4 "/eth0/rp_filter", "2");
	assert_int_equal(examine(&p), 0);
	put(IPV4 "/eth0/arp_filter", "1");
	assert_int_equal(examine(&p), 1);
	put("/proc/net/fib_triestat", "Main:\nId 100:");
	assert_int_equal(examine(&p), 0);
	put("/proc/net/fib_triestat", "Main:");
	put_routes(0x0a000100, 0xffffff00, 0);
	assert_int_equal(examine(&p), 0);
	put("/proc/net/route", ROUTES "eth1\t0000000A\t0\t1\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
				      "eth0\t0000000A\t0\t1\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
				      "eth0\t0200000A\t0\t1\t0\t0\t0\tFFFFFFFF\t0\t0\t0");
	assert_int_equal(examine(&p), 0);
}

static void cn_doctor_examine__other_kinds_of_rdma__found_by_the_hardware_address(void **state)
{
	struct cn_doctor_patient p = rdma_host();

	(void)state;
	put(MLX5 "/ports/2/gids/2", "::");
	put("/sys/class/net/eth0/address",
		"00:00:10:49:fe:80:00:00:00:00:00:00:01:02:03:04:05:06:07:08");
	assert_int_equal(examine(&p), 0);
	put("/sys/class/net/eth0/address", "fe:80:00:00:00:00");
	put(MLX5 "/device/vendor", "0x8086");
	put(MLX5 "/node_type", "4: RNIC");
	assert_int_equal(examine(&p), 1);
	assert_true(strstr(said, "family irdma") != NULL && strstr(said, "enable_roce") != NULL);
	put(MLX5 "/node_type", "7: unspecified");
	put(MLX5 "/device/vendor", "0x1d0f");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "Elastic Fabric Adapter"));
}

static void cn_doctor_examine__rdma_settings__held_against_the_port_with_the_address(void **state)
{
	const struct {
		struct cn_conf_rdma conf;
		const char *says;
	} cases[] = {
		{{.device = (char[]){"mlx5_1"}, .port = 2, .gid_index = 2, .pkey = 0xffff}, NULL},
		{{.device = (char[]){"mlx5_0"}, .gid_index = -1, .pkey = -1}, "is on mlx5_1"},
		{{.port = 1, .gid_index = -1, .pkey = -1}, "is on port 2"},
		{{.gid_index = 1, .pkey = -1}, "no GID"},
		{{.gid_index = 3, .pkey = -1}, "no GID"},
		{{.gid_index = -1, .pkey = 0x8001}, "no partition key 0x8001"},
	};
	struct cn_doctor_patient p = rdma_host();

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		rdma_conf = cases[i].conf;
		assert_int_equal(examine(&p), cases[i].says != NULL);
		assert_non_null(
			strstr(said, cases[i].says != NULL ? cases[i].says : "2 of mlx5_1"));
	}
}

static void cn_doctor_examine__rdma__each_thing_that_is_missing(void **state)
{
	static const struct {
		const char *path;
		const char *line; /**< NULL: it is not there */
		const char *says;
	} cases[] = {
		{"/dev/infiniband/rdma_cm", NULL, "modprobe rdma_ucm"},
		{"/dev/infiniband/uverbs1", NULL, "uverbs1: No such file"},
		{"/sys/class/infiniband_verbs/uverbs1/ibdev", NULL, "modprobe ib_uverbs"},
		{"/etc/libibverbs.d/mlx5.driver", NULL, "ibverbs-providers"},
		{MLX5 "/ports/2/gids/2", NULL, "no RDMA device has this node's address 10.0.0.1"},
		{MLX5 "/ports/2/state", "1: DOWN", "not active (1: DOWN)"},
	};
	struct cn_doctor_patient p;

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		p = rdma_host();
		assert_int_equal(examine(&p), 0);
		if (cases[i].line != NULL) {
			put(cases[i].path, cases[i].line);
		} else {
			char path[256];
			(void)snprintf(path, sizeof path, "%s%s", root, cases[i].path);
			assert_int_equal(unlink(path), 0);
		}
		assert_int_equal(examine(&p), 1);
		assert_non_null(strstr(said, cases[i].says));
	}
	p = rdma_host();
	p.process.lockable = 8u << 20;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "may lock only 8192 KiB"));
	p.process.lockable = 64u << 20;
	put("/sys/class/net/eth0/mtu", "4200");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "needs about 80 MiB"));
	put("/sys/class/net/eth0/mtu", "1500");
	assert_int_equal(examine(&p), 0);
	p.rdma = NULL;
	assert_int_equal(examine(&p), 0);
	assert_null(strstr(said, "RDMA"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ON_A_HOST(cn_doctor_examine__two_rdma_links__each_port),
		ON_A_HOST(cn_doctor_examine__rdma_port_shares_its_network__arp_ignore_on_evidence),
		ON_A_HOST(cn_doctor_examine__rdma_subnet_is_routed_elsewhere__filters_are_named),
		ON_A_HOST(cn_doctor_examine__other_kinds_of_rdma__found_by_the_hardware_address),
		ON_A_HOST(cn_doctor_examine__rdma_settings__held_against_the_port_with_the_address),
		ON_A_HOST(cn_doctor_examine__rdma__each_thing_that_is_missing),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
