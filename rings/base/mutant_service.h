/* SPDX-License-Identifier: BSD-3-Clause */
/* The faults of mutant.h for the replicas' service and its clients. */
#ifndef CN_MUTANT_SERVICE_H
#define CN_MUTANT_SERVICE_H

/* clang-format off */
#define CN_SERVICE_MUTANTS(X) \
	X(service_begins_beside_old, "sessions begin beside a replica that does not know them") \
	X(service_begins_without_all, "sessions begin while a voter is away") \
	X(identities_any_resumes, "a client takes over the session of another identity") \
	X(identities_rename, "a session takes the name of another identity's session") \
	X(identities_begin_without_all, "identities begin while a voter is away") \
	X(upgrade_beside_old, "an upgrade is proposed beside a replica that refuses it") \
	X(upgrade_by_majority, "an upgrade's election does not wait for all voters' ranges") \
	X(upgrade_ignores_ranges, "the version is raised beyond a voter's range") \
	X(upgrade_plan_outdated, "a founder that was away raises the version unasked") \
	X(upgrade_feeds_old_followers, "a follower that knows no versions gets new writes") \
	X(version_of_program, "a write has the program's highest version, not the group's") \
	X(version_of_today_for_followers, "followers get old writes with the present version") \
	X(version_outside_range, "a replica goes on with a version that its program lacks") \
	X(version_joiner_needs_old_rules, "a new replica ends at old entries of its peers") \
	X(version_adds_unchecked, "a replica is added before it has checked its range") \
	X(spans_ignore_timers, "the hash of a span leaves the timers out") \
	X(spans_miss_the_replay, "a replica offers no sum where a peer's replay begins") \
	X(spans_majority_need_not_agree, "a replica is the odd one although all differ") \
	X(spans_never_ask, "under load no span has the sums of all peers") \
	X(spans_never_pending, "a new process counts for a stop before its replies are compared") \
	X(spans_odd_is_copy, "a replica whose replies differ counts for a stop") \
	X(follower_never_skips, "a follower with every write is trimmed for an election") \
	X(follower_skips_any_history, "a follower of another history skips to the snapshot") \
	X(service_unfenced, "entries of a replaced connection still count") \
	X(service_revives_session, "a session that has ended is begun again") \
	X(access_never_revokes, "a session outlasts its name in all access files") \
	X(access_keeps_readers, "a reader's connection outlasts its name in the access file") \
	X(access_serves_until_the_end, "a removed name is served until its session has ended") \
	X(access_stale_rules_revoke, "a replica with older rules ends another's session") \
	X(access_spares_absent, "a session without a connection outlasts its name") \
	X(access_spares_orphans, "only its owner revokes a session") \
	X(access_answer_to_stranger, "an ATTACH is answered to another identity's connection") \
	X(service_late_attach, "an earlier connection takes the session back") \
	X(service_late_resume, "a dead client takes the session from its successor") \
	X(service_late_creation, "a dead client brings back the name of an ended session") \
	X(service_sent_is_read, "replies are dropped once they are sent") \
	X(service_done_before_reply, "a request is done before its replies have come") \
	X(service_stale_query, "a query is answered without a read") \
	X(service_query_overtakes, "a query misses its client's earlier requests") \
	X(service_timer_twice, "each replica's entry for a timer counts") \
	X(service_no_stand_in, "only the sequencer fires timers") \
	X(service_follows_void, "followers get void entries as writes") \
	X(service_follows_uncommitted, "followers get all that is on the disk") \
	X(service_mirror_holds_log, "a stuck mirror keeps the program's snapshot") \
	X(service_client_waits, "a client stays with a replica that hangs") \
	X(failover_pong_after_goodbye, "a replica shows signs of life behind its GOODBYE") \
	X(failover_backlog_is_life, "a client notices a dead replica only behind its backlog") \
	X(failover_query_retried_for_ever, "a slow query goes from replica to replica") \
	X(failover_no_backoff, "clients retry an absent group at full speed") \
	X(failover_no_jitter, "clients that have failed together retry together") \
	X(failover_one_refusal_is_final, "one replica's refusal ends a client") \
	X(failover_any_group, "a client takes any group that has its key") \
	X(failover_position_is_index, "a follower goes on in another history") \
	X(load_applies_without_end, "a tick applies for as long as that takes") \
	X(load_admits_all, "requests enter the log faster than apply() takes them") \
	X(load_ignores_peers, "the fastest replica sets the pace, and the others fall behind") \
	X(load_yields_to_hung_peer, "a replica that lagged before it hung halves the rate") \
	X(load_first_takes_all, "a client waits until another's backlog is in the log") \
	X(load_program_takes_all, "a replica's own writes crowd its clients out") \
	X(load_ignores_replies, "requests are admitted although their replies will not fit") \
	X(load_ping_behind_calls, "a PING is not read while requests wait") \
	X(load_keeps_read_replies, "a session keeps the memory of replies that were read") \
	X(load_queries_first, "slow queries leave no time for other work") \
	X(load_queries_by_count, "a client's slow queries take the time of another's fast ones") \
	X(load_handshakes_last, "a slow poll does one step of a handshake") \
	X(load_crowd_expires, "sessions expire while their clients queue to fail over") \
	X(load_crowd_unforeseen, "a crowd gets more time only once its first sessions are back") \
	X(load_restart_renews, "an outage of its replica renews a dead client's session") \
	X(load_no_renewal, "the absences of a live client's replica add up") \
	X(load_refusal_attracts, "a replica that refuses clients looks idle to a balancer") \
	X(service_stuck_serves, "a replica that is cut off without knowing keeps its clients") \
	X(service_orphans_stay, "only its owner ends a session") \
	X(service_restore_resets_silence, "a snapshot gives a dead client a new timeout") \
	X(service_timer_spins, "a timer is awaited by a group's time that stands still") \
	X(service_outage_counts, "the group's outage counts as the client's silence")
/* clang-format on */

#endif
