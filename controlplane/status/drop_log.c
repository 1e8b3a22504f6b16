/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the growth of drop counters into log lines, so that the data path never logs.
 */
#include "controlplane/status/drop_log.h"

#include "controlplane/log/log.h"

/** Verdicts that a sound network of sound peers does not bring about. */
static const bool is_fault[CN_VERDICT_N] = {
	[CN_DROP_SHORT] = true,
	[CN_DROP_LONG] = true,
	[CN_DROP_MAGIC] = true,
	[CN_DROP_VERSION] = true,
	[CN_DROP_TYPE] = true,
	[CN_DROP_COUNT] = true,
	[CN_DROP_FIELD] = true,
	[CN_DROP_NOBUF] = true,
	[CN_DROP_PACK] = true,
};

static const char *const helps[CN_VERDICT_N] = {
#define HELP(name, key, help) help,
	CN_VERDICT_LIST(HELP)
#undef HELP
};

static uint64_t value(const struct cn_stat *s)
{
	return __atomic_load_n(&s->value, __ATOMIC_RELAXED); /* alone it means nothing */
}

/** How many there have been since that was told. */
static uint64_t news(uint64_t now, uint64_t *told)
{
	uint64_t n = now - *told;

	*told = now;
	return n;
}

static uint32_t tell(uint64_t now, uint64_t *told, const char *why)
{
	uint64_t n = news(now, told);

	if (n == 0) {
		return 0;
	}
	cn_log(CN_LOG_TOTEM, LOG_WARNING, "%llu packets were dropped: %s.", (unsigned long long)n,
		why);
	return 1;
}

static uint32_t tell_missed(struct cn_drop_log *d, const struct cn_stats_page *page, cn_ns now)
{
	const struct cn_stat *missed = cn_stats_page_find(page, "srp.msg_missed");
	const struct cn_stat *from = cn_stats_page_find(page, "srp.missed_from");
	uint64_t n;

	if (missed == NULL || from == NULL || value(missed) == d->told_missed ||
		!cn_ratelimit_admit(
			&d->missed_limit, now, CN_DROP_LOG_INTERVAL, CN_DROP_LOG_MISSED_LINES)) {
		return 0;
	}
	n = news(value(missed), &d->told_missed);
	cn_log(CN_LOG_TOTEM, LOG_WARNING,
		"This node missed %llu messages that others delivered, the last from node %llu: "
		"they began before it joined a ring with Corosync. Restart the clients that rely "
		"on "
		"every message.",
		(unsigned long long)n, (unsigned long long)value(from));
	return 1;
}

/** Logs the faults that are no drops. @return lines */
static uint32_t log_faults(struct cn_drop_log *d, const struct cn_stats_page *page)
{
	unsigned long long late =
		news(cn_stats_page_value(page, "srp.token_late", 0), &d->told_late);
	unsigned long long frames =
		news(cn_stats_page_value(page, "srp.frames_missed", 0), &d->told_frames);
	/* Only the DPDK transport can know: otherwise the kernel has the address. */
	unsigned long long claims = news(cn_stats_page_value(page, "dpdk.0.arp_claimed", 0) +
						 cn_stats_page_value(page, "dpdk.1.arp_claimed", 0),
		&d->told_claims);

	if (late != 0) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The token was late %llu times (totem.token_warning): a node or the "
			"network stalled. Run coronet diagnose.",
			late);
	}
	if (frames != 0) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"This node missed %llu frames that others delivered: their sender left, "
			"and Corosync had freed them too early. Restart the clients that rely on "
			"every message.",
			frames);
	}
	if (claims != 0) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Duplicate IP address: another host claimed this node's address %llu "
			"times. Change the address of one of them.",
			claims);
	}
	return (uint32_t)((late != 0) + (frames != 0) + (claims != 0));
}

uint32_t cn_drop_log_poll(struct cn_drop_log *d, const struct cn_stats_page *page,
	const struct cn_memb_stats *memb, cn_ns now)
{
	const struct cn_stat *verdicts =
		cn_stats_page_find(page, "srp.rx_ok"); /* the others follow it */
	uint32_t n_missed = tell_missed(d, page, now);
	uint32_t n = 0;

	if (!cn_ratelimit_is_idle(&d->limit, now)) {
		return n_missed;
	}
	for (uint32_t i = 0; verdicts != NULL && i < CN_VERDICT_N; i++) {
		if (is_fault[i]) {
			n += tell(value(&verdicts[i]) + memb->verdict[i], &d->told[i], helps[i]);
		}
	}
	n += tell(cn_stats_page_value(page, "transport.rx_drop_source", 0), &d->told_source,
		helps[CN_DROP_SOURCE]);
	n += tell(cn_stats_page_value(page, "knet.rx_drop_auth", 0), &d->told_auth,
		"not sealed with the cluster's key");
	n += log_faults(d, page);
	if (n != 0) {
		(void)cn_ratelimit_admit(&d->limit, now, CN_DROP_LOG_INTERVAL, 1);
	}
	return n + n_missed;
}
