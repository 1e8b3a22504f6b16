/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Addresses of nodes; part of the interface in transport.h.
 */
#ifndef CN_ADDRESS_H
#define CN_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** Links between two nodes. @source Corosync INTERFACE_MAX */
#define CN_LINKS_MAX 8u

/** Bytes of an interface's name, with its NUL. */
#define CN_ZONE_BYTES 16u

/** Address family of a cn_addr. */
enum cn_family { CN_FAMILY_NONE, CN_FAMILY_IPV4, CN_FAMILY_IPV6 };

/** An IP address and UDP port. */
struct cn_addr {
	uint8_t family;    /**< enum cn_family */
	uint16_t port;     /**< host order */
	uint32_t scope;    /**< IPv6 interface index, else 0 */
	uint8_t bytes[16]; /**< network order; IPv4 uses the first four */
};

/** One configured node. */
struct cn_peer {
	uint32_t node; /**< node id, not 0 */
	union {
		struct cn_addr addr; /**< where it receives on link 0 */
		/** Same, by link number; family NONE: it has no such link. */
		struct cn_addr link[CN_LINKS_MAX];
	};
};

/** @return true if both have the same IP address, whatever their ports and scopes. @role any */
static inline bool cn_address_same_host(const struct cn_addr *a, const struct cn_addr *b)
{
	return a->family == b->family &&
	       (a->family == CN_FAMILY_IPV4 ? memcmp(a->bytes, b->bytes, 4)
					    : memcmp(a->bytes, b->bytes, 16)) == 0;
}

/** @return true if they also have the same port. @role any */
static inline bool cn_address_same(const struct cn_addr *a, const struct cn_addr *b)
{
	return cn_address_same_host(a, b) && a->port == b->port;
}

/** @return true if the first `bits` bits of two addresses are equal. @role any */
static inline bool cn_address_in_network(const uint8_t *a, const uint8_t *b, uint32_t bits)
{
	return memcmp(a, b, bits / 8) == 0 &&
	       (bits % 8 == 0 || (a[bits / 8] ^ b[bits / 8]) >> (8 - bits % 8) == 0);
}

/** @return bytes of the IP and UDP headers of a datagram to this address. @role any */
static inline uint32_t cn_address_headers(const struct cn_addr *a)
{
	return a->family == CN_FAMILY_IPV4 ? 28 : 48;
}

#endif
