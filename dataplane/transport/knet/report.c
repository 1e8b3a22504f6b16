/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an endpoint shows of itself: the report of its links for the control thread, and its
 * counters in the statistics page.
 */
#include "dataplane/transport/knet/state.h"

#include "dataplane/transport/knet/offer.h"
#include "rings/base/stats_page.h"

/** Set in `spare` while that report is newer than the reader's. */
#define UNREAD 4u

/** libknet's data MTU leaves room for its longest header, which is a ping's. */
static uint32_t data_mtu(const struct cn_knet *k, uint32_t room)
{
	return cn_crypto_fit(k->keyring->send, room) - CN_KNET_PING_LEN;
}

static uint32_t in_us(cn_ns t)
{
	return (uint32_t)cn_ns_min((t + CN_US(1) - 1) / CN_US(1), UINT32_MAX);
}

static uint32_t ip_mtu(const struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link)
{
	struct cn_crypto_key *key = k->keyring->send;
	uint32_t room = cn_knet_path_room(k, p, link);

	if (k->conf.mtu == 0 && p->path[link].mtu.found == 0) {
		return 0;
	}
	if (room < cn_knet_link_room(k, link)) {
		room = cn_crypto_sealed_len(key, cn_crypto_fit(key, room)); /* the probe's length */
	}
	return room + cn_address_headers(&p->path[link].addr);
}

static void fill_row(const struct cn_knet *k, const struct cn_knet_peer *p, uint32_t link,
	struct cn_link_status *ret)
{
	const struct cn_knet_link *l = &p->links.link[link];

	*ret = (struct cn_link_status){.node = p->node,
		.link = (uint8_t)link,
		.up = l->up,
		.carries_data = l->pongs != 0 && (p->links.chosen >> link & 1) != 0,
		.lossy = l->loss.lossy,
		.loss_percent = (uint8_t)cn_knet_loss_percent(&l->loss, CN_KNET_LOSS_HISTORY),
		.mtu = data_mtu(k, cn_knet_path_room(k, p, link)),
		.ip_mtu = ip_mtu(k, p, link),
		.up_count = l->up_count,
		.down_count = l->down_count,
		.rtt_us = in_us(l->mean_ns),
		.rtt_min_us = l->n_samples != 0 ? in_us(l->mean_min_ns) : UINT32_MAX,
		.rtt_max_us = in_us(l->mean_max_ns),
		.rtt_samples = l->n_samples,
		.rx_bad_key = p->path[link].rx_bad_key};
	ret->narrow = l->up && p->path[link].mtu.found != 0 &&
		      p->path[link].mtu.found < k->datagram_local;
	memcpy(ret->traffic, p->path[link].traffic, sizeof ret->traffic);
}

void cn_knet_report_publish(struct cn_knet *k)
{
	struct cn_knet_reports *all = &k->reports;
	struct cn_links_report *r = &all->buffer[all->writing];

	cn_knet_offer_publish(k);
	r->stats = k->stats;
	r->mtu = data_mtu(k, k->datagram_max);
	r->n = 0;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		for (uint32_t set = k->order[i]->links.configured; set != 0;) {
			fill_row(k, k->order[i], cn_knet_pop_link(&set), &r->row[r->n++]);
		}
	}
	/* Pairs with the exchange in cn_knet_links_report(), in both directions. */
	all->writing =
		__atomic_exchange_n(&all->spare, all->writing | UNREAD, __ATOMIC_ACQ_REL) % UNREAD;
}

const struct cn_links_report *cn_knet_links_report(struct cn_knet *k)
{
	struct cn_knet_reports *all = &k->reports;

	/* Relaxed: only this thread clears the bit. */
	if ((__atomic_load_n(&all->spare, __ATOMIC_RELAXED) & UNREAD) != 0) {
		/* Pairs with the exchange in cn_knet_report_publish(), in both directions. */
		all->reading =
			__atomic_exchange_n(&all->spare, all->reading, __ATOMIC_ACQ_REL) % UNREAD;
	}
	return &all->buffer[all->reading];
}

bool cn_knet_links_changed(struct cn_knet *k)
{
	if (!k->changed) {
		return false;
	}
	k->changed = false;
	cn_knet_report_publish(k);
	return true;
}

void cn_knet_page_names(struct cn_knet *k, struct cn_stats_page *p)
{
	k->page_at = p->n;
#define NAME(name, help) (void)cn_stats_page_add(p, "knet.", #name);
	CN_LINKS_STATS(NAME)
#undef NAME
}

void cn_knet_page_publish(struct cn_knet *k, struct cn_stats_page *p)
{
	cn_knet_report_publish(k);
#define VALUE(name, help) k->stats.name,
	const uint64_t values[] = {CN_LINKS_STATS(VALUE)};
#undef VALUE

	cn_stats_page_set(p, k->page_at, values, CN_ARRAY_LEN(values));
}
