/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What DPDK is started with and the memory that is taken from it, without hugepages. One
 * environment a process: all cases share it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define N_FRAMES 600u

static const struct cn_dpdk_conf virtual_device = {.memory_mib = 64,
	.hugepages = CN_DPDK_HUGEPAGES_NO,
	.n_ports = 1,
	.port[0] = {.device = "net_ring0", .mtu = 1500}};

static int start(void **state)
{
	char err[512] = "";
	int rc = cn_eal_start(&virtual_device, err, sizeof err);

	(void)state;
	if (rc != 0) {
		print_message("%s\n", err);
	}
	return rc;
}

static int stop(void **state)
{
	(void)state;
	cn_eal_stop();
	return 0;
}

/** Packets in queues and on their way are chains, if they are longer than a frame. */
static void frames__mtu_above_a_frame__room_for_chains(void **state)
{
	struct cn_dpdk_conf dc = {.n_ports = 1, .port[0] = {.device = "net_ring0", .mtu = 1500}};
	struct cn_pool_conf pc = {.n = N_FRAMES, .elem_size = CN_POOL_ELEM};
	uint32_t queued = CN_DPDK_TXQ + CN_DPDK_BURST;
	uint32_t n = cn_mempool_frames(&dc, &pc);

	(void)state;
	assert_true(n > pc.n + queued);
	dc.port[0].mtu = 9000; /* five each */
	assert_true(cn_mempool_frames(&dc, &pc) >= n + 4 * queued);
	pc.elem_size = 9088;
	assert_int_equal(cn_mempool_frames(&dc, &pc), n);
}

/** KiB that the pools of these ports take. */
static uint32_t taken_by(const struct cn_dpdk_conf *dc)
{
	struct cn_pool_conf pc = {.n = N_FRAMES, .elem_size = CN_POOL_ELEM};
	struct cn_dpdk_memory mem;
	char text[256] = "";
	const char *size;

	assert_int_equal(cn_mempool_open(dc, &pc, &mem, text, sizeof text), 0);
	assert_ptr_equal(pc.source, &mem.source);
	assert_int_equal(mem.n_frames, cn_mempool_frames(dc, &pc));
	assert_int_equal(rte_mempool_avail_count(mem.frames), mem.n_frames);
	cn_mempool_describe(&mem, text, sizeof text);
	cn_mempool_close(&mem);
	size = strstr(text, " fragments, ");
	assert_non_null(size);
	assert_non_null(strstr(size, " KiB of normal pages"));
	return (uint32_t)strtoul(size + strlen(" fragments, "), NULL, 10);
}

/** A buffer with all that belongs to it takes more than half of a page. */
static void open__plain_pages__a_page_a_buffer_for_real_devices_alone(void **state)
{
	struct cn_dpdk_conf real = virtual_device;
	struct cn_pool_conf pc = {.n = N_FRAMES, .elem_size = CN_POOL_ELEM};
	uint32_t n = cn_mempool_frames(&real, &pc);

	(void)state;
	real.port[0].device = "0000:ff:1f.7";
	assert_true(taken_by(&real) > 4 * n);
	assert_true(taken_by(&virtual_device) < 3 * n);
}

/** As for the longest totem.netmtu. A size that wrapped would give short buffers, and overruns. */
static void open__buffers_beyond_16_bits__cut_to_what_fits(void **state)
{
	struct cn_pool_conf pc = {.n = N_FRAMES, .elem_size = 65600};
	struct cn_dpdk_memory mem;
	char err[256] = "";

	(void)state;
	/* So much there is not. */
	assert_int_equal(cn_mempool_open(&virtual_device, &pc, &mem, err, sizeof err), -ENOMEM);
	assert_int_equal(pc.elem_size % CN_CACHE_LINE, 0);
	assert_in_range(pc.elem_size + RTE_PKTMBUF_HEADROOM, 65472, UINT16_MAX);
	assert_non_null(strstr(err, "buffers of 65472 bytes for frames"));
}

/** What can be checked beforehand needs no DPDK, so this works in a process that runs it. */
static void start__device_or_pages_not_to_be_had__line_and_remedy(void **state)
{
	struct cn_dpdk_conf dc = {.file = "x.conf",
		.hugepages = CN_DPDK_HUGEPAGES_YES,
		.hugepages_line = 12,
		.memory_mib = 1u << 30,
		.n_ports = 1,
		.port[0] = {.device = "0000:ff:1f.7", .line = 34}};
	char err[512] = "";

	(void)state;
	assert_true(cn_eal_start(&dc, err, sizeof err) < 0);
	assert_non_null(strstr(err, "x.conf:12: dpdk.hugepages is yes"));
	assert_non_null(strstr(err, "vm.nr_hugepages"));
	dc.hugepages = CN_DPDK_HUGEPAGES_NO;
	assert_true(cn_eal_start(&dc, err, sizeof err) < 0);
	assert_non_null(strstr(err, "x.conf:34: device 0000:ff:1f.7"));
	dc.port[0].line = 0;
	assert_true(cn_eal_start(&dc, err, sizeof err) < 0);
	assert_ptr_equal(strstr(err, "device 0000:ff:1f.7"), err);
}

/** DPDK does not start with a processor that is off, as siblings of a poll core often are. */
static void processors__one_is_off__left_out(void **state)
{
	char path[] = "/tmp/coronet-test-XXXXXX";
	int fd = mkstemp(path);
	char list[64];

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(write(fd, "0-17,19-31\n", 11), 11);
	cn_eal_processors(path, list, sizeof list);
	assert_string_equal(list, "0-17,19-31");
	cn_eal_processors(path, list, 8); /* a list that does not fit is none */
	assert_int_equal(strncmp(list, "0-", 2), 0);
	assert_null(strchr(list, ','));
	assert_int_equal(close(fd), 0);
	assert_int_equal(remove(path), 0);
	cn_eal_processors(path, list, sizeof list);
	assert_int_equal(strtol(list + 2, NULL, 10), sysconf(_SC_NPROCESSORS_ONLN) - 1);
}

static void is_pci__names__told_apart(void **state)
{
	(void)state;
	assert_true(cn_eal_is_pci("0000:3b:00.0"));
	assert_true(cn_eal_is_pci("3b:00.0,arg=1"));
	assert_false(cn_eal_is_pci("net_af_packet0,iface=eth0"));
	assert_false(cn_eal_is_pci("net_tap0,mac=00:11:22:33:44:55"));
	assert_false(cn_eal_has_hugepages());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(frames__mtu_above_a_frame__room_for_chains),
		cmocka_unit_test(open__plain_pages__a_page_a_buffer_for_real_devices_alone),
		cmocka_unit_test(open__buffers_beyond_16_bits__cut_to_what_fits),
		cmocka_unit_test(start__device_or_pages_not_to_be_had__line_and_remedy),
		cmocka_unit_test(processors__one_is_off__left_out),
		cmocka_unit_test(is_pci__names__told_apart),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
