/* SPDX-License-Identifier: BSD-3-Clause */
/* A file of pre-shared keys as nbdkit, QEMU and libnbd read it: each line is USER:HEXADECIMAL. */
#ifndef CN_DISK_PSK_FILE_H
#define CN_DISK_PSK_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** An eavesdropper can try keys offline, so a short one is refused [bytes]. */
#define CN_PSK_LEN_MIN 16u
#define CN_PSK_LEN_MAX 256u

struct cn_psk {
	size_t len; /**< 0: there is none */
	uint8_t bytes[CN_PSK_LEN_MAX];
};

/**
 * Checks the whole file, and finds a user's first key.
 *
 * @return NULL if the file is sound and has a key of any user; else why not, until the next call
 * @role owner
 */
const char *cn_psk_file_find(const char *path, const char *user, struct cn_psk *ret);

#endif
