/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the resolver for all names of a configuration file, on a thread of its own, so that nobody
 * waits however long it takes.
 */
#ifndef CN_CONF_LEARN_H
#define CN_CONF_LEARN_H

#include "controlplane/config/resolve/conf_env.h"

struct cn_conf_learn;

/**
 * Begins to learn what the resolver says now.
 *
 * @param file the file; errors in it are reported by whoever reads it
 * @param like has the local node's id
 * @param ret  to be ended with cn_conf_learn_end()
 * @return 0; -errno: there is no thread, or no memory
 * @role control
 */
CN_MUST_CHECK int cn_conf_learn_begin(
	const char *file, const struct cn_conf_env *like, struct cn_conf_learn **ret);

/** Readable once all is learned. @return a descriptor, still l's. @role control */
int cn_conf_learn_fd(const struct cn_conf_learn *l);

/** @return whether all is learned. Never blocks. @role control */
bool cn_conf_learn_done(struct cn_conf_learn *l);

/**
 * Ends it, done or not; a thread that is still asking ends by itself.
 *
 * @param l     NULL is fine: nothing was learned
 * @param names what was known before; updated
 * @return 0; -ETIMEDOUT: not all was learned; names is unchanged
 * @role control; never blocks
 */
int cn_conf_learn_end(struct cn_conf_learn *l, struct cn_conf_names *names);

#endif
