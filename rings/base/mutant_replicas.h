/* SPDX-License-Identifier: BSD-3-Clause */
/* The faults of mutant.h for replicas: in memory, their directory, and durable. */
#ifndef CN_MUTANT_REPLICAS_H
#define CN_MUTANT_REPLICAS_H

/* clang-format off */
#define CN_REPLICA_MUTANTS(X) \
	X(unconfirmed_write_done, "a replica acknowledges a write that is not confirmed") \
	X(minority_stays_primary, "replicas go on without a majority of them") \
	X(restarted_replica_votes, "a replica that has lost its memory counts in an election") \
	X(detached_replica_votes, "a replica whose daemon has died counts in an election") \
	X(witness_counts_as_copy, "a write is acknowledged while only a minority has the state") \
	X(second_copy_dropped, "the second copy of a state goes before the snapshot is whole") \
	X(earlier_history_wins, "an election prefers the history of an earlier ring") \
	X(witness_ignored, "an election ignores what a replica without the state has seen") \
	X(backlog_skips_first, "the first write after a snapshot is not applied") \
	X(donor_never_replaced, "a receiver waits for a donor that is gone") \
	X(full_backlog_ignored, "replicas write although a receiver's backlog is full") \
	X(chunk_window_ignored, "a donor does not wait for acknowledgements") \
	X(state_dropped_early, "a replica drops its state when it asks for a snapshot") \
	X(tail_not_rewritten, "loading reports a last batch that is in the page cache only") \
	X(torn_batch_overwritten, "the log goes on in the place of a torn batch") \
	X(damage_taken_as_torn, "a bad checksum in the last segment just ends the log") \
	X(reboot_unnoticed, "a replica without syncs is not marked after a reboot") \
	X(names_unsynced, "the directory is not synced after a segment is made") \
	X(failure_unmarked, "a failed sync sets no mark") \
	X(zeros_taken_as_torn, "a log that ends below the watermark passes as torn") \
	X(watermark_unsynced, "the watermark is not synced at a promise, a pause or a stop") \
	X(lost_cache_unnoticed, "only a reboot is taken to lose unsynced appends") \
	X(old_state_trusted, "a state file below the watermark is believed") \
	X(later_segments_deleted, "segments that an old state file does not name are deleted") \
	X(files_unchecked, "a file that is deleted while in use goes unnoticed") \
	X(deleted_state_forgotten, "a directory that is emptied while in use counts as new") \
	X(shortage_marks, "an overwrite that lacks space counts as a failed disk") \
	X(refused_batch_overwritten, "the log goes on in the place of a refused batch") \
	X(refused_state_kept, "the store goes on from a state that the disk has refused") \
	X(voters_unsynced, "without syncs, a change of the voters is not synced either") \
	X(one_state_copy, "a promise is stored in one copy of the state file only") \
	X(snapshot_unsynced, "a snapshot replaces the previous one before it is synced") \
	X(old_sectors_are_damage, "a reused segment's old contents count as damage") \
	X(old_sectors_are_valid, "a reused segment's old contents count as batches") \
	X(any_sector_shows_batch, "old contents in a new segment make the state seem old") \
	X(reuse_name_unsynced, "a spare is erased before its name is synced") \
	X(reuse_keeps_header, "a spare keeps its header") \
	X(reuse_keeps_rest, "a spare keeps what lies behind its last batch") \
	X(reuse_zeros_unsynced, "a spare is used before its zeros are synced") \
	X(reuse_any_length, "a short segment is reused as a whole one") \
	X(reuse_of_earlier_run, "a segment is reused whose end this run has not seen") \
	X(reuse_of_changed_file, "a spare is reused although somebody has changed it") \
	X(reuse_of_cut_file, "a segment is reused although it was cut while it was the last") \
	X(reuse_of_linked_file, "a segment is reused although a backup has a link to it") \
	X(reuse_of_linked_spare, "a spare is reused although it was linked after its preparation") \
	X(ahead_for_other_segment, "sectors that were formatted for one segment go into the next") \
	X(reuse_unbounded, "every trimmed segment is kept as a spare") \
	X(spares_outlast_loading, "loading leaves the spares of an earlier run") \
	X(spares_fill_disk, "spares are kept on a full disk") \
	X(spares_refill_disk, "the trim that follows a full disk leaves spares") \
	X(reuse_in_old_version, "segments are reused in a directory of version 1 or 2") \
	X(converts_unasked, "a start raises the directory's version") \
	X(mirror_replaces_early, "a backup is replaced before the new snapshot has its log") \
	X(mirror_goes_back, "a backup is replaced by one that ends before it") \
	X(mirror_chain_unchecked, "a backup is replaced by one with another chain") \
	X(mirror_trusts_gap, "a backup is dropped although its history cannot be compared") \
	X(mirror_trusts_index, "a backup counts as current if it has the group's last index") \
	X(mirror_forgets_fork, "a mirror forgets that the group has another history") \
	X(mirror_trusts_lost_snapshot, "a snapshot of lost entries refutes a sound backup") \
	X(mirror_any_group, "a backup is replaced by one of another group") \
	X(mirror_files_unsynced, "a backup's state file is replaced before its files are named") \
	X(mirror_commit_unsynced, "a backup is deleted before its replacement is synced") \
	X(mirror_copies_confused, "the segments of a mirror's other copy count as its own") \
	X(durable_transitional_adds, "writes are numbered in a transitional configuration") \
	X(durable_write_any_epoch, "a write is numbered in another epoch than its own") \
	X(durable_never_resends, "a write that an epoch has lost is not sent again") \
	X(durable_resends_early, "open writes are sent again before the first entry is applied") \
	X(durable_resends_blindly, "open writes are sent again although a snapshot may hold them") \
	X(durable_time_falls, "an entry has its writer's time, even if that is earlier") \
	X(durable_never_times_out, "an election without progress is not repeated") \
	X(durable_promises_again, "a replica promises an epoch that is not above its promise") \
	X(durable_any_answer_counts, "an answer counts for another proposal than its own") \
	X(durable_longest_log_wins, "an election prefers the longest log to the latest") \
	X(durable_marked_competes, "a replica that may have forgotten counts in an election") \
	X(durable_empty_is_sound, "an empty directory in a known group is not marked") \
	X(durable_mark_cleared_early, "a mark is cleared before the log has caught up") \
	X(durable_majority_founds, "a majority of empty replicas begins a new group") \
	X(durable_one_commits, "an entry is committed once one replica has it") \
	X(durable_commits_old_epoch, "entries are committed without their epoch's first") \
	X(durable_any_record_counts, "a record of another epoch counts towards a commit") \
	X(durable_publishes_unsynced, "a replica publishes entries that are not on its disk") \
	X(durable_publishes_unmatched, "a replica publishes a log that may conflict") \
	X(durable_keeps_conflict, "entries that conflict with the history are not removed") \
	X(durable_donor_kept, "a replica keeps asking a donor that hangs") \
	X(durable_trims_unstored, "the log is trimmed beyond what the program has stored") \
	X(durable_reads_alone, "a read does not wait for a majority") \
	X(durable_read_at_commit, "a read waits only for what its replica knows to be committed") \
	X(durable_adds_absent, "a replica is added before it has caught up") \
	X(durable_changes_overlap, "the set changes before its last change is committed") \
	X(durable_change_unannounced, "an even set changes while half of it can still elect") \
	X(durable_new_set_unflagged, "half of a new even set can elect before it is committed") \
	X(durable_outdated_answers, "a log that lacks a known commit answers first") \
	X(durable_sole_voter_hurries, "a sole voter elects before it has heard the other members") \
	X(durable_founds_beside_known, "empty directories begin a group where one is known") \
	X(durable_creates_beside_stalled, "a created directory does not wait for a known group") \
	X(durable_replaced_goes_on, "a group goes on beside the one that has replaced it") \
	X(durable_truncates_committed, "committed entries give way to a history without them") \
	X(durable_snapshot_over_fork, "a snapshot replaces a log that is known to have diverged") \
	X(durable_forked_donor, "a replica on an abandoned branch serves as a donor") \
	X(durable_base_unchecked, "a log as long as the history's passes for it") \
	X(durable_search_skips_commit, "the search for a fork steps over the last commit") \
	X(durable_snapshot_before_search, "a snapshot overtakes the search for a fork") \
	X(durable_install_keeps_fork, "a snapshot empties a forked log, but not its state") \
	X(durable_undated_epoch, "the first epoch after an outage keeps the log's old time") \
	X(durable_commit_unstored, "a restart forgets which entries are committed") \
	X(durable_trusts_index_0, "a lost state passes for the one that began the group") \
	X(durable_recovers_again, "a repeated recovery appends its entries again") \
	X(durable_digests_at_once, "a digest is taken before its entry is applied") \
	X(durable_any_digest_wins, "a digest needs no majority") \
	X(durable_restart_acquits, "a replica that differs loses its verdict by a restart") \
	X(direct_tail_unprobed, "a lost last datagram is not looked for") \
	X(direct_hot_probes_late, "a hot ring looks for a lost tail as late as any other") \
	X(direct_trips_ignored, "a hot ring's probes do not wait for the round trip") \
	X(direct_probes_unslowed, "a silent replica is probed at the first pace for ever") \
	X(direct_copies_unslowed, "a hot ring repeats dropped data in every round trip") \
	X(direct_hot_record_late, "a hot ring replaces a lost record as late as any other") \
	X(progress_hot_repeats_late, "a hot ring repeats a record as late as any other") \
	X(progress_early_unslowed, "the early repetitions of a record keep their pace") \
	X(direct_loss_ignored, "loss does not shrink a stream's window") \
	X(direct_fills_queues, "a stream's window ignores the rate of its link") \
	X(direct_drops_uncommitted, "the sequencer overwrites what is not committed") \
	X(direct_waits_for_all, "the sequencer waits for its slowest follower") \
	X(direct_any_submission, "the sequencer takes a submission out of turn") \
	X(direct_any_serial, "a follower numbers a message behind a gap") \
	X(direct_any_epoch, "a follower takes another epoch's stream") \
	X(direct_early_is_dropped, "a message that overtakes its election is dropped") \
	X(direct_position_keeps_cache, "a POSITION with another chain continues the cache") \
	X(direct_position_without_set, "a follower that skips keeps its set") \
	X(direct_read_unrepeated, "a read that was skipped is not asked again") \
	X(direct_evicts_unlogged, "the cache drops entries that the log lacks") \
	X(direct_beside_old_replica, "epochs are direct beside release 0.3.0") \
	X(direct_failed_sequencer_stays, "a sequencer that failed is named again") \
	X(direct_never_resigns, "a sequencer stays without a working disk") \
	X(direct_stops_unannounced, "a sequencer stops without handing over") \
	X(direct_hand_over_elects_twice, "the leave after a hand-over causes another election") \
	X(direct_voter_leaves_unnoticed, "no election follows the leave of a resigned sequencer") \
	X(direct_never_takes_over, "the sequencer does not follow the writer") \
	X(direct_never_throttles, "writers on full links leave a returning voter no room") \
	X(direct_throttles_for_good, "a voter that cannot catch up slows the writers") \
	X(direct_delay_ignored, "a long queue does not shrink a stream's window") \
	X(direct_throttles_free_links, "a returning voter slows writers whose links have room") \
	X(direct_slow_disk_falls_back, "a slow disk is taken for a stream that stands still") \
	X(direct_never_falls_back, "epochs stay direct although a stream stands still") \
	X(direct_falls_back_for_good, "datagrams are not tried again after a fallback") \
	X(direct_pings_suffice, "a sequencer that gets no writes is kept") \
	X(direct_follower_replies, "a follower judges a change by its own set") \
	X(direct_never_suspects, "a silent sequencer is not deposed") \
	X(direct_transfer_unseen, "others do not see that a replica catches up") \
	X(direct_check_by_ring, "a check takes its entry from the ring's order") \
	X(durable_slow_is_copy, "a replica that does not keep up counts as a copy") \
	X(durable_change_unproven, "the set changes to one whose disks take no writes") \
	X(durable_fixed_timeouts, "timeouts ignore how long the disks take") \
	X(durable_suspects_at_any_cost, "a short stall deposes a sequencer on slow disks") \
	X(durable_chunks_delay_log, "the log waits behind four chunks of a slow disk") \
	X(durable_no_backoff, "a failing callback is called again at once") \
	X(durable_rejects_for_good, "a snapshot that was rejected once is not offered again") \
	X(durable_own_clock, "entries take their time from one clock") \
	X(durable_twin_by_clock, "clocks decide between two processes with one id") \
	X(durable_holds_any_log, "the log that is held for a peer has no bound") \
	X(durable_trims_for_absent, "no log is kept for an absent voter") \
	X(durable_restart_drops_hold, "a restart forgets that a voter is absent") \
	X(retention_holds_useless_log, "log is kept for a voter that needs a snapshot anyway") \
	X(retention_holds_on_full_disk, "log is kept for a voter although a snapshot has no room") \
	X(retention_holds_all_room, "log is kept for a voter whatever the free space is") \
	X(retention_stale_positions, "a voter's position from before a received snapshot counts") \
	X(retention_misses_new_voter, "a trim ignores a voter that was added since the snapshot") \
	X(room_log_takes_all, "the log takes the room of the next snapshot") \
	X(room_snapshot_late, "a snapshot is not taken early when room gets short") \
	X(room_held_in_vain, "the log waits for a snapshot that cannot fit") \
	X(room_stays_with_holds, "log is held for others although no snapshot fits beside it") \
	X(room_wait_unreported, "a replica is ready while its log waits for a snapshot") \
	X(room_keeps_backups_away, "a backup waits for an own snapshot that fails") \
	X(past_shows_no_fork, "a snapshot erases a branch that the peers' epochs refute") \
	X(past_refutes_uncommitted, "the peers' epochs refute a log that is merely behind") \
	X(past_unstored, "a restart forgets the epochs that began without a voter") \
	X(past_forgets_differences, "backups are not told that a replica has differed") \
	X(room_spares_stay, "spare segments keep the room that a snapshot needs") \
	X(durable_keeps_received, "a received snapshot stays beside the program's own state") \
	X(fitness_restart_acquits, "a difference is forgotten when the peers restart") \
	X(fitness_odd_serves, "a replica that differs takes writes and serves clients") \
	X(fitness_odd_donates, "a replica that differs gives a peer its snapshot") \
	X(fitness_any_donor, "a replica asks a peer that differs for its snapshot") \
	X(fitness_odd_leads, "a replica that differs stays the sequencer") \
	X(fitness_odd_is_chosen, "an election may choose a replica that is known to differ") \
	X(fitness_odd_keeps_sessions, "nobody ends the sessions of a replica that differs") \
	X(fitness_check_keeps_sessions, "only a report shows that a session's owner differs") \
	X(fitness_undecided_acquits, "a check without a majority ends an earlier verdict") \
	X(fitness_own_restart_acquits, "a restart needs a new majority against the same rules") \
	X(fitness_outvoted_acquits, "replicas that were outvoted count as witnesses") \
	X(fitness_uncompared_fires, "timers fire before the replay is compared") \
	X(fitness_uncompared_backs_up, "a backup is made before the replay is compared") \
	X(fitness_snapshot_acquits, "a snapshot hides a difference from the next start") \
	X(fitness_bars_majority, "findings that add up to a majority bar it") \
	X(fitness_one_witness_suffices, "a sole voter outvotes each replica that joins") \
	X(fitness_ignores_sound_peer, "a finding that bars nobody counts for nothing") \
	X(fitness_never_refuted, "a replica stays barred although its peers differ too") \
	X(fitness_twin_catches_up, "a second process takes the place of a stalled voter") \
	X(snapshot_donor_timeout_fixed, "a slow snapshot_begin() goes from donor to donor") \
	X(snapshot_retried_for_ever, "a slow snapshot goes from replica to replica")
/* clang-format on */

#endif
