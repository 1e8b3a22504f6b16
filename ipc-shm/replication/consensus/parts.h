/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files of this folder call in each other. */
#ifndef CN_DURABLE_PARTS_H
#define CN_DURABLE_PARTS_H

#include "ipc-shm/replication/consensus/core.h"
#include "ipc-shm/replication/consensus/times.h"

/* durable.c */

/** Ends the replica; a NULL text keeps the store's. @role owner */
void cn_durable_fail(struct cn_durable *d, enum coronet_replica_reason reason, const char *text);
/** Keeps an explanation for the status. @role owner */
void cn_durable_set_text(struct cn_durable *d, const char *text);
/** Has the tick repeated at that time. @role owner */
void cn_durable_wake(struct cn_durable *d, cn_ns at);
/** @return whether the time has come; if not, the tick is repeated then. @role owner */
bool cn_durable_reached(struct cn_durable *d, cn_ns at);
/** @return the header of an own message. @role owner */
struct cn_durable_header cn_durable_header(const struct cn_durable *d, enum cn_durable_kind kind);
/** Acts on an admitted message of CN_ROUTE_ORDER or CN_ROUTE_PEER. @role owner */
void cn_durable_dispatch(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m);
/** Fills in the header and sends. @return false: no room; try at the next tick. @role owner */
bool cn_durable_send(struct cn_durable *d, enum cn_durable_kind kind, struct cn_durable_msg *m);
/** Queues the request of `io`, whose other fields are set. @role owner */
void cn_durable_submit(struct cn_durable *d, struct cn_durable_io *io, enum cn_store_op op,
	void (*done)(struct cn_durable *d, const struct cn_store_request *request));

/* group.c */

/** @return whether the view lists this member as gone. @role owner */
bool cn_durable_has_left(const struct coronet_view *view, struct coronet_member member);
/** Ends the replica if a recovery has replaced its group by this one. @role owner */
void cn_durable_meet_group(struct cn_durable *d, const uint64_t group[2]);
/** @return whether a message is of another group with the same name. @role owner */
bool cn_durable_is_foreign(const struct cn_durable *d, const struct cn_durable_header *header);
/** Notes who has sent a message. @return false if it is to be ignored. @role owner */
bool cn_durable_admit(struct cn_durable *d, struct coronet_member sender,
	const struct cn_durable_header *header, bool *ret_new);
/** @return the peer of this incarnation, or NULL. @role owner */
struct cn_durable_peer *cn_durable_peer(struct cn_durable *d, uint64_t incarnation);
/** @return whether this process was never ready, and another in the view has its id. @role owner */
bool cn_durable_awaits_twin(const struct cn_durable *d);
/** @return the donor if it has this index and is fit, else the next such peer, or NULL. @role owner
 */
struct cn_durable_peer *cn_durable_choose_donor(
	struct cn_durable *d, uint64_t index, enum cn_replica_duty duty);
/** Has the next choice begin with another peer. @role owner */
void cn_durable_change_donor(struct cn_durable *d);
/** @return the record, own or a peer's, by which an id counts in this epoch; or NULL. @role owner
 */
const struct cn_durable_record *cn_durable_record_of(const struct cn_durable *d, uint32_t id);
/** Tells replicas of another group that this one runs. @role owner */
void cn_durable_group_tick(struct cn_durable *d);

/* election.c */

/** Notes an epoch that a peer has named. @return false if it is implausibly high. @role owner */
bool cn_durable_note_epoch(struct cn_durable *d, uint64_t epoch);
/** Has this replica propose, unless another does first. @role owner */
void cn_durable_call_election(struct cn_durable *d, enum cn_election_cause cause);
/** Sends the proposal that is due, if there is room. @role owner */
void cn_durable_propose(struct cn_durable *d);
/** Leaves the election, or its epoch. @role owner */
void cn_durable_end_epoch(struct cn_durable *d);
/** Follows a proposal if it wins. @role owner */
void cn_durable_on_propose(struct cn_durable *d, const struct cn_durable_msg *m, bool new_sender);
/** Counts an answer. @role owner */
void cn_durable_on_answer(struct cn_durable *d, const struct cn_durable_msg *m);
/** Answers, proposes, and watches for progress. @role owner */
void cn_durable_election_tick(struct cn_durable *d);
/** The promise is being stored, or has been. @role owner */
void cn_durable_advance_vote(struct cn_durable *d, enum cn_durable_vote from);
/** The open election has a result, with these voters. @role owner */
void cn_durable_decide(struct cn_durable *d, const struct cn_voters *voters);

/* tally.c */

/** Begins the epoch, or the group, if the answers so far allow it. @role owner */
void cn_durable_tally(struct cn_durable *d);

/* history.c */

/** Continues the history behind `base` with a first entry. @role owner */
void cn_durable_begin_epoch(
	struct cn_durable *d, const struct cn_log_point *base, const struct cn_voters *voters);
/** Numbers an entry whose kind, length, time and writer are set. @role owner */
void cn_durable_number(struct cn_durable *d, const struct cn_entry *entry, const void *data);
/** Publishes the record, and moves the commit on. @role owner */
void cn_durable_history_tick(struct cn_durable *d);

/* log.c */

/** @return whether the directory has entries, or may have had some. @role owner */
bool cn_durable_has_history(const struct cn_durable *d);
/** @return whether the directory belongs to its group for good. @role owner */
bool cn_durable_established(const struct cn_durable *d);
/** @return these voters if an entry has named them, else the founders. @role owner */
const struct cn_voters *cn_durable_or_founders(
	const struct cn_durable *d, const struct cn_voters *voters);
/** @return whether the log's last set has this replica and no other. @role owner */
bool cn_durable_is_sole_voter(const struct cn_durable *d);
/** Lets the entries up to this index be applied, and asserts that they may. @role owner */
void cn_durable_raise_safe(struct cn_durable *d, uint64_t index);
/** Takes that back for those behind this index, and asserts a cause. @role owner */
void cn_durable_lower_safe(struct cn_durable *d, uint64_t index);
/** Ends a replica whose log cannot be cut back to the history, and keeps that log. @role owner */
void cn_durable_diverged(struct cn_durable *d);
/** Leaves the epoch, and has the directory loaded again. @role owner */
void cn_durable_disk_failed(struct cn_durable *d);
/** Submits the next change of the directory. @role owner */
void cn_durable_log_tick(struct cn_durable *d);

/* catch_up.c */

/** Restarts the comparison of log and history. @role owner */
void cn_durable_rematch(struct cn_durable *d);
/** The history's next entry does not follow a log that seemed to be its prefix. @role owner */
void cn_durable_mismatch(struct cn_durable *d);
/** @return whether the log fits the history, or no entry is left to show it. @role owner */
bool cn_durable_is_compared(const struct cn_durable *d);
/** Counts bytes from a donor against `catch_up_rate`. @role owner */
void cn_durable_pace_catch_up(struct cn_durable *d, size_t len);
/** Takes what a donor has read. @role owner */
void cn_durable_on_entries(struct cn_durable *d, const struct cn_durable_msg *m);
/** Searches, and fetches. @role owner */
void cn_durable_catch_up_tick(struct cn_durable *d);

/* receiver.c */

/** Has a snapshot of at least this index fetched. @role owner */
void cn_durable_want_snapshot(struct cn_durable *d, uint64_t min_index);
/** Ends a transfer to this replica, if there is one. @role owner */
void cn_durable_receiver_give_up(struct cn_durable *d);
/** Writes a chunk to the file. @role owner */
void cn_durable_on_chunk(struct cn_durable *d, const struct cn_durable_msg *m);
/** The donor refuses, or gives up. @role owner */
void cn_durable_on_cancel(struct cn_durable *d, const struct cn_durable_msg *m);
/** Asks for a snapshot, and for more chunks. @role owner */
void cn_durable_receiver_tick(struct cn_durable *d);

/* donor.c */

/** Notes a peer's request for entries. @role owner */
void cn_durable_on_fetch(struct cn_durable *d, const struct cn_durable_msg *m);
/** Notes a peer's request for chunks. @role owner */
void cn_durable_on_pull(struct cn_durable *d, const struct cn_durable_msg *m);
/** @return the highest index that no peer needs from this log. @role owner */
uint64_t cn_durable_unneeded(struct cn_durable *d);
/** @return the most log before the snapshot that is held for peers [bytes]. @role owner */
uint64_t cn_durable_hold_limit(const struct cn_durable *d);
/** Serves those requests. @role owner */
void cn_durable_donor_tick(struct cn_durable *d);

/* snapshot.c */

/** Has the program fix its state, with no snapshot open. @return false if it cannot. @role owner */
bool cn_durable_snapshot_open(
	struct cn_durable *d, enum cn_durable_reader reader, struct cn_snapshot_info *ret);
/** Releases the program's snapshot, if any; an unfinished copy is given up. @role owner */
void cn_durable_snapshot_close(struct cn_durable *d);
/** @return as the program's snapshot_read(). @role owner */
long cn_durable_snapshot_read(struct cn_durable *d, void *buf);
/** @return whether a file can be begun. @role owner */
bool cn_durable_file_idle(const struct cn_durable *d);
/** Begins a snapshot's file. @role owner */
void cn_durable_file_begin(
	struct cn_durable *d, const struct cn_snapshot_info *info, bool received);
/** @return how many chunks the file can take now. @role owner */
uint64_t cn_durable_file_room(const struct cn_durable *d);
/** Adds a chunk; an empty one ends the file. @role owner */
void cn_durable_file_add(struct cn_durable *d, const void *data, size_t len);
/** Gives up the unfinished file, if there is one. @role owner */
void cn_durable_file_abandon(struct cn_durable *d);
/** The store has put the file in place, or failed to. @role owner */
void cn_durable_file_committed(struct cn_durable *d, bool ok);
/** @return whether the log is long enough for an own snapshot. @role owner */
bool cn_durable_snapshot_is_due(const struct cn_durable *d);
/** Takes the replica's own snapshots. @role owner */
void cn_durable_snapshot_tick(struct cn_durable *d);

/* snapshot_turn.c */

/** @return whether this replica keeps its snapshots apart from the other voters'. @role owner */
bool cn_durable_takes_turns(const struct cn_durable *d);
/** @return the log after which a voter takes its next snapshot; 0: it takes no turns. @role owner
 */
uint64_t cn_durable_snapshot_round_len(const struct cn_durable *d);
/** @return the applied log behind an index, by the mean length of the own entries. @role owner */
uint64_t cn_durable_log_len_behind(const struct cn_durable *d, uint64_t index);
/** @return whether a snapshot is due early, to keep the voters' apart. @role owner */
bool cn_durable_has_snapshot_turn(const struct cn_durable *d);

/* apply.c */

/** @return the highest index that the program's state may hold. @role owner */
uint64_t cn_durable_held(const struct cn_durable *d);
/** Has the state built again from the snapshot and the log. @role owner */
void cn_durable_discard_state(struct cn_durable *d);
/** The history goes on differently behind this index. @return false: diverged. @role owner */
CN_MUST_CHECK bool cn_durable_roll_back(struct cn_durable *d, uint64_t index);
/** The program's state is that of this snapshot. @role owner */
void cn_durable_adopt(struct cn_durable *d, const struct cn_snapshot_info *info);
/** Restores, and applies. @role owner */
void cn_durable_apply_tick(struct cn_durable *d);

/* writes.c */

/** Numbers the writes of this epoch. @role owner */
void cn_durable_on_writes(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m);
/** Reports the outcome of the oldest open write. @role owner */
void cn_durable_finish_write(struct cn_durable *d, cs_error_t result);
/** Sends the writes that this epoch lacks. @role owner */
void cn_durable_writes_tick(struct cn_durable *d);

/* reads.c */

/** Counts a READ of this epoch. @role owner */
void cn_durable_on_read(struct cn_durable *d, const struct cn_durable_msg *m);
/** Reports the reads that are ready, and sends the next READ. @role owner */
void cn_durable_reads_tick(struct cn_durable *d);

/* service.c */

/** Loads the sessions that a program with `own_state` has brought. @role owner */
void cn_durable_service_init(struct cn_durable *d);
/** @return whether sessions could begin, and the state has none. @role owner */
bool cn_durable_service_is_due(const struct cn_durable *d);
/** Ends a replica that is not set up for the history's sessions. @return false then. @role owner */
bool cn_durable_expect_service(struct cn_durable *d, bool expects_sessions);
/** Gives the next entry to the sessions. @return false if it is void. @role owner */
bool cn_durable_apply_to_sessions(struct cn_durable *d, const struct cn_entry *e);
/** Empties the sessions. @role owner */
void cn_durable_discard_sessions(struct cn_durable *d);
/** Watches for progress, has sessions begin, and limits a mirror's snapshot. @role owner */
void cn_durable_service_tick(struct cn_durable *d);

/* status.c */

/** @return as cn_durable_reason(), but whether the replica differs does not count. @role owner */
enum coronet_replica_reason cn_durable_voter_reason(const struct cn_durable *d);
/** @return the latest set that this replica knows. @role owner */
const struct cn_voters *cn_durable_known_voters(const struct cn_durable *d);
/** @return the replicas in the view that have spoken, and this one. @role owner */
struct cn_durable_ids cn_durable_present(const struct cn_durable *d);
/** @return how many of those vote. @role owner */
uint32_t cn_durable_voters_present(const struct cn_durable *d);
/** Asserts the invariants that take constant time. @role owner */
void cn_durable_check_scalars(const struct cn_durable *d);

/* voters.c */

/** @return whether the set has this id. @role owner */
bool cn_durable_is_voter(const struct cn_voters *voters, uint32_t id);
/** Inserts an id into an ascending list, unless it is there or the list is full. @role owner */
void cn_durable_add_id(uint32_t ids[CN_VOTERS_MAX], uint32_t *n, uint32_t id);
/** Notes an administrator's request. @role owner */
void cn_durable_on_request(struct cn_durable *d, const struct cn_durable_msg *m);
/** Numbers a new set, if it follows the present one. @role owner */
void cn_durable_on_voters(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m);
/** Judges that request, offers the next set, and replies. @role owner */
void cn_durable_voters_tick(struct cn_durable *d);

#endif
