/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the configuration file of a running daemon again: what would be in effect, and whether the
 * daemon can continue with it. Called by the reload; applies nothing.
 */
#ifndef CN_CONF_RELOAD_H
#define CN_CONF_RELOAD_H

#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_diff.h"

/** What runs. */
struct cn_conf_running {
	const char *file;
	const struct cn_conf_tree *tree; /**< what is in effect, sealed */
	const struct cn_conf *conf;      /**< the values of that */
};

/** What was read. */
struct cn_conf_reload {
	struct cn_conf_tree written; /**< the file */
	struct cn_conf_tree tree;    /**< the file, with old values of keys that act at a restart */
	struct cn_conf conf;         /**< the values of `tree`: these are put into effect */
	struct cn_conf_changes changes; /**< from what is in effect to what is written */
};

/**
 * Reads the file and compares.
 *
 * @param run what runs; its tree outlives the result
 * @param e   this host, as it is now
 * @param d   errors and warnings are appended here
 * @param ret uninitialised memory; filled on success, then the caller ends it with
 *            cn_conf_reload_fini()
 * @return 0; -EINVAL: at least one error was appended: the file is wrong, or a node that stays has
 *         another address; -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_conf_reload_read(const struct cn_conf_running *run,
	const struct cn_conf_env *e, struct cn_conf_diags *d, struct cn_conf_reload *ret);

/**
 * Computes the effect of one key that is set at run time.
 *
 * @param run  what runs; its tree outlives the result
 * @param e    this host, as it is now
 * @param key  [2] a key that acts at run time, and its value; NULL: it is gone
 * @param d    errors and warnings are appended here
 * @param ret  as for cn_conf_reload_read(); nothing is `written`
 * @return 0; -EINVAL: at least one error was appended; -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_conf_reload_key(const struct cn_conf_running *run, const struct cn_conf_env *e,
	const char *const key[2], struct cn_conf_diags *d, struct cn_conf_reload *ret);

/** Frees it. @return nothing. @role control */
void cn_conf_reload_fini(struct cn_conf_reload *r);

#endif
