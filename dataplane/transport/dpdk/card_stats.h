/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of a port's cards on the statistics page: speed and FEC as dpdk.<port>.<name>, and the
 * members of a bond as dpdk.<port>.member.<number>.<name>.
 */
#ifndef CN_CARD_STATS_H
#define CN_CARD_STATS_H

#include "dataplane/transport/dpdk/dpdk.h"

/** Adds the names. @role control */
void cn_card_stats_names(struct cn_dpdk_port *p, struct cn_stats_page *page);

/** Publishes the values. @role data */
void cn_card_stats_publish(const struct cn_dpdk_port *p, struct cn_stats_page *page);

#endif
