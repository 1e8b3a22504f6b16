/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A resolved address of the configuration; for conf.h. The functions are in conf.c.
 */
#ifndef CN_CONF_SOCKADDR_H
#define CN_CONF_SOCKADDR_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/** An IPv4 or IPv6 address with port, as system calls take it. */
union cn_conf_sockaddr {
	struct sockaddr sa;
	struct sockaddr_in in;
	struct sockaddr_in6 in6;
};

/**
 * Writes an address as text, without port.
 *
 * @param a   address; family 0 gives "-"
 * @param ret [cap bytes]
 * @param cap at least INET6_ADDRSTRLEN
 * @return ret
 * @role any
 */
const char *cn_conf_addr_text(const union cn_conf_sockaddr *a, char *ret, size_t cap);

/**
 * Sets the port of an address.
 *
 * @param a    address; without family nothing happens
 * @param port host order
 * @role any
 */
void cn_conf_addr_set_port(union cn_conf_sockaddr *a, uint16_t port);

/**
 * Compares two addresses, without their ports.
 *
 * @param a,b addresses
 * @return true if family and address are equal
 * @role any
 */
bool cn_conf_addr_equal(const union cn_conf_sockaddr *a, const union cn_conf_sockaddr *b);

#endif
