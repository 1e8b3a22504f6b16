/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Names and publishes the data plane's counters, in the order of their X-macro tables.
 */
#include "dataplane/core/stats.h"

#include "dataplane/core/core.h"
#include "rings/ring/pool.h"

#include <stddef.h>

/* Those of CN_TOTEM_STATS that do not count, but are what they are now: name */
#define TOTEM_GAUGES(X) \
	X(late_behind)  \
	X(missed_from)  \
	X(aru_node)     \
	X(rotation_ns)  \
	X(token_holder) X(congestion_window) X(congestion_limit) X(congestion_long_path)

/* Values of the running ring, 0 while there is none: name, help */
#define RING_VALUES(X)                                                     \
	X(rep, "node id of the ring's representative")                     \
	X(seq, "sequence number of the ring id")                           \
	X(members, "members of the ring")                                  \
	X(aru, "sequence number up to which all frames were received")     \
	X(high_seq, "highest sequence number seen")                        \
	X(high_delivered, "highest sequence number delivered")             \
	X(window_held, "frames that not every member is known to have")    \
	X(backlog, "frames that waited here when the token last came")     \
	X(window_size, "frames that all members may send in one rotation") \
	X(max_messages, "frames that this node may send at one token")     \
	X(features, "bits of what all members have announced")

/* Values of the frame pool: name, help */
#define POOL_VALUES(X)                    \
	X(n_free, "frames that are free") \
	X(n_used, "frames in use")        \
	X(n_peak, "most frames ever in use")

#define COUNT(...) +1 // NOLINT(bugprone-macro-parentheses): summed up
enum {
	N_CORE = 0 CN_CORE_STATS(COUNT),
	N_TOTEM = 0 CN_TOTEM_STATS(COUNT),
	N_VERDICT = CN_VERDICT_N,
	N_TRANSPORT = 0 CN_TRANSPORT_STATS(COUNT),
	N_DETECTOR = 0 CN_DETECTOR_STATS(COUNT),
	N_RING = 0 RING_VALUES(COUNT),
	N_POOL = 0 POOL_VALUES(COUNT)
};
#undef COUNT

_Static_assert(sizeof(struct cn_core_stats) == N_CORE * sizeof(uint64_t), "only counters");
_Static_assert(
	sizeof(struct cn_transport_stats) == N_TRANSPORT * sizeof(uint64_t), "only counters");
_Static_assert(sizeof(struct cn_detector_stats) == N_DETECTOR * sizeof(uint64_t), "only counters");
_Static_assert(sizeof(struct cn_totem_stats) == (N_TOTEM + N_VERDICT) * sizeof(uint64_t),
	"counters and verdicts");

void cn_stats_init(struct cn_stats_page *p)
{
	cn_stats_page_init(p);
	/* Places follow the tables. */
#define NAME(prefix, name)     (void)cn_stats_page_add(p, prefix, #name);
#define CORE(name, help)       NAME("core.", name)
#define TOTEM(name, help)      NAME("srp.", name)
#define VERDICT(id, key, help) (void)cn_stats_page_add(p, "srp.rx_", key);
#define TRANSPORT(name, help)  NAME("transport.", name)
#define DETECTOR(name, help)   NAME("detector.", name)
#define RING(name, help)       NAME("ring.", name)
#define POOL(name, help)       NAME("pool.", name)
#define GAUGE(name)           \
	cn_stats_page_gauges( \
		p, N_CORE + offsetof(struct cn_totem_stats, name) / sizeof(uint64_t), 1);
	CN_CORE_STATS(CORE)
	CN_TOTEM_STATS(TOTEM)
	CN_VERDICT_LIST(VERDICT)
	CN_TRANSPORT_STATS(TRANSPORT)
	CN_DETECTOR_STATS(DETECTOR)
	RING_VALUES(RING)
	POOL_VALUES(POOL)
	TOTEM_GAUGES(GAUGE)
	cn_stats_page_gauges(
		p, offsetof(struct cn_core_stats, stalled_percent) / sizeof(uint64_t), 1);
	cn_stats_page_gauges(p, p->n - N_RING - N_POOL, N_RING + N_POOL);
#undef GAUGE
#undef NAME
#undef CORE
#undef TOTEM
#undef VERDICT
#undef TRANSPORT
#undef DETECTOR
#undef RING
#undef POOL
}

void cn_stats_update(struct cn_stats_page *p, const struct cn_stats_source *s, cn_ns now)
{
	uint64_t ring[N_RING] = {0};
	uint64_t pool[N_POOL] = {s->pool->n_free, s->pool->n_used, s->pool->n_peak};
	uint32_t at = 0;

	if (s->ring != NULL) {
		const uint64_t now_values[N_RING] = {s->ring->id.rep, s->ring->id.seq,
			s->ring->n_members, s->ring->aru, s->ring->high_seq,
			s->ring->high_delivered, s->ring->win.n_held, s->ring->cbl,
			s->ring->limits.window_size, s->ring->limits.max_messages,
			s->ring->limits.features};
		memcpy(ring, now_values, sizeof ring);
	}
	cn_stats_page_set(p, at, (const uint64_t *)s->core, N_CORE);
	at += N_CORE;
	cn_stats_page_set(p, at, (const uint64_t *)s->totem, N_TOTEM + N_VERDICT);
	at += N_TOTEM + N_VERDICT;
	cn_stats_page_set(p, at, (const uint64_t *)s->transport, N_TRANSPORT);
	at += N_TRANSPORT;
	if (s->detector != NULL) {
		cn_stats_page_set(p, at, (const uint64_t *)s->detector, N_DETECTOR);
	}
	at += N_DETECTOR;
	cn_stats_page_set(p, at, ring, N_RING);
	at += N_RING;
	cn_stats_page_set(p, at, pool, N_POOL);
	__atomic_store_n(&p->updated_ns, now, __ATOMIC_RELEASE);
}
