/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Resolves the host names of the configuration file for a reload. A thread of its own asks the
 * system's resolver, so the control loop continues however long that takes.
 */
#ifndef CN_RESOLVER_H
#define CN_RESOLVER_H

#include "controlplane/config/resolve/conf_learn.h"
#include "controlplane/engines/manage.h"
#include "rings/base/time.h"

/** A reload, or a member's pre-check, that waits for the names. */
struct cn_resolver_request {
	/** Called once they are resolved or have timed out; see cn_resolver_latest(). */
	void (*fn)(const struct cn_resolver_request *w);
	void *owner;                 /**< for fn */
	uint32_t node;               /**< pre-check: the member that asks */
	uint64_t id;                 /**< of the pre-check or the reload */
	cn_manage_reloaded reloaded; /**< reload: who gets the result; NULL: a pre-check */
	void *arg;                   /**< for reloaded */
	cn_ns until;                 /**< timeout; set by cn_resolver_request() */
};

/** Most requests that wait; further ones are refused. */
#define CN_RESOLVER_REQUESTS 64u

/** What a resolver works with. Pointers outlive it. */
struct cn_resolver_conf {
	const char *file;               /**< path of the configuration file */
	const struct cn_conf_env *host; /**< has the names that were resolved at the start */
	const cn_ns *now;               /**< the time of the loop's running turn */
	int epfd;                       /**< the loop's */
	uint32_t tag; /**< epoll data of the event that calls for cn_resolver_on_time() */
};

/** The names that are known, and the requests that wait for new ones. */
struct cn_resolver {
	struct cn_resolver_conf conf;
	struct cn_conf_names known; /**< since the last reload, if there was one */
	struct cn_conf_names fresh; /**< those, updated by later answers; empty: none since */
	cn_ns fresh_until;          /**< until then a reload uses them without asking again */
	/** The one lookup that runs; NULL: none. It runs until it is answered, even if no request
	 * waits for it any longer. */
	struct cn_conf_learn *learn;
	cn_ns at; /**< when cn_resolver_on_time() is due; CN_NEVER: it is not */
	uint32_t n_requests;
	uint32_t n_asked; /**< how many of them waited when that lookup began */
	struct cn_resolver_request requests[CN_RESOLVER_REQUESTS]; /**< [n_requests] */
};

/** Makes a resolver without requests. @role control */
void cn_resolver_init(struct cn_resolver *n, const struct cn_resolver_conf *conf);
/** Forgets names and requests; a zeroed resolver is fine. @role control */
void cn_resolver_fini(struct cn_resolver *n);

/** @return names for the configuration in effect, of the last reload or the start. @role control */
struct cn_conf_names *cn_resolver_known(struct cn_resolver *n);
/** @return whether the names were resolved a moment ago, for a pre-check. @role control */
bool cn_resolver_fresh(const struct cn_resolver *n);
/** @return names for a file that is read now. @role control */
struct cn_conf_names *cn_resolver_latest(struct cn_resolver *n);
/** A file that was read with the latest names is in effect. @role control */
void cn_resolver_keep(struct cn_resolver *n);

/**
 * Resolves the names in the file; a later turn of the loop calls w->fn.
 *
 * @return false: too many requests wait already
 * @role control
 */
CN_MUST_CHECK bool cn_resolver_request(struct cn_resolver *n, const struct cn_resolver_request *w);

/** To be called when n->at has come, or the epoll event. @role control */
void cn_resolver_on_time(struct cn_resolver *n);

#endif
