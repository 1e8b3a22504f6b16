/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of NBD's handshake that precedes TLS. The options after it are the same with and without
 * TLS, so from there on a relay only has to pass bytes. Both calls block.
 *
 * @source NBD's proto.md, "Fixed newstyle negotiation" and "FORCEDTLS mode"
 */
#ifndef CN_DISK_STARTTLS_H
#define CN_DISK_STARTTLS_H

#include <stdint.h>

enum cn_starttls {
	CN_STARTTLS_BEGIN,     /**< the client's next bytes are TLS */
	CN_STARTTLS_GONE,      /**< it has left without a word, as a probe does, or is no client */
	CN_STARTTLS_CLEARTEXT, /**< it has left after it was refused something without TLS */
};

/**
 * Greets a client, and refuses its options until it asks for TLS.
 *
 * @param ret_flags the client's
 * @return how that has ended
 * @role owner
 */
enum cn_starttls cn_starttls_accept(int fd, uint32_t *ret_flags);

/**
 * Connects to the disk's Unix socket, and answers its greeting with a client's flags.
 *
 * @return the descriptor, or -errno
 * @role owner
 */
int cn_starttls_connect(const char *path, uint32_t flags);

#endif
