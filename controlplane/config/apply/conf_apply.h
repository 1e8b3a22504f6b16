/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From the tree to plain values: the last step of reading a configuration. Called by coronetd at
 * start and at a reload, and by `coronet conf`. Logs nothing and ends nothing: findings are in the
 * list.
 */
#ifndef CN_CONF_APPLY_H
#define CN_CONF_APPLY_H

#include "controlplane/config/conf.h"
#include "controlplane/config/resolve/conf_env.h"
#include "controlplane/config/schema/schema.h"

/** Default file. */
#define CN_CONF_FILE "/etc/corosync/corosync.conf"

/**
 * Turns a tree into a configuration and checks what the schema cannot: what depends on several keys
 * or on this host.
 *
 * @param t   sealed tree, without errors of cn_schema_check()
 * @param e   this host
 * @param d   errors and warnings are appended here
 * @param ret zeroed or uninitialised memory; filled on success, then the caller ends it with
 *            cn_conf_fini(); zeroed otherwise
 * @return 0; -EINVAL: at least one error was appended; -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_apply(const struct cn_conf_tree *t, const struct cn_conf_env *e,
	struct cn_conf_diags *d, struct cn_conf *ret);

/**
 * Reads a file: parses it, checks it against the schema, applies it, and runs e->check.
 *
 * @param path file
 * @param e    this host
 * @param d    errors and warnings are appended here
 * @param t    initialised, empty tree; holds what was written, also after an error
 * @param ret  as for cn_conf_apply()
 * @return 0; -EINVAL: at least one error was appended, cn_conf_diag_exit_status() says how the
 *         daemon ends; -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_load(const char *path, const struct cn_conf_env *e,
	struct cn_conf_diags *d, struct cn_conf_tree *t, struct cn_conf *ret);

/** All that cn_conf_load() works with. A zeroed one is empty. */
struct cn_conf_loaded {
	struct cn_conf_env env;
	struct cn_conf_diags diags;
	struct cn_conf_tree tree;
	struct cn_conf conf;
};

/** Frees its members, however far the load has come. @role any */
void cn_conf_loaded_fini(struct cn_conf_loaded *l);

#endif
