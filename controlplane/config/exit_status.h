/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Exit statuses of the daemon. Init scripts and resource managers of Corosync know these numbers,
 * so they never change. Used by the configuration code, which chooses the status for a refused
 * file, and by coronetd.
 */
#ifndef CN_EXIT_STATUS_H
#define CN_EXIT_STATUS_H

/** How coronetd ends. */
enum cn_exit_status {
	CN_EXIT_OK = 0,         /**< configuration fine, or a clean end */
	CN_EXIT_USAGE = 1,      /**< wrong command line */
	CN_EXIT_LOGGING = 7,    /**< logging section wrong, or the log file cannot be opened */
	CN_EXIT_CONFIG = 8,     /**< grammar, totem, key file, system.priority */
	CN_EXIT_TRANSPORT = 15, /**< the transport could not be opened */
	CN_EXIT_STATE_DIR = 16, /**< state directory missing or not usable */
	CN_EXIT_PIDFILE = 17,   /**< the pid file cannot be written */
	CN_EXIT_LOCKED = 18,    /**< the pid file is locked by another instance */
	CN_EXIT_SERVICE = 20,   /**< an engine could not start */
	CN_EXIT_RINGID = 21,    /**< the ring id file cannot be read or written */
	CN_EXIT_MEMORY = 23,    /**< no memory for what a ring needs; Coronet's own */
	CN_EXIT_TOO_OLD = 24,   /**< the cluster has a daemon that is too old; Coronet's own */
	CN_EXIT_KILLED = 255,   /**< another node asked for our end */
};

#endif
