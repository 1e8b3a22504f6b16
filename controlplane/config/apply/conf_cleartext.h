/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Refuses a file that asks for encryption and would still send in the clear. Turning encryption on
 * for it would split the ring, because Corosync and running nodes read that file as clear.
 */
#ifndef CN_CONF_CLEARTEXT_H
#define CN_CONF_CLEARTEXT_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Appends an error for a line that asks for encryption in vain, with the lines to write.
 *
 * @param j its cipher and hash are both valid for its transport, and secauth is applied
 * @role any
 */
void cn_conf_cleartext_check(const struct cn_conf_job *j);

/**
 * @return the line that a transport without encryption needs for it, followed by ", "; or ""
 * @role any
 */
const char *cn_conf_cleartext_transport_remedy(const struct cn_conf *c);

#endif
