/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files of this folder call in each other; run.h names their jobs. */
#ifndef CN_SIM_DURABLE_PARTS_H
#define CN_SIM_DURABLE_PARTS_H

#include "tests/sim/durable/run.h"
#include "tests/sim/seeds.h"

/* run.c */
/** Runs one seed, adds to marks[N_MARKS], and reports the violations. */
void cn_durable_run(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret);
/** The process gets a turn at that time, or sooner. */
void process_wake(struct slot *s, cn_ns at);
/** Ends the process, if there is one; the next starts some time later. */
void process_end(struct slot *s, bool power_failure);
/** Writes a line of the transcript. */
void note(const struct slot *s, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* link.c */
/** Joins, or notices that the daemon is gone. */
void link_keep(struct slot *s);
/** Ends the membership, and drops its unread events. */
void link_drop(struct slot *s);
/** Hands the replica some of its events. @return whether more are waiting */
bool link_poll(struct slot *s);
bool link_send(void *env, const void *head, size_t head_len, const void *body, size_t len);
/** Sends what a command of the operator would. @return as link_send() */
bool link_send_request(struct slot *s, const struct cn_durable_request *request);
void link_publish(void *env, const void *record, size_t len);
bool link_is_member(const struct slot *s);
/** Counts the replica's record, if it is new. */
void link_note_record(struct slot *s);
void link_push_datagram(struct slot *s, struct coronet_member sender, const void *data, size_t len);
/** Queues a report, or with node 0 the one that the node remembers. */
void link_push_report(struct slot *s, struct coronet_member sender, const void *data, size_t len);

/* datagrams.c */
/** The longest datagram of this replica in its node's ring, or 0. */
size_t datagrams_of_ring(const struct slot *s);
size_t datagrams_max(void *env);
bool datagrams_are_hot(void *env);
bool datagrams_send(void *env, const struct cn_durable_packet *p);
void datagrams_flush(void *env);
/** Stalls the ring, fails a minority, and has the others write. */
void datagrams_try_majority(void);

/* reports.c */
/** Sends the replica's report, if one is due. */
void reports_send(struct slot *s);
bool reports_is_one(const void *data, size_t len);
void reports_deliver(struct slot *s, struct coronet_member sender, const uint8_t *data, size_t len);
/** Precedes a view. */
void reports_recall(struct slot *s);
/** The answer of `coronet ok-to-stop`, by the reports since that time. */
bool reports_allow_stop(const struct slot *victim, cn_ns since);

/* ending.c */
/** Runs on after the faults, and judges. */
void ending_run(void);
/** Runs until all live replicas agree. @return false if they are too few */
bool ending_settle(void);
/** Brings all replicas back, by a recovery if need be. @return false after a violation */
bool ending_settle_all(void);
/** Counts starts and failed requests; damage that was hidden so far adds to them. */
uint64_t ending_n_incidents(void);
bool ending_is_live(const struct slot *s);
/** Lets time pass [token timeouts]. */
void ending_wait(uint32_t tokens);

/* operator.c */
/** Runs `coronet replica recover` on the best directory. */
void operator_recover(void);
/** Has every replica write. @return whether one is acknowledged in time [token timeouts] */
bool operator_sees_writes(uint32_t tokens);
/** Hangs some disks, and stops a replica if `coronet ok-to-stop` agrees. */
void operator_stop_one(void);

/* disk.c */
/** Makes the directory one that begins a new group. */
void disk_create(struct slot *s, uint64_t id);
/** Notes in the directory of a stopped replica that its replies and its state have differed. */
void disk_mark_differing(struct slot *s);
/** Recovers a stopped replica; the power may fail in between. @return whether it is done */
bool disk_recover(struct slot *s);
/** @return as cn_store_open() */
int disk_open(struct slot *s);
void disk_close(struct slot *s, bool power_failure);
void disk_submit(void *env, struct cn_store_request *request);
struct cn_formatted *disk_format_ahead(void *env, const void *entries, size_t len);
/** Hands the replica its completions. */
void disk_poll(struct slot *s);
/** Whether this replica's disk has ever had that entry, or a later one. */
bool disk_has_reached(uint32_t id, uint64_t epoch, uint64_t index);
bool disk_majority_has(const struct cn_voters *voters, uint64_t epoch, uint64_t index);

/* program.c */
/** Starts the program, and fills in its part of the settings. */
void program_start(struct slot *s, struct coronet_replica_config *config);
/** Writes, reads or saves its state, if it likes. */
void program_act(struct slot *s);
void program_write(struct slot *s);
/** Checks that a new epoch continues all that earlier ones have committed. */
void program_check_epoch(struct slot *s);
/** A loss was reported: only the writes from this epoch on are compared. */
void program_restart_history(uint64_t epoch);
/** The state that the history begins with at this slot. */
struct state program_initial(const struct slot *s);

/* service.c, if has_service */
void service_begin(void);
void service_configure(const struct slot *s, struct coronet_replica_config *config);
void service_start(struct slot *s);
/** Until then the process is in a callback or a handshake. */
cn_ns service_busy_until(const struct slot *s);
void service_stop(struct slot *s, bool power_failure);
cn_ns service_step(struct slot *s);
/** Applies a write that is not plain. @return its place in run.writes, if this is the first time */
uint32_t service_apply(struct slot *s, const struct coronet_write *w, bool is_first);
/** Saves the sessions beside the program's own state. */
void service_save(struct slot *s);
/** Lets the clients finish and die, once all replicas work. */
void service_end(void);
void service_close(void);

/* subscribers.c, if has_service */
/** Publishes the results of a write. */
void subscribers_publish(struct slot *s, const struct coronet_write *w);
/** The program has a state that it has not computed. */
void subscribers_note_load(struct slot *s);

/* upgrade.c, if has_service */
void upgrade_begin(uint64_t seed);
void upgrade_configure(const struct slot *s, struct coronet_replica_config *config);
void upgrade_start(struct slot *s);
/** Checks a write's version. @return the rules that the program applies it with */
uint64_t upgrade_rules(const struct slot *s, const struct coronet_write *w);
/** @return the delay that the program's rules give this write's timer */
cn_ns upgrade_timer_delay(const struct slot *s, const struct coronet_write *w, cn_ns delay);
/** Whether a replica with other rules may have met no majority to be compared with. */
bool upgrade_may_fire_wrongly(void);
void upgrade_note_answer(struct slot *s, uint64_t epoch);
/** Checks that a verdict on the replies has a cause. */
void upgrade_watch(const struct slot *s);
/** @return whether the replica has ended with CORONET_REASON_VERSION for a cause */
bool upgrade_excuses(const struct slot *s);
/** Completes the upgrade, or tries one without a version, once all replicas work. */
void upgrade_end(void);

/* faulty.c */
void faulty_begin(uint64_t seed);
/** Whether replies have stray bytes. */
bool faulty_has_strays(void);
/** @return what the program adds to this write's reply; 0 if it is sound */
uint64_t faulty_word(struct slot *s, const struct coronet_write *w);
/** Checks that a barred replica is faulty. */
void faulty_watch(const struct slot *s);
/** Tries the guards once all replicas work, and leaves them so. @return false after a violation */
bool faulty_end(void);

/* record.c */

/** A node has this report. */
void record_note(const struct cn_replica_report *r);
/** The host's is_recorded(). */
bool record_exists(void *env);
/** Starts all founders without their storage, if the group is recorded. Nothing may follow. */
void record_try(void);

/* shortages.c */
/** Plays shortages that pass, if the run allows it. Nothing may follow. */
void shortages_try(void);

/* small_disks.c */
/** Gives each replica a large snapshot, and no retention. @return false if the run rules that out
 */
bool small_disks_grow_snapshots(void);
/** Refills a replica beside disks that are too small, if the run allows it. Nothing may follow. */
void small_disks_try(void);

/* admin.c */
void admin_begin(void);
/** Checks a set that this replica offers. */
void admin_check(const struct slot *s, const struct cn_durable_new_voters *offer);

/* hand_over.c */
/** Has an administrator choose sequencers amid the faults, in some runs. */
void hand_over_begin(void);
/** Chooses a sequencer in those runs, once all replicas work. */
void hand_over_try(void);

/* compare.c */
void compare_begin(void);
/** The program's digest(). */
bool compare_digest(void *context, uint64_t part, uint64_t *digest, uint64_t *next);
/** This replica has read an ordered message. */
void compare_message(const struct slot *s, const void *data, size_t len);
/** Plants a difference among replicas that all agree. */
void compare_end(void);

/* strikes.c */
void strikes_begin(void);
/** This is a bad moment for a fault, so one may follow at once. */
void strikes_aim(struct slot *s, uint32_t one_in);
/** The process of this incarnation is asked for entries. */
void strikes_aim_at_donor(uint64_t incarnation);

#endif
