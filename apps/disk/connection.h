/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The requests of NBD clients, each in a thread of nbdkit. Without a majority they wait, as for a
 * slow disk. All return 0 or -errno; -ESHUTDOWN: the client has gone, or nbdkit is ending.
 */
#ifndef CN_DISK_CONNECTION_H
#define CN_DISK_CONNECTION_H

#include "apps/disk/freeze.h"
#include "apps/disk/record.h"
#include "apps/disk/settings.h"
#include "apps/disk/staleness.h"

/** One connection. The server's lock guards what changes. */
struct cn_connection {
	bool is_read_only; /**< and so it fences nobody */
	bool is_frozen;    /**< it reads `frozen` */
	bool is_fencing;   /**< one of its requests is logging a CONNECT */
	bool is_stale;     /**< it took the disk after `reads` had changed, and may not write */
	bool has_reported_wait;   /**< the log has told why it is not admitted */
	uint64_t opened;          /**< the index of its fence; 0 until that is accepted */
	uint64_t id;              /**< cn_record.client; 0 until it first writes */
	uint64_t seen;            /**< cn_record.seen */
	uint64_t last_ticket;     /**< of the writes that this node had begun when it connected */
	uint64_t size;            /**< of the disk when it connected [bytes] */
	struct cn_read_set reads; /**< before its first write */
	struct cn_frozen frozen;
};

/**
 * Fences the writes that earlier clients have left behind, or freezes the disk. If the fence takes
 * long, it is left to the first request, unless the disk is exclusive.
 *
 * @param client zero but for `is_read_only` and `is_frozen`
 * @return -EIO: this node is barred
 * @role any
 */
int cn_connection_open(struct cn_connection *client);

/** Ends a connection that was opened. @role any */
void cn_connection_close(struct cn_connection *client);

/**
 * Commits a WRITE or an ALLOCATE of any length. The first one takes an exclusive disk.
 *
 * @return -EPERM: a later client has the disk; -ENOSPC; -EIO: a refill has interrupted it
 * @role any
 */
int cn_connection_write(struct cn_connection *client, struct cn_record range);

/** Reads what every write that has returned on any node has left. @return as above @role any */
int cn_connection_read(struct cn_connection *client, void *buf, uint32_t len, uint64_t offset);

/** Lists the holes and the data from `offset` on, as fresh as a read. @return as above @role any */
int cn_connection_map(struct cn_connection *client, uint32_t len, uint64_t offset, bool only_first,
	struct nbdkit_extents *extents);

#endif
