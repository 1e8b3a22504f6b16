/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of DPDK's options; see eal_options.h. */
#include "controlplane/config/parse/eal_options.h"

#include "dataplane/transport/dpdk/eal_args.h"
#include "rings/base/bits.h"
#include "rings/base/integer.h"

#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define HEX    DIGITS "abcdefABCDEF"

static bool is_number(const char *value, uint64_t min, uint64_t max)
{
	uint64_t n;

	return cn_integer_parse(value, min, max, &n);
}

static bool is_channels(const char *value)
{
	return is_number(value, 1, 64);
}

static bool is_ranks(const char *value)
{
	return is_number(value, 1, 16);
}

static bool is_bitwidth(const char *value)
{
	uint64_t n;

	return value[strspn(value, "0")] == '\0' ||
	       (value[0] != '0' && cn_integer_parse(value, 64, 32768, &n) && (n & (n - 1)) == 0);
}

static bool is_address(const char *value)
{
	const char *digits = strncasecmp(value, "0x", 2) == 0 ? value + 2 : value;
	size_t len = strspn(digits, HEX);

	return len != 0 && len <= 16 && digits[len] == '\0';
}

static bool is_uuid(const char *value)
{
	static const char shape[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

	for (size_t i = 0; i < sizeof shape; i++) {
		if (shape[i] == 'x' ? !isxdigit((unsigned char)value[i]) : value[i] != shape[i]) {
			return false;
		}
	}
	return true;
}

static bool is_sizes(const char *value)
{
	for (const char *s = value;; s++) {
		size_t len = strspn(s, DIGITS);
		s += len;
		if (len == 0 || len > 7 || *s != ',') {
			return len != 0 && len <= 7 && *s == '\0';
		}
	}
}

static bool is_prefix(const char *value)
{
	return strpbrk(value, "%/") == NULL;
}

static bool is_iova_mode(const char *value)
{
	return strcmp(value, "pa") == 0 || strcmp(value, "va") == 0;
}

static bool is_interrupt_mode(const char *value)
{
	return strcmp(value, "legacy") == 0 || strcmp(value, "msi") == 0 ||
	       strcmp(value, "msix") == 0;
}

static bool is_unlink_mode(const char *value)
{
	return strcmp(value, "existing") == 0 || strcmp(value, "always") == 0 ||
	       strcmp(value, "never") == 0;
}

static bool is_primary(const char *value)
{
	return strcasecmp(value, "primary") == 0;
}

static bool is_regex(const char *value, size_t len)
{
	char text[CN_EAL_ARG_LEN];
	regex_t compiled;

	(void)snprintf(text, sizeof text, "%.*s", (int)len, value);
	if (regcomp(&compiled, text, 0) != 0) {
		return false;
	}
	regfree(&compiled);
	return true;
}

/** LEVEL, PATTERN:LEVEL or REGEX,LEVEL. DPDK takes any beginning of a level's name. */
static bool is_log_level(const char *value)
{
	static const char *const names[] = {
		"emergency", "alert", "critical", "error", "warning", "notice", "info", "debug"};
	const char *comma = strchr(value, ',');
	const char *end = comma != NULL ? comma : strchr(value, ':');
	const char *level = end != NULL ? end + 1 : value;
	bool is_level = is_number(level, 1, CN_ARRAY_LEN(names));

	for (size_t i = 0; i < CN_ARRAY_LEN(names) && *level != '\0'; i++) {
		is_level = is_level || strncasecmp(level, names[i], strlen(level)) == 0;
	}
	return is_level && (comma == NULL || is_regex(value, (size_t)(comma - value)));
}

#define HUGE     CN_EAL_OPTION_HUGE
#define FILES    (CN_EAL_OPTION_HUGE | CN_EAL_OPTION_FILES)
#define SIZES    .expected = "MiB for each NUMA node, such as 256,0", .is_valid = is_sizes
#define CORES    .refusal = "the daemon places its own threads; set dpdk.port.poll_core"
#define DEVICES  .refusal = "the daemon lists the devices itself; set dpdk.port.device"
#define LOGGING  .refusal = "DPDK's errors go to the daemon's log; set the logging section"
#define TRACING  .refusal = "DPDK saves a trace only when it is shut down, which it never is"
#define PRINTING .refusal = "it only prints a text"

const struct cn_eal_option cn_eal_options[] = {
	{"base-virtaddr", .expected = "a hexadecimal address", .is_valid = is_address},
	{"create-uio-dev", .flags = 0},
	{"driver-path", 'd', CN_EAL_OPTION_LIST, .expected = "a driver's file or directory"},
	{"file-prefix", .expected = "a name without % and /", .is_valid = is_prefix},
	{"force-max-simd-bitwidth", .expected = "0, or a power of two from 64 on",
		.is_valid = is_bitwidth},
	{"huge-dir", .flags = FILES, .expected = "a directory on hugetlbfs"},
	{"huge-unlink", .flags = FILES | CN_EAL_OPTION_OPTIONAL,
		.expected = "existing, always or never", .is_valid = is_unlink_mode},
	{"in-memory", .flags = CN_EAL_OPTION_IMPLIED},
	{"iova-mode", .expected = "pa or va", .is_valid = is_iova_mode},
	{"legacy-mem", .flags = FILES},
	{"log-level", .flags = CN_EAL_OPTION_LIST,
		.expected = "a level from 1 to 8 or its name, such as debug or pmd.net.*:debug",
		.is_valid = is_log_level},
	{"match-allocations", .flags = HUGE},
	{"mbuf-pool-ops-name", .expected = "the name of a mempool driver"},
	{"memory-channels", 'n', .expected = "a number from 1 to 64", .is_valid = is_channels},
	{"memory-ranks", 'r', .expected = "a number from 1 to 16", .is_valid = is_ranks},
	{"no-hpet", .flags = 0},
	{"no-shconf", .flags = CN_EAL_OPTION_IMPLIED},
	{"proc-type", .flags = CN_EAL_OPTION_IMPLIED,
		.expected = "primary, because the daemon shares DPDK with no other process",
		.is_valid = is_primary},
	{"single-file-segments", .flags = HUGE},
	{"socket-limit", .flags = HUGE, .alias = "numa-limit", SIZES},
	{"socket-mem", .flags = HUGE, .alias = "numa-mem", SIZES},
	{"vfio-intr", .expected = "legacy, msi or msix", .is_valid = is_interrupt_mode},
	{"vfio-vf-token", .expected = "a UUID", .is_valid = is_uuid},
	{"vmware-tsc-map", .flags = 0},

	{"allow", 'a', .alias = "pci-whitelist", DEVICES},
	{"block", 'b', .alias = "pci-blacklist", DEVICES},
	{"no-pci", DEVICES},
	{"vdev", DEVICES},
	{"coremask", 'c', CORES},
	{"huge-worker-stack", CORES},
	{"lcores", 'l', CORES},
	{"main-lcore", CORES},
	{"remap-lcore-ids", 'R', CORES},
	{"service-corelist", 'S', CORES},
	{"service-coremask", 's', CORES},
	{"memory-size", 'm', .refusal = "the daemon passes it itself; set dpdk.memory"},
	{"no-huge", .refusal = "the daemon chooses the pages itself; set dpdk.hugepages"},
	{"no-telemetry", .refusal = "the daemon passes it itself; set dpdk.telemetry"},
	{"telemetry", .refusal = "the daemon decides that itself; set dpdk.telemetry"},
	{"log-color", LOGGING},
	{"log-timestamp", LOGGING},
	{"syslog", LOGGING},
	{"trace", TRACING},
	{"trace-bufsz", TRACING},
	{"trace-dir", TRACING},
	{"trace-mode", TRACING},
	{"help", 'h', PRINTING},
	{"version", 'v', PRINTING},
	{0},
};
