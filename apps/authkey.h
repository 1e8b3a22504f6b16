/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A new key for a cluster, as corosync-keygen and `coronet init` make it: a file of random bytes
 * that only its owner can read.
 */
#ifndef CN_AUTHKEY_H
#define CN_AUTHKEY_H

#include "rings/base/bits.h"

#include <stddef.h>
#include <stdint.h>

#define CN_AUTHKEY_FILE "/etc/corosync/authkey"
#define CN_AUTHKEY_MODE 0400

/** Length of a key [bytes]: the default, and what knet accepts. */
#define CN_AUTHKEY_LEN     256
#define CN_AUTHKEY_LEN_MIN 128
#define CN_AUTHKEY_LEN_MAX 4096

/**
 * Fills a key from libcrypto's generator for private values. The caller wipes it after use.
 *
 * @param len at most CN_AUTHKEY_LEN_MAX
 * @param ret [len]
 * @return 0; -EIO: the generator has no entropy
 * @role any
 */
CN_MUST_CHECK int cn_authkey_generate(size_t len, uint8_t *ret);

#endif
