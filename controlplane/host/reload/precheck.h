/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The pre-check of a reload: every member is asked whether its own file can be put into effect, so
 * that a bad file on one node changes nothing anywhere. That works where all members have announced
 * it; beside others a reload goes out unchecked, as with Corosync.
 */
#ifndef CN_PRECHECK_H
#define CN_PRECHECK_H

#include "controlplane/engines/loader.h"
#include "controlplane/host/reload/precheck_proto.h"
#include "controlplane/host/reload/reload.h"
#include "dataplane/totem/ring.h"

/** Most callers that wait for a pre-check: the cfg engine and signals. */
#define CN_PRECHECK_CALLERS 4u

/** Most refusals whose reasons are kept. */
#define CN_PRECHECK_REASONS 16u

/** Who waits for the result of a pre-check. */
struct cn_precheck_caller {
	cn_manage_agreed fn;
	void *arg;
};

/** What pre-checks work with. Pointers outlive them. */
struct cn_precheck_conf {
	struct cn_reload *reload;
	uint32_t me; /**< own node id */
	/** Sends an ordered message to all members. False: the queue is full. */
	bool (*send)(void *env, const struct cn_loader_msg *m);
	void *env;
};

/** The ring whose members are asked. */
struct cn_precheck_ring {
	const struct cn_limits *limits; /**< window_size 0: the synchronisation still runs */
	const uint32_t *members;        /**< [n_members] */
	uint32_t n_members;
};

/** State of pre-checks. */
struct cn_precheck {
	struct cn_precheck_conf conf;
	uint32_t n_callers;
	struct cn_precheck_caller
		callers[CN_PRECHECK_CALLERS]; /**< [n_callers]; the first is served */
	struct cn_agree question;             /**< for the first */
	cn_ns tick_at;    /**< when to send the next tick; CN_NEVER: none is due */
	uint32_t n_ticks; /**< that have come back */
	uint32_t n_reasons;
	struct {
		uint32_t node;
		char text[CN_AGREE_TEXT];
	} reason[CN_PRECHECK_REASONS]; /**< [n_reasons] of members that have refused */
};

/** Makes the state, with no pre-check running. @role control */
void cn_precheck_init(struct cn_precheck *c, const struct cn_precheck_conf *conf);

/** Asks the members whether a reload is possible; a later cn_precheck_poll() calls fn. @role
 * control */
void cn_precheck_ask(struct cn_precheck *c, cn_manage_agreed fn, void *arg);

/** Asks the members, and reloads on all of them if they agree. Logs a failure. @role control */
void cn_precheck_signal(struct cn_precheck *c);

/** Starts a pre-check that is due, and ends one that is complete or late. @return true if it did.
 * @role control */
bool cn_precheck_poll(struct cn_precheck *c, const struct cn_precheck_ring *ring, cn_ns now);

/** Handles a member's question or answer. @return CN_OK, or why it is dropped. @role control */
enum cn_verdict cn_precheck_message(struct cn_precheck *c, const struct cn_svc_msg *m);

/** The ring changes: a pre-check that runs starts again. @role control */
void cn_precheck_change(struct cn_precheck *c);

#endif
