/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA port as text; see rdma_status.h.
 */
#include "apps/coronet/status/rdma_status.h"

#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

#define PREFIX "rdma."
#define DEVICE "rdma.device."
#define LINK_1 "rdma.link1."
#define PEER   "rdma.peer."
/** Counters of what was lost or refused. */
static const char *const troubles[] = {"rdma.tx_drop_", "rdma.rx_drop_", "rdma.wc_",
	"rdma.post_errors", "rdma.starved", "rdma.cm_failed", "rdma.cm_timeouts", "rdma.cm_refused",
	"rdma.cm_lost", "rdma.qp_failed", "rdma.ah_failed", "rdma.join_failed",
	"rdma.device_errors", "rdma.bulk_timeouts", "rdma.reopen"};

static bool begins(const char *name, const char *with)
{
	return strncmp(name, with, strlen(with)) == 0;
}

static uint32_t values_in(const struct cn_stats_page *p)
{
	return p->n < CN_STATS_PAGE_CAP ? p->n : CN_STATS_PAGE_CAP;
}

static uint64_t read_at(const struct cn_stats_page *p, uint32_t i)
{
	return __atomic_load_n(&p->stat[i].value, __ATOMIC_RELAXED);
}

static uint64_t value(const struct cn_stats_page *p, const char *name)
{
	return cn_stats_page_value(p, CN_KEY_NAME(PREFIX "%s", name), 0);
}

static void print_gid(const struct cn_stats_page *p, FILE *out)
{
	uint64_t half[2] = {value(p, "gid_high"), value(p, "gid_low")};
	uint8_t gid[16];
	char text[INET6_ADDRSTRLEN];

	for (uint32_t i = 0; i < sizeof gid; i++) {
		gid[i] = (uint8_t)(half[i / 8] >> (56 - 8 * (i % 8)));
	}
	(void)fprintf(out, "%s", inet_ntop(AF_INET6, gid, text, sizeof text));
}

/** The device and its port, which stand in a name and its value. */
static void print_device(const struct cn_stats_page *p, FILE *out)
{
	for (uint32_t i = 0; i < values_in(p); i++) {
		if (begins(p->stat[i].name, DEVICE)) {
			(void)fprintf(out, " %" PRIu64 " of %.*s", read_at(p, i),
				(int)(CN_STATS_NAME_MAX - strlen(DEVICE)),
				p->stat[i].name + strlen(DEVICE));
		}
	}
}

/** Peers stand in places; a place with node 0 is free. */
static void print_peers(const struct cn_stats_page *p, FILE *out)
{
	static const char *const states[] = {"not connected, address unresolved",
		"not connected, reached by datagram", "connected"};
	uint32_t n = 0;

	for (; n < CN_STATS_PAGE_CAP; n++) {
		uint64_t node = value(p, CN_KEY_NAME("peer.%u.node", n));
		uint64_t state = value(p, CN_KEY_NAME("peer.%u.state", n));

		if (node == 0) {
			break;
		}
		const char *text = state < CN_ARRAY_LEN(states) ? states[state] : "unknown state";

		if (state == 0 && value(p, "link_up") == 0) {
			text = "not connected, this node's port is down";
		}
		(void)fprintf(out, "node %" PRIu64 ": %s\n", node, text);
	}
	if (n < value(p, "peers")) {
		(void)fprintf(out, "and %" PRIu64 " more\n", value(p, "peers") - n);
	}
}

static void print_data_path(const struct cn_stats_page *p, FILE *out)
{
	uint64_t fallbacks = value(p, "group_fallbacks");
	bool is_joined = value(p, "group") != 0;

	if (fallbacks == 0) {
		(void)fputs(is_joined ? "multicast\n" : "connections\n", out);
	} else if (!is_joined) {
		(void)fputs("connections, because the multicast group is not joined\n", out);
	} else {
		(void)fprintf(out,
			"connections to %" PRIu64 " of %" PRIu64
			" nodes, which multicast does not reach\n",
			fallbacks, value(p, "connected"));
	}
}

static bool is_trouble(const char *name)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(troubles); i++) {
		if (begins(name, troubles[i])) {
			return true;
		}
	}
	return false;
}

static void print_port(const struct cn_stats_page *p, bool with_peers, FILE *out)
{
	static const char *const kinds[] = {"InfiniBand", "RoCE", "iWARP"};
	uint64_t kind = value(p, "ethernet");
	bool any = false;

	(void)fputs("port", out);
	print_device(p, out);
	(void)fprintf(out, ": %s, %s, GID ", value(p, "link_up") != 0 ? "up" : "down",
		kind < CN_ARRAY_LEN(kinds) ? kinds[kind] : "of an unknown kind");
	print_gid(p, out);
	(void)fprintf(out, ", path MTU %" PRIu64 ", datagrams up to %" PRIu64 ", data by ",
		value(p, "mtu"), value(p, "datagram"));
	print_data_path(p, out);
	(void)fprintf(out,
		"queues: receive %" PRIu64 " of %" PRIu64 ", send %" PRIu64
		" per node, completion %" PRIu64 "; buffers: %" PRIu64 " of %" PRIu64
		" free; inline up to %" PRIu64 " bytes\n",
		value(p, "srq_posted"), value(p, "srq_depth"), value(p, "sq_depth"),
		value(p, "cq_depth"), value(p, "buffers_free"), value(p, "buffers"),
		value(p, "inline"));
	if (value(p, "rq_depth") != 0) {
		(void)fprintf(out,
			"no shared receive queue: %" PRIu64 " buffers per connection, %" PRIu64
			" posted\n",
			value(p, "rq_depth"), value(p, "rq_posted"));
	}
	(void)fprintf(out, "nodes: %" PRIu64 " of %" PRIu64 " connected\n", value(p, "connected"),
		value(p, "peers"));
	if (with_peers) {
		print_peers(p, out);
	}
	if (value(p, "bulk_connected") != 0 || value(p, "tx_unbundled") != 0) {
		(void)fprintf(out,
			"replicas' streams: bulk connections to %" PRIu64 " nodes; %" PRIu64
			" datagrams went without one\n",
			value(p, "bulk_connected"), value(p, "tx_unbundled"));
	}
	for (uint32_t i = 0; i < values_in(p); i++) {
		uint64_t v = read_at(p, i);
		if (v != 0 && is_trouble(p->stat[i].name)) {
			(void)fprintf(out, "%s%.*s %" PRIu64,
				any ? ", " : "trouble: ", (int)(CN_STATS_NAME_MAX - strlen(PREFIX)),
				p->stat[i].name + strlen(PREFIX), v);
			any = true;
		}
	}
	(void)fputs(any ? "\n" : "", out);
}

/** Copies the values of link 1 to an empty page, under the names that link 0 has. */
static void copy_link_1(const struct cn_stats_page *p, struct cn_stats_page *ret)
{
	for (uint32_t i = 0; i < values_in(p); i++) {
		if (begins(p->stat[i].name, LINK_1)) {
			(void)snprintf(ret->stat[ret->n].name, CN_STATS_NAME_MAX, PREFIX "%.*s",
				(int)(CN_STATS_NAME_MAX - strlen(LINK_1)),
				p->stat[i].name + strlen(LINK_1));
			ret->stat[ret->n++].value = read_at(p, i);
		}
	}
}

bool cn_rdma_status_has_two_links(const struct cn_stats_page *p)
{
	return cn_stats_page_find(p, LINK_1 "link_up") != NULL;
}

bool cn_rdma_status_print(const struct cn_stats_page *p, FILE *out)
{
	struct cn_stats_page link_1 = {0};

	if (cn_stats_page_find(p, PREFIX "link_up") == NULL) {
		return false;
	}
	if (!cn_rdma_status_has_two_links(p)) {
		print_port(p, true, out);
		return true;
	}
	copy_link_1(p, &link_1);
	(void)fputs("link 0:\n", out);
	print_port(p, false, out);
	(void)fputs("\nlink 1:\n", out);
	print_port(&link_1, false, out);
	return true;
}

bool cn_rdma_status_print_stats(const struct cn_stats_page *p, FILE *out)
{
	if (cn_stats_page_find(p, PREFIX "link_up") == NULL) {
		return false;
	}
	for (uint32_t i = 0; i < values_in(p); i++) {
		const char *name = p->stat[i].name;
		uint64_t v = read_at(p, i);
		if (v != 0 && begins(name, PREFIX) && !begins(name, PEER) &&
			!begins(name, DEVICE) && !begins(name, LINK_1 "device.")) {
			(void)fprintf(out, "%-24.*s %" PRIu64 "\n",
				(int)(CN_STATS_NAME_MAX - strlen(PREFIX)), name + strlen(PREFIX),
				v);
		}
	}
	return true;
}
