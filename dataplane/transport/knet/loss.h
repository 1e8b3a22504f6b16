/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The packet loss of one link to one node, measured by pings. Pure.
 *
 * A run of consecutive lost pings is a gap. One gap is an outage, which the link's state covers.
 * Several gaps in a short time make the link lossy, whatever their lengths. A late pong is no loss,
 * so a stalled node does not count against its links.
 *
 * @source docs/internals/decisions/029-knet-links.md
 */
#ifndef CN_KNET_LOSS_H
#define CN_KNET_LOSS_H

#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** A gap adds this penalty, and each answered ping takes 1 off. */
#define CN_KNET_GAP_PENALTY 32U
/** A link is lossy from a penalty above this, which takes three gaps, until the penalty is 0. */
#define CN_KNET_LOSSY_ABOVE (2 * CN_KNET_GAP_PENALTY)
#define CN_KNET_PENALTY_MAX (3 * CN_KNET_GAP_PENALTY)
/** Pings whose fate is remembered. */
#define CN_KNET_LOSS_HISTORY 64U

/** Zeroed: no ping has been answered. */
struct cn_knet_loss {
	uint64_t lost;     /**< a bit for each settled ping, the newest lowest; set: lost */
	uint32_t n;        /**< valid bits of `lost` */
	uint32_t pending;  /**< pings that are neither answered nor known to be lost */
	cn_ns answered_at; /**< when the newest answered ping was sent */
	uint32_t penalty;
	bool lossy;
};

/** Counts a ping that is being sent. @role owner */
void cn_knet_loss_on_ping(struct cn_knet_loss *l);

/**
 * Counts a pong, however late. The pong of the newest ping settles all earlier pings.
 *
 * @param sent_at   when its ping was sent
 * @param pinged_at when the newest ping was sent
 * @role owner
 */
void cn_knet_loss_on_pong(struct cn_knet_loss *l, cn_ns sent_at, cn_ns pinged_at);

/** The node's daemon has restarted, so the link is not to blame for pending pings. @role owner */
void cn_knet_loss_on_restart(struct cn_knet_loss *l);

/**
 * @param n 1 to CN_KNET_LOSS_HISTORY
 * @return the share of the last n pings that were lost [%]; pings never sent count as answered
 * @role owner
 */
uint32_t cn_knet_loss_percent(const struct cn_knet_loss *l, uint32_t n);

#endif
