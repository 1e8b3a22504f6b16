/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Puts together the messages that libcpg members send in parts with the code of libcpg's own
 * receiver (ipc-shm/client/assembly.c), so that both kinds of member get the same messages.
 * Memory is taken as parts arrive, whatever length their sender announces.
 */
#ifndef CN_GROUP_LARGE_H
#define CN_GROUP_LARGE_H

#include "ipc-shm/proto/native.h"
#include "rings/base/bits.h"

#include <stdbool.h>

struct cn_assembly_table;

/** All zero at first. */
struct cn_group_large {
	struct cn_assembly_table *partials; /**< NULL until a part comes */
	void *whole;                        /**< the message that was handed out; or NULL */
};

/**
 * Takes a part. One that does not continue its sender's message is ignored.
 *
 * @param l    has no whole message
 * @param data [len]
 * @param ret  set to the whole message [head->msg_len] if this part ends it, else to NULL; valid
 *             until cn_group_large_release()
 * @return false: no memory; offer the same part again
 * @role owner of l
 */
CN_MUST_CHECK bool cn_group_large_part(struct cn_group_large *l,
	const struct cn_event_native_part *head, const void *data, uint32_t len, const void **ret);

/** Frees the whole message, if there is one. @role owner of l */
void cn_group_large_release(struct cn_group_large *l);

/** Drops the unfinished messages, as every member does when the members change. @role owner of l */
void cn_group_large_drop(struct cn_group_large *l);

#endif
