/* SPDX-License-Identifier: BSD-3-Clause */
/* The listening sockets for a replica's setting `listen`. */
#ifndef CN_LISTEN_PORTS_H
#define CN_LISTEN_PORTS_H

#include "rings/base/bits.h"

#include <corosync/corotypes.h>
#include <stdbool.h>
#include <stddef.h>

/** Addresses of a name that a replica listens on. */
#define CN_LISTEN_PORTS_MAX 16u

/** All zero: none. */
struct cn_listen_ports {
	unsigned n;
	int fds[CN_LISTEN_PORTS_MAX];
	/** A name other than `localhost` has given only loopback addresses. */
	bool is_loopback_by_name;
};

/**
 * Listens on each address of "HOST:PORT" that this host has, or on all for ":PORT".
 *
 * @param ret also after a failure, for cn_listen_ports_close()
 * @return as coronet_replicate(), with a sentence in why[why_len]
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_listen_ports_open(
	const char *address, struct cn_listen_ports *ret, char *why, size_t why_len);

/** @role owner */
void cn_listen_ports_close(struct cn_listen_ports *ports);

#endif
