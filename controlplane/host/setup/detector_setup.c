/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's settings; see detector_setup.h.
 */
#include "controlplane/host/setup/detector_setup.h"

#include "controlplane/engines/map.h"
#include "rings/base/clock.h"

#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

/** Early in a boot the kernel may have no randomness yet; the clocks then tell starts apart. */
static uint64_t draw_incarnation(void)
{
	uint64_t value = 0;

	if (getrandom(&value, sizeof value, GRND_NONBLOCK) != (ssize_t)sizeof value) {
		value = cn_clock_now() ^ (uint64_t)time(NULL) << 32 ^ (uint64_t)getpid() << 16;
	}
	return value != 0 ? value : 1;
}

void cn_detector_setup_start(const struct cn_conf *conf, struct cn_map *keys, bool multicast,
	struct cn_detector_conf *ret)
{
	const char *provider = cn_map_str(keys, "quorum.provider");

	*ret = (struct cn_detector_conf){0};
	if (conf->detector.mode == CN_CONF_CLASSIC) {
		return;
	}
	ret->me = conf->nodes[conf->local].nodeid;
	ret->incarnation = draw_incarnation();
	ret->multicast = multicast;
	ret->counts_votes = provider != NULL && provider[0] != '\0';
	cn_detector_setup_update(conf, ret);
}

/** Pacemaker's daemons need two seconds to find a new daemon, however short totem.token is. */
#define LINK_DELAY_MIN_MS 2500u

/** libknet needs three pings for a link, by default a quarter of the token timeout apart. Peers
 * wait for a new daemon for little more than the patience. */
static cn_ns link_delay(const struct cn_conf *conf)
{
	uint32_t pings_ms = conf->totem.token_ms / 4 * 3;

	return CN_MS(CN_MIN(CN_MAX(pings_ms, LINK_DELAY_MIN_MS), conf->detector.patience_ms));
}

void cn_detector_setup_update(const struct cn_conf *conf, struct cn_detector_conf *dc)
{
	if (dc->incarnation == 0) {
		return;
	}
	dc->interval_ns = CN_US(conf->detector.interval_us);
	dc->short_patience_ns = CN_MS(conf->detector.short_patience_ms);
	dc->patience_ns = CN_MS(conf->detector.patience_ms);
	dc->token_ns = CN_MS(conf->detector.token_ms);
	dc->link_delay_ns = link_delay(conf);
	dc->votes = dc->counts_votes ? conf->nodes[conf->local].quorum_votes : 1;
	dc->config_version = conf->totem.has_config_version ? conf->totem.config_version : 0;
	_Static_assert(sizeof dc->digest == sizeof conf->detector.digest, "one for each group");
	memcpy(dc->digest, conf->detector.digest, sizeof dc->digest);
}
