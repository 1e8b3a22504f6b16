/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The settings of the control loop. They stand apart from control.h, so that the files which the
 * loop calls do not depend on the loop's own interface.
 */
#ifndef CN_CONTROL_CONF_H
#define CN_CONTROL_CONF_H

#include "controlplane/config/conf.h"
#include "controlplane/config/conf_env.h"

#include <stdbool.h>

/** What the loop is built from. Pointers outlive it. */
struct cn_control_conf {
	const struct cn_conf *conf;
	const struct cn_conf_tree *tree; /**< what conf was made of */
	const struct cn_conf_env *env;   /**< the host that it was made for */
	const char *runtime_dir;         /**< directory of the clients' socket */
	const char *engine_dir;
	const char *version; /**< text for the status page */
	bool exact_bind;     /**< the local node was named */
};

#endif
