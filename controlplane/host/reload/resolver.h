/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Resolves the names of the configuration file, for a reload; part of the control loop
 * (control_internal.h), which alone includes it. A thread of its own asks the resolver, so the loop
 * continues however long that takes.
 */
#ifndef CN_RESOLVER_H
#define CN_RESOLVER_H

#include "controlplane/config/conf_learn.h"
#include "controlplane/engines/manage.h"
#include "controlplane/host/control.h"
#include "rings/base/time.h"

/** What waits for the names of the configuration file. */
struct cn_control_wish {
	/** Called once they are resolved, or not to be had; see cn_control_names_latest(). */
	void (*fn)(struct cn_control *c, const struct cn_control_wish *w);
	uint32_t node;               /**< a question's: who asks */
	uint64_t id;                 /**< the question's or the reload's */
	cn_manage_reloaded reloaded; /**< a reload's; NULL: a question */
	void *arg;                   /**< of that */
	cn_ns until;                 /**< how long it waits; set by cn_control_names_want() */
};

/** Most that wait; further ones are refused. */
#define CN_CONTROL_WISHES 64u

/** What the resolver says of the names of the configuration file. */
struct cn_control_names {
	struct cn_conf_names known; /**< since the last reload, if there was one */
	struct cn_conf_names fresh; /**< those, updated by later answers; empty: none since */
	cn_ns fresh_until;          /**< until then a reload uses them without asking again */
	/** The one question that runs; NULL: none. It runs until it is answered, even if nobody
	 * waits for it any longer. */
	struct cn_conf_learn *learn;
	cn_ns at; /**< when something is to be done; CN_NEVER: nothing */
	uint32_t n_wishes;
	uint32_t n_asked; /**< how many of them waited when that question began */
	struct cn_control_wish wishes[CN_CONTROL_WISHES]; /**< [n_wishes] */
};

/** @return names for the configuration in effect, of the last reload or the start. @role control */
struct cn_conf_names *cn_control_names_known(struct cn_control *c);
/** @return whether the resolver was asked a moment ago, for a member's question. @role control */
bool cn_control_names_fresh(const struct cn_control *c);
/** @return names for a file that is read now. @role control */
struct cn_conf_names *cn_control_names_latest(struct cn_control *c);
/** A file that was read with the latest names is in effect. @role control */
void cn_control_names_keep(struct cn_control *c);
/** Asks the resolver for the names in the file; then w->fn is called, by a later turn of the loop.
 * @return false: too much waits already. @role control */
CN_MUST_CHECK bool cn_control_names_want(struct cn_control *c, const struct cn_control_wish *w);
/** names.at has come. @role control */
void cn_control_names_on_time(struct cn_control *c);
/** Forgets names and wishes. @role control */
void cn_control_names_fini(struct cn_control *c);

#endif
