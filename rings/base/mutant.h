/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deliberate faults, by which the simulator proves that its checkers see them. An ordinary build
 * has none: CN_MUTANT() is the constant 0. With -Dmutant=NAME that one fault is always on. With
 * -Dmutant=all every hook is compiled in, and the simulator switches one on at run time.
 */
#ifndef CN_MUTANT_H
#define CN_MUTANT_H

/** X(name, what the fault does). tests/sim/test_mutants.py names the predicate that each breaks. */
/* clang-format off */
#define CN_MUTANTS(X) \
	X(dup_token, "a token is accepted twice") \
	X(aru_early, "the token's aru is one too high") \
	X(aru_falls, "the token's aru is lower than what its sender has said before") \
	X(across_hole, "what is behind a missing frame is delivered") \
	X(safe_early, "SAFE messages are delivered before they are stable") \
	X(retransmit_altered, "a byte of what is sent again is changed") \
	X(request_early, "frames are requested that may be right behind the token") \
	X(handover_keeps_token, "a holder goes on numbering after it has handed the token over") \
	X(handover_twice, "a copy of a handed-over token is accepted") \
	X(handover_renews_lease, "a handed-over token comes with a new lease") \
	X(handover_to_all, "every member takes the token from a frame's trailer") \
	X(trailer_unannounced, "a frame carries the token to a ring that cannot read it") \
	X(lease_ignored, "a parked holder numbers messages without a lease") \
	X(lease_from_arrival, "a lease runs from the acknowledgement's arrival") \
	X(marks_ignored, "a slow round also frees the messages that came after it began") \
	X(ack_early, "a member acknowledges frames behind a gap") \
	X(stable_without_last, "frames count as stable without the last member's acknowledgement") \
	X(unpark_stable, "a token that rotates again is taken for a full rotation's proof") \
	X(parked_window, "a parked holder ignores the window") \
	X(want_ignored, "a parked holder keeps the token for as long as it has messages") \
	X(tail_unasked, "nobody is asked to acknowledge the last frame before a pause") \
	X(one_way_suffices, "a path counts as sound if one direction works") \
	X(no_hold_down, "a node that flaps is let in at once") \
	X(lease_not_awaited, "a ring forms without a node that still holds a lease") \
	X(never_withdraws, "a node keeps its quorum although its leases have ended") \
	X(overdue_renews, "a lease is renewed by a node that has not heard its holder") \
	X(outvoted_renewed, "a node that has lost quorum renews the lease of one it outvoted") \
	X(outvoter_backs, "an outsider that has had a newer quorum backs an older one") \
	X(stranger_renewed, "a restarted node renews the lease of one that it has outvoted") \
	X(queued_renews, "a lease runs from when its heartbeat leaves the receive queue") \
	X(waiver_forgotten, "a returned lease counts again as soon as its holder wants it") \
	X(failed_not_awaited, "Totem's failed list removes a node that holds a lease") \
	X(failed_not_held, "a failed member is held down only by those who install the ring") \
	X(old_member_forgotten, "a grantor that has gone alone treats its holders as outsiders") \
	X(minority_backed, "leases back a node that has installed a ring without quorum") \
	X(withdrawal_waits, "a node that withdraws waits for the leases that it has granted") \
	X(never_resigns, "a node that has declared itself failed keeps its leases") \
	X(outsider_unleased, "an accepted outsider's lease does not count") \
	X(pause_ends_leases, "a paused node has no time to ask for its leases") \
	X(lease_unasked, "a lease that runs out is not asked for") \
	X(expiry_untold, "a path is chosen although the quorum lacks its lease") \
	X(recovery_unbounded, "a stuck recovery keeps a node that is wanted back waiting") \
	X(rechosen_held, "a node that all have chosen again is held down") \
	X(admission_kept, "a node withdraws rather than admit an outsider") \
	X(refusal_unblamed, "a path that is still refused blames neither end") \
	X(blame_fades, "a refused path is used again as soon as it is only doubtful") \
	X(joiner_doubted, "a doubtful node is refused while the agreed ring with it forms") \
	X(decides_alone, "a member gives way to a set whose nodes have not all agreed") \
	X(decides_on_minority, "a node waives its leases while a quorum with it is possible") \
	X(grantor_given_up, "a node that waits for a lease is marked failed") \
	X(waiver_crossed, "a heartbeat that crossed a waiver restores the lease") \
	X(outsider_replaces, "an outsider is chosen before it has accepted all members") \
	X(lowers_alone, "a node refuses a member that another still needs for quorum") \
	X(pauses_add_up, "each pause of a node extends its leases") \
	X(newcomer_unleased, "a restarted node is given no lease, and asks for none") \
	X(needed_node_leaves, "a node that the quorum needs leaves when it misses frames") \
	X(held_despite_quorum, "a node stays out although the quorum needs it") \
	X(shrinks_below_quorum, "a ring without quorum forms while a quorum is being agreed") \
	X(tie_ignored, "the choice ignores which node wins a tie of votes") \
	X(gives_way_early, "with wait_for_all, a node gives way to a ring that has not formed") \
	X(waits_beside_quorum, "a node that waits for all takes a lossy path to a quorum") \
	X(counted_midway, "quorum is lost while the reports of a new ring are still coming") \
	X(nobody_blamed, "a lossy path is judged without the other paths of its ends") \
	X(loss_ignored, "a path is sound until it is silent") \
	X(hang_unnoticed, "heartbeats vouch for a node whose control thread hangs") \
	X(reboot_is_dropout, "a host that reboots is held down like one that flaps") \
	X(loser_holds_down, "a node that was cut off holds the others down") \
	X(any_incarnation, "a late notice of a daemon's end also ends its successor") \
	X(pause_counts, "a node suspects others for a time in which it did not run") \
	X(left_out_waits, "a node that is left alone waits for the token timeout") \
	X(silence_halved, "a node is given up after half of the timeout") \
	X(fast_beside_classic, "the detector ends a ring that has a member without heartbeats") \
	X(window_raised, "the window grows although a member announces nothing") \
	X(seq_wrap, "numbers are compared as plain integers, wrong where they wrap") \
	X(trans_off_by_one, "one member is left out of the transitional configuration") \
	X(credit_ignored, "a slow reader's group is sent to without credit") \
	X(holds_all_groups, "a slow reader holds the senders of other groups") \
	X(held_forever, "senders stay held when the slow reader is gone") \
	X(numbers_unsorted, "each node numbers the groups in the order in which it met them") \
	X(short_header_kept, "a waiting message keeps its short header in the next ring") \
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
	X(durable_replaced_goes_on, "a group goes on beside the one that has replaced it") \
	X(durable_truncates_committed, "committed entries give way to a history without them") \
	X(durable_snapshot_over_fork, "a snapshot replaces a log that is known to have diverged") \
	X(durable_undated_epoch, "the first epoch after an outage keeps the log's old time") \
	X(durable_commit_unstored, "a restart forgets which entries are committed") \
	X(durable_trusts_index_0, "a lost state passes for the one that began the group") \
	X(durable_recovers_again, "a repeated recovery appends its entries again") \
	X(durable_digests_at_once, "a digest is taken before its entry is applied") \
	X(durable_any_digest_wins, "a digest needs no majority") \
	X(durable_restart_acquits, "a replica that differs loses its verdict by a restart") \
	X(direct_tail_unprobed, "a lost last datagram is not looked for") \
	X(direct_loss_ignored, "loss does not shrink a stream's window") \
	X(direct_fills_queues, "a stream's window ignores the rate of its link") \
	X(direct_drops_uncommitted, "the sequencer overwrites what is not committed") \
	X(direct_waits_for_all, "the sequencer waits for its slowest follower") \
	X(direct_any_submission, "the sequencer takes a submission out of turn") \
	X(direct_any_serial, "a follower numbers a message behind a gap") \
	X(direct_any_epoch, "a follower takes another epoch's stream") \
	X(direct_early_is_dropped, "a message that overtakes its election is dropped") \
	X(direct_position_without_set, "a follower that skips keeps its set") \
	X(direct_read_unrepeated, "a read that was skipped is not asked again") \
	X(direct_evicts_unlogged, "the cache drops entries that the log lacks") \
	X(direct_beside_old_replica, "epochs are direct beside release 0.3.0") \
	X(direct_failed_sequencer_stays, "a sequencer that failed is named again") \
	X(direct_never_resigns, "a sequencer stays without a working disk") \
	X(direct_never_takes_over, "the sequencer does not follow the writer") \
	X(direct_never_throttles, "writers on full links leave a returning voter no room") \
	X(direct_throttles_for_good, "a voter that cannot catch up slows the writers") \
	X(direct_delay_ignored, "a long queue does not shrink a stream's window") \
	X(direct_throttles_free_links, "a returning voter slows writers whose links have room") \
	X(direct_pings_suffice, "a sequencer that gets no writes is kept") \
	X(direct_follower_replies, "a follower judges a change by its own set") \
	X(direct_never_suspects, "a silent sequencer is not deposed") \
	X(direct_transfer_unseen, "others do not see that a replica catches up") \
	X(direct_check_by_ring, "a check takes its entry from the ring's order") \
	X(durable_slow_is_copy, "a replica that does not keep up counts as a copy") \
	X(durable_change_unproven, "the set changes to one whose disks take no writes") \
	X(durable_fixed_timeouts, "timeouts ignore how long the disks take") \
	X(durable_no_backoff, "a failing callback is called again at once") \
	X(durable_rejects_for_good, "a snapshot that was rejected once is not offered again") \
	X(durable_own_clock, "entries take their time from one clock") \
	X(durable_twin_by_clock, "clocks decide between two processes with one id") \
	X(durable_holds_any_log, "the log that is held for a peer has no bound") \
	X(long_frames_stuck, "a frame that is too long for a path is not sent in segments") \
	X(stall_not_probed, "the path to a member that misses frames is not probed at once") \
	X(loss_shrinks_frames, "one lost probe is taken for a narrow path") \
	X(mtu_never_grows, "a narrow path is not probed for more") \
	X(last_fragment_stays, "knet leaves a last fragment that came first where it was put") \
	X(link_copies_pass, "knet delivers the copies of a message") \
	X(one_ping_downs_link, "one unanswered ping takes a knet link down") \
	X(search_disables_link, "a failed MTU search disables its knet link") \
	X(late_link_kept, "data stays on a knet link until its ping timeout") \
	X(lossy_link_used, "a lossy knet link carries all data from each of its pongs on") \
	X(restart_unnoticed, "knet's duplicate window survives the sender's restart") \
	X(short_probe_proves, "the reply to knet's short probe counts for the long one") \
	X(counter_unchecked, "knet accepts a packet whose counter it has seen") \
	X(any_epoch, "knet accepts the packets of a node's earlier run") \
	X(old_pong_proves, "a recorded pong proves its sender's epoch") \
	X(gcm_salt_fixed, "a node derives the same AES-GCM key in each run") \
	X(gcm_survives_restore, "a node that notices a restore keeps its AES-GCM keys") \
	X(gcm_unacknowledged, "a node seals with an AES-GCM key that its peer may lack") \
	X(rows_whole, "a large cluster's heartbeats list every node") \
	X(heartbeats_unpaced, "a large cluster sends news as often as a small one") \
	X(admits_singly, "a large cluster forms a ring for each node that starts") \
	X(joins_to_all, "a large cluster repeats its JOINs to all as often as a small one") \
	X(rotation_unmeasured, "a busy ring retransmits its token as late as an idle one") \
	X(idle_token_repeated, "a token that may be held is retransmitted early") \
	X(arrived_token_repeated, "a token is retransmitted although later frames have come") \
	X(lost_token_waits, "a large ring retransmits its token only after token_retransmit") \
	X(joins_unlimited, "every change of the lists is answered with a JOIN at once") \
	X(ring_id_reused, "the stored ring number is forgotten at a restart") \
	X(unstored_seq_used, "an ordinary ring number is used although the disk has failed") \
	X(start_number_ignored, "every start of a daemon has the same private ring numbers")
/* clang-format on */

#define CN_MUTANT_ENUMERATOR(name, text) CN_MUTANT_##name,
enum cn_mutant { CN_MUTANT_NONE, CN_MUTANTS(CN_MUTANT_ENUMERATOR) };

#if defined(CN_MUTANT_AT_RUN_TIME)
/** Defined by the simulator alone, so that no daemon or library links with the hooks in it. */
extern enum cn_mutant cn_mutant_chosen;
#define CN_MUTANT_CHOSEN cn_mutant_chosen
#elif !defined(CN_MUTANT_CHOSEN)
#define CN_MUTANT_CHOSEN CN_MUTANT_NONE
#endif

/** 1 if this fault is on, else 0. */
#define CN_MUTANT(name) (CN_MUTANT_CHOSEN == CN_MUTANT_##name)

#endif
