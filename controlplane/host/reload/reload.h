/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Changes the configuration of a running daemon: reads the file again, and applies the keys that
 * clients set at run time. It owns the configuration in effect from the first change on, and
 * reaches the planes only through struct cn_reload_ops.
 */
#ifndef CN_RELOAD_H
#define CN_RELOAD_H

#include "controlplane/config/conf.h"
#include "controlplane/engines/map.h"
#include "controlplane/host/reload/resolver.h"
#include "rings/base/limits.h"
#include "rings/base/ratelimit.h"

/** Most keys set at run time whose values are not used; older ones are forgotten. */
#define CN_RELOAD_REFUSED 16u

/** What a reload asks of the daemon. */
struct cn_reload_ops {
	/**
	 * Puts a configuration into effect in both planes. The one before is freed afterwards.
	 *
	 * @param warn log it if totem.window_size cannot be reached before a restart
	 */
	void (*apply)(void *env, const struct cn_conf *conf, bool warn);
	/** The keys are the file's again: publishes those that only the planes know. */
	void (*keys_renewed)(void *env);
	/** Whether this node is in the ring. It is called only with votequorum. */
	bool (*is_member)(void *env, uint32_t node);
	/**
	 * Begins to change to the encryption key of a file that is about to be applied; may be
	 * NULL.
	 *
	 * @return 0; -errno: errbuf says why, and the reload is refused
	 */
	int (*rekey)(void *env, const struct cn_conf *conf, const struct cn_conf_tree *tree,
		char *errbuf, size_t errlen);
};

/** What reloads work with. Pointers outlive them. */
struct cn_reload_conf {
	const struct cn_conf *conf;      /**< of the start */
	const struct cn_conf_tree *tree; /**< what conf was made of */
	struct cn_map *keys;
	struct cn_resolver_conf resolver;
	const struct cn_reload_ops *ops;
	void *env;
};

/** State of reloads. */
struct cn_reload {
	struct cn_reload_conf conf; /**< its conf and tree are those in effect */
	struct cn_resolver resolver;
	uint64_t
		file_digest; /**< cn_conf_digest_file() of the file that was last put into effect */
	bool started;        /**< the planes exist: keys that are set take effect */
	bool busy;           /**< keys are changing because of a reload */
	bool log_is_old; /**< the log could not use its new settings: the next reload tries again */
	struct cn_ratelimit key_log_limit; /**< of the lines about keys set at run time */
	uint32_t n_refused;
	/** [n_refused] keys whose values are not used, the oldest first */
	char refused[CN_RELOAD_REFUSED][CN_MAP_KEY_MAX + 1];
	struct cn_conf own_conf; /**< in effect since the last change, if there was one */
	struct cn_conf_tree own_tree;
};

/**
 * Tracks the keys that act at run time.
 *
 * @param c zeroed; to be ended with cn_reload_fini() whatever the result
 * @return 0; -errno
 * @role control, at start
 */
CN_MUST_CHECK int cn_reload_init(struct cn_reload *c, const struct cn_reload_conf *conf);

/** The planes exist: keys that are set from now on take effect. @role control, at start */
void cn_reload_start(struct cn_reload *c);

/** Frees what reloads have allocated. The planes are closed. @role control */
void cn_reload_fini(struct cn_reload *c);

/**
 * Reads the configuration file again, with the latest names, and checks whether it can be put into
 * effect.
 *
 * @param ret_text    [cap] the first error, with file and line
 * @param ret_removed [CN_NODES_MAX] the nodes that a valid file no longer lists
 * @return 0; -EINVAL, -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_reload_check(struct cn_reload *c, char *ret_text, size_t cap,
	uint32_t *ret_removed, uint32_t *ret_n_removed);

/** Reads the file and puts it into effect; see `reload` of struct cn_manage. @role control */
void cn_reload_run(struct cn_reload *c, cn_manage_reloaded fn, void *arg, uint64_t id);

/** A requested reload does not happen: sets the keys that say so, and why. @role control */
void cn_reload_failed(struct cn_reload *c, const char *why);

/** Logs how many key changes were not logged singly. To be called once a second. @role control */
void cn_reload_poll(struct cn_reload *c);

#endif
