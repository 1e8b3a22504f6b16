/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The settings of the control loop. They stand apart from control.h, so that the files which the
 * loop calls do not depend on the loop's own interface.
 */
#ifndef CN_CONTROL_CONF_H
#define CN_CONTROL_CONF_H

#include "controlplane/config/conf.h"
#include "controlplane/config/resolve/conf_env.h"
#include "rings/base/time.h"

#include <stdbool.h>

/** In place of a descriptor on cn_control_guest.request_fd: leave the cluster. */
#define CN_CONTROL_REQUEST_STOP (-1)

/**
 * What replaces signals and the poll thread when the node runs inside an application. Such a node
 * changes nothing of its process.
 */
struct cn_control_guest {
	/** A non-blocking pipe of ints: a client's connected socket, or CN_CONTROL_REQUEST_STOP. */
	int request_fd;
	const cn_ns *polled_at; /**< the data plane's last step, or CN_NEVER; atomic */
	const char *watcher;    /**< path of coronet-watch; NULL: start no process */
};

/** What the loop is built from. Pointers outlive it. */
struct cn_control_conf {
	const struct cn_conf *conf;
	const struct cn_conf_tree *tree; /**< what conf was made of */
	const struct cn_conf_env *env;   /**< the host that it was made for */
	const char *runtime_dir;         /**< of the clients' socket; NULL: there is none */
	const char *engine_dir;
	const char *version; /**< text for the status page */
	bool exact_bind;     /**< the local node was named */
	/** The previous daemon did not shut down cleanly. */
	bool follows_crash;
	bool (*await_device)(const char *missing); /**< as in struct cn_uplink_want */
	const struct cn_control_guest *guest;      /**< NULL: the process is the daemon */
};

#endif
