/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Counters that a sound cluster leaves alone; see recent_errors.h.
 */
#include "controlplane/status/recent_errors.h"

#include "rings/base/bits.h"

#include <stddef.h>
#include <string.h>

/** A counter, where it is, and what it means. */
static const struct {
	enum cn_status_error kind;
	const char *name; /**< in the data plane's page, or of `srp.` with membership's `memb.` */
	size_t ipc;       /**< of a name with `ipc.`: offset in the clients' counters */
	struct {
		const char *one, *many;
	} text; /**< follows the count */
	enum cn_status_sender sender;
} rows[] = {
#define TEXT(one, many, rest)       \
	{                           \
		one rest, many rest \
	}
#define PACKETS(name, text)                                                            \
	{                                                                              \
		CN_STATUS_ERROR_DROPPED, name, 0, TEXT("packet: ", "packets: ", text), \
			CN_STATUS_SENDER_UNKNOWN                                       \
	}
#define REFUSED(name, sender, text)                                                    \
	{                                                                              \
		CN_STATUS_ERROR_DROPPED, name, 0, TEXT("packet: ", "packets: ", text), \
			CN_STATUS_SENDER_##sender                                      \
	}
#define CLIENTS(field, text)                                                                  \
	{                                                                                     \
		CN_STATUS_ERROR_CLIENTS, "ipc." #field, offsetof(struct cn_ipc_stats, field), \
			text, CN_STATUS_SENDER_UNKNOWN                                        \
	}
	PACKETS("srp.rx_drop_short", "truncated"),
	PACKETS("srp.rx_drop_long", "too long for their type"),
	REFUSED("srp.rx_drop_magic", REFUSED, "of another protocol"),
	REFUSED("srp.rx_drop_version", REFUSED, "of another protocol version"),
	PACKETS("srp.rx_drop_type", "of an unknown type"),
	PACKETS("srp.rx_drop_count", "with a list that is too long"),
	PACKETS("srp.rx_drop_field", "with a field out of range"),
	PACKETS("srp.rx_drop_nobuf", "no buffer was free"),
	PACKETS("srp.rx_drop_pack", "with malformed message packing"),
	REFUSED("transport.rx_drop_source", REFUSED, "from addresses that are not configured"),
	PACKETS("transport.rx_drop_nobuf", "no receive buffer was free"),
	PACKETS("transport.rx_drop_trunc", "longer than the maximum frame size"),
	REFUSED("knet.rx_drop_auth", OTHER_KEY, "not sealed with the cluster's key"),
	REFUSED("knet.rx_drop_malformed", OTHER_KEY, "of another protocol, or damaged"),
	REFUSED("knet.rx_drop_node", REFUSED, "of a node or link that is not configured"),
	PACKETS("knet.rx_drop_compressed", "compressed by an unknown method, or damaged"),
	REFUSED("rdma.rx_drop_auth", OTHER_KEY,
		"sealed with another key, crypto_cipher or crypto_hash; "
		"the log names the node"),
	REFUSED("rdma.link1.rx_drop_auth", OTHER_KEY,
		"on link 1, not sealed with the cluster's key"),
	PACKETS("core.tx_dropped", "not sent, the transmit queue was full"),
	PACKETS("core.to_control_dropped", "the control thread's queue was full"),
	PACKETS("transport.tx_errors", "the send call failed"),
	{CN_STATUS_ERROR_LATE, "srp.token_late", 0,
		TEXT("token", "tokens", " came later than totem.token_warning allows"),
		CN_STATUS_SENDER_UNKNOWN},
	{CN_STATUS_ERROR_PAUSED, "core.pauses", 0,
		TEXT("time", "times", " this node was not scheduled for a token timeout"),
		CN_STATUS_SENDER_UNKNOWN},
	{CN_STATUS_ERROR_BROKEN, "memb.operational_token_lost", 0,
		TEXT("ring", "rings", " ended because the token was lost, or a member failed"),
		CN_STATUS_SENDER_UNKNOWN},
	{CN_STATUS_ERROR_MISSED, "srp.msg_missed", 0,
		TEXT("message that began before this node joined a ring with Corosync was",
			"messages that began before this node joined a ring with Corosync were",
			" not delivered here. Restart the clients that rely on every message"),
		CN_STATUS_SENDER_UNKNOWN},
	{CN_STATUS_ERROR_MISSED, "srp.frames_missed", 0,
		TEXT("frame of a node that left was not delivered here: Corosync had freed it",
			"frames of a node that left were not delivered here: Corosync had freed "
			"them",
			" too early. Restart the clients that rely on every message"),
		CN_STATUS_SENDER_UNKNOWN},
	CLIENTS(cut_slow, TEXT("client was disconnected: it", "clients were disconnected: they",
				  " read too slowly")),
	CLIENTS(cut_backlog,
		TEXT("client was disconnected: its", "clients were disconnected: their",
			" backlog reached ipc.client_backlog")),
	CLIENTS(cut_memory,
		TEXT("client was disconnected: out of memory for its",
			"clients were disconnected: out of memory for their", " backlog")),
	CLIENTS(cut_protocol, TEXT("client was disconnected: it", "clients were disconnected: they",
				      " violated the IPC protocol")),
	CLIENTS(slowed,
		TEXT("time", "times", " clients close to ipc.client_backlog throttled the ring")),
#undef TEXT
#undef PACKETS
#undef REFUSED
#undef CLIENTS
};
#define N_ROWS CN_ARRAY_LEN(rows)

_Static_assert(N_ROWS <= CN_RECENT_CAP && N_ROWS <= CN_STATUS_RECENT_CAP, "each has its place");

static uint64_t total(size_t row, const struct cn_stats_page *data,
	const struct cn_stats_page *memb, const struct cn_ipc_stats *ipc)
{
	const char *name = rows[row].name;
	char other[CN_STATS_NAME_MAX] = "memb.";

	if (strncmp(name, "ipc.", 4) == 0) {
		const uint64_t *at = (const uint64_t *)ipc + rows[row].ipc / sizeof *at;
		return __atomic_load_n(at, __ATOMIC_RELAXED);
	}
	if (strncmp(name, "srp.", 4) != 0) {
		return cn_stats_page_value(data, name, 0) + cn_stats_page_value(memb, name, 0);
	}
	memcpy(other + 5, name + 4, strlen(name + 4) + 1);
	return cn_stats_page_value(data, name, 0) + cn_stats_page_value(memb, other, 0);
}

void cn_recent_look(struct cn_recent *r, const struct cn_stats_page *data,
	const struct cn_stats_page *memb, const struct cn_ipc_stats *ipc, cn_ns now)
{
	for (size_t i = 0; i < N_ROWS; i++) {
		r->now[i] = total(i, data, memb, ipc);
	}
	if (!r->looked || now >= r->next) {
		/* At first nothing lies before: what has happened since the start counts. */
		memcpy(r->before, r->last, sizeof r->before);
		memcpy(r->last, r->looked ? r->now : r->last, sizeof r->last);
		r->looked = true;
		r->next = now + CN_RECENT_WINDOW;
	}
}

void cn_recent_collect(const struct cn_recent *r, struct cn_status *s)
{
	for (size_t i = 0; i < N_ROWS; i++) {
		if (r->now[i] > r->before[i]) {
			uint64_t count = r->now[i] - r->before[i];
			const char *text = count == 1 ? rows[i].text.one : rows[i].text.many;

			s->recent[s->n_recent++] = (struct cn_status_recent){.count = count,
				.kind = rows[i].kind,
				.sender = rows[i].sender,
				.counter = cn_status_add_str(s, rows[i].name),
				.description = cn_status_add_str(s, text)};
		}
	}
}
