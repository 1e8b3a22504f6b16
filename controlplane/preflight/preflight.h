/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last step of reading a configuration: what the engines, the log and the state directory
 * would refuse at the start. The start, `coronetd -t`, a reload, `coronet conf check` and
 * `coronet doctor` all run it as cn_conf_env.check. It creates and locks nothing.
 */
#ifndef CN_PREFLIGHT_H
#define CN_PREFLIGHT_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Checks the quorum section, and the paths of the log files and of the state directory.
 *
 * @param j a configuration that was applied without errors
 * @return 0 (also with errors appended), -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_preflight_check(const struct cn_conf_job *j);

/**
 * Loads the module of the configured transport, if it has one, then runs cn_preflight_check(). A
 * module that cannot be loaded is an error, or a warning if dpdk.fallback covers it.
 *
 * @return as cn_preflight_check()
 * @role control
 */
CN_MUST_CHECK int cn_preflight_start(const struct cn_conf_job *j);

/**
 * As cn_preflight_start(), for an embedded node, which opens no log file.
 *
 * @return as cn_preflight_check()
 * @role control
 */
CN_MUST_CHECK int cn_preflight_embedded(const struct cn_conf_job *j);

/**
 * As cn_preflight_check(), without the log files.
 *
 * @return as cn_preflight_check()
 * @role control
 */
CN_MUST_CHECK int cn_preflight_without_log(const struct cn_conf_job *j);

/**
 * Checks only the quorum section, which does not depend on this host.
 *
 * @return as cn_preflight_check()
 * @role control
 */
CN_MUST_CHECK int cn_preflight_quorum(const struct cn_conf_job *j);

/**
 * For `coronetd -t`: checks an existing state directory and its files, which the start opens
 * whether or not the configuration names the directory.
 *
 * @param errbuf [errlen] the path and the cause, unless the result is CN_EXIT_OK
 * @return the status that the start would end with
 * @role control
 */
enum cn_exit_status cn_preflight_state(
	const struct cn_conf *c, const struct cn_conf_tree *t, char *errbuf, size_t errlen);

#endif
