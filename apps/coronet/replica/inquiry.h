/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A request to running replicas (ipc-shm/replication/consensus/admin.h). The command joins their
 * group as a plain member, and repeats the request until a reply settles it.
 */
#ifndef CN_CMD_INQUIRY_H
#define CN_CMD_INQUIRY_H

#include "apps/coronet/replica/replica.h"
#include "ipc-shm/replication/consensus/admin.h"

struct cn_replica_inquiry {
	const struct cn_replica_args *args;
	struct cn_durable_request request; /**< gets its nonce at the start */
	/**
	 * If not 0, the request is sent only once the replica with this id is seen to run. One that
	 * hangs would act on it after the command has failed.
	 */
	uint32_t addressee;
	/** Reads any message, and may set the next two. @return whether it is a reply */
	bool (*take_reply)(struct cn_replica_inquiry *inquiry, const void *data, size_t len);
	bool is_settled;
	cn_ns deadline;
};

/**
 * Runs until the request is settled or the deadline has passed.
 *
 * @return false, after a message, if no replica has replied or the daemon is gone
 * @role any
 */
CN_MUST_CHECK bool cn_replica_cmd_inquire(struct cn_replica_inquiry *inquiry);

#endif
