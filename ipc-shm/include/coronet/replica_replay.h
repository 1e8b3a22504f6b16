/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replays the directory of a stopped durable replica, or a copy of it, through the program's own
 * callbacks: for an audit or a back-test. It needs no daemon, and changes nothing in the directory.
 */
#ifndef CORONET_REPLICA_REPLAY_H_DEFINED
#define CORONET_REPLICA_REPLAY_H_DEFINED

#include <coronet/replica.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Calls apply() for each write after `state_index`, in order. If the log no longer reaches back to
 * there, or begins below `min_version`, the snapshot is restored first, and apply() gets the writes
 * after it. Without restore_begin() and restore_chunk(), apply() gets all that the log still has.
 *
 * One directory does not tell which of its writes were committed. Those that were under way when
 * its replica stopped are replayed too, although the group may have gone on without them.
 *
 * Of a service, apply() gets the requests, ends of sessions and timers that the replicas applied.
 * It may call coronet_replica_reply(), _publish(), _wake_at(), _cancel_timer() and _identity() with
 * any handle; nothing is sent. They return what they did at the replicas if the replay begins with
 * the first write, with the snapshot, or with `sessions`. `publishes` and `cancels_timers` count as
 * set, so that a program which only replays need not know them.
 *
 * @param config `size`, `directory` and apply() are needed; `state_index`, `sessions`, `context`,
 *   the versions and the restore callbacks are used; the rest is ignored
 * @param last   index after which it stops; 0: at the end of the log
 * @param why    [why_len] if not NULL, set to a sentence with the file and the cause of a failure
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_BUSY: a replica uses the directory; CS_ERR_ACCESS: it
 *   cannot be read, or is no replica's; CS_ERR_MESSAGE_ERROR: it is damaged, or a chunk was
 *   rejected; CS_ERR_NOT_EXIST: it lacks the state, sessions, versions or writes that lead to
 *   `last`; CS_ERR_VERSION: the snapshot or a write has a version outside the program's range;
 *   CS_ERR_NO_MEMORY
 */
cs_error_t coronet_replica_replay(
	const struct coronet_replica_config *config, uint64_t last, char *why, size_t why_len);

#ifdef __cplusplus
}
#endif

#endif
