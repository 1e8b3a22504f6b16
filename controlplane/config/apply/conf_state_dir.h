/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses a node's state directory, which neither a reboot nor a purge of the package corosync may
 * empty, and names the directories in which the node may have kept its state before.
 */
#ifndef CN_CONF_STATE_DIR_H
#define CN_CONF_STATE_DIR_H

#include "controlplane/config/apply/conf_job.h"

/** Sets state_dir, former_state_dirs, may_stay_in_former and corosync_state_dir.
 * @return 0; -ENOMEM. @role any */
CN_MUST_CHECK int cn_conf_state_dir_apply(struct cn_conf_job *j);

#endif
