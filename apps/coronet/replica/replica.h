/* SPDX-License-Identifier: BSD-3-Clause */
/* What the verbs of `coronet replica` share. Each verb returns an enum cn_cmd_status. */
#ifndef CN_CMD_REPLICA_H
#define CN_CMD_REPLICA_H

#include "ipc-shm/lib/coronet/service/client_handle.h"
#include "ipc-shm/replication/disk_log/offline.h"
#include "rings/base/time.h"

#include <coronet/group.h>

#define CN_TIME_TEXT_MAX   40u                       /**< [bytes] */
#define CN_VOTERS_TEXT_MAX (12u * CN_VOTERS_MAX + 1) /**< [bytes] */

/** The command line. */
struct cn_replica_args {
	const char *target;    /**< a group, a path, or addresses */
	const char *directory; /**< after a group or addresses */
	const char *key_file;
	const char *cert_file, *private_key_file, *ca_file;
	const char *group; /**< that the addresses must lead to, or NULL */
	const char *after; /**< a position, or NULL */
	uint32_t id;
	uint32_t version; /**< 0: the highest that all voters have */
	uint64_t session;
	cn_ns timeout_ns;
	uint64_t from;     /**< index; 0: the log's first */
	uint64_t since_ns; /**< since 1970 */
	bool assume_synced;
	bool cleartext;
	bool follow;
	bool json;
	bool once;
	bool own_state;
	bool yes;
};

/** `coronet replica create`. @return see above @role any */
int cn_replica_cmd_create(const struct cn_replica_args *args);

/** `coronet replica add`. @return see above @role any */
int cn_replica_cmd_add(const struct cn_replica_args *args);

/** `coronet replica remove`. @return see above @role any */
int cn_replica_cmd_remove(const struct cn_replica_args *args);

/** `coronet replica upgrade`. @return see above @role any */
int cn_replica_cmd_upgrade(const struct cn_replica_args *args);

/** `coronet replica snapshot`. @return see above @role any */
int cn_replica_cmd_snapshot(const struct cn_replica_args *args);

/** `coronet replica check`. @return see above @role any */
int cn_replica_cmd_check(const struct cn_replica_args *args);

/** `coronet replica hand-over`. @return see above @role any */
int cn_replica_cmd_hand_over(const struct cn_replica_args *args);
/** `coronet replica trust`. @return see above @role any */
int cn_replica_cmd_trust(const struct cn_replica_args *args);

/** `coronet replica verify`. @return see above @role any */
int cn_replica_cmd_verify(const struct cn_replica_args *args);

/** `coronet replica convert`. @return see above @role any */
int cn_replica_cmd_convert(const struct cn_replica_args *args);

/** `coronet replica dump`. @return see above @role any */
int cn_replica_cmd_dump(const struct cn_replica_args *args);

/** `coronet replica results`. @return see above @role any */
int cn_replica_cmd_results(const struct cn_replica_args *args);

/** `coronet replica recover`. @return see above @role any */
int cn_replica_cmd_recover(const struct cn_replica_args *args);

/** `coronet replica sessions`. @return see above @role any */
int cn_replica_cmd_sessions(const struct cn_replica_args *args);

/** `coronet replica end-session`. @return see above @role any */
int cn_replica_cmd_end_session(const struct cn_replica_args *args);

/** `coronet replica retire`. @return see above @role any */
int cn_replica_cmd_retire(const struct cn_replica_args *args);

/** `coronet replica keygen`. @return see above @role any */
int cn_replica_cmd_keygen(const struct cn_replica_args *args);

/** `coronet replica mirror`. @return see above @role any */
int cn_replica_cmd_mirror(const struct cn_replica_args *args);

/**
 * The same with other lengths, for the simulator: of the log that a snapshot replaces, and of a
 * segment [bytes].
 *
 * @return see above
 * @role any
 */
int cn_mirror_run(const struct cn_replica_args *args, uint64_t log_len, uint32_t segment_len);

/* remote.c */

struct cn_replica_remote {
	coronet_client_t client;
	struct cn_service_client *protocol;
	bool is_out;        /**< an outage was reported, and its end not yet */
	cs_error_t refusal; /**< the protocol's, at that report */
};

/** @return as coronet_connect(), after a message @role any */
CN_MUST_CHECK cs_error_t cn_replica_cmd_connect(
	const struct cn_replica_args *args, struct cn_replica_remote *ret);

/**
 * Replaces the keys and certificates that are pipes by copies, which last as long as the process.
 *
 * @return false, after a message
 * @role any
 */
CN_MUST_CHECK bool cn_replica_cmd_keep_pipes(struct cn_replica_args *args);

/** After a poll: says once that all replicas have failed, and once that one is back. @role any */
void cn_replica_cmd_report_outage(struct cn_replica_remote *remote);

/** Prints events until a failure, and then disconnects. @return CN_CMD_FAILED @role any */
int cn_replica_cmd_print_stream(
	struct cn_replica_remote *remote, void (*print)(const struct coronet_client_event *event));

/** Frees the client, if there is one. @role any */
void cn_replica_cmd_disconnect(struct cn_replica_remote *remote);

/* member.c */

#define CN_REPLICA_CMD_EVENTS 64u /**< of one poll */

/** Joins as a member that gets the replicas' messages. @return false, after a message @role any */
CN_MUST_CHECK bool cn_replica_cmd_join(const char *name, coronet_group_t *ret);

/** Takes events, or else waits up to 100 ms for some. @return as coronet_poll() @role any */
CN_MUST_CHECK cs_error_t cn_replica_cmd_poll(
	coronet_group_t group, struct coronet_event ret[CN_REPLICA_CMD_EVENTS], size_t *ret_n);

/* output.c */

/** Writes a line to standard error. @return CN_CMD_FAILED @role any */
__attribute__((format(printf, 1, 2))) int cn_replica_cmd_fail(const char *format, ...);

#define CN_TOTAL_UNKNOWN UINT64_MAX /**< `done` then counts bytes */

/** Shows on standard error how far work has come that takes more than a second. @role any */
void cn_replica_cmd_progress(const char *what, uint64_t done, uint64_t total);

/** Removes that from a terminal. @role any */
void cn_replica_cmd_progress_end(void);

/** @return ret, with the time as RFC 3339 has it, in UTC @role any */
const char *cn_replica_cmd_time(uint64_t time_ns, char ret[CN_TIME_TEXT_MAX]);

/** @return ret, with the ids separated by commas @role any */
const char *cn_replica_cmd_voters(const struct cn_voters *voters, char ret[CN_VOTERS_TEXT_MAX]);

/** Goes on with a JSON line: the members `length` and `data`, in base64. @role any */
void cn_replica_cmd_print_data(const void *data, size_t len);

/** The shell makes the file of `dump >FILE` readable by all, but it holds private data. @role any
 */
void cn_replica_cmd_make_output_private(void);

/* directory.c */

/** For cn_store_options.progress. @role any */
void cn_replica_cmd_show_loading(void *context, uint64_t done, uint64_t total);

/**
 * cn_offline_open() with progress.
 *
 * @return false after saying why not; *ret is closed then
 * @role any
 */
CN_MUST_CHECK bool cn_replica_cmd_open(
	const char *path, struct cn_store_options options, struct cn_offline *ret);

/**
 * Lets root act as a directory's owner: the replica's user could not write root's new files.
 *
 * @return false, after a message
 * @role any
 */
bool cn_replica_cmd_become_owner(const char *path);

/** Prints whose the directory is, and what it holds. @role any */
void cn_replica_cmd_describe(const struct cn_offline *dir);

static inline bool cn_is_mirror(const struct cn_store_found *found)
{
	return found->state.replica == 0 && found->state.mark != CN_MARK_NONE &&
	       (found->state.group[0] | found->state.group[1]) != 0;
}

static inline bool cn_mirror_is_whole(const struct cn_store_found *found)
{
	return found->has_snapshot && found->last.index >= found->state.committed;
}

#endif
