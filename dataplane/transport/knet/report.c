/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What an endpoint shows of itself: the report of its links for the control thread, and its
 * counters in the statistics page.
 */
#include "dataplane/transport/knet/state.h"

#include "dataplane/transport/knet/offer.h"
#include "rings/base/stats_page.h"

/** libknet's data MTU leaves room for its longest header, which is a ping's. */
static uint32_t data_mtu(const struct cn_knet *k, uint32_t room)
{
	return cn_crypto_fit(k->keyring->send, room) - CN_KNET_PING_LEN;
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
	cn_knet_linkstate_report(&p->links, link, ret);
	ret->node = p->node;
	ret->mtu = data_mtu(k, cn_knet_path_room(k, p, link));
	ret->ip_mtu = ip_mtu(k, p, link);
	ret->rx_bad_key = p->path[link].rx_bad_key;
	ret->narrow = ret->up && p->path[link].mtu.found != 0 &&
		      p->path[link].mtu.found < k->datagram_local;
	memcpy(ret->traffic, p->path[link].traffic, sizeof ret->traffic);
}

void cn_knet_report_publish(struct cn_knet *k)
{
	struct cn_links_report *r = &k->reports.buffer[k->reports.writing];

	cn_knet_offer_publish(k);
	r->stats = k->stats;
	r->mtu = data_mtu(k, k->datagram_max);
	r->n = 0;
	for (uint32_t i = 0; i < k->n_peers; i++) {
		for (uint32_t set = k->order[i]->links.configured; set != 0;) {
			fill_row(k, k->order[i], cn_knet_pop_link(&set), &r->row[r->n++]);
		}
	}
	cn_link_reports_publish(&k->reports);
}

const struct cn_links_report *cn_knet_links_report(struct cn_knet *k)
{
	return cn_link_reports_newest(&k->reports);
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
