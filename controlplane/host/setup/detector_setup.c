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

/** Pacemaker's daemons need two seconds to find a new daemon, however soon the links are up. */
#define LINK_DELAY_MIN_MS 2500u

/** Half of Pacemaker's dc-deadtime, after which a node that is alone elects itself. */
#define LINK_DELAY_MAX_MS 10000u

/** libknet needs one ping more than `knet_pong_count` for a link. Other transports have no pings.
 * @return the time until the first link is up [ms] */
static uint64_t pings_ms(const struct cn_conf *conf)
{
	uint64_t first = 0;

	for (uint32_t i = 0; i < CN_CONF_LINKS && conf->totem.transport == CN_CONF_KNET; i++) {
		const struct cn_conf_link *l = &conf->link[i];
		uint64_t ms = ((uint64_t)l->knet_pong_count + 1) * l->knet_ping_interval_ms;

		first = l->has_addresses && (first == 0 || ms < first) ? ms : first;
	}
	return first;
}

/** Corosync gives a node up after its token and consensus timeouts, even if its new daemon runs. A
 * quarter of that time is left for the restart, or each restart would cost the node its place. */
static cn_ns link_delay(const struct cn_conf *conf)
{
	uint64_t kept_ms = (uint64_t)conf->totem.silence_ms + conf->totem.consensus_ms;
	uint64_t most_ms = CN_MIN(kept_ms * 3 / 4, (uint64_t)LINK_DELAY_MAX_MS);
	uint64_t ms = pings_ms(conf);

	ms = CN_MAX(ms, (uint64_t)LINK_DELAY_MIN_MS);
	return CN_MS(CN_MIN(ms, most_ms));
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
	dc->start_delay_ns = cn_ns_min(CN_MS(pings_ms(conf)), dc->link_delay_ns);
	dc->votes = dc->counts_votes ? conf->nodes[conf->local].quorum_votes : 1;
	dc->config_version = conf->totem.has_config_version ? conf->totem.config_version : 0;
	_Static_assert(sizeof dc->digest == sizeof conf->detector.digest, "one for each group");
	memcpy(dc->digest, conf->detector.digest, sizeof dc->digest);
}
