/* SPDX-License-Identifier: BSD-3-Clause */
/* Speed, FEC and pause frames; see phy.h. */
#include "dataplane/transport/dpdk/phy.h"

#include "dataplane/transport/dpdk/eal_log.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* DPDK marks its three calls for FEC as experimental. They are the same from 20.11 to 24.11. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

/** Most speeds for which a card's FEC modes are read. */
#define FEC_SPEEDS 16u

/* enum cn_dpdk_fec is DPDK's enum rte_eth_fec_mode plus 1, so that 0 can mean none. */
_Static_assert(CN_DPDK_FEC_OFF - 1 == RTE_ETH_FEC_NOFEC && CN_DPDK_FEC_RS - 1 == RTE_ETH_FEC_RS &&
		       CN_DPDK_FEC_AUTO - 1 == RTE_ETH_FEC_AUTO,
	"the order of the FEC modes");

/** @return DPDK's bit for a speed at full duplex; 0: it knows no such speed */
static uint32_t bit_of(uint32_t mbps)
{
	return rte_eth_speed_bitflag(mbps, RTE_ETH_LINK_FULL_DUPLEX);
}

uint32_t cn_phy_link_speeds(const struct cn_dpdk_port_conf *conf)
{
	return bit_of(conf->speed_mbps) | (conf->is_speed_forced ? RTE_ETH_LINK_SPEED_FIXED : 0);
}

int cn_phy_check_shared(
	const struct cn_dpdk_port_conf *conf, const char *name, char *errbuf, uint32_t errlen)
{
	const struct {
		bool is_set;
		const char *name, *option;
	} keys[] = {{conf->speed_mbps != 0, "speed", "-s"},
		{conf->fec != CN_DPDK_FEC_NONE, "fec", "--set-fec"},
		{conf->is_pause_off, "pause_frames", "-A"}};

	for (size_t i = 0; i < CN_ARRAY_LEN(keys); i++) {
		if (keys[i].is_set) {
			(void)snprintf(errbuf, errlen,
				"device %s: the kernel drives its link, so dpdk.port.%s cannot be "
				"applied: remove the key, and use `ethtool %s`",
				name, keys[i].name, keys[i].option);
			return -EINVAL;
		}
	}
	return 0;
}

static void list_speeds(uint32_t capa, char *ret, size_t cap)
{
	static const uint32_t speeds[] = {10, 100, 1000, 2500, 5000, 10000, 20000, 25000, 40000,
		50000, 56000, 100000, 200000, 400000};
	size_t at = 0;

	(void)snprintf(ret, cap, "no choice of speed");
	for (size_t i = 0; i < CN_ARRAY_LEN(speeds) && at < cap; i++) {
		if ((capa & bit_of(speeds[i])) != 0) {
			at += (size_t)snprintf(
				ret + at, cap - at, "%s%u", at != 0 ? ", " : "", speeds[i]);
		}
	}
}

void cn_phy_explain(
	const struct cn_dpdk_port_conf *conf, const struct cn_card *card, char *text, size_t cap)
{
	struct rte_eth_dev_info info;
	size_t at = strlen(text);
	char offers[128];

	if (conf->speed_mbps == 0 || rte_eth_dev_info_get(card->id, &info) != 0 ||
		(info.speed_capa & bit_of(conf->speed_mbps)) != 0) {
		return;
	}
	list_speeds(info.speed_capa, offers, sizeof offers);
	(void)snprintf(text + at, cap - at,
		"%sdevice %s: dpdk.port.speed is %u Mbit/s, but the card offers %s: change or "
		"remove the key",
		at != 0 ? "; " : "", card->name, conf->speed_mbps, offers);
}

static void list_fec(uint16_t id, char *ret, size_t cap)
{
	struct rte_eth_fec_capa capa[FEC_SPEEDS] = {0};
	int n = rte_eth_fec_get_capability(id, capa, FEC_SPEEDS);
	size_t at = 0;

	(void)snprintf(ret, cap, "no choice of FEC with this release of DPDK");
	for (int i = 0; i < n && n <= (int)FEC_SPEEDS && at < cap; i++) {
		const char *between = "";
		at += (size_t)snprintf(
			ret + at, cap - at, "%sat %u Mbit/s:", at != 0 ? "; " : "", capa[i].speed);
		for (uint32_t fec = CN_DPDK_FEC_OFF; fec <= CN_DPDK_FEC_LLRS && at < cap; fec++) {
			if ((capa[i].capa & 1u << (fec - 1)) != 0) {
				at += (size_t)snprintf(ret + at, cap - at, "%s %s", between,
					cn_dpdk_fec_name(fec));
				between = ",";
			}
		}
	}
}

/* The card is asked first, and its list only explains a refusal: ice derives the list from the
 * modes for saving energy, and so may leave out what the card can do. */
static int set_fec(const struct cn_dpdk_port_conf *conf, const struct cn_card *card, char *errbuf,
	uint32_t errlen)
{
	char offers[256];
	int rc = conf->fec != CN_DPDK_FEC_NONE ? rte_eth_fec_set(card->id, 1u << (conf->fec - 1))
					       : 0;

	if (rc == 0) {
		return 0;
	}
	list_fec(card->id, offers, sizeof offers);
	(void)snprintf(errbuf, errlen,
		"device %s: dpdk.port.fec is %s, which the card refuses (%s); it offers %s: change "
		"or remove the key",
		card->name, cn_dpdk_fec_name(conf->fec), strerrordesc_np(-rc), offers);
	return rc;
}

/** The ring works with pause frames too, so a refusal stops no start. */
static void turn_pause_off(const struct cn_card *card)
{
	struct rte_eth_fc_conf pause = {0};
	int rc = rte_eth_dev_flow_ctrl_get(card->id, &pause); /* drivers check the thresholds too */

	if (rc == 0) {
		struct rte_eth_fc_conf forced;

		pause.mode = RTE_ETH_FC_NONE;
		forced = pause;
		forced.autoneg = 0;
		rc = rte_eth_dev_flow_ctrl_set(card->id, &forced);
		/* e1000, igb and igc refuse a change of autoneg, but can negotiate no pause. */
		if (rc != 0 && pause.autoneg != 0) {
			rc = rte_eth_dev_flow_ctrl_set(card->id, &pause);
		}
	}
	if (rc != 0) {
		cn_eal_log_add("device %s: its driver refuses dpdk.port.pause_frames (%s): turn "
			       "them off on the switch",
			card->name, strerrordesc_np(-rc));
	}
}

static const struct cn_dpdk_driver *driver_of(const struct cn_card *card)
{
	struct rte_eth_dev_info info;

	return cn_drivers_find(
		rte_eth_dev_info_get(card->id, &info) == 0 ? info.driver_name : NULL);
}

int cn_phy_prepare(const struct cn_dpdk_port_conf *conf, const struct cn_card *card, char *errbuf,
	uint32_t errlen)
{
	const struct cn_dpdk_driver *driver = driver_of(card);

	if (driver->kernel_driver != NULL) {
		return cn_phy_check_shared(conf, card->name, errbuf, errlen);
	}
	if (conf->speed_mbps != 0 && bit_of(conf->speed_mbps) == 0) {
		errbuf[0] = '\0';
		cn_phy_explain(conf, card, errbuf, errlen);
		return -EINVAL;
	}
	return driver->fec_before_start ? set_fec(conf, card, errbuf, errlen) : 0;
}

int cn_phy_apply(
	const struct cn_dpdk_port_conf *conf, struct cn_card *card, char *errbuf, uint32_t errlen)
{
	const struct cn_dpdk_driver *driver = driver_of(card);
	char unlisted[320] = "";

	card->is_link_known = false;
	cn_phy_explain(conf, card, unlisted, sizeof unlisted);
	if (unlisted[0] != '\0') {
		cn_eal_log_add("%s if the link stays down", unlisted);
	}
	if (conf->is_speed_forced && driver->always_negotiates) {
		cn_eal_log_add("device %s: its driver ignores dpdk.port.autoneg: let the switch "
			       "negotiate if the link stays down",
			card->name);
	}
	if (conf->is_pause_off) {
		turn_pause_off(card);
	}
	return driver->fec_before_start ? 0 : set_fec(conf, card, errbuf, errlen);
}

/** @return enum cn_dpdk_fec. A card may report `auto` beside the mode that was negotiated. */
static uint64_t ask_fec(uint16_t id)
{
	uint32_t modes = 0;
	int rc;

	cn_eal_log_mute(true);
	rc = rte_eth_fec_get(id, &modes);
	cn_eal_log_mute(false);
	if (rc != 0 || modes == 0) {
		return CN_DPDK_FEC_NONE;
	}
	if (modes != 1u << RTE_ETH_FEC_AUTO) {
		modes &= ~(1u << RTE_ETH_FEC_AUTO);
	}
	return (uint64_t)(32 - __builtin_clz(modes));
}

/* FEC is a question to the firmware, so it is asked only when the link has changed. */
void cn_phy_note(
	const struct cn_dpdk_port_conf *conf, struct cn_card *card, const struct rte_eth_link *link)
{
	bool up = link->link_status == RTE_ETH_LINK_UP;
	uint64_t mbps = up && link->link_speed != RTE_ETH_SPEED_NUM_UNKNOWN ? link->link_speed : 0;

	if (up && card->is_link_known && mbps == card->said.speed_mbps) {
		return;
	}
	card->is_link_known = up;
	__atomic_store_n(&card->said.speed_mbps, mbps, __ATOMIC_RELAXED);
	__atomic_store_n(&card->said.fec, up ? ask_fec(card->id) : 0, __ATOMIC_RELAXED);
	/* Virtual cards such as ena list speeds, and ignore the choice. */
	if (mbps != 0 && conf->speed_mbps != 0 && mbps != conf->speed_mbps) {
		cn_eal_log_add("device %s: its link runs at %u Mbit/s, since its driver ignores "
			       "dpdk.port.speed: remove the key",
			card->name, (unsigned)mbps);
	}
}
