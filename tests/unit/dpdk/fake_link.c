/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fake card's link: its VLAN filter, speed, FEC and pause frames; see fake_ethdev.h.
 */
#include "tests/unit/dpdk/fake_ethdev.h"

#include <errno.h>

/** What a link negotiates if the card's driver sets nothing. */
#define NEGOTIATED_MBPS RTE_ETH_SPEED_NUM_25G
#define NEGOTIATED_FEC  (1u << RTE_ETH_FEC_BASER)
/** The threshold for pause frames that a driver has chosen. */
#define HIGH_WATER 100u

static bool has_offload(const struct fake_device *d)
{
	return (d->conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0;
}

bool fake_vlan_passes(const struct fake_device *d, const uint8_t *frame)
{
	bool is_tagged = (frame[12] << 8 | frame[13]) == RTE_ETHER_TYPE_VLAN;
	bool filters = d->card->vlan == CARD_VLAN_ALWAYS || has_offload(d);

	return !is_tagged || !filters || ((frame[14] & 0x0f) << 8 | frame[15]) == d->vlan;
}

int rte_eth_dev_vlan_filter(uint16_t port_id, uint16_t vlan_id, int on)
{
	struct fake_device *d = &fake_devices[port_id];

	if (!has_offload(d)) {
		return -ENOSYS;
	}
	if (d->refuses_vlan) {
		return -EACCES;
	}
	if (d->card->keeps_vlan && (!d->started || (on && d->vlan == vlan_id))) {
		return d->started ? -EEXIST : -EINVAL;
	}
	(void)pthread_mutex_lock(&d->lock);
	d->vlan = on ? vlan_id : 0;
	(void)pthread_mutex_unlock(&d->lock);
	return 0;
}

int rte_eth_link_get_nowait(uint16_t port_id, struct rte_eth_link *link)
{
	const struct fake_device *d = &fake_devices[port_id];
	uint32_t speeds = d->conf.link_speeds & (d->card->speeds | d->card->unlisted_speeds);
	bool is_10g = !d->card->ignores_speed && (speeds & RTE_ETH_LINK_SPEED_10G) != 0;

	fake_require(d->started, "link query on a stopped device");
	*link = (struct rte_eth_link){.link_status = !d->is_link_down,
		.link_speed = is_10g ? RTE_ETH_SPEED_NUM_10G : NEGOTIATED_MBPS};
	return 0;
}

int rte_eth_fec_get_capability(
	uint16_t port_id, struct rte_eth_fec_capa *speed_fec_capa, unsigned int num)
{
	const struct card *card = fake_devices[port_id].card;

	fake_require(num != 0, "no space for the FEC modes");
	*speed_fec_capa = (struct rte_eth_fec_capa){.speed = NEGOTIATED_MBPS, .capa = card->fec};
	return card->fec != 0 ? 1 : -ENOTSUP;
}

int rte_eth_fec_get(uint16_t port_id, uint32_t *fec_capa)
{
	const struct fake_device *d = &fake_devices[port_id];

	*fec_capa = d->fec != 0 ? d->fec : NEGOTIATED_FEC | 1u << RTE_ETH_FEC_AUTO;
	return d->card->fec != 0 ? 0 : -ENOTSUP;
}

int rte_eth_fec_set(uint16_t port_id, uint32_t fec_capa)
{
	struct fake_device *d = &fake_devices[port_id];

	if ((fec_capa & d->card->fec) == 0) {
		return d->card->fec != 0 ? -EINVAL : -ENOTSUP;
	}
	if (d->card->fec_needs_link && d->started && d->is_link_down) {
		return -ENOTSUP;
	}
	d->fec = fec_capa;
	return 0;
}

int rte_eth_dev_flow_ctrl_get(uint16_t port_id, struct rte_eth_fc_conf *fc_conf)
{
	const struct fake_device *d = &fake_devices[port_id];

	*fc_conf = (struct rte_eth_fc_conf){.high_water = HIGH_WATER,
		.mode = d->is_pause_off ? RTE_ETH_FC_NONE : RTE_ETH_FC_FULL,
		.autoneg = !d->is_pause_off || d->keeps_pause_autoneg};
	return d->card->has_pause ? 0 : -ENOTSUP;
}

int rte_eth_dev_flow_ctrl_set(uint16_t port_id, struct rte_eth_fc_conf *fc_conf)
{
	struct fake_device *d = &fake_devices[port_id];

	if (!d->card->has_pause || fc_conf->high_water != HIGH_WATER) {
		return d->card->has_pause ? -EINVAL : -ENOTSUP;
	}
	if (d->keeps_pause_autoneg && fc_conf->autoneg == 0) {
		return -ENOTSUP;
	}
	d->is_pause_off = fc_conf->mode == RTE_ETH_FC_NONE &&
			  (fc_conf->autoneg == 0 || d->keeps_pause_autoneg);
	return 0;
}
