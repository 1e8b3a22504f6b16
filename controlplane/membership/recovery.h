/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * RECOVERY: the new ring runs, but only to bring all transitional members to the same set of old
 * frames. The ordering core does the ordering; this file decides what it sends and when recovery is
 * complete.
 */
#ifndef CN_RECOVERY_H
#define CN_RECOVERY_H

#include "controlplane/membership/memb_state.h"

/** What recovery's ordering core calls; env is the struct cn_memb. */
extern const struct cn_totem_ops cn_recovery_ops;

/**
 * Enters RECOVERY with the complete commit token in m->in.
 *
 * @return CN_OK; CN_DROP_NOBUF: no memory for the new ring, the state is unchanged and the token's
 * next repetition tries again
 * @role control
 * @source Corosync, "enter RECOVERY"
 */
CN_MUST_CHECK enum cn_verdict cn_recovery_enter(struct cn_memb *m);

/** Settings of recovery's ordering core. @return nothing. @role any */
void cn_recovery_conf(const struct cn_memb_conf *conf, struct cn_totem_conf *ret);

/** Handlers. @return CN_OK, or why the frame was dropped. @role control */
enum cn_verdict cn_recovery_token(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_mcast(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_hold_cancel(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_commit_token(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_join(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_time(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_persisted(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_suspect(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_iface(struct cn_memb *m, const struct cn_memb_event *ev);
enum cn_verdict cn_recovery_leave(struct cn_memb *m, const struct cn_memb_event *ev);

/** Gives the recovery up, and enters GATHER for this cause. a: a node id or 0. @role control */
void cn_recovery_interrupt(struct cn_memb *m, enum cn_memb_cause cause, uint32_t a);

#endif
