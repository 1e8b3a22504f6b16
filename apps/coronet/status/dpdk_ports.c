/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ports as text; see dpdk_ports.h.
 */
#include "apps/coronet/status/dpdk_ports.h"

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/key_name.h"

#include <inttypes.h>
#include <string.h>

/** Ports that are looked for. */
#define PORTS_MAX 8u

/** @return a counter of a port; NULL: there is none */
static const struct cn_stat *find(const struct cn_stats_page *p, uint32_t port, const char *name)
{
	return cn_stats_page_find(p, CN_KEY_NAME("dpdk.%u.%s", port, name));
}

static uint64_t value(const struct cn_stats_page *p, uint32_t port, const char *name)
{
	const struct cn_stat *s = find(p, port, name);

	return s != NULL ? __atomic_load_n(&s->value, __ATOMIC_RELAXED) : 0;
}

/** Calls for the counters of a port: their sum, and their lines if there is an `out`. */
static uint64_t walk(const struct cn_stats_page *p, uint32_t port, const char *begin, FILE *out)
{
	char prefix[CN_STATS_NAME_MAX];
	size_t skip = (size_t)snprintf(prefix, sizeof prefix, "dpdk.%u.%s", port, begin);
	uint64_t sum = 0;

	for (uint32_t i = 0; i < p->n && i < CN_STATS_PAGE_CAP; i++) {
		const struct cn_stat *s = &p->stat[i];
		uint64_t v = __atomic_load_n(&s->value, __ATOMIC_RELAXED);
		if (strncmp(s->name, prefix, skip) != 0) {
			continue;
		}
		sum += v;
		if (out != NULL && v != 0) {
			(void)fprintf(out, "%-24.*s %" PRIu64 "\n", (int)(sizeof s->name - skip),
				s->name + skip, v);
		}
	}
	return sum;
}

/** What the ring makes of the link. */
static const char *use_of(const struct cn_stats_page *now, uint32_t port)
{
	if (value(now, port, "link_silent") != 0) {
		return "silent";
	}
	if (value(now, port, "link_used") != 0) {
		return "used";
	}
	return value(now, port, "link_ready") != 0 ? "ready" : "not used";
}

/** @param card what comes before the names of a card's values; they are 0 if they are unknown */
static void print_link(const struct cn_stats_page *now, uint32_t port, const char *card, FILE *out)
{
	uint64_t mbps = value(now, port, CN_KEY_NAME("%sspeed_mbps", card));
	uint64_t fec = value(now, port, CN_KEY_NAME("%sfec", card));

	if (mbps != 0) {
		(void)fprintf(out, ", speed %" PRIu64 " Mbit/s", mbps);
	}
	if (fec != CN_DPDK_FEC_NONE) {
		(void)fprintf(out, ", FEC %s", cn_dpdk_fec_name(fec));
	}
}

static bool has_member(const struct cn_stats_page *now, uint32_t port, uint32_t number)
{
	return find(now, port, CN_KEY_NAME("member.%u.link_up", number)) != NULL;
}

/** Prints a member's PCI address between two texts. @return false: it has none */
static bool print_pci(uint64_t pci, const char *before, const char *after, FILE *out)
{
	if (pci != 0) {
		(void)fprintf(out, "%s%04x:%02x:%02x.%x%s", before, (unsigned)(pci >> 16),
			(unsigned)(pci >> 8) & 255, (unsigned)(pci >> 3) & 31, (unsigned)pci & 7,
			after);
	}
	return pci != 0;
}

static void print_member(const struct cn_stats_page *now, uint32_t port, uint32_t number, FILE *out)
{
	const char *card = CN_KEY_NAME("member.%u.", number);

	(void)fprintf(out, "  member %u", number);
	(void)print_pci(value(now, port, CN_KEY_NAME("%spci", card)), " (", ")", out);
	(void)fprintf(out, ": link %s, %s",
		value(now, port, CN_KEY_NAME("%slink_up", card)) != 0 ? "up" : "down",
		value(now, port, CN_KEY_NAME("%sactive", card)) != 0 ? "active" : "not active");
	print_link(now, port, card, out);
	(void)fputc('\n', out);
}

static void print_port(const struct cn_stats_page *before, const struct cn_stats_page *now,
	uint32_t port, FILE *out)
{
	uint64_t polls = value(now, port, "polls") - value(before, port, "polls");
	uint64_t busy = value(now, port, "polls_busy") - value(before, port, "polls_busy");
	uint64_t mac = value(now, port, "mac");

	(void)fprintf(out,
		"port %u: link %s, %s, MAC %02x:%02x:%02x:%02x:%02x:%02x, mtu %" PRIu64
		", queues %" PRIu64 ", buffers %" PRIu64 " of %" PRIu64 " free, %" PRIu64
		" neighbours known, received %" PRIu64 ", sent %" PRIu64 ", dropped %" PRIu64
		", %" PRIu64 " cycles per poll, ",
		port, value(now, port, "link_up") != 0 ? "up" : "down", use_of(now, port),
		(unsigned)(mac >> 40) & 255, (unsigned)(mac >> 32) & 255,
		(unsigned)(mac >> 24) & 255, (unsigned)(mac >> 16) & 255,
		(unsigned)(mac >> 8) & 255, (unsigned)mac & 255, value(now, port, "mtu"),
		value(now, port, "queues"), value(now, port, "mbufs_free"),
		value(now, port, "mbufs"), value(now, port, "stations"),
		value(now, port, "rx_packets"), value(now, port, "tx_packets"),
		walk(now, port, "drop_", NULL), value(now, port, "cycles_per_poll"));
	if (polls == 0) {
		(void)fputs("asleep", out);
	} else {
		(void)fprintf(out, "busy %.1f %%", 100.0 * (double)busy / (double)polls);
	}
	print_link(now, port, "", out);
	(void)fputc('\n', out);
	for (uint32_t member = 0; has_member(now, port, member); member++) {
		print_member(now, port, member, out);
	}
}

uint32_t cn_dpdk_ports_print(
	const struct cn_stats_page *before, const struct cn_stats_page *now, FILE *out)
{
	uint32_t n = 0;

	for (uint32_t port = 0; port < PORTS_MAX; port++) {
		if (find(now, port, "link_up") != NULL) {
			print_port(before, now, port, out);
			n++;
		}
	}
	return n;
}

static void print_link_json(
	const struct cn_stats_page *p, uint32_t port, const char *card, FILE *out)
{
	uint64_t mbps = value(p, port, CN_KEY_NAME("%sspeed_mbps", card));
	uint64_t fec = value(p, port, CN_KEY_NAME("%sfec", card));

	(void)fprintf(out, "\"link_up\": %s, \"speed_mbps\": %s, \"fec\": %s",
		value(p, port, CN_KEY_NAME("%slink_up", card)) != 0 ? "true" : "false",
		mbps != 0 ? CN_KEY_NAME("%" PRIu64, mbps) : "null",
		fec != CN_DPDK_FEC_NONE ? CN_KEY_NAME("\"%s\"", cn_dpdk_fec_name(fec)) : "null");
}

static void print_member_json(
	const struct cn_stats_page *p, uint32_t port, uint32_t number, FILE *out)
{
	const char *card = CN_KEY_NAME("member.%u.", number);

	(void)fprintf(out, "%s{\"pci\": ", number != 0 ? ", " : "");
	if (!print_pci(value(p, port, CN_KEY_NAME("%spci", card)), "\"", "\"", out)) {
		(void)fputs("null", out);
	}
	(void)fprintf(out, ", \"active\": %s, ",
		value(p, port, CN_KEY_NAME("%sactive", card)) != 0 ? "true" : "false");
	print_link_json(p, port, card, out);
	(void)fputc('}', out);
}

uint32_t cn_dpdk_ports_print_json(const struct cn_stats_page *page, FILE *out)
{
	uint32_t port = 0;

	(void)fputs("{\"ports\": [", out);
	for (; find(page, port, "link_up") != NULL; port++) {
		(void)fprintf(out, "%s{\"port\": %u, \"use\": \"%s\", ", port != 0 ? ", " : "",
			port, use_of(page, port));
		print_link_json(page, port, "", out);
		(void)fputs(", \"members\": [", out);
		for (uint32_t member = 0; has_member(page, port, member); member++) {
			print_member_json(page, port, member, out);
		}
		(void)fputs("]}", out);
	}
	(void)fputs("]}\n", out);
	return port;
}

bool cn_dpdk_ports_print_stats(const struct cn_stats_page *page, uint32_t number, FILE *out)
{
	if (find(page, number, "link_up") == NULL) {
		return false;
	}
	(void)walk(page, number, "", out); /* the sum says nothing */
	return true;
}
