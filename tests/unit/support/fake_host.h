/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A host that does not exist, for tests of the configuration: named "vm", with the addresses
 * 127.0.0.1, ::1 and 10.1.1.9, a few names and users, every transport built in. Needs no network.
 */
#ifndef CN_FAKE_HOST_H
#define CN_FAKE_HOST_H

#include "controlplane/config/resolve/conf_env.h"

/**
 * Fills a host description. Static; nothing to free.
 *
 * @param e memory of the caller
 * @return nothing
 * @role any
 */
void cn_fake_host(struct cn_conf_env *e);

#endif
