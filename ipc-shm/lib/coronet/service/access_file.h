/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The text of an access file: lines of `write NAME` or `read NAME`, and `#` comments. A name is one
 * word, or quoted as by cn_identity_quote().
 */
#ifndef CN_SERVICE_ACCESS_FILE_H
#define CN_SERVICE_ACCESS_FILE_H

#include "ipc-shm/replication/service/access.h"
#include "ipc-shm/replication/service/identity.h"
#include "rings/base/bits.h"

/**
 * The rules in *ret change only if all of the text is good, so they can be in use. An empty text is
 * an error that suspends them.
 *
 * @param text [len] untrusted, with a NUL behind it
 * @return false, with a predicate about the file in why[why_len]
 * @role owner
 */
CN_MUST_CHECK bool cn_access_parse(
	const char *text, size_t len, struct cn_access *ret, char *why, size_t why_len);

#endif
