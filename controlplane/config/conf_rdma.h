/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rdma section as plain values; for conf.h. The schema's rows explain them.
 */
#ifndef CN_CONF_RDMA_H
#define CN_CONF_RDMA_H

#include "controlplane/config/schema/conf_words.h"

#include <stdint.h>

/** The rdma section. */
struct cn_conf_rdma {
	enum cn_conf_data data;
	char *device; /**< name, or NULL: the one that has the address */
	uint8_t port; /**< 0: the same */
	uint8_t service_level;
	uint8_t traffic_class;
	uint8_t control_service_level;
	uint8_t control_dscp;
	uint8_t ack_timeout; /**< exponent */
	uint8_t retry_count;
	int32_t gid_index; /**< -1: the address's */
	int32_t pkey;      /**< -1: the network device's */
};

#endif
