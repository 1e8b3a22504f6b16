/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys stats.knet.*; see link_stats.h. The map is refreshed at nearly every read, and a link
 * has 39 keys, so only values that have changed are set.
 *
 * @source Corosync 3.1.7 cmap_keys(7)
 */
#include "controlplane/status/link_stats.h"

#include "rings/base/key_name.h"

#include <errno.h>
#include <stdlib.h>

/** What libknet's loopback link reports [bytes]. */
#define LOOPBACK_MTU 65535u

/** Four keys of traffic and two of failed sends; `c` is a struct cn_link_counters. */
#define TRAFFIC_KEYS(X, kind, c)                          \
	X(tx_##kind##_packets, U64, true, (c).tx_packets) \
	X(tx_##kind##_bytes, U64, true, (c).tx_bytes)     \
	X(rx_##kind##_packets, U64, true, (c).rx_packets) \
	X(rx_##kind##_bytes, U64, true, (c).rx_bytes)     \
	X(tx_##kind##_errors, U32, true, (c).tx_errors)   \
	X(tx_##kind##_retries, U32, true, (c).tx_retries)

/**
 * Name, type, whether it is a counter, and value, in terms of `row` and its `total`. As in
 * Corosync, enabling a link counts as one down, and rx_total_retries holds the retries of sends.
 * `connected` is last, so that whoever tracks its coming finds the others.
 */
#define LINK_KEYS(X)                                                      \
	TRAFFIC_KEYS(X, data, row->traffic[CN_LINK_DATA])                 \
	TRAFFIC_KEYS(X, ping, row->traffic[CN_LINK_PING])                 \
	TRAFFIC_KEYS(X, pong, row->traffic[CN_LINK_PONG])                 \
	TRAFFIC_KEYS(X, pmtu, row->traffic[CN_LINK_PROBE])                \
	X(tx_total_packets, U64, true, total.tx_packets)                  \
	X(tx_total_bytes, U64, true, total.tx_bytes)                      \
	X(rx_total_packets, U64, true, total.rx_packets)                  \
	X(rx_total_bytes, U64, true, total.rx_bytes)                      \
	X(tx_total_errors, U64, true, total.tx_errors)                    \
	X(rx_total_retries, U64, true, total.tx_retries)                  \
	X(latency_ave, U32, false, row->rtt_us)                           \
	X(latency_min, U32, false, row->rtt_min_us)                       \
	X(latency_max, U32, false, row->rtt_max_us)                       \
	X(latency_samples, U32, false, row->rtt_samples)                  \
	X(up_count, U32, true, row->up_count)                             \
	X(down_count, U32, true, row->down_count + (is_loopback ? 0 : 1)) \
	X(mtu, U32, false, row->mtu)                                      \
	X(enabled, U8, false, 1)                                          \
	X(connected, U8, false, row->up)

static const struct {
	const char *name;
	enum cn_map_type type;
	bool is_counter;
} link_keys[] = {
#define DESCRIBE(name, type, is_counter, value) {#name, CN_MAP_##type, is_counter},
	LINK_KEYS(DESCRIBE)
#undef DESCRIBE
};
#define N_KEYS CN_ARRAY_LEN(link_keys)

/** A link that has keys. */
struct cn_link_stats_entry {
	uint32_t node;
	uint8_t link;
	bool is_complete;         /**< all its keys are set */
	uint64_t shown[N_KEYS];   /**< what the map has */
	uint64_t cleared[N_KEYS]; /**< the counters when they were cleared; else 0 */
};

static void read_values(const struct cn_link_status *row, bool is_loopback, uint64_t ret[N_KEYS])
{
	struct cn_link_counters total = {0};

	for (const struct cn_link_counters *c = row->traffic; c < row->traffic + CN_LINK_TRAFFIC_N;
		c++) {
		total.tx_packets += c->tx_packets;
		total.tx_bytes += c->tx_bytes;
		total.rx_packets += c->rx_packets;
		total.rx_bytes += c->rx_bytes;
		total.tx_errors += c->tx_errors;
		total.tx_retries += c->tx_retries;
	}
#define READ(name, type, is_counter, value) *ret++ = (value);
	LINK_KEYS(READ)
#undef READ
}

#define KEY_OF(e, idx) \
	CN_KEY_NAME("stats.knet.node%u.link%u.%s", (e)->node, (e)->link, link_keys[idx].name)

static int set_value(struct cn_map *m, const char *key, enum cn_map_type type, uint64_t v)
{
	return type == CN_MAP_U8    ? cn_map_set_u8(m, key, (uint8_t)v)
	       : type == CN_MAP_U32 ? cn_map_set_u32(m, key, (uint32_t)v)
				    : cn_map_set_u64(m, key, v);
}

static void publish_link(struct cn_link_stats_entry *e, const struct cn_link_status *row,
	uint32_t me, struct cn_map *m)
{
	uint64_t values[N_KEYS];
	bool is_complete = true;

	read_values(row, row->node == me, values);
	for (size_t i = 0; i < N_KEYS; i++) {
		if (values[i] < e->cleared[i]) {
			e->cleared[i] = 0; /* the link was removed and added between two reports */
		}
		values[i] -= e->cleared[i];
		if (!e->is_complete || values[i] != e->shown[i]) {
			e->shown[i] = values[i];
			is_complete &=
				set_value(m, KEY_OF(e, i), link_keys[i].type, values[i]) == 0;
		}
	}
	e->is_complete = is_complete;
}

static bool is_entry_of(const struct cn_link_stats_entry *e, const struct cn_link_status *row)
{
	return e->node == row->node && e->link == row->link;
}

static bool has_same_links(const struct cn_link_stats *s, const struct cn_links_report *report)
{
	bool same = s->n == report->n + 1;

	for (uint32_t i = 0; same && i < report->n; i++) {
		same = is_entry_of(&s->link[i + 1], &report->row[i]);
	}
	return same;
}

/** Makes an entry for each row, and deletes the keys of links that are gone. @return 0; -ENOMEM */
static int follow_links(struct cn_link_stats *s, const struct cn_links_report *report, uint32_t me,
	struct cn_map *m)
{
	struct cn_link_stats_entry *entries = calloc(report->n + 1, sizeof *entries);

	if (entries == NULL) {
		return -ENOMEM;
	}
	entries[0].node = me;
	for (uint32_t i = 0; i < report->n; i++) {
		entries[i + 1].node = report->row[i].node;
		entries[i + 1].link = report->row[i].link;
	}
	for (uint32_t old = 1; old < s->n; old++) {
		uint32_t i = 0;

		while (i < report->n && !is_entry_of(&s->link[old], &report->row[i])) {
			i++;
		}
		if (i < report->n) {
			entries[i + 1] = s->link[old];
		}
		for (size_t k = 0; i == report->n && k < N_KEYS; k++) {
			(void)m->ops->del(m, KEY_OF(&s->link[old], k)); /* it may be missing */
		}
	}
	free(s->link);
	s->link = entries;
	s->n = report->n + 1;
	return 0;
}

/** Nothing is sent compressed, and no times are taken: a minimum without a sample is all ones. */
static void publish_handle(
	const struct cn_link_stats *s, const struct cn_links_stats *now, struct cn_map *m)
{
#define SINCE_CLEARED(counter) (now->counter - s->cleared.counter)
	const struct {
		const char *key;
		uint64_t value;
	} values[] = {
		{"tx_crypt_packets", SINCE_CLEARED(tx_sealed)},
		{"tx_crypt_byte_overhead", SINCE_CLEARED(tx_sealed_overhead)},
		{"rx_crypt_packets", SINCE_CLEARED(rx_opened)},
		{"rx_compressed_packets", SINCE_CLEARED(rx_decompressed)},
		{"rx_compressed_original_bytes", SINCE_CLEARED(rx_decompressed_bytes)},
		{"rx_compressed_size_bytes", SINCE_CLEARED(rx_compressed_bytes)},
		{"tx_uncompressed_packets", 0},
		{"tx_compressed_packets", 0},
		{"tx_compressed_original_bytes", 0},
		{"tx_compressed_size_bytes", 0},
		{"tx_compress_time_ave", 0},
		{"tx_compress_time_max", 0},
		{"tx_compress_time_min", UINT64_MAX},
		{"rx_compress_time_ave", 0},
		{"rx_compress_time_max", 0},
		{"rx_compress_time_min", UINT64_MAX},
		{"tx_crypt_time_ave", 0},
		{"tx_crypt_time_max", 0},
		{"tx_crypt_time_min", UINT64_MAX},
		{"rx_crypt_time_ave", 0},
		{"rx_crypt_time_max", 0},
		{"rx_crypt_time_min", UINT64_MAX},
	};
#undef SINCE_CLEARED

	for (size_t i = 0; i < CN_ARRAY_LEN(values); i++) {
		(void)cn_map_set_u64(m, CN_KEY_NAME("stats.knet.handle.%s", values[i].key),
			values[i].value); /* no memory: until the next call */
	}
}

void cn_link_stats_publish(struct cn_link_stats *s, const struct cn_links_report *report,
	uint32_t me, struct cn_map *m)
{
	const struct cn_link_status loopback = {.node = me,
		.up = true,
		.mtu = LOOPBACK_MTU,
		.up_count = 1,
		.rtt_min_us = UINT32_MAX};

	publish_handle(s, &report->stats, m);
	if (!has_same_links(s, report) && follow_links(s, report, me, m) != 0) {
		return;
	}
	publish_link(&s->link[0], &loopback, me, m);
	for (uint32_t i = 0; i < report->n; i++) {
		publish_link(&s->link[i + 1], &report->row[i], me, m);
	}
}

void cn_link_stats_clear(struct cn_link_stats *s, const struct cn_links_report *report)
{
	uint64_t values[N_KEYS];

	s->cleared = report->stats;
	/* Links that a reload has only just added have counted next to nothing. */
	for (uint32_t i = 0; i < report->n && i + 1 < s->n; i++) {
		struct cn_link_stats_entry *e = &s->link[i + 1];

		read_values(&report->row[i], false, values);
		for (size_t k = 0; k < N_KEYS && is_entry_of(e, &report->row[i]); k++) {
			e->cleared[k] = link_keys[k].is_counter ? values[k] : 0;
		}
	}
}

void cn_link_stats_fini(struct cn_link_stats *s)
{
	free(s->link);
	*s = (struct cn_link_stats){0};
}
