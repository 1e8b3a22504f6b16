/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detects a patience that is unsafe with the host's sbd. With a disk, sbd fences a node by a
 * message on that disk. Without a disk, the other nodes only wait for the watchdog to reboot the
 * node, and a node that rejoins in time does not reboot.
 */
#ifndef CN_SBD_H
#define CN_SBD_H

#include "controlplane/config/conf.h"

/** What the log, `coronet doctor` and `coronet diagnose` say if both functions return true. */
#define CN_SBD_HAZARD                                                                           \
	"the patience is short, and sbd has no disk: a resource can run twice if its node is "  \
	"back before sbd reboots it. Write `patience: corosync` into the section totem on all " \
	"nodes, and reload"

/** @return true if a member is dropped sooner than on Corosync @role any */
bool cn_sbd_is_patience_short(const struct cn_conf *c);

/**
 * @param root prefix of /etc; "" except in tests
 * @return true if sbd is enabled without a disk; false if its settings cannot be read
 * @role any
 */
bool cn_sbd_is_watchdog_only(const char *root);

#endif
