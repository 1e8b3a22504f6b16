/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deliberate faults, by which the simulator proves that its checkers see them. An ordinary build
 * has none: CN_MUTANT() is the constant 0. With -Dmutant=NAME that one fault is always on. With
 * -Dmutant=all every hook is compiled in, and the simulator switches one on at run time.
 */
#ifndef CN_MUTANT_H
#define CN_MUTANT_H

#include "rings/base/mutant_replicas.h"
#include "rings/base/mutant_service.h"

/** X(name, what the fault does). tests/sim/test_mutants.py names the predicate that each breaks. */
/* clang-format off */
#define CN_MUTANTS(X) \
	X(dup_token, "a token is accepted twice") \
	X(aru_early, "the token's aru is one too high") \
	X(aru_falls, "the token's aru is lower than what its sender has said before") \
	X(across_hole, "what is behind a missing frame is delivered") \
	X(safe_early, "SAFE messages are delivered before they are stable") \
	X(retransmit_altered, "a byte of what is sent again is changed") \
	X(fragment_any_sender, "an inner fragment continues another sender's message") \
	X(malformed_received, "a frame that cannot be unpacked counts as received") \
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
	X(hot_lease_lapses, "the holder of a hot ring begins no round while nobody sends") \
	X(hot_timers_unmeasured, "a hot ring retransmits as late as any other") \
	X(hot_token_waits, "a hot ring repeats the rotating token as late as any other") \
	X(retry_without_backoff, "a PARK packet is repeated at the first timeout for ever") \
	X(lost_handover_waits, "a hand-over is not repeated although its target still asks") \
	X(request_once, "a member of a hot ring asks only once for a missing frame") \
	X(offer_uninvited, "every member may offer the next frame") \
	X(offer_any_number, "an offer is accepted although its number is taken") \
	X(offer_without_lease, "a holder accepts an offer without a lease") \
	X(token_before_offer, "a member takes the token without its accepted offer") \
	X(open_offer_resent, "an offer that is open at a ring's end is sent in the next ring") \
	X(open_offer_regular, "an open offer is delivered in the regular configuration") \
	X(owed_offer_resent, "an offer that a recovery may have delivered is sent again") \
	X(one_way_suffices, "a path counts as sound if one direction works") \
	X(no_hold_down, "a node that flaps is let in at once") \
	X(lease_not_awaited, "a ring forms without a node that still holds a lease") \
	X(never_withdraws, "a node keeps its quorum although its leases have ended") \
	X(overdue_renews, "a lease is renewed by a node that has not heard its holder") \
	X(outvoted_renewed, "a node that has lost quorum renews the lease of one it outvoted") \
	X(outvoter_backs, "an outsider that has had a newer quorum backs an older one") \
	X(stranger_renewed, "a restarted node renews the lease of one that it has outvoted") \
	X(waiver_forgotten, "a returned lease counts again as soon as its holder wants it") \
	X(failed_not_awaited, "Totem's failed list removes a node that holds a lease") \
	X(failed_not_held, "a failed member is held down only by those who install the ring") \
	X(old_member_forgotten, "a grantor that has gone alone treats its holders as outsiders") \
	X(minority_backed, "leases back a node that has installed a ring without quorum") \
	X(withdrawal_waits, "a node that withdraws waits for the leases that it has granted") \
	X(never_resigns, "a node that has declared itself failed keeps its leases") \
	X(outsider_unleased, "an accepted outsider's lease does not count") \
	X(pause_ends_leases, "leases age while their holder is paused") \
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
	X(waived_preferred, "a member whose lease stays waived is preferred to outsiders") \
	X(failed_preferred, "a member that sent no JOIN is preferred to outsiders") \
	X(tie_flaps, "the tie breaker refuses the lossy paths that gave it quorum") \
	X(lone_proposal_grows, "a proposal of one node grows without waiting for leases") \
	X(late_holder_ignored, "a ring forms although a lease was granted since its proposal") \
	X(leaver_counted, "the lease of a member that has left hides that quorum is at stake") \
	X(grantor_given_up, "a node that waits for a lease is marked failed") \
	X(waiver_crossed, "a heartbeat that crossed a waiver restores the lease") \
	X(outsider_replaces, "an outsider is chosen before it has accepted all members") \
	X(lowers_alone, "a node refuses a member that another still needs for quorum") \
	X(slow_merge_withdrawn, "a node that wakes withdraws in the middle of a slow merge") \
	X(paused_leases_kept, "an outvoted node counts the leases from before its pause") \
	X(impatient, "a silent member is dropped after the short patience") \
	X(patient_alone, "a node waits for a silent member that the others have given up") \
	X(outages_add_up, "outages within the patience count as loss") \
	X(short_outages_add_up, "outages within totem.token count as loss") \
	X(long_lease_kept, "a lease stays long beside a new member with the short patience") \
	X(proposal_shortens_grant, "a grant ends early for a node that its holder has not met") \
	X(proposal_keeps_lease, "a lease stays long beside a proposed impatient node") \
	X(short_grant_held_long, "a lease of release 0.5.0 is held for the whole patience") \
	X(long_lease_asked_late, "a holder asks only after half of a long lease") \
	X(stalls_prolong_leases, "short pauses delay a cut-off node of a patient ring") \
	X(woken_held, "a patient ring holds down a node that wakes after it was dropped") \
	X(woken_held_again, "a woken node is held down while its merged ring is installed") \
	X(woken_leaves, "a woken node forms its own ring before it can be taken back") \
	X(crash_drops_member, "a patient ring drops a crashed daemon at once") \
	X(restart_drops_member, "a new daemon's first heartbeat costs its node the ring") \
	X(crashes_add_up, "each crash before a daemon rejoins begins a new patience") \
	X(held_too_briefly, "a node is back sooner than links with a long token come up") \
	X(classic_merges_early, "a new daemon merges at once with nodes without heartbeats") \
	X(newcomer_prevails, "a ring yields to a new daemon that has quorum alone") \
	X(deaf_node_believed, "nodes give up a node that they hear, on the word of a deaf one") \
	X(joiner_believed, "a member that gives up a joining node is given up for that") \
	X(newcomer_outvotes, "a new daemon that yields ends its rival's lease before they merge") \
	X(newcomers_flap, "two new daemons yield to each other again and again") \
	X(fenced_half_forgiven, "half of a ring, which keeps quorum, takes the rest back at once") \
	X(fenced_contender_spared, "beside a tie breaker a dropped node is back at once") \
	X(device_vote_doubted, "beside a quorum device a dropped node is back at once") \
	X(heavy_newcomer_claims, "a new daemon with most votes outvotes its peers") \
	X(awaited_refused, "nodes that wake refuse one for which the others wait") \
	X(rejoins_early, "a restarted daemon merges before its programs can be back") \
	X(late_path_dropped, "a path that returns just after the others costs a member") \
	X(first_quorum_is_second, "a node without quorum reports a split brain") \
	X(all_joins_wait, "every program waits out a long hold-down") \
	X(contender_held, "nodes that could have a quorum of their own are held down") \
	X(incumbent_ignored, "a ring begins to report quorum beside one that does") \
	X(never_yields, "two rings that hear each other both keep quorum") \
	X(rival_untold, "only the node that hears a second quorum yields") \
	X(old_release_outranked, "a ring with an older release is expected to yield") \
	X(quorum_taken_along, "a node that is left out takes a lowered quorum to outsiders") \
	X(hung_rival_prevails, "a ring yields to a node whose control thread hangs") \
	X(ended_ring_prevails, "a ring yields to a node that is still in the ring before") \
	X(handover_not_relayed, "a parked token is lost on a path that a rotating one avoids") \
	X(deaf_rival_prevails, "a ring yields to a node that hears nobody") \
	X(stale_member_heeded, "a node yields to a rival that a silent member once heard") \
	X(all_paths_needed, "a patient ring ends for a path that its token does not take") \
	X(indirect_for_good, "a new ring is tried over a path that the last one did without") \
	X(first_quorum_forms, "after an outage, the first nodes with the votes form a ring") \
	X(quorum_kept_waiting, "a returning node waits for absent ones, and a quorum for it") \
	X(joins_alone, "clients join groups on a node that is held down") \
	X(newcomer_unleased, "a restarted node is given no lease, and asks for none") \
	X(restart_told_by_number, "a restarted node is known only by a higher ring number") \
	X(late_heartbeat_counts, "an old heartbeat replaces a newer one") \
	X(abandoned_commit_awaited, "a member waits for a commit token that was given up") \
	X(needed_node_leaves, "a node that the quorum needs leaves when it misses frames") \
	X(held_despite_quorum, "a node stays out although the quorum needs it") \
	X(shrinks_below_quorum, "a ring without quorum forms while a quorum is being agreed") \
	X(tie_ignored, "the choice ignores which node wins a tie of votes") \
	X(gives_way_early, "with wait_for_all, a node gives way to a ring that has not formed") \
	X(waits_beside_quorum, "a node that waits for all takes a lossy path to a quorum") \
	X(missed_ring_outvotes, "a ring outvotes a member that has not installed it") \
	X(merging_holder_renewed, "an outvoted node regains its lease before all have merged") \
	X(withdrawal_crossed, "a node that has withdrawn acts on outdated rows") \
	X(unclaimed_counted, "an outsider's lease counts before the outsider knows that") \
	X(absent_node_excuses, "a node outside a set lowers the votes that the set needs") \
	X(joiner_waits_again, "a node that joins a quorum waits for all again midway") \
	X(dispute_lasts, "members keep disagreeing on the admission of an outsider") \
	X(offer_ignored, "a node without quorum refuses the quorum that needs it") \
	X(quorum_without_ring, "a node waits for a quorum whose nodes do not hear each other") \
	X(withdrawal_spreads, "a node gives quorum up because a peer withdraws for a moment") \
	X(waits_add_up, "the consensus timeout runs on through waits for several leases") \
	X(decision_undone, "the ring that a member has given way to is called off for it") \
	X(leaver_stays_waived, "a member that has given way backs no quorum before all agree") \
	X(claim_not_awaited, "a grantor does not wait for an outsider whose claim may be lost") \
	X(needed_node_quits_recovery, "a needed node leaves a recovery when it misses frames") \
	X(old_loss_counts, "loss from before its repair removes a node that all waited for") \
	X(silent_spare_trusted, "a member is refused for an outsider that does not answer") \
	X(outsiders_lowered, "outsiders are admitted lest they use our lowered quorum") \
	X(shared_loss_is_hole, "a frame that two members keep missing ends each ring") \
	X(second_side_refused, "outsiders are refused although they have the votes") \
	X(yielding_side_feared, "outsiders that yield are admitted in the place of a member") \
	X(yielding_side_kept_out, "outsiders that yield are refused for good") \
	X(yielding_side_held, "outsiders that yield are held down while a member admits them") \
	X(late_successor_dropped, "a patient node leaves as soon as it has missed frames") \
	X(outage_unnoticed, "a patient node that misses heartbeats too does not wait longer") \
	X(outage_presumed, "a patient node waits for a path that loses only frames") \
	X(pause_uses_up_stay, "a node that misses frames leaves as soon as it wakes") \
	X(lost_device_counted, "a node that is outvoted still counts on the device's vote") \
	X(outvoting_unnoticed, "a ring outvotes nobody until this node has counted its votes") \
	X(counted_midway, "quorum is lost while the reports of a new ring are still coming") \
	X(agreement_outlasts_ring, "a choice that was agreed before a smaller ring still counts") \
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
	CN_REPLICA_MUTANTS(X) CN_SERVICE_MUTANTS(X) \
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
	X(rdma_disconnect_is_crash, "the disconnect of a peer with a watcher counts as its end") \
	X(rdma_failure_suspects, "a failed connection raises a suspicion beside a detector") \
	X(rdma_attempt_unbounded, "an attempt to connect waits for a lost answer for ever") \
	X(rdma_removed_link_kept, "the poll thread only forgets a removed node's connection") \
	X(rdma_handshake_unbounded, "a bulk handshake waits for a lost word for ever") \
	X(rdma_bulk_outlives_main, "a bulk connection stays when its main one ends") \
	X(rdma_closes_undrained, "a queue pair is closed before its last receive") \
	X(rdma_own_queue_lost, "the buffers of a closed receive queue are not taken back") \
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
