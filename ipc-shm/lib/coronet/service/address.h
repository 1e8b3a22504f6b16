/* SPDX-License-Identifier: BSD-3-Clause */
/* One address of a service as people write it, "HOST:PORT" or "[IPV6]:PORT", and its look-up. */
#ifndef CN_SERVICE_ADDRESS_H
#define CN_SERVICE_ADDRESS_H

#include "rings/base/bits.h"

#include <netdb.h>
#include <stdbool.h>
#include <stddef.h>

struct cn_service_address {
	char host[256]; /**< empty for the wildcard */
	char port[6];
};

/**
 * @param text [len]
 * @return false, with a sentence in why[why_len]
 * @role any
 */
CN_MUST_CHECK bool cn_service_address_parse(
	const char *text, size_t len, struct cn_service_address *ret, char *why, size_t why_len);

/**
 * @param flags AI_NUMERICHOST, with which it never waits; or 0
 * @return as getaddrinfo()
 * @role any
 */
CN_MUST_CHECK int cn_service_address_resolve(
	const struct cn_service_address *address, int flags, struct addrinfo **ret);

#endif
