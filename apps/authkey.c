/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Draws the random bytes of a cluster's key from libcrypto.
 */
#include "apps/authkey.h"

#include <errno.h>
#include <openssl/rand.h>

int cn_authkey_generate(size_t len, uint8_t *ret)
{
	return RAND_priv_bytes(ret, (int)len) == 1 ? 0 : -EIO;
}
