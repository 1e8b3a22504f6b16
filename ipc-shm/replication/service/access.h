/* SPDX-License-Identifier: BSD-3-Clause */
/* Which identities may write or read. lib/coronet/service/access_file.h reads that from a file. */
#ifndef CN_SERVICE_ACCESS_H
#define CN_SERVICE_ACCESS_H

#include "ipc-shm/replication/sessions/buffer.h"
#include "ipc-shm/replication/sessions/op.h"

enum cn_access_right { CN_RIGHT_NONE, CN_RIGHT_READ, CN_RIGHT_WRITE };

struct cn_access_rule {
	struct cn_service_identity identity;
	uint32_t right; /**< enum cn_access_right */
	uint32_t line;  /**< of the file */
};

/** All zero: nobody has a right. */
struct cn_access {
	struct cn_buffer rules; /**< sorted by identity, as memcmp() does */
	/** The file is empty, and may be half written. The rules hold, but admit no connection. */
	bool is_suspended;
};

/** @return the right of exactly this identity. @role owner */
enum cn_access_right cn_access_right_of(
	const struct cn_access *access, const struct cn_service_identity *identity);

/** Leaves no rule. @role owner */
void cn_access_free(struct cn_access *access);

#endif
