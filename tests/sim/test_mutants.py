#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Whether the checkers see faults: the protocol runs with one deliberate fault at a time
(rings/base/mutant.h), and the swarm has to report the predicate that this fault breaks, at a
seed at which the protocol without the fault breaks none.

Called by tests/run and by people: tests/sim/test_mutants.py --build DIR [--full] [--only NAME]
The build that has the faults stands beside --build, as mutants; its sources, which have the edits
of wrong_code.txt, as mutants-source.

mutant_seeds.txt names the seed to try first for each fault, which spares most of the search. A
change of the protocol may outdate a seed; that only costs time, and --record writes the file anew.
"""

import argparse
import functools
import os
import re
import shutil
import subprocess
import sys
import time

import wrong_code

SKIPPED = 77
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
FIRST_SEEDS = os.path.join(ROOT, "tests", "sim", "mutant_seeds.txt")
SEEDS = 3000
JOBS = 2
# Predicates of programs with fixed plays; the test of each name runs it without a fault.
PLAYS = {"G": "sim_scale", "H": "sim_hot", "T": "sim_token_loss"}
# Predicates of the programs that have the command line of seeds.c.
SWARMS = {"Q": "sim_quorum", "R": "sim_replica", "D": "sim_durable", "V": "sim_service",
          "M": "sim_narrow", "K": "sim_knet", "N": "sim_links", "S": "sim_store",
          "C": "sim_mirror", "W": "load/sim_load", "U": "sim_rdma"}
# Directed plays of durable replicas stand in MUTANTS by their names, in place of a predicate.
BEDS = ("tests/unit/durable", "tests/unit/cpg")

# name in mutant.h: the predicate that must be among those violated
MUTANTS = {
    "safe_early": "X4",
    "trans_off_by_one": "X1",
    "retransmit_altered": "X8",
    "malformed_received": "X7",
    "fragment_any_sender": "1.3",
    "aru_early": "X7",
    "aru_falls": "X7",
    "request_early": "X9",
    "handover_keeps_token": "P1",
    "handover_twice": "P1",
    "handover_to_all": "P1",
    "trailer_unannounced": "P7",
    "handover_renews_lease": "P2",
    "lease_ignored": "P2",
    "lease_from_arrival": "P2",
    "marks_ignored": "P2",
    "ack_early": "P3",
    "stable_without_last": "P3",
    "unpark_stable": "X4",
    "parked_window": "P4",
    "want_ignored": "P5",
    "tail_unasked": "P6",
    "hot_lease_lapses": "H1",
    "hot_timers_unmeasured": "H3",
    "hot_token_waits": "H3",
    "lost_handover_waits": "H3",
    "request_once": "H3",
    "retry_without_backoff": "H4",
    "offer_uninvited": "P8",
    "offer_any_number": "P9",
    "offer_without_lease": "P2",
    "token_before_offer": "1.4a",
    "open_offer_resent": "H5",
    "open_offer_regular": "X12",
    "owed_offer_resent": "H5",
    "one_way_suffices": "F1",
    "no_hold_down": "F1",
    "lease_not_awaited": "Q1",
    "never_withdraws": "Q1",
    "overdue_renews": "Q1",
    "outvoted_renewed": "Q1",
    "outvoter_backs": "Q1",
    "waiver_crossed": "Q1",
    "stranger_renewed": "Q1",
    "slow_merge_withdrawn": "Q2",
    "paused_leases_kept": "Q1",
    "lost_device_counted": "Q1",
    "long_lease_kept": "Q1",
    "proposal_shortens_grant": "Q1",
    "proposal_keeps_lease": "Q1",
    "short_grant_held_long": "Q1",
    "long_lease_asked_late": "Q4",
    "stalls_prolong_leases": "Q1",
    "woken_held": "Q2",
    "woken_held_again": "Q8",
    "woken_leaves": "Q2",
    "crash_drops_member": "Q11",
    "restart_drops_member": "Q11",
    "crashes_add_up": "Q4",
    "held_too_briefly": "Q11",
    "classic_merges_early": "Q11",
    "newcomer_prevails": "Q2",
    "deaf_node_believed": "Q2",
    "joiner_believed": "Q8",
    "newcomer_outvotes": "Q2",
    "newcomers_flap": "Q6",
    "fenced_half_forgiven": "Q11",
    "fenced_contender_spared": "Q11",
    "device_vote_doubted": "Q11",
    "heavy_newcomer_claims": "Q2",
    "awaited_refused": "Q2",
    "rejoins_early": "Q11",
    "late_path_dropped": "Q8",
    "late_successor_dropped": "Q8",
    "outage_unnoticed": "Q8",
    "outage_presumed": "Q4",
    "pause_uses_up_stay": "Q8",
    "incumbent_ignored": "Q1",
    "never_yields": "Q1",
    "rival_untold": "Q1",
    "old_release_outranked": "Q1",
    "quorum_taken_along": "Q1",
    "contender_held": "Q2",
    "impatient": "Q8",
    "patient_alone": "Q8",
    "outages_add_up": "Q2",
    "short_outages_add_up": "Q2",
    "all_joins_wait": "Q9",
    "first_quorum_is_second": "Q10",
    "all_paths_needed": "Q8",
    "first_quorum_forms": "Q8",
    "hung_rival_prevails": "Q2",
    "deaf_rival_prevails": "Q2",
    "stale_member_heeded": "Q2",
    "ended_ring_prevails": "Q2",
    "handover_not_relayed": "Q8",
    "indirect_for_good": "Q4",
    "quorum_kept_waiting": "Q4",
    "joins_alone": "Q9",
    "waiver_forgotten": "Q1",
    "failed_not_awaited": "Q1",
    "old_member_forgotten": "Q1",
    "minority_backed": "Q1",
    "withdrawal_waits": "Q1",
    "failed_not_held": "Q2",
    "outsider_unleased": "Q2",
    "pause_ends_leases": "Q2",
    "lease_unasked": "Q2",
    "expiry_untold": "Q2",
    "rechosen_held": "Q2",
    "admission_kept": "Q2",
    "refusal_unblamed": "Q2",
    "never_resigns": "Q4",
    "recovery_unbounded": "Q4",
    "newcomer_unleased": "Q6",
    "restart_told_by_number": "Q5",
    "late_heartbeat_counts": "Q8",
    "abandoned_commit_awaited": "Q4",
    "held_despite_quorum": "Q4",
    "shrinks_below_quorum": "Q2",
    "needed_node_leaves": "Q2",
    "blame_fades": "Q2",
    "joiner_doubted": "Q2",
    "decides_alone": "Q2",
    "decides_on_minority": "Q2",
    "waived_preferred": "Q2",
    "failed_preferred": "Q2",
    "tie_flaps": "Q2",
    "lone_proposal_grows": "Q1",
    "late_holder_ignored": "Q1",
    "leaver_counted": "Q2",
    "grantor_given_up": "Q2",
    "lowers_alone": "Q2",
    "tie_ignored": "Q4",
    "gives_way_early": "Q2",
    "waits_beside_quorum": "Q2",
    "missed_ring_outvotes": "Q2",
    "merging_holder_renewed": "Q1",
    "withdrawal_crossed": "Q4",
    "unclaimed_counted": "Q1",
    "absent_node_excuses": "Q2",
    "joiner_waits_again": "Q2",
    "dispute_lasts": "Q7",
    "offer_ignored": "Q2",
    "quorum_without_ring": "Q7",
    "withdrawal_spreads": "Q2",
    "waits_add_up": "Q2",
    "decision_undone": "Q2",
    "leaver_stays_waived": "Q2",
    "claim_not_awaited": "Q1",
    "needed_node_quits_recovery": "Q2",
    "old_loss_counts": "Q6",
    "silent_spare_trusted": "Q2",
    "outsiders_lowered": "Q2",
    "shared_loss_is_hole": "Q4",
    "second_side_refused": "Q4",
    "yielding_side_feared": "Q2",
    "yielding_side_kept_out": "Q4",
    "yielding_side_held": "Q8",
    "outvoting_unnoticed": "Q1",
    "counted_midway": "Q2",
    "outsider_replaces": "Q2",
    "agreement_outlasts_ring": "Q8",
    "nobody_blamed": "Q3",
    "loss_ignored": "Q4",
    "hang_unnoticed": "Q4",
    "reboot_is_dropout": "Q5",
    "loser_holds_down": "Q5",
    "any_incarnation": "F1",
    "pause_counts": "F2",
    "left_out_waits": "F3",
    "silence_halved": "F4",
    "fast_beside_classic": "F2",
    "window_raised": "X7",
    "across_hole": "5",
    "dup_token": "X7",
    "seq_wrap": "L1",
    "joins_unlimited": "X11",
    "ring_id_reused": "X2",
    "unstored_seq_used": "X2",
    "start_number_ignored": "X2",
    "credit_ignored": "B1",
    "holds_all_groups": "B2",
    "held_forever": "B3",
    "numbers_unsorted": "X10",
    "short_header_kept": "X10",
    "unconfirmed_write_done": "R2",
    "minority_stays_primary": "R1",
    "restarted_replica_votes": "R2",
    "detached_replica_votes": "R2",
    "witness_counts_as_copy": "R2",
    "second_copy_dropped": "R2",
    "earlier_history_wins": "R2",
    "witness_ignored": "R2",
    "backlog_skips_first": "R1",
    "donor_never_replaced": "R3",
    "full_backlog_ignored": "R4",
    "chunk_window_ignored": "R4",
    "state_dropped_early": "R5",
    "tail_not_rewritten": "S2",
    "torn_batch_overwritten": "S2",
    "damage_taken_as_torn": "S1",
    "reboot_unnoticed": "S1",
    "names_unsynced": "S2",
    "failure_unmarked": "S4",
    "zeros_taken_as_torn": "S1",
    "watermark_unsynced": "S1",
    "lost_cache_unnoticed": "S1",
    "old_state_trusted": "S1",
    "later_segments_deleted": "S7",
    "files_unchecked": "S6",
    "deleted_state_forgotten": "S6",
    "shortage_marks": "S2",
    "refused_batch_overwritten": "S2",
    "refused_state_kept": "S1",
    "voters_unsynced": "S8",
    "one_state_copy": "S2",
    "snapshot_unsynced": "S2",
    "old_sectors_are_damage": "S2",
    "old_sectors_are_valid": "S2",
    "any_sector_shows_batch": "S2",
    "reuse_name_unsynced": "S9",
    "reuse_keeps_header": "S2",
    "reuse_keeps_rest": "S2",
    "reuse_zeros_unsynced": "S2",
    "reuse_any_length": "S2",
    "reuse_of_earlier_run": "S2",
    "reuse_of_changed_file": "S2",
    "reuse_of_cut_file": "S11",
    "reuse_of_linked_file": "S10",
    "reuse_of_linked_spare": "S10",
    "reuse_unbounded": "S11",
    "spares_outlast_loading": "S11",
    "spares_fill_disk": "S11",
    "spares_refill_disk": "S11",
    "reuse_in_old_version": "S12",
    "converts_unasked": "S12",
    "durable_transitional_adds": "nothing_is_numbered_in_a_transitional_configuration",
    "durable_write_any_epoch": "a_write_that_is_ordered_behind_its_epoch_is_ignored",
    "durable_never_resends": "D5",
    "durable_resends_early": "D3",
    "durable_resends_blindly": "D3",
    "durable_time_falls": "D2",
    "durable_never_times_out": "a_silent_member_delays_a_new_group",
    "durable_promises_again": "D8",
    "durable_any_answer_counts": "D1",
    "durable_longest_log_wins": "a_later_epoch_beats_a_longer_log",
    "durable_marked_competes": "D1",
    "durable_empty_is_sound": "D8",
    "durable_mark_cleared_early": "D8",
    "durable_majority_founds": "D7",
    "durable_one_commits": "D1",
    "durable_commits_old_epoch": "D1",
    "durable_any_record_counts": "D1",
    "durable_publishes_unsynced": "D1",
    "ahead_for_other_segment": "D7",
    "durable_publishes_unmatched": "D1",
    "durable_keeps_conflict": "D7",
    "durable_donor_kept": "D5",
    "mirror_replaces_early": "C1",
    "mirror_goes_back": "C2",
    "mirror_chain_unchecked": "C2",
    "mirror_trusts_gap": "C2",
    "mirror_trusts_index": "C3",
    "mirror_forgets_fork": "C5",
    "mirror_trusts_lost_snapshot": "C4",
    "mirror_any_group": "C2",
    "mirror_files_unsynced": "C1",
    "mirror_commit_unsynced": "C1",
    "mirror_copies_confused": "C1",
    "durable_trims_unstored": "D1",
    "durable_reads_alone": "D4",
    "durable_read_at_commit": "D4",
    "durable_adds_absent": "D6",
    "durable_changes_overlap": "D6",
    "durable_change_unannounced": "D6",
    "durable_new_set_unflagged": "D6",
    "durable_outdated_answers": "a_backup_waits_for_the_commit_that_a_node_remembers",
    "durable_sole_voter_hurries": "an_old_set_does_not_outvote_the_real_one",
    "durable_founds_beside_known": "empty_directories_found_nothing_beside_a_known_group",
    "durable_creates_beside_stalled": "a_creation_beside_a_stalled_group_ends",
    "durable_replaced_goes_on": "a_replaced_group_ends",
    "durable_truncates_committed": "the_last_copy_is_kept",
    "durable_snapshot_over_fork": "the_last_copy_is_kept_through_restarts",
    "durable_forked_donor": "a_fork_gives_no_snapshot",
    "durable_base_unchecked": "a_fork_as_long_as_the_history_publishes_nothing",
    "durable_search_skips_commit": "a_short_snapshot_replaces_no_commit",
    "durable_snapshot_before_search": "no_snapshot_overtakes_the_search",
    "durable_install_keeps_fork": "a_short_snapshot_rolls_a_fork_back",
    "durable_undated_epoch": "the_last_copy_is_kept",
    "durable_commit_unstored": "the_last_copy_is_kept",
    "durable_trusts_index_0": "a_creator_that_has_lost_its_state_fetches_it",
    "durable_recovers_again": "a_recovery_can_be_repeated_after_any_step",
    "durable_digests_at_once": "D13",
    "durable_any_digest_wins": "D13",
    "durable_restart_acquits": "D13",
    "durable_slow_is_copy": "D9",
    "durable_change_unproven": "no_change_rests_on_a_hung_disk",
    "durable_fixed_timeouts": "writes_go_at_the_pace_of_slow_disks",
    "durable_suspects_at_any_cost": "a_stall_shorter_than_an_election_deposes_nobody",
    "durable_chunks_delay_log": "snapshots_on_slow_disks_cause_no_election",
    "durable_no_backoff": "a_rejected_snapshot_is_fetched_with_backoff",
    "durable_rejects_for_good": "a_sole_voter_offers_its_snapshot_again",
    "durable_own_clock": "D10",
    "durable_twin_by_clock": "a_clone_ends_whatever_its_clock",
    "durable_holds_any_log": "the_log_that_is_held_for_a_peer_has_a_bound",
    "durable_trims_for_absent": "D15",
    "durable_restart_drops_hold": "D15",
    "retention_holds_useless_log": "the_log_for_an_absent_voter_has_a_limit",
    "retention_holds_on_full_disk": "a_full_disk_ends_the_wait_for_a_voter",
    "retention_holds_all_room": "the_log_for_an_absent_voter_leaves_room",
    "retention_stale_positions": "a_received_snapshot_outdates_positions",
    "durable_keeps_received": "D16",
    "direct_tail_unprobed": "a_lost_tail_is_retransmitted",
    "direct_hot_probes_late": "a_hot_ring_repairs_a_tail_in_round_trips",
    "direct_trips_ignored": "a_hot_ring_waits_for_a_slow_path",
    "direct_probes_unslowed": "a_hot_ring_spares_a_stalled_replica",
    "direct_copies_unslowed": "a_hot_ring_spares_a_queue_that_drops_data",
    "direct_hot_record_late": "a_hot_ring_repairs_a_lost_record_in_round_trips",
    "progress_hot_repeats_late": "publish__hot_ring__repeated_early_with_backoff",
    "progress_early_unslowed": "publish__hot_ring__repeated_early_with_backoff",
    "direct_loss_ignored": "a_short_queue_drops_little",
    "direct_fills_queues": "a_full_link_queues_little",
    "direct_drops_uncommitted": "the_sequencer_keeps_what_is_not_committed",
    "direct_waits_for_all": "D14",
    "direct_any_submission": "a_submission_is_ordered_once",
    "direct_any_serial": "nothing_is_numbered_behind_a_gap",
    "direct_any_epoch": "an_earlier_epochs_message_is_not_numbered",
    "direct_early_is_dropped": "a_message_waits_for_its_election",
    "direct_position_keeps_cache": "a_position_of_another_chain_continues_no_log",
    "direct_position_without_set": "a_follower_that_skips_learns_the_set",
    "direct_read_unrepeated": "a_follower_that_skips_completes_its_write_and_read",
    "direct_evicts_unlogged": "a_slow_disk_gets_each_entry_once",
    "direct_beside_old_replica": "epochs_are_ordered_while_an_old_replica_runs",
    "direct_failed_sequencer_stays": "a_hung_sequencer_is_replaced",
    "direct_never_resigns": "a_sequencer_resigns",
    "direct_stops_unannounced": "a_sequencer_that_stops_hands_over",
    "direct_hand_over_elects_twice": "a_sequencer_that_stops_hands_over",
    "direct_voter_leaves_unnoticed": "a_resigned_sequencer_is_missed_when_it_leaves",
    "direct_never_takes_over": "the_sequencer_follows_a_sole_writer",
    "direct_never_throttles": "catching_up_ends_on_full_links",
    "direct_throttles_for_good": "a_voter_that_cannot_catch_up_is_left_behind",
    "direct_delay_ignored": "a_long_queue_shrinks_the_window",
    "direct_throttles_free_links": "a_paced_voter_slows_nobody_on_free_links",
    "direct_slow_disk_falls_back": "D11",
    "direct_never_falls_back": "epochs_are_ordered_while_datagrams_do_not_pass",
    "direct_falls_back_for_good": "epochs_are_ordered_while_datagrams_do_not_pass",
    "direct_pings_suffice": "a_sequencer_that_gets_only_pings_is_replaced",
    "direct_follower_replies": "a_follower_that_is_behind_judges_no_change",
    "direct_never_suspects": "a_hung_sequencer_is_replaced",
    "direct_transfer_unseen": "a_paced_transfer_causes_no_election",
    "direct_check_by_ring": "a_check_takes_its_entry_from_the_sequencer",
    "admits_singly": "G1",
    "rows_whole": "G3",
    "heartbeats_unpaced": "G5",
    "joins_to_all": "G5",
    "rotation_unmeasured": "T1",
    "idle_token_repeated": "T2",
    "arrived_token_repeated": "T3",
    "lost_token_waits": "G6",
    "service_begins_beside_old": "sessions_wait_for_an_old_replica",
    "service_begins_without_all": "sessions_wait_for_an_absent_voter",
    "identities_any_resumes": "session_keeps_its_identity",
    "identities_rename": "session_keeps_its_name",
    "identities_begin_without_all": "identities_wait_for_all_voters",
    "upgrade_beside_old": "upgrade_is_refused_beside_an_old_release",
    "upgrade_by_majority": "V10",
    "upgrade_ignores_ranges": "upgrade_needs_every_voters_range",
    "upgrade_plan_outdated": "late_founder_raises_nothing",
    "upgrade_feeds_old_followers": "old_follower_ends_at_the_upgrade",
    "version_of_program": "V9",
    "version_of_today_for_followers": "V9",
    "version_outside_range": "old_program_ends_before_the_new_rules",
    "version_joiner_needs_old_rules": "empty_replica_needs_no_old_rules",
    "version_adds_unchecked": "add_waits_for_the_check_of_the_range",
    "spans_ignore_timers": "odd_replica_is_named_until_it_is_put_back",
    "spans_miss_the_replay": "difference_in_a_long_replay_is_found",
    "spans_majority_need_not_agree": "agreement_over_other_entries_is_no_evidence",
    "spans_never_pending": "V11",
    "spans_odd_is_copy": "V11",
    "fitness_restart_acquits": "agreement_over_later_entries_clears_nobody",
    "fitness_odd_serves": "odd_replica_only_votes",
    "fitness_odd_donates": "odd_replica_gives_no_snapshot",
    "fitness_any_donor": "odd_replica_is_not_asked",
    "fitness_odd_leads": "odd_sequencer_resigns",
    "fitness_odd_is_chosen": "odd_replica_is_not_chosen",
    "fitness_odd_keeps_sessions": "others_end_the_odd_replicas_sessions",
    "fitness_check_keeps_sessions": "check_alone_frees_the_odd_replicas_sessions",
    "fitness_undecided_acquits": "only_equality_ends_a_checks_verdict",
    "fitness_outvoted_acquits": "outvoted_replicas_outvote_no_other",
    "fitness_own_restart_acquits": "own_restart_without_a_majority_acquits_nobody",
    "fitness_uncompared_fires": "V4",
    "fitness_uncompared_backs_up": "backup_waits_for_the_comparison",
    "fitness_snapshot_acquits": "odd_snapshot_is_replaced_at_the_start",
    "fitness_bars_majority": "check_bars_only_a_minority",
    "fitness_never_refuted": "nothing_is_blocked_without_a_majority",
    "fitness_one_witness_suffices": "sole_voter_outvotes_no_joiner",
    "fitness_ignores_sound_peer": "unbarred_replica_gives_no_state_beside_a_sound_one",
    "spans_never_ask": "odd_replica_is_found_under_load",
    "fitness_twin_catches_up": "empty_twin_never_outranks_the_voter",
    "snapshot_donor_timeout_fixed": "peer_waits_longer_each_time",
    "snapshot_retried_for_ever": "mirror_waits_for_a_slow_snapshot",
    "follower_never_skips": "follower_skips_entries_that_are_no_writes",
    "follower_skips_any_history": "follower_skips_no_write_and_no_history",
    "retention_misses_new_voter": "a_new_voter_counts_at_the_next_trim",
    "room_log_takes_all": "W7",
    "room_snapshot_late": "a_small_disk_gets_its_snapshot_early",
    "room_held_in_vain": "no_room_is_held_for_a_snapshot_that_cannot_fit",
    "room_stays_with_holds": "a_held_log_gives_way_to_a_snapshot",
    "room_wait_unreported": "a_log_that_stands_still_says_so",
    "room_keeps_backups_away": "a_small_disk_gives_a_backup",
    "past_shows_no_fork": "the_last_copy_is_kept_if_all_of_it_is_trimmed",
    "past_refutes_uncommitted": "a_replica_that_is_behind_takes_the_snapshot",
    "past_unstored": "the_last_copy_is_kept_if_all_of_it_is_trimmed",
    "past_forgets_differences": "a_mirror_learns_that_a_replica_has_differed",
    "room_spares_stay": "spare_segments_give_way_to_a_snapshot",
    "service_unfenced": "late_request_is_fenced",
    "service_revives_session": "expired_session_gets_an_error",
    "access_never_revokes": "V8",
    "access_keeps_readers": "removed_reader_is_disconnected",
    "access_serves_until_the_end": "removed_writer_is_not_served_meanwhile",
    "access_stale_rules_revoke": "new_name_outlives_older_rules",
    "access_spares_absent": "absent_client_loses_its_session",
    "access_spares_orphans": "orphan_is_revoked_at_once",
    "access_answer_to_stranger": "copied_numbers_get_no_session",
    "service_late_attach": "late_attach_is_void",
    "service_late_resume": "late_resume_is_void",
    "service_late_creation": "late_creation_is_void",
    "service_sent_is_read": "V2",
    "service_done_before_reply": "V2",
    "service_stale_query": "V3",
    "service_query_overtakes": "query_sees_own_requests",
    "service_timer_twice": "V4",
    "service_no_stand_in": "timer_outlives_a_hung_sequencer",
    "service_follows_void": "V5",
    "service_follows_uncommitted": "follower_gets_only_commits",
    "service_mirror_holds_log": "stuck_mirror_holds_no_log",
    "service_client_waits": "client_leaves_a_hung_replica",
    "failover_pong_after_goodbye": "busy_client_leaves_after_a_goodbye",
    "failover_backlog_is_life": "busy_client_leaves_a_dead_replica",
    "failover_query_retried_for_ever": "endless_query_fails_alone",
    "failover_no_backoff": "clients_back_off_apart",
    "failover_no_jitter": "clients_back_off_apart",
    "failover_one_refusal_is_final": "client_passes_another_group_over",
    "failover_any_group": "client_passes_another_group_over",
    "failover_position_is_index": "position_names_its_history",
    "load_applies_without_end": "backlog_causes_no_election",
    "load_admits_all": "eager_clients_delay_nobody",
    "load_ignores_peers": "W3",
    "load_yields_to_hung_peer": "hung_peer_slows_nobody",
    "load_first_takes_all": "eager_clients_delay_nobody",
    "load_program_takes_all": "eager_program_delays_no_client_for_long",
    "load_ignores_replies": "replies_may_grow_at_once",
    "load_ping_behind_calls": "reader_of_long_replies_gets_backpressure",
    "load_keeps_read_replies": "read_replies_hold_no_memory",
    "load_queries_first": "slow_queries_leave_time_for_requests",
    "load_queries_by_count": "fast_queries_get_their_share_of_time",
    "load_handshakes_last": "crowd_fails_over_to_busy_programs",
    "load_crowd_expires": "crowd_may_take_longer_than_its_timeout",
    "load_crowd_unforeseen": "crowd_may_be_late_as_a_whole",
    "load_restart_renews": "dead_session_ends_despite_restarts",
    "load_no_renewal": "live_session_outlasts_restarts",
    "load_refusal_attracts": "balancer_passes_a_cut_off_replica_over",
    "service_stuck_serves": "idle_client_leaves_a_hung_daemon",
    "service_orphans_stay": "orphan_expires",
    "service_restore_resets_silence": "restores_prolong_no_session",
    "service_timer_spins": "timer_sleeps_while_the_clocks_are_behind",
    "service_outage_counts": "outage_expires_nothing",
    "long_frames_stuck": "M1",
    "stall_not_probed": "M1",
    "loss_shrinks_frames": "M3",
    "mtu_never_grows": "M3",
    "rdma_disconnect_is_crash": "U4",
    "rdma_failure_suspects": "U4",
    "rdma_attempt_unbounded": "U1",
    "rdma_removed_link_kept": "U1",
    "rdma_handshake_unbounded": "U2",
    "rdma_bulk_outlives_main": "U3",
    "rdma_closes_undrained": "U3",
    "rdma_own_queue_lost": "U3",
    "last_fragment_stays": "K1",
    "link_copies_pass": "K2",
    "one_ping_downs_link": "K3",
    "search_disables_link": "K4",
    "late_link_kept": "K5",
    "lossy_link_used": "N1",
    "restart_unnoticed": "K6",
    "short_probe_proves": "K6",
    "counter_unchecked": "K7",
    "any_epoch": "K7",
    "old_pong_proves": "K7",
    "gcm_salt_fixed": "K8",
    "gcm_survives_restore": "K8",
    "gcm_unacknowledged": "K9",
}


def call(command):
    """Exit status and output of a program."""
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode(errors="replace")


def build(path):
    """Compiles the swarm with the faults in it; the output of the step that failed, or None."""
    source = path + "-source"
    if not os.path.exists(os.path.join(source, wrong_code.MARK)):
        shutil.rmtree(path, ignore_errors=True)  # it may be a build of the tree itself
    try:
        wrong_code.make_copy(ROOT, source)
    except wrong_code.Stale as error:
        return str(error)
    setup = ["meson", "setup", path, source, "-Dmutant=all", "-Dbuildtype=plain",
             "-Doptimization=1"]
    if os.path.exists(os.path.join(path, "build.ninja")):
        setup.append("--reconfigure")
    ninja = ["ninja", "-C", path, "-j", str(JOBS), "tests/sim/sim_swarm", "tests/sim/sim_run",
             "tests/sim/sim_dassert", "tests/sim/sim_replica", "tests/sim/sim_durable",
             "tests/sim/sim_narrow", "tests/sim/sim_token_loss", "tests/sim/sim_hot",
             "tests/sim/sim_knet", "tests/sim/sim_links", "tests/sim/sim_quorum",
             "tests/sim/sim_store", "tests/sim/sim_scale", "tests/sim/sim_service",
             "tests/sim/sim_mirror", "tests/sim/load/sim_load", "tests/sim/sim_rdma",
             *sorted({program_of(play) for play in MUTANTS.values() if play[0].islower()})]
    for step in (setup, ninja, [os.path.join(path, "tests", "sim", "sim_dassert")]):
        code, out = call(step)
        if code != 0:
            return " ".join(step) + "\n" + out
    return None


@functools.cache
def program_of(play):
    """The unit test, below a build, whose source has this directed play."""
    for bed in BEDS:
        for name in sorted(os.listdir(os.path.join(ROOT, bed))):
            with open(os.path.join(ROOT, bed, name), encoding="utf-8") as f:
                if f"void {play}(void **state)" in f.read():
                    return f"{bed}/{name.removesuffix('.c')}"
    raise SystemExit(f"no file of {' or '.join(BEDS)} has the play {play}")


def programs(path, predicate):
    """Commands for many seeds and for one."""
    folder = os.path.join(path, "tests", "sim")
    if predicate[0] in SWARMS:
        program = [os.path.join(folder, SWARMS[predicate[0]])]
        return program, program
    return ([os.path.join(folder, "sim_swarm"), "--jobs", str(JOBS)],
            [os.path.join(folder, "sim_run")])


def violating(path, name, predicate):
    """Seeds at which the swarm sees this predicate violated: the first of each of its workers, at
    most; and what it says in the end."""
    code, out = call([*programs(path, predicate)[0], "--seeds", str(SEEDS),
                      "--mutant", name, "--until", predicate])
    seeds = sorted(int(seed) for seed in re.findall(r"^seed (\d+) violates", out, re.M))
    if bool(seeds) != (code == 0):
        raise SystemExit(f"sim_swarm --until {predicate} names {seeds} and ends with {code}")
    return seeds, out.strip().splitlines()[-1]


def predicates(program, seed, *options):
    """What one run reports: the predicates in order, and "crash" for a failed assertion."""
    code, out = call([*program, "--seed", str(seed), *options])
    found = list(dict.fromkeys(re.findall(r"^violated: (\S+):", out, re.M)))
    if code not in (0, 1):
        found.append("crash")
    return found


@functools.cache
def is_sound(program, seed):
    """Whether a run without a fault reports nothing. Many faults show at the same seed."""
    return not predicates([program], seed)


def shown_by(sound, path, name, seed):
    """A line about the seed if it shows the fault's predicate, and nothing without the fault."""
    predicate = MUTANTS[name]
    found = predicates(programs(path, predicate)[1], seed, "--mutant", name)
    if predicate not in found or not is_sound(programs(sound, predicate)[1][0], seed):
        return None
    also = " ".join(p for p in found if p != predicate)
    return f"{predicate:<3} seed {seed:>3}" + (f", also {also}" if also else "")


def judge(sound, path, name, first_seeds):
    """Whether the fault was caught, and a line about where. Notes a new seed in first_seeds."""
    predicate = MUTANTS[name]
    if predicate[0].islower():
        out = call([os.path.join(path, program_of(predicate)), name, predicate])[1]
        return f"[  FAILED  ] {predicate}" in out, predicate
    if predicate[0] in PLAYS:
        out = call([os.path.join(path, "tests", "sim", PLAYS[predicate[0]]), "--mutant", name])[1]
        seen = re.search(rf"^violated: {predicate}: (\w+, seed \d+)", out, re.M)
        return bool(seen), f"{predicate:<3} " + (seen[1] if seen else "not reported")
    if name in first_seeds and (text := shown_by(sound, path, name, first_seeds[name])):
        return True, text
    seeds, last = violating(path, name, predicate)
    for seed in seeds:
        if text := shown_by(sound, path, name, seed):
            first_seeds[name] = seed
            return True, text + ", found by a search"
    return False, f"{predicate} not reported where nothing else is wrong: {seeds}; {last}"


def read_first_seeds():
    """{fault: seed} of mutant_seeds.txt."""
    with open(FIRST_SEEDS, encoding="ascii") as f:
        return dict(re.findall(r"^(\w+) (\d+)$", f.read(), re.M))


def write_first_seeds(seeds):
    """Replaces mutant_seeds.txt."""
    with open(FIRST_SEEDS, "w", encoding="ascii") as f:
        f.write("# A seed that shows each fault; written by test_mutants.py --record.\n")
        f.writelines(f"{name} {seeds[name]}\n" for name in MUTANTS if name in seeds)


def faults(sound):
    """{name: what it does} of mutant.h. Exits unless MUTANTS has a row for each, and the ordinary
    build refuses to switch one on."""
    sim_run = os.path.join(sound, "tests", "sim", "sim_run")
    listed = dict(re.findall(r"^(\w+): (.*)$", call([sim_run, "--mutants"])[1], re.M))
    if listed.keys() != MUTANTS.keys():
        raise SystemExit("in only one of MUTANTS and the mutant.h of --build: "
                         + ", ".join(sorted(listed.keys() ^ MUTANTS.keys())))
    code, out = call([sim_run, "--seed", "1", "--mutant", next(iter(MUTANTS))])
    if code != 2 or "has no hooks" not in out:
        raise SystemExit(f"{sim_run} does not refuse --mutant:\n{out}")
    return listed


def main():
    """All faults in turn; exit status 0 or 1."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="build directory of the sound protocol")
    parser.add_argument("--full", action="store_true", help="also the faults of large clusters")
    parser.add_argument("--only", choices=list(MUTANTS), action="append", help="only this fault")
    parser.add_argument("--record", action="store_true", help="update mutant_seeds.txt")
    args = parser.parse_args()
    sound = os.path.abspath(args.build)
    if not os.path.exists(os.path.join(sound, "tests", "sim", "sim_run")):
        print("the simulator is not built: libcmocka-dev is missing")
        return SKIPPED
    described = faults(sound)
    path = os.path.join(os.path.dirname(sound), "mutants")
    error = build(path)
    if error is not None:
        print(f"{error}\nFAILED: the simulator with the faults does not build")
        return 1
    missed = []
    first_seeds = read_first_seeds()
    # A fault that needs a large cluster takes half a minute to show.
    short = [name for name, predicate in MUTANTS.items() if PLAYS.get(predicate[0]) != "sim_scale"]
    for name in args.only or (MUTANTS if args.full else short):
        started = time.monotonic()
        caught, text = judge(sound, path, name, first_seeds)
        missed += [] if caught else [name]
        print(f"{'caught' if caught else 'MISSED'} {name:<20} {text} "
              f"({time.monotonic() - started:.0f} s): {described[name]}", flush=True)
    if args.record:
        write_first_seeds(first_seeds)
    print(f"{'FAILED' if missed else 'ok'}: {len(missed)} faults not seen", *missed)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
