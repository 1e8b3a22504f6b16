/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet doctor` over a tree that looks like /proc and /sys: what is right is said to be so, and
 * each thing that is wrong is found, with what helps.
 */
#include "tests/unit/apps/doctor_host.h"

#include "apps/coronet/cmd.h"
#include "apps/coronet/doctor/doctor_patience.h"
#include "apps/coronet/doctor/doctor_xdp.h"

static uint32_t examine_patience(uint32_t patience_ms)
{
	static struct cn_conf conf = {.n_nodes = 3, .detector.short_patience_ms = 3000};
	FILE *f = fmemopen(said, sizeof said, "w");
	uint32_t n;

	assert_non_null(f);
	conf.detector.patience_ms = patience_ms;
	n = cn_doctor_patience(&conf, root, f);
	(void)fclose(f);
	return n;
}

static void cn_doctor_patience__short_beside_sbd_without_disk__to_be_fixed(void **state)
{
	(void)state;
	put("/etc/default/sbd", "#SBD_DEVICE=/dev/sdb\nSBD_DEVICE=\"\"");
	assert_int_equal(examine_patience(3000), 0);
	put("/etc/systemd/system/pacemaker.service.requires/sbd.service", "");
	assert_int_equal(examine_patience(3000), 1);
	assert_non_null(strstr(said, "`patience: corosync`"));
	assert_int_equal(examine_patience(8330), 0);
	put("/etc/default/sbd", "SBD_DEVICE=\"/dev/sdb\"");
	assert_int_equal(examine_patience(3000), 0);
}

static void cn_doctor_examine__real_time_budget__found_for_a_spinning_thread(void **state)
{
	static const struct {
		const char *system, *group;
		const char *found; /**< NULL: no limit */
	} table[] = {
		{"950000", "-1", "kernel.sched_rt_runtime_us is 950000 of 1000000"},
		{"1000000", "950000", "cpu.rt_runtime_us is 950000 of 1000000"},
		{"1000000", "1000000", NULL},
		{"1000000", "0", NULL}, /* the daemon leaves such a group */
		{"-1", "950000", NULL},
		{"many", "", NULL},
	};
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/proc/sys/kernel/sched_rt_period_us", "1000000");
	put("/proc/self/cgroup", "3:cpuset:/other\n2:cpu,cpuacct:/a/b\n0::/");
	put("/sys/fs/cgroup/cpu/a/b/cpu.rt_period_us", "1000000");
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		put("/proc/sys/kernel/sched_rt_runtime_us", table[i].system);
		put("/sys/fs/cgroup/cpu/a/b/cpu.rt_runtime_us", table[i].group);
		p.exclusive = true;
		p.sched_rr = false;
		assert_int_equal(examine(&p), 0);
		p.sched_rr = true;
		assert_int_equal(examine(&p), table[i].found != NULL);
		assert_non_null(
			strstr(said, table[i].found != NULL ? table[i].found : "not throttled"));
	}
}

static void cn_doctor_examine__healthy__nothing_to_fix(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	assert_int_equal(examine(&p), 0);
	assert_null(strstr(said, "FIX"));
	assert_non_null(strstr(said, "256 MiB free"));
	assert_non_null(strstr(said, "on the NUMA node of CPU 2"));
}

static void cn_doctor_examine__one_thing_wrong__found_with_what_helps(void **state)
{
	static const struct {
		const char *path;
		const char *line;
		const char *says;
	} cases[] = {
		{"/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "127",
			"vm.nr_hugepages="},
		{"/sys/devices/system/clocksource/clocksource0/current_clocksource", "hpet",
			"tsc=reliable"},
		{CPU "/isolated", "3", "isolcpus=2"},
		{CPU "/nohz_full", "(null)", "nohz_full=2"},
		{CPU "/cpu2/cpufreq/scaling_governor", "powersave", "frequency-set"},
		{CPU "/cpu2/topology/thread_siblings_list", "0,2", "isolcpus=0"},
		{"/proc/irq/24/effective_affinity_list", "1-2", "handles 1 device interrupts (24)"},
		{PCI "/numa_node", "0", "a poll_core from 0-1"},
	};
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/sys/devices/system/node/node0/cpulist", "0-1");
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		char path[256];
		char was[64] = "";
		FILE *f;
		(void)snprintf(path, sizeof path, "%s%s", root, cases[i].path);
		f = fopen(path, "r");
		assert_non_null(f);
		assert_non_null(fgets(was, sizeof was, f));
		(void)fclose(f);
		was[strcspn(was, "\n")] = '\0';
		put(cases[i].path, cases[i].line);
		if (examine(&p) != 1 || strstr(said, cases[i].says) == NULL) {
			fail_msg("%s: %s", cases[i].path, said);
		}
		put(cases[i].path, was);
	}
	assert_int_equal(examine(&p), 0);
}

static void cn_doctor_examine__bond__each_member_is_a_card(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	p.core[0].device = NULL;
	p.core[0].devargs = "net_bonding0,mode=1,slave=3b:00.0,member=net_null0";
	assert_int_equal(examine(&p), 0);
	bind_to("ixgbe");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "device 0000:3b:00.0: bound to ixgbe"));
	p.core[0].devargs = "net_bonding0,slave=3b:00.0";
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "the bond has no mode"));
}

static void cn_doctor_examine__azure__no_advice_of_vfio(void **state)
{
	struct cn_doctor_patient p = patient();
	char path[256];

	(void)state;
	put(PCI "/vendor", "0x1414");
	bind_to("mana");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "a MANA cannot be a port"));
	assert_null(strstr(said, "vfio"));
	p.core[0].device = NULL;
	p.core[0].devargs = NETVSC;
	put("/sys/bus/vmbus/devices/" NETVSC "/class_id", "");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "set-override " NETVSC " uio_hv_generic"));
	(void)snprintf(path, sizeof path, "%s/sys/bus/vmbus/devices/" NETVSC "/driver", root);
	assert_int_equal(symlink("../../drivers/uio_hv_generic", path), 0);
	assert_int_equal(examine(&p), 0);
}

static void cn_doctor_examine__device__driver_and_iommu(void **state)
{
	struct cn_doctor_patient p = patient();
	char path[256];

	(void)state;
	bind_to("ixgbe");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "bound to ixgbe"));
	bind_to("uio_pci_generic");
	(void)snprintf(path, sizeof path, "%s" PCI "/iommu_group", root);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(examine(&p), 0);
	bind_to("vfio-pci");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "intel_iommu=on"));
	p.core[0].device = "0000:3b:00.1";
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "lspci"));
}

static void cn_doctor_examine__each_family__what_it_needs(void **state)
{
	static const struct {
		const char *vendor, *device, *driver, *devargs;
		uint32_t n_fix;
		const char *says;
	} cases[] = {
		{"0x15b3", "0x101d", "vfio-pci", NULL, 1, "-b mlx5_core 0000:3b:00.0"},
		{"0x15b3", "0x1007", "vfio-pci", NULL, 1, "-b mlx4_core 0000:3b:00.0"},
		{"0x15b3", "0x101d", "mlx5_core", NULL, 1, "modprobe -a ib_uverbs mlx5_ib"},
		{"0x8086", "0x1592", "vfio-pci", "0000:3b:00.0", 2, "append `,rx_low_latency=1`"},
		{"0x8086", "0x1592", "vfio-pci", "0000:3b:00.0,rx_low_latency=0", 1,
			"needs /lib/firmware/intel/ice/ddp/ice.pkg"},
		{"0x8086", "0x1572", "vfio-pci", NULL, 0, "family i40e; "},
		{"0x8086", "0x10fb", "uio_pci_generic", NULL, 0, "family ixgbe\n"},
		{"0x8086", "0x1889", "uio_pci_generic", NULL, 1,
			"a virtual function does not work"},
		{"0x1d0f", "0xec20", "igb_uio", NULL, 0, "wc_activate=1"},
		{"0x1d0f", "0xec20", "uio_pci_generic", NULL, 1, "or igb_uio"},
		{"0x1924", "0x0a03", "sfc", NULL, 1, "bound to sfc"},
		{"0x8086", "0x100e", "vfio-pci", NULL, 0, "family unknown"},
	};
	struct cn_doctor_patient p = patient();

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		put(PCI "/vendor", cases[i].vendor);
		put(PCI "/device", cases[i].device);
		bind_to(cases[i].driver);
		p.core[0].devargs = cases[i].devargs;
		if (examine(&p) != cases[i].n_fix || strstr(said, cases[i].says) == NULL) {
			fail_msg("case %zu: %s", i, said);
		}
	}
}

#define POOL(node) "/sys/devices/system/node/node" #node "/hugepages/hugepages-2048kB/nr_hugepages"

static void cn_doctor_examine__no_hugepages_at_the_card__fatal_for_some_drivers(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	put(POOL(0), "128");
	put(POOL(1), "0");
	assert_int_equal(examine(&p), 0);
	assert_null(strstr(said, "has no hugepages"));
	p.has_dpdk_hugepages = true;
	assert_int_equal(examine(&p), 0);
	assert_non_null(strstr(said, "NUMA node 1 has no hugepages, so its memory is far"));
	put(PCI "/vendor", "0x1af4");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, POOL(1)));
	put(POOL(1), "8");
	assert_int_equal(examine(&p), 0);
}

static void cn_doctor_examine__connectx_on_its_kernel_driver__needs_no_iommu(void **state)
{
	struct cn_doctor_patient p = patient();
	char path[256];

	(void)state;
	put(PCI "/vendor", "0x15b3");
	put("/sys/class/infiniband_verbs/abi_version", "6");
	bind_to("mlx5_core");
	(void)snprintf(path, sizeof path, "%s" PCI "/iommu_group", root);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(examine(&p), 0);
	assert_non_null(strstr(said, "dpdk.port.vlan"));
}

static void cn_doctor_examine__hugepages_of_512_mib__counted_and_advised(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/proc/meminfo", "MemTotal: 1 kB\nHugepagesize:     524288 kB");
	put("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "0");
	put("/sys/kernel/mm/hugepages/hugepages-524288kB/nr_hugepages", "3");
	put("/sys/kernel/mm/hugepages/hugepages-524288kB/free_hugepages", "0");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "vm.nr_hugepages=4` (pages of 512 MiB)"));
	put("/sys/kernel/mm/hugepages/hugepages-524288kB/free_hugepages", "1");
	assert_int_equal(examine(&p), 0);
	assert_non_null(strstr(said, "512 MiB free"));
}

static void cn_doctor_examine__optional_hugepages_missing__nothing_to_fix(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "0");
	p.hugepages_required = false;
	assert_int_equal(examine(&p), 0);
	assert_non_null(strstr(said, "are optional"));
	bind_to("uio_pci_generic");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "256 MiB needed"));
}

static void cn_doctor_examine__little_locked_memory__found_where_a_device_pins_it(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	p.dpdk_memory_mib = 256;
	p.process.lockable = 8u << 20;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "256 MiB, but this process may lock only 8192 KiB"));
	bind_to("uio_pci_generic");
	assert_int_equal(examine(&p), 0);
	put(PCI "/uio/uio3/name", "uio_pci_generic");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "cannot open /dev/uio3"));
	put(PCI "/infiniband_verbs/uverbs2/ibdev", "mlx5_2");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "cannot open /dev/infiniband/uverbs2"));
	put("/dev/infiniband/uverbs2", "");
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "LimitMEMLOCK=infinity"));
}

static void cn_doctor_examine__priority_and_quota__judged_as_the_start_would(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	p.sched_rr = p.process.is_root = p.process.lacks_realtime = true;
	assert_int_equal(examine(&p), 0);
	p.exclusive = true;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "CAP_SYS_NICE"));
	put("/proc/self/cgroup", "0::/");
	put("/sys/fs/cgroup/cpu.max", "100000 100000");
	assert_int_equal(examine(&p), 2);
	p.process.lacks_realtime = false;
	assert_int_equal(examine(&p), 0);
}

static void cn_doctor_examine__poll_thread__not_pinned_or_nowhere(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	p.core[0] = (struct cn_doctor_core){.cpu = -1, .spins = true};
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "set poll_core"));
	p.core[0].spins = false;
	assert_int_equal(examine(&p), 0);
	p.core[0].cpu = 9;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "CPU 9: does not exist"));
}

static void cn_doctor_list_has__lists__as_the_kernel_writes_them(void **state)
{
	(void)state;
	assert_true(cn_doctor_list_has("0-2,5", 0));
	assert_true(cn_doctor_list_has("0-2,5", 2));
	assert_true(cn_doctor_list_has("0-2,5", 5));
	assert_false(cn_doctor_list_has("0-2,5", 3));
	assert_false(cn_doctor_list_has("0-2,5", 6));
	assert_false(cn_doctor_list_has("", 0));
	assert_false(cn_doctor_list_has(" (null)", 0));
	assert_false(cn_doctor_list_has("1,x2", 2));
}

static void cn_cmd_doctor__arguments__exit_status(void **state)
{
	char *bad[] = {(char[]){"doctor"}, (char[]){"-z"}, NULL};
	char *two[] = {(char[]){"doctor"}, (char[]){"a"}, (char[]){"b"}, NULL};
	char *none[] = {(char[]){"doctor"}, (char[]){"/nonexistent/corosync.conf"}, NULL};

	(void)state;
	assert_int_equal(cn_cmd_doctor(2, bad), CN_CMD_USAGE);
	assert_int_equal(cn_cmd_doctor(3, two), CN_CMD_USAGE);
	assert_int_equal(cn_cmd_doctor(2, none), CN_CMD_FAILED);
}

/** Runs the command with its standard error in `said`. @return its status */
static int complain(char *path)
{
	char *argv[] = {(char[]){"doctor"}, (char[]){"-n"}, (char[]){"4"}, path, NULL};
	FILE *f = tmpfile();
	int err = dup(STDERR_FILENO);
	int status;
	size_t n;

	assert_true(f != NULL && err >= 0);
	assert_true(dup2(fileno(f), STDERR_FILENO) >= 0);
	status = cn_cmd_doctor(4, argv);
	assert_true(dup2(err, STDERR_FILENO) >= 0);
	(void)close(err); /* nothing was kept there */
	rewind(f);
	n = fread(said, 1, sizeof said - 1, f);
	said[n] = '\0';
	(void)fclose(f); /* only read from */
	return status;
}

static void cn_cmd_doctor__a_warning_before_the_error__only_the_error_said(void **state)
{
	char path[80];

	(void)state;
	put("/x.conf", "totem {\nversion: 2\ntransport: udpu\nnonsense: 3\n}\n"
		       "nodelist {\nnode {\nnodeid: 3\nring0_addr: 127.0.0.1\n}\n}");
	(void)snprintf(path, sizeof path, "%s/x.conf", root);
	assert_int_equal(complain(path), CN_CMD_FAILED);
	assert_non_null(strstr(said, "node 4, which is not in the nodelist"));
	assert_null(strstr(said, "nonsense"));
}

static void cn_doctor_examine__short_token__each_cause_of_a_stall(void **state)
{
	static const struct {
		const char *file, *sound, *faulty, *found;
	} table[] = {
		{"/proc/stat", "cpu  500 0 100 390 5 0 0 5 0 0", "cpu  500 0 100 350 0 0 0 50 0 0",
			"FIX  steal time: 5.0 %"},
		{"/proc/sys/kernel/printk", "4\t4\t1\t7", "7\t4\t1\t7", "add loglevel=4"},
		{CPU "/cpu0/cpuidle/state1/disable", "1", "0", "takes up to 170 us to wake"},
	};
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/sys/class/tty/console/active", "tty0 ttyS0");
	put(CPU "/cpu0/cpuidle/state0/latency", "2");
	put(CPU "/cpu0/cpuidle/state1/latency", "170");
	p.exclusive = true;
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		put(table[i].file, table[i].sound);
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(table); i++) {
		put(table[i].file, table[i].faulty);
		p.token_ms = 3000;
		assert_int_equal(examine(&p), 0);
		p.token_ms = 100;
		assert_int_equal(examine(&p), 1);
		assert_non_null(strstr(said, table[i].found));
		put(table[i].file, table[i].sound);
	}
	assert_int_equal(examine(&p), 0);
	assert_non_null(strstr(said, "has a CPU of its own"));
	p.exclusive = false;
	p.sched_rr = true;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "busy-polls on a shared CPU"));
	p.core[0].spins = false;
	assert_int_equal(examine(&p), 0);
	p.sched_rr = false;
	assert_int_equal(examine(&p), 1);
	assert_non_null(strstr(said, "set system.sched_rr: yes"));
}

static void cn_doctor_examine__large_cluster__limits_to_raise(void **state)
{
	struct cn_doctor_patient p = patient();

	(void)state;
	put("/proc/sys/net/ipv4/neigh/default/gc_thresh2", "512");
	put("/proc/sys/net/ipv4/neigh/default/gc_thresh3", "1024");
	put("/proc/sys/net/core/rmem_max", "212992");
	put("/proc/sys/net/core/wmem_max", "212992");
	p.sockets = CN_DOCTOR_SOCKETS_CAPPED;
	p.n_nodes = p.n_ipv4_addresses = 32;
	assert_int_equal(examine(&p), 0);
	p.n_nodes = p.n_ipv4_addresses = 128;
	assert_int_equal(examine(&p), 2);
	assert_non_null(strstr(said, "`sysctl net.core.rmem_max=2179072`"));
	assert_non_null(strstr(said, "`sysctl net.core.wmem_max=29442048`"));
	p.sockets = CN_DOCTOR_SOCKETS_UNCAPPED;
	assert_int_equal(examine(&p), 0);
	p.n_ipv4_addresses = 3 * 128;
	assert_int_equal(examine(&p), 2);
	assert_non_null(strstr(said, "`sysctl net.ipv4.neigh.default.gc_thresh2=768`"));
	assert_non_null(strstr(said, "`sysctl net.ipv4.neigh.default.gc_thresh3=1536`"));
}

static void cn_doctor_xdp_obstacle__drivers_that_refuse_silently__named(void **state)
{
	struct cn_doctor_xdp_card ena = {"ena", .mtu = 9001, .n_queues = 8, .max_queues = 8};
	struct cn_doctor_xdp_card mlx5 = {"mlx5_core", .mtu = 9000, .has_lro = true};

	(void)state;
	assert_non_null(strstr(cn_doctor_xdp_obstacle(&ena), "jumbo frames"));
	ena.mtu = 1500;
	assert_non_null(strstr(cn_doctor_xdp_obstacle(&ena), "ethtool -L"));
	ena.n_queues = 4;
	assert_null(cn_doctor_xdp_obstacle(&ena));
	assert_non_null(strstr(cn_doctor_xdp_obstacle(&mlx5), "LRO"));
	mlx5.has_lro = false;
	assert_null(cn_doctor_xdp_obstacle(&mlx5));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ON_A_HOST(cn_doctor_examine__healthy__nothing_to_fix),
		ON_A_HOST(cn_doctor_examine__real_time_budget__found_for_a_spinning_thread),
		ON_A_HOST(cn_doctor_examine__one_thing_wrong__found_with_what_helps),
		ON_A_HOST(cn_doctor_patience__short_beside_sbd_without_disk__to_be_fixed),
		ON_A_HOST(cn_doctor_examine__device__driver_and_iommu),
		ON_A_HOST(cn_doctor_examine__bond__each_member_is_a_card),
		ON_A_HOST(cn_doctor_examine__azure__no_advice_of_vfio),
		ON_A_HOST(cn_doctor_examine__each_family__what_it_needs),
		ON_A_HOST(cn_doctor_examine__no_hugepages_at_the_card__fatal_for_some_drivers),
		ON_A_HOST(cn_doctor_examine__connectx_on_its_kernel_driver__needs_no_iommu),
		ON_A_HOST(cn_doctor_examine__hugepages_of_512_mib__counted_and_advised),
		ON_A_HOST(cn_doctor_examine__little_locked_memory__found_where_a_device_pins_it),
		ON_A_HOST(cn_doctor_examine__priority_and_quota__judged_as_the_start_would),
		ON_A_HOST(cn_doctor_examine__optional_hugepages_missing__nothing_to_fix),
		ON_A_HOST(cn_doctor_examine__poll_thread__not_pinned_or_nowhere),
		ON_A_HOST(cn_doctor_examine__short_token__each_cause_of_a_stall),
		ON_A_HOST(cn_doctor_examine__large_cluster__limits_to_raise),
		cmocka_unit_test(cn_doctor_list_has__lists__as_the_kernel_writes_them),
		cmocka_unit_test(cn_doctor_xdp_obstacle__drivers_that_refuse_silently__named),
		cmocka_unit_test(cn_cmd_doctor__arguments__exit_status),
		ON_A_HOST(cn_cmd_doctor__a_warning_before_the_error__only_the_error_said),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
