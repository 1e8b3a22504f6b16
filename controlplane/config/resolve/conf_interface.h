/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of the interface that has an address of this host, for `coronet doctor` and the status.
 */
#ifndef CN_CONF_INTERFACE_H
#define CN_CONF_INTERFACE_H

#include "controlplane/config/conf_sockaddr.h"

#include <net/if.h>

/** From the worst to the best. */
enum cn_interface_state {
	CN_INTERFACE_MISSING, /**< no interface has the address */
	CN_INTERFACE_DOWN,    /**< by the administrator */
	CN_INTERFACE_NO_CARRIER,
	CN_INTERFACE_UP,
	CN_INTERFACE_UNKNOWN /**< the kernel cannot be asked */
};

struct cn_conf_interface {
	enum cn_interface_state state;
	char name[IF_NAMESIZE]; /**< empty: missing or unknown */
};

/**
 * Asks the kernel, which allocates and may take milliseconds.
 *
 * @return of the interfaces that have the address, the one in the best state
 * @role any
 */
struct cn_conf_interface cn_conf_interface_of(const union cn_conf_sockaddr *addr);

#endif
