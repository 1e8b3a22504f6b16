/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes bytes between a client's TLS connection and the disk's socket, in both directions. */
#ifndef CN_DISK_PIPELINE_H
#define CN_DISK_PIPELINE_H

#include <openssl/ssl.h>
#include <stdbool.h>

/**
 * Runs until the disk hangs up, or the client's connection fails. A client that only ends its own
 * direction still gets its replies.
 *
 * @param client    behind its handshake
 * @param may_go_on is asked about once a second
 * @role owner
 */
void cn_pipeline_run(SSL *client, int disk_fd, bool (*may_go_on)(void));

#endif
